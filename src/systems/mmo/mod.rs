//! A multiplayer game world split into zones, with interest management and two-phase player handover.
//!
//! The check verifies that no player or item is lost or duplicated.

mod check;
pub mod game;
pub mod handover;
mod player;
mod state;
mod zone_server;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(41, KindInfo::of::<zone_server::ZoneServer>()), (42, KindInfo::of::<player::Player>())],
    checks: &[check::CHECK],
    view: state::VIEW,
};
