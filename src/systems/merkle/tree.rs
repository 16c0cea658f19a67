//! A Merkle tree (Merkle, "A Digital Signature Based on a Conventional Encryption Function", CRYPTO 1987). Each leaf
//! hashes some keys and their values, and each inner node hashes its two children. Trees with equal roots are equal,
//! barring a collision (1 in 2⁶⁴). If the roots differ, following only the differing nodes locates the differences.
//!
//! The tree is binary and has a fixed shape. Each leaf covers a contiguous range of keys.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::sim::Digest;

/// The maximum number of leaves.
pub const MAX_LEAVES: u32 = 4_096;

fn hash(value: impl Hash) -> u64 {
    let mut digest = Digest::default();
    value.hash(&mut digest);
    digest.finish()
}

/// A Merkle tree in heap order: the root is node 1, and the children of node n are 2n and 2n + 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree {
    nodes: Rc<Vec<u64>>,
    leaves: u32,
}

impl Hash for Tree {
    fn hash<H: Hasher>(&self, state: &mut H) {
        // The root hash covers all other nodes.
        (self.leaves, self.node(1)).hash(state);
    }
}

impl Tree {
    /// Creates an empty tree, with `leaves` rounded up to a power of two.
    pub fn new(leaves: u32) -> Tree {
        let leaves = leaves.clamp(1, MAX_LEAVES).next_power_of_two();
        let mut tree = Tree { nodes: Rc::new(vec![0; 2 * leaves as usize]), leaves };
        let nodes = Rc::make_mut(&mut tree.nodes);
        for node in (1..leaves as usize).rev() {
            nodes[node] = hash((nodes[2 * node], nodes[2 * node + 1]));
        }
        tree
    }

    /// Returns the number of leaves.
    pub fn leaves(&self) -> u32 {
        self.leaves
    }

    /// Returns the number of levels below the root.
    pub fn depth(&self) -> u32 {
        self.leaves.ilog2()
    }

    /// Returns the leaf that covers `key` in a range of `keys` keys.
    pub fn leaf_of(&self, key: u32, keys: u32) -> u32 {
        (u64::from(key) * u64::from(self.leaves) / u64::from(keys.max(1))).min(u64::from(self.leaves) - 1) as u32
    }

    /// Returns the hash of `node`, or 0 if it does not exist.
    pub fn node(&self, node: u32) -> u64 {
        self.nodes.get(node as usize).copied().unwrap_or(0)
    }

    /// Returns the leaf index of `node`, or `None` if it is not a leaf.
    pub fn leaf(&self, node: u32) -> Option<u32> {
        (self.leaves..2 * self.leaves).contains(&node).then(|| node - self.leaves)
    }

    /// Sets a leaf to the hash of `content` and rehashes its ancestors.
    pub fn set(&mut self, leaf: u32, content: impl Hash) {
        let mut node = (self.leaves + leaf.min(self.leaves - 1)) as usize;
        let nodes = Rc::make_mut(&mut self.nodes);
        nodes[node] = hash(content);
        while node > 1 {
            node /= 2;
            nodes[node] = hash((nodes[2 * node], nodes[2 * node + 1]));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{RngPurpose, RngStream};

    /// Returns the leaves in which two trees differ, and the number of hashes compared to find them.
    fn diff(a: &Tree, b: &Tree) -> (Vec<u32>, u32) {
        let (mut leaves, mut compared, mut stack) = (Vec::new(), 0, vec![1]);
        while let Some(node) = stack.pop() {
            compared += 1;
            if a.node(node) == b.node(node) {
                continue;
            }
            match a.leaf(node) {
                Some(leaf) => leaves.push(leaf),
                None => stack.extend([2 * node + 1, 2 * node]),
            }
        }
        (leaves, compared)
    }

    #[test]
    fn one_difference_costs_two_hashes_per_level() {
        let (mut a, mut b) = (Tree::new(64), Tree::new(64));
        for leaf in 0..64 {
            a.set(leaf, leaf * 3);
            // Fill the second tree in reverse order.
            b.set(63 - leaf, (63 - leaf) * 3);
        }
        assert_eq!(a, b);
        assert_eq!(diff(&a, &b), (vec![], 1));
        b.set(37, "another");
        assert_eq!(diff(&a, &b), (vec![37], 1 + 2 * 6));
    }

    #[test]
    fn diff_finds_exactly_the_changed_leaves() {
        let mut rng = RngStream::new(4, RngPurpose::Faults);
        for _ in 0..50 {
            let (a, mut b) = (Tree::new(128), Tree::new(128));
            let mut changed: Vec<u32> = (0..rng.below(20)).map(|_| rng.below(128) as u32).collect();
            changed.sort_unstable();
            changed.dedup();
            changed.iter().for_each(|leaf| b.set(*leaf, ("changed", leaf)));
            assert_eq!(diff(&a, &b).0, changed);
        }
    }
}
