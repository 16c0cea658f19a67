//! The messages with which a SQL database grants connections and replicates. Queries are ordinary requests.

use std::rc::Rc;

use crate::model::{Family, MessageRole, WireMessage};
use crate::sim::{NodeId, SortedMap};

/// The number of epochs that a node remembers. The writes of older ones count as replicated.
const MAX_EPOCHS: usize = 64;

/// The reign of one primary. The later of two epochs wins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Epoch {
    pub number: u32,
    pub primary: NodeId,
}

/// A set of writes: the first so many of each epoch. Writes have no values, so this describes a node's data in full.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Writes(SortedMap<Epoch, u64>);

impl Writes {
    pub fn count(&self, epoch: Epoch) -> u64 {
        self.0.get(&epoch).copied().unwrap_or(0)
    }

    pub fn total(&self) -> u64 {
        self.0.values().sum()
    }

    pub fn set(&mut self, epoch: Epoch, count: u64) {
        self.0.insert(epoch, count);
        let oldest = self.0.keys().next().copied();
        if let Some(oldest) = oldest.filter(|_| self.0.len() > MAX_EPOCHS) {
            self.0.remove(&oldest);
        }
    }

    /// Returns the last epoch and its count, by which the more recent of two replicas is chosen.
    pub fn position(&self) -> Option<(Epoch, u64)> {
        self.0.iter().next_back().map(|(epoch, count)| (*epoch, *count))
    }

    /// Returns the number of these writes that `other` lacks, by epoch.
    pub fn missing_from(&self, other: &Writes) -> impl Iterator<Item = (Epoch, u64)> {
        let horizon = other.0.keys().next().filter(|_| other.0.len() == MAX_EPOCHS);
        let remembered = self.0.iter().filter(move |(epoch, _)| Some(*epoch) >= horizon);
        remembered.map(|(epoch, count)| (*epoch, count.saturating_sub(other.count(*epoch))))
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Role {
    Primary,
    /// Has started an epoch, and waits for a quorum to join it.
    Candidate,
    Follower,
    #[default]
    Leaderless,
}

/// A database node's state, as it reports it to the others.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Status {
    pub(crate) epoch: Epoch,
    pub(crate) role: Role,
    pub(crate) data: Writes,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Message {
    /// Opens a pool's connections, or keeps them alive.
    Connect { wanted: u32 },
    /// The number of connections that the pool now has.
    Connected { granted: u32 },
    /// A heartbeat. From the primary it also carries writes, and from a replica it acknowledges them.
    Status(Rc<Status>),
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Connect { .. } => "Connect",
            Message::Connected { .. } => "Connected",
            Message::Status(_) => "Status",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Connect { wanted } => tr!("pool size: {wanted}"),
            Message::Connected { granted } => tr!("connections: {granted}"),
            Message::Status(status) => tr!("writes: {}", status.data.total()),
        }
    }
    fn form(&self) -> MessageRole {
        MessageRole::Beat
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Connect { wanted: count } | Message::Connected { granted: count } => {
                vec![("count", count.to_string())]
            }
            Message::Status(status) => {
                vec![("epoch", status.epoch.number.to_string()), ("writes", status.data.total().to_string())]
            }
        }
    }
}
