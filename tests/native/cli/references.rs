//! Reproduces published results. Each `tests/references/NAME.expect.toml` lists the published values for a scenario in
//! the same folder, and `faultline validate` compares them with simulation. Adding a reference needs no Rust.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::rc::Rc;

use faultline::scenario::Run;
use faultline::sim::{Micros, RecordKind, Time};
use toml::{Table, Value};

use crate::shared::binary::{CommandResult, faultline};
use crate::shared::length::quick_or_long;
use crate::shared::sim::parse_document;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/references");

fn validate(arguments: &[&str]) -> CommandResult {
    faultline(&[&["validate"], arguments].concat())
}

/// Returns the path and content of each expectation file.
fn references() -> Vec<(String, Table)> {
    let entries = std::fs::read_dir(FOLDER).expect(FOLDER);
    let paths = entries.map(|entry| entry.expect("an entry").path());
    let mut paths: Vec<_> = paths.filter(|path| path.to_string_lossy().ends_with(".expect.toml")).collect();
    paths.sort();
    let read = |path: std::path::PathBuf| {
        let text = std::fs::read_to_string(&path).unwrap();
        (
            path.display().to_string(),
            toml::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display())),
        )
    };
    paths.into_iter().map(read).collect()
}

/// These take seconds each. Fewer runs would widen their confidence intervals, so they run only in `make test-long`.
const SLOW_REFERENCES: &[&str] = &[
    "choices",
    "disciplines",
    "erlang-b",
    "fan-out",
    "gm1",
    "gossip",
    "mg1",
    "mm1k",
    "mmc",
    "network",
    "redundancy",
    "stale",
    "storm",
    "tied",
    "voters",
];

#[test]
fn published_results_are_reproduced() {
    let skipped = quick_or_long(SLOW_REFERENCES, &[]);
    let references = references();
    let paths = references.iter().map(|(path, _)| path.as_str());
    let is_skipped = |path: &str| skipped.iter().any(|name| path.ends_with(&format!("/{name}.expect.toml")));
    let output = validate(&paths.filter(|path| !is_skipped(path)).collect::<Vec<_>>());
    println!("{}", output.stdout);
    assert_eq!(output.code, 0, "{}", output.text());
}

#[test]
fn every_reference_has_a_source_and_a_negative_case() {
    for (name, reference) in references() {
        assert!(reference["source"].as_str().is_some_and(|source| source.len() > 10), "{name} has no source");
        let cases = reference["case"].as_array().expect("cases");
        let is_faulty = |case: &Value| case.get("faulty").and_then(Value::as_bool) == Some(true);
        assert!(cases.iter().any(is_faulty), "{name} has no negative case");
    }
}

#[test]
fn validation_report_lists_every_case() {
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reports/validation.md")).expect("the page");
    assert!(!page.contains("DIFFERS"), "the report lists a mismatch");
    for (name, reference) in references() {
        assert!(page.contains(reference["title"].as_str().expect("a title")), "{name} is missing from the report");
        for case in reference["case"].as_array().expect("cases") {
            let case = case["name"].as_str().expect("a name");
            assert!(
                page.contains(case),
                "{name}: \"{case}\" is missing from the report; regenerate it with faultline validate --long --markdown"
            );
        }
    }
}

#[test]
fn validate_exits_1_on_mismatch_and_2_on_invalid_input() {
    let temp_dir = tempfile::tempdir().unwrap();
    let folder = temp_dir.path();
    std::fs::copy(format!("{FOLDER}/station.toml"), folder.join("station.toml")).unwrap();
    let validate_case = |case: &str| {
        let head = "title = \"A\"\nsource = \"B\"\ndocument = \"station\"\nruns = 3\n[[case]]\nname = \"C\"\n";
        std::fs::write(folder.join("a.expect.toml"), format!("{head}{case}\n")).unwrap();
        validate(&[&folder.display().to_string()])
    };
    let short = "set = { length = \"500s\" }";
    for (case, status, expected) in [
        ("expect = [{ what = \"D\", measure = \"arrivals\", stat = \"count\", at_least = 1.0 }]", 0, "agrees"),
        ("expect = [{ what = \"D\", measure = \"sojourn\", unit = \"s\", value = 500.0 }]", 1, "DIFFERS"),
        (
            "faulty = true\nexpect = [{ what = \"D\", measure = \"arrivals\", at_least = 1.0 }]",
            1,
            "AGREES with every published value",
        ),
        ("expect = [{ what = \"D\", measure = \"sojuorn\", value = 1.0 }]", 2, "the metrics are arrivals"),
        ("expect = [{ what = \"D\", measure = \"sojourn\" }]", 2, "expected one of value"),
        (
            "expect = [{ what = \"D\", measure = \"sojourn\", value = 1.0, within = 0.5 }]",
            2,
            "`within` needs a `because`",
        ),
    ] {
        let output = validate_case(&format!("{short}\n{case}"));
        let text = output.text();
        assert_eq!(output.code, status, "{case}: {text}");
        assert!(text.contains(expected), "{case}: {text}");
    }
}

/// Multiplies every duration in a document by a factor, and divides every rate by it.
fn scale_time(value: &Value, factor: u64) -> Value {
    match value {
        Value::String(text) => match Micros::parse(text) {
            Ok(duration) => Value::String(Micros(duration.0 * factor).to_string()),
            Err(_) => value.clone(),
        },
        Value::Array(items) => Value::Array(items.iter().map(|item| scale_time(item, factor)).collect()),
        Value::Table(table) => Value::Table(
            table
                .iter()
                .map(|(name, value)| match (&**name, value) {
                    ("rate", Value::Float(rate)) => (name.clone(), Value::Float(rate / factor as f64)),
                    _ => (name.clone(), scale_time(value, factor)),
                })
                .collect(),
        ),
        _ => value.clone(),
    }
}

/// Returns the measurements and their times, in order.
fn metric_times(document: &Value) -> Vec<(&'static str, Time)> {
    let text = toml::to_string(document).unwrap();
    let document = parse_document(&text);
    let length = Time(document.length.0);
    let (mut run, mut records) = (Run::new(Rc::new(document), 4).unwrap(), Vec::new());
    run.run_until(length, &mut records);
    let to_sample = |record: faultline::model::Record| match record.what {
        RecordKind::Measure { name, .. } => Some((name, record.at)),
        _ => None,
    };
    records.into_iter().filter_map(to_sample).collect()
}

#[test]
fn scaling_all_durations_scales_all_event_times() {
    let text = std::fs::read_to_string(format!("{FOLDER}/trouble.toml")).expect("a document");
    let mut document: Value = Value::Table(toml::from_str(&text).unwrap());
    // Distributions over a few integers need no rounding, so the result must be exact to the microsecond.
    let parse_dist = |text: &str| Value::Table(toml::from_str(text).unwrap())["law"].clone();
    let mixture =
        "{ share = 5.0, law = { constant = \"23041us\" } }, { share = 2.0, law = { constant = \"81007us\" } }";
    document["groups"][1]["service"] = parse_dist(&format!("law.mixture = [{mixture}]"));
    let delay = parse_dist(
        "law.mixture = [{ share = 1.0, law = { constant = \"1003us\" } }, \
                                        { share = 1.0, law = { constant = \"7919us\" } }]",
    );
    document["links"][0].as_table_mut().expect("a rule").insert("delay".to_owned(), delay);
    let config = document["groups"][0]["config"].as_table_mut().expect("settings");
    for (field, value) in [("backoff", "exponential"), ("spacing", "regular")] {
        config.insert(field.to_owned(), Value::String(value.to_owned()));
    }
    let (original, tripled) = (metric_times(&document), metric_times(&scale_time(&document, 3)));
    assert!(original.len() > 5_000, "{}", original.len());
    let scale = |(name, at): &(&'static str, Time)| (*name, Time(at.0 * 3));
    assert!(original.iter().map(scale).eq(tripled.iter().copied()));
    // Scaling only one of the durations gives a different run.
    let mut other = scale_time(&document, 3);
    other["groups"][0]["config"]["timeout"] = Value::String("900ms".to_owned());
    assert!(!original.iter().map(scale).eq(metric_times(&other)));
}

#[test]
fn tied_requests_execute_only_as_many_copies_as_needed() {
    let text = std::fs::read_to_string(format!("{FOLDER}/redundancy.toml")).expect("a document");
    let tied_config = "fanout = 3, quorum = 2, tied = true";
    let text = text.replace("fanout = 2, quorum = 1, cancel = true", tied_config).replace("count = 2", "count = 3");
    assert!(text.contains(tied_config));
    let document = parse_document(&text);
    let (mut run, mut records) = (Run::new(Rc::new(document), 4).unwrap(), Vec::new());
    run.run_until(Time(1_000_000_000), &mut records);
    let served =
        |record: &&faultline::model::Record| matches!(record.what, RecordKind::Served { took, .. } if took.0 > 0);
    let answered =
        |record: &&faultline::model::Record| matches!(record.what, RecordKind::Measure { name: "sojourn", .. });
    let (served, answered) = (records.iter().filter(served).count(), records.iter().filter(answered).count());
    // Two executions per completed request, and up to two per request in progress.
    assert!(answered > 700 && (2 * answered..2 * answered + 8).contains(&served), "{served} for {answered}");
}

#[test]
fn rejected_request_is_retried_within_the_target_group() {
    let text = std::fs::read_to_string(format!("{FOLDER}/network.toml")).expect("a document");
    let onward = "onward = { second = 0.5, third = 0.2 }";
    assert!(text.contains(onward));
    // The third server is known and idle, but gets no request when the second is full or fails.
    let retry_config = "onward = { second = 1.0, third = 0.0 }, retries = 1000, window = 1";
    let text = text.replace(onward, retry_config).replace("{ onward = { fourth = 1.0 } }", "{ fails = 0.3 }");
    let document = parse_document(&text);
    let (mut run, mut records) = (Run::new(Rc::new(document), 4).unwrap(), Vec::new());
    run.run_until(Time(200_000_000), &mut records);
    let served = |name: &str| {
        let is_at_node = |record: &&faultline::model::Record| run.world.name(record.node) == name;
        records.iter().filter(is_at_node).filter(|record| matches!(record.what, RecordKind::Served { .. })).count()
    };
    assert!(served("first-1") > 80 && served("second-1") > 50, "{} {}", served("first-1"), served("second-1"));
    assert_eq!(served("third-1"), 0);
}
