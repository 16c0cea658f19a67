//! The system's health: the rounds that end with an output.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("voter", "outputs per second", Signal::Progress(&["acted"])),
        Indicator::new("voter", "votes without a result per second", Signal::Errors(&["no output"])),
    ],
    ..Health::NONE
};
