//! Snapshots, causality and clock synchronization, with constant link delays.

use std::collections::BTreeMap;

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{Run, Sink};
use faultline::sim::{Time, Value as Setting};
use faultline::systems::clock_sync::protocol::ClockSyncEvent;
use toml::{Table, Value};

use super::harness::{
    assert_near, edited_scenario, links, parse_toml, run, schedule, set_config, set_count, set_link_delays,
};

use crate::shared::length::sample;

#[test]
fn snapshot_costs_one_marker_per_directed_channel_and_four_hops() {
    for branches in [2, 3, 4, 7] {
        let counts = run("logical-clocks", 600, &[], |table| {
            set_link_delays(table, "200ms");
            set_count(table, "branches", branches);
        });
        // An audit is a snapshot, taken every 6 s: 100 in 600 s. "audits that add up" counts consistent snapshots.
        let (audits, n) = (counts.count("audits"), branches as f64);
        assert_near(&format!("{branches} branches: audits"), audits, 100.0, 0.5);
        assert_near("  balanced audits", counts.count("audits that add up"), audits, 0.0);
        assert_near("  markers per audit", counts.sent("Marker") / audits, n * (n - 1.0), 0.0);
        // Four hops: to the initiator, from it to the others, between the others, and to the auditor.
        assert_near("  time per audit, ms", counts.sum("time of an audit") / audits / 1e3, 4.0 * 200.0, 0.0);
    }
}

/// By Little's law, the amount in flight is the rate times the delay. Payments are a Poisson process, so that amount
/// is a compound Poisson sum with mean m·E[a] and variance m·E[a²], where m is the mean number of payments in flight.
#[test]
fn naive_snapshot_misses_payments_in_flight() {
    // "same-time" takes each snapshot at an agreed wall-clock time, and "every" is the snapshot interval.
    let settings = [("method", Setting::text("same-time")), ("every", Setting::text("2s"))];
    let counts = run("logical-clocks", 6_000, &settings, |table| {
        set_link_delays(table, "400ms");
        // "opens" is the initial balance. "notice" is how far in advance a snapshot is announced.
        set_config(table, "branches", "opens = 1000000");
        set_config(table, "auditors", "notice = '1s'");
    });
    // Mean number of payments in flight: 4 branches × 0.8 payments/s each × 0.4 s of link delay.
    let (audits, in_flight) = (counts.count("audits"), 4.0 * 0.8 * 0.4);
    assert!(audits > 2_900.0, "{audits} audits");
    // Amounts are uniform from 1 to 100, so E[a] is 50.5. `square` is E[a²].
    let square = (1..=100).map(|amount| f64::from(amount * amount)).sum::<f64>() / 100.0;
    let tolerance = 4.0 * (in_flight * square / audits).sqrt();
    assert_near("mean missing amount", counts.sum("money missing") / audits, in_flight * 50.5, tolerance);
    assert_near("over a limit", counts.sum("money too much"), 0.0, 0.0);
    // The amount in flight is zero exactly when no payment is in flight.
    let (fraction, p_empty) = (counts.count("audits that add up") / audits, (-in_flight).exp());
    assert_near("audits balanced by chance", fraction, p_empty, 4.0 * (p_empty * (1.0 - p_empty) / audits).sqrt());
}

#[test]
fn clock_skew_above_link_delay_orders_effects_before_causes() {
    for branches in [2, 4, 8] {
        let run_with = |compares: &str| {
            // "compares" selects the timestamp by which the auditor orders events.
            let settings = [("compares", Setting::text(compares)), ("rate", Setting::Number(2.0))];
            run("logical-clocks", 900, &settings, |table| {
                set_link_delays(table, "300ms");
                set_count(table, "branches", branches);
                set_config(table, "branches", "opens = 1000000");
                schedule(table, "0s", "clock = { node = 'branch-2', ahead = '2s' }");
            })
        };
        let (counts, fraction) = (run_with("wall-clock"), 1.0 / branches as f64);
        let pairs = counts.count("pairs of cause and effect");
        let tolerance = 4.0 * (fraction * (1.0 - fraction) / pairs).sqrt();
        assert_near(
            &format!("{branches} branches"),
            counts.count("effects before causes") / pairs,
            fraction,
            tolerance,
        );
        assert_near("  with Lamport clocks", run_with("lamport").count("effects before causes"), 0.0, 0.0);
    }
}

/// Signed clock errors against true time, in microseconds, sampled from a start time on.
#[derive(Default)]
struct ClockErrors {
    from: u64,
    per_node: BTreeMap<u32, Vec<i64>>,
}

impl Sink for ClockErrors {
    fn take(&mut self, record: Record) {
        if record.at.0 < self.from {
            return;
        }
        if let RecordKind::Fact(Event::TimeSync(ClockSyncEvent::Reads { reading, bound })) = record.what {
            let error = reading - record.at.0 as i64;
            assert!(error.unsigned_abs() <= bound.0, "clock error {error} exceeds the bound {bound}");
            self.per_node.entry(record.node.0).or_default().push(error);
        }
    }
}

/// Runs clients and time servers with the given link delays, after a 30 s warm-up.
fn clock_errors(seconds: u64, delay: &str, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> ClockErrors {
    let document = edited_scenario("clock-synchronisation", settings, |table| {
        table.remove("lesson");
        table.remove("checks");
        links(table).next().expect("a link").insert("delay".to_owned(), Value::Table(parse_toml(delay)));
        edit(table);
    });
    let mut errors = ClockErrors { from: 30_000_000, ..ClockErrors::default() };
    let mut run = Run::new(document, 1).expect("it has no problems");
    run.run_until(Time((30 + seconds) * 1_000_000), &mut errors);
    errors
}

#[test]
fn clock_error_is_half_the_path_asymmetry() {
    for extra_return_delay in [0, 40, 100, 300] {
        // "way_back" is the path asymmetry: the extra delay of a reply compared with a request.
        let settings =
            [("drift", Setting::Number(0.0)), ("way_back", Setting::text(format!("{extra_return_delay}ms")))];
        let errors = clock_errors(60, "constant = \"30ms\"", &settings, |_| {});
        for node_errors in errors.per_node.values() {
            let mean = node_errors.iter().sum::<i64>() as f64 / node_errors.len() as f64 / 1e3;
            assert_near(
                &format!("{extra_return_delay} ms longer: mean error, ms"),
                mean,
                -f64::from(extra_return_delay) / 2.0,
                0.01,
            );
        }
    }
}

/// A response carries a time that is one link delay d old, so a clock drifts at rate ρ for P + d until the next one.
/// Every other clock runs fast, so two clocks differ by at most twice that drift.
#[test]
fn clock_skew_is_bounded_by_twice_the_drift_per_poll() {
    for (drift, poll) in [(200.0, 4.0), (1000.0, 4.0), (1000.0, 16.0)] {
        let settings = [("drift", Setting::Number(drift)), ("poll", Setting::text(format!("{poll}s")))];
        let settings = [&settings[..], &[("filter", Setting::text("last"))]].concat();
        let errors = clock_errors(300, "constant = \"10ms\"", &settings, |_| {});
        let (mut min, mut max) = (0, 0);
        for error in errors.per_node.values().flatten() {
            (min, max) = (min.min(*error), max.max(*error));
        }
        // 1 ppm of drift is 1 μs per second, and 0.01 s is the link delay d.
        let (spread, bound) = ((max - min) as f64, 2.0 * drift * (poll + 0.01));
        assert_near(&format!("{drift} ppm, every {poll} s: skew, μs"), spread, bound, 6.0);
    }
}

/// A link takes 20 ms plus an exponential delay with mean m. One sample has the Laplace-distributed error (x − y)/2,
/// with mean magnitude m/2. Of 8 samples, the one with the smallest s = x + y has mean error s/4, since x is uniform
/// on 0 to s. The minimum of 8 such sums exceeds t with probability ((1 + t/m)·exp(−t/m))⁸.
#[test]
fn minimum_delay_filter_reduces_clock_error() {
    let (mean, steps) = (15_000.0_f64, 200_000);
    let survives = |t: f64| ((1.0 + t) * (-t).exp()).powi(8);
    let min: f64 = (0..steps).map(|step| survives((f64::from(step) + 0.5) * 1e-4) * 1e-4).sum();
    for (filter, expected) in sample([("last", mean / 2.0), ("least-delay", mean * min / 4.0)], 2, 2) {
        let settings =
            [("drift", Setting::Number(0.0)), ("filter", Setting::text(filter)), ("poll", Setting::text("2s"))];
        let errors = clock_errors(
            6_000,
            "shifted = { by = \"20ms\", law = { exponential = { mean = \"15ms\" } } }",
            &settings,
            |table| {
                set_count(table, "servers", 1);
                // The clock is stepped immediately, and a sample is nearly as accurate 16 s later.
                set_config(table, "computers", "corrects = 'step'\ntolerance = 0");
            },
        );
        let magnitudes: Vec<f64> =
            errors.per_node.values().flatten().map(|error| error.unsigned_abs() as f64).collect();
        // 4 clients poll 3000 times each. With the filter, one sample is reused for several polls.
        let (actual, count) =
            (magnitudes.iter().sum::<f64>() / magnitudes.len() as f64, if filter == "last" { 12e3 } else { 2e3 });
        assert_near(&format!("{filter}: mean error, μs"), actual, expected, 4.0 * expected / f64::sqrt(count));
    }
}
