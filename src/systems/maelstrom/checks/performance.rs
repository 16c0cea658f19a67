//! The limits on failed requests, messages and latency that a workload's settings give.

use crate::model::{CheckKind, OpPhase, ViolationKind};
use crate::sim::{BlockList, MemoryUsage, Micros, PlainNumber, fixed};
use crate::systems::maelstrom::workload::{Completion, WorkloadConfig};

use super::monitor::Monitor;
use super::rule::{Call, Checked, Env, Finding, Rule, violation};

const LOW_AVAILABILITY: ViolationKind = ViolationKind::new("low-availability");
const TOO_MANY_MESSAGES: ViolationKind = ViolationKind::new("too-many-messages");
const HIGH_MEDIAN_LATENCY: ViolationKind = ViolationKind::new("high-median-latency");
const HIGH_MAX_LATENCY: ViolationKind = ViolationKind::new("high-max-latency");

const NO_LIMIT: Checked = Err(Finding::Inconclusive("the workload had no limit for this check"));

pub(crate) const AVAILABILITY: CheckKind = CheckKind {
    name: "request-availability",
    brief: "enough requests succeed",
    promise: "Of the requests to running nodes, at least the share given by the workload's availability succeeds.",
    make: || Monitor::with_limit(AVAILABILITY, Box::<Availability>::default(), availability_limit),
};

pub(crate) const MESSAGES: CheckKind = CheckKind {
    name: "messages-per-operation",
    brief: "few messages per operation",
    promise: "The messages among nodes and services, divided by the operations, stay within the workload's limit.",
    make: || Monitor::with_limit(MESSAGES, Box::new(MessageCount), message_limit),
};

pub(crate) const LATENCY: CheckKind = CheckKind {
    name: "stable-latency",
    brief: "values spread quickly",
    promise: "The time from a value's acknowledgment to the last read that lacks it stays within the workload's limits.",
    make: || Monitor::with_limit(LATENCY, Box::<Latency>::default(), latency_limit),
};

fn availability_limit(config: &WorkloadConfig) -> String {
    format!("≥ {}%", fixed(100.0 * config.availability, 0))
}

fn message_limit(config: &WorkloadConfig) -> String {
    format!("≤ {}", PlainNumber(config.max_messages_per_op))
}

fn latency_limit(config: &WorkloadConfig) -> String {
    match config.max_median_latency {
        Micros::ZERO => format!("≤ {}", config.max_latency),
        median => tr!("median ≤ {}", median),
    }
}

#[derive(Clone, Default)]
struct Availability {
    ok: u32,
    total: u32,
    first_failure: Option<(Call, String)>,
}

impl Rule for Availability {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let operation = &completion.operation;
        if operation.is_final || operation.request.is_setup() || !env.was_reachable(operation) {
            return Ok(());
        }
        self.total += 1;
        if completion.phase() == OpPhase::Ok {
            self.ok += 1;
        } else if env.config.availability >= 1.0 {
            return violation(
                LOW_AVAILABILITY,
                tr!("{} Every request must succeed.", env.describe(completion)),
                &[call],
            );
        } else if self.first_failure.is_none() {
            self.first_failure = Some((call, env.describe(completion)));
        }
        Ok(())
    }

    fn on_finished(&mut self, env: &Env) -> Checked {
        let Availability { ok, total, first_failure: Some((call, example)) } = self else { return Ok(()) };
        if f64::from(*ok) / f64::from(*total) >= env.config.availability {
            return Ok(());
        }
        let share = PlainNumber(env.config.availability);
        let text = tr!("{ok} of {total} requests succeeded. Expected a share of at least {share}. {example}");
        violation(LOW_AVAILABILITY, text, &[*call])
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.first_failure.as_ref().map_or(0, |(_, example)| example.len()));
    }
}

#[derive(Clone)]
struct MessageCount;

impl Rule for MessageCount {
    fn on_finished(&mut self, env: &Env) -> Checked {
        let (statistics, limit) = (env.clients.meter.statistics(), env.config.max_messages_per_op);
        if limit == 0.0 {
            return NO_LIMIT;
        }
        if statistics.messages_per_op <= limit {
            return Ok(());
        }
        let (messages, operations) = (statistics.server_messages, statistics.operations);
        let (ratio, limit) = (fixed(statistics.messages_per_op, 2), PlainNumber(limit));
        let text = tr!(
            "The servers sent {messages} messages for {operations} operations, or {ratio} per operation. Expected at most {limit}."
        );
        let evidence = vec![env.world.last_record()];
        Err(Finding::Violation { kind: TOO_MANY_MESSAGES, node: env.clients_id, text, evidence })
    }
}

#[derive(Clone, Default)]
struct Latency {
    /// By value.
    adds: BlockList<Option<Call>>,
    /// The read that showed the highest latency so far.
    slowest_read: Option<(Micros, Call)>,
}

impl Rule for Latency {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        if let Some(value) = completion.operation.request.added_value() {
            *self.adds.get_or_grow(value as usize) = Some(call);
        }
        let (latency, _) = env.clients.meter.slowest;
        if self.slowest_read.is_none_or(|(highest, _)| latency > highest) {
            self.slowest_read = Some((latency, call));
        }
        let limit = env.config.max_latency;
        if limit == Micros::ZERO || latency <= limit {
            return Ok(());
        }
        self.report(HIGH_MAX_LATENCY, &tr!("Every value must reach every node within {limit}."), env)
    }

    fn on_finished(&mut self, env: &Env) -> Checked {
        let limit = env.config.max_median_latency;
        match env.clients.meter.statistics().stable_latency.map(|latency| latency.median_us) {
            _ if limit + env.config.max_latency == Micros::ZERO => NO_LIMIT,
            None => Err(Finding::Inconclusive("no value had been added to a broadcast or a set")),
            Some(median) if limit == Micros::ZERO || median <= limit.0 => Ok(()),
            Some(median) => {
                let summary =
                    tr!("The median stable latency is {} ms. Expected at most {limit}.", median.div_ceil(1_000));
                self.report(HIGH_MEDIAN_LATENCY, &summary, env)
            }
        }
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.adds.add_memory_usage(usage);
    }
}

impl Latency {
    fn report(&self, kind: ViolationKind, summary: &str, env: &Env) -> Checked {
        let ((latency, read), (_, value)) = (self.slowest_read.unwrap_or_default(), env.clients.meter.slowest);
        let (place, ms) = (env.place(&read), latency.0.div_ceil(1_000));
        let text = tr!("{summary} A read {place} still lacked value {value}, {ms} ms after it was added.");
        violation(kind, text, &[read, self.adds.get(value as usize).copied().flatten().unwrap_or(read)])
    }
}
