//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const MEMBER: StandardNames = &[
    ("indirect", "indirect_probes"),
    ("patience", "suspicion_multiplier"),
    ("raising", "refutation"),
    ("start", "join"),
    ("forgives", "false_positive_window"),
    ("detects", "detection_deadline"),
    ("deviation", "min_deviation"),
];
