//! A command's output and its error messages. Neither lets control characters through to a terminal.

use std::borrow::Cow;
use std::io::{self, BufWriter, StdoutLock, Write};

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

use crate::model::Unit;
use crate::scenario::schema::Schema;
use crate::scenario::{Problem, is_invisible};
use crate::sim::Micros;

use super::destination::Destination;

/// The reason why a command stopped early.
#[derive(Debug)]
pub enum CliError {
    /// An error, with its messages for the user.
    Messages(Vec<String>),
    /// The reader closed the output pipe.
    BrokenPipe,
    /// The command received a signal, and exits with this status.
    Interrupted(u8),
}

impl CliError {
    /// Creates an error with one message.
    pub fn new(message: impl Into<String>) -> CliError {
        CliError::Messages(vec![message.into()])
    }
}

impl From<io::Error> for CliError {
    fn from(error: io::Error) -> CliError {
        match error.kind() {
            io::ErrorKind::BrokenPipe => CliError::BrokenPipe,
            _ => CliError::new(format!("the output cannot be written: {error}")),
        }
    }
}

impl From<Problem> for CliError {
    fn from(problem: Problem) -> CliError {
        CliError::new(problem.to_string())
    }
}

/// A command's output, buffered because a trace can have 100,000 lines.
pub enum Output {
    Stdout(BufWriter<StdoutLock<'static>>),
    File(BufWriter<Destination>),
}

impl Output {
    /// Opens a file, or standard output for `None` and `-`.
    pub fn new(path: Option<&str>) -> Result<Output, CliError> {
        const BUFFER_SIZE: usize = 1 << 16;
        Ok(match path {
            None | Some("-") => Output::Stdout(BufWriter::with_capacity(BUFFER_SIZE, io::stdout().lock())),
            Some(path) => Output::File(BufWriter::with_capacity(BUFFER_SIZE, Destination::create(path)?)),
        })
    }

    pub fn line(&mut self, line: impl std::fmt::Display) -> Result<(), CliError> {
        self.text(&format!("{line}\n"))
    }

    /// Writes text, with invisible characters replaced.
    pub fn text(&mut self, text: &str) -> Result<(), CliError> {
        self.bytes(replace_hidden(text, |_| "\u{fffd}".to_owned()).as_bytes())
    }

    /// Writes indented JSON, with invisible characters escaped.
    pub fn json(&mut self, value: &serde_json::Value) -> Result<(), CliError> {
        let escape = |c: char| c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect();
        self.bytes(replace_hidden(&format!("{value:#}\n"), escape).as_bytes())
    }

    /// Writes bytes as they are.
    pub fn bytes(&mut self, bytes: &[u8]) -> Result<(), CliError> {
        Ok(self.writer().write_all(bytes)?)
    }

    pub fn flush(&mut self) -> Result<(), CliError> {
        Ok(self.writer().flush()?)
    }

    /// Flushes the output and puts a file in place. Without this call, the file keeps its old content.
    pub fn finish(mut self) -> Result<(), CliError> {
        self.flush()?;
        match self {
            Output::Stdout(_) => Ok(()),
            Output::File(buffered) => buffered.into_parts().0.commit(),
        }
    }

    fn writer(&mut self) -> &mut dyn Write {
        match self {
            Output::Stdout(writer) => writer,
            Output::File(writer) => writer,
        }
    }
}

/// Replaces the characters that a terminal would obey or hide. Tabs and line endings, including CSV's `\r\n`, stay.
fn replace_hidden(text: &str, replacement: impl Fn(char) -> String) -> Cow<'_, str> {
    let is_unsafe =
        |(index, c): (usize, char)| is_invisible(c) && !matches!(c, '\n' | '\t') && !text[index..].starts_with("\r\n");
    if !text.char_indices().any(is_unsafe) {
        return text.into();
    }
    text.char_indices().map(|(index, c)| if is_unsafe((index, c)) { replacement(c) } else { c.to_string() }).collect()
}

/// Converts errors or warnings to a JSON list.
pub fn problems_as_json(problems: &[Problem]) -> serde_json::Value {
    let as_json =
        |Problem { kind, at, told }: &Problem| serde_json::json!({ "kind": kind.name(), "at": at, "message": told });
    problems.iter().map(as_json).collect()
}

/// Prints errors or warnings on stderr. Write errors are ignored, since the exit status still reports a failure.
pub fn print_errors<'a>(lines: impl IntoIterator<Item = &'a String>) {
    let mut stderr = io::stderr().lock();
    for line in lines {
        // A message may quote untrusted input or a file name, so control characters must not reach the terminal.
        let sanitized: String = line.chars().map(|c| if is_invisible(c) { '\u{fffd}' } else { c }).collect();
        let _ = writeln!(stderr, "faultline: {sanitized}");
    }
}

/// Returns a progress bar on stderr. It is drawn only on a terminal and is erased when dropped.
pub fn progress_bar(total: u64) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:40} {pos} of {len}").expect("the template is valid");
    ProgressBar::new(total).with_style(style).with_finish(ProgressFinish::AndClear)
}

/// Converts a value to JSON in the form that documents and links use.
pub fn to_json(value: &dyn Schema) -> serde_json::Value {
    serde_json::json!(value.to_tree())
}

/// Returns a link's full URL if the simulator's is known, and else its fragment.
pub fn address(page: Option<&str>, fragment: &str) -> String {
    page.map_or_else(|| fragment.to_owned(), |page| crate::link::address(page, fragment))
}

/// Formats rows as columns two spaces apart. The first column is left-aligned, and the others are right-aligned.
pub fn format_table(rows: &[Vec<String>]) -> String {
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let char_count = |text: &str| text.chars().count();
    let widths: Vec<usize> = (0..columns)
        .map(|c| rows.iter().filter_map(|row| row.get(c)).map(|text| char_count(text)).max().unwrap_or(0))
        .collect();
    let mut out = String::new();
    for row in rows {
        let mut line = String::from(" ");
        for (c, text) in row.iter().enumerate() {
            let pad = " ".repeat(widths[c] - char_count(text));
            let cell = if c == 0 { format!(" {text}{pad}") } else { format!("  {pad}{text}") };
            line.push_str(&cell);
        }
        out.push_str(line.trim_end());
        out.push('\n');
    }
    out
}

/// Formats a duration in µs, or in ms or s with two decimal places.
pub fn format_duration(duration: Micros) -> String {
    let us = duration.0;
    match us {
        0..1_000 => format!("{us} µs"),
        1_000..1_000_000 => format!("{}.{:02} ms", us / 1_000, us % 1_000 / 10),
        _ => format!("{}.{:02} s", us / 1_000_000, us % 1_000_000 / 10_000),
    }
}

/// Formats a metric's value with its unit. A name without a declared unit is a duration that `--from` derives.
pub fn format_quantity(value: f64, unit: Option<Unit>) -> String {
    match unit {
        None | Some(Unit::Duration) => format_duration(Micros::from_f64(value)),
        Some(Unit::Count) => format_number(value),
        Some(Unit::Amount(unit)) => format!("{} {unit}", format_number(value)),
    }
}

/// Formats a number as an integer, or with about three significant digits.
pub fn format_number(value: f64) -> String {
    match value {
        value if value >= 100.0 || value == value.trunc() => format!("{value:.0}"),
        value if value >= 10.0 => format!("{value:.1}"),
        value => format!("{value:.2}"),
    }
}
