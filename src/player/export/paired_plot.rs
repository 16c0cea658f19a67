//! Draws a chart of both runs of a comparison. Lengths are in pixels.

use crate::player::queries::metrics::format_value;
use crate::player::queries::outcome::{Outcome, SIDE_LETTERS, format_seconds};
use crate::player::queries::paired_charts::PairedChart;
use crate::player::text::translated;
use crate::scene::{Anchor, ColorRole, Dash, Layer, Pen, Point};
use crate::sim::Time;
use crate::views::{Axis, Rect};

use super::sheet::Font;

/// The lines of A and B, which differ in more than color.
pub const SIDE_PENS: [Pen; 2] =
    [Pen::new(ColorRole::Series(1), 1.75).dash(Dash::Dashed), Pen::new(ColorRole::Series(0), 2.0)];
const FAULT_PEN: Pen = Pen::new(ColorRole::Warn, 1.25).dash(Dash::Dotted);
/// The space around the plot for the title, the legend and the labels of the axes.
const LEFT: f32 = 58.0;
const TOP: f32 = 50.0;
const RIGHT: f32 = 18.0;
const BOTTOM: f32 = 24.0;
const GAP: f32 = 6.0;
const SWATCH_WIDTH: f32 = 22.0;
const AXIS_FONT: Font = Font::NOTE.size(11.0);
/// Whole seconds need this many times less room than the labels for which an [`Axis`] spaces its ticks.
const TICK_DENSITY: f32 = 1.75;

pub fn draw_plot(chart: &PairedChart, outcome: &Outcome, area: Rect, layer: &mut Layer) {
    draw_heading(chart, area, layer);
    let plot = Rect {
        x: area.x + LEFT,
        y: area.y + TOP,
        width: area.width - LEFT - RIGHT,
        height: area.height - TOP - BOTTOM,
    };
    let axis = Axis { left: plot.x, right: plot.right(), from: Time::ZERO, until: outcome.until, ranks: None };
    let top = chart.top();
    let y = |value: f64| plot.bottom() - (value / top) as f32 * plot.height;
    for value in [0.0, top / 2.0, top] {
        layer.line(Point::new(plot.x, y(value)), Point::new(plot.right(), y(value)), Pen::new(ColorRole::Faint, 1.0));
        let label = format_value(value, chart.unit).replace(".0", "");
        AXIS_FONT.anchor(Anchor::End).write(layer, plot.x - GAP, y(value) - AXIS_FONT.line_height() / 2.0, label);
    }
    for at in (Axis { right: plot.x + plot.width * TICK_DENSITY, ..axis.clone() }).ticks() {
        AXIS_FONT.anchor(Anchor::Middle).write(layer, axis.x(at), plot.bottom() + GAP / 2.0, format_seconds(at));
    }
    for x in outcome.faults.iter().map(|at| axis.x(*at)) {
        layer.line(Point::new(x, plot.y), Point::new(x, plot.bottom()), FAULT_PEN);
    }
    // The dashed line goes on top, so that both show where they are equal.
    for (line, pen) in chart.lines.iter().zip(SIDE_PENS).rev() {
        for part in line.split(|(_, value)| value.is_none()) {
            let points: Vec<_> =
                part.iter().filter_map(|(at, value)| Some(Point::new(axis.x(*at), y((*value)?)))).collect();
            match points[..] {
                [only] => layer.circle(only, pen.width, Some(pen.ink), None),
                _ => layer.polyline(points, pen),
            }
        }
    }
}

fn draw_heading(chart: &PairedChart, area: Rect, layer: &mut Layer) {
    let title_font = Font::BODY.bold();
    title_font.write(layer, area.x, area.y, title_font.shorten(&translated(&chart.title), area.width));
    let top = area.y + title_font.line_height();
    let middle = top + Font::SMALL.line_height() / 2.0;
    let mut x = area.x + GAP / 2.0;
    for (side, pen) in SIDE_PENS.into_iter().enumerate() {
        layer.line(Point::new(x, middle), Point::new(x + SWATCH_WIDTH, middle), pen);
        let label = legend(chart, side);
        let left = x + SWATCH_WIDTH + GAP;
        x = left + Font::SMALL.width(&label) + 2.0 * GAP;
        Font::SMALL.color(pen.ink).write(layer, left, top, label);
    }
}

/// Returns a run's letter with its worst value.
pub fn legend(chart: &PairedChart, side: usize) -> String {
    format!("{}: {} {}", SIDE_LETTERS[side], chart.extreme_name(), chart.extreme(side))
}
