//! The built-in documents: every file in static/scenarios, compiled in by the build script.

use super::{Document, Problem};

/// The scenario that a page without a link opens.
pub const OPENING: &str = "chat";

/// A built-in document, as the build script has it.
struct Entry {
    name: &'static str,
    title: &'static str,
    json: &'static str,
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

/// Where each stands among its like, in an order in which one may go through them: the systems of the article, its ideas as
/// it has them, and the protocols that both stand on.
pub const SHELVES: [(&str, &[&str]); 8] = [
    ("Systems", &["chat", "chat-pair", "internet", "cloud", "telephone", "cellular", "mmo", "aircraft"]),
    (
        "Ideas",
        &[
            "one-computer",
            "shared-state",
            "concurrency",
            "independent-failures",
            "task-delegation",
            "latency",
            "observability",
            "deployment",
            "scaling",
            "breaking-up-tasks",
            "specialised-parts",
            "the-body",
            "fault-tolerance",
        ],
    ),
    ("Agreement", &["raft", "paxos", "two-phase-commit", "saga", "lease", "election", "generals", "pbft"]),
    ("Time", &["logical-clocks", "clock-synchronisation"]),
    ("Copies", &["primary-backup", "chain-replication", "quorum", "consistent-hashing", "merkle-trees", "crdt"]),
    ("Membership and news", &["detectors", "swim", "gossip"]),
    ("Traffic", &["balancing", "overload", "tied-requests", "queue", "log", "cache", "autoscaling"]),
    ("Redundancy", &["voting"]),
];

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

/// A built-in document.
///
/// # Errors
/// For a name that is not there, the nearest one.
pub fn builtin(name: &str) -> Result<Document, Problem> {
    let found = ENTRIES.iter().find(|entry| entry.name == name);
    let entry = found.ok_or_else(|| Problem::unknown("", "built-in scenario", name, builtins()))?;
    Document::from_own(entry.json)
}
