//! Compares the numbers quoted in the network and shared state lessons with long runs.

use std::rc::Rc;

use crate::shared::figures;
use faultline::model::{Fact, Record, What};
use faultline::scenario::{Document, Sink};
use faultline::sim::{Time, Value as Setting};
use faultline::systems::internet::protocol::Told;
use figures::{Measured, constant, ran, scenario, whole_scenario};
use toml::{Table, Value};

/// Metrics by name, and the time of the last route change.
#[derive(Default)]
struct Seen {
    measured: Measured,
    routed: Option<Time>,
}

impl Sink for Seen {
    fn take(&mut self, record: Record) {
        if let What::Fact(Fact::Network(Told::Routed { .. })) = record.what {
            self.routed = Some(record.at);
        }
        self.measured.take(record);
    }
}

/// A client and a server connected by a router. The server's link is lossy and takes 50 ms each way.
fn line(loss: f64) -> Rc<Document> {
    let text = format!(
        r#"
name = "line"
title = "A line that loses packets"
groups = [
    {{ name = "names", kind = "host", config = {{ role = "names" }} }},
    {{ name = "readers", kind = "host", config = {{ role = "client", start = "2s", size = 0 }} }},
    {{ name = "routers", kind = "router", service = {{ constant = "0s" }} }},
    {{ name = "web", kind = "host", config = {{ role = "server", window = 1000, least = "200ms" }} }},
]
links = [
    {{ between = ["names", "routers"], delay.constant = "0s" }},
    {{ between = ["readers", "routers"], delay.constant = "0s" }},
    {{ between = ["web", "routers"], delay.constant = "50ms", loss = {loss} }},
]
"#
    );
    Rc::new(Document::from_toml(&text).unwrap_or_else(|problems| panic!("{problems:?}")))
}

#[test]
fn tcp_throughput_follows_the_mathis_formula() {
    // Mathis, Semke, Mahdavi and Ott, The Macroscopic Behavior of the TCP Congestion Avoidance Algorithm,
    // CCR 27(3), 1997: if every segment is acknowledged, throughput is √(3 / 2p) segments per round trip.
    for loss in [0.001, 0.002, 0.005, 0.01] {
        let found = ran::<Measured>(line(loss), 1, 1_200.0).count("delivered") / 1_198.0 * 0.1;
        let expected = (1.5 / loss).sqrt();
        println!("loss {loss}: {found:.2} segments per round trip, expected {expected:.2}");
        assert!((found / expected - 1.0).abs() < 0.15, "loss {loss}: {found}, expected {expected} ± 15%");
    }
}

/// Cuts a link at 30 s and returns the seconds from then to the last route change, for the given router settings.
fn settled(routers: &str, between: &str, seed: u64, seconds: f64) -> f64 {
    let more = format!(
        "cues = [{{ at = \"30s\", then = [{{ cut = {{ between = {between} }} }}] }}]\nconfig = {{ {routers} }}"
    );
    let more: Table = toml::from_str(&more).expect("TOML");
    let document = whole_scenario("internet", &[], |whole| {
        whole.remove("checks");
        whole.remove("lesson");
        // The scenario's own scheduled events create the ring's links.
        let cues = whole["cues"].as_array_mut().expect("cues");
        cues.extend(more["cues"].as_array().expect("a cue").iter().cloned());
        for group in whole["groups"].as_array_mut().expect("groups") {
            if group["name"].as_str() == Some("routers") {
                group.as_table_mut().expect("a group").insert("config".to_owned(), more["config"].clone());
            }
        }
    });
    let last = ran::<Seen>(document, seed, seconds).routed.expect("a route change");
    (last.0 as f64 - 30e6) / 1e6
}

#[test]
fn routing_detects_a_cut_link_within_protocol_timeouts() {
    const LINE: &str = r#"["router-2", "router-3"]"#;
    for seed in 1..=5 {
        let after = |routers: &str| settled(routers, LINE, seed, 60.0);
        // Six 1 s updates are missed, the last one having arrived up to 1.2 s before the cut. The new route then
        // spreads over at most 4 hops, by periodic or triggered updates.
        let distance = after("routing = 'distance-vector'");
        println!("seed {seed}: distance vectors, {distance:.2} s");
        assert!((4.8..6.2 + 3.0).contains(&distance), "{distance}");
        // Four missed hellos at 0.5 s, then flooding over 5 links of 40 ms each.
        let link = after("routing = 'link-state'");
        println!("seed {seed}: link states, {link:.2} s");
        assert!((1.5..2.5 + 0.25).contains(&link), "{link}");
        assert!(link < distance);
    }
}

#[test]
fn distance_vector_counts_to_infinity_without_split_horizon() {
    const HOST: &str = r#"["web-1", "router-3"]"#;
    let lasts = |routers: &str| settled(routers, HOST, 1, 200.0);
    let kept = lasts("routing = 'distance-vector'");
    let counted = lasts("routing = 'distance-vector', horizon = 'none', triggered = false, infinity = 64");
    println!("with poisoned reverse {kept:.1} s; without it, counting to 64: {counted:.1} s");
    // Two neighbors that advertise to each other once a second raise the distance by 2 per second.
    assert!(kept < 10.0 && (25.0..45.0).contains(&counted), "{kept} and {counted}");
}

/// The counters scenario with constant link delays, clients that only increment, and no faults.
fn counters() -> Rc<Document> {
    scenario("shared-state", &[], |whole| {
        for group in whole["groups"].as_array_mut().expect("groups") {
            let group = group.as_table_mut().expect("a group");
            if group["kind"].as_str() == Some("kv-client") {
                group["config"].as_table_mut().expect("settings").insert("reads".to_owned(), Value::Float(0.0));
            }
        }
        for link in whole["links"].as_array_mut().expect("links") {
            let link = link.as_table_mut().expect("a link");
            let inside = link["between"][0] == link["between"][1];
            link.insert("delay".to_owned(), constant(if inside { "100ms" } else { "20ms" }));
        }
    })
}

#[test]
fn latency_includes_the_round_trips_needed_for_coordination() {
    let measured: Measured = ran(counters(), 3, 600.0);
    let median = |name: &str| {
        let mut values = measured.of(name).to_vec();
        values.sort_unstable();
        values[values.len() / 2] as f64 / 1_000.0
    };
    // A round trip takes 40 ms. 2 of 3 clients reach a replica that redirects them, which adds 40 ms. Coordination
    // takes a 200 ms round trip, and disks take a few milliseconds.
    let (own, sent_on, agree) = (40.0, 40.0, 200.0);
    for (name, expected) in [
        ("latency of kv-store", own),
        ("latency of crdt-replica", own),
        ("latency of kv-replica", own + sent_on + agree),
        ("latency of raft-node", own + sent_on + agree),
    ] {
        let found = median(name);
        println!("{name}: {found:.1} ms, without disks {expected:.1}");
        assert!((expected..expected + 8.0).contains(&found), "{name}: {found}, expected {expected} plus disk latency");
    }
}

#[test]
fn tied_request_latency_matches_the_lesson() {
    let with = |settings: &[(&str, Setting)]| ran::<Measured>(scenario("tied-requests", settings, |_| {}), 1, 1_800.0);
    let p90 = |measured: &Measured| {
        let mut values = measured.of("sojourn").to_vec();
        values.sort_unstable();
        values[values.len() * 9 / 10] as f64 / 1e6
    };
    // With random routing, each server is an M/G/1 queue (Pollaczek-Khinchine). Links and the root add 143 ms.
    let (alone, variance) = (with(&[]), libm::pow(libm::log(1.5 / 0.4) / 2.326, 2.0));
    let (rate, mean, square) = (11.0 / 8.0, 0.4 * libm::exp(variance / 2.0), 0.16 * libm::exp(2.0 * variance));
    figures::near("one server", alone.mean("sojourn"), 0.143 + mean + rate * square / (2.0 - 2.0 * rate * mean), 0.08);
    assert!(p90(&alone) > 2.0);
    let (two, tied) = (("fanout", Setting::Number(2.0)), ("tied", Setting::Flag(true)));
    figures::near("canceled on completion", p90(&with(&[two.clone(), ("cancel", Setting::Flag(true))])), 1.5, 0.1);
    figures::near("tied", p90(&with(&[two, tied.clone()])), 1.2, 0.1);
    let later = with(&[tied, ("hedge", Setting::Text("100ms".into()))]);
    figures::near("second requests saved", 1.0 - later.count("hedges") / later.count("arrivals"), 0.4, 0.05);
}
