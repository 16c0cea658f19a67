//! The diagram, a widget in which position has a meaning.

use crate::model::state::{Chip, Diagram, Fill, Marker, Shape};
use crate::scene::{Anchor, ColorRole, Dash, Font, Pen, Point};
use crate::sim::CompactSort;

use super::painter::{PanelPainter, Rect, chip_style};

const CHIP_HEIGHT: f32 = 18.0;
const LOW_CHIP_HEIGHT: f32 = 14.0;
/// A lower diagram is stretched beyond its aspect ratio, so that its chips have room side by side.
const STRETCH_HEIGHT: f32 = 150.0;
/// The room for a caption below its chip.
const CAPTION_HEIGHT: f32 = 14.0;
/// The width of a column of callouts, and the number of chips from which a low figure has them.
const CALLOUT_WIDTH: f32 = 104.0;
const MIN_CALLOUTS: usize = 4;

/// Where a diagram is drawn.
struct DiagramFrame {
    /// The box of the diagram's coordinates from 0 to 1.
    unit: Rect,
    chip_height: f32,
    /// Whether the chips stand in two columns beside the figure, instead of on it.
    has_callouts: bool,
}

impl DiagramFrame {
    fn new(diagram: &Diagram, area: Rect) -> DiagramFrame {
        let is_low = area.height < STRETCH_HEIGHT;
        let chip_height = if is_low { LOW_CHIP_HEIGHT } else { CHIP_HEIGHT };
        let inner = area.inset(20.0, chip_height * 0.5 + 2.0);
        let fit = |area: Rect, widest: f32| {
            let aspect = (area.width / area.height.max(1.0)).clamp(diagram.aspect.0, widest);
            let width = area.width.min(area.height * aspect);
            Rect::centered_at(area.center(), width, width / aspect)
        };
        let frame = |unit, has_callouts| DiagramFrame { unit, chip_height, has_callouts };
        if !is_low || diagram.aspect.0 >= diagram.aspect.1 {
            return frame(fit(inner, diagram.aspect.1), false);
        }
        if diagram.shapes.iter().all(|shape| matches!(shape, Shape::Line { .. })) {
            return frame(stretch_graph(diagram, inner), false);
        }
        let figure = fit(area.inset(0.0, 3.0), diagram.aspect.1);
        let chips = diagram.markers.iter().filter(|marker| !marker.chip.text.is_empty()).count();
        let capacity = 2 * (area.height / (chip_height + 1.0)) as usize;
        let has_callouts =
            (MIN_CALLOUTS..=capacity).contains(&chips) && figure.width + 2.0 * CALLOUT_WIDTH <= area.width;
        frame(if has_callouts { figure } else { fit(inner, diagram.aspect.1.max(4.5)) }, has_callouts)
    }

    fn at(&self, (x, y): &(f32, f32)) -> Point {
        self.unit.at((x.clamp(-0.03, 1.03), y.clamp(-0.03, 1.03)))
    }
}

/// Returns the unit box with which a graph of markers and lines fills `area`, from its first row to its last.
fn stretch_graph(diagram: &Diagram, area: Rect) -> Rect {
    let points = diagram.shapes.iter().flat_map(|(Shape::Line { points, .. } | Shape::Area { points, .. })| points);
    let rows = points.chain(diagram.markers.iter().map(|marker| &marker.at)).map(|at| at.1.clamp(0.0, 1.0));
    // A graph with a single row stays in the middle.
    let (top, bottom) = rows.fold((0.25f32, 0.75f32), |(top, bottom), y| (top.min(y), bottom.max(y)));
    let has_captions = diagram.markers.iter().all(|marker| !marker.caption.is_empty());
    let height = (area.height - if has_captions { CAPTION_HEIGHT } else { 0.0 }).max(0.0) / (bottom - top);
    Rect { y: area.y - top * height, height, ..area }
}

pub(super) fn draw_diagram(painter: &mut PanelPainter, diagram: &Diagram, area: Rect) {
    let frame = DiagramFrame::new(diagram, area);
    let at = |position: &(f32, f32)| frame.at(position);
    for shape in &diagram.shapes {
        match shape {
            Shape::Line { points, hue, width, dashed } => {
                let pen =
                    Pen::new(ColorRole::from_hue(*hue), *width).dash(if *dashed { Dash::Dashed } else { Dash::Solid });
                painter.layer.polyline(points.iter().map(at), pen);
            }
            Shape::Area { points, hue, fill } => {
                let (color, pen) = chip_style(&Chip::new("", *hue, *fill));
                painter.layer.polygon(points.iter().map(at), (*fill != Fill::Dashed).then_some(color), pen);
            }
        }
    }
    // Dots lie under the chips, and all chips are placed before any caption.
    let mut boxes: Vec<Rect> =
        diagram.markers.iter().map(|marker| Rect::centered_at(at(&marker.at), 9.0, 9.0)).collect();
    for (marker, dot) in diagram.markers.iter().zip(&boxes).filter(|(marker, _)| marker.chip.text.is_empty()) {
        let in_row = diagram.markers.iter().filter(|other| other.at.1 == marker.at.1).count();
        painter.dot(dot.center(), (0.45 * frame.unit.width / in_row as f32).clamp(2.0, 4.0), &marker.chip);
    }
    let mut chips: Vec<_> =
        diagram.markers.iter().zip(&mut boxes).filter(|(marker, _)| !marker.chip.text.is_empty()).collect();
    if frame.has_callouts {
        draw_callouts(painter, &mut chips, &frame, area);
    } else {
        let first_chip = painter.layer.items.len();
        for (marker, bounds) in &mut chips {
            draw_chip(painter, &marker.chip, bounds, frame.chip_height, area, first_chip);
        }
    }
    for (marker, bounds) in diagram.markers.iter().zip(&boxes) {
        painter.add_hit_area(bounds.inset(-2.5, -2.5), marker.node);
        let sides = [
            (Point::new(bounds.center().x, bounds.bottom() + 8.0), Anchor::Middle),
            (Point::new(bounds.center().x, bounds.y - 8.0), Anchor::Middle),
            (Point::new(bounds.right() + 4.0, bounds.center().y), Anchor::Start),
            (Point::new(bounds.x - 4.0, bounds.center().y), Anchor::End),
        ];
        let _ = sides.into_iter().any(|(at, anchor)| painter.text(at, anchor, Font::CAPTION, 150.0, &marker.caption));
    }
}

/// Draws a chip over the center of `bounds`, which becomes its box. It shifts sideways or takes its short form if it
/// has no room, and is a dot as the last resort.
fn draw_chip(painter: &mut PanelPainter, chip: &Chip, bounds: &mut Rect, height: f32, area: Rect, first_chip: usize) {
    let center = bounds.center();
    let fitted = |text: &str, shift: f32| {
        let width = (Font::PLAIN.width(text) + 8.0).clamp(CHIP_HEIGHT, area.width.max(CHIP_HEIGHT));
        let x = (center.x + shift * width).min(area.right() - width * 0.5).max(area.x + width * 0.5);
        Rect::centered_at(Point::new(x, center.y), width, height)
    };
    let texts = [&chip.text, &chip.short_text].into_iter().filter(|text| !text.is_empty());
    let mut candidates = texts.flat_map(|text| [0.0, 0.2, -0.2, 0.4, -0.4].map(|shift| fitted(text, shift)));
    match candidates.find(|area| painter.is_free(*area)) {
        Some(area) => {
            painter.chip(area, chip, false);
            painter.reserve(area);
            *bounds = area;
        }
        None => {
            painter.dot(center, 4.5, chip);
            // Like the other dots, it lies under the chips.
            painter.layer.items[first_chip..].rotate_right(1);
        }
    }
}

/// Draws the chips in a column on each side of the figure, each with a line to a dot at its position.
fn draw_callouts(painter: &mut PanelPainter, chips: &mut [(&Marker, &mut Rect)], frame: &DiagramFrame, area: Rect) {
    const GAP: f32 = 8.0;
    chips.compact_sort_by(|(a, _), (b, _)| a.at.0.total_cmp(&b.at.0));
    let (left, right) = chips.split_at_mut(chips.len().div_ceil(2));
    let room = frame.unit.x - GAP - area.x;
    for (column, edge, outward) in [(left, frame.unit.x - GAP, -1.0), (right, frame.unit.right() + GAP, 1.0)] {
        column.compact_sort_by(|(a, _), (b, _)| a.at.1.total_cmp(&b.at.1));
        let pitch = area.height / column.len() as f32;
        for (row, (Marker { chip, .. }, bounds)) in column.iter_mut().enumerate() {
            let end = Point::new(edge, area.y + (row as f32 + 0.5) * pitch);
            painter.layer.line(bounds.center(), end, Pen::new(ColorRole::Line, 0.75));
            painter.dot(bounds.center(), 3.0, chip);
            let width = (Font::PLAIN.width(&chip.text) + 8.0).min(room);
            **bounds = Rect::centered_at(end.offset(outward, 0.0, width * 0.5), width, frame.chip_height);
            painter.chip(**bounds, chip, false);
            painter.reserve(**bounds);
        }
    }
}
