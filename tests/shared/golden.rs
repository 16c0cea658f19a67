//! Golden file comparison. `UPDATE_GOLDEN=1 cargo test` accepts the current output; review the diff before committing.

/// Lines of context shown before the first difference.
const CONTEXT_LINES: usize = 3;

/// Asserts that `actual` equals `expected`, the contents of the file `name` in tests/golden. On failure, shows the
/// first differing line in context.
#[track_caller]
pub fn compare(name: &str, expected: &str, actual: &str) {
    if expected == actual {
        return;
    }
    #[cfg(not(target_arch = "wasm32"))]
    if update_if_requested(name, actual) {
        return;
    }
    let (old, new): (Vec<&str>, Vec<&str>) = (expected.lines().collect(), actual.lines().collect());
    let first = old.iter().zip(&new).position(|(a, b)| a != b).unwrap_or(old.len().min(new.len()));
    let line = |lines: &[&str], n: usize| lines.get(n).map_or("(the end)".to_owned(), |line| (*line).to_owned());
    let mut diff = format!("tests/golden/{name} differs at line {} of {} (now {}):\n", first + 1, old.len(), new.len());
    for line in &old[first.saturating_sub(CONTEXT_LINES)..first] {
        diff.push_str(&format!("    {line}\n"));
    }
    for n in first..first + CONTEXT_LINES {
        diff.push_str(&format!("  - {}\n", line(&old, n)));
    }
    for n in first..first + CONTEXT_LINES {
        diff.push_str(&format!("  + {}\n", line(&new, n)));
    }
    panic!("{diff}UPDATE_GOLDEN=1 cargo test accepts it");
}

#[cfg(not(target_arch = "wasm32"))]
#[expect(clippy::disallowed_methods, reason = "the user asked to update the golden files")]
fn update_if_requested(name: &str, actual: &str) -> bool {
    let is_requested = std::env::var_os("UPDATE_GOLDEN").is_some_and(|value| !value.is_empty() && value != "0");
    if is_requested {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name);
        std::fs::write(path, actual).expect("tests/golden can be written to");
    }
    is_requested
}
