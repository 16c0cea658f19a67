//! A load balancer: forwards each request to one backend and relays the response.
//!
//! All requests pass through it, so it knows how many are in flight to each backend. It detects slow or dead backends
//! only through timeouts, if configured. It can also limit the rate with a token bucket, and hold back requests for
//! which no backend has capacity.

use crate::common::bucket::Bucket;
use crate::common::calls::{self, Calling, Calls, Manner, Outcome};
use crate::common::choosing::{Choosing, Policy};
use crate::common::request::{self, About, Message as Request};
use crate::common::ring::{Ring, remainders_moved};
use crate::model::names::choice_name;
use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Later, Lift, Look, Machine, NodeId, Table, Work};
use crate::systems::scaling::protocol::Message as Scaling;

crate::config! {
    /// The settings of a load balancer.
    pub struct DispatcherConfig {
        /// The policy that selects a server for each request.
        choice: Policy = Policy::RoundRobin, in 0, 0, "";
        later:
        /// The average number of requests admitted per second (token bucket). The rest are refused; 0 for no limit.
        limit: f64 = 0.0, in 0.0, 1000000.0, "1/s";
        /// The size of the token bucket: the largest burst of requests that `rate_limit` admits.
        burst: u32 = 10, in 1, 1000000, "";
        /// Whether to wait until a server reports that it is ready. Otherwise, starting servers also receive requests.
        announced: bool = false, in 0, 0, "";
    }
    with choosing: Choosing;
    with calling: Calling;
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A timer of a call to a backend.
    Call(calls::Timer),
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Dispatcher {
    pub(super) calls: Calls,
    /// The sender and attempt ID of each request in flight, by call ID.
    passed: Table<u64, (NodeId, u64)>,
    last: u64,
    refused: u64,
    bucket: Later<Option<Bucket>>,
    /// The servers that have announced that they are ready.
    ready: Later<Vec<NodeId>>,
    draining: Later<Vec<NodeId>>,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Dispatcher>) -> Lift<'c, 'a, Dispatcher, request::Message, calls::Timer, ()> {
    Lift { cx, message: Message::Request, timer: Timer::Call, write: |()| () }
}

fn manner(config: &DispatcherConfig) -> Manner<'_> {
    Manner::new(config.choice, &config.choosing, &config.calling)
}

impl Dispatcher {
    /// Refreshes the set of backends. Under a hashing policy, also records the fraction of keys that move and, on a
    /// ring, each server's share, both in parts per billion.
    fn refresh_backends(&mut self, cx: &mut Context<Self>) {
        let config = cx.config();
        let chooser = &mut self.calls.chooser;
        let before: Ring = chooser.ring().clone();
        let (ready, draining) = (&self.ready.0, &self.draining.0);
        let serves = |id: &NodeId| (!config.announced || ready.contains(id)) && !draining.contains(id);
        let remainder = config.choice == Policy::Remainder;
        let old: Vec<NodeId> = if remainder { chooser.servers().collect() } else { Vec::new() };
        let changed = chooser.know(super::behind(cx).filter(serves));
        if changed && !old.is_empty() {
            let new: Vec<NodeId> = chooser.servers().collect();
            let (all, between) = remainders_moved(&old, &new);
            cx.measure("keys moved", all);
            cx.measure("keys moved between those that stay", between);
        }
        if config.choice != Policy::ConsistentHash || !chooser.turn_ring(config.choosing.virtual_nodes) {
            return;
        }
        let servers: Vec<NodeId> = chooser.servers().collect();
        for share in chooser.ring().shares(&servers) {
            cx.measure("ring share", share);
        }
        if changed && before != Ring::default() {
            let (all, between) = chooser.ring().moved_from(&before);
            cx.measure("keys moved", all);
            cx.measure("keys moved between those that stay", between);
        }
    }

    fn scale(&mut self, cx: &mut Context<Self>, from: NodeId, message: Scaling) {
        match message {
            Scaling::Ready => {
                let there = |id: &NodeId| cx.peers().iter().any(|peer| peer.id == *id);
                self.ready.0.retain(there);
                if !self.ready.0.contains(&from) {
                    self.ready.0.push(from);
                }
                self.refresh_backends(cx);
            }
            Scaling::Ask { draining } => {
                self.draining.0 = draining.to_vec();
                self.refresh_backends(cx);
                let idle = draining.iter().copied().filter(|server| self.calls.under_way_to(*server) == 0);
                let load = Scaling::Load { under_way: self.passed.len() as u32, idle: idle.collect() };
                cx.send(from, load.into());
            }
            Scaling::Hello | Scaling::Load { .. } | Scaling::Leave | Scaling::Gone => {}
        }
    }

    /// Returns whether the rate limit admits another request, and takes a token if so.
    fn admits(&mut self, cx: &Context<Self>) -> bool {
        let config = cx.config();
        if config.limit == 0.0 {
            self.bucket.0 = None;
            return true;
        }
        let burst = u64::from(config.burst);
        let bucket = self.bucket.0.get_or_insert_with(|| Bucket::full(burst, cx.now()));
        bucket.gain(cx.now(), (config.limit * 1000.0 + 0.5) as u64, burst * 1000);
        bucket.take()
    }

    fn forward_request(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64, about: About) {
        if !self.admits(cx) {
            cx.measure("limited", 1);
            return self.refuse(cx, from, attempt);
        }
        self.last += 1;
        self.passed.insert(self.last, (from, attempt));
        let manner = manner(cx.config());
        let outcome = self.calls.start(&mut port(cx), &manner, self.last, about, None);
        self.handle_outcome(cx, outcome);
    }

    /// Cancels a request that its sender no longer waits for.
    fn cancel_request(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64) {
        cx.abandon(from, attempt);
        let passed = self.passed.iter().find(|(_, asked)| **asked == (from, attempt)).map(|(number, _)| *number);
        if let Some(number) = passed {
            self.passed.remove(&number);
            let manner = manner(cx.config());
            self.calls.give_up(&mut port(cx), &manner, number);
        }
    }

    fn refuse(&mut self, cx: &mut Context<Self>, to: NodeId, attempt: u64) {
        self.refused += 1;
        cx.send(to, Request::Refused { attempt }.into());
    }

    fn handle_outcome(&mut self, cx: &mut Context<Self>, outcome: Outcome) {
        let (number, done) = match outcome {
            Outcome::Nothing | Outcome::Late | Outcome::Begun(_) => return,
            Outcome::Retried => return cx.measure("retries", 1),
            Outcome::Hedged => return cx.measure("hedges", 1),
            Outcome::Answered(number) => (number, true),
            Outcome::Refused(number) | Outcome::Expired(number) => (number, false),
        };
        let Some((from, attempt)) = self.passed.remove(&number) else { return };
        match done {
            true => cx.send(from, Request::Response { attempt }.into()),
            false => self.refuse(cx, from, attempt),
        }
    }
}

impl Component for Dispatcher {
    type Message = Message;
    type Config = DispatcherConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut dispatcher = Dispatcher::default();
        dispatcher.refresh_backends(cx);
        if cx.config().announced {
            for server in super::behind(cx) {
                cx.send(server, Scaling::Hello.into());
            }
        }
        dispatcher
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        self.refresh_backends(cx);
        let answer = match message {
            Message::Request(Request::Request { attempt, about }) => {
                return self.forward_request(cx, from, attempt, about);
            }
            Message::Request(Request::Cancel { attempt }) => return self.cancel_request(cx, from, attempt),
            Message::Request(Request::Weight { weight }) => return self.calls.chooser.weigh(from, weight),
            Message::Scaling(message) => return self.scale(cx, from, message),
            Message::Request(answer) => answer,
            other => return crate::common::not_understood(cx, from, &other),
        };
        let manner = manner(cx.config());
        let outcome = self.calls.on_message(&mut port(cx), &manner, &answer);
        self.handle_outcome(cx, outcome);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Call(timer): Timer) {
        self.refresh_backends(cx);
        let manner = manner(cx.config());
        let outcome = self.calls.on_timer(&mut port(cx), &manner, timer);
        self.handle_outcome(cx, outcome);
    }

    fn on_full(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        if let Message::Request(Request::Request { attempt, .. }) = message {
            self.refuse(cx, from, *attempt);
        }
    }

    fn look(&self, config: &DispatcherConfig) -> Look {
        let policy = crate::sim::FieldType::to_value(&config.choice).to_string();
        let policy = choice_name("choice", &policy).to_owned();
        let chooser = &self.calls.chooser;
        let mut lines = vec![
            ("policy", policy),
            ("forwarded", self.last.to_string()),
            ("in flight", self.passed.len().to_string()),
            ("refused", self.refused.to_string()),
        ];
        lines.extend(super::trouble(&self.calls));
        // A longer list would be unreadable.
        let few = chooser.servers().take(16);
        lines.extend(few.map(|id| ("server", tr!("{id}: {} in flight", chooser.under_way(id)))));
        Look { role: "dispatcher".into(), ready: !chooser.is_empty(), lines, ..Look::default() }
    }

    fn timer_name(Timer::Call(timer): &Timer) -> &'static str {
        timer.name()
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Request(Request::Request { .. }) => Work::Service,
            _ => Work::None,
        }
    }
}

impl Placeable for Dispatcher {
    const KIND: &'static str = "dispatcher";
    const TITLE: &'static str = "Load balancer";
    const ABOUT: &'static str =
        "Forwards each request to one backend server, selected by a policy, and relays the response.";
    const GLYPH: Glyph = Glyph::Balancer;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["generator", "server", "autoscaler", "deployer", "machine"];
    const METRICS: &'static [Metric] = &[
        Metric::amount("keys moved", "ppb"),
        Metric::amount("keys moved between those that stay", "ppb"),
        Metric::amount("ring share", "ppb"),
        Metric::count("limited"),
        Metric::count("retries"),
        Metric::count("hedges"),
    ];
    const ROLES: Option<&'static [&'static str]> = Some(&["dispatcher"]);
    fn machine() -> Machine {
        Machine { inbox: 1_000, ..Machine::default() }
    }
}
