//! The outlines of nodes: a rounded square for a client and a circle for anything else. An icon inside shows the kind.

use crate::model::state::point_on_circle;
use crate::model::{Family, Glyph, find_kind};

use crate::scene::output::geometry::{Point, length};
use crate::scene::output::layer::{Layer, Pen};
use crate::scene::output::theme::ColorRole;

/// How far the arcs around a node extend beyond its outline, in world units.
pub(in crate::scene) const ARC_REACH: f32 = 6.0;
/// The distance from a node's center to the tip of its star, in world units.
pub(in crate::scene) const STAR_REACH: f32 = 39.0;

/// A node's screen position and appearance.
#[derive(Clone, Copy, Debug)]
pub(in crate::scene) struct Sprite {
    pub at: Point,
    pub glyph: Glyph,
    pub family: Family,
    /// Half the width and the height in pixels, if the node is drawn as a card.
    pub card: Option<Point>,
    /// Whether that card has the shape of a phone.
    pub is_phone: bool,
}

/// Returns the glyph and color family of a component kind. An unknown kind is drawn as a worker.
pub fn glyph_for_kind(name: &str) -> (Glyph, Family) {
    find_kind(name).map_or((Glyph::Worker, Family::Work), |kind| (kind.glyph, kind.family))
}

/// Half the width and half the height of a glyph, in world units.
pub const fn half_size(glyph: Glyph) -> (f32, f32) {
    if matches!(glyph, Glyph::Client) { (16.0, 16.0) } else { (26.0, 26.0) }
}

/// Returns the radius of a glyph's bounding circle, around which arcs and rings are drawn.
pub const fn radius(glyph: Glyph) -> f32 {
    if matches!(glyph, Glyph::Client) { 19.0 } else { 26.0 }
}

/// Returns the glyph scale for a zoom level. Over the full range, glyphs scale less than the distances between them.
pub fn scale_for_zoom(zoom: f32) -> f32 {
    if zoom < 0.5 { (zoom * 1.2).max(0.07) } else { (0.2 + 0.8 * zoom).min(1.7) }
}

/// Returns the distance from a glyph's center to its outline along the unit vector `(dx, dy)`.
pub fn edge_distance(glyph: Glyph, dx: f32, dy: f32) -> f32 {
    let (w, h) = half_size(glyph);
    // Rounded corners are nearer than square ones.
    if glyph == Glyph::Client { (w / dx.abs().max(dy.abs()).max(1e-6)).min(length(w, h) - 2.5) } else { w }
}

/// Draws a glyph's body, grown by `outset` pixels on every side.
pub fn draw(
    layer: &mut Layer,
    glyph: Glyph,
    at: Point,
    scale: f32,
    outset: f32,
    fill: Option<ColorRole>,
    pen: Option<Pen>,
) {
    let half = half_size(glyph).0 * scale + outset;
    if glyph == Glyph::Client {
        layer.rect(at.offset(-1.0, -1.0, half), (half * 2.0, half * 2.0), 7.0 * scale + outset, fill, pen);
    } else {
        layer.circle(at, half, fill, pen);
    }
}

/// Draws the body of a card, grown by `outset` pixels on every side.
pub(in crate::scene) fn draw_card(
    layer: &mut Layer,
    sprite: &Sprite,
    half: Point,
    outset: f32,
    fill: Option<ColorRole>,
    pen: Pen,
) {
    let (w, h) = (half.x + outset, half.y + outset);
    let radius = if sprite.is_phone { (half.x.min(half.y) * 0.24).max(10.0) } else { 10.0 };
    layer.rect(sprite.at.offset(w, h, -1.0), (2.0 * w, 2.0 * h), radius + outset, fill, Some(pen));
}

/// Draws a five-pointed star.
pub fn draw_star(layer: &mut Layer, at: Point, radius: f32) {
    // The radius of the inner corners of a pentagram, relative to that of its tips.
    const INNER: f32 = 0.381_966;
    let points = (0..10_u8).map(|corner| {
        let (x, y) = point_on_circle(f32::from(corner) / 10.0);
        at.offset(x, y, if corner.is_multiple_of(2) { radius } else { radius * INNER })
    });
    layer.polygon(points, Some(ColorRole::Star), Some(Pen::new(ColorRole::StarEdge, 1.25)));
}
