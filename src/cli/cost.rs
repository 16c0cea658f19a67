//! `faultline cost`: compares protocols by the cost of an operation and by the effect of a crash on clients.
//! All numbers come from records, not from the protocols' own accounting. `docs/reports/protocols.md` has the results.

mod meter;
mod suite;
mod table;

use super::output::{CliError, Output};
use super::suites::SuiteArgs;
use super::{Exit, pool};

use suite::{Case, Suite};
use table::Row;

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    suites: SuiteArgs,
    /// Print Markdown tables
    #[arg(long, conflicts_with = "json")]
    markdown: bool,
    /// Print all measurements as JSON
    #[arg(long)]
    json: bool,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let suites = args.suites.load(suite::read)?;
    let mut failures = Vec::new();
    let mut reports = Vec::new();
    for suite in &suites {
        let seeds = args.suites.seeds(suite.seeds);
        let rows = measure(suite, args.suites.from, seeds)?;
        if args.json {
            reports.push(table::to_json(suite, &rows));
        } else {
            table::print_tables(suite, &rows, args.markdown, out)?;
        }
        for (case, row) in suite.cases.iter().zip(&rows) {
            failures.extend(
                unmet_expectations(case, row)
                    .into_iter()
                    .map(|message| format!("{}, {}: {message}", suite.stem, case.name)),
            );
        }
    }
    if args.json {
        out.json(&serde_json::Value::Array(reports))?;
    }
    out.flush()?;
    super::output::print_errors(&failures);
    Ok(if failures.is_empty() { Exit::Success } else { Exit::Violated })
}

/// Runs every seed of every case. The result does not depend on thread scheduling.
fn measure(suite: &Suite, first_seed: u64, seeds: u32) -> Result<Vec<Row>, CliError> {
    let seeds = seeds as usize;
    let samples = pool::map_parallel(suite.cases.len() * seeds, |job| {
        let (case, seed) = (&suite.cases[job / seeds], first_seed.wrapping_add((job % seeds) as u64));
        meter::sample(suite, case, seed)
            .map_err(|message| format!("{}, {}, seed {seed}: {message}", suite.stem, case.name))
    });
    let samples: Vec<_> = samples.into_iter().collect::<Result<_, _>>().map_err(CliError::new)?;
    Ok(suite.cases.iter().zip(samples.chunks(seeds)).map(|(case, samples)| table::aggregate(case, samples)).collect())
}

/// Returns a message for each expectation that the case's results do not meet.
fn unmet_expectations(case: &Case, row: &Row) -> Vec<String> {
    let mut failures = Vec::new();
    for (key, min, max) in &case.expectations {
        match row.get(key) {
            Some(value) if (*min..=*max).contains(&value) => {}
            Some(value) => failures.push(format!("{key} is {value:.4}, expected {min} to {max}")),
            None => failures.push(format!("{key} was not measured")),
        }
    }
    for ((check, violated), inconclusive) in case.checks.iter().zip(&row.violated).zip(&row.inconclusive) {
        match (case.expected_violations.contains(check), *violated) {
            (false, 1..) => failures.push(format!("{check} was violated in {violated} of {} seeds", row.seeds)),
            (false, 0) if *inconclusive > 0 => {
                failures.push(format!(
                    "{check} is inconclusive in {inconclusive} of {} seeds: the checker hit a limit",
                    row.seeds
                ));
            }
            (true, 0) => failures.push(format!("{check} was expected to be violated, but no seed violated it")),
            _ => {}
        }
    }
    failures
}
