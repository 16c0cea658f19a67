//! Each check passes a correct program and fails wrong ones, and each service keeps its guarantee.

use std::rc::Rc;

use faultline::model::{Event, Message, Record, RecordKind, Verdict, WireMessage};
use faultline::scenario::{Document, Run};
use faultline::sim::{Payload, Time};
use serde_json::{Value, json};

const PARTITION: &str = r#"{ at = "500ms", then = [{ partition.sides = [["n0"], ["n1", "n2"]] }] },"#;
const HEAL: &str = r#"{ at = "2s", then = [{ heal-all = {} }] },"#;
const KILL: &str = r#"{ at = "1s", then = [{ kill.node = "n1" }] },"#;
const RESTART: &str = r#"{ at = "1.3s", then = [{ restart.node = "n1" }] },"#;

/// A scenario that sends requests for 2 s, recovers for 1 s, and has a timeout of 1 s.
#[derive(Clone, Copy)]
struct Setup<'a> {
    /// A file in `programs/workloads`, which reads its variant from the module `./variant`.
    program: &'a str,
    workload: &'a str,
    check: &'a str,
    nodes: u32,
    rate: u32,
    settings: &'a str,
    events: &'a [&'a str],
}

const fn setup(program: &'static str, workload: &'static str, check: &'static str) -> Setup<'static> {
    Setup { program, workload, check, nodes: 3, rate: 40, settings: "", events: &[] }
}

const ECHO: Setup = setup("echo", "echo", "same-echo");
const IDS: Setup = setup("unique-ids", "unique-ids", "unique-ids");
const BROADCAST: Setup = setup("set", "broadcast", "no-lost-values");
const COUNTER: Setup = setup("counter", "g-counter", "counter-total");
const LOG: Setup =
    Setup { nodes: 1, rate: 150, settings: "concurrency = 2,", ..setup("log", "kafka", "log-consistency") };
const KEYS: Setup = Setup { rate: 150, ..setup("proxy", "lin-kv", "linearizable-keys") };
const TRANSACTIONS: Setup =
    Setup { nodes: 1, rate: 300, ..setup("transactions", "txn-rw-register", "transaction-isolation") };
const LEADER: Setup =
    Setup { settings: r#"failover_time = "700ms","#, ..setup("leader", "leader-election", "one-leader") };

impl Setup<'_> {
    fn start(&self, variant: &str, seed: u64) -> Run {
        let Setup { program, workload, check, nodes, rate, settings, .. } = self;
        let path = format!("{}/tests/code/programs/workloads/{program}.js", env!("CARGO_MANIFEST_DIR"));
        let (code, events) = (std::fs::read_to_string(path).unwrap(), self.events.concat());
        let services = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];
        let groups = services.map(|name| format!(r#"{{ name = "{name}", kind = "{name}" }},"#)).concat();
        let links =
            services.map(|name| format!(r#"{{ between = ["nodes", "{name}"], delay.constant = "1ms" }},"#)).concat();
        let times = r#"time_limit = "2s", recovery = "1s", timeout = "1s""#;
        let toml = format!(
            r#"name = "test"
            title = "Test"
            length = "5s"
            checks = ["{check}", "no-program-errors"]
            groups = [{{ name = "nodes", prefix = "n", kind = "program", count = {nodes} }}, {groups}
              {{ name = "clients", kind = "workload", config = {{ workload = "{workload}", rate = {rate}, {settings} {times} }} }}]
            links = [{{ between = ["nodes", "nodes"], delay.constant = "50ms" }}, {links}
              {{ between = ["clients", "nodes"], delay.constant = "0ms" }}]
            events = [{events}]
            code.files."main.js" = '''{code}'''
            code.files."variant.js" = 'module.exports = "{variant}";'"#
        );
        Run::new(Rc::new(Document::from_toml(&toml).unwrap()), seed).unwrap()
    }

    /// Runs to the end without `conclude`, because the page must see each violation too.
    fn run_with_seed(&self, variant: &str, seed: u64) -> (Run, Vec<Record>) {
        let (mut run, mut records) = (self.start(variant, seed), Vec::new());
        run.run_until(Time(5_000_000), &mut records);
        for violation in run.violations().iter() {
            assert_eq!(&*violation.check, self.check, "{variant}: {}", violation.told);
            assert!(!violation.evidence.is_empty() && !violation.told.contains(char::is_control), "{violation:?}");
        }
        (run, records)
    }

    fn run(&self, variant: &str) -> (Run, Vec<Record>) {
        self.run_with_seed(variant, 1)
    }

    /// Asserts each variant's kind of violation, or else its verdict.
    #[track_caller]
    fn expect(&self, cases: &[(&str, &str)]) {
        let wrong = cases.iter().filter_map(|(variant, expected)| {
            let (run, _) = self.run(variant);
            let found = format!("{:?} {:?}", verdict(&run), run.violations());
            (result(&run) != *expected)
                .then(|| format!("{variant:?} {}: expected {expected}, found {found}\n", self.settings))
        });
        let wrong: String = wrong.collect();
        assert!(wrong.is_empty(), "{wrong}");
    }
}

fn verdict(run: &Run) -> Verdict {
    run.verdicts().next().unwrap().1
}

fn result(run: &Run) -> &'static str {
    run.violations().first().map_or(verdict(run).label(), |violation| violation.kind.name())
}

/// Returns the time and body of each request from a client to `node`.
fn requests_to(node: &str, (run, records): &(Run, Vec<Record>)) -> Vec<(Time, Value)> {
    let sent = records.iter().filter(|record| run.world.name(record.node) == "clients");
    let requests = sent.filter_map(|record| match &record.what {
        RecordKind::Sent { to, message: Message::Maelstrom(message), .. } if run.world.name(*to) == node => {
            let (_, body) = message.fields().into_iter().find(|(name, _)| *name == "body")?;
            Some((record.at, serde_json::from_str(&body).unwrap()))
        }
        _ => None,
    });
    requests.collect()
}

#[test]
fn echo_must_return_the_payload_in_time() {
    ECHO.expect(&[
        ("", "holds"),
        ("forwards", "holds"),
        ("replies twice", "holds"),
        ("uppercase", "wrong-echo"),
        ("late", "missing-echo"),
    ]);
}

#[test]
fn a_program_without_valid_replies_does_not_pass() {
    Setup { check: "valid-replies", ..ECHO }.expect(&[
        ("flaky", "holds"),
        ("wrong type", "malformed-reply"),
        ("silent", "never-succeeds"),
        ("refuses", "never-succeeds"),
    ]);
    Setup { program: "echo", ..IDS }.expect(&[("", "inconclusive")]);
    Setup { program: "echo", ..COUNTER }.expect(&[("", "final-read-unanswered")]);
}

#[test]
fn a_set_in_a_reply_gets_a_hint() {
    for (setup, variant, has_hint) in [(BROADCAST, "no array", true), (ECHO, "wrong type", false)] {
        let (run, _) = Setup { check: "valid-replies", ..setup }.run(variant);
        assert_eq!(run.violations()[0].told.contains("convert it to an array"), has_hint, "{variant}");
    }
}

#[test]
fn ids_must_differ_across_nodes_and_restarts() {
    Setup { nodes: 2, ..IDS }.expect(&[
        ("128 bits", "holds"),
        ("no boot", "holds"),
        ("no node", "duplicate-id"),
        ("key order", "duplicate-id"),
    ]);
    Setup { events: &[KILL, RESTART], ..IDS }.expect(&[("", "holds"), ("no boot", "duplicate-id")]);
    let (run, _) = Setup { nodes: 1, rate: 200, ..IDS }.run("wraps");
    assert!(run.violations()[0].told.contains("the ID 1,"), "the oldest ID is still known");
}

#[test]
fn sets_must_keep_exactly_the_added_values() {
    BROADCAST.expect(&[
        ("no retries", "holds"),
        ("crashes but adds", "holds"),
        ("fails but adds", "failed-operation-visible"),
        ("forgets", "lost-value"),
        ("phantom", "phantom-value"),
        ("strings", "phantom-value"),
        ("stops reading", "final-read-unanswered"),
    ]);
    Setup { workload: "g-set", events: &[PARTITION, HEAL], ..BROADCAST }
        .expect(&[("", "holds"), ("no retries", "lost-value")]);
}

#[test]
fn a_lost_value_cites_its_operations_and_the_lost_message() {
    let (run, records) = Setup { events: &[PARTITION, HEAL], ..BROADCAST }.run("no retries");
    let violation = &run.violations()[0];
    assert!(violation.told.contains("was lost (sent at main.js:7)"), "{}", violation.told);
    let cited = records.iter().filter(|record| violation.evidence.contains(&record.id));
    let mut messages: Vec<&str> = cited
        .filter_map(|record| match &record.what {
            RecordKind::Sent { message, .. }
            | RecordKind::Arrived { message, .. }
            | RecordKind::Lost { message, .. } => Some(Payload::name(message)),
            _ => None,
        })
        .collect();
    messages.sort_unstable();
    assert_eq!(messages, ["broadcast", "broadcast_ok", "gossip", "read", "read_ok"]);
}

#[test]
fn a_value_that_arrived_is_not_blamed_on_the_network() {
    let (run, _) = Setup { events: &[KILL, RESTART], ..BROADCAST }.run("no retries");
    let text = &run.violations()[0].told;
    assert!(text.contains("n1 lost its memory at 1.000 s") && !text.contains("message"), "{text}");
}

#[test]
fn a_verdict_needs_final_reads_from_a_recovered_cluster() {
    let mut run = BROADCAST.start("", 1);
    run.run_until(Time(2_900_000), &mut ());
    run.conclude();
    assert!(verdict(&run).is_pending());
    let delay = r#"{ at = "1s", then = [{ link = { between = ["n0", "n1"], delay.constant = "1min" } }] },"#;
    for event in [PARTITION, KILL, delay, &KILL.replace("n1", "clients"), &KILL.replace("n1", "seq-kv")] {
        Setup { events: &[event], ..BROADCAST }.expect(&[("", "inconclusive")]);
    }
    Setup { check: "counter-total", ..BROADCAST }.expect(&[("", "inconclusive")]);
}

#[test]
fn topologies_have_maelstroms_shapes() {
    for (topology, neighbors) in [
        ("grid", json!(["n0", "n2", "n4"])),
        ("line", json!(["n0", "n2"])),
        ("total", json!(["n0", "n2", "n3", "n4", "n5"])),
        ("tree2", json!(["n0", "n3", "n4"])),
        ("tree3", json!(["n0", "n4", "n5"])),
        ("tree4", json!(["n0", "n5"])),
    ] {
        let run =
            Setup { nodes: 6, rate: 0, settings: &format!("topology = '{topology}',"), ..BROADCAST }.run("no retries");
        assert_eq!(requests_to("n0", &run)[0].1["topology"]["n1"], neighbors, "{topology}");
    }
}

#[test]
fn restarted_and_added_nodes_get_the_topology_first() {
    let add = r#"{ at = "1.5s", then = [{ add.group = "nodes" }] },"#;
    let run = Setup { events: &[KILL, RESTART, add], ..BROADCAST }.run("");
    for node in ["n1", "n3"] {
        let mut requests = requests_to(node, &run).into_iter().filter(|(at, _)| at.0 > 1_000_000);
        assert_eq!(requests.next().unwrap().1["type"], "topology", "{node}");
        assert!(requests.any(|(_, body)| body["type"] == "read"), "{node}");
    }
}

#[test]
fn requests_continue_during_faults() {
    let run = Setup { events: &[&KILL.replace("1s", "0s")], ..BROADCAST }.run("");
    assert!(requests_to("n0", &run).len() > 20);
    let run = Setup { events: &[&PARTITION.replace("500ms", "1ms")], ..ECHO }.run("forwards");
    assert!(requests_to("n1", &run).len() > 2, "the clients of n1 do not wait for the whole timeout");
}

#[test]
fn counters_must_count_each_add_once() {
    COUNTER.expect(&[
        ("", "holds"),
        ("uncertain", "holds"),
        ("no cas", "counter-too-low"),
        ("adds twice", "counter-too-high"),
        ("fails but adds", "counter-too-high"),
    ]);
    Setup { nodes: 1, ..COUNTER }.expect(&[("partial add", "impossible-sum")]);
    Setup { workload: "pn-counter", ..COUNTER }.expect(&[("", "holds"), ("uncertain", "holds")]);
}

#[test]
fn a_stale_reply_is_evidence_only_if_the_final_read_got_one() {
    for (variant, is_stale) in [("stale reads", true), ("no cas", false)] {
        let mut runs = (1..=5).map(|seed| COUNTER.run_with_seed(variant, seed));
        let (run, records) = runs.find(|(run, _)| result(run) == "counter-too-low").unwrap();
        let mut evidence = records.iter().filter(|record| run.violations()[0].evidence.contains(&record.id));
        assert_eq!(evidence.any(|record| run.world.name(record.node) == "seq-kv"), is_stale, "{variant}");
    }
}

#[test]
fn logs_must_keep_every_record_in_order() {
    LOG.expect(&[
        ("", "holds"),
        ("crashes but appends", "holds"),
        ("fails but appends", "failed-operation-visible"),
        ("appends twice", "duplicate-record"),
        ("descending", "nonmonotonic-send"),
        ("ignores offset", "nonmonotonic-poll"),
        ("skips", "skipped-record"),
        ("wrong log", "phantom-value"),
        ("hides last", "lost-write"),
        ("expires", "lost-write"),
        ("lists end", "uncommitted-offset"),
    ]);
    Setup { nodes: 2, ..LOG }.expect(&[("", "duplicate-offset")]);
}

#[test]
fn keys_must_be_linearizable() {
    KEYS.expect(&[("lin-kv", "holds"), ("uncertain", "holds")]);
    KEYS.expect(
        &["seq-kv", "lww-kv", "blind cas", "never finds", "fails but writes"]
            .map(|variant| (variant, "not-linearizable")),
    );
}

fn expect_isolation(model: &str, cases: &[(&str, &str)]) {
    Setup { settings: &format!("concurrency = 8, consistency_model = '{model}',"), ..TRANSACTIONS }.expect(cases);
}

#[test]
fn read_uncommitted_allows_dirty_reads() {
    expect_isolation(
        "read-uncommitted",
        &[
            ("no rollback", "holds"),
            ("keeps first write", "holds"),
            ("reads concurrent", "holds"),
            ("overwrites concurrent", "write-cycle"),
            ("buffers writes", "internal-inconsistency"),
            ("zero", "phantom-value"),
        ],
    );
}

#[test]
fn read_committed_forbids_dirty_reads() {
    expect_isolation(
        "read-committed",
        &[
            ("last committer wins", "holds"),
            ("no rollback", "aborted-read"),
            ("keeps first write", "intermediate-read"),
            ("reads concurrent", "circular-information-flow"),
        ],
    );
}

#[test]
fn each_stronger_model_forbids_more_cycles() {
    expect_isolation(
        "snapshot-isolation",
        &[("first committer wins", "holds"), ("last committer wins", "snapshot-cycle")],
    );
    expect_isolation("serializable", &[("stale reads", "holds"), ("first committer wins", "anti-dependency-cycle")]);
    expect_isolation(
        "strict-serializable",
        &[("", "holds"), ("uncertain", "holds"), ("stale reads", "real-time-cycle")],
    );
}

#[test]
fn a_cycle_names_the_key_of_each_dependency() {
    for (variant, model, accesses) in
        [("reads concurrent", "read-committed", ["w", "r"]), ("first committer wins", "serializable", ["r", "w"])]
    {
        let settings = &format!("concurrency = 8, consistency_model = '{model}',");
        let (run, _) = Setup { settings, ..TRANSACTIONS }.run(variant);
        let text = &run.violations()[0].told;
        let steps: Vec<&str> = text.split(". T").skip(1).collect();
        let (_, key) = steps[0].rsplit_once(" key ").expect(text);
        for (step, access) in steps.iter().zip(accesses) {
            assert!(step.contains(&format!(r#"["{access}",{key},"#)), "{text}");
        }
    }
}

#[test]
fn elections_must_be_safe_and_make_progress() {
    Setup { events: &[PARTITION, HEAL], ..LEADER }.expect(&[
        ("", "holds"),
        ("same term", "two-leaders"),
        ("counts down", "term-decreased"),
        ("no timeout", "no-failover"),
        ("no leader", "no-leader"),
        ("stranger", "unknown-leader"),
        ("itself", "leaders-disagree"),
    ]);
}

#[test]
fn availability_counts_requests_to_running_nodes() {
    let total = Setup { check: "request-availability", ..ECHO };
    Setup { events: &[&KILL.replace("kill", "pause")], ..total }
        .expect(&[("", "holds"), ("flaky", "low-availability")]);
    Setup { events: &[PARTITION], ..total }.expect(&[("forwards", "low-availability")]);
    Setup { settings: "availability = 0.7,", ..total }.expect(&[("flaky", "holds")]);
    Setup { settings: "availability = 0.9,", ..total }.expect(&[("flaky", "low-availability")]);
}

#[test]
fn messages_to_and_from_services_count_but_those_of_clients_do_not() {
    for (settings, expected) in [
        ("max_messages_per_op = 2,", "holds"),
        ("max_messages_per_op = 1.99,", "too-many-messages"),
        ("", "inconclusive"),
    ] {
        Setup { check: "messages-per-operation", settings, rate: 20, ..KEYS }.expect(&[("", expected)]);
    }
}

#[test]
fn stable_latency_approaches_the_delay_of_one_hop() {
    for (settings, expected) in [
        ("max_latency = '51ms', max_median_latency = '50ms',", "holds"),
        ("max_latency = '45ms',", "high-max-latency"),
        ("max_median_latency = '10ms',", "high-median-latency"),
    ] {
        Setup { check: "stable-latency", settings, rate: 150, ..BROADCAST }.expect(&[("no retries", expected)]);
    }
}

#[test]
fn random_replies_fail_every_check_without_a_panic() {
    for setup in [ECHO, IDS, BROADCAST, COUNTER, LOG, KEYS, TRANSACTIONS, LEADER] {
        for variant in ["flat", "nested"] {
            let (run, _) = Setup { program: "garbage", nodes: 2, rate: 60, ..setup }.run(variant);
            assert_ne!(verdict(&run), Verdict::Holds, "{} {variant}", setup.workload);
        }
    }
}

/// Returns the results of the writer and of the reader, and whether the log explains a stale reply.
fn use_service(service: &str) -> ([Vec<i64>; 2], bool) {
    let (_, records) = Setup { program: "services", nodes: 2, rate: 0, ..ECHO }.run(service);
    let (mut results, mut is_explained) = ([Vec::new(), Vec::new()], false);
    for record in &records {
        match &record.what {
            RecordKind::Fact(event @ Event::Program(_)) if event.name() == "program-logged" => {
                let number = event.sentence().unwrap().split('"').nth(1).unwrap().parse().unwrap();
                results[record.node.0 as usize].push(number);
            }
            RecordKind::Note(text) => is_explained |= text.contains("from a stale state"),
            _ => {}
        }
    }
    assert!(results.iter().all(|results| results.len() == 100));
    (results, is_explained)
}

#[test]
fn seq_kv_is_stale_but_monotonic_and_shows_own_writes() {
    let (([_, fresh], is_lin_kv_stale), ([writer, reader], is_explained)) =
        (use_service("lin-kv"), use_service("seq-kv"));
    assert_eq!(writer, Vec::from_iter(1..=100));
    assert!(reader.is_sorted() && reader < fresh && reader[99] == 100, "{reader:?}");
    assert!(is_explained && !is_lin_kv_stale);
}

#[test]
fn lww_kv_goes_back_in_time_but_converges() {
    let ([writer, reader], is_explained) = use_service("lww-kv");
    assert!(!writer.is_sorted() && is_explained);
    assert_eq!(reader[80..], [100; 20]);
}

#[test]
fn lin_tso_never_repeats_a_timestamp() {
    let ([first, second], _) = use_service("lin-tso");
    assert!([&first, &second].iter().all(|timestamps| timestamps.is_sorted_by(|a, b| a < b)));
    assert!(first.iter().all(|timestamp| !second.contains(timestamp)));
}

#[test]
fn lists_reveal_each_anomaly_to_the_models_that_forbid_it() {
    let cases: [(&str, &[(&str, &str)]); 7] = [
        (
            "read-uncommitted",
            &[("interleaved", "write-cycle"), ("no rollback", "holds"), ("applies twice", "duplicate-element")],
        ),
        (
            "read-committed",
            &[
                ("no rollback", "aborted-read"),
                ("last committer wins", "incompatible-order"),
                ("keeps nothing", "internal-inconsistency"),
            ],
        ),
        ("monotonic-atomic-view", &[("stale first read", "holds")]),
        ("read-atomic", &[("stale first read", "fractured-read"), ("stale reads", "holds")]),
        ("snapshot-isolation", &[("first committer wins", "holds"), ("stale first read", "snapshot-cycle")]),
        ("serializable", &[("first committer wins", "anti-dependency-cycle"), ("stale reads", "holds")]),
        ("strict-serializable", &[("", "holds"), ("stale reads", "real-time-cycle")]),
    ];
    for (model, variants) in cases {
        let settings = &format!("concurrency = 8, repeats_values = true, consistency_model = '{model}',");
        Setup { program: "lists", workload: "txn-list-append", settings, ..TRANSACTIONS }.expect(variants);
    }
}

#[test]
fn a_cycle_has_the_name_of_its_anomaly() {
    for (variant, model, name) in [
        ("last committer wins", "snapshot-isolation", "lost update"),
        ("first committer wins", "strict-serializable", "write skew"),
    ] {
        let settings =
            &format!("concurrency = 8, repeats_values = true, max_writes_per_key = 16, consistency_model = '{model}',");
        let (run, _) = Setup { settings, ..TRANSACTIONS }.run(variant);
        assert!(run.violations()[0].told.contains(name), "{:?}", run.violations());
    }
}
