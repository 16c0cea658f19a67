//! Says how far a verdict reaches: where a rule is stricter than Maelstrom's, and what a pass has not tried.

use crate::scenario::NemesisFault;
use crate::sim::printable;
use crate::systems::maelstrom::{Workload, what_maelstrom_does};

use super::failure::Failure;
use super::options::WorkloadOptions;

const HARDER_RUNS: u32 = 40;
const HARDER_RATE: f64 = 30.0;
const HARDER_SECONDS: u32 = 20;

impl WorkloadOptions {
    /// Returns a sentence if Maelstrom would not report a violation.
    pub fn describe_strictness(&self, failure: &Failure) -> Option<String> {
        let reason = what_maelstrom_does(failure.violation().kind, &failure.operations, self.consistency_model()?)?;
        Some(format!("This rule is stricter than Maelstrom's: {reason}."))
    }

    /// Lists what a passing test has not tried, with the options that try it. `is_script` is false for processes.
    pub fn describe_untried(&self, runs: u32, is_script: bool) -> Option<String> {
        let has_peers = self.node_count() > 1 && self.workload != Workload::Echo;
        let (mut untried, mut options) = (Vec::new(), Vec::new());
        let mut suggest = |is_missing: bool, what: &'static str, option: String| {
            if is_missing {
                untried.push(what);
                options.push(option);
            }
        };
        suggest(self.rate < HARDER_RATE, "a high request rate", format!("--rate {HARDER_RATE}"));
        suggest(
            self.client_count() < 2 * self.node_count(),
            "concurrent requests to one node",
            "--concurrency 2n".into(),
        );
        suggest(
            has_peers && self.latency.0 == 0,
            "delayed and reordered messages",
            "--latency 30 --latency-dist uniform".into(),
        );
        suggest(
            has_peers && !self.nemesis.contains(&NemesisFault::Partition),
            "partitions",
            "--nemesis partition".into(),
        );
        suggest(
            has_peers && is_script && !self.aims(),
            "faults that are timed by the nodes' messages",
            "--aim --nemesis-interval 2".into(),
        );
        suggest(
            is_script && runs < HARDER_RUNS,
            "many seeds",
            format!("--runs {HARDER_RUNS} --time-limit {HARDER_SECONDS}"),
        );
        let crashes = match self.nemesis.contains(&NemesisFault::Kill) {
            true => "",
            false => " Crashes need --nemesis kill, and a program that uses its disk.",
        };
        (!untried.is_empty()).then(|| {
            format!(
                "Not tried: {}.{crashes}\nTo try harder:\n  {} {}",
                untried.join("; "),
                command_line(),
                options.join(" ")
            )
        })
    }
}

/// Returns this command up to the program's own arguments, quoted for a shell. A later option overrides an earlier one.
fn command_line() -> String {
    let quote = |argument: String| match argument.chars().all(|c| c.is_alphanumeric() || "-_.,/=:".contains(c)) {
        true => argument,
        false => format!("'{}'", argument.replace('\'', r"'\''")),
    };
    let arguments = std::env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned());
    let quoted: Vec<String> = arguments.map(quote).collect();
    match quoted.iter().any(|argument| argument == "--") {
        true => "add".to_owned(),
        false => printable(&format!("faultline {}", quoted.join(" ")), usize::MAX),
    }
}
