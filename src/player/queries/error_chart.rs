//! Splits the chart of errors into one line per reason.

use std::borrow::Cow;

use crate::common::failure::{ERRORS_BY_REASON, FailureReason};
use crate::scenario::{ChartLineSpec, ChartSpec};
use crate::trace::Metrics;

/// The metrics of the "Errors by reason" chart in designs from release 0.1. They overlap, and two count lost messages
/// instead of failed requests.
const RELEASED_LINES: [&str; 4] = ["abandoned", "refused", "inbox full", "receiver down"];

/// Returns the chart to draw for these runs. A line of errors becomes one line for each reason that has occurred, and
/// those lines add up to it.
pub fn split_by_reason<'a>(chart: &'a ChartSpec, runs: &[&Metrics]) -> Cow<'a, ChartSpec> {
    let metrics = || chart.lines.iter().map(|line| &*line.measure);
    let lines = match &chart.lines[..] {
        [first, ..] if metrics().eq(RELEASED_LINES) => {
            Cow::Owned(vec![ChartLineSpec { measure: ERRORS_BY_REASON.to_owned(), ..first.clone() }])
        }
        lines if metrics().any(|name| name == ERRORS_BY_REASON) => Cow::Borrowed(lines),
        _ => return Cow::Borrowed(chart),
    };
    let has_occurred =
        |reason: &FailureReason| runs.iter().any(|run| run.names().any(|name| name == reason.metric().name));
    let reasons: Vec<FailureReason> = FailureReason::ALL.into_iter().filter(has_occurred).collect();
    let split = |line: &ChartLineSpec| {
        let named = |metric: &str, name: &str| ChartLineSpec {
            measure: metric.into(),
            name: Some(name.into()),
            ..line.clone()
        };
        match &reasons[..] {
            _ if line.measure != ERRORS_BY_REASON => vec![line.clone()],
            [] => vec![named(ERRORS_BY_REASON, "errors")],
            reasons => reasons.iter().map(|reason| named(reason.metric().name, reason.label())).collect(),
        }
    };
    Cow::Owned(ChartSpec { title: chart.title.clone(), lines: lines.iter().flat_map(split).collect() })
}
