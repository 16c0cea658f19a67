//! Says how far a verdict reaches: where a rule is stricter than Maelstrom's, and what a pass has not tried.

use crate::model::Violation;
use crate::scenario::NemesisFault;
use crate::sim::printable;
use crate::systems::maelstrom::{ConsistencyModel, Workload};

use super::options::WorkloadOptions;

const HARDER_RUNS: u32 = 40;
const HARDER_RATE: f64 = 30.0;
const HARDER_SECONDS: u32 = 20;

/// The violations that Maelstrom does not report, by their kind and a part of their text, with what it does instead.
const STRICTER: [(&str, &str, &str); 9] = [
    ("missing-in-reply-to", "", "its clients ignore a message that is not a reply"),
    ("uncommitted-offset", "", "it does not check the listed offsets"),
    ("lost-commit", "", "it does not check the listed offsets"),
    ("invisible-write", "", "its weak models allow a store that does not replicate"),
    ("write-cycle", "a dirty write", "it cannot see the order of writes to a register"),
    ("phantom-value", " read 0 from", "it may accept 0 for a missing key"),
    ("failed-operation-visible", "", "it may not notice such a value"),
    ("final-read-unanswered", "", "it may judge by the other nodes' reads"),
    ("not-linearizable", "was refused", "it treats errors 20 and 22 as failures, and does not check them"),
];

impl WorkloadOptions {
    /// Returns a sentence if Maelstrom would not report a violation.
    pub fn describe_strictness(&self, violation: &Violation) -> Option<String> {
        let (kind, text) = (violation.kind.name(), &*violation.told);
        let is_weak = self
            .consistency_model()
            .is_some_and(|model| model.strength() <= ConsistencyModel::ReadCommitted.strength());
        let listed = STRICTER.iter().find(|(other, part, _)| *other == kind && text.contains(part));
        let reason = match listed {
            Some((.., reason)) => reason,
            None if kind == "internal-inconsistency" && is_weak => {
                "at this level, a transaction need not see its own writes"
            }
            None => return None,
        };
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
