//! The system's health: transactions that commit, abort or wait.

use crate::model::state::{Health, Workload};

pub(super) const HEALTH: Health = Health {
    workloads: &[Workload {
        client: "tx-coordinator",
        noun: ["transaction", "transactions"],
        started: "tx-began",
        succeeded: "commit",
        failed: &["abort"],
        // A transaction aborts whenever it finds an account locked.
        min_success: 0.3,
    }],
    ..Health::NONE
};
