//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const KV_CLIENT: StandardNames = &[
    ("reads", "read_fraction"),
    ("compares", "cas_fraction"),
    ("asks", "routing"),
    ("pause", "retry_delay"),
    ("adds", "increment_fraction"),
    ("rereads", "reread_fraction"),
];
