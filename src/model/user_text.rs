//! Checks the names that users write.

use crate::sim::excerpt;

/// Returns an error message if a name is invalid.
pub fn name_error(name: &str) -> Option<String> {
    if name.contains(|c: char| c.is_alphabetic() && !c.is_ascii()) {
        return Some(tr!("expected only the letters a to z, without accents, found \"{}\"", excerpt(name)));
    }
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let is_invalid = name.is_empty() || name.len() > 40 || !name.chars().all(is_allowed);
    is_invalid.then(|| tr!("expected up to 40 letters, digits, hyphens and underscores, found \"{}\"", excerpt(name)))
}
