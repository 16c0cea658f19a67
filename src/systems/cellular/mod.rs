//! A cellular network: handover between towers, location updates and paging.
//!
//! The check verifies that two towers share a call only briefly and that paging finds every reachable idle phone.

mod check;
mod health;
mod mobile_core;
mod names;
mod phone;
pub mod protocol;
mod state;
mod subject;
mod tower;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (52, KindInfo::of::<phone::Phone>().with_icon(Icon::Smartphone).with_standard_names(names::PHONE)),
        (
            53,
            KindInfo::of::<tower::Tower>()
                .with_icon(Icon::RadioTower)
                .with_standard_names(names::TOWER)
                .with_formatted_role::<tower::Tower>(),
        ),
        (
            54,
            KindInfo::of::<mobile_core::MobileCore>()
                .with_icon(Icon::Network)
                .with_standard_names(&[("pages", "max_pages")])
                .with_retry_timers(mobile_core::RETRY_TIMERS)
                .with_formatted_role::<mobile_core::MobileCore>(),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
