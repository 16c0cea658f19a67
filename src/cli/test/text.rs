//! The result of a test, for people.

use crate::cli::output::{CliError, Output, address, format_number};
use crate::link;
use crate::systems::maelstrom::Statistics;

use super::failure::Failure;
use super::report::TestResult;

/// A longer list is printed without its middle.
const MAX_PRINTED_LINES: usize = 24;
/// A longer link would push the explanation off the screen, so it is printed only on request.
const MAX_PRINTED_LINK_BYTES: usize = 2_000;
pub const REAL_TIME_NOTE: &str = "This run used real time: it can be replayed, but not repeated from its seed.";

impl TestResult {
    /// `app_url` is the simulator's address, and `replay_path` the page that is written.
    pub fn print(&self, app_url: Option<&str>, replay_path: Option<&str>, out: &mut Output) -> Result<(), CliError> {
        out.line(format_args!("{}\n\n{}", self.start.document.title, self.headline()))?;
        self.caveats().iter().try_for_each(|caveat| out.line(caveat))?;
        self.advice.iter().try_for_each(|advice| out.line(advice))?;
        if let Some(failure) = &self.failure {
            out.line(format_args!("\n{}", failure.explain()))?;
        }
        if let Some(statistics) = self.describe_statistics() {
            out.line(format_args!("\n{statistics}"))?;
        }
        match (&self.recording, replay_path) {
            (Some(_), Some(path)) => out.line(format_args!("\n{REAL_TIME_NOTE} Open {path} for the replay.")),
            (Some(_), None) => out.line(format_args!("\n{REAL_TIME_NOTE} -o run.html saves the replay.")),
            (None, _) => self.failure.iter().try_for_each(|failure| failure.print_link(app_url, out)),
        }
    }

    pub fn describe_statistics(&self) -> Option<String> {
        let run = self.shown_run()?;
        let statistics = run.statistics.as_ref().filter(|statistics| statistics.operations > 0)?;
        let Statistics { operations, ok, failed, unknown, server_messages, .. } = statistics;
        let extent = if self.failure.is_some() { ", up to the violation" } else { "" };
        let per_operation = format_number(statistics.messages_per_op);
        let pending = match operations - ok - failed - unknown {
            0 => String::new(),
            count => format!(", {count} pending"),
        };
        let mut lines = vec![
            format!("Statistics of seed {}{extent}", run.seed),
            format!("  operations       {operations} ({ok} ok, {failed} failed, {unknown} unknown{pending})"),
            format!("  server messages  {server_messages} ({per_operation} per operation)"),
        ];
        if let Some(latency) = statistics.stable_latency {
            let [median, p95, max] = [latency.median_us, latency.p95_us, latency.max_us].map(|micros| micros / 1_000);
            lines.push(format!("  stable latency   median {median} ms, p95 {p95} ms, max {max} ms"));
        }
        Some(lines.join("\n"))
    }
}

impl Failure {
    /// Returns the faults, the evidence and the log, as paragraphs.
    pub fn explain(&self) -> String {
        let mut paragraphs = vec![self.describe_faults()];
        let lists = [("Evidence".to_owned(), &self.evidence), (format!("Last log lines of {}", self.node), &self.log)];
        for (title, lines) in lists.iter().filter(|(_, lines)| !lines.is_empty()) {
            paragraphs.push(list(title, lines.iter().map(ToString::to_string).collect()));
        }
        paragraphs.join("\n\n")
    }

    pub fn describe_faults(&self) -> String {
        let counterexample = &self.counterexample;
        if counterexample.fewest {
            return counterexample.describe();
        }
        let faults = counterexample.faults.iter().map(|fault| format!("  {}", counterexample.describe_fault(fault)));
        list("Faults before the violation", faults.collect())
    }

    fn print_link(&self, app_url: Option<&str>, out: &mut Output) -> Result<(), CliError> {
        let Some(fragment) = &self.link else {
            let seed = self.summary.seed;
            return out
                .line(format_args!("\nThe program is too large for a link. Repeat this run with --seed {seed}."));
        };
        if app_url.is_none() && fragment.len() > MAX_PRINTED_LINK_BYTES {
            let seed = self.summary.seed;
            return out.line(format_args!(
                "\nRepeat this run with --seed {seed} --runs 1. -o run.html saves a replay, and --page URL prints a link to the simulator."
            ));
        }
        let place = if app_url.is_some() { "in a browser" } else { "after the # of the simulator's URL" };
        out.line(format_args!(
            "\nReplay it with faultline run LINK, or open it {place}. The link contains your code."
        ))?;
        out.line(address(app_url, &link::for_markdown(fragment)))
    }
}

fn list(title: &str, mut lines: Vec<String>) -> String {
    if lines.len() > MAX_PRINTED_LINES + 1 {
        let middle = MAX_PRINTED_LINES / 2..lines.len() - MAX_PRINTED_LINES / 2;
        let note = format!("  … {} more lines, which --json includes", middle.len());
        lines.splice(middle, [note]);
    }
    format!("{title}\n{}", lines.join("\n"))
}
