//! The state of the code workspace that is not in the run: the check on many seeds, and what is known about the result.

use std::cell::OnceCell;
use std::rc::Rc;

use crate::model::Violation;
use crate::player::queries::evidence::{Evidence, evidence};
use crate::scenario::{Document, Run};
use crate::timeline::{BranchId, SeedCheck, Timeline};

/// The number of seeds on which code is checked if its scenario is not an exercise.
const DEFAULT_SEEDS: u32 = 20;

#[derive(Default)]
pub struct Workspace {
    /// Whether a scenario with code shows the workspace instead of all controls. An embed never does.
    pub is_focused: bool,
    pub check: CheckState,
    /// The scenario with its scheduled events, while a failed seed is open in its place.
    pub original: Option<Rc<Document>>,
    /// The scenario with the code that ran before the last edit.
    pub previous: Option<Rc<Document>>,
    pub result: RunResult,
}

#[derive(Default)]
pub enum CheckState {
    #[default]
    Idle,
    Running(Box<SeedCheck>),
    /// `solves_builtin` is false for a scenario that only has the name of a built-in exercise.
    Passed {
        solves_builtin: bool,
    },
    Inconclusive(String),
}

/// What is known about one branch. It survives seeking back, so that the user can visit the evidence.
#[derive(Default)]
pub struct RunResult {
    /// The branch and the number of its actions.
    version: Option<(BranchId, usize)>,
    pub failure: Option<Failure>,
    /// The run at the scenario's end, after its final checks.
    pub concluded: Option<Box<Run>>,
}

pub struct Failure {
    pub violation: Violation,
    /// The seed and the faults, if the check on many seeds found it.
    pub headline: Option<String>,
    evidence: OnceCell<Vec<Evidence>>,
}

impl Failure {
    pub fn new(violation: Violation, headline: Option<String>) -> Failure {
        Failure { violation, headline, evidence: OnceCell::new() }
    }

    /// Returns the evidence, which is empty until the timeline has reached the violation.
    pub fn evidence(&self, timeline: &Timeline) -> &[Evidence] {
        if timeline.reached() < self.violation.at {
            return &[];
        }
        self.evidence.get_or_init(|| evidence(timeline, &self.violation))
    }
}

impl RunResult {
    /// Follows the cursor. Returns whether it has just met the branch's first violation.
    pub fn update(&mut self, timeline: &Timeline) -> bool {
        let version = Some((timeline.branch().id, timeline.actions().len()));
        let has_changed = self.version.is_some() && self.version != version;
        if self.version != version {
            *self = RunResult { version, ..RunResult::default() };
        }
        if self.concluded.is_none() && is_at_end(timeline) {
            // A copy, because final checks in the timeline's own run would not be repeated by a replay.
            self.concluded.insert(Box::new(timeline.run().clone())).conclude();
        }
        if self.failure.is_some() {
            return false;
        }
        self.failure = self.run(timeline).violations().first().map(|first| Failure::new(first.clone(), None));
        self.failure.is_some() && !has_changed
    }

    /// Returns the run whose verdicts apply at the cursor.
    pub fn run<'a>(&'a self, timeline: &'a Timeline) -> &'a Run {
        self.concluded.as_deref().filter(|_| is_at_end(timeline)).unwrap_or(timeline.run())
    }
}

fn is_at_end(timeline: &Timeline) -> bool {
    timeline.now().0 == timeline.document().length.0 && timeline.cursor().steps.is_none()
}

pub fn seed_count(document: &Document) -> u32 {
    document.exercise.as_ref().map_or(DEFAULT_SEEDS, |exercise| exercise.seeds)
}
