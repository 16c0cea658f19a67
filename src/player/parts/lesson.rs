//! The open step of any lesson. For a lesson with tasks: progress, demonstrations ("Show me") and autoplay.

use crate::scenario::{Document, LessonStep, SimAction, Task};
use crate::sim::{Micros, Time};
use crate::timeline::Timeline;

/// Autoplay leaves time to read a step: a base time plus a time per character, up to a maximum, in seconds.
const BASE_READING_SECONDS: f64 = 2.0;
const CHARACTERS_PER_SECOND: f64 = 17.0;
const MAX_READING_SECONDS: f64 = 30.0;
/// How long autoplay pauses after a task, in seconds.
const PAUSE_AFTER_TASK: f64 = 3.0;
/// How long autoplay waits for a task to complete after its demonstration, in simulated time.
const TASK_TIMEOUT: Micros = Micros::secs(180);
/// A demonstration retries an action whose target does not exist yet, such as the leader during an election.
const RETRY_INTERVAL: Micros = Micros::ms(20);
const MAX_RETRIES: u32 = 250;

/// The open step, the completed tasks, and the demonstration and autoplay in progress.
#[derive(Default)]
pub struct LessonProgress {
    step: usize,
    /// The step and task index of each task that completed while its step was open. Rewinding does not remove any.
    completed: Vec<(usize, usize)>,
    demo: Option<Demo>,
    /// The task of the open step that was demonstrated last. It may complete some time after its last action.
    demonstrated: Option<usize>,
    autoplay: Option<Autoplay>,
}

/// A task's scripted actions, partly performed.
struct Demo {
    step: usize,
    task: usize,
    /// The index of the next action.
    next: usize,
    due: Time,
    retries: u32,
    /// Whether the task was already complete. If not, the demonstration ends as soon as the task completes.
    is_repeat: bool,
}

#[derive(Default)]
struct Autoplay {
    /// The time left until autoplay continues.
    pause_seconds: f64,
    /// The index of the current task.
    task: usize,
    /// When the wait for the current task began.
    waiting_since: Option<Time>,
    /// The tasks that were complete when the step opened. They are demonstrated anyway.
    already_complete: Vec<bool>,
}

/// How to demonstrate a task.
pub enum DemoPlan {
    /// Perform the task's scripted actions.
    Script {
        /// Whether the script needs a fresh run.
        restart: bool,
        /// The delay before the first action.
        delay: Micros,
    },
    /// Replay the event that satisfied the task at this time, before its step was open.
    Replay(Time),
}

/// A scripted action that is due.
pub struct DemoAction {
    /// The action with its target resolved, or the reason why it has none.
    pub resolved: Result<SimAction, String>,
    /// Only the last action is essential. Earlier ones undo leftover faults and may fail if there are none.
    pub is_essential: bool,
}

/// A request from autoplay to the player.
pub enum AutoplayEvent {
    Demonstrate(usize),
    Finished,
}

impl LessonProgress {
    pub fn step(&self) -> usize {
        self.step
    }

    pub fn is_complete(&self, step: usize, task: usize) -> bool {
        self.completed.contains(&(step, task))
    }

    pub fn completed_count(&self) -> usize {
        self.completed.len()
    }

    pub fn has_open_task(&self, document: &Document) -> bool {
        let tasks = steps(document).get(self.step).map_or(0, |step| step.tasks.len());
        (0..tasks).any(|task| !self.is_complete(self.step, task))
    }

    pub fn is_autoplaying(&self) -> bool {
        self.autoplay.is_some()
    }

    /// Returns whether a demonstration or autoplay may still act on the run.
    pub fn is_driving(&self) -> bool {
        self.demo.is_some() || self.autoplay.is_some()
    }

    /// Returns when an incomplete task without a script was satisfied, if that happened before its step was open.
    pub fn missed_at(&self, step: usize, task: usize, timeline: &Timeline) -> Option<Time> {
        let satisfied_at = *timeline.run().tasks(step).get(task)?;
        let is_unscripted = find_task(timeline.document(), step, task).is_some_and(|task| task.show.is_empty());
        satisfied_at.filter(|_| is_unscripted && !self.is_complete(step, task))
    }

    /// Serializes the completed tasks as `2.1,3.2`.
    pub fn serialize(&self) -> String {
        self.completed.iter().map(|(step, task)| format!("{step}.{task}")).collect::<Vec<_>>().join(",")
    }

    /// Restores the result of [`LessonProgress::serialize`], skipping malformed entries and unknown tasks.
    pub fn restore(&mut self, stored: &str, document: &Document) {
        let parse = |entry: &str| {
            let (step, task) = entry.split_once('.')?;
            let (step, task) = (step.parse().ok()?, task.parse().ok()?);
            find_task(document, step, task).map(|_| (step, task))
        };
        self.completed = stored.split(',').filter_map(parse).collect();
    }

    /// Opens a step, or the last step if `step` is out of range.
    pub fn open_step(&mut self, step: usize, timeline: &mut Timeline) {
        self.step = step;
        self.clamp_step(timeline.document());
        self.cancel_demo();
        self.begin_step(timeline);
    }

    /// Keeps the open step within the lesson of an edited document.
    pub fn clamp_step(&mut self, document: &Document) {
        self.step = self.step.min(steps(document).len().saturating_sub(1));
    }

    /// Makes only events from the cursor on count toward the open step's tasks.
    pub fn count_from_now(&self, timeline: &mut Timeline) {
        timeline.open_lesson_step(self.step);
    }

    /// Marks the open step's satisfied tasks as complete.
    pub fn record_completed(&mut self, timeline: &Timeline) {
        let run = timeline.run();
        for task in 0..run.tasks(self.step).len() {
            if run.is_task_complete(self.step, task) && !self.is_complete(self.step, task) {
                self.completed.push((self.step, task));
            }
        }
    }

    /// Returns how to demonstrate a task of the open step, if that is possible.
    pub fn plan_demo(&self, task: usize, timeline: &Timeline) -> Option<DemoPlan> {
        let definition = find_task(timeline.document(), self.step, task)?;
        match definition.show.first() {
            Some(first) => Some(DemoPlan::Script { restart: definition.anew, delay: first.wait }),
            None => self.missed_at(self.step, task, timeline).map(DemoPlan::Replay),
        }
    }

    /// Starts a task's script, with its first action at `due`.
    pub fn start_demo(&mut self, task: usize, due: Time) {
        let is_repeat = self.is_complete(self.step, task);
        self.demonstrated = Some(task);
        self.demo = Some(Demo { step: self.step, task, next: 0, due, retries: 0, is_repeat });
    }

    pub fn cancel_demo(&mut self) {
        (self.demo, self.demonstrated) = (None, None);
    }

    /// Returns the task that is being demonstrated, and what the demonstration is waiting for.
    pub fn demo_status(&self, timeline: &Timeline, speed: f64) -> Option<(usize, String)> {
        let task = self.demonstrated.filter(|task| !self.is_complete(self.step, *task))?;
        let status = match &self.demo {
            Some(demo) if demo.retries > 0 => "Waiting for a node in the right state".to_owned(),
            Some(demo) => {
                let seconds = (demo.due.since(timeline.now()).seconds() / speed).ceil().max(1.0) as u64;
                tr!("Letting the system run: next action in {seconds} s")
            }
            None => "Done. Waiting for the system to react".to_owned(),
        };
        Some((task, status))
    }

    /// Shortens a frame to end at the next scripted action, so that its time does not depend on the playback speed.
    pub fn limit_frame(&self, now: Time, until: Time) -> Time {
        self.demo.as_ref().filter(|demo| demo.due > now).map_or(until, |demo| demo.due.min(until))
    }

    /// Returns the next scripted action if it is due. Call this repeatedly, performing each action in between.
    pub fn next_demo_action(&mut self, timeline: &Timeline) -> Option<DemoAction> {
        let demo = self.demo.take().filter(|demo| demo.is_repeat || !self.is_complete(demo.step, demo.task))?;
        let now = timeline.now();
        if demo.due > now {
            self.demo = Some(demo);
            return None;
        }
        let script = &find_task(timeline.document(), demo.step, demo.task)?.show;
        let resolved = script.get(demo.next)?.act.clone().resolve(&timeline.run().world);
        if resolved.is_err() && demo.retries < MAX_RETRIES {
            self.demo = Some(Demo { due: now + RETRY_INTERVAL, retries: demo.retries + 1, ..demo });
            return None;
        }
        let next = demo.next + 1;
        self.demo = script.get(next).map(|action| Demo { next, due: now + action.wait, retries: 0, ..demo });
        Some(DemoAction { resolved, is_essential: self.demo.is_none() })
    }

    /// Starts autoplay at the beginning of the open step, or stops it.
    pub fn set_autoplay(&mut self, enabled: bool, timeline: &mut Timeline) {
        self.autoplay = enabled.then(Autoplay::default);
        self.demo = None;
        if enabled {
            self.begin_step(timeline);
        }
    }

    /// Advances autoplay by a frame of `seconds`.
    pub fn advance_autoplay(&mut self, seconds: f64, timeline: &mut Timeline) -> Option<AutoplayEvent> {
        let index = self.autoplay.as_ref()?.task;
        let is_complete = self.is_complete(self.step, index);
        let can_demo = self.plan_demo(index, timeline).is_some();
        let now = timeline.now();
        let autoplay = self.autoplay.as_mut()?;
        if autoplay.pause_seconds > 0.0 {
            autoplay.pause_seconds -= seconds;
        } else if let Some(since) = autoplay.waiting_since {
            if self.demo.is_some() {
                autoplay.waiting_since = Some(now);
            } else if is_complete || now.since(since) >= TASK_TIMEOUT {
                autoplay.pause_seconds = PAUSE_AFTER_TASK;
                autoplay.waiting_since = None;
                autoplay.task += 1;
            }
        } else if find_task(timeline.document(), self.step, index).is_some() {
            let is_repeat = can_demo && autoplay.already_complete.get(index) == Some(&true);
            if is_complete && !is_repeat {
                autoplay.task += 1;
            } else {
                autoplay.waiting_since = Some(now);
                return can_demo.then_some(AutoplayEvent::Demonstrate(index));
            }
        } else if self.step + 1 < steps(timeline.document()).len() {
            self.step += 1;
            self.begin_step(timeline);
        } else {
            self.autoplay = None;
            return Some(AutoplayEvent::Finished);
        }
        None
    }

    fn begin_step(&mut self, timeline: &mut Timeline) {
        self.count_from_now(timeline);
        if self.autoplay.is_some() {
            let step = steps(timeline.document()).get(self.step);
            let tasks = step.map_or(0, |step| step.tasks.len());
            let already_complete = (0..tasks).map(|task| self.is_complete(self.step, task)).collect();
            let pause = step.map_or(0.0, |step| reading_seconds(step.title.len() + step.text.len()));
            self.autoplay = Some(Autoplay { pause_seconds: pause, already_complete, ..Autoplay::default() });
        }
    }
}

fn steps(document: &Document) -> &[LessonStep] {
    document.lesson.as_ref().map_or(&[], |lesson| &lesson.steps)
}

fn find_task(document: &Document, step: usize, task: usize) -> Option<&Task> {
    steps(document).get(step)?.tasks.get(task)
}

/// Returns how long autoplay leaves a text of this length on screen.
pub(super) fn reading_seconds(characters: usize) -> f64 {
    (characters as f64 / CHARACTERS_PER_SECOND + BASE_READING_SECONDS).min(MAX_READING_SECONDS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restoring_progress_skips_malformed_and_unknown_tasks() {
        let text = include_str!("../../../tests/fixtures/lessons/tasks.json");
        let document = Document::from_json(text).expect("the scenario is valid");
        let step = steps(&document).iter().position(|step| !step.tasks.is_empty()).expect("a step with a task");
        let mut progress = LessonProgress::default();
        progress.restore(&format!("x.1,{step}.0,7,{step}.99,99.0"), &document);
        assert_eq!(progress.serialize(), format!("{step}.0"));
    }

    #[test]
    fn frame_ends_at_next_scripted_action() {
        let mut progress = LessonProgress::default();
        progress.start_demo(0, Time(50));
        assert_eq!(progress.limit_frame(Time(10), Time(40)), Time(40));
        assert_eq!(progress.limit_frame(Time(40), Time(70)), Time(50));
        assert_eq!(progress.limit_frame(Time(50), Time(80)), Time(80));
    }
}
