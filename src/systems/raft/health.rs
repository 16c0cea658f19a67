//! The system's health: the leader and its commits.

use crate::model::state::{Condition, Health, Indicator, LEADER_PROBLEMS, Quorum, Scope, Signal};

use super::node::RaftNode;

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::leader("raft-node", |scope| Condition::of_leader(scope, "raft-node", LEADER_PROBLEMS)),
        Indicator::new("raft-node", "commits per second", Signal::Counter(commits)),
    ],
    quorum: Some(Quorum {
        kind: "raft-node",
        size: |node, members| Some(node.component::<RaftNode>()?.1.protocol_config().quorum(members)),
    }),
    ..Health::NONE
};

fn commits(scope: &Scope) -> u64 {
    scope.all::<RaftNode>().iter().filter_map(|raft| Some(raft.state?.server.commit_index())).max().unwrap_or(0)
}
