//! The results of checks. A check has bounded memory; if it has to skip events, it is inconclusive instead of passing.

use crate::sim::{Time, format_time};

/// The result of one check up to the current time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The check observed the run and found no violation.
    Holds,
    Violated,
    /// The check found no violation but may have missed one, for this reason.
    Inconclusive(String),
    /// The check observed nothing.
    NotChecked {
        reason: String,
        /// Whether it can still observe something before the scenario ends.
        pending: bool,
    },
}

impl Verdict {
    /// Returns `holds`, `violated`, `inconclusive` or `not checked`.
    pub fn label(&self) -> &'static str {
        match self {
            Verdict::Holds => "holds",
            Verdict::Violated => "violated",
            Verdict::Inconclusive(_) => "inconclusive",
            Verdict::NotChecked { .. } => "not checked",
        }
    }

    /// Returns why the check is inconclusive or not checked, as a sentence.
    pub fn reason(&self) -> Option<&str> {
        match self {
            Verdict::Holds | Verdict::Violated => None,
            Verdict::Inconclusive(reason) | Verdict::NotChecked { reason, .. } => Some(reason),
        }
    }

    /// Returns whether the run has simply not gone far enough for the check to begin.
    pub fn is_pending(&self) -> bool {
        matches!(self, Verdict::NotChecked { pending: true, .. })
    }

    /// Returns this check's contribution to the result of the whole run. A pending check does not count against it.
    pub fn overall(&self) -> OverallVerdict {
        match self {
            Verdict::Violated => OverallVerdict::Broken,
            Verdict::Holds | Verdict::NotChecked { pending: true, .. } => OverallVerdict::Holds,
            Verdict::Inconclusive(_) | Verdict::NotChecked { .. } => OverallVerdict::Unknown,
        }
    }
}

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
    /// No violation was found, but a check is [`Inconclusive`].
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
