//! The widgets with a time axis: swimlanes, plots and the latency histogram.

use crate::model::state::{Band, Hue, Lanes, Panel, Plot, Span, Widget, format_duration};
use crate::scene::{Anchor, ColorRole, Dash, Font, Pen, Point};
use crate::sim::{Micros, SortedMap, Time};
use crate::views::axis::format_tick;
use crate::views::{Axis, Histogram};

use super::header::has_crosses;
use super::painter::{PanelPainter, Rect};
use super::rows::draw_row_labels;

/// The shortest duration on a histogram's axis, in microseconds.
const MIN_DURATION: u64 = 100;
/// The height of the time axis.
pub(super) const AXIS_HEIGHT: f32 = 16.0;
const NARROW_AXIS_WIDTH: f32 = 260.0;
/// A series with at most this many points has large dots.
const MAX_LARGE_DOTS: usize = 30;
/// The width of a plot's value axis.
const VALUE_AXIS_WIDTH: f32 = 56.0;
/// The lowest lane. Many lanes are all drawn, because they show a pattern.
const THIN_LANE_PITCH: f32 = 2.0;
/// The side of the squares in each of which a series has at most one dot, or one cross.
const DOT_CELL: f32 = 2.0;
const CROSS_CELL: f32 = 5.0;
/// A plot of this height has a grid line halfway up.
const MIN_HEIGHT_WITH_MIDDLE: f32 = 70.0;
/// A plot of this height has a row above its data for the labels of faults.
const MIN_HEIGHT_WITH_LABEL_ROW: f32 = 50.0;
const LABEL_ROW_HEIGHT: f32 = 15.0;
/// The number of a plot's latest faults that are labeled.
const MAX_BAND_LABELS: usize = 3;

/// Draws grid lines through `area` and their times below it.
fn draw_time_axis(painter: &mut PanelPainter, from: Time, until: Time, area: Rect) -> Axis {
    let axis = Axis { left: area.x, right: area.right(), from, until, ranks: None };
    // These labels are short, so a narrow axis has room for twice as many as `ticks` assumes.
    for (x, tick) in axis.draw_grid(painter.layer, (area.y, area.bottom()), area.width.min(NARROW_AXIS_WIDTH)) {
        let text = format_tick(tick);
        let at = Point::new(x, area.bottom() + 9.0);
        let _ = [Anchor::Middle, Anchor::End]
            .into_iter()
            .any(|anchor| painter.text(at, anchor, Font::NOTE, f32::MAX, &text));
    }
    axis
}

pub(super) fn draw_lanes(painter: &mut PanelPainter, lanes: &Lanes, area: Rect) {
    let labels: Vec<_> = lanes.lanes.iter().map(|lane| &lane.label).collect();
    let is_fault = |span: &Span| span.chip.hue == Hue::Bad && span.to >= lanes.from;
    let has_fault = |index: usize| lanes.lanes[index].spans.iter().any(is_fault);
    let body = Rect { height: area.height - AXIS_HEIGHT, ..area };
    let rows = draw_row_labels(painter, &labels, has_fault, THIN_LANE_PITCH, body);
    let Some(((_, first), (_, last))) = rows.first().zip(rows.last()) else { return };
    let axis = draw_time_axis(painter, lanes.from, lanes.to, Rect { height: last.bottom() - first.y, ..*first });
    let x = |at: Time| axis.x(at.clamp(lanes.from, lanes.to));
    for (_, row) in &rows {
        let pen = Pen::new(ColorRole::Faint, (row.height * 0.15).min(1.5));
        painter.layer.line(row.at((0.0, 0.5)), row.at((1.0, 0.5)), pen);
    }
    for arrow in lanes.arrows.iter().filter(|arrow| arrow.from.1.min(arrow.to.1) >= lanes.from) {
        let end =
            |(lane, at): (usize, Time)| Some(Point::new(x(at), rows.iter().find(|row| row.0 == lane)?.1.center().y));
        let Some((from, to)) = end(arrow.from).zip(end(arrow.to)) else { continue };
        let pen = Pen::new(ColorRole::from_hue(arrow.hue), 1.25);
        painter.layer.line(
            from,
            to,
            if arrow.is_snapshot_cut { Pen { width: 2.5, ..pen }.dash(Dash::Dashed) } else { pen },
        );
    }
    for (lane, row) in rows.iter().map(|(index, row)| (&lanes.lanes[*index], row)) {
        let band = row.inset(0.0, (row.height * 0.5 - 14.0).max((row.height * 0.1).min(1.5)));
        let visible = lane.spans.iter().filter(|span| span.to >= lanes.from && span.from <= lanes.to);
        let (events, states): (Vec<&Span>, Vec<&Span>) = visible.partition(|span| span.from == span.to);
        let boxes: Vec<Rect> =
            states.iter().map(|span| band.slice_x(x(span.from), x(span.to).max(x(span.from) + 2.0))).collect();
        states.iter().zip(&boxes).for_each(|(span, area)| painter.chip_box(*area, &span.chip));
        // Faults get their room first.
        let (faults, others): (Vec<&Span>, Vec<&Span>) = events.into_iter().rev().partition(|event| is_fault(event));
        for event in faults.into_iter().chain(others) {
            let at = Point::new(x(event.from), band.center().y);
            let width = Font::PLAIN.width(&event.chip.text) + 6.0;
            let label =
                Rect::centered_at(Point::new(at.x.min(row.right() - width * 0.5), at.y), width, band.height.min(15.0));
            if label.x >= row.x && painter.is_free(label) && painter.chip_text(label, &event.chip, false) {
                painter.chip_box(label, &event.chip);
                painter.reserve(label);
            } else if painter.is_free(Rect::centered_at(at, 5.0, 5.0)) {
                painter.dot(at, 3.5, &event.chip);
            }
        }
        for (index, span) in states.iter().enumerate().rev() {
            let area = uncovered(boxes[index], &boxes[index + 1..]);
            let _ = painter.chip_text(area, &span.chip, false) || painter.chip_text(area, &span.chip, true);
        }
    }
}

/// Returns a part of a box that none of the later boxes covers.
fn uncovered(area: Rect, later: &[Rect]) -> Rect {
    later.iter().fold(area, |area, cover| {
        let left = area.slice_x(area.x, cover.x.min(area.right()));
        let right = area.slice_x(cover.right().max(area.x), area.right());
        if left.width >= right.width { left } else { right }
    })
}

/// Rounds up to 1, 1.5, 2, 3, 4 or 5 times a power of ten, so that a scale changes seldom.
fn round_up(value: f64) -> f64 {
    let steps = std::iter::successors(Some(1.0), |unit| Some(unit * 10.0)).take(20);
    steps
        .flat_map(|unit| [unit, unit * 1.5, unit * 2.0, unit * 3.0, unit * 4.0, unit * 5.0])
        .find(|step| *step >= value)
        .unwrap_or(value)
}

/// Where a plot was drawn, and the times and values at its edges.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PlotFrame {
    pub(super) area: Rect,
    times: (Time, Time),
    values: (f64, f64),
}

impl PlotFrame {
    pub fn point(&self, (at, value): (Time, f64)) -> Point {
        let x = at.since(self.times.0).0 as f32 / self.times.1.since(self.times.0).0.max(1) as f32;
        self.area.at((x, 1.0 - ((value - self.values.0) / (self.values.1 - self.values.0)) as f32))
    }
}

pub(super) fn draw_plot(painter: &mut PanelPainter, plot: &Plot, panel: &Panel, area: Rect) -> Option<PlotFrame> {
    let top = if area.height >= MIN_HEIGHT_WITH_LABEL_ROW { LABEL_ROW_HEIGHT } else { 8.0 };
    let frame = Rect { y: area.y + top, height: area.height - AXIS_HEIGHT - top, ..area };
    let frame = frame.slice_x(area.x + VALUE_AXIS_WIDTH, area.right() - 4.0);
    if frame.height < 14.0 {
        return None;
    }
    shade_faults(painter, plot, &panel.bands, frame, area.y);
    let axis = draw_time_axis(painter, plot.from, plot.to, frame);
    let values = || plot.series.iter().flat_map(|series| &series.points).map(|(_, value)| *value);
    let extent = values().chain(panel.marks.lines.iter().map(|(value, _)| *value));
    let (min, max) = extent.fold((0.0, 0.0), |(min, max): (f64, f64), v| (min.min(v), max.max(v)));
    let (low, high) = (if min < 0.0 { -round_up(-min) } else { 0.0 }, round_up(max));
    let y = |value: f64| frame.bottom() - ((value - low) / (high - low)) as f32 * frame.height;
    let is_odd_count = plot.unit.is_empty() && high % 2.0 != 0.0 && high > 1.0;
    let middle = (frame.height >= MIN_HEIGHT_WITH_MIDDLE && low == 0.0 && !is_odd_count).then_some(high / 2.0);
    for value in [0.0, high, low].into_iter().chain(middle).take(if values().next().is_some() { 4 } else { 1 }) {
        let pen = Pen::new(if value == 0.0 { ColorRole::Line } else { ColorRole::Faint }, 1.0);
        painter.layer.line(Point::new(frame.x, y(value)), Point::new(frame.right(), y(value)), pen);
        // The lower labels keep clear of the time axis, and the top one of the header.
        let lift = if value == high { 0.0 } else { 4.0 };
        painter.text(
            Point::new(frame.x - 4.0, y(value) - lift),
            Anchor::End,
            Font::NOTE,
            VALUE_AXIS_WIDTH,
            &plot.format(value),
        );
    }
    for series in &plot.series {
        let visible = series.points.iter().filter(|(at, _)| (plot.from..=plot.to).contains(at));
        let point = |(at, value): &(Time, f64)| Point::new(axis.x(*at), y(*value));
        let color = ColorRole::from_hue(series.hue);
        if series.is_line && series.points.len() > 1 {
            painter.layer.polyline(visible.map(point), Pen::new(color, 2.0));
            continue;
        }
        // The squares are fixed in time, so the same dots stay while the axis moves.
        let cell = if has_crosses(series) { CROSS_CELL } else { DOT_CELL };
        let cell_duration = ((plot.to.since(plot.from).0 as f32 * cell / frame.width) as u64).max(1);
        let mut occupied: SortedMap<(u64, u32), Point> = SortedMap::new();
        for sample in visible {
            occupied.or_insert_with((sample.0.0 / cell_duration, (y(sample.1) / cell) as u32), || point(sample));
        }
        let side = if series.points.len() <= MAX_LARGE_DOTS { 7.0 } else { 3.5 };
        for at in occupied.values() {
            match has_crosses(series) {
                true => painter.layer.cross(*at, 2.25, Pen::new(color, 1.25)),
                false => painter.rect(Rect::centered_at(*at, side, side), side * 0.5, Some(color), None),
            }
        }
    }
    let frame = PlotFrame { area: frame, times: (plot.from, plot.to), values: (low, high) };
    super::plot_marks::draw(painter, plot, &panel.marks, &frame);
    Some(frame)
}

/// Shades each fault, and labels the latest ones in a row at the height `top`. A label may be wider than its band.
fn shade_faults(painter: &mut PanelPainter, plot: &Plot, bands: &[Band], frame: Rect, top: f32) {
    let axis = Axis { left: frame.x, right: frame.right(), from: plot.from, until: plot.to, ranks: None };
    let area_of = |band: &Band| {
        let left = axis.x(band.from.max(plot.from));
        frame.slice_x(left, axis.x(band.to.min(plot.to)).max(left + 1.5))
    };
    bands.iter().for_each(|band| painter.rect(area_of(band), 0.0, Some(ColorRole::WarnFill), None));
    let font = Font::CAPTION.color(ColorRole::WarnText);
    for band in &bands[bands.len().saturating_sub(MAX_BAND_LABELS)..] {
        let area = area_of(band);
        let y = top + LABEL_ROW_HEIGHT * 0.4;
        // A label that has no room after its line ends at it.
        let is_labeled = painter.text(Point::new(area.x + 3.0, y), Anchor::Start, font, f32::MAX, &band.label)
            || painter.text(Point::new(area.x - 3.0, y), Anchor::End, font, f32::MAX, &band.label);
        // The line starts at its label, like the pole of a flag, so that two labels cannot be confused.
        if band.from >= plot.from {
            let start = Point::new(area.x, if is_labeled { top } else { frame.y });
            painter.layer.line(start, area.at((0.0, 1.0)), Pen::new(ColorRole::Warn, 1.25));
        }
    }
}

/// Draws sorted durations on a logarithmic axis, with their median and 99th percentile.
pub(super) fn draw_histogram(painter: &mut PanelPainter, sorted: &[u64], area: Rect) {
    if sorted.is_empty() {
        let text = "No request has completed in the last 10 s";
        painter.text(area.center(), Anchor::Middle, Font::NOTE, area.width, text);
        return;
    }
    let values = Vec::from_iter(sorted.iter().map(|micros| (MIN_DURATION.max(*micros), 1)));
    let percentile = |percent| Widget::percentile(sorted, percent).unwrap_or_default().0;
    let histogram = Histogram::new(&values, &[("p50", percentile(50)), ("p99", percentile(99))], 1.0);
    let frame = Rect { y: area.y + 14.0, height: area.height - 14.0 - AXIS_HEIGHT, ..area }.inset(18.0, 0.0);
    let format = |micros: f64| format_duration(Micros(micros.round() as u64));
    histogram.draw(painter, frame, (histogram.tallest(), area.y + 5.0), &format);
}
