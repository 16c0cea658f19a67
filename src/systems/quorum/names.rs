//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const QUORUM_NODE: StandardNames =
    &[("read_back", "write_back"), ("handoff", "hinted_handoff"), ("beat", "repair_interval")];
