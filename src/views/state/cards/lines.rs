//! The lines of a card: rows of chips, items and gauges.

use crate::model::state::{Bar, CardLine, Chip, Fill, Hue};
use crate::scene::{Anchor, ColorRole, Font, Point};
use crate::sim::NodeId;
use crate::views::state::painter::{PanelPainter, Rect};
use crate::views::state::rows::{draw_queue, draw_track};

use super::fit_text;
use super::moves::PlacedChip;

/// Draws a line, except for its small chips, which it returns.
pub(super) fn draw(
    painter: &mut PanelPainter,
    row: Rect,
    font: Font,
    line: &CardLine,
    node: NodeId,
) -> Vec<PlacedChip> {
    match line {
        CardLine::Chips(label, chips) => return place_chips(painter, row, font, label, chips, node),
        CardLine::Item(chip, detail) => draw_item(painter, row, font, chip, detail),
        CardLine::Gauge(bar) => draw_gauge(painter, row, font, bar),
        CardLine::Slots(waiting) => draw_slots(painter, row, *waiting),
        CardLine::Bubble(bubble) => super::phone::draw_bubble(painter, bubble, row, font, false),
    }
    Vec::new()
}

pub(super) fn chip_font(chip: &Chip, font: Font) -> Font {
    font.color(match (chip.fill, chip.hue) {
        (Fill::Solid, _) => ColorRole::Paper,
        (_, Hue::Bad) => ColorRole::WarnText,
        _ => ColorRole::Text,
    })
}

/// Draws a label, and places the last chips that fit.
fn place_chips(
    painter: &mut PanelPainter,
    row: Rect,
    font: Font,
    label: &str,
    chips: &[Chip],
    node: NodeId,
) -> Vec<PlacedChip> {
    const GAP: f32 = 2.0;
    let muted = Font::NOTE;
    let label_width = if label.is_empty() { 0.0 } else { (muted.width(label) + 4.0).min(row.width * 0.5) };
    fit_text(painter, row.at((0.0, 0.5)), Anchor::Start, muted, label_width - 2.0, label);
    let room = row.width - label_width;
    let width = |text: &str| (font.width(text) + 7.0).max(row.height * 0.9).min(room);
    let is_short = chips.iter().map(|chip| width(&chip.text) + GAP).sum::<f32>() > room + GAP && chips.len() > 1;
    let text =
        |chip: &Chip| if is_short && !chip.short_text.is_empty() { chip.short_text.clone() } else { chip.text.clone() };
    let total = |first: usize| chips[first..].iter().map(|chip| width(&text(chip)) + GAP).sum::<f32>() - GAP;
    let ellipsis = |first: usize| if first > 0 { font.width("…") + GAP } else { 0.0 };
    let first = (0..chips.len())
        .find(|first| ellipsis(*first) + total(*first) <= room)
        .unwrap_or(chips.len().saturating_sub(1));
    let mut x = if label.is_empty() { row.x } else { row.right() - total(first) - ellipsis(first) };
    if first > 0 && ellipsis(first) + total(first) <= room {
        painter.text(Point::new(x, row.center().y), Anchor::Start, muted, f32::MAX, "…");
        x += ellipsis(first);
    }
    let mut placed = Vec::new();
    for chip in &chips[first..] {
        let area = row.slice_x(x, x + width(&text(chip)));
        placed.push(PlacedChip { node, chip: chip.clone(), text: text(chip), font: chip_font(chip, font), area });
        x = area.right() + GAP;
    }
    placed
}

fn draw_slots(painter: &mut PanelPainter, row: Rect, waiting: usize) {
    let pitch = row.height.min(16.0);
    let slots = (row.width / pitch) as usize;
    let taken = if waiting > slots { ColorRole::Warn } else { ColorRole::Series(0) };
    for place in 0..slots {
        let at = Point::new(row.right() - (place as f32 + 0.5) * pitch, row.center().y);
        let color = if place < waiting { taken } else { ColorRole::Faint };
        painter.layer.circle(at, 0.36 * pitch, Some(color), None);
    }
}

fn draw_item(painter: &mut PanelPainter, row: Rect, font: Font, chip: &Chip, detail: &str) {
    painter.chip_box(row, chip);
    let (inner, font) = (row.inset(5.0, 0.0), chip_font(chip, font));
    let small = Font { size: Font::NOTE.size, ..font };
    let name_width = font.width(&chip.text).min(inner.width - small.width(detail).min(inner.width * 0.45));
    fit_text(painter, inner.at((0.0, 0.5)), Anchor::Start, font, name_width, &chip.text);
    fit_text(painter, inner.at((1.0, 0.5)), Anchor::End, small, inner.width - name_width - 2.0, detail);
}

/// Draws a gauge's texts above its bar, or above its queue if requests are waiting.
fn draw_gauge(painter: &mut PanelPainter, row: Rect, font: Font, bar: &Bar) {
    let font = Font { size: Font::NOTE.size, ..font };
    let text_row = Rect { height: (row.height * 0.62).max(font.size), ..row };
    let track = Rect { y: text_row.bottom() + 1.0, height: (row.height - text_row.height - 1.0).max(3.0), ..row };
    let value_width = font.width(&bar.text).min(row.width * if bar.label.text.is_empty() { 1.0 } else { 0.62 });
    let color = if bar.hue == Hue::Bad { ColorRole::WarnText } else { ColorRole::Text };
    fit_text(painter, text_row.at((1.0, 0.5)), Anchor::End, font.color(color), value_width, &bar.text);
    if let Some(waiting) = bar.queue.as_ref().filter(|waiting| !waiting.is_empty() && bar.label.text.is_empty()) {
        draw_queue(painter, waiting, text_row.slice_x(row.x, row.right() - value_width - 4.0));
    }
    fit_text(
        painter,
        text_row.at((0.0, 0.5)),
        Anchor::Start,
        font.color(ColorRole::Muted),
        row.width - value_width - 2.0,
        &bar.label.text,
    );
    draw_track(painter, bar, track);
}
