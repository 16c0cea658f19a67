//! Chooses and draws icons.

use crate::model::{Glyph, Icon, find_kind};

use super::geometry::Point;
use super::layer::{Layer, Pen};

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
        let offset = |coordinate: u8| (f32::from(coordinate) - 120.0) / 240.0;
        for line in self.0 {
            layer.polyline(line.iter().map(|(x, y)| center.offset(offset(*x), offset(*y), side)), pen);
        }
    }

    /// Returns the data of an SVG path.
    #[cfg(target_arch = "wasm32")]
    pub fn svg_path(self) -> String {
        let point = |(index, (x, y)): (usize, &(u8, u8))| format!("{}{x} {y}", if index == 0 { 'M' } else { 'L' });
        self.0.iter().flat_map(|line| line.iter().enumerate().map(point)).collect()
    }
}
