//! Tracks which nodes are set up. The clients are part of the test harness, so they may see crashes out of band.

use crate::sim::{Context, Micros, NodeId, Status, Time};
use crate::systems::maelstrom::WORKLOAD_KIND;
use crate::systems::maelstrom::services::is_service;
use crate::systems::maelstrom::stdio::INIT_TIMEOUT;

use super::{Clients, Operation, Workload};

/// The first operation waits for all running nodes, until none has been set up for this long.
const STRAGGLER_WAIT: Micros = Micros::secs(2);
const TOPOLOGY_RETRY_INTERVAL: Micros = Micros::secs(1);

/// Returns whether the nodes of a kind run the user's program.
pub(crate) fn is_under_test(kind: &str) -> bool {
    kind != WORKLOAD_KIND && !is_service(kind)
}

#[derive(Clone, Copy, PartialEq, Hash)]
enum Setup {
    Down,
    AwaitingInit,
    NeedsTopology { at: Time },
    AwaitingTopology { since: Time },
    Ready,
}

#[derive(Clone, Hash)]
pub(super) struct Member {
    pub id: NodeId,
    boots: u32,
    setup: Setup,
}

impl Member {
    pub fn is_ready(&self) -> bool {
        self.setup == Setup::Ready
    }
}

#[derive(Clone, Default, Hash)]
pub(super) struct Cluster {
    pub members: Vec<Member>,
    last_setup_at: Time,
    /// Whether operations may be sent. A node could otherwise receive gossip before it knows its neighbors.
    pub has_started: bool,
}

impl Cluster {
    /// Advances the setup of each node, of which `initialized` has just answered `init`. Returns the nodes that must be
    /// sent the topology.
    pub fn update(&mut self, cx: &Context<Clients>, initialized: Option<NodeId>) -> Vec<NodeId> {
        let now = cx.true_now();
        let after_init =
            if cx.config().workload == Workload::Broadcast { Setup::NeedsTopology { at: now } } else { Setup::Ready };
        self.update_membership(cx, after_init);
        let mut due = Vec::new();
        for member in &mut self.members {
            let Some(node) = cx.inspect(member.id) else { continue };
            let boots = node.counters().boots;
            if !matches!(node.status, Status::Up | Status::Paused) {
                member.setup = Setup::Down;
            } else if std::mem::replace(&mut member.boots, boots) != boots {
                member.setup = Setup::AwaitingInit;
            }
            // The network may have lost `init_ok`. A program that never sent it has been stopped by now.
            let is_overdue = now > node.since + INIT_TIMEOUT;
            if member.setup == Setup::AwaitingInit && (initialized == Some(member.id) || is_overdue) {
                (member.setup, self.last_setup_at) = (after_init, now);
            }
            if matches!(member.setup, Setup::NeedsTopology { at } if at <= now) {
                member.setup = Setup::AwaitingTopology { since: now };
                due.push(member.id);
            }
        }
        let is_settled = |member: &Member| matches!(member.setup, Setup::Ready | Setup::Down);
        self.has_started |= self.members.iter().any(Member::is_ready)
            && (now >= self.last_setup_at + STRAGGLER_WAIT || self.members.iter().all(is_settled));
        due
    }

    /// Follows added and removed nodes, which change the topology of all the others.
    fn update_membership(&mut self, cx: &Context<Clients>, after_init: Setup) {
        let ids = cx.peers().iter().filter(|peer| is_under_test(peer.kind)).map(|peer| peer.id);
        if ids.clone().eq(self.members.iter().map(|member| member.id)) {
            return;
        }
        let members = ids.map(|id| match self.members.iter().find(|member| member.id == id) {
            Some(member) if matches!(member.setup, Setup::Down | Setup::AwaitingInit) => member.clone(),
            Some(member) => Member { setup: after_init, ..*member },
            None => Member { id, boots: 0, setup: Setup::Down },
        });
        self.members = members.collect();
    }

    pub fn on_topology_completed(&mut self, operation: &Operation, is_ok: bool) {
        let awaited = Setup::AwaitingTopology { since: operation.at };
        for member in self.members.iter_mut().filter(|member| member.id == operation.node && member.setup == awaited) {
            let retry = Setup::NeedsTopology { at: operation.at + TOPOLOGY_RETRY_INTERVAL };
            member.setup = if is_ok { Setup::Ready } else { retry };
        }
    }

    pub fn has_fault(&self, cx: &Context<Clients>) -> bool {
        let mut nodes = self.members.iter().filter_map(|member| cx.inspect(member.id));
        nodes.any(|node| node.status != Status::Up || node.links.iter().any(|link| link.cut || link.held))
    }
}
