//! Compares the numbers quoted in the aircraft, telephone and mobile lessons with formulas and published tables.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::shared::figures;
use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{Document, Sink};
use faultline::sim::Value;
use faultline::systems::aircraft::protocol::MAX_DEFLECTION;
use faultline::systems::{aircraft, cellular};
use figures::{Samples, assert_near, bare_scenario, run_into_sink, set_link_delays};
use toml::{Table, Value as Toml};

/// The recorded metrics and the last position of the control surface.
#[derive(Default)]
struct Observations {
    samples: Samples,
    surface: Option<i64>,
}

impl Sink for Observations {
    fn take(&mut self, record: Record) {
        match record.what {
            RecordKind::Fact(Event::Flight(aircraft::protocol::FlightEvent::Deflected { surface, .. })) => {
                self.surface = surface
            }
            _ => self.samples.take(record),
        }
    }
}

impl Observations {
    fn count(&self, name: &str) -> f64 {
        self.samples.count(name)
    }
}

/// Returns a modified built-in scenario with no load, scheduled events, checks or link delay.
fn document(name: &str, settings: &[(&str, Value)], edit: impl Fn(&mut Table)) -> Rc<Document> {
    bare_scenario(name, settings, |table| {
        table.remove("load");
        set_link_delays(table, "0s");
        edit(table);
    })
}

/// Sets a field of a group's config.
fn set_config(table: &mut Table, group: &str, field: &str, value: impl Into<Toml>) {
    let groups =
        table["groups"].as_array_mut().expect("groups").iter_mut().map(|entry| entry.as_table_mut().expect("one"));
    let group = groups.into_iter().find(|entry| entry["name"].as_str() == Some(group)).expect("it is there");
    let config = group.entry("config").or_insert_with(|| Toml::Table(Table::new()));
    config.as_table_mut().expect("config").insert(field.to_owned(), value.into());
}

fn number(value: f64) -> Value {
    Value::Number(value)
}

/// Returns the fraction of missions that end with the surface in position. Mission length is in mean lifetimes.
fn mission_success_rate(length: f64, settings: &[(&str, Value)], edit: impl Fn(&mut Table)) -> (f64, f64) {
    const MISSIONS: u32 = 300;
    let document = document("aircraft", settings, |table| {
        set_config(table, "airframe", "gust", 0);
        set_config(table, "sensors", "error", 0);
        edit(table);
    });
    // A round ends 0.25 s after the second in which it begins.
    let end = length * 100.0 + 1.0;
    let successes = (0..MISSIONS).filter(|seed| {
        let surface = run_into_sink::<Observations>(document.clone(), u64::from(*seed), end).surface;
        surface.is_some_and(|surface| surface < MAX_DEFLECTION)
    });
    let fraction = successes.count() as f64 / f64::from(MISSIONS);
    (fraction, f64::from(MISSIONS))
}

/// Returns three standard deviations of a proportion.
fn three_sigma(expected: f64, trials: f64) -> f64 {
    3.0 * (expected * (1.0 - expected) / trials).sqrt()
}

const MEAN_LIFETIME: &str = "100s";

#[test]
fn mission_reliability_matches_lyons_and_vanderkulk() {
    for (length, r) in [(0.105_36, 0.9_f64), (std::f64::consts::LN_2, 0.5)] {
        let lifetime = [("life", Value::text(MEAN_LIFETIME))];
        let (redundant, runs) = mission_success_rate(length, &lifetime, |_| ());
        let expected = 3.0 * r * r - 2.0 * r.powi(3);
        assert_near(&format!("two of three, r = {r}"), redundant, expected, three_sigma(expected, runs));
        let (single, runs) = mission_success_rate(length, &lifetime, |table| {
            let groups = table["groups"].as_array_mut().expect("groups");
            let computers = groups.iter_mut().find(|entry| entry["name"].as_str() == Some("computers"));
            computers.expect("computers").as_table_mut().expect("one").insert("count".to_owned(), 1.into());
        });
        assert_near(&format!("one alone, r = {r}"), single, r, three_sigma(r, runs));
    }
}

#[test]
fn per_stage_voting_beats_three_independent_lanes() {
    let (length, r) = (0.223_14, 0.8_f64);
    let set_lifetimes = |table: &mut Table| {
        set_config(table, "computers", "life", MEAN_LIFETIME);
        set_config(table, "actuators", "life", MEAN_LIFETIME);
    };
    let (voted, runs) = mission_success_rate(length, &[], set_lifetimes);
    let expected = (3.0 * r * r - 2.0 * r.powi(3)).powi(2);
    assert_near("voting before each of two stages", voted, expected, three_sigma(expected, runs));
    let own_lane = [("computers-hear", Value::text("own-lane")), ("actuators-hear", Value::text("own-lane"))];
    let (lanes, runs) = mission_success_rate(length, &own_lane, set_lifetimes);
    let expected = 3.0 * r.powi(4) - 2.0 * r.powi(6);
    assert_near("three lanes of two stages", lanes, expected, three_sigma(expected, runs));
}

/// Returns the fraction of calls that find all circuits busy (Erlang B).
fn erlang_b(circuits: u32, load: f64) -> f64 {
    (1..=circuits).fold(1.0, |previous, n| load * previous / (f64::from(n) + load * previous))
}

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
    let settings = [
        ("circuits", number(f64::from(circuits.min(20)))),
        ("detours", number(f64::from(detours))),
        ("reserve", number(f64::from(reserve))),
        ("mass", number(0.0)),
    ];
    let document = document("telephone", &settings, |table| {
        set_config(table, "people", "rate", TRUNK_GROUPS * load / HOLDING_TIME);
    });
    let observations: Observations = run_into_sink(document, 1, seconds);
    (observations.count("blocked") / observations.count("calls"), observations.count("calls"))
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

/// The number of channel holds and their total duration in seconds.
#[derive(Default)]
struct ChannelUsage {
    observations: Observations,
    held_since: BTreeMap<(u32, u32), u64>,
    total_hold_time: f64,
    hold_count: f64,
}

impl Sink for ChannelUsage {
    fn take(&mut self, record: Record) {
        match &record.what {
            RecordKind::Fact(Event::Cellular(cellular::protocol::CellularEvent::Carries { phone })) => {
                self.held_since.insert((record.node.0, phone.0), record.at.0);
            }
            RecordKind::Fact(Event::Cellular(cellular::protocol::CellularEvent::LetsGo { phone })) => {
                if let Some(since) = self.held_since.remove(&(record.node.0, phone.0)) {
                    self.total_hold_time += (record.at.0 - since) as f64 / 1e6;
                    self.hold_count += 1.0;
                }
            }
            _ => {}
        }
        self.observations.take(record);
    }
}

/// Returns the fractions of new calls blocked and handovers refused (Hong and Rappaport), given the channels, the
/// guard channels, and the load of each kind offered per channel holding time.
fn guard_channel_model(channels: u32, guard: u32, new: f64, handovers: f64) -> (f64, f64) {
    let mut weights = vec![1.0];
    for n in 1..=channels {
        let offered = if n <= channels - guard { new + handovers } else { handovers };
        weights.push(weights[n as usize - 1] * offered / f64::from(n));
    }
    let total: f64 = weights.iter().sum();
    let blocked: f64 = weights[(channels - guard) as usize..].iter().sum();
    (blocked / total, weights[channels as usize] / total)
}

#[test]
fn guard_channel_blocking_matches_hong_and_rappaport() {
    assert_near("no guard channels gives Erlang B", guard_channel_model(5, 0, 1.0, 2.0).0, erlang_b(5, 3.0), 1e-9);
    for guard in [0, 2] {
        let settings = [("guard", number(f64::from(guard))), ("rate", number(0.012)), ("speed", number(20.0))];
        let document = document("cellular", &settings, |table| {
            set_config(table, "towers", "channels", 10);
            set_config(table, "core", "rate", 0);
            let groups = table["groups"].as_array_mut().expect("groups");
            let phones = groups.iter_mut().find(|entry| entry["name"].as_str() == Some("phones")).expect("phones");
            phones.as_table_mut().expect("one").insert("count".to_owned(), 200.into());
        });
        let seconds = 600.0;
        let observations: ChannelUsage = run_into_sink(document, 1, seconds);
        let count = |name: &str| observations.observations.count(name);
        let (hold, towers) = (observations.total_hold_time / observations.hold_count, 4.0);
        let handovers = count("handovers") + count("handovers refused");
        let offered = |events: f64| events / seconds / towers * hold;
        let (blocked, refused) = guard_channel_model(10, guard, offered(count("calls")), offered(handovers));
        println!("{guard} guard channels: {} calls, {handovers} handovers, {hold:.2} s holding time", count("calls"));
        // The number of phones is finite.
        assert_near("blocked", count("blocked") / count("calls"), blocked, 0.05);
        // A refused handover is retried 1 s later, when the cell is likely still full, so more are refused than with
        // independent arrivals.
        let actual = count("handovers refused") / handovers;
        println!("refused: {actual:.4}, expected {refused:.4}");
        assert!(actual < 3.0 * refused + 0.02, "{actual} of the handovers are refused, expected about {refused}");
    }
}
