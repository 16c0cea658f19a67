//! Replays the verdict that a recording's document stores.

use std::rc::Rc;

use crate::model::{Check, Record, RecordKind, Verdict, Violation, ViolationKind, World};
use crate::scenario::StoredVerdict;
use crate::sim::{MemoryUsage, RecordId, Time, format_time};

const RECORDED_VIOLATION: ViolationKind = ViolationKind::new("recorded-violation");

impl StoredVerdict {
    /// Returns the verdict for a replay that has not reached a violation.
    pub(crate) fn before_violation(self, reason: &str, evidence: &[(String, Time)]) -> Verdict {
        match self {
            StoredVerdict::Holds => Verdict::Holds,
            StoredVerdict::Violated => {
                let at = format_time(evidence.last().map_or(Time::ZERO, |(_, at)| *at));
                Verdict::Inconclusive(tr!("The history is violated later, at {at} s."))
            }
            StoredVerdict::Inconclusive => Verdict::Inconclusive(reason.to_owned()),
            StoredVerdict::NotChecked => Verdict::NotChecked { reason: reason.to_owned(), pending: false },
        }
    }
}

/// Reports a stored violation when the replay reaches it.
#[derive(Clone)]
pub(super) struct StoredViolation {
    name: Rc<str>,
    property: Rc<str>,
    reason: Rc<str>,
    /// The node and time of each call and return that shows the violation. The last one is the violation itself.
    evidence: Rc<[(String, Time)]>,
    records: Vec<RecordId>,
}

impl StoredViolation {
    pub fn new(name: &str, property: &str, reason: &str, evidence: &[(String, Time)]) -> StoredViolation {
        let (name, property, reason) = (name.into(), property.into(), reason.into());
        StoredViolation { name, property, reason, evidence: evidence.into(), records: Vec::new() }
    }
}

impl Check for StoredViolation {
    fn name(&self) -> &str {
        &self.name
    }

    fn promise(&self) -> &str {
        &self.property
    }

    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let matches = |(node, at): &(String, Time)| *at == record.at && node == world.name(record.node);
        if !matches!(record.what, RecordKind::Sent { .. } | RecordKind::Arrived { .. })
            || !self.evidence.iter().any(matches)
        {
            return;
        }
        self.records.push(record.id);
        if self.evidence.last().is_some_and(matches) {
            let (check, message, evidence) = (self.name.clone(), self.reason.clone(), self.records.clone());
            violations.push(Violation {
                check,
                kind: RECORDED_VIOLATION,
                at: record.at,
                record: record.id,
                node: record.node,
                told: message,
                evidence,
            });
        }
    }

    fn weigh(&self, size: &mut MemoryUsage) {
        size.add_exclusive(size_of::<Self>() + size_of_val(&self.records[..]));
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
