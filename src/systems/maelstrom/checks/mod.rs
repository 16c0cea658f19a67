//! The checks of the workloads. Each is a [`Rule`](rule::Rule) over the clients' history, run by a
//! [`Monitor`](monitor::Monitor). Those of Raft follow the nodes' [`reports`] instead.

mod activity;
mod causes;
pub(super) mod commit_rule;
pub(super) mod commits;
pub(super) mod convergence;
pub(super) mod counter;
mod deliveries;
mod dependencies;
pub(super) mod echo;
pub(super) mod election;
pub(super) mod evidence;
mod exchanges;
mod faults;
pub(super) mod leader;
pub(super) mod leadership;
pub(super) mod linearizable;
pub(super) mod local_reads;
pub(super) mod log;
mod monitor;
pub(super) mod performance;
pub(super) mod progress;
pub(super) mod raft;
pub(super) mod replication;
pub(super) mod replies;
mod reports;
mod rule;
pub(super) mod set;
pub(super) mod transactions;
pub(super) mod unique_ids;
