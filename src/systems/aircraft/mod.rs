//! Fly-by-wire flight control with three redundant lanes of sensors, computers and actuators.
//!
//! The check verifies that the elevator position is correct while fewer than half of each stage is faulty.

mod actuator;
mod airframe;
mod check;
mod flight_computer;
mod health;
mod lane;
mod names;
pub mod protocol;
mod state;
mod subject;

pub(super) use airframe::Airframe;
pub(super) use flight_computer::FlightComputer;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (47, KindInfo::of::<Airframe>().with_icon(Icon::Plane).with_formatted_role::<Airframe>()),
        (
            48,
            KindInfo::of::<FlightComputer>()
                .with_icon(Icon::Cpu)
                .with_standard_names(names::FLIGHT_COMPUTER)
                .with_formatted_role::<FlightComputer>(),
        ),
        (49, KindInfo::of::<actuator::Actuator>().with_icon(Icon::Cog).with_formatted_role::<actuator::Actuator>()),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
