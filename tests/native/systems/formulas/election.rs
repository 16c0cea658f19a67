//! Message counts of the ring and bully elections.

use faultline::scenario::Run;
use faultline::sim::{Time, Value as Setting};
use toml::Table;

use super::harness::{
    Samples, assert_near, run, run_into_sink, scenario_without_events, schedule, set_config, set_count,
};

use crate::shared::length::sample;

#[test]
fn ring_election_averages_n_times_harmonic_n_messages() {
    for n in sample([3_u32, 7, 10], 2, 3) {
        let orders = 1_000;
        let message_counts: Vec<f64> = (1..=orders)
            .map(|shuffle| {
                let settings = [("algorithm", Setting::text("ring"))];
                let document = scenario_without_events("election", &settings, |table| {
                    set_count(table, "nodes", n);
                    // "shuffle" is the seed for assigning random node IDs.
                    set_config(table, "nodes", &format!("shuffle = {shuffle}"));
                });
                run_into_sink::<Samples>(document, 1, 2.5).sent("Election")
            })
            .collect();
        let count = f64::from(orders);
        let mean = message_counts.iter().sum::<f64>() / count;
        let variance = message_counts.iter().map(|sent| (sent - mean) * (sent - mean)).sum::<f64>() / (count - 1.0);
        let harmonic: f64 = (1..=n).map(|k| 1.0 / f64::from(k)).sum();
        assert_near(
            &format!("{n} nodes, random orders"),
            mean,
            f64::from(n) * harmonic,
            4.0 * (variance / count).sqrt(),
        );
    }
}

#[test]
fn ring_election_message_counts_match_best_and_worst_case() {
    for n in 2..=12_u32 {
        let hops = f64::from(n);
        for (direction, expected) in [("onwards", 2.0 * hops - 1.0), ("backwards", hops * (hops + 1.0) / 2.0)] {
            let settings = [("algorithm", Setting::text("ring")), ("direction", Setting::text(direction))];
            let counts = run("election", 3, &settings, |table| set_count(table, "nodes", n));
            assert_near(&format!("{n} nodes, {direction}: Election"), counts.sent("Election"), expected, 0.0);
            assert_near(&format!("{n} nodes, {direction}: Elected"), counts.sent("Elected"), hops, 0.0);
        }
    }
}

#[test]
fn bully_election_costs_between_n_minus_2_and_quadratic_messages() {
    for n in 3..=12_u32 {
        let size = f64::from(n);
        let configure = |table: &mut Table| {
            set_count(table, "nodes", n);
            // "patience" is the leader timeout. It is so long that no node detects the failure on its own.
            set_config(table, "nodes", "patience = '60s'");
        };
        let start = run("election", 1, &[], configure);
        assert_near(&format!("{n} start at once: AreYouUp"), start.sent("AreYouUp"), size * (size - 1.0) / 2.0, 0.0);
        assert_near(&format!("{n} start at once: NewCoordinator"), start.sent("NewCoordinator"), size - 1.0, 0.0);
        for (first, queries, replies) in
            [(1, size * (size - 1.0) / 2.0, (size - 1.0) * (size - 2.0) / 2.0), (n - 1, 1.0, 0.0)]
        {
            // The coordinator crashes, and then one node starts an election.
            let document = scenario_without_events("election", &[], |table| {
                configure(table);
                schedule(table, "2s", &format!("kill = {{ node = 'node-{n}' }}"));
                let trigger = format!("set = {{ node = 'node-{first}', field = 'patience', value = '59s' }}");
                schedule(table, "2200ms", &trigger);
            });
            let (mut run, mut counts) = (Run::new(document, 1).expect("a valid document"), Samples::default());
            run.run_until(Time(2_100_000 - 1), &mut ());
            run.run_until(Time(4_000_000), &mut counts);
            let label = format!("node-{first} of {n} notices first");
            assert_near(&format!("{label}: AreYouUp"), counts.sent("AreYouUp"), queries, 0.0);
            assert_near(&format!("{label}: Up"), counts.sent("Up"), replies, 0.0);
            assert_near(&format!("{label}: Halt"), counts.sent("Halt"), size - 2.0, 0.0);
            assert_near(&format!("{label}: NewCoordinator"), counts.sent("NewCoordinator"), size - 2.0, 0.0);
        }
    }
}
