//! A card that is drawn as a phone with a conversation.

use crate::model::state::{Bubble, CardLine, ChatScreen, Hue};
use crate::scene::{Anchor, ColorRole, Font, MIN_TEXT_SIZE, Pen, Point};
use crate::views::state::painter::{PanelPainter, Rect, chip_style};

use super::lines::chip_font;
use super::{fit_text, take_row};

/// The height of a phone that has all the room it can use, in pixels.
pub(super) const HEIGHT: f32 = 260.0;
/// A phone of this height has a speaker, and larger text if it is also that wide.
const ROOMY_SIZE: (f32, f32) = (140.0, 180.0);
const STATUS_HEIGHT: f32 = 15.0;

/// Draws the phones of a panel side by side.
pub(in crate::views::state) fn draw_screens(painter: &mut PanelPainter, screens: &[ChatScreen], area: Rect) {
    let width = area.width / screens.len() as f32;
    for (index, ChatScreen { label, bubbles }) in screens.iter().enumerate() {
        let frame = Rect { x: area.x + index as f32 * width, width, ..area }.inset(3.0, 1.0);
        painter.rect(frame, 12.0, Some(ColorRole::Paper), Some(Pen::new(ColorRole::Text, 2.0)));
        painter.add_hit_area(Rect { height: 24.0, ..frame }, label.node);
        let lines = Vec::from_iter(bubbles.iter().cloned().map(CardLine::Bubble));
        let note = if label.hue == Hue::Good { "" } else { &label.note };
        draw(painter, frame, &label.text, (note, ColorRole::text_for_hue(label.hue)), &lines, None);
    }
}

/// Draws the newest bubbles that fit, and the followed one. Returns their number.
pub(super) fn draw(
    painter: &mut PanelPainter,
    area: Rect,
    name: &str,
    (note, color): (&str, ColorRole),
    lines: &[CardLine],
    followed: Option<usize>,
) -> usize {
    let is_tall = area.height >= ROOMY_SIZE.1;
    let is_roomy = is_tall && area.width >= ROOMY_SIZE.0;
    let font = Font { size: if is_roomy { 14.0 } else { MIN_TEXT_SIZE }, ..Font::PLAIN };
    let pitch = if is_roomy { 33.0 } else { 23.0 };
    let mut rest = area.inset(if is_roomy { 9.0 } else { 5.0 }, 4.0);
    if is_tall {
        let speaker = take_row(&mut rest, 12.0);
        painter.rect(Rect::centered_at(speaker.center(), area.width * 0.26, 5.0), 2.5, Some(ColorRole::Faint), None);
    }
    let title = take_row(&mut rest, font.size + 9.0);
    fit_text(painter, title.center(), Anchor::Middle, Font { weight: 600, ..font }, title.width, name);
    let rule = Pen::new(ColorRole::Faint, 1.0);
    painter.layer.line(Point::new(area.x + 2.0, rest.y), Point::new(area.right() - 2.0, rest.y), rule);
    take_row(&mut rest, if is_roomy { 6.0 } else { 2.0 });
    if !note.is_empty() {
        rest.height -= STATUS_HEIGHT;
        let at = Point::new(rest.center().x, rest.bottom() + STATUS_HEIGHT * 0.4);
        painter.text(at, Anchor::Middle, Font::NOTE.color(color), rest.width, note);
    }

    let bubbles = visible_bubbles(lines, followed, rest.height, pitch);
    for (index, bubble) in &bubbles {
        let row = take_row(&mut rest, pitch).inset(0.0, pitch * 0.1);
        draw_bubble(painter, bubble, row, font, followed == Some(*index));
        if !bubble.status.is_empty() {
            let row = take_row(&mut rest, STATUS_HEIGHT).inset(if is_roomy { 4.0 } else { 0.0 }, 0.0);
            let (at, anchor) = if bubble.own { ((1.0, 0.4), Anchor::End) } else { ((0.0, 0.4), Anchor::Start) };
            let is_notable = followed == Some(*index) || bubble.chip.hue == Hue::Bad;
            let color = if is_notable { ColorRole::WarnText } else { ColorRole::Muted };
            painter.text(row.at(at), anchor, Font::NOTE.color(color), row.width, &bubble.status);
        }
    }
    bubbles.len()
}

/// Returns the bubbles that fit into a height with their indices, oldest first.
fn visible_bubbles(lines: &[CardLine], followed: Option<usize>, mut room: f32, pitch: f32) -> Vec<(usize, &Bubble)> {
    let newest_first = (0..lines.len()).rev().filter(|index| Some(*index) != followed);
    let mut visible: Vec<(usize, &Bubble)> = Vec::new();
    for index in followed.into_iter().chain(newest_first) {
        let CardLine::Bubble(bubble) = &lines[index] else { continue };
        room -= if bubble.status.is_empty() { pitch } else { pitch + STATUS_HEIGHT };
        if room < -2.0 {
            break;
        }
        visible.insert(visible.partition_point(|(other, _)| *other < index), (index, bubble));
    }
    visible
}

pub(super) fn draw_bubble(painter: &mut PanelPainter, bubble: &Bubble, row: Rect, font: Font, is_followed: bool) {
    let text = &bubble.chip.text;
    let width = (font.width(text) + row.height * 0.8).min(row.width);
    let left = if bubble.own { row.right() - width } else { row.x };
    let body = row.slice_x(left, left + width);
    let (fill, pen) = chip_style(&bubble.chip);
    let (fill, pen) = if bubble.chip.hue == Hue::Plain { (ColorRole::Faint, None) } else { (fill, pen) };
    painter.rect(body, row.height, Some(fill), pen);
    if is_followed {
        painter.rect(body.inset(-2.0, -2.0), row.height, None, Some(Pen::new(ColorRole::Warn, 1.5)));
    }
    fit_text(painter, body.center(), Anchor::Middle, chip_font(&bubble.chip, font), width - 3.0, text);
}
