//! Tests of three servers and a manager on mock ports. Messages are delivered explicitly, so tests read as transcripts.

use crate::common::test_cluster::{Protocol, TestCluster, TestNode, TestPort};
use crate::common::testing::MockPort;

use super::manager::{self, Manager, ManagerConfig, ManagerStore, ReplicationMode};
use super::*;

const CLIENT: NodeId = NodeId(9);
const MANAGER: NodeId = NodeId(8);
const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const FENCED: ReplicaConfig = ReplicaConfig { fenced: true, early: false, once: false };
const KEY: u32 = 7;
const LEASE: Micros = Micros::ms(500);

impl Protocol for Server {
    type Message = Message;
    type Timer = Timer;
    type Disk = Store;
    type Config = ReplicaConfig;
    type Output = Output;
    fn boot(port: &mut TestPort<Self>, disk: &Store, _: &ReplicaConfig) -> Server {
        Server::boot(disk, port.now)
    }
    fn on_message(
        &mut self,
        port: &mut TestPort<Self>,
        config: &ReplicaConfig,
        from: NodeId,
        message: Message,
    ) -> Vec<Output> {
        vec![self.on_message(port, from, message, config)]
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &ReplicaConfig, timer: Timer) -> Vec<Output> {
        vec![self.on_timer(port, timer, config)]
    }
}

impl Protocol for Manager {
    type Message = Message;
    type Timer = manager::Timer;
    type Disk = ManagerStore;
    type Config = ManagerConfig;
    type Output = ();
    fn boot(port: &mut TestPort<Self>, disk: &ManagerStore, config: &ManagerConfig) -> Manager {
        Manager::boot(disk, port.now, config)
    }
    fn on_message(
        &mut self,
        port: &mut TestPort<Self>,
        config: &ManagerConfig,
        from: NodeId,
        message: Message,
    ) -> Vec<()> {
        if let Message::Report(heartbeat) = message {
            self.on_report(port, from, heartbeat, config, &SERVERS);
        }
        Vec::new()
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &ManagerConfig, timer: manager::Timer) -> Vec<()> {
        self.on_timer(port, timer, config);
        Vec::new()
    }
}

struct Cluster {
    servers: TestCluster<Server>,
    manager: TestNode<Manager>,
}

impl Cluster {
    fn new(mode: ReplicationMode) -> Cluster {
        let config = ManagerConfig { acknowledge: mode, some: 1, patience: Micros::ms(600), lease: LEASE };
        let servers = SERVERS.into_iter().map(|id| TestNode::new(id, FENCED)).collect();
        let mut cluster = Cluster { servers, manager: TestNode::new(MANAGER, config) };
        cluster.advance(5);
        cluster
    }

    fn settle(&mut self) {
        self.servers.settle_with(&mut self.manager);
    }

    /// Advances time in steps of 100 ms, with a heartbeat and a retry from every running server in each step.
    fn advance(&mut self, ticks: u64) {
        for _ in 0..ticks {
            self.servers.advance(Micros::ms(100));
            self.manager.port.now = self.servers.now;
            for node in self.servers.nodes.iter_mut().filter(|node| node.is_up) {
                node.port.send(MANAGER, Message::Report(node.state.report(node.port.now)));
                node.fire(Timer::Again);
            }
            self.settle();
            self.manager.state.tick(&mut self.manager.port, &self.manager.config, &SERVERS);
            self.settle();
        }
    }

    fn view(&self) -> String {
        self.manager.state.view().map_or("none".to_owned(), ToString::to_string)
    }

    /// Restarts the manager with an empty disk.
    fn wipe_manager(&mut self) {
        self.manager.disk = ManagerStore::default();
        self.manager.restart();
    }

    /// Submits a client request without delivering any messages.
    fn request(&mut self, id: NodeId, number: u64, op: Op) {
        self.servers
            .node(id)
            .call(|server, port, config| vec![server.on_client_request(port, CLIENT, number, KEY, op, config)]);
    }

    /// Runs until idle and takes the replies to clients.
    fn take_replies(&mut self) -> Vec<kv::Message> {
        self.settle();
        self.servers.outputs.drain(..).flat_map(|(_, output)| output.answers).map(|(_, reply)| reply).collect()
    }

    fn stored_value(&mut self, id: NodeId) -> Option<u64> {
        self.servers.node(id).disk.state.held.get(&KEY).map(|(value, _)| *value)
    }
}

fn done(number: u64, value: Option<u64>) -> Vec<kv::Message> {
    vec![kv::Message::Done { number, value }]
}

#[test]
fn a_write_is_acknowledged_once_all_backups_store_it() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3");
    cluster.servers.sent.clear();
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.servers.nodes[0].outputs, [Output::default()], "no reply before the backups have the write");
    assert_eq!(cluster.take_replies(), done(1, None));
    let written = "view 1, position 1, key 7, value 11";
    assert_eq!(
        cluster.servers.transcript(),
        [
            &format!("@1 @2 Forward {written}"),
            &format!("@1 @3 Forward {written}"),
            "@2 @1 Forwarded view 1, position 1",
            "@3 @1 Forwarded view 1, position 1",
        ]
    );
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id)), [Some(11); 3]);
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
    cluster.servers.cut_links.push((SERVERS[0], SERVERS[1]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    cluster.servers.node(SERVERS[0]).crash();
    cluster.advance(12);
    assert_eq!(cluster.view(), "view 2: primary @3, backups @2");
    cluster.request(SERVERS[2], 2, Op::Read);
    assert_eq!(cluster.take_replies(), done(2, Some(11)));
    cluster.servers.cut_links.clear();
    cluster.servers.node(SERVERS[0]).restart();
    cluster.advance(15);
    assert_eq!(cluster.view(), "view 3: primary @3, backups @1 @2");
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id)), [Some(11); 3]);
}

#[test]
fn backup_stays_behind_without_retransmission() {
    for (once, final_value) in [(false, Some(12)), (true, Some(10))] {
        let mut cluster = Cluster::new(ReplicationMode::Some);
        cluster.servers.node(SERVERS[0]).config.once = once;
        cluster.request(SERVERS[0], 1, Op::Write(10));
        assert_eq!(cluster.take_replies(), done(1, None));
        // The first backup misses one write, and then rejects the next because of the gap.
        cluster.servers.cut_links.push((SERVERS[0], SERVERS[1]));
        cluster.request(SERVERS[0], 2, Op::Write(11));
        assert_eq!(cluster.take_replies(), done(2, None), "the other backup has it");
        cluster.servers.cut_links.clear();
        cluster.request(SERVERS[0], 3, Op::Write(12));
        assert_eq!(cluster.take_replies(), done(3, None));
        assert_eq!(cluster.stored_value(SERVERS[1]), Some(10));
        cluster.advance(20);
        assert_eq!(SERVERS.map(|id| cluster.stored_value(id)), [Some(12), final_value, Some(12)], "once: {once}");
        assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3", "the manager does not detect the lag");
    }
}

#[test]
fn semi_synchronous_failover_waits_for_both_backups() {
    let mut cluster = Cluster::new(ReplicationMode::Some);
    cluster.servers.cut_links.push((SERVERS[0], SERVERS[1]));
    cluster.request(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.servers.node(SERVERS[0]).crash();
    cluster.servers.node(SERVERS[2]).crash();
    cluster.advance(20);
    // The remaining backup may lack an acknowledged write, so it cannot take over.
    assert_eq!(
        (cluster.view(), cluster.manager.state.pending_view()),
        ("view 1: primary @1, backups @2 @3".to_owned(), Some(2))
    );
    cluster.servers.node(SERVERS[2]).restart();
    cluster.advance(5);
    assert_eq!(cluster.view(), "view 2: primary @3, backups @2");
}

#[test]
fn asynchronous_failover_loses_acknowledged_writes() {
    let mut cluster = Cluster::new(ReplicationMode::None);
    cluster.servers.cut_links.extend([(SERVERS[0], SERVERS[1]), (SERVERS[0], SERVERS[2])]);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None), "the primary does not wait for the backups");
    cluster.servers.node(SERVERS[0]).crash();
    cluster.advance(12);
    assert_eq!(cluster.view(), "view 2: primary @2, backups @3");
    cluster.request(SERVERS[1], 2, Op::Read);
    assert_eq!(cluster.take_replies(), done(2, None));
    // The old primary rejoins and discards the write, because a newer view exists.
    cluster.servers.cut_links.clear();
    cluster.servers.node(SERVERS[0]).restart();
    cluster.advance(15);
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id)), [None; 3]);
}

#[test]
fn only_fencing_stops_a_deposed_primary() {
    for fenced in [true, false] {
        let mut cluster = Cluster::new(ReplicationMode::All);
        cluster.servers.node(SERVERS[0]).config.fenced = fenced;
        cluster.request(SERVERS[0], 1, Op::Write(11));
        cluster.settle();
        // The primary is healthy but cut off from the manager.
        cluster.servers.cut_links.push((SERVERS[0], MANAGER));
        cluster.advance(4);
        assert_eq!(cluster.view(), "view 1: primary @1, backups @2 @3", "the lease has not expired");
        cluster.advance(10);
        assert_eq!(cluster.view(), "view 2: primary @2, backups @3");
        cluster.request(SERVERS[1], 2, Op::Write(12));
        cluster.take_replies();
        cluster.request(SERVERS[0], 3, Op::Read);
        let replies = cluster.take_replies();
        if fenced {
            assert!(matches!(replies[..], [kv::Message::Elsewhere { .. }]), "{replies:?}");
        } else {
            assert_eq!(replies, done(3, Some(11)), "the read is stale");
        }
    }
}

#[test]
fn a_view_that_never_became_active_is_skipped() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    cluster.settle();
    cluster.servers.node(SERVERS[0]).crash();
    // The next primary cannot reach its backup, so it never serves. Then it crashes.
    cluster.servers.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.advance(12);
    assert_eq!((cluster.view(), cluster.manager.state.active()), ("view 2: primary @2, backups @3".to_owned(), false));
    cluster.servers.node(SERVERS[1]).crash();
    cluster.advance(12);
    assert_eq!((cluster.view(), cluster.manager.state.active()), ("view 3: primary @3, backups none".to_owned(), true));
    assert_eq!(cluster.stored_value(SERVERS[2]), Some(11));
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
        let transferred = Message::Transferred { view: 1, position: 0 };
        assert!(
            server.on_message(&mut port, SERVERS[1], transferred, &config).news,
            "the primary reports that it is ready"
        );
        // The server was paused for a whole lease with the confirmation queued, so it may have been replaced.
        port.now = Time::ZERO + LEASE;
        let late = server.on_message(&mut port, MANAGER, appoint(true, Time::ZERO), &config);
        assert_eq!(late.serves, !fenced);
        // If it was not replaced, the manager confirms it again.
        let sent = port.now;
        let renewed = server.on_message(&mut port, MANAGER, appoint(true, sent), &config);
        assert_eq!((renewed.serves, server.role()), (fenced, Role::Primary));
    }
}

#[test]
fn view_change_completes_after_a_manager_crash() {
    let mut cluster = Cluster::new(ReplicationMode::Some);
    // The manager reaches only 1 of 3 servers. It seals that server but cannot decide.
    cluster.servers.cut_links.extend([(SERVERS[0], MANAGER), (SERVERS[2], MANAGER)]);
    cluster.advance(12);
    assert_eq!(
        (cluster.view(), cluster.manager.state.pending_view()),
        ("view 1: primary @1, backups @2 @3".to_owned(), Some(2))
    );
    // The manager crashes. After its restart, all servers are healthy and in their appointed incarnations.
    cluster.manager.restart();
    cluster.servers.cut_links.clear();
    cluster.advance(12);
    assert_eq!(
        (cluster.view(), cluster.manager.state.active()),
        ("view 2: primary @1, backups @2 @3".to_owned(), true)
    );
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id)), [Some(11); 3], "the sealed server rejoins");
}

#[test]
fn manager_that_lost_its_disk_never_reuses_a_view_number() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    cluster.request(SERVERS[0], 1, Op::Write(11));
    assert_eq!(cluster.take_replies(), done(1, None));
    // The manager loses its disk after announcing view 2, but before any server has stored that view.
    cluster.servers.node(SERVERS[1]).is_disk_stalled = true;
    cluster.servers.cut_links.push((SERVERS[1], SERVERS[2]));
    cluster.servers.node(SERVERS[0]).crash();
    cluster.advance(12);
    assert_eq!((cluster.view(), cluster.manager.state.active()), ("view 2: primary @2, backups @3".to_owned(), false));
    cluster.wipe_manager();
    cluster.advance(12);
    assert_eq!(cluster.view(), "none", "the crashed server may know a newer view");
    cluster.servers.node(SERVERS[0]).restart();
    cluster.advance(5);
    assert_eq!(cluster.view(), "view 3: primary @1, backups @2 @3");
    // No server resumes the view that was announced earlier.
    cluster.servers.node(SERVERS[1]).is_disk_stalled = false;
    cluster.servers.cut_links.clear();
    cluster.advance(5);
    assert!(cluster.manager.state.active());
    cluster.request(SERVERS[0], 2, Op::Write(12));
    assert_eq!(cluster.take_replies(), done(2, None));
    assert_eq!(SERVERS.map(|id| cluster.stored_value(id)), [Some(12); 3]);
}

#[test]
fn manager_that_lost_its_disk_waits_out_old_leases() {
    let mut cluster = Cluster::new(ReplicationMode::All);
    cluster.manager.config.patience = Micros::ms(200);
    cluster.advance(1);
    cluster.wipe_manager();
    // One heartbeat arrives from the primary, which holds a 500 ms lease. The reply is lost, and then the link is cut.
    let heartbeat = cluster.servers.nodes[0].state.report(cluster.servers.now);
    cluster.manager.receive(SERVERS[0], Message::Report(heartbeat));
    cluster.manager.port.sent.clear();
    let is_serving = |cluster: &Cluster| cluster.servers.nodes[0].state.is_serving(cluster.servers.now, &FENCED);
    cluster.servers.cut_links.push((SERVERS[0], MANAGER));
    let (mut overlap, mut views) = (false, Vec::new());
    for _ in 0..12 {
        cluster.advance(1);
        overlap |= is_serving(&cluster) && cluster.manager.state.active();
        views.push(cluster.view());
    }
    assert!(!overlap, "{views:?}");
    assert_eq!(views.last().map(String::as_str), Some("view 2: primary @2, backups @3"));
}
