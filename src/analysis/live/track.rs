//! A copy of a run that is sampled on a grid.

use std::rc::Rc;

use crate::common::calls::OPTIONAL_CALLS_FAILED;
use crate::common::panels::{JOBS_FAILED, LOST_WRITES};
use crate::model::state::{Scope, Signal};
use crate::model::{Record, RecordKind, World};
use crate::scenario::Run;
use crate::sim::{DropReason, NodeId, RecordId, RequestOutcome, Status, Time};
use crate::timeline::{TimedAction, Timeline};
use crate::trace::indicators::{Level, Meter};

use super::health::Health;
use super::instruments::Instruments;
use super::sample::{Fate, Point, Request, Sample};

/// The most events that one sample keeps.
const MAX_EVENTS: usize = 8;
/// What it costs to take and to judge a sample, in steps of the simulation.
const STEPS_PER_SAMPLE: u64 = 300;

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
    /// The last record before the start.
    last_earlier_record: RecordId,
    /// The number of the ledger's ended requests that have been read.
    ended_count: u64,
    meters: Vec<Meter>,
    /// The node whose work is counted.
    pub watched: Option<NodeId>,
    /// The number of its requests that have started and ended since the start.
    watched_ended: u64,
    /// The world just after the latest action.
    pub after_action: Option<World>,
    /// Whether the run was healthy at the start.
    pub was_healthy: bool,
    /// Whether the samples are judged. One that is not counts as healthy.
    pub judges_health: bool,
    unseen_count: u64,
}

impl Track {
    /// Copies the run from before one of the timeline's actions.
    pub fn before(timeline: &Timeline, instruments: Rc<Instruments>, action: usize) -> Option<Track> {
        let start = timeline.actions().get(action)?.at;
        let (mut run, next_action) = match start.0.checked_sub(1) {
            Some(before) => {
                let copy = timeline.copy_before(Time(before));
                (copy.run().clone(), copy.applied_count())
            }
            None => (Run::new(timeline.run().document().clone(), timeline.seed()).ok()?.with_history(), 0),
        };
        run.history = Default::default();
        run.trail = None;
        Some(Track {
            meters: instruments.indicators.iter().copied().map(Meter::new).collect(),
            ended_count: run.ledger.ended_count(),
            run,
            instruments,
            actions: timeline.actions().to_vec(),
            next_action,
            start,
            samples: Vec::new(),
            current: Sample::default(),
            last_earlier_record: RecordId(0),
            watched: None,
            watched_ended: 0,
            after_action: None,
            was_healthy: true,
            judges_health: true,
            unseen_count: 0,
        })
    }

    /// Simulates up to the start, and forgets what it saw on the way. Returns `false` if the budget of steps ran out.
    pub fn reach_start(&mut self, budget: &mut u64) -> bool {
        if !self.sample_until(self.start, budget) {
            return false;
        }
        self.was_healthy = self.samples.pop().is_none_or(|sample| sample.is_healthy);
        self.last_earlier_record = self.run.world.last_record();
        true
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

    /// Simulates up to the end of the next sample. Returns `false` if the budget of steps ran out before that.
    pub fn take_sample(&mut self, budget: &mut u64) -> bool {
        self.sample_until(self.end() + self.instruments.step, budget)
    }

    fn sample_until(&mut self, end: Time, budget: &mut u64) -> bool {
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
            self.after_action = Some(self.run.world.clone());
            self.observe_all(&mut records);
        }
        *budget = budget.saturating_sub(STEPS_PER_SAMPLE);
        self.close_sample(end);
        true
    }

    fn close_sample(&mut self, end: Time) {
        let run = &self.run;
        let mut sample = std::mem::take(&mut self.current);
        sample.end = end;
        sample.violation = self.first_violation();
        sample.is_healthy = match self.samples.last() {
            Some(last) if !(self.samples.len() + 1).is_multiple_of(Instruments::PER_UNIT) => last.is_healthy,
            _ => !self.judges_health || Health::is_good(run, &self.actions[..self.next_action], &self.instruments),
        };
        let unseen: u64 =
            [JOBS_FAILED, LOST_WRITES, OPTIONAL_CALLS_FAILED].iter().map(|metric| run.metrics.count(metric)).sum();
        sample.unseen = unseen - std::mem::replace(&mut self.unseen_count, unseen);
        for (_, node) in run.world.nodes() {
            let threads = sample.threads.or_default(node.template_id());
            if node.status != Status::Up {
                continue;
            }
            threads.all += node.machine.cores;
            threads.busy += node.machine.cores.min(node.occupancy().busy() + node.blocked);
        }
        sample.started_by_watched = self.watched_ended;
        for (id, entry) in run.ledger.open().filter(|(_, entry)| !run.ledger.is_optional(entry)) {
            let latency = end.since(entry.started);
            sample.waits.add(latency);
            if entry.record <= self.last_earlier_record {
                continue;
            }
            sample.started_by_watched += u64::from(self.watched == Some(id.client()));
            if sample.oldest_open.is_none_or(|oldest| oldest.latency < latency) {
                sample.oldest_open = Some(Request { record: entry.record, started: entry.started, latency });
            }
        }
        let scope = Scope::new(&run.world, &run.history, [&[], &[]], None);
        for meter in &mut self.meters {
            sample.points.push(match meter.indicator.signal {
                Signal::Condition(read, _) => Point { level: Level::default(), problem: read(&scope).problem },
                _ => Point { level: meter.read(&scope, &run.metrics), problem: None },
            });
        }
        self.samples.push(sample);
    }

    /// A document's own conditions are left out, because the health covers what they measure.
    fn first_violation(&self) -> Option<Rc<str>> {
        let mut recent = self.run.violations().iter().filter(|violation| violation.at >= self.start);
        Some(recent.find(|violation| !self.run.document().is_own_condition(&violation.check))?.check.clone())
    }

    fn observe_all(&mut self, records: &mut Vec<Record>) {
        self.read_ledger();
        for record in records.drain(..) {
            self.observe(record);
        }
    }

    fn observe(&mut self, record: Record) {
        match &record.what {
            RecordKind::Measure { name: "retries", .. } => self.current.retries += 1,
            RecordKind::Served { .. } if self.watched == Some(record.node) => self.current.served_by_watched += 1,
            RecordKind::Lost { why: DropReason::Cut, .. } => self.current.dropped += 1,
            RecordKind::Fact(event) if event.is_milestone() => self.keep_event(record),
            _ => {}
        }
    }

    fn keep_event(&mut self, record: Record) {
        let events = &mut self.current.events;
        if events.len() < MAX_EVENTS && !events.iter().any(|kept| is_alike(kept, &record)) {
            events.push(record);
        }
    }

    /// Takes the requests that have ended since the last call.
    fn read_ledger(&mut self) {
        let ledger = &self.run.ledger;
        let sample = &mut self.current;
        for ended in ledger.ended_since(std::mem::replace(&mut self.ended_count, ledger.ended_count())) {
            let request =
                Request { record: ended.entry.record, started: ended.entry.started, latency: ended.latency() };
            sample.ended_late += u64::from(request.latency >= self.instruments.limit);
            match ended.outcome {
                RequestOutcome::Abandoned => {}
                RequestOutcome::Failed(reason) => {
                    let place = ended.entry.place;
                    let fate = match ended.entry.loss {
                        Some(DropReason::Down | DropReason::Died | DropReason::Gone) => Fate::Down(place),
                        Some(DropReason::Full | DropReason::Shed) => {
                            Fate::Full(self.run.world.group_index(place).unwrap_or_default())
                        }
                        Some(DropReason::Cut | DropReason::Loss) => Fate::Network,
                        _ => Fate::Other(reason),
                    };
                    *sample.fates.or_default(fate) += 1;
                    sample.failed += 1;
                    sample.last_failure = Some(request);
                }
                RequestOutcome::Answered => {
                    sample.succeeded += 1;
                    sample.rescued += u64::from(ended.entry.retries > 0);
                    sample.latencies.add(request.latency);
                    if request.latency > sample.slowest_latency() {
                        sample.slowest = Some(request);
                    }
                }
            }
            if self.watched == Some(ended.id.client()) && ended.entry.record > self.last_earlier_record {
                self.watched_ended += 1;
            }
        }
    }
}

/// Returns whether two records are milestones of the same name.
pub(super) fn is_alike(a: &Record, b: &Record) -> bool {
    match (&a.what, &b.what) {
        (RecordKind::Fact(a), RecordKind::Fact(b)) => a.name() == b.name(),

        _ => false,
    }
}
