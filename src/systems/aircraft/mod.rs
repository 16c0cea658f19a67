//! Fly-by-wire flight control with three redundant lanes of sensors, computers and actuators.
//!
//! The check verifies that the elevator position is correct while fewer than half of each stage is faulty.

mod actuator;
mod airframe;
mod check;
mod flight_computer;
mod lane;
pub mod protocol;
mod state;

pub(super) use airframe::Airframe;
pub(super) use flight_computer::FlightComputer;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (47, KindInfo::of::<Airframe>()),
        (48, KindInfo::of::<FlightComputer>()),
        (49, KindInfo::of::<actuator::Actuator>()),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
};
