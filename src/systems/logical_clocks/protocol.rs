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
//! The paper assumes reliable FIFO channels, which this module implements: payloads are numbered, acknowledged and
//! retransmitted, and out-of-order ones are buffered. A branch persists each change before sending any message about
//! it, so money survives a crash. A recording in progress does not: the branch never reports it, and the auditor
//! abandons the snapshot.

mod auditor;
mod messages;
#[cfg(test)]
mod tests;

use std::rc::Rc;

use crate::sim::{Disk, Micros, NodeId, Port, SortedMap};

use super::clocks::{LogicalTime, ReceiveRule, VectorClock};

pub use auditor::{
    Auditor, COMPARISON_WINDOW, Comparison, EventOrdering, LastSnapshotId, MAX_UNMATCHED, SnapshotMethod,
    SnapshotTotals, Timer as AuditorTimer,
};
pub use messages::{BankEvent, ChannelPayload, JournalEntry, Message, Report, SnapshotMode};

/// Maximum number of unacknowledged payloads per channel. A full channel takes no new transfers.
pub const MAX_UNACKED: usize = 256;
/// Maximum number of out-of-order payloads buffered. Further ones are dropped and later retransmitted.
pub const MAX_OUT_OF_ORDER: usize = 1_024;
/// Maximum number of journal entries per report to the auditors. Further ones are dropped.
pub const MAX_JOURNAL_BATCH: usize = 64;
/// Maximum number of payloads retransmitted at a time.
const RETRANSMIT_BATCH: usize = 16;

crate::choice! {
    /// The order in which a branch processes the messages on a channel.
    #[derive(Default)]
    pub enum ChannelOrder {
        /// Messages are processed in the order sent, and early arrivals are buffered.
        #[default]
        InOrder = "in-order",
        /// Injected bug: messages are processed as they arrive, so a marker can overtake a transfer.
        AsTheyCome = "as-they-come",
    }
}

/// The sending end of a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct OutChannel {
    /// The sequence number of the last payload.
    last_seq: u64,
    unacked: Vec<(u64, ChannelPayload)>,
}

/// The receiving end of a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct InChannel {
    /// All payloads up to this sequence number have been delivered.
    delivered_up_to: u64,
    /// Later payloads that were delivered out of order.
    delivered_out_of_order: SortedMap<u64, ()>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct BranchDisk {
    /// The opening balance, or `None` before the branch first starts.
    pub opened: Option<u64>,
    pub balance: u64,
    /// The logical clocks.
    pub clock: LogicalTime,
    /// The last snapshot for which the branch recorded its state.
    pub recorded: u64,
    outgoing: SortedMap<NodeId, OutChannel>,
    incoming: SortedMap<NodeId, InChannel>,
}

impl Disk for BranchDisk {
    type Write = Rc<BranchDisk>;
    fn apply(&mut self, write: Rc<BranchDisk>) {
        *self = (*write).clone();
    }
}

/// The messages and events to release once a write is on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct DeferredEffects {
    messages: Vec<(NodeId, Message)>,
    events: Vec<BankEvent>,
    journal: Vec<JournalEntry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A write is on disk.
    Written(Rc<DeferredEffects>),
    /// Retransmits the payloads that the given peer has not acknowledged.
    Again(NodeId),
    /// Sends the journal to the auditors.
    Page,
    /// Records the balance for this snapshot at the scheduled time.
    At(u64),
}

/// A branch's configuration.
#[derive(Clone, Copy, Debug)]
pub struct BranchOptions<'a> {
    /// The other branches.
    pub branches: &'a [NodeId],
    pub auditors: &'a [NodeId],
    /// The opening balance.
    pub opens: u64,
    /// How receiving a transfer updates the clocks.
    pub receipt: ReceiveRule,
    /// Whether channels are FIFO.
    pub channels: ChannelOrder,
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
    vector_clock: VectorClock,
    /// For each incoming channel, whether its marker has arrived and the amount received before it.
    channels: SortedMap<NodeId, (bool, u64)>,
}

impl Recording {
    /// Returns the recorded balance, the number of missing markers, and the amount recorded in channels so far.
    pub fn progress(&self) -> (u64, usize, u64) {
        let pending_markers = self.channels.values().filter(|(has_marker, _)| !has_marker).count();
        (self.balance, pending_markers, self.channels.values().map(|(_, amount)| amount).sum())
    }
}

/// The protocol state of a branch.
#[derive(Clone, Debug, Hash)]
pub struct Branch {
    disk: BranchDisk,
    out_of_order: SortedMap<(NodeId, u64), ChannelPayload>,
    recording: Option<Recording>,
    /// The peers with a running retransmission timer.
    retransmit_timers: SortedMap<NodeId, ()>,
    /// The last persisted payload of each channel. Later ones must not be sent yet.
    durable_seq: SortedMap<NodeId, u64>,
    journal: Vec<JournalEntry>,
    deferred: DeferredEffects,
    /// Events for the host component to emit. The host drains them after every handler.
    pub told: Vec<BankEvent>,
}

/// A [`Port`] with this protocol's types.
pub trait BranchPort: Port<Message = Message, Timer = Timer, Write = Rc<BranchDisk>> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Rc<BranchDisk>>> BranchPort for P {}

impl Branch {
    /// Opens a new branch, or recovers from disk and retransmits unacknowledged payloads.
    pub fn boot<P: BranchPort>(port: &mut P, disk: &BranchDisk, options: &BranchOptions) -> Branch {
        let mut branch = Branch {
            disk: disk.clone(),
            out_of_order: SortedMap::new(),
            recording: None,
            retransmit_timers: SortedMap::new(),
            durable_seq: disk.outgoing.iter().map(|(to, channel)| (*to, channel.last_seq)).collect(),
            journal: Vec::new(),
            deferred: DeferredEffects::default(),
            told: Vec::new(),
        };
        if branch.disk.opened.is_none() {
            (branch.disk.opened, branch.disk.balance) = (Some(options.opens), options.opens);
            branch.deferred.events.push(BankEvent::Opened { balance: options.opens });
            branch.persist(port);
        }
        branch.disk.clock.vector.extend(&[options.branches, &[port.id()]].concat());
        let unacked = disk.outgoing.iter().filter(|(_, channel)| !channel.unacked.is_empty());
        for to in unacked.map(|(to, _)| *to).collect::<Vec<_>>() {
            branch.retransmit(port, to, options);
        }
        branch
    }
    /// Returns the durable state, including pending writes.
    pub fn disk(&self) -> &BranchDisk {
        &self.disk
    }
    /// Returns the recording in progress.
    pub fn recording(&self) -> Option<&Recording> {
        self.recording.as_ref()
    }
    /// Returns the numbers of unacknowledged payloads and of buffered out-of-order payloads.
    pub fn backlog(&self) -> (usize, usize) {
        (self.disk.outgoing.values().map(|channel| channel.unacked.len()).sum(), self.out_of_order.len())
    }

    fn persist<P: BranchPort>(&mut self, port: &mut P) {
        let effects = std::mem::take(&mut self.deferred);
        port.persist(Rc::new(self.disk.clone()), Some(Timer::Written(Rc::new(effects))));
    }

    fn enqueue(&mut self, to: NodeId, payload: ChannelPayload) -> u64 {
        let channel = self.disk.outgoing.or_default(to);
        channel.last_seq += 1;
        channel.unacked.push((channel.last_seq, payload.clone()));
        self.deferred.messages.push((to, Message::Parcel { number: channel.last_seq, what: payload }));
        channel.last_seq
    }

    fn add_journal_entry<P: BranchPort>(&mut self, port: &P, from: NodeId, to: NodeId, seq: u64) {
        let stamp = self.disk.clock.clone();
        self.deferred.journal.push(JournalEntry {
            from,
            to,
            number: seq,
            paid: from == port.id(),
            wall: port.now(),
            stamp,
        });
    }

    /// Sends `amount` to a branch. Returns false if it cannot, as with low funds or a full channel.
    pub fn pay<P: BranchPort>(&mut self, port: &mut P, peer_index: u64, amount: u64, options: &BranchOptions) -> bool {
        let Some(to) = options.branches.get(peer_index as usize).copied() else { return false };
        let has_room = self.disk.outgoing.get(&to).is_none_or(|channel| channel.unacked.len() < MAX_UNACKED);
        if amount == 0 || amount > self.disk.balance || !has_room {
            return false;
        }
        self.disk.balance -= amount;
        self.disk.clock.tick(port.id());
        let stamp = self.disk.clock.clone();
        let seq = self.enqueue(to, ChannelPayload::Transfer { amount, stamp: stamp.clone() });
        self.deferred.events.push(BankEvent::Paid { to, number: seq, amount, stamp });
        self.add_journal_entry(port, port.id(), to, seq);
        self.persist(port);
        true
    }

    /// The Marker-Sending Rule.
    fn record_state(&mut self, snapshot: u64, options: &BranchOptions) {
        let balance = self.disk.balance;
        self.disk.recorded = snapshot;
        let channels = options.branches.iter().map(|from| (*from, (false, 0))).collect();
        self.recording = Some(Recording { snapshot, balance, vector_clock: self.disk.clock.vector.clone(), channels });
        self.deferred.events.push(BankEvent::Recorded { snapshot, balance });
        for to in options.branches {
            self.enqueue(*to, ChannelPayload::Marker { snapshot });
        }
    }

    /// Reports to the auditors once all markers have arrived.
    fn report_if_complete(&mut self, options: &BranchOptions) {
        let is_complete = |recording: &mut Recording| recording.channels.values().all(|(has_marker, _)| *has_marker);
        let Some(recording) = self.recording.take_if(is_complete) else { return };
        let Recording { snapshot, balance, vector_clock, channels } = recording;
        let channels: Vec<(NodeId, u64)> = channels.into_iter().map(|(from, (_, amount))| (from, amount)).collect();
        let nonempty: Vec<_> = channels.iter().copied().filter(|(_, amount)| *amount > 0).collect();
        self.deferred.events.push(BankEvent::Closed { snapshot, channels: nonempty });
        let report = Report { snapshot, opened: self.disk.opened.unwrap_or(0), balance, channels, known: vector_clock };
        for auditor in options.auditors {
            self.deferred.messages.push((*auditor, Message::Report(report.clone())));
        }
    }

    /// Records and reports the local balance only: a naive snapshot without markers.
    fn record_without_markers(&mut self, snapshot: u64, options: &BranchOptions) {
        if snapshot > self.disk.recorded {
            self.record_state(snapshot, &BranchOptions { branches: &[], ..*options });
            self.report_if_complete(options);
        }
    }

    /// The Marker-Receiving Rule.
    fn on_marker(&mut self, from: NodeId, snapshot: u64, options: &BranchOptions) {
        if snapshot > self.disk.recorded {
            self.record_state(snapshot, options);
        }
        let recording = self.recording.as_mut().filter(|recording| recording.snapshot == snapshot);
        if let Some((has_marker, _)) = recording.and_then(|recording| recording.channels.get_mut(&from)) {
            *has_marker = true;
        }
        self.report_if_complete(options);
    }

    fn deliver<P: BranchPort>(
        &mut self,
        port: &P,
        from: NodeId,
        seq: u64,
        payload: ChannelPayload,
        options: &BranchOptions,
    ) {
        match payload {
            ChannelPayload::Marker { snapshot } => self.on_marker(from, snapshot, options),
            ChannelPayload::Transfer { amount, stamp } => {
                self.disk.balance += amount;
                self.disk.clock.receive(port.id(), &stamp, options.receipt);
                let channel = self.recording.as_mut().and_then(|recording| recording.channels.get_mut(&from));
                if let Some((false, in_flight)) = channel {
                    *in_flight += amount;
                }
                self.deferred.events.push(BankEvent::Got { from, number: seq, amount, stamp: self.disk.clock.clone() });
                self.add_journal_entry(port, from, port.id(), seq);
            }
        }
    }

    fn on_payload<P: BranchPort>(
        &mut self,
        port: &mut P,
        from: NodeId,
        seq: u64,
        payload: ChannelPayload,
        options: &BranchOptions,
    ) {
        let channel = self.disk.incoming.or_default(from);
        let is_new = seq > channel.delivered_up_to && !channel.delivered_out_of_order.contains_key(&seq);
        if is_new && seq > channel.delivered_up_to + 1 && options.channels == ChannelOrder::InOrder {
            if self.out_of_order.len() < MAX_OUT_OF_ORDER {
                self.out_of_order.insert((from, seq), payload);
            }
        } else if is_new {
            channel.delivered_out_of_order.insert(seq, ());
            self.deliver(port, from, seq, payload, options);
        }
        // Deliver any buffered payloads that are now in order.
        loop {
            let channel = self.disk.incoming.or_default(from);
            let next = channel.delivered_up_to + 1;
            if channel.delivered_out_of_order.remove(&next).is_some() {
                channel.delivered_up_to = next;
                self.out_of_order.remove(&(from, next));
            } else if let Some(payload) = self.out_of_order.remove(&(from, next)) {
                channel.delivered_up_to = next;
                self.deliver(port, from, next, payload, options);
            } else {
                break;
            }
        }
        let upto = self.disk.incoming.or_default(from).delivered_up_to;
        self.deferred.messages.push((from, Message::Ack { upto }));
        self.persist(port);
    }

    /// Handles a message from a branch or an auditor.
    pub fn on_message<P: BranchPort>(&mut self, port: &mut P, from: NodeId, message: Message, options: &BranchOptions) {
        match message {
            Message::Parcel { number: seq, what: payload } => self.on_payload(port, from, seq, payload, options),
            Message::Ack { upto } => {
                let Some(channel) = self.disk.outgoing.get_mut(&from) else { return };
                let previous_len = channel.unacked.len();
                channel.unacked.retain(|(seq, _)| *seq > upto);
                if channel.unacked.is_empty() {
                    self.retransmit_timers.remove(&from);
                    port.cancel(&Timer::Again(from));
                } else if channel.unacked.len() < previous_len {
                    port.set(Timer::Again(from), options.again);
                }
            }
            Message::Snapshot { snapshot, how: SnapshotMode::Begin } => {
                if snapshot > self.disk.recorded {
                    self.record_state(snapshot, options);
                    self.report_if_complete(options);
                    self.persist(port);
                }
            }
            Message::Snapshot { snapshot, how: SnapshotMode::Ask } => {
                self.record_without_markers(snapshot, options);
                self.persist(port);
            }
            Message::Snapshot { snapshot, how: SnapshotMode::At(at) } => {
                let delay = at.since(port.now());
                port.set(Timer::At(snapshot), delay);
            }
            Message::Report(_) | Message::Page(_) => {}
        }
    }

    /// Handles a timer or a completed disk write.
    pub fn on_timer<P: BranchPort>(&mut self, port: &mut P, timer: Timer, options: &BranchOptions) {
        match timer {
            Timer::Written(effects) => {
                for (to, message) in &effects.messages {
                    if let Message::Parcel { number: seq, .. } = message {
                        self.durable_seq.insert(*to, *seq);
                        if !self.retransmit_timers.contains_key(to) {
                            self.retransmit_timers.insert(*to, ());
                            port.set(Timer::Again(*to), options.again);
                        }
                    }
                    port.send(*to, message.clone());
                }
                self.told.extend(effects.events.iter().cloned());
                if self.journal.is_empty() && !effects.journal.is_empty() && !options.auditors.is_empty() {
                    port.set(Timer::Page, options.page);
                }
                let capacity = MAX_JOURNAL_BATCH - self.journal.len();
                self.journal.extend(effects.journal.iter().take(capacity).cloned());
            }
            Timer::Again(to) => self.retransmit(port, to, options),
            Timer::Page => {
                let entries: Rc<[JournalEntry]> = std::mem::take(&mut self.journal).into();
                for auditor in options.auditors {
                    port.send(*auditor, Message::Page(entries.clone()));
                }
            }
            Timer::At(snapshot) => {
                self.record_without_markers(snapshot, options);
                self.persist(port);
            }
        }
    }

    fn retransmit<P: BranchPort>(&mut self, port: &mut P, to: NodeId, options: &BranchOptions) {
        let Some(channel) = self.disk.outgoing.get(&to) else { return };
        let durable_seq = self.durable_seq.get(&to).copied().unwrap_or(0);
        for (seq, payload) in channel.unacked.iter().filter(|(seq, _)| *seq <= durable_seq).take(RETRANSMIT_BATCH) {
            port.send(to, Message::Parcel { number: *seq, what: payload.clone() });
        }
        self.retransmit_timers.insert(to, ());
        port.set(Timer::Again(to), options.again);
    }
}
