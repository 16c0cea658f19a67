//! Checks the names that users write, and quotes their text in messages.

use crate::sim::is_invisible;

/// Returns an error message if a name is invalid.
pub fn name_error(name: &str) -> Option<String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let is_invalid = name.is_empty() || name.len() > 40 || !name.chars().all(is_allowed);
    is_invalid.then(|| tr!("expected up to 40 letters, digits, hyphens and underscores, found \"{}\"", excerpt(name)))
}

/// Shortens untrusted text for quoting in a message.
pub fn excerpt(text: &str) -> String {
    sanitize(text, 60)
}

/// Truncates text to a number of characters and replaces invisible ones.
pub fn sanitize(text: &str, max_chars: usize) -> String {
    let mut chars = text.chars().map(|c| match c {
        '\n' | '\t' => ' ',
        c if is_invisible(c) => '\u{fffd}',
        c => c,
    });
    let mut text: String = chars.by_ref().take(max_chars).collect();
    if chars.next().is_some() {
        text.push('…');
    }
    text
}
