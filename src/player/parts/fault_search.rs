//! "Find a failure": a search over seeds and faults that runs a little in each frame.

use crate::player::action::Severity;
use crate::timeline::{Counterexample, FaultSearch, Timeline};

use super::notices::Notices;
use super::pacer::Pacer;
use super::playback::MAX_STEPS_PER_FRAME;

/// The search in progress, if any.
#[derive(Default)]
pub struct SearchSession(Option<Box<FaultSearch>>);

impl SearchSession {
    pub fn is_running(&self) -> bool {
        self.0.is_some()
    }

    /// Describes the progress of the search.
    pub fn status(&self) -> Option<String> {
        let search = self.0.as_ref()?;
        Some(if search.is_shrinking() {
            "Found a violation. Shrinking the list of faults…".to_owned()
        } else {
            tr!("Searching: {}…", search.describe_progress())
        })
    }

    /// Starts a search from the timeline's current moment and returns `true`, or explains in a notice why it cannot.
    pub fn start(&mut self, timeline: &Timeline, notices: &mut Notices) -> bool {
        if let Some(reason) = timeline.run().nothing_to_check() {
            notices.info(tr!("There is nothing to check: {reason}."));
            return false;
        }
        match FaultSearch::new(&timeline.moment()) {
            Ok(search) => self.0 = Some(Box::new(search)),
            Err(problem) => notices.warn(problem.to_string()),
        }
        self.is_running()
    }

    /// Searches for one frame. Returns the failure once the search has found and shrunk one.
    pub fn advance(&mut self, notices: &mut Notices, pacer: Pacer) -> Option<Counterexample> {
        let search = self.0.take_if(|search| pacer.run(MAX_STEPS_PER_FRAME, &mut |steps| search.advance(steps)))?;
        let failure = search.counterexample();
        if failure.is_none() {
            let tried = search.describe_progress();
            match search.inconclusive_runs() {
                0 => notices.push(Severity::Good, tr!("All properties held in {tried}.")),
                unknown => notices.info(tr!("No violation found in {tried}. Inconclusive runs: {unknown}.")),
            }
            if let Some(sentence) = search.untriggered().describe() {
                notices.info(sentence);
            }
        }
        failure
    }

    /// Ends the search early and returns the failure found so far, which may not be fully shrunk.
    pub fn stop(&mut self, notices: &mut Notices) -> Option<Counterexample> {
        let mut search = self.0.take()?;
        search.cancel();
        let failure = search.counterexample();
        if failure.is_none() {
            notices.info(tr!("Search stopped. No violation found in {}.", search.describe_progress()));
        }
        failure
    }

    /// Ends the search early and only mentions its result in a notice.
    pub fn cancel(&mut self, notices: &mut Notices) {
        if let Some(failure) = self.stop(notices) {
            notices.info(tr!("Search stopped. {}", failure.describe()));
        }
    }
}
