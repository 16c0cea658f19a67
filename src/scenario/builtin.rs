//! The built-in documents: every file in static/scenarios, compiled in by the build script.

use super::{Document, Problem};

/// The scenario that a page without a link opens.
pub const OPENING: &str = "chat";

/// A built-in document, as the build script has it.
struct Entry {
    name: &'static str,
    title: &'static str,
    difficulty: Difficulty,
    json: &'static str,
}

/// How much background a built-in scenario assumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Difficulty {
    Beginner,
    Intermediate,
    Advanced,
}

include!(concat!(env!("OUT_DIR"), "/scenarios.rs"));

/// The names of the built-in documents, ascending.
pub fn builtins() -> impl Iterator<Item = &'static str> + Clone {
    titles().map(|(name, _)| name)
}

/// The names of the built-in documents, ascending, and what they are called.
pub fn titles() -> impl Iterator<Item = (&'static str, &'static str)> + Clone {
    ENTRIES.iter().map(|entry| (entry.name, entry.title))
}

/// All of them one after another, each with its shelf: the ideas as the article has them, its systems, and what both stand
/// on.
pub fn in_order() -> impl Iterator<Item = (&'static str, &'static str)> + Clone {
    let [systems, ideas, rest @ ..] = &SHELVES;
    [ideas, systems].into_iter().chain(rest).flat_map(|(shelf, names)| names.iter().map(|name| (*shelf, *name)))
}

/// What a built-in document is called.
pub fn title(name: &str) -> &'static str {
    titles().find(|(other, _)| *other == name).map_or("", |(_, title)| title)
}

/// The difficulty of a built-in scenario, or `None` for an unknown name.
pub fn difficulty(name: &str) -> Option<Difficulty> {
    ENTRIES.iter().find(|entry| entry.name == name).map(|entry| entry.difficulty)
}

/// A built-in document.
///
/// # Errors
/// For a name that is not there, the nearest one.
pub fn builtin(name: &str) -> Result<Document, Problem> {
    let found = ENTRIES.iter().find(|entry| entry.name == name);
    let entry = found.ok_or_else(|| Problem::unknown("", "built-in scenario", name, builtins()))?;
    Document::from_own(entry.json)
}
