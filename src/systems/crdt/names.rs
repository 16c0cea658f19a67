//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const CRDT_REPLICA: StandardNames = &[("counting", "counter_merge"), ("removing", "set_type")];
