//! Actions in the code workspace.

use crate::scenario::Code;

/// An action on a scenario with code. Other scenarios ignore it.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum CodeAction {
    /// Shows the workspace (`true`), or all controls.
    Focus(bool),
    /// Plays this code from the start, with the current seed and faults.
    Run(Code),
    /// Checks this code on many seeds, and opens the first failure after shrinking it.
    Check(Code),
    CancelCheck,
    /// Goes to the end of this code's run.
    RunToEnd(Code),
    /// Plays the current code with the scenario's own seed and scheduled events.
    RestoreRun,
    /// Goes to the message with this index in the evidence of the first violation, and selects it.
    ShowEvidence(usize),
}
