//! Checks client histories of stores: a single store is linearizable under faults, and weaker setups are detected.

use std::rc::Rc;

use faultline::model::{Fact, Record, Step, What};
use faultline::scenario::{Act, Document, Run};
use faultline::sim::{Time, Value};
use faultline::timeline::{Cursor, Timeline};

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
    Document::from_json(&text).unwrap_or_else(|found| panic!("{found:?}"))
}

const CLIENT: &str = r#"{"rate": 30, "timeout": "150ms"}"#;

fn steps(records: &[Record], of: Step) -> usize {
    let is = |record: &&Record| matches!(&record.what, What::Fact(Fact::Operation { step, .. }) if *step == of);
    records.iter().filter(is).count()
}

/// Runs 20 s in which the stores and a client crash and restart, and a link is temporarily cut.
fn troubled(document: Document, seed: u64) -> (Run, Vec<Record>) {
    let mut run = Run::new(Rc::new(document), seed).expect("it has no problems");
    let mut records = Vec::new();
    let node = |name: &str| name.to_owned();
    for round in 0..5 {
        let pair = (node("client-2"), node("stores"));
        let acts = [
            (1, Act::Kill { node: node("store-1"), disk: false }),
            (2, Act::Restart { node: node("store-1") }),
            (2, Act::Kill { node: node("client-1"), disk: false }),
            (3, Act::Restart { node: node("client-1") }),
            (3, Act::Cut { between: pair.clone(), one_way: round % 2 == 0 }),
            (4, Act::Heal { between: pair, one_way: false }),
        ];
        for (second, act) in acts {
            run.run_until(Time((round * 4 + second) * 1_000_000 + round * 1_234), &mut records);
            run.act(&act, &mut records).unwrap_or_else(|told| panic!("{act:?}: {told}"));
        }
    }
    run.run_until(Time(22_000_000), &mut records);
    (run, records)
}

#[test]
fn single_store_is_linearizable_under_crashes() {
    for seed in 0..6 {
        let (run, records) = troubled(document(1, CLIENT, "{}"), seed);
        assert_eq!(run.violations()[..], []);
        let (called, done) = (steps(&records, Step::Invoke), steps(&records, Step::Ok));
        assert!(done > 800 && called < done + steps(&records, Step::Info) + 20, "{done} of {called}");
        assert!(steps(&records, Step::Info) > 20, "some operations time out");
    }
}

#[test]
fn acknowledging_before_fsync_violates_linearizability() {
    let found = (0..6).filter(|seed| {
        let (run, _) = troubled(document(1, CLIENT, r#"{"answer": "before-disk"}"#), *seed);
        assert!(run.violations().iter().all(|broken| &*broken.check == "one-copy"));
        run.broken() > 0
    });
    let found = found.count();
    assert!(found >= 3, "a crash must fall between the response and the fsync: {found} of 6 seeds");
}

#[test]
fn async_replication_violates_linearizability_with_evidence() {
    let any = r#"{"rate": 30, "timeout": "150ms", "asks": "any"}"#;
    let mut run = Run::new(Rc::new(document(2, any, "{}")), 1).expect("it has no problems");
    let mut records = Vec::new();
    run.run_until(Time(10_000_000), &mut records);
    let [broken] = &run.violations()[..] else { panic!("{:?}", run.violations()) };
    assert!(broken.told.starts_with("“one-copy” is not linearizable: key "), "{}", broken.told);
    assert!(broken.evidence.contains(&broken.record) && broken.evidence.len() >= 3, "{broken:?}");
    let shown: Vec<&Record> = records.iter().filter(|record| broken.evidence.contains(&record.id)).collect();
    assert!(shown.iter().all(|record| matches!(record.what, What::Fact(Fact::Operation { .. }))));
    let last = shown.iter().find(|record| record.id == broken.record).expect("the non-linearizable operation");
    assert_eq!((last.at, last.node), (broken.at, broken.node));
    // If all clients use the same store, there is no violation: the others are only replicas.
    let (run, _) = troubled(document(2, CLIENT, "{}"), 1);
    let lost = run.violations().iter().all(|broken| &*broken.check == "one-copy");
    assert!(lost, "{:?}", run.violations());
}

#[test]
fn the_verdict_survives_time_travel() {
    let any = r#"{"rate": 30, "timeout": "150ms", "asks": "any"}"#;
    let document = Rc::new(document(2, any, "{}"));
    let mut run = Run::new(document.clone(), 1).expect("it has no problems");
    run.run_until(Time(9_000_000), &mut ());
    let mut timeline = Timeline::new(document, 1, Vec::new()).expect("it has no problems");
    for second in [9, 1, 5, 9] {
        timeline.seek(Cursor { at: Time(second * 1_000_000), steps: None });
        let told = timeline.run().violations();
        assert_eq!(told.is_empty(), second < 2, "the history is checked at the end of each window");
    }
    assert_eq!(timeline.run().violations(), run.violations());
    assert_eq!(timeline.run().digest(), run.digest());
}

#[test]
fn client_parameters_apply_to_the_next_operation() {
    let mut run = Run::new(Rc::new(document(1, r#"{"rate": 0}"#, "{}")), 1).expect("it has no problems");
    let mut records = Vec::new();
    run.run_until(Time(3_000_000), &mut records);
    assert_eq!(steps(&records, Step::Invoke), 0);
    let set = |rate: f64| Act::Set { node: "clients".into(), field: "rate".into(), value: Value::Number(rate) };
    run.act(&set(20.0), &mut records).expect("it can be set");
    run.run_until(Time(6_000_000), &mut records);
    let called = steps(&records, Step::Invoke);
    assert!((200..420).contains(&called), "6 clients × 3 s × up to 20 per second: {called}");
}

#[test]
fn client_retries_reach_a_live_store() {
    let reads = |attempts: u32| {
        let client = format!(r#"{{"rate": 30, "reads": 1, "timeout": "150ms", "attempts": {attempts}}}"#);
        let mut run = Run::new(Rc::new(document(2, &client, "{}")), 1).expect("it has no problems");
        let mut records = Vec::new();
        run.act(&Act::Kill { node: "store-1".into(), disk: false }, &mut records).expect("it can be killed");
        run.run_until(Time(10_000_000), &mut records);
        assert_eq!(run.violations()[..], []);
        (steps(&records, Step::Ok), steps(&records, Step::Info))
    };
    assert_eq!(reads(1).0, 0, "without retries, every read goes to the crashed store");
    let (ok, unknown) = reads(3);
    // Every third attempt goes to the dead store again, and some messages to the other store are lost.
    assert!(ok > 200 && unknown < ok / 10, "retries reach the second store: {ok} succeeded, {unknown} timed out");
}
