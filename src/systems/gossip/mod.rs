//! Gossip: rumor mongering, anti-entropy and tombstones (Demers et al., 1987), and flooding.
//!
//! The check verifies that replicas converge and that deleted items do not reappear.

mod check;
mod health;
mod names;
mod peer;
pub mod protocol;
mod state;
mod subject;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(13, KindInfo::of::<peer::Peer>().with_standard_names(names::PEER).with_fixed(peer::FIXED_SETTINGS))],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
