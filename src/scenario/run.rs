//! A run: the world built from a document, with its triggers, checks and metrics.

mod copies;
mod verdicts;

use std::rc::Rc;

use crate::model::{Doubt, Record, Violation, What, World, kind};
use crate::sim::{Digest, RecordId, Time};
use crate::trace::Metrics;

use super::condition::{Condition, GLANCE, KindSet, Place, Surroundings};
use super::held::Overrides;
use super::plan::{self, PlanState};
use super::promise::Checker;
use super::{Act, Document, Problem, Step, Watch};

pub use verdicts::Skipped;

/// The number of violations that a run stores. Later ones are only counted, except for the first of each check.
pub const MAX_VIOLATIONS: usize = 100;

/// A running scenario. Cloning is cheap, because the parts that grow are shared.
pub struct Run {
    pub world: World,
    pub metrics: Metrics,
    document: Rc<Document>,
    /// Timed triggers and load steps, sorted by time. Those before `next_timed` are done.
    timed: Rc<Vec<(Time, Timed)>>,
    next_timed: usize,
    /// The state of each fault plan, in document order.
    plans: Vec<PlanState>,
    /// Conditional triggers that have not fired yet, with their indices in the document.
    waiting: Vec<(usize, Watch)>,
    /// Conditional triggers that are ready to fire. Always empty between events.
    due: Vec<usize>,
    /// The time at which conditions are next polled: the end of the current [`GLANCE`] interval.
    glance_at: Time,
    /// The index and time of each trigger that has fired.
    given: Rc<Vec<(usize, Time)>>,
    /// The user's overrides, which scheduled actions must not change.
    held: Overrides,
    tasks: Vec<Tasks>,
    reading: Option<Reading>,
    /// The record kinds that can affect a trigger or a task.
    watched: KindSet,
    checks: Vec<Checker>,
    /// The indices of the checks that still wait for their first event.
    unobserved: Rc<[usize]>,
    skipped: Rc<Vec<Skipped>>,
    /// The earliest time at which a check must run even if no event occurs.
    due_check: Option<Time>,
    /// The time of the next step that is not an engine event: a timed trigger, a planned fault or a due check.
    /// `u64::MAX` if there is none.
    next_scheduled_at: Time,
    violations: Rc<Vec<Violation>>,
    /// The total number of violations, including those not stored.
    broken: u64,
    /// The position of the latest violation of each violated property.
    last_broken: Rc<Vec<(Rc<str>, Place)>>,
    /// The number of steps taken: events, timed triggers and actions.
    steps: u64,
    /// The records of the current event. Always empty between events.
    fresh: Vec<Record>,
    /// The violations found in `fresh`. Always empty between events.
    found: Vec<Violation>,
}

/// The progress of the tasks of one lesson step.
#[derive(Clone)]
struct Tasks {
    watches: Vec<Watch>,
    done: Vec<Option<Time>>,
}

impl Tasks {
    fn of(step: &Step) -> Tasks {
        let watches = step.tasks.iter().map(|task| Watch::new(&task.done)).collect();
        Tasks { watches, done: vec![None; step.tasks.len()] }
    }

    /// Returns the record kinds that can affect an unfinished task.
    fn kind_set(&self) -> KindSet {
        let open = self.watches.iter().zip(&self.done).filter(|(_, done)| done.is_none());
        open.fold(KindSet::default(), |kind_set, (watch, _)| kind_set.and(watch.kind_set()))
    }

    fn follow(&mut self, fresh: &[Record], kind_set: KindSet, glance: bool, around: &Surroundings) {
        for (watch, done) in self.watches.iter_mut().zip(&mut self.done) {
            if done.is_none() {
                *done = watch.follow(fresh, kind_set, glance, around).then_some(around.world.now());
            }
        }
    }
}

/// A second evaluation of the tasks of the open lesson step, which counts only events since the user opened it.
#[derive(Clone)]
struct Reading {
    step: usize,
    from: Place,
    tasks: Tasks,
}

#[derive(Clone, Debug)]
enum Timed {
    Cue(usize),
    Act(Act),
}

/// Receives the records of a run as they are produced.
pub trait Sink {
    /// Receives one record.
    fn take(&mut self, record: Record);
    /// Receives the records of one event and leaves `records` empty.
    fn take_all(&mut self, records: &mut Vec<Record>) {
        records.drain(..).for_each(|record| self.take(record));
    }
}

impl Sink for () {
    fn take(&mut self, _: Record) {}
    fn take_all(&mut self, records: &mut Vec<Record>) {
        records.clear();
    }
}

impl Sink for Vec<Record> {
    fn take(&mut self, record: Record) {
        self.push(record);
    }
}

impl Sink for crate::trace::Log {
    fn take(&mut self, record: Record) {
        self.push(record);
    }
}

impl Run {
    /// Creates a run at time zero.
    ///
    /// # Errors
    /// Fails if the document is invalid. A validated document never fails.
    pub fn new(document: Rc<Document>, seed: u64) -> Result<Run, Problem> {
        let mut world = World::new(seed, document.templates()?).with_zones(document.zones());
        // The initial records have time zero, and every check sees them.
        let mut fresh = Vec::new();
        let recording = document.is_recording();
        for (template, group) in document.groups.iter().enumerate() {
            for _ in 0..group.count {
                // A recorded process keeps its original name.
                let own = recording.then(|| Rc::from(&*group.name));
                world.place(template as u32, own, false, RecordId(0), &mut fresh);
            }
        }
        let mut timed: Vec<(Time, Timed)> = Vec::new();
        for (place, cue) in document.cues.iter().enumerate() {
            if let Some(at) = cue.at {
                timed.push((at, Timed::Cue(place)));
            }
        }
        for load in &document.load {
            for step in &load.steps {
                let act = Act::Set { node: load.group.clone(), field: load.field.clone(), value: step.value.clone() };
                timed.push((step.at, Timed::Act(act)));
            }
        }
        // The sort is stable: at equal times, triggers come before load steps, each in document order.
        timed.sort_by_key(|(at, _)| *at);
        let mut metrics = Metrics::default();
        for condition in document.conditions() {
            condition.leaves(&mut |leaf| match leaf {
                Condition::Measure { name, stat, .. } if stat.share().is_some() => metrics.spread(name),
                _ => {}
            });
        }
        for line in document.vitals.iter().flat_map(|vital| &vital.lines).filter(|line| line.stat.share().is_some()) {
            metrics.spread(&line.measure);
        }
        let waiting: Vec<(usize, Watch)> = document
            .cues
            .iter()
            .enumerate()
            .filter_map(|(place, cue)| Some((place, Watch::new(cue.when.as_ref()?))))
            .collect();
        let steps = document.lesson.iter().flat_map(|lesson| &lesson.steps);
        let tasks = steps.map(Tasks::of).collect();
        let checks: Vec<Checker> = document.checks.iter().filter_map(Checker::new).collect();
        let mut run = Run {
            world,
            metrics,
            timed: Rc::new(timed),
            next_timed: 0,
            plans: document.plans.iter().enumerate().map(|(place, plan)| PlanState::new(plan, place, seed)).collect(),
            waiting,
            due: Vec::new(),
            glance_at: Time::ZERO,
            given: Rc::default(),
            held: Overrides::default(),
            tasks,
            reading: None,
            watched: KindSet::default(),
            unobserved: (0..checks.len()).filter(|index| !checks[*index].events().is_empty()).collect(),
            checks,
            skipped: Rc::default(),
            due_check: None,
            next_scheduled_at: Time(u64::MAX),
            violations: Rc::default(),
            broken: 0,
            last_broken: Rc::default(),
            steps: 0,
            fresh,
            found: Vec::new(),
            document: document.clone(),
        };
        run.update_watched_kinds();
        run.update_next_scheduled();
        run.settle(&mut ());
        Ok(run)
    }

    pub fn document(&self) -> &Rc<Document> {
        &self.document
    }
    /// Returns the first [`MAX_VIOLATIONS`] violations and the first of each check, oldest first.
    pub fn violations(&self) -> &Rc<Vec<Violation>> {
        &self.violations
    }
    /// Returns the total number of violations.
    pub fn broken(&self) -> u64 {
        self.broken
    }
    /// Returns the number of distinct properties that have been violated.
    pub fn broken_checks(&self) -> usize {
        self.last_broken.len()
    }
    /// Returns the number of steps taken (events, triggers and actions), which orders positions within a microsecond.
    pub fn steps(&self) -> u64 {
        self.steps
    }
    /// Returns the name and the property of each check.
    pub fn checks(&self) -> impl Iterator<Item = (&str, &str)> {
        self.checks.iter().map(|check| (check.name(), check.promise()))
    }
    /// Returns the inconclusive checks by name: those that found no violation but cannot rule one out.
    pub fn doubts(&self) -> impl Iterator<Item = (&str, Doubt)> {
        let doubts = self.checks.iter().filter_map(|check| check.doubt().map(|doubt| (check.name(), doubt)));
        doubts.filter(|(name, _)| self.last_broken.iter().all(|(broken, _)| **broken != **name))
    }
    /// Returns why the named check is inconclusive, if it is.
    pub fn doubt(&self, check: &str) -> Option<Doubt> {
        self.doubts().find_map(|(name, doubt)| (name == check).then_some(doubt))
    }
    /// Makes periodic checks examine everything since they last ran. Call it at the end of a run.
    pub fn conclude(&mut self) {
        for judge in &mut self.checks {
            if let Checker::Check(check) = judge {
                check.conclude(&self.world, &mut self.found);
            }
        }
        self.store_violations();
    }
    /// Returns the completion time of each task of a lesson step, whether or not the user has opened the step.
    pub fn tasks(&self, step: usize) -> &[Option<Time>] {
        self.tasks.get(step).map_or(&[], |tasks| &tasks.done)
    }
    /// Records that the user has had a lesson step open since `from`. Repeating the call keeps the progress.
    pub fn read(&mut self, step: usize, from: Place) {
        if self.reading.as_ref().is_some_and(|reading| (reading.step, reading.from) == (step, from)) {
            return;
        }
        // A step that has been open from the start needs no second evaluation.
        let of = self.lesson_step(step).filter(|_| from > Place::default());
        self.reading = of.map(|of| Reading { step, from, tasks: Tasks::of(of) });
        self.update_watched_kinds();
    }
    /// Returns whether a task was completed while its step was open. A task that needs a user action counts only events
    /// since then. A task that completes by itself may have started earlier, but must finish while the step is open.
    pub fn learnt(&self, step: usize, task: usize) -> bool {
        let at = self.tasks(step).get(task).copied().flatten();
        let Some(reading) = self.reading.as_ref().filter(|reading| reading.step == step) else { return at.is_some() };
        let alone =
            self.lesson_step(step).and_then(|step| step.tasks.get(task)).is_some_and(|task| task.show.is_empty());
        reading.tasks.done.get(task).is_some_and(Option::is_some) || alone && at.is_some_and(|at| at >= reading.from.0)
    }
    fn lesson_step(&self, step: usize) -> Option<&Step> {
        self.document.lesson.as_ref()?.steps.get(step)
    }
    /// Returns the index in the document and the time of each trigger that has fired.
    pub fn given(&self) -> &[(usize, Time)] {
        &self.given
    }
    /// Returns a hash of the run's state, which is the same natively and in every browser.
    pub fn digest(&self) -> u64 {
        let mut digest = Digest::default();
        digest.word(self.world.digest());
        digest.word(self.next_timed as u64);
        for (place, at) in self.given.iter() {
            digest.word(*place as u64);
            digest.word(at.0);
        }
        for plan in &self.plans {
            plan.digest(&mut digest);
        }
        self.held.digest(&mut digest);
        std::hash::Hasher::finish(&digest)
    }

    /// Returns the time of the next step: an event, a timed trigger, a planned fault or a due check.
    #[inline]
    pub fn next_at(&self) -> Option<Time> {
        if self.world.halted().is_some() {
            return None;
        }
        let next_scheduled_at = (self.next_scheduled_at < Time(u64::MAX)).then_some(self.next_scheduled_at);
        self.world.next_at().map(|event| event.min(self.next_scheduled_at)).or(next_scheduled_at)
    }

    /// Takes one step. Within a microsecond, engine events come first, then timed triggers, then fault plans, then due
    /// checks. Returns `false` if nothing is left to do.
    pub fn step(&mut self, sink: &mut dyn Sink) -> bool {
        if self.world.next_at().is_some_and(|event| event <= self.next_scheduled_at) {
            if !self.world.step(&mut self.fresh) {
                return false;
            }
            self.metrics.pass(self.world.now());
        } else if self.world.halted().is_some() || !self.step_scheduled() {
            return false;
        }
        self.steps += 1;
        self.settle(sink);
        true
    }

    /// Takes the next step that is not an engine event. Returns `false` if there is none.
    #[cold]
    fn step_scheduled(&mut self) -> bool {
        let at = self.next_scheduled_at;
        let timed = self.timed.get(self.next_timed).filter(|(due, _)| *due == at).map(|(_, timed)| timed.clone());
        let plan = self.next_plan().filter(|(due, _)| *due == at);
        if timed.is_none() && plan.is_none() && self.due_check != Some(at) {
            return false;
        }
        self.world.rest_at(at);
        self.metrics.pass(at);
        match (timed, plan) {
            (Some(timed), _) => {
                self.next_timed += 1;
                match timed {
                    Timed::Cue(place) => self.fire_cue(place),
                    Timed::Act(act) => self.perform_scheduled(&act),
                }
            }
            (None, Some((_, place))) => {
                plan::act(&mut self.plans, place, &self.document, &mut self.world, &mut self.fresh);
            }
            (None, None) => self.run_due_checks(at),
        }
        self.update_next_scheduled();
        true
    }

    /// Recomputes `next_scheduled_at`.
    #[cold]
    fn update_next_scheduled(&mut self) {
        let timed = self.timed.get(self.next_timed).map(|(at, _)| *at);
        let next = [timed, self.next_plan().map(|(at, _)| at), self.due_check].into_iter().flatten().min();
        self.next_scheduled_at = next.unwrap_or(Time(u64::MAX));
    }

    /// Returns the time and the index of the fault plan that acts next.
    fn next_plan(&self) -> Option<(Time, usize)> {
        let next = |(place, plan): (usize, &PlanState)| Some((plan.next_at()?, place));
        self.plans.iter().enumerate().filter_map(next).min()
    }

    /// Takes every step up to and including the time `until`.
    pub fn run_until(&mut self, until: Time, sink: &mut dyn Sink) {
        while self.next_at().is_some_and(|at| at <= until) && self.step(sink) {}
        self.rest_at(until);
    }

    /// Advances the clock to `until`. All steps up to that time must already have been taken.
    pub fn rest_at(&mut self, until: Time) {
        self.world.rest_at(until);
        self.metrics.pass(until);
    }

    /// Performs a user's action, after all other steps in the current microsecond.
    ///
    /// # Errors
    /// Returns the reason if the action had no effect.
    pub fn act(&mut self, act: &Act, sink: &mut dyn Sink) -> Result<(), String> {
        let now = self.world.now();
        while self.next_at().is_some_and(|at| at <= now) && self.step(sink) {}
        let result = act.carry_out(&self.document, &mut self.world, &mut self.fresh);
        result.inspect_err(|reason| self.skip(act, reason.clone()))?;
        self.held.remember(act, &self.document, &self.world);
        self.steps += 1;
        self.settle(sink);
        Ok(())
    }

    /// Counts a skipped action as a step, so that the positions before and after it differ.
    pub fn pass_over(&mut self) {
        self.steps += 1;
    }

    /// Fires a trigger, unless it would change only overridden settings, in which case its notice would be false.
    fn fire_cue(&mut self, place: usize) {
        let document = self.document.clone();
        let acts = document.cues.get(place).map_or(&[][..], |cue| &cue.then);
        if !acts.is_empty() && acts.iter().all(|act| self.held.covers(act, &document, &self.world)) {
            return;
        }
        Rc::make_mut(&mut self.given).push((place, self.world.now()));
        acts.iter().for_each(|act| self.perform_scheduled(act));
    }

    fn perform_scheduled(&mut self, act: &Act) {
        if let Err(problem) = self.held.carry_out(act, &self.document, &mut self.world, &mut self.fresh) {
            self.skip(act, problem.to_string());
        }
    }

    /// Passes the new records to metrics, checks, tasks and triggers, and fires the ready triggers. This runs only
    /// after a step and never on a pause, because the time at which the user pauses must not change the run.
    fn settle(&mut self, sink: &mut dyn Sink) {
        loop {
            self.watch();
            sink.take_all(&mut self.fresh);
            // One trigger can set off another. Each fires only once, so the loop terminates.
            if self.due.is_empty() {
                return;
            }
            let place = self.due.remove(0);
            self.waiting.retain(|(other, _)| *other != place);
            self.fire_cue(place);
        }
    }

    /// Builds the context in which triggers, tasks and checks are evaluated.
    fn around<'a>(world: &'a World, metrics: &'a Metrics, broken: &'a [(Rc<str>, Place)]) -> Surroundings<'a> {
        Surroundings { world, metrics, broken, since: Place::default() }
    }

    /// Returns the context for evaluating a condition outside the run.
    pub fn surroundings(&self) -> Surroundings<'_> {
        Run::around(&self.world, &self.metrics, &self.last_broken)
    }

    /// Runs the checks that are due.
    fn run_due_checks(&mut self, now: Time) {
        let around = Run::around(&self.world, &self.metrics, &self.last_broken);
        for check in self.checks.iter_mut().filter(|check| check.due().is_some_and(|due| due <= now)) {
            check.on_due(&around, &mut self.found);
        }
        self.store_violations();
        self.schedule_check(self.checks.iter().filter_map(Checker::due).min());
    }

    /// Stores and counts the violations in `found`.
    fn store_violations(&mut self) {
        let mut found = std::mem::take(&mut self.found);
        found.retain(|violation| !self.is_blind(&violation.check));
        self.broken += found.len() as u64;
        let here = (self.world.now(), self.steps);
        for violation in found {
            let last = Rc::make_mut(&mut self.last_broken);
            let first = last.iter().all(|(check, _)| *check != violation.check);
            last.retain(|(check, _)| *check != violation.check);
            last.push((violation.check.clone(), here));
            if first || self.violations.len() < MAX_VIOLATIONS {
                Rc::make_mut(&mut self.violations).push(violation);
            }
        }
    }

    /// Schedules the next time at which a check must run even if no event occurs.
    fn schedule_check(&mut self, due: Option<Time>) {
        if due != self.due_check {
            self.due_check = due;
            self.update_next_scheduled();
        }
    }

    /// Feeds the current step's records to metrics and checks, and to the triggers and tasks that they can affect.
    fn watch(&mut self) {
        for record in &self.fresh {
            debug_assert!(
                is_declared(record, &self.world),
                "missing from the component's METRICS or EVENTS: {record:?}"
            );
            self.metrics.observe(record);
        }
        if !self.unobserved.is_empty() {
            self.note_evidence();
        }
        let now = self.world.now();
        let glance = now >= self.glance_at;
        if glance {
            self.glance_at = now.window_end(GLANCE);
        }
        let around = Run::around(&self.world, &self.metrics, &self.last_broken);
        let mut due = None;
        for check in &mut self.checks {
            due = Time::first(due, check.see(&self.fresh, glance, &around, &mut self.found));
        }
        if !self.found.is_empty() {
            self.store_violations();
        }
        self.schedule_check(due);
        let kind_set = KindSet::of(&self.fresh);
        if glance || self.watched.meets(kind_set) {
            self.follow(kind_set, glance);
        }
    }

    /// Passes the new records to triggers and tasks.
    fn follow(&mut self, kind_set: KindSet, glance: bool) {
        let (around, fresh) = (Run::around(&self.world, &self.metrics, &self.last_broken), &self.fresh);
        for (place, watch) in &mut self.waiting {
            if watch.follow(fresh, kind_set, glance, &around) && !self.due.contains(place) {
                self.due.push(*place);
            }
        }
        self.tasks.iter_mut().for_each(|tasks| tasks.follow(fresh, kind_set, glance, &around));
        let here = (self.world.now(), self.steps);
        if let Some(reading) = self.reading.as_mut().filter(|reading| here >= reading.from) {
            reading.tasks.follow(fresh, kind_set, glance, &Surroundings { since: reading.from, ..around });
        }
        self.update_watched_kinds();
    }

    /// Recomputes the record kinds that can affect a trigger or a task.
    fn update_watched_kinds(&mut self) {
        let tasks = self.tasks.iter().chain(self.reading.as_ref().map(|reading| &reading.tasks)).map(Tasks::kind_set);
        let kind_set = self.waiting.iter().map(|(_, watch)| watch.kind_set()).chain(tasks);
        self.watched = kind_set.fold(KindSet::default(), KindSet::and);
    }
}

/// Returns whether the component that reported a metric or an event declares it.
fn is_declared(record: &Record, world: &World) -> bool {
    let reporter = || kind(world.node(record.node)?.kind);
    match &record.what {
        What::Measure { name, .. } => reporter().is_none_or(|kind| kind.metric(name).is_some()),
        What::Fact(fact) => reporter().is_none_or(|kind| kind.events.contains(&fact.name())),
        _ => true,
    }
}
