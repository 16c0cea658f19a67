//! Reading, checking and converting documents.

use super::*;

#[test]
fn documents_come_from_files_and_from_standard_input() {
    let temp_dir = tempfile::tempdir().unwrap();
    let folder = temp_dir.path();
    let path = folder.join("pair.toml");
    std::fs::write(&path, TWO_CLIENTS).unwrap();
    let path = path.to_str().unwrap();
    let from_file = json(&faultline(&["run", path, "--json"]));
    assert_eq!(
        (&from_file["name"], &from_file["until"], &from_file["seed"]),
        (&"pair".into(), &"3s".into(), &"7".into())
    );
    let from_pipe = json(&run_with_stdin(&["run", "-", "--json"], TWO_CLIENTS));
    assert_eq!(from_file["digest"], from_pipe["digest"]);
    assert!(faultline(&["check", path]).success().contains("no errors"));
    assert!(expect_error(&["run", &format!("{path}x")]).contains("there is no file"));
}

#[test]
fn documents_round_trip_between_toml_and_json() {
    let text = |output: CommandResult| output.success().to_owned();
    for name in ["chat", "election", "overload", "cloud"] {
        let toml = text(faultline(&["convert", name]));
        let json = text(run_with_stdin(&["convert", "-", "--to", "json"], &toml));
        let reconverted = text(run_with_stdin(&["convert", "-"], &json));
        assert_eq!(toml, reconverted, "{name}");
        assert_eq!(json, text(faultline(&["convert", name, "--to", "json"])), "{name}");
    }
    let tricky = format!("summary = '''\nA \\ and \"\"\" and \"'''\n{TWO_CLIENTS}");
    let reconverted = text(run_with_stdin(&["convert", "-"], &tricky));
    assert_eq!(reconverted, text(run_with_stdin(&["convert", "-"], &reconverted)));
    assert!(expect_error(&["convert", "nowhere.toml"]).contains("there is no file"));
}

#[test]
fn check_prints_one_line_per_error() {
    let invalid = TWO_CLIENTS.replace("\"client\"\ncount", "\"clint\"\ncount").replace("loss = 0.5", "loss = 5");
    let output = run_with_stdin(&["check", "-"], &invalid);
    let stderr = output.stderr;
    assert_eq!(output.code, 2);
    let lines: Vec<&str> = stderr.lines().collect();
    assert!(lines.len() >= 2, "{stderr}");
    assert!(stderr.contains("did you mean \"client\"?") && stderr.contains("groups[0].kind"), "{stderr}");
    assert!(stderr.contains("links[0].loss: expected a number from 0 to 1, found 5"), "{stderr}");
    for (input, expected) in [("", "empty"), ("name = ", "line 1"), ("{", "EOF"), ("\u{0}", "unknown format")] {
        let output = run_with_stdin(&["check", "-"], input);
        let stderr = output.stderr;
        assert_eq!(output.code, 2, "{input:?}");
        assert!(stderr.starts_with("faultline: -: ") && stderr.contains(expected), "{input:?} gave {stderr}");
    }
}

#[test]
fn check_prints_the_kind_and_location_of_each_problem_as_json() {
    let check = |input: &str| run_with_stdin(&["check", "-", "--json"], input);
    assert_eq!(json(&check(TWO_CLIENTS)), serde_json::json!({ "file": "-", "errors": [], "warnings": [] }));
    for (input, code, list, kind, at) in [
        (&*TWO_CLIENTS.replace("loss = 0.5", "loss = 5"), 2, "errors", "out-of-range", "links[0].loss"),
        ("", 2, "errors", "empty", ""),
        ("name = ", 2, "errors", "syntax", "line 1"),
        ("graph LR\na --> b\nend", 2, "errors", "syntax", "line 3"),
        ("graph LR\nusers --> api\napi --> users", 0, "warnings", "skipped", "line 3"),
    ] {
        let output = check(input);
        assert_eq!(output.code, code, "{input}");
        let problem = &output.json()[list][0];
        assert_eq!(keys(problem), ["at", "kind", "message"]);
        assert_eq!([&problem["kind"], &problem["at"]], [kind, at], "{input}");
    }
}
