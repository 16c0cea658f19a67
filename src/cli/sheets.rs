//! Shared support for commands that run test suites: selecting the files, the cases and the seeds.

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;

use super::out::Failure;

/// The maximum number of seeds per case.
pub const MAX_SEEDS: u32 = 1_000_000;

/// What is asked of a command that takes many seeds of each case.
#[derive(clap::Args)]
pub struct Many {
    /// Test suites (TOML files with `[[cases]]`), or folders of them. See docs/cli.md for the format
    #[arg(required = true)]
    pub inputs: Vec<String>,
    /// Number of seeds per case [default: the number in the suite]
    #[arg(long, value_name = "N")]
    seeds: Option<u32>,
    /// The first seed
    #[arg(long, value_name = "SEED", default_value = "1", value_parser = super::input::seed)]
    pub from: u64,
    /// Run only the cases whose name or file name contains this text
    #[arg(long, value_name = "TEXT")]
    only: Option<String>,
}

impl Many {
    /// Returns the number of seeds per case: `--seeds` if given, and otherwise the suite's `default` number.
    pub fn seeds(&self, default: u32) -> u32 {
        self.seeds.unwrap_or(default).clamp(1, MAX_SEEDS)
    }
    /// Reads the suites, which are files with `[[cases]]`, and keeps the cases that `--only` selects.
    ///
    /// # Errors
    /// Fails if a file is unreadable or invalid, or if no case is selected.
    pub fn sheets<S: Sheet>(&self, read: impl Fn(&Path) -> Result<S, String>) -> Result<Vec<S>, Failure> {
        let none = |input: &str| format!("there is no test suite in {input}; expected a *.toml file with [[cases]]");
        let mut sheets = read_all(&self.inputs, has_cases, none, read)?;
        keep(&mut sheets, self.only.as_deref());
        if sheets.is_empty() {
            return Err(Failure::told("no case matches --only"));
        }
        Ok(sheets)
    }
}

/// A test suite whose cases can be filtered by name.
pub trait Sheet {
    type Case;
    /// Returns the suite's names. A filter that matches one of them selects all cases.
    fn names(&self) -> Vec<&str>;
    fn cases(&mut self) -> &mut Vec<Self::Case>;
    /// Returns a case's name.
    fn name(case: &Self::Case) -> &str;
}

/// Keeps the cases whose name or suite name contains `only`, and drops the suites that become empty.
pub fn keep<S: Sheet>(sheets: &mut Vec<S>, only: Option<&str>) {
    let meant = |text: &str| only.is_none_or(|only| text.contains(only));
    for sheet in &mut *sheets {
        let whole = sheet.names().into_iter().any(meant);
        sheet.cases().retain(|case| whole || meant(S::name(case)));
    }
    sheets.retain_mut(|sheet| !sheet.cases().is_empty());
}

/// Reads each input file, and the files in each input folder that satisfy `is_sheet`, in name order.
///
/// # Errors
/// Fails if a file is unreadable or invalid, or with the message from `none` if a folder has no suite.
pub fn read_all<S>(
    inputs: &[String],
    is_sheet: fn(&Path) -> bool,
    none: impl Fn(&str) -> String,
    read: impl Fn(&Path) -> Result<S, String>,
) -> Result<Vec<S>, Failure> {
    let mut sheets = Vec::new();
    for input in inputs {
        let path = Path::new(input);
        let mut paths: Vec<PathBuf> = if path.is_dir() {
            let entries = std::fs::read_dir(path).map_err(|why| Failure::told(format!("{input}: {why}")))?;
            entries.filter_map(|entry| Some(entry.ok()?.path())).filter(|path| is_sheet(path)).collect()
        } else {
            vec![path.to_owned()]
        };
        paths.sort_unstable();
        if paths.is_empty() {
            return Err(Failure::told(none(input)));
        }
        for path in paths {
            sheets.push(read(&path).map_err(|told| Failure::told(format!("{}: {told}", path.display())))?);
        }
    }
    Ok(sheets)
}

/// Parses a suite's TOML file.
pub fn parse<W: DeserializeOwned>(path: &Path) -> Result<W, String> {
    let text = super::input::read(path).map_err(|problem| problem.to_string())?;
    toml::from_str(&text).map_err(|why| why.to_string())
}

/// Returns a file name without its extension.
pub fn stem(path: &Path) -> String {
    path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

/// Returns whether a file is a suite. The scenario documents in the same folder have no cases.
fn has_cases(path: &Path) -> bool {
    path.extension().is_some_and(|end| end == "toml")
        && super::input::read(path).is_ok_and(|text| text.contains("[[cases]]"))
}
