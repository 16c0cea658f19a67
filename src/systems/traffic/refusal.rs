//! The replies of a live host whose process is dead: it refuses new connections and resets the open ones.

use crate::common::failure::FailureReason;
use crate::common::health::Message as Probe;
use crate::common::request::Message as Request;
use crate::model::{Family, Message, MessageRole, WireMessage};
use crate::sim::NodeId;

/// The reply to a health check whose connection is refused.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ProbeRefused {
    pub(super) round: u32,
}

impl WireMessage for ProbeRefused {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        "ProbeRefused"
    }
    fn label(&self) -> String {
        tr!("connection refused")
    }
    fn form(&self) -> MessageRole {
        MessageRole::Beat
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        vec![("round", self.round.to_string())]
    }
}

fn refused(attempt: u64) -> Message {
    Request::Failed { attempt, reason: FailureReason::ConnectionRefused }.into()
}

pub(super) fn refuse(is_enabled: bool, message: &Message) -> Option<Message> {
    match message {
        Message::Request(Request::Request { attempt, .. }) if is_enabled => Some(refused(*attempt)),
        Message::Health(Probe::Ping { round }) if is_enabled => Some(ProbeRefused { round: *round }.into()),
        _ => None,
    }
}

/// Fails the requests in progress, given by their senders and attempt IDs.
pub(super) fn reset(is_enabled: bool, origins: &mut dyn Iterator<Item = (NodeId, u64)>) -> Vec<(NodeId, Message)> {
    if !is_enabled {
        return Vec::new();
    }
    origins.map(|(from, attempt)| (from, refused(attempt))).collect()
}
