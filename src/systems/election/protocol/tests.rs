//! Elections with message delays, and the message counts from both papers.

use crate::common::test_cluster::{Protocol, TestCluster, TestNode, TestPort};
use crate::model::WireMessage;
use crate::sim::{Micros, NodeId};

use super::*;

type Cluster = TestCluster<Elector>;

pub struct Setup {
    config: ElectionConfig,
    members: Vec<NodeId>,
}

impl Setup {
    fn env<'a>(&'a self, port: &'a mut TestPort<Elector>) -> HandlerEnv<'a, TestPort<Elector>> {
        HandlerEnv { port, rules: &self.config, members: &self.members }
    }
}

impl Protocol for Elector {
    type Message = Message;
    type Timer = Timer;
    type Disk = ();
    type Config = Setup;
    type Output = Output;
    fn boot(port: &mut TestPort<Self>, _: &(), config: &Setup) -> Elector {
        Elector::boot(&mut config.env(port))
    }
    fn on_message(&mut self, port: &mut TestPort<Self>, config: &Setup, from: NodeId, message: Message) -> Vec<Output> {
        self.on_message(&mut config.env(port), from, message);
        self.take_outputs()
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &Setup, timer: Timer) -> Vec<Output> {
        self.on_timer(&mut config.env(port), timer);
        self.take_outputs()
    }
}

fn default_config(algorithm: Algorithm) -> ElectionConfig {
    ElectionConfig {
        algorithm,
        beat: Micros::ms(500),
        patience: Micros::ms(1500),
        timeout: Micros::ms(300),
        direction: Direction::Onwards,
        shuffle: 0,
        mistake: InjectedBug::None,
    }
}

impl Cluster {
    fn new(count: u32, config: ElectionConfig) -> Cluster {
        let members: Vec<NodeId> = (0..count).map(NodeId).collect();
        members.iter().map(|id| TestNode::new(*id, Setup { config, members: members.clone() })).collect()
    }

    /// Returns the number of messages sent with this name.
    fn count(&self, name: &'static str) -> usize {
        self.outputs.iter().filter(|(_, output)| *output == Output::Sent(name)).count()
    }

    fn events(&self) -> Vec<(u32, ElectionEvent)> {
        let event = |(id, output): &(NodeId, Output)| match output {
            Output::Told(event) => Some((id.0, event.clone())),
            _ => None,
        };
        self.outputs.iter().filter_map(event).collect()
    }

    fn coordinators(&self) -> Vec<Option<u32>> {
        self.running().map(|elector| elector.coordinator().map(|node| node.0)).collect()
    }

    /// Returns the nodes that reported becoming coordinator.
    fn elected(&self) -> Vec<u32> {
        let winner = |(id, event)| matches!(event, ElectionEvent::Coordinates { .. }).then_some(id);
        self.events().into_iter().filter_map(winner).collect()
    }
}

#[test]
fn bully_elects_the_highest_id_at_startup() {
    let n = 5;
    let mut cluster = Cluster::new(n, default_config(Algorithm::Bully));
    cluster.run_until(2_000);
    assert_eq!(cluster.coordinators(), [Some(4); 5]);
    assert_eq!(cluster.elected(), [4]);
    // Each node probes all higher nodes, which reply. The highest halts all others and announces itself.
    let pairs = (n * (n - 1) / 2) as usize;
    assert_eq!([cluster.count("AreYouUp"), cluster.count("Halt"), cluster.count("Halted")], [pairs, 4, 4]);
    assert_eq!(cluster.count("NewCoordinator"), 4);
}

#[test]
fn bully_worst_case_has_every_node_probe_all_higher_nodes() {
    let n = 6;
    let mut cluster = Cluster::new(n, default_config(Algorithm::Bully));
    cluster.run_until(2_010);
    cluster.nodes[5].crash();
    cluster.run_until(2_100);
    cluster.outputs.clear();
    cluster.nodes[0].fire(Timer::Silent);
    cluster.run_until(4_000);
    assert_eq!(cluster.coordinators(), [Some(4); 5]);
    let n = n as usize;
    assert_eq!(cluster.count("AreYouUp"), n * (n - 1) / 2);
    assert_eq!(cluster.count("Up"), (n - 1) * (n - 2) / 2);
    assert_eq!(cluster.count("NewCoordinator"), n - 2);
}

#[test]
fn bully_best_case_notifies_n_minus_2_nodes() {
    let mut cluster = Cluster::new(6, default_config(Algorithm::Bully));
    cluster.run_until(2_010);
    cluster.nodes[5].crash();
    cluster.run_until(2_100);
    cluster.outputs.clear();
    cluster.nodes[4].fire(Timer::Silent);
    cluster.run_until(4_000);
    assert_eq!(cluster.coordinators(), [Some(4); 5]);
    assert_eq!([cluster.count("AreYouUp"), cluster.count("Halt"), cluster.count("NewCoordinator")], [1, 4, 4]);
}

#[test]
fn a_restarted_node_leads_only_after_the_old_coordinator_halts() {
    for algorithm in [Algorithm::Bully, Algorithm::Ring] {
        let mut cluster = Cluster::new(4, default_config(algorithm));
        cluster.run_until(2_000);
        cluster.nodes[3].crash();
        cluster.run_until(8_000);
        assert_eq!(cluster.coordinators(), [Some(2); 3], "{algorithm:?}");
        cluster.outputs.clear();
        cluster.nodes[3].restart();
        cluster.run_until(16_000);
        assert_eq!(cluster.coordinators(), [Some(3); 4], "{algorithm:?}");
        let halted_at = cluster.events().iter().position(|event| matches!(event, (2, ElectionEvent::Aside { .. })));
        let elected_at =
            cluster.events().iter().position(|event| matches!(event, (3, ElectionEvent::Coordinates { .. })));
        assert!(halted_at < elected_at && halted_at.is_some(), "{algorithm:?}: {:?}", cluster.events());
    }
}

#[test]
fn the_ring_discards_all_but_the_highest_id() {
    let n = 7;
    for (direction, expected) in [(Direction::Onwards, 2 * n - 1), (Direction::Backwards, n * (n + 1) / 2)] {
        let mut cluster = Cluster::new(n, ElectionConfig { direction, ..default_config(Algorithm::Ring) });
        cluster.run_until(1_400);
        assert_eq!(cluster.coordinators(), [Some(6); 7]);
        assert_eq!(cluster.count("Election"), expected as usize, "{direction:?}");
        assert_eq!(cluster.count("Elected"), n as usize, "one trip around the ring");
        assert_eq!(cluster.elected(), [6]);
    }
}

#[test]
fn the_ring_skips_failed_nodes() {
    let mut cluster = Cluster::new(5, default_config(Algorithm::Ring));
    cluster.run_until(2_000);
    cluster.nodes[4].crash();
    cluster.nodes[2].crash();
    cluster.run_until(10_000);
    assert_eq!(cluster.coordinators(), [Some(3); 3]);
}

#[test]
fn a_short_timeout_or_forwarding_every_id_elects_two_coordinators() {
    let short_timeout = ElectionConfig { timeout: Micros::ms(60), ..default_config(Algorithm::Bully) };
    let mut cluster = Cluster::new(5, short_timeout);
    cluster.run_until(2_000);
    cluster.nodes[4].crash();
    cluster.outputs.clear();
    cluster.run_until(4_000);
    let winners = cluster.elected();
    assert!((0..3).any(|low| winners.contains(&low)), "a node wins although a higher one is running: {winners:?}");
    let buggy = ElectionConfig { mistake: InjectedBug::PassesEverything, ..default_config(Algorithm::Ring) };
    let mut cluster = Cluster::new(5, buggy);
    cluster.run_until(600);
    assert_eq!(cluster.elected().len(), 5, "every ID returns to its owner");
}

#[test]
fn shuffled_ids_are_unique() {
    for shuffle in [1, 2, 77, 999_999] {
        let mut ids: Vec<u32> = (0..=255).map(|id| election_id(NodeId(id), shuffle)).collect();
        let shuffled = ids.clone();
        ids.sort_unstable();
        assert_eq!(ids, (1..=256).collect::<Vec<_>>());
        assert_ne!(ids, shuffled);
    }
    assert_eq!(Message::AreYouUp.name(), "AreYouUp");
}
