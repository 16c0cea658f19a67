//! The cost of comparing two Merkle trees.

use super::harness::{assert_near, keep_groups, links, mean, run_stripped, schedule, set_config};

#[test]
fn merkle_comparison_visits_only_nodes_under_differing_parents() {
    // The tree has 2⁹ = 512 leaves.
    let depth = 9;
    let (mut actual, mut expected) = (Vec::new(), Vec::new());
    for seed in 1..=12 {
        for rate in [0.1, 1.0, 5.0] {
            let samples = run_stripped("merkle-trees", seed, 25, |table| {
                keep_groups(table, &[("copies", 2)], &[("copies", "30ms")]);
                for link in links(table) {
                    link.remove("loss");
                }
                // Two replicas are partitioned and then reconnected.
                schedule(table, "0s", "isolate = { node = 'copy-2' }");
                schedule(table, "20s", "rejoin = { node = 'copy-2' }");
                schedule(table, "20s", "set = { node = 'copies', field = 'rate', value = 0.0 }");
                set_config(table, "copies", &format!("rate = {rate:?}\nkeys = 4096\nleaves = 512\ndeletes = 0.0"));
            });
            // Nearly every write has its own key. A tree node is compared if anything below its parent differs.
            let writes = samples.values("writes").len() as f64;
            let differing_nodes = |level: i32| {
                let nodes = 2_f64.powi(level);
                nodes * (1.0 - (1.0 - 1.0 / nodes).powf(writes))
            };
            expected.push(1.0 + 2.0 * (0..depth).map(differing_nodes).sum::<f64>());
            let max = samples.values("a comparison, in hashes").iter().copied().max();
            actual.push(max.expect("the replicas compare trees") as f64);
        }
    }
    for column in 0..3 {
        let column_mean = |values: &[f64]| mean(&values.iter().copied().skip(column).step_by(3).collect::<Vec<_>>());
        let (actual, expected) = (column_mean(&actual), column_mean(&expected));
        assert_near("hashes compared", actual, expected, expected * 0.05);
    }
}
