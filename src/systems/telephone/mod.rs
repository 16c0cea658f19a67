//! Circuit-switched telephony: exchanges that set up and release calls with ISUP.
//!
//! The check verifies that no circuit carries two calls or stays reserved after its call ends.

mod callers;
mod check;
mod exchange;
pub mod protocol;
mod state;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(50, KindInfo::of::<callers::Callers>()), (51, KindInfo::of::<exchange::Exchange>())],
    checks: &[check::CHECK],
    view: state::VIEW,
};
