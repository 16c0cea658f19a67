//! Ring and grid layouts.

use crate::scene::output::geometry::Point;
use crate::sim::SortedMap;

use super::{Aspect, Layout, PositionFn};

/// The minimum distance between nodes on a circle.
const NODE_SPACING: f32 = 92.0;
/// The minimum distance between circles.
const RING_SPACING: f32 = 150.0;
/// The minimum radius of the innermost circle.
const MIN_RADIUS: f32 = 150.0;

/// On a low canvas, an outer tier of up to this many nodes leaves the whole height to the inner ones.
const MAX_FLANKING_NODES: usize = 8;

/// The distance between overflow circles, and the number of nodes on each.
const OVERFLOW_RING_SPACING: f32 = 80.0;
const OVERFLOW_RING_LEN: usize = 16;

/// Returns the radius of a circle with room for this many nodes.
pub(super) fn radius_for(nodes: usize) -> f32 {
    nodes as f32 * NODE_SPACING / (2.0 * std::f32::consts::PI)
}

/// Returns the point at a fraction of a circle, clockwise from twelve o'clock.
pub(super) fn point_on_circle(fraction: f32, radius: f32) -> Point {
    let angle = fraction * 2.0 * std::f32::consts::PI;
    Point::new(libm::sinf(angle) * radius, -libm::cosf(angle) * radius)
}

impl Layout {
    /// Lays out one circle per tier, with the last tier innermost, so that clients surround servers. New nodes go
    /// halfway between the initial ones, and then onto overflow circles outside all tiers.
    pub(super) fn layout_rings(&self, aspect: Aspect) -> PositionFn {
        struct Ring {
            initial_len: usize,
            radius: f32,
            rank: usize,
            /// The rotation as a fraction of a turn, which keeps links from overlapping.
            rotation: f32,
            /// Whether the tier stands in two columns beside the inner ones, instead of surrounding them.
            flanks: bool,
        }
        let indexed = self.columns.iter().enumerate();
        let order: SortedMap<_, _> = indexed.map(|(index, column)| ((column.tier, index), index)).collect();
        let mut rings: Vec<Ring> = Vec::new();
        rings.resize_with(order.len(), || Ring { initial_len: 1, radius: 0.0, rank: 0, rotation: 0.0, flanks: false });
        let mut outer = 0.0f32;
        let outermost_first: Vec<usize> = order.values().copied().collect();
        for (rank, index) in outermost_first.into_iter().rev().enumerate() {
            let initial_len = self.columns[index].initial_len.max(1);
            let min_radius = match (rank, initial_len) {
                (0, 1) if self.columns.len() > 1 => RING_SPACING * 0.5,
                (0, _) => MIN_RADIUS,
                _ => outer + RING_SPACING,
            };
            let radius = radius_for(initial_len).max(min_radius);
            let rotation = match initial_len {
                // One or two nodes lie on the canvas's longer axis.
                ..=2 if aspect != Aspect::Tall => 0.75,
                _ if rank % 2 == 1 => 0.5 / initial_len as f32,
                _ => 0.0,
            };
            let flanks =
                aspect == Aspect::Low && outer >= MIN_RADIUS && (3..=MAX_FLANKING_NODES).contains(&initial_len);
            rings[index] = Ring { initial_len, radius, rank, rotation, flanks };
            outer = if radius < MIN_RADIUS { 0.0 } else { radius };
        }
        Box::new(move |column, slot| {
            let Ring { initial_len, radius, rank, rotation, flanks } = rings[column];
            // A single innermost node takes the center, and its circle is for one that joins it.
            if radius < MIN_RADIUS && slot == 0 {
                return Point::default();
            }
            if flanks && slot < initial_len * 2 {
                let (index, rows) = (slot % initial_len, initial_len.div_ceil(2));
                let side = if index < rows { -1.0 } else { 1.0 };
                let x = side * (radius + (slot / initial_len) as f32 * RING_SPACING * 0.5);
                return Point::new(x, 2.0 * MIN_RADIUS * (((index % rows) as f32 + 0.5) / rows as f32 - 0.5));
            }
            if slot < initial_len * 2 {
                let fraction = if slot < initial_len { slot as f32 } else { (slot - initial_len) as f32 + 0.5 };
                return point_on_circle(fraction / initial_len as f32 + rotation, radius);
            }
            // The tiers' overflow circles are interleaved so that they do not collide.
            let overflow = slot - initial_len * 2;
            let overflow_radius =
                outer + OVERFLOW_RING_SPACING * ((overflow / OVERFLOW_RING_LEN) * rings.len() + rank + 1) as f32;
            point_on_circle((overflow % OVERFLOW_RING_LEN) as f32 / OVERFLOW_RING_LEN as f32, overflow_radius)
        })
    }

    /// Lays out a grid in row-major order. New nodes add rows.
    pub(super) fn layout_grid(&self) -> PositionFn {
        let initial_len = self.columns.first().map_or(1, |column| column.initial_len.max(1));
        let columns = (((initial_len as f32 * 1.4).sqrt() + 0.999) as usize).max(1);
        Box::new(move |_, slot| Point::new((slot % columns) as f32 * 104.0, (slot / columns) as f32 * 96.0))
    }
}
