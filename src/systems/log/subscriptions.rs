//! A worker's membership in the consumer group of each [topic](super::topic) that points to it.
//!
//! The worker delivers each record to itself as a job, so a record takes the same service time and makes the same calls
//! as a job from a queue. It commits the offset afterwards. A failed record is retried, and holds up those behind it.

use std::hash::{Hash, Hasher};

use crate::common::calls::has_call;
use crate::model::ComponentKind;
use crate::sim::{Component, Context, ItemId, MappedPort, Micros, NodeId, Port, PortMapping, Time};
use crate::systems::queue::protocol::Message as QueueMessage;
use crate::systems::queue::{Consumer as Worker, WorkerTimer};

use super::protocol::consumer::{CommitPolicy, Consumer, ConsumerOptions, Timer as ConsumerTimer};
use super::protocol::{Message as LogMessage, leader};
use super::topic::{Topic, appended_at};

const MAX_FETCHED_RECORDS: u32 = 20;
const HEARTBEAT_INTERVAL: Micros = Micros::ms(500);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer {
    subscription: usize,
    timer: ConsumerTimer,
}

impl Timer {
    pub fn name(&self) -> &'static str {
        super::consumer::LogConsumer::timer_name(&super::consumer::Timer(self.timer))
    }
}

#[derive(Clone, Debug, Hash)]
struct Subscription {
    /// The topic's template.
    topic: u32,
    consumer: Consumer,
    /// Since when the current record has been waiting for the worker.
    ready_since: Option<Time>,
}

#[derive(Clone, Debug, Default)]
pub struct Subscriptions {
    entries: Vec<Subscription>,
    /// When the worker sent itself the record that it has not finished yet.
    delivered_at: Option<Time>,
}

/// Omitted if there are no topics, so that released digests stay the same.
impl Hash for Subscriptions {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if !self.entries.is_empty() {
            (&self.entries, self.delivered_at).hash(state);
        }
    }
}

/// The group's coordinator, and the broker of each partition.
type Routing<'a> = (NodeId, &'a dyn Fn(u32) -> Option<NodeId>);

impl Subscriptions {
    pub fn join(cx: &mut Context<Worker>) -> Subscriptions {
        let templates = cx.templates();
        let neighbors = templates[cx.template() as usize].links.iter().map(|(group, _)| *group);
        let topics = neighbors.filter(|group| {
            templates[*group as usize].kind == Topic::KIND && has_call(templates, *group, cx.template())
        });
        let entries = topics.map(|topic| Subscription { topic, consumer: Consumer::default(), ready_since: None });
        let mut subscriptions = Subscriptions { entries: entries.collect(), delivered_at: None };
        for subscription in 0..subscriptions.entries.len() {
            subscriptions.on_timer(cx, Timer { subscription, timer: ConsumerTimer::Join });
        }
        subscriptions
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn on_message(&mut self, cx: &mut Context<Worker>, from: NodeId, message: &LogMessage) {
        let topic = cx.peers().iter().find(|peer| peer.id == from).map(|peer| peer.template);
        if let Some(index) = self.entries.iter().position(|entry| Some(entry.topic) == topic) {
            self.with_entry(cx, index, |entry, port, options, routing| {
                entry.consumer.on_message(port, options, routing, message);
            });
        }
    }

    pub fn on_timer(&mut self, cx: &mut Context<Worker>, Timer { subscription, timer }: Timer) {
        self.with_entry(cx, subscription, |entry, port, options, routing| {
            if entry.consumer.on_timer(port, options, routing, timer).is_some() {
                entry.ready_since.get_or_insert(port.now());
            }
        });
    }

    /// Gives an idle worker the record that has been ready for the longest.
    pub fn deliver_next(&mut self, cx: &mut Context<Worker>) {
        // The worker looks idle until the previous delivery arrives, later in the same microsecond.
        if self.delivered_at == Some(cx.now()) {
            return;
        }
        let ready = self.entries.iter_mut().filter(|entry| entry.ready_since.is_some());
        let records = ready.filter_map(|entry| Some((entry.consumer.current_record()?.2, entry)));
        let Some((record, entry)) = records.min_by_key(|(_, entry)| entry.ready_since) else { return };
        entry.ready_since = None;
        self.delivered_at = Some(cx.now());
        cx.measure("wait in the queue", cx.now().since(appended_at(record)).0);
        cx.send(cx.id(), QueueMessage::Deliver { item: record.item, receives: 1 }.into());
    }

    /// Commits a processed record, unless a rebalance has taken its partition away.
    pub fn commit(&mut self, cx: &mut Context<Worker>, item: ItemId) {
        self.delivered_at = None;
        let is_current =
            |entry: &Subscription| entry.consumer.current_record().is_some_and(|(.., record)| record.item == item);
        if let Some(index) = self.entries.iter().position(is_current) {
            self.with_entry(cx, index, |entry, port, options, routing| {
                entry.ready_since = None;
                entry.consumer.applied(port, options, routing, item);
                entry.consumer.told.clear();
            });
        }
    }

    fn with_entry(
        &mut self,
        cx: &mut Context<Worker>,
        subscription: usize,
        action: impl FnOnce(&mut Subscription, &mut SubscriptionPort, &ConsumerOptions, Routing),
    ) {
        let entry = &mut self.entries[subscription];
        let brokers: Vec<NodeId> =
            cx.peers().iter().filter(|peer| peer.template == entry.topic).map(|peer| peer.id).collect();
        let Some(coordinator) = brokers.first().copied() else { return };
        let options = ConsumerOptions {
            commits: CommitPolicy::After,
            most: MAX_FETCHED_RECORDS,
            work: Micros::ZERO,
            poll: cx.config().poll,
            heartbeat: HEARTBEAT_INTERVAL,
        };
        let broker_of = |partition| leader(&brokers, partition);
        action(
            entry,
            &mut MappedPort { cx, mapping: SubscriptionMapping { subscription } },
            &options,
            (coordinator, &broker_of),
        );
    }
}

/// Tags each timer with its subscription.
struct SubscriptionMapping {
    subscription: usize,
}

type SubscriptionPort<'c, 'a> = MappedPort<'c, 'a, Worker, SubscriptionMapping>;

impl PortMapping<Worker> for SubscriptionMapping {
    type Message = LogMessage;
    type Timer = ConsumerTimer;
    type Write = ();

    fn send(&self, cx: &mut Context<Worker>, to: NodeId, message: LogMessage) {
        cx.send(to, message.into());
    }
    fn wrap_timer(&self, timer: ConsumerTimer) -> WorkerTimer {
        WorkerTimer::Log(Timer { subscription: self.subscription, timer })
    }
    fn persist(&self, _: &mut Context<Worker>, (): (), _: Option<WorkerTimer>) {}
}
