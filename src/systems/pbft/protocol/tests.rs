//! PBFT with message delays: the normal case, Byzantine replicas and view changes.

use crate::common::kv::{self, Op};
use crate::common::testing::MockPort;
use crate::sim::{Micros, NodeId, Port as _, Time};

use super::*;

type TestPort = MockPort<Message, Timer, Write>;

/// Replicas numbered from 0, followed by a client. Messages take 50 ms.
struct Cluster {
    config: Vec<PbftConfig>,
    replicas: Vec<Option<Replica>>,
    ports: Vec<TestPort>,
    in_flight: Vec<(Time, NodeId, NodeId, Message)>,
    now: Time,
    sent: Vec<&'static str>,
    events: Vec<(u32, PbftEvent)>,
    replies: Vec<(u32, kv::Message)>,
}

/// Completes all pending writes.
fn complete_writes(replica: &mut Option<Replica>, port: &mut TestPort, config: &PbftConfig) {
    while let Some((_, done)) = port.writes.pop() {
        if let (Some(replica), Some(timer)) = (replica.as_mut(), done) {
            replica.on_timer(port, config, timer);
        }
    }
}

impl Cluster {
    fn new(count: u32, f: u32) -> Cluster {
        let config = PbftConfig {
            f,
            checkpoint: 4,
            patience: Micros::ms(1500),
            lies: ByzantineBehavior::None,
            mistake: InjectedBug::None,
        };
        let mut cluster = Cluster {
            config: vec![config; count as usize],
            replicas: (0..count).map(|_| None).collect(),
            ports: (0..count).map(MockPort::new).collect(),
            in_flight: Vec::new(),
            now: Time::ZERO,
            sent: Vec::new(),
            events: Vec::new(),
            replies: Vec::new(),
        };
        let founders: Vec<NodeId> = (0..count).map(NodeId).collect();
        for id in 0..count {
            cluster.at(id, |replica, port, config| {
                *replica = Some(Replica::boot(port, &Store::default(), &founders, config));
            });
        }
        cluster
    }

    fn at(&mut self, id: u32, work: impl FnOnce(&mut Option<Replica>, &mut TestPort, &PbftConfig)) {
        let (port, replica) = (&mut self.ports[id as usize], &mut self.replicas[id as usize]);
        port.now = self.now;
        work(replica, port, &self.config[id as usize]);
        complete_writes(replica, port, &self.config[id as usize]);
        let due = self.now + Micros::ms(50);
        for (to, message) in port.take_sent() {
            self.in_flight.push((due, NodeId(id), to, message));
        }
        for output in replica.as_mut().map(Replica::take_outputs).unwrap_or_default() {
            match output {
                Output::Sent(name) => self.sent.push(name),
                Output::Told(event) => self.events.push((id, event)),
            }
        }
    }

    /// Sends a client's write request to the replicas in `at`.
    fn request(&mut self, client: u32, number: u64, at: &[u32]) {
        let command = Command::Ask { client: NodeId(client), number, key: client, op: Op::Write(number) };
        for id in at {
            let message = Message::Request { command: command.clone() };
            self.in_flight.push((self.now + Micros::ms(50), NodeId(client), NodeId(*id), message));
        }
    }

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
                    if to.0 as usize >= self.replicas.len() {
                        if let Message::Reply { answer: reply, .. } = message {
                            self.replies.push((from.0, reply));
                        }
                    } else if self.replicas[to.0 as usize].is_some() {
                        self.at(to.0, |replica, port, config| {
                            replica.as_mut().expect("it is up").on_message(port, config, from, message);
                        });
                    }
                }
                (_, Some((_, id, position))) => {
                    let (timer, _) = self.ports[id as usize].timers.remove(position);
                    self.at(id, |replica, port, config| {
                        replica.as_mut().expect("it is up").on_timer(port, config, timer);
                    });
                }
                _ => break,
            }
        }
        self.now = Time(until * 1_000);
    }

    fn kill(&mut self, id: u32) {
        self.replicas[id as usize] = None;
        self.ports[id as usize].timers.clear();
    }

    fn count(&self, name: &str) -> usize {
        self.sent.iter().filter(|sent| **sent == name).count()
    }

    /// Returns the requests that a replica executed, in order.
    fn executed(&self, replica_id: u32) -> Vec<String> {
        let event = |(id, event): &(u32, PbftEvent)| match event {
            PbftEvent::Executed { value, .. } if *id == replica_id => Some(value.short()),
            _ => None,
        };
        self.events.iter().filter_map(event).collect()
    }

    fn views(&self) -> Vec<View> {
        self.replicas.iter().flatten().map(|replica| replica.core().view).collect()
    }
}

#[test]
fn message_counts_match_the_paper() {
    for (n, f) in [(4, 1), (7, 2), (10, 3)] {
        let mut cluster = Cluster::new(n, f);
        cluster.request(n, 1, &[0]);
        cluster.run(260);
        let n = n as usize;
        let counts = ["PRE-PREPARE", "PREPARE", "COMMIT", "REPLY"].map(|name| cluster.count(name));
        assert_eq!(counts, [n - 1, (n - 1) * (n - 1), n * (n - 1), n]);
        assert_eq!(cluster.replies.len(), n, "a request takes five message delays");
        assert!(cluster.replies.iter().all(|(_, reply)| *reply == kv::Message::Done { number: 1, value: None }));
    }
}

#[test]
fn messages_are_sent_only_after_the_state_is_durable() {
    let mut cluster = Cluster::new(4, 1);
    let command = Command::Ask { client: NodeId(4), number: 1, key: 1, op: Op::Write(1) };
    let (port, replica, config) = (&mut cluster.ports[1], &mut cluster.replicas[1], &cluster.config[1]);
    let mut deliver = |from, message| {
        replica.as_mut().expect("it is up").on_message(port, config, NodeId(from), message);
        let sent = port.take_sent().len();
        (sent, port.writes.len())
    };
    // Messages that arrive during a write wait for the next write.
    assert_eq!(deliver(0, Message::PrePrepare { view: 0, seq: 1, command: command.clone().into() }), (0, 1));
    assert_eq!(deliver(2, Message::Prepare { view: 0, seq: 1, mark: digest_of(&command) }), (0, 1));
    complete_writes(replica, port, config);
    let names: Vec<&str> =
        port.take_sent().iter().map(|(_, message)| crate::model::WireMessage::name(message)).collect();
    assert_eq!(names, ["PREPARE", "PREPARE", "PREPARE", "COMMIT", "COMMIT", "COMMIT"]);
}

#[test]
fn a_stable_checkpoint_advances_the_watermarks() {
    let mut cluster = Cluster::new(4, 1);
    for number in 1..=5 {
        cluster.request(4, number, &[0]);
        cluster.run(number * 400);
    }
    for replica in cluster.replicas.iter().flatten() {
        assert_eq!([replica.core().stable.seq, replica.core().executed], [4, 5]);
        assert_eq!(replica.core().slots.keys().copied().collect::<Vec<_>>(), [5]);
    }
}

#[test]
fn a_silent_primary_is_replaced_and_the_request_executes_once() {
    let mut cluster = Cluster::new(4, 1);
    cluster.request(4, 1, &[0]);
    cluster.run(400);
    cluster.config[0].lies = ByzantineBehavior::Silent;
    cluster.request(4, 2, &[0]);
    cluster.run(1_000);
    cluster.request(4, 2, &[0, 1, 2, 3]);
    cluster.run(4_000);
    assert_eq!(cluster.views(), [1; 4]);
    assert_eq!(cluster.executed(2), ["4:=1", "4:=2"]);
    assert_eq!(cluster.executed(3), ["4:=1", "4:=2"]);
}

#[test]
fn prepared_requests_survive_a_view_change() {
    let mut cluster = Cluster::new(4, 1);
    cluster.request(4, 1, &[0]);
    // All replicas have prepared and the commits are in flight. Then the primary crashes and all commits are lost.
    cluster.run(160);
    let prepared = cluster.events.iter().filter(|(_, event)| matches!(event, PbftEvent::Prepared { .. })).count();
    assert_eq!((prepared, cluster.count("COMMIT")), (4, 12));
    cluster.in_flight.clear();
    cluster.kill(0);
    cluster.run(6_000);
    let entered = cluster.events.iter().find(|(_, event)| matches!(event, PbftEvent::Enters { .. }));
    assert!(matches!(entered, Some((1, PbftEvent::Enters { view: 1, anew: 1 }))), "{entered:?}");
    for id in 1..4 {
        assert_eq!(cluster.executed(id), ["4:=1"]);
    }
}

#[test]
fn an_equivocating_primary_commits_at_most_one_order() {
    for seed in 0..20_u64 {
        let mut cluster = Cluster::new(4, 1);
        for _ in 0..seed {
            cluster.ports[0].rng().bits();
        }
        cluster.config[0].lies = ByzantineBehavior::Equivocates;
        for client in [4, 5] {
            cluster.request(client, 1, &[0, 1, 2, 3]);
        }
        cluster.run(8_000);
        let orders: Vec<_> = (1..4).map(|id| cluster.executed(id)).collect();
        assert!(orders.iter().filter(|order| order.len() == 2).count() >= 2, "both requests execute: {orders:?}");
        for order in &orders {
            assert!(orders.iter().all(|other| other.starts_with(order) || order.starts_with(other)), "{orders:?}");
        }
    }
}

#[test]
fn a_quorum_of_2f_lets_correct_replicas_diverge() {
    let diverges = |seed: u64| {
        let mut cluster = Cluster::new(4, 1);
        for _ in 0..seed {
            cluster.ports[0].rng().bits();
        }
        for config in &mut cluster.config {
            config.mistake = InjectedBug::SmallQuorum;
        }
        cluster.config[0].lies = ByzantineBehavior::Equivocates;
        for client in [4, 5] {
            cluster.request(client, 1, &[0, 1, 2, 3]);
        }
        cluster.run(1_000);
        let first: Vec<_> = (1..4).filter_map(|id| cluster.executed(id).first().cloned()).collect();
        first.windows(2).any(|pair| pair[0] != pair[1])
    };
    assert!((0..10).any(diverges));
}

#[test]
fn a_restarted_replica_catches_up_at_the_next_checkpoint() {
    let mut cluster = Cluster::new(4, 1);
    cluster.kill(3);
    for number in 1..=3 {
        cluster.request(4, number, &[0]);
        cluster.run(number * 400);
    }
    let disk = Store::default();
    let founders: Vec<NodeId> = (0..4).map(NodeId).collect();
    cluster.at(3, |replica, port, config| *replica = Some(Replica::boot(port, &disk, &founders, config)));
    for number in 4..=6 {
        cluster.request(4, number, &[0]);
        cluster.run(number * 400);
    }
    assert!(cluster.events.contains(&(3, PbftEvent::Fetched { seq: 4 })));
    assert_eq!(cluster.executed(3), ["4:=5", "4:=6"]);
    let machines: Vec<_> =
        cluster.replicas.iter().flatten().map(|replica| digest_of(&*replica.core().machine)).collect();
    assert!(machines.windows(2).all(|pair| pair[0] == pair[1]));
}

#[test]
fn a_client_needs_f_plus_1_matching_replies() {
    let mut client = Client::default();
    let command = Command::Ask { client: NodeId(9), number: 7, key: 1, op: Op::Read };
    let replicas: Vec<NodeId> = (0..4).map(NodeId).collect();
    assert_eq!(client.start_request(&replicas, 7, command).map(|(to, _)| to), Some(NodeId(0)));
    let reply = |value| kv::Message::Done { number: 7, value: Some(value) };
    let mut deliver = |from: u32, value| client.on_reply(NodeId(from), 1, reply(value), 1, ReplyQuorum::Enough);
    assert_eq!(deliver(3, 666), Outcome::Waits);
    assert_eq!(deliver(3, 666), Outcome::Waits, "a duplicate reply counts once");
    assert_eq!(deliver(0, 5), Outcome::Waits);
    assert_eq!(deliver(2, 5), Outcome::Answer(reply(5)));
    assert_eq!(deliver(1, 5), Outcome::Waits, "the request has completed");
    assert_eq!(client.view(), 1);
}
