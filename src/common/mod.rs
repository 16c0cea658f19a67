//! Building blocks that several systems use: RPC with retries, load-balancing policies, health checks and the
//! replicated state machine.
//!
//! Nothing here names a particular system.

pub mod backoff;
pub mod board;
pub mod bucket;
pub mod calls;
pub(crate) mod checking;
pub mod choosing;
pub mod health;
pub mod history;
mod hosting;
pub mod kv;
pub(crate) mod panels;
pub mod post;
pub mod rendezvous;
pub mod request;
pub mod ring;
pub mod state_machine;
#[cfg(test)]
pub(crate) mod testing;

pub(crate) use hosting::{FOUNDING, not_understood, store_machine};
