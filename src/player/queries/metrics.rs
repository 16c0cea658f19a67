//! Time series, units and labels of metrics.

use crate::model::names::Vocabulary;
use crate::model::{Unit, metric_unit};
use crate::scenario::{ChartLineSpec, ChartSpec};
use crate::sim::{Micros, Time, fixed};
use crate::trace::{Metrics, Stat, Summary, WINDOW};
use crate::views::to_display_unit;

use super::finished_requests;

/// The usual width of the moving window. A single metrics window is too noisy for a few events per second.
pub const MOVING_WINDOW: Micros = Micros::secs(3);

/// The widest moving window of a percentile, each of whose points merges all distributions in the window.
const MAX_PERCENTILE_WIDTH: Micros = Micros::secs(6);

/// Returns a line's points since `from`, at the end of each window. Recent points use a moving window of the given
/// width, which is a multiple of [`WINDOW`], and older ones use the coarser summaries.
pub fn series(line: &ChartLineSpec, metrics: &Metrics, from: Time, width: Micros) -> Vec<(Time, Option<f64>)> {
    thinned_series(line, metrics, from, width, 1)
}

/// Like [`series`], but computes only every `stride`th of the recent points, and the last one.
pub fn thinned_series(
    line: &ChartLineSpec,
    metrics: &Metrics,
    from: Time,
    width: Micros,
    stride: u64,
) -> Vec<(Time, Option<f64>)> {
    let mut total = if line.stat == Stat::Count { count_before(&line.measure, metrics, from) } else { 0 };
    let divisor = divisor(line);
    let denominators = line.of.as_ref().map(|name| metrics.summaries(name, from));
    let summary = |(start, width, point): (Time, Micros, Summary)| {
        total += point.count;
        let value = match &denominators {
            Some(denominators) => denominators
                .iter()
                .find(|(other_start, ..)| *other_start == start)
                .and_then(|(.., denominator)| percent(point.count, denominator.count)),
            None if line.stat == Stat::Count => Some(total as f64),
            None => point.stat(line.stat, width).map(|value| value / divisor),
        };
        (start + width, value)
    };
    let mut points: Vec<_> = metrics.summaries(&line.measure, from).into_iter().map(summary).collect();
    let is_kept = |start: Time| {
        let number = start.0 / WINDOW.0 + 1;
        start >= from && (number.is_multiple_of(stride) || number == metrics.finished_windows())
    };
    points.extend(recent_series(line, metrics, from, width, total, &is_kept));
    points
}

/// Returns `part` as a percentage of `total`. It is capped at 100, because `part` can include work that began earlier.
fn percent(part: u64, total: u64) -> Option<f64> {
    (total > 0).then(|| 100.0 * part.min(total) as f64 / total as f64)
}

/// Returns the moving-window points of the windows whose start `is_kept`. `total` is the number of samples before them.
fn recent_series(
    line: &ChartLineSpec,
    metrics: &Metrics,
    from: Time,
    width: Micros,
    mut total: u64,
    is_kept: &dyn Fn(Time) -> bool,
) -> Vec<(Time, Option<f64>)> {
    let divisor = divisor(line);
    let window_count = |width: Micros| (width.0 / WINDOW.0) as usize;
    let window_start = Time(from.0.saturating_sub(width.0));
    let windows_of = |name: &str| -> Vec<(Time, Summary)> {
        metrics.windows(name, window_start).map(|(start, point)| (start, *point)).collect()
    };
    // Sums the moving window that ends at an index. All metrics share the same windows.
    let moving_sum = |windows: &[(Time, Summary)], index: usize| {
        let mut sum = Summary::default();
        for (_, point) in windows.iter().take(index + 1).skip((index + 1).saturating_sub(window_count(width))) {
            sum.count += point.count;
            sum.sum = sum.sum.saturating_add(point.sum);
            sum.max = sum.max.max(point.max);
        }
        sum
    };
    let numerators = windows_of(&line.measure);
    let denominators = match finished_requests::is_success_rate(line) {
        true => Some(finished_requests::windows(metrics, window_start)),
        false => line.of.as_ref().map(|name| windows_of(name)),
    };
    let merged = window_count(width.min(MAX_PERCENTILE_WIDTH));
    let quantiles = line.stat.quantile().map(|quantile| metrics.quantiles_at(&line.measure, quantile, merged, is_kept));
    let mut value = |index: usize, start: Time, point: &Summary| {
        let sum = moving_sum(&numerators, index);
        if let Some(denominators) = &denominators {
            return percent(sum.count, moving_sum(denominators, index).count);
        }
        if line.stat == Stat::Count {
            total += point.count;
            return Some(total as f64);
        }
        let value = match &quantiles {
            Some(quantiles) => match quantiles.binary_search_by_key(&start, |(at, _)| *at) {
                Ok(position) => quantiles[position].1.map(|value| value as f64),
                // Older windows keep only their own percentiles.
                Err(_) => point.stat(line.stat, WINDOW),
            },
            None => sum.stat(line.stat, Micros((start + WINDOW).0.min(width.0))),
        };
        value.map(|value| value / divisor)
    };
    let windows =
        denominators.as_ref().unwrap_or(&numerators).iter().enumerate().filter(|(_, (start, _))| *start >= from);
    // A count accumulates over every window, so the points are dropped last.
    let points = windows.map(|(index, (start, point))| (*start, value(index, *start, point)));
    points.filter(|(start, _)| is_kept(*start)).map(|(start, value)| (start + WINDOW, value)).collect()
}

/// Counts a metric's samples before `from`.
pub(super) fn count_before(metric_name: &str, metrics: &Metrics, from: Time) -> u64 {
    let summaries =
        metrics.summaries(metric_name, Time::ZERO).into_iter().map(|(start, _, point)| (start, point.count));
    let windows = metrics.windows(metric_name, Time::ZERO).map(|(start, point)| (start, point.count));
    summaries.chain(windows).take_while(|(start, _)| *start < from).map(|(_, count)| count).sum()
}

/// Returns the distinct units of a chart's lines. Each unit needs its own axis.
pub fn units(chart: &ChartSpec) -> Vec<&'static str> {
    let mut units: Vec<&'static str> = Vec::new();
    for unit in chart.lines.iter().map(unit) {
        if !units.contains(&unit) {
            units.push(unit);
        }
    }
    units
}

/// Returns a line's label, which is empty if it would only repeat the chart's title.
pub fn line_name(line: &ChartLineSpec, chart: &ChartSpec) -> String {
    let same_metric = chart.lines.iter().all(|other| other.measure == line.measure);
    let metric = Vocabulary::Metric.standard(&line.measure);
    let is_title = [&*metric, &line.measure].iter().any(|name| name.eq_ignore_ascii_case(&chart.title));
    let is_redundant = chart.lines.len() == 1 && (line.of.is_some() || is_title);
    match (&line.name, name_without_unit(&metric)) {
        (Some(name), _) => name.clone(),
        _ if is_redundant => String::new(),
        (None, Some(name)) if line.stat == Stat::Mean => name.to_owned(),
        _ if line.stat == Stat::Rate => metric.to_string(),
        _ if same_metric => stat_name(line.stat).to_owned(),
        (None, name) => tr!("{} {}", name.unwrap_or(&metric), stat_name(line.stat)),
    }
}

/// Returns the name of a metric that states its unit, such as `lag` for `lag, in records`.
fn name_without_unit(metric_name: &str) -> Option<&str> {
    metric_name.split_once(',').map(|(name, _)| name)
}

/// Returns the divisor that converts a line's values to its [`unit`].
pub fn divisor(line: &ChartLineSpec) -> f64 {
    line_unit_and_divisor(line).1
}

pub fn unit(line: &ChartLineSpec) -> &'static str {
    line_unit_and_divisor(line).0
}

fn line_unit_and_divisor(line: &ChartLineSpec) -> (&'static str, f64) {
    match (line.stat, &line.of) {
        (_, Some(_)) => (" %", 1.0),
        (Stat::Rate, None) => ("/s", 1.0),
        (Stat::Count, None) => ("", 1.0),
        _ if line.plain => ("", 1.0),
        _ => unit_and_divisor(&line.measure),
    }
}

pub fn stat_name(stat: Stat) -> &'static str {
    match stat {
        Stat::Rate => "rate",
        Stat::Count => "count",
        Stat::Mean => "mean",
        Stat::P50 => "p50",
        Stat::P90 => "p90",
        Stat::P99 => "p99",
        Stat::Max => "max",
    }
}

/// Returns a metric's display unit and the divisor that converts to it.
pub fn unit_and_divisor(name: &str) -> (&'static str, f64) {
    match metric_unit(name) {
        Some(Unit::Duration) => (" ms", 1e3),
        Some(Unit::Amount("%")) => (" %", 1.0),
        _ => ("", 1.0),
    }
}

/// Formats a value with its unit, with one decimal below 100, except for zero and for a count.
pub fn format_value(value: f64, unit: &'static str) -> String {
    let (value, unit) = to_display_unit(value, unit);
    let is_whole = value == 0.0 || unit.is_empty() && value.fract() == 0.0;
    format!("{}{unit}", fixed(value, if is_whole || value >= 99.5 { 0 } else { 1 }))
}
