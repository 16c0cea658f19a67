//! Checks logical clocks against the true happens-before relation: events within a process are ordered, and a send
//! precedes its receive.
//!
//! - Clock Condition (Lamport 1978): if a happened before b, a has the lower Lamport timestamp. Only direct
//!   predecessors are checked, and the rest follows by transitivity.
//! - Strong Clock Condition (Mattern 1989): a has the lower vector timestamp if and only if it happened before b. Each
//!   event is compared with the last [`WINDOW`] events.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::model::{
    Check, CheckKind, DISK_LOSS_REASON, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation,
    ViolationKind, World,
};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};

use super::clocks::{LogicalTime, VectorClock};
use super::finding::{Finding, to_violation};
use super::protocol::BankEvent;

const NAME: &str = "clocks";
const PROPERTY: &str = "If event a happens before event b, a has the lower Lamport timestamp (Clock Condition). Its \
    vector timestamp is lower if and only if it happens before b (Strong Clock Condition).";
/// The number of recent events that each new event is compared with.
pub const WINDOW: usize = 48;
/// Maximum number of in-flight transfers tracked. Beyond it, the check stops and the verdict is inconclusive.
pub const MAX_IN_FLIGHT: usize = 4_096;

const LAMPORT_ORDER: ViolationKind = ViolationKind::new("lamport-order");
const VECTOR_ORDER: ViolationKind = ViolationKind::new("vector-order");

/// An event, with its true causal history and the timestamps that the process gave it.
#[derive(Clone, Debug)]
struct TrackedEvent {
    node: NodeId,
    true_clock: VectorClock,
    stamp: LogicalTime,
    record: RecordId,
}

/// Checks the Clock Condition and the Strong Clock Condition.
#[derive(Clone, Debug, Default)]
struct ClockCheck {
    last_events: SortedMap<NodeId, Rc<TrackedEvent>>,
    /// In-flight transfers, by channel and sequence number.
    in_flight: SortedMap<(NodeId, NodeId, u64), Rc<TrackedEvent>>,
    window: VecDeque<Rc<TrackedEvent>>,
    reported: Vec<&'static str>,
    limit: LimitTracker,
}

impl ClockCheck {
    fn check_event(
        &mut self,
        record: RecordId,
        node: NodeId,
        stamp: &LogicalTime,
        cause: Option<Rc<TrackedEvent>>,
    ) -> Option<Finding> {
        let mut finding = None;
        let mut true_clock =
            self.last_events.get(&node).map_or_else(VectorClock::default, |last| last.true_clock.clone());
        for earlier in self.last_events.get(&node).into_iter().chain(&cause) {
            true_clock.merge(&earlier.true_clock);
            if earlier.stamp.lamport >= stamp.lamport {
                let (cause_time, effect_time) = (earlier.stamp.lamport, stamp.lamport);
                let description = tr!(
                    "an event at {node} has timestamp {effect_time}, but its cause at {} has {cause_time}",
                    earlier.node
                );
                finding = Some(("Clock Condition", LAMPORT_ORDER, description, earlier.record));
            }
        }
        true_clock.tick(node);
        let tracked = Rc::new(TrackedEvent { node, true_clock, stamp: stamp.clone(), record });
        for other in &self.window {
            let (happened, claimed) =
                (other.true_clock.before(&tracked.true_clock), other.stamp.vector.before(&stamp.vector));
            if happened != claimed || stamp.vector.before(&other.stamp.vector) {
                let relation = if happened { "happened before" } else { "did not happen before" };
                let (a, b) = (&other.stamp.vector, &stamp.vector);
                let description =
                    tr!("an event at {} {relation} an event at {node}, but their vectors are {a} and {b}", other.node);
                finding = finding.or(Some(("Strong Clock Condition", VECTOR_ORDER, description, other.record)));
            }
        }
        if self.window.len() >= WINDOW {
            self.window.pop_front();
        }
        self.window.push_back(tracked.clone());
        self.last_events.insert(node, tracked);
        finding
    }

    fn on_event(&mut self, record: RecordId, node: NodeId, event: &BankEvent) -> Option<Finding> {
        match event {
            BankEvent::Paid { to, number: seq, stamp, .. } => {
                let finding = self.check_event(record, node, stamp, None);
                let send = self.last_events.get(&node)?.clone();
                self.in_flight.insert((node, *to, *seq), send);
                finding
            }
            BankEvent::Got { from, number: seq, stamp, .. } => {
                let cause = self.in_flight.remove(&(*from, node, *seq));
                self.check_event(record, node, stamp, cause)
            }
            _ => None,
        }
    }
}

impl Check for ClockCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["paid", "got"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let event = match &record.what {
            RecordKind::Crashed { disk_lost: true } | RecordKind::Unsynced { .. } => {
                return self.limit.mark_inconclusive(record.at, DISK_LOSS_REASON);
            }
            RecordKind::Fact(Event::Branch(event)) if self.limit.0.is_none() => event,
            _ => return,
        };
        self.limit.mark_if_full(self.in_flight.len() >= MAX_IN_FLIGHT, record.at);
        let finding =
            self.on_event(record.id, record.node, event).filter(|(property, ..)| !self.reported.contains(property));
        if let Some(finding) = finding {
            self.reported.push(finding.0);
            violations.push(to_violation(NAME, finding, record, world));
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        let footprint = |event: &Rc<TrackedEvent>| {
            (Rc::as_ptr(event).addr(), size_of::<TrackedEvent>() + event.true_clock.len() * 32)
        };
        let events = self.last_events.values().chain(self.in_flight.values()).chain(&self.window).map(footprint);
        events.for_each(|(address, bytes)| usage.add_shared(address, bytes));
        usage.add_exclusive(self.last_events.bytes() + self.in_flight.bytes() + self.window.capacity() * 8);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "timestamps respect causality", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(ClockCheck::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems::logical_clocks::clocks::ReceiveRule;

    /// Returns the properties violated when one process sends three transfers and another receives the last.
    fn violation_kinds(receive_rule: ReceiveRule, forged: Option<u64>) -> Vec<ViolationKind> {
        let (a, b) = (NodeId(1), NodeId(2));
        let (mut check, mut findings) = (ClockCheck::default(), Vec::new());
        let (mut sender, mut receiver) = (LogicalTime::default(), LogicalTime::default());
        for seq in 1..=3 {
            sender.tick(a);
            let paid = BankEvent::Paid { to: b, number: seq, amount: 1, stamp: sender.clone() };
            findings.extend(check.on_event(RecordId(seq), a, &paid));
        }
        receiver.receive(b, &sender, receive_rule);
        receiver.lamport = forged.unwrap_or(receiver.lamport);
        let got = BankEvent::Got { from: a, number: 3, amount: 1, stamp: receiver };
        findings.extend(check.on_event(RecordId(9), b, &got));
        findings.into_iter().map(|(_, kind, ..)| kind).collect()
    }

    #[test]
    fn clock_conditions_require_taking_the_maximum() {
        assert_eq!(violation_kinds(ReceiveRule::Maximum, None), []);
        assert_eq!(violation_kinds(ReceiveRule::Own, None), [LAMPORT_ORDER]);
        // A Lamport timestamp that happens to be valid does not fix the vector.
        assert_eq!(violation_kinds(ReceiveRule::Own, Some(7)), [VECTOR_ORDER]);
        assert_eq!(violation_kinds(ReceiveRule::Maximum, Some(3)), [LAMPORT_ORDER]);
    }
}
