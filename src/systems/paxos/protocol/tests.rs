//! Paxos, message by message.

use crate::common::test_cluster::{Protocol, TestCluster, TestNode, TestPort};

use super::*;

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const CLIENT: NodeId = NodeId(9);
const KEY: u32 = 7;
const CONFIG: PaxosConfig = PaxosConfig {
    proposes: ProposerMode::Everyone,
    beat: Micros::ms(100),
    patience: Micros::ms(300),
    backoff: Micros::ms(50),
    timeout: Micros::ms(200),
    mistake: InjectedBug::None,
};

type Cluster = TestCluster<Server>;

impl Protocol for Server {
    type Message = Message;
    type Timer = Timer;
    type Disk = Store;
    type Config = PaxosConfig;
    type Output = Output;
    fn boot(port: &mut TestPort<Self>, disk: &Store, config: &PaxosConfig) -> Server {
        let founders: &[NodeId] = if port.now == Time::ZERO { &NODES } else { &[] };
        Server::boot(port, disk, founders, config)
    }
    fn on_message(
        &mut self,
        port: &mut TestPort<Self>,
        config: &PaxosConfig,
        from: NodeId,
        message: Message,
    ) -> Vec<Output> {
        self.on_message(port, config, from, message);
        self.take_outputs()
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &PaxosConfig, timer: Timer) -> Vec<Output> {
        self.on_timer(port, config, timer, &NODES);
        self.take_outputs()
    }
}

impl Cluster {
    fn new(config: PaxosConfig) -> Cluster {
        let mut cluster: Cluster = NODES.into_iter().map(|id| TestNode::new(id, config)).collect();
        cluster.settle();
        cluster
    }

    /// Submits a client request without delivering any messages.
    fn submit(&mut self, id: NodeId, client: NodeId, number: u64, op: Op) {
        self.node(id).call(|server, port, config| {
            server.on_client_request(port, config, client, number, KEY, op);
            server.take_outputs()
        });
    }

    fn request(&mut self, id: NodeId, client: NodeId, number: u64, op: Op) {
        self.submit(id, client, number, op);
        self.settle();
    }

    /// Advances time by one heartbeat interval, in which `senders` send heartbeats.
    fn send_heartbeats(&mut self, senders: &[NodeId]) {
        self.advance(CONFIG.beat);
        senders.iter().for_each(|id| self.node(*id).fire(Timer::Beat));
        self.settle();
    }

    fn replies(&self) -> Vec<kv::Message> {
        let reply = |(_, output): &(NodeId, Output)| match output {
            Output::Answer(_, reply) => Some(reply.clone()),
            _ => None,
        };
        self.outputs.iter().filter_map(reply).collect()
    }

    fn ballots_started(&self) -> usize {
        self.outputs.iter().filter(|(_, output)| *output == Output::Began).count()
    }

    fn value(&mut self, id: NodeId) -> Option<u64> {
        self.node(id).state.machine().read(KEY)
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
    assert_eq!(cluster.transcript(), expected);
    assert_eq!(cluster.replies(), [kv::Message::Done { number: 1, value: None }]);
    assert_eq!(NODES.map(|id| cluster.value(id)), [Some(11); 3]);
    // A retry with the same number, at any node, is not executed again.
    cluster.request(NODES[2], CLIENT, 1, Op::Write(11));
    assert_eq!(cluster.transcript().len(), 10);
    assert_eq!(cluster.replies().len(), 2);
}

/// Nodes 1 and 2 accept node 1's value, but node 1 never learns that. Then node 3 proposes another value to node 2.
fn run_competing_proposal(bug: InjectedBug) -> Cluster {
    let mut cluster = Cluster::new(PaxosConfig { mistake: bug, ..CONFIG });
    cluster.cut_links.push((NODES[0], NODES[2]));
    cluster.submit(NODES[0], CLIENT, 1, Op::Write(11));
    // Deliver Prepare, Promise and Accept. Node 1 crashes before node 2's Accepted arrives.
    (0..3).for_each(|_| cluster.step());
    cluster.node(NODES[1]).complete_writes();
    cluster.node(NODES[1]).port.sent.clear();
    cluster.node(NODES[0]).crash();
    cluster.cut_links.clear();
    cluster.sent.clear();
    cluster.request(NODES[2], NodeId(8), 1, Op::Write(22));
    cluster
}

#[test]
fn a_proposer_adopts_an_accepted_value_and_defers_its_own() {
    let mut cluster = run_competing_proposal(InjectedBug::None);
    let transcript = cluster.transcript();
    let lines: Vec<&str> = transcript.iter().map(String::as_str).collect();
    assert!(
        lines.contains(&"@2 @3 Promise ballot 1 of @3, from instance 1, accepted 7:=11 in instance 1, ballot 1 of @1")
    );
    assert!(lines.contains(&"@3 @2 Accept ballot 1 of @3, instance 1, value 7:=11"));
    assert!(lines.contains(&"@3 @2 Accept ballot 2 of @3, instance 2, value 7:=22"));
    assert_eq!(cluster.replies(), [kv::Message::Done { number: 1, value: None }]);
    assert_eq!([cluster.value(NODES[1]), cluster.value(NODES[2])], [Some(22); 2]);
    // A node that was down catches up from a snapshot.
    cluster.node(NODES[0]).restart();
    cluster.send_heartbeats(&[NODES[1]]);
    cluster.send_heartbeats(&[NODES[1]]);
    assert_eq!(cluster.value(NODES[0]), Some(22));
    // A proposer that ignores reported values gets a second value chosen in a decided instance.
    let buggy = run_competing_proposal(InjectedBug::OwnValue);
    assert!(buggy.transcript().contains(&"@3 @2 Accept ballot 1 of @3, instance 1, value 7:=22".to_owned()));
}

#[test]
fn dueling_proposers_still_agree() {
    let mut cluster = Cluster::new(CONFIG);
    for (id, client) in [(NODES[0], CLIENT), (NODES[2], NodeId(8))] {
        cluster.submit(id, client, 1, Op::Write(u64::from(id.0)));
    }
    cluster.settle();
    // Node 2 promises node 3's higher ballot before node 1's proposal arrives, so only node 1 accepts that proposal.
    // Node 3 learns of it in phase 1 and proposes it instead of its own value.
    let lines = cluster.transcript().join("\n");
    for line in [
        "@2 @1 Refused promised 1 of @3",
        "@1 @3 Promise ballot 1 of @3, from instance 1, accepted 7:=1 in instance 1, ballot 1 of @1",
        "@3 @2 Accept ballot 1 of @3, instance 1, value 7:=1",
        "@3 @2 Accept ballot 2 of @3, instance 2, value 7:=3",
    ] {
        assert!(lines.contains(line), "{line} in {lines}");
    }
    assert_eq!((cluster.ballots_started(), cluster.replies().len()), (3, 2));
    assert_eq!(NODES.map(|id| cluster.value(id)), [Some(3); 3]);
}

#[test]
fn a_leader_runs_phase_1_once_and_its_successor_completes_its_proposal() {
    let mut cluster = Cluster::new(PaxosConfig { proposes: ProposerMode::One, ..CONFIG });
    assert_eq!(cluster.ballots_started(), 1, "phase 1 runs before any request");
    cluster.sent.clear();
    cluster.request(NODES[0], CLIENT, 1, Op::Write(11));
    assert_eq!(cluster.transcript().len(), 6, "{:?}", cluster.transcript());
    cluster.request(NODES[1], NodeId(8), 1, Op::Write(22));
    let expected =
        [kv::Message::Done { number: 1, value: None }, kv::Message::Elsewhere { number: 1, ask: Some(NODES[0]) }];
    assert_eq!(cluster.replies(), expected);
    // The proposer crashes after one other node has accepted its value.
    cluster.cut_links.push((NODES[0], NODES[2]));
    cluster.submit(NODES[0], CLIENT, 2, Op::Write(12));
    let (_, accept) = cluster.node(NODES[0]).port.take_sent().remove(0);
    cluster.node(NODES[1]).receive(NODES[0], accept);
    cluster.node(NODES[0]).crash();
    cluster.cut_links.clear();
    cluster.sent.clear();
    for _ in 0..4 {
        cluster.send_heartbeats(&NODES[1..]);
    }
    assert!(
        cluster.transcript().contains(&"@2 @3 Accept ballot 2 of @2, instance 2, value 7:=12".to_owned()),
        "{:?}",
        cluster.transcript()
    );
    assert_eq!([cluster.value(NODES[1]), cluster.value(NODES[2])], [Some(12); 2]);
    cluster.request(NODES[1], NodeId(8), 1, Op::Read);
    assert_eq!(cluster.replies().last(), Some(&kv::Message::Done { number: 1, value: Some(12) }));
}

#[test]
fn a_persisted_promise_survives_a_crash() {
    for (bug, accepted) in [(InjectedBug::None, false), (InjectedBug::Forgets, true)] {
        let config = PaxosConfig { mistake: bug, ..CONFIG };
        let mut cluster = Cluster::new(config);
        cluster.cut_links.extend([(NODES[0], NODES[2]), (NODES[1], NODES[2])]);
        let high = Message::Prepare { ballot: Ballot { round: 5, node: NODES[0] }, first: 1 };
        cluster.node(NODES[1]).receive(NODES[0], high);
        cluster.settle();
        cluster.node(NODES[1]).restart();
        let ballot = Ballot { round: 4, node: NODES[2] };
        let low = Message::Accept { ballot, instance: 1, value: Command::Noop.into() };
        cluster.node(NODES[1]).receive(NODES[2], low);
        cluster.sent.clear();
        cluster.settle();
        assert_eq!(
            cluster.sent.iter().any(|sent| matches!(sent.message, Message::Accepted { .. })),
            accepted,
            "{:?}",
            cluster.transcript()
        );
    }
}

#[test]
fn an_acceptor_that_lost_its_disk_makes_no_promises() {
    let mut cluster = Cluster::new(CONFIG);
    cluster.advance(Micros::ms(1));
    cluster.node(NODES[1]).disk = Store::default();
    cluster.node(NODES[1]).restart();
    cluster.request(NODES[0], CLIENT, 1, Op::Write(11));
    assert_eq!(cluster.replies(), [kv::Message::Done { number: 1, value: None }], "nodes 1 and 3 form a majority");
    assert!(
        !cluster.sent.iter().any(|sent| sent.from == NODES[1] && matches!(sent.message, Message::Promise { .. })),
        "{:?}",
        cluster.transcript()
    );
    assert_eq!(cluster.value(NODES[1]), Some(11), "the node is still a learner");
}
