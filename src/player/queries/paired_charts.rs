//! The charts of a comparison. Each has one line per run, and spans the whole run.

use crate::analysis::{first_reported, latency_metric};
use crate::common::panels::BACKLOG_METRICS;
use crate::scenario::{ChartLineSpec, Run};
use crate::sim::{Micros, Time};
use crate::trace::{Stat, WINDOW};
use crate::views::nice_top;

use super::comparison::line_title;
use super::error_chart::split_by_reason;
use super::metrics::{format_value, thinned_series, unit};

pub const MAX_CHARTS: usize = 4;
/// The title of an architecture's chart of errors.
pub(in crate::player) const ERROR_CHART: &str = "Error rate";
/// A chart is a few hundred pixels wide, so more points would not show.
const MAX_POINTS: u64 = 80;
const MIN_MOVING_WINDOW: Micros = Micros::secs(2);
/// The metric with a sample of 0 or 100 for each request that a client finishes.
const ERROR_RATE: &str = "error rate";

/// One quantity in both runs.
#[derive(Debug, PartialEq)]
pub struct PairedChart {
    pub title: String,
    pub unit: &'static str,
    /// The points of A and of B. `None` is a gap.
    pub lines: [Vec<(Time, Option<f64>)>; 2],
    /// Whether an incident shows as a dip instead of a peak.
    pub(in crate::player) dips: bool,
}

impl PairedChart {
    fn values(&self, side: usize) -> impl Iterator<Item = f64> {
        self.lines[side].iter().filter_map(|(_, value)| *value)
    }

    pub fn format(&self, value: Option<f64>) -> String {
        value.map_or_else(|| "–".to_owned(), |value| format_value(value, self.unit))
    }

    /// Returns the value at the top edge.
    pub fn top(&self) -> f64 {
        nice_top(self.values(0).chain(self.values(1)).fold(1.0, f64::max))
    }

    /// Returns the area between the two lines, relative to the chart's height.
    pub fn divergence(&self) -> f64 {
        /// Keeps a difference of a few jobs or milliseconds from counting as a large one.
        const MIN_HEIGHT: f64 = 50.0;
        let pairs = self.lines[0].iter().zip(&self.lines[1]).filter_map(|((_, a), (_, b))| a.zip(*b));
        pairs.map(|(a, b)| (a - b).abs()).sum::<f64>() / self.top().max(MIN_HEIGHT)
    }

    /// Returns the label of [`PairedChart::extreme`].
    pub fn extreme_name(&self) -> String {
        if self.dips { tr!("lowest") } else { tr!("peak") }
    }

    /// Returns a run's worst value, formatted.
    pub fn extreme(&self, side: usize) -> String {
        self.format(self.values(side).reduce(if self.dips { f64::min } else { f64::max }))
    }

    /// Returns a run's last value, formatted.
    pub fn latest(&self, side: usize) -> String {
        self.format(self.lines[side].last().and_then(|(_, value)| *value))
    }
}

/// Returns an architecture's goodput, latency, errors and backlog, or else lines from the scenario's own charts.
pub fn paired_charts(runs: [&Run; 2]) -> Vec<PairedChart> {
    let stride = (runs[1].world.now().0 / WINDOW.0).div_ceil(MAX_POINTS).max(1);
    // A gap between points that is wider than the moving window would skip a short outage.
    let window = MIN_MOVING_WINDOW.max(Micros(stride * WINDOW.0));
    let latency = latency_metric(runs);
    let chart = |(title, line): (String, ChartLineSpec)| PairedChart {
        title,
        unit: unit(&line),
        lines: runs.map(|run| thinned_series(&line, &run.metrics, Time::ZERO, window, stride)),
        dips: line.stat == Stat::Rate && latency == Some(&line.measure),
    };
    let lines = if runs[1].document().has_calls() { architecture_lines(runs) } else { scenario_lines(runs) };
    let has_values = |chart: &PairedChart| chart.values(0).chain(chart.values(1)).any(|value| value > 0.0);
    lines.into_iter().map(chart).filter(has_values).take(MAX_CHARTS).collect()
}

fn architecture_lines(runs: [&Run; 2]) -> Vec<(String, ChartLineSpec)> {
    let latency = latency_metric(runs);
    let lines = [
        ("Goodput", latency, Stat::Rate),
        ("Latency p99", latency, Stat::P99),
        (ERROR_CHART, Some(ERROR_RATE), Stat::Mean),
        ("Backlog", first_reported(&BACKLOG_METRICS, runs), Stat::Max),
    ];
    let line = |(title, metric, stat): (&str, Option<&str>, Stat)| {
        Some((
            title.to_owned(),
            ChartLineSpec { measure: metric?.to_owned(), stat, of: None, name: None, plain: false },
        ))
    };
    lines.into_iter().filter_map(line).collect()
}

/// Returns the last line of each chart, which is usually its highest percentile, then the one before it, and so on.
fn scenario_lines(runs: [&Run; 2]) -> Vec<(String, ChartLineSpec)> {
    let mut lines = Vec::new();
    for index in 0..MAX_CHARTS {
        for chart in &runs[1].document().vitals {
            let chart = split_by_reason(chart, &runs.map(|run| &run.metrics));
            lines.extend(chart.lines.iter().nth_back(index).map(|line| (line_title(line, &chart), line.clone())));
        }
    }
    lines
}
