//! The metrics and verdicts of two runs, over everything up to their cursors.

use crate::common::panels::{
    BACKLOG_METRICS, COMPLETED_METRICS, FAILED_METRICS, HARM_METRICS, JOB_DELAY_METRICS, JOBS_FAILED, JOBS_FINISHED,
};
use crate::common::request_type::with_metrics;
use crate::model::state::jobs_in_progress;
use crate::model::{Unit, Verdict};
use crate::scenario::{ChartLineSpec, ChartSpec, Run};
use crate::sim::Micros;
use crate::trace::Stat;

use super::error_chart::split_by_reason;
use super::metrics::{divisor, line_name, unit};
use super::recovery::Health;

pub(super) const ERROR_RATE: &str = "Error rate";
pub const TIME_TO_RECOVER: &str = "Time to recover";
const FAILED_JOBS: &str = "Jobs failed";
const INTERRUPTED_JOBS: &str = "Jobs interrupted";

/// One metric of both runs. A value is `None` if its run has no samples.
#[derive(Clone, Debug, PartialEq)]
pub struct MetricComparison {
    /// The metric's label.
    pub name: String,
    /// The suffix of its values: ` ms`, `/s`, ` %`, or nothing.
    pub unit: &'static str,
    /// Its value in A and in B. The time to recover is infinite if the run has not recovered.
    pub values: [Option<f64>; 2],
    /// Whether a lower value is better, if that is known.
    pub lower_is_better: Option<bool>,
}

impl MetricComparison {
    /// Returns whether this is the time to recover, and a run has not recovered.
    pub(crate) fn is_unrecovered(&self) -> bool {
        self.values.contains(&Some(f64::INFINITY))
    }

    /// Returns whether this is the error rate of all requests, or of one type.
    pub(super) fn is_error_rate(&self) -> bool {
        self.unit == " %" && self.lower_is_better.is_some()
    }

    /// Returns whether it counts wrong results, as opposed to speed or cost.
    pub(super) fn is_about_correctness(&self) -> bool {
        let mut names = HARM_METRICS.iter().map(|(_, title)| *title).chain([FAILED_JOBS, INTERRUPTED_JOBS]);
        self.is_error_rate() || names.any(|name| name == self.name)
    }

    /// Returns the change from A to B in percent, or `None` if A is zero, or a value is missing or infinite.
    pub fn change(&self) -> Option<f64> {
        let (a, b) = self.values[0].zip(self.values[1]).filter(|(a, b)| a.is_finite() && b.is_finite())?;
        if a == b { Some(0.0) } else { (a != 0.0).then(|| 100.0 * (b - a) / a) }
    }
}

fn sample_count(run: &Run, name: &str) -> f64 {
    run.metrics.total(name).map_or(0.0, |point| point.count as f64)
}

fn run_stat(run: &Run, name: &str, stat: Stat) -> Option<f64> {
    run.metrics.total(name).unwrap_or_default().stat(stat, Micros(run.world.now().0))
}

fn ratio(numerator: f64, denominator: f64) -> Option<f64> {
    (denominator > 0.0).then(|| numerator / denominator)
}

/// Returns the first of these metrics for which one of the runs has a sample.
pub fn first_reported<const N: usize>(names: [&'static str; N], runs: [&Run; 2]) -> Option<&'static str> {
    names.into_iter().find(|name| runs.iter().any(|run| run.metrics.names().any(|other| other == *name)))
}

fn is_duration(run: &Run, name: &str) -> bool {
    run.document().metric_unit(name) == Some(Unit::Duration)
}

/// Returns the metric that holds the latency of the clients' successful requests, if either run has clients.
pub fn latency_metric(runs: [&Run; 2]) -> Option<&'static str> {
    let is_latency = |name: &&str| runs.iter().any(|run| is_duration(run, name) && sample_count(run, name) > 0.0);
    // If every request has failed, only the clients' declaration names the metric.
    let has_failures = |run: &Run| failure_metrics(run).iter().any(|name| sample_count(run, name) > 0.0);
    let is_declared = |name: &&str| {
        runs.iter()
            .any(|run| has_failures(run) && is_duration(run, name) && run.document().metric_names().contains(name))
    };
    COMPLETED_METRICS.into_iter().find(is_latency).or_else(|| COMPLETED_METRICS.into_iter().find(is_declared))
}

/// Returns the metrics that hold the latency of failed requests. Servers use some of the same names for counters.
fn failure_metrics(run: &Run) -> Vec<&'static str> {
    FAILED_METRICS.into_iter().filter(|name| is_duration(run, name)).collect()
}

/// Returns the rows that apply to these runs: latency, goodput and errors if they have clients, backlog and job delay if
/// they have a queue, the time to recover if one had an incident, the message cost, and the lines of B's charts.
pub fn compare_metrics(a: &Run, b: &Run) -> Vec<MetricComparison> {
    let row = |name: &str, unit, lower_is_better, value: &dyn Fn(&Run) -> Option<f64>| MetricComparison {
        name: name.to_owned(),
        unit,
        values: [value(a), value(b)],
        lower_is_better,
    };
    let millis = |run: &Run, name: &str, stat| Some(run_stat(run, name, stat)? / 1e3);
    let (latency, backlog) = (latency_metric([a, b]), first_reported(BACKLOG_METRICS, [a, b]));
    let mut rows = Vec::new();
    if let Some(latency) = latency {
        rows.extend([
            row("Latency p50", " ms", Some(true), &|run| millis(run, latency, Stat::P50)),
            row("Latency p99", " ms", Some(true), &|run| millis(run, latency, Stat::P99)),
            row("Goodput", "/s", Some(false), &|run| run_stat(run, latency, Stat::Rate)),
        ]);
        let failed = |run: &Run| failure_metrics(run).iter().map(|name| sample_count(run, name)).sum::<f64>();
        let reported = b.document().metric_names();
        if failure_metrics(b).iter().any(|name| reported.iter().any(|known| known == name)) {
            rows.push(row(ERROR_RATE, " %", Some(true), &|run| {
                ratio(100.0 * failed(run), failed(run) + sample_count(run, latency))
            }));
        }
        for name in b.document().request_types() {
            // A type can have another number in A.
            let metrics = |run: &Run| {
                with_metrics(&run.world.templates().first()?.request_types)
                    .find(|typed| *typed.0 == name)
                    .map(|typed| typed.1)
            };
            rows.push(row(&tr!("Error rate of {name}"), " %", Some(true), &|run| {
                let failures = sample_count(run, metrics(run)?.failures.name);
                ratio(100.0 * failures, failures + sample_count(run, metrics(run)?.latency.name))
            }));
            rows.push(row(&tr!("Latency p99 of {name}"), " ms", Some(true), &|run| {
                millis(run, metrics(run)?.latency.name, Stat::P99)
            }));
        }
        // Failing faster is no improvement by itself.
        if failed(a) + failed(b) > 0.0 {
            rows.push(row("Mean latency of failures", " ms", None, &|run| {
                let totals = failure_metrics(run).into_iter().filter_map(|name| run.metrics.total(name));
                ratio(totals.map(|total| total.sum as f64 / 1e3).sum(), failed(run))
            }));
        }
        // More messages are the price of many fixes, such as more workers, so this cost is neither better nor worse.
        rows.push(row("Messages per success", "", None, &|run| {
            ratio(sample_count(run, "messages sent"), sample_count(run, latency))
        }));
    }
    rows.extend(backlog.map(|name| row("Peak backlog", "", Some(true), &|run| run_stat(run, name, Stat::Max))));
    let job_delay = first_reported(JOB_DELAY_METRICS, [a, b]);
    rows.extend(job_delay.map(|name| row("Job delay p99", " ms", Some(true), &|run| millis(run, name, Stat::P99))));
    if let Some(started) = job_delay.filter(|_| b.document().metric_names().contains(&JOBS_FINISHED)) {
        rows.push(row("Jobs finished", "", Some(false), &|run| Some(sample_count(run, JOBS_FINISHED))));
        let failed = row(FAILED_JOBS, "", Some(true), &|run| Some(sample_count(run, JOBS_FAILED)));
        let interrupted = row(INTERRUPTED_JOBS, "", Some(true), &|run| {
            let ended = sample_count(run, JOBS_FINISHED) + sample_count(run, JOBS_FAILED);
            Some((sample_count(run, started) - ended - jobs_in_progress(&run.world) as f64).max(0.0))
        });
        rows.extend([failed, interrupted].into_iter().filter(|row| row.values != [Some(0.0); 2]));
    }
    for (name, title) in HARM_METRICS {
        let harm = first_reported([name], [a, b]);
        rows.extend(harm.map(|name| row(title, "", Some(true), &|run| Some(sample_count(run, name)))));
    }
    if latency.or(backlog).is_some() {
        let health = [a, b].map(|run| Health::new(&run.metrics, latency, &failure_metrics(run), backlog));
        // A design that always fails some requests is not healthy if the other shows that it need not.
        let normal_error_rate = health[0].normal_error_rate().min(health[1].normal_error_rate());
        let values = health.map(|health| Some(health.time_to_recover(normal_error_rate)));
        let recovery = MetricComparison { values, ..row(TIME_TO_RECOVER, " s", Some(true), &|_| None) };
        rows.extend((recovery.values != [Some(0.0); 2]).then_some(recovery));
    }
    rows.push(row("Messages", "/s", None, &|run| run_stat(run, "messages sent", Stat::Rate)));
    let value = |run: &Run, line: &ChartLineSpec| match &line.of {
        Some(total) => ratio(100.0 * sample_count(run, &line.measure), sample_count(run, total)),
        None => Some(run_stat(run, &line.measure, line.stat)? / divisor(line)),
    };
    for chart in &b.document().vitals {
        let chart = &*split_by_reason(chart, &[&a.metrics, &b.metrics]);
        for line in chart.lines.iter().filter(|line| latency != Some(&line.measure)) {
            let name = line_title(line, chart);
            if rows.iter().all(|known| known.name != name) {
                rows.push(row(&name, unit(line), None, &|run| value(run, line)));
            }
        }
    }
    rows
}

/// Names a line for use outside its chart.
pub fn line_title(line: &ChartLineSpec, chart: &ChartSpec) -> String {
    match line_name(line, chart) {
        name if name.is_empty() => chart.title.clone(),
        name => tr!("{}: {name}", chart.title),
    }
}

/// Returns what people call a property of one of the runs.
pub fn property_title(name: &str, runs: [&Run; 2]) -> String {
    let rule = runs.iter().flat_map(|run| &run.document().checks).find(|rule| rule.name() == name);
    rule.map_or_else(
        String::new,
        |rule| if rule.has_description() { rule.description() } else { rule.brief().to_owned() },
    )
}

/// Returns each property with its verdict in A and in B. A run may lack the property.
pub fn compare_verdicts(a: &Run, b: &Run) -> Vec<(String, [Option<Verdict>; 2])> {
    let mut rows: Vec<(String, [Option<Verdict>; 2])> = Vec::new();
    for (side, run) in [a, b].into_iter().enumerate() {
        for (rule, verdict) in run.verdicts() {
            let index = rows.iter().position(|(name, _)| name == rule.name()).unwrap_or_else(|| {
                rows.push((rule.name().to_owned(), [None, None]));
                rows.len() - 1
            });
            rows[index].1[side] = Some(verdict);
        }
    }
    rows
}
