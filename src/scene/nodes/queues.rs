//! The queue of a node that has no slots inside: a tray of slots below its card, and a pile of the rest beside it.

use crate::model::Node;

use crate::scene::context::Scene;
use crate::scene::output::display_list::{DisplayList, Dot};
use crate::scene::output::geometry::Point;
use crate::scene::output::placer::TextPlacer;
use crate::scene::output::theme::ColorRole;

const ROWS: usize = 5;
/// The status line has the length of a longer queue.
const MAX_DOTS: usize = 40;

pub(in crate::scene) fn draw(scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList, node: &Node) {
    if node.queue_len() > 0
        && scene.stack(node.id).is_none()
        && let Some(tray) = super::station::Station::tray(scene, node, placer)
    {
        return tray.draw_tray(scene, placer, list);
    }
    draw_pile(scene, placer, list, node, 0);
}

/// Draws a dot per message after those that are `shown`. The dots take the side with more room, and stop before a label, a
/// node or the edge.
pub(super) fn draw_pile(scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList, node: &Node, shown: usize) {
    let Some(sprite) = scene.sprite(node.id) else { return };
    let stack = scene.stack(node.id);
    let waiting = stack.map_or(node.queue_len(), |stack| stack.queue_len) - shown;
    if waiting == 0 {
        return;
    }
    let is_full = stack.map_or(node.queue_len() >= node.machine.inbox as usize, |stack| stack.is_queue_full);
    let pitch = 7.0 * scene.scale.min(1.1);
    let rows = waiting.min(ROWS) as f32;
    let reach = sprite.card.map_or(scene.radius(sprite), |half| half.x) + 1.0;
    let corner = |side: f32, column: usize| {
        Point::new(
            sprite.at.x + side * (reach + (column + 1) as f32 * pitch) - pitch * 0.4,
            sprite.at.y - rows * 0.5 * pitch,
        )
    };
    let far_corner = |corner: Point| corner.offset(0.8, rows, pitch);
    let [left, right] = [-1.0, 1.0].map(|side| {
        let corners = (0..waiting.min(MAX_DOTS).div_ceil(ROWS)).map(|column| corner(side, column));
        corners.take_while(|at| placer.is_free(*at, far_corner(*at))).count()
    });
    let side = if left >= right { -1.0 } else { 1.0 };
    let members =
        if stack.is_some() { scene.world.members(node.template as usize) } else { std::slice::from_ref(&node.id) };
    let queued = members.iter().filter_map(|id| scene.world.node(*id)).flat_map(Node::traced_inbox);
    for (index, (message, request)) in queued.skip(shown).take(left.max(right) * ROWS).enumerate() {
        let top = corner(side, index / ROWS);
        if index % ROWS == 0 {
            placer.reserve(top, far_corner(top));
        }
        let ink = if is_full {
            ColorRole::Warn
        } else {
            scene.request_color(request).unwrap_or(ColorRole::Family(sprite.family))
        };
        list.dots.push(Dot::plain(
            top.offset(0.4, (index % ROWS) as f32 + 0.4, pitch),
            0.4 * pitch,
            ink,
            message.record,
        ));
        list.landed.push(message.record);
    }
}
