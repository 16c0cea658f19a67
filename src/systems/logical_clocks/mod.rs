//! Lamport clocks, vector clocks and Chandy-Lamport snapshots, shown on bank branches that transfer money.
//!
//! The checks verify that timestamps respect causality and that every snapshot is a consistent cut.

mod auditor;
mod branch;
mod check_clocks;
mod check_snapshot;
pub mod clocks;
mod finding;
mod health;
mod names;
pub mod protocol;
mod state;
mod subject;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            60,
            KindInfo::of::<branch::Branch>()
                .with_icon(Icon::Landmark)
                .with_standard_names(names::BRANCH)
                .with_retry_timers(branch::RETRY_TIMERS)
                .with_fixed(branch::FIXED_SETTINGS),
        ),
        (61, KindInfo::of::<auditor::Auditor>().with_standard_names(names::AUDITOR)),
    ],
    checks: &[check_clocks::CHECK, check_snapshot::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
