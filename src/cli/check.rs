//! `faultline check`: lists the errors and warnings of a document.

use serde_json::json;

use crate::scenario::{Problem, RecordingOptions};

use super::output::{CliError, Output, print_errors, problems_as_json};
use super::{Exit, input};

#[derive(clap::Args)]
pub struct Args {
    /// A scenario file (TOML or JSON) or a recording. Use - for standard input
    file: String,
    /// Print the errors and warnings as JSON
    #[arg(long)]
    json: bool,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let file = &args.file;
    let parsed = input::parse_file(file, &RecordingOptions::default());
    if args.json {
        return match parsed {
            Ok((document, skipped)) => print_json(file, &document.warnings(), &skipped, out),
            Err(errors) => print_json(file, &errors, &[], out),
        };
    }
    let (document, skipped) = parsed.map_err(|errors| input::file_error(file, &errors))?;
    let warnings = document.warnings();
    if !warnings.is_empty() {
        return Err(CliError::Messages(warnings.iter().map(|warning| format!("{file}: {warning}")).collect()));
    }
    print_errors(&skipped.iter().map(|warning| format!("{file}: warning: {warning}")).collect::<Vec<_>>());
    let nodes: u32 = document.groups.iter().map(|group| group.count).sum();
    let (name, revision) = (&document.name, document.revision);
    let result = if skipped.is_empty() { "no errors" } else { "with warnings" };
    out.line(format_args!("{file}: {name}, revision {revision}: {nodes} nodes, {result}"))?;
    Ok(Exit::Success)
}

fn print_json(file: &str, errors: &[Problem], warnings: &[Problem], out: &mut Output) -> Result<Exit, CliError> {
    out.json(&json!({ "file": file, "errors": problems_as_json(errors), "warnings": problems_as_json(warnings) }))?;
    out.flush()?;
    if errors.is_empty() { Ok(Exit::Success) } else { Err(input::file_error(file, errors)) }
}
