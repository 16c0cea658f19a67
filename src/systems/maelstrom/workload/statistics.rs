//! Counts operations and messages, and measures how long values take to reach every node.

use crate::common::failure::{ERRORS_BY_REASON, FailureReason};
use crate::model::{Metric, OpPhase};
use crate::sim::{BlockList, CompactSort, Context, MemoryUsage, Micros, NodeId, Time, fixed};

use super::{Clients, Completion, Outcome, Reply, ValueSet};

const MISSING_VALUES: &str = "missing values";
pub(super) const METRICS: &[Metric] = &[
    Metric::count("arrivals"),
    Metric::duration("sojourn"),
    Metric::duration("refused"),
    Metric::duration("abandoned"),
    Metric::amount(MISSING_VALUES, "values"),
    Metric::count(ERRORS_BY_REASON),
    FailureReason::TimedOut.metric(),
    FailureReason::ServerError.metric(),
];

/// A read is compared with this many values for each value that it returned, and with [`MIN_COMPARED`] more. A program
/// that returns almost nothing then cannot cause quadratic work.
const COMPARED_PER_RETURNED: usize = 64;
const MIN_COMPARED: usize = 2_048;

/// The figures of a workload so far.
#[derive(Clone, Debug)]
#[cfg_attr(not(target_arch = "wasm32"), derive(serde::Serialize))]
pub(crate) struct Statistics {
    /// The operations that were invoked, including the final reads.
    pub operations: u64,
    pub ok: u64,
    pub failed: u64,
    pub unknown: u64,
    /// The messages among nodes and services.
    pub server_messages: u64,
    pub messages_per_op: f64,
    pub stable_latency: Option<StableLatency>,
    /// When the last operation succeeded, and the number that began after that and did not.
    #[cfg(not(target_arch = "wasm32"))]
    #[serde(skip)]
    pub last_success: (Time, u64),
}

/// The time from the acknowledgment of a value to the start of the last read that lacked it.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(not(target_arch = "wasm32"), derive(serde::Serialize))]
pub(crate) struct StableLatency {
    pub median_us: u64,
    #[cfg(not(target_arch = "wasm32"))]
    pub p95_us: u64,
    pub max_us: u64,
}

/// Returns the figures of a world's workload, or `None` if no clients are running.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn statistics(world: &crate::model::World) -> Option<Statistics> {
    let mut meter = world.nodes().find_map(|(_, node)| Some(node.component::<Clients>()?.0?.meter.clone()))?;
    // The clients count only when an operation completes.
    meter.server_messages.resize(world.placed(), 0);
    for (NodeId(id), node) in world.nodes() {
        meter.server_messages[id as usize] = node.counters().server_messages;
    }
    Some(meter.statistics())
}

/// Returns when a world's workload ends, unless its last requests time out.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn expected_end(world: &crate::model::World) -> Option<Time> {
    let (_, config, ()) = world.nodes().find_map(|(_, node)| node.component::<Clients>())?;
    Some(if config.workload.has_final_reads() {
        config.final_reads_at() + config.grace_period
    } else {
        Time::ZERO + config.time_limit
    })
}

impl Statistics {
    pub(super) fn lines(&self) -> Vec<(&'static str, String)> {
        let Statistics { ok, failed, unknown, .. } = self;
        let mut lines = vec![
            ("operations", tr!("{ok} ok, {failed} failed, {unknown} unknown")),
            ("messages per operation", fixed(self.messages_per_op, 1)),
        ];
        if let Some(StableLatency { median_us, max_us, .. }) = self.stable_latency {
            lines.push(("stable latency", tr!("median {} ms, max {} ms", median_us / 1_000, max_us / 1_000)));
        }
        lines
    }
}

/// How far one value has spread.
#[derive(Clone, Copy, Default, Hash)]
struct Visibility {
    /// The time at which it was acknowledged or first read.
    known_at: Option<Time>,
    /// The start of the last read that lacked it.
    missed_at: Time,
}

impl Visibility {
    fn latency(&self) -> Option<Micros> {
        Some(self.missed_at.since(self.known_at?))
    }
}

#[derive(Clone, Default, Hash)]
pub(crate) struct Meter {
    operations: u64,
    ok: u64,
    failed: u64,
    unknown: u64,
    /// The messages that each node has sent, by ID. A removed node keeps its count.
    server_messages: Vec<u32>,
    values: BlockList<Visibility>,
    /// The highest stable latency, and its value.
    pub slowest: (Micros, u32),
    #[cfg(not(target_arch = "wasm32"))]
    last_success: crate::sim::Unhashed<(Time, u64)>,
}

impl Meter {
    pub(super) fn on_invoked(&mut self, cx: &mut Context<Clients>, added_value: Option<u32>) {
        self.operations += 1;
        cx.measure("arrivals", 1);
        if let Some(value) = added_value {
            self.values.get_or_grow(value as usize);
        }
    }

    pub(super) fn on_completed(&mut self, cx: &mut Context<Clients>, completion: &Completion) {
        let (operation, now) = (&completion.operation, cx.true_now());
        match completion.phase() {
            OpPhase::Ok => self.ok += 1,
            OpPhase::Fail => self.failed += 1,
            OpPhase::Invoke | OpPhase::Info => self.unknown += 1,
        }
        #[cfg(not(target_arch = "wasm32"))]
        {
            let (at, failures) = self.last_success.0;
            self.last_success.0 = if completion.phase() == OpPhase::Ok {
                (now, 0)
            } else {
                (at, failures + u64::from(operation.at > at))
            };
        }
        let (metric, failure) = match completion.outcome {
            Outcome::Ok(_) => ("sojourn", None),
            Outcome::TimedOut => ("abandoned", Some(FailureReason::TimedOut)),
            _ => ("refused", Some(FailureReason::ServerError)),
        };
        cx.work_on_own(operation.request_number());
        cx.end_request(operation.request_number(), failure.map_or(Ok(()), Err).into());
        cx.measure(metric, now.since(operation.at).0);
        if let Some(reason) = failure {
            cx.tally(ERRORS_BY_REASON);
            cx.tally(reason.metric().name);
        } else if let Some(value) = operation.request.added_value() {
            self.values.get_or_grow(value as usize).known_at.get_or_insert(now);
        } else if let Outcome::Ok(Reply::Values { values, .. }) = &completion.outcome {
            cx.measure(MISSING_VALUES, self.on_read(values, operation.at, now));
        }
        self.count_messages(cx);
    }

    /// Returns the number of values that were known when the read started, and that it lacks.
    fn on_read(&mut self, returned: &ValueSet, started: Time, now: Time) -> u64 {
        let (mut changes, mut missing) = (Vec::new(), 0);
        let compared = self.values.iter(0).take(MIN_COMPARED + COMPARED_PER_RETURNED * returned.count());
        for (value, old) in compared.enumerate() {
            match (returned.contains(value as u32), old.known_at) {
                (true, None) => changes.push((value, Visibility { known_at: Some(now), ..*old })),
                (false, Some(known_at)) if known_at <= started => {
                    missing += 1;
                    if started.since(known_at) > self.slowest.0 {
                        self.slowest = (started.since(known_at), value as u32);
                    }
                    if started > old.missed_at {
                        changes.push((value, Visibility { missed_at: started, ..*old }));
                    }
                }
                _ => {}
            }
        }
        for (value, visibility) in changes {
            *self.values.get_or_grow(value) = visibility;
        }
        missing
    }

    fn count_messages(&mut self, cx: &Context<Clients>) {
        self.server_messages.resize(cx.placed(), 0);
        for (id, count) in (0..).zip(&mut self.server_messages) {
            *count = cx.inspect(NodeId(id)).map_or(*count, |node| node.counters().server_messages);
        }
    }

    pub fn statistics(&self) -> Statistics {
        let Meter { operations, ok, failed, unknown, .. } = *self;
        let server_messages: u64 = self.server_messages.iter().copied().map(u64::from).sum();
        let mut latencies: Vec<u64> = self.values.iter(0).filter_map(|value| Some(value.latency()?.0)).collect();
        latencies.compact_sort();
        let stable_latency = latencies.last().map(|max| StableLatency {
            median_us: latencies[latencies.len() / 2],
            #[cfg(not(target_arch = "wasm32"))]
            p95_us: latencies[latencies.len() * 95 / 100],
            max_us: *max,
        });
        let messages_per_op = server_messages as f64 / operations.max(1) as f64;
        Statistics {
            operations,
            ok,
            failed,
            unknown,
            server_messages,
            messages_per_op,
            stable_latency,
            #[cfg(not(target_arch = "wasm32"))]
            last_success: self.last_success.0,
        }
    }

    pub(super) fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.values.add_memory_usage(usage);
        usage.add_exclusive(size_of_val(&*self.server_messages));
    }
}
