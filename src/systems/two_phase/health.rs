//! The system's health: transactions that commit, abort or wait.

use crate::model::state::{Health, Workload};

pub(super) const HEALTH: Health = Health {
    workloads: &[Workload {
        client: "tx-coordinator",
        noun: ["transaction", "transactions"],
        started: "tx-began",
        succeeded: "commit",
        failed: &["abort"],
    }],
    ..Health::NONE
};
