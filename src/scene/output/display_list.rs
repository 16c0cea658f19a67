//! The display list, split into layers by how often they change, and hit testing.
//!
//! Coordinates are CSS pixels on the canvas, after the camera transform. A painter scales by the device pixel ratio,
//! resolves each [`ColorRole`] through its theme, and paints `ground`, `live`, `dots` and `over`, in that order.

use crate::sim::{NodeId, RecordId, SortedMap};

use super::geometry::{BoundingBox, Point, path_distance, segment_distance};
use super::layer::{Anchor, Layer};
use super::placer::TextPlacer;
use super::theme::ColorRole;
use crate::scene::nodes::glyph::Sprite;
use crate::scene::traffic::tags::Tag;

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
    /// The color role.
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
    /// Returns the color of the mark, which contrasts with the dot's fill.
    pub(crate) fn mark_color(&self) -> ColorRole {
        if self.hollow { self.ink } else { ColorRole::Paper }
    }

    /// Returns the strokes of its minus or plus sign.
    pub(crate) fn mark_lines(&self) -> impl Iterator<Item = [Point; 2]> {
        let (at, half) = (Point::new(self.x, self.y), self.radius * 0.5);
        let lines = [(1.0, 0.0), (0.0, 1.0)].map(|(dx, dy)| [at.offset(dx, dy, -half), at.offset(dx, dy, half)]);
        let count = match self.mark {
            Mark::None => 0,
            Mark::Minus => 1,
            Mark::Plus => 2,
        };
        lines.into_iter().take(count)
    }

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
pub(in crate::scene) struct StatusLine {
    pub node: NodeId,
    pub at: Point,
    pub anchor: Anchor,
    /// The width that is kept free for the status line, or 0. It may take more if there is room.
    pub width: f32,
    /// The font size.
    pub size: f32,
    /// Whether the name is shown without truncation.
    pub is_name_complete: bool,
}

/// The place of a card on the canvas, and what the canvas knows about its node.
#[derive(Clone, Debug)]
pub(crate) struct CardFrame {
    pub node: NodeId,
    /// The center.
    pub at: Point,
    pub half_size: Point,
    pub title: String,
    /// The node's fault or queue, with its color.
    pub status: Option<(String, ColorRole)>,
    pub is_down: bool,
    /// The color of its outline.
    pub color: ColorRole,
    /// The number of lines that it shows, and that it holds, for the checks of a lesson.
    pub lines: (usize, usize),
}

/// Where a chip that can move between cards was drawn.
#[derive(Clone, Debug)]
pub(crate) struct ChipPlace {
    pub text: String,
    pub node: NodeId,
    pub at: Point,
    /// Where its move began, and when, in seconds of playback.
    pub origin: Option<(Point, f64)>,
}

/// The contents of one frame. Reuse the list between frames: it keeps its allocations, and also its ground layer while
/// that is unchanged.
#[derive(Clone, Debug, Default)]
pub struct DisplayList {
    /// A hash of the ground layer's inputs. A painter can cache the layer until this changes.
    pub ground_key: u64,
    /// The static background layer: zones, links, node bodies and names.
    pub ground: Layer,
    /// The per-frame layer: timer arcs, queues, stars, rings, badges, lost messages and status lines.
    pub live: Layer,
    /// Messages on links, in queues and in service.
    pub dots: Vec<Dot>,
    /// The overlay above the dots, for tooltips and handles.
    pub over: Layer,
    /// The hit areas of nodes and links. Messages are hit-tested through `dots`.
    pub hits: Vec<Hit>,
    /// The dots whose messages are no longer in flight, and so cannot be selected.
    pub(crate) landed: Vec<RecordId>,
    /// The points of the latency plot.
    pub(crate) plotted: Vec<Plotted>,
    pub(in crate::scene) status_lines: Vec<StatusLine>,
    /// The space that the ground's nodes and texts leave free.
    pub(in crate::scene) placer: TextPlacer,
    /// The boxes of the ground's texts, behind which links pass.
    pub(in crate::scene) labels: Vec<BoundingBox>,
    /// The lines that are drawn as cut, by the shapes at their ends with the lower ID first, and whether they are cut in
    /// both directions.
    pub(in crate::scene) cut_links: SortedMap<(NodeId, NodeId), bool>,
    /// The line between the sides of a network partition.
    pub(in crate::scene) boundary: Vec<(Point, Point)>,
    /// The centers of the handles from which arrows are dragged.
    pub(in crate::scene) handles: Vec<(NodeId, Point)>,
    /// The labels that travel with messages. They stay from frame to frame, so that none jumps or blinks.
    pub(crate) tags: Vec<Tag>,
    /// The indices of the overlay's first item and first text that belong to those labels. Each has one of both.
    pub(in crate::scene) tags_from: (usize, usize),
    /// The captions in the footer, for the checks of a lesson.
    pub(crate) captions: Vec<String>,
    /// The nodes that are drawn as cards, for the caller to fill.
    pub(crate) cards: Vec<CardFrame>,
    /// The chips that can move. They stay from frame to frame, like the labels.
    pub(crate) chips: Vec<ChipPlace>,
    /// The numbers of the events that are marked, for the checks of a lesson.
    pub(crate) pins: Vec<usize>,
    /// A buffer that is reused between frames.
    pub(in crate::scene) sprites: Vec<Option<Sprite>>,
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

/// A point of the latency plot, with the window in which its request ended, and that request's latency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Plotted {
    pub at: Point,
    pub window: usize,
    pub latency: crate::sim::Micros,
}

impl DisplayList {
    /// Empties the list, keeping its allocations. For views that do not use the ground layer's cache key.
    pub fn clear(&mut self) {
        for layer in [&mut self.ground, &mut self.live, &mut self.over] {
            layer.clear();
        }
        self.dots.clear();
        self.landed.clear();
        self.plotted.clear();
        self.tags.clear();
        self.cards.clear();
        self.hits.clear();
        self.ground_key = 1;
    }

    /// Returns the target under a pointer. The priority is: a message within `DOT_PRIORITY_RADIUS`, a node, a
    /// nearby message, a link. Among targets of one kind, the nearest wins.
    pub fn hit(&self, x: f32, y: f32, touch: bool) -> Option<Target> {
        let at = Point::new(x, y);
        let mut nearest = (if touch { DOT_TOUCH_RADIUS } else { DOT_HIT_RADIUS }, None);
        for dot in &self.dots {
            let distance = at.distance(Point::new(dot.x, dot.y));
            if distance <= nearest.0 && !self.landed.contains(&dot.record) {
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
        // A card is large enough to tap, and its margin would cover the short links between cards.
        let is_beside = |card: &CardFrame| {
            let is_outside = (x - card.at.x).abs() > card.half_size.x || (y - card.at.y).abs() > card.half_size.y;
            is_outside && node.1 == Some(Target::Node(card.node))
        };
        if self.cards.iter().any(is_beside) { link.1.or(node.1) } else { node.1.or(link.1) }
    }
}
