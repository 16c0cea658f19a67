//! The system's health: the leader.

use crate::model::state::{Condition, Health, Indicator, LEADER_PROBLEMS};

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::leader("elector", |scope| Condition::of_leader(scope, "elector", LEADER_PROBLEMS))],
    ..Health::NONE
};
