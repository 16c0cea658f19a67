//! The display list, split into layers by how often they change, and hit testing.
//!
//! Coordinates are CSS pixels on the canvas, after the camera transform. A painter scales by the device pixel ratio,
//! resolves each [`Ink`] through its theme, and paints `ground`, `live`, `dots` and `over`, in that order.

use crate::sim::{NodeId, RecordId};

use super::theme::Ink;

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
    /// Returns this point moved by `(dx, dy)` times `by`.
    pub fn towards(self, dx: f32, dy: f32, by: f32) -> Point {
        Point { x: self.x + dx * by, y: self.y + dy * by }
    }
    /// Interpolates linearly between this point (`t` = 0) and `other` (`t` = 1).
    pub fn mix(self, other: Point, t: f32) -> Point {
        Point { x: self.x + (other.x - self.x) * t, y: self.y + (other.y - self.y) * t }
    }
    pub fn distance(self, other: Point) -> f32 {
        length(other.x - self.x, other.y - self.y)
    }
}

/// A hasher that detects changes between frames. It is much faster than a digest, and its value is never published.
#[derive(Default)]
pub(super) struct Key(u64);

impl Key {
    pub fn word(&mut self, word: u64) {
        // FxHash: rotate, XOR and multiply.
        self.0 = (self.0.rotate_left(5) ^ word).wrapping_mul(0x517c_c1b7_2722_0a95);
    }
    pub fn text(&mut self, text: &str) {
        for eight in text.as_bytes().chunks(8) {
            let mut word = [0; 8];
            word[..eight.len()].copy_from_slice(eight);
            self.word(u64::from_le_bytes(word));
        }
        self.word(text.len() as u64);
    }
    pub fn finish(&self) -> u64 {
        self.0
    }
}

impl std::hash::Hasher for Key {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.word(u64::from(*byte)));
    }
    fn write_u64(&mut self, word: u64) {
        self.word(word);
    }
    fn finish(&self) -> u64 {
        self.0
    }
}

/// The length of a vector.
pub fn length(x: f32, y: f32) -> f32 {
    (x * x + y * y).sqrt()
}

/// Returns the top left and bottom right corners of the box around some points.
pub(super) fn bounding_box(points: impl IntoIterator<Item = Point>) -> Option<(Point, Point)> {
    points.into_iter().map(|at| (at, at)).reduce(|(low, high), (at, _)| {
        (Point::new(low.x.min(at.x), low.y.min(at.y)), Point::new(high.x.max(at.x), high.y.max(at.y)))
    })
}

/// Clamps `value` to `low..=high`. Unlike `f32::clamp`, it does not panic if `low > high`, as in a very narrow view:
/// `high` wins.
pub fn between(value: f32, low: f32, high: f32) -> f32 {
    value.max(low).min(high)
}

/// The spacing of the beads on a flow, in pixels.
pub const BEADS: f32 = 14.0;

/// A dash pattern.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Dash {
    #[default]
    Solid,
    /// 5 on, 4 off.
    Dashed,
    /// 1.5 on, 4.5 off.
    Dotted,
    /// The moving beads of a flow, with their phase in 256ths of the bead spacing.
    Flowing(u8),
}

impl Dash {
    /// Returns the dash and gap lengths in pixels, or nothing for a solid line.
    pub const fn lengths(self) -> &'static [f32] {
        match self {
            Dash::Solid => &[],
            Dash::Dashed => &[5.0, 4.0],
            Dash::Dotted => &[1.5, 4.5],
            Dash::Flowing(_) => &[0.5, BEADS - 0.5],
        }
    }
    /// Returns the dash offset in pixels.
    pub const fn offset(self) -> f32 {
        match self {
            Dash::Flowing(gone) => BEADS - gone as f32 * BEADS / 256.0,
            _ => 0.0,
        }
    }
}

/// A stroke style. Line caps are round.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pen {
    /// The color.
pub ink: Ink,
    pub width: f32,
    pub dash: Dash,
    /// The opacity, from 0 to 255.
    pub alpha: u8,
}

impl Pen {
    /// Creates a solid, opaque stroke.
    pub const fn new(ink: Ink, width: f32) -> Pen {
        Pen { ink, width, dash: Dash::Solid, alpha: 255 }
    }
    pub const fn dash(self, dash: Dash) -> Pen {
        Pen { dash, ..self }
    }
    pub const fn alpha(self, alpha: u8) -> Pen {
        Pen { alpha, ..self }
    }
}

/// The geometry of a closed shape.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Outline {
    Circle {
        /// The center.
        at: Point,
        radius: f32,
    },
    /// A rectangle with rounded corners.
    Rect {
        /// The top left corner.
        at: Point,
        width: f32,
        height: f32,
        /// The corner radius.
        radius: f32,
    },
    /// A closed polygon: `len` points of its layer from `start`.
    Polygon { start: u32, len: u32 },
    /// An upright cylinder: straight sides, a full ellipse on top, half an ellipse below.
    Cylinder {
        /// The center.
        at: Point,
        half_width: f32,
        /// Half the distance between the centers of the ellipses.
        half_height: f32,
        /// Half the height of the ellipses.
        lid: f32,
    },
}

/// A drawing primitive other than text and dots.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Item {
    /// A straight line.
    Line { from: Point, to: Point, pen: Pen },
    /// A quadratic Bézier curve.
    Curve {
        from: Point,
        /// The control point.
        via: Point,
        to: Point,
        pen: Pen,
    },
    /// A closed shape: filled first, then outlined.
    Shape { outline: Outline, fill: Option<Ink>, pen: Option<Pen> },
    /// An open line through `len` points of its layer from `start`.
    Polyline {
        /// The index of the first point.
        start: u32,
        /// The number of points.
        len: u32,
        pen: Pen,
    },
    /// Part of a circle, clockwise from twelve o'clock.
    Arc {
        /// The center.
        at: Point,
        radius: f32,
        /// The fraction of the circle, from 0 to 1.
        turn: f32,
        pen: Pen,
    },
}

/// The horizontal alignment of a text relative to its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Anchor {
    Start,
    Middle,
    End,
}

/// A line of text.
#[derive(Clone, Debug, PartialEq)]
pub struct Text {
    /// The anchor point, on the baseline.
    pub at: Point,
    pub text: String,
    /// The font size in pixels.
    pub size: f32,
    /// The font weight: 400 or 600.
    pub weight: u16,
    /// The color.
pub ink: Ink,
    /// The opacity, from 0 to 255.
    pub alpha: u8,
    pub anchor: Anchor,
    /// Whether the text has an outline of [`Ink::Paper`], which keeps it legible on top of lines.
    pub halo: bool,
}

impl Text {
    /// Creates a small label that stays legible on top of lines.
    pub(super) fn label(at: Point, text: impl Into<String>, ink: Ink) -> Text {
        Text { at, text: text.into(), size: 10.5, weight: 400, ink, alpha: 255, anchor: Anchor::Middle, halo: true }
    }
}

/// A layer of the display list. Its items are painted in order, followed by its texts.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Layer {
    pub items: Vec<Item>,
    /// The vertices of the polygons and polylines.
    pub points: Vec<Point>,
    pub texts: Vec<Text>,
}

impl Layer {
    /// Empties the layer, keeping its allocations.
    pub fn clear(&mut self) {
        self.items.clear();
        self.points.clear();
        self.texts.clear();
    }
    pub fn line(&mut self, from: Point, to: Point, pen: Pen) {
        self.items.push(Item::Line { from, to, pen });
    }
    pub fn circle(&mut self, at: Point, radius: f32, fill: Option<Ink>, pen: Option<Pen>) {
        self.items.push(Item::Shape { outline: Outline::Circle { at, radius }, fill, pen });
    }
    /// Adds a rectangle whose top left corner is `at`.
    pub fn rect(&mut self, at: Point, (width, height): (f32, f32), radius: f32, fill: Option<Ink>, pen: Option<Pen>) {
        self.items.push(Item::Shape { outline: Outline::Rect { at, width, height, radius }, fill, pen });
    }
    /// Adds a closed polygon.
    pub fn polygon(&mut self, points: impl IntoIterator<Item = Point>, fill: Option<Ink>, pen: Option<Pen>) {
        let start = self.points.len() as u32;
        self.points.extend(points);
        let len = self.points.len() as u32 - start;
        self.items.push(Item::Shape { outline: Outline::Polygon { start, len }, fill, pen });
    }
    /// Adds an open line through these points.
    pub fn polyline(&mut self, points: impl IntoIterator<Item = Point>, pen: Pen) {
        let start = self.points.len() as u32;
        self.points.extend(points);
        let len = self.points.len() as u32 - start;
        self.items.extend((len > 1).then_some(Item::Polyline { start, len, pen }));
    }
    /// Returns the points of a polygon or a polyline.
    pub fn points_of(&self, start: u32, len: u32) -> &[Point] {
        self.points.get(start as usize..(start + len) as usize).unwrap_or_default()
    }
    /// Adds a diagonal cross that extends `half` pixels from `at` along each axis.
    pub fn cross(&mut self, at: Point, half: f32, pen: Pen) {
        let corner = |x: f32, y: f32| Point::new(at.x + half * x, at.y + half * y);
        self.line(corner(-1.0, -1.0), corner(1.0, 1.0), pen);
        self.line(corner(-1.0, 1.0), corner(1.0, -1.0), pen);
    }
}

/// A symbol inside a dot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    None,
    /// Accepted.
    Plus,
    /// Refused.
    Minus,
}

/// A message in flight.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Dot {
    /// The x coordinate of the center.
    pub x: f32,
    pub y: f32,
    /// The x component of the unit direction vector.
    pub dx: f32,
    pub dy: f32,
    pub radius: f32,
    /// The length of the fading tail behind it; 0 for none.
    pub tail: f32,
    /// The color.
pub ink: Ink,
    /// Whether the dot is drawn as a ring, which marks a reply.
    pub hollow: bool,
    /// Drawn with an arrowhead, which shows the direction when nothing is moving.
    pub arrow: bool,
    pub mark: Mark,
    /// The record of the message's send event.
    pub record: RecordId,
}

impl Dot {
    /// Returns the corners of the arrowhead, tip first.
    pub fn arrowhead(&self) -> [Point; 3] {
        let at = Point::new(self.x, self.y);
        let size = self.radius.max(3.0);
        let back = at.towards(self.dx, self.dy, self.radius + 1.0);
        let wing = |side: f32| back.towards(-self.dy * side, self.dx * side, size * 0.66);
        [at.towards(self.dx, self.dy, self.radius + 1.0 + size * 1.9), wing(1.0), wing(-1.0)]
    }
}

/// An object that can be hovered over or selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Target {
    Node(NodeId),
    /// The link between two nodes in either direction, with the lower ID first.
    Link(NodeId, NodeId),
    /// A message in flight, identified by the record of its send event.
    Flight(RecordId),
}

/// The geometry of a hit area.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Area {
    Disc {
        /// The center.
        at: Point,
        radius: f32,
    },
    /// Along a line, or a quadratic curve through its control point `via`.
    Path {
        from: Point,
        /// The control point, which is the midpoint for a straight line.
        via: Point,
        to: Point,
    },
}

/// A hit area and its target.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Hit {
    pub target: Target,
    pub area: Area,
}

/// The position of the status line below a node's name. The ground layer places it, and the live layer draws it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Caption {
    pub node: NodeId,
    pub at: Point,
    pub anchor: Anchor,
    /// The width available for the status line, or 0 if there is none.
    pub width: f32,
    /// Whether the name is shown without truncation.
    pub whole: bool,
}

/// The contents of one frame. Reuse the list between frames: it keeps its allocations, and also its ground layer while
/// that is unchanged.
#[derive(Clone, Debug, Default)]
pub struct DisplayList {
    /// A hash of the ground layer's inputs. A painter can cache the layer until this changes.
    pub ground_key: u64,
    /// The static background layer: column headings, links, node bodies and names.
    pub ground: Layer,
    /// The per-frame layer: timer arcs, queues, stars, rings, badges, lost messages and status lines.
    pub live: Layer,
    /// Messages in flight.
    pub dots: Vec<Dot>,
    /// The overlay above the dots, for tooltips and handles.
    pub over: Layer,
    /// The hit areas of nodes and links. Messages are hit-tested through `dots`.
    pub hits: Vec<Hit>,
    /// The links that were drawn as flows in the previous frame, in ascending order, for hysteresis.
    pub(super) flowing: Vec<(NodeId, NodeId)>,
    pub(super) captions: Vec<Caption>,
    /// The space that the ground's nodes and texts leave free.
    pub(super) free: super::placer::Placer,
    /// The line between the sides of a network partition.
    pub(super) boundary: Vec<(Point, Point)>,
    /// The centers of the handles from which arrows are dragged.
    pub(super) handles: Vec<(NodeId, Point)>,
    pub(super) spots: Vec<Option<super::path::Spot>>,
}

/// The minimum hit radius of a node, in pixels.
pub const NODE_REACH: f32 = 12.0;
/// The minimum hit radius of a node for touch input.
pub const NODE_TOUCH: f32 = 22.0;
/// The hit distance of a link, in pixels.
pub const LINK_REACH: f32 = 6.0;
/// The hit distance of a link for touch input.
pub const LINK_TOUCH: f32 = 10.0;
/// The hit radius of a message, in pixels.
pub const DOT_REACH: f32 = 9.0;
/// The hit radius of a message for touch input.
pub const DOT_TOUCH: f32 = 14.0;
/// Within this distance, a message takes priority over a node beneath it.
pub const DOT_SURE: f32 = 6.0;

impl DisplayList {
    /// Empties the list, keeping its allocations. For views that do not use the ground layer's cache key.
    pub fn clear(&mut self) {
        for layer in [&mut self.ground, &mut self.live, &mut self.over] {
            layer.clear();
        }
        self.dots.clear();
        self.hits.clear();
        self.ground_key = 1;
    }

    /// Returns the target under a pointer. The priority is: a message within [`DOT_SURE`], a node, a nearby message, a
    /// link. Among targets of one kind, the nearest wins.
    pub fn hit(&self, x: f32, y: f32, touch: bool) -> Option<Target> {
        let at = Point::new(x, y);
        let mut dot = (if touch { DOT_TOUCH } else { DOT_REACH }, None);
        for one in &self.dots {
            let distance = at.distance(Point::new(one.x, one.y));
            if distance <= dot.0 {
                dot = (distance, Some(Target::Flight(one.record)));
            }
        }
        if dot.0 <= DOT_SURE && dot.1.is_some() {
            return dot.1;
        }
        match self.standing(x, y, touch) {
            node @ Some(Target::Node(_)) => node,
            other => dot.1.or(other),
        }
    }

    /// Returns whether a point is on the boundary of a network partition.
    pub fn is_on_boundary(&self, at: Point, touch: bool) -> bool {
        let reach = if touch { LINK_TOUCH } else { LINK_REACH };
        self.boundary.iter().any(|(from, to)| segment_distance(at, *from, *to) <= reach)
    }

    /// Returns the node or link under a pointer. Ignores messages, which would hide their links from a tool.
    pub fn standing(&self, x: f32, y: f32, touch: bool) -> Option<Target> {
        let at = Point::new(x, y);
        let (node_least, link_reach) = if touch { (NODE_TOUCH, LINK_TOUCH) } else { (NODE_REACH, LINK_REACH) };
        let mut node = (f32::MAX, None);
        let mut link = (link_reach, None);
        for hit in &self.hits {
            match hit.area {
                Area::Disc { at: middle, radius } => {
                    let distance = at.distance(middle);
                    if distance <= radius.max(node_least) && distance < node.0 {
                        node = (distance, Some(hit.target));
                    }
                }
                Area::Path { from, via, to } => {
                    let distance = path_distance(at, from, via, to, link.0);
                    if distance <= link.0 {
                        link = (distance, Some(hit.target));
                    }
                }
            }
        }
        node.1.or(link.1)
    }
}

/// Returns the point at `t` on a quadratic Bézier curve.
pub fn bezier(from: Point, via: Point, to: Point, t: f32) -> Point {
    from.mix(via, t).mix(via.mix(to, t), t)
}

/// Returns the distance from `at` to a line segment.
pub fn segment_distance(at: Point, from: Point, to: Point) -> f32 {
    let (dx, dy) = (to.x - from.x, to.y - from.y);
    let square = dx * dx + dy * dy;
    if square <= f32::EPSILON {
        return at.distance(from);
    }
    let t = (((at.x - from.x) * dx + (at.y - from.y) * dy) / square).clamp(0.0, 1.0);
    at.distance(from.mix(to, t))
}

fn path_distance(at: Point, from: Point, via: Point, to: Point, reach: f32) -> f32 {
    let outside = |v: f32, a: f32, b: f32, c: f32| v < a.min(b).min(c) - reach || v > a.max(b).max(c) + reach;
    if outside(at.x, from.x, via.x, to.x) || outside(at.y, from.y, via.y, to.y) {
        return f32::MAX;
    }
    if segment_distance(via, from, to) < 0.5 {
        return segment_distance(at, from, to);
    }
    const PARTS: u16 = 12;
    let mut least = f32::MAX;
    let mut last = from;
    for part in 1..=PARTS {
        let next = bezier(from, via, to, f32::from(part) / f32::from(PARTS));
        least = least.min(segment_distance(at, last, next));
        last = next;
    }
    least
}
