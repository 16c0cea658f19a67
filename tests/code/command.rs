//! `faultline test`, the nemesis and shrinking.

use std::fs;

use faultline::link;
use faultline::scenario::SimAction;
use serde_json::json;

use crate::binary::CommandResult;
use crate::length::sample;
use crate::project::Project;

const CHALLENGE_3C: &str = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition";
const SHORT_BROADCAST: &str = "-w broadcast --node-count 3 --time-limit 4 --rate 10";
const SHORT_ECHO: &str = "-w echo --node-count 1 --time-limit 2";

const SEND_TO_ALL: &str = "if (type === 'broadcast') gossip(node.peers, values)";
const FLOOD: &str = "gossip(node.neighbors, values)";
const RETRY: &str = "globalThis.timer ??= setInterval(() => gossip(node.peers, [...seen]), 2000)";

/// Returns a broadcast that runs `on_new` when a node learns values.
fn broadcast(on_new: &str) -> String {
    format!(
        "const node = require('faultline/node'), seen = new Set();
        const gossip = (peers, values) => peers.forEach((peer) => node.send(peer, {{ type: 'gossip', values }}));
        function learn({{ body: {{ type, message, values = [message] }} }}) {{
            if (values.every((value) => seen.has(value))) return;
            values.forEach((value) => seen.add(value));
            {on_new};
        }}
        node.on('gossip', learn);
        node.on('broadcast', (request) => {{ learn(request); node.reply(request, {{ type: 'broadcast_ok' }}); }});
        node.on('read', (request) => node.reply(request, {{ type: 'read_ok', messages: [...seen] }}));"
    )
}

/// Returns an echo server that runs `before_reply` on line 3.
fn echo(before_reply: &str) -> String {
    format!(
        "const node = require('faultline/node');
        node.on('echo', async (request) => {{
            {before_reply};
            node.reply(request, {{ type: 'echo_ok', echo: request.body.echo }});
        }});"
    )
}

fn link_of(result: &CommandResult) -> &str {
    result.stdout.lines().last().unwrap()
}

#[test]
fn a_failure_is_shrunk_explained_and_replayed_by_its_link() {
    let project = Project::new(broadcast(SEND_TO_ALL));
    let texts = ["violates no-lost-values", "needs 1 fault", "broadcast_ok", "is cut", "read_ok", "per operation"];
    let result = project.test(CHALLENGE_3C).expect(1, &texts);
    let decoded = link::read(link_of(&result)).unwrap();
    let [start, .., repair] = &decoded.moment.acts[..] else { panic!("{}", result.stdout) };
    assert!(repair.act == SimAction::HealAll {} && repair.at.0 - start.at.0 <= 1_000_000);
    assert!(decoded.notes.is_empty());
    let (explanation, digest) = (result.stdout.lines().nth(3).unwrap(), decoded.shown.digest.unwrap());
    project.run(&format!("run {}", link_of(&result))).expect(1, &[explanation, &format!("{digest:016x}")]);
}

#[test]
fn a_broadcast_without_retries_fails_challenge_3c() {
    for on_new in sample([SEND_TO_ALL, FLOOD, "gossip(node.peers, [...seen])"], 1, 3) {
        let mut start = link::read(link_of(&Project::new(broadcast(on_new)).test(CHALLENGE_3C))).unwrap().moment;
        let fails = |seed: &u64| {
            start.seed = *seed;
            let mut search = faultline::timeline::FaultSearch::new(&start).unwrap();
            while search.runs() == 1 && !search.is_shrinking() {
                search.advance(u64::MAX);
            }
            search.is_shrinking()
        };
        assert!((1..=20).filter(fails).count() >= 19, "{on_new}");
    }
}

#[test]
fn retries_survive_partitions_and_pauses_but_not_crashes() {
    let project = Project::new(broadcast(RETRY));
    let options = format!("{SHORT_BROADCAST} --runs 4 --availability total");
    project.test(&format!("{options} --nemesis partition,pause")).expect(0, &["PASSED", "4 runs", "stable latency"]);
    project.test(&format!("{options} --nemesis kill")).expect(1, &[" down from "]);
}

#[test]
fn limits_on_messages_and_latency_are_checked() {
    let project = Project::new(broadcast(SEND_TO_ALL));
    let test = |limits| project.test(&format!("{SHORT_BROADCAST} --latency 500 {limits}"));
    test("--max-messages-per-op 2 --max-latency 600").expect(0, &["messages-per-operation, stable-latency"]);
    for (limit, property) in
        [("--max-messages-per-op 0.1", "messages-per-operation"), ("--max-median-latency 10", "stable-latency")]
    {
        let result = test(limit).expect(1, &[&format!("violates {property}")]);
        project.run(&format!("run {}", link_of(&result))).expect(1, &[&format!("{property} IS VIOLATED")]);
    }
}

#[test]
fn the_result_depends_on_neither_threads_nor_shards() {
    let project = Project::new(echo("if (Math.random() < 0.01) request.body.echo = 0"));
    let test = |options: &str| project.test(&format!("{SHORT_ECHO} --runs 100 --json {options}")).json();
    let result = test("--jobs 1");
    let run = result["violation"]["run"].as_u64().unwrap();
    assert!(run > 1);
    assert_eq!(test("--jobs 3"), result);
    assert_eq!(test(&format!("--shard {}/3", (run - 1) % 3 + 1))["violation"], result["violation"]);
    assert_eq!(test(&format!("--seed {run}"))["violation"]["link"], result["violation"]["link"]);
    project.test(&format!("{SHORT_ECHO} --shard 2/2")).expect(3, &["has no runs"]);
}

#[test]
fn a_run_in_which_no_fault_took_effect_says_so() {
    let project = Project::new(echo(""));
    project.test("-w echo --time-limit 2 --nemesis partition").expect(0, &["No fault took effect"]);
    assert!(!project.test(SHORT_ECHO).success().contains("No fault"));
    let gossip = Project::new(broadcast(&format!("{FLOOD}; {RETRY}")));
    assert_eq!(gossip.test(&format!("{SHORT_BROADCAST} --nemesis partition --json")).json()["unaffected"], 0);
}

#[test]
fn a_program_error_shows_its_line_its_input_and_the_last_log_lines() {
    let project = Project::new(echo(r"for (let i = 0; i < 30; i++) console.error(`\x1b[2J @1 line ${i}.`); missing()"));
    let texts = ["main.js:3", "n0 receives from c", "Last log lines of n0", "@1 line 20.", "line 29."];
    let result = project.test(&format!("{SHORT_ECHO} --log-stderr")).expect(1, &texts);
    assert!(!result.stdout.contains("line 19.") && result.stderr.contains("line 0."));
    assert!(!result.text().contains('\x1b'));
    Project::new("").test(&format!("{SHORT_ECHO} --json")).expect(1, &["no-init-ok"]);
}

#[test]
fn messages_are_logged_apart_from_the_result() {
    let result = Project::new(echo("")).test(&format!("{SHORT_ECHO} --json --log-net-send"));
    assert_eq!(result.json()["statistics"]["ok"], result.stderr.matches("echo_ok").count());
}

#[test]
fn only_imported_files_are_collected() {
    let project = Project::new("unrelated")
        .with("app/package.json", r#"{ "main": "server.mjs" }"#)
        .with("app/server.mjs", "import '../lib';\n// import './private.json';")
        .with("app/private.json", "{}")
        .with("lib/index.js", echo("require('./data'); require('./index'); try { require('./optional') } catch {}"))
        .with("lib/data.json", "1");
    let result = project.run(&format!("test --js app {SHORT_ECHO} --json")).expect(0, &[]);
    assert_eq!(result.json()["files"], json!(["app/server.mjs", "lib/data.json", "lib/index.js"]));
    project.run(&format!("test --js app {SHORT_ECHO} -o lib/data.json")).expect(2, &["is the input"]);
    assert_eq!(fs::read_to_string(project.0.path().join("lib/data.json")).unwrap(), "1");
}

#[test]
fn encodings_and_line_endings_change_nothing() {
    let clean = format!("#!/usr/bin/env node\n{}", echo("throw new Error('é')"));
    let windows = format!("\u{feff}{}", clean.replace('\n', "\r\n"));
    let expected = Project::new(clean).test(SHORT_ECHO).expect(1, &["é", "main.js:4"]).stdout;
    for bytes in [windows.encode_utf16().flat_map(u16::to_le_bytes).collect(), windows.into_bytes()] {
        assert_eq!(Project::new(bytes).test(SHORT_ECHO).stdout, expected);
    }
}

#[test]
fn a_program_too_large_for_a_link_still_runs() {
    let padding = "x".repeat(link::MAX_UNPACKED_BYTES);
    let project = Project::new(echo(&format!("request.body.echo = 0 /* {padding} */")));
    project.test(SHORT_ECHO).expect(1, &["violates same-echo", "too large for a link", "--seed 1"]);
}

#[test]
fn every_service_is_reachable_but_only_named_ones_are_shown() {
    let calls =
        "for (const kind of ['lin', 'seq', 'lww']) await node.rpc(kind + '-kv', { type: 'write', key: 1, value: 1 });
        await node.rpc('lin-tso', { type: 'ts' })";
    Project::new(echo(calls)).test(&format!("{SHORT_ECHO} --availability total")).success();
    let result = Project::new(echo("await node.rpc('lin-tso', { type: 'ts' }); missing()")).test(SHORT_ECHO);
    let document = link::read(link_of(&result)).unwrap().moment.document;
    assert_eq!(document.groups.iter().map(|group| &*group.name).collect::<Vec<_>>(), ["clients", "nodes", "lin-tso"]);
}

#[test]
fn an_exercise_has_its_own_seeds_and_faults_and_no_scheduled_events() {
    let exercise = json!({
        "name": "spread", "title": "Spread", "seed": 7, "duration": "20s",
        "groups": [
            { "name": "nodes", "prefix": "n", "kind": "program", "count": 3 },
            { "name": "clients", "kind": "workload", "config": { "workload": "broadcast", "time_limit": "4s" } },
        ],
        "links": [{ "between": ["nodes", "nodes"] }, { "between": ["clients", "nodes"] }],
        "events": [{ "at": "1s", "then": [{ "cut": { "between": ["nodes", "nodes"] } }] }],
        "checks": ["no-program-errors", "no-lost-values"],
        "code": { "files": { "main.js": broadcast(FLOOD) } },
        "nemesis": { "faults": ["partition"], "group": "nodes", "until": "4s" },
        "exercise": { "task": "Retry.", "seeds": 3 },
    });
    let project = Project::new(broadcast(FLOOD)).with("spread.json", exercise.to_string());
    let tested = project.test("--scenario spread.json --json").expect(1, &["description"]).json();
    let searched = project.run("find-failure spread.json --json").json();
    for key in ["seed", "message", "faults"] {
        assert_eq!(tested["violation"][key], searched["violation"][key]);
    }
    project.with("main.js", broadcast(RETRY)).test("--scenario spread.json").expect(0, &["3 runs", "seed 7"]);
}

#[test]
fn maelstrom_options_become_the_scenario() {
    let project = Project::new("throw 1");
    let cases: [(&str, &[&str]); 7] = [
        ("", &["\"lin-kv\"", "count = 5", "concurrency = 5"]),
        (
            "-w unique-ids --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition",
            &["request-availability", "\"partition\"", "rate = 1000"],
        ),
        (
            "-w broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100 --topology tree",
            &["\"100ms\"", "tree2", "\"36s\""],
        ),
        (
            "-w g-counter --nodes a,b,c --latency 10 --latency-dist uniform --nemesis-interval 0.5",
            &["count = 3", "\"20ms\"", "\"500ms\""],
        ),
        ("-w kafka --node-count 2 --concurrency 2n --key-count 9", &["concurrency = 4", "key_count = 9"]),
        ("-w txn-rw-register --consistency-models read-committed,read-uncommitted", &["\"read-committed\""]),
        ("-w pn-counter --concurrency 7 --latency 5 --latency-dist exponential", &["concurrency = 7", "exponential"]),
    ];
    for (options, texts) in cases {
        let result = project.test(options).expect(1, &["no-program-errors"]);
        project.run(&format!("link --document {}", link_of(&result))).expect(0, texts);
    }
}

#[test]
fn invalid_input_is_refused_with_its_cause() {
    let project = Project::new(echo("")).with("typed/main.ts", "").with("empty/notes.txt", "").with("binary", [0; 8]);
    let options = [
        ("-w brodcast", "broadcast"),
        ("--concurrency n", "such as 2n"),
        ("--availability 99", "from 0 to 1"),
        ("--nemesis partition,fire", "partition, kill, pause"),
        ("--node-count 60", "--node-count: expected 1 to 59"),
        ("--rate 1e9", "--rate: "),
        ("--time-limit 0", "--time-limit"),
        ("-w echo --max-latency 5", "only to broadcast"),
        ("--scenario raft", "runs no code"),
        ("--scenario raft --rate 5", "cannot be used with"),
    ];
    for (options, cause) in options {
        project.test(options).expect(2, &[cause]);
    }
    for (path, cause) in
        [("absent.js", "cannot be read"), ("typed", "esbuild"), ("empty", "main.js"), ("binary", "text")]
    {
        project.run(&format!("test --js {path}")).expect(2, &[path, cause]);
    }
}

#[test]
fn a_reply_with_the_wrong_id_is_part_of_the_evidence() {
    let project = Project::new(echo("request.body.msg_id += ''"));
    project.test(SHORT_ECHO).expect(1, &["no reply before the timeout", r#""in_reply_to":"1""#]);
}

#[test]
fn a_script_in_another_language_is_pointed_to_bin() {
    Project::new("").with("main.py", "import sys").run("test --js main.py").expect(2, &["--bin"]);
}
