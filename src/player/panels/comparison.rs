//! The table of differences between the pinned run and the current one.

use crate::model::Verdict;
use crate::player::Player;
use crate::player::parts::{Repeats, SeedResult, min_agreeing};
use crate::player::queries::comparison::{MetricComparison, compare_metrics, compare_verdicts, property_title};
use crate::scenario::Run;
use crate::sim::fixed;

use super::charts::format_value;

/// A smaller change, in percent, is not marked as better or worse.
const MIN_NOTABLE_CHANGE: f64 = 5.0;
/// The factors that separate the ranks of change. Rows of one rank keep their order, so they do not trade places in play.
const RANK_FACTORS: [f64; 4] = [10.0, 2.0, 1.25, 1.0 + MIN_NOTABLE_CHANGE / 100.0];
/// The number of differences that name a side.
const MAX_NAMED_DIFFERENCES: usize = 2;

/// The comparison panel.
#[derive(Clone, Debug, PartialEq)]
pub struct ComparisonModel {
    /// How B differs from A.
    pub changes: Vec<String>,
    /// The verdicts and metrics. Those that are better or worse come first, and among them the largest changes.
    pub rows: Vec<ComparisonRow>,
}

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

/// Returns the comparison if a run is pinned.
pub fn comparison(player: &Player) -> Option<ComparisonModel> {
    let (baseline, b) = (player.baseline()?, player.timeline());
    let runs = [baseline.timeline().run(), b.run()];
    let seeds = finished_repeats(player).map(Repeats::results);
    let changes = baseline.differences(b).into_iter().map(|difference| difference.change).collect();
    Some(ComparisonModel { changes, rows: comparison_rows(runs, seeds) })
}

fn finished_repeats(player: &Player) -> Option<&Repeats> {
    player.baseline()?.repeats(player.timeline()).filter(|repeats| repeats.is_done())
}

/// Returns the ranked rows of two runs, or of their repeats with several seeds.
pub(crate) fn comparison_rows(runs: [&Run; 2], seeds: Option<&[SeedResult]>) -> Vec<ComparisonRow> {
    let metrics = match seeds {
        Some(seeds) => SeedResult::summarize(seeds),
        None => compare_metrics(runs[0], runs[1]).into_iter().map(|metric| (metric, true)).collect(),
    };
    let mut ranks: [Vec<ComparisonRow>; 2 * (RANK_FACTORS.len() + 1)] = Default::default();
    let mut add = |rank: usize, row: ComparisonRow| {
        let is_neutral = row.is_better.is_none();
        ranks[usize::from(is_neutral) * (RANK_FACTORS.len() + 1) + rank].push(row);
    };
    for (name, verdicts) in compare_verdicts(runs[0], runs[1]) {
        add(0, verdict_row(runs, &name, verdicts, seeds));
    }
    let has_values = |(metric, _): &&(MetricComparison, bool)| {
        metric.lower_is_better.is_some() || metric.values.iter().flatten().any(|value| *value != 0.0)
    };
    for (metric, is_significant) in metrics.iter().filter(has_values) {
        let [a, b] = metric.values.map(|value| value.unwrap_or(0.0));
        let rank = RANK_FACTORS.iter().position(|factor| *is_significant && a != b && a.max(b) >= factor * a.min(b));
        add(rank.unwrap_or(RANK_FACTORS.len()), metric_row(metric, *is_significant));
    }
    ranks.concat()
}

/// Names the pinned run and the current one by what differs.
pub fn comparison_sides(player: &Player) -> Option<[String; 2]> {
    let differences = player.baseline()?.differences(player.timeline());
    if differences.is_empty() {
        return Some(["Pinned run", "Current run"].map(str::to_owned));
    }
    Some([0, 1].map(|side| {
        let named = differences.iter().take(MAX_NAMED_DIFFERENCES).map(|difference| &*difference.sides[side]);
        let more = (differences.len() > MAX_NAMED_DIFFERENCES).then_some("…");
        named.chain(more).collect::<Vec<_>>().join(" · ")
    }))
}

/// Returns the number of seeds that are finished and their total, if the comparison is being repeated or has been.
#[cfg(any(target_arch = "wasm32", test))]
pub(crate) fn repeat_progress(player: &Player) -> Option<(usize, usize)> {
    let repeats = player.baseline()?.repeats(player.timeline())?;
    Some((repeats.results().len(), repeats.seeds()))
}

/// Returns a sentence that says how far the table can be trusted.
pub(crate) fn comparison_note(player: &Player) -> String {
    seeds_note(finished_repeats(player).map_or(1, Repeats::seeds))
}

pub(crate) fn seeds_note(seeds: usize) -> String {
    match seeds {
        1 => tr!("One seed, so a small change can be noise."),
        _ => tr!(
            "Medians of {seeds} seeds. A change counts if at least {} seeds agree on its direction.",
            min_agreeing(seeds)
        ),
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
    let is_notable = is_significant && metric.change().is_none_or(|change| change.abs() >= MIN_NOTABLE_CHANGE);
    let is_lower = values[0].zip(values[1]).filter(|(a, b)| is_notable && a != b).map(|(a, b)| b < a);
    let text = |value: Option<f64>| match value {
        None => "–".to_owned(),
        Some(f64::INFINITY) => tr!("not recovered"),
        Some(value) => format_value(value, unit),
    };
    let is_noise = !is_significant && values[0] != values[1];
    ComparisonRow {
        name,
        values: values.map(text),
        change: if is_noise { tr!("noise") } else { metric.change().map_or(String::new(), format_change) },
        is_better: is_lower.zip(lower_is_better).map(|(is_lower, lower_is_better)| is_lower == lower_is_better),
    }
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
