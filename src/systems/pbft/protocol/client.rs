//! The client protocol: send to the primary, broadcast on timeout, and wait for enough matching replies.

use crate::common::kv;
use crate::common::state_machine::Command;
use crate::sim::{NodeId, SortedMap};

use super::{Message, View};

crate::choice! {
    /// The replies that a client requires before it accepts a result.
    #[derive(Default)]
    pub enum ReplyQuorum {
        /// The client waits for f + 1 matching replies, so at least one comes from a correct replica.
        #[default]
        Enough = "f-plus-1",
        /// The client accepts the first reply, from any replica.
        First = "first",
    }
}

/// The result of handling a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// More replies are needed.
    Waits,
    /// Enough replies match.
    Answer(kv::Message),
}

/// A client with at most one pending request.
#[derive(Clone, Debug, Default, Hash)]
pub struct Client {
    view: View,
    pending: Option<(u64, Command)>,
    replies: SortedMap<NodeId, (View, kv::Message)>,
}

/// Returns the request number that a reply refers to.
fn number_of(reply: &kv::Message) -> Option<u64> {
    match reply {
        kv::Message::Done { number, .. } | kv::Message::Differs { number } => Some(*number),
        _ => None,
    }
}

impl Client {
    /// Starts a request. Returns the presumed primary and the message to send to it.
    pub fn start_request(&mut self, replicas: &[NodeId], number: u64, command: Command) -> Option<(NodeId, Message)> {
        self.replies.clear();
        self.pending = Some((number, command.clone()));
        let primary = replicas.get((self.view % replicas.len().max(1) as u64) as usize)?;
        Some((*primary, Message::Request { command }))
    }
    /// Returns the pending request, to broadcast after a timeout.
    pub fn pending_request(&self) -> Option<Message> {
        self.pending.as_ref().map(|(_, command)| Message::Request { command: command.clone() })
    }
    /// Returns whether a request is pending.
    pub fn waits(&self) -> bool {
        self.pending.is_some()
    }
    /// Returns the last known view.
    pub fn view(&self) -> View {
        self.view
    }
    /// Returns the number of replicas that have replied.
    pub fn replies(&self) -> usize {
        self.replies.len()
    }
    /// Handles a replica's reply.
    pub fn on_reply(
        &mut self,
        from: NodeId,
        view: View,
        reply: kv::Message,
        f: u32,
        reply_quorum: ReplyQuorum,
    ) -> Outcome {
        let Some((number, _)) = &self.pending else { return Outcome::Waits };
        if number_of(&reply) != Some(*number) {
            return Outcome::Waits;
        }
        self.replies.insert(from, (view, reply.clone()));
        let matching = || self.replies.values().filter(|(_, other)| *other == reply);
        let needed = if reply_quorum == ReplyQuorum::First { 1 } else { f as usize + 1 };
        if matching().count() < needed {
            return Outcome::Waits;
        }
        // A faulty replica may report any view. Take the minimum, since one of the matching replies is correct.
        self.view = self.view.max(matching().map(|(view, _)| *view).min().unwrap_or(0));
        self.pending = None;
        Outcome::Answer(reply)
    }
}
