//! Runs a case and measures messages, bytes, disk writes, latency, and recovery after a server is killed.
//!
//! In a fault-free run, one client sends requests for a while, and counting continues until their effects have
//! ended. The same run without requests gives the idle cost. The difference is the cost of the operations, whether the
//! protocol does the work immediately, in batches or later on a timer.

use std::collections::BTreeMap;

use crate::common::post::count;
use crate::model::{Fact, Form, Message, Record, Step, What};
use crate::scenario::{Act, Run, Sink};
use crate::sim::{Micros, NodeId, Payload, Purpose, RecordId, Stream, Time, Value};
use crate::systems::chat::primary_backup::Message as History;
use crate::systems::lease::protocol::{Message as Lease, Sale};
use crate::systems::{pbft, two_phase};

use super::sheet::{Case, HOP, Sheet, Strikes, document};

/// The end of startup, in which the servers find each other and the clients find a server.
const SETTLED: Time = Time(3_000_000);
/// The end of the warm-up, in which a client writes so that there is data to read and it knows which server to use.
const WARM: Time = Time(9_000_000);
/// The start of counting and of the measured requests.
const COUNTED: Time = Time(11_000_000);
/// The end of the measured requests.
const ASKED: Time = Time(31_000_000);
/// The end of counting, by which all effects of the requests have ended.
const OVER: Time = Time(34_000_000);

/// The extra time that a run with crashes gets, for checks that run only periodically.
const JUDGED: Micros = Micros::secs(10);

/// The length of the measured interval of a fault-free run.
pub const SPAN: Micros = Micros(OVER.0 - COUNTED.0);

/// Counts of messages and disk writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Count {
    /// Messages sent, whether or not they arrived.
    pub messages: u64,
    /// The total size of the messages.
    pub bytes: u64,
    /// Completed disk writes.
    pub writes: u64,
    /// Forced (synchronous) writes, if the protocol distinguishes them.
    pub forced: u64,
}

/// The results of a fault-free run.
#[derive(Debug, Default)]
pub struct Quiet {
    pub count: Count,
    /// The latency of each successful operation, in microseconds.
    pub took: Vec<u64>,
    /// The number of operations that did not succeed.
    pub unanswered: u64,
}

/// The results of a run in which servers were killed.
#[derive(Debug, Default)]
pub struct Struck {
    /// For each crash, the microseconds until a client of the killed server had a write acknowledged, or `None` if that
    /// did not happen before the next crash.
    pub recovered: Vec<Option<u64>>,
    /// The unavailable time in microseconds, summed over clients: when a new request would have missed the deadline.
    pub late: u64,
    /// The observed time in microseconds, summed over clients.
    pub of: u64,
    /// The number of operations invoked. `in_time` of them succeeded within the deadline.
    pub asked: u64,
    pub in_time: u64,
    /// The checks that were violated.
    pub broken: Vec<String>,
    /// The checks that were inconclusive.
    pub unknown: Vec<String>,
}

/// The results of one seed.
pub struct Sample {
    /// The run without requests.
    pub idle: Quiet,
    /// The run in which a client writes, runs transactions, buys or sends chat messages.
    pub writes: Quiet,
    /// The run in which a client reads.
    pub reads: Option<Quiet>,
    /// The same two runs with a constant message delay and no other latency.
    pub even_writes: Quiet,
    pub even_reads: Option<Quiet>,
    /// The run with crashes.
    pub struck: Option<Struck>,
}

/// Makes all runs of a case with one seed.
pub fn sample(sheet: &Sheet, case: &Case, seed: u64) -> Result<Sample, String> {
    let reads = |json: &str| sheet.reads.then(|| quiet(sheet, json, Some(true), seed)).transpose();
    Ok(Sample {
        idle: quiet(sheet, &case.quiet, None, seed)?,
        writes: quiet(sheet, &case.quiet, Some(false), seed)?,
        reads: reads(&case.quiet)?,
        even_writes: quiet(sheet, &case.even, Some(false), seed)?,
        even_reads: reads(&case.even)?,
        struck: sheet.strikes.as_ref().map(|strikes| struck(sheet, &case.document, strikes, seed)).transpose()?,
    })
}

/// Returns the total latency in message delays (half round trips), for a run in which only messages take time.
pub fn delays(quiet: &Quiet) -> f64 {
    quiet.took.iter().sum::<u64>() as f64 / HOP.0 as f64
}

fn begin(sheet: &Sheet, json: &str, seed: u64) -> Result<(Run, Meter), String> {
    let run = Run::new(document(json)?, seed).map_err(|problem| problem.to_string())?;
    Ok((run, Meter { aborts: sheet.aborts, ..Meter::default() }))
}

fn set(run: &mut Run, meter: &mut Meter, node: &str, field: &str, value: f64) -> Result<(), String> {
    let act = Act::Set { node: node.to_owned(), field: field.to_owned(), value: Value::Number(value) };
    run.act(&act, meter)
}

fn whole(run: Run) -> Result<Run, String> {
    run.world.halted().map_or(Ok(()), |why| Err(format!("the run halted: {why}")))?;
    Ok(run)
}

/// Makes a fault-free run. `asks` is `Some(true)` for reads, `Some(false)` for writes and `None` for an idle run.
fn quiet(sheet: &Sheet, json: &str, asks: Option<bool>, seed: u64) -> Result<Quiet, String> {
    let (mut run, mut meter) = begin(sheet, json, seed)?;
    // The documents start with a request rate of 0 and a write-only workload.
    let client = first_of(&run, &sheet.clients);
    run.run_until(SETTLED, &mut meter);
    set(&mut run, &mut meter, &client, "rate", sheet.rate)?;
    run.run_until(WARM, &mut meter);
    set(&mut run, &mut meter, &client, "rate", 0.0)?;
    run.run_until(COUNTED, &mut meter);
    meter.quiet = Quiet::default();
    if let Some(reads) = asks {
        if reads {
            set(&mut run, &mut meter, &client, "reads", 1.0)?;
        }
        set(&mut run, &mut meter, &client, "rate", sheet.rate)?;
    }
    run.run_until(ASKED, &mut meter);
    if asks.is_some() {
        set(&mut run, &mut meter, &client, "rate", 0.0)?;
    }
    run.run_until(OVER, &mut meter);
    whole(run)?;
    meter.quiet.unanswered += meter.open.len() as u64;
    Ok(meter.quiet)
}

/// Returns the name of a group's first member.
fn first_of(run: &Run, group: &str) -> String {
    let place = run.document().groups.iter().position(|other| other.name == group);
    let mut nodes = run.world.nodes().filter(|(_, node)| Some(node.template as usize) == place);
    nodes.next().map_or_else(|| group.to_owned(), |(id, _)| run.world.name(id).to_owned())
}

/// Makes a run in which all clients are active while one server at a time is killed and restarted.
fn struck(sheet: &Sheet, json: &str, strikes: &Strikes, seed: u64) -> Result<Struck, String> {
    let (mut run, mut meter) = begin(sheet, json, seed)?;
    meter.within = strikes.within;
    set(&mut run, &mut meter, &sheet.clients, "rate", sheet.rate)?;
    run.run_until(strikes.from, &mut meter);
    meter.watch(strikes.from);
    let mut rng = Stream::new(seed, Purpose::Faults);
    for stretch in 0..strikes.count {
        let start = strikes.from + Micros(strikes.every.0 * u64::from(stretch));
        let at = start + Micros(rng.below(strikes.every.0 / 2));
        run.run_until(at, &mut meter);
        let node = match (&strikes.whom, meter.last) {
            (Some(group), _) => first_of(&run, group),
            (None, Some(last)) => run.world.name(last).to_owned(),
            (None, None) => continue,
        };
        run.act(&Act::Kill { node: node.clone(), disk: false }, &mut meter)?;
        meter.strike(meter.last.filter(|_| strikes.whom.is_none()), at);
        run.run_until(at + strikes.repair, &mut meter);
        run.act(&Act::Restart { node }, &mut meter)?;
        run.run_until(start + strikes.every, &mut meter);
        meter.struck.recovered.push(meter.strike.take().and_then(|strike| strike.recovered));
    }
    let end = run.world.now();
    meter.close(end);
    run.run_until(end + JUDGED, &mut meter);
    let mut broken: Vec<String> = run.violations().iter().map(|violation| violation.check.to_string()).collect();
    broken.sort_unstable();
    broken.dedup();
    meter.struck.broken = broken;
    meter.struck.unknown = run.doubts().map(|(check, _)| check.to_owned()).collect();
    whole(run)?;
    Ok(meter.struck)
}

/// A server crash whose recovery time is being measured.
#[derive(Debug)]
struct Strike {
    at: Time,
    /// The clients that the killed server had served last.
    served: Vec<NodeId>,
    recovered: Option<u64>,
}

/// The observed state of a client.
#[derive(Debug, Default)]
struct Client {
    /// When the client started waiting for a response to any operation.
    since: Option<Time>,
    /// The sender and send time of the last response that arrived.
    heard: Option<(NodeId, Time)>,
    /// The server that served this client last.
    server: Option<NodeId>,
}

#[derive(Default)]
struct Meter {
    quiet: Quiet,
    /// The start times of pending operations, by client and operation number.
    open: BTreeMap<(NodeId, u64), Time>,
    clients: BTreeMap<NodeId, Client>,
    /// The send times of in-flight responses, by send record.
    answers: BTreeMap<RecordId, Time>,
    /// The outcomes in the in-flight responses to buyers, by send record.
    sales: BTreeMap<RecordId, Step>,
    /// The server that last served any client.
    last: Option<NodeId>,
    /// The number of messages that each chat user has written.
    written: BTreeMap<NodeId, u64>,
    /// Whether aborted transactions count as successes, and committed ones as failures.
    aborts: bool,
    strike: Option<Strike>,
    struck: Struck,
    within: Micros,
    /// The start of the availability measurement.
    from: Option<Time>,
}

impl Sink for Meter {
    fn take(&mut self, record: Record) {
        match &record.what {
            What::Sent { message, .. } => {
                self.quiet.count.messages += 1;
                self.quiet.count.bytes += u64::from(message.bytes());
                if is_answer(message) {
                    self.answers.insert(record.id, record.at);
                }
                match message {
                    // A purchase starts with a lease request or, without leases, a read. A buyer makes one at a time.
                    Message::Lease(Lease::Request { .. }) | Message::Sale(Sale::Look { .. })
                        if !self.open.contains_key(&(record.node, 0)) =>
                    {
                        self.operation(record.node, 0, Step::Invoke, true, record.at);
                    }
                    Message::Sale(Sale::Sold { .. }) => drop(self.sales.insert(record.id, Step::Ok)),
                    Message::Sale(Sale::Refused { .. }) => drop(self.sales.insert(record.id, Step::Fail)),
                    Message::History(History::Appended { .. }) => self.last = Some(record.node),
                    _ => {}
                }
            }
            What::Arrived { from, .. } => {
                if let Some(sent) = self.answers.remove(&record.cause) {
                    self.clients.entry(record.node).or_default().heard = Some((*from, sent));
                }
                if let Some(step) = self.sales.remove(&record.cause) {
                    self.operation(record.node, 0, step, true, record.at);
                }
            }
            What::Lost { .. } => drop(self.answers.remove(&record.cause)),
            What::Written { .. } => self.quiet.count.writes += 1,
            What::Measure { name: "forced writes", .. } => self.quiet.count.forced += 1,
            What::Measure { name: "written", .. } => {
                let number = self.written.entry(record.node).or_default();
                *number += 1;
                let number = *number;
                self.operation(record.node, number, Step::Invoke, true, record.at);
            }
            What::Fact(Fact::Accepted { item, .. }) => {
                self.operation(record.node, count(*item), Step::Ok, true, record.at);
            }
            What::Fact(Fact::Operation { process, step, op, .. }) => {
                self.operation(record.node, *process, *step, *op != "read", record.at);
            }
            What::Fact(Fact::Transaction(told)) if told.tx.coordinator == record.node => {
                let step = match told.step {
                    two_phase::protocol::Step::Began { .. } => Step::Invoke,
                    two_phase::protocol::Step::Decided { commit, .. } if commit != self.aborts => Step::Ok,
                    two_phase::protocol::Step::Decided { .. } => Step::Fail,
                    _ => return,
                };
                self.operation(record.node, told.tx.number, step, true, record.at);
            }
            _ => {}
        }
    }
}

fn is_answer(message: &Message) -> bool {
    match message {
        Message::Kv(answer) => crate::model::Wire::form(answer) == Form::Accept,
        Message::Pbft(answer) => matches!(answer, pbft::protocol::Message::Reply { .. }),
        _ => false,
    }
}

impl Meter {
    fn operation(&mut self, node: NodeId, number: u64, step: Step, writes: bool, at: Time) {
        let watched = self.from.is_some();
        let client = self.clients.entry(node).or_default();
        match step {
            Step::Invoke => {
                self.open.insert((node, number), at);
                client.since.get_or_insert(at);
                self.struck.asked += u64::from(watched);
            }
            Step::Fail | Step::Info => {
                self.open.remove(&(node, number));
                self.quiet.unanswered += 1;
            }
            Step::Ok => {
                let Some(asked) = self.open.remove(&(node, number)) else { return };
                self.quiet.took.push(at.since(asked).0);
                self.struck.in_time +=
                    u64::from(self.from.is_some_and(|from| asked >= from) && at.since(asked) <= self.within);
                if let Some((server, _)) = client.heard {
                    self.last = Some(server);
                }
                client.server = self.last;
                // Without a direct response from the server, only operations invoked after the crash show recovery.
                let sent = client.heard.map_or(asked, |(_, sent)| sent);
                let since = client.since.take();
                if self.open.range((node, 0)..=(node, u64::MAX)).next().is_some() {
                    client.since = Some(at);
                }
                if let Some(strike) = self.strike.as_mut().filter(|strike| {
                    // A response that was sent before the crash does not show recovery.
                    writes && strike.recovered.is_none() && sent >= strike.at && strike.served.contains(&node)
                }) {
                    strike.recovered = Some(at.since(strike.at).0);
                }
                self.waited(since, at);
            }
        }
    }

    /// Adds a client's wait to the unavailable time. A request sent at any time during the wait would have been
    /// answered at its end, so all but the last `within` of the wait counts, even if the client sent only one request.
    fn waited(&mut self, since: Option<Time>, until: Time) {
        if let (Some(since), Some(from)) = (since, self.from) {
            self.struck.late += until.since(since.max(from)).0.saturating_sub(self.within.0);
        }
    }

    fn watch(&mut self, from: Time) {
        self.from = Some(from);
    }

    /// Starts timing a recovery for the clients of `victim`, or for all clients if it is `None`.
    fn strike(&mut self, victim: Option<NodeId>, at: Time) {
        let served = self.clients.iter().filter(|(_, client)| victim.is_none() || client.server == victim);
        let served = served.map(|(node, _)| *node);
        self.strike = Some(Strike { at, served: served.collect(), recovered: None });
    }

    /// Ends the measurement. Waits that are still open count up to `end`.
    fn close(&mut self, end: Time) {
        let waits: Vec<Time> = self.clients.values().filter_map(|client| client.since).collect();
        waits.into_iter().for_each(|since| self.waited(Some(since), end));
        // Later operations do not count.
        let from = self.from.take().unwrap_or(end);
        self.struck.of = end.since(from).0 * self.clients.len() as u64;
    }
}
