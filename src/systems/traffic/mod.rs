//! Request traffic: load generators, load balancers, servers, caches and databases, wired into any topology.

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

pub(crate) use wiring::{
    MAX_REPLICAS, call_settings_kind, can_call, has_call, has_call_settings, is_replicated, why_cannot_call,
};
pub use wiring::{SERVING_KINDS, needs_backend};
use wiring::{backends, backpressure_lines, blocked_since, callers, serving_peers};

pub(crate) use dependencies::CallConfig;
pub(crate) use state::{SATURATION_THRESHOLD, bottleneck};

pub(super) use load_balancer::LoadBalancer;
pub(super) use server::Server;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (6, KindInfo::of::<generator::LoadGenerator>()),
        (7, KindInfo::of::<LoadBalancer>()),
        (8, KindInfo::of::<Server>()),
        (21, KindInfo::of::<cache::Cache>()),
        (73, KindInfo::of::<database::Database>()),
        (
            74,
            KindInfo::of::<LoadBalancer>().variant(
                wiring::RATE_LIMITER,
                "Rate limiter",
                "Admits requests at a fixed average rate with a token bucket, and rejects the rest.",
            ),
        ),
        (
            75,
            KindInfo::of::<Server>().variant(
                wiring::EXTERNAL_API,
                "External API",
                "A third-party service with its own latency, concurrency limit and error rate.",
            ),
        ),
    ],
    checks: &[],
    view: state::VIEW,
};
