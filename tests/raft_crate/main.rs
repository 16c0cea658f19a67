//! Differential test of our Raft against raft-rs, the implementation in TiKV. Both run the same script on 5 servers,
//! with a proposal every 60 ms: the leader and a follower are partitioned and healed, a follower crashes and restarts
//! after the entries it missed were compacted, and leadership is transferred. Clients must observe the same results.
//!
//! The test does not compare which server is elected or how fast (both must meet the same bound), how entries are
//! batched after a fault, or the order of proposals made without a leader, which are concurrent.
//!
//! We piggyback the commit index on the next message; `skip_bcast_commit` makes raft-rs do the same. Responses are not
//! counted, because raft-rs sends an empty append when a heartbeat response arrives while entries are in flight.
#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

use std::collections::{BTreeMap, BTreeSet};

use faultline::sim::{self, RngPurpose, RngStream};
use faultline::systems::raft::protocol::InjectedBug;

mod faultline_raft;
mod raft_rs;

const SERVERS: usize = 5;
/// Proposal `n` writes `n` to key `n % KEYS`.
const PROPOSALS: u64 = 200;
const KEYS: u64 = 8;
/// The number of applied entries that triggers a snapshot.
const COMPACTION_THRESHOLD: u64 = 25;
/// The most snapshots that a run may send: one per lagging server, plus retransmissions.
const MAX_SNAPSHOTS: usize = 5;
/// All times and durations are in microseconds.
const MS: u64 = 1_000;
const FIRST_PROPOSAL: u64 = 1_000 * MS;
const PROPOSAL_INTERVAL: u64 = 60 * MS;
const END: u64 = 16_000 * MS;
/// The one-way delay between the client and a server. Between servers it is 4 to 6 ms.
const CLIENT_DELAY: u64 = MS;
/// The client retries at another server after this long.
const CLIENT_TIMEOUT: u64 = 200 * MS;
/// After any step of the script, a proposal must succeed within this time. It allows for two elections with timeouts of
/// 150 to 300 ms, and a client timeout.
const MAX_RECOVERY_TIME: u64 = 1_500 * MS;
// The times of the script's steps.
const CUT: u64 = 3_000 * MS;
const HEAL: u64 = 5_500 * MS;
const CRASH: u64 = 7_000 * MS;
const RESTART: u64 = 9_500 * MS;
const TRANSFER: u64 = 11_000 * MS;
const SCRIPT: [u64; 5] = [CUT, HEAL, CRASH, RESTART, TRANSFER];

/// A server's response to a proposal.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Reply {
    Committed,
    Redirect(Option<usize>),
    Unavailable,
}

/// The classes of messages that the test counts.
#[derive(Clone, Copy, PartialEq)]
enum MessageKind {
    /// An append with at least one entry.
    Append,
    Snapshot,
    /// Responses, heartbeats and votes.
    Other,
}

/// The messages to peers and the replies to the client that one call produced.
struct Outputs<M> {
    messages: Vec<(usize, M)>,
    replies: Vec<(u64, Reply)>,
}

/// A server of either implementation. Disk writes complete immediately.
trait Server {
    type Message;
    /// Returns the time of the next timer or tick.
    fn next_wakeup(&self) -> u64;
    fn tick(&mut self, now: u64) -> Outputs<Self::Message>;
    fn step(&mut self, now: u64, from: usize, message: Self::Message) -> Outputs<Self::Message>;
    fn propose(&mut self, now: u64, proposal: u64) -> Outputs<Self::Message>;
    fn transfer_leadership(&mut self, now: u64, to: usize) -> Outputs<Self::Message>;
    /// Restarts from persisted state.
    fn restart(&mut self, now: u64) -> Outputs<Self::Message>;
    fn is_leader(&self) -> bool;
    /// Returns the applied (index, proposal) pairs in order. Those installed from a snapshot may be missing.
    fn applied(&self) -> &[(u64, u64)];
    fn read(&self, key: u64) -> Option<u64>;
    fn kind(message: &Self::Message) -> MessageKind;
}

enum Event<M> {
    Deliver {
        from: usize,
        to: usize,
        message: M,
    },
    Request {
        to: usize,
        proposal: u64,
    },
    Response {
        from: usize,
        proposal: u64,
        reply: Reply,
        sent_at: u64,
    },
    Propose(u64),
    /// Ignored if a later attempt has superseded this one.
    ClientTimeout {
        proposal: u64,
        attempt: u32,
    },
    Step(u64),
}

/// The observable results of a run.
struct Outcome {
    /// When each proposal was first sent.
    proposed_at: BTreeMap<u64, u64>,
    acked_at: BTreeMap<u64, u64>,
    /// The (server, proposal) pairs that were first acknowledged from the minority side of the partition.
    minority_acks: Vec<(usize, u64)>,
    /// The proposals in the order that they were applied.
    order: Vec<u64>,
    /// The final value of each key.
    values: Vec<Option<u64>>,
    /// Whether the transferee was the leader 500 ms after the transfer.
    transferred: bool,
    /// The number of snapshots sent.
    snapshots: usize,
    /// Measured in the steady state before the first fault.
    appends_per_proposal: f64,
    /// Disagreements between the servers' state machines.
    violations: Vec<String>,
}

struct Network<S: Server> {
    servers: Vec<S>,
    up: [bool; SERVERS],
    /// Whether each server is on the minority side of the partition.
    partitioned: [bool; SERVERS],
    now: u64,
    queue: BTreeMap<(u64, u64), Event<S::Message>>,
    next_seq: u64,
    rng: RngStream,
    /// The latest delivery time on each link, which keeps links FIFO.
    last_delivery: BTreeMap<(usize, usize), u64>,
    leader_hint: usize,
    attempts: BTreeMap<u64, (u32, usize)>,
    transferee: Option<usize>,
    append_count: u64,
    outcome: Outcome,
}

/// Returns the proposals before the first fault, for which messages are counted.
fn steady_proposals() -> impl Iterator<Item = u64> {
    (1..=PROPOSALS).filter(|proposal| (FIRST_PROPOSAL + 500 * MS..CUT - 500 * MS).contains(&proposal_time(*proposal)))
}

fn proposal_time(proposal: u64) -> u64 {
    FIRST_PROPOSAL + (proposal - 1) * PROPOSAL_INTERVAL
}

impl<S: Server> Network<S> {
    fn new(seed: u64, servers: Vec<S>) -> Network<S> {
        let outcome = Outcome {
            proposed_at: BTreeMap::new(),
            acked_at: BTreeMap::new(),
            minority_acks: Vec::new(),
            order: Vec::new(),
            values: Vec::new(),
            transferred: false,
            snapshots: 0,
            appends_per_proposal: 0.0,
            violations: Vec::new(),
        };
        let mut net = Network {
            servers,
            up: [true; SERVERS],
            partitioned: [false; SERVERS],
            now: 0,
            queue: BTreeMap::new(),
            next_seq: 0,
            rng: RngStream::new(seed, RngPurpose::Faults),
            last_delivery: BTreeMap::new(),
            leader_hint: 0,
            attempts: BTreeMap::new(),
            transferee: None,
            append_count: 0,
            outcome,
        };
        for proposal in 1..=PROPOSALS {
            net.schedule(proposal_time(proposal), Event::Propose(proposal));
        }
        for step in SCRIPT.into_iter().chain([TRANSFER + 500 * MS]) {
            net.schedule(step, Event::Step(step));
        }
        net
    }

    fn schedule(&mut self, at: u64, event: Event<S::Message>) {
        self.next_seq += 1;
        self.queue.insert((at, self.next_seq), event);
    }

    /// Schedules the delivery of a server's messages and replies.
    fn route(&mut self, from: usize, outputs: Outputs<S::Message>) {
        let window = steady_proposals()
            .next()
            .map(proposal_time)
            .zip(steady_proposals().last().map(|last| proposal_time(last) + PROPOSAL_INTERVAL));
        for (to, message) in outputs.messages {
            self.outcome.snapshots += usize::from(S::kind(&message) == MessageKind::Snapshot);
            if S::kind(&message) == MessageKind::Append && window.is_some_and(|(a, b)| (a..b).contains(&self.now)) {
                self.append_count += 1;
            }
            // Links are FIFO, like TCP connections.
            let last = self.last_delivery.entry((from, to)).or_default();
            *last = (*last).max(self.now + 4 * MS + self.rng.below(2 * MS));
            let at = *last;
            self.schedule(at, Event::Deliver { from, to, message });
        }
        for (proposal, reply) in outputs.replies {
            self.schedule(self.now + CLIENT_DELAY, Event::Response { from, proposal, reply, sent_at: self.now });
        }
    }

    fn send_request(&mut self, proposal: u64, to: usize, after: u64) {
        let attempt = self.attempts.get(&proposal).map_or(0, |(attempt, _)| *attempt) + 1;
        self.attempts.insert(proposal, (attempt, to));
        self.schedule(self.now + after + CLIENT_DELAY, Event::Request { to, proposal });
        self.schedule(self.now + after + CLIENT_TIMEOUT, Event::ClientTimeout { proposal, attempt });
    }

    fn leader(&self) -> Option<usize> {
        (0..SERVERS).find(|id| self.up[*id] && !self.partitioned[*id] && self.servers[*id].is_leader())
    }

    fn apply_script_step(&mut self, step: u64) {
        let leader = self.leader().unwrap_or_else(|| panic!("no leader at {step}"));
        let follower = (0..SERVERS).find(|id| *id != leader).unwrap();
        match step {
            CUT => (self.partitioned[leader], self.partitioned[follower]) = (true, true),
            HEAL => self.partitioned = [false; SERVERS],
            CRASH => self.up[follower] = false,
            RESTART => {
                let crashed = self.up.iter().position(|up| !up).expect("a crashed server");
                self.up[crashed] = true;
                let outputs = self.servers[crashed].restart(self.now);
                self.route(crashed, outputs);
            }
            TRANSFER => {
                let transferee = (0..SERVERS).rev().find(|id| *id != leader).unwrap();
                self.transferee = Some(transferee);
                let outputs = self.servers[leader].transfer_leadership(self.now, transferee);
                self.route(leader, outputs);
            }
            _ => self.outcome.transferred = self.transferee == Some(leader),
        }
    }

    fn on_reply(&mut self, from: usize, proposal: u64, reply: Reply, sent_at: u64) {
        let is_pending = !self.outcome.acked_at.contains_key(&proposal);
        match reply {
            Reply::Committed => {
                self.leader_hint = from;
                if is_pending {
                    self.outcome.acked_at.insert(proposal, self.now);
                    if self.partitioned[from] && sent_at > CUT {
                        self.outcome.minority_acks.push((from, proposal));
                    }
                }
            }
            Reply::Redirect(hint) if is_pending && self.attempts[&proposal].1 == from => {
                let hint = hint.filter(|hint| *hint != from);
                self.leader_hint = hint.unwrap_or((from + 1) % SERVERS);
                self.send_request(proposal, self.leader_hint, if hint.is_some() { 0 } else { 20 * MS });
            }
            Reply::Redirect(_) | Reply::Unavailable => {}
        }
    }

    fn run(mut self) -> Outcome {
        loop {
            let next = self.queue.keys().next().map_or(END, |(at, _)| *at);
            let ready = (0..SERVERS).filter(|id| self.up[*id]).min_by_key(|id| self.servers[*id].next_wakeup());
            if let Some(id) = ready.filter(|id| self.servers[*id].next_wakeup() <= next.min(END)) {
                self.now = self.now.max(self.servers[id].next_wakeup());
                let outputs = self.servers[id].tick(self.now);
                self.route(id, outputs);
                continue;
            }
            let Some(((at, _), event)) = self.queue.pop_first().filter(|((at, _), _)| *at <= END) else { break };
            self.now = at;
            match event {
                Event::Deliver { from, to, message }
                    if self.up[to] && self.partitioned[from] == self.partitioned[to] =>
                {
                    let outputs = self.servers[to].step(self.now, from, message);
                    self.route(to, outputs);
                }
                Event::Request { to, proposal } if self.up[to] => {
                    let outputs = self.servers[to].propose(self.now, proposal);
                    self.route(to, outputs);
                }
                Event::Deliver { .. } | Event::Request { .. } => {}
                Event::Response { from, proposal, reply, sent_at } => self.on_reply(from, proposal, reply, sent_at),
                Event::Propose(proposal) => {
                    self.outcome.proposed_at.insert(proposal, self.now);
                    self.send_request(proposal, self.leader_hint, 0);
                }
                Event::ClientTimeout { proposal, attempt } => {
                    let (last, to) = self.attempts[&proposal];
                    if last == attempt && !self.outcome.acked_at.contains_key(&proposal) {
                        self.leader_hint = (to + 1) % SERVERS;
                        self.send_request(proposal, self.leader_hint, 0);
                    }
                }
                Event::Step(step) => self.apply_script_step(step),
            }
        }
        self.outcome.appends_per_proposal = self.append_count as f64 / steady_proposals().count() as f64;
        self.check_state_machines();
        self.outcome
    }

    /// Checks that all servers applied the same proposal at each index and ended with the same values.
    fn check_state_machines(&mut self) {
        let mut by_index: BTreeMap<u64, u64> = BTreeMap::new();
        for server in &self.servers {
            for (index, proposal) in server.applied() {
                let other = by_index.entry(*index).or_insert(*proposal);
                if other != proposal {
                    self.outcome
                        .violations
                        .push(format!("servers applied both {proposal} and {other} at index {index}"));
                }
            }
        }
        // A retried proposal may be in the log twice, but takes effect once.
        let mut unique = BTreeSet::new();
        self.outcome.order = by_index.into_values().filter(|proposal| unique.insert(*proposal)).collect();
        self.outcome.values = (0..KEYS).map(|key| self.servers[0].read(key)).collect();
        for key in 0..KEYS {
            let last = self.outcome.order.iter().rev().find(|proposal| **proposal % KEYS == key);
            for (id, server) in self.servers.iter().enumerate() {
                if server.read(key).as_ref() != last {
                    self.outcome.violations.push(format!("server {id} does not have the last write to key {key}"));
                }
            }
        }
    }
}

/// Returns the safety and liveness violations of a run.
fn violations(outcome: &Outcome) -> Vec<String> {
    let mut violations = outcome.violations.clone();
    if let Some((from, proposal)) = outcome.minority_acks.first() {
        violations.push(format!("server {from} acknowledged {proposal} while it was cut off from a majority"));
    }
    let positions: BTreeMap<u64, usize> =
        outcome.order.iter().enumerate().map(|(position, proposal)| (*proposal, position)).collect();
    for (proposal, acked_at) in &outcome.acked_at {
        let Some(position) = positions.get(proposal) else {
            violations.push(format!("{proposal} was acknowledged and is lost"));
            continue;
        };
        let later = outcome.proposed_at.iter().filter(|(_, proposed_at)| *proposed_at > acked_at);
        for (other, _) in later.filter(|(other, _)| positions.get(other).is_some_and(|theirs| theirs < position)) {
            violations.push(format!("{other} was proposed after {proposal} was acknowledged, but applied before it"));
        }
    }
    for step in SCRIPT {
        let first = outcome
            .acked_at
            .iter()
            .filter(|(proposal, _)| outcome.proposed_at[proposal] >= step)
            .map(|(_, acked_at)| *acked_at)
            .min();
        if first.is_none_or(|first| first > step + MAX_RECOVERY_TIME) {
            violations.push(format!("after the step at {} ms, no proposal succeeded until {first:?}", step / MS));
        }
    }
    violations
}

/// Returns whether a proposal was made away from any leader change. Follower faults do not affect clients.
fn is_during_stable_leadership(proposal: &u64) -> bool {
    let at = proposal_time(*proposal);
    !(CUT - 100 * MS..HEAL + MAX_RECOVERY_TIME).contains(&at)
        && !(TRANSFER - 100 * MS..TRANSFER + MAX_RECOVERY_TIME).contains(&at)
}

#[test]
fn clients_observe_the_same_results_as_with_raft_rs() {
    for seed in 1..=20 {
        let ours = faultline_raft::run(seed, InjectedBug::None);
        let theirs = raft_rs::run(seed);
        for (name, outcome) in [("faultline", &ours), ("raft-rs", &theirs)] {
            assert_eq!(violations(outcome), Vec::<String>::new(), "seed {seed}, {name}");
            assert_eq!(
                outcome.acked_at.len() as u64,
                PROPOSALS,
                "seed {seed}, {name}: every proposal is eventually acknowledged"
            );
            assert!(outcome.transferred, "seed {seed}, {name}: the transferee becomes leader");
            assert!(outcome.snapshots > 0, "seed {seed}, {name}: the lagging follower needs a snapshot");
            assert!(
                outcome.snapshots <= MAX_SNAPSHOTS,
                "seed {seed}, {name}: {} snapshots were sent",
                outcome.snapshots
            );
            assert_eq!(outcome.appends_per_proposal, (SERVERS - 1) as f64, "seed {seed}, {name}: appends per proposal");
        }
        let stable_order =
            |outcome: &Outcome| outcome.order.iter().copied().filter(is_during_stable_leadership).collect::<Vec<_>>();
        assert!(stable_order(&ours).len() > 100);
        assert_eq!(stable_order(&ours), stable_order(&theirs), "seed {seed}: the order of sequential proposals");
        assert_eq!(ours.values, theirs.values, "seed {seed}: the final values");
    }
}

#[test]
fn injected_quorum_bug_is_detected() {
    let violations: Vec<String> =
        (1..=3).flat_map(|seed| violations(&faultline_raft::run(seed, InjectedBug::Half))).collect();
    assert!(violations.iter().any(|line| line.contains("while it was cut off from a majority")), "{violations:?}");
}
