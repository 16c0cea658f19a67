//! Key movement and load bounds of consistent hashing.

use std::collections::BTreeMap;

use faultline::model::{Record, RecordKind};
use faultline::scenario::{Run, Sink};
use faultline::sim::{Payload, Time, Value as Setting};

use super::harness::{assert_near, run, scenario_without_events, schedule, set_count};

#[test]
fn consistent_hashing_moves_one_in_n_keys_and_modulo_moves_the_rest() {
    for n in [4_u32, 9, 19] {
        let fraction = 1.0 / f64::from(n + 1);
        for (choice, expected, tolerance) in [
            // With 1000 virtual nodes, a share has a relative standard deviation of 1/√1000. Allow about 3 σ.
            ("consistent-hash", fraction, fraction * 0.12),
            ("remainder", 1.0 - fraction, 1e-6),
        ] {
            // "choice" is the routing policy ("remainder" is hash mod n). "places" is the number of virtual nodes.
            let settings = [("choice", Setting::text(choice)), ("places", Setting::Number(1000.0))];
            let moved = |action: &str, count: u32| {
                let counts = run("consistent-hashing", 12, &settings, |table| {
                    set_count(table, "caches", count);
                    schedule(table, "10s", action);
                });
                assert_eq!(counts.values("keys moved").len(), 1);
                // The metric is in parts per billion.
                counts.sum("keys moved") / 1e9
            };
            assert_near(
                &format!("{choice}: one node joins {n}"),
                moved("add = { what = 'caches' }", n),
                expected,
                tolerance,
            );
            let on_removal = moved("remove = { node = 'cache-2' }", n + 1);
            assert_near(&format!("{choice}: one of {} nodes leaves", n + 1), on_removal, expected, tolerance);
        }
    }
}

/// Tracks the peak in-flight requests of any cache, as a fraction of its limit (bound × mean load, rounded up).
#[derive(Default)]
struct InFlight {
    per_cache: BTreeMap<u32, u64>,
    peak: f64,
    bound: u64,
}

impl Sink for InFlight {
    fn take(&mut self, record: Record) {
        match &record.what {
            RecordKind::Sent { to, message, .. }
                if message.name() == "Request" && self.per_cache.contains_key(&to.0) =>
            {
                let total: u64 = self.per_cache.values().sum::<u64>() + 1;
                let limit = (total * self.bound).div_ceil(100 * self.per_cache.len() as u64);
                let load = self.per_cache.get_mut(&to.0).expect("it is a cache");
                *load += 1;
                self.peak = self.peak.max(*load as f64 / limit as f64);
            }
            RecordKind::Arrived { from, message, .. } if message.name() == "Response" => {
                if let Some(load) = self.per_cache.get_mut(&from.0) {
                    *load = load.saturating_sub(1);
                }
            }
            _ => {}
        }
    }
}

#[test]
fn bounded_load_hashing_caps_requests_in_flight() {
    let peak = |choice: &str, bound: u64| {
        let settings = [
            ("choice", Setting::text(choice)),
            // Keys follow a Zipf distribution.
            ("about", Setting::text("popular")),
            ("rate", Setting::Number(220.0)),
            ("bound", Setting::Number(bound as f64)),
        ];
        let document = scenario_without_events("consistent-hashing", &settings, |_| ());
        let mut run = Run::new(document, 1).expect("it has no problems");
        let caches = (1..=5).map(|index| run.world.find(&format!("cache-{index}")).expect("a cache").0);
        let mut in_flight = InFlight { per_cache: caches.map(|id| (id, 0)).collect(), peak: 0.0, bound };
        run.run_until(Time(60_000_000), &mut in_flight);
        in_flight.peak
    };
    for bound in [100, 125, 200] {
        let actual = peak("bounded-hash", bound);
        println!("bound {bound}%: peak load is {actual:.3} of the limit");
        assert!(actual <= 1.0, "peak load is {actual} of the limit with a bound of {bound}%");
    }
    assert!(peak("consistent-hash", 125) > 2.0, "without a bound, hot keys overload one cache");
}
