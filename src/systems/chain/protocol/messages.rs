//! The messages, disk writes and events of chain replication.

use std::fmt;
use std::rc::Rc;

use crate::common::state_machine::{Command, StateMachine};
use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{Disk, Micros, NodeId, Time};

/// A numbered configuration of the chain.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct View {
    /// Views are numbered from 1.
    pub number: u64,
    /// The servers, from head to tail.
    pub chain: Rc<[NodeId]>,
    /// The tail, if it is new in this view and needs a state transfer from its predecessor.
    pub joins: Option<NodeId>,
}

impl View {
    /// Returns the server that accepts updates.
    pub fn head(&self) -> Option<NodeId> {
        self.chain.first().copied()
    }
    /// Returns the server that replies to updates and serves reads.
    pub fn tail(&self) -> Option<NodeId> {
        self.chain.last().copied()
    }
    /// Returns the predecessor and successor of `server`.
    pub fn neighbors(&self, server: NodeId) -> (Option<NodeId>, Option<NodeId>) {
        let Some(index) = self.chain.iter().position(|other| *other == server) else { return (None, None) };
        let predecessor = index.checked_sub(1).and_then(|index| self.chain.get(index));
        (predecessor.copied(), self.chain.get(index + 1).copied())
    }
}

impl fmt::Display for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.number)?;
        for (index, server) in self.chain.iter().enumerate() {
            write!(f, "{} {server}", if index == 0 { "" } else { " →" })?;
        }
        if self.joins.is_some() { f.write_str(" (joining)") } else { Ok(()) }
    }
}

/// A server's heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Heartbeat {
    /// The last view that the server installed durably.
    pub held: u64,
    /// The position of its last durable update.
    pub position: u64,
    /// The send time on the server's clock.
    pub sent: Time,
}

/// A message between servers, or between a server and the master.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Forwards an update to the successor.
    Update {
        view: u64,
        /// The update's position in the history.
        position: u64,
        value: Rc<Command>,
    },
    /// Informs the predecessor that the tail has all updates up to `position`.
    Ack { view: u64, position: u64 },
    /// Reports a server's progress to its predecessor in a new view.
    Hello {
        view: u64,
        /// The position of the sender's last durable update.
        position: u64,
        /// The last view that the sender installed.
        held: u64,
    },
    /// Replies to `Hello` when no state transfer is needed. Any missing updates follow.
    Sync { view: u64 },
    /// Transfers the whole state to a successor that lacks updates no longer in `Sent`.
    Transfer {
        view: u64,
        /// The position of the last update that the state includes.
        position: u64,
        machine: Rc<StateMachine>,
    },
    /// A periodic heartbeat to the master.
    Report(Heartbeat),
    /// Announces the master's current view and grants the tail a read lease.
    Appoint {
        view: View,
        /// The send time of the heartbeat that this replies to.
        sent: Time,
        /// The lease duration, counted from `sent`.
        lease: Micros,
    },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Update { .. } => "Update",
            Message::Ack { .. } => "Ack",
            Message::Hello { .. } => "Hello",
            Message::Sync { .. } => "Sync",
            Message::Transfer { .. } => "Transfer",
            Message::Report(_) => "Report",
            Message::Appoint { .. } => "Appoint",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Update { position, .. } => tr!("update #{position}"),
            Message::Ack { position, .. } => tr!("ack #{position}"),
            Message::Hello { position, .. } => tr!("my last is #{position}"),
            Message::Sync { .. } => tr!("resume updates"),
            Message::Transfer { .. } => tr!("state transfer"),
            Message::Report(_) => tr!("heartbeat"),
            Message::Appoint { view, .. } => tr!("view {}", view.number),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Update { .. } | Message::Transfer { .. } => MessageRole::Request,
            Message::Ack { .. } => MessageRole::Accept,
            Message::Hello { .. } | Message::Sync { .. } => MessageRole::Reply,
            Message::Report(_) | Message::Appoint { .. } => MessageRole::Beat,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Update { .. } => 64,
            Message::Transfer { machine, .. } => 40 + machine.bytes(),
            Message::Report(_) | Message::Appoint { .. } => 48,
            _ => 24,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let number = |name, number: &u64| (name, number.to_string());
        match self {
            Message::Update { view, position, value } => {
                vec![number("view", view), number("update", position), ("value", value.short_label())]
            }
            Message::Ack { view, position } | Message::Transfer { view, position, .. } => {
                vec![number("view", view), number("up to update", position)]
            }
            Message::Hello { view, position, held: installed_view } => {
                vec![number("view", view), number("has up to update", position), number("of view", installed_view)]
            }
            Message::Sync { view } => vec![number("view", view)],
            Message::Report(heartbeat) => {
                vec![number("of view", &heartbeat.held), number("has up to update", &heartbeat.position)]
            }
            Message::Appoint { view, .. } => vec![("view", view.to_string())],
        }
    }
}

/// A server's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    /// The last installed view, in which the server had caught up with its predecessor.
    pub held: u64,
    /// The position of the last update.
    pub position: u64,
    /// The state after all updates.
    pub machine: Rc<StateMachine>,
}

/// A write to a server's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Appends an update at a position.
    Append(u64, Command),
    /// Installs a view with the current state.
    Install(u64),
    /// Installs a view with a transferred state. Holds the view number, the last position and the state.
    Replace(u64, u64, Rc<StateMachine>),
}

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Append(position, value) => {
                self.position = position;
                Rc::make_mut(&mut self.machine).apply(&value);
            }
            Write::Install(view) => self.held = view,
            Write::Replace(view, position, machine) => {
                *self = Store { held: view, position, machine };
            }
        }
    }
}

/// An event for checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ChainEvent {
    /// The master decided a view.
    Formed { view: View },
    /// A server applied an update.
    Took {
        position: u64,
        value: Command,
        /// The predecessor that sent it, or `None` at the head.
        from: Option<NodeId>,
    },
    /// A server replaced its state with that of another server.
    Transferred {
        from: NodeId,
        /// The position of the last update that the state includes.
        position: u64,
    },
}

impl SystemEvent for ChainEvent {
    const NAMES: &[&str] = &["formed", "took", "transferred"];
}

impl ChainEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            ChainEvent::Formed { .. } => "formed",
            ChainEvent::Took { .. } => "took",
            ChainEvent::Transferred { .. } => "transferred",
        }
    }
    /// Describes the event, as a phrase that follows the node's name.
    pub fn sentence(&self) -> String {
        match self {
            ChainEvent::Formed { view } => tr!("announces view {view}"),
            ChainEvent::Took { position, value, from: None } => {
                tr!("applies update {position}, {}", value.short_label())
            }
            ChainEvent::Took { position, value, from: Some(from) } => {
                tr!("applies update {position}, {}, from {from}", value.short_label())
            }
            ChainEvent::Transferred { from, position } => tr!("installs the state of {from}, up to update {position}"),
        }
    }
}
