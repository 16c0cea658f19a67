//! Scaling up and out: an autoscaler, multi-core machines and the cost of keeping shared state coherent.

mod autoscaler;
pub mod coherence;
mod directory;
mod machine;
pub mod protocol;
mod state;

pub(super) use machine::Host;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (20, Kind::of::<autoscaler::Autoscaler>()),
        (66, Kind::of::<Host>()),
        (67, Kind::of::<directory::SharedState>()),
    ],
    checks: &[],
    view: state::VIEW,
};
