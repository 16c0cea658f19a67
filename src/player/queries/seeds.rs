//! Statistics of a comparison that is repeated with several seeds, to separate a change from noise.

use crate::model::Verdict;
use crate::scenario::Run;
use crate::sim::CompactSort;

use super::comparison::{MetricComparison, compare_metrics, compare_verdicts};

/// The result of both sides with one seed.
pub struct SeedResult {
    pub metrics: Vec<MetricComparison>,
    pub verdicts: Vec<(String, [Option<Verdict>; 2])>,
}

impl SeedResult {
    pub fn new([a, b]: [&Run; 2]) -> SeedResult {
        SeedResult { metrics: compare_metrics(a, b), verdicts: compare_verdicts(a, b) }
    }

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

/// Returns the lower median of values that are not negative, whose bits sort like the numbers.
fn median(values: Vec<f64>) -> Option<f64> {
    let mut bits: Vec<u64> = values.iter().map(|value| value.abs().to_bits()).collect();
    bits.compact_sort();
    Some(f64::from_bits(bits[bits.len().checked_sub(1)? / 2]))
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
