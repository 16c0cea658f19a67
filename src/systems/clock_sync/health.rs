//! The system's health: how far the clocks are apart.

use crate::model::state::{Health, Indicator, Scale, Signal};
use crate::sim::Micros;

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new(
            "time-observer",
            "the clock skew",
            Signal::Mean("spread of clocks", Scale::duration(Micros::ms(50))),
        ),
        Indicator::new("time-client", "synchronizations per second", Signal::Progress(&["offset found"])),
        Indicator::new(
            "stamped-register",
            "lost writes per second",
            Signal::Errors(&["writes lost to what they came after"]),
        ),
    ],
    ..Health::NONE
};
