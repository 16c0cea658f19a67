//! The messages and events of the gossip protocol.

use std::rc::Rc;

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{NodeId, Time};

/// A unique timestamp. Of two entries for the same key, the one with the later timestamp wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Timestamp {
    /// The time of the write, by the originating site's clock.
    pub at: Time,
    /// The originating site.
    pub by: NodeId,
}

/// A version of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    pub key: u32,
    pub stamp: Timestamp,
    /// The value, or `None` for a tombstone.
    pub value: Option<u32>,
    /// The number of hops from the originating site.
    pub hops: u32,
}

impl std::fmt::Display for Entry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Entry { key, stamp, .. } = self;
        let (seconds, millis) = (stamp.at.0 / 1_000_000, stamp.at.0 / 1_000 % 1_000);
        match self.value {
            Some(value) => write!(f, "item {key} = {value} ({}, {seconds}.{millis:03} s)", stamp.by),
            None => write!(f, "tombstone for item {key} ({}, {seconds}.{millis:03} s)", stamp.by),
        }
    }
}

/// A message between sites.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Spreads updates.
    Rumour {
        /// The sender's infective list.
        entries: Rc<[Entry]>,
    },
    /// A pull request for the recipient's rumors.
    Question,
    /// Feedback that the sender already had these updates, so the contact was unnecessary.
    Known { keys: Rc<[u32]> },
    /// Anti-entropy: a digest of the sender's whole database.
    Difference {
        /// Each key with its timestamp.
        stamps: Rc<[(u32, Timestamp)]>,
        /// Whether the recipient should respond with its own digest if it lacks any of these.
        both: bool,
    },
    /// Anti-entropy: the response to a digest.
    Repair {
        /// The entries that are missing or older in the digest.
        entries: Rc<[Entry]>,
    },
}

fn format_keys(keys: impl Iterator<Item = u32>) -> String {
    keys.map(|key| key.to_string()).collect::<Vec<_>>().join(" ")
}

fn format_entries(entries: &[Entry]) -> String {
    entries.iter().map(Entry::to_string).collect::<Vec<_>>().join(", ")
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Rumour { .. } => "Rumour",
            Message::Question => "Question",
            Message::Known { .. } => "Known",
            Message::Difference { .. } => "Difference",
            Message::Repair { .. } => "Repair",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Rumour { entries } if entries.len() == 1 => tr!("1 rumor"),
            Message::Rumour { entries } => tr_count!(entries.len(), "{} rumor", "{} rumors"),
            Message::Question => tr!("any rumors?"),
            Message::Known { .. } => tr!("already known"),
            Message::Difference { .. } => tr!("what I have"),
            Message::Repair { .. } => tr!("missing updates"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Rumour { .. } | Message::Repair { .. } => MessageRole::Beat,
            Message::Question | Message::Difference { .. } => MessageRole::Request,
            Message::Known { .. } => MessageRole::Refuse,
        }
    }
    fn bytes(&self) -> u32 {
        let payload_bytes = match self {
            Message::Rumour { entries } | Message::Repair { entries } => 24 * entries.len(),
            Message::Known { keys } => 4 * keys.len(),
            Message::Difference { stamps, .. } => 16 * stamps.len(),
            Message::Question => 0,
        };
        40 + payload_bytes as u32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Rumour { entries } | Message::Repair { entries } => {
                let hops = entries.iter().map(|entry| entry.hops).max().unwrap_or(0);
                vec![("says", format_entries(entries)), ("hops", hops.to_string())]
            }
            Message::Question => Vec::new(),
            Message::Known { keys: known } => vec![("items", format_keys(known.iter().copied()))],
            Message::Difference { stamps, .. } => vec![("has", format_keys(stamps.iter().map(|(key, _)| *key)))],
        }
    }
    fn summary(&self) -> String {
        match self {
            Message::Rumour { entries } | Message::Repair { entries } => format_entries(entries),
            Message::Question => String::new(),
            Message::Known { keys: known } => tr!("items {}", format_keys(known.iter().copied())),
            Message::Difference { stamps, .. } if stamps.is_empty() => "no items".to_owned(),
            Message::Difference { stamps, .. } => tr!("items {}", format_keys(stamps.iter().map(|(key, _)| *key))),
        }
    }
}

/// An event that a site emits for checks and the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum GossipEvent {
    /// A local update is stored, as durably as the site is configured to store it.
    Published(Entry),
    /// The site received a new update.
    Learnt { entry: Entry, from: NodeId },
    /// The site lost interest in a rumor and stopped spreading it.
    Removed { key: u32 },
    /// The site discarded a tombstone.
    Discarded { key: u32 },
    /// The site recovered these entries from disk at boot.
    Found(Rc<[Entry]>),
}

impl SystemEvent for GossipEvent {
    const NAMES: &[&str] = &["published", "deleted", "learnt", "lost-interest", "discarded", "found"];
}

impl GossipEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            GossipEvent::Published(Entry { value: Some(_), .. }) => "published",
            GossipEvent::Published(_) => "deleted",
            GossipEvent::Learnt { .. } => "learnt",
            GossipEvent::Removed { .. } => "lost-interest",
            GossipEvent::Discarded { .. } => "discarded",
            GossipEvent::Found(_) => "found",
        }
    }

    /// Describes the event, with the site as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            GossipEvent::Published(entry) => tr!("publishes {entry}"),
            GossipEvent::Learnt { entry, from } => tr!("receives {entry} from {from}"),
            GossipEvent::Removed { key } => tr!("stops spreading item {key}"),
            GossipEvent::Discarded { key } => tr!("discards the tombstone for item {key}"),
            GossipEvent::Found(entries) => tr!("recovers from disk: {}", format_entries(entries)),
        }
    }
}
