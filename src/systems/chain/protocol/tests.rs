//! Message-by-message tests of chain replication.

use crate::common::testing::MockPort;
use crate::model::WireMessage;
use crate::sim::Disk;

use super::master::{self, Master, MasterStore};
use super::*;

const MASTER: NodeId = NodeId(0);
const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const CLIENT: NodeId = NodeId(9);
const MASTER_CONFIG: master::MasterConfig = master::MasterConfig { patience: Micros::ms(600), lease: Micros::ms(500) };

struct TestServer {
    server: Server,
    port: MockPort<Message, Timer, Write>,
    disk: Store,
    up: bool,
}

struct Cluster {
    places: Vec<TestServer>,
    master: Master,
    port: MockPort<Message, master::Timer, View>,
    store: MasterStore,
    config: ChainConfig,
    now: Time,
    cut_links: Vec<(NodeId, NodeId)>,
    trace: Vec<String>,
    replies: Vec<kv::Message>,
}

impl Cluster {
    fn new(bug: InjectedBug) -> Cluster {
        let config = ChainConfig { again: Micros::ms(300), mistake: bug };
        let places = SERVERS.map(|id| {
            let (mut port, disk) = (MockPort::new(id.0), Store::default());
            TestServer { server: Server::boot(&mut port, &disk, &config), port, disk, up: true }
        });
        let store = MasterStore::default();
        let mut cluster = Cluster {
            places: Vec::from(places),
            master: Master::boot(&store, Time::ZERO),
            port: MockPort::new(MASTER.0),
            store,
            config,
            now: Time::ZERO,
            cut_links: Vec::new(),
            trace: Vec::new(),
            replies: Vec::new(),
        };
        cluster.advance(3);
        cluster.trace.clear();
        cluster
    }
    fn place(&mut self, id: NodeId) -> &mut TestServer {
        &mut self.places[id.0 as usize - 1]
    }
    fn deliver(&mut self, from: NodeId, to: NodeId, message: Message) {
        if !matches!(message, Message::Report(_) | Message::Appoint { .. }) {
            self.trace.push(format!("{from} {to} {} {}", message.name(), message.summary()));
        }
        if self.cut_links.contains(&(from, to)) || self.cut_links.contains(&(to, from)) {
            return;
        }
        if to == MASTER {
            if let Message::Report(heartbeat) = message {
                self.master.on_report(&mut self.port, from, heartbeat, &MASTER_CONFIG);
            }
        } else if self.place(to).up {
            let config = self.config;
            let position = self.place(to);
            position.server.on_message(&mut position.port, &config, from, message);
        }
    }
    /// Completes all disk writes and delivers all messages, without advancing time.
    fn settle(&mut self) {
        loop {
            let mut still = true;
            for id in SERVERS {
                let config = self.config;
                let position = self.place(id);
                for (write, done) in std::mem::take(&mut position.port.writes).into_iter().filter(|_| position.up) {
                    still = false;
                    position.disk.apply(write);
                    if let Some(timer) = done {
                        position.server.on_timer(&mut position.port, &config, timer);
                    }
                }
                for output in position.server.take_outputs() {
                    if let Output::Answer(_, reply) = output {
                        self.replies.push(reply);
                    }
                }
                for (to, message) in self.place(id).port.take_sent() {
                    still = false;
                    self.deliver(id, to, message);
                }
            }
            for (view, done) in std::mem::take(&mut self.port.writes) {
                still = false;
                self.store.apply(view);
                if let Some(timer) = done {
                    self.master.on_timer(&mut self.port, timer, &MASTER_CONFIG);
                }
            }
            for (to, message) in self.port.take_sent() {
                still = false;
                self.deliver(MASTER, to, message);
            }
            if still {
                return;
            }
        }
    }
    /// Advances time in steps of 100 ms, with a heartbeat from every running server in each step.
    fn advance(&mut self, ticks: u64) {
        for _ in 0..ticks {
            self.now += Micros::ms(100);
            self.port.now = self.now;
            for id in SERVERS {
                let (now, config) = (self.now, self.config);
                let position = self.place(id);
                position.port.now = now;
                if position.up {
                    let heartbeat = position.server.report(now);
                    position.port.send(MASTER, Message::Report(heartbeat));
                    position.server.on_timer(&mut position.port, &config, Timer::Again);
                }
            }
            self.settle();
            self.master.tick(&mut self.port, &MASTER_CONFIG, &SERVERS);
            self.settle();
        }
    }
    fn kill(&mut self, id: NodeId) {
        let position = self.place(id);
        position.up = false;
        position.port.writes.clear();
        position.port.take_sent();
    }
    fn restart(&mut self, id: NodeId) {
        let config = self.config;
        let position = self.place(id);
        position.up = true;
        position.server = Server::boot(&mut position.port, &position.disk, &config);
    }
    /// Submits a client request without delivering any messages.
    fn request(&mut self, id: NodeId, number: u64, op: Op) {
        let config = self.config;
        let position = self.place(id);
        position.server.on_client_request(&mut position.port, &config, CLIENT, number, 7, op);
    }
    fn take_replies(&mut self) -> Vec<kv::Message> {
        self.settle();
        std::mem::take(&mut self.replies)
    }
    fn view(&self) -> String {
        self.master.view().map_or("none".to_owned(), ToString::to_string)
    }
    fn values(&mut self) -> [Option<u64>; 3] {
        SERVERS.map(|id| self.place(id).server.durable().0.read(7))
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
    assert_eq!(cluster.trace, expected);
    assert_eq!(cluster.values(), [Some(11); 3]);
    assert!(SERVERS.iter().all(|id| cluster.place(*id).server.sent().is_empty()));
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
    assert_eq!(cluster.trace.len(), 4);
}

#[test]
fn head_failure_loses_only_unacknowledged_updates() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.cut_links.push((SERVERS[0], SERVERS[1]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), []);
    cluster.kill(SERVERS[0]);
    cluster.advance(10);
    assert_eq!(cluster.view(), "2: @2 → @3");
    cluster.request(SERVERS[1], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), done(2, None));
    // The old head rejoins after the tail and discards its uncommitted update.
    cluster.cut_links.clear();
    cluster.restart(SERVERS[0]);
    cluster.advance(10);
    assert_eq!(cluster.view(), "3: @2 → @3 → @1 (joining)");
    assert_eq!(cluster.values(), [Some(12); 3]);
    cluster.request(SERVERS[0], 3, Op::Read);
    assert_eq!(cluster.take_replies(), done(3, Some(12)));
}

#[test]
fn new_tail_replies_to_pending_updates() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), [], "the update has not reached the tail");
    cluster.kill(SERVERS[2]);
    cluster.advance(10);
    assert_eq!(cluster.view(), "2: @1 → @2");
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.request(SERVERS[1], 2, Op::Read);
    assert_eq!(cluster.take_replies(), done(2, Some(11)));
}

/// Kills the middle server while it has an update that the tail lacks.
fn fail_middle_server(bug: InjectedBug) -> Cluster {
    let mut cluster = Cluster::new(bug);
    cluster.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.kill(SERVERS[1]);
    cluster.trace.clear();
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
        cluster.trace.iter().filter(|line| line.contains("view 2")).take(4).collect::<Vec<_>>(),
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
    cluster.cut_links.push((SERVERS[2], MASTER));
    cluster.cut_links.push((SERVERS[2], SERVERS[1]));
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
    cluster.kill(SERVERS[2]);
    cluster.advance(10);
    cluster.restart(SERVERS[2]);
    cluster.advance(10);
    // The head loses its disk and restarts before the failure timeout.
    cluster.kill(SERVERS[0]);
    cluster.place(SERVERS[0]).disk = Store::default();
    cluster.restart(SERVERS[0]);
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
        cluster.kill(id);
        cluster.restart(id);
        cluster.advance(6);
        assert_eq!(cluster.values(), [Some(10 + number); 3]);
        assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    }
    cluster.request(SERVERS[0], 9, Op::Write(19));
    cluster.advance(3);
    assert_eq!(cluster.replies.last(), Some(&kv::Message::Done { number: 9, value: None }));
}

#[test]
fn updates_sent_before_a_crash_reach_the_successor() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), [], "the update has not reached the tail");
    // After a quick restart, `Sent` holds only the next update, which the tail rejects because of the gap.
    cluster.kill(SERVERS[1]);
    cluster.restart(SERVERS[1]);
    cluster.advance(1);
    cluster.cut_links.clear();
    cluster.request(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), []);
    assert_eq!(cluster.values(), [Some(12), Some(12), None]);
    cluster.advance(4);
    assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    assert_eq!(cluster.values(), [Some(12); 3]);
    assert!(SERVERS.iter().all(|id| cluster.place(*id).server.sent().is_empty()));
    cluster.request(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), done(2, None));
}

#[test]
fn restarted_head_relearns_acks_without_new_writes() {
    let mut cluster = Cluster::new(InjectedBug::None);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.kill(SERVERS[0]);
    cluster.restart(SERVERS[0]);
    cluster.advance(4);
    // The client retries, as if the reply had been lost.
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
}
