//! The same actions against two versions of a system, and how each fared.

use std::rc::Rc;

use crate::model::state::{Indicator, Signal};
use crate::sim::{Micros, Time};
use crate::timeline::Timeline;
use crate::trace::indicators::Level;

use super::instruments::Instruments;
use super::sample::{Sample, total};
use super::track::Track;

/// How long the runs are compared after the last action, and at most, in units.
const HORIZON_UNITS: u64 = 60;
const MAX_UNITS: u64 = 2_000;
/// Two results differ if the smaller is at most this share of the larger.
const MAX_RATIO: f64 = 0.75;
/// The smallest difference between two counts, or in units between two times, unless one run has no failure at all.
const MIN_DIFFERENCE: f64 = 3.0;
/// Two counts must also differ by more than two Poisson samples of one rate would.
const STANDARD_ERRORS: f64 = 2.0;

/// What two versions are compared on. Durations are in microseconds.
#[derive(Clone)]
pub(crate) enum Yardstick {
    /// 1 if the property with this name is violated.
    Violation(Rc<str>),
    Failed,
    /// The requests that waited for at least so long.
    Late(Micros),
    Unseen,
    /// The time for which a condition had this problem.
    Problem(&'static str),
    /// The longest time that a request took or has waited.
    Slowest,
    Succeeded,
    /// A mean.
    Level(&'static Indicator),
    Unhealthy,
}

#[derive(Clone)]
pub(crate) struct Score {
    pub yardstick: Yardstick,
    pub before: f64,
    pub after: f64,
    /// `None` if they are about the same.
    pub is_better: Option<bool>,
}

impl Score {
    /// Scores a figure of which less is better, and of which a difference below `resolution` means nothing.
    fn new(yardstick: Yardstick, [before, after]: [f64; 2], resolution: f64) -> Score {
        let differs = before.min(after) <= MAX_RATIO * before.max(after) && (before - after).abs() >= resolution;
        Score { yardstick, before, after, is_better: differs.then_some(after < before) }
    }

    fn of_counts(yardstick: Yardstick, counts: [u64; 2]) -> Score {
        let is_grave = matches!(yardstick, Yardstick::Violation(_) | Yardstick::Failed);
        let chance = STANDARD_ERRORS * ((counts[0] + counts[1]) as f64).sqrt();
        let resolution = if is_grave && counts.contains(&0) { 1.0 } else { chance.max(MIN_DIFFERENCE) };
        Score::new(yardstick, counts.map(|count| count as f64), resolution)
    }

    fn with_more_as_better(self) -> Score {
        Score { is_better: self.is_better.map(|is_less| !is_less), ..self }
    }
}

pub(crate) struct Rematch {
    tracks: [Track; 2],
    /// The number of tracks that have reached the first action.
    started: usize,
    until: Time,
    /// Most important first. There are none until both runs have ended.
    pub scores: Vec<Score>,
}

impl Rematch {
    /// Returns `None` unless both runs have an action.
    pub fn new(before: &Timeline, after: &Timeline) -> Option<Rematch> {
        let mut instruments = Instruments::of(before);
        // Another design may have other components.
        let others = Instruments::of(after).indicators;
        instruments.indicators.retain(|own| others.iter().any(|other| other.kind == own.kind));
        let instruments = Rc::new(instruments);
        let limit = before.actions().first()?.at + instruments.units(MAX_UNITS);
        let until = limit.min(before.actions().last()?.at + instruments.units(HORIZON_UNITS));
        let tracks = [Track::before(before, instruments.clone(), 0)?, Track::before(after, instruments, 0)?];
        Some(Rematch { tracks, started: 0, until, scores: Vec::new() })
    }

    pub fn noun(&self) -> [&'static str; 2] {
        self.tracks[0].instruments.noun()
    }

    pub fn is_harmless(&self) -> bool {
        self.tracks
            .iter()
            .flat_map(|track| &track.samples)
            .all(|sample| sample.is_healthy && sample.failed == 0 && sample.violation.is_none())
    }

    /// Returns the time from the first action that the scores cover.
    pub fn duration(&self) -> Micros {
        self.until.since(self.tracks[0].start)
    }

    /// Takes up to `budget` steps. Returns whether there was work to do.
    pub fn advance(&mut self, mut budget: u64) -> bool {
        if !self.scores.is_empty() {
            return false;
        }
        while let Some(track) = self.tracks.get_mut(self.started) {
            if !track.reach_start(&mut budget) {
                return true;
            }
            self.started += 1;
        }
        for track in &mut self.tracks {
            while !track.has_reached(self.until) {
                if !track.take_sample(&mut budget) {
                    return true;
                }
            }
        }
        self.scores = self.score();
        true
    }

    /// Scores the time for which something was wrong.
    fn time(&self, yardstick: Yardstick, is_wrong: &dyn Fn(&Sample) -> bool) -> Score {
        let Instruments { step, unit, .. } = *self.tracks[0].instruments;
        let counts = self.tracks.each_ref().map(|track| track.samples.iter().filter(|sample| is_wrong(sample)).count());
        Score::new(yardstick, counts.map(|count| count as f64 * step.0 as f64), MIN_DIFFERENCE * unit.0 as f64)
    }

    fn score(&self) -> Vec<Score> {
        let instruments = &self.tracks[0].instruments;
        let totals = self.tracks.each_ref().map(|track| total(&track.samples));
        let both = |read: &dyn Fn(&Sample) -> u64| totals.each_ref().map(read);
        let mut scores = Vec::new();
        if let Some(name) = totals.iter().find_map(|total| total.violation.clone()) {
            scores.push(Score::of_counts(
                Yardstick::Violation(name),
                both(&|total| u64::from(total.violation.is_some())),
            ));
        }
        let limit = instruments.limit;
        let mut failed = Score::of_counts(Yardstick::Failed, both(&|total| total.failed));
        // Fewer failures are no gain if those requests only wait instead.
        if let Some(is_better) = failed.is_better {
            let [winner, loser] = [is_better, !is_better].map(|side| &totals[usize::from(side)]);
            if winner.succeeded <= loser.succeeded && winner.waits.count_from(limit) > loser.waits.count_from(limit) {
                failed.is_better = None;
            }
        }
        scores.push(failed);
        scores.push(Score::of_counts(Yardstick::Unseen, both(&|total| total.unseen)));
        for index in 0..instruments.indicators.len() {
            let mut samples = self.tracks.iter().flat_map(|track| &track.samples);
            let Some(clause) = samples.find_map(|sample| sample.points[index].problem) else { continue };
            scores.push(self.time(Yardstick::Problem(clause), &|sample| sample.points[index].problem == Some(clause)));
        }

        let slowest = both(&|total| total.slowest_latency().max(total.waits.max().unwrap_or_default()).0);
        // Without a success, only the requests that happen to be open would count.
        if totals.iter().all(|total| total.succeeded > 0 || total.failed == 0) {
            scores.push(Score::new(Yardstick::Slowest, slowest.map(|time| time as f64), limit.0 as f64 / 4.0));
        }
        scores.push(Score::of_counts(Yardstick::Late(limit), both(&|total| total.late(limit))));
        scores.push(Score::of_counts(Yardstick::Succeeded, both(&|total| total.succeeded)).with_more_as_better());
        for (index, indicator) in instruments.indicators.iter().enumerate() {
            scores.extend(self.level(
                indicator,
                totals.each_ref().map(|total| total.points.get(index).map(|point| point.level).unwrap_or_default()),
            ));
        }
        scores.retain(|score| score.before + score.after > 0.0);
        scores.push(self.time(Yardstick::Unhealthy, &|sample| !sample.is_healthy));
        scores
    }

    fn level(&self, indicator: &'static Indicator, levels: [Level; 2]) -> Option<Score> {
        let seconds = Time(self.duration().0).seconds();
        let yardstick = Yardstick::Level(indicator);
        let rate =
            Score::new(yardstick.clone(), levels.map(|level| level.count as f64 / seconds), MIN_DIFFERENCE / seconds);
        match &indicator.signal {
            Signal::Errors(_) => Some(rate),
            // A healthy system does not get better by being busier.
            Signal::Progress(_) | Signal::Counter(_) if self.is_harmless() => None,
            Signal::Progress(_) | Signal::Counter(_) => Some(rate.with_more_as_better()),
            Signal::Mean(_, scale) | Signal::Gauge(_, scale) => {
                let mut score = Score::new(yardstick, [levels[0].mean()?, levels[1].mean()?], scale.resolution / 2.0);
                // A level that is far from 0 can matter without changing by a large share.
                if (score.after - score.before).abs() >= scale.resolution {
                    score.is_better = Some(score.after < score.before);
                }
                match scale.normal {
                    (0.0, _) => Some(score),
                    (_, f64::MAX) => Some(score.with_more_as_better()),
                    // It is best in the middle, so only the time outside its range counts.
                    _ => None,
                }
            }
            Signal::Condition(..) => None,
        }
    }
}
