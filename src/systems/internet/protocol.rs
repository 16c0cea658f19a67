//! Packets with a time to live (RFC 791) and their payloads: TCP segments, DNS messages (RFC 1034, RFC 1035, RFC 2136)
//! and ICMP errors (RFC 792).

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::NodeId;

use super::tcp::Segment;

/// The payload of a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PacketPayload {
    /// A TCP segment.
    Segment(Segment),
    /// A DNS query.
    Query {
        /// Matches the response to the query.
        id: u64,
        name: u32,
    },
    /// A DNS response.
    Answer {
        /// The ID of the query.
        id: u64,
        /// `None` if the name is not registered.
        address: Option<NodeId>,
        /// How long the response may be cached (its TTL), in milliseconds.
        keeps: u32,
    },
    /// Registers the sender's address under a name.
    Register { name: u32 },
    /// An ICMP error: a packet's TTL expired.
    TimeExceeded {
        /// The destination of the dropped packet.
        to: NodeId,
    },
    /// An ICMP error: a router had no route for a packet.
    Unreachable {
        /// The destination of the dropped packet.
        to: NodeId,
    },
}

/// A message between hosts and routers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// An IP packet.
    Packet {
        from: NodeId,
        to: NodeId,
        /// The remaining hop limit.
        ttl: u32,
        load: PacketPayload,
    },
    /// A host's heartbeat to its router.
    Here,
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Message::Here => "Here",
            Message::Packet { load: payload, .. } => match payload {
                PacketPayload::Segment(segment) => segment.name(),
                PacketPayload::Query { .. } => "Query",
                PacketPayload::Answer { .. } => "Answer",
                PacketPayload::Register { .. } => "Register",
                PacketPayload::TimeExceeded { .. } => "TimeExceeded",
                PacketPayload::Unreachable { .. } => "DestinationUnreachable",
            },
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Packet { load: payload, .. } => match payload {
                PacketPayload::Segment(segment) => segment.label(),
                PacketPayload::Query { .. } => tr!("DNS query"),
                PacketPayload::Answer { address: Some(_), .. } => tr!("DNS answer"),
                PacketPayload::Answer { .. } => tr!("no such name"),
                PacketPayload::Register { .. } => tr!("register my name"),
                PacketPayload::TimeExceeded { .. } => tr!("TTL expired"),
                PacketPayload::Unreachable { .. } => tr!("host unreachable"),
            },
            Message::Here => tr!("heartbeat"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Here => MessageRole::Beat,
            Message::Packet { load: payload, .. } => match payload {
                PacketPayload::Segment(segment) => segment.form(),
                PacketPayload::Query { .. } => MessageRole::Request,
                PacketPayload::Answer { .. } => MessageRole::Reply,
                PacketPayload::Register { .. } => MessageRole::Beat,
                PacketPayload::TimeExceeded { .. } | PacketPayload::Unreachable { .. } => MessageRole::Refuse,
            },
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Packet { load: PacketPayload::Segment(segment), .. } => segment.bytes(),
            _ => 64,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let Message::Packet { from, to, ttl, load: payload } = self else { return Vec::new() };
        let mut fields = match payload {
            PacketPayload::Segment(segment) => segment.fields(),
            PacketPayload::Query { name, .. } | PacketPayload::Register { name } => vec![("name", name.to_string())],
            PacketPayload::Answer { address, .. } => {
                vec![("address", address.map_or("none".to_owned(), |address| address.to_string()))]
            }
            PacketPayload::TimeExceeded { to } | PacketPayload::Unreachable { to } => {
                vec![("of a packet to", to.to_string())]
            }
        };
        fields.extend([("from", from.to_string()), ("to", to.to_string()), ("ttl", ttl.to_string())]);
        fields
    }
}

/// An event that a host or router reports to the checks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NetworkEvent {
    /// A router's route to a host changed.
    Routed {
        to: NodeId,
        /// The next hop, or `None` if there is no route.
        via: Option<NodeId>,
        metric: u32,
    },
    /// A host delivered a segment to the application.
    Handed {
        from: NodeId,
        connection: u64,
        /// The sequence number, starting at 0.
        piece: u32,
    },
    /// A host completed a download.
    Complete { from: NodeId, connection: u64 },
    /// A host abandoned a download.
    Abandoned { from: NodeId },
}

impl SystemEvent for NetworkEvent {
    const NAMES: &[&str] = &["routed", "handed", "complete", "gave-up"];
}

impl NetworkEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            NetworkEvent::Routed { .. } => "routed",
            NetworkEvent::Handed { .. } => "handed",
            NetworkEvent::Complete { .. } => "complete",
            NetworkEvent::Abandoned { .. } => "gave-up",
        }
    }

    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            NetworkEvent::Routed { to, via: Some(via), metric } if via == to => {
                tr!("has a direct route to {to}, cost {metric}")
            }
            NetworkEvent::Routed { to, via: Some(via), metric } => tr!("routes to {to} via {via}, cost {metric}"),
            NetworkEvent::Routed { to, .. } => tr!("has no route to {to}"),
            NetworkEvent::Handed { piece: seq, from, .. } => tr!("delivers segment {seq} from {from}"),
            NetworkEvent::Complete { from, .. } => tr!("completes the download from {from}"),
            NetworkEvent::Abandoned { from } => tr!("abandons the connection to {from}"),
        }
    }
}
