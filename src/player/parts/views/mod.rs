//! The views beside the main canvas, which share its selection and a hovered time.

mod charts;
mod space_time;
mod trace;

pub use charts::MAX_CHARTS;
pub use space_time::Reschedule;

use crate::link::{STATE_VIEW, ViewState};
use crate::model::state::Panel;
use crate::player::action::{StateMode, ViewAction};
use crate::player::queries::state_view;
use crate::scene::{DisplayList, View};
use crate::sim::Time;
use crate::timeline::Timeline;
use crate::views::{self, Chart, Rect, ViewKind};

use super::notices::Notices;
use super::playback::Playback;
use super::selection::Selection;
use charts::ChartsView;
use space_time::SpaceTimeView;
use trace::TraceView;

/// The number of views that can be open at once. Opening another closes the oldest.
pub const MAX_OPEN_VIEWS: usize = crate::link::MAX_VIEWS;

/// The open views and the state of each view.
#[derive(Clone, Default)]
pub struct LinkedViews {
    /// Oldest first.
    open: Vec<ViewKind>,
    state_mode: StateMode,
    space_time: SpaceTimeView,
    trace: TraceView,
    charts: ChartsView,
    /// The time under the pointer in any view. All views mark it.
    hovered_time: Option<Time>,
    /// Where the state view last plotted the latency.
    latency_frame: Option<views::PlotFrame>,
}

impl LinkedViews {
    pub fn open(&self) -> &[ViewKind] {
        &self.open
    }

    pub fn state_mode(&self) -> StateMode {
        self.state_mode
    }

    pub fn space_time(&self) -> &SpaceTimeView {
        &self.space_time
    }

    pub fn trace(&self) -> &TraceView {
        &self.trace
    }

    pub fn charts(&self) -> &ChartsView {
        &self.charts
    }

    pub fn hovered_time(&self) -> Option<Time> {
        self.hovered_time
    }

    /// Opens the views that a link names, skipping unknown names.
    pub fn restore(&mut self, display: &ViewState) {
        let names = &display.views;
        self.charts.restore(display);
        let find =
            |name: &String| ViewKind::ALL.iter().find(|(.., known_name)| known_name == name).map(|(kind, ..)| *kind);
        self.open = names.iter().filter_map(find).collect();
        self.state_mode =
            if names.iter().any(|name| name == STATE_VIEW) { StateMode::Beside } else { StateMode::Default };
    }

    /// Opens the views that were open for the previous run, unless some are open already. Their state refers to that
    /// run and is dropped.
    pub fn inherit_open(&mut self, previous: LinkedViews) {
        if previous.state_mode != StateMode::Default {
            self.state_mode = previous.state_mode;
        }
        if self.open.is_empty() {
            self.open = previous.open;
        }
    }

    /// Opens or closes a view.
    pub fn toggle(&mut self, kind: ViewKind) {
        if let Some(index) = self.open.iter().position(|open| *open == kind) {
            self.open.remove(index);
            return;
        }
        self.open.push(kind);
        if self.open.len() > MAX_OPEN_VIEWS {
            self.open.remove(0);
        }
    }

    pub fn fit_space_time(&mut self, now: Time) {
        self.space_time.fit(now);
    }

    /// Scrolls the space-time diagram back to the cursor.
    pub fn follow_cursor(&mut self) {
        self.space_time.follow_cursor();
    }

    /// Applies an action. Dropping a dragged message returns the change to make to the run.
    pub fn apply(
        &mut self,
        action: ViewAction,
        timeline: &Timeline,
        selection: Selection<'_>,
        notices: &mut Notices,
    ) -> Option<Reschedule> {
        let diagram = &mut self.space_time;
        match action {
            ViewAction::State(mode) => self.state_mode = mode,
            ViewAction::Open(ViewKind::State | ViewKind::Both) | ViewAction::Only(ViewKind::State | ViewKind::Both) => {
                self.state_mode = StateMode::Beside
            }
            ViewAction::Open(ViewKind::Pinned) | ViewAction::Only(ViewKind::Pinned) => {}
            ViewAction::Open(kind) => self.toggle(kind),
            ViewAction::Only(kind) => self.open = vec![kind],
            ViewAction::Zoom(factor) => diagram.zoom(factor),
            ViewAction::Pan(pixels) => diagram.pan(pixels, timeline.now()),
            ViewAction::Scroll(delta) => diagram.scroll(delta),
            ViewAction::Point(at) => self.hovered_time = diagram.hover(at),
            ViewAction::Events => diagram.toggle_event_spacing(),
            ViewAction::Related => diagram.toggle_related_only(),
            ViewAction::Hide(node) => diagram.hide(node),
            ViewAction::Raise(node, delta) => diagram.reorder(node, delta, &timeline.run().world),
            ViewAction::Reset => diagram.reset(),
            ViewAction::Drag(record, x) => diagram.drag_message(record, x, timeline),
            ViewAction::Drop => return diagram.drop_message(timeline),
            ViewAction::Next(delta) => diagram.select_adjacent(delta > 0, timeline.log(), selection),
            ViewAction::Cause(delta) => space_time::select_causal(delta >= 0, timeline.log(), selection, notices),
            ViewAction::Trace(action) => self.trace.apply(action, selection, &mut self.hovered_time),
            ViewAction::Chart(action) => self.charts.apply(action, timeline, &mut self.hovered_time),
        }
        None
    }

    /// Computes the data of the plotted charts.
    pub fn build_charts(&mut self, timeline: &Timeline, pinned: Option<&Timeline>, playback: &Playback) -> Vec<Chart> {
        self.charts.build(timeline, pinned, playback)
    }

    /// Draws the charts, over those of a pinned run.
    pub fn draw_charts(
        &mut self,
        size: (f32, f32),
        timeline: &Timeline,
        pinned: Option<&Timeline>,
        playback: &Playback,
        list: &mut DisplayList,
    ) {
        let charts = self.charts.build(timeline, pinned, playback);
        self.charts.draw(&charts, size, timeline.now(), self.hovered_time, list);
    }

    pub fn draw_state(&mut self, panels: &[Panel], size: (f32, f32), canvas: &View, list: &mut DisplayList) {
        list.clear();
        let selected = state_view::selected_node(canvas.selected);
        self.latency_frame = views::state(panels, Rect::from_size(size), selected, &mut list.live, &mut list.hits);
    }

    pub fn latency_frame(&self) -> Option<views::PlotFrame> {
        self.latency_frame
    }

    /// Draws a view at a size in CSS pixels. `canvas` supplies the selected and hovered items. The log view is HTML and
    /// draws nothing.
    pub fn draw(
        &mut self,
        kind: ViewKind,
        size: (f32, f32),
        timeline: &Timeline,
        playback: &Playback,
        canvas: &View,
        list: &mut DisplayList,
    ) {
        match kind {
            ViewKind::SpaceTime => self.space_time.draw(size, timeline, playback, canvas, self.hovered_time, list),
            ViewKind::Trace => self.trace.draw(size, timeline, playback, canvas, self.hovered_time, list),
            ViewKind::Charts => self.draw_charts(size, timeline, None, playback, list),
            ViewKind::State | ViewKind::Both => {
                self.draw_state(&state_view::panels(timeline, canvas.selected), size, canvas, list);
            }
            ViewKind::Log | ViewKind::Pinned => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn opening_a_view_over_the_limit_closes_the_oldest() {
        let mut views = LinkedViews::default();
        let all = ViewKind::ALL.map(|(kind, ..)| kind);
        all.into_iter().for_each(|kind| views.toggle(kind));
        let newest = &all[all.len() - MAX_OPEN_VIEWS..];
        assert_eq!(views.open(), newest);
        views.toggle(newest[0]);
        assert_eq!(views.open(), &newest[1..]);
    }
}
