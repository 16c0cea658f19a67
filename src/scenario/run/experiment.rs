//! The experiment of a lesson step: what the reader did, and what came of it.
//!
//! It only observes. It is part of the run so that it follows rewinding, branches and links, and its result depends on
//! the timed actions alone, not on where frames end.

use std::rc::Rc;

use crate::model::names::Vocabulary;
use crate::model::{Record, World};
use crate::scenario::condition::KindSet;
use crate::scenario::lesson::{TARGET_VALUE, is_true};
use crate::scenario::{
    Condition, ConditionWatcher, Document, EvalContext, LessonStep, LessonTool, RunPosition, SimAction, ValueUnit,
};
use crate::sim::{Micros, NodeId, Time};

use super::Run;
use super::measurements::{Measurements, Quantity, Values, evaluate_with};

/// How often the goal of a live challenge is evaluated.
const GOAL_INTERVAL: Micros = Micros::ms(50);
/// The number of the reader's other actions that a result lists.
const MAX_OTHER_ACTIONS: usize = 3;

/// How an experiment ended.
#[derive(Clone, Debug)]
pub(crate) struct Outcome {
    pub at: Time,
    pub values: Values,
    /// The first answer that the run satisfies, if the question's premise happened.
    pub answer: Option<usize>,
    /// Whether the step's explanation applies to this run. In a challenge, whether it is solved.
    pub is_expected: bool,
}

impl Outcome {
    pub fn satisfies(&self, expression: &str) -> bool {
        is_true(evaluate_with(expression, &self.values))
    }

    /// Returns a value by its name, or else the number that an expression gives.
    pub fn quantity(&self, expression: &str) -> Quantity {
        let named = self.values.iter().find(|(name, _)| name == expression).map(|(_, quantity)| quantity.clone());
        named.unwrap_or_else(|| Quantity::Number(evaluate_with(expression, &self.values), ValueUnit::Number))
    }

    #[cfg(not(target_arch = "wasm32"))]
    pub fn describe_values(&self) -> String {
        let values = self.values.iter().filter(|(name, _)| name != TARGET_VALUE);
        values.map(|(name, value)| format!("{name} = {}", value.text())).collect::<Vec<_>>().join(", ")
    }
}

/// What a reader's action means to the step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ActionRole {
    /// The next action of the step's script.
    Scripted,
    /// A use of a challenge's tool.
    Counted,
    /// A change of a challenge's parameter.
    Free,
    Other,
}

#[derive(Clone)]
pub(crate) struct Experiment {
    document: Rc<Document>,
    index: usize,
    /// Present from the reader's first action on.
    measurements: Option<Measurements>,
    start_position: RunPosition,
    /// The node of the first action.
    target: Option<Quantity>,
    /// The number of the script's actions that have been performed, or of a challenge's counted actions.
    performed: usize,
    last_action_at: Time,
    /// The first actions that the step did not ask for.
    other_actions: Vec<SimAction>,
    /// Whether the reader began with one of those.
    is_off_script: bool,
    until: Option<ConditionWatcher>,
    /// When the experiment next starts, ends or evaluates its goal.
    due: Option<Time>,
    outcome: Option<Rc<Outcome>>,
}

impl Experiment {
    pub fn index(&self) -> usize {
        self.index
    }

    pub fn step(&self) -> &LessonStep {
        step_of(&self.document, self.index)
    }

    /// Returns the time of the reader's first action.
    pub fn started_at(&self) -> Option<Time> {
        self.measurements.as_ref().map(Measurements::since)
    }

    pub fn performed(&self) -> usize {
        self.performed
    }

    /// Returns whether the reader has begun the script, and the rest of it has yet to be performed.
    pub fn awaits_script(&self) -> bool {
        self.outcome.is_none() && !self.is_off_script && (1..self.step().script().len()).contains(&self.performed)
    }

    pub fn other_actions(&self) -> &[SimAction] {
        &self.other_actions
    }

    pub fn is_off_script(&self) -> bool {
        self.is_off_script
    }

    pub fn outcome(&self) -> Option<&Outcome> {
        self.outcome.as_deref()
    }

    /// Returns the outcome, unless the reader took an action that the step does not allow.
    pub fn counted_outcome(&self) -> Option<&Outcome> {
        if self.other_actions().is_empty() { self.outcome() } else { None }
    }

    /// Returns the time of the result, if it is known in advance.
    pub fn expected_end(&self) -> Option<Time> {
        let is_fixed = self.until.is_none() && self.step().live_challenge().is_none() && !self.awaits_script();
        self.due.filter(|_| is_fixed && self.measurements.is_some())
    }

    /// Returns whether a live challenge has used up its actions.
    pub fn is_out_of_actions(&self) -> bool {
        let max = self.step().live_challenge().and_then(|challenge| challenge.max_actions);
        max.is_some_and(|max| self.performed >= max as usize)
    }

    /// Returns whether a live challenge has this action among its tools and targets, however many actions are left.
    pub fn offers(&self, action: &SimAction, world: &World) -> bool {
        let targets = self.step().live_challenge().map_or(&[][..], |challenge| &challenge.targets);
        let is_target = |name: &&str| {
            let matches =
                |group: &String| group == name || world.find(name).is_some_and(|id| world.matches_target(id, group));
            targets.is_empty() || targets.iter().any(matches)
        };
        LessonTool::of(action, world).filter(|tool| self.step().has_tool(*tool)).is_some_and(|tool| {
            matches!(tool, LessonTool::Partition | LessonTool::Zone) || action.user_strings().iter().all(is_target)
        })
    }

    /// Classifies an action before it changes the world. Returns `None` for an action of the setup or after the result.
    pub(super) fn role_of(&self, action: &SimAction, world: &World) -> Option<ActionRole> {
        let step = self.step();
        if self.outcome.is_some() || world.now() < step.start() || step.result.is_none() {
            return None;
        }
        let is_listed =
            |name: &str| step.parameters().iter().any(|listed| self.document.is_same_parameter(listed, name));
        let next = step.script().get(self.performed).filter(|_| !self.is_off_script);
        Some(match (step.live_challenge(), action) {
            (Some(_), SimAction::Dial { dial: name, .. }) if is_listed(name) => ActionRole::Free,
            (Some(_), _) if self.offers(action, world) && !self.is_out_of_actions() => ActionRole::Counted,
            _ if next.is_some_and(|next| next.action.matches(action, &self.document, world)) => ActionRole::Scripted,
            _ => ActionRole::Other,
        })
    }

    /// Returns the measurements that an action would start. Call it before the action changes the world.
    pub(super) fn prepare(&self, cx: &EvalContext) -> Option<Measurements> {
        self.measurements.is_none().then(|| Measurements::start(self.step(), cx.world.now(), &self.document, cx))
    }

    pub(super) fn on_action(
        &mut self,
        action: &SimAction,
        (role, prepared): (ActionRole, Option<Measurements>),
        position: RunPosition,
        cx: &EvalContext,
    ) {
        let is_first = prepared.is_some();
        if is_first {
            let named = action.user_strings().first().and_then(|name| cx.world.find(name));
            let added =
                || cx.world.nodes().last().map(|(id, _)| id).filter(|_| matches!(action, SimAction::Add { .. }));
            self.target = added().or(named).map(|id| Quantity::node(id, cx.world));
            self.is_off_script = role == ActionRole::Other;
            (self.measurements, self.start_position) = (prepared, position);
        }
        self.performed += usize::from(matches!(role, ActionRole::Scripted | ActionRole::Counted));
        if role == ActionRole::Other && self.other_actions.len() < MAX_OTHER_ACTIONS {
            self.other_actions.push(action.clone());
        }
        if is_first || role != ActionRole::Other {
            self.await_result(position.0);
        }
    }

    /// Schedules what follows an action at `now`.
    fn await_result(&mut self, now: Time) {
        let document = self.document.clone();
        let step = step_of(&document, self.index);
        let until = step.result.as_ref().and_then(|result| result.until.as_ref());
        self.last_action_at = now;
        self.due = Some(match (step.script().get(self.performed).filter(|_| self.awaits_script()), until) {
            (Some(next), _) => now.max(next.at.unwrap_or(now)) + next.wait.unwrap_or_default() + step.limit(&document),
            (None, Some(until)) if step.live_challenge().is_none() => {
                self.until = Some(ConditionWatcher::new(until));
                now + step.limit(&document)
            }
            _ => now + step.wait(&document),
        });
    }

    fn measuring(&mut self) -> Option<(&mut Measurements, &LessonStep)> {
        let measurements = self.measurements.as_mut().filter(|_| self.outcome.is_none())?;
        Some((measurements, step_of(&self.document, self.index)))
    }

    pub(super) fn on_sample(&mut self, world: &World, node: NodeId, sample: (&str, u64)) {
        if let Some((measurements, step)) = self.measuring() {
            measurements.on_sample(step, world, node, sample);
        }
    }

    pub(super) fn on_violation(&mut self, now: Time, check: &str) {
        if let Some((measurements, step)) = self.measuring() {
            measurements.on_violation(step, now, check);
        }
    }

    pub(super) fn on_records(&mut self, records: &[Record], kinds: KindSet, poll: bool, cx: EvalContext) {
        let cx = EvalContext { since: self.start_position, ..cx };
        let Some((measurements, step)) = self.measuring() else { return };
        measurements.on_records(step, records, kinds, poll, &cx);
        if self.until.take_if(|until| until.process(records, kinds, poll, &cx)).is_some() {
            self.due = Some(cx.world.now() + self.step().wait(&self.document));
        }
    }

    /// Does what is due at `now`, after every event of that microsecond.
    fn on_due(&mut self, (now, steps): RunPosition, cx: &EvalContext) {
        let document = self.document.clone();
        let step = step_of(&document, self.index);
        let Some(measurements) = &self.measurements else {
            self.measurements = Some(Measurements::start(step, now, &document, cx));
            self.start_position = (now, steps + 1);
            return self.await_result(now);
        };
        let target = self.target.clone().unwrap_or(Quantity::Number(f64::NAN, ValueUnit::Number));
        let values = measurements.values(vec![(TARGET_VALUE.to_owned(), target)], step, now, &document, cx);
        let holds = |expression: &String| is_true(evaluate_with(expression, &values));
        let is_script_done = !self.is_off_script && self.performed >= step.script().len();
        let answer = step.answers.iter().position(|answer| holds(&answer.when)).filter(|index| {
            // After a further action, a wrong answer may be true of the run without being true of the question.
            is_script_done && (self.other_actions.is_empty() || step.answers[*index].correct)
        });
        let is_expected = match &step.challenge {
            Some(challenge) => is_script_done && self.other_actions.is_empty() && holds(&challenge.goal),
            None => {
                let is_answered = step.answers.is_empty() || answer.is_some_and(|index| step.answers[index].correct);
                is_script_done && is_answered && step.result.iter().flat_map(|result| &result.when).all(holds)
            }
        };
        let has_time_left = !self.is_out_of_actions() || now < self.last_action_at + step.limit(&document);
        if step.live_challenge().is_some() && !is_expected && self.other_actions.is_empty() && has_time_left {
            self.due = Some(now + GOAL_INTERVAL);
        } else {
            (self.due, self.outcome) = (None, Some(Rc::new(Outcome { at: now, values, answer, is_expected })));
        }
    }
}

/// [`Run::observe_step`] has checked that the step exists.
fn step_of(document: &Document, index: usize) -> &LessonStep {
    &document.lesson.as_ref().map_or(&[][..], |lesson| &lesson.steps)[index]
}

impl Run {
    /// Drops the experiment. It only observes, so the run continues as it would have.
    pub(crate) fn end_experiment(&mut self) {
        let Some(experiment) = self.experiment.take() else { return };
        if self.document.display_names_in(experiment.step()).is_some() {
            self.world.rename(self.document.display_names());
        }
    }

    /// Observes the experiment of a guided step, if the document has that step. Call it before the run's first step.
    pub(crate) fn observe_step(&mut self, index: usize) {
        let Some(step) = self.document.guided_steps().get(index) else { return };
        for value in step.values.values().filter(|value| value.before || value.over.is_some()) {
            value.metric.iter().for_each(|name| self.metrics.track_percentiles(&Vocabulary::Metric.released(name)));
        }
        for (_, condition) in step.conditions() {
            condition.for_each_leaf(&mut |leaf| {
                if let Condition::Measure { name, .. } = leaf {
                    self.metrics.track_percentiles(name);
                }
            });
        }
        if let Some(names) = self.document.display_names_in(step) {
            self.world.rename(names);
        }
        self.experiment = Some(Box::new(Experiment {
            document: self.document.clone(),
            index,
            measurements: None,
            start_position: RunPosition::default(),
            target: None,
            performed: 0,
            last_action_at: Time::ZERO,
            other_actions: Vec::new(),
            is_off_script: false,
            until: None,
            due: step.only_plays().then_some(step.start()),
            outcome: None,
        }));
    }

    /// Starts the experiment without an action, which shows what happens if the reader does nothing.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn start_experiment(&mut self) {
        self.experiment.iter_mut().for_each(|experiment| experiment.due = Some(self.world.now()));
    }

    pub(crate) fn experiment(&self) -> Option<&Experiment> {
        self.experiment.as_deref()
    }

    /// Lets the experiment do what is due before the time `next`. Every event before that time must have happened.
    #[cold]
    pub(super) fn advance_experiment(&mut self, next: Time) {
        let Some(experiment) = &mut self.experiment else { return };
        while let Some(due) = experiment.due.filter(|due| *due < next) {
            self.metrics.advance_to(due);
            experiment
                .on_due((due, self.steps), &Run::build_context(&self.world, &self.metrics, &self.last_violations));
        }
    }

    /// Passes the records of the latest step to a watcher, and returns whether its condition is met since a time.
    pub(crate) fn meets(&self, watcher: &mut ConditionWatcher, records: &[Record], since: Time) -> bool {
        let cx = EvalContext { since: (since, 0), ..self.eval_context() };
        watcher.process(records, KindSet::from_records(records), true, &cx)
    }

    /// Simulates a copy of the run, and returns when a condition is first met, if that is by `limit` and within `budget` steps.
    pub(crate) fn first_time(&self, condition: &Condition, limit: Time, budget: u64) -> Option<Time> {
        let (mut run, mut watcher, mut records) = (self.clone(), ConditionWatcher::new(condition), Vec::new());
        let since = (self.world.now(), self.steps + 1);
        loop {
            let cx = EvalContext { since, ..run.eval_context() };
            if watcher.process(&records, KindSet::from_records(&records), true, &cx) {
                return Some(run.world.now());
            }
            records.clear();
            if run.steps - self.steps >= budget || run.next_at()? > limit || !run.step(&mut records) {
                return None;
            }
        }
    }
}
