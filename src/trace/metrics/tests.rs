//! Tests windows, summaries and percentiles against the raw values.

use super::*;
use crate::sim::{NodeId, RecordId};

fn measured(value: u64) -> Record {
    let what = What::Measure { name: "delivery", value };
    Record { id: RecordId(1), at: Time::ZERO, cause: RecordId(0), node: NodeId(0), before: None, what }
}

#[test]
fn windows_close_on_time_and_totals_include_them() {
    let mut metrics = Metrics::default();
    for value in [10_000, 20_000, 30_000] {
        metrics.observe(&measured(value));
    }
    metrics.pass(Time(WINDOW.0 * 3));
    metrics.observe(&measured(50_000));
    metrics.pass(Time(WINDOW.0 * 4));
    let counts: Vec<u64> = metrics.windows("delivery", Time::ZERO).map(|(_, point)| point.count).collect();
    assert_eq!(counts, [3, 0, 0, 1]);
    let whole = metrics.whole("delivery").unwrap();
    assert_eq!((whole.count, whole.sum), (4, 110_000));
    assert_eq!(metrics.values("delivery").iter().map(|(_, times)| *times).collect::<Vec<_>>(), [1, 1, 1, 1]);
    // Two significant digits.
    assert!(whole.p50.abs_diff(20_000) <= 160 && whole.max.abs_diff(50_000) <= 400, "{whole:?}");
}

#[test]
fn moving_percentiles_match_the_raw_values() {
    let (mut metrics, mut all) = (Metrics::default(), Vec::new());
    metrics.spread("delivery");
    assert_eq!(metrics.recent("delivery", Stat::P99, Micros::secs(10)), None);
    for step in 1..=300u64 {
        // One value in 100 is 50 times larger, so most windows have no outlier.
        let value = if step % 100 == 50 { 500_000 + step } else { 10_000 + step * 7 % 1_000 };
        metrics.observe(&measured(value));
        metrics.pass(Time(step * 100_000));
        all.push(value);
    }
    for span in [1, 5, 30] {
        let mut last = all[all.len() - span * 10..].to_vec();
        last.sort_unstable();
        for stat in [Stat::P50, Stat::P90, Stat::P99] {
            let share = stat.share().expect("a percentile");
            let right = last[(share * last.len() as f64).ceil() as usize - 1] as f64;
            let found = metrics.recent("delivery", stat, Micros::secs(span as u64)).expect("values");
            assert!((found - right).abs() <= 0.008 * right, "{stat:?} over {span} s: {found}, not {right}");
            let windows = span * 1_000_000 / WINDOW.0 as usize;
            let each = metrics.quantiles("delivery", stat.share().expect("a percentile"), windows, Time::ZERO);
            assert_eq!(each.last(), Some(&(Time(30_000_000 - WINDOW.0), Some(found as u64))), "the last moving quantile matches");
            assert_eq!(each.len(), 60, "there is one quantile per window");
        }
    }
    metrics.pass(Time(30_000_000 + 2 * MAX_SPREAD.0));
    assert_eq!(metrics.recent("delivery", Stat::P50, MAX_SPREAD), None, "old samples have expired");
    assert_eq!(metrics.series[0].spreads.len(), SPREADS);
}

#[test]
fn a_long_run_keeps_a_bounded_number_of_windows() {
    let mut metrics = Metrics::default();
    metrics.observe(&measured(1));
    for second in [1, 2, 100_000, 100_001, 200_000] {
        metrics.pass(Time(second * 1_000_000));
    }
    assert_eq!(metrics.windows("delivery", Time::ZERO).count(), MAX_WINDOWS);
    let last = metrics.windows("delivery", Time::ZERO).last().unwrap().0;
    assert_eq!(last, Time(200_000_000_000 - WINDOW.0));
    metrics.observe(&Record { what: What::Measure { name: "new", value: 1 }, ..measured(1) });
    metrics.pass(Time(200_000_500_000));
    assert_eq!(metrics.windows("new", Time::ZERO).filter(|(_, point)| point.count > 0).count(), 1);
}

#[test]
fn older_windows_live_on_in_summaries_of_the_same_values() {
    let (mut metrics, mut all) = (Metrics::default(), Tally::empty());
    let mut of: Vec<(u64, u64)> = Vec::new();
    // One value every 7 s for 30 hours, with a different range in each hour.
    for step in 0..15_429u64 {
        let at = step * 7_000_000;
        metrics.pass(Time(at));
        let value = 1_000 + at / 3_600_000_000 * 500 + step % 10 * 37;
        metrics.observe(&measured(value));
        all.add(value, false);
        of.push((at, value));
    }
    assert_eq!(metrics.whole("delivery"), Some(all.point()), "each value is counted once");
    let summaries = metrics.summaries("delivery", Time::ZERO);
    let oldest = metrics.windows("delivery", Time::ZERO).next().expect("there are windows").0;
    let mut until = 0;
    for (start, width, point) in &summaries {
        assert_eq!(start.0, until, "summaries are contiguous");
        until = start.0 + width.0;
        let mut expected = Tally::empty();
        let within = |(at, _): &&(u64, u64)| (start.0..until).contains(at);
        of.iter().filter(within).for_each(|(_, value)| expected.add(*value, false));
        assert_eq!(*point, expected.point(), "at {start:?}");
    }
    assert_eq!(until, oldest.0, "the windows begin where the summaries end");
    let widths: Vec<u64> = [300, 10].map(|seconds| seconds * 1_000_000).to_vec();
    let mut found: Vec<u64> = summaries.iter().map(|(_, width, _)| width.0).collect();
    found.dedup();
    assert_eq!(found, widths);
    // A later `from` returns only the summaries that start later.
    let later = metrics.summaries("delivery", Time(3_600_000_000));
    assert!(later.len() < summaries.len() && later[0].0 >= Time(3_600_000_000));
}

#[test]
fn a_year_keeps_as_many_summaries_as_are_allowed() {
    let mut metrics = Metrics::default();
    for hour in 0..24 * 365u64 {
        metrics.observe(&measured(hour));
        metrics.pass(Time((hour + 1) * 3_600_000_000));
    }
    let kept: usize = metrics.series[0].rows.iter().map(|row| row.done.iter(0).count()).sum();
    assert!(kept <= LEVELS.iter().map(|(_, most)| most).sum(), "{kept}");
    assert_eq!(metrics.whole("delivery").map(|point| point.count), Some(24 * 365));
}
