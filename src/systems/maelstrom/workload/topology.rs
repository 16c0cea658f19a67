//! The neighbors that the broadcast workload suggests. Every node can still send to every other.

use serde_json::Value;

use crate::systems::maelstrom::json::object;

crate::choice! {
    pub enum Topology {
        /// A square grid, with up to 4 neighbors per node.
        Grid = "grid",
        /// A line, with up to 2 neighbors per node.
        Line = "line",
        /// Every node is a neighbor of every other.
        Total = "total",
        /// A tree with 2 children per node.
        Tree2 = "tree2",
        /// A tree with 3 children per node.
        Tree3 = "tree3",
        /// A tree with 4 children per node.
        Tree4 = "tree4",
    }
}

impl Topology {
    /// Returns an object with the neighbors of each node.
    pub(super) fn to_json(self, names: &[&str]) -> Value {
        let mut topology = object(&[]);
        for (a, name) in names.iter().enumerate() {
            let neighbors = (0..names.len()).filter(|b| a != *b && self.connects(a.min(*b), a.max(*b), names.len()));
            topology[*name] = neighbors.map(|b| names[b]).collect();
        }
        topology
    }

    fn connects(self, low: usize, high: usize, count: usize) -> bool {
        let is_parent = |children: usize| (high - 1) / children == low;
        match self {
            Topology::Grid => {
                let width = (count - 1).isqrt() + 1;
                high == low + width || (high == low + 1 && !high.is_multiple_of(width))
            }
            Topology::Line => is_parent(1),
            Topology::Total => true,
            Topology::Tree2 => is_parent(2),
            Topology::Tree3 => is_parent(3),
            Topology::Tree4 => is_parent(4),
        }
    }
}
