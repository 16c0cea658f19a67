//! Tests the linearizability checker against brute force on small histories, and on large ones with known verdicts.

mod counterexample;
mod generator;
mod known_histories;
mod reference;

use faultline::check::linear::Verdict;
use generator::{Workload, corrupt_late_result, generate_history};
use reference::{Call, Model, brute_force, brute_force_without_time, random_history, random_sized_history, to_history};

use crate::shared::length::quick_or_long;
use crate::shared::sim::seeded_rng;

const MODELS: &[Model] = &[Model::Register, Model::CasRegister, Model::Kv, Model::Queue, Model::ListAppend, Model::Set];

fn check_history(model: Model, calls: &[Call]) -> Verdict {
    to_history(model, calls).check(None, &mut |_| true).unwrap()
}

fn assert_agrees_with_brute_force(model: Model) {
    let mut rng = seeded_rng(model as u64 + 1);
    let histories: u64 = quick_or_long(6_000, 24_000);
    let mut linearizable = 0;
    for case in 0..histories {
        let calls = random_history(model, &mut rng);
        let expected = brute_force(model, &calls);
        linearizable += u64::from(expected);
        match check_history(model, &calls) {
            Verdict::Holds => assert!(expected, "{model:?} {case}: accepted a non-linearizable history: {calls:#?}"),
            Verdict::Violated(violation) => {
                assert!(!expected, "{model:?} {case}: rejected a linearizable history: {violation:#?} {calls:#?}");
                assert!(!violation.operations.is_empty() && violation.operations.len() <= calls.len());
                // The counterexample must be a violation on its own.
                let is_confirmed = counterexample::is_violation(model, &violation);
                assert_eq!(is_confirmed, Some(true), "{model:?} {case}: {violation:#?} of {calls:#?}");
            }
            Verdict::Unknown(_) => panic!("{model:?} {case}: inconclusive: {calls:#?}"),
        }
    }
    let fraction = linearizable as f64 / histories as f64;
    assert!((0.2..=0.8).contains(&fraction), "{model:?}: {fraction} of the histories are linearizable");
}

#[test]
fn registers_agree_with_brute_force() {
    assert_agrees_with_brute_force(Model::Register);
}

#[test]
fn registers_with_compare_and_set_agree_with_brute_force() {
    assert_agrees_with_brute_force(Model::CasRegister);
}

#[test]
fn stores_with_append_agree_with_brute_force() {
    assert_agrees_with_brute_force(Model::Kv);
}

#[test]
fn queues_agree_with_brute_force() {
    assert_agrees_with_brute_force(Model::Queue);
}

#[test]
fn lists_agree_with_brute_force() {
    assert_agrees_with_brute_force(Model::ListAppend);
}

#[test]
fn sets_agree_with_brute_force() {
    assert_agrees_with_brute_force(Model::Set);
}

/// High concurrency with mostly equal values exercises the reordering and deferral of equal calls.
#[test]
fn highly_concurrent_histories_with_duplicates_agree_with_brute_force() {
    for model in [Model::CasRegister, Model::Queue, Model::Set] {
        let mut rng = seeded_rng(model as u64 + 1_001);
        let (mut linearizable, count) = (0, quick_or_long(1_000, 20_000));
        for case in 0..count {
            let (processes, calls) = (3 + rng.below(4) as u32, 8 + rng.below(5) as u32);
            let values = if rng.below(3) == 0 { 100 } else { 2 };
            let calls = random_sized_history(model, processes, calls, values, &mut rng);
            let expected = brute_force(model, &calls);
            linearizable += u64::from(expected);
            let result = check_history(model, &calls);
            assert!(!matches!(result, Verdict::Unknown(_)), "{model:?} {case}: inconclusive: {calls:#?}");
            assert_eq!(result == Verdict::Holds, expected, "{model:?} {case}: {result:#?} of {calls:#?}");
        }
        let fraction = linearizable as f64 / count as f64;
        assert!((0.2..=0.8).contains(&fraction), "{model:?}: {fraction} of the histories are linearizable");
    }
}

/// The random histories must distinguish the real checker from one that ignores real-time order.
#[test]
fn random_histories_detect_a_checker_that_ignores_real_time() {
    for model in MODELS {
        let mut rng = seeded_rng(99);
        let differing = (0..2_000)
            .map(|_| random_history(*model, &mut rng))
            .filter(|calls| brute_force(*model, calls) != brute_force_without_time(*model, calls))
            .count();
        assert!(differing > 50, "{model:?}: only {differing} of 2000 histories depend on real time");
    }
}

/// Named configurations for large histories.
fn workloads() -> Vec<(&'static str, Workload)> {
    let workload = Workload {
        model: Model::Register,
        calls: 20_000,
        processes: 10,
        keys: 1,
        values: 0,
        indeterminate_permille: 5,
        failed_permille: 20,
        read_percent: 50,
    };
    vec![
        ("register, unique", Workload { calls: 50_000, processes: 30, ..workload }),
        ("register, 5 values", Workload { values: 5, processes: 10, ..workload }),
        ("register, 5 values, 30 processes", Workload { values: 5, processes: 30, ..workload }),
        ("register, 200 values, 20 processes", Workload { values: 200, processes: 20, ..workload }),
        ("cas-register, 5 values", Workload { model: Model::CasRegister, values: 5, ..workload }),
        (
            "cas-register, 5 values, 30 processes",
            Workload { model: Model::CasRegister, values: 5, processes: 30, ..workload },
        ),
        ("cas-register, unique", Workload { model: Model::CasRegister, processes: 20, ..workload }),
        ("kv, 50 keys", Workload { model: Model::Kv, keys: 50, processes: 20, ..workload }),
        ("kv, 3 keys", Workload { model: Model::Kv, keys: 3, processes: 10, ..workload }),
        ("queue, unique", Workload { model: Model::Queue, processes: 20, read_percent: 55, ..workload }),
        ("queue, unique, growing", Workload { model: Model::Queue, processes: 20, read_percent: 40, ..workload }),
        ("list-append", Workload { model: Model::ListAppend, processes: 20, read_percent: 5, ..workload }),
        (
            "list-append, 20 keys, repeated values",
            Workload { model: Model::ListAppend, keys: 20, values: 100, read_percent: 30, ..workload },
        ),
        (
            "set with reads",
            Workload {
                model: Model::Set,
                values: 20,
                processes: 3,
                calls: 10_000,
                indeterminate_permille: 0,
                ..workload
            },
        ),
    ]
}

#[test]
fn large_histories_are_linearizable_until_corrupted() {
    let mut rng = seeded_rng(5);
    for (name, workload) in workloads() {
        let workload = Workload { calls: workload.calls / quick_or_long(10, 1), ..workload };
        let mut calls = generate_history(&workload, &mut rng);
        let result = check_history(workload.model, &calls);
        assert!(result == Verdict::Holds, "{name}: {result:#?}");
        let corruption = corrupt_late_result(&mut calls, &mut rng);
        let Verdict::Violated(violation) = check_history(workload.model, &calls) else {
            panic!("{name}: still linearizable with {corruption}")
        };
        assert!(violation.operations.len() < 200, "{name}: {corruption}: {violation:#?}");
    }
}

/// With duplicate values, the checker must search for the call that wrote each one.
#[test]
fn large_histories_with_duplicate_values_are_decided() {
    let mut rng = seeded_rng(8);
    let workload = Workload {
        model: Model::Queue,
        calls: 20_000,
        processes: 20,
        keys: 1,
        values: 50,
        indeterminate_permille: 5,
        failed_permille: 20,
        read_percent: 52,
    };
    let workloads = [
        ("queue", workload),
        ("queue, growing", Workload { read_percent: 45, ..workload }),
        ("set with remove", Workload { model: Model::Set, values: 100, read_percent: 20, ..workload }),
        (
            "cas-register, 50 processes",
            Workload { model: Model::CasRegister, processes: 50, values: 0, read_percent: 50, ..workload },
        ),
    ];
    for (name, workload) in workloads {
        let workload = Workload { calls: workload.calls / quick_or_long(10, 1), ..workload };
        let mut calls = generate_history(&workload, &mut rng);
        let result = check_history(workload.model, &calls);
        assert!(result == Verdict::Holds, "{name}: {result:#?}");
        let corruption = corrupt_late_result(&mut calls, &mut rng);
        let result = check_history(workload.model, &calls);
        assert!(matches!(result, Verdict::Violated(_)), "{name}: {corruption}: {result:#?}");
    }
}

/// Histories of 50,000 calls per model, with few and many processes, in which 1% of calls never return.
#[test]
#[ignore = "takes minutes; prints the timings for docs/performance.md"]
#[expect(clippy::disallowed_types, reason = "the benchmark reads the wall clock")]
fn benchmark_large_histories() {
    let workload = Workload {
        model: Model::Register,
        calls: 50_000,
        processes: 5,
        keys: 1,
        values: 0,
        indeterminate_permille: 10,
        failed_permille: 20,
        read_percent: 50,
    };
    let workloads = [
        ("register, unique", Workload { ..workload }),
        ("register, 5 values", Workload { values: 5, ..workload }),
        ("cas-register, unique", Workload { model: Model::CasRegister, ..workload }),
        ("cas-register, 5 values", Workload { model: Model::CasRegister, values: 5, ..workload }),
        ("kv, 100 keys", Workload { model: Model::Kv, keys: 100, values: 5, ..workload }),
        ("queue, unique", Workload { model: Model::Queue, read_percent: 52, ..workload }),
        ("queue, 50 values", Workload { model: Model::Queue, values: 50, read_percent: 52, ..workload }),
        ("queue, 50 values, growing", Workload { model: Model::Queue, values: 50, read_percent: 45, ..workload }),
        ("list-append, 1 in 100 reads", Workload { model: Model::ListAppend, read_percent: 1, ..workload }),
        (
            "set with remove, 100 values, full reads",
            Workload { model: Model::Set, values: 100, read_percent: 20, ..workload },
        ),
    ];
    for (name, workload) in workloads {
        for processes in [5, 20, 50] {
            let workload = Workload { processes, ..workload };
            let mut rng = seeded_rng(7);
            let mut calls = generate_history(&workload, &mut rng);
            let time_check = |calls: &[Call]| {
                let history = to_history(workload.model, calls);
                let start = std::time::Instant::now();
                let verdict = history.check(None, &mut |_| start.elapsed().as_secs() < 20).unwrap();
                let label = match verdict {
                    Verdict::Holds => "holds",
                    Verdict::Violated(_) => "violated",
                    Verdict::Unknown(_) => "unknown",
                };
                format!("{label} {:.2} s", start.elapsed().as_secs_f64())
            };
            let valid_result = time_check(&calls);
            let corruption = corrupt_late_result(&mut calls, &mut rng);
            println!("{name}, {processes} processes: {valid_result}; with {corruption}: {}", time_check(&calls));
        }
    }
}
