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

use crate::common::chat_log::{ChatLog, ChatLogs};
use crate::common::post::Post;
use crate::sim::{Disk, ItemId, Micros, NodeId, Port, SortedMap, Time};

use super::view_service::{Report, View};

mod messages;

#[cfg(test)]
mod tests;

pub use messages::Message;

/// Maximum number of messages waiting for the disk or the backup.
pub const MAX_PENDING: usize = 256;
/// Maximum number of out-of-order messages that the backup buffers.
pub const MAX_OUT_OF_ORDER: usize = 256;
/// Maximum number of senders that receive the acknowledgment of one message.
const MAX_REQUESTERS: usize = 4;
/// The primary's retry interval for requests to the backup.
pub const RETRY_INTERVAL: Micros = Micros::ms(120);
/// How long the primary waits before reporting its backup as unresponsive.
pub const BACKUP_TIMEOUT: Micros = Micros::ms(1_200);

/// A server's durable state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    /// The last view for which this server held the complete state.
    pub view: Option<View>,
    /// All conversations.
    pub logs: ChatLogs,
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
    Replace(View, ChatLogs),
}

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Append { conversation, post, settled: commit_index } => {
                if let Some(log) = self.logs.get_mut(conversation) {
                    log.push(post);
                    log.mark_durable(commit_index);
                }
            }
            Write::Install(view) => self.view = Some(view),
            Write::Replace(view, logs) => (self.view, self.logs) = (Some(view), logs),
        }
    }
    fn carries(&self, item: ItemId) -> bool {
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
pub struct CommittedMessage {
    pub conversation: u32,
    pub item: ItemId,
    /// Sequence number in the conversation.
    pub place: u64,
}

/// The events that a handler produced, for the host component to emit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// Newly committed messages.
    pub settled: Vec<CommittedMessage>,
    /// The primary whose state transfer replaced this server's logs, if any.
    pub copied: Option<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingAppend {
    item: ItemId,
    requesters: Vec<NodeId>,
    since: Time,
    forwarded_at: Time,
}

/// An `Append` request and its sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct AppendRequest {
    from: NodeId,
    conversation: u32,
    post: Post,
    first_unacked: u64,
}

/// A primary-backup replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    role: Role,
    logs: ChatLogs,
    /// The last view recorded on disk.
    durable_view: Option<View>,
    /// Views up to this number predate the last restart. The server joins only newer ones.
    boot_view: u64,
    incarnation: Time,
    /// The newest view that this server has learned of.
    latest_view: Option<View>,
    /// The last sequence number of each conversation on this server's disk.
    durable_seq: SortedMap<u32, u64>,
    /// The last sequence number of each conversation on the backup's disk.
    backup_seq: SortedMap<u32, u64>,
    /// The state transfer being written to disk.
    pending_transfer: Option<(View, ChatLogs)>,
    pending: SortedMap<(u32, u64), PendingAppend>,
    /// Appends that are waiting for an earlier message from the same author.
    parked: SortedMap<ItemId, AppendRequest>,
    out_of_order: SortedMap<(u32, u64), Post>,
}

impl Server {
    /// Starts or restarts from the durable state, in no view.
    pub fn boot(store: &Store, now: Time) -> Server {
        let last_seq = |(conversation, log): (u32, &ChatLog)| (conversation, log.last());
        Server {
            role: Role::Idle,
            logs: store.logs.clone(),
            durable_view: store.view,
            boot_view: store.view.map_or(0, |view| view.number),
            incarnation: now,
            latest_view: None,
            durable_seq: store.logs.iter().map(last_seq).collect(),
            backup_seq: SortedMap::new(),
            pending_transfer: None,
            pending: SortedMap::new(),
            parked: SortedMap::new(),
            out_of_order: SortedMap::new(),
        }
    }
    pub fn role(&self) -> &Role {
        &self.role
    }
    /// Returns the in-memory logs, including uncommitted messages.
    pub fn logs(&self) -> &ChatLogs {
        &self.logs
    }
    /// Returns the newest view that this server has learned of, whether or not it takes part in it.
    pub fn latest_view(&self) -> Option<View> {
        self.latest_view
    }
    /// Returns the number of appends waiting to commit.
    pub fn pending(&self) -> usize {
        self.pending.len()
    }
    /// Returns the commit index of a conversation, as known to this server.
    pub fn commit_index(&self, conversation: u32) -> u64 {
        self.logs.get(conversation).map_or(0, ChatLog::durable_seq)
    }
    /// Returns whether this server has a copy of the message in memory.
    pub fn carries(&self, item: ItemId) -> bool {
        self.out_of_order.values().any(|post| post.item == item)
            || self.parked.contains_key(&item)
            || self.logs.carries(item)
    }

    /// Returns the status to send to the view service.
    pub fn report(&self, now: Time) -> Report {
        let view = match &self.role {
            Role::Primary(view) | Role::Backup(view) => view.number,
            Role::Idle | Role::Preparing { .. } | Role::Deposed => 0,
        };
        let stalled_view = match &self.role {
            Role::Preparing { view, transferred: false, since, .. } if now.since(*since) > BACKUP_TIMEOUT => {
                view.number
            }
            Role::Primary(view) if view.backup.is_some() => {
                let is_stalled = self.pending.iter().any(|((conversation, seq), pending)| {
                    now.since(pending.since) > BACKUP_TIMEOUT
                        && self.backup_seq.get(conversation).is_none_or(|backup_seq| backup_seq < seq)
                });
                if is_stalled { view.number } else { 0 }
            }
            _ => 0,
        };
        Report { view, held: self.durable_view, life: self.incarnation, alone: stalled_view }
    }

    /// Handles a view announced by the view service.
    pub fn on_view<P>(&mut self, port: &mut P, view: View)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let is_stale =
            self.latest_view.is_some_and(|latest| latest.number >= view.number) || view.number <= self.boot_view;
        // The server cannot serve while a state transfer overwrites its logs. The service will resend the view.
        if is_stale || self.pending_transfer.is_some() {
            return;
        }
        self.latest_view = Some(view);
        let now = port.now();
        if view.primary == port.id() {
            let transferred = view.backup.is_none();
            self.backup_seq.clear();
            self.out_of_order.clear();
            self.role = Role::Preparing { view, installed: false, transferred, since: now };
            // Writes complete in order, so once this one is on disk, all earlier ones are too.
            port.persist(Write::Install(view), Some(Timer::Installed { view: view.number }));
            self.send_transfer(port);
        } else {
            self.become_idle();
        }
    }

    /// Drops all pending work. A future backup then waits for the primary's state transfer.
    fn become_idle(&mut self) {
        self.role = Role::Idle;
        self.pending.clear();
        self.parked.clear();
        self.out_of_order.clear();
    }

    fn send_transfer<P>(&self, port: &mut P)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if let Role::Preparing { view, transferred: false, .. } = &self.role
            && let Some(backup) = view.backup
        {
            port.send(backup, Message::Transfer { view: *view, logs: self.logs.clone() });
            port.set(Timer::Again, RETRY_INTERVAL);
        }
    }

    /// Handles a message from a sender or another server.
    pub fn on_message<P>(&mut self, port: &mut P, from: NodeId, message: Message) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match message {
            Message::Append { conversation, post, floor: first_unacked } => {
                self.on_append(port, AppendRequest { from, conversation, post, first_unacked });
            }
            Message::Read { conversation, reader, after } => self.on_read(port, from, conversation, reader, after),
            Message::Forward { view, conversation, place: seq, post, settled: commit_index } => {
                return self.on_forward(port, from, view, conversation, seq, post, commit_index);
            }
            Message::Forwarded { view, conversation, place: seq } => {
                if let Role::Primary(current) = &self.role
                    && current.number == view
                    && current.backup == Some(from)
                {
                    let backup_seq = self.backup_seq.or_default(conversation);
                    *backup_seq = seq.max(*backup_seq);
                    return self.advance_commit(port, conversation);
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
                let is_deposed = match &self.role {
                    Role::Primary(current) => current.number < view,
                    Role::Preparing { view: current, .. } => current.number < view,
                    _ => false,
                };
                if is_deposed {
                    port.note(tr!("deposed: {from} is already in view {view}"));
                    self.become_idle();
                    self.role = Role::Deposed;
                }
            }
            // Responses to requests that a server never makes.
            Message::Appended { .. } | Message::NotPrimary { .. } | Message::Busy | Message::Entries { .. } => {}
        }
        Outcome::default()
    }

    fn redirect(&self, me: NodeId) -> Message {
        Message::NotPrimary { primary: self.latest_view.map(|view| view.primary).filter(|primary| *primary != me) }
    }

    /// Appends a message, then any later messages from the same author that were waiting for it.
    fn on_append<P>(&mut self, port: &mut P, request: AppendRequest)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut next = Some(request);
        while let Some(request) = next {
            let item = request.post.item;
            next = if self.try_append(port, request) { self.parked.remove(&(item + 1)) } else { None };
        }
    }

    /// Tries to append a message and returns whether it is now in the log.
    fn try_append<P>(&mut self, port: &mut P, request: AppendRequest) -> bool
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let AppendRequest { from, conversation, post, first_unacked } = request;
        let view = match &self.role {
            Role::Primary(view) => *view,
            Role::Preparing { .. } => {
                port.send(from, Message::Busy);
                return false;
            }
            Role::Idle | Role::Backup(_) | Role::Deposed => {
                let response = self.redirect(port.id());
                port.send(from, response);
                return false;
            }
        };
        let (item, commit_index) = (post.item, self.commit_index(conversation));
        let Some(log) = self.logs.get_mut(conversation) else {
            port.send(from, Message::Busy);
            return false;
        };
        if log.has_seen(item) {
            let seq = log.find(item).unwrap_or(0);
            if seq <= commit_index {
                port.send(from, Message::Appended { conversation, item, place: seq });
            } else if let Some(pending) = self.pending.get_mut(&(conversation, seq))
                && !pending.requesters.contains(&from)
                && pending.requesters.len() < MAX_REQUESTERS
            {
                pending.requesters.push(from);
            }
            return true;
        }
        let must_wait = log.has_gap_before(&post, first_unacked);
        // Separate limits: a parked message keeps its slot, and parked messages must not block the one they wait for.
        let is_full = if must_wait {
            self.parked.len() >= MAX_PENDING && !self.parked.contains_key(&item)
        } else {
            self.pending.len() >= MAX_PENDING
        };
        if is_full || log.is_full_for(post.author(), 0) {
            port.send(from, Message::Busy);
            return false;
        }
        if must_wait {
            self.parked.insert(item, AppendRequest { from, conversation, post, first_unacked });
            return false;
        }
        let seq = log.push(post.clone());
        self.parked.remove(&item);
        let now = port.now();
        self.pending
            .insert((conversation, seq), PendingAppend { item, requesters: vec![from], since: now, forwarded_at: now });
        if let Some(backup) = view.backup {
            let view = view.number;
            port.send(
                backup,
                Message::Forward { view, conversation, place: seq, post: post.clone(), settled: commit_index },
            );
            if self.pending.len() == 1 {
                port.set(Timer::Again, RETRY_INTERVAL);
            }
        }
        let write = Write::Append { conversation, post, settled: commit_index };
        port.persist(write, Some(Timer::Stored { conversation, place: seq }));
        true
    }

    fn on_read<P>(&mut self, port: &mut P, from: NodeId, conversation: u32, reader: NodeId, after: Option<u64>)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match &self.role {
            Role::Primary(_) => {
                // Return only committed messages: a reader must not see one that could still be lost.
                let commit_index = self.commit_index(conversation);
                let empty = ChatLog::default();
                let page = self.logs.get(conversation).unwrap_or(&empty).page(after, commit_index);
                port.send(from, Message::Entries { conversation, reader, page });
            }
            Role::Preparing { .. } => port.send(from, Message::Busy),
            Role::Idle | Role::Backup(_) | Role::Deposed => {
                let response = self.redirect(port.id());
                port.send(from, response);
            }
        }
    }

    /// Handles a timeout or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, timer: Timer) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match timer {
            Timer::Stored { conversation, place: seq } => {
                let durable_seq = self.durable_seq.or_default(conversation);
                *durable_seq = seq.max(*durable_seq);
                match &self.role {
                    Role::Primary(_) => return self.advance_commit(port, conversation),
                    Role::Backup(View { number: view, primary, .. }) => {
                        port.send(*primary, Message::Forwarded { view: *view, conversation, place: seq });
                    }
                    Role::Idle | Role::Preparing { .. } | Role::Deposed => {}
                }
            }
            Timer::Installed { view: number } => {
                if let Role::Preparing { view, installed, .. } = &mut self.role
                    && view.number == number
                {
                    *installed = true;
                    self.durable_view = Some(*view);
                    return self.start_serving(port);
                }
            }
            Timer::Copied => {
                let Some((view, logs)) = self.pending_transfer.take() else { return Outcome::default() };
                self.durable_seq = logs.iter().map(|(conversation, log)| (conversation, log.last())).collect();
                self.logs = logs;
                self.durable_view = Some(view);
                if self.latest_view == Some(view) {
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
            return self.send_transfer(port);
        };
        let now = port.now();
        for ((conversation, seq), pending) in self.pending.iter_mut() {
            let is_replicated = self.backup_seq.get(conversation).is_some_and(|backup_seq| backup_seq >= seq);
            if is_replicated || now.since(pending.forwarded_at) < RETRY_INTERVAL {
                continue;
            }
            let Some(log) = self.logs.get(*conversation) else { continue };
            let Some(post) = log.get(*seq).cloned() else { continue };
            pending.forwarded_at = now;
            let (conversation, seq, commit_index) = (*conversation, *seq, log.durable_seq());
            port.send(backup, Message::Forward { view, conversation, place: seq, post, settled: commit_index });
        }
        if !self.pending.is_empty() {
            port.set(Timer::Again, RETRY_INTERVAL);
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
        self.durable_seq = self.logs.iter().map(|(conversation, log)| (conversation, log.last())).collect();
        if view.backup.is_some() {
            self.backup_seq = self.durable_seq.clone();
        }
        let conversations: Vec<u32> = self.durable_seq.keys().copied().collect();
        let mut outcome = Outcome::default();
        for conversation in conversations {
            outcome.settled.extend(self.advance_commit(port, conversation).settled);
        }
        outcome
    }

    /// Commits the messages that are on every disk in the view, and acknowledges them to the waiting senders.
    fn advance_commit<P>(&mut self, port: &mut P, conversation: u32) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        let Role::Primary(view) = self.role else { return outcome };
        let durable_seq = self.durable_seq.get(&conversation).copied().unwrap_or(0);
        let backup_seq = match view.backup {
            Some(_) => self.backup_seq.get(&conversation).copied().unwrap_or(0),
            None => durable_seq,
        };
        let Some(log) = self.logs.get_mut(conversation) else { return outcome };
        for seq in log.durable_seq() + 1..=durable_seq.min(backup_seq) {
            log.mark_durable(seq);
            if let Some(post) = log.get(seq) {
                outcome.settled.push(CommittedMessage { conversation, item: post.item, place: seq });
            }
            if let Some(PendingAppend { item, requesters, .. }) = self.pending.remove(&(conversation, seq)) {
                for requester in requesters {
                    port.send(requester, Message::Appended { conversation, item, place: seq });
                }
            }
        }
        outcome
    }
}

// The backup's side of the protocol.
impl Server {
    /// Handles a message forwarded by the primary.
    #[expect(clippy::too_many_arguments, reason = "the fields of one message")]
    fn on_forward<P>(
        &mut self,
        port: &mut P,
        from: NodeId,
        view: u64,
        conversation: u32,
        seq: u64,
        post: Post,
        commit_index: u64,
    ) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let latest_view = self.latest_view.map_or(0, |latest| latest.number);
        match &self.role {
            Role::Backup(current) if current.number == view && current.primary == from => {}
            _ if latest_view > view => {
                port.send(from, Message::Stale { view: latest_view });
                return Outcome::default();
            }
            // This server is not yet the backup of that view. The primary will retry.
            _ => return Outcome::default(),
        }
        let last_seq = self.logs.get(conversation).map_or(0, ChatLog::last);
        if let Some(log) = self.logs.get_mut(conversation) {
            log.mark_durable(commit_index);
        }
        if seq <= last_seq {
            let durable_seq = self.durable_seq.get(&conversation).copied().unwrap_or(0);
            if seq <= durable_seq {
                port.send(from, Message::Forwarded { view, conversation, place: durable_seq });
            }
            return Outcome::default();
        }
        if self.out_of_order.len() < MAX_OUT_OF_ORDER || seq == last_seq + 1 {
            self.out_of_order.insert((conversation, seq), post);
        }
        let mut next_seq = last_seq + 1;
        while let Some(post) = self.out_of_order.remove(&(conversation, next_seq)) {
            let Some(log) = self.logs.get_mut(conversation) else { break };
            log.push(post.clone());
            let write = Write::Append { conversation, post, settled: commit_index };
            port.persist(write, Some(Timer::Stored { conversation, place: next_seq }));
            next_seq += 1;
        }
        Outcome::default()
    }

    /// Handles a state transfer from the primary.
    fn on_transfer<P>(&mut self, port: &mut P, from: NodeId, view: View, logs: ChatLogs)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let latest_view = self.latest_view.map_or(0, |latest| latest.number).max(self.boot_view);
        if latest_view > view.number {
            return port.send(from, Message::Stale { view: latest_view });
        }
        match &self.role {
            Role::Backup(current) if *current == view => {
                return port.send(from, Message::Transferred { view: view.number });
            }
            // A retransmission while the transfer is being written. Writing it twice could undo later appends.
            _ if self.pending_transfer.is_some() => return,
            _ if view.primary != from || view.backup != Some(port.id()) || view.number <= self.boot_view => return,
            _ => {}
        }
        self.latest_view = Some(view);
        self.become_idle();
        self.pending_transfer = Some((view, logs.clone()));
        port.persist(Write::Replace(view, logs), Some(Timer::Copied));
    }
}
