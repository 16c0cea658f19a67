//! `faultline check`: lists the errors and warnings of a document.

use crate::scenario::RecordingOptions;

use super::output::{CliError, Output, print_errors};
use super::{Exit, input};

#[derive(clap::Args)]
pub struct Args {
    /// A scenario file (TOML or JSON) or a recording. Use - for standard input
    file: String,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let file = &args.file;
    let (document, skipped) = input::read_document(file, &RecordingOptions::default())?;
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
