//! `faultline test`: tests a user's program against a workload or an exercise. `docs/own-code.md` describes it.

mod document;
mod failure;
mod imports;
mod logs;
mod options;
mod report;
mod runner;
mod sources;

use std::path::PathBuf;
use std::rc::Rc;

use crate::scenario::{Code, RecordingOptions};
use crate::systems::maelstrom::UNKNOWN_DESTINATION;
use crate::timeline::Moment;

use super::output::{CliError, Output, print_errors};
use super::search::{RUN_LIMIT, Sharding};
use super::{Exit, destination, input};
use document::SERVICES;
use logs::LogOptions;
use options::WorkloadOptions;
use report::TestResult;
use sources::Program;

#[derive(clap::Args)]
pub struct Args {
    /// The program's main JavaScript file, or its folder. The files that it imports are read too
    #[arg(long, value_name = "FILE")]
    js: PathBuf,
    /// Test against an exercise or another scenario with code, with its own faults, properties and seeds
    #[arg(long, value_name = "INPUT", conflicts_with = "WorkloadOptions")]
    scenario: Option<String>,
    /// The seed of the first run, decimal or 0x… [default: 1, or the scenario's seed]
    #[arg(long, value_parser = input::parse_seed, allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Number of runs, over all shards. Each has the next seed [default: 1, or the exercise's number of seeds]
    #[arg(long, visible_alias = "test-count", value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=RUN_LIMIT))]
    runs: Option<u32>,
    #[command(flatten)]
    sharding: Sharding,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
    /// The simulator's URL, used for the link to a failure
    #[arg(long, value_name = "URL")]
    page: Option<String>,
    #[command(flatten)]
    logs: LogOptions,
    #[command(flatten)]
    workload: WorkloadOptions,
}

pub fn main(args: &Args, out_path: Option<&str>, out: &mut Output) -> Result<Exit, CliError> {
    let program = Program::read(&args.js)?;
    let inputs: Vec<String> = program.paths().into_iter().chain(args.scenario.clone()).collect();
    out_path.map_or(Ok(()), |path| destination::refuse_input(path, &inputs))?;
    let result = match &args.scenario {
        Some(scenario) => args.test_scenario(scenario, &program.code)?,
        None => args.test_workload(&program.code)?,
    };
    if args.json {
        out.json(&result.to_json(args.page.as_deref()))?;
    } else {
        result.print(args.page.as_deref(), out)?;
    }
    args.logs.print(&result)?;
    Ok(result.exit())
}

impl Args {
    fn test_scenario(&self, scenario: &str, code: &Code) -> Result<TestResult, CliError> {
        let moment = input::resolve(scenario, &RecordingOptions::default())?.moment;
        if moment.document.code.is_none() {
            let name = &moment.document.name;
            return Err(CliError::new(format!(
                "--scenario: \"{name}\" runs no code; faultline list exercise lists the exercises"
            )));
        }
        let document = document::with_code(Rc::unwrap_or_clone(moment.document), code)?;
        self.run(Moment { settings: moment.settings, ..Moment::start_of(&document) })
    }

    /// Starts only the services that the code names, to keep the others out of the picture. A program that computes
    /// a service's name is tested again with all of them.
    fn test_workload(&self, code: &Code) -> Result<TestResult, CliError> {
        print_errors(&self.workload.warnings());
        let run_with = |services: &[&str]| {
            self.run(Moment::start_of(&document::with_code(self.workload.to_document("program", services)?, code)?))
        };
        let is_named = |service: &&str| code.files.values().any(|text| text.contains(*service));
        let named: Vec<&str> = SERVICES.into_iter().filter(is_named).collect();
        let result = run_with(&named)?;
        let is_unknown = result.failure.as_ref().is_some_and(|failure| failure.violation().kind == UNKNOWN_DESTINATION);
        if is_unknown && named != SERVICES { run_with(&SERVICES) } else { Ok(result) }
    }

    fn run(&self, start: Moment) -> Result<TestResult, CliError> {
        let runs = self.runs.or(start.document.exercise.as_ref().map(|exercise| exercise.seeds)).unwrap_or(1);
        runner::run(Moment { seed: self.seed.unwrap_or(start.seed), ..start }, runs, &self.sharding)
    }
}
