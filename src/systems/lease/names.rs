//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const LOCK_SERVICE: StandardNames =
    &[("term", "lease_duration"), ("tokens", "token_storage"), ("drift", "max_drift")];

pub(super) const BUYER: StandardNames = &[("guard", "concurrency_control"), ("looks", "lease_check")];
