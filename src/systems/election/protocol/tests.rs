//! Elections with message delays, and the message counts from both papers.

use crate::common::testing::MockPort as Port;
use crate::model::WireMessage;
use crate::sim::{Micros, NodeId, Time};

use super::*;

type TestPort = Port<Message, Timer, ()>;

/// Electors whose messages take 50 ms.
struct Cluster {
    config: ElectionConfig,
    electors: Vec<Option<Elector>>,
    ports: Vec<TestPort>,
    in_flight: Vec<(Time, NodeId, NodeId, Message)>,
    now: Time,
    sent: Vec<&'static str>,
    events: Vec<(u32, ElectionEvent)>,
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
        let ports = (0..count).map(Port::new).collect();
        let electors = (0..count).map(|_| None).collect();
        let (flights, sent, event) = (Vec::new(), Vec::new(), Vec::new());
        let mut cluster = Cluster { config, electors, ports, in_flight: flights, now: Time::ZERO, sent, events: event };
        for id in 0..count {
            cluster.start(id);
        }
        cluster
    }

    fn at(&mut self, id: u32, handler: impl FnOnce(&mut Option<Elector>, &mut HandlerEnv<'_, TestPort>)) {
        let members: Vec<NodeId> = (0..self.ports.len() as u32).map(NodeId).collect();
        let (port, elector) = (&mut self.ports[id as usize], &mut self.electors[id as usize]);
        port.now = self.now;
        handler(elector, &mut HandlerEnv { port, rules: &self.config, members: &members });
        let due = self.now + Micros::ms(50);
        for (to, message) in port.take_sent() {
            self.in_flight.push((due, NodeId(id), to, message));
        }
        for output in elector.as_mut().map(Elector::take_outputs).unwrap_or_default() {
            match output {
                Output::Sent(name) => self.sent.push(name),
                Output::Told(event) => self.events.push((id, event)),
                _ => {}
            }
        }
    }

    fn start(&mut self, id: u32) {
        self.at(id, |elector, env| *elector = Some(Elector::boot(env)));
    }

    fn kill(&mut self, id: u32) {
        self.electors[id as usize] = None;
        self.ports[id as usize].timers.clear();
    }

    /// Processes events in time order up to `until`.
    fn run(&mut self, until: u64) {
        loop {
            let flight = self.in_flight.iter().enumerate().min_by_key(|(_, flight)| flight.0);
            let flight = flight.map(|(position, flight)| (flight.0, position));
            let timers = self.ports.iter().enumerate().flat_map(|(id, port)| {
                port.timers.iter().enumerate().map(move |(position, (_, due))| (*due, id as u32, position))
            });
            let timer = timers.min();
            let next = flight.map(|(due, _)| due).into_iter().chain(timer.map(|(due, ..)| due)).min();
            let Some(next) = next.filter(|next| next.0 <= until * 1_000) else { break };
            self.now = next;
            match (flight, timer) {
                (Some((due, position)), _) if due == next => {
                    let (_, from, to, message) = self.in_flight.remove(position);
                    if self.electors[to.0 as usize].is_some() {
                        self.at(to.0, |elector, env| {
                            elector.as_mut().expect("it is up").on_message(env, from, message);
                        });
                    }
                }
                (_, Some((_, id, position))) => {
                    let (timer, _) = self.ports[id as usize].timers.remove(position);
                    self.at(id, |elector, env| elector.as_mut().expect("it is up").on_timer(env, timer));
                }
                _ => break,
            }
        }
        self.now = Time(until * 1_000);
    }

    fn count(&self, name: &str) -> usize {
        self.sent.iter().filter(|sent| **sent == name).count()
    }

    fn coordinators(&self) -> Vec<Option<u32>> {
        self.electors.iter().flatten().map(|elector| elector.coordinator().map(|node| node.0)).collect()
    }

    /// Returns the nodes that reported becoming coordinator.
    fn elected(&self) -> Vec<u32> {
        let event =
            |(id, event): &(u32, ElectionEvent)| matches!(event, ElectionEvent::Coordinates { .. }).then_some(*id);
        self.events.iter().filter_map(event).collect()
    }
}

#[test]
fn bully_elects_the_highest_id_at_startup() {
    let n = 5;
    let mut cluster = Cluster::new(n, default_config(Algorithm::Bully));
    cluster.run(2_000);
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
    cluster.run(2_010);
    cluster.kill(5);
    cluster.run(2_100);
    cluster.sent.clear();
    cluster.at(0, |elector, env| elector.as_mut().expect("it is up").on_timer(env, Timer::Silent));
    cluster.run(4_000);
    assert_eq!(cluster.coordinators(), [Some(4); 5]);
    let n = n as usize;
    assert_eq!(cluster.count("AreYouUp"), n * (n - 1) / 2);
    assert_eq!(cluster.count("Up"), (n - 1) * (n - 2) / 2);
    assert_eq!(cluster.count("NewCoordinator"), n - 2);
}

#[test]
fn bully_best_case_notifies_n_minus_2_nodes() {
    let mut cluster = Cluster::new(6, default_config(Algorithm::Bully));
    cluster.run(2_010);
    cluster.kill(5);
    cluster.run(2_100);
    cluster.sent.clear();
    cluster.at(4, |elector, env| elector.as_mut().expect("it is up").on_timer(env, Timer::Silent));
    cluster.run(4_000);
    assert_eq!(cluster.coordinators(), [Some(4); 5]);
    assert_eq!([cluster.count("AreYouUp"), cluster.count("Halt"), cluster.count("NewCoordinator")], [1, 4, 4]);
}

#[test]
fn a_restarted_node_leads_only_after_the_old_coordinator_halts() {
    for algorithm in [Algorithm::Bully, Algorithm::Ring] {
        let mut cluster = Cluster::new(4, default_config(algorithm));
        cluster.run(2_000);
        cluster.kill(3);
        cluster.run(8_000);
        assert_eq!(cluster.coordinators(), [Some(2); 3], "{algorithm:?}");
        cluster.events.clear();
        cluster.start(3);
        cluster.run(16_000);
        assert_eq!(cluster.coordinators(), [Some(3); 4], "{algorithm:?}");
        let halted_at = cluster.events.iter().position(|event| matches!(event, (2, ElectionEvent::Aside { .. })));
        let elected_at =
            cluster.events.iter().position(|event| matches!(event, (3, ElectionEvent::Coordinates { .. })));
        assert!(halted_at < elected_at && halted_at.is_some(), "{algorithm:?}: {:?}", cluster.events);
    }
}

#[test]
fn the_ring_discards_all_but_the_highest_id() {
    let n = 7;
    for (direction, expected) in [(Direction::Onwards, 2 * n - 1), (Direction::Backwards, n * (n + 1) / 2)] {
        let mut cluster = Cluster::new(n, ElectionConfig { direction, ..default_config(Algorithm::Ring) });
        cluster.run(1_400);
        assert_eq!(cluster.coordinators(), [Some(6); 7]);
        assert_eq!(cluster.count("Election"), expected as usize, "{direction:?}");
        assert_eq!(cluster.count("Elected"), n as usize, "one trip around the ring");
        assert_eq!(cluster.elected(), [6]);
    }
}

#[test]
fn the_ring_skips_failed_nodes() {
    let mut cluster = Cluster::new(5, default_config(Algorithm::Ring));
    cluster.run(2_000);
    cluster.kill(4);
    cluster.kill(2);
    cluster.run(10_000);
    assert_eq!(cluster.coordinators(), [Some(3); 3]);
}

#[test]
fn a_short_timeout_or_forwarding_every_id_elects_two_coordinators() {
    let short_timeout = ElectionConfig { timeout: Micros::ms(60), ..default_config(Algorithm::Bully) };
    let mut cluster = Cluster::new(5, short_timeout);
    cluster.run(2_000);
    cluster.kill(4);
    cluster.events.clear();
    cluster.run(4_000);
    let winners = cluster.elected();
    assert!((0..3).any(|low| winners.contains(&low)), "a node wins although a higher one is running: {winners:?}");
    let buggy = ElectionConfig { mistake: InjectedBug::PassesEverything, ..default_config(Algorithm::Ring) };
    let mut cluster = Cluster::new(5, buggy);
    cluster.run(600);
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
