//! Sweeps run briefly in `make test` and in full in `make test-long`, which sets `FAULTLINE_LONG`.

/// Returns `long` if `FAULTLINE_LONG` is set, and `quick` otherwise.
#[expect(clippy::disallowed_methods, reason = "the variable selects how much is tested, not how a run behaves")]
pub fn quick_or_long<T>(quick: T, long: T) -> T {
    if std::env::var_os("FAULTLINE_LONG").is_some() { long } else { quick }
}

/// Deals the items into `parts` parts and returns the one numbered `part`, counted from 1. Returns every item if
/// `FAULTLINE_LONG` is set.
///
/// Related sweeps take different parts, so that together they reach every item.
pub fn sample<T>(items: impl IntoIterator<Item = T>, part: usize, parts: usize) -> impl Iterator<Item = T> {
    assert!((1..=parts).contains(&part), "there is no part {part} of {parts}");
    let (skipped, stride) = quick_or_long((part - 1, parts), (0, 1));
    items.into_iter().skip(skipped).step_by(stride)
}
