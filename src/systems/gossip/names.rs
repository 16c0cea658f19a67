//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const PEER: StandardNames = &[
    ("spreading", "mode"),
    ("starts", "seed_update"),
    ("ends", "delete_at"),
    ("every", "update_interval"),
    ("deletes", "delete_fraction"),
    ("exchange", "anti_entropy_interval"),
    ("keeps", "tombstone_ttl"),
    ("stamping", "timestamp"),
    ("keeping", "storage"),
    ("bound", "convergence_deadline"),
];
