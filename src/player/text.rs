//! Formats error messages for display.

/// Capitalizes an error message and ends it with a period, so that it can be shown on its own.
pub fn sentence_case(text: &str) -> String {
    let mut chars = text.chars();
    let first = chars.next().map(|first| first.to_ascii_uppercase().to_string()).unwrap_or_default();
    let end = if text.ends_with(['.', '?', '!']) { "" } else { "." };
    format!("{first}{}{end}", chars.as_str())
}

/// Returns a fixed phrase in the page's language, for output that does not pass through the UI.
pub fn translated(phrase: &str) -> String {
    tr!("{phrase}")
}
