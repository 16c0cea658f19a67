//! Runs each protocol with many seeds under random faults: its properties hold, and every injected bug is detected.
//! Each `tests/swarm/NAME.toml` is one suite. Adding a suite needs no Rust.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::path::Path;

use faultline::editor::templates;
use faultline::scenario::{CheckRule, Document, builtin, builtins};
use toml::{Table, Value};

use crate::shared::binary::{CommandResult, faultline};
use crate::shared::length::quick_or_long;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/swarm");
/// The seeds of a suite that does not set them.
const DEFAULT_SEEDS: i64 = 20;

fn swarm(arguments: &[&str]) -> CommandResult {
    faultline(&[&["swarm"], arguments].concat())
}

fn suites() -> Vec<(String, Table)> {
    let entries = std::fs::read_dir(FOLDER).expect(FOLDER);
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    let read = |path: std::path::PathBuf| {
        let text = std::fs::read_to_string(&path).unwrap();
        (
            path.display().to_string(),
            toml::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display())),
        )
    };
    paths.into_iter().map(read).filter(|(_, suite): &(String, Table)| suite.contains_key("cases")).collect()
}

fn expects_violation(case: &Value) -> bool {
    case.get("breaks").is_some()
}

/// Makes the scenario of a suite or a case independent of the suite's folder.
fn resolve_scenario(table: &mut Table) {
    if let Some(Value::String(scenario)) = table.get_mut("scenario")
        && scenario.ends_with(".toml")
    {
        *scenario = format!("{FOLDER}/{scenario}");
    }
}

/// Runs the selected cases of every suite with its seeds divided by `divisor`, and returns the report of a pass.
fn run_cases(is_selected: impl Fn(&Value) -> bool, divisor: i64) -> String {
    let folder = tempfile::tempdir().unwrap();
    for (path, mut suite) in suites() {
        let seeds = suite.get("seeds").and_then(Value::as_integer).unwrap_or(DEFAULT_SEEDS);
        suite.insert("seeds".to_owned(), Value::Integer((seeds / divisor).max(1)));
        resolve_scenario(&mut suite);
        let cases = suite["cases"].as_array_mut().expect("cases");
        cases.retain(&is_selected);
        for case in cases {
            resolve_scenario(case.as_table_mut().expect("a case"));
        }
        let copy = folder.path().join(Path::new(&path).file_name().expect("a file"));
        std::fs::write(copy, toml::to_string(&suite).unwrap()).unwrap();
    }
    let output = swarm(&[folder.path().to_str().unwrap()]);
    println!("{}", output.text());
    assert_eq!(output.code, 0, "{}", output.text());
    output.text()
}

#[test]
fn protocols_hold_under_random_faults() {
    run_cases(|case| !expects_violation(case), quick_or_long(5, 1));
}

#[test]
fn injected_bugs_are_detected() {
    // A case stops at the first seed that detects its bug, so fewer seeds would save nothing.
    let report = run_cases(expects_violation, 1);

    // Each check of each scenario and template is violated by some case. Only a bug in the simulator itself can violate
    // the exempt ones, so other tests feed them forged records.
    let exempt = ["messages", "accounted-for", "flows"];
    let templates = templates().iter().map(|template| ("templates", Document::from_json(template.json).unwrap()));
    for (suite, document) in builtins().map(|name| (name, builtin(name).expect(name))).chain(templates) {
        let section = report.split("\n\n").find(|section| section.contains(&format!(" ({suite})\n"))).expect(suite);
        for check in document.checks.iter().map(CheckRule::name).filter(|name| !exempt.contains(name)) {
            assert!(section.contains(&format!(": {check}: ")), "no case of {suite} violates {check}");
        }
    }
}

#[test]
fn every_suite_has_a_passing_and_a_violating_case() {
    for (name, suite) in suites() {
        let cases = suite["cases"].as_array().expect("cases");
        assert!(cases.iter().any(expects_violation), "{name} has no case with an injected bug");
        assert!(cases.iter().any(|case| !expects_violation(case)), "{name} has no passing case");
    }
}

#[test]
fn swarm_exits_1_on_unexpected_verdict_and_2_on_invalid_input() {
    let temp_dir = tempfile::tempdir().unwrap();
    let folder = temp_dir.path();
    let file = folder.join("a.toml");
    let head = "scenario = \"chat\"\nuntil = \"12s\"\nseeds = 6\n[[plans]]\nfaults = [\"kill\"]\ntargets = [\"senders\"]\n\
                every = \"3s\"\nrepair = \"3s\"\n[[cases]]\nname = \"one\"\n";
    for (case, status, expected) in [
        ("", 0, "holds"),
        ("set = { acknowledge = \"before-store\" }", 1, "FAILED in"),
        ("set = { acknowledge = \"before-store\" }\nbreaks = \"chat\"", 0, "violated as expected"),
        ("set = { acknowledge = \"before-store\" }\nbreaks = \"is lost\"", 0, "violated as expected"),
        ("set = { acknowledge = \"before-store\" }\nbreaks = \"lost-message\"", 0, "violated as expected"),
        ("breaks = \"chat\"", 1, "NOT violated by any seed"),
        ("set = { acknowlege = \"before-store\" }", 2, "acknowledge"),
        ("scenario = \"chta\"", 2, "chat"),
        ("until = \"soon\"", 2, "case \"one\""),
        ("checks = [\"no such\"]", 2, "checks"),
        ("brakes = \"chat\"", 2, "unknown field"),
    ] {
        std::fs::write(&file, format!("{head}{case}\n")).unwrap();
        let output = swarm(&[&file.display().to_string()]);
        assert_eq!(output.code, status, "{case}: {}", output.text());
        assert!(output.text().contains(expected), "{case}: {}", output.text());
    }
}

#[test]
fn violation_link_opens_at_the_violation() {
    let temp_dir = tempfile::tempdir().unwrap();
    let folder = temp_dir.path();
    let file = folder.join("a.toml");
    let suite = std::fs::read_to_string(format!("{FOLDER}/chat.toml")).expect("the chat suite");
    std::fs::write(&file, suite.replace("breaks = \"chat\"\n", "")).unwrap();
    let text = swarm(&[&file.display().to_string(), "--only", "acknowledges"]).text();
    let link = text.lines().map(str::trim).find(|line| line.starts_with("1z")).unwrap_or_else(|| panic!("{text}"));
    let run = faultline(&["run", link]);
    assert_eq!(run.code, 1, "the link reproduces the violation: {}", run.text());
}
