//! Physical clock synchronization: Cristian's algorithm, NTP and Marzullo's algorithm.
//!
//! While a majority of servers are correct, synchronized clocks stay within their error bounds and never go backward.

mod check;
mod client;
mod health;
mod names;
mod observer;
pub mod protocol;
mod register;
mod server;
mod state;
mod subject;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (62, KindInfo::of::<server::TimeServer>().with_icon(Icon::Clock).with_standard_names(names::TIME_SERVER)),
        (
            63,
            KindInfo::of::<client::TimeClient>()
                .with_icon(Icon::Clock)
                .with_standard_names(names::TIME_CLIENT)
                .with_fixed(client::FIXED_SETTINGS),
        ),
        (64, KindInfo::of::<observer::TimeObserver>().with_standard_names(&[("watches", "max_clocks")])),
        (65, KindInfo::of::<register::StampedRegister>().with_standard_names(&[("resolves", "conflict_resolution")])),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
