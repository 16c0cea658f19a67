//! The labels that travel with messages. A label appears only if there is time to read it, and then keeps its side of
//! the link until its message is gone.

use crate::model::Message;
use crate::sim::{NodeId, RecordId};

use super::messages::{colors, is_reply, label_of, progress};
use super::narration::reading_seconds;
use crate::scene::context::Scene;
use crate::scene::output::display_list::DisplayList;
use crate::scene::output::geometry::{BoundingBox, Path, Point, clamp};
use crate::scene::output::layer::{Layer, MIN_TEXT_SIZE, Pen, Text};
use crate::scene::output::text::{bold_factor, text_width};
use crate::scene::output::theme::ColorRole;

const MAX_TAGS: usize = 5;
/// Without a story, the same few labels recur, so they are recognized in less time than it takes to read them.
const MIN_RECURRING_SECONDS: f64 = 0.5;
/// The font size of a label, and on a small canvas.
const SIZE: f32 = 13.0;
const COMPACT_SIZE: f32 = MIN_TEXT_SIZE;
/// The distance from a link to its labels, in pixels.
const GAP: f32 = 11.0;
/// What is added to that to pass a card, and how far a label may reach into its padding.
const DETOUR: f32 = 24.0;
const CARD_PADDING: f32 = 5.0;
/// The side and the detour of each place that a label can have.
const PLACES: [(f32, f32); 6] =
    [(1.0, 0.0), (-1.0, 0.0), (1.0, DETOUR), (-1.0, DETOUR), (1.0, 2.0 * DETOUR), (-1.0, 2.0 * DETOUR)];
/// The highest speed of a label, in pixels per second.
const MAX_SPEED: f32 = 1_200.0;
/// The paths of two labels are compared at this many times, and may overlap at that many.
const SAMPLES: u8 = 8;
const MAX_OVERLAPS: usize = 2;

#[derive(Clone, Debug)]
pub(crate) struct Tag {
    pub record: RecordId,
    pub text: String,
    /// The center, in pixels.
    pub at: Point,
    /// 1 for the right of its direction, and −1 for the left.
    side: f32,
    detour: f32,
    /// The seconds of playback at which it was last placed.
    placed_at: Option<f64>,
    size: f32,
    colors: (ColorRole, ColorRole),
    is_hollow: bool,
}

impl Tag {
    fn half_size(&self) -> Point {
        Point::new(text_width(&self.text, self.size * bold_factor(600)) * 0.5 + 7.0, self.size * 0.5 + 4.5)
    }

    /// Draws the label with its center at a point.
    pub(in crate::scene) fn draw(&self, layer: &mut Layer, at: Point) {
        let (half, (ink, text_ink)) = (self.half_size(), self.colors);
        let (fill, color) = if self.is_hollow { (ColorRole::Paper, text_ink) } else { (text_ink, ColorRole::Paper) };
        let corner = Point::new(at.x - half.x, at.y - half.y);
        layer.rect(corner, (2.0 * half.x, 2.0 * half.y), half.y, Some(fill), Some(Pen::new(ink, 1.5)));
        let label = Text::label(Point::new(at.x, at.y + self.size * 0.35), self.text.clone(), color);
        layer.texts.push(Text { size: self.size, weight: 600, halo: false, ..label });
    }
}

/// A message that has a label or could get one.
struct Carrier<'a> {
    record: RecordId,
    ends: [NodeId; 2],
    message: &'a Message,
    text: String,
    path: Path,
    progress: f32,
    seconds_left: f64,
}

impl Carrier<'_> {
    /// Returns the box of a label some seconds from now. It slides from ahead of its message to behind it, and so
    /// stays between the nodes.
    fn bounds(&self, tag: &Tag, seconds: f64, scene: &Scene) -> BoundingBox {
        let progress = self.progress + (1.0 - self.progress) * (seconds / self.seconds_left.max(1e-3)).min(1.0) as f32;
        let (half, length) = (tag.half_size(), self.path.length().max(1.0));
        let (_, dx, dy) = self.path.at(0.5);
        let margin = ((dx.abs() * half.x + dy.abs() * half.y + 4.0) / length).min(0.5);
        let (on_path, ..) = self.path.at(margin + (1.0 - 2.0 * margin) * progress);
        // A label that is longer than its link passes the nodes.
        let round_ends = self.ends.iter().filter_map(|id| scene.sprite(*id)).filter(|sprite| sprite.card.is_none());
        let gap = round_ends.filter(|_| margin == 0.5).map(|sprite| scene.radius(sprite) + 4.0).fold(GAP, f32::max);
        let at =
            on_path.offset(-dy, dx, tag.side * (gap + tag.detour + (dy.abs() * half.x * 0.9).max(dx.abs() * half.y)));
        let view = scene.view;
        let x = clamp(at.x, half.x + 2.0, view.width - half.x - 2.0);
        let y = clamp(at.y, half.y + 2.0, view.height - scene.narration.footer.height - half.y - 2.0);
        BoundingBox { min: Point::new(x - half.x, y - half.y), max: Point::new(x + half.x, y + half.y) }
    }
}

/// A heartbeat has no label. Outside a lesson, neither has a plain call, whose dot says all that there is to say.
fn is_worth_a_label(scene: &Scene, flight: &crate::sim::InFlightMessage<Message>) -> bool {
    let is_plain_call = !scene.layout.focus().is_step && matches!(flight.message, Message::Request(_));
    !is_plain_call && flight.message.form() != crate::model::MessageRole::Beat
}

fn carriers<'a>(scene: &Scene<'a>, list: &DisplayList) -> Vec<Carrier<'a>> {
    let narration = scene.narration;
    let followed = narration.followed.iter().filter_map(|hop| {
        Some(Carrier {
            record: hop.record,
            ends: [hop.from, hop.to],
            message: hop.message,
            text: hop.label.to_owned(),
            path: scene.path(hop.from, hop.to)?,
            progress: hop.progress,
            seconds_left: hop.seconds_left,
        })
    });
    let is_labeling = !narration.is_narrated && scene.is_detailed;
    let Some(seconds_until) = narration.seconds_until.filter(|_| is_labeling) else { return followed.collect() };
    // In a crowd, a few labels would be arbitrary.
    let is_sparse = list.dots.len() - list.landed.len() <= 4 * MAX_TAGS;
    let has_tag = |record: RecordId| list.tags.iter().any(|tag| tag.record == record);
    let flights = scene.world.flights().filter(|flight| has_tag(flight.record) || is_sparse && !flight.held);
    let carrier = |flight: &'a crate::sim::InFlightMessage<Message>| {
        let is_wanted = has_tag(flight.record)
            || is_worth_a_label(scene, flight) && list.dots.iter().any(|dot| dot.record == flight.record);
        Some(Carrier {
            path: scene.path(flight.from, flight.to).filter(|_| is_wanted)?,
            record: flight.record,
            ends: [flight.from, flight.to],
            message: &flight.message,
            text: label_of(scene, flight),
            progress: progress(scene.world.now(), flight.sent, flight.due),
            seconds_left: seconds_until(flight.end_time()),
        })
    };
    flights.filter_map(carrier).collect()
}

pub(in crate::scene) fn draw(scene: &Scene, placer: &mut crate::scene::TextPlacer, list: &mut DisplayList) {
    // In a still picture, a label must cover nothing.
    let is_still = scene.view.paused && !scene.narration.is_narrated;
    let carriers = carriers(scene, list);
    let carrier_of = |tag: &Tag| carriers.iter().find(|carrier| carrier.record == tag.record);
    list.tags.retain(|tag| !is_still && carrier_of(tag).is_some_and(|carrier| carrier.text == tag.text));
    // A lesson's story cannot do without its labels, so one that found no room on any link gets a second turn.
    // The captions of a followed request name each message.
    let needs_labels = scene.narration.is_narrated && scene.narration.footer.totals.is_empty();
    let turns = [false].into_iter().chain(needs_labels.then_some(true));
    for (may_cover, carrier) in turns.flat_map(|turn| carriers.iter().map(move |carrier| (turn, carrier))) {
        let is_readable = scene.view.paused
            || carrier.seconds_left >= reading_seconds(&carrier.text)
            || !scene.layout.focus().is_step
                && !scene.narration.is_narrated
                && carrier.seconds_left >= MIN_RECURRING_SECONDS;
        let labeled = || list.tags.iter().filter_map(|tag| Some((tag, carrier_of(tag)?)));
        // Of a broadcast and of the replies to it, at most two copies are labeled.
        let copies = labeled().filter(|(tag, _)| tag.text == carrier.text).count();
        let is_new = list.tags.iter().all(|tag| tag.record != carrier.record);
        if !is_readable || !is_new || copies >= 2 || list.tags.len() >= MAX_TAGS || carrier.text.is_empty() {
            continue;
        }
        let on_side = |(side, detour): (f32, f32)| Tag {
            record: carrier.record,
            text: carrier.text.clone(),
            at: Point::default(),
            side,
            detour,
            placed_at: None,
            size: if scene.view.is_small() { COMPACT_SIZE } else { SIZE },
            colors: colors(scene, carrier.ends, carrier.message),
            is_hollow: is_reply(carrier.message),
        };
        if is_still {
            let mut boxes =
                [PLACES[0], PLACES[1]].map(on_side).into_iter().map(|tag| (carrier.bounds(&tag, 0.0, scene), tag));
            if let Some((BoundingBox { min, max }, tag)) = boxes.find(|(own, _)| placer.is_free(own.min, own.max)) {
                placer.reserve(min, max);
                list.tags.push(tag);
            }
            continue;
        }
        // How often the label would overlap another, a card, and a node or a name.
        let overlaps = |tag: &Tag| {
            let [mut labels, mut cards, mut others] = [0; 3];
            for sample in 0..SAMPLES {
                let seconds = carrier.seconds_left * (f64::from(sample) + 0.5) / f64::from(SAMPLES);
                let own = carrier.bounds(tag, seconds, scene);
                let mut present = labeled().filter(|(_, other)| other.seconds_left > seconds);
                labels += usize::from(present.any(|(tag, other)| other.bounds(tag, seconds, scene).overlaps(&own)));
                cards += scene.cards_under(own.grow(-CARD_PADDING)).count();
                others += usize::from(!list.placer.is_free(own.min, own.max));
            }
            (labels, cards, tag.detour as u32, others)
        };
        let best = PLACES.map(on_side).into_iter().map(|tag| (overlaps(&tag), tag)).min_by_key(|(cost, _)| *cost);
        let allowed = if copies == 0 { MAX_OVERLAPS } else { 0 };
        if let Some(((labels, cards, ..), tag)) = best
            && labels <= allowed
            && (cards == 0 || may_cover && copies == 0)
        {
            list.tags.push(tag);
        }
    }
    list.tags_from = (list.over.items.len(), list.over.texts.len());
    for tag in &mut list.tags {
        let Some(carrier) = carrier_of(tag) else { continue };
        let BoundingBox { min, max } = carrier.bounds(tag, 0.0, scene);
        // If its link moves or its message is released, a label glides to its new place.
        let (target, clock) = (min.mix(max, 0.5), scene.narration.clock);
        let elapsed = tag.placed_at.replace(clock).map(|placed_at| (clock - placed_at) as f32);
        let reach = elapsed.filter(|elapsed| *elapsed > 0.0 && !scene.view.paused).map(|elapsed| elapsed * MAX_SPEED);
        let share = reach.map_or(1.0, |reach| reach / tag.at.distance(target).max(1e-3));
        tag.at = if share < 1.0 { tag.at.mix(target, share) } else { target };
        tag.draw(&mut list.over, tag.at);
    }
}
