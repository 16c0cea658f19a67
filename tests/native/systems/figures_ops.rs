//! Compares the numbers quoted in the operations lessons with their formulas.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use crate::shared::figures;
use faultline::model::{Fact, Record, What};
use faultline::sim::{Time, Value as Setting};
use figures::{near, ran, scenario};
use toml::Table;

/// Runs a built-in scenario with the given parameters and replacement events, and returns the relevant records.
fn run(name: &str, seed: u64, seconds: u64, settings: &[(&str, &str)], cues: &str) -> Vec<Record> {
    let value = |text: &str| text.parse().map_or_else(|_| Setting::text(text), Setting::Number);
    let settings: Vec<_> = settings.iter().map(|(dial, to)| (*dial, value(to))).collect();
    let cues: Table = toml::from_str(cues).expect("cues are TOML");
    let mut records: Vec<Record> =
        ran(scenario(name, &settings, |whole| whole.extend(cues.clone())), seed, seconds as f64);
    records.retain(|record| matches!(record.what, What::Measure { .. } | What::Fact(_)));
    records
}

fn measured<'a>(records: &'a [Record], of: &'a str) -> impl Iterator<Item = (Time, u64)> + 'a {
    records.iter().filter_map(move |record| match record.what {
        What::Measure { name, value } if name == of => Some((record.at, value)),
        _ => None,
    })
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

/// Injects faults at 20 offsets within the probe interval.
#[test]
fn detection_time_matches_probe_threshold_and_interval() {
    for missed in [3, 4, 6] {
        let found: Vec<f64> = (0..20)
            .map(|place| {
                let at = 6_000_000 + place * 50_000;
                let cue = format!(
                    "[[cues]]\nat = \"{at}us\"\nthen = [{{ cut = {{ between = [\"sender-1\", \"history\"] }} }}]\n"
                );
                let records = run("fault-tolerance", 1 + place, 16, &[("missed", &missed.to_string())], &cue);
                let found = records.iter().find(|record| matches!(record.what, What::Fact(Fact::Suspected { .. })));
                (found.expect("the fault is detected").at.0 - at) as f64 / 1e6
            })
            .collect();
        // A probe in flight also fails when the link is cut, so about 0.1 s of the 1 s interval is detected earlier.
        near(&format!("detected after {missed} probes"), mean(&found), f64::from(missed) + 0.5 - 0.1, 0.1);
    }
}

/// Returns how many requests reach the new version, averaged over several seeds.
fn met(strategy: &str, wanted: &str) -> f64 {
    let cue =
        "[[cues]]\nat = \"6s\"\nthen = [{ set = { node = \"deployer\", field = \"wants\", value = \"next\" } }]\n";
    let runs: Vec<f64> = (1..=30)
        .map(|seed| {
            let settings = [("strategy", strategy), ("enough", wanted), ("fails", "0.5")];
            measured(&run("deployment", seed, 60, &settings, cue), "met a mistake").count() as f64
        })
        .collect();
    mean(&runs)
}

#[test]
fn requests_exposed_to_a_bad_release_match_the_formula() {
    // Half a check interval, plus the delay to the load balancer. Requests in flight to or inside the servers by
    // then also reach the new version: 0.25 + 0.03 + 0.03 + 0.04 + 0.08 s.
    let (rate, act) = (40.0, 0.43);
    // A mean of 30 runs. Arrivals are Poisson, and the offset within the interval adds rate × 0.5 / √12.
    let tolerance = |share: f64| {
        let rate = rate * share;
        4.0 * ((rate * act + (rate * 0.5).powi(2) / 12.0) / 30.0).sqrt() + 0.5
    };
    for enough in [20.0, 60.0] {
        for (strategy, share) in [("canary", 1.0 / 9.0), ("blue-green", 1.0)] {
            let expected = enough + share * rate * act;
            let found = met(strategy, &enough.to_string());
            near(&format!("{strategy}, evaluated after {enough}"), found, expected, tolerance(share));
        }
    }
    // A rollback takes the server startup time plus, on average, one check interval. Old servers that are still
    // running take traffic again, so the result is somewhat lower.
    let expected = 20.0 + rate * (act + 2.0 + 0.25);
    near("all at once", met("all-at-once", "20"), expected, 25.0);
}

/// Returns the time to find the root cause and the number of services inspected, over several runs.
fn searches(tools: &str, seeds: u64, sampled: &str) -> (Vec<f64>, Vec<f64>) {
    let cue = "[[cues]]\nat = \"5s\"\nthen = [{ dial = { dial = \"tax\", value = 0.5 } }]\n";
    let (mut times, mut looks) = (Vec::new(), Vec::new());
    for seed in 1..=seeds {
        let records = run("observability", seed, 240, &[("tools", tools), ("sampled", sampled)], cue);
        times.extend(measured(&records, "time to find").take(1).map(|(_, took)| took as f64 / 1e6));
        looks.extend(measured(&records, "services looked into").take(1).map(|(_, count)| count as f64));
    }
    assert_eq!(times.len(), seeds as usize, "every run finds the root cause");
    (times, looks)
}

#[test]
fn services_inspected_depends_on_available_telemetry() {
    // Without telemetry, the search is equally likely to end at each of 12 services: mean (n + 1) / 2, variance
    // (n² − 1) / 12. An inspection takes 5 s, plus a 40 ms round trip.
    let (times, looks) = searches("nothing", 60, "0.2");
    let deviation = (143.0_f64 / 12.0 / 60.0).sqrt();
    near("inspections without telemetry", mean(&looks), 6.5, 4.0 * deviation);
    near("seconds without telemetry", mean(&times), 6.5 * 5.04, 4.0 * 5.04 * deviation);
    // The front end and the tax service's caller look as bad as the culprit: over 1 inspection, but fewer than blind.
    let (_, looks) = searches("logs", 40, "0.2");
    assert!((1.2..4.0).contains(&mean(&looks)), "{} inspections with logs", mean(&looks));
    let (_, looks) = searches("metrics", 40, "0.2");
    near("inspections with metrics", mean(&looks), 1.0, 0.15);
}

#[test]
fn diagnosis_with_tracing_waits_for_the_first_sampled_failure() {
    let (dense, looks) = searches("traces", 60, "1");
    near("inspections with traces", mean(&looks), 1.0, 0.05);
    // The alert fires after 3 failures, so a trace already exists and one inspection is enough.
    near("seconds with full sampling", mean(&dense), 5.04, 0.3);
    let sampled = 0.02;
    let (sparse, _) = searches("traces", 60, &sampled.to_string());
    // Of 8 requests/s, 2/3 call the tax service, half of those fail, and 1 in 50 is traced. The wait is exponential,
    // minus the time elapsed before the alert, plus 0.5 s until the trace is evaluated.
    let rate = 8.0 * (2.0 / 3.0) * 0.5 * sampled;
    let expected = 1.0 / rate + 0.5 + 5.04 - 3.0 * sampled / rate;
    near("seconds with 2% sampling", mean(&sparse), expected, 4.0 / rate / 60.0_f64.sqrt());
}
