//! Simulates both sides of a comparison through the whole incident, a little at a time, and then with other seeds.

use crate::link::BaselineRun;
use crate::player::queries::comparison::MetricComparison;
use crate::player::queries::incident::{RECOVERY_TIME, planned_end};
use crate::player::queries::outcome::Outcome;
use crate::player::queries::seeds::SeedResult;
use crate::scenario::Problem;
use crate::sim::{CompactSort, Micros, Time};
use crate::timeline::Timeline;

use super::baseline::build_timeline;

/// The number of seeds with which the page repeats a comparison.
pub const REPEAT_SEEDS: usize = 10;
/// How long a comparison continues past its planned end for a run that has not recovered.
const MAX_EXTENSION: Micros = Micros::secs(60);

/// Where a comparison ends.
#[derive(Clone, Copy)]
pub enum Horizon {
    Exactly(Time),
    /// After the incident and the recovery, but not before this time.
    AtLeast(Time),
}

/// Two runs on timelines of their own, so that they can be ahead of the player's cursor.
pub struct Analysis {
    sides: [Timeline; 2],
    /// Both runs with a later seed.
    repeat: Option<[Timeline; 2]>,
    until: Time,
    /// The latest time to which `until` can move.
    limit: Time,
    seeds: usize,
    results: Vec<SeedResult>,
}

impl Analysis {
    pub fn new(runs: [BaselineRun; 2], horizon: Horizon, seeds: usize) -> Result<Analysis, Problem> {
        let sides = start(runs, 0)?;
        let planned = planned_end(&sides[0]).max(planned_end(&sides[1]));
        let (until, limit) = match horizon {
            Horizon::Exactly(at) => (at, at),
            Horizon::AtLeast(at) => (at.max(planned), planned + MAX_EXTENSION),
        };
        Ok(Analysis { sides, repeat: None, until, limit, seeds, results: Vec::new() })
    }

    /// Returns both runs with their own seeds.
    pub fn sides(&self) -> [&Timeline; 2] {
        self.sides.each_ref()
    }

    /// Returns the end time, which can grow until the first seed is finished.
    pub fn until(&self) -> Time {
        self.until
    }

    /// Returns the results of the seeds that are finished.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn results(&self) -> &[SeedResult] {
        &self.results
    }

    /// Describes the work in progress.
    #[cfg(target_arch = "wasm32")]
    pub fn status(&self) -> String {
        match self.seeds {
            1 => tr!("Simulating the whole incident…"),
            seeds => tr!("Running seed {} of {seeds}…", self.results.len() + 1),
        }
    }

    /// Returns the results with the charts that differ most first, because a narrow panel shows only those.
    pub fn outcome(&self) -> Outcome {
        let mut outcome = Outcome::new(self.sides(), &self.results);
        outcome.charts.compact_sort_by(|a, b| b.divergence().total_cmp(&a.divergence()));
        outcome
    }

    /// Takes up to `budget` steps on each side toward a time before the end. Returns whether both have arrived.
    pub fn advance_to(&mut self, at: Time, budget: u64) -> bool {
        advance_both(&mut self.sides, at, budget)
    }

    /// Takes up to `budget` steps on each side. Returns whether every seed is finished.
    pub fn advance(&mut self, budget: u64) -> Result<bool, Problem> {
        if self.results.len() >= self.seeds {
            return Ok(true);
        }
        if self.repeat.is_none() && !self.results.is_empty() {
            self.repeat = Some(start(self.sides().map(BaselineRun::from_timeline), self.results.len() as u64)?);
        }
        let sides = self.repeat.as_mut().unwrap_or(&mut self.sides);
        if !advance_both(sides, self.until, budget) {
            return Ok(false);
        }
        let result = |sides: &[Timeline; 2]| SeedResult::new(sides.each_ref().map(Timeline::run));
        let can_extend = self.results.is_empty() && self.until < self.limit;
        if can_extend && result(sides).metrics.iter().any(MetricComparison::is_unrecovered) {
            self.until = self.limit.min(self.until + RECOVERY_TIME);
        } else {
            sides.iter_mut().for_each(Timeline::conclude);
            self.results.push(result(sides));
            self.repeat = None;
        }
        Ok(false)
    }
}

fn start(runs: [BaselineRun; 2], seed_offset: u64) -> Result<[Timeline; 2], Problem> {
    let [a, b] = runs.map(|run| build_timeline(BaselineRun { seed: run.seed.wrapping_add(seed_offset), ..run }));
    let mut sides = [a?, b?];
    sides.iter_mut().for_each(|side| side.set_snapshot_budget(0));
    Ok(sides)
}

fn advance_both([a, b]: &mut [Timeline; 2], until: Time, budget: u64) -> bool {
    a.advance(until, budget) & b.advance(until, budget)
}
