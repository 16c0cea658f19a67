//! Compares the numbers quoted in lessons with long runs that have only the faults that the formulas model.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use faultline::scenario::Run;
use faultline::sim::{Time, Value as Setting};
use figures::{Samples, assert_near, bare_scenario, constant, edited_scenario, run_into_sink, set_link_delays};
use toml::{Table, Value};

use crate::shared::figures;

/// Runs a modified built-in scenario and returns its metrics.
fn run(name: &str, seconds: u64, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> Samples {
    run_into_sink(bare_scenario(name, settings, edit), 1, seconds as f64)
}

fn number(value: u32) -> Setting {
    Setting::Number(f64::from(value))
}

/// Returns the mean response time of an M/M/c queue with a mean service time of 1 and utilization `utilization` (Erlang C).
fn mean_response_time(servers: u32, utilization: f64) -> f64 {
    let load = utilization * f64::from(servers);
    // Erlang B by its recurrence, then C.
    let blocked = (1..=servers).fold(1.0, |previous, n| load * previous / (f64::from(n) + load * previous));
    let wait_probability = blocked / (1.0 - utilization * (1.0 - blocked));
    1.0 + wait_probability / (f64::from(servers) * (1.0 - utilization))
}

#[test]
fn erlang_c_matches_published_tables() {
    assert_near("M/M/1, 70% utilization", mean_response_time(1, 0.7), 1.0 / 0.3, 1e-9);
    // Two servers: 1 / (1 − busy²).
    assert_near("M/M/2, 50% utilization", mean_response_time(2, 0.5), 4.0 / 3.0, 1e-9);
}

/// Messages have zero delay, as the formulas assume.
fn zero_link_delays(table: &mut Table) {
    set_link_delays(table, "0s");
}

#[test]
fn load_balancing_latency_matches_queueing_theory() {
    let response_time =
        |settings: &[(&str, Setting)]| run("task-delegation", 4_000, settings, zero_link_delays).mean("sojourn") / 0.5;
    let choice = |text: &str| ("choice", Setting::text(text));
    assert_near("random routing", response_time(&[choice("random")]), mean_response_time(1, 0.7), 0.2);
    // Mitzenmacher's fixed point for two choices among infinitely many servers: the sum of busy^(2^i − 2). With 8
    // servers the result is slightly higher.
    let two_choices: f64 = (1..=6).map(|i| 0.7_f64.powi((1 << i) - 2)).sum();
    assert_near("two choices", response_time(&[choice("choices")]), two_choices, 0.12);
    assert_near(
        "shared queue",
        response_time(&[choice("least-connections"), ("window", number(1))]),
        mean_response_time(8, 0.7),
        0.04,
    );
}

#[test]
fn fan_out_slow_fraction_matches_the_tail_formula() {
    for fanout in [1, 10, 40] {
        let samples = run("latency", 600, &[("fanout", number(fanout))], |_| ());
        let slow = samples.values("sojourn").iter().filter(|duration| **duration > 800_000).count() as f64;
        let expected = 1.0 - 0.99_f64.powi(fanout as i32);
        let deviation = (expected * (1.0 - expected) / samples.count("sojourn")).sqrt();
        assert_near(&format!("{fanout} leaves"), slow / samples.count("sojourn"), expected, 4.0 * deviation);
    }
    let settings = [("fanout", number(40)), ("hedge", Setting::text("300ms"))];
    let samples = run("latency", 600, &settings, |_| ());
    let slow = samples.values("sojourn").iter().filter(|duration| **duration > 800_000).count() as f64;
    assert_near("40 leaves, hedged", slow / samples.count("sojourn"), 40.0 * 1e-4, 0.004);
    let subrequests = 40.0 * samples.count("sojourn");
    assert_near("hedged fraction", samples.count("hedges") / subrequests, 0.01, 0.002);
}

#[test]
fn availability_matches_formulas_for_independent_and_correlated_failures() {
    let availability = |quorum: u32, together: bool| {
        let samples = run("independent-failures", 8_000, &[("quorum", number(quorum))], |table| {
            let plans = table["plans"].as_array_mut().expect("plans");
            plans.retain(|plan| plan.get("together").is_some() == together);
            for plan in plans {
                let plan = plan.as_table_mut().expect("a plan");
                plan.remove("from");
                plan.remove("until");
            }
        });
        samples.count("sojourn") / samples.count("arrivals")
    };
    let a = 15.0 / 20.0_f64;
    assert_near("one of three", availability(1, false), 1.0 - (1.0 - a).powi(3), 0.01);
    assert_near("two of three", availability(2, false), 3.0 * a * a - 2.0 * a.powi(3), 0.03);
    assert_near("all three", availability(3, false), a.powi(3), 0.04);
    for quorum in [1, 3] {
        assert_near(&format!("{quorum} of three that fail together"), availability(quorum, true), a, 0.04);
    }
}

#[test]
fn splitting_a_service_costs_a_hop_and_pooled_capacity() {
    let samples = run("specialised-parts", 4_000, &[], |_| ());
    assert_near("monolith", samples.mean("sojourn of class 0"), 0.1 + 0.15 * mean_response_time(3, 0.5), 0.01);
    assert_near("browse service", samples.mean("sojourn of class 3"), 0.2 + 0.15 * mean_response_time(1, 0.6), 0.03);
    assert_near("payment service", samples.mean("sojourn of class 5"), 0.2 + 0.15 * mean_response_time(1, 0.3), 0.02);
}

/// Makes task durations and link delays uniform.
fn uniform_durations(table: &mut Table) {
    for group in table["groups"].as_array_mut().expect("groups") {
        if group["name"].as_str() == Some("workers") {
            group.as_table_mut().expect("a group").insert("service".to_owned(), constant("300ms"));
        }
    }
    for (link, delay) in table["links"].as_array_mut().expect("links").iter_mut().zip(["50ms", "20ms"]) {
        link.as_table_mut().expect("a link").insert("delay".to_owned(), constant(delay));
    }
}

#[test]
fn speedup_follows_amdahls_law() {
    for workers in [1, 2, 4, 8, 16] {
        let samples = run("breaking-up-tasks", 300, &[("uses", number(workers))], uniform_durations);
        let expected = 0.1 + 1.0 + 32.0 * 0.34 / f64::from(workers);
        assert_near(&format!("a job with {workers} workers"), samples.mean("sojourn"), expected, 0.01);
    }
}

#[test]
fn stragglers_dominate_job_time_without_backup_tasks() {
    let slow = |hedge: &str| {
        let settings = [("uses", number(16)), ("hedge", Setting::text(hedge))];
        let samples = run("breaking-up-tasks", 4_000, &settings, |_| ());
        let slow = samples.values("sojourn").iter().filter(|duration| **duration > 3_500_000).count() as f64;
        slow / samples.count("sojourn")
    };
    assert_near("jobs with a straggler", slow("0s"), 1.0 - (31.0 / 32.0_f64).powi(32), 0.05);
    assert_near("with backup tasks", slow("600ms"), 0.0, 0.05);
}

/// Sets a field of a group, or of its `config`.
fn set_field(table: &mut Table, group: &str, field: &str, value: Value) {
    let groups = table["groups"].as_array_mut().expect("groups");
    let group = groups.iter_mut().find(|candidate| candidate["name"].as_str() == Some(group)).expect("a group");
    let group = group.as_table_mut().expect("a group");
    match ["count", "disk", "service", "zones"].contains(&field) {
        true => group.insert(field.to_owned(), value),
        false => {
            let config = group.entry("config").or_insert_with(|| Value::Table(Table::new()));
            config.as_table_mut().expect("settings").insert(field.to_owned(), value)
        }
    };
}

#[test]
fn updates_grow_quadratically_for_broadcast_and_linearly_for_nearest() {
    let text = Setting::text;
    let last = |samples: &Samples| *samples.values("states").last().expect("a tick") as f64;
    for n in [9_u32, 18, 36] {
        let set_players = |table: &mut Table| set_field(table, "players", "count", Value::Integer(i64::from(n)));
        let crowd = [("stripes", number(1)), ("crowd", number(1))];
        let n = f64::from(n);
        assert_near("broadcast", last(&run("mmo", 60, &crowd, set_players)), n * (n - 1.0), 0.0);
        let nearest = [crowd.as_slice(), &[("interest", text("nearest")), ("most", number(8))]].concat();
        assert_near("8 nearest players", last(&run("mmo", 60, &nearest, set_players)), n * 8.0, 0.0);
    }
    // The probability that two uniformly random points in a rectangle are within range (Ghosh 1951). Players move
    // almost instantly and pick new positions every 8 s, so 600 s yield about 75 independent samples.
    let (a, b, r) = (2_400.0_f64, 800.0, 250.0_f64);
    let pairs = std::f64::consts::PI * a * b * r * r - 4.0 / 3.0 * (a + b) * r.powi(3) + r.powi(4) / 2.0;
    let samples = run("mmo", 600, &[("stripes", number(1))], |table| {
        set_field(table, "zones", "pace", Value::Integer(10_000));
    });
    assert_near("players in range", samples.mean("states") * 1e6, 36.0 * 35.0 * pairs / (a * b * a * b), 6.5);
}

#[test]
fn handover_takes_two_writes_and_a_round_trip() {
    let samples = run("mmo", 120, &[], |table| {
        set_field(table, "zones", "disk", constant("5ms"));
        for link in table["links"].as_array_mut().expect("links") {
            let link = link.as_table_mut().expect("a link");
            for key in ["loss", "duplicate", "reorder", "detour"] {
                link.remove(key);
            }
            link.insert("delay".to_owned(), constant("60ms"));
        }
    });
    let mut durations = samples.values("handover").to_vec();
    durations.sort_unstable();
    assert_near("handover time", durations[durations.len() / 2] as f64 / 1e6, 2.0 * (0.005 + 0.060), 0.002);
    // Some writes queue behind another write at the disk.
    assert!(durations[0] >= 129_999, "{}", durations[0]);
}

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
    let samples = run("the-body", 600, &[("work", number(2_500))], |_| ());
    // Muscles extract 150 ml per liter. Other organs' demand is fixed, and the heart needs 1/24 of the total.
    let flow = (4_800.0 - 750.0 + 2_500.0 / 0.150) * 25.0 / 24.0;
    assert_near("cardiac output", steady_state_mean(&samples, "blood a minute"), flow, 0.07 * flow);
    let oxygen = 250.0 - 50.0 + 2_500.0 + 5.4 * (flow / 1e3 - 5.0);
    assert_near("oxygen uptake", steady_state_mean(&samples, "oxygen taken up"), oxygen, 0.02 * oxygen);
}

#[test]
fn urea_settles_where_clearance_equals_production() {
    // A well-mixed organ with intrinsic clearance c and blood flow q has an effective clearance of q·c / (q + c).
    let clearance = |scale: f64| 550.0 * scale * 570.0 * scale / ((550.0 + 570.0) * scale);
    let reserve = |fraction: f64| [("reserve", Setting::Number(fraction))];
    let kidneys = |count: i64| move |table: &mut Table| set_field(table, "kidneys", "count", Value::Integer(count));
    for (name, count, fraction, clearance) in [
        ("two kidneys", 2, 0.4, 2.0 * clearance(1.0)),
        ("one", 1, 0.4, clearance(1.4)),
        ("one without reserve", 1, 0.0, clearance(1.0)),
    ] {
        let samples = run("the-body", 10_800, &reserve(fraction), kidneys(count));
        let expected = 136.0 / clearance * 1e3;
        assert_near(name, steady_state_mean(&samples, "urea in blood"), expected, 0.05 * expected);
    }
}

/// Parses a TOML fragment of a document.
fn parse_toml(text: &str) -> Table {
    toml::from_str(text).expect("it is TOML")
}

#[test]
fn noisy_neighbor_slowdown_matches_processor_sharing() {
    let samples = run("cloud", 3_000, &[("neighbour", number(40))], |table| {
        // The formula does not model timeouts, so no request may time out.
        for group in ["people", "fronts", "neighbour"] {
            for (field, value) in [("timeout", Value::String("0s".into())), ("breaker", Value::Integer(0))] {
                set_field(table, group, field, value);
            }
        }
    });
    let time = |utilization: f64| 0.030 / (1.0 - utilization);
    // Each of the 4 hosts gets a quarter of 30 requests/s. Those in north-a also get half of 40 requests/s.
    let (home, away) = (time((7.5 + 20.0) * 0.030), time(7.5 * 0.030));
    // The round trip: 0.5 ms between machines, 0.5 ms more between zones, and the load balancer itself.
    assert_near("shop with a noisy neighbor", samples.mean("gathered"), (home + away) / 2.0 + 0.0021, 0.008);
    assert_near("noisy neighbor", samples.mean("sojourn of class 2"), home + 0.024, 0.012);
}

/// Zones fail independently and are up 80% of the time, in periods long enough to make timeouts negligible.
fn add_zone_failures(table: &mut Table) {
    for zone in ["north-a", "north-b", "north-c"] {
        let plan = format!(
            "faults = [\"kill\"]\ntargets = [\"{zone}\"]\ntogether = true\nevery = \"400s\"\nrepair = \"100s\"\n"
        );
        let plans = table.entry("plans").or_insert_with(|| Value::Array(Vec::new()));
        plans.as_array_mut().expect("plans").push(Value::Table(parse_toml(&plan)));
    }
    for (group, rate) in [("people", 2.0), ("accounts", 0.5), ("far-people", 0.0), ("neighbour", 0.0)] {
        set_field(table, group, "rate", Value::Float(rate));
    }
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_availability_of_series_and_parallel_parts_matches_the_formulas() {
    let a = 0.8_f64;
    let seconds = 30_000;
    let shop_availability = |hosts: u32| {
        let samples = run("cloud", seconds, &[("hosts", number(hosts))], add_zone_failures);
        samples.count("sojourn of class 0") / samples.count("arrivals")
    };
    // With about 60 failures per zone, the measured uptime varies by about 1/30.
    assert_near("spread over three zones", shop_availability(4), 1.0 - (1.0 - a).powi(3), 0.03);
    assert_near("packed into one zone", shop_availability(2), a, 0.07);
    let store_availability = |w: u32| {
        let settings = [("w", number(w))];
        let count = |edit: fn(&mut Table)| {
            run("cloud", seconds, &settings, |document| {
                add_zone_failures(document);
                // Send only writes, since only they wait for the quorum.
                set_field(document, "accounts", "reads", Value::Integer(0));
                edit(document);
            })
            .count("operations")
        };
        count(|_| ()) / count(|document| drop(document.remove("plans")))
    };
    assert_near("two of three stores", store_availability(2), 3.0 * a * a - 2.0 * a.powi(3), 0.07);
    assert_near("all three stores", store_availability(3), a.powi(3), 0.09);
}

#[test]
fn duplicated_blood_is_detected() {
    let document = edited_scenario("the-body", &[], |table| {
        for link in table["links"].as_array_mut().expect("links") {
            let link = link.as_table_mut().expect("a link");
            link.insert("fifo".to_owned(), Value::Boolean(false));
            link.insert("duplicate".to_owned(), Value::Float(0.05));
        }
    });
    let mut run = Run::new(document, 1).expect("it has no problems");
    run.run_until(Time(60_000_000), &mut ());
    let description = &run.violations().first().expect("a violation").told;
    assert!(description.contains("than were sent to it"), "{description}");
}
