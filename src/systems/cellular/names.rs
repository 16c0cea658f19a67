//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const PHONE: StandardNames = &[
    ("trigger", "time_to_trigger"),
    ("shadows", "shadowing"),
    ("measures", "measurement_interval"),
    ("updates", "location_updates"),
];

pub(super) const TOWER: StandardNames = &[("guard", "guard_channels"), ("area", "tracking_area_size")];
