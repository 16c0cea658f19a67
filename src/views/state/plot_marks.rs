//! What a lesson step points out on a plot: its numbered events, its reference lines and its peak.

use crate::model::state::{Plot, PlotMarks};
use crate::scene::{Anchor, ColorRole, Dash, Font, Pen, Point};

use super::painter::{PanelPainter, Rect};
use super::temporal::PlotFrame;

const FONT: Font = Font { weight: 600, color: ColorRole::Text, ..Font::CAPTION };
/// On a lower plot, an event's number would hide the data.
const MIN_HEIGHT_WITH_NUMBER: f32 = 44.0;
/// The distance from a label's middle to its line or point, in pixels.
const GAP: f32 = 10.0;

pub(super) fn draw(painter: &mut PanelPainter, plot: &Plot, marks: &PlotMarks, frame: &PlotFrame) {
    let data: Vec<Point> = plot.series.iter().flat_map(|series| &series.points).map(|at| frame.point(*at)).collect();
    if let Some((at, value)) = marks.peak {
        let point = frame.point((at, value));
        painter.layer.circle(point, 5.5, None, Some(Pen::new(ColorRole::Text, 1.75)));
        let text = tr!("peak {}", plot.format(value));
        let reach = GAP + FONT.width(&text) * 0.5;
        let places = [(reach, 0.0), (-reach, 0.0), (reach, GAP), (-reach, GAP), (0.0, -1.5 * GAP)];
        place_label(painter, &text, &places.map(|(dx, dy)| point.offset(dx, dy, 1.0)), &data);
    }
    for (value, label) in &marks.lines {
        let left = frame.point((plot.from, *value));
        let right = frame.point((plot.to, *value));
        painter.layer.line(left, right, Pen::new(ColorRole::Text, 1.25).dash(Dash::Dashed));
        let text = tr!("{label}: {}", plot.format(*value));
        let inset = FONT.width(&text) * 0.5 + 4.0;
        // A label stays on the side of its line that faces away from the others.
        let mut sides = Vec::new();
        if marks.lines.iter().all(|(other, _)| other <= value) {
            sides.push(-GAP);
        }
        if marks.lines.len() == 1 || sides.is_empty() {
            sides.push(GAP);
        }
        let mut places = Vec::new();
        for x in [left.x + inset, right.x - inset, left.x.midpoint(right.x)] {
            places.extend(sides.iter().map(|dy| Point::new(x, left.y + dy)));
        }
        place_label(painter, &text, &places, &data);
    }
    // The canvas shows the last event.
    if let Some((at, is_fault)) = marks.events.last().filter(|(at, _)| (plot.from..=plot.to).contains(at)) {
        let x = frame.point((*at, 0.0)).x;
        let ends = [frame.area.y, frame.area.bottom()].map(|y| Point::new(x, y));
        let color = if *is_fault { ColorRole::Warn } else { ColorRole::Focus };
        painter.layer.line(ends[0], ends[1], Pen::new(color, 1.25).alpha(150));
        if frame.area.height >= MIN_HEIGHT_WITH_NUMBER {
            let text = tr!("event {}", marks.events.len());
            let reach = FONT.width(&text) * 0.5 + 4.0;
            let aside = if x - 2.0 * reach < frame.area.x { reach } else { -reach };
            let places = [0.2, 0.5, 0.8].map(|share| ends[0].mix(ends[1], share).offset(aside, 0.0, 1.0));
            place_label(painter, &text, &places, &data);
        }
    }
}

/// Returns the first of the free places that covers the fewest points.
fn emptiest(painter: &PanelPainter, places: &[Rect], data: &[Point]) -> Option<Rect> {
    let covered = |place: &Rect| {
        let near = place.inset(-3.0, -3.0);
        data.iter()
            .filter(|at| (near.x..near.right()).contains(&at.x) && (near.y..near.bottom()).contains(&at.y))
            .count()
    };
    places.iter().copied().filter(|place| painter.is_free(*place)).min_by_key(covered)
}

fn place_label(painter: &mut PanelPainter, text: &str, centers: &[Point], data: &[Point]) {
    let places: Vec<Rect> =
        centers.iter().map(|at| Rect::centered_at(*at, FONT.width(text), FONT.size + 1.0)).collect();
    if let Some(place) = emptiest(painter, &places, data) {
        painter.text(place.center(), Anchor::Middle, FONT, f32::MAX, text);
    }
}
