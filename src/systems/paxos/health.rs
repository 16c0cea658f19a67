//! The system's health: the size of its quorum.

use crate::model::state::{Health, Quorum};

use super::node::{PaxosNode, protocol_config};

pub(super) const HEALTH: Health = Health {
    quorum: Some(Quorum {
        kind: "paxos-node",
        size: |node, members| Some(protocol_config(node.component::<PaxosNode>()?.1).quorum(members)),
    }),
    ..Health::NONE
};
