//! Failure detection and group membership: heartbeats, the phi accrual detector and SWIM.
//!
//! The `membership` check verifies time-bounded completeness and accuracy for all three.

mod check;
mod health;
pub mod heartbeats;
mod member;
mod names;
pub mod phi;
mod state;
mod subject;
pub mod swim;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(
        22,
        KindInfo::of::<member::Member>()
            .with_standard_names(names::MEMBER)
            .with_retry_timers(member::RETRY_TIMERS)
            .with_formatted_role::<member::Member>()
            .with_fixed(member::FIXED_SETTINGS),
    )],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
