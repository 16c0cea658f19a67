//! The system's health: the primary.

use crate::model::state::{Condition, Health, Indicator, PRIMARY_PROBLEMS};

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::primary("kv-replica", |scope| {
        Condition::of_leader(scope, "kv-replica", PRIMARY_PROBLEMS)
    })],
    ..Health::NONE
};
