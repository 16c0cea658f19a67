//! Scenarios that are not built in: read from a file, or fetched from the URL in `?src=`.

use crate::link::{Builtins, ScenarioCatalog};
use crate::scenario::input::Input;
use crate::scenario::{Document, Problem, RecordingOptions};

/// The number of errors listed for an invalid document.
const MAX_ERRORS: usize = 3;

/// The result of a `?src=` fetch.
pub struct FetchResult<'a> {
    /// The host that answered and the text that it sent, or an error message.
    pub response: Result<(&'a str, &'a str), &'a str>,
    /// The fragment of the page's own URL.
    pub fragment: &'a str,
}

impl FetchResult<'_> {
    /// Parses `src\n<host>\n<fragment>\n<body>`, which a caller may pass in place of a URL fragment.
    /// Without a host, the body is an error message.
    pub fn parse(text: &str) -> Option<FetchResult<'_>> {
        let mut lines = text.strip_prefix("src\n")?.splitn(3, '\n');
        let mut next = || lines.next().unwrap_or_default();
        let (host, fragment, body) = (next(), next(), next());
        Some(FetchResult { response: if host.is_empty() { Err(body) } else { Ok((host, body)) }, fragment })
    }
}

/// Parses a scenario or a recording. The error is a message for the user.
pub fn parse(text: &str, options: &RecordingOptions) -> Result<Input, String> {
    Input::parse(text, None, options).map_err(|problems| describe_errors(&problems))
}

/// Summarizes the errors of a file for the user.
pub fn describe_errors(problems: &[Problem]) -> String {
    let listed: Vec<String> = problems.iter().take(MAX_ERRORS).map(ToString::to_string).collect();
    let more = problems.len() - listed.len();
    let more = if more > 0 { tr!(" And {more} more.") } else { String::new() };
    tr!("This scenario cannot be opened: {}.{more}", listed.join("; "))
}

/// The built-in scenarios plus a fetched one, which links can then refer to by name.
pub struct FetchedCatalog<'a>(pub &'a Document);

impl ScenarioCatalog for FetchedCatalog<'_> {
    fn names(&self) -> Vec<&str> {
        Builtins.names().into_iter().filter(|name| *name != self.0.name).chain([&*self.0.name]).collect()
    }
    fn find(&self, name: &str) -> Option<Document> {
        if name == self.0.name { Some(self.0.clone()) } else { Builtins.find(name) }
    }
}
