//! Explains a failing run: the records that prove the violation, the node's last log lines, and a link.

use std::collections::VecDeque;

use crate::cli::output::CliError;
use crate::cli::play::{Observer, play};
use crate::link::{self, ViewState};
use crate::model::program::ProgramEvent;
use crate::model::{Event, Record, RecordKind, Violation};
use crate::scenario::Run;
use crate::systems::maelstrom::protocol::WorkloadEvent;
use crate::timeline::Counterexample;

use super::logs::Line;
use super::report::RunSummary;

const MAX_LOG_LINES: usize = 10;
const MAX_BODY_CHARS: usize = 160;
/// The arrivals that are kept, to quote the message that a node was handling.
const MAX_ARRIVALS: usize = 1_000;

pub struct Failure {
    pub counterexample: Counterexample,
    /// The name of the node at which the violation occurred.
    pub node: String,
    /// The shrunk run, up to the violation.
    pub summary: RunSummary,
    pub evidence: Vec<Line>,
    /// The node's last log lines, if the violation is a program error.
    pub log: Vec<Line>,
    /// The link's fragment, or `None` if the program is too large for a link.
    pub link: Option<String>,
}

impl Failure {
    pub fn replay(counterexample: Counterexample) -> Result<Failure, CliError> {
        let (moment, violation) = (&counterexample.moment, &counterexample.broken);
        let (evidence, arrivals, log) = Default::default();
        let mut collector = Collector { violation, evidence, arrivals, log, is_program_error: false };
        let run = play(moment, moment.cursor, &mut collector)?;
        let view = ViewState { playing: false, digest: Some(run.digest()), ..ViewState::default() };
        let fragment = link::write(moment, &view).fragment;
        let line = |record: &Record| Line::new(record, &run.world, MAX_BODY_CHARS);
        Ok(Failure {
            node: run.world.released_name(violation.node).to_owned(),
            summary: RunSummary::new(&run, moment),
            evidence: collector.evidence.iter().map(line).collect(),
            log: collector.log.iter().filter(|_| collector.is_program_error).map(line).collect(),
            link: link::read(&link::for_markdown(&fragment)).is_ok().then_some(fragment),
            counterexample,
        })
    }

    pub fn violation(&self) -> &Violation {
        &self.counterexample.broken
    }
}

struct Collector<'a> {
    violation: &'a Violation,
    evidence: Vec<Record>,
    /// The latest arrivals and log lines of the violation's node.
    arrivals: VecDeque<Record>,
    log: VecDeque<Record>,
    is_program_error: bool,
}

impl Collector<'_> {
    fn observe(&mut self, record: &Record) {
        let push = |recent: &mut VecDeque<Record>, max: usize| {
            if recent.len() == max {
                recent.pop_front();
            }
            recent.push_back(record.clone());
        };
        match record.what {
            _ if record.node != self.violation.node => {}
            RecordKind::Arrived { .. } => push(&mut self.arrivals, MAX_ARRIVALS),
            RecordKind::Fact(Event::Program(ProgramEvent::Logged { .. })) => push(&mut self.log, MAX_LOG_LINES),
            _ => {}
        }
        match &record.what {
            _ if !self.violation.evidence.contains(&record.id) => {}
            // The violation's own text has the error.
            RecordKind::Fact(Event::Program(ProgramEvent::Stopped(_))) => self.is_program_error = true,
            RecordKind::Booted => {}
            // An operation is shown as its request, and its reply or timeout.
            RecordKind::Fact(Event::Workload(WorkloadEvent::Invoked(_))) => {}
            RecordKind::Fact(Event::Workload(WorkloadEvent::Completed(completion))) => {
                if completion.reply.is_none() {
                    self.evidence.pop_if(|timer| timer.id == record.cause);
                    self.evidence.push(record.clone());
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
