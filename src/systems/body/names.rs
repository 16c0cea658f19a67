//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const HEART: StandardNames = &[("uses", "oxygen_use"), ("veins", "venous_volume")];

pub(super) const ORGAN: StandardNames =
    &[("aims", "oxygen_setpoint"), ("opens", "vessels"), ("clears", "clearance"), ("tells", "secretes_hormones")];
