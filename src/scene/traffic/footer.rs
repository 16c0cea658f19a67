//! The strip below the nodes: the numbered events of an experiment, or the captions of a request and where its time went.

use super::evidence::draw_number;
use super::narration::{Footer, KeyEntry};
use crate::scene::context::Scene;
use crate::scene::output::geometry::Point;
use crate::scene::output::layer::{Anchor, Layer, MIN_TEXT_SIZE, Pen, Text};
use crate::scene::output::text::{shorten, text_width};
use crate::scene::output::theme::ColorRole;

const MARGIN: f32 = 8.0;
const PHONE_WIDTH: f32 = 390.0;
/// The height of a line, and on a small canvas.
const LINE: f32 = 23.0;
const COMPACT_LINE: f32 = 17.0;
/// The font size, relative to the height of a line.
const FONT_SHARE: f32 = 0.66;
/// The number of events that have a place, and of lines that a followed request takes.
const CELLS: usize = 4;
/// From this width on, the events stand in two columns.
const TWO_COLUMN_WIDTH: f32 = 780.0;
/// The widest that the events are spread, and the bar of a request.
const MAX_LIST_WIDTH: f32 = 900.0;
const MAX_BAR_WIDTH: f32 = 560.0;

fn line_height((width, height): (f32, f32)) -> f32 {
    if width < 480.0 || height < 340.0 { COMPACT_LINE } else { LINE }
}

fn column_count(width: f32, has_path: bool) -> usize {
    if width >= TWO_COLUMN_WIDTH && !has_path { 2 } else { 1 }
}

/// Returns the height of a footer with room for the events, or for two captions and the parts of a request.
pub(crate) fn footer_height(size: (f32, f32), has_path: bool) -> f32 {
    let rows = CELLS / column_count(size.0, has_path);
    line_height(size) * rows as f32 + MARGIN * 0.75
}

fn text(at: Point, text: impl Into<String>, size: f32, color: ColorRole) -> Text {
    Text { size, anchor: Anchor::Start, ..Text::label(Point::new(at.x, at.y + size * 0.35), text, color) }
}

/// The places of the footer's lines.
struct Grid {
    canvas_width: f32,
    top: f32,
    line: f32,
    columns: usize,
}

impl Grid {
    /// Returns the height of the middle of a cell. The cells fill one column after the other.
    fn middle(&self, cell: usize) -> f32 {
        self.top + self.line * ((cell % (CELLS / self.columns)) as f32 + 0.5)
    }

    /// Captions are written to fit a phone. In a narrower figure, smaller letters are better than a missing end.
    fn min_font_size(&self) -> f32 {
        if self.canvas_width < PHONE_WIDTH { MIN_TEXT_SIZE - 2.5 } else { MIN_TEXT_SIZE }
    }

    fn font_size(&self) -> f32 {
        (self.line * FONT_SHARE).max(MIN_TEXT_SIZE + 1.0)
    }
}

/// Returns the captions as they are drawn.
pub(in crate::scene) fn draw(scene: &Scene, layer: &mut Layer) -> Vec<String> {
    let footer = &scene.narration.footer;
    if footer.height == 0.0 {
        return Vec::new();
    }
    let view = scene.view;
    let has_path = !footer.totals.is_empty();
    let grid = Grid {
        canvas_width: view.width,
        top: view.height - view.insets.bottom,
        line: line_height((view.width, view.height)),
        columns: column_count(view.width, has_path),
    };
    if !has_path {
        return draw_events(footer, &grid, layer);
    }
    draw_path(footer, &grid, layer);
    draw_latest_captions(footer, &grid, layer)
}

/// Lists the events that have begun. Each has its final place from the start. The key has the last place until then.
fn draw_events(footer: &Footer, grid: &Grid, layer: &mut Layer) -> Vec<String> {
    let indent = grid.line + 3.0;
    let list_width = (grid.canvas_width - 2.0 * MARGIN).min(MAX_LIST_WIDTH);
    let cell_width = list_width / grid.columns as f32;
    let longest = footer.captions.iter().map(|caption| text_width(caption.text, 1.0)).fold(1.0, f32::max);
    let room = cell_width - indent - if grid.columns > 1 { 2.0 * MARGIN } else { 0.0 };
    let size = (room / longest).clamp(grid.min_font_size(), grid.font_size());
    // A single column is centered as a block.
    let used_width = if grid.columns == 1 { (indent + longest * size).min(list_width) } else { list_width };
    let left = |cell: usize| (grid.canvas_width - used_width) * 0.5 + (cell * grid.columns / CELLS) as f32 * cell_width;
    let mut drawn = Vec::new();
    for (cell, caption) in footer.captions.iter().take(footer.begun.min(CELLS)).enumerate() {
        let at = Point::new(left(cell), grid.middle(cell));
        let radius = (grid.line * 0.42).max(8.0);
        draw_number(layer, at.offset(radius, 0.0, 1.0), radius, cell + 1, caption.is_fault);
        let sentence = shorten(caption.text, size, room + 1.0);
        layer.texts.push(text(at.offset(indent, 0.0, 1.0), &sentence, size, ColorRole::Text));
        drawn.push(sentence);
    }
    if drawn.len() < CELLS {
        let at = Point::new(left(CELLS - 1), grid.middle(CELLS - 1));
        draw_key(layer, &footer.key, at, grid.canvas_width - MARGIN);
    }
    drawn
}

/// Draws as many entries of the key as fit from a point up to `right`.
fn draw_key(layer: &mut Layer, key: &[KeyEntry], mut at: Point, right: f32) {
    const RADIUS: f32 = 3.25;
    const INDENT: f32 = 16.0;
    for entry in key {
        let width = INDENT + text_width(entry.name, MIN_TEXT_SIZE);
        if at.x + width > right {
            return;
        }
        let fill = if entry.is_reply { ColorRole::Paper } else { entry.color };
        layer.circle(at.offset(INDENT * 0.5, 0.0, 1.0), RADIUS, Some(fill), Some(Pen::new(entry.color, 1.25)));
        layer.texts.push(text(at.offset(INDENT, 0.0, 1.0), entry.name, MIN_TEXT_SIZE, ColorRole::Muted));
        at.x += width + MARGIN;
    }
}

/// Draws the last two captions of a request, the latest one below.
fn draw_latest_captions(footer: &Footer, grid: &Grid, layer: &mut Layer) -> Vec<String> {
    let width = grid.canvas_width - 2.0 * MARGIN;
    let mut drawn = Vec::new();
    for (caption, cell) in footer.captions[..footer.begun].iter().rev().zip([1, 0]) {
        let size = (width / text_width(caption.text, 1.0)).clamp(grid.min_font_size(), grid.font_size());
        let sentence = shorten(caption.text, size, width + 1.0);
        let color = match (cell, caption.is_fault) {
            (0, _) => ColorRole::Muted,
            (_, true) => ColorRole::WarnText,
            (_, false) => ColorRole::Text,
        };
        let at = Point::new((grid.canvas_width - text_width(&sentence, size)) * 0.5, grid.middle(cell));
        layer.texts.push(text(at, &sentence, size, color));
        drawn.insert(0, sentence);
    }
    drawn
}

/// Draws a request's time as a bar that fills as it plays, and below it as many of the totals as fit.
fn draw_path(footer: &Footer, grid: &Grid, layer: &mut Layer) {
    const SWATCH: f32 = 9.0;
    const BAR_HEIGHT: f32 = 11.0;
    let room = grid.canvas_width - 2.0 * MARGIN;
    let width = room.min(MAX_BAR_WIDTH);
    let mut at = Point::new((grid.canvas_width - width) * 0.5, grid.middle(2) - BAR_HEIGHT * 0.5);
    layer.rect(at, (width, BAR_HEIGHT), 2.0, Some(ColorRole::Faint), None);
    for (share, color) in &footer.path {
        layer.rect(at, ((share * width - 1.0).max(1.0), BAR_HEIGHT), 0.0, Some(*color), None);
        at.x += share * width;
    }
    let entry_width = |(total, _): &(String, ColorRole)| SWATCH + 12.0 + text_width(total, MIN_TEXT_SIZE);
    let mut totals = &footer.totals[..];
    while totals.len() > 1 && totals.iter().map(entry_width).sum::<f32>() > room {
        totals = &totals[..totals.len() - 1];
    }
    let mut at =
        Point::new((grid.canvas_width - totals.iter().map(entry_width).sum::<f32>()) * 0.5 + 4.0, grid.middle(3));
    for entry in totals {
        let (total, color) = entry;
        layer.rect(at.offset(0.0, -SWATCH * 0.5, 1.0), (SWATCH, SWATCH), 2.0, Some(*color), None);
        layer.texts.push(text(at.offset(SWATCH + 3.0, 0.0, 1.0), total, MIN_TEXT_SIZE, ColorRole::Text));
        at.x += entry_width(entry);
    }
}
