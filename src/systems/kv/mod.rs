//! Key-value clients and single-node stores, including optimistic concurrency control on versioned rows.
//!
//! The client works with every system that speaks [`common::kv`](crate::common::kv), and records a history for the
//! linearizability check.

mod client;
mod health;
mod names;
mod state;
mod store;
mod subject;
pub mod versioned;
mod versioned_store;
mod writer;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            9,
            KindInfo::of::<client::KvClient>()
                .with_standard_names(names::KV_CLIENT)
                .with_retry_timers(client::RETRY_TIMERS)
                .with_formatted_role::<client::KvClient>()
                .with_unique_values(),
        ),
        (10, KindInfo::of::<store::KvStore>()),
        (11, KindInfo::of::<versioned_store::VersionedStore>().with_standard_names(&[("checks", "check_versions")])),
        (
            12,
            KindInfo::of::<writer::Writer>().with_retry_timers(writer::RETRY_TIMERS).with_fixed(writer::FIXED_SETTINGS),
        ),
    ],
    view: state::VIEW,
    ..System::EMPTY
};
