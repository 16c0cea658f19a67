//! The reliability of triple modular redundancy.

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::Sink;
use faultline::sim::Value as Setting;
use faultline::systems::aircraft::protocol::{FlightEvent, MAX_DEFLECTION};
use toml::Table;

use super::harness::{assert_near, run_into_sink, set_config, set_count, three_sigma, zero_delay_scenario};

/// The last position of the control surface.
#[derive(Default)]
struct Surface(Option<i64>);

impl Sink for Surface {
    fn take(&mut self, record: Record) {
        if let RecordKind::Fact(Event::Flight(FlightEvent::Deflected { surface, .. })) = record.what {
            self.0 = surface;
        }
    }
}

const MEAN_LIFETIME: &str = "100s";

/// Returns the fraction of missions that end with the surface in position. Mission length is in mean lifetimes.
fn mission_success_rate(length: f64, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> (f64, f64) {
    const MISSIONS: u32 = 300;
    let document = zero_delay_scenario("aircraft", settings, |table| {
        set_config(table, "airframe", "gust = 0");
        set_config(table, "sensors", "error = 0");
        edit(table);
    });
    // The mean lifetime is 100 s. The extra 1 s is one control round, since the surface moves only once per round.
    // A round ends 0.25 s after the second in which it begins.
    let end = length * 100.0 + 1.0;
    let successes = (0..MISSIONS).filter(|seed| {
        let surface = run_into_sink::<Surface>(document.clone(), u64::from(*seed), end).0;
        surface.is_some_and(|surface| surface < MAX_DEFLECTION)
    });
    let fraction = successes.count() as f64 / f64::from(MISSIONS);
    (fraction, f64::from(MISSIONS))
}

#[test]
fn mission_reliability_matches_lyons_and_vanderkulk() {
    // Lifetimes are exponential, so a computer survives with probability r = exp(−length). 0.10536 is −ln 0.9.
    for (length, r) in [(0.105_36, 0.9_f64), (std::f64::consts::LN_2, 0.5)] {
        // "life" is the mean lifetime of a computer.
        let lifetime = [("life", Setting::text(MEAN_LIFETIME))];
        let (redundant, runs) = mission_success_rate(length, &lifetime, |_| ());
        let expected = 3.0 * r * r - 2.0 * r.powi(3);
        assert_near(&format!("two of three, r = {r}"), redundant, expected, three_sigma(expected, runs));
        let (single, runs) = mission_success_rate(length, &lifetime, |table| set_count(table, "computers", 1));
        assert_near(&format!("one alone, r = {r}"), single, r, three_sigma(r, runs));
    }
}

#[test]
fn per_stage_voting_beats_three_independent_lanes() {
    // Each component survives with probability r = exp(−length). 0.22314 is −ln 0.8.
    let (length, r) = (0.223_14, 0.8_f64);
    let set_lifetimes = |table: &mut Table| {
        set_config(table, "computers", &format!("life = '{MEAN_LIFETIME}'"));
        set_config(table, "actuators", &format!("life = '{MEAN_LIFETIME}'"));
    };
    let (voted, runs) = mission_success_rate(length, &[], set_lifetimes);
    let expected = (3.0 * r * r - 2.0 * r.powi(3)).powi(2);
    assert_near("voting before each of two stages", voted, expected, three_sigma(expected, runs));
    // The "-hear" parameters select the inputs. Without voting, a lane needs both stages, so it survives with r².
    let own_lane = [("computers-hear", Setting::text("own-lane")), ("actuators-hear", Setting::text("own-lane"))];
    let (lanes, runs) = mission_success_rate(length, &own_lane, set_lifetimes);
    let expected = 3.0 * r.powi(4) - 2.0 * r.powi(6);
    assert_near("three lanes of two stages", lanes, expected, three_sigma(expected, runs));
}
