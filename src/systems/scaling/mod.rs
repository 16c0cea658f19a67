//! Scaling up and out: an autoscaler, multi-core machines and the cost of keeping shared state coherent.

mod advice;
mod autoscaler;
pub mod coherence;
pub(crate) mod load_reports;
mod machine;
pub mod protocol;
mod shared_state;
mod state;

pub(super) use machine::MulticoreMachine;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (20, KindInfo::of::<autoscaler::Autoscaler>().with_advisor(&advice::AUTOSCALER)),
        (66, KindInfo::of::<MulticoreMachine>()),
        (67, KindInfo::of::<shared_state::SharedState>()),
    ],
    checks: &[],
    view: state::VIEW,
};
