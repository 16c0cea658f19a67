//! `faultline find-failure`: tries random seeds and faults until a property is violated, shrinks the faults, and prints a link
//! to the violation.

use std::rc::Rc;
use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::json;

use crate::link::{self, ViewState};
use crate::model::{OverallVerdict, Violation};
use crate::scenario::schema::{self, Schema};
use crate::scenario::{Run, Tree};
use crate::sim::{Micros, Time, format_time};
use crate::timeline::{Counterexample, Cursor, FaultSearch, MAX_RUNS, Moment, PassedRun, UntriggeredChecks};

use super::output::{CliError, Output, to_json};
use super::{Exit, ScenarioArgs, input, pool, run};

/// The largest `--runs`.
const RUN_LIMIT: i64 = 10_000_000;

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
    /// Number of threads. It does not affect the result [default: all cores]
    #[arg(long, short, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Try only the runs I, I+N, I+2N, …, where I is from 1 to N
    #[arg(long, value_name = "I/N", default_value = "1/1", value_parser = parse_shard)]
    shard: (u32, u32),
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

fn parse_shard(text: &str) -> Result<(u32, u32), String> {
    let parsed =
        text.split_once('/').and_then(|(index, count)| index.trim().parse().ok().zip(count.trim().parse().ok()));
    parsed
        .filter(|(index, count)| (1..=*count).contains(index))
        .ok_or("expected I/N with I from 1 to N, such as 2/8".into())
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
    let (shard, shards) = args.shard;
    let indices: Vec<u32> = (shard - 1..args.runs).step_by(shards as usize).collect();
    let mut search = FaultSearch::new(&input.moment)?.ending_at(args.until.map(|duration| Time(duration.0)));
    let passed = passing_runs(&input.moment, search.until(), &indices, args.jobs)?;
    let failure = indices.get(passed.len()).and_then(|index| search.shrink(*index));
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
            let faults =
                failure.faults.iter().map(|fault| json!({ "at": to_json(&fault.at), "action": fault.act.describe() }));
            json!({
                "run": failure.run,
                "seed": failure.moment.seed.to_string(),
                "property": failure.broken.check,
                "kind": failure.broken.kind.name(),
                "at": to_json(&failure.broken.at),
                "message": failure.broken.told,
                "faults": faults.collect::<Vec<_>>(),
                "link": link(failure),
            })
        });
        out.json(&json!({
            "name": input.moment.document.name,
            "seed": input.moment.seed.to_string(),
            "until": to_json(&search.until()),
            "shard": format!("{shard}/{shards}"),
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

/// Tries the runs with these indices in parallel, and returns the results of those before the first violation. A run
/// depends only on its index, so the result does not depend on the number or speed of the threads.
fn passing_runs(start: &Moment, until: Time, indices: &[u32], jobs: Option<u16>) -> Result<Vec<PassedRun>, CliError> {
    let start = SharedMoment::new(start);
    let first_violation = AtomicU32::new(u32::MAX);
    let try_run = |job: usize| {
        let index = indices[job];
        let is_needed = || index < first_violation.load(Ordering::Relaxed);
        if !is_needed() {
            return None;
        }
        let search = start.to_moment().and_then(|start| FaultSearch::new(&start).ok());
        let passed = search.and_then(|search| search.ending_at(Some(until)).try_run(index, is_needed));
        if passed.is_none() {
            first_violation.fetch_min(index, Ordering::Relaxed);
        }
        passed
    };
    let threads = rayon::ThreadPoolBuilder::new().num_threads(jobs.map_or(0, usize::from)).build();
    let threads = threads.map_err(|error| CliError::new(format!("--jobs: {error}")))?;
    Ok(threads.install(|| pool::map_parallel(indices.len(), try_run)).into_iter().map_while(|passed| passed).collect())
}

/// The inputs of a search in a form that threads can share. A [`Moment`] holds `Rc`s, so each job builds its own.
struct SharedMoment {
    document: Tree,
    seed: u64,
    settings: Tree,
    actions: Tree,
}

impl SharedMoment {
    fn new(moment: &Moment) -> SharedMoment {
        let Moment { document, seed, settings, acts: actions, .. } = moment;
        SharedMoment {
            document: document.to_tree(),
            seed: *seed,
            settings: settings.to_tree(),
            actions: actions.to_tree(),
        }
    }

    fn to_moment(&self) -> Option<Moment> {
        Some(Moment {
            document: Rc::new(schema::read(&self.document).ok()?),
            seed: self.seed,
            settings: schema::read(&self.settings).ok()?,
            acts: schema::read(&self.actions).ok()?,
            cursor: Cursor::default(),
        })
    }
}
