//! The system's health: the primary, and the operations of its clients.

use crate::model::state::{Condition, Health, Indicator, PRIMARY_PROBLEMS, Quorum, Workload};

use super::replica::{PbftReplica, protocol_config};

pub(super) const HEALTH: Health = Health {
    workloads: &[Workload::of_operations("pbft-client")],
    indicators: &[Indicator::primary("pbft-replica", |scope| {
        Condition::of_leader(scope, "pbft-replica", PRIMARY_PROBLEMS)
    })],
    quorum: Some(Quorum {
        kind: "pbft-replica",
        size: |node, _| Some(protocol_config(node.component::<PbftReplica>()?.1).quorum()),
    }),
    ..Health::NONE
};
