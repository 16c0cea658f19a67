//! The result of a test, as text, as JSON and as an exit status.

use serde_json::{Value as Json, json};

use crate::cli::Exit;
use crate::cli::output::{CliError, Output, format_number, to_json};
use crate::cli::search::counterexample_as_json;
use crate::link;
use crate::model::Violation;
use crate::scenario::{Run, SimAction};
use crate::sim::{DropReason, format_time};
use crate::systems::maelstrom::{Statistics, statistics};
use crate::timeline::Moment;

use super::failure::Failure;

/// A longer proof is printed without its middle.
const MAX_PRINTED_LINES: usize = 24;

/// What remains of a finished run.
#[derive(Default)]
pub struct RunSummary {
    pub seed: u64,
    /// Why a property could not be checked.
    pub inconclusive: Option<String>,
    pub is_halted: bool,
    /// Whether a partition dropped a message, or a node was killed or paused.
    pub has_effective_fault: bool,
    pub statistics: Option<Statistics>,
}

impl RunSummary {
    /// Summarizes a concluded run of `moment`.
    pub fn new(run: &Run, moment: &Moment) -> RunSummary {
        let is_outage = |action: &SimAction| matches!(action, SimAction::Kill { .. } | SimAction::Pause { .. });
        RunSummary {
            seed: moment.seed,
            inconclusive: run.why_inconclusive(),
            is_halted: run.world.halted().is_some(),
            has_effective_fault: run.metrics.total(DropReason::Cut.label()).is_some_and(|dropped| dropped.count > 0)
                || moment.acts.iter().any(|timed| is_outage(&timed.act)),
            statistics: statistics(&run.world),
        }
    }
}

pub struct TestResult {
    /// The scenario and the first seed.
    pub start: Moment,
    /// `I/N`.
    pub shard: String,
    /// The runs without a violation that precede the failure, if there is one.
    pub runs: Vec<RunSummary>,
    pub failure: Option<Failure>,
}

impl TestResult {
    pub fn exit(&self) -> Exit {
        if self.failure.is_some() || self.runs.iter().any(|run| run.is_halted) {
            Exit::Violated
        } else if self.runs.is_empty() || self.inconclusive_runs().next().is_some() {
            Exit::Inconclusive
        } else {
            Exit::Success
        }
    }

    pub fn verdict(&self) -> &'static str {
        match self.exit() {
            Exit::Success => "holds",
            Exit::Inconclusive => "inconclusive",
            Exit::Violated if self.failure.is_some() => "violated",
            Exit::Violated => "halted",
        }
    }

    /// Returns the verdict with its reason.
    pub fn headline(&self) -> String {
        if let Some(failure) = &self.failure {
            let Violation { check, at, told: message, .. } = failure.violation();
            let (run, seed) = (failure.counterexample.run, failure.summary.seed);
            return format!("FAILED: run {run} (seed {seed}) violates {check} at {} s.\n{message}", format_time(*at));
        }
        let runs = if self.runs.len() == 1 { "1 run".to_owned() } else { format!("{} runs", self.runs.len()) };
        match self.reason() {
            Some(reason) => format!("{}: no violation was found in {runs}.\n{reason}", self.verdict().to_uppercase()),
            None => {
                format!("PASSED: every property held in {runs} ({}).", self.start.document.check_names().join(", "))
            }
        }
    }

    fn inconclusive_runs(&self) -> impl Iterator<Item = &RunSummary> {
        self.runs.iter().filter(|run| run.inconclusive.is_some())
    }

    /// Explains a verdict that is neither a pass nor a violation.
    fn reason(&self) -> Option<String> {
        if self.failure.is_some() {
            return None;
        }
        if self.runs.is_empty() {
            return Some(format!("Shard {} has no runs. Increase --runs.", self.shard));
        }
        let run = self.inconclusive_runs().min_by_key(|run| !run.is_halted)?;
        Some(format!("Seed {}, {}", run.seed, run.inconclusive.as_ref()?))
    }

    /// Returns the number of runs in which faults were requested, but none took effect.
    fn unaffected_runs(&self) -> usize {
        let has_faults = self.start.document.nemesis.as_ref().is_some_and(|nemesis| !nemesis.faults.is_empty());
        self.runs.iter().filter(|run| has_faults && !run.has_effective_fault).count()
    }

    /// Returns the run whose statistics are reported.
    fn shown_run(&self) -> Option<&RunSummary> {
        self.failure.as_ref().map(|failure| &failure.summary).or(self.runs.first())
    }

    pub fn print(&self, page: Option<&str>, out: &mut Output) -> Result<(), CliError> {
        out.line(format_args!("{}\n\n{}", self.start.document.title, self.headline()))?;
        match (&self.failure, self.unaffected_runs()) {
            (Some(failure), _) => print_failure(failure, out)?,
            (None, 0) => {}
            (None, count) => {
                let runs = if self.runs.len() == 1 { "this run".to_owned() } else { format!("{count} of these runs") };
                out.line(format_args!(
                    "No fault took effect in {runs}: no message was dropped and no node was stopped."
                ))?;
            }
        }
        if let Some(RunSummary { seed, statistics: Some(statistics @ Statistics { operations: 1.., .. }), .. }) =
            self.shown_run()
        {
            let extent = if self.failure.is_some() { ", up to the violation" } else { "" };
            out.line(format_args!("\nStatistics of seed {seed}{extent}"))?;
            print_statistics(statistics, out)?;
        }
        let Some(failure) = &self.failure else { return Ok(()) };
        match &failure.link {
            Some(fragment) => {
                let place = if page.is_some() { "in a browser" } else { "after the # of the simulator's URL" };
                out.line(format_args!(
                    "\nReplay it with faultline run LINK, or open it {place}. The link contains your code."
                ))?;
                out.line(address(page, &link::for_markdown(fragment)))
            }
            None => out.line(format_args!(
                "\nThe program is too large for a link. Repeat this run with --seed {}.",
                failure.summary.seed
            )),
        }
    }

    pub fn to_json(&self, page: Option<&str>) -> Json {
        let document = &self.start.document;
        let files: Vec<&String> = document.code.iter().flat_map(|code| code.files.keys()).collect();
        json!({
            "name": document.name,
            "seed": self.start.seed.to_string(),
            "until": to_json(&document.length),
            "shard": self.shard,
            "files": files,
            "properties": document.check_names(),
            "runs": self.runs.len() + usize::from(self.failure.is_some()),
            "inconclusive": self.inconclusive_runs().count(),
            "unaffected": self.unaffected_runs(),
            "verdict": self.verdict(),
            "reason": self.reason(),
            "statistics": self.shown_run().map(|run| &run.statistics),
            "violation": self.failure.as_ref().map(|failure| failure_as_json(failure, page)),
        })
    }
}

fn print_failure(failure: &Failure, out: &mut Output) -> Result<(), CliError> {
    out.line(format_args!("\n{}", failure.counterexample.describe()))?;
    let sections =
        [("Evidence".to_owned(), &failure.evidence), (format!("Last log lines of {}", failure.node), &failure.log)];
    for (title, lines) in sections.iter().filter(|(_, lines)| !lines.is_empty()) {
        let mut lines: Vec<String> = lines.iter().map(ToString::to_string).collect();
        if lines.len() > MAX_PRINTED_LINES + 1 {
            let middle = MAX_PRINTED_LINES / 2..lines.len() - MAX_PRINTED_LINES / 2;
            let note = format!("  … {} more lines, which --json includes", middle.len());
            lines.splice(middle, [note]);
        }
        out.line(format_args!("\n{title}\n{}", lines.join("\n")))?;
    }
    Ok(())
}

fn print_statistics(statistics: &Statistics, out: &mut Output) -> Result<(), CliError> {
    let Statistics { operations, ok, failed, unknown, server_messages, .. } = statistics;
    let per_operation = format_number(statistics.messages_per_op);
    out.line(format_args!("  operations       {operations} ({ok} ok, {failed} failed, {unknown} unknown)"))?;
    out.line(format_args!("  server messages  {server_messages} ({per_operation} per operation)"))?;
    let Some(latency) = statistics.stable_latency else { return Ok(()) };
    let [median, p95, max] = [latency.median_us, latency.p95_us, latency.max_us].map(|micros| micros / 1_000);
    out.line(format_args!("  stable latency   median {median} ms, p95 {p95} ms, max {max} ms"))
}

fn failure_as_json(failure: &Failure, page: Option<&str>) -> Json {
    let mut json = counterexample_as_json(&failure.counterexample);
    json["node"] = json!(failure.node);
    json["evidence"] = json!(failure.evidence);
    json["log"] = json!(failure.log);
    json["link"] = json!(failure.link.as_ref().map(|fragment| address(page, fragment)));
    json
}

fn address(page: Option<&str>, fragment: &str) -> String {
    page.map_or_else(|| fragment.to_owned(), |page| link::address(page, fragment))
}
