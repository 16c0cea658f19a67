//! The result of grading one submission.

use serde::{Deserialize, Serialize};

use crate::link::{self, ViewState};
use crate::timeline::Moment;

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Status {
    Passed,
    Failed,
    /// It could not be read, or is not an answer to this assignment.
    Invalid,
    Timeout,
    /// A check reached a limit, or the worker crashed.
    Inconclusive,
}

impl Status {
    pub const ALL: [Status; 5] =
        [Status::Passed, Status::Failed, Status::Invalid, Status::Timeout, Status::Inconclusive];

    pub fn name(self) -> &'static str {
        match self {
            Status::Passed => "passed",
            Status::Failed => "failed",
            Status::Invalid => "invalid",
            Status::Timeout => "timeout",
            Status::Inconclusive => "inconclusive",
        }
    }
}

#[derive(Serialize, Deserialize)]
pub enum Replay {
    Fragment(String),
    /// The path of an HTML file.
    Page(String),
}

impl Replay {
    /// Returns a paused link, or `None` if the run does not fit in one.
    pub fn link(moment: &Moment, view: ViewState) -> Option<Replay> {
        let fragment = link::write(moment, &ViewState { playing: false, ..view }).fragment;
        link::read(&fragment).is_ok().then_some(Replay::Fragment(fragment))
    }
}

#[derive(Serialize, Deserialize)]
pub struct Mark {
    pub status: Status,
    pub reason: String,
    /// The faults and the evidence of a violation, in several lines.
    pub details: String,
    /// The parts of the submission that the challenge does not allow.
    pub ignored: Vec<String>,
    /// Why the wrong file may have been graded.
    pub file_problem: Option<String>,
    pub replay: Option<Replay>,
    /// The name of each stage that was run, and whether it passed.
    pub stages: Vec<(String, bool)>,
}

impl Mark {
    pub fn new(status: Status, reason: impl Into<String>) -> Mark {
        Mark {
            status,
            reason: reason.into(),
            details: String::new(),
            ignored: Vec::new(),
            file_problem: None,
            replay: None,
            stages: Vec::new(),
        }
    }
}
