//! The system's health: calls that are connected or fail.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("callers", "calls connected per second", Signal::Progress(&["connected"])),
        Indicator::new("callers", "failed calls per second", Signal::Errors(&["blocked", "failed", "held back"])),
    ],
    ..Health::NONE
};
