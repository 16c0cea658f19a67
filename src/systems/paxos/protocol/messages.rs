//! Paxos messages, persistent state and events.

use std::fmt;
use std::rc::Rc;

use crate::common::state_machine::{Command, StateMachine};
use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{Disk, NodeId, SortedMap};

/// A position in the sequence of chosen values, starting at 1.
pub type Instance = u64;

/// A proposal number. Each belongs to one proposer, which never uses it for two values in the same instance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Ballot {
    /// The most significant part.
    pub round: u64,
    /// The proposer, which breaks ties within a round.
    pub node: NodeId,
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.round == 0 { f.write_str("none") } else { write!(f, "{} of {}", self.round, self.node) }
    }
}

/// An acceptor's last acceptance in an instance.
pub type AcceptedProposal = (Instance, Ballot, Command);

/// A message between nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Phase 1a: requests a promise to reject lower ballots, and the proposals accepted so far.
    Prepare {
        ballot: Ballot,
        /// The first instance that the request covers.
        first: Instance,
    },
    /// Phase 1b: the acceptor's promise.
    Promise {
        ballot: Ballot,
        /// The first instance that the acceptor does not know to be decided.
        first: Instance,
        /// The highest-numbered accepted proposal in each instance from there on.
        accepted: Rc<[AcceptedProposal]>,
    },
    /// Phase 2a: requests acceptance of a proposal.
    Accept { ballot: Ballot, instance: Instance, value: Rc<Command> },
    /// Phase 2b: the acceptor accepted the proposal.
    Accepted { ballot: Ballot, instance: Instance },
    /// The acceptor has promised a higher ballot, so the proposer need not wait for a timeout (§2.4).
    Refused {
        /// The promised ballot.
        ballot: Ballot,
    },
    /// Notifies learners of a chosen value.
    Chosen { instance: Instance, value: Rc<Command> },
    /// A heartbeat. The sender has learned all instances before `first`.
    Alive { first: Instance },
    /// Requests the values chosen from instance `first` on.
    Learn { first: Instance },
    /// A snapshot of the state machine with all instances before `first` applied.
    Everything { first: Instance, machine: Rc<StateMachine> },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Prepare { .. } => "Prepare",
            Message::Promise { .. } => "Promise",
            Message::Accept { .. } => "Accept",
            Message::Accepted { .. } => "Accepted",
            Message::Refused { .. } => "Refused",
            Message::Chosen { .. } => "Chosen",
            Message::Alive { .. } => "Alive",
            Message::Learn { .. } => "Learn",
            Message::Everything { .. } => "Everything",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Prepare { ballot, .. } => tr!("prepare ballot {}", ballot.round),
            Message::Promise { ballot, .. } => tr!("promise ballot {}", ballot.round),
            Message::Accept { instance, .. } => tr!("accept #{instance}"),
            Message::Accepted { instance, .. } => tr!("#{instance} accepted"),
            Message::Refused { .. } => tr!("ballot too low"),
            Message::Chosen { instance, .. } => tr!("#{instance} chosen"),
            Message::Alive { .. } => tr!("heartbeat"),
            Message::Learn { .. } => tr!("what did I miss?"),
            Message::Everything { .. } => tr!("snapshot"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Prepare { .. } | Message::Accept { .. } => MessageRole::Request,
            Message::Promise { .. } | Message::Learn { .. } | Message::Everything { .. } => MessageRole::Reply,
            Message::Accepted { .. } | Message::Chosen { .. } => MessageRole::Accept,
            Message::Refused { .. } => MessageRole::Refuse,
            Message::Alive { .. } => MessageRole::Beat,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Promise { accepted, .. } => 32 + 48 * accepted.len() as u32,
            Message::Accept { .. } => 64,
            Message::Chosen { .. } => 56,
            Message::Everything { machine, .. } => 32 + machine.bytes(),
            _ => 32,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let instance_field = |instance: &Instance| ("instance", instance.to_string());
        match self {
            Message::Prepare { ballot, first } => {
                vec![("ballot", ballot.to_string()), ("from instance", first.to_string())]
            }
            Message::Promise { ballot, first, accepted } => {
                let mut fields = vec![("ballot", ballot.to_string()), ("from instance", first.to_string())];
                fields.extend(accepted.iter().map(|(instance, ballot, value)| {
                    ("accepted", tr!("{} in instance {instance}, ballot {ballot}", value.short_label()))
                }));
                fields
            }
            Message::Accept { ballot, instance, value } => {
                vec![("ballot", ballot.to_string()), instance_field(instance), ("value", value.short_label())]
            }
            Message::Accepted { ballot, instance } => vec![("ballot", ballot.to_string()), instance_field(instance)],
            Message::Refused { ballot } => vec![("promised", ballot.to_string())],
            Message::Chosen { instance, value } => vec![instance_field(instance), ("value", value.short_label())],
            Message::Alive { first } | Message::Learn { first } | Message::Everything { first, .. } => {
                vec![("from instance", first.to_string())]
            }
        }
    }
}

/// A node's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    /// The acceptors. Empty on a node that is only a learner.
    pub acceptors: Rc<[NodeId]>,
    /// The highest promised ballot.
    pub promised: Ballot,
    /// The accepted proposals in instances not yet known to be decided.
    pub accepted: SortedMap<Instance, (Ballot, Command)>,
    /// The last instance of the learned prefix.
    pub learnt: Instance,
    /// The state machine, with the learned prefix applied.
    pub machine: Rc<StateMachine>,
}

/// A write to a node's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Records the set of acceptors.
    Found(Rc<[NodeId]>),
    /// A promise.
    Promise(Ballot),
    /// An acceptance, which implies a promise for the same ballot.
    Accept(Instance, Ballot, Command),
    /// The value chosen in the next instance.
    Learn(Command),
    /// A snapshot up to and including an instance.
    Everything(Instance, Rc<StateMachine>),
}

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Found(acceptors) => self.acceptors = acceptors,
            Write::Promise(ballot) => self.promised = self.promised.max(ballot),
            Write::Accept(instance, ballot, value) => {
                self.promised = self.promised.max(ballot);
                if instance > self.learnt {
                    self.accepted.insert(instance, (ballot, value));
                }
            }
            Write::Learn(value) => {
                self.learnt += 1;
                Rc::make_mut(&mut self.machine).apply(&value);
                self.accepted.remove(&self.learnt);
            }
            Write::Everything(last_learned, machine) => {
                (self.learnt, self.machine) = (last_learned, machine);
                self.accepted.retain(|instance, _| *instance > last_learned);
            }
        }
    }
}

/// A Paxos event, for the checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PaxosEvent {
    /// The node started as one of these acceptors.
    Founded { acceptors: Rc<[NodeId]> },
    /// An acceptor has promised.
    Promised { ballot: Ballot },
    /// A proposer has proposed.
    Proposed { ballot: Ballot, instance: Instance, value: Rc<Command> },
    /// An acceptor has accepted.
    Accepted { ballot: Ballot, instance: Instance, value: Rc<Command> },
    /// A learner has learned a chosen value.
    Learnt { instance: Instance, value: Command },
}

impl SystemEvent for PaxosEvent {
    const NAMES: &[&str] = &["founded", "promised", "proposed", "agreed", "chosen"];
}

impl PaxosEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            PaxosEvent::Founded { .. } => "founded",
            PaxosEvent::Promised { .. } => "promised",
            PaxosEvent::Proposed { .. } => "proposed",
            PaxosEvent::Accepted { .. } => "agreed",
            PaxosEvent::Learnt { .. } => "chosen",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            PaxosEvent::Founded { acceptors } => tr!("is one of {} acceptors", acceptors.len()),
            PaxosEvent::Promised { ballot } => tr!("promises to reject ballots below {ballot}"),
            PaxosEvent::Proposed { ballot, instance, value } => {
                tr!("proposes {} in instance {instance}, ballot {ballot}", value.short_label())
            }
            PaxosEvent::Accepted { ballot, instance, value } => {
                tr!("accepts {} in instance {instance}, ballot {ballot}", value.short_label())
            }
            PaxosEvent::Learnt { instance, value } => {
                tr!("learns that {} is chosen in instance {instance}", value.short_label())
            }
        }
    }
}
