//! Quorums, primary-backup replication and CRDTs. Each keeps its guarantees under random faults, and the checks detect
//! each unsafe configuration.

mod crdt;
mod primary_backup;
mod quorum;

use std::rc::Rc;

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{Document, FaultPlan, Run, SimAction, Tree, builtin, schema};
use faultline::sim::{Dist, Micros, SortedMap, Time, Value, format_time};
use faultline::trace::describe_record;

use crate::shared::{assert_golden, golden, sim};

/// Returns a built-in document with a group's settings overridden.
fn with_overrides(name: &str, settings: &[(&str, &str, Value)]) -> Document {
    let mut document = builtin(name).unwrap();
    for (group, field, value) in settings {
        let group = document.groups.iter_mut().find(|candidate| candidate.name == *group).expect("the group is there");
        group.config.insert((*field).to_owned(), value.clone());
    }
    document
}

/// Adds a temporary fault plan for a group.
fn add_fault_plan(document: &mut Document, faults: &str, target: &str, max_faults: u32) {
    let text = format!(
        r#"{{"plan": {{"faults": {faults}, "targets": ["{target}"], "every": "3s", "repair": "2s", "most": {max_faults},
            "until": "25s"}}}}"#
    );
    let plans: SortedMap<String, FaultPlan> = schema::read(&Tree::from_json(&text).unwrap()).unwrap();
    document.plans.extend(plans.get("plan").cloned());
}

/// Runs the document and returns the names of the violated checks.
fn violated_checks(document: &Document, seed: u64, seconds: u64) -> Vec<String> {
    let mut run = Run::new(Rc::new(document.clone()), seed).unwrap_or_else(|problems| panic!("{problems:?}"));
    run.run_until(Time(seconds * 1_000_000), &mut ());
    assert!(run.world.halted().is_none());
    sim::violated_checks(&run)
}

/// Counts the seeds that violate each of the given checks, and asserts that no other check is violated.
fn count_violations(document: &Document, seeds: std::ops::Range<u64>, seconds: u64, allowed: &[&str]) -> Vec<usize> {
    let mut counts = vec![0; allowed.len()];
    for seed in seeds {
        for name in violated_checks(document, seed, seconds) {
            let index = allowed.iter().position(|candidate| *candidate == name);
            counts[index.unwrap_or_else(|| panic!("seed {seed}: {name} was violated"))] += 1;
        }
    }
    counts
}

const FAULTS: &str = r#"["kill", "isolate", "pause", "slow"]"#;

/// Returns the transcript of an interval, without timers and redundant records.
fn transcript(document: &Document, seed: u64, actions: &[(u64, SimAction)], from: Micros, until: Micros) -> String {
    let mut run = Run::new(Rc::new(document.clone()), seed).unwrap();
    let mut records = Vec::new();
    for (ms, action) in actions {
        run.run_until(Time(ms * 1_000), &mut records);
        run.act(action, &mut records).unwrap_or_else(|error| panic!("{action:?}: {error}"));
    }
    run.run_until(Time(until.0), &mut records);
    let mut text = String::new();
    for record in &records {
        let is_routine = matches!(
            record.what,
            RecordKind::Sent { .. }
                | RecordKind::Timer { .. }
                | RecordKind::Served { .. }
                | RecordKind::Measure { .. }
                | RecordKind::Written { .. }
        );
        if record.at >= Time(from.0) && !is_routine {
            text.push_str(&format!("{} {}\n", format_time(record.at), describe_record(record, &run.world)));
        }
    }
    for violation in run.violations().iter() {
        text.push_str(&format!("broken: {}\n", violation.told));
    }
    text
}

fn owned(name: &str) -> String {
    name.to_owned()
}

#[test]
fn hinted_handoff_repairs_a_returning_replica() {
    let settings = [
        ("clients", "rate", Value::Number(1.0)),
        ("clients", "keys", Value::Number(1.0)),
        ("clients", "reads", Value::Number(0.4)),
        ("nodes", "n", Value::Number(3.0)),
        ("nodes", "beat", Value::text("2s")),
    ];
    let mut document = with_overrides("quorum", &settings);
    document.groups[0].count = 1;
    document.groups[1].count = 3;
    let actions = [
        (1_500, SimAction::Kill { node: owned("node-2"), disk: false }),
        (4_000, SimAction::Restart { node: owned("node-2") }),
    ];
    let text = transcript(&document, 5, &actions, Micros::ms(900), Micros::ms(8_000));
    assert_golden!("replication/quorum-hints.txt", text);
}

#[test]
fn transcript_of_a_primary_crash_during_a_write() {
    for (acknowledge, name, expected) in [
        ("all", "primary-synchronous", include_str!("../../golden/replication/primary-synchronous.txt")),
        ("none", "primary-asynchronous", include_str!("../../golden/replication/primary-asynchronous.txt")),
    ] {
        let settings = [
            ("clients", "rate", Value::Number(6.0)),
            ("clients", "keys", Value::Number(1.0)),
            ("clients", "reads", Value::Number(0.2)),
            ("clients", "compares", Value::Number(0.0)),
            ("manager", "acknowledge", Value::text(acknowledge)),
        ];
        let mut document = with_overrides("primary-backup", &settings);
        document.groups[0].count = 2;
        let actions = [(2_240, SimAction::Kill { node: owned("server-1"), disk: false })];
        let text = transcript(&document, 7, &actions, Micros::ms(2_100), Micros::ms(3_200));
        golden::compare(&format!("replication/{name}.txt"), expected, &text);
    }
}

#[test]
fn partitioned_replica_merges_missed_updates() {
    let mut document = with_overrides("crdt", &[("replicas", "gossip", Value::text("700ms"))]);
    document.groups[0].count = 3;
    document.load.iter_mut().for_each(|load| load.steps.iter_mut().for_each(|step| step.value = Value::Number(0.7)));
    let isolate = SimAction::Isolate { node: owned("replica-2") };
    let actions = [(2_000, isolate), (5_000, SimAction::Rejoin { node: owned("replica-2") })];
    let text = transcript(&document, 4, &actions, Micros::ms(1_900), Micros::ms(7_500));
    assert_golden!("replication/crdt-cut.txt", text);
}
