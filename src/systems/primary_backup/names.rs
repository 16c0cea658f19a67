//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const VIEW_MANAGER: StandardNames = &[("acknowledge", "replication"), ("some", "min_replicas")];
