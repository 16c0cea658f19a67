//! Quorum replication. A key is stored on N nodes of a hash ring, a write waits for W of them, and a read waits for R
//! (Gifford, "Weighted Voting for Replicated Data", SOSP 1979; DeCandia et al., "Dynamo", SOSP 2007).
//!
//! ```text
//! client     coordinator      three replicas of the key
//!   │ Write ────▶│ Put ───────▶ │ disk ─┐ │ disk ─┐ │ …
//!   │            │ ◀── Stored ──┴───────┘ │       │
//!   │ ◀── Done ──│ ◀── Stored ────────────┴───────┘   W of N are enough
//! ```
//!
//! With R + W > N, every read quorum overlaps the quorum of every completed write. That makes the store regular but not
//! linearizable: of two reads during one write, the first may see it and the second may not. The store is linearizable
//! if a read writes its result back before replying (Attiya, Bar-Noy and Dolev, JACM 1995) and each writer first
//! queries the highest version number (Lynch and Shvartsman, FTCS 1997). Dynamo's availability features are options:
//! clock timestamps, version vectors with siblings, sloppy quorums, hinted handoff, read repair and anti-entropy.
//!
//! Simplifications: every node knows the ring's membership, which Dynamo gossips. Anti-entropy compares key by key,
//! which Dynamo's Merkle trees only make cheaper. Clients carry no read context, so a write with version vectors reads
//! first and supersedes every version that it finds.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::kv::{self, Op};
use crate::common::ring::Ring;
use crate::sim::{Digest, Disk, Micros, NodeId, Port, Table};

mod coordinator;
mod store;
mod wire;

#[cfg(test)]
mod tests;

pub use store::{Stamp, Store, Version, Write};
pub use wire::Message;

use coordinator::Open;
#[cfg(test)]
use store::merge;

/// The maximum number of keys on a node. Writes to further keys are not acknowledged.
pub const MAX_KEYS: usize = 65_536;
/// The maximum number of concurrent versions (siblings) of a key. Beyond it, the oldest is dropped.
pub const MAX_SIBLINGS: usize = 16;
/// The maximum number of hints on a node. Further hints are dropped; no checked property depends on them.
pub const MAX_HINTS: usize = 65_536;
/// The maximum number of operations that a node coordinates at once. Further ones are rejected.
pub const MAX_OPEN: usize = 1_024;
/// The maximum number of clients whose last request is remembered. Duplicates from further clients go undetected.
pub const MAX_CLIENTS: usize = 4_096;
/// The maximum number of hints handed off per repair interval.
const MAX_HANDOFFS: usize = 64;
/// The maximum number of keys compared per repair interval.
const SUMMARY: usize = 1_024;
/// The range of operation IDs reserved for each incarnation, larger than any incarnation can use.
const IDS_PER_INCARNATION: u64 = 1 << 32;

crate::choice! {
    /// The method that determines which of two values is newer.
    pub enum Versions {
        /// The highest timestamp from a coordinator's clock wins, so clock skew can discard acknowledged writes.
        Clock = "clock",
        /// A write first reads a quorum, then uses a version number above the highest that it found.
        Number = "number",
        /// Version vectors detect concurrent writes, which are kept as siblings.
        Vector = "vector",
    }
}

crate::choice! {
    /// The mechanisms that update stale replicas.
    pub enum Repair {
        /// Both read repair and anti-entropy update stale replicas.
        Both = "both",
        /// A read updates the stale replicas that it finds.
        Reads = "reads",
        /// Pairs of nodes periodically compare their keys and exchange newer values.
        Exchange = "exchange",
        /// Neither read repair nor anti-entropy runs, so replicas may never converge.
        None = "none",
    }
}

/// A node's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// The number of replicas per key.
    pub n: usize,
    /// The read quorum size.
    pub r: usize,
    /// The write quorum size.
    pub w: usize,
    /// How the versions of a key are ordered.
    pub versions: Versions,
    /// Whether a read writes its result back before replying.
    pub read_back: bool,
    /// Whether nodes further along the ring replace suspected replicas and count toward the quorum.
    pub sloppy: bool,
    /// Whether a write that a replica missed is stored for it as a hint.
    pub handoff: bool,
    /// How stale replicas catch up.
    pub repair: Repair,
    /// The number of ring positions per node.
    pub virtual_nodes: u32,
    /// The request timeout. A replica that has not replied after half of it is suspected.
    pub timeout: Micros,
}

/// The acknowledgment to send once a write is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Then {
    /// Sends no acknowledgment.
    Nobody,
    /// Sends `Stored` to the operation's coordinator, which may be this node.
    Stored {
        id: u64,
        to: NodeId,
    },
    /// Sends `HandedOff` to the node that holds the hint.
    HandedOff {
        to: NodeId,
        /// The digest of the versions handed off.
        mark: u64,
    },
}

/// A node's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The incarnation number is durable.
    Ready,
    /// The replica timeout of an operation. Replicas that have not replied become suspected.
    Patience(u64),
    /// The request timeout of an operation.
    Overdue(u64),
    /// A write is durable.
    Written(Write, Then),
    /// The repair interval: pings suspected nodes, hands off hints and runs anti-entropy.
    Beat,
}

/// The outputs of a handler, for the host to deliver.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    /// Replies to clients.
    pub answers: Vec<(NodeId, kv::Message)>,
    /// Keys whose durable versions changed.
    pub kept: Vec<u32>,
    /// Newly suspected nodes.
    pub suspected: Vec<NodeId>,
    /// The number of concurrent versions that a read found, minus one.
    pub siblings: u64,
    /// The number of replicas updated by read repair.
    pub repaired: u64,
    /// The number of hints handed off.
    pub handed: u64,
}

/// The protocol state of one node, as both replica and coordinator.
#[derive(Clone, Debug, Hash)]
pub struct Node {
    /// The state on disk.
    settled: Store,
    /// The state including writes in flight to the disk.
    next: Store,
    /// The last operation ID, unique across incarnations.
    number: u64,
    ready: bool,
    /// Each client's last request number, for deduplication.
    asked: Table<NodeId, u64>,
    /// The highest version number that this node has assigned.
    last_stamp: u64,
    pub(super) open: Table<u64, Open>,
    suspected: Table<NodeId, ()>,
    /// Acknowledgments that wait for an equivalent write already in flight to the disk.
    awaited: Vec<(Write, Then)>,
    /// The key at which the next anti-entropy round starts.
    cursor: u32,
    members: Rc<[NodeId]>,
    places: u32,
    pub(super) ring: Ring,
}

impl Node {
    /// Starts or restarts a node from its disk.
    pub fn boot<P>(port: &mut P, disk: &Store) -> Node
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        // The node coordinates nothing until its incarnation number is durable.
        let life = disk.life + 1;
        port.persist(Write::Life(life), Some(Timer::Ready));
        Node {
            settled: disk.clone(),
            next: disk.clone(),
            number: life * IDS_PER_INCARNATION,
            ready: false,
            asked: Table::new(),
            last_stamp: 0,
            open: Table::new(),
            suspected: Table::new(),
            awaited: Vec::new(),
            cursor: 0,
            members: Rc::from([]),
            places: 0,
            ring: Ring::default(),
        }
    }

    /// Sets the ring's members, which must be in ascending order.
    pub fn join(&mut self, members: &[NodeId], rules: &Rules) {
        if self.members[..] != *members || self.places != rules.virtual_nodes {
            (self.members, self.places) = (Rc::from(members), rules.virtual_nodes);
            self.ring = Ring::new(members, rules.virtual_nodes);
        }
    }

    /// Returns the durable state.
    pub fn store(&self) -> &Store {
        &self.settled
    }
    /// Returns the nodes suspected of having failed.
    pub fn suspected(&self) -> impl Iterator<Item = &NodeId> {
        self.suspected.keys()
    }
    /// Returns the number of operations that this node is coordinating.
    pub fn open(&self) -> usize {
        self.open.len()
    }
    /// Returns the N replicas of `key`, in ring order.
    pub fn homes(&self, key: u32, rules: &Rules) -> Vec<NodeId> {
        self.ring.preference(u64::from(key), rules.n)
    }
    /// Returns a digest of the durable versions of `key`.
    pub fn mark(&self, key: u32) -> u64 {
        mark(self.settled.get(key))
    }

    /// Handles a client request.
    pub fn ask<P>(&mut self, port: &mut P, from: NodeId, number: u64, key: u32, op: Op, rules: &Rules) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        if self.asked.get(&from).is_some_and(|last| *last >= number) {
            return outcome;
        }
        if self.asked.len() < MAX_CLIENTS || self.asked.contains_key(&from) {
            self.asked.insert(from, number);
        }
        // A read-modify-write needs consensus on an order, which quorums do not provide.
        let cannot = matches!(op, Op::Cas(..) | Op::Add(_));
        if cannot || !self.ready || self.open.len() >= MAX_OPEN {
            outcome.answers.push((from, kv::Message::Unable { number, perhaps: false }));
            return outcome;
        }
        self.begin(port, Open::new(from, number, key, op), rules, &mut outcome);
        outcome
    }

    /// Handles a message from another node.
    pub fn on_message<P>(&mut self, port: &mut P, from: NodeId, message: Message, rules: &Rules) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        if self.suspected.remove(&from).is_some() {
            port.note(tr!("no longer suspects {from}"));
        }
        match message {
            Message::Put { id, key, versions, hint } => {
                let then = if id > 0 { Then::Stored { id, to: from } } else { Then::Nobody };
                self.put(port, key, versions, hint, then);
            }
            Message::Stored { id, .. } => self.stored(port, from, id, rules, &mut outcome),
            Message::Get { id, key } => {
                let versions = self.settled.all(key);
                port.send(from, Message::Versions { id, key, versions });
            }
            Message::Versions { id, versions, .. } => self.found(port, from, id, versions, rules, &mut outcome),
            Message::Handoff { key, versions } => {
                let mark = mark(&versions);
                self.put(port, key, versions, None, Then::HandedOff { to: from, mark });
            }
            Message::HandedOff { key, mark } => {
                let write = Write::Unhint { to: from, key, mark };
                if !self.next.has(&write) {
                    outcome.handed += 1;
                    self.write(port, write, Then::Nobody);
                }
            }
            Message::Summary { first, last, entries } => self.compare(port, from, (first, last), &entries, rules),
            Message::Exchange { key, versions, back } => {
                self.put(port, key, versions.clone(), None, Then::Nobody);
                let own = self.next.all(key);
                if back && mark(&own) != mark(&versions) {
                    port.send(from, Message::Exchange { key, versions: own, back: false });
                }
            }
            Message::Ping => port.send(from, Message::Pong),
            Message::Pong => {}
        }
        outcome
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, timer: Timer, rules: &Rules) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let mut outcome = Outcome::default();
        match timer {
            Timer::Ready => self.ready = true,
            Timer::Patience(id) => self.on_replica_timeout(port, id, rules, &mut outcome),
            Timer::Overdue(id) => self.on_request_timeout(port, id, rules, &mut outcome),
            Timer::Written(write, then) => {
                let key = if let Write::Merge { key, .. } = &write { Some(*key) } else { None };
                let before = key.map(|key| self.mark(key));
                self.settled.apply(write);
                outcome.kept.extend(key.filter(|key| before != Some(self.mark(*key))));
                let (ready, wait) = self.awaited.drain(..).partition(|(write, _)| self.settled.has(write));
                self.awaited = wait;
                let ready: Vec<(Write, Then)> = ready;
                for (key, then) in ready.iter().map(|(write, then)| (write.key(), *then)).chain([(key, then)]) {
                    match then {
                        Then::Stored { id, to } if to == port.id() => self.stored(port, to, id, rules, &mut outcome),
                        then => self.acknowledge_write(port, then, key.unwrap_or(0)),
                    }
                }
            }
            Timer::Beat => self.beat(port, rules),
        }
        outcome
    }

    /// Stores versions, either as a replica or as a hint for another node.
    fn put<P>(&mut self, port: &mut P, key: u32, versions: Rc<[Version]>, hint: Option<NodeId>, then: Then)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let write = Write::of(key, versions, hint);
        // Skip a write that is already durable or in flight. Otherwise, repeated repairs of the same value could keep a
        // slow disk busy forever.
        if self.settled.has(&write) {
            self.acknowledge_write(port, then, key);
        } else if !self.next.has(&write) {
            if self.next.takes(&write) {
                self.write(port, write, then);
            }
        } else if then != Then::Nobody && self.awaited.len() < MAX_OPEN {
            self.awaited.push((write, then));
        }
    }

    /// Acknowledges a durable write to another node.
    fn acknowledge_write<P>(&self, port: &mut P, then: Then, key: u32)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match then {
            Then::Nobody => {}
            Then::Stored { id, to } => port.send(to, Message::Stored { id }),
            Then::HandedOff { to, mark } => port.send(to, Message::HandedOff { key, mark }),
        }
    }

    fn write<P>(&mut self, port: &mut P, write: Write, then: Then)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.next.apply(write.clone());
        port.persist(write.clone(), Some(Timer::Written(write, then)));
    }

    /// Pings suspected nodes, hands off hints to the others, and starts anti-entropy with a random node.
    fn beat<P>(&mut self, port: &mut P, rules: &Rules)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        for node in self.suspected.keys() {
            port.send(*node, Message::Ping);
        }
        let hints = self.settled.hints().filter(|(to, _, _)| !self.suspected.contains_key(to));
        for (to, key, versions) in hints.take(MAX_HANDOFFS) {
            port.send(to, Message::Handoff { key, versions: versions.clone() });
        }
        // Always consume one random number, so that the configuration does not shift the stream.
        let drawn = port.rng().bits();
        let others: Vec<NodeId> = self.members.iter().copied().filter(|node| *node != port.id()).collect();
        let exchanges = matches!(rules.repair, Repair::Both | Repair::Exchange);
        if exchanges && !others.is_empty() {
            let other = others[(drawn % others.len() as u64) as usize];
            let (message, next) = self.summary(other, rules);
            self.cursor = next;
            if !self.suspected.contains_key(&other) {
                port.send(other, message);
            }
        }
    }

    /// Returns the digests of the keys that `other` replicates, starting at the cursor, and the next cursor.
    fn summary(&self, other: NodeId, rules: &Rules) -> (Message, u32) {
        let first = self.cursor;
        let mut entries = Vec::new();
        let mut last = u32::MAX;
        for (key, versions) in self.settled.iter().filter(|(key, _)| *key >= first) {
            if entries.len() >= SUMMARY {
                last = key - 1;
                break;
            }
            if self.homes(key, rules).contains(&other) {
                entries.push((key, mark(versions)));
            }
        }
        (Message::Summary { first, last, entries: entries.into() }, last.wrapping_add(1))
    }

    /// Sends the versions that the peer lacks or that differ, and requests the peer's own for each key that it has.
    fn compare<P>(&self, port: &mut P, from: NodeId, (first, last): (u32, u32), theirs: &[(u32, u64)], rules: &Rules)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let me = port.id();
        let mut budget = SUMMARY;
        for (key, mark) in theirs.iter().filter(|(key, _)| self.homes(*key, rules).contains(&me)) {
            if *mark != self.mark(*key) && budget > 0 {
                budget -= 1;
                let versions = self.settled.get(*key).into();
                port.send(from, Message::Exchange { key: *key, versions, back: true });
            }
        }
        for (key, versions) in self.settled.iter().filter(|(key, _)| (first..=last).contains(key)) {
            let known = theirs.binary_search_by_key(&key, |(other, _)| *other).is_ok();
            if !known && budget > 0 && self.homes(key, rules).contains(&from) {
                budget -= 1;
                port.send(from, Message::Exchange { key, versions: versions.into(), back: false });
            }
        }
    }
}

/// Returns a digest of a key's versions.
pub fn mark(versions: &[Version]) -> u64 {
    let mut digest = Digest::default();
    versions.hash(&mut digest);
    digest.finish()
}
