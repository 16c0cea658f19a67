//! Time series, units and labels of metrics.

use crate::scenario::{Document, Run, Vital, VitalLine};
use crate::sim::{Micros, Time};
use crate::trace::{Metrics, Point, Stat, WINDOW};

/// Over how long a point of a vital sign tells: what happens a few times a second is luck in a single window.
const SMOOTH: Micros = Micros::secs(3);

const SMOOTH_WINDOWS: usize = (SMOOTH.0 / WINDOW.0) as usize;
/// The least value that is taken for a length of time, in microseconds: what never was more is a plain number.
const MIN_DURATION: u64 = 1_000;

/// A line of a vital sign from an instant on: when each window ended, and what it was over the last [`SMOOTH`]; before that
/// the summaries of what is long ago.
pub fn series(line: &VitalLine, metrics: &Metrics, from: Time) -> Vec<(Time, Option<f64>)> {
    let mut all = if line.stat == Stat::Count { counted_before(&line.measure, metrics, from) } else { 0 };
    let whole = line.of.as_ref().map(|of| metrics.summaries(of, from));
    let summary = |(start, width, point): (Time, Micros, Point)| {
        all += point.count;
        let of = |whole: &Vec<(Time, Micros, Point)>| whole.iter().find(|other| other.0 == start).map(|of| of.2.count);
        let value = match &whole {
            Some(whole) => of(whole).and_then(|of| percent(point.count, of)),
            None if line.stat == Stat::Count => Some(all as f64),
            None => point.stat(line.stat, width).map(|value| in_display_unit(value, line)),
        };
        (start + width, value)
    };
    let mut points: Vec<_> = metrics.summaries(&line.measure, from).into_iter().map(summary).collect();
    points.extend(recent_series(line, metrics, from, all));
    points
}

/// How much of all it is; nothing where there is none. What came before these windows may end in them: still it is no more
/// than all.
fn percent(part: u64, all: u64) -> Option<f64> {
    (all > 0).then(|| 100.0 * part.min(all) as f64 / all as f64)
}

/// Its windows, of which each is still known; `all` is how many there were before.
fn recent_series(line: &VitalLine, metrics: &Metrics, from: Time, mut all: u64) -> Vec<(Time, Option<f64>)> {
    let before = Time(from.0.saturating_sub(SMOOTH.0));
    let known = |name: &str| -> Vec<(Time, Point)> {
        metrics.windows(name, before).map(|(start, point)| (start, *point)).collect()
    };
    // What was in a window and the last ones before it. All measures have the same windows.
    let recent = |windows: &[(Time, Point)], place: usize| {
        let mut sum = Point::default();
        for (_, point) in windows.iter().take(place + 1).skip((place + 1).saturating_sub(SMOOTH_WINDOWS)) {
            sum.count += point.count;
            sum.sum = sum.sum.saturating_add(point.sum);
            sum.max = sum.max.max(point.max);
        }
        sum
    };
    let (own, of) = (known(&line.measure), line.of.as_ref().map(|of| known(of)));
    let kept = line.stat.share().map(|share| metrics.quantiles(&line.measure, share, SMOOTH_WINDOWS, from));
    let mut value = |place: usize, start: Time, point: &Point| {
        let sum = recent(&own, place);
        if let Some(of) = &of {
            return percent(sum.count, recent(of, place).count);
        }
        if line.stat == Stat::Count {
            all += point.count;
            return Some(all as f64);
        }
        let value = match &kept {
            Some(kept) => match kept.binary_search_by_key(&start, |(at, _)| *at) {
                Ok(found) => kept[found].1.map(|value| value as f64),
                // Of what is long ago only the percentiles of each window are known.
                Err(_) => point.stat(line.stat, WINDOW),
            },
            None => sum.stat(line.stat, Micros((start + WINDOW).0.min(SMOOTH.0))),
        };
        value.map(|value| in_display_unit(value, line))
    };
    let windows = of.as_ref().unwrap_or(&own).iter().enumerate().filter(|(_, (start, _))| *start >= from);
    windows.map(|(place, (start, point))| (*start + WINDOW, value(place, *start, point))).collect()
}

/// How many there were before an instant.
fn counted_before(measure: &str, metrics: &Metrics, from: Time) -> u64 {
    let summed = metrics.summaries(measure, Time::ZERO).into_iter().map(|(start, _, point)| (start, point.count));
    let windows = metrics.windows(measure, Time::ZERO).map(|(start, point)| (start, point.count));
    summed.chain(windows).take_while(|(start, _)| *start < from).map(|(_, count)| count).sum()
}

/// The units of a vital sign's lines, each once: lines of different units share no axis, so each unit has a chart.
pub fn units(vital: &Vital) -> Vec<&'static str> {
    let mut units: Vec<&'static str> = Vec::new();
    for unit in vital.lines.iter().map(unit) {
        if !units.contains(&unit) {
            units.push(unit);
        }
    }
    units
}

/// What a line of a chart is called: by what is measured where its neighbours measure something else; nothing where one
/// alone would say what the caption says.
pub fn line_name(line: &VitalLine, vital: &Vital) -> String {
    let alike = vital.lines.iter().all(|other| other.measure == line.measure);
    let redundant = vital.lines.len() == 1 && (line.of.is_some() || line.measure == vital.title);
    match (&line.name, name_without_unit(&line.measure)) {
        (Some(name), _) => name.clone(),
        _ if redundant => String::new(),
        (None, Some(name)) if line.stat == Stat::Mean => name.to_owned(),
        _ if line.stat == Stat::Rate => line.measure.clone(),
        _ if alike => stat_word(line.stat).to_owned(),
        (None, name) => format!("{} {}", name.unwrap_or(&line.measure), stat_word(line.stat)),
    }
}

/// What a measure is called that says its unit, as `lag, in records` does: it is no length of time.
fn name_without_unit(measure: &str) -> Option<&str> {
    measure.split_once(',').map(|(name, _)| name)
}

/// Whether a document says of a measure that its values are amounts.
fn is_declared_plain(document: &Document, measure: &str) -> bool {
    document.vitals.iter().flat_map(|vital| &vital.lines).any(|line| line.plain && line.measure == measure)
}

/// Rates, shares and plain numbers as they are, lengths of time in milliseconds.
fn in_display_unit(value: f64, line: &VitalLine) -> f64 {
    if unit(line) == " ms" { value / 1e3 } else { value }
}

pub fn unit(line: &VitalLine) -> &'static str {
    match (line.stat, &line.of) {
        (_, Some(_)) => " %",
        (Stat::Rate, None) => "/s",
        (Stat::Count, None) => "",
        _ if line.plain || name_without_unit(&line.measure).is_some() => "",
        _ => " ms",
    }
}

pub fn stat_word(stat: Stat) -> &'static str {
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

/// The unit of a measure, and what its values are divided by.
pub fn scale(run: &Run, name: &str) -> (&'static str, f64) {
    let amounts = name_without_unit(name).is_some() || is_declared_plain(run.document(), name);
    let time = !amounts && run.metrics.whole(name).is_some_and(|whole| whole.max >= MIN_DURATION);
    if time { (" ms", 1e3) } else { ("", 1.0) }
}
