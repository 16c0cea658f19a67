//! The state machine that Raft, Paxos, PBFT and chain replication replicate, and its commands.
//!
//! A protocol needs only to compare and hash commands and to call [`Machine::apply`]. To add a state machine, add a
//! variant to [`Command`] and a match arm to that method.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::board::{Asked, Board, Placed};
use crate::common::kv::{self, Op};
use crate::sim::{COUNTS, Item, NodeId, Scale, Table, apart};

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
    Post(Asked),
}

impl Command {
    /// Returns a short label for a log cell.
    pub fn short(&self) -> String {
        match self {
            Command::Noop => "no-op".to_owned(),
            Command::Configuration(members) => tr!("{} members", members.len()),
            Command::Ask { key, op: Op::Read, .. } => format!("{key}?"),
            Command::Ask { key, op: Op::Write(value), .. } => format!("{key}:={value}"),
            Command::Ask { key, op: Op::Cas(from, to), .. } => tr!("{key}: {from}→{to}"),
            Command::Ask { key, op: Op::Add(by), .. } => format!("{key}+={by}"),
            Command::Post(Asked { post, .. }) => format!("“{}”", post.text),
        }
    }
    /// Returns the size on the wire in bytes, excluding the fixed size of an entry.
    pub fn bytes(&self) -> u32 {
        if let Command::Post(Asked { post, .. }) = self { post.text.len() as u32 } else { 0 }
    }
    /// Whether it has a copy of a message.
    pub fn carries(&self, item: Item) -> bool {
        matches!(self, Command::Post(Asked { post, .. }) if post.item == item)
    }
}

/// An output of applying a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// A response to a client.
    Answer(NodeId, kv::Message),
    /// A chat message was appended.
    Placed(Placed),
}

/// The result of a key-value operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Came {
    /// Success, with the value read, if any.
    Done(Option<u64>),
    /// The compare-and-set did not match.
    Differs,
}

impl Came {
    /// Converts the result to a response to request `number`.
    pub fn answer(self, number: u64) -> kv::Message {
        match self {
            Came::Done(value) => kv::Message::Done { number, value },
            Came::Differs => kv::Message::Differs { number },
        }
    }
}

/// The state machine: a key-value map, each client's last result (thesis §6.3), and the chat history, which does its
/// own deduplication.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Machine {
    values: Table<u32, u64>,
    sessions: Table<NodeId, (u64, Came)>,
    board: Board,
}

impl Hash for Machine {
    fn hash<H: Hasher>(&self, state: &mut H) {
        apart(state, |state| (&self.values, &self.sessions, &self.board).hash(state));
    }
}

impl Machine {
    /// Adds the memory use of a shared machine to `scale`.
    pub fn weigh(self: &Rc<Machine>, scale: &mut Scale) {
        let bytes = COUNTS + size_of::<Machine>() + self.values.bytes() + self.sessions.bytes();
        scale.shared(Rc::as_ptr(self).addr(), bytes);
        self.board.weigh(scale);
    }
    /// Applies a command at most once, even if it is retried, and returns the responses to send.
    pub fn apply(&mut self, command: &Command) -> Vec<Effect> {
        match command {
            Command::Noop | Command::Configuration(_) => Vec::new(),
            Command::Ask { client, number, key, op } => {
                let answer = self.operate(*client, *number, *key, *op);
                answer.map(|(client, message)| Effect::Answer(client, message)).into_iter().collect()
            }
            Command::Post(asked) => self.board.append(asked.clone()).into_iter().map(Effect::Placed).collect(),
        }
    }

    #[cold]
    fn operate(&mut self, client: NodeId, number: u64, key: u32, op: Op) -> Option<(NodeId, kv::Message)> {
        match self.sessions.get(&client) {
            Some((last, came)) if *last == number => return Some((client, came.answer(number))),
            // The client has moved on to a later request and needs no response.
            Some((last, _)) if *last > number => return None,
            _ => {}
        }
        let old = self.read(key);
        let (put, came) = match op {
            Op::Read => (None, Came::Done(old)),
            Op::Write(value) => (Some(value), Came::Done(None)),
            Op::Cas(from, to) if old == Some(from) => (Some(to), Came::Done(None)),
            Op::Cas(..) => (None, Came::Differs),
            Op::Add(by) => (Some(old.unwrap_or(0).saturating_add(by)), Came::Done(None)),
        };
        if let Some(value) = put
            && (self.values.len() < MAX_KEYS || self.values.contains_key(&key))
        {
            self.values.insert(key, value);
        }
        if self.sessions.len() < MAX_SESSIONS || self.sessions.contains_key(&client) {
            self.sessions.insert(client, (number, came));
        }
        Some((client, came.answer(number)))
    }
    pub fn read(&self, key: u32) -> Option<u64> {
        self.values.get(&key).copied()
    }
    /// Returns the number and result of a client's last command.
    pub fn session(&self, client: NodeId) -> Option<(u64, Came)> {
        self.sessions.get(&client).copied()
    }
    /// Returns the chat history.
    pub fn board(&self) -> &Board {
        &self.board
    }
    /// Returns the number of keys.
    pub fn keys(&self) -> usize {
        self.values.len()
    }
    /// Returns the approximate size of a snapshot on the wire, in bytes.
    pub fn bytes(&self) -> u32 {
        ((12 * self.values.len() + 24 * self.sessions.len()) as u32).saturating_add(self.board.bytes())
    }
}
