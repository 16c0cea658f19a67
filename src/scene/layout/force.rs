//! Force-directed layout: linked nodes attract and all nodes repel (Fruchterman and Reingold, "Graph Drawing by
//! Force-directed Placement", Software: Practice and Experience 1991). It is computed before the first frame and then
//! stays fixed.
//!
//! It uses only `+ − × ÷` and square roots, from fixed initial positions, so the result is the same on every platform.

use crate::model::World;
use crate::scene::output::geometry::{Point, clamp, length};
use crate::sim::NodeId;

use super::{Layout, PositionFn};

/// The maximum number of nodes, because each iteration is quadratic. Larger worlds use a grid.
pub const MAX_NODES: usize = 1_000;
/// The ideal link length.
const LINK_LENGTH: f32 = 150.0;
/// The minimum distance between nodes.
const MIN_DISTANCE: f32 = 96.0;
/// The strength of the pull toward the center, which keeps disconnected components in view.
const GRAVITY: f32 = 0.25;
const TARGET_ASPECT: f32 = 1.4;
/// The minimum and maximum number of iterations. Larger graphs get fewer.
const ITERATIONS: (usize, usize) = (40, 300);
/// The sine and cosine of the golden angle, which spreads points evenly along a sunflower spiral.
const GOLDEN_ANGLE: (f32, f32) = (0.675_490_3, -0.737_368_9);

impl Layout {
    /// Positions the initial nodes by forces, and later nodes near their neighbors.
    pub(super) fn layout_force(&mut self, world: &World, is_tall: bool) -> PositionFn {
        let slot_count = self.columns.iter().map(|column| column.slots.len()).sum::<usize>();
        if self.force_positions.is_empty() && slot_count > MAX_NODES {
            return self.layout_grid();
        }
        let edges = self.edges(world);
        if self.force_positions.is_empty() {
            self.force_positions = simulate(slot_count, &edges);
        }
        for slot in self.force_positions.len()..slot_count {
            let neighbors = edges.iter().filter_map(|(a, b)| match () {
                () if *a == slot => Some(*b),
                () if *b == slot => Some(*a),
                () => None,
            });
            let neighbor_positions: Vec<Point> =
                neighbors.filter_map(|other| self.force_positions.get(other).copied()).collect();
            let center = centroid(&neighbor_positions);
            self.force_positions.push(nearest_free_position(center, &self.force_positions));
        }
        let positions = self.force_positions.clone();
        Box::new(move |_, slot| {
            let at = positions.get(slot).copied().unwrap_or_default();
            if is_tall { Point::new(at.y, at.x) } else { at }
        })
    }

    /// Returns each link once, as a pair of slots.
    fn edges(&self, world: &World) -> Vec<(usize, usize)> {
        let slot = |id: NodeId| self.slots.get(id.0 as usize).copied().flatten().map(|(_, slot)| slot as usize);
        let mut edges = Vec::new();
        for (id, node) in world.nodes() {
            for link in &node.links {
                let is_first_direction =
                    link.to > id || world.node(link.to).is_none_or(|other| other.link(id).is_none());
                let (Some(a), Some(b), true) = (slot(id), slot(link.to), is_first_direction) else { continue };
                // The links of a stack pull like one.
                let is_merged = [id, link.to].iter().any(|end| self.anchors.contains_key(end));
                if !is_merged || a != b && !edges.contains(&(a, b)) && !edges.contains(&(b, a)) {
                    edges.push((a, b));
                }
            }
        }
        edges
    }
}

fn centroid(points: &[Point]) -> Point {
    let sum = points.iter().fold(Point::default(), |sum, at| sum.offset(at.x, at.y, 1.0));
    let count = points.len().max(1) as f32;
    Point::new(sum.x / count, sum.y / count)
}

/// Returns the next point of a sunflower spiral, and rotates its direction by the golden angle.
fn next_spiral_point(direction: &mut Point, index: usize, spacing: f32) -> Point {
    let (sine, cosine) = GOLDEN_ANGLE;
    *direction = Point::new(direction.x * cosine - direction.y * sine, direction.x * sine + direction.y * cosine);
    let radius = spacing * (index as f32 + 0.5).sqrt();
    Point::new(direction.x * radius, direction.y * radius)
}

/// Returns a position near `at` that keeps the minimum distance from all taken ones.
fn nearest_free_position(at: Point, taken: &[Point]) -> Point {
    let mut direction = Point::new(1.0, 0.0);
    let mut candidate = at;
    // Each taken position blocks only a few spiral points, which bounds the search.
    for index in 0..taken.len() * 16 + 16 {
        if taken.iter().all(|other| other.distance(candidate) >= MIN_DISTANCE) {
            break;
        }
        let offset = next_spiral_point(&mut direction, index, MIN_DISTANCE * 0.35);
        candidate = at.offset(offset.x, offset.y, 1.0);
    }
    candidate
}

/// Runs the force simulation and returns the final positions.
fn simulate(node_count: usize, links: &[(usize, usize)]) -> Vec<Point> {
    let mut direction = Point::new(1.0, 0.0);
    let mut positions: Vec<Point> = Vec::new();
    for index in 0..node_count {
        let mut at = next_spiral_point(&mut direction, index, LINK_LENGTH * 0.6);
        // Add jitter, because collinear nodes would stay collinear.
        at.x += (index * 37 % 101) as f32 * 0.1;
        at.y += (index * 53 % 101) as f32 * 0.1;
        positions.push(at);
    }
    let iterations = (3_000_000 / (node_count * node_count).max(1)).clamp(ITERATIONS.0, ITERATIONS.1);
    let initial_temperature = LINK_LENGTH * (node_count as f32).sqrt() * 0.35;
    let mut forces: Vec<Point> = Vec::new();
    for step in 0..iterations {
        forces.clear();
        forces.resize(node_count, Point::default());
        apply_repulsion(&positions, &mut forces);
        for &(a, b) in links {
            let (point, other) = (positions[a], positions[b]);
            let force = point.distance(other) / LINK_LENGTH;
            let (dx, dy) = ((other.x - point.x) * force, (other.y - point.y) * force);
            forces[a] = forces[a].offset(dx, dy, 1.0);
            forces[b] = forces[b].offset(dx, dy, -1.0);
        }
        let temperature = initial_temperature * (1.0 - step as f32 / iterations as f32) + 0.5;
        for (at, force) in positions.iter_mut().zip(&forces) {
            let (dx, dy) = (force.x - at.x * GRAVITY, force.y - at.y * GRAVITY);
            let magnitude = length(dx, dy).max(1e-3);
            *at = at.offset(dx / magnitude, dy / magnitude, magnitude.min(temperature));
        }
    }
    widen(&mut positions);
    let mut separated: Vec<Point> = Vec::new();
    for at in positions {
        separated.push(nearest_free_position(at, &separated));
    }
    let offset = centroid(&separated);
    separated.iter().map(|at| Point::new(at.x - offset.x, at.y - offset.y)).collect()
}

fn apply_repulsion(positions: &[Point], forces: &mut [Point]) {
    for a in 0..positions.len() {
        let point = positions[a];
        let mut sum = forces[a];
        for b in a + 1..positions.len() {
            let (dx, dy) = (point.x - positions[b].x, point.y - positions[b].y);
            let force = LINK_LENGTH * LINK_LENGTH / (dx * dx + dy * dy).max(1.0);
            sum = sum.offset(dx, dy, force);
            forces[b] = forces[b].offset(dx, dy, -force);
        }
        forces[a] = sum;
    }
}

/// Stretches the layout slightly toward the target aspect ratio, after transposing it if it is taller than wide.
fn widen(positions: &mut [Point]) {
    let extent = |coordinate: fn(&Point) -> f32| {
        let (min, max) = positions.iter().map(coordinate).fold((f32::MAX, f32::MIN), |(l, h), v| (l.min(v), h.max(v)));
        (max - min).max(1.0)
    };
    let (width, height) = (extent(|at| at.x), extent(|at| at.y));
    let transpose = height > width;
    let ratio = if transpose { height / width } else { width / height };
    let stretch = clamp(TARGET_ASPECT / ratio, 1.0, TARGET_ASPECT).sqrt();
    for at in positions {
        let (x, y) = if transpose { (at.y, at.x) } else { (at.x, at.y) };
        *at = Point::new(x * stretch, y / stretch);
    }
}
