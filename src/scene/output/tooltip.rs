//! The tooltip box that the canvas and the linked views share.

use super::font::Font;
use super::geometry::{Point, clamp};
use super::layer::{Layer, Pen};
use super::theme::ColorRole;

const MAX_WIDTH: f32 = 320.0;

/// The distance between a tooltip and its anchor.
pub(in crate::scene) const TOOLTIP_GAP: f32 = 20.0;

/// Draws a tooltip above `at`, or below it if there is no room. `width` is the canvas width, and `top_inset` is the
/// height that is obscured at its top edge.
pub fn draw_tooltip(layer: &mut Layer, (width, top_inset): (f32, f32), at: Point, lines: &[&str], color: ColorRole) {
    let font = |line: usize| if line == 0 { Font::PLAIN.size(12.5).bold() } else { Font::NOTE };
    let max_text_width = MAX_WIDTH.min(width - 36.0);
    let lines = lines.iter().filter(|line| !line.is_empty()).enumerate();
    let lines = Vec::from_iter(lines.map(|(index, line)| font(index).shorten(line, max_text_width)));
    let widest = lines.iter().enumerate().map(|(index, line)| font(index).width(line)).fold(40.0, f32::max);
    let canvas_width = width;
    let (width, height) = (widest + 22.0, lines.len() as f32 * 17.0 + 13.0);
    let x = (at.x - width * 0.5).min(canvas_width - width - 6.0).max(6.0);
    let above = at.y - height - TOOLTIP_GAP >= top_inset + 4.0;
    let y = if above { at.y - height - TOOLTIP_GAP } else { at.y + TOOLTIP_GAP };
    let (stem_start, stem_end) = if above { (y + height, at.y - 8.0) } else { (y, at.y + 8.0) };
    let stem_x = clamp(at.x, x + 8.0, x + width - 8.0);
    layer.line(Point::new(stem_x, stem_start), Point::new(at.x, stem_end), Pen::new(color, 1.25));
    layer.rect(Point::new(x, y), (width, height), 7.0, Some(ColorRole::Panel), Some(Pen::new(color, 1.25)));
    for (index, line) in lines.iter().enumerate() {
        font(index).write(layer, x + 11.0, y + 19.0 + index as f32 * 17.0, line);
    }
}
