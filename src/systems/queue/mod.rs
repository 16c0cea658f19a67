//! A message queue with a visibility timeout, as in Amazon SQS, with consumers and a deduplicating ledger.
//!
//! The queue delivers each accepted message at least once, and the ledger applies its effect at most once.

mod advice;
mod broker;
mod check;
mod consumer;
mod health;
mod ledger;
mod names;
mod presets;
pub mod protocol;
mod state;
mod subject;

pub(super) use broker::Queue;
pub(super) use consumer::{Consumer, Timer as WorkerTimer};
pub(super) use ledger::Ledger;

use crate::model::{CallRole, ComponentKind, Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            17,
            KindInfo::of::<Queue>()
                .with_icon(Icon::Inbox)
                .with_call_role(CallRole::Queue)
                .with_standard_names(names::QUEUE)
                .with_retry_timers(broker::RETRY_TIMERS)
                .with_formatted_role::<Queue>()
                .with_advisor(&advice::QUEUE),
        ),
        (
            18,
            KindInfo::of::<Consumer>()
                .with_icon(Icon::Cog)
                .with_call_role(CallRole::Worker)
                .with_required_peer(ledger::Ledger::KIND)
                .with_retry_timers(consumer::RETRY_TIMERS)
                .with_advisor(&advice::CONSUMER),
        ),
        (
            19,
            KindInfo::of::<Ledger>()
                .with_single_node()
                .with_icon(Icon::Landmark)
                .with_standard_names(&[("unique", "deduplicate")])
                .with_formatted_role::<Ledger>(),
        ),
    ],
    checks: &[check::AT_LEAST_ONCE, check::AT_MOST_ONCE],
    view: state::VIEW,
    presets: presets::PRESETS,
    ..System::EMPTY
};
