//! State shared by the redundancy checks: Byzantine nodes and recent rounds.

use std::rc::Rc;

use crate::model::{Record, World};
use crate::sim::{MemoryUsage, Micros, NodeId, RC_HEADER_BYTES, SortedMap, Time};

/// How long a node counts as Byzantine after corrupting a message.
const BYZANTINE_WINDOW: Micros = Micros::secs(2);

/// The nodes that recently corrupted a message, with the time until which each counts as Byzantine.
#[derive(Clone, Debug, Default)]
pub struct ByzantineNodes(SortedMap<NodeId, Time>);

impl ByzantineNodes {
    /// Records that the record's node corrupted a message.
    pub fn record_corruption(&mut self, record: &Record) {
        self.0.insert(record.node, record.at + BYZANTINE_WINDOW);
    }
    /// Returns the number of nodes that have an injected Byzantine fault or recently corrupted a message.
    pub fn count(&mut self, world: &World) -> u32 {
        let now = world.now();
        self.0.retain(|_, until| *until > now);
        world.nodes().filter(|(id, node)| node.lies.is_some() || self.0.contains_key(id)).count() as u32
    }
    /// Returns the memory used, in bytes.
    fn bytes(&self) -> usize {
        self.0.bytes()
    }
}

/// Returns a round's state, creating it if needed. Keeps the latest `max_rounds` rounds and returns `None` for older
/// ones.
pub fn round_mut<R: Clone + Default>(
    rounds: &mut SortedMap<u64, Rc<R>>,
    number: u64,
    max_rounds: usize,
) -> Option<&mut R> {
    if !rounds.contains_key(&number) {
        let oldest = rounds.keys().next().copied();
        if let Some(oldest) = oldest.filter(|_| rounds.len() >= max_rounds) {
            if number < oldest {
                return None;
            }
            rounds.remove(&oldest);
        }
    }
    Some(Rc::make_mut(rounds.or_default(number)))
}

/// Reports the memory used by a check's state. The closure returns a round's heap size.
pub fn report_size<R>(
    rounds: &SortedMap<u64, Rc<R>>,
    byzantine: &ByzantineNodes,
    heap_bytes: impl Fn(&R) -> usize,
    scale: &mut MemoryUsage,
) {
    scale.add_exclusive(500 + rounds.bytes() + byzantine.bytes());
    for round in rounds.values() {
        scale.add_shared(Rc::as_ptr(round).addr(), RC_HEADER_BYTES + size_of::<R>() + heap_bytes(round));
    }
}
