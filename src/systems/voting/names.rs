//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const SENSOR: StandardNames =
    &[("middle", "midpoint"), ("swing", "amplitude"), ("wrong", "bad_sample_rate")];
