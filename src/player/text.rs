//! Formats error messages and lesson text for display.

use crate::model::Glyph;

/// Capitalizes an error message and ends it with a period, so that it can be shown on its own.
pub fn sentence_case(text: &str) -> String {
    let end = if text.ends_with(['.', '?', '!']) { "" } else { "." };
    capitalize(text) + end
}

pub fn capitalize(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(chars).collect()
}

/// Returns a fixed phrase in the page's language, for output that does not pass through the UI.
pub fn translated(phrase: &str) -> String {
    tr!("{phrase}")
}

/// Joins each number to the unit of time after it, so that a line does not break between them.
pub(crate) fn keep_units(text: &str) -> String {
    let mut joined = String::with_capacity(text.len());
    for (index, word) in text.split(' ').enumerate() {
        let is_unit = matches!(word.trim_end_matches(|c: char| c.is_ascii_punctuation()), "s" | "ms" | "µs");
        let follows_number = joined.ends_with(|c: char| c.is_ascii_digit());
        joined.extend((index > 0).then_some(if is_unit && follows_number { '\u{a0}' } else { ' ' }));
        joined.push_str(word);
    }
    joined
}

/// Returns the class that puts a glyph's shape before a word of a lesson.
pub(crate) fn shape_class(glyph: Glyph) -> &'static str {
    match glyph {
        Glyph::Client => "shape-client",
        Glyph::Balancer => "shape-balancer",
        Glyph::Gateway => "shape-gateway",
        Glyph::Worker => "shape-worker",
        Glyph::Database => "shape-database",
        Glyph::Supervisor => "shape-supervisor",
    }
}
