//! Latency and message counts of consensus and replication, with constant link and disk latencies.

use std::rc::Rc;

use faultline::scenario::Document;
use faultline::sim::Value as Setting;
use toml::{Table, Value};

use super::harness::{
    Samples, assert_near, constant, group, groups, links, run, run_into_sink, scenario_without_events, set_config,
    set_count, set_link_delays,
};

/// Sets links to 40 ms, disk writes to 2 ms and all other delays to zero, with one client and the given group sizes.
fn constant_latencies(table: &mut Table, group: &str, count: i64) {
    set_link_delays(table, "40ms");
    for entry in groups(table) {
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
                // Either every node proposes, or only the leader ("one"). The client uses the last successful node.
                ("proposes", Setting::text(proposes)),
                ("asks", Setting::text("last")),
                ("rate", Setting::Number(2.0)),
            ];
            let counts = run("paxos", 200, &settings, |table| constant_latencies(table, "nodes", nodes));
            let values = counts.count("values chosen");
            assert!(values > 100.0, "{values} values");
            assert_near(
                &format!("{nodes} nodes, {proposes}: time"),
                counts.mean("latency") * 1e3,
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
        // "reads" is the read fraction. A write takes n + 1 hops of 40 ms and n disk writes of 2 ms.
        for (reads, expected) in [(0.0, (n + 1.0) * 40.0 + n * 2.0), (1.0, 80.0)] {
            let settings = [("reads", Setting::Number(reads))];
            let counts =
                run("chain-replication", 200, &settings, |table| constant_latencies(table, "servers", servers));
            let completed = counts.count("operations");
            assert!(completed > 100.0, "{completed} operations");
            // The first request has to discover which server to contact.
            assert_near(&format!("{servers} servers, reads {reads}"), counts.mean("latency") * 1e3, expected, 1.0);
            let writes = if reads > 0.0 { 0.0 } else { completed };
            assert_near("Update", counts.sent("Update"), writes * (n - 1.0), n);
            assert_near("Ack", counts.sent("Ack"), writes * (n - 1.0), 2.0 * n);
        }
    }
}

#[test]
fn pbft_request_latency_and_message_count_match_the_formulas() {
    for f in 1..=4_u32 {
        let n = 3 * f + 1;
        let counts = run("pbft", 200, &[], |table| {
            set_link_delays(table, "40ms");
            for (name, count) in [("clients", 1), ("replicas", n)] {
                set_count(table, name, count);
                set_config(table, name, &format!("f = {f}"));
            }
            group(table, "replicas").insert("service".to_owned(), constant("0s"));
        });
        let (completed, size) = (counts.count("latency"), f64::from(n));
        assert!(completed > 100.0, "{completed} requests");
        // Each of the 5 message types below adds one hop of 40 ms.
        assert_near(&format!("{n} replicas: time"), counts.mean("latency") * 1e3, 200.0, 0.1);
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
        // The checkpoint interval is 8 requests.
        let checkpoints = (completed / 8.0).floor() * size * (size - 1.0);
        assert_near(&format!("{n} replicas: CHECKPOINT"), counts.sent("CHECKPOINT"), checkpoints, size * size);
        assert_near(&format!("{n} replicas: VIEW-CHANGE"), counts.sent("VIEW-CHANGE"), 0.0, 0.0);
    }
}

/// The counters scenario with constant link delays, clients that only increment, and no faults.
fn counter_scenario() -> Rc<Document> {
    scenario_without_events("shared-state", &[], |table| {
        for group in groups(table) {
            if group["kind"].as_str() == Some("kv-client") {
                group["config"].as_table_mut().expect("settings").insert("reads".to_owned(), Value::Float(0.0));
            }
        }
        for link in links(table) {
            let is_internal = link["between"][0] == link["between"][1];
            link.insert("delay".to_owned(), constant(if is_internal { "100ms" } else { "20ms" }));
        }
    })
}

#[test]
fn latency_includes_the_round_trips_needed_for_coordination() {
    let samples: Samples = run_into_sink(counter_scenario(), 3, 600.0);
    // A round trip takes 40 ms. 2 of 3 clients reach a replica that redirects them, which adds 40 ms. Coordination
    // takes a 200 ms round trip, and disks take a few milliseconds.
    let (round_trip, redirect, coordination) = (40.0, 40.0, 200.0);
    for (name, expected) in [
        ("latency of kv-store", round_trip),
        ("latency of crdt-replica", round_trip),
        ("latency of kv-replica", round_trip + redirect + coordination),
        ("latency of raft-node", round_trip + redirect + coordination),
    ] {
        let actual = samples.percentile(name, 50) * 1e3;
        println!("{name}: {actual:.1} ms, without disks {expected:.1}");
        assert!(
            (expected..expected + 8.0).contains(&actual),
            "{name}: {actual}, expected {expected} plus disk latency"
        );
    }
}
