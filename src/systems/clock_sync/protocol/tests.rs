//! Tests of sampling, interval intersection and clock correction.

use crate::common::testing::Desk;

use super::*;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const C: NodeId = NodeId(3);
const SERVERS: [NodeId; 3] = [A, B, C];

fn rules() -> Rules<'static> {
    Rules {
        servers: &SERVERS,
        poll: Micros::secs(2),
        filter: Filter::LeastDelay,
        way: Way::Half,
        corrects: Corrects::Slew,
        believes: Believes::Majority,
        slew: 100_000,
        tolerance: 1_000,
    }
}

/// Returns the arrival time and the reply for a request sent at `t1`, given the server's offset and the one-way delays.
fn reply(t1: Reading, ahead: i64, there: i64, back: i64) -> (Reading, Message) {
    let t2 = t1 + ahead + there;
    let message = Message::Reply { t1, t2, t3: t2 + 10, error: Micros::ZERO };
    (t1 + there + 10 + back, message)
}

struct Asked {
    client: Client,
    port: Desk<Message, Timer, ()>,
    rules: Rules<'static>,
}

impl Asked {
    fn new(rules: Rules<'static>) -> Asked {
        Asked { client: Client::default(), port: Desk::new(9), rules }
    }
    /// Polls at time `at`, delivers the given replies, and returns the events as text.
    fn poll(&mut self, at: Reading, answers: &[(NodeId, i64, i64, i64)]) -> Vec<String> {
        self.client.poll(&mut self.port, at, &self.rules);
        for (server, ahead, there, back) in answers {
            let (raw, message) = reply(at, *ahead, *there, *back);
            self.client.on_reply(raw, *server, message, &self.rules);
        }
        std::mem::take(&mut self.client.told).iter().map(Told::sentence).collect()
    }
}

#[test]
fn the_offset_error_is_half_the_delay_asymmetry() {
    let of = |there, back, way| {
        let (t4, message) = reply(1_000, 500, there, back);
        let Message::Reply { t1, t2, t3, .. } = message else { panic!("expected a reply") };
        let sample = Sample::new([t1, t2, t3, t4], Micros(7), way).expect("consistent timestamps");
        (sample.offset, sample.error)
    };
    assert_eq!(of(100, 100, Way::Half), (500, 100 + 7 + 2));
    assert_eq!(
        of(180, 20, Way::Half),
        (580, 100 + 7 + 2),
        "the error is (180 - 20) / 2, within the bound of half the round trip"
    );
    assert_eq!(of(0, 200, Way::Half), (400, 100 + 7 + 2));
    assert_eq!(of(100, 100, Way::None).0, 400);
    assert_eq!(Sample::new([10, 20, 30, 12], Micros::ZERO, Way::Half), None, "a negative delay is rejected");
}

/// From Marzullo 1990: with 1 of 3 servers faulty, the true time is where 2 intervals overlap.
#[test]
fn the_right_time_is_between_the_points_that_a_majority_has() {
    assert_eq!(agreed(&[(8, 12), (11, 13), (10, 12)], 2), Some((10, 12)));
    assert_eq!(agreed(&[(8, 12), (11, 13), (14, 15)], 2), Some((11, 12)));
    assert_eq!(agreed(&[(8, 9), (8, 12), (10, 12)], 2), Some((8, 12)), "either of the others may be wrong");
    assert_eq!(agreed(&[(0, 1), (3, 4), (6, 7)], 2), None);
    assert_eq!(agreed(&[(8, 12), (11, 13), (10, 12)], 3), Some((11, 12)));
    assert_eq!(agreed(&[], 1), None);
}

#[test]
fn one_server_that_is_wrong_is_outvoted_and_two_that_differ_are_not_believed() {
    let mut asked = Asked::new(rules());
    let told = asked.poll(0, &[(A, 900_000, 100, 100), (B, 50_000, 100, 100), (C, 50_000, 100, 100)]);
    assert_eq!(
        told,
        [
            "does not adjust its clock: fewer than 2 of 3 servers agree",
            "adjusts its clock by +50ms, error bound 104us: 2 of 3 servers agree",
        ]
    );
    let first = Rules { believes: Believes::First, ..rules() };
    let told = Asked::new(first).poll(0, &[(A, 900_000, 100, 100), (B, 50_000, 100, 100)]);
    assert_eq!(told[0], "adjusts its clock by +900ms, error bound 104us: 1 of 1 servers agree");
}

#[test]
fn the_lowest_delay_sample_is_used_until_it_ages() {
    let alone = Rules { servers: &[A], ..rules() };
    let mut asked = Asked::new(alone);
    asked.poll(0, &[(A, 0, 100, 100)]);
    // Samples with a 2 ms offset and a 5 ms bound are ignored until the first sample's bound has grown past theirs.
    for (at, by) in [(2, "+0s"), (4, "+0s"), (6, "-2ms")] {
        let told = asked.poll(at * 1_000_000, &[(A, 0, 3_000, 7_000)]);
        assert_eq!(told[0].split(',').next(), Some(format!("adjusts its clock by {by}").as_str()), "{told:?}");
    }
}

#[test]
fn a_clock_that_is_ahead_runs_slower_and_never_back_unless_it_is_stepped() {
    for (corrects, later) in [(Corrects::Slew, 1_000_900), (Corrects::Step, 991_000)] {
        let rules = Rules { corrects, ..rules() };
        let mut clock = Clock::default();
        clock.correct(0, 0, 50, &rules);
        assert_eq!(clock.read(1_000_000).0, 1_000_000);
        clock.correct(1_000_000, -10_000, 50, &rules);
        let (reading, bound) = clock.read(1_001_000);
        assert_eq!(reading, later, "{corrects:?}");
        // The error bound includes the correction that is not yet applied.
        assert_eq!(bound, Micros(if corrects == Corrects::Slew { 50 + 9_900 + 1 } else { 51 }));
        assert_eq!(clock.read(1_200_000).0, 1_190_000, "the correction is complete after 100 ms");
    }
}

#[test]
fn the_error_bound_grows_between_polls() {
    let mut clock = Clock::default();
    clock.correct(0, 0, 50, &rules());
    // 1,000 ppm is 1 ms per second.
    assert_eq!(clock.read(3_000_000).1, Micros(3_050));
}

#[test]
fn stale_and_duplicate_replies_are_ignored() {
    let mut asked = Asked::new(Rules { servers: &[A], ..rules() });
    let (raw, old) = reply(0, 0, 100, 100);
    asked.client.poll(&mut asked.port, 0, &asked.rules);
    asked.client.poll(&mut asked.port, 2_000_000, &asked.rules);
    asked.client.on_reply(raw, A, old, &asked.rules);
    let (raw, new) = reply(2_000_000, 0, 100, 100);
    asked.client.on_reply(raw, A, new, &asked.rules);
    asked.client.on_reply(raw + 1, A, new, &asked.rules);
    assert_eq!(asked.client.told.len(), 1);
}

#[test]
fn the_next_reply_detects_a_clock_jump() {
    let mut asked = Asked::new(Rules { servers: &[A], ..rules() });
    asked.poll(0, &[(A, 0, 100, 100)]);
    // The oscillator jumped 1 s ahead, so the server now appears behind. The old sample had the lower delay.
    let told = asked.poll(3_000_000, &[(A, -1_000_000, 500, 500)]);
    assert!(told[0].starts_with("adjusts its clock by -1s"), "{told:?}");
}
