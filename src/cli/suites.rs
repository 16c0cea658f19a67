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
    pub fn load<S: Suite>(&self, read: impl Fn(&Path) -> Result<S, String>) -> Result<Vec<S>, CliError> {
        let empty_message =
            |input: &str| format!("there is no test suite in {input}; expected a *.toml file with [[cases]]");
        let mut suites = read_all(&self.inputs, has_cases, empty_message, read)?;
        retain_matching(&mut suites, self.only.as_deref())?;
        Ok(suites)
    }
}

/// A test suite whose cases can be filtered by name.
pub trait Suite {
    type Case;
    /// Returns the suite's names. A filter that matches one of them selects all cases.
    fn names(&self) -> Vec<&str>;
    fn cases(&mut self) -> &mut Vec<Self::Case>;
    /// Returns a case's name.
    fn name(case: &Self::Case) -> &str;
}

/// Keeps the cases whose name or suite name contains `only`, and drops the suites that become empty.
///
/// # Errors
/// Fails if no case is left, because running none would look like a pass.
pub fn retain_matching<S: Suite>(suites: &mut Vec<S>, only: Option<&str>) -> Result<(), CliError> {
    let is_match = |text: &str| only.is_none_or(|only| text.contains(only));
    for suite in &mut *suites {
        let suite_matches = suite.names().into_iter().any(is_match);
        suite.cases().retain(|case| suite_matches || is_match(S::name(case)));
    }
    suites.retain_mut(|suite| !suite.cases().is_empty());
    if suites.is_empty() {
        return Err(CliError::new(if only.is_some() { "no case matches --only" } else { "there are no cases" }));
    }
    Ok(())
}

/// Reads each input file, and the files in each input folder that satisfy `is_suite`, in name order.
///
/// # Errors
/// Fails if a file is unreadable or invalid, or with the message from `empty_message` if a folder has no suite.
pub fn read_all<S>(
    inputs: &[String],
    is_suite: fn(&Path) -> bool,
    empty_message: impl Fn(&str) -> String,
    read: impl Fn(&Path) -> Result<S, String>,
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
            suites.push(read(&path).map_err(|message| CliError::new(format!("{}: {message}", path.display())))?);
        }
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
