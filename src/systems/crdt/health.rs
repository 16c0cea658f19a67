//! The system's health: the replicas that lack an update.

use crate::model::state::{Health, Indicator, Scale, Scope, Signal};

use super::replica::CrdtReplica;

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::new(
        "crdt-replica",
        "the number of outdated replicas",
        Signal::Gauge(outdated, Scale::ANY_COUNT),
    )],
    ..Health::NONE
};

/// A replica that is down counts too, because its state is on its disk.
fn outdated(scope: &Scope) -> f64 {
    let replicas = scope.all::<CrdtReplica>();
    let states = replicas.iter().map(|replica| &replica.disk.state);
    states.clone().filter(|own| !states.clone().all(|other| own.covers(other))).count() as f64
}
