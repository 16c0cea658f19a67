//! Two-phase commit, shown on transfers between accounts.

mod check;
mod coordinator;
mod cost;
mod health;
mod names;
mod participant;
pub mod protocol;
mod state;
mod subject;

use crate::model::{ComponentKind, Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            14,
            KindInfo::of::<coordinator::TxCoordinator>()
                .with_icon(Icon::Workflow)
                .with_standard_names(names::TX_COORDINATOR)
                .with_retry_timers(coordinator::RETRY_TIMERS),
        ),
        (
            15,
            KindInfo::of::<participant::TxParticipant>()
                .with_required_peer(coordinator::TxCoordinator::KIND)
                .with_standard_names(names::TX_PARTICIPANT)
                .with_fixed(participant::FIXED_SETTINGS),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    operation_step: Some(cost::operation_step),
    ..System::EMPTY
};
