//! Verdicts and errors for the files in `tests/fixtures/inputs`, each of which stands for a kind of input.
#![expect(clippy::disallowed_methods, reason = "the tests read and write files")]

use std::fs;

use crate::shared::binary::{CommandResult, INPUTS, run_in};

fn faultline(arguments: &[&str]) -> CommandResult {
    run_in(INPUTS, arguments)
}

fn read_input(name: &str) -> String {
    fs::read_to_string(format!("{INPUTS}/{name}")).expect(name)
}

/// Runs a command on a file with this content, which is appended to the arguments.
fn run_on_content(arguments: &[&str], content: impl AsRef<[u8]>) -> CommandResult {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("input"), content).unwrap();
    run_in(&folder, &[arguments, &["input"]].concat())
}

#[test]
fn a_check_of_an_unreported_metric_is_not_checked() {
    let expected = ["no component here reports the metric \"failed\"", "did you mean \"timed out\""];
    faultline(&["check", "false-green.toml"]).expect(2, &expected);
    let run = faultline(&["run", "false-green.toml", "--json"]).expect(3, &expected).json();
    assert_eq!(run["checks"][0]["verdict"], "not checked");
    assert_eq!(run["problems"][0]["kind"], "never-reported");
    let corrected = read_input("false-green.toml").replace("\"failed\"", "\"timed out\"");
    assert_eq!(run_on_content(&["run", "--json"], corrected).expect(1, &[]).json()["checks"][0]["verdict"], "violated");
}

#[test]
fn a_skipped_action_is_reported_with_the_nearest_node() {
    let link = read_input("act-passed-over.txt");
    let expected = ["\"kill Sender-1\" at 10.000 s was skipped", "did you mean \"sender-1\""];
    faultline(&["run", &link]).expect(3, &expected);
    faultline(&["report", &link]).expect(3, &expected);
    let skipped_actions = &faultline(&["run", &link, "--json"]).json()["skipped"];
    assert!(
        skipped_actions[0]["reason"].as_str().is_some_and(|reason| reason.contains(expected[1])),
        "{skipped_actions}"
    );
}

#[test]
fn report_runs_to_the_end() {
    faultline(&["report", "report-at-zero.edn"]).expect(1, &["**violated**"]);
}

#[test]
fn too_many_links_per_node_are_refused_before_the_run() {
    for command in ["check", "run"] {
        faultline(&[command, "links-a-node.toml"]).expect(2, &["10003 links; 10000 is the limit"]);
    }
}

#[test]
fn the_initial_value_is_stated_and_can_be_set() {
    for command in ["run", "check-history"] {
        faultline(&[command, "starts-at-zero.txt"]).expect(1, &["initial value is assumed to be null"]);
        faultline(&[command, "starts-at-zero.txt", "--initial", "0"]).expect(0, &["initial value is 0"]);
        faultline(&[command, "starts-at-zero.txt", "--initial", "1"]).expect(1, &["only 1 was possible"]);
    }
}

#[test]
fn run_and_check_history_agree_on_every_history() {
    for (file, code, expected) in [
        ("check-history-refuses.edn", 0, "linearizable"),
        ("comment-first.edn", 0, "linearizable"),
        ("epoch-time.edn", 0, "linearizable"),
        ("free-text-error.txt", 0, "linearizable"),
        ("jepsen-log.log", 0, "linearizable"),
        ("json-array.json", 0, "linearizable"),
        ("history-array.json", 1, "only 1 was possible"),
        ("only-null-left.edn", 1, "only 11 was possible"),
        ("silent-no-verdict.edn", 1, "read \"green\" on key \"hat\""),
        ("text-as-number.edn", 1, "read \"8\" (lines 3 to 4) is not linearizable: only 8 was possible"),
        ("recording-text-lost.jsonl", 1, "only \"alice\" was possible"),
        ("called-twice.edn", 2, "line 2: process 0 invokes again"),
        ("history-bad-op.jsonl", 2, "line 2: process 1 invokes without \"op\""),
        ("history-empty.jsonl", 2, "empty"),
    ] {
        faultline(&["run", file]).expect(code, &[expected]);
        faultline(&["check-history", file]).expect(code, &[expected]);
    }
    faultline(&["check-history", "--model", "register", "history-empty.jsonl"]).expect(2, &["nothing to check"]);
}

#[test]
fn a_history_of_an_unknown_model_is_not_checked() {
    let history =
        "{:process 0 :type :invoke :f :txn :value [[:r 1 nil]]}\n{:process 0 :type :ok :f :txn :value [[:r 1 2]]}";
    assert_eq!(run_on_content(&["run", "--json"], history).json()["checks"][0]["verdict"], "not checked");
    assert_ne!(run_on_content(&["check-history"], history).code, 0);
}

#[test]
fn a_violation_beyond_the_drawn_part_is_found() {
    let event = |kind: &str, op: &str, value: u32| format!("{{:process 0 :type :{kind} :f :{op} :value {value}}}\n");
    let writes: String = (0..20_000).flat_map(|n| [event("invoke", "write", n), event("ok", "write", n)]).collect();
    let stale_read = event("invoke", "read", 0) + &event("ok", "read", 7);
    run_on_content(&["run"], &writes).expect(0, &["holds", "are drawn"]);
    run_on_content(&["run"], writes + &stale_read).expect(1, &["lines 40001 to 40002", "only 19999 was possible"]);
}

#[test]
fn hunt_needs_something_to_check() {
    faultline(&["hunt", "hunt-no-checks.toml"]).expect(2, &["nothing to check"]);
    faultline(&["hunt", "false-green.toml"]).expect(2, &["nothing to check"]);
}

#[test]
fn shed_requests_are_reported_as_shed() {
    let run = faultline(&["run", "shed-as-crash.toml", "--json"]).json();
    let messages = &run["messages"];
    assert_eq!((&messages["lost_after_arrival_by"]["shed"], &messages["died_after_arrival"]), (&316.into(), &0.into()));
    faultline(&["run", "shed-as-crash.toml"])
        .expect(0, &["316 lost after arrival: shed", "316 messages lost in total"]);
}

#[test]
fn each_metric_has_its_own_unit() {
    let run = faultline(&["run", "internet", "--until", "20s"]);
    let row = |name: &str| run.stdout.lines().find(|line| line.trim_start().starts_with(name)).expect(name).to_owned();
    assert!(row("congestion window").ends_with(" segments") && row("download").ends_with(" s"), "{}", run.stdout);
    assert!(!run.stdout.contains("µs"), "{}", run.stdout);
}

#[test]
fn shiviz_logs_keep_all_events_and_messages() {
    for (file, summary) in [
        ("lines-swapped.log", "4 events of 2 processes, and 1 message"),
        ("shiviz-cr.log", "5 events of 2 processes, and 2 messages"),
        ("shiviz-json-event.log", "5 events of 2 processes, and 2 messages"),
        ("clock-mid-line.log", "2 events of 2 processes, and 1 message"),
    ] {
        assert_eq!(faultline(&["run", file]).expect(0, &[summary, "not checked"]).stderr, "");
    }
}

#[test]
fn shiviz_events_keep_their_own_text_and_names() {
    let events = ["lamp: switched on", "lamp: tells the meter", "meter: counts it"];
    faultline(&["trace", "heading-shifts-words.log"]).expect(0, &events);
    run_on_content(&["trace"], "服务器 {\"服务器\":1}\n启动\nserveré {\"serveré\":1}\ndémarre\n")
        .expect(0, &["服务器: 启动", "serveré: démarre"]);
}

#[test]
fn a_shiviz_parser_expression_is_used() {
    let log =
        "(?<event>\\w+) at (?<host>\\w+) -> (?<clock>{.*})\n\nsend at a -> {\"a\":1}\ngot at b -> {\"a\":1,\"b\":1}\n";
    run_on_content(&["trace"], log).expect(0, &["a: send", "b: got"]);
}

#[test]
fn dropped_arrows_are_reported_with_their_line() {
    faultline(&["run", "sender-missing.log"]).expect(0, &["warning: line 5: no message is drawn"]);
    faultline(&["run", "clocks-contradict.log"]).expect(0, &["warning: line 1: no message is drawn"]);
}

#[test]
fn a_diagram_shows_the_whole_recording() {
    let svg =
        |file: &str, code: i32, texts: &[&str]| faultline(&["svg", file, "--view", "space-time"]).expect(code, texts);
    svg("empty-picture.edn", 0, &[">write 5<", ">ok 5<"]);
    svg("report-at-zero.edn", 0, &[">violation<"]);
    svg("long-names.log", 0, &["…picker<", "…packer<"]);
}

#[test]
fn encodings_and_line_endings_do_not_change_the_result() {
    for file in ["out-file.toml", "only-null-left.edn", "history-array.json", "jepsen-log.log", "lines-swapped.log"] {
        let clean = read_input(file);
        let expected = run_on_content(&["run"], &clean).stdout;
        let utf16 = |bytes: fn(u16) -> [u8; 2]| format!("\u{feff}{clean}").encode_utf16().flat_map(bytes).collect();
        let variants = [
            clean.replace('\n', "\r\n"),
            clean.replace('\n', "\r"),
            format!("\u{feff}{clean}"),
            clean.clone() + "\n\n",
        ];
        for content in
            variants.map(String::into_bytes).into_iter().chain([utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)])
        {
            assert_eq!(run_on_content(&["run"], content).stdout, expected, "{file}");
        }
    }
    let fenced = format!("```toml\n{}```\n", read_input("out-file.toml"));
    assert_eq!(run_on_content(&["run"], fenced).stdout, faultline(&["run", "out-file.toml"]).stdout);
    assert_eq!(faultline(&["run", "utf16.toml"]).stdout, faultline(&["run", "out-file.toml"]).stdout);
}

#[test]
fn durations_are_accepted_as_people_write_them() {
    faultline(&["run", "durations.toml"]).expect(0, &["60s in"]);
    for (written, micros) in [("1m30s", 90_000_000), ("5sec", 5_000_000), ("500MS", 500_000), (".5s", 500_000)] {
        assert_eq!(faultline::sim::Micros::parse(written), Ok(faultline::sim::Micros(micros)));
    }
}

#[test]
fn errors_are_in_the_terms_of_the_format() {
    faultline(&["run", "wrong-cause.json"]).expect(2, &["JSON does not allow comments (line 1"]);
    run_on_content(&["run"], "time,op\n1,read\n").expect(2, &["unknown format"]);
    run_on_content(&["run"], b"\x1f\x8b\x08\x00").expect(2, &["not a text file"]);
}

#[test]
fn links_survive_messengers_and_markdown() {
    let clean = "1~chat.kill~sender-1~5s.at~9s.end";
    let expected = faultline(&["run", clean]).stdout;
    for link in [
        read_input("link-mangled.txt"),
        clean.replace("sender-1", "sen\nder-1"),
        clean.replace('~', "\\~"),
        clean.replace('~', "%7E"),
        format!("https://example.org/#{clean}:~:text=Chat"),
        format!("https://example.org/#{clean}#:~:text=Chat"),
    ] {
        assert_eq!(faultline(&["run", &link]).stdout, expected, "{link}");
    }
}

#[test]
fn scenarios_are_found_by_keyword_and_in_any_case() {
    for (typed, name) in [("kafka", "log"), ("2pc", "two-phase-commit"), ("Raft", "raft")] {
        assert_eq!(faultline(&["run", typed, "--to", "1s", "--json"]).json()["name"], name);
    }
    faultline(&["run", "rafft"]).expect(2, &["did you mean \"raft\""]);
}

/// Returns the digest and the verdicts of a run of a file with this content.
fn run_result(content: &str) -> (serde_json::Value, serde_json::Value) {
    let run = run_on_content(&["run", "--json"], content).json();
    (run["digest"].clone(), run["checks"].clone())
}

/// Rewrites every number and flag in a JSON value.
fn map_scalars(json: &mut serde_json::Value, rewrite: fn(&serde_json::Value) -> serde_json::Value) {
    match json {
        serde_json::Value::Array(items) => items.iter_mut().for_each(|item| map_scalars(item, rewrite)),
        serde_json::Value::Object(fields) => fields.values_mut().for_each(|value| map_scalars(value, rewrite)),
        serde_json::Value::Number(_) | serde_json::Value::Bool(_) => *json = rewrite(json),
        _ => {}
    }
}

#[test]
fn numbers_may_have_a_decimal_point_or_quotes() {
    let with_point = read_input("whole-with-point.toml");
    for spelling in ["3.0", "3e0", "\"3\"", "\" 3.0 \""] {
        assert_eq!(
            run_result(&with_point.replace("3.0 }", &format!("{spelling} }}"))),
            run_result(&with_point.replace("3.0 }", "3 }"))
        );
    }
    let clean = faultline(&["convert", "numbers.toml", "--to", "json"]);
    let rewrites: [fn(&serde_json::Value) -> serde_json::Value; 2] =
        [|scalar| scalar.as_f64().map_or(scalar.clone(), Into::into), |scalar| scalar.to_string().into()];
    for rewrite in rewrites {
        let mut json = clean.json();
        map_scalars(&mut json, rewrite);
        assert_eq!(run_result(&json.to_string()), run_result(&clean.stdout), "{json}");
        assert_eq!(run_on_content(&["convert", "--to", "json"], json.to_string()).json(), clean.json());
    }
}

#[test]
fn a_number_in_another_form_is_still_validated() {
    for (clean, invalid, message) in [
        ("count = 3", "count = 3.5", "found 3.5"),
        ("count = 3", "count = \"three\"", "found \"three\""),
        ("count = 3", "count = -3.0", "found -3.0"),
        ("seed = 7", "seed = 9007199254740993.0", "expected a whole number"),
        ("value = 0.5", "value = \"0.95\"", "at most 0.9, found 0.95"),
    ] {
        run_on_content(&["check"], read_input("numbers.toml").replace(clean, invalid)).expect(2, &[message]);
    }
}

#[test]
fn a_value_in_a_history_may_span_lines() {
    let history = read_input("value-on-two-lines.txt");
    assert_eq!(run_on_content(&["check-history"], &history).expect(0, &["2 operations are linearizable"]).stderr, "");
    run_on_content(&["check-history"], history.replace("\n :b 2", "\n\t:b\n3")).expect(0, &["linearizable"]);
    let stale_read = history.clone() + "1\t:invoke\t:read\tnil\n1\t:ok\t:read\t{:a 1,\n :b 3}\n";
    run_on_content(&["check-history"], stale_read).expect(1, &["lines 6 to 7"]);
    let strings =
        "0\t:invoke\t:write\t\"a\tb\nc\"\n0\t:ok\t:write\tnil\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t\"a\\tb\\nc\"\n";
    run_on_content(&["check-history"], strings).expect(0, &["linearizable"]);
    run_on_content(&["check-history"], history.replace(" :b 2}\n1", "1")).expect(2, &["line 2", "cut short"]);
}

#[test]
fn letter_case_and_colors_do_not_change_a_history() {
    let table = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t2\n";
    let histories =
        [table.to_owned(), table.replace(':', ""), read_input("only-null-left.edn"), read_input("history-array.json")];
    for clean in histories {
        let capitalize = |words: &[&str], convert: fn(&str) -> String| {
            words.iter().fold(clean.clone(), |text, word| text.replace(word, &convert(word)))
        };
        let words = ["read", "write", "invoke", "ok", "process", "type", "value"];
        for variant in [
            capitalize(&words, |word| word[..1].to_uppercase() + &word[1..]),
            capitalize(&words, str::to_uppercase),
            clean.lines().map(|line| format!("\u{1b}[1;32m{line}\u{1b}[0m\n")).collect(),
        ] {
            assert_eq!(run_result(&variant), run_result(&clean), "{variant}");
        }
        assert_eq!(run_result(&clean).1[0]["verdict"], "violated");
    }
    run_on_content(&["check-history"], format!("12 INFO starting\n{table}")).expect(1, &["only 1 was possible"]);
}

#[test]
fn the_result_of_a_cas_may_be_in_quotes() {
    let history = r#"{"process": 0, "type": "invoke", "op": "cas", "value": [1, 2]}
{"process": 0, "type": "ok", "op": "cas", "value": [1, 2], "result": "false"}"#;
    run_on_content(&["check-history"], history).expect(0, &["linearizable"]);
}

#[test]
fn trailing_spaces_and_number_forms_do_not_change_a_shiviz_log() {
    let events = "a {\"a\":1}\nsends x\nb {\"a\":1, \"b\":1}\ngets x\n";
    for clean in [format!("(?<host>\\S*) (?<clock>{{.*}})\\n(?<event>.*)\n\n{events}"), events.to_owned()] {
        let expected = run_on_content(&["trace"], &clean).expect(0, &["a: sends x", "b: gets x"]).text();
        for (from, to) in [("\n", " \n"), ("\n", "\t\n"), (":1", ":1.0"), (":1", ":\"1\"")] {
            assert_eq!(run_on_content(&["trace"], clean.replace(from, to)).text(), expected, "{to:?}");
        }
    }
    let needs_spaces = "(?<host>\\S*) (?<clock>{.*}) (?<event>.*)\n\na {\"a\":1} \nb {\"a\":1, \"b\":1} gets x\n";
    run_on_content(&["run"], needs_spaces).expect(0, &["2 events of 2 processes, and 1 message"]);
}
