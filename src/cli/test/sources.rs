//! Reads a JavaScript program from disk. Only the files that it imports are read, because they all travel in a link.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use crate::cli::input;
use crate::cli::output::CliError;
use crate::scenario::{Code, MAX_LIST_LEN, Problem};

use super::imports;

const MAX_PROGRAM_MB: u64 = 8;
/// The endings that an import may omit, in the order in which `js/env/resolve.cjs` tries them.
const OMITTED_ENDINGS: [&str; 11] =
    ["", ".js", ".mjs", ".cjs", ".json", "/index.js", "/index.mjs", "/index.cjs", "/index.json", ".ts", "/index.ts"];
const OTHER_LANGUAGES: [&str; 5] = ["py", "go", "rs", "rb", "java"];
/// The main file of a folder whose package.json names none.
const MAIN_FILES: [&str; 2] = ["main", "index"];
const TEST_WORDS: [&str; 4] = ["test", "tests", "spec", "config"];

#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    #[error("{0}: cannot be read: {1}")]
    Unreadable(PathBuf, std::io::Error),
    #[error("{0}: {1}")]
    Invalid(PathBuf, Problem),
    #[error("{0}: expected a JavaScript file, or a folder with main.js, index.js or a package.json with \"main\"")]
    NoMain(PathBuf),
    #[error(
        "{0}: TypeScript must be bundled first: esbuild FILE --bundle --platform=node --external:faultline/node --outfile=main.js (with --format=esm for top-level await)"
    )]
    TypeScript(PathBuf),
    #[error("{0}: this is not JavaScript. Other languages run with --bin")]
    OtherLanguage(PathBuf),
    #[error("{0}: with this file, the program exceeds the limit of {MAX_LIST_LEN} files or {MAX_PROGRAM_MB} MB")]
    TooLarge(PathBuf),
    #[error("{0}: this file is outside the submission. A program with several files must be a folder or a zip archive")]
    Outside(PathBuf),
}

impl From<SourceError> for CliError {
    fn from(error: SourceError) -> CliError {
        CliError::new(error.to_string())
    }
}

pub struct Program {
    pub code: Code,
    /// The folder to which the paths in `code` are relative: the deepest that no import leaves.
    pub root: PathBuf,
}

impl Program {
    /// Reads a main file, or a folder's main file, with its imports. An import that names no file is left for the
    /// program to catch, or to fail on at its line.
    pub fn read(path: &Path) -> Result<Program, SourceError> {
        Program::read_within(path, None)
    }

    /// Like [`Program::read`], but reads nothing outside `boundary`, the canonical path of a file or a folder.
    pub fn read_within(path: &Path, boundary: Option<&Path>) -> Result<Program, SourceError> {
        let main = find_main(path)?;
        if main.extension().is_some_and(|extension| OTHER_LANGUAGES.iter().any(|other| extension == *other)) {
            return Err(SourceError::OtherLanguage(main));
        }
        let mut root = main.parent().unwrap_or(&main).to_owned();
        let (mut files, mut pending, mut bytes) = (BTreeMap::new(), vec![main.clone()], 0);
        while let Some(file) = pending.pop() {
            if files.contains_key(&file) {
                continue;
            }
            if boundary.is_some_and(|boundary| !file.canonicalize().is_ok_and(|file| file.starts_with(boundary))) {
                return Err(SourceError::Outside(file));
            }
            if file.extension().is_some_and(|extension| extension == "ts" || extension == "mts") {
                return Err(SourceError::TypeScript(file));
            }
            bytes += file.metadata().map_err(|error| SourceError::Unreadable(file.clone(), error))?.len();
            if files.len() == MAX_LIST_LEN || bytes > MAX_PROGRAM_MB << 20 {
                return Err(SourceError::TooLarge(file));
            }
            let text = input::read(&file).map_err(|problem| SourceError::Invalid(file.clone(), problem))?;
            for (imported, top) in imports::specifiers(&text).into_iter().filter_map(|name| resolve(&file, name)) {
                pending.extend(imported);
                if root.starts_with(&top) {
                    root = top;
                }
            }
            files.insert(file, text);
        }
        let relative = |file: &Path| {
            let parts: Vec<_> = file.iter().skip(root.iter().count()).map(|part| part.to_string_lossy()).collect();
            parts.join("/")
        };
        let files = files.into_iter().map(|(file, text)| (relative(&file), text)).collect();
        Ok(Program { code: Code { main: relative(&main), files }, root })
    }

    /// Returns the paths of its files on disk.
    pub fn paths(&self) -> Vec<String> {
        self.code.files.keys().map(|path| self.root.join(path).to_string_lossy().into_owned()).collect()
    }
}

pub fn find_main(path: &Path) -> Result<PathBuf, SourceError> {
    let canonical = |path: &Path| path.canonicalize().map_err(|error| SourceError::Unreadable(path.to_owned(), error));
    let found = canonical(path)?;
    if found.is_file() {
        return Ok(found);
    }
    let named = || MAIN_FILES.iter().find_map(|name| complete(&found.join(name)));
    let main = declared_main(&found).or_else(named).or_else(|| guess_main(&found));
    canonical(&main.ok_or_else(|| SourceError::NoMain(path.to_owned()))?)
}

/// Returns the file that a folder's package.json names as `main`.
fn declared_main(folder: &Path) -> Option<PathBuf> {
    let manifest = Some(folder.join("package.json")).filter(|file| file.is_file())?;
    let manifest: serde_json::Value = serde_json::from_str(&input::read(manifest).ok()?).ok()?;
    complete(&folder.join(manifest["main"].as_str()?))
}

/// Returns the only script of a folder that is neither a test nor imported by another, as the page's import does.
fn guess_main(folder: &Path) -> Option<PathBuf> {
    let paths = folder.read_dir().ok()?.flatten().map(|entry| entry.path());
    let mut scripts: Vec<PathBuf> =
        paths.filter(|path| is_script(path) && !path.is_symlink() && !is_test(path)).collect();
    let mut imported = Vec::new();
    for script in &scripts {
        let text = input::read(script).ok()?;
        imported.extend(
            imports::specifiers(&text)
                .into_iter()
                .filter_map(|name| resolve(script, name))
                .flat_map(|(files, _)| files),
        );
    }
    scripts.retain(|script| !imported.contains(script));
    scripts.pop().filter(|_| scripts.is_empty())
}

/// Returns whether the name of a file or a folder marks it as a test or as configuration.
pub fn is_test(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    name.split(|c: char| !c.is_alphanumeric()).any(|word| TEST_WORDS.contains(&word))
}

/// Returns whether a file is JavaScript. Mail programs and some editors add `.txt` to its name.
pub fn is_script(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    !name.starts_with('.')
        && [".js", ".mjs", ".cjs"].iter().any(|ending| name.trim_end_matches(".txt").ends_with(ending))
}

/// Returns the files that a relative specifier needs, and the highest folder on the way there.
fn resolve(importer: &Path, specifier: &str) -> Option<(Vec<PathBuf>, PathBuf)> {
    if !matches!(specifier.split('/').next(), Some("." | "..")) || specifier.contains(['\\', ':']) {
        return None;
    }
    let mut path = importer.parent()?.to_owned();
    let mut top = path.clone();
    for part in specifier.split('/') {
        match part {
            "" | "." => {}
            ".." => path = path.parent()?.to_owned(),
            _ => path.push(part),
        }
        if top.starts_with(&path) {
            top.clone_from(&path);
        }
    }
    let is_folder = matches!(specifier.rsplit('/').next(), Some("" | "." | ".."));
    let found = complete(&if is_folder { path.join("index") } else { path.clone() });
    // TypeScript imports `a.ts` as `a.js`.
    let found =
        found.or_else(|| Some(path.with_extension("ts")).filter(|ts| specifier.ends_with(".js") && ts.is_file()));
    // A file of that name precedes the folder's `main`, which precedes its index.
    let is_file = found.as_ref().is_some_and(|file| file.parent() != Some(&path));
    match declared_main(&path).filter(|main| !is_file && !main.components().any(|part| part == Component::ParentDir)) {
        Some(main) => Some((vec![path.join("package.json"), main.components().collect()], top)),
        None => Some((vec![found?], top)),
    }
}

fn complete(path: &Path) -> Option<PathBuf> {
    let with_ending = |ending: &&str| match ending.strip_prefix('/') {
        Some(name) => path.join(name),
        None => path.with_added_extension(ending.trim_start_matches('.')),
    };
    OMITTED_ENDINGS.iter().map(with_ending).find(|file| file.is_file())
}
