//! The built-in documents: every file in static/scenarios, compiled in by the build script.

use super::{Document, Problem};

/// The scenario that a page without a link opens.
pub const OPENING: &str = "chat";

/// A built-in document, as the build script has it.
struct Entry {
    name: &'static str,
    title: &'static str,
    difficulty: Difficulty,
    keywords: &'static [&'static str],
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

/// Returns other words for a built-in scenario's topic, such as `kafka` for `log`.
pub fn keywords(name: &str) -> &'static [&'static str] {
    ENTRIES.iter().find(|entry| entry.name == name).map_or(&[], |entry| entry.keywords)
}

/// Finds built-in scenarios by name, title or keyword, ignoring letter case and punctuation.
///
/// Returns their names, each with whether the query is all of such a term. If any is, partial matches are left out.
pub fn search_builtins(query: &str) -> Vec<(&'static str, bool)> {
    let plain =
        |text: &str| text.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect::<String>();
    let query = plain(query);
    let find = |matches: &dyn Fn(&Entry) -> bool, exact: bool| {
        let found: Vec<_> = ENTRIES.iter().filter(|entry| matches(entry)).map(|entry| (entry.name, exact)).collect();
        (!found.is_empty()).then_some(found)
    };
    let terms = |entry: &Entry| [entry.name, entry.title].into_iter().chain(entry.keywords.iter().copied());
    let starts_a_word = |term: &str| {
        let words: Vec<&str> = term.split(|c: char| !c.is_alphanumeric()).collect();
        (0..words.len()).any(|first| plain(&words[first..].concat()).starts_with(&query))
    };
    find(&|entry| plain(entry.name) == query, true)
        .or_else(|| find(&|entry| terms(entry).any(|term| plain(term) == query), true))
        .or_else(|| find(&|entry| query.len() >= 4 && terms(entry).any(starts_a_word), false))
        .unwrap_or_default()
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
