//! The `faultline` command, which runs the same simulation as the web app without a browser. Each subcommand has its
//! own module, and `docs/cli.md` describes its output.
//!
//! The exit status is:
//! - 0 on success;
//! - 1 if a property is violated or the run halted at a limit;
//! - 2 for invalid input, with one sentence per problem on stderr;
//! - 3 if a property is inconclusive or not checked, or an invalid action was skipped.
#![expect(clippy::disallowed_methods, reason = "the command line reads files and arguments")]

mod check;
mod check_history;
mod compare;
mod convert;
mod cost;
mod destination;
mod export;
mod figures;
mod film;
mod hunt;
mod input;
mod link;
mod list;
mod out;
mod play;
mod pool;
mod raster;
mod report;
mod run;
mod sheets;
mod site;
mod svg;
mod swarm;
mod trace;
mod validate;
mod verify;

use std::process::ExitCode;

use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};

use crate::check::linear::Model;
use crate::model::Judged;
use crate::scenario::{RecordingOptions, Tree};
use crate::sim::nearest_hint;
use input::Given;
use out::{Failure, Out};

/// Simulate distributed systems and their failures from the command line.
#[derive(Parser)]
#[command(
    name = "faultline",
    version,
    after_help = "INPUT is a file (TOML or JSON), a link or link fragment, or the name of a built-in scenario. Use - to \
                  read a scenario from standard input.\n\
                  Exit status: 0 on success; 1 if a property is violated; 2 for invalid input; 3 if a property is \
                  inconclusive or not checked, or an invalid action was skipped."
)]
struct Arguments {
    #[command(subcommand)]
    verb: Verb,
    /// Write to this file instead of standard output. It is replaced only if the command succeeds
    #[arg(long, short, global = true, value_name = "FILE")]
    out: Option<String>,
}

#[derive(Subcommand)]
enum Verb {
    /// List the built-in scenarios with their parameters, properties and components
    List(list::Arguments),
    /// Run a scenario and print its digest, message counts, metrics and verdicts
    Run(run::Arguments),
    /// Run two variants with the same seed, and compare their latency, goodput, message cost and verdicts
    Compare(compare::Arguments),
    /// Print a run's events, one per line, each with its cause
    Trace(trace::Arguments),
    /// Export a run as Chrome trace events (Perfetto), OpenTelemetry, ShiViz, CSV, JSON Lines or Mermaid
    Export(export::Arguments),
    /// Draw a run at one point in time as an SVG image, or as a PNG with -o NAME.png
    Svg(svg::Arguments),
    /// Render an animation to -o NAME.gif, NAME.webm or NAME.mp4 (video needs ffmpeg), or to a folder of frames
    #[command(visible_alias = "animate")]
    Film(film::Arguments),
    /// Write a Markdown report of the properties and their violations, with evidence, causes and links
    Report(report::Arguments),
    /// Try random seeds and faults until a property is violated, then shrink the faults to a minimal set
    #[command(visible_alias = "find-failure")]
    Hunt(hunt::Arguments),
    /// Generate the website's images and pages from the built-in scenarios
    Site(site::Arguments),
    /// Create a link to a scenario at a given time, or decode a link
    Link(link::Arguments),
    /// Check a scenario file and print every error, one per line
    Check(check::Arguments),
    /// Convert a scenario to TOML or JSON
    Convert(convert::Arguments),
    /// Check whether a history is linearizable: holds, violated (with a minimal counterexample) or inconclusive
    CheckHistory(check_history::Arguments),
    /// Compare simulated results with published results
    Validate(validate::Arguments),
    /// Run many seeds with random faults to test that properties hold and injected bugs are detected
    Swarm(swarm::Arguments),
    /// Compare the protocols' cost per operation and crash recovery time under identical conditions
    Cost(cost::Arguments),
    /// Check that a run is identical after rewinding, or in another build, and print the first record that differs
    Verify(verify::Arguments),
}

/// What to run and how it is set; the same for every command that runs something.
#[derive(clap::Args)]
struct Which {
    /// A file, a link or link fragment, or the name of a built-in scenario
    input: String,
    /// Random seed, decimal or 0x… [default: the link's or the scenario's seed]
    #[arg(long, value_parser = input::seed, allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Set a parameter before the run starts. May be repeated
    #[arg(long = "set", value_name = "PARAMETER=VALUE")]
    settings: Vec<String>,
    /// Add a fault plan, such as 'faults = ["kill"], every = "10s", repair = "2s"'. May be repeated
    #[arg(long = "fault-plan", alias = "plan", value_name = "PLAN")]
    plans: Vec<String>,
    #[command(flatten)]
    assumptions: Assumptions,
    /// For a ShiViz log with several executions: the execution to read
    #[arg(long, value_name = "N", default_value_t = 1)]
    execution: usize,
}

/// What a history's file does not say.
#[derive(clap::Args)]
struct Assumptions {
    /// For a history: register, cas-register, kv, queue, list-append, set or counter [default: inferred]
    #[arg(long, value_parser = model)]
    model: Option<Model>,
    /// For a history: the initial state, such as 0 or '[1, 2]' [default: null or empty]
    #[arg(long, value_name = "JSON", allow_hyphen_values = true)]
    initial: Option<String>,
}

impl Assumptions {
    fn initial(&self) -> Result<Option<Tree>, Failure> {
        let initial = self.initial.as_deref().map(RecordingOptions::parse_initial).transpose();
        initial.map_err(|told| Failure::told(format!("--initial: {told}")))
    }
}

fn model(word: &str) -> Result<Model, String> {
    Model::ALL.iter().find(|model| model.name() == word).copied().ok_or_else(|| {
        let names: Vec<&str> = Model::ALL.iter().map(|model| model.name()).collect();
        format!("expected {}{}", names.join(", "), nearest_hint(word, names.iter().copied()))
    })
}

impl Which {
    fn find(&self) -> Result<Given, Failure> {
        self.settings.iter().try_for_each(|text| input::setting(text).map(drop)).map_err(Failure::told)?;
        let mut given = self.read(&self.input)?;
        self.apply(&mut given, &[])?;
        Ok(given)
    }

    /// Reads an input without applying the seed, settings or fault plans.
    fn read(&self, input: &str) -> Result<Given, Failure> {
        /// Takes tens of seconds, like the default of `check-history --budget`, but is the same on every machine.
        const MAX_STEPS: u64 = 1 << 28;
        let (model, initial) = (self.assumptions.model, self.assumptions.initial()?);
        input::find(input, &RecordingOptions { model, initial, execution: self.execution, max_steps: MAX_STEPS })
    }

    /// Applies the seed, the fault plans and the settings, followed by `more` settings.
    fn apply(&self, given: &mut Given, more: &[String]) -> Result<(), Failure> {
        let settings = self.settings.iter().chain(more).map(|text| input::setting(text));
        given.set(self.seed, &settings.collect::<Result<Vec<_>, _>>().map_err(Failure::told)?)?;
        input::add_plans(&mut given.moment, &self.plans)?;
        // Print the link's notes, such as that its scenario has changed since the link was made.
        out::complain(given.opened.iter().flat_map(|opened| &opened.notes));
        out::complain(&given.warnings.iter().map(|warning| format!("warning: {warning}")).collect::<Vec<_>>());
        Ok(())
    }

    /// Returns whether any option overrides the input.
    fn changes(&self) -> bool {
        self.seed.is_some() || !self.settings.is_empty() || !self.plans.is_empty()
    }
}

/// The outcome of a command, which determines the exit status.
enum Exit {
    /// Every property holds, or the command checks none.
    Success,
    /// A property was violated, or the run halted.
    Broken,
    /// The result is inconclusive.
    Unknown,
}

impl From<Judged> for Exit {
    fn from(judged: Judged) -> Exit {
        match judged {
            Judged::Holds => Exit::Success,
            Judged::Unknown => Exit::Unknown,
            Judged::Broken => Exit::Broken,
        }
    }
}

/// Returns the paths that a command reads.
fn inputs(matches: &ArgMatches) -> Vec<String> {
    let values = |id| matches.subcommand()?.1.try_get_raw(id).ok()?;
    let paths = ["input", "input_b", "inputs", "file", "against"].into_iter().filter_map(values).flatten();
    paths.map(|path| path.to_string_lossy().into_owned()).collect()
}

fn execute(arguments: &Arguments, inputs: &[String]) -> Result<Exit, Failure> {
    let path = arguments.out.as_deref();
    path.map_or(Ok(()), |path| destination::refuse_input(path, inputs))?;
    // `film` writes its own files, and reports on standard output.
    let mut out = Out::new(path.filter(|_| !matches!(arguments.verb, Verb::Film(_))))?;
    let exit = match &arguments.verb {
        Verb::List(arguments) => list::main(arguments, &mut out),
        Verb::Run(arguments) => run::main(arguments, &mut out),
        Verb::Compare(arguments) => compare::main(arguments, &mut out),
        Verb::Trace(arguments) => trace::main(arguments, &mut out),
        Verb::Export(arguments) => export::main(arguments, &mut out),
        Verb::Svg(arguments) => svg::main(arguments, path, &mut out),
        Verb::Film(arguments) => film::main(arguments, path, &mut out),
        Verb::Report(arguments) => report::main(arguments, &mut out),
        Verb::Hunt(arguments) => hunt::main(arguments, &mut out),
        Verb::Site(arguments) => site::main(arguments, &mut out),
        Verb::Link(arguments) => link::main(arguments, &mut out),
        Verb::Check(arguments) => check::main(arguments, &mut out),
        Verb::Convert(arguments) => convert::main(arguments, &mut out),
        Verb::CheckHistory(arguments) => check_history::main(arguments, &mut out),
        Verb::Validate(arguments) => validate::main(arguments, &mut out),
        Verb::Swarm(arguments) => swarm::main(arguments, &mut out),
        Verb::Cost(arguments) => cost::main(arguments, &mut out),
        Verb::Verify(arguments) => verify::main(arguments, &mut out),
    }?;
    out.finish().map(|()| exit)
}

/// Runs the command line that this process was given.
pub fn main() -> ExitCode {
    let matches = Arguments::command().get_matches();
    let arguments = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match execute(&arguments, &inputs(&matches)) {
        // A reader that closes the pipe early, as `head` does, is not an error.
        Ok(Exit::Success) | Err(Failure::Closed) => ExitCode::SUCCESS,
        Ok(Exit::Broken) => ExitCode::from(1),
        Ok(Exit::Unknown) => ExitCode::from(3),
        Err(Failure::Told(lines)) => {
            out::complain(&lines);
            ExitCode::from(2)
        }
    }
}
