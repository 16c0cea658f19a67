//! Charts: time series with fault markers, and histograms. Lines differ in both color and dash pattern, and all time
//! series share one time cursor.

use crate::model::Family;
use crate::scene::{Anchor, ColorRole, Dash, DisplayList, Font, Layer, Pen, Point, clamp, draw_tooltip};
use crate::sim::{Time, fixed};

use super::axis::format_tick;
use super::state::PanelPainter;
use super::{Axis, Histogram, Rect};

/// The maximum number of points per line. The player downsamples finer data.
pub const MAX_POINTS: usize = 480;
/// The preferred width and height of a chart, in pixels. The grid uses the column count that comes closest to it.
const PREFERRED_SIZE: (f32, f32) = (300.0, 110.0);
/// The margins in pixels: value labels at the left, the title above and time labels below.
const MARGIN_LEFT: f32 = 50.0;
const MARGIN_TOP: f32 = 24.0;
const MARGIN_BOTTOM: f32 = 20.0;
/// The gap between charts, in pixels.
const GAP: f32 = 14.0;
/// The space that the hovered time needs on each side, in pixels.
const CURSOR_LABEL_WIDTH: f32 = 44.0;
/// The pens of the lines, used cyclically.
const PENS: [Pen; 6] = [
    Pen::new(ColorRole::Family(Family::Edge), 1.75),
    Pen::new(ColorRole::Warn, 1.75).dash(Dash::Dashed),
    Pen::new(ColorRole::Family(Family::Control), 1.75).dash(Dash::Dotted),
    Pen::new(ColorRole::Family(Family::Storage), 1.75),
    Pen::new(ColorRole::Family(Family::Work), 1.75).dash(Dash::Dashed),
    Pen::new(ColorRole::Text, 1.75).dash(Dash::Dotted),
];
const AXIS_FONT: Font = Font::NOTE.size(10.0);
const LEGEND_FONT: Font = Font::NOTE.size(11.0);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Chart {
    pub title: String,
    /// The suffix of values, such as ` ms` or `/s`. Empty for plain numbers.
    pub unit: &'static str,
    /// The time range shown.
    pub span: (Time, Time),
    pub lines: Vec<Line>,
    /// The times of faults, in ascending order.
    pub faults: Vec<Time>,
    /// A histogram to draw instead of the lines.
    pub spread: Option<Histogram>,
    /// The lines of a pinned run, drawn as pale bands behind the lines of the same name.
    pub pinned: Vec<Line>,
}

/// A time series.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Line {
    /// The legend label, such as `p50`.
    pub name: String,
    /// The samples in time order. `None` leaves a gap.
    pub points: Vec<(Time, Option<f64>)>,
    /// Whether to draw a step function instead of interpolating linearly.
    pub steps: bool,
}

/// The inputs for drawing charts.
pub struct ChartInput<'a> {
    pub charts: &'a [Chart],
    /// The canvas size in CSS pixels.
    pub size: (f32, f32),
    /// The current simulated time. If it is after a chart's span, the legend shows no values.
    pub now: Time,
    /// The pointer position, in pixels.
    pub pointer: Option<Point>,
    /// The time that is hovered over in any view.
    pub instant: Option<Time>,
}

/// The geometry of one chart.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plot {
    /// The time axis, or `None` for a histogram.
    pub axis: Option<Axis>,
    /// The top left corner of the plot area.
    pub low: Point,
    /// The bottom right corner of the plot area.
    pub high: Point,
    /// The value at the upper edge.
    pub top: f64,
}

impl Plot {
    /// Returns whether a point is over the plot area, its title or its time labels.
    pub fn contains(&self, at: Point) -> bool {
        at.x >= self.low.x
            && at.x <= self.high.x
            && at.y >= self.low.y - MARGIN_TOP
            && at.y <= self.high.y + MARGIN_BOTTOM
    }
    /// Returns the y coordinate of a value.
    fn y(&self, value: f64) -> f32 {
        let fraction = if self.top > 0.0 { (value / self.top) as f32 } else { 0.0 };
        self.high.y - clamp(fraction, 0.0, 1.0) * (self.high.y - self.low.y)
    }
}

/// Draws the charts in a grid and returns the geometry of each.
pub fn build(input: &ChartInput, list: &mut DisplayList) -> Vec<Plot> {
    draw_with_pens(input, &PENS, list)
}

pub(crate) fn draw_with_pens(input: &ChartInput, pens: &[Pen], list: &mut DisplayList) -> Vec<Plot> {
    list.clear();
    if input.charts.is_empty() {
        Font::NOTE.write(&mut list.live, 16.0, 28.0, "Select a series on the left to plot it.");
    }
    let plots: Vec<Plot> = (0..input.charts.len()).map(|index| layout_plot(input, index)).collect();
    for (chart, plot) in input.charts.iter().zip(&plots) {
        let painter = ChartPainter { input, chart, plot, pens };
        match &chart.spread {
            Some(histogram) => painter.draw_histogram(histogram, list),
            None => painter.draw_time_series(list),
        }
    }
    plots
}

/// Computes the geometry of one chart in the grid.
fn layout_plot(input: &ChartInput, index: usize) -> Plot {
    let (width, height) = input.size;
    let count = input.charts.len();
    let fit_score = |columns: usize| {
        let rows = count.div_ceil(columns) as f32;
        (width / columns as f32 / PREFERRED_SIZE.0).min(height / rows / PREFERRED_SIZE.1).min(1.0)
    };
    let columns =
        (1..=count).fold(1, |best, columns| if fit_score(columns) > fit_score(best) { columns } else { best });
    let rows = count.div_ceil(columns);
    let (cell_width, cell_height) = (width / columns as f32, height / rows as f32);
    let (x, y) = ((index % columns) as f32 * cell_width, (index / columns) as f32 * cell_height);
    let min = Point::new(x + MARGIN_LEFT, y + MARGIN_TOP);
    let max = Point::new((x + cell_width - GAP).max(min.x + 1.0), (y + cell_height - MARGIN_BOTTOM).max(min.y + 1.0));
    let chart = &input.charts[index];
    let (from, until) = chart.span;
    let axis = Axis { left: min.x, right: max.x, from, until, ranks: None };
    let points = chart.lines.iter().chain(&chart.pinned).flat_map(|line| &line.points);
    let max_value =
        points.filter_map(|point| point.1).fold(chart.spread.as_ref().map_or(0.0, Histogram::tallest), f64::max);
    Plot { axis: chart.spread.is_none().then_some(axis), low: min, high: max, top: nice_top(max_value) }
}

/// Rounds up to 1, 2 or 5 times a power of ten, at least 0.001, so that the scale rarely changes.
pub fn nice_top(value: f64) -> f64 {
    let mut power = 0.001;
    while power < 1e15 {
        for step in [1.0, 2.0, 5.0] {
            if step * power >= value {
                return if value > 0.0 { step * power } else { 1.0 };
            }
        }
        power *= 10.0;
    }
    power
}

struct ChartPainter<'a> {
    input: &'a ChartInput<'a>,
    chart: &'a Chart,
    plot: &'a Plot,
    pens: &'a [Pen],
}

impl ChartPainter<'_> {
    fn pen(&self, line: usize) -> Pen {
        self.pens[line % self.pens.len()]
    }

    /// Draws the horizontal grid lines and their value labels.
    fn draw_grid(&self, layer: &mut Layer) {
        let Plot { low: min, high: max, top, .. } = *self.plot;
        let fractions: &[f64] = if max.y - min.y >= 48.0 { &[0.0, 0.5, 1.0] } else { &[0.0, 1.0] };
        for fraction in fractions {
            let y = self.plot.y(fraction * top);
            layer.line(Point::new(min.x, y), Point::new(max.x, y), Pen::new(ColorRole::Faint, 1.0));
            let unit = if self.chart.spread.is_some() { "" } else { self.chart.unit };
            let (value, unit) = to_display_unit(fraction * top, unit);
            AXIS_FONT.anchor(Anchor::End).write(layer, min.x - 5.0, y + 3.5, &(format_axis_value(value) + unit));
        }
    }

    fn draw_title(&self, max_width: f32, layer: &mut Layer) {
        let (font, at) = (Font::PLAIN.bold(), self.plot.low);
        font.write(layer, at.x - MARGIN_LEFT + 12.0, at.y - 9.0, &font.shorten(&self.chart.title, max_width));
    }

    fn draw_time_series(&self, list: &mut DisplayList) {
        let Some(axis) = &self.plot.axis else { return };
        let (min, max, layer) = (self.plot.low, self.plot.high, &mut list.live);
        self.draw_grid(layer);
        let hovered_x = self.input.instant.map_or(f32::MIN, |at| axis.x(at));
        for (x, at) in axis.draw_grid(layer, (min.y, max.y), 0.0) {
            if (x - hovered_x).abs() > CURSOR_LABEL_WIDTH {
                AXIS_FONT.anchor(Anchor::Middle).write(layer, x, max.y + 13.0, &format_tick(at));
            }
        }
        for at in &self.chart.faults {
            axis.draw_cursor(layer, *at, (min.y, max.y), Pen::new(ColorRole::Warn, 1.25).dash(Dash::Dashed), None);
        }
        for line in &self.chart.pinned {
            let index = self.chart.lines.iter().position(|other| other.name == line.name);
            let color = index.map_or(ColorRole::Line, |index| self.pen(index).ink);
            self.draw_line(line, Pen::new(color, 5.0).alpha(80), axis, layer);
        }
        for (index, line) in self.chart.lines.iter().enumerate() {
            self.draw_line(line, self.pen(index), axis, layer);
        }
        if self.chart.lines.iter().all(|line| line.points.iter().all(|point| point.1.is_none())) {
            layer.texts.push(Font::CAPTION.anchor(Anchor::Middle).text(min.mix(max, 0.5), "no data yet".to_owned()));
        }
        let legend_left = self.draw_legend(layer);
        self.draw_title(legend_left - min.x + MARGIN_LEFT - 20.0, layer);
        self.draw_cursors(axis, &mut list.over);
    }

    /// Draws a series, with gaps at missing values.
    fn draw_line(&self, line: &Line, pen: Pen, axis: &Axis, layer: &mut Layer) {
        for part in line.points.split(|(_, value)| value.is_none()) {
            let mut points: Vec<Point> = Vec::new();
            for (at, value) in part {
                let point = Point::new(clamp(axis.x(*at), axis.left, axis.right), self.plot.y(value.unwrap_or(0.0)));
                points.extend(points.last().filter(|_| line.steps).map(|last| Point::new(point.x, last.y)));
                points.push(point);
            }
            match points[..] {
                [only] => layer.circle(only, 2.0, Some(pen.ink), None),
                _ => layer.polyline(points, pen),
            }
        }
    }

    /// Draws each line's name and its value at the hovered or current time. If both do not fit, shows the values while
    /// hovering and the names otherwise. Returns the x coordinate of the legend's left edge.
    fn draw_legend(&self, layer: &mut Layer) -> f32 {
        let (lines, unit) = (&self.chart.lines, self.chart.unit);
        let has_swatches = lines.len() > 1;
        let at = self.input.instant.unwrap_or(self.input.now);
        let value = |line: &Line| value_at(line, at).map_or("–".to_owned(), |value| format_with_unit(value, unit));
        let has_values = at <= self.chart.span.1;
        // Reserve a fixed width so that changing values do not move the legend.
        let value_width = LEGEND_FONT.width("000.0") + LEGEND_FONT.width(unit);
        let entry_text = |line: &Line, with_name: bool, with_value: bool| {
            let name = if with_name { line.name.clone() } else { String::new() };
            (name, if with_value { value(line) } else { String::new() })
        };
        // A single line needs no swatch.
        let swatch_width = if has_swatches { 34.0 } else { 0.0 };
        let entry_width = |(name, value): &(String, String)| {
            let name = if name.is_empty() { 0.0 } else { LEGEND_FONT.width(name) + 6.0 };
            let value = if value.is_empty() { 0.0 } else { LEGEND_FONT.width(value).max(value_width) * 1.06 };
            name + value + swatch_width
        };
        let title = Font::PLAIN.width(&self.chart.title).min(110.0);
        let max_width = self.plot.high.x - self.plot.low.x + MARGIN_LEFT - 24.0 - title;
        let is_hovered = self.input.instant.is_some();
        let full: Vec<_> = lines.iter().map(|line| entry_text(line, true, has_values)).collect();
        let fits = full.iter().map(entry_width).sum::<f32>() <= max_width;
        let mut entries =
            if fits { full } else { lines.iter().map(|line| entry_text(line, !is_hovered, is_hovered)).collect() };
        while entries.len() > 1 && entries.iter().map(entry_width).sum::<f32>() > max_width {
            entries.pop();
        }
        let left = self.plot.high.x - entries.iter().map(entry_width).sum::<f32>();
        let (mut x, y) = (left, self.plot.low.y - 9.0);
        for (index, entry) in entries.into_iter().enumerate() {
            let end = x + entry_width(&entry);
            if has_swatches {
                layer.line(Point::new(x + 10.0, y - 4.0), Point::new(x + 26.0, y - 4.0), self.pen(index));
            }
            LEGEND_FONT.write(layer, x + (swatch_width - 3.0).max(0.0), y, &entry.0);
            LEGEND_FONT.bold().color(ColorRole::Text).anchor(Anchor::End).write(layer, end, y, &entry.1);
            x = end;
        }
        left
    }

    /// Draws cursors at the current time and the hovered time.
    fn draw_cursors(&self, axis: &Axis, layer: &mut Layer) {
        let heights = (self.plot.low.y, self.plot.high.y);
        axis.draw_cursor(layer, self.input.now, heights, Pen::new(ColorRole::Text, 1.0), None);
        let Some(at) = self.input.instant.filter(|at| *at >= axis.from && *at <= axis.until) else { return };
        axis.draw_cursor(layer, at, heights, Pen::new(ColorRole::Focus, 1.25), Some(heights.1 + 13.5));
        for (index, line) in self.chart.lines.iter().enumerate() {
            if let Some(value) = value_at(line, at) {
                let dot = Point::new(axis.x(at), self.plot.y(value));
                layer.circle(dot, 3.0, Some(ColorRole::Paper), Some(self.pen(index).dash(Dash::Solid)));
            }
        }
    }

    fn draw_histogram(&self, histogram: &Histogram, list: &mut DisplayList) {
        let Plot { low: min, high: max, top, .. } = *self.plot;
        let frame = Rect { x: min.x, y: min.y, width: max.x - min.x, height: max.y - min.y };
        self.draw_grid(&mut list.live);
        self.draw_title(frame.width, &mut list.live);
        let mut painter = PanelPainter::new(&mut list.live, &mut list.hits, frame.inset(-GAP, -MARGIN_BOTTOM), None);
        let format = |value: f64| format_with_unit(value, self.chart.unit).replace(".0 ", " ");
        histogram.draw(&mut painter, frame, (top, min.y + 7.0), &format);
        let Some(pointer) = self.input.pointer.filter(|pointer| self.plot.contains(*pointer)) else { return };
        let index = ((pointer.x - min.x) / frame.width * histogram.bins.len() as f32) as usize;
        let Some((from, to, count)) = histogram.bins.get(index) else { return };
        let total: u64 = histogram.bins.iter().map(|bin| bin.2).sum();
        let share = tr!("{} of {total}, {} %", count, format_value(*count as f64 * 100.0 / total.max(1) as f64));
        let range = tr!("{} to {}", format(*from), format(*to));
        draw_tooltip(&mut list.over, (self.input.size.0, 0.0), pointer, &[&range, &share], ColorRole::Series(0));
    }
}

/// Returns a line's value at a time. A step function uses the last point at or before it. Other lines use the next
/// point, because each of their points summarizes the preceding interval.
pub fn value_at(line: &Line, at: Time) -> Option<f64> {
    let index = match line.steps {
        true => line.points.partition_point(|point| point.0 <= at).checked_sub(1)?,
        false => line.points.partition_point(|point| point.0 < at).min(line.points.len().checked_sub(1)?),
    };
    line.points[index].1
}

/// Converts a value to its display unit: 10,000 ms or more is shown in seconds.
pub fn to_display_unit(value: f64, unit: &'static str) -> (f64, &'static str) {
    if unit == " ms" && value >= 1e4 { (value / 1e3, " s") } else { (value, unit) }
}

fn format_with_unit(value: f64, unit: &'static str) -> String {
    let (value, unit) = to_display_unit(value, unit);
    format!("{}{unit}", format_value(value))
}

/// Formats a value with two or three significant digits.
pub fn format_value(value: f64) -> String {
    match value {
        small if small < 0.0995 => fixed(value, 3),
        small if small < 0.995 => fixed(value, 2),
        middle if middle < 99.5 => fixed(value, 1),
        _ => fixed(value, 0),
    }
}

/// Formats an axis value compactly.
fn format_axis_value(value: f64) -> String {
    match value {
        large if large >= 1e6 => format!("{} M", format_trimmed(large / 1e6)),
        large if large >= 1e4 => format!("{} k", format_trimmed(large / 1e3)),
        other => format_trimmed(other),
    }
}

fn format_trimmed(value: f64) -> String {
    let text = fixed(value, 4);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
