//! How clients and proxies route a request: by the `types` and the `share` of their arrows.
//!
//! An arrow that names the request's type takes precedence over one that names none. If several arrows remain and one has
//! a share, the request goes along one of them. Otherwise their callees are one pool. Retries keep the route.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::calls::CallConfig;
use crate::common::failure::FailureReason;
use crate::common::request::RequestMeta;
use crate::common::request_type::{TypeFilter, weighted_index};
use crate::common::rpc::{CallOutcome, CallPolicy, CallTarget, RpcClient, RpcPort};
use crate::model::{ComponentKind, Message, Settings};
use crate::sim::{Component, Config, Context, NodeId, Template};
use crate::systems::queue::Queue;

#[derive(Debug)]
struct Route {
    template: u32,
    types: TypeFilter,
    share: Option<f64>,
}

/// Empty if no arrow has a setting, in which case all backends are one pool.
#[derive(Clone, Debug, Default)]
pub struct Routes(Rc<[Route]>);

/// Routes are a part of the document, not state.
impl Hash for Routes {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The servers that may take one request.
pub struct Destination {
    /// `None` stands for all backends.
    servers: Option<Vec<NodeId>>,
    job_id: Option<u64>,
}

/// Returns whether a caller routes its requests, instead of treating all backends as one pool.
pub(super) fn has_routes(caller: &Template<Message>) -> bool {
    caller.active_calls().any(|(_, settings)| !settings.is_empty())
}

impl Routes {
    pub fn new<C: Component<Message = Message>>(cx: &Context<C>) -> Routes {
        let caller = &cx.templates()[cx.template() as usize];
        let route = |(template, settings): &(u32, Settings)| {
            let mut config = CallConfig::default();
            // The document's validation has accepted these settings.
            settings.iter().for_each(|(name, value)| _ = config.set(name, value));
            let share = settings.contains_key("share").then_some(config.share);
            Route { template: *template, types: config.types, share }
        };
        if has_routes(caller) { Routes(caller.active_calls().map(route).collect()) } else { Routes::default() }
    }

    /// Routes a request. `job_id` is its ID if it reaches a queue.
    pub fn destination<C: Component<Message = Message>>(
        &self,
        cx: &mut Context<C>,
        meta: &RequestMeta,
        job_id: Option<u64>,
    ) -> Destination {
        if self.0.is_empty() {
            return Destination { servers: None, job_id };
        }
        let mut routes: Vec<&Route> =
            self.0.iter().filter(|route| route.types.carries(cx.request_types(), meta)).collect();
        if routes.iter().any(|route| !route.types.0.is_empty()) {
            routes.retain(|route| !route.types.0.is_empty());
        }
        let unstated = routes.iter().filter(|route| route.share.is_none()).count();
        if unstated < routes.len() {
            let rest = (1.0 - routes.iter().filter_map(|route| route.share).sum::<f64>()).max(0.0);
            let shares = routes.iter().map(|route| route.share.unwrap_or(rest / unstated.max(1) as f64));
            let chosen = weighted_index(shares, cx.rng()).map(|index| routes[index]);
            routes = chosen.into_iter().collect();
        }
        let peers = cx.peers().iter().filter(|peer| routes.iter().any(|route| route.template == peer.template));
        let job_id = job_id.filter(|_| peers.clone().any(|peer| peer.kind == Queue::KIND));
        Destination { servers: Some(peers.map(|peer| peer.id).collect()), job_id }
    }
}

impl Destination {
    /// Starts the call. It fails at once if no arrow carries the request.
    pub fn call(
        &self,
        calls: &mut RpcClient,
        port: &mut RpcPort,
        policy: CallPolicy,
        call_id: u64,
        meta: RequestMeta,
    ) -> CallOutcome {
        let mut routed = policy;
        match &self.servers {
            Some(servers) if servers.is_empty() => return calls.fail(port, &policy, call_id, FailureReason::NoServer),
            Some(servers) => routed.rule.among = servers,
            None => {}
        }
        calls.start_to(port, &routed, call_id, meta, CallTarget { first_server: None, job_id: self.job_id })
    }
}
