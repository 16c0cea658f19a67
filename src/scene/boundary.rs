//! The line between the sides of a network partition.

use crate::model::Node;
use crate::model::state::{Partition, point_on_circle};
use crate::sim::{CompactSort, NodeId};

use super::context::Scene;
use super::ground::DrawnLink;
use super::nodes::glyph::Sprite;
use super::output::geometry::{Point, bounding_box};

/// A straight boundary keeps at least this many pixels from the center of every node, at the usual scale.
const CLEARANCE: f32 = 27.0;
/// How far the boundary extends beyond the outermost nodes, in pixels.
const OVERHANG: f32 = 44.0;
/// How far a shortened boundary extends beyond the cut links that it crosses, in pixels.
const SHORT_OVERHANG: f32 = 20.0;
/// Half the width of the opening through which a working link passes, in pixels.
const OPENING: f32 = 7.0;

/// Returns the boundary as segments, none of which crosses a working link.
///
/// A node that reaches both sides has working links across the border. If those are faint, the boundary opens for
/// them. Otherwise it shrinks to the parts that cross cut links.
pub(super) fn segments(scene: &Scene, partition: &Partition, links: &[DrawnLink]) -> Vec<(Point, Point)> {
    let border = border(scene, partition);
    let (cut, working): (Vec<_>, Vec<_>) = links.iter().partition(|link| link.cut == [true; 2]);
    let crosses = |link: &&DrawnLink| border.iter().any(|(from, to)| link.path.crossings(*from, *to).next().is_some());
    if !cut.iter().any(|link| partition.separates(link.from, link.to) && crosses(link)) {
        return Vec::new();
    }
    let is_shortened = working.iter().filter(|link| !link.is_faint()).any(crosses);
    let mut segments = Vec::new();
    for &(from, to) in &border {
        let length = from.distance(to);
        let distances = |links: &[&DrawnLink]| {
            let mut distances: Vec<f32> =
                links.iter().flat_map(|link| link.path.crossings(from, to)).map(|t| t * length).collect();
            distances.compact_sort_by(f32::total_cmp);
            distances
        };
        let cuts = distances(&cut);
        let mut next_start = 0.0;
        for opening in distances(&working).into_iter().chain([length + OPENING]) {
            let mut start = std::mem::replace(&mut next_start, opening + OPENING);
            let mut end = opening - OPENING;
            if is_shortened {
                let inside = || cuts.iter().filter(|at| (start..=end).contains(*at));
                let Some((first, last)) = inside().next().zip(inside().next_back()) else { continue };
                (start, end) = (start.max(first - SHORT_OVERHANG), end.min(last + SHORT_OVERHANG));
            }
            if end > start {
                segments.push((from.mix(to, start / length), from.mix(to, end / length)));
            }
        }
    }
    segments
}

/// Returns the border between the sides: one straight line if that separates the sides, and otherwise the edges of the
/// Voronoi diagram that lie between different sides.
fn border(scene: &Scene, partition: &Partition) -> Vec<(Point, Point)> {
    let with_side = |(id, node, sprite): (NodeId, &Node, &Sprite)| {
        let side = partition.side(id)?;
        // A stack that the partition splits is on neither side.
        let members = if scene.stack(id).is_some() { scene.world.members(node.template as usize) } else { &[] };
        members.iter().all(|member| partition.side(*member) == Some(side)).then_some((sprite.at, side))
    };
    let nodes: Vec<(Point, usize)> = scene.shapes().filter_map(with_side).collect();
    let Some((min, max)) = bounding_box(nodes.iter().map(|(at, _)| *at)) else { return Vec::new() };
    let first_side = nodes[0].1;
    let bounds = [
        HalfPlane { normal: (-1.0, 0.0), limit: OVERHANG - min.x },
        HalfPlane { normal: (0.0, -1.0), limit: OVERHANG - min.y },
        HalfPlane { normal: (1.0, 0.0), limit: OVERHANG + max.x },
        HalfPlane { normal: (0.0, 1.0), limit: OVERHANG + max.y },
    ];
    let mut others = nodes.iter().map(|(_, side)| *side).filter(|side| *side != first_side);
    let has_two_sides = others.next().is_some_and(|second| others.all(|side| side == second));
    if let Some(line) = widest_gap(&nodes, first_side, CLEARANCE * scene.scale).filter(|_| has_two_sides) {
        return line.clip_edge(bounds).into_iter().collect();
    }
    let pairs = nodes.iter().flat_map(|a| nodes.iter().filter(move |b| a.1 < b.1).map(move |b| (a.0, b.0)));
    let edge = |(a, b): (Point, Point)| {
        let rest = nodes.iter().filter(|(at, _)| *at != a && *at != b).map(|(at, _)| HalfPlane::closer_to(a, *at));
        HalfPlane::closer_to(a, b).clip_edge(rest.chain(bounds))
    };
    pairs.filter_map(edge).collect()
}

/// Returns the line with the most room between the nodes of `side` and the others, if it has `clearance`.
fn widest_gap(nodes: &[(Point, usize)], side: usize, clearance: f32) -> Option<HalfPlane> {
    let gap = |step: u8| {
        let normal = point_on_circle(f32::from(step) / 120.0);
        let project = |is_on_side: bool| {
            nodes.iter().filter(move |node| (node.1 == side) == is_on_side).map(move |node| dot(normal, node.0))
        };
        let (near, far) = (project(true).fold(f32::MIN, f32::max), project(false).fold(f32::MAX, f32::min));
        (far - near, HalfPlane { normal, limit: (near + far) * 0.5 })
    };
    let (width, line) = (0..120).map(gap).max_by(|a, b| a.0.total_cmp(&b.0))?;
    (width >= 2.0 * clearance).then_some(line)
}

fn dot((x, y): (f32, f32), point: Point) -> f32 {
    x * point.x + y * point.y
}

/// The points whose dot product with a unit `normal` is at most `limit`.
#[derive(Clone, Copy)]
struct HalfPlane {
    normal: (f32, f32),
    limit: f32,
}

impl HalfPlane {
    /// Returns the points that are nearer to `a` than to `b`.
    fn closer_to(a: Point, b: Point) -> HalfPlane {
        let distance = a.distance(b).max(1e-3);
        let normal = ((b.x - a.x) / distance, (b.y - a.y) / distance);
        HalfPlane { normal, limit: dot(normal, a.mix(b, 0.5)) }
    }

    /// Returns the part of this half-plane's edge that lies inside all the others.
    fn clip_edge(self, others: impl IntoIterator<Item = HalfPlane>) -> Option<(Point, Point)> {
        let (x, y) = self.normal;
        let origin = Point::new(x * self.limit, y * self.limit);
        let (mut from, mut to) = (f32::MIN, f32::MAX);
        for other in others {
            let (slope, slack) = (dot(other.normal, Point::new(-y, x)), other.limit - dot(other.normal, origin));
            match slope {
                1e-5.. => to = to.min(slack / slope),
                ..-1e-5 => from = from.max(slack / slope),
                _ if slack < 0.0 => return None,
                _ => {}
            }
        }
        (to - from > 0.5).then(|| (origin.offset(-y, x, from), origin.offset(-y, x, to)))
    }
}
