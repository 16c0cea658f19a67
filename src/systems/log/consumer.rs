//! The consumer component of a [log](super::protocol). Each member of the group reads some of the partitions. If a
//! ledger is connected, it records the effect of each record.

use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, ItemId, Micros, NodeId, PortAdapter, Work};
use crate::systems::queue::protocol::{Message as QueueMessage, label};

use super::protocol::consumer::{Action, CommitPolicy, Consumer, ConsumerOptions, Timer as ConsumerTimer};
use super::protocol::{Message as LogMessage, leader};

pub(crate) const JOIN_RETRY_TIMER: TimerKind = TimerKind::named("join retry");
pub(crate) const APPLY_RETRY_TIMER: TimerKind = TimerKind::named("apply retry");
pub(crate) const RETRY_TIMERS: &[TimerKind] = &[JOIN_RETRY_TIMER, APPLY_RETRY_TIMER];

crate::config! {
    /// The settings of a log consumer.
    pub struct LogConsumerConfig {
        /// The point at which offsets are committed. With before-processing, a crash can skip records.
        commits: CommitPolicy = CommitPolicy::After;
        /// The maximum number of records per fetch.
        most: u32 = 8, in 1, 1000;
        /// The processing time per record.
        work: Micros = Micros::ms(100), in 0, 60;
        /// The delay before fetching again when all assigned partitions are empty.
        poll: Micros = Micros::ms(100), in 0.001, 60;
        /// The time between heartbeats to the group coordinator.
        heartbeat: Micros = Micros::ms(500), in 0.01, 60;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer(pub(super) ConsumerTimer);

/// Hosts a [`Consumer`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct LogConsumer {
    pub(super) protocol: Consumer,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, LogConsumer>,
) -> PortAdapter<'c, 'a, LogConsumer, LogMessage, ConsumerTimer, ()> {
    PortAdapter { cx, message: Message::Log, timer: Timer, write: |()| () }
}

fn protocol_config(config: &LogConsumerConfig) -> ConsumerOptions {
    let LogConsumerConfig { commits, most: max_records, work, poll, heartbeat } = *config;
    ConsumerOptions { commits, most: max_records, work, poll, heartbeat }
}

fn brokers(cx: &Context<LogConsumer>) -> Vec<NodeId> {
    cx.peers_of(super::broker::LogBroker::KIND).collect()
}

impl LogConsumer {
    fn emit_events(&mut self, cx: &mut Context<Self>) {
        for event in std::mem::take(&mut self.protocol.told) {
            cx.measure("records done", 1);
            cx.emit(Event::Log(event));
        }
    }

    fn perform(&mut self, cx: &mut Context<Self>, action: Option<Action>) {
        if let Some(Action::Apply(item)) = action {
            match cx.peers_of(crate::systems::queue::Ledger::KIND).next() {
                Some(ledger) => cx.send(ledger, QueueMessage::Apply { item }.into()),
                None => self.on_applied(cx, item),
            }
        }
        self.emit_events(cx);
    }

    fn on_applied(&mut self, cx: &mut Context<Self>, item: ItemId) {
        let (brokers, config) = (brokers(cx), protocol_config(cx.config()));
        if let Some(coordinator) = brokers.first().copied() {
            let routing = (coordinator, |partition: u32| leader(&brokers, partition));
            self.protocol.applied(&mut port(cx), &config, routing, item);
        }
        self.emit_events(cx);
    }
}

impl Component for LogConsumer {
    type Message = Message;
    type Config = LogConsumerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut consumer = Consumer::default();
        if let Some(coordinator) = brokers(cx).first().copied() {
            consumer.join(&mut port(cx), coordinator);
        }
        LogConsumer { protocol: consumer }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Log(message) => {
                let (brokers, config) = (brokers(cx), protocol_config(cx.config()));
                let Some(coordinator) = brokers.first().copied() else { return };
                let routing = (coordinator, |partition: u32| leader(&brokers, partition));
                let action = self.protocol.on_message(&mut port(cx), &config, routing, &message);
                self.perform(cx, action);
            }
            Message::Queue(QueueMessage::Applied { item }) => self.on_applied(cx, item),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer(timer): Timer) {
        let (brokers, config) = (brokers(cx), protocol_config(cx.config()));
        let Some(coordinator) = brokers.first().copied() else { return };
        let routing = (coordinator, |partition: u32| leader(&brokers, partition));
        let action = self.protocol.on_timer(&mut port(cx), &config, routing, timer);
        self.perform(cx, action);
    }

    fn look(&self, _: &LogConsumerConfig) -> Appearance {
        let consumer = &self.protocol;
        let mut lines = vec![("processed", consumer.done.to_string())];
        lines.extend(consumer.generation.map(|generation| ("generation", generation.to_string())));
        for (partition, offset) in consumer.places.iter().take(12) {
            let lag = consumer.behind.get(partition).copied().unwrap_or(0);
            lines.push(("assigned", tr!("partition {partition}, offset {offset}, lag {lag}")));
        }
        lines.extend(consumer.current_record().map(|(_, _, entry)| ("processing", label(entry.item))));
        if consumer.skipped > 0 {
            lines.push(("expired unread", consumer.skipped.to_string()));
        }
        let role = match () {
            () if consumer.generation.is_none() => "joins",
            () if consumer.places.is_empty() => "idle",
            () => "reads",
        };
        Appearance { role: role.into(), ready: consumer.generation.is_some(), lines, ..Appearance::default() }
    }

    fn timer_name(Timer(timer): &Timer) -> &'static str {
        match timer {
            ConsumerTimer::Join => JOIN_RETRY_TIMER.name,
            ConsumerTimer::Poll => "poll",
            ConsumerTimer::Worked => "processing",
            ConsumerTimer::Unconfirmed => APPLY_RETRY_TIMER.name,
            ConsumerTimer::Heartbeat => "heartbeat",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }

    fn carries(&self, item: ItemId) -> bool {
        self.protocol.current_record().is_some_and(|(_, _, entry)| entry.item == item)
    }
}

impl ComponentKind for LogConsumer {
    const KIND: &'static str = "log-consumer";
    const TITLE: &'static str = "Log consumer";
    const ABOUT: &'static str =
        "Joins a consumer group, processes the records of its assigned partitions and commits their offsets.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["log-broker", "ledger"];
    const METRICS: &'static [Metric] = &[Metric::count("records done")];
    const EVENTS: &'static [&'static str] = &["record-done"];
    const ROLES: Option<&'static [&'static str]> = Some(&["joins", "idle", "reads"]);
}
