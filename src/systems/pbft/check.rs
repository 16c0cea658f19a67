//! Checks PBFT (Castro and Liskov 1999) from the events of replicas that have never been Byzantine:
//!
//! - Safety: they execute the same request at each sequence number.
//! - The underlying invariant: if prepared(m, v, n, i) holds at one of them, prepared(m', v, n, j) holds at no other
//!   for a different m'.
//!
//! Separate checks cover liveness and linearizability.

use std::rc::Rc;

use crate::common::state_machine::Command;
use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};

use super::protocol::{PbftEvent, Seq, View};

const NAME: &str = "pbft";
const PROPERTY: &str = "Correct replicas execute the same requests in the same order (safety), and no two of them \
    prepare different requests with the same view and sequence number.";
/// Number of executions, and of prepares, to retain. The oldest are dropped.
pub const MAX_RETAINED: usize = 1_024;

const CONFLICTING_EXECUTION: ViolationKind = ViolationKind::new("conflicting-execution");
const CONFLICTING_PREPARE: ViolationKind = ViolationKind::new("conflicting-prepare");

/// The first observation at a key: the request, the replica and the record.
type Observation = (Command, NodeId, RecordId);

/// The requests that one group's correct replicas have prepared and executed.
#[derive(Clone, Debug, Default)]
struct GroupObservations {
    executed: SortedMap<Seq, Rc<Observation>>,
    prepared: SortedMap<(View, Seq), Rc<Observation>>,
}

#[derive(Clone, Debug, Default)]
struct PbftCheck {
    clusters: SortedMap<u32, GroupObservations>,
    /// The properties already reported as violated. Each is reported once.
    reported: Vec<&'static str>,
}

/// Stores the first observation at `key`. Returns an earlier observation if it conflicts with `value`.
fn record_or_conflict<K: Ord + Copy>(
    observations: &mut SortedMap<K, Rc<Observation>>,
    key: K,
    value: &Command,
    record: &Record,
) -> Option<Rc<Observation>> {
    if let Some(earlier) = observations.get(&key) {
        return Some(earlier.clone()).filter(|earlier| earlier.0 != *value);
    }
    let oldest = observations.keys().next().copied();
    if let Some(oldest) = oldest.filter(|_| observations.len() >= MAX_RETAINED) {
        if key < oldest {
            return None;
        }
        observations.remove(&oldest);
    }
    observations.insert(key, Rc::new((value.clone(), record.node, record.id)));
    None
}

impl Check for PbftCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["prepared", "executed"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let RecordKind::Fact(Event::Pbft(event)) = &record.what else { return };
        let Some(node) = world.node(record.node).filter(|node| node.lies.is_none()) else { return };
        let cluster = self.clusters.or_default(node.template);
        let node_name = world.name(record.node);
        let (property, kind, earlier, description) = match event {
            PbftEvent::Executed { seq, value, honest: true } => {
                let Some(earlier) = record_or_conflict(&mut cluster.executed, *seq, value, record) else { return };
                let description = tr!("{node_name} executed {} at sequence number {seq}", value.short_label());
                ("Safety", CONFLICTING_EXECUTION, earlier, description)
            }
            PbftEvent::Prepared { view, seq, value, honest: true } => {
                let Some(earlier) = record_or_conflict(&mut cluster.prepared, (*view, *seq), value, record) else {
                    return;
                };
                let description =
                    tr!("{node_name} prepared {} at sequence number {seq} in view {view}", value.short_label());
                ("The prepare invariant", CONFLICTING_PREPARE, earlier, description)
            }
            _ => return,
        };
        if self.reported.contains(&property) {
            return;
        }
        self.reported.push(property);
        let (value, other, other_record) = &*earlier;
        let description =
            tr!("{property} is violated: {description}, but {} has {} there", world.name(*other), value.short_label());
        let (check, description, at) = (Rc::from(NAME), Rc::from(world.expand_names(&description)), record.at);
        let evidence = vec![*other_record, record.id];
        violations.push(Violation {
            check,
            kind,
            at,
            record: record.id,
            node: record.node,
            told: description,
            evidence,
        });
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for cluster in self.clusters.values() {
            usage.add_exclusive(size_of::<GroupObservations>() + cluster.executed.bytes() + cluster.prepared.bytes());
            for observation in cluster.executed.values().chain(cluster.prepared.values()) {
                usage.add_shared(Rc::as_ptr(observation).addr(), size_of::<Observation>());
            }
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "correct replicas agree on the order", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(PbftCheck::default())
}
