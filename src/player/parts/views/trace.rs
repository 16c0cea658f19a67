//! The state of the trace view, a waterfall of one request's messages.

use crate::player::action::Tracing;
use crate::player::parts::playback::Playback;
use crate::player::parts::selection::Selection;
use crate::scene::{DisplayList, Target, View};
use crate::sim::{Micros, RecordId, Time};
use crate::timeline::Timeline;
use crate::views::{self, TraceLook, TraceSight, Traced};

/// The interval at which the view moves on to a newer request, in seconds of playback.
const REFRESH_INTERVAL: f64 = 2.0;
/// The longest interval that the view can be zoomed out to.
const MAX_WINDOW: Micros = Micros::secs(120);

/// The trace view's display options and the contents of its last frame.
#[derive(Clone, Default)]
pub struct TraceView {
    look: TraceLook,
    drawn: Traced,
    /// The selected message that was last scrolled into view.
    scrolled_to: Option<RecordId>,
    /// The cursor time of the last frame drawn while playing, and that frame's cutoff.
    last_cutoff: (Time, Time),
}

impl TraceView {
    pub fn look(&self) -> &TraceLook {
        &self.look
    }

    pub fn drawn(&self) -> &Traced {
        &self.drawn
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
        let mut waterfall = |look: &TraceLook| {
            let sight = TraceSight { world, log, look, size, until, selected, hovered, instant: hovered_time };
            views::waterfall(&sight, list)
        };
        if selected.is_none() {
            self.look.kept = None;
        }
        let previous = self.drawn.shown;
        self.drawn = waterfall(&self.look);

        // The request and its rows are known only after drawing, so a change of scroll position takes a second pass.
        let mut redraw = false;
        if self.drawn.shown != previous {
            redraw = self.look.scroll > 0 || self.look.window.is_some();
            self.look.scroll = 0;
            self.look.window = None;
        }
        if let Some(Target::Flight(record)) = selected {
            self.look.kept = self.drawn.shown;
            if self.scrolled_to.replace(record) != Some(record) {
                redraw |= self.scroll_into_view(record);
            }
        }
        if redraw {
            self.drawn = waterfall(&self.look);
        }
    }

    pub fn apply(&mut self, action: Tracing, mut selection: Selection<'_>, hovered_time: &mut Option<Time>) {
        let (look, drawn) = (&mut self.look, &self.drawn);
        match action {
            Tracing::Slowest => (look.slowest, look.list_scroll) = (!look.slowest, 0),
            Tracing::Everyone => (look.everyone, look.list_scroll) = (!look.everyone, 0),
            Tracing::Scroll(by) => {
                look.scroll = offset(look.scroll, by).min((drawn.rows.len() + 1).saturating_sub(drawn.fit));
            }
            Tracing::List(by) => {
                look.list_scroll = offset(look.list_scroll, by).min(drawn.requests.len().saturating_sub(1));
            }
            Tracing::Zoom(factor, around) => self.zoom(factor, around),
            Tracing::Pan(pixels) => self.pan(pixels),
            Tracing::Point(at) => {
                look.pointer = at;
                let axis = &drawn.axis;
                *hovered_time = at.filter(|at| at.x >= axis.left && at.x <= axis.right).map(|at| axis.at(at.x));
            }
            Tracing::Fit => look.window = None,
            Tracing::Row(by) => select_neighbor(&drawn.rows, selection.message(), by, selection),
            Tracing::Request(by) => select_neighbor(&drawn.requests, drawn.first, by, selection),
            Tracing::Last => {
                *look = TraceLook { slowest: look.slowest, everyone: look.everyone, ..TraceLook::default() };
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
        let axis = &self.drawn.axis;
        let anchor = axis.at(around.unwrap_or((axis.left + axis.right) * 0.5));
        let scale = |span: Micros| Micros((span.0 as f64 * factor) as u64);
        let (before, after) = (scale(anchor.since(axis.from)), scale(axis.until.since(anchor)));
        if before + after <= MAX_WINDOW {
            self.look.window = Some((Time(anchor.0.saturating_sub(before.0)), anchor + after));
        }
    }

    fn pan(&mut self, pixels: f32) {
        let axis = &self.drawn.axis;
        let span = axis.until.since(axis.from);
        let shift = f64::from(pixels) / f64::from(axis.right - axis.left).max(1.0) * span.0 as f64;
        let from = Time((axis.from.0 as f64 - shift).max(0.0) as u64);
        self.look.window = Some((from, from + span));
    }

    /// Scrolls a message's row into view and returns whether the scroll position had to change.
    fn scroll_into_view(&mut self, record: RecordId) -> bool {
        let Some(index) = self.drawn.rows.iter().position(|row| *row == record) else { return false };
        // Row 0 is the event that started the request.
        let (row, visible) = (index + 1, self.drawn.fit.max(1));
        if row < self.look.scroll {
            self.look.scroll = row - 1;
        } else if row >= self.look.scroll + visible {
            self.look.scroll = row + 1 - visible;
        } else {
            return false;
        }
        true
    }
}

/// Selects the message `by` entries from `current`, or the first if `current` is not listed.
fn select_neighbor(messages: &[RecordId], current: Option<RecordId>, by: i32, mut selection: Selection<'_>) {
    let index = messages.iter().position(|id| Some(*id) == current).map_or(0, |index| offset(index, by));
    if let Some(record) = messages.get(index) {
        selection.select_message(*record);
    }
}

fn offset(index: usize, by: i32) -> usize {
    index.saturating_add_signed(by as isize)
}
