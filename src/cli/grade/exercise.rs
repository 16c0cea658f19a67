//! Grades a program against an exercise, as `faultline test --scenario` does.

use std::path::Path;

use crate::cli::Exit;
use crate::cli::output::{CliError, Output};
use crate::cli::search::Sharding;
use crate::cli::test::live::{self, Executable};
use crate::cli::test::report::TestResult;
use crate::cli::test::{document, page, runner};
use crate::link::ViewState;
use crate::scenario::{Code, Document, builtin, builtin_revision};
use crate::timeline::{Cursor, FaultSearch, Moment, describe_omission};

use super::assignment::Seeds;
use super::mark::{Mark, Replay, Status};

/// Returns the teacher's scenario with the student's code, at the first seed.
pub fn start_with(document: &Document, code: &Code, seeds: Seeds) -> Result<Moment, CliError> {
    Ok(Moment { seed: seeds.first, ..Moment::start_of(&document::with_code(document.clone(), code)?) })
}

/// Returns a link to the start of a run, with its seed's faults.
pub fn link_to_start(start: &Moment) -> Option<Replay> {
    let run = FaultSearch::over_seeds(start, 1).ok()?.current_run();
    Replay::link(&Moment { cursor: Cursor::default(), ..run }, ViewState::default())
}

pub fn grade_script(start: Moment, seeds: Seeds, threads: u16) -> Result<Mark, CliError> {
    let result =
        runner::run(start, seeds.count, &Sharding { jobs: Some(threads), shard: (1, 1) }, runner::Options::default())?;
    let replay = match (&result.failure, result.undecided_run()) {
        (Some(failure), _) => failure.link.clone().map(Replay::Fragment),
        (None, run) => run.and_then(|run| link_to_start(&Moment { seed: run.seed, ..result.start.clone() })),
    };
    let mut mark = Mark { replay, ..mark_of(&result) };
    if !matches!(result.exit(), Exit::Success) && mark.replay.is_none() {
        mark.reason += " The program is too large for a replay link.";
    }
    Ok(mark)
}

/// Returns the stages that lead to an exercise, and then the exercise itself.
pub fn stages(last: &Document) -> Result<Vec<Document>, CliError> {
    let mut stages = vec![last.clone()];
    while let Some(previous) = stages[0].exercise.as_ref().and_then(|exercise| exercise.continues.as_ref()) {
        // An earlier revision keeps the stages that it was released with.
        let revision = if last.is_graded_leniently() { 1 } else { 2 };
        stages.insert(0, if last.is_superseded() { builtin_revision(previous, revision)? } else { builtin(previous)? });
    }
    Ok(stages)
}

/// The stages that have been run.
#[derive(Default)]
pub struct StageResults {
    results: Vec<(String, bool)>,
    first_failure: Option<Mark>,
}

impl StageResults {
    pub fn add(&mut self, name: &str, mark: Mark) {
        self.results.push((name.to_owned(), mark.status == Status::Passed));
        if mark.status != Status::Passed && self.first_failure.is_none() {
            self.first_failure = Some(Mark { reason: format!("{name}: {}", mark.reason), ..mark });
        }
    }

    /// The mark explains the first stage that does not pass. `count` includes the stages that were not run.
    pub fn into_mark(self, count: usize, by_stage: bool) -> Mark {
        let passed = self.results.iter().filter(|(_, has_passed)| *has_passed).count();
        let mark = self.first_failure.unwrap_or(Mark::new(Status::Passed, ""));
        let reason = match by_stage || passed == count {
            true => format!("{passed} of {count} stages pass. {}", mark.reason),
            false => format!("Stage {} of {count} does not pass. {}", passed + 1, mark.reason),
        };
        Mark { reason: reason.trim_end().to_owned(), stages: self.results, ..mark }
    }
}

pub fn grade_executable(document: &Document, path: &Path, seeds: Seeds, replay_path: &Path) -> Result<Mark, CliError> {
    let start = Moment { seed: seeds.first, ..Moment::start_of(&document::without_code(document.clone())) };
    let result = live::run(&Executable::new(path, &[]), start, seeds.count, &Sharding { jobs: None, shard: (1, 1) })?;
    let mut mark = mark_of(&result);
    if result.failure.is_some() {
        let path = replay_path.to_string_lossy();
        match Output::new(Some(&path)).and_then(|file| page::write(&result, file)) {
            Ok(()) => mark.replay = Some(Replay::Page(path.into_owned())),
            Err(_) => mark.reason += &format!(" The replay could not be written to {path}."),
        }
    }
    Ok(mark)
}

fn mark_of(result: &TestResult) -> Mark {
    let status = match result.exit() {
        Exit::Success if !result.unchecked().is_empty() && !result.start.document.is_graded_leniently() => {
            Status::Failed
        }
        Exit::Success => Status::Passed,
        Exit::Violated => Status::Failed,
        Exit::Inconclusive => Status::Inconclusive,
    };
    let Some(failure) = &result.failure else {
        let runs = if result.runs.len() == 1 { "1 seed".to_owned() } else { format!("{} seeds", result.runs.len()) };
        let verdict = match result.reason() {
            Some(reason) => reason,
            None if result.unchecked().is_empty() => format!("Every property holds with {runs}."),
            None => format!("No violation was found with {runs}."),
        };
        let unchecked = result.unchecked().into_iter().map(describe_omission);
        let warnings = result.shown_run().into_iter().flat_map(|run| run.warnings.iter().cloned());
        return Mark::new(status, [verdict].into_iter().chain(unchecked).chain(warnings).collect::<Vec<_>>().join(" "));
    };
    let (seed, violation) = (failure.summary.seed, failure.violation());
    let reason = format!("Seed {seed} violates {}. {} {}", violation.check, violation.told, result.caveats().join(" "));
    Mark { details: failure.explain(), ..Mark::new(status, reason.trim_end()) }
}
