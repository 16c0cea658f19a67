//! Points, boxes and curves.

use crate::sim::CompactSort;

/// A point on the canvas. The y axis points down.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Point {
    pub x: f32,
    pub y: f32,
}

impl Point {
    pub const fn new(x: f32, y: f32) -> Point {
        Point { x, y }
    }
    /// Returns this point moved by `(dx, dy)` times `scale`.
    pub fn offset(self, dx: f32, dy: f32, scale: f32) -> Point {
        Point { x: self.x + dx * scale, y: self.y + dy * scale }
    }
    /// Interpolates linearly between this point (`t` = 0) and `other` (`t` = 1).
    pub fn mix(self, other: Point, t: f32) -> Point {
        Point { x: self.x + (other.x - self.x) * t, y: self.y + (other.y - self.y) * t }
    }
    pub fn distance(self, other: Point) -> f32 {
        length(other.x - self.x, other.y - self.y)
    }
}

/// The length of a vector.
pub fn length(x: f32, y: f32) -> f32 {
    (x * x + y * y).sqrt()
}

/// Returns the top left and bottom right corners of the box around some points.
pub(in crate::scene) fn bounding_box(points: impl IntoIterator<Item = Point>) -> Option<(Point, Point)> {
    points.into_iter().map(|at| (at, at)).reduce(|(min, max), (at, _)| {
        (Point::new(min.x.min(at.x), min.y.min(at.y)), Point::new(max.x.max(at.x), max.y.max(at.y)))
    })
}

/// Clamps `value` to `min..=max`. Unlike `f32::clamp`, it does not panic if `min > max`, as in a very narrow view:
/// `max` wins.
pub fn clamp(value: f32, min: f32, max: f32) -> f32 {
    value.max(min).min(max)
}

/// An axis-aligned bounding box.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct BoundingBox {
    /// The top left corner.
    pub min: Point,
    /// The bottom right corner.
    pub max: Point,
}

impl BoundingBox {
    /// Returns the square that extends `half` from `center` along each axis.
    pub fn around(center: Point, half: f32) -> BoundingBox {
        BoundingBox { min: center, max: center }.grow(half)
    }
    pub fn grow(self, margin: f32) -> BoundingBox {
        BoundingBox { min: self.min.offset(-1.0, -1.0, margin), max: self.max.offset(1.0, 1.0, margin) }
    }
    pub fn contains(&self, other: &BoundingBox) -> bool {
        self.min.x <= other.min.x && self.min.y <= other.min.y && other.max.x <= self.max.x && other.max.y <= self.max.y
    }
    pub fn overlaps(&self, other: &BoundingBox) -> bool {
        self.min.x < other.max.x && other.min.x < self.max.x && self.min.y < other.max.y && other.min.y < self.max.y
    }
    /// Returns whether a line segment intersects the box.
    pub fn intersects_segment(&self, from: Point, to: Point) -> bool {
        self.clip_segment(from, to).is_some()
    }
    /// Returns the fractions of a line segment at which it enters and leaves the box.
    fn clip_segment(&self, from: Point, to: Point) -> Option<(f32, f32)> {
        let (mut enter, mut exit) = (0.0f32, 1.0f32);
        for (start, delta, min, max) in
            [(from.x, to.x - from.x, self.min.x, self.max.x), (from.y, to.y - from.y, self.min.y, self.max.y)]
        {
            if delta.abs() < 1e-6 {
                if start < min || start > max {
                    return None;
                }
                continue;
            }
            let (a, b) = ((min - start) / delta, (max - start) / delta);
            enter = enter.max(a.min(b));
            exit = exit.min(a.max(b));
        }
        (enter <= exit).then_some((enter, exit))
    }
}

/// A path from one node's outline to another's.
#[derive(Clone, Copy, Debug)]
pub(in crate::scene) struct Path {
    pub from: Point,
    pub control: Point,
    pub to: Point,
    pub is_straight: bool,
}

impl Path {
    pub fn straight(from: Point, to: Point) -> Path {
        Path { from, control: from.mix(to, 0.5), to, is_straight: true }
    }
    /// Approximates the path with line segments, which cover equal ranges of `t`.
    pub fn segments(&self) -> impl ExactSizeIterator<Item = (Point, Point)> + use<> {
        const CURVE_SEGMENTS: u8 = 6;
        let (path, count) = (*self, if self.is_straight { 1 } else { CURVE_SEGMENTS });
        let point = move |step: u8| bezier(path.from, path.control, path.to, f32::from(step) / f32::from(count));
        (0..count).map(move |step| (point(step), point(step + 1)))
    }
    /// Returns the fractions of the segment from `from` to `to` at which this path crosses it.
    pub fn crossings(&self, from: Point, to: Point) -> impl Iterator<Item = f32> + use<> {
        let cross = |o: Point, a: Point, b: Point| (a.x - o.x) * (b.y - o.y) - (a.y - o.y) * (b.x - o.x);
        self.segments().filter_map(move |(a, b)| {
            let (start, end) = (cross(a, b, from), cross(a, b, to));
            let straddles = (cross(from, to, a) < 0.0) != (cross(from, to, b) < 0.0);
            (straddles && (start < 0.0) != (end < 0.0)).then(|| start / (start - end))
        })
    }
    /// Returns the parts of the path that lie outside all `boxes`.
    pub fn outside(&self, boxes: &[BoundingBox]) -> Vec<Path> {
        let count = self.segments().len() as f32;
        let mut covered: Vec<(f32, f32)> = Vec::new();
        for (index, (from, to)) in self.segments().enumerate() {
            let ranges = boxes.iter().filter_map(|bounds| bounds.clip_segment(from, to));
            covered.extend(ranges.map(|(enter, exit)| ((index as f32 + enter) / count, (index as f32 + exit) / count)));
        }
        if covered.is_empty() {
            return vec![*self];
        }
        covered.compact_sort_by(|a, b| a.0.total_cmp(&b.0));
        // A shorter part would be a speck.
        let min_range = 3.0 / self.length().max(1.0);
        let mut parts = Vec::new();
        let mut start = 0.0f32;
        for (enter, exit) in covered.into_iter().chain([(1.0, 1.0)]) {
            if enter - start > min_range {
                parts.push(self.split(enter).0.split(start / enter).1);
            }
            start = start.max(exit);
        }
        parts
    }
    /// Returns the point at `t` and the unit tangent there.
    pub fn at(&self, t: f32) -> (Point, f32, f32) {
        let (point, dx, dy) = if self.is_straight {
            (self.from.mix(self.to, t), self.to.x - self.from.x, self.to.y - self.from.y)
        } else {
            let (early, late) = (self.from.mix(self.control, t), self.control.mix(self.to, t));
            (bezier(self.from, self.control, self.to, t), late.x - early.x, late.y - early.y)
        };
        let distance = length(dx, dy);
        if distance < 1e-6 { (point, 1.0, 0.0) } else { (point, dx / distance, dy / distance) }
    }
    /// Returns the approximate length.
    pub fn length(&self) -> f32 {
        if self.is_straight {
            self.from.distance(self.to)
        } else {
            let middle = bezier(self.from, self.control, self.to, 0.5);
            self.from.distance(middle) + middle.distance(self.to)
        }
    }
    /// Splits the path into the parts before and after `t`.
    pub fn split(&self, t: f32) -> (Path, Path) {
        let (left, right) = (self.from.mix(self.control, t), self.control.mix(self.to, t));
        let middle = left.mix(right, t);
        (
            Path { from: self.from, control: left, to: middle, is_straight: self.is_straight },
            Path { from: middle, control: right, to: self.to, is_straight: self.is_straight },
        )
    }
}

/// Returns the point at `t` on a quadratic Bézier curve.
pub fn bezier(from: Point, via: Point, to: Point, t: f32) -> Point {
    from.mix(via, t).mix(via.mix(to, t), t)
}

/// Returns the distance from `at` to a line segment.
pub fn segment_distance(at: Point, from: Point, to: Point) -> f32 {
    let (dx, dy) = (to.x - from.x, to.y - from.y);
    let length_squared = dx * dx + dy * dy;
    if length_squared <= f32::EPSILON {
        return at.distance(from);
    }
    let t = (((at.x - from.x) * dx + (at.y - from.y) * dy) / length_squared).clamp(0.0, 1.0);
    at.distance(from.mix(to, t))
}

/// Returns the distance from `at` to a quadratic Bézier curve, or `f32::MAX` if it clearly exceeds `tolerance`.
pub fn path_distance(at: Point, from: Point, via: Point, to: Point, tolerance: f32) -> f32 {
    let outside = |v: f32, a: f32, b: f32, c: f32| v < a.min(b).min(c) - tolerance || v > a.max(b).max(c) + tolerance;
    if outside(at.x, from.x, via.x, to.x) || outside(at.y, from.y, via.y, to.y) {
        return f32::MAX;
    }
    if segment_distance(via, from, to) < 0.5 {
        return segment_distance(at, from, to);
    }
    const SEGMENTS: u16 = 12;
    let mut min_distance = f32::MAX;
    let mut last = from;
    for segment in 1..=SEGMENTS {
        let next = bezier(from, via, to, f32::from(segment) / f32::from(SEGMENTS));
        min_distance = min_distance.min(segment_distance(at, last, next));
        last = next;
    }
    min_distance
}

/// Returns a number whose sign says on which side of the line from `a` to `b` a point lies.
pub(in crate::scene) fn side(a: Point, b: Point, point: Point) -> f32 {
    (b.x - a.x) * (point.y - a.y) - (b.y - a.y) * (point.x - a.x)
}

/// Returns whether two segments cross between their ends.
pub(in crate::scene) fn cross([a, b]: [Point; 2], [c, d]: [Point; 2]) -> bool {
    side(a, b, c) * side(a, b, d) < 0.0 && side(c, d, a) * side(c, d, b) < 0.0
}
