//! The universal scalability law.

use super::harness::{assert_near, keep_groups, run_stripped, set_config};

/// Returns the capacity in machines, from sending one request per machine at once and timing the last response.
fn capacity(machines: i64) -> f64 {
    let samples = run_stripped("scaling", 1, 30, |table| {
        keep_groups(
            table,
            &[("same-crowd", 1), ("balancer", 1), ("many", machines), ("shared", 1)],
            &[("shared", "100us")],
        );
        let rate = machines as f64 / 20.0;
        // Sends one batch with sequential keys ("about"). "limit" is the total number of requests.
        let crowd =
            format!("rate = {rate:?}\nbatch = {machines}\nspacing = 'regular'\nabout = 'in-turn'\nlimit = {machines}");
        set_config(table, "same-crowd", &crowd);
        set_config(table, "balancer", "choice = 'round-robin'");
        // "spread" is the distribution of the service time, and "share" is the serial fraction.
        set_config(table, "many", "spread = 'constant'\nwork = '200ms'\nshare = 0.05");
    });
    // The response times of "same-crowd", in μs. One request alone needs 200,000 μs of work.
    let response_times = samples.values("sojourn of class 1");
    assert_eq!(response_times.len() as i64, machines);
    machines as f64 * 200_000.0 / response_times.iter().copied().max().expect("not empty") as f64
}

#[test]
fn capacity_and_its_peak_match_the_universal_scalability_law() {
    // An update is 1/20 of the work, and propagating it to one replica is 1/1000: 2 × 0.1 ms of 200 ms.
    let (alpha, beta) = (0.05, 0.001);
    let usl = |n: f64| n / (1.0 + alpha * (n - 1.0) + beta * n * (n - 1.0));
    for machines in [1, 2, 4, 8, 16, 31, 48, 64] {
        let n = f64::from(machines);
        // The law does not model the round trip to the directory, which adds one β overall.
        assert_near(&format!("capacity of {machines}"), capacity(machines.into()), usl(n), usl(n) * beta + 1e-9);
    }
    let best = (28..=34).max_by(|a, b| capacity(*a).total_cmp(&capacity(*b))).expect("not empty");
    let published = ((1.0 - alpha) / beta).sqrt();
    assert_near("peak capacity", best as f64, published, 0.5);
    assert_near("published peak", published, 30.82, 0.005);
}
