//! Tests of three servers and a manager on mock ports. Messages are delivered explicitly, so tests read as transcripts.

use crate::common::testing::Desk;
use crate::model::Wire as _;
use crate::sim::Disk;

use super::manager::{self, Acknowledge, Manager, Register};
use super::*;

const CLIENT: NodeId = NodeId(9);
const MANAGER: NodeId = NodeId(8);
const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const FENCED: Rules = Rules { fenced: true, early: false, once: false };
const LEASE: Micros = Micros::ms(500);

struct Host {
    server: Server,
    desk: Desk<Message, Timer, Write>,
    disk: Store,
    up: bool,
    /// Whether its disk writes never complete.
    stuck: bool,
    rules: Rules,
}

struct Cluster {
    hosts: Vec<Host>,
    manager: Manager,
    desk: Desk<Message, manager::Timer, manager::Write>,
    register: Register,
    rules: manager::Rules,
    /// Pairs of nodes whose link is cut.
    cut: Vec<(NodeId, NodeId)>,
    now: Time,
    told: Vec<kv::Message>,
    answered: Vec<Place>,
    lines: Vec<String>,
}

impl Cluster {
    fn new(acknowledge: Acknowledge) -> Cluster {
        let rules = manager::Rules { acknowledge, some: 1, patience: Micros::ms(600), lease: LEASE };
        let host = |id: NodeId| Host {
            server: Server::boot(&Store::default(), Time::ZERO),
            desk: Desk::new(id.0),
            disk: Store::default(),
            up: true,
            stuck: false,
            rules: FENCED,
        };
        let mut cluster = Cluster {
            hosts: SERVERS.map(host).into(),
            manager: Manager::boot(&Register::default(), Time::ZERO, &rules),
            desk: Desk::new(MANAGER.0),
            register: Register::default(),
            rules,
            cut: Vec::new(),
            now: Time::ZERO,
            told: Vec::new(),
            answered: Vec::new(),
            lines: Vec::new(),
        };
        cluster.pass(5);
        cluster
    }
    fn host(&mut self, id: NodeId) -> &mut Host {
        &mut self.hosts[id.0 as usize - 1]
    }
    fn has(&self, id: NodeId, key: u32) -> Option<u64> {
        self.hosts[id.0 as usize - 1].disk.state.held.get(&key).map(|(value, _)| *value)
    }
    fn open(&self, from: NodeId, to: NodeId) -> bool {
        !self.cut.contains(&(from, to)) && !self.cut.contains(&(to, from))
    }
    fn take(&mut self, outcome: Outcome) {
        self.told.extend(outcome.answers.into_iter().map(|(_, answer)| answer));
        self.answered.extend(outcome.answered.into_iter().filter_map(|(_, place)| place));
    }
    fn deliver(&mut self, from: NodeId, to: NodeId, message: Message) {
        if !matches!(message, Message::Report(_) | Message::Appoint { .. }) {
            self.lines.push(format!("{from} {to} {} {}", message.name(), message.summary()));
        }
        if !self.open(from, to) {
            return;
        }
        if to == MANAGER {
            if let Message::Report(report) = message {
                self.manager.on_report(&mut self.desk, from, report, &self.rules, &SERVERS);
            }
        } else if self.host(to).up {
            let host = self.host(to);
            let outcome = host.server.on_message(&mut host.desk, from, message, &host.rules);
            self.take(outcome);
        }
    }
    /// Completes all disk writes and delivers all messages, without advancing time.
    fn settle(&mut self) {
        loop {
            let mut still = true;
            for id in SERVERS {
                let host = self.host(id);
                let up = host.up;
                let writes = if host.stuck { Vec::new() } else { std::mem::take(&mut host.desk.writes) };
                for (write, done) in writes.into_iter().filter(|_| up) {
                    still = false;
                    let host = self.host(id);
                    host.disk.apply(write);
                    if let Some(timer) = done {
                        let outcome = host.server.on_timer(&mut host.desk, timer, &host.rules);
                        self.take(outcome);
                    }
                }
                for (to, message) in self.host(id).desk.sent() {
                    still = false;
                    self.deliver(id, to, message);
                }
            }
            for (write, done) in std::mem::take(&mut self.desk.writes) {
                still = false;
                self.register.apply(write);
                if let Some(timer) = done {
                    self.manager.on_timer(&mut self.desk, timer, &self.rules);
                }
            }
            for (to, message) in self.desk.sent() {
                still = false;
                self.deliver(MANAGER, to, message);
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
                let now = self.now;
                let host = self.host(id);
                host.desk.now = now;
                if host.up {
                    let report = host.server.report(now);
                    host.desk.send(MANAGER, Message::Report(report));
                    host.server.again(&mut host.desk, &host.rules);
                }
            }
            self.settle();
            self.manager.tick(&mut self.desk, &self.rules, &SERVERS);
            self.settle();
        }
    }
    fn kill(&mut self, id: NodeId) {
        let host = self.host(id);
        host.up = false;
        host.desk.writes.clear();
        host.desk.sent();
    }
    fn restart(&mut self, id: NodeId) {
        let now = self.now;
        let host = self.host(id);
        (host.up, host.server) = (true, Server::boot(&host.disk, now));
    }
    /// Restarts the manager with an empty disk.
    fn forget(&mut self) {
        self.register = Register::default();
        self.manager = Manager::boot(&self.register, self.now, &self.rules);
        self.desk.writes.clear();
    }
    /// Submits a client request without delivering any messages.
    fn ask(&mut self, id: NodeId, number: u64, op: Op) {
        let host = self.host(id);
        let outcome = host.server.ask(&mut host.desk, CLIENT, number, 7, op, &host.rules);
        self.take(outcome);
    }
    fn told(&mut self) -> Vec<kv::Message> {
        self.settle();
        std::mem::take(&mut self.told)
    }
    fn view(&self) -> String {
        self.manager.view().map_or("none".to_owned(), ToString::to_string)
    }
}

fn done(number: u64, value: Option<u64>) -> Vec<kv::Message> {
    vec![kv::Message::Done { number, value }]
}

#[test]
fn a_write_is_answered_when_all_of_the_view_have_it() {
    let mut cluster = Cluster::new(Acknowledge::All);
    assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3");
    cluster.lines.clear();
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told, [], "no reply before the backups have the write");
    assert_eq!(cluster.told(), done(1, None));
    let written = "view 1, position 1, key 7, value 11";
    assert_eq!(
        cluster.lines,
        [
            &format!("@1 @2 Forward {written}"),
            &format!("@1 @3 Forward {written}"),
            "@2 @1 Forwarded view 1, position 1",
            "@3 @1 Forwarded view 1, position 1",
        ]
    );
    assert_eq!(SERVERS.map(|id| cluster.has(id, 7)), [Some(11); 3]);
    // A retry with the same number is not applied twice. A backup redirects to the primary.
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    cluster.ask(SERVERS[0], 2, Op::Cas(10, 12));
    cluster.ask(SERVERS[1], 3, Op::Read);
    let expected = [kv::Message::Elsewhere { number: 3, ask: Some(SERVERS[0]) }, kv::Message::Differs { number: 2 }];
    assert_eq!(cluster.told(), expected);
}

#[test]
fn most_up_to_date_backup_takes_over_and_old_primary_catches_up() {
    let mut cluster = Cluster::new(Acknowledge::Some);
    // The first backup misses the write. The second has it, which is enough.
    cluster.cut.push((SERVERS[0], SERVERS[1]));
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    cluster.kill(SERVERS[0]);
    cluster.pass(12);
    assert_eq!(cluster.view(), "view 2: primary @3, backups @2");
    cluster.ask(SERVERS[2], 2, Op::Read);
    assert_eq!(cluster.told(), done(2, Some(11)));
    cluster.cut.clear();
    cluster.restart(SERVERS[0]);
    cluster.pass(15);
    assert_eq!(cluster.view(), "view 3: primary @3, backups @1 @2");
    assert_eq!(SERVERS.map(|id| cluster.has(id, 7)), [Some(11); 3]);
}

#[test]
fn backup_stays_behind_without_retransmission() {
    for (once, later) in [(false, Some(12)), (true, Some(10))] {
        let mut cluster = Cluster::new(Acknowledge::Some);
        cluster.host(SERVERS[0]).rules.once = once;
        cluster.ask(SERVERS[0], 1, Op::Write(10));
        assert_eq!(cluster.told(), done(1, None));
        // The first backup misses one write, and then rejects the next because of the gap.
        cluster.cut.push((SERVERS[0], SERVERS[1]));
        cluster.ask(SERVERS[0], 2, Op::Write(11));
        assert_eq!(cluster.told(), done(2, None), "the other backup has it");
        cluster.cut.clear();
        cluster.ask(SERVERS[0], 3, Op::Write(12));
        assert_eq!(cluster.told(), done(3, None));
        assert_eq!(cluster.has(SERVERS[1], 7), Some(10));
        cluster.pass(20);
        assert_eq!(SERVERS.map(|id| cluster.has(id, 7)), [Some(12), later, Some(12)], "once: {once}");
        assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3", "the manager does not detect the lag");
    }
}

#[test]
fn semi_synchronous_failover_waits_for_both_backups() {
    let mut cluster = Cluster::new(Acknowledge::Some);
    cluster.cut.push((SERVERS[0], SERVERS[1]));
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.kill(SERVERS[0]);
    cluster.kill(SERVERS[2]);
    cluster.pass(20);
    // The remaining backup may lack an acknowledged write, so it cannot take over.
    assert_eq!((cluster.view(), cluster.manager.electing()), ("view 1: primary @1, backups @2 @3".to_owned(), Some(2)));
    cluster.restart(SERVERS[2]);
    cluster.pass(5);
    assert_eq!(cluster.view(), "view 2: primary @3, backups @2");
}

#[test]
fn asynchronous_failover_loses_acknowledged_writes() {
    let mut cluster = Cluster::new(Acknowledge::None);
    cluster.cut.extend([(SERVERS[0], SERVERS[1]), (SERVERS[0], SERVERS[2])]);
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None), "the primary does not wait for the backups");
    cluster.kill(SERVERS[0]);
    cluster.pass(12);
    assert_eq!(cluster.view(), "view 2: primary @2, backups @3");
    cluster.ask(SERVERS[1], 2, Op::Read);
    assert_eq!(cluster.told(), done(2, None));
    // The old primary rejoins and discards the write, because a newer view exists.
    cluster.cut.clear();
    cluster.restart(SERVERS[0]);
    cluster.pass(15);
    assert_eq!(SERVERS.map(|id| cluster.has(id, 7)), [None; 3]);
}

#[test]
fn an_old_primary_stops_before_another_begins_and_without_fencing_it_does_not() {
    for fenced in [true, false] {
        let mut cluster = Cluster::new(Acknowledge::All);
        cluster.host(SERVERS[0]).rules.fenced = fenced;
        cluster.ask(SERVERS[0], 1, Op::Write(11));
        cluster.settle();
        // The primary is healthy but cut off from the manager.
        cluster.cut.push((SERVERS[0], MANAGER));
        cluster.pass(4);
        assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3", "the lease has not expired");
        cluster.pass(10);
        assert_eq!(cluster.view(), "view 2: primary @2, backups @3");
        cluster.ask(SERVERS[1], 2, Op::Write(12));
        cluster.settle();
        cluster.told();
        cluster.ask(SERVERS[0], 3, Op::Read);
        let told = cluster.told();
        if fenced {
            assert!(matches!(told[..], [kv::Message::Elsewhere { .. }]), "{told:?}");
        } else {
            assert_eq!(told, done(3, Some(11)), "the read is stale");
        }
    }
}

#[test]
fn a_view_whose_primary_died_before_it_served_is_passed_over() {
    let mut cluster = Cluster::new(Acknowledge::All);
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.kill(SERVERS[0]);
    // The next primary cannot reach its backup, so it never serves. Then it crashes.
    cluster.cut.push((SERVERS[1], SERVERS[2]));
    cluster.pass(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 2: primary @2, backups @3".to_owned(), false));
    cluster.kill(SERVERS[1]);
    cluster.pass(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 3: primary @3, backups none".to_owned(), true));
    assert_eq!(cluster.has(SERVERS[2], 7), Some(11));
}

#[test]
fn expired_confirmation_does_not_activate_a_primary() {
    for fenced in [true, false] {
        let rules = Rules { fenced, ..FENCED };
        let (mut server, mut desk) = (Server::boot(&Store::default(), Time::ZERO), Desk::new(1));
        let view = View { number: 1, primary: SERVERS[0], backups: Rc::from([SERVERS[1]]), acks: 1 };
        let appoint = |confirmed, sent| Message::Appoint { view: view.clone(), confirmed, sent, lease: LEASE };
        server.on_message(&mut desk, MANAGER, appoint(false, Time::ZERO), &rules);
        server.on_timer(&mut desk, Timer::Installed(1), &rules);
        let copied = Message::Transferred { view: 1, position: 0 };
        assert!(server.on_message(&mut desk, SERVERS[1], copied, &rules).news, "the primary reports that it is ready");
        // The server was paused for a whole lease with the confirmation queued, so it may have been replaced.
        desk.now = Time::ZERO + LEASE;
        let late = server.on_message(&mut desk, MANAGER, appoint(true, Time::ZERO), &rules);
        assert_eq!(late.serves, !fenced);
        // If it was not replaced, the manager confirms it again.
        let sent = desk.now;
        let again = server.on_message(&mut desk, MANAGER, appoint(true, sent), &rules);
        assert_eq!((again.serves, server.role()), (fenced, Role::Primary));
    }
}

#[test]
fn view_change_completes_after_a_manager_crash() {
    let mut cluster = Cluster::new(Acknowledge::Some);
    // The manager reaches only 1 of 3 servers. It seals that server but cannot decide.
    cluster.cut.extend([(SERVERS[0], MANAGER), (SERVERS[2], MANAGER)]);
    cluster.pass(12);
    assert_eq!((cluster.view(), cluster.manager.electing()), ("view 1: primary @1, backups @2 @3".to_owned(), Some(2)));
    // The manager crashes. After its restart, all servers are healthy and in their appointed incarnations.
    cluster.manager = Manager::boot(&cluster.register, cluster.now, &cluster.rules);
    cluster.cut.clear();
    cluster.pass(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 2: primary @1, backups @2 @3".to_owned(), true));
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    assert_eq!(SERVERS.map(|id| cluster.has(id, 7)), [Some(11); 3], "the sealed server rejoins");
}

#[test]
fn manager_that_lost_its_disk_never_reuses_a_view_number() {
    let mut cluster = Cluster::new(Acknowledge::All);
    cluster.ask(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.told(), done(1, None));
    // The manager loses its disk after announcing view 2, but before any server has stored that view.
    cluster.host(SERVERS[1]).stuck = true;
    cluster.cut.push((SERVERS[1], SERVERS[2]));
    cluster.kill(SERVERS[0]);
    cluster.pass(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 2: primary @2, backups @3".to_owned(), false));
    cluster.forget();
    cluster.pass(12);
    assert_eq!(cluster.view(), "none", "the crashed server may know a newer view");
    cluster.restart(SERVERS[0]);
    cluster.pass(5);
    assert_eq!(cluster.view(), "view 3: primary @1, backups @2 @3");
    // No server resumes the view that was announced earlier.
    cluster.host(SERVERS[1]).stuck = false;
    cluster.cut.clear();
    cluster.pass(5);
    assert!(cluster.manager.active());
    cluster.ask(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.told(), done(2, None));
    assert_eq!(SERVERS.map(|id| cluster.has(id, 7)), [Some(12); 3]);
}

#[test]
fn manager_that_lost_its_disk_waits_out_old_leases() {
    let mut cluster = Cluster::new(Acknowledge::All);
    cluster.rules.patience = Micros::ms(200);
    cluster.pass(1);
    cluster.forget();
    // One heartbeat arrives from the primary, which holds a 500 ms lease. The reply is lost, and then the link is cut.
    let report = cluster.hosts[0].server.report(cluster.now);
    cluster.manager.on_report(&mut cluster.desk, SERVERS[0], report, &cluster.rules, &SERVERS);
    cluster.desk.sent();
    let served = |cluster: &Cluster| cluster.hosts[0].server.serves(cluster.now, &FENCED);
    cluster.cut.push((SERVERS[0], MANAGER));
    let (mut both, mut views) = (false, Vec::new());
    for _ in 0..12 {
        cluster.pass(1);
        both |= served(&cluster) && cluster.manager.active();
        views.push(cluster.view());
    }
    assert!(!both, "{views:?}");
    assert_eq!(views.last().map(String::as_str), Some("view 2: primary @2, backups @3"));
}
