//! What an architecture adds to the canvas: arrowheads, the bottleneck, and the handles from which arrows are dragged.

use crate::common::calls::has_call;
use crate::model::find_kind;
use crate::model::state::{SATURATION_THRESHOLD, format_percent};
use crate::sim::{NodeId, Status};

use crate::scene::context::Scene;
use crate::scene::output::display_list::{DisplayList, Target};
use crate::scene::output::geometry::{BoundingBox, Point};
use crate::scene::output::layer::{Dash, Layer, Pen, Text};
use crate::scene::output::placer::TextPlacer;
use crate::scene::output::theme::ColorRole;

const HANDLE_RADIUS: f32 = 8.0;

/// Draws the links that are calls as arrows.
pub(in crate::scene) fn draw_call_arrows(scene: &Scene, layer: &mut Layer, labels: &[BoundingBox]) {
    let world = scene.world;
    if !scene.is_detailed {
        return;
    }
    for (id, node) in world.nodes() {
        for callee in node.links.iter().filter_map(|link| world.node(link.to)) {
            let is_evident = !scene.view.designing && scene.layout.are_in_adjacent_tiers(id, callee.id);
            if is_evident || !has_call(world.templates(), node.template, callee.template) {
                continue;
            }
            let Some(path) = scene.path(id, callee.id) else { continue };
            // Queues and names surround the nodes, so the arrowhead is drawn along the line.
            let is_clear =
                |t: &f32| !labels.iter().any(|label| label.overlaps(&BoundingBox::around(path.at(*t).0, 8.0)));
            let Some(t) = [0.68, 0.55, 0.8, 0.4].into_iter().find(is_clear) else { continue };
            let (tip, dx, dy) = path.at(t);
            let base = tip.offset(dx, dy, -8.0);
            layer.polygon([tip, base.offset(-dy, dx, 4.0), base.offset(dy, -dx, 4.0)], Some(ColorRole::Line), None);
        }
    }
}

/// Highlights every link of the selected arrow, because its settings apply to all of them.
pub(in crate::scene) fn draw_selected_arrow(scene: &Scene, list: &mut DisplayList) {
    let Some(Target::Link(a, b)) = scene.view.selected.filter(|_| scene.view.designing && scene.is_detailed) else {
        return;
    };
    let group = |id| scene.world.node(id).map_or(&[][..], |node| scene.world.members(node.template as usize));
    for (from, to) in group(a).iter().flat_map(|from| group(b).iter().map(move |to| (*from, *to))) {
        list.highlight_link(scene, from, to, Pen::new(ColorRole::Focus, 2.0));
    }
}

/// Rings the nodes of the bottleneck, and labels one of them.
pub(in crate::scene) fn draw_bottleneck(scene: &Scene, placer: &mut TextPlacer, layer: &mut Layer) {
    let Some((template, utilization)) = scene.view.bottleneck.filter(|_| scene.is_detailed) else { return };
    let is_saturated = utilization >= SATURATION_THRESHOLD;
    let (ring_color, color) =
        if is_saturated { (ColorRole::Warn, ColorRole::WarnText) } else { (ColorRole::Line, ColorRole::Muted) };
    let utilization = format_percent(utilization);
    let text = if is_saturated { tr!("bottleneck {utilization}") } else { tr!("busiest {utilization}") };
    let mut is_labeled = false;
    let running = scene.shapes().filter(|(_, node, _)| node.template == template && node.status == Status::Up);
    // The slots of a card already show how busy it is.
    let is_urgent = !scene.layout.focus().is_step && (is_saturated || scene.view.designing);
    for (id, _, sprite) in running.filter(|(.., sprite)| sprite.card.is_none() || is_urgent) {
        let radius = sprite.card.map_or(scene.radius(sprite), |half| half.y) + 5.0;
        scene.draw_outline(
            layer,
            id,
            5.0,
            Pen::new(ring_color, if is_saturated { 2.5 } else { 1.25 }).dash(Dash::Dashed),
        );
        let label = Text { weight: 600, ..Text::label(sprite.at, text.clone(), color) };
        is_labeled = is_labeled || placer.place_near(layer, radius + 2.0, &label);
    }
}

/// Returns one node of each group that can call another, with the center of its handle.
fn handles<'a>(scene: &'a Scene) -> impl Iterator<Item = (NodeId, Point)> + 'a {
    let templates = scene.world.templates().iter().enumerate().filter(|_| scene.view.designing);
    let callers =
        templates.filter(|(_, template)| find_kind(template.kind).is_some_and(|kind| kind.call_role.can_call()));
    callers.filter_map(|(index, _)| {
        let members = scene.world.members(index);
        let id = *members.get(members.len() / 2)?;
        let sprite = scene.sprite(id)?;
        let x = sprite.at.x + scene.half_size(sprite).0 + HANDLE_RADIUS - 1.0;
        // The handle of a node at the canvas's edge moves onto that node.
        let limit = scene.view.width.max(sprite.at.x + scene.half_size(sprite).0) - HANDLE_RADIUS - 1.0;
        Some((id, Point::new(x.min(limit), sprite.at.y)))
    })
}

/// Keeps labels and queues from under the handles.
pub(in crate::scene) fn reserve_handles(scene: &Scene, placer: &mut TextPlacer) {
    for BoundingBox { min, max } in handles(scene).map(|(_, at)| BoundingBox::around(at, HANDLE_RADIUS)) {
        placer.reserve(min, max);
    }
}

pub(in crate::scene) fn draw_handles(scene: &Scene, list: &mut DisplayList) {
    list.handles.clear();
    for (id, at) in handles(scene) {
        let pen = Pen::new(ColorRole::Focus, 1.5);
        list.over.circle(at, HANDLE_RADIUS, Some(ColorRole::Paper), Some(pen));
        list.over.line(at.offset(-4.0, 0.0, 1.0), at.offset(4.0, 0.0, 1.0), pen);
        list.over.polyline([(0.5, -3.5), (4.0, 0.0), (0.5, 3.5)].map(|(dx, dy)| at.offset(dx, dy, 1.0)), pen);
        list.handles.push((id, at));
    }
}

impl DisplayList {
    /// Returns the node whose arrow handle is at a point.
    pub fn handle_at(&self, at: Point, touch: bool) -> Option<NodeId> {
        let hit_radius = HANDLE_RADIUS + if touch { 6.0 } else { 2.0 };
        self.handles.iter().find(|(_, center)| center.distance(at) <= hit_radius).map(|(id, _)| *id)
    }
}
