//! `faultline validate`: compares the simulator's results with published ones.
//!
//! Each scenario document has a sidecar file with the published values. The document is run with several seeds, and the
//! mean of the runs is compared within a confidence interval that is computed from their spread. This command generates
//! `docs/reports/validation.md`.

mod expect;
mod measure;

use super::output::{CliError, Output, format_table};
use super::{Exit, pool, suites};

use expect::{Case, Comparison, Expectation, Suite};

#[derive(clap::Args)]
pub struct Args {
    /// Expectation files (*.expect.toml), or folders of them
    #[arg(required = true)]
    inputs: Vec<String>,
    /// Use the full number of runs, as in docs/reports/validation.md. The tests use fewer
    #[arg(long)]
    long: bool,
    /// Number of runs per case [default: the number in the file]
    #[arg(long, value_name = "N")]
    runs: Option<u32>,
    /// Run only the cases whose name, title or file name contains this text
    #[arg(long, value_name = "TEXT")]
    only: Option<String>,
    /// Print a Markdown page
    #[arg(long)]
    markdown: bool,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let mut suites = expect::read_all(&args.inputs, suites::Filter(args.only.as_deref()))?;
    for suite in &mut suites {
        let runs = |case: &Case| args.runs.unwrap_or(if args.long { case.long_runs } else { case.runs });
        suite.cases.iter_mut().for_each(|case| case.runs = runs(case).max(1));
    }
    let results = run_all(&suites)?;
    let mut passed = true;
    for (suite, results) in suites.iter().zip(&results) {
        passed &= suite.cases.iter().zip(results).all(|(case, rows)| passes(case, rows));
    }
    if args.markdown {
        print_markdown(&suites, &results, out)?
    } else {
        print_results(&suites, &results, out)?
    }
    Ok(if passed { Exit::Success } else { Exit::Violated })
}

/// Returns whether a case passes: all values agree or, for a negative control, at least one differs.
fn passes(case: &Case, rows: &[Comparison]) -> bool {
    rows.iter().all(|row| row.agrees) != case.is_negative_control
}

/// Runs all seeds in parallel, and returns the comparisons by suite and case.
fn run_all(suites: &[Suite]) -> Result<Vec<Vec<Vec<Comparison>>>, CliError> {
    let jobs: Vec<(usize, usize, u32)> = suites
        .iter()
        .enumerate()
        .flat_map(|(s, suite)| {
            let cases = suite.cases.iter().enumerate();
            cases.flat_map(move |(c, case)| (1..=case.runs).map(move |seed| (s, c, seed)))
        })
        .collect();
    let values = pool::map_parallel(jobs.len(), |job| {
        let (s, c, seed) = jobs[job];
        let case = &suites[s].cases[c];
        measure::run(case, case.seed_offset + u64::from(seed))
    });
    // Collect in seed order, so that floating-point sums do not depend on thread scheduling.
    let mut results: Vec<Vec<Vec<Vec<f64>>>> = suites.iter().map(|suite| vec![Vec::new(); suite.cases.len()]).collect();
    for ((s, c, seed), values) in jobs.iter().copied().zip(values) {
        let to_error = |message: String| {
            CliError::new(format!("{}, {}, seed {seed}: {message}", suites[s].stem, suites[s].cases[c].name))
        };
        results[s][c].push(values.map_err(to_error)?);
    }
    let compare = |case: &Case, runs: &Vec<Vec<f64>>| -> Vec<Comparison> {
        let samples_of = |index: usize| runs.iter().map(|run| run[index]).collect::<Vec<f64>>();
        case.expectations
            .iter()
            .enumerate()
            .map(|(index, expectation)| expectation.compare(&samples_of(index)))
            .collect()
    };
    let by_case = |(suite, runs): (&Suite, &Vec<Vec<Vec<f64>>>)| {
        suite.cases.iter().zip(runs).map(|(case, runs)| compare(case, runs)).collect()
    };
    Ok(suites.iter().zip(&results).map(by_case).collect())
}

fn table_row(case: &Case, expectation: &Expectation, comparison: &Comparison) -> Vec<String> {
    let verdict = match (comparison.agrees, case.is_negative_control) {
        (true, false) => "agrees",
        (false, false) => "DIFFERS",
        (false, true) => "differs as expected",
        (true, true) => "agrees",
    };
    let label = if case.is_negative_control { format!("negative control: {}", case.name) } else { case.name.clone() };
    let cells = [
        label,
        expectation.what.clone(),
        expectation.format_published(),
        comparison.format_mean(),
        comparison.format_half_width(),
        case.runs.to_string(),
    ];
    cells.into_iter().chain([verdict.to_owned()]).collect()
}

const COLUMNS: [&str; 7] = ["case", "quantity", "published", "simulated", "±", "runs", "result"];

fn table_rows(suite: &Suite, results: &[Vec<Comparison>]) -> Vec<Vec<String>> {
    let cases = suite.cases.iter().zip(results);
    cases
        .flat_map(|(case, comparisons)| {
            case.expectations
                .iter()
                .zip(comparisons)
                .map(|(expectation, comparison)| table_row(case, expectation, comparison))
        })
        .collect()
}

fn print_results(suites: &[Suite], results: &[Vec<Vec<Comparison>>], out: &mut Output) -> Result<(), CliError> {
    for (suite, results) in suites.iter().zip(results) {
        out.line(format_args!("{} ({})", suite.title, suite.stem))?;
        let mut lines = vec![COLUMNS.map(str::to_owned).to_vec()];
        lines.extend(table_rows(suite, results));
        out.text(&format_table(&lines))?;
        for (case, comparisons) in suite.cases.iter().zip(results) {
            if case.is_negative_control && !passes(case, comparisons) {
                out.line(format_args!(
                    "  the negative control \"{}\" AGREES with every published value, so this comparison cannot fail",
                    case.name
                ))?;
            }
        }
        out.line("")?;
    }
    Ok(())
}

fn print_markdown(suites: &[Suite], results: &[Vec<Vec<Comparison>>], out: &mut Output) -> Result<(), CliError> {
    out.text(include_str!("validate/head.md"))?;
    for (suite, results) in suites.iter().zip(results) {
        out.line(format_args!("\n## {}\n", suite.title))?;
        out.line(format_args!("{}\n", suite.description.trim()))?;
        let source =
            format_args!("Source: {} Scenario: `tests/references/{}.toml`.\n", suite.source.trim(), suite.document)
                .to_string();
        out.line(source)?;
        let line = |cells: &[String]| format!("| {} |", cells.join(" | "));
        out.line(line(&COLUMNS.map(str::to_owned)))?;
        out.line("| --- | --- | ---: | ---: | ---: | ---: | --- |")?;
        for cells in table_rows(suite, results) {
            out.line(line(&cells))?;
        }
        let notes = suite
            .cases
            .iter()
            .flat_map(|case| &case.expectations)
            .filter_map(|expectation| expectation.because.as_ref());
        let mut printed: Vec<&String> = Vec::new();
        for note in notes {
            if !printed.contains(&note) {
                printed.push(note);
                out.line(format_args!("\n{}", note.trim()))?;
            }
        }
    }
    Ok(())
}
