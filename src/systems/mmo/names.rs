//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const ZONE_SERVER: StandardNames = &[
    ("stripes", "zones"),
    ("reach", "view_distance"),
    ("pace", "speed"),
    ("gifts", "persist_trades"),
    ("cost", "update_cost"),
];

pub(super) const PLAYER: StandardNames =
    &[("roams", "turn_interval"), ("gives", "trade_rate"), ("crowd", "hotspot_fraction")];
