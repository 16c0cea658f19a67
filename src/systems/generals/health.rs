//! The system's health: the decisions of its lieutenants.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::new("general", "decisions per second", Signal::Progress(&["attacks", "retreats"]))],
    ..Health::NONE
};
