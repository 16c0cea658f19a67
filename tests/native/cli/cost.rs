//! Operation costs: exact counts from the papers, an independent count, and the effect of a crash on clients where
//! it can be calculated by hand. Most expectations are in the files in `tests/cost`.
#![expect(clippy::disallowed_methods, reason = "the tests read and write files")]

use std::process::{Command, Output};
use std::rc::Rc;

use crate::shared::length::quick_or_long;
use faultline::model::Record;
use faultline::scenario::{Document, Run};
use faultline::sim::Time;
use faultline::trace::course::Course;
use faultline::trace::spans::{cost, request, spans};
use serde_json::Value;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cost");

fn metered(arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
    command.arg("cost").args(arguments).output().expect("the binary runs")
}

fn said(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

/// Returns the results of all cases in a file, as JSON.
fn figures(arguments: &[&str]) -> Vec<Value> {
    let output = metered(arguments);
    let sheets: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", said(&output)));
    let sheets = sheets.as_array().expect("a list of suites").clone();
    sheets.iter().flat_map(|sheet| sheet["cases"].as_array().expect("cases").clone()).collect()
}

fn figure(case: &Value, key: &str) -> f64 {
    case["figures"][key].as_f64().unwrap_or_else(|| panic!("{} has {key}: {case}", case["name"]))
}

#[test]
fn every_cost_suite_meets_its_expectations() {
    // The suite with five servers repeats the protocols of the one with three, so only `make test-long` has it.
    let paths = std::fs::read_dir(FOLDER).expect(FOLDER).map(|entry| entry.expect("an entry").path());
    let paths = paths.filter(|path| quick_or_long(!path.ends_with("servers-5.toml"), true));
    let sheets: Vec<String> = paths.map(|path| path.display().to_string()).collect();
    let output = metered(&sheets.iter().map(String::as_str).chain(["--markdown"]).collect::<Vec<_>>());
    println!("{}", said(&output));
    assert!(output.status.success(), "{}", said(&output));
    let told = said(&output);
    for part in ["### Key-value stores, 3 servers", "| Per write | messages |", "| Per read |", "| Idle |"] {
        assert!(told.contains(part), "{part}: {told}");
    }
    assert!(!told.contains("NaN") && !told.contains("inf"), "{told}");
}

/// Messages and disk writes per write, as in the papers: with `n` servers, the client's request and response, plus
/// a request and response for every other server.
#[test]
fn message_and_write_counts_match_the_papers() {
    for n in [3.0, 5.0] {
        let cases = figures(&[&format!("{FOLDER}/servers-{n}.toml"), "--seeds", "2", "--json"]);
        let case = |name: &str| {
            let found = cases.iter().find(|case| case["name"].as_str().is_some_and(|other| other.starts_with(name)));
            found.unwrap_or_else(|| panic!("no case named {name}"))
        };
        let raft = case("Raft, reads by index");
        // Ongaro and Ousterhout 2014, figure 2: AppendEntries to each of the others, and its reply.
        assert_eq!(figure(raft, "write.messages"), 2.0 + 2.0 * (n - 1.0));
        assert_eq!(figure(raft, "write.disk-writes"), n, "every server persists the entry");
        // §8: a read exchanges heartbeats with a majority first; they go to everyone.
        assert_eq!(figure(raft, "read.messages"), 2.0 + 2.0 * (n - 1.0));
        assert_eq!(figure(raft, "read.disk-writes"), 0.0);
        // A heartbeat and its reply for each follower, ten times a second.
        assert_eq!(figure(raft, "idle.messages"), 20.0 * (n - 1.0));
        for kept in ["asynchronous", "synchronous"] {
            let copies = case(&format!("Primary and backups, {kept}"));
            // A write is occasionally retransmitted to a slow backup, so the count can be slightly higher.
            let more = figure(copies, "write.messages") - (2.0 + 2.0 * (n - 1.0));
            assert!((0.0..0.6).contains(&more), "{kept}: {more}");
            assert_eq!(figure(copies, "write.disk-writes"), n);
            assert_eq!(figure(copies, "read.messages"), 2.0, "the primary serves reads locally");
        }
        let trips = |name: &str, key: &str| (figure(case(name), key) * 1e6).round() / 1e6;
        assert_eq!(trips("Raft", "write.round-trips"), 2.0);
        assert_eq!(trips("Primary and backups, synchronous", "write.round-trips"), 2.0);
        assert_eq!(trips("Primary and backups, asynchronous", "write.round-trips"), 1.0);
        // Attiya, Bar-Noy and Dolev 1995: a write queries a quorum, then updates one. The client's round trip is extra.
        assert_eq!(trips("Quorum, R = ", "write.round-trips"), 3.0);
        assert_eq!(trips("Quorum, R = ", "read.round-trips"), 2.0);
    }
}

#[test]
fn lease_reads_are_local_and_log_reads_cost_a_write() {
    let cases = figures(&[&format!("{FOLDER}/servers-3.toml"), "--seeds", "1", "--json", "--only", "Raft"]);
    let of = |key: &str| cases.iter().map(|case| figure(case, key)).collect::<Vec<_>>();
    // By index, by lease, through the log.
    assert_eq!(of("read.messages"), [6.0, 2.0, 6.0]);
    assert_eq!(of("read.disk-writes"), [0.0, 0.0, 3.0]);
    assert_eq!(of("read.round-trips"), [2.0, 1.0, 2.0]);
}

/// Mohan, Lindsay and Obermarck 1986: 4N messages; 2N + 1 forced writes, and the end record, which is not forced.
#[test]
fn two_phase_commit_cost_matches_the_paper() {
    let cases = figures(&[&format!("{FOLDER}/transactions.toml"), "--seeds", "2", "--json"]);
    assert_eq!(cases.len(), 3);
    for (case, n) in cases.iter().zip([2.0, 2.0, 3.0]) {
        assert_eq!(figure(case, "write.messages"), 4.0 * n);
        assert_eq!(figure(case, "write.forced"), 2.0 * n + 1.0);
        assert_eq!(figure(case, "write.disk-writes"), 2.0 * n + 2.0);
    }
}

/// An abort in which the first participant votes No. With nothing presumed, all 2N records are forced and Yes
/// voters acknowledge. With presumed abort, only Yes votes are forced and no participant acknowledges.
#[test]
fn presumed_abort_makes_aborts_cheaper() {
    let cases = figures(&[&format!("{FOLDER}/aborts.toml"), "--seeds", "2", "--json"]);
    assert_eq!(cases.len(), 4);
    for (pair, n) in cases.chunks(2).zip([2.0, 3.0]) {
        for (case, messages, forced) in [(&pair[0], 4.0 * n - 2.0, 2.0 * n), (&pair[1], 3.0 * n - 1.0, n - 1.0)] {
            // Occasionally another participant finds its account locked and also votes No.
            let less = forced - figure(case, "write.forced");
            assert!((0.0..0.02).contains(&less), "{less}");
            // A participant that learns of the abort before voting does not vote Yes, so the count can be lower.
            let less = messages - figure(case, "write.messages");
            assert!((0.0..0.6).contains(&less), "{less}");
        }
    }
}

/// Request, Grant, Look, Left, Buy, Sold, Release; the token, the lookup and the sale are persisted. A renewal
/// repeats the request and needs no disk write. A client that uses compare-and-set needs no lock.
#[test]
fn lease_costs_3_messages_and_a_write_and_renewal_2_messages() {
    let cases = figures(&[&format!("{FOLDER}/leases.toml"), "--seeds", "2", "--json"]);
    let of = |key: &str| cases.iter().map(|case| figure(case, key)).collect::<Vec<_>>();
    assert_eq!(of("write.messages"), [4.0, 4.0, 7.0, 7.0, 9.0]);
    assert_eq!(of("write.disk-writes"), [2.0, 2.0, 3.0, 3.0, 3.0]);
    // The lock service is down for 2 s and starts in 0.3 s. It then waits out any 2 s lease that it has forgotten,
    // plus a margin for clock drift.
    for place in [2, 3] {
        let recovers = figure(&cases[place], "recover.p50");
        assert!((4300.0..4500.0).contains(&recovers), "{recovers}");
    }
    let without = figure(&cases[1], "recover.max");
    assert!(without < 300.0, "clients that need no lock are unaffected: {without}");
}

/// The 9 messages are Send, Send, Append, Appended, Accepted, Accepted and 3 Delivers. Replication adds AppendEntries
/// and its reply for each of two followers, or Forward and Forwarded for one backup.
#[test]
fn chat_message_costs_9_messages_plus_replication() {
    let cases = figures(&[&format!("{FOLDER}/chat.toml"), "--seeds", "2", "--json"]);
    assert_eq!(cases.len(), 2);
    for (case, messages, servers) in [(&cases[0], 9.0 + 4.0, 3.0), (&cases[1], 9.0 + 2.0, 2.0)] {
        // Batching saves a few messages, and clients that fetch a gap in their history add a few.
        let off = figure(case, "write.messages") - messages;
        assert!(off.abs() < 0.1, "{off}");
        let more = figure(case, "write.disk-writes") - 4.0 - servers;
        assert!(more.abs() < 0.01, "4 client writes, plus one per history server: {more}");
        let trips = figure(case, "write.round-trips");
        assert!((4.0..4.05).contains(&trips), "the critical path has 8 messages: {trips}");
    }
}

const HEAD: &str = r#"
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
fn sheet(name: &str, text: &str, arguments: &[&str]) -> Output {
    let folder = std::env::temp_dir().join(format!("faultline-cost-{}-{name}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder");
    let file = folder.join("a.toml");
    std::fs::write(&file, text).expect("it is written");
    let output = metered(&[&[file.display().to_string().as_str()], arguments].concat());
    std::fs::remove_dir_all(&folder).expect("it is removed");
    output
}

const QUORUM: &str = "[[cases]]\nname = \"a\"\nGROUPS\n[[cases.groups]]\nname = \"servers\"\nkind = \"quorum-node\"\n";

#[test]
fn single_server_is_unavailable_for_its_downtime() {
    // The server is down for 2 s, starts in 0.3 s, and gets a retry within 0.25 s; a client waits at most 0.1 s.
    // So responses are late for 2.2 to 2.5 s of every 6 s, which gives 58 to 64% availability.
    let text = format!("{HEAD}{QUORUM}count = 1\nconfig = {{ n = 1, r = 1, w = 1, timeout = \"200ms\" }}\n");
    let output = sheet("lone", &text.replace("GROUPS", ""), &["--json"]);
    let told: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", said(&output)));
    let case = &told[0]["cases"][0];
    let available = figure(case, "available");
    assert!((0.57..0.64).contains(&available), "{available}");
    let (usual, worst) = (figure(case, "recover.p50"), figure(case, "recover.max"));
    assert!((2300.0..2700.0).contains(&usual) && worst < 3500.0, "{usual} {worst}");
    // Coordinated omission: clients that send once and wait hide the outage, so most operations were on time.
    assert!(figure(case, "in-time") > 0.9, "{case}");
}

#[test]
fn waiting_for_all_replicas_blocks_on_a_crashed_one() {
    let quorum = |w: u32| format!("{QUORUM}config = {{ n = 3, r = 1, w = {w}, timeout = \"200ms\" }}\n");
    let text = HEAD.to_owned() + &quorum(3) + &quorum(2).replace("\"a\"", "\"b\"");
    let output = sheet("all", &text.replace("GROUPS", "breaks = []"), &["--json", "--seeds", "2"]);
    let told: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", said(&output)));
    let usual = |place: usize| figure(&told[0]["cases"][place], "recover.p50");
    assert!(usual(0) > 2000.0 && usual(1) < 500.0, "W = 3: {}, W = 2: {}", usual(0), usual(1));
}

#[test]
fn cost_exits_1_on_mismatch_and_2_on_invalid_input() {
    let usual = format!("{HEAD}{QUORUM}config = {{ n = 3, r = 2, w = 2, timeout = \"200ms\" }}\n");
    for (name, more, status, told) in [
        ("held", "", 0, "Per write"),
        ("right", "expect = { \"read.messages\" = 8, \"recover.p50\" = [1, 900] }", 0, "Per write"),
        ("wrong", "expect = { \"read.messages\" = 7 }", 1, "read.messages is 8.0000, expected"),
        ("unbroken", "breaks = [\"regular\"]", 1, "regular was expected to be violated, but no seed violated it"),
        ("misspelt", "expect = { \"read.message\" = 7 }", 2, "read.messages"),
        ("unknown", "breaks = [\"regulr\"]", 2, "regular"),
        ("field", "brakes = [\"regular\"]", 2, "unknown field"),
    ] {
        let output = sheet(name, &usual.replace("GROUPS", more), &["--seeds", "1"]);
        assert_eq!(output.status.code(), Some(status), "{name}: {}", said(&output));
        assert!(said(&output).contains(told), "{name}: {}", said(&output));
    }
    for (name, from, to, told) in [
        ("repair", "repair = \"2s\"", "repair = \"3s\"", "one server is down at a time"),
        ("clients", "clients = \"clients\"", "clients = \"people\"", "there is no group \"people\""),
        ("rate", "rate = 20.0", "rate = 0.0", "rate: expected"),
        ("count", "count = 4\nwithin", "count = 0\nwithin", "count: expected"),
    ] {
        let output = sheet(name, &usual.replace("GROUPS", "").replace(from, to), &["--seeds", "1"]);
        assert_eq!(output.status.code(), Some(2), "{name}: {}", said(&output));
        assert!(said(&output).contains(told), "{name}: {}", said(&output));
    }
}

#[test]
fn inconclusive_property_does_not_count_as_passing() {
    let many = r#"[{ eventually = { name = "soon", within = "600s", after = { happened = { what = "sent" } }, holds = { happened = { what = "arrived", count = 500 } } } }]"#;
    let text = format!("{HEAD}{QUORUM}config = {{ n = 3, r = 2, w = 2, timeout = \"200ms\" }}\n");
    let output = sheet("limit", &text.replace("GROUPS", "").replace("[\"regular\"]", many), &["--seeds", "1"]);
    assert_eq!(output.status.code(), Some(1), "{}", said(&output));
    assert!(said(&output).contains("soon is inconclusive in 1 of 1 seeds"), "{}", said(&output));
}

#[test]
fn loss_of_acknowledged_writes_is_detected() {
    let text = format!("{HEAD}{QUORUM}config = {{ n = 3, r = 1, w = 1, timeout = \"200ms\" }}\n")
        .replace("count = 4", "count = 8");
    let output = sheet("forgets", &text.replace("GROUPS", ""), &["--seeds", "8"]);
    assert_eq!(output.status.code(), Some(1), "{}", said(&output));
    assert!(said(&output).contains("regular was violated in"), "{}", said(&output));
}

#[test]
fn same_seeds_give_identical_output() {
    let once = || metered(&[&format!("{FOLDER}/servers-3.toml"), "--only", "Primary", "--seeds", "2", "--json"]).stdout;
    let first = once();
    assert!(!first.is_empty() && first == once(), "{}", String::from_utf8_lossy(&first));
}

/// A Raft cluster with constant delays and one client that sends one write at a time.
const ALONE: &str = r#"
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
    let document = Rc::new(Document::from_toml(ALONE).expect("it is right"));
    let mut run = Run::new(document, 7).expect("it begins");
    let mut records: Vec<Record> = Vec::new();
    run.run_until(Time(20_000_000), &mut records);
    let spans = spans(&Course::new(records.iter()));
    let roots = (0..spans.len() as u32).filter(|place| spans[*place as usize].root == *place);
    let writes = roots.filter(|root| {
        let first = request(&spans, *root).into_iter().map(|place| &spans[place as usize]).find(|span| !span.begins());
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
