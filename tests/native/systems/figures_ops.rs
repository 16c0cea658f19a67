//! Compares the numbers quoted in the operations lessons with their formulas.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use crate::shared::figures;
use faultline::model::{Event, Record, RecordKind};
use faultline::sim::{Time, Value as Setting};
use figures::{assert_near, bare_scenario, run_into_sink};
use toml::Table;

/// Runs a built-in scenario with the given parameters and replacement events, and returns the relevant records.
fn run(name: &str, seed: u64, seconds: u64, settings: &[(&str, &str)], triggers: &str) -> Vec<Record> {
    let value = |text: &str| text.parse().map_or_else(|_| Setting::text(text), Setting::Number);
    let settings: Vec<_> = settings.iter().map(|(parameter, text)| (*parameter, value(text))).collect();
    let triggers: Table = toml::from_str(triggers).expect("cues are TOML");
    let mut records: Vec<Record> =
        run_into_sink(bare_scenario(name, &settings, |table| table.extend(triggers.clone())), seed, seconds as f64);
    records.retain(|record| matches!(record.what, RecordKind::Measure { .. } | RecordKind::Fact(_)));
    records
}

fn samples<'a>(records: &'a [Record], metric: &'a str) -> impl Iterator<Item = (Time, u64)> + 'a {
    records.iter().filter_map(move |record| match record.what {
        RecordKind::Measure { name, value } if name == metric => Some((record.at, value)),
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
        let detection: Vec<f64> = (0..20)
            .map(|index| {
                let at = 6_000_000 + index * 50_000;
                let trigger = format!(
                    "[[cues]]\nat = \"{at}us\"\nthen = [{{ cut = {{ between = [\"sender-1\", \"history\"] }} }}]\n"
                );
                let records = run("fault-tolerance", 1 + index, 16, &[("missed", &missed.to_string())], &trigger);
                let detection =
                    records.iter().find(|record| matches!(record.what, RecordKind::Fact(Event::Suspected { .. })));
                (detection.expect("the fault is detected").at.0 - at) as f64 / 1e6
            })
            .collect();
        // A probe in flight also fails when the link is cut, so about 0.1 s of the 1 s interval is detected earlier.
        assert_near(&format!("detected after {missed} probes"), mean(&detection), f64::from(missed) + 0.5 - 0.1, 0.1);
    }
}

/// Returns how many requests reach the new version, averaged over several seeds.
fn exposed_requests(strategy: &str, min_requests: &str) -> f64 {
    let trigger =
        "[[cues]]\nat = \"6s\"\nthen = [{ set = { node = \"deployer\", field = \"wants\", value = \"next\" } }]\n";
    let runs: Vec<f64> = (1..=30)
        .map(|seed| {
            let settings = [("strategy", strategy), ("enough", min_requests), ("fails", "0.5")];
            samples(&run("deployment", seed, 60, &settings, trigger), "met a mistake").count() as f64
        })
        .collect();
    mean(&runs)
}

#[test]
fn requests_exposed_to_a_bad_release_match_the_formula() {
    // Half a check interval, plus the delay to the load balancer. Requests in flight to or inside the servers by
    // then also reach the new version: 0.25 + 0.03 + 0.03 + 0.04 + 0.08 s.
    let (rate, reaction_time) = (40.0, 0.43);
    // A mean of 30 runs. Arrivals are Poisson, and the offset within the interval adds rate × 0.5 / √12.
    let tolerance = |fraction: f64| {
        let rate = rate * fraction;
        4.0 * ((rate * reaction_time + (rate * 0.5).powi(2) / 12.0) / 30.0).sqrt() + 0.5
    };
    for min_requests in [20.0, 60.0] {
        for (strategy, fraction) in [("canary", 1.0 / 9.0), ("blue-green", 1.0)] {
            let expected = min_requests + fraction * rate * reaction_time;
            let actual = exposed_requests(strategy, &min_requests.to_string());
            assert_near(&format!("{strategy}, evaluated after {min_requests}"), actual, expected, tolerance(fraction));
        }
    }
    // A rollback takes the server startup time plus, on average, one check interval. Old servers that are still
    // running take traffic again, so the result is somewhat lower.
    let expected = 20.0 + rate * (reaction_time + 2.0 + 0.25);
    assert_near("all at once", exposed_requests("all-at-once", "20"), expected, 25.0);
}

/// Returns the time to find the root cause and the number of services inspected, over several runs.
fn diagnose(tools: &str, seeds: u64, sampling_rate: &str) -> (Vec<f64>, Vec<f64>) {
    let trigger = "[[cues]]\nat = \"5s\"\nthen = [{ dial = { dial = \"tax\", value = 0.5 } }]\n";
    let (mut times, mut inspections) = (Vec::new(), Vec::new());
    for seed in 1..=seeds {
        let records = run("observability", seed, 240, &[("tools", tools), ("sampled", sampling_rate)], trigger);
        times.extend(samples(&records, "time to find").take(1).map(|(_, duration)| duration as f64 / 1e6));
        inspections.extend(samples(&records, "services looked into").take(1).map(|(_, count)| count as f64));
    }
    assert_eq!(times.len(), seeds as usize, "every run finds the root cause");
    (times, inspections)
}

#[test]
fn services_inspected_depends_on_available_telemetry() {
    // Without telemetry, the search is equally likely to end at each of 12 services: mean (n + 1) / 2, variance
    // (n² − 1) / 12. An inspection takes 5 s, plus a 40 ms round trip.
    let (times, inspections) = diagnose("nothing", 60, "0.2");
    let deviation = (143.0_f64 / 12.0 / 60.0).sqrt();
    assert_near("inspections without telemetry", mean(&inspections), 6.5, 4.0 * deviation);
    assert_near("seconds without telemetry", mean(&times), 6.5 * 5.04, 4.0 * 5.04 * deviation);
    // The front end and the tax service's caller look as bad as the culprit: over 1 inspection, but fewer than blind.
    let (_, inspections) = diagnose("logs", 40, "0.2");
    assert!((1.2..4.0).contains(&mean(&inspections)), "{} inspections with logs", mean(&inspections));
    let (_, inspections) = diagnose("metrics", 40, "0.2");
    assert_near("inspections with metrics", mean(&inspections), 1.0, 0.15);
}

#[test]
fn diagnosis_with_tracing_waits_for_the_first_sampled_failure() {
    let (dense, inspections) = diagnose("traces", 60, "1");
    assert_near("inspections with traces", mean(&inspections), 1.0, 0.05);
    // The alert fires after 3 failures, so a trace already exists and one inspection is enough.
    assert_near("seconds with full sampling", mean(&dense), 5.04, 0.3);
    let sampling_rate = 0.02;
    let (sparse, _) = diagnose("traces", 60, &sampling_rate.to_string());
    // Of 8 requests/s, 2/3 call the tax service, half of those fail, and 1 in 50 is traced. The wait is exponential,
    // minus the time elapsed before the alert, plus 0.5 s until the trace is evaluated.
    let rate = 8.0 * (2.0 / 3.0) * 0.5 * sampling_rate;
    let expected = 1.0 / rate + 0.5 + 5.04 - 3.0 * sampling_rate / rate;
    assert_near("seconds with 2% sampling", mean(&sparse), expected, 4.0 / rate / 60.0_f64.sqrt());
}
