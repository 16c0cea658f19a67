//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const TIME_SERVER: StandardNames = &[("way_back", "path_asymmetry"), ("loses", "loss")];

pub(super) const TIME_CLIENT: StandardNames =
    &[("off", "initial_offset"), ("way", "delay_compensation"), ("corrects", "correction")];
