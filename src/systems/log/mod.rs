//! A partitioned log with consumer groups, as in Kafka (Kreps, Narkhede and Rao, 2011).
//!
//! The records of each partition are processed in order, at least once, and only the group's current generation can
//! commit offsets.

mod broker;
mod check;
mod consumer;
mod producer;
pub mod protocol;
mod state;
pub(crate) mod subscriptions;
pub(crate) mod topic;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (68, KindInfo::of::<producer::LogProducer>()),
        (69, KindInfo::of::<broker::LogBroker>().with_fixed(broker::FIXED_SETTINGS)),
        (70, KindInfo::of::<consumer::LogConsumer>()),
        (76, KindInfo::of::<topic::Topic>().with_advisor(&topic::ADVISOR).with_fixed(broker::FIXED_SETTINGS)),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
};
