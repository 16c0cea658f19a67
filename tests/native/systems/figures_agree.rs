//! Compares the numbers quoted in the election and Byzantine agreement lessons with simulation results.

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::model::{Record, RecordKind};
use faultline::scenario::{Document, Run, Sink};
use faultline::sim::{Payload, Time, Value as Setting};
use toml::{Table, Value};

use crate::shared::figures::released_table;

/// Message counts by name from a start time on, and the recorded metrics.
#[derive(Default)]
struct Counts {
    from: u64,
    sent: BTreeMap<&'static str, u32>,
    samples: BTreeMap<&'static str, Vec<u64>>,
}

impl Sink for Counts {
    fn take(&mut self, record: Record) {
        if record.at.0 < self.from {
            return;
        }
        match record.what {
            RecordKind::Sent { message, .. } => *self.sent.entry(message.name()).or_default() += 1,
            RecordKind::Measure { name, value } => self.samples.entry(name).or_default().push(value),
            _ => {}
        }
    }
}

impl Counts {
    fn sent(&self, name: &str) -> f64 {
        self.sent.get(name).copied().map_or(0.0, f64::from)
    }
}

fn bare_table(name: &str) -> Table {
    let mut table = released_table(name);
    for key in ["cues", "checks", "lesson"] {
        table.remove(key);
    }
    table
}

fn group<'a>(table: &'a mut Table, name: &str) -> &'a mut Table {
    let groups = table["groups"].as_array_mut().expect("groups").iter_mut();
    let mut groups = groups.map(|group| group.as_table_mut().expect("a group"));
    groups.find(|group| group["name"].as_str() == Some(name)).expect("it is there")
}

fn run(table: &Table, settings: &[(&str, Setting)], from: u64, until: u64) -> Counts {
    let document = Document::from_toml(&toml::to_string(table).expect("it is TOML"));
    let settings: Vec<_> = settings.iter().map(|(parameter, value)| ((*parameter).to_owned(), value.clone())).collect();
    let document = document.unwrap_or_else(|problems| panic!("{problems:?}")).with_settings(&settings).expect("dials");
    let mut run = Run::new(Rc::new(document), 1).expect("it has no problems");
    let mut counts = Counts { from: from * 1_000, ..Counts::default() };
    run.run_until(Time(until * 1_000), &mut counts);
    counts
}

#[track_caller]
fn assert_near(label: &str, actual: f64, expected: f64, tolerance: f64) {
    println!("{label}: {actual:.4}, expected {expected:.4}");
    assert!((actual - expected).abs() <= tolerance, "{label}: {actual}, expected {expected} ± {tolerance}");
}

fn scheduled_action(at: &str, action: &str, fields: &[(&str, Value)]) -> Value {
    let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect::<Table>();
    let action = Table::from_iter([(action.to_owned(), Value::Table(fields))]);
    let trigger = [("at".to_owned(), at.into()), ("then".to_owned(), Value::Array(vec![Value::Table(action)]))];
    Value::Table(Table::from_iter(trigger))
}

#[test]
fn ring_election_averages_n_times_harmonic_n_messages() {
    for n in [3_u32, 7, 10] {
        let mut ring = bare_table("election");
        group(&mut ring, "nodes").insert("count".to_owned(), i64::from(n).into());
        let orders = 1_000;
        let message_counts: Vec<f64> = (1..=orders)
            .map(|shuffle| {
                let settings = [("algorithm", Setting::text("ring"))];
                let config = group(&mut ring, "nodes")["config"].as_table_mut().expect("settings");
                config.insert("shuffle".to_owned(), i64::from(shuffle).into());
                run(&ring, &settings, 0, 2_500).sent("Election")
            })
            .collect();
        let count = f64::from(orders);
        let mean = message_counts.iter().sum::<f64>() / count;
        let variance = message_counts.iter().map(|sent| (sent - mean) * (sent - mean)).sum::<f64>() / (count - 1.0);
        let harmonic: f64 = (1..=n).map(|k| 1.0 / f64::from(k)).sum();
        assert_near(
            &format!("{n} nodes, random orders"),
            mean,
            f64::from(n) * harmonic,
            4.0 * (variance / count).sqrt(),
        );
    }
}

#[test]
fn ring_election_message_counts_match_best_and_worst_case() {
    for n in 2..=12_u32 {
        let mut ring = bare_table("election");
        group(&mut ring, "nodes").insert("count".to_owned(), i64::from(n).into());
        let hops = f64::from(n);
        for (direction, expected) in [("onwards", 2.0 * hops - 1.0), ("backwards", hops * (hops + 1.0) / 2.0)] {
            let settings = [("algorithm", Setting::text("ring")), ("direction", Setting::text(direction))];
            let counts = run(&ring, &settings, 0, 3_000);
            assert_near(&format!("{n} nodes, {direction}: Election"), counts.sent("Election"), expected, 0.0);
            assert_near(&format!("{n} nodes, {direction}: Elected"), counts.sent("Elected"), hops, 0.0);
        }
    }
}

#[test]
fn bully_election_costs_between_n_minus_2_and_quadratic_messages() {
    for n in 3..=12_u32 {
        let size = f64::from(n);
        let mut bully = bare_table("election");
        let nodes = group(&mut bully, "nodes");
        nodes.insert("count".to_owned(), i64::from(n).into());
        // No node detects the failure on its own.
        nodes["config"].as_table_mut().expect("settings").insert("patience".to_owned(), "60s".into());
        let start = run(&bully, &[], 0, 1_000);
        assert_near(&format!("{n} start at once: AreYouUp"), start.sent("AreYouUp"), size * (size - 1.0) / 2.0, 0.0);
        assert_near(&format!("{n} start at once: NewCoordinator"), start.sent("NewCoordinator"), size - 1.0, 0.0);
        for (first, queries, replies) in
            [(1, size * (size - 1.0) / 2.0, (size - 1.0) * (size - 2.0) / 2.0), (n - 1, 1.0, 0.0)]
        {
            // The coordinator crashes, and then one node starts an election.
            let kill = scheduled_action("2s", "kill", &[("node", format!("node-{n}").into())]);
            let node = ("node", Value::from(format!("node-{first}")));
            let call =
                scheduled_action("2200ms", "set", &[node, ("field", "patience".into()), ("value", "59s".into())]);
            bully.insert("cues".to_owned(), Value::Array(vec![kill, call]));
            let counts = run(&bully, &[], 2_100, 4_000);
            let label = format!("node-{first} of {n} notices first");
            assert_near(&format!("{label}: AreYouUp"), counts.sent("AreYouUp"), queries, 0.0);
            assert_near(&format!("{label}: Up"), counts.sent("Up"), replies, 0.0);
            assert_near(&format!("{label}: Halt"), counts.sent("Halt"), size - 2.0, 0.0);
            assert_near(&format!("{label}: NewCoordinator"), counts.sent("NewCoordinator"), size - 2.0, 0.0);
        }
    }
}

#[test]
fn pbft_request_latency_and_message_count_match_the_formulas() {
    let constant = |delay: &str| Value::Table(Table::from_iter([("constant".to_owned(), Value::from(delay))]));
    for f in 1..=4_u32 {
        let n = 3 * f + 1;
        let mut pbft = bare_table("pbft");
        for link in pbft["links"].as_array_mut().expect("links") {
            link.as_table_mut().expect("a link").insert("delay".to_owned(), constant("40ms"));
        }
        let clients = group(&mut pbft, "clients");
        clients.insert("count".to_owned(), 1.into());
        clients["config"].as_table_mut().expect("settings").insert("f".to_owned(), i64::from(f).into());
        let replicas = group(&mut pbft, "replicas");
        replicas.insert("count".to_owned(), i64::from(n).into());
        replicas.insert("service".to_owned(), constant("0s"));
        let config = replicas["config"].as_table_mut().expect("settings");
        config.insert("f".to_owned(), i64::from(f).into());
        let counts = run(&pbft, &[], 0, 200_000);
        let latency = &counts.samples["latency"];
        let (completed, size) = (latency.len() as f64, f64::from(n));
        assert!(completed > 100.0, "{completed} requests");
        assert_near(&format!("{n} replicas: time"), latency.iter().sum::<u64>() as f64 / completed / 1e3, 200.0, 0.1);
        let mut total = 0.0;
        for (name, per_request) in [
            ("REQUEST", 1.0),
            ("PRE-PREPARE", size - 1.0),
            ("PREPARE", (size - 1.0) * (size - 1.0)),
            ("COMMIT", size * (size - 1.0)),
            ("REPLY", size),
        ] {
            total += per_request;
            // The last request may still be in flight.
            assert_near(&format!("{n} replicas: {name}"), counts.sent(name), completed * per_request, per_request);
        }
        assert_near(&format!("{n} replicas: total"), total, 2.0 * size * size - size + 1.0, 0.0);
        let checkpoints = (completed / 8.0).floor() * size * (size - 1.0);
        assert_near(&format!("{n} replicas: CHECKPOINT"), counts.sent("CHECKPOINT"), checkpoints, size * size);
        assert_near(&format!("{n} replicas: VIEW-CHANGE"), counts.sent("VIEW-CHANGE"), 0.0, 0.0);
    }
}
