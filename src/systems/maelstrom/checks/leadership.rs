//! A connected majority finds a leader and keeps it, according to the nodes' [reports](super::reports) and messages. It
//! allows for any number of split votes within its deadline.

use crate::common::check_support::is_disruption;
use crate::model::{Check, CheckKind, Message, Record, RecordKind, Violation, World};
use crate::sim::{CompactSort, MemoryUsage, Micros, Time, format_time};
use crate::systems::maelstrom::json::has_number;

use super::activity::Activity;
use super::election::{NO_LEADER, UNSTABLE_LEADER};
use super::leader::connected_majority;

const DEADLINE: Micros = Micros::secs(15);
/// A leader must last this long.
const TENURE: Micros = Micros::secs(3);

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "raft-leadership",
    brief: "a leader is elected, and stays",
    promise: "Within 15 s of the last fault, a connected majority has a leader that sends heartbeats for 3 s, and then keeps it.",
    make: || Box::<Leadership>::default(),
};

#[derive(Clone, Default)]
struct Leadership {
    activity: Activity,
    /// The last change of a node or a link.
    changed_at: Time,
    /// The latest election, or a later fault that may cause one.
    led_since: Time,
    has_lasted: bool,
    /// The type of the leader's first message.
    heartbeat: Option<&'static str>,
    /// Whether it has lasted with that type. A former leader's requests for votes can have its term too.
    is_working: bool,
    /// When a leader that had lasted was replaced.
    replaced_at: Option<Time>,
    is_past_deadline: bool,
    was_checked: bool,
}

impl Leadership {
    fn restart_tenure(&mut self, at: Time) {
        (self.led_since, self.has_lasted, self.is_working) = (at, false, false);
    }

    fn observe_message(&mut self, record: &Record) {
        let Some((term, Some(leader))) = self.activity.leaders.latest else { return };
        match &record.what {
            RecordKind::Sent { message: Message::Maelstrom(message), .. } if record.node == leader => {
                self.heartbeat.get_or_insert(message.name);
            }
            RecordKind::Arrived { from, message: Message::Maelstrom(message), .. }
                if *from == leader && record.node != leader && record.at >= self.led_since + TENURE =>
            {
                let has_term = has_number(&message.body, term);
                self.has_lasted |= has_term;
                self.is_working |= has_term && self.heartbeat == Some(message.name);
            }
            _ => {}
        }
    }
}

impl Check for Leadership {
    fn name(&self) -> &str {
        CHECK.name
    }

    fn promise(&self) -> &str {
        CHECK.promise
    }

    fn events(&self) -> &'static [&'static str] {
        &["program-started"]
    }

    fn observe(&mut self, record: &Record, world: &World, _: &mut Vec<Violation>) {
        let before = self.activity.leaders.latest;
        self.activity.observe(record, world);
        if self.activity.leaders.latest != before {
            self.replaced_at = self.replaced_at.or(self.is_working.then_some(record.at));
            self.heartbeat = None;
            self.restart_tenure(record.at);
        }
        if is_disruption(&record.what) {
            (self.changed_at, self.is_past_deadline, self.replaced_at) = (record.at, false, None);
            self.activity.restart();
            // A follower's crash is no reason for an election.
            if !matches!(record.what, RecordKind::Crashed { .. }) {
                self.restart_tenure(record.at);
            }
        }
        self.observe_message(record);
    }

    fn due(&self) -> Option<Time> {
        (!self.is_past_deadline).then_some(self.changed_at + DEADLINE)
    }

    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        self.is_past_deadline = true;
        let Some(majority) = world.nodes().find_map(|(id, _)| connected_majority(world, id)) else { return };
        self.was_checked = true;
        if self.has_lasted && self.replaced_at.is_none() {
            return;
        }
        let kind = if matches!(self.activity.leaders.latest, Some((_, Some(_)))) { UNSTABLE_LEADER } else { NO_LEADER };
        let (activity, mut evidence) = self.activity.describe(world);
        evidence.compact_sort();
        let since = format_time(self.changed_at);
        let text = match self.replaced_at.map(format_time) {
            Some(at) => tr!(
                "A working leader was replaced at {at} s. Its heartbeats may be too rare, or may not reset the election timers (§5.2). {activity}"
            ),
            None => tr!(
                "A majority has been connected since {since} s, but no leader has kept sending heartbeats for 3 s (§5.2). {activity}"
            ),
        };
        let (check, told, record) = (CHECK.name.into(), text.into(), world.last_record());
        violations.push(Violation { check, kind, at: world.now(), record, node: majority[0], told, evidence });
    }

    fn omission(&self) -> Option<&'static str> {
        (!self.was_checked).then_some("no majority has been connected for 15 s")
    }

    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of::<Leadership>());
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
