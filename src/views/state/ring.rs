//! The hash ring, with its legend at its side.

use crate::model::state::{Chip, Fill, Hue, Ring, point_on_circle};
use crate::scene::{Anchor, ColorRole, Dash, Font, Pen, Point};

use super::header::{Entry, LINE_HEIGHT};
use super::painter::{PanelPainter, Rect, chip_style};

/// The radius of a token with its node's number.
const TOKEN_RADIUS: f32 = 7.5;
/// A smaller ring has its middle text at its side.
const ROOMY_RADIUS: f32 = 76.0;

#[derive(Clone, Copy)]
struct Circle {
    center: Point,
    radius: f32,
}

impl Circle {
    /// Returns the point at a fraction of a turn and a distance outside the circle.
    fn at(self, turn: f32, outward: f32) -> Point {
        let (x, y) = point_on_circle(turn);
        self.center.offset(x, y, self.radius + outward)
    }

    fn arc(self, from: f32, to: f32, outward: f32) -> impl DoubleEndedIterator<Item = Point> {
        let steps = ((to - from) * 72.0) as u16 + 1;
        (0..=steps).map(move |step| self.at(from + (to - from) * f32::from(step) / f32::from(steps), outward))
    }
}

fn is_gap(chip: &Chip) -> bool {
    chip.hue == Hue::Plain && chip.fill == Fill::Dashed
}

pub(super) fn draw_ring(painter: &mut PanelPainter, ring: &Ring, legend: &[Chip], area: Rect) {
    const SIDE_GAP: f32 = 14.0;
    let entries: Vec<Entry> = legend.iter().map(Entry::new).collect();
    let column_width = entries.iter().map(Entry::width).fold(0.0, f32::max);
    let diameter = area.height.min(area.width - column_width - SIDE_GAP).max(48.0);
    let is_roomy = diameter * 0.5 - TOKEN_RADIUS >= ROOMY_RADIUS;
    let left = if is_roomy { area.x + (area.width - diameter - SIDE_GAP - column_width) * 0.5 } else { area.x };
    let center = Point::new(left + diameter * 0.5, area.center().y);
    let circle = Circle { center, radius: diameter * 0.5 - TOKEN_RADIUS };
    let mut side = area.slice_x(left + diameter + SIDE_GAP, area.right());
    for (index, line) in ring.center.iter().enumerate() {
        let font = if index == 0 { Font::PLAIN } else { Font::NOTE };
        if is_roomy {
            let y = center.y + (index as f32 - (ring.center.len() as f32 - 1.0) * 0.5) * 15.0;
            painter.text(Point::new(center.x, y), Anchor::Middle, font, 2.0 * circle.radius - 30.0, line);
        } else {
            painter.text(Point::new(side.x, side.y + 8.0), Anchor::Start, font, side.width, line);
            side = Rect { y: side.y + LINE_HEIGHT + 1.0, height: side.height - LINE_HEIGHT - 1.0, ..side };
        }
    }
    draw_legend(painter, &entries, column_width, side);
    draw_tokens(painter, &ring.tokens, circle);
    let key_radius = if is_roomy { 3.5 } else { 2.5 };
    for (turn, chip) in &ring.keys {
        painter.dot(circle.at(*turn, -TOKEN_RADIUS - 2.0 * key_radius), key_radius, chip);
        painter.text(circle.at(*turn, -27.0), Anchor::Middle, Font::CAPTION.color(ColorRole::Text), 50.0, &chip.text);
    }
}

/// Draws entries in as many columns as they need and fit, and counts those that are left.
fn draw_legend(painter: &mut PanelPainter, entries: &[Entry], column_width: f32, area: Rect) {
    const PITCH: f32 = LINE_HEIGHT + 2.0;
    let columns = ((area.width / column_width.max(1.0)) as usize).max(1);
    let max_rows = ((area.height / PITCH) as usize).max(1);
    let rows = entries.len().div_ceil(entries.len().div_ceil(max_rows).clamp(1, columns)).clamp(1, max_rows);
    let top = area.center().y - (rows as f32 - 1.0) * PITCH * 0.5;
    let at =
        |index: usize| Point::new(area.x + (index / rows) as f32 * column_width, top + (index % rows) as f32 * PITCH);
    let shown = if entries.len() <= rows * columns { entries.len() } else { rows * columns - 1 };
    entries[..shown].iter().enumerate().for_each(|(index, entry)| entry.draw(painter, at(index)));
    let omitted = entries.len() - shown;
    if omitted > 0 {
        painter.text(at(shown), Anchor::Start, Font::NOTE, column_width, &tr!("and {omitted} more"));
    }
}

fn draw_tokens(painter: &mut PanelPainter, tokens: &[(f32, Chip)], circle: Circle) {
    const HALF_WIDTH: f32 = 4.0;
    let Some((last, _)) = tokens.last() else {
        return painter.layer.circle(circle.center, circle.radius, None, Some(Pen::new(ColorRole::Line, 1.0)));
    };
    let mut from = last - 1.0;
    for (to, chip) in tokens {
        if is_gap(chip) {
            painter.layer.polyline(circle.arc(from, *to, 0.0), Pen::new(ColorRole::Line, 1.5).dash(Dash::Dotted));
            let length = (to - from) * std::f32::consts::TAU * circle.radius;
            let text = if Font::CAPTION.width(&chip.text) + 24.0 <= length { &chip.text } else { &chip.short_text };
            painter.text(circle.at((from + to) * 0.5, -9.0), Anchor::Middle, Font::CAPTION, f32::MAX, text);
        } else {
            let (fill, pen) = chip_style(chip);
            let outline = circle.arc(from, *to, HALF_WIDTH).chain(circle.arc(from, *to, -HALF_WIDTH).rev());
            painter.layer.polygon(outline, Some(fill), pen);
        }
        from = *to;
    }
    // A token that is too close to another for its number is a small dot, and lies below the numbered ones.
    let mut numbered: Vec<(Point, &Chip)> = Vec::new();
    let outline = Some(Pen::new(ColorRole::Text, 1.0));
    let marked = |is_solid: bool| {
        let is_marked =
            move |chip: &Chip| !chip.text.is_empty() && !is_gap(chip) && (chip.fill == Fill::Solid) == is_solid;
        tokens.iter().filter(move |(_, chip)| is_marked(chip))
    };
    for (turn, chip) in marked(true).chain(marked(false)) {
        let at = circle.at(*turn, 0.0);
        let is_apart =
            numbered.iter().all(|(other, _)| libm::hypotf(other.x - at.x, other.y - at.y) >= 2.0 * TOKEN_RADIUS);
        if is_apart {
            numbered.push((at, chip));
        } else {
            painter.layer.circle(at, HALF_WIDTH + 0.5, Some(chip_style(chip).0), outline);
        }
    }
    for (at, chip) in numbered {
        painter.layer.circle(at, TOKEN_RADIUS, Some(chip_style(chip).0), outline);
        painter.chip_text(Rect::centered_at(at, 2.0 * TOKEN_RADIUS + 2.0, 2.0 * TOKEN_RADIUS), chip, false);
    }
}
