//! The chat service under a fault plan for 2 simulated hours, or 24 in `make test-long`. Its properties hold, and
//! memory grows by no more than the snapshot budget after the first hour.
#![cfg(not(target_arch = "wasm32"))]

#[path = "shared/counting.rs"]
mod counting;
#[expect(dead_code, reason = "the other test targets use the rest")]
#[path = "shared/length.rs"]
mod length;

use std::rc::Rc;

use counting::live_bytes;
use faultline::model::RecordKind;
use faultline::scenario::Document;
use faultline::sim::{Micros, Time};
use faultline::timeline::{Cursor, MAX_SNAPSHOT_BYTES, Timeline};

const HOUR: u64 = Micros::secs(3_600).0;

/// The chat service with about one fault per minute, one at a time, which it is designed to tolerate.
const CHAT_WITH_FAULTS: &str = concat!(
    include_str!("../static/scenarios/chat.toml"),
    r#"
[[plans]]
name = "a rough day"
faults = ["kill", "pause", "slow"]
targets = ["senders", "gateways", "history"]
every = "60s"
repair = "10s"
up = "20s"
"#
);

#[test]
fn properties_hold_and_memory_is_bounded_over_hours() {
    let hours = length::quick_or_long(2, 24);
    let document = Rc::new(Document::from_toml(CHAT_WITH_FAULTS).unwrap());
    let mut timeline = Timeline::new(document, 20_261_123, Vec::new()).unwrap();
    timeline.advance(Time(HOUR), u64::MAX);
    let bytes_after_an_hour = live_bytes();
    let fault_count = |timeline: &Timeline| timeline.marks().marks().len();
    assert!(fault_count(&timeline) > 60, "the plan injects faults: {}", fault_count(&timeline));
    for hour in 2..=hours {
        timeline.advance(Time(hour * HOUR), u64::MAX);
        let run = timeline.run();
        assert!(run.violation_count() == 0 && run.world.halted().is_none(), "hour {hour}: {:?}", run.violations());
        assert_eq!(run.inconclusive_checks().next(), None, "hour {hour}");
    }
    let written = timeline.run().metrics.total("written").expect("clients sent messages").count;
    let accepted = timeline.run().metrics.total("accepted").expect("messages were acknowledged").count;
    assert!(written > 29_200 * hours && written - accepted < 200, "{written} written, {accepted} accepted");
    assert!(timeline.log().iter().any(|record| matches!(record.what, RecordKind::Arrived { .. })));

    let max_bytes = bytes_after_an_hour + MAX_SNAPSHOT_BYTES;
    assert!(live_bytes() <= max_bytes, "{} bytes after an hour, {} at the end", bytes_after_an_hour, live_bytes());
    let (now, digest) = (timeline.now(), timeline.run().digest());
    timeline.seek(Cursor { at: Time((hours / 2) * HOUR + 7), steps: None });
    timeline.seek(Cursor { at: now, steps: None });
    assert_eq!(timeline.run().digest(), digest, "after seeking to the middle and back");
    println!(
        "{} steps, {} snapshots of {} bytes, {} bytes in total",
        timeline.run().steps(),
        timeline.snapshot_count(),
        timeline.snapshot_bytes(),
        live_bytes()
    );
}
