//! The charts of a comparison, which span the whole run.

use std::borrow::Cow;

use crate::common::panels::BACKLOG_METRICS;
use crate::player::Player;
use crate::player::queries::comparison::{first_reported, latency_metric};
use crate::scenario::{ChartLineSpec, ChartSpec};
use crate::sim::Time;
use crate::trace::Stat;

use super::charts::{ChartFrame, ChartModel, shown_specs};

const MAX_CHARTS: usize = 3;
/// A chart is about 200 px wide, so more points would not show.
const MAX_POINTS: u64 = 60;

/// Returns the charts above the table. An architecture gets one line per chart and run, and any other scenario its own
/// first charts.
pub(crate) fn incident_charts(player: &Player) -> Vec<ChartModel> {
    let frame = ChartFrame::since(player, Time::ZERO, MAX_POINTS);
    let mut specs = architecture_specs(player).unwrap_or_default();
    if specs.is_empty() {
        specs = shown_specs(player);
    }
    specs.iter().flat_map(|spec| frame.charts(player, spec)).take(MAX_CHARTS).collect()
}

fn architecture_specs(player: &Player) -> Option<Vec<Cow<'_, ChartSpec>>> {
    let is_architecture = player.timeline().document().has_calls() && player.screen().is_none();
    let runs = [player.pinned().filter(|_| is_architecture)?.run(), player.timeline().run()];
    let (latency, backlog) = (latency_metric(runs), first_reported(BACKLOG_METRICS, runs));
    let charts =
        [("Goodput", latency, Stat::Rate), ("Latency p99", latency, Stat::P99), ("Backlog", backlog, Stat::Max)];
    let spec = |(title, metric, stat): (&str, Option<&str>, Stat)| {
        let line =
            ChartLineSpec { measure: metric?.to_owned(), stat, of: None, name: Some(String::new()), plain: false };
        Some(Cow::Owned(ChartSpec { title: title.to_owned(), lines: vec![line] }))
    };
    Some(charts.into_iter().filter_map(spec).collect())
}
