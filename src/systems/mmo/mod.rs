//! A multiplayer game world split into zones, with interest management and two-phase player handover.
//!
//! The check verifies that no player or item is lost or duplicated.

mod check;
pub mod game;
pub mod handover;
mod health;
mod names;
mod player;
mod state;
mod subject;
mod zone_server;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            41,
            KindInfo::of::<zone_server::ZoneServer>()
                .with_fixed_size("The world is divided among the zone servers when it starts.")
                .with_icon(Icon::Map)
                .with_standard_names(names::ZONE_SERVER)
                .with_retry_timers(zone_server::RETRY_TIMERS)
                .with_formatted_role::<zone_server::ZoneServer>(),
        ),
        (
            42,
            KindInfo::of::<player::Player>()
                .with_icon(Icon::User)
                .with_standard_names(names::PLAYER)
                .with_retry_timers(player::RETRY_TIMERS),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
