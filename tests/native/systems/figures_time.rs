//! Compares the numbers quoted in the clock lessons with runs that have constant link delays.
#![expect(clippy::disallowed_methods, reason = "the formulas need no bit-exact math")]

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::model::{Fact, Record, What};
use faultline::scenario::{Document, Run, Sink};
use faultline::sim::{Payload, Time, Value as Setting};
use faultline::systems::clock_sync::protocol::Told as Clock;
use toml::{Table, Value};

use crate::shared::figures::released_table;

/// The recorded metrics, and message counts by name.
#[derive(Default)]
struct Counted {
    measured: BTreeMap<&'static str, Vec<u64>>,
    sent: BTreeMap<&'static str, u32>,
}

impl Sink for Counted {
    fn take(&mut self, record: Record) {
        match record.what {
            What::Measure { name, value } => self.measured.entry(name).or_default().push(value),
            What::Sent { message, .. } => *self.sent.entry(message.name()).or_default() += 1,
            _ => {}
        }
    }
}

impl Counted {
    fn values(&self, name: &str) -> &[u64] {
        self.measured.get(name).map_or(&[], Vec::as_slice)
    }
    fn count(&self, name: &str) -> f64 {
        self.values(name).len() as f64
    }
    fn sum(&self, name: &str) -> f64 {
        self.values(name).iter().sum::<u64>() as f64
    }
    fn sent(&self, name: &str) -> f64 {
        self.sent.get(name).copied().map_or(0.0, f64::from)
    }
}

/// Runs a modified built-in scenario, without checks to save time.
fn run(name: &str, seconds: u64, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> Counted {
    let mut whole = released_table(name);
    for part in ["cues", "checks", "lesson"] {
        whole.remove(part);
    }
    edit(&mut whole);
    let document = Document::from_toml(&toml::to_string(&whole).expect("it is TOML"));
    let settings: Vec<_> = settings.iter().map(|(dial, value)| ((*dial).to_owned(), value.clone())).collect();
    let document = document.unwrap_or_else(|problems| panic!("{problems:?}")).with_settings(&settings).expect("dials");
    let (mut counted, mut run) = (Counted::default(), Run::new(Rc::new(document), 1).expect("it has no problems"));
    run.run_until(Time(seconds * 1_000_000), &mut counted);
    counted
}

#[track_caller]
fn near(what: &str, found: f64, expected: f64, tolerance: f64) {
    println!("{what}: {found:.4}, expected {expected:.4}");
    assert!((found - expected).abs() <= tolerance, "{what}: {found}, expected {expected} ± {tolerance}");
}

fn read(text: &str) -> Table {
    toml::from_str(text).expect("it is TOML")
}

/// Gives every link the same constant delay.
fn constant(whole: &mut Table, span: &str) {
    for link in whole["links"].as_array_mut().expect("links") {
        let delay = read(&format!("constant = \"{span}\""));
        link.as_table_mut().expect("a link").insert("delay".to_owned(), Value::Table(delay));
    }
}

fn group<'a>(whole: &'a mut Table, name: &str) -> &'a mut Table {
    let groups = whole["groups"].as_array_mut().expect("groups").iter_mut();
    let mut tables = groups.map(|group| group.as_table_mut().expect("a group"));
    tables.find(|group| group["name"].as_str() == Some(name)).expect("it is there")
}

#[test]
fn snapshot_costs_one_marker_per_directed_channel_and_four_hops() {
    for branches in [2, 3, 4, 7] {
        let counted = run("logical-clocks", 600, &[], |whole| {
            constant(whole, "200ms");
            group(whole, "branches").insert("count".to_owned(), Value::Integer(branches));
        });
        let (audits, n) = (counted.count("audits"), branches as f64);
        near(&format!("{branches} branches: audits"), audits, 100.0, 0.5);
        near("  balanced audits", counted.count("audits that add up"), audits, 0.0);
        near("  markers per audit", counted.sent("Marker") / audits, n * (n - 1.0), 0.0);
        // Four hops: to the initiator, from it to the others, between the others, and to the auditor.
        near("  time per audit, ms", counted.sum("time of an audit") / audits / 1e3, 4.0 * 200.0, 0.0);
    }
}

/// By Little's law, the amount in flight is the rate times the delay. Payments are a Poisson process, so that amount
/// is a compound Poisson sum with mean m·E[a] and variance m·E[a²], where m is the mean number of payments in flight.
#[test]
fn naive_snapshot_misses_payments_in_flight() {
    let settings = [("method", Setting::text("same-time")), ("every", Setting::text("2s"))];
    let counted = run("logical-clocks", 6_000, &settings, |whole| {
        constant(whole, "400ms");
        let config = group(whole, "branches")["config"].as_table_mut().expect("settings");
        config.insert("opens".to_owned(), Value::Integer(1_000_000));
        let config = group(whole, "auditors")["config"].as_table_mut().expect("settings");
        config.insert("notice".to_owned(), Value::String("1s".to_owned()));
    });
    let (audits, number) = (counted.count("audits"), 4.0 * 0.8 * 0.4);
    assert!(audits > 2_900.0, "{audits} audits");
    let square = (1..=100).map(|amount| f64::from(amount * amount)).sum::<f64>() / 100.0;
    let tolerance = 4.0 * (number * square / audits).sqrt();
    near("mean missing amount", counted.sum("money missing") / audits, number * 50.5, tolerance);
    near("over a limit", counted.sum("money too much"), 0.0, 0.0);
    // The amount in flight is zero exactly when no payment is in flight.
    let (share, none) = (counted.count("audits that add up") / audits, (-number).exp());
    near("audits balanced by chance", share, none, 4.0 * (none * (1.0 - none) / audits).sqrt());
}

#[test]
fn clock_skew_above_link_delay_orders_effects_before_causes() {
    for branches in [2, 4, 8] {
        let of = |compares: &str| {
            let settings = [("compares", Setting::text(compares)), ("rate", Setting::Number(2.0))];
            run("logical-clocks", 900, &settings, |whole| {
                constant(whole, "300ms");
                group(whole, "branches").insert("count".to_owned(), Value::Integer(branches));
                let config = group(whole, "branches")["config"].as_table_mut().expect("settings");
                config.insert("opens".to_owned(), Value::Integer(1_000_000));
                let skewed = read("at = \"0s\"\nthen = [{ clock = { node = \"branch-2\", ahead = \"2s\" } }]");
                whole.insert("cues".to_owned(), Value::Array(vec![Value::Table(skewed)]));
            })
        };
        let (counted, share) = (of("wall-clock"), 1.0 / branches as f64);
        let pairs = counted.count("pairs of cause and effect");
        let tolerance = 4.0 * (share * (1.0 - share) / pairs).sqrt();
        near(&format!("{branches} branches"), counted.count("effects before causes") / pairs, share, tolerance);
        near("  with Lamport clocks", of("lamport").count("effects before causes"), 0.0, 0.0);
    }
}

/// Signed clock errors against true time, in microseconds, sampled from a start time on.
#[derive(Default)]
struct Errors {
    from: u64,
    each: BTreeMap<u32, Vec<i64>>,
    /// The estimated offsets.
    found: Vec<i64>,
}

impl Sink for Errors {
    fn take(&mut self, record: Record) {
        if record.at.0 < self.from {
            return;
        }
        match record.what {
            What::Fact(Fact::TimeSync(Clock::Reads { reading, bound })) => {
                let error = reading - record.at.0 as i64;
                assert!(error.unsigned_abs() <= bound.0, "clock error {error} exceeds the bound {bound}");
                self.each.entry(record.node.0).or_default().push(error);
            }
            What::Fact(Fact::TimeSync(Clock::Synchronised { by, .. })) => self.found.push(by),
            _ => {}
        }
    }
}

/// Runs clients and time servers with the given link delays, after a 30 s warm-up.
fn clocks(seconds: u64, way: &str, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> Errors {
    let mut whole = released_table("clock-synchronisation");
    whole.remove("lesson");
    whole.remove("checks");
    let link = whole["links"].as_array_mut().expect("links")[0].as_table_mut().expect("a link");
    link.insert("delay".to_owned(), Value::Table(read(way)));
    edit(&mut whole);
    let document = Document::from_toml(&toml::to_string(&whole).expect("it is TOML"));
    let settings: Vec<_> = settings.iter().map(|(dial, value)| ((*dial).to_owned(), value.clone())).collect();
    let document = document.unwrap_or_else(|problems| panic!("{problems:?}")).with_settings(&settings).expect("dials");
    let mut errors = Errors { from: 30_000_000, ..Errors::default() };
    let mut run = Run::new(Rc::new(document), 1).expect("it has no problems");
    run.run_until(Time((30 + seconds) * 1_000_000), &mut errors);
    errors
}

#[test]
fn clock_error_is_half_the_path_asymmetry() {
    for way_back in [0, 40, 100, 300] {
        let settings = [("drift", Setting::Number(0.0)), ("way_back", Setting::text(format!("{way_back}ms")))];
        let errors = clocks(60, "constant = \"30ms\"", &settings, |_| {});
        for each in errors.each.values() {
            let mean = each.iter().sum::<i64>() as f64 / each.len() as f64 / 1e3;
            near(&format!("{way_back} ms longer: mean error, ms"), mean, -f64::from(way_back) / 2.0, 0.01);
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
        let errors = clocks(300, "constant = \"10ms\"", &settings, |_| {});
        let (mut least, mut most) = (0, 0);
        for error in errors.each.values().flatten() {
            (least, most) = (least.min(*error), most.max(*error));
        }
        let (spread, bound) = ((most - least) as f64, 2.0 * drift * (poll + 0.01));
        near(&format!("{drift} ppm, every {poll} s: skew, μs"), spread, bound, 6.0);
    }
}

/// A link takes 20 ms plus an exponential delay with mean m. One sample has the Laplace-distributed error (x − y)/2,
/// with mean magnitude m/2. Of 8 samples, the one with the smallest s = x + y has mean error s/4, since x is uniform
/// on 0 to s. The minimum of 8 such sums exceeds t with probability ((1 + t/m)·exp(−t/m))⁸.
#[test]
fn minimum_delay_filter_reduces_clock_error() {
    let (mean, steps) = (15_000.0_f64, 200_000);
    let survives = |t: f64| ((1.0 + t) * (-t).exp()).powi(8);
    let least: f64 = (0..steps).map(|step| survives((f64::from(step) + 0.5) * 1e-4) * 1e-4).sum();
    for (filter, expected) in [("last", mean / 2.0), ("least-delay", mean * least / 4.0)] {
        let settings =
            [("drift", Setting::Number(0.0)), ("filter", Setting::text(filter)), ("poll", Setting::text("2s"))];
        let errors = clocks(
            6_000,
            "shifted = { by = \"20ms\", law = { exponential = { mean = \"15ms\" } } }",
            &settings,
            |whole| {
                group(whole, "servers").insert("count".to_owned(), Value::Integer(1));
                let config = group(whole, "computers")["config"].as_table_mut().expect("settings");
                // The clock is stepped immediately, and a sample is nearly as accurate 16 s later.
                config.insert("corrects".to_owned(), Value::String("step".to_owned()));
                config.insert("tolerance".to_owned(), Value::Integer(0));
            },
        );
        let all: Vec<f64> = errors.each.values().flatten().map(|error| error.unsigned_abs() as f64).collect();
        // 4 clients poll 3000 times each. With the filter, one sample is reused for several polls.
        let (found, count) = (all.iter().sum::<f64>() / all.len() as f64, if filter == "last" { 12e3 } else { 2e3 });
        near(&format!("{filter}: mean error, μs"), found, expected, 4.0 * expected / f64::sqrt(count));
    }
}
