//! The form in which the clock check and the snapshot check report violations.

use std::rc::Rc;

use crate::model::{Record, Violation, ViolationKind, World};
use crate::sim::RecordId;

/// A violated property's name, the cause, an explanation, and a second record as evidence.
pub(super) type Finding = (&'static str, ViolationKind, String, RecordId);

/// Builds the violation for a finding that `check` made at `record`.
pub(super) fn to_violation(check: &str, finding: Finding, record: &Record, world: &World) -> Violation {
    let (property, kind, description, other_record) = finding;
    let mut evidence = vec![other_record, record.id];
    evidence.dedup();
    Violation {
        check: Rc::from(check),
        kind,
        at: record.at,
        record: record.id,
        node: record.node,
        told: Rc::from(world.expand_names(&tr!("{property} is violated: {description}"))),
        evidence,
    }
}
