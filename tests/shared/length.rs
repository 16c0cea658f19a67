//! Sweeps run briefly in `make test` and in full in `make test-long`.

/// Returns `long` if `FAULTLINE_LONG` is set, and `quick` otherwise.
#[expect(clippy::disallowed_methods, reason = "the variable selects how much is tested, not how a run behaves")]
pub fn quick_or_long<T>(quick: T, long: T) -> T {
    if std::env::var_os("FAULTLINE_LONG").is_some() { long } else { quick }
}
