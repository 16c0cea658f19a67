//! The system's health: the primary, and the operations of its clients.

use crate::model::state::{Condition, Health, Indicator, PRIMARY_PROBLEMS, Quorum, Workload};

pub(super) const HEALTH: Health = Health {
    workloads: &[Workload::of_operations("pbft-client")],
    indicators: &[Indicator::primary("pbft-replica", |scope| {
        Condition::of_leader(scope, "pbft-replica", PRIMARY_PROBLEMS)
    })],
    quorum: Some(Quorum { kind: "pbft-replica", size: |members| (members + members.saturating_sub(1) / 3) / 2 + 1 }),
    ..Health::NONE
};
