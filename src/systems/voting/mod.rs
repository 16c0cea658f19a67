//! Redundant sensors and voters: majority, median and mid-value selection.

mod check;
pub(super) mod lying;
pub mod protocol;
mod sensor;
pub(super) mod state;
mod voter;

pub(super) use sensor::Sensor;
pub(super) use voter::Designs;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System = System {
    components: &[(26, Kind::of::<Sensor>()), (27, Kind::of::<voter::Voter>())],
    checks: &[check::CHECK],
    view: state::VIEW,
};
