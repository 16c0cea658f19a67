//! A partitioned log with consumer groups, as in Kafka (Kreps, Narkhede and Rao, 2011).
//!
//! The records of each partition are processed in order, at least once, and only the group's current generation can
//! commit offsets.

mod broker;
mod check;
mod consumer;
mod health;
mod names;
mod presets;
mod producer;
pub mod protocol;
mod state;
mod subject;
pub(crate) mod subscriptions;
pub(crate) mod topic;

pub(super) use consumer::{APPLY_RETRY_TIMER, JOIN_RETRY_TIMER};

use crate::model::{CallRole, Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (68, KindInfo::of::<producer::LogProducer>().with_icon(Icon::Send).with_retry_timers(producer::RETRY_TIMERS)),
        (
            69,
            KindInfo::of::<broker::LogBroker>()
                .with_fixed_size("A new broker needs partitions to move to it, which this model cannot do.")
                .with_icon(Icon::Rows3)
                .with_standard_names(names::LOG_BROKER)
                .with_fixed(broker::FIXED_SETTINGS),
        ),
        (
            70,
            KindInfo::of::<consumer::LogConsumer>()
                .with_standard_names(&[("commits", "commit")])
                .with_retry_timers(consumer::RETRY_TIMERS),
        ),
        (
            76,
            KindInfo::of::<topic::Topic>()
                .with_icon(Icon::Rows3)
                .with_call_role(CallRole::Log)
                .with_advisor(&topic::ADVISOR)
                .with_fixed(broker::FIXED_SETTINGS),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    presets: presets::PRESETS,
    ..System::EMPTY
};
