//! Recognizes the moments of a run at which a fault is most likely to expose a bug. A message's type is only compared
//! with other types, so this works for any protocol.

use crate::model::{Record, RecordKind, World};
use crate::sim::{Micros, NodeId, Payload, SortedMap, Time};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Signal {
    /// A node starts to send the most common of the types that go to several peers, as a new leader's heartbeats do.
    NewLeader(NodeId),
    /// A node sends, to one peer, a type that it has not sent for a while, such as a vote.
    RareReply { from: NodeId, to: NodeId },
    /// A node replies while one of its disk writes is pending.
    Undurable { to: NodeId },
    /// A node completes its first disk write for a while.
    RareWrite(NodeId),
    /// A node receives a message from a peer.
    Delivery(NodeId),
}

#[derive(Default)]
struct MessageType {
    count: u64,
    /// How often a node has started to send it, and how often it then went to several peers at once.
    bursts: u64,
    broadcasts: u64,
    /// Whether clients use it too, so that nodes only forward it.
    is_external: bool,
}

impl MessageType {
    fn is_broadcast(&self) -> bool {
        2 * self.broadcasts > self.bursts
    }
}

/// A node's messages of one type, without a long gap between them.
struct Burst {
    /// The time and the receiver of the first, until one has gone to another receiver.
    first: Option<(Time, NodeId)>,
    last_at: Time,
}

pub(super) struct Watcher {
    nodes: Vec<NodeId>,
    /// An event is rare after a gap of this length.
    gap: Micros,
    types: SortedMap<&'static str, MessageType>,
    bursts: SortedMap<(NodeId, &'static str), Burst>,
    written_at: SortedMap<NodeId, Time>,
    leader: Option<NodeId>,
}

impl Watcher {
    pub fn new(nodes: Vec<NodeId>, gap: Micros) -> Watcher {
        let (types, bursts, written_at) = Default::default();
        Watcher { nodes, gap, types, bursts, written_at, leader: None }
    }

    /// Returns the node of the last [`Signal::NewLeader`].
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    pub fn observe(&mut self, record: &Record, world: &World) -> Option<Signal> {
        let is_peer = |id: &NodeId| self.nodes.contains(id);
        match &record.what {
            RecordKind::Sent { to, message, .. } if is_peer(&record.node) && is_peer(to) => {
                self.on_sent(record, *to, message.name(), world)
            }
            RecordKind::Sent { message, .. } => {
                self.types.or_default(message.name()).is_external = true;
                None
            }
            RecordKind::Arrived { from, .. } if is_peer(&record.node) && is_peer(from) => {
                Some(Signal::Delivery(record.node))
            }
            RecordKind::Written { .. } if is_peer(&record.node) => {
                let previous = std::mem::replace(self.written_at.or_default(record.node), record.at);
                (record.at >= previous + self.gap).then_some(Signal::RareWrite(record.node))
            }
            _ => None,
        }
    }

    fn on_sent(&mut self, record: &Record, to: NodeId, name: &'static str, world: &World) -> Option<Signal> {
        let (from, now) = (record.node, record.at);
        let kind = self.types.or_default(name);
        kind.count += 1;
        if kind.is_external {
            return None;
        }
        let is_new_type = kind.bursts == 0;
        let is_rare = self.bursts.get(&(from, name)).is_none_or(|burst| now >= burst.last_at + self.gap);
        let burst = self.bursts.or_insert_with((from, name), || Burst { first: None, last_at: now });
        burst.last_at = now;
        if is_rare {
            burst.first = Some((now, to));
            kind.bursts += 1;
        } else if burst.first.take_if(|(_, first)| *first != to).is_some_and(|(at, _)| now <= at + self.gap.scaled(100))
        {
            kind.broadcasts += 1;
            return self.on_broadcast(from, name);
        }
        // The burst that has just begun may still become a broadcast.
        if is_new_type || 2 * kind.broadcasts >= kind.bursts {
            None
        } else if world.node(from).is_some_and(|node| node.writing()) && !is_rare {
            Some(Signal::Undurable { to })
        } else {
            is_rare.then_some(Signal::RareReply { from, to })
        }
    }

    fn on_broadcast(&mut self, from: NodeId, name: &'static str) -> Option<Signal> {
        // A leader that was deposed and is elected again at once has not been quiet.
        self.bursts.retain(|(node, other), _| *node != from || *other == name);
        let broadcasts = self.types.iter().filter(|(_, kind)| kind.is_broadcast() && !kind.is_external);
        let (commonest, kind) = broadcasts.max_by_key(|(_, kind)| kind.count)?;
        // The first heartbeats are not yet the commonest, but no type has been sent for long then.
        if *commonest != name && kind.count > 2 * kind.bursts * self.nodes.len() as u64 {
            return None;
        }
        self.leader = Some(from);
        (*commonest == name).then_some(Signal::NewLeader(from))
    }
}
