//! Checks that a circuit carries at most one call at a time and is released after the call ends.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Status, Table, Time};

use super::protocol::Told;

const NAME: &str = "circuits";
const PROMISE: &str =
    "A circuit carries at most 1 call and is released within 25 s after the call ends or the last fault clears.";
/// The time that an exchange has to release a circuit.
pub const WITHIN: Micros = Micros::secs(25);
const EVERY: Micros = Micros::secs(1);
/// The maximum number of circuits tracked, and of ended calls. Beyond it, the check is inconclusive.
pub const WATCHED: usize = 65_536;

/// One end of a circuit: the exchange, its peer and the circuit identification code.
type End = (NodeId, NodeId, u32);

/// The state of a circuit end that is in use.
#[derive(Clone, Copy, Debug)]
struct Held {
    call: u64,
    record: RecordId,
    /// Whether ACM has been sent or received on the circuit.
    through: bool,
}

#[derive(Clone, Debug)]
struct Circuits {
    held: Table<End, Held>,
    over: Table<u64, (Time, RecordId)>,
    last_fault: Time,
    due: Time,
    limit: Limit,
}

impl Circuits {
    fn through(&mut self, record: &Record, peer: NodeId, cic: u32, call: u64, world: &World) -> Option<Violation> {
        let held = Held { call, record: record.id, through: true };
        self.hold(record.at, (record.node, peer, cic), held);
        let other = self.held.get(&(peer, record.node, cic)).filter(|other| other.through && other.call != call)?;
        let told = tr!(
            "circuit {cic} between {} and {} carries both call {call} and call {}",
            world.name(record.node),
            world.name(peer),
            other.call
        );
        let evidence = vec![other.record, record.id];
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation { check: Rc::from(NAME), at, record, node, told: Rc::from(told), evidence })
    }

    fn hold(&mut self, at: Time, end: End, held: Held) {
        if !self.limit.reached(self.held.len() >= WATCHED && !self.held.contains_key(&end), at) {
            self.held.insert(end, held);
        }
    }

    /// Records the end of a call if a circuit is still held for it.
    fn over(&mut self, call: u64, at: Time, record: RecordId) {
        if self.held.values().any(|held| held.call == call) && !self.limit.reached(self.over.len() >= WATCHED, at) {
            self.over.insert(call, (at, record));
        }
    }
}

impl Check for Circuits {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["seized"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(Fact::Telephone(told)) => match *told {
                Told::Seized { peer, cic, call } => {
                    self.hold(record.at, (record.node, peer, cic), Held { call, record: record.id, through: false });
                }
                Told::Through { peer, cic, call } => found.extend(self.through(record, peer, cic, call, world)),
                Told::Freed { peer, cic, .. } => {
                    self.held.remove(&(record.node, peer, cic));
                }
                Told::Over { call } => self.over(call, record.at, record.id),
                _ => {}
            },
            What::Crashed { .. } => {
                self.last_fault = record.at;
                self.held.retain(|(node, ..), _| *node != record.node);
            }
            What::Lost { .. } => self.last_fault = record.at,
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.due)
    }
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        let now = world.now();
        self.due = now + EVERY;
        let healthy = world
            .nodes()
            .all(|(_, node)| node.status == Status::Up && node.links.iter().all(|link| !link.cut && !link.held));
        if !healthy {
            self.last_fault = now;
        }
        let last_fault = self.last_fault;
        let late =
            |call: &u64| self.over.get(call).filter(|(at, _)| now.since((*at).max(last_fault)) > WITHIN).copied();
        let mut reported = Vec::new();
        for ((node, peer, cic), held) in self.held.iter() {
            let Some((at, over)) = late(&held.call) else { continue };
            reported.push((*node, *peer, *cic));
            let told = tr!(
                "{} still holds circuit {cic} to {} for call {}, which ended {} s ago",
                world.name(*node),
                world.name(*peer),
                held.call,
                now.since(at).0 / 1_000_000
            );
            let evidence = vec![held.record, over];
            let (check, told) = (Rc::from(NAME), Rc::from(told));
            found.push(Violation { check, at: now, record: over, node: *node, told, evidence });
        }
        // Report each leaked circuit once.
        self.held.retain(|end, _| !reported.contains(end));
        let held = &self.held;
        let open: Vec<u64> = held.values().map(|held| held.call).collect();
        self.over.retain(|call, _| open.contains(call));
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        scale.own(500 + self.held.bytes() + self.over.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no shared or leaked circuits", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Circuits {
        held: Table::new(),
        over: Table::new(),
        last_fault: Time::ZERO,
        due: Time::ZERO + EVERY,
        limit: Limit::default(),
    })
}
