//! Explains a failing run: the records that prove the violation, the node's last log lines, and a link.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use crate::cli::output::CliError;
use crate::cli::play::{Observer, play};
use crate::link::{self, ViewState};
use crate::model::program::ProgramEvent;
use crate::model::{Event, Message, Record, RecordKind, Violation, World};
use crate::scenario::{Run, SimAction};
use crate::sim::NodeId;
use crate::systems::maelstrom::Completion;
use crate::systems::maelstrom::protocol::WorkloadEvent;
use crate::timeline::Counterexample;

use super::live::LiveRun;
use super::logs::{Line, LogTails};
use super::report::RunSummary;
use super::unhandled::Unhandled;

const MAX_LOG_LINES: usize = 10;
/// Enough for the stack trace of an uncaught exception in Node.js.
const MAX_PROCESS_LOG_LINES: usize = 20;
const MAX_BODY_CHARS: usize = 160;
/// The arrivals that are kept, to quote the message that a node was handling.
const MAX_ARRIVALS: usize = 1_000;

pub struct Failure {
    pub counterexample: Counterexample,
    /// The name of the node at which the violation occurred.
    pub node: String,
    /// The run, shrunk if possible, up to the violation.
    pub summary: RunSummary,
    pub evidence: Vec<Line>,
    /// The node's last log lines, if the violation is a program error or they have a stack trace.
    pub log: Vec<Line>,
    /// The link's fragment, or `None` if the program is a process or is too large for a link.
    pub link: Option<String>,
    /// The operations among the evidence.
    pub operations: Vec<Rc<Completion>>,
    /// A sentence on messages without a handler.
    pub unhandled: Option<String>,
}

impl Failure {
    pub fn replay(counterexample: Counterexample) -> Result<Failure, CliError> {
        let (moment, violation) = (&counterexample.moment, &counterexample.broken);
        let mut collector = Collector::new(violation);
        let run = play(moment, moment.cursor, &mut collector)?;
        let view = ViewState { playing: false, digest: Some(run.digest()), ..ViewState::default() };
        let fragment = link::write(moment, &view).fragment;
        let log_lines = if collector.is_program_error { MAX_LOG_LINES } else { 0 };
        Ok(Failure {
            node: run.world.released_name(violation.node).to_owned(),
            summary: RunSummary::new(&run, moment),
            evidence: lines(&collector.evidence, &run.world),
            log: lines(collector.logs.last(violation.node, log_lines), &run.world),
            link: link::read(&link::for_markdown(&fragment)).is_ok().then_some(fragment),
            unhandled: collector.unhandled.describe(&run.world),
            operations: collector.operations,
            counterexample,
        })
    }

    /// Explains the violation of a run of processes, which has the number `run`. Such a run cannot be shrunk.
    pub fn from_live_run(live: &LiveRun, violation: &Violation, run: u32) -> Result<Failure, CliError> {
        let mut collector = Collector::new(violation);
        live.recording.replay_around(&violation.evidence, &mut collector)?;
        let log_lines = if collector.is_program_error { MAX_PROCESS_LOG_LINES } else { 0 };
        let is_partition = |action: &SimAction| matches!(action, SimAction::Partition { .. });
        let is_outage = |action: &SimAction| matches!(action, SimAction::Kill { .. } | SimAction::Pause { .. });
        let mut faults = live.moment.acts.clone();
        faults.retain(|timed| timed.at <= violation.at && (is_partition(&timed.act) || is_outage(&timed.act)));
        // One partition can take several actions.
        faults.dedup_by(|a, b| a.at == b.at && is_partition(&a.act) && is_partition(&b.act));
        let (moment, broken) = (live.moment.clone(), violation.clone());
        Ok(Failure {
            counterexample: Counterexample { moment, broken, fewest: faults.is_empty(), faults, run },
            node: live.world.released_name(violation.node).to_owned(),
            summary: live.summary.clone(),
            evidence: lines(&collector.evidence, &live.world),
            log: lines(live.logs.last(violation.node, log_lines), &live.world),
            link: None,
            unhandled: collector.unhandled.describe(&live.world),
            operations: collector.operations,
        })
    }

    pub fn violation(&self) -> &Violation {
        &self.counterexample.broken
    }
}

fn lines<'a>(records: impl IntoIterator<Item = &'a Record>, world: &World) -> Vec<Line> {
    records.into_iter().map(|record| Line::new(record, world, MAX_BODY_CHARS)).collect()
}

struct Collector<'a> {
    violation: &'a Violation,
    evidence: Vec<Record>,
    /// The latest arrivals at the violation's node.
    arrivals: VecDeque<Record>,
    /// For each pending operation of the evidence, the first reply to its client. If the operation times out, that reply
    /// had the wrong `in_reply_to`.
    replies: BTreeMap<(String, NodeId), Option<Record>>,
    logs: LogTails,
    is_program_error: bool,
    operations: Vec<Rc<Completion>>,
    unhandled: Unhandled,
}

impl Collector<'_> {
    fn new(violation: &Violation) -> Collector<'_> {
        let (evidence, arrivals, replies, logs, operations, unhandled) = Default::default();
        Collector { violation, evidence, arrivals, replies, logs, is_program_error: false, operations, unhandled }
    }

    fn observe(&mut self, record: &Record) {
        self.logs.observe(record);
        self.unhandled.observe(record);
        if record.node == self.violation.node && matches!(record.what, RecordKind::Arrived { .. }) {
            if self.arrivals.len() == MAX_ARRIVALS {
                self.arrivals.pop_front();
            }
            self.arrivals.push_back(record.clone());
        }
        if let RecordKind::Arrived { from, message: Message::Maelstrom(message), .. } = &record.what
            && let Some(reply) = self.replies.get_mut(&(message.dest.clone(), *from))
        {
            reply.get_or_insert_with(|| record.clone());
        }
        match &record.what {
            _ if !self.violation.evidence.contains(&record.id) => {}
            // The violation's own text has the error.
            RecordKind::Fact(Event::Program(ProgramEvent::Stopped(_))) => self.is_program_error = true,
            RecordKind::Booted => {}
            // An operation is shown as its request, and its reply or timeout.
            RecordKind::Fact(Event::Workload(WorkloadEvent::Invoked(operation))) => {
                self.replies.insert((format!("c{}", operation.client), operation.node), None);
            }
            RecordKind::Fact(Event::Workload(WorkloadEvent::Completed(completion))) => {
                self.operations.push(completion.clone());
                let operation = &completion.operation;
                let reply = self.replies.remove(&(format!("c{}", operation.client), operation.node)).flatten();
                if completion.reply.is_none() {
                    self.evidence.pop_if(|timer| timer.id == record.cause);
                    self.evidence.extend(reply.into_iter().chain([record.clone()]));
                    self.evidence.sort_by_key(|record| record.id);
                }
            }
            RecordKind::Served { .. } => {
                let arrival = self.arrivals.iter().find(|arrival| arrival.id == record.cause);
                self.evidence.push(arrival.unwrap_or(record).clone());
            }
            _ => self.evidence.push(record.clone()),
        }
    }
}

impl Observer for Collector<'_> {
    fn on_step(&mut self, records: &[Record], _: &Run) -> Result<(), CliError> {
        records.iter().for_each(|record| self.observe(record));
        Ok(())
    }
}
