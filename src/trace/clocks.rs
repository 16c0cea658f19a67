//! Computes the Lamport timestamp (Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", CACM
//! 21(7), 1978) and the vector clock (Fidge 1988; Mattern 1989) of every event, and therefore of every message.
//!
//! An event is a record at a node that other nodes or the user can observe. Internal steps do not tick the clocks,
//! because the node's own order already covers them. One event happens before another if and only if its vector clock
//! is smaller. Its Lamport timestamp is then smaller too, but the converse does not hold.
//!
//! Simulated messages do not carry these clocks. They are derived from records on demand, so they cost nothing when
//! unused, and they count from the first record supplied.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::model::{Record, RecordKind, World};
use crate::sim::{NodeId, RecordId, SortedMap};

use super::causal_graph::{cause, is_on_timeline};

#[doc(hidden)]
pub use crate::compat::trace_clocks::*;

/// The number of recent records kept, for causal links between nodes that involve no message, such as placement.
const MAX_RECENT: usize = 256;

/// A vector clock: the number of known events of each node, sorted by node. Zero entries are omitted.
pub type VectorClock = Rc<Vec<(NodeId, u32)>>;

/// The logical timestamps of one event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timestamp {
    /// Lamport's clock, from 1.
    pub lamport: u64,
    pub vector: VectorClock,
}

impl Timestamp {
    /// Returns whether this vector clock is at most `other`'s: the events are the same, or this one happened before.
    pub fn is_at_or_before(&self, other: &Timestamp) -> bool {
        let is_covered = |(node, count): &(NodeId, u32)| other.get(*node) >= *count;
        self.vector.iter().all(is_covered)
    }
    /// Returns the vector clock's entry for `node`.
    pub fn get(&self, node: NodeId) -> u32 {
        self.vector.binary_search_by_key(&node, |(id, _)| *id).map_or(0, |index| self.vector[index].1)
    }
    /// Formats the vector clock: `client-1 3, gateway-1 2`.
    pub fn format_vector(&self, world: &World) -> String {
        let parts = self.vector.iter().map(|(node, count)| tr!("{} {count}", world.name(*node)));
        parts.collect::<Vec<_>>().join(", ")
    }

    fn merge(&mut self, other: &Timestamp) {
        self.lamport = self.lamport.max(other.lamport);
        if other.is_at_or_before(self) {
            return;
        }
        let vector = Rc::make_mut(&mut self.vector);
        for (node, count) in other.vector.iter() {
            match vector.binary_search_by_key(node, |(id, _)| *id) {
                Ok(index) => vector[index].1 = vector[index].1.max(*count),
                Err(index) => vector.insert(index, (*node, *count)),
            }
        }
    }
    fn tick(&mut self, node: NodeId) {
        self.lamport += 1;
        let vector = Rc::make_mut(&mut self.vector);
        match vector.binary_search_by_key(&node, |(id, _)| *id) {
            Ok(index) => vector[index].1 += 1,
            Err(index) => vector.insert(index, (node, 1)),
        }
    }
}

/// Returns whether a record ticks its node's clocks.
pub fn is_event(kind: &RecordKind) -> bool {
    let is_internal = matches!(
        kind,
        RecordKind::Served { .. } | RecordKind::Timer { .. } | RecordKind::Written { .. } | RecordKind::Measure { .. }
    );
    is_on_timeline(kind) && !is_internal
}

/// The clocks of all nodes. Records must be supplied in ID order.
#[derive(Clone, Debug, Default)]
pub struct Clocks {
    nodes: Vec<Timestamp>,
    /// The timestamps of in-flight messages, by send record. The engine's limit on in-flight messages bounds its size.
    in_flight: SortedMap<RecordId, Timestamp>,
    recent: VecDeque<(RecordId, Timestamp)>,
}

impl Clocks {
    /// Processes the next record and returns its timestamps. A record that is not an event gets its node's current
    /// timestamps, and a record about an in-flight or lost message gets the message's.
    pub fn observe(&mut self, record: &Record) -> Timestamp {
        let cause_stamp = self.stamp_of(cause(record));
        match record.what {
            RecordKind::Arrived { .. } | RecordKind::Lost { .. } => drop(self.in_flight.remove(&record.cause)),
            _ => {}
        }
        let stamp = if is_on_timeline(&record.what) {
            let node = record.node.0 as usize;
            if self.nodes.len() <= node {
                self.nodes.resize(node + 1, Timestamp::default());
            }
            let clock = &mut self.nodes[node];
            if let Some(cause_stamp) = cause_stamp {
                clock.merge(&cause_stamp);
            }
            if is_event(&record.what) {
                clock.tick(record.node);
            }
            clock.clone()
        } else {
            cause_stamp.unwrap_or_default()
        };
        if record.what.as_send().is_some() {
            self.in_flight.insert(record.id, stamp.clone());
        }
        if self.recent.len() >= MAX_RECENT {
            self.recent.pop_front();
        }
        self.recent.push_back((record.id, stamp.clone()));
        stamp
    }

    /// Returns the timestamps of a cause. A cause that is not found is an old record of the same node, whose clock
    /// already includes it.
    fn stamp_of(&self, cause: RecordId) -> Option<Timestamp> {
        if let Some(stamp) = self.in_flight.get(&cause) {
            return Some(stamp.clone());
        }
        let index = self.recent.binary_search_by_key(&cause, |(id, _)| *id).ok()?;
        Some(self.recent[index].1.clone())
    }
}
