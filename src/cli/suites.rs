//! Shared support for commands that run test suites: selecting the files, the cases and the seeds.

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;

use super::output::CliError;

/// The maximum number of seeds per case.
pub const MAX_SEEDS: u32 = 1_000_000;

/// The arguments of the commands that run test suites over many seeds.
#[derive(clap::Args)]
pub struct SuiteArgs {
    /// Test suites (TOML files with `[[cases]]`), or folders of them. See docs/test-suites.md for the format
    #[arg(required = true)]
    pub inputs: Vec<String>,
    /// Number of seeds per case [default: the number in the suite]
    #[arg(long, value_name = "N")]
    seeds: Option<u32>,
    /// The first seed
    #[arg(long, value_name = "SEED", default_value = "1", value_parser = super::input::parse_seed)]
    pub from: u64,
    /// Run only the cases whose name or file name contains this text
    #[arg(long, value_name = "TEXT")]
    only: Option<String>,
}

impl SuiteArgs {
    /// Returns the number of seeds per case: `--seeds` if given, and otherwise the suite's `default` number.
    pub fn seeds(&self, default: u32) -> u32 {
        self.seeds.unwrap_or(default).clamp(1, MAX_SEEDS)
    }
    /// Reads the suites, which are files with `[[cases]]`, and keeps the cases that `--only` selects.
    ///
    /// # Errors
    /// Fails if a file is unreadable or invalid, or if no case is selected.
    pub fn load<S>(&self, read: Reader<S>) -> Result<Vec<S>, CliError> {
        let empty_message =
            |input: &str| format!("there is no test suite in {input}; expected a *.toml file with [[cases]]");
        read_all(&self.inputs, Filter(self.only.as_deref()), has_cases, empty_message, read)
    }
}

/// Reads a suite with the cases that a filter selects. It returns `None` if there are none.
type Reader<S> = fn(&Path, Filter) -> Result<Option<S>, String>;

/// The value of `--only`.
#[derive(Clone, Copy)]
pub struct Filter<'a>(pub Option<&'a str>);

impl Filter<'_> {
    /// Builds every case, so that each is validated, and keeps those whose name or suite matches.
    ///
    /// # Errors
    /// Returns the first error, with the name of its case.
    pub fn select<'n, C>(
        self,
        suite_names: &[&str],
        cases: impl Iterator<Item = (&'n str, Result<C, String>)>,
    ) -> Result<Vec<C>, String> {
        let mut selected = Vec::new();
        for (name, case) in cases {
            let case = case.map_err(|message| format!("case \"{name}\": {message}"))?;
            if self.matches(suite_names, name) {
                selected.push(case);
            }
        }
        Ok(selected)
    }

    pub fn matches(self, suite_names: &[&str], case: &str) -> bool {
        self.0.is_none_or(|only| case.contains(only) || suite_names.iter().any(|name| name.contains(only)))
    }
}

/// Reads each input file, and the files in each input folder that satisfy `is_suite`, in name order.
///
/// # Errors
/// Fails if a file is unreadable or invalid, or with the message from `empty_message` if a folder has no suite.
pub fn read_all<S>(
    inputs: &[String],
    filter: Filter,
    is_suite: fn(&Path) -> bool,
    empty_message: impl Fn(&str) -> String,
    read: Reader<S>,
) -> Result<Vec<S>, CliError> {
    let mut suites = Vec::new();
    for input in inputs {
        let path = Path::new(input);
        let mut paths: Vec<PathBuf> = if path.is_dir() {
            let entries = std::fs::read_dir(path).map_err(|error| CliError::new(format!("{input}: {error}")))?;
            entries.filter_map(|entry| Some(entry.ok()?.path())).filter(|path| is_suite(path)).collect()
        } else {
            vec![path.to_owned()]
        };
        paths.sort_unstable();
        if paths.is_empty() {
            return Err(CliError::new(empty_message(input)));
        }
        for path in paths {
            suites.extend(
                read(&path, filter).map_err(|message| CliError::new(format!("{}: {message}", path.display())))?,
            );
        }
    }
    // Running no case would look like a pass.
    if suites.is_empty() {
        return Err(CliError::new(if filter.0.is_some() { "no case matches --only" } else { "there are no cases" }));
    }
    Ok(suites)
}

/// Parses a suite's TOML file.
pub fn parse<W: DeserializeOwned>(path: &Path) -> Result<W, String> {
    let text = super::input::read(path).map_err(|problem| problem.to_string())?;
    toml::from_str(&text).map_err(|error| error.to_string())
}

/// Returns a file name without its extension.
pub fn stem(path: &Path) -> String {
    path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

/// Returns whether a file is a suite. The scenario documents in the same folder have no cases.
fn has_cases(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "toml")
        && super::input::read(path).is_ok_and(|text| text.contains("[[cases]]"))
}
