//! The broker component of a [log](super::protocol). It stores partitions and may also coordinate the consumer group.

use std::collections::VecDeque;

use crate::model::{ComponentKind, Event, Family, FixedSetting, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Machine, Micros, NodeId, PortAdapter, Time, Work};

use super::protocol::broker::{BrokerDisk, PartitionStore, Timer as BrokerTimer, Write};
use super::protocol::group::{CoordinatorConfig, GroupCoordinator};
use super::protocol::{LogEvent, MAX_PARTITIONS, Message as LogMessage};

/// The interval at which the broker measures consumer lag and deletes expired records.
const SAMPLE_INTERVAL: Micros = Micros::ms(500);
/// The maximum number of end-offset samples kept for enforcing retention.
const MAX_OFFSET_SAMPLES: usize = 8_192;

crate::config! {
    /// The settings of a log broker.
    pub struct LogBrokerConfig {
        /// The total number of partitions across all brokers.
        partitions: u32 = 6, in 1, 64;
        /// The time for which records are kept, whether or not they were consumed. 0 s means forever.
        keeps: Micros = Micros::secs(60), in 0, 86400;
        /// The time without a heartbeat after which a consumer is removed from the group.
        session: Micros = Micros::ms(2_000), in 0.1, 600;
        /// The maximum time that a rebalance waits for consumers to rejoin. An empty group waits at most 3 s.
        gather: Micros = Micros::ms(1_000), in 0.05, 600;
        /// Rejection of offset commits from older generations. Turning it off is an injected bug.
        fence: bool = true;
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] =
    &[FixedSetting::permanent("partitions", "it determines the partition of each key")];

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Log(BrokerTimer),
    /// Measures lag and enforces retention.
    Sample,
}

#[derive(Clone, Debug, Hash)]
pub struct LogBroker {
    partitions: PartitionStore,
    pub(super) coordinator: GroupCoordinator,
    /// Timestamped samples of each partition's end offset.
    end_offset_samples: VecDeque<(Time, Vec<(u32, u64)>)>,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, LogBroker>) -> PortAdapter<'c, 'a, LogBroker, LogMessage, BrokerTimer, Write> {
    PortAdapter { cx, message: Message::Log, timer: Timer::Log, write: |write| write }
}

fn protocol_config(config: &LogBrokerConfig) -> CoordinatorConfig {
    let LogBrokerConfig { partitions, session, gather, fence, .. } = *config;
    CoordinatorConfig { partitions, session, gather, fence }
}

impl LogBroker {
    fn emit_events(&mut self, cx: &mut Context<Self>) {
        let events =
            std::mem::take(&mut self.partitions.told).into_iter().chain(std::mem::take(&mut self.coordinator.told));
        for event in events {
            match event {
                LogEvent::Accepted { .. } => cx.measure("records accepted", 1),
                LogEvent::Formed { .. } => cx.measure("rebalances", 1),
                _ => {}
            }
            cx.emit(Event::Log(event));
        }
    }

    fn on_sample_timer(&mut self, cx: &mut Context<Self>) {
        let end_offsets: Vec<(u32, u64)> = self
            .partitions
            .stored
            .partitions
            .keys()
            .map(|partition| (*partition, self.partitions.end(*partition)))
            .collect();
        for (partition, end) in &end_offsets {
            let fetched = self.partitions.fetched.get(partition).copied().unwrap_or(0);
            cx.measure("lag, in records", end.saturating_sub(fetched));
        }
        let (now, retention) = (cx.now(), cx.config().keeps);
        if self.end_offset_samples.len() >= MAX_OFFSET_SAMPLES {
            self.end_offset_samples.pop_front();
        }
        self.end_offset_samples.push_back((now, end_offsets));
        while retention.0 > 0 && self.end_offset_samples.front().is_some_and(|(at, _)| now.since(*at) >= retention) {
            for (partition, start) in
                self.end_offset_samples.pop_front().map(|(_, end_offsets)| end_offsets).unwrap_or_default()
            {
                self.partitions.trim(&mut port(cx), partition, start);
            }
        }
        cx.set(Timer::Sample, SAMPLE_INTERVAL);
        self.emit_events(cx);
    }
}

impl Component for LogBroker {
    type Message = Message;
    type Config = LogBrokerConfig;
    type Disk = BrokerDisk;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &BrokerDisk) -> Self {
        cx.set(Timer::Sample, SAMPLE_INTERVAL);
        LogBroker {
            partitions: PartitionStore::boot(disk),
            coordinator: GroupCoordinator::default(),
            end_offset_samples: VecDeque::new(),
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let message = match message {
            Message::Log(message) => message,
            other => return crate::common::log_unexpected_message(cx, from, &other),
        };
        match message {
            LogMessage::Metadata => {
                let count = cx.config().partitions.min(MAX_PARTITIONS);
                cx.send(from, LogMessage::Partitions { count }.into());
            }
            LogMessage::Produce { partition, entry, sequenced: idempotent } => {
                self.partitions.produce(&mut port(cx), from, partition, entry, idempotent);
            }
            LogMessage::Fetch { partition, offset, most: max_records } => {
                self.partitions.fetch(&mut port(cx), from, partition, offset, max_records);
            }
            other => {
                let config = protocol_config(cx.config());
                self.coordinator.on_message(&mut port(cx), &config, &mut self.partitions.stored, from, &other);
            }
        }
        self.emit_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Log(BrokerTimer::Appended(partition, offset, entry, from)) => {
                self.partitions.appended(&mut port(cx), partition, offset, entry, from);
            }
            Timer::Log(timer) => {
                let config = protocol_config(cx.config());
                self.coordinator.on_timer(&mut port(cx), &config, &mut self.partitions.stored, timer);
            }
            Timer::Sample => return self.on_sample_timer(cx),
        }
        self.emit_events(cx);
    }

    fn look(&self, _: &LogBrokerConfig) -> Appearance {
        let mut lines = Vec::new();
        if !self.coordinator.is_empty() {
            lines.push((
                "group",
                tr_count!(
                    self.coordinator.len(),
                    "{} consumer, generation {}",
                    "{} consumers, generation {}",
                    self.partitions.stored.generation
                ),
            ));
        }
        lines.push(("duplicates ignored", self.partitions.known.to_string()));
        for (partition, log) in self.partitions.stored.partitions.iter().take(12) {
            let fetched = self.partitions.fetched.get(partition).copied().unwrap_or(0);
            lines.push(("partition", tr!("{partition}: offsets {} to {}, fetched to {fetched}", log.start, log.end())));
        }
        let role = match () {
            () if self.coordinator.is_empty() => "keeps",
            () if self.coordinator.is_rebalancing() => "deals out",
            () => "coordinates",
        };
        Appearance { role: role.into(), star: !self.coordinator.is_empty(), ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Log(BrokerTimer::Appended(..)) => "record write",
            Timer::Log(BrokerTimer::Committed(..)) => "offset write",
            Timer::Log(BrokerTimer::Look) => "session check",
            Timer::Log(BrokerTimer::Gathered) => "rebalance timeout",
            Timer::Log(BrokerTimer::Formed) => "generation write",
            Timer::Sample => "lag and retention check",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Log(LogMessage::Produce { .. } | LogMessage::Fetch { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn carries(&self, item: crate::sim::ItemId) -> bool {
        crate::sim::Disk::carries(&self.partitions.stored, item)
    }
}

impl ComponentKind for LogBroker {
    const KIND: &'static str = "log-broker";
    const TITLE: &'static str = "Log broker";
    const ABOUT: &'static str = "Stores log partitions on disk and assigns them to the members of a consumer group.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["log-producer", "log-consumer"];
    const METRICS: &'static [Metric] =
        &[Metric::count("records accepted"), Metric::count("rebalances"), Metric::amount("lag, in records", "records")];
    const EVENTS: &'static [&'static str] = &["record-accepted", "offset-committed", "group-formed", "records-expired"];
    const ROLES: Option<&'static [&'static str]> = Some(&["keeps", "deals out", "coordinates"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
