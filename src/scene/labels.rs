//! The placement of node names around their nodes.

use super::geometry::{BoundingBox, Point};
use super::layer::Anchor;
use super::text::{abbreviate, text_width};

#[derive(Clone, Debug)]
pub struct LabelRequest {
    pub center: Point,
    /// Half the width and height of the node, including its decorations.
    pub half_size: (f32, f32),
    pub text: String,
    /// The width to reserve for the status line.
    pub status_width: f32,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlacedLabel {
    pub request_index: usize,
    /// The anchor point, on the name's baseline.
    pub at: Point,
    pub anchor: Anchor,
    /// The name, truncated if necessary.
    pub text: String,
    /// The width granted to the status line: either the requested width or 0.
    pub status_width: f32,
    /// The bounding box, including the status line.
    pub bounds: BoundingBox,
}

/// The font size of names.
pub const NAME_SIZE: f32 = 12.5;
/// The font size of status lines.
pub const STATUS_SIZE: f32 = 11.0;
/// The distance from a name's baseline to that of its status line.
pub const LINE_HEIGHT: f32 = 14.5;
/// Names in a row are at least twice this far apart.
const LABEL_PADDING: f32 = 3.0;
/// The minimum width of a truncated name.
const MIN_WIDTH: f32 = 44.0;

/// Greedily places each name below, right of, left of or above its node. A name stays inside the canvas, clear of all
/// nodes and other names, and if possible clear of `lines`. Names that fit nowhere are omitted.
pub fn place_labels(requests: &[LabelRequest], lines: &[(Point, Point)], canvas: (f32, f32)) -> Vec<PlacedLabel> {
    let bodies: Vec<BoundingBox> = requests
        .iter()
        .map(|request| BoundingBox {
            min: Point::new(request.center.x - request.half_size.0, request.center.y - request.half_size.1),
            max: Point::new(request.center.x + request.half_size.0, request.center.y + request.half_size.1),
        })
        .collect();
    let mut placed: Vec<PlacedLabel> = Vec::new();
    for (index, request) in requests.iter().enumerate().filter(|(_, request)| !request.text.is_empty()) {
        let full_width = text_width(&request.text, NAME_SIZE);
        let mut best: Option<(u32, PlacedLabel)> = None;
        // Drop the status line before truncating the name.
        for (width, status_width) in
            [(full_width, request.status_width), (full_width, 0.0), ((full_width * 0.6).max(MIN_WIDTH), 0.0)]
        {
            if width > full_width {
                continue;
            }
            for (rank, side) in SIDES.into_iter().enumerate() {
                let candidate = candidate_at(index, request, side, width, status_width);
                let overlaps_node = bodies.iter().any(|body| body.overlaps(&candidate.bounds));
                let overlaps_label = placed.iter().any(|other| other.bounds.overlaps(&candidate.bounds));
                if overlaps_node || overlaps_label || is_clipped(&candidate.bounds, canvas) {
                    continue;
                }
                let crossings =
                    lines.iter().filter(|(from, to)| candidate.bounds.intersects_segment(*from, *to)).take(9).count();
                let cost = SIDE_COSTS[rank] + crossings as u32 * 2;
                if best.as_ref().is_none_or(|(best_cost, _)| cost < *best_cost) {
                    best = Some((cost, candidate));
                }
            }
            if best.is_some() {
                break;
            }
        }
        if let Some((_, winner)) = best
            && !winner.text.is_empty()
        {
            placed.push(winner);
        }
    }
    placed
}

/// The cost of each side. Below is strongly preferred, because readers look there, even if the name crosses a line.
const SIDE_COSTS: [u32; 4] = [0, 8, 9, 10];

fn is_clipped(bounds: &BoundingBox, (width, height): (f32, f32)) -> bool {
    bounds.min.x < 0.0 || bounds.min.y < 2.0 || bounds.max.x > width || bounds.max.y > height - 2.0
}

#[derive(Clone, Copy)]
enum Side {
    Below,
    Right,
    Left,
    Above,
}

const SIDES: [Side; 4] = [Side::Below, Side::Right, Side::Left, Side::Above];

fn candidate_at(index: usize, request: &LabelRequest, side: Side, width: f32, status_width: f32) -> PlacedLabel {
    let text = abbreviate(&request.text, NAME_SIZE, width + 0.01);
    let box_width = text_width(&text, NAME_SIZE).max(status_width);
    let height = NAME_SIZE + 2.0 + if status_width > 0.0 { LINE_HEIGHT } else { 0.0 };
    let (w, h) = request.half_size;
    let (x, top, anchor) = match side {
        Side::Below => (request.center.x, request.center.y + h + 2.0, Anchor::Middle),
        Side::Right => (request.center.x + w + LABEL_PADDING + 2.0, request.center.y - height * 0.5, Anchor::Start),
        Side::Left => (request.center.x - w - LABEL_PADDING - 2.0, request.center.y - height * 0.5, Anchor::End),
        Side::Above => (request.center.x, request.center.y - h - 3.0 - height, Anchor::Middle),
    };
    let left = match anchor {
        Anchor::Start => x,
        Anchor::Middle => x - box_width * 0.5,
        Anchor::End => x - box_width,
    };
    let bounds = BoundingBox {
        min: Point::new(left - LABEL_PADDING, top),
        max: Point::new(left + box_width + LABEL_PADDING, top + height),
    };
    PlacedLabel { request_index: index, at: Point::new(x, top + NAME_SIZE * 0.86), anchor, text, status_width, bounds }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn names_never_overlap(
            nodes in prop::collection::vec((0.0f32..900.0, 0.0f32..650.0, 0usize..5, any::<bool>()), 1..60),
            zoom in 0.3f32..2.0,
        ) {
            let names = ["gateway-1", "db", "a very long name of a node", "消息服务", "x"];
            let requests: Vec<LabelRequest> = nodes.iter().map(|&(x, y, name, has_status)| LabelRequest {
                center: Point::new(x * zoom, y * zoom),
                half_size: (25.0 * zoom, 25.0 * zoom),
                text: names[name].to_owned(),
                status_width: if has_status { 90.0 } else { 0.0 },
            }).collect();
            let placed = place_labels(&requests, &[(Point::new(0.0, 0.0), Point::new(900.0, 650.0))], (900.0, 650.0));
            for (index, label) in placed.iter().enumerate() {
                for other in &placed[index + 1..] {
                    prop_assert!(!label.bounds.overlaps(&other.bounds), "{label:?} {other:?}");
                }
                for request in &requests {
                    let (w, h) = request.half_size;
                    let body = BoundingBox {
                        min: Point::new(request.center.x - w, request.center.y - h),
                        max: Point::new(request.center.x + w, request.center.y + h),
                    };
                    prop_assert!(!label.bounds.overlaps(&body));
                }
                prop_assert!(text_width(&label.text, NAME_SIZE) <= label.bounds.max.x - label.bounds.min.x + 0.1);
            }
        }
    }
}
