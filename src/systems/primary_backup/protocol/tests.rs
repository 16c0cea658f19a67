//! Tests of three servers and a manager on mock ports. Messages are delivered explicitly, so tests read as transcripts.

use crate::common::testing::MockPort;
use crate::model::WireMessage as _;
use crate::sim::Disk;

use super::manager::{self, Manager, ManagerStore, ReplicationMode};
use super::*;

const CLIENT: NodeId = NodeId(9);
const MANAGER: NodeId = NodeId(8);
const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const FENCED: ReplicaConfig = ReplicaConfig { fenced: true, early: false, once: false };
const LEASE: Micros = Micros::ms(500);

struct Host {
    server: Server,
    port: MockPort<Message, Timer, Write>,
    disk: Store,
    up: bool,
    /// Whether its disk writes never complete.
    disk_stalled: bool,
    config: ReplicaConfig,
}

struct Cluster {
    hosts: Vec<Host>,
    manager: Manager,
    port: MockPort<Message, manager::Timer, manager::Write>,
    store: ManagerStore,
    config: manager::ManagerConfig,
    /// Pairs of nodes whose link is cut.
    cut_links: Vec<(NodeId, NodeId)>,
    now: Time,
    replies: Vec<kv::Message>,
    replies_sent: Vec<LogPosition>,
    trace: Vec<String>,
}

impl Cluster {
    fn new(acknowledge: ReplicationMode) -> Cluster {
        let config = manager::ManagerConfig { acknowledge, some: 1, patience: Micros::ms(600), lease: LEASE };
        let host = |id: NodeId| Host {
            server: Server::boot(&Store::default(), Time::ZERO),
            port: MockPort::new(id.0),
            disk: Store::default(),
            up: true,
            disk_stalled: false,
            config: FENCED,
        };
        let mut cluster = Cluster {
            hosts: SERVERS.map(host).into(),
            manager: Manager::boot(&ManagerStore::default(), Time::ZERO, &config),
            port: MockPort::new(MANAGER.0),
            store: ManagerStore::default(),
            config,
            cut_links: Vec::new(),
            now: Time::ZERO,
            replies: Vec::new(),
            replies_sent: Vec::new(),
            trace: Vec::new(),
        };
        cluster.advance(5);
        cluster
    }
    fn host(&mut self, id: NodeId) -> &mut Host {
        &mut self.hosts[id.0 as usize - 1]
    }
    fn stored_value(&self, id: NodeId, key: u32) -> Option<u64> {
        self.hosts[id.0 as usize - 1].disk.state.held.get(&key).map(|(value, _)| *value)
    }
    fn open(&self, from: NodeId, to: NodeId) -> bool {
        !self.cut_links.contains(&(from, to)) && !self.cut_links.contains(&(to, from))
    }
    fn take(&mut self, output: Output) {
        self.replies.extend(output.answers.into_iter().map(|(_, reply)| reply));
        self.replies_sent.extend(output.answered.into_iter().filter_map(|(_, position)| position));
    }
    fn deliver(&mut self, from: NodeId, to: NodeId, message: Message) {
        if !matches!(message, Message::Report(_) | Message::Appoint { .. }) {
            self.trace.push(format!("{from} {to} {} {}", message.name(), message.summary()));
        }
        if !self.open(from, to) {
            return;
        }
        if to == MANAGER {
            if let Message::Report(heartbeat) = message {
                self.manager.on_report(&mut self.port, from, heartbeat, &self.config, &SERVERS);
            }
        } else if self.host(to).up {
            let host = self.host(to);
            let output = host.server.on_message(&mut host.port, from, message, &host.config);
            self.take(output);
        }
    }
    /// Completes all disk writes and delivers all messages, without advancing time.
    fn settle(&mut self) {
        loop {
            let mut still = true;
            for id in SERVERS {
                let host = self.host(id);
                let up = host.up;
                let writes = if host.disk_stalled { Vec::new() } else { std::mem::take(&mut host.port.writes) };
                for (write, done) in writes.into_iter().filter(|_| up) {
                    still = false;
                    let host = self.host(id);
                    host.disk.apply(write);
                    if let Some(timer) = done {
                        let output = host.server.on_timer(&mut host.port, timer, &host.config);
                        self.take(output);
                    }
                }
                for (to, message) in self.host(id).port.take_sent() {
                    still = false;
                    self.deliver(id, to, message);
                }
            }
            for (write, done) in std::mem::take(&mut self.port.writes) {
                still = false;
                self.store.apply(write);
                if let Some(timer) = done {
                    self.manager.on_timer(&mut self.port, timer, &self.config);
                }
            }
            for (to, message) in self.port.take_sent() {
                still = false;
                self.deliver(MANAGER, to, message);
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
                let now = self.now;
                let host = self.host(id);
                host.port.now = now;
                if host.up {
                    let heartbeat = host.server.report(now);
                    host.port.send(MANAGER, Message::Report(heartbeat));
                    host.server.retransmit(&mut host.port, &host.config);
                }
            }
            self.settle();
            self.manager.tick(&mut self.port, &self.config, &SERVERS);
            self.settle();
        }
    }
    fn kill(&mut self, id: NodeId) {
        let host = self.host(id);
        host.up = false;
        host.port.writes.clear();
        host.port.take_sent();
    }
    fn restart(&mut self, id: NodeId) {
        let now = self.now;
        let host = self.host(id);
        (host.up, host.server) = (true, Server::boot(&host.disk, now));
    }
    /// Restarts the manager with an empty disk.
    fn wipe_manager(&mut self) {
        self.store = ManagerStore::default();
        self.manager = Manager::boot(&self.store, self.now, &self.config);
        self.port.writes.clear();
    }
    /// Submits a client request without delivering any messages.
    fn request(&mut self, id: NodeId, number: u64, op: Op) {
        let host = self.host(id);
        let output = host.server.on_client_request(&mut host.port, CLIENT, number, 7, op, &host.config);
        self.take(output);
    }
    fn take_replies(&mut self) -> Vec<kv::Message> {
        self.settle();
        std::mem::take(&mut self.replies)
    }
    fn view(&self) -> String {
        self.manager.view().map_or("none".to_owned(), ToString::to_string)
    }
}

fn done(number: u64, value: Option<u64>) -> Vec<kv::Message> {
    vec![kv::Message::Done { number, value }]
}

#[test]
fn a_write_is_acknowledged_once_all_backups_store_it() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3");
    cluster.trace.clear();
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.replies, [], "no reply before the backups have the write");
    assert_eq!(cluster.take_replies(), done(1, None));
    let written = "view 1, position 1, key 7, value 11";
    assert_eq!(
        cluster.trace,
        [
            &format!("@1 @2 Forward {written}"),
            &format!("@1 @3 Forward {written}"),
            "@2 @1 Forwarded view 1, position 1",
            "@3 @1 Forwarded view 1, position 1",
        ]
    );
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id, 7)), [Some(11); 3]);
    // A retry with the same number is not applied twice. A backup redirects to the primary.
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.request(SERVERS[0], 2, Op::Cas(10, 12));
    cluster.request(SERVERS[1], 3, Op::Read);
    let expected = [kv::Message::Elsewhere { number: 3, ask: Some(SERVERS[0]) }, kv::Message::Differs { number: 2 }];
    assert_eq!(cluster.take_replies(), expected);
}

#[test]
fn most_up_to_date_backup_takes_over_and_old_primary_catches_up() {
    let mut cluster = Cluster::new(ReplicationMode::Some);
    // The first backup misses the write. The second has it, which is enough.
    cluster.cut_links.push((SERVERS[0], SERVERS[1]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.kill(SERVERS[0]);
    cluster.advance(12);
    assert_eq!(cluster.view(), "view 2: primary @3, backups @2");
    cluster.request(SERVERS[2], 2, Op::Read);
    assert_eq!(cluster.take_replies(), done(2, Some(11)));
    cluster.cut_links.clear();
    cluster.restart(SERVERS[0]);
    cluster.advance(15);
    assert_eq!(cluster.view(), "view 3: primary @3, backups @1 @2");
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id, 7)), [Some(11); 3]);
}

#[test]
fn backup_stays_behind_without_retransmission() {
    for (once, final_value) in [(false, Some(12)), (true, Some(10))] {
        let mut cluster = Cluster::new(ReplicationMode::Some);
        cluster.host(SERVERS[0]).config.once = once;
        cluster.request(SERVERS[0], 1, Op::Write(10));
        assert_eq!(cluster.take_replies(), done(1, None));
        // The first backup misses one write, and then rejects the next because of the gap.
        cluster.cut_links.push((SERVERS[0], SERVERS[1]));
        cluster.request(SERVERS[0], 2, Op::Write(11));
        assert_eq!(cluster.take_replies(), done(2, None), "the other backup has it");
        cluster.cut_links.clear();
        cluster.request(SERVERS[0], 3, Op::Write(12));
        assert_eq!(cluster.take_replies(), done(3, None));
        assert_eq!(cluster.stored_value(SERVERS[1], 7), Some(10));
        cluster.advance(20);
        assert_eq!(SERVERS.map(|id| cluster.stored_value(id, 7)), [Some(12), final_value, Some(12)], "once: {once}");
        assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3", "the manager does not detect the lag");
    }
}

#[test]
fn semi_synchronous_failover_waits_for_both_backups() {
    let mut cluster = Cluster::new(ReplicationMode::Some);
    cluster.cut_links.push((SERVERS[0], SERVERS[1]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.kill(SERVERS[0]);
    cluster.kill(SERVERS[2]);
    cluster.advance(20);
    // The remaining backup may lack an acknowledged write, so it cannot take over.
    assert_eq!(
        (cluster.view(), cluster.manager.pending_view()),
        ("view 1: primary @1, backups @2 @3".to_owned(), Some(2))
    );
    cluster.restart(SERVERS[2]);
    cluster.advance(5);
    assert_eq!(cluster.view(), "view 2: primary @3, backups @2");
}

#[test]
fn asynchronous_failover_loses_acknowledged_writes() {
    let mut cluster = Cluster::new(ReplicationMode::None);
    cluster.cut_links.extend([(SERVERS[0], SERVERS[1]), (SERVERS[0], SERVERS[2])]);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None), "the primary does not wait for the backups");
    cluster.kill(SERVERS[0]);
    cluster.advance(12);
    assert_eq!(cluster.view(), "view 2: primary @2, backups @3");
    cluster.request(SERVERS[1], 2, Op::Read);
    assert_eq!(cluster.take_replies(), done(2, None));
    // The old primary rejoins and discards the write, because a newer view exists.
    cluster.cut_links.clear();
    cluster.restart(SERVERS[0]);
    cluster.advance(15);
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id, 7)), [None; 3]);
}

#[test]
fn only_fencing_stops_a_deposed_primary() {
    for fenced in [true, false] {
        let mut cluster = Cluster::new(ReplicationMode::All);
        cluster.host(SERVERS[0]).config.fenced = fenced;
        cluster.request(SERVERS[0], 1, Op::Write(11));
        cluster.settle();
        // The primary is healthy but cut off from the manager.
        cluster.cut_links.push((SERVERS[0], MANAGER));
        cluster.advance(4);
        assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3", "the lease has not expired");
        cluster.advance(10);
        assert_eq!(cluster.view(), "view 2: primary @2, backups @3");
        cluster.request(SERVERS[1], 2, Op::Write(12));
        cluster.settle();
        cluster.take_replies();
        cluster.request(SERVERS[0], 3, Op::Read);
        let event = cluster.take_replies();
        if fenced {
            assert!(matches!(event[..], [kv::Message::Elsewhere { .. }]), "{event:?}");
        } else {
            assert_eq!(event, done(3, Some(11)), "the read is stale");
        }
    }
}

#[test]
fn a_view_that_never_became_active_is_skipped() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.kill(SERVERS[0]);
    // The next primary cannot reach its backup, so it never serves. Then it crashes.
    cluster.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.advance(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 2: primary @2, backups @3".to_owned(), false));
    cluster.kill(SERVERS[1]);
    cluster.advance(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 3: primary @3, backups none".to_owned(), true));
    assert_eq!(cluster.stored_value(SERVERS[2], 7), Some(11));
}

#[test]
fn expired_confirmation_does_not_activate_a_primary() {
    for fenced in [true, false] {
        let config = ReplicaConfig { fenced, ..FENCED };
        let (mut server, mut port) = (Server::boot(&Store::default(), Time::ZERO), MockPort::new(1));
        let view = View { number: 1, primary: SERVERS[0], backups: Rc::from([SERVERS[1]]), acks: 1 };
        let appoint = |confirmed, sent| Message::Appoint { view: view.clone(), confirmed, sent, lease: LEASE };
        server.on_message(&mut port, MANAGER, appoint(false, Time::ZERO), &config);
        server.on_timer(&mut port, Timer::Installed(1), &config);
        let copied = Message::Transferred { view: 1, position: 0 };
        assert!(server.on_message(&mut port, SERVERS[1], copied, &config).news, "the primary reports that it is ready");
        // The server was paused for a whole lease with the confirmation queued, so it may have been replaced.
        port.now = Time::ZERO + LEASE;
        let late = server.on_message(&mut port, MANAGER, appoint(true, Time::ZERO), &config);
        assert_eq!(late.serves, !fenced);
        // If it was not replaced, the manager confirms it again.
        let sent = port.now;
        let again = server.on_message(&mut port, MANAGER, appoint(true, sent), &config);
        assert_eq!((again.serves, server.role()), (fenced, Role::Primary));
    }
}

#[test]
fn view_change_completes_after_a_manager_crash() {
    let mut cluster = Cluster::new(ReplicationMode::Some);
    // The manager reaches only 1 of 3 servers. It seals that server but cannot decide.
    cluster.cut_links.extend([(SERVERS[0], MANAGER), (SERVERS[2], MANAGER)]);
    cluster.advance(12);
    assert_eq!(
        (cluster.view(), cluster.manager.pending_view()),
        ("view 1: primary @1, backups @2 @3".to_owned(), Some(2))
    );
    // The manager crashes. After its restart, all servers are healthy and in their appointed incarnations.
    cluster.manager = Manager::boot(&cluster.store, cluster.now, &cluster.config);
    cluster.cut_links.clear();
    cluster.advance(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 2: primary @1, backups @2 @3".to_owned(), true));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id, 7)), [Some(11); 3], "the sealed server rejoins");
}

#[test]
fn manager_that_lost_its_disk_never_reuses_a_view_number() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    // The manager loses its disk after announcing view 2, but before any server has stored that view.
    cluster.host(SERVERS[1]).disk_stalled = true;
    cluster.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.kill(SERVERS[0]);
    cluster.advance(12);
    assert_eq!((cluster.view(), cluster.manager.active()), ("view 2: primary @2, backups @3".to_owned(), false));
    cluster.wipe_manager();
    cluster.advance(12);
    assert_eq!(cluster.view(), "none", "the crashed server may know a newer view");
    cluster.restart(SERVERS[0]);
    cluster.advance(5);
    assert_eq!(cluster.view(), "view 3: primary @1, backups @2 @3");
    // No server resumes the view that was announced earlier.
    cluster.host(SERVERS[1]).disk_stalled = false;
    cluster.cut_links.clear();
    cluster.advance(5);
    assert!(cluster.manager.active());
    cluster.request(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), done(2, None));
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id, 7)), [Some(12); 3]);
}

#[test]
fn manager_that_lost_its_disk_waits_out_old_leases() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    cluster.config.patience = Micros::ms(200);
    cluster.advance(1);
    cluster.wipe_manager();
    // One heartbeat arrives from the primary, which holds a 500 ms lease. The reply is lost, and then the link is cut.
    let heartbeat = cluster.hosts[0].server.report(cluster.now);
    cluster.manager.on_report(&mut cluster.port, SERVERS[0], heartbeat, &cluster.config, &SERVERS);
    cluster.port.take_sent();
    let is_serving = |cluster: &Cluster| cluster.hosts[0].server.is_serving(cluster.now, &FENCED);
    cluster.cut_links.push((SERVERS[0], MANAGER));
    let (mut overlap, mut views) = (false, Vec::new());
    for _ in 0..12 {
        cluster.advance(1);
        overlap |= is_serving(&cluster) && cluster.manager.active();
        views.push(cluster.view());
    }
    assert!(!overlap, "{views:?}");
    assert_eq!(views.last().map(String::as_str), Some("view 2: primary @2, backups @3"));
}
