//! The pinned run, A, which follows the cursor of the current run, B.

use crate::link::BaselineRun;
use crate::scenario::Problem;
use crate::scene::{DisplayList, Insets};
use crate::sim::Time;
use crate::timeline::{Cursor, MAX_SNAPSHOT_BYTES, Timeline};

use super::findings::Findings;
use super::pacer::Pacer;
use super::playback::Playback;
use super::seeker::SEEK_STEPS_PER_FRAME;
use super::viewport::Viewport;

/// Each of two compared runs gets half of the snapshot budget.
pub const SHARED_SNAPSHOT_BUDGET: usize = MAX_SNAPSHOT_BYTES / 2;

/// The room for the name of a side at the top of its canvas, in pixels.
pub(crate) const SIDE_NAME_HEIGHT: f32 = 22.0;

/// Run A of a comparison, with its own canvas.
pub struct Baseline {
    timeline: Timeline,
    viewport: Viewport,
    /// The target time, and whether the run has reached it.
    target: Option<(Time, bool)>,
    findings: Option<Findings>,
}

impl Baseline {
    pub fn new(pinned: &BaselineRun) -> Result<Baseline, Problem> {
        let mut timeline = build_timeline(pinned.clone())?;
        timeline.set_snapshot_budget(SHARED_SNAPSHOT_BUDGET);
        let viewport = Viewport::new(&pinned.document);
        Ok(Baseline { viewport, timeline, target: None, findings: None })
    }

    /// Returns the findings, unless `b` has changed since they were made.
    pub fn findings(&self, b: &Timeline) -> Option<&Findings> {
        self.findings.as_ref().filter(|findings| findings.is_for(b))
    }

    /// Returns this run and the findings, which start over if `b` has changed.
    pub fn update_findings(&mut self, b: &Timeline) -> (&Timeline, &mut Findings) {
        self.findings.take_if(|findings| !findings.is_for(b));
        (&self.timeline, self.findings.get_or_insert_with(|| Findings::new(b)))
    }

    pub fn mark_as_playground(&mut self) {
        self.timeline.mark_as_playground();
    }

    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }

    pub fn is_behind(&self) -> bool {
        self.target.is_none_or(|(_, reached)| !reached)
    }

    /// Advances toward `at` by at most one frame's step budget.
    pub fn follow(&mut self, at: Time, pacer: Pacer) {
        /// A step forward up to this long, in microseconds, is played instead of looking for a snapshot.
        const MAX_PLAYED_MICROS: u64 = 1_000_000;
        if self.target == Some((at, true)) {
            return;
        }
        let (cursor, now) = (Cursor { at, steps: None }, self.timeline.now());
        if self.target.is_none_or(|(target, _)| target != at) && (at < now || at.0 - now.0 > MAX_PLAYED_MICROS) {
            self.timeline.begin_seek(cursor);
        }
        let has_arrived = pacer.run(SEEK_STEPS_PER_FRAME, &mut |steps| self.timeline.continue_seek(cursor, steps));
        self.target = Some((at, has_arrived));
    }

    /// Draws its canvas at a size in CSS pixels, with the display preferences of the `main` canvas.
    pub fn draw(&mut self, (width, height): (f32, f32), main: &Viewport, playback: &Playback, list: &mut DisplayList) {
        let world = &self.timeline.run().world;
        if (self.viewport.view().width, self.viewport.view().height) != (width, height) {
            self.viewport.set_insets(Insets { top: SIDE_NAME_HEIGHT, ..Insets::default() }, world);
            self.viewport.resize(width, height, world);
        }
        self.viewport.set_theme(main.view().theme);
        self.viewport.set_reduced_motion(main.view().reduced_motion);
        if self.viewport.layout_kind() != main.layout_kind() {
            self.viewport.arrange(main.layout_kind(), world);
        }
        self.viewport.show_run(&self.timeline);
        self.viewport.choose_panel(&self.timeline, false);
        self.viewport.relayout(world);
        self.viewport.draw(&self.timeline, playback.speed(), !playback.is_playing(), list);
    }
}

/// Creates a timeline for a run's inputs, positioned at its beginning.
pub fn build_timeline(run: BaselineRun) -> Result<Timeline, Problem> {
    let moment = run.into_moment(Cursor::default());
    Timeline::from_moment(moment.document.clone(), &moment)
}
