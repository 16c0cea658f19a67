//! The system's health: records that are stored and processed.

use crate::model::state::{Census, Health, Indicator, Scale, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("log-consumer", "records processed per second", Signal::Progress(&["records done"])),
        Indicator::new("log-broker", "the consumer lag", Signal::Mean("lag, in records", Scale::count(20.0))),
        Indicator::new("log-broker", "records stored per second", Signal::Progress(&["records accepted"])),
        Indicator::new("topic", "the backlog", Signal::Mean("queue length, in messages", Scale::count(20.0))),
    ],
    margin,
    ..Health::NONE
};

fn margin(census: &Census) -> Option<String> {
    Some(match census.node.kind {
        "log-consumer" => {
            tr!("The group rebalances its partitions, and each new owner resumes at the committed offset.")
        }
        "log-producer" => tr!("The log decouples them: consumers keep reading whatever has been stored."),
        "log-broker" => tr!("Each partition is stored on one broker, and is available only while that broker is."),
        _ => return None,
    })
}
