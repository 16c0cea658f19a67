//! The map between simulated time and seconds of playback.

use crate::sim::{CompactSort, Micros, Time};

/// An interval of simulated time, and the least time that its playback takes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Demand {
    pub from: Time,
    pub to: Time,
    pub seconds: f64,
}

impl Demand {
    /// Returns a stop of the clock, after everything that happens at a time.
    pub fn dwell(at: Time, seconds: f64) -> Demand {
        Demand { from: at, to: at + Micros(1), seconds }
    }
}

/// An interval that plays at one speed.
pub(super) struct Segment {
    pub length: Micros,
    /// What the demands require. It is 0 if none covers the interval.
    pub seconds: f64,
}

/// Splits an interval wherever a demand starts or ends. Demands that overlap share their time.
pub(super) fn segments(demands: &[Demand], from: Time, to: Time) -> Vec<Segment> {
    let ends = demands.iter().flat_map(|demand| [demand.from, demand.to]);
    let mut times: Vec<u64> = ends.chain([from, to]).filter(|at| (from..=to).contains(at)).map(|at| at.0).collect();
    times.compact_sort();
    times.dedup();
    let segment = |ends: &[u64]| {
        let length = ends[1] - ends[0];
        let covering = demands.iter().filter(|demand| demand.from.0 <= ends[0] && ends[1] <= demand.to.0);
        let shares = covering.map(|demand| demand.seconds * length as f64 / demand.to.since(demand.from).0 as f64);
        Segment { length: Micros(length), seconds: shares.fold(0.0, f64::max) }
    };
    times.windows(2).map(segment).collect()
}

/// A strictly increasing, piecewise linear map. Only the speed of playback varies, never the run.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Pace {
    /// The times at which the speed changes, with their seconds. There is at least one.
    knots: Vec<(Time, f64)>,
    /// The speed before the first knot and after the last, in simulated seconds per second.
    speed: f64,
}

impl Pace {
    pub fn constant(speed: f64) -> Pace {
        Pace { knots: vec![(Time::ZERO, 0.0)], speed }
    }

    /// Joins segments, none of which takes no time.
    pub(super) fn new(from: Time, segments: &[Segment], speed: f64) -> Pace {
        let mut knots = vec![(from, 0.0)];
        for segment in segments {
            let (at, seconds) = knots[knots.len() - 1];
            knots.push((at + segment.length, seconds + segment.seconds));
        }
        Pace { knots, speed }
    }

    /// Returns the knot from which to extrapolate, given the number of knots passed, and the seconds per microsecond.
    fn line(&self, passed: usize) -> ((Time, f64), f64) {
        let start = self.knots[passed.saturating_sub(1)];
        match self.knots.get(passed).filter(|_| passed > 0) {
            Some(end) => (start, (end.1 - start.1) / end.0.since(start.0).0 as f64),
            None => (start, 1e-6 / self.speed),
        }
    }

    /// Returns when playback reaches a time.
    pub fn seconds_at(&self, at: Time) -> f64 {
        let (start, slope) = self.line(self.knots.partition_point(|knot| knot.0 <= at));
        start.1 + (at.0 as f64 - start.0.0 as f64) * slope
    }

    /// Returns the time that playback has reached.
    pub fn time_at(&self, seconds: f64) -> Time {
        // Without it, rounding could make `time_at(seconds_at(at))` earlier than `at`.
        const SLACK_MICROS: f64 = 1e-3;
        let (start, slope) = self.line(self.knots.partition_point(|knot| knot.1 <= seconds));
        Time((start.0.0 as f64 + (seconds - start.1) / slope + SLACK_MICROS) as u64)
    }

    /// Returns how long an interval plays.
    pub fn seconds_between(&self, from: Time, to: Time) -> f64 {
        self.seconds_at(to) - self.seconds_at(from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_demands_share_their_time() {
        let demand = |from, to| Demand { from: Time(from), to: Time(to), seconds: 1.0 };
        let parts = segments(&[demand(100, 200), demand(100, 200), demand(150, 250)], Time(0), Time(300));
        let seconds: Vec<f64> = parts.iter().map(|part| part.seconds).collect();
        assert_eq!(seconds, [0.0, 0.5, 0.5, 0.5, 0.0]);
    }

    #[test]
    fn the_map_inverts_and_continues_at_the_base_speed() {
        let segment = |length, seconds| Segment { length: Micros(length), seconds };
        let pace = Pace::new(Time(1_000_000), &[segment(40_000, 1.0), segment(1, 0.5), segment(2_000_000, 0.3)], 2.0);
        for at in [0, 1_000_000, 1_013_337, 1_040_000, 1_040_001, 3_040_001, 9_999_999].map(Time) {
            assert_eq!(pace.time_at(pace.seconds_at(at)), at);
        }
        assert_eq!(pace.time_at(1.4), Time(1_040_000), "the clock pauses during a dwell");
        assert!((pace.seconds_between(Time(4_000_000), Time(6_000_000)) - 1.0).abs() < 1e-9);
    }
}
