//! Commands never destroy a file, and users' text stays text in their output.
#![expect(clippy::disallowed_methods, reason = "the tests read and write files")]

use std::fs;
use std::path::Path;

use tempfile::TempDir;

use crate::shared::binary::{INPUTS, run_in};

/// Returns a temporary folder with a scenario in `in.toml`.
fn folder_with_scenario() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    fs::copy(format!("{INPUTS}/out-file.toml"), folder.path().join("in.toml")).unwrap();
    folder
}

fn file_names(folder: impl AsRef<Path>) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn the_input_is_never_overwritten() {
    let folder = folder_with_scenario();
    for command in ["svg", "run", "report", "trace"] {
        run_in(&folder, &[command, "in.toml", "-o", "./in.toml"]).expect(2, &["is the input"]);
    }
    assert_eq!(fs::read(folder.path().join("in.toml")).unwrap(), fs::read(format!("{INPUTS}/out-file.toml")).unwrap());
}

#[test]
fn a_failed_command_leaves_the_old_file() {
    let folder = folder_with_scenario();
    fs::write(folder.path().join("old.svg"), "old").unwrap();
    for command in ["svg", "report"] {
        run_in(&folder, &[command, "in.toml", "--set", "nothing=1", "-o", "old.svg"]).expect(2, &["nothing"]);
    }
    assert_eq!(fs::read_to_string(folder.path().join("old.svg")).unwrap(), "old");
    assert_eq!(file_names(&folder), ["in.toml", "old.svg"]);
}

#[test]
fn the_destination_decides_the_format_and_is_checked_first() {
    let folder = folder_with_scenario();
    run_in(&folder, &["svg", "in.toml", "-o", "a.PNG"]).expect(0, &[]);
    assert!(fs::read(folder.path().join("a.PNG")).unwrap().starts_with(b"\x89PNG"));
    run_in(&folder, &["svg", "in.toml", "-o", "a.jpg"]).expect(2, &[".svg or .png"]);
    run_in(&folder, &["run", "chat", "--until", "700h", "-o", "missing/a.txt"]).expect(2, &["no folder missing"]);
    assert_eq!(file_names(&folder), ["a.PNG", "in.toml"]);
}

#[test]
fn a_frame_folder_keeps_no_stale_frames() {
    let folder = folder_with_scenario();
    let frames = folder.path().join("frames");
    let animate = |to: &str| {
        let arguments =
            ["film", "in.toml", "--until", to, "--speed", "1", "--fps", "10", "--width", "200", "-o", "frames/"];
        run_in(&folder, &arguments).expect(0, &[]);
        file_names(&frames)
    };
    let short = animate("300ms");
    fs::write(frames.join("notes.txt"), "mine").unwrap();
    assert!(animate("1s").len() > short.len() + 1);
    assert_eq!(animate("300ms"), [short, vec!["notes.txt".to_owned()]].concat());
}

#[test]
fn a_report_escapes_markdown_and_html() {
    let report = run_in(INPUTS, &["report", "report-markdown.toml", "--at", "2s"]).expect(1, &[]).stdout;
    for markup in ["<b>", "<i>", "<img", "[x](", "\n# Heading", "\n## two"] {
        assert!(!report.contains(markup), "{markup} in {report}");
    }
    assert_eq!(report.matches("```").count(), 2, "only the diagram is fenced");
}

#[test]
fn printed_links_have_no_tildes_and_still_open() {
    let report = run_in(INPUTS, &["report", "1~chat.kill~sender-1~1s.at~2s.end"]).stdout;
    let link = report.split("](").nth(1).and_then(|rest| rest.split(')').next()).expect("a link");
    assert!(!link.contains('~'), "{link}");
    assert_eq!(run_in(INPUTS, &["run", link, "--until", "2s", "--json"]).expect(0, &[]).json()["acts"], 1);
}

#[test]
fn control_characters_never_reach_the_terminal() {
    for command in ["check-history", "run", "trace", "report"] {
        let result = run_in(INPUTS, &[command, "control-chars.jsonl", "--model", "register"]).expect(1, &[]);
        let output = result.stdout + &result.stderr;
        assert!(!output.contains(|c: char| c.is_control() && c != '\n'), "{command}: {output:?}");
    }
}

#[test]
fn otlp_spans_can_be_dated_now() {
    let first_start = |extra: &[&str]| {
        let arguments = [&["export", "chat", "--to", "2s", "--format", "otlp"], extra].concat();
        let spans = run_in(INPUTS, &arguments).expect(0, &[]).stdout;
        let digits = spans.split("\"startTimeUnixNano\":\"").nth(1).expect("a span").split('"').next().unwrap();
        digits.parse::<u64>().unwrap() / 1_000_000_000
    };
    let modified = fs::metadata(folder_with_scenario().path()).unwrap().modified().unwrap();
    let now = modified.duration_since(std::time::UNIX_EPOCH).unwrap().as_secs();
    assert!(first_start(&[]) < 1_000_000_000);
    assert!(first_start(&["--epoch", "now"]).abs_diff(now) < 3_600);
}

#[test]
fn a_chrome_trace_never_ends_a_flow_that_did_not_begin() {
    let link = "1~chat.pause~sender-1~1s.resume~sender-1~3s.end";
    let trace = run_in(INPUTS, &["export", link, "--from", "2s", "--until", "4s", "--format", "chrome"]).json();
    let ids = |phase: &str| -> Vec<String> {
        let events = trace["traceEvents"].as_array().expect("events").iter();
        events.filter(|event| event["ph"] == phase).map(|event| event["id"].to_string()).collect()
    };
    let (starts, ends) = (ids("s"), ids("f"));
    assert!(!ends.is_empty() && ends.iter().all(|id| starts.contains(id)));
}
