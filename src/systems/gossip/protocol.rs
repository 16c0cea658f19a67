//! Epidemic replication (Demers, Greene, Hauser, Irish, Larson, Shenker, Sturgis, Swinehart and Terry, "Epidemic
//! Algorithms for Replicated Database Maintenance", PODC 1987). Every site holds a replica of a database. An update at
//! one site must reach all others, although no site knows which ones already have it.
//!
//! For a given update, a site is *susceptible* (lacks it), *infective* (spreads it) or *removed* (has stopped spreading
//! it). In each cycle, a site contacts a random peer to send updates (push), request them (pull), or both (push-pull).
//! In a simple epidemic, sites never stop spreading. In rumor mongering, a complex epidemic, a site loses interest
//! after unnecessary contacts (blind or with feedback, by coin or counter, with parameter k), so some sites never get
//! the update: the residue. Anti-entropy is the backup: two sites periodically compare their whole databases
//! (`ResolveDifference`, push-pull), and an update that is new to either becomes a rumor again (section 1.5). Flooding
//! is included for comparison: a site forwards an update immediately on every link except the incoming one.
//!
//! A deletion leaves a tombstone (a *death certificate* in section 2), or a stale replica would resurrect the item.
//!
//! Simplifications: anti-entropy exchanges the timestamps of all entries instead of comparing checksums first (section
//! 1.3), which only costs bandwidth. There are no dormant certificates: a tombstone is kept for a fixed time or
//! forever. There is no connection limit, and all sites start their cycles at the same times.

mod messages;

#[cfg(test)]
mod tests;

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::sim::{Disk, Micros, NodeId, Port, RngStream, SortedMap, Time};

pub use messages::{Entry, GossipEvent, Message, Timestamp};

/// Maximum number of items per site. Further ones are ignored.
pub const MAX_ITEMS: usize = 1_024;
/// Maximum number of pending writes that a site tracks to keep timestamps unique. Beyond it, the oldest is dropped and
/// its timestamp may be reused.
pub const MAX_PENDING_WRITES: usize = 64;

crate::choice! {
    /// The method of spreading updates.
    pub enum SpreadMode {
        /// In each round, a peer sends the updates that it is spreading to one random neighbor.
        Push = "push",
        /// A peer immediately forwards each new update to every neighbor except the sender.
        Flood = "flood",
        /// In each round, a peer requests updates from one random neighbor.
        Pull = "pull",
        /// In each round, a peer both sends updates to and requests updates from one random neighbor.
        PushPull = "push-pull",
    }
}

crate::choice! {
    /// The rule for ending the spread of an update.
    pub enum StopRule {
        /// A peer spreads each update forever (a simple epidemic).
        Never = "never",
        /// A peer stops spreading an update after k redundant contacts.
        Counter = "counter",
        /// After each redundant contact, a peer stops spreading the update with probability 1/k.
        Coin = "coin",
    }
}

crate::choice! {
    /// The representation of a deleted item.
    pub enum DeletionMode {
        /// A tombstone (death certificate) replaces the item and spreads like any other update.
        Certificate = "certificate",
        /// Injected bug: the peer erases the item without a tombstone, so another replica can restore it.
        Nothing = "nothing",
    }
}

crate::choice! {
    /// The source of a received update's timestamp.
    pub enum TimestampSource {
        /// An update keeps the timestamp assigned by the peer that published it.
        Origin = "origin",
        /// Injected bug: each receiver assigns a new timestamp, so an old update can overwrite a newer one.
        Receiver = "receiver",
    }
}

crate::choice! {
    /// The storage for a peer's items.
    pub enum StorageMode {
        /// Items are written to disk and survive a crash.
        Disk = "disk",
        /// Injected bug: items are kept only in memory, so a crash loses them.
        Memory = "memory",
    }
}

/// The variant of the epidemic, and its parameters.
#[derive(Clone, Copy, Debug)]
pub struct GossipConfig {
    /// How updates spread.
    pub spreading: SpreadMode,
    /// The length of a cycle.
    pub round: Micros,
    /// The start time of any one cycle, which sets the phase of all.
    pub start: Time,
    /// When a site stops spreading a rumor.
    pub stop: StopRule,
    /// The parameter of `stop`: after k unnecessary contacts (counter), or with probability 1/k each time (coin).
    pub k: u32,
    /// If true, a contact is unnecessary only if the recipient already had the update. If false (blind), all are.
    pub feedback: bool,
    /// The anti-entropy interval. Zero disables anti-entropy.
    pub exchange: Micros,
    /// Whether a deletion leaves a tombstone.
    pub deletion: DeletionMode,
    /// How long tombstones are kept. Zero means forever.
    pub keeps: Micros,
    /// Whether an entry keeps its original timestamp or gets the receiver's.
    pub stamping: TimestampSource,
    /// Whether entries are stored on disk or only in memory.
    pub keeping: StorageMode,
}

impl GossipConfig {
    fn uses_pull(&self) -> bool {
        matches!(self.spreading, SpreadMode::Pull | SpreadMode::PushPull)
    }
    fn is_rumor_mongering(&self) -> bool {
        self.stop != StopRule::Never
    }
    /// Returns the time since the start of the current cycle.
    fn time_in_cycle(&self, now: Time) -> Micros {
        let round = self.round.0.max(1);
        Micros((now.0 % round + round - self.start.0 % round) % round)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Starts the next cycle.
    Round,
    /// Runs anti-entropy with a random peer.
    Exchange,
    /// A locally published entry is on disk.
    Written(Entry),
}

/// A write to a site's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Stores an entry.
    Entry(Entry),
    /// Removes the entry for a key.
    Gone(u32),
}

/// A site's durable state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Database(Rc<SortedMap<u32, Entry>>);

impl Database {
    /// Returns the entries by key.
    pub fn rows(&self) -> &SortedMap<u32, Entry> {
        &self.0
    }
}

impl Disk for Database {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        let entries = Rc::make_mut(&mut self.0);
        match write {
            // A local update may reach the disk before an older one that was received in the meantime.
            Write::Entry(entry) if entries.get(&entry.key).is_some_and(|old| old.stamp > entry.stamp) => {}
            Write::Entry(entry) => entries.insert(entry.key, entry),
            Write::Gone(key) => {
                entries.remove(&key);
            }
        }
    }
}

/// The state of an update that a site is spreading.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Rumor {
    /// When the site became infective.
    since: Time,
    unnecessary_contacts: u32,
    /// The number of recipients in this cycle. `already_knew` counts those that already had the update.
    contacts: u32,
    already_knew: u32,
}

impl Rumor {
    fn new(since: Time) -> Rumor {
        Rumor { since, unnecessary_contacts: 0, contacts: 0, already_knew: 0 }
    }

    /// Counts an unnecessary contact and returns whether the site loses interest.
    fn count_unnecessary(&mut self, config: &GossipConfig, rng: &mut RngStream) -> bool {
        self.unnecessary_contacts += 1;
        match config.stop {
            StopRule::Never => false,
            StopRule::Counter => self.unnecessary_contacts >= config.k,
            StopRule::Coin => rng.below(u64::from(config.k)) == 0,
        }
    }

    /// Ends a cycle and returns whether the site loses interest. If any recipient needed the update, the counter is
    /// reset. If none did, the whole cycle counts as one unnecessary contact.
    ///
    /// The paper states this rule for pull. We also count consecutive contacts for push, because only that reproduces
    /// its table 1.
    fn end_cycle(&mut self, config: &GossipConfig, rng: &mut RngStream) -> bool {
        let (contacts, already_knew) = (std::mem::take(&mut self.contacts), std::mem::take(&mut self.already_knew));
        if contacts > already_knew {
            self.unnecessary_contacts = 0;
        }
        contacts > 0 && already_knew >= contacts && self.count_unnecessary(config, rng)
    }
}

/// A site and its replica of the database.
#[derive(Clone, Debug)]
pub struct Site {
    entries: SortedMap<u32, Entry>,
    /// Timestamps of local updates that are not yet on disk.
    pending_writes: Vec<Timestamp>,
    /// The infective list.
    rumors: SortedMap<u32, Rumor>,
    events: Vec<GossipEvent>,
    /// The number of updates sent in rumors.
    pub sent: u64,
}

impl Hash for Site {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.entries, &self.rumors, &self.events, self.sent).hash(state);
        // Almost always empty.
        if !self.pending_writes.is_empty() {
            self.pending_writes.hash(state);
        }
    }
}

impl Site {
    /// Restores a site from disk. It does not resume spreading the rumors that it had before the crash.
    pub fn new(disk: &Database) -> Site {
        let entries = (*disk.0).clone();
        let mut events = Vec::new();
        if !entries.is_empty() {
            events.push(GossipEvent::Found(entries.values().copied().collect()));
        }
        Site { entries, pending_writes: Vec::new(), rumors: SortedMap::new(), events, sent: 0 }
    }

    /// Returns all entries in ascending key order.
    pub fn items(&self) -> impl Iterator<Item = &Entry> + Clone {
        self.entries.values()
    }
    /// Returns the entry for a key.
    pub fn item(&self, key: u32) -> Option<&Entry> {
        self.entries.get(&key)
    }
    /// Returns whether the site is spreading its entry for a key.
    pub fn infective(&self, key: u32) -> bool {
        self.rumors.contains_key(&key)
    }
    /// Drains the events since the last call.
    pub fn take_events(&mut self) -> Vec<GossipEvent> {
        std::mem::take(&mut self.events)
    }

    /// Starts the timers that `config` requires and that are not yet running.
    pub fn start_timers<P>(&self, port: &mut P, config: &GossipConfig, has_round_timer: bool, has_exchange_timer: bool)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if !has_round_timer && (config.uses_pull() || config.spreading == SpreadMode::Push && !self.rumors.is_empty()) {
            self.schedule_round(port, config);
        }
        if !has_exchange_timer && config.exchange > Micros::ZERO {
            // A random phase keeps sites from all running anti-entropy at once.
            let phase = port.rng().below(config.exchange.0);
            port.set(Timer::Exchange, Micros(phase));
        }
    }

    fn schedule_round<P: Port<Timer = Timer>>(&self, port: &mut P, config: &GossipConfig) {
        let (round, time_in_cycle) = (config.round.0.max(1), config.time_in_cycle(port.now()).0);
        port.set(Timer::Round, Micros(round - time_in_cycle));
    }

    /// Writes a value, or deletes the key if `value` is `None`. The update spreads once it is stored.
    pub fn publish<P>(&mut self, port: &mut P, config: &GossipConfig, key: u32, value: Option<u32>, peers: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let old = self.entries.get(&key).map(|entry| entry.stamp);
        if value.is_none() && (old.is_none() || config.deletion == DeletionMode::Nothing) {
            return self.erase(port, config, key);
        }
        // Even with a slow clock, the new entry must be newer than the one that it replaces.
        let at = old.map_or(port.now(), |old| port.now().max(Time(old.at.0 + 1)));
        let entry = Entry { key, stamp: self.unique_timestamp(Timestamp { at, by: port.id() }), value, hops: 0 };
        match config.keeping {
            StorageMode::Disk => {
                if self.pending_writes.len() >= MAX_PENDING_WRITES {
                    self.pending_writes.remove(0);
                }
                self.pending_writes.push(entry.stamp);
                port.persist(Write::Entry(entry), Some(Timer::Written(entry)));
            }
            StorageMode::Memory => self.on_timer(port, config, Timer::Written(entry), peers),
        }
    }

    /// Returns the first timestamp from `stamp` on that no stored or pending entry uses. The paper's `Now` is globally
    /// unique, but here a site can publish twice in one microsecond, such as when it catches up after a pause.
    fn unique_timestamp(&self, mut stamp: Timestamp) -> Timestamp {
        let is_used = |stamp: &Timestamp| {
            self.pending_writes.contains(stamp) || self.entries.values().any(|item| item.stamp == *stamp)
        };
        while is_used(&stamp) {
            stamp.at += Micros(1);
        }
        stamp
    }

    /// Removes a key without leaving a tombstone.
    fn erase<P: Port<Write = Write>>(&mut self, port: &mut P, config: &GossipConfig, key: u32) {
        if self.entries.remove(&key).is_some() && config.keeping == StorageMode::Disk {
            port.persist(Write::Gone(key), None);
        }
        self.rumors.remove(&key);
    }

    fn discard_tombstones<P: Port<Write = Write>>(&mut self, port: &mut P, config: &GossipConfig) {
        if config.keeps == Micros::ZERO {
            return;
        }
        let now = port.now();
        let is_expired = |entry: &&Entry| entry.value.is_none() && entry.stamp.at + config.keeps <= now;
        let keys: Vec<u32> = self.entries.values().filter(is_expired).map(|entry| entry.key).collect();
        for key in keys {
            self.erase(port, config, key);
            self.events.push(GossipEvent::Discarded { key });
        }
    }

    /// Stores an entry and starts spreading it, if it is newer than the local one. Returns whether it was.
    fn accept<P>(
        &mut self,
        port: &mut P,
        config: &GossipConfig,
        mut entry: Entry,
        from: Option<NodeId>,
        peers: &[NodeId],
    ) -> bool
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let old = self.entries.get(&entry.key);
        if old.is_some_and(|old| old.stamp >= entry.stamp) || old.is_none() && self.entries.len() >= MAX_ITEMS {
            return false;
        }
        if let (TimestampSource::Receiver, Some(_)) = (config.stamping, from) {
            entry.stamp = Timestamp { at: port.now(), by: port.id() };
        }
        self.entries.insert(entry.key, entry);
        match from {
            None => self.events.push(GossipEvent::Published(entry)),
            Some(from) => {
                // If a crash loses this write, anti-entropy restores the entry.
                if config.keeping == StorageMode::Disk {
                    port.persist(Write::Entry(entry), None);
                }
                self.events.push(GossipEvent::Learnt { entry, from });
            }
        }
        if config.spreading == SpreadMode::Flood {
            let entries: Rc<[Entry]> = Rc::from([Entry { hops: entry.hops.saturating_add(1), ..entry }]);
            for peer in peers.iter().filter(|peer| Some(**peer) != from) {
                self.sent += 1;
                port.send(*peer, Message::Rumour { entries: entries.clone() });
            }
            return true;
        }
        if self.rumors.is_empty() && config.spreading == SpreadMode::Push {
            self.schedule_round(port, config);
        }
        self.rumors.insert(entry.key, Rumor::new(port.now()));
        true
    }

    /// Stops spreading those of `keys` for which `should_stop` returns true.
    fn lose_interest(&mut self, keys: impl Iterator<Item = u32>, mut should_stop: impl FnMut(&mut Rumor) -> bool) {
        for key in keys {
            if self.rumors.get_mut(&key).is_some_and(&mut should_stop) {
                self.rumors.remove(&key);
                self.events.push(GossipEvent::Removed { key });
            }
        }
    }

    /// Sends the rumors for `keys`. Without feedback, every contact counts as unnecessary.
    fn send_rumors<P>(&mut self, port: &mut P, config: &GossipConfig, to: NodeId, keys: &[u32])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let entries = keys.iter().filter_map(|key| self.entries.get(key));
        let entries: Rc<[Entry]> =
            entries.map(|entry| Entry { hops: entry.hops.saturating_add(1), ..*entry }).collect();
        if entries.is_empty() {
            return;
        }
        self.sent += entries.len() as u64;
        port.send(to, Message::Rumour { entries });
        self.lose_interest(keys.iter().copied(), |rumor| {
            rumor.contacts += 1;
            config.is_rumor_mongering() && !config.feedback && rumor.count_unnecessary(config, port.rng())
        });
    }

    /// Handles a message from another site.
    pub fn on_message<P>(
        &mut self,
        port: &mut P,
        config: &GossipConfig,
        from: NodeId,
        message: Message,
        peers: &[NodeId],
    ) where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.discard_tombstones(port, config);
        match message {
            Message::Rumour { entries } => {
                let (now, time_in_cycle) = (port.now(), config.time_in_cycle(port.now()));
                let mut keys = Vec::new();
                for entry in entries.iter() {
                    let is_new = self.accept(port, config, *entry, Some(from), peers);
                    // If two sites send the same new update in one cycle, neither contact was unnecessary.
                    if !is_new && self.rumors.get(&entry.key).is_none_or(|rumor| now.since(rumor.since) > time_in_cycle)
                    {
                        keys.push(entry.key);
                    }
                }
                if config.is_rumor_mongering() && config.feedback && !keys.is_empty() {
                    port.send(from, Message::Known { keys: keys.into() });
                }
            }
            Message::Question => self.on_pull(port, config, from),
            Message::Known { keys } => self.lose_interest(keys.iter().copied(), |rumor| {
                rumor.already_knew += 1;
                false
            }),
            Message::Difference { stamps, both: wants_reply } => {
                self.resolve_difference(port, from, &stamps, wants_reply)
            }
            Message::Repair { entries } => {
                for entry in entries.iter() {
                    self.accept(port, config, *entry, Some(from), peers);
                }
            }
        }
    }

    /// Answers a pull request with the rumors that this site had at the start of the cycle.
    fn on_pull<P>(&mut self, port: &mut P, config: &GossipConfig, from: NodeId)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let (now, time_in_cycle) = (port.now(), config.time_in_cycle(port.now()));
        let predates_cycle = |(_, rumor): &(&u32, &Rumor)| now.since(rumor.since) > time_in_cycle;
        let keys: Vec<u32> = self.rumors.iter().filter(predates_cycle).map(|(key, _)| *key).collect();
        self.send_rumors(port, config, from, &keys);
    }

    /// Handles an anti-entropy digest: sends the entries that the peer lacks, and requests those missing here.
    fn resolve_difference<P>(&mut self, port: &mut P, from: NodeId, stamps: &[(u32, Timestamp)], wants_reply: bool)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let peer_stamps: SortedMap<u32, Timestamp> = stamps.iter().copied().collect();
        let is_newer = |entry: &&Entry| peer_stamps.get(&entry.key).is_none_or(|stamp| *stamp < entry.stamp);
        let entries = self.entries.values().filter(is_newer);
        let entries: Rc<[Entry]> =
            entries.map(|entry| Entry { hops: entry.hops.saturating_add(1), ..*entry }).collect();
        if !entries.is_empty() {
            port.send(from, Message::Repair { entries });
        }
        let is_missing =
            |(key, stamp): &(u32, Timestamp)| self.entries.get(key).is_none_or(|entry| entry.stamp < *stamp);
        if wants_reply && stamps.iter().any(is_missing) {
            port.send(from, self.digest(false));
        }
    }

    fn digest(&self, wants_reply: bool) -> Message {
        Message::Difference {
            stamps: self.entries.values().map(|entry| (entry.key, entry.stamp)).collect(),
            both: wants_reply,
        }
    }

    /// Handles a timer or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, config: &GossipConfig, timer: Timer, peers: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.discard_tombstones(port, config);
        match timer {
            Timer::Round => self.on_round(port, config, peers),
            Timer::Exchange => {
                let peer = random_peer(port, peers);
                if let Some(peer) = peer.filter(|_| config.exchange > Micros::ZERO) {
                    port.send(peer, self.digest(true));
                }
                if config.exchange > Micros::ZERO {
                    port.set(Timer::Exchange, config.exchange);
                }
            }
            Timer::Written(entry) => {
                self.pending_writes.retain(|stamp| *stamp != entry.stamp);
                self.accept(port, config, entry, None, peers);
            }
        }
    }

    fn on_round<P>(&mut self, port: &mut P, config: &GossipConfig, peers: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let keys: Vec<u32> = self.rumors.keys().copied().collect();
        if config.is_rumor_mongering() && config.feedback {
            self.lose_interest(keys.iter().copied(), |rumor| rumor.end_cycle(config, port.rng()));
        }
        let keys: Vec<u32> = self.rumors.keys().copied().collect();
        if !config.uses_pull() && (keys.is_empty() || config.spreading == SpreadMode::Flood) {
            return;
        }
        if let Some(peer) = random_peer(port, peers) {
            if config.spreading != SpreadMode::Pull {
                self.send_rumors(port, config, peer, &keys);
            }
            if config.uses_pull() {
                port.send(peer, Message::Question);
            }
        }
        // With a fast clock, the timer can fire just before the cycle boundary. Do not fire again at the boundary.
        let (round, time_in_cycle) = (config.round.0.max(1), config.time_in_cycle(port.now()).0);
        let delay = if time_in_cycle > round / 2 { 2 * round - time_in_cycle } else { round - time_in_cycle };
        port.set(Timer::Round, Micros(delay));
    }
}

/// Picks a random peer. Always consumes one random number.
fn random_peer<P: Port>(port: &mut P, peers: &[NodeId]) -> Option<NodeId> {
    let index = port.rng().below(peers.len() as u64) as usize;
    peers.get(index).copied()
}
