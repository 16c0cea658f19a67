//! Which messages a frame shows, and what the ledger says about their requests.
//!
//! A message is shown from its true departure, for its true delay or [`MIN_HOP_SECONDS`], whichever is longer. If there
//! would be too many, a sample is. Each message is sampled by the density at its own departure, so none flickers.

use crate::model::state::message_hue;
use crate::model::{Message, MessageRole};
use crate::sim::{Micros, RecordId, RequestId, Time};
use crate::trace::ledger::Entry;
use crate::trace::trail::{Leg, Trail, rank};

use super::messages::progress;
use crate::scene::context::Scene;
use crate::scene::output::theme::ColorRole;

/// The least playback time in which the eye can follow a message across a link, in seconds.
const MIN_HOP_SECONDS: f64 = 0.4;
/// The number of moving dots above which they are sampled, and the same behind the followed messages of a story.
const MAX_DOTS: f64 = 72.0;
const MAX_BACKGROUND_DOTS: f64 = 36.0;
/// How long a dot takes to move up within a node, in seconds of playback.
const GLIDE_SECONDS: f64 = 0.3;

/// A request in its usual time, one that is slower than 99% of the healthy system's, and a late one.
pub(in crate::scene) const ON_TIME: ColorRole = ColorRole::Series(0);
const SLOW: ColorRole = ColorRole::Family(crate::model::Family::Work);
const LATE: ColorRole = ColorRole::Warn;
/// Work for a request that has already ended.
const ORPHANED: ColorRole = ColorRole::Line;

/// A message on its link.
pub(in crate::scene) struct Trip<'a> {
    pub leg: Leg,
    /// From 0 to 1.
    pub progress: f32,
    pub is_held: bool,
    /// `None` if it is drawn slower than it was, so that it may have arrived.
    pub message: Option<&'a Message>,
}

fn age_color(age: Micros, limit: Micros) -> ColorRole {
    if age >= limit {
        return LATE;
    }
    if 2 * age.0 > limit.0 { SLOW } else { ON_TIME }
}

impl<'a> Scene<'a> {
    pub fn trail(&self) -> Option<&'a Trail> {
        self.narration.run?.trail.as_deref()
    }

    pub fn entry(&self, request: Option<RequestId>) -> Option<&'a Entry> {
        self.narration.run?.ledger.entry(request?)
    }

    /// Returns how many seconds ago playback passed a time.
    pub fn age(&self, at: Time) -> f64 {
        self.narration.seconds_until.map_or(f64::INFINITY, |until| -until(at))
    }

    /// Returns how far a move that began at a time has come, from 0 to 1.
    pub fn glide(&self, since: Time) -> f32 {
        if self.view.reduced_motion || self.view.paused {
            1.0
        } else {
            (self.age(since) / GLIDE_SECONDS).clamp(0.0, 1.0) as f32
        }
    }

    /// Returns the color of a request's age, unless the picture colors messages by their kind.
    pub fn request_color(&self, request: Option<RequestId>) -> Option<ColorRole> {
        let (run, norm) = self.narration.run.zip(self.narration.norm)?;
        let Some(entry) = run.ledger.entry(request?) else { return Some(ORPHANED) };
        Some(age_color(self.world.now().since(entry.started), norm.of(&run.ledger.classes()[entry.class()]).limit))
    }

    pub fn trip_color(&self, Trip { leg, message, .. }: &Trip) -> ColorRole {
        if let Some(hue) = message.and_then(|message| message_hue(self.world, [leg.from, leg.to], message)) {
            return ColorRole::from_hue(hue);
        }
        let is_among_replicas = self.world.group_index(leg.from) == self.world.group_index(leg.to);
        let mut by_kind = ColorRole::Family(leg.family);
        // Where color shows age, no kind of message may look slow.
        if by_kind == SLOW && self.narration.norm.is_some() {
            by_kind = ON_TIME;
        }
        if is_among_replicas || leg.role == MessageRole::Beat {
            return by_kind;
        }
        self.color_at_end(leg).or_else(|| self.request_color(leg.request)).unwrap_or(by_kind)
    }

    /// Returns the color of a message that was sent while its request was open, and that has outlived it on the screen.
    fn color_at_end(&self, leg: &Leg) -> Option<ColorRole> {
        let (run, norm) = self.narration.run.zip(self.narration.norm)?;
        if self.entry(leg.request).is_some() {
            return None;
        }
        let class = run.ledger.classes().get(usize::from(leg.class?))?;
        Some(age_color(leg.age, norm.of(class).limit))
    }

    /// Returns the lowest rank that is drawn among the messages of a moment. One in 2ⁿ has rank n or more.
    pub fn lowest_rank(&self, record: RecordId, sent: Time) -> usize {
        let Some(trail) = self.trail() else { return 0 };
        if self.narration.is_exact {
            return 0;
        }
        let density = trail.density_at(record);
        let speed = Time(1).seconds() / (self.age(sent) - self.age(sent + Micros(1))).max(f64::MIN_POSITIVE);
        let dots = density.in_flight.max(density.rate * speed * MIN_HOP_SECONDS);
        let most = if self.layout.focus().is_step { MAX_BACKGROUND_DOTS } else { MAX_DOTS };
        (libm::ceil(libm::log2(dots / most)) as usize).min(trail.ranks().len() - 1)
    }

    fn is_slowed_down(&self, sent: Time, due: Time) -> bool {
        self.trail().is_some() && !self.narration.is_exact && self.age(sent) - self.age(due) < MIN_HOP_SECONDS
    }

    pub fn trips(&self) -> Vec<Trip<'a>> {
        let mut trips = Vec::new();
        let focused = [self.view.hovered, self.view.selected];
        for (flight, request) in self.world.traced_flights() {
            let is_shown = flight.held
                || focused.contains(&Some(crate::scene::Target::Flight(flight.record)))
                || !self.is_slowed_down(flight.sent, flight.due)
                    && rank(flight.record, request) >= self.lowest_rank(flight.record, flight.sent);
            if is_shown {
                let progress = progress(self.world.now(), flight.sent, flight.due);
                trips.push(Trip {
                    leg: Leg::of_flight(flight, request),
                    progress,
                    is_held: flight.held,
                    message: Some(&flight.message),
                });
            }
        }
        let in_flight = trips.len();
        for (rank, legs) in self.trail().into_iter().flat_map(Trail::ranks).enumerate() {
            for leg in legs.iter().rev().take_while(|leg| self.age(leg.sent) < MIN_HOP_SECONDS) {
                let progress = (self.age(leg.sent).max(0.0) / MIN_HOP_SECONDS) as f32;
                let is_gone = leg.is_lost && progress > 0.5;
                let is_sampled =
                    self.is_slowed_down(leg.sent, leg.due) && rank >= self.lowest_rank(leg.record, leg.sent);
                if is_sampled && !is_gone && trips[..in_flight].iter().all(|trip| trip.leg.record != leg.record) {
                    trips.push(Trip { leg: *leg, progress, is_held: false, message: None });
                }
            }
        }
        trips
    }

    /// Returns the message of the same request whose arrival made a node send this one at once.
    pub fn previous_leg(&self, leg: &Leg) -> Option<&'a Leg> {
        let legs = &self.trail()?.ranks()[rank(leg.record, Some(leg.request?))];
        legs.iter().rev().find(|other| other.request == leg.request && other.to == leg.from && other.due == leg.sent)
    }
}
