//! The syntax of templates, which is that of `format!`. The library and the macro crate have identical copies of this file,
//! because a package cannot contain a file from outside its folder.

/// Splits a template into pieces of literal text, each perhaps followed by the inside of a placeholder.
pub(crate) fn pieces(mut rest: &str) -> impl Iterator<Item = (&str, Option<&str>)> {
    std::iter::from_fn(move || {
        let text = Some(std::mem::take(&mut rest)).filter(|text| !text.is_empty())?;
        let Some(brace) = text.find(['{', '}']) else { return Some((text, None)) };
        let (literal, tail) = text.split_at(brace);
        if let Some(after) = tail.strip_prefix("{{").or(tail.strip_prefix("}}")) {
            rest = after;
            return Some((&text[..=brace], None));
        }
        let (placeholder, after) = tail[1..].split_once('}').unwrap_or((tail, ""));
        rest = after;
        Some((literal, Some(placeholder)))
    })
}
