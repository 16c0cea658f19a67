//! `faultline hunt` searches on all cores and must report what the page's sequential search finds.

use std::io::Write;
use std::process::{Command, Stdio};

use faultline::link::{self, ViewState};
use faultline::scenario::{Document, SimAction, builtin, schema};
use faultline::sim::{Micros, Time, Value};
use faultline::timeline::{FaultSearch, MAX_RUNS, Moment, TimedAction};

use crate::shared::binary::{CommandResult, run_in};
use crate::shared::sim::initial_moment;

fn search_sequentially(moment: &Moment) -> FaultSearch {
    let mut search = FaultSearch::new(moment).expect("a valid scenario");
    while !search.advance(u64::MAX) {}
    search
}

/// Runs the command with 1 and 4 threads, checks that both print the same, and returns the exit status and stdout.
fn search_in_parallel(input: &str, stdin: &str) -> (Option<i32>, String) {
    let [single_thread, four_threads] = ["1", "4"].map(|threads| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
        command.args(["hunt", input]).env("RAYON_NUM_THREADS", threads);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the binary starts");
        child.stdin.take().unwrap().write_all(stdin.as_bytes()).expect("the input is read");
        child.wait_with_output().expect("the binary exits")
    });
    assert_eq!(single_thread, four_threads);
    assert!(single_thread.stderr.is_empty(), "progress is for terminals only: {single_thread:?}");
    (single_thread.status.code(), String::from_utf8(single_thread.stdout).unwrap())
}

#[test]
fn parallel_search_finds_the_same_failure_as_sequential_search() {
    let mut latest_run = 0;
    for (name, parameter, value) in [
        ("chat", "acknowledge", "before-store"),
        ("two-phase-commit", "in-doubt", "abort-alone"),
        ("concurrency", "guard", "lease"),
    ] {
        let action = SimAction::Dial { dial: parameter.to_owned(), value: Value::text(value) };
        let moment = Moment {
            acts: vec![TimedAction { at: Time(1_000_000), act: action }],
            ..initial_moment(builtin(name).expect(name))
        };
        let failure = search_sequentially(&moment).counterexample().expect("the injected bug is found");
        latest_run = latest_run.max(failure.run);

        let (status, stdout) = search_in_parallel(&link::write(&moment, &ViewState::default()).fragment, "");
        let link = link::write(&failure.moment, &ViewState { playing: false, ..ViewState::default() }).fragment;
        let link = link.replace('~', "%7E");
        assert_eq!(status, Some(1), "{stdout}");
        assert!(stdout.contains(&format!("run {} violates {} at", failure.run, failure.broken.check)), "{stdout}");
        assert!(stdout.ends_with(&format!("{}\n\n{}\n{link}\n", failure.broken.told, failure.describe())), "{stdout}");
    }
    assert!(latest_run > 1, "at least one search must skip a passing run");
}

#[test]
fn parallel_search_reports_every_run_when_nothing_fails() {
    let mut document =
        Document::from_json(r#"{"name":"idle","title":"Idle","checks":["messages"]}"#).expect("a valid document");
    document.length = Micros::secs(1);
    let json = schema::json(&document);
    let search = search_sequentially(&initial_moment(document));
    assert!(search.counterexample().is_none() && search.runs() == MAX_RUNS);

    let (status, stdout) = search_in_parallel("-", &json);
    assert_eq!(status, Some(0), "{stdout}");
    assert!(stdout.ends_with(&format!(" {}\n", search.describe_progress())), "{stdout}");
}

/// A search whose first violation is not in its first run.
const SEARCH: [&str; 9] =
    ["hunt", "chat", "--set", "acknowledge=before-store", "--runs", "12", "--until", "20s", "--json"];

fn search(extra: &[&str]) -> CommandResult {
    run_in(".", &[&SEARCH, extra].concat())
}

#[test]
fn the_result_does_not_depend_on_the_number_of_jobs() {
    let result = search(&["--jobs", "1"]).expect(1, &[]).json();
    assert_eq!(search(&["--jobs", "5"]).json(), result);
    assert_eq!((&result["until"], &result["runs"]), (&"20s".into(), &result["violation"]["run"]));
    assert_eq!(result["violation"]["kind"], "lost-message");
    let link = result["violation"]["link"].as_str().expect("a link");
    let replay = run_in(".", &["run", link, "--json"]).expect(1, &[]).json();
    let checks = replay["checks"].as_array().unwrap();
    assert!(checks.iter().any(|check| check["name"] == "chat" && check["verdict"] == "violated"), "{checks:?}");
}

#[test]
fn shards_divide_the_runs() {
    let runs = ["1/3", "2/3", "3/3"].map(|shard| {
        let arguments = ["hunt", "raft", "--runs", "7", "--until", "3s", "--shard", shard, "--json"];
        run_in(".", &arguments).json()["runs"].as_u64()
    });
    assert_eq!(runs, [3, 2, 2].map(Some));
    for shard in ["0/3", "4/3", "1", "1/0"] {
        search(&["--shard", shard]).expect(2, &["expected I/N with I from 1 to N"]);
    }
}

/// `make test` selects these tests by the name of the module.
#[cfg(unix)]
mod needs_parallel {
    use super::*;

    #[test]
    #[ignore = "needs GNU parallel"]
    fn shards_under_gnu_parallel_find_the_same_first_violation() {
        let lookup = Command::new("sh").args(["tools/setup.sh", "where", "parallel"]).output().expect("sh runs");
        let parallel = String::from_utf8(lookup.stdout).expect("a path");
        assert!(!parallel.trim().is_empty(), "GNU parallel is not installed; run `sh tools/setup.sh parallel`");
        let mut command = Command::new(parallel.trim());
        // The user's profile and login shell must not change how the jobs run.
        command
            .env("PARALLEL_SHELL", "/bin/sh")
            .args(["--plain", "--quote"])
            .arg(env!("CARGO_BIN_EXE_faultline"))
            .args(SEARCH)
            .args(["--jobs", "1", "--shard", "{}/4"]);
        let output = command.args([":::", "1", "2", "3", "4"]).output().expect("parallel runs");
        let shards: Vec<serde_json::Value> =
            serde_json::Deserializer::from_slice(&output.stdout).into_iter().flatten().collect();
        assert_eq!(shards.len(), 4, "{}", String::from_utf8_lossy(&output.stderr));
        let violations: Vec<_> =
            shards.iter().map(|shard| &shard["violation"]).filter(|violation| !violation.is_null()).collect();
        assert_eq!(output.status.code(), Some(violations.len() as i32), "parallel counts the failed jobs");
        assert_eq!(
            violations.into_iter().min_by_key(|violation| violation["run"].as_u64()),
            Some(&search(&[]).json()["violation"])
        );
    }
}
