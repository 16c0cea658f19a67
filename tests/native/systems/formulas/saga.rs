//! Completion and compensation rates of a saga.

use faultline::sim::Value as Setting;

use super::harness::{assert_near, run, set_config, set_link_delays};

#[test]
fn saga_completes_or_compensates_every_finished_step() {
    // The probabilities that the hotel, the card and the airline decline.
    for declined in [[0.1, 0.1, 0.2], [0.0, 0.5, 0.5], [0.3, 0.0, 0.0]] {
        let counts = run("saga", 4_000, &[("rate", Setting::Number(2.0))], |table| {
            set_link_delays(table, "40ms");
            for (name, fraction) in ["hotel", "card", "airline"].into_iter().zip(declined) {
                set_config(table, name, &format!("declines = {fraction:?}"));
            }
        });
        let [a, b, c] = declined;
        // "sagas undone" and "steps undone" count compensated sagas and steps.
        let (completed, compensated) = (counts.count("sagas done"), counts.count("sagas undone"));
        let sagas = completed + compensated;
        let success_rate = (1.0 - a) * (1.0 - b) * (1.0 - c);
        let deviation = (success_rate * (1.0 - success_rate) / sagas).sqrt();
        assert_near("completed fraction", completed / sagas, success_rate, 4.0 * deviation + 1e-3);
        // One step is compensated if the second declines, and two if the third does.
        let compensations = (1.0 - a) * (b + 2.0 * (1.0 - b) * c);
        assert_near("compensations per saga", counts.count("steps undone") / sagas, compensations, 8.0 / sagas.sqrt());
        // 3 requests and 3 responses make 6 hops of 40 ms. There are also 7 disk writes of a few milliseconds each.
        assert_near("duration of a completed saga", counts.mean("time of a whole saga") * 1e3, 240.0, 25.0);
    }
}
