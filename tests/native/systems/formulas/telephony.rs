//! Call blocking: Erlang B, alternate routing and trunk reservation.

use super::harness::{
    Samples, assert_near, erlang_b, number, run_into_sink, set_config, three_sigma, zero_delay_scenario,
};

#[test]
fn erlang_b_matches_published_tables() {
    for (circuits, load, blocked) in [(5, 3.0, 0.110_054_4), (10, 8.0, 0.121_661_1), (50, 40.0, 0.018_690_7)] {
        assert_near(&format!("{circuits} circuits"), erlang_b(circuits, load), blocked, 1e-7);
    }
}

/// A call holds a circuit for 1 s of ringing and 12 s of talking. There are 10 trunk groups.
const HOLDING_TIME: f64 = 13.0;
const TRUNK_GROUPS: f64 = 10.0;

/// Returns the fraction of calls blocked and the number of calls.
fn blocking_rate(circuits: u32, load: f64, detours: u32, reserve: u32, seconds: f64) -> (f64, f64) {
    // "detours" is the number of alternate routes that a call may try. "reserve" is the number of idle circuits per
    // trunk that only direct calls may use. "mass" is the mass call rate.
    let settings = [
        ("circuits", number(circuits.min(20))),
        ("detours", number(detours)),
        ("reserve", number(reserve)),
        ("mass", number(0.0)),
    ];
    let document = zero_delay_scenario("telephone", &settings, |table| {
        set_config(table, "people", &format!("rate = {:?}", TRUNK_GROUPS * load / HOLDING_TIME));
    });
    let samples: Samples = run_into_sink(document, 1, seconds);
    (samples.count("blocked") / samples.count("calls"), samples.count("calls"))
}

#[test]
fn blocking_matches_erlang_b_without_alternate_routing() {
    for (circuits, load) in [(5, 1.5), (5, 3.0), (5, 8.0), (10, 8.0), (20, 12.0)] {
        let (fraction, calls) = blocking_rate(circuits, load, 0, 0, 4_000.0);
        let expected = erlang_b(circuits, load);
        // Blocked calls come in bursts, so their fraction varies up to twice as much as with independent samples.
        let tolerance = 2.0 * three_sigma(expected, calls);
        assert_near(&format!("{circuits} circuits, {load} erlangs"), fraction, expected, tolerance.max(0.002));
    }
}

/// Returns the blocking in a large network with `tries` random alternate routes. This is the fixed point at which
/// each trunk group is offered direct calls and both legs of rerouted calls, which block independently (Gibbens,
/// Hunt and Kelly 1990). The result may depend on the starting point.
fn fixed_point(circuits: u32, load: f64, tries: i32, from: f64) -> f64 {
    let mut full = from;
    for _ in 0..4_000 {
        let fails = 1.0 - (1.0 - full) * (1.0 - full);
        let attempts: f64 = (0..tries).map(|previous| fails.powi(previous)).sum();
        let offered = load + 2.0 * load * full * attempts * (1.0 - full);
        full = (full + erlang_b(circuits, offered)) / 2.0;
    }
    let fails = 1.0 - (1.0 - full) * (1.0 - full);
    full * fails.powi(tries)
}

#[test]
fn alternate_routing_helps_at_low_load_and_needs_trunk_reservation_at_high_load() {
    for (load, helps) in [(2.5, true), (7.0, false)] {
        let (direct, _) = blocking_rate(5, load, 0, 0, 4_000.0);
        let (detours, _) = blocking_rate(5, load, 3, 0, 4_000.0);
        let (reserved, _) = blocking_rate(5, load, 3, 1, 4_000.0);
        println!("{load} erlangs: direct {direct:.4}, with detours {detours:.4}, with reservation {reserved:.4}");
        assert_eq!(detours < direct, helps, "{load} erlangs: {detours} with detours, {direct} without");
        assert!(reserved < direct + 0.02, "{load} erlangs: {reserved} with reservation, {direct} without detours");
        // The approximation is loose: there are only 5 exchanges, and blocking in two groups is not independent.
        assert_near(&format!("fixed point at {load}"), detours, fixed_point(5, load, 3, 0.0), 0.06);
    }
}

#[test]
fn blocking_fixed_point_is_bistable() {
    // At this load 5 exchanges recover from a surge, but large networks do not (Gibbens, Hunt and Kelly 1990).
    let (good, bad) = (fixed_point(100, 85.0, 3, 0.0), fixed_point(100, 85.0, 3, 0.9));
    assert!(good < 1e-4 && bad > 0.1, "{good}, {bad}");
    let few = (fixed_point(5, 3.0, 3, 0.0), fixed_point(5, 3.0, 3, 0.9));
    assert_near("five circuits", few.0, few.1, 1e-9);
}
