//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const LOG_BROKER: StandardNames =
    &[("session", "session_timeout"), ("gather", "rebalance_timeout"), ("fence", "fencing")];
