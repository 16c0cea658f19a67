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

use crate::common::calls::{self, Calling, Calls, Manner, Outcome};
use crate::common::choosing::{Choosing, Policy};
use crate::common::request::{self, About, Message as Request};
use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{
    Component, Context, Discipline, Dist, Later, Lift, Look, Machine, Micros, NodeId, Shares, Table, Time, Turn, Work,
};
use crate::systems::operations::protocol::Told;
use crate::systems::operations::telemetry::{Figures, Message as Telemetry, is_sampled};
use crate::systems::scaling::protocol::Message as Scaling;

use super::dependencies::{self, CallOrder, Caller, Dependencies, Finished};

crate::config! {
    /// The settings of a server.
    pub struct ServerConfig {
        /// The number of backends to call in parallel for each request, capped at the number available; 0 calls none.
        fanout: u32 = 0, in 0, 100000, "";
        /// The number of backend responses to wait for; 0 waits for all.
        quorum: u32 = 0, in 0, 100000, "";
        /// Whether to send a refusal when a request is shed or the queue is full. Otherwise, it is dropped silently.
        refuse: bool = true, in 0, 0, "";
        /// The server's relative share of the requests under a weighted load balancing policy.
        weight: u32 = 1, in 0, 1000, "";
        /// The load balancing policy for choosing backends.
        choice: Policy = Policy::Random, in 0, 0, "";
        later:
        /// Whether to drop requests whose deadline has passed instead of processing them.
        heed: bool = true, in 0, 0, "";
        /// The queue length at which new requests are shed; 0 leaves only the limit of the machine's inbox.
        longest: u32 = 0, in 0, 1000000, "";
        /// The maximum queueing delay once the queue has been nonempty for `codel_interval`. Requests that have waited
        /// longer are shed; 0 disables CoDel.
        target: Micros = Micros::ZERO, in 0, 3600, "";
        /// The time that the queue must stay nonempty before `codel_target` applies.
        interval: Micros = Micros::ms(100), in 0.001, 3600, "";
        /// Whether to notify callers that the server is ready after it starts.
        announce: bool = false, in 0, 0, "";
        /// The queue length above which the newest request is served first (adaptive LIFO); 0 disables this.
        lifo: u32 = 0, in 0, 1000000, "";
        /// The number of subtasks per request. Each is assigned separately, so a backend may get several; 0 uses
        /// `fanout` instead.
        parts: u32 = 0, in 0, 1000, "";
        /// The number of backends to use, starting with the first; 0 uses all.
        uses: u32 = 0, in 0, 100000, "";
        /// Injected bug: the fraction of requests, from 0 to 1, that fail with an error after being processed.
        fails: f64 = 0.0, in 0.0, 1.0, "";
        /// The fraction of processed requests to forward to each group, including this server's own. The remaining
        /// requests are complete.
        onward: Shares = Shares::default(), in 0, 0, "";
        /// The way in which a request calls the server's dependencies, which are its links with a `call` table.
        call_order: CallOrder = CallOrder::Sequential, in 0, 0, "";
        /// Whether a request holds one of the `cores` as its thread while it waits for dependencies.
        blocking: bool = true, in 0, 0, "";
        /// The slowdown per additional request in service, from lock contention (σ of the Universal Scalability Law).
        contention: f64 = 0.0, in 0.0, 1.0, "";
        /// The slowdown per pair of requests in service (κ of the Universal Scalability Law). Above 0, throughput falls
        /// once there are more than about 1/√κ of them.
        coherency: f64 = 0.0, in 0.0, 1.0, "";
    }
    with choosing: Choosing;
    with calling: Calling;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Timer {
    /// A timer of a call to a backend.
    Call(calls::Timer),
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
    fn wrap(timer: dependencies::Timer) -> Timer {
        Timer::Dependency(timer)
    }
}

/// A request that waits for the responses to its fan-out.
#[derive(Clone, Debug, Hash)]
struct FanOut {
    from: NodeId,
    attempt: u64,
    since: Time,
    wanted: u32,
    /// The calls in flight.
    legs: Vec<u64>,
    /// The tied calls that a backend has started to serve.
    begun: Later<Vec<u64>>,
    /// The request's key, if a monitor has instrumented this server.
    key: Later<Option<u64>>,
}

/// The telemetry that a monitor has requested, and whether the server's injected bug has been fixed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Watched {
    by: Option<NodeId>,
    logs: bool,
    spans: u32,
    is_fixed: bool,
}

#[derive(Clone, Debug, Hash)]
pub struct Server {
    pub(super) calls: Calls,
    gathering: Table<u64, FanOut>,
    /// The request that each call belongs to.
    legs: Table<u64, u64>,
    last: u64,
    served: u64,
    refused: u64,
    /// When the queue was last observed to be empty.
    empty: Later<Time>,
    watched: Later<Watched>,
    pub(super) dependencies: Dependencies,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Server>) -> Lift<'c, 'a, Server, request::Message, calls::Timer, ()> {
    Lift { cx, message: Message::Request, timer: Timer::Call, write: |()| () }
}

fn manner(config: &ServerConfig) -> Manner<'_> {
    Manner::new(config.choice, &config.choosing, &config.calling)
}

impl Server {
    /// Sends the monitor an error log and a trace span for a finished request, if it has requested them.
    fn report(&self, cx: &mut Context<Self>, parent: NodeId, key: u64, since: Time, done: bool) {
        let Watched { by: Some(by), logs, spans, .. } = self.watched.0 else { return };
        if logs && !done {
            cx.send(by, Telemetry::Failed { key }.into());
        }
        if is_sampled(key, spans) {
            let took = cx.now().since(since);
            cx.send(by, Telemetry::Span { key, parent, failed: !done, took }.into());
        }
    }

    /// Handles a telemetry message from a monitor or a deployer.
    fn on_telemetry(&mut self, cx: &mut Context<Self>, from: NodeId, message: Telemetry) {
        let wrong = cx.config().fails > 0.0 && !self.watched.0.is_fixed;
        match message {
            Telemetry::Scrape => {
                let figures = Figures { served: self.served, failed: self.refused };
                let (asks, onward) = (cx.config().fanout > 0, &cx.config().onward.0);
                let asks = match onward.is_empty() {
                    true => super::behind(cx).filter(|_| asks).collect(),
                    false => onward.keys().flat_map(|group| Server::members(cx, group)).collect(),
                };
                cx.send(from, Telemetry::Figures { figures, asks }.into());
            }
            Telemetry::Instrument { logs, spans } => {
                self.watched.0 = Watched { by: Some(from), logs, spans, ..self.watched.0 };
            }
            Telemetry::Examine => cx.send(from, Telemetry::Examined { wrong }.into()),
            Telemetry::Blame => {
                cx.fact(Fact::Operations(Told::Blamed { wrong }));
                self.watched.0.is_fixed |= wrong;
            }
            other => crate::common::not_understood(cx, from, &other.into()),
        }
    }

    fn answer(&mut self, cx: &mut Context<Self>, to: NodeId, attempt: u64, done: bool) {
        *(if done { &mut self.served } else { &mut self.refused }) += 1;
        let answer = if done { Request::Response { attempt } } else { Request::Refused { attempt } };
        cx.send(to, answer.into());
    }

    /// Returns whether the injected bug fails this request.
    fn injects_failure(&self, cx: &mut Context<Self>) -> bool {
        let fails = cx.config().fails;
        if fails == 0.0 || self.watched.0.is_fixed {
            return false;
        }
        cx.measure("met a mistake", 1);
        cx.rng().unit() < fails
    }

    /// Returns the nodes of a group to which a request can be routed. For the server's own group, that is only itself.
    fn members(cx: &Context<Self>, group: &str) -> Vec<NodeId> {
        match cx.group(group) {
            Some(own) if own == cx.template() => vec![cx.id()],
            group => {
                super::serving(cx.peers()).filter(|peer| Some(peer.template) == group).map(|peer| peer.id).collect()
            }
        }
    }

    /// Refreshes the set of backends: the groups in `onward`, or else a prefix of the downstream neighbors.
    fn know(&mut self, cx: &Context<Self>, uses: usize) {
        let onward = &cx.config().onward.0;
        if onward.is_empty() {
            self.calls.chooser.know(super::behind(cx).take(uses));
            return;
        }
        let mut all: Vec<NodeId> = onward.keys().flat_map(|group| Server::members(cx, group)).collect();
        all.sort_unstable();
        self.calls.chooser.know(all.into_iter());
    }

    /// Continues a served request: calls dependencies or backends, routes it according to `onward`, or responds.
    fn pass_on(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64, about: About) {
        let config = cx.config();
        if !self.dependencies.is_empty() {
            let finished = self.dependencies.start(cx, (from, attempt), about, config.call_order);
            return self.complete(cx, finished);
        }
        let goes = if config.onward.0.is_empty() { None } else { Some(config.onward.at(cx.rng().unit())) };
        let asks = config.fanout.max(config.parts) > 0;
        // The request's service time applies only to this station.
        let rest = About { work: Later(None), ..about };
        match goes {
            Some(Some(group)) => match &Server::members(cx, group)[..] {
                [] => self.answer(cx, from, attempt, false),
                among => self.gather(cx, from, attempt, rest, among),
            },
            None if asks => self.gather(cx, from, attempt, rest, &[]),
            None | Some(None) => {
                self.report(cx, from, about.key, cx.now(), true);
                self.answer(cx, from, attempt, true);
            }
        }
    }

    /// Responds to a request that is no longer waiting for dependencies, and updates the thread pool.
    fn complete(&mut self, cx: &mut Context<Self>, finished: Finished) {
        let blocking = cx.config().blocking;
        if let Some((task, succeeded)) = finished {
            let (from, attempt) = task.origin;
            if blocking {
                cx.measure("blocked time", cx.now().since(task.since).0);
            }
            self.report(cx, from, task.about.key, task.since, succeeded);
            self.answer(cx, from, attempt, succeeded);
        }
        cx.block(if blocking { self.dependencies.waiting() } else { 0 });
    }

    /// Calls the backends in parallel. An empty candidate list allows all backends.
    fn gather(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64, about: About, among: &[NodeId]) {
        let mut manner = manner(cx.config());
        manner.rule.among = among;
        let uses = if cx.config().uses == 0 { usize::MAX } else { cx.config().uses as usize };
        self.know(cx, uses);
        let (there, fanout) = match among.len() {
            0 => (self.calls.chooser.len(), cx.config().fanout),
            some => (some, cx.config().fanout.max(1)),
        };
        let parts = cx.config().parts as usize;
        let width = if parts > 0 && there > 0 { parts } else { (fanout as usize).min(there) };
        let quorum = cx.config().quorum;
        let wanted = if quorum == 0 { width as u32 } else { quorum };
        if width == 0 || wanted as usize > width {
            return self.answer(cx, from, attempt, false);
        }
        let mut targets: Vec<Option<NodeId>> = Vec::new();
        if parts > 0 {
            targets.resize(parts, None);
        } else if width == there {
            targets.extend(self.calls.chooser.servers().filter(|id| among.is_empty() || among.contains(id)).map(Some));
        } else if width == 1 {
            targets.push(None);
        } else {
            let (mut asked, now) = (Vec::new(), cx.now());
            for _ in 0..width {
                asked.extend(self.calls.chooser.choose(manner.rule, about.key, &asked, now, cx.rng()));
            }
            targets.extend(asked.into_iter().map(Some));
        }
        self.last += 1;
        let request = self.last;
        let legs: Vec<u64> = (1..=targets.len() as u64).map(|leg| self.last + leg).collect();
        self.last += legs.len() as u64;
        let since = cx.now();
        let key = Later(self.watched.0.by.map(|_| about.key));
        self.gathering
            .insert(request, FanOut { from, attempt, since, wanted, legs: legs.clone(), begun: Later::default(), key });
        for (leg, to) in legs.into_iter().zip(targets) {
            self.legs.insert(leg, request);
            let outcome = self.calls.start(&mut port(cx), &manner, leg, about, to);
            self.handle_outcome(cx, outcome);
        }
    }

    fn handle_outcome(&mut self, cx: &mut Context<Self>, outcome: Outcome) {
        let (leg, answered) = match outcome {
            Outcome::Nothing => return,
            Outcome::Late => return cx.measure("late answers", 1),
            Outcome::Retried => return cx.measure("retries", 1),
            Outcome::Hedged => return cx.measure("hedges", 1),
            Outcome::Begun(leg) => return self.begun(cx, leg),
            Outcome::Answered(leg) => (leg, true),
            Outcome::Refused(leg) | Outcome::Expired(leg) => (leg, false),
        };
        let Some(request) = self.legs.remove(&leg) else { return };
        let Some(gathering) = self.gathering.get_mut(&request) else { return };
        gathering.legs.retain(|other| *other != leg);
        gathering.begun.0.retain(|other| *other != leg);
        gathering.wanted -= u32::from(answered);
        let done = gathering.wanted == 0;
        if !done && gathering.wanted as usize <= gathering.legs.len() {
            return;
        }
        let Some(gathering) = self.gathering.remove(&request) else { return };
        self.abandon_calls(cx, gathering.legs);
        if done {
            cx.measure("gathered", cx.now().since(gathering.since).0);
        }
        if let Some(key) = gathering.key.0 {
            self.report(cx, gathering.from, key, gathering.since, done);
        }
        self.answer(cx, gathering.from, gathering.attempt, done);
    }

    /// Records that a backend has started a tied call. Once enough calls have started, cancels the others.
    fn begun(&mut self, cx: &mut Context<Self>, leg: u64) {
        let request = self.legs.get(&leg).copied();
        let Some(gathering) = request.and_then(|request| self.gathering.get_mut(&request)) else { return };
        let begun = &mut gathering.begun.0;
        if !begun.contains(&leg) {
            begun.push(leg);
        }
        if begun.len() >= gathering.wanted as usize {
            let (legs, others) = std::mem::take(&mut gathering.legs).into_iter().partition(|leg| begun.contains(leg));
            gathering.legs = legs;
            self.abandon_calls(cx, others);
        }
    }

    /// Cancels a request that its sender no longer waits for.
    fn cancel_request(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64) {
        cx.abandon(from, attempt);
        if let Some(task) = self.dependencies.cancel(cx, |origin| origin == (from, attempt)) {
            self.complete(cx, Some((task, false)));
        }
        let meant = |gathering: &FanOut| (gathering.from, gathering.attempt) == (from, attempt);
        let request = self.gathering.iter().find(|(_, gathering)| meant(gathering)).map(|(request, _)| *request);
        if let Some(gathering) = request.and_then(|request| self.gathering.remove(&request)) {
            self.abandon_calls(cx, gathering.legs);
        }
    }

    /// Abandons calls whose responses are no longer needed.
    fn abandon_calls(&mut self, cx: &mut Context<Self>, legs: Vec<u64>) {
        let manner = manner(cx.config());
        for leg in legs {
            self.legs.remove(&leg);
            self.calls.give_up(&mut port(cx), &manner, leg);
        }
    }

    /// Sends the server's weight to its callers, which otherwise assume a weight of 1.
    fn announce_weight(cx: &mut Context<Self>) {
        let weight = cx.config().weight;
        for caller in super::callers(cx) {
            cx.send(caller, Request::Weight { weight }.into());
        }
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
            for caller in super::callers(cx) {
                cx.send(caller, Scaling::Ready.into());
            }
        }
        let (gathering, legs) = (Table::new(), Table::new());
        let (empty, watched) = (Later::default(), Later::default());
        let dependencies = Dependencies::new(cx, &cx.config().choosing, &cx.config().calling);
        Server {
            calls: Calls::default(),
            gathering,
            legs,
            last: 0,
            served: 0,
            refused: 0,
            empty,
            watched,
            dependencies,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        if let (Some(index), Message::Request(response)) = (self.dependencies.index_of(cx, from), &message) {
            let finished = self.dependencies.on_message(cx, index, from, response);
            return self.complete(cx, finished);
        }
        let answer = match message {
            Message::Request(Request::Request { attempt, about }) => {
                if self.injects_failure(cx) {
                    self.report(cx, from, about.key, cx.now(), false);
                    return self.answer(cx, from, attempt, false);
                }
                return self.pass_on(cx, from, attempt, about);
            }
            Message::Request(Request::Cancel { attempt }) => return self.cancel_request(cx, from, attempt),
            Message::Request(Request::Weight { weight }) => {
                self.know(cx, usize::MAX);
                return self.calls.chooser.weigh(from, weight);
            }
            Message::Request(answer) => answer,
            Message::Scaling(Scaling::Hello) => {
                if cx.config().announce {
                    cx.send(from, Scaling::Ready.into());
                }
                return;
            }
            // A backend's announcement, which only load balancers use.
            Message::Scaling(_) => return,
            Message::Telemetry(message) => return self.on_telemetry(cx, from, message),
            other => return crate::common::not_understood(cx, from, &other),
        };
        let manner = manner(cx.config());
        let outcome = self.calls.on_message(&mut port(cx), &manner, &answer);
        self.handle_outcome(cx, outcome);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Call(timer) => {
                let manner = manner(cx.config());
                let outcome = self.calls.on_timer(&mut port(cx), &manner, timer);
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

    fn on_full(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        if let Message::Request(Request::Request { attempt, .. }) = message
            && cx.config().refuse
        {
            self.answer(cx, from, *attempt, false);
        }
    }

    fn turn(&mut self, config: &ServerConfig, turn: &Turn, message: &Message) -> Work {
        let work = self.work(message);
        let Message::Request(Request::Request { about: About { deadline, .. }, .. }) = message else { return work };
        if config.target.0 > 0 && turn.waiting == 0 {
            self.empty.0 = turn.now;
        }
        let late = config.heed && deadline.0.is_some_and(|deadline| deadline <= turn.now);
        let crowded = config.longest > 0 && turn.waited.is_none() && turn.waiting >= config.longest;
        let standing = config.target.0 > 0 && turn.now.since(self.empty.0) > config.interval;
        let stale = standing && turn.waited.is_some_and(|waited| waited > config.target);
        if late || crowded || stale { Work::Shed } else { work.contended(config.contention, config.coherency) }
    }

    fn order(&self, config: &ServerConfig, waiting: u32) -> Option<Discipline> {
        (config.lifo > 0 && waiting > config.lifo).then_some(Discipline::Lifo)
    }

    fn on_shed(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        let Message::Request(Request::Request { attempt, about }) = message else { return };
        let late = about.deadline.0.is_some_and(|deadline| deadline <= cx.now());
        cx.measure(if late { "too late" } else { "shed" }, 1);
        if cx.config().refuse {
            self.answer(cx, from, *attempt, false);
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        self.watched.0.is_fixed = false;
        self.dependencies.reconfigure(cx, &cx.config().choosing, &cx.config().calling);
        self.complete(cx, None);
        Server::announce_weight(cx);
    }

    fn look(&self, _: &ServerConfig) -> Look {
        let mut lines = vec![("served", self.served.to_string()), ("refused", self.refused.to_string())];
        let awaiting = self.gathering.len() + self.dependencies.waiting() as usize;
        if awaiting > 0 {
            lines.push(("awaiting backends", awaiting.to_string()));
        }
        lines.extend(super::trouble(&self.calls));
        Look { role: "server".into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Call(timer) => timer.name(),
            Timer::Dependency(timer) => timer.name(),
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Request(Request::Request { about, .. }) => about.work.0.map_or(Work::Service, Work::Exactly),
            _ => Work::None,
        }
    }
}

impl Placeable for Server {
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
        Metric::duration("blocked time"),
    ];
    const EVENTS: &'static [&'static str] = &["rightly-blamed", "wrongly-blamed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["server"]);
    fn machine() -> Machine {
        Machine { service: Dist::Exponential { mean: Micros::ms(50) }, inbox: 1_000, ..Machine::default() }
    }
}
