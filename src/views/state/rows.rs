//! The widgets with a labeled row per item: grids and gauges.

use crate::model::state::{Bar, Chip, Column, Grid, Hue, Label};
use crate::scene::{Anchor, ColorRole, Dash, Font, Pen, Point, draw_star};
use crate::sim::CompactSort;

use super::painter::{PanelPainter, Rect};

/// The lowest comfortable row, the lowest row with text, and the lowest row of cells without text.
pub(super) const MIN_PITCH: f32 = 17.0;
pub(super) const DENSE_PITCH: f32 = 12.75;
const THIN_CELL_PITCH: f32 = 6.0;
/// From this row height on, a label's note is on a second line.
const TWO_LINE_PITCH: f32 = 26.0;
const STAR_WIDTH: f32 = 14.0;
/// A grid uses its short texts if fewer columns than this would fit otherwise.
const MIN_COLUMNS: usize = 4;
/// The width of the mark for omitted columns.
const BREAK_WIDTH: f32 = 14.0;
/// The side of a queued request's square, with its gap.
const QUEUE_SQUARE_SIZE: f32 = 7.0;

/// Chooses the rows that fit, in their order. Rows with a fault, a leader's and the selected one are the last to go.
/// All rows are kept, with labels only on some, if each gets at least `thinnest` pixels.
///
/// Draws the labels, and returns each chosen row's index with the area to the right of its label.
pub(super) fn draw_row_labels(
    painter: &mut PanelPainter,
    labels: &[&Label],
    has_fault: impl Fn(usize) -> bool,
    thinnest: f32,
    area: Rect,
) -> Vec<(usize, Rect)> {
    let rank = |index: &usize| match labels[*index] {
        label if painter.is_selected(label.node) => 0,
        label if label.star || label.hue == Hue::Bad => 1,
        _ if has_fault(*index) => 2,
        _ => 3,
    };
    let mut ranked: Vec<usize> = (0..labels.len()).collect();
    ranked.compact_sort_by_key(rank);
    if labels.len() as f32 * thinnest > area.height + 0.5 {
        ranked.truncate((((area.height + 0.5) / DENSE_PITCH) as usize).saturating_sub(1));
    }
    let mut chosen = ranked.clone();
    chosen.compact_sort();
    let omitted = labels.len() - chosen.len();
    let pitch = area.height / (chosen.len() + usize::from(omitted > 0)).max(1) as f32;
    if omitted > 0 {
        let at = Point::new(area.x, area.bottom() - pitch * 0.5);
        painter.text(at, Anchor::Start, Font::NOTE, area.width, &tr!("and {omitted} more"));
    }
    let font = Font::PLAIN;
    let name_width = |label: &Label| font.width(&label.text) + if label.star { STAR_WIDTH } else { 0.0 };
    let width = |index: &usize| match (name_width(labels[*index]), Font::NOTE.width(&labels[*index].note)) {
        (name, note) if pitch >= TWO_LINE_PITCH => name.max(note),
        (name, note) => name + note + 4.0,
    };
    // Rounding keeps the columns still while a number in a note changes.
    let widest = chosen.iter().map(width).fold(0.0, f32::max);
    let gutter = ((widest / 12.0).ceil() * 12.0).min(area.width * 0.42);
    let row_of = |index: usize| Rect {
        y: area.y + chosen.partition_point(|other| *other < index) as f32 * pitch,
        height: pitch,
        ..area
    };
    for index in ranked {
        let (label, row) = (labels[index], row_of(index));
        let y = row.center().y;
        let stacked = pitch >= TWO_LINE_PITCH && !label.note.is_empty();
        let name_at = Point::new(row.x, if stacked { y - 6.0 } else { y });
        let font = font.color(if label.down { ColorRole::Muted } else { ColorRole::Text });
        let star_width = if label.star { STAR_WIDTH } else { 0.0 };
        painter.add_hit_area(row.slice_x(row.x - 4.0, row.x + gutter + 2.0), label.node);
        if !painter.text(name_at, Anchor::Start, font, gutter - star_width, &label.text) {
            continue;
        }
        let end = name_width(label).min(gutter);
        if label.star {
            draw_star(painter.layer, Point::new(row.x + end - 6.0, name_at.y), 5.5);
        }
        let (at, max_width) = match stacked {
            true => (Point::new(row.x, y + 6.5), gutter),
            false => (Point::new(row.x + end + 4.0, y), gutter - end - 4.0),
        };
        painter.text(at, Anchor::Start, Font::NOTE.color(ColorRole::text_for_hue(label.hue)), max_width, &label.note);
    }
    chosen.iter().map(|index| (*index, row_of(*index).slice_x(area.x + gutter + 6.0, area.right()))).collect()
}

pub(super) fn header_height(grid: &Grid) -> f32 {
    if grid.columns.iter().any(|column| !column.title.is_empty()) { 16.0 } else { 0.0 }
}

fn chip_width(chip: &Chip, short: bool) -> f32 {
    let text = if short && !chip.short_text.is_empty() { &chip.short_text } else { &chip.text };
    (Font::PLAIN.width(text) + 9.0).max(19.0)
}

/// Returns the box of a cell in a row, with a gap to its neighbors.
fn cell_rect(row: Rect, x: f32, width: f32) -> Rect {
    let gap = if width < 12.0 { 0.5 } else { 1.25 };
    let min_margin = if row.height < MIN_PITCH { 0.75 } else { 1.5 };
    row.slice_x(x, x + width).inset(gap, (row.height * 0.5 - 15.0).max(min_margin))
}

pub(super) fn draw_grid(painter: &mut PanelPainter, grid: &Grid, area: Rect) {
    let header = header_height(grid);
    let labels: Vec<&Label> = grid.rows.iter().map(|row| &row.label).collect();
    let chips = |index: usize| grid.rows[index].cells.iter().flatten();
    // In a square matrix, the pattern says more than the texts.
    let thinnest = if grid.columns.len() == grid.rows.len() { THIN_CELL_PITCH } else { DENSE_PITCH };
    let body = Rect { y: area.y + header, height: area.height - header, ..area };
    let rows = draw_row_labels(painter, &labels, |index| chips(index).any(|chip| chip.hue == Hue::Bad), thinnest, body);
    let Some(((_, first), (_, last))) = rows.first().zip(rows.last()) else { return };
    let (columns, short) = fit_columns(grid, first.width);
    let mut x = first.x;
    for (index, width) in columns {
        let middle = x + width * 0.5;
        let Some(index) = index else {
            draw_break(painter, middle, area.y + 2.0, last.bottom());
            x += width;
            continue;
        };
        let title = &grid.columns[index].title;
        if Font::NOTE.width(title) <= width + 8.0 || width >= 36.0 {
            painter.text(Point::new(middle, area.y + 7.0), Anchor::Middle, Font::NOTE, width.max(24.0), title);
        }
        for (row, area) in &rows {
            let first_item = painter.layer.items.len();
            match grid.rows[*row].cells.get(index) {
                Some(Some(chip)) => painter.chip(cell_rect(*area, x, width), chip, short),
                _ => painter.rect(cell_rect(*area, x, width), 4.0, Some(ColorRole::Area), None),
            }
            if grid.rows[*row].label.down {
                painter.layer.gray_from(first_item);
            }
        }
        x += width;
    }
    let mut above = None;
    for (index, cells) in &rows {
        if grid.columns.is_empty() {
            draw_chip_list(painter, &chips(*index).collect::<Vec<_>>(), grid.rows[*index].omitted, *cells);
        }
        if above.is_some_and(|above: usize| grid.rows[above + 1..=*index].iter().any(|row| row.has_partition_above)) {
            let pen = Pen::new(ColorRole::Warn, 2.0).dash(Dash::Dashed);
            painter.layer.line(Point::new(area.x, cells.y), Point::new(area.right(), cells.y), pen);
        }
        above = Some(*index);
    }
}

/// Draws the two zigzag lines of a broken axis.
fn draw_break(painter: &mut PanelPainter, x: f32, top: f32, bottom: f32) {
    let corners = ((bottom - top) / 7.0) as u16;
    for offset in [-2.0, 2.0] {
        let corner = |index: u16| {
            let swing = if index.is_multiple_of(2) { -1.5 } else { 1.5 };
            Point::new(x + offset + swing, top + (bottom - top) * f32::from(index) / f32::from(corners.max(1)))
        };
        painter.layer.polyline((0..=corners).map(corner), Pen::new(ColorRole::Line, 1.0));
    }
}

/// A column's index, or `None` for a break between columns, and its width.
type PlacedColumn = (Option<usize>, f32);

/// Chooses the columns to show and their widths, and whether the cells use their short texts.
fn fit_columns(grid: &Grid, max_width: f32) -> (Vec<PlacedColumn>, bool) {
    let total = |columns: &[PlacedColumn]| columns.iter().map(|(_, width)| width).sum::<f32>();
    let with_breaks = |columns: &[(usize, f32)]| -> Vec<PlacedColumn> {
        let runs = columns.chunk_by(|a, b| a.0 + 1 == b.0);
        let placed = |(index, width): &(usize, f32)| (Some(*index), *width);
        runs.flat_map(|run| [(None, BREAK_WIDTH)].into_iter().chain(run.iter().map(placed))).skip(1).collect()
    };
    let fit = |short: bool| {
        let width = |(index, column): (usize, &Column)| {
            let chips = grid.rows.iter().filter_map(|row| row.cells.get(index)?.as_ref());
            let title_width = Font::NOTE.width(&column.title) + 4.0;
            (index, chips.map(|chip| chip_width(chip, short)).fold(title_width, f32::max).max(19.0))
        };
        let mut columns: Vec<_> =
            grid.columns.iter().enumerate().filter(|(_, column)| !column.is_gap()).map(width).collect();
        while total(&with_breaks(&columns)) > max_width
            && let Some(first) = columns.iter().position(|(index, _)| !grid.columns[*index].essential)
        {
            columns.remove(first);
        }
        with_breaks(&columns)
    };
    let long = fit(false);
    let short = total(&long) > max_width || long.len() < grid.columns.len().min(MIN_COLUMNS);
    let columns = if short { fit(true) } else { long };
    let is_table = grid.columns.iter().all(|column| column.essential) && header_height(grid) > 0.0;
    let stretch = (max_width / total(&columns).max(1.0)).min(if is_table { 1.9 } else { 1.25 });
    (columns.into_iter().map(|(index, width)| (index, width * stretch)).collect(), short)
}

/// Draws chips from the left, and counts those that do not fit.
fn draw_chip_list(painter: &mut PanelPainter, chips: &[&Chip], omitted: usize, row: Rect) {
    const MIN_COUNT_WIDTH: f32 = 28.0;
    let mut remaining = chips.len() + omitted;
    let count_width = (Font::NOTE.width(&format!("+{remaining}")) + 2.0).max(MIN_COUNT_WIDTH);
    let fits = |short| omitted == 0 && chips.iter().map(|chip| chip_width(chip, short)).sum::<f32>() <= row.width;
    let short = !fits(false);
    let end = row.right() - if fits(short) { 0.0 } else { count_width };
    let mut x = row.x;
    for chip in chips {
        let width = chip_width(chip, short).min(end - row.x);
        if x + width > end + 0.1 {
            break;
        }
        painter.chip(cell_rect(row, x, width), chip, short);
        x += width;
        remaining -= 1;
    }
    if remaining > 0 {
        let at = Point::new(x + 2.0, row.center().y);
        painter.text(at, Anchor::Start, Font::NOTE, count_width, &format!("+{remaining}"));
    }
}

pub(super) fn draw_bars(painter: &mut PanelPainter, bars: &[Bar], area: Rect) {
    let labels: Vec<&Label> = bars.iter().map(|bar| &bar.label).collect();
    let rows = draw_row_labels(painter, &labels, |index| bars[index].hue == Hue::Bad, DENSE_PITCH, area);
    let widest = bars.iter().map(|bar| Font::PLAIN.width(&bar.text)).fold(0.0, f32::max);
    let has_queues = bars.iter().any(|bar| bar.queue.is_some());
    for (bar, row) in rows.into_iter().map(|(index, row)| (&bars[index], row)) {
        let text_width = ((widest / 16.0).ceil() * 16.0).min(row.width * 0.5);
        let font = Font::PLAIN.color(if bar.hue == Hue::Bad { ColorRole::WarnText } else { ColorRole::Text });
        painter.text(row.at((1.0, 0.5)), Anchor::End, font, text_width, &bar.text);
        let rest = row.slice_x(row.x, row.right() - text_width - 6.0);
        let split = rest.x + if has_queues { rest.width * 0.56 } else { 0.0 };
        if let Some(waiting) = &bar.queue {
            draw_queue(painter, waiting, rest.slice_x(rest.x, split - 5.0));
        }
        let track = rest.slice_x(split, rest.right()).inset(0.0, (row.height * 0.5 - 7.0).max(3.0));
        draw_track(painter, bar, track);
    }
}

/// Draws the filled part of a gauge and its threshold.
pub(super) fn draw_track(painter: &mut PanelPainter, bar: &Bar, track: Rect) {
    let x = |fraction: f32| track.at((fraction.clamp(0.0, 1.0), 0.0)).x;
    painter.rect(track, 3.0, Some(ColorRole::Faint), None);
    if bar.range != (0.0, 0.0) {
        let left = x(bar.range.0).min(track.right() - 2.0);
        let filled = track.slice_x(left, x(bar.range.1).max(left + 2.0));
        painter.rect(filled, 3.0, Some(ColorRole::from_hue(bar.hue)), None);
    }
    if let Some(mark) = bar.threshold.map(x) {
        painter.layer.vertical(mark, (track.y - 2.5, track.bottom() + 2.5), Pen::new(ColorRole::Text, 1.5));
    }
}

/// Draws a square per waiting request, the oldest at the right, and their number.
pub(super) fn draw_queue(painter: &mut PanelPainter, waiting: &[Hue], area: Rect) {
    const COUNT_WIDTH: f32 = 22.0;
    let y = area.center().y;
    if waiting.is_empty() {
        let ends = (Point::new(area.x + COUNT_WIDTH, y), Point::new(area.right(), y));
        return painter.layer.line(ends.0, ends.1, Pen::new(ColorRole::Line, 1.0).dash(Dash::Dotted));
    }
    let count = waiting.len().to_string();
    let count_width = (Font::NOTE.width(&count) + 2.0).min(area.width - QUEUE_SQUARE_SIZE).max(COUNT_WIDTH);
    let columns = ((area.width - count_width) / QUEUE_SQUARE_SIZE).max(1.0) as usize;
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
    painter.text(at, Anchor::End, Font::NOTE, count_width + 8.0, &count);
}
