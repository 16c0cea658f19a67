//! Inconclusive results. A check has bounded memory; if it has to skip events, it reports that instead of success.

use crate::sim::{Time, format_time};

/// Why a check is inconclusive: it reached a limit and may have missed a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Inconclusive {
    /// The time up to which the property is known to hold.
    pub since: Time,
    /// The limit, as a clause.
    pub why: &'static str,
}

impl std::fmt::Display for Inconclusive {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "The property held until {} s; after that, {}.", format_time(self.since), self.why)
    }
}

/// The overall verdict on a run's properties so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OverallVerdict {
    Holds,
    /// Inconclusive: no violation was found, but there is a [`Inconclusive`].
    Unknown,
    /// A property was violated.
    Broken,
}

/// The first limit that a check reached, if any.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LimitTracker(pub Option<Inconclusive>);

impl LimitTracker {
    /// Returns `full`. If it is true, marks the check inconclusive from `at` on.
    pub fn mark_if_full(&mut self, full: bool, at: Time) -> bool {
        if full {
            self.mark_inconclusive(at, "the checker reached its memory limit");
        }
        full
    }
    /// Marks the check inconclusive from `since` on, unless it already is.
    pub fn mark_inconclusive(&mut self, since: Time, reason: &'static str) {
        self.0.get_or_insert(Inconclusive { since, why: reason });
    }
}

/// The reason given by checks that rely on numbers that nodes assign, which may be reused after a disk loses data.
pub(crate) const DISK_LOSS_REASON: &str = "a disk lost data that other nodes depend on";
