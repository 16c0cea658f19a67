//! A node's peers, in the same order as its links, with fast lookup by ID.

use std::rc::Rc;

use super::NodeId;

/// A linked node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Peer {
    pub id: NodeId,
    /// The template that it was made from.
    pub template: u32,
    pub kind: &'static str,
}

/// Peers sorted by ID, shared between copies of a node. An `Rc<Vec>` would add a pointer indirection per message,
/// which is a cache miss in a large world.
#[derive(Clone, Default)]
pub(super) struct Peers {
    /// The first `len` entries are valid; the rest is spare capacity.
    buffer: Rc<[Peer]>,
    len: u32,
    /// The first peer's ID, stored inline to avoid a cache miss.
    first: NodeId,
}

impl Peers {
    #[inline]
    pub fn as_slice(&self) -> &[Peer] {
        &self.buffer[..self.len as usize]
    }

    /// Guesses the index of `to` among the peers of `owner`. A group's IDs are consecutive, so the index is usually the
    /// offset from the first peer, minus 1 if `owner` lies between them, because a node is not its own peer.
    #[inline]
    pub fn guess_index(&self, owner: NodeId, to: NodeId) -> usize {
        let between = (self.first < owner) & (owner < to);
        to.0.wrapping_sub(self.first.0).wrapping_sub(u32::from(between)) as usize
    }

    /// Returns the index of `to`, or else its insertion point.
    pub fn find(&self, to: NodeId) -> Result<usize, usize> {
        self.as_slice().binary_search_by_key(&to, |peer| peer.id)
    }

    pub fn insert(&mut self, index: usize, peer: Peer) {
        let len = self.len as usize;
        if len == self.buffer.len() {
            let mut grown = self.buffer.to_vec();
            grown.resize((2 * len).max(4), peer);
            self.buffer = grown.into();
        }
        let buffer = Rc::make_mut(&mut self.buffer);
        buffer.copy_within(index..len, index + 1);
        buffer[index] = peer;
        (self.len, self.first) = (self.len + 1, buffer[0].id);
    }

    pub fn remove(&mut self, index: usize) {
        let buffer = Rc::make_mut(&mut self.buffer);
        buffer.copy_within(index + 1..self.len as usize, index);
        (self.len, self.first) = (self.len - 1, buffer[0].id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{RngPurpose, RngStream};
    use std::collections::BTreeSet;

    fn peer(id: NodeId) -> Peer {
        Peer { id, template: 0, kind: "" }
    }

    #[test]
    fn agrees_with_a_set_and_clones_are_independent() {
        let mut rng = RngStream::new(1, RngPurpose::Faults);
        let (mut peers, mut model, mut copies) = (Peers::default(), BTreeSet::new(), Vec::new());
        for _ in 0..500 {
            let id = NodeId(rng.below(24) as u32);
            match peers.find(id) {
                Ok(index) => peers.remove(index),
                Err(index) => peers.insert(index, peer(id)),
            }
            if !model.remove(&id) {
                model.insert(id);
            }
            copies.push((peers.clone(), model.clone()));
        }
        for (peers, model) in copies {
            assert!(peers.as_slice().iter().map(|peer| peer.id).eq(model));
        }
    }

    #[test]
    fn guess_is_exact_within_one_group() {
        let mut peers = Peers::default();
        [9, 8, 6, 5, 1].into_iter().for_each(|id| peers.insert(0, peer(NodeId(id))));
        peers.remove(0);
        assert_eq!([5, 6, 8, 9].map(|to| peers.guess_index(NodeId(7), NodeId(to))), [0, 1, 2, 3]);
    }
}
