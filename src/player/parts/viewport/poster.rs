//! Keeps the nodes where the poster showed them, so that nothing moves when the live canvas replaces it.

use std::ops::Range;

use crate::scene::Point;
use crate::sim::NodeId;

use super::Viewport;

/// How far a node may be from its place in the poster, in pixels. Beyond that, the poster has another arrangement.
const MAX_ERROR: f32 = 12.0;
/// How far a node may be outside the fitted picture, in pixels. The canvas's padding has room for this.
const MAX_OVERHANG: f32 = 16.0;
/// The room that a node without a card needs for its name.
const NODE_REACH: Point = Point { x: 50.0, y: 50.0 };

/// The places of the nodes in a poster.
#[derive(Clone)]
pub(super) struct PosterPlaces {
    /// In the page's pixels until the canvas has been measured, and then in its own.
    nodes: Vec<(NodeId, Point)>,
    /// The size of the canvas, once it has been measured.
    canvas: Option<(f32, f32)>,
}

/// A node's coordinate on one axis: in the world, on the fitted canvas and in the poster.
struct Place {
    world: f32,
    fitted: f32,
    wanted: f32,
}

impl Viewport {
    /// Remembers where the page showed the nodes. The camera keeps them there until the step or the size changes.
    #[cfg(any(target_arch = "wasm32", test))]
    pub fn remember_poster(&mut self, nodes: Vec<(NodeId, Point)>) {
        self.poster = Some(PosterPlaces { nodes, canvas: None });
    }

    /// Converts the poster's places for a canvas that starts at `origin` in the page and is magnified by `scale`.
    #[cfg(any(target_arch = "wasm32", test))]
    pub fn locate_canvas(&mut self, origin: Point, scale: f32) {
        let Some(poster) = self.poster.as_mut().filter(|poster| poster.canvas.is_none()) else { return };
        poster.canvas = Some((self.view.width, self.view.height));
        for (_, at) in &mut poster.nodes {
            *at = Point::new((at.x - origin.x) / scale, (at.y - origin.y) / scale);
        }
        if self.auto_fit {
            self.align_with_poster();
        }
    }

    /// Adjusts the fitted camera. Forgets a poster that the layout cannot match.
    pub(super) fn align_with_poster(&mut self) {
        let Some(PosterPlaces { nodes, canvas: Some(size) }) = &self.poster else { return };
        let cards = (0..self.template_count).filter_map(|template| self.layout.card_half_size(template));
        let reach = cards.fold(NODE_REACH, |reach, half| Point::new(reach.x.max(half.x), reach.y.max(half.y)));
        let end = Point::new(self.view.width, self.view.height - self.view.insets.bottom);
        let axis = |of: fn(Point) -> f32| {
            let place = |(id, wanted): &(NodeId, Point)| {
                let world = self.position(*id)?;
                Some(Place { world: of(world), fitted: of(self.view.to_screen(world)), wanted: of(*wanted) })
            };
            fit_line(
                &nodes.iter().filter_map(place).collect::<Vec<_>>(),
                self.view.camera.zoom,
                of(reach)..of(end) - of(reach),
            )
        };
        let lines = axis(|at| at.x).zip(axis(|at| at.y)).filter(|_| *size == (self.view.width, self.view.height));
        let Some(((x_scale, x_offset), (y_scale, y_offset))) = lines else { return self.poster = None };
        let camera = &mut self.view.camera;
        camera.x = (self.view.width * 0.5 - x_offset) / x_scale;
        camera.y = (self.view.height * 0.5 - y_offset) / y_scale;
        self.view.stretch = Point::new(x_scale / camera.zoom - 1.0, y_scale / camera.zoom - 1.0);
    }
}

/// Returns the scale and the offset that map the outermost nodes to their places, if the others then are at theirs.
/// A node within `room` is surely whole on the canvas.
fn fit_line(places: &[Place], default_scale: f32, room: Range<f32>) -> Option<(f32, f32)> {
    let first = places.iter().min_by(|a, b| a.world.total_cmp(&b.world))?;
    let last = places.iter().max_by(|a, b| a.world.total_cmp(&b.world))?;
    let extent = last.world - first.world;
    let scale = if extent < 1.0 { default_scale } else { (last.wanted - first.wanted) / extent };
    let offset = first.wanted - first.world * scale;
    let is_alike = places.iter().all(|place| (place.world * scale + offset - place.wanted).abs() <= MAX_ERROR);
    let overhang = (first.fitted.min(room.start) - first.wanted).max(last.wanted - last.fitted.max(room.end));
    (scale > 0.0 && is_alike && overhang <= MAX_OVERHANG).then_some((scale, offset))
}
