//! The reasons for which a diagram cannot become an architecture.

use crate::scenario::{Problem, ProblemKind};

#[derive(Clone, Debug, PartialEq)]
pub struct DiagramError {
    /// In the whole file, from 1.
    pub line: usize,
    pub kind: ErrorKind,
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum ErrorKind {
    #[error("{}", tr!("this is a Mermaid {}; only a flowchart can be imported", .0))]
    NotAFlowchart(&'static str),
    #[error("{}", if .0.is_empty() { tr!("expected a node, but the line ends") } else { tr!("expected a node, found “{}”", .0) })]
    ExpectedNode(String),
    #[error("{}", tr!("expected an arrow, found “{}”; a name with spaces goes in brackets, as in A[Two words]", .0))]
    ExpectedArrow(String),
    #[error("{}", tr!("the closing “{}” is missing", .0))]
    Unclosed(&'static str),
    #[error("{}", tr!("this “end” closes no subgraph"))]
    EndWithoutSubgraph,
    #[error("{}", tr!("the flowchart has more than {} nodes", .0))]
    TooManyNodes(usize),
    #[error("{}", tr!("the flowchart has more than {} arrows", .0))]
    TooManyArrows(usize),
    #[error("{}", tr!("the flowchart has more than {} subgraphs", .0))]
    TooManySubgraphs(usize),
    #[error("{}", tr!("the flowchart has no arrow along which requests could flow"))]
    NoCalls,
    #[error("{}", tr!("the architecture is too large: {}", .0))]
    Invalid(Problem),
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
