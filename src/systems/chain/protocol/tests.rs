//! Message-by-message tests of chain replication.

use crate::common::test_cluster::{Protocol, TestCluster, TestNode, TestPort};

use super::master::{self, Master, MasterConfig, MasterStore};
use super::*;

const MASTER: NodeId = NodeId(0);
const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const CLIENT: NodeId = NodeId(9);
const KEY: u32 = 7;
const MASTER_CONFIG: MasterConfig = MasterConfig { patience: Micros::ms(600), lease: Micros::ms(500) };

impl Protocol for Server {
    type Message = Message;
    type Timer = Timer;
    type Disk = Store;
    type Config = ChainConfig;
    type Output = Output;
    fn boot(port: &mut TestPort<Self>, disk: &Store, config: &ChainConfig) -> Server {
        Server::boot(port, disk, config)
    }
    fn on_message(
        &mut self,
        port: &mut TestPort<Self>,
        config: &ChainConfig,
        from: NodeId,
        message: Message,
    ) -> Vec<Output> {
        self.on_message(port, config, from, message);
        self.take_outputs()
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &ChainConfig, timer: Timer) -> Vec<Output> {
        self.on_timer(port, config, timer);
        self.take_outputs()
    }
}

impl Protocol for Master {
    type Message = Message;
    type Timer = master::Timer;
    type Disk = MasterStore;
    type Config = MasterConfig;
    type Output = ();
    fn boot(port: &mut TestPort<Self>, disk: &MasterStore, _: &MasterConfig) -> Master {
        Master::boot(disk, port.now)
    }
    fn on_message(
        &mut self,
        port: &mut TestPort<Self>,
        config: &MasterConfig,
        from: NodeId,
        message: Message,
    ) -> Vec<()> {
        if let Message::Report(heartbeat) = message {
            self.on_report(port, from, heartbeat, config);
        }
        Vec::new()
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &MasterConfig, timer: master::Timer) -> Vec<()> {
        self.on_timer(port, timer, config);
        Vec::new()
    }
}

struct Cluster {
    servers: TestCluster<Server>,
    master: TestNode<Master>,
}

impl Cluster {
    fn new(bug: InjectedBug) -> Cluster {
        let config = ChainConfig { again: Micros::ms(300), mistake: bug };
        let servers = SERVERS.into_iter().map(|id| TestNode::new(id, config)).collect();
        let mut cluster = Cluster { servers, master: TestNode::new(MASTER, MASTER_CONFIG) };
        cluster.advance(3);
        cluster.servers.sent.clear();
        cluster
    }

    fn settle(&mut self) {
        self.servers.settle_with(&mut self.master);
    }

    /// Advances time in steps of 100 ms, with a heartbeat and a retry from every running server in each step.
    fn advance(&mut self, ticks: u64) {
        for _ in 0..ticks {
            self.servers.advance(Micros::ms(100));
            self.master.port.now = self.servers.now;
            for node in self.servers.nodes.iter_mut().filter(|node| node.is_up) {
                node.port.send(MASTER, Message::Report(node.state.report(node.port.now)));
                node.fire(Timer::Again);
            }
            self.settle();
            self.master.state.tick(&mut self.master.port, &self.master.config, &SERVERS);
            self.settle();
        }
    }

    fn view(&self) -> String {
        self.master.state.view().map_or("none".to_owned(), ToString::to_string)
    }

    /// Submits a client request without delivering any messages.
    fn request(&mut self, id: NodeId, number: u64, op: Op) {
        self.servers.node(id).call(|server, port, config| {
            server.on_client_request(port, config, CLIENT, number, KEY, op);
            server.take_outputs()
        });
    }

    /// Runs until idle and takes the replies to clients.
    fn take_replies(&mut self) -> Vec<kv::Message> {
        self.settle();
        let reply = |(_, output)| if let Output::Answer(_, reply) = output { Some(reply) } else { None };
        self.servers.outputs.drain(..).filter_map(reply).collect()
    }

    fn values(&mut self) -> [Option<u64>; 3] {
        SERVERS.map(|id| self.servers.node(id).state.durable().0.read(KEY))
    }
}

fn done(number: u64, value: Option<u64>) -> Vec<kv::Message> {
    vec![kv::Message::Done { number, value }]
}

#[test]
fn updates_flow_to_the_tail_and_acks_flow_back() {
    let mut cluster = Cluster::new(InjectedBug::None);
    assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    let expected = [
        "@1 @2 Update view 1, update 1, value 7:=11",
        "@2 @3 Update view 1, update 1, value 7:=11",
        "@3 @2 Ack view 1, up to update 1",
        "@2 @1 Ack view 1, up to update 1",
    ];
    assert_eq!(cluster.servers.transcript(), expected);
    assert_eq!(cluster.values(), [Some(11); 3]);
    assert!(cluster.servers.running().all(|server| server.sent().is_empty()));
    // Reads go to the tail and updates to the head. Any other server redirects the client.
    cluster.request(SERVERS[2], 2, Op::Read);
    cluster.request(SERVERS[1], 3, Op::Read);
    cluster.request(SERVERS[1], 4, Op::Write(12));
    let expected = [
        kv::Message::Elsewhere { number: 3, ask: Some(SERVERS[2]) },
        kv::Message::Elsewhere { number: 4, ask: Some(SERVERS[0]) },
        kv::Message::Done { number: 2, value: Some(11) },
    ];
    assert_eq!(cluster.take_replies(), expected);
    // A retry is not applied twice.
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    assert_eq!(cluster.servers.transcript().len(), 4);
}

#[test]
fn head_failure_loses_only_unacknowledged_updates() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.servers.cut_links.push((SERVERS[0], SERVERS[1]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), []);
    cluster.servers.node(SERVERS[0]).crash();
    cluster.advance(10);
    assert_eq!(cluster.view(), "2: @2 → @3");
    cluster.request(SERVERS[1], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), done(2, None));
    // The old head rejoins after the tail and discards its uncommitted update.
    cluster.servers.cut_links.clear();
    cluster.servers.node(SERVERS[0]).restart();
    cluster.advance(10);
    assert_eq!(cluster.view(), "3: @2 → @3 → @1 (joining)");
    assert_eq!(cluster.values(), [Some(12); 3]);
    cluster.request(SERVERS[0], 3, Op::Read);
    assert_eq!(cluster.take_replies(), done(3, Some(12)));
}

#[test]
fn new_tail_replies_to_pending_updates() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.servers.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), [], "the update has not reached the tail");
    cluster.servers.node(SERVERS[2]).crash();
    cluster.advance(10);
    assert_eq!(cluster.view(), "2: @1 → @2");
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.request(SERVERS[1], 2, Op::Read);
    assert_eq!(cluster.take_replies(), done(2, Some(11)));
}

/// Kills the middle server while it has an update that the tail lacks.
fn fail_middle_server(bug: InjectedBug) -> Cluster {
    let mut cluster = Cluster::new(bug);
    cluster.servers.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.servers.node(SERVERS[1]).crash();
    cluster.servers.sent.clear();
    cluster.advance(10);
    assert_eq!(cluster.view(), "2: @1 → @3");
    cluster
}

#[test]
fn predecessor_resends_updates_after_middle_failure() {
    let mut cluster = fail_middle_server(InjectedBug::None);
    let expected = [
        "@3 @1 Hello view 2, last update 0, stored view 1",
        "@1 @3 Sync view 2",
        "@1 @3 Update view 2, update 1, value 7:=11",
        "@3 @1 Ack view 2, up to update 1",
    ];
    assert_eq!(
        cluster.servers.transcript().iter().filter(|line| line.contains("view 2")).take(4).collect::<Vec<_>>(),
        expected.each_ref()
    );
    assert_eq!(cluster.take_replies(), done(1, None));
    // Without retransmission, the update is silently lost.
    let mut cluster = fail_middle_server(InjectedBug::NoResend);
    assert_eq!(cluster.take_replies(), []);
    cluster.request(SERVERS[0], 2, Op::Cas(11, 12));
    assert_eq!(cluster.take_replies(), [kv::Message::Differs { number: 2 }]);
    assert_eq!(cluster.values()[0], Some(12));
    assert_eq!(cluster.values()[2], None);
}

#[test]
fn partitioned_tail_stops_serving_before_it_is_replaced() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.servers.cut_links.push((SERVERS[2], MASTER));
    cluster.servers.cut_links.push((SERVERS[2], SERVERS[1]));
    for _ in 0..12 {
        let before = cluster.view();
        cluster.advance(1);
        cluster.request(SERVERS[2], 2, Op::Read);
        let read = cluster.take_replies();
        if before != "1: @1 → @2 → @3" {
            assert!(matches!(read[..], [kv::Message::Elsewhere { .. }]), "{before}: {read:?}");
        }
    }
    assert_eq!(cluster.view(), "2: @1 → @2");
}

#[test]
fn server_that_lost_its_disk_rejoins_at_the_tail() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.servers.node(SERVERS[2]).crash();
    cluster.advance(10);
    cluster.servers.node(SERVERS[2]).restart();
    cluster.advance(10);
    // The head loses its disk and restarts before the failure timeout.
    cluster.servers.node(SERVERS[0]).crash();
    cluster.servers.node(SERVERS[0]).disk = Store::default();
    cluster.servers.node(SERVERS[0]).restart();
    cluster.advance(10);
    assert_eq!(cluster.view(), "5: @2 → @3 → @1 (joining)");
    assert_eq!(cluster.values(), [Some(11); 3]);
}

#[test]
fn quick_restart_keeps_the_view() {
    let mut cluster = Cluster::new(InjectedBug::None);
    for (number, id) in (1..).zip(SERVERS) {
        cluster.request(SERVERS[0], number, Op::Write(10 + number));
        cluster.settle();
        cluster.servers.node(id).restart();
        cluster.advance(6);
        assert_eq!(cluster.values(), [Some(10 + number); 3]);
        assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    }
    cluster.request(SERVERS[0], 9, Op::Write(19));
    cluster.advance(3);
    assert_eq!(cluster.take_replies().last(), Some(&kv::Message::Done { number: 9, value: None }));
}

#[test]
fn updates_sent_before_a_crash_reach_the_successor() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.servers.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), [], "the update has not reached the tail");
    // After a quick restart, `Sent` holds only the next update, which the tail rejects because of the gap.
    cluster.servers.node(SERVERS[1]).restart();
    cluster.advance(1);
    cluster.servers.cut_links.clear();
    cluster.request(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), []);
    assert_eq!(cluster.values(), [Some(12), Some(12), None]);
    cluster.advance(4);
    assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    assert_eq!(cluster.values(), [Some(12); 3]);
    assert!(cluster.servers.running().all(|server| server.sent().is_empty()));
    cluster.request(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), done(2, None));
}

#[test]
fn restarted_head_relearns_acks_without_new_writes() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.servers.node(SERVERS[0]).restart();
    cluster.advance(4);
    // The client retries, as if the reply had been lost.
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
}
