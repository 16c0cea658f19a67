//! A consumer: receives one message at a time from a queue, processes it, records the effect in a ledger and then
//! deletes the message. It has no durable state. If it crashes before the deletion, the queue redelivers the message,
//! and only the ledger can prevent a duplicate effect.
//!
//! If it has dependencies, it calls them for each message, as a write. After a failed call, the message is redelivered.
//! It can also take its jobs from a partitioned log, through [`Subscriptions`].

use std::hash::{Hash, Hasher};

use crate::common::calls::{OPTIONAL_CALLS, OPTIONAL_CALLS_ANSWERED, OPTIONAL_CALLS_FAILED, has_call};
use crate::common::panels::{JOBS_FAILED, JOBS_FINISHED};
use crate::common::request::RequestMeta;
use crate::common::rpc;
use crate::model::{ComponentKind, Family, Glyph, Message, Metric, Node, TimerKind, World};
use crate::sim::{
    Appearance, Component, Context, Dist, ItemId, Machine, Micros, NodeId, SkipIfDefault, SortedMap, Time, Work,
};
use crate::systems::log::subscriptions::{self, Subscriptions};
use crate::systems::log::{APPLY_RETRY_TIMER, JOIN_RETRY_TIMER};
use crate::systems::traffic::SqlMessage;
use crate::systems::traffic::dependencies::{self, CallOrder, Caller, Dependencies, FinishedTask};

use super::protocol::{Message as QueueMessage, label, number};

pub(super) const RETRY_TIMERS: &[TimerKind] =
    &[rpc::TIMEOUT_TIMER, rpc::RETRY_TIMER, rpc::HEDGE_TIMER, JOIN_RETRY_TIMER, APPLY_RETRY_TIMER];

crate::config! {
    /// The settings of a queue consumer.
    pub struct ConsumerConfig {
        /// The delay before polling again after finding the queue empty.
        poll: Micros = Micros::ms(300), in 0.001, 60;
        /// The time to wait for the queue, the ledger or a job's calls before giving up and polling again. It does not
        /// limit the processing time.
        patience: Micros = Micros::secs(8), in 0.01, 3600;
        /// The interval between poison messages: a message fails if its number is a multiple of this. 0 means none.
        poison: u32 = 0, in 0, 1000000;
        later:
        /// How long to avoid a queue that did not answer a poll, if there is another. 0 means that it is not avoided.
        queue_cooldown: Micros = Micros::ZERO, in 0, 3600;
        /// The time to wait for a queue before polling another, if there is one. With 0, `timeout` applies.
        poll_timeout: Micros = Micros::ZERO, in 0, 3600;
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Timer {
    /// The next poll is due, or the queue, the ledger or a dependency has not responded in time.
    Poll,
    Dependency(dependencies::Timer),
    Log(subscriptions::Timer),
}

/// Omits the discriminant so that released digests stay the same.
impl Hash for Timer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Timer::Poll => {}
            Timer::Dependency(timer) => timer.hash(state),
            Timer::Log(timer) => timer.hash(state),
        }
    }
}

impl Caller for Consumer {
    fn wrap_timer(timer: dependencies::Timer) -> Timer {
        Timer::Dependency(timer)
    }
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Consumer {
    /// The message whose effect the ledger is recording, and the queue that it came from.
    pub(super) applying: Option<(ItemId, NodeId)>,
    processed: u64,
    pub(super) failed: u64,
    pub(in crate::systems) dependencies: Dependencies,
    /// The queues that have been polled since the last job or pause, if there are several.
    polled: SkipIfDefault<Vec<NodeId>>,
    /// The queues that have not answered their last poll, and until when they are avoided.
    silent: SkipIfDefault<SortedMap<NodeId, Time>>,
    subscriptions: Subscriptions,
}

/// Returns the number of jobs that are on their way to a worker, or that one has started and may still finish.
pub(super) fn jobs_in_progress(world: &World) -> usize {
    let is_job = |message: &Message| matches!(message, Message::Queue(QueueMessage::Deliver { .. }));
    let held_by = |node: &Node| {
        let is_waiting = node.component::<Consumer>().and_then(|(worker, ..)| worker).is_some_and(Consumer::is_waiting);
        node.inbox().chain(node.serving()).filter(|job| is_job(job.message)).count() + usize::from(is_waiting)
    };
    world.flights().filter(|flight| is_job(&flight.message)).count()
        + world.nodes().map(|(_, node)| held_by(node)).sum::<usize>()
}

impl Consumer {
    /// Returns whether the current job waits for a dependency or the ledger.
    pub(crate) fn is_waiting(&self) -> bool {
        self.applying.is_some() || self.dependencies.waiting_count() > 0
    }

    /// Starts on a record of a log, unless a job is waiting or in progress.
    fn take_record(&mut self, cx: &mut Context<Self>) {
        if !(self.subscriptions.is_empty() || self.is_waiting() || cx.has_work() || cx.is_withdrawn()) {
            self.subscriptions.deliver_next(cx);
        }
    }

    /// Returns the queues that deliver to this consumer: those with an arrow to it, or else those that it does not call.
    fn sources(cx: &Context<Self>) -> (Vec<NodeId>, bool) {
        let (templates, own_group) = (cx.templates(), cx.template());
        let queues = cx.peers().iter().filter(|peer| peer.kind == super::broker::Queue::KIND);
        let has_arrows = queues.clone().any(|queue| has_call(templates, queue.template, own_group));
        let is_source = |group| match has_arrows {
            true => has_call(templates, group, own_group),
            false => !has_call(templates, own_group, group),
        };
        (queues.filter(|queue| is_source(queue.template)).map(|queue| queue.id).collect(), has_arrows)
    }

    /// Like `sources`, but without the queues that are avoided, unless that leaves none.
    fn usable_sources(&self, cx: &Context<Self>) -> (Vec<NodeId>, bool) {
        let (mut queues, has_arrows) = Consumer::sources(cx);
        let is_usable = |queue: &NodeId| self.silent.0.get(queue).is_none_or(|until| *until <= cx.now());
        if queues.iter().any(is_usable) {
            queues.retain(is_usable);
        }
        (queues, has_arrows)
    }

    /// Polls a random queue that has not been found empty yet, unless a job is waiting or in progress.
    fn poll_queue(&mut self, cx: &mut Context<Self>) {
        let (mut queues, has_arrows) = self.usable_sources(cx);
        let has_several = queues.len() > 1;
        if queues.iter().all(|queue| self.polled.0.contains(queue)) {
            self.polled.0.clear();
        }
        queues.retain(|queue| !self.polled.0.contains(queue));
        let mut timeout = cx.config().patience;
        if !queues.is_empty() && !cx.has_work() && !cx.is_withdrawn() {
            if has_several && cx.config().poll_timeout > Micros::ZERO {
                timeout = timeout.min(cx.config().poll_timeout);
            }
            let index = if has_arrows || has_several { cx.rng().below(queues.len() as u64) as usize } else { 0 };
            self.polled.0.extend(has_several.then_some(queues[index]));
            cx.send(queues[index], QueueMessage::Receive.into());
            if cx.config().queue_cooldown > Micros::ZERO {
                self.silent.0.insert(queues[index], cx.now() + timeout + cx.config().queue_cooldown);
            }
        }
        cx.set(Timer::Poll, timeout);
    }

    /// Tries another queue, or pauses if all are empty.
    fn on_empty(&mut self, cx: &mut Context<Self>) {
        // A late reply must not cut short the wait for the current job's calls.
        if self.is_waiting() {
            return;
        }
        if !self.polled.0.is_empty() && self.usable_sources(cx).0.iter().any(|queue| !self.polled.0.contains(queue)) {
            return self.poll_queue(cx);
        }
        cx.set(Timer::Poll, cx.config().poll);
    }

    /// Continues with a delivered message once its service time has elapsed.
    fn process(&mut self, cx: &mut Context<Self>, item: ItemId, from: NodeId) {
        self.polled.0.clear();
        let poison = u64::from(cx.config().poison);
        if poison > 0 && number(item).is_multiple_of(poison) {
            return self.fail(cx, item);
        }
        if self.dependencies.is_empty() {
            return self.apply(cx, item, from);
        }
        let about = RequestMeta { key: number(item), write: SkipIfDefault(true), ..RequestMeta::default() };
        let finished = self.dependencies.start(cx, (from, item), about, CallOrder::Sequential);
        self.resume(cx, finished);
    }

    /// Continues with a message that is no longer waiting for dependencies.
    fn resume(&mut self, cx: &mut Context<Self>, finished: FinishedTask) {
        if let Some((task, result)) = finished {
            let (queue, item) = task.origin;
            cx.measure("blocked time", cx.now().since(task.started_at).0);
            if result.is_ok() { self.apply(cx, item, queue) } else { self.fail(cx, item) }
        }
        cx.block(self.dependencies.waiting_count());
    }

    fn fail(&mut self, cx: &mut Context<Self>, item: ItemId) {
        self.failed += 1;
        cx.measure("failed", 1);
        cx.tally(JOBS_FAILED);
        cx.note(tr!("fails to process {}", label(item)));
        cx.set(Timer::Poll, cx.config().poll);
    }

    fn apply(&mut self, cx: &mut Context<Self>, item: ItemId, from: NodeId) {
        match cx.peers_of(super::ledger::Ledger::KIND).next() {
            Some(ledger) => {
                self.applying = Some((item, from));
                cx.send(ledger, QueueMessage::Apply { item }.into());
                cx.set(Timer::Poll, cx.config().patience);
            }
            None => self.finish(cx, item, from),
        }
    }

    fn finish(&mut self, cx: &mut Context<Self>, item: ItemId, queue: NodeId) {
        self.processed += 1;
        cx.tally(JOBS_FINISHED);
        self.applying = None;
        if queue == cx.id() {
            self.subscriptions.commit(cx, item);
        } else {
            cx.send(queue, QueueMessage::Delete { item }.into());
        }
        self.poll_queue(cx);
        self.take_record(cx);
    }
}

impl Component for Consumer {
    type Message = Message;
    type Config = ConsumerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let dependencies = Dependencies::new(cx, &Default::default(), &Default::default());
        dependencies.connect(cx);
        let mut consumer = Consumer { dependencies, subscriptions: Subscriptions::join(cx), ..Consumer::default() };
        consumer.poll_queue(cx);
        consumer
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        self.silent.0.remove(&from);
        if let (Some(index), Message::Request(response)) = (self.dependencies.index_of(cx, from), &message) {
            let finished = self.dependencies.on_message(cx, index, from, response);
            return self.resume(cx, finished);
        }
        match message {
            Message::Queue(QueueMessage::Deliver { item, .. }) => self.process(cx, item, from),
            Message::Queue(QueueMessage::Empty) => self.on_empty(cx),
            Message::Queue(QueueMessage::Applied { item }) => {
                if let Some((_, queue)) = self.applying.filter(|(applying, _)| *applying == item) {
                    self.finish(cx, item, queue);
                }
            }
            Message::Log(message) => self.subscriptions.on_message(cx, from, &message),
            Message::Sql(SqlMessage::Connected { granted }) => self.dependencies.on_connected(cx, from, granted),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        if let Timer::Log(timer) = timer {
            self.subscriptions.on_timer(cx, timer);
            return self.take_record(cx);
        }
        if let Timer::Dependency(timer) = timer {
            let finished = self.dependencies.on_timer(cx, timer);
            return self.resume(cx, finished);
        }
        // The timer was set before the job was processed, so its calls may have time left.
        let calls_deadline = self.dependencies.waiting_since().next().map(|since| since + cx.config().patience);
        if let Some(deadline) = calls_deadline.filter(|deadline| *deadline > cx.now()) {
            return cx.set(Timer::Poll, deadline.since(cx.now()));
        }
        if let finished @ Some(_) = self.dependencies.cancel_oldest(cx) {
            return self.resume(cx, finished);
        }
        self.applying = None;
        self.poll_queue(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        self.dependencies.rewire(cx, &Default::default(), &Default::default());
    }

    fn look(&self, _: &ConsumerConfig) -> Appearance {
        let mut lines = vec![("processed", self.processed.to_string()), ("failed", self.failed.to_string())];
        lines.extend(self.applying.map(|(item, _)| ("applying", label(item))));
        Appearance { role: "consumer".into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Poll => "poll",
            Timer::Log(timer) => timer.name(),
            Timer::Dependency(timer) => timer.name(),
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Queue(QueueMessage::Deliver { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn carries(&self, item: ItemId) -> bool {
        self.applying.is_some_and(|(applying, _)| applying == item)
    }
}

impl ComponentKind for Consumer {
    const KIND: &'static str = "consumer";
    const TITLE: &'static str = "Consumer";
    const ABOUT: &'static str = "Receives messages from a queue one at a time, processes them and acknowledges them.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["queue", "ledger", "topic"];
    const METRICS: &'static [Metric] = &[
        Metric::count("failed"),
        Metric::count(JOBS_FINISHED),
        Metric::count(JOBS_FAILED),
        Metric::count("late answers"),
        Metric::count("retries"),
        Metric::count("hedges"),
        Metric::count("call errors"),
        Metric::count("call timeouts"),
        Metric::count(OPTIONAL_CALLS),
        Metric::count(OPTIONAL_CALLS_ANSWERED),
        Metric::count(OPTIONAL_CALLS_FAILED),
        Metric::duration("blocked time"),
        Metric::duration("wait in the queue"),
    ];
    const ROLES: Option<&'static [&'static str]> = Some(&["consumer"]);
    fn machine() -> Machine {
        Machine {
            service: Dist::Lognormal { median: Micros::ms(800), p99: Micros::ms(2_000) },
            startup: Micros::ms(500),
            ..Machine::default()
        }
    }
}
