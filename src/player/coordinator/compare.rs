//! Compares the current run, B, with a pinned run, A.

use std::rc::Rc;

use crate::link::BaselineRun;
use crate::player::action::CompareAction;
use crate::player::parts::{Baseline, SHARED_SNAPSHOT_BUDGET, build_timeline};
use crate::scenario::{Document, Problem, SimAction};
use crate::sim::Value;
use crate::timeline::{MAX_SNAPSHOT_BYTES, Timeline};

use super::Player;

impl Player {
    /// Returns the pinned run, if there is one. It follows the cursor.
    pub fn pinned(&self) -> Option<&Timeline> {
        self.baseline.as_ref().map(|baseline| baseline.timeline())
    }

    pub(super) fn dispatch_comparison(&mut self, action: CompareAction) {
        match action {
            CompareAction::Pin => self.pin_current_or_unedited(),
            CompareAction::PinPrevious => self.pin_previous_version(),
            CompareAction::PinFirst => self.pin_first_version(),
            CompareAction::Unpin => self.pin(None),
            CompareAction::Lesson => self.compare_lesson_step(),
            CompareAction::Repeat => self.repeat_comparison(),
        }
        // A full `sync` would spend the pinned run's budget for this frame again.
        self.sync_guide();
        self.sync_story();
        self.viewport.sync(&self.timeline.run().world);
    }

    pub(in crate::player) fn pin(&mut self, pinned: Option<&BaselineRun>) {
        match pinned.map(Baseline::new).transpose() {
            Ok(baseline) => self.baseline = baseline.map(Box::new),
            Err(problem) => self.notices.warn(problem.to_string()),
        }
        if let Some(baseline) = &mut self.baseline {
            self.tools.is_open = true;
            if self.timeline.playground().is_some() {
                baseline.mark_as_playground();
            }
        }
        self.share_snapshot_budget();
        self.advance_baseline();
    }

    pub(super) fn share_snapshot_budget(&mut self) {
        self.timeline.set_snapshot_budget(if self.baseline.is_some() {
            SHARED_SNAPSHOT_BUDGET
        } else {
            MAX_SNAPSHOT_BYTES
        });
    }

    /// Moves the pinned run toward the cursor.
    pub(super) fn advance_baseline(&mut self) {
        let (at, pacer) = (self.destination(), self.pacer());
        if let Some(baseline) = &mut self.baseline {
            baseline.follow(at, pacer);
            baseline.update_findings(&self.timeline);
        }
    }

    pub(super) fn is_baseline_behind(&self) -> bool {
        self.baseline.as_deref().is_some_and(Baseline::is_behind)
    }

    /// Sets a parameter from the start of the run, so that the two sides differ over their whole length.
    pub(super) fn set_initial_parameter(&mut self, name: &str, value: Value) {
        let mut run = BaselineRun::from_timeline(&self.timeline);
        remove_parameter(&mut run, name);
        run.settings.push((name.to_owned(), value));
        self.rerun(run);
    }

    /// Builds a timeline for an edited document, with the current run's seed, parameters and actions.
    pub(super) fn timeline_for(&self, document: &Rc<Document>) -> Result<Timeline, Problem> {
        let mut run = BaselineRun { document: document.clone(), ..BaselineRun::from_timeline(&self.timeline) };
        run.actions = self.actions_for(document);
        // An edit of a parameter's setting replaces the parameter's value.
        let initial_value = |document: &Document, name: &str, value: &Value| {
            let (parameter, _) = document.parameter(name, value).ok()?;
            let group = document.groups.iter().find(|group| group.name == parameter.group)?;
            Some(group.config.get(&parameter.field).cloned())
        };
        let is_unchanged = |(name, value): &&(String, Value)| {
            initial_value(document, name, value) == initial_value(self.timeline.document(), name, value)
        };
        run.settings = self.timeline.settings().iter().filter(is_unchanged).cloned().collect();
        build_timeline(run)
    }

    /// Compares the parameter values of the open lesson step with the scenario's own, under the user's faults.
    fn compare_lesson_step(&mut self) {
        let mut run = BaselineRun::from_timeline(&self.timeline);
        let document = run.document.clone();
        let Some(step) = document.lesson.as_ref().and_then(|lesson| lesson.steps.get(self.lesson.step())) else {
            return;
        };
        let has_variant = |(name, value): (&String, &Value)| uses_value(&run, name, value);
        // A guided step's run is one side, unless it already is the variant.
        let own = self.guided_step().filter(|_| !step.compare.iter().all(has_variant)).map(|_| run.clone());
        step.compare.keys().for_each(|name| remove_parameter(&mut run, name));
        self.pin(Some(own.as_ref().unwrap_or(&run)));
        run.settings.extend(step.compare.clone());
        self.rerun(run);
        self.state.playback.play_forward(&mut self.timeline);
    }

    /// Replaces the current run with another of the same scenario, at the same time.
    fn rerun(&mut self, run: BaselineRun) {
        match build_timeline(run) {
            Ok(mut timeline) => {
                if self.timeline.playground().is_some() {
                    timeline.mark_as_playground();
                }
                self.continue_with(timeline);
            }
            Err(problem) => self.notices.warn(problem.to_string()),
        }
        self.state.is_modified = true;
    }
}

fn remove_parameter(run: &mut BaselineRun, name: &str) {
    let is_parameter = |other: &str| run.document.is_same_parameter(other, name);
    run.settings.retain(|(other, _)| !is_parameter(other));
    run.actions.retain(|timed| !matches!(&timed.act, SimAction::Dial { dial: name, .. } if is_parameter(name)));
}

/// Returns whether the run sets a parameter to a value, at its start or later.
fn uses_value(run: &BaselineRun, name: &str, value: &Value) -> bool {
    let wanted = run.document.parameter(name, value).ok();
    let is_wanted = |name: &str, value: &Value| run.document.parameter(name, value).ok() == wanted;
    run.settings.iter().any(|(name, value)| is_wanted(name, value))
        || run
            .actions
            .iter()
            .any(|timed| matches!(&timed.act, SimAction::Dial { dial, value } if is_wanted(dial, value)))
}
