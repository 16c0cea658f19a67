//! The state view of a cellular network: phones on the ring road, and the cells that they move through.

use crate::model::Node;
use crate::model::state::{
    Badge, Chip, Diagram, Fill, Hue, Marker, Panel, PanelPriority, Scope, Shape, StateView, Widget, owner_hue,
    point_on_circle,
};
use crate::sim::Time;

use super::phone::{CallState, Phone};
use super::protocol::TOWER_SPACING;
use super::subject::{SUBJECTS, mishap};
use super::tower::Tower;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: SUBJECTS,
    default_subject: Some("channels"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

const CENTER: (f32, f32) = (0.5, 0.5);
const ROAD_RADIUS: f32 = 0.31;

fn polar(turn: f32, radius: f32) -> (f32, f32) {
    // The first tower is at the top left.
    let (x, y) = point_on_circle(turn - 0.125);
    (CENTER.0 + x * radius, CENTER.1 + y * radius)
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let towers = scope.all::<Tower>();
    let count = towers.len().max(1);
    let hue_of = |index: usize| owner_hue(towers[index].node);
    let site = |index: usize| polar(index as f32 / count as f32, ROAD_RADIUS + 0.09);
    let (mut shapes, mut outlines, mut markers) = (Vec::new(), Vec::new(), Vec::new());
    for (index, tower) in towers.iter().enumerate() {
        let radius = (1.1 / count as f32).min(0.265);
        let points = Shape::ellipse(polar(index as f32 / count as f32, ROAD_RADIUS), (radius, radius));
        let (hue, fill) =
            if scope.label(tower.id).down { (Hue::Bad, Fill::Dashed) } else { (hue_of(index), Fill::Light) };
        outlines.push(Shape::Line { points: points.clone(), hue, width: 1.0, dashed: fill == Fill::Dashed });
        shapes.push(Shape::Area { points, hue, fill });
        let chip = match tower.state.map(|state| state.channels.len() as u32) {
            Some(used) => {
                Chip::solid(tr!("{used}/{} channels", tower.config.channels), hue.bad_if(used >= tower.config.channels))
            }
            None => scope.outage_chip(tower.id),
        };
        markers.push(Marker::new(site(index), chip).for_node(tower.id, scope.name(tower.id)));
    }
    // The outlines show where cells overlap.
    shapes.append(&mut outlines);
    shapes.push(Shape::Line {
        points: Shape::ellipse(CENTER, (ROAD_RADIUS, ROAD_RADIUS)),
        hue: Hue::Plain,
        width: 1.5,
        dashed: true,
    });
    for phone in scope.all::<Phone>() {
        let Some(state) = phone.state else { continue };
        let position = polar(state.position as f32 / (TOWER_SPACING * count as i64) as f32, ROAD_RADIUS - 0.02);
        let serving = towers.iter().position(|tower| Some(tower.id) == state.serving_tower);
        let in_call = state.call_state == CallState::Connected;
        shapes.extend(serving.filter(|_| in_call).map(|index| Shape::line(position, site(index), hue_of(index), 2.0)));
        let caption = mishap(scope, phone.id).unwrap_or_default();
        let hue = serving.map_or(Hue::Bad, hue_of).bad_if(!caption.is_empty());
        let chip = Chip::new(scope.name_suffix(phone.id), hue, if in_call { Fill::Solid } else { Fill::Light });
        markers.push(Marker::new(position, chip).for_node(phone.id, caption));
    }
    let map = Widget::Diagram(Diagram { aspect: (1.0, 1.7), shapes, markers });
    vec![Panel::new(
        "cells",
        PanelPriority::Main,
        "Cells and moving phones",
        "solid: in a call · color: the serving tower",
        map,
    )]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    if let Some((phone, ..)) = node.component::<Phone>() {
        return Some(Badge { no_star: true, solid: phone?.call_state == CallState::Connected, ..Badge::default() });
    }
    let (tower, config, _) = node.component::<Tower>()?;
    Some(
        Badge::value(format!("{}/{}", tower?.channels.len(), config.channels))
            .caption("")
            .colored(owner_hue(node), false),
    )
}
