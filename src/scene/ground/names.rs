//! The names of nodes and stacks.

use crate::model::{Family, Node};
use crate::scene::context::Scene;
use crate::scene::layout::LayoutKind;
use crate::scene::nodes::glyph::{ARC_REACH, STAR_REACH, Sprite};
use crate::scene::nodes::labels::{LabelRequest, LabelSizes, Surroundings, place_labels};
use crate::scene::output::display_list::{DisplayList, StatusLine};
use crate::scene::output::geometry::{BoundingBox, Point, bounding_box};
use crate::scene::output::layer::{Anchor, Text};
use crate::scene::output::theme::ColorRole;
use crate::sim::{NodeId, Status};

/// Places the names, if possible clear of `lines`, and the status lines below them.
pub(super) fn draw_names(scene: &Scene, list: &mut DisplayList, lines: &[(Point, Point)]) {
    let visible = scene.shapes().filter(|(_, _, sprite)| scene.is_visible(sprite.at, 30.0));
    // A card has its name inside.
    let (cards, shapes): (Vec<_>, Vec<_>) = visible.partition(|(_, _, sprite)| sprite.card.is_some());
    let requests: Vec<LabelRequest> =
        shapes.iter().map(|(id, node, sprite)| request(scene, *id, node, sprite)).collect();
    let mut obstacles: Vec<BoundingBox> = list.ground.texts.iter().map(Text::bounds).collect();
    obstacles.extend(cards.iter().map(|(_, _, sprite)| scene.body(sprite)));
    let canvas = BoundingBox {
        min: Point::new(0.0, scene.view.insets.top),
        max: Point::new(scene.view.width, scene.view.height - scene.narration.footer.height),
    };
    let (font, labels) = place_labels(&requests, &Surroundings { canvas, obstacles: &obstacles, lines });
    let mut named_groups: Vec<u32> = cards.iter().map(|(_, node, _)| node.template).collect();
    for label in labels {
        let (id, node, sprite) = shapes[label.request_index];
        named_groups.push(node.template);
        list.status_lines.push(StatusLine {
            node: id,
            at: label.status_at,
            anchor: label.anchor,
            width: label.status_width,
            size: font.status_size,
            is_name_complete: *label.text == *node.name,
        });
        let is_quiet = scene.stack(id).is_none() && (node.status == Status::Crashed || is_idle_client(node, sprite));
        let color = if is_quiet { ColorRole::Muted } else { ColorRole::Text };
        let name = Text { size: font.name_size, anchor: label.anchor, ..Text::label(label.at, label.text, color) };
        list.placer.place(&mut list.ground, name);
    }
    for (template, title) in scene.layout.group_titles().iter() {
        if !named_groups.contains(template) {
            draw_group_title(scene, list, *template, title, font);
        }
    }
}

/// Returns whether a node is a running client, which has no status line.
pub(in crate::scene) fn is_idle_client(node: &Node, sprite: &Sprite) -> bool {
    sprite.family == Family::People && node.status == Status::Up
}

fn request(scene: &Scene, id: NodeId, node: &Node, sprite: &Sprite) -> LabelRequest {
    let is_client = is_idle_client(node, sprite) && scene.stack(id).is_none();
    let half_size = match is_client {
        true => scene.body_half_size(sprite) + 3.0,
        false => scene.radius(sprite) + (ARC_REACH * scene.scale).max(2.0),
    };
    // A packed node shows its number inside, unless it is down.
    let is_numbered = scene.layout.is_packed(id) && scene.badges.contains_key(&id);
    let is_in_column = !matches!(scene.layout.kind(), LayoutKind::Ring | LayoutKind::Force | LayoutKind::Map);
    LabelRequest {
        center: sprite.at,
        half_size,
        headroom: if is_client { 0.0 } else { (STAR_REACH * scene.scale - half_size).max(0.0) },
        text: if is_numbered { String::new() } else { scene.layout.label(scene.world, id) },
        has_status: !is_client,
        group: is_in_column.then_some(node.template),
    }
}

/// Labels a group as a whole, because none of its nodes has room for a name.
fn draw_group_title(scene: &Scene, list: &mut DisplayList, template: u32, title: &str, font: LabelSizes) {
    let members = || scene.shapes().filter(|(_, node, _)| node.template == template).map(|(_, _, sprite)| sprite);
    let Some((min, max)) = bounding_box(members().map(|sprite| sprite.at)) else { return };
    let gap = members().next().map_or(0.0, |sprite| scene.radius(sprite)) + 3.0;
    let (middle, size) = (min.mix(max, 0.5), font.name_size);
    let sides = [
        (Point::new(middle.x, max.y + gap + size * 0.8), Anchor::Middle),
        (Point::new(middle.x, min.y - gap - size * 0.2), Anchor::Middle),
        (Point::new(max.x + gap, middle.y + size * 0.3), Anchor::Start),
        (Point::new(min.x - gap, middle.y + size * 0.3), Anchor::End),
    ];
    let text = |(at, anchor)| Text { size, anchor, ..Text::label(at, title, ColorRole::Text) };
    let _ = sides.into_iter().any(|side| list.placer.place(&mut list.ground, text(side)));
}
