//! The messages and events of bank branches and their auditor.

use std::rc::Rc;

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{NodeId, Time};
use crate::systems::logical_clocks::auditor::snapshot_name;
use crate::systems::logical_clocks::clocks::{LogicalTime, VectorClock};

/// A payload on a FIFO channel.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ChannelPayload {
    /// A money transfer.
    Transfer {
        amount: u64,
        /// The sender's logical clocks when it debited the amount.
        stamp: LogicalTime,
    },
    /// Separates the sends that are in the sender's recorded state from those that are not.
    Marker {
        /// The snapshot ID.
        snapshot: u64,
    },
}

/// How a snapshot is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SnapshotMode {
    /// The recipient records its state and sends markers (Chandy and Lamport).
    Begin,
    /// The recipient reports its balance immediately.
    Ask,
    /// The recipient reports its balance when its wall clock reaches this time.
    At(Time),
}

/// A branch's recorded state and the states of its incoming channels.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Report {
    /// The snapshot ID.
    pub snapshot: u64,
    /// The opening balance.
    pub opened: u64,
    /// The recorded balance.
    pub balance: u64,
    /// The amounts in flight to the branch, by sender.
    pub channels: Vec<(NodeId, u64)>,
    /// The vector clock of the recorded state.
    pub known: VectorClock,
}

/// A send or receive in a branch's journal.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct JournalEntry {
    pub from: NodeId,
    pub to: NodeId,
    /// The transfer's sequence number on its channel.
    pub number: u64,
    /// True for a send, false for a receive.
    pub paid: bool,
    /// The branch's wall clock time.
    pub wall: Time,
    /// The branch's logical time.
    pub stamp: LogicalTime,
}

/// A message between branches, or between a branch and an auditor.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A numbered payload on a channel.
    Parcel {
        /// The sequence number, from 1 and without gaps.
        number: u64,
        what: ChannelPayload,
    },
    /// A cumulative acknowledgment.
    Ack { upto: u64 },
    /// An auditor's request for a snapshot.
    Snapshot {
        /// The snapshot ID.
        snapshot: u64,
        how: SnapshotMode,
    },
    /// A branch's part of a snapshot, sent to the auditors.
    Report(Report),
    /// A batch of journal entries, sent to the auditors.
    Page(Rc<[JournalEntry]>),
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Parcel { what: ChannelPayload::Transfer { .. }, .. } => "Transfer",
            Message::Parcel { what: ChannelPayload::Marker { .. }, .. } => "Marker",
            Message::Ack { .. } => "Ack",
            Message::Snapshot { how: SnapshotMode::Begin, .. } => "Begin",
            Message::Snapshot { how: SnapshotMode::Ask, .. } => "Ask",
            Message::Snapshot { how: SnapshotMode::At(_), .. } => "At",
            Message::Report(_) => "Report",
            Message::Page(_) => "Page",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Parcel { what: ChannelPayload::Transfer { amount, .. }, .. } => tr!("transfer {amount}"),
            Message::Parcel { what: ChannelPayload::Marker { snapshot }, .. } => {
                tr!("marker {snapshot}", snapshot = snapshot_name(*snapshot))
            }
            Message::Ack { upto } => tr!("ack #{upto}"),
            Message::Snapshot { snapshot, .. } => tr!("take snapshot {snapshot}", snapshot = snapshot_name(*snapshot)),
            Message::Report(report) => tr!("my balance was {}", report.balance),
            Message::Page(_) => tr!("journal entries"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Parcel { what: ChannelPayload::Transfer { .. }, .. } | Message::Snapshot { .. } => {
                MessageRole::Request
            }
            Message::Parcel { what: ChannelPayload::Marker { .. }, .. } => MessageRole::Reply,
            Message::Ack { .. } | Message::Page(_) => MessageRole::Beat,
            Message::Report(_) => MessageRole::Accept,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Parcel { what: ChannelPayload::Transfer { stamp, .. }, .. } => 32 + 8 * stamp.vector.len() as u32,
            Message::Parcel { .. } | Message::Ack { .. } | Message::Snapshot { .. } => 24,
            Message::Report(report) => 40 + 8 * (report.channels.len() + report.known.len()) as u32,
            Message::Page(entries) => 16 + 48 * entries.len() as u32,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Parcel { number: seq, what: ChannelPayload::Transfer { amount, stamp } } => vec![
                ("number", seq.to_string()),
                ("amount", amount.to_string()),
                ("Lamport", stamp.lamport.to_string()),
                ("vector", stamp.vector.to_string()),
            ],
            Message::Parcel { number: seq, what: ChannelPayload::Marker { snapshot } } => {
                vec![("number", seq.to_string()), ("snapshot", snapshot_name(*snapshot))]
            }
            Message::Ack { upto } => vec![("up to", upto.to_string())],
            Message::Snapshot { snapshot, how: mode } => {
                let mut fields = vec![("snapshot", snapshot_name(*snapshot))];
                if let SnapshotMode::At(at) = mode {
                    fields.push(("when its clock shows", at.to_string()));
                }
                fields
            }
            Message::Report(report) => {
                let in_flight: u64 = report.channels.iter().map(|(_, amount)| amount).sum();
                vec![
                    ("snapshot", snapshot_name(report.snapshot)),
                    ("balance", report.balance.to_string()),
                    ("in channels", in_flight.to_string()),
                    ("vector", report.known.to_string()),
                ]
            }
            Message::Page(entries) => vec![("lines", entries.len().to_string())],
        }
    }
}

/// An event that a branch or auditor emits for checks and the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum BankEvent {
    /// A branch is opened.
    Opened { balance: u64 },
    /// A branch has sent money.
    Paid {
        to: NodeId,
        /// The transfer's sequence number on its channel.
        number: u64,
        amount: u64,
        /// The logical time of the send.
        stamp: LogicalTime,
    },
    /// A branch has received money.
    Got {
        from: NodeId,
        /// The transfer's sequence number on its channel.
        number: u64,
        amount: u64,
        /// The logical time of the receive.
        stamp: LogicalTime,
    },
    /// A branch records its state.
    Recorded { snapshot: u64, balance: u64 },
    /// A branch has recorded the states of all its incoming channels.
    Closed {
        snapshot: u64,
        /// The amounts in flight, by sender.
        channels: Vec<(NodeId, u64)>,
    },
    /// An auditor has received all reports for a snapshot.
    Totalled {
        snapshot: u64,
        /// The branches that reported.
        of: Rc<[NodeId]>,
        /// The sum of all recorded balances and channel states.
        total: u64,
        /// The expected total.
        due: u64,
        /// Whether the vector clocks show a consistent cut.
        consistent: bool,
    },
}

impl SystemEvent for BankEvent {
    const NAMES: &[&str] = &["opened", "paid", "got", "recorded", "closed", "totalled"];
}

impl BankEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            BankEvent::Opened { .. } => "opened",
            BankEvent::Paid { .. } => "paid",
            BankEvent::Got { .. } => "got",
            BankEvent::Recorded { .. } => "recorded",
            BankEvent::Closed { .. } => "closed",
            BankEvent::Totalled { .. } => "totalled",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            BankEvent::Opened { balance } => tr!("opens with a balance of {balance}"),
            BankEvent::Paid { to, amount, stamp, .. } => tr!("sends {amount} to {to} at logical time {stamp}"),
            BankEvent::Got { from, amount, stamp, .. } => tr!("receives {amount} from {from} at logical time {stamp}"),
            BankEvent::Recorded { snapshot, balance } => {
                tr!("records its balance for snapshot {snapshot}: {balance}", snapshot = snapshot_name(*snapshot))
            }
            BankEvent::Closed { snapshot, channels } => {
                let amounts = channels.iter().map(|(from, amount)| tr!("{amount} from {from}"));
                let amounts = amounts.collect::<Vec<_>>().join(", ");
                let amounts = if amounts.is_empty() { "empty".to_owned() } else { amounts };
                tr!("records its channel state for snapshot {snapshot}: {amounts}", snapshot = snapshot_name(*snapshot))
            }
            BankEvent::Totalled { snapshot, total, due: expected, consistent, .. } => {
                let cut = if *consistent { "consistent" } else { "inconsistent" };
                tr!(
                    "totals snapshot {snapshot}: {total} of {expected} coins, {cut} cut",
                    snapshot = snapshot_name(*snapshot)
                )
            }
        }
    }
}
