//! Compares the current run, B, with a pinned run, A.

use std::rc::Rc;

use crate::link::Pinned;
use crate::player::action::Comparing;
use crate::player::parts::{Baseline, SHARED_BUDGET};
use crate::scenario::{Act, Document, Problem};
use crate::sim::Value;
use crate::timeline::{MAX_BYTES, Moment, Timeline};

use super::Player;

impl Player {
    /// Returns the pinned run, if there is one. It follows the cursor.
    pub fn pinned(&self) -> Option<&Timeline> {
        self.baseline.as_ref().map(|baseline| baseline.timeline())
    }

    pub(super) fn dispatch_comparison(&mut self, action: Comparing) {
        match action {
            Comparing::Pin => self.pin(Some(&Pinned::of(&self.timeline))),
            Comparing::Unpin => self.pin(None),
            Comparing::Lesson => self.compare_lesson_step(),
        }
    }

    pub(super) fn pin(&mut self, pinned: Option<&Pinned>) {
        match pinned.map(Baseline::new).transpose() {
            Ok(baseline) => self.baseline = baseline.map(Box::new),
            Err(problem) => self.notices.warn(problem.to_string()),
        }
        self.share_snapshot_budget();
        self.follow_with_baseline();
    }

    pub(super) fn share_snapshot_budget(&mut self) {
        self.timeline.set_snapshot_budget(if self.baseline.is_some() { SHARED_BUDGET } else { MAX_BYTES });
    }

    /// Moves the pinned run toward the cursor. Returns whether it is still behind.
    pub(super) fn follow_with_baseline(&mut self) -> bool {
        let at = self.destination();
        self.baseline.as_mut().is_some_and(|baseline| {
            baseline.follow(at);
            baseline.is_behind()
        })
    }

    /// Sets a parameter from the start of the run, so that the two sides differ over their whole length.
    pub(super) fn set_from_start(&mut self, name: &str, value: Value) {
        let mut run = Pinned::of(&self.timeline);
        forget_parameter(&mut run, name);
        run.settings.push((name.to_owned(), value));
        self.rerun(run);
    }

    /// Builds a timeline for an edited document, with the current run's seed, parameters and actions.
    pub(super) fn run_for(&self, document: &Rc<Document>) -> Result<Timeline, Problem> {
        let mut run = Pinned { document: document.clone(), ..Pinned::of(&self.timeline) };
        // An edit of a parameter's setting replaces the parameter's value.
        let initial = |document: &Document, name: &str, value: &Value| {
            let (parameter, _) = document.parameter(name, value).ok()?;
            let group = document.groups.iter().find(|group| group.name == parameter.group)?;
            Some(group.config.get(&parameter.field).cloned())
        };
        let is_kept = |(name, value): &&(String, Value)| {
            initial(document, name, value) == initial(self.timeline.document(), name, value)
        };
        run.settings = self.timeline.settings().iter().filter(is_kept).cloned().collect();
        timeline_of(run)
    }

    /// Compares the parameter values of the open lesson step with the scenario's own, under the user's faults.
    fn compare_lesson_step(&mut self) {
        let mut run = Pinned::of(&self.timeline);
        let document = run.document.clone();
        let Some(step) = document.lesson.as_ref().and_then(|lesson| lesson.steps.get(self.lesson.step())) else {
            return;
        };
        step.compare.keys().for_each(|name| forget_parameter(&mut run, name));
        self.pin(Some(&run));
        run.settings.extend(step.compare.clone());
        self.rerun(run);
        self.playback.play_forward(&mut self.timeline);
    }

    /// Replaces the current run with another of the same scenario, at the same time.
    fn rerun(&mut self, run: Pinned) {
        match timeline_of(run) {
            Ok(timeline) => self.continue_with(timeline),
            Err(problem) => self.notices.warn(problem.to_string()),
        }
        self.touched = true;
    }
}

fn timeline_of(Pinned { document, seed, settings, acts }: Pinned) -> Result<Timeline, Problem> {
    Timeline::with_acts(document.clone(), &Moment { document, seed, settings, acts, cursor: Default::default() })
}

fn forget_parameter(run: &mut Pinned, name: &str) {
    let document = &run.document;
    let parameter = document.dials.iter().find(|dial| dial.name == name || document.parameter_name(dial) == name);
    let is_named =
        |other: &str| parameter.is_some_and(|dial| dial.name == other || document.parameter_name(dial) == other);
    run.settings.retain(|(other, _)| !is_named(other));
    run.acts.retain(|action| !matches!(&action.act, Act::Dial { dial, .. } if is_named(dial)));
}
