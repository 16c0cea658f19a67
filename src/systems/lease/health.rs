//! The system's health: sales, and the wait for the lock.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("box-office", "sales per second", Signal::Progress("sold")),
        Indicator::new("box-office", "refused sales per second", Signal::Errors(&["refused"])),
    ],
    ..Health::NONE
};
