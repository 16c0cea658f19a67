//! Blocking with guard channels.

use std::collections::BTreeMap;

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::Sink;
use faultline::systems::cellular::protocol::CellularEvent;

use super::harness::{
    Samples, assert_near, erlang_b, number, run_into_sink, set_config, set_count, zero_delay_scenario,
};

use crate::shared::length::sample;

/// The number of channel holds and their total duration in seconds.
#[derive(Default)]
struct ChannelUsage {
    samples: Samples,
    held_since: BTreeMap<(u32, u32), u64>,
    total_hold_time: f64,
    hold_count: f64,
}

impl Sink for ChannelUsage {
    fn take(&mut self, record: Record) {
        match &record.what {
            RecordKind::Fact(Event::Cellular(CellularEvent::Carries { phone })) => {
                self.held_since.insert((record.node.0, phone.0), record.at.0);
            }
            RecordKind::Fact(Event::Cellular(CellularEvent::LetsGo { phone })) => {
                if let Some(since) = self.held_since.remove(&(record.node.0, phone.0)) {
                    self.total_hold_time += (record.at.0 - since) as f64 / 1e6;
                    self.hold_count += 1.0;
                }
            }
            _ => {}
        }
        self.samples.take(record);
    }
}

/// Returns the fractions of new calls blocked and handovers refused (Hong and Rappaport), given the channels, the
/// guard channels, and the load of each kind offered per channel holding time.
fn guard_channel_model(channels: u32, guard: u32, new: f64, handovers: f64) -> (f64, f64) {
    let mut weights = vec![1.0];
    for n in 1..=channels {
        let offered = if n <= channels - guard { new + handovers } else { handovers };
        weights.push(weights[n as usize - 1] * offered / f64::from(n));
    }
    let total: f64 = weights.iter().sum();
    let blocked: f64 = weights[(channels - guard) as usize..].iter().sum();
    (blocked / total, weights[channels as usize] / total)
}

#[test]
fn guard_channel_blocking_matches_hong_and_rappaport() {
    assert_near("no guard channels gives Erlang B", guard_channel_model(5, 0, 1.0, 2.0).0, erlang_b(5, 3.0), 1e-9);
    for guard in sample([0, 2], 2, 2) {
        // "guard" is the number of guard channels per tower, which only handovers may use.
        let settings = [("guard", number(guard)), ("rate", number(0.012)), ("speed", number(20.0))];
        let document = zero_delay_scenario("cellular", &settings, |table| {
            set_config(table, "towers", "channels = 10");
            set_config(table, "core", "rate = 0");
            set_count(table, "phones", 200);
        });
        let seconds = 600.0;
        let usage: ChannelUsage = run_into_sink(document, 1, seconds);
        let count = |name: &str| usage.samples.count(name);
        let (hold, towers) = (usage.total_hold_time / usage.hold_count, 4.0);
        let handovers = count("handovers") + count("handovers refused");
        let offered = |events: f64| events / seconds / towers * hold;
        let (blocked, refused) = guard_channel_model(10, guard, offered(count("calls")), offered(handovers));
        println!("{guard} guard channels: {} calls, {handovers} handovers, {hold:.2} s holding time", count("calls"));
        // The number of phones is finite.
        assert_near("blocked", count("blocked") / count("calls"), blocked, 0.05);
        // A refused handover is retried 1 s later, when the cell is likely still full, so more are refused than with
        // independent arrivals.
        let actual = count("handovers refused") / handovers;
        println!("refused: {actual:.4}, expected {refused:.4}");
        assert!(actual < 3.0 * refused + 0.02, "{actual} of the handovers are refused, expected about {refused}");
    }
}
