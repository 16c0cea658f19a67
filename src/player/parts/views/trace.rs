//! The state of the trace view, a waterfall of one request's messages.

use crate::player::action::TraceAction;
use crate::player::parts::playback::Playback;
use crate::player::parts::selection::Selection;
use crate::scene::{DisplayList, Target, View};
use crate::sim::{Micros, RecordId, Time};
use crate::timeline::Timeline;
use crate::views::{self, TraceGeometry, TraceInput, TraceOptions};

/// The interval at which the view moves on to a newer request, in seconds of playback.
const REFRESH_INTERVAL: f64 = 2.0;
/// The longest interval that the view can be zoomed out to.
const MAX_WINDOW: Micros = Micros::secs(120);

/// The trace view's display options and the contents of its last frame.
#[derive(Clone, Default)]
pub struct TraceView {
    options: TraceOptions,
    geometry: TraceGeometry,
    /// The selected message that was last scrolled into view.
    scrolled_to: Option<RecordId>,
    /// The cursor time of the last frame drawn while playing, and that frame's cutoff.
    last_cutoff: (Time, Time),
}

impl TraceView {
    pub fn options(&self) -> &TraceOptions {
        &self.options
    }

    pub fn geometry(&self) -> &TraceGeometry {
        &self.geometry
    }

    pub fn draw(
        &mut self,
        size: (f32, f32),
        timeline: &Timeline,
        playback: &Playback,
        canvas: &View,
        hovered_time: Option<Time>,
        list: &mut DisplayList,
    ) {
        let until = self.cutoff(timeline.now(), playback);
        let View { selected, hovered, .. } = *canvas;
        let (world, log) = (&timeline.run().world, timeline.log());
        let mut waterfall = |options: &TraceOptions| {
            let input = TraceInput { world, log, look: options, size, until, selected, hovered, instant: hovered_time };
            views::waterfall_with_retries(&input, &timeline.run().ledger.retries(), list)
        };
        if selected.is_none() {
            self.options.kept = None;
        }
        let previous = self.geometry.shown;
        self.geometry = waterfall(&self.options);

        // The request and its rows are known only after drawing, so a change of scroll position takes a second pass.
        let mut redraw = false;
        if self.geometry.shown != previous {
            redraw = self.options.scroll > 0 || self.options.window.is_some();
            self.options.scroll = 0;
            self.options.window = None;
        }
        if let Some(Target::Flight(record)) = selected {
            self.options.kept = self.geometry.shown;
            if self.scrolled_to.replace(record) != Some(record) {
                redraw |= self.scroll_into_view(record);
            }
        }
        if redraw {
            self.geometry = waterfall(&self.options);
        }
    }

    pub fn apply(&mut self, action: TraceAction, mut selection: Selection<'_>, hovered_time: &mut Option<Time>) {
        let (options, geometry) = (&mut self.options, &self.geometry);
        match action {
            TraceAction::Slowest => {
                options.slowest = !options.slowest;
                options.list_scroll = 0;
                selection.set_primary(None);
            }
            TraceAction::Everyone => (options.everyone, options.list_scroll) = (!options.everyone, 0),
            TraceAction::Scroll(delta) => {
                options.scroll =
                    offset(options.scroll, delta).min((geometry.rows.len() + 1).saturating_sub(geometry.fit));
            }
            TraceAction::List(delta) => {
                options.list_scroll = offset(options.list_scroll, delta).min(geometry.requests.len().saturating_sub(1));
            }
            TraceAction::Zoom(factor, around) => self.zoom(factor, around),
            TraceAction::Pan(pixels) => self.pan(pixels),
            TraceAction::Point(at) => {
                options.pointer = at;
                let axis = &geometry.axis;
                *hovered_time = at.filter(|at| at.x >= axis.left && at.x <= axis.right).map(|at| axis.at(at.x));
            }
            TraceAction::Fit => options.window = None,
            TraceAction::Row(delta) => select_neighbor(&geometry.rows, selection.message(), delta, selection),
            TraceAction::Request(delta) => select_neighbor(&geometry.requests, geometry.first, delta, selection),
            TraceAction::Last => {
                *options = TraceOptions { everyone: options.everyone, ..TraceOptions::default() };
                self.last_cutoff = (Time::ZERO, Time::ZERO);
                selection.set_primary(None);
            }
        }
    }

    /// Returns the time up to which requests are considered. It advances in steps during playback so that a trace stays
    /// long enough to read, and pausing does not change it.
    fn cutoff(&mut self, now: Time, playback: &Playback) -> Time {
        if playback.is_playing() {
            let step = ((playback.speed() * REFRESH_INTERVAL * 1e6) as u64).max(1);
            self.last_cutoff = (now, Time(now.0 / step * step));
        }
        let (at, cutoff) = self.last_cutoff;
        if at == now { cutoff } else { now }
    }

    fn zoom(&mut self, factor: f64, around: Option<f32>) {
        let axis = &self.geometry.axis;
        let anchor = axis.at(around.unwrap_or((axis.left + axis.right) * 0.5));
        let scale = |duration: Micros| Micros((duration.0 as f64 * factor) as u64);
        let (before, after) = (scale(anchor.since(axis.from)), scale(axis.until.since(anchor)));
        if before + after <= MAX_WINDOW {
            self.options.window = Some((Time(anchor.0.saturating_sub(before.0)), anchor + after));
        }
    }

    fn pan(&mut self, pixels: f32) {
        let axis = &self.geometry.axis;
        let duration = axis.until.since(axis.from);
        let shift = f64::from(pixels) / f64::from(axis.right - axis.left).max(1.0) * duration.0 as f64;
        let from = Time((axis.from.0 as f64 - shift).max(0.0) as u64);
        self.options.window = Some((from, from + duration));
    }

    /// Scrolls a message's row into view and returns whether the scroll position had to change.
    fn scroll_into_view(&mut self, record: RecordId) -> bool {
        let Some(index) = self.geometry.rows.iter().position(|row| *row == record) else { return false };
        // Row 0 is the event that started the request.
        let (row, visible) = (index + 1, self.geometry.fit.max(1));
        if row < self.options.scroll {
            self.options.scroll = row - 1;
        } else if row >= self.options.scroll + visible {
            self.options.scroll = row + 1 - visible;
        } else {
            return false;
        }
        true
    }
}

/// Selects the message `delta` entries from `current`, or the first if `current` is not listed.
fn select_neighbor(messages: &[RecordId], current: Option<RecordId>, delta: i32, mut selection: Selection<'_>) {
    let index = messages.iter().position(|id| Some(*id) == current).map_or(0, |index| offset(index, delta));
    if let Some(record) = messages.get(index) {
        selection.select_message(*record);
    }
}

fn offset(index: usize, delta: i32) -> usize {
    index.saturating_add_signed(delta as isize)
}
