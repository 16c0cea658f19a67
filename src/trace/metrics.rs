//! Aggregates counts and durations per window and over the whole run. Percentiles come from HDR histograms.

use std::rc::Rc;

use hdrhistogram::Histogram;

use crate::model::{Fact, Record, What};
use crate::sim::{Blocks, Micros, Scale, Time};

use super::Reads;
use super::folded::{Folded, histogram};

/// The width of a window.
pub const WINDOW: Micros = Micros::ms(500);
/// The number of windows kept. Older ones survive in summaries.
pub const MAX_WINDOWS: usize = 2_400;

/// The number of recent windows (two minutes) that keep their full distribution, not just a few percentiles.
const SPREADS: usize = 240;
/// The longest sliding window for percentiles.
pub const MAX_SPREAD: Micros = Micros(WINDOW.0 * SPREADS as u64);

/// The size of the cache from a name's address to its series. It is a prime.
const HINTS: usize = 31;

/// The resolution levels: how many windows of the previous level form one window, and how many are kept.
///
/// The levels keep 0.5 s windows for 20 minutes, 10 s for 2 hours, 5 minutes for 2 days, and 2 hours for 800 hours,
/// which exceeds any time that can be requested. Older data survives only in the totals.
pub const LEVELS: [(u64, usize); 4] = [(1, MAX_WINDOWS), (20, 720), (30, 576), (24, 400)];

crate::choice! {
    /// A statistic of a metric.
    pub enum Stat {
        /// The number of samples per second.
        Rate = "rate",
        /// The total number of samples.
        Count = "count",
        /// The arithmetic mean.
        Mean = "mean",
        /// The median.
        P50 = "p50",
        /// The 90th percentile.
        P90 = "p90",
        /// The 99th percentile.
        P99 = "p99",
        /// The maximum value.
        Max = "max",
    }
}

impl Stat {
    /// Returns the quantile, such as 0.99, if this statistic is a percentile.
    pub fn share(self) -> Option<f64> {
        match self {
            Stat::P50 => Some(0.5),
            Stat::P90 => Some(0.9),
            Stat::P99 => Some(0.99),
            Stat::Rate | Stat::Count | Stat::Mean | Stat::Max => None,
        }
    }
}

/// A metric's statistics in one window or over the whole run. Values are counts or microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Point {
    /// The number of values.
    pub count: u64,
    /// Their sum.
    pub sum: u64,
    /// Their median.
    pub p50: u64,
    /// Their 90th percentile.
    pub p90: u64,
    /// Their 99th percentile.
    pub p99: u64,
    /// Their maximum.
    pub max: u64,
}

impl Point {
    /// Returns one statistic, or `None` if it is undefined. `width` is the length of the measured interval.
    pub fn stat(&self, stat: Stat, width: Micros) -> Option<f64> {
        let of = |value: u64| (self.count > 0).then_some(value as f64);
        match stat {
            Stat::Rate => (width.0 > 0).then(|| self.count as f64 * 1e6 / width.0 as f64),
            Stat::Count => Some(self.count as f64),
            Stat::Mean => (self.count > 0).then(|| self.sum as f64 / self.count as f64),
            Stat::P50 => of(self.p50),
            Stat::P90 => of(self.p90),
            Stat::P99 => of(self.p99),
            Stat::Max => of(self.max),
        }
    }
}

/// The values of one metric, with their distribution to two significant digits.
#[derive(Clone)]
struct Tally {
    count: u64,
    sum: u64,
    /// The exact maximum.
    max: u64,
    histogram: Option<Rc<Histogram<u32>>>,
    /// The compressed histogram of a snapshot. Most of a histogram's 8 kB of buckets are empty.
    folded: Folded,
}

impl Tally {
    fn empty() -> Tally {
        Tally { count: 0, sum: 0, max: 0, histogram: None, folded: Folded::default() }
    }

    fn fold(&mut self) {
        if let Some(histogram) = self.histogram.take() {
            self.folded = Folded::new(&histogram);
        }
    }

    fn unfold(&mut self) {
        if let Some(histogram) = std::mem::take(&mut self.folded).unfolded() {
            self.histogram = Some(Rc::new(histogram));
        }
    }

    fn add(&mut self, value: u64, counter: bool) {
        self.count += 1;
        self.sum = self.sum.saturating_add(value);
        if counter {
            return;
        }
        self.max = self.max.max(value);
        let histogram = self.histogram.get_or_insert_with(|| Rc::new(histogram()));
        // Only a value beyond 2⁶³ can fail here; it still counts.
        let _ = Rc::make_mut(histogram).record(value);
    }

    /// Adds the values of `other`. Both use the same buckets, so merging loses no precision.
    fn merge(&mut self, other: &Tally) {
        self.count += other.count;
        self.sum = self.sum.saturating_add(other.sum);
        self.max = self.max.max(other.max);
        let Some(added) = &other.histogram else { return };
        match &mut self.histogram {
            // The histogram resizes itself, so this cannot fail.
            Some(histogram) => drop(Rc::make_mut(histogram).add(&**added)),
            empty => *empty = Some(added.clone()),
        }
    }

    fn spread(&self) -> Spread {
        let spread = |histogram: &Rc<Histogram<u32>>| {
            histogram
                .iter_recorded()
                .map(|step| (step.value_iterated_to().min(self.max), step.count_at_value()))
                .collect()
        };
        self.histogram.as_ref().map(spread)
    }

    fn point(&self) -> Point {
        // A bucket reports its upper bound, which may exceed every recorded value.
        let at = |q: f64| self.histogram.as_ref().map_or(0, |histogram| histogram.value_at_quantile(q).min(self.max));
        Point { count: self.count, sum: self.sum, p50: at(0.5), p90: at(0.9), p99: at(0.99), max: self.max }
    }
}

/// A window's distribution: the value and count of each nonempty bucket, in ascending order.
type Spread = Option<Rc<[(u64, u32)]>>;

/// Returns the nearest-rank quantile of the combined distributions, or 0 if they are empty.
fn quantile(spreads: &[&[(u64, u32)]], share: f64) -> u64 {
    let mut all = spreads.concat();
    all.sort_unstable();
    let count: u64 = all.iter().map(|(_, count)| u64::from(*count)).sum();
    let mut rank = ((share * count as f64).ceil() as u64).max(1);
    for (value, count) in all {
        match rank.checked_sub(u64::from(count)) {
            None | Some(0) => return value,
            Some(left) => rank = left,
        }
    }
    0
}

/// One metric at one resolution level.
#[derive(Clone)]
struct Row {
    /// The current window, without the values that are still in an open window of a finer level.
    filling: Tally,
    /// Finished windows, from `Level::first` on.
    done: Blocks<Point>,
}

#[derive(Clone)]
struct Series {
    name: &'static str,
    rows: [Row; LEVELS.len()],
    /// The distributions of the most recent windows of the finest level.
    spreads: Blocks<Spread>,
    /// The values of all closed windows of the coarsest level.
    whole: Tally,
}

/// The range of windows at one resolution level.
#[derive(Clone, Copy, Default)]
struct Level {
    /// The number of the window that is being filled.
    current: u64,
    /// The number of the first window that is kept; a multiple of the next level's group size.
    first: u64,
}

/// All metrics of a run.
#[derive(Clone, Default)]
pub struct Metrics {
    series: Vec<Series>,
    /// A cache from a name's address to its index in `series`. It affects only speed.
    hints: [u8; HINTS],
    levels: [Level; LEVELS.len()],
    /// The end of the current window of the finest level.
    until: Time,
    /// The metrics whose recent distributions are kept.
    spread: Rc<Vec<String>>,
    /// Tracks client operations to measure the staleness of reads.
    reads: Reads,
    /// Whether recording is disabled.
    silent: bool,
}

/// Returns the width of a level's windows.
fn width(level: usize) -> Micros {
    Micros(LEVELS[..=level].iter().fold(WINDOW.0, |width, (together, _)| width * together))
}

impl Metrics {
    /// Creates metrics that record nothing, for batch runs that collect their own statistics.
    pub fn silent() -> Metrics {
        Metrics { silent: true, ..Metrics::default() }
    }

    /// Keeps a metric's recent distributions, so that [`Metrics::recent`] can report its percentiles.
    pub fn spread(&mut self, name: &str) {
        if !self.spread.iter().any(|other| other == name) {
            Rc::make_mut(&mut self.spread).push(name.to_owned());
        }
    }

    /// Updates the metrics from one record.
    pub fn observe(&mut self, record: &Record) {
        if self.silent {
            return;
        }
        let (name, value, counter) = match &record.what {
            What::Measure { name, value } => (*name, *value, false),
            What::Sent { .. } => ("messages sent", 1, true),
            What::Duplicated { .. } => ("messages doubled", 1, true),
            What::Arrived { .. } => ("messages arrived", 1, true),
            What::Lost { why, .. } => {
                self.add("messages lost", 1, true);
                (why.word(), 1, true)
            }
            What::Fact(Fact::Operation { .. }) => {
                return self.reads.measured(record).for_each(|(name, value, counter)| self.add(name, value, counter));
            }
            _ => return,
        };
        self.add(name, value, counter);
    }

    fn add(&mut self, name: &'static str, value: u64, counter: bool) {
        // A name is usually the same static string each time, so comparing addresses is enough.
        let hint = name.as_ptr().addr() % HINTS;
        let mut place = self.hints[hint] as usize;
        if !self.series.get(place).is_some_and(|series| std::ptr::eq(series.name, name)) {
            place = self.place(name);
            self.hints[hint] = place as u8;
        }
        self.series[place].rows[0].filling.add(value, counter);
    }

    /// Returns the index of a metric's series, and appends the series if it is new.
    #[inline(never)]
    fn place(&mut self, name: &'static str) -> usize {
        self.series.iter().position(|series| series.name == name).unwrap_or_else(|| {
            let row = |level: Level| {
                let mut done = Blocks::default();
                (level.first..level.current).for_each(|_| done.push(Point::default()));
                Row { filling: Tally::empty(), done }
            };
            let (spreads, whole) = (Blocks::default(), Tally::empty());
            self.series.push(Series { name, rows: self.levels.map(row), spreads, whole });
            self.series.len() - 1
        })
    }

    /// Advances time. Closes the finished windows and merges them into their summaries.
    pub fn pass(&mut self, now: Time) {
        if now >= self.until && !self.silent {
            self.turn(now);
        }
    }

    #[inline(never)]
    fn turn(&mut self, now: Time) {
        self.until = now.window_end(WINDOW);
        for level in 0..LEVELS.len() {
            let current = now.0 / width(level).0;
            if current == self.levels[level].current {
                return;
            }
            self.close(level, current);
        }
    }

    fn close(&mut self, level: usize, current: u64) {
        let Level { current: before, first } = self.levels[level];
        let most = LEVELS[level].1 as u64;
        // Drop windows only in groups that form a whole summary.
        let together = LEVELS.get(level + 1).map_or(1, |(together, _)| *together);
        let keep_from = first.max(current.saturating_sub(most).next_multiple_of(together));
        for series in &mut self.series {
            let Row { filling, done } = &mut series.rows[level];
            let over = std::mem::replace(filling, Tally::empty());
            done.push(over.point());
            // A long gap closes many windows at once, but never more than are kept.
            let missing = (current - before - 1).min(most);
            (0..missing).for_each(|_| done.push(Point::default()));
            done.keep((current - keep_from) as usize);
            if level == 0 && self.spread.iter().any(|name| name == series.name) {
                series.spreads.push(over.spread());
                (0..missing.min(SPREADS as u64)).for_each(|_| series.spreads.push(None));
                series.spreads.keep(SPREADS);
            }
            match series.rows.get_mut(level + 1) {
                Some(row) => row.filling.merge(&over),
                None => series.whole.merge(&over),
            }
        }
        self.levels[level] = Level { current, first: keep_from };
    }

    /// Returns the open windows that change too often for snapshots to share them.
    fn changing(&mut self) -> impl Iterator<Item = &mut Tally> {
        self.series.iter_mut().flat_map(|series| &mut series.rows[..3]).map(|row| &mut row.filling)
    }

    /// Compresses a snapshot. It must be decompressed with [`Metrics::unfold`] before it records again.
    pub fn fold(&mut self) {
        self.changing().for_each(Tally::fold);
    }

    /// Decompresses a snapshot.
    pub fn unfold(&mut self) {
        self.changing().for_each(Tally::unfold);
    }

    /// Adds the memory that a snapshot uses to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        scale.own(self.series.capacity() * size_of::<Series>());
        let tally = |tally: &Tally, scale: &mut Scale| {
            scale.own(tally.folded.bytes());
            if let Some(histogram) = &tally.histogram {
                let bytes = size_of::<Histogram<u32>>() + histogram.distinct_values() * size_of::<u32>();
                scale.shared(Rc::as_ptr(histogram).addr(), bytes);
            }
        };
        self.reads.weigh(scale);
        for series in &self.series {
            for row in &series.rows {
                row.done.weigh(scale);
                tally(&row.filling, scale);
            }
            tally(&series.whole, scale);
            series.spreads.weigh(scale);
            for spread in series.spreads.held().flatten() {
                scale.shared(spread.as_ptr().addr(), size_of_val(&**spread));
            }
        }
    }

    /// Returns the number of finished windows.
    pub fn ended(&self) -> u64 {
        self.levels[0].current
    }

    /// Returns the start of the oldest retained window. Earlier data is in summaries.
    pub fn kept_from(&self) -> Time {
        Time(self.levels[0].first * WINDOW.0)
    }

    /// Returns the names of all metrics, in order of first appearance.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        self.series.iter().map(|series| series.name)
    }

    /// Returns the start and statistics of each finished window that starts at or after `from`, oldest first.
    pub fn windows(&self, name: &str, from: Time) -> impl Iterator<Item = (Time, &Point)> {
        self.row(name, 0, from, Time(u64::MAX))
    }

    /// Returns the windows of one level that start at or after `from` and before `until`.
    fn row(&self, name: &str, level: usize, from: Time, until: Time) -> impl Iterator<Item = (Time, &Point)> {
        let series = self.series.iter().find(|series| series.name == name);
        let width = width(level);
        // Find the first retained window that starts at or after `from`.
        let first = self.levels[level].first;
        let start = from.0.div_ceil(width.0).max(first);
        let done = series.into_iter().flat_map(move |series| series.rows[level].done.iter((start - first) as usize));
        let windows = done.enumerate().map(move |(place, point)| (Time((start + place as u64) * width.0), point));
        windows.take_while(move |(start, _)| *start < until)
    }

    /// Returns the start, width and statistics of the summaries that precede the retained windows and start at or after
    /// `from`. They are sorted oldest first and do not overlap.
    pub fn summaries(&self, name: &str, from: Time) -> Vec<(Time, Micros, Point)> {
        let mut found = Vec::new();
        for level in (1..LEVELS.len()).rev() {
            let until = Time(self.levels[level - 1].first * width(level - 1).0);
            let windows = self.row(name, level, from, until);
            found.extend(windows.map(|(start, point)| (start, width(level), *point)));
        }
        found
    }

    /// Returns a metric's statistics over the whole run.
    pub fn whole(&self, name: &str) -> Option<Point> {
        let series = self.series.iter().find(|series| series.name == name)?;
        let mut whole = series.whole.clone();
        series.rows.iter().for_each(|row| whole.merge(&row.filling));
        Some(whole.point())
    }

    /// Returns a metric's distribution over the whole run, as ascending values (to two significant digits) with their
    /// counts. It is empty for a counter.
    #[inline(never)]
    pub fn values(&self, name: &str) -> Vec<(u64, u32)> {
        let Some(series) = self.series.iter().find(|series| series.name == name) else { return Vec::new() };
        let mut whole = series.whole.clone();
        series.rows.iter().for_each(|row| whole.merge(&row.filling));
        whole.spread().map_or_else(Vec::new, |spread| spread.to_vec())
    }

    /// Returns a moving percentile over `together` windows, with the start of each last window. Covers the windows that
    /// start at or after `from` and whose distributions are kept ([`Metrics::spread`]).
    pub fn quantiles(&self, name: &str, share: f64, together: usize, from: Time) -> Vec<(Time, Option<u64>)> {
        let series = self.series.iter().find(|series| series.name == name);
        let spreads: Vec<_> = series.into_iter().flat_map(|series| series.spreads.iter(0)).collect();
        let first = self.levels[0].current - spreads.len() as u64;
        let start = |place: usize| Time((first + place as u64) * WINDOW.0);
        let told = (0..spreads.len()).filter(|place| start(*place) >= from).map(|place| {
            let near = spreads[(place + 1).saturating_sub(together)..=place].iter();
            let near: Vec<&[(u64, u32)]> = near.filter_map(|spread| spread.as_deref()).collect();
            (start(place), (!near.is_empty()).then(|| quantile(&near, share)))
        });
        told.collect()
    }

    /// Returns a statistic over the last finished windows that fit into `span`, but at least one. A percentile covers
    /// at most [`MAX_SPREAD`], and requires a call of [`Metrics::spread`] at the start of the run.
    pub fn recent(&self, name: &str, stat: Stat, span: Micros) -> Option<f64> {
        let Level { current, first } = self.levels[0];
        // A metric that was never recorded has a rate of zero.
        let windows = (span.0 / WINDOW.0).max(1).min(current - first);
        let mut sum = Point::default();
        for (_, point) in self.windows(name, Time((current - windows) * WINDOW.0)) {
            sum.count += point.count;
            sum.sum += point.sum;
            sum.max = sum.max.max(point.max);
        }
        let Some(share) = stat.share() else { return sum.stat(stat, Micros(WINDOW.0 * windows)) };
        let spreads = &self.series.iter().find(|series| series.name == name)?.spreads;
        let last = spreads.iter(spreads.len().saturating_sub(windows as usize));
        let spreads: Vec<&[(u64, u32)]> = last.flatten().map(|spread| &**spread).collect();
        (!spreads.is_empty()).then(|| quantile(&spreads, share) as f64)
    }
}

#[cfg(test)]
mod tests;
