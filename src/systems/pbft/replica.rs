//! A [PBFT](super::protocol) replica component: executes client requests in an agreed order despite Byzantine replicas.
//!
//! The replicas linked together in the first second of a run form the group. A replica added later stands by.

use crate::common::{BOOTSTRAP_DEADLINE, health};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{
    Appearance, CompactSort, Component, Context, Dist, LogCell, Machine, MemoryUsage, Micros, NodeId, PortAdapter, Work,
};

use super::protocol::{
    ByzantineBehavior, InjectedBug, Message as Pbft, Output, PbftConfig, Replica, Store, Timer as ReplicaTimer, Write,
};

const RETRANSMIT_TIMER: TimerKind = TimerKind::named("retransmit");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRANSMIT_TIMER];

/// Number of recent sequence numbers that the inspector shows.
const DISPLAYED_SLOTS: usize = 6;

crate::config! {
    /// Settings of a PBFT replica.
    pub struct PbftReplicaConfig {
        /// Number of Byzantine replicas to tolerate. The group needs at least 3f + 1 replicas.
        f: u32 = 1, in 0, 20;
        /// Number of requests between checkpoints. The high watermark is two intervals above the low watermark.
        checkpoint: u32 = 8, in 1, 1000;
        /// Time that a backup waits for a request to execute before it starts a view change.
        patience: Micros = Micros::ms(1500), in 0.01, 600.0;
        /// Byzantine behavior of this replica.
        lies: ByzantineBehavior = ByzantineBehavior::None;
        /// Injected bug that weakens the protocol.
        mistake: InjectedBug = InjectedBug::None;
    }
}

/// A PBFT replica.
#[derive(Clone, Debug, Hash)]
pub struct PbftReplica {
    pub(super) replica: Replica,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, PbftReplica>) -> PortAdapter<'c, 'a, PbftReplica, Pbft, ReplicaTimer, Write> {
    PortAdapter { cx, message: Message::Pbft, timer: |timer| timer, write: |write| write }
}

pub(super) fn protocol_config(config: &PbftReplicaConfig) -> PbftConfig {
    let PbftReplicaConfig { f, checkpoint, patience, lies, mistake } = *config;
    PbftConfig { f, checkpoint: u64::from(checkpoint), patience, lies, mistake }
}

impl PbftReplica {
    fn flush_outputs(&mut self, cx: &mut Context<Self>) {
        for output in self.replica.take_outputs() {
            match output {
                Output::Told(event) => {
                    match event.name() {
                        "executed" => cx.measure("executed", 1),
                        "changes-view" => cx.measure("view changes", 1),
                        _ => {}
                    }
                    cx.emit(Event::Pbft(event));
                }
                Output::Sent("PRE-PREPARE") => cx.measure("pre-prepares", 1),
                Output::Sent("PREPARE") => cx.measure("prepares", 1),
                Output::Sent("COMMIT") => cx.measure("commits", 1),
                Output::Sent(_) => {}
            }
        }
    }
}

impl Component for PbftReplica {
    type Message = Message;
    type Config = PbftReplicaConfig;
    type Disk = Store;
    type Timer = ReplicaTimer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let mut founders: Vec<NodeId> = Vec::new();
        if cx.now() < BOOTSTRAP_DEADLINE {
            founders.extend(cx.peers_of(PbftReplica::KIND).chain([cx.id()]));
            founders.compact_sort();
        }
        let config = protocol_config(cx.config());
        let mut replica = PbftReplica { replica: Replica::boot(&mut port(cx), disk, &founders, &config) };
        replica.flush_outputs(cx);
        replica
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = protocol_config(cx.config());
        match message {
            Message::Pbft(message) => self.replica.on_message(&mut port(cx), &config, from, message),
            Message::Health(health::Message::Ping { round }) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            other => return crate::common::log_unexpected_message(cx, from, &other),
        }
        self.flush_outputs(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: ReplicaTimer) {
        let config = protocol_config(cx.config());
        self.replica.on_timer(&mut port(cx), &config, timer);
        self.flush_outputs(cx);
    }

    fn look(&self, config: &PbftReplicaConfig) -> Appearance {
        let state = self.replica.persistent_state();
        let role = match config.lies {
            _ if state.replicas.is_empty() => "stands by",
            _ if state.changing => "changes view",
            ByzantineBehavior::None if self.replica.is_primary() => "primary",
            ByzantineBehavior::None => "backup",
            _ if self.replica.is_primary() => "faulty primary",
            _ => "faulty",
        };
        let (low, high) = (state.stable.seq, state.stable.seq + 2 * u64::from(config.checkpoint));
        let lines = vec![
            ("view", state.view.to_string()),
            ("primary", self.replica.primary().map_or("none".to_owned(), |node| node.to_string())),
            ("executed up to", state.executed.to_string()),
            ("watermarks", tr!("low {low}, high {high}")),
            ("keys", state.machine.keys().to_string()),
            ("pending requests", self.replica.pending_requests().to_string()),
        ];
        let cells = state.slots.iter().filter_map(|(seq, slot)| {
            let (_, value, _) = slot.proposal.as_ref()?;
            Some(LogCell { text: tr!("{seq} {}", value.short_label()), settled: *seq <= state.executed })
        });
        let mut log: Vec<LogCell> = cells.collect();
        log.drain(..log.len().saturating_sub(DISPLAYED_SLOTS));
        let star = self.replica.is_primary();
        Appearance { role: role.into(), star, ready: !state.replicas.is_empty() && !state.changing, lines, log }
    }

    fn timer_name(timer: &ReplicaTimer) -> &'static str {
        match timer {
            ReplicaTimer::Patience => "view change timeout",
            ReplicaTimer::Again => RETRANSMIT_TIMER.name,
            ReplicaTimer::Kept => "disk write",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Pbft(Pbft::Request { .. } | Pbft::PrePrepare { .. } | Pbft::State { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn weigh(&self, disk: &Store, usage: &mut MemoryUsage) {
        self.replica.add_memory_usage(usage);
        disk.0.add_memory_usage(usage);
    }
}

impl ComponentKind for PbftReplica {
    const KIND: &'static str = "pbft-replica";
    const TITLE: &'static str = "PBFT replica";
    const ABOUT: &'static str =
        "Orders and executes client requests with PBFT. A group of 3f + 1 replicas tolerates f Byzantine faults.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["pbft-client", "pbft-replica"];
    const METRICS: &'static [Metric] = &[
        Metric::count("executed"),
        Metric::count("view changes"),
        Metric::count("pre-prepares"),
        Metric::count("prepares"),
        Metric::count("commits"),
    ];
    const EVENTS: &'static [&'static str] =
        &["prepared", "executed", "stable-checkpoint", "fetched", "changes-view", "enters-view"];
    const ROLES: Option<&'static [&'static str]> =
        Some(&["stands by", "changes view", "primary", "backup", "faulty primary", "faulty"]);
    fn machine() -> Machine {
        // The paper's replicas do not wait for disks.
        Machine { disk: Dist::Constant(Micros::ZERO), ..crate::common::store_machine() }
    }
}
