//! The strip below the nodes: the latest captions, the values of a result, or where a request's time went.

use super::context::Scene;
use super::evidence::draw_number;
use super::geometry::Point;
use super::layer::{Anchor, Layer, Text};
use super::text::{bold_factor, shorten, text_width};
use super::theme::ColorRole;

const MARGIN: f32 = 8.0;
/// The height of a line, and on a small canvas.
const LINE: f32 = 21.0;
const COMPACT_LINE: f32 = 15.0;
/// The font size, relative to the height of a line, and the size to which a long text may shrink.
const FONT_SHARE: f32 = 0.7;
const MIN_SIZE: f32 = 9.5;
/// [`text_width`] allows for the widest font. A row is centered for a typical one.
const TYPICAL_WIDTH: f32 = 0.92;

/// Returns the height of a footer with room for two captions, and perhaps for the parts of a request.
pub(crate) fn footer_height((width, height): (f32, f32), has_path: bool) -> f32 {
    let line = if width < 480.0 || height < 300.0 { COMPACT_LINE } else { LINE };
    line * if has_path { 4.0 } else { 2.0 } + MARGIN * 0.5
}

fn text(at: Point, text: impl Into<String>, size: f32, color: ColorRole) -> Text {
    Text { size, anchor: Anchor::Start, ..Text::label(Point::new(at.x, at.y + size * 0.35), text, color) }
}

/// Returns the captions as they are drawn.
pub(super) fn draw(scene: &Scene, layer: &mut Layer) -> Vec<String> {
    let mut drawn = Vec::new();
    let (footer, view) = (&scene.narration.footer, scene.view);
    if footer.height == 0.0 {
        return drawn;
    }
    let rows = if footer.totals.is_empty() { 2.0 } else { 4.0 };
    let line = (footer.height - MARGIN * 0.5) / rows;
    let top = view.height - view.insets.bottom;
    let row = |index: usize| top + line * (index as f32 + 0.5);
    let (size, width) = (line * FONT_SHARE, view.width - 2.0 * MARGIN);
    if footer.readouts.is_empty() {
        for (index, (number, caption, is_fault)) in footer.captions.iter().enumerate() {
            let is_latest = index + 1 == footer.captions.len();
            let indent = number.map_or(0.0, |_| line + 2.0);
            let size = size.min((width - indent) / text_width(caption, TYPICAL_WIDTH)).max(MIN_SIZE);
            let caption = shorten(caption, size * TYPICAL_WIDTH, width - indent + 1.0);
            let left = (view.width - indent - text_width(&caption, size * TYPICAL_WIDTH)) * 0.5;
            let y = row(index + 2 - footer.captions.len());
            number.iter().for_each(|number| {
                draw_number(layer, Point::new(left + line * 0.45, y), line * 0.42, *number, *is_fault)
            });
            let color = match (is_latest, is_fault) {
                (false, _) => ColorRole::Muted,
                (true, true) => ColorRole::WarnText,
                (true, false) => ColorRole::Text,
            };
            layer.texts.push(text(Point::new(left + indent, y), &caption, size, color));
            drawn.push(caption);
        }
    } else {
        draw_readouts(layer, &footer.readouts, view.width, [row(0), row(1)], size);
    }
    if !footer.totals.is_empty() {
        draw_path(scene, layer, [row(2), row(3)], size * 0.85);
    }
    drawn
}

/// Draws labeled values in one row or two, in the largest font in which they fit.
fn draw_readouts(layer: &mut Layer, readouts: &[(String, String)], canvas_width: f32, rows: [f32; 2], size: f32) {
    /// The size of a value relative to its label's, and the space after each, in units of the label's size.
    const VALUE_SIZE: f32 = 1.2;
    const GAPS: (f32, f32) = (0.45, 1.5);
    let widths = |(label, value): &(String, String)| {
        (text_width(label, TYPICAL_WIDTH) + GAPS.0, text_width(value, VALUE_SIZE * bold_factor(600) * TYPICAL_WIDTH))
    };
    let row_width =
        |row: &[(String, String)]| row.iter().map(widths).map(|(a, b)| a + b + GAPS.1).sum::<f32>() - GAPS.1;
    let room = canvas_width - 2.0 * MARGIN;
    let is_one_row = row_width(readouts) * size <= room;
    let parts: Vec<_> = readouts.chunks(if is_one_row { readouts.len() } else { readouts.len().div_ceil(2) }).collect();
    let size = parts.iter().map(|row| room / row_width(row)).fold(size, f32::min).max(MIN_SIZE);
    for (index, row) in parts.iter().enumerate() {
        let y = if parts.len() == 1 { rows[0].midpoint(rows[1]) } else { rows[index] };
        let mut x = ((canvas_width - row_width(row) * size) * 0.5).max(MARGIN);
        for readout in *row {
            let (label_width, value_width) = widths(readout);
            let value_x = x + label_width * size;
            if value_x + value_width * size > canvas_width {
                break;
            }
            let label = text(Point::new(value_x - GAPS.0 * size, y), &readout.0, size, ColorRole::Muted);
            let value = text(Point::new(value_x, y), &readout.1, size * VALUE_SIZE, ColorRole::Text);
            layer.texts.extend([Text { anchor: Anchor::End, ..label }, Text { weight: 600, ..value }]);
            x = value_x + (value_width + GAPS.1) * size;
        }
    }
}

/// Draws a request's time as a bar that fills as it plays, with the total of each kind below it.
fn draw_path(scene: &Scene, layer: &mut Layer, [bar_y, legend_y]: [f32; 2], size: f32) {
    const MAX_WIDTH: f32 = 560.0;
    const SWATCH: f32 = 9.0;
    let (footer, canvas_width) = (&scene.narration.footer, scene.view.width);
    let width = (canvas_width - 2.0 * MARGIN).min(MAX_WIDTH);
    let mut at = Point::new((canvas_width - width) * 0.5, bar_y - size * 0.5);
    layer.rect(at, (width, size), 2.0, Some(ColorRole::Faint), None);
    for (share, color) in &footer.path {
        layer.rect(at, ((share * width - 1.0).max(1.0), size), 0.0, Some(*color), None);
        at.x += share * width;
    }
    let letters: f32 = footer.totals.iter().map(|(total, _)| text_width(total, 1.0)).sum();
    let swatches = footer.totals.len() as f32 * (SWATCH + 12.0);
    let size = size.min((canvas_width - 2.0 * MARGIN - swatches) / letters);
    let mut x = (canvas_width - letters * size - swatches) * 0.5 + 4.0;
    for (total, color) in &footer.totals {
        layer.rect(Point::new(x, legend_y - SWATCH * 0.5), (SWATCH, SWATCH), 2.0, Some(*color), None);
        layer.texts.push(text(Point::new(x + SWATCH + 3.0, legend_y), total, size, ColorRole::Text));
        x += SWATCH + 12.0 + text_width(total, size);
    }
}
