//! The system's health: the requests of its clients.

use crate::model::state::{Health, Workload};

pub(super) const HEALTH: Health = Health {
    workloads: &[Workload {
        client: "generator",
        noun: ["request", "requests"],
        started: "arrivals",
        succeeded: "sojourn",
        failed: &["refused", "abandoned"],
        min_success: Workload::NEARLY_ALL,
    }],
    ..Health::NONE
};
