//! Sets text and tables in an image, from top to bottom. Lengths are in pixels.

use crate::scene::{Anchor, ColorRole, DisplayList, Layer, Pen, Point, Text, bold_factor, shorten, text_width};
use crate::views::Rect;

use super::table::Table;

/// The height of a line, and the position of its baseline, relative to the font size.
const LINE_HEIGHT: f32 = 1.5;
const BASELINE: f32 = 1.1;
const COLUMN_GAP: f32 = 14.0;
const CELL_PADDING: f32 = 3.0;
/// The share of a table's width that a column can take, except for the one that gets the rest.
const MAX_COLUMN_SHARE: f32 = 0.3;
/// The least share of a column of values, so that the numbers stand apart.
const MIN_VALUE_SHARE: f32 = 0.16;

#[derive(Clone, Copy)]
pub struct Font {
    pub size: f32,
    weight: u16,
    color: ColorRole,
    anchor: Anchor,
}

impl Font {
    pub const BODY: Font = Font { size: 14.0, weight: 400, color: ColorRole::Text, anchor: Anchor::Start };
    pub const SMALL: Font = Font::BODY.size(12.0);
    pub const NOTE: Font = Font::SMALL.color(ColorRole::Muted);

    pub const fn size(self, size: f32) -> Font {
        Font { size, ..self }
    }

    pub const fn bold(self) -> Font {
        Font { weight: 600, ..self }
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

    /// Writes one line whose top is at `y`.
    pub fn write(self, layer: &mut Layer, x: f32, y: f32, text: String) {
        let Font { size, weight, color: ink, anchor } = self;
        let at = Point::new(x, y + size * BASELINE);
        layer.texts.push(Text { at, text, size, weight, ink, alpha: u8::MAX, anchor, halo: false });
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
        lines.extend((!line.is_empty()).then_some(line));
        lines
    }
}

/// A column of an image that is being filled.
pub struct Sheet<'a> {
    pub list: &'a mut DisplayList,
    /// The space that is left.
    pub area: Rect,
}

impl Sheet<'_> {
    /// Reserves space at the top, and returns it.
    pub fn take(&mut self, height: f32) -> Rect {
        let taken = Rect { height, ..self.area };
        self.area.y += height;
        self.area.height -= height;
        taken
    }

    pub fn paragraph(&mut self, text: &str, font: Font, indent: f32) {
        for line in font.wrap(text, self.area.width - indent) {
            let area = self.take(font.line_height());
            font.write(&mut self.list.over, area.x + indent, area.y, line);
        }
    }

    pub fn bullet(&mut self, text: &str, font: Font) {
        font.write(&mut self.list.over, self.area.x, self.area.y, "•".to_owned());
        self.paragraph(text, font, font.size);
    }

    pub fn rule(&mut self) {
        let Rect { x, y, width, .. } = self.area;
        self.list.over.line(Point::new(x, y), Point::new(x + width, y), Pen::new(ColorRole::Faint, 1.0));
    }

    /// Sets as many rows as fit.
    pub fn table(&mut self, table: &Table, font: Font) {
        let widths = column_widths(table, font, self.area.width);
        let header_font = font.bold().color(ColorRole::Muted);
        let mark = |is_better| font.bold().color(if is_better { ColorRole::Good } else { ColorRole::WarnText });
        let rows = table.rows.iter().map(|row| (&row.cells, font, row.is_better.map_or(font, mark)));
        for (cells, font, last_font) in [(&table.header, header_font, header_font)].into_iter().chain(rows) {
            let cells: Vec<_> = cells.iter().zip(&widths).map(|(cell, width)| font.wrap(cell, *width)).collect();
            let line_count = cells.iter().map(Vec::len).max().unwrap_or(1);
            let height = line_count as f32 * font.line_height() + 2.0 * CELL_PADDING;
            if height > self.area.height {
                return;
            }
            let Rect { x: mut left, y: top, .. } = self.take(height);
            for (column, lines) in cells.into_iter().enumerate() {
                let font = if column + 1 == widths.len() { last_font } else { font };
                let is_value = table.is_numeric && column > 0;
                let (font, x) = if is_value { (font.anchor(Anchor::End), left + widths[column]) } else { (font, left) };
                for (index, line) in lines.into_iter().enumerate() {
                    font.write(&mut self.list.over, x, top + CELL_PADDING + index as f32 * font.line_height(), line);
                }
                left += widths[column] + COLUMN_GAP;
            }
            self.rule();
        }
    }
}

fn column_widths(table: &Table, font: Font, table_width: f32) -> Vec<f32> {
    let count = table.header.len();
    let available = (table_width - (count - 1) as f32 * COLUMN_GAP).max(0.0);
    let min = if table.is_numeric { available * MIN_VALUE_SHARE } else { 0.0 };
    let needed = |column: usize| {
        let cells = table.rows.iter().map(|row| &row.cells).chain([&table.header]);
        cells.map(|cells| font.bold().width(&cells[column])).fold(min, f32::max).min(available * MAX_COLUMN_SHARE)
    };
    let mut widths: Vec<f32> = (0..count).map(needed).collect();
    let rest = available - widths.iter().sum::<f32>();
    widths[if table.is_numeric { 0 } else { count - 1 }] += rest;
    widths
}
