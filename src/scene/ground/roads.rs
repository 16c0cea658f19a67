//! The links between cards, as bands with a lane for each direction.

use crate::model::Family;
use crate::scene::context::Scene;
use crate::scene::layout::LayoutKind;
use crate::scene::output::geometry::{Point, cross, side};
use crate::scene::output::layer::{Dash, Layer, Pen};
use crate::scene::output::theme::ColorRole;
use crate::sim::{CompactSort, NodeId};

use super::links::{DrawnLink, is_ejected};

const ROAD: ColorRole = ColorRole::SeriesFill(7);

impl Scene<'_> {
    /// Returns whether a link is drawn as a band. Links to a supervisor, among peers and around other nodes are
    /// lines. Only a board has the order in which a mesh can be one band.
    pub fn is_road(&self, a: NodeId, b: NodeId) -> bool {
        let serves =
            |id| self.sprite(id).is_some_and(|sprite| sprite.card.is_some() && sprite.family != Family::Control);
        if self.layout.is_board() {
            return self.layout.are_in_adjacent_tiers(a, b);
        }
        serves(a) && serves(b) && self.layout.kind() == LayoutKind::Tiers && !self.layout.has_mesh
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
    let ends = |link: &DrawnLink| [link.path.from, link.path.to];
    let mut bands: Vec<Vec<&DrawnLink>> = Vec::new();
    for link in open {
        layer.path(&link.path, pen(scene, links.len()));
        let crossed = bands.extract_if(.., |band| band.iter().any(|other| cross(ends(link), ends(other))));
        let merged = crossed.flatten().chain([link]).collect();
        bands.push(merged);
    }
    for band in bands.iter().filter(|band| band.len() > 1) {
        layer.polygon(convex_hull(band.iter().flat_map(|link| ends(link)).collect()), Some(ROAD), None);
        for link in band {
            layer.path(&link.path, Pen::new(ColorRole::Line, 1.0).alpha(50));
        }
    }
    for link in ejected {
        layer.path(&link.path, Pen::new(ColorRole::Line, 1.25).dash(Dash::Dotted));
    }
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
