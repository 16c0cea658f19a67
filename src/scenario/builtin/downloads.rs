//! The built-in documents that the site's page has downloaded. They are the same as those that other builds contain.

use std::cell::Cell;

use crate::scenario::{Problem, ProblemKind};

/// Returns the JSON of a built-in scenario, if it has arrived.
type Downloads = fn(&str) -> Option<String>;

thread_local! {
    static DOWNLOADS: Cell<Downloads> = const { Cell::new(|_| None) };
}

#[cfg(target_arch = "wasm32")]
pub fn set_downloads(downloads: Downloads) {
    DOWNLOADS.set(downloads);
}

pub fn get(name: &str) -> Result<String, Problem> {
    let missing = || Problem::of(ProblemKind::Unreadable, "", tr!("the scenario “{name}” could not be downloaded"));
    DOWNLOADS.get()(name).ok_or_else(missing)
}
