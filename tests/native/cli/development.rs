//! A development build reads the built-in scenarios when it starts, so editing one needs no compiler.
#![cfg(development)]
#![expect(clippy::disallowed_methods, reason = "the tests write scenario files")]

use std::fs;
use std::process::{Command, Output};

/// Runs the command line with a `static` folder whose only scenario is `mine.toml`.
fn run_with_scenario(text: &str, arguments: &[&str]) -> Output {
    let root = tempfile::tempdir().expect("a temporary folder");
    for folder in ["scenarios", "course", "revisions"] {
        fs::create_dir(root.path().join(folder)).expect("the folder is writable");
    }
    fs::write(root.path().join("scenarios/mine.toml"), text).expect("the folder is writable");
    let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
    command.env("FAULTLINE_STATIC", root.path()).args(arguments).output().expect("the binary starts")
}

const SCENARIO: &str = r#"
name = "mine"
title = "Written after the build"
gallery = { category = "Messaging", order = 1, difficulty = "beginner" }
groups = [{ name = "clients", kind = "generator" }, { name = "api", kind = "server" }]
links = [{ between = ["clients", "api"] }]
"#;

#[test]
fn a_new_scenario_is_listed_and_runs_by_name() {
    let list = run_with_scenario(SCENARIO, &["list"]);
    assert!(String::from_utf8_lossy(&list.stdout).contains("Written after the build"), "{list:?}");
    let run = run_with_scenario(SCENARIO, &["run", "mine", "--until", "1s"]);
    assert!(run.status.success() && run.stdout.starts_with(b"mine, revision 1"), "{run:?}");
}

#[test]
fn an_unreadable_scenario_is_an_error_that_names_the_file_and_the_cause() {
    for (from, to, cause) in [("order = 1", "order = ", "line 4"), ("Messaging", "Other", "gallery.category")] {
        let output = run_with_scenario(&SCENARIO.replace(from, to), &["list"]);
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{error}");
        assert!(error.contains("mine.toml") && error.contains(cause), "{error}");
    }
}
