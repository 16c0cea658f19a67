//! Tail latency and speedup when a request fans out: hedging, tied requests, stragglers.

use faultline::sim::Value as Setting;
use toml::Table;

use super::harness::{Samples, assert_near, constant, group, links, number, run};

use crate::shared::length::sample;

#[test]
fn fan_out_slow_fraction_matches_the_tail_formula() {
    for fanout in sample([1, 10, 40], 2, 3) {
        let samples = run("latency", 600, &[("fanout", number(fanout))], |_| ());
        // "sojourn" is the response time, in μs. A leaf takes about 100 ms, but 1 s or more for 1% of requests.
        let slow = samples.fraction_above("sojourn", 800_000);
        let expected = 1.0 - 0.99_f64.powi(fanout);
        let deviation = (expected * (1.0 - expected) / samples.count("sojourn")).sqrt();
        assert_near(&format!("{fanout} leaves"), slow, expected, 4.0 * deviation);
    }
    let settings = [("fanout", number(40)), ("hedge", Setting::text("300ms"))];
    let samples = run("latency", 600, &settings, |_| ());
    let slow = samples.fraction_above("sojourn", 800_000);
    // A hedged subrequest is slow only if both attempts are slow: 0.01² = 1e-4.
    assert_near("40 leaves, hedged", slow, 40.0 * 1e-4, 0.004);
    let subrequests = 40.0 * samples.count("sojourn");
    assert_near("hedged fraction", samples.count("hedges") / subrequests, 0.01, 0.002);
}

/// Makes task durations and link delays uniform.
fn uniform_durations(table: &mut Table) {
    group(table, "workers").insert("service".to_owned(), constant("300ms"));
    for (link, delay) in links(table).zip(["50ms", "20ms"]) {
        link.insert("delay".to_owned(), constant(delay));
    }
}

#[test]
fn speedup_follows_amdahls_law() {
    for workers in [1, 2, 4, 8, 16] {
        // "uses" is the number of workers that the coordinator may use.
        let samples = run("breaking-up-tasks", 300, &[("uses", number(workers))], uniform_durations);
        // The client's round trip takes 0.1 s and the serial part 1 s. Each of 32 tasks takes 300 ms + 2 × 20 ms.
        let expected = 0.1 + 1.0 + 32.0 * 0.34 / f64::from(workers);
        assert_near(&format!("a job with {workers} workers"), samples.mean("sojourn"), expected, 0.01);
    }
}

#[test]
fn stragglers_dominate_job_time_without_backup_tasks() {
    let slow = |hedge: &str| {
        let settings = [("uses", number(16)), ("hedge", Setting::text(hedge))];
        run("breaking-up-tasks", 4_000, &settings, |_| ()).fraction_above("sojourn", 3_500_000)
    };
    // Each of the 32 tasks is a 3 s straggler with probability 1/32.
    assert_near("jobs with a straggler", slow("0s"), 1.0 - (31.0 / 32.0_f64).powi(32), 0.05);
    assert_near("with backup tasks", slow("600ms"), 0.0, 0.05);
}

#[test]
fn tied_request_latency_matches_the_lesson() {
    let run = |settings: &[(&str, Setting)]| run("tied-requests", 1_800, settings, |_| ());
    let p90 = |samples: &Samples| samples.percentile("sojourn", 90);
    // With random routing, each server is an M/G/1 queue (Pollaczek-Khinchine). Links and the root add 143 ms.
    // Service times are lognormal with a median of 0.4 s and a p99 of 1.5 s. 2.326 is the standard normal p99.
    // 8 servers share 11 requests/s. `square` is the second moment of the service time, and 0.16 is 0.4².
    let (untied, variance) = (run(&[]), libm::pow(libm::log(1.5 / 0.4) / 2.326, 2.0));
    let (rate, mean, square) = (11.0 / 8.0, 0.4 * libm::exp(variance / 2.0), 0.16 * libm::exp(2.0 * variance));
    assert_near("one server", untied.mean("sojourn"), 0.143 + mean + rate * square / (2.0 - 2.0 * rate * mean), 0.08);
    assert!(p90(&untied) > 2.0);
    let (two, tied) = (("fanout", Setting::Number(2.0)), ("tied", Setting::Flag(true)));
    assert_near("canceled on completion", p90(&run(&[two.clone(), ("cancel", Setting::Flag(true))])), 1.5, 0.1);
    assert_near("tied", p90(&run(&[two, tied.clone()])), 1.2, 0.1);
    let delayed = run(&[tied, ("hedge", Setting::Text("100ms".into()))]);
    assert_near("second requests saved", 1.0 - delayed.count("hedges") / delayed.count("arrivals"), 0.4, 0.05);
}
