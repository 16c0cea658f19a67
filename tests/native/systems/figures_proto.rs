//! Compares the numbers quoted in the consensus and replication lessons with runs that have constant link and disk
//! latencies.

use std::collections::BTreeMap;

use crate::shared::figures;
use faultline::model::{Record, What};
use faultline::scenario::{Run, Sink};
use faultline::sim::{Payload, Time, Value as Setting};
use figures::{Measured, constant, every_way_takes, near, ran, scenario};
use toml::{Table, Value};

/// The recorded metrics, and message counts by name.
#[derive(Default)]
struct Counted {
    measured: Measured,
    sent: BTreeMap<&'static str, u32>,
}

impl Sink for Counted {
    fn take(&mut self, record: Record) {
        match &record.what {
            What::Sent { message, .. } => *self.sent.entry(message.name()).or_default() += 1,
            _ => self.measured.take(record),
        }
    }
}

impl Counted {
    fn count(&self, name: &str) -> f64 {
        self.measured.count(name)
    }
    /// In milliseconds.
    fn mean(&self, name: &str) -> f64 {
        self.measured.mean(name) * 1e3
    }
    fn sent(&self, name: &str) -> f64 {
        self.sent.get(name).copied().map_or(0.0, f64::from)
    }
}

/// Runs a modified built-in scenario and returns its counts.
fn run(name: &str, seconds: u64, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> Counted {
    ran(scenario(name, settings, edit), 1, seconds as f64)
}

/// Sets links to 40 ms, disk writes to 2 ms and all other delays to zero, with one client and the given group sizes.
fn steady(whole: &mut Table, group: &str, count: i64) {
    every_way_takes(whole, "40ms");
    for of in whole["groups"].as_array_mut().expect("groups") {
        let of = of.as_table_mut().expect("a group");
        let name = of["name"].as_str().expect("a name").to_owned();
        of.insert("disk".to_owned(), constant("2ms"));
        of.insert("service".to_owned(), constant("0s"));
        if name == "clients" {
            of.insert("count".to_owned(), Value::Integer(1));
        } else if name == group {
            of.insert("count".to_owned(), Value::Integer(count));
        }
    }
}

#[test]
fn paxos_takes_two_round_trips_or_one_with_a_distinguished_proposer() {
    for nodes in [3, 5, 7] {
        let others = f64::from(nodes as u32 - 1);
        for (proposes, ways, disks) in [("everyone", 6.0, 3.0), ("one", 4.0, 1.0)] {
            let settings = [
                ("proposes", Setting::text(proposes)),
                ("asks", Setting::text("last")),
                ("rate", Setting::Number(2.0)),
            ];
            let counted = run("paxos", 200, &settings, |whole| steady(whole, "nodes", nodes));
            let values = counted.count("values chosen");
            assert!(values > 100.0, "{values} values");
            near(&format!("{nodes} nodes, {proposes}: time"), counted.mean("latency"), ways * 40.0 + disks * 2.0, 0.5);
            let ballots = if proposes == "one" { 1.0 } else { counted.count("ballots") };
            for (name, expected) in [
                ("Prepare", ballots * others),
                ("Promise", ballots * others),
                ("Accept", values * others),
                ("Accepted", values * others),
                ("Chosen", values * others),
            ] {
                // The last request may still be in flight.
                near(&format!("{nodes} nodes, {proposes}: {name}"), counted.sent(name), expected, others);
            }
            near(
                &format!("{nodes} nodes, {proposes}: ballots"),
                counted.count("ballots"),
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
            let counted = run("chain-replication", 200, &settings, |whole| steady(whole, "servers", servers));
            let done = counted.count("operations");
            assert!(done > 100.0, "{done} operations");
            // The first request has to discover which server to contact.
            near(&format!("{servers} servers, reads {reads}"), counted.mean("latency"), expected, 1.0);
            let writes = if reads > 0.0 { 0.0 } else { done };
            near("Update", counted.sent("Update"), writes * (n - 1.0), n);
            near("Ack", counted.sent("Ack"), writes * (n - 1.0), 2.0 * n);
        }
    }
}

/// Adds or removes a node at 10 s.
fn at_ten(whole: &mut Table, act: &str, what: &str, name: &str) {
    let act = Table::from_iter([(act.to_owned(), Value::Table(Table::from_iter([(what.to_owned(), name.into())])))]);
    let mut cue = Table::new();
    cue.insert("at".to_owned(), "10s".into());
    cue.insert("then".to_owned(), Value::Array(vec![Value::Table(act)]));
    whole.insert("cues".to_owned(), Value::Array(vec![Value::Table(cue)]));
}

fn caches(whole: &mut Table, count: i64) {
    for of in whole["groups"].as_array_mut().expect("groups") {
        let of = of.as_table_mut().expect("a group");
        if of["name"].as_str() == Some("caches") {
            of.insert("count".to_owned(), Value::Integer(count));
        }
    }
}

#[test]
fn consistent_hashing_moves_one_in_n_keys_and_modulo_moves_the_rest() {
    for n in [4_u32, 9, 19] {
        let share = 1.0 / f64::from(n + 1);
        for (choice, expected, tolerance) in [
            // With 1000 virtual nodes, a share has a relative standard deviation of 1/√1000. Allow about 3 σ.
            ("consistent-hash", share, share * 0.12),
            ("remainder", 1.0 - share, 1e-6),
        ] {
            let settings = [("choice", Setting::text(choice)), ("places", Setting::Number(1000.0))];
            let moved = |act: &str, what: &str, name: &str, count: u32| {
                let counted = run("consistent-hashing", 12, &settings, |whole| {
                    caches(whole, i64::from(count));
                    at_ten(whole, act, what, name);
                });
                assert!((counted.count("keys moved") - 1.0).abs() < 0.5, "once");
                // Parts per billion, recorded as microseconds and converted to milliseconds.
                counted.mean("keys moved") * 1e3 / 1e9
            };
            near(&format!("{choice}: one node joins {n}"), moved("add", "what", "caches", n), expected, tolerance);
            let goes = moved("remove", "node", "cache-2", n + 1);
            near(&format!("{choice}: one of {} nodes leaves", n + 1), goes, expected, tolerance);
        }
    }
}

/// Tracks the peak in-flight requests of any cache, as a fraction of its limit (bound × mean load, rounded up).
#[derive(Default)]
struct UnderWay {
    of: BTreeMap<u32, u64>,
    most: f64,
    bound: u64,
}

impl Sink for UnderWay {
    fn take(&mut self, record: Record) {
        match &record.what {
            What::Sent { to, message, .. } if message.name() == "Request" && self.of.contains_key(&to.0) => {
                let all: u64 = self.of.values().sum::<u64>() + 1;
                let full = (all * self.bound).div_ceil(100 * self.of.len() as u64);
                let has = self.of.get_mut(&to.0).expect("it is a cache");
                *has += 1;
                self.most = self.most.max(*has as f64 / full as f64);
            }
            What::Arrived { from, message, .. } if message.name() == "Response" => {
                if let Some(has) = self.of.get_mut(&from.0) {
                    *has = has.saturating_sub(1);
                }
            }
            _ => {}
        }
    }
}

#[test]
fn bounded_load_hashing_caps_requests_in_flight() {
    let most = |choice: &str, bound: u64| {
        let settings = [
            ("choice", Setting::text(choice)),
            ("about", Setting::text("popular")),
            ("rate", Setting::Number(220.0)),
            ("bound", Setting::Number(bound as f64)),
        ];
        let document = scenario("consistent-hashing", &settings, |_| ());
        let mut run = Run::new(document, 1).expect("it has no problems");
        let caches = (1..=5).map(|place| run.world.find(&format!("cache-{place}")).expect("a cache").0);
        let mut under_way = UnderWay { of: caches.map(|id| (id, 0)).collect(), most: 0.0, bound };
        run.run_until(Time(60_000_000), &mut under_way);
        under_way.most
    };
    for bound in [100, 125, 200] {
        let found = most("bounded-hash", bound);
        println!("bound {bound}%: peak load is {found:.3} of the limit");
        assert!(found <= 1.0, "peak load is {found} of the limit with a bound of {bound}%");
    }
    assert!(most("consistent-hash", 125) > 2.0, "without a bound, hot keys overload one cache");
}

#[test]
fn saga_completes_or_compensates_every_finished_step() {
    // The probabilities that the hotel, the card and the airline decline.
    for declined in [[0.1, 0.1, 0.2], [0.0, 0.5, 0.5], [0.3, 0.0, 0.0]] {
        let counted = run("saga", 4_000, &[("rate", Setting::Number(2.0))], |whole| {
            every_way_takes(whole, "40ms");
            let shares = ["hotel", "card", "airline"].iter().zip(declined);
            for (name, share) in shares {
                for group in whole["groups"].as_array_mut().expect("groups") {
                    if group["name"].as_str() == Some(*name) {
                        let config = group["config"].as_table_mut().expect("settings");
                        config.insert("declines".to_owned(), Value::Float(share));
                    }
                }
            }
        });
        let [a, b, c] = declined;
        let (done, undone) = (counted.count("sagas done"), counted.count("sagas undone"));
        let sagas = done + undone;
        let whole = (1.0 - a) * (1.0 - b) * (1.0 - c);
        let deviation = (whole * (1.0 - whole) / sagas).sqrt();
        near("completed fraction", done / sagas, whole, 4.0 * deviation + 1e-3);
        // One step is compensated if the second declines, and two if the third does.
        let compensations = (1.0 - a) * (b + 2.0 * (1.0 - b) * c);
        near("compensations per saga", counted.count("steps undone") / sagas, compensations, 8.0 / sagas.sqrt());
        // 3 requests and 3 responses make 6 hops of 40 ms. There are also 7 disk writes of a few milliseconds each.
        near("duration of a completed saga", counted.mean("time of a whole saga"), 240.0, 25.0);
    }
}
