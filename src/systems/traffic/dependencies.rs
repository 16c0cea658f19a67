//! The calls that a service or a worker makes to its dependencies before it completes a request.
//!
//! Each dependency is a link with a `call` table. It has its own [`Calls`], and therefore its own timeout, retry budget
//! and circuit breakers.
//!
//! A cache that has no backend is used cache-aside: a read queries it first, and a hit skips the calls that are only for
//! misses. A miss or a write is stored once the request has succeeded. A failed lookup counts as a miss, so the loss of
//! a cache moves its load to the database.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::calls::{self, Calling, Calls, Manner, Outcome};
use crate::common::choosing::{Choosing, Policy};
use crate::common::request::{About, Message as Request};
use crate::model::{Message, Placeable, Settings};
use crate::sim::{Component, Config, Context, Later, Micros, NodeId, Port, Stream, Table, Time};
use crate::systems::queue::Queue;

use super::cache::Cache;

crate::choice! {
    /// The requests that need a dependency.
    pub enum Requests {
        /// Every request makes the call.
        All = "all",
        /// Writes make the call, and so do reads that were not found in a cache.
        Misses = "cache-misses",
        /// Only reads make the call.
        Reads = "reads",
        /// Only writes make the call.
        Writes = "writes",
    }
}

crate::choice! {
    /// The way in which a request calls several dependencies.
    pub enum CallOrder {
        /// One call after another, in the order of the links. Their latencies add up.
        Sequential = "sequential",
        /// All calls at once. The request waits for the slowest.
        Parallel = "parallel",
    }
}

crate::config! {
    /// The settings of the calls to one dependency.
    pub struct CallConfig {
        /// The requests that make this call.
        requests: Requests = Requests::All, in 0, 0, "";
        /// The fraction of those requests, from 0 to 1, that make this call.
        share: f64 = 1.0, in 0.0, 1.0, "";
        /// Whether the request succeeds even if this call fails (graceful degradation).
        optional: bool = false, in 0, 0, "";
        /// The load balancing policy for choosing a replica. Calls to a cache default to consistent-hash.
        choice: Policy = Policy::LeastConnections, in 0, 0, "";
    }
    with choosing: Choosing;
    with calling: Calling;
}

impl CallConfig {
    fn manner(&self) -> Manner<'_> {
        Manner::new(self.choice, &self.choosing, &self.calling)
    }
}

/// A timer of the calls to one dependency.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer {
    dependency: u32,
    timer: calls::Timer,
}

impl Timer {
    pub fn name(&self) -> &'static str {
        self.timer.name()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    CacheAside,
    Queue,
    Other,
}

#[derive(Clone, Debug)]
struct Dependency {
    template: u32,
    role: Role,
    config: Rc<CallConfig>,
    calls: Calls,
}

/// A request that waits for its dependencies. Each of its calls uses the task's ID as its call ID.
#[derive(Clone, Debug, Hash)]
pub struct Task {
    /// The sender of the request, and its attempt ID.
    pub origin: (NodeId, u64),
    pub about: About,
    pub since: Time,
    parallel: bool,
    /// The index of the first dependency that has not been considered yet.
    next: usize,
    /// The dependencies whose responses are outstanding.
    open: Vec<usize>,
    cache_hit: bool,
    /// The cache nodes in which to store the key if the request succeeds.
    stale_caches: Vec<NodeId>,
}

/// A finished task, and whether it succeeded.
pub type Finished = Option<(Task, bool)>;

#[derive(Clone, Debug, Default)]
pub struct Dependencies {
    /// Cache-aside caches first, and otherwise in the order of the links.
    all: Vec<Dependency>,
    tasks: Table<u64, Task>,
    last: u64,
}

/// Omitted if there are no dependencies, so that released digests stay the same.
impl Hash for Dependencies {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if !self.all.is_empty() {
            self.all.iter().for_each(|dependency| dependency.calls.hash(state));
            (&self.tasks, self.last).hash(state);
        }
    }
}

/// A component that can host [`Dependencies`].
pub trait Caller: Component<Message = Message> {
    fn wrap(timer: Timer) -> Self::Timer;
}

impl Dependencies {
    /// Reads the node's calls from its template. `choosing` and `calling` supply the settings that a call leaves out.
    pub fn new<C: Caller>(cx: &Context<C>, choosing: &Choosing, calling: &Calling) -> Dependencies {
        let templates = cx.templates();
        let dependency = |(template, settings): &(u32, Settings)| {
            let callee = &templates[*template as usize];
            let mut config = CallConfig { choosing: choosing.clone(), calling: calling.clone(), ..Default::default() };
            if callee.kind == Cache::KIND {
                config.choice = Policy::ConsistentHash;
            }
            // The document's validation has accepted these settings.
            settings.iter().for_each(|(name, value)| _ = config.set(name, value));
            let role = match callee.kind {
                Cache::KIND if callee.calls.is_empty() => Role::CacheAside,
                Queue::KIND => Role::Queue,
                _ => Role::Other,
            };
            Dependency { template: *template, role, config: Rc::new(config), calls: Calls::default() }
        };
        let mut all: Vec<Dependency> = templates[cx.template() as usize].calls.iter().map(dependency).collect();
        all.sort_by_key(|dependency| dependency.role != Role::CacheAside);
        // A queue deduplicates by task ID, so the IDs must not repeat after a restart.
        Dependencies { all, tasks: Table::new(), last: cx.now().0 }
    }

    /// Applies new defaults. Calls in progress continue.
    pub fn reconfigure<C: Caller>(&mut self, cx: &Context<C>, choosing: &Choosing, calling: &Calling) {
        for (dependency, updated) in self.all.iter_mut().zip(Dependencies::new(cx, choosing, calling).all) {
            dependency.config = updated.config;
        }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Returns the number of requests that are waiting for a dependency.
    pub fn waiting(&self) -> u32 {
        self.tasks.len() as u32
    }

    pub fn waiting_since(&self) -> impl Iterator<Item = Time> {
        self.tasks.values().map(|task| task.since)
    }

    pub fn open_breakers(&self) -> usize {
        self.all.iter().map(|dependency| dependency.calls.chooser.open()).sum()
    }

    /// Returns the index of the dependency that a node belongs to.
    pub fn index_of<C: Caller>(&self, cx: &Context<C>, node: NodeId) -> Option<usize> {
        if self.all.is_empty() {
            return None;
        }
        let peer = cx.peers().binary_search_by_key(&node, |peer| peer.id).ok()?;
        self.all.iter().position(|dependency| dependency.template == cx.peers()[peer].template)
    }

    pub fn start<C: Caller>(
        &mut self,
        cx: &mut Context<C>,
        origin: (NodeId, u64),
        about: About,
        order: CallOrder,
    ) -> Finished {
        self.last += 1;
        let task = Task {
            origin,
            about: About { work: Later(None), ..about },
            since: cx.now(),
            parallel: order == CallOrder::Parallel,
            next: 0,
            open: Vec::new(),
            cache_hit: false,
            stale_caches: Vec::new(),
        };
        self.tasks.insert(self.last, task);
        self.advance(cx, self.last)
    }

    /// Handles a message from the node `from` of the dependency with this index.
    pub fn on_message<C: Caller>(
        &mut self,
        cx: &mut Context<C>,
        index: usize,
        from: NodeId,
        message: &Request,
    ) -> Finished {
        let outcome = self.with_calls(cx, index, |calls, port, manner| {
            if let Request::Weight { weight } = message {
                calls.chooser.weigh(from, *weight);
            }
            calls.on_message(port, manner, message)
        });
        if let (Outcome::Answered(number), Role::CacheAside) = (outcome, self.all[index].role) {
            let task = self.tasks.get_mut(&number)?;
            match message {
                Request::Miss { .. } => task.stale_caches.push(from),
                _ => task.cache_hit = true,
            }
        }
        self.resume(cx, index, outcome)
    }

    pub fn on_timer<C: Caller>(&mut self, cx: &mut Context<C>, Timer { dependency, timer }: Timer) -> Finished {
        let index = dependency as usize;
        let outcome = self.with_calls(cx, index, |calls, port, manner| calls.on_timer(port, manner, timer));
        self.resume(cx, index, outcome)
    }

    /// Abandons the first task whose origin matches.
    pub fn cancel<C: Caller>(&mut self, cx: &mut Context<C>, matches: impl Fn((NodeId, u64)) -> bool) -> Option<Task> {
        let number = *self.tasks.iter().find(|(_, task)| matches(task.origin))?.0;
        self.finish(cx, number, false).map(|(task, _)| task)
    }

    fn resume<C: Caller>(&mut self, cx: &mut Context<C>, index: usize, outcome: Outcome) -> Finished {
        match self.settle(cx, index, outcome)? {
            (number, true) => self.advance(cx, number),
            (number, false) => self.finish(cx, number, false),
        }
    }

    /// Records an outcome. If it ends a call, returns the task's ID and whether the task can continue.
    fn settle<C: Caller>(&mut self, cx: &mut Context<C>, index: usize, outcome: Outcome) -> Option<(u64, bool)> {
        let (metric, ended) = match outcome {
            Outcome::Nothing | Outcome::Begun(_) => (None, None),
            Outcome::Late => (Some("late answers"), None),
            Outcome::Retried => (Some("retries"), None),
            Outcome::Hedged => (Some("hedges"), None),
            Outcome::Answered(number) => (None, Some((number, true))),
            Outcome::Refused(number) => (Some("call errors"), Some((number, false))),
            Outcome::Expired(number) => (Some("call timeouts"), Some((number, false))),
        };
        metric.into_iter().for_each(|name| cx.measure(name, 1));
        let (number, succeeded) = ended?;
        self.tasks.get_mut(&number)?.open.retain(|open| *open != index);
        let dependency = &self.all[index];
        Some((number, succeeded || dependency.config.optional || dependency.role == Role::CacheAside))
    }

    /// Makes a task's next calls, or finishes it if there are none.
    fn advance<C: Caller>(&mut self, cx: &mut Context<C>, number: u64) -> Finished {
        loop {
            let task = self.tasks.get_mut(&number)?;
            let index = task.next;
            let waits = |open: &usize| !task.parallel || self.all[*open].role == Role::CacheAside;
            if task.open.iter().any(waits) {
                return None;
            }
            let Some(dependency) = self.all.get(index) else {
                return if task.open.is_empty() { self.finish(cx, number, true) } else { None };
            };
            task.next += 1;
            if dependency.role == Role::CacheAside && task.about.write.0 {
                let key = task.about.key;
                let owner = self.with_calls(cx, index, |calls, port, manner| {
                    calls.chooser.choose(manner.rule, key, &[], port.now(), port.rng())
                });
                self.tasks.get_mut(&number)?.stale_caches.extend(owner);
                continue;
            }
            if !dependency.is_needed(task, cx.rng()) {
                continue;
            }
            task.open.push(index);
            let about = if dependency.role == Role::Queue { About { key: number, ..task.about } } else { task.about };
            let outcome =
                self.with_calls(cx, index, |calls, port, manner| calls.start(port, manner, number, about, None));
            if let Some((_, false)) = self.settle(cx, index, outcome) {
                return self.finish(cx, number, false);
            }
        }
    }

    fn finish<C: Caller>(&mut self, cx: &mut Context<C>, number: u64, succeeded: bool) -> Finished {
        let task = self.tasks.remove(&number)?;
        for index in &task.open {
            self.with_calls(cx, *index, |calls, port, manner| calls.give_up(port, manner, number));
        }
        for cache in task.stale_caches.iter().filter(|_| succeeded) {
            cx.send(*cache, Request::Store { key: task.about.key }.into());
        }
        Some((task, succeeded))
    }

    fn with_calls<C: Caller, T>(
        &mut self,
        cx: &mut Context<C>,
        index: usize,
        action: impl FnOnce(&mut Calls, &mut calls::Host, &Manner) -> T,
    ) -> T {
        let Dependency { template, config, calls, .. } = &mut self.all[index];
        calls.chooser.know(cx.peers().iter().filter(|peer| peer.template == *template).map(|peer| peer.id));
        action(calls, &mut DependencyPort { cx, dependency: index as u32 }, &config.manner())
    }
}

impl Dependency {
    fn is_needed(&self, task: &Task, rng: &mut Stream) -> bool {
        let is_write = task.about.write.0;
        let applies = match self.config.requests {
            _ if self.role == Role::CacheAside => !task.cache_hit,
            Requests::All => true,
            Requests::Misses => !task.cache_hit,
            Requests::Reads => !is_write,
            Requests::Writes => is_write,
        };
        applies && (self.config.share >= 1.0 || rng.unit() < self.config.share)
    }
}

/// Tags each timer with its dependency.
struct DependencyPort<'c, 'a, C: Caller> {
    cx: &'c mut Context<'a, C>,
    dependency: u32,
}

impl<C: Caller> Port for DependencyPort<'_, '_, C> {
    type Message = Request;
    type Timer = calls::Timer;
    type Write = ();

    fn id(&self) -> NodeId {
        self.cx.id()
    }
    fn now(&self) -> Time {
        self.cx.now()
    }
    fn rng(&mut self) -> &mut Stream {
        self.cx.rng()
    }
    fn send(&mut self, to: NodeId, message: Request) {
        self.cx.send(to, message.into());
    }
    fn set(&mut self, timer: calls::Timer, span: Micros) {
        self.cx.set(C::wrap(Timer { dependency: self.dependency, timer }), span);
    }
    fn cancel(&mut self, timer: &calls::Timer) {
        self.cx.cancel(&C::wrap(Timer { dependency: self.dependency, timer: timer.clone() }));
    }
    fn persist(&mut self, (): (), _: Option<calls::Timer>) {}
    fn note(&mut self, line: String) {
        self.cx.note(line);
    }
}
