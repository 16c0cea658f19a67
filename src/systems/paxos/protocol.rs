//! Paxos (Lamport, "The Part-Time Parliament", TOCS 1998, and "Paxos Made Simple", 2001): consensus on a sequence of
//! values despite crashes and message loss. Each node is a proposer, an acceptor and a learner.
//!
//! ```text
//! proposer              acceptors
//!   │ Prepare n ────────────▶│ no higher ballot promised: persist the promise
//!   │ ◀──────────── Promise  │ with the highest-numbered proposal accepted so far
//!   │ a majority promised: use the highest-numbered reported value, or else its own
//!   │ Accept n, value ──────▶│ no higher ballot promised: persist the acceptance
//!   │ ◀──────────── Accepted │
//!   │ a majority accepted: the value is chosen
//!   │ Chosen ────────────────▶ learners
//! ```
//!
//! Why an instance chooses only one value: a majority that accepted v in ballot m and a majority that promised n > m
//! share an acceptor. That acceptor accepted before it promised, because afterward it would have rejected m. So it
//! reports v to the proposer of n, and by induction v is the value of the highest ballot reported. This requires
//! promises and acceptances to survive crashes.
//!
//! There are two modes. In the first, every node proposes its clients' commands and runs both phases for each, so
//! dueling proposers can livelock (§2.4). In the second, a distinguished proposer runs phase 1 once for all future
//! instances (§3). It is the live acceptor with the lowest ID; if two nodes claim the role, progress suffers but safety
//! does not. In both modes the proposer is the distinguished learner and notifies the other nodes.
//!
//! Simplifications: a lagging node catches up from a snapshot, not instance by instance. The acceptors are fixed at the
//! start, and one that loses its disk, and with it its promises, becomes only a learner.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::kv::{self, Op};
use crate::common::state_machine::{Command, Effect, Machine};
use crate::sim::{Micros, NodeId, Port, Scale, Table, Time};

mod proposer;
mod wire;

#[cfg(test)]
mod tests;

pub use wire::{Ballot, Instance, Last, Message, Store, Told, Write};

/// Maximum number of pending commands per node. Further commands are rejected.
pub const PENDING: usize = 256;
/// Maximum number of instances that a proposer has in flight. Further commands wait. Twice this bounds how far beyond
/// its learned prefix a node accepts.
pub const WINDOW: u64 = 64;
/// Maximum number of clients awaiting a reply from a node. Further requests are rejected.
pub const ASKED: usize = 4_096;
/// Number of recently chosen values to display.
const SHOWN: usize = 8;

crate::choice! {
    /// The nodes that propose values.
    #[derive(Default)]
    pub enum Proposes {
        /// Any node that receives a request proposes it, and runs both phases for each value (basic Paxos).
        #[default]
        Everyone = "everyone",
        /// Only the leader proposes. It runs phase 1 once, then phase 2 for each value (Multi-Paxos).
        One = "one",
    }
}

crate::choice! {
    /// An injected bug.
    #[derive(Default)]
    pub enum Mistake {
        /// The node follows the Paxos protocol correctly.
        #[default]
        None = "none",
        /// Injected bug: an acceptor writes nothing to disk, so a restart erases its promises and accepted values.
        Forgets = "forgets",
        /// Injected bug: a proposer proposes its own value even if phase 1 reports an accepted value.
        OwnValue = "own-value",
        /// Injected bug: half of the acceptors, rounded down, count as a quorum, so two quorums may not overlap.
        Half = "half",
    }
}

/// A node's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// Which nodes propose.
    pub proposes: Proposes,
    /// Heartbeat interval.
    pub beat: Micros,
    /// Failure detection timeout.
    pub patience: Micros,
    /// Maximum delay before a preempted proposer retries with a higher ballot.
    pub backoff: Micros,
    /// Retransmission timeout.
    pub timeout: Micros,
    /// The injected bug, if any.
    pub mistake: Mistake,
}

/// A node's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The proposer's own promise is durable, so it may send Prepare.
    Begun(Ballot),
    /// A promise is on the disk.
    Promised(Ballot, Instance),
    /// An acceptance is on the disk.
    Accepted(Ballot, Instance, Command),
    /// The heartbeat timer.
    Beat,
    /// The retry timer: a retransmission is due, or the backoff has ended.
    Again,
}

/// A proposer's phase.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// Not proposing.
    Idle,
    /// Backing off after being preempted, or waiting to catch up.
    Resting,
    /// Persisting its own promise.
    Beginning(Ballot),
    /// Phase 1.
    Preparing {
        ballot: Ballot,
        /// The acceptors that have promised.
        promised: Vec<NodeId>,
        /// The highest-numbered accepted proposal reported for each instance.
        found: Table<Instance, (Ballot, Command)>,
        /// The first unlearned instance and the ID of the acceptor that is furthest ahead of this node.
        ahead: Option<(Instance, NodeId)>,
    },
    /// Phase 2.
    Proposing(Ballot),
}

/// A value that is proposed and not known to be chosen.
#[derive(Clone, Debug, Hash)]
pub(super) struct Open {
    value: Command,
    pub(super) accepted: Vec<NodeId>,
}

/// An output event for the host component to record or deliver.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum News {
    /// A reply to a client.
    Answer(NodeId, kv::Message),
    /// An event for the checks and the event log.
    Told(Told),
    /// This node started a ballot.
    Began,
    /// A value that this node proposed was chosen.
    Chose,
}

/// The protocol state of one Paxos node.
#[derive(Clone, Debug, Hash)]
pub struct Server {
    me: NodeId,
    acceptors: Rc<[NodeId]>,
    promised: Ballot,
    accepted: Table<Instance, (Ballot, Command)>,
    learnt: Instance,
    machine: Rc<Machine>,
    /// Chosen values that cannot be applied until earlier instances are learned.
    beyond: Table<Instance, Command>,
    recent: VecDeque<(Instance, Command)>,
    highest: u64,
    phase: Phase,
    /// Client commands waiting to be proposed, each with whether it was proposed before.
    waiting: VecDeque<(Command, bool)>,
    pub(super) open: Table<Instance, Open>,
    /// The number of each client's latest request that this node must answer.
    asked: Table<NodeId, u64>,
    heard: Table<NodeId, Time>,
    /// This node's first unlearned instance when a heartbeat last showed that another node is ahead.
    behind: Option<Instance>,
    news: Vec<News>,
}

/// The port that a node needs.
pub trait Host: Port<Message = Message, Timer = Timer, Write = Write> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Write>> Host for P {}

impl Server {
    /// Starts or restarts from the disk. `founders` are the acceptors if the disk lists none; empty for a late joiner.
    pub fn boot<P: Host>(port: &mut P, disk: &Store, founders: &[NodeId], rules: &Rules) -> Server {
        let acceptors: Rc<[NodeId]> = if disk.acceptors.is_empty() { founders.into() } else { disk.acceptors.clone() };
        let now = port.now();
        let mut server = Server {
            me: port.id(),
            promised: disk.promised,
            accepted: disk.accepted.clone(),
            learnt: disk.learnt,
            machine: disk.machine.clone(),
            beyond: Table::new(),
            recent: VecDeque::new(),
            highest: disk.promised.round,
            phase: Phase::Idle,
            waiting: VecDeque::new(),
            open: Table::new(),
            asked: Table::new(),
            // Assume that all acceptors are alive, so that a node does not take over just because it restarted.
            heard: acceptors.iter().map(|other| (*other, now)).collect(),
            behind: None,
            news: Vec::new(),
            acceptors: acceptors.clone(),
        };
        if !acceptors.is_empty() {
            if disk.acceptors.is_empty() {
                port.persist(Write::Found(acceptors.clone()), None);
            }
            server.news.push(News::Told(Told::Founded { acceptors }));
            port.set(Timer::Beat, rules.beat);
        }
        server.drive(port, rules);
        server
    }

    /// Takes the output events produced since the last call.
    pub fn news(&mut self) -> Vec<News> {
        std::mem::take(&mut self.news)
    }
    /// Returns the proposer's phase.
    pub fn phase(&self) -> &Phase {
        &self.phase
    }
    pub fn acceptors(&self) -> &[NodeId] {
        &self.acceptors
    }
    /// Returns the highest promised ballot and the length of the learned prefix.
    pub fn promised(&self) -> (Ballot, Instance) {
        (self.promised, self.learnt)
    }
    /// Returns the most recently learned values.
    pub fn recent(&self) -> &VecDeque<(Instance, Command)> {
        &self.recent
    }
    /// Returns the accepted proposals in instances not yet known to be decided.
    pub fn accepted(&self) -> &Table<Instance, (Ballot, Command)> {
        &self.accepted
    }
    /// Returns the numbers of queued and proposed commands.
    pub fn waiting(&self) -> (usize, usize) {
        (self.waiting.len(), self.open.len())
    }
    /// Returns the state machine, with the learned prefix applied.
    pub fn machine(&self) -> &Machine {
        &self.machine
    }
    /// Adds the state machine's shared memory to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        self.machine.weigh(scale);
    }

    /// Returns the distinguished proposer in this node's view: the first acceptor that it does not suspect.
    pub fn distinguished(&self, now: Time, rules: &Rules) -> Option<NodeId> {
        let there = |other: &&NodeId| {
            **other == self.me || self.heard.get(*other).is_some_and(|heard| now.since(*heard) < rules.patience)
        };
        self.acceptors.iter().find(there).copied()
    }
    fn may_propose<P: Host>(&self, port: &P, rules: &Rules) -> bool {
        self.acceptors.contains(&self.me)
            && (rules.proposes == Proposes::Everyone || self.distinguished(port.now(), rules) == Some(self.me))
    }
    fn is_majority(&self, count: usize, rules: &Rules) -> bool {
        if rules.mistake == Mistake::Half {
            count * 2 + 1 >= self.acceptors.len()
        } else {
            count * 2 > self.acceptors.len()
        }
    }
    fn tell(&mut self, told: Told) {
        self.news.push(News::Told(told));
    }
    fn broadcast<P: Host>(&self, port: &mut P, but: &[NodeId], message: &Message) {
        for other in self.acceptors.iter().filter(|other| **other != self.me && !but.contains(other)) {
            port.send(*other, message.clone());
        }
    }

    /// Handles a client's key-value request.
    pub fn ask<P: Host>(&mut self, port: &mut P, rules: &Rules, client: NodeId, number: u64, key: u32, op: Op) {
        if let Some((last, came)) = self.machine.session(client)
            && last == number
        {
            return self.news.push(News::Answer(client, came.answer(number)));
        }
        if self.asked.get(&client) == Some(&number) {
            return;
        }
        if !self.may_propose(port, rules) {
            let ask = match self.acceptors.is_empty() {
                true => self.heard.keys().next().copied(),
                false => self.distinguished(port.now(), rules),
            };
            return self.news.push(News::Answer(client, kv::Message::Elsewhere { number, ask }));
        }
        let full = self.asked.len() >= ASKED && !self.asked.contains_key(&client);
        if full || self.waiting.len() + self.open.len() >= PENDING {
            return self.news.push(News::Answer(client, kv::Message::Unable { number, perhaps: false }));
        }
        self.asked.insert(client, number);
        self.waiting.push_back((Command::Ask { client, number, key, op }, false));
        self.drive(port, rules);
    }

    fn accepted_from(&self, first: Instance) -> Rc<[Last]> {
        let from = self.accepted.iter().filter(|(instance, _)| **instance >= first);
        from.map(|(instance, (ballot, value))| (*instance, *ballot, value.clone())).collect()
    }

    fn on_prepare<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, ballot: Ballot, first: Instance) {
        self.highest = self.highest.max(ballot.round);
        if ballot < self.promised {
            return port.send(from, Message::Refused { ballot: self.promised });
        }
        self.promised = ballot;
        self.back_off(port, rules, ballot);
        if rules.mistake == Mistake::Forgets {
            self.promise(port, ballot, first);
        } else {
            port.persist(Write::Promise(ballot), Some(Timer::Promised(ballot, first)));
        }
    }

    fn promise<P: Host>(&mut self, port: &mut P, ballot: Ballot, first: Instance) {
        self.tell(Told::Promised { ballot });
        let accepted = self.accepted_from(first);
        port.send(ballot.node, Message::Promise { ballot, first: self.learnt + 1, accepted });
    }

    fn on_accept<P: Host>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        from: NodeId,
        ballot: Ballot,
        instance: Instance,
        value: Command,
    ) {
        self.highest = self.highest.max(ballot.round);
        if ballot < self.promised {
            return port.send(from, Message::Refused { ballot: self.promised });
        }
        self.promised = ballot;
        self.back_off(port, rules, ballot);
        // Ignore instances that are already decided or too far ahead.
        if instance <= self.learnt || instance > self.learnt + 2 * WINDOW {
            return;
        }
        self.accepted.insert(instance, (ballot, value.clone()));
        if rules.mistake == Mistake::Forgets {
            self.accept(port, rules, ballot, instance, value);
        } else {
            let done = Timer::Accepted(ballot, instance, value.clone());
            port.persist(Write::Accept(instance, ballot, value), Some(done));
        }
    }

    fn accept<P: Host>(&mut self, port: &mut P, rules: &Rules, ballot: Ballot, instance: Instance, value: Command) {
        self.tell(Told::Accepted { ballot, instance, value: value.into() });
        if ballot.node == self.me {
            self.on_accepted(port, rules, self.me, ballot, instance);
        } else {
            port.send(ballot.node, Message::Accepted { ballot, instance });
        }
    }

    fn learn<P: Host>(&mut self, port: &mut P, rules: &Rules, instance: Instance, value: Command) {
        if instance <= self.learnt || instance > self.learnt + 2 * WINDOW || self.beyond.contains_key(&instance) {
            return;
        }
        self.tell(Told::Learnt { instance, value: value.clone() });
        if let Some(open) = self.open.remove(&instance)
            && open.value != value
        {
            self.requeue(open.value);
        }
        self.beyond.insert(instance, value);
        while let Some(value) = self.beyond.remove(&(self.learnt + 1)) {
            self.learnt += 1;
            self.accepted.remove(&self.learnt);
            self.recent.push_back((self.learnt, value.clone()));
            while self.recent.len() > SHOWN {
                self.recent.pop_front();
            }
            while self.recent.len() > SHOWN {
                self.recent.pop_front();
            }
            for effect in Rc::make_mut(&mut self.machine).apply(&value) {
                if let Effect::Answer(client, answer) = effect {
                    self.answer(client, &value, answer);
                }
            }
            self.waiting.retain(|(other, _)| *other != value);
            port.persist(Write::Learn(value), None);
        }
        self.drive(port, rules);
    }

    fn answer(&mut self, client: NodeId, value: &Command, answer: kv::Message) {
        if let Command::Ask { number, .. } = value
            && self.asked.get(&client) == Some(number)
        {
            self.asked.remove(&client);
            self.news.push(News::Answer(client, answer));
        }
    }

    fn on_snapshot<P: Host>(&mut self, port: &mut P, rules: &Rules, first: Instance, machine: Rc<Machine>) {
        if first <= self.learnt + 1 {
            return;
        }
        (self.learnt, self.machine) = (first - 1, machine.clone());
        port.persist(Write::Everything(self.learnt, machine), None);
        let learnt = self.learnt;
        self.accepted.retain(|instance, _| *instance > learnt);
        self.beyond.retain(|instance, _| *instance > learnt);
        let passed: Vec<Instance> = self.open.keys().filter(|instance| **instance <= learnt).copied().collect();
        for instance in passed.iter().rev() {
            if let Some(open) = self.open.remove(instance) {
                self.requeue(open.value);
            }
        }
        let done = |client: &NodeId, number: &u64| self.machine.session(*client).filter(|(last, _)| last >= number);
        let over: Vec<(NodeId, u64)> = self
            .asked
            .iter()
            .filter(|(client, number)| done(client, number).is_some())
            .map(|(c, n)| (*c, *n))
            .collect();
        for (client, number) in over {
            if let Some((last, came)) = self.machine.session(client)
                && last == number
            {
                self.news.push(News::Answer(client, came.answer(number)));
            }
            self.asked.remove(&client);
            self.waiting.retain(|(value, _)| !matches!(value, Command::Ask { client: of, .. } if *of == client));
        }
        if self.phase == Phase::Resting {
            self.phase = Phase::Idle;
            port.cancel(&Timer::Again);
        }
        self.drive(port, rules);
    }

    /// Handles a message from another node.
    pub fn on_message<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, message: Message) {
        let ours = self.acceptors.contains(&self.me) && self.acceptors.contains(&from);
        match message {
            Message::Prepare { ballot, first } if ours => self.on_prepare(port, rules, from, ballot, first),
            Message::Promise { ballot, first, accepted } if ours => {
                self.on_promise(port, rules, from, ballot, first, &accepted);
            }
            Message::Accept { ballot, instance, value } if ours => {
                self.on_accept(port, rules, from, ballot, instance, Rc::unwrap_or_clone(value));
            }
            Message::Accepted { ballot, instance } if ours => self.on_accepted(port, rules, from, ballot, instance),
            Message::Refused { ballot } if ours => {
                self.highest = self.highest.max(ballot.round);
                self.back_off(port, rules, ballot);
            }
            Message::Chosen { instance, value } => self.learn(port, rules, instance, Rc::unwrap_or_clone(value)),
            Message::Alive { first } => {
                self.heard.insert(from, port.now());
                // The missing values may be in flight, so request them only if the next heartbeat finds no progress.
                match self.behind {
                    Some(known) if first > known && self.learnt + 1 == known => {
                        self.behind = None;
                        port.send(from, Message::Learn { first: known });
                    }
                    _ => self.behind = (first > self.learnt + 1).then_some(self.learnt + 1),
                }
                self.drive(port, rules);
            }
            Message::Learn { first } if first <= self.learnt => {
                let everything = Message::Everything { first: self.learnt + 1, machine: self.machine.clone() };
                port.send(from, everything);
            }
            Message::Everything { first, machine } => self.on_snapshot(port, rules, first, machine),
            _ => {}
        }
    }

    /// Handles an expired timer or a completed write. `wired` lists the nodes that receive heartbeats.
    pub fn on_timer<P: Host>(&mut self, port: &mut P, rules: &Rules, timer: Timer, wired: &[NodeId]) {
        match timer {
            Timer::Begun(ballot) => self.begun(port, rules, ballot),
            Timer::Promised(ballot, first) => self.promise(port, ballot, first),
            Timer::Accepted(ballot, instance, value) => self.accept(port, rules, ballot, instance, value),
            Timer::Beat => {
                for other in wired {
                    port.send(*other, Message::Alive { first: self.learnt + 1 });
                }
                port.set(Timer::Beat, rules.beat);
                self.drive(port, rules);
            }
            Timer::Again => self.again(port, rules),
        }
    }
}
