//! Availability of series and parallel parts, under independent and correlated failures.

use toml::{Table, Value};

use super::harness::{assert_near, number, parse_toml, run, set_config};

use crate::shared::length::sample;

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
        // "sojourn" is the response time, so its count is the number of successful requests.
        samples.count("sojourn") / samples.count("arrivals")
    };
    // On average, a replica fails after 15 s and is repaired in 5 s. Availability is MTTF / (MTTF + MTTR).
    let a = 15.0 / 20.0_f64;
    let cases = [
        ("one of three", 1, false, 1.0 - (1.0 - a).powi(3), 0.01),
        ("two of three", 2, false, 3.0 * a * a - 2.0 * a.powi(3), 0.03),
        ("all three", 3, false, a.powi(3), 0.04),
        ("one of three that fail together", 1, true, a, 0.04),
        ("all three that fail together", 3, true, a, 0.04),
    ];
    for (name, quorum, together, expected, tolerance) in sample(cases, 2, 3) {
        assert_near(name, availability(quorum, together), expected, tolerance);
    }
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
        set_config(table, group, &format!("rate = {rate:?}"));
    }
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_availability_of_series_and_parallel_parts_matches_the_formulas() {
    let a = 0.8_f64;
    let seconds = 30_000;
    let shop_availability = |hosts: u32| {
        // "hosts" limits the backends in use. The first 2 are in north-a, and the others in north-b and north-c.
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
                set_config(document, "accounts", "reads = 0");
                edit(document);
            })
            .count("operations")
        };
        count(|_| ()) / count(|document| drop(document.remove("plans")))
    };
    assert_near("two of three stores", store_availability(2), 3.0 * a * a - 2.0 * a.powi(3), 0.07);
    assert_near("all three stores", store_availability(3), a.powi(3), 0.09);
}
