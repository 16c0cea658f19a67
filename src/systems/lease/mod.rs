//! Distributed locks with leases and fencing tokens.
//!
//! Buyers take a lease from a lock service to buy tickets from a box office. With fencing, no ticket is sold twice,
//! even if a buyer is paused past the end of its lease.

mod box_office;
mod buyer;
mod check;
mod cost;
mod health;
mod lock_service;
mod names;
pub mod protocol;
mod state;
mod subject;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            23,
            KindInfo::of::<lock_service::LockService>()
                .with_single_node()
                .with_icon(Icon::Lock)
                .with_standard_names(names::LOCK_SERVICE),
        ),
        (
            24,
            KindInfo::of::<buyer::Buyer>()
                .with_icon(Icon::User)
                .with_standard_names(names::BUYER)
                .with_retry_timers(buyer::RETRY_TIMERS),
        ),
        (25, KindInfo::of::<box_office::BoxOffice>().with_single_node().with_icon(Icon::Ticket)),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    operation_step: Some(cost::operation_step),
    ..System::EMPTY
};
