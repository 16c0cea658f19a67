//! The remedies that Play offers: those that a playground declares, or those that help an architecture in a test.

use crate::analysis::{Candidate, RemedySearch};
use crate::link::BaselineRun;
use crate::player::Player;
use crate::player::export::animation::playback_time;
use crate::player::text::translated;
use crate::scenario::Remedy;
use crate::sim::Time;
use crate::timeline::{Cursor, TimedAction, Timeline};

const MAX_OFFERS: usize = 3;
/// A fix that removes this share of the harm is offered at once. The last place waits for the end of the search.
const CLEAR_GAIN: f64 = 0.5;
/// The test runs have at most this long before the first fault, and this long after the last, in seconds of playback.
const LEAD_SECONDS: f64 = 5.0;
const TAIL_SECONDS: f64 = 20.0;

/// The search for the remedies of an architecture. An offer keeps its place, so that no button moves under the pointer.
pub struct Suggestions {
    pub actions: Vec<TimedAction>,
    search: RemedySearch,
    offered: Vec<Candidate>,
}

impl Suggestions {
    pub fn new(timeline: &Timeline, actions: &[TimedAction], speed: f64) -> Option<Suggestions> {
        let document = timeline.run().document();
        if timeline.playground().is_some() || !document.has_calls() || actions.last()?.act.redesign().is_some() {
            return None;
        }
        let mut run = BaselineRun { actions: actions.to_vec(), ..BaselineRun::from_timeline(timeline) };
        // A steady system can meet the faults sooner, so the search is as fast after an hour of play as after a second.
        let is_steady =
            document.cues.is_empty() && document.load.is_empty() && crate::analysis::traffic_peaks(document).is_empty();
        if is_steady {
            let skipped = actions.first()?.at.0.saturating_sub(playback_time(LEAD_SECONDS, speed).0);
            for timed in &mut run.actions {
                timed.at = Time(timed.at.0 - skipped);
            }
        }
        let end = Cursor { at: run.actions.last()?.at + playback_time(TAIL_SECONDS, speed), steps: None };
        let search = RemedySearch::of_moment(run.into_moment(end), timeline.run()).ok()?;
        Some(Suggestions { actions: actions.to_vec(), search, offered: Vec::new() })
    }

    /// Takes up to `budget` steps. Returns whether there was work to do.
    pub fn advance(&mut self, budget: u64) -> bool {
        if self.search.is_finished() {
            return false;
        }
        let known = self.search.found.tested.len();
        self.search.advance(budget);
        if self.search.found.tested.len() == known && !self.search.is_finished() {
            return true;
        }
        for tested in self.search.found.best() {
            let room = MAX_OFFERS - self.offered.len();
            let is_due = if self.search.is_finished() { room > 0 } else { room > 1 && tested.gain >= CLEAR_GAIN };
            if is_due && !self.offered.contains(&tested.candidate) {
                self.offered.push(tested.candidate.clone());
            }
        }
        true
    }
}

pub(super) fn is_in_use(remedy: &Remedy, run: &BaselineRun) -> bool {
    // A link may spell a name or a value differently, so it is their results that are compared.
    run.document.structure_with(&run.settings) == run.document.structure_with(&remedy.applied_to(&run.settings))
}

/// Returns the index and the label of each remedy that the run does not have yet.
pub(super) fn offers(player: &Player) -> Vec<(usize, String)> {
    let timeline = player.timeline();
    let Some(playground) = timeline.playground() else {
        let offered = player.play.suggestions.iter().flat_map(|suggestions| &suggestions.offered);
        return offered.map(|candidate| candidate.fix.label.clone()).enumerate().collect();
    };
    let unused = player.play.unused_remedies.get_or_init(|| {
        let run = BaselineRun::from_timeline(timeline);
        (0..playground.remedies.len()).filter(|index| !is_in_use(&playground.remedies[*index], &run)).collect()
    });
    unused.iter().map(|index| (*index, translated(&playground.remedies[*index].label))).collect()
}

/// Returns a run with the offered remedy that has this index.
pub(super) fn apply(player: &Player, index: usize, mut run: BaselineRun) -> Option<BaselineRun> {
    match player.timeline().playground() {
        Some(playground) => run.settings = playground.remedies.get(index)?.applied_to(&run.settings),
        None => {
            let candidate = player.play.suggestions.as_ref()?.offered.get(index)?;
            if !candidate.apply(&mut run.document, &mut run.actions) {
                return None;
            }
        }
    }
    Some(run)
}
