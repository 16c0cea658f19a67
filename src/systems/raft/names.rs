//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const RAFT_NODE: StandardNames = &[("wish", "admin_command"), ("compaction", "snapshot_threshold")];
