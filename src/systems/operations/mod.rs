//! Operating a service: probes, deployment strategies, and diagnosis from metrics, logs and traces.

mod deployer;
mod investigator;
mod operator;
pub mod protocol;
mod state;
pub mod telemetry;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (33, Kind::of::<operator::Operator>()),
        (34, Kind::of::<deployer::Deployer>()),
        (35, Kind::of::<investigator::Investigator>()),
    ],
    checks: &[],
    view: state::VIEW,
};
