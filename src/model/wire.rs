//! What the engine and the views need to know about a protocol's messages.

use std::fmt::Debug;
use std::hash::Hash;

use crate::sim::{ItemId, Micros};

/// A message's role in an exchange. The scene decides how to draw it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MessageRole {
    Request,
    /// A neutral response.
    Reply,
    /// A success response.
    Accept,
    /// A rejection.
    Refuse,
    /// A heartbeat or gossip.
    Beat,
}

/// The architectural tier of a component or message. The scene gives each a color.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Family {
    /// Clients.
    People,
    /// Entry points: load balancers, gateways, routers.
    Edge,
    /// Services and workers.
    Work,
    /// Data stores.
    Storage,
    /// The control plane.
    Control,
}

/// The length that no [label](WireMessage::label) exceeds, in characters.
pub(crate) const MAX_LABEL_CHARS: usize = 24;

/// The message type of one protocol.
pub trait WireMessage: Clone + Hash + Debug + 'static {
    const FAMILY: Family;
    /// The message's name, as in its paper.
    fn name(&self) -> &'static str;
    /// Returns a complete phrase of about 20 characters at most, for the canvas: `vote for me (T13)`.
    fn label(&self) -> String {
        self.name().to_owned()
    }
    /// Returns the message's role in an exchange.
    fn form(&self) -> MessageRole;
    /// Its size on the wire in bytes.
    fn bytes(&self) -> u32 {
        64
    }
    /// Returns a fixed latency, as for a message from a recorded trace. With `None`, the link decides.
    fn takes(&self) -> Option<Micros> {
        None
    }
    /// Returns the priority class. Priority scheduling serves the lowest class first.
    fn class(&self) -> u32 {
        0
    }
    /// Returns the ID with which the sender can cancel this message, or `None` if it cannot be canceled.
    fn number(&self) -> Option<u64> {
        None
    }
    /// Returns whether the sender wants to be notified when processing starts.
    fn heralded(&self) -> bool {
        false
    }
    /// Returns the field names and values for display.
    fn fields(&self) -> Vec<(&'static str, String)>;
    /// Returns the fields as people see them. Override it if `fields`, which exports use, has raw IDs.
    fn readable_fields(&self) -> Vec<(&'static str, String)> {
        self.fields()
    }
    /// One line for tooltips and logs: `#218 “see you at 8”`.
    fn summary(&self) -> String {
        summarize(&self.readable_fields())
    }
    /// Returns the line of a user's program that sent it.
    fn sent_at(&self) -> Option<&crate::js::Location> {
        None
    }
    /// Whether it holds a copy of `item`.
    fn carries(&self, item: ItemId) -> bool {
        let _ = item;
        false
    }
    /// Corrupts the message using the random bits in `entropy`. Returns `false` if it cannot be corrupted.
    fn spoil(&mut self, entropy: u64) -> bool {
        let _ = entropy;
        false
    }
}

/// Display labels of message fields. Exports keep the released keys on the left.
const FIELD_LABELS: &[(&str, &str)] = &[
    ("ask", "redirect to"),
    ("asks", "dependencies"),
    ("has", "items"),
    ("has seen", "last seen"),
    ("has up to update", "last update"),
    ("hears", "neighbors"),
    ("life", "incarnation"),
    ("looks for the session of", "session key"),
    ("news", "updates"),
    ("not acknowledged from", "first unacknowledged"),
    ("of a packet to", "original destination"),
    ("of keys", "keys"),
    ("of view", "stored view"),
    ("on a", "route"),
    ("perhaps", "possibly"),
    ("piece", "segment"),
    ("pieces", "segments"),
    ("place", "seq"),
    ("receives", "receive count"),
    ("says", "content"),
    ("sees", "visible players"),
    ("serves", "serving"),
    ("shows", "clock"),
    ("stamp", "timestamp"),
    ("takes", "duration"),
    ("took", "duration"),
    ("under way", "in flight"),
    ("wants", "requested keys"),
    ("what", "item"),
    ("when its clock shows", "at local time"),
    ("why", "reason"),
    ("wrong", "faulty"),
];

/// Returns the display label for the key of a message field.
pub(super) fn field_label(key: &'static str) -> &'static str {
    FIELD_LABELS.iter().find(|entry| entry.0 == key).map_or(key, |entry| entry.1)
}

/// Formats message fields as one line, with display labels.
pub(crate) fn summarize(fields: &[(&'static str, String)]) -> String {
    fields.iter().map(|(key, value)| tr!("{} {value}", field_label(key))).collect::<Vec<_>>().join(", ")
}
