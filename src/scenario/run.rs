//! A run: a world built from a document, with the cues that act on it, the checks that watch it and its metrics.

mod copies;
mod verdicts;

use std::rc::Rc;

use crate::model::{Doubt, Record, Violation, What, World, kind};
use crate::sim::{Digest, RecordId, Time};
use crate::trace::Metrics;

use super::condition::{Condition, GLANCE, Place, Signs, Surroundings};
use super::held::Held;
use super::plan::{self, Planned};
use super::promise::Judge;
use super::{Act, Document, Problem, Step, Watch};

pub use verdicts::Skipped;

/// How many broken promises are kept; more are counted.
pub const MAX_VIOLATIONS: usize = 100;

/// A document in motion. Cloning it is cheap: what has grown is shared.
pub struct Run {
    /// The world.
    pub world: World,
    /// The metrics so far.
    pub metrics: Metrics,
    document: Rc<Document>,
    /// Timed acts of cues and load, in the order of their time; those before `next_timed` are done.
    timed: Rc<Vec<(Time, Timed)>>,
    next_timed: usize,
    /// The fault plans, as the document has them.
    plans: Vec<Planned>,
    /// Conditional cues that have not been given yet, by their place in the document.
    waiting: Vec<(usize, Watch)>,
    /// Conditional cues whose condition has come to hold; always empty between events.
    due: Vec<usize>,
    /// When one glances at conditions next: when a [`GLANCE`] is over.
    glance_at: Time,
    /// The cues that have been given, and when.
    given: Rc<Vec<(usize, Time)>>,
    /// What the scenario leaves as somebody set it.
    held: Held,
    tasks: Vec<Tasks>,
    reading: Option<Reading>,
    /// The signs of the records that may touch a cue or a task.
    watched: Signs,
    checks: Vec<Judge>,
    /// The indices of the checks that still wait for their first event.
    unobserved: Rc<[usize]>,
    skipped: Rc<Vec<Skipped>>,
    /// The first instant at which a check must look even if nothing happens.
    due_check: Option<Time>,
    /// When something is done that is no event: a timed cue, what a plan does, the look of a check. Never so late where
    /// there is nothing.
    aside: Time,
    violations: Rc<Vec<Violation>>,
    /// How many promises were broken, kept or not.
    broken: u64,
    /// Where each promise that was broken was broken last.
    last_broken: Rc<Vec<(Rc<str>, Place)>>,
    /// How many things were done: events, timed cues, acts.
    steps: u64,
    /// The records of the event in progress; always empty between events.
    fresh: Vec<Record>,
    /// What the checks have found in them; likewise.
    found: Vec<Violation>,
}

/// A step's tasks being watched.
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

    /// The signs of the records that may touch one that is not done.
    fn signs(&self) -> Signs {
        let open = self.watches.iter().zip(&self.done).filter(|(_, done)| done.is_none());
        open.fold(Signs::default(), |signs, (watch, _)| signs.and(watch.signs()))
    }

    fn follow(&mut self, fresh: &[Record], signs: Signs, glance: bool, around: &Surroundings) {
        for (watch, done) in self.watches.iter_mut().zip(&mut self.done) {
            if done.is_none() {
                *done = watch.follow(fresh, signs, glance, around).then_some(around.world.now());
            }
        }
    }
}

/// The tasks of the step that somebody reads, once more: as if the run had begun where they turned to it.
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

/// Takes the records of a run as they happen.
pub trait Sink {
    /// Takes one.
    fn take(&mut self, record: Record);
    /// Takes those of one event, and leaves nothing.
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
    /// The beginning of a run; nothing has happened yet.
    ///
    /// # Errors
    /// What is wrong with the document; never for one that was read and checked.
    pub fn new(document: Rc<Document>, seed: u64) -> Result<Run, Problem> {
        let mut world = World::new(seed, document.templates()?).with_zones(document.zones());
        // The first records belong to the instant zero and are seen by every check.
        let mut fresh = Vec::new();
        let recording = document.is_recording();
        for (template, group) in document.groups.iter().enumerate() {
            for _ in 0..group.count {
                // A recorded process is called what it was called.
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
        // Stable: at equal times, cues come before load steps, each in document order.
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
        let checks: Vec<Judge> = document.checks.iter().filter_map(Judge::new).collect();
        let mut run = Run {
            world,
            metrics,
            timed: Rc::new(timed),
            next_timed: 0,
            plans: document.plans.iter().enumerate().map(|(place, plan)| Planned::new(plan, place, seed)).collect(),
            waiting,
            due: Vec::new(),
            glance_at: Time::ZERO,
            given: Rc::default(),
            held: Held::default(),
            tasks,
            reading: None,
            watched: Signs::default(),
            unobserved: (0..checks.len()).filter(|index| !checks[*index].events().is_empty()).collect(),
            checks,
            skipped: Rc::default(),
            due_check: None,
            aside: Time(u64::MAX),
            violations: Rc::default(),
            broken: 0,
            last_broken: Rc::default(),
            steps: 0,
            fresh,
            found: Vec::new(),
            document: document.clone(),
        };
        run.heed();
        run.look_aside();
        run.settle(&mut ());
        Ok(run)
    }

    /// The document.
    pub fn document(&self) -> &Rc<Document> {
        &self.document
    }
    /// Broken promises, oldest first, the first [`MAX_VIOLATIONS`] of them and the first of each check.
    pub fn violations(&self) -> &Rc<Vec<Violation>> {
        &self.violations
    }
    /// How often promises were broken in all.
    pub fn broken(&self) -> u64 {
        self.broken
    }
    /// How many promises are broken, however often each.
    pub fn broken_checks(&self) -> usize {
        self.last_broken.len()
    }
    /// How many things were done: events, timed cues, acts. Names a place within one microsecond.
    pub fn steps(&self) -> u64 {
        self.steps
    }
    /// The checks: name, promise.
    pub fn checks(&self) -> impl Iterator<Item = (&str, &str)> {
        self.checks.iter().map(|check| (check.name(), check.promise()))
    }
    /// The checks that have found nothing and cannot tell whether there is anything, by name.
    pub fn doubts(&self) -> impl Iterator<Item = (&str, Doubt)> {
        let doubts = self.checks.iter().filter_map(|check| check.doubt().map(|doubt| (check.name(), doubt)));
        doubts.filter(|(name, _)| self.last_broken.iter().all(|(broken, _)| **broken != **name))
    }
    /// The doubt of the check of this name.
    pub fn doubt(&self, check: &str) -> Option<Doubt> {
        self.doubts().find_map(|(name, doubt)| (name == check).then_some(doubt))
    }
    /// For a run that goes no further: checks that judge from time to time judge what has come since.
    pub fn conclude(&mut self) {
        for judge in &mut self.checks {
            if let Judge::Check(check) = judge {
                check.conclude(&self.world, &mut self.found);
            }
        }
        self.keep();
    }
    /// When each task of a step was done, whether anybody has read it or not.
    pub fn tasks(&self, step: usize) -> &[Option<Time>] {
        self.tasks.get(step).map_or(&[], |tasks| &tasks.done)
    }
    /// Somebody reads a step from this place on. If they do already, nothing is forgotten.
    pub fn read(&mut self, step: usize, from: Place) {
        if self.reading.as_ref().is_some_and(|reading| (reading.step, reading.from) == (step, from)) {
            return;
        }
        // Who reads from the beginning on has seen all.
        let of = self.lesson_step(step).filter(|_| from > Place::default());
        self.reading = of.map(|of| Reading { step, from, tasks: Tasks::of(of) });
        self.heed();
    }
    /// Whether a task was done while its step was read. What somebody has to do something for counts nothing that was
    /// before; of what comes about by itself the end must have been seen.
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
    /// The cues that have been given: place in the document and time.
    pub fn given(&self) -> &[(usize, Time)] {
        &self.given
    }
    /// Everything that is, as one number: the same natively and in every browser.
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

    /// When something happens next: an event, a timed cue, a fault of a plan, or the end of a check's time.
    #[inline]
    pub fn next_at(&self) -> Option<Time> {
        if self.world.halted().is_some() {
            return None;
        }
        let aside = (self.aside < Time(u64::MAX)).then_some(self.aside);
        self.world.next_at().map(|event| event.min(self.aside)).or(aside)
    }

    /// Does the next thing: one event; or one timed cue, then what a plan does, which come after all events of their
    /// microsecond; or the look of a check whose time is over, which comes after these. `false` when nothing is left to
    /// happen.
    pub fn step(&mut self, sink: &mut dyn Sink) -> bool {
        if self.world.next_at().is_some_and(|event| event <= self.aside) {
            if !self.world.step(&mut self.fresh) {
                return false;
            }
            self.metrics.pass(self.world.now());
        } else if self.world.halted().is_some() || !self.step_aside() {
            return false;
        }
        self.steps += 1;
        self.settle(sink);
        true
    }

    /// Does what is no event and is due next; `false` where there is nothing.
    #[cold]
    fn step_aside(&mut self) -> bool {
        let at = self.aside;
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
                    Timed::Cue(place) => self.give(place),
                    Timed::Act(act) => self.perform_scheduled(&act),
                }
            }
            (None, Some((_, place))) => {
                plan::act(&mut self.plans, place, &self.document, &mut self.world, &mut self.fresh);
            }
            (None, None) => self.judge_due(at),
        }
        self.look_aside();
        true
    }

    /// Finds out when something is done next that is no event.
    #[cold]
    fn look_aside(&mut self) {
        let timed = self.timed.get(self.next_timed).map(|(at, _)| *at);
        let next = [timed, self.next_plan().map(|(at, _)| at), self.due_check].into_iter().flatten().min();
        self.aside = next.unwrap_or(Time(u64::MAX));
    }

    /// Which plan does something next, and when.
    fn next_plan(&self) -> Option<(Time, usize)> {
        let next = |(place, plan): (usize, &Planned)| Some((plan.next_at()?, place));
        self.plans.iter().enumerate().filter_map(next).min()
    }

    /// Everything up to and including the instant `until`.
    pub fn run_until(&mut self, until: Time, sink: &mut dyn Sink) {
        while self.next_at().is_some_and(|at| at <= until) && self.step(sink) {}
        self.rest_at(until);
    }

    /// Lets time pass until an instant up to which everything has happened.
    pub fn rest_at(&mut self, until: Time) {
        self.world.rest_at(until);
        self.metrics.pass(until);
    }

    /// Does something to the run, after everything else in this microsecond.
    ///
    /// # Errors
    /// A sentence, when nothing could be done.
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

    /// Counts an act that could not be done: one can stand before it and after it, which are two instants.
    pub fn pass_over(&mut self) {
        self.steps += 1;
    }

    /// Does what a cue says. One that would only set what somebody set by hand is passed over: what it says would be untrue.
    fn give(&mut self, place: usize) {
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

    /// Shows what has just happened to metrics, checks, tasks and cues; cues may act, which happens here too. Only
    /// events, timed cues and acts come here, never a pause: when one stops to look must not change the run.
    fn settle(&mut self, sink: &mut dyn Sink) {
        loop {
            self.watch();
            sink.take_all(&mut self.fresh);
            // A cue may bring about what another waits for; each is given once, so this ends.
            if self.due.is_empty() {
                return;
            }
            let place = self.due.remove(0);
            self.waiting.retain(|(other, _)| *other != place);
            self.give(place);
        }
    }

    /// What a cue, a task or a check is judged by.
    fn around<'a>(world: &'a World, metrics: &'a Metrics, broken: &'a [(Rc<str>, Place)]) -> Surroundings<'a> {
        Surroundings { world, metrics, broken, since: Place::default() }
    }

    /// What a condition is judged by that somebody else watches.
    pub fn surroundings(&self) -> Surroundings<'_> {
        Run::around(&self.world, &self.metrics, &self.last_broken)
    }

    /// Lets the checks look whose time is over.
    fn judge_due(&mut self, now: Time) {
        let around = Run::around(&self.world, &self.metrics, &self.last_broken);
        for check in self.checks.iter_mut().filter(|check| check.due().is_some_and(|due| due <= now)) {
            check.on_due(&around, &mut self.found);
        }
        self.keep();
        self.judge_at(self.checks.iter().filter_map(Judge::due).min());
    }

    /// Keeps what the checks have found.
    fn keep(&mut self) {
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

    /// The checks must look at this instant even if nothing happens.
    fn judge_at(&mut self, due: Option<Time>) {
        if due != self.due_check {
            self.due_check = due;
            self.look_aside();
        }
    }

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
            self.keep();
        }
        self.judge_at(due);
        let signs = Signs::of(&self.fresh);
        if glance || self.watched.meets(signs) {
            self.follow(signs, glance);
        }
    }

    /// Shows what has just happened to cues and tasks.
    fn follow(&mut self, signs: Signs, glance: bool) {
        let (around, fresh) = (Run::around(&self.world, &self.metrics, &self.last_broken), &self.fresh);
        for (place, watch) in &mut self.waiting {
            if watch.follow(fresh, signs, glance, &around) && !self.due.contains(place) {
                self.due.push(*place);
            }
        }
        self.tasks.iter_mut().for_each(|tasks| tasks.follow(fresh, signs, glance, &around));
        let here = (self.world.now(), self.steps);
        if let Some(reading) = self.reading.as_mut().filter(|reading| here >= reading.from) {
            reading.tasks.follow(fresh, signs, glance, &Surroundings { since: reading.from, ..around });
        }
        self.heed();
    }

    /// Finds out which records may touch a cue or a task from now on.
    fn heed(&mut self) {
        let tasks = self.tasks.iter().chain(self.reading.as_ref().map(|reading| &reading.tasks)).map(Tasks::signs);
        let signs = self.waiting.iter().map(|(_, watch)| watch.signs()).chain(tasks);
        self.watched = signs.fold(Signs::default(), Signs::and);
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
