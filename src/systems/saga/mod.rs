//! Sagas (Garcia-Molina and Salem, 1987): long transactions as steps with compensations.

mod check;
mod coordinator;
pub mod protocol;
mod service;
mod state;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(39, KindInfo::of::<coordinator::SagaCoordinator>()), (40, KindInfo::of::<service::SagaService>())],
    checks: &[check::CHECK],
    view: state::VIEW,
};
