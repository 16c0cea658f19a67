//! A message queue with a visibility timeout, as in Amazon SQS, with consumers and a deduplicating ledger.
//!
//! The queue delivers each accepted message at least once, and the ledger applies its effect at most once.

mod advice;
mod broker;
mod check;
mod consumer;
mod ledger;
pub mod protocol;
mod state;

pub(super) use broker::Queue;
pub(super) use consumer::{Consumer, Timer as WorkerTimer};
pub(super) use ledger::Ledger;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (17, KindInfo::of::<Queue>().with_advisor(&advice::QUEUE)),
        (18, KindInfo::of::<Consumer>().with_advisor(&advice::CONSUMER)),
        (19, KindInfo::of::<Ledger>()),
    ],
    checks: &[check::AT_LEAST_ONCE, check::AT_MOST_ONCE],
    view: state::VIEW,
};
