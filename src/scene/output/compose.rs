//! Combines display lists into one image.

use crate::sim::RecordId;

use super::display_list::{DisplayList, Dot};
use super::geometry::Point;
use super::layer::{Item, Layer, Outline, Text};

/// The position of a run's number within a record ID. No run has this many records.
const RUN_SHIFT: u32 = 56;

impl DisplayList {
    /// Adds another list with its origin at `origin`, without its hit areas. An animated SVG follows a message by its
    /// record, so each run in an image needs its own number.
    pub(crate) fn append(&mut self, other: &DisplayList, origin: Point, run: usize) {
        let record = |id: RecordId| RecordId(id.0 | (run as u64) << RUN_SHIFT);
        let moved = |dot: &Dot| Dot { x: dot.x + origin.x, y: dot.y + origin.y, record: record(dot.record), ..*dot };
        self.dots.extend(other.dots.iter().map(moved));
        // The labels of the other list become part of its overlay, like any other text.
        self.ground.append(&other.ground, origin);
        self.live.append(&other.live, origin);
        self.over.append(&other.over, origin);
        self.ground_key = self.ground_key.rotate_left(1).wrapping_add(other.ground_key);
    }

    /// Replaces this list with another, moved to `origin`. Its labels remain labels, which an SVG moves smoothly.
    pub(crate) fn copy_moved(&mut self, other: &DisplayList, origin: Point) {
        self.clear();
        self.append(other, origin, 0);
        self.ground_key = other.ground_key;
        self.tags_from = other.tags_from;
        self.tags.clone_from(&other.tags);
        self.tags.iter_mut().for_each(|tag| tag.at = Point::new(tag.at.x + origin.x, tag.at.y + origin.y));
    }
}

impl Layer {
    pub(crate) fn append(&mut self, other: &Layer, origin: Point) {
        let moved = |at: Point| Point::new(at.x + origin.x, at.y + origin.y);
        for mut item in other.items.iter().copied() {
            match &mut item {
                Item::Line { from, to, .. } => [*from, *to] = [*from, *to].map(moved),
                Item::Curve { from, via, to, .. } => [*from, *via, *to] = [*from, *via, *to].map(moved),
                Item::Polyline { start, .. } | Item::Shape { outline: Outline::Polygon { start, .. }, .. } => {
                    *start += self.points.len() as u32;
                }
                Item::Arc { at, .. }
                | Item::Shape {
                    outline: Outline::Circle { at, .. } | Outline::Rect { at, .. } | Outline::Cylinder { at, .. },
                    ..
                } => *at = moved(*at),
            }
            self.items.push(item);
        }
        self.points.extend(other.points.iter().copied().map(moved));
        self.texts.extend(other.texts.iter().map(|text| Text { at: moved(text.at), ..text.clone() }));
    }
}
