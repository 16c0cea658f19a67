//! Compares the numbers quoted in the election and Byzantine agreement lessons with simulation results.

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::model::{Record, What};
use faultline::scenario::{Document, Run, Sink};
use faultline::sim::{Payload, Time, Value as Setting};
use toml::{Table, Value};

use crate::shared::figures::released_table;

/// Message counts by name from a start time on, and the recorded metrics.
#[derive(Default)]
struct Counted {
    from: u64,
    sent: BTreeMap<&'static str, u32>,
    measured: BTreeMap<&'static str, Vec<u64>>,
}

impl Sink for Counted {
    fn take(&mut self, record: Record) {
        if record.at.0 < self.from {
            return;
        }
        match record.what {
            What::Sent { message, .. } => *self.sent.entry(message.name()).or_default() += 1,
            What::Measure { name, value } => self.measured.entry(name).or_default().push(value),
            _ => {}
        }
    }
}

impl Counted {
    fn sent(&self, name: &str) -> f64 {
        self.sent.get(name).copied().map_or(0.0, f64::from)
    }
}

fn whole(name: &str) -> Table {
    let mut whole = released_table(name);
    for part in ["cues", "checks", "lesson"] {
        whole.remove(part);
    }
    whole
}

fn group<'a>(whole: &'a mut Table, name: &str) -> &'a mut Table {
    let groups = whole["groups"].as_array_mut().expect("groups").iter_mut();
    let mut groups = groups.map(|group| group.as_table_mut().expect("a group"));
    groups.find(|group| group["name"].as_str() == Some(name)).expect("it is there")
}

fn run(whole: &Table, settings: &[(&str, Setting)], from: u64, until: u64) -> Counted {
    let document = Document::from_toml(&toml::to_string(whole).expect("it is TOML"));
    let settings: Vec<_> = settings.iter().map(|(dial, value)| ((*dial).to_owned(), value.clone())).collect();
    let document = document.unwrap_or_else(|problems| panic!("{problems:?}")).with_settings(&settings).expect("dials");
    let mut run = Run::new(Rc::new(document), 1).expect("it has no problems");
    let mut counted = Counted { from: from * 1_000, ..Counted::default() };
    run.run_until(Time(until * 1_000), &mut counted);
    counted
}

#[track_caller]
fn near(what: &str, found: f64, expected: f64, tolerance: f64) {
    println!("{what}: {found:.4}, expected {expected:.4}");
    assert!((found - expected).abs() <= tolerance, "{what}: {found}, expected {expected} ± {tolerance}");
}

fn cue(at: &str, act: &str, fields: &[(&str, Value)]) -> Value {
    let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect::<Table>();
    let act = Table::from_iter([(act.to_owned(), Value::Table(fields))]);
    let cue = [("at".to_owned(), at.into()), ("then".to_owned(), Value::Array(vec![Value::Table(act)]))];
    Value::Table(Table::from_iter(cue))
}

#[test]
fn ring_election_averages_n_times_harmonic_n_messages() {
    for n in [3_u32, 7, 10] {
        let mut ring = whole("election");
        group(&mut ring, "nodes").insert("count".to_owned(), i64::from(n).into());
        let orders = 1_000;
        let found: Vec<f64> = (1..=orders)
            .map(|shuffle| {
                let settings = [("algorithm", Setting::text("ring"))];
                let config = group(&mut ring, "nodes")["config"].as_table_mut().expect("settings");
                config.insert("shuffle".to_owned(), i64::from(shuffle).into());
                run(&ring, &settings, 0, 2_500).sent("Election")
            })
            .collect();
        let count = f64::from(orders);
        let mean = found.iter().sum::<f64>() / count;
        let variance = found.iter().map(|sent| (sent - mean) * (sent - mean)).sum::<f64>() / (count - 1.0);
        let harmonic: f64 = (1..=n).map(|k| 1.0 / f64::from(k)).sum();
        near(&format!("{n} nodes, random orders"), mean, f64::from(n) * harmonic, 4.0 * (variance / count).sqrt());
    }
}

#[test]
fn ring_election_message_counts_match_best_and_worst_case() {
    for n in 2..=12_u32 {
        let mut ring = whole("election");
        group(&mut ring, "nodes").insert("count".to_owned(), i64::from(n).into());
        let hops = f64::from(n);
        for (direction, expected) in [("onwards", 2.0 * hops - 1.0), ("backwards", hops * (hops + 1.0) / 2.0)] {
            let settings = [("algorithm", Setting::text("ring")), ("direction", Setting::text(direction))];
            let counted = run(&ring, &settings, 0, 3_000);
            near(&format!("{n} nodes, {direction}: Election"), counted.sent("Election"), expected, 0.0);
            near(&format!("{n} nodes, {direction}: Elected"), counted.sent("Elected"), hops, 0.0);
        }
    }
}

#[test]
fn bully_election_costs_between_n_minus_2_and_quadratic_messages() {
    for n in 3..=12_u32 {
        let of = f64::from(n);
        let mut bully = whole("election");
        let nodes = group(&mut bully, "nodes");
        nodes.insert("count".to_owned(), i64::from(n).into());
        // No node detects the failure on its own.
        nodes["config"].as_table_mut().expect("settings").insert("patience".to_owned(), "60s".into());
        let start = run(&bully, &[], 0, 1_000);
        near(&format!("{n} start at once: AreYouUp"), start.sent("AreYouUp"), of * (of - 1.0) / 2.0, 0.0);
        near(&format!("{n} start at once: NewCoordinator"), start.sent("NewCoordinator"), of - 1.0, 0.0);
        for (first, asked, answered) in [(1, of * (of - 1.0) / 2.0, (of - 1.0) * (of - 2.0) / 2.0), (n - 1, 1.0, 0.0)] {
            // The coordinator crashes, and then one node starts an election.
            let kill = cue("2s", "kill", &[("node", format!("node-{n}").into())]);
            let node = ("node", Value::from(format!("node-{first}")));
            let call = cue("2200ms", "set", &[node, ("field", "patience".into()), ("value", "59s".into())]);
            bully.insert("cues".to_owned(), Value::Array(vec![kill, call]));
            let counted = run(&bully, &[], 2_100, 4_000);
            let what = format!("node-{first} of {n} notices first");
            near(&format!("{what}: AreYouUp"), counted.sent("AreYouUp"), asked, 0.0);
            near(&format!("{what}: Up"), counted.sent("Up"), answered, 0.0);
            near(&format!("{what}: Halt"), counted.sent("Halt"), of - 2.0, 0.0);
            near(&format!("{what}: NewCoordinator"), counted.sent("NewCoordinator"), of - 2.0, 0.0);
        }
    }
}

#[test]
fn pbft_request_latency_and_message_count_match_the_formulas() {
    let way = |span: &str| Value::Table(Table::from_iter([("constant".to_owned(), Value::from(span))]));
    for f in 1..=4_u32 {
        let n = 3 * f + 1;
        let mut pbft = whole("pbft");
        for link in pbft["links"].as_array_mut().expect("links") {
            link.as_table_mut().expect("a link").insert("delay".to_owned(), way("40ms"));
        }
        let clients = group(&mut pbft, "clients");
        clients.insert("count".to_owned(), 1.into());
        clients["config"].as_table_mut().expect("settings").insert("f".to_owned(), i64::from(f).into());
        let replicas = group(&mut pbft, "replicas");
        replicas.insert("count".to_owned(), i64::from(n).into());
        replicas.insert("service".to_owned(), way("0s"));
        let config = replicas["config"].as_table_mut().expect("settings");
        config.insert("f".to_owned(), i64::from(f).into());
        let counted = run(&pbft, &[], 0, 200_000);
        let latency = &counted.measured["latency"];
        let (done, of) = (latency.len() as f64, f64::from(n));
        assert!(done > 100.0, "{done} requests");
        near(&format!("{n} replicas: time"), latency.iter().sum::<u64>() as f64 / done / 1e3, 200.0, 0.1);
        let mut all = 0.0;
        for (name, each) in [
            ("REQUEST", 1.0),
            ("PRE-PREPARE", of - 1.0),
            ("PREPARE", (of - 1.0) * (of - 1.0)),
            ("COMMIT", of * (of - 1.0)),
            ("REPLY", of),
        ] {
            all += each;
            // The last request may still be in flight.
            near(&format!("{n} replicas: {name}"), counted.sent(name), done * each, each);
        }
        near(&format!("{n} replicas: total"), all, 2.0 * of * of - of + 1.0, 0.0);
        let checkpoints = (done / 8.0).floor() * of * (of - 1.0);
        near(&format!("{n} replicas: CHECKPOINT"), counted.sent("CHECKPOINT"), checkpoints, of * of);
        near(&format!("{n} replicas: VIEW-CHANGE"), counted.sent("VIEW-CHANGE"), 0.0, 0.0);
    }
}
