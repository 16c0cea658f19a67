//! Time travel: seeking, branching, breakpoints and fault search.
//!
//! A history is a document, a seed, settings and a list of actions. Runs are deterministic, so any point of a history
//! can be restored exactly by replaying from a snapshot.

mod breaks;
mod frames;
mod hunt;
mod moment;
mod story;
mod tape;
mod tree;
mod turns;

pub use breaks::{Break, MAX_BREAKS};
pub use frames::{FIRST_KEYFRAME, MAX_BYTES, MAX_KEYFRAMES};
pub use hunt::{Found, Hunt, MAX_RUNS};
pub use moment::{Cursor, MAX_ACTS, Moment, OtherCourse, Source, Stamped};
pub use story::{MAX_STORY, Story};
pub use tape::{Mark, MarkKind, Tape};
pub use tree::{Course, CourseId, MAX_BRANCHES};
pub use turns::Shelved;

use std::rc::Rc;

use crate::model::Record;
use crate::scenario::{Act, Document, Place, Problem, Run, Sink};
use crate::sim::{RecordId, Time, Value};
use crate::trace::Log;

use breaks::Breaks;
use frames::{Frames, is_on_branch};
use tree::{Before, Tree};

/// The average number of records allowed per step of a budget.
const RECORDS_A_STEP: u64 = 8;

/// A run and its history.
pub struct Timeline {
    document: Rc<Document>,
    seed: u64,
    settings: Rc<Vec<(String, Value)>>,
    tree: Tree,
    next_act: usize,
    run: Run,
    log: Log,
    /// During a seek, the time from which records are kept.
    log_from: Time,
    frames: Frames,
    breaks: Breaks,
    /// The current lesson step, and the position from which its tasks count.
    reads: (usize, Place),
    /// The redo stack. A new action clears it.
    undone: Vec<turns::Undone>,
}

/// Routes records to the log, the timeline marks and the breakpoints.
struct RecordRouter<'a> {
    log: &'a mut Log,
    tape: &'a mut Tape,
    breaks: &'a mut Breaks,
    /// Older records are not logged.
    from: Time,
}

impl Sink for RecordRouter<'_> {
    fn take(&mut self, record: Record) {
        self.take_all(&mut vec![record]);
    }
    fn take_all(&mut self, records: &mut Vec<Record>) {
        let Some(last) = records.last() else { return };
        // For most of a seek, these records have been seen before and need no processing.
        if !self.tape.knows(last.id) || self.breaks.sees() {
            for record in records.iter() {
                self.tape.see(record);
                self.breaks.see(record);
            }
        }
        if last.at >= self.from {
            records.drain(..).for_each(|record| self.log.push(record));
        } else {
            records.clear();
        }
    }
}

impl Timeline {
    /// Creates a history with no actions.
    ///
    /// # Errors
    /// Fails if the document is invalid or a setting matches none of its parameters.
    pub fn new(document: Rc<Document>, seed: u64, settings: Vec<(String, Value)>) -> Result<Timeline, Problem> {
        // Without settings, avoid the copy, so that opening a page does not need the code for it.
        let set = if settings.is_empty() { document.clone() } else { Rc::new(document.with_settings(&settings)?) };
        let run = Run::new(set, seed)?;
        Ok(Timeline {
            document,
            seed,
            settings: Rc::new(settings),
            tree: Tree::new(Vec::new()),
            next_act: 0,
            frames: Frames::new(),
            run,
            log: Log::default(),
            breaks: Breaks::default(),
            log_from: Time::ZERO,
            reads: Default::default(),
            undone: Vec::new(),
        })
    }

    /// Creates the history of a moment and seeks to its cursor.
    ///
    /// # Errors
    /// As [`Timeline::new`]. Actions that cannot be applied are skipped, as in the original run.
    pub fn at_moment(document: Rc<Document>, moment: &Moment) -> Result<Timeline, Problem> {
        let mut timeline = Timeline::with_acts(document, moment)?;
        timeline.seek(moment.cursor);
        Ok(timeline)
    }

    /// Creates the history of a moment, positioned at the start.
    ///
    /// # Errors
    /// As [`Timeline::new`].
    pub fn with_acts(document: Rc<Document>, moment: &Moment) -> Result<Timeline, Problem> {
        let mut timeline = Timeline::new(document, moment.seed, moment.settings.clone())?;
        timeline.tree = Tree::new(moment.acts.clone());
        Ok(timeline)
    }

    /// Returns the run's state at the cursor.
    pub fn run(&self) -> &Run {
        &self.run
    }
    /// Returns the original document, without the parameter settings applied.
    pub fn document(&self) -> &Rc<Document> {
        &self.document
    }
    pub fn seed(&self) -> u64 {
        self.seed
    }
    /// Returns the parameter values set before the start.
    pub fn settings(&self) -> &[(String, Value)] {
        &self.settings
    }
    /// Returns the time at the cursor.
    pub fn now(&self) -> Time {
        self.run.world.now()
    }
    /// Returns the latest time that this branch has reached.
    pub fn reached(&self) -> Time {
        self.tree.here().reached
    }
    /// Returns the retained records up to the cursor.
    pub fn log(&self) -> &Log {
        &self.log
    }
    /// Returns the timeline marks of this branch.
    pub fn tape(&self) -> &Tape {
        &self.tree.here().tape
    }
    /// Returns the snapshots' size in bytes, counting shared data once. At most about [`MAX_BYTES`].
    pub fn held(&self) -> usize {
        self.frames.held()
    }
    pub fn keyframes(&self) -> usize {
        self.frames.count()
    }
    /// Returns this branch's actions, including those after the cursor.
    pub fn acts(&self) -> &[Stamped] {
        self.tree.here().acts()
    }
    /// Returns all retained branches, oldest first.
    pub fn courses(&self) -> &[Course] {
        self.tree.courses()
    }
    /// Returns the current branch.
    pub fn course(&self) -> &Course {
        self.tree.here()
    }
    /// Returns the number of actions before the cursor.
    pub fn done(&self) -> usize {
        self.next_act
    }
    /// Returns the current time, with a step count if events or actions remain in this microsecond.
    pub fn cursor(&self) -> Cursor {
        let now = self.now();
        let complete = self.run.next_at().is_none_or(|at| at > now)
            && self.acts().get(self.next_act).is_none_or(|act| act.at > now);
        Cursor { at: now, steps: (!complete).then(|| self.run.steps()) }
    }

    /// Advances to `until` in at most `budget` steps, replaying actions. Returns `false` if more steps are needed.
    pub fn advance(&mut self, until: Time, budget: u64) -> bool {
        let last = self.run.steps().saturating_add(budget);
        // An action on a large group is one step but can produce 100,000 records.
        let last_record =
            RecordId(self.run.world.last_record().0.saturating_add(budget.saturating_mul(RECORDS_A_STEP)));
        while self.next_at().is_some_and(|at| at <= until) {
            let spent = self.run.steps() >= last || self.run.world.last_record() >= last_record;
            if spent || !(self.run_on(until, last, last_record) || self.step()) {
                return self.run.world.halted().is_some();
            }
            if self.breaks.hit().is_some() {
                return true;
            }
        }
        let course = self.tree.here_mut();
        self.run.rest_at(until);
        course.reached = course.reached.max(until);
        true
    }

    /// Selects a lesson step. Its tasks count only what happens from here on. Seeking to an earlier position moves
    /// that starting point back.
    pub fn read(&mut self, step: usize) {
        let steps = self.run.steps();
        // At the start of a run, the initial state counts too.
        self.reads = (step, (self.now(), steps + u64::from(steps > 0)));
        self.run.read(step, self.reads.1);
    }

    /// Runs the final checks; see [`Run::conclude`].
    pub fn conclude(&mut self) {
        self.run.conclude();
    }

    /// Replaces the breakpoints.
    pub fn set_breaks(&mut self, breaks: &[Break]) {
        self.breaks.set(breaks, &self.run);
    }

    /// Enables or disables breakpoints. Seeking disables them.
    pub fn watch_breaks(&mut self, active: bool) {
        self.breaks.watch(active, &self.run);
    }

    /// Returns the breakpoint at which the run stopped, if any.
    pub fn stopped_at(&self) -> Option<&Break> {
        self.breaks.hit()
    }

    /// Returns the time of the next engine event, scheduled event or action.
    pub fn next_at(&self) -> Option<Time> {
        let act = self.acts().get(self.next_act).map(|act| act.at);
        Time::first(self.run.next_at(), act)
    }

    /// Runs a batch of steps, bounded by `until`, the next action, step `last` and `last_record`. This is the hot loop
    /// of a seek. Returns `false` if no step ran.
    fn run_on(&mut self, until: Time, last: u64, last_record: RecordId) -> bool {
        let course = self.tree.here_mut();
        let until = course.acts.get(self.next_act).map_or(until, |act| act.at.min(until));
        let mut router =
            RecordRouter { log: &mut self.log, tape: &mut course.tape, breaks: &mut self.breaks, from: self.log_from };
        let before = self.run.steps();
        while self.run.next_at().is_some_and(|at| at <= until) {
            let spent = self.run.steps() >= last || self.run.world.last_record() >= last_record;
            if spent || !self.run.step(&mut router) {
                break;
            }
            router.tape.see_violations(self.run.violations());
            if self.frames.wants(self.run.steps()) {
                self.frames.take(&mut self.run, &course.acts, self.next_act);
            }
            if router.breaks.stops(&self.run) {
                break;
            }
        }
        course.reached = course.reached.max(self.run.world.now());
        self.run.steps() > before
    }

    /// Runs the next engine event, scheduled event or action. Actions come last in their microsecond. Returns `false`
    /// if nothing is left.
    pub fn step(&mut self) -> bool {
        let course = self.tree.here_mut();
        let mut router =
            RecordRouter { log: &mut self.log, tape: &mut course.tape, breaks: &mut self.breaks, from: self.log_from };
        let act = course.acts.get(self.next_act).filter(|act| self.run.next_at().is_none_or(|event| event > act.at));
        let stepped = match act {
            Some(stamped) => {
                self.run.rest_at(stamped.at);
                if course.before.len() == self.next_act {
                    Rc::make_mut(&mut course.before).push(Before::new(&stamped.act, &self.run.world));
                }
                self.next_act += 1;
                // An action that fails here also failed in the original run.
                if self.run.act(&stamped.act, &mut router).is_err() {
                    self.run.pass_over();
                }
                true
            }
            None => self.run.step(&mut router),
        };
        course.reached = course.reached.max(self.run.world.now());
        course.tape.see_violations(self.run.violations());
        // The result is ignored, because a single step stops anyway.
        self.breaks.stops(&self.run);
        if self.frames.wants(self.run.steps()) {
            self.frames.take(&mut self.run, &course.acts, self.next_act);
        }
        stepped
    }

    /// Applies an action after everything else in this microsecond. Acting in the past starts a new branch and keeps
    /// the old one.
    ///
    /// # Errors
    /// Fails if the action is impossible or would have no effect. No branch is created in that case.
    pub fn act(&mut self, act: Act) -> Result<(), String> {
        act.check(&self.document, &self.run.world)?;
        let now = self.now();
        if self.run.next_at().is_some_and(|at| at <= now) {
            while self.run.next_at().is_some_and(|at| at <= now) && self.step() {}
            // The rest of this microsecond may have made the action redundant.
            act.check(&self.document, &self.run.world)?;
        }
        if self.next_act >= MAX_ACTS {
            return Err(tr!("this run has reached the limit of {MAX_ACTS} actions"));
        }
        let before = Before::new(&act, &self.run.world);
        if self.next_act < self.acts().len() || self.reached() > now {
            self.tree.leave(now, self.next_act, before.last);
        }
        self.undone.clear();
        self.apply_action(Stamped { at: now, act }, before)
    }

    fn apply_action(&mut self, stamped: Stamped, before: Before) -> Result<(), String> {
        let course = self.tree.here_mut();
        let mut router =
            RecordRouter { log: &mut self.log, tape: &mut course.tape, breaks: &mut self.breaks, from: self.log_from };
        self.run.act(&stamped.act, &mut router)?;
        Rc::make_mut(&mut course.acts).push(stamped);
        Rc::make_mut(&mut course.before).push(before);
        self.next_act += 1;
        course.tape.see_violations(self.run.violations());
        Ok(())
    }

    /// Limits the memory of the snapshots, in bytes. The default is [`MAX_BYTES`].
    pub fn set_snapshot_budget(&mut self, bytes: usize) {
        self.frames.set_budget(bytes, self.run.steps(), &self.tree.here().acts);
    }

    /// Sets whether extra snapshots are taken between existing ones, to speed up stepping backward.
    pub fn set_dense(&mut self, dense: bool) {
        self.frames.dense = dense;
    }

    /// Seeks forward or backward to `cursor`, with no step budget.
    pub fn seek(&mut self, cursor: Cursor) {
        self.seek_towards(cursor);
        self.go_on(cursor, u64::MAX);
    }

    /// Starts a seek from the current position or the best snapshot. [`Timeline::go_on`] completes it.
    pub fn seek_towards(&mut self, cursor: Cursor) {
        let done = self.depart();
        self.start_seek(cursor, &done);
    }

    /// Abandons a seek at the current position and resumes logging.
    pub fn give_up(&mut self) {
        self.log_from = self.log_from.min(self.now());
    }

    /// Saves the node names in the current branch before a seek, and returns the branch's actions.
    fn depart(&mut self) -> Rc<Vec<Stamped>> {
        let course = self.tree.here_mut();
        course.names = self.run.world.names();
        course.acts.clone()
    }

    /// Resumes from `run` with `next_act` actions applied, or from the start if `run` is `None`.
    fn restore(&mut self, run: Option<Run>, next_act: usize) {
        // `Run::new` succeeded before with the same input, so it cannot fail.
        if let Some(run) = run.or_else(|| Run::new(self.run.document().clone(), self.seed).ok()) {
            (self.run, self.next_act) = (run, next_act);
            self.log.clear();
        }
    }

    /// Like [`Timeline::seek_towards`], for a run that has applied a prefix of `done`, possibly on another branch.
    fn start_seek(&mut self, cursor: Cursor, done: &Rc<Vec<Stamped>>) {
        self.breaks.watch(false, &self.run);
        let course = &self.tree.here().acts;
        let behind = cursor.at < self.now() || cursor.steps.is_some_and(|steps| steps < self.run.steps());
        let stays = !behind && is_on_branch(done, self.next_act, self.now(), course);
        let frame = self.frames.before(cursor, course);
        let stood = (self.now(), self.run.steps());
        if !stays || frame.steps() > self.run.steps() {
            self.restore(frame.run.as_ref().map(Run::taken_up), frame.next_act);
        }
        // Replay from the start rather than leave a gap in the timeline marks.
        if self.run.steps() > 0 && !self.tree.catch_up(&self.run.world, self.next_act) {
            self.restore(None, 0);
        }
        self.run.world.foresee(&self.tree.here().names);
        let (step, from) = &mut self.reads;
        if cursor.at < from.0 || cursor.steps.is_some_and(|steps| steps < from.1) {
            *from = (cursor.at, 0);
        }
        self.run.read(*step, *from);
        self.log_from = frames::run_up(cursor.at, stood.max((self.now(), self.run.steps())));
        if self.log_from > self.now() {
            // The log must not have a gap.
            self.log.clear();
        }
        self.frames.moved(self.run.steps());
    }

    /// Continues a seek for at most `budget` steps. Returns `false` if more steps are needed.
    pub fn go_on(&mut self, cursor: Cursor, budget: u64) -> bool {
        let Some(steps) = cursor.steps else { return self.advance(cursor.at, budget) };
        let last = self.run.steps().saturating_add(budget);
        while self.run.steps() < steps && self.next_at().is_some_and(|at| at <= cursor.at) {
            if self.run.steps() >= last {
                return false;
            }
            if !(self.run_on(cursor.at, last.min(steps), RecordId(u64::MAX)) || self.step())
                || self.breaks.hit().is_some()
            {
                break;
            }
        }
        true
    }

    /// Goes back one step. Returns `false` at the start.
    pub fn step_back(&mut self) -> bool {
        let steps = self.run.steps();
        if steps == 0 {
            return false;
        }
        // The step count determines the position; the current time is only an upper bound.
        let at = self.now();
        self.seek(Cursor { at, steps: Some(steps - 1) });
        true
    }

    /// Returns the inputs up to the cursor, as a value that can be shared.
    pub fn moment(&self) -> Moment {
        Moment {
            document: self.document.clone(),
            seed: self.seed,
            settings: self.settings.to_vec(),
            acts: self.acts()[..self.next_act].to_vec(),
            cursor: self.cursor(),
        }
    }
}
