//! Checks client histories of stores: a single store is linearizable under faults, and weaker setups are detected.

use std::rc::Rc;

use faultline::model::{Event, OpPhase, Record, RecordKind};
use faultline::scenario::{Document, Run, SimAction};
use faultline::sim::{Time, Value};
use faultline::timeline::{Cursor, Timeline};

use crate::shared::sim::kill;

fn document(stores: u32, client: &str, store: &str) -> Document {
    let text = format!(
        r#"{{"name": "stores", "title": "Stores", "groups": [
            {{"name": "clients", "prefix": "client", "kind": "kv-client", "count": 6, "config": {client}}},
            {{"name": "stores", "prefix": "store", "kind": "kv-store", "count": {stores},
              "disk": {{"constant": "8ms"}}, "config": {store}}}],
        "links": [{{"between": ["clients", "stores"], "loss": 0.02, "duplicate": 0.05, "reorder": 0.1}},
            {{"between": ["stores", "stores"]}}],
        "checks": ["messages", {{"linearizable": {{"name": "one-copy", "model": "kv", "every": "2s"}}}}]}}"#
    );
    Document::from_json(&text).unwrap_or_else(|problems| panic!("{problems:?}"))
}

const CLIENT: &str = r#"{"rate": 30, "timeout": "150ms"}"#;

fn count_steps(records: &[Record], wanted: OpPhase) -> usize {
    let is_match =
        |record: &&Record| matches!(&record.what, RecordKind::Fact(Event::Operation { step, .. }) if *step == wanted);
    records.iter().filter(is_match).count()
}

/// Runs 20 s in which the stores and a client crash and restart, and a link is temporarily cut.
fn run_with_faults(document: Document, seed: u64) -> (Run, Vec<Record>) {
    let mut run = Run::new(Rc::new(document), seed).unwrap();
    let mut records = Vec::new();
    let node = |name: &str| name.to_owned();
    for round in 0..5 {
        let pair = (node("client-2"), node("stores"));
        let actions = [
            (1, SimAction::Kill { node: node("store-1"), disk: false }),
            (2, SimAction::Restart { node: node("store-1") }),
            (2, SimAction::Kill { node: node("client-1"), disk: false }),
            (3, SimAction::Restart { node: node("client-1") }),
            (3, SimAction::Cut { between: pair.clone(), one_way: round % 2 == 0 }),
            (4, SimAction::Heal { between: pair, one_way: false }),
        ];
        for (second, action) in actions {
            run.run_until(Time((round * 4 + second) * 1_000_000 + round * 1_234), &mut records);
            run.act(&action, &mut records).unwrap_or_else(|error| panic!("{action:?}: {error}"));
        }
    }
    run.run_until(Time(22_000_000), &mut records);
    (run, records)
}

#[test]
fn single_store_is_linearizable_under_crashes() {
    for seed in 0..6 {
        let (run, records) = run_with_faults(document(1, CLIENT, "{}"), seed);
        assert_eq!(run.violations()[..], []);
        let (invoked, completed) = (count_steps(&records, OpPhase::Invoke), count_steps(&records, OpPhase::Ok));
        assert!(
            completed > 800 && invoked < completed + count_steps(&records, OpPhase::Info) + 20,
            "{completed} of {invoked}"
        );
        assert!(count_steps(&records, OpPhase::Info) > 20, "some operations time out");
    }
}

#[test]
fn acknowledging_before_fsync_violates_linearizability() {
    let violating_seeds = (0..6).filter(|seed| {
        let (run, _) = run_with_faults(document(1, CLIENT, r#"{"answer": "before-disk"}"#), *seed);
        assert!(run.violations().iter().all(|violation| &*violation.check == "one-copy"));
        run.violation_count() > 0
    });
    let violating_seeds = violating_seeds.count();
    assert!(violating_seeds >= 3, "a crash must fall between the response and the fsync: {violating_seeds} of 6 seeds");
}

#[test]
fn async_replication_violates_linearizability_with_evidence() {
    let client = r#"{"rate": 30, "timeout": "150ms", "asks": "any"}"#;
    let mut run = Run::new(Rc::new(document(2, client, "{}")), 1).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(10_000_000), &mut records);
    let [violation] = &run.violations()[..] else { panic!("{:?}", run.violations()) };
    assert_eq!(&*violation.check, "one-copy");
    assert_eq!(violation.kind.name(), "not-linearizable");
    assert!(violation.told.contains("key "), "the violation names its key: {}", violation.told);
    assert!(violation.evidence.contains(&violation.record) && violation.evidence.len() >= 3, "{violation:?}");
    let evidence: Vec<&Record> = records.iter().filter(|record| violation.evidence.contains(&record.id)).collect();
    assert!(evidence.iter().all(|record| matches!(record.what, RecordKind::Fact(Event::Operation { .. }))));
    let last = evidence.iter().find(|record| record.id == violation.record).expect("the non-linearizable operation");
    assert_eq!((last.at, last.node), (violation.at, violation.node));
    // If all clients use the same store, there is no violation: the others are only replicas.
    let (run, _) = run_with_faults(document(2, CLIENT, "{}"), 1);
    let only_linearizability = run.violations().iter().all(|violation| &*violation.check == "one-copy");
    assert!(only_linearizability, "{:?}", run.violations());
}

#[test]
fn the_verdict_survives_time_travel() {
    let client = r#"{"rate": 30, "timeout": "150ms", "asks": "any"}"#;
    let document = Rc::new(document(2, client, "{}"));
    let mut run = Run::new(document.clone(), 1).unwrap();
    run.run_until(Time(9_000_000), &mut ());
    let mut timeline = Timeline::new(document, 1, Vec::new()).unwrap();
    for second in [9, 1, 5, 9] {
        timeline.seek(Cursor { at: Time(second * 1_000_000), steps: None });
        let violations = timeline.run().violations();
        assert_eq!(violations.is_empty(), second < 2, "the history is checked at the end of each window");
    }
    assert_eq!(timeline.run().violations(), run.violations());
    assert_eq!(timeline.run().digest(), run.digest());
}

#[test]
fn client_parameters_apply_to_the_next_operation() {
    let mut run = Run::new(Rc::new(document(1, r#"{"rate": 0}"#, "{}")), 1).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(3_000_000), &mut records);
    assert_eq!(count_steps(&records, OpPhase::Invoke), 0);
    let set = |rate: f64| SimAction::Set { node: "clients".into(), field: "rate".into(), value: Value::Number(rate) };
    run.act(&set(20.0), &mut records).unwrap();
    run.run_until(Time(6_000_000), &mut records);
    let invoked = count_steps(&records, OpPhase::Invoke);
    assert!((200..420).contains(&invoked), "6 clients × 3 s × up to 20 per second: {invoked}");
}

#[test]
fn client_retries_reach_a_live_store() {
    let reads = |attempts: u32| {
        let client = format!(r#"{{"rate": 30, "reads": 1, "timeout": "150ms", "attempts": {attempts}}}"#);
        let mut run = Run::new(Rc::new(document(2, &client, "{}")), 1).unwrap();
        let mut records = Vec::new();
        run.act(&kill("store-1"), &mut records).unwrap();
        run.run_until(Time(10_000_000), &mut records);
        assert_eq!(run.violations()[..], []);
        (count_steps(&records, OpPhase::Ok), count_steps(&records, OpPhase::Info))
    };
    assert_eq!(reads(1).0, 0, "without retries, every read goes to the crashed store");
    let (ok, unknown) = reads(3);
    // Every third attempt goes to the dead store again, and some messages to the other store are lost.
    assert!(ok > 200 && unknown < ok / 10, "retries reach the second store: {ok} succeeded, {unknown} timed out");
}
