//! The internet: distance-vector and link-state routing, DNS and TCP congestion control.
//!
//! The checks verify that routing converges without loops and that TCP delivers segments exactly once and in order.

mod check_routes;
mod check_streams;
pub mod distance_vector;
mod health;
mod host;
pub mod link_state;
mod names;
pub mod protocol;
mod router;
mod state;
mod subject;
pub mod tcp;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            55,
            KindInfo::of::<host::Host>()
                .with_standard_names(names::HOST)
                .with_retry_timers(host::RETRY_TIMERS)
                .with_formatted_role::<host::Host>()
                .with_fixed(host::FIXED_SETTINGS),
        ),
        (56, KindInfo::of::<router::Router>().with_icon(Icon::Network).with_retry_timers(router::RETRY_TIMERS)),
    ],
    checks: &[check_streams::CHECK, check_routes::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
