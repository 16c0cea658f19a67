//! The producer component. It sends each record to its key's partition, with one record in flight per partition, and
//! retries until the broker acknowledges it.
//!
//! Unsent records are held in memory and lost in a crash. None of them has been acknowledged.

use std::collections::VecDeque;

use crate::model::{ComponentKind, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, ItemId, Micros, NodeId, SortedMap, Work};
use crate::systems::queue::protocol::label;

use super::protocol::{LogRecord, Message as LogMessage, leader, partition_of};

const METADATA_RETRY_TIMER: TimerKind = TimerKind::named("metadata retry");
const PRODUCE_RETRY_TIMER: TimerKind = TimerKind::named("produce retry");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[METADATA_RETRY_TIMER, PRODUCE_RETRY_TIMER];

/// The maximum number of records queued per partition. Further ones are dropped.
const MAX_QUEUED: usize = 1_000;

crate::config! {
    /// The settings of a log producer.
    pub struct LogProducerConfig {
        /// The mean number of records produced per second.
        rate: f64 = 5.0, in 0.0, 500.0, "1/s";
        /// The number of distinct record keys.
        keys: u32 = 60, in 1, 1000000;
        /// Sequence numbers that let brokers discard retried records. When off, a retry can append a duplicate.
        idempotent: bool = true;
        /// The time to wait for a broker's reply before retrying.
        patience: Micros = Micros::ms(300), in 0.01, 60;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    NextRecord,
    RetryMetadata,
    /// Retries the unacknowledged record of this partition.
    RetryProduce(u32),
}

#[derive(Clone, Debug, Hash)]
pub struct LogProducer {
    partition_count: u32,
    queues: SortedMap<u32, VecDeque<LogRecord>>,
    /// The last sequence number. It starts at the boot time in milliseconds, so later incarnations use higher numbers.
    seq: u64,
    produced: u64,
    accepted: u64,
    retries: u64,
    dropped: u64,
}

fn brokers(cx: &Context<LogProducer>) -> Vec<NodeId> {
    cx.peers_of(super::broker::LogBroker::KIND).collect()
}

impl LogProducer {
    fn schedule_record(cx: &mut Context<Self>) {
        let gap = -libm::log(1.0 - cx.load_rng().unit());
        let rate = cx.config().rate;
        if rate > 0.0 {
            cx.set(Timer::NextRecord, Micros::from_f64(gap * 1e6 / rate));
        } else {
            cx.cancel(&Timer::NextRecord);
        }
    }

    fn request_metadata(cx: &mut Context<Self>) {
        if let Some(broker) = brokers(cx).first() {
            cx.send(*broker, LogMessage::Metadata.into());
        }
        cx.set(Timer::RetryMetadata, cx.config().patience);
    }

    fn send_next(&self, cx: &mut Context<Self>, partition: u32) {
        let Some(entry) = self.queues.get(&partition).and_then(VecDeque::front).copied() else { return };
        if let Some(broker) = leader(&brokers(cx), partition) {
            cx.send(broker, LogMessage::Produce { partition, entry, sequenced: cx.config().idempotent }.into());
        }
        cx.set(Timer::RetryProduce(partition), cx.config().patience);
    }

    fn generate_record(&mut self, cx: &mut Context<Self>) {
        let keys = u64::from(cx.config().keys);
        let key = cx.load_rng().below(keys);
        self.seq += 1;
        self.produced += 1;
        cx.measure("records made", 1);
        let item: ItemId = u64::from(cx.id().0) << 32 | self.seq & 0xffff_ffff;
        let partition = partition_of(key, self.partition_count);
        let queue = self.queues.or_default(partition);
        if queue.len() >= MAX_QUEUED {
            self.dropped += 1;
            return cx.measure("records dropped", 1);
        }
        queue.push_back(LogRecord { item, key });
        if queue.len() == 1 {
            self.send_next(cx, partition);
        }
    }

    fn on_produced(&mut self, cx: &mut Context<Self>, item: ItemId) {
        let acked = self.queues.iter().find(|(_, queue)| queue.front().is_some_and(|entry| entry.item == item));
        let Some(partition) = acked.map(|(partition, _)| *partition) else { return };
        if let Some(queue) = self.queues.get_mut(&partition) {
            queue.pop_front();
        }
        self.accepted += 1;
        cx.cancel(&Timer::RetryProduce(partition));
        self.send_next(cx, partition);
    }
}

impl Component for LogProducer {
    type Message = Message;
    type Config = LogProducerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        LogProducer::request_metadata(cx);
        let seq = cx.true_now().0 / 1_000;
        LogProducer {
            partition_count: 0,
            queues: SortedMap::new(),
            seq,
            produced: 0,
            accepted: 0,
            retries: 0,
            dropped: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Log(LogMessage::Partitions { count }) => {
                if self.partition_count == 0 {
                    self.partition_count = count;
                    cx.cancel(&Timer::RetryMetadata);
                    LogProducer::schedule_record(cx);
                }
            }
            Message::Log(LogMessage::Produced { item, .. }) => self.on_produced(cx, item),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::RetryMetadata => LogProducer::request_metadata(cx),
            Timer::NextRecord => {
                self.generate_record(cx);
                LogProducer::schedule_record(cx);
            }
            Timer::RetryProduce(partition) => {
                self.retries += 1;
                cx.measure("produced again", 1);
                self.send_next(cx, partition);
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if self.partition_count > 0 {
            LogProducer::schedule_record(cx);
        }
    }

    fn look(&self, _: &LogProducerConfig) -> Appearance {
        let unacked: usize = self.queues.values().map(VecDeque::len).sum();
        let next = self.queues.values().find_map(VecDeque::front).map(|entry| label(entry.item));
        let mut lines = vec![
            ("produced", self.produced.to_string()),
            ("accepted", self.accepted.to_string()),
            ("unacknowledged", unacked.to_string()),
            ("retries", self.retries.to_string()),
            ("dropped", self.dropped.to_string()),
        ];
        lines.extend(next.map(|next| ("next", next)));
        Appearance { role: "produces".into(), ready: self.partition_count > 0, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::NextRecord => "next record",
            Timer::RetryMetadata => METADATA_RETRY_TIMER.name,
            Timer::RetryProduce(_) => PRODUCE_RETRY_TIMER.name,
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for LogProducer {
    const KIND: &'static str = "log-producer";
    const TITLE: &'static str = "Producer";
    const ABOUT: &'static str =
        "Appends each record to the partition for its key and retries until the broker acknowledges it.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["log-broker"];
    const METRICS: &'static [Metric] =
        &[Metric::count("records made"), Metric::count("records dropped"), Metric::count("produced again")];
    const ROLES: Option<&'static [&'static str]> = Some(&["produces"]);
}
