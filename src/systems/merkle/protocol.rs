//! Anti-entropy with Merkle trees, as in Dynamo (DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store",
//! SOSP 2007, section 4.7). Two replicas of a key range compare the roots of their [trees](super::tree) and descend
//! only where the hashes differ, until they reach the leaves whose keys they must exchange.
//!
//! ```text
//! initiator          peer
//!  │ Compare: root ──▶│
//!  │ ◀─ Compare: nodes│   the root differs, so the peer sends its two children
//!  │ Compare: … ─────▶│   the children of each differing node, one level per message
//!  │ ◀─ Compare: keys │   the keys and versions in the differing leaves
//!  │ Entries ────────▶│   the sender's newer entries, and the keys that it needs
//!  │ ◀──────── Entries│   the requested entries
//! ```
//!
//! The version with the newer timestamp wins. A delete leaves a timestamped tombstone, so that a stale replica cannot
//! resurrect the value. Tombstones expire, so a replica that is cut off for longer than their retention period does
//! resurrect the values deleted in the meantime.
//!
//! Simplifications: all replicas hold the same single key range, timestamps replace vector clocks, and the hashes are
//! 64 bits wide and not cryptographic.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::{Micros, NodeId, Port, Table, Time};
use crate::systems::gossip::protocol::{Database, Entry, Stamp, Told, Write};

use super::tree::Tree;

/// The size of the key space. Higher keys are ignored.
pub const MAX_KEYS: u32 = 65_536;
/// The size in bytes of a node's index and hash.
const HASH: u64 = 12;
/// The size in bytes of a key and its version.
const VERSION: u64 = 20;
/// The size in bytes of an entry: a key, a version and a 100-byte value.
const ENTRY: u64 = 120;
/// The size in bytes of a message header.
const HEAD: u64 = 32;

crate::choice! {
    /// The method by which two replicas find their differences.
    pub enum Compares {
        /// Replicas compare Merkle trees from the root down and skip equal subtrees.
        Tree = "tree",
        /// Replicas compare the version of every key.
        All = "all-keys",
    }
}

crate::choice! {
    /// The input to a leaf's hash.
    pub enum Hashes {
        /// A leaf hashes its keys and their versions.
        Versions = "versions",
        /// Injected bug: a leaf hashes only its keys, so comparisons miss overwritten values.
        Keys = "keys-only",
    }
}

crate::choice! {
    /// The point at which the Merkle tree is updated.
    pub enum Upkeep {
        /// Every write updates the Merkle tree.
        Always = "with-every-write",
        /// Injected bug: the tree is built at startup and writes do not update it.
        Start = "at-the-start",
    }
}

/// A replica's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// The number of keys in the range.
    pub keys: u32,
    /// The number of leaves in the tree.
    pub leaves: u32,
    /// The anti-entropy interval. Zero disables it.
    pub every: Micros,
    /// The interval at which the tree is rebuilt from the stored data. Zero disables it.
    pub scrub: Micros,
    /// Whether replicas compare trees or full key lists.
    pub compares: Compares,
    /// The inputs of a leaf's hash.
    pub hashes: Hashes,
    /// When the tree is updated.
    pub upkeep: Upkeep,
    /// The tombstone retention period. Zero means forever.
    pub keeps: Micros,
}

/// The cumulative cost of a comparison.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Spent {
    /// The total size of its messages.
    pub bytes: u64,
    /// The number of hashes compared.
    pub hashes: u32,
    /// The number of keys transferred.
    pub keys: u32,
}

/// The versions of all keys of a leaf.
pub type Versions = Rc<[(u32, Stamp)]>;

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Replicates a write or a delete.
    Store(Entry),
    /// Carries the sender's hashes, or its key versions for the leaves that differ.
    Compare {
        /// The initiator's sequence number for this comparison.
        round: u64,
        /// Tree nodes, each with its hash.
        nodes: Rc<[(u32, u64)]>,
        /// Leaves, each with the versions of its keys.
        leaves: Rc<[(u32, Versions)]>,
        /// The cost so far, including this message.
        spent: Spent,
    },
    /// Ends a comparison because all received hashes match.
    Same {
        round: u64,
        /// The total cost.
        spent: Spent,
    },
    /// Transfers the entries that are newer at the sender.
    Entries {
        round: u64,
        entries: Rc<[Entry]>,
        /// The keys that are newer at the receiver, which it should send back.
        wants: Rc<[u32]>,
        /// The cost so far.
        spent: Spent,
    },
}

impl Wire for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Store(_) => "Store",
            Message::Compare { .. } => "Compare",
            Message::Same { .. } => "Same",
            Message::Entries { .. } => "Entries",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Store(_) | Message::Entries { .. } => Form::Request,
            Message::Compare { .. } => Form::Reply,
            Message::Same { .. } => Form::Accept,
        }
    }
    fn bytes(&self) -> u32 {
        let bytes = match self {
            Message::Store(_) => HEAD + ENTRY,
            Message::Compare { nodes, leaves, .. } => HEAD + size(nodes, leaves),
            Message::Same { .. } => HEAD,
            Message::Entries { entries, wants, .. } => HEAD + entries.len() as u64 * ENTRY + wants.len() as u64 * 4,
        };
        bytes.min(u64::from(u32::MAX)) as u32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Store(entry) => vec![("", entry.to_string())],
            Message::Compare { nodes, leaves, .. } => {
                let mut fields = Vec::new();
                if !nodes.is_empty() {
                    let names: Vec<String> =
                        nodes.iter().take(8).map(|(node, hash)| format!("{node}={:04x}", hash >> 48)).collect();
                    let more = if nodes.len() > 8 { " …" } else { "" };
                    fields.push(("nodes", format!("{}{more}", names.join(" "))));
                }
                if !leaves.is_empty() {
                    let keys: usize = leaves.iter().map(|(_, versions)| versions.len()).sum();
                    fields.push(("leaves", tr!("{} with {keys} keys", leaves.len())));
                }
                fields
            }
            Message::Same { .. } => Vec::new(),
            Message::Entries { entries, wants, .. } => {
                let list = |keys: &mut dyn Iterator<Item = u32>| {
                    keys.take(8).map(|key| key.to_string()).collect::<Vec<_>>().join(" ")
                };
                let mut fields = Vec::new();
                if !entries.is_empty() {
                    fields.push(("of keys", list(&mut entries.iter().map(|entry| entry.key))));
                }
                if !wants.is_empty() {
                    fields.push(("wants", list(&mut wants.iter().copied())));
                }
                fields
            }
        }
    }
}

fn size(nodes: &[(u32, u64)], leaves: &[(u32, Versions)]) -> u64 {
    let versions: usize = leaves.iter().map(|(_, versions)| versions.len()).sum();
    nodes.len() as u64 * HASH + leaves.len() as u64 * 8 + versions as u64 * VERSION
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Starts a comparison with a random replica.
    Exchange,
    /// Rebuilds the tree.
    Scrub,
    /// A local write is durable.
    Written(Entry),
}

/// A result of a handler, for the host component to report.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// An event in the format of the gossip system.
    Told(Told),
    /// The entry for this key changed.
    Changed(u32),
    /// A comparison finished.
    Compared(Spent),
}

/// The protocol state of one replica.
#[derive(Clone, Debug)]
pub struct Replica {
    items: Table<u32, Entry>,
    pub(super) tree: Tree,
    /// The last timestamp that this replica assigned.
    last: Time,
    round: u64,
    events: Vec<Event>,
}

impl Hash for Replica {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.items, &self.tree, self.last, self.round).hash(state);
    }
}

impl Replica {
    /// Starts or restarts a replica from its disk.
    pub fn boot(disk: &Database, rules: &Rules) -> Replica {
        let items = disk.rows().clone();
        let mut events = Vec::new();
        if !items.is_empty() {
            events.push(Event::Told(Told::Found(items.values().copied().collect())));
        }
        events.extend(items.keys().map(|key| Event::Changed(*key)));
        let last = items.values().map(|entry| entry.stamp.at).max().unwrap_or(Time::ZERO);
        let mut replica = Replica { items, tree: Tree::new(rules.leaves), last, round: 0, events };
        replica.build(rules);
        replica
    }

    /// Takes the outputs produced since the last call.
    pub fn events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    /// Returns all entries, including tombstones, in key order.
    pub fn items(&self) -> impl Iterator<Item = &Entry> + Clone {
        self.items.values()
    }

    /// Returns the entry for `key`, which may be a tombstone.
    pub fn item(&self, key: u32) -> Option<&Entry> {
        self.items.get(&key)
    }

    /// Returns the tree's root hash.
    pub fn root(&self) -> u64 {
        self.tree.node(1)
    }

    /// Returns the size in bytes of a message that lists the version of every key.
    pub fn whole(&self) -> u64 {
        HEAD + self.items.len() as u64 * VERSION
    }

    fn within(&self, leaf: u32, rules: &Rules) -> impl Iterator<Item = &Entry> + Clone {
        let keys = rules.keys;
        // Each leaf covers a contiguous range of keys.
        let from = self.items.values_after(move |key| self.tree.leaf_of(*key, keys) < leaf);
        from.take_while(move |entry| self.tree.leaf_of(entry.key, keys) == leaf)
    }

    fn rehash(&mut self, leaf: u32, rules: &Rules) {
        let content: Vec<_> = self
            .within(leaf, rules)
            .map(|entry| (entry.key, (rules.hashes == Hashes::Versions).then_some((entry.stamp, entry.value))))
            .collect();
        self.tree.set(leaf, content);
    }

    fn build(&mut self, rules: &Rules) {
        self.tree = Tree::new(rules.leaves);
        for leaf in 0..self.tree.leaves() {
            self.rehash(leaf, rules);
        }
    }

    fn touched(&mut self, key: u32, rules: &Rules) {
        if rules.upkeep == Upkeep::Always {
            self.rehash(self.tree.leaf_of(key, rules.keys), rules);
        }
        self.events.push(Event::Changed(key));
    }

    /// Writes `value` to `key`, or deletes the key if `value` is `None`.
    pub fn publish<P>(&mut self, port: &mut P, key: u32, value: Option<u32>)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let old = self.items.get(&key);
        if value.is_none() && old.is_none_or(|old| old.value.is_none()) {
            return;
        }
        // The timestamp must exceed the replaced entry's and all earlier local ones, regardless of the clock.
        let after = old.map_or(Time::ZERO, |old| old.stamp.at).max(self.last);
        self.last = port.now().max(Time(after.0 + 1));
        let entry = Entry { key, stamp: Stamp { at: self.last, by: port.id() }, value, hops: 0 };
        port.persist(Write::Entry(entry), Some(Timer::Written(entry)));
    }

    /// Simulates bit rot by dropping `key` without updating the tree. Returns whether the key existed.
    pub fn rot<P: Port<Write = Write>>(&mut self, port: &mut P, key: u32) -> bool {
        let gone = self.items.remove(&key).is_some();
        if gone {
            port.persist(Write::Gone(key), None);
            self.events.push(Event::Changed(key));
        }
        gone
    }

    pub fn on_message<P>(&mut self, port: &mut P, rules: &Rules, from: NodeId, message: &Message)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match message {
            Message::Store(entry) => self.take(port, rules, *entry, from),
            Message::Compare { round, nodes, leaves, spent } => {
                let mut spent = *spent;
                if leaves.is_empty() {
                    self.descend(port, rules, from, *round, nodes, &mut spent);
                } else {
                    self.exchange(port, rules, from, *round, leaves, &mut spent);
                }
            }
            Message::Same { spent, .. } => self.events.push(Event::Compared(*spent)),
            Message::Entries { round, entries, wants, spent } => {
                entries.iter().for_each(|entry| self.take(port, rules, *entry, from));
                if wants.is_empty() {
                    return self.events.push(Event::Compared(*spent));
                }
                let entries: Rc<[Entry]> = wants.iter().filter_map(|key| self.items.get(key).copied()).collect();
                let mut spent = *spent;
                spent.bytes += HEAD + entries.len() as u64 * ENTRY;
                spent.keys += entries.len() as u32;
                port.send(from, Message::Entries { round: *round, entries, wants: Rc::from([]), spent });
            }
        }
    }

    /// Replies with the children of each differing node, or with the key versions of each differing leaf.
    fn descend<P>(&self, port: &mut P, rules: &Rules, from: NodeId, round: u64, nodes: &[(u32, u64)], spent: &mut Spent)
    where
        P: Port<Message = Message>,
    {
        spent.hashes += nodes.len() as u32;
        let (mut below, mut leaves) = (Vec::new(), Vec::new());
        for (node, _) in nodes.iter().filter(|(node, hash)| self.tree.node(*node) != *hash) {
            match self.tree.leaf(*node) {
                Some(leaf) => leaves.push((leaf, self.versions(leaf, rules))),
                None if *node < self.tree.leaves() => {
                    below.extend([2 * node, 2 * node + 1].map(|node| (node, self.tree.node(node))));
                }
                None => {}
            }
        }
        spent.bytes += HEAD + size(&below, &leaves);
        let message = match below.is_empty() && leaves.is_empty() {
            true => Message::Same { round, spent: *spent },
            false => Message::Compare { round, nodes: below.into(), leaves: leaves.into(), spent: *spent },
        };
        port.send(from, message);
    }

    fn versions(&self, leaf: u32, rules: &Rules) -> Versions {
        self.within(leaf, rules).map(|entry| (entry.key, entry.stamp)).collect()
    }

    /// Sends the entries that are newer here and requests those that are newer at the peer.
    fn exchange<P>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        from: NodeId,
        round: u64,
        leaves: &[(u32, Versions)],
        spent: &mut Spent,
    ) where
        P: Port<Message = Message>,
    {
        let (mut entries, mut wants) = (Vec::new(), Vec::new());
        for (leaf, theirs) in leaves {
            for entry in self.within(*leaf, rules) {
                let other = theirs.iter().find(|(key, _)| *key == entry.key).map(|(_, stamp)| *stamp);
                if other.is_none_or(|other| other < entry.stamp) {
                    entries.push(*entry);
                }
            }
            let newer = |(key, stamp): &&(u32, Stamp)| self.items.get(key).is_none_or(|own| own.stamp < *stamp);
            wants.extend(theirs.iter().filter(newer).map(|(key, _)| *key));
        }
        spent.bytes += HEAD + entries.len() as u64 * ENTRY + wants.len() as u64 * 4;
        spent.keys += entries.len() as u32;
        port.send(from, Message::Entries { round, entries: entries.into(), wants: wants.into(), spent: *spent });
    }

    /// Stores `entry` if it is newer than the local one.
    fn take<P>(&mut self, port: &mut P, rules: &Rules, entry: Entry, from: NodeId)
    where
        P: Port<Write = Write>,
    {
        let old = self.items.get(&entry.key).map(|old| old.stamp);
        // Do not store an expired tombstone for an absent key, or discarded tombstones would keep circulating.
        if old >= Some(entry.stamp) || old.is_none() && expired(&entry, port.now(), rules) || entry.key >= MAX_KEYS {
            return;
        }
        self.items.insert(entry.key, entry);
        port.persist(Write::Entry(entry), None);
        self.events.push(Event::Told(Told::Learnt { entry, from }));
        self.touched(entry.key, rules);
    }

    fn discard<P: Port<Write = Write>>(&mut self, port: &mut P, rules: &Rules) {
        let now = port.now();
        let old: Vec<u32> =
            self.items.values().filter(|entry| expired(entry, now, rules)).map(|entry| entry.key).collect();
        for key in old {
            self.items.remove(&key);
            port.persist(Write::Gone(key), None);
            self.events.push(Event::Told(Told::Discarded { key }));
            self.touched(key, rules);
        }
    }

    /// Schedules the enabled periodic timers and cancels the disabled ones.
    pub fn wake<P: Port<Timer = Timer>>(&self, port: &mut P, rules: &Rules) {
        for (timer, every) in [(Timer::Exchange, rules.every), (Timer::Scrub, rules.scrub)] {
            if every.0 > 0 {
                // Stagger the replicas' timers.
                let phase = port.rng().below(every.0);
                port.set(timer, Micros(phase));
            } else {
                port.cancel(&timer);
            }
        }
    }

    /// Handles an expired timer. `others` are the other replicas.
    pub fn on_timer<P>(&mut self, port: &mut P, rules: &Rules, timer: Timer, others: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match timer {
            Timer::Exchange => {
                self.discard(port, rules);
                let index = port.rng().below(others.len().max(1) as u64) as usize;
                if let Some(other) = others.get(index) {
                    self.compare(port, rules, *other);
                }
                if rules.every.0 > 0 {
                    port.set(Timer::Exchange, rules.every);
                }
            }
            Timer::Scrub => {
                if rules.upkeep == Upkeep::Always {
                    self.build(rules);
                }
                if rules.scrub.0 > 0 {
                    port.set(Timer::Scrub, rules.scrub);
                }
            }
            Timer::Written(entry) => {
                // Drop the write if a newer entry arrived while it was in flight to the disk.
                if self.items.get(&entry.key).is_some_and(|old| old.stamp > entry.stamp) {
                    return;
                }
                self.items.insert(entry.key, entry);
                self.events.push(Event::Told(Told::Published(entry)));
                self.touched(entry.key, rules);
                for other in others {
                    port.send(*other, Message::Store(entry));
                }
            }
        }
    }

    fn compare<P: Port<Message = Message>>(&mut self, port: &mut P, rules: &Rules, other: NodeId) {
        self.round += 1;
        let (mut nodes, mut leaves) = (Vec::new(), Vec::new());
        match rules.compares {
            Compares::Tree => nodes.push((1, self.root())),
            Compares::All => {
                leaves.extend((0..self.tree.leaves()).map(|leaf| (leaf, self.versions(leaf, rules))));
            }
        }
        let spent = Spent { bytes: HEAD + size(&nodes, &leaves), ..Spent::default() };
        port.send(other, Message::Compare { round: self.round, nodes: nodes.into(), leaves: leaves.into(), spent });
    }
}

fn expired(entry: &Entry, now: Time, rules: &Rules) -> bool {
    entry.value.is_none() && rules.keeps.0 > 0 && now.since(entry.stamp.at) > rules.keeps
}

#[cfg(test)]
mod tests;
