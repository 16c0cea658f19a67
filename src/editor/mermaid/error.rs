//! The reasons for which a diagram cannot become an architecture.

use std::fmt;

use crate::scenario::{Problem, ProblemKind};

#[derive(Clone, Debug, PartialEq)]
pub struct DiagramError {
    /// In the whole file, from 1.
    pub line: usize,
    pub kind: ErrorKind,
}

#[derive(Clone, Debug, PartialEq)]
pub enum ErrorKind {
    /// Another type of Mermaid diagram, by its keyword.
    NotAFlowchart(&'static str),
    /// With the text that was found instead.
    ExpectedNode(String),
    ExpectedArrow(String),
    /// With the delimiter that is missing.
    Unclosed(&'static str),
    EndWithoutSubgraph,
    /// With the limit.
    TooManyNodes(usize),
    TooManyArrows(usize),
    TooManySubgraphs(usize),
    NoCalls,
    /// The architecture exceeds a limit of scenarios.
    Invalid(Problem),
}

impl fmt::Display for ErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::NotAFlowchart(keyword) => tr!("this is a Mermaid {keyword}; only a flowchart can be imported"),
            Self::ExpectedNode(found) if found.is_empty() => tr!("expected a node, but the line ends"),
            Self::ExpectedNode(found) => tr!("expected a node, found “{found}”"),
            Self::ExpectedArrow(found) => {
                tr!("expected an arrow, found “{found}”; a name with spaces goes in brackets, as in A[Two words]")
            }
            Self::Unclosed(delimiter) => tr!("the closing “{delimiter}” is missing"),
            Self::EndWithoutSubgraph => tr!("this “end” closes no subgraph"),
            Self::TooManyNodes(limit) => tr!("the flowchart has more than {limit} nodes"),
            Self::TooManyArrows(limit) => tr!("the flowchart has more than {limit} arrows"),
            Self::TooManySubgraphs(limit) => tr!("the flowchart has more than {limit} subgraphs"),
            Self::NoCalls => tr!("the flowchart has no arrow along which requests could flow"),
            Self::Invalid(problem) => tr!("the architecture is too large: {problem}"),
        })
    }
}

impl DiagramError {
    pub fn problem(&self) -> Problem {
        use ErrorKind::*;
        let kind = match &self.kind {
            NotAFlowchart(_) => ProblemKind::WrongFormat,
            ExpectedNode(_) | ExpectedArrow(_) | Unclosed(_) | EndWithoutSubgraph => ProblemKind::Syntax,
            TooManyNodes(_) | TooManyArrows(_) | TooManySubgraphs(_) => ProblemKind::LimitExceeded,
            NoCalls => ProblemKind::Empty,
            Invalid(problem) => problem.kind,
        };
        Problem::of(kind, tr!("line {}", self.line), self.kind.to_string())
    }
}
