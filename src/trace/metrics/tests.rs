//! Tests windows, summaries and percentiles against the raw values.

use super::*;
use crate::sim::{NodeId, RecordId};

fn sample_record(value: u64) -> Record {
    let kind = RecordKind::Measure { name: "delivery", value };
    Record { id: RecordId(1), at: Time::ZERO, cause: RecordId(0), node: NodeId(0), before: None, what: kind }
}

#[test]
fn windows_close_on_time_and_totals_include_them() {
    let mut metrics = Metrics::default();
    for value in [10_000, 20_000, 30_000] {
        metrics.observe(&sample_record(value));
    }
    metrics.advance_to(Time(WINDOW.0 * 3));
    metrics.observe(&sample_record(50_000));
    metrics.advance_to(Time(WINDOW.0 * 4));
    let counts: Vec<u64> = metrics.windows("delivery", Time::ZERO).map(|(_, summary)| summary.count).collect();
    assert_eq!(counts, [3, 0, 0, 1]);
    let total = metrics.total("delivery").unwrap();
    assert_eq!((total.count, total.sum), (4, 110_000));
    assert_eq!(metrics.values("delivery").iter().map(|(_, times)| *times).collect::<Vec<_>>(), [1, 1, 1, 1]);
    // Two significant digits.
    assert!(total.p50.abs_diff(20_000) <= 160 && total.max.abs_diff(50_000) <= 400, "{total:?}");
}

#[test]
fn moving_percentiles_match_the_raw_values() {
    let (mut metrics, mut values) = (Metrics::default(), Vec::new());
    metrics.track_percentiles("delivery");
    assert_eq!(metrics.recent("delivery", Stat::P99, Micros::secs(10)), None);
    for step in 1..=300u64 {
        // One value in 100 is 50 times larger, so most windows have no outlier.
        let value = if step % 100 == 50 { 500_000 + step } else { 10_000 + step * 7 % 1_000 };
        metrics.observe(&sample_record(value));
        metrics.advance_to(Time(step * 100_000));
        values.push(value);
    }
    for duration in [1, 5, 30] {
        let mut last = values[values.len() - duration * 10..].to_vec();
        last.sort_unstable();
        for (stat, q) in [(Stat::P50, 0.5), (Stat::P90, 0.9), (Stat::P99, 0.99)] {
            assert_eq!(stat.quantile(), Some(q));
            let expected = last[(q * last.len() as f64).ceil() as usize - 1] as f64;
            let actual = metrics.recent("delivery", stat, Micros::secs(duration as u64)).expect("values");
            assert!(
                (actual - expected).abs() <= 0.008 * expected,
                "{stat:?} over {duration} s: {actual}, not {expected}"
            );
            let windows = duration * 1_000_000 / WINDOW.0 as usize;
            let series = metrics.quantiles("delivery", stat.quantile().expect("a percentile"), windows, Time::ZERO);
            assert_eq!(
                series.last(),
                Some(&(Time(30_000_000 - WINDOW.0), Some(actual as u64))),
                "the last moving quantile matches"
            );
            assert_eq!(series.len(), 60, "there is one quantile per window");
        }
    }
    metrics.advance_to(Time(30_000_000 + 2 * MAX_PERCENTILE_WINDOW.0));
    assert_eq!(metrics.recent("delivery", Stat::P50, MAX_PERCENTILE_WINDOW), None, "old samples have expired");
    assert_eq!(metrics.series[0].distributions.len(), MAX_DISTRIBUTIONS);
}

#[test]
fn a_long_run_keeps_a_bounded_number_of_windows() {
    let mut metrics = Metrics::default();
    metrics.observe(&sample_record(1));
    for second in [1, 2, 100_000, 100_001, 200_000] {
        metrics.advance_to(Time(second * 1_000_000));
    }
    assert_eq!(metrics.windows("delivery", Time::ZERO).count(), MAX_WINDOWS);
    let last = metrics.windows("delivery", Time::ZERO).last().unwrap().0;
    assert_eq!(last, Time(200_000_000_000 - WINDOW.0));
    metrics.observe(&Record { what: RecordKind::Measure { name: "new", value: 1 }, ..sample_record(1) });
    metrics.advance_to(Time(200_000_500_000));
    assert_eq!(metrics.windows("new", Time::ZERO).filter(|(_, summary)| summary.count > 0).count(), 1);
}

#[test]
fn old_windows_are_merged_into_summaries() {
    let (mut metrics, mut total) = (Metrics::default(), Accumulator::empty());
    let mut samples: Vec<(u64, u64)> = Vec::new();
    // One value every 7 s for 30 hours, with a different range in each hour.
    for step in 0..15_429u64 {
        let at = step * 7_000_000;
        metrics.advance_to(Time(at));
        let value = 1_000 + at / 3_600_000_000 * 500 + step % 10 * 37;
        metrics.observe(&sample_record(value));
        total.add(value, false);
        samples.push((at, value));
    }
    assert_eq!(metrics.total("delivery"), Some(total.summary()), "each value is counted once");
    let summaries = metrics.summaries("delivery", Time::ZERO);
    let oldest = metrics.windows("delivery", Time::ZERO).next().expect("there are windows").0;
    let mut until = 0;
    for (start, width, summary) in &summaries {
        assert_eq!(start.0, until, "summaries are contiguous");
        until = start.0 + width.0;
        let mut expected = Accumulator::empty();
        let is_in_window = |(at, _): &&(u64, u64)| (start.0..until).contains(at);
        samples.iter().filter(is_in_window).for_each(|(_, value)| expected.add(*value, false));
        assert_eq!(*summary, expected.summary(), "at {start:?}");
    }
    assert_eq!(until, oldest.0, "the windows begin where the summaries end");
    let widths: Vec<u64> = [300, 10].map(|seconds| seconds * 1_000_000).to_vec();
    let mut actual: Vec<u64> = summaries.iter().map(|(_, width, _)| width.0).collect();
    actual.dedup();
    assert_eq!(actual, widths);
    // A later `from` returns only the summaries that start later.
    let later = metrics.summaries("delivery", Time(3_600_000_000));
    assert!(later.len() < summaries.len() && later[0].0 >= Time(3_600_000_000));
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_summaries_stay_bounded_for_a_year() {
    let mut metrics = Metrics::default();
    for hour in 0..24 * 365u64 {
        metrics.observe(&sample_record(hour));
        metrics.advance_to(Time((hour + 1) * 3_600_000_000));
    }
    let retained: usize =
        metrics.series[0].resolutions.iter().map(|resolution| resolution.closed.iter(0).count()).sum();
    assert!(retained <= LEVELS.iter().map(|(_, max_windows)| max_windows).sum(), "{retained}");
    assert_eq!(metrics.total("delivery").map(|summary| summary.count), Some(24 * 365));
}
