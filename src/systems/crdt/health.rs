//! The system's health: updates, and how far the replicas are apart.

use crate::model::state::{Health, Indicator, Scale, Scope, Signal};

use super::replica::CrdtReplica;

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("crdt-replica", "the gap between replicas", Signal::Gauge(gap, Scale::count(8.0))),
        Indicator::new("crdt-replica", "updates per second", Signal::Progress("updates")),
    ],
    ..Health::NONE
};

/// Returns the difference between the highest and the lowest counter of the running replicas.
fn gap(scope: &Scope) -> f64 {
    let replicas = scope.all::<CrdtReplica>();
    let counters =
        replicas.iter().filter(|replica| replica.state.is_some()).map(|replica| replica.disk.state.counter.value());
    (counters.clone().max().unwrap_or(0) - counters.min().unwrap_or(0)) as f64
}
