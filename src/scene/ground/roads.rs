//! The links between cards, as bands with a lane for each direction.

use crate::scene::context::Scene;
use crate::scene::layout::LayoutKind;
use crate::scene::output::geometry::Point;
use crate::scene::output::layer::{Dash, Layer, Pen};
use crate::scene::output::theme::ColorRole;
use crate::sim::{CompactSort, NodeId};

use super::links::{DrawnLink, is_ejected};

const ROAD: ColorRole = ColorRole::SeriesFill(7);

impl Scene<'_> {
    /// Returns whether a link is drawn as a band. Links among peers and around other nodes are lines.
    pub fn is_road(&self, a: NodeId, b: NodeId) -> bool {
        if self.layout.is_board() {
            return self.layout.joins_tiers(a, b);
        }
        [a, b].into_iter().all(|id| self.sprite(id).is_some_and(|sprite| sprite.card.is_some()))
            && self.layout.kind() == LayoutKind::Tiers
            && self.world.group_index(a) != self.world.group_index(b)
            && self.layout.bend(a, b) == 0.0
    }
}

/// Roads get narrower as they multiply.
pub(super) fn pen(scene: &Scene, link_count: usize) -> Pen {
    const TOTAL_WIDTH: f32 = 240.0;
    Pen::new(ROAD, (TOTAL_WIDTH / link_count as f32).min(4.2 * scene.dot_radius()).max(2.0))
}

/// Roads that cross merge into one band, in which a hairline shows each link. An ejected server has no road.
pub(super) fn draw(scene: &Scene, layer: &mut Layer, links: &[DrawnLink]) {
    let roads = links.iter().filter(|link| scene.is_road(link.from, link.to) && link.cut != [true; 2]);
    let (ejected, open): (Vec<_>, Vec<_>) = roads.partition(|link| is_ejected(scene, link));
    let mut bands: Vec<Vec<&DrawnLink>> = Vec::new();
    for link in open {
        layer.path(&link.path, pen(scene, links.len()));
        let crossed = bands.extract_if(.., |band| band.iter().any(|other| cross(link, other)));
        let merged = crossed.flatten().chain([link]).collect();
        bands.push(merged);
    }
    for band in bands.iter().filter(|band| band.len() > 1) {
        let ends = band.iter().flat_map(|link| [link.path.from, link.path.to]);
        layer.polygon(convex_hull(ends.collect()), Some(ROAD), None);
        for link in band {
            layer.path(&link.path, Pen::new(ColorRole::Paper, 1.0));
        }
    }
    for link in ejected {
        layer.path(&link.path, Pen::new(ColorRole::Line, 1.25).dash(Dash::Dotted));
    }
}

/// Returns a number whose sign says on which side of the line from `a` to `b` a point lies.
fn side(a: Point, b: Point, point: Point) -> f32 {
    (b.x - a.x) * (point.y - a.y) - (b.y - a.y) * (point.x - a.x)
}

fn cross(a: &DrawnLink, b: &DrawnLink) -> bool {
    let separates = |own: &DrawnLink, other: &DrawnLink| {
        side(own.path.from, own.path.to, other.path.from) * side(own.path.from, own.path.to, other.path.to) < 0.0
    };
    separates(a, b) && separates(b, a)
}

/// Andrew's monotone chain algorithm.
fn convex_hull(mut points: Vec<Point>) -> Vec<Point> {
    points.compact_sort_by(|a, b| a.x.total_cmp(&b.x).then(a.y.total_cmp(&b.y)));
    let mut hull = Vec::new();
    for _ in 0..2 {
        let start = hull.len();
        for &point in &points {
            while matches!(hull[start..], [.., a, b] if side(a, b, point) <= 0.0) {
                hull.pop();
            }
            hull.push(point);
        }
        hull.pop();
        points.reverse();
    }
    hull
}
