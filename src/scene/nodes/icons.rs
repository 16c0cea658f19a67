//! Chooses and draws icons.

use crate::model::state::point_on_circle;
use crate::model::{Glyph, Icon, find_kind};

use crate::scene::output::geometry::Point;
use crate::scene::output::layer::{Layer, Pen};

impl Icon {
    /// Returns the icon of a component kind, or else a generic one for its glyph.
    pub fn for_kind(kind: &str, glyph: Glyph) -> Icon {
        find_kind(kind).and_then(|kind| kind.icon).unwrap_or(match glyph {
            Glyph::Client => Icon::Laptop,
            Glyph::Balancer => Icon::Split,
            Glyph::Gateway => Icon::Router,
            Glyph::Worker => Icon::Server,
            Glyph::Database => Icon::Database,
            Glyph::Supervisor => Icon::Eye,
        })
    }

    /// Draws the icon in a square with this center and side.
    pub fn draw(self, layer: &mut Layer, center: Point, side: f32, pen: Pen) {
        self.draw_turned(layer, center, side, 0.0, pen);
    }

    /// Like [`Icon::draw`], rotated by a fraction of a clockwise turn.
    pub(crate) fn draw_turned(self, layer: &mut Layer, center: Point, side: f32, turn: f32, pen: Pen) {
        let (sin, minus_cos) = point_on_circle(turn);
        let offset = |coordinate: u8| (f32::from(coordinate) - 120.0) / 240.0;
        let place = |(x, y): &(u8, u8)| {
            let (x, y) = (offset(*x), offset(*y));
            center.offset(-x * minus_cos - y * sin, x * sin - y * minus_cos, side)
        };
        for line in self.0 {
            layer.polyline(line.iter().map(place), pen);
        }
    }

    /// Returns the data of an SVG path.
    #[cfg(target_arch = "wasm32")]
    pub fn svg_path(self) -> String {
        let point = |(index, (x, y)): (usize, &(u8, u8))| format!("{}{x} {y}", if index == 0 { 'M' } else { 'L' });
        self.0.iter().flat_map(|line| line.iter().enumerate().map(point)).collect()
    }
}
