//! A cellular network: handover between towers, location updates and paging.
//!
//! The check verifies that two towers share a call only briefly and that paging finds every reachable idle phone.

mod check;
mod mobile_core;
mod phone;
pub mod protocol;
mod state;
mod tower;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (52, KindInfo::of::<phone::Phone>()),
        (53, KindInfo::of::<tower::Tower>()),
        (54, KindInfo::of::<mobile_core::MobileCore>()),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
};
