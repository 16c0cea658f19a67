//! Raft's commit rule (§5.4.2), from what the nodes [report](super::reports).
//!
//! A leader commits only together with an entry of its own term, so the log of every later leader ends in that term or a
//! higher one. This finds the bug of Figure 8 before an entry is overwritten, which takes rarer faults.

use crate::model::{Check, CheckKind, Record, Violation, ViolationKind, World};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap, Time, format_time};

use super::reports::Report;

const OLD_TERM_COMMIT: ViolationKind = ViolationKind::new("old-term-commit");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "raft-commit-rule",
    brief: "a leader commits only with an entry of its term",
    promise: "If a leader is the first to apply an entry, the log of every later leader ends in its term or a higher one.",
    make: || Box::<CommitRule>::default(),
};

/// The last entry that a leader was the first to apply.
#[derive(Clone, Copy)]
struct Commit {
    leader: NodeId,
    at: Time,
    term: i64,
    entry_term: i64,
    records: [RecordId; 2],
}

#[derive(Clone, Default)]
struct CommitRule {
    /// The last term that each node has led.
    led: SortedMap<NodeId, i64>,
    highest_index: Option<usize>,
    commit: Option<Commit>,
    has_last_term: bool,
    is_violated: bool,
}

impl CommitRule {
    fn on_leader(&mut self, term: i64, last_term: i64, record: &Record, world: &World) -> Option<Violation> {
        self.has_last_term = true;
        let is_unsafe = |commit: &Commit| commit.entry_term.max(last_term) < commit.term && commit.term < term;
        let Commit { leader, at, term, entry_term, records } = self.commit.filter(is_unsafe)?;
        let (leader, at, later) = (world.name(leader), format_time(at), world.name(record.node));
        let text = tr!(
            "{leader}, the leader of term {term}, committed an entry of term {entry_term} at {at} s. {later} was then elected without an entry of term {term}, so nothing protected that entry. Count replicas only for entries of the current term (§5.4.2, Figure 8)."
        );
        let (check, told, evidence) = (CHECK.name.into(), text.into(), [records, [record.cause, record.id]].concat());
        Some(Violation {
            check,
            kind: OLD_TERM_COMMIT,
            at: record.at,
            record: record.id,
            node: record.node,
            told,
            evidence,
        })
    }
}

impl Check for CommitRule {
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
        match Report::of(record).filter(|_| !self.is_violated) {
            Some(Report::Leader { term, last_term }) => {
                self.led.insert(record.node, term);
                let violation = last_term.and_then(|last_term| self.on_leader(term, last_term, record, world));
                self.is_violated = violation.is_some();
                violations.extend(violation);
            }
            Some(Report::Applied { term, index, entry_term, .. }) if Some(index) > self.highest_index => {
                self.highest_index = Some(index);
                let commit =
                    Commit { leader: record.node, at: record.at, term, entry_term, records: [record.cause, record.id] };
                self.commit = (self.led.get(&record.node) == Some(&term)).then_some(commit);
            }
            _ => {}
        }
    }

    fn omission(&self) -> Option<&'static str> {
        (!self.has_last_term).then_some("no leader has reported its lastTerm")
    }

    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of::<CommitRule>() + self.led.bytes());
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
