//! Formats the records of a program's run, and prints its logs and messages on request.

use std::io::{self, BufWriter, StderrLock, Write};

use serde::Serialize;

use crate::cli::output::CliError;
use crate::cli::play::{Observer, play};
use crate::model::program::{ProgramEvent, printable};
use crate::model::{Event, Message, Record, RecordKind, World};
use crate::scenario::Run;
use crate::sim::{Micros, Time, format_time};
use crate::systems::maelstrom::protocol::WorkloadEvent;
use crate::timeline::{FaultSearch, Moment};
use crate::trace::describe_record;

use super::report::TestResult;

const MAX_LOGGED_BODY_CHARS: usize = 10_000;

/// A record as one line of printable text.
#[derive(Serialize)]
pub struct Line {
    #[serde(serialize_with = "serialize_time")]
    at: Time,
    text: String,
}

fn serialize_time<S: serde::Serializer>(at: &Time, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&Micros(at.0))
}

impl Line {
    pub fn new(record: &Record, world: &World, max_body_chars: usize) -> Line {
        let node = world.name(record.node);
        let body = |body: &str| printable(body, max_body_chars);
        let text = match &record.what {
            RecordKind::Sent { message: Message::Maelstrom(message), .. } => {
                format!("{} sends to {}: {}", message.src, message.dest, body(&message.body))
            }
            RecordKind::Arrived { message: Message::Maelstrom(message), .. } => {
                format!("{} receives from {}: {}", message.dest, message.src, body(&message.body))
            }
            RecordKind::Lost { message: Message::Maelstrom(message), why, .. } => {
                format!(
                    "lost from {} to {} ({}): {}",
                    message.src,
                    message.dest,
                    why.sentence(&message.dest),
                    body(&message.body)
                )
            }
            RecordKind::Fact(Event::Program(ProgramEvent::Logged { text, .. })) => format!("{node}: {text}"),
            RecordKind::Fact(Event::Workload(event @ WorkloadEvent::Completed(_))) => {
                world.expand_names(&event.sentence())
            }
            _ => describe_record(record, world),
        };
        Line { at: record.at, text: printable(&text, text.len()) }
    }
}

impl std::fmt::Display for Line {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:>8} s  {}", format_time(self.at), self.text)
    }
}

#[derive(clap::Args)]
#[command(next_help_heading = "Logs of the failing run, or else the first, on standard error")]
pub struct LogOptions {
    /// Print the nodes' standard error
    #[arg(long = "log-stderr")]
    stderr: bool,
    /// Print each message when it is sent
    #[arg(long = "log-net-send")]
    sent: bool,
    /// Print each message when it is received or lost
    #[arg(long = "log-net-recv")]
    received: bool,
}

impl LogOptions {
    pub fn includes(&self, record: &Record) -> bool {
        match record.what {
            RecordKind::Fact(Event::Program(ProgramEvent::Logged { .. })) => self.stderr,
            RecordKind::Sent { .. } => self.sent,
            RecordKind::Arrived { .. } | RecordKind::Lost { .. } => self.received,
            _ => false,
        }
    }

    /// Replays one run and prints its logs, so that no run has to keep any.
    pub fn print(&self, result: &TestResult) -> Result<(), CliError> {
        let moment = match (&result.failure, result.runs.first()) {
            _ if !(self.stderr || self.sent || self.received) => return Ok(()),
            (Some(failure), _) => failure.counterexample.moment.clone(),
            (None, Some(run)) => {
                FaultSearch::over_seeds(&Moment { seed: run.seed, ..result.start.clone() }, 1)?.current_run()
            }
            (None, None) => return Ok(()),
        };
        play(&moment, moment.cursor, &mut Printer { options: self, stderr: BufWriter::new(io::stderr().lock()) })
            .map(drop)
    }
}

struct Printer<'a> {
    options: &'a LogOptions,
    stderr: BufWriter<StderrLock<'static>>,
}

impl Observer for Printer<'_> {
    fn on_step(&mut self, records: &[Record], run: &Run) -> Result<(), CliError> {
        for record in records.iter().filter(|record| self.options.includes(record)) {
            // A closed pipe must not change the exit status.
            let _ = writeln!(self.stderr, "{}", Line::new(record, &run.world, MAX_LOGGED_BODY_CHARS));
        }
        Ok(())
    }
}
