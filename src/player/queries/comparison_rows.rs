//! The table of a comparison: its verdicts and metrics, formatted and ranked.
//!
//! Correctness ranks above speed. Requests that fail add no latency, backlog or lost writes, so a run in which more of them
//! fail is not marked as better in any of those.

use crate::model::Verdict;
use crate::scenario::Run;
use crate::sim::{CompactSort, fixed};

use super::comparison::{
    ERROR_RATE, MetricComparison, TIME_TO_RECOVER, compare_metrics, compare_verdicts, property_title,
};
use super::metrics::format_value;
use super::seeds::{SeedResult, min_agreeing};

/// A smaller change, in percent, is not marked as better or worse.
const MIN_NOTABLE_CHANGE: f64 = 5.0;
/// The factors that separate the ranks of change. Rows of one rank keep their order, so they do not trade places in play.
const RANK_FACTORS: [f64; 4] = [10.0, 2.0, 1.25, 1.0 + MIN_NOTABLE_CHANGE / 100.0];
/// Two counts differ by chance if they are within this many standard deviations of a Poisson difference.
const CHANCE_DEVIATIONS: f64 = 2.0;
/// More requests fail if an error rate rises by this many percentage points.
const MIN_ERROR_RISE: f64 = 0.1;
/// Times to recover are measured in intervals, so a difference of this many seconds says nothing.
const RECOVERY_RESOLUTION: f64 = 2.0;

/// A row of the table.
#[derive(Clone, Debug, PartialEq)]
pub struct ComparisonRow {
    pub name: String,
    /// The formatted values of A and B.
    pub values: [String; 2],
    pub change: String,
    /// Whether B is better than A, if it is clearly better or worse.
    pub is_better: Option<bool>,
}

/// Returns the ranked rows of two runs, or of their repeats with several seeds.
pub fn comparison_rows(runs: [&Run; 2], seeds: Option<&[SeedResult]>) -> Vec<ComparisonRow> {
    let metrics = match seeds {
        Some(seeds) => SeedResult::summarize(seeds),
        None => compare_metrics(runs[0], runs[1]).into_iter().map(|metric| (metric, true)).collect(),
    };
    let rise = |metric: &MetricComparison| Some(metric.values[1]? - metric.values[0]?);
    let error_rate = metrics.iter().map(|(metric, _)| metric).find(|metric| metric.name == ERROR_RATE);
    let error_rise = error_rate.and_then(rise).unwrap_or(0.0);
    let fails_more = error_rise >= MIN_ERROR_RISE;
    let mut ranked = Vec::new();
    for (name, verdicts) in compare_verdicts(runs[0], runs[1]) {
        let row = verdict_row(runs, &name, verdicts, seeds);
        ranked.push((false, 0, if fails_more { without_praise(row) } else { row }));
    }
    let has_values = |(metric, _): &&(MetricComparison, bool)| {
        metric.lower_is_better.is_some() || metric.values.iter().flatten().any(|value| *value != 0.0)
    };
    // A type's latency comes right after its error rate.
    let mut type_fails_more = false;
    for (metric, is_significant) in metrics.iter().filter(has_values) {
        let [a, b] = metric.values.map(|value| value.unwrap_or(0.0));
        let rank = RANK_FACTORS.iter().position(|factor| *is_significant && a != b && a.max(b) >= factor * a.min(b));
        let mut row = metric_row(metric, *is_significant);
        // One type can gain from the failures of another, as behind a bulkhead.
        let is_clear_gain = metric.is_error_rate() && a >= 2.0 * b + MIN_NOTABLE_CHANGE;
        if type_fails_more || fails_more && !is_clear_gain {
            row = without_praise(row);
        }
        type_fails_more = metric.is_error_rate() && rise(metric) >= Some(MIN_ERROR_RISE);
        if metric.name == TIME_TO_RECOVER && b.is_finite() {
            let is_contradicted = row.is_better == Some(false) && error_rise <= -MIN_NOTABLE_CHANGE;
            row.is_better = row.is_better.filter(|_| (a - b).abs() > RECOVERY_RESOLUTION && !is_contradicted);
        }
        ranked.push((!metric.is_about_correctness(), rank.unwrap_or(RANK_FACTORS.len()), row));
    }
    ranked.compact_sort_by_key(|(is_speed, rank, row)| (row.is_better.is_none(), *is_speed, *rank));
    ranked.into_iter().map(|(.., row)| row).collect()
}

/// Withdraws the mark of a row that may be better only because more requests fail.
fn without_praise(row: ComparisonRow) -> ComparisonRow {
    match row.is_better {
        Some(true) => ComparisonRow { change: tr!("more fail"), is_better: None, ..row },
        _ => row,
    }
}

fn verdict_row(
    runs: [&Run; 2],
    name: &str,
    verdicts: [Option<Verdict>; 2],
    seeds: Option<&[SeedResult]>,
) -> ComparisonRow {
    let total = seeds.map_or(1, <[_]>::len);
    let is_violated = verdicts.each_ref().map(|verdict| *verdict == Some(Verdict::Violated));
    let violations = seeds.map_or(is_violated.map(usize::from), |seeds| SeedResult::violations(seeds, name));
    let label = |side: usize| match &verdicts[side] {
        Some(_) if total > 1 && violations[side] > 0 => tr!("violated in {} of {total}", violations[side]),
        Some(verdict) => runs[side].verdict_label(name, verdict).to_owned(),
        None => "–".to_owned(),
    };
    let is_tested = |side: usize| {
        is_violated[side] || verdicts[side] == Some(Verdict::Holds) && runs[side].was_triggered(name) != Some(false)
    };
    let differs = is_tested(0) && is_tested(1) && violations[0].abs_diff(violations[1]) >= min_agreeing(total);
    ComparisonRow {
        name: property_title(name, runs),
        values: [0, 1].map(label),
        change: String::new(),
        is_better: differs.then_some(violations[1] < violations[0]),
    }
}

fn metric_row(metric: &MetricComparison, is_significant: bool) -> ComparisonRow {
    let MetricComparison { name, unit, values, lower_is_better } = metric.clone();
    let is_notable = is_significant
        && !are_similar_counts(metric)
        && metric.change().is_none_or(|change| change.abs() >= MIN_NOTABLE_CHANGE);
    let is_lower = values[0].zip(values[1]).filter(|(a, b)| is_notable && a != b).map(|(a, b)| b < a);
    let text = |value: Option<f64>| match value {
        None => "–".to_owned(),
        Some(f64::INFINITY) => tr!("not recovered"),
        Some(value) => format_value(value, unit),
    };
    let is_noise = !is_significant && text(values[0]) != text(values[1]);
    ComparisonRow {
        name,
        values: values.map(text),
        change: if is_noise { tr!("noise") } else { metric.change().map_or(String::new(), format_change) },
        is_better: is_lower.zip(lower_is_better).map(|(is_lower, lower_is_better)| is_lower == lower_is_better),
    }
}

/// Returns whether the values are counts such as 2 and 3, whose difference is large only in percent.
fn are_similar_counts(metric: &MetricComparison) -> bool {
    let [a, b] = metric.values.map(|value| value.unwrap_or(0.0));
    metric.unit.is_empty() && a.min(b) > 0.0 && (a - b).abs() < CHANCE_DEVIATIONS * libm::sqrt(a + b)
}

/// Formats a change in percent, or as a factor if it is 3× or more.
pub fn format_change(percent: f64) -> String {
    match percent {
        _ if percent.abs() < 0.5 => "=".to_owned(),
        200.0.. => format!("×{}", fixed(1.0 + percent / 100.0, 1)),
        _ => format!("{}{}%", if percent > 0.0 { '+' } else { '−' }, fixed(percent.abs(), 0)),
    }
}

#[cfg(test)]
mod tests;
