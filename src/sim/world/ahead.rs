//! Reading ahead, in a world that is larger than a processor's caches.
//!
//! An event leads from its message to a node and from there to a component, neighbours and links: each address is known only
//! when the memory before it has come. Read for many events side by side, one stage after another, these waits overlap (group
//! prefetching: Chen, Ailamaki, Gibbons and Mowry, ICDE 2004). Nothing is written, so no run depends on it.

use std::hint::black_box;

use super::super::{NodeId, Payload};
use super::{Event, World};

/// From how many nodes on it saves more than it costs.
const NODES: usize = 1_000;
/// The same of events that wait.
const EVENTS: usize = 10_000;
/// For how many events at once, at most.
const AHEAD: usize = 32;
/// How many of a node's links are read; which of them it will send over is not known yet.
const LINKS: usize = 8;

impl<P: Payload> World<P> {
    /// Whether reading ahead pays.
    #[inline]
    pub(super) fn is_large(&self) -> bool {
        self.nodes.len() >= NODES || self.queue.len() >= EVENTS
    }

    /// Reads what the next events are likely to need.
    #[inline(never)]
    pub(super) fn read_ahead(&mut self) {
        let mut ids = [NodeId(0); AHEAD];
        let count = self.queue.soon(AHEAD, |place, event| {
            ids[place] = match *event {
                Event::Arrive { flight } => {
                    self.flights[flight as usize].as_ref().map_or(NodeId(0), |flight| flight.to)
                }
                Event::Done { node, .. }
                | Event::Timer { node, .. }
                | Event::Written { node, .. }
                | Event::Boot { node, .. } => node,
            };
        });
        self.read_until = self.events + count as u64;
        if self.nodes.len() < NODES {
            black_box(&ids);
            return;
        }
        let nodes = || ids[..count].iter().filter_map(|id| self.node(*id));
        let mut read = 0;
        for node in nodes() {
            read ^= node.generation as usize ^ node.links.len() ^ node.clock.drift() as usize ^ node.inbox.len();
        }
        for node in nodes() {
            read ^= usize::from(node.actor.timer_is_set(0, 0));
            for (link, peer) in node.links.iter().zip(node.peers.all()).take(LINKS) {
                read ^= (link.to.0 ^ peer.id.0) as usize;
            }
        }
        black_box(read);
    }
}
