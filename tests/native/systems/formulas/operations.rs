//! Failure detection, deployment strategies and diagnosis.

use faultline::sim::Value as Setting;

use super::harness::{Samples, assert_near, mean, run_into_sink, scenario_without_events, schedule};

use crate::shared::length::sample;

/// Runs a built-in scenario whose only scheduled event is `action` at time `at`.
fn run_with_action(name: &str, seed: u64, seconds: u64, settings: &[(&str, &str)], at: &str, action: &str) -> Samples {
    let value = |text: &str| text.parse().map_or_else(|_| Setting::text(text), Setting::Number);
    let settings: Vec<_> = settings.iter().map(|(parameter, text)| (*parameter, value(text))).collect();
    run_into_sink(scenario_without_events(name, &settings, |table| schedule(table, at, action)), seed, seconds as f64)
}

/// Injects faults at 20 offsets within the probe interval.
#[test]
fn detection_time_matches_probe_threshold_and_interval() {
    // "missed" is the number of failed probes after which the operator suspects a sender.
    for missed in [3, 4, 6] {
        let detection: Vec<f64> = (0..20)
            .map(|index| {
                let at = 6_000_000 + index * 50_000;
                let cut = "cut = { between = ['sender-1', 'history'] }";
                let samples = run_with_action(
                    "fault-tolerance",
                    1 + index,
                    16,
                    &[("missed", &missed.to_string())],
                    &format!("{at}us"),
                    cut,
                );
                (samples.event_times("suspected").first().expect("the fault is detected").0 - at) as f64 / 1e6
            })
            .collect();
        // A probe in flight also fails when the link is cut, so about 0.1 s of the 1 s interval is detected earlier.
        assert_near(&format!("detected after {missed} probes"), mean(&detection), f64::from(missed) + 0.5 - 0.1, 0.1);
    }
}

/// Returns how many requests reach the new version, averaged over several seeds.
fn exposed_requests(strategy: &str, min_requests: &str) -> f64 {
    // "wants" is the target version, and "next" is the new version.
    let deploy = "set = { node = 'deployer', field = 'wants', value = 'next' }";
    let runs: Vec<f64> = (1..=30)
        .map(|seed| {
            // "enough" is the minimum number of requests before evaluation. "fails" is the new version's error rate.
            let settings = [("strategy", strategy), ("enough", min_requests), ("fails", "0.5")];
            // "met a mistake" counts exposed requests: all that the buggy version handles, whether or not they fail.
            run_with_action("deployment", seed, 60, &settings, "6s", deploy).count("met a mistake")
        })
        .collect();
    mean(&runs)
}

#[test]
fn requests_exposed_to_a_bad_release_match_the_formula() {
    // Clients send 40 requests/s. The reaction time is the sum of:
    // - 0.25 s, half of the deployer's 500 ms scrape interval;
    // - 0.03 s for the counters to reach the deployer, and 0.03 s for the rollback to reach the load balancer;
    // - 0.04 s of link delay and 0.08 s of service time, for requests already sent to a server but not yet counted.
    let (rate, reaction_time) = (40.0, 0.43);
    // A mean of 30 runs. Arrivals are Poisson, and the offset within the interval adds rate × 0.5 / √12.
    let tolerance = |fraction: f64| {
        let rate = rate * fraction;
        4.0 * ((rate * reaction_time + (rate * 0.5).powi(2) / 12.0) / 30.0).sqrt() + 0.5
    };
    // The canary is 1 of 9 servers, beside the 8 old ones. Blue-green sends all traffic to the new version.
    for min_requests in sample([20.0, 60.0], 1, 2) {
        for (strategy, fraction) in [("canary", 1.0 / 9.0), ("blue-green", 1.0)] {
            let expected = min_requests + fraction * rate * reaction_time;
            let actual = exposed_requests(strategy, &min_requests.to_string());
            assert_near(&format!("{strategy}, evaluated after {min_requests}"), actual, expected, tolerance(fraction));
        }
    }
    // This rollback must also start old servers (2 s) and wait for the deployer's next tick (0.25 s, half an interval).
    // Old servers that are still running take traffic again, so the result is somewhat lower.
    let expected = 20.0 + rate * (reaction_time + 2.0 + 0.25);
    assert_near("all at once", exposed_requests("all-at-once", "20"), expected, 25.0);
}

/// Returns the time to find the root cause and the number of services inspected, over several runs.
fn diagnose(tools: &str, seeds: u64, sampling_rate: &str) -> (Vec<f64>, Vec<f64>) {
    // Sets the parameter "tax", the error rate of the tax service.
    let fault = "dial = { dial = 'tax', value = 0.5 }";
    let (mut times, mut inspections) = (Vec::new(), Vec::new());
    for seed in 1..=seeds {
        // "tools" is the available telemetry, and "sampled" is the fraction of requests that are traced.
        let settings = [("tools", tools), ("sampled", sampling_rate)];
        let samples = run_with_action("observability", seed, 240, &settings, "5s", fault);
        times.extend(samples.values("time to find").first().map(|duration| *duration as f64 / 1e6));
        inspections.extend(samples.values("services looked into").first().map(|count| *count as f64));
    }
    assert_eq!(times.len(), seeds as usize, "every run finds the root cause");
    (times, inspections)
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_services_inspected_depends_on_available_telemetry() {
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
#[ignore = "slow: make test-long runs it"]
fn slow_diagnosis_with_tracing_waits_for_the_first_sampled_failure() {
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
