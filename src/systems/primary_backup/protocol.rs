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
use crate::sim::{Disk, Micros, NodeId, Port, Table, Time};

pub mod manager;
mod wire;

#[cfg(test)]
mod tests;

pub use wire::{Message, Report};

/// The maximum number of operations pending at a primary. Further ones are rejected.
pub const PENDING: usize = 256;
/// The number of entries kept for retransmission. A backup that is further behind receives a state transfer.
pub const WINDOW: usize = 512;
/// The maximum number of keys on a server. Writes to further keys are rejected.
pub const MAX_KEYS: usize = 65_536;
/// The maximum number of clients whose last request is remembered. Duplicates from further clients go undetected.
pub const MAX_CLIENTS: usize = 4_096;
/// The interval at which a primary retransmits unacknowledged entries, and sends batches in asynchronous mode.
pub const AGAIN: Micros = Micros::ms(150);
/// The maximum number of entries sent to a backup per interval.
const BATCH: usize = 64;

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
pub struct Place {
    /// The view in which the position was assigned.
    pub view: u64,
    /// The write's sequence number, which continues across views.
    pub position: u64,
}

/// A write, as forwarded to the backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// The write's log position.
    pub place: Place,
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
    pub last: Place,
    /// Each key's value and the position of the write that set it.
    pub held: Table<u32, (u64, Place)>,
    /// Each client's last write request: its number, whether it stored a value, and its position.
    pub asked: Table<NodeId, (u64, bool, Place)>,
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
pub struct Rules {
    /// Whether a primary serves only while it holds a lease and is not sealed. Otherwise, a deposed primary continues.
    pub fenced: bool,
    /// Injected bug: acknowledge a write before any backup has it, regardless of the view.
    pub early: bool,
    /// Injected bug: never retransmit, so a backup that misses a write stays behind until the next view.
    pub once: bool,
}

/// The outputs of a handler, for the host to deliver.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    /// Replies to clients.
    pub answers: Vec<(NodeId, kv::Message)>,
    /// The key of each completed operation, with its position if it wrote a value.
    pub answered: Vec<(u32, Option<Place>)>,
    /// Keys whose durable value may have changed.
    pub kept: Vec<u32>,
    /// Whether the server just began serving as primary.
    pub serves: bool,
    /// Whether to send the manager a heartbeat now.
    pub news: bool,
}

/// An operation that is waiting for replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Pending {
    client: NodeId,
    number: u64,
    key: u32,
    /// The reply is sent once all writes up to here are durable locally and on enough backups.
    place: Place,
    read: bool,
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
    held: u64,
    /// The view on disk at boot. The server participates only in newer views.
    floor: u64,
    sealed: u64,
    life: Time,
    state: Rc<State>,
    /// The state on disk, which may lag behind `state`.
    durable: Rc<State>,
    installed: bool,
    copying: bool,
    /// Each backup's durable position. A backup is absent until it finishes its state transfer.
    copied: Table<NodeId, u64>,
    pending: Vec<Pending>,
    window: VecDeque<Entry>,
    lease: Time,
}

impl Server {
    /// Starts or restarts a server from its disk, outside any view.
    pub fn boot(store: &Store, now: Time) -> Server {
        Server {
            role: Role::Idle,
            view: None,
            held: store.view,
            floor: store.view,
            sealed: 0,
            life: now,
            state: store.state.clone(),
            durable: store.state.clone(),
            installed: false,
            copying: false,
            copied: Table::new(),
            pending: Vec::new(),
            window: VecDeque::new(),
            lease: Time::ZERO,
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
    /// Returns the heartbeat to send to the manager.
    pub fn report(&self, now: Time) -> Report {
        let active = if self.ready() { self.number() } else { 0 };
        let last = self.durable.last.position;
        Report { held: self.held, position: last, life: self.life, sealed: self.sealed, active, sent: now }
    }
    fn number(&self) -> u64 {
        self.view.as_ref().map_or(0, |view| view.number)
    }
    /// Returns whether this is the primary and enough backups have finished their state transfer.
    fn ready(&self) -> bool {
        let acks = self.view.as_ref().map_or(0, |view| view.acks as usize);
        matches!(self.role, Role::Preparing | Role::Primary) && self.installed && self.copied.len() >= acks
    }
    fn serves(&self, now: Time, rules: &Rules) -> bool {
        self.role == Role::Primary && (!rules.fenced || now < self.lease)
    }

    /// Handles a client request.
    pub fn ask<P>(&mut self, port: &mut P, from: NodeId, number: u64, key: u32, op: Op, rules: &Rules) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        if !self.serves(port.now(), rules) {
            let primary = self.view.as_ref().map(|view| view.primary);
            let ask = primary.filter(|primary| *primary != port.id());
            outcome.answers.push((from, kv::Message::Elsewhere { number, ask }));
            return outcome;
        }
        let old = self.state.held.get(&key).copied();
        let full = op != Op::Read && old.is_none() && self.state.held.len() >= MAX_KEYS;
        if self.pending.len() >= PENDING || full {
            outcome.answers.push((from, kv::Message::Unable { number, perhaps: false }));
            return outcome;
        }
        let place = self.state.last;
        let mut pending =
            Pending { client: from, number, key, place, read: op == Op::Read, matched: true, value: None };
        if op == Op::Read {
            pending.value = old.map(|(value, _)| value);
            if !rules.fenced {
                // Without fencing, the primary reads its own disk and does not wait for the backups.
                pending.value = self.durable.held.get(&key).map(|(value, _)| *value);
                pending.place = Place::default();
            }
        } else if let Some((known, matched, place)) = self.state.asked.get(&from).copied().filter(|k| k.0 >= number) {
            if known > number {
                return outcome;
            }
            (pending.matched, pending.place) = (matched, place);
        } else {
            let value = match op {
                Op::Cas(expected, value) => old.is_some_and(|(old, _)| old == expected).then_some(value),
                Op::Write(value) => Some(value),
                Op::Add(by) => Some(old.map_or(0, |(old, _)| old).saturating_add(by)),
                Op::Read => None,
            };
            pending.place = Place { view: self.number(), position: place.position + 1 };
            pending.matched = value.is_some();
            self.append(port, Entry { place: pending.place, key, value, client: from, number }, rules);
        }
        self.pending.push(pending);
        self.settle(port, rules, &mut outcome);
        outcome
    }

    /// Appends a write locally and forwards it to the backups.
    fn append<P>(&mut self, port: &mut P, entry: Entry, rules: &Rules)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let view = self.number();
        Rc::make_mut(&mut self.state).apply(&entry);
        // If no reply waits for the backups, they receive the entry later, in a batch.
        let waits = self.view.as_ref().is_some_and(|view| view.acks > 0) && !rules.early;
        self.window.push_back(entry);
        if self.window.len() > WINDOW || waits && rules.once {
            self.window.pop_front();
        }
        port.persist(Write::Append(entry), Some(Timer::Stored { view, entry }));
        for backup in self.copied.keys().filter(|_| waits) {
            port.send(*backup, Message::Forward { view, entry });
        }
    }

    /// Replies to the pending operations that are sufficiently replicated.
    fn settle<P>(&mut self, port: &mut P, rules: &Rules, outcome: &mut Outcome)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if !self.serves(port.now(), rules) {
            return;
        }
        let acks = self.view.as_ref().map_or(0, |view| view.acks as usize);
        let mut settled = self.durable.last.position;
        if acks > 0 && !rules.early {
            let mut copied: Vec<u64> = self.copied.values().copied().collect();
            copied.sort_unstable_by(|a, b| b.cmp(a));
            settled = settled.min(copied.get(acks - 1).copied().unwrap_or(0));
        }
        for done in self.pending.iter().filter(|pending| pending.place.position <= settled) {
            let Pending { client, number, key, value, read, matched, place } = *done;
            let answer = if matched { kv::Message::Done { number, value } } else { kv::Message::Differs { number } };
            outcome.answers.push((client, answer));
            let written = (!read && matched).then_some(place);
            outcome.answered.push((key, written));
        }
        self.pending.retain(|pending| pending.place.position > settled);
    }

    pub fn on_message<P>(&mut self, port: &mut P, from: NodeId, message: Message, rules: &Rules) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        match message {
            Message::Forward { view, entry } => self.on_forward(port, from, view, entry),
            Message::Forwarded { view, position } => {
                if view == self.number()
                    && let Some(copied) = self.copied.get_mut(&from)
                {
                    *copied = position.max(*copied);
                    self.settle(port, rules, &mut outcome);
                }
            }
            Message::Transfer { view, state } => self.on_transfer(port, from, view, state, rules),
            Message::Transferred { view, position } => {
                let mine = view == self.number() && matches!(self.role, Role::Preparing | Role::Primary);
                if mine && self.view.as_ref().is_some_and(|view| view.backups.contains(&from)) {
                    let before = self.ready();
                    let copied = self.copied.or_default(from);
                    *copied = position.max(*copied);
                    outcome.news = !before && self.ready();
                    self.settle(port, rules, &mut outcome);
                }
            }
            Message::Stale { view } => {
                if view > self.number() && rules.fenced {
                    self.step_down(&mut outcome);
                }
            }
            Message::Appoint { view, confirmed, sent, lease } => {
                self.on_appoint(port, view, confirmed, (sent, lease), rules, &mut outcome);
            }
            Message::Seal { number } => {
                if number > self.sealed {
                    self.sealed = number;
                    outcome.news = true;
                    if rules.fenced || self.role != Role::Primary {
                        self.step_down(&mut outcome);
                    }
                }
            }
            Message::Report(_) => {}
        }
        outcome
    }

    /// Leaves the view and fails all pending operations. Pending writes may or may not have reached a backup.
    fn step_down(&mut self, outcome: &mut Outcome) {
        self.role = Role::Idle;
        for pending in std::mem::take(&mut self.pending) {
            let (number, perhaps) = (pending.number, !pending.read);
            outcome.answers.push((pending.client, kv::Message::Unable { number, perhaps }));
        }
    }

    fn on_forward<P>(&mut self, port: &mut P, from: NodeId, view: u64, entry: Entry)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let known = self.number().max(self.sealed);
        if self.role != Role::Backup || self.number() != view || self.sealed > view {
            if known > view {
                port.send(from, Message::Stale { view: known });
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
    fn on_transfer<P>(&mut self, port: &mut P, from: NodeId, view: View, state: Rc<State>, rules: &Rules)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let known = self.number().max(self.sealed).max(self.floor);
        if known > view.number {
            return port.send(from, Message::Stale { view: known });
        }
        let again = self.role == Role::Backup && self.number() == view.number;
        if again && self.state.last >= state.last {
            let position = self.durable.last.position;
            return port.send(from, Message::Transferred { view: view.number, position });
        }
        // Ignore a retransmission while the state is being written. A second write could undo later entries.
        let mine = view.primary == from && view.backups.contains(&port.id()) && view.number > self.floor;
        if self.copying || !mine {
            return;
        }
        if !rules.fenced {
            self.pending.clear();
        }
        self.role = Role::Idle;
        self.copying = true;
        self.state = state.clone();
        self.view = Some(view.clone());
        port.persist(Write::Replace(view.number, state), Some(Timer::Replaced(view.number)));
    }

    fn on_appoint<P>(
        &mut self,
        port: &mut P,
        view: View,
        confirmed: bool,
        (sent, lease): (Time, Micros),
        rules: &Rules,
        outcome: &mut Outcome,
    ) where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if view.number > self.number().max(self.floor) && view.number >= self.sealed && !self.copying {
            let mine = view.primary == port.id();
            if rules.fenced || self.role != Role::Primary || mine {
                self.step_down(outcome);
            }
            if mine {
                let number = view.number;
                self.view = Some(view);
                self.role = Role::Preparing;
                self.installed = false;
                self.copied.clear();
                self.window.clear();
                // Disk writes complete in order, so once this one is durable, all earlier ones are too.
                port.persist(Write::Install(number), Some(Timer::Installed(number)));
                self.again(port, rules);
            } else if self.role != Role::Primary {
                self.view = Some(view);
            }
        } else if view.number == self.number() && view.primary == port.id() && confirmed && self.sealed <= view.number {
            self.lease = self.lease.max(sent + lease);
            // A confirmation can arrive after its lease expired, as after a pause. Another primary may be serving.
            let leased = !rules.fenced || port.now() < self.lease;
            if self.role == Role::Preparing && self.ready() && leased {
                self.role = Role::Primary;
                outcome.serves = true;
                port.note(tr!("starts serving {view}"));
            }
            self.settle(port, rules, outcome);
        }
    }

    /// Sends a state transfer to each backup that needs one, and unacknowledged entries to the others.
    fn again<P>(&mut self, port: &mut P, rules: &Rules)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let Some(view) = self.view.clone().filter(|_| matches!(self.role, Role::Preparing | Role::Primary)) else {
            return;
        };
        let last = self.state.last.position;
        for backup in view.backups.iter() {
            let copied = self.copied.get(backup).copied();
            let first = self.window.front().map_or(last + 1, |entry| entry.place.position);
            if copied.is_none_or(|copied| copied + 1 < first && !rules.once) {
                port.send(*backup, Message::Transfer { view: view.clone(), state: self.state.clone() });
                continue;
            }
            let behind = self.window.iter().filter(|entry| Some(entry.place.position) > copied);
            for entry in behind.take(BATCH) {
                port.send(*backup, Message::Forward { view: view.number, entry: *entry });
            }
        }
        self.window.drain(..if rules.once { self.window.len() } else { 0 });
        port.set(Timer::Again, AGAIN);
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, timer: Timer, rules: &Rules) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        match timer {
            Timer::Stored { view, entry } => {
                Rc::make_mut(&mut self.durable).apply(&entry);
                outcome.kept.push(entry.key);
                let position = entry.place.position;
                match (self.role, self.view.as_ref().filter(|known| known.number == view)) {
                    (Role::Primary, Some(_)) => self.settle(port, rules, &mut outcome),
                    (Role::Backup, Some(known)) if self.sealed <= view => {
                        port.send(known.primary, Message::Forwarded { view, position });
                    }
                    _ => {}
                }
            }
            Timer::Installed(view) => {
                self.held = self.held.max(view);
                if view == self.number() {
                    self.installed = true;
                    outcome.news = self.ready();
                }
            }
            Timer::Replaced(view) => {
                self.copying = false;
                self.held = view;
                self.durable = self.state.clone();
                outcome.kept.extend(self.durable.held.keys());
                if let Some(known) = self.view.as_ref().filter(|known| known.number == view && self.sealed <= view) {
                    self.role = Role::Backup;
                    let position = self.durable.last.position;
                    port.send(known.primary, Message::Transferred { view, position });
                }
            }
            Timer::Again => self.again(port, rules),
        }
        outcome
    }
}
