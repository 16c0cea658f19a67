//! A lesson that goes on by itself: a task is shown by deeds of the document, and in a lecture one task after another and
//! one step after another. It waits for what the run comes to; only for reading it takes time on the wall.

use crate::components::kind;
use crate::scenario::{Deed, Dial, Document, Step, Task};
use crate::sim::{Micros, Time, Value};

use super::notice::sentence_case;
use super::{DialModel, Player, SPEED_STEPS, Tone, dials};

/// How many characters are read in a second, and how long it takes to begin, in seconds.
const READ: (f64, f64) = (17.0, 2.0);
/// The longest that a step's text is left alone, in seconds.
const LONGEST_READ: f64 = 30.0;
/// How long before what one has missed it is shown from, in seconds on the wall.
const BEFORE: f64 = 4.0;
/// After how long at most something is done for whoever asks to be shown it, in seconds on the wall.
const SHOWN_SOON: f64 = 10.0;
/// How long one looks at what a task has come to, in seconds.
const LOOK: f64 = 3.0;
/// How long a lecture waits for a task after the last that it did for it, in simulated time.
const PATIENCE: Micros = Micros::secs(180);
/// How often it is looked for somebody who is what a deed names, in simulated time, and how many times.
const LOOK_FOR: (Micros, u32) = (Micros::ms(20), 250);

/// Deeds that are being done.
#[derive(Clone, Debug)]
pub(super) struct Showing {
    step: usize,
    task: usize,
    /// The next of them.
    next: usize,
    /// When.
    due: Time,
    /// How often it was in vain looked for whom it names.
    sought: u32,
    /// Whether the task was done before the first of them.
    before: bool,
}

/// A lecture.
#[derive(Clone, Debug, Default)]
pub(super) struct Lecture {
    /// How long nothing is done, in seconds on the wall.
    left: f64,
    /// The task that is being waited for, and since when.
    waiting: Option<(usize, Time)>,
    /// How many tasks of the step are behind.
    done: usize,
    /// The tasks of the step that were done before it was opened: by the way of something else, so that nobody has seen it.
    before: Vec<bool>,
}

fn reading(step: &Step) -> f64 {
    ((step.title.len() + step.text.len()) as f64 / READ.0 + READ.1).min(LONGEST_READ)
}

/// The dials that the open step speaks of: those that its tasks are done with, and those that it names.
pub fn step_dials(player: &Player) -> Vec<DialModel> {
    let document = player.timeline().document();
    let Some(step) = player.lesson().get(player.study.step) else { return Vec::new() };
    let mut all = dials(player);
    all.retain(|dial| {
        let dial = &document.dials[dial.place];
        let mut texts = vec![&*step.text];
        texts.extend(step.tasks.iter().map(|task| &*task.text));
        let quotes = |text: &&str| text.split('“').any(|rest| rest.split('”').next() == Some(&dial.title));
        texts.iter().any(quotes) || step.tasks.iter().any(|task| turns(task, dial, document))
    });
    all
}

/// Whether a task is done with a dial. What is only put back to where the scenario has it belongs to the step before, unless
/// nothing else is turned.
fn turns(task: &Task, dial: &Dial, document: &Document) -> bool {
    let (mut away, mut last) = (false, false);
    for deed in &task.show {
        let Some((name, value)) = deed.act.turns() else { continue };
        last = name == dial.name;
        let moved = begins(document, name).as_ref() != Some(&value);
        if moved && last {
            return true;
        }
        away |= moved;
    }
    last && !away
}

/// Where a dial stands when the scenario is opened.
fn begins(document: &Document, dial: &str) -> Option<Value> {
    let dial = document.dials.iter().find(|known| known.name == dial)?;
    let group = document.groups.iter().find(|group| group.name == dial.group)?;
    kind(&group.kind)?.setting(&dial.field, &group.config).map(|(_, value)| value)
}

impl Player {
    fn lesson(&self) -> &[Step] {
        self.timeline.document().lesson.as_ref().map_or(&[], |lesson| &lesson.steps)
    }

    fn task(&self, step: usize, task: usize) -> Option<&Task> {
        self.lesson().get(step)?.tasks.get(task)
    }

    /// Whether the open step has a task that is still to be done.
    pub fn has_task(&self) -> bool {
        let tasks = self.lesson().get(self.study.step).map_or(0, |step| step.tasks.len());
        (0..tasks).any(|task| !self.ticked(self.study.step, task))
    }

    /// Whether the lesson goes on by itself.
    pub fn lectures(&self) -> bool {
        self.study.lecture.is_some()
    }

    /// The lesson goes on by itself from now on, or stops doing so.
    pub(super) fn set_lecture(&mut self, on: bool) {
        self.study.lecture = on.then(Lecture::default);
        self.study.showing = None;
        if on {
            self.transport.playing = true;
            self.forwards();
            self.begin_step();
        }
    }

    /// A step of the lesson is read from its beginning. Its tasks count from now on: what was done for another, or before
    /// anybody knew what it shows, does not.
    pub(super) fn begin_step(&mut self) {
        self.timeline.read(self.study.step);
        let step = self.lesson().get(self.study.step);
        let left = step.map_or(0.0, reading);
        let tasks = step.map_or(0, |step| step.tasks.len());
        let before = (0..tasks).map(|task| self.ticked(self.study.step, task)).collect();
        if let Some(lecture) = &mut self.study.lecture {
            *lecture = Lecture { left, before, ..Lecture::default() };
        }
    }

    /// The tasks that were done, as `2.1,3.2`, for a page that is loaded again.
    pub fn ticks(&self) -> String {
        let ticks: Vec<String> = self.study.ticked.iter().map(|(step, task)| format!("{step}.{task}")).collect();
        ticks.join(",")
    }

    /// Ticks what [`Player::ticks`] told.
    pub fn tick_again(&mut self, ticks: &str) {
        let tick = |tick: &str| {
            let (step, task) = tick.split_once('.')?;
            Some((step.parse().ok()?, task.parse().ok()?))
        };
        let known = |(step, task): &(usize, usize)| self.task(*step, *task).is_some();
        self.study.ticked = ticks.split(',').filter_map(tick).filter(known).collect();
    }

    /// Does what does a task of the step that is open.
    pub(super) fn show_task(&mut self, task: usize) {
        let Some((anew, wait)) =
            self.task(self.study.step, task).and_then(|task| Some((task.anew, task.show.first()?.wait)))
        else {
            return self.show_again(task);
        };
        if anew && self.timeline.run().steps() > 0 {
            self.timeline.begin_again();
            self.begun();
            self.tell(Tone::Quiet, "This takes a run from its beginning. The one before is kept.".to_owned());
        }
        // Nobody who asks to be shown something waits for most of a minute.
        let takes = |speed: f64| wait.0 as f64 / 1e6 / speed;
        if takes(self.transport.speed) > SHOWN_SOON {
            let quicker = SPEED_STEPS.iter().copied().find(|speed| takes(*speed) <= SHOWN_SOON);
            self.transport.speed = quicker.unwrap_or(self.transport.speed);
        }
        let due = self.timeline.now() + wait;
        let before = self.ticked(self.study.step, task);
        self.study.showing = Some(Showing { step: self.study.step, task, next: 0, due, sought: 0, before });
        self.transport.playing = true;
        self.forwards();
        self.deeds();
    }

    /// When what ticks a task came about by itself, if that was before its step was opened.
    pub(super) fn missed(&self, step: usize, task: usize) -> Option<Time> {
        let done = *self.timeline.run().tasks(step).get(task)?;
        done.filter(|_| !self.ticked(step, task) && self.task(step, task).is_some_and(|task| task.show.is_empty()))
    }

    /// Goes back to shortly before what came about by itself.
    fn show_again(&mut self, task: usize) {
        let Some(at) = self.missed(self.study.step, task) else { return };
        let before = (BEFORE * self.transport.speed * 1e6) as u64;
        self.seek(Time(at.0.saturating_sub(before)));
        self.transport.playing = true;
        self.forwards();
    }

    /// While the run goes on: the deeds that are due, and what the lecture does next after so many seconds on the wall.
    pub(super) fn teach(&mut self, seconds: f64) {
        if self.study.showing.is_some() {
            self.deeds();
        }
        if self.study.lecture.is_some() {
            self.go_on_teaching(seconds);
        }
    }

    /// Until when a frame goes that would go until then: it ends at the next deed, so that deeds are done at their
    /// instants however fast one watches.
    pub(super) fn until_deed(&self, until: Time) -> Time {
        let due = self.study.showing.as_ref().map(|showing| showing.due).filter(|due| *due > self.timeline.now());
        due.map_or(until, |due| due.min(until))
    }

    fn deeds(&mut self) {
        while let Some(mut showing) = self.study.showing.take().filter(|showing| !self.needless(showing)) {
            let now = self.timeline.now();
            let deeds = self.task(showing.step, showing.task).map_or(&[][..], |task| &task.show);
            let Some(Deed { act, .. }) = deeds.get(showing.next).filter(|_| showing.due <= now) else {
                // What is due later stays.
                self.study.showing = Some(showing).filter(|showing| showing.due > now);
                return;
            };
            let (act, last) = (act.clone(), deeds.get(showing.next + 1).is_none());
            let wait = deeds.get(showing.next + 1).map_or(Micros::ZERO, |deed| deed.wait);
            let done = match act.now(&self.timeline.run().world) {
                // Nobody leads during an election, and a lock is free for a moment.
                Err(_) if showing.sought < LOOK_FOR.1 => {
                    (showing.due, showing.sought) = (now + LOOK_FOR.0, showing.sought + 1);
                    self.study.showing = Some(showing);
                    return;
                }
                meant => meant.and_then(|act| self.attempt(act)),
            };
            match done {
                // What comes first puts back what may have been left, and needs not where nothing was; what comes last is
                // what the task is about.
                Err(told) if last => {
                    self.refuse(&format!("this cannot be shown just now: {}", sentence_case(&told)));
                }
                _ if last => {}
                _ => {
                    self.study.showing = Some(Showing { next: showing.next + 1, due: now + wait, sought: 0, ..showing })
                }
            }
        }
    }

    /// Whether the task was done by the deeds so far: no more are needed.
    fn needless(&self, showing: &Showing) -> bool {
        !showing.before && self.ticked(showing.step, showing.task)
    }

    fn go_on_teaching(&mut self, seconds: f64) {
        let Some(mut lecture) = self.study.lecture.take() else { return };
        let now = self.timeline.now();
        if lecture.left > 0.0 {
            lecture.left -= seconds;
        } else if let Some((task, since)) = lecture.waiting {
            let ticked = self.ticked(self.study.step, task);
            if self.study.showing.is_some() {
                lecture.waiting = Some((task, now));
            } else if ticked || now.since(since) >= PATIENCE {
                lecture = Lecture { left: LOOK, waiting: None, done: task + 1, ..lecture };
            }
        } else if let Some(task) = self.task(self.study.step, lecture.done) {
            let shown = !task.show.is_empty() || self.missed(self.study.step, lecture.done).is_some();
            let before = shown && lecture.before.get(lecture.done) == Some(&true);
            if self.ticked(self.study.step, lecture.done) && !before {
                lecture.done += 1;
            } else {
                lecture.waiting = Some((lecture.done, now));
                if shown {
                    self.show_task(lecture.done);
                }
            }
        } else if self.study.step + 1 < self.lesson().len() {
            self.study.step += 1;
            self.study.lecture = Some(lecture);
            return self.begin_step();
        } else {
            return self.tell(Tone::Quiet, "That was the lesson. The run goes on, and is yours.".to_owned());
        }
        self.study.lecture = Some(lecture);
    }
}
