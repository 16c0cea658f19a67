//! The catalog: one scenario for each concept and system in the article, and for each underlying protocol and
//! mechanism.
//!
//! Each runs unaided and has parameters, charts, properties, simplifications and a lesson that ends with takeaways.
//! Its file in tests/catalogue has walkthroughs with their expected violations, and says which part of the run its transcript shows.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::rc::Rc;

use faultline::model::{Record, RecordKind};
use faultline::scenario::{Document, Run, builtins};
use faultline::sim::{Micros, Time, Value};
use toml::{Table, Value as Toml};

use crate::shared::length::sample;
use crate::shared::sim::{load_scenario, parse_document};
use crate::shared::{binary, golden};

/// Concepts and systems. Their IDs are the names of their scenarios.
const ARTICLE_TOPICS: [&str; 20] = [
    "one-computer",
    "shared-state",
    "concurrency",
    "independent-failures",
    "task-delegation",
    "latency",
    "observability",
    "deployment",
    "scaling",
    "breaking-up-tasks",
    "specialised-parts",
    "the-body",
    "fault-tolerance",
    "chat",
    "internet",
    "cloud",
    "telephone",
    "cellular",
    "mmo",
    "aircraft",
];

/// Protocols and mechanisms, and the scenarios in which they run.
const MECHANISMS: [(&str, &str); 25] = [
    ("Raft", "raft"),
    ("Paxos", "paxos"),
    ("primary–backup", "primary-backup"),
    ("chain replication", "chain-replication"),
    ("quorum reads and writes", "quorum"),
    ("consistent hashing", "consistent-hashing"),
    ("SWIM", "swim"),
    ("gossip", "gossip"),
    ("anti-entropy with Merkle trees", "merkle-trees"),
    ("Lamport and vector clocks, Chandy–Lamport snapshot", "logical-clocks"),
    ("CRDTs", "crdt"),
    ("two-phase commit", "two-phase-commit"),
    ("saga", "saga"),
    ("leases and fencing", "lease"),
    ("bully and ring election", "election"),
    ("load-balancing policies", "balancing"),
    ("retries, budgets, breakers, shedding, limits", "overload"),
    ("hedging", "latency"),
    ("tied requests", "tied-requests"),
    ("at-most, at-least and effectively-once queues", "queue"),
    ("publish–subscribe log with consumer groups", "log"),
    ("clock synchronisation", "clock-synchronisation"),
    ("Byzantine agreement by oral messages", "generals"),
    ("Byzantine agreement by PBFT", "pbft"),
    ("autoscaling", "autoscaling"),
];

/// The entries that have walkthroughs and a transcript in tests/catalogue. The others have their own tests.
const WITH_WALKTHROUGH: &[&str] = &[
    "one-computer",
    "concurrency",
    "independent-failures",
    "task-delegation",
    "latency",
    "specialised-parts",
    "breaking-up-tasks",
    "fault-tolerance",
    "deployment",
    "observability",
    "paxos",
    "chain-replication",
    "consistent-hashing",
    "saga",
    "mmo",
    "the-body",
    "cloud",
    "shared-state",
    "telephone",
    "aircraft",
    "cellular",
    "internet",
    "election",
    "pbft",
    "logical-clocks",
    "clock-synchronisation",
    "scaling",
    "log",
    "merkle-trees",
    "tied-requests",
];

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

fn read_file(path: &str) -> String {
    let path = format!("{ROOT}/{path}");
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn load_walkthroughs(name: &str) -> Table {
    toml::from_str(&read_file(&format!("tests/catalogue/{name}.toml")))
        .unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn list<'a>(table: &'a Table, name: &str) -> &'a [Toml] {
    table.get(name).and_then(Toml::as_array).map_or(&[], Vec::as_slice)
}

fn text<'a>(table: &'a Table, name: &str) -> Option<&'a str> {
    table.get(name).map(|value| value.as_str().unwrap_or_else(|| panic!("{name} is not a string")))
}

#[test]
fn every_catalog_entry_has_a_scenario() {
    let entries = ARTICLE_TOPICS.iter().copied().chain(MECHANISMS.iter().map(|(_, scenario)| *scenario));
    let exists = |name: &str| builtins().any(|builtin| builtin == name);
    let missing: Vec<&str> = entries.filter(|entry| !exists(entry)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn every_catalog_entry_is_complete() {
    for name in builtins() {
        let document = load_scenario(name);
        let steps = &document.lesson.as_ref().unwrap_or_else(|| panic!("{name} has no lesson")).steps;
        assert!((4..=8).contains(&steps.len()), "{name} has {} steps", steps.len());
        assert!(document.dials.len() >= 2 && !document.vitals.is_empty() && !document.checks.is_empty(), "{name}");
        assert!(!document.summary.is_empty() && !document.hint.is_empty(), "{name} has no summary or no hint");
        let sources = document.simplifications.iter().filter(|simplification| !simplification.source.is_empty());
        assert!(sources.count() >= 2, "{name} cites fewer than 2 sources");
        let swarm: Table = toml::from_str(&read_file(&format!("tests/swarm/{name}.toml"))).expect("a suite");
        let expects_violation = |case: &Toml| case.get("breaks").is_some();
        assert!(list(&swarm, "cases").iter().any(expects_violation), "{name} has no case with an injected bug");
    }
}

#[test]
fn every_scenario_shows_activity_within_two_seconds() {
    for name in builtins() {
        let document = load_scenario(name);
        let mut run = Run::new(Rc::new(document.clone()), document.seed).unwrap();
        let mut records: Vec<Record> = Vec::new();
        run.run_until(Time(2_000_000), &mut records);
        let sent = records.iter().filter(|record| matches!(record.what, RecordKind::Sent { .. })).count();
        assert!(sent >= 3, "{name}: {sent} messages");
    }
}

/// Returns a setting in the form that a document uses.
fn to_setting(value: &Toml) -> Value {
    match value {
        Toml::Boolean(flag) => Value::Flag(*flag),
        Toml::Integer(number) => Value::Number(*number as f64),
        Toml::Float(number) => Value::Number(*number),
        other => Value::text(other.as_str().expect("a setting is a number, a string or a Boolean")),
    }
}

fn load_table(name: &str) -> Table {
    toml::from_str(&read_file(&format!("static/scenarios/{name}.toml"))).unwrap()
}

fn to_document(table: &Table) -> Document {
    let text = toml::to_string(table).unwrap();
    parse_document(&text)
}

/// Returns the scenario with a walkthrough's parameter values, and scheduled events in place of the reader's actions.
fn run_walkthrough(name: &str, walkthrough: &Table) -> Run {
    let mut table = load_table(name);
    let original = load_scenario(name);
    let triggers = table.entry("events").or_insert_with(|| Toml::Array(Vec::new()));
    triggers.as_array_mut().expect("cues").extend(list(walkthrough, "cues").iter().cloned());
    let extended = to_document(&table);
    let overrides = walkthrough.get("set").and_then(Toml::as_table);
    let settings: Vec<(String, Value)> =
        overrides.into_iter().flatten().map(|(parameter, setting)| (parameter.clone(), to_setting(setting))).collect();
    let mut document = original.with_settings(&settings).unwrap_or_else(|problem| panic!("{name}: {problem}"));
    // A reader may change a parameter that was set before the start. Only the scenario's own events skip it.
    document.cues.extend(extended.cues.into_iter().skip(original.cues.len()));
    let until = text(walkthrough, "until").map_or(Micros::secs(60), |text| Micros::parse(text).expect("a duration"));
    let seed = walkthrough.get("seed").and_then(Toml::as_integer).map_or(document.seed, |seed| seed as u64);
    let mut run = Run::new(Rc::new(document), seed).unwrap_or_else(|problem| panic!("{name}: {problem}"));
    run.run_until(Time(until.0), &mut Vec::<Record>::new());
    run
}

#[test]
fn walkthroughs_violate_only_the_expected_properties() {
    for name in sample(WITH_WALKTHROUGH, 1, 3) {
        let walkthroughs = load_walkthroughs(name);
        for walkthrough in
            list(&walkthroughs, "walks").iter().map(|walkthrough| walkthrough.as_table().expect("a walkthrough"))
        {
            let title = text(walkthrough, "name").expect("a walkthrough has a name");
            let run = run_walkthrough(name, walkthrough);
            let mut violated: Vec<&str> = run.violations().iter().map(|violation| &*violation.check).collect();
            violated.sort_unstable();
            violated.dedup();
            let expected: Vec<&str> = list(walkthrough, "breaks").iter().filter_map(Toml::as_str).collect();
            assert_eq!(
                violated,
                expected,
                "{name}, {title}: {:?}",
                run.violations().first().map(|violation| &violation.told)
            );
        }
    }
}

fn assert_transcript(document: &str, arguments: &[Toml], name: &str) {
    let arguments: Vec<&str> = arguments.iter().filter_map(Toml::as_str).collect();
    let actual = binary::trace(document, &arguments);
    let expected = std::fs::read_to_string(format!("{ROOT}/tests/golden/catalogue/{name}.txt")).unwrap_or_default();
    golden::compare(&format!("catalogue/{name}.txt"), &expected, &actual);
}

#[test]
fn transcripts_match_golden_files() {
    for name in WITH_WALKTHROUGH {
        let walkthroughs = load_walkthroughs(name);
        assert_transcript(&read_file(&format!("static/scenarios/{name}.toml")), list(&walkthroughs, "trace"), name);
        // The transcript is for comparison with the paper: the same scenario, with a fault partway through.
        for case in list(&walkthroughs, "stories").iter().map(|case| case.as_table().expect("a story")) {
            let mut table = load_table(name);
            table.insert("events".to_owned(), Toml::Array(list(case, "cues").to_vec()));
            let text = toml::to_string(&table).unwrap();
            let golden_name = format!("{name}-{}", self::text(case, "name").expect("a story has a name"));
            assert_transcript(&text, list(case, "trace"), &golden_name);
        }
    }
}

#[test]
fn the_tour_follows_the_course() {
    let course: toml::Table = include_str!("../../../static/course.toml").parse().expect("valid TOML");
    let chapters = course["chapters"].as_array().expect("a list");
    let lessons = chapters.iter().flat_map(|chapter| chapter["lessons"].as_array().expect("a list"));
    let tour = include_str!("../../../static/site/tour.html");
    let links = tour.split("<a class=\"lesson\" href=\"./#1").skip(1);
    let toured: Vec<&str> = links.filter_map(|link| link[1..].split(['.', '"']).next()).collect();
    assert_eq!(toured, lessons.filter_map(toml::Value::as_str).collect::<Vec<_>>());
    assert!(chapters.iter().all(|chapter| tour.contains(chapter["question"].as_str().expect("a text"))));
}
