//! Physiology at rest and in exercise, against Guyton and Hall.

use faultline::scenario::Run;
use faultline::sim::{Time, Value as Setting};
use toml::{Table, Value};

use super::harness::{Samples, assert_near, edited_scenario, links, number, run, set_count};

use crate::shared::length::sample;

/// Returns the unscaled mean of the second half of a metric's samples.
fn steady_state_mean(samples: &Samples, name: &str) -> f64 {
    let values = samples.values(name);
    let second_half = &values[values.len() / 2..];
    second_half.iter().sum::<u64>() as f64 / second_half.len() as f64
}

#[test]
fn resting_body_matches_textbook_values() {
    let samples = run("the-body", 1_200, &[], |_| ());
    let mean = |name: &str| steady_state_mean(&samples, name);
    assert_near("cardiac output (table 17-1)", mean("blood a minute"), 5_000.0, 100.0);
    assert_near("heart rate", mean("heart rate"), 72.0, 2.0);
    assert_near("oxygen uptake", mean("oxygen taken up"), 250.0, 5.0);
    // Consumed oxygen becomes carbon dioxide according to the respiratory quotient, 0.8 here.
    assert_near("carbon dioxide output", mean("carbon dioxide given off"), 0.8 * 250.0, 5.0);
    assert_near("ventilation", mean("air a minute"), 4_200.0, 250.0);
    // The alveolar equation describes the end of a breath, whereas arteries carry the mean over the breath. Each
    // breath renews part of the 2400 ml, and breathing gets deeper and faster in equal measure.
    let air = mean("air a minute");
    let renewed_fraction = air / (12.0 * (air / 4_200.0).sqrt()) / 2_400.0;
    let alveolar = 863.0 * mean("carbon dioxide given off") / air * (1.0 - renewed_fraction / 2.0);
    assert_near("carbon dioxide, by the alveolar equation", mean("carbon dioxide pressure"), alveolar, 1.0);
    // Fick's principle: consumption = flow × (arterial − venous concentration).
    let brain = mean("oxygen in blood") - mean("oxygen that leaves the brain");
    assert_near("oxygen extracted by the brain per liter", brain, 50.0 / 0.7, 1.5);
    assert_near("sugar", mean("sugar in blood"), 900.0, 30.0);
}

#[test]
fn blood_flow_meets_muscle_demand_when_running() {
    // "work" is the oxygen demand of the muscles, in ml/min.
    let samples = run("the-body", 600, &[("work", number(2_500))], |_| ());
    // Muscles extract 150 ml per liter. Other organs' demand is fixed, and the heart needs 1/24 of the total.
    // At rest, the muscles receive 750 ml/min of blood.
    let flow = (4_800.0 - 750.0 + 2_500.0 / 0.150) * 25.0 / 24.0;
    assert_near("cardiac output", steady_state_mean(&samples, "blood a minute"), flow, 0.07 * flow);
    // The muscles use 2500 ml/min instead of the resting 50. The heart uses 5.4 ml per extra liter that it pumps.
    let oxygen = 250.0 - 50.0 + 2_500.0 + 5.4 * (flow / 1e3 - 5.0);
    assert_near("oxygen uptake", steady_state_mean(&samples, "oxygen taken up"), oxygen, 0.02 * oxygen);
}

#[test]
fn urea_settles_where_clearance_equals_production() {
    // A well-mixed organ with intrinsic clearance c and blood flow q has an effective clearance of q·c / (q + c).
    // For one kidney, q is 550 ml/min and c is 570 ml/min.
    let clearance = |scale: f64| 550.0 * scale * 570.0 * scale / ((550.0 + 570.0) * scale);
    // "reserve" is the extra clearance available on demand, as a fraction of the normal clearance.
    let reserve = |fraction: f64| [("reserve", Setting::Number(fraction))];
    let kidneys = |count: i64| move |table: &mut Table| set_count(table, "kidneys", count);
    let cases = [
        ("two kidneys", 2, 0.4, 2.0 * clearance(1.0)),
        ("one", 1, 0.4, clearance(1.4)),
        ("one without reserve", 1, 0.0, clearance(1.0)),
    ];
    for (name, count, fraction, clearance) in sample(cases, 2, 3) {
        let samples = run("the-body", 10_800, &reserve(fraction), kidneys(count));
        // The liver produces 136 mg of urea per minute.
        let expected = 136.0 / clearance * 1e3;
        assert_near(name, steady_state_mean(&samples, "urea in blood"), expected, 0.05 * expected);
    }
}

#[test]
fn duplicated_blood_is_detected() {
    let document = edited_scenario("the-body", &[], |table| {
        for link in links(table) {
            link.insert("fifo".to_owned(), Value::Boolean(false));
            link.insert("duplicate".to_owned(), Value::Float(0.05));
        }
    });
    let mut run = Run::new(document, 1).expect("it has no problems");
    run.run_until(Time(60_000_000), &mut ());
    let violation = run.violations().first().expect("a violation");
    assert_eq!(&*violation.check, "flows");
    assert_eq!(violation.kind.name(), "excess-inflow", "{}", violation.told);
}
