//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const CALLERS: StandardNames = &[("mass", "mass_call_rate"), ("ring", "ring_time")];

pub(super) const EXCHANGE: StandardNames =
    &[("detours", "alternate_routes"), ("reserve", "trunk_reservation"), ("gap", "call_gap")];
