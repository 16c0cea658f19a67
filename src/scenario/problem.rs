//! Errors in a document, each with its location and a suggested fix.

use std::fmt;

pub(super) use crate::sim::excerpt;
pub use crate::sim::is_invisible;
use crate::sim::nearest_hint;
use crate::sim::sanitize;

use super::ProblemKind;

/// One error in a document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The cause. Match on this rather than on the message, whose wording and language can change.
    pub kind: ProblemKind,
    /// The path, such as `groups[1].config.heartbeat`. Empty for the whole document.
    pub at: String,
    /// The message: what is wrong, what was expected, and the nearest valid name for a misspelling.
    pub told: String,
}

/// Introduces the valid names, after a clause and after a sentence.
const CHOICES: [&str; 2] = ["; available: ", " Available: "];

impl Problem {
    /// Creates a problem of the kind [`ProblemKind::Other`], for code outside this crate. Both arguments are truncated,
    /// and invisible characters are replaced.
    pub fn new(path: impl AsRef<str>, message: impl AsRef<str>) -> Problem {
        Problem::of(ProblemKind::Other, path, message)
    }

    /// Creates a problem. Both arguments may quote untrusted input, so they are truncated and invisible characters
    /// are replaced.
    pub(crate) fn of(kind: ProblemKind, path: impl AsRef<str>, message: impl AsRef<str>) -> Problem {
        Problem { kind, at: sanitize(path.as_ref(), 160), told: sanitize(message.as_ref(), 700) }
    }

    /// Places the problem at `path`. Its previous location, if any, becomes part of the message.
    pub(super) fn within(self, path: &str) -> Problem {
        Problem::of(self.kind, path, self.to_string())
    }

    /// Creates a problem for an unknown name, which lists the valid names and suggests the nearest one.
    pub fn unknown<'a>(
        path: impl AsRef<str>,
        category: &str,
        name: &str,
        mut names: impl Iterator<Item = &'a str>,
    ) -> Problem {
        Problem::unknown_dyn(path.as_ref(), category, name, &mut names)
    }

    /// Returns a message without the list of valid names, for which a notice has no room.
    pub(crate) fn without_choices(message: &str) -> &str {
        CHOICES.iter().find_map(|start| message.rsplit_once(start)).map_or(message, |(cause, _)| cause)
    }

    fn unknown_dyn(path: &str, category: &str, name: &str, names: &mut dyn Iterator<Item = &str>) -> Problem {
        let mut names: Vec<&str> = names.collect();
        names.dedup();
        let hint = nearest_hint(name, names.iter().copied());
        let mut message = tr!("there is no {category} \"{}\"{hint}", excerpt(name));
        message.push_str(match (names.is_empty(), hint.is_empty()) {
            (true, _) => "; none are defined",
            (_, true) => CHOICES[0],
            _ => CHOICES[1],
        });
        // Enough room for all event names, but not for every node of a large group.
        let mut remaining = 480usize;
        for (index, valid) in names.iter().enumerate() {
            remaining = remaining.saturating_sub(valid.len() + 2);
            message.push_str(if index > 0 { ", " } else { "" });
            message.push_str(if remaining > 0 { valid } else { "…" });
            if remaining == 0 {
                break;
            }
        }
        Problem::of(ProblemKind::UnknownName, path, message)
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.at.is_empty() { f.write_str(&self.told) } else { write!(f, "{}: {}", self.at, self.told) }
    }
}

impl std::error::Error for Problem {}
