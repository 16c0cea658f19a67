//! Runs a scenario on many seeds in parallel, and shrinks the first failure, with the same result as the page's check.
#![expect(clippy::disallowed_types, reason = "shrinking has a limit on real time")]

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

use crate::cli::output::{CliError, print_errors};
use crate::cli::search::Sharding;
use crate::model::Violation;
use crate::scenario::Run;
use crate::timeline::{FaultSearch, Moment};

use super::failure::Failure;
use super::report::{RunSummary, TestResult};

const SPINNER_INTERVAL: Duration = Duration::from_millis(100);
/// In an exercise, shrinking stops this long after the start, but gets a minimum. Only a slow program reaches this limit.
const TIME_TO_VERDICT: Duration = Duration::from_secs(25);
const MIN_SHRINK_TIME: Duration = Duration::from_secs(4);

/// With `announces`, a violation is printed to standard error before its faults are shrunk.
pub fn run(start: Moment, runs: u32, sharding: &Sharding, announces: bool) -> Result<TestResult, CliError> {
    let started = Instant::now();
    require_checks(&Run::new(start.document.clone(), start.seed)?)?;
    let mut search = FaultSearch::over_seeds(&start, runs)?;
    let indices = sharding.indices(runs);
    // It counts simulated time, so that it also moves during a single run.
    let progress = ProgressBar::new(search.until().0.saturating_mul(indices.len() as u64))
        .with_style(style("{bar:40} {percent}%"))
        .with_finish(ProgressFinish::AndClear);
    let mut summaries = sharding.passing_runs(&start, &indices, |start, index, is_needed| {
        let mut counted = 0;
        let mut count =
            |run: &Run| progress.inc(run.world.now().0 - std::mem::replace(&mut counted, run.world.now().0));
        let timeline = FaultSearch::over_seeds(start, runs).ok()?.complete_run(index, |run| {
            count(run);
            is_needed()
        })?;
        count(timeline.run());
        Some(RunSummary::new(timeline.run(), &timeline.moment()))
    })?;
    let mut failure = None;
    if let Some(index) = indices.get(summaries.len()) {
        progress.set_style(style("{spinner} Found a violation. Shrinking its faults…"));
        progress.enable_steady_tick(SPINNER_INTERVAL);
        let mut is_pending = announces && start.document.nemesis.iter().any(|nemesis| !nemesis.faults.is_empty());
        let deadline =
            start.document.exercise.as_ref().map(|_| (started + TIME_TO_VERDICT).max(Instant::now() + MIN_SHRINK_TIME));
        let goes_on = |violation: &Violation| {
            if std::mem::take(&mut is_pending) {
                let line = format!(
                    "Run {} violates {}: {} (shrinking its faults…)",
                    index + 1,
                    violation.check,
                    violation.told
                );
                progress.suspend(|| print_errors([&line]));
            }
            deadline.is_none_or(|deadline| Instant::now() < deadline)
        };
        match search.shrink(*index, goes_on) {
            Some(counterexample) => failure = Some(Failure::replay(counterexample)?),
            None => summaries.push(RunSummary {
                seed: start.seed.wrapping_add(u64::from(*index)),
                inconclusive: Some("It failed once, but not when it was repeated.".to_owned()),
                ..RunSummary::default()
            }),
        }
    }
    Ok(TestResult { start, shard: sharding.label(), runs: summaries, failure, recording: None, advice: None })
}

pub fn require_checks(run: &Run) -> Result<(), CliError> {
    run.nothing_to_check().map_or(Ok(()), |reason| Err(CliError::new(format!("there is nothing to check: {reason}"))))
}

pub fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("the template is valid")
}
