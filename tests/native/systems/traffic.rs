//! Load balancing, retry storms, queues, scaling and caches. Each protection works, and its absence is detected.

use std::rc::Rc;

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{FaultPlan, Run, SimAction, Sink, Tree, builtin, schema};
use faultline::sim::{Time, Value};

use crate::shared::assert_golden;
use crate::shared::binary::stdout;
use crate::shared::sim::{scenario, secs, simulate, violated_checks};

/// Runs a built-in scenario with these parameters until the given time.
fn run(name: &str, parameters: &[(&str, Value)], seed: u64, until: u64) -> (Run, Vec<Record>) {
    run_with_faults(name, parameters, "[]", seed, until)
}

/// Counts the samples of a metric.
fn count_samples(records: &[Record], name: &str) -> usize {
    let is_match = |record: &&Record| matches!(record.what, RecordKind::Measure { name: metric, .. } if metric == name);
    records.iter().filter(is_match).count()
}

#[test]
fn load_aware_balancing_avoids_a_slow_server() {
    for (policy, is_load_aware) in
        [("peak-ewma", true), ("least-connections", true), ("round-robin", false), ("random", false)]
    {
        for seed in 1..=4 {
            let (run, _) = run("balancing", &[("choice", Value::text(policy))], seed, 60);
            let expected: &[&str] = if is_load_aware { &[] } else { &["nobody-waits-long"] };
            assert_eq!(violated_checks(&run), expected, "{policy}, seed {seed}");
        }
    }
}

#[test]
fn retry_storm_persists_without_mitigation() {
    let number = |name, value: f64| (name, Value::Number(value));
    let text = |name, value: &str| (name, Value::text(value));
    let no_budget = || number("ratio", 0.0);
    let cases = [
        (vec![], true),
        (vec![no_budget()], false),
        (vec![number("ratio", 0.4)], false),
        (vec![no_budget(), number("retries", 0.0)], true),
        (vec![no_budget(), number("breaker", 5.0)], true),
        (vec![no_budget(), text("deadline", "1s")], true),
        (vec![no_budget(), number("limit", 25.0)], true),
        (vec![no_budget(), number("longest", 20.0)], true),
        (vec![no_budget(), text("target", "200ms")], true),
        (vec![no_budget(), number("lifo", 20.0)], true),
        // Backoff only spreads the storm out, and a window only moves the queue.
        (vec![no_budget(), text("backoff", "exponential")], false),
        (vec![no_budget(), number("window", 20.0)], false),
    ];
    for (parameters, recovers) in cases {
        for seed in 1..=3 {
            let (run, _) = run("overload", &parameters, seed, 45);
            let expected: &[&str] = if recovers { &[] } else { &["well-again"] };
            assert_eq!(violated_checks(&run), expected, "{parameters:?}, seed {seed}");
        }
    }
}

/// Counts the messages acknowledged to clients from a start time on.
struct AckCounter {
    from: Time,
    count: u64,
}

impl Sink for AckCounter {
    fn take(&mut self, record: Record) {
        self.count +=
            u64::from(record.at >= self.from && matches!(record.what, RecordKind::Fact(Event::Accepted { .. })));
    }
}

#[test]
fn chat_keeps_its_properties_and_throughput_at_fifty_times_the_load() {
    // 300 clients send 450 messages/s and poll 100 times/s. The history leader handles 1000 requests/s, so not every
    // request can be retried. Half of the messages must get through.
    for (name, min_rate) in [("chat", 225), ("chat-pair", 0)] {
        let mut document = builtin(name).unwrap();
        document.groups.iter_mut().find(|group| group.name == "clients").unwrap().count = 300;
        let mut run = Run::new(Rc::new(document), 20260).unwrap();
        let mut acks = AckCounter { from: secs(5), count: 0 };
        run.run_until(secs(15), &mut acks);
        assert!(violated_checks(&run).is_empty(), "{name}: {:?}", run.violations().first());
        assert!(acks.count >= min_rate * 10, "{name}: {} acknowledged in 10 s", acks.count);
    }
}

#[test]
fn expired_requests_are_dropped_only_when_deadlines_are_enforced() {
    let parameters = [("ratio", Value::Number(0.0)), ("deadline", Value::text("1s"))];
    let (_, records) = run("overload", &parameters, 1, 45);
    assert!(count_samples(&records, "too late") > 40, "requests held for over 1 s expire");
    let mut document = builtin("overload").unwrap();
    let server = document.groups.iter_mut().find(|group| group.name == "server").expect("a server");
    server.config.insert("heed".to_owned(), Value::Flag(false));
    let mut run = Run::new(Rc::new(document), 1).unwrap();
    let mut records = Vec::new();
    for (parameter, value) in parameters {
        run.act(&SimAction::Dial { dial: parameter.to_owned(), value }, &mut records).unwrap();
    }
    run.run_until(secs(45), &mut records);
    assert_eq!(count_samples(&records, "too late"), 0);
}

#[test]
fn circuit_breaker_opens_half_opens_and_closes() {
    let actual = stdout(&[
        "trace",
        "overload",
        "--set",
        "ratio=0",
        "--set",
        "breaker=5",
        "--until",
        "25s",
        "--kind",
        "note,held,released",
    ]);
    assert_golden!("traffic/breaker.txt", actual);
}

/// Returns the built-in scenario with parameters and fault plans, as in swarm testing.
fn run_with_faults(name: &str, parameters: &[(&str, Value)], plans: &str, seed: u64, until: u64) -> (Run, Vec<Record>) {
    let settings: Vec<_> =
        parameters.iter().map(|(parameter, value)| ((*parameter).to_owned(), value.clone())).collect();
    let mut document = builtin(name).unwrap().with_settings(&settings).expect("known parameters");
    let plans: Vec<FaultPlan> = schema::read(&Tree::from_json(plans).unwrap()).expect("plans");
    document.plans.extend(plans);
    simulate(document, seed, secs(until))
}

fn count_processed(records: &[Record]) -> usize {
    records.iter().filter(|record| matches!(record.what, RecordKind::Fact(Event::Worked { .. }))).count()
}

const FAULT_PLANS: &str = r#"[
    {"faults": ["kill", "pause", "isolate"], "targets": ["queue", "ledger"], "every": "2s", "repair": "500ms"},
    {"faults": ["kill"], "targets": ["consumers"], "every": "2s", "repair": "3s", "most": 3}]"#;

#[test]
fn messages_take_effect_exactly_once_under_crashes() {
    for seed in 1..=10 {
        let (run, records) = run_with_faults("queue", &[], FAULT_PLANS, seed, 70);
        assert_eq!(violated_checks(&run), [""; 0], "seed {seed}");
        // 180 messages would be sent in 70 s if the queue were always available.
        assert!(count_processed(&records) > 50, "seed {seed}: {}", count_processed(&records));
        assert!(count_samples(&records, "delivered again") > 0, "seed {seed}: a consumer crashes while processing");
    }
}

#[test]
fn lost_and_duplicated_messages_are_detected() {
    let text = |name, value: &str| (name, Value::text(value));
    let cases = [
        (vec![text("deletes", "before-delivery"), ("unique", Value::Flag(false))], "at-least-once"),
        (vec![text("answers", "before-disk")], "at-least-once"),
        (vec![text("visibility", "500ms"), ("unique", Value::Flag(false))], "at-most-once"),
    ];
    for (parameters, check) in cases {
        let violating_seeds = (1..=10).filter(|seed| {
            let (run, _) = run_with_faults("queue", &parameters, FAULT_PLANS, *seed, 60);
            let violated = violated_checks(&run);
            assert!(violated.iter().all(|name| name == check), "{parameters:?}, seed {seed}: {violated:?}");
            !violated.is_empty()
        });
        assert!(violating_seeds.count() >= 3, "{parameters:?}: too few seeds expose the bug");
    }
}

#[test]
fn poison_messages_go_to_the_dead_letter_queue() {
    let (run, records) = run("queue", &[("poison", Value::Number(10.0)), ("visibility", Value::text("2s"))], 1, 60);
    assert_eq!(violated_checks(&run), [""; 0], "a dead letter is not lost");
    let (dead, processed) = (count_samples(&records, "dead letters"), count_processed(&records));
    assert!(dead >= 8 && processed > 110, "{dead} dead letters, {processed} processed");
}

#[test]
fn an_autoscaler_follows_the_load_and_loses_nothing() {
    for seed in 1..=5 {
        let mut run = Run::new(scenario("autoscaling"), seed).unwrap();
        let servers = |run: &Run| run.world.nodes().filter(|(_, node)| node.kind == "server").count();
        run.run_until(secs(11), &mut ());
        assert!((2..=8).contains(&servers(&run)), "seed {seed}: {}", servers(&run));
        run.run_until(secs(49), &mut ());
        // 16 requests/s × (0.3 s + 2 × 0.08 s) would be 6.1 in flight without queueing.
        assert!((6..=12).contains(&servers(&run)), "seed {seed}: {}", servers(&run));
        // Scaling happens one server at a time, at most every 8 s.
        run.run_until(secs(160), &mut ());
        assert!((2..=6).contains(&servers(&run)), "seed {seed}: {}", servers(&run));
        assert_eq!(violated_checks(&run), [""; 0], "seed {seed}");
    }
}

#[test]
fn autoscaler_misconfigurations_are_detected() {
    let cases = [
        ("cooldown", Value::text("0s"), "steady"),
        ("drain", Value::Flag(false), "nothing-lost"),
        ("announced", Value::Flag(false), "nothing-lost"),
    ];
    for (parameter, value, check) in cases {
        let violating_seeds = (1..=5).filter(|seed| {
            let (run, _) = run("autoscaling", &[(parameter, value.clone())], *seed, 110);
            let violated = violated_checks(&run);
            assert!(violated.iter().all(|name| name == check), "{parameter}, seed {seed}: {violated:?}");
            !violated.is_empty()
        });
        assert!(violating_seeds.count() >= 2, "{parameter}: too few seeds expose the bug");
    }
}

#[test]
fn cache_expiry_causes_a_stampede_unless_mitigated() {
    for (protection, protects) in [("none", false), ("single-flight", true), ("early", true), ("stale", true)] {
        for seed in 1..=3 {
            let (run, records) = run("cache", &[("protection", Value::text(protection))], seed, 60);
            let expected: &[&str] = if protects { &[] } else { &["no-stampede"] };
            assert_eq!(violated_checks(&run), expected, "{protection}, seed {seed}");
            assert!(count_samples(&records, "hits") > 2_000, "{protection}: the cache serves hits");
        }
    }
}

#[test]
fn long_grace_period_serves_overly_stale_responses() {
    let kill = r#"[{"faults": ["kill"], "targets": ["store"], "every": "15s", "repair": "8s", "from": "10s"}]"#;
    let stale = ("protection", Value::text("stale"));
    for seed in 1..=3 {
        let (run, _) = run_with_faults("cache", std::slice::from_ref(&stale), kill, seed, 60);
        assert_eq!(violated_checks(&run), [""; 0], "seed {seed}");
        let (run, _) = run_with_faults("cache", &[stale.clone(), ("grace", Value::text("60s"))], kill, seed, 60);
        assert_eq!(violated_checks(&run), ["fresh"], "seed {seed}");
    }
}

#[test]
fn small_cache_retains_popular_keys() {
    let hit_rate = |size: f64| {
        let (_, records) = run("cache", &[("size", Value::Number(size))], 1, 40);
        count_samples(&records, "hits") as f64 / count_samples(&records, "arrivals") as f64
    };
    // The 10 most popular of 40 keys get ln 11 / ln 41 = 65% of requests, provided that they stay cached.
    let (small, large) = (hit_rate(10.0), hit_rate(100.0));
    assert!((0.3..0.65).contains(&small) && large > small + 0.15, "{small} and {large}");
}

#[test]
fn message_is_redelivered_after_a_consumer_crash() {
    let actual = stdout(&["trace", "queue", "--from", "4s", "--until", "12s", "--kind", "crashed,lost,worked,note"]);
    assert_golden!("traffic/queue.txt", actual);
}

#[test]
fn autoscaler_adds_servers_under_load_and_removes_idle_ones() {
    let actual = stdout(&["trace", "autoscaling", "--until", "70s", "--kind", "note,booted,removed"]);
    assert_golden!("traffic/autoscaling.txt", actual);
}
