//! Response times of shared and separate queues.

use faultline::sim::Value as Setting;

use super::harness::{assert_near, erlang_c, keep_groups, number, run, run_stripped, set_config, set_link_delays};

/// Returns the mean response time of an M/M/c queue with a mean service time of 1.
fn mean_response_time(servers: u32, utilization: f64) -> f64 {
    1.0 + erlang_c(servers, utilization * f64::from(servers)) / (f64::from(servers) * (1.0 - utilization))
}

#[test]
fn erlang_c_matches_published_tables() {
    assert_near("M/M/1, 70% utilization", mean_response_time(1, 0.7), 1.0 / 0.3, 1e-9);
    // Two servers: 1 / (1 − utilization²).
    assert_near("M/M/2, 50% utilization", mean_response_time(2, 0.5), 4.0 / 3.0, 1e-9);
}

#[test]
fn load_balancing_latency_matches_queueing_theory() {
    // "sojourn" is the response time, here divided by the mean service time of 0.5 s.
    // The utilization is 11.2 requests/s × 0.5 s / 8 workers = 0.7.
    let response_time = |settings: &[(&str, Setting)]| {
        run("task-delegation", 4_000, settings, |table| set_link_delays(table, "0s")).mean("sojourn") / 0.5
    };
    let choice = |text: &str| ("choice", Setting::text(text));
    assert_near("random routing", response_time(&[choice("random")]), mean_response_time(1, 0.7), 0.2);
    // Mitzenmacher's fixed point for two choices among infinitely many servers: the sum of utilization^(2^i − 2). With 8
    // servers the result is slightly higher.
    let two_choices: f64 = (1..=6).map(|i| 0.7_f64.powi((1 << i) - 2)).sum();
    assert_near("two choices", response_time(&[choice("choices")]), two_choices, 0.12);
    assert_near(
        "shared queue",
        // "window" limits the requests in flight per worker, so the others wait at the load balancer.
        response_time(&[choice("least-connections"), ("window", number(1))]),
        mean_response_time(8, 0.7),
        0.04,
    );
}

#[test]
fn splitting_a_service_costs_a_hop_and_pooled_capacity() {
    let samples = run("specialised-parts", 4_000, &[], |_| ());
    // Class 0 uses the monolith (10 requests/s, 3 cores). Classes 3 and 5 use single-core services (4 and 2
    // requests/s). The mean service time is 0.15 s. Links add 0.1 s per round trip, or 0.2 s through a load balancer.
    assert_near("monolith", samples.mean("sojourn of class 0"), 0.1 + 0.15 * mean_response_time(3, 0.5), 0.01);
    assert_near("browse service", samples.mean("sojourn of class 3"), 0.2 + 0.15 * mean_response_time(1, 0.6), 0.03);
    assert_near("payment service", samples.mean("sojourn of class 5"), 0.2 + 0.15 * mean_response_time(1, 0.3), 0.02);
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_noisy_neighbor_slowdown_matches_processor_sharing() {
    let samples = run("cloud", 3_000, &[("neighbour", number(40))], |table| {
        // The formula does not model timeouts, so no request may time out.
        for group in ["people", "fronts", "neighbour"] {
            set_config(table, group, "timeout = '0s'\nbreaker = 0");
        }
    });
    // The mean service time of a host is 30 ms.
    let time = |utilization: f64| 0.030 / (1.0 - utilization);
    // Each of the 4 hosts gets a quarter of 30 requests/s. Those in north-a also get half of 40 requests/s.
    let (home, away) = (time((7.5 + 20.0) * 0.030), time(7.5 * 0.030));
    // The round trip: 0.5 ms between machines, 0.5 ms more between zones, and the load balancer itself.
    // "gathered" is the fan-out latency at the front ends. Class 2 is the neighbor's traffic.
    assert_near("shop with a noisy neighbor", samples.mean("gathered"), (home + away) / 2.0 + 0.0021, 0.008);
    assert_near("noisy neighbor", samples.mean("sojourn of class 2"), home + 0.024, 0.012);
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_waiting_times_match_erlang_c_for_a_shared_queue_and_mm1_for_separate_queues() {
    let (work, utilization) = (0.2, 0.8);
    for cores in [1, 4, 8] {
        let rate = utilization * f64::from(cores) / work;
        let seconds = 12_000;
        let scaled_up = run_stripped("scaling", 1, seconds, |table| {
            keep_groups(table, &[("crowd", 1), ("one", 1)], &[]);
            set_config(table, "crowd", &format!("rate = {rate:?}"));
            // "share" is the serial fraction of each request.
            set_config(table, "one", &format!("cores = {cores}\nshare = 0.0\nresize = '0s'"));
        });
        let expected = erlang_c(cores, utilization * f64::from(cores)) / (f64::from(cores) / work - rate);
        // Samples are correlated: a busy period lasts about 1 / (1 − ρ)² services, so the effective count is lower.
        let tolerance = expected * 0.12;
        assert_near(&format!("one queue for {cores}"), scaled_up.mean("waited for a core"), expected, tolerance);
        if cores > 1 {
            let scaled_out = run_stripped("scaling", 2, seconds, |table| {
                keep_groups(table, &[("same-crowd", 1), ("balancer", 1), ("many", cores.into())], &[]);
                set_config(table, "same-crowd", &format!("rate = {rate:?}"));
                set_config(table, "balancer", "choice = 'random'");
                set_config(table, "many", "share = 0.0");
            });
            let mm1_wait = utilization / (1.0 - utilization) * work;
            assert_near(
                &format!("a queue for each of {cores}"),
                scaled_out.mean("waited for a core"),
                mm1_wait,
                mm1_wait * 0.1,
            );
        }
    }
}
