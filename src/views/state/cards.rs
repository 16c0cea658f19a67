//! Fills the cards on the canvas with what their nodes hold.

use crate::model::state::{Bar, Card, CardLine, Chip, Fill, Hue};
use crate::scene::{Anchor, CardFrame, ColorRole, Layer, Pen, Point};

use super::painter::{Font, PanelPainter, Rect};
use super::rows::draw_queue;
use super::spatial::draw_bubble;

/// The heights of a card's parts at full size, in pixels.
const TITLE: f32 = 24.0;
const HEADLINE: f32 = 30.0;
const NOTE: f32 = 19.0;
const LINE: f32 = 26.0;
const PADDING: f32 = 5.0;
/// A low card shrinks its parts to this share before it drops any.
const MIN_SCALE: f32 = 0.66;
/// A card of this width enlarges them up to that share.
const ROOMY_WIDTH: f32 = 170.0;
const MAX_SCALE: f32 = 1.25;
/// The number of bubbles that a screen has room for, and the most lines of any card.
const SCREEN_LINES: usize = 6;
const MAX_LINES: usize = 7;

/// Returns the height in which a card shows all that it holds. It has room for a note, which comes and goes.
pub(crate) fn card_height(card: &Card) -> f32 {
    let is_screen = card.lines.iter().any(|line| matches!(line, CardLine::Bubble(_)));
    let lines = if is_screen { SCREEN_LINES } else { card.lines.len().min(MAX_LINES) };
    TITLE + if card.headline.is_empty() { 0.0 } else { HEADLINE } + NOTE + lines as f32 * LINE + PADDING
}

/// Writes a text in the largest font up to its own in which it fits.
fn fit_text(painter: &mut PanelPainter, at: Point, anchor: Anchor, font: Font, width: f32, text: &str) -> bool {
    const MIN_SIZE: f32 = 9.5;
    let size = (font.size * width / font.width(text).max(1.0)).clamp(MIN_SIZE.min(font.size), font.size);
    painter.text(at, anchor, Font { size: (size * 2.0).floor() / 2.0, ..font }, width, text)
}

/// The `followed` line is outlined, and does not scroll away.
pub(crate) fn draw_card(frame: &CardFrame, card: Option<&Card>, followed: Option<usize>, layer: &mut Layer) {
    let area = Rect::centered_at(frame.at, 2.0 * frame.half_size.x, 2.0 * frame.half_size.y);
    let hits = &mut Vec::new();
    let painter = &mut PanelPainter::new(layer, hits, area.inset(-4.0, 0.0), None);
    let empty = Card::new(frame.node);
    let card = card.unwrap_or(&empty);
    let (note, note_color) = match &frame.status {
        Some((status, color)) if *color == ColorRole::WarnText || card.note.is_empty() => (status, *color),
        _ => (&card.note, ColorRole::text_for_hue(card.hue)),
    };
    let headline = if card.headline.is_empty() { 0.0 } else { HEADLINE };
    let fixed = TITLE + headline + if note.is_empty() { 0.0 } else { NOTE } + PADDING;
    let wanted =
        fixed + card.lines.len().min(if card.headline.is_empty() { SCREEN_LINES } else { MAX_LINES }) as f32 * LINE;
    let scale = (area.height / wanted).clamp(MIN_SCALE, if area.width >= ROOMY_WIDTH { MAX_SCALE } else { 1.0 });
    let font = |size: f32, weight, color| Font { size: (size * scale.sqrt()).round(), weight, color, halo: false };
    let mut rest = area.inset(if area.width < 120.0 { 4.0 } else { 8.0 }, PADDING * 0.5 * scale);
    let take = |rest: &mut Rect, height: f32| {
        let row = Rect { height: height * scale, ..*rest };
        *rest = Rect { y: rest.y + row.height, height: rest.height - row.height, ..*rest };
        row
    };
    let title = take(&mut rest, TITLE);
    fit_text(painter, title.center(), Anchor::Middle, font(13.0, 600, ColorRole::Text), title.width, &frame.title);
    if card.lines.is_empty() {
        take(&mut rest, ((area.height / scale - wanted) * 0.5).max(0.0));
    }
    if headline > 0.0 {
        let row = take(&mut rest, HEADLINE);
        let color = if frame.is_down { ColorRole::Muted } else { ColorRole::Text };
        fit_text(
            painter,
            row.center(),
            Anchor::Middle,
            font(21.0 * scale.sqrt(), 600, color),
            row.width,
            &card.headline,
        );
    }
    // In a card with room for only one more row, the contents come before a note that reports no trouble.
    let is_urgent = note_color == ColorRole::WarnText || card.lines.is_empty() || headline > 0.0;
    if !note.is_empty() && (is_urgent || rest.height >= (NOTE + LINE) * scale - 2.0) {
        rest.height -= NOTE * scale;
        let at = Point::new(rest.center().x, rest.bottom() + NOTE * 0.5 * scale);
        fit_text(painter, at, Anchor::Middle, font(12.5, 600, note_color), rest.width, note);
    }
    let capacity = ((rest.height + 2.0) / (LINE * scale)).max(0.0) as usize;
    let is_screen = matches!(card.lines.first(), Some(CardLine::Bubble(_)));
    let skipped = if is_screen { card.lines.len().saturating_sub(capacity) } else { 0 };
    if !is_screen && card.lines.len() > capacity {
        let at = Point::new(area.right() - 5.0, area.bottom() - 7.0);
        painter.text(at, Anchor::End, font(12.5, 600, ColorRole::Muted), f32::MAX, "…");
    }
    for index in (skipped..card.lines.len()).take(capacity) {
        let index = followed.filter(|followed| index == skipped && *followed < index).unwrap_or(index);
        let (line, row) = (&card.lines[index], take(&mut rest, LINE).inset(0.0, 1.75 * scale));
        if followed == Some(index) {
            painter.rect(row.inset(-2.5, -1.75), 6.0, None, Some(Pen::new(ColorRole::Focus, 2.0)));
        }
        let font = font(12.5, 400, ColorRole::Text);
        match line {
            CardLine::Chips(label, chips) => draw_chips(painter, row, font, label, chips),
            CardLine::Item(chip, detail) => draw_item(painter, row, font, chip, detail),
            CardLine::Gauge(bar) => draw_gauge(painter, row, font, bar),
            CardLine::Bubble(bubble) => draw_bubble(painter, bubble, row),
        }
    }
}

fn chip_font(chip: &Chip, font: Font) -> Font {
    font.with_color(match (chip.fill, chip.hue) {
        (Fill::Solid, _) => ColorRole::Paper,
        (_, Hue::Bad) => ColorRole::WarnText,
        _ => ColorRole::Text,
    })
}

/// Draws a label and the last chips that fit.
fn draw_chips(painter: &mut PanelPainter, row: Rect, font: Font, label: &str, chips: &[Chip]) {
    const GAP: f32 = 2.0;
    let muted = Font { size: font.size - 1.0, ..font.with_color(ColorRole::Muted) };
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
    for chip in &chips[first..] {
        let cell = row.slice_x(x, x + width(&text(chip)));
        painter.chip_box(cell, chip);
        fit_text(painter, cell.center(), Anchor::Middle, chip_font(chip, font), cell.width - 2.0, &text(chip));
        x = cell.right() + GAP;
    }
}

fn draw_item(painter: &mut PanelPainter, row: Rect, font: Font, chip: &Chip, detail: &str) {
    painter.chip_box(row, chip);
    let (inner, font) = (row.inset(5.0, 0.0), chip_font(chip, font));
    let small = Font { size: font.size - 1.5, ..font };
    let name_width = font.width(&chip.text).min(inner.width - small.width(detail).min(inner.width * 0.45));
    fit_text(painter, inner.at((0.0, 0.5)), Anchor::Start, font, name_width, &chip.text);
    fit_text(painter, inner.at((1.0, 0.5)), Anchor::End, small, inner.width - name_width - 2.0, detail);
}

/// Draws a gauge's texts above its bar, or above its queue if requests are waiting.
fn draw_gauge(painter: &mut PanelPainter, row: Rect, font: Font, bar: &Bar) {
    let font = Font { size: font.size - 1.5, ..font };
    let (text_row, track) = (
        Rect { height: row.height * 0.62, ..row },
        Rect { y: row.y + row.height * 0.68, height: row.height * 0.32, ..row },
    );
    let value_width = font.width(&bar.text).min(row.width * if bar.label.text.is_empty() { 1.0 } else { 0.62 });
    let color = if bar.hue == Hue::Bad { ColorRole::WarnText } else { ColorRole::Text };
    fit_text(painter, text_row.at((1.0, 0.5)), Anchor::End, font.with_color(color), value_width, &bar.text);
    if let Some(waiting) = bar.queue.as_ref().filter(|waiting| !waiting.is_empty() && bar.label.text.is_empty()) {
        draw_queue(painter, waiting, text_row.slice_x(row.x, row.right() - value_width - 4.0));
    }
    fit_text(
        painter,
        text_row.at((0.0, 0.5)),
        Anchor::Start,
        font.with_color(ColorRole::Muted),
        row.width - value_width - 2.0,
        &bar.label.text,
    );
    super::rows::draw_track(painter, bar, track);
}
