//! The scenario's properties and their violations.

use crate::model::{Doubt, Verdict, Violation, What};
use crate::player::text::sentence_case;
use crate::scenario::CheckRule;
use crate::sim::{RecordId, Time, clock};
use crate::timeline::Timeline;
use crate::trace::{Log, course, sentence};

/// The number of violations listed per property. The rest are counted.
pub const MAX_BROKEN: usize = 12;
/// The number of evidence records listed per violation.
const MAX_EVIDENCE: usize = 8;
/// The number of causal steps searched for the message behind a record.
const MAX_CAUSE_DEPTH: usize = 6;

/// A property of the scenario and its violations.
#[derive(Clone, Debug, PartialEq)]
pub struct Promised {
    /// A short label.
    pub brief: String,
    /// The property's description, as a sentence.
    pub promise: String,
    /// The first [`MAX_BROKEN`] violations, oldest first.
    pub broken: Vec<Broken>,
    /// The number of further recorded violations.
    pub more: usize,
    /// The limit that the check reached, if that is why it is inconclusive.
    pub doubt: Option<Doubt>,
    /// The result, with its reason.
    pub verdict: Verdict,
}

/// A violation of a property.
#[derive(Clone, Debug, PartialEq)]
pub struct Broken {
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
pub fn results(timeline: &Timeline) -> Vec<Promised> {
    let run = timeline.run();
    let of = |(check, verdict): (&CheckRule, Verdict)| {
        let all = run.violations().iter().enumerate().filter(|(_, broken)| *broken.check == *check.name());
        let count = all.clone().count();
        Promised {
            brief: check.brief().to_owned(),
            promise: check.promise(),
            broken: all.take(MAX_BROKEN).map(|(which, broken)| describe(timeline, which, check, broken)).collect(),
            doubt: run.doubt(check.name()),
            verdict,
            more: count.saturating_sub(MAX_BROKEN),
        }
    };
    run.verdicts().map(of).collect()
}

fn describe(timeline: &Timeline, which: usize, check: &CheckRule, broken: &Violation) -> Broken {
    let world = &timeline.run().world;
    let story = timeline.tape().story().records();
    let known = |id: &RecordId| {
        let in_story = || story.binary_search_by_key(id, |record| record.id).ok().and_then(|place| story.get(place));
        timeline.log().get(*id).or_else(in_story)
    };
    // For a measurement, the event that caused it is more informative.
    let shown = |id: &RecordId| {
        let record = known(id)?;
        let measured = matches!(record.what, What::Measure { .. });
        known(&record.cause).filter(|_| measured).or(Some(record))
    };
    let evidence = broken.evidence.iter().filter_map(shown).take(MAX_EVIDENCE);
    Broken {
        which,
        at: clock(broken.at),
        told: sentence_case(check.besides(&broken.told)),
        evidence: evidence.map(|record| (clock(record.at), sentence(record, world))).collect(),
    }
}

/// Returns the message that caused a violation, searching from the violating record and then from the latest evidence.
pub fn culprit(log: &Log, broken: &Violation) -> Option<RecordId> {
    let message = |id: &RecordId| {
        let mut id = *id;
        for _ in 0..MAX_CAUSE_DEPTH {
            let record = log.get(id)?;
            match record.what {
                _ if record.what.leaving().is_some() => return Some(record.id),
                // An injected fault has no causing message.
                What::Crashed { .. } | What::Removed { .. } => return None,
                _ => id = course::cause(record),
            }
        }
        None
    };
    std::iter::once(&broken.record).chain(broken.evidence.iter().rev()).find_map(message)
}

/// Returns the index and time of the first violation at or after the cursor, or else of the last one.
pub fn next_violation(timeline: &Timeline) -> Option<(usize, Time)> {
    let all = timeline.run().violations();
    let index = all.iter().position(|violation| violation.at >= timeline.now()).or(all.len().checked_sub(1))?;
    Some((index, all[index].at))
}
