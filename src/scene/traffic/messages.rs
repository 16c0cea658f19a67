//! The messages on their links.

use crate::model::state::{message_hue, message_label};
use crate::model::{Message, MessageRole};
use crate::sim::{InFlightMessage, NodeId, RecordId, SortedMap, Time};

use super::journeys::Trip;
use crate::scene::context::Scene;
use crate::scene::output::display_list::{DisplayList, Dot, Mark};
use crate::scene::output::geometry::{Path, Point};
use crate::scene::output::layer::{Anchor, Pen, Text};
use crate::scene::output::placer::TextPlacer;
use crate::scene::output::theme::ColorRole;

/// With more messages in flight than this, dots are small and undecorated.
const DENSE_THRESHOLD: usize = 600;
/// Below this node scale, dense traffic moves in straight lines between node centers.
const MIN_CURVED_SCALE: f32 = 0.42;
/// The radius of a followed message, and the size of the others beside it.
const FOLLOWED_RADIUS: f32 = 6.0;
const BACKGROUND_SIZE: f32 = 0.6;
/// The minimum radius of a dot, in pixels.
const MIN_RADIUS: f32 = 1.5;
/// How far to the right of its link a message travels, in pixels, so that opposite directions do not collide.
const LANE_OFFSET: f32 = 3.4;
/// The spacing of held messages.
const HELD_SPACING: f32 = 11.0;

/// The longest tail of a dot, in pixels.
const MAX_TAIL_LENGTH: f32 = 20.0;
/// Links brighten under their messages if there are at most this many messages.
const MAX_HIGHLIGHTED: usize = 80;

/// Returns a message's progress, from 0 when it is sent to 1 when it is due.
pub(crate) fn progress(now: Time, sent: Time, due: Time) -> f32 {
    let (elapsed, total) = (now.since(sent).0, due.since(sent).0);
    if total == 0 { 1.0 } else { (elapsed as f32 / total as f32).min(1.0) }
}

pub(crate) fn is_reply(message: &Message) -> bool {
    matches!(message.form(), MessageRole::Reply | MessageRole::Accept | MessageRole::Refuse)
}

/// Returns the colors of a message's dot and of its label.
pub(in crate::scene) fn colors(scene: &Scene, ends: [NodeId; 2], message: &Message) -> (ColorRole, ColorRole) {
    match message_hue(scene.world, ends, message) {
        Some(hue) => (ColorRole::from_hue(hue), ColorRole::from_hue(hue)),
        None => (ColorRole::Family(message.family()), ColorRole::FamilyText(message.family())),
    }
}

pub(in crate::scene) fn label_of(scene: &Scene, flight: &InFlightMessage<Message>) -> String {
    let own = || message_label(scene.world, [flight.from, flight.to], &flight.message);
    scene.world.expand_names(&scene.narration.labeler.map_or_else(own, |labeler| labeler(flight)))
}

/// Draws the followed messages, large and with their direction, and the part of the link that each has covered.
fn draw_followed(scene: &Scene, list: &mut DisplayList) {
    let size = scene.scale.clamp(0.8, 1.2);
    for hop in &scene.narration.followed {
        let Some(path) = scene.path(hop.from, hop.to) else { continue };
        let (on_path, dx, dy) = path.at(hop.progress);
        let (at, (ink, _)) =
            (on_path.offset(-dy, dx, LANE_OFFSET * size), colors(scene, [hop.from, hop.to], hop.message));
        if !list.cut_links.contains_key(&scene.line_key(hop.from, hop.to)) {
            list.live.path_behind(&path, Pen::new(ink, 2.0).alpha(170), &list.labels);
        }
        let dot = Dot::plain(at, FOLLOWED_RADIUS * size, ink, hop.record);
        list.dots.push(Dot { dx, dy, hollow: is_reply(hop.message), arrow: hop.progress < 1.0, ..dot });
    }
}

impl Scene<'_> {
    /// Returns the radius of a request, in pixels.
    pub fn dot_radius(&self) -> f32 {
        let is_large = self.view.width >= crate::scene::view::PHONE_WIDTH;
        self.scale.clamp(0.45, 1.3) * if is_large { 6.5 } else { 5.0 }
    }

    /// Returns a point of the right-hand lane of a link.
    pub fn in_lane(&self, path: &Path, progress: f32) -> Point {
        let (on_path, dx, dy) = path.at(progress);
        on_path.offset(-dy, dx, self.dot_radius() * if self.layout.is_board() { 0.95 } else { 0.68 })
    }
}

impl Dot {
    pub(in crate::scene) fn plain(at: Point, radius: f32, ink: ColorRole, record: RecordId) -> Dot {
        Dot {
            x: at.x,
            y: at.y,
            dx: 1.0,
            dy: 0.0,
            radius,
            tail: 0.0,
            ink,
            hollow: false,
            arrow: false,
            mark: Mark::None,
            record,
        }
    }
}

pub(in crate::scene) fn draw(scene: &Scene, list: &mut DisplayList) {
    list.dots.clear();
    list.landed.clear();
    if scene.collapsed.is_some() {
        return;
    }
    if scene.world.in_flight() > DENSE_THRESHOLD && scene.scale < MIN_CURVED_SCALE {
        draw_dense(scene, list);
        return draw_followed(scene, list);
    }
    let narration = scene.narration;
    let mut trips = scene.trips();
    // A message that is held up is part of a result's state.
    trips.retain(|trip| {
        (trip.is_held || !narration.is_held) && narration.followed.iter().all(|hop| hop.record != trip.leg.record)
    });
    let is_quiet = narration.is_narrated || trips.len() > DENSE_THRESHOLD;
    if !is_quiet && trips.len() <= MAX_HIGHLIGHTED {
        light_links(scene, &trips, list);
    }
    let mut held_offsets: SortedMap<(NodeId, NodeId), f32> = SortedMap::new();
    for mut trip in trips {
        let Some(path) = scene.path(trip.leg.from, trip.leg.to) else { continue };
        if trip.is_held {
            // Held messages line up in front of the gate.
            let ends = (scene.layout.anchor(trip.leg.from), scene.layout.anchor(trip.leg.to));
            let offset = held_offsets.or_insert_with(ends, || 24.0 * scene.scale);
            trip.progress = (1.0 - *offset / path.length().max(1.0)).max(0.0);
            *offset += HELD_SPACING * scene.scale.clamp(0.45, 1.3);
        } else if trip.message.is_none() && scene.view.reduced_motion {
            // It stands at a place of its own, instead of darting across.
            trip.progress = 0.1 + (trip.leg.record.0 % 7) as f32 * if trip.leg.is_lost { 0.06 } else { 0.13 };
        }
        draw_trip(scene, &trip, &path, is_quiet, list);
    }
    draw_followed(scene, list);
}

/// Brightens the links that are in use.
fn light_links(scene: &Scene, trips: &[Trip], list: &mut DisplayList) {
    let mut lit: Vec<(NodeId, NodeId)> = Vec::new();
    for Trip { leg, .. } in trips {
        let link = scene.line_key(leg.from, leg.to);
        if leg.role == MessageRole::Beat
            || scene.is_road(leg.from, leg.to)
            || lit.contains(&link)
            || list.cut_links.contains_key(&link)
        {
            continue;
        }
        lit.push(link);
        if let Some(path) = scene.path(link.0, link.1) {
            list.live.path_behind(&path, Pen::new(ColorRole::Line, 1.5).alpha(110), &list.labels);
        }
    }
}

/// Returns where a message is. At its true pace, it starts where its request was within the sender.
fn position(scene: &Scene, trip: &Trip, path: &Path) -> Point {
    let is_moving = trip.message.is_some() && !trip.is_held;
    let origin = if is_moving { crate::scene::nodes::station::origin(scene, &trip.leg) } else { None };
    let Some(origin) = origin else { return scene.in_lane(path, trip.progress) };
    let port = scene.in_lane(path, 0.0);
    let inside = origin.distance(port);
    let covered = trip.progress * (inside + path.length());
    if covered < inside {
        origin.mix(port, covered / inside)
    } else {
        scene.in_lane(path, (covered - inside) / path.length().max(1.0))
    }
}

fn draw_trip(scene: &Scene, trip: &Trip, path: &Path, is_quiet: bool, list: &mut DisplayList) {
    let Trip { leg, .. } = trip;
    let view = scene.view;
    let at = position(scene, trip, path);
    if !scene.is_visible(at, 12.0) {
        return;
    }
    // A dot passes behind a card in which it does not wait.
    let is_end = |id: NodeId| [leg.from, leg.to].into_iter().any(|end| scene.layout.anchor(end) == id);
    let has_card = scene.sprite(leg.from).is_some_and(|sprite| sprite.card.is_some());
    if has_card && !scene.cards_under(crate::scene::output::geometry::BoundingBox::around(at, 0.5)).all(is_end) {
        return;
    }
    let size = match leg.role {
        MessageRole::Request => 1.0,
        MessageRole::Reply | MessageRole::Accept | MessageRole::Refuse => 0.9,
        MessageRole::Beat => 0.55,
    };
    let radius = (scene.dot_radius() * size * if is_quiet { BACKGROUND_SIZE } else { 1.0 }).max(MIN_RADIUS);
    let (_, dx, dy) = path.at(trip.progress);
    let mut dot = Dot { dx, dy, ..Dot::plain(at, radius, scene.trip_color(trip), leg.record) };
    if trip.message.is_none() {
        list.landed.push(leg.record);
    }
    let is_among_replicas = scene.world.group_index(leg.from) == scene.world.group_index(leg.to);
    if leg.role == MessageRole::Refuse && leg.request.is_some() && !is_among_replicas {
        list.over.cross(at, 0.85 * radius, Pen::new(ColorRole::Warn, (0.5 * radius).max(1.5)));
        return list.dots.push(Dot { radius: MIN_RADIUS, ink: ColorRole::Warn, ..dot });
    }
    dot.hollow = trip.is_held || !matches!(leg.role, MessageRole::Request | MessageRole::Beat);
    let is_retry = leg.is_retry
        || view.again.contains(&leg.record)
        || trip.message.is_some() && scene.entry(leg.request).is_some_and(|entry| entry.retries > 0);
    if is_retry && leg.role == MessageRole::Request {
        list.live.circle(at, 1.6 * radius, None, Some(Pen::new(dot.ink, 1.2)));
    }
    // On a board, the lane shows the direction.
    if !is_quiet && !trip.is_held && !scene.layout.are_in_adjacent_tiers(leg.from, leg.to) {
        dot.arrow = view.paused || view.reduced_motion;
        if !dot.arrow && leg.role != MessageRole::Beat && !scene.is_road(leg.from, leg.to) {
            dot.tail = (trip.progress * path.length()).min(MAX_TAIL_LENGTH * scene.scale.clamp(0.45, 1.3));
        }
    }
    dot.mark = match leg.role {
        MessageRole::Accept if is_among_replicas && !is_quiet => Mark::Plus,
        MessageRole::Refuse if is_among_replicas && !is_quiet => Mark::Minus,
        _ => Mark::None,
    };
    list.dots.push(dot);
}

/// States the size of the sample, if the moving dots are one.
pub(in crate::scene) fn label_sample(scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList) {
    let size = 1_u32 << scene.lowest_rank(scene.world.last_record(), scene.world.now());
    if size == 1 || scene.narration.is_held {
        return;
    }
    let has_requests = scene.narration.run.is_some_and(|run| !run.ledger.classes().is_empty());
    let text = if has_requests { tr!("1 moving dot = {size} requests") } else { tr!("1 moving dot = {size} messages") };
    let view = scene.view;
    for y in [view.insets.top + 16.0, view.height - view.insets.bottom - 6.0] {
        for (x, anchor) in [(10.0, Anchor::Start), (view.width - 10.0, Anchor::End)] {
            if placer.place(&mut list.live, Text { anchor, ..Text::label(Point::new(x, y), &text, ColorRole::Muted) }) {
                return;
            }
        }
    }
}

/// Draws thousands of messages among nodes that are only points.
fn draw_dense(scene: &Scene, list: &mut DisplayList) {
    list.dots.extend(scene.world.flights().filter_map(|flight| minimal_dot(scene, flight)));
}

/// Returns a minimal dot on the straight line between node centers, if it is visible.
fn minimal_dot(scene: &Scene, flight: &InFlightMessage<Message>) -> Option<Dot> {
    let (a, b) = (scene.sprite(flight.from)?, scene.sprite(flight.to)?);
    let at = a.at.mix(b.at, progress(scene.world.now(), flight.sent, flight.due));
    let dot = Dot {
        hollow: flight.held || is_reply(&flight.message),
        ..Dot::plain(at, MIN_RADIUS, ColorRole::Family(flight.message.family()), flight.record)
    };
    (a.at != b.at && scene.is_visible(at, 2.0)).then_some(dot)
}
