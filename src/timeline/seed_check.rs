//! Checks a scenario on a fixed range of seeds, as an exercise's goals require.

use std::rc::Rc;

use crate::model::Violation;
use crate::scenario::{Document, Problem};
use crate::sim::Value;

use super::{Counterexample, FaultSearch, Moment};

#[derive(Clone, Debug)]
pub(crate) enum SeedOutcome {
    Passed,
    /// The first seed that violates a property. Its document has no scheduled events.
    Failed(Counterexample),
    /// No seed violates a property, and this is the first on which one could not be checked.
    Inconclusive {
        seed: u64,
        reason: String,
    },
}

/// A check in progress. Each seed runs for the scenario's length, with the nemesis in place of the scheduled events.
pub(crate) struct SeedCheck {
    search: FaultSearch,
    first_seed: u64,
    needs_every_check: bool,
    outcome: Option<SeedOutcome>,
}

impl SeedCheck {
    /// # Errors
    /// Fails if the document is invalid or a setting matches none of its parameters.
    pub fn new(
        document: Rc<Document>,
        settings: Vec<(String, Value)>,
        first_seed: u64,
        seeds: u32,
    ) -> Result<SeedCheck, Problem> {
        let needs_every_check = !document.is_graded_leniently();
        let start = Moment { document, seed: first_seed, settings, acts: Vec::new(), cursor: Default::default() };
        Ok(SeedCheck { search: FaultSearch::over_seeds(&start, seeds)?, first_seed, needs_every_check, outcome: None })
    }

    /// Continues for at most `steps` steps. The outcome does not depend on how the work is divided.
    pub fn advance(&mut self, steps: u64) {
        if self.outcome.is_none() && self.search.advance(steps) {
            self.outcome = Some(match (self.search.counterexample(), self.search.first_inconclusive.take()) {
                (Some(failure), _) => SeedOutcome::Failed(failure),
                (None, Some((seed, reason))) => SeedOutcome::Inconclusive { seed, reason },
                (None, None) => match self.search.omissions.names() {
                    [reason, ..] if self.needs_every_check => {
                        SeedOutcome::Inconclusive { seed: self.first_seed, reason: reason.clone() }
                    }
                    _ => SeedOutcome::Passed,
                },
            });
        }
    }

    /// Returns the number of seeds on which every property has held.
    pub fn passed(&self) -> u32 {
        let is_last_run_complete = self.outcome.is_some() && !self.search.is_shrinking();
        self.search.runs() - self.search.inconclusive_runs() - u32::from(!is_last_run_complete)
    }

    /// Returns the violation whose faults are being shrunk.
    pub fn shrinking(&self) -> Option<&Violation> {
        self.search.violation().filter(|_| self.outcome.is_none())
    }

    pub fn outcome(&self) -> Option<&SeedOutcome> {
        self.outcome.as_ref()
    }
}
