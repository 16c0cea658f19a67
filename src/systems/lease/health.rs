//! The system's health: its sales.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::new("box-office", "sales per second", Signal::Progress(&["sold"]))],
    ..Health::NONE
};
