//! What an architecture adds to the canvas: arrowheads, the bottleneck, and the handles from which arrows are dragged.

use crate::model::kind;
use crate::model::state::percent;
use crate::sim::NodeId;
use crate::systems::traffic::{SATURATED, calls, can_call};

use super::ground::stroke;
use super::list::{Dash, DisplayList, Layer, Pen, Point, Target, Text};
use super::path::Stage;
use super::placer::Placer;
use super::theme::Ink;

const HANDLE_RADIUS: f32 = 8.0;

/// Draws the links that are calls as arrows.
pub(super) fn arrows(stage: &Stage, layer: &mut Layer) {
    let world = stage.world;
    for (id, node) in world.nodes().filter(|_| stage.detailed) {
        let is_called =
            |to: &NodeId| world.node(*to).is_some_and(|to| calls(world.templates(), node.template, to.template));
        for path in node.links.iter().map(|link| link.to).filter(is_called).filter_map(|to| stage.path(id, to)) {
            // Queues and names surround the nodes, so the arrowhead is drawn along the line.
            let (tip, dx, dy) = path.at(0.68);
            let base = tip.towards(dx, dy, -8.0);
            layer.polygon([tip, base.towards(-dy, dx, 4.0), base.towards(dy, -dx, 4.0)], Some(Ink::Line), None);
        }
    }
}

/// Highlights every link of the selected arrow, because its settings apply to all of them.
pub(super) fn selected_arrow(stage: &Stage, layer: &mut Layer) {
    let Some(Target::Link(a, b)) = stage.view.selected.filter(|_| stage.view.designing && stage.detailed) else {
        return;
    };
    let group = |id| stage.world.node(id).map_or(&[][..], |node| stage.world.members(node.template as usize));
    for path in group(a).iter().flat_map(|from| group(b).iter().filter_map(|to| stage.path(*from, *to))) {
        stroke(layer, &path, Pen::new(Ink::Focus, 2.0));
    }
}

/// Rings the nodes of the bottleneck, and labels one of them.
pub(super) fn bottleneck(stage: &Stage, free: &mut Placer, layer: &mut Layer) {
    let Some((template, utilization)) = stage.view.bottleneck.filter(|_| stage.detailed) else { return };
    let is_saturated = utilization >= SATURATED;
    let (line, ink) = if is_saturated { (Ink::Warn, Ink::WarnText) } else { (Ink::Line, Ink::Muted) };
    let utilization = percent(utilization);
    let text = if is_saturated { tr!("bottleneck {utilization}") } else { tr!("busiest {utilization}") };
    let mut is_labeled = false;
    for spot in stage.world.members(template as usize).iter().filter_map(|id| stage.spot(*id)) {
        let radius = stage.around(spot) + 5.0;
        layer.circle(
            spot.at,
            radius,
            None,
            Some(Pen::new(line, if is_saturated { 2.5 } else { 1.25 }).dash(Dash::Dashed)),
        );
        let label = Text { weight: 600, ..Text::label(spot.at, text.clone(), ink) };
        is_labeled = is_labeled || free.place_near(layer, radius + 2.0, &label);
    }
}

/// Draws one handle for each group that can call another.
pub(super) fn handles(stage: &Stage, list: &mut DisplayList) {
    list.handles.clear();
    let templates = stage.world.templates().iter().enumerate().filter(|_| stage.view.designing);
    for (index, _) in templates.filter(|(_, template)| kind(template.kind).is_some_and(can_call)) {
        let members = stage.world.members(index);
        let Some((id, spot)) = members.get(members.len() / 2).and_then(|id| Some((*id, stage.spot(*id)?))) else {
            continue;
        };
        let at = spot.at.towards(1.0, 0.0, stage.half(spot).0 + HANDLE_RADIUS - 1.0);
        let pen = Pen::new(Ink::Focus, 1.5);
        list.over.circle(at, HANDLE_RADIUS, Some(Ink::Paper), Some(pen));
        list.over.line(at.towards(-4.0, 0.0, 1.0), at.towards(4.0, 0.0, 1.0), pen);
        list.over.polyline([(0.5, -3.5), (4.0, 0.0), (0.5, 3.5)].map(|(dx, dy)| at.towards(dx, dy, 1.0)), pen);
        list.handles.push((id, at));
    }
}

impl DisplayList {
    /// Returns the node whose arrow handle is at a point.
    pub fn handle_at(&self, at: Point, touch: bool) -> Option<NodeId> {
        let reach = HANDLE_RADIUS + if touch { 6.0 } else { 2.0 };
        self.handles.iter().find(|(_, center)| center.distance(at) <= reach).map(|(id, _)| *id)
    }
}
