//! Sagas (Garcia-Molina and Salem, 1987): long transactions as steps with compensations.

mod check;
mod coordinator;
mod health;
mod names;
pub mod protocol;
mod service;
mod state;
mod subject;

use crate::model::{ComponentKind, Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            39,
            KindInfo::of::<coordinator::SagaCoordinator>()
                .with_icon(Icon::Workflow)
                .with_standard_names(&[("keeps", "log_storage")])
                .with_retry_timers(coordinator::RETRY_TIMERS),
        ),
        (
            40,
            KindInfo::of::<service::SagaService>()
                .with_fixed_size(
                    "Each service is one step of the saga, so another would be an extra step, not a replica.",
                )
                .with_required_peer(coordinator::SagaCoordinator::KIND)
                .with_standard_names(names::SAGA_SERVICE),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
