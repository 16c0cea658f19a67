//! Checks Raft's five safety properties (Ongaro and Ousterhout 2014, figure 3) on every step, from servers' log events.
//!
//! The check mirrors each server's log. Every entry has a *prefix hash*: a hash of the entry and all earlier entries,
//! so one comparison shows whether two logs match up to that index. A server that loses durable state is not detected
//! directly, only through the violations that follow.

use std::hash::Hasher;
use std::num::NonZeroU64;
use std::rc::Rc;

use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{CompactSort, Digest, MemoryUsage, NodeId, RecordId, SortedMap};

use super::run_length::RunLengthVec;

const NAME: &str = "raft";
const PROPERTY: &str =
    "Election Safety, Leader Append-Only, Log Matching, Leader Completeness and State Machine Safety hold.";
/// Number of log entries, committed entries and terms to retain. Older ones are not checked.
pub const MAX_RETAINED: usize = 256;

const ELECTION_SAFETY: ViolationKind = ViolationKind::new("election-safety");
const LEADER_COMPLETENESS: ViolationKind = ViolationKind::new("leader-completeness");
const DECREASING_TERM: ViolationKind = ViolationKind::new("decreasing-term");
const LOG_MATCHING: ViolationKind = ViolationKind::new("log-matching");
const LEADER_APPEND_ONLY: ViolationKind = ViolationKind::new("leader-append-only");
const STATE_MACHINE_SAFETY: ViolationKind = ViolationKind::new("state-machine-safety");

#[derive(Clone, Copy, Debug)]
struct MirroredEntry {
    term: u64,
    /// `None` if the preceding entries are no longer known.
    prefix_hash: Option<NonZeroU64>,
}

/// A server's log, reconstructed from its events.
#[derive(Clone, Debug, Default)]
struct MirroredLog {
    snapshot_index: u64,
    snapshot_hash: Option<u64>,
    /// The term and prefix hash of each entry after the snapshot.
    entries: RunLengthVec<u64, Option<NonZeroU64>>,
    last_applied: u64,
    /// The last term in which the server was elected since it started.
    leader_term: Option<u64>,
}

impl MirroredLog {
    fn last_index(&self) -> u64 {
        self.snapshot_index + self.entries.len() as u64
    }
    fn get(&self, index: u64) -> Option<MirroredEntry> {
        self.entries
            .get(index.checked_sub(self.snapshot_index + 1)? as usize)
            .map(|(term, prefix_hash)| MirroredEntry { term, prefix_hash })
    }
    /// Drops the oldest entries beyond `MAX_RETAINED`.
    fn trim(&mut self) {
        if self.entries.len() > MAX_RETAINED {
            let excess = (self.entries.len() - MAX_RETAINED) as u64;
            (self.snapshot_hash, self.snapshot_index) =
                (self.prefix_hash(self.snapshot_index + excess), self.snapshot_index + excess);
            self.entries.truncate_front(MAX_RETAINED);
        }
    }
    fn prefix_hash(&self, index: u64) -> Option<u64> {
        if index == self.snapshot_index {
            self.snapshot_hash
        } else {
            self.get(index)?.prefix_hash.map(NonZeroU64::get)
        }
    }
}

/// The first observation of an entry: its prefix hash, the node and the record.
#[derive(Clone, Copy, Debug)]
struct Observation {
    prefix_hash: u64,
    node: NodeId,
    record: RecordId,
    /// For a committed entry, the term in which it was committed.
    commit_term: u64,
}

/// An entry's index and term.
type EntryId = (u64, u64);

/// The most recent entries, in ascending order.
#[derive(Clone, Debug, Default)]
struct ObservedEntries {
    /// The run-length encoded fields, and each entry's prefix hash and record.
    rows: RunLengthVec<RunHeader, (u64, RecordId)>,
}

/// The fields shared by consecutive entries from one leader.
#[derive(Clone, Copy, Debug, PartialEq)]
struct RunHeader {
    /// The log index minus the row number.
    index_offset: u64,
    term: u64,
    node: NodeId,
    commit_term: u64,
}

impl ObservedEntries {
    fn row(&self, position: usize) -> Option<(EntryId, Observation)> {
        let (RunHeader { index_offset, term, node, commit_term }, (prefix_hash, record)) = self.rows.get(position)?;
        Some((
            (self.rows.seq_at(position).wrapping_add(index_offset), term),
            Observation { prefix_hash, node, record, commit_term },
        ))
    }
    fn push(
        &mut self,
        ((index, term), Observation { prefix_hash, node, record, commit_term }): (EntryId, Observation),
    ) {
        let index_offset = index.wrapping_sub(self.rows.seq_at(self.rows.len()));
        self.rows.push(RunHeader { index_offset, term, node, commit_term }, (prefix_hash, record));
    }
    /// Returns the position of the first row whose key is at least `key`.
    fn position(&self, key: EntryId) -> usize {
        let key_at = |position: usize| self.row(position).map_or((0, 0), |(key, _)| key);
        let (mut low, mut high) = (0, self.rows.len());
        // Most keys come after all existing rows.
        let last = key_at(high.wrapping_sub(1));
        if last < key {
            return high;
        }
        // With one row per index, the index determines the position.
        let guess = (high as u64).saturating_sub(last.0 - key.0 + 1) as usize;
        if key_at(guess) >= key && (guess == 0 || key_at(guess - 1) < key) {
            return guess;
        }
        while low < high {
            let middle = low.midpoint(high);
            if key_at(middle) < key { low = middle + 1 } else { high = middle }
        }
        low
    }
    fn get(&self, key: EntryId) -> Option<Observation> {
        self.row(self.position(key)).filter(|(other, _)| *other == key).map(|(_, observation)| observation)
    }
    /// Returns the term and observation of the first row at `index`.
    fn first_at_index(&self, index: u64) -> Option<(u64, Observation)> {
        self.row(self.position((index, 0)))
            .filter(|((other, _), _)| *other == index)
            .map(|(key, observation)| (key.1, observation))
    }
    /// Inserts a key that is not present, and drops the oldest rows beyond `MAX_RETAINED`.
    fn insert(&mut self, key: EntryId, observation: Observation) {
        let (position, mut tail) = (self.position(key), Vec::new());
        while let Some(row) = self.row(position + tail.len()) {
            tail.push(row);
        }
        self.rows.truncate(position);
        self.push((key, observation));
        tail.iter().for_each(|row| self.push(*row));
        self.rows.truncate_front(MAX_RETAINED);
    }
    fn iter(&self) -> impl Iterator<Item = (u64, u64, Observation)> {
        (0..).map_while(|position| self.row(position)).map(|((index, term), observation)| (index, term, observation))
    }
}

/// The servers of one group.
#[derive(Clone, Debug, Default)]
struct Cluster {
    logs: SortedMap<NodeId, MirroredLog>,
    leaders: Rc<SortedMap<u64, (NodeId, RecordId)>>,
    entries: ObservedEntries,
    /// One row per index.
    committed: ObservedEntries,
}

#[derive(Clone, Debug, Default)]
struct RaftCheck {
    clusters: SortedMap<u32, Cluster>,
    /// The properties already reported as violated. Each is reported once.
    reported: Vec<&'static str>,
}

/// The record being checked, and its world.
struct CheckContext<'a> {
    record: &'a Record,
    world: &'a World,
}

/// A violation: the property's name, the cause, a description, and another record that is evidence for it.
type Finding = (&'static str, ViolationKind, String, RecordId);

fn extend_hash(prefix_hash: u64, stamp: (u64, u64)) -> u64 {
    let mut digest = Digest::default();
    [prefix_hash, stamp.0, stamp.1].into_iter().for_each(|word| digest.word(word));
    digest.finish()
}

/// Drops the older half of the terms once there are more than `MAX_RETAINED`.
fn trim_leaders(leaders: &mut Rc<SortedMap<u64, (NodeId, RecordId)>>) {
    if leaders.len() > MAX_RETAINED {
        let middle = leaders.keys().nth(MAX_RETAINED / 2).copied();
        Rc::make_mut(leaders).retain(|term, _| Some(*term) >= middle);
    }
}

impl Cluster {
    /// Election Safety: at most one leader can be elected in a given term. Also checks Leader Completeness.
    fn on_elected(&mut self, cx: &CheckContext, term: u64, findings: &mut Vec<Finding>) {
        let node = cx.record.node;
        let name = |node: NodeId| cx.world.name(node);
        match self.leaders.get(&term) {
            Some((other, record)) if *other != node => {
                let description = tr!("{} and {} were both elected in term {term}", name(*other), name(node));
                findings.push(("Election Safety", ELECTION_SAFETY, description, *record));
            }
            _ => Rc::make_mut(&mut self.leaders).insert(term, (node, cx.record.id)),
        }
        trim_leaders(&mut self.leaders);
        self.logs.or_default(node).leader_term = Some(term);
        let last_committed = self.committed.iter().filter(|(_, _, observation)| observation.commit_term < term).last();
        if let Some((index, ..)) = last_committed {
            self.check_leader_completeness(cx, index, node, term, findings);
        }
    }

    /// Leader Completeness: an entry committed in a term is in the logs of the leaders of all later terms.
    fn check_leader_completeness(
        &self,
        cx: &CheckContext,
        index: u64,
        leader: NodeId,
        term: u64,
        findings: &mut Vec<Finding>,
    ) {
        let (Some(log), Some((entry_term, last))) = (self.logs.get(&leader), self.committed.first_at_index(index))
        else {
            return;
        };
        let is_missing = |index: u64, committed: &Observation| {
            index > log.last_index()
                || index > log.snapshot_index
                    && log.prefix_hash(index).is_some_and(|prefix_hash| prefix_hash != committed.prefix_hash)
        };
        if !is_missing(index, &last) {
            return;
        }
        let first = self.committed.iter().find(|(index, _, committed)| is_missing(*index, committed));
        let (index, entry_term, missing) = first.unwrap_or((index, entry_term, last));
        let description = tr!(
            "{}, the leader of term {term}, lacks entry {index} (term {entry_term}), which was committed in term {}",
            cx.world.name(leader),
            missing.commit_term
        );
        findings.push(("Leader Completeness", LEADER_COMPLETENESS, description, missing.record));
    }

    /// Log Matching: two logs with an entry of the same index and term are the same up to it.
    fn write_entries(&mut self, cx: &CheckContext, index: u64, stamps: &[(u64, u64)], findings: &mut Vec<Finding>) {
        let node = cx.record.node;
        let log = self.logs.or_default(node);
        let (mut previous_hash, entries) = (log.prefix_hash(index - 1), &mut log.entries);
        entries.truncate((index - 1 - log.snapshot_index) as usize);
        let mut term = entries.get(entries.len().wrapping_sub(1)).map_or(0, |(term, _)| term);
        for (index, stamp) in (index..).zip(stamps) {
            if stamp.0 < term {
                let description =
                    tr!("{} has entry {index} of term {} after an entry of term {term}", cx.world.name(node), stamp.0);
                findings.push(("Log Matching", DECREASING_TERM, description, cx.record.id));
            }
            term = stamp.0;
            let key = (index, stamp.0);
            let observation = self.entries.get(key);
            let prefix_hash = previous_hash.map(|previous_hash| extend_hash(previous_hash, *stamp));
            match (observation, prefix_hash) {
                (Some(observation), Some(prefix_hash)) if observation.prefix_hash != prefix_hash => {
                    let description = tr!(
                        "{} and {} both have entry {index} of term {}, but their logs differ at or before that index",
                        cx.world.name(observation.node),
                        cx.world.name(node),
                        stamp.0
                    );
                    findings.push(("Log Matching", LOG_MATCHING, description, observation.record));
                }
                (None, Some(prefix_hash)) => {
                    self.entries.insert(key, Observation { prefix_hash, node, record: cx.record.id, commit_term: 0 });
                }
                _ => {}
            }
            // An unknown prefix hash is recovered if another server has reported the same entry.
            let prefix_hash = prefix_hash.or(observation.map(|observation| observation.prefix_hash));
            entries.push(stamp.0, prefix_hash.and_then(NonZeroU64::new));
            previous_hash = prefix_hash;
        }
    }

    /// Leader Append-Only: a leader never overwrites or deletes entries in its log.
    fn on_appended(
        &mut self,
        cx: &CheckContext,
        term: u64,
        index: u64,
        stamps: &[(u64, u64)],
        findings: &mut Vec<Finding>,
    ) {
        let log = self.logs.or_default(cx.record.node);
        // The server started before the check began observing.
        if index > log.last_index() + 1 {
            *log = MirroredLog {
                snapshot_index: index - 1,
                last_applied: log.last_applied,
                leader_term: log.leader_term,
                ..MirroredLog::default()
            };
        }
        if index <= log.snapshot_index {
            return;
        }
        if log.leader_term == Some(term) && index <= log.last_index() {
            let name = cx.world.name(cx.record.node);
            let description = tr!("{name}, the leader of term {term}, overwrote its own log from index {index}");
            findings.push(("Leader Append-Only", LEADER_APPEND_ONLY, description, cx.record.id));
        }
        self.write_entries(cx, index, stamps, findings);
    }

    fn on_restored(
        &mut self,
        cx: &CheckContext,
        index: u64,
        term: u64,
        stamps: &[(u64, u64)],
        findings: &mut Vec<Finding>,
    ) {
        let known_hash = self.entries.get((index, term)).map(|observation| observation.prefix_hash);
        let snapshot_hash = if index == 0 { Some(0) } else { known_hash };
        self.logs.insert(
            cx.record.node,
            MirroredLog { snapshot_index: index, snapshot_hash, last_applied: index, ..MirroredLog::default() },
        );
        if let Some(committed) = self.committed.first_at_index(index)
            && committed.0 != term
        {
            self.report_unsafe_apply(cx, index, term, committed, findings);
        }
        self.write_entries(cx, index + 1, stamps, findings);
    }

    /// State Machine Safety: no two servers apply different entries of the same index.
    fn on_applied(&mut self, cx: &CheckContext, index: u64, commit_term: u64, findings: &mut Vec<Finding>) {
        let node = cx.record.node;
        let log = self.logs.or_default(node);
        let from = log.last_applied.max(log.snapshot_index) + 1;
        log.last_applied = log.last_applied.max(index);
        log.trim();
        let oldest = self.committed.iter().next().map_or(0, |(index, ..)| index);
        let latest_leader = self.leaders.iter().next_back().map(|(term, (leader, _))| (*term, *leader));
        for index in from.max(oldest)..=index {
            let entry = self.logs.get(&node).and_then(|log| log.get(index));
            let Some(MirroredEntry { term, prefix_hash: Some(prefix_hash) }) = entry else { continue };
            let prefix_hash = prefix_hash.get();
            if let Some(committed) = self.committed.first_at_index(index) {
                if committed.1.prefix_hash != prefix_hash {
                    return self.report_unsafe_apply(cx, index, term, committed, findings);
                }
                continue;
            }
            self.committed.insert((index, term), Observation { prefix_hash, node, record: cx.record.id, commit_term });
            if let Some((term, leader)) = latest_leader.filter(|(term, _)| *term > commit_term) {
                self.check_leader_completeness(cx, index, leader, term, findings);
            }
        }
    }

    fn report_unsafe_apply(
        &self,
        cx: &CheckContext,
        index: u64,
        term: u64,
        committed: (u64, Observation),
        findings: &mut Vec<Finding>,
    ) {
        let (entry_term, observation) = committed;
        let description = tr!(
            "{} applied entry {index} of term {entry_term}, but {} applied a conflicting log (term {term} at that index)",
            cx.world.name(observation.node),
            cx.world.name(cx.record.node),
        );
        findings.push(("State Machine Safety", STATE_MACHINE_SAFETY, description, observation.record));
    }
}

impl Check for RaftCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["elected", "appended"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let RecordKind::Fact(event) = &record.what else { return };
        if !matches!(
            event,
            Event::Elected { .. } | Event::Appended { .. } | Event::Restored { .. } | Event::Applied { .. }
        ) {
            return;
        }
        let Some(node) = world.node(record.node) else { return };
        let cluster = self.clusters.or_default(node.template);
        let (cx, mut findings) = (CheckContext { record, world }, Vec::new());
        match event {
            Event::Elected { term } => cluster.on_elected(&cx, *term, &mut findings),
            Event::Appended { term, index, entries } => cluster.on_appended(&cx, *term, *index, entries, &mut findings),
            Event::Restored { index, term, entries } => cluster.on_restored(&cx, *index, *term, entries, &mut findings),
            Event::Applied { index, term } => cluster.on_applied(&cx, *index, *term, &mut findings),
            _ => {}
        }
        for (property, kind, description, other) in findings {
            if self.reported.contains(&property) {
                continue;
            }
            self.reported.push(property);
            let mut evidence = vec![other, record.id];
            evidence.compact_sort();
            evidence.dedup();
            let description = Rc::from(tr!("{property} is violated: {description}"));
            let (check, at, node) = (Rc::from(NAME), record.at, record.node);
            violations.push(Violation { check, kind, at, record: record.id, node, told: description, evidence });
        }
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for cluster in self.clusters.values() {
            cluster.entries.rows.add_memory_usage(usage);
            cluster.committed.rows.add_memory_usage(usage);
            cluster.logs.values().for_each(|log| log.entries.add_memory_usage(usage));
            usage.add_exclusive(
                size_of::<Cluster>() + cluster.leaders.len() * 48 + cluster.logs.len() * size_of::<MirroredLog>(),
            );
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "Raft's five safety properties", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(RaftCheck::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Time;

    /// Returns the properties violated when servers restore these logs in order.
    fn violation_kinds(logs: &[&[u64]]) -> Vec<ViolationKind> {
        let world = World::new(1, Vec::new());
        let (mut cluster, mut findings) = (Cluster::default(), Vec::new());
        for (id, terms) in (1..).zip(logs) {
            let kind = RecordKind::Fact(Event::Elected { term: 0 });
            let record = Record {
                id: RecordId(id),
                at: Time::ZERO,
                cause: RecordId(0),
                node: NodeId(id as u32),
                before: None,
                what: kind,
            };
            let stamps: Vec<(u64, u64)> = (1..).zip(*terms).map(|(index, term)| (*term, index * 100 + term)).collect();
            cluster.on_restored(&CheckContext { record: &record, world: &world }, 0, 0, &stamps, &mut findings);
        }
        findings.into_iter().map(|(_, kind, ..)| kind).collect()
    }

    /// The user study of the paper (Ongaro and Ousterhout 2013): the leader of term 7, and logs of followers.
    #[test]
    fn impossible_logs_violate_log_matching() {
        let leader: &[u64] = &[1, 1, 3, 3, 3, 5];
        for (impossible, kind) in [
            (&[1, 1, 2, 2, 3][..], LOG_MATCHING),
            (&[1, 1, 2, 2, 4, 5], LOG_MATCHING),
            (&[1, 1, 3, 3, 2, 2], DECREASING_TERM),
        ] {
            assert!(violation_kinds(&[leader, impossible]).contains(&kind), "{impossible:?}");
        }
        for possible in [&[1, 1, 6, 6, 6, 6, 6][..], &[1, 1, 1, 1, 1, 1]] {
            assert_eq!(violation_kinds(&[leader, possible]), [], "{possible:?}");
        }
    }

    #[test]
    fn detects_overwritten_and_missing_committed_entries() {
        let world = World::new(1, Vec::new());
        let (mut cluster, mut findings) = (Cluster::default(), Vec::new());
        let record = |node| {
            let kind = RecordKind::Fact(Event::Elected { term: 0 });
            Record { id: RecordId(1), at: Time::ZERO, cause: RecordId(0), node: NodeId(node), before: None, what: kind }
        };
        let (one, two) = (record(1), record(2));
        let (one, two) = (CheckContext { record: &one, world: &world }, CheckContext { record: &two, world: &world });
        cluster.on_restored(&one, 0, 0, &[], &mut findings);
        cluster.on_restored(&two, 0, 0, &[], &mut findings);
        cluster.on_elected(&one, 1, &mut findings);
        cluster.on_appended(&one, 1, 1, &[(1, 7)], &mut findings);
        cluster.on_applied(&one, 1, 1, &mut findings);
        assert_eq!(findings.len(), 0);
        cluster.on_elected(&two, 2, &mut findings);
        cluster.on_appended(&one, 1, 1, &[(1, 8)], &mut findings);
        cluster.on_appended(&two, 2, 1, &[(2, 9)], &mut findings);
        cluster.on_applied(&two, 1, 2, &mut findings);
        let kinds: Vec<ViolationKind> = findings.iter().map(|(_, kind, ..)| *kind).collect();
        assert_eq!(kinds, [LEADER_COMPLETENESS, LEADER_APPEND_ONLY, LOG_MATCHING, STATE_MACHINE_SAFETY]);
    }
}
