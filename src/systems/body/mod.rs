//! The human body as a distributed system: organs coordinate through the blood, with delayed feedback.
//!
//! The check verifies that oxygen, carbon dioxide, sugar and urea are conserved.

mod brain;
mod check;
mod health;
mod heart;
mod icons;
mod lungs;
mod metabolism;
mod names;
mod organ;
pub mod protocol;
mod state;
mod subject;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            43,
            KindInfo::of::<heart::Heart>()
                .with_single_node()
                .with_icon(Icon::Heart)
                .with_standard_names(names::HEART)
                .with_formatted_role::<heart::Heart>()
                .with_fixed(heart::FIXED_SETTINGS),
        ),
        (44, KindInfo::of::<lungs::Lungs>().with_single_node().with_icon(Icon::Wind).with_fixed(lungs::FIXED_SETTINGS)),
        (45, KindInfo::of::<brain::Brain>().with_icon(Icon::Brain).with_standard_names(&[("foresees", "feedforward")])),
        (
            46,
            KindInfo::of::<organ::Organ>()
                .with_icon(Icon::Activity)
                .with_standard_names(names::ORGAN)
                .with_fixed(organ::FIXED_SETTINGS),
        ),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
