//! The widgets with a labeled row per item: grids and gauges.

use crate::model::state::{Bar, Chip, Grid, Hue, Label};
use crate::scene::{Anchor, ColorRole, Dash, Pen, Point, draw_star};

use super::painter::{Font, PanelPainter, Rect};

pub(super) const MIN_PITCH: f32 = 17.0;
/// From this row height on, a label's note is on a second line.
const TWO_LINE_PITCH: f32 = 26.0;
const STAR_WIDTH: f32 = 14.0;
/// A grid uses its short texts if fewer columns than this would fit otherwise.
const MIN_COLUMNS: usize = 6;
/// The side of a queued request's square, with its gap.
const QUEUE_SQUARE_SIZE: f32 = 7.0;

/// Draws the labels. Returns the area to the right of each, for as many rows as fit.
pub(super) fn draw_row_labels(painter: &mut PanelPainter, labels: &[&Label], area: Rect) -> Vec<Rect> {
    let capacity = ((area.height + 0.5) / MIN_PITCH) as usize;
    let visible = if labels.len() <= capacity { labels.len() } else { capacity.saturating_sub(1) };
    let omitted = labels.len() - visible;
    let pitch = area.height / (visible + usize::from(omitted > 0)).max(1) as f32;
    if omitted > 0 {
        let at = Point::new(area.x, area.bottom() - pitch * 0.5);
        painter.text(at, Anchor::Start, Font::NOTE, area.width, &tr!("and {omitted} more"));
    }
    let name_width = |label: &Label| Font::NAME.width(&label.text) + if label.star { STAR_WIDTH } else { 0.0 };
    let width = |label: &&Label| match (name_width(label), Font::NOTE.width(&label.note)) {
        (name, note) if pitch >= TWO_LINE_PITCH => name.max(note),
        (name, note) => name + note + 4.0,
    };
    // Rounding keeps the columns still while a number in a note changes.
    let widest = labels[..visible].iter().map(width).fold(0.0, f32::max);
    let gutter = ((widest / 12.0).ceil() * 12.0).min(area.width * 0.38);
    let row = |(index, label): (usize, &&Label)| {
        let row = Rect { y: area.y + index as f32 * pitch, height: pitch, ..area };
        let y = row.center().y;
        let stacked = pitch >= TWO_LINE_PITCH && !label.note.is_empty();
        let name_at = Point::new(row.x, if stacked { y - 6.0 } else { y });
        let font = Font::NAME.with_color(if label.down { ColorRole::Muted } else { ColorRole::Text });
        painter.text(name_at, Anchor::Start, font, gutter - if label.star { STAR_WIDTH } else { 0.0 }, &label.text);
        let end = name_width(label).min(gutter);
        if label.star {
            draw_star(painter.layer, Point::new(row.x + end - 6.0, name_at.y), 5.5);
        }
        let (at, max_width) = match stacked {
            true => (Point::new(row.x, y + 6.5), gutter),
            false => (Point::new(row.x + end + 4.0, y), gutter - end - 4.0),
        };
        painter.text(
            at,
            Anchor::Start,
            Font::NOTE.with_color(ColorRole::text_for_hue(label.hue)),
            max_width,
            &label.note,
        );
        painter.add_hit_area(row.slice_x(row.x - 4.0, row.x + gutter + 2.0), label.node);
        row.slice_x(row.x + gutter + 6.0, row.right())
    };
    labels[..visible].iter().enumerate().map(row).collect()
}

pub(super) fn header_height(grid: &Grid) -> f32 {
    if grid.columns.iter().any(|column| !column.title.is_empty()) { 16.0 } else { 0.0 }
}

fn chip_width(chip: &Chip, short: bool) -> f32 {
    let text = if short && !chip.short_text.is_empty() { &chip.short_text } else { &chip.text };
    (Font::CHIP.width(text) + 9.0).max(19.0)
}

/// Returns the box of a cell in a row, with a gap to its neighbors.
fn cell_rect(row: Rect, x: f32, width: f32) -> Rect {
    let gap = if width < 12.0 { 0.5 } else { 1.25 };
    row.slice_x(x, x + width).inset(gap, (row.height * 0.5 - 15.0).max(1.5))
}

pub(super) fn draw_grid(painter: &mut PanelPainter, grid: &Grid, area: Rect) {
    let header = header_height(grid);
    let labels: Vec<&Label> = grid.rows.iter().map(|row| &row.label).collect();
    let rows = draw_row_labels(painter, &labels, Rect { y: area.y + header, height: area.height - header, ..area });
    let Some(first) = rows.first() else { return };
    let (columns, short) = fit_columns(grid, first.width);
    let mut x = first.x;
    for (index, width) in columns {
        let title = &grid.columns[index].title;
        if Font::NOTE.width(title) <= width + 8.0 || width >= 36.0 {
            painter.text(Point::new(x + width * 0.5, area.y + 7.0), Anchor::Middle, Font::NOTE, width.max(24.0), title);
        }
        for (row, area) in grid.rows.iter().zip(&rows) {
            match row.cells.get(index) {
                Some(Some(chip)) => painter.chip(cell_rect(*area, x, width), chip, short),
                _ => painter.rect(cell_rect(*area, x, width), 4.0, Some(ColorRole::Area), None),
            }
        }
        x += width;
    }
    for (row, cells) in grid.rows.iter().zip(&rows) {
        if grid.columns.is_empty() {
            draw_chip_list(painter, &row.cells.iter().flatten().collect::<Vec<_>>(), *cells);
        }
        if row.has_partition_above {
            let pen = Pen::new(ColorRole::Warn, 2.0).dash(Dash::Dashed);
            painter.layer.line(Point::new(area.x, cells.y), Point::new(area.right(), cells.y), pen);
        }
    }
}

/// Chooses the columns to show and their widths, and whether the cells use their short texts.
fn fit_columns(grid: &Grid, max_width: f32) -> (Vec<(usize, f32)>, bool) {
    let total = |columns: &[(usize, f32)]| columns.iter().map(|(_, width)| width).sum::<f32>();
    let fit = |short: bool| {
        let width = |(index, title): (usize, &str)| {
            let chips = grid.rows.iter().filter_map(|row| row.cells.get(index)?.as_ref());
            (index, chips.map(|chip| chip_width(chip, short)).fold(Font::NOTE.width(title) + 4.0, f32::max).max(19.0))
        };
        let mut columns: Vec<_> = grid.columns.iter().map(|column| &*column.title).enumerate().map(width).collect();
        while total(&columns) > max_width
            && let Some(first) = columns.iter().position(|(index, _)| !grid.columns[*index].essential)
        {
            columns.remove(first);
        }
        columns
    };
    let long = fit(false);
    let short = total(&long) > max_width || long.len() < grid.columns.len().min(MIN_COLUMNS);
    let columns = if short { fit(true) } else { long };
    let is_table = grid.columns.iter().all(|column| column.essential) && header_height(grid) > 0.0;
    let stretch = (max_width / total(&columns).max(1.0)).min(if is_table { 1.9 } else { 1.25 });
    (columns.into_iter().map(|(index, width)| (index, width * stretch)).collect(), short)
}

/// Draws chips from the left, and counts those that do not fit.
fn draw_chip_list(painter: &mut PanelPainter, chips: &[&Chip], row: Rect) {
    const COUNT_WIDTH: f32 = 28.0;
    let fits = |short| chips.iter().map(|chip| chip_width(chip, short)).sum::<f32>() <= row.width;
    let short = !fits(false);
    let end = row.right() - if fits(short) { 0.0 } else { COUNT_WIDTH };
    let mut x = row.x;
    for (index, chip) in chips.iter().enumerate() {
        let width = chip_width(chip, short).min(end - row.x);
        if x + width > end + 0.1 {
            let rest = format!("+{}", chips.len() - index);
            painter.text(Point::new(x + 2.0, row.center().y), Anchor::Start, Font::NOTE, COUNT_WIDTH, &rest);
            return;
        }
        painter.chip(cell_rect(row, x, width), chip, short);
        x += width;
    }
}

pub(super) fn draw_bars(painter: &mut PanelPainter, bars: &[Bar], area: Rect) {
    let rows = draw_row_labels(painter, &bars.iter().map(|bar| &bar.label).collect::<Vec<_>>(), area);
    let widest = bars.iter().map(|bar| Font::CHIP.width(&bar.text)).fold(0.0, f32::max);
    let has_queues = bars.iter().any(|bar| bar.queue.is_some());
    for (bar, row) in bars.iter().zip(rows) {
        let text_width = ((widest / 16.0).ceil() * 16.0).min(row.width * 0.5);
        let font = Font::CHIP.with_color(if bar.hue == Hue::Bad { ColorRole::WarnText } else { ColorRole::Text });
        painter.text(row.at((1.0, 0.5)), Anchor::End, font, text_width, &bar.text);
        let rest = row.slice_x(row.x, row.right() - text_width - 6.0);
        let split = rest.x + if has_queues { rest.width * 0.56 } else { 0.0 };
        if let Some(waiting) = &bar.queue {
            draw_queue(painter, waiting, rest.slice_x(rest.x, split - 5.0));
        }
        let track = rest.slice_x(split, rest.right()).inset(0.0, (row.height * 0.5 - 7.0).max(3.0));
        let x = |fraction: f32| track.at((fraction.clamp(0.0, 1.0), 0.0)).x;
        painter.rect(track, 3.0, Some(ColorRole::Faint), None);
        if bar.range != (0.0, 0.0) {
            let left = x(bar.range.0).min(track.right() - 2.0);
            painter.rect(
                track.slice_x(left, x(bar.range.1).max(left + 2.0)),
                3.0,
                Some(ColorRole::from_hue(bar.hue)),
                None,
            );
        }
        if let Some(mark) = bar.threshold.map(x) {
            let ends = (Point::new(mark, track.y - 2.5), Point::new(mark, track.bottom() + 2.5));
            painter.layer.line(ends.0, ends.1, Pen::new(ColorRole::Text, 1.5));
        }
    }
}

/// Draws a square per waiting request, the oldest at the right, and their number.
fn draw_queue(painter: &mut PanelPainter, waiting: &[Hue], area: Rect) {
    const COUNT_WIDTH: f32 = 22.0;
    let y = area.center().y;
    if waiting.is_empty() {
        let ends = (Point::new(area.x + COUNT_WIDTH, y), Point::new(area.right(), y));
        return painter.layer.line(ends.0, ends.1, Pen::new(ColorRole::Line, 1.0).dash(Dash::Dotted));
    }
    let columns = ((area.width - COUNT_WIDTH) / QUEUE_SQUARE_SIZE).max(1.0) as usize;
    let lines = waiting.len().div_ceil(columns).min(((area.height - 2.0) / QUEUE_SQUARE_SIZE).max(1.0) as usize);
    let visible = waiting.len().min(columns * lines);
    for (index, hue) in waiting[..visible].iter().enumerate() {
        let x = area.right() - (index / lines + 1) as f32 * QUEUE_SQUARE_SIZE;
        let y = y + ((index % lines) as f32 - lines as f32 * 0.5) * QUEUE_SQUARE_SIZE;
        painter.rect(
            Rect { x, y, width: QUEUE_SQUARE_SIZE - 1.5, height: QUEUE_SQUARE_SIZE - 1.5 },
            1.0,
            Some(ColorRole::from_hue(*hue)),
            None,
        );
    }
    let at = Point::new(area.right() - visible.div_ceil(lines) as f32 * QUEUE_SQUARE_SIZE - 2.0, y);
    painter.text(at, Anchor::End, Font::NOTE, COUNT_WIDTH + 8.0, &waiting.len().to_string());
}
