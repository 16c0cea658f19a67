//! `faultline swarm`: runs many seeds of a scenario under random faults. Properties must hold for every seed, and each
//! injected bug must be caught by its intended check. `docs/reports/protocols.md` has the results.

pub mod suite;

use std::sync::atomic::{AtomicU64, Ordering};

use crate::link::{self, ViewState};
use crate::model::{Verdict, Violation};
use crate::scenario::{CheckRule, Run};
use crate::sim::{Time, format_time};
use crate::timeline::{Cursor, Moment};

use super::output::{CliError, Output, format_table};
use super::suites::SuiteArgs;
use super::{Exit, pool};

use suite::{Case, Suite};

/// The maximum number of failing seeds that are reported per case.
const MAX_REPORTED: usize = 3;

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    suites: SuiteArgs,
    /// Print Markdown tables
    #[arg(long)]
    markdown: bool,
}

/// The result of one run.
enum RunResult {
    /// No property was violated.
    Passed { steps: u64 },
    /// The run stopped at this violation.
    Violated { steps: u64, violation: FoundViolation },
    /// The run halted at a limit.
    Halted(String),
    /// A check was inconclusive, which does not count as a pass.
    Inconclusive(String),
    /// The run was skipped because an earlier seed had already found the expected violation.
    Skipped,
}

/// A violation, in a form that can be sent between threads.
struct FoundViolation {
    /// Whether this is the expected violation.
    expected: bool,
    at: Time,
    message: String,
}

/// The result of a case.
struct Outcome {
    /// The number of runs. `steps` is their total number of steps.
    runs: u64,
    steps: u64,
    /// The first failing seeds, each with a description. `failure_count` counts all of them.
    failures: Vec<(u64, String)>,
    failure_count: usize,
    /// The first seed that found the expected violation, with a description.
    detection: Option<(u64, String)>,
}

impl Outcome {
    fn is_pass(&self, case: &Case) -> bool {
        self.failure_count == 0 && (case.expected_violation.is_none() || self.detection.is_some())
    }
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let suites = args.suites.load(suite::read)?;
    let mut passed = true;
    for suite in &suites {
        let run = |case: &Case| {
            // A case with an injected bug stops at the first seed that exposes it, so it can afford more seeds.
            let default = if case.expected_violation.is_some() { suite.seeds.saturating_mul(10) } else { suite.seeds };
            run_case(case, args.suites.from, args.suites.seeds(default) * case.variant_count())
        };
        let outcomes: Vec<Outcome> = suite.cases.iter().map(run).collect::<Result<_, _>>()?;
        passed &= suite.cases.iter().zip(&outcomes).all(|(case, outcome)| outcome.is_pass(case));
        print_results(suite, &outcomes, args.markdown, out)?;
        out.flush()?;
    }
    Ok(if passed { Exit::Success } else { Exit::Violated })
}

/// Runs a case. If a violation is expected, the seeds after the first one that finds it are skipped. Which seed is
/// first does not depend on thread scheduling.
fn run_case(case: &Case, first_seed: u64, seeds: u32) -> Result<Outcome, CliError> {
    let first = AtomicU64::new(u64::MAX);
    let runs = pool::map_parallel(seeds as usize, |job| {
        let seed = first_seed.wrapping_add(job as u64);
        if first.load(Ordering::Relaxed) < job as u64 {
            return Ok(RunResult::Skipped);
        }
        let result = run_one(case, seed);
        if matches!(&result, Ok(RunResult::Violated { violation: found, .. }) if found.expected) {
            first.fetch_min(job as u64, Ordering::Relaxed);
        }
        result
    });
    let first = first.into_inner();
    let mut outcome = Outcome { runs: 0, steps: 0, failures: Vec::new(), failure_count: 0, detection: None };
    for (job, result) in runs.into_iter().enumerate().take_while(|(job, _)| *job as u64 <= first) {
        let seed = first_seed.wrapping_add(job as u64);
        let to_error = |message: String| CliError::new(format!("{}, seed {seed}: {message}", case.name));
        let (steps, failure) = match result.map_err(to_error)? {
            RunResult::Skipped => continue,
            RunResult::Passed { steps } => (steps, None),
            RunResult::Halted(reason) => (0, Some(format!("the run halted: {reason}"))),
            RunResult::Inconclusive(message) => (0, Some(message)),
            RunResult::Violated { steps, violation: found } if found.expected => {
                outcome.detection = Some((seed, found.message));
                (steps, None)
            }
            RunResult::Violated { steps, violation: found } => {
                (steps, Some(format!("{}\n    {}", found.message, link_to(case, seed, found.at))))
            }
        };
        outcome.runs += 1;
        outcome.steps += steps;
        if let Some(failure) = failure {
            outcome.failure_count += 1;
            if outcome.failures.len() < MAX_REPORTED {
                outcome.failures.push((seed, failure));
            }
        }
    }
    Ok(outcome)
}

/// Matches `breaks` with the check's name or the violation's kind. Released suites may quote the message instead.
fn matches_expected(violation: &Violation, expected_violation: &str) -> bool {
    [&*violation.check, violation.kind.name()].contains(&expected_violation)
        || violation.told.contains(expected_violation)
}

/// Runs one seed up to the expected violation or, if none is expected, up to any violation.
fn run_one(case: &Case, seed: u64) -> Result<RunResult, String> {
    let Moment { document, seed, cursor, .. } = case.moment(seed)?;
    let mut run = Run::new(document, seed).map_err(|problem| problem.to_string())?;
    let (mut checked_count, mut is_running) = (0, true);
    while is_running {
        is_running = run.next_at().is_some_and(|at| at <= cursor.at) && run.step(&mut ());
        if !is_running {
            run.conclude();
        }
        if run.violations().len() == checked_count {
            continue;
        }
        // An injected bug may also violate other properties, which is ignored.
        let ends_run = |violation: &&Violation| {
            case.expected_violation
                .as_ref()
                .is_none_or(|expected_violation| matches_expected(violation, expected_violation))
        };
        if let Some(violation) = run.violations()[checked_count..].iter().find(ends_run) {
            let message = format!("{}: {} ({} s)", violation.check, violation.told, format_time(violation.at));
            let found = FoundViolation { expected: case.expected_violation.is_some(), at: violation.at, message };
            return Ok(RunResult::Violated { steps: run.steps(), violation: found });
        }
        checked_count = run.violations().len();
    }
    let undecided = |(rule, verdict): (&CheckRule, Verdict)| {
        let reason = verdict.reason().filter(|_| case.expected_violation.is_none() && !verdict.is_pending())?;
        Some(format!("{} is {}. {reason}", rule.name(), verdict.label()))
    };
    let skipped = run.skipped().iter().find(|skipped| skipped.invalid).map(ToString::to_string);
    match (run.world.halted(), run.verdicts().find_map(undecided).or(skipped)) {
        (Some(reason), _) => Ok(RunResult::Halted(reason.to_string())),
        (None, Some(reason)) => Ok(RunResult::Inconclusive(reason)),
        (None, None) => Ok(RunResult::Passed { steps: run.steps() }),
    }
}

/// Returns a link to the time of a violation.
fn link_to(case: &Case, seed: u64, at: Time) -> String {
    let Ok(moment) = case.moment(seed) else { return String::new() };
    let moment = Moment { cursor: Cursor { at, steps: None }, ..moment };
    link::for_markdown(&link::write(&moment, &ViewState::default()).fragment)
}

fn verdict(case: &Case, outcome: &Outcome) -> String {
    match (&case.expected_violation, &outcome.detection) {
        _ if outcome.failure_count > 0 => format!("FAILED in {} seeds", outcome.failure_count),
        (None, _) => "holds".to_owned(),
        (Some(expected_violation), Some((seed, _))) => {
            format!("{expected_violation}: violated as expected by seed {seed}")
        }
        (Some(expected_violation), None) => format!("{expected_violation}: NOT violated by any seed"),
    }
}

const COLUMNS: [&str; 4] = ["case", "seeds", "steps", "result"];

fn print_results(suite: &Suite, outcomes: &[Outcome], markdown: bool, out: &mut Output) -> Result<(), CliError> {
    let row = |(case, outcome): (&Case, &Outcome)| {
        vec![case.name.clone(), outcome.runs.to_string(), outcome.steps.to_string(), verdict(case, outcome)]
    };
    let rows = suite.cases.iter().zip(outcomes).map(row);
    if markdown {
        out.line(format_args!("\n### {}\n\n{}\n", suite.title, suite.description.trim()))?;
        out.line(format_args!("| {} |\n| --- | ---: | ---: | --- |", COLUMNS.join(" | ")))?;
        for row in rows {
            out.line(format_args!("| {} |", row.join(" | ")))?;
        }
        return Ok(());
    }
    out.line(format_args!("{} ({})", suite.title, suite.stem))?;
    out.text(&format_table(&std::iter::once(COLUMNS.map(str::to_owned).to_vec()).chain(rows).collect::<Vec<_>>()))?;
    for (case, outcome) in suite.cases.iter().zip(outcomes) {
        for (seed, message) in outcome.failures.iter().chain(&outcome.detection) {
            out.line(format_args!("  {}, seed {seed}: {message}", case.name))?;
        }
    }
    out.line("")
}
