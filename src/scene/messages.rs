//! Messages in flight and recently lost messages.

use std::borrow::Cow;

use crate::model::names::Vocabulary;
use crate::model::state::{message_hue, message_label};
use crate::model::{Message, MessageRole};
use crate::sim::{DropReason, InFlightMessage, NodeId, SortedMap, Status, Time};

use super::context::Scene;
use super::display_list::{DisplayList, Dot, Mark, Target};
use super::flows::TrafficMatrix;
use super::geometry::Point;
use super::layer::{Pen, Text};
use super::narration::MIN_DOT_SECONDS;
use super::placer::TextPlacer;
use super::theme::ColorRole;
use super::view::LostMessage;

/// With more messages in flight than this, dots are small and undecorated.
const DENSE_THRESHOLD: usize = 600;
/// Below this node scale, dense traffic moves in straight lines between node centers.
const MIN_CURVED_SCALE: f32 = 0.42;
/// The maximum number of lost messages that are labeled with the reason.
const MAX_LOSS_LABELS: usize = 6;
/// Half the width of the cross that marks a loss, in pixels.
const CROSS_RADIUS: f32 = 4.6;
/// The radius of a followed message, and the size of the others beside it.
const FOLLOWED_RADIUS: f32 = 6.0;
const BACKGROUND_SIZE: f32 = 0.6;
/// The minimum radius of a dot, in pixels.
const MIN_RADIUS: f32 = 1.5;
/// How far to the right of its link a message travels, in pixels, so that opposite directions do not collide.
const LANE_OFFSET: f32 = 3.4;
/// The maximum length of a dot's tail, in pixels.
const MAX_TAIL_LENGTH: f32 = 20.0;
/// The spacing of held messages.
const HELD_SPACING: f32 = 11.0;
/// The minimum zoom at which marks are drawn during playback.
const MIN_MARK_ZOOM: f32 = 1.3;

const MAX_LABELS: usize = 6;
/// Links brighten under their messages if there are at most this many messages.
pub(super) const MAX_HIGHLIGHTED: usize = 80;

/// Returns a message's progress, from 0 when it is sent to 1 when it is due.
pub(crate) fn progress(now: Time, sent: Time, due: Time) -> f32 {
    let (elapsed, total) = (now.since(sent).0, due.since(sent).0);
    if total == 0 { 1.0 } else { (elapsed as f32 / total as f32).min(1.0) }
}

pub(crate) fn is_reply(message: &Message) -> bool {
    matches!(message.form(), MessageRole::Reply | MessageRole::Accept | MessageRole::Refuse)
}

/// Returns the colors of a message's dot and of its label.
pub(super) fn colors(scene: &Scene, ends: [NodeId; 2], message: &Message) -> (ColorRole, ColorRole) {
    match message_hue(scene.world, ends, message) {
        Some(hue) => (ColorRole::from_hue(hue), ColorRole::from_hue(hue)),
        None => (ColorRole::Family(message.family()), ColorRole::FamilyText(message.family())),
    }
}

pub(super) fn label_of(scene: &Scene, flight: &InFlightMessage<Message>) -> String {
    let own = || message_label(scene.world, [flight.from, flight.to], &flight.message);
    scene.world.expand_names(&scene.narration.labeler.map_or_else(own, |labeler| labeler(flight)))
}

/// Returns whether a message would be gone before the eye can follow it. A flow stands for it instead.
fn is_too_fast(scene: &Scene, flight: &InFlightMessage<Message>) -> bool {
    let seconds_until = scene.narration.seconds_until.filter(|_| !scene.view.paused && !flight.held);
    seconds_until.is_some_and(|until| until(flight.due) - until(flight.sent) < MIN_DOT_SECONDS)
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
        list.dots.push(Dot {
            x: at.x,
            y: at.y,
            dx,
            dy,
            radius: FOLLOWED_RADIUS * size,
            tail: 0.0,
            ink,
            hollow: is_reply(hop.message),
            arrow: hop.progress < 1.0,
            mark: Mark::None,
            record: hop.record,
        });
    }
}

pub(super) fn draw(scene: &Scene, traffic: Option<&TrafficMatrix>, list: &mut DisplayList) {
    list.dots.clear();
    if scene.collapsed.is_some() {
        return;
    }
    let (world, view, narration) = (scene.world, scene.view, scene.narration);
    let is_dense = world.in_flight() > DENSE_THRESHOLD;
    let is_static = view.paused || view.reduced_motion;
    let size = scene.scale.clamp(0.45, 1.3);
    let mut held_offsets: SortedMap<(NodeId, NodeId), f32> = SortedMap::new();
    if is_dense && scene.scale < MIN_CURVED_SCALE {
        draw_dense(scene, list);
        return draw_followed(scene, list);
    }
    let mut highlighted: Vec<(NodeId, NodeId)> = Vec::new();
    let focused = [view.hovered, view.selected];
    for flight in world.flights() {
        // A message that is held up is part of the state.
        if narration.is_held && !flight.held {
            continue;
        }
        let is_focused = focused.contains(&Some(Target::Flight(flight.record)));
        if narration.followed.iter().any(|hop| hop.record == flight.record) || !is_focused && is_too_fast(scene, flight)
        {
            continue;
        }
        let ends = (scene.layout.anchor(flight.from), scene.layout.anchor(flight.to));
        if traffic.is_some() && list.flow_links.binary_search(&ends).is_ok() {
            // Within a flow, only a hovered or selected message gets its own dot.
            if flight.held || !is_focused {
                continue;
            }
        }
        let Some(path) = scene.path(flight.from, flight.to) else { continue };
        let mut t = progress(world.now(), flight.sent, flight.due);
        let length = path.length();
        if flight.held {
            // Held messages line up in front of the gate.
            let offset = held_offsets.or_insert_with(ends, || 24.0 * scene.scale);
            t = (1.0 - *offset / length.max(1.0)).max(0.0);
            *offset += HELD_SPACING * size;
        }
        let (on_path, dx, dy) = path.at(t);
        let at = on_path.offset(-dy, dx, LANE_OFFSET * size);
        if !scene.is_visible(at, 12.0) {
            continue;
        }
        let role = flight.message.form();
        let link = scene.line_key(flight.from, flight.to);
        let lights_link = !narration.is_narrated && role != MessageRole::Beat && !list.cut_links.contains_key(&link);
        if world.in_flight() <= MAX_HIGHLIGHTED && lights_link && !highlighted.contains(&link) {
            highlighted.push(link);
            let pen = Pen::new(ColorRole::Family(flight.message.family()), 1.5).alpha(110);
            list.live.path_behind(&path, pen, &list.labels);
        }
        let radius = size
            * match role {
                MessageRole::Request => 5.0,
                MessageRole::Reply | MessageRole::Accept | MessageRole::Refuse => 4.6,
                MessageRole::Beat => 3.0,
            };
        let mark = match role {
            MessageRole::Accept => Mark::Plus,
            MessageRole::Refuse => Mark::Minus,
            MessageRole::Request | MessageRole::Reply | MessageRole::Beat => Mark::None,
        };
        let shows_mark = !is_dense && !narration.is_narrated && (view.paused || view.camera.zoom >= MIN_MARK_ZOOM);
        let is_quiet = is_dense || narration.is_narrated;
        let hides_tail = is_quiet || flight.held || is_static || role == MessageRole::Beat;
        list.dots.push(Dot {
            x: at.x,
            y: at.y,
            dx,
            dy,
            radius: if is_quiet { radius * BACKGROUND_SIZE } else { radius }.max(MIN_RADIUS),
            tail: if hides_tail { 0.0 } else { (t * length).min(MAX_TAIL_LENGTH * size) },
            ink: colors(scene, [flight.from, flight.to], &flight.message).0,
            hollow: flight.held || is_reply(&flight.message),
            arrow: is_static && !is_quiet && !flight.held,
            mark: if shows_mark { mark } else { Mark::None },
            record: flight.record,
        });
    }
    draw_followed(scene, list);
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
        x: at.x,
        y: at.y,
        dx: 1.0,
        dy: 0.0,
        radius: MIN_RADIUS,
        tail: 0.0,
        ink: ColorRole::Family(flight.message.family()),
        hollow: flight.held || is_reply(&flight.message),
        arrow: false,
        mark: Mark::None,
        record: flight.record,
    };
    (a.at != b.at && scene.is_visible(at, 2.0)).then_some(dot)
}

/// Draws a ring around each retransmitted message.
pub(super) fn draw_retransmissions(scene: &Scene, list: &mut DisplayList) {
    for dot in list.dots.iter().filter(|dot| scene.view.again.contains(&dot.record)) {
        let gap = 3.0 * scene.scale.clamp(0.45, 1.3);
        list.live.circle(Point::new(dot.x, dot.y), dot.radius + gap, None, Some(Pen::new(dot.ink, 1.2)));
    }
}

/// Draws a fading cross where each message was lost.
pub(super) fn draw_losses(scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList) {
    let mut marked: Vec<NodeId> = Vec::new();
    let mut labels: SortedMap<(NodeId, NodeId), (Point, DropReason)> = SortedMap::new();
    let mut crosses: Vec<Point> = Vec::new();
    for loss in scene.view.recent.iter().rev().filter(|loss| loss.age < 1.0) {
        let Some(path) = scene.path(loss.from, loss.to) else { continue };
        let (on_path, dx, dy) = path.at(loss.progress.clamp(0.0, 1.0));
        let size = scene.scale.clamp(0.45, 1.3);
        let at = on_path.offset(-dy, dx, LANE_OFFSET * size);
        if !scene.is_visible(at, 20.0) {
            continue;
        }
        // One cross stands for all the messages that reach a node that is down.
        if loss.why == DropReason::Down && scene.is_detailed {
            if marked.contains(&loss.to) {
                continue;
            }
            marked.push(loss.to);
        }
        // A full queue drops hundreds of messages at one spot, and the latest cross hides the others.
        let is_covered = crosses.iter().any(|other| other.distance(at) < CROSS_RADIUS * size);
        if is_covered && scene.view.recent.len() > MAX_LOSS_LABELS {
            continue;
        }
        crosses.push(at);
        let age = loss.age.max(0.0);
        // Opaque while the ring expands, then fading.
        let alpha = (255.0 * (1.0 - (age - 0.35).max(0.0) / 0.65)) as u8;
        if age < 0.5 && !scene.view.reduced_motion {
            let ring = Pen::new(ColorRole::Family(loss.family), 1.5).alpha((200.0 * (1.0 - age * 2.0)) as u8);
            list.live.circle(at, (5.0 + 18.0 * age) * size, None, Some(ring));
        }
        // A bent link passes other nodes, so the cross alone would not show whose message it was.
        if scene.layout.bend(loss.from, loss.to) != 0.0 && crosses.len() <= MAX_LOSS_LABELS && !is_covered {
            let traveled = path.split(loss.progress.clamp(0.0, 1.0)).0;
            list.live.path(&traveled, Pen::new(ColorRole::Warn, 1.5).alpha(alpha));
        }
        list.live.cross(at, CROSS_RADIUS * size, Pen::new(ColorRole::Warn, 2.0).alpha(alpha));
        // No label is needed if the receiver's badge, its status or a partition line already shows the reason.
        let is_down =
            loss.why == DropReason::Down && scene.world.node(loss.to).is_some_and(|node| node.status != Status::Up);
        let is_partitioned = loss.why == DropReason::Cut && !list.boundary.is_empty();
        if scene.is_detailed && !is_down && !is_partitioned && receiver_drop_label(loss).is_none() {
            labels.insert(scene.line_key(loss.from, loss.to), (on_path, loss.why));
        }
    }
    // A link has one label, which stays as long as any of its losses. With many links, none could be read.
    for (at, reason) in labels.values().filter(|_| labels.len() <= MAX_LOSS_LABELS) {
        let reason = Vocabulary::Metric.standard(reason.label());
        placer.place_near(&mut list.live, 10.0, &Text::label(*at, &*reason, ColorRole::WarnText));
    }
}

/// Labels the messages of a paused run, unless a story has chosen which to label.
pub(super) fn label_messages(scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList) {
    if !scene.view.paused || scene.narration.is_narrated || !scene.is_detailed || list.dots.len() > MAX_HIGHLIGHTED {
        return;
    }
    let flights = list.dots.iter().filter_map(|dot| Some((dot, scene.world.flight(dot.record)?)));
    let (heartbeats, others): (Vec<_>, Vec<_>) =
        flights.partition(|(_, flight)| flight.message.form() == MessageRole::Beat);
    for dot in &list.dots {
        let at = Point::new(dot.x, dot.y);
        placer.reserve(at.offset(-1.0, -1.0, dot.radius), at.offset(1.0, 1.0, dot.radius));
    }
    // Of a broadcast, one copy is labeled.
    let mut labeled = Vec::new();
    for (dot, flight) in others.iter().chain(heartbeats.iter().filter(|_| others.is_empty())) {
        let name = crate::sim::Payload::name(&flight.message);
        if labeled.len() >= MAX_LABELS || labeled.contains(&(flight.from, name)) {
            continue;
        }
        let text = label_of(scene, flight);
        let label =
            Text::label(Point::new(dot.x, dot.y), text, colors(scene, [flight.from, flight.to], &flight.message).1);
        if placer.place_near(&mut list.live, dot.radius + 4.0, &label) {
            labeled.push((flight.from, name));
        }
    }
}

/// Returns the text of the receiver's badge if the receiver, not the network, dropped the message.
pub(super) fn receiver_drop_label(loss: &LostMessage) -> Option<Cow<'static, str>> {
    matches!(loss.why, DropReason::Full | DropReason::Died).then(|| Vocabulary::Metric.standard(loss.why.label()))
}
