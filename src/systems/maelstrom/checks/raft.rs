//! Raft's safety properties (Ongaro and Ousterhout, 2014, Figure 3), from what the nodes [report](super::reports).
//! A program that reports nothing is judged by its replies alone.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{BlockList, MemoryUsage, NodeId, RecordId, SortedMap};
use crate::systems::maelstrom::json::quote;

use super::causes::{Causes, Clues, Finding, Source, describe};
use super::reports::{FORMS, NO_REPORTS, Report, is_program, violation_at};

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
    clues: Clues,
    sent: SortedMap<NodeId, u64>,
    is_violated: bool,
}

impl RaftSafety {
    fn on_leader(&mut self, term: i64, source: Source, world: &World) -> Result<(), Finding> {
        let first = *Rc::make_mut(&mut self.leaders).or_insert_with(term, || source);
        if first.node == source.node {
            return Ok(());
        }
        let (earlier, later) = (describe(&first, world), describe(&source, world));
        let text = tr!("Election Safety (§5.2): {earlier} and {later} both became the leader of term {term}.");
        let previous = self.leaders.iter().rfind(|(other, _)| **other < term).map(|(_, leader)| leader.at);
        let causes = self.clues.explain_two_leaders(previous, world);
        Err(causes.into_finding(TWO_LEADERS, &text, first))
    }

    /// Checks that a new leader's log can hold the last entry that was committed in an earlier term.
    fn check_complete(&self, term: i64, last_term: i64, source: Source, world: &World) -> Result<(), Finding> {
        let is_missing = |applied: &&Applied| applied.term < term && applied.entry_term > last_term;
        let Some(applied) = self.entries.last().and_then(Option::as_ref).filter(is_missing) else { return Ok(()) };
        let (leader, earlier, entry_term) =
            (describe(&source, world), describe(&applied.source, world), applied.entry_term);
        let text = tr!(
            "Leader Completeness (§5.4): {leader} became the leader with a log that ends in term {last_term}, although {earlier} applied an entry of term {entry_term}."
        );
        Err(self.clues.explain_lost_entry(world).into_finding(INCOMPLETE_LEADER, &text, applied.source))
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
        Err(self.explain_different_entries(first, &applied, world).into_finding(DIFFERENT_ENTRIES, &text, first.source))
    }

    fn explain_different_entries(&self, first: &Applied, second: &Applied, world: &World) -> Causes {
        let (term, old, new) = (first.term, first.entry_term, second.entry_term);
        let has_own_entry = self.entries.iter(0).flatten().any(|applied| applied.entry_term == term);
        let is_leader = |applied: &Applied| {
            self.leaders.get(&applied.term).is_some_and(|leader| leader.node == applied.source.node)
        };
        let mut causes = self.clues.explain_lost_entry(world);
        if old == new {
            causes.prepend(tr!("Both are from term {old}, so a log may have an entry at the wrong index (§5.3)."));
        }
        if let Some(follower) = [first, second].into_iter().find(|applied| !is_leader(applied)) {
            causes.prepend(tr!(
                "{} was a follower, and may have kept a conflicting entry, or committed beyond those that matched the leader's (§5.3).",
                world.name(follower.source.node)
            ));
        }
        if is_leader(first) && old < new && new < term && !has_own_entry {
            causes.prepend(tr!(
                "The leader of term {term} committed an entry of term {old} without one of its own, so it may count replicas for entries of earlier terms (§5.4.2, Figure 8)."
            ));
        }
        causes
    }

    fn on_sent(&mut self, source: Source, world: &World) -> Result<(), Finding> {
        let sent = self.sent.or_default(source.node);
        *sent += 1;
        if *sent <= MESSAGE_BURST + MAX_MESSAGE_RATE * source.at.0 / 1_000_000 {
            return Ok(());
        }
        let text = tr!(
            "{} had sent {sent} messages, more than {MAX_MESSAGE_RATE} per second. A reply may be causing a request that gets the same reply.",
            describe(&source, world)
        );
        Err((MESSAGE_FLOOD, text, Vec::new()))
    }

    fn check(&mut self, record: &Record, world: &World) -> Result<(), Finding> {
        let source = Source { node: record.node, at: record.at, records: [record.cause, record.id] };
        self.clues.observe(source, record, &self.leaders, world);
        match (&record.what, Report::of(record)) {
            (RecordKind::Sent { .. }, _) if is_program(world, record.node) => return self.on_sent(source, world),
            (RecordKind::Booted, _) => _ = self.last_applied.remove(&record.node),
            (_, Some(Report::Leader { term, last_term })) => {
                self.clues.new_leader = Some(record.node);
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
        violations.push(violation_at(record, CHECK.name, kind, text, evidence));
        self.is_violated = true;
    }

    fn omission(&self) -> Option<&'static str> {
        (self.leaders.is_empty() && self.entries.is_empty()).then_some(NO_REPORTS)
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
