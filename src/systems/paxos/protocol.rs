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
use crate::common::state_machine::{Command, Effect, StateMachine};
use crate::sim::{MemoryUsage, Micros, NodeId, Port, SortedMap, Time};

mod messages;
mod proposer;

#[cfg(test)]
mod tests;

pub use messages::{AcceptedProposal, Ballot, Instance, Message, PaxosEvent, Store, Write};

/// Maximum number of pending commands per node. Further commands are rejected.
pub const MAX_PENDING: usize = 256;
/// Maximum number of instances that a proposer has in flight. Further commands wait. Twice this bounds how far beyond
/// its learned prefix a node accepts.
pub const MAX_IN_FLIGHT: u64 = 64;
/// Maximum number of clients awaiting a reply from a node. Further requests are rejected.
pub const MAX_CLIENTS: usize = 4_096;
/// Number of recently chosen values to display.
const MAX_RECENT: usize = 8;

crate::choice! {
    /// The nodes that propose values.
    #[derive(Default)]
    pub enum ProposerMode {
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
    pub enum InjectedBug {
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
pub struct PaxosConfig {
    /// Which nodes propose.
    pub proposes: ProposerMode,
    /// Heartbeat interval.
    pub beat: Micros,
    /// Failure detection timeout.
    pub patience: Micros,
    /// Maximum delay before a preempted proposer retries with a higher ballot.
    pub backoff: Micros,
    /// Retransmission timeout.
    pub timeout: Micros,
    /// The injected bug, if any.
    pub mistake: InjectedBug,
}

impl PaxosConfig {
    pub(super) fn quorum(&self, acceptors: usize) -> usize {
        if self.mistake == InjectedBug::Half { acceptors / 2 } else { acceptors / 2 + 1 }
    }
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
        found: SortedMap<Instance, (Ballot, Command)>,
        /// The first unlearned instance and the ID of the acceptor that is furthest ahead of this node.
        ahead: Option<(Instance, NodeId)>,
    },
    /// Phase 2.
    Proposing(Ballot),
}

/// A value that is proposed and not known to be chosen.
#[derive(Clone, Debug, Hash)]
pub(super) struct InFlightProposal {
    value: Command,
    pub(super) accepted_by: Vec<NodeId>,
}

/// An output event for the host component to record or deliver.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Output {
    /// A reply to a client.
    Answer(NodeId, kv::Message),
    /// An event for the checks and the event log.
    Told(PaxosEvent),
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
    accepted: SortedMap<Instance, (Ballot, Command)>,
    last_learned: Instance,
    machine: Rc<StateMachine>,
    /// Chosen values that cannot be applied until earlier instances are learned.
    out_of_order: SortedMap<Instance, Command>,
    recent: VecDeque<(Instance, Command)>,
    highest_round: u64,
    phase: Phase,
    /// Client commands waiting to be proposed, each with whether it was proposed before.
    queue: VecDeque<(Command, bool)>,
    pub(super) in_flight: SortedMap<Instance, InFlightProposal>,
    /// The number of each client's latest request that this node must answer.
    pending_requests: SortedMap<NodeId, u64>,
    last_heartbeat: SortedMap<NodeId, Time>,
    /// This node's first unlearned instance when a heartbeat last showed that another node is ahead.
    lagging_at: Option<Instance>,
    outputs: Vec<Output>,
}

/// A [`Port`] with this protocol's types.
pub trait PaxosPort: Port<Message = Message, Timer = Timer, Write = Write> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Write>> PaxosPort for P {}

impl Server {
    /// Starts or restarts from the disk. `founders` are the acceptors if the disk lists none; empty for a late joiner.
    pub fn boot<P: PaxosPort>(port: &mut P, disk: &Store, founders: &[NodeId], config: &PaxosConfig) -> Server {
        let acceptors: Rc<[NodeId]> = if disk.acceptors.is_empty() { founders.into() } else { disk.acceptors.clone() };
        let now = port.now();
        let mut server = Server {
            me: port.id(),
            promised: disk.promised,
            accepted: disk.accepted.clone(),
            last_learned: disk.learnt,
            machine: disk.machine.clone(),
            out_of_order: SortedMap::new(),
            recent: VecDeque::new(),
            highest_round: disk.promised.round,
            phase: Phase::Idle,
            queue: VecDeque::new(),
            in_flight: SortedMap::new(),
            pending_requests: SortedMap::new(),
            // Assume that all acceptors are alive, so that a node does not take over just because it restarted.
            last_heartbeat: acceptors.iter().map(|other| (*other, now)).collect(),
            lagging_at: None,
            outputs: Vec::new(),
            acceptors: acceptors.clone(),
        };
        if !acceptors.is_empty() {
            if disk.acceptors.is_empty() {
                port.persist(Write::Found(acceptors.clone()), None);
            }
            server.outputs.push(Output::Told(PaxosEvent::Founded { acceptors }));
            port.set(Timer::Beat, config.beat);
        }
        server.drive(port, config);
        server
    }

    /// Takes the output events produced since the last call.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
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
        (self.promised, self.last_learned)
    }
    /// Returns the most recently learned values.
    pub fn recent(&self) -> &VecDeque<(Instance, Command)> {
        &self.recent
    }
    /// Returns the accepted proposals in instances not yet known to be decided.
    pub fn accepted(&self) -> &SortedMap<Instance, (Ballot, Command)> {
        &self.accepted
    }
    /// Returns the numbers of queued and proposed commands.
    pub fn pending_counts(&self) -> (usize, usize) {
        (self.queue.len(), self.in_flight.len())
    }
    /// Returns the queued command that this node will propose first.
    pub(super) fn next_command(&self) -> Option<&Command> {
        self.queue.front().map(|(command, _)| command)
    }
    /// Returns the state machine, with the learned prefix applied.
    pub fn machine(&self) -> &StateMachine {
        &self.machine
    }
    /// Adds the state machine's shared memory to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.machine.add_memory_usage(usage);
    }

    /// Returns the distinguished proposer in this node's view: the first acceptor that it does not suspect.
    pub fn distinguished(&self, now: Time, config: &PaxosConfig) -> Option<NodeId> {
        let is_alive = |other: &&NodeId| {
            **other == self.me
                || self.last_heartbeat.get(*other).is_some_and(|received_at| now.since(*received_at) < config.patience)
        };
        self.acceptors.iter().find(is_alive).copied()
    }
    fn can_propose<P: PaxosPort>(&self, port: &P, config: &PaxosConfig) -> bool {
        self.acceptors.contains(&self.me)
            && (config.proposes == ProposerMode::Everyone || self.distinguished(port.now(), config) == Some(self.me))
    }
    fn is_majority(&self, count: usize, config: &PaxosConfig) -> bool {
        count >= config.quorum(self.acceptors.len())
    }
    fn emit(&mut self, event: PaxosEvent) {
        self.outputs.push(Output::Told(event));
    }
    fn broadcast<P: PaxosPort>(&self, port: &mut P, except: &[NodeId], message: &Message) {
        for other in self.acceptors.iter().filter(|other| **other != self.me && !except.contains(other)) {
            port.send(*other, message.clone());
        }
    }

    /// Handles a client's key-value request.
    pub fn on_client_request<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        client: NodeId,
        number: u64,
        key: u32,
        op: Op,
    ) {
        if let Some((last, outcome)) = self.machine.session(client)
            && last == number
        {
            return self.outputs.push(Output::Answer(client, outcome.to_response(number)));
        }
        if self.pending_requests.get(&client) == Some(&number) {
            return;
        }
        if !self.can_propose(port, config) {
            let leader = match self.acceptors.is_empty() {
                true => self.last_heartbeat.keys().next().copied(),
                false => self.distinguished(port.now(), config),
            };
            return self.outputs.push(Output::Answer(client, kv::Message::Elsewhere { number, ask: leader }));
        }
        let is_full = self.pending_requests.len() >= MAX_CLIENTS && !self.pending_requests.contains_key(&client);
        if is_full || self.queue.len() + self.in_flight.len() >= MAX_PENDING {
            return self.outputs.push(Output::Answer(client, kv::Message::Unable { number, perhaps: false }));
        }
        self.pending_requests.insert(client, number);
        self.queue.push_back((Command::Ask { client, number, key, op }, false));
        self.drive(port, config);
    }

    fn accepted_from(&self, first: Instance) -> Rc<[AcceptedProposal]> {
        let proposals = self.accepted.iter().filter(|(instance, _)| **instance >= first);
        proposals.map(|(instance, (ballot, value))| (*instance, *ballot, value.clone())).collect()
    }

    fn on_prepare<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        from: NodeId,
        ballot: Ballot,
        first: Instance,
    ) {
        self.highest_round = self.highest_round.max(ballot.round);
        if ballot < self.promised {
            return port.send(from, Message::Refused { ballot: self.promised });
        }
        self.promised = ballot;
        self.back_off(port, config, ballot);
        if config.mistake == InjectedBug::Forgets {
            self.send_promise(port, ballot, first);
        } else {
            port.persist(Write::Promise(ballot), Some(Timer::Promised(ballot, first)));
        }
    }

    fn send_promise<P: PaxosPort>(&mut self, port: &mut P, ballot: Ballot, first: Instance) {
        self.emit(PaxosEvent::Promised { ballot });
        let accepted = self.accepted_from(first);
        port.send(ballot.node, Message::Promise { ballot, first: self.last_learned + 1, accepted });
    }

    fn on_accept<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        from: NodeId,
        ballot: Ballot,
        instance: Instance,
        value: Command,
    ) {
        self.highest_round = self.highest_round.max(ballot.round);
        if ballot < self.promised {
            return port.send(from, Message::Refused { ballot: self.promised });
        }
        self.promised = ballot;
        self.back_off(port, config, ballot);
        // Ignore instances that are already decided or too far ahead.
        if instance <= self.last_learned || instance > self.last_learned + 2 * MAX_IN_FLIGHT {
            return;
        }
        self.accepted.insert(instance, (ballot, value.clone()));
        if config.mistake == InjectedBug::Forgets {
            self.send_accepted(port, config, ballot, instance, value);
        } else {
            let timer = Timer::Accepted(ballot, instance, value.clone());
            port.persist(Write::Accept(instance, ballot, value), Some(timer));
        }
    }

    fn send_accepted<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        ballot: Ballot,
        instance: Instance,
        value: Command,
    ) {
        self.emit(PaxosEvent::Accepted { ballot, instance, value: value.into() });
        if ballot.node == self.me {
            self.on_accepted(port, config, self.me, ballot, instance);
        } else {
            port.send(ballot.node, Message::Accepted { ballot, instance });
        }
    }

    fn learn<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig, instance: Instance, value: Command) {
        if instance <= self.last_learned
            || instance > self.last_learned + 2 * MAX_IN_FLIGHT
            || self.out_of_order.contains_key(&instance)
        {
            return;
        }
        self.emit(PaxosEvent::Learnt { instance, value: value.clone() });
        if let Some(proposal) = self.in_flight.remove(&instance)
            && proposal.value != value
        {
            self.requeue(proposal.value);
        }
        self.out_of_order.insert(instance, value);
        while let Some(value) = self.out_of_order.remove(&(self.last_learned + 1)) {
            self.last_learned += 1;
            self.accepted.remove(&self.last_learned);
            self.recent.push_back((self.last_learned, value.clone()));
            while self.recent.len() > MAX_RECENT {
                self.recent.pop_front();
            }
            for effect in Rc::make_mut(&mut self.machine).apply(&value) {
                if let Effect::Answer(client, reply) = effect {
                    self.reply_if_pending(client, &value, reply);
                }
            }
            self.queue.retain(|(other, _)| *other != value);
            port.persist(Write::Learn(value), None);
        }
        self.drive(port, config);
    }

    fn reply_if_pending(&mut self, client: NodeId, value: &Command, reply: kv::Message) {
        if let Command::Ask { number, .. } = value
            && self.pending_requests.get(&client) == Some(number)
        {
            self.pending_requests.remove(&client);
            self.outputs.push(Output::Answer(client, reply));
        }
    }

    fn on_snapshot<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        first: Instance,
        machine: Rc<StateMachine>,
    ) {
        if first <= self.last_learned + 1 {
            return;
        }
        (self.last_learned, self.machine) = (first - 1, machine.clone());
        port.persist(Write::Everything(self.last_learned, machine), None);
        let last_learned = self.last_learned;
        self.accepted.retain(|instance, _| *instance > last_learned);
        self.out_of_order.retain(|instance, _| *instance > last_learned);
        let decided: Vec<Instance> =
            self.in_flight.keys().filter(|instance| **instance <= last_learned).copied().collect();
        for instance in decided.iter().rev() {
            if let Some(proposal) = self.in_flight.remove(instance) {
                self.requeue(proposal.value);
            }
        }
        let applied = |client: &NodeId, number: &u64| self.machine.session(*client).filter(|(last, _)| last >= number);
        let completed: Vec<(NodeId, u64)> = self
            .pending_requests
            .iter()
            .filter(|(client, number)| applied(client, number).is_some())
            .map(|(client, number)| (*client, *number))
            .collect();
        for (client, number) in completed {
            if let Some((last, outcome)) = self.machine.session(client)
                && last == number
            {
                self.outputs.push(Output::Answer(client, outcome.to_response(number)));
            }
            self.pending_requests.remove(&client);
            self.queue.retain(|(value, _)| !matches!(value, Command::Ask { client: owner, .. } if *owner == client));
        }
        if self.phase == Phase::Resting {
            self.phase = Phase::Idle;
            port.cancel(&Timer::Again);
        }
        self.drive(port, config);
    }

    /// Handles a message from another node.
    pub fn on_message<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig, from: NodeId, message: Message) {
        let both_acceptors = self.acceptors.contains(&self.me) && self.acceptors.contains(&from);
        match message {
            Message::Prepare { ballot, first } if both_acceptors => self.on_prepare(port, config, from, ballot, first),
            Message::Promise { ballot, first, accepted } if both_acceptors => {
                self.on_promise(port, config, from, ballot, first, &accepted);
            }
            Message::Accept { ballot, instance, value } if both_acceptors => {
                self.on_accept(port, config, from, ballot, instance, Rc::unwrap_or_clone(value));
            }
            Message::Accepted { ballot, instance } if both_acceptors => {
                self.on_accepted(port, config, from, ballot, instance)
            }
            Message::Refused { ballot } if both_acceptors => {
                self.highest_round = self.highest_round.max(ballot.round);
                self.back_off(port, config, ballot);
            }
            Message::Chosen { instance, value } => self.learn(port, config, instance, Rc::unwrap_or_clone(value)),
            Message::Alive { first } => {
                self.last_heartbeat.insert(from, port.now());
                // The missing values may be in flight, so request them only if the next heartbeat finds no progress.
                match self.lagging_at {
                    Some(lagging_at) if first > lagging_at && self.last_learned + 1 == lagging_at => {
                        self.lagging_at = None;
                        port.send(from, Message::Learn { first: lagging_at });
                    }
                    _ => self.lagging_at = (first > self.last_learned + 1).then_some(self.last_learned + 1),
                }
                self.drive(port, config);
            }
            Message::Learn { first } if first <= self.last_learned => {
                let snapshot = Message::Everything { first: self.last_learned + 1, machine: self.machine.clone() };
                port.send(from, snapshot);
            }
            Message::Everything { first, machine } => self.on_snapshot(port, config, first, machine),
            _ => {}
        }
    }

    /// Handles an expired timer or a completed write. `peers` lists the nodes that receive heartbeats.
    pub fn on_timer<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig, timer: Timer, peers: &[NodeId]) {
        match timer {
            Timer::Begun(ballot) => self.send_prepare(port, config, ballot),
            Timer::Promised(ballot, first) => self.send_promise(port, ballot, first),
            Timer::Accepted(ballot, instance, value) => self.send_accepted(port, config, ballot, instance, value),
            Timer::Beat => {
                for other in peers {
                    port.send(*other, Message::Alive { first: self.last_learned + 1 });
                }
                port.set(Timer::Beat, config.beat);
                self.drive(port, config);
            }
            Timer::Again => self.on_retry_timer(port, config),
        }
    }
}
