//! A connected majority elects a leader and keeps it, according to the nodes' [reports](super::reports).

use crate::common::check_support::is_disruption;
use crate::model::{Check, CheckKind, Record, Violation, ViolationKind, World};
use crate::sim::{MemoryUsage, Micros, RecordId, Time, format_time};

use super::leader::connected_majority;
use super::reports::{Leaders, Report};

pub(super) const NO_LEADER: ViolationKind = ViolationKind::new("no-leader");
pub(super) const UNSTABLE_LEADER: ViolationKind = ViolationKind::new("unstable-leader");

const DEADLINE: Micros = Micros::secs(5);
/// The leaders that may be elected between a fault and the deadline. A late message can cause an election.
const MAX_LEADERS: u32 = 4;

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "raft-election",
    brief: "a leader is elected within 5 s, and stays",
    promise: "Within 5 s of the last fault, a connected majority has a node that reported itself as leader, after at most 4 elections.",
    make: || {
        Box::new(Election {
            changed: (Time::ZERO, RecordId(0)),
            leaders: Leaders::default(),
            is_due: true,
            was_checked: false,
        })
    },
};

#[derive(Clone)]
struct Election {
    /// The last change of a node or a link.
    changed: (Time, RecordId),
    leaders: Leaders,
    is_due: bool,
    was_checked: bool,
}

impl Check for Election {
    fn name(&self) -> &str {
        CHECK.name
    }

    fn promise(&self) -> &str {
        CHECK.promise
    }

    fn events(&self) -> &'static [&'static str] {
        &["program-started"]
    }

    fn observe(&mut self, record: &Record, _: &World, _: &mut Vec<Violation>) {
        if is_disruption(&record.what) {
            self.changed = (record.at, record.id);
            self.leaders.elections = 0;
            self.is_due = true;
        }
        self.leaders.observe(record, Report::of(record).as_ref());
    }

    fn due(&self) -> Option<Time> {
        self.is_due.then_some(self.changed.0 + DEADLINE)
    }

    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        self.is_due = false;
        let Some(majority) = world.nodes().find_map(|(id, _)| connected_majority(world, id)) else { return };
        self.was_checked = true;
        let names: Vec<&str> = majority.iter().map(|id| world.name(*id)).collect();
        let (names, since, count) = (names.join(", "), format_time(self.changed.0), self.leaders.elections);
        let leader = self.leaders.latest.and_then(|(_, leader)| leader).filter(|leader| majority.contains(leader));
        let (kind, text) = match leader {
            None => (
                NO_LEADER,
                tr!(
                    "{names} have been a connected majority since {since} s, but none has reported that it leads the latest term (§5.2)."
                ),
            ),
            Some(_) if count > MAX_LEADERS => (
                UNSTABLE_LEADER,
                tr!(
                    "{names} have elected {count} leaders since {since} s, without a fault. A leader may send no heartbeats, or they may not reset the election timers (§5.2)."
                ),
            ),
            Some(_) => return,
        };
        let (check, told, record) = (CHECK.name.into(), text.into(), world.last_record());
        let (node, evidence) = (leader.unwrap_or(majority[0]), vec![self.changed.1]);
        violations.push(Violation { check, kind, at: world.now(), record, node, told, evidence });
    }

    fn omission(&self) -> Option<&'static str> {
        (!self.was_checked).then_some("no majority has been connected for 5 s")
    }

    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of::<Election>());
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
