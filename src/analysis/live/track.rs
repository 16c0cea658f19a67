//! A copy of a run that is sampled on a grid.

use std::rc::Rc;

use crate::model::state::{Scope, Signal, Workload};
use crate::model::{Record, RecordKind};
use crate::scenario::Run;
use crate::sim::{Micros, NodeId, RecordId, Time};
use crate::timeline::{TimedAction, Timeline};

use super::instruments::Instruments;
use super::sample::{Point, Request, Sample, merge, two_digits};

/// The most events that one sample keeps.
const MAX_EVENTS: usize = 8;
/// A client measures a latency on its own clock, which may drift by up to one part in this many.
const DRIFT_DIVISOR: u64 = 8;

#[derive(Clone)]
pub(super) struct Track {
    pub run: Run,
    pub instruments: Rc<Instruments>,
    pub actions: Vec<TimedAction>,
    next_action: usize,
    /// The start of the first sample.
    pub start: Time,
    pub samples: Vec<Sample>,
    current: Sample,
    /// The open requests of each client by node ID, oldest first.
    open: Vec<Vec<(Time, RecordId)>>,
    /// The highest total of each counter so far, by indicator.
    totals: Vec<Option<u64>>,
    /// The node whose work is counted.
    pub watched: Option<NodeId>,
}

impl Track {
    /// Copies a run from before `start`, which must not be after its cursor.
    pub fn new(timeline: &Timeline, instruments: Rc<Instruments>, start: Time) -> Option<Track> {
        let (mut run, next_action) = match start.0.checked_sub(1) {
            Some(before) => {
                let copy = timeline.copy_before(Time(before));
                (copy.run().clone(), copy.applied_count())
            }
            None => (Run::new(timeline.run().document().clone(), timeline.seed()).ok()?, 0),
        };
        run.history = Default::default();
        let indicators = instruments.indicators.len();
        Some(Track {
            run,
            instruments,
            actions: timeline.actions().to_vec(),
            next_action,
            start,
            samples: Vec::new(),
            current: Sample { points: vec![Point::default(); indicators], ..Sample::default() },
            open: Vec::new(),
            totals: vec![None; indicators],
            watched: None,
        })
    }

    /// Returns the end of the last sample.
    pub fn end(&self) -> Time {
        self.samples.last().map_or(self.start, |sample| sample.end)
    }

    /// Returns the number of samples that have ended by a time.
    pub fn count_until(&self, at: Time) -> usize {
        self.samples.partition_point(|sample| sample.end <= at)
    }

    /// Returns whether every sample that ends by a time has been taken.
    pub fn has_reached(&self, at: Time) -> bool {
        self.end() + self.instruments.step > at
    }

    /// Takes over a list of actions, unless it contradicts what has been simulated. Returns whether it did.
    pub fn adopt(&mut self, actions: &[TimedAction]) -> bool {
        if self.actions == actions {
            return true;
        }
        let is_in_time = actions.get(self.next_action).is_none_or(|next| next.at >= self.run.world.now());
        if !is_in_time || !actions.starts_with(&self.actions[..self.next_action]) {
            return false;
        }
        self.actions = actions.to_vec();
        true
    }

    /// Simulates up to the end of the next sample. Returns `false` if the budget of steps ran out before that.
    pub fn take_sample(&mut self, budget: &mut u64) -> bool {
        let end = self.end() + self.instruments.step;
        let mut records = Vec::new();
        loop {
            // The actions at the end of a sample belong to the next one.
            let action = self.actions.get(self.next_action).filter(|action| action.at < end).cloned();
            let stop = action.as_ref().map_or(end, |action| action.at);
            while self.run.next_at().is_some_and(|at| at <= stop) {
                if *budget == 0 {
                    return false;
                }
                *budget -= 1;
                if !self.run.step(&mut records) {
                    break;
                }
                self.observe_all(&mut records);
            }
            self.run.advance_clock(stop);
            let Some(action) = action else { break };
            self.next_action += 1;
            // An action that fails here also failed in the run itself.
            let _ = self.run.act(&action.act, &mut records);
            self.observe_all(&mut records);
        }
        *budget = budget.saturating_sub(1);
        self.close_sample(end);
        true
    }

    fn close_sample(&mut self, end: Time) {
        let points = vec![Point::default(); self.totals.len()];
        let mut sample = std::mem::replace(&mut self.current, Sample { points, ..Sample::default() });
        sample.end = end;
        sample.violations = self.run.violations().len();
        merge(&mut sample.latencies);
        for (started, record) in self.open.iter().flatten() {
            let (wait, latency) = (two_digits(end.since(*started).0), end.since(*started));
            match sample.waits.last_mut() {
                Some((value, count)) if *value == wait => *count += 1,
                _ => sample.waits.push((wait, 1)),
            }
            if *started >= self.start && sample.oldest_open.is_none_or(|oldest| oldest.latency < latency) {
                sample.oldest_open = Some(Request { record: *record, at: *started, latency });
            }
        }
        let scope = Scope::new(&self.run.world, &self.run.history, [&[], &[]], None);
        for (index, point) in sample.points.iter_mut().enumerate() {
            match &self.instruments.indicators[index].signal {
                Signal::Counter(read) => {
                    let total = read(&scope).max(self.totals[index].unwrap_or(0));
                    point.count = total - self.totals[index].replace(total).unwrap_or(total);
                }
                Signal::Gauge(read, _) => *point = Point { count: 1, sum: read(&scope), condition: None },
                Signal::Condition(read, _) => point.condition = Some(read(&scope)),
                Signal::Progress(_) | Signal::Errors(_) | Signal::Mean(..) => {}
            }
        }
        self.samples.push(sample);
    }

    fn observe_all(&mut self, records: &mut Vec<Record>) {
        for record in records.drain(..) {
            if record.at >= self.start {
                self.observe(record);
            }
        }
    }

    fn observe(&mut self, record: Record) {
        if let Some(watched) = self.watched {
            self.observe_activity(&record, watched);
        }
        match &record.what {
            RecordKind::Measure { name, value } => {
                self.observe_metric(name, *value);
                self.observe_request(&record, name, Some(Micros(*value)));
            }
            RecordKind::Fact(event) if event.is_milestone() || self.instruments.responses.contains(&event.name()) => {
                self.keep_event(record)
            }
            RecordKind::Fact(event) => self.observe_request(&record, event.name(), None),
            RecordKind::Note(_) => self.keep_event(record),
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                if let Some(open) = self.open.get_mut(record.node.0 as usize) {
                    open.clear();
                }
            }
            _ => {}
        }
    }

    fn observe_activity(&mut self, record: &Record, watched: NodeId) {
        let (world, activity) = (&self.run.world, &mut self.current.watched);
        let is_own = record.node == watched;
        let is_in_group = || u64::from(world.group_index(watched) == world.group_index(record.node));
        match record.what {
            RecordKind::Served { .. } => activity.served[usize::from(!is_own)] += is_in_group(),
            RecordKind::Arrived { .. } => activity.received[usize::from(!is_own)] += is_in_group(),
            RecordKind::Sent { .. } => activity.sent += u64::from(is_own),
            RecordKind::Lost { to, .. } => activity.lost += u64::from(to == watched),
            _ => {}
        }
    }

    fn keep_event(&mut self, record: Record) {
        let events = &mut self.current.events;
        if events.len() < MAX_EVENTS && !events.iter().any(|kept| is_alike(kept, &record)) {
            events.push(record);
        }
    }

    fn observe_metric(&mut self, name: &str, value: u64) {
        self.current.retries += u64::from(name == "retries");
        for (indicator, point) in self.instruments.indicators.iter().zip(&mut self.current.points) {
            let is_read = match &indicator.signal {
                Signal::Mean(metric, _) => *metric == name,
                Signal::Progress(metrics) | Signal::Errors(metrics) => metrics.contains(&name),
                Signal::Counter(_) | Signal::Gauge(..) | Signal::Condition(..) => false,
            };
            if is_read {
                point.count += 1;
                point.sum += value as f64;
            }
        }
    }

    /// Takes a metric's sample, which has a value, or an event.
    fn observe_request(&mut self, record: &Record, name: &str, value: Option<Micros>) {
        let Some(kind) = self.run.world.node(record.node).map(|node| node.kind) else { return };
        let is_own = |workload: &&Workload| workload.client == kind;
        let Some(workload) = self.instruments.workloads.iter().copied().find(is_own) else { return };
        let client = record.node.0 as usize;
        self.open.resize(self.open.len().max(client + 1), Vec::new());
        let open = &mut self.open[client];
        if name == workload.started {
            self.current.watched.started += u64::from(self.watched == Some(record.node));
            return open.push((record.at, record.id));
        }
        let has_failed = workload.failed.contains(&name);
        let has_succeeded = name == workload.succeeded && value.is_some();
        if !has_failed && !has_succeeded {
            return;
        }
        let oldest_wait = open.first().map_or(Micros::ZERO, |(started, _)| record.at.since(*started));
        let request = Request { record: record.id, at: record.at, latency: value.unwrap_or(oldest_wait) };
        close(open, request);
        let sample = &mut self.current;
        if has_failed {
            sample.failed += 1;
            sample.last_failure = Some(request);
            return;
        }
        sample.succeeded += 1;
        sample.last_success = Some(record.at);
        sample.latencies.push((two_digits(request.latency.0), 1));
        if request.latency > sample.slowest_latency() {
            sample.slowest = Some(request);
        }
    }
}

/// Removes the open request that has ended. There is none if it started before the track did.
fn close(open: &mut Vec<(Time, RecordId)>, ended: Request) {
    let started = ended.at.0.saturating_sub(ended.latency.0);
    let after = open.partition_point(|(at, _)| at.0 < started);
    let distance = |index: &usize| open[*index].0.0.abs_diff(started);
    let nearest = (after.saturating_sub(1)..open.len().min(after + 1)).min_by_key(distance);
    if let Some(index) = nearest.filter(|index| distance(index) <= ended.latency.0 / DRIFT_DIVISOR) {
        open.remove(index);
    }
}

/// Returns whether two records are milestones of the same name, or notes of the same node.
pub(super) fn is_alike(a: &Record, b: &Record) -> bool {
    match (&a.what, &b.what) {
        (RecordKind::Fact(a), RecordKind::Fact(b)) => a.name() == b.name(),
        (RecordKind::Note(_), RecordKind::Note(_)) => a.node == b.node,
        _ => false,
    }
}
