//! Bank branches that exchange transfers with [logical timestamps](super::clocks), and record a global snapshot while
//! they run: Chandy and Lamport, "Distributed Snapshots: Determining Global States of Distributed Systems", ACM TOCS
//! 3(1), 1985.
//!
//! ```text
//! branch p    ──── Transfer 10 ────▶ ◆ records its balance ──── Marker ────▶
//! branch q         ◆ records ──── Marker ────▶        Transfer 10 arrives: recorded as channel state
//! ```
//!
//! The recorded state of p includes every send before its marker. A transfer that reaches q after q has recorded, but
//! before p's marker, was in the channel.
//!
//! - **Marker-Sending Rule.** A process records its state, then sends a marker on each channel before anything else.
//! - **Marker-Receiving Rule.** If the process has not recorded its state, it does so and records that channel as
//!   empty. Otherwise the channel's state is the messages received on it since the process recorded.
//!
//! The paper assumes reliable FIFO channels, which this module implements: payloads are numbered,
//! acknowledged and retransmitted, and out-of-order ones are buffered. A branch persists each change before sending
//! any message about it, so money survives a crash. A recording in progress does not: the branch never reports it, and
//! the auditor abandons the snapshot.

mod auditor;
#[cfg(test)]
mod tests;
mod wire;

use std::rc::Rc;

use crate::sim::{Disk, Micros, NodeId, Port, Table};

use super::clocks::{Receipt, Stamp, Vector};

pub use auditor::{Auditor, Compared, Compares, MATCHED, Method, Numbers, RECENT, Timer as AuditorTimer, Totals};
pub use wire::{How, Line, Message, Parcel, Report, Told};

/// Maximum number of unacknowledged payloads per channel. A full channel takes no new transfers.
pub const SENT: usize = 256;
/// Maximum number of out-of-order payloads buffered. Further ones are dropped and later retransmitted.
pub const EARLY: usize = 1_024;
/// Maximum number of journal entries per report to the auditors. Further ones are dropped.
pub const LINES: usize = 64;
/// Maximum number of payloads retransmitted at a time.
const RETRANSMIT_BATCH: usize = 16;

crate::choice! {
    /// The order in which a branch processes the messages on a channel.
    #[derive(Default)]
    pub enum Channels {
        /// Messages are processed in the order sent, and early arrivals are buffered.
        #[default]
        InOrder = "in-order",
        /// Injected bug: messages are processed as they arrive, so a marker can overtake a transfer.
        AsTheyCome = "as-they-come",
    }
}

/// The sending end of a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Out {
    /// The sequence number of the last payload.
    last: u64,
    unacknowledged: Vec<(u64, Parcel)>,
}

/// The receiving end of a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct In {
    /// All payloads up to this sequence number have been delivered.
    upto: u64,
    /// Payloads beyond `upto` that were delivered out of order.
    beyond: Table<u64, ()>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Book {
    /// The opening balance, or `None` before the branch first starts.
    pub opened: Option<u64>,
    pub balance: u64,
    /// The logical clocks.
    pub clock: Stamp,
    /// The last snapshot for which the branch recorded its state.
    pub recorded: u64,
    sent: Table<NodeId, Out>,
    received: Table<NodeId, In>,
}

impl Disk for Book {
    type Write = Rc<Book>;
    fn apply(&mut self, write: Rc<Book>) {
        *self = (*write).clone();
    }
}

/// The messages and events to release once a write is on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Done {
    send: Vec<(NodeId, Message)>,
    told: Vec<Told>,
    lines: Vec<Line>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A write is on disk.
    Written(Rc<Done>),
    /// Retransmits the payloads that the given peer has not acknowledged.
    Again(NodeId),
    /// Sends the journal to the auditors.
    Page,
    /// Records the balance for this snapshot at the scheduled time.
    At(u64),
}

/// A branch's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules<'a> {
    /// The other branches.
    pub branches: &'a [NodeId],
    pub auditors: &'a [NodeId],
    /// The opening balance.
    pub opens: u64,
    /// How receiving a transfer updates the clocks.
    pub receipt: Receipt,
    /// Whether channels are FIFO.
    pub channels: Channels,
    /// The retransmission timeout.
    pub again: Micros,
    /// The interval between journal reports.
    pub page: Micros,
}

/// A branch's part of a snapshot in progress.
#[derive(Clone, Debug, Hash)]
pub struct Recording {
    /// The snapshot ID.
    pub snapshot: u64,
    balance: u64,
    known: Vector,
    /// For each incoming channel, whether its marker has arrived and the amount received before it.
    channels: Table<NodeId, (bool, u64)>,
}

impl Recording {
    /// Returns the recorded balance, the number of missing markers, and the amount recorded in channels so far.
    pub fn so_far(&self) -> (u64, usize, u64) {
        let open = self.channels.values().filter(|(closed, _)| !closed).count();
        (self.balance, open, self.channels.values().map(|(_, amount)| amount).sum())
    }
}

/// The protocol state of a branch.
#[derive(Clone, Debug, Hash)]
pub struct Branch {
    book: Book,
    early: Table<(NodeId, u64), Parcel>,
    recording: Option<Recording>,
    /// The peers with a running retransmission timer.
    resending: Table<NodeId, ()>,
    /// The last persisted payload of each channel. Later ones must not be sent yet.
    written: Table<NodeId, u64>,
    page: Vec<Line>,
    doing: Done,
    /// Events for the host component to emit. The host drains them after every handler.
    pub told: Vec<Told>,
}

/// A port that can host a branch.
pub trait Host: Port<Message = Message, Timer = Timer, Write = Rc<Book>> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Rc<Book>>> Host for P {}

impl Branch {
    /// Opens a new branch, or recovers from disk and retransmits unacknowledged payloads.
    pub fn boot<P: Host>(port: &mut P, book: &Book, rules: &Rules) -> Branch {
        let mut branch = Branch {
            book: book.clone(),
            early: Table::new(),
            recording: None,
            resending: Table::new(),
            written: book.sent.iter().map(|(to, out)| (*to, out.last)).collect(),
            page: Vec::new(),
            doing: Done::default(),
            told: Vec::new(),
        };
        if branch.book.opened.is_none() {
            (branch.book.opened, branch.book.balance) = (Some(rules.opens), rules.opens);
            branch.doing.told.push(Told::Opened { balance: rules.opens });
            branch.write(port);
        }
        branch.book.clock.vector.extend(&[rules.branches, &[port.id()]].concat());
        let waiting = book.sent.iter().filter(|(_, out)| !out.unacknowledged.is_empty());
        for to in waiting.map(|(to, _)| *to).collect::<Vec<_>>() {
            branch.retransmit(port, to, rules);
        }
        branch
    }
    /// Returns the durable state, including pending writes.
    pub fn book(&self) -> &Book {
        &self.book
    }
    /// Returns the recording in progress.
    pub fn recording(&self) -> Option<&Recording> {
        self.recording.as_ref()
    }
    /// Returns the numbers of unacknowledged payloads and of buffered out-of-order payloads.
    pub fn waiting(&self) -> (usize, usize) {
        (self.book.sent.values().map(|out| out.unacknowledged.len()).sum(), self.early.len())
    }

    fn write<P: Host>(&mut self, port: &mut P) {
        let done = std::mem::take(&mut self.doing);
        port.persist(Rc::new(self.book.clone()), Some(Timer::Written(Rc::new(done))));
    }

    fn put(&mut self, to: NodeId, what: Parcel) -> u64 {
        let out = self.book.sent.or_default(to);
        out.last += 1;
        out.unacknowledged.push((out.last, what.clone()));
        self.doing.send.push((to, Message::Parcel { number: out.last, what }));
        out.last
    }

    fn line<P: Host>(&mut self, port: &P, from: NodeId, to: NodeId, number: u64) {
        let stamp = self.book.clock.clone();
        self.doing.lines.push(Line { from, to, number, paid: from == port.id(), wall: port.now(), stamp });
    }

    /// Sends `amount` to the branch at index `whom`. Returns false if it cannot, as with low funds or a full channel.
    pub fn pay<P: Host>(&mut self, port: &mut P, whom: u64, amount: u64, rules: &Rules) -> bool {
        let Some(to) = rules.branches.get(whom as usize).copied() else { return false };
        let room = self.book.sent.get(&to).is_none_or(|out| out.unacknowledged.len() < SENT);
        if amount == 0 || amount > self.book.balance || !room {
            return false;
        }
        self.book.balance -= amount;
        self.book.clock.tick(port.id());
        let stamp = self.book.clock.clone();
        let number = self.put(to, Parcel::Transfer { amount, stamp: stamp.clone() });
        self.doing.told.push(Told::Paid { to, number, amount, stamp });
        self.line(port, port.id(), to, number);
        self.write(port);
        true
    }

    /// The Marker-Sending Rule.
    fn record(&mut self, snapshot: u64, rules: &Rules) {
        let balance = self.book.balance;
        self.book.recorded = snapshot;
        let channels = rules.branches.iter().map(|from| (*from, (false, 0))).collect();
        self.recording = Some(Recording { snapshot, balance, known: self.book.clock.vector.clone(), channels });
        self.doing.told.push(Told::Recorded { snapshot, balance });
        for to in rules.branches {
            self.put(*to, Parcel::Marker { snapshot });
        }
    }

    /// Reports to the auditors once all markers have arrived.
    fn report(&mut self, rules: &Rules) {
        let over = |recording: &mut Recording| recording.channels.values().all(|(closed, _)| *closed);
        let Some(recording) = self.recording.take_if(over) else { return };
        let Recording { snapshot, balance, known, channels } = recording;
        let channels: Vec<(NodeId, u64)> = channels.into_iter().map(|(from, (_, amount))| (from, amount)).collect();
        let told: Vec<_> = channels.iter().copied().filter(|(_, amount)| *amount > 0).collect();
        self.doing.told.push(Told::Closed { snapshot, channels: told });
        let report = Report { snapshot, opened: self.book.opened.unwrap_or(0), balance, channels, known };
        for auditor in rules.auditors {
            self.doing.send.push((*auditor, Message::Report(report.clone())));
        }
    }

    /// Records and reports the local balance only: a naive snapshot without markers.
    fn record_alone(&mut self, snapshot: u64, rules: &Rules) {
        if snapshot > self.book.recorded {
            self.record(snapshot, &Rules { branches: &[], ..*rules });
            self.report(rules);
        }
    }

    /// The Marker-Receiving Rule.
    fn marker(&mut self, from: NodeId, snapshot: u64, rules: &Rules) {
        if snapshot > self.book.recorded {
            self.record(snapshot, rules);
        }
        let recording = self.recording.as_mut().filter(|recording| recording.snapshot == snapshot);
        if let Some((closed, _)) = recording.and_then(|recording| recording.channels.get_mut(&from)) {
            *closed = true;
        }
        self.report(rules);
    }

    fn take<P: Host>(&mut self, port: &P, from: NodeId, number: u64, what: Parcel, rules: &Rules) {
        match what {
            Parcel::Marker { snapshot } => self.marker(from, snapshot, rules),
            Parcel::Transfer { amount, stamp } => {
                self.book.balance += amount;
                self.book.clock.receive(port.id(), &stamp, rules.receipt);
                let channel = self.recording.as_mut().and_then(|recording| recording.channels.get_mut(&from));
                if let Some((false, in_flight)) = channel {
                    *in_flight += amount;
                }
                self.doing.told.push(Told::Got { from, number, amount, stamp: self.book.clock.clone() });
                self.line(port, from, port.id(), number);
            }
        }
    }

    fn parcel<P: Host>(&mut self, port: &mut P, from: NodeId, number: u64, what: Parcel, rules: &Rules) {
        let channel = self.book.received.or_default(from);
        let new = number > channel.upto && !channel.beyond.contains_key(&number);
        if new && number > channel.upto + 1 && rules.channels == Channels::InOrder {
            if self.early.len() < EARLY {
                self.early.insert((from, number), what);
            }
        } else if new {
            channel.beyond.insert(number, ());
            self.take(port, from, number, what, rules);
        }
        // Deliver any buffered payloads that are now in order.
        loop {
            let channel = self.book.received.or_default(from);
            let next = channel.upto + 1;
            if channel.beyond.remove(&next).is_some() {
                channel.upto = next;
                self.early.remove(&(from, next));
            } else if let Some(what) = self.early.remove(&(from, next)) {
                channel.upto = next;
                self.take(port, from, next, what, rules);
            } else {
                break;
            }
        }
        let upto = self.book.received.or_default(from).upto;
        self.doing.send.push((from, Message::Ack { upto }));
        self.write(port);
    }

    /// Handles a message from a branch or an auditor.
    pub fn on_message<P: Host>(&mut self, port: &mut P, from: NodeId, message: Message, rules: &Rules) {
        match message {
            Message::Parcel { number, what } => self.parcel(port, from, number, what, rules),
            Message::Ack { upto } => {
                let Some(out) = self.book.sent.get_mut(&from) else { return };
                let before = out.unacknowledged.len();
                out.unacknowledged.retain(|(number, _)| *number > upto);
                if out.unacknowledged.is_empty() {
                    self.resending.remove(&from);
                    port.cancel(&Timer::Again(from));
                } else if out.unacknowledged.len() < before {
                    port.set(Timer::Again(from), rules.again);
                }
            }
            Message::Snapshot { snapshot, how: How::Begin } => {
                if snapshot > self.book.recorded {
                    self.record(snapshot, rules);
                    self.report(rules);
                    self.write(port);
                }
            }
            Message::Snapshot { snapshot, how: How::Ask } => {
                self.record_alone(snapshot, rules);
                self.write(port);
            }
            Message::Snapshot { snapshot, how: How::At(at) } => {
                let span = at.since(port.now());
                port.set(Timer::At(snapshot), span);
            }
            Message::Report(_) | Message::Page(_) => {}
        }
    }

    /// Handles a timer or a completed disk write.
    pub fn on_timer<P: Host>(&mut self, port: &mut P, timer: Timer, rules: &Rules) {
        match timer {
            Timer::Written(done) => {
                for (to, message) in &done.send {
                    if let Message::Parcel { number, .. } = message {
                        self.written.insert(*to, *number);
                        if !self.resending.contains_key(to) {
                            self.resending.insert(*to, ());
                            port.set(Timer::Again(*to), rules.again);
                        }
                    }
                    port.send(*to, message.clone());
                }
                self.told.extend(done.told.iter().cloned());
                if self.page.is_empty() && !done.lines.is_empty() && !rules.auditors.is_empty() {
                    port.set(Timer::Page, rules.page);
                }
                let room = LINES - self.page.len();
                self.page.extend(done.lines.iter().take(room).cloned());
            }
            Timer::Again(to) => self.retransmit(port, to, rules),
            Timer::Page => {
                let lines: Rc<[Line]> = std::mem::take(&mut self.page).into();
                for auditor in rules.auditors {
                    port.send(*auditor, Message::Page(lines.clone()));
                }
            }
            Timer::At(snapshot) => {
                self.record_alone(snapshot, rules);
                self.write(port);
            }
        }
    }

    fn retransmit<P: Host>(&mut self, port: &mut P, to: NodeId, rules: &Rules) {
        let Some(out) = self.book.sent.get(&to) else { return };
        let written = self.written.get(&to).copied().unwrap_or(0);
        for (number, what) in out.unacknowledged.iter().filter(|(number, _)| *number <= written).take(RETRANSMIT_BATCH)
        {
            port.send(to, Message::Parcel { number: *number, what: what.clone() });
        }
        self.resending.insert(to, ());
        port.set(Timer::Again(to), rules.again);
    }
}
