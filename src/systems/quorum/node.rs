//! The quorum node component. Each key is stored on N nodes, and any node can coordinate a client's request.

use std::rc::Rc;

use crate::common::{health, kv};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, CompactSort, Component, Context, Machine, Micros, NodeId, PortAdapter, Work};

use super::protocol::{self, Node, NodeConfig, Output, RepairPolicy, Store, Timer as QuorumTimer, Version, Versioning};

crate::choice! {
    /// The nodes that count toward a quorum.
    pub enum QuorumKind {
        /// Only the key's N replicas count toward a quorum.
        Strict = "strict",
        /// Substitutes for unreachable replicas also count, so quorums may not overlap even if R + W > N.
        Sloppy = "sloppy",
    }
}

crate::choice! {
    /// The nodes that form the hash ring.
    pub enum RingMembership {
        /// The ring consists of this node and every node connected to it.
        All = "all",
        /// The ring consists of the nodes in this node's group.
        Own = "own-group",
        /// The ring consists of the nodes in other groups. This node stores no keys and only coordinates requests.
        Others = "other-groups",
    }
}

crate::config! {
    /// Settings of a quorum node.
    pub struct QuorumConfig {
        /// The replication factor N: the number of nodes that store each key.
        n: u32 = 3, in 1, 64;
        /// The read quorum R: the number of responses a read waits for. If R + W ≤ N, reads can be stale.
        r: u32 = 2, in 1, 64;
        /// The write quorum W: the number of acknowledgments a write waits for.
        w: u32 = 2, in 1, 64;
        /// The method that determines which of two values is newer.
        versions: Versioning = Versioning::Number;
        /// Write-back of a read's result to a write quorum before replying, which linearizability requires.
        read_back: bool = true, in 0, 1;
        /// The nodes that count toward a quorum: only the key's replicas, or also their substitutes.
        quorum: QuorumKind = QuorumKind::Strict;
        /// Storage of the writes that an unreachable replica missed, for delivery when it returns.
        handoff: bool = true, in 0, 1;
        /// The mechanisms that update stale replicas.
        repair: RepairPolicy = RepairPolicy::Both;
        /// The number of positions that each node occupies on the hash ring.
        virtual_nodes: u32 = 16, in 1, 1000;
        /// The time a coordinator waits for a quorum. It suspects replicas that are silent for half of this time.
        timeout: Micros = Micros::ms(400), in 0.002, 60.0;
        /// The interval at which a node probes suspected nodes, delivers hints and runs anti-entropy.
        beat: Micros = Micros::ms(500), in 0.01, 60.0;
        later:
        /// The nodes that form the hash ring. Use own-group for storage nodes and other-groups for pure coordinators.
        ring: RingMembership = RingMembership::All;
    }
}

/// Hosts a [`Node`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct QuorumNode {
    pub(super) node: Node,
    replies_sent: u64,
}

fn protocol_config(config: &QuorumConfig) -> NodeConfig {
    NodeConfig {
        n: config.n as usize,
        r: config.r as usize,
        w: config.w as usize,
        versions: config.versions,
        read_back: config.read_back,
        sloppy: config.quorum == QuorumKind::Sloppy,
        handoff: config.handoff,
        repair: config.repair,
        virtual_nodes: config.virtual_nodes,
        timeout: config.timeout,
    }
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, QuorumNode>,
) -> PortAdapter<'c, 'a, QuorumNode, protocol::Message, QuorumTimer, protocol::Write> {
    PortAdapter { cx, message: Message::Quorum, timer: |timer| timer, write: |write| write }
}

impl QuorumNode {
    /// Updates the ring from this node and its quorum peers, filtered by group, and returns the configuration.
    fn update_ring(&mut self, cx: &Context<Self>) -> NodeConfig {
        let config = protocol_config(cx.config());
        let is_member = |template: u32| match cx.config().ring {
            RingMembership::All => true,
            RingMembership::Own => template == cx.template(),
            RingMembership::Others => template != cx.template(),
        };
        let nodes = cx.peers().iter().filter(|peer| peer.kind == QuorumNode::KIND).map(|peer| (peer.id, peer.template));
        let candidates = nodes.chain([(cx.id(), cx.template())]);
        let mut members: Vec<NodeId> =
            candidates.filter(|(_, template)| is_member(*template)).map(|(id, _)| id).collect();
        members.compact_sort();
        self.node.set_members(&members, &config);
        config
    }

    fn emit_stored_value(&self, cx: &mut Context<Self>, key: u32, config: &NodeConfig) {
        let replicas: Rc<[NodeId]> = self.node.preference_list(key, config).into();
        if replicas.contains(&cx.id()) {
            let text = Rc::from(format_versions(self.node.store().get(key)));
            let (key, digest) = (u64::from(key), self.node.digest(key));
            cx.emit(Event::Kept { key, mark: digest, told: text, homes: replicas, through: Rc::from([]) });
        }
    }

    fn flush_output(&mut self, cx: &mut Context<Self>, output: Output, config: &NodeConfig) {
        for key in output.kept {
            self.emit_stored_value(cx, key, config);
        }
        for node in output.suspected {
            cx.emit(Event::Suspected { node });
        }
        for (name, count) in
            [("siblings", output.siblings), ("read repairs", output.repaired), ("hints handed over", output.handed)]
        {
            for _ in 0..count {
                cx.measure(name, 1);
            }
        }
        for (client, reply) in output.answers {
            self.replies_sent += 1;
            if let kv::Message::Unable { .. } = reply {
                cx.measure("unavailable", 1);
            }
            cx.send(client, reply.into());
        }
    }
}

fn format_versions(versions: &[Version]) -> String {
    versions.iter().map(|version| version.value.to_string()).collect::<Vec<_>>().join(" and ")
}

impl Component for QuorumNode {
    type Message = Message;
    type Config = QuorumConfig;
    type Disk = Store;
    type Timer = QuorumTimer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let node = Node::boot(&mut port(cx), disk);
        let mut component = QuorumNode { node, replies_sent: 0 };
        let config = component.update_ring(cx);
        let keys: Vec<u32> = disk.iter().map(|(key, _)| key).collect();
        for key in keys {
            component.emit_stored_value(cx, key, &config);
        }
        cx.set(QuorumTimer::Beat, cx.config().beat);
        component
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = self.update_ring(cx);
        let output = match message {
            Message::Kv(kv::Message::Ask { number, key, op }) => {
                self.node.on_client_request(&mut port(cx), from, number, key, op, &config)
            }
            Message::Quorum(message) => self.node.on_message(&mut port(cx), from, message, &config),
            Message::Health(health::Message::Ping { round }) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            other => return crate::common::log_unexpected_message(cx, from, &other),
        };
        self.flush_output(cx, output, &config);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: QuorumTimer) {
        let config = self.update_ring(cx);
        if timer == QuorumTimer::Beat {
            cx.set(QuorumTimer::Beat, cx.config().beat);
        }
        let output = self.node.on_timer(&mut port(cx), timer, &config);
        self.flush_output(cx, output, &config);
    }

    fn look(&self, config: &QuorumConfig) -> Appearance {
        let suspected: Vec<String> = self.node.suspected().map(NodeId::to_string).collect();
        let store = self.node.store();
        let (keys, hints) = store.counts();
        let mut lines = vec![
            ("N, R, W", tr!("{}, {}, {}", config.n, config.r, config.w)),
            ("suspects", if suspected.is_empty() { "none".to_owned() } else { suspected.join(" ") }),
            ("requests in flight", self.node.operations_in_flight().to_string()),
            ("replies", self.replies_sent.to_string()),
            ("keys", keys.to_string()),
            ("hints", hints.to_string()),
        ];
        lines.extend(store.hints().take(4).map(|(to, key, _)| ("hint", tr!("key {key} for {to}"))));
        lines
            .extend(store.iter().take(8).map(|(key, versions)| ("value", tr!("{key}: {}", format_versions(versions)))));
        let role = if store.hints().next().is_some() { "keeps hints" } else { "node" };
        Appearance { role: role.into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &QuorumTimer) -> &'static str {
        match timer {
            QuorumTimer::Ready => "ready",
            QuorumTimer::Patience(_) => "replica timeout",
            QuorumTimer::Overdue(_) => "request timeout",
            QuorumTimer::Written(..) => "written",
            QuorumTimer::Beat => "repair",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Kv(_)
            | Message::Quorum(
                protocol::Message::Put { .. }
                | protocol::Message::Get { .. }
                | protocol::Message::Handoff { .. }
                | protocol::Message::Exchange { .. },
            ) => Work::Service,
            _ => Work::None,
        }
    }
}

impl ComponentKind for QuorumNode {
    const KIND: &'static str = "quorum-node";
    const TITLE: &'static str = "Quorum node";
    const ABOUT: &'static str = "Stores part of a hash ring. Writes wait for W of a key's N replicas, and reads for R.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["kv-client", "quorum-node"];
    const METRICS: &'static [Metric] = &[
        Metric::count("siblings"),
        Metric::count("read repairs"),
        Metric::count("hints handed over"),
        Metric::count("unavailable"),
    ];
    const EVENTS: &'static [&'static str] = &["kept", "suspected"];
    const ROLES: Option<&'static [&'static str]> = Some(&["keeps hints", "node"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
