//! A [Paxos](super::protocol) node component: proposer, acceptor and learner for a log of key-value commands.
//!
//! The nodes linked together in the first second of a run are the acceptors. A node added later is only a learner.

use crate::common::{BOOTSTRAP_DEADLINE, health, kv};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{
    Appearance, CompactSort, Component, Context, LogCell, Machine, MemoryUsage, Micros, NodeId, PortAdapter, Work,
};

use super::protocol::{
    InjectedBug, Message as Paxos, Output, PaxosConfig, Phase, ProposerMode, Server, Store, Timer as ServerTimer, Write,
};

const RETRY_TIMER: TimerKind = TimerKind::named("retry");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRY_TIMER];

crate::config! {
    /// Settings of a Paxos node.
    pub struct PaxosNodeConfig {
        /// Nodes that propose values: every node (basic Paxos) or only the leader (Multi-Paxos).
        proposes: ProposerMode = ProposerMode::One;
        /// Interval between this node's heartbeats.
        beat: Micros = Micros::ms(100), in 0.01, 60.0;
        /// Time without a heartbeat after which a node is suspected and the next node takes over as leader.
        patience: Micros = Micros::ms(400), in 0.02, 60.0;
        /// Maximum random delay before a rejected proposer retries with a higher ballot. 0 retries immediately.
        backoff: Micros = Micros::ms(200), in 0.0, 10.0;
        /// Time that a proposer waits for replies before it retransmits Prepare or Accept.
        timeout: Micros = Micros::ms(300), in 0.01, 60.0;
        /// Injected bug that disables one of the safety rules of Paxos.
        mistake: InjectedBug = InjectedBug::None;
    }
}

/// A Paxos node.
#[derive(Clone, Debug, Hash)]
pub struct PaxosNode {
    pub(super) server: Server,
    ballots_started: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, PaxosNode>) -> PortAdapter<'c, 'a, PaxosNode, Paxos, ServerTimer, Write> {
    PortAdapter { cx, message: Message::Paxos, timer: |timer| timer, write: |write| write }
}

pub(super) fn protocol_config(config: &PaxosNodeConfig) -> PaxosConfig {
    let PaxosNodeConfig { proposes, beat, patience, backoff, timeout, mistake } = *config;
    PaxosConfig { proposes, beat, patience, backoff, timeout, mistake }
}

impl PaxosNode {
    fn flush_outputs(&mut self, cx: &mut Context<Self>) {
        for output in self.server.take_outputs() {
            match output {
                Output::Answer(client, reply) => {
                    if matches!(reply, kv::Message::Unable { .. }) {
                        cx.measure("unavailable", 1);
                    }
                    cx.send(client, reply.into());
                }
                Output::Told(event) => cx.emit(Event::Paxos(event)),
                Output::Began => {
                    self.ballots_started += 1;
                    cx.measure("ballots", 1);
                }
                Output::Chose => cx.measure("values chosen", 1),
            }
        }
    }
}

impl Component for PaxosNode {
    type Message = Message;
    type Config = PaxosNodeConfig;
    type Disk = Store;
    type Timer = ServerTimer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let mut founders: Vec<NodeId> = Vec::new();
        if cx.now() < BOOTSTRAP_DEADLINE {
            founders.extend(cx.peers_of(PaxosNode::KIND).chain([cx.id()]));
            founders.compact_sort();
        }
        let config = protocol_config(cx.config());
        let mut node = PaxosNode { server: Server::boot(&mut port(cx), disk, &founders, &config), ballots_started: 0 };
        node.flush_outputs(cx);
        node
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = protocol_config(cx.config());
        match message {
            Message::Paxos(message) => self.server.on_message(&mut port(cx), &config, from, message),
            Message::Kv(kv::Message::Ask { number, key, op }) => {
                self.server.on_client_request(&mut port(cx), &config, from, number, key, op);
            }
            Message::Health(health::Message::Ping { round }) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            other => return crate::common::log_unexpected_message(cx, from, &other),
        }
        self.flush_outputs(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: ServerTimer) {
        let (config, peers): (_, Vec<NodeId>) = (protocol_config(cx.config()), cx.peers_of(PaxosNode::KIND).collect());
        self.server.on_timer(&mut port(cx), &config, timer, &peers);
        self.flush_outputs(cx);
    }

    fn look(&self, config: &PaxosNodeConfig) -> Appearance {
        let server = &self.server;
        let (promised, last_learned) = server.promised();
        let (queued, in_flight) = server.pending_counts();
        let is_multi_paxos = config.proposes == ProposerMode::One;
        let (role, star) = match server.phase() {
            _ if server.acceptors().is_empty() => ("learner", false),
            Phase::Idle => ("acceptor", false),
            Phase::Resting => ("gives way", false),
            Phase::Beginning(_) | Phase::Preparing { .. } => ("prepares", false),
            Phase::Proposing(_) if is_multi_paxos => ("distinguished proposer", true),
            Phase::Proposing(_) => ("proposes", true),
        };
        let mut lines = vec![
            ("promised ballot", promised.to_string()),
            ("learned up to instance", last_learned.to_string()),
            ("keys", server.machine().keys().to_string()),
            ("acceptors", server.acceptors().len().to_string()),
            ("ballots started", self.ballots_started.to_string()),
            ("requests", tr!("{queued} queued, {in_flight} proposed")),
        ];
        if let Phase::Preparing { ballot, promised, .. } = server.phase() {
            lines.push(("promises received", tr!("{} for ballot {ballot}", promised.len())));
        }
        let chosen = server.recent().iter().map(|(instance, value)| (tr!("{instance} {}", value.short_label()), true));
        let accepted = server
            .accepted()
            .iter()
            .map(|(instance, (ballot, value))| (tr!("{instance} {} by {}", value.short_label(), ballot.round), false));
        let log = chosen.chain(accepted).map(|(text, settled)| LogCell { text, settled }).collect();
        Appearance { role: role.into(), star, ready: !server.acceptors().is_empty(), lines, log }
    }

    fn timer_name(timer: &ServerTimer) -> &'static str {
        match timer {
            ServerTimer::Begun(_) | ServerTimer::Promised(..) => "promise written",
            ServerTimer::Accepted(..) => "acceptance written",
            ServerTimer::Beat => "heartbeat",
            ServerTimer::Again => RETRY_TIMER.name,
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Kv(_)
            | Message::Paxos(Paxos::Prepare { .. } | Paxos::Accept { .. } | Paxos::Everything { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn weigh(&self, disk: &Store, usage: &mut MemoryUsage) {
        self.server.add_memory_usage(usage);
        disk.machine.add_memory_usage(usage);
    }
}

impl ComponentKind for PaxosNode {
    const KIND: &'static str = "paxos-node";
    const TITLE: &'static str = "Paxos node";
    const ABOUT: &'static str =
        "Acts as proposer, acceptor and learner to agree on a log of key-value commands with the other nodes.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["kv-client", "paxos-node"];
    const METRICS: &'static [Metric] =
        &[Metric::count("unavailable"), Metric::count("ballots"), Metric::count("values chosen")];
    const EVENTS: &'static [&'static str] = &["founded", "promised", "proposed", "agreed", "chosen"];
    const ROLES: Option<&'static [&'static str]> =
        Some(&["learner", "acceptor", "gives way", "prepares", "distinguished proposer", "proposes"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
