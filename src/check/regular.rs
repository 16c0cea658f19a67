//! Checks regularity: a read returns the last write that completed before the read began, or a concurrent write
//! (Lamport, "On Interprocess Communication", 1986). For multiple writers it uses the weaker form in Shao, Pierce and
//! Welch, DISC 2003: a read never returns a value that was overwritten before the read began.
//!
//! Regularity is weaker than linearizability: two reads during one write may return the new value and then the old one.
//! It needs no search, so a violation is reported at the offending read. Writes are identified by their unique values.

use std::rc::Rc;

use crate::common::written_values::value_name;
use crate::model::writes::{CompletedRead, KeyHistory, TrackedWrite, WriteTracker};
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, OpPhase, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{CompactSort, MemoryUsage, RecordId, format_time};

const NAME: &str = "regular";
const PROPERTY: &str = "A read returns the last write that completed before it began, or a concurrent write, so no acknowledged write is lost.";

const MISSING_VALUE: ViolationKind = ViolationKind::new("missing-value");
const STALE_READ: ViolationKind = ViolationKind::new("stale-read");
const UNWRITTEN_VALUE: ViolationKind = ViolationKind::new("unwritten-value");
const FAILED_WRITE_READ: ViolationKind = ViolationKind::new("failed-write-read");

#[derive(Clone, Debug, Default)]
pub struct RegularityCheck {
    writes: WriteTracker,
    /// Whether a client has requested an increment, whose result is no value that was written.
    has_increments: bool,
    limit: LimitTracker,
}

impl RegularityCheck {
    /// Returns a description of the violation and the records that show it, or `None` if the read is valid. `name`
    /// formats a value.
    fn check_read(
        history: &KeyHistory,
        start: RecordId,
        read: Option<u64>,
        name: &dyn Fn(u64) -> String,
    ) -> Option<(ViolationKind, String, Vec<RecordId>)> {
        let Some(value) = read else {
            let completed = |write: &TrackedWrite| write.over.filter(|(completed, _)| *completed < start);
            let (value, invoked, (completed, at)) = history
                .writes
                .iter()
                .find_map(|(value, write)| Some((name(*value), write.called, completed(write)?)))?;
            return Some((
                MISSING_VALUE,
                tr!(
                    "returned no value, but {value} was acknowledged at {at} s, before the read began",
                    at = format_time(at)
                ),
                vec![invoked, completed],
            ));
        };
        let (write, value) = (history.writes.get(&value), name(value));
        match write {
            None if history.forgotten.is_some() => {
                Some((STALE_READ, tr!("returned {value}, which was overwritten long before"), Vec::new()))
            }
            None => Some((UNWRITTEN_VALUE, tr!("returned {value}, which was never written to that key"), Vec::new())),
            Some(write) if write.failed => {
                Some((FAILED_WRITE_READ, tr!("returned {value}, whose write failed"), vec![write.called]))
            }
            Some(write) => {
                let (newer, other) = history.successors(*write, start).next()?;
                let newer = name(newer);
                let (old_at, new_at) = (format_time(write.over?.1), format_time(other.over?.1));
                let message = tr!(
                    "returned {value}, written at {old_at} s, but {newer} had replaced it at {new_at} s, before the read began"
                );
                let evidence =
                    [write, &other].map(|write| [Some(write.called), write.over.map(|(completed, _)| completed)]);
                Some((STALE_READ, message, evidence.into_iter().flatten().flatten().collect()))
            }
        }
    }
}

impl Check for RegularityCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["ok"]
    }
    fn is_evidence(&self, record: &Record, _: &World) -> bool {
        matches!(record.what, RecordKind::Fact(Event::Operation { step: OpPhase::Ok, op: "read", .. }))
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        self.limit.mark_if_full(self.writes.overflown, record.at);
        self.has_increments |= matches!(record.what, RecordKind::Fact(Event::Operation { op: "increment", .. }));
        let Some(CompletedRead { key, of: history, began: (start, _), value }) = self.writes.observe(record) else {
            return;
        };
        if self.has_increments && value.is_some_and(|value| !history.writes.contains_key(&value)) {
            return self
                .limit
                .mark_inconclusive(record.at, "a read returned a value that an increment may have produced");
        }
        let name = |value: u64| value_name(value, world).unwrap_or_else(|| value.to_string());
        let Some((kind, message, mut evidence)) = RegularityCheck::check_read(history, start, value, &name) else {
            return;
        };
        history.silent = true;
        evidence.extend([start, record.id]);
        evidence.compact_sort();
        let message = tr!("regularity: a read of key {key} by {} {message}", world.name(record.node));
        let (at, node, record) = (record.at, record.node, record.id);
        violations.push(Violation { check: Rc::from(NAME), kind, at, record, node, told: Rc::from(message), evidence });
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        self.writes.add_memory_usage(usage);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no acknowledged write is lost", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(RegularityCheck::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{NodeId, Time};

    /// Builds a key's state from writes, each given as its value and the record IDs of its call and completion.
    fn key_history(writes: &[(u64, u64, Option<u64>)]) -> KeyHistory {
        let tracked_write = |invoked: u64, completed: Option<u64>| TrackedWrite {
            called: RecordId(invoked),
            over: completed.map(|completed| (RecordId(completed), Time(completed))),
            failed: false,
        };
        KeyHistory {
            writes: writes.iter().map(|(value, a, b)| (*value, tracked_write(*a, *b))).collect(),
            ..KeyHistory::default()
        }
    }

    fn is_violation(history: &KeyHistory, start: u64, read: Option<u64>) -> bool {
        RegularityCheck::check_read(history, RecordId(start), read, &|value| value.to_string()).is_some()
    }

    #[test]
    fn reading_an_overwritten_value_is_a_violation() {
        let history = key_history(&[(1, 10, Some(20)), (2, 30, Some(40)), (3, 50, None)]);
        assert!(
            is_violation(&history, 45, Some(1))
                && is_violation(&history, 45, None)
                && is_violation(&history, 45, Some(9))
        );
        // The last completed write, a write that is concurrent with the read, and one with an unknown outcome.
        assert!(
            !is_violation(&history, 45, Some(2))
                && !is_violation(&history, 35, Some(1))
                && !is_violation(&history, 60, Some(3))
        );
        // Concurrent writes may be ordered either way.
        let history = self::key_history(&[(1, 10, Some(40)), (2, 30, Some(35))]);
        assert!(
            !is_violation(&history, 45, Some(1))
                && !is_violation(&history, 45, Some(2))
                && !is_violation(&history, 5, None)
        );
    }

    #[test]
    fn reading_a_pruned_value_is_a_violation() {
        let writes: Vec<(u64, u64, Option<u64>)> = (1..500).map(|n| (n, n * 10, Some(n * 10 + 5))).collect();
        let mut history = key_history(&writes);
        history.reads.insert((NodeId(1), 1), (RecordId(20), Time(20)));
        history.prune(RecordId(6_000));
        assert_eq!(history.writes.len(), 499, "a read that began early may return the first");
        history.reads.clear();
        history.prune(RecordId(6_000));
        assert_eq!((history.writes.len(), history.silent), (1, false));
        assert!(is_violation(&history, 6_001, Some(3)) && !is_violation(&history, 6_001, Some(499)));
    }
}
