//! Fits a layout to the canvas. Distances scale, and each axis on its own, but text does not, so the margins are in
//! pixels and follow from the names at the edges.

use crate::model::Node;

use crate::scene::ground::{TITLE_HEIGHT, frame_margin};
use crate::scene::layout::{Aspect, Footprint, Layout, LayoutKind};
use crate::scene::nodes::glyph::{ARC_REACH, STAR_REACH, glyph_for_kind, radius, scale_for_zoom};
use crate::scene::nodes::labels::{LabelSizes, MIN_STATUS_WIDTH};
use crate::scene::output::geometry::{Point, clamp};
use crate::scene::view::{Camera, FIT_ZOOM, MIN_ZOOM, View};

/// The room that the boxes of a map and their titles take around a node, in pixels.
const ZONE_MARGIN: f32 = 12.0;
const REGION_MARGIN: f32 = 26.0;
/// The room around a card for its marks, in pixels.
const CARD_MARGIN: f32 = 6.0;
/// A lesson step keeps a margin on each side: this share of what the canvas is wider than a phone's.
const SIDE_MARGIN_SHARE: f32 = 0.04;
const NARROW_WIDTH: f32 = 390.0;
/// The largest ratio between the scales of the axes for a layout that has a shape to keep, such as a ring.
const MAX_DISTORTION: f32 = 1.6;
/// The same on a low canvas.
const MAX_LOW_DISTORTION: f32 = 3.6;
/// Columns and rows have no shape to keep, and stretch up to this many pixels per world unit.
const MAX_AXIS_SCALE: f32 = 2.2;
/// Names beside the outermost nodes get at most this share of the canvas's width on each side.
const MAX_NAME_SHARE: f32 = 0.24;
/// On a canvas lower than this, the names of a ring go beside its nodes.
const FLAT_RING_HEIGHT: f32 = 200.0;
/// A bent link starts at the outlines of its nodes and carries messages, so it needs this much more than its bend.
const BULGE_ROOM: f32 = 1.25;
/// Margins and scales depend on each other, and settle within this many rounds.
const ROUNDS: usize = 4;

/// Returns the scale of glyphs, given the zoom and the pixels per world unit on each axis. Nodes keep a gap between
/// them, and stay readable on a small canvas while they have room.
pub(in crate::scene) fn glyph_scale(layout: &Layout, zoom: f32, scale: Point) -> f32 {
    /// The scale that nodes keep while the gap between them is several times their size.
    const READABLE: f32 = 0.85;
    /// Stretching an axis enlarges nodes only up to what this zoom would.
    const MAX_STRETCHED_ZOOM: f32 = 1.1;
    if layout.is_board() {
        return zoom.min(1.0);
    }
    let Some(touching) = layout.touching_scale(scale) else { return scale_for_zoom(zoom) };
    let mean_zoom = (scale.x * scale.y).sqrt().min(zoom.max(MAX_STRETCHED_ZOOM));
    scale_for_zoom(mean_zoom).max(READABLE.min(touching * 0.36)).min(touching * 0.8)
}

/// Returns the radius of the circle around a node, or half the height of its card, in pixels.
pub(crate) fn node_radius(node: &Node, layout: &Layout, view: &View) -> f32 {
    let round = || radius(glyph_for_kind(node.kind).0) * glyph_scale(layout, view.camera.zoom, view.scale());
    layout.card_half_size(node.template).map_or_else(round, |half| half.y)
}

/// How far the picture extends beyond the outermost node centers along one axis, in pixels.
#[derive(Clone, Copy, Default)]
struct Margins {
    before: f32,
    after: f32,
}

/// One axis of the layout and of the canvas.
#[derive(Clone, Copy)]
struct Axis {
    /// The range of node centers, in world units.
    min: f32,
    max: f32,
    /// The uncovered part of the canvas, in pixels.
    start: f32,
    length: f32,
    margins: Margins,
}

impl Axis {
    /// Returns the pixels per world unit at which the layout fills this axis.
    fn filling_scale(&self) -> f32 {
        let room = (self.length - self.margins.before - self.margins.after).max(self.length * 0.25);
        room / (self.max - self.min).max(1e-3)
    }

    /// Widens the margins for something that reaches `before` and `after` pixels from the world coordinate `at`.
    fn include(&mut self, at: f32, scale: f32, before: f32, after: f32) {
        self.margins.before = self.margins.before.max(before - (at - self.min) * scale);
        self.margins.after = self.margins.after.max(after - (self.max - at) * scale);
    }

    /// Returns the world coordinate at the middle of a canvas of this `size` if the picture is centered.
    fn camera(&self, size: f32, scale: f32) -> f32 {
        let middle = self.start + (self.length + self.margins.before - self.margins.after) * 0.5;
        (self.min + self.max) * 0.5 + (size * 0.5 - middle) / scale
    }
}

/// Returns the camera that shows everything, and the stretch that then fills the other axis.
pub(in crate::scene) fn fit(view: &View, layout: &Layout) -> (Camera, Point) {
    if layout.is_board() {
        let insets = view.insets;
        return (
            Camera { x: 0.5 * (insets.right - insets.left), y: 0.5 * (insets.bottom - insets.top), zoom: 1.0 },
            Point::default(),
        );
    }
    let Some((min, max)) = layout.bounds() else { return Default::default() };
    let axis = |min, max, size: f32, before: f32, after: f32| {
        let padding = clamp((size - before - after - 240.0) * 0.045, 3.0, 28.0);
        let length = (size - before - after - 2.0 * padding).max(40.0);
        Axis { min, max, start: before + padding, length, margins: Margins::default() }
    };
    let mut x = axis(min.x, max.x, view.width, view.insets.left, view.insets.right);
    let mut y = axis(min.y, max.y, view.height, view.insets.top, view.insets.bottom);
    // A large layout is represented by two nameless nodes at its corners.
    let corners = [min, max].map(Footprint::nameless);
    let footprints = if layout.footprints().is_empty() { &corners } else { layout.footprints() };
    let font = if view.is_small() { LabelSizes::COMPACT } else { LabelSizes::REGULAR };
    let is_flat_ring = layout.kind() == LayoutKind::Ring && y.length < FLAT_RING_HEIGHT;
    let mut scale = scales(view, layout, &x, &y);
    let mut is_beside = vec![is_flat_ring; footprints.len()];
    for round in 0..ROUNDS {
        let glyph = glyph_scale(layout, zoom_of(scale), scale);
        // Decide once, when the scale allows for names below the nodes, so that the rounds converge.
        if round == 1 && !is_flat_ring {
            is_beside = footprints.iter().map(|own| is_crowded(own, footprints, scale, glyph, font)).collect();
        }
        x.margins = Margins::default();
        y.margins = Margins::default();
        for (footprint, is_beside) in footprints.iter().zip(&is_beside) {
            let mut reach = Reach::of(footprint, glyph, font, *is_beside, view, layout);
            if !layout.focus().frames.is_empty() {
                let margin = frame_margin(view);
                reach.side += margin;
                reach.up += margin + TITLE_HEIGHT - CARD_MARGIN;
                reach.down += margin * 0.5;
            }
            if layout.focus().is_step {
                reach.side += (view.width - NARROW_WIDTH).max(0.0) * SIDE_MARGIN_SHARE;
            }
            x.include(footprint.at.x, scale.x, reach.side, reach.side);
            y.include(footprint.at.y, scale.y, reach.up, reach.down);
        }
        for (at, bulge) in layout.bulges() {
            let (dx, dy) = (bulge.x * scale.x.min(glyph) * BULGE_ROOM, bulge.y * scale.y.min(glyph) * BULGE_ROOM);
            x.include(at.x, scale.x, -dx, dx);
            y.include(at.y, scale.y, -dy, dy);
        }
        scale = scales(view, layout, &x, &y);
    }
    let zoom = zoom_of(scale);
    let camera = Camera { x: x.camera(view.width, scale.x), y: y.camera(view.height, scale.y), zoom };
    (camera, Point::new(scale.x / zoom - 1.0, scale.y / zoom - 1.0))
}

/// Returns the part of the axes' scales that is zoom. The rest is stretch.
fn zoom_of(scale: Point) -> f32 {
    scale.x.min(scale.y).min(FIT_ZOOM)
}

/// Returns the pixels per world unit on each axis that fill the canvas as far as the layout may be distorted.
fn scales(view: &View, layout: &Layout, x: &Axis, y: &Axis) -> Point {
    let zoom = x.filling_scale().min(y.filling_scale()).clamp(MIN_ZOOM, FIT_ZOOM);
    let limit = match layout.kind() {
        _ if layout.footprints().is_empty() => zoom * MAX_DISTORTION,
        _ if layout.has_cards() => MAX_AXIS_SCALE,
        LayoutKind::Tiers | LayoutKind::Rows | LayoutKind::Grid | LayoutKind::Map => MAX_AXIS_SCALE,
        LayoutKind::Ring | LayoutKind::Force if view.aspect() == Aspect::Low => zoom * MAX_LOW_DISTORTION,
        LayoutKind::Ring | LayoutKind::Force => zoom * MAX_DISTORTION,
    };
    // An axis without extent has nothing to stretch.
    let scale = |axis: &Axis| if axis.max - axis.min < 1.0 { zoom } else { clamp(axis.filling_scale(), zoom, limit) };
    Point::new(scale(x), scale(y))
}

/// Returns whether a node's column is so tight that names do not fit between its nodes.
fn is_crowded(own: &Footprint, all: &[Footprint], scale: Point, glyph: f32, font: LabelSizes) -> bool {
    let label_width = own.name_width * font.name_size;
    all.iter().any(|other| {
        let (dx, dy) = ((other.at.x - own.at.x).abs() * scale.x, (other.at.y - own.at.y).abs() * scale.y);
        let needed = (own.radius + other.radius + ARC_REACH) * glyph + font.height(own.has_status);
        dy > 1.0 && dy < needed && dx < label_width * 0.5 + other.radius * glyph
    })
}

/// How far a node and its label extend from its center, in pixels.
struct Reach {
    side: f32,
    up: f32,
    down: f32,
}

impl Reach {
    fn of(footprint: &Footprint, glyph: f32, font: LabelSizes, is_beside: bool, view: &View, layout: &Layout) -> Reach {
        if let Some(half) = footprint.template.and_then(|template| layout.card_half_size(template)) {
            let is_boxed = layout.has_lanes() || !layout.map_areas().is_empty() && !layout.has_cards();
            let margin = if is_boxed { REGION_MARGIN - CARD_MARGIN } else { CARD_MARGIN };
            // A low body has its status below it.
            let is_low = 2.0 * half.y < crate::scene::nodes::station::THREE_LINES
                && !footprint.template.is_some_and(|group| layout.shows_subject(group));
            let below = if is_low { margin.max(font.height(false) + 7.0) } else { margin };
            return Reach { side: half.x + margin, up: half.y + margin + CARD_MARGIN, down: half.y + below };
        }
        let body = (footprint.radius + ARC_REACH) * glyph;
        let name = (footprint.name_width * font.name_size).min(font.max_name_width);
        let width = if footprint.has_status && name > 0.0 { name.max(MIN_STATUS_WIDTH) } else { name };
        let height = font.height(footprint.has_status && name > 0.0);
        let top = if footprint.has_status { STAR_REACH * glyph } else { body };
        let beside = body + width + 4.0;
        let mut reach = match is_beside && name > 0.0 {
            true if beside <= view.width * MAX_NAME_SHARE => {
                Reach { side: beside, up: top.max(height * 0.5), down: body.max(height * 0.5) }
            }
            true => Reach { side: body, up: top.max(height * 0.5), down: body.max(height * 0.5) },
            false => Reach { side: body.max(width * 0.5), up: top, down: body + height },
        };
        if !layout.map_areas().is_empty() || layout.has_lanes() {
            let is_nested = layout.map_areas().iter().any(|area| area.inner);
            let frame = body + if is_nested { REGION_MARGIN } else { ZONE_MARGIN };
            reach.side = reach.side.max(frame - ZONE_MARGIN * 0.5);
            reach.up = frame;
            if layout.has_lanes() {
                reach.side = reach.side.max(frame);
                reach.down = body + font.height(true);
            }
            reach.down = reach.down.max(frame - ZONE_MARGIN * 0.5);
        }
        reach
    }
}
