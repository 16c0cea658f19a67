//! Raft's commit rule (§5.4.2), from what the nodes [report](super::reports).
//!
//! A leader commits only together with an entry of its own term, so the log of every later leader ends in that term or a
//! higher one. This finds the bug of Figure 8 before an entry is overwritten, which takes rarer faults.

use crate::model::{Check, CheckKind, Record, Violation, ViolationKind, World};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap, Time, format_time};

use super::reports::{NO_REPORTS, Report, violation_at};

const OLD_TERM_COMMIT: ViolationKind = ViolationKind::new("old-term-commit");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "raft-commit-rule",
    brief: "a leader commits only with an entry of its term",
    promise: "If a leader is the first to apply an entry, the log of every later leader ends in its term or a higher one.",
    make: || Box::<CommitRule>::default(),
};

/// The same rule for programs that need not report `lastTerm`.
pub(crate) const BY_ENTRIES: CheckKind = CheckKind {
    name: "raft-term-commits",
    brief: CHECK.brief,
    promise: "If a leader is the first to apply an entry, an entry of its term is applied before any of a higher term.",
    make: || Box::new(CommitRule { follows_entries: true, ..CommitRule::default() }),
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
    follows_entries: bool,
    is_violated: bool,
}

impl CommitRule {
    fn kind(&self) -> CheckKind {
        if self.follows_entries { BY_ENTRIES } else { CHECK }
    }

    fn on_leader(&mut self, term: i64, last_term: i64, record: &Record, world: &World) -> Option<Violation> {
        self.has_last_term = true;
        let is_unsafe = |commit: &Commit| commit.entry_term.max(last_term) < commit.term && commit.term < term;
        Some(self.report(self.commit.filter(is_unsafe)?, record, world))
    }

    fn on_first_applied(&mut self, index: usize, applied: Commit, record: &Record, world: &World) -> Option<Violation> {
        // An entry that was not reported may be the leader's own.
        let is_next = self.follows_entries && self.highest_index.is_some_and(|highest| index == highest + 1);
        self.highest_index = Some(index);
        let previous =
            std::mem::replace(&mut self.commit, (self.led.get(&record.node) == Some(&applied.term)).then_some(applied));
        let is_unsafe =
            |commit: &Commit| is_next && commit.entry_term < commit.term && commit.term < applied.entry_term;
        Some(self.report(previous.filter(is_unsafe)?, record, world))
    }

    fn report(&self, commit: Commit, record: &Record, world: &World) -> Violation {
        let Commit { leader, at, term, entry_term, records } = commit;
        let (leader, at) = (world.name(leader), format_time(at));
        let text = tr!(
            "{leader}, the leader of term {term}, committed an entry of term {entry_term} at {at} s. A later leader had no entry of term {term}, so nothing protected that entry. The likely cause is counting replicas for entries of earlier terms (§5.4.2, Figure 8)."
        );
        violation_at(record, self.kind().name, OLD_TERM_COMMIT, text, [records, [record.cause, record.id]].concat())
    }
}

impl Check for CommitRule {
    fn name(&self) -> &str {
        self.kind().name
    }

    fn promise(&self) -> &str {
        self.kind().promise
    }

    fn events(&self) -> &'static [&'static str] {
        &["program-started"]
    }

    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let violation = match Report::of(record).filter(|_| !self.is_violated) {
            Some(Report::Leader { term, last_term }) => {
                self.led.insert(record.node, term);
                last_term.and_then(|last_term| self.on_leader(term, last_term, record, world))
            }
            Some(Report::Applied { term, index, entry_term, .. }) if Some(index) > self.highest_index => {
                let applied =
                    Commit { leader: record.node, at: record.at, term, entry_term, records: [record.cause, record.id] };
                self.on_first_applied(index, applied, record, world)
            }
            _ => None,
        };
        self.is_violated |= violation.is_some();
        violations.extend(violation);
    }

    fn omission(&self) -> Option<&'static str> {
        if self.follows_entries {
            return (self.led.is_empty() && self.highest_index.is_none()).then_some(NO_REPORTS);
        }
        (!self.has_last_term).then_some("no leader has reported its lastTerm")
    }

    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of::<CommitRule>() + self.led.bytes());
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
