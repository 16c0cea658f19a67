//! Sets up the run of a lesson step, and performs the step's scripts as ordinary actions.

use std::rc::Rc;

use crate::scenario::{Document, Experiment, LessonStep, Run, ScriptedAction, SimAction};
use crate::sim::{Micros, Time, Value};

use super::{BranchId, Cursor, Timeline};

/// The most simulation steps that a setup, or a look ahead for a condition, may take. A longer setup fails.
const MAX_SETUP_STEPS: u64 = 1_000_000;
/// A scripted action that is not possible yet, such as one on the leader during an election, is tried this often.
const RETRY_INTERVAL: Micros = Micros::ms(20);

/// A step at the moment when the reader takes over.
pub(crate) struct StepStart {
    pub timeline: Timeline,
    /// When the step's `pause_when` is met.
    pub pause_at: Option<Time>,
}

impl StepStart {
    /// Simulates a step's setup. `changes` are parameter values that replace the step's own.
    ///
    /// # Errors
    /// Returns a message if there is no such step, or its setup cannot be performed.
    pub fn new(
        document: &Rc<Document>,
        index: usize,
        seed: Option<u64>,
        changes: &[(String, Value)],
    ) -> Result<StepStart, String> {
        let step = document.guided_steps().get(index).ok_or("the lesson has no such step")?;
        let setup = step.setup.clone().unwrap_or_default();
        let is_kept =
            |(name, _): &(String, Value)| changes.iter().all(|(other, _)| !document.is_same_parameter(name, other));
        let settings = setup.settings.into_iter().filter(is_kept).chain(changes.iter().cloned()).collect();
        let seed = seed.or(setup.seed).unwrap_or(document.seed);
        let mut timeline = Timeline::new(document.clone(), seed, settings).map_err(|problem| problem.to_string())?;
        timeline.observe_step(index);
        for (number, entry) in (1..).zip(&setup.actions) {
            timeline
                .perform_before(entry, setup.at)
                .map_err(|reason| tr!("action {number} of the setup failed: {reason}"))?;
        }
        timeline.simulate_setup(setup.at)?;
        let first_time =
            |condition| timeline.run.first_time(condition, setup.at + step.limit(document), MAX_SETUP_STEPS);
        let pause_at = setup
            .pause_when
            .as_ref()
            .map(|condition| first_time(condition).ok_or("pause_when is never met"))
            .transpose()?;
        Ok(StepStart { timeline, pause_at })
    }
}

impl Timeline {
    /// Makes the run observe the experiment of a guided step. Call it before the first seek.
    pub(crate) fn observe_step(&mut self, index: usize) {
        self.observed_step = Some(index);
        self.run.observe_step(index);
    }

    /// Keeps the history, which no longer belongs to a guided step.
    pub(crate) fn leave_step(&mut self) {
        self.observed_step = None;
        self.run.end_experiment();
    }

    /// Returns the run of a snapshot. One from before the step was left still has the experiment, which is dropped.
    pub(super) fn without_left_step(&self, mut run: Run) -> Run {
        if self.observed_step.is_none() {
            run.end_experiment();
        }
        run
    }

    /// See [`Run::start_experiment`](crate::scenario::Run::start_experiment).
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn start_experiment(&mut self) {
        self.run.start_experiment();
    }

    /// Returns the guided step that this history belongs to.
    pub(crate) fn step_of_lesson(&self) -> Option<&LessonStep> {
        self.run.experiment().map(Experiment::step)
    }

    /// Returns the actions before the cursor that are not part of the step's setup.
    pub(crate) fn reader_actions(&self) -> &[super::TimedAction] {
        let (start, applied) =
            (self.step_of_lesson().map_or(Time::ZERO, LessonStep::start), &self.actions()[..self.next_action]);
        &applied[applied.partition_point(|timed| timed.at < start)..]
    }

    /// Returns the text of the step's button, if the action is the one that it performs.
    fn button_for(&self, timed: &super::TimedAction) -> Option<String> {
        let experiment = self.run.experiment()?;
        let step = experiment.step();
        if experiment.is_off_script()
            || step.only_plays()
            || step.is_fix()
            || self.reader_actions().first() != Some(timed)
        {
            return None;
        }
        Some(tr!("{}", step.action.as_ref()?.label))
    }

    /// Describes an action as an event of a story. The text of the step's button stands for a change of a setting.
    pub(crate) fn narrate_action(&self, timed: &super::TimedAction) -> String {
        let is_setting = matches!(timed.act, SimAction::Dial { .. } | SimAction::Set { .. } | SimAction::Add { .. });
        match self.button_for(timed) {
            Some(label) if is_setting => label,
            _ => timed.act.narrate(&self.document, &self.run.world),
        }
    }

    /// Returns the initial values of the parameters that the step lets the reader change, where they are set.
    pub(crate) fn step_parameter_values(&self) -> Vec<(String, Value)> {
        let listed = self.step_of_lesson().map_or(&[][..], LessonStep::parameters);
        let is_listed = |name: &str| listed.iter().any(|other| self.document.is_same_parameter(other, name));
        self.settings.iter().filter(|(name, _)| is_listed(name)).cloned().collect()
    }

    fn simulate_setup(&mut self, at: Time) -> Result<(), String> {
        let cursor = Cursor { at, steps: None };
        self.begin_seek(cursor);
        let is_reached = self.continue_seek(cursor, MAX_SETUP_STEPS.saturating_sub(self.run.steps()));
        is_reached.then_some(()).ok_or_else(|| tr!("the setup takes more than {MAX_SETUP_STEPS} simulation steps"))
    }

    /// Returns when a scripted action is due, if that is before `limit`.
    fn due_time(&self, entry: &ScriptedAction, previous: Time, limit: Time) -> Option<Time> {
        let met_at =
            entry.when.as_ref().map_or(Some(previous), |when| self.run.first_time(when, limit, MAX_SETUP_STEPS))?;
        Some(met_at.max(entry.at.unwrap_or_default()) + entry.wait.unwrap_or_default())
    }

    fn perform_before(&mut self, entry: &ScriptedAction, limit: Time) -> Result<(), String> {
        self.simulate_setup(entry.at.unwrap_or_default().clamp(self.now(), limit))?;
        let mut due = self.due_time(entry, self.now(), limit).ok_or("its condition is not met in time")?;
        let mut reason = "it comes too late".to_owned();
        while due < limit {
            self.simulate_setup(due)?;
            match entry.action.resolve(&self.run.world) {
                Ok(action) => return self.act(action),
                Err(unresolved) => (reason, due) = (unresolved, due + RETRY_INTERVAL),
            }
        }
        Err(reason)
    }
}

/// Performs a step's script, or its challenge's solution, while the run plays.
///
/// Its position follows from the actions in the timeline, so it needs no care after a seek or on another branch.
#[derive(Default)]
pub(crate) struct ScriptRunner {
    /// Whether the reader has pressed the step's button. The script also continues a first action that was done by hand.
    is_started: bool,
    is_solution: bool,
    /// When the next action is due, for a branch and its number of actions.
    due: Option<((BranchId, usize), Option<Time>)>,
    /// The cursor of the timeline that was copied. A seek can pass a due action, which then cannot happen any earlier.
    not_before: Time,
}

impl ScriptRunner {
    pub fn for_action() -> ScriptRunner {
        ScriptRunner { is_started: true, ..ScriptRunner::default() }
    }

    pub fn for_solution() -> ScriptRunner {
        ScriptRunner { is_solution: true, ..ScriptRunner::default() }
    }

    pub fn is_solution(&self) -> bool {
        self.is_solution
    }

    /// Returns a runner for a [copy](Timeline::copy_before) of the timeline. It keeps the due time, which counts
    /// from when the button was pressed.
    pub fn for_copy(&self, source: &Timeline) -> ScriptRunner {
        let due = self.due.filter(|(version, _)| *version == (source.branch().id, source.actions().len()));
        ScriptRunner {
            due: due.map(|((_, count), due)| ((BranchId(0), count), due)),
            not_before: source.now(),
            ..*self
        }
    }

    /// Returns whether the button has been pressed, but the first action is still to come.
    pub fn is_starting(&self, timeline: &Timeline) -> bool {
        self.pending(timeline).is_some() && timeline.reader_actions().is_empty()
    }

    fn pending<'a>(&self, timeline: &'a Timeline) -> Option<&'a ScriptedAction> {
        let experiment = timeline.run.experiment().filter(|experiment| experiment.outcome().is_none())?;
        // Actions that lie ahead of the cursor are replayed, not performed again.
        timeline.actions().get(timeline.next_action).is_none().then_some(())?;
        let step = experiment.step();
        if self.is_solution {
            return step.live_challenge()?.solution.get(timeline.reader_actions().len());
        }
        let is_first = self.is_started && experiment.started_at().is_none();
        step.script().get(experiment.performed()).filter(|_| is_first || experiment.awaits_script())
    }

    /// Returns when the next action is due. A frame should end there.
    pub fn due(&mut self, timeline: &Timeline) -> Option<Time> {
        let (entry, version) = (self.pending(timeline)?, (timeline.branch().id, timeline.actions().len()));
        if self.due.is_none_or(|(known, _)| known != version) {
            let previous = timeline.reader_actions().last().map_or(timeline.now(), |timed| timed.at);
            let limit = timeline.now() + timeline.step_of_lesson()?.limit(timeline.document());
            self.due = Some((version, timeline.due_time(entry, previous, limit)));
        }
        Some(self.due?.1?.max(self.not_before))
    }

    /// Returns the action to perform now, if there is one. Call it again after performing it.
    pub fn take_due(&mut self, timeline: &Timeline) -> Option<SimAction> {
        self.due(timeline).filter(|due| *due <= timeline.now())?;
        // Performing the action changes the version, so this matters only if it turns out to be impossible.
        self.due.iter_mut().for_each(|(_, due)| *due = Some(timeline.now() + RETRY_INTERVAL));
        self.pending(timeline)?.action.resolve(&timeline.run.world).ok()
    }

    /// Plays a timeline until its experiment has an outcome or `limit` is reached. Returns `false` if that takes more than
    /// `budget` simulation steps, in which case the call can be repeated.
    pub fn play(&mut self, timeline: &mut Timeline, limit: Time, budget: u64) -> bool {
        /// The outcome is noticed this late at most. Its time is exact.
        const SLICE: Micros = Micros::ms(250);
        let last_step = timeline.run.steps().saturating_add(budget);
        let is_open =
            |timeline: &Timeline| timeline.run.experiment().is_some_and(|experiment| experiment.outcome().is_none());
        while is_open(timeline) && timeline.now() < limit && timeline.run.world.halted().is_none() {
            while let Some(action) = self.take_due(timeline) {
                _ = timeline.act(action);
            }
            let until = self.due(timeline).unwrap_or(limit).min(limit).min(timeline.now() + SLICE);
            if !timeline.advance(until, last_step.saturating_sub(timeline.run.steps())) {
                return false;
            }
        }
        true
    }
}
