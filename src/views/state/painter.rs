//! The drawing primitives that the widgets share.

use crate::model::state::{Chip, Fill};
use crate::scene::{
    Anchor, ColorRole, Dash, Font, Hit, HitArea, Layer, Pen, Point, Target, TextPlacer, abbreviate, bold_factor,
    text_width,
};
use crate::sim::NodeId;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Rect {
    pub x: f32,
    pub y: f32,
    pub width: f32,
    pub height: f32,
}

impl Rect {
    pub fn from_size((width, height): (f32, f32)) -> Rect {
        Rect { x: 0.0, y: 0.0, width, height }
    }

    pub fn centered_at(center: Point, width: f32, height: f32) -> Rect {
        Rect { x: center.x - width * 0.5, y: center.y - height * 0.5, width, height }
    }

    pub fn right(self) -> f32 {
        self.x + self.width
    }

    pub fn bottom(self) -> f32 {
        self.y + self.height
    }

    /// Returns the point at these fractions of the width and the height.
    pub fn at(self, (x, y): (f32, f32)) -> Point {
        Point::new(self.x + x * self.width, self.y + y * self.height)
    }

    pub fn center(self) -> Point {
        self.at((0.5, 0.5))
    }

    pub fn inset(self, x: f32, y: f32) -> Rect {
        Rect::centered_at(self.center(), (self.width - 2.0 * x).max(0.0), (self.height - 2.0 * y).max(0.0))
    }

    /// Returns the part between two x coordinates.
    pub fn slice_x(self, left: f32, right: f32) -> Rect {
        Rect { x: left, width: (right - left).max(0.0), ..self }
    }
}

/// Shortens a text to a width without cutting a number, which would be read as another number. Large counts are
/// rounded first, and a number that still has no room is left out.
fn fit(text: &str, size: f32, max_width: f32) -> String {
    if text_width(text, size) <= max_width {
        return text.to_owned();
    }
    let text = round_counts(text);
    let short = abbreviate(&text, size, max_width);
    let Some(kept) = short.strip_suffix('…') else { return short };
    let is_numeral = |ch: char| ch.is_ascii_digit() || ch == '.';
    let continues = text
        .strip_prefix(kept)
        .is_some_and(|rest| rest.starts_with(|ch: char| ch.is_ascii_alphanumeric() || ch == '.'));
    if !continues || !kept.ends_with(is_numeral) {
        return short;
    }
    let words = kept.trim_end_matches(is_numeral).trim_end();
    if words.is_empty() { String::new() } else { format!("{words}…") }
}

/// Writes each word that is a count of 5 or more digits in thousands or millions, such as `21k`.
fn round_counts(text: &str) -> String {
    let mut rounded = String::new();
    for word in text.split(' ') {
        match word.parse::<u64>() {
            Ok(count @ 10_000..999_500) => rounded += &format!("{}k", (count + 500) / 1_000),
            Ok(count @ 999_500..1_000_000_000) => rounded += &format!("{}M", (count + 500_000) / 1_000_000),
            _ => rounded += word,
        }
        rounded.push(' ');
    }
    rounded.pop();
    rounded
}

/// One panel's part of a layer. A text that would leave it, or overlap an earlier text, is left out.
pub(in crate::views) struct PanelPainter<'a> {
    pub layer: &'a mut Layer,
    hits: &'a mut Vec<Hit>,
    placer: TextPlacer,
    selected: Option<NodeId>,
}

impl<'a> PanelPainter<'a> {
    pub fn new(layer: &'a mut Layer, hits: &'a mut Vec<Hit>, area: Rect, selected: Option<NodeId>) -> PanelPainter<'a> {
        PanelPainter { layer, hits, placer: TextPlacer::new(area.at((0.0, 0.0)), area.at((1.0, 1.0))), selected }
    }

    /// Writes a text centered vertically on `at`, shortened to `max_width`. Returns whether it was written.
    pub fn text(&mut self, at: Point, anchor: Anchor, font: Font, max_width: f32, text: &str) -> bool {
        let text = fit(text, font.size * bold_factor(font.weight), max_width + 0.01);
        self.placer.place(self.layer, font.anchor(anchor).text(Point::new(at.x, at.y + font.size * 0.34), text))
    }

    pub fn is_selected(&self, node: Option<NodeId>) -> bool {
        node.is_some() && node == self.selected
    }

    pub fn is_free(&self, area: Rect) -> bool {
        self.placer.is_free(area.at((0.0, 0.0)), area.at((1.0, 1.0)))
    }

    /// Keeps later texts out of an area.
    pub fn reserve(&mut self, area: Rect) {
        self.placer.reserve(area.at((0.0, 0.0)), area.at((1.0, 1.0)));
    }

    pub fn rect(&mut self, area: Rect, radius: f32, fill: Option<ColorRole>, pen: Option<Pen>) {
        let radius = radius.min(area.width * 0.5).min(area.height * 0.5).max(0.0);
        self.layer.rect(area.at((0.0, 0.0)), (area.width, area.height), radius, fill, pen);
    }

    pub fn chip(&mut self, area: Rect, chip: &Chip, prefer_short: bool) {
        self.chip_box(area, chip);
        self.chip_text(area, chip, prefer_short);
    }

    pub fn chip_box(&mut self, area: Rect, chip: &Chip) {
        let (fill, pen) = chip_style(chip);
        self.rect(area, (area.height * 0.25).min(4.0), Some(fill), pen);
    }

    /// Writes a chip's text into its box, in the short form if the long one does not fit.
    pub fn chip_text(&mut self, area: Rect, chip: &Chip, prefer_short: bool) -> bool {
        let color = if chip.fill == Fill::Solid { ColorRole::Paper } else { ColorRole::Text };
        let (font, max_width) = (Font::PLAIN.color(color), area.width - 2.0);
        let use_short = !chip.short_text.is_empty() && (prefer_short || font.width(&chip.text) > max_width);
        let text = if use_short { &chip.short_text } else { &chip.text };
        // A number that is cut short would be read as another number.
        let fits = font.width(text) <= max_width || max_width >= 44.0;
        fits && area.height >= 11.0 && self.text(area.center(), Anchor::Middle, font, max_width, text)
    }

    pub fn dot(&mut self, at: Point, radius: f32, chip: &Chip) {
        let (fill, pen) = chip_style(chip);
        self.layer.circle(at, radius, Some(fill), pen.map(|pen| pen.dash(Dash::Solid)));
    }

    /// Makes a click in `area` select the node, and outlines the area if the node is selected.
    pub fn add_hit_area(&mut self, area: Rect, node: Option<NodeId>) {
        let Some(node) = node else { return };
        let radius = (area.height * 0.5).max(4.0);
        let discs = (area.width / radius).max(1.0) as u16;
        self.hits.extend((0..discs).map(|disc| Hit {
            target: Target::Node(node),
            area: HitArea::Disc { at: area.at(((f32::from(disc) + 0.5) / f32::from(discs), 0.5)), radius },
        }));
        if self.selected == Some(node) {
            self.rect(area, 5.0, None, Some(Pen::new(ColorRole::Focus, 1.5)));
        }
    }
}

/// Returns a chip's fill and outline.
pub(super) fn chip_style(chip: &Chip) -> (ColorRole, Option<Pen>) {
    let color = ColorRole::from_hue(chip.hue);
    match chip.fill {
        Fill::Solid => (color, None),
        Fill::Light => (ColorRole::tint_for_hue(chip.hue), Some(Pen::new(color, 1.0))),
        Fill::Dashed => (ColorRole::Paper, Some(Pen::new(color, 1.25).dash(Dash::Dashed))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_rounded_or_left_out_but_never_cut() {
        for (text, forms) in [
            ("21151", &["21151", "21k", ""][..]),
            ("2115100", &["2115100", "2M", ""]),
            ("lag 21151", &["lag 21151", "lag 21k", "lag…", "la…", ""]),
            ("at 12.75", &["at 12.75", "at…", ""]),
        ] {
            for width in 0..80 {
                let fitted = fit(text, 10.0, width as f32);
                assert!(forms.contains(&&*fitted), "{text} in {width} px: {fitted}");
            }
        }
        assert_eq!(fit("21151", 10.0, 25.0), "21k");
    }
}
