//! Runs a case and measures messages, bytes, disk writes, latency, and recovery after a server is killed.
//!
//! In a fault-free run, one client sends requests for a while, and counting continues until their effects have
//! ended. The same run without requests gives the idle cost. The difference is the cost of the operations, whether the
//! protocol does the work immediately, in batches or later on a timer.

use std::collections::BTreeMap;

use crate::model::{Event, Message, MessageRole, OpPhase, OperationStep, Record, RecordKind};
use crate::scenario::{Run, SimAction, Sink};
use crate::sim::{Micros, NodeId, Payload, RecordId, RngPurpose, RngStream, Time, Value};
use crate::systems::SYSTEMS;

use super::suite::{Case, CrashSchedule, MESSAGE_DELAY, Suite, parse_document};

/// The end of startup, in which the servers find each other and the clients find a server.
const STARTUP_END: Time = Time(3_000_000);
/// The end of the warm-up, in which a client writes so that there is data to read and it knows which server to use.
const WARMUP_END: Time = Time(9_000_000);
/// The start of counting and of the measured requests.
const MEASURE_START: Time = Time(11_000_000);
/// The end of the measured requests.
const REQUESTS_END: Time = Time(31_000_000);
/// The end of counting, by which all effects of the requests have ended.
const MEASURE_END: Time = Time(34_000_000);

/// The extra time that a run with crashes gets, for checks that run only periodically.
const CHECK_GRACE_PERIOD: Micros = Micros::secs(10);

/// The length of the measured interval of a fault-free run.
pub const MEASURE_DURATION: Micros = Micros(MEASURE_END.0 - MEASURE_START.0);

/// Counts of messages and disk writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Messages sent, whether or not they arrived.
    pub messages: u64,
    /// The total size of the messages.
    pub bytes: u64,
    /// Completed disk writes.
    pub writes: u64,
    /// Forced (synchronous) writes, if the protocol distinguishes them.
    pub forced_writes: u64,
}

/// The results of a fault-free run.
#[derive(Debug, Default)]
pub struct FaultFreeResult {
    pub counts: Counts,
    /// The latency of each successful operation, in microseconds.
    pub latencies: Vec<u64>,
    /// The number of operations that did not succeed.
    pub failed: u64,
}

/// The results of a run in which servers were killed.
#[derive(Debug, Default)]
pub struct CrashResult {
    /// For each crash, the microseconds until a client of the killed server had a write acknowledged, or `None` if that
    /// did not happen before the next crash.
    pub recovery_times: Vec<Option<u64>>,
    /// The unavailable time in microseconds, summed over clients: when a new request would have missed the deadline.
    pub unavailable_time: u64,
    /// The observed time in microseconds, summed over clients.
    pub observed_time: u64,
    /// The number of operations invoked. `in_time` of them succeeded within the deadline.
    pub invoked: u64,
    pub in_time: u64,
    /// The checks that were violated.
    pub violated: Vec<String>,
    /// The checks that were inconclusive.
    pub inconclusive: Vec<String>,
}

/// The results of one seed.
pub struct Sample {
    /// The run without requests.
    pub idle: FaultFreeResult,
    /// The run in which a client writes, runs transactions, buys or sends chat messages.
    pub writes: FaultFreeResult,
    /// The run in which a client reads.
    pub reads: Option<FaultFreeResult>,
    /// The same two runs with a constant message delay and no other latency.
    pub constant_delay_writes: FaultFreeResult,
    pub constant_delay_reads: Option<FaultFreeResult>,
    /// The run with crashes.
    pub crashes: Option<CrashResult>,
}

/// Makes all runs of a case with one seed.
pub fn sample(suite: &Suite, case: &Case, seed: u64) -> Result<Sample, String> {
    let reads = |json: &str| suite.measures_reads.then(|| run_fault_free(suite, json, Some(true), seed)).transpose();
    Ok(Sample {
        idle: run_fault_free(suite, &case.unchecked_document, None, seed)?,
        writes: run_fault_free(suite, &case.unchecked_document, Some(false), seed)?,
        reads: reads(&case.unchecked_document)?,
        constant_delay_writes: run_fault_free(suite, &case.constant_delay_document, Some(false), seed)?,
        constant_delay_reads: reads(&case.constant_delay_document)?,
        crashes: suite
            .crashes
            .as_ref()
            .map(|schedule| run_with_crashes(suite, &case.document, schedule, seed))
            .transpose()?,
    })
}

/// Returns the total latency in message delays (half round trips), for a run in which only messages take time.
pub fn message_delays(result: &FaultFreeResult) -> f64 {
    result.latencies.iter().sum::<u64>() as f64 / MESSAGE_DELAY.0 as f64
}

fn start_run(suite: &Suite, json: &str, seed: u64) -> Result<(Run, Meter), String> {
    let run = Run::new(parse_document(json)?, seed).map_err(|problem| problem.to_string())?;
    Ok((run, Meter { measures_aborts: suite.measures_aborts, ..Meter::default() }))
}

fn set(run: &mut Run, meter: &mut Meter, node: &str, field: &str, value: f64) -> Result<(), String> {
    let action = SimAction::Set { node: node.to_owned(), field: field.to_owned(), value: Value::Number(value) };
    run.act(&action, meter)
}

fn ensure_not_halted(run: Run) -> Result<Run, String> {
    run.world.halted().map_or(Ok(()), |reason| Err(format!("the run halted: {reason}")))?;
    Ok(run)
}

/// Makes a fault-free run. `workload` is `Some(true)` for reads, `Some(false)` for writes and `None` for an idle run.
fn run_fault_free(suite: &Suite, json: &str, workload: Option<bool>, seed: u64) -> Result<FaultFreeResult, String> {
    let (mut run, mut meter) = start_run(suite, json, seed)?;
    // The documents start with a request rate of 0 and a write-only workload.
    let client = first_member(&run, &suite.clients);
    run.run_until(STARTUP_END, &mut meter);
    set(&mut run, &mut meter, &client, "rate", suite.rate)?;
    run.run_until(WARMUP_END, &mut meter);
    set(&mut run, &mut meter, &client, "rate", 0.0)?;
    run.run_until(MEASURE_START, &mut meter);
    meter.fault_free = FaultFreeResult::default();
    if let Some(reads) = workload {
        if reads {
            set(&mut run, &mut meter, &client, "reads", 1.0)?;
        }
        set(&mut run, &mut meter, &client, "rate", suite.rate)?;
    }
    run.run_until(REQUESTS_END, &mut meter);
    if workload.is_some() {
        set(&mut run, &mut meter, &client, "rate", 0.0)?;
    }
    run.run_until(MEASURE_END, &mut meter);
    ensure_not_halted(run)?;
    meter.fault_free.failed += meter.pending.len() as u64;
    Ok(meter.fault_free)
}

/// Returns the name of a group's first member.
fn first_member(run: &Run, group: &str) -> String {
    let template = run.world.find_template(group);
    let mut nodes = run.world.nodes().filter(|(_, node)| Some(node.template_id()) == template);
    nodes.next().map_or_else(|| group.to_owned(), |(id, _)| run.world.released_name(id).to_owned())
}

/// Makes a run in which all clients are active while one server at a time is killed and restarted.
fn run_with_crashes(suite: &Suite, json: &str, schedule: &CrashSchedule, seed: u64) -> Result<CrashResult, String> {
    let (mut run, mut meter) = start_run(suite, json, seed)?;
    meter.deadline = schedule.deadline;
    set(&mut run, &mut meter, &suite.clients, "rate", suite.rate)?;
    run.run_until(schedule.from, &mut meter);
    meter.start_observing(schedule.from);
    let mut rng = RngStream::new(seed, RngPurpose::Faults);
    for round in 0..schedule.count {
        let start = schedule.from + Micros(schedule.period.0 * u64::from(round));
        let at = start + Micros(rng.below(schedule.period.0 / 2));
        run.run_until(at, &mut meter);
        let node = match (&schedule.victim_group, meter.last_server) {
            (Some(group), _) => first_member(&run, group),
            (None, Some(last)) => run.world.released_name(last).to_owned(),
            (None, None) => continue,
        };
        run.act(&SimAction::Kill { node: node.clone(), disk: false }, &mut meter)?;
        meter.record_crash(meter.last_server.filter(|_| schedule.victim_group.is_none()), at);
        run.run_until(at + schedule.downtime, &mut meter);
        run.act(&SimAction::Restart { node }, &mut meter)?;
        run.run_until(start + schedule.period, &mut meter);
        meter.crashes.recovery_times.push(meter.crash.take().and_then(|crash| crash.recovery_time));
    }
    let end = run.world.now();
    meter.stop_observing(end);
    run.run_until(end + CHECK_GRACE_PERIOD, &mut meter);
    let mut violated: Vec<String> = run.violations().iter().map(|violation| violation.check.to_string()).collect();
    violated.sort_unstable();
    violated.dedup();
    meter.crashes.violated = violated;
    meter.crashes.inconclusive = run.inconclusive_checks().map(|(check, _)| check.to_owned()).collect();
    ensure_not_halted(run)?;
    Ok(meter.crashes)
}

/// A server crash whose recovery time is being measured.
#[derive(Debug)]
struct Crash {
    at: Time,
    /// The clients that the killed server had served last.
    affected_clients: Vec<NodeId>,
    recovery_time: Option<u64>,
}

/// The observed state of a client.
#[derive(Debug, Default)]
struct ClientState {
    /// When the client started waiting for a response to any operation.
    waiting_since: Option<Time>,
    /// The sender and send time of the last response that arrived.
    last_response: Option<(NodeId, Time)>,
    /// The server that served this client last.
    server: Option<NodeId>,
}

#[derive(Default)]
struct Meter {
    fault_free: FaultFreeResult,
    /// The start times of pending operations, by client and operation number.
    pending: BTreeMap<(NodeId, u64), Time>,
    clients: BTreeMap<NodeId, ClientState>,
    /// The send times of in-flight responses, by send record.
    responses: BTreeMap<RecordId, Time>,
    /// The outcomes that in-flight responses carry, by send record.
    outcomes: BTreeMap<RecordId, OpPhase>,
    /// The server that last served any client.
    last_server: Option<NodeId>,
    /// The number of operations of each client that reports [`OperationStep::InvokedNext`].
    invocations: BTreeMap<NodeId, u64>,
    /// Whether aborted transactions count as successes, and committed ones as failures.
    measures_aborts: bool,
    crash: Option<Crash>,
    crashes: CrashResult,
    deadline: Micros,
    /// The start of the availability measurement.
    observed_from: Option<Time>,
}

impl Sink for Meter {
    fn take(&mut self, record: Record) {
        match &record.what {
            RecordKind::Sent { message, .. } => {
                self.fault_free.counts.messages += 1;
                self.fault_free.counts.bytes += u64::from(message.bytes());
                if matches!(message, Message::Kv(_)) && message.form() == MessageRole::Accept {
                    self.responses.insert(record.id, record.at);
                }
            }
            RecordKind::Arrived { from, .. } => {
                if let Some(sent) = self.responses.remove(&record.cause) {
                    self.clients.entry(record.node).or_default().last_response = Some((*from, sent));
                }
                if let Some(step) = self.outcomes.remove(&record.cause) {
                    self.record_operation(record.node, 0, step, true, record.at);
                }
            }
            RecordKind::Lost { .. } => drop(self.responses.remove(&record.cause)),
            RecordKind::Written { .. } => self.fault_free.counts.writes += 1,
            RecordKind::Measure { name: "forced writes", .. } => self.fault_free.counts.forced_writes += 1,
            RecordKind::Fact(Event::Operation { process, step, op, .. }) => {
                self.record_operation(record.node, *process, *step, *op != "read", record.at);
            }
            _ => {}
        }
        if let Some(step) = SYSTEMS.iter().find_map(|system| system.operation_step?(&record)) {
            self.record_step(step, &record);
        }
    }
}

impl Meter {
    fn record_step(&mut self, step: OperationStep, record: &Record) {
        let (number, phase) = match step {
            OperationStep::Invoked(number) => (number, OpPhase::Invoke),
            OperationStep::InvokedNext => {
                let count = self.invocations.entry(record.node).or_default();
                *count += 1;
                (*count, OpPhase::Invoke)
            }
            OperationStep::Succeeded(number) => (number, OpPhase::Ok),
            OperationStep::Decided { number, commit } if commit != self.measures_aborts => (number, OpPhase::Ok),
            OperationStep::Decided { number, .. } => (number, OpPhase::Fail),
            OperationStep::RequestSent if self.pending.contains_key(&(record.node, 0)) => return,
            OperationStep::RequestSent => (0, OpPhase::Invoke),
            OperationStep::OutcomeSent(phase) => {
                self.outcomes.insert(record.id, phase);
                return;
            }
            OperationStep::ResponseSent => {
                self.responses.insert(record.id, record.at);
                return;
            }
            OperationStep::Served => {
                self.last_server = Some(record.node);
                return;
            }
        };
        self.record_operation(record.node, number, phase, true, record.at);
    }

    fn record_operation(&mut self, node: NodeId, number: u64, step: OpPhase, is_write: bool, at: Time) {
        let is_observed = self.observed_from.is_some();
        let client = self.clients.entry(node).or_default();
        match step {
            OpPhase::Invoke => {
                self.pending.insert((node, number), at);
                client.waiting_since.get_or_insert(at);
                self.crashes.invoked += u64::from(is_observed);
            }
            OpPhase::Fail | OpPhase::Info => {
                self.pending.remove(&(node, number));
                self.fault_free.failed += 1;
            }
            OpPhase::Ok => {
                let Some(invoked_at) = self.pending.remove(&(node, number)) else { return };
                self.fault_free.latencies.push(at.since(invoked_at).0);
                self.crashes.in_time += u64::from(
                    self.observed_from.is_some_and(|from| invoked_at >= from) && at.since(invoked_at) <= self.deadline,
                );
                if let Some((server, _)) = client.last_response {
                    self.last_server = Some(server);
                }
                client.server = self.last_server;
                // Without a direct response from the server, only operations invoked after the crash show recovery.
                let sent = client.last_response.map_or(invoked_at, |(_, sent)| sent);
                let since = client.waiting_since.take();
                if self.pending.range((node, 0)..=(node, u64::MAX)).next().is_some() {
                    client.waiting_since = Some(at);
                }
                if let Some(crash) = self.crash.as_mut().filter(|crash| {
                    // A response that was sent before the crash does not show recovery.
                    is_write
                        && crash.recovery_time.is_none()
                        && sent >= crash.at
                        && crash.affected_clients.contains(&node)
                }) {
                    crash.recovery_time = Some(at.since(crash.at).0);
                }
                self.add_wait(since, at);
            }
        }
    }

    /// Adds a client's wait to the unavailable time. A request sent at any time during the wait would have been
    /// answered at its end, so all but the last `deadline` of the wait counts, even if the client sent one request.
    fn add_wait(&mut self, since: Option<Time>, until: Time) {
        if let (Some(since), Some(from)) = (since, self.observed_from) {
            self.crashes.unavailable_time += until.since(since.max(from)).0.saturating_sub(self.deadline.0);
        }
    }

    fn start_observing(&mut self, from: Time) {
        self.observed_from = Some(from);
    }

    /// Starts timing a recovery for the clients of `victim`, or for all clients if it is `None`.
    fn record_crash(&mut self, victim: Option<NodeId>, at: Time) {
        let affected = self.clients.iter().filter(|(_, client)| victim.is_none() || client.server == victim);
        let affected = affected.map(|(node, _)| *node);
        self.crash = Some(Crash { at, affected_clients: affected.collect(), recovery_time: None });
    }

    /// Ends the measurement. Waits that are still open count up to `end`.
    fn stop_observing(&mut self, end: Time) {
        let waits: Vec<Time> = self.clients.values().filter_map(|client| client.waiting_since).collect();
        waits.into_iter().for_each(|since| self.add_wait(Some(since), end));
        // Later operations do not count.
        let from = self.observed_from.take().unwrap_or(end);
        self.crashes.observed_time = end.since(from).0 * self.clients.len() as u64;
    }
}
