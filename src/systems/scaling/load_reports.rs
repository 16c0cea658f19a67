//! Polls every load balancer in front of a group of servers, and combines their reports.

use std::rc::Rc;

use crate::model::Message;
use crate::sim::{Component, Context, NodeId, Peer, SortedMap, Status};
use crate::systems::traffic::{is_balancer, sends_to};

use super::protocol::Message as Scaling;

/// The load of all balancers together.
pub(crate) struct TotalLoad {
    pub in_flight: u32,
    /// The draining servers to which no balancer has a request in flight.
    pub idle: Vec<NodeId>,
}

/// Each balancer's report in the current round: its requests in flight and its idle draining servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct LoadReports(SortedMap<NodeId, (u32, Rc<[NodeId]>)>);

/// Returns the linked balancers that send requests to one of these groups. If there are none, it returns all linked
/// balancers, whose load may still reach the groups through another component.
pub(crate) fn balancers_of<C: Component<Message = Message>>(cx: &Context<C>, groups: &[u32]) -> Vec<NodeId> {
    let templates = cx.templates();
    let feeds = |peer: &&Peer| {
        let is_linked = |group: u32| templates[peer.template as usize].link_to(group).is_some();
        groups.iter().any(|group| is_linked(*group) && sends_to(templates, peer.template, *group))
    };
    let balancers = cx.peers().iter().filter(|peer| is_balancer(peer.kind));
    let any_feeds = balancers.clone().any(|peer| feeds(&peer));
    balancers.filter(|peer| !any_feeds || feeds(peer)).map(|peer| peer.id).collect()
}

impl LoadReports {
    /// Starts a round. If the previous one is incomplete, returns the requests in flight that it has counted.
    pub fn poll<C: Component<Message = Message>>(
        &mut self,
        cx: &mut Context<C>,
        groups: &[u32],
        draining: &[NodeId],
    ) -> Option<u32> {
        for balancer in balancers_of(cx, groups) {
            cx.send(balancer, Scaling::Ask { draining: Rc::from(draining) }.into());
        }
        let incomplete = std::mem::take(self);
        (!incomplete.0.is_empty()).then(|| incomplete.in_flight())
    }

    /// Records a report, and returns the total once every balancer that is running has reported.
    pub fn record<C: Component<Message = Message>>(
        &mut self,
        cx: &Context<C>,
        groups: &[u32],
        from: NodeId,
        report: (u32, Rc<[NodeId]>),
    ) -> Option<TotalLoad> {
        self.0.insert(from, report);
        // A crashed balancer has no requests in flight.
        let may_have_load = |balancer: &NodeId| matches!(cx.probe(*balancer), Some(Status::Up | Status::Paused));
        if balancers_of(cx, groups).iter().any(|balancer| may_have_load(balancer) && !self.0.contains_key(balancer)) {
            return None;
        }
        let reports = std::mem::take(self);
        let mut idle = reports.0.get(&from)?.1.to_vec();
        idle.retain(|server| reports.0.values().all(|(_, idle)| idle.contains(server)));
        Some(TotalLoad { in_flight: reports.in_flight(), idle })
    }

    fn in_flight(&self) -> u32 {
        self.0.values().map(|(in_flight, _)| in_flight).sum()
    }
}
