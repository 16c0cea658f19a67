//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const MERKLE_REPLICA: StandardNames = &[
    ("deletes", "delete_fraction"),
    ("compares", "comparison"),
    ("upkeep", "tree_update"),
    ("keeps", "tombstone_ttl"),
    ("rots", "bit_rot_rate"),
    ("bound", "convergence_deadline"),
];
