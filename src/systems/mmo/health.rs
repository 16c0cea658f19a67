//! The system's health: the ticks of its zone servers.

use crate::model::state::{Health, Indicator, Scale, Signal};
use crate::sim::Micros;

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("zone-server", "the time per tick", Signal::Mean("tick", Scale::duration(Micros::ms(50)))),
        Indicator::new("zone-server", "ticks per second", Signal::Progress("tick")),
    ],
    ..Health::NONE
};
