//! Two-phase commit: either all participants commit a transaction, or none does.
//!
//! The protocol is from Gray ("Notes on Data Base Operating Systems", 1978). The properties AC1–AC5, the messages
//! VOTE-REQ, YES, NO and DECISION-REQ, and the cooperative termination protocol are from Bernstein, Hadzilacos and
//! Goodman ("Concurrency Control and Recovery in Database Systems", 1987, chapter 7). Acknowledgments, the end record
//! and both presumptions are from R* (Mohan, Lindsay and Obermarck, ACM TODS 11(4), 1986), where VOTE-REQ is PREPARE.
//!
//! A committed transaction of N participants takes 4N messages and 2N + 1 forced writes: each participant forces its
//! vote and its decision, the coordinator its decision.
//!
//! Simplifications that preserve safety:
//!
//! - VOTE-REQ carries the account changes, so a participant has no earlier phase in which to wait. It votes No if an
//!   account is locked or has insufficient funds, so no transaction waits for a lock and there are no deadlocks.
//! - A participant retains only its last [`MAX_RETAINED_DECISIONS`] decisions. For older transactions it ignores
//!   decision requests and votes No, which cannot change the outcome.

mod coordinator;
mod participant;
#[cfg(test)]
mod tests;

pub use coordinator::{
    Coordinator, CoordinatorConfig, CoordinatorLog, CoordinatorPort, CoordinatorTimer, CoordinatorWrite,
};
pub use participant::{
    Participant, ParticipantConfig, ParticipantLog, ParticipantPort, ParticipantTimer, ParticipantWrite,
};

use std::rc::Rc;

use crate::common::incarnation::format_serial;
use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{CompactSort, NodeId};

/// Maximum number of open transactions per node. Beyond it, a coordinator begins none and a participant votes No.
pub const MAX_OPEN: usize = 1_024;
/// How many of its last decisions a participant remembers. It does not answer queries about older ones.
pub const MAX_RETAINED_DECISIONS: usize = 4_096;
/// The range of transaction numbers for each coordinator incarnation. A coordinator that exhausts its range begins no
/// more transactions until it restarts.
pub const IDS_PER_INCARNATION: u64 = 10_000_000;

crate::choice! {
    /// The outcome presumed for a transaction that has no log record.
    pub enum Presumption {
        /// Presumed nothing: aborts are forced to disk and acknowledged, just like commits.
        Nothing = "nothing",
        /// Presumed abort: aborts are neither forced to disk nor acknowledged.
        Abort = "abort",
    }
}

crate::choice! {
    /// Whether a log record reaches disk before the corresponding message is sent.
    pub enum LogMode {
        /// The node waits for the log record to reach disk before it sends the message.
        Forced = "forced",
        /// Injected bug: the node sends the message first, so a crash can lose the log record.
        NotForced = "not-forced",
    }
}

crate::choice! {
    /// The action of a participant that voted Yes and has not received the decision.
    pub enum InDoubtPolicy {
        /// The participant keeps requesting the decision from the coordinator.
        AskCoordinator = "ask-coordinator",
        /// The participant also queries the other participants (the cooperative termination protocol).
        AskEveryone = "ask-everyone",
        /// Injected bug: the participant aborts unilaterally, although the others may commit.
        AbortAlone = "abort-alone",
    }
}

/// A transaction ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TxId {
    pub coordinator: NodeId,
    /// Unique per coordinator.
    pub number: u64,
}

impl std::fmt::Display for TxId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "T{} of {}", self.serial(), self.coordinator)
    }
}

impl TxId {
    fn serial(&self) -> String {
        format_serial(self.number, IDS_PER_INCARNATION)
    }

    /// Formats the ID for exports, with the whole number.
    pub(crate) fn exported(&self) -> String {
        format!("T{} of {}", self.number, self.coordinator)
    }
}

/// A transaction's change to one account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Change {
    /// The participant that stores the account.
    pub at: NodeId,
    pub account: u32,
    /// The amount to add. Negative for a withdrawal.
    pub amount: i64,
}

/// The description of a transaction that every participant receives.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TxSpec {
    /// In ascending order.
    pub participants: Rc<[NodeId]>,
    pub changes: Rc<[Change]>,
    /// The outcome presumed when the coordinator has no record.
    pub presume: Presumption,
}

impl TxSpec {
    pub fn new(changes: &[Change], presume: Presumption) -> TxSpec {
        let mut participants: Vec<NodeId> = changes.iter().map(|change| change.at).collect();
        participants.compact_sort();
        participants.dedup();
        TxSpec { participants: participants.into(), changes: changes.into(), presume }
    }
    /// Returns the changes at one participant.
    pub fn at(&self, participant: NodeId) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(move |change| change.at == participant)
    }
}

/// A message between a coordinator and a participant, or between participants.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Requests that a participant prepare its changes and vote.
    VoteReq { tx: TxId, terms: TxSpec },
    /// The participant is prepared, and can no longer abort unilaterally.
    Yes { tx: TxId },
    /// The participant has aborted.
    No { tx: TxId },
    /// The decision is to commit.
    Commit { tx: TxId },
    /// The decision is to abort.
    Abort {
        tx: TxId,
        /// Whether the coordinator expects an acknowledgment.
        ack: bool,
    },
    /// The decision is durable at the participant.
    Ack { tx: TxId },
    /// An in-doubt participant requests the decision.
    DecisionReq { tx: TxId },
}

impl Message {
    /// Returns the message's transaction.
    pub fn tx(&self) -> TxId {
        match self {
            Message::VoteReq { tx, .. }
            | Message::Yes { tx }
            | Message::No { tx }
            | Message::Commit { tx }
            | Message::Abort { tx, .. }
            | Message::Ack { tx }
            | Message::DecisionReq { tx } => *tx,
        }
    }
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::VoteReq { .. } => "VoteReq",
            Message::Yes { .. } => "Yes",
            Message::No { .. } => "No",
            Message::Commit { .. } => "Commit",
            Message::Abort { .. } => "Abort",
            Message::Ack { .. } => "Ack",
            Message::DecisionReq { .. } => "DecisionReq",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::VoteReq { tx, .. } => tr!("prepare T{}", tx.serial()),
            Message::Yes { tx } => tr!("vote yes (T{})", tx.serial()),
            Message::No { tx } => tr!("vote no (T{})", tx.serial()),
            Message::Commit { tx } => tr!("commit T{}", tx.serial()),
            Message::Abort { tx, .. } => tr!("abort T{}", tx.serial()),
            Message::Ack { tx } => tr!("ack T{}", tx.serial()),
            Message::DecisionReq { tx } => tr!("outcome of T{}?", tx.serial()),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::VoteReq { .. } | Message::DecisionReq { .. } => MessageRole::Request,
            Message::Yes { .. } | Message::Commit { .. } => MessageRole::Accept,
            Message::No { .. } | Message::Abort { .. } => MessageRole::Refuse,
            Message::Ack { .. } => MessageRole::Reply,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::VoteReq { terms: spec, .. } => 32 + 16 * spec.changes.len() as u32,
            _ => 32,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = self.readable_fields();
        fields[0].1 = self.tx().exported();
        fields
    }
    fn readable_fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = vec![("transaction", self.tx().to_string())];
        if let Message::VoteReq { terms: spec, .. } = self {
            let change = |change: &Change| {
                let sign = if change.amount < 0 { "−" } else { "+" };
                tr!("{} account {} {sign}{}", change.at, change.account, change.amount.unsigned_abs())
            };
            fields.push(("changes", spec.changes.iter().map(change).collect::<Vec<_>>().join(", ")));
        }
        fields
    }
    fn summary(&self) -> String {
        match self {
            Message::VoteReq { .. } => {
                self.readable_fields().into_iter().map(|(_, value)| value).collect::<Vec<_>>().join(": ")
            }
            _ => self.tx().to_string(),
        }
    }
}

/// A transaction event, for the checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TwoPhaseEvent {
    pub tx: TxId,
    pub step: Step,
}

/// A step of a transaction at one node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Step {
    /// The coordinator began the transaction.
    Began { participants: Rc<[NodeId]> },
    /// A participant votes.
    Voted { yes: bool },
    /// A participant that voted Yes timed out waiting for the decision.
    InDoubt,
    /// The coordinator timed out waiting for votes and will abort.
    GaveUp,
    /// A node has decided.
    Decided {
        commit: bool,
        /// The net change to the participant's accounts.
        change: i64,
        /// Microseconds since the coordinator began or the participant voted.
        after: u64,
    },
    /// The coordinator has all acknowledgments and forgets the transaction.
    Ended,
}

impl SystemEvent for TwoPhaseEvent {
    const NAMES: &[&str] =
        &["tx-began", "voted-yes", "voted-no", "in-doubt", "votes-late", "tx-committed", "tx-aborted", "tx-ended"];

    fn is_milestone(&self) -> bool {
        matches!(self.step, Step::InDoubt)
    }

    fn exported_field(&self) -> Option<(&'static str, String)> {
        Some(("transaction", self.tx.exported()))
    }
}

impl TwoPhaseEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self.step {
            Step::Began { .. } => "tx-began",
            Step::Voted { yes: true } => "voted-yes",
            Step::Voted { yes: false } => "voted-no",
            Step::InDoubt => "in-doubt",
            Step::GaveUp => "votes-late",
            Step::Decided { commit: true, .. } => "tx-committed",
            Step::Decided { commit: false, .. } => "tx-aborted",
            Step::Ended => "tx-ended",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        let tx = self.tx;
        match self.step {
            Step::Began { .. } => tr!("begins {tx}"),
            Step::Voted { yes: true } => tr!("votes Yes on {tx}"),
            Step::Voted { yes: false } => tr!("votes No on {tx}"),
            Step::InDoubt => tr!("is in doubt about {tx}"),
            Step::GaveUp => tr!("times out waiting for votes on {tx}"),
            Step::Decided { commit: true, .. } => tr!("commits {tx}"),
            Step::Decided { commit: false, .. } => tr!("aborts {tx}"),
            Step::Ended => tr!("has received all acknowledgments for {tx}"),
        }
    }
}

/// A handler's output, for the host component to record. Empty between handlers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Output {
    /// The events, in order.
    pub told: Vec<TwoPhaseEvent>,
    /// Number of forced (synchronous) writes.
    pub forced: u64,
}

impl Output {
    fn emit(&mut self, tx: TxId, step: Step) {
        self.told.push(TwoPhaseEvent { tx, step });
    }
}
