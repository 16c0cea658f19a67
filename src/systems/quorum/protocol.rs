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
//! first and supersedes every version that it finds. A coordinator remembers request numbers only in memory, so a retry
//! after its restart, or at another coordinator, is a new write.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::kv::{self, Op};
use crate::common::ring::HashRing;
use crate::sim::{Digest, Disk, Micros, NodeId, Port, SortedMap, Unhashed};

mod coordinator;
mod messages;
mod store;

#[cfg(test)]
mod tests;

pub use messages::Message;
pub use store::{Stamp, Store, Version, Write};

use coordinator::Operation;
pub(crate) use coordinator::Outcome;
#[cfg(test)]
use store::merge;

/// The maximum number of keys on a node. Writes to further keys are not acknowledged.
pub const MAX_KEYS: usize = 65_536;
/// The maximum number of concurrent versions (siblings) of a key. Beyond it, the oldest is dropped.
pub const MAX_SIBLINGS: usize = 16;
/// The maximum number of hints on a node. Further hints are dropped; no checked property depends on them.
pub const MAX_HINTS: usize = 65_536;
/// The maximum number of operations that a node coordinates at once. Further ones are rejected.
pub const MAX_IN_FLIGHT: usize = 1_024;
/// The maximum number of clients whose last request is remembered. Duplicates from further clients go undetected.
pub const MAX_CLIENTS: usize = 4_096;
/// The maximum number of hints handed off per repair interval.
const MAX_HANDOFFS: usize = 64;
/// The maximum number of keys compared per repair interval.
const MAX_SUMMARY_KEYS: usize = 1_024;
/// The range of operation IDs reserved for each incarnation, larger than any incarnation can use.
const IDS_PER_INCARNATION: u64 = 1 << 32;

crate::choice! {
    /// The method that determines which of two values is newer.
    pub enum Versioning {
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
    pub enum RepairPolicy {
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
pub struct NodeConfig {
    /// The number of replicas per key.
    pub n: usize,
    /// The read quorum size.
    pub r: usize,
    /// The write quorum size.
    pub w: usize,
    /// How the versions of a key are ordered.
    pub versions: Versioning,
    /// Whether a read writes its result back before replying.
    pub read_back: bool,
    /// Whether nodes further along the ring replace suspected replicas and count toward the quorum.
    pub sloppy: bool,
    /// Whether a write that a replica missed is stored for it as a hint.
    pub handoff: bool,
    /// How stale replicas catch up.
    pub repair: RepairPolicy,
    /// The number of ring positions per node.
    pub virtual_nodes: u32,
    /// The request timeout. A replica that has not replied after half of it is suspected.
    pub timeout: Micros,
}

/// The acknowledgment to send once a write is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Acknowledgment {
    /// Sends no acknowledgment.
    Nobody,
    /// Sends `Stored` to the operation's coordinator, which may be this node.
    Stored { id: u64, to: NodeId },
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
    Written(Write, Acknowledgment),
    /// The repair interval: pings suspected nodes, hands off hints and runs anti-entropy.
    Beat,
}

/// The outputs of a handler, for the host to deliver.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Output {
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
    durable: Store,
    /// The state including writes in flight to the disk.
    pending: Store,
    /// The last operation ID, unique across incarnations.
    last_id: u64,
    pub(super) ready: bool,
    /// Each client's last request number, for deduplication.
    last_requests: SortedMap<NodeId, u64>,
    /// The highest version number that this node has assigned.
    last_stamp: u64,
    pub(super) operations: SortedMap<u64, Operation>,
    suspected: SortedMap<NodeId, ()>,
    /// Acknowledgments that wait for an equivalent write already in flight to the disk.
    deferred_acks: Vec<(Write, Acknowledgment)>,
    /// The key at which the next anti-entropy round starts.
    cursor: u32,
    members: Rc<[NodeId]>,
    virtual_nodes: u32,
    pub(super) ring: HashRing,
    /// The latest replies to clients, oldest first.
    pub(super) outcomes: Unhashed<Vec<Outcome>>,
}

/// A [`Port`] with this protocol's types.
pub trait QuorumPort: Port<Message = Message, Timer = Timer, Write = Write> {}

impl<P: Port<Message = Message, Timer = Timer, Write = Write>> QuorumPort for P {}

impl Node {
    /// Starts or restarts a node from its disk.
    pub fn boot<P: QuorumPort>(port: &mut P, disk: &Store) -> Node {
        // The node coordinates nothing until its incarnation number is durable.
        let incarnation = disk.life + 1;
        port.persist(Write::Life(incarnation), Some(Timer::Ready));
        Node {
            durable: disk.clone(),
            pending: disk.clone(),
            last_id: incarnation * IDS_PER_INCARNATION,
            ready: false,
            last_requests: SortedMap::new(),
            last_stamp: 0,
            operations: SortedMap::new(),
            suspected: SortedMap::new(),
            deferred_acks: Vec::new(),
            cursor: 0,
            members: Rc::from([]),
            virtual_nodes: 0,
            ring: HashRing::default(),
            outcomes: Unhashed(Vec::new()),
        }
    }

    /// Sets the ring's members, which must be in ascending order.
    pub fn set_members(&mut self, members: &[NodeId], config: &NodeConfig) {
        if self.members[..] != *members || self.virtual_nodes != config.virtual_nodes {
            (self.members, self.virtual_nodes) = (Rc::from(members), config.virtual_nodes);
            self.ring = HashRing::new(members, config.virtual_nodes);
        }
    }

    /// Returns the durable state.
    pub fn store(&self) -> &Store {
        &self.durable
    }
    /// Returns the nodes suspected of having failed.
    pub fn suspected(&self) -> impl Iterator<Item = &NodeId> {
        self.suspected.keys()
    }
    /// Returns the number of operations that this node is coordinating.
    pub fn operations_in_flight(&self) -> usize {
        self.operations.len()
    }
    /// Returns the N replicas of `key`, in ring order.
    pub fn preference_list(&self, key: u32, config: &NodeConfig) -> Vec<NodeId> {
        self.ring.preference(u64::from(key), config.n)
    }
    /// Returns a digest of the durable versions of `key`.
    pub fn digest(&self, key: u32) -> u64 {
        digest(self.durable.get(key))
    }

    /// Handles a client request.
    pub fn on_client_request<P: QuorumPort>(
        &mut self,
        port: &mut P,
        from: NodeId,
        number: u64,
        key: u32,
        op: Op,
        config: &NodeConfig,
    ) -> Output {
        let mut output = Output::default();
        if self.last_requests.get(&from).is_some_and(|last| *last >= number) {
            return output;
        }
        if self.last_requests.len() < MAX_CLIENTS || self.last_requests.contains_key(&from) {
            self.last_requests.insert(from, number);
        }
        // A read-modify-write needs consensus on an order, which quorums do not provide.
        let is_unsupported = matches!(op, Op::Cas(..) | Op::Add(_));
        if is_unsupported || !self.ready || self.operations.len() >= MAX_IN_FLIGHT {
            output.answers.push((from, kv::Message::Unable { number, perhaps: false }));
            return output;
        }
        self.start_operation(port, Operation::new(from, number, key, op), config, &mut output);
        output
    }

    /// Handles a message from another node.
    pub fn on_message<P: QuorumPort>(
        &mut self,
        port: &mut P,
        from: NodeId,
        message: Message,
        config: &NodeConfig,
    ) -> Output {
        let mut output = Output::default();
        if self.suspected.remove(&from).is_some() {
            port.note(tr!("no longer suspects {from}"));
        }
        match message {
            Message::Put { id, key, versions, hint } => {
                let ack = if id > 0 { Acknowledgment::Stored { id, to: from } } else { Acknowledgment::Nobody };
                self.put(port, key, versions, hint, ack);
            }
            Message::Stored { id, .. } => self.on_stored(port, from, id, config, &mut output),
            Message::Get { id, key } => {
                let versions = self.durable.get_with_hints(key);
                port.send(from, Message::Versions { id, key, versions });
            }
            Message::Versions { id, versions, .. } => self.on_versions(port, from, id, versions, config, &mut output),
            Message::Handoff { key, versions } => {
                let digest = digest(&versions);
                self.put(port, key, versions, None, Acknowledgment::HandedOff { to: from, mark: digest });
            }
            Message::HandedOff { key, mark: digest } => {
                let write = Write::Unhint { to: from, key, mark: digest };
                if !self.pending.has(&write) {
                    output.handed += 1;
                    self.persist(port, write, Acknowledgment::Nobody);
                }
            }
            Message::Summary { first, last, entries } => self.on_summary(port, from, (first, last), &entries, config),
            Message::Exchange { key, versions, back: wants_reply } => {
                self.put(port, key, versions.clone(), None, Acknowledgment::Nobody);
                let local = self.pending.get_with_hints(key);
                if wants_reply && digest(&local) != digest(&versions) {
                    port.send(from, Message::Exchange { key, versions: local, back: false });
                }
            }
            Message::Ping => port.send(from, Message::Pong),
            Message::Pong => {}
        }
        output
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P: QuorumPort>(&mut self, port: &mut P, timer: Timer, config: &NodeConfig) -> Output {
        let mut output = Output::default();
        match timer {
            Timer::Ready => self.ready = true,
            Timer::Patience(id) => self.on_replica_timeout(port, id, config, &mut output),
            Timer::Overdue(id) => self.on_request_timeout(port, id, config, &mut output),
            Timer::Written(write, ack) => {
                let key = if let Write::Merge { key, .. } = &write { Some(*key) } else { None };
                let before = key.map(|key| self.digest(key));
                self.durable.apply(write);
                output.kept.extend(key.filter(|key| before != Some(self.digest(*key))));
                let (ready, waiting) = self.deferred_acks.drain(..).partition(|(write, _)| self.durable.has(write));
                self.deferred_acks = waiting;
                let ready: Vec<(Write, Acknowledgment)> = ready;
                for (key, ack) in ready.iter().map(|(write, ack)| (write.key(), *ack)).chain([(key, ack)]) {
                    match ack {
                        Acknowledgment::Stored { id, to } if to == port.id() => {
                            self.on_stored(port, to, id, config, &mut output)
                        }
                        ack => self.acknowledge_write(port, ack, key.unwrap_or(0)),
                    }
                }
            }
            Timer::Beat => self.run_repair(port, config),
        }
        output
    }

    /// Stores versions, either as a replica or as a hint for another node.
    fn put<P: QuorumPort>(
        &mut self,
        port: &mut P,
        key: u32,
        versions: Rc<[Version]>,
        hint: Option<NodeId>,
        ack: Acknowledgment,
    ) {
        let write = Write::for_versions(key, versions, hint);
        // Skip a write that is already durable or in flight. Otherwise, repeated repairs of the same value could keep a
        // slow disk busy forever.
        if self.durable.has(&write) {
            self.acknowledge_write(port, ack, key);
        } else if !self.pending.has(&write) {
            if self.pending.has_capacity_for(&write) {
                self.persist(port, write, ack);
            }
        } else if ack != Acknowledgment::Nobody && self.deferred_acks.len() < MAX_IN_FLIGHT {
            self.deferred_acks.push((write, ack));
        }
    }

    /// Acknowledges a durable write to another node.
    fn acknowledge_write<P: QuorumPort>(&self, port: &mut P, ack: Acknowledgment, key: u32) {
        match ack {
            Acknowledgment::Nobody => {}
            Acknowledgment::Stored { id, to } => port.send(to, Message::Stored { id }),
            Acknowledgment::HandedOff { to, mark: digest } => port.send(to, Message::HandedOff { key, mark: digest }),
        }
    }

    fn persist<P: QuorumPort>(&mut self, port: &mut P, write: Write, ack: Acknowledgment) {
        self.pending.apply(write.clone());
        port.persist(write.clone(), Some(Timer::Written(write, ack)));
    }

    /// Pings suspected nodes, hands off hints to the others, and starts anti-entropy with a random node.
    fn run_repair<P: QuorumPort>(&mut self, port: &mut P, config: &NodeConfig) {
        for node in self.suspected.keys() {
            port.send(*node, Message::Ping);
        }
        let mut budget = MAX_HANDOFFS;
        for to in self.durable.hinted_nodes().filter(|to| !self.suspected.contains_key(to)) {
            for (key, versions) in self.durable.hints_for(to).take(budget) {
                budget -= 1;
                port.send(to, Message::Handoff { key, versions: versions.clone() });
            }
        }
        // Always consume one random number, so that the configuration does not shift the stream.
        let random = port.rng().bits();
        let peers: Vec<NodeId> = self.members.iter().copied().filter(|node| *node != port.id()).collect();
        let runs_anti_entropy = matches!(config.repair, RepairPolicy::Both | RepairPolicy::Exchange);
        if runs_anti_entropy && !peers.is_empty() {
            let other = peers[(random % peers.len() as u64) as usize];
            let (message, next) = self.summary(other, config);
            self.cursor = next;
            if !self.suspected.contains_key(&other) {
                port.send(other, message);
            }
        }
    }

    /// Returns the digests of the keys that `other` replicates, starting at the cursor, and the next cursor.
    fn summary(&self, other: NodeId, config: &NodeConfig) -> (Message, u32) {
        let first = self.cursor;
        let mut entries = Vec::new();
        let mut last = u32::MAX;
        for (key, versions) in self.durable.iter_from(first) {
            if entries.len() >= MAX_SUMMARY_KEYS {
                last = key - 1;
                break;
            }
            if self.preference_list(key, config).contains(&other) {
                entries.push((key, digest(versions)));
            }
        }
        (Message::Summary { first, last, entries: entries.into() }, last.wrapping_add(1))
    }

    /// Sends the versions that the peer lacks or that differ, and requests the peer's own for each key that it has.
    fn on_summary<P: QuorumPort>(
        &self,
        port: &mut P,
        from: NodeId,
        (first, last): (u32, u32),
        remote: &[(u32, u64)],
        config: &NodeConfig,
    ) {
        let me = port.id();
        let mut budget = MAX_SUMMARY_KEYS;
        for (key, digest) in remote.iter().filter(|(key, _)| self.preference_list(*key, config).contains(&me)) {
            if *digest != self.digest(*key) && budget > 0 {
                budget -= 1;
                let versions = self.durable.get(*key).into();
                port.send(from, Message::Exchange { key: *key, versions, back: true });
            }
        }
        for (key, versions) in self.durable.iter_from(first).take_while(|(key, _)| *key <= last) {
            let is_listed = remote.binary_search_by_key(&key, |(other, _)| *other).is_ok();
            if !is_listed && budget > 0 && self.preference_list(key, config).contains(&from) {
                budget -= 1;
                port.send(from, Message::Exchange { key, versions: versions.into(), back: false });
            }
        }
    }
}

/// Returns a digest of a key's versions.
pub fn digest(versions: &[Version]) -> u64 {
    let mut digest = Digest::default();
    versions.hash(&mut digest);
    digest.finish()
}
