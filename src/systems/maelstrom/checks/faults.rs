//! Follows the faults of a run, so that a program is not blamed for what no program could do.

use crate::common::check_support::{is_disruption, is_working};
use crate::model::{Node, Record, RecordKind, World};
use crate::sim::{DropReason, Link, NodeId, RecordId, Status, Time};

/// Retries overcome a lower loss rate well within the recovery period.
const FAULTY_LOSS_RATE: f64 = 0.5;

#[derive(Clone, Copy, Default)]
struct NodeFaults {
    last_crash: Option<(Time, RecordId)>,
    /// When a message between the node and the clients was last lost or held up.
    unreachable_at: Option<Time>,
}

#[derive(Clone, Default)]
pub(super) struct Faults {
    /// When a node or a link last changed.
    pub changed_at: Time,
    is_outdated: bool,
    is_faulty: bool,
    healed_at: Time,
    /// By node ID.
    nodes: Vec<NodeFaults>,
}

fn is_faulty(link: &Link) -> bool {
    link.cut || link.held || link.profile.loss >= FAULTY_LOSS_RATE
}

impl Faults {
    pub fn observe(&mut self, record: &Record, clients: Option<NodeId>) {
        if is_disruption(&record.what) {
            (self.changed_at, self.is_outdated) = (record.at, true);
        }
        match record.what {
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                self.node_mut(record.node).last_crash = Some((record.at, record.id));
            }
            // The program has filled its own queue.
            RecordKind::Lost { why: DropReason::Full, .. } => {}
            RecordKind::Lost { to, .. } | RecordKind::Released { to } | RecordKind::Delayed { to, .. }
                if clients == Some(to) || clients == Some(record.node) =>
            {
                self.node_mut(if clients == Some(to) { record.node } else { to }).unreachable_at = Some(record.at);
            }
            _ => {}
        }
    }

    /// Inspects the world after an event.
    pub fn settle(&mut self, world: &World) {
        if std::mem::take(&mut self.is_outdated) {
            let has_fault = world.nodes().any(|(_, node)| !is_working(node) || node.links.iter().any(is_faulty));
            if std::mem::replace(&mut self.is_faulty, has_fault) {
                self.healed_at = world.now();
            }
        }
    }

    fn node_mut(&mut self, NodeId(id): NodeId) -> &mut NodeFaults {
        self.nodes.resize(self.nodes.len().max(id as usize + 1), NodeFaults::default());
        &mut self.nodes[id as usize]
    }

    pub fn is_healthy_since(&self, time: Time) -> bool {
        !self.is_faulty && self.healed_at <= time
    }

    pub fn is_reachable_since(&self, world: &World, clients: NodeId, node: NodeId, time: Time) -> bool {
        let can_send = |from: &Node, to| {
            from.status == Status::Up && from.since <= time && from.link(to).is_some_and(|link| !link.cut && !link.held)
        };
        self.nodes.get(node.0 as usize).is_none_or(|faults| faults.unreachable_at < Some(time))
            && world.node(node).is_some_and(|node| can_send(node, clients))
            && world.node(clients).is_some_and(|clients| can_send(clients, node))
    }

    pub fn last_crash(&self, node: NodeId) -> Option<(Time, RecordId)> {
        self.nodes.get(node.0 as usize)?.last_crash
    }

    pub fn has_any_crash(&self) -> bool {
        self.nodes.iter().any(|node| node.last_crash.is_some())
    }

    pub fn bytes(&self) -> usize {
        self.nodes.capacity() * size_of::<NodeFaults>()
    }
}
