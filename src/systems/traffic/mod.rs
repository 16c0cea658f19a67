//! Request traffic: load generators, load balancers, servers, caches and databases, wired into any topology.

pub(crate) mod advice;
mod cache;
pub mod caching;
mod database;
pub(crate) mod dependencies;
mod generator;
mod load_balancer;
mod rate_profile;
mod server;
mod state;
mod wiring;

#[cfg(test)]
pub(crate) use wiring::is_idle;
pub(crate) use wiring::{
    MAX_REPLICAS, awaits_responses, call_settings_kind, callers, can_call, has_call, has_call_settings, is_balancer,
    is_job_source, is_replicated, is_server, refuse_when_full, sends_to, why_cannot_call,
};
pub use wiring::{SERVING_KINDS, needs_backend};
use wiring::{backends, backpressure_lines, blocked_since, discover, job_id, request_weights, serving_peers};

pub use database::protocol::Message as SqlMessage;
pub(crate) use dependencies::CallConfig;
pub(crate) use state::{SATURATION_THRESHOLD, bottleneck};

pub(super) use load_balancer::LoadBalancer;
pub(super) use server::Server;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (6, KindInfo::of::<generator::LoadGenerator>().with_advisor(&advice::GENERATOR)),
        (7, KindInfo::of::<LoadBalancer>().with_advisor(&advice::BALANCER)),
        (8, KindInfo::of::<Server>().with_advisor(&advice::SERVER)),
        (21, KindInfo::of::<cache::Cache>().with_advisor(&advice::CACHE)),
        (73, KindInfo::of::<database::Database>().with_advisor(&advice::DATABASE).with_fixed(database::FIXED_SETTINGS)),
        (
            74,
            KindInfo::of::<LoadBalancer>().with_advisor(&advice::BALANCER).variant(
                wiring::RATE_LIMITER,
                "Rate limiter",
                "Admits requests at a fixed average rate with a token bucket, and rejects the rest.",
            ),
        ),
        (
            75,
            KindInfo::of::<Server>().with_advisor(&advice::SERVER).variant(
                wiring::EXTERNAL_API,
                "External API",
                "A third-party service with its own latency, concurrency limit and error rate.",
            ),
        ),
    ],
    checks: &[],
    view: state::VIEW,
};
