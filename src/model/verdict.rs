//! The result of one check.

use super::OverallVerdict;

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
