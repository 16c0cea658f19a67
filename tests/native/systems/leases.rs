//! Leases under process pauses and clock drift, and the protections against both.
//! `UPDATE_GOLDEN=1 cargo test --test native leases` accepts the current transcripts; review them first.

use std::rc::Rc;

use faultline::model::{Event, RecordKind};
use faultline::scenario::Run;
use faultline::sim::Time;
use faultline::systems::lease::protocol::LeaseEvent;

use crate::shared::sim::parse_document;
use crate::shared::{assert_golden, binary};

/// Two buyers, with 10 ms links and 2 ms writes. The first lease holder pauses for 3 s in its critical section.
const TWO_BUYERS: &str = r#"
name = "small-lease"
title = "Two buyers"
seed = 3
length = "6s"
checks = ["messages", "mutual-exclusion"]

[[groups]]
name = "buyer"
kind = "buyer"
count = 2
startup = "10ms"
config = { rate = 1.0, think = "500ms", guard = "GUARD", looks = "LOOKS", timeout = "1s" }
[[groups]]
name = "lock-service"
kind = "lock-service"
startup = "10ms"
disk = { constant = "2ms" }
config = { term = "2s", drift = DRIFT }
[[groups]]
name = "box-office"
kind = "box-office"
startup = "10ms"
service = { constant = "0s" }
disk = { constant = "2ms" }

[[links]]
between = ["buyer", "lock-service"]
delay.constant = "10ms"
[[links]]
between = ["buyer", "box-office"]
delay.constant = "10ms"
"#;

fn two_buyers(guard: &str, recheck: &str, drift: u32, triggers: &str) -> String {
    TWO_BUYERS.replace("GUARD", guard).replace("LOOKS", recheck).replace("DRIFT", &drift.to_string()) + triggers
}

fn transcript(document: &str) -> String {
    binary::trace(document, &["--from", "100ms", "--until", "4500ms"])
}

/// The first buyer pauses in its critical section. The other buyer is idle until then.
const PAUSE_HOLDER: &str = r#"
[[cues]]
when.is = { node = "buyer-1", state = "thinks" }
then = [{ pause = { node = "buyer-1" } }]
[[cues]]
when.then = [{ happened = { what = "paused" } }, { happened = { what = "sold" } }]
then = [{ resume = { node = "buyer-1" } }, { set = { node = "buyer", field = "rate", value = 0 } }]
"#;

#[test]
fn a_holder_paused_past_its_lease_sells_the_ticket_twice() {
    assert_golden!("commit/lease-paused.txt", transcript(&two_buyers("lease", "before-thinking", 2_000, PAUSE_HOLDER)));
}

#[test]
fn a_fencing_token_stops_a_holder_paused_past_its_lease() {
    assert_golden!(
        "commit/lease-fenced.txt",
        transcript(&two_buyers("fencing-token", "before-thinking", 2_000, PAUSE_HOLDER))
    );
}

fn violations(document: &str) -> Vec<&'static str> {
    let document = parse_document(document);
    let mut run = Run::new(Rc::new(document), 3).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(60_000_000), &mut records);
    let sold =
        records.iter().filter(|record| matches!(record.what, RecordKind::Fact(Event::Lease(LeaseEvent::Sold { .. }))));
    assert!(sold.count() > 2, "tickets are sold");
    run.violations().iter().map(|violation| violation.kind.name()).collect()
}

#[test]
fn rechecking_the_lease_stops_a_paused_holder() {
    let rechecking = two_buyers("lease", "before-buying", 2_000, PAUSE_HOLDER)
        .replace("field = \"rate\", value = 0", "field = \"rate\", value = 1");
    assert_eq!(violations(&rechecking), [""; 0]);
    let not_rechecking = rechecking.replace("before-buying", "before-thinking");
    assert_eq!(violations(&not_rechecking)[0], "double-sale", "without the recheck, the ticket is sold twice");
}

#[test]
fn rechecking_the_lease_does_not_stop_a_delayed_request() {
    // The first buyer's request is held on its link until the other buyer has the ticket.
    let triggers = r#"
[[cues]]
when.is = { node = "buyer-1", state = "thinks" }
then = [{ hold = { between = ["buyer-1", "box-office-1"], one_way = true } }]
[[cues]]
when.then = [{ happened = { what = "held" } }, { happened = { what = "sold" } }]
then = [{ release = { between = ["buyer-1", "box-office-1"], one_way = true } }]
"#;
    let kinds = violations(&two_buyers("lease", "before-buying", 2_000, triggers));
    assert_eq!(kinds[0], "double-sale", "{kinds:?}");
    assert_eq!(violations(&two_buyers("fencing-token", "before-buying", 2_000, triggers)), [""; 0]);
    assert_eq!(violations(&two_buyers("compare-and-set", "before-buying", 2_000, triggers)), [""; 0]);
}

/// A buyer buys every 1.9 s of local time. Its clock is slow, so it overestimates how long its lease lasts.
fn violations_with_clocks(drift: u32, clocks: &str) -> Vec<&'static str> {
    let triggers = format!("[[cues]]\nat = \"50ms\"\nthen = [{clocks}]\n");
    violations(
        &two_buyers("lease", "before-buying", drift, &triggers)
            .replace("500ms", "1900ms")
            .replace("rate = 1.0", "rate = 20.0"),
    )
}

#[test]
fn slow_holder_clock_needs_a_drift_margin() {
    let slow = "{ clock = { node = \"buyer-1\", drift = -100000 } }";
    let kinds = violations_with_clocks(0, slow);
    assert!(kinds.contains(&"double-sale"), "{kinds:?}");
    assert_eq!(violations_with_clocks(100_000, slow), [""; 0]);
    assert_eq!(violations_with_clocks(0, "{ heal-all = {} }"), [""; 0], "accurate clocks need no margin");
}

#[test]
fn fast_grantor_clock_needs_a_drift_margin() {
    let fast = "{ clock = { node = \"lock-service-1\", drift = 200000 } }";
    let kinds = violations_with_clocks(0, fast);
    assert!(kinds.contains(&"double-sale"), "{kinds:?}");
    assert_eq!(violations_with_clocks(200_000, fast), [""; 0]);
}

#[test]
fn forward_clock_step_before_the_first_lease_is_harmless() {
    assert_eq!(violations_with_clocks(0, "{ clock = { node = \"buyer-1\", ahead = \"1h\" } }"), [""; 0]);
}
