//! Linked views of a run: the space–time diagram, request traces, charts and node state. Each is a display list, drawn
//! by the same painters as the main canvas.
//!
//! A view is a pure function of the records, the world and the view settings. All views share the canvas's selected and
//! hovered [`Target`](crate::scene::Target).

mod axis;
mod causality;
mod charts;
mod histogram;
pub mod requests;
mod space_time;
mod state;
mod waterfall;

pub use axis::Axis;
pub use causality::causal_chain;
pub use charts::{Chart, ChartInput, Line, MAX_POINTS, Plot, build as charts, to_display_unit};
pub(crate) use charts::{draw_with_pens as chart_with_pens, nice_top};
pub use histogram::Histogram;
pub(crate) use space_time::{Annotations, build_annotated as annotated_space_time};
pub use space_time::{MAX_RECORDS, SpaceTimeInput, SpaceTimeOptions, build as space_time};
pub(crate) use state::{CardContext, PlotFrame, Rect, card_height, draw as state, draw_cards};
pub(crate) use waterfall::build_with_retries as waterfall_with_retries;
pub use waterfall::{
    MAX_TRACED_RECORDS, ROW_HEIGHT, TraceGeometry, TraceInput, TraceOptions, build as waterfall, format_duration,
};

use crate::model::{Family, Glyph};
use crate::scene::{ColorRole, Layer, Pen, Point, draw_glyph};

#[doc(hidden)]
pub use crate::compat::views::*;

/// Draws the small glyph that stands before a node's name.
fn draw_icon(layer: &mut Layer, (glyph, family): (Glyph, Family), at: Point) {
    let pen = Pen::new(ColorRole::Family(family), 1.2);
    draw_glyph(layer, glyph, at, 0.18, 0.0, Some(ColorRole::FamilyFill(family)), Some(pen));
}

/// A view next to the main canvas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewKind {
    /// The space–time diagram: one lifeline per node and one line per message.
    SpaceTime,
    /// The event log.
    Log,
    /// The waterfall of one request: one row per message, below the message that caused it.
    Trace,
    /// Time series and histograms of metrics.
    Charts,
    /// The state of the nodes. It has its own place on the page, so it is not in [`ViewKind::ALL`].
    State,
    /// The main canvas beside the state view, for exports.
    Both,
    /// The canvas of the pinned run of a comparison.
    Pinned,
}

impl ViewKind {
    /// The selectable views, each with its title and its identifier in the DOM.
    pub const ALL: [(ViewKind, &'static str, &'static str); 4] = [
        (ViewKind::SpaceTime, "Space–time", "space-time"),
        (ViewKind::Log, "Log", "log"),
        (ViewKind::Trace, "Trace", "trace"),
        (ViewKind::Charts, "Charts", "charts"),
    ];

    /// Returns the title shown on the page.
    pub fn title(self) -> &'static str {
        self.names().0
    }

    /// Returns the identifier used in the DOM.
    pub fn name(self) -> &'static str {
        self.names().1
    }

    fn names(self) -> (&'static str, &'static str) {
        match ViewKind::ALL.iter().find(|(kind, ..)| *kind == self) {
            Some((_, title, name)) => (title, name),
            None if self == ViewKind::State => ("State", "state"),
            None if self == ViewKind::Pinned => ("Pinned run", "pinned"),
            None => ("Canvas and state", "both"),
        }
    }
}
