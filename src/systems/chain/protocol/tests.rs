//! Message-by-message tests of chain replication.

use crate::common::testing::Desk;
use crate::model::Wire;
use crate::sim::Disk;

use super::master::{self, Master, Register};
use super::*;

const MASTER: NodeId = NodeId(0);
const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const CLIENT: NodeId = NodeId(9);
const WATCH: master::Rules = master::Rules { patience: Micros::ms(600), lease: Micros::ms(500) };

struct TestServer {
    server: Server,
    desk: Desk<Message, Timer, Write>,
    disk: Store,
    up: bool,
}

struct Cluster {
    places: Vec<TestServer>,
    master: Master,
    desk: Desk<Message, master::Timer, View>,
    register: Register,
    rules: Rules,
    now: Time,
    cut: Vec<(NodeId, NodeId)>,
    lines: Vec<String>,
    told: Vec<kv::Message>,
}

impl Cluster {
    fn new(mistake: Mistake) -> Cluster {
        let rules = Rules { again: Micros::ms(300), mistake };
        let places = SERVERS.map(|id| {
            let (mut desk, disk) = (Desk::new(id.0), Store::default());
            TestServer { server: Server::boot(&mut desk, &disk, &rules), desk, disk, up: true }
        });
        let register = Register::default();
        let mut cluster = Cluster {
            places: Vec::from(places),
            master: Master::boot(&register, Time::ZERO),
            desk: Desk::new(MASTER.0),
            register,
            rules,
            now: Time::ZERO,
            cut: Vec::new(),
            lines: Vec::new(),
            told: Vec::new(),
        };
        cluster.pass(3);
        cluster.lines.clear();
        cluster
    }
    fn place(&mut self, id: NodeId) -> &mut TestServer {
        &mut self.places[id.0 as usize - 1]
    }
    fn deliver(&mut self, from: NodeId, to: NodeId, message: Message) {
        if !matches!(message, Message::Report(_) | Message::Appoint { .. }) {
            self.lines.push(format!("{from} {to} {} {}", message.name(), message.summary()));
        }
        if self.cut.contains(&(from, to)) || self.cut.contains(&(to, from)) {
            return;
        }
        if to == MASTER {
            if let Message::Report(report) = message {
                self.master.on_report(&mut self.desk, from, report, &WATCH);
            }
        } else if self.place(to).up {
            let rules = self.rules;
            let place = self.place(to);
            place.server.on_message(&mut place.desk, &rules, from, message);
        }
    }
    /// Completes all disk writes and delivers all messages, without advancing time.
    fn settle(&mut self) {
        loop {
            let mut still = true;
            for id in SERVERS {
                let rules = self.rules;
                let place = self.place(id);
                for (write, done) in std::mem::take(&mut place.desk.writes).into_iter().filter(|_| place.up) {
                    still = false;
                    place.disk.apply(write);
                    if let Some(timer) = done {
                        place.server.on_timer(&mut place.desk, &rules, timer);
                    }
                }
                for news in place.server.news() {
                    if let News::Answer(_, answer) = news {
                        self.told.push(answer);
                    }
                }
                for (to, message) in self.place(id).desk.sent() {
                    still = false;
                    self.deliver(id, to, message);
                }
            }
            for (view, done) in std::mem::take(&mut self.desk.writes) {
                still = false;
                self.register.apply(view);
                if let Some(timer) = done {
                    self.master.on_timer(&mut self.desk, timer, &WATCH);
                }
            }
            for (to, message) in self.desk.sent() {
                still = false;
                self.deliver(MASTER, to, message);
            }
            if still {
                return;
            }
        }
    }
    /// Advances time in steps of 100 ms, with a heartbeat from every running server in each step.
    fn pass(&mut self, tenths: u64) {
        for _ in 0..tenths {
            self.now += Micros::ms(100);
            self.desk.now = self.now;
            for id in SERVERS {
                let (now, rules) = (self.now, self.rules);
                let place = self.place(id);
                place.desk.now = now;
                if place.up {
                    let report = place.server.report(now);
                    place.desk.send(MASTER, Message::Report(report));
                    place.server.on_timer(&mut place.desk, &rules, Timer::Again);
                }
            }
            self.settle();
            self.master.tick(&mut self.desk, &WATCH, &SERVERS);
            self.settle();
        }
    }
    fn kill(&mut self, id: NodeId) {
        let place = self.place(id);
        place.up = false;
        place.desk.writes.clear();
        place.desk.sent();
    }
    fn restart(&mut self, id: NodeId) {
        let rules = self.rules;
        let place = self.place(id);
        place.up = true;
        place.server = Server::boot(&mut place.desk, &place.disk, &rules);
    }
    /// Submits a client request without delivering any messages.
    fn ask(&mut self, id: NodeId, number: u64, op: Op) {
        let rules = self.rules;
        let place = self.place(id);
        place.server.ask(&mut place.desk, &rules, CLIENT, number, 7, op);
    }
    fn told(&mut self) -> Vec<kv::Message> {
        self.settle();
        std::mem::take(&mut self.told)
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
fn an_update_goes_down_the_chain_and_its_acknowledgement_comes_back() {
    let mut cluster = Cluster::new(Mistake::None);
    assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    let expected = [
        "@1 @2 Update view 1, update 1, value 7:=11",
        "@2 @3 Update view 1, update 1, value 7:=11",
        "@3 @2 Ack view 1, up to update 1",
        "@2 @1 Ack view 1, up to update 1",
    ];
    assert_eq!(cluster.lines, expected);
    assert_eq!(cluster.values(), [Some(11); 3]);
    assert!(SERVERS.iter().all(|id| cluster.place(*id).server.sent().is_empty()));
    // Reads go to the tail and updates to the head. Any other server redirects the client.
    cluster.ask(SERVERS[2], 2, Op::Read);
    cluster.ask(SERVERS[1], 3, Op::Read);
    cluster.ask(SERVERS[1], 4, Op::Write(12));
    let expected = [
        kv::Message::Elsewhere { number: 3, ask: Some(SERVERS[2]) },
        kv::Message::Elsewhere { number: 4, ask: Some(SERVERS[0]) },
        kv::Message::Done { number: 2, value: Some(11) },
    ];
    assert_eq!(cluster.told(), expected);
    // A retry is not applied twice.
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    assert_eq!(cluster.lines.len(), 4);
}

#[test]
fn head_failure_loses_only_unacknowledged_updates() {
    let mut cluster = Cluster::new(Mistake::None);
    cluster.cut.push((SERVERS[0], SERVERS[1]));
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), []);
    cluster.kill(SERVERS[0]);
    cluster.pass(10);
    assert_eq!(cluster.view(), "2: @2 → @3");
    cluster.ask(SERVERS[1], 2, Op::Write(12));
    assert_eq!(cluster.told(), done(2, None));
    // The old head rejoins after the tail and discards its uncommitted update.
    cluster.cut.clear();
    cluster.restart(SERVERS[0]);
    cluster.pass(10);
    assert_eq!(cluster.view(), "3: @2 → @3 → @1 (joining)");
    assert_eq!(cluster.values(), [Some(12); 3]);
    cluster.ask(SERVERS[0], 3, Op::Read);
    assert_eq!(cluster.told(), done(3, Some(12)));
}

#[test]
fn new_tail_replies_to_pending_updates() {
    let mut cluster = Cluster::new(Mistake::None);
    cluster.cut.push((SERVERS[1], SERVERS[2]));
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), [], "the update has not reached the tail");
    cluster.kill(SERVERS[2]);
    cluster.pass(10);
    assert_eq!(cluster.view(), "2: @1 → @2");
    assert_eq!(cluster.told(), done(1, None));
    cluster.ask(SERVERS[1], 2, Op::Read);
    assert_eq!(cluster.told(), done(2, Some(11)));
}

/// Kills the middle server while it has an update that the tail lacks.
fn middle(mistake: Mistake) -> Cluster {
    let mut cluster = Cluster::new(mistake);
    cluster.cut.push((SERVERS[1], SERVERS[2]));
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.kill(SERVERS[1]);
    cluster.lines.clear();
    cluster.pass(10);
    assert_eq!(cluster.view(), "2: @1 → @3");
    cluster
}

#[test]
fn predecessor_resends_updates_after_middle_failure() {
    let mut cluster = middle(Mistake::None);
    let expected = [
        "@3 @1 Hello view 2, last update 0, stored view 1",
        "@1 @3 Sync view 2",
        "@1 @3 Update view 2, update 1, value 7:=11",
        "@3 @1 Ack view 2, up to update 1",
    ];
    assert_eq!(
        cluster.lines.iter().filter(|line| line.contains("view 2")).take(4).collect::<Vec<_>>(),
        expected.each_ref()
    );
    assert_eq!(cluster.told(), done(1, None));
    // Without retransmission, the update is silently lost.
    let mut cluster = middle(Mistake::NoResend);
    assert_eq!(cluster.told(), []);
    cluster.ask(SERVERS[0], 2, Op::Cas(11, 12));
    assert_eq!(cluster.told(), [kv::Message::Differs { number: 2 }]);
    assert_eq!(cluster.values()[0], Some(12));
    assert_eq!(cluster.values()[2], None);
}

#[test]
fn partitioned_tail_stops_serving_before_it_is_replaced() {
    let mut cluster = Cluster::new(Mistake::None);
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    cluster.cut.push((SERVERS[2], MASTER));
    cluster.cut.push((SERVERS[2], SERVERS[1]));
    for _ in 0..12 {
        let before = cluster.view();
        cluster.pass(1);
        cluster.ask(SERVERS[2], 2, Op::Read);
        let read = cluster.told();
        if before != "1: @1 → @2 → @3" {
            assert!(matches!(read[..], [kv::Message::Elsewhere { .. }]), "{before}: {read:?}");
        }
    }
    assert_eq!(cluster.view(), "2: @1 → @2");
}

#[test]
fn server_that_lost_its_disk_rejoins_at_the_tail() {
    let mut cluster = Cluster::new(Mistake::None);
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.kill(SERVERS[2]);
    cluster.pass(10);
    cluster.restart(SERVERS[2]);
    cluster.pass(10);
    // The head loses its disk and restarts before the failure timeout.
    cluster.kill(SERVERS[0]);
    cluster.place(SERVERS[0]).disk = Store::default();
    cluster.restart(SERVERS[0]);
    cluster.pass(10);
    assert_eq!(cluster.view(), "5: @2 → @3 → @1 (joining)");
    assert_eq!(cluster.values(), [Some(11); 3]);
}

#[test]
fn quick_restart_keeps_the_view() {
    let mut cluster = Cluster::new(Mistake::None);
    for (number, id) in (1..).zip(SERVERS) {
        cluster.ask(SERVERS[0], number, Op::Write(10 + number));
        cluster.settle();
        cluster.kill(id);
        cluster.restart(id);
        cluster.pass(6);
        assert_eq!(cluster.values(), [Some(10 + number); 3]);
        assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    }
    cluster.ask(SERVERS[0], 9, Op::Write(19));
    cluster.pass(3);
    assert_eq!(cluster.told.last(), Some(&kv::Message::Done { number: 9, value: None }));
}

#[test]
fn updates_sent_before_a_crash_reach_the_successor() {
    let mut cluster = Cluster::new(Mistake::None);
    cluster.cut.push((SERVERS[1], SERVERS[2]));
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), [], "the update has not reached the tail");
    // After a quick restart, `Sent` holds only the next update, which the tail rejects because of the gap.
    cluster.kill(SERVERS[1]);
    cluster.restart(SERVERS[1]);
    cluster.pass(1);
    cluster.cut.clear();
    cluster.ask(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.told(), []);
    assert_eq!(cluster.values(), [Some(12), Some(12), None]);
    cluster.pass(4);
    assert_eq!(cluster.view(), "1: @1 → @2 → @3");
    assert_eq!(cluster.values(), [Some(12); 3]);
    assert!(SERVERS.iter().all(|id| cluster.place(*id).server.sent().is_empty()));
    cluster.ask(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.told(), done(2, None));
}

#[test]
fn restarted_head_relearns_acks_without_new_writes() {
    let mut cluster = Cluster::new(Mistake::None);
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    cluster.kill(SERVERS[0]);
    cluster.restart(SERVERS[0]);
    cluster.pass(4);
    // The client retries, as if the reply had been lost.
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
}
