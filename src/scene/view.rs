//! View state: the camera, the selection and recently lost messages.

use crate::model::Family;
use crate::sim::{DropReason, NodeId, RecordId};

use super::layout::fit::fit;
use super::layout::{Aspect, Layout};
use super::output::display_list::Target;
use super::output::geometry::{Point, clamp};
use super::output::theme::Theme;

pub const MIN_ZOOM: f32 = 0.02;
pub const MAX_ZOOM: f32 = 6.0;
/// The maximum zoom that [`View::fit`] chooses.
pub const FIT_ZOOM: f32 = 1.35;
/// How far the canvas center can be panned beyond the layout's bounding box, in world units.
pub const PAN_MARGIN: f32 = 200.0;

/// The pan and zoom of the canvas.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Camera {
    /// The world x coordinate at the center of the canvas.
    pub x: f32,
    /// The world y coordinate at the center of the canvas.
    pub y: f32,
    /// Pixels per world unit.
    pub zoom: f32,
}

impl Default for Camera {
    fn default() -> Camera {
        Camera { x: 0.0, y: 0.0, zoom: 1.0 }
    }
}

/// A recently lost message.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LostMessage {
    pub from: NodeId,
    pub to: NodeId,
    /// How far the message had traveled, from 0 to 1.
    pub progress: f32,
    /// The progress of the fade-out, from 0 (just lost) to 1 (gone, after about 1.2 s of playback).
    pub age: f32,
    /// The message's color family.
    pub family: Family,
    /// The drop reason.
    pub why: DropReason,
}

/// A link that the user is dragging.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct DraggedLink {
    pub from: NodeId,
    /// The pointer's x coordinate, in pixels.
    pub x: f32,
    /// The pointer's y coordinate, in pixels.
    pub y: f32,
}

/// The margins of the canvas that overlays cover, in pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Insets {
    pub top: f32,
    pub right: f32,
    pub bottom: f32,
    pub left: f32,
}

/// The presentation state of the canvas, which does not affect the simulation.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct View {
    /// The canvas width in CSS pixels.
    pub width: f32,
    /// The canvas height in CSS pixels.
    pub height: f32,
    /// The margins that overlays cover. No name is placed behind the toolbar at the top.
    pub insets: Insets,
    pub camera: Camera,
    pub theme: Theme,
    pub selected: Option<Target>,
    /// The other nodes of a multiple selection.
    pub also: Vec<NodeId>,
    /// Two opposite corners of the selection rectangle, in pixels.
    pub lasso: Option<(Point, Point)>,
    pub hovered: Option<Target>,
    /// The nodes that are highlighted because the pointer is over their mention in a lesson.
    pub lit: Vec<NodeId>,
    /// The templates of the groups to draw, or empty for all. The other groups keep running.
    pub only: Vec<u32>,
    /// Whether playback is paused, in which case messages show their labels and directions.
    pub paused: bool,
    /// Whether the user prefers reduced motion.
    pub reduced_motion: bool,
    /// The link that the user is dragging.
    pub wire: Option<DraggedLink>,
    /// Recently lost messages.
    pub recent: Vec<LostMessage>,
    /// The messages in flight that are retransmissions.
    pub again: Vec<RecordId>,
    /// The sender and receiver of the hovered or selected message and of the messages that caused it, newest first.
    pub led: Vec<(NodeId, NodeId)>,
    /// The ends of a partition line that is being drawn, in pixels.
    pub divider: Option<(Point, Point)>,
    /// How much the layout is stretched along each axis to fill the canvas. Zero means not at all.
    pub stretch: Point,
    /// Whether the canvas edits the document, and so shows arrow handles.
    pub designing: bool,
    /// The template and utilization of an architecture's bottleneck.
    pub bottleneck: Option<(u32, f32)>,
}

impl View {
    /// Whether tiers run from top to bottom, because the canvas is narrow.
    pub fn tall(&self) -> bool {
        self.width < self.visible_height() * if self.width < PHONE_WIDTH { PHONE_TALL_ASPECT } else { TALL_ASPECT }
    }

    /// Returns the aspect class of the uncovered part of the canvas.
    pub fn aspect(&self) -> Aspect {
        match self.visible_height() {
            _ if self.tall() => Aspect::Tall,
            height if height < if self.width < PHONE_WIDTH { PHONE_LOW_HEIGHT } else { LOW_HEIGHT } => Aspect::Low,
            _ => Aspect::Wide,
        }
    }

    /// Returns whether the canvas is so small that its labels are usually compact.
    pub(super) fn is_small(&self) -> bool {
        self.width < PHONE_WIDTH || self.aspect() == Aspect::Low
    }

    /// Returns the height that overlays do not cover.
    fn visible_height(&self) -> f32 {
        self.height - self.insets.top - self.insets.bottom
    }

    /// Whether the nodes of a template are drawn.
    pub fn draws(&self, template: u32) -> bool {
        self.only.is_empty() || self.only.contains(&template)
    }

    /// Converts world coordinates to canvas pixels.
    pub fn to_screen(&self, at: Point) -> Point {
        let (Camera { x, y, .. }, scale) = (self.camera, self.scale());
        Point::new((at.x - x) * scale.x + self.width * 0.5, (at.y - y) * scale.y + self.height * 0.5)
    }

    /// Converts canvas pixels to world coordinates.
    pub fn to_world(&self, at: Point) -> Point {
        let (Camera { x, y, .. }, scale) = (self.camera, self.scale());
        Point::new((at.x - self.width * 0.5) / scale.x + x, (at.y - self.height * 0.5) / scale.y + y)
    }

    /// Returns the pixels per world unit along each axis.
    pub(super) fn scale(&self) -> Point {
        Point::new(self.camera.zoom * (1.0 + self.stretch.x), self.camera.zoom * (1.0 + self.stretch.y))
    }

    /// Pans by this many pixels, but no farther than `PAN_MARGIN` beyond the layout.
    pub fn pan(&mut self, dx: f32, dy: f32, layout: &Layout) {
        self.camera.x -= dx / self.scale().x;
        self.camera.y -= dy / self.scale().y;
        self.clamp_camera(layout);
    }

    /// Zooms by a factor, keeping the canvas point `at` fixed.
    pub fn zoom_at(&mut self, at: Point, factor: f32, layout: &Layout) {
        if !factor.is_finite() || factor <= 0.0 {
            return;
        }
        let before = self.to_world(at);
        self.camera.zoom = (self.camera.zoom * factor).clamp(MIN_ZOOM, MAX_ZOOM);
        let after = self.to_world(at);
        self.camera.x += before.x - after.x;
        self.camera.y += before.y - after.y;
        self.clamp_camera(layout);
    }

    /// Fits the whole layout into the uncovered part of the canvas.
    pub fn fit(&mut self, layout: &Layout) {
        (self.camera, self.stretch) = fit(self, layout);
    }

    /// Returns the world point at the center of the uncovered area, and the zoom relative to the fitted view. Returns
    /// `None` if the view is approximately the fitted one.
    pub fn framing(&self, layout: &Layout) -> Option<(Point, f32)> {
        let (fitted, camera, center) = (self.fitted_camera(layout), self.camera, self.visible_center());
        let offset = Point::new(camera.x, camera.y).distance(Point::new(fitted.x, fitted.y)) * camera.zoom;
        let relative_zoom = camera.zoom / fitted.zoom;
        (offset > OFFSET_TOLERANCE || !(1.0 / ZOOM_TOLERANCE..ZOOM_TOLERANCE).contains(&relative_zoom))
            .then(|| (self.to_world(center), relative_zoom))
    }

    /// Restores a view that [`View::framing`] returned.
    pub fn frame(&mut self, at: Point, relative_zoom: f32, layout: &Layout) {
        let center = self.visible_center();
        self.fit(layout);
        self.camera.zoom = (self.camera.zoom * relative_zoom).clamp(MIN_ZOOM, MAX_ZOOM);
        self.camera.x = at.x - (center.x - self.width * 0.5) / self.scale().x;
        self.camera.y = at.y - (center.y - self.height * 0.5) / self.scale().y;
        self.clamp_camera(layout);
    }

    fn visible_center(&self) -> Point {
        let Insets { top, right, bottom, left } = self.insets;
        Point::new((left + self.width - right) * 0.5, (top + self.height - bottom) * 0.5)
    }

    /// Returns the camera that shows everything.
    pub(super) fn fitted_camera(&self, layout: &Layout) -> Camera {
        fit(self, layout).0
    }

    /// Returns the canvas height, in pixels, at which only the width limits the fitted zoom.
    pub fn height_wanted(&self, layout: &Layout) -> f32 {
        let Some((min, max)) = layout.bounds() else { return self.height };
        let unbounded = View { width: self.width, height: 1e6, ..View::default() };
        let world_height = max.y - min.y + NODE_RADIUS + NODE_RADIUS;
        world_height * unbounded.fitted_camera(layout).zoom + TOP_MARGIN + LABEL_HEIGHT
    }

    fn clamp_camera(&mut self, layout: &Layout) {
        if let Some((min, max)) = layout.bounds() {
            self.camera.x = clamp(self.camera.x, min.x - PAN_MARGIN, max.x + PAN_MARGIN);
            self.camera.y = clamp(self.camera.y, min.y - PAN_MARGIN, max.y + PAN_MARGIN);
        }
    }
}

/// The radius of a node with its arcs and rings, in world units. See [`super::nodes::glyph::radius`].
const NODE_RADIUS: f32 = 40.0;
/// The room for a star above the topmost node, in pixels.
const TOP_MARGIN: f32 = 16.0;
/// The height of a node's name and status line, in pixels.
const LABEL_HEIGHT: f32 = 36.0;

/// The tolerances within which two views count as equal: an offset in pixels, and a zoom factor.
const OFFSET_TOLERANCE: f32 = 12.0;
const ZOOM_TOLERANCE: f32 = 1.03;

/// A canvas is narrow if its aspect ratio is below this.
const TALL_ASPECT: f32 = 0.95;
/// The same for a canvas narrower than [`PHONE_WIDTH`], on which columns leave names no room.
const PHONE_TALL_ASPECT: f32 = 1.2;
/// A canvas is low if its uncovered height is below this, in pixels.
const LOW_HEIGHT: f32 = 220.0;
/// The same for a canvas narrower than [`PHONE_WIDTH`].
const PHONE_LOW_HEIGHT: f32 = 300.0;
/// The width below which a canvas is treated as a phone's.
pub(super) const PHONE_WIDTH: f32 = 480.0;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zoom_keeps_the_pointer_position_fixed() {
        let mut view = View { width: 900.0, height: 600.0, ..View::default() };
        let layout = Layout::default();
        let at = Point::new(200.0, 500.0);
        let before = view.to_world(at);
        for factor in [1.5, 0.3, 1.9, f32::NAN, 0.0] {
            view.zoom_at(at, factor, &layout);
            let after = view.to_world(at);
            assert!(before.distance(after) < 0.01, "{before:?} {after:?}");
        }
        view.zoom_at(at, 1e9, &layout);
        assert_eq!(view.camera.zoom, MAX_ZOOM);
    }
}
