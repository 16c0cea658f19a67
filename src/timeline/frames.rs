//! Snapshots of a run, which bound how far a seek has to replay.

use std::rc::Rc;

use crate::scenario::Run;
use crate::sim::{Micros, Scale, Time};

use super::moment::{Cursor, Stamped};

/// The minimum number of steps between snapshots.
const KEYFRAME_STEPS: u64 = 1_000;
/// Snapshots of large worlds cost more, so the minimum grows by `STEPS_A_NODE` per node, up to this value.
const CROWDED_STEPS: u64 = 5_000;
const STEPS_A_NODE: u64 = 10;
/// The step of the first snapshot. It is late so that opening and playing a page does not need the snapshot code.
pub const FIRST_KEYFRAME: u64 = 5_000;
/// The maximum number of snapshots. Beyond it, the least useful one is evicted.
pub const MAX_KEYFRAMES: usize = 512;
/// The memory budget for snapshots, as measured by [`Run::weight`]. Three are kept regardless of size.
pub const MAX_BYTES: usize = 64_000_000;
/// How much log should precede the target of a seek.
const RUN_UP: Micros = crate::model::state::HISTORY;
/// The maximum number of extra steps replayed to rebuild that log.
const RUN_UP_STEPS: u64 = 10_000;
/// The extra steps replayed in any case if a snapshot is that close, since 3 s of a slow run contain few records.
const LOOK_BACK: u64 = 3 * KEYFRAME_STEPS / 2;
/// Returns the time from which a seek to `at` logs records, in a run that took `steps` steps to reach `now`.
pub(super) fn run_up(at: Time, (now, steps): (Time, u64)) -> Time {
    if steps < RUN_UP_STEPS {
        return Time::ZERO;
    }
    // Convert the step allowance to time at the average rate so far. A quiet run gets a longer log for the same cost.
    let back = u128::from(now.0) * u128::from(RUN_UP_STEPS) / u128::from(steps);
    Time(at.0.saturating_sub(u64::try_from(back).unwrap_or(u64::MAX)))
}

/// Snapshots within this many steps of the cursor are evicted last while the user steps backward.
const NEAR: u64 = 8 * CROWDED_STEPS;

/// A snapshot of a run, valid for all branches that start with the same actions.
pub(super) struct Keyframe {
    /// The compressed run. `None` at the start, which is rebuilt instead, so that opening a page does not need the
    /// snapshot code.
    pub run: Option<Run>,
    pub acts: Rc<Vec<Stamped>>,
    pub next_act: usize,
    now: Time,
    steps: u64,
    weight: Scale,
    /// The number of bytes not shared with the previous snapshot.
    alone: usize,
}

impl Keyframe {
    fn new(run: &mut Run, acts: &Rc<Vec<Stamped>>, next_act: usize) -> Keyframe {
        let (now, steps, kept) = (run.world.now(), run.steps(), run.kept());
        let weight = kept.weight();
        Keyframe { run: Some(kept), acts: acts.clone(), next_act, now, steps, weight, alone: 0 }
    }

    fn beginning() -> Keyframe {
        let weight = Scale::default();
        Keyframe { run: None, acts: Rc::default(), next_act: 0, now: Time::ZERO, steps: 0, weight, alone: 0 }
    }

    pub fn steps(&self) -> u64 {
        self.steps
    }
}

/// Returns whether a run at `now` that has applied the first `done` actions lies on the given branch.
pub(super) fn is_on_branch(acts: &Rc<Vec<Stamped>>, done: usize, now: Time, course: &Rc<Vec<Stamped>>) -> bool {
    let same = Rc::ptr_eq(acts, course) || course.get(..done).is_some_and(|shared| *shared == acts[..done]);
    same && course.get(done).is_none_or(|next| next.at >= now)
}

/// The snapshots of all branches, sorted by step. The first is the start of the run.
pub(super) struct Frames {
    frames: Vec<Keyframe>,
    /// Whether extra snapshots are taken between existing ones, for stepping backward.
    pub dense: bool,
    /// The memory budget, in bytes.
    budget: usize,
    /// The earliest step at which another snapshot may be due.
    next: u64,
    /// The current spacing of snapshots, in steps.
    pace: u64,
}

impl Frames {
    pub fn new() -> Frames {
        Frames {
            frames: vec![Keyframe::beginning()],
            dense: false,
            budget: MAX_BYTES,
            next: FIRST_KEYFRAME,
            pace: KEYFRAME_STEPS,
        }
    }

    /// Returns the total size in bytes, counting data shared by neighbors once. The start is always kept and is free.
    pub fn held(&self) -> usize {
        self.frames.iter().map(|frame| frame.alone).sum()
    }

    /// Recomputes the unshared size of the snapshot at an index.
    fn weigh(&mut self, index: usize) {
        if let Some([before, frame]) = self.frames.get_mut(index.wrapping_sub(1)..=index) {
            frame.alone = frame.weight.beside(Some(&before.weight));
        }
    }

    pub fn count(&self) -> usize {
        self.frames.len()
    }

    /// Returns the snapshot from which to seek to `cursor`: the last one before it, or a slightly earlier one so that
    /// some log is rebuilt. Falls back to the start.
    pub fn before(&self, cursor: Cursor, course: &Rc<Vec<Stamped>>) -> &Keyframe {
        let usable = |frame: &&Keyframe| {
            frame.now <= cursor.at
                && cursor.steps.is_none_or(|steps| frame.steps() <= steps)
                && is_on_branch(&frame.acts, frame.next_act, frame.now, course)
        };
        let start = Time(cursor.at.0.saturating_sub(RUN_UP.0));
        let mut found = self.frames.iter().rev().filter(usable);
        let Some(last) = found.clone().next() else { return &self.frames[0] };
        let within = |frame: &&Keyframe, steps: u64| last.steps() - frame.steps() <= steps;
        let close = found.clone().take_while(|frame| within(frame, LOOK_BACK)).last().unwrap_or(last);
        let earlier = found.find(|frame| frame.now <= start && frame.steps() <= close.steps());
        earlier.filter(|frame| within(frame, RUN_UP_STEPS)).unwrap_or(close)
    }

    /// Resets the snapshot schedule after a seek.
    pub fn moved(&mut self, steps: u64) {
        self.next = steps + 1;
    }

    /// Returns whether a snapshot may be due. Cheap enough to call on every step.
    pub fn wants(&self, steps: u64) -> bool {
        steps >= self.next
    }

    /// Takes a snapshot, unless this branch has one nearby.
    pub fn take(&mut self, run: &mut Run, acts: &Rc<Vec<Stamped>>, next_act: usize) {
        let steps = run.steps();
        let on_way = |frame: &&Keyframe| is_on_branch(&frame.acts, frame.next_act, frame.now, acts);
        let index = self.frames.partition_point(|frame| frame.steps() <= steps);
        let before = self.frames[..index].iter().rev().find(on_way).map_or(0, Keyframe::steps);
        let after = self.frames[index..].iter().find(on_way).map(Keyframe::steps);
        let least = (STEPS_A_NODE * run.world.placed() as u64).clamp(KEYFRAME_STEPS, CROWDED_STEPS);
        // Use the minimum spacing while the user steps backward.
        let pace = if after.is_some() && self.dense { least } else { self.pace.max(least) };
        self.next = before.max(steps.saturating_sub(pace)) + pace;
        // Eviction never leaves a gap of 3 intervals, but the delay before the first snapshot does.
        let wide = |after: u64| self.dense || after - before >= 3 * pace;
        if let Some(after) = after.filter(|after| !wide(*after) || after - steps < pace / 2) {
            self.next = self.next.max(after);
            return;
        }
        if steps < before + pace {
            return;
        }
        self.frames.insert(index, Keyframe::new(run, acts, next_act));
        self.weigh(index);
        self.weigh(index + 1);
        self.next = steps + pace;
        self.set_budget(self.budget, steps, acts);
    }

    /// Evicts snapshots until they fit in `budget` bytes, for a run that is at this step of this branch.
    pub fn set_budget(&mut self, budget: usize, steps: u64, acts: &Rc<Vec<Stamped>>) {
        self.budget = budget;
        while self.frames.len() > MAX_KEYFRAMES || self.frames.len() > 3 && self.held() > budget {
            self.thin(steps, acts);
        }
    }

    /// Removes the snapshot that leaves the smallest gap, preferring other branches. Never removes the start.
    fn thin(&mut self, here: u64, course: &Rc<Vec<Stamped>>) {
        let last = self.frames.len() - 1;
        let cost = |index: &usize| {
            let (frame, steps) = (&self.frames[*index], |index: usize| self.frames[index].steps());
            let gap = if *index == last { u64::MAX / 8 } else { steps(index + 1) - steps(index - 1) };
            let ours = is_on_branch(&frame.acts, frame.next_act, frame.now, course);
            let near = self.dense && ours && frame.steps().abs_diff(here) <= NEAR;
            // Ties go to the earliest.
            (near, if ours { gap * 4 } else { gap })
        };
        let Some(index) = (1..=last).min_by_key(cost) else { return };
        self.frames.remove(index);
        self.weigh(index);
        // Each removal doubles a gap, so gaps range from 1 to 2 times the narrowest. In the steady state, the widest is
        // 1.39 times the mean (2 ln 2) and the narrowest is 0.69 times the mean (ln 2).
        let reached = self.frames.last().map_or(0, Keyframe::steps);
        self.pace = (reached / self.frames.len() as u64 * 69 / 100).max(KEYFRAME_STEPS);
    }
}
