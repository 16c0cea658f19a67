//! Compares the numbers quoted in the scaling, log and Merkle tree lessons with their formulas.
#![expect(clippy::disallowed_methods, reason = "the formulas need no bit-exact math")]

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::model::{Record, RecordKind};
use faultline::scenario::{Document, Run, Sink};
use faultline::sim::Time;
use toml::{Table, Value};

use crate::shared::figures::released_table;

/// The recorded metrics and event times.
#[derive(Default)]
struct Observations(BTreeMap<&'static str, Vec<u64>>, BTreeMap<&'static str, Vec<Time>>);

impl Sink for Observations {
    fn take(&mut self, record: Record) {
        match record.what {
            RecordKind::Measure { name, value } => self.0.entry(name).or_default().push(value),
            RecordKind::Fact(event) => self.1.entry(event.name()).or_default().push(record.at),
            _ => {}
        }
    }
}

impl Observations {
    fn values(&self, name: &str) -> &[u64] {
        self.0.get(name).map_or(&[], Vec::as_slice)
    }
    fn mean(&self, name: &str) -> f64 {
        self.values(name).iter().sum::<u64>() as f64 / self.values(name).len() as f64
    }
}

/// Runs a modified built-in scenario, without checks to save time.
fn run(name: &str, seed: u64, seconds: u64, edit: impl Fn(&mut Table)) -> Observations {
    let mut table = released_table(name);
    for key in ["cues", "checks", "lesson", "load", "dials", "vitals"] {
        table.remove(key);
    }
    edit(&mut table);
    let document = Document::from_toml(&toml::to_string(&table).expect("it is TOML"));
    let document = document.unwrap_or_else(|problems| panic!("{problems:?}"));
    let (mut samples, mut run) = (Observations::default(), Run::new(Rc::new(document), seed).expect("no problems"));
    run.run_until(Time(seconds * 1_000_000), &mut samples);
    samples
}

#[track_caller]
fn assert_near(label: &str, actual: f64, expected: f64, tolerance: f64) {
    println!("{label}: {actual:.4}, expected {expected:.4}");
    assert!((actual - expected).abs() <= tolerance, "{label}: {actual}, expected {expected} ± {tolerance}");
}

fn find_named<'a>(table: &'a mut Table, key: &str, name: &str) -> &'a mut Table {
    let entries = table[key].as_array_mut().expect("a list").iter_mut();
    let mut entries = entries.map(|entry| entry.as_table_mut().expect("a table"));
    entries.find(|entry| entry["name"].as_str() == Some(name)).expect("it is there")
}

/// Sets settings of a group, given as TOML.
fn set_config(table: &mut Table, group: &str, settings: &str) {
    let settings: Table = toml::from_str(settings).expect("TOML");
    let config = find_named(table, "groups", group).entry("config").or_insert_with(|| Value::Table(Table::new()));
    config.as_table_mut().expect("a table").extend(settings);
}

/// Keeps only these groups and the links between them, with constant link delays.
fn keep_groups(table: &mut Table, groups: &[(&str, i64)], delays: &[(&str, &str)]) {
    let is_kept = |name: &str| groups.iter().any(|(group, _)| *group == name);
    table["groups"].as_array_mut().expect("groups").retain(|entry| is_kept(entry["name"].as_str().expect("a name")));
    for (group, count) in groups {
        find_named(table, "groups", group).insert("count".to_owned(), Value::Integer(*count));
    }
    let links = table["links"].as_array_mut().expect("links");
    links.retain(|link| {
        link["between"].as_array().expect("two").iter().all(|end| is_kept(end.as_str().expect("a name")))
    });
    for link in links {
        let ends = link["between"].as_array().expect("two");
        let entry = |group: &str| ends.iter().any(|end| end.as_str() == Some(group));
        let delay = delays.iter().find(|(group, _)| entry(group)).map_or("0s", |(_, delay)| delay);
        let delay = Table::from_iter([("constant".to_owned(), Value::String(delay.to_owned()))]);
        link.as_table_mut().expect("a link").insert("delay".to_owned(), Value::Table(delay));
    }
}

/// Returns the capacity in machines, from sending one request per machine at once and timing the last response.
fn capacity(machines: i64) -> f64 {
    let samples = run("scaling", 1, 30, |table| {
        keep_groups(
            table,
            &[("same-crowd", 1), ("balancer", 1), ("many", machines), ("shared", 1)],
            &[("shared", "100us")],
        );
        let rate = machines as f64 / 20.0;
        let crowd =
            format!("rate = {rate:?}\nbatch = {machines}\nspacing = 'regular'\nabout = 'in-turn'\nlimit = {machines}");
        set_config(table, "same-crowd", &crowd);
        set_config(table, "balancer", "choice = 'round-robin'");
        set_config(table, "many", "spread = 'constant'\nwork = '200ms'\nshare = 0.05");
    });
    let response_times = samples.values("sojourn of class 1");
    assert_eq!(response_times.len() as i64, machines);
    machines as f64 * 200_000.0 / response_times.iter().copied().max().expect("there are some") as f64
}

#[test]
fn capacity_and_its_peak_match_the_universal_scalability_law() {
    // An update is 1/20 of the work, and propagating it to one replica is 1/1000: 2 × 0.1 ms of 200 ms.
    let (alpha, beta) = (0.05, 0.001);
    let usl = |n: f64| n / (1.0 + alpha * (n - 1.0) + beta * n * (n - 1.0));
    for machines in [1, 2, 4, 8, 16, 31, 48, 64] {
        let n = f64::from(machines);
        // The law does not model the round trip to the directory, which adds one β overall.
        assert_near(&format!("capacity of {machines}"), capacity(machines.into()), usl(n), usl(n) * beta + 1e-9);
    }
    let best = (28..=34).max_by(|a, b| capacity(*a).total_cmp(&capacity(*b))).expect("there are some");
    let published = ((1.0 - alpha) / beta).sqrt();
    assert_near("peak capacity", best as f64, published, 0.5);
    assert_near("published peak", published, 30.82, 0.005);
}

/// Returns the probability of waiting (Erlang C) for the given servers and load in erlangs.
fn erlang_c(servers: u32, load: f64) -> f64 {
    let mut blocked = 1.0;
    for n in 1..=servers {
        blocked = load * blocked / (f64::from(n) + load * blocked);
    }
    blocked / (1.0 - load / f64::from(servers) * (1.0 - blocked))
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_waiting_times_match_erlang_c_for_a_shared_queue_and_mm1_for_separate_queues() {
    let (work, utilization) = (0.2, 0.8);
    for cores in [1, 4, 8] {
        let rate = utilization * f64::from(cores) / work;
        let seconds = 12_000;
        let scaled_up = run("scaling", 1, seconds, |table| {
            keep_groups(table, &[("crowd", 1), ("one", 1)], &[]);
            set_config(table, "crowd", &format!("rate = {rate:?}"));
            set_config(table, "one", &format!("cores = {cores}\nshare = 0.0\nresize = '0s'"));
        });
        let expected = erlang_c(cores, utilization * f64::from(cores)) / (f64::from(cores) / work - rate);
        // Samples are correlated: a busy period lasts about 1 / (1 − ρ)² services, so the effective count is lower.
        let tolerance = expected * 0.12;
        assert_near(&format!("one queue for {cores}"), scaled_up.mean("waited for a core") / 1e6, expected, tolerance);
        if cores > 1 {
            let scaled_out = run("scaling", 2, seconds, |table| {
                keep_groups(table, &[("same-crowd", 1), ("balancer", 1), ("many", cores.into())], &[]);
                set_config(table, "same-crowd", &format!("rate = {rate:?}"));
                set_config(table, "balancer", "choice = 'random'");
                set_config(table, "many", "share = 0.0");
            });
            let mm1_wait = utilization / (1.0 - utilization) * work;
            assert_near(
                &format!("a queue for each of {cores}"),
                scaled_out.mean("waited for a core") / 1e6,
                mm1_wait,
                mm1_wait * 0.1,
            );
        }
    }
}

fn schedule(table: &mut Table, triggers: &str) {
    table.extend(toml::from_str::<Table>(triggers).expect("cues are TOML"));
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

#[test]
fn rebalance_follows_the_session_timeout_and_join_delay() {
    for (session, gather) in [(1.0, 0.4), (2.0, 0.7), (4.0, 0.7)] {
        let delays: Vec<f64> = (0..24)
            .map(|index| {
                let at = 12_000_000 + index * 41_667;
                let samples = run("log", 1 + index, 22, |table| {
                    schedule(
                        table,
                        &format!("[[cues]]\nat = '{at}us'\nthen = [{{ kill = {{ node = 'consumer-2' }} }}]"),
                    );
                    set_config(
                        table,
                        "brokers",
                        &format!("session = '{}ms'\ngather = '{}ms'", session * 1e3, gather * 1e3),
                    );
                });
                let formed = samples.1["group-formed"].iter().find(|formed| formed.0 > at);
                (formed.expect("the group rebalances").0 - at) as f64 / 1e6
            })
            .collect();
        // The last heartbeat came up to 0.5 s before the crash, minus link delay. The coordinator checks every 0.25 s.
        let expected = session - 0.25 + 0.01 + 0.125 + gather;
        let deviation = ((0.5_f64.powi(2) + 0.25_f64.powi(2)) / 12.0 / 24.0).sqrt();
        assert_near(&format!("rebalance, session {session} s"), mean(&delays), expected, 4.0 * deviation);
    }
}

#[test]
fn merkle_comparison_visits_only_nodes_under_differing_parents() {
    let depth = 9;
    let (mut actual, mut expected) = (Vec::new(), Vec::new());
    for seed in 1..=12 {
        for rate in [0.1, 1.0, 5.0] {
            let samples = run("merkle-trees", seed, 25, |table| {
                keep_groups(table, &[("copies", 2)], &[("copies", "30ms")]);
                for link in table["links"].as_array_mut().expect("links") {
                    link.as_table_mut().expect("a link").remove("loss");
                }
                // Two replicas are partitioned and then reconnected.
                schedule(
                    table,
                    "[[cues]]\nat = '0s'\nthen = [{ isolate = { node = 'copy-2' } }]\n[[cues]]\nat = '20s'\nthen = [{ rejoin = { node = 'copy-2' } }, { set = { node = 'copies', field = 'rate', value = 0.0 } }]",
                );
                set_config(table, "copies", &format!("rate = {rate:?}\nkeys = 4096\nleaves = 512\ndeletes = 0.0"));
            });
            // Nearly every write has its own key. A tree node is compared if anything below its parent differs.
            let writes = samples.values("writes").len() as f64;
            let differing_nodes = |level: i32| {
                let nodes = 2_f64.powi(level);
                nodes * (1.0 - (1.0 - 1.0 / nodes).powf(writes))
            };
            expected.push(1.0 + 2.0 * (0..depth).map(differing_nodes).sum::<f64>());
            let max = samples.values("a comparison, in hashes").iter().copied().max();
            actual.push(max.expect("the replicas compare trees") as f64);
        }
    }
    for column in 0..3 {
        let column_mean = |values: &[f64]| mean(&values.iter().copied().skip(column).step_by(3).collect::<Vec<_>>());
        let (actual, expected) = (column_mean(&actual), column_mean(&expected));
        assert_near("hashes compared", actual, expected, expected * 0.05);
    }
}
