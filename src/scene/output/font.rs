//! The style of a text.

use super::geometry::Point;
use super::layer::{Anchor, Layer, MIN_TEXT_SIZE, Text};
use super::text::{bold_factor, shorten, text_width};
use super::theme::ColorRole;

/// The height of a line, and the position of its baseline, relative to the font size.
const LINE_HEIGHT: f32 = 1.5;
const BASELINE: f32 = 1.1;

#[derive(Clone, Copy)]
pub(crate) struct Font {
    pub size: f32,
    pub weight: u16,
    pub color: ColorRole,
    pub anchor: Anchor,
    pub halo: bool,
}

impl Font {
    pub const PLAIN: Font =
        Font { size: MIN_TEXT_SIZE, weight: 400, color: ColorRole::Text, anchor: Anchor::Start, halo: false };
    pub const TITLE: Font = Font::PLAIN.size(13.0).bold();
    /// For the prose of a report.
    pub const BODY: Font = Font::PLAIN.size(14.0);
    pub const NOTE: Font = Font::PLAIN.color(ColorRole::Muted);
    /// For text on top of lines.
    pub const CAPTION: Font = Font { halo: true, ..Font::NOTE };

    pub const fn size(self, size: f32) -> Font {
        Font { size, ..self }
    }

    pub const fn bold(self) -> Font {
        self.bold_if(true)
    }

    pub const fn bold_if(self, is_bold: bool) -> Font {
        Font { weight: if is_bold { 600 } else { 400 }, ..self }
    }

    pub const fn color(self, color: ColorRole) -> Font {
        Font { color, ..self }
    }

    pub const fn anchor(self, anchor: Anchor) -> Font {
        Font { anchor, ..self }
    }

    pub const fn line_height(self) -> f32 {
        self.size * LINE_HEIGHT
    }

    pub fn width(self, text: &str) -> f32 {
        text_width(text, self.size * bold_factor(self.weight))
    }

    pub fn shorten(self, text: &str, width: f32) -> String {
        shorten(text, self.size * bold_factor(self.weight), width)
    }

    /// Returns a text whose baseline goes through `at`.
    pub fn text(self, at: Point, text: String) -> Text {
        let Font { size, weight, color: ink, anchor, halo } = self;
        Text { at, text, size, weight, ink, alpha: u8::MAX, anchor, halo }
    }

    /// Writes one line whose baseline is at `y`.
    pub fn write(self, layer: &mut Layer, x: f32, y: f32, text: &str) {
        layer.texts.push(self.text(Point::new(x, y), text.to_owned()));
    }

    /// Writes one line whose top is at `y`.
    pub fn write_below(self, layer: &mut Layer, x: f32, y: f32, text: &str) {
        self.write(layer, x, y + self.size * BASELINE, text);
    }

    /// Breaks a text into lines at spaces, or anywhere in a line without one.
    pub fn wrap(self, text: &str, width: f32) -> Vec<String> {
        let mut lines = Vec::new();
        let mut line = String::new();
        for ch in text.chars() {
            let end = line.len();
            line.push(if ch.is_control() { ' ' } else { ch });
            if end > 0 && self.width(&line) > width {
                let rest = line.split_off(line.rfind(' ').map_or(end, |space| space + 1));
                lines.push(std::mem::replace(&mut line, rest));
            }
        }
        if !line.is_empty() {
            lines.push(line);
        }
        lines
    }
}
