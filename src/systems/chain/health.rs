//! The system's health: the tail, which answers the clients.

use crate::model::state::{Condition, Health, Indicator, Scope, Signal};

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::new("chain-node", "tail", Signal::Condition(tail, "the chain had one tail again"))],
    ..Health::NONE
};

fn tail(scope: &Scope) -> Condition {
    Condition::of_leader(scope, "chain-node", ["the chain had no tail", "more than one server acted as the tail"])
}
