//! The state of the charts view.

use crate::link::{RANGES, ViewState};
use crate::player::action::{ChartAction, ChartRange, ChartSeries};
use crate::player::parts::playback::Playback;
use crate::player::queries::charts::{self, LoadSample};
use crate::scene::{DisplayList, Point};
use crate::sim::{Micros, NodeId, Time};
use crate::timeline::Timeline;
use crate::trace::WINDOW;
use crate::views::{self, Chart, ChartInput, Plot};

/// The number of series that can be plotted at once. Adding another removes the oldest.
pub const MAX_CHARTS: usize = 6;

/// The plotted series and their time range.
#[derive(Clone, Default)]
pub struct ChartsView {
    /// `None` until the user changes the scenario's default series.
    selected: Option<Vec<ChartSeries>>,
    range: ChartRange,
    pointer: Option<Point>,
    /// The plot areas of the last frame.
    plots: Vec<Plot>,
    load_cache: Option<LoadCache>,
}

/// A node's load, which is too expensive to compute from the log in every frame.
#[derive(Clone)]
struct LoadCache {
    /// The metrics window, the node and the number of user actions.
    key: (u64, NodeId, usize),
    samples: Vec<LoadSample>,
}

impl ChartsView {
    pub fn range(&self) -> ChartRange {
        self.range
    }

    pub fn plotted(&self, timeline: &Timeline) -> Vec<ChartSeries> {
        self.selected.clone().unwrap_or_else(|| charts::default_series(timeline))
    }

    /// Returns the range for a link, or `None` for the default.
    pub fn range_name(&self) -> Option<String> {
        (self.range != ChartRange::default()).then(|| RANGES[self.range as usize].to_owned())
    }

    /// Returns the selected series for a link.
    pub fn series_names(&self) -> Vec<String> {
        self.selected.iter().flatten().map(|series| series.name()).collect()
    }

    /// Applies the range and the series of a link, skipping unknown series.
    pub fn restore(&mut self, display: &ViewState) {
        let index = RANGES.iter().position(|name| display.range.as_deref() == Some(name));
        self.range = index.map_or_else(ChartRange::default, |index| ChartRange::ALL[index].0);
        let selected: Vec<_> =
            display.charts.iter().filter_map(|name| ChartSeries::from_name(name)).take(MAX_CHARTS).collect();
        self.selected = (!selected.is_empty()).then_some(selected);
    }

    /// Returns the time at a point in pixels, if the point is on a time chart.
    pub fn time_at(&self, at: Point, timeline: &Timeline) -> Option<Time> {
        let plot = self.plots.iter().find(|plot| plot.contains(at))?;
        plot.axis.as_ref().map(|axis| axis.at(at.x).min(timeline.reached()))
    }

    pub fn apply(&mut self, action: ChartAction, timeline: &Timeline, hovered_time: &mut Option<Time>) {
        match action {
            ChartAction::Plot(series) => {
                let mut selected = self.plotted(timeline);
                if let Some(index) = selected.iter().position(|other| *other == series) {
                    selected.remove(index);
                } else {
                    selected.push(series);
                }
                selected.drain(..selected.len().saturating_sub(MAX_CHARTS));
                self.selected = Some(selected);
            }
            ChartAction::Back(range) => self.range = range,
            ChartAction::Point(at) => {
                self.pointer = at;
                *hovered_time = at.and_then(|at| self.time_at(at, timeline));
            }
            ChartAction::Step(delta) => {
                let (from, until) = self.visible_interval(timeline.now());
                let step = (until.since(from).0 / 100).max(1) as i64;
                let time = hovered_time.unwrap_or(timeline.now()).0.saturating_add_signed(step * i64::from(delta));
                *hovered_time = Some(Time(time).max(from).min(timeline.reached().min(until)));
            }
        }
    }

    /// Computes the data of the plotted charts, with the matching lines of a pinned run.
    pub fn build(&mut self, timeline: &Timeline, pinned: Option<&Timeline>, playback: &Playback) -> Vec<Chart> {
        let interval = self.visible_interval(timeline.now());
        let mut result = Vec::new();
        for series in self.plotted(timeline) {
            let mut series_charts =
                charts::build(timeline, series, interval, |node| self.load(node, interval.0, timeline, playback));
            for pinned_chart in pinned.into_iter().flat_map(|pinned| {
                charts::build(pinned, series, interval, |node| charts::node_load(pinned, node, interval.0))
            }) {
                if let Some(chart) = series_charts
                    .iter_mut()
                    .find(|chart| (&chart.title, chart.unit) == (&pinned_chart.title, pinned_chart.unit))
                {
                    chart.pinned = pinned_chart.lines;
                }
            }
            result.extend(series_charts);
        }
        result
    }

    pub fn draw(
        &mut self,
        charts: &[Chart],
        size: (f32, f32),
        now: Time,
        hovered_time: Option<Time>,
        list: &mut DisplayList,
    ) {
        self.plots =
            views::charts(&ChartInput { charts, size, now, pointer: self.pointer, instant: hovered_time }, list);
    }

    fn visible_interval(&self, now: Time) -> (Time, Time) {
        let length = match self.range {
            ChartRange::Seconds => Micros::secs(20),
            ChartRange::Minutes => Micros::secs(120),
            ChartRange::All => Micros(now.0).max(Micros::secs(10)),
        };
        let until = now.max(Time(length.0));
        (Time(until.0 - length.0), until)
    }

    /// Returns a node's load, computed at most once per metrics window while playing.
    fn load(&mut self, node: NodeId, from: Time, timeline: &Timeline, playback: &Playback) -> Vec<LoadSample> {
        let key = (timeline.now().0 / WINDOW.0, node, timeline.actions().len());
        self.load_cache.take_if(|cache| !playback.is_playing() || cache.key != key);
        let compute = || LoadCache { key, samples: charts::node_load(timeline, node, from) };
        self.load_cache.get_or_insert_with(compute).samples.clone()
    }
}
