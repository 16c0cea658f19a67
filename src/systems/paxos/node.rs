//! A [Paxos](super::protocol) node component: proposer, acceptor and learner for a log of key-value commands.
//!
//! The nodes linked together in the first second of a run are the acceptors. A node added later is only a learner.

use crate::common::{FOUNDING, health, kv};
use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Cell, Component, Context, Lift, Look, Machine, Micros, NodeId, Scale, Work};

use super::protocol::{
    Message as Paxos, Mistake, News, Phase, Proposes, Rules, Server, Store, Timer as ServerTimer, Write,
};

crate::config! {
    /// Settings of a Paxos node.
    pub struct PaxosNodeConfig {
        /// Nodes that propose values: every node (basic Paxos) or only the leader (Multi-Paxos).
        proposes: Proposes = Proposes::One, in 0, 0, "";
        /// Interval between this node's heartbeats.
        beat: Micros = Micros::ms(100), in 0.01, 60.0, "";
        /// Time without a heartbeat after which a node is suspected and the next node takes over as leader.
        patience: Micros = Micros::ms(400), in 0.02, 60.0, "";
        /// Maximum random delay before a rejected proposer retries with a higher ballot. 0 retries immediately.
        backoff: Micros = Micros::ms(200), in 0.0, 10.0, "";
        /// Time that a proposer waits for replies before it retransmits Prepare or Accept.
        timeout: Micros = Micros::ms(300), in 0.01, 60.0, "";
        /// Injected bug that disables one of the safety rules of Paxos.
        mistake: Mistake = Mistake::None, in 0, 0, "";
    }
}

/// A Paxos node.
#[derive(Clone, Debug, Hash)]
pub struct PaxosNode {
    pub(super) server: Server,
    ballots: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, PaxosNode>) -> Lift<'c, 'a, PaxosNode, Paxos, ServerTimer, Write> {
    Lift { cx, message: Message::Paxos, timer: |timer| timer, write: |write| write }
}

fn rules(config: &PaxosNodeConfig) -> Rules {
    let PaxosNodeConfig { proposes, beat, patience, backoff, timeout, mistake } = *config;
    Rules { proposes, beat, patience, backoff, timeout, mistake }
}

impl PaxosNode {
    fn flush_events(&mut self, cx: &mut Context<Self>) {
        for news in self.server.news() {
            match news {
                News::Answer(client, answer) => {
                    if matches!(answer, kv::Message::Unable { .. }) {
                        cx.measure("unavailable", 1);
                    }
                    cx.send(client, answer.into());
                }
                News::Told(told) => cx.fact(Fact::Paxos(told)),
                News::Began => {
                    self.ballots += 1;
                    cx.measure("ballots", 1);
                }
                News::Chose => cx.measure("values chosen", 1),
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
        if cx.now() < FOUNDING {
            founders.extend(cx.peers_of(PaxosNode::KIND).chain([cx.id()]));
            founders.sort_unstable();
        }
        let rules = rules(cx.config());
        let mut node = PaxosNode { server: Server::boot(&mut port(cx), disk, &founders, &rules), ballots: 0 };
        node.flush_events(cx);
        node
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let rules = rules(cx.config());
        match message {
            Message::Paxos(message) => self.server.on_message(&mut port(cx), &rules, from, message),
            Message::Kv(kv::Message::Ask { number, key, op }) => {
                self.server.ask(&mut port(cx), &rules, from, number, key, op);
            }
            Message::Health(health::Message::Ping { round }) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            other => return crate::common::not_understood(cx, from, &other),
        }
        self.flush_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: ServerTimer) {
        let (rules, wired): (_, Vec<NodeId>) = (rules(cx.config()), cx.peers_of(PaxosNode::KIND).collect());
        self.server.on_timer(&mut port(cx), &rules, timer, &wired);
        self.flush_events(cx);
    }

    fn look(&self, config: &PaxosNodeConfig) -> Look {
        let server = &self.server;
        let (promised, learnt) = server.promised();
        let (waiting, open) = server.waiting();
        let one = config.proposes == Proposes::One;
        let (role, star) = match server.phase() {
            _ if server.acceptors().is_empty() => ("learner", false),
            Phase::Idle => ("acceptor", false),
            Phase::Resting => ("gives way", false),
            Phase::Beginning(_) | Phase::Preparing { .. } => ("prepares", false),
            Phase::Proposing(_) if one => ("distinguished proposer", true),
            Phase::Proposing(_) => ("proposes", true),
        };
        let mut lines = vec![
            ("promised ballot", promised.to_string()),
            ("learned up to instance", learnt.to_string()),
            ("keys", server.machine().keys().to_string()),
            ("acceptors", server.acceptors().len().to_string()),
            ("ballots started", self.ballots.to_string()),
            ("requests", tr!("{waiting} queued, {open} proposed")),
        ];
        if let Phase::Preparing { ballot, promised, .. } = server.phase() {
            lines.push(("promises received", tr!("{} for ballot {ballot}", promised.len())));
        }
        let settled = server.recent().iter().map(|(instance, value)| (tr!("{instance} {}", value.short()), true));
        let open = server
            .accepted()
            .iter()
            .map(|(instance, (ballot, value))| (tr!("{instance} {} by {}", value.short(), ballot.round), false));
        let log = settled.chain(open).map(|(text, settled)| Cell { text, settled }).collect();
        Look { role: role.into(), star, ready: !server.acceptors().is_empty(), lines, log }
    }

    fn timer_name(timer: &ServerTimer) -> &'static str {
        match timer {
            ServerTimer::Begun(_) | ServerTimer::Promised(..) => "promise written",
            ServerTimer::Accepted(..) => "acceptance written",
            ServerTimer::Beat => "heartbeat",
            ServerTimer::Again => "retry",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Kv(_)
            | Message::Paxos(Paxos::Prepare { .. } | Paxos::Accept { .. } | Paxos::Everything { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn weigh(&self, disk: &Store, scale: &mut Scale) {
        self.server.weigh(scale);
        disk.machine.weigh(scale);
    }
}

impl Placeable for PaxosNode {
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
