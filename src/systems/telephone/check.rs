//! Checks that a circuit carries at most one call at a time and is released after the call ends.

use std::rc::Rc;

use crate::common::multiset::Multiset;
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Status, Time};

use super::callers::call_name;
use super::protocol::CallEvent;

const NAME: &str = "circuits";
const PROPERTY: &str =
    "A circuit carries at most 1 call and is released within 25 s after the call ends or the last fault clears.";
/// The time that an exchange has to release a circuit.
pub const RELEASE_DEADLINE: Micros = Micros::secs(25);
const CHECK_INTERVAL: Micros = Micros::secs(1);
/// The maximum number of circuits tracked, and of ended calls. Beyond it, the check is inconclusive.
pub const MAX_TRACKED: usize = 65_536;

const SHARED_CIRCUIT: ViolationKind = ViolationKind::new("shared-circuit");
const LEAKED_CIRCUIT: ViolationKind = ViolationKind::new("leaked-circuit");

/// One end of a circuit: the exchange, its peer and the circuit identification code.
type CircuitEnd = (NodeId, NodeId, u32);

/// The state of a circuit end that is in use.
#[derive(Clone, Copy, Debug)]
struct Seizure {
    call: u64,
    record: RecordId,
    /// Whether ACM has been sent or received on the circuit.
    connected: bool,
}

#[derive(Clone, Debug)]
struct CircuitCheck {
    seizures: SortedMap<CircuitEnd, Seizure>,
    /// The call of each seizure.
    active_calls: Multiset<u64>,
    ended_calls: SortedMap<u64, (Time, RecordId)>,
    last_fault: Time,
    next_check: Time,
    limit: LimitTracker,
}

impl CircuitCheck {
    fn on_connected(&mut self, record: &Record, peer: NodeId, cic: u32, call: u64, world: &World) -> Option<Violation> {
        let seizure = Seizure { call, record: record.id, connected: true };
        self.record_seizure(record.at, (record.node, peer, cic), seizure);
        let other =
            self.seizures.get(&(peer, record.node, cic)).filter(|other| other.connected && other.call != call)?;
        let description = tr!(
            "circuit {cic} between {} and {} carries both call {call} and call {}",
            world.name(record.node),
            world.name(peer),
            call_name(other.call),
            call = call_name(call)
        );
        let evidence = vec![other.record, record.id];
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation {
            check: Rc::from(NAME),
            kind: SHARED_CIRCUIT,
            at,
            record,
            node,
            told: Rc::from(description),
            evidence,
        })
    }

    fn record_seizure(&mut self, at: Time, end: CircuitEnd, seizure: Seizure) {
        if !self.limit.mark_if_full(self.seizures.len() >= MAX_TRACKED && !self.seizures.contains_key(&end), at) {
            self.release(end);
            self.seizures.insert(end, seizure);
            self.active_calls.insert(seizure.call);
        }
    }

    fn release(&mut self, end: CircuitEnd) {
        if let Some(seizure) = self.seizures.remove(&end) {
            self.active_calls.remove_one(seizure.call);
        }
    }

    /// Records the end of a call if a circuit is still held for it.
    fn on_call_ended(&mut self, call: u64, at: Time, record: RecordId) {
        if self.active_calls.contains(call) && !self.limit.mark_if_full(self.ended_calls.len() >= MAX_TRACKED, at) {
            self.ended_calls.insert(call, (at, record));
        }
    }
}

impl Check for CircuitCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["seized"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Telephone(event)) => match *event {
                CallEvent::Seized { peer, cic, call } => {
                    self.record_seizure(
                        record.at,
                        (record.node, peer, cic),
                        Seizure { call, record: record.id, connected: false },
                    );
                }
                CallEvent::Through { peer, cic, call } => {
                    violations.extend(self.on_connected(record, peer, cic, call, world))
                }
                CallEvent::Freed { peer, cic, .. } => self.release((record.node, peer, cic)),
                CallEvent::Over { call } => self.on_call_ended(call, record.at, record.id),
                _ => {}
            },
            RecordKind::Crashed { .. } => {
                self.last_fault = record.at;
                let ends = self.seizures.keys().copied().filter(|(node, ..)| *node == record.node);
                for end in ends.collect::<Vec<CircuitEnd>>() {
                    self.release(end);
                }
            }
            RecordKind::Lost { .. } => self.last_fault = record.at,
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.next_check)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let now = world.now();
        self.next_check = now + CHECK_INTERVAL;
        let healthy = world
            .nodes()
            .all(|(_, node)| node.status == Status::Up && node.links.iter().all(|link| !link.cut && !link.held));
        if !healthy {
            self.last_fault = now;
        }
        let last_fault = self.last_fault;
        let overdue = |call: &u64| {
            self.ended_calls.get(call).filter(|(at, _)| now.since((*at).max(last_fault)) > RELEASE_DEADLINE).copied()
        };
        let mut reported = Vec::new();
        for ((node, peer, cic), seizure) in self.seizures.iter() {
            let Some((at, end_record)) = overdue(&seizure.call) else { continue };
            reported.push((*node, *peer, *cic));
            let description = tr!(
                "{} still holds circuit {cic} to {} for call {}, which ended {} s ago",
                world.name(*node),
                world.name(*peer),
                call_name(seizure.call),
                now.since(at).0 / 1_000_000
            );
            let evidence = vec![seizure.record, end_record];
            let (check, description) = (Rc::from(NAME), Rc::from(description));
            violations.push(Violation {
                check,
                kind: LEAKED_CIRCUIT,
                at: now,
                record: end_record,
                node: *node,
                told: description,
                evidence,
            });
        }
        // Report each leaked circuit once.
        for end in reported {
            self.release(end);
        }
        self.ended_calls.retain(|call, _| self.active_calls.contains(*call));
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        scale.add_exclusive(500 + self.seizures.bytes() + self.active_calls.bytes() + self.ended_calls.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no shared or leaked circuits", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(CircuitCheck {
        seizures: SortedMap::new(),
        active_calls: Multiset::default(),
        ended_calls: SortedMap::new(),
        last_fault: Time::ZERO,
        next_check: Time::ZERO + CHECK_INTERVAL,
        limit: LimitTracker::default(),
    })
}
