//! The catalog: one scenario for each concept and system in the article, and for each underlying protocol and
//! mechanism.
//!
//! Each runs unaided and has parameters, charts, properties, simplifications and a lesson that ends with takeaways.
//! Its file in tests/catalogue says how its tasks are completed, and which part of the run its transcript shows.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::rc::Rc;

use crate::shared::{binary, golden};
use faultline::model::{Record, What};
use faultline::scenario::{Document, Run, builtins};
use faultline::sim::{Micros, Time, Value};
use toml::{Table, Value as Toml};

/// Concepts and systems. Their IDs are the names of their scenarios.
const ROWS: [&str; 20] = [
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
const WALKED: &[&str] = &[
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

const FOLDER: &str = env!("CARGO_MANIFEST_DIR");

fn file(path: &str) -> String {
    let path = format!("{FOLDER}/{path}");
    std::fs::read_to_string(&path).unwrap_or_else(|why| panic!("{path}: {why}"))
}

fn scenario(name: &str) -> Document {
    let text = file(&format!("static/scenarios/{name}.toml"));
    Document::from_toml(&text).unwrap_or_else(|problems| panic!("{name}: {problems:?}"))
}

fn sheet(name: &str) -> Table {
    toml::from_str(&file(&format!("tests/catalogue/{name}.toml"))).unwrap_or_else(|why| panic!("{name}: {why}"))
}

fn list<'a>(table: &'a Table, name: &str) -> &'a [Toml] {
    table.get(name).and_then(Toml::as_array).map_or(&[], Vec::as_slice)
}

fn text<'a>(table: &'a Table, name: &str) -> Option<&'a str> {
    table.get(name).map(|value| value.as_str().unwrap_or_else(|| panic!("{name} is not a string")))
}

#[test]
fn every_catalog_entry_has_a_scenario() {
    let rows = ROWS.iter().copied().chain(MECHANISMS.iter().map(|(_, scenario)| *scenario));
    let there = |name: &str| builtins().any(|builtin| builtin == name);
    let missing: Vec<&str> = rows.filter(|row| !there(row)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn every_catalog_entry_is_complete() {
    for name in builtins() {
        let document = scenario(name);
        let steps = &document.lesson.as_ref().unwrap_or_else(|| panic!("{name} has no lesson")).steps;
        assert!((4..=8).contains(&steps.len()), "{name} has {} steps", steps.len());
        let (last, earlier) = steps.split_last().expect("there are steps");
        for step in earlier {
            assert!(!step.tasks.is_empty(), "{name}: \"{}\" has no task", step.title);
        }
        let takeaways = last.text.lines().filter(|line| line.starts_with("• ")).count();
        assert!((2..=3).contains(&takeaways), "{name} ends with {takeaways} takeaways");
        assert!(document.dials.len() >= 2 && !document.vitals.is_empty() && !document.checks.is_empty(), "{name}");
        assert!(!document.summary.is_empty() && !document.hint.is_empty(), "{name} has no summary or no hint");
        let sources = document.simplifications.iter().filter(|simpler| !simpler.source.is_empty());
        assert!(sources.count() >= 2, "{name} cites fewer than 2 sources");
        let swarm: Table = toml::from_str(&file(&format!("tests/swarm/{name}.toml"))).expect("a sheet");
        let breaks = |case: &Toml| case.get("breaks").is_some();
        assert!(list(&swarm, "cases").iter().any(breaks), "{name} has no case with an injected bug");
    }
}

#[test]
fn every_scenario_shows_activity_within_two_seconds() {
    for name in builtins() {
        let document = scenario(name);
        let mut run = Run::new(Rc::new(document.clone()), document.seed).expect("it has no problems");
        let mut records: Vec<Record> = Vec::new();
        run.run_until(Time(2_000_000), &mut records);
        let sent = records.iter().filter(|record| matches!(record.what, What::Sent { .. })).count();
        assert!(sent >= 3, "{name}: {sent} messages");
    }
}

/// Returns a setting in the form that a document uses.
fn value(value: &Toml) -> Value {
    match value {
        Toml::Boolean(flag) => Value::Flag(*flag),
        Toml::Integer(number) => Value::Number(*number as f64),
        Toml::Float(number) => Value::Number(*number),
        other => Value::text(other.as_str().expect("a setting is a number, a string or a Boolean")),
    }
}

fn whole(name: &str) -> Table {
    toml::from_str(&file(&format!("static/scenarios/{name}.toml"))).expect("it is TOML")
}

fn document(whole: &Table) -> Document {
    let text = toml::to_string(whole).expect("it is TOML");
    Document::from_toml(&text).unwrap_or_else(|problems| panic!("{problems:?}"))
}

/// Returns the scenario with a walkthrough's parameter values, and scheduled events in place of the reader's actions.
fn walked(name: &str, walk: &Table) -> Run {
    let mut whole = whole(name);
    let own = scenario(name);
    let cues = whole.entry("events").or_insert_with(|| Toml::Array(Vec::new()));
    cues.as_array_mut().expect("cues").extend(list(walk, "cues").iter().cloned());
    let with_walk = document(&whole);
    let set = walk.get("set").and_then(Toml::as_table);
    let settings: Vec<(String, Value)> =
        set.into_iter().flatten().map(|(dial, to)| (dial.clone(), value(to))).collect();
    let mut document = own.with_settings(&settings).unwrap_or_else(|problem| panic!("{name}: {problem}"));
    // A reader may change a parameter that was set before the start. Only the scenario's own events skip it.
    document.cues.extend(with_walk.cues.into_iter().skip(own.cues.len()));
    let until = text(walk, "until").map_or(Micros::secs(60), |span| Micros::parse(span).expect("a duration"));
    let seed = walk.get("seed").and_then(Toml::as_integer).map_or(document.seed, |seed| seed as u64);
    let mut run = Run::new(Rc::new(document), seed).unwrap_or_else(|problem| panic!("{name}: {problem}"));
    run.run_until(Time(until.0), &mut Vec::<Record>::new());
    run
}

#[test]
fn lesson_tasks_can_be_completed_with_only_the_expected_violations() {
    for name in WALKED {
        let steps = scenario(name).lesson.expect("it has a lesson").steps;
        let mut left: Vec<Vec<&str>> =
            steps.iter().map(|step| step.tasks.iter().map(|task| task.text.as_str()).collect()).collect();
        let sheet = sheet(name);
        for walk in list(&sheet, "walks").iter().map(|walk| walk.as_table().expect("a walk")) {
            let title = text(walk, "name").expect("a walk has a name");
            let run = walked(name, walk);
            for (step, left) in left.iter_mut().enumerate() {
                let done = run.tasks(step).iter().zip(&steps[step].tasks).filter(|(done, _)| done.is_some());
                let done: Vec<&str> = done.map(|(_, task)| task.text.as_str()).collect();
                left.retain(|task| !done.contains(task));
            }
            let mut broken: Vec<&str> = run.violations().iter().map(|broken| &*broken.check).collect();
            broken.sort_unstable();
            broken.dedup();
            let expected: Vec<&str> = list(walk, "breaks").iter().filter_map(Toml::as_str).collect();
            assert_eq!(broken, expected, "{name}, {title}: {:?}", run.violations().first().map(|broken| &broken.told));
        }
        assert!(left.iter().all(Vec::is_empty), "{name}: no walkthrough completes {left:?}");
    }
}

fn accepted(document: &str, arguments: &[Toml], name: &str) {
    let arguments: Vec<&str> = arguments.iter().filter_map(Toml::as_str).collect();
    let found = binary::traced(document, &arguments);
    let accepted = std::fs::read_to_string(format!("{FOLDER}/tests/golden/catalogue/{name}.txt")).unwrap_or_default();
    golden::compare(&format!("catalogue/{name}.txt"), &accepted, &found);
}

#[test]
fn transcripts_match_the_accepted_ones() {
    for name in WALKED {
        let sheet = sheet(name);
        accepted(&file(&format!("static/scenarios/{name}.toml")), list(&sheet, "trace"), name);
        // The transcript is for comparison with the paper: the same scenario, with a fault partway through.
        for story in list(&sheet, "stories").iter().map(|story| story.as_table().expect("a story")) {
            let mut whole = whole(name);
            whole.insert("events".to_owned(), Toml::Array(list(story, "cues").to_vec()));
            let text = toml::to_string(&whole).expect("it is TOML");
            let told = format!("{name}-{}", self::text(story, "name").expect("a story has a name"));
            accepted(&text, list(story, "trace"), &told);
        }
    }
}
