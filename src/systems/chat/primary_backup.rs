//! Primary-backup replication of the history (Alsberg and Day 1976), in views chosen by a view service.
//!
//! ```text
//! sender        primary                 backup
//!   │ Append ────▶│ assigns a position    │
//!   │             │ disk ─┐ Forward ─────▶│ disk ─┐
//!   │             │ ◀─────┘ ◀── Forwarded │ ◀─────┘
//!   │◀── Appended │ on both disks: committed
//! ```
//!
//! A deposed primary can never acknowledge a write: it needs its backup's acknowledgment, and a backup in a newer view
//! rejects the request. Losing one server loses no acknowledged message: the message is on the disk of every member of
//! its view, and only a member of the last acknowledged view can become primary. The primary rejects writes during the
//! state transfer to a new backup. This costs one round trip and avoids a catch-up phase.

use crate::common::history::{Log, Logs};
use crate::common::post::Post;
use crate::sim::{Disk, Item, Micros, NodeId, Port, Table, Time};

use super::view_service::{Report, View};

mod backup;
mod wire;

#[cfg(test)]
mod tests;

pub use wire::Message;

/// Maximum number of messages waiting for the disk or the backup.
pub const PENDING: usize = 256;
/// Maximum number of out-of-order messages that the backup buffers.
pub const EARLY: usize = 256;
/// Maximum number of senders that receive the acknowledgment of one message.
const ASKERS: usize = 4;
/// The primary's retry interval for requests to the backup.
pub const AGAIN: Micros = Micros::ms(120);
/// How long the primary waits before reporting its backup as unresponsive.
pub const ALONE: Micros = Micros::ms(1_200);

/// A server's durable state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    /// The last view for which this server held the complete state.
    pub view: Option<View>,
    /// All conversations.
    pub logs: Logs,
}

/// A write to a server's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Appends a message to a conversation.
    Append {
        conversation: u32,
        post: Post,
        /// The commit index of the conversation.
        settled: u64,
    },
    /// Records that this server is the primary of a view.
    Install(View),
    /// Records that this server is the backup of a view, and replaces its logs with the primary's.
    Replace(View, Logs),
}

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Append { conversation, post, settled } => {
                if let Some(log) = self.logs.get_mut(conversation) {
                    log.push(post);
                    log.settle(settled);
                }
            }
            Write::Install(view) => self.view = Some(view),
            Write::Replace(view, logs) => (self.view, self.logs) = (Some(view), logs),
        }
    }
    fn carries(&self, item: Item) -> bool {
        self.logs.carries(item)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// An appended message is on disk.
    Stored {
        conversation: u32,
        /// The message's sequence number.
        place: u64,
    },
    /// The primary's new view is on the disk.
    Installed {
        /// The view number.
        view: u64,
    },
    /// The state transfer is on the backup's disk.
    Copied,
    /// Retries the requests that the backup has not acknowledged.
    Again,
}

/// A server's role in the current view.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// In no view.
    Idle,
    /// Primary of a view, but not yet serving.
    Preparing {
        view: View,
        /// Whether its own disk has the view.
        installed: bool,
        /// Whether the state transfer to the backup is complete.
        transferred: bool,
        /// When this server learned of the view.
        since: Time,
    },
    Primary(View),
    Backup(View),
    /// A former primary whose backup has moved to a newer view.
    Deposed,
}

/// A newly committed message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Settled {
    pub conversation: u32,
    pub item: Item,
    /// Sequence number in the conversation.
    pub place: u64,
}

/// The events that a handler produced, for the host component to emit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// Newly committed messages.
    pub settled: Vec<Settled>,
    /// The primary whose state transfer replaced this server's logs, if any.
    pub copied: Option<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending {
    item: Item,
    requesters: Vec<NodeId>,
    since: Time,
    forwarded: Time,
}

/// An `Append` request and its sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct AppendRequest {
    from: NodeId,
    conversation: u32,
    post: Post,
    floor: u64,
}

/// A primary-backup replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    role: Role,
    logs: Logs,
    /// The last view recorded on disk.
    held: Option<View>,
    /// Views up to this number predate the last restart. The server joins only newer ones.
    floor: u64,
    life: Time,
    /// The newest view that this server has learned of.
    told: Option<View>,
    /// The last sequence number of each conversation on this server's disk.
    stored: Table<u32, u64>,
    /// The last sequence number of each conversation on the backup's disk.
    copied: Table<u32, u64>,
    /// The state transfer being written to disk.
    copying: Option<(View, Logs)>,
    pending: Table<(u32, u64), Pending>,
    /// Appends that are waiting for an earlier message from the same author.
    parked: Table<Item, AppendRequest>,
    early: Table<(u32, u64), Post>,
}

impl Server {
    /// Starts or restarts from the durable state, in no view.
    pub fn boot(store: &Store, now: Time) -> Server {
        let last = |(conversation, log): (u32, &Log)| (conversation, log.last());
        Server {
            role: Role::Idle,
            logs: store.logs.clone(),
            held: store.view,
            floor: store.view.map_or(0, |view| view.number),
            life: now,
            told: None,
            stored: store.logs.iter().map(last).collect(),
            copied: Table::new(),
            copying: None,
            pending: Table::new(),
            parked: Table::new(),
            early: Table::new(),
        }
    }
    pub fn role(&self) -> &Role {
        &self.role
    }
    /// Returns the in-memory logs, including uncommitted messages.
    pub fn logs(&self) -> &Logs {
        &self.logs
    }
    /// Returns the newest view that this server has learned of, whether or not it takes part in it.
    pub fn told(&self) -> Option<View> {
        self.told
    }
    /// Returns the number of appends waiting to commit.
    pub fn pending(&self) -> usize {
        self.pending.len()
    }
    /// Returns the commit index of a conversation, as known to this server.
    pub fn settled(&self, conversation: u32) -> u64 {
        self.logs.get(conversation).map_or(0, Log::settled)
    }
    /// Returns whether this server has a copy of the message in memory.
    pub fn carries(&self, item: Item) -> bool {
        self.early.values().any(|post| post.item == item) || self.parked.contains_key(&item) || self.logs.carries(item)
    }

    /// Returns the status to send to the view service.
    pub fn report(&self, now: Time) -> Report {
        let view = match &self.role {
            Role::Primary(view) | Role::Backup(view) => view.number,
            Role::Idle | Role::Preparing { .. } | Role::Deposed => 0,
        };
        let alone = match &self.role {
            Role::Preparing { view, transferred: false, since, .. } if now.since(*since) > ALONE => view.number,
            Role::Primary(view) if view.backup.is_some() => {
                let waits = self.pending.iter().any(|((conversation, place), pending)| {
                    now.since(pending.since) > ALONE
                        && self.copied.get(conversation).is_none_or(|copied| copied < place)
                });
                if waits { view.number } else { 0 }
            }
            _ => 0,
        };
        Report { view, held: self.held, life: self.life, alone }
    }

    /// Handles a view announced by the view service.
    pub fn on_view<P>(&mut self, port: &mut P, view: View)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let old = self.told.is_some_and(|told| told.number >= view.number) || view.number <= self.floor;
        // The server cannot serve while a state transfer overwrites its logs. The service will resend the view.
        if old || self.copying.is_some() {
            return;
        }
        self.told = Some(view);
        let now = port.now();
        if view.primary == port.id() {
            let transferred = view.backup.is_none();
            self.copied.clear();
            self.early.clear();
            self.role = Role::Preparing { view, installed: false, transferred, since: now };
            // Writes complete in order, so once this one is on disk, all earlier ones are too.
            port.persist(Write::Install(view), Some(Timer::Installed { view: view.number }));
            self.transfer(port);
        } else {
            self.stand_by();
        }
    }

    /// Becomes idle. A future backup then waits for the primary's state transfer.
    fn stand_by(&mut self) {
        self.role = Role::Idle;
        self.pending.clear();
        self.parked.clear();
        self.early.clear();
    }

    fn transfer<P>(&self, port: &mut P)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if let Role::Preparing { view, transferred: false, .. } = &self.role
            && let Some(backup) = view.backup
        {
            port.send(backup, Message::Transfer { view: *view, logs: self.logs.clone() });
            port.set(Timer::Again, AGAIN);
        }
    }

    /// Handles a message from a sender or another server.
    pub fn on_message<P>(&mut self, port: &mut P, from: NodeId, message: Message) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match message {
            Message::Append { conversation, post, floor } => {
                self.on_append(port, AppendRequest { from, conversation, post, floor });
            }
            Message::Read { conversation, reader, after } => self.on_read(port, from, conversation, reader, after),
            Message::Forward { view, conversation, place, post, settled } => {
                return self.on_forward(port, from, view, conversation, place, post, settled);
            }
            Message::Forwarded { view, conversation, place } => {
                let mine =
                    matches!(&self.role, Role::Primary(mine) if mine.number == view && mine.backup == Some(from));
                if mine {
                    let copied = self.copied.or_default(conversation);
                    *copied = place.max(*copied);
                    return self.settle(port, conversation);
                }
            }
            Message::Transfer { view, logs } => self.on_transfer(port, from, view, logs),
            Message::Transferred { view: number } => {
                if let Role::Preparing { view, transferred, .. } = &mut self.role
                    && view.number == number
                    && view.backup == Some(from)
                {
                    *transferred = true;
                    return self.start_serving(port);
                }
            }
            Message::Stale { view } => {
                let deposed = match &self.role {
                    Role::Primary(mine) => mine.number < view,
                    Role::Preparing { view: mine, .. } => mine.number < view,
                    _ => false,
                };
                if deposed {
                    port.note(tr!("deposed: {from} is already in view {view}"));
                    self.stand_by();
                    self.role = Role::Deposed;
                }
            }
            // Responses to requests that a server never makes.
            Message::Appended { .. } | Message::NotPrimary { .. } | Message::Busy | Message::Entries { .. } => {}
        }
        Outcome::default()
    }

    fn not_primary(&self, me: NodeId) -> Message {
        Message::NotPrimary { primary: self.told.map(|view| view.primary).filter(|primary| *primary != me) }
    }

    /// Appends a message, then any later messages from the same author that were waiting for it.
    fn on_append<P>(&mut self, port: &mut P, request: AppendRequest)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut next = Some(request);
        while let Some(request) = next {
            let item = request.post.item;
            next = if self.append(port, request) { self.parked.remove(&(item + 1)) } else { None };
        }
    }

    /// Tries to append a message and returns whether it is now in the log.
    fn append<P>(&mut self, port: &mut P, request: AppendRequest) -> bool
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let AppendRequest { from, conversation, post, floor } = request;
        let view = match &self.role {
            Role::Primary(view) => *view,
            Role::Preparing { .. } => {
                port.send(from, Message::Busy);
                return false;
            }
            Role::Idle | Role::Backup(_) | Role::Deposed => {
                let answer = self.not_primary(port.id());
                port.send(from, answer);
                return false;
            }
        };
        let (item, settled) = (post.item, self.settled(conversation));
        let Some(log) = self.logs.get_mut(conversation) else {
            port.send(from, Message::Busy);
            return false;
        };
        if log.knows(item) {
            let place = log.find(item).unwrap_or(0);
            if place <= settled {
                port.send(from, Message::Appended { conversation, item, place });
            } else if let Some(pending) = self.pending.get_mut(&(conversation, place))
                && !pending.requesters.contains(&from)
                && pending.requesters.len() < ASKERS
            {
                pending.requesters.push(from);
            }
            return true;
        }
        let waits = log.lacks_earlier(&post, floor);
        // Separate limits: a parked message keeps its slot, and parked messages must not block the one they wait for.
        let full = if waits {
            self.parked.len() >= PENDING && !self.parked.contains_key(&item)
        } else {
            self.pending.len() >= PENDING
        };
        if full || log.is_full_for(post.author(), 0) {
            port.send(from, Message::Busy);
            return false;
        }
        if waits {
            self.parked.insert(item, AppendRequest { from, conversation, post, floor });
            return false;
        }
        let place = log.push(post.clone());
        self.parked.remove(&item);
        let now = port.now();
        self.pending
            .insert((conversation, place), Pending { item, requesters: vec![from], since: now, forwarded: now });
        if let Some(backup) = view.backup {
            let view = view.number;
            port.send(backup, Message::Forward { view, conversation, place, post: post.clone(), settled });
            if self.pending.len() == 1 {
                port.set(Timer::Again, AGAIN);
            }
        }
        let write = Write::Append { conversation, post, settled };
        port.persist(write, Some(Timer::Stored { conversation, place }));
        true
    }

    fn on_read<P>(&mut self, port: &mut P, from: NodeId, conversation: u32, reader: NodeId, after: Option<u64>)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match &self.role {
            Role::Primary(_) => {
                // Return only committed messages: a reader must not see one that could still be lost.
                let settled = self.settled(conversation);
                let empty = Log::default();
                let page = self.logs.get(conversation).unwrap_or(&empty).page(after, settled);
                port.send(from, Message::Entries { conversation, reader, page });
            }
            Role::Preparing { .. } => port.send(from, Message::Busy),
            Role::Idle | Role::Backup(_) | Role::Deposed => {
                let answer = self.not_primary(port.id());
                port.send(from, answer);
            }
        }
    }

    /// Handles a timeout or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, timer: Timer) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match timer {
            Timer::Stored { conversation, place } => {
                let stored = self.stored.or_default(conversation);
                *stored = place.max(*stored);
                match &self.role {
                    Role::Primary(_) => return self.settle(port, conversation),
                    Role::Backup(View { number: view, primary, .. }) => {
                        port.send(*primary, Message::Forwarded { view: *view, conversation, place });
                    }
                    Role::Idle | Role::Preparing { .. } | Role::Deposed => {}
                }
            }
            Timer::Installed { view: number } => {
                if let Role::Preparing { view, installed, .. } = &mut self.role
                    && view.number == number
                {
                    *installed = true;
                    self.held = Some(*view);
                    return self.start_serving(port);
                }
            }
            Timer::Copied => {
                let Some((view, logs)) = self.copying.take() else { return Outcome::default() };
                self.stored = logs.iter().map(|(conversation, log)| (conversation, log.last())).collect();
                self.logs = logs;
                self.held = Some(view);
                if self.told == Some(view) {
                    self.role = Role::Backup(view);
                    port.send(view.primary, Message::Transferred { view: view.number });
                }
                return Outcome { settled: Vec::new(), copied: Some(view.primary) };
            }
            Timer::Again => self.retry(port),
        }
        Outcome::default()
    }

    /// Resends the requests that the backup has not acknowledged.
    fn retry<P>(&mut self, port: &mut P)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let Role::Primary(View { number: view, backup: Some(backup), .. }) = self.role else {
            return self.transfer(port);
        };
        let now = port.now();
        for ((conversation, place), pending) in self.pending.iter_mut() {
            let copied = self.copied.get(conversation).is_some_and(|copied| copied >= place);
            if copied || now.since(pending.forwarded) < AGAIN {
                continue;
            }
            let Some(log) = self.logs.get(*conversation) else { continue };
            let Some(post) = log.get(*place).cloned() else { continue };
            pending.forwarded = now;
            let (conversation, place, settled) = (*conversation, *place, log.settled());
            port.send(backup, Message::Forward { view, conversation, place, post, settled });
        }
        if !self.pending.is_empty() {
            port.set(Timer::Again, AGAIN);
        }
    }

    /// Starts serving once the view is on disk and the state transfer is complete. This commits the whole log.
    fn start_serving<P>(&mut self, port: &mut P) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let Role::Preparing { view, installed: true, transferred: true, .. } = self.role else {
            return Outcome::default();
        };
        self.role = Role::Primary(view);
        self.stored = self.logs.iter().map(|(conversation, log)| (conversation, log.last())).collect();
        if view.backup.is_some() {
            self.copied = self.stored.clone();
        }
        let conversations: Vec<u32> = self.stored.keys().copied().collect();
        let mut outcome = Outcome::default();
        for conversation in conversations {
            outcome.settled.extend(self.settle(port, conversation).settled);
        }
        outcome
    }

    /// Commits the messages that are on every disk in the view, and acknowledges them to the waiting senders.
    fn settle<P>(&mut self, port: &mut P, conversation: u32) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        let Role::Primary(view) = self.role else { return outcome };
        let stored = self.stored.get(&conversation).copied().unwrap_or(0);
        let copied = match view.backup {
            Some(_) => self.copied.get(&conversation).copied().unwrap_or(0),
            None => stored,
        };
        let Some(log) = self.logs.get_mut(conversation) else { return outcome };
        for place in log.settled() + 1..=stored.min(copied) {
            log.settle(place);
            if let Some(post) = log.get(place) {
                outcome.settled.push(Settled { conversation, item: post.item, place });
            }
            if let Some(Pending { item, requesters, .. }) = self.pending.remove(&(conversation, place)) {
                for asker in requesters {
                    port.send(asker, Message::Appended { conversation, item, place });
                }
            }
        }
        outcome
    }
}
