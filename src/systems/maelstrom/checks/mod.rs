//! The checks of the workloads. Each is a [`Rule`](rule::Rule) over the clients' history, run by a
//! [`Monitor`](monitor::Monitor).

pub(super) mod commit_rule;
pub(super) mod commits;
pub(super) mod counter;
mod deliveries;
mod dependencies;
pub(super) mod echo;
pub(super) mod election;
mod faults;
pub(super) mod leader;
pub(super) mod linearizable;
pub(super) mod log;
mod monitor;
pub(super) mod performance;
pub(super) mod raft;
pub(super) mod replication;
pub(super) mod replies;
mod reports;
mod rule;
pub(super) mod set;
pub(super) mod transactions;
pub(super) mod unique_ids;
