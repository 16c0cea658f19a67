//! The figures of a run's health over its last seconds.

use std::rc::Rc;

use crate::model::state::{Condition, Indicator, Scope, Signal};
use crate::sim::{NodeId, Status, Time};
use crate::timeline::Timeline;

use super::instruments::Instruments;
use super::sample::{Sample, count_within, last, quantile, total};
use super::track::Track;

/// The length of a figure's history, and the time before it in which open requests are noted, in units.
const SPAN_UNITS: u64 = 24;
const LEAD_UNITS: u64 = 12;
/// A figure covers this many samples. One about requests covers up to 4 times as many, until it has enough requests.
const WINDOW: usize = 3 * Instruments::PER_UNIT;
const MIN_REQUESTS: u64 = 10;
/// A request is stuck once it has taken this many thousandths of the time of the slowest success.
const STUCK_PERMILLE: u64 = 2_000;
/// Work has stopped after this many of its usual gaps without any.
const SILENT_GAPS: usize = 8;
const TAIL_QUANTILE: f64 = 0.99;
/// The number of figures that are shown, and of those that can be a system's own.
const MAX_FIGURES: usize = 3;
const MAX_LEADING_INDICATORS: usize = 2;

#[derive(Clone, Copy)]
pub(crate) enum Topic {
    /// The share of the requests that succeed. One that is stuck has not.
    Success,
    /// The p99 in microseconds, with the stuck requests.
    TailLatency,
    /// Successes per second.
    Throughput,
    Indicator(&'static Indicator),
    /// The number of running nodes.
    NodesUp,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Value {
    /// `None` if nothing was measured.
    pub number: Option<f64>,
    pub condition: Option<Condition>,
    /// Whether the true value is higher, because the request that has it still waits.
    pub is_lower_bound: bool,
    pub is_bad: bool,
}

#[derive(Clone)]
pub(crate) struct Figure {
    pub topic: Topic,
    pub now: Value,
    /// Each number with its time and whether it is bad, oldest first.
    pub history: Vec<(Time, Option<f64>, bool)>,
}

pub(crate) struct HealthLog {
    track: Track,
    /// The topics that are sampled, most important first.
    topics: Vec<Topic>,
    /// The value of each topic, by sample.
    rows: Vec<Vec<Value>>,
}

impl HealthLog {
    pub fn new(timeline: &Timeline) -> Option<HealthLog> {
        let instruments = Rc::new(Instruments::of(timeline.document()));
        let start = timeline.now().0.saturating_sub(instruments.units(SPAN_UNITS + LEAD_UNITS).0);
        let start = Time(start / instruments.step.0 * instruments.step.0);
        let mut topics: Vec<Topic> = instruments.indicators.iter().copied().map(Topic::Indicator).collect();
        if !instruments.workloads.is_empty() {
            let place = instruments.main_indicators.min(MAX_LEADING_INDICATORS);
            topics.splice(place..place, [Topic::Success, Topic::TailLatency, Topic::Throughput]);
        }
        Some(HealthLog { track: Track::new(timeline, instruments, start)?, topics, rows: Vec::new() })
    }

    /// Returns what the clients call a request, in the singular and the plural.
    pub fn noun(&self) -> [&'static str; 2] {
        self.track.instruments.noun()
    }

    /// Returns the start of the history that ends at a time. Early in a run, the history fills up from its start.
    pub fn span(&self, now: Time) -> std::ops::Range<Time> {
        let length = self.track.instruments.units(SPAN_UNITS).0;
        Time(now.0.saturating_sub(length))..Time(now.0.max(length))
    }

    /// Brings the actions up to date. Returns `false` if this is no longer the timeline's run, or is far from its cursor.
    pub fn follow(&mut self, timeline: &Timeline) -> bool {
        let reach = self.track.instruments.units(SPAN_UNITS + LEAD_UNITS);
        let first = self.track.samples.first().map_or(self.track.start, |sample| sample.end);
        let is_covered = first.0 <= self.track.instruments.step.0 || first <= self.span(timeline.now()).start;
        is_covered && timeline.now() <= self.track.end() + reach + reach && self.track.adopt(timeline.actions())
    }

    /// Takes up to `budget` steps toward a time. Returns whether it has been reached.
    pub fn advance(&mut self, until: Time, mut budget: u64) -> bool {
        const KEPT: usize = (SPAN_UNITS + LEAD_UNITS) as usize * Instruments::PER_UNIT;
        while !self.track.has_reached(until) {
            if !self.track.take_sample(&mut budget) {
                return false;
            }
            self.rows.push(self.read_row());
            if self.rows.len() > 2 * KEPT {
                self.rows.drain(..KEPT);
                self.track.samples.drain(..KEPT);
            }
        }
        true
    }

    /// Returns the figures to show at the cursor. If any figure is bad, one of these is.
    pub fn figures(&self, timeline: &Timeline) -> Vec<Figure> {
        let run = timeline.run();
        let shown = self.track.count_until(self.span(timeline.now()).start)..self.track.count_until(timeline.now());
        let mut figures = Vec::new();
        for (index, topic) in self.topics.iter().enumerate() {
            let mut figure = Figure { topic: *topic, now: Value::default(), history: Vec::new() };
            for row in shown.clone() {
                let value = &self.rows[row][index];
                figure.history.push((self.track.samples[row].end, value.number, value.is_bad));
            }
            if let Topic::Indicator(Indicator { signal: Signal::Condition(read, _), .. }) = topic {
                figure.now = of_condition(read(&Scope::new(&run.world, &run.history, [&[], &[]], None)));
            } else if let Some(row) = shown.clone().last() {
                figure.now = self.rows[row][index].clone();
            }
            figures.push(figure);
        }
        let running = run.world.nodes().filter(|(_, node)| node.status == Status::Up).count();
        // The other figures take a moment to show that a whole group is gone.
        let is_down = |id: &NodeId| {
            run.world.node(*id).is_some_and(|node| matches!(node.status, Status::Crashed | Status::Paused))
        };
        let mut groups = (0..run.world.templates().len()).map(|group| run.world.members(group));
        if figures.len() < MAX_FIGURES || groups.any(|members| !members.is_empty() && members.iter().all(is_down)) {
            let is_bad = run.world.nodes().any(|(id, _)| is_down(&id));
            let now = Value { number: Some(running as f64), is_bad, ..Value::default() };
            figures.push(Figure { topic: Topic::NodesUp, now, history: Vec::new() });
        }
        if let Some(first_bad @ MAX_FIGURES..) = figures.iter().position(|figure| figure.now.is_bad) {
            figures.swap(MAX_FIGURES - 1, first_bad);
        }
        figures.truncate(MAX_FIGURES);
        figures
    }

    fn read_row(&self) -> Vec<Value> {
        let instruments = &self.track.instruments;
        let samples = last(&self.track.samples, (SPAN_UNITS as usize) * Instruments::PER_UNIT);
        let throughput = read_progress(samples, instruments, &|sample| sample.succeeded);
        let (success, latency) = read_requests(samples, instruments, throughput.is_bad);
        let mut indicators = instruments.indicators.iter().enumerate();
        let mut row = Vec::new();
        for topic in &self.topics {
            row.push(match topic {
                Topic::Success => success.clone(),
                Topic::TailLatency => latency.clone(),
                Topic::Throughput => throughput.clone(),
                Topic::Indicator(_) | Topic::NodesUp => match indicators.next() {
                    Some((index, indicator)) => read_indicator(samples, instruments, index, &indicator.signal),
                    None => Value::default(),
                },
            });
        }
        row
    }
}

fn of_condition(condition: Condition) -> Value {
    let is_bad = condition.problem.is_some();
    Value { number: Some(if is_bad { 0.0 } else { 1.0 }), condition: Some(condition), is_lower_bound: false, is_bad }
}

/// Returns the share of successes and the tail latency. `has_stopped` says that no request succeeds any more.
fn read_requests(samples: &[Sample], instruments: &Instruments, has_stopped: bool) -> (Value, Value) {
    let mut length = WINDOW;
    let (mut window, stuck) = loop {
        let window = total(last(samples, length));
        // Like a failure, a stuck request counts for one window.
        let threshold = instruments.stuck_threshold(window.slowest_latency().scaled(STUCK_PERMILLE)).0;
        let stuck = threshold..threshold + length as u64 * instruments.step.0;
        let ended = window.succeeded + window.failed + count_within(&window.waits, stuck.clone());
        if ended >= MIN_REQUESTS || length >= 4 * WINDOW {
            break (window, stuck);
        }
        length += WINDOW;
    };
    let stuck_count = count_within(&window.waits, stuck.clone());
    let requests = window.succeeded + window.failed + stuck_count;
    let is_blocked = requests == 0 && count_within(&window.waits, stuck.start..u64::MAX) > 0;
    // A few blocked clients send too little to outweigh the successes from before.
    let share = match is_blocked || has_stopped && !window.waits.is_empty() {
        true => Some(0.0),
        false => (requests > 0).then(|| window.succeeded as f64 / requests as f64),
    };
    let success = Value {
        number: share,
        is_bad: share.is_some_and(|share| share < instruments.min_success()),
        ..Value::default()
    };

    window.latencies.extend(window.waits.iter().filter(|(wait, _)| stuck.contains(wait) || is_blocked));
    let tail = quantile(&window.latencies, TAIL_QUANTILE);
    let is_stuck = tail.is_some_and(|tail| tail >= stuck.start);
    let number = tail.map(|tail| tail as f64);
    (success, Value { number, condition: None, is_lower_bound: is_stuck, is_bad: is_stuck })
}

fn rate(samples: &[Sample], instruments: &Instruments, count: &dyn Fn(&Sample) -> u64) -> f64 {
    samples.iter().map(count).sum::<u64>() as f64 / Time(samples.len().max(1) as u64 * instruments.step.0).seconds()
}

/// Returns a rate that is bad once its events have stopped.
fn read_progress(samples: &[Sample], instruments: &Instruments, count: &dyn Fn(&Sample) -> u64) -> Value {
    let active = samples.iter().rposition(|sample| count(sample) > 0).map_or(0, |index| index + 1);
    let events = samples[..active].iter().filter(|sample| count(sample) > 0).count();
    let limit = (SILENT_GAPS * active).checked_div(events).map_or(2 * WINDOW, |gaps| gaps.min(4 * WINDOW));
    if samples.len() - active >= limit.max(Instruments::PER_UNIT) {
        return Value { number: Some(0.0), is_bad: true, ..Value::default() };
    }
    // A rare event needs a longer window, or its rate would jump between zero and far too much.
    let is_frequent = last(samples, WINDOW).iter().map(count).sum::<u64>() >= MIN_REQUESTS / 2;
    let window = last(samples, if is_frequent { WINDOW } else { 4 * WINDOW });
    Value { number: (events > 0).then(|| rate(window, instruments, count)), ..Value::default() }
}

fn read_indicator(samples: &[Sample], instruments: &Instruments, index: usize, signal: &Signal) -> Value {
    let count = |sample: &Sample| sample.points[index].count;
    match signal {
        Signal::Progress(_) | Signal::Counter(_) => read_progress(samples, instruments, &count),
        Signal::Errors(_) => {
            let rate = rate(last(samples, WINDOW), instruments, &count);
            Value { number: Some(rate), is_bad: rate > 0.0, ..Value::default() }
        }
        Signal::Mean(_, scale) | Signal::Gauge(_, scale) => {
            let (mut sum, mut values) = (0.0, 0);
            for sample in last(samples, if matches!(signal, Signal::Gauge(..)) { 1 } else { Instruments::PER_UNIT }) {
                sum += sample.points[index].sum;
                values += count(sample);
            }
            // A metric that is reported rarely keeps its last value.
            let latest = || last(samples, WINDOW).iter().rev().find_map(|sample| sample.points[index].mean());
            let number = if values > 0 { Some(sum / values as f64) } else { latest() };
            let is_silent = number.is_none() && read_progress(samples, instruments, &count).is_bad;
            let is_abnormal = number.is_some_and(|number| number < scale.normal.0 || number > scale.normal.1);
            Value { number, is_bad: is_abnormal || is_silent, ..Value::default() }
        }
        Signal::Condition(..) => {
            let condition = samples.last().and_then(|sample| sample.points[index].condition.clone());
            condition.map(of_condition).unwrap_or_default()
        }
    }
}
