//! The history of the quantities that explain an incident. They are no metrics of a run, so the report samples them.

use crate::player::queries::paired_charts::PairedChart;
use crate::sim::{Micros, SortedMap, Time};
use crate::timeline::Timeline;

use super::cause;

/// The number of samples in a comparison of the planned length.
const SAMPLES: u64 = 80;
/// Samples are a multiple of this apart.
const GRID: Micros = Micros::ms(500);

pub struct GaugeHistory {
    interval: Micros,
    times: Vec<Time>,
    /// By title. A line has no points at which its run lacks the gauge.
    charts: SortedMap<String, PairedChart>,
}

impl GaugeHistory {
    pub fn new(until: Time) -> GaugeHistory {
        let interval = Micros((until.0 / SAMPLES).max(1).next_multiple_of(GRID.0));
        GaugeHistory { interval, times: Vec::new(), charts: SortedMap::new() }
    }

    /// Returns the time of the next sample.
    pub fn due(&self) -> Time {
        self.times.last().copied().unwrap_or_default() + self.interval
    }

    pub fn sample(&mut self, sides: [&Timeline; 2]) {
        let now = self.due();
        self.times.push(now);
        for (side, timeline) in sides.into_iter().enumerate() {
            for gauge in cause::gauges(timeline) {
                let (title, unit, dips) = (gauge.title.clone(), gauge.unit, gauge.dips);
                let new_chart = || PairedChart { title, unit, lines: Default::default(), dips };
                self.charts.or_insert_with(gauge.title, new_chart).lines[side].push((now, Some(gauge.value)));
            }
        }
    }

    /// Removes the chart of a gauge, and returns it with a point or a gap for every sample.
    pub fn take(&mut self, title: &String) -> Option<PairedChart> {
        let mut chart = self.charts.remove(title)?;
        for line in &mut chart.lines {
            let value = |at: &Time| line.iter().find(|point| point.0 == *at).and_then(|point| point.1);
            *line = self.times.iter().map(|at| (*at, value(at))).collect();
        }
        Some(chart)
    }
}
