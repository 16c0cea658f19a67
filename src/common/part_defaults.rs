//! The settings that a new part starts with: in Play, in the palette, in an imported flowchart and as a remedy.
//!
//! A link names only the part, so a change here changes the runs of released links.

use crate::sim::{FieldType, Micros, Value};

/// Settings by their released names.
pub(crate) type Defaults = Vec<(&'static str, Value)>;

/// The shortest one-way delay that timers are scaled to. It is that of the editor's arrows.
pub(crate) const MIN_HOP: Micros = Micros::ms(5);
/// The failures in a row that open the circuit breaker of a cache-aside lookup. Without one, lookups in a lost cache
/// would hold all of the caller's threads. A short timeout would not do, because the cache may move to another region.
pub(crate) const LOOKUP_BREAKER: u32 = 3;

/// The interval of health checks, in hops, and the most of them within a call's timeout.
const CHECK_HOPS: u64 = 10;
const CHECKS_PER_TIMEOUT: u64 = 4;
/// A limiter admits this multiple of its traffic, in bursts of so many seconds but at least so many requests.
const HEADROOM: f64 = 1.5;
const BURST_SECONDS: f64 = 0.2;
const MIN_BURST: f64 = 10.0;
/// An autoscaler decides this many times within the scenario's duration, and may add this many nodes or double the group.
const DECISIONS: u64 = 12;
const AUTOSCALER_ROOM: u32 = 8;

pub(crate) fn health_checks(hop: Micros, timeout: Micros) -> Defaults {
    let interval = Micros((CHECK_HOPS * hop.0).max(timeout.0 / CHECKS_PER_TIMEOUT));
    vec![("health_check_interval", interval.to_value()), ("unhealthy_threshold", Value::Number(2.0))]
}

pub(crate) fn balancer(hop: Micros, timeout: Micros) -> Defaults {
    let mut settings = vec![("choice", Value::text("least-connections")), ("timeout", timeout.to_value())];
    settings.extend(health_checks(hop, timeout));
    settings
}

/// `rate` is in requests per second.
pub(crate) fn limiter(rate: f64, timeout: Micros) -> Defaults {
    let limit = (HEADROOM * rate).ceil().max(1.0);
    vec![
        ("limit", limit.to_value()),
        ("burst", (BURST_SECONDS * limit).ceil().max(MIN_BURST).to_value()),
        // Unlike least connections, this policy avoids a node whose calls keep failing.
        ("choice", Value::text("nearest")),
        ("timeout", timeout.to_value()),
    ]
}

pub(crate) fn cache() -> Defaults {
    // Without shared loads, one failed query fails only its own request.
    vec![("ttl", Micros::secs(60).to_value()), ("protection", Value::text("none"))]
}

/// For workers that only pass jobs on, and so have a short timeout anyway.
pub(crate) fn relays() -> Defaults {
    // Each poll of a dead broker blocks a worker until it times out.
    vec![("queue_cooldown", Micros::secs(20).to_value())]
}

pub(crate) fn workers() -> Defaults {
    let mut settings = relays();
    settings.push(("poll_timeout", Micros::ms(500).to_value()));
    settings
}

pub(crate) fn autoscaler(replicas: u32, duration: Micros) -> Defaults {
    vec![
        ("most", (replicas + replicas.max(AUTOSCALER_ROOM)).to_value()),
        ("every", Micros(duration.0 / DECISIONS).to_value()),
        ("stabilization", Micros(duration.0 / 2).to_value()),
    ]
}
