//! The built-in documents that the site's page has downloaded. They are the same as those that other builds contain.

use std::cell::Cell;

use crate::scenario::{Document, Problem, ProblemKind};

/// Returns the JSON of a built-in scenario, if it has arrived.
type Downloads = fn(&str) -> Option<String>;

thread_local! {
    static DOWNLOADS: Cell<Downloads> = const { Cell::new(|_| None) };
}

#[cfg(target_arch = "wasm32")]
pub fn set_downloads(downloads: Downloads) {
    DOWNLOADS.set(downloads);
}

pub fn parse(name: &str) -> Result<Document, Problem> {
    let json = DOWNLOADS.get()(name);
    Document::from_builtin_json(&json.ok_or_else(|| {
        Problem::of(ProblemKind::Unreadable, "", tr!("the scenario “{name}” could not be downloaded"))
    })?)
}
