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

mod wire;

#[cfg(test)]
mod tests;

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::sim::{Disk, Micros, NodeId, Port, Stream, Table, Time};

pub use wire::{Entry, Message, Stamp, Told};

/// Maximum number of items per site. Further ones are ignored.
pub const MAX_ITEMS: usize = 1_024;
/// Maximum number of pending writes that a site tracks to keep timestamps unique. Beyond it, the oldest is dropped and
/// its timestamp may be reused.
pub const MAX_WRITING: usize = 64;

crate::choice! {
    /// The method of spreading updates.
    pub enum Spreading {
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
    pub enum Stop {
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
    pub enum Deletion {
        /// A tombstone (death certificate) replaces the item and spreads like any other update.
        Certificate = "certificate",
        /// Injected bug: the peer erases the item without a tombstone, so another replica can restore it.
        Nothing = "nothing",
    }
}

crate::choice! {
    /// The source of a received update's timestamp.
    pub enum Stamping {
        /// An update keeps the timestamp assigned by the peer that published it.
        Origin = "origin",
        /// Injected bug: each receiver assigns a new timestamp, so an old update can overwrite a newer one.
        Receiver = "receiver",
    }
}

crate::choice! {
    /// The storage for a peer's items.
    pub enum Keeping {
        /// Items are written to disk and survive a crash.
        Disk = "disk",
        /// Injected bug: items are kept only in memory, so a crash loses them.
        Memory = "memory",
    }
}

/// The variant of the epidemic, and its parameters.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// How updates spread.
    pub spreading: Spreading,
    /// The length of a cycle.
    pub round: Micros,
    /// The start time of any one cycle, which sets the phase of all.
    pub start: Time,
    /// When a site stops spreading a rumor.
    pub stop: Stop,
    /// The parameter of `stop`: after k unnecessary contacts (counter), or with probability 1/k each time (coin).
    pub k: u32,
    /// If true, a contact is unnecessary only if the recipient already had the update. If false (blind), all are.
    pub feedback: bool,
    /// The anti-entropy interval. Zero disables anti-entropy.
    pub exchange: Micros,
    /// Whether a deletion leaves a tombstone.
    pub deletion: Deletion,
    /// How long tombstones are kept. Zero means forever.
    pub keeps: Micros,
    /// Whether an entry keeps its original timestamp or gets the receiver's.
    pub stamping: Stamping,
    /// Whether entries are stored on disk or only in memory.
    pub keeping: Keeping,
}

impl Rules {
    fn pulls(&self) -> bool {
        matches!(self.spreading, Spreading::Pull | Spreading::PushPull)
    }
    fn mongers(&self) -> bool {
        self.stop != Stop::Never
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
pub struct Database(Rc<Table<u32, Entry>>);

impl Database {
    /// Returns the entries by key.
    pub fn rows(&self) -> &Table<u32, Entry> {
        &self.0
    }
}

impl Disk for Database {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        let rows = Rc::make_mut(&mut self.0);
        match write {
            // A local update may reach the disk before an older one that was received in the meantime.
            Write::Entry(entry) if rows.get(&entry.key).is_some_and(|old| old.stamp > entry.stamp) => {}
            Write::Entry(entry) => rows.insert(entry.key, entry),
            Write::Gone(key) => {
                rows.remove(&key);
            }
        }
    }
}

/// The state of an update that a site is spreading.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Rumour {
    /// When the site became infective.
    since: Time,
    vain: u32,
    /// The number of recipients in this cycle. `knew` counts those that already had the update.
    contacts: u32,
    knew: u32,
}

impl Rumour {
    fn new(since: Time) -> Rumour {
        Rumour { since, vain: 0, contacts: 0, knew: 0 }
    }

    /// Counts an unnecessary contact and returns whether the site loses interest.
    fn count_unnecessary(&mut self, rules: &Rules, rng: &mut Stream) -> bool {
        self.vain += 1;
        match rules.stop {
            Stop::Never => false,
            Stop::Counter => self.vain >= rules.k,
            Stop::Coin => rng.below(u64::from(rules.k)) == 0,
        }
    }

    /// Ends a cycle and returns whether the site loses interest. If any recipient needed the update, the counter is
    /// reset. If none did, the whole cycle counts as one unnecessary contact.
    ///
    /// The paper states this rule for pull. We also count consecutive contacts for push, because only that reproduces
    /// its table 1.
    fn cycle(&mut self, rules: &Rules, rng: &mut Stream) -> bool {
        let (contacts, knew) = (std::mem::take(&mut self.contacts), std::mem::take(&mut self.knew));
        if contacts > knew {
            self.vain = 0;
        }
        contacts > 0 && knew >= contacts && self.count_unnecessary(rules, rng)
    }
}

/// A site and its replica of the database.
#[derive(Clone, Debug)]
pub struct Site {
    items: Table<u32, Entry>,
    /// Timestamps of local updates that are not yet on disk.
    writing: Vec<Stamp>,
    /// The infective list.
    rumours: Table<u32, Rumour>,
    told: Vec<Told>,
    /// The number of updates sent in rumors.
    pub sent: u64,
}

impl Hash for Site {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.items, &self.rumours, &self.told, self.sent).hash(state);
        // Almost always empty.
        if !self.writing.is_empty() {
            self.writing.hash(state);
        }
    }
}

impl Site {
    /// Restores a site from disk. It does not resume spreading the rumors that it had before the crash.
    pub fn new(disk: &Database) -> Site {
        let items = (*disk.0).clone();
        let mut told = Vec::new();
        if !items.is_empty() {
            told.push(Told::Found(items.values().copied().collect()));
        }
        Site { items, writing: Vec::new(), rumours: Table::new(), told, sent: 0 }
    }

    /// Returns all entries in ascending key order.
    pub fn items(&self) -> impl Iterator<Item = &Entry> + Clone {
        self.items.values()
    }
    /// Returns the entry for a key.
    pub fn item(&self, key: u32) -> Option<&Entry> {
        self.items.get(&key)
    }
    /// Returns whether the site is spreading its entry for a key.
    pub fn infective(&self, key: u32) -> bool {
        self.rumours.contains_key(&key)
    }
    /// Drains the events since the last call.
    pub fn told(&mut self) -> Vec<Told> {
        std::mem::take(&mut self.told)
    }

    /// Starts the timers that `rules` requires. `round` and `exchange` indicate which are already running.
    pub fn wake<P>(&self, port: &mut P, rules: &Rules, round: bool, exchange: bool)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if !round && (rules.pulls() || rules.spreading == Spreading::Push && !self.rumours.is_empty()) {
            self.next_round(port, rules);
        }
        if !exchange && rules.exchange > Micros::ZERO {
            // A random phase keeps sites from all running anti-entropy at once.
            let phase = port.rng().below(rules.exchange.0);
            port.set(Timer::Exchange, Micros(phase));
        }
    }

    fn next_round<P: Port<Timer = Timer>>(&self, port: &mut P, rules: &Rules) {
        let (round, time_in_cycle) = (rules.round.0.max(1), rules.time_in_cycle(port.now()).0);
        port.set(Timer::Round, Micros(round - time_in_cycle));
    }

    /// Writes a value, or deletes the key if `value` is `None`. The update spreads once it is stored.
    pub fn publish<P>(&mut self, port: &mut P, rules: &Rules, key: u32, value: Option<u32>, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let old = self.items.get(&key).map(|entry| entry.stamp);
        if value.is_none() && (old.is_none() || rules.deletion == Deletion::Nothing) {
            return self.forget(port, rules, key);
        }
        // Even with a slow clock, the new entry must be newer than the one that it replaces.
        let at = old.map_or(port.now(), |old| port.now().max(Time(old.at.0 + 1)));
        let entry = Entry { key, stamp: self.unused(Stamp { at, by: port.id() }), value, hops: 0 };
        match rules.keeping {
            Keeping::Disk => {
                if self.writing.len() >= MAX_WRITING {
                    self.writing.remove(0);
                }
                self.writing.push(entry.stamp);
                port.persist(Write::Entry(entry), Some(Timer::Written(entry)));
            }
            Keeping::Memory => self.on_timer(port, rules, Timer::Written(entry), wired),
        }
    }

    /// Returns the first timestamp from `stamp` on that no stored or pending entry uses. The paper's `Now` is globally
    /// unique, but here a site can publish twice in one microsecond, such as when it catches up after a pause.
    fn unused(&self, mut stamp: Stamp) -> Stamp {
        let used = |stamp: &Stamp| self.writing.contains(stamp) || self.items.values().any(|item| item.stamp == *stamp);
        while used(&stamp) {
            stamp.at += Micros(1);
        }
        stamp
    }

    /// Removes a key without leaving a tombstone.
    fn forget<P: Port<Write = Write>>(&mut self, port: &mut P, rules: &Rules, key: u32) {
        if self.items.remove(&key).is_some() && rules.keeping == Keeping::Disk {
            port.persist(Write::Gone(key), None);
        }
        self.rumours.remove(&key);
    }

    fn discard<P: Port<Write = Write>>(&mut self, port: &mut P, rules: &Rules) {
        if rules.keeps == Micros::ZERO {
            return;
        }
        let now = port.now();
        let over = |entry: &&Entry| entry.value.is_none() && entry.stamp.at + rules.keeps <= now;
        let keys: Vec<u32> = self.items.values().filter(over).map(|entry| entry.key).collect();
        for key in keys {
            self.forget(port, rules, key);
            self.told.push(Told::Discarded { key });
        }
    }

    /// Stores an entry and starts spreading it, if it is newer than the local one. Returns whether it was.
    fn accept<P>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        mut entry: Entry,
        from: Option<NodeId>,
        wired: &[NodeId],
    ) -> bool
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let old = self.items.get(&entry.key);
        if old.is_some_and(|old| old.stamp >= entry.stamp) || old.is_none() && self.items.len() >= MAX_ITEMS {
            return false;
        }
        if let (Stamping::Receiver, Some(_)) = (rules.stamping, from) {
            entry.stamp = Stamp { at: port.now(), by: port.id() };
        }
        self.items.insert(entry.key, entry);
        match from {
            None => self.told.push(Told::Published(entry)),
            Some(from) => {
                // If a crash loses this write, anti-entropy restores the entry.
                if rules.keeping == Keeping::Disk {
                    port.persist(Write::Entry(entry), None);
                }
                self.told.push(Told::Learnt { entry, from });
            }
        }
        if rules.spreading == Spreading::Flood {
            let entries: Rc<[Entry]> = Rc::from([Entry { hops: entry.hops.saturating_add(1), ..entry }]);
            for peer in wired.iter().filter(|peer| Some(**peer) != from) {
                self.sent += 1;
                port.send(*peer, Message::Rumour { entries: entries.clone() });
            }
            return true;
        }
        if self.rumours.is_empty() && rules.spreading == Spreading::Push {
            self.next_round(port, rules);
        }
        self.rumours.insert(entry.key, Rumour::new(port.now()));
        true
    }

    /// Stops spreading those of `keys` for which `vain` returns true.
    fn lose_interest(&mut self, keys: impl Iterator<Item = u32>, mut vain: impl FnMut(&mut Rumour) -> bool) {
        for key in keys {
            if self.rumours.get_mut(&key).is_some_and(&mut vain) {
                self.rumours.remove(&key);
                self.told.push(Told::Removed { key });
            }
        }
    }

    /// Sends the rumors for `keys`. Without feedback, every contact counts as unnecessary.
    fn send_rumors<P>(&mut self, port: &mut P, rules: &Rules, to: NodeId, keys: &[u32])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let entries = keys.iter().filter_map(|key| self.items.get(key));
        let entries: Rc<[Entry]> =
            entries.map(|entry| Entry { hops: entry.hops.saturating_add(1), ..*entry }).collect();
        if entries.is_empty() {
            return;
        }
        self.sent += entries.len() as u64;
        port.send(to, Message::Rumour { entries });
        self.lose_interest(keys.iter().copied(), |rumour| {
            rumour.contacts += 1;
            rules.mongers() && !rules.feedback && rumour.count_unnecessary(rules, port.rng())
        });
    }

    /// Handles a message from another site.
    pub fn on_message<P>(&mut self, port: &mut P, rules: &Rules, from: NodeId, message: Message, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.discard(port, rules);
        match message {
            Message::Rumour { entries } => {
                let (now, time_in_cycle) = (port.now(), rules.time_in_cycle(port.now()));
                let mut keys = Vec::new();
                for entry in entries.iter() {
                    let news = self.accept(port, rules, *entry, Some(from), wired);
                    // If two sites send the same new update in one cycle, neither contact was unnecessary.
                    if !news
                        && self.rumours.get(&entry.key).is_none_or(|rumour| now.since(rumour.since) > time_in_cycle)
                    {
                        keys.push(entry.key);
                    }
                }
                if rules.mongers() && rules.feedback && !keys.is_empty() {
                    port.send(from, Message::Known { keys: keys.into() });
                }
            }
            Message::Question => self.answer(port, rules, from),
            Message::Known { keys } => self.lose_interest(keys.iter().copied(), |rumour| {
                rumour.knew += 1;
                false
            }),
            Message::Difference { stamps, both } => self.compare(port, from, &stamps, both),
            Message::Repair { entries } => {
                for entry in entries.iter() {
                    self.accept(port, rules, *entry, Some(from), wired);
                }
            }
        }
    }

    /// Answers a pull request with the rumors that this site had at the start of the cycle.
    fn answer<P>(&mut self, port: &mut P, rules: &Rules, from: NodeId)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let (now, time_in_cycle) = (port.now(), rules.time_in_cycle(port.now()));
        let old = |(_, rumour): &(&u32, &Rumour)| now.since(rumour.since) > time_in_cycle;
        let keys: Vec<u32> = self.rumours.iter().filter(old).map(|(key, _)| *key).collect();
        self.send_rumors(port, rules, from, &keys);
    }

    /// Handles an anti-entropy digest: sends the entries that the peer lacks, and requests those missing here.
    fn compare<P>(&mut self, port: &mut P, from: NodeId, stamps: &[(u32, Stamp)], both: bool)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let theirs: Table<u32, Stamp> = stamps.iter().copied().collect();
        let newer = |entry: &&Entry| theirs.get(&entry.key).is_none_or(|stamp| *stamp < entry.stamp);
        let entries = self.items.values().filter(newer);
        let entries: Rc<[Entry]> =
            entries.map(|entry| Entry { hops: entry.hops.saturating_add(1), ..*entry }).collect();
        if !entries.is_empty() {
            port.send(from, Message::Repair { entries });
        }
        let lacks = |(key, stamp): &(u32, Stamp)| self.items.get(key).is_none_or(|entry| entry.stamp < *stamp);
        if both && stamps.iter().any(lacks) {
            port.send(from, self.difference(false));
        }
    }

    fn difference(&self, both: bool) -> Message {
        Message::Difference { stamps: self.items.values().map(|entry| (entry.key, entry.stamp)).collect(), both }
    }

    /// Handles a timer or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, rules: &Rules, timer: Timer, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.discard(port, rules);
        match timer {
            Timer::Round => self.on_round(port, rules, wired),
            Timer::Exchange => {
                let chosen = random_peer(port, wired);
                if let Some(peer) = chosen.filter(|_| rules.exchange > Micros::ZERO) {
                    port.send(peer, self.difference(true));
                }
                if rules.exchange > Micros::ZERO {
                    port.set(Timer::Exchange, rules.exchange);
                }
            }
            Timer::Written(entry) => {
                self.writing.retain(|stamp| *stamp != entry.stamp);
                self.accept(port, rules, entry, None, wired);
            }
        }
    }

    fn on_round<P>(&mut self, port: &mut P, rules: &Rules, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let keys: Vec<u32> = self.rumours.keys().copied().collect();
        if rules.mongers() && rules.feedback {
            self.lose_interest(keys.iter().copied(), |rumour| rumour.cycle(rules, port.rng()));
        }
        let keys: Vec<u32> = self.rumours.keys().copied().collect();
        if !rules.pulls() && (keys.is_empty() || rules.spreading == Spreading::Flood) {
            return;
        }
        if let Some(peer) = random_peer(port, wired) {
            if rules.spreading != Spreading::Pull {
                self.send_rumors(port, rules, peer, &keys);
            }
            if rules.pulls() {
                port.send(peer, Message::Question);
            }
        }
        // With a fast clock, the timer can fire just before the cycle boundary. Do not fire again at the boundary.
        let (round, time_in_cycle) = (rules.round.0.max(1), rules.time_in_cycle(port.now()).0);
        let left = if time_in_cycle > round / 2 { 2 * round - time_in_cycle } else { round - time_in_cycle };
        port.set(Timer::Round, Micros(left));
    }
}

/// Picks a random peer. Always consumes one random number.
fn random_peer<P: Port>(port: &mut P, wired: &[NodeId]) -> Option<NodeId> {
    let chosen = port.rng().below(wired.len() as u64) as usize;
    wired.get(chosen).copied()
}
