//! Scaling up and out: an autoscaler, multi-core machines and the cost of keeping shared state coherent.

mod advice;
mod autoscaler;
pub mod coherence;
mod hpa;
pub(crate) mod load_reports;
mod machine;
pub mod protocol;
mod replica_set;
mod shared_state;
mod state;

pub(super) use autoscaler::Autoscaler;
pub(crate) use autoscaler::can_scale;
pub(super) use machine::MulticoreMachine;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (20, KindInfo::of::<Autoscaler>().with_advisor(&advice::AUTOSCALER).with_fixed(autoscaler::FIXED_SETTINGS)),
        (66, KindInfo::of::<MulticoreMachine>()),
        (67, KindInfo::of::<shared_state::SharedState>()),
    ],
    checks: &[],
    view: state::VIEW,
};
