//! Helpers that build and run simulations.

use std::rc::Rc;

use faultline::model::Record;
use faultline::scenario::{Document, Run, SimAction, builtin};
use faultline::sim::{RngPurpose, RngStream, Time};
use faultline::timeline::{Cursor, Moment};

/// Returns the time `seconds` after the start.
pub fn secs(seconds: u64) -> Time {
    Time(seconds * 1_000_000)
}

/// Returns the time `millis` after the start.
pub fn millis(millis: u64) -> Time {
    Time(millis * 1_000)
}

/// Returns a cursor after all events at the time.
pub fn cursor_at(at: Time) -> Cursor {
    Cursor { at, steps: None }
}

/// Returns an action that crashes the node and keeps its disk.
pub fn kill(node: &str) -> SimAction {
    SimAction::Kill { node: node.to_owned(), disk: false }
}

/// Returns two node or group names, as link actions take them.
pub fn pair(a: &str, b: &str) -> (String, String) {
    (a.to_owned(), b.to_owned())
}

/// Returns a random stream for a test's own choices.
pub fn seeded_rng(seed: u64) -> RngStream {
    RngStream::new(seed, RngPurpose::Faults)
}

/// Returns a random item, or `None` if there are none.
pub fn choose<T>(items: impl IntoIterator<Item = T>, rng: &mut RngStream) -> Option<T> {
    let items: Vec<T> = items.into_iter().collect();
    let index = rng.below(items.len().max(1) as u64) as usize;
    items.into_iter().nth(index)
}

/// Returns an action that changes a setting, or that adds or removes a part.
pub fn set(node: &str, field: &str, value: &str) -> SimAction {
    SimAction::Set { node: node.to_owned(), field: field.to_owned(), value: faultline::sim::Value::text(value) }
}

/// Returns the architecture that a Mermaid flowchart imports as.
#[track_caller]
pub fn import(flowchart: &str) -> Rc<Document> {
    faultline::player::Player::from_text(flowchart).unwrap().timeline().document().clone()
}

/// Returns a built-in scenario.
#[track_caller]
pub fn scenario(name: &str) -> Rc<Document> {
    Rc::new(builtin(name).unwrap_or_else(|problem| panic!("{name}: {problem}")))
}

/// Reads a scenario from its source file, which includes the lesson.
#[expect(clippy::disallowed_methods, reason = "the tests read the scenario files")]
pub fn load_scenario(name: &str) -> Document {
    let path = format!("{}/static/scenarios/{name}.toml", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    Document::from_toml(&text).unwrap_or_else(|problems| panic!("{name}: {problems:?}"))
}

/// Parses a document that must be valid.
#[track_caller]
pub fn parse_document(toml: &str) -> Document {
    Document::from_toml(toml).unwrap_or_else(|problems| panic!("{problems:?}"))
}

/// Returns the chat service with a lesson whose steps share one run and have tasks.
pub fn task_lesson() -> Document {
    Document::from_json(include_str!("../fixtures/lessons/tasks.json")).expect("the document is valid")
}

/// Returns the start of a document's run, with the document's own seed and no actions.
pub fn initial_moment(document: impl Into<Rc<Document>>) -> Moment {
    let document = document.into();
    Moment { seed: document.seed, document, settings: Vec::new(), acts: Vec::new(), cursor: Cursor::default() }
}

/// Starts a run of a document that must be valid.
#[track_caller]
pub fn start_run(document: impl Into<Rc<Document>>, seed: u64) -> Run {
    Run::new(document.into(), seed).unwrap_or_else(|problems| panic!("{problems:?}"))
}

/// Runs a document from the start until the time.
#[track_caller]
pub fn simulate(document: impl Into<Rc<Document>>, seed: u64, until: Time) -> (Run, Vec<Record>) {
    simulate_with_actions(document, seed, &[], until)
}

/// Runs a document until the time, and applies each action at its second.
#[track_caller]
pub fn simulate_with_actions(
    document: impl Into<Rc<Document>>,
    seed: u64,
    actions: &[(u64, SimAction)],
    until: Time,
) -> (Run, Vec<Record>) {
    let (mut run, mut records) = (start_run(document, seed), Vec::new());
    for (second, action) in actions {
        run.run_until(secs(*second), &mut records);
        run.act(action, &mut records).unwrap_or_else(|error| panic!("{action:?}: {error}"));
    }
    run.run_until(until, &mut records);
    (run, records)
}

/// Returns the names of the violated checks, sorted and without duplicates.
pub fn violated_checks(run: &Run) -> Vec<String> {
    let mut names: Vec<String> = run.violations().iter().map(|violation| violation.check.to_string()).collect();
    names.sort();
    names.dedup();
    names
}
