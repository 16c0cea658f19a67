//! The scenario's properties and their violations.

use crate::model::{Inconclusive, RecordKind, Verdict, Violation};
use crate::player::text::sentence_case;
use crate::scenario::CheckRule;
use crate::sim::{RecordId, Time, format_time};
use crate::timeline::Timeline;
use crate::trace::{Log, causal_graph, describe_record};

/// The number of violations listed per property. The rest are counted.
pub const MAX_LISTED_VIOLATIONS: usize = 12;
/// The number of evidence records listed per violation.
const MAX_EVIDENCE: usize = 8;
/// The number of causal steps searched for the message behind a record.
pub(super) const MAX_CAUSE_DEPTH: usize = 6;

/// A property of the scenario and its violations.
#[derive(Clone, Debug, PartialEq)]
pub struct PropertyResult {
    /// A short label.
    pub brief: String,
    /// The property's description, as a sentence.
    pub promise: String,
    /// The first [`MAX_LISTED_VIOLATIONS`] violations, oldest first.
    pub broken: Vec<ViolationModel>,
    /// The number of further recorded violations.
    pub more: usize,
    /// The limit that the check reached, if that is why it is inconclusive.
    pub doubt: Option<Inconclusive>,
    /// The result, with its reason.
    pub verdict: Verdict,
}

/// A violation of a property.
#[derive(Clone, Debug, PartialEq)]
pub struct ViolationModel {
    /// Its index among all violations in the run.
    pub which: usize,
    /// The formatted time.
    pub at: String,
    /// A sentence that describes it.
    pub told: String,
    /// The formatted time and description of each evidence record that is still available, oldest first.
    pub evidence: Vec<(String, String)>,
}

/// Returns the result of each property, in document order.
pub fn results(timeline: &Timeline) -> Vec<PropertyResult> {
    let run = timeline.run();
    let to_result = |(check, verdict): (&CheckRule, Verdict)| {
        let violations = run.violations().iter().enumerate().filter(|(_, violation)| *violation.check == *check.name());
        let count = violations.clone().count();
        PropertyResult {
            brief: check.brief().to_owned(),
            promise: check.description(),
            broken: violations
                .take(MAX_LISTED_VIOLATIONS)
                .map(|(index, violation)| describe_violation(timeline, index, violation))
                .collect(),
            doubt: run.inconclusive_reason(check.name()),
            verdict,
            more: count.saturating_sub(MAX_LISTED_VIOLATIONS),
        }
    };
    run.verdicts().map(to_result).collect()
}

fn describe_violation(timeline: &Timeline, index: usize, violation: &Violation) -> ViolationModel {
    let world = &timeline.run().world;
    let notable = timeline.marks().highlights().records();
    let find_record = |id: &RecordId| {
        let find_notable =
            || notable.binary_search_by_key(id, |record| record.id).ok().and_then(|position| notable.get(position));
        timeline.log().get(*id).or_else(find_notable)
    };
    // For a measurement, the event that caused it is more informative.
    let displayed_record = |id: &RecordId| {
        let record = find_record(id)?;
        let is_measurement = matches!(record.what, RecordKind::Measure { .. });
        find_record(&record.cause).filter(|_| is_measurement).or(Some(record))
    };
    let evidence = violation.evidence.iter().filter_map(displayed_record).take(MAX_EVIDENCE);
    ViolationModel {
        which: index,
        at: format_time(violation.at),
        told: sentence_case(&violation.told),
        evidence: evidence.map(|record| (format_time(record.at), describe_record(record, world))).collect(),
    }
}

/// Returns the message that caused a violation, searching from the violating record and then from the latest evidence.
pub fn causing_message(log: &Log, violation: &Violation) -> Option<RecordId> {
    let message = |id: &RecordId| {
        let mut id = *id;
        for _ in 0..MAX_CAUSE_DEPTH {
            let record = log.get(id)?;
            match record.what {
                _ if record.what.as_send().is_some() => return Some(record.id),
                // An injected fault has no causing message.
                RecordKind::Crashed { .. } | RecordKind::Removed { .. } => return None,
                _ => id = causal_graph::cause(record),
            }
        }
        None
    };
    std::iter::once(&violation.record).chain(violation.evidence.iter().rev()).find_map(message)
}

/// Returns the index and time of the first violation at or after the cursor, or else of the last one.
pub fn next_violation(timeline: &Timeline) -> Option<(usize, Time)> {
    let violations = timeline.run().violations();
    let index =
        violations.iter().position(|violation| violation.at >= timeline.now()).or(violations.len().checked_sub(1))?;
    Some((index, violations[index].at))
}
