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

use crate::model::{Record, What, World};
use crate::sim::{NodeId, RecordId, Table};

use super::course::{cause, lived};

/// The number of recent records kept, for causal links between nodes that involve no message, such as placement.
const RECENT: usize = 256;

/// A vector clock: the number of known events of each node, sorted by node. Zero entries are omitted.
pub type Vector = Rc<Vec<(NodeId, u32)>>;

/// The logical timestamps of one event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stamp {
    /// Lamport's clock, from 1.
    pub lamport: u64,
    pub vector: Vector,
}

impl Stamp {
    /// Returns whether this vector clock is at most `other`'s: the events are the same, or this one happened before.
    pub fn within(&self, other: &Stamp) -> bool {
        let knows = |(node, count): &(NodeId, u32)| other.of(*node) >= *count;
        self.vector.iter().all(knows)
    }
    /// Returns the vector clock's entry for `node`.
    pub fn of(&self, node: NodeId) -> u32 {
        self.vector.binary_search_by_key(&node, |(of, _)| *of).map_or(0, |place| self.vector[place].1)
    }
    /// Formats the vector clock: `client-1 3, gateway-1 2`.
    pub fn words(&self, world: &World) -> String {
        let parts = self.vector.iter().map(|(node, count)| tr!("{} {count}", world.name(*node)));
        parts.collect::<Vec<_>>().join(", ")
    }

    fn merge(&mut self, other: &Stamp) {
        self.lamport = self.lamport.max(other.lamport);
        if other.within(self) {
            return;
        }
        let mine = Rc::make_mut(&mut self.vector);
        for (node, count) in other.vector.iter() {
            match mine.binary_search_by_key(node, |(of, _)| *of) {
                Ok(place) => mine[place].1 = mine[place].1.max(*count),
                Err(place) => mine.insert(place, (*node, *count)),
            }
        }
    }
    fn tick(&mut self, node: NodeId) {
        self.lamport += 1;
        let mine = Rc::make_mut(&mut self.vector);
        match mine.binary_search_by_key(&node, |(of, _)| *of) {
            Ok(place) => mine[place].1 += 1,
            Err(place) => mine.insert(place, (node, 1)),
        }
    }
}

/// Returns whether a record ticks its node's clocks.
pub fn is_event(what: &What) -> bool {
    let within = matches!(what, What::Served { .. } | What::Timer { .. } | What::Written { .. } | What::Measure { .. });
    lived(what) && !within
}

/// The clocks of all nodes. Records must be supplied in ID order.
#[derive(Clone, Debug, Default)]
pub struct Clocks {
    nodes: Vec<Stamp>,
    /// The timestamps of in-flight messages, by send record. The engine's limit on in-flight messages bounds its size.
    in_flight: Table<RecordId, Stamp>,
    recent: VecDeque<(RecordId, Stamp)>,
}

impl Clocks {
    /// Processes the next record and returns its timestamps. A record that is not an event gets its node's current
    /// timestamps, and a record about an in-flight or lost message gets the message's.
    pub fn take(&mut self, record: &Record) -> Stamp {
        let known = self.known(cause(record));
        match record.what {
            What::Arrived { .. } | What::Lost { .. } => drop(self.in_flight.remove(&record.cause)),
            _ => {}
        }
        let stamp = if lived(&record.what) {
            let node = record.node.0 as usize;
            if self.nodes.len() <= node {
                self.nodes.resize(node + 1, Stamp::default());
            }
            let mine = &mut self.nodes[node];
            if let Some(known) = known {
                mine.merge(&known);
            }
            if is_event(&record.what) {
                mine.tick(record.node);
            }
            mine.clone()
        } else {
            known.unwrap_or_default()
        };
        if record.what.leaving().is_some() {
            self.in_flight.insert(record.id, stamp.clone());
        }
        if self.recent.len() >= RECENT {
            self.recent.pop_front();
        }
        self.recent.push_back((record.id, stamp.clone()));
        stamp
    }

    /// Returns the timestamps of a cause. A cause that is not found is an old record of the same node, whose clock
    /// already includes it.
    fn known(&self, cause: RecordId) -> Option<Stamp> {
        if let Some(stamp) = self.in_flight.get(&cause) {
            return Some(stamp.clone());
        }
        let place = self.recent.binary_search_by_key(&cause, |(id, _)| *id).ok()?;
        Some(self.recent[place].1.clone())
    }
}
