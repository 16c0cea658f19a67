//! Turns recordings of other systems into scenarios, with one `recorded` component per process. They can then be
//! viewed, rewound and shared like any run. `docs/import.md` describes the formats.
//!
//! A document has a size limit, so it may hold only part of a recording. A history is therefore checked in full while
//! it is read, and the document stores the verdict.

mod edn;
mod history;
mod replay;
mod shiviz;

use std::rc::Rc;

use crate::check::linear::Model;
use crate::model::Violation;
use crate::sim::{Time, Value};
use crate::systems::recorded::process::{Script, ScriptEvent};

use super::{Document, Problem, ProblemKind, Run, Tree};

pub(crate) use history::Syntax;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use history::{CheckOutcome, History};
pub(super) use shiviz::{has_clocks, is_shiviz_line};

/// The number of warnings listed for one recording. The rest are counted.
const MAX_WARNINGS: usize = 10;

/// A parsed recording.
#[derive(Debug)]
pub struct Recording {
    /// The scenario that replays it.
    pub document: Document,
    /// The violation of linearizability in a history.
    pub broken: Option<Violation>,
    /// The parts of the file that were omitted or could not be parsed.
    pub warnings: Vec<Problem>,
    /// Whether it is a history, to which a model and an initial value apply.
    pub is_history: bool,
}

/// Options for reading a recording.
#[derive(Clone, Debug, PartialEq)]
pub struct RecordingOptions {
    /// The model that a history is checked against. By default it is inferred from the operations.
    pub model: Option<Model>,
    /// The state before the first operation of a history.
    pub initial: Option<Tree>,
    /// Which execution of a ShiViz log to show, from 1.
    pub execution: usize,
    /// The number of search steps after which the check of a history is inconclusive.
    pub max_steps: u64,
}

impl Default for RecordingOptions {
    fn default() -> RecordingOptions {
        // A step takes tens to hundreds of nanoseconds, and the page waits for the result.
        RecordingOptions { model: None, initial: None, execution: 1, max_steps: 1 << 25 }
    }
}

impl RecordingOptions {
    /// Parses an initial value, written as JSON or EDN.
    ///
    /// # Errors
    /// Returns a message if the text is not exactly one value.
    pub fn parse_initial(text: &str) -> Result<Tree, String> {
        let mut edn = edn::EdnParser::new(text);
        let from_edn = edn.next().ok().flatten().filter(|_| edn.rest().trim().is_empty());
        let value = Tree::from_json(text).ok().or(from_edn);
        value.ok_or_else(|| tr!("expected one value, such as 0, null, \"a\" or [1, 2], found {text}"))
    }
}

pub(super) fn read_history(text: &str, syntax: Syntax, options: &RecordingOptions) -> Result<Recording, Vec<Problem>> {
    let history = history::History::parse(text, syntax).map_err(|problem| vec![problem])?;
    let result = history.check(options.model, options.initial.as_ref(), &mut |steps| steps < options.max_steps);
    build_recording(history.replay(&result.map_err(|problem| vec![problem])?))
}

pub(super) fn read_shiviz_log(text: &str, options: &RecordingOptions) -> Result<Recording, Vec<Problem>> {
    build_recording(shiviz::read(text, options.execution).map_err(|problem| vec![problem])?)
}

fn build_recording(mut replay: replay::Replay) -> Result<Recording, Vec<Problem>> {
    let unlisted = replay.warnings.len().saturating_sub(MAX_WARNINGS);
    replay.warnings.truncate(MAX_WARNINGS);
    replay.warnings.extend(
        (unlisted > 0)
            .then(|| Problem::of(ProblemKind::Truncated, "", tr!("and {}", pluralize(unlisted, "more warning")))),
    );
    let document = replay.document()?;
    let is_history = !document.checks.is_empty();
    let mut run = Run::new(Rc::new(document.clone()), document.seed).map_err(|problem| vec![problem])?;
    if is_history {
        run.run_until(Time(document.length.0), &mut ());
    }
    Ok(Recording { broken: run.violations().first().cloned(), warnings: replay.warnings, is_history, document })
}

impl Document {
    /// Returns the time of a recording's last event, or `None` for any other scenario.
    pub fn recorded_until(&self) -> Option<Time> {
        let end_of = |(at, step): &(Time, ScriptEvent)| match step {
            ScriptEvent::Note(_) => *at,
            ScriptEvent::Tell { takes: delay, .. } | ScriptEvent::Call { took: delay, .. } => *at + *delay,
        };
        let scripts = self.groups.iter().filter_map(|group| match group.config.get("script") {
            Some(Value::Text(script)) => Script::parse(script).ok(),
            _ => None,
        });
        scripts.filter_map(|script| script.events().iter().map(end_of).max()).max().filter(|_| self.is_recording())
    }
}

/// Formats a number with its noun, such as `1 event` or `2 processes`.
fn pluralize(number: usize, noun: &str) -> String {
    let plural = if noun.ends_with('s') { "es" } else { "s" };
    tr!("{number} {noun}{}", if number == 1 { "" } else { plural })
}

fn problem_at_line(kind: ProblemKind, line: u32, message: impl AsRef<str>) -> Problem {
    Problem::of(kind, tr!("line {line}"), message)
}

/// Finds the line numbers of ascending offsets in linear time.
struct LineCounter<'a> {
    text: &'a str,
    offset: usize,
    line: u32,
}

impl<'a> LineCounter<'a> {
    fn new(text: &'a str) -> LineCounter<'a> {
        LineCounter { text, offset: 0, line: 1 }
    }

    /// Returns the line on which `rest`, a suffix of the text, starts.
    fn line_of(&mut self, rest: &str) -> u32 {
        let offset = (self.text.len() - rest.len()).max(self.offset);
        self.line += self.text.as_bytes()[self.offset..offset].iter().filter(|byte| **byte == b'\n').count() as u32;
        self.offset = offset;
        self.line
    }
}

#[cfg(test)]
mod tests;
