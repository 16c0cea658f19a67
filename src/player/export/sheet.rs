//! Sets text and tables in an image, from top to bottom. Lengths are in pixels.

use crate::scene::{Anchor, ColorRole, DisplayList, Font, Pen, Point};
use crate::views::Rect;

use super::table::Table;

const COLUMN_GAP: f32 = 14.0;
const CELL_PADDING: f32 = 3.0;
/// The share of a table's width that a column can take, except for the one that gets the rest.
const MAX_COLUMN_SHARE: f32 = 0.3;
/// The least share of a column of values, so that the numbers stand apart.
const MIN_VALUE_SHARE: f32 = 0.16;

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
            font.write_below(&mut self.list.over, area.x + indent, area.y, &line);
        }
    }

    pub fn bullet(&mut self, text: &str, font: Font) {
        font.write_below(&mut self.list.over, self.area.x, self.area.y, "•");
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
            let Rect { x: mut left, y: top, .. } = self.take(height).inset(0.0, CELL_PADDING);
            for (column, lines) in cells.into_iter().enumerate() {
                let font = if column + 1 == widths.len() { last_font } else { font };
                let is_value = table.is_numeric && column > 0;
                let (font, x) = if is_value { (font.anchor(Anchor::End), left + widths[column]) } else { (font, left) };
                for (index, line) in lines.iter().enumerate() {
                    font.write_below(&mut self.list.over, x, top + index as f32 * font.line_height(), line);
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
