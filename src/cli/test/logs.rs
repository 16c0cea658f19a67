//! Formats the records of a program's run, and prints its logs and messages on request.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, BufWriter, StderrLock, Write};

use serde::Serialize;

use crate::cli::output::CliError;
use crate::cli::play::Observer;
use crate::model::program::ProgramEvent;
use crate::model::{Event, Message, Record, RecordKind, World};
use crate::scenario::Run;
use crate::sim::{Micros, NodeId, RecordId, Time, format_time, printable};
use crate::systems::maelstrom::protocol::WorkloadEvent;
use crate::trace::describe_record;

use super::report::TestResult;

const MAX_LOGGED_BODY_CHARS: usize = 10_000;
/// The lines that are kept of each node. Go prints the stack of every goroutine after the cause of a crash.
const TAIL_LINES: usize = 500;
/// How the stack traces of Go, Python, Rust and the JVM begin.
const TRACE_PREFIXES: [&str; 5] = ["panic: ", "fatal error: ", "Traceback (", "thread '", "Exception in thread"];

pub fn logged_text(record: &Record) -> Option<&str> {
    if let RecordKind::Fact(Event::Program(ProgramEvent::Logged { text, .. })) = &record.what {
        Some(text)
    } else {
        None
    }
}

/// The latest log lines of each node.
#[derive(Default)]
pub struct LogTails(BTreeMap<NodeId, VecDeque<Record>>);

impl LogTails {
    /// Keeps a record if it is a log line, and returns the line that it displaces.
    pub fn observe(&mut self, record: &Record) -> Option<Record> {
        logged_text(record)?;
        let tail = self.0.entry(record.node).or_default();
        tail.push_back(record.clone());
        if tail.len() > TAIL_LINES { tail.pop_front() } else { None }
    }

    pub fn of(&self, node: NodeId) -> impl DoubleEndedIterator<Item = &Record> {
        self.0.get(&node).into_iter().flatten()
    }

    /// Returns a node's last `count` lines, or more if its last stack trace starts before them.
    pub fn last(&self, node: NodeId, count: usize) -> impl Iterator<Item = &Record> {
        let starts_trace = |text: &str| TRACE_PREFIXES.iter().any(|prefix| text.starts_with(prefix));
        let trace_len = self.of(node).rev().filter_map(logged_text).position(starts_trace).map_or(0, |index| index + 1);
        self.of(node).skip(self.of(node).count().saturating_sub(count.max(trace_len)))
    }
}

/// A record as one line of printable text.
#[derive(Serialize)]
pub struct Line {
    #[serde(serialize_with = "serialize_time")]
    pub at: Time,
    pub text: String,
    #[serde(skip)]
    pub record: RecordId,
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
        Line { at: record.at, text: printable(&text, text.len()), record: record.id }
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
        if !(self.stderr || self.sent || self.received) {
            return Ok(());
        }
        result.replay(&mut Printer { options: self, stderr: BufWriter::new(io::stderr().lock()) })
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
