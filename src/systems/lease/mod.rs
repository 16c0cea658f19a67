//! Distributed locks with leases and fencing tokens.
//!
//! Buyers take a lease from a lock service to buy tickets from a box office. With fencing, no ticket is sold twice,
//! even if a buyer is paused past the end of its lease.

mod box_office;
mod buyer;
mod check;
mod lock_service;
pub mod protocol;
mod state;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (23, KindInfo::of::<lock_service::LockService>()),
        (24, KindInfo::of::<buyer::Buyer>()),
        (25, KindInfo::of::<box_office::BoxOffice>()),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
};
