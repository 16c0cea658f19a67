//! The system's health: orders and decisions.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::new("general", "orders per second", Signal::Progress("battles"))],
    ..Health::NONE
};
