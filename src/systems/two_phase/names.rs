//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const TX_COORDINATOR: StandardNames = &[("parties", "participants"), ("decision", "decision_log")];

pub(super) const TX_PARTICIPANT: StandardNames = &[("opening", "initial_balance"), ("vote", "vote_log")];
