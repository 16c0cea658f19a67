//! THE SAME CORE HEADLESS: list, run, trace, export, svg, film, report, hunt, site, link, check, convert, check-history,
//! validate, swarm, cost, verify.
//! `docs/cli.md` says what each prints.
//!
//! Exit status: 0; 1 where a check found a broken promise or the run halted at a limit; 2 for bad input, which is always
//! one sentence on stderr, or one a problem; 3 where a check is inconclusive or not checked, or an invalid action was skipped.
#![expect(clippy::disallowed_methods, reason = "the command line reads files and arguments")]

mod check;
mod check_history;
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

/// See how distributed systems work, and how they fail: the simulator without its page.
#[derive(Parser)]
#[command(
    name = "faultline",
    version,
    after_help = "INPUT is a file (TOML or JSON), a link or its fragment, or the name of a built-in scenario; - reads a \
                  document from standard input.\n\
                  Exit status: 0; 1 where a check found a broken promise; 2 for bad input; 3 where a check is \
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
    /// The built-in scenarios: title, dials, checks, kinds of components
    List(list::Arguments),
    /// Runs a scenario and tells what came of it: digest, messages, measures, checks
    Run(run::Arguments),
    /// What happens in a run, line by line, each with what brought it about
    Trace(trace::Arguments),
    /// A run for other tools: Chrome's trace events (Perfetto), OpenTelemetry, ShiViz, CSV, JSON lines
    Export(export::Arguments),
    /// What the stage shows at an instant, as a picture: SVG, or PNG with -o NAME.png
    Svg(svg::Arguments),
    /// What it shows over a stretch of time, as a film: -o NAME.gif, NAME.webm or NAME.mp4 (with ffmpeg), or a folder
    Film(film::Arguments),
    /// What must hold and where it was broken by an instant: what shows it, what led there, links to it; as Markdown
    Report(report::Arguments),
    /// Runs with other luck and other faults until a promise breaks, and the fewest faults that break it
    Hunt(hunt::Arguments),
    /// The pictures and pages of the site that are made of the scenarios
    Site(site::Arguments),
    /// A link for a scenario at an instant; or what a link holds
    Link(link::Arguments),
    /// Everything that is wrong with a document, a line each
    Check(check::Arguments),
    /// A document as TOML, or as JSON
    Convert(convert::Arguments),
    /// Whether a history is linearizable: holds, violated (and the smallest part that shows it), or unknown
    CheckHistory(check_history::Arguments),
    /// Published results beside ours, from documents with what was published about them
    Validate(validate::Arguments),
    /// Many seeds under random faults: which hold, and which mistakes are found out
    Swarm(swarm::Arguments),
    /// What an operation costs with each protocol, and how long a crash is felt, on equal terms
    Cost(cost::Arguments),
    /// Whether a run is the same straight on and by the time machine, or as another build had it; names the first record
    /// that differs
    Verify(verify::Arguments),
}

/// What to run and how it is set; the same for every command that runs something.
#[derive(clap::Args)]
struct Which {
    /// A file, a link or its fragment, or the name of a built-in scenario
    input: String,
    /// The seed, decimal or 0x…; otherwise that of the link or the document
    #[arg(long, value_parser = input::seed, allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Sets a dial before the start; may be given more than once
    #[arg(long = "set", value_name = "DIAL=VALUE")]
    settings: Vec<String>,
    /// Adds a fault plan, such as 'faults = ["kill"], every = "10s", repair = "2s"'; may be given more than once
    #[arg(long = "plan", value_name = "PLAN")]
    plans: Vec<String>,
    #[command(flatten)]
    assumptions: Assumptions,
    /// For a ShiViz log with several executions: which one to read
    #[arg(long, value_name = "N", default_value_t = 1)]
    execution: usize,
}

/// What a history's file does not say.
#[derive(clap::Args)]
struct Assumptions {
    /// For a history: register, cas-register, kv, queue, list-append, set or counter; otherwise inferred from its operations
    #[arg(long, value_parser = model)]
    model: Option<Model>,
    /// For a history: the state before its first operation, such as 0 or '[1, 2]'; otherwise null, or empty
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
        /// Some tens of seconds, which is like the default of `check-history --budget` but the same on every machine.
        const MAX_STEPS: u64 = 1 << 28;
        let settings = self.settings.iter().map(|text| input::setting(text));
        let settings: Vec<_> = settings.collect::<Result<_, _>>().map_err(Failure::told)?;
        let (model, initial) = (self.assumptions.model, self.assumptions.initial()?);
        let options = RecordingOptions { model, initial, execution: self.execution, max_steps: MAX_STEPS };
        let mut given = input::find(&self.input, self.seed, &settings, &options)?;
        input::add_plans(&mut given.moment, &self.plans)?;
        // What the reader of a link should know, such as a scenario that has changed since.
        out::complain(given.opened.iter().flat_map(|opened| &opened.notes));
        out::complain(&given.warnings.iter().map(|warning| format!("warning: {warning}")).collect::<Vec<_>>());
        Ok(given)
    }

    /// Whether anything is asked for that the input does not say by itself.
    fn changes(&self) -> bool {
        self.seed.is_some() || !self.settings.is_empty() || !self.plans.is_empty()
    }
}

/// What a command came to.
enum Exit {
    /// All is well.
    Well,
    /// A promise was broken, or the run went no further.
    Broken,
    /// It could not be decided in its time.
    Unknown,
}

impl From<Judged> for Exit {
    fn from(judged: Judged) -> Exit {
        match judged {
            Judged::Holds => Exit::Well,
            Judged::Unknown => Exit::Unknown,
            Judged::Broken => Exit::Broken,
        }
    }
}

/// Returns the paths that a command reads.
fn inputs(matches: &ArgMatches) -> Vec<String> {
    let values = |id| matches.subcommand()?.1.try_get_raw(id).ok()?;
    let paths = ["input", "inputs", "file", "against"].into_iter().filter_map(values).flatten();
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
        // A reader that has read enough, as `head` does, is no mistake.
        Ok(Exit::Well) | Err(Failure::Closed) => ExitCode::SUCCESS,
        Ok(Exit::Broken) => ExitCode::from(1),
        Ok(Exit::Unknown) => ExitCode::from(3),
        Err(Failure::Told(lines)) => {
            out::complain(&lines);
            ExitCode::from(2)
        }
    }
}
