//! The properties of epidemic replication (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance",
//! PODC 1987): every update eventually reaches every site (convergence), a site accepts only published updates, newer
//! versions replace older ones, and deleted items do not reappear. The convergence deadline is a peer setting
//! ("bound") that only this check reads.

use std::rc::Rc;

use crate::common::check_support::{is_reliable, is_working, reachable_from};
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Time, Value, format_time};

use super::protocol::{Entry, GossipEvent, Timestamp};

const NAME: &str = "rumour";
const PROPERTY: &str = "Every update held by a live peer reaches all live, reachable peers within the convergence \
    deadline. No update is fabricated or lost, and no deleted item reappears.";
/// Maximum number of tracked peers. Beyond it, the check stops and the verdict is inconclusive.
pub const MAX_PEERS: usize = 4_096;
/// Maximum number of tracked updates. Beyond it, the verdict is inconclusive.
pub const MAX_UPDATES: usize = 20_000;
/// Maximum number of violations reported per convergence check.
pub const MAX_VIOLATIONS: usize = 8;
/// The component kinds that this check applies to.
const SITE_KINDS: [&str; 2] = ["peer", "merkle-replica"];
/// Interval between convergence checks.
const CHECK_INTERVAL: Micros = Micros::ms(500);

const FABRICATED_UPDATE: ViolationKind = ViolationKind::new("fabricated-update");
const RESURRECTED_ITEM: ViolationKind = ViolationKind::new("resurrected-item");
const STALE_OVERWRITE: ViolationKind = ViolationKind::new("stale-overwrite");
const MISSING_UPDATE: ViolationKind = ViolationKind::new("missing-update");
const LOST_OWN_WRITE: ViolationKind = ViolationKind::new("lost-own-write");

/// A peer's version of a key.
#[derive(Clone, Copy, Debug)]
struct Version {
    stamp: Timestamp,
    /// Whether this version is a tombstone.
    deleted: bool,
    since: Time,
    record: RecordId,
    /// Whether the peer can still spread this version. False for a discarded tombstone.
    is_stored: bool,
}

/// The tracked state of one peer.
#[derive(Clone, Debug)]
struct PeerState {
    /// The component kind. Only peers of the same kind exchange updates.
    kind: &'static str,
    deadline: Micros,
    /// When the peer or one of its links last changed.
    stable_since: Time,
    versions: SortedMap<u32, Version>,
    /// The last update that this peer published for each key, with its record.
    own_writes: SortedMap<u32, (Timestamp, RecordId)>,
    /// The last update of each key that this peer was reported to lack.
    reported_missing: SortedMap<u32, Timestamp>,
}

/// Checks convergence and the integrity of updates.
#[derive(Clone, Debug)]
struct GossipCheck {
    peers: SortedMap<NodeId, Rc<PeerState>>,
    /// The key and value of every published update, by timestamp.
    published: Rc<SortedMap<Timestamp, (u32, Option<u32>)>>,
    /// Peers that booted during the current event.
    just_booted: Vec<(NodeId, RecordId)>,
    next_check: Time,
    limit: LimitTracker,
}

impl GossipCheck {
    fn update_peer(&mut self, node: NodeId, update: impl FnOnce(&mut PeerState)) {
        if let Some(peer) = self.peers.get_mut(&node) {
            update(Rc::make_mut(peer));
        }
    }

    /// Restarts a peer's convergence deadline after a change to it or to one of its links.
    fn restart_deadline(&mut self, node: NodeId, at: Time, world: &World) {
        let Some(site) = world.node(node).filter(|node| SITE_KINDS.contains(&node.kind)) else { return };
        if self.limit.mark_if_full(self.peers.len() >= MAX_PEERS && !self.peers.contains_key(&node), at) {
            return;
        }
        let new_peer = || PeerState {
            kind: site.kind,
            deadline: Micros::ZERO,
            stable_since: at,
            versions: SortedMap::new(),
            own_writes: SortedMap::new(),
            reported_missing: SortedMap::new(),
        };
        let peer = Rc::make_mut(self.peers.or_insert_with(node, || Rc::new(new_peer())));
        peer.stable_since = at;
        if let Some(Value::Text(text)) = site.get("bound") {
            peer.deadline = Micros::parse(&text).unwrap_or_default();
        }
    }

    fn on_event(&mut self, record: &Record, event: &GossipEvent, world: &World, violations: &mut Vec<Violation>) {
        match event {
            GossipEvent::Published(entry) => {
                if self.limit.mark_if_full(self.published.len() >= MAX_UPDATES, record.at) {
                    return;
                }
                Rc::make_mut(&mut self.published).insert(entry.stamp, (entry.key, entry.value));
                self.update_peer(record.node, |peer| {
                    peer.own_writes.insert(entry.key, (entry.stamp, record.id));
                    peer.versions.insert(entry.key, new_version(entry, record));
                });
            }
            GossipEvent::Learnt { entry, from } => self.on_received(record, entry, *from, world, violations),
            GossipEvent::Discarded { key } => self.update_peer(record.node, |peer| {
                if let Some(version) = peer.versions.get_mut(key) {
                    version.is_stored = false;
                }
                // The tombstone was discarded on purpose, so it may be missing after a restart.
                peer.own_writes.remove(key);
            }),
            GossipEvent::Found(entries) => self.update_peer(record.node, |peer| {
                for entry in entries.iter() {
                    peer.versions.insert(entry.key, new_version(entry, record));
                }
            }),
            GossipEvent::Removed { .. } => {}
        }
    }

    fn on_received(
        &mut self,
        record: &Record,
        entry: &Entry,
        from: NodeId,
        world: &World,
        violations: &mut Vec<Violation>,
    ) {
        let node = record.node;
        let previous = self.peers.get(&node).and_then(|peer| peer.versions.get(&entry.key)).copied();
        let (name, sender) = (world.name(node), world.name(from));
        let update = world.expand_names(&entry.to_string());
        if self.published.get(&entry.stamp) != Some(&(entry.key, entry.value)) {
            let description =
                tr!("fabricated update: {name} received {update} from {sender}, but no peer published it");
            violations.push(violation(FABRICATED_UPDATE, node, record.at, record.id, description, vec![record.id]));
        }
        if let Some(previous) = previous.filter(|previous| previous.stamp > entry.stamp) {
            let (kind, description) = if previous.deleted && entry.value.is_some() {
                (
                    RESURRECTED_ITEM,
                    tr!(
                        "resurrected item: {name} knew that item {} was deleted, but accepted {update} from {sender}",
                        entry.key
                    ),
                )
            } else {
                (STALE_OVERWRITE, tr!("stale overwrite: {name} replaced a newer version with {update} from {sender}"))
            };
            violations.push(violation(kind, node, record.at, record.id, description, vec![previous.record, record.id]));
        }
        self.update_peer(node, |peer| peer.versions.insert(entry.key, new_version(entry, record)));
    }

    /// Checks convergence: an update that a stable peer has held for the deadline must be on all stable peers.
    fn check_convergence(&mut self, kind: &'static str, world: &World, violations: &mut Vec<Violation>) {
        let now = world.now();
        let is_stable = |(node, peer): &(&NodeId, &Rc<PeerState>)| {
            peer.kind == kind && peer.stable_since + peer.deadline <= now && is_healthy(**node, world)
        };
        let mut unchecked: SortedMap<NodeId, Rc<PeerState>> =
            self.peers.iter().filter(is_stable).map(|(node, peer)| (*node, peer.clone())).collect();
        // Updates are only due where a path of stable peers leads.
        while let Some(first) = unchecked.keys().copied().min() {
            let reachable = reachable_from(world, first, |link| unchecked.contains_key(&link.to));
            let connected: Vec<(NodeId, Rc<PeerState>)> =
                reachable.keys().filter_map(|node| Some((*node, unchecked.get(node)?.clone()))).collect();
            unchecked.retain(|node, _| !reachable.contains_key(node));
            self.compare_peers(&connected, world, violations);
        }
    }

    /// Reports the overdue updates that some of these peers have and others lack.
    fn compare_peers(
        &mut self,
        stable_peers: &[(NodeId, Rc<PeerState>)],
        world: &World,
        violations: &mut Vec<Violation>,
    ) {
        let now = world.now();
        let mut newest: SortedMap<u32, (NodeId, Version)> = SortedMap::new();
        for (node, peer) in stable_peers {
            for (key, version) in
                peer.versions.iter().filter(|(_, version)| version.is_stored && version.since + peer.deadline <= now)
            {
                if newest.get(key).is_none_or(|(_, best)| best.stamp < version.stamp) {
                    newest.insert(*key, (*node, *version));
                }
            }
        }
        let mut violation_count = 0;
        for (node, peer) in stable_peers {
            for (key, (source, version)) in newest.iter() {
                let local_stamp = peer.versions.get(key).map(|version| version.stamp);
                let reported = peer.reported_missing.get(key).copied();
                if local_stamp >= Some(version.stamp)
                    || reported >= Some(version.stamp)
                    || violation_count >= MAX_VIOLATIONS
                {
                    continue;
                }
                violation_count += 1;
                self.update_peer(*node, |peer| peer.reported_missing.insert(*key, version.stamp));
                let suffix = if version.deleted { " (tombstone)" } else { "" };
                let description = tr!(
                    "convergence: after {1}, {0} still lacks {2} item {key}{suffix}, which {3} has had since {4} s",
                    world.name(*node),
                    peer.deadline,
                    if version.deleted { "the deletion of" } else { "the update to" },
                    world.name(*source),
                    format_time(version.since)
                );
                violations.push(violation(
                    MISSING_UPDATE,
                    *node,
                    now,
                    version.record,
                    description,
                    vec![version.record],
                ));
            }
        }
    }
}

fn new_version(entry: &Entry, record: &Record) -> Version {
    let deleted = entry.value.is_none();
    Version { stamp: entry.stamp, deleted, since: record.at, record: record.id, is_stored: true }
}

fn violation(
    kind: ViolationKind,
    node: NodeId,
    at: Time,
    record: RecordId,
    description: String,
    evidence: Vec<RecordId>,
) -> Violation {
    Violation { check: Rc::from(NAME), kind, at, record, node, told: Rc::from(description), evidence }
}

/// Returns whether a peer is up and all its links work.
fn is_healthy(node: NodeId, world: &World) -> bool {
    let Some(node) = world.node(node) else { return false };
    is_working(node) && node.links.iter().all(is_reliable)
}

impl Check for GossipCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["published", "deleted"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        if self.limit.0.is_some() {
            return;
        }
        match &record.what {
            RecordKind::Fact(Event::Rumour(event)) => self.on_event(record, event, world, violations),
            RecordKind::Booted => {
                self.restart_deadline(record.node, record.at, world);
                // `settle` checks that the peer recovers its own published updates from disk.
                self.update_peer(record.node, |peer| peer.versions.clear());
                self.just_booted.push((record.node, record.id));
            }
            RecordKind::Crashed { disk_lost: true } => self.update_peer(record.node, |peer| peer.own_writes.clear()),
            RecordKind::Unsynced { .. } => self.update_peer(record.node, |peer| peer.own_writes.clear()),
            RecordKind::Resumed
            | RecordKind::Slowed { .. }
            | RecordKind::Changed { .. }
            | RecordKind::Dialled { .. } => {
                self.restart_deadline(record.node, record.at, world);
            }
            RecordKind::Removed { .. } => {
                self.peers.remove(&record.node);
            }
            other => {
                if let Some(to) = other.link_to() {
                    self.restart_deadline(record.node, record.at, world);
                    self.restart_deadline(to, record.at, world);
                }
            }
        }
    }
    fn settle(&mut self, _: &[Record], world: &World, violations: &mut Vec<Violation>) {
        for (node, record) in std::mem::take(&mut self.just_booted) {
            let Some(peer) = self.peers.get(&node) else { continue };
            let local_stamp = |key: &u32| peer.versions.get(key).map(|version| version.stamp);
            let lost = peer.own_writes.iter().find(|(key, (stamp, _))| local_stamp(key) < Some(*stamp));
            if let Some((key, (_, write_record))) = lost {
                let name = world.name(node);
                let description = tr!("lost update: {name} restarted without its own write to item {key}");
                violations.push(violation(
                    LOST_OWN_WRITE,
                    node,
                    world.now(),
                    record,
                    description,
                    vec![*write_record, record],
                ));
            }
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.next_check)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        self.next_check += CHECK_INTERVAL;
        if self.limit.0.is_none() {
            SITE_KINDS.iter().for_each(|kind| self.check_convergence(kind, world, violations));
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for peer in self.peers.values() {
            let tables = peer.versions.bytes() + peer.own_writes.bytes() + peer.reported_missing.bytes();
            usage.add_shared(Rc::as_ptr(peer).addr(), 200 + tables);
        }
        usage.add_shared(Rc::as_ptr(&self.published).addr(), self.published.bytes());
        usage.add_exclusive(500 + self.peers.bytes() + self.just_booted.capacity() * 16);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "replicas converge and deletions persist", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(GossipCheck {
        peers: SortedMap::new(),
        published: Rc::default(),
        just_booted: Vec::new(),
        next_check: Time(CHECK_INTERVAL.0),
        limit: LimitTracker::default(),
    })
}
