//! What happened in one step of a track's grid, and the sums over several steps.

use crate::model::Record;
use crate::model::state::Condition;
use crate::sim::{CompactSort, Micros, RecordId, Time};

/// A request that can be followed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Request {
    /// The record that ended it or, if it is open, started it.
    pub record: RecordId,
    pub at: Time,
    pub latency: Micros,
}

/// Durations in microseconds, cut to two digits, with their counts.
pub(super) type Durations = Vec<(u64, u32)>;

/// One indicator in one step.
#[derive(Clone, Default)]
pub(super) struct Point {
    pub count: u64,
    pub sum: f64,
    pub condition: Option<Condition>,
}

/// What the watched node did. A pair of counts is its own, and that of the rest of its group.
#[derive(Clone, Copy, Default)]
pub(super) struct Activity {
    pub served: [u64; 2],
    pub received: [u64; 2],
    pub sent: u64,
    /// The messages that were lost on the way to it.
    pub lost: u64,
    /// The requests that it started as a client.
    pub started: u64,
}

impl Activity {
    fn add(&mut self, other: &Activity) {
        for index in 0..2 {
            self.served[index] += other.served[index];
            self.received[index] += other.received[index];
        }
        self.sent += other.sent;
        self.lost += other.lost;
        self.started += other.started;
    }
}

#[derive(Clone, Default)]
pub(super) struct Sample {
    pub end: Time,
    pub succeeded: u64,
    pub failed: u64,
    pub latencies: Durations,
    pub slowest: Option<Request>,
    pub last_success: Option<Time>,
    pub last_failure: Option<Request>,
    /// How long the open requests have waited at the end.
    pub waits: Durations,
    /// The oldest open request that started since the track's start.
    pub oldest_open: Option<Request>,
    /// By indicator.
    pub points: Vec<Point>,
    /// The first milestone of each name, and the first note of each node.
    pub events: Vec<Record>,
    pub watched: Activity,
    pub retries: u64,
    /// The number of violations since the start of the run.
    pub violations: usize,
}

pub(super) fn two_digits(value: u64) -> u64 {
    let unit = 10_u64.pow(value.max(10).ilog10() - 1);
    value / unit * unit
}

/// Sorts durations, and joins equal ones.
pub(super) fn merge(durations: &mut Durations) {
    durations.compact_sort();
    durations.dedup_by(|next, kept| {
        let is_same = next.0 == kept.0;
        if is_same {
            kept.1 += next.1;
        }
        is_same
    });
}

/// Returns the number of durations in a range.
pub(super) fn count_within(durations: &Durations, range: std::ops::Range<u64>) -> u64 {
    durations.iter().filter(|(value, _)| range.contains(value)).map(|(_, count)| u64::from(*count)).sum()
}

/// Returns a quantile by nearest rank, unless there are no durations.
pub(super) fn quantile(durations: &Durations, quantile: f64) -> Option<u64> {
    (!durations.is_empty()).then(|| crate::trace::quantile(&[durations], quantile))
}

/// Adds up consecutive samples. The result has no events, and what describes a moment is that of the last one.
pub(super) fn total(samples: &[Sample]) -> Sample {
    let Some(last) = samples.last() else { return Sample::default() };
    let mut total = Sample {
        end: last.end,
        waits: last.waits.clone(),
        oldest_open: last.oldest_open,
        points: vec![Point::default(); last.points.len()],
        violations: last.violations,
        ..Sample::default()
    };
    for sample in samples {
        total.succeeded += sample.succeeded;
        total.failed += sample.failed;
        total.latencies.extend(&sample.latencies);
        if sample.slowest_latency() > total.slowest_latency() {
            total.slowest = sample.slowest;
        }
        total.last_success = sample.last_success.or(total.last_success);
        total.last_failure = sample.last_failure.or(total.last_failure);
        total.watched.add(&sample.watched);
        total.retries += sample.retries;
        for (sum, point) in total.points.iter_mut().zip(&sample.points) {
            sum.count += point.count;
            sum.sum += point.sum;
        }
    }
    merge(&mut total.latencies);
    total
}

/// Returns the last `count` samples, or all.
pub(super) fn last(samples: &[Sample], count: usize) -> &[Sample] {
    &samples[samples.len().saturating_sub(count)..]
}

impl Sample {
    pub fn slowest_latency(&self) -> Micros {
        self.slowest.map_or(Micros::ZERO, |request| request.latency)
    }
}

impl Point {
    pub fn mean(&self) -> Option<f64> {
        (self.count > 0).then(|| self.sum / self.count as f64)
    }

    pub fn problem(&self) -> Option<&'static str> {
        self.condition.as_ref()?.problem
    }
}
