//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const QUEUE: StandardNames = &[("visibility", "visibility_timeout"), ("deletes", "delivery")];
