//! Tests that incremental checking gives the same results as checking the whole history.

use super::*;
use crate::length::quick_or_long;
use crate::sim::{RngPurpose, RngStream};

const KEYS: usize = 3;

/// A client's operation: its key, its argument if it is an update, and the value that it read once it took effect.
type Call = (usize, Option<u64>, Option<Option<u64>>);

/// Generates a history of four clients on a linearizable store. Some operations are abandoned and may take effect much
/// later. One read in `stale_odds` returns the key's previous value.
fn random_history(model: Model, initial: Option<u64>, stale_odds: u64, rng: &mut RngStream) -> Vec<Event> {
    let (mut current, mut previous) = ([initial; KEYS], [initial; KEYS]);
    let (mut calls, mut abandoned, mut events) = ([None::<Call>; 4], Vec::new(), Vec::new());
    let is_counter = model == Model::Counter;
    let apply = |key: usize, value: u64, current: &mut [Option<u64>; KEYS], previous: &mut [Option<u64>; KEYS]| {
        previous[key] = current[key].replace(if is_counter { current[key].unwrap_or(0) + value } else { value });
    };
    for tick in 1..=900 {
        if let Some((key, value)) = abandoned.pop_if(|_| rng.below(40) == 0) {
            apply(key, value, &mut current, &mut previous);
        }
        let process = rng.below(4);
        let call = &mut calls[process as usize];
        let (phase, key, written, read) = match call.take() {
            None if rng.below(3) > 0 => continue,
            None => {
                let (key, written) = (rng.below(KEYS as u64) as usize, (rng.below(2) == 0).then_some(tick));
                *call = Some((key, written, None));
                (OpPhase::Invoke, key, written, None)
            }
            Some((key, written, None)) if rng.below(25) == 0 => {
                let phase = if rng.below(2) == 0 { OpPhase::Fail } else { OpPhase::Info };
                abandoned.extend(written.filter(|_| phase == OpPhase::Info).map(|value| (key, value)));
                (phase, key, written, None)
            }
            Some((key, written, None)) => {
                written.into_iter().for_each(|value| apply(key, value, &mut current, &mut previous));
                *call =
                    Some((key, written, Some(if rng.below(stale_odds) == 0 { previous[key] } else { current[key] })));
                continue;
            }
            Some((key, written, read)) => (OpPhase::Ok, key, written, read),
        };
        let (op, value) = match written {
            Some(value) => (if is_counter { "add" } else { "write" }, Some(OpValue::Number(value))),
            None => ("read", read.map(|value_read| value_read.map_or(OpValue::Nothing, OpValue::Number))),
        };
        events.push(Event::Operation { process, step: phase, op, key: Some(key as u64), value, result: None });
    }
    events
}

fn record_of(number: u64, event: Event) -> Record {
    let (id, at, kind) = (RecordId(number), Time(number), RecordKind::Fact(event));
    Record { id, at, cause: RecordId(0), node: NodeId(0), before: None, what: kind }
}

#[test]
fn incremental_check_matches_full_check_at_every_step() {
    let world = World::new(1, Vec::new());
    let (mut violated, mut total, mut skipped) = (0, 0, 0);
    let seeds = quick_or_long(100, 400);
    for seed in 0..seeds {
        let mut rng = RngStream::new(seed, RngPurpose::Faults);
        let (model, initial) = ([Model::Kv, Model::Counter][seed as usize % 2], (seed % 4 < 2).then_some(7));
        let mut incremental = LinearizabilityCheck::new("one-copy", "", (model, initial), Micros::secs(1), None);
        let mut full = LinearizabilityCheck { pending: None, ..incremental.clone() };
        let mut violations = (Vec::new(), Vec::new());
        for (id, event) in (1..).zip(random_history(model, initial, 60, &mut rng)) {
            let record = record_of(id, event);
            incremental.observe(&record, &world, &mut violations.0);
            full.observe(&record, &world, &mut violations.1);
            if rng.below(8) == 0 && !full.stopped {
                total += incremental.count;
                skipped += incremental
                    .reduced_history()
                    .map_or(0, |reduced| incremental.count - reduced.len().min(incremental.count));
                incremental.conclude(&world, &mut violations.0);
                full.conclude(&world, &mut violations.1);
                assert_eq!(
                    (&violations.0, incremental.doubt()),
                    (&violations.1, full.doubt()),
                    "seed {seed}, event {id}"
                );
            }
        }
        violated += violations.0.len();
    }
    let common = seeds / 4..seeds * 3 / 4;
    assert!(common.contains(&(violated as u64)), "both verdicts are common: {violated} of {seeds} are violated");
    assert!(skipped > total * 3 / 4, "{skipped} of {total} events were not rechecked");
}

#[test]
fn read_that_overlaps_a_write_does_not_pin_the_value() {
    let (world, mut violations) = (World::new(1, Vec::new()), Vec::new());
    let mut check = LinearizabilityCheck::new("one-copy", "", (Model::Kv, Some(1)), Micros::secs(1), None);
    let mut feed = |events: &[(u64, OpPhase, &'static str, Option<u64>)]| {
        for &(process, phase, op, value) in events {
            let event = Event::Operation {
                process,
                step: phase,
                op,
                key: Some(0),
                value: value.map(OpValue::Number),
                result: None,
            };
            check.observe(&record_of(check.count as u64 + 1, event), &world, &mut violations);
        }
        check.conclude(&world, &mut violations);
        violations.len()
    };
    let (read_invoke, read_ok) = ((0, OpPhase::Invoke, "read", None), (0, OpPhase::Ok, "read", Some(1)));
    assert_eq!(
        feed(&[read_invoke, (1, OpPhase::Invoke, "write", Some(2)), (1, OpPhase::Ok, "write", Some(2)), read_ok]),
        0
    );
    assert_eq!(feed(&[read_invoke, read_ok]), 1, "the 1 is stale by now");
}

/// Observes events on one key, each as a process, a phase, an operation and a value.
fn observe_all(check: &mut LinearizabilityCheck, events: &[(u64, OpPhase, &'static str, Option<u64>)]) {
    let world = World::new(1, Vec::new());
    for &(process, step, op, value) in events {
        let value = value.map(OpValue::Number);
        let event = Event::Operation { process, step, op, key: Some(0), value, result: None };
        check.observe(&record_of(check.count as u64 + 1, event), &world, &mut Vec::new());
    }
}

fn violation_kinds(check: &mut LinearizabilityCheck) -> Vec<ViolationKind> {
    let mut violations = Vec::new();
    check.conclude(&World::new(1, Vec::new()), &mut violations);
    violations.iter().map(|violation| violation.kind).collect()
}

#[test]
fn each_check_during_an_outage_covers_only_the_new_calls() {
    let mut check = LinearizabilityCheck::new("one-copy", "", (Model::Kv, None), Micros::secs(1), None);
    observe_all(&mut check, &[(0, OpPhase::Invoke, "write", Some(0))]);
    assert_eq!(violation_kinds(&mut check), []);
    for value in 1..100 {
        let outcome = if value % 2 == 0 { OpPhase::Fail } else { OpPhase::Info };
        observe_all(&mut check, &[(1, OpPhase::Invoke, "read", None), (0, outcome, "write", Some(value - 1))]);
        observe_all(&mut check, &[(0, OpPhase::Invoke, "write", Some(value)), (1, outcome, "read", None)]);
        assert_eq!(check.reduced_history().map(|events| events.len()), Some(4), "write {value}");
        assert_eq!(violation_kinds(&mut check), []);
    }
    observe_all(&mut check, &[(1, OpPhase::Invoke, "enqueue", Some(1))]);
    assert_eq!(violation_kinds(&mut check), [INVALID_HISTORY]);
}

#[test]
fn failure_of_a_write_that_was_read_is_a_violation() {
    let mut check = LinearizabilityCheck::new("one-copy", "", (Model::Kv, None), Micros::secs(1), None);
    observe_all(&mut check, &[(0, OpPhase::Invoke, "write", Some(2))]);
    observe_all(&mut check, &[(1, OpPhase::Invoke, "read", None), (1, OpPhase::Ok, "read", Some(2))]);
    assert_eq!(violation_kinds(&mut check), []);
    observe_all(&mut check, &[(0, OpPhase::Fail, "write", Some(2))]);
    assert_eq!(violation_kinds(&mut check), [NOT_LINEARIZABLE]);
}
