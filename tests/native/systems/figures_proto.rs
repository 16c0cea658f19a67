//! Compares the numbers quoted in the consensus and replication lessons with runs that have constant link and disk
//! latencies.

use std::collections::BTreeMap;

use crate::shared::figures;
use faultline::model::{Record, RecordKind};
use faultline::scenario::{Run, Sink};
use faultline::sim::{Payload, Time, Value as Setting};
use figures::{Samples, assert_near, bare_scenario, constant, run_into_sink, set_link_delays};
use toml::{Table, Value};

/// The recorded metrics, and message counts by name.
#[derive(Default)]
struct Counts {
    samples: Samples,
    sent: BTreeMap<&'static str, u32>,
}

impl Sink for Counts {
    fn take(&mut self, record: Record) {
        match &record.what {
            RecordKind::Sent { message, .. } => *self.sent.entry(message.name()).or_default() += 1,
            _ => self.samples.take(record),
        }
    }
}

impl Counts {
    fn count(&self, name: &str) -> f64 {
        self.samples.count(name)
    }
    /// In milliseconds.
    fn mean(&self, name: &str) -> f64 {
        self.samples.mean(name) * 1e3
    }
    fn sent(&self, name: &str) -> f64 {
        self.sent.get(name).copied().map_or(0.0, f64::from)
    }
}

/// Runs a modified built-in scenario and returns its counts.
fn run(name: &str, seconds: u64, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> Counts {
    run_into_sink(bare_scenario(name, settings, edit), 1, seconds as f64)
}

/// Sets links to 40 ms, disk writes to 2 ms and all other delays to zero, with one client and the given group sizes.
fn constant_latencies(table: &mut Table, group: &str, count: i64) {
    set_link_delays(table, "40ms");
    for entry in table["groups"].as_array_mut().expect("groups") {
        let entry = entry.as_table_mut().expect("a group");
        let name = entry["name"].as_str().expect("a name").to_owned();
        entry.insert("disk".to_owned(), constant("2ms"));
        entry.insert("service".to_owned(), constant("0s"));
        if name == "clients" {
            entry.insert("count".to_owned(), Value::Integer(1));
        } else if name == group {
            entry.insert("count".to_owned(), Value::Integer(count));
        }
    }
}

#[test]
fn paxos_takes_two_round_trips_or_one_with_a_distinguished_proposer() {
    for nodes in [3, 5, 7] {
        let others = f64::from(nodes as u32 - 1);
        for (proposes, hops, writes) in [("everyone", 6.0, 3.0), ("one", 4.0, 1.0)] {
            let settings = [
                ("proposes", Setting::text(proposes)),
                ("asks", Setting::text("last")),
                ("rate", Setting::Number(2.0)),
            ];
            let counts = run("paxos", 200, &settings, |table| constant_latencies(table, "nodes", nodes));
            let values = counts.count("values chosen");
            assert!(values > 100.0, "{values} values");
            assert_near(
                &format!("{nodes} nodes, {proposes}: time"),
                counts.mean("latency"),
                hops * 40.0 + writes * 2.0,
                0.5,
            );
            let ballots = if proposes == "one" { 1.0 } else { counts.count("ballots") };
            for (name, expected) in [
                ("Prepare", ballots * others),
                ("Promise", ballots * others),
                ("Accept", values * others),
                ("Accepted", values * others),
                ("Chosen", values * others),
            ] {
                // The last request may still be in flight.
                assert_near(&format!("{nodes} nodes, {proposes}: {name}"), counts.sent(name), expected, others);
            }
            assert_near(
                &format!("{nodes} nodes, {proposes}: ballots"),
                counts.count("ballots"),
                if proposes == "one" { 1.0 } else { values },
                1.0,
            );
        }
    }
}

#[test]
fn chain_write_latency_grows_per_server_and_reads_take_one_round_trip() {
    for servers in 2..=6 {
        let n = f64::from(servers as u32);
        for (reads, expected) in [(0.0, (n + 1.0) * 40.0 + n * 2.0), (1.0, 80.0)] {
            let settings = [("reads", Setting::Number(reads))];
            let counts =
                run("chain-replication", 200, &settings, |table| constant_latencies(table, "servers", servers));
            let completed = counts.count("operations");
            assert!(completed > 100.0, "{completed} operations");
            // The first request has to discover which server to contact.
            assert_near(&format!("{servers} servers, reads {reads}"), counts.mean("latency"), expected, 1.0);
            let writes = if reads > 0.0 { 0.0 } else { completed };
            assert_near("Update", counts.sent("Update"), writes * (n - 1.0), n);
            assert_near("Ack", counts.sent("Ack"), writes * (n - 1.0), 2.0 * n);
        }
    }
}

/// Adds or removes a node at 10 s.
fn schedule_at_10s(table: &mut Table, action: &str, key: &str, name: &str) {
    let action =
        Table::from_iter([(action.to_owned(), Value::Table(Table::from_iter([(key.to_owned(), name.into())])))]);
    let mut trigger = Table::new();
    trigger.insert("at".to_owned(), "10s".into());
    trigger.insert("then".to_owned(), Value::Array(vec![Value::Table(action)]));
    table.insert("cues".to_owned(), Value::Array(vec![Value::Table(trigger)]));
}

fn set_cache_count(table: &mut Table, count: i64) {
    for group in table["groups"].as_array_mut().expect("groups") {
        let group = group.as_table_mut().expect("a group");
        if group["name"].as_str() == Some("caches") {
            group.insert("count".to_owned(), Value::Integer(count));
        }
    }
}

#[test]
fn consistent_hashing_moves_one_in_n_keys_and_modulo_moves_the_rest() {
    for n in [4_u32, 9, 19] {
        let fraction = 1.0 / f64::from(n + 1);
        for (choice, expected, tolerance) in [
            // With 1000 virtual nodes, a share has a relative standard deviation of 1/√1000. Allow about 3 σ.
            ("consistent-hash", fraction, fraction * 0.12),
            ("remainder", 1.0 - fraction, 1e-6),
        ] {
            let settings = [("choice", Setting::text(choice)), ("places", Setting::Number(1000.0))];
            let moved = |action: &str, key: &str, name: &str, count: u32| {
                let counts = run("consistent-hashing", 12, &settings, |table| {
                    set_cache_count(table, i64::from(count));
                    schedule_at_10s(table, action, key, name);
                });
                assert!((counts.count("keys moved") - 1.0).abs() < 0.5, "once");
                // Parts per billion, recorded as microseconds and converted to milliseconds.
                counts.mean("keys moved") * 1e3 / 1e9
            };
            assert_near(
                &format!("{choice}: one node joins {n}"),
                moved("add", "what", "caches", n),
                expected,
                tolerance,
            );
            let on_removal = moved("remove", "node", "cache-2", n + 1);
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
            ("about", Setting::text("popular")),
            ("rate", Setting::Number(220.0)),
            ("bound", Setting::Number(bound as f64)),
        ];
        let document = bare_scenario("consistent-hashing", &settings, |_| ());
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

#[test]
fn saga_completes_or_compensates_every_finished_step() {
    // The probabilities that the hotel, the card and the airline decline.
    for declined in [[0.1, 0.1, 0.2], [0.0, 0.5, 0.5], [0.3, 0.0, 0.0]] {
        let counts = run("saga", 4_000, &[("rate", Setting::Number(2.0))], |success_rate| {
            set_link_delays(success_rate, "40ms");
            let shares = ["hotel", "card", "airline"].iter().zip(declined);
            for (name, fraction) in shares {
                for group in success_rate["groups"].as_array_mut().expect("groups") {
                    if group["name"].as_str() == Some(*name) {
                        let config = group["config"].as_table_mut().expect("settings");
                        config.insert("declines".to_owned(), Value::Float(fraction));
                    }
                }
            }
        });
        let [a, b, c] = declined;
        let (completed, compensated) = (counts.count("sagas done"), counts.count("sagas undone"));
        let sagas = completed + compensated;
        let success_rate = (1.0 - a) * (1.0 - b) * (1.0 - c);
        let deviation = (success_rate * (1.0 - success_rate) / sagas).sqrt();
        assert_near("completed fraction", completed / sagas, success_rate, 4.0 * deviation + 1e-3);
        // One step is compensated if the second declines, and two if the third does.
        let compensations = (1.0 - a) * (b + 2.0 * (1.0 - b) * c);
        assert_near("compensations per saga", counts.count("steps undone") / sagas, compensations, 8.0 / sagas.sqrt());
        // 3 requests and 3 responses make 6 hops of 40 ms. There are also 7 disk writes of a few milliseconds each.
        assert_near("duration of a completed saga", counts.mean("time of a whole saga"), 240.0, 25.0);
    }
}
