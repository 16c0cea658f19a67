//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const PAXOS_NODE: StandardNames = &[("proposes", "proposers"), ("patience", "leader_timeout")];
