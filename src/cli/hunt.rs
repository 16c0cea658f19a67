//! `faultline find-failure`: tries random seeds and faults until a property is violated, shrinks the faults, and prints a link
//! to the violation.

use std::rc::Rc;

use serde_json::json;

use crate::link::{self, ViewState};
use crate::model::{OverallVerdict, Violation};
use crate::scenario::Run;
use crate::sim::{Micros, Time, format_time};
use crate::timeline::{Counterexample, FaultSearch, MAX_RUNS, UntriggeredChecks};

use super::output::{CliError, Output, progress_bar, to_json};
use super::search::{RUN_LIMIT, Sharding, counterexample_as_json};
use super::{Exit, ScenarioArgs, input, run};

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    scenario: ScenarioArgs,
    /// Number of runs, over all shards. Each has the next seed and its own faults
    #[arg(long, value_name = "N", default_value_t = MAX_RUNS, value_parser = clap::value_parser!(u32).range(1..=RUN_LIMIT))]
    runs: u32,
    /// End time of each run, such as 30s [default: the scenario's duration, at most 60s]
    #[arg(long, visible_alias = "to", value_name = "TIME", value_parser = input::parse_duration)]
    until: Option<Micros>,
    #[command(flatten)]
    sharding: Sharding,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let input = args.scenario.load()?;
    let start = Run::new(Rc::new(input.moment.document.with_settings(&input.moment.settings)?), input.moment.seed)?;
    if let Some(reason) = start.nothing_to_check() {
        return Err(CliError::new(format!("there is nothing to check: {reason}")));
    }
    if args.until == Some(Micros::ZERO) {
        return Err(CliError::new("--until: expected a time after 0s"));
    }
    let indices = args.sharding.indices(args.runs);
    let mut search = FaultSearch::new(&input.moment)?.ending_at(args.until.map(|duration| Time(duration.0)));
    let (until, progress) = (search.until(), progress_bar(indices.len() as u64));
    let passed = args.sharding.passing_runs(&input.moment, &indices, |start, index, is_needed| {
        FaultSearch::new(start).ok()?.ending_at(Some(until)).try_run(index, is_needed).inspect(|_| progress.inc(1))
    })?;
    progress.finish_and_clear();
    let failure = indices.get(passed.len()).and_then(|index| search.shrink(*index, |_| true));
    let inconclusive = passed.iter().filter(|run| run.verdict == OverallVerdict::Unknown).count();
    let mut untriggered = UntriggeredChecks::default();
    if failure.is_none() {
        passed.iter().for_each(|run| untriggered.add_run(&run.untriggered));
    }
    let (exit, verdict) = match (&failure, inconclusive) {
        (Some(_), _) => (Exit::Violated, "violated"),
        (None, 0) if !passed.is_empty() => (Exit::Success, "holds"),
        (None, _) => (Exit::Inconclusive, "inconclusive"),
    };
    let link = |failure: &Counterexample| {
        link::write(&failure.moment, &ViewState { playing: false, ..ViewState::default() }).fragment
    };
    if args.json {
        let violation = failure.as_ref().map(|failure| {
            let mut json = counterexample_as_json(failure);
            json["link"] = link(failure).into();
            json
        });
        out.json(&json!({
            "name": input.moment.document.name,
            "seed": input.moment.seed.to_string(),
            "until": to_json(&search.until()),
            "shard": args.sharding.label(),
            "runs": passed.len() + usize::from(failure.is_some()),
            "inconclusive": inconclusive,
            "never_triggered": untriggered.names(),
            "verdict": verdict,
            "violation": violation,
        }))?;
        return Ok(exit);
    }
    run::print_header(&input.moment, out)?;
    out.line("")?;
    let description = search.describe_runs(passed.len() as u32, indices.last().map_or(0, |index| index + 1));
    match (&failure, &exit) {
        (Some(failure), _) => {
            let Violation { check, at, told: message, .. } = &failure.broken;
            out.line(format_args!("run {} violates {check} at {} s: {message}\n", failure.run, format_time(*at)))?;
            out.line(failure.describe())?;
            out.line(link::for_markdown(&link(failure)))?;
        }
        (None, Exit::Success) => out.line(format_args!("every property held in {description}"))?,
        (None, _) => {
            out.line(format_args!("no violation found in {description}; inconclusive runs: {inconclusive}"))?
        }
    }
    untriggered.describe().map_or(Ok(()), |sentence| out.line(sentence))?;
    Ok(exit)
}
