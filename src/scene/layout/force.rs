//! Force-directed layout: linked nodes attract and all nodes repel (Fruchterman and Reingold, "Graph Drawing by
//! Force-directed Placement", Software: Practice and Experience 1991). It is computed before the first frame and then
//! stays fixed.
//!
//! It uses only `+ − × ÷` and square roots, from fixed initial positions, so the result is the same on every platform.

use crate::model::World;
use crate::sim::NodeId;

use super::super::list::{Point, between};
use super::{Layout, Places};

/// The maximum number of nodes, because each iteration is quadratic. Larger worlds use a grid.
pub const MAX_FORCED: usize = 1_000;
/// The ideal link length.
const LINK: f32 = 150.0;
/// The minimum distance between nodes.
const MIN_DISTANCE: f32 = 96.0;
/// The strength of the pull toward the center, which keeps disconnected components in view.
const GRAVITY: f32 = 0.25;
/// The target aspect ratio.
const WIDE: f32 = 1.4;
/// The minimum and maximum number of iterations. Larger graphs get fewer.
const ITERATIONS: (usize, usize) = (40, 300);
/// The sine and cosine of the golden angle, which spreads points evenly along a sunflower spiral.
const GOLDEN: (f32, f32) = (0.675_490_3, -0.737_368_9);

impl Layout {
    /// Positions the initial nodes by forces, and later nodes near their neighbors.
    pub(super) fn forced(&mut self, world: &World, tall: bool) -> Places {
        let seats = self.columns.iter().map(|column| column.seats.len()).sum::<usize>();
        if self.spread.is_empty() && seats > MAX_FORCED {
            return self.squares();
        }
        let ends = self.ends(world);
        if self.spread.is_empty() {
            self.spread = settle(seats, &ends);
        }
        for seat in self.spread.len()..seats {
            let others = ends.iter().filter_map(|(a, b)| match () {
                () if *a == seat => Some(*b),
                () if *b == seat => Some(*a),
                () => None,
            });
            let known: Vec<Point> = others.filter_map(|other| self.spread.get(other).copied()).collect();
            let near = middle(&known);
            self.spread.push(free_near(near, &self.spread));
        }
        let spread = self.spread.clone();
        Box::new(move |_, seat| {
            let at = spread.get(seat).copied().unwrap_or_default();
            if tall { Point::new(at.y, at.x) } else { at }
        })
    }

    /// Returns each link once, as a pair of slots.
    fn ends(&self, world: &World) -> Vec<(usize, usize)> {
        let seat = |id: NodeId| self.seats.get(id.0 as usize).copied().flatten().map(|(_, seat)| seat as usize);
        let mut ends = Vec::new();
        for (id, node) in world.nodes() {
            for link in &node.links {
                let once = link.to > id || world.node(link.to).is_none_or(|other| other.link(id).is_none());
                if let (Some(a), Some(b), true) = (seat(id), seat(link.to), once) {
                    ends.push((a, b));
                }
            }
        }
        ends
    }
}

fn middle(points: &[Point]) -> Point {
    let sum = points.iter().fold(Point::default(), |sum, at| sum.towards(at.x, at.y, 1.0));
    let count = points.len().max(1) as f32;
    Point::new(sum.x / count, sum.y / count)
}

/// Returns the next point of a sunflower spiral, and rotates its direction by the golden angle.
fn seed(turn: &mut Point, place: usize, apart: f32) -> Point {
    let (sine, cosine) = GOLDEN;
    *turn = Point::new(turn.x * cosine - turn.y * sine, turn.x * sine + turn.y * cosine);
    let radius = apart * (place as f32 + 0.5).sqrt();
    Point::new(turn.x * radius, turn.y * radius)
}

/// Returns a position near `at` that keeps the minimum distance from all taken ones.
fn free_near(at: Point, taken: &[Point]) -> Point {
    let mut turn = Point::new(1.0, 0.0);
    let mut free = at;
    // Each taken position blocks only a few spiral points, which bounds the search.
    for place in 0..taken.len() * 16 + 16 {
        if taken.iter().all(|other| other.distance(free) >= MIN_DISTANCE) {
            break;
        }
        let off = seed(&mut turn, place, MIN_DISTANCE * 0.35);
        free = at.towards(off.x, off.y, 1.0);
    }
    free
}

/// Runs the force simulation and returns the final positions.
fn settle(nodes: usize, links: &[(usize, usize)]) -> Vec<Point> {
    let mut turn = Point::new(1.0, 0.0);
    let mut places: Vec<Point> = Vec::new();
    for place in 0..nodes {
        let mut at = seed(&mut turn, place, LINK * 0.6);
        // Add jitter, because collinear nodes would stay collinear.
        at.x += (place * 37 % 101) as f32 * 0.1;
        at.y += (place * 53 % 101) as f32 * 0.1;
        places.push(at);
    }
    let moves = (3_000_000 / (nodes * nodes).max(1)).clamp(ITERATIONS.0, ITERATIONS.1);
    let far = LINK * (nodes as f32).sqrt() * 0.35;
    let mut pull: Vec<Point> = Vec::new();
    for step in 0..moves {
        pull.clear();
        pull.resize(nodes, Point::default());
        push_apart(&places, &mut pull);
        for &(a, b) in links {
            let (one, other) = (places[a], places[b]);
            let force = one.distance(other) / LINK;
            let (dx, dy) = ((other.x - one.x) * force, (other.y - one.y) * force);
            pull[a] = pull[a].towards(dx, dy, 1.0);
            pull[b] = pull[b].towards(dx, dy, -1.0);
        }
        let most = far * (1.0 - step as f32 / moves as f32) + 0.5;
        for (at, pull) in places.iter_mut().zip(&pull) {
            let (dx, dy) = (pull.x - at.x * GRAVITY, pull.y - at.y * GRAVITY);
            let long = super::super::list::length(dx, dy).max(1e-3);
            *at = at.towards(dx / long, dy / long, long.min(most));
        }
    }
    widen(&mut places);
    let mut apart: Vec<Point> = Vec::new();
    for at in places {
        apart.push(free_near(at, &apart));
    }
    let off = middle(&apart);
    apart.iter().map(|at| Point::new(at.x - off.x, at.y - off.y)).collect()
}

fn push_apart(places: &[Point], pull: &mut [Point]) {
    for a in 0..places.len() {
        let one = places[a];
        let mut sum = pull[a];
        for b in a + 1..places.len() {
            let (dx, dy) = (one.x - places[b].x, one.y - places[b].y);
            let force = LINK * LINK / (dx * dx + dy * dy).max(1.0);
            sum = sum.towards(dx, dy, force);
            pull[b] = pull[b].towards(dx, dy, -force);
        }
        pull[a] = sum;
    }
}

/// Stretches the layout slightly toward the target aspect ratio, after transposing it if it is taller than wide.
fn widen(places: &mut [Point]) {
    let spread = |pick: fn(&Point) -> f32| {
        let (low, high) = places.iter().map(pick).fold((f32::MAX, f32::MIN), |(l, h), v| (l.min(v), h.max(v)));
        (high - low).max(1.0)
    };
    let (wide, high) = (spread(|at| at.x), spread(|at| at.y));
    let lie = high > wide;
    let ratio = if lie { high / wide } else { wide / high };
    let stretch = between(WIDE / ratio, 1.0, WIDE).sqrt();
    for at in places {
        let (x, y) = if lie { (at.y, at.x) } else { (at.x, at.y) };
        *at = Point::new(x * stretch, y / stretch);
    }
}
