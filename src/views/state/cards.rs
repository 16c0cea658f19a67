//! Fills the cards on the canvas with what their nodes hold.

mod lines;
mod moves;
mod phone;

use crate::model::state::{Card, Picture};
use crate::scene::{Anchor, CardFrame, ColorRole, DisplayList, Font, MIN_TEXT_SIZE, Pen, Point};

use super::painter::{PanelPainter, Rect};
use moves::PlacedChip;
pub(super) use phone::draw_screens;

/// The heights of a card's parts at full size, in pixels.
const TITLE: f32 = 24.0;
const PICTURE: f32 = 64.0;
const HEADLINE: f32 = 30.0;
const NOTE: f32 = 21.0;
const LINE: f32 = 26.0;
const PADDING: f32 = 5.0;
/// A low card shrinks its parts to this share before it drops any.
const MIN_SCALE: f32 = 0.66;
/// A card of this width enlarges them up to that share.
const ROOMY_WIDTH: f32 = 170.0;
const MAX_SCALE: f32 = 1.25;
const MAX_LINES: usize = 7;
/// A lower picture is drawn beside the title instead.
const MIN_PICTURE: f32 = 24.0;

/// Returns the height in which a card shows all that it holds. It has room for a note, which comes and goes.
pub(crate) fn card_height(card: &Card) -> f32 {
    if card.is_phone { phone::HEIGHT } else { Parts::of(card, true).height() }
}

/// The parts of a card that are drawn.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Parts {
    has_picture: bool,
    has_headline: bool,
    has_note: bool,
    lines: usize,
}

impl Parts {
    fn of(card: &Card, has_note: bool) -> Parts {
        Parts {
            has_picture: card.picture.is_some(),
            has_headline: !card.headline.is_empty(),
            has_note,
            lines: card.lines.len().min(MAX_LINES),
        }
    }

    fn height(self) -> f32 {
        let optional = [(self.has_picture, PICTURE), (self.has_headline, HEADLINE), (self.has_note, NOTE)];
        let present: f32 = optional.iter().filter(|(is_present, _)| *is_present).map(|(_, height)| height).sum();
        TITLE + present + self.lines as f32 * LINE + PADDING
    }

    /// Drops parts until the rest fits into a height: the picture, a note that reports no trouble, and then lines.
    fn within(mut self, height: f32, is_note_urgent: bool) -> Parts {
        let fits = |parts: Parts| parts.height() * MIN_SCALE <= height + 2.0;
        if !fits(self) {
            self.has_picture = false;
        }
        if !fits(self) && !is_note_urgent && (self.lines > 0 || self.has_headline) {
            self.has_note = false;
        }
        while !fits(self) && self.lines > 1 {
            self.lines -= 1;
        }
        // The outline of the card still shows the fault.
        if !fits(self) && self.lines > 0 {
            self.has_note = false;
        }
        if !fits(self) && self.has_headline {
            self.lines = 0;
        }
        self
    }
}

/// Writes a text in the largest font up to its own in which it fits.
fn fit_text(painter: &mut PanelPainter, at: Point, anchor: Anchor, font: Font, width: f32, text: &str) -> bool {
    let size = (font.size * width / font.width(text).max(1.0)).min(font.size).max(MIN_TEXT_SIZE);
    painter.text(at, anchor, Font { size: (size * 2.0).floor() / 2.0, ..font }, width, text)
}

/// Takes a row from the top of an area.
fn take_row(rest: &mut Rect, height: f32) -> Rect {
    let row = Rect { height, ..*rest };
    rest.y += height;
    rest.height -= height;
    row
}

/// Returns what a card says about its node's state. A fault comes before the card's own note.
fn note_of<'a>(frame: &'a CardFrame, card: &'a Card) -> (&'a str, ColorRole) {
    match &frame.status {
        Some((status, color)) if *color == ColorRole::WarnText || card.note.is_empty() => (status, *color),
        _ => (&card.note, ColorRole::text_for_hue(card.hue)),
    }
}

/// What the cards of one frame have in common.
pub(crate) struct CardContext<'a> {
    pub cards: &'a [Card],
    /// Returns the line of a card that shows the followed message. It is outlined, and does not scroll away.
    pub followed: &'a dyn Fn(&Card) -> Option<usize>,
    /// The seconds of playback, or `None` if nothing moves.
    pub clock: Option<f64>,
    /// A lesson's text may name the colors of what a dead node holds.
    pub grays_dead_nodes: bool,
}

/// Fills the frames in `list`.
pub(crate) fn draw_cards(context: &CardContext, list: &mut DisplayList) {
    let mut moving: Vec<PlacedChip> = Vec::new();
    for frame in &mut list.cards {
        let empty = Card::new(frame.node);
        let card = context.cards.iter().find(|card| card.node == frame.node).unwrap_or(&empty);
        let area = Rect::centered_at(frame.at, 2.0 * frame.half_size.x, 2.0 * frame.half_size.y);
        let first_item = list.live.items.len();
        let hits = &mut Vec::new();
        let painter = &mut PanelPainter::new(&mut list.live, hits, area.inset(-4.0, 0.0), None);
        let shown = if card.is_phone {
            phone::draw(painter, area, &frame.title, note_of(frame, card), &card.lines, (context.followed)(card))
        } else {
            draw_card(painter, area, frame, card, &mut moving)
        };
        if frame.is_down && context.grays_dead_nodes {
            list.live.gray_from(first_item);
        }
        frame.lines = (shown, card.lines.len());
    }
    moves::draw(&moving, context.clock, list);
}

/// Returns the number of lines that it has room for.
fn draw_card(
    painter: &mut PanelPainter,
    area: Rect,
    frame: &CardFrame,
    card: &Card,
    moving: &mut Vec<PlacedChip>,
) -> usize {
    let (note, note_color) = note_of(frame, card);
    let parts = Parts::of(card, !note.is_empty()).within(area.height, note_color == ColorRole::WarnText);
    let max_scale = if area.width >= ROOMY_WIDTH { MAX_SCALE } else { 1.0 };
    let scale = (area.height / parts.height()).clamp(MIN_SCALE, max_scale);
    let scaled = |size: f32| Font::PLAIN.size((size * scale.sqrt()).round().max(MIN_TEXT_SIZE));
    let font = |size: f32, weight, color| Font { weight, color, ..scaled(size) };
    let mut rest = area.inset(if area.width < 120.0 { 4.0 } else { 8.0 }, PADDING * 0.5 * scale);
    let spare = (area.height - parts.height() * scale).max(0.0);

    let title = take_row(&mut rest, TITLE * scale);
    let title_font = font(13.0, 600, ColorRole::Text);
    fit_text(painter, title.center(), Anchor::Middle, title_font, title.width, &frame.title);
    if let Some(picture) = card.picture {
        let height = spare + if parts.has_picture { PICTURE * scale } else { 0.0 };
        if height >= MIN_PICTURE {
            draw_picture(painter, picture, take_row(&mut rest, height), frame);
        } else if title_font.width(&frame.title) + 2.0 * title.height <= title.width {
            draw_picture(painter, picture, title.slice_x(title.x, title.x + title.height), frame);
        }
    } else if card.lines.is_empty() {
        take_row(&mut rest, spare * 0.5);
    }
    if parts.has_headline {
        let row = take_row(&mut rest, HEADLINE * scale);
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
    if parts.has_note {
        let at = Point::new(rest.center().x, rest.bottom() - NOTE * 0.5 * scale);
        fit_text(painter, at, Anchor::Middle, font(12.5, 600, note_color), rest.width, note);
    }
    for line in &card.lines[..parts.lines] {
        let row = take_row(&mut rest, LINE * scale).inset(0.0, 1.5 * scale);
        let mut chips = lines::draw(painter, row, font(12.5, 400, ColorRole::Text), line, frame.node);
        if card.has_moving_chips {
            moving.append(&mut chips);
        }
        for chip in &chips {
            chip.draw(painter, chip.area);
        }
    }
    if parts.lines < card.lines.len() {
        let at = Point::new(area.right() - 5.0, area.bottom() - 7.0);
        painter.text(at, Anchor::End, font(12.5, 600, ColorRole::Muted), f32::MAX, "…");
    }
    parts.lines
}

fn draw_picture(painter: &mut PanelPainter, picture: Picture, area: Rect, frame: &CardFrame) {
    let side = area.height.min(area.width) * picture.size.clamp(0.0, 1.0);
    let color = if frame.is_down { ColorRole::Line } else { frame.color };
    let pen = Pen::new(color, (side / 22.0).clamp(1.25, 2.75));
    picture.icon.draw_turned(painter.layer, area.center(), side, picture.turn, pen);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_low_card_drops_its_lines_last() {
        let all = Parts { has_picture: true, has_headline: false, has_note: true, lines: 3 };
        let no_picture = Parts { has_picture: false, ..all };
        for (height, is_note_urgent, expected) in [
            (140.0, false, all),
            (90.0, false, no_picture),
            (72.0, false, Parts { has_note: false, ..no_picture }),
            (72.0, true, Parts { lines: 2, ..no_picture }),
            (44.0, true, Parts { has_note: false, lines: 1, ..no_picture }),
        ] {
            assert_eq!(all.within(height, is_note_urgent), expected, "{height} px");
        }
    }
}
