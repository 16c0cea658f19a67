//! Election messages and events.

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::NodeId;

/// A message between electors. The first five belong to the bully algorithm and are named after the paper's procedures.
/// The next three belong to the ring, and the last two are shared.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Probes a higher node, which takes over the election if it is running.
    AreYouUp,
    /// The reply to `AreYouUp`.
    Up,
    /// Makes a lower node stop following, because the sender is about to become coordinator.
    Halt,
    /// The reply to `Halt`.
    Halted,
    /// Announces the sender as coordinator.
    NewCoordinator,
    /// Carries a candidate around the ring.
    Election {
        /// The candidate's election ID.
        number: u32,
        /// The candidate.
        owner: NodeId,
        /// Identifies the attempt by its start time.
        attempt: u64,
        /// Number of times forwarded.
        hops: u32,
        /// The number that the recipient acknowledges with `Got`.
        serial: u64,
    },
    /// Announces the coordinator around the ring.
    Elected {
        /// The coordinator's election ID.
        number: u32,
        /// The coordinator.
        owner: NodeId,
        /// Number of times forwarded.
        hops: u32,
        /// The number that the recipient acknowledges with `Got`.
        serial: u64,
    },
    /// Acknowledges a ring message.
    Got { serial: u64 },
    /// The coordinator's heartbeat.
    AreYouNormal,
    /// Rejects a heartbeat: the sender does not follow that coordinator.
    NotNormal,
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::AreYouUp => "AreYouUp",
            Message::Up => "Up",
            Message::Halt => "Halt",
            Message::Halted => "Halted",
            Message::NewCoordinator => "NewCoordinator",
            Message::Election { .. } => "Election",
            Message::Elected { .. } => "Elected",
            Message::Got { .. } => "Got",
            Message::AreYouNormal => "AreYouNormal",
            Message::NotNormal => "NotNormal",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::AreYouUp => tr!("are you alive?"),
            Message::Up => tr!("I am alive"),
            Message::Halt => tr!("stop following"),
            Message::Halted => tr!("I have stopped"),
            Message::NewCoordinator => tr!("I am the leader"),
            Message::Election { number: id, .. } => tr!("candidate {id}"),
            Message::Elected { number: id, .. } => tr!("{id} is elected"),
            Message::Got { .. } => tr!("ack"),
            Message::AreYouNormal => tr!("heartbeat"),
            Message::NotNormal => tr!("not my leader"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::AreYouUp | Message::Halt | Message::Election { .. } => MessageRole::Request,
            Message::Up | Message::Halted => MessageRole::Reply,
            Message::NewCoordinator | Message::Elected { .. } => MessageRole::Accept,
            Message::NotNormal => MessageRole::Refuse,
            Message::Got { .. } | Message::AreYouNormal => MessageRole::Beat,
        }
    }
    fn bytes(&self) -> u32 {
        32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Election { number: election_id, owner, .. }
            | Message::Elected { number: election_id, owner, .. } => {
                vec![("number", election_id.to_string()), ("of", owner.to_string())]
            }
            _ => Vec::new(),
        }
    }
}

/// An election event, for the checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ElectionEvent {
    /// The node started an election.
    Called {
        /// Its election ID.
        number: u32,
    },
    /// The node no longer has a coordinator.
    Aside {
        /// The candidate that it yields to, or `None` if it is the candidate.
        of: Option<NodeId>,
    },
    /// The node became the coordinator.
    Coordinates {
        /// Its election ID.
        number: u32,
    },
    /// The node follows a new coordinator.
    Follows { coordinator: NodeId },
}

impl SystemEvent for ElectionEvent {
    const NAMES: &[&str] = &["called", "stepped-aside", "coordinates", "follows"];

    fn is_milestone(&self) -> bool {
        matches!(self, Self::Coordinates { .. })
    }
}

impl ElectionEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            ElectionEvent::Called { .. } => "called",
            ElectionEvent::Aside { .. } => "stepped-aside",
            ElectionEvent::Coordinates { .. } => "coordinates",
            ElectionEvent::Follows { .. } => "follows",
        }
    }
    /// Describes the event, with the elector as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            ElectionEvent::Called { number: election_id } => tr!("starts an election with ID {election_id}"),
            ElectionEvent::Aside { of: Some(candidate) } => {
                tr!("yields to {candidate} and waits for the election result")
            }
            ElectionEvent::Aside { of: None } => "has no leader and becomes a candidate".to_owned(),
            ElectionEvent::Coordinates { number: election_id } => tr!("becomes leader with ID {election_id}"),
            ElectionEvent::Follows { coordinator } => tr!("follows {coordinator}"),
        }
    }
}
