//! Circuit-switched telephony: exchanges that set up and release calls with ISUP.
//!
//! The check verifies that no circuit carries two calls or stays reserved after its call ends.

mod callers;
mod check;
mod exchange;
mod health;
mod names;
pub mod protocol;
mod state;
mod subject;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            50,
            KindInfo::of::<callers::Callers>()
                .with_icon(Icon::Phone)
                .with_standard_names(names::CALLERS)
                .with_retry_timers(callers::RETRY_TIMERS)
                .with_formatted_role::<callers::Callers>(),
        ),
        (
            51,
            KindInfo::of::<exchange::Exchange>()
                .with_icon(Icon::Network)
                .with_standard_names(names::EXCHANGE)
                .with_formatted_role::<exchange::Exchange>(),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
