//! A cache node: serves hits and loads misses from its backend, using the policies in [`super::caching`].
//!
//! Writes pass through without invalidating an entry. A cache that is called but has no backend is a cache-aside store:
//! it reports a miss, and its caller loads the key and stores it.

use crate::common::calls::{self, Calling, Calls, Manner, Outcome};
use crate::common::choosing::{Choosing, Policy};
use crate::common::request::{self, About, Message as Request};
use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Later, Lift, Look, Machine, Micros, NodeId, Table, Work};

use super::caching::{self, Answer, MAX_ENTRIES, Protection};

crate::config! {
    /// The settings of a cache.
    pub struct CacheConfig {
        /// The time to live (TTL) of an entry, measured from the start of its load.
        ttl: Micros = Micros::secs(10), in 0, 86400, "";
        /// The capacity in entries. A full cache evicts the least recently used (LRU) entry.
        size: u32 = 1000, in 1, MAX_ENTRIES, "";
        /// The defense against cache stampedes, in which many requests load the same key at once.
        protection: Protection = Protection::SingleFlight, in 0, 0, "";
        /// The time after expiration during which stale-while-revalidate may still serve an entry.
        grace: Micros = Micros::secs(10), in 0, 86400, "";
        /// The β factor of early-refresh. Higher values refresh entries earlier; 0 never refreshes early.
        beta: f64 = 1.0, in 0.0, 100.0, "";
        /// The load balancing policy for choosing a backend.
        choice: Policy = Policy::Random, in 0, 0, "";
    }
    with choosing: Choosing;
    with calling: Calling;
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A timer of a call to the backend.
    Call(calls::Timer),
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Cache {
    pub(super) cache: caching::Cache,
    calls: Calls,
    pub(super) hits: u64,
    pub(super) misses: u64,
    /// The sender and attempt ID of each write in progress, by call ID.
    writes: Later<Table<u64, (NodeId, u64)>>,
    write_count: Later<u64>,
}

/// Distinguishes the call IDs of writes from those of loads.
const WRITE: u64 = 1 << 63;

fn is_cache_aside(cx: &Context<Cache>) -> bool {
    let is_called = |peer: &crate::sim::Peer| super::calls(cx.templates(), peer.template, cx.template());
    super::behind(cx).next().is_none() && cx.peers().iter().any(is_called)
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Cache>) -> Lift<'c, 'a, Cache, request::Message, calls::Timer, ()> {
    Lift { cx, message: Message::Request, timer: Timer::Call, write: |()| () }
}

fn manner(config: &CacheConfig) -> Manner<'_> {
    Manner::new(config.choice, &config.choosing, &config.calling)
}

fn cache_policy(config: &CacheConfig) -> caching::Manner {
    let CacheConfig { ttl, size, protection, grace, beta, .. } = *config;
    caching::Manner { ttl, size, protection, grace, beta: (beta * 1000.0 + 0.5) as u64 }
}

impl Cache {
    fn ask(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64, about: About) {
        let (now, cache_policy) = (cx.now(), cache_policy(cx.config()));
        if is_cache_aside(cx) {
            let is_hit = self.cache.get(&cache_policy, about.key, now).is_some();
            *(if is_hit { &mut self.hits } else { &mut self.misses }) += 1;
            cx.measure(if is_hit { "hits" } else { "misses" }, 1);
            return cx
                .send(from, if is_hit { Request::Response { attempt } } else { Request::Miss { attempt } }.into());
        }
        if about.write.0 {
            self.write_count.0 += 1;
            self.writes.0.insert(WRITE | self.write_count.0, (from, attempt));
            return self.load(cx, WRITE | self.write_count.0, about);
        }
        match self.cache.ask(&cache_policy, about.key, (from, attempt), now, cx.rng()) {
            Answer::Hit(age, load) => {
                self.hits += 1;
                cx.measure("hits", 1);
                cx.measure("age", age.0);
                cx.send(from, Request::Response { attempt }.into());
                if let Some(load) = load {
                    cx.measure("refreshed", 1);
                    self.load(cx, load, About { deadline: Later(None), ..about });
                }
            }
            Answer::Waits => {
                self.misses += 1;
                cx.measure("waited for a load", 1);
            }
            Answer::Load(load, at_once) => {
                self.misses += 1;
                cx.measure("misses", 1);
                cx.measure("loads at once", at_once);
                self.load(cx, load, about);
            }
            Answer::Full => cx.send(from, Request::Refused { attempt }.into()),
        }
    }

    fn load(&mut self, cx: &mut Context<Self>, load: u64, about: About) {
        self.calls.chooser.know(super::behind(cx));
        let manner = manner(cx.config());
        let outcome = self.calls.start(&mut port(cx), &manner, load, about, None);
        self.handle_outcome(cx, outcome);
    }

    fn handle_outcome(&mut self, cx: &mut Context<Self>, outcome: Outcome) {
        let (load, done) = match outcome {
            Outcome::Nothing | Outcome::Begun(_) => return,
            Outcome::Late => return cx.measure("late answers", 1),
            Outcome::Retried => return cx.measure("retries", 1),
            Outcome::Hedged => return cx.measure("hedges", 1),
            Outcome::Answered(load) => (load, true),
            Outcome::Refused(load) | Outcome::Expired(load) => (load, false),
        };
        let cache_policy = cache_policy(cx.config());
        let (waiting, age) = self.cache.loaded(&cache_policy, load, cx.now(), done);
        for (to, attempt) in waiting.into_iter().chain(self.writes.0.remove(&load)) {
            if done && load < WRITE {
                cx.measure("age", age.0);
            }
            let answer = if done { Request::Response { attempt } } else { Request::Refused { attempt } };
            cx.send(to, answer.into());
        }
    }
}

impl Component for Cache {
    type Message = Message;
    type Config = CacheConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, (): &()) -> Self {
        Cache::default()
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let answer = match message {
            Message::Request(Request::Request { attempt, about }) => return self.ask(cx, from, attempt, about),
            // A load that has started continues, and its result is cached.
            Message::Request(Request::Cancel { attempt }) => return cx.abandon(from, attempt),
            Message::Request(Request::Weight { weight }) => return self.calls.chooser.weigh(from, weight),
            Message::Request(Request::Store { key }) => {
                return self.cache.put(&cache_policy(cx.config()), key, cx.now());
            }
            Message::Request(answer) => answer,
            other => return crate::common::not_understood(cx, from, &other),
        };
        let manner = manner(cx.config());
        let outcome = self.calls.on_message(&mut port(cx), &manner, &answer);
        self.handle_outcome(cx, outcome);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Call(timer): Timer) {
        self.calls.chooser.know(super::behind(cx));
        let manner = manner(cx.config());
        let outcome = self.calls.on_timer(&mut port(cx), &manner, timer);
        self.handle_outcome(cx, outcome);
    }

    fn on_full(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        if let Message::Request(Request::Request { attempt, .. }) = message {
            cx.send(from, Request::Refused { attempt: *attempt }.into());
        }
    }

    fn look(&self, _: &CacheConfig) -> Look {
        let (entries, loads) = self.cache.counts();
        let counts =
            [("entries", entries as u64), ("loads", loads as u64), ("hits", self.hits), ("misses", self.misses)];
        let mut lines = counts.map(|(name, count)| (name, count.to_string())).to_vec();
        lines.extend(super::trouble(&self.calls));
        Look { role: "cache".into(), ready: true, lines, ..Look::default() }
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

impl Placeable for Cache {
    const KIND: &'static str = "cache";
    const TITLE: &'static str = "Cache";
    const ABOUT: &'static str = "Serves hits from memory. It loads misses from its backend (read-through), or else its caller does (cache-aside).";
    const GLYPH: Glyph = Glyph::Gateway;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["generator", "dispatcher", "server"];
    const METRICS: &'static [Metric] = &[
        Metric::count("hits"),
        Metric::count("misses"),
        Metric::duration("age"),
        Metric::count("refreshed"),
        Metric::count("waited for a load"),
        Metric::amount("loads at once", "loads"),
        Metric::count("late answers"),
        Metric::count("retries"),
        Metric::count("hedges"),
    ];
    const ROLES: Option<&'static [&'static str]> = Some(&["cache"]);
    fn machine() -> Machine {
        Machine { inbox: 1_000, ..Machine::default() }
    }
}
