//! Key-value clients and single-node stores, including optimistic concurrency control on versioned rows.
//!
//! The client works with every system that speaks [`common::kv`](crate::common::kv), and records a history for the
//! linearizability check.

mod client;
mod state;
mod store;
pub mod versioned;
mod versioned_store;
mod writer;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (9, Kind::of::<client::KvClient>()),
        (10, Kind::of::<store::KvStore>()),
        (11, Kind::of::<versioned_store::Store>()),
        (12, Kind::of::<writer::Writer>()),
    ],
    checks: &[],
    view: state::VIEW,
};
