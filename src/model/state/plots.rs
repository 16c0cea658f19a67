//! Builds plots over time from a run's history.

use crate::sim::{Micros, Time};

use super::tracks::INTERVAL;
use super::{Band, Hue, LOG_WINDOW_DURATION, Plot, Sample, Scope, Series, Source, Widget};

/// The longest time axis of a plot of requests. It holds a fault of 10 s with the time before and after it.
const REQUEST_WINDOW: Micros = Micros::secs(30);
/// The same for an architecture, in which an outage can long outlast its cause.
const ARCHITECTURE_WINDOW: Micros = Micros::secs(60);
/// At the start of a run, the axis grows in steps of this length.
const WINDOW_GROWTH: Micros = Micros::secs(10);
/// Each point of a rate or a percentile covers this much time before it.
const MOVING_WINDOW: Micros = Micros::secs(1);

impl Scope<'_> {
    /// Returns the length of the time axis that plots of requests share.
    pub fn request_window(&self) -> Micros {
        let longest = if self.world.has_calls() { ARCHITECTURE_WINDOW } else { REQUEST_WINDOW };
        Micros(self.now().0.next_multiple_of(WINDOW_GROWTH.0).clamp(WINDOW_GROWTH.0, longest.0))
    }

    /// Returns the samples of the last `duration` in these tracks of all groups that are shown, oldest first.
    pub fn samples(&self, tracks: &[&str], duration: Micros) -> Vec<Sample> {
        let is_shown = |source| matches!(source, Source::Group(group) if !self.hidden.contains(&group));
        self.history
            .recorded
            .tracks
            .since(self.ago(duration), |source, name| is_shown(source) && tracks.contains(&name))
    }

    /// Like [`Scope::samples`], for one group or node.
    pub fn samples_of(&self, source: Source, tracks: &[&str], duration: Micros) -> Vec<Sample> {
        self.history.recorded.tracks.since(self.ago(duration), |other, name| other == source && tracks.contains(&name))
    }

    /// Returns a statistic over a moving window, for the whole [request window](Scope::request_window) up to the
    /// present. The statistic receives the window's samples and its length.
    pub fn moving<T: Clone>(&self, tracks: &[&str], statistic: impl Fn(&[Sample], Micros) -> T) -> Vec<(Time, T)> {
        let from = self.ago(self.request_window());
        let samples = self.samples(tracks, self.request_window() + MOVING_WINDOW + INTERVAL);
        let point = |interval: u64| {
            let end = Time(interval * INTERVAL.0);
            let start = Time(end.0.saturating_sub(MOVING_WINDOW.0));
            let [first, last] = [start, end].map(|at| samples.partition_point(|sample| sample.at < at));
            (end.max(from), statistic(&samples[first..last], end.since(start)))
        };
        let mut points: Vec<(Time, T)> =
            ((from.0 / INTERVAL.0).max(1)..=self.now().0 / INTERVAL.0).map(point).collect();
        if let Some((first, last)) = points.first().cloned().zip(points.last().cloned()) {
            points.insert(0, (from, first.1));
            points.push((self.now(), last.1));
        }
        points
    }

    /// Returns the number of samples per second in these tracks.
    pub fn rate(&self, name: &str, hue: Hue, tracks: &[&str]) -> Series {
        let points = self.moving(tracks, |samples, length| Sample::total(samples) as f64 * 1e6 / length.0 as f64);
        Series { name: name.to_owned(), hue, points, is_line: true }
    }

    /// Returns a plot over the last `duration`. At the start of a run it fills up from the left.
    pub fn plot(&self, duration: Micros, unit: &'static str, series: Vec<Series>) -> Widget {
        self.plot_between((self.ago(duration), self.ago(duration) + duration), unit, series)
    }

    /// Returns a plot of [rates](Scope::rate).
    pub fn rate_plot(&self, series: Vec<Series>) -> Widget {
        self.plot(self.request_window(), "/s", series)
    }

    /// Returns a plot of data from the log, over the time that the log covers.
    pub fn log_plot(&self, unit: &'static str, series: Vec<Series>) -> Widget {
        self.plot_between(self.logged_interval(LOG_WINDOW_DURATION), unit, series)
    }

    fn plot_between(&self, (from, to): (Time, Time), unit: &'static str, series: Vec<Series>) -> Widget {
        let faults = self.faults().iter().filter(|fault| fault.to > from).copied().collect();
        Widget::Plot(Plot { from, to, unit, series, faults })
    }

    pub fn bands(&self, from: Time) -> Vec<Band> {
        self.history.faults.bands(from, self.world, |id| self.shows(id))
    }
}
