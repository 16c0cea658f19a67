//! The display list, split into layers by how often they change, and hit testing.
//!
//! Coordinates are CSS pixels on the canvas, after the camera transform. A painter scales by the device pixel ratio,
//! resolves each [`ColorRole`] through its theme, and paints `ground`, `live`, `dots` and `over`, in that order.

use crate::sim::{NodeId, RecordId};

use super::theme::ColorRole;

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

/// A hasher that detects changes between frames. It is much faster than a digest, and its value is never published.
#[derive(Default)]
pub(super) struct ChangeHasher(u64);

impl ChangeHasher {
    pub fn write_word(&mut self, word: u64) {
        // FxHash: rotate, XOR and multiply.
        self.0 = (self.0.rotate_left(5) ^ word).wrapping_mul(0x517c_c1b7_2722_0a95);
    }
    pub fn write_text(&mut self, text: &str) {
        for chunk in text.as_bytes().chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.write_word(u64::from_le_bytes(word));
        }
        self.write_word(text.len() as u64);
    }
    pub fn finish(&self) -> u64 {
        self.0
    }
}

impl std::hash::Hasher for ChangeHasher {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_word(u64::from(*byte)));
    }
    fn write_u64(&mut self, word: u64) {
        self.write_word(word);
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
    points.into_iter().map(|at| (at, at)).reduce(|(min, max), (at, _)| {
        (Point::new(min.x.min(at.x), min.y.min(at.y)), Point::new(max.x.max(at.x), max.y.max(at.y)))
    })
}

/// Clamps `value` to `min..=max`. Unlike `f32::clamp`, it does not panic if `min > max`, as in a very narrow view:
/// `max` wins.
pub fn clamp(value: f32, min: f32, max: f32) -> f32 {
    value.max(min).min(max)
}

/// The spacing of the beads on a flow, in pixels.
pub const BEAD_SPACING: f32 = 14.0;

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
            Dash::Flowing(_) => &[0.5, BEAD_SPACING - 0.5],
        }
    }
    /// Returns the dash offset in pixels.
    pub const fn offset(self) -> f32 {
        match self {
            Dash::Flowing(phase) => BEAD_SPACING - phase as f32 * BEAD_SPACING / 256.0,
            _ => 0.0,
        }
    }
}

/// A stroke style. Line caps are round.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pen {
    /// The color.
    pub ink: ColorRole,
    pub width: f32,
    pub dash: Dash,
    /// The opacity, from 0 to 255.
    pub alpha: u8,
}

impl Pen {
    /// Creates a solid, opaque stroke.
    pub const fn new(color: ColorRole, width: f32) -> Pen {
        Pen { ink: color, width, dash: Dash::Solid, alpha: 255 }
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
    Shape { outline: Outline, fill: Option<ColorRole>, pen: Option<Pen> },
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
    pub ink: ColorRole,
    /// The opacity, from 0 to 255.
    pub alpha: u8,
    pub anchor: Anchor,
    /// Whether the text has an outline of [`ColorRole::Paper`], which keeps it legible on top of lines.
    pub halo: bool,
}

impl Text {
    /// Creates a small label that stays legible on top of lines.
    pub(super) fn label(at: Point, text: impl Into<String>, color: ColorRole) -> Text {
        Text {
            at,
            text: text.into(),
            size: 10.5,
            weight: 400,
            ink: color,
            alpha: 255,
            anchor: Anchor::Middle,
            halo: true,
        }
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
    pub fn circle(&mut self, at: Point, radius: f32, fill: Option<ColorRole>, pen: Option<Pen>) {
        self.items.push(Item::Shape { outline: Outline::Circle { at, radius }, fill, pen });
    }
    /// Adds a rectangle whose top left corner is `at`.
    pub fn rect(
        &mut self,
        at: Point,
        (width, height): (f32, f32),
        radius: f32,
        fill: Option<ColorRole>,
        pen: Option<Pen>,
    ) {
        self.items.push(Item::Shape { outline: Outline::Rect { at, width, height, radius }, fill, pen });
    }
    /// Adds a closed polygon.
    pub fn polygon(&mut self, points: impl IntoIterator<Item = Point>, fill: Option<ColorRole>, pen: Option<Pen>) {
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
    pub ink: ColorRole,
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
        let back = at.offset(self.dx, self.dy, self.radius + 1.0);
        let wing = |side: f32| back.offset(-self.dy * side, self.dx * side, size * 0.66);
        [at.offset(self.dx, self.dy, self.radius + 1.0 + size * 1.9), wing(1.0), wing(-1.0)]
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
pub enum HitArea {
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
    pub area: HitArea,
}

/// The position of the status line below a node's name. The ground layer places it, and the live layer draws it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct StatusLine {
    pub node: NodeId,
    pub at: Point,
    pub anchor: Anchor,
    /// The width available for the status line, or 0 if there is none.
    pub width: f32,
    /// Whether the name is shown without truncation.
    pub is_name_complete: bool,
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
    pub(super) flow_links: Vec<(NodeId, NodeId)>,
    pub(super) status_lines: Vec<StatusLine>,
    /// The space that the ground's nodes and texts leave free.
    pub(super) placer: super::placer::TextPlacer,
    /// The line between the sides of a network partition.
    pub(super) boundary: Vec<(Point, Point)>,
    /// The centers of the handles from which arrows are dragged.
    pub(super) handles: Vec<(NodeId, Point)>,
    pub(super) sprites: Vec<Option<super::path::Sprite>>,
}

/// The minimum hit radius of a node, in pixels.
pub const NODE_HIT_RADIUS: f32 = 12.0;
/// The minimum hit radius of a node for touch input.
pub const NODE_TOUCH_RADIUS: f32 = 22.0;
/// The hit distance of a link, in pixels.
pub const LINK_HIT_DISTANCE: f32 = 6.0;
/// The hit distance of a link for touch input.
pub const LINK_TOUCH_DISTANCE: f32 = 10.0;
/// The hit radius of a message, in pixels.
pub const DOT_HIT_RADIUS: f32 = 9.0;
/// The hit radius of a message for touch input.
pub const DOT_TOUCH_RADIUS: f32 = 14.0;
/// Within this distance, a message takes priority over a node beneath it.
pub const DOT_PRIORITY_RADIUS: f32 = 6.0;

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

    /// Returns the target under a pointer. The priority is: a message within [`DOT_PRIORITY_RADIUS`], a node, a nearby message, a
    /// link. Among targets of one kind, the nearest wins.
    pub fn hit(&self, x: f32, y: f32, touch: bool) -> Option<Target> {
        let at = Point::new(x, y);
        let mut nearest = (if touch { DOT_TOUCH_RADIUS } else { DOT_HIT_RADIUS }, None);
        for dot in &self.dots {
            let distance = at.distance(Point::new(dot.x, dot.y));
            if distance <= nearest.0 {
                nearest = (distance, Some(Target::Flight(dot.record)));
            }
        }
        if nearest.0 <= DOT_PRIORITY_RADIUS && nearest.1.is_some() {
            return nearest.1;
        }
        match self.hit_node_or_link(x, y, touch) {
            node @ Some(Target::Node(_)) => node,
            other => nearest.1.or(other),
        }
    }

    /// Returns whether a point is on the boundary of a network partition.
    pub fn is_on_boundary(&self, at: Point, touch: bool) -> bool {
        let tolerance = if touch { LINK_TOUCH_DISTANCE } else { LINK_HIT_DISTANCE };
        self.boundary.iter().any(|(from, to)| segment_distance(at, *from, *to) <= tolerance)
    }

    /// Returns the node or link under a pointer. Ignores messages, which would hide their links from a tool.
    pub fn hit_node_or_link(&self, x: f32, y: f32, touch: bool) -> Option<Target> {
        let at = Point::new(x, y);
        let (min_node_radius, link_tolerance) =
            if touch { (NODE_TOUCH_RADIUS, LINK_TOUCH_DISTANCE) } else { (NODE_HIT_RADIUS, LINK_HIT_DISTANCE) };
        let mut node = (f32::MAX, None);
        let mut link = (link_tolerance, None);
        for hit in &self.hits {
            match hit.area {
                HitArea::Disc { at: center, radius } => {
                    let distance = at.distance(center);
                    if distance <= radius.max(min_node_radius) && distance < node.0 {
                        node = (distance, Some(hit.target));
                    }
                }
                HitArea::Path { from, via, to } => {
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
    let length_squared = dx * dx + dy * dy;
    if length_squared <= f32::EPSILON {
        return at.distance(from);
    }
    let t = (((at.x - from.x) * dx + (at.y - from.y) * dy) / length_squared).clamp(0.0, 1.0);
    at.distance(from.mix(to, t))
}

fn path_distance(at: Point, from: Point, via: Point, to: Point, tolerance: f32) -> f32 {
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
