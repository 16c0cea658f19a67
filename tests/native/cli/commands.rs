//! End-to-end tests of the command line: output, error messages and exit status.
#![expect(clippy::disallowed_methods, reason = "the tests write input files")]

use std::process::{Command, Output, Stdio};

use serde_json::Value as Json;

use crate::shared::binary;

/// A document that is not built in.
const TWO_CLIENTS: &str = r#"
name = "pair"
title = "Two who chat"
seed = 7
length = "3s"
checks = ["messages"]

[[groups]]
name = "clients"
prefix = "client"
kind = "client"
count = 2

[[groups]]
name = "balancer"
kind = "balancer"

[[links]]
between = ["clients", "balancer"]
loss = 0.5

[[dials]]
name = "rate"
title = "How often they write"
group = "clients"
field = "rate"
"#;

fn faultline(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_faultline")).args(arguments).output().expect("the binary runs")
}

fn run_with_stdin(arguments: &[&str], input: &str) -> Output {
    let (output, write_result) = binary::run_with_stdin(arguments, input);
    write_result.expect("the command reads all of its input");
    output
}

/// Returns stdout of a command that must succeed.
fn stdout(output: &Output) -> &str {
    let stderr = std::str::from_utf8(&output.stderr).expect("UTF-8");
    assert_eq!((output.status.code(), stderr), (Some(0), ""), "{}", String::from_utf8_lossy(&output.stdout));
    std::str::from_utf8(&output.stdout).expect("UTF-8")
}

/// Returns the error message of a command that must fail.
fn expect_error(arguments: &[&str]) -> String {
    let output = faultline(arguments);
    assert_eq!(output.status.code(), Some(2), "{arguments:?}");
    String::from_utf8(output.stderr).expect("UTF-8")
}

fn json(output: &Output) -> Json {
    serde_json::from_str(stdout(output)).expect("JSON")
}

fn keys(value: &Json) -> Vec<&str> {
    value.as_object().expect("an object").keys().map(String::as_str).collect()
}

#[test]
fn list_shows_scenarios_with_parameters_checks_and_kinds() {
    let text = faultline(&["list"]);
    assert!(stdout(&text).contains("chat  Chat service, revision "), "{}", stdout(&text));
    let list = json(&faultline(&["list", "--json"]));
    let chat = list.as_array().unwrap().iter().find(|scenario| scenario["name"] == "chat").unwrap();
    let expected_keys = ["checks", "dials", "kinds", "length", "name", "revision", "seed", "summary", "title"];
    assert_eq!(keys(chat), expected_keys);
    let parameter = &chat["dials"][0];
    assert_eq!(keys(parameter), ["field", "group", "help", "max", "min", "name", "title", "unit", "value", "words"]);
    assert!(chat["kinds"].as_array().unwrap().iter().any(|kind| kind == "raft-node"));
    assert_eq!(chat["checks"], serde_json::json!(["chat", "raft"]));
}

#[test]
fn run_prints_digest_messages_metrics_and_checks() {
    let text = faultline(&["run", "chat", "--until", "5s"]);
    let text = stdout(&text);
    for expected in
        ["digest ", " sent = ", " arrived + ", " lost in transit + ", " in flight", "delivery", "chat holds: "]
    {
        assert!(text.contains(expected), "{expected} is missing in\n{text}");
    }
    let run = json(&faultline(&["run", "chat", "--until", "5s", "--json"]));
    let expected_keys = [
        "acts", "checks", "digest", "events", "halted", "measures", "messages", "name", "records", "revision", "seed",
        "settings", "skipped", "steps", "title", "until", "warnings",
    ];
    assert_eq!(keys(&run), expected_keys);
    assert_eq!(run["digest"].as_str().unwrap().len(), 16);
    assert!(text.contains(run["digest"].as_str().unwrap()));
    assert_eq!(run["until"], "5s");
    let metric = run["measures"].as_array().unwrap().iter().find(|metric| metric["name"] == "delivery").unwrap();
    assert_eq!(keys(metric), ["count", "max", "mean", "name", "p50", "p90", "p99", "rate", "unit"]);
    assert!(metric["p50"].as_f64() <= metric["p99"].as_f64() && metric["p99"].as_f64() <= metric["max"].as_f64());
    assert_eq!(
        keys(&run["checks"][0]),
        ["doubt", "first", "holds", "name", "promise", "reason", "verdict", "violations"]
    );
}

#[test]
fn every_message_is_accounted_for() {
    for (seed, until) in [("1", "1s"), ("2", "7s"), ("0xdeadbeef", "20s")] {
        let run = json(&faultline(&["run", "chat", "--seed", seed, "--until", until, "--json"]));
        let messages = &run["messages"];
        let expected_keys = [
            "arrived",
            "balance",
            "died_after_arrival",
            "doubled",
            "in_flight",
            "lost",
            "lost_after_arrival",
            "lost_after_arrival_by",
            "lost_by",
            "never_left",
            "sent",
        ];
        assert_eq!(keys(messages), expected_keys);
        let count = |name: &str| messages[name].as_u64().unwrap();
        assert_eq!(
            count("sent") + count("doubled"),
            count("arrived") + count("lost") + count("in_flight"),
            "{messages}"
        );
        let by_reason: u64 = messages["lost_by"].as_object().unwrap().values().map(|n| n.as_u64().unwrap()).sum();
        assert_eq!(count("lost"), by_reason);
        assert_eq!(messages["balance"], true);
    }
    let lossy = json(&run_with_stdin(&["run", "-", "--json"], TWO_CLIENTS));
    assert!(lossy["messages"]["lost_by"]["network loss"].as_u64().unwrap() > 0, "{lossy}");
    let duplicating =
        json(&run_with_stdin(&["run", "-", "--json"], &TWO_CLIENTS.replace("loss =", "duplicate = 0.3\nloss =")));
    let messages = &duplicating["messages"];
    assert!(messages["doubled"].as_u64().unwrap() > 0 && messages["balance"] == true, "{duplicating}");
}

#[test]
fn fault_plan_can_be_added_to_any_run() {
    let plan = ["--plan", "faults = [\"kill\"], every = \"1s\", repair = \"1s\", targets = [\"senders\"]"];
    let run = |extra: &[&str]| {
        let text = faultline(&[&["trace", "chat", "--until", "9s", "--kind", "crashed"], &plan[..], extra].concat());
        String::from_utf8(text.stdout).unwrap()
    };
    let crashes = |text: &str| text.lines().filter(|line| line.contains(" crashed")).count();
    let (first, second) = (run(&["--seed", "1"]), run(&["--seed", "2"]));
    assert!(crashes(&first) > 0 && crashes(&second) > 0 && first != second, "{first}{second}");
    assert_eq!(first, run(&["--seed", "1"]));
    let invalid_run = faultline(&["run", "chat", "--plan", "faults = [\"kil\"], every = \"1s\", repair = \"1s\""]);
    let text = String::from_utf8(invalid_run.stderr).unwrap();
    assert!(
        text.contains("--fault-plan: plan.faults[0]: there is no keyword \"kil\", did you mean \"kill\"?"),
        "{text}"
    );
    assert_eq!(invalid_run.status.code(), Some(2));
}

#[test]
fn seed_and_overrides_change_the_run_and_are_reported() {
    let digest = |arguments: &[&str]| {
        let run = json(&faultline(&[&["run", "chat", "--until", "3s", "--json"], arguments].concat()));
        run["digest"].as_str().unwrap().to_owned()
    };
    let baseline = digest(&[]);
    assert_eq!(digest(&[]), baseline);
    assert_ne!(digest(&["--seed", "5"]), baseline);
    assert_eq!(digest(&["--seed", "0x10"]), digest(&["--seed", "16"]));
    assert_ne!(digest(&["--set", "rate=4"]), baseline);
    let run =
        json(&faultline(&["run", "chat", "--until", "1s", "--set", "rate=4", "--set", "replace=false", "--json"]));
    assert_eq!(run["settings"], serde_json::json!({ "rate": 4.0, "replace": false }));
}

#[test]
fn documents_come_from_files_and_from_standard_input() {
    let folder = std::env::temp_dir().join(format!("faultline-cli-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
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
    assert!(stdout(&faultline(&["check", path])).contains("no errors"));
    assert!(expect_error(&["run", &format!("{path}x")]).contains("there is no file"));
    std::fs::remove_dir_all(&folder).unwrap();
}

#[test]
fn documents_round_trip_between_toml_and_json() {
    let text = |output: Output| stdout(&output).to_owned();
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
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2));
    let lines: Vec<&str> = stderr.lines().collect();
    assert!(lines.len() >= 2, "{stderr}");
    assert!(stderr.contains("did you mean \"client\"?") && stderr.contains("groups[0].kind"), "{stderr}");
    assert!(stderr.contains("links[0].loss: expected a number from 0 to 1, found 5"), "{stderr}");
    for (input, expected) in [("", "empty"), ("name = ", "line 1"), ("{", "EOF"), ("\u{0}", "unknown format")] {
        let output = run_with_stdin(&["check", "-"], input);
        let stderr = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{input:?}");
        assert!(stderr.starts_with("faultline: -: ") && stderr.contains(expected), "{input:?} gave {stderr}");
    }
}

#[test]
fn unknown_names_get_a_suggestion() {
    assert!(expect_error(&["run", "cht"]).contains("there is no built-in scenario \"cht\", did you mean \"chat\"?"));
    assert!(expect_error(&["trace", "chta"]).contains("did you mean \"chat\"?"));
    assert!(
        expect_error(&["run", "chat", "--set", "rte=3"])
            .contains("there is no parameter \"rte\", did you mean \"rate\"?")
    );
    let text = expect_error(&["trace", "chat", "--until", "1s", "--node", "sendr-1"]);
    assert!(text.contains("there is no node or group \"sendr-1\", did you mean \"sender-1\"?"), "{text}");
    assert!(expect_error(&["trace", "chat", "--kind", "snt"]).contains("did you mean \"sent\"?"));
    assert!(expect_error(&["trce", "chat"]).contains("'trace'"));
}

#[test]
fn invalid_values_report_what_was_expected() {
    for (arguments, expected) in [
        (&["run", "chat", "--seed", "-1"][..], "whole number"),
        (&["run", "chat", "--seed", "12g"], "whole number"),
        (&["run", "chat", "--until", "5"], "a duration such as \"40ms\""),
        (&["run", "chat", "--until", "9999h"], "exceeds the maximum time"),
        (&["run", "chat", "--set", "rate"], "expected PARAMETER=VALUE"),
        (&["run", "chat", "--set", "rate=900"], "expected a number from 0 to 8, found 900"),
        (&["run", "chat", "--set", "rate=fast"], "expected a number"),
        (&["run", ""], "found nothing"),
        (&["run", "."], "is a folder"),
        (&["check", "."], "is a folder"),
        (&["check", "nowhere.toml"], "does not exist"),
        (&["svg", "chat", "--size", "3x4"], "expected width and height from 100 to 8000"),
        (&["film", "chat", "--fps", "99", "--out", "x.gif"], "99 is not in 1..=50"),
        (&["svg", "chat", "--theme", "pink"], "[possible values: light, dark]"),
        (&["trace", "chat", "--all", "--kind", "sent"], "cannot be used with"),
    ] {
        let text = expect_error(arguments);
        assert!(text.contains(expected), "{arguments:?} gave {text}");
    }
}

#[test]
fn trace_shows_causes_and_hides_routine_unless_asked() {
    let output = faultline(&["trace", "chat", "--until", "2s"]);
    let text = stdout(&output);
    assert!(text.lines().any(|line| line.contains(" ← #") && line.ends_with(" ms")), "{text}");
    assert!(!text.contains(" timer: ") || text.contains("← timer: "), "{text}");
    let all = faultline(&["trace", "chat", "--until", "2s", "--all"]);
    assert!(stdout(&all).lines().count() > text.lines().count());
    let sent = faultline(&["trace", "chat", "--until", "2s", "--kind", "sent", "--node", "sender-1"]);
    let lines: Vec<&str> = stdout(&sent).lines().filter(|line| line.contains('#') && line.contains(" → ")).collect();
    assert!(!lines.is_empty() && lines.iter().all(|line| line.contains("sender-1")), "{lines:?}");
    let late = faultline(&["trace", "chat", "--from", "1500ms", "--until", "2s", "--node", "clients"]);
    for line in stdout(&late).lines().filter(|line| line.contains("  #")) {
        assert!(line.trim_start() >= "1.5" && line.contains("client-"), "{line}");
    }
}

#[test]
fn svg_has_the_requested_size() {
    let output = faultline(&["svg", "chat", "--at", "2s", "--theme", "dark", "--size", "640x480"]);
    let picture = stdout(&output);
    assert!(picture.starts_with("<svg ") && picture.trim_end().ends_with("</svg>"));
    assert!(picture.contains("width=\"640\" height=\"480\"") && picture.contains("sender-1"));
    let light = faultline(&["svg", "chat", "--at", "2s", "--size", "640x480"]);
    assert_ne!(stdout(&light), picture);
}

#[test]
fn closed_stdout_is_not_an_error() {
    for arguments in [&["trace", "chat", "--all"][..], &["list", "--json"]] {
        let mut child = Command::new(env!("CARGO_BIN_EXE_faultline"))
            .args(arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        drop(child.stdout.take());
        let output = child.wait_with_output().unwrap();
        assert_eq!((output.status.code(), &*output.stderr), (Some(0), &b""[..]), "{arguments:?}");
    }
}

#[test]
fn violated_property_exits_1() {
    let chat = include_str!("../../../static/scenarios/chat.toml");
    let document = format!("{chat}\n[[cues]]\nat = \"5s\"\nthen = [{{ kill = {{ node = \"senders\" }} }}]\n");
    let run = |setting: &str| {
        run_with_stdin(&["run", "-", "--set", setting, "--set", "rate=8", "--until", "8s", "--json"], &document)
    };
    let result = run("acknowledge=before-store");
    assert_eq!(result.status.code(), Some(1));
    let result: Json = serde_json::from_slice(&result.stdout).unwrap();
    let check = &result["checks"][0];
    assert_eq!((&check["holds"], check["violations"].as_u64() > Some(0)), (&false.into(), true));
    assert_eq!(keys(&check["first"]), ["at", "evidence", "node", "record", "told"]);
    assert!(check["first"]["told"].as_str().unwrap().contains("is lost"), "{check}");
    // The same crashes, but a write is acknowledged only once it is on two disks.
    assert_eq!(run("acknowledge=after-store").status.code(), Some(0));
    let output = run_with_stdin(
        &["trace", "-", "--set", "acknowledge=before-store", "--set", "rate=8", "--until", "8s"],
        &document,
    );
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("   5.000000  ── kill senders\n") && text.contains("  ✗ chat: "), "{text}");
    assert_eq!(output.status.code(), Some(1));
}

#[test]
fn link_round_trips_the_run_and_time() {
    let start = stdout(&faultline(&["link", "chat"])).trim().to_owned();
    assert_eq!(start, "1.chat");
    let link = stdout(&faultline(&["link", "chat", "--seed", "9", "--set", "rate=2", "--at", "4s"])).trim().to_owned();
    assert!(!link.contains(".play"), "a link opens paused by default: {link}");
    let decoded = json(&faultline(&["link", &link]));
    assert_eq!(decoded["playing"], false);
    let expected_keys = [
        "acts",
        "bookmarks",
        "camera",
        "charts",
        "courses",
        "cursor",
        "digest",
        "document",
        "from",
        "layout",
        "moved",
        "name",
        "notes",
        "pinned",
        "playing",
        "range",
        "revision",
        "seed",
        "selection",
        "settings",
        "speed",
        "step",
        "views",
    ];
    assert_eq!(keys(&decoded), expected_keys);
    assert_eq!(
        (&decoded["name"], &decoded["seed"], &decoded["cursor"]["at"]),
        (&"chat".into(), &"9".into(), &"4s".into())
    );
    // The link reproduces the run, whether it is given as a fragment or as a URL.
    let run = json(&faultline(&["run", "chat", "--seed", "9", "--set", "rate=2", "--until", "4s", "--json"]));
    assert_eq!(decoded["digest"], run["digest"]);
    for address in [link.clone(), format!("#{link}"), format!("https://example.org/page#{link}")] {
        let linked = json(&faultline(&["run", &address, "--json"]));
        assert_eq!((&linked["digest"], &linked["until"]), (&run["digest"], &"4s".into()), "{address}");
    }
    let later = stdout(&faultline(&["link", &link, "--at", "6s"])).trim().to_owned();
    assert_eq!(json(&faultline(&["link", &later]))["cursor"]["at"], "6s");
    assert!(expect_error(&["run", &link[..link.len() - 3]]).starts_with("faultline: "));
    assert!(expect_error(&["link", "1.cht"]).contains("chat"));
}

#[test]
fn link_embeds_a_document_and_decodes_to_toml() {
    let output = run_with_stdin(&["link", "-", "--at", "2s"], TWO_CLIENTS);
    let link = stdout(&output).trim();
    let decoded = json(&faultline(&["link", link]));
    assert_eq!(decoded["document"]["title"], "Two who chat");
    let document = faultline(&["link", link, "--document"]);
    let reencoded = run_with_stdin(&["link", "-", "--at", "2s"], stdout(&document));
    assert_eq!(stdout(&reencoded).trim(), link);
}

#[test]
fn untrusted_terminal_escapes_are_sanitized() {
    let output = run_with_stdin(&["run", "\u{1b}[31mred\u{202e}"], "");
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(
        output.status.code() == Some(2) && !text.trim_end().chars().any(faultline::scenario::is_invisible),
        "{text:?}"
    );
    let trigger = "[[cues]]\nat = \"1s\"\nsay = \"one\\n   2.000000  #9  two\"\n";
    let output = run_with_stdin(&["trace", "-", "--until", "2s"], &format!("{TWO_CLIENTS}{trigger}"));
    assert!(stdout(&output).contains("  ── “one    2.000000  #9  two”\n"), "{}", stdout(&output));
}

#[test]
fn failed_actions_are_reported() {
    let output = faultline(&["trace", "1~chat.kill~sendr-1~1s.at~2s.end"]);
    assert_eq!(output.status.code(), Some(3));
    let text = String::from_utf8_lossy(&output.stdout);
    let line = "── kill sendr-1: skipped, there is no node \"sendr-1\", did you mean \"sender-1\"?";
    assert!(text.contains(line), "{text}");
    assert!(
        expect_error(&["trace", "chat", "--from", "5s", "--until", "1s"])
            .contains("--from 5s is later than --until 1s")
    );
}

#[test]
fn document_too_large_for_a_link_is_reported() {
    let mut state = 7u64;
    let mut noise = |letters: usize| -> String {
        let mut letter = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            char::from(b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"[(state >> 58) as usize])
        };
        (0..letters).map(|_| letter()).collect()
    };
    let simplifications: String =
        (0..60).map(|_| format!("[[simplifications]]\nwhat = \"{}\"\n", noise(3_900))).collect();
    let output = run_with_stdin(&["link", "-"], &format!("{TWO_CLIENTS}{simplifications}"));
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(2) && text.contains("200000 is the limit"), "{text}");
}

#[test]
fn export_writes_third_party_formats() {
    for (format, prefix) in [
        ("chrome", "{\"displayTimeUnit\""),
        ("otlp", "{\"resourceSpans\""),
        ("shiviz", "(?<host>"),
        ("csv", "start_us,"),
        ("jsonl", "{\"id\":"),
    ] {
        let arguments = ["export", "chat", "--format", format, "--from", "500ms", "--to", "2s"];
        let (first, second) = (faultline(&arguments), faultline(&arguments));
        assert!(stdout(&first).starts_with(prefix), "{format}");
        assert_eq!(stdout(&first), stdout(&second), "exports are deterministic");
        let path = std::env::temp_dir().join(format!("faultline-export-{}-{format}", std::process::id()));
        let path = path.to_str().expect("a path in UTF-8");
        let to_file = faultline(&[&arguments[..], &["--out", path]].concat());
        assert_eq!(stdout(&to_file), "");
        assert_eq!(std::fs::read_to_string(path).expect("it was written"), stdout(&first));
        std::fs::remove_file(path).expect("it is there");
    }
    let text = expect_error(&["export", "chat", "--format", "csv", "--from", "3s", "--to", "1s"]);
    assert_eq!(text, "faultline: --from 3s is later than --to 1s\n");
    let text = expect_error(&["export", "chat", "--format", "jsonl", "--set", "rate=8", "--to", "10min"]);
    assert_eq!(text, "faultline: the interval has more than 200000 records; shorten it with --from and --to\n");
    assert!(
        expect_error(&["export", "chat", "--format", "pdf"])
            .contains("[possible values: chrome, otlp, shiviz, csv, jsonl, mermaid]")
    );
}

#[test]
fn exact_statistics_exclude_the_warmup() {
    let station = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/references/station.toml");
    let run = |from: &str| json(&faultline(&["run", station, "--until", "2000s", "--from", from, "--json"]));
    let (full, after_warmup) = (run("0s"), run("1000s"));
    let statistic = |run: &Json, name: &str| {
        let statistics = run["figures"].as_array().expect("figures").clone();
        statistics.into_iter().find(|statistic| statistic["name"] == name).expect("it was measured")
    };
    let count = |name: &str| full["population"][name].as_u64().expect("a count");
    for run in [&full, &after_warmup] {
        let count = |name: &str| run["population"][name].as_u64().expect("a count");
        let departures = count("answered") + count("refused") + count("abandoned");
        assert_eq!(count("there_before") + count("arrivals"), departures + count("in_system"));
        assert_eq!(statistic(run, "arrivals")["count"].as_u64(), Some(count("arrivals")));
    }
    assert_eq!(statistic(&full, "sojourn")["count"].as_u64(), Some(count("answered")));
    let half =
        statistic(&after_warmup, "sojourn")["count"].as_u64().expect("a count") as f64 / count("answered") as f64;
    assert!((0.4..0.6).contains(&half), "{half}");
    // About 1,600 exponential service times with a mean of 1 s; the tolerance is 5 standard deviations.
    let service = statistic(&full, "service")["mean"].as_f64().expect("a mean");
    assert!((service / 1e6 - 1.0).abs() < 0.125, "{service}");
    let text = faultline(&["run", station, "--until", "50s", "--from", "0s"]);
    assert!(stdout(&text).contains("on average"), "{}", stdout(&text));
    assert!(
        full.get("figures").is_some()
            && json(&faultline(&["run", station, "--until", "1s", "--json"])).get("figures").is_none()
    );
}

#[test]
fn settings_without_a_parameter_are_set_by_group() {
    let station = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/references/station.toml");
    let regular = ["--set", "customers.gap={ constant = \"2s\" }", "--set", "servers.service={ constant = \"1s\" }"];
    let run = |extra: &[&str]| {
        let base = ["run", station, "--until", "100s", "--from", "0s", "--json"];
        json(&faultline(&[&base[..], &regular, extra].concat()))
    };
    let mean = |run: &Json| {
        let statistics = run["figures"].as_array().expect("figures");
        statistics.iter().find(|statistic| statistic["name"] == "sojourn").expect("it was measured")["mean"].as_f64()
    };
    // A 1 s request every 2 s, and then two at once, so that one waits for the other.
    assert_eq!(mean(&run(&[])), Some(1e6));
    assert_eq!(mean(&run(&["--set", "customers.batch=2"])), Some(1.5e6));
    assert_eq!(mean(&run(&["--set", "customers.batch=2", "--set", "servers.cores=2"])), Some(1e6));
    let error = expect_error(&["run", station, "--set", "customers.gap={ constant = 2 }"]);
    assert!(error.contains("duration such as \"40ms\""), "{error}");
    let error = expect_error(&["run", station, "--set", "customer.rate=2"]);
    assert!(error.contains("there is no group \"customer\""), "{error}");
}

#[test]
fn run_is_verified_against_replay_and_another_build() {
    let text = faultline(&["verify", "chat", "--until", "6s"]);
    assert!(stdout(&text).contains("with and without 12 rewinds"), "{}", stdout(&text));

    let path = concat!(env!("CARGO_TARGET_TMPDIR"), "/verify.jsonl");
    let records = faultline(&["export", "chat", "--format", "jsonl", "--to", "1s"]);
    std::fs::write(path, stdout(&records)).expect("there is room for it");
    let against = ["verify", "chat", "--until", "1s", "--against", path];
    let same = faultline(&against);
    assert!(stdout(&same).starts_with(&format!("identical: {} lines", stdout(&records).lines().count())));

    std::fs::write(path, stdout(&records).replace(" → ", " to ")).expect("there is room for it");
    assert_eq!(stdout(&faultline(&against)), stdout(&same), "event text is not compared");

    // Another build in which one message took a little longer.
    let index = stdout(&records).lines().position(|line| line.contains("\"kind\":\"arrived\"")).unwrap();
    let mut lines: Vec<String> = stdout(&records).lines().map(str::to_owned).collect();
    lines[index] = lines[index].replacen("\"at_us\":", "\"at_us\":1", 1);
    assert_ne!(lines[index], stdout(&records).lines().nth(index).unwrap(), "{}", lines[index]);
    std::fs::write(path, lines.join("\n")).expect("there is room for it");
    let other = faultline(&against);
    let text = String::from_utf8_lossy(&other.stdout);
    assert_eq!(other.status.code(), Some(1));
    assert!(text.starts_with(&format!("line {} differs:", index + 1)), "{text}");
}

#[test]
fn unevaluated_check_is_not_reported_as_passing() {
    let store = |loses_disk: &str| {
        format!(
            "name = 'store'\ntitle = 'A store'
groups = [{{ name = 'c', kind = 'kv-client', config = {{ rate = 1000, keys = 50 }} }},
    {{ name = 's', kind = 'kv-store', service.constant = '10us', disk.constant = '10us' }}]
links = [{{ between = ['c', 's'], delay.constant = '100us' }}]
checks = [{{ linearizable = {{ name = 'store', model = 'kv', every = '20s' }} }}]
cues = [{{ at = '{loses_disk}', then = [{{ kill = {{ node = 's', disk = true }} }}, {{ restart.node = 's' }}] }}]"
        )
    };
    // Before the loss; after it, but before the first verdict; beyond the retained history.
    for (at, until, status, expected) in [
        ("5s", "4s", 0, "store holds"),
        ("5s", "15s", 1, "IS VIOLATED"),
        ("50s", "60s", 3, "IS INCONCLUSIVE: The property held until"),
    ] {
        assert_eq!(run_with_stdin(&["report", "-", "--at", until], &store(at)).status.code(), Some(status));
        let output = run_with_stdin(&["run", "-", "--until", until], &store(at));
        assert!(
            output.status.code() == Some(status) && String::from_utf8_lossy(&output.stdout).contains(expected),
            "{output:?}"
        );
    }
}

#[test]
fn long_run_table_starts_with_summary_rows() {
    let table = faultline(&["export", "chat", "--format", "csv", "--to", "21min"]);
    assert!(stdout(&table).lines().nth(1).is_some_and(|row| row.starts_with("0,10000000,")));
}
