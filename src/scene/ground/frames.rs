//! What a lesson step adds to the ground: outlines around nodes, and links through relays that are not drawn.

use crate::model::{Family, Node};
use crate::scene::context::Scene;
use crate::scene::layout::Frame;
use crate::scene::nodes::labels::LabelSizes;
use crate::scene::output::geometry::{BoundingBox, Path, Point, bounding_box};
use crate::scene::output::layer::{Anchor, Dash, Layer, Pen, Text};
use crate::scene::output::text::text_width;
use crate::scene::output::theme::ColorRole;
use crate::scene::view::{PHONE_WIDTH, View};
use crate::sim::NodeId;

/// The room for a frame's title, in pixels.
pub(in crate::scene) const TITLE_HEIGHT: f32 = 16.0;
/// The width of a rack's rails as a share of its margin, and the distance between their holes.
const RAIL_SHARE: f32 = 0.64;
const HOLE_PITCH: f32 = 14.0;

/// Returns the room between a frame and its nodes, in pixels.
pub(in crate::scene) fn frame_margin(view: &View) -> f32 {
    if view.width < PHONE_WIDTH { 7.0 } else { 14.0 }
}

pub(super) struct DrawnFrame {
    bounds: BoundingBox,
    margin: f32,
    label: String,
    is_rack: bool,
}

pub(super) fn measure(scene: &Scene) -> Vec<DrawnFrame> {
    scene.layout.focus().frames.iter().filter_map(|frame| measure_frame(scene, frame)).collect()
}

fn measure_frame(scene: &Scene, frame: &Frame) -> Option<DrawnFrame> {
    let mut corners = Vec::new();
    for (id, _, sprite) in scene.shapes() {
        if !frame.nodes.iter().any(|name| scene.world.matches_target(id, name)) {
            continue;
        }
        let BoundingBox { min, max } = scene.body(sprite);
        corners.extend([min, max]);
        if sprite.card.is_none() {
            // Its name and its status are below it.
            let half_width = text_width(&scene.layout.label(scene.world, id), LabelSizes::REGULAR.name_size) * 0.5;
            let bottom = max.y + LabelSizes::REGULAR.height(true);
            corners.extend([-half_width, half_width].map(|dx| Point::new(sprite.at.x + dx, bottom)));
        }
    }
    let (min, max) = bounding_box(corners)?;
    let margin = frame_margin(scene.view);
    let mut bounds = BoundingBox { min, max }.grow(margin);
    bounds.min.y -= TITLE_HEIGHT;
    bounds.max.y -= margin * 0.25;
    Some(DrawnFrame { bounds, margin, label: tr!("{}", frame.label), is_rack: frame.is_rack })
}

impl DrawnFrame {
    pub fn title(&self) -> Text {
        let BoundingBox { min, max } = self.bounds;
        let at = Point::new(min.x.midpoint(max.x), min.y + TITLE_HEIGHT * 0.75 + self.margin * 0.25);
        Text { weight: 600, halo: false, anchor: Anchor::Middle, ..Text::label(at, &self.label, ColorRole::Muted) }
    }

    pub fn draw(&self, layer: &mut Layer) {
        let BoundingBox { min, max } = self.bounds;
        let size = (max.x - min.x, max.y - min.y);
        if !self.is_rack {
            let pen = Pen::new(ColorRole::Line, 1.25).dash(Dash::Dashed);
            return layer.rect(min, size, 14.0, Some(ColorRole::Panel), Some(pen));
        }
        layer.rect(min, size, 3.0, Some(ColorRole::Panel), Some(Pen::new(ColorRole::Muted, 2.0)));
        let rail = self.margin * RAIL_SHARE;
        for left in [min.x, max.x - rail] {
            layer.rect(Point::new(left, min.y), (rail, size.1), 2.0, Some(ColorRole::Muted), None);
            for hole in 1..(size.1 / HOLE_PITCH) as u16 {
                let at = Point::new(left + rail * 0.5, min.y + f32::from(hole) * HOLE_PITCH);
                layer.circle(at, rail / 6.0, Some(ColorRole::Paper), None);
            }
        }
    }
}

/// Returns the lines from each client to the nodes that it reaches through a relay.
pub(super) fn relayed_links(scene: &Scene) -> Vec<(NodeId, NodeId, Path)> {
    let relays = &scene.layout.focus().relays;
    if relays.is_empty() {
        return Vec::new();
    }
    let is_relay = |id: NodeId| scene.world.group_index(id).is_some_and(|group| relays.contains(&group));
    let share_relay = |a: &Node, b: &Node| a.links.iter().any(|link| is_relay(link.to) && b.link(link.to).is_some());
    let mut paths = Vec::new();
    for (from, client, _) in scene.shapes().filter(|(_, _, sprite)| sprite.family == Family::People) {
        for (to, node, sprite) in scene.shapes() {
            // A relay talks to a supervisor about itself, and passes nothing on to it.
            if !matches!(sprite.family, Family::People | Family::Control) && share_relay(client, node) {
                paths.extend(scene.path(from, to).map(|path| (from, to, path)));
            }
        }
    }
    paths
}
