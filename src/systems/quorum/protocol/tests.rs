//! Tests of a small ring on mock ports. Timers fire only on request.

use crate::common::test_cluster::{Protocol, TestCluster, TestNode, TestPort};
use crate::sim::Time;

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
const MEMBERS: [NodeId; 5] = [NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)];
const CLIENT: NodeId = NodeId(9);
const KEY: u32 = 7;

type Cluster = TestCluster<Node>;

impl Protocol for Node {
    type Message = Message;
    type Timer = Timer;
    type Disk = Store;
    type Config = NodeConfig;
    type Output = Output;
    fn boot(port: &mut TestPort<Self>, disk: &Store, config: &NodeConfig) -> Node {
        let mut node = Node::boot(port, disk);
        node.set_members(&MEMBERS, config);
        node
    }
    fn on_message(
        &mut self,
        port: &mut TestPort<Self>,
        config: &NodeConfig,
        from: NodeId,
        message: Message,
    ) -> Vec<Output> {
        vec![self.on_message(port, from, message, config)]
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &NodeConfig, timer: Timer) -> Vec<Output> {
        vec![self.on_timer(port, timer, config)]
    }
}

impl Cluster {
    fn new(config: NodeConfig) -> Cluster {
        let mut cluster: Cluster = MEMBERS.into_iter().map(|id| TestNode::new(id, config)).collect();
        cluster.settle();
        cluster
    }

    /// Returns the key's replicas in ring order, followed by the other nodes.
    fn preference_list(&self) -> Vec<NodeId> {
        self.nodes[0].state.ring.preference(u64::from(KEY), MEMBERS.len())
    }

    /// Runs until idle and takes the replies to clients.
    fn take_replies(&mut self) -> Vec<kv::Message> {
        self.settle();
        self.outputs.iter_mut().flat_map(|(_, output)| output.answers.drain(..)).map(|(_, reply)| reply).collect()
    }

    fn request(&mut self, id: NodeId, number: u64, op: Op) -> Vec<kv::Message> {
        self.node(id).port.now += Micros::ms(10);
        self.node(id).call(|node, port, config| vec![node.on_client_request(port, CLIENT, number, KEY, op, config)]);
        self.take_replies()
    }

    /// Fires a node's pending timers that match `is_due`.
    fn fire_timers(&mut self, id: NodeId, is_due: fn(&Timer) -> bool) -> Vec<kv::Message> {
        let node = self.node(id);
        let (due, pending): (Vec<_>, _) = node.port.timers.drain(..).partition(|(timer, _)| is_due(timer));
        node.port.timers = pending;
        due.into_iter().for_each(|(timer, _)| node.fire(timer));
        self.take_replies()
    }

    /// Sums a counter over all outputs.
    fn total(&self, counter: fn(&Output) -> u64) -> u64 {
        self.outputs.iter().map(|(_, output)| counter(output)).sum()
    }

    fn stored_values(&mut self, id: NodeId) -> Vec<u64> {
        self.node(id).disk.get(KEY).iter().map(|version| version.value).collect()
    }

    /// Runs enough repair intervals for the nodes to converge.
    fn run_repairs(&mut self) {
        for _ in 0..20 {
            self.nodes.iter_mut().filter(|node| node.is_up).for_each(|node| node.fire(Timer::Beat));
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
    cluster.node(nodes[0]).is_up = false;
    cluster.node(nodes[1]).is_up = false;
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
    cluster.node(nodes[0]).is_up = false;
    assert_eq!(cluster.request(nodes[1], 1, Op::Write(11)), done(1, None));
    cluster.fire_timers(nodes[1], |timer| matches!(timer, Timer::Patience(_)));
    let suspected: Vec<NodeId> = cluster.outputs.iter().flat_map(|(_, output)| output.suspected.clone()).collect();
    assert_eq!(suspected, [nodes[0]]);
    cluster.fire_timers(nodes[1], |timer| matches!(timer, Timer::Overdue(_)));
    assert_eq!(cluster.node(nodes[1]).disk.hints().count(), 1);
    cluster.node(nodes[0]).is_up = true;
    cluster.run_repairs();
    assert_eq!((cluster.stored_values(nodes[0]), cluster.total(|output| output.handed)), (vec![11], 1));
    assert_eq!(cluster.node(nodes[1]).disk.hints().count(), 0, "a delivered hint is deleted");
}

#[test]
fn stale_replica_needs_read_repair_or_anti_entropy() {
    for (repair, is_repaired) in
        [(RepairPolicy::Reads, true), (RepairPolicy::Exchange, true), (RepairPolicy::None, false)]
    {
        let mut cluster = Cluster::new(NodeConfig { repair, handoff: false, ..CONFIG });
        let nodes = cluster.preference_list();
        cluster.node(nodes[0]).is_up = false;
        cluster.request(nodes[1], 1, Op::Write(11));
        cluster.fire_timers(nodes[1], |timer| matches!(timer, Timer::Overdue(_)));
        cluster.node(nodes[0]).is_up = true;
        if repair == RepairPolicy::Reads {
            assert_eq!(cluster.request(nodes[2], 2, Op::Read), done(2, Some(11)));
            assert_eq!(cluster.total(|output| output.repaired), 1);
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
        cluster.node(*id).is_up = false;
    }
    // The coordinator times out, suspects both replicas and uses two substitutes.
    assert_eq!(cluster.request(nodes[4], 1, Op::Write(11)), []);
    assert_eq!(cluster.fire_timers(nodes[4], |timer| matches!(timer, Timer::Patience(_))), done(1, None));
    assert_eq!(cluster.node(nodes[3]).disk.hints().map(|(to, _, _)| to).collect::<Vec<_>>(), [nodes[0]]);
    // Both recover before the handoff, and the third fails. The read quorum now misses the write.
    for id in &nodes[..2] {
        cluster.node(*id).is_up = true;
    }
    cluster.node(nodes[2]).is_up = false;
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
        |cluster: &mut Cluster, at: NodeId| (1..=5).for_each(|id| cluster.node(NodeId(id)).is_up = NodeId(id) == at);
    isolate(&mut cluster, nodes[0]);
    assert_eq!(cluster.request(nodes[0], 1, Op::Write(11)), done(1, None));
    isolate(&mut cluster, nodes[1]);
    assert_eq!(cluster.request(nodes[1], 2, Op::Write(12)), done(2, None));
    (1..=5).for_each(|id| cluster.node(NodeId(id)).is_up = true);
    cluster.run_repairs();
    let mut siblings = cluster.stored_values(nodes[2]);
    siblings.sort_unstable();
    assert_eq!(siblings, [11, 12]);
    cluster.request(nodes[2], 3, Op::Read);
    assert_eq!(cluster.total(|output| output.siblings), 1);
    assert_eq!(cluster.request(nodes[2], 4, Op::Write(13)), done(4, None));
    assert_eq!(cluster.stored_values(nodes[0]), [13]);
}

#[test]
fn fast_clock_wins_under_last_writer_wins() {
    let mut cluster = Cluster::new(NodeConfig { versions: Versioning::Clock, ..CONFIG });
    let nodes = cluster.preference_list();
    cluster.node(nodes[0]).port.now = Time(5_000_000);
    cluster.request(nodes[0], 1, Op::Write(11));
    assert_eq!(cluster.request(nodes[1], 2, Op::Write(12)), done(2, None));
    assert_eq!(cluster.request(nodes[1], 3, Op::Read), done(3, Some(11)), "an acknowledged write is lost");
    // With version numbers, a writer queries first and so always supersedes what it finds.
    let mut cluster = Cluster::new(CONFIG);
    cluster.node(nodes[0]).port.now = Time(5_000_000);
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
        cluster.node(nodes[1]).is_up = false;
        cluster.node(nodes[2]).is_up = false;
        let version = Version { value: 11, stamp: Stamp { time: 1, node: nodes[0], id: 1 }, vector: Rc::from([]) };
        cluster
            .node(nodes[0])
            .receive(nodes[4], Message::Put { id: 0, key: KEY, versions: Rc::from([version]), hint: None });
        cluster.settle();
        cluster.node(nodes[1]).is_up = true;
        assert_eq!(cluster.request(nodes[0], 1, Op::Read), done(1, Some(11)));
        let holders = nodes.iter().filter(|id| !cluster.nodes[id.0 as usize - 1].disk.get(KEY).is_empty()).count();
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
