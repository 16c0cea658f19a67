//! Compares the numbers quoted in the network and shared state lessons with long runs.

use std::rc::Rc;

use crate::shared::figures;
use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{Document, Sink};
use faultline::sim::{Time, Value as Setting};
use faultline::systems::internet::protocol::NetworkEvent;
use figures::{Samples, bare_scenario, constant, edited_scenario, run_into_sink};
use toml::{Table, Value};

/// Metrics by name, and the time of the last route change.
#[derive(Default)]
struct Observations {
    samples: Samples,
    last_route_change: Option<Time>,
}

impl Sink for Observations {
    fn take(&mut self, record: Record) {
        if let RecordKind::Fact(Event::Network(NetworkEvent::Routed { .. })) = record.what {
            self.last_route_change = Some(record.at);
        }
        self.samples.take(record);
    }
}

/// A client and a server connected by a router. The server's link is lossy and takes 50 ms each way.
fn lossy_path(loss: f64) -> Rc<Document> {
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
        let actual = run_into_sink::<Samples>(lossy_path(loss), 1, 1_200.0).count("delivered") / 1_198.0 * 0.1;
        let expected = (1.5 / loss).sqrt();
        println!("loss {loss}: {actual:.2} segments per round trip, expected {expected:.2}");
        assert!((actual / expected - 1.0).abs() < 0.15, "loss {loss}: {actual}, expected {expected} ± 15%");
    }
}

/// Cuts a link at 30 s and returns the seconds from then to the last route change, for the given router settings.
fn convergence_time(routers: &str, between: &str, seed: u64, seconds: f64) -> f64 {
    let extra = format!(
        "cues = [{{ at = \"30s\", then = [{{ cut = {{ between = {between} }} }}] }}]\nconfig = {{ {routers} }}"
    );
    let extra: Table = toml::from_str(&extra).expect("TOML");
    let document = edited_scenario("internet", &[], |table| {
        table.remove("checks");
        table.remove("lesson");
        // The scenario's own scheduled events create the ring's links.
        let triggers = table["cues"].as_array_mut().expect("cues");
        triggers.extend(extra["cues"].as_array().expect("a cue").iter().cloned());
        for group in table["groups"].as_array_mut().expect("groups") {
            if group["name"].as_str() == Some("routers") {
                group.as_table_mut().expect("a group").insert("config".to_owned(), extra["config"].clone());
            }
        }
    });
    let last = run_into_sink::<Observations>(document, seed, seconds).last_route_change.expect("a route change");
    (last.0 as f64 - 30e6) / 1e6
}

#[test]
fn routing_detects_a_cut_link_within_protocol_timeouts() {
    const ROUTER_LINK: &str = r#"["router-2", "router-3"]"#;
    for seed in 1..=5 {
        let convergence = |routers: &str| convergence_time(routers, ROUTER_LINK, seed, 60.0);
        // Six 1 s updates are missed, the last one having arrived up to 1.2 s before the cut. The new route then
        // spreads over at most 4 hops, by periodic or triggered updates.
        let distance = convergence("routing = 'distance-vector'");
        println!("seed {seed}: distance vectors, {distance:.2} s");
        assert!((4.8..6.2 + 3.0).contains(&distance), "{distance}");
        // Four missed hellos at 0.5 s, then flooding over 5 links of 40 ms each.
        let link = convergence("routing = 'link-state'");
        println!("seed {seed}: link states, {link:.2} s");
        assert!((1.5..2.5 + 0.25).contains(&link), "{link}");
        assert!(link < distance);
    }
}

#[test]
fn distance_vector_counts_to_infinity_without_split_horizon() {
    const HOST_LINK: &str = r#"["web-1", "router-3"]"#;
    let convergence = |routers: &str| convergence_time(routers, HOST_LINK, 1, 200.0);
    let with_split_horizon = convergence("routing = 'distance-vector'");
    let without_split_horizon =
        convergence("routing = 'distance-vector', horizon = 'none', triggered = false, infinity = 64");
    println!(
        "with poisoned reverse {with_split_horizon:.1} s; without it, counting to 64: {without_split_horizon:.1} s"
    );
    // Two neighbors that advertise to each other once a second raise the distance by 2 per second.
    assert!(
        with_split_horizon < 10.0 && (25.0..45.0).contains(&without_split_horizon),
        "{with_split_horizon} and {without_split_horizon}"
    );
}

/// The counters scenario with constant link delays, clients that only increment, and no faults.
fn counter_scenario() -> Rc<Document> {
    bare_scenario("shared-state", &[], |table| {
        for group in table["groups"].as_array_mut().expect("groups") {
            let group = group.as_table_mut().expect("a group");
            if group["kind"].as_str() == Some("kv-client") {
                group["config"].as_table_mut().expect("settings").insert("reads".to_owned(), Value::Float(0.0));
            }
        }
        for link in table["links"].as_array_mut().expect("links") {
            let link = link.as_table_mut().expect("a link");
            let is_internal = link["between"][0] == link["between"][1];
            link.insert("delay".to_owned(), constant(if is_internal { "100ms" } else { "20ms" }));
        }
    })
}

#[test]
fn latency_includes_the_round_trips_needed_for_coordination() {
    let samples: Samples = run_into_sink(counter_scenario(), 3, 600.0);
    let median = |name: &str| {
        let mut values = samples.values(name).to_vec();
        values.sort_unstable();
        values[values.len() / 2] as f64 / 1_000.0
    };
    // A round trip takes 40 ms. 2 of 3 clients reach a replica that redirects them, which adds 40 ms. Coordination
    // takes a 200 ms round trip, and disks take a few milliseconds.
    let (round_trip, redirect, coordination) = (40.0, 40.0, 200.0);
    for (name, expected) in [
        ("latency of kv-store", round_trip),
        ("latency of crdt-replica", round_trip),
        ("latency of kv-replica", round_trip + redirect + coordination),
        ("latency of raft-node", round_trip + redirect + coordination),
    ] {
        let actual = median(name);
        println!("{name}: {actual:.1} ms, without disks {expected:.1}");
        assert!(
            (expected..expected + 8.0).contains(&actual),
            "{name}: {actual}, expected {expected} plus disk latency"
        );
    }
}

#[test]
fn tied_request_latency_matches_the_lesson() {
    let run = |settings: &[(&str, Setting)]| {
        run_into_sink::<Samples>(bare_scenario("tied-requests", settings, |_| {}), 1, 1_800.0)
    };
    let p90 = |samples: &Samples| {
        let mut values = samples.values("sojourn").to_vec();
        values.sort_unstable();
        values[values.len() * 9 / 10] as f64 / 1e6
    };
    // With random routing, each server is an M/G/1 queue (Pollaczek-Khinchine). Links and the root add 143 ms.
    let (untied, variance) = (run(&[]), libm::pow(libm::log(1.5 / 0.4) / 2.326, 2.0));
    let (rate, mean, square) = (11.0 / 8.0, 0.4 * libm::exp(variance / 2.0), 0.16 * libm::exp(2.0 * variance));
    figures::assert_near(
        "one server",
        untied.mean("sojourn"),
        0.143 + mean + rate * square / (2.0 - 2.0 * rate * mean),
        0.08,
    );
    assert!(p90(&untied) > 2.0);
    let (two, tied) = (("fanout", Setting::Number(2.0)), ("tied", Setting::Flag(true)));
    figures::assert_near(
        "canceled on completion",
        p90(&run(&[two.clone(), ("cancel", Setting::Flag(true))])),
        1.5,
        0.1,
    );
    figures::assert_near("tied", p90(&run(&[two, tied.clone()])), 1.2, 0.1);
    let delayed = run(&[tied, ("hedge", Setting::Text("100ms".into()))]);
    figures::assert_near("second requests saved", 1.0 - delayed.count("hedges") / delayed.count("arrivals"), 0.4, 0.05);
}
