//! Which neighbors of a component serve its requests.

use crate::common::balancing::{BalancingPolicy, ServerSelector};
use crate::common::calls::has_call;
use crate::common::failure::FailureReason;
use crate::common::request::Message as Request;
use crate::common::rpc::RpcClient;
use crate::model::{ComponentKind, Message, Node, Settings};
use crate::sim::{Component, Context, NodeId, Peer, Template, Time, Value};
use crate::systems::log::topic::Topic;
use crate::systems::queue::{Consumer, Queue};
use crate::systems::scaling::MulticoreMachine;
use crate::systems::scaling::protocol::Message as Scaling;

use super::cache::Cache;
use super::database::Database;
use super::dependencies::Dependencies;
#[cfg(test)]
use super::generator::LoadGenerator;
use super::load_balancer::LoadBalancer;
use super::server::Server;

pub(super) const RATE_LIMITER: &str = "rate-limiter";
pub(super) const EXTERNAL_API: &str = "external-api";

/// The component kinds that serve requests.
pub const SERVING_KINDS: &[&str] = &[
    Server::KIND,
    LoadBalancer::KIND,
    Queue::KIND,
    Cache::KIND,
    MulticoreMachine::KIND,
    Database::KIND,
    RATE_LIMITER,
    EXTERNAL_API,
    Topic::KIND,
];

/// Returns whether requests go from one group to another. Over a link that is not a call, they go to the later group.
pub(crate) fn sends_to(templates: &[Template<Message>], from: u32, to: u32) -> bool {
    if to > from { !has_call(templates, to, from) } else { has_call(templates, from, to) }
}

/// Returns the neighbors to which a node sends requests.
pub(super) fn backends<'a, C: Component<Message = Message>>(
    cx: &Context<'a, C>,
) -> impl Iterator<Item = NodeId> + Clone + use<'a, C> {
    let (templates, own_group) = (cx.templates(), cx.template());
    active_peers(cx).filter(move |peer| sends_to(templates, own_group, peer.template)).map(|peer| peer.id)
}

/// Returns the neighbors that serve requests, except those whose arrows are being removed.
pub(super) fn active_peers<'a, C: Component<Message = Message>>(
    cx: &Context<'a, C>,
) -> impl Iterator<Item = &'a Peer> + Clone + use<'a, C> {
    let retired = &cx.templates()[cx.template() as usize].retired;
    serving_peers(cx.peers()).filter(move |peer| !retired.contains(&peer.template))
}

/// Gives a selector those of these servers that service discovery lists. Returns whether its servers changed.
pub(super) fn discover<C: Component<Message = Message>>(
    cx: &Context<C>,
    selector: &mut ServerSelector,
    servers: impl Iterator<Item = NodeId> + Clone,
) -> bool {
    let changed = selector.set_servers(servers.filter(|server| cx.is_listed(*server)));
    if changed {
        selector.set_distances(&|server| cx.distance_to(server));
    }
    changed
}

/// Returns the neighbors from which a node may receive requests.
pub(crate) fn callers<'a, C: Component<Message = Message>>(
    cx: &Context<'a, C>,
) -> impl Iterator<Item = NodeId> + use<'a, C> {
    let (templates, own_group) = (cx.templates(), cx.template());
    cx.peers().iter().filter(move |peer| sends_to(templates, peer.template, own_group)).map(|peer| peer.id)
}

/// Returns the ID under which a queue stores a caller's request with this number, or `None` if it calls no queue.
/// The request's key cannot serve as the ID, because different requests share a key.
pub(super) fn job_id<C: Component<Message = Message>>(cx: &Context<C>, calls: &RpcClient, number: u64) -> Option<u64> {
    let is_backend = |queue| calls.chooser.servers().any(|server| server == queue);
    cx.peers_of(Queue::KIND).any(is_backend).then(|| calls.unique_id(number))
}

/// Requests the weights of the servers if the policy needs them. A server announces its weight only when it starts or
/// changes, so a caller that starts later has to ask.
pub(super) fn request_weights<C: Component<Message = Message>>(cx: &mut Context<C>, policy: BalancingPolicy) {
    if cx.started_late() && policy.is_weighted() {
        let (templates, own_group) = (cx.templates(), cx.template());
        for peer in
            cx.peers().iter().filter(|peer| is_server(peer.kind) && sends_to(templates, own_group, peer.template))
        {
            cx.send(peer.id, Scaling::Hello.into());
        }
    }
}

/// Refuses a request that found the node's queue full.
pub(crate) fn refuse_when_full<C: Component<Message = Message>>(cx: &mut Context<C>, from: NodeId, message: &Message) {
    if let Message::Request(Request::Request { attempt, .. }) = *message {
        cx.send(from, Request::Failed { attempt, reason: FailureReason::QueueFull }.into());
    }
}

/// Returns whether a kind is a server, under any of its names.
pub(crate) fn is_server(kind: &str) -> bool {
    matches!(kind, Server::KIND | EXTERNAL_API)
}

/// Returns whether a kind is a load balancer, under any of its names.
pub(crate) fn is_balancer(kind: &str) -> bool {
    matches!(kind, LoadBalancer::KIND | RATE_LIMITER)
}

/// Returns the calls of a service or a worker that is running.
pub(super) fn dependencies_of(node: &Node) -> Option<&Dependencies> {
    let server = node.component::<Server>().and_then(|(state, ..)| Some(&state?.dependencies));
    server.or_else(|| Some(&node.component::<Consumer>()?.0?.dependencies))
}

/// Returns the time since which each blocked thread of a node has been waiting.
pub(super) fn blocked_since(node: &Node) -> impl Iterator<Item = Time> {
    dependencies_of(node).into_iter().flat_map(Dependencies::waiting_since).take(node.blocked as usize)
}

/// Returns whether a service or a worker has a request or a job that waits for another node.
pub(crate) fn awaits_responses(node: &Node) -> bool {
    let server = node.component::<Server>().and_then(|(state, ..)| state);
    let worker = node.component::<Consumer>().and_then(|(state, ..)| state);
    server.is_some_and(|server| server.waiting_count() > 0) || worker.is_some_and(Consumer::is_waiting)
}

/// Returns whether a node has no request, call, slot or thread in use.
#[cfg(test)]
pub(crate) fn is_idle(node: &Node) -> bool {
    fn holds<C: Component<Message = Message>>(node: &Node, is_idle: impl Fn(&C) -> bool) -> bool {
        node.component::<C>().and_then(|(state, ..)| state).is_none_or(is_idle)
    }
    let is_request = |job: crate::sim::MessageView<Message>| matches!(job.message, Message::Request(_));
    node.blocked == 0
        && !node.inbox().chain(node.serving()).any(is_request)
        && holds(node, |clients: &LoadGenerator| clients.in_flight.is_empty() && clients.calls.is_idle())
        && holds(node, |balancer: &LoadBalancer| balancer.calls.is_idle())
        && holds(node, Server::is_idle)
        && holds(node, |cache: &Cache| cache.cache.loads.is_empty() && cache.calls.is_idle())
        && holds(node, |database: &Database| database.forwards.is_idle())
        && holds(node, |worker: &Consumer| worker.dependencies.is_idle())
}

/// Returns whether a component of this kind and with these settings needs a backend to serve requests.
pub fn needs_backend(kind: &str, settings: &Settings) -> bool {
    crate::common::calls::needs_backend(kind, settings)
}

pub(super) fn server_needs_backend(settings: &Settings) -> bool {
    let is_positive = |field: &str| matches!(settings.get(field), Some(Value::Number(number)) if *number > 0.0);
    // A server with `onward` names its targets explicitly.
    (is_positive("fanout") || is_positive("parts")) && !settings.contains_key("onward")
}

/// Returns the peers that serve requests.
pub(super) fn serving_peers(peers: &[Peer]) -> impl Iterator<Item = &Peer> + Clone {
    peers.iter().filter(|peer| SERVING_KINDS.contains(&peer.kind))
}

/// Returns inspector lines for held requests and open circuit breakers, if there are any.
pub(super) fn backpressure_lines(calls: &RpcClient) -> impl Iterator<Item = (&'static str, String)> {
    let lines = [("pending requests", calls.queued()), ("breakers open", calls.chooser.open())];
    lines.into_iter().filter(|(_, count)| *count > 0).map(|(name, count)| (name, count.to_string()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn serving_kinds_agree_with_the_call_roles() {
        for kind in crate::model::KINDS {
            assert_eq!(super::SERVING_KINDS.contains(&kind.name), kind.call_role.serves_requests(), "{}", kind.name);
        }
    }
}
