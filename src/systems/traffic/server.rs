//! A server: a queueing station that serves each request on its machine and then responds. Before responding, it can
//! call one backend (a chain), several or all of them (a fan-out), and wait for a quorum of responses.
//!
//! Alternatively, `onward` gives routing probabilities: a served request moves to a downstream station, an upstream
//! station or the same one, and otherwise completes. This can express any open queueing network (Jackson 1963). The
//! forwarding server waits for the response without occupying a core and then relays it, so with zero-delay links a
//! request spends time only in queues and in service.
//!
//! A request that its caller has abandoned is still served, unless it has a deadline or is canceled. This wasted work
//! is what sustains an overload. The server can also shed load when its queue is too long, or when requests have waited
//! too long in a queue that does not drain (Maurer, "Fail at Scale", ACM Queue 2015, after Nichols and Jacobson's
//! CoDel). Under load it can switch to LIFO, because the newest requests are the likeliest to have a waiting caller.

use std::hash::{Hash, Hasher};

use crate::common::balancing::{BalancingConfig, BalancingPolicy};
use crate::common::calls::{OPTIONAL_CALLS, OPTIONAL_CALLS_ANSWERED, OPTIONAL_CALLS_FAILED};
use crate::common::failure::{FailureReason, RequestResult};
use crate::common::health::Message as Probe;
use crate::common::request::{self, Message as Request, RequestMeta};
use crate::common::rpc::{self, CallOutcome, CallPolicy, CallTarget, RpcClient, RpcConfig};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{
    Appearance, CompactSort, Component, Context, Discipline, Dist, LazyIndex, Machine, Micros, NodeId, PortAdapter,
    QueueState, Shares, SkipIfDefault, SortedMap, Time, Unhashed, Work,
};
use crate::systems::operations::protocol::OperationsEvent;
use crate::systems::operations::telemetry::{Message as Telemetry, RequestCounters, is_sampled};
use crate::systems::scaling::protocol::Message as Scaling;

use super::dependencies::{self, CallOrder, Caller, Dependencies, FinishedTask};
use super::origin_key;

crate::config! {
    /// The settings of a server.
    pub struct ServerConfig {
        /// The number of backends to call in parallel for each request, capped at the number available; 0 calls none.
        fanout: u32 = 0, in 0, 100000;
        /// The number of backend responses to wait for; 0 waits for all.
        quorum: u32 = 0, in 0, 100000;
        /// Whether to send a refusal when a request is shed or the queue is full. Otherwise, it is dropped silently.
        refuse: bool = true;
        /// The server's relative share of the requests under a weighted load balancing policy.
        weight: u32 = 1, in 0, 1000;
        /// The load balancing policy for choosing backends.
        choice: BalancingPolicy = BalancingPolicy::Random;
        later:
        /// Whether to drop requests whose deadline has passed instead of processing them.
        heed: bool = true;
        /// The queue length at which new requests are shed; 0 leaves only the limit of the machine's inbox.
        longest: u32 = 0, in 0, 1000000;
        /// The maximum queueing delay once the queue has been nonempty for `codel_interval`. Requests that have waited
        /// longer are shed; 0 disables CoDel.
        target: Micros = Micros::ZERO, in 0, 3600;
        /// The time that the queue must stay nonempty before `codel_target` applies.
        interval: Micros = Micros::ms(100), in 0.001, 3600;
        /// Whether to notify callers that the server is ready after it starts.
        announce: bool = false;
        /// The queue length above which the newest request is served first (adaptive LIFO); 0 disables this.
        lifo: u32 = 0, in 0, 1000000;
        /// The number of subtasks per request. Each is assigned separately, so a backend may get several; 0 uses
        /// `fanout` instead.
        parts: u32 = 0, in 0, 1000;
        /// The number of backends to use, starting with the first; 0 uses all.
        uses: u32 = 0, in 0, 100000;
        /// Injected bug: the fraction of requests, from 0 to 1, that fail with an error after being processed.
        fails: f64 = 0.0, in 0.0, 1.0;
        /// The fraction of processed requests to forward to each group, including this server's own. The remaining
        /// requests are complete.
        onward: Shares = Shares::default();
        /// The way in which a request calls the server's dependencies, which are its links with a `call` table.
        call_order: CallOrder = CallOrder::Sequential;
        /// Whether a request holds one of the `cores` as its thread while it waits for dependencies.
        blocking: bool = true;
        /// The slowdown per additional request in service, from lock contention (σ of the Universal Scalability Law).
        contention: f64 = 0.0, in 0.0, 1.0;
        /// The slowdown per pair of requests in service (κ of the Universal Scalability Law). Above 0, throughput falls
        /// once there are more than about 1/√κ of them.
        coherency: f64 = 0.0, in 0.0, 1.0;
        /// Whether requests fail at once while the node is down (connection refused), as when a process dies on a live
        /// host. Otherwise they get no reply, as when the host is lost.
        refuse_when_down: bool = false;
    }
    with choosing: BalancingConfig;
    with calling: RpcConfig;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Timer {
    /// A timer of a call to a backend.
    Call(rpc::Timer),
    Dependency(dependencies::Timer),
}

/// Omits the discriminant so that released digests stay the same.
impl Hash for Timer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Timer::Call(timer) => timer.hash(state),
            Timer::Dependency(timer) => timer.hash(state),
        }
    }
}

impl Caller for Server {
    fn wrap_timer(timer: dependencies::Timer) -> Timer {
        Timer::Dependency(timer)
    }
}

/// A request that waits for the responses to its fan-out.
#[derive(Clone, Debug, Hash)]
struct FanOut {
    from: NodeId,
    attempt: u64,
    started_at: Time,
    responses_needed: u32,
    /// The calls in flight.
    legs: Vec<u64>,
    /// The tied calls that a backend has started to serve.
    started_legs: SkipIfDefault<Vec<u64>>,
    /// The request's key, if a monitor has instrumented this server.
    key: SkipIfDefault<Option<u64>>,
}

/// The telemetry that a monitor has requested, and whether the server's injected bug has been fixed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Instrumentation {
    monitor: Option<NodeId>,
    log_errors: bool,
    trace_permille: u32,
    is_fixed: bool,
}

#[derive(Clone, Debug, Hash)]
pub struct Server {
    pub(super) calls: RpcClient,
    fan_outs: SortedMap<u64, FanOut>,
    fan_outs_by_origin: LazyIndex,
    /// The request that each call belongs to.
    request_of_leg: SortedMap<u64, u64>,
    last_id: u64,
    served: u64,
    refused: u64,
    /// When the queue was last observed to be empty.
    queue_empty_at: SkipIfDefault<Time>,
    instrumentation: SkipIfDefault<Instrumentation>,
    pub(super) dependencies: Dependencies,
    /// Whether the callers have been notified that the server is ready.
    has_announced: Unhashed<bool>,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Server>) -> PortAdapter<'c, 'a, Server, request::Message, rpc::Timer, ()> {
    PortAdapter { cx, message: Message::Request, timer: Timer::Call, write: |()| () }
}

fn call_policy(config: &ServerConfig) -> CallPolicy<'_> {
    CallPolicy::new(config.choice, &config.choosing, &config.calling)
}

impl Server {
    /// Sends the monitor an error log and a trace span for a finished request, if it has requested them.
    fn send_telemetry(&self, cx: &mut Context<Self>, parent: NodeId, key: u64, started_at: Time, succeeded: bool) {
        let Instrumentation { monitor: Some(monitor), log_errors, trace_permille, .. } = self.instrumentation.0 else {
            return;
        };
        if log_errors && !succeeded {
            cx.send(monitor, Telemetry::Failed { key }.into());
        }
        if is_sampled(key, trace_permille) {
            let elapsed = cx.now().since(started_at);
            cx.send(monitor, Telemetry::Span { key, parent, failed: !succeeded, took: elapsed }.into());
        }
    }

    /// Handles a telemetry message from a monitor or a deployer.
    fn on_telemetry(&mut self, cx: &mut Context<Self>, from: NodeId, message: Telemetry) {
        let faulty = cx.config().fails > 0.0 && !self.instrumentation.0.is_fixed;
        match message {
            Telemetry::Scrape => {
                let counters = RequestCounters { served: self.served, failed: self.refused };
                let (calls_backends, onward) = (cx.config().fanout > 0, &cx.config().onward.0);
                let callees = match onward.is_empty() {
                    true => super::backends(cx).filter(|_| calls_backends).collect(),
                    false => onward.keys().flat_map(|group| Server::members(cx, group)).collect(),
                };
                cx.send(from, Telemetry::Figures { figures: counters, asks: callees }.into());
            }
            Telemetry::Instrument { logs: log_errors, spans: trace_permille } => {
                self.instrumentation.0 =
                    Instrumentation { monitor: Some(from), log_errors, trace_permille, ..self.instrumentation.0 };
            }
            Telemetry::Examine => cx.send(from, Telemetry::Examined { wrong: faulty }.into()),
            Telemetry::Blame => {
                cx.emit(Event::Operations(OperationsEvent::Blamed { wrong: faulty }));
                self.instrumentation.0.is_fixed |= faulty;
            }
            other => crate::common::log_unexpected_message(cx, from, &other.into()),
        }
    }

    fn respond(&mut self, cx: &mut Context<Self>, to: NodeId, attempt: u64, result: RequestResult) {
        *(if result.is_ok() { &mut self.served } else { &mut self.refused }) += 1;
        cx.send(to, Request::reply(attempt, result).into());
    }

    /// Returns whether the injected bug fails this request.
    fn injects_failure(&self, cx: &mut Context<Self>) -> bool {
        let failure_rate = cx.config().fails;
        if failure_rate == 0.0 || self.instrumentation.0.is_fixed {
            return false;
        }
        cx.measure("met a mistake", 1);
        cx.rng().unit() < failure_rate
    }

    /// Returns the nodes of a group to which a request can be routed. For the server's own group, that is only itself.
    fn members(cx: &Context<Self>, group: &str) -> Vec<NodeId> {
        match cx.group(group) {
            Some(own_group) if own_group == cx.template() => vec![cx.id()],
            group => super::serving_peers(cx.peers())
                .filter(|peer| Some(peer.template) == group && cx.is_listed(peer.id))
                .map(|peer| peer.id)
                .collect(),
        }
    }

    /// Refreshes the set of backends: the groups in `onward`, or else a prefix of the downstream neighbors.
    fn refresh_backends(&mut self, cx: &Context<Self>, max_backends: usize) {
        let onward = &cx.config().onward.0;
        if onward.is_empty() {
            super::discover(cx, &mut self.calls.chooser, super::backends(cx).take(max_backends));
            return;
        }
        let mut backends: Vec<NodeId> = onward.keys().flat_map(|group| Server::members(cx, group)).collect();
        backends.compact_sort();
        super::discover(cx, &mut self.calls.chooser, backends.into_iter());
    }

    /// Continues a served request: calls dependencies or backends, routes it according to `onward`, or responds.
    fn on_served(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64, meta: RequestMeta) {
        let config = cx.config();
        if !self.dependencies.is_empty() {
            let finished = self.dependencies.start(cx, (from, attempt), meta, config.call_order);
            return self.complete(cx, finished);
        }
        let route = if config.onward.0.is_empty() { None } else { Some(config.onward.group_at(cx.rng().unit())) };
        let calls_backends = config.fanout.max(config.parts) > 0;
        // The request's service time applies only to this station.
        let downstream_meta = RequestMeta { work: SkipIfDefault(None), ..meta };
        match route {
            Some(Some(group)) => match &Server::members(cx, group)[..] {
                [] => self.respond(cx, from, attempt, Err(FailureReason::NoServer)),
                candidates => self.start_fan_out(cx, from, attempt, downstream_meta, candidates),
            },
            None if calls_backends => self.start_fan_out(cx, from, attempt, downstream_meta, &[]),
            None | Some(None) => {
                self.send_telemetry(cx, from, meta.key, cx.now(), true);
                self.respond(cx, from, attempt, Ok(()));
            }
        }
    }

    /// Responds to a request that is no longer waiting for dependencies, and updates the thread pool.
    fn complete(&mut self, cx: &mut Context<Self>, finished: FinishedTask) {
        let blocking = cx.config().blocking;
        if let Some((task, result)) = finished {
            let (from, attempt) = task.origin;
            if blocking {
                cx.measure("blocked time", cx.now().since(task.started_at).0);
            }
            self.send_telemetry(cx, from, task.meta.key, task.started_at, result.is_ok());
            self.respond(cx, from, attempt, result);
        }
        cx.block(if blocking { self.dependencies.waiting_count() } else { 0 });
    }

    /// Calls the backends in parallel. An empty candidate list allows all backends.
    fn start_fan_out(
        &mut self,
        cx: &mut Context<Self>,
        from: NodeId,
        attempt: u64,
        meta: RequestMeta,
        candidates: &[NodeId],
    ) {
        let mut policy = call_policy(cx.config());
        policy.rule.among = candidates;
        let max_backends = if cx.config().uses == 0 { usize::MAX } else { cx.config().uses as usize };
        self.refresh_backends(cx, max_backends);
        let (available, fanout) = match candidates.len() {
            0 => (self.calls.chooser.len(), cx.config().fanout),
            count => (count, cx.config().fanout.max(1)),
        };
        let parts = cx.config().parts as usize;
        let width = if parts > 0 && available > 0 { parts } else { (fanout as usize).min(available) };
        let quorum = cx.config().quorum;
        let responses_needed = if quorum == 0 { width as u32 } else { quorum };
        if width == 0 || responses_needed as usize > width {
            return self.respond(cx, from, attempt, Err(FailureReason::NoServer));
        }
        let mut targets: Vec<Option<NodeId>> = Vec::new();
        if parts > 0 {
            targets.resize(parts, None);
        } else if width == available {
            targets.extend(
                self.calls.chooser.servers().filter(|id| candidates.is_empty() || candidates.contains(id)).map(Some),
            );
        } else if width == 1 {
            targets.push(None);
        } else {
            let (mut chosen, now) = (Vec::new(), cx.now());
            for _ in 0..width {
                let next = self.calls.chooser.choose(policy.rule, meta.key, &chosen, now, cx.rng());
                chosen.extend(next.filter(|next| !chosen.contains(next)));
            }
            // If too few backends are available, the remaining calls wait for a slot or fail at an open breaker.
            let is_unused = |id: &NodeId| (candidates.is_empty() || candidates.contains(id)) && !chosen.contains(id);
            let unavailable = self.calls.chooser.servers().filter(is_unused);
            targets.extend(chosen.iter().copied().chain(unavailable).take(width).map(Some));
        }
        self.last_id += 1;
        let request = self.last_id;
        let legs: Vec<u64> = (1..=targets.len() as u64).map(|leg| self.last_id + leg).collect();
        self.last_id += legs.len() as u64;
        let started_at = cx.now();
        let key = SkipIfDefault(self.instrumentation.0.monitor.map(|_| meta.key));
        self.fan_outs.insert(
            request,
            FanOut {
                from,
                attempt,
                started_at,
                responses_needed,
                legs: legs.clone(),
                started_legs: SkipIfDefault::default(),
                key,
            },
        );
        for (leg, to) in legs.into_iter().zip(targets) {
            // An earlier call may have failed the request.
            if !self.fan_outs.contains_key(&request) {
                break;
            }
            self.request_of_leg.insert(leg, request);
            let target = CallTarget { first_server: to, job_id: super::job_id(cx, &self.calls, leg) };
            let outcome = self.calls.start_to(&mut port(cx), &policy, leg, meta, target);
            self.handle_outcome(cx, outcome);
        }
    }

    fn handle_outcome(&mut self, cx: &mut Context<Self>, outcome: CallOutcome) {
        match outcome {
            CallOutcome::Late => cx.measure("late answers", 1),
            CallOutcome::Retried => cx.measure("retries", 1),
            CallOutcome::Hedged => cx.measure("hedges", 1),
            CallOutcome::Begun(leg) => self.on_leg_started(cx, leg),
            _ => {}
        }
        let Some((leg, result)) = self.calls.result_of(outcome) else { return };
        let Some(request) = self.request_of_leg.remove(&leg) else { return };
        let Some(fan_out) = self.fan_outs.get_mut(&request) else { return };
        fan_out.legs.retain(|other| *other != leg);
        fan_out.started_legs.0.retain(|other| *other != leg);
        fan_out.responses_needed -= u32::from(result.is_ok());
        let succeeded = fan_out.responses_needed == 0;
        if !succeeded && fan_out.responses_needed as usize <= fan_out.legs.len() {
            return;
        }
        let Some(fan_out) = self.fan_outs.remove(&request) else { return };
        self.abandon_calls(cx, fan_out.legs);
        if succeeded {
            cx.measure("gathered", cx.now().since(fan_out.started_at).0);
        }
        if let Some(key) = fan_out.key.0 {
            self.send_telemetry(cx, fan_out.from, key, fan_out.started_at, succeeded);
        }
        // The last call decides: its success completes the quorum, or its failure makes the quorum impossible.
        self.respond(cx, fan_out.from, fan_out.attempt, result);
    }

    /// Records that a backend has started a tied call. Once enough calls have started, cancels the others.
    fn on_leg_started(&mut self, cx: &mut Context<Self>, leg: u64) {
        let request = self.request_of_leg.get(&leg).copied();
        let Some(fan_out) = request.and_then(|request| self.fan_outs.get_mut(&request)) else { return };
        let started = &mut fan_out.started_legs.0;
        if !started.contains(&leg) {
            started.push(leg);
        }
        if started.len() >= fan_out.responses_needed as usize {
            let (legs, others) = std::mem::take(&mut fan_out.legs).into_iter().partition(|leg| started.contains(leg));
            fan_out.legs = legs;
            self.abandon_calls(cx, others);
        }
    }

    /// Cancels a request that its sender no longer waits for.
    fn cancel_request(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64) {
        cx.abandon(from, attempt);
        if let finished @ Some(_) = self.dependencies.cancel(cx, (from, attempt)) {
            self.complete(cx, finished);
        }
        let key_of = |fan_out: &FanOut| origin_key((fan_out.from, fan_out.attempt));
        let request = self.fan_outs_by_origin.find(&self.fan_outs, &key_of, origin_key((from, attempt)));
        if let Some(fan_out) = request.and_then(|request| self.fan_outs.remove(&request)) {
            self.abandon_calls(cx, fan_out.legs);
        }
    }

    /// Abandons calls whose responses are no longer needed.
    fn abandon_calls(&mut self, cx: &mut Context<Self>, legs: Vec<u64>) {
        let policy = call_policy(cx.config());
        for leg in legs {
            self.request_of_leg.remove(&leg);
            self.calls.give_up(&mut port(cx), &policy, leg);
        }
    }

    /// Sends the server's weight to its callers, which otherwise assume a weight of 1.
    fn announce_weight(cx: &mut Context<Self>) {
        let weight = cx.config().weight;
        for caller in super::callers(cx) {
            cx.send(caller, Request::Weight { weight }.into());
        }
    }

    fn announce_ready(cx: &mut Context<Self>) {
        for caller in super::callers(cx) {
            cx.send(caller, Scaling::Ready.into());
        }
    }

    /// Returns the number of requests that wait for a backend or a dependency.
    pub(super) fn waiting_count(&self) -> usize {
        self.fan_outs.len() + self.dependencies.waiting_count() as usize
    }

    /// Returns whether no request waits for a backend and every slot is free.
    #[cfg(test)]
    pub(super) fn is_idle(&self) -> bool {
        self.fan_outs.is_empty()
            && self.request_of_leg.is_empty()
            && self.calls.is_idle()
            && self.dependencies.is_idle()
    }
}

impl Component for Server {
    type Message = Message;
    type Config = ServerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        if cx.config().weight != 1 {
            Server::announce_weight(cx);
        }
        if cx.config().announce {
            Server::announce_ready(cx);
        }
        let (fan_outs, request_of_leg) = (SortedMap::new(), SortedMap::new());
        let (queue_empty_at, instrumentation) = (SkipIfDefault::default(), SkipIfDefault::default());
        let dependencies = Dependencies::new(cx, &cx.config().choosing, &cx.config().calling);
        dependencies.connect(cx);
        super::request_weights(cx, cx.config().choice);
        Server {
            calls: RpcClient::for_incarnation(cx.restarts()),
            has_announced: Unhashed(cx.config().announce),
            fan_outs,
            fan_outs_by_origin: LazyIndex::default(),
            request_of_leg,
            last_id: 0,
            served: 0,
            refused: 0,
            queue_empty_at,
            instrumentation,
            dependencies,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        // A group that this server once called can later become its caller.
        if let Message::Request(response) = &message
            && !response.is_from_caller()
            && let Some(index) = self.dependencies.index_of(cx, from)
        {
            let finished = self.dependencies.on_message(cx, index, from, response);
            return self.complete(cx, finished);
        }
        let response = match message {
            Message::Request(Request::Request { attempt, about: meta }) => {
                if self.injects_failure(cx) {
                    self.send_telemetry(cx, from, meta.key, cx.now(), false);
                    return self.respond(cx, from, attempt, Err(FailureReason::ServerError));
                }
                return self.on_served(cx, from, attempt, meta);
            }
            Message::Request(Request::Cancel { attempt }) => return self.cancel_request(cx, from, attempt),
            Message::Request(Request::Weight { weight }) => {
                self.refresh_backends(cx, usize::MAX);
                return self.calls.chooser.set_weight(from, weight);
            }
            Message::Request(response) => response,
            Message::Scaling(Scaling::Hello) => {
                if cx.config().announce {
                    cx.send(from, Scaling::Ready.into());
                }
                if cx.config().weight != 1 {
                    cx.send(from, Request::Weight { weight: cx.config().weight }.into());
                }
                return;
            }
            // A server holds no sessions, so it has nothing to hand over.
            Message::Scaling(Scaling::Leave) => return cx.send(from, Scaling::Gone.into()),
            // A backend's announcement, which only load balancers use.
            Message::Scaling(_) => return,
            Message::Sql(super::SqlMessage::Connected { granted }) => {
                return self.dependencies.on_connected(cx, from, granted);
            }
            Message::Telemetry(message) => return self.on_telemetry(cx, from, message),
            Message::Health(Probe::Ping { round }) => return cx.send(from, Probe::Pong { round }.into()),
            other => return crate::common::log_unexpected_message(cx, from, &other),
        };
        let policy = call_policy(cx.config());
        let outcome = self.calls.on_message(&mut port(cx), &policy, &response);
        self.handle_outcome(cx, outcome);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Call(timer) => {
                let policy = call_policy(cx.config());
                let outcome = self.calls.on_timer(&mut port(cx), &policy, timer);
                self.handle_outcome(cx, outcome);
            }
            Timer::Dependency(timer) => {
                let finished = self.dependencies.on_timer(cx, timer);
                self.complete(cx, finished);
            }
        }
    }

    fn on_begun(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        if let Message::Request(Request::Request { attempt, .. }) = message {
            cx.send(from, Request::Begun { attempt: *attempt }.into());
        }
    }

    fn reply_while_down(config: &ServerConfig, message: &Message) -> Option<Message> {
        super::refusal::refuse(config.refuse_when_down, message)
    }

    fn replies_at_crash(&self, config: &ServerConfig) -> Vec<(NodeId, Message)> {
        let fan_outs = self.fan_outs.values().map(|fan_out| (fan_out.from, fan_out.attempt));
        super::refusal::reset(config.refuse_when_down, &mut fan_outs.chain(self.dependencies.origins()))
    }

    fn on_full(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        if let Message::Request(Request::Request { attempt, .. }) = message
            && cx.config().refuse
        {
            self.respond(cx, from, *attempt, Err(FailureReason::QueueFull));
        }
    }

    fn turn(&mut self, config: &ServerConfig, turn: &QueueState, message: &Message) -> Work {
        let work = self.work(message);
        let Message::Request(Request::Request { about: RequestMeta { deadline, .. }, .. }) = message else {
            return work;
        };
        if config.target.0 > 0 && turn.waiting == 0 {
            self.queue_empty_at.0 = turn.now;
        }
        let is_expired = config.heed && deadline.0.is_some_and(|deadline| deadline <= turn.now);
        let queue_too_long = config.longest > 0 && turn.waited.is_none() && turn.waiting >= config.longest;
        let has_standing_queue = config.target.0 > 0 && turn.now.since(self.queue_empty_at.0) > config.interval;
        let over_target = has_standing_queue && turn.waited.is_some_and(|waited| waited > config.target);
        if is_expired || queue_too_long || over_target {
            Work::Shed
        } else {
            work.contended(config.contention, config.coherency)
        }
    }

    fn order(&self, config: &ServerConfig, waiting: u32) -> Option<Discipline> {
        (config.lifo > 0 && waiting > config.lifo).then_some(Discipline::Lifo)
    }

    fn on_shed(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        let Message::Request(Request::Request { attempt, about: meta }) = message else { return };
        let is_expired = meta.deadline.0.is_some_and(|deadline| deadline <= cx.now());
        cx.measure(if is_expired { "too late" } else { "shed" }, 1);
        if cx.config().refuse {
            let reason = if is_expired { FailureReason::TimedOut } else { FailureReason::Shed };
            self.respond(cx, from, *attempt, Err(reason));
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        self.instrumentation.0.is_fixed = false;
        self.dependencies.reconfigure(cx, &cx.config().choosing, &cx.config().calling);
        self.complete(cx, None);
        Server::announce_weight(cx);
        if cx.config().announce && !std::mem::replace(&mut self.has_announced.0, true) {
            Server::announce_ready(cx);
        }
        super::request_weights(cx, cx.config().choice);
        let policy = call_policy(cx.config());
        self.calls.send_queued(&mut port(cx), &policy);
    }

    fn look(&self, _: &ServerConfig) -> Appearance {
        let mut lines = vec![("served", self.served.to_string()), ("refused", self.refused.to_string())];
        let awaiting = self.waiting_count();
        if awaiting > 0 {
            lines.push(("awaiting backends", awaiting.to_string()));
        }
        lines.extend(super::backpressure_lines(&self.calls));
        Appearance { role: "server".into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Call(timer) => timer.name(),
            Timer::Dependency(timer) => timer.name(),
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Request(Request::Request { about: meta, .. }) => meta.work.0.map_or(Work::Service, Work::Exactly),
            _ => Work::None,
        }
    }
}

impl ComponentKind for Server {
    const KIND: &'static str = "server";
    const TITLE: &'static str = "Server";
    const ABOUT: &'static str = "Queues and processes requests, and can call backend servers before it responds.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] =
        &["generator", "dispatcher", "server", "autoscaler", "deployer", "investigator"];
    const METRICS: &'static [Metric] = &[
        Metric::count("met a mistake"),
        Metric::duration("gathered"),
        Metric::count("too late"),
        Metric::count("shed"),
        Metric::count("late answers"),
        Metric::count("retries"),
        Metric::count("hedges"),
        Metric::count("call errors"),
        Metric::count("call timeouts"),
        Metric::count(OPTIONAL_CALLS),
        Metric::count(OPTIONAL_CALLS_ANSWERED),
        Metric::count(OPTIONAL_CALLS_FAILED),
        Metric::duration("blocked time"),
    ];
    const EVENTS: &'static [&'static str] = &["rightly-blamed", "wrongly-blamed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["server"]);
    fn machine() -> Machine {
        Machine { service: Dist::Exponential { mean: Micros::ms(50) }, inbox: 1_000, ..Machine::default() }
    }
}
