//! The system's health: what arrives, and what finds no route.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("host", "segments delivered per second", Signal::Progress(&["delivered"])),
        Indicator::new("router", "undeliverable packets per second", Signal::Errors(&["no way", "ttl expired"])),
    ],
    responses: &["routed"],
    ..Health::NONE
};
