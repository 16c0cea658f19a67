//! Refused connections, warm and flushed caches, fallbacks, and the faults of groups that grow.

use super::designs::{compare, design, run_design, values};

const USERS: &str = "users generator; config = { rate = 50, timeout = '2s' }";
const API: &str = "api server; cores = 64, service_time.constant = '1ms'";

/// Returns the rate of a metric in A, from the start of the run.
fn rate(design: &str, metric: &str, options: &[&str]) -> f64 {
    let charted = format!(
        "{design}\ncharts = [{{ title = 'Rate', lines = [{{ metric = '{metric}', stat = 'rate', name = 'x' }}] }}]"
    );
    values(&compare(&charted, options), "Rate: x")[0]
}

#[test]
fn least_connections_avoids_a_silent_server_and_favors_one_that_refuses() {
    let users = "users generator; config = { rate = 150, timeout = '2s' }";
    let balancer = "lb dispatcher; config = { policy = 'least-connections', timeout = '2s' }";
    let api = "api server; count = 3, cores = 20, service_time.exponential.mean = '50ms'";
    let shop = design(&[users, balancer, api], &["users lb", "lb api"], "");
    let goodput = |fault| values(&compare(&shop, &["--fault", fault, "--until", "10s"]), "Goodput")[0];
    assert!(goodput("kill api-1 at 0s") > 135.0);
    assert!(goodput("refuse api-1 at 0s") < 60.0);
}

#[test]
fn a_process_that_dies_resets_the_requests_that_it_holds() {
    let users = "users generator; config = { rate = 50 }";
    let slow = "db sql-database; cores = 100, service_time.constant = '1s'";
    let shop = design(&[users, API, slow], &["users api", "api db"], "");
    let result = compare(&shop, &["--fault", "refuse api at 5s", "--until", "10s"]);
    assert!(result["findings"]["a"]["requests"]["waiting"].as_u64() < Some(3), "no request is left without a reply");
}

fn cached(cache: &str) -> String {
    let users = "users generator; config = { rate = 270, keys = 1000, timeout = '2s' }";
    let api = format!("{API}, config.blocking = false");
    let db = "db sql-database; cores = 3, queue_size = 100000, service_time.constant = '75ms'";
    let arrows = ["users api", "api cache; timeout = '100ms'", "api db; requests = 'cache-misses', timeout = '1s'"];
    design(&[users, &api, cache, db], &arrows, "")
}

#[test]
fn a_warm_cache_carries_the_load_until_it_is_flushed() {
    for cache in [
        "config = { ttl = '1h', size = 900, warm = true }",
        "count = 3, config = { ttl = '1h', size = 320, warm = true }",
    ] {
        let shop = cached(&format!("cache cache; {cache}"));
        let [warm, cold] = values(&compare(&shop, &["--until", "10s", "--set-b", "cache.warm=false"]), "Goodput");
        assert!(warm > 255.0 && cold < 50.0, "{cache}: {warm} and {cold}");
    }
    let shop = cached("cache cache; config = { ttl = '1h', size = 900, warm = true }");
    let result = compare(&shop, &["--fault", "flush cache at 5s", "--until", "15s"]);
    let summary = result["findings"]["summary"].as_str().unwrap();
    for phrase in ["The cause was “flush cache” at 5 s", "The bottleneck was db", "the cache was cold"] {
        assert!(summary.contains(phrase), "{summary}");
    }
}

#[test]
fn a_time_to_live_can_count_from_the_end_of_a_slow_load() {
    let users = "users generator; config = { rate = 20, keys = 1, timeout = '10s' }";
    let groups = [users, "cache cache; config.ttl = '2s'", "db sql-database; service_time.constant = '2.5s'"];
    let shop = design(&groups, &["users cache", "cache db"], "");
    assert_eq!(rate(&shop, "hits", &["--until", "45s"]), 0.0);
    // Each cycle loads for 2.5 s and hits for 2 s.
    let hits = rate(&shop, "hits", &["--until", "45s", "--set", "cache.ttl_from_store=true"]);
    assert!((hits / 20.0 - 2.0 / 4.5).abs() < 0.06, "{hits}");
}

fn with_fallback(fallback: &str) -> String {
    let groups = [USERS, API, "main external-api; cores = 50", "spare external-api; cores = 50"];
    design(&groups, &["users api", fallback, "api main; timeout = '500ms'"], "")
}

#[test]
fn a_fallback_is_called_only_when_its_main_call_fails() {
    for order in ["api.call_order=sequential", "api.call_order=parallel"] {
        let shop = with_fallback("api spare; fallback_for = 'main', timeout = '900ms'");
        let errors = |faults: &[&str]| {
            values(&compare(&shop, &[faults, &["--until", "6s", "--set", order]].concat()), "Error rate")[0]
        };
        assert_eq!([errors(&["--fault=kill spare at 0s"]), errors(&["--fault=kill main at 0s"])], [0.0; 2], "{order}");
        assert_eq!(errors(&["--fault=kill spare at 0s", "--fault=kill main at 0s"]), 100.0, "{order}");
    }
}

#[test]
fn a_fallback_must_replace_another_call() {
    for (target, error) in [("mian", "\"api\" does not call \"mian\""), ("spare", "form a cycle")] {
        let shop = with_fallback(&format!("api spare; fallback_for = '{target}'"));
        run_design("run", &shop, &[]).expect(2, &["links[1].call.fallback_for", error]);
    }
}

#[test]
fn a_fault_on_a_group_covers_the_replicas_that_are_added_while_it_lasts() {
    let shop = |events: &str| design(&[USERS, API], &["users api"], &format!("events = [{events}]"));
    let add = "{ at = '2s', then = [{ add.what = 'api' }] }";
    let errors = |design: &str, fault| values(&compare(design, &["--fault", fault, "--until", "20s"]), "Error rate")[0];
    for fault in ["kill api at 0s for 30s", "kill api* at 0s", "pause api at 0s", "isolate api at 0s"] {
        assert_eq!(errors(&shop(add), fault), 100.0, "{fault}");
    }
    assert!(errors(&shop(add), "kill api-1 at 0s") < 70.0, "a fault on one node does not spread");
    assert!(errors(&shop(add), "kill api at 0s for 1s") < 10.0, "nor does one that has ended");
    let p50 = values(&compare(&shop(add), &["--fault", "slow api x100 at 0s", "--until", "20s"]), "Latency p50")[0];
    assert!(p50 > 100.0, "{p50}");
}

#[test]
fn autoscaled_workers_do_not_escape_a_slowdown() {
    let worker = "worker consumer; count = 2, service_time.constant = '50ms', config.poll = '50ms'";
    let scaler = "hpa autoscaler; config = { metric = 'queue-depth', min = 2, max = 4 }";
    let pipeline = design(&[USERS, "jobs queue", worker, scaler], &["users jobs", "jobs worker"], "")
        .replace("links = [", "links = [{ between = ['hpa', 'worker'] },");
    let result = compare(&pipeline, &["--fault", "slow worker x20 at 0s", "--until", "40s"]);
    assert!((90.0..=160.0).contains(&values(&result, "Jobs finished")[0]), "4 workers finish at most 4 jobs/s");
}

#[test]
fn counting_requests_in_flight_without_a_timeout_gets_a_warning() {
    let warns = |settings: &str| {
        let groups = [USERS, &format!("lb dispatcher; config = {{ {settings} }}"), "api server; count = 3"];
        let result = run_design("check", &design(&groups, &["users lb", "lb api"], ""), &[]);
        (result.stdout + &result.stderr).contains("a restarted replica gets almost none")
    };
    let settings =
        ["policy = 'least-connections'", "policy = 'least-connections', timeout = '2s'", "policy = 'random'"];
    assert_eq!(settings.map(warns), [true, false, false]);
}

#[test]
fn a_fast_clock_does_not_stop_replication() {
    let writers = "users generator; config = { rate = 200, write_fraction = 1, timeout = '1s' }";
    let db = "db sql-database; count = 2, config = { replication = 'synchronous', replication_lag = '5ms' }";
    let drift = "events = [{ at = '1s', then = [{ clock = { node = 'db', drift = 50 } }] }]";
    let result = compare(&design(&[writers, db], &["users db"], drift), &["--until", "5s"]);
    let goodput = values(&result, "Goodput")[0];
    assert!(goodput > 180.0, "{goodput} of 200 writes per second were acknowledged");
}

/// `docs/incidents.md` states both differences from the real systems.
#[test]
fn the_stated_differences_from_patroni_and_kubernetes_hold() {
    let writers = "users generator; config = { rate = 50, write_fraction = 1, timeout = '1s' }";
    let db =
        "db sql-database; count = 2, config = { replication = 'synchronous', strict = false, failover_time = '2s' }";
    let faults = ["--fault=kill db-2 at 3s for 10s", "--fault=kill db-1 at 12s", "--until=20s"];
    assert!(values(&compare(&design(&[writers, db], &["users db"], ""), &faults), "Lost writes")[0] > 100.0);

    let scaler = "hpa autoscaler; config = { metric = 'utilization', every = '5s', stabilization = '10s' }";
    let events = "events = [{ at = '1s', then = [{ kill.node = 'api-3' }, { kill.node = 'api-4' }] }]";
    let shop = design(&[USERS, &format!("{API}, count = 4"), scaler], &["users api"], events)
        .replace("links = [", "links = [{ between = ['hpa', 'api'] },");
    assert!(run_design("trace", &shop, &["--until", "11s"]).stdout.contains("scales from 4 to 1 replicas"));
}
