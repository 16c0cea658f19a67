//! Tests of sampling, interval intersection and clock correction.

use crate::common::testing::MockPort;

use super::*;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const C: NodeId = NodeId(3);
const SERVERS: [NodeId; 3] = [A, B, C];

fn config() -> SyncConfig<'static> {
    SyncConfig {
        servers: &SERVERS,
        poll: Micros::secs(2),
        filter: ClockFilter::LeastDelay,
        way: DelayCompensation::Half,
        corrects: CorrectionMode::Slew,
        believes: ServerSelection::Majority,
        slew: 100_000,
        tolerance: 1_000,
    }
}

/// Returns the arrival time and the reply for a request sent at `t1`, given the server's offset and the one-way delays.
fn reply(t1: Reading, server_offset: i64, request_delay: i64, reply_delay: i64) -> (Reading, Message) {
    let t2 = t1 + server_offset + request_delay;
    let message = Message::Reply { t1, t2, t3: t2 + 10, error: Micros::ZERO };
    (t1 + request_delay + 10 + reply_delay, message)
}

struct Fixture {
    client: Client,
    port: MockPort<Message, Timer, ()>,
    config: SyncConfig<'static>,
}

impl Fixture {
    fn new(config: SyncConfig<'static>) -> Fixture {
        Fixture { client: Client::default(), port: MockPort::new(9), config }
    }
    /// Polls at time `at`, delivers the given replies, and returns the events.
    fn poll(&mut self, at: Reading, replies: &[(NodeId, i64, i64, i64)]) -> Vec<ClockSyncEvent> {
        self.client.poll(&mut self.port, at, &self.config);
        for (server, server_offset, request_delay, reply_delay) in replies {
            let (raw, message) = reply(at, *server_offset, *request_delay, *reply_delay);
            self.client.on_reply(raw, *server, message, &self.config);
        }
        std::mem::take(&mut self.client.told)
    }
}

#[test]
fn offset_error_is_half_the_delay_asymmetry() {
    let measure = |request_delay, reply_delay, compensation| {
        let (t4, message) = reply(1_000, 500, request_delay, reply_delay);
        let Message::Reply { t1, t2, t3, .. } = message else { panic!("expected a reply") };
        let sample = Sample::new([t1, t2, t3, t4], Micros(7), compensation).expect("consistent timestamps");
        (sample.offset, sample.error)
    };
    assert_eq!(measure(100, 100, DelayCompensation::Half), (500, 100 + 7 + 2));
    assert_eq!(
        measure(180, 20, DelayCompensation::Half),
        (580, 100 + 7 + 2),
        "the error is (180 - 20) / 2, within the bound of half the round trip"
    );
    assert_eq!(measure(0, 200, DelayCompensation::Half), (400, 100 + 7 + 2));
    assert_eq!(measure(100, 100, DelayCompensation::None).0, 400);
    assert_eq!(
        Sample::new([10, 20, 30, 12], Micros::ZERO, DelayCompensation::Half),
        None,
        "a negative delay is rejected"
    );
}

/// From Marzullo 1990: with 1 of 3 servers faulty, the true time is where 2 intervals overlap.
#[test]
fn intersection_covers_points_in_a_majority_of_intervals() {
    assert_eq!(intersect(&[(8, 12), (11, 13), (10, 12)], 2), Some((10, 12)));
    assert_eq!(intersect(&[(8, 12), (11, 13), (14, 15)], 2), Some((11, 12)));
    assert_eq!(intersect(&[(8, 9), (8, 12), (10, 12)], 2), Some((8, 12)), "either of the others may be wrong");
    assert_eq!(intersect(&[(0, 1), (3, 4), (6, 7)], 2), None);
    assert_eq!(intersect(&[(8, 12), (11, 13), (10, 12)], 3), Some((11, 12)));
    assert_eq!(intersect(&[], 1), None);
}

#[test]
fn majority_outvotes_a_faulty_server() {
    let mut fixture = Fixture::new(config());
    let events = fixture.poll(0, &[(A, 900_000, 100, 100), (B, 50_000, 100, 100), (C, 50_000, 100, 100)]);
    assert_eq!(
        events,
        [
            ClockSyncEvent::Undecided { needed: 2, of: 3 },
            ClockSyncEvent::Synchronised { by: 50_000, bound: Micros(104), agree: 2, of: 3 },
        ]
    );
    let first_only = SyncConfig { believes: ServerSelection::First, ..config() };
    let events = Fixture::new(first_only).poll(0, &[(A, 900_000, 100, 100), (B, 50_000, 100, 100)]);
    assert_eq!(events[0], ClockSyncEvent::Synchronised { by: 900_000, bound: Micros(104), agree: 1, of: 1 });
}

#[test]
fn lowest_delay_sample_is_used_until_it_ages() {
    let single_server = SyncConfig { servers: &[A], ..config() };
    let mut fixture = Fixture::new(single_server);
    fixture.poll(0, &[(A, 0, 100, 100)]);
    // Samples with a 2 ms offset and a 5 ms bound are ignored until the first sample's bound has grown past theirs.
    for (at, adjustment) in [(2, 0), (4, 0), (6, -2_000)] {
        let events = fixture.poll(at * 1_000_000, &[(A, 0, 3_000, 7_000)]);
        assert!(matches!(events[0], ClockSyncEvent::Synchronised { by, .. } if by == adjustment), "{events:?}");
    }
}

#[test]
fn slewed_clock_never_goes_backward() {
    for (mode, expected) in [(CorrectionMode::Slew, 1_000_900), (CorrectionMode::Step, 991_000)] {
        let config = SyncConfig { corrects: mode, ..config() };
        let mut clock = Clock::default();
        clock.correct(0, 0, 50, &config);
        assert_eq!(clock.read(1_000_000).0, 1_000_000);
        clock.correct(1_000_000, -10_000, 50, &config);
        let (reading, bound) = clock.read(1_001_000);
        assert_eq!(reading, expected, "{mode:?}");
        // The error bound includes the correction that is not yet applied.
        assert_eq!(bound, Micros(if mode == CorrectionMode::Slew { 50 + 9_900 + 1 } else { 51 }));
        assert_eq!(clock.read(1_200_000).0, 1_190_000, "the correction is complete after 100 ms");
    }
}

#[test]
fn error_bound_grows_between_polls() {
    let mut clock = Clock::default();
    clock.correct(0, 0, 50, &config());
    // 1,000 ppm is 1 ms per second.
    assert_eq!(clock.read(3_000_000).1, Micros(3_050));
}

#[test]
fn stale_and_duplicate_replies_are_ignored() {
    let mut fixture = Fixture::new(SyncConfig { servers: &[A], ..config() });
    let (raw, old) = reply(0, 0, 100, 100);
    fixture.client.poll(&mut fixture.port, 0, &fixture.config);
    fixture.client.poll(&mut fixture.port, 2_000_000, &fixture.config);
    fixture.client.on_reply(raw, A, old, &fixture.config);
    let (raw, new) = reply(2_000_000, 0, 100, 100);
    fixture.client.on_reply(raw, A, new, &fixture.config);
    fixture.client.on_reply(raw + 1, A, new, &fixture.config);
    assert_eq!(fixture.client.told.len(), 1);
}

#[test]
fn next_reply_detects_a_clock_jump() {
    let mut fixture = Fixture::new(SyncConfig { servers: &[A], ..config() });
    fixture.poll(0, &[(A, 0, 100, 100)]);
    // The oscillator jumped 1 s ahead, so the server now appears behind. The old sample had the lower delay.
    let events = fixture.poll(3_000_000, &[(A, -1_000_000, 500, 500)]);
    assert!(matches!(events[0], ClockSyncEvent::Synchronised { by: -1_000_000, .. }), "{events:?}");
}
