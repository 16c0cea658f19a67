//! Keeps texts from overlapping each other or leaving the canvas.

use std::rc::Rc;

use super::geometry::{BoundingBox, Point};
use super::layer::{Anchor, Layer, Text};
use super::text::{bold_factor, text_width};

impl Text {
    /// Returns the top left and bottom right corners of the text.
    pub fn extent(&self) -> (Point, Point) {
        self.extent_at_width(text_width(&self.text, self.size * bold_factor(self.weight)))
    }

    pub(in crate::scene) fn bounds(&self) -> BoundingBox {
        let (min, max) = self.extent();
        BoundingBox { min, max }
    }

    pub(in crate::scene) fn extent_at_width(&self, width: f32) -> (Point, Point) {
        let left = match self.anchor {
            Anchor::Start => self.at.x,
            Anchor::Middle => self.at.x - width * 0.5,
            Anchor::End => self.at.x - width,
        };
        (Point::new(left, self.at.y - self.size * 0.8), Point::new(left + width, self.at.y + self.size * 0.2))
    }
}

/// Hands out the free space of a rectangle, first come, first served.
#[derive(Clone, Debug, Default)]
pub(crate) struct TextPlacer {
    bounds: BoundingBox,
    occupied: Vec<BoundingBox>,
    /// Lines that [`TextPlacer::place_near`] avoids if it can.
    lines: Rc<[(Point, Point)]>,
}

impl TextPlacer {
    pub fn new(min: Point, max: Point) -> TextPlacer {
        TextPlacer { bounds: BoundingBox { min, max }, ..TextPlacer::default() }
    }

    pub(in crate::scene) fn avoid(&mut self, lines: &[(Point, Point)]) {
        self.lines = lines.into();
    }

    pub(in crate::scene) fn crosses_line(&self, bounds: &BoundingBox) -> bool {
        self.lines.iter().any(|(from, to)| bounds.intersects_segment(*from, *to))
    }

    pub fn reserve(&mut self, min: Point, max: Point) {
        self.occupied.push(BoundingBox { min, max });
    }

    pub fn is_free(&self, min: Point, max: Point) -> bool {
        let BoundingBox { min: bounds_min, max: bounds_max } = self.bounds;
        let inside = min.x >= bounds_min.x && min.y >= bounds_min.y && max.x <= bounds_max.x && max.y <= bounds_max.y;
        inside && !self.occupied.iter().any(|occupied| occupied.overlaps(&BoundingBox { min, max }))
    }

    /// Adds the text to the layer if there is room for it. Returns whether there was.
    pub fn place(&mut self, layer: &mut Layer, text: Text) -> bool {
        let (min, max) = text.extent();
        let fits = !text.text.is_empty() && self.is_free(min, max);
        if fits {
            self.reserve(min, max);
            layer.texts.push(text);
        }
        fits
    }

    /// Places a small label on a side of a point that has room, at least `gap` pixels away.
    pub fn place_near(&mut self, layer: &mut Layer, gap: f32, label: &Text) -> bool {
        !self.lines.is_empty() && self.place_between_lines(layer, gap, label)
            || around(label, gap).take(4).any(|text| self.place(layer, text))
    }

    /// Like [`TextPlacer::place_near`], but only where the label crosses no line.
    pub(in crate::scene) fn place_between_lines(&mut self, layer: &mut Layer, gap: f32, label: &Text) -> bool {
        around(label, gap).any(|text| !self.crosses_line(&text.bounds()) && self.place(layer, text))
    }
}

/// Returns a label on the four sides of its point, and then at the corners, which are clear of a slanted line.
fn around(label: &Text, gap: f32) -> impl Iterator<Item = Text> {
    let (up, down) = (-gap - label.size * 0.2, gap + label.size * 0.8);
    let positions = [
        (0.0, up, Anchor::Middle),
        (gap, label.size * 0.3, Anchor::Start),
        (-gap, label.size * 0.3, Anchor::End),
        (0.0, down, Anchor::Middle),
        (1.0, up, Anchor::Start),
        (-1.0, up, Anchor::End),
        (1.0, down, Anchor::Start),
        (-1.0, down, Anchor::End),
    ];
    positions.into_iter().map(|(dx, dy, anchor)| Text { at: label.at.offset(dx, dy, 1.0), anchor, ..label.clone() })
}
