//! Operation costs: exact counts from the papers, an independent count, and the effect of a crash on clients where
//! it can be calculated by hand. Most expectations are in the files in `tests/cost`.
#![expect(clippy::disallowed_methods, reason = "the tests read and write files")]

use std::rc::Rc;

use faultline::model::Record;
use faultline::scenario::{Document, Run};
use faultline::sim::Time;
use faultline::trace::causal_graph::CausalGraph;
use faultline::trace::spans::{cost, spans, trace_spans};
use serde_json::Value;

use crate::shared::binary::{CommandResult, faultline};
use crate::shared::length::quick_or_long;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cost");

fn run_cost(arguments: &[&str]) -> CommandResult {
    faultline(&[&["cost"], arguments].concat())
}

/// Returns the results of all cases in a file, as JSON.
fn measure_cases(arguments: &[&str]) -> Vec<Value> {
    let output = run_cost(arguments);
    let suites: Value = output.json();
    let suites = suites.as_array().expect("a list of suites").clone();
    suites.iter().flat_map(|suite| suite["cases"].as_array().expect("cases").clone()).collect()
}

fn metric(case: &Value, key: &str) -> f64 {
    case["figures"][key].as_f64().unwrap_or_else(|| panic!("{} has {key}: {case}", case["name"]))
}

/// Runs each suite on 1 seed. It omits the cases with `breaks`, which need many seeds to find their violation, and the
/// suite with 5 servers, which repeats the protocols of the one with 3.
fn run_suites_briefly() -> CommandResult {
    let folder = tempfile::tempdir().unwrap();
    for entry in std::fs::read_dir(FOLDER).expect(FOLDER) {
        let entry = entry.expect("an entry");
        if entry.file_name() == "servers-5.toml" {
            continue;
        }
        let mut suite: toml::Table = std::fs::read_to_string(entry.path()).unwrap().parse().expect("valid TOML");
        suite["cases"].as_array_mut().expect("cases").retain(|case| case.get("breaks").is_none());
        std::fs::write(folder.path().join(entry.file_name()), toml::to_string(&suite).unwrap()).unwrap();
    }
    run_cost(&[folder.path().to_str().unwrap(), "--markdown", "--seeds", "1"])
}

#[test]
fn every_cost_suite_meets_its_expectations() {
    let is_brief = quick_or_long(true, false);
    let output = if is_brief { run_suites_briefly() } else { run_cost(&[FOLDER, "--markdown"]) };
    println!("{}", output.text());
    assert_eq!(output.code, 0, "{}", output.text());
    let text = output.text();
    for part in ["### Key-value stores, 3 servers", "| Per write | messages |", "| Per read |", "| Idle |"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains("NaN") && !text.contains("inf"), "{text}");
}

/// Messages and disk writes per write, as in the papers: with `n` servers, the client's request and response, plus
/// a request and response for every other server.
#[test]
fn message_and_write_counts_match_the_papers() {
    for n in quick_or_long(vec![5.0], vec![3.0, 5.0]) {
        let seeds = quick_or_long("1", "2");
        let cases = measure_cases(&[&format!("{FOLDER}/servers-{n}.toml"), "--seeds", seeds, "--json"]);
        let case = |name: &str| {
            let matching = cases.iter().find(|case| case["name"].as_str().is_some_and(|other| other.starts_with(name)));
            matching.unwrap_or_else(|| panic!("no case named {name}"))
        };
        let raft = case("Raft, reads by index");
        // Ongaro and Ousterhout 2014, figure 2: AppendEntries to each of the others, and its reply.
        assert_eq!(metric(raft, "write.messages"), 2.0 + 2.0 * (n - 1.0));
        assert_eq!(metric(raft, "write.disk-writes"), n, "every server persists the entry");
        // §8: a read exchanges heartbeats with a majority first; they go to everyone.
        assert_eq!(metric(raft, "read.messages"), 2.0 + 2.0 * (n - 1.0));
        assert_eq!(metric(raft, "read.disk-writes"), 0.0);
        // A heartbeat and its reply for each follower, ten times a second.
        assert_eq!(metric(raft, "idle.messages"), 20.0 * (n - 1.0));
        for mode in ["asynchronous", "synchronous"] {
            let replicated = case(&format!("Primary and backups, {mode}"));
            // A write is occasionally retransmitted to a slow backup, so the count can be slightly higher.
            let excess = metric(replicated, "write.messages") - (2.0 + 2.0 * (n - 1.0));
            assert!((0.0..0.6).contains(&excess), "{mode}: {excess}");
            assert_eq!(metric(replicated, "write.disk-writes"), n);
            assert_eq!(metric(replicated, "read.messages"), 2.0, "the primary serves reads locally");
        }
        let round_trips = |name: &str, key: &str| (metric(case(name), key) * 1e6).round() / 1e6;
        assert_eq!(round_trips("Raft", "write.round-trips"), 2.0);
        assert_eq!(round_trips("Primary and backups, synchronous", "write.round-trips"), 2.0);
        assert_eq!(round_trips("Primary and backups, asynchronous", "write.round-trips"), 1.0);
        // Attiya, Bar-Noy and Dolev 1995: a write queries a quorum, then updates one. The client's round trip is extra.
        assert_eq!(round_trips("Quorum, R = ", "write.round-trips"), 3.0);
        assert_eq!(round_trips("Quorum, R = ", "read.round-trips"), 2.0);
    }
}

#[test]
fn lease_reads_are_local_and_log_reads_cost_a_write() {
    let cases = measure_cases(&[&format!("{FOLDER}/servers-3.toml"), "--seeds", "1", "--json", "--only", "Raft"]);
    let column = |key: &str| cases.iter().map(|case| metric(case, key)).collect::<Vec<_>>();
    // By index, by lease, through the log.
    assert_eq!(column("read.messages"), [6.0, 2.0, 6.0]);
    assert_eq!(column("read.disk-writes"), [0.0, 0.0, 3.0]);
    assert_eq!(column("read.round-trips"), [2.0, 1.0, 2.0]);
}

/// Mohan, Lindsay and Obermarck 1986: 4N messages; 2N + 1 forced writes, and the end record, which is not forced.
#[test]
fn two_phase_commit_cost_matches_the_paper() {
    let cases = measure_cases(&[&format!("{FOLDER}/transactions.toml"), "--seeds", "2", "--json"]);
    assert_eq!(cases.len(), 3);
    for (case, n) in cases.iter().zip([2.0, 2.0, 3.0]) {
        assert_eq!(metric(case, "write.messages"), 4.0 * n);
        assert_eq!(metric(case, "write.forced"), 2.0 * n + 1.0);
        assert_eq!(metric(case, "write.disk-writes"), 2.0 * n + 2.0);
    }
}

/// An abort in which the first participant votes No. With nothing presumed, all 2N records are forced and Yes
/// voters acknowledge. With presumed abort, only Yes votes are forced and no participant acknowledges.
#[test]
fn presumed_abort_makes_aborts_cheaper() {
    let cases = measure_cases(&[&format!("{FOLDER}/aborts.toml"), "--seeds", "2", "--json"]);
    assert_eq!(cases.len(), 4);
    for (pair, n) in cases.chunks(2).zip([2.0, 3.0]) {
        for (case, messages, forced) in [(&pair[0], 4.0 * n - 2.0, 2.0 * n), (&pair[1], 3.0 * n - 1.0, n - 1.0)] {
            // Occasionally another participant finds its account locked and also votes No.
            let shortfall = forced - metric(case, "write.forced");
            assert!((0.0..0.02).contains(&shortfall), "{shortfall}");
            // A participant that learns of the abort before voting does not vote Yes, so the count can be lower.
            let shortfall = messages - metric(case, "write.messages");
            assert!((0.0..0.6).contains(&shortfall), "{shortfall}");
        }
    }
}

/// Request, Grant, Look, Left, Buy, Sold, Release; the token, the lookup and the sale are persisted. A renewal
/// repeats the request and needs no disk write. A client that uses compare-and-set needs no lock.
#[test]
fn lease_costs_3_messages_and_a_write_and_renewal_2_messages() {
    let cases = measure_cases(&[&format!("{FOLDER}/leases.toml"), "--seeds", "2", "--json"]);
    let column = |key: &str| cases.iter().map(|case| metric(case, key)).collect::<Vec<_>>();
    assert_eq!(column("write.messages"), [4.0, 4.0, 7.0, 7.0, 9.0]);
    assert_eq!(column("write.disk-writes"), [2.0, 2.0, 3.0, 3.0, 3.0]);
    // The lock service is down for 2 s and starts in 0.3 s. It then waits out any 2 s lease that it has forgotten,
    // plus a margin for clock drift.
    for index in [2, 3] {
        let recovery_time = metric(&cases[index], "recover.p50");
        assert!((4300.0..4500.0).contains(&recovery_time), "{recovery_time}");
    }
    let lock_free_recovery = metric(&cases[1], "recover.max");
    assert!(lock_free_recovery < 300.0, "clients that need no lock are unaffected: {lock_free_recovery}");
}

/// The 9 messages are Send, Send, Append, Appended, Accepted, Accepted and 3 Delivers. Replication adds AppendEntries
/// and its reply for each of two followers, or Forward and Forwarded for one backup.
#[test]
fn chat_message_costs_9_messages_plus_replication() {
    let cases = measure_cases(&[&format!("{FOLDER}/chat.toml"), "--seeds", "2", "--json"]);
    assert_eq!(cases.len(), 2);
    for (case, messages, servers) in [(&cases[0], 9.0 + 4.0, 3.0), (&cases[1], 9.0 + 2.0, 2.0)] {
        // Batching saves a few messages, and clients that fetch a gap in their history add a few.
        let difference = metric(case, "write.messages") - messages;
        assert!(difference.abs() < 0.1, "{difference}");
        let excess = metric(case, "write.disk-writes") - 4.0 - servers;
        assert!(excess.abs() < 0.01, "4 client writes, plus one per history server: {excess}");
        let round_trips = metric(case, "write.round-trips");
        assert!((4.0..4.05).contains(&round_trips), "the critical path has 8 messages: {round_trips}");
    }
}

const SUITE_HEADER: &str = r#"
title = "One"
seeds = 3
clients = "clients"
rate = 20.0
reads = true
[document]
name = "one"
title = "One"
checks = ["regular"]
[[document.groups]]
name = "clients"
prefix = "client"
kind = "kv-client"
count = 2
config = { keys = 4, compares = 0.0, asks = "last", timeout = "200ms", attempts = 20, pause = "50ms" }
[[document.groups]]
name = "servers"
prefix = "server"
count = 3
startup = "300ms"
[[document.links]]
between = ["clients", "servers"]
[[document.links]]
between = ["servers", "servers"]
[strikes]
from = "6s"
every = "6s"
repair = "2s"
count = 4
within = "100ms"
"#;

/// Writes a suite to a temporary file and runs `faultline cost` on it.
fn run_suite(text: &str, arguments: &[&str]) -> CommandResult {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a.toml");
    std::fs::write(&file, text).unwrap();
    run_cost(&[&[file.to_str().unwrap()], arguments].concat())
}

const QUORUM_CASE: &str =
    "[[cases]]\nname = \"a\"\nGROUPS\n[[cases.groups]]\nname = \"servers\"\nkind = \"quorum-node\"\n";

#[test]
fn single_server_is_unavailable_for_its_downtime() {
    // The server is down for 2 s, starts in 0.3 s, and gets a retry within 0.25 s; a client waits at most 0.1 s.
    // So responses are late for 2.2 to 2.5 s of every 6 s, which gives 58 to 64% availability.
    let text =
        format!("{SUITE_HEADER}{QUORUM_CASE}count = 1\nconfig = {{ n = 1, r = 1, w = 1, timeout = \"200ms\" }}\n");
    let output = run_suite(&text.replace("GROUPS", ""), &["--json"]);
    let report: Value = output.json();
    let case = &report[0]["cases"][0];
    let availability = metric(case, "available");
    assert!((0.57..0.64).contains(&availability), "{availability}");
    let (median, worst) = (metric(case, "recover.p50"), metric(case, "recover.max"));
    assert!((2300.0..2700.0).contains(&median) && worst < 3500.0, "{median} {worst}");
    // Coordinated omission: clients that send once and wait hide the outage, so most operations were on time.
    assert!(metric(case, "in-time") > 0.9, "{case}");
}

#[test]
fn waiting_for_all_replicas_blocks_on_a_crashed_one() {
    let quorum = |w: u32| format!("{QUORUM_CASE}config = {{ n = 3, r = 1, w = {w}, timeout = \"200ms\" }}\n");
    let text = SUITE_HEADER.to_owned() + &quorum(3) + &quorum(2).replace("\"a\"", "\"b\"");
    let output = run_suite(&text.replace("GROUPS", "breaks = []"), &["--json", "--seeds", "2"]);
    let report: Value = output.json();
    let median = |index: usize| metric(&report[0]["cases"][index], "recover.p50");
    assert!(median(0) > 2000.0 && median(1) < 500.0, "W = 3: {}, W = 2: {}", median(0), median(1));
}

#[test]
fn cost_exits_1_on_mismatch_and_2_on_invalid_input() {
    let valid = format!("{SUITE_HEADER}{QUORUM_CASE}config = {{ n = 3, r = 2, w = 2, timeout = \"200ms\" }}\n");
    for (name, extra, status, expected) in [
        ("held", "", 0, "Per write"),
        ("right", "expect = { \"read.messages\" = 8, \"recover.p50\" = [1, 900] }", 0, "Per write"),
        ("wrong", "expect = { \"read.messages\" = 7 }", 1, "read.messages is 8.0000, expected"),
        ("unbroken", "breaks = [\"regular\"]", 1, "regular was expected to be violated, but no seed violated it"),
        ("misspelt", "expect = { \"read.message\" = 7 }", 2, "read.messages"),
        ("unknown", "breaks = [\"regulr\"]", 2, "regular"),
        ("field", "brakes = [\"regular\"]", 2, "unknown field"),
    ] {
        let output = run_suite(&valid.replace("GROUPS", extra), &["--seeds", "1"]);
        assert_eq!(output.code, status, "{name}: {}", output.text());
        assert!(output.text().contains(expected), "{name}: {}", output.text());
    }
    for (name, from, to, expected) in [
        ("repair", "repair = \"2s\"", "repair = \"3s\"", "one server is down at a time"),
        ("clients", "clients = \"clients\"", "clients = \"people\"", "there is no group \"people\""),
        ("rate", "rate = 20.0", "rate = 0.0", "rate: expected"),
        ("count", "count = 4\nwithin", "count = 0\nwithin", "count: expected"),
    ] {
        let output = run_suite(&valid.replace("GROUPS", "").replace(from, to), &["--seeds", "1"]);
        assert_eq!(output.code, 2, "{name}: {}", output.text());
        assert!(output.text().contains(expected), "{name}: {}", output.text());
    }
}

#[test]
fn inconclusive_property_does_not_count_as_passing() {
    let checks = r#"[{ eventually = { name = "soon", within = "600s", after = { happened = { what = "sent" } }, holds = { happened = { what = "arrived", count = 500 } } } }]"#;
    let text = format!("{SUITE_HEADER}{QUORUM_CASE}config = {{ n = 3, r = 2, w = 2, timeout = \"200ms\" }}\n");
    let output = run_suite(&text.replace("GROUPS", "").replace("[\"regular\"]", checks), &["--seeds", "1"]);
    assert_eq!(output.code, 1, "{}", output.text());
    assert!(output.text().contains("soon is inconclusive in 1 of 1 seeds"), "{}", output.text());
}

#[test]
fn loss_of_acknowledged_writes_is_detected() {
    let text = format!("{SUITE_HEADER}{QUORUM_CASE}config = {{ n = 3, r = 1, w = 1, timeout = \"200ms\" }}\n")
        .replace("count = 4", "count = 8");
    let output = run_suite(&text.replace("GROUPS", ""), &["--seeds", "8"]);
    assert_eq!(output.code, 1, "{}", output.text());
    assert!(output.text().contains("regular was violated in"), "{}", output.text());
}

#[test]
fn same_seeds_give_identical_output() {
    let cases = quick_or_long("Primary and backups, synchronous", "Primary");
    let run = || run_cost(&[&format!("{FOLDER}/servers-3.toml"), "--only", cases, "--seeds", "2", "--json"]).stdout;
    let first = run();
    assert!(!first.is_empty() && first == run(), "{first}");
}

/// A Raft cluster with constant delays and one client that sends one write at a time.
const SINGLE_CLIENT: &str = r#"
name = "alone"
title = "Alone"
[[groups]]
name = "client"
kind = "kv-client"
config = { rate = 2.0, keys = 4, reads = 0.0, compares = 0.0, asks = "last", timeout = "400ms", attempts = 5 }
[[groups]]
name = "servers"
kind = "raft-node"
count = 3
service = { constant = "0s" }
disk = { constant = "1ms" }
[[links]]
between = ["client", "servers"]
delay.constant = "5ms"
[[links]]
between = ["servers", "servers"]
delay.constant = "5ms"
"#;

#[test]
fn span_counts_match_metered_counts() {
    let document = Rc::new(Document::from_toml(SINGLE_CLIENT).unwrap());
    let mut run = Run::new(document, 7).unwrap();
    let mut records: Vec<Record> = Vec::new();
    run.run_until(Time(20_000_000), &mut records);
    let spans = spans(&CausalGraph::new(records.iter()));
    let roots = (0..spans.len() as u32).filter(|index| spans[*index as usize].root == *index);
    let writes = roots.filter(|root| {
        let first =
            trace_spans(&spans, *root).into_iter().map(|index| &spans[index as usize]).find(|span| !span.is_root());
        first.is_some_and(|span| span.name == "Write")
    });
    // A request first sent to a follower costs more; later ones go to the leader.
    let costs: Vec<_> = writes.map(|root| cost(&spans, root)).skip(2).collect();
    assert!(costs.len() > 10, "{}", costs.len());
    for cost in &costs[..costs.len() - 1] {
        assert_eq!((cost.messages, cost.round_trips, cost.lost), (6, 3, 0), "{cost:?}");
        // Client to leader, leader to follower, and back.
        assert_eq!(cost.delays, 4, "{cost:?}");
    }
}
