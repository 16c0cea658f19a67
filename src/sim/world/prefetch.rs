//! Prefetching for worlds that do not fit in the CPU caches.
//!
//! An event chases pointers from its message to a node, and on to a component, peers and links. Loading each stage for
//! many events at once overlaps the cache misses (group prefetching: Chen, Ailamaki, Gibbons and Mowry, ICDE 2004).
//! Prefetching only reads, so it cannot affect a run.

use std::hint::black_box;

use crate::sim::{NodeId, Payload};

use super::{ScheduledEvent, World};

/// The node count at which prefetching pays off.
const PREFETCH_MIN_NODES: usize = 1_000;
/// The number of pending events at which prefetching pays off.
const PREFETCH_MIN_EVENTS: usize = 10_000;
/// The maximum number of events per batch.
const PREFETCH_BATCH: usize = 32;
/// The number of links to prefetch per node. Which ones it will use is not yet known.
const PREFETCH_LINKS: usize = 8;

impl<P: Payload> World<P> {
    #[inline]
    pub(super) fn is_large(&self) -> bool {
        self.nodes.len() >= PREFETCH_MIN_NODES || self.queue.len() >= PREFETCH_MIN_EVENTS
    }

    /// Reads what the next events are likely to need.
    #[inline(never)]
    pub(super) fn prefetch(&mut self) {
        let mut ids = [NodeId(0); PREFETCH_BATCH];
        let count = self.queue.visit_upcoming(PREFETCH_BATCH, |index, event| {
            ids[index] = match *event {
                ScheduledEvent::Arrive { slot } => {
                    self.flights[slot as usize].as_ref().map_or(NodeId(0), |flight| flight.to)
                }
                ScheduledEvent::ServiceDone { node, .. }
                | ScheduledEvent::Timer { node, .. }
                | ScheduledEvent::WriteDone { node, .. }
                | ScheduledEvent::Boot { node, .. } => node,
            };
        });
        self.prefetched_until = self.events + count as u64;
        if self.nodes.len() < PREFETCH_MIN_NODES {
            black_box(&ids);
            return;
        }
        let nodes = || ids[..count].iter().filter_map(|id| self.node(*id));
        let mut checksum = 0;
        for node in nodes() {
            checksum ^= node.generation as usize ^ node.links.len() ^ node.clock.drift() as usize ^ node.inbox.len();
        }
        for node in nodes() {
            checksum ^= usize::from(node.actor.timer_set_at(0, 0).is_some());
            for (link, peer) in node.links.iter().zip(node.peers.as_slice()).take(PREFETCH_LINKS) {
                checksum ^= (link.to.0 ^ peer.id.0) as usize;
            }
        }
        black_box(checksum);
    }
}
