//! The JavaScript environment, `faultline/node` and the limits.

use std::process::Command;

use faultline::scenario::{Document, Run};
use serde_json::{Map, Value, json};

type Files<'a> = &'a [(&'a str, &'a str)];

const LIBRARY: &str = "const node = require('faultline/node');";

/// Returns a scenario whose nodes run the first file.
pub fn cluster(count: u32, files: Files) -> Value {
    let texts: Map<_, _> = files.iter().map(|(path, text)| (path.to_string(), json!(text))).collect();
    json!({
        "name": "runtime", "title": "Runtime", "length": "5s", "checks": ["no-program-errors"],
        "groups": [{ "name": "nodes", "prefix": "n", "kind": "program", "count": count }],
        "links": [{ "between": ["nodes", "nodes"], "delay": { "constant": "10ms" } }],
        "code": { "main": files[0].0, "files": texts },
    })
}

/// Returns the event log, from a machine that is not in UTC.
fn trace(scenario: &Value) -> String {
    let file = tempfile::NamedTempFile::with_suffix(".json").unwrap();
    std::fs::write(&file, scenario.to_string()).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
    let output = command.args(["trace", "--all"]).arg(file.path()).env("TZ", "JST-9").output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// Returns the log lines of a run without errors.
#[track_caller]
fn logs(scenario: &Value) -> Vec<String> {
    let trace = trace(scenario);
    assert!(trace.contains("ended at") && !trace.contains("stops:"), "{trace}");
    trace.lines().filter_map(|line| Some(line.split_once(" logs \"")?.1.strip_suffix('"')?.to_owned())).collect()
}

/// Asserts why the first of 25 nodes stops. It runs on the test's thread, which has a small stack.
#[track_caller]
pub fn assert_stops(files: Files, kind: &str, text: &str) {
    let document = Document::from_json(&cluster(25, files).to_string()).unwrap();
    let mut run = Run::new(document.into(), 1).unwrap();
    while run.violations().is_empty() && run.step(&mut Vec::new()) {}
    let violation = run.violations().first().unwrap_or_else(|| panic!("{files:?} does not stop"));
    assert!(violation.kind.name() == kind && violation.told.contains(text), "{files:?}: {violation:?}");
}

#[test]
fn the_environment_behaves_like_node() {
    assert_eq!(logs(&cluster(1, &[("main.js", include_str!("runtime/environment.cjs"))])), ["passed"]);
}

#[test]
fn promises_precede_ticks_at_the_top_of_an_es_module() {
    let main = "process.nextTick(() => console.error('tick')); Promise.resolve().then(() => console.error('promise')); export {};";
    assert_eq!(logs(&cluster(1, &[("main.js", main)])), ["promise", "tick"]);
}

#[test]
fn module_formats_can_be_mixed() {
    let es_main = "import lib, { a } from './lib'; import data from './data.json' with { type: 'json' };
        console.error(a, lib.a, data.b, (await import('./c.js')).c);";
    let common_main =
        "const { a } = require('./lib/'); console.error(a, sloppy, require('./data').b, require('./c').c);";
    for main in [es_main, common_main] {
        let library = ("lib/index.js", "\u{feff}#!/usr/bin/env node\r\nsloppy = 1;\r\nexports.a = sloppy; // end");
        let files = [("main.js", main), library, ("data.json", r#"{"b":2}"#), ("c.js", "export const c = 3;")];
        assert_eq!(logs(&cluster(1, &files)), ["1 1 2 3"]);
    }
}

#[test]
fn every_way_of_reading_input_receives_init() {
    for reader in [
        "require('readline').createInterface(process.stdin).on('line', got)",
        "setTimeout(() => require('readline').createInterface({ input: process.stdin }).on('line', got), 50)",
        "import { createInterface } from 'node:readline/promises'; for await (const line of createInterface(process.stdin)) got(line)",
        "require('readline/promises').createInterface(process.stdin).question('').then(got)",
        "process.stdin.on('data', (chunk) => got(chunk.subarray(0, chunk.indexOf(10))))",
        "process.stdin.setEncoding('utf8').on('readable', () => got(process.stdin.read().trim()))",
        "for await (const chunk of process.stdin) got(new TextDecoder().decode(chunk))",
    ] {
        let main = format!("const got = (line) => console.error(JSON.parse(line).body.type);\n{reader}");
        assert_eq!(logs(&cluster(1, &[("main.js", &main)])), ["init"], "{reader}");
    }
}

#[test]
fn time_is_virtual_and_passes_while_a_program_polls() {
    let main = "(function poll() {
        if (performance.now() < 25) setImmediate(poll); else console.error(new Date(), process.hrtime.bigint());
    })()";
    assert_eq!(logs(&cluster(1, &[("main.js", main)])), ["2025-01-01T00:00:00.025Z 25000000n"]);
}

#[test]
fn random_values_repeat_between_runs_and_differ_between_nodes() {
    let scenario = cluster(2, &[("main.js", "console.error(Math.random(), crypto.randomUUID(), process.pid)")]);
    let lines = logs(&scenario);
    assert_eq!(lines, logs(&scenario));
    assert!(lines[0].split(' ').zip(lines[1].split(' ')).all(|(a, b)| a != b), "{lines:?}");
}

#[test]
fn an_rpc_ends_with_a_reply_an_error_or_a_timeout() {
    let main = LIBRARY.to_owned()
        + "node.on('ping', (request) => node.reply(request, { type: 'ping_ok' }));
        node.on('refuse', async () => { throw new node.Error(22, 'no'); });
        node.on('forward', (request) => node.rpc(request.src, { type: 'refuse' }));
        node.on('ignore', () => {});
        node.on('init', async () => {
            for (const type of node.id === 'n0' ? ['ping', 'refuse', 'forward', 'unknown', 'ignore'] : []) {
                console.error(await node.rpc(node.peers[0], { type }).then((body) => body.type, (error) => error.code));
            }
        });";
    assert_eq!(logs(&cluster(2, &[("main.js", &main)])), ["ping_ok", "22", "22", "10", "0"]);
}

#[test]
fn only_durable_writes_survive_a_crash() {
    let main = LIBRARY.to_owned()
        + "console.error(node.disk.keys(), node.disk.get('kept'));
        node.disk.set('kept', [1]).then(() => node.disk.set('deleted', 2)).then(() => node.disk.delete('deleted'));
        setTimeout(() => node.disk.set('late', 3), 999);";
    let mut scenario = cluster(1, &[("main.js", &main)]);
    scenario["events"] = json!([{ "at": "1s", "then": [{ "kill": { "node": "n0" } }] }, { "at": "2s", "then": [{ "restart": { "node": "n0" } }] }]);
    assert_eq!(logs(&scenario), ["[] undefined", "[ 'kept' ] [ 1 ]"]);
}

#[test]
fn errors_have_their_kind_and_line() {
    for (line, kind) in [
        ("let let", "syntax-error"),
        ("function unclosed() {", "syntax-error"),
        ("export let let", "syntax-error"),
        ("JSON.parse('{')", "uncaught-exception"),
        ("console.error('first'); throw 'text'", "uncaught-exception"),
        ("require('./missing')", "uncaught-exception"),
        ("node.on('init', async () => { await null; null.field; })", "uncaught-exception"),
        ("node.on('init', () => { node.rpc('n1', { type: 'unknown' }); })", "uncaught-exception"),
        ("for (let text = 'x'; ; ) text += text", "uncaught-exception"),
        ("try { process.exit(1); } catch {}", "exit"),
        ("send();\nfunction send() { console.log('text'); }", "log-on-stdout"),
    ] {
        assert_stops(
            &[("main.js", "require('./lib/a')"), ("lib/a.js", &format!("{LIBRARY}\n{line}"))],
            kind,
            "lib/a.js:2",
        );
    }
}

#[test]
fn a_missing_api_is_named() {
    for (main, name) in [
        ("import _ from 'lodash'", "npm package \"lodash\""),
        ("import { watch } from 'fs'", "fs.watch"),
        ("require('fs').readFileSync('main.js')", "fs.readFileSync"),
        ("require('child_process')", "node:child_process"),
        ("require('./typed')", "TypeScript"),
        ("Deno.stdin", "Deno"),
        ("fetch", "fetch"),
        ("new WeakRef({})", "WeakRef"),
    ] {
        assert_stops(&[("main.js", main), ("typed.ts", "let a: number")], "unsupported-api", name);
    }
}

#[test]
fn a_program_cannot_catch_a_limit() {
    let programs: Vec<(String, String, String)> = serde_json::from_str(include_str!("runtime/runaways.json")).unwrap();
    for (kind, text, main) in programs {
        assert_stops(&[("main.js", &main)], &kind, &text);
    }
}

#[test]
fn sustained_computation_is_limited_per_second() {
    let trace = trace(&cluster(1, &[("main.js", "setInterval(() => { for (let i = 0; i < 1e6; i++); }, 1)")]));
    assert!(trace.contains("steps per simulated second"), "{trace}");
}

#[test]
fn a_limit_discards_the_outputs_of_its_turn_but_an_exception_keeps_them() {
    let is_logged =
        |end: &str| trace(&cluster(1, &[("main.js", &format!("console.error(1); {end}"))])).contains("n0 logs");
    assert!(is_logged("null.field") && !is_logged("(function f() { f(); })()"));
}
