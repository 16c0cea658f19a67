//! The cost of interest management, and the duration of a zone handover.

use faultline::sim::Value as Setting;
use toml::Table;

use super::harness::{Samples, assert_near, constant, group, links, number, run, set_config, set_count};

#[test]
fn updates_grow_quadratically_for_broadcast_and_linearly_for_nearest() {
    let text = Setting::text;
    let last = |samples: &Samples| *samples.values("states").last().expect("a tick") as f64;
    for n in [9_u32, 18, 36] {
        let set_players = |table: &mut Table| set_count(table, "players", n);
        // "stripes" is the number of zones. "crowd" is the fraction of players who gather at the center of the world.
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
        set_config(table, "zones", "pace = 10000");
    });
    // "states" counts the updates sent per tick, and 1e6 undoes the conversion to seconds. There are 36 players.
    assert_near("players in range", samples.mean("states") * 1e6, 36.0 * 35.0 * pairs / (a * b * a * b), 6.5);
}

#[test]
fn handover_takes_two_writes_and_a_round_trip() {
    let samples = run("mmo", 120, &[], |table| {
        group(table, "zones").insert("disk".to_owned(), constant("5ms"));
        for link in links(table) {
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
