//! Scenarios that are not built in: read from a file, or fetched from the URL in `?src=`.

use crate::link::{Builtins, Shelf};
use crate::model::Violation;
use crate::scenario::{Document, Problem, recording};

/// The number of errors listed for an invalid document.
const MAX_ERRORS: usize = 3;

/// The result of a `?src=` fetch, which the UI passes in place of a URL fragment.
pub struct Fetched<'a> {
    /// Empty if the fetch failed.
    pub host: &'a str,
    /// The fragment of the page's own URL.
    pub fragment: &'a str,
    /// The document, or the error message if the fetch failed.
    pub body: &'a str,
}

impl Fetched<'_> {
    /// Parses `src\n<host>\n<fragment>\n<body>`. A real fragment cannot contain a newline, so it yields `None`.
    pub fn parse(text: &str) -> Option<Fetched<'_>> {
        let mut lines = text.strip_prefix("src\n")?.splitn(3, '\n');
        let mut next = || lines.next().unwrap_or_default();
        Some(Fetched { host: next(), fragment: next(), body: next() })
    }
}

/// The contents of a file.
pub struct Imported {
    pub document: Document,
    /// Whether the file is a recording of another system.
    pub is_recording: bool,
    /// The violation found in a recording.
    pub violation: Option<Violation>,
}

/// Parses a JSON scenario or a Jepsen, Maelstrom or ShiViz recording. The error is a message for the user.
pub fn parse(text: &str) -> Result<Imported, String> {
    if let Some(recorded) = recording(text) {
        let recorded = recorded.map_err(|problems| describe(&problems))?;
        return Ok(Imported { document: recorded.document, is_recording: true, violation: recorded.broken });
    }
    if !text.trim_start_matches('\u{feff}').trim_start().starts_with('{') {
        let known = "a scenario (JSON), or a recording of Jepsen, Maelstrom or ShiViz";
        return Err(format!("Nothing here can read this. Expected {known}."));
    }
    let document = Document::from_json(text).map_err(|problems| describe(&problems))?;
    Ok(Imported { document, is_recording: false, violation: None })
}

/// Summarizes the errors of a document for the user.
pub fn describe(problems: &[Problem]) -> String {
    let first: Vec<String> = problems.iter().take(MAX_ERRORS).map(ToString::to_string).collect();
    let more = problems.len() - first.len();
    let more = if more > 0 { format!(" And {more} more.") } else { String::new() };
    format!("This scenario cannot be opened: {}.{more}", first.join("; "))
}

/// The built-in scenarios plus a fetched one, which links can then refer to by name.
pub struct WithFetched<'a>(pub &'a Document);

impl Shelf for WithFetched<'_> {
    fn names(&self) -> Vec<&str> {
        Builtins.names().into_iter().filter(|name| *name != self.0.name).chain([&*self.0.name]).collect()
    }
    fn find(&self, name: &str) -> Option<Document> {
        if name == self.0.name { Some(self.0.clone()) } else { Builtins.find(name) }
    }
}
