//! Maelstrom's messages: a source, a destination and a JSON body.

use std::ops::Deref;
use std::rc::Rc;

use serde_json::Value;

use crate::js::Location;
use crate::model::program::literal;
use crate::model::{Family, MAX_LABEL_CHARS, MessageRole, WireMessage};
use crate::sim::{Component, Context, NodeId, Unhashed, printable};

pub use super::workload::WorkloadEvent;
pub use crate::model::program::ProgramEvent;

/// The client that sends `init`.
pub(super) const INIT_CLIENT: &str = "c0";
/// The keys of a body that belong to the protocol.
const RESERVED_KEYS: [&str; 3] = ["type", "msg_id", "in_reply_to"];
/// A longer body is labeled by its type alone, so that drawing does not parse it.
const MAX_LABELED_BYTES: usize = 200;
const MAX_SUMMARY_CHARS: usize = 80;
const MAX_SHOWN_CHARS: usize = 4_000;

#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Message(Rc<Envelope>);

#[derive(Debug, PartialEq, Hash)]
pub struct Envelope {
    /// The address for the reply. It is not the sender's if the message was forwarded.
    pub(crate) src: String,
    pub(crate) dest: String,
    /// The body's `type`, for display.
    pub(crate) name: &'static str,
    pub(crate) role: MessageRole,
    /// The text of a JSON object.
    pub(crate) body: String,
    pub(crate) location: Unhashed<Option<Location>>,
}

impl From<Envelope> for crate::model::Message {
    fn from(envelope: Envelope) -> Self {
        Message(Rc::new(envelope)).into()
    }
}

impl Deref for Message {
    type Target = Envelope;

    fn deref(&self) -> &Envelope {
        &self.0
    }
}

impl Envelope {
    /// Creates a message from a client or a service. `name` becomes the `type` of `body`, which is an object.
    pub(crate) fn new(src: &str, dest: &str, name: &'static str, mut body: Value) -> Envelope {
        body["type"] = name.into();
        let role = role_of(name, body.get("in_reply_to").is_some());
        Envelope { src: src.into(), dest: dest.into(), name, role, body: body.to_string(), location: Unhashed(None) }
    }

    /// Returns the message as a program reads it, without the newline.
    pub(crate) fn to_line(&self, id: u64) -> String {
        let (src, dest) = (Value::from(&*self.src), Value::from(&*self.dest));
        format!(r#"{{"id":{id},"src":{src},"dest":{dest},"body":{}}}"#, self.body)
    }

    pub(crate) fn parse_body(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_default()
    }

    /// Returns the fields of the body that are not the protocol's.
    fn content(&self) -> Vec<(String, Value)> {
        let Value::Object(fields) = self.parse_body() else { return Vec::new() };
        fields.into_iter().filter(|(key, _)| !RESERVED_KEYS.contains(&&**key)).collect()
    }
}

pub(super) fn role_of(name: &str, is_reply: bool) -> MessageRole {
    match name {
        "error" => MessageRole::Refuse,
        _ if name.ends_with("_ok") => MessageRole::Accept,
        _ if is_reply => MessageRole::Reply,
        _ => MessageRole::Request,
    }
}

/// Returns whether an address is a client's, such as `c3`.
pub(super) fn is_client(address: &str) -> bool {
    address.strip_prefix('c').is_some_and(|number| number.parse::<u32>().is_ok())
}

/// Returns the node or peer with an address. Nodes and services are addressed by name.
pub(super) fn resolve<C: Component>(cx: &Context<C>, address: &str) -> Option<NodeId> {
    if is_client(address) {
        return cx.peers_of(super::WORKLOAD_KIND).next();
    }
    if **cx.name() == *address {
        return Some(cx.id());
    }
    cx.peers().iter().map(|peer| peer.id).find(|id| **cx.name_of(*id) == *address)
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Work;

    fn name(&self) -> &'static str {
        self.name
    }

    fn label(&self) -> String {
        let content = if self.body.len() <= MAX_LABELED_BYTES { self.content() } else { Vec::new() };
        let with_value = if let [(_, value)] = &*content { Some(format!("{} {value}", self.name)) } else { None };
        let with_value = with_value.filter(|label| label.len() <= MAX_LABEL_CHARS);
        literal(&printable(with_value.as_deref().unwrap_or(self.name), MAX_LABEL_CHARS))
    }

    fn form(&self) -> MessageRole {
        self.role
    }

    fn bytes(&self) -> u32 {
        self.body.len() as u32
    }

    fn fields(&self) -> Vec<(&'static str, String)> {
        let location = self.sent_at().map(Location::to_string);
        let fields = [("src", &self.src), ("dest", &self.dest), ("body", &self.body)];
        let fields = fields.into_iter().chain(location.iter().map(|location| ("sent at", location)));
        fields.map(|(key, text)| (key, literal(&printable(text, MAX_SHOWN_CHARS)))).collect()
    }

    fn summary(&self) -> String {
        let fields: Vec<String> = self.content().iter().map(|(key, value)| format!("{key} {value}")).collect();
        literal(&printable(&fields.join(", "), MAX_SUMMARY_CHARS))
    }

    fn sent_at(&self) -> Option<&Location> {
        self.location.0.as_ref()
    }
}
