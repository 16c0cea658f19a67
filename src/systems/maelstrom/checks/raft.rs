//! Raft's safety properties (Ongaro and Ousterhout, 2014, Figure 3), from what the nodes [report](super::reports).
//! A program that reports nothing is judged by its replies alone.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{BlockList, CompactSort, MemoryUsage, NodeId, RecordId, SortedMap, Time, format_time};
use crate::systems::maelstrom::json::quote;
use crate::systems::maelstrom::workload::is_under_test;

use super::reports::{FORMS, Report};

const TWO_LEADERS: ViolationKind = ViolationKind::new("two-leaders");
const DIFFERENT_ENTRIES: ViolationKind = ViolationKind::new("different-entries");
const INCOMPLETE_LEADER: ViolationKind = ViolationKind::new("incomplete-leader");
const APPLIED_AGAIN: ViolationKind = ViolationKind::new("applied-out-of-order");
const MALFORMED_REPORT: ViolationKind = ViolationKind::new("malformed-report");
const MESSAGE_FLOOD: ViolationKind = ViolationKind::new("message-flood");

/// The messages per second that a node may average since the start. A flood would take minutes to simulate.
const MAX_MESSAGE_RATE: u64 = 300;
/// The messages that it may send beyond that rate.
const MESSAGE_BURST: u64 = 1_000;

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "raft-safety",
    brief: "one leader per term, one entry per index",
    promise: "No two nodes report that they lead the same term, or that they apply different entries at the same index.",
    make: || Box::<RaftSafety>::default(),
};

/// The position of a report in the run.
#[derive(Clone, Copy)]
struct Source {
    node: NodeId,
    at: Time,
    records: [RecordId; 2],
}

#[derive(Clone)]
struct Applied {
    source: Source,
    /// The node's term, and the entry's.
    term: i64,
    entry_term: i64,
    entry: Rc<str>,
}

#[derive(Clone, Default)]
struct RaftSafety {
    leaders: Rc<SortedMap<i64, Source>>,
    /// The first report of each index.
    entries: BlockList<Option<Applied>>,
    /// The last index that each node has applied since it started.
    last_applied: SortedMap<NodeId, (usize, Source)>,
    last_crash: Option<Source>,
    sent: SortedMap<NodeId, u64>,
    is_violated: bool,
}

/// A violation's kind, its text, and the earlier events that prove it.
type Finding = (ViolationKind, String, Vec<Source>);

impl RaftSafety {
    fn on_leader(&mut self, term: i64, source: Source, world: &World) -> Result<(), Finding> {
        let first = *Rc::make_mut(&mut self.leaders).or_insert_with(term, || source);
        if first.node == source.node {
            return Ok(());
        }
        let (earlier, later) = (describe(&first, world), describe(&source, world));
        let mut text = tr!(
            "Election Safety (§5.2): {earlier} and {later} both became the leader of term {term}. A node may vote once per term, and a candidate may count only votes for its current term."
        );
        let previous = self.leaders.iter().rfind(|(other, _)| **other < term).map(|(_, leader)| leader.at);
        let crash = self.last_crash.filter(|crash| Some(crash.at) >= previous);
        if let Some(crash) = &crash {
            text = tr!("{text} A vote must also survive a crash, such as that of {}.", describe(crash, world));
        }
        Err((TWO_LEADERS, text, [first].into_iter().chain(crash).collect()))
    }

    /// Checks that a new leader's log can hold the last entry that was committed in an earlier term.
    fn check_complete(&self, term: i64, last_term: i64, source: Source, world: &World) -> Result<(), Finding> {
        let is_missing = |applied: &&Applied| applied.term < term && applied.entry_term > last_term;
        let Some(applied) = self.entries.last().and_then(Option::as_ref).filter(is_missing) else { return Ok(()) };
        let (leader, earlier, entry_term) =
            (describe(&source, world), describe(&applied.source, world), applied.entry_term);
        let text = tr!(
            "{leader} became the leader with a log that ends in term {last_term}, although {earlier} applied an entry of term {entry_term}."
        );
        let (rule, crash) = self.explain_incomplete_leader(world);
        Err((INCOMPLETE_LEADER, format!("{text} {rule}"), [applied.source].into_iter().chain(crash).collect()))
    }

    fn explain_incomplete_leader(&self, world: &World) -> (String, Option<Source>) {
        let text = match &self.last_crash {
            Some(crash) => tr!(
                "The later leader lacked a committed entry (Leader Completeness, §5.4). Check the comparison of logs in a vote, and that an entry is durable before it is acknowledged: {} was a crash.",
                describe(crash, world)
            ),
            None => tr!(
                "The later leader lacked a committed entry (Leader Completeness, §5.4). Commit only what a majority has, and vote only for a log that is at least as up to date."
            ),
        };
        (text, self.last_crash)
    }

    fn on_applied(&mut self, index: usize, applied: Applied, world: &World) -> Result<(), Finding> {
        let source = applied.source;
        if let Some((last, earlier)) = self.last_applied.get(&source.node).filter(|(last, _)| *last >= index) {
            let node = describe(&source, world);
            let text = tr!(
                "{node} applied index {index} after index {last}. A node applies each entry once, in order, and its commit index never decreases (§5.3)."
            );
            return Err((APPLIED_AGAIN, text, vec![*earlier]));
        }
        self.last_applied.insert(source.node, (index, source));
        let Some(Some(first)) = self.entries.get(index) else {
            *self.entries.get_or_grow(index) = Some(applied);
            return Ok(());
        };
        if first.entry == applied.entry {
            return Ok(());
        }
        let [earlier, later] = [first, &applied].map(|report| describe(&report.source, world));
        let (one, other) = (quote(&first.entry), quote(&applied.entry));
        let text = tr!(
            "State Machine Safety (§5.4.3): at index {index}, {earlier} applied {one}, and {later} applied {other}."
        );
        let (rule, crash) = self.broken_rule(first, &applied, world);
        Err((DIFFERENT_ENTRIES, format!("{text} {rule}"), [first.source].into_iter().chain(crash).collect()))
    }

    /// Explains how two entries came to share an index. Also returns a crash that may have been the cause.
    fn broken_rule(&self, first: &Applied, second: &Applied, world: &World) -> (String, Option<Source>) {
        let (term, old, new) = (first.term, first.entry_term, second.entry_term);
        let has_own_entry = self.entries.iter(0).flatten().any(|applied| applied.entry_term == term);
        let is_leader = |applied: &Applied| {
            self.leaders.get(&applied.term).is_some_and(|leader| leader.node == applied.source.node)
        };
        let follower =
            [first, second].into_iter().find(|applied| !is_leader(applied) && self.leaders.contains_key(&applied.term));
        let rule = if old == new {
            tr!("Both are from term {old}, so a log has an entry at the wrong index (Log Matching, §5.3).")
        } else if is_leader(first) && old < new && new < term && !has_own_entry {
            tr!(
                "The leader of term {term} committed an entry of term {old}, which a later leader could still overwrite. Count replicas only for entries of the current term (§5.4.2, Figure 8)."
            )
        } else if let Some(follower) = follower {
            tr!(
                "{} was a follower, and may apply only its leader's committed entries. Compare the term of the preceding entry, and commit no further than the matching entries reach (§5.3).",
                world.name(follower.source.node)
            )
        } else {
            return self.explain_incomplete_leader(world);
        };
        (rule, None)
    }

    fn on_sent(&mut self, source: Source, world: &World) -> Result<(), Finding> {
        let sent = self.sent.or_default(source.node);
        *sent += 1;
        if *sent <= MESSAGE_BURST + MAX_MESSAGE_RATE * source.at.0 / 1_000_000 {
            return Ok(());
        }
        let text = tr!(
            "{} had sent {sent} messages, more than {MAX_MESSAGE_RATE} per second. Look for a reply that causes a request that gets the same reply.",
            describe(&source, world)
        );
        Err((MESSAGE_FLOOD, text, Vec::new()))
    }

    fn check(&mut self, record: &Record, world: &World) -> Result<(), Finding> {
        let source = Source { node: record.node, at: record.at, records: [record.cause, record.id] };
        let is_program = || world.node(record.node).is_some_and(|node| is_under_test(node.kind));
        match (&record.what, Report::of(record)) {
            (RecordKind::Sent { .. }, _) if is_program() => return self.on_sent(source, world),
            (RecordKind::Crashed { .. }, _) => {
                self.last_crash = Some(Source { records: [record.id; 2], ..source });
            }
            (RecordKind::Booted, _) => _ = self.last_applied.remove(&record.node),
            (_, Some(Report::Leader { term, last_term })) => {
                self.on_leader(term, source, world)?;
                return last_term.map_or(Ok(()), |last_term| self.check_complete(term, last_term, source, world));
            }
            (_, Some(Report::Applied { term, index, entry_term, entry })) => {
                return self.on_applied(index, Applied { source, term, entry_term, entry }, world);
            }
            (_, Some(Report::Malformed(json))) => {
                let text = tr!("{} reported {json}. Expected {FORMS}.", describe(&source, world));
                return Err((MALFORMED_REPORT, text, Vec::new()));
            }
            _ => {}
        }
        Ok(())
    }
}

fn describe(source: &Source, world: &World) -> String {
    tr!("{} at {} s", world.name(source.node), format_time(source.at))
}

impl Check for RaftSafety {
    fn name(&self) -> &str {
        CHECK.name
    }

    fn promise(&self) -> &str {
        CHECK.promise
    }

    fn events(&self) -> &'static [&'static str] {
        &["program-started"]
    }

    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        if self.is_violated {
            return;
        }
        let Err((kind, text, sources)) = self.check(record, world) else { return };
        let mut evidence: Vec<RecordId> = sources.iter().flat_map(|source| source.records).collect();
        evidence.extend([record.cause, record.id]);
        evidence.compact_sort();
        evidence.dedup();
        let (check, told) = (CHECK.name.into(), text.into());
        violations.push(Violation { check, kind, at: record.at, record: record.id, node: record.node, told, evidence });
        self.is_violated = true;
    }

    fn omission(&self) -> Option<&'static str> {
        (self.leaders.is_empty() && self.entries.is_empty()).then_some("no node has reported a leader or an entry")
    }

    fn weigh(&self, usage: &mut MemoryUsage) {
        self.entries.add_memory_usage(usage);
        usage.add_shared(Rc::as_ptr(&self.leaders).addr(), self.leaders.bytes());
        usage.add_exclusive(size_of::<RaftSafety>() + self.last_applied.bytes() + self.sent.bytes());
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
