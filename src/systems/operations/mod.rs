//! Operating a service: probes, deployment strategies, and diagnosis from metrics, logs and traces.

mod deployer;
mod investigator;
mod operator;
pub mod protocol;
mod state;
pub mod telemetry;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (33, KindInfo::of::<operator::Operator>()),
        (34, KindInfo::of::<deployer::Deployer>().with_advisor(&deployer::ADVISOR)),
        (35, KindInfo::of::<investigator::Investigator>()),
    ],
    checks: &[],
    view: state::VIEW,
};
