//! The pinned run, A, which follows the cursor of the current run, B.

use std::cell::RefCell;
use std::rc::Rc;

use crate::link::BaselineRun;
use crate::player::queries::differences::{Difference, design_differences, run_differences};
use crate::scenario::{Document, Problem};
use crate::scene::{DisplayList, Insets, View};
use crate::sim::Time;
use crate::timeline::{Cursor, MAX_SNAPSHOT_BYTES, Moment, Timeline};

use super::playback::Playback;
use super::repeats::Repeats;
use super::seeker::SEEK_STEPS_PER_FRAME;
use super::viewport::Viewport;

/// Each of two compared runs gets half of the snapshot budget.
pub const SHARED_SNAPSHOT_BUDGET: usize = MAX_SNAPSHOT_BYTES / 2;

/// Run A of a comparison, with its own canvas.
pub struct Baseline {
    timeline: Timeline,
    viewport: Viewport,
    /// The target time, and whether the run has reached it.
    target: Option<(Time, bool)>,
    /// The document of B that was last compared with this run's, and the differences.
    design_differences: RefCell<Option<(Rc<Document>, Vec<Difference>)>>,
    repeats: Option<Repeats>,
}

impl Baseline {
    pub fn new(pinned: &BaselineRun) -> Result<Baseline, Problem> {
        let mut timeline = build_timeline(pinned.clone())?;
        timeline.set_snapshot_budget(SHARED_SNAPSHOT_BUDGET);
        let viewport = Viewport::new(&pinned.document);
        Ok(Baseline { viewport, timeline, target: None, design_differences: RefCell::default(), repeats: None })
    }

    /// Returns how `b` differs from this run.
    pub fn differences(&self, b: &Timeline) -> Vec<Difference> {
        let (document, mut cache) = (b.run().document(), self.design_differences.borrow_mut());
        cache.take_if(|(compared, _)| !Rc::ptr_eq(compared, document));
        let compare = || (document.clone(), design_differences(self.timeline.run().document(), document));
        [cache.get_or_insert_with(compare).1.clone(), run_differences(&self.timeline, b)].concat()
    }

    /// Starts to repeat the comparison with `b` up to its cursor.
    pub fn start_repeats(&mut self, b: &Timeline, seeds: usize) {
        self.repeats = Some(Repeats::new([&self.timeline, b].map(BaselineRun::from_timeline), b.now(), seeds));
    }

    /// Returns the repeats, unless `b` or its cursor has changed since they started.
    pub fn repeats(&self, b: &Timeline) -> Option<&Repeats> {
        self.repeats.as_ref().filter(|repeats| repeats.is_for(b))
    }

    /// Continues the repeats for one frame. Returns whether there was work to do.
    pub fn advance_repeats(&mut self, b: &Timeline) -> Result<bool, Problem> {
        let Some(mut repeats) = self.repeats.take_if(|repeats| !repeats.is_done()) else { return Ok(false) };
        if repeats.is_for(b) {
            repeats.advance(SEEK_STEPS_PER_FRAME)?;
            self.repeats = Some(repeats);
        }
        Ok(true)
    }

    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }

    pub fn is_behind(&self) -> bool {
        self.target.is_none_or(|(_, reached)| !reached)
    }

    /// Advances toward `at` by at most one frame's step budget.
    pub fn follow(&mut self, at: Time) {
        /// A step forward up to this long, in microseconds, is played instead of looking for a snapshot.
        const MAX_PLAYED_MICROS: u64 = 1_000_000;
        if self.target == Some((at, true)) {
            return;
        }
        let (cursor, now) = (Cursor { at, steps: None }, self.timeline.now());
        if self.target.is_none_or(|(target, _)| target != at) && (at < now || at.0 - now.0 > MAX_PLAYED_MICROS) {
            self.timeline.begin_seek(cursor);
        }
        self.target = Some((at, self.timeline.continue_seek(cursor, SEEK_STEPS_PER_FRAME)));
    }

    /// Draws its canvas at a size in CSS pixels, with the display preferences of the `main` canvas.
    pub fn draw(&mut self, (width, height): (f32, f32), main: &View, playback: &Playback, list: &mut DisplayList) {
        let world = &self.timeline.run().world;
        if (self.viewport.view().width, self.viewport.view().height) != (width, height) {
            self.viewport.set_insets(Insets { top: 14.0, ..Insets::default() }, world);
            self.viewport.resize(width, height, world);
        }
        self.viewport.set_theme(main.theme);
        self.viewport.set_reduced_motion(main.reduced_motion);
        self.viewport.sync(world);
        self.viewport.draw(&self.timeline, playback.speed(), !playback.is_playing(), list);
    }
}

/// Creates a timeline for a run's inputs, positioned at its beginning.
pub fn build_timeline(BaselineRun { document, seed, settings, actions }: BaselineRun) -> Result<Timeline, Problem> {
    let moment = Moment { document, seed, settings, acts: actions, cursor: Cursor::default() };
    Timeline::from_moment(moment.document.clone(), &moment)
}
