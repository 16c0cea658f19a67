//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const GENERAL: StandardNames = &[("treason", "traitor_probability"), ("lies", "traitor_behavior")];
