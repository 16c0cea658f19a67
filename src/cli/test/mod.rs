//! `faultline test`: tests a user's program against a workload or an exercise. `docs/own-code.md` describes it.

mod advice;
pub(super) mod document;
pub(super) mod failure;
mod history;
pub(super) mod imports;
pub(super) mod live;
mod logs;
mod options;
pub(super) mod page;
pub(super) mod report;
pub(super) mod runner;
pub(super) mod sources;
mod stopwatch;
mod text;
mod unhandled;

use std::ffi::OsString;
use std::path::PathBuf;
use std::rc::Rc;

use crate::scenario::{Code, Document, RecordingOptions};
use crate::sim::{Micros, Value};
use crate::systems::maelstrom::UNKNOWN_DESTINATION;
use crate::timeline::Moment;

use super::output::{CliError, Output, print_errors};
use super::search::{RUN_LIMIT, Sharding};
use super::{Exit, destination, input, interrupt};
use document::SERVICES;
use live::Executable;
use logs::LogOptions;
use options::WorkloadOptions;
pub use options::{parse_positive, parse_seconds, repair_dashes};
use report::TestResult;
use sources::Program;

#[derive(clap::Args)]
#[command(args_override_self = true, group(clap::ArgGroup::new("program").args(["bin", "js"]).required(true)))]
pub struct Args {
    /// A program in any language. Each node is a process, and the test runs in real time
    #[arg(long, value_name = "PROGRAM", conflicts_with_all = ["jobs", "page"])]
    bin: Option<PathBuf>,
    /// The arguments of the --bin program. Put -- before them if any starts with a hyphen
    #[arg(conflicts_with = "js")]
    arguments: Vec<OsString>,
    /// A JavaScript program's main file, or its folder. It runs in simulated time, so a seed repeats a run
    #[arg(long, value_name = "FILE")]
    js: Option<PathBuf>,
    /// Test against an exercise or another scenario with code, with its own faults, properties and seeds
    #[arg(long, value_name = "INPUT", conflicts_with = "WorkloadOptions")]
    scenario: Option<String>,
    /// The seed of the first run, decimal or 0x… [default: the scenario's seed, or else 1 for --js and random for --bin]
    #[arg(long, value_parser = input::parse_seed, allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Number of runs, over all shards. Each has the next seed [default: 1, or for --js the exercise's number of seeds]
    #[arg(long, visible_alias = "test-count", value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=RUN_LIMIT))]
    runs: Option<u32>,
    #[command(flatten)]
    sharding: Sharding,
    /// For --js: the real time after which the test ends as inconclusive [default: no limit]
    #[arg(long, value_name = "SECONDS", value_parser = parse_seconds, conflicts_with = "bin")]
    timeout: Option<Micros>,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
    /// Save the operations of the failing run, or else the first, as JSON Lines for check-history
    #[arg(long, value_name = "FILE")]
    history: Option<String>,
    /// The simulator's URL, used for the link to a failure
    #[arg(long, value_name = "URL")]
    page: Option<String>,
    #[command(flatten)]
    logs: LogOptions,
    #[command(flatten)]
    workload: WorkloadOptions,
}

/// Returns whether `--out` asks for the replay page.
pub fn is_page(path: &str) -> bool {
    matches!(&*destination::extension(path), "html" | "htm")
}

pub fn main(args: &Args, out_path: Option<&str>, out: &mut Output) -> Result<Exit, CliError> {
    let subject = match (&args.bin, &args.js) {
        (Some(path), _) => Subject::Process(Executable::new(path, &args.arguments)),
        (None, Some(path)) => Subject::Script(Program::read(path)?),
        (None, None) => unreachable!("clap requires --bin or --js"),
    };
    let outputs: Vec<&str> = out_path.into_iter().chain(args.history.as_deref()).collect();
    destination::refuse_overlap(&outputs, &[subject.paths(), args.scenario.as_slice().to_vec()].concat())?;
    let page_path = out_path.filter(|path| is_page(path));
    let open = |path: Option<&str>| path.map(|path| Output::new(Some(path))).transpose();
    let (page_file, history_file) = (open(page_path)?, open(args.history.as_deref())?);
    print_errors(&args.workload.warnings());

    let mut result = args.test(&subject)?;
    result.advice = args.advise(&result);
    // The verdict follows the logs, so that it stays in view, and precedes the files, which take a replay each.
    args.logs.print(&result)?;
    // An interrupted command leaves every file as it was.
    let page_path = page_path.filter(|_| interrupt::check().is_ok());
    let printed = match args.json {
        true => out.json(&result.to_json(args.page.as_deref())),
        false => result.print(args.page.as_deref(), page_path, out),
    };
    let printed = printed.and_then(|()| out.flush());
    interrupt::check()?;
    page_file.map_or(Ok(()), |file| page::write(&result, file))?;
    history_file.map_or(Ok(()), |file| history::write(&result, file))?;
    interrupt::check()?;
    printed.map(|()| result.exit())
}

/// The program under test.
enum Subject {
    Process(Executable),
    Script(Program),
}

impl Subject {
    fn paths(&self) -> Vec<String> {
        match self {
            Subject::Process(executable) => executable.paths(),
            Subject::Script(program) => program.paths(),
        }
    }
}

/// Returns the document and the settings of a scenario that runs code.
fn read_scenario(scenario: &str) -> Result<(Document, Vec<(String, Value)>), CliError> {
    let Moment { document, settings, .. } = input::resolve(scenario, &RecordingOptions::default())?.moment;
    if document.code.is_none() {
        let name = &document.name;
        return Err(CliError::new(format!(
            "--scenario: \"{name}\" runs no code; faultline list exercise lists the exercises"
        )));
    }
    Ok((Rc::unwrap_or_clone(document), settings))
}

impl Args {
    fn test(&self, subject: &Subject) -> Result<TestResult, CliError> {
        match (subject, self.scenario.as_deref().map(read_scenario).transpose()?) {
            (Subject::Script(program), None) => self.test_workload(&program.code),
            (Subject::Script(program), Some((document, settings))) => {
                self.run(Moment { settings, ..Moment::start_of(&document::with_code(document, &program.code)?) })
            }
            (Subject::Process(_), None) if self.workload.aims() => {
                Err(CliError::new("--nemesis: hold, delay, load, comeback and slow-disk need --js"))
            }
            (Subject::Process(executable), None) => {
                let document = Rc::new(self.workload.to_document(&SERVICES)?);
                self.run_live(executable, Moment { seed: live::random_seed(), ..Moment::start_of(&document) })
            }
            (Subject::Process(executable), Some((document, settings))) => {
                self.run_live(executable, Moment { settings, ..Moment::start_of(&document::without_code(document)) })
            }
        }
    }

    /// Returns what the verdict does not cover.
    fn advise(&self, result: &TestResult) -> Option<String> {
        let runs = result.runs.len() as u32;
        match (&result.failure, result.exit(), &self.scenario) {
            (Some(failure), _, None) => self.workload.describe_strictness(failure),
            (None, Exit::Success, None) => self.workload.describe_untried(runs, self.js.is_some()),
            (None, Exit::Success, Some(_)) if self.js.is_some() => {
                Some(format!("Not tried: other seeds. To try harder, add --runs {}.", runs.saturating_mul(10)))
            }
            (None, Exit::Success, Some(_)) => Some(
                "Not tried: other seeds, and aimed faults, which need --js. To try harder, raise --runs.".to_owned(),
            ),
            _ => None,
        }
    }

    fn run_live(&self, executable: &Executable, start: Moment) -> Result<TestResult, CliError> {
        let start = Moment { seed: self.seed.unwrap_or(start.seed), ..start };
        live::run(executable, start, self.runs.unwrap_or(1), &self.sharding)
    }

    /// Starts only the services that the code names, to keep the others out of the picture. A program that computes
    /// a service's name is tested again with all of them.
    fn test_workload(&self, code: &Code) -> Result<TestResult, CliError> {
        let run_with = |services: &[&str]| {
            self.run(Moment::start_of(&document::with_code(self.workload.to_document(services)?, code)?))
        };
        let is_named = |service: &&str| code.files.values().any(|text| text.contains(*service));
        let named: Vec<&str> = SERVICES.into_iter().filter(is_named).collect();
        let result = run_with(&named)?;
        let is_unknown = result.failure.as_ref().is_some_and(|failure| failure.violation().kind == UNKNOWN_DESTINATION);
        if is_unknown && named != SERVICES { run_with(&SERVICES) } else { Ok(result) }
    }

    fn run(&self, start: Moment) -> Result<TestResult, CliError> {
        let runs = self.runs.or(start.document.exercise.as_ref().map(|exercise| exercise.seeds)).unwrap_or(1);
        let options = runner::Options { announces: !self.json, reports_progress: true, timeout: self.timeout };
        runner::run(Moment { seed: self.seed.unwrap_or(start.seed), ..start }, runs, &self.sharding, options)
    }
}
