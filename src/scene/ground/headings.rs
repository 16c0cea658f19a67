//! The headings above tiers.

use crate::scene::context::Scene;
use crate::scene::fit::HEADING_GAP;
use crate::scene::geometry::Point;
use crate::scene::glyph::STAR_REACH;
use crate::scene::layer::{MIN_TEXT_SIZE, Text};
use crate::scene::layout::{HEADING_OFFSET, Heading};
use crate::scene::text::text_width;
use crate::scene::theme::ColorRole;

pub(super) const HEADING_SIZE: f32 = MIN_TEXT_SIZE;
/// Headings are hidden below this scale.
const MIN_SCALE: f32 = 0.5;
/// The maximum horizontal distance from a heading to its tier's nearest node, in world units: half the tier spacing.
const TIER_HALF_WIDTH: f32 = 95.0;

/// Returns the headings of the tiers that have a node to show.
pub(super) fn texts(scene: &Scene) -> Vec<Text> {
    let headings = scene.layout.headings().iter().filter(|_| scene.scale >= MIN_SCALE && !scene.layout.has_cards());
    headings
        .filter(|heading| scene.view.only.is_empty() || has_nodes(scene, heading))
        .map(|heading| text(scene, heading))
        .collect()
}

fn has_nodes(scene: &Scene, heading: &Heading) -> bool {
    let (at, max_distance) = (scene.view.to_screen(heading.at), TIER_HALF_WIDTH * scene.view.scale().x);
    scene.shapes().any(|(_, _, sprite)| (sprite.at.x - at.x).abs() < max_distance)
}

fn text(scene: &Scene, heading: &Heading) -> Text {
    let top_node = scene.view.to_screen(heading.at.offset(0.0, 1.0, HEADING_OFFSET));
    // A heading sticks to the top edge during scrolling.
    let y = (top_node.y - STAR_REACH * scene.scale - HEADING_GAP).max(HEADING_SIZE + 2.0);
    let title = heading.title.to_uppercase();
    // The outermost headings stay on the canvas as long as their tiers do.
    let (half, width) = (0.5 * text_width(&title, HEADING_SIZE) + 3.0, scene.view.width);
    let x = if (0.0..=width).contains(&top_node.x) { top_node.x.max(half).min(width - half) } else { top_node.x };
    Text { size: HEADING_SIZE, ..Text::label(Point::new(x, y), title, ColorRole::Muted) }
}
