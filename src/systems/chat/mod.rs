//! A chat service: clients, a load balancer, gateways, message senders, a supervisor and a replicated history.
//!
//! The history runs on the primary-backup database in this module or on [Raft](super::raft). No acknowledged message is
//! lost, no client displays a message twice, and all clients see a conversation in the same order.

mod balancer;
mod check;
mod client;
mod cost;
mod database;
pub mod delivery;
mod gateway;
mod health;
mod names;
pub mod primary_backup;
pub mod protocol;
pub mod routing;
mod sender;
mod state;
mod subject;
mod supervisor;
pub mod view_service;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            0,
            KindInfo::of::<client::Client>()
                .with_icon(Icon::Smartphone)
                .with_standard_names(names::CLIENT)
                .with_retry_timers(client::RETRY_TIMERS),
        ),
        (1, KindInfo::of::<balancer::Balancer>()),
        (2, KindInfo::of::<gateway::Gateway>().with_standard_names(names::GATEWAY)),
        (
            3,
            KindInfo::of::<sender::Sender>()
                .with_standard_names(&[("returns", "release_connection")])
                .with_retry_timers(sender::RETRY_TIMERS),
        ),
        (
            4,
            KindInfo::of::<database::Database>()
                .with_standard_names(&[("ping", "heartbeat")])
                .with_retry_timers(database::RETRY_TIMERS),
        ),
        (5, KindInfo::of::<supervisor::Supervisor>()),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    operation_step: Some(cost::operation_step),
    ..System::EMPTY
};
