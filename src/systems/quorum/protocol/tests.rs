//! Tests of a small ring on mock ports. Messages are delivered explicitly, so tests read as transcripts.

use crate::common::testing::MockPort;
use crate::model::WireMessage as _;
use crate::sim::{Disk, Time};

use super::*;

const CONFIG: NodeConfig = NodeConfig {
    n: 3,
    r: 2,
    w: 2,
    versions: Versioning::Number,
    read_back: false,
    sloppy: false,
    handoff: true,
    repair: RepairPolicy::Both,
    virtual_nodes: 8,
    timeout: Micros::ms(400),
};
const CLIENT: NodeId = NodeId(9);
const KEY: u32 = 7;

struct Host {
    node: Node,
    port: MockPort<Message, Timer, Write>,
    disk: Store,
    up: bool,
}

/// All nodes, and the replies sent to clients.
struct Cluster {
    hosts: Vec<Host>,
    config: NodeConfig,
    replies: Vec<kv::Message>,
    /// A transcript of the messages sent.
    trace: Vec<String>,
    totals: Output,
}

impl Cluster {
    /// Creates nodes 1 to 5.
    fn new(config: NodeConfig) -> Cluster {
        let mut cluster =
            Cluster { hosts: Vec::new(), config, replies: Vec::new(), trace: Vec::new(), totals: Output::default() };
        for id in 1..=5 {
            let (mut port, disk) = (MockPort::new(id), Store::default());
            let mut node = Node::boot(&mut port, &disk);
            node.set_members(&[1, 2, 3, 4, 5].map(NodeId), &config);
            cluster.hosts.push(Host { node, port, disk, up: true });
        }
        cluster.settle();
        cluster
    }
    fn host(&mut self, id: NodeId) -> &mut Host {
        &mut self.hosts[id.0 as usize - 1]
    }
    /// Returns the key's replicas in ring order, followed by the other nodes.
    fn preference_list(&self) -> Vec<NodeId> {
        self.hosts[0].node.ring.preference(u64::from(KEY), 5)
    }
    fn take(&mut self, output: Output) {
        self.replies.extend(output.answers.iter().map(|(_, reply)| reply.clone()));
        self.totals.repaired += output.repaired;
        self.totals.handed += output.handed;
        self.totals.siblings += output.siblings;
        self.totals.suspected.extend(output.suspected);
    }
    /// Completes disk writes and delivers messages until none remain.
    fn settle(&mut self) {
        loop {
            let mut still = true;
            for index in 0..5 {
                let config = self.config;
                let host = &mut self.hosts[index];
                let writes = std::mem::take(&mut host.port.writes);
                let from = host.port.id;
                for (write, done) in writes.into_iter().filter(|_| host.up) {
                    still = false;
                    host.disk.apply(write);
                    let output = done.map(|timer| host.node.on_timer(&mut host.port, timer, &config));
                    self.replies
                        .extend(output.iter().flat_map(|o| o.answers.iter().map(|(_, replies)| replies.clone())));
                }
                for (to, message) in self.host(from).port.take_sent() {
                    still = false;
                    self.trace.push(format!("{from} {to} {} {}", message.name(), message.summary()));
                    if self.host(to).up {
                        let host = self.host(to);
                        let output = host.node.on_message(&mut host.port, from, message, &config);
                        self.take(output);
                    }
                }
            }
            if still {
                return;
            }
        }
    }
    /// Submits a client request, runs until idle and returns the replies.
    fn request(&mut self, at: NodeId, number: u64, op: Op) -> Vec<kv::Message> {
        let config = self.config;
        let host = self.host(at);
        host.port.now += Micros::ms(10);
        let output = host.node.on_client_request(&mut host.port, CLIENT, number, KEY, op, &config);
        self.take(output);
        self.settle();
        std::mem::take(&mut self.replies)
    }
    /// Fires the timers of node `at` that match `which`.
    fn fire_timers(&mut self, at: NodeId, which: fn(&Timer) -> bool) -> Vec<kv::Message> {
        let config = self.config;
        let host = self.host(at);
        let (due, rest) = std::mem::take(&mut host.port.timers).into_iter().partition(|(timer, _)| which(timer));
        host.port.timers = rest;
        let due: Vec<(Timer, Time)> = due;
        for (timer, _) in due {
            let host = self.host(at);
            let output = host.node.on_timer(&mut host.port, timer, &config);
            self.take(output);
        }
        self.settle();
        std::mem::take(&mut self.replies)
    }
    fn stored_values(&mut self, id: NodeId) -> Vec<u64> {
        self.host(id).disk.get(KEY).iter().map(|version| version.value).collect()
    }
    /// Runs enough repair intervals for the nodes to converge.
    fn run_repairs(&mut self) {
        for _ in 0..20 {
            for id in 1..=5 {
                let config = self.config;
                let host = self.host(NodeId(id));
                if host.up {
                    host.node.run_repair(&mut host.port, &config);
                }
            }
            self.settle();
        }
    }
}

fn done(number: u64, value: Option<u64>) -> Vec<kv::Message> {
    vec![kv::Message::Done { number, value }]
}

#[test]
fn a_write_waits_for_w_of_n_and_a_read_for_r() {
    let mut cluster = Cluster::new(CONFIG);
    let nodes = cluster.preference_list();
    // Any node can coordinate, even one that is not a replica of the key.
    assert_eq!(cluster.request(nodes[4], 1, Op::Write(11)), done(1, None));
    assert_eq!(cluster.request(nodes[3], 2, Op::Read), done(2, Some(11)));
    assert_eq!(nodes.iter().map(|id| cluster.stored_values(*id).len()).collect::<Vec<_>>(), [1, 1, 1, 0, 0]);
    // A duplicate request is ignored.
    assert_eq!(cluster.request(nodes[4], 1, Op::Write(11)), []);
    // With 2 of 3 replicas down, there is no quorum.
    cluster.host(nodes[0]).up = false;
    cluster.host(nodes[1]).up = false;
    assert_eq!(cluster.request(nodes[4], 3, Op::Write(12)), []);
    let replies = cluster.fire_timers(nodes[4], |timer| matches!(timer, Timer::Overdue(_)));
    // The query for the highest version number never completed, so nothing was written.
    assert_eq!(replies, [kv::Message::Unable { number: 3, perhaps: false }]);
    assert_eq!(cluster.request(nodes[4], 4, Op::Cas(1, 2)), [kv::Message::Unable { number: 4, perhaps: false }]);
}

#[test]
fn hinted_handoff_delivers_a_missed_write() {
    let mut cluster = Cluster::new(NodeConfig { repair: RepairPolicy::None, ..CONFIG });
    let nodes = cluster.preference_list();
    cluster.host(nodes[0]).up = false;
    assert_eq!(cluster.request(nodes[1], 1, Op::Write(11)), done(1, None));
    cluster.fire_timers(nodes[1], |timer| matches!(timer, Timer::Patience(_)));
    assert_eq!(cluster.totals.suspected, [nodes[0]]);
    cluster.fire_timers(nodes[1], |timer| matches!(timer, Timer::Overdue(_)));
    assert_eq!(cluster.host(nodes[1]).disk.hints().count(), 1);
    cluster.host(nodes[0]).up = true;
    cluster.run_repairs();
    assert_eq!((cluster.stored_values(nodes[0]), cluster.totals.handed), (vec![11], 1));
    assert_eq!(cluster.host(nodes[1]).disk.hints().count(), 0, "a delivered hint is deleted");
}

#[test]
fn stale_replica_needs_read_repair_or_anti_entropy() {
    for (repair, is_repaired) in
        [(RepairPolicy::Reads, true), (RepairPolicy::Exchange, true), (RepairPolicy::None, false)]
    {
        let mut cluster = Cluster::new(NodeConfig { repair, handoff: false, ..CONFIG });
        let nodes = cluster.preference_list();
        cluster.host(nodes[0]).up = false;
        cluster.request(nodes[1], 1, Op::Write(11));
        cluster.fire_timers(nodes[1], |timer| matches!(timer, Timer::Overdue(_)));
        cluster.host(nodes[0]).up = true;
        if repair == RepairPolicy::Reads {
            assert_eq!(cluster.request(nodes[2], 2, Op::Read), done(2, Some(11)));
            assert_eq!(cluster.totals.repaired, 1);
        }
        cluster.run_repairs();
        assert_eq!(!cluster.stored_values(nodes[0]).is_empty(), is_repaired, "{repair:?}");
    }
}

#[test]
fn a_read_can_miss_a_sloppy_quorum_write() {
    let mut cluster =
        Cluster::new(NodeConfig { sloppy: true, repair: RepairPolicy::None, versions: Versioning::Clock, ..CONFIG });
    let nodes = cluster.preference_list();
    for id in &nodes[..2] {
        cluster.host(*id).up = false;
    }
    // The coordinator times out, suspects both replicas and uses two substitutes.
    assert_eq!(cluster.request(nodes[4], 1, Op::Write(11)), []);
    assert_eq!(cluster.fire_timers(nodes[4], |timer| matches!(timer, Timer::Patience(_))), done(1, None));
    assert_eq!(cluster.host(nodes[3]).disk.hints().map(|(to, _, _)| to).collect::<Vec<_>>(), [nodes[0]]);
    // Both recover before the handoff, and the third fails. The read quorum now misses the write.
    for id in &nodes[..2] {
        cluster.host(*id).up = true;
    }
    cluster.host(nodes[2]).up = false;
    assert_eq!(cluster.request(nodes[0], 2, Op::Read), done(2, None));
    cluster.run_repairs();
    assert_eq!(cluster.request(nodes[0], 3, Op::Read), done(3, Some(11)), "the hints were delivered");
}

#[test]
fn version_vectors_keep_siblings_until_a_write_supersedes_them() {
    let mut cluster = Cluster::new(NodeConfig { versions: Versioning::Vector, r: 1, w: 1, handoff: false, ..CONFIG });
    let nodes = cluster.preference_list();
    // Two replicas each accept a write while isolated.
    let isolate =
        |cluster: &mut Cluster, at: NodeId| (1..=5).for_each(|id| cluster.host(NodeId(id)).up = NodeId(id) == at);
    isolate(&mut cluster, nodes[0]);
    assert_eq!(cluster.request(nodes[0], 1, Op::Write(11)), done(1, None));
    isolate(&mut cluster, nodes[1]);
    assert_eq!(cluster.request(nodes[1], 2, Op::Write(12)), done(2, None));
    (1..=5).for_each(|id| cluster.host(NodeId(id)).up = true);
    cluster.run_repairs();
    let mut siblings = cluster.stored_values(nodes[2]);
    siblings.sort_unstable();
    assert_eq!(siblings, [11, 12]);
    cluster.request(nodes[2], 3, Op::Read);
    assert_eq!(cluster.totals.siblings, 1);
    assert_eq!(cluster.request(nodes[2], 4, Op::Write(13)), done(4, None));
    assert_eq!(cluster.stored_values(nodes[0]), [13]);
}

#[test]
fn fast_clock_wins_under_last_writer_wins() {
    let mut cluster = Cluster::new(NodeConfig { versions: Versioning::Clock, ..CONFIG });
    let nodes = cluster.preference_list();
    cluster.host(nodes[0]).port.now = Time(5_000_000);
    cluster.request(nodes[0], 1, Op::Write(11));
    assert_eq!(cluster.request(nodes[1], 2, Op::Write(12)), done(2, None));
    assert_eq!(cluster.request(nodes[1], 3, Op::Read), done(3, Some(11)), "an acknowledged write is lost");
    // With version numbers, a writer queries first and so always supersedes what it finds.
    let mut cluster = Cluster::new(CONFIG);
    cluster.host(nodes[0]).port.now = Time(5_000_000);
    cluster.request(nodes[0], 1, Op::Write(11));
    cluster.request(nodes[1], 2, Op::Write(12));
    assert_eq!(cluster.request(nodes[1], 3, Op::Read), done(3, Some(12)));
}

#[test]
fn write_back_stores_the_read_value_on_a_quorum() {
    for (read_back, expected) in [(false, 1), (true, 2)] {
        let mut cluster = Cluster::new(NodeConfig { read_back, repair: RepairPolicy::None, handoff: false, ..CONFIG });
        let nodes = cluster.preference_list();
        // A write that reached only its first replica.
        cluster.host(nodes[1]).up = false;
        cluster.host(nodes[2]).up = false;
        let version = Version { value: 11, stamp: Stamp { time: 1, node: nodes[0], id: 1 }, vector: Rc::from([]) };
        cluster.host(nodes[0]).node.put(
            &mut MockPort::new(1),
            KEY,
            Rc::from([version.clone()]),
            None,
            Acknowledgment::Nobody,
        );
        cluster.host(nodes[0]).node.durable.apply(Write::Merge { key: KEY, versions: Rc::from([version.clone()]) });
        cluster.host(nodes[0]).disk.apply(Write::Merge { key: KEY, versions: Rc::from([version]) });
        cluster.host(nodes[1]).up = true;
        assert_eq!(cluster.request(nodes[0], 1, Op::Read), done(1, Some(11)));
        let holders = nodes.iter().filter(|id| !cluster.hosts[id.0 as usize - 1].disk.get(KEY).is_empty()).count();
        assert_eq!(holders, expected);
    }
}

#[test]
fn merging_is_commutative_associative_and_idempotent() {
    let mut rng = crate::sim::RngStream::new(7, crate::sim::RngPurpose::Faults);
    for round in 0..2_000 {
        let vectors = round % 2 == 0;
        // Generate valid vectors: each version has a unique entry for its own coordinator.
        let mut version = |id: u64| {
            let stamp = Stamp { time: rng.below(4), node: NodeId(id as u32 % 3), id };
            let mut vector: Vec<(NodeId, u64)> = (0..3).map(|node| (NodeId(node), rng.below(3))).collect();
            vector[id as usize % 3].1 = 3 + id;
            Version { value: id, stamp, vector: if vectors { vector.into() } else { Rc::from([]) } }
        };
        let versions: Vec<Version> = (0..6).map(&mut version).collect();
        let (a, b, c) = (merge(&[], &versions[..2]), merge(&[], &versions[1..4]), merge(&[], &versions[3..]));
        assert_eq!(merge(&a, &b), merge(&b, &a));
        assert_eq!(merge(&merge(&a, &b), &c), merge(&a, &merge(&b, &c)));
        assert_eq!(merge(&a, &a), a);
    }
}
