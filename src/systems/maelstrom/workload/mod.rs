//! The clients that test a program. They set up the nodes, send requests until the time limit, wait for the cluster to
//! recover, and read from every node once more. They report each operation as an event, and judge nothing.

mod clients;
mod cluster;
mod config;
mod consumer;
mod event;
mod generator;
#[cfg(not(target_arch = "wasm32"))]
mod history;
mod reply;
mod request;
mod statistics;
mod topology;
mod value_set;

pub(super) use clients::{Clients, KIND};
pub(crate) use cluster::is_under_test;
pub(crate) use config::{ConsistencyModel, Workload, WorkloadConfig};
pub use event::{Completion, Operation, WorkloadEvent};
pub(super) use event::{FINISHED, OPERATION_OK};
pub(crate) use generator::MAX_TRANSACTION_LEN;
pub(crate) use reply::{Outcome, Reply};
pub(crate) use request::{MicroOp, Request};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use statistics::{Statistics, expected_end, statistics};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use topology::Topology;
pub(super) use value_set::ValueSet;
