//! Repeats a comparison with several seeds, a little at a time, to separate a change from noise.

use crate::link::BaselineRun;
use crate::model::Verdict;
use crate::player::queries::comparison::{MetricComparison, compare_metrics, compare_verdicts};
use crate::scenario::Problem;
use crate::sim::Time;
use crate::timeline::Timeline;

use super::baseline::build_timeline;

/// The number of seeds with which the page repeats a comparison.
pub const REPEAT_SEEDS: usize = 10;

/// The result of both sides with one seed.
pub struct SeedResult {
    pub metrics: Vec<MetricComparison>,
    pub verdicts: Vec<(String, [Option<Verdict>; 2])>,
}

/// Both sides with their own seeds, and then with the following ones.
pub struct Repeats {
    sides: [BaselineRun; 2],
    until: Time,
    seeds: usize,
    running: Option<Box<[Timeline; 2]>>,
    results: Vec<SeedResult>,
}

impl Repeats {
    pub fn new(sides: [BaselineRun; 2], until: Time, seeds: usize) -> Repeats {
        Repeats { sides, until, seeds, running: None, results: Vec::new() }
    }

    /// Returns whether these are the repeats of B as it is now.
    pub fn is_for(&self, b: &Timeline) -> bool {
        self.until == b.now() && self.sides[1] == BaselineRun::from_timeline(b)
    }

    pub fn seeds(&self) -> usize {
        self.seeds
    }

    /// Returns the results of the seeds that are finished.
    pub fn results(&self) -> &[SeedResult] {
        &self.results
    }

    pub fn is_done(&self) -> bool {
        self.results.len() >= self.seeds
    }

    /// Takes up to `budget` steps on each side.
    pub fn advance(&mut self, budget: u64) -> Result<(), Problem> {
        let mut sides = match self.running.take() {
            Some(sides) => sides,
            None => Box::new([self.start(0)?, self.start(1)?]),
        };
        if sides.each_mut().map(|side| side.advance(self.until, budget)) != [true; 2] {
            self.running = Some(sides);
            return Ok(());
        }
        sides.iter_mut().for_each(Timeline::conclude);
        let [a, b] = sides.each_ref().map(Timeline::run);
        self.results.push(SeedResult { metrics: compare_metrics(a, b), verdicts: compare_verdicts(a, b) });
        Ok(())
    }

    fn start(&self, side: usize) -> Result<Timeline, Problem> {
        let run = &self.sides[side];
        let seed = run.seed.wrapping_add(self.results.len() as u64);
        let mut timeline = build_timeline(BaselineRun { seed, ..run.clone() })?;
        timeline.set_snapshot_budget(0);
        Ok(timeline)
    }
}

impl SeedResult {
    /// Returns each metric's medians over the seeds, and whether the sign test finds a change. A metric that a seed
    /// lacks counts as unchanged in it.
    pub fn summarize(results: &[SeedResult]) -> Vec<(MetricComparison, bool)> {
        let all = || results.iter().flat_map(|result| &result.metrics);
        let mut summary: Vec<(MetricComparison, bool)> = Vec::new();
        for metric in all() {
            if summary.iter().any(|(known, _)| known.name == metric.name) {
                continue;
            }
            let pairs = || all().filter(|other| other.name == metric.name).map(|other| other.values);
            let values = [0, 1].map(|side| median(pairs().filter_map(|values| values[side]).collect()));
            let direction = values[1].partial_cmp(&values[0]).filter(|order| order.is_ne());
            let agreeing = pairs().filter(|[a, b]| direction.is_some() && b.partial_cmp(a) == direction).count();
            let is_significant = agreeing >= min_agreeing(results.len());
            summary.push((MetricComparison { values, ..metric.clone() }, is_significant));
        }
        summary
    }

    /// Returns the number of seeds with which each side violates a property.
    pub fn violations(results: &[SeedResult], property: &str) -> [usize; 2] {
        let verdicts = || results.iter().flat_map(|result| &result.verdicts).filter(|(name, _)| name == property);
        [0, 1].map(|side| verdicts().filter(|(_, verdicts)| verdicts[side] == Some(Verdict::Violated)).count())
    }
}

fn median(mut values: Vec<f64>) -> Option<f64> {
    let middle = values.len().checked_sub(1)? / 2;
    Some(*values.select_nth_unstable_by(middle, f64::total_cmp).1)
}

/// Returns how many of the seeds must change in the same direction for a two-sided sign test at the 5% level. Fewer than
/// 6 seeds cannot reach that level, and must all agree.
pub fn min_agreeing(seeds: usize) -> usize {
    const ONE_SIDED_LEVEL: f64 = 0.025;
    // The probability of exactly `count` heads, and of `count` or more.
    let mut exactly = libm::pow(0.5, seeds as f64);
    let mut at_least = exactly;
    for count in (1..=seeds).rev() {
        exactly *= count as f64 / (seeds - count + 1) as f64;
        at_least += exactly;
        if at_least > ONE_SIDED_LEVEL {
            return count;
        }
    }
    seeds
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sign_test_has_the_tabulated_critical_values() {
        assert_eq!([2, 5, 6, 9, 10, 20, 100].map(min_agreeing), [2, 5, 6, 8, 9, 15, 61]);
    }
}
