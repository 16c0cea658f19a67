//! Primary-backup replication in views that a manager decides (Alsberg and Day, "A Principle for Resilient Sharing of
//! Distributed Resources", ICSE 1976; Budhiraja, Marzullo, Schneider and Toueg, "The Primary-Backup Approach", 1993).
//! A write is acknowledged once it is durable on all backups of the view (synchronous), on k of them
//! (semi-synchronous), or on the primary alone (asynchronous: the backups receive it later, in a batch).
//!
//! ```text
//! client       primary                    backups
//!   │ Write ────▶│ assigns a position       │
//!   │            │ disk ─┐ Forward ────────▶│ disk ─┐
//!   │            │ ◀─────┘ ◀──── Forwarded  │ ◀─────┘
//!   │ ◀── Done   │ durable on the primary and on as many backups as the view requires
//! ```
//!
//! With k of n backups and k > 0, no acknowledged write is lost. It is on k backups, and the manager picks the most
//! up-to-date of n − k + 1 backups, after sealing them so that they accept no more writes from the old view.
//! With k = 0, acknowledged writes that the primary has not forwarded are lost when it fails.
//!
//! A deposed primary cannot reply. A primary serves only under a lease that the manager renews, and no successor is
//! appointed until the lease expires or the old primary is sealed. This assumes that clocks run at similar rates.
//!
//! In a new view, each backup receives one full state transfer. The chat system applies the same scheme to
//! conversations.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::kv::{self, Op};
use crate::sim::{CompactSort, Disk, Micros, NodeId, Port, SortedMap, Time};

pub mod manager;
mod messages;

#[cfg(test)]
mod tests;

pub use messages::{Heartbeat, Message};

/// The maximum number of operations pending at a primary. Further ones are rejected.
pub const MAX_PENDING: usize = 256;
/// The number of entries kept for retransmission. A backup that is further behind receives a state transfer.
pub const MAX_RETAINED_ENTRIES: usize = 512;
/// The maximum number of keys on a server. Writes to further keys are rejected.
pub const MAX_KEYS: usize = 65_536;
/// The maximum number of clients whose last request is remembered. Duplicates from further clients go undetected.
pub const MAX_CLIENTS: usize = 4_096;
/// The interval at which a primary retransmits unacknowledged entries, and sends batches in asynchronous mode.
pub const RETRY_INTERVAL: Micros = Micros::ms(150);
/// The maximum number of entries sent to a backup per interval.
const MAX_BATCH: usize = 64;

/// A numbered assignment of the primary and its backups.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct View {
    /// Views are numbered from 1.
    pub number: u64,
    pub primary: NodeId,
    /// The backups, in ascending order.
    pub backups: Rc<[NodeId]>,
    /// The number of backups that must have a write before it is acknowledged.
    pub acks: u32,
}

/// A write's log position, ordered first by view and then by position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct LogPosition {
    /// The view in which the position was assigned.
    pub view: u64,
    /// The write's sequence number, which continues across views.
    pub position: u64,
}

/// A write, as forwarded to the backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// The write's log position.
    pub place: LogPosition,
    pub key: u32,
    /// The new value, or `None` for a failed compare-and-set.
    pub value: Option<u64>,
    pub client: NodeId,
    /// The client's request number, which identifies retries.
    pub number: u64,
}

/// The state that results from all writes up to `last`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The position of the last write.
    pub last: LogPosition,
    /// Each key's value and the position of the write that set it.
    pub held: SortedMap<u32, (u64, LogPosition)>,
    /// Each client's last write request: its number, whether it stored a value, and its position.
    pub asked: SortedMap<NodeId, (u64, bool, LogPosition)>,
}

impl State {
    fn apply(&mut self, entry: &Entry) {
        self.last = entry.place;
        if let Some(value) = entry.value {
            self.held.insert(entry.key, (value, entry.place));
        }
        if self.asked.len() < MAX_CLIENTS || self.asked.contains_key(&entry.client) {
            self.asked.insert(entry.client, (entry.number, entry.value.is_some(), entry.place));
        }
    }
}

/// A server's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    /// The last view that the server installed with a complete state.
    pub view: u64,
    pub state: Rc<State>,
}

/// A write to a server's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    Append(Entry),
    /// Installs a view with the server's own state.
    Install(u64),
    /// Installs a view with the state transferred from its primary.
    Replace(u64, Rc<State>),
}

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Append(entry) => Rc::make_mut(&mut self.state).apply(&entry),
            Write::Install(view) => self.view = view,
            Write::Replace(view, state) => (self.view, self.state) = (view, state),
        }
    }
}

/// A server's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// An entry is durable.
    Stored {
        /// The view in which it was written.
        view: u64,
        entry: Entry,
    },
    /// The primary's new view is durable.
    Installed(u64),
    /// The state transfer for this view is durable.
    Replaced(u64),
    /// The retry timer, which retransmits unacknowledged entries and state transfers.
    Again,
}

/// A server's role in its view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Not participating in any view.
    Idle,
    /// The primary of a view that the manager has not yet confirmed.
    Preparing,
    Primary,
    /// A backup that has finished its state transfer.
    Backup,
}

/// A server's configuration.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaConfig {
    /// Whether a primary serves only while it holds a lease and is not sealed. Otherwise, a deposed primary continues.
    pub fenced: bool,
    /// Injected bug: acknowledge a write before any backup has it, regardless of the view.
    pub early: bool,
    /// Injected bug: never retransmit, so a backup that misses a write stays behind until the next view.
    pub once: bool,
}

/// The outputs of a handler, for the host to deliver.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Output {
    /// Replies to clients.
    pub answers: Vec<(NodeId, kv::Message)>,
    /// The key of each completed operation, with its position if it wrote a value.
    pub answered: Vec<(u32, Option<LogPosition>)>,
    /// Keys whose durable value may have changed.
    pub kept: Vec<u32>,
    /// Whether the server just began serving as primary.
    pub serves: bool,
    /// Whether to send the manager a heartbeat now.
    pub news: bool,
}

/// An operation that is waiting for replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct PendingOperation {
    client: NodeId,
    number: u64,
    key: u32,
    /// The reply is sent once all writes up to here are durable locally and on enough backups.
    position: LogPosition,
    is_read: bool,
    /// False only for a failed compare-and-set.
    matched: bool,
    value: Option<u64>,
}

/// The protocol state of one replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    role: Role,
    view: Option<View>,
    /// The last view installed on disk.
    installed_view: u64,
    /// The view on disk at boot. The server participates only in newer views.
    boot_view: u64,
    sealed_view: u64,
    booted_at: Time,
    state: Rc<State>,
    /// The state on disk, which may lag behind `state`.
    durable: Rc<State>,
    installed: bool,
    installing: bool,
    /// Each backup's durable position. A backup is absent until it finishes its state transfer.
    backup_positions: SortedMap<NodeId, u64>,
    pending: Vec<PendingOperation>,
    recent_entries: VecDeque<Entry>,
    lease_expiry: Time,
}

/// A [`Port`] with this protocol's types.
pub trait ReplicaPort: Port<Message = Message, Timer = Timer, Write = Write> {}

impl<P: Port<Message = Message, Timer = Timer, Write = Write>> ReplicaPort for P {}

impl Server {
    /// Starts or restarts a server from its disk, outside any view.
    pub fn boot(store: &Store, now: Time) -> Server {
        Server {
            role: Role::Idle,
            view: None,
            installed_view: store.view,
            boot_view: store.view,
            sealed_view: 0,
            booted_at: now,
            state: store.state.clone(),
            durable: store.state.clone(),
            installed: false,
            installing: false,
            backup_positions: SortedMap::new(),
            pending: Vec::new(),
            recent_entries: VecDeque::new(),
            lease_expiry: Time::ZERO,
        }
    }
    pub fn role(&self) -> Role {
        self.role
    }
    /// Returns the view that the server last adopted.
    pub fn view(&self) -> Option<&View> {
        self.view.as_ref()
    }
    /// Returns the durable state and the number of pending operations.
    pub fn durable(&self) -> (&State, usize) {
        (&self.durable, self.pending.len())
    }
    /// Returns the time on the server's clock until which it may serve as primary.
    pub(super) fn lease_expiry(&self) -> Time {
        self.lease_expiry
    }
    /// Returns the heartbeat to send to the manager.
    pub fn report(&self, now: Time) -> Heartbeat {
        let active = if self.is_ready() { self.view_number() } else { 0 };
        let last = self.durable.last.position;
        Heartbeat {
            held: self.installed_view,
            position: last,
            life: self.booted_at,
            sealed: self.sealed_view,
            active,
            sent: now,
        }
    }
    fn view_number(&self) -> u64 {
        self.view.as_ref().map_or(0, |view| view.number)
    }
    /// Returns whether this is the primary and enough backups have finished their state transfer.
    fn is_ready(&self) -> bool {
        let acks = self.view.as_ref().map_or(0, |view| view.acks as usize);
        matches!(self.role, Role::Preparing | Role::Primary) && self.installed && self.backup_positions.len() >= acks
    }
    fn is_serving(&self, now: Time, config: &ReplicaConfig) -> bool {
        self.role == Role::Primary && (!config.fenced || now < self.lease_expiry)
    }

    /// Handles a client request.
    pub fn on_client_request<P: ReplicaPort>(
        &mut self,
        port: &mut P,
        from: NodeId,
        number: u64,
        key: u32,
        op: Op,
        config: &ReplicaConfig,
    ) -> Output {
        let mut output = Output::default();
        if !self.is_serving(port.now(), config) {
            let primary = self.view.as_ref().map(|view| view.primary);
            let redirect = primary.filter(|primary| *primary != port.id());
            output.answers.push((from, kv::Message::Elsewhere { number, ask: redirect }));
            return output;
        }
        let old = self.state.held.get(&key).copied();
        let is_full = op != Op::Read && old.is_none() && self.state.held.len() >= MAX_KEYS;
        if self.pending.len() >= MAX_PENDING || is_full {
            output.answers.push((from, kv::Message::Unable { number, perhaps: false }));
            return output;
        }
        let last = self.state.last;
        let mut pending = PendingOperation {
            client: from,
            number,
            key,
            position: last,
            is_read: op == Op::Read,
            matched: true,
            value: None,
        };
        if op == Op::Read {
            pending.value = old.map(|(value, _)| value);
            if !config.fenced {
                // Without fencing, the primary reads its own disk and does not wait for the backups.
                pending.value = self.durable.held.get(&key).map(|(value, _)| *value);
                pending.position = LogPosition::default();
            }
        } else if let Some((last_number, matched, position)) =
            self.state.asked.get(&from).copied().filter(|session| session.0 >= number)
        {
            if last_number > number {
                return output;
            }
            (pending.matched, pending.position) = (matched, position);
        } else {
            let value = match op {
                Op::Cas(expected, value) => old.is_some_and(|(old, _)| old == expected).then_some(value),
                Op::Write(value) => Some(value),
                Op::Add(amount) => Some(old.map_or(0, |(old, _)| old).saturating_add(amount)),
                Op::Read => None,
            };
            pending.position = LogPosition { view: self.view_number(), position: last.position + 1 };
            pending.matched = value.is_some();
            self.append(port, Entry { place: pending.position, key, value, client: from, number }, config);
        }
        self.pending.push(pending);
        self.reply_to_replicated(port, config, &mut output);
        output
    }

    /// Appends a write locally and forwards it to the backups.
    fn append<P: ReplicaPort>(&mut self, port: &mut P, entry: Entry, config: &ReplicaConfig) {
        let view = self.view_number();
        Rc::make_mut(&mut self.state).apply(&entry);
        // If no reply waits for the backups, they receive the entry later, in a batch.
        let is_synchronous = self.view.as_ref().is_some_and(|view| view.acks > 0) && !config.early;
        self.recent_entries.push_back(entry);
        if self.recent_entries.len() > MAX_RETAINED_ENTRIES || is_synchronous && config.once {
            self.recent_entries.pop_front();
        }
        port.persist(Write::Append(entry), Some(Timer::Stored { view, entry }));
        for backup in self.backup_positions.keys().filter(|_| is_synchronous) {
            port.send(*backup, Message::Forward { view, entry });
        }
    }

    /// Replies to the pending operations that are sufficiently replicated.
    fn reply_to_replicated<P: ReplicaPort>(&mut self, port: &mut P, config: &ReplicaConfig, output: &mut Output) {
        if !self.is_serving(port.now(), config) {
            return;
        }
        let acks = self.view.as_ref().map_or(0, |view| view.acks as usize);
        let mut replicated = self.durable.last.position;
        if acks > 0 && !config.early {
            let mut positions: Vec<u64> = self.backup_positions.values().copied().collect();
            positions.compact_sort_by(|a, b| b.cmp(a));
            replicated = replicated.min(positions.get(acks - 1).copied().unwrap_or(0));
        }
        for operation in self.pending.iter().filter(|pending| pending.position.position <= replicated) {
            let PendingOperation { client, number, key, value, is_read, matched, position } = *operation;
            let reply = if matched { kv::Message::Done { number, value } } else { kv::Message::Differs { number } };
            output.answers.push((client, reply));
            let written = (!is_read && matched).then_some(position);
            output.answered.push((key, written));
        }
        self.pending.retain(|pending| pending.position.position > replicated);
    }

    pub fn on_message<P: ReplicaPort>(
        &mut self,
        port: &mut P,
        from: NodeId,
        message: Message,
        config: &ReplicaConfig,
    ) -> Output {
        let mut output = Output::default();
        match message {
            Message::Forward { view, entry } => self.on_forward(port, from, view, entry),
            Message::Forwarded { view, position } => {
                if view == self.view_number()
                    && let Some(backup_position) = self.backup_positions.get_mut(&from)
                {
                    *backup_position = position.max(*backup_position);
                    self.reply_to_replicated(port, config, &mut output);
                }
            }
            Message::Transfer { view, state } => self.on_transfer(port, from, view, state, config),
            Message::Transferred { view, position } => {
                let is_own_view = view == self.view_number() && matches!(self.role, Role::Preparing | Role::Primary);
                if is_own_view && self.view.as_ref().is_some_and(|view| view.backups.contains(&from)) {
                    let was_ready = self.is_ready();
                    let backup_position = self.backup_positions.or_default(from);
                    *backup_position = position.max(*backup_position);
                    output.news = !was_ready && self.is_ready();
                    self.reply_to_replicated(port, config, &mut output);
                }
            }
            Message::Stale { view } => {
                if view > self.view_number() && config.fenced {
                    self.step_down(&mut output);
                }
            }
            Message::Appoint { view, confirmed, sent, lease } => {
                self.on_appoint(port, view, confirmed, (sent, lease), config, &mut output);
            }
            Message::Seal { number } => {
                if number > self.sealed_view {
                    self.sealed_view = number;
                    output.news = true;
                    if config.fenced || self.role != Role::Primary {
                        self.step_down(&mut output);
                    }
                }
            }
            Message::Report(_) => {}
        }
        output
    }

    /// Leaves the view and fails all pending operations. Pending writes may or may not have reached a backup.
    fn step_down(&mut self, output: &mut Output) {
        self.role = Role::Idle;
        for pending in std::mem::take(&mut self.pending) {
            let (number, maybe_applied) = (pending.number, !pending.is_read);
            output.answers.push((pending.client, kv::Message::Unable { number, perhaps: maybe_applied }));
        }
    }

    fn on_forward<P: ReplicaPort>(&mut self, port: &mut P, from: NodeId, view: u64, entry: Entry) {
        let known_view = self.view_number().max(self.sealed_view);
        if self.role != Role::Backup || self.view_number() != view || self.sealed_view > view {
            if known_view > view {
                port.send(from, Message::Stale { view: known_view });
            }
            return;
        }
        let last = self.state.last.position;
        if entry.place.position == last + 1 {
            Rc::make_mut(&mut self.state).apply(&entry);
            port.persist(Write::Append(entry), Some(Timer::Stored { view, entry }));
        } else if entry.place.position <= last {
            port.send(from, Message::Forwarded { view, position: self.durable.last.position });
        }
    }

    /// Handles a state transfer from the primary of `view`.
    fn on_transfer<P: ReplicaPort>(
        &mut self,
        port: &mut P,
        from: NodeId,
        view: View,
        state: Rc<State>,
        config: &ReplicaConfig,
    ) {
        let known_view = self.view_number().max(self.sealed_view).max(self.boot_view);
        if known_view > view.number {
            return port.send(from, Message::Stale { view: known_view });
        }
        let is_duplicate = self.role == Role::Backup && self.view_number() == view.number;
        if is_duplicate && self.state.last >= state.last {
            let position = self.durable.last.position;
            return port.send(from, Message::Transferred { view: view.number, position });
        }
        // Ignore a retransmission while the state is being written. A second write could undo later entries.
        let is_backup = view.primary == from && view.backups.contains(&port.id()) && view.number > self.boot_view;
        if self.installing || !is_backup {
            return;
        }
        if !config.fenced {
            self.pending.clear();
        }
        self.role = Role::Idle;
        self.installing = true;
        self.state = state.clone();
        self.view = Some(view.clone());
        port.persist(Write::Replace(view.number, state), Some(Timer::Replaced(view.number)));
    }

    fn on_appoint<P: ReplicaPort>(
        &mut self,
        port: &mut P,
        view: View,
        confirmed: bool,
        (sent, lease): (Time, Micros),
        config: &ReplicaConfig,
        output: &mut Output,
    ) {
        if view.number > self.view_number().max(self.boot_view) && view.number >= self.sealed_view && !self.installing {
            let is_primary = view.primary == port.id();
            if config.fenced || self.role != Role::Primary || is_primary {
                self.step_down(output);
            }
            if is_primary {
                let number = view.number;
                self.view = Some(view);
                self.role = Role::Preparing;
                self.installed = false;
                self.backup_positions.clear();
                self.recent_entries.clear();
                // Disk writes complete in order, so once this one is durable, all earlier ones are too.
                port.persist(Write::Install(number), Some(Timer::Installed(number)));
                self.retransmit(port, config);
            } else if self.role != Role::Primary {
                self.view = Some(view);
            }
        } else if view.number == self.view_number()
            && view.primary == port.id()
            && confirmed
            && self.sealed_view <= view.number
        {
            self.lease_expiry = self.lease_expiry.max(sent + lease);
            // A confirmation can arrive after its lease expired, as after a pause. Another primary may be serving.
            let has_lease = !config.fenced || port.now() < self.lease_expiry;
            if self.role == Role::Preparing && self.is_ready() && has_lease {
                self.role = Role::Primary;
                output.serves = true;
                port.note(tr!("starts serving {view}"));
            }
            self.reply_to_replicated(port, config, output);
        }
    }

    /// Sends a state transfer to each backup that needs one, and unacknowledged entries to the others.
    fn retransmit<P: ReplicaPort>(&mut self, port: &mut P, config: &ReplicaConfig) {
        let Some(view) = self.view.clone().filter(|_| matches!(self.role, Role::Preparing | Role::Primary)) else {
            return;
        };
        let last = self.state.last.position;
        for backup in view.backups.iter() {
            let backup_position = self.backup_positions.get(backup).copied();
            let first = self.recent_entries.front().map_or(last + 1, |entry| entry.place.position);
            if backup_position.is_none_or(|position| position + 1 < first && !config.once) {
                port.send(*backup, Message::Transfer { view: view.clone(), state: self.state.clone() });
                continue;
            }
            let missing = self.recent_entries.iter().filter(|entry| Some(entry.place.position) > backup_position);
            for entry in missing.take(MAX_BATCH) {
                port.send(*backup, Message::Forward { view: view.number, entry: *entry });
            }
        }
        self.recent_entries.drain(..if config.once { self.recent_entries.len() } else { 0 });
        port.set(Timer::Again, RETRY_INTERVAL);
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P: ReplicaPort>(&mut self, port: &mut P, timer: Timer, config: &ReplicaConfig) -> Output {
        let mut output = Output::default();
        match timer {
            Timer::Stored { view, entry } => {
                Rc::make_mut(&mut self.durable).apply(&entry);
                output.kept.push(entry.key);
                let position = entry.place.position;
                match (self.role, self.view.as_ref().filter(|current| current.number == view)) {
                    (Role::Primary, Some(_)) => self.reply_to_replicated(port, config, &mut output),
                    (Role::Backup, Some(current)) if self.sealed_view <= view => {
                        port.send(current.primary, Message::Forwarded { view, position });
                    }
                    _ => {}
                }
            }
            Timer::Installed(view) => {
                self.installed_view = self.installed_view.max(view);
                if view == self.view_number() {
                    self.installed = true;
                    output.news = self.is_ready();
                }
            }
            Timer::Replaced(view) => {
                self.installing = false;
                self.installed_view = view;
                self.durable = self.state.clone();
                output.kept.extend(self.durable.held.keys());
                if let Some(current) =
                    self.view.as_ref().filter(|current| current.number == view && self.sealed_view <= view)
                {
                    self.role = Role::Backup;
                    let position = self.durable.last.position;
                    port.send(current.primary, Message::Transferred { view, position });
                }
            }
            Timer::Again => self.retransmit(port, config),
        }
        output
    }
}
