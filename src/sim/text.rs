//! Shortens untrusted text, and makes it safe to show.

use std::borrow::Cow;

use super::is_invisible;

/// The number of characters of a user's text that an error message quotes.
const MAX_EXCERPT_CHARS: usize = 60;

/// Keeps the first `max_chars` characters, followed by an ellipsis if there were more.
pub(crate) fn truncate(text: &str, max_chars: usize) -> Cow<'_, str> {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => [&text[..end], "…"].concat().into(),
        None => text.into(),
    }
}

/// Truncates text to one line in which invisible characters are visible.
pub(crate) fn sanitize(text: &str, max_chars: usize) -> String {
    let replace = |c| match c {
        '\t' | '\n' | '\r' => ' ',
        c if is_invisible(c) => char::REPLACEMENT_CHARACTER,
        c => c,
    };
    truncate(text, max_chars).chars().map(replace).collect()
}

/// Sanitizes text for quoting in an error message.
pub(crate) fn excerpt(text: &str) -> String {
    sanitize(text, MAX_EXCERPT_CHARS)
}

/// Fits a program's output into `max_chars`, including the ellipsis, with spaces for invisible characters. The result
/// enters digests.
pub(crate) fn printable(text: &str, max_chars: usize) -> String {
    // Libraries log every message, and nearly all of that is short ASCII.
    if text.len() <= max_chars && text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return text.to_owned();
    }
    let is_long = text.chars().nth(max_chars).is_some();
    truncate(text, max_chars - usize::from(is_long)).replace(is_invisible, " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_longer_text_is_cut_and_marked() {
        assert_eq!(["", "äöü", "äöüß"].map(|text| truncate(text, 3)), ["", "äöü", "äöü…"]);
        assert_eq!(["abc", "äöü", "abcd"].map(|text| printable(text, 3)), ["abc", "äöü", "ab…"]);
    }

    #[test]
    fn invisible_characters_are_replaced() {
        assert_eq!(sanitize("a\r\nb\u{202e}\x1b", 9), "a  b\u{fffd}\u{fffd}");
        assert_eq!(printable("a\r\nb\u{202e}\x1b", 9), "a  b  ");
    }
}
