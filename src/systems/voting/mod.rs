//! Redundant sensors and voters: majority, median and mid-value selection.
//!
//! The check verifies that the output lies between two correct readings while fewer than half of the inputs are faulty.

mod check;
pub(super) mod check_state;
mod health;
mod names;
mod outputs;
pub mod protocol;
mod sensor;
pub(super) mod state;
mod subject;
mod voter;

pub(super) use sensor::Sensor;
pub(super) use voter::SoftwareDiversity;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            26,
            KindInfo::of::<Sensor>()
                .with_icon(Icon::Gauge)
                .with_standard_names(names::SENSOR)
                .with_formatted_role::<Sensor>()
                .with_fixed(sensor::FIXED_SETTINGS),
        ),
        (
            27,
            KindInfo::of::<voter::Voter>()
                .with_icon(Icon::Vote)
                .with_standard_names(&[("apart", "tolerance")])
                .with_formatted_role::<voter::Voter>(),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
