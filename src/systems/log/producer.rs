//! The producer component. It sends each record to its key's partition, with one record in flight per partition, and
//! retries until the broker acknowledges it.
//!
//! Unsent records are held in memory and lost in a crash. None of them has been acknowledged.

use std::collections::VecDeque;

use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Item, Look, Micros, NodeId, Table, Work};
use crate::systems::queue::protocol::label;

use super::protocol::{Entry, Message as Log, leader, partition_of};

/// The maximum number of records queued per partition. Further ones are dropped.
const MAX_WAITING: usize = 1_000;

crate::config! {
    /// The settings of a log producer.
    pub struct LogProducerConfig {
        /// The mean number of records produced per second.
        rate: f64 = 5.0, in 0.0, 500.0, "1/s";
        /// The number of distinct record keys.
        keys: u32 = 60, in 1, 1000000, "";
        /// Sequence numbers that let brokers discard retried records. When off, a retry can append a duplicate.
        idempotent: bool = true, in 0, 0, "";
        /// The time to wait for a broker's reply before retrying.
        patience: Micros = Micros::ms(300), in 0.01, 60, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Make,
    /// Retries the request for the partition count.
    Ask,
    /// Retries the unacknowledged record of this partition.
    Again(u32),
}

#[derive(Clone, Debug, Hash)]
pub struct LogProducer {
    partitions: u32,
    waiting: Table<u32, VecDeque<Entry>>,
    /// The last sequence number. It starts at the boot time in milliseconds, so later incarnations use higher numbers.
    number: u64,
    made: u64,
    accepted: u64,
    again: u64,
    dropped: u64,
}

fn brokers(cx: &Context<LogProducer>) -> Vec<NodeId> {
    cx.peers_of(super::broker::LogBroker::KIND).collect()
}

impl LogProducer {
    fn next(cx: &mut Context<Self>) {
        let gap = -libm::log(1.0 - cx.load_rng().unit());
        let rate = cx.config().rate;
        if rate > 0.0 {
            cx.set(Timer::Make, Micros::from_f64(gap * 1e6 / rate));
        } else {
            cx.cancel(&Timer::Make);
        }
    }

    fn ask(cx: &mut Context<Self>) {
        if let Some(broker) = brokers(cx).first() {
            cx.send(*broker, Log::Metadata.into());
        }
        cx.set(Timer::Ask, cx.config().patience);
    }

    fn send(&self, cx: &mut Context<Self>, partition: u32) {
        let Some(entry) = self.waiting.get(&partition).and_then(VecDeque::front).copied() else { return };
        if let Some(broker) = leader(&brokers(cx), partition) {
            cx.send(broker, Log::Produce { partition, entry, sequenced: cx.config().idempotent }.into());
        }
        cx.set(Timer::Again(partition), cx.config().patience);
    }

    fn make(&mut self, cx: &mut Context<Self>) {
        let keys = u64::from(cx.config().keys);
        let key = cx.load_rng().below(keys);
        self.number += 1;
        self.made += 1;
        cx.measure("records made", 1);
        let item: Item = u64::from(cx.id().0) << 32 | self.number & 0xffff_ffff;
        let partition = partition_of(key, self.partitions);
        let waiting = self.waiting.or_default(partition);
        if waiting.len() >= MAX_WAITING {
            self.dropped += 1;
            return cx.measure("records dropped", 1);
        }
        waiting.push_back(Entry { item, key });
        if waiting.len() == 1 {
            self.send(cx, partition);
        }
    }

    fn produced(&mut self, cx: &mut Context<Self>, item: Item) {
        let of = self.waiting.iter().find(|(_, waiting)| waiting.front().is_some_and(|entry| entry.item == item));
        let Some(partition) = of.map(|(partition, _)| *partition) else { return };
        if let Some(waiting) = self.waiting.get_mut(&partition) {
            waiting.pop_front();
        }
        self.accepted += 1;
        cx.cancel(&Timer::Again(partition));
        self.send(cx, partition);
    }
}

impl Component for LogProducer {
    type Message = Message;
    type Config = LogProducerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        LogProducer::ask(cx);
        let number = cx.now().0 / 1_000;
        LogProducer { partitions: 0, waiting: Table::new(), number, made: 0, accepted: 0, again: 0, dropped: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Log(Log::Partitions { count }) => {
                if self.partitions == 0 {
                    self.partitions = count;
                    cx.cancel(&Timer::Ask);
                    LogProducer::next(cx);
                }
            }
            Message::Log(Log::Produced { item, .. }) => self.produced(cx, item),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Ask => LogProducer::ask(cx),
            Timer::Make => {
                self.make(cx);
                LogProducer::next(cx);
            }
            Timer::Again(partition) => {
                self.again += 1;
                cx.measure("produced again", 1);
                self.send(cx, partition);
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if self.partitions > 0 {
            LogProducer::next(cx);
        }
    }

    fn look(&self, _: &LogProducerConfig) -> Look {
        let waits: usize = self.waiting.values().map(VecDeque::len).sum();
        let next = self.waiting.values().find_map(VecDeque::front).map(|entry| label(entry.item));
        let mut lines = vec![
            ("produced", self.made.to_string()),
            ("accepted", self.accepted.to_string()),
            ("unacknowledged", waits.to_string()),
            ("retries", self.again.to_string()),
            ("dropped", self.dropped.to_string()),
        ];
        lines.extend(next.map(|next| ("next", next)));
        Look { role: "produces".into(), ready: self.partitions > 0, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Make => "next record",
            Timer::Ask => "metadata retry",
            Timer::Again(_) => "produce retry",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for LogProducer {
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
