//! Runs the echo scenario with and without its injected bug.

use std::rc::Rc;

use crate::model::{Event, Record, RecordKind};
use crate::scenario::{Document, Run};
use crate::sim::{Time, Value};

use super::check::STRAY_REPLY;

fn run(skew: f64) -> (Run, Vec<Record>) {
    let document = Document::from_toml(include_str!("echo.toml")).expect("the scenario is valid");
    let document = document.with_settings(&[("skew".to_owned(), Value::Number(skew))]).expect("skew is a parameter");
    let mut run = Run::new(Rc::new(document), 1).expect("the scenario starts");
    let mut records = Vec::new();
    run.run_until(Time(1_400_000), &mut records);
    (run, records)
}

#[test]
fn every_ping_gets_a_reply() {
    let (run, records) = run(0.0);
    let replies = records.iter().filter(|record| matches!(record.what, RecordKind::Fact(Event::Echo(_))));
    assert_eq!(replies.count(), 3 * 2 * 2, "3 nodes, 2 neighbors each, 2 rounds");
    assert!(run.violations().is_empty());
}

#[test]
fn the_check_catches_a_wrong_reply() {
    let (run, _) = run(1.0);
    let violation = &run.violations()[0];
    assert_eq!((&*violation.check, violation.kind), ("echo", STRAY_REPLY));
}
