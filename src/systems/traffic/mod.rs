//! Request traffic: load generators, load balancers, servers, caches and databases, wired into any topology.

pub(crate) mod advice;
mod cache;
pub mod caching;
mod client_history;
mod database;
pub(crate) mod dependencies;
mod fixes;
mod generator;
mod health;
mod health_checks;
mod load_balancer;
mod names;
mod presets;
mod rate_profile;
mod refusal;
mod routes;
mod server;
mod state;
mod wiring;

#[cfg(test)]
pub(crate) use wiring::is_idle;
pub use wiring::{SERVING_KINDS, needs_backend};
pub(crate) use wiring::{awaits_responses, callers, is_balancer, is_server, refuse_when_full, sends_to};
use wiring::{backends, backpressure_lines, blocked_since, discover, job_id, request_weights, serving_peers};

pub use database::protocol::Message as SqlMessage;
pub use refusal::ProbeRefused;

pub(super) use load_balancer::LoadBalancer;
pub(super) use server::Server;

use crate::common::rpc;
use crate::model::{CallRole, Icon, KindInfo, System};
use crate::sim::{IndexKey, NodeId};

const BALANCER: KindInfo = KindInfo::of::<LoadBalancer>()
    .with_backend_rule(|_| true)
    .with_call_role(CallRole::Proxy)
    .with_standard_names(names::DISPATCHER)
    .with_retry_timers(rpc::RETRY_TIMERS)
    .with_advisor(&advice::BALANCER);
const SERVER: KindInfo = KindInfo::of::<Server>()
    .with_backend_rule(wiring::server_needs_backend)
    .with_call_role(CallRole::Service)
    .with_standard_names(names::SERVER)
    .with_fault_setting("fails")
    .with_retry_timers(rpc::RETRY_TIMERS)
    .with_advisor(&advice::SERVER);

pub(super) const SYSTEM: System = System {
    components: &[
        (
            6,
            KindInfo::of::<generator::LoadGenerator>()
                .with_load_source(&generator::LOAD_SOURCE)
                .with_call_role(CallRole::Clients)
                .with_standard_names(names::GENERATOR)
                .with_retry_timers(rpc::RETRY_TIMERS)
                .with_advisor(&advice::GENERATOR),
        ),
        (7, BALANCER),
        (8, SERVER),
        (
            21,
            KindInfo::of::<cache::Cache>()
                .with_icon(Icon::Zap)
                .with_backend_rule(|_| true)
                .with_call_role(CallRole::Cache)
                .with_standard_names(names::CACHE)
                .with_retry_timers(rpc::RETRY_TIMERS)
                .with_advisor(&advice::CACHE)
                .with_fixed(cache::FIXED_SETTINGS),
        ),
        (
            73,
            KindInfo::of::<database::Database>()
                .with_call_role(CallRole::Database)
                .with_retry_timers(rpc::RETRY_TIMERS)
                .with_advisor(&advice::DATABASE)
                .with_fixed(database::FIXED_SETTINGS),
        ),
        (
            74,
            BALANCER
                .variant(
                    wiring::RATE_LIMITER,
                    "Rate limiter",
                    "Admits requests at a fixed average rate with a token bucket, and rejects the rest.",
                )
                .with_icon(Icon::Funnel),
        ),
        (
            75,
            SERVER
                .variant(
                    wiring::EXTERNAL_API,
                    "External API",
                    "A third-party service with its own latency, concurrency limit and error rate.",
                )
                .with_icon(Icon::Globe),
        ),
    ],
    view: state::VIEW,
    presets: presets::PRESETS,
    ..System::EMPTY
};

/// Returns the key under which a request is found by its sender and attempt ID, when the sender cancels it.
fn origin_key((from, attempt): (NodeId, u64)) -> IndexKey {
    (u64::from(from.0), attempt)
}
