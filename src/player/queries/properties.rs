//! The scenario's properties and their violations.

use crate::check::{Doubt, Violation};
use crate::components::What;
use crate::player::text::sentence_case;
use crate::scenario::CheckRule;
use crate::sim::{RecordId, Time, clock};
use crate::timeline::Timeline;
use crate::trace::{Log, course, sentence};

/// How many times a promise was broken are told one by one.
pub const MAX_BROKEN: usize = 12;
/// How many records are told of one of them.
const MAX_EVIDENCE: usize = 8;
/// How far one looks from a record for the message that brought it about.
const MAX_CAUSE_DEPTH: usize = 6;

/// A promise of the scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct Promised {
    /// In a few words.
    pub brief: String,
    /// What it promises: a sentence.
    pub promise: String,
    /// Where it was broken, oldest first, the first [`MAX_BROKEN`] times.
    pub broken: Vec<Broken>,
    /// How many more times, of those that are kept.
    pub more: usize,
    /// Why nobody knows whether it holds.
    pub doubt: Option<Doubt>,
}

/// Where a promise was broken.
#[derive(Clone, Debug, PartialEq)]
pub struct Broken {
    /// Its place among all that were broken.
    pub which: usize,
    /// When, for people.
    pub at: String,
    /// What happened: a sentence.
    pub told: String,
    /// The records that show it, oldest first: when, and what; those that are remembered.
    pub evidence: Vec<(String, String)>,
}

/// Every promise of the scenario, in its order.
pub fn results(timeline: &Timeline) -> Vec<Promised> {
    let run = timeline.run();
    let of = |check: &CheckRule| {
        let all = run.violations().iter().enumerate().filter(|(_, broken)| *broken.check == *check.name());
        let count = all.clone().count();
        Promised {
            brief: check.brief().to_owned(),
            promise: check.promise(),
            broken: all.take(MAX_BROKEN).map(|(which, broken)| describe(timeline, which, check, broken)).collect(),
            doubt: run.doubt(check.name()),
            more: count.saturating_sub(MAX_BROKEN),
        }
    };
    run.document().checks.iter().map(of).collect()
}

fn describe(timeline: &Timeline, which: usize, check: &CheckRule, broken: &Violation) -> Broken {
    let world = &timeline.run().world;
    let story = timeline.tape().story().records();
    let known = |id: &RecordId| {
        let in_story = || story.binary_search_by_key(id, |record| record.id).ok().and_then(|place| story.get(place));
        timeline.log().get(*id).or_else(in_story)
    };
    // Of what was measured, people are told what it was measured at.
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

/// The message that a promise was broken by, as far as the log tells: of the record that broke it, or else of the last one
/// that shows it.
pub fn culprit(log: &Log, broken: &Violation) -> Option<RecordId> {
    let message = |id: &RecordId| {
        let mut id = *id;
        for _ in 0..MAX_CAUSE_DEPTH {
            let record = log.get(id)?;
            match record.what {
                _ if record.what.leaving().is_some() => return Some(record.id),
                // Nothing brought about a crash that somebody wanted.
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
