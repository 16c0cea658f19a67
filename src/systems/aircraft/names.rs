//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const FLIGHT_COMPUTER: StandardNames = &[("wish", "target_pitch"), ("apart", "tolerance")];
