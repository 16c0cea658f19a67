//! Checks Raft's five safety properties (Ongaro and Ousterhout 2014, figure 3) on every step, from servers' log events.
//!
//! The check mirrors each server's log. Every entry has a *prefix hash*: a hash of the entry and all earlier entries,
//! so one comparison shows whether two logs match up to that index. A server that loses durable state is not detected
//! directly, only through the violations that follow.

use std::hash::Hasher;
use std::num::NonZeroU64;
use std::rc::Rc;

use crate::model::{Check, CheckKind, Fact, Record, Violation, What, World};
use crate::sim::{Digest, NodeId, RecordId, Scale, Table};

use super::runs::Runs;

const NAME: &str = "raft";
const PROMISE: &str =
    "Election Safety, Leader Append-Only, Log Matching, Leader Completeness and State Machine Safety hold.";
/// Number of log entries, committed entries and terms to retain. Older ones are not checked.
pub const REMEMBERED: usize = 256;

#[derive(Clone, Copy, Debug)]
struct MirroredEntry {
    term: u64,
    /// `None` if the preceding entries are no longer known.
    chain: Option<NonZeroU64>,
}

/// A server's log, reconstructed from its events.
#[derive(Clone, Debug, Default)]
struct Mirror {
    base: u64,
    before: Option<u64>,
    /// The term and prefix hash of each entry after the snapshot.
    entries_by_index: Runs<u64, Option<NonZeroU64>>,
    applied: u64,
    /// The last term in which the server was elected since it started.
    leads: Option<u64>,
}

impl Mirror {
    fn last(&self) -> u64 {
        self.base + self.entries_by_index.len() as u64
    }
    fn get(&self, index: u64) -> Option<MirroredEntry> {
        self.entries_by_index
            .get(index.checked_sub(self.base + 1)? as usize)
            .map(|(term, chain)| MirroredEntry { term, chain })
    }
    /// Drops the oldest entries beyond `REMEMBERED`.
    fn trim(&mut self) {
        if self.entries_by_index.len() > REMEMBERED {
            let more = (self.entries_by_index.len() - REMEMBERED) as u64;
            (self.before, self.base) = (self.chain(self.base + more), self.base + more);
            self.entries_by_index.keep(REMEMBERED);
        }
    }
    fn chain(&self, index: u64) -> Option<u64> {
        if index == self.base { self.before } else { self.get(index)?.chain.map(NonZeroU64::get) }
    }
}

/// The first observation of an entry: its prefix hash, the node and the record.
#[derive(Clone, Copy, Debug)]
struct Observation {
    chain: u64,
    node: NodeId,
    record: RecordId,
    /// For a committed entry, the term in which it was committed.
    commit_term: u64,
}

/// An entry's index and term.
type Key = (u64, u64);

/// The most recent entries, in ascending order.
#[derive(Clone, Debug, Default)]
struct Entries {
    /// The run-length encoded fields, and each entry's prefix hash and record.
    rows: Runs<Common, (u64, RecordId)>,
}

/// The fields shared by consecutive entries from one leader.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Common {
    /// The log index minus the row number.
    ahead: u64,
    term: u64,
    node: NodeId,
    commit_term: u64,
}

impl Entries {
    fn row(&self, position: usize) -> Option<(Key, Observation)> {
        let (Common { ahead, term, node, commit_term }, (chain, record)) = self.rows.get(position)?;
        Some(((self.rows.number(position).wrapping_add(ahead), term), Observation { chain, node, record, commit_term }))
    }
    fn push(&mut self, ((index, term), Observation { chain, node, record, commit_term }): (Key, Observation)) {
        let ahead = index.wrapping_sub(self.rows.number(self.rows.len()));
        self.rows.push(Common { ahead, term, node, commit_term }, (chain, record));
    }
    /// Returns the position of the first row whose key is at least `key`.
    fn position(&self, key: Key) -> usize {
        let at = |position: usize| self.row(position).map_or((0, 0), |(key, _)| key);
        let (mut low, mut high) = (0, self.rows.len());
        // Most keys come after all existing rows.
        let last = at(high.wrapping_sub(1));
        if last < key {
            return high;
        }
        // With one row per index, the index determines the position.
        let likely = (high as u64).saturating_sub(last.0 - key.0 + 1) as usize;
        if at(likely) >= key && (likely == 0 || at(likely - 1) < key) {
            return likely;
        }
        while low < high {
            let middle = low.midpoint(high);
            if at(middle) < key { low = middle + 1 } else { high = middle }
        }
        low
    }
    fn get(&self, key: Key) -> Option<Observation> {
        self.row(self.position(key)).filter(|(other, _)| *other == key).map(|(_, seen)| seen)
    }
    /// Returns the term and observation of the first row at `index`.
    fn at(&self, index: u64) -> Option<(u64, Observation)> {
        self.row(self.position((index, 0))).filter(|((other, _), _)| *other == index).map(|(key, seen)| (key.1, seen))
    }
    /// Inserts a key that is not present, and drops the oldest rows beyond `REMEMBERED`.
    fn insert(&mut self, key: Key, seen: Observation) {
        let (position, mut later) = (self.position(key), Vec::new());
        while let Some(row) = self.row(position + later.len()) {
            later.push(row);
        }
        self.rows.truncate(position);
        self.push((key, seen));
        later.iter().for_each(|row| self.push(*row));
        self.rows.keep(REMEMBERED);
    }
    fn iter(&self) -> impl Iterator<Item = (u64, u64, Observation)> {
        (0..).map_while(|position| self.row(position)).map(|((index, term), seen)| (index, term, seen))
    }
}

/// The servers of one group.
#[derive(Clone, Debug, Default)]
struct Cluster {
    logs: Table<NodeId, Mirror>,
    leaders: Rc<Table<u64, (NodeId, RecordId)>>,
    entries: Entries,
    /// One row per index.
    committed: Entries,
}

#[derive(Clone, Debug, Default)]
struct Raft {
    clusters: Table<u32, Cluster>,
    /// The properties already reported as violated. Each is reported once.
    told: Vec<&'static str>,
}

/// The record being checked, and its world.
struct At<'a> {
    record: &'a Record,
    world: &'a World,
}

/// A violation: the property's name, a description, and another record that is evidence for it.
type Finding = (&'static str, String, RecordId);

fn chain_hash(before: u64, stamp: (u64, u64)) -> u64 {
    let mut digest = Digest::default();
    [before, stamp.0, stamp.1].into_iter().for_each(|word| digest.word(word));
    digest.finish()
}

/// Drops the older half of the terms once there are more than `REMEMBERED`.
fn trim_leaders(leaders: &mut Rc<Table<u64, (NodeId, RecordId)>>) {
    if leaders.len() > REMEMBERED {
        let middle = leaders.keys().nth(REMEMBERED / 2).copied();
        Rc::make_mut(leaders).retain(|term, _| Some(*term) >= middle);
    }
}

impl Cluster {
    /// Election Safety: at most one leader can be elected in a given term. Also checks Leader Completeness.
    fn elected(&mut self, at: &At, term: u64, found: &mut Vec<Finding>) {
        let node = at.record.node;
        let name = |node: NodeId| at.world.name(node);
        match self.leaders.get(&term) {
            Some((other, record)) if *other != node => {
                let told = tr!("{} and {} were both elected in term {term}", name(*other), name(node));
                found.push(("Election Safety", told, *record));
            }
            _ => Rc::make_mut(&mut self.leaders).insert(term, (node, at.record.id)),
        }
        trim_leaders(&mut self.leaders);
        self.logs.or_default(node).leads = Some(term);
        let before = self.committed.iter().filter(|(_, _, seen)| seen.commit_term < term).last();
        if let Some((index, ..)) = before {
            self.complete(at, index, node, term, found);
        }
    }

    /// Leader Completeness: an entry committed in a term is in the logs of the leaders of all later terms.
    fn complete(&self, at: &At, index: u64, leader: NodeId, term: u64, found: &mut Vec<Finding>) {
        let (Some(log), Some((of, last))) = (self.logs.get(&leader), self.committed.at(index)) else { return };
        let lacks = |index: u64, committed: &Observation| {
            index > log.last() || index > log.base && log.chain(index).is_some_and(|chain| chain != committed.chain)
        };
        if !lacks(index, &last) {
            return;
        }
        let first = self.committed.iter().find(|(index, _, committed)| lacks(*index, committed));
        let (index, of, missing) = first.unwrap_or((index, of, last));
        let told = tr!(
            "{}, the leader of term {term}, lacks entry {index} (term {of}), which was committed in term {}",
            at.world.name(leader),
            missing.commit_term
        );
        found.push(("Leader Completeness", told, missing.record));
    }

    /// Log Matching: two logs with an entry of the same index and term are the same up to it.
    fn put(&mut self, at: &At, index: u64, stamps: &[(u64, u64)], found: &mut Vec<Finding>) {
        let node = at.record.node;
        let log = self.logs.or_default(node);
        let (mut before, entries_by_index) = (log.chain(index - 1), &mut log.entries_by_index);
        entries_by_index.truncate((index - 1 - log.base) as usize);
        let mut term = entries_by_index.get(entries_by_index.len().wrapping_sub(1)).map_or(0, |(term, _)| term);
        for (index, stamp) in (index..).zip(stamps) {
            if stamp.0 < term {
                let told =
                    tr!("{} has entry {index} of term {} after an entry of term {term}", at.world.name(node), stamp.0);
                found.push(("Log Matching", told, at.record.id));
            }
            term = stamp.0;
            let key = (index, stamp.0);
            let seen = self.entries.get(key);
            let chain = before.map(|before| chain_hash(before, *stamp));
            match (seen, chain) {
                (Some(seen), Some(chain)) if seen.chain != chain => {
                    let told = tr!(
                        "{} and {} both have entry {index} of term {}, but their logs differ at or before that index",
                        at.world.name(seen.node),
                        at.world.name(node),
                        stamp.0
                    );
                    found.push(("Log Matching", told, seen.record));
                }
                (None, Some(chain)) => {
                    self.entries.insert(key, Observation { chain, node, record: at.record.id, commit_term: 0 });
                }
                _ => {}
            }
            // An unknown prefix hash is recovered if another server has reported the same entry.
            let chain = chain.or(seen.map(|seen| seen.chain));
            entries_by_index.push(stamp.0, chain.and_then(NonZeroU64::new));
            before = chain;
        }
    }

    /// Leader Append-Only: a leader never overwrites or deletes entries in its log.
    fn appended(&mut self, at: &At, term: u64, index: u64, stamps: &[(u64, u64)], found: &mut Vec<Finding>) {
        let log = self.logs.or_default(at.record.node);
        // The server started before the check began observing.
        if index > log.last() + 1 {
            *log = Mirror { base: index - 1, applied: log.applied, leads: log.leads, ..Mirror::default() };
        }
        if index <= log.base {
            return;
        }
        if log.leads == Some(term) && index <= log.last() {
            let name = at.world.name(at.record.node);
            let told = tr!("{name}, the leader of term {term}, overwrote its own log from index {index}");
            found.push(("Leader Append-Only", told, at.record.id));
        }
        self.put(at, index, stamps, found);
    }

    fn restored(&mut self, at: &At, index: u64, term: u64, stamps: &[(u64, u64)], found: &mut Vec<Finding>) {
        let seen = self.entries.get((index, term)).map(|seen| seen.chain);
        let before = if index == 0 { Some(0) } else { seen };
        self.logs.insert(at.record.node, Mirror { base: index, before, applied: index, ..Mirror::default() });
        if let Some(committed) = self.committed.at(index)
            && committed.0 != term
        {
            self.report_unsafe_apply(at, index, term, committed, found);
        }
        self.put(at, index + 1, stamps, found);
    }

    /// State Machine Safety: no two servers apply different entries of the same index.
    fn applied(&mut self, at: &At, index: u64, commit_term: u64, found: &mut Vec<Finding>) {
        let node = at.record.node;
        let log = self.logs.or_default(node);
        let from = log.applied.max(log.base) + 1;
        log.applied = log.applied.max(index);
        log.trim();
        let oldest = self.committed.iter().next().map_or(0, |(index, ..)| index);
        let newest = self.leaders.iter().next_back().map(|(term, (leader, _))| (*term, *leader));
        for index in from.max(oldest)..=index {
            let position = self.logs.get(&node).and_then(|log| log.get(index));
            let Some(MirroredEntry { term, chain: Some(chain) }) = position else { continue };
            let chain = chain.get();
            if let Some(committed) = self.committed.at(index) {
                if committed.1.chain != chain {
                    return self.report_unsafe_apply(at, index, term, committed, found);
                }
                continue;
            }
            self.committed.insert((index, term), Observation { chain, node, record: at.record.id, commit_term });
            if let Some((term, leader)) = newest.filter(|(term, _)| *term > commit_term) {
                self.complete(at, index, leader, term, found);
            }
        }
    }

    fn report_unsafe_apply(
        &self,
        at: &At,
        index: u64,
        term: u64,
        committed: (u64, Observation),
        found: &mut Vec<Finding>,
    ) {
        let (of, seen) = committed;
        let told = tr!(
            "{} applied entry {index} of term {of}, but {} applied a conflicting log (term {term} at that index)",
            at.world.name(seen.node),
            at.world.name(at.record.node),
        );
        found.push(("State Machine Safety", told, seen.record));
    }
}

impl Check for Raft {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["elected", "appended"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        let What::Fact(fact) = &record.what else { return };
        if !matches!(fact, Fact::Elected { .. } | Fact::Appended { .. } | Fact::Restored { .. } | Fact::Applied { .. })
        {
            return;
        }
        let Some(node) = world.node(record.node) else { return };
        let cluster = self.clusters.or_default(node.template);
        let (at, mut violations) = (At { record, world }, Vec::new());
        match fact {
            Fact::Elected { term } => cluster.elected(&at, *term, &mut violations),
            Fact::Appended { term, index, entries } => cluster.appended(&at, *term, *index, entries, &mut violations),
            Fact::Restored { index, term, entries } => cluster.restored(&at, *index, *term, entries, &mut violations),
            Fact::Applied { index, term } => cluster.applied(&at, *index, *term, &mut violations),
            _ => {}
        }
        for (property, told, other) in violations {
            if self.told.contains(&property) {
                continue;
            }
            self.told.push(property);
            let mut evidence = vec![other, record.id];
            evidence.sort_unstable();
            evidence.dedup();
            let told = Rc::from(tr!("{property} is violated: {told}"));
            let (check, at, node) = (Rc::from(NAME), record.at, record.node);
            found.push(Violation { check, at, record: record.id, node, told, evidence });
        }
    }
    fn weigh(&self, scale: &mut Scale) {
        for cluster in self.clusters.values() {
            cluster.entries.rows.weigh(scale);
            cluster.committed.rows.weigh(scale);
            cluster.logs.values().for_each(|log| log.entries_by_index.weigh(scale));
            scale.own(size_of::<Cluster>() + cluster.leaders.len() * 48 + cluster.logs.len() * size_of::<Mirror>());
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "Raft's five safety properties", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Raft::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Time;

    /// Returns the properties violated when servers restore these logs in order.
    fn found(logs: &[&[u64]]) -> Vec<&'static str> {
        let world = World::new(1, Vec::new());
        let (mut cluster, mut violations) = (Cluster::default(), Vec::new());
        for (id, terms) in (1..).zip(logs) {
            let what = What::Fact(Fact::Elected { term: 0 });
            let record = Record {
                id: RecordId(id),
                at: Time::ZERO,
                cause: RecordId(0),
                node: NodeId(id as u32),
                before: None,
                what,
            };
            let stamps: Vec<(u64, u64)> = (1..).zip(*terms).map(|(index, term)| (*term, index * 100 + term)).collect();
            cluster.restored(&At { record: &record, world: &world }, 0, 0, &stamps, &mut violations);
        }
        violations.into_iter().map(|(property, _, _)| property).collect()
    }

    /// The user study of the paper (Ongaro and Ousterhout 2013): the leader of term 7, and logs of followers.
    #[test]
    fn impossible_logs_violate_log_matching() {
        let leader: &[u64] = &[1, 1, 3, 3, 3, 5];
        for impossible in [&[1, 1, 2, 2, 3][..], &[1, 1, 2, 2, 4, 5], &[1, 1, 3, 3, 2, 2]] {
            assert!(found(&[leader, impossible]).contains(&"Log Matching"), "{impossible:?}");
        }
        for possible in [&[1, 1, 6, 6, 6, 6, 6][..], &[1, 1, 1, 1, 1, 1]] {
            assert_eq!(found(&[leader, possible]), [""; 0], "{possible:?}");
        }
    }

    #[test]
    fn a_leader_that_overwrites_and_a_leader_that_lacks_what_is_committed_are_found() {
        let world = World::new(1, Vec::new());
        let (mut cluster, mut violations) = (Cluster::default(), Vec::new());
        let record = |node| {
            let what = What::Fact(Fact::Elected { term: 0 });
            Record { id: RecordId(1), at: Time::ZERO, cause: RecordId(0), node: NodeId(node), before: None, what }
        };
        let (one, two) = (record(1), record(2));
        let (one, two) = (At { record: &one, world: &world }, At { record: &two, world: &world });
        cluster.restored(&one, 0, 0, &[], &mut violations);
        cluster.restored(&two, 0, 0, &[], &mut violations);
        cluster.elected(&one, 1, &mut violations);
        cluster.appended(&one, 1, 1, &[(1, 7)], &mut violations);
        cluster.applied(&one, 1, 1, &mut violations);
        assert_eq!(violations.len(), 0);
        cluster.elected(&two, 2, &mut violations);
        cluster.appended(&one, 1, 1, &[(1, 8)], &mut violations);
        cluster.appended(&two, 2, 1, &[(2, 9)], &mut violations);
        cluster.applied(&two, 1, 2, &mut violations);
        let names: Vec<&str> = violations.iter().map(|(property, _, _)| *property).collect();
        assert_eq!(names, ["Leader Completeness", "Leader Append-Only", "Log Matching", "State Machine Safety"]);
    }
}
