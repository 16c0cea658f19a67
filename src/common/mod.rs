//! Building blocks that several systems use: RPC with retries, load-balancing policies, health checks and the
//! replicated state machine.
//!
//! Nothing here names a particular system.

pub mod backoff;
pub mod balancing;
pub(crate) mod calls;
pub mod chat_log;
pub mod chat_store;
pub(crate) mod check_support;
mod component;
pub(crate) mod failure;
pub(crate) mod fixes;
pub mod health;
pub(crate) mod incarnation;
pub mod kv;
pub(crate) mod multiset;
pub(crate) mod panels;
pub(crate) mod part_defaults;
pub mod post;
pub mod rendezvous;
pub mod request;
pub(crate) mod request_type;
pub mod ring;
pub mod rpc;
pub mod state_machine;
#[cfg(test)]
pub(crate) mod test_cluster;
#[cfg(test)]
pub(crate) mod testing;
pub mod token_bucket;
pub(crate) mod written_values;

pub(crate) use component::{BOOTSTRAP_DEADLINE, log_unexpected_message, schedule_poisson, store_machine};
