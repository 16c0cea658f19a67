//! Leader election: the running node with the highest ID becomes coordinator, and all nodes learn that. `bully`
//! implements Garcia-Molina, "Elections in a Distributed Computing System" (IEEE Transactions on Computers 1982).
//! `ring` implements Chang and Roberts, "An Improved Algorithm for Decentralized Extrema-Finding in Circular
//! Configurations of Processes" (CACM 1979). This module has what they share: detecting a failed coordinator, and
//! detecting two coordinators.
//!
//! ```text
//! bully                                    ring, each to the next running node
//!   │ AreYouUp ──▶ all higher                │ Election 3 ──▶ a higher ID is forwarded,
//!   │ Up ◀─── that node takes over           │               a lower ID is replaced by the node's own
//!   │ no reply before the timeout:           │ ──▶ back at 3: no running node is higher
//!   │ Halt ──▶ all lower, which stop         │ Elected 3 ──▶ all follow
//!   │ Halted ◀───
//!   │ all replied, or timeout:
//!   │ NewCoordinator ──▶ all lower
//! ```
//!
//! Both depose the old coordinator before there is a new one: the bully algorithm with Halt, and the ring because a
//! node that forwards a higher ID stops following. This is the paper's Assertion 1. Like any such election, it needs
//! the paper's two assumptions: running nodes reply within the timeout, and nodes do not pause. [`Mistake::NoHalt`] is
//! the common textbook version of the bully algorithm, which has two coordinators for one message delay.
//!
//! The coordinator sends AreYouNormal as a heartbeat. A node starts an election when it boots, when heartbeats time
//! out, or when it is the coordinator and receives NotNormal. The last rule merges the sides of a healed partition.
//!
//! Simplifications: as in textbooks, a follower that receives AreYouUp starts an election without waiting for its own
//! timeout. The coordinator distributes no state (the paper's Ready). Ring heartbeats go directly to every node.

use crate::sim::{Micros, NodeId, Port, Table, Time};

mod bully;
mod ring;
mod wire;

#[cfg(test)]
mod tests;

pub use wire::{Message, Told};

/// Maximum number of unacknowledged ring messages per node. The oldest is dropped first.
pub const PASSING: usize = 64;

crate::choice! {
    /// The leader election algorithm.
    #[derive(Default)]
    pub enum Algorithm {
        /// A node probes all higher IDs. If none replies, it halts the lower nodes and becomes leader.
        #[default]
        Bully = "bully",
        /// IDs travel around a ring, and each node discards IDs lower than its own. The ID that returns wins.
        Ring = "ring",
    }
}

crate::choice! {
    /// The direction of messages on the ring.
    #[derive(Default)]
    pub enum Direction {
        /// Each node sends to the next node, which is the best case when IDs are in node order.
        #[default]
        Onwards = "onwards",
        /// Each node sends to the previous node, which is the worst case when IDs are in node order.
        Backwards = "backwards",
    }
}

crate::choice! {
    /// An injected bug.
    #[derive(Default)]
    pub enum Mistake {
        /// The node follows the election algorithm correctly.
        #[default]
        None = "none",
        /// Injected bug: the winner of a bully election announces itself without first halting the old leader.
        NoHalt = "no-halt",
        /// Injected bug: ring nodes also forward lower IDs, so several nodes receive their own ID and win.
        PassesEverything = "passes-everything",
    }
}

/// An elector's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    pub algorithm: Algorithm,
    /// Heartbeat interval.
    pub beat: Micros,
    /// Leader timeout: how long a follower waits for a heartbeat before it starts an election.
    pub patience: Micros,
    /// Reply timeout. Must exceed the round-trip time.
    pub timeout: Micros,
    /// The direction of travel around the ring.
    pub direction: Direction,
    /// The seed that permutes election IDs, or 0 to assign them in node order.
    pub shuffle: u32,
    /// The injected bug, if any.
    pub mistake: Mistake,
}

/// An elector's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The coordinator's heartbeat timer.
    Beat,
    /// The leader timeout: no heartbeat arrived from the coordinator.
    Silent,
    /// The reply timeout for AreYouUp or Halt.
    Answers,
    /// The election timeout: no coordinator was announced.
    Waited,
    /// The ring successor did not acknowledge the message with this serial number.
    Unpassed(u64),
}

/// An elector's phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// Coordinating or following.
    Normal,
    /// Bully: waiting for higher nodes to answer AreYouUp.
    Asking,
    /// Bully: waiting for lower nodes to acknowledge Halt.
    Halting,
    /// Waiting for another node's election or, on the ring, for its own ID to return.
    Waiting,
}

/// A candidate's election ID and node.
type Candidate = (u32, NodeId);

/// An output event for the host component to record.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum News {
    /// An event for the checks and the event log.
    Told(Told),
    /// This node won, this long after it started the election.
    Won(Micros),
    /// This node has a coordinator again, after this long without one.
    Again(Micros),
    /// An election message with this name was sent.
    Sent(&'static str),
}

/// A ring message and its recipient.
type Passed = (Message, NodeId);

/// The protocol state of one election node.
#[derive(Clone, Debug, Hash)]
pub struct Elector {
    me: NodeId,
    phase: Phase,
    /// The current coordinator, which may be this node.
    coordinator: Option<NodeId>,
    /// The node that halted this one and is expected to become coordinator.
    stopped_by: Option<NodeId>,
    /// Bully: the lower nodes that have halted.
    stopped: Vec<NodeId>,
    /// Ring: the highest candidate that this node has forwarded or proposed in this election.
    highest: Option<Candidate>,
    /// When this node last started an election, in microseconds.
    attempt: u64,
    passing: Table<u64, Passed>,
    serial: u64,
    /// Since when this node has had no coordinator.
    without: Option<Time>,
    calls: u64,
    news: Vec<News>,
}

/// The port that an elector needs.
pub trait Host: Port<Message = Message, Timer = Timer> {}
impl<P: Port<Message = Message, Timer = Timer>> Host for P {}

/// The environment of an elector's handlers.
pub struct Desk<'a, P: Host> {
    pub port: &'a mut P,
    pub rules: &'a Rules,
    /// All electors, including this one, in ascending order.
    pub members: &'a [NodeId],
}

/// Returns a node's unique election ID: in node order if `shuffle` is 0, or else permuted by that seed.
pub fn number(node: NodeId, shuffle: u32) -> u32 {
    if shuffle == 0 || node.0 > 0xff {
        return node.0 + 1;
    }
    // A four-round Feistel network on two 4-bit halves permutes the IDs up to 256.
    let (mut left, mut right) = (node.0 >> 4, node.0 & 0xf);
    for round in 0..4_u64 {
        let mut mixed = (u64::from(shuffle) << 32) ^ (round << 8) ^ u64::from(right);
        for _ in 0..3 {
            mixed = (mixed ^ (mixed >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        }
        (left, right) = (right, left ^ (mixed >> 60) as u32);
    }
    (left << 4 | right) + 1
}

impl Elector {
    /// Starts or restarts, and begins an election.
    pub fn boot<P: Host>(desk: &mut Desk<'_, P>) -> Elector {
        let mut elector = Elector {
            me: desk.port.id(),
            phase: Phase::Normal,
            coordinator: None,
            stopped_by: None,
            stopped: Vec::new(),
            highest: None,
            attempt: 0,
            passing: Table::new(),
            serial: 0,
            without: Some(desk.port.now()),
            calls: 0,
            news: Vec::new(),
        };
        elector.call(desk);
        elector
    }

    /// Takes the output events produced since the last call.
    pub fn news(&mut self) -> Vec<News> {
        std::mem::take(&mut self.news)
    }
    pub fn phase(&self) -> Phase {
        self.phase
    }
    /// Returns the current coordinator, which may be this node.
    pub fn coordinator(&self) -> Option<NodeId> {
        self.coordinator
    }
    /// Returns the number of elections that this node has started.
    pub fn calls(&self) -> u64 {
        self.calls
    }

    /// Returns this node's election ID.
    pub fn number(&self, shuffle: u32) -> u32 {
        number(self.me, shuffle)
    }
    /// Returns whether this node considers itself the coordinator.
    pub fn coordinates(&self) -> bool {
        self.coordinator == Some(self.me)
    }
    fn tell(&mut self, told: Told) {
        self.news.push(News::Told(told));
    }
    fn send<P: Host>(&mut self, desk: &mut Desk<'_, P>, to: NodeId, message: Message) {
        self.news.push(News::Sent(crate::model::Wire::name(&message)));
        desk.port.send(to, message);
    }

    fn call<P: Host>(&mut self, desk: &mut Desk<'_, P>) {
        let number = self.number(desk.rules.shuffle);
        self.calls += 1;
        self.attempt = desk.port.now().0;
        self.tell(Told::Called { number });
        desk.port.cancel(&Timer::Waited);
        match desk.rules.algorithm {
            Algorithm::Bully => self.ask_higher(desk),
            Algorithm::Ring => self.stand(desk),
        }
    }

    /// Gives up the current coordinator and yields to the candidate `of`.
    fn step_aside<P: Host>(&mut self, desk: &mut Desk<'_, P>, of: NodeId) {
        if self.coordinator.take().is_some() || self.stopped_by != Some(of) {
            self.tell(Told::Aside { of: Some(of).filter(|of| *of != self.me) });
        }
        let now = desk.port.now();
        self.without.get_or_insert(now);
        self.stopped_by = Some(of);
        desk.port.cancel(&Timer::Beat);
        desk.port.cancel(&Timer::Silent);
    }

    fn wait<P: Host>(&mut self, desk: &mut Desk<'_, P>) {
        self.phase = Phase::Waiting;
        desk.port.cancel(&Timer::Answers);
        // Bully takes at most three timeouts. The ring takes one per failed node, plus the trip around.
        let turns = match desk.rules.algorithm {
            Algorithm::Bully => 4,
            Algorithm::Ring => desk.members.len() as u64 + 3,
        };
        desk.port.set(Timer::Waited, Micros(desk.rules.timeout.0 * turns));
    }

    fn settle<P: Host>(&mut self, desk: &mut Desk<'_, P>, coordinator: NodeId) {
        self.phase = Phase::Normal;
        (self.stopped_by, self.highest) = (None, None);
        self.coordinator = Some(coordinator);
        for timer in [Timer::Answers, Timer::Waited, Timer::Silent, Timer::Beat] {
            desk.port.cancel(&timer);
        }
        if let Some(since) = self.without.take() {
            self.news.push(News::Again(desk.port.now().since(since)));
        }
    }

    fn coordinate<P: Host>(&mut self, desk: &mut Desk<'_, P>) {
        self.settle(desk, self.me);
        let number = self.number(desk.rules.shuffle);
        self.tell(Told::Coordinates { number });
        self.news.push(News::Won(desk.port.now().since(Time(self.attempt))));
        desk.port.set(Timer::Beat, desk.rules.beat);
    }

    fn follow<P: Host>(&mut self, desk: &mut Desk<'_, P>, coordinator: NodeId) {
        let new = self.coordinator != Some(coordinator);
        self.settle(desk, coordinator);
        if new {
            self.tell(Told::Follows { coordinator });
        }
        desk.port.set(Timer::Silent, desk.rules.patience);
    }

    /// Handles a coordinator's heartbeat.
    fn on_are_you_normal<P: Host>(&mut self, desk: &mut Desk<'_, P>, from: NodeId) {
        let lower = number(from, desk.rules.shuffle) < self.number(desk.rules.shuffle);
        if self.coordinator == Some(from) || self.stopped_by == Some(from) {
            // If this coordinator was suspected, the suspicion was false.
            self.follow(desk, from);
        } else if lower {
            if self.phase == Phase::Normal {
                self.call(desk);
            }
        } else {
            if self.coordinates() {
                self.step_aside(desk, from);
                self.wait(desk);
            }
            self.send(desk, from, Message::NotNormal);
        }
    }

    /// Handles a message from another elector.
    pub fn on_message<P: Host>(&mut self, desk: &mut Desk<'_, P>, from: NodeId, message: Message) {
        match message {
            Message::AreYouUp => self.on_are_you_up(desk, from),
            Message::Up if self.phase == Phase::Asking => self.wait(desk),
            Message::Halt => self.halt(desk, from),
            Message::Halted => self.halted(desk, from),
            Message::NewCoordinator => self.on_new_coordinator(desk, from),
            Message::Election { number, owner, attempt, hops, serial } => {
                desk.port.send(from, Message::Got { serial });
                self.on_election(desk, (number, owner), attempt, hops);
            }
            Message::Elected { number, owner, hops, serial } => {
                desk.port.send(from, Message::Got { serial });
                self.on_elected(desk, (number, owner), hops);
            }
            Message::Got { serial } => {
                self.passing.remove(&serial);
                desk.port.cancel(&Timer::Unpassed(serial));
            }
            Message::AreYouNormal => self.on_are_you_normal(desk, from),
            Message::NotNormal if self.coordinates() => self.call(desk),
            Message::Up | Message::NotNormal => {}
        }
    }

    /// Handles an expired timer.
    pub fn on_timer<P: Host>(&mut self, desk: &mut Desk<'_, P>, timer: Timer) {
        match timer {
            Timer::Beat if self.coordinates() => {
                for other in desk.members.iter().filter(|other| **other != self.me) {
                    desk.port.send(*other, Message::AreYouNormal);
                }
                desk.port.set(Timer::Beat, desk.rules.beat);
            }
            Timer::Beat => {}
            Timer::Silent => {
                let now = desk.port.now();
                self.without.get_or_insert(now);
                self.call(desk);
            }
            Timer::Answers => self.on_reply_timeout(desk),
            Timer::Waited => self.call(desk),
            Timer::Unpassed(serial) => self.skip(desk, serial),
        }
    }

    /// Starts a new election after a configuration change.
    pub fn on_rules<P: Host>(&mut self, desk: &mut Desk<'_, P>) {
        self.passing.clear();
        self.step_aside(desk, self.me);
        self.highest = None;
        self.call(desk);
    }
}
