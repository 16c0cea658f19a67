//! Counts the entries that the engine's collections visit or move, so that tests can bound a cost without timing it.

#[cfg(test)]
thread_local! {
    static WORK: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

/// Counts entries that were visited or moved. It does nothing outside unit tests.
#[inline(always)]
pub(super) fn count(_entries: usize) {
    #[cfg(test)]
    WORK.set(WORK.get() + _entries as u64);
}

/// Returns the number of entries that `run` visits or moves.
#[cfg(test)]
pub(crate) fn measure(run: impl FnOnce()) -> u64 {
    let before = WORK.get();
    run();
    WORK.get() - before
}
