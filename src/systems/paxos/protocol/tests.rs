//! Paxos, message by message.

use crate::common::testing::MockPort;
use crate::model::WireMessage;
use crate::sim::Disk;

use super::*;

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const CLIENT: NodeId = NodeId(9);
const CONFIG: PaxosConfig = PaxosConfig {
    proposes: ProposerMode::Everyone,
    beat: Micros::ms(100),
    patience: Micros::ms(300),
    backoff: Micros::ms(50),
    timeout: Micros::ms(200),
    mistake: InjectedBug::None,
};

struct Node {
    server: Server,
    port: MockPort<Message, Timer, Write>,
    disk: Store,
    up: bool,
}

struct Cluster {
    nodes: Vec<Node>,
    config: PaxosConfig,
    now: Time,
    cut_links: Vec<(NodeId, NodeId)>,
    trace: Vec<String>,
    replies: Vec<kv::Message>,
    ballots: u32,
}

impl Cluster {
    fn new(config: PaxosConfig) -> Cluster {
        let nodes = NODES.map(|id| {
            let mut port = MockPort::new(id.0);
            let disk = Store::default();
            let server = Server::boot(&mut port, &disk, &NODES, &config);
            Node { server, port, disk, up: true }
        });
        let mut cluster = Cluster {
            nodes: Vec::from(nodes),
            config,
            now: Time::ZERO,
            cut_links: Vec::new(),
            trace: Vec::new(),
            replies: Vec::new(),
            ballots: 0,
        };
        cluster.settle();
        cluster
    }
    fn node(&mut self, id: NodeId) -> &mut Node {
        &mut self.nodes[id.0 as usize - 1]
    }
    fn hear(&mut self, id: NodeId) {
        for output in self.node(id).server.take_outputs() {
            match output {
                Output::Answer(_, reply) => self.replies.push(reply),
                Output::Began => self.ballots += 1,
                Output::Told(_) | Output::Chose => {}
            }
        }
    }
    /// Completes writes and delivers messages without advancing time.
    fn settle(&mut self) {
        loop {
            let mut still = true;
            for id in NODES {
                let config = self.config;
                let node = self.node(id);
                for (write, done) in std::mem::take(&mut node.port.writes) {
                    still = false;
                    node.disk.apply(write);
                    if let Some(timer) = done {
                        node.server.on_timer(&mut node.port, &config, timer, &[]);
                    }
                }
                self.hear(id);
                for (to, message) in self.node(id).port.take_sent() {
                    still = false;
                    if !matches!(message, Message::Alive { .. }) {
                        self.trace.push(format!("{id} {to} {} {}", message.name(), message.summary()));
                    }
                    if self.cut_links.contains(&(id, to)) || self.cut_links.contains(&(to, id)) || !self.node(to).up {
                        continue;
                    }
                    let node = self.node(to);
                    node.server.on_message(&mut node.port, &config, id, message);
                    self.hear(to);
                }
            }
            if still {
                return;
            }
        }
    }
    fn request(&mut self, id: NodeId, client: NodeId, number: u64, op: Op) {
        let config = self.config;
        let node = self.node(id);
        node.server.on_client_request(&mut node.port, &config, client, number, 7, op);
        self.settle();
    }
    fn crash(&mut self, id: NodeId) {
        let node = self.node(id);
        node.up = false;
        node.port.writes.clear();
        node.port.timers.clear();
    }
    fn restart(&mut self, id: NodeId) {
        let config = self.config;
        let now = self.now;
        let node = self.node(id);
        node.port.now = now;
        node.up = true;
        node.server = Server::boot(&mut node.port, &node.disk, &[], &config);
        self.settle();
    }
    /// Advances time while the nodes in `alive` send heartbeats.
    fn advance(&mut self, duration: Micros, alive: &[NodeId]) {
        self.now += duration;
        let config = self.config;
        for id in NODES {
            let now = self.now;
            let node = self.node(id);
            node.port.now = now;
            if alive.contains(&id) {
                node.server.on_timer(&mut node.port, &config, Timer::Beat, &NODES);
            }
        }
        self.settle();
    }
    fn value(&mut self, id: NodeId) -> Option<u64> {
        self.node(id).server.machine().read(7)
    }
}

#[test]
fn a_value_is_chosen_in_two_phases() {
    let mut cluster = Cluster::new(CONFIG);
    cluster.request(NODES[0], CLIENT, 1, Op::Write(11));
    let expected = [
        "@1 @2 Prepare ballot 1 of @1, from instance 1",
        "@1 @3 Prepare ballot 1 of @1, from instance 1",
        "@2 @1 Promise ballot 1 of @1, from instance 1",
        "@3 @1 Promise ballot 1 of @1, from instance 1",
        "@1 @2 Accept ballot 1 of @1, instance 1, value 7:=11",
        "@1 @3 Accept ballot 1 of @1, instance 1, value 7:=11",
        "@2 @1 Accepted ballot 1 of @1, instance 1",
        "@3 @1 Accepted ballot 1 of @1, instance 1",
        "@1 @2 Chosen instance 1, value 7:=11",
        "@1 @3 Chosen instance 1, value 7:=11",
    ];
    assert_eq!(cluster.trace, expected);
    assert_eq!(cluster.replies, [kv::Message::Done { number: 1, value: None }]);
    assert_eq!(NODES.map(|id| cluster.value(id)), [Some(11); 3]);
    // A retry with the same number, at any node, is not executed again.
    cluster.request(NODES[2], CLIENT, 1, Op::Write(11));
    assert_eq!(cluster.trace.len(), 10);
    assert_eq!(cluster.replies.len(), 2);
}

/// Nodes 1 and 2 accept node 1's value, but node 1 never learns that. Then node 3 proposes another value to node 2.
fn run_competing_proposal(bug: InjectedBug) -> Cluster {
    let mut cluster = Cluster::new(PaxosConfig { mistake: bug, ..CONFIG });
    cluster.cut_links.push((NODES[0], NODES[2]));
    let config = cluster.config;
    let node = cluster.node(NODES[0]);
    node.server.on_client_request(&mut node.port, &config, CLIENT, 1, 7, Op::Write(11));
    // Deliver everything up to node 2's acceptance, which is lost.
    for _ in 0..2 {
        for id in [NODES[0], NODES[1]] {
            let node = cluster.node(id);
            for (write, done) in std::mem::take(&mut node.port.writes) {
                node.disk.apply(write);
                if let Some(timer) = done {
                    node.server.on_timer(&mut node.port, &config, timer, &[]);
                }
            }
            for (to, message) in cluster.node(id).port.take_sent() {
                if to != NODES[2] && !matches!(message, Message::Accepted { .. }) {
                    let node = cluster.node(to);
                    node.server.on_message(&mut node.port, &config, id, message);
                }
            }
        }
    }
    cluster.crash(NODES[0]);
    cluster.cut_links.clear();
    cluster.trace.clear();
    cluster.request(NODES[2], NodeId(8), 1, Op::Write(22));
    cluster
}

#[test]
fn a_proposer_adopts_an_accepted_value_and_defers_its_own() {
    let mut cluster = run_competing_proposal(InjectedBug::None);
    let lines: Vec<&str> = cluster.trace.iter().map(String::as_str).collect();
    assert!(
        lines.contains(&"@2 @3 Promise ballot 1 of @3, from instance 1, accepted 7:=11 in instance 1, ballot 1 of @1")
    );
    assert!(lines.contains(&"@3 @2 Accept ballot 1 of @3, instance 1, value 7:=11"));
    assert!(lines.contains(&"@3 @2 Accept ballot 2 of @3, instance 2, value 7:=22"));
    assert_eq!(cluster.replies, [kv::Message::Done { number: 1, value: None }]);
    assert_eq!([cluster.value(NODES[1]), cluster.value(NODES[2])], [Some(22); 2]);
    // A node that was down catches up from a snapshot.
    cluster.restart(NODES[0]);
    cluster.advance(Micros::ms(100), &[NODES[1]]);
    cluster.advance(Micros::ms(100), &[NODES[1]]);
    assert_eq!(cluster.value(NODES[0]), Some(22));
    // A proposer that ignores reported values gets a second value chosen in a decided instance.
    let buggy = run_competing_proposal(InjectedBug::OwnValue);
    assert!(buggy.trace.contains(&"@3 @2 Accept ballot 1 of @3, instance 1, value 7:=22".to_owned()));
}

#[test]
fn dueling_proposers_still_agree() {
    let mut cluster = Cluster::new(CONFIG);
    let config = cluster.config;
    for (id, client) in [(NODES[0], CLIENT), (NODES[2], NodeId(8))] {
        let node = cluster.node(id);
        node.server.on_client_request(&mut node.port, &config, client, 1, 7, Op::Write(u64::from(id.0)));
    }
    cluster.settle();
    // Node 2 promises node 3's higher ballot before node 1's proposal arrives, so only node 1 accepts that proposal.
    // Node 3 learns of it in phase 1 and proposes it instead of its own value.
    let lines = cluster.trace.join("\n");
    for line in [
        "@2 @1 Refused promised 1 of @3",
        "@1 @3 Promise ballot 1 of @3, from instance 1, accepted 7:=1 in instance 1, ballot 1 of @1",
        "@3 @2 Accept ballot 1 of @3, instance 1, value 7:=1",
        "@3 @2 Accept ballot 2 of @3, instance 2, value 7:=3",
    ] {
        assert!(lines.contains(line), "{line} in {lines}");
    }
    assert_eq!((cluster.ballots, cluster.replies.len()), (3, 2));
    assert_eq!(NODES.map(|id| cluster.value(id)), [Some(3); 3]);
}

#[test]
fn a_leader_runs_phase_1_once_and_its_successor_completes_its_proposal() {
    let mut cluster = Cluster::new(PaxosConfig { proposes: ProposerMode::One, ..CONFIG });
    assert_eq!(cluster.ballots, 1, "phase 1 runs before any request");
    cluster.trace.clear();
    cluster.request(NODES[0], CLIENT, 1, Op::Write(11));
    assert_eq!(cluster.trace.len(), 6, "{:?}", cluster.trace);
    cluster.request(NODES[1], NodeId(8), 1, Op::Write(22));
    let expected =
        [kv::Message::Done { number: 1, value: None }, kv::Message::Elsewhere { number: 1, ask: Some(NODES[0]) }];
    assert_eq!(cluster.replies, expected);
    // The proposer crashes after one other node has accepted its value.
    cluster.cut_links.push((NODES[0], NODES[2]));
    let config = cluster.config;
    let node = cluster.node(NODES[0]);
    node.server.on_client_request(&mut node.port, &config, CLIENT, 2, 7, Op::Write(12));
    let (_, accept) = node.port.take_sent().remove(0);
    let node = cluster.node(NODES[1]);
    node.server.on_message(&mut node.port, &config, NODES[0], accept);
    cluster.crash(NODES[0]);
    cluster.cut_links.clear();
    cluster.trace.clear();
    for _ in 0..4 {
        cluster.advance(Micros::ms(100), &NODES[1..]);
    }
    assert!(
        cluster.trace.contains(&"@2 @3 Accept ballot 2 of @2, instance 2, value 7:=12".to_owned()),
        "{:?}",
        cluster.trace
    );
    assert_eq!([cluster.value(NODES[1]), cluster.value(NODES[2])], [Some(12); 2]);
    cluster.request(NODES[1], NodeId(8), 1, Op::Read);
    assert_eq!(cluster.replies.last(), Some(&kv::Message::Done { number: 1, value: Some(12) }));
}

#[test]
fn a_persisted_promise_survives_a_crash() {
    for (bug, accepted) in [(InjectedBug::None, false), (InjectedBug::Forgets, true)] {
        let config = PaxosConfig { mistake: bug, ..CONFIG };
        let mut cluster = Cluster::new(config);
        cluster.cut_links.extend([(NODES[0], NODES[2]), (NODES[1], NODES[2])]);
        let high = Message::Prepare { ballot: Ballot { round: 5, node: NODES[0] }, first: 1 };
        let node = cluster.node(NODES[1]);
        node.server.on_message(&mut node.port, &config, NODES[0], high);
        cluster.settle();
        cluster.crash(NODES[1]);
        cluster.restart(NODES[1]);
        let ballot = Ballot { round: 4, node: NODES[2] };
        let low = Message::Accept { ballot, instance: 1, value: Command::Noop.into() };
        let node = cluster.node(NODES[1]);
        node.server.on_message(&mut node.port, &config, NODES[2], low);
        cluster.trace.clear();
        cluster.settle();
        assert_eq!(cluster.trace.iter().any(|line| line.contains("Accepted")), accepted, "{:?}", cluster.trace);
    }
}

#[test]
fn an_acceptor_that_lost_its_disk_makes_no_promises() {
    let mut cluster = Cluster::new(CONFIG);
    cluster.crash(NODES[1]);
    cluster.node(NODES[1]).disk = Store::default();
    cluster.restart(NODES[1]);
    cluster.request(NODES[0], CLIENT, 1, Op::Write(11));
    assert_eq!(cluster.replies, [kv::Message::Done { number: 1, value: None }], "nodes 1 and 3 form a majority");
    assert!(!cluster.trace.iter().any(|line| line.starts_with("@2 @1 Promise")), "{:?}", cluster.trace);
    assert_eq!(cluster.value(NODES[1]), Some(11), "the node is still a learner");
}
