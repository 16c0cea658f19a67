//! What happened in one step of a track's grid, and the sums over several steps.

use std::rc::Rc;

use crate::model::Record;
use crate::sim::{Micros, NodeId, RecordId, SortedMap, TemplateId, Time};
use crate::trace::indicators::Level;
use crate::trace::ledger::Durations;

/// A request that can be followed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Request {
    /// The record that started it.
    pub record: RecordId,
    pub started: Time,
    pub latency: Micros,
}

/// One indicator in one step.
#[derive(Clone, Default)]
pub(super) struct Point {
    pub level: Level,
    /// What is wrong with a condition.
    pub problem: Option<&'static str>,
}

/// Where a failed request ended, or why.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fate {
    /// At this node, which was not running.
    Down(NodeId),
    /// At a full queue of this group.
    Full(u32),
    Network,
    /// With the reason that its client was given.
    Other(&'static str),
}

/// The threads of a group's running nodes, and those that are busy.
#[derive(Clone, Copy, Default)]
pub(super) struct Threads {
    pub all: u32,
    pub busy: u32,
}

#[derive(Clone, Default)]
pub(super) struct Sample {
    pub end: Time,
    pub succeeded: u64,
    pub failed: u64,
    pub latencies: Durations,
    pub slowest: Option<Request>,

    pub last_failure: Option<Request>,
    /// How long the open requests have waited at the end.
    pub waits: Durations,
    /// The oldest open request that started since the track's start.
    pub oldest_open: Option<Request>,
    /// By indicator.
    pub points: Vec<Point>,
    /// The first milestone of each name.
    pub events: Vec<Record>,
    /// The requests that ended late, and those that succeeded after a retry.
    pub ended_late: u64,
    pub rescued: u64,
    pub fates: SortedMap<Fate, u64>,
    /// By group, at the end.
    pub threads: SortedMap<TemplateId, Threads>,
    /// The messages that cut links dropped.
    pub dropped: u64,
    pub served_by_watched: u64,
    /// The jobs, optional calls and writes that were lost without a client noticing.
    pub unseen: u64,
    /// It is judged once per unit.
    pub is_healthy: bool,
    /// The requests that the watched node has started since the track's start.
    pub started_by_watched: u64,
    pub retries: u64,
    /// The first violation of a protocol's own property since the track's start.
    pub violation: Option<Rc<str>>,
}

/// Adds up consecutive samples. The result has no events, and what describes a moment is that of the last one.
pub(super) fn total(samples: &[Sample]) -> Sample {
    let Some(last) = samples.last() else { return Sample::default() };
    let mut total = Sample {
        end: last.end,
        waits: last.waits.clone(),
        oldest_open: last.oldest_open,
        points: vec![Point::default(); last.points.len()],
        violation: last.violation.clone(),
        is_healthy: last.is_healthy,
        started_by_watched: last.started_by_watched,
        ..Sample::default()
    };
    for sample in samples {
        total.succeeded += sample.succeeded;
        total.failed += sample.failed;
        total.latencies.merge(&sample.latencies);
        if sample.slowest_latency() > total.slowest_latency() {
            total.slowest = sample.slowest;
        }

        total.last_failure = sample.last_failure.or(total.last_failure);
        total.ended_late += sample.ended_late;
        total.rescued += sample.rescued;
        total.dropped += sample.dropped;
        total.unseen += sample.unseen;
        total.served_by_watched += sample.served_by_watched;
        for (fate, count) in sample.fates.iter() {
            *total.fates.or_default(*fate) += count;
        }
        total.retries += sample.retries;
        for (sum, point) in total.points.iter_mut().zip(&sample.points) {
            sum.level.add(point.level);
        }
    }
    total
}

impl Sample {
    /// Counts the requests that have waited for at least `limit`, whether or not they have ended.
    pub fn late(&self, limit: Micros) -> u64 {
        self.ended_late + self.waits.count_from(limit)
    }

    pub fn slowest_latency(&self) -> Micros {
        self.slowest.map_or(Micros::ZERO, |request| request.latency)
    }
}
