//! Practical Byzantine Fault Tolerance (Castro and Liskov, 1999), replicating a key-value store.

mod check;
mod client;
mod cost;
mod health;
mod names;
pub mod protocol;
mod replica;
mod state;
mod subject;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            58,
            KindInfo::of::<client::PbftClient>()
                .with_standard_names(names::PBFT_CLIENT)
                .with_retry_timers(client::RETRY_TIMERS)
                .with_unique_values(),
        ),
        (
            59,
            KindInfo::of::<replica::PbftReplica>()
                .with_fixed_size("The replicas of PBFT are fixed when the group starts.")
                .with_standard_names(&[("lies", "byzantine_behavior")])
                .with_retry_timers(replica::RETRY_TIMERS),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    operation_step: Some(cost::operation_step),
    ..System::EMPTY
};
