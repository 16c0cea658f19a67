//! What must hold, and where it did not: each promise, each time it was broken with the records that show it, and the way
//! there.

use crate::check::{Doubt, Violation};
use crate::components::What;
use crate::link::{Picked, Shown};
use crate::scenario::{CheckRule, LEAST_EVERY};
use crate::scene::Target;
use crate::sim::{RecordId, Time, clock};
use crate::timeline::{Cursor, Moment};
use crate::trace::{Log, course, sentence};

use super::notice::{NOTICE_SHOWN, sentence_case};
use super::{Action, Player, Tone};

/// How many times a promise was broken are told one by one.
pub const MAX_BROKEN: usize = 12;
/// How many records are told of one of them.
const MAX_EVIDENCE: usize = 8;
/// How far one looks from a record for the message that brought it about.
const NEAR: usize = 6;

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
pub fn promises(player: &Player) -> Vec<Promised> {
    let run = player.timeline().run();
    let of = |check: &CheckRule| {
        let all = run.violations().iter().enumerate().filter(|(_, broken)| *broken.check == *check.name());
        let count = all.clone().count();
        Promised {
            brief: check.brief().to_owned(),
            promise: check.promise(),
            broken: all.take(MAX_BROKEN).map(|(which, broken)| tell(player, which, check, broken)).collect(),
            doubt: run.doubt(check.name()),
            more: count.saturating_sub(MAX_BROKEN),
        }
    };
    run.document().checks.iter().map(of).collect()
}

fn tell(player: &Player, which: usize, check: &CheckRule, broken: &Violation) -> Broken {
    let (timeline, world) = (player.timeline(), &player.timeline().run().world);
    let story = timeline.tape().story().records();
    let known = |id: &RecordId| {
        let told = || story.binary_search_by_key(id, |record| record.id).ok().and_then(|place| story.get(place));
        timeline.log().get(*id).or_else(told)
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

impl Player {
    /// Goes to where a promise was broken and selects the message that did it.
    pub(super) fn show_broken(&mut self, which: usize) {
        if let Some(broken) = self.timeline.run().violations().get(which).cloned() {
            self.go_to_broken(broken);
        }
    }

    /// Goes to where this broke a promise.
    pub(super) fn go_to_broken(&mut self, broken: Violation) {
        // A recording is judged for the first time where it cannot have been right, but not before this.
        let judged = if self.timeline.document().is_recording() { Time(LEAST_EVERY.0) } else { Time::ZERO };
        let at = broken.at.max(judged);
        self.transport.playing = false;
        self.forwards();
        self.errand.sought = Some(Box::new(broken));
        self.seek(at);
    }

    /// At the end of the way to a broken promise: what is to be seen there.
    pub(super) fn found_broken(&mut self) {
        let Some(broken) = self.errand.sought.take() else { return };
        let world = &self.timeline.run().world;
        let node = world.node(broken.node).map(|_| Target::Node(broken.node));
        self.view.selected = culprit(self.timeline.log(), &broken).map(Target::Flight).or(node);
        // Whoever has come to see it wants to know what it was.
        self.forget_broken();
        self.say_broken(&broken, None);
    }

    /// The moment at which a promise was broken, and how it is shown.
    pub fn moment_of_broken(&self, which: usize) -> Option<(Moment, Shown)> {
        let broken = self.timeline.run().violations().get(which)?;
        let mut moment = self.moment();
        moment.acts.retain(|stamped| stamped.at <= broken.at);
        moment.cursor = Cursor { at: broken.at, steps: None };
        let message = culprit(self.timeline.log(), broken).map(|record| Picked::Message(record.0));
        let shown = Shown { digest: None, playing: false, selection: message, step: None, ..self.shown() }.alone();
        Some((moment, shown))
    }

    /// More promises are broken than before, or fewer, because one has gone back.
    pub(super) fn tell_broken(&mut self) {
        let count = self.timeline.run().violations().len();
        if count < self.said.broken {
            // One has gone back to before it; it is told again where it breaks again.
            self.said.broken = count;
            self.forget_broken();
        }
        let run = self.timeline.run();
        let last = run.violations().last().filter(|_| count > self.said.broken && self.errand.journey.is_none());
        let Some(broken) = last.cloned() else { return };
        self.said.broken = count;
        // The last one is enough; the header counts them.
        self.forget_broken();
        self.say_broken(&broken, Some(("Show", Action::Show(count - 1))));
    }

    /// Says what was broken, in the document's own words; what it came to stands with the promises.
    fn say_broken(&mut self, broken: &Violation, leads: Option<(&'static str, Action)>) {
        let checks = &self.timeline.run().document().checks;
        let rule = checks.iter().find(|check| *check.name() == *broken.check && check.worded());
        let told = match (rule, &leads) {
            (Some(rule), Some(_)) => rule.promise(),
            _ => sentence_case(&broken.told),
        };
        self.tell(Tone::Warn, format!("A promise is broken at {} s: {told}", clock(broken.at)));
        if let Some(notice) = self.said.notices.last_mut() {
            (notice.leads, notice.left) = (leads, NOTICE_SHOWN);
        }
    }

    /// Takes back what was said of broken promises.
    pub(super) fn forget_broken(&mut self) {
        self.said.notices.retain(|notice| !matches!(notice.leads, Some((_, Action::Show(_)))));
    }

    /// The next promise that is broken after the cursor, or else the first; of those that are known here.
    pub fn next_broken(&self) -> Option<(usize, Time)> {
        let (all, now) = (self.timeline.run().violations(), self.timeline.now());
        let next = all.iter().position(|broken| broken.at >= now).or(all.len().checked_sub(1))?;
        Some((next, all[next].at))
    }
}

/// The message that a promise was broken by, as far as the log tells: of the record that broke it, or else of the last one
/// that shows it.
fn culprit(log: &Log, broken: &Violation) -> Option<RecordId> {
    let message = |id: &RecordId| {
        let mut id = *id;
        for _ in 0..NEAR {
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
