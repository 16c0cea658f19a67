//! The errors of the supported API.

use crate::link::LinkError;
use crate::scenario::Problem;

/// Why a scenario could not be loaded, a run could not be changed, or a search has no result.
///
/// ```
/// use faultline::{Error, ProblemKind, Scenario};
///
/// let text = r#"{"name": "a", "title": "A", "groups": [{"name": "nodes", "kind": "rafft"}]}"#;
/// let Err(Error::Invalid(problems)) = Scenario::parse(text) else { panic!("the kind is misspelled") };
/// assert_eq!(problems[0].kind, ProblemKind::UnknownName);
/// assert_eq!(problems[0].at, "groups[0].kind");
/// ```
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A document, a name or a value is invalid. There is at least one problem.
    #[error("{}", .0.iter().map(Problem::to_string).collect::<Vec<_>>().join("\n"))]
    Invalid(Vec<Problem>),
    /// A link is damaged, or exceeds a limit.
    #[error("{0}")]
    Link(LinkError),
    /// An action is valid but cannot take effect now, such as restarting a node that is up.
    #[error("{0}")]
    Refused(String),
    /// The run reached one of the engine's limits, and cannot continue.
    #[error("the run halted: {0}")]
    Halted(String),
    /// A search tested nothing: the scenario has no property that can be violated, or no run reached a verdict.
    #[error("the search is inconclusive: {0}")]
    Inconclusive(String),
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Error {
        Error::Invalid(vec![problem])
    }
}
