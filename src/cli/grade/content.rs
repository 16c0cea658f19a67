//! Finds the link or the code in a submission, and reads nothing outside it.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;
use tempfile::TempDir;

use crate::cli::destination::extension;
use crate::cli::input;
use crate::cli::output::CliError;
use crate::cli::test::sources::{Program, SourceError, find_main, is_script};
use crate::link::{self, Builtins, DecodedLink, ScenarioCatalog};
use crate::player::FetchedCatalog;
use crate::scenario::{Code, Document, RecordingOptions};
use crate::timeline::Moment;

use super::archive::{self, is_clutter};
use super::submission::Source;

/// A larger file is not searched for a link.
const MAX_TEXT_BYTES: u64 = 4 << 20;
const EMPTY: &str = "the submission is empty";
const ONE_EACH: &str = "If these are several students' work, name each (FOLDER/*), or list their links in a CSV file";

/// Returns the distinct links in a text, which may be prose, HTML or a browser's shortcut file.
pub fn find_links(text: &str) -> Vec<&str> {
    /// A fragment with its URL if it has one. A bare `1.raft` could be a numbered list, so it needs its `#`.
    static LINK: LazyLock<Regex> = LazyLock::new(|| {
        let (url, tilde) = (r#"(?:\w+://[^\s#"<>]*)?#"#, r"z?(?:\\?~|%7[Ee])");
        let start = format!(r"{url}\d+\.|(?:{url}|\b)\d+{tilde}");
        Regex::new(&format!(r"(?:{start})[\d-]*[a-z](?:[\w.~%-]|\\[~_])*\w")).expect("the pattern is valid")
    });
    let mut seen = std::collections::BTreeSet::new();
    LINK.find_iter(text).map(|found| found.as_str()).filter(|link| seen.insert(*link)).collect()
}

/// Decodes the one answer in a text. Beside it may be a shortened copy, or the link that the teacher handed out.
fn decode(text: &str, catalog: &dyn ScenarioCatalog) -> Result<DecodedLink, CliError> {
    let (decoded, errors): (Vec<_>, Vec<_>) =
        find_links(text).iter().map(|link| link::read_with(link, catalog)).partition(Result::is_ok);
    let mut links: Vec<DecodedLink> = decoded.into_iter().flatten().collect();
    links.dedup_by(|a, b| a.moment == b.moment);
    let is_touched = |link: &DecodedLink| link.moment != Moment::start_of(&link.moment.document);
    if links.iter().any(is_touched) {
        links.retain(is_touched);
    }
    match links.len() {
        1 => Ok(links.remove(0)),
        0 if text.trim().is_empty() => Err(CliError::new(EMPTY)),
        // A mail program may have wrapped the link.
        0 => link::read_with(text, catalog).map_err(|_| match errors.into_iter().find_map(Result::err) {
            Some(error) => CliError::new(error.told),
            None => CliError::new("the submission has no Faultline link"),
        }),
        count => Err(CliError::new(format!("expected 1 link, found {count}. {ONE_EACH}"))),
    }
}

impl Source {
    /// A link may only name the teacher's scenario, if the student opened it with `?src=`.
    pub fn read_link(&self, assignment: &Document) -> Result<DecodedLink, CliError> {
        match self {
            Source::Text(text) => decode(text, &FetchedCatalog(assignment)),
            Source::Path(path) => decode(&Files::open(path.as_ref())?.text_with_link()?, &FetchedCatalog(assignment)),
        }
    }

    /// A link is never resolved against the teacher's scenario here, whose code may be the solution.
    pub fn read_code(&self, assignment: &Document) -> Result<Code, CliError> {
        let code = match self {
            Source::Text(text) => decode(text, &Builtins)?.moment.document.code.clone(),
            Source::Path(path) => Files::open(path.as_ref())?.code(assignment)?,
        };
        let code = code.ok_or_else(|| CliError::new("the submitted scenario has no code"))?;
        if code.files.values().all(|text| text.trim().is_empty()) { Err(CliError::new(EMPTY)) } else { Ok(code) }
    }

    pub fn find_executable(&self, name: &Path) -> Result<PathBuf, CliError> {
        match self {
            Source::Path(path) if Path::new(path).is_dir() => Ok(Path::new(path).join(name)),
            _ => Err(CliError::new(format!("expected a folder with the executable {}", name.display()))),
        }
    }
}

/// A file, or the content of a folder or an archive.
struct Files {
    /// The canonical path of the file, or of the outermost folder that does not just wrap another.
    root: PathBuf,
    /// The regular files directly in the root, or the root itself.
    files: Vec<PathBuf>,
    _unpacked: Option<TempDir>,
}

impl Files {
    fn open(path: &Path) -> Result<Files, CliError> {
        let unreadable = |error| CliError::from(SourceError::Unreadable(path.to_owned(), error));
        let (mut root, mut files) = descend(path).map_err(unreadable)?;
        let mut unpacked = None;
        if let [file] = &files[..]
            && has_extension(file, &["zip"])
        {
            let folder = unpacked.insert(archive::unpack(file).map_err(unreadable)?);
            (root, files) = descend(folder.path()).map_err(unreadable)?;
        }
        Ok(Files { root, files, _unpacked: unpacked })
    }

    fn text_with_link(&self) -> Result<String, CliError> {
        let read = |file: &PathBuf| match file.metadata() {
            Ok(metadata) if metadata.len() > MAX_TEXT_BYTES => Err(CliError::new("the file is too large for a link")),
            _ if has_extension(file, &["docx", "odt", "pdf"]) => {
                Err(CliError::new("expected the link in a text or HTML file"))
            }
            _ => Ok(input::read(file)?),
        };
        match &self.files[..] {
            [] if self.root.read_dir().is_ok_and(|entries| entries.count() == 0) => Err(CliError::new(EMPTY)),
            [] => Err(CliError::new(format!("expected a file directly in the submission. {ONE_EACH}"))),
            [file] => read(file),
            files => Ok(files.iter().filter_map(|file| read(file).ok()).collect::<Vec<_>>().join("\n")),
        }
    }

    fn code(&self, assignment: &Document) -> Result<Option<Code>, CliError> {
        let scripts: Vec<&PathBuf> =
            self.files.iter().filter(|file| is_script(file) || has_extension(file, &["ts", "mts"])).collect();
        let expected = assignment.code.iter().map(|code| self.root.join(&code.main)).find(|file| file.is_file());
        let declared = expected.or_else(|| find_main(&self.root).ok().filter(|_| self.root.is_dir()));
        let main = match (&declared, &scripts[..], &self.files[..]) {
            (Some(main), ..) | (None, &[main], _) => main,
            (None, [], [file]) if has_extension(file, &["json", "toml"]) => {
                return Ok(input::read_document(&file.to_string_lossy(), &RecordingOptions::default())?.0.code);
            }
            (None, [], _) => {
                let text = self.text_with_link()?;
                if find_links(&text).is_empty() {
                    return Err(CliError::new("expected a .js file or a link. Other languages are graded with --bin"));
                }
                return Ok(decode(&text, &Builtins)?.moment.document.code.clone());
            }
            (None, ..) => {
                return Err(CliError::new(format!("there are {} scripts, but no main.js. {ONE_EACH}", scripts.len())));
            }
        };
        Ok(Some(Program::read_within(main, Some(&self.root))?.code))
    }
}

/// Skips folders that only wrap another, and returns the root and its files. Symbolic links in a folder are left out.
fn descend(path: &Path) -> std::io::Result<(PathBuf, Vec<PathBuf>)> {
    let mut root = path.canonicalize()?;
    if root.is_file() {
        return Ok((root.clone(), vec![root]));
    }
    loop {
        let entries = root.read_dir()?.flatten().filter(|entry| !is_clutter(&entry.file_name()));
        let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).filter(|path| !path.is_symlink()).collect();
        match &paths[..] {
            [only] if only.is_dir() => root.clone_from(only),
            _ => {
                paths.retain(|path| path.is_file());
                paths.sort_unstable();
                return Ok((root, paths));
            }
        }
    }
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    extensions.contains(&&*extension(&path.to_string_lossy()))
}
