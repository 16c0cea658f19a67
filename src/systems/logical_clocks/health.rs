//! The system's health: transfers and snapshots.

use crate::model::state::{Health, Indicator, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("branch", "transfers per second", Signal::Progress(&["transfers"])),
        Indicator::new("auditor", "abandoned snapshots per second", Signal::Errors(&["audits given up"])),
        Indicator::new("auditor", "snapshots per second", Signal::Progress(&["audits"])),
    ],
    ..Health::NONE
};
