//! The traffic between the groups of a very large run, as lines whose width shows the message rate.

use crate::model::Family;

use crate::scene::context::Scene;
use crate::scene::nodes::collapsed::CollapsedGroups;
use crate::scene::output::geometry::Point;
use crate::scene::output::layer::{Layer, Pen};
use crate::scene::output::theme::{ColorRole, FAMILIES};

/// How far to the right of its link a flow runs.
const LANE_OFFSET: f32 = 5.0;

/// The messages in flight from one group to another.
#[derive(Clone, Copy, Default)]
pub(in crate::scene) struct LinkTraffic {
    pub count: u32,
    /// Messages per second, estimated as the sum of 1 / delay over the messages in flight (Little's law).
    pub rate: f32,
    family_counts: [u16; FAMILIES.len()],
}

impl LinkTraffic {
    fn dominant_family(&self) -> Family {
        let dominant = (0..FAMILIES.len()).max_by_key(|index| self.family_counts[*index]).unwrap_or(0);
        FAMILIES[dominant]
    }
}

/// The traffic between each pair of groups.
pub(in crate::scene) struct TrafficMatrix {
    size: usize,
    cells: Vec<LinkTraffic>,
}

impl TrafficMatrix {
    pub fn between(&self, from: usize, to: usize) -> LinkTraffic {
        self.cells.get(from * self.size + to).copied().unwrap_or_default()
    }
    /// Returns the count and rate of the messages in flight to a group.
    pub fn incoming(&self, to: usize) -> (u32, f32) {
        let cells = (0..self.size).map(|from| self.between(from, to));
        cells.fold((0, 0.0), |(count, rate), link| (count + link.count, rate + link.rate))
    }
}

fn measure(scene: &Scene, groups: &CollapsedGroups) -> TrafficMatrix {
    let size = groups.groups.len();
    let mut cells = vec![LinkTraffic::default(); size * size];
    for flight in scene.world.flights().filter(|flight| !flight.held) {
        let Some((from, to)) = groups.group_of(flight.from).zip(groups.group_of(flight.to)) else { continue };
        let link = &mut cells[from * size + to];
        link.count += 1;
        link.rate += 1e6 / (flight.due.since(flight.sent).0.max(1) as f32);
        let family = &mut link.family_counts[flight.message.family() as usize];
        *family = family.saturating_add(1);
    }
    TrafficMatrix { size, cells }
}

/// Draws the flows, and returns what it has measured.
pub(in crate::scene) fn draw(scene: &Scene, groups: &CollapsedGroups, layer: &mut Layer) -> TrafficMatrix {
    let traffic = measure(scene, groups);
    for from in 0..traffic.size {
        for to in (0..traffic.size).filter(|to| *to != from && traffic.between(from, *to).count > 0) {
            if let Some(ends) = groups.path(from, to) {
                draw_flow(layer, ends, &traffic.between(from, to));
            }
        }
    }
    traffic
}

fn draw_flow(layer: &mut Layer, (from, to): (Point, Point), link: &LinkTraffic) {
    let length = from.distance(to).max(1.0);
    let (dx, dy) = ((to.x - from.x) / length, (to.y - from.y) / length);
    let [from, to] = [from, to].map(|at| at.offset(-dy, dx, LANE_OFFSET));
    let color = ColorRole::Family(link.dominant_family());
    let width = 1.0 + 1.5 * libm::log10f(1.0 + link.rate);
    layer.line(from, to, Pen::new(color, width).alpha(150));
    // The arrowhead is off center, so that it does not collide with that of the opposite direction.
    let size = width * 0.7 + 4.5;
    let tip = from.mix(to, 0.42).offset(dx, dy, size);
    let wing = |side: f32| tip.offset(dx, dy, -size * 1.6).offset(-dy, dx, size * 0.7 * side);
    layer.polygon([tip, wing(1.0), wing(-1.0)], Some(color), None);
}
