//! The state machine that Raft, Paxos, PBFT and chain replication replicate, and its commands.
//!
//! A protocol needs only to compare and hash commands and to call [`StateMachine::apply`]. To add a state machine, add
//! a variant to [`Command`] and a match arm to that method.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::chat_store::{AppendRequest, AppendResult, ChatStore};
use crate::common::kv::{self, Op};
use crate::sim::{ItemId, MemoryUsage, NodeId, RC_HEADER_BYTES, SortedMap, hash_shared};

/// The maximum number of keys. Writes to further keys are discarded.
pub const MAX_KEYS: usize = 65_536;
/// The maximum number of client sessions. Duplicate commands from further clients are applied twice.
pub const MAX_SESSIONS: usize = 4_096;

/// A member of a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Member {
    pub node: NodeId,
    /// The incarnation: a server that loses its disk becomes a new member with no commitments. 0 for founding members.
    pub life: u64,
}

/// The content of a log entry. Section numbers refer to the Raft paper and Ongaro's thesis.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Command {
    /// A new leader's first entry. Committing it also commits the entries of earlier terms (§8).
    Noop,
    /// A membership change (thesis §4.1).
    Configuration(Rc<[Member]>),
    /// A client's key-value request.
    Ask {
        client: NodeId,
        /// The client's sequence number, for deduplication.
        number: u64,
        key: u32,
        op: Op,
    },
    /// A chat message to append to a conversation.
    Post(AppendRequest),
}

impl Command {
    /// Returns a short label for a log cell.
    pub fn short_label(&self) -> String {
        match self {
            Command::Noop => "no-op".to_owned(),
            Command::Configuration(members) => tr!("{} members", members.len()),
            Command::Ask { key, op: Op::Read, .. } => format!("{key}?"),
            Command::Ask { key, op: Op::Write(value), .. } => format!("{key}:={value}"),
            Command::Ask { key, op: Op::Cas(from, to), .. } => tr!("{key}: {from}→{to}"),
            Command::Ask { key, op: Op::Add(amount), .. } => format!("{key}+={amount}"),
            Command::Post(AppendRequest { post, .. }) => format!("“{}”", post.text),
        }
    }
    /// Returns the size on the wire in bytes, excluding the fixed size of an entry.
    pub fn bytes(&self) -> u32 {
        if let Command::Post(AppendRequest { post, .. }) = self { post.text.len() as u32 } else { 0 }
    }
    /// Whether it has a copy of a message.
    pub fn carries(&self, item: ItemId) -> bool {
        matches!(self, Command::Post(AppendRequest { post, .. }) if post.item == item)
    }
}

/// An output of applying a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// A response to a client.
    Answer(NodeId, kv::Message),
    /// A chat message was appended.
    Placed(AppendResult),
}

/// The result of a key-value operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OpResult {
    /// Success, with the value read, if any.
    Done(Option<u64>),
    /// The compare-and-set did not match.
    Differs,
}

impl OpResult {
    /// Converts the result to a response to request `number`.
    pub fn to_response(self, number: u64) -> kv::Message {
        match self {
            OpResult::Done(value) => kv::Message::Done { number, value },
            OpResult::Differs => kv::Message::Differs { number },
        }
    }
}

/// The state machine: a key-value map, each client's last result (thesis §6.3), and the chat history, which does its
/// own deduplication.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StateMachine {
    values: SortedMap<u32, u64>,
    sessions: SortedMap<NodeId, (u64, OpResult)>,
    chat: ChatStore,
}

impl Hash for StateMachine {
    fn hash<H: Hasher>(&self, state: &mut H) {
        hash_shared(state, |state| (&self.values, &self.sessions, &self.chat).hash(state));
    }
}

impl StateMachine {
    /// Adds the memory use of a shared machine to `usage`.
    pub fn add_memory_usage(self: &Rc<StateMachine>, usage: &mut MemoryUsage) {
        let bytes = RC_HEADER_BYTES + size_of::<StateMachine>() + self.values.bytes() + self.sessions.bytes();
        usage.add_shared(Rc::as_ptr(self).addr(), bytes);
        self.chat.add_memory_usage(usage);
    }
    /// Applies a command at most once, even if it is retried, and returns the responses to send.
    pub fn apply(&mut self, command: &Command) -> Vec<Effect> {
        match command {
            Command::Noop | Command::Configuration(_) => Vec::new(),
            Command::Ask { client, number, key, op } => {
                let response = self.apply_op(*client, *number, *key, *op);
                response.map(|(client, message)| Effect::Answer(client, message)).into_iter().collect()
            }
            Command::Post(request) => self.chat.append(request.clone()).into_iter().map(Effect::Placed).collect(),
        }
    }

    #[cold]
    fn apply_op(&mut self, client: NodeId, number: u64, key: u32, op: Op) -> Option<(NodeId, kv::Message)> {
        match self.sessions.get(&client) {
            Some((last, result)) if *last == number => return Some((client, result.to_response(number))),
            // The client has moved on to a later request and needs no response.
            Some((last, _)) if *last > number => return None,
            _ => {}
        }
        let old = self.read(key);
        let (new_value, result) = match op {
            Op::Read => (None, OpResult::Done(old)),
            Op::Write(value) => (Some(value), OpResult::Done(None)),
            Op::Cas(from, to) if old == Some(from) => (Some(to), OpResult::Done(None)),
            Op::Cas(..) => (None, OpResult::Differs),
            Op::Add(amount) => (Some(old.unwrap_or(0).saturating_add(amount)), OpResult::Done(None)),
        };
        if let Some(value) = new_value
            && (self.values.len() < MAX_KEYS || self.values.contains_key(&key))
        {
            self.values.insert(key, value);
        }
        if self.sessions.len() < MAX_SESSIONS || self.sessions.contains_key(&client) {
            self.sessions.insert(client, (number, result));
        }
        Some((client, result.to_response(number)))
    }
    pub fn read(&self, key: u32) -> Option<u64> {
        self.values.get(&key).copied()
    }
    /// Returns the number and result of a client's last command.
    pub fn session(&self, client: NodeId) -> Option<(u64, OpResult)> {
        self.sessions.get(&client).copied()
    }
    /// Returns the chat history.
    pub fn board(&self) -> &ChatStore {
        &self.chat
    }
    /// Returns the number of keys.
    pub fn keys(&self) -> usize {
        self.values.len()
    }
    /// Returns the approximate size of a snapshot on the wire, in bytes.
    pub fn bytes(&self) -> u32 {
        ((12 * self.values.len() + 24 * self.sessions.len()) as u32).saturating_add(self.chat.bytes())
    }
}
