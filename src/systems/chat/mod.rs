//! A chat service: clients, a load balancer, gateways, message senders, a supervisor and a replicated history.
//!
//! The history runs on the primary-backup database in this module or on [Raft](super::raft). No acknowledged message is
//! lost, no client displays a message twice, and all clients see a conversation in the same order.

mod balancer;
mod check;
mod client;
mod database;
pub mod delivery;
mod gateway;
pub mod primary_backup;
pub mod protocol;
pub mod routing;
mod sender;
mod state;
mod supervisor;
pub mod view_service;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (0, KindInfo::of::<client::Client>()),
        (1, KindInfo::of::<balancer::Balancer>()),
        (2, KindInfo::of::<gateway::Gateway>()),
        (3, KindInfo::of::<sender::Sender>()),
        (4, KindInfo::of::<database::Database>()),
        (5, KindInfo::of::<supervisor::Supervisor>()),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
};
