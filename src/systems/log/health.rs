//! The system's health: records that are stored and processed.

use crate::model::state::{Health, Indicator, Scale, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("log-consumer", "records processed per second", Signal::Progress(&["records done"])),
        Indicator::new("log-broker", "the consumer lag", Signal::Mean("lag, in records", Scale::count(20.0))),
        Indicator::new("log-broker", "records stored per second", Signal::Progress(&["records accepted"])),
        Indicator::new("topic", "the backlog", Signal::Mean("queue length, in messages", Scale::count(20.0))),
    ],
    ..Health::NONE
};
