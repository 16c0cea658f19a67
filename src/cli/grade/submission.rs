//! Lists the submissions, and gives each a name of its own. Their content is left to the workers.

use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::cli::destination::extension;
use crate::cli::input;
use crate::cli::output::{CliError, print_errors};
use crate::cli::test::sources::is_script;

use super::roster;

/// Short enough for any file system, in UTF-8.
const MAX_FILE_NAME_CHARS: usize = 60;
/// A lone file with such a name is named after its folder.
const GENERIC_NAMES: [&str; 3] = ["main", "index", "solution"];

#[derive(Clone, Serialize, Deserialize)]
pub enum Source {
    /// A text that should contain a link. It is never taken for a path.
    Text(String),
    /// Unlike a `PathBuf`, it can be serialized if it is not UTF-8.
    Path(OsString),
}

pub struct Student {
    pub name: String,
    pub email: Option<String>,
    pub source: Source,
}

pub struct Submission {
    pub name: String,
    pub email: Option<String>,
    /// The name in a form that is safe in a path, and that no other submission has.
    pub file_name: String,
    pub source: Source,
}

impl Submission {
    /// Returns at least one submission. `scenario` is the assignment's name.
    pub fn list(arguments: &[OsString], scenario: &str) -> Result<Vec<Submission>, CliError> {
        let named = match arguments {
            [path] if is_roster(path) => roster::read(Path::new(path), scenario)?,
            _ => with_names(arguments.iter().map(expand).collect::<Result<Vec<_>, _>>()?.concat()),
        };
        let mut seen = BTreeSet::new();
        let repeated = named.iter().filter(|student| !seen.insert((&student.name, &student.email)));
        for name in repeated.map(|student| &student.name).collect::<BTreeSet<_>>() {
            print_errors([&format!(
                "warning: \"{name}\" has several submissions; each gets a row, in the order given"
            )]);
        }
        let mut taken = BTreeSet::new();
        let to_submission = |Student { name, email, source }| Submission {
            file_name: unique_file_name(&name, &mut taken),
            name,
            email,
            source,
        };
        Ok(named.into_iter().map(to_submission).collect())
    }

    pub fn path(&self) -> Option<String> {
        if let Source::Path(path) = &self.source { Some(path.to_string_lossy().into_owned()) } else { None }
    }
}

fn is_roster(path: &OsString) -> bool {
    path == "-" || matches!(&*extension(&path.to_string_lossy()), "csv" | "tsv")
}

/// Returns the submissions that one argument names.
fn expand(argument: &OsString) -> Result<Vec<Source>, CliError> {
    let text = argument.to_string_lossy();
    if Path::new(argument).symlink_metadata().is_ok() {
        return Ok(vec![Source::Path(argument.clone())]);
    }
    if input::is_link(&text) {
        return Ok(vec![Source::Text(text.into_owned())]);
    }
    // Windows's shells leave wildcards to the program.
    let paths: Vec<PathBuf> = glob::glob(&text).into_iter().flatten().flatten().collect();
    if paths.is_empty() {
        return Err(CliError::new(format!("there is no submission \"{text}\"")));
    }
    Ok(paths.into_iter().map(|path| Source::Path(path.into())).collect())
}

/// Names each path by the parts in which it differs from the others: `class/ana/main.js` and `class/ana.js` are `ana`.
fn with_names(sources: Vec<Source>) -> Vec<Student> {
    let parts_of = |source: &Source| {
        let Source::Path(path) = source else { return None };
        let path = std::path::absolute(path).unwrap_or(path.into());
        let path = match path.is_dir() {
            true => path,
            false if is_script(&path) && extension(&path.to_string_lossy()) == "txt" => {
                path.with_extension("").with_extension("")
            }
            false => path.with_extension(""),
        };
        let is_generic = path.file_name().is_some_and(|name| GENERIC_NAMES.iter().any(|generic| name == *generic));
        let path = if is_generic && sources.len() == 1 { path.parent()?.to_owned() } else { path };
        Some(path.iter().map(|part| part.to_string_lossy().into_owned()).collect())
    };
    let mut paths: Vec<Option<VecDeque<String>>> = sources.iter().map(parts_of).collect();
    let is_shared = |paths: &[Option<VecDeque<String>>], end: fn(&VecDeque<String>) -> Option<&String>| {
        let ends: BTreeSet<_> = paths.iter().flatten().map(end).collect();
        ends.len() == 1 && paths.iter().flatten().all(|parts| parts.len() > 1)
    };
    while is_shared(&paths, VecDeque::front) {
        paths.iter_mut().flatten().for_each(|parts| drop(parts.pop_front()));
    }
    while is_shared(&paths, VecDeque::back) {
        paths.iter_mut().flatten().for_each(|parts| drop(parts.pop_back()));
    }
    let names = (1..)
        .zip(paths)
        .map(|(number, parts)| parts.map_or(format!("link {number}"), |parts| Vec::from(parts).join("/")));
    names.zip(sources).map(|(name, source)| Student { name, email: None, source }).collect()
}

fn unique_file_name(name: &str, taken: &mut BTreeSet<String>) -> String {
    let safe =
        name.chars().take(MAX_FILE_NAME_CHARS).map(|c| if c.is_alphanumeric() || "-.@".contains(c) { c } else { '_' });
    let safe: String = safe.collect();
    let stem = Some(safe.trim_matches(['.', '-'])).filter(|stem| !stem.is_empty()).unwrap_or("_");
    let mut candidates = (1..).map(|number| if number == 1 { stem.to_owned() } else { format!("{stem}-{number}") });
    // File systems may ignore case.
    candidates.find(|candidate| taken.insert(candidate.to_lowercase())).expect("the numbers do not run out")
}
