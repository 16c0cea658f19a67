//! A property test of the verdicts, on random architectures.

use serde_json::json;

use crate::scenario::Run;
use crate::sim::Time;

use crate::editor::random_designs::design::{Design, Style};
use crate::editor::random_designs::faults::{play, random_faults};
use crate::editor::random_designs::values::pick;

use super::comparison_rows;

const END: Time = Time(20_000_000);

#[test]
fn a_change_that_only_fails_more_requests_is_never_better() {
    check_changes(12);
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_sweep_of_changes_that_fail_more_requests() {
    check_changes(2_000);
}

fn check_changes(seeds: u64) {
    let mut compared = 0;
    for seed in 0..seeds {
        let mut design = Design::generate(seed, Style::Generous);
        let mut a = design.start();
        let faults = if seed % 2 == 0 { random_faults(&a, END, &mut design.rng) } else { Vec::new() };
        // One change fails requests at random, and the other fails the slowest.
        let server = design.of_kind("server").next().filter(|_| seed % 4 < 2);
        let failure_rate = pick(&mut design.rng, &[0.2, 0.6, 1.0]);
        match server {
            Some(server) => design.configure(server, json!({ "fails": failure_rate })),
            None => design.configure(0, json!({ "deadline": "8ms" })),
        }
        let mut b = design.start();
        play(&mut a, &faults, END, &mut ());
        play(&mut b, &faults, END, &mut ());
        let errors = |run: &Run| run.metrics.total("errors by reason").map_or(0, |total| total.count);
        let successes = |run: &Run| run.metrics.total("sojourn").map_or(0, |total| total.count);
        // Retries can hide the change.
        if errors(&b) > errors(&a) && successes(&b) < successes(&a) {
            let rows = comparison_rows([&a, &b], None);
            assert!(rows.iter().all(|row| row.is_better != Some(true)), "{rows:#?}; {design}");
            compared += 1;
        }
    }
    assert!(compared > seeds / 3, "only {compared} changes failed more requests");
}
