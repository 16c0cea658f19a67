//! The system's health: the size of its quorum.

use crate::model::state::{Health, Quorum};

pub(super) const HEALTH: Health = Health { quorum: Quorum::majority("paxos-node"), ..Health::NONE };
