//! The stories that playback follows, and the copy of the run that shows a result's evidence.

use std::rc::Rc;

use crate::sim::Time;
use crate::story::{Goal, Planner, Story};
use crate::timeline::Timeline;

use super::pacer::Pacer;
use super::playback::MAX_STEPS_PER_FRAME;

/// The steps that a planner simulates per frame. Playback waits for it.
const PLANNING_STEPS_PER_FRAME: u64 = 10_000;

#[derive(Default)]
pub struct Narrator {
    planner: Option<Planner>,
    /// The story of the step's experiment. It has no hold if no result is in sight.
    pub experiment: Option<Rc<Story>>,
    /// The story of a few seconds, or of an embed's clip.
    pub passage: Option<Rc<Story>>,
    /// The request that the user follows.
    pub request: Option<Rc<Story>>,
    /// The goal of a request that is yet to be planned.
    pub wanted_request: Option<Goal>,
    /// Whether it starts to play once it is planned. That of a link plays only if the link does.
    pub plays_request: bool,
    pub review: Option<Review>,
    /// Whether playback hurries to the result.
    pub is_skipping: bool,
    playhead: Option<Playhead>,
}

/// A position in a story. A simulated time alone is not enough, because the clock pauses for some captions.
struct Playhead {
    story: Rc<Story>,
    at: Time,
    seconds: f64,
}

/// What the canvas shows instead of the cursor while a result is on the screen. The cursor stays at the result, so
/// links, charts and progress are those of the whole experiment.
pub struct Review {
    pub timeline: Timeline,
    /// Whether it is a replay that has not reached the evidence.
    pub is_replay: bool,
    pub is_playing: bool,
}

pub enum Planning {
    Pending,
    /// `None` if there is no story.
    Done(Option<Rc<Story>>),
}

impl Narrator {
    /// Works on a story for one frame. `start` is called unless that work has begun.
    pub fn plan(&mut self, goal: Goal, pacer: Pacer, start: impl FnOnce() -> Planner) -> Planning {
        let mut planner = self.planner.take().filter(|planner| planner.goal() == goal).unwrap_or_else(start);
        if pacer.run(PLANNING_STEPS_PER_FRAME, &mut |steps| planner.advance(steps)) {
            return Planning::Done(planner.finish().map(Rc::new));
        }
        self.planner = Some(planner);
        Planning::Pending
    }

    /// Drops the stories that are no longer true of the run.
    pub fn update(&mut self, timeline: &Timeline) {
        for slot in [&mut self.experiment, &mut self.passage, &mut self.request] {
            slot.take_if(|story| !story.is_true_of(timeline));
        }
        self.planner.take_if(|planner| !planner.is_true_of(timeline));
    }

    /// Returns the seconds of playback at a time of a story.
    pub fn seconds(&self, story: &Rc<Story>, now: Time) -> f64 {
        let playhead =
            self.playhead.as_ref().filter(|playhead| Rc::ptr_eq(&playhead.story, story) && playhead.at == now);
        playhead.map_or_else(|| story.pace.seconds_at(now), |playhead| playhead.seconds)
    }

    /// Returns the time that a story reaches `elapsed` seconds after `now`.
    pub fn tick(&mut self, story: &Rc<Story>, now: Time, elapsed: f64, is_stepped: bool) -> Time {
        let seconds = self.seconds(story, now) + elapsed;
        let at = if is_stepped { story.stepped_time(seconds) } else { story.pace.time_at(seconds) }.max(now);
        self.playhead = Some(Playhead { story: story.clone(), at, seconds });
        at
    }

    /// Shows a time of the run in place of the cursor.
    pub fn start_review(&mut self, source: &Timeline, at: Time, is_replay: bool) {
        let mut timeline = source.copy_before(at);
        timeline.advance(at, u64::MAX);
        self.playhead = None;
        self.review = Some(Review { timeline, is_replay, is_playing: is_replay });
    }

    /// Plays a replay for one frame. Returns whether it was playing.
    pub fn advance_review(&mut self, elapsed: f64, is_stepped: bool) -> bool {
        let playing = self.review.as_ref().filter(|review| review.is_playing).zip(self.experiment.clone());
        let Some((review, story)) = playing else { return false };
        let end = story.hold.unwrap_or(story.to);
        let until = self.tick(&story, review.timeline.now(), elapsed, is_stepped).min(end);
        if let Some(review) = &mut self.review {
            review.timeline.advance(until, MAX_STEPS_PER_FRAME);
            review.is_replay = review.timeline.now() < end;
            review.is_playing = review.is_replay;
        }
        true
    }
}
