//! Connection draining: the nodes and links that a design no longer has finish their work, and are then removed.

use crate::common::calls::has_call;
use crate::model::state::probe;
use crate::model::{CallRole, Message, Node, World};
use crate::sim::{Command, Micros, NodeId, Rotation, Status, Time};

use super::Run;

/// The number of polls within the scenario's duration.
const POLLS: u64 = 100;
/// How long a request that hangs can delay a removal, as with Kubernetes' grace period. Stored jobs have no limit.
const MAX_DRAIN_TIME: Micros = Micros::secs(30);

#[derive(Clone)]
pub(super) struct Drain {
    pub nodes: Vec<NodeId>,
    pub next_poll: Time,
    interval: Micros,
    /// The requests that started later use none of the nodes and links.
    since: Time,
}

impl Drain {
    /// Starts again with the nodes of an unfinished drain.
    pub fn new(earlier: Option<Drain>, world: &World, duration: Micros) -> Drain {
        let interval = Micros(duration.0 / POLLS).max(Micros::ms(10));
        let nodes = earlier.map(|drain| drain.nodes).unwrap_or_default();
        Drain { nodes, next_poll: world.now() + interval, interval, since: world.now() }
    }
}

fn is_call(message: &Message) -> bool {
    matches!(message, Message::Request(_))
}

fn is_busy(node: &Node) -> bool {
    // Idle workers keep polling a queue.
    let is_polled = CallRole::of(node.kind).is_job_source();
    probe(node).awaits_responses || node.inbox().chain(node.serving()).any(|job| !is_polled || is_call(job.message))
}

fn is_joining(node: &Node) -> bool {
    node.status == Status::Starting || node.status == Status::Up && node.rotation == Rotation::Joining
}

impl Run {
    /// Takes the surplus replicas out of service once their replacements are ready. Returns whether any has to wait.
    pub(super) fn withdraw_replaced(&mut self) -> bool {
        let mut is_waiting = false;
        for id in self.rollout.drain.as_ref().map(|drain| drain.nodes.clone()).unwrap_or_default() {
            let group = self.world.released_group(id);
            if self.structure().group(group).is_none()
                || self.world.node(id).is_none_or(|node| node.rotation == Rotation::Withdrawn)
            {
                continue;
            }
            let staying = self.staying(group);
            if staying.is_empty() || staying.into_iter().any(is_joining) {
                is_waiting = true;
            } else if let Some(drain) = &mut self.rollout.drain {
                drain.since = self.world.now();
                self.world.withdraw(id);
            }
        }
        is_waiting
    }

    pub(super) fn poll_drain(&mut self) {
        let is_waiting = self.withdraw_replaced();
        let Some(mut drain) = self.rollout.drain.take() else { return };
        let needed = self.needed_for_jobs(&drain);
        drain.nodes.retain(|id| !needed.contains(id));
        let links = self.world.retired_links();
        if !is_waiting && self.has_drained(&drain, &links) {
            for (a, b) in links {
                self.command(&Command::Unwire { a, b });
            }
            for node in drain.nodes.drain(..) {
                self.command(&Command::Remove { node });
            }
            let mut kept = Vec::from_iter(self.groups().map(|(template, _)| template));
            kept.extend(needed.iter().filter_map(|id| self.world.node(*id)).map(Node::template_id));
            self.world.prune_templates(&kept);
            if needed.is_empty() {
                return;
            }
        }
        drain.nodes.extend(needed);
        drain.next_poll += drain.interval;
        self.rollout.drain = Some(drain);
    }

    /// Returns the leaving nodes that store jobs, and those of removed groups that the jobs pass on their way.
    fn needed_for_jobs(&self, drain: &Drain) -> Vec<NodeId> {
        let nodes = || drain.nodes.iter().filter_map(|id| self.world.node(*id));
        let mut needed = Vec::from_iter(nodes().filter(|node| probe(node).backlog + probe(node).leased > 0));
        let is_next = |node: &Node, needed: &[&Node]| {
            node.rotation != Rotation::Withdrawn
                && needed.iter().all(|known| known.id != node.id)
                && needed.iter().any(|known| has_call(self.world.templates(), known.template, node.template))
        };
        while let Some(next) = nodes().find(|node| is_next(node, &needed)) {
            needed.push(next);
        }
        needed.iter().map(|node| node.id).collect()
    }

    fn has_drained(&self, drain: &Drain, links: &[(NodeId, NodeId)]) -> bool {
        let nodes = || drain.nodes.iter().filter_map(|id| self.world.node(*id));
        if drain.since == self.world.now() {
            return false;
        }
        if self.world.now() >= drain.since + MAX_DRAIN_TIME {
            return true;
        }
        let is_leaving = |from, to| drain.nodes.contains(&from) || links.contains(&(from, to));
        // A worker that is withdrawn polls no more, but its last poll may still bring a job.
        let is_last_poll = |id| {
            self.world
                .node(id)
                .is_some_and(|node| node.rotation == Rotation::Withdrawn && CallRole::of(node.kind) == CallRole::Worker)
        };
        let mut calls = self
            .world
            .flights()
            .filter(|flight| is_call(&flight.message) || is_last_poll(flight.from) || is_last_poll(flight.to));
        !nodes().any(is_busy)
            && !calls.any(|call| is_leaving(call.from, call.to) || is_leaving(call.to, call.from))
            && self.ledger.open().all(|(_, request)| request.started > drain.since)
    }
}
