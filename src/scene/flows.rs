//! Flows: where messages are too dense to distinguish, or too fast to follow, a stream of beads replaces
//! their dots. Its strength shows the message rate. The beads drift at one calm speed, which shows only the direction.

use crate::model::Family;
use crate::sim::NodeId;

use super::context::Scene;
use super::display_list::DisplayList;
use super::geometry::{Point, bezier};
use super::layer::{Dash, Item, Pen};
use super::messages::is_reply;
use super::theme::{ColorRole, FAMILIES};

/// The maximum number of nodes for which messages are counted per link. With more, messages are always dots.
pub const MAX_FLOW_NODES: usize = 128;
/// Messages are counted only if more than this many are in flight.
const MIN_IN_FLIGHT: usize = 40;
/// Up to this many messages on a link are always dots, however short the link is.
const MAX_DOTS_PER_LINK: u32 = 6;
/// Messages become a flow when their mean spacing falls to this many pixels.
const ENTER_FLOW_SPACING: f32 = 7.0;
/// A flow turns back into dots when the mean spacing exceeds this, for hysteresis.
const EXIT_FLOW_SPACING: f32 = 10.0;
/// The playback time in which a bead moves to the place of the next, in seconds.
const BEAD_SECONDS: f64 = 0.4;
/// How far to the right of its link a flow runs.
const LANE_OFFSET: f32 = 4.0;

/// The messages in flight from one node or group to another.
#[derive(Clone, Copy, Default)]
pub(super) struct LinkTraffic {
    pub count: u32,
    /// Messages per second, estimated as the sum of 1 / delay over the messages in flight (Little's law).
    pub rate: f32,
    family_counts: [u16; FAMILIES.len()],
    replies: u32,
}

impl LinkTraffic {
    fn dominant_family(&self) -> Family {
        let dominant = (0..FAMILIES.len()).max_by_key(|index| self.family_counts[*index]).unwrap_or(0);
        FAMILIES[dominant]
    }
}

/// The traffic between each pair of nodes or collapsed groups.
pub(super) struct TrafficMatrix {
    size: usize,
    cells: Vec<LinkTraffic>,
}

impl TrafficMatrix {
    pub fn between(&self, from: usize, to: usize) -> LinkTraffic {
        self.cells.get(from * self.size + to).copied().unwrap_or_default()
    }
    /// Returns the count and rate of the messages in flight to a node or group.
    pub fn incoming(&self, to: usize) -> (u32, f32) {
        let cells = (0..self.size).map(|from| self.between(from, to));
        cells.fold((0, 0.0), |(count, rate), link| (count + link.count, rate + link.rate))
    }
}

/// Counts the messages in flight between collapsed groups or between nodes. Returns `None` if no flows are drawn.
pub(super) fn measure_traffic(scene: &Scene) -> Option<TrafficMatrix> {
    let size = match &scene.collapsed {
        Some(groups) => groups.groups.len(),
        None if scene.sprites.len() <= MAX_FLOW_NODES && scene.world.in_flight() > MIN_IN_FLIGHT => scene.sprites.len(),
        None => return None,
    };
    Some(count_in_flight(scene, size))
}

fn count_in_flight(scene: &Scene, size: usize) -> TrafficMatrix {
    let mut cells = vec![LinkTraffic::default(); size * size];
    let index_of = |id: NodeId| match &scene.collapsed {
        Some(groups) => groups.group_of(id),
        None => Some(scene.layout.anchor(id).0 as usize),
    };
    for flight in scene.world.flights().filter(|flight| !flight.held) {
        let (Some(from), Some(to)) = (index_of(flight.from), index_of(flight.to)) else { continue };
        let Some(link) = cells.get_mut(from * size + to) else { continue };
        link.count += 1;
        link.rate += 1e6 / (flight.due.since(flight.sent).0.max(1) as f32);
        let family = &mut link.family_counts[flight.message.family() as usize];
        *family = family.saturating_add(1);
        link.replies += u32::from(is_reply(&flight.message));
    }
    TrafficMatrix { size, cells }
}

/// Draws the flows and records their links in `list.flow_links`.
pub(super) fn build(scene: &Scene, traffic: Option<&TrafficMatrix>, list: &mut DisplayList) {
    match traffic {
        Some(traffic) => draw(scene, traffic, list),
        None => list.flow_links.clear(),
    }
    for stream in scene.narration.streams.iter().filter(|_| scene.collapsed.is_none()) {
        let is_drawn = list.flow_links.binary_search(&(stream.from, stream.to)).is_ok();
        let Some(path) = scene.path(stream.from, stream.to).filter(|_| !is_drawn) else { continue };
        // A few levels keep the flow steady, and an animated SVG small.
        let level = libm::roundf(libm::log2f(stream.rate * 4.0)).min(10.0);
        if level >= 0.0 && !list.cut_links.get(&scene.line_key(stream.from, stream.to)).is_some_and(|is_cut| *is_cut) {
            let opacity = (0.3 + 0.1 * level).min(1.0) * if scene.narration.is_narrated { 0.65 } else { 0.9 };
            let beads = Pen::new(stream.color, 2.5 + 0.4 * level).alpha((255.0 * opacity) as u8);
            draw_beads(scene, list, (path.from, path.control, path.to), beads, stream.is_reply);
        }
    }
}

fn draw(scene: &Scene, traffic: &TrafficMatrix, list: &mut DisplayList) {
    let previous = std::mem::take(&mut list.flow_links);
    for from in 0..traffic.size {
        for to in (0..traffic.size).filter(|to| *to != from) {
            let link = traffic.between(from, to);
            if link.count == 0 {
                continue;
            }
            if let Some(groups) = &scene.collapsed {
                if let Some((from, to)) = groups.path(from, to) {
                    draw_flow(scene, list, (from, from.mix(to, 0.5), to), &link);
                }
                continue;
            }
            if link.count <= MAX_DOTS_PER_LINK {
                continue;
            }
            let endpoints = (NodeId(from as u32), NodeId(to as u32));
            let Some(path) = scene.path(endpoints.0, endpoints.1) else { continue };
            let threshold =
                if previous.binary_search(&endpoints).is_ok() { EXIT_FLOW_SPACING } else { ENTER_FLOW_SPACING };
            if path.length() > threshold * link.count as f32 {
                continue;
            }
            list.flow_links.push(endpoints);
            draw_flow(scene, list, (path.from, path.control, path.to), &link);
        }
    }
}

/// Returns the width in pixels of a flow of `rate` messages per second.
fn flow_width(rate: f32) -> f32 {
    2.5 + 1.5 * libm::log10f(1.0 + rate)
}

fn draw_flow(scene: &Scene, list: &mut DisplayList, curve: (Point, Point, Point), link: &LinkTraffic) {
    let pen = Pen::new(ColorRole::Family(link.dominant_family()), flow_width(link.rate));
    draw_beads(scene, list, curve, pen, link.replies * 2 > link.count);
}

fn draw_beads(scene: &Scene, list: &mut DisplayList, (from, via, to): (Point, Point, Point), pen: Pen, is_reply: bool) {
    let length = from.distance(to);
    if length < 2.0 || !(scene.is_visible(from, length) && scene.is_visible(to, length)) {
        return;
    }
    let (dx, dy) = ((to.x - from.x) / length, (to.y - from.y) / length);
    let lane = |at: Point| at.offset(-dy, dx, LANE_OFFSET);
    let (from, via, to) = (lane(from), lane(via), lane(to));
    let Pen { ink: color, width, alpha, .. } = pen;
    let turns = if scene.view.reduced_motion { 0.0 } else { scene.narration.clock / BEAD_SECONDS };
    let track = Pen::new(color, width + 2.0).alpha(alpha / 5);
    let beads = pen.dash(Dash::Flowing(((turns - libm::floor(turns)) * 256.0) as u8));
    // Beads of replies are hollow, as dots of replies are.
    let hollow = is_reply.then_some(Pen { ink: ColorRole::Paper, width: width * 0.45, alpha: 255, ..beads });
    for pen in [Some(track), Some(beads), hollow].into_iter().flatten() {
        list.live.items.push(Item::Curve { from, via, to, pen });
    }
    if scene.view.paused || scene.view.reduced_motion {
        // Without motion, an arrowhead shows the direction.
        let size = width * 0.7 + 3.5;
        // It is off center so that it does not collide with that of the opposite direction.
        let tip = bezier(from, via, to, 0.42).offset(dx, dy, size);
        let wing = |side: f32| tip.offset(dx, dy, -size * 1.6).offset(-dy, dx, size * 0.7 * side);
        list.live.polygon([tip, wing(1.0), wing(-1.0)], Some(color), None);
    }
}
