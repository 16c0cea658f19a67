//! Gives each followed message and each caption the time to be read, and shares the rest among the waits.

use crate::scene::reading_seconds;
use crate::sim::Time;

use super::pace::{Demand, Pace, Segment, segments};
use super::{Brief, Goal, Hop, Story};

/// The longest playback from an action to the held moment, in seconds, unless the captions need more.
const EXPERIMENT_SECONDS: f64 = 9.0;
/// The longest playback from the held moment to the result, in which only the charts move.
const REMAINDER_SECONDS: f64 = 1.0;
/// The least time left for the rest of the traffic, and for the waits of a run that has none.
const CROWD_SECONDS: f64 = 3.0;
const WAITING_SECONDS: f64 = 2.0;
/// The longest that one wait plays if nothing else happens.
const MAX_WAIT_SECONDS: f64 = 1.4;
/// A label is shown from the first frame after its send, so it gets this much more time than reading takes.
const HOP_MARGIN_SECONDS: f64 = 0.12;
/// How long the picture shows an action before anything moves.
const BEAT_SECONDS: f64 = 0.5;
/// The least time for each part of a followed request.
const PART_SECONDS: f64 = 0.9;

/// Returns the time that a followed message needs. One that is in flight at `from` needs it all from then on.
pub(super) fn demand(hop: &Hop, label: &str, from: Time) -> Option<Demand> {
    let to = hop.ended?;
    let from = if hop.sent < from && from < to { from } else { hop.sent };
    (from < to).then(|| Demand { from, to, seconds: reading_seconds(label) + HOP_MARGIN_SECONDS })
}

/// `is_crowded` says whether much traffic is not followed.
pub(super) fn pace(story: &Story, brief: &Brief, is_crowded: bool) -> Pace {
    if brief.is_repeat {
        return distribute(story, brief, is_crowded, &[]);
    }
    let mut demands: Vec<Demand> = story.hops.iter().filter_map(|hop| demand(hop, &hop.label, story.from)).collect();
    if story.hold.is_some() {
        demands.push(Demand::dwell(story.from, BEAT_SECONDS));
    }
    if let Some((start, parts)) = &story.path {
        let starts = [*start].into_iter().chain(parts.iter().map(|part| part.until));
        let total = story.to.since(*start).0;
        let parts = starts.zip(parts).filter(|(from, part)| part.until.since(*from).0 * 20 >= total);
        demands.extend(parts.map(|(from, part)| Demand { from, to: part.until, seconds: PART_SECONDS }));
    }
    // An event of a result is read before the next one appears. A request shows two captions at a time.
    let at_once = if story.hold.is_some() { 1 } else { 2 };
    for (index, caption) in story.captions.iter().enumerate() {
        let Some(next) = story.captions.get(index + at_once) else { break };
        // The stop comes at the latest caption that appears before the next one does.
        let visible = &story.captions[index..index + at_once];
        let Some(stop) = visible.iter().rfind(|other| other.at < next.at) else { continue };
        let shown = distribute(story, brief, is_crowded, &demands).seconds_between(caption.at, next.at);
        let missing = reading_seconds(&caption.text) + HOP_MARGIN_SECONDS - shown;
        if missing > 0.0 {
            extend_dwell(&mut demands, stop.at, missing);
        }
    }
    if let Some(hold) = story.hold {
        // What changes at the last event has time to move.
        extend_dwell(&mut demands, hold, REMAINDER_SECONDS);
    }
    distribute(story, brief, is_crowded, &demands)
}

fn extend_dwell(demands: &mut Vec<Demand>, at: Time, seconds: f64) {
    let earlier = demands.iter().filter(|other| (other.from, other.to.0) == (at, at.0 + 1));
    let longest = earlier.map(|dwell| dwell.seconds).fold(0.0, f64::max);
    demands.push(Demand::dwell(at, longest + seconds));
}

/// Plays what no demand covers at the base speed, or faster if the story would take too long.
fn distribute(story: &Story, brief: &Brief, is_crowded: bool, demands: &[Demand]) -> Pace {
    let hold = story.hold.unwrap_or(story.to);
    let mut prologue = segments(demands, story.prologue, story.from);
    let mut main = segments(demands, story.from, hold);
    let mut remainder = segments(demands, hold, story.to);
    let is_narrated = story.hold.is_some() || matches!(brief.goal, Goal::Request(_));
    let longest_wait = if is_narrated && !is_crowded { MAX_WAIT_SECONDS } else { f64::MAX };
    let demanded: f64 = main.iter().map(|part| part.seconds).sum();
    let least = if is_crowded { CROWD_SECONDS } else { WAITING_SECONDS };
    let available = match story.hold {
        None => f64::MAX,
        Some(_) if brief.is_repeat => least,
        Some(_) => (EXPERIMENT_SECONDS - demanded).max(least),
    };
    fill(&mut prologue, brief.speed, longest_wait, f64::MAX);
    fill(&mut main, brief.speed, longest_wait, available);
    fill(&mut remainder, brief.speed, longest_wait, REMAINDER_SECONDS);
    prologue.extend(main);
    prologue.extend(remainder);
    Pace::new(story.prologue, &prologue, brief.speed)
}

/// Gives the segments without a demand their time at a speed, but together no more than `available` seconds.
fn fill(parts: &mut [Segment], speed: f64, longest_wait: f64, available: f64) {
    let natural = |part: &Segment| (part.length.seconds() / speed).min(longest_wait);
    let idle: f64 = parts.iter().filter(|part| part.seconds == 0.0).map(natural).sum();
    let compression = if idle > available { available / idle } else { 1.0 };
    for part in parts.iter_mut().filter(|part| part.seconds == 0.0) {
        part.seconds = natural(part) * compression;
    }
}
