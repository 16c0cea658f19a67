//! TCP throughput and routing convergence.

use std::rc::Rc;

use faultline::scenario::Document;

use super::harness::{Samples, edited_scenario, group, parse_toml, run_into_sink, schedule};

use crate::shared::length::sample;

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
    for loss in sample([0.001, 0.002, 0.005, 0.01], 4, 4) {
        // The client starts at 2 s, which leaves 1198 s. A round trip takes 0.1 s.
        let actual = run_into_sink::<Samples>(lossy_path(loss), 1, 1_200.0).count("delivered") / 1_198.0 * 0.1;
        let expected = (1.5 / loss).sqrt();
        println!("loss {loss}: {actual:.2} segments per round trip, expected {expected:.2}");
        assert!((actual / expected - 1.0).abs() < 0.15, "loss {loss}: {actual}, expected {expected} ± 15%");
    }
}

/// Cuts a link at 30 s and returns the seconds from then to the last route change, for the given router settings.
fn convergence_time(routers: &str, between: &str, seed: u64, seconds: f64) -> f64 {
    let config = parse_toml(&format!("config = {{ {routers} }}"));
    let document = edited_scenario("internet", &[], |table| {
        table.remove("checks");
        table.remove("lesson");
        // The scenario's own scheduled events create the ring's links.
        schedule(table, "30s", &format!("cut = {{ between = {between} }}"));
        group(table, "routers").extend(config.clone());
    });
    let samples: Samples = run_into_sink(document, seed, seconds);
    let last = samples.event_times("routed").last().expect("a route change");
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
