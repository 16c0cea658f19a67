//! A connected majority finds a leader that lasts, according to the nodes' [reports](super::reports) and messages. It
//! allows for any number of split votes within its deadline.

use crate::common::check_support::is_disruption;
use crate::model::{self, Check, CheckKind, Record, RecordKind, Violation, World};
use crate::sim::{CompactSort, MemoryUsage, Micros, Time, format_time};
use crate::systems::maelstrom::json::has_number;

use super::activity::Activity;
use super::election::{NO_LEADER, UNSTABLE_LEADER};
use super::leader::connected_majority;

const DEADLINE: Micros = Micros::secs(20);
/// How long a leader must last.
const TENURE: Micros = Micros::secs(3);

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "raft-leadership",
    brief: "a leader is elected, and stays",
    promise: "Within 20 s of the last fault, a connected majority has a leader that still sends its term to a peer 3 s later.",
    make: || Box::<Leadership>::default(),
};

#[derive(Clone, Default)]
struct Leadership {
    activity: Activity,
    /// The last change of a node or a link.
    changed_at: Time,
    /// That time, or the latest election if it is later.
    led_since: Time,
    has_lasted: bool,
    is_past_deadline: bool,
    was_checked: bool,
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
        let before = self.activity.leader;
        self.activity.observe(record, world);
        if self.activity.leader != before {
            self.led_since = record.at;
        }
        if is_disruption(&record.what) {
            (self.changed_at, self.led_since) = (record.at, record.at);
            (self.has_lasted, self.is_past_deadline) = (false, false);
            self.activity.restart();
        }
        if let RecordKind::Arrived { from, message: model::Message::Maelstrom(message), .. } = &record.what
            && let Some((term, Some(leader))) = self.activity.leader
            && *from == leader
            && record.at >= self.led_since + TENURE
        {
            self.has_lasted |= record.node != leader && has_number(&message.body, term);
        }
    }

    fn due(&self) -> Option<Time> {
        (!self.is_past_deadline).then_some(self.changed_at + DEADLINE)
    }

    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        self.is_past_deadline = true;
        let Some(majority) = world.nodes().find_map(|(id, _)| connected_majority(world, id)) else { return };
        self.was_checked = true;
        if self.has_lasted {
            return;
        }
        let kind = if matches!(self.activity.leader, Some((_, Some(_)))) { UNSTABLE_LEADER } else { NO_LEADER };
        let (activity, mut evidence) = self.activity.describe(world);
        evidence.compact_sort();
        let since = format_time(self.changed_at);
        let text = tr!(
            "A majority has been connected since {since} s, but no leader has kept sending heartbeats for 3 s (§5.2). {activity}"
        );
        let (check, told, record) = (CHECK.name.into(), text.into(), world.last_record());
        violations.push(Violation { check, kind, at: world.now(), record, node: majority[0], told, evidence });
    }

    fn omission(&self) -> Option<&'static str> {
        (!self.was_checked).then_some("no majority has been connected for 20 s")
    }

    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of::<Leadership>());
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
