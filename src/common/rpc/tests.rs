//! Tests of which attempts are sent, to which server and when.

use crate::common::balancing::BalancingPolicy;
use crate::common::testing::MockPort;

use super::*;

type TestPort = MockPort<Message, Timer, ()>;

fn test_config() -> RpcConfig {
    RpcConfig {
        timeout: Micros::ms(100),
        retries: 1,
        backoff: Jitter::Constant,
        base: Micros::ms(10),
        cap: Micros::ms(40),
        ..RpcConfig::default()
    }
}

/// Returns a round-robin policy with these settings, which are leaked.
fn leaked_policy(config: RpcConfig, balancing: BalancingConfig) -> CallPolicy<'static> {
    CallPolicy::new(BalancingPolicy::RoundRobin, Box::leak(Box::new(balancing)), Box::leak(Box::new(config)))
}

fn default_policy() -> CallPolicy<'static> {
    leaked_policy(test_config(), BalancingConfig::default())
}

const META: RequestMeta = RequestMeta {
    key: 0,
    class: 0,
    deadline: SkipIfDefault(None),
    work: SkipIfDefault(None),
    tied: SkipIfDefault(false),
    write: SkipIfDefault(false),
};

fn setup() -> (RpcClient, TestPort) {
    let mut client = RpcClient::default();
    client.chooser.set_servers([1, 2].into_iter().map(NodeId));
    (client, MockPort::new(9))
}

fn take_attempts(port: &mut TestPort) -> Vec<(u32, u64)> {
    let attempt = |message: Message| if let Message::Request { attempt, .. } = message { attempt } else { 0 };
    port.take_sent().into_iter().map(|(to, message)| (to.0, attempt(message))).collect()
}

#[test]
fn timeout_retries_on_another_server_then_fails() {
    let (mut client, mut port) = setup();
    let policy = default_policy();
    assert_eq!(client.start(&mut port, &policy, 7, META, None), CallOutcome::Nothing);
    assert_eq!(take_attempts(&mut port), [(1, 1)]);
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Expired(1)), CallOutcome::Nothing);
    assert!(
        port.timers.contains(&(Timer::Again(7), Time(10_000))),
        "the retry waits for the backoff: {:?}",
        port.timers
    );
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Again(7)), CallOutcome::Retried);
    assert_eq!(take_attempts(&mut port), [(2, 2)]);
    // The response to the first attempt is late.
    assert_eq!(client.on_response(&mut port, &policy, 1, Ok(())), CallOutcome::Late);
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Expired(2)), CallOutcome::Expired(7));
    assert_eq!((client.open(), take_attempts(&mut port)), (0, vec![]));
}

#[test]
fn hedge_goes_to_another_server_and_first_response_wins() {
    let (mut client, mut port) = setup();
    let policy = leaked_policy(RpcConfig { hedge: Micros::ms(20), ..test_config() }, BalancingConfig::default());
    client.start(&mut port, &policy, 7, META, Some(NodeId(2)));
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Hedge(7)), CallOutcome::Hedged);
    assert_eq!(take_attempts(&mut port), [(2, 1), (1, 2)]);
    // One rejection does not fail the call while the other attempt is outstanding.
    assert_eq!(client.on_response(&mut port, &policy, 1, Err(FailureReason::ServerError)), CallOutcome::Nothing);
    assert_eq!(client.on_response(&mut port, &policy, 2, Ok(())), CallOutcome::Answered(7));
    assert_eq!(port.timers, [], "no timer remains");
    assert_eq!((client.chooser.in_flight(NodeId(1)), client.chooser.in_flight(NodeId(2))), (0, 0));
}

#[test]
fn unneeded_attempts_are_canceled() {
    let (mut client, mut port) = setup();
    let config = RpcConfig { hedge: Micros::ms(20), retries: 0, cancel: true, ..test_config() };
    let policy = leaked_policy(config, BalancingConfig::default());
    client.start(&mut port, &policy, 7, META, None);
    client.on_timer(&mut port, &policy, Timer::Hedge(7));
    assert_eq!(take_attempts(&mut port), [(1, 1), (2, 2)]);
    assert_eq!(client.on_response(&mut port, &policy, 2, Ok(())), CallOutcome::Answered(7));
    assert_eq!(port.take_sent(), [(NodeId(1), Message::Cancel { attempt: 1 })], "only the other attempt is canceled");
    assert_eq!(
        client.on_response(&mut port, &policy, 1, Ok(())),
        CallOutcome::Late,
        "the response was already in flight"
    );
    client.start(&mut port, &policy, 8, META, Some(NodeId(2)));
    take_attempts(&mut port);
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Expired(3)), CallOutcome::Expired(8));
    assert_eq!(port.take_sent(), [(NodeId(2), Message::Cancel { attempt: 3 })], "a timed-out attempt is canceled");
}

#[test]
fn first_tied_attempt_to_start_cancels_the_others() {
    let (mut client, mut port) = setup();
    let config = RpcConfig { hedge: Micros::ms(20), tied: true, ..test_config() };
    let policy = leaked_policy(config, BalancingConfig::default());
    client.start(&mut port, &policy, 7, META, None);
    client.on_timer(&mut port, &policy, Timer::Hedge(7));
    let tied = |message: &Message| matches!(message, Message::Request { about: meta, .. } if meta.tied.0);
    assert!(port.take_sent().iter().all(|(_, message)| tied(message)), "every attempt is marked as tied");
    let mut receive = |message| (client.on_message(&mut port, &policy, &message), port.take_sent());
    let canceled = vec![(NodeId(1), Message::Cancel { attempt: 1 })];
    assert_eq!(receive(Message::Begun { attempt: 2 }), (CallOutcome::Begun(7), canceled));
    assert_eq!(
        receive(Message::Begun { attempt: 1 }),
        (CallOutcome::Nothing, vec![]),
        "the attempt was already canceled"
    );
    assert_eq!(receive(Message::Response { attempt: 2 }), (CallOutcome::Answered(7), vec![]));
    assert_eq!(port.timers, [], "no timer remains");
}

#[test]
fn retry_budget_limits_retries() {
    let (mut client, mut port) = setup();
    // 2 tokens per second, with a burst of 2.
    let config = RpcConfig { retries: 1_000, backoff: Jitter::None, budget: 2.0, ..test_config() };
    let policy = leaked_policy(config, BalancingConfig::default());
    let mut retries = 0;
    for second in 10..20 {
        port.now = Time(second * 1_000_000);
        for call in 0..5 {
            let call_id = second * 10 + call;
            client.start(&mut port, &policy, call_id, META, None);
            let (_, attempt) = take_attempts(&mut port)[0];
            let outcome = client.on_response(&mut port, &policy, attempt, Err(FailureReason::ServerError));
            retries += u32::from(outcome == CallOutcome::Retried);
            take_attempts(&mut port);
        }
    }
    assert_eq!(retries, 20);
}

#[test]
fn call_without_servers_fails_immediately() {
    let (mut client, mut port) = (RpcClient::default(), TestPort::new(9));
    assert_eq!(client.start(&mut port, &default_policy(), 7, META, None), CallOutcome::Refused(7));
    assert_eq!(client.open(), 0);
}

#[test]
fn retry_ratio_limits_retries() {
    let (mut client, mut port) = setup();
    let config = RpcConfig { retries: 1_000, backoff: Jitter::None, ratio: 0.1, ..test_config() };
    let policy = leaked_policy(config, BalancingConfig::default());
    let mut retries = 0;
    for call_id in 0..1_000 {
        client.start(&mut port, &policy, call_id, META, None);
        // However many attempts a call gets, all are refused.
        while let Some((_, attempt)) = take_attempts(&mut port).first().copied() {
            let outcome = client.on_response(&mut port, &policy, attempt, Err(FailureReason::ServerError));
            retries += u32::from(outcome == CallOutcome::Retried);
        }
    }
    assert_eq!(retries, 100, "10% of the calls");
}

#[test]
fn deadline_is_propagated_and_ends_the_call() {
    let (mut client, mut port) = setup();
    let config = RpcConfig { deadline: Micros::ms(150), ..test_config() };
    let policy = leaked_policy(config, BalancingConfig::default());
    let deadlines = |port: &mut TestPort| -> Vec<Option<Time>> {
        let deadline_of =
            |message| if let Message::Request { about: meta, .. } = message { meta.deadline.0 } else { None };
        port.take_sent().into_iter().map(|(_, message)| deadline_of(message)).collect()
    };
    client.start(&mut port, &policy, 7, META, None);
    // An inherited deadline applies if it is earlier.
    let with_deadline = |millis: u64| RequestMeta { deadline: SkipIfDefault(Some(Time(millis * 1_000))), ..META };
    client.start(&mut port, &policy, 8, with_deadline(90), None);
    client.start(&mut port, &policy, 9, with_deadline(900), None);
    assert_eq!(deadlines(&mut port), [150, 90, 150].map(|millis| Some(Time(millis * 1_000))));
    port.now = Time(100_000);
    client.on_timer(&mut port, &policy, Timer::Expired(1));
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Again(7)), CallOutcome::Retried);
    assert_eq!(deadlines(&mut port), [Some(Time(150_000))]);
    assert!(port.timers.contains(&(Timer::Over(7), Time(150_000))));
    port.now = Time(150_000);
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Over(7)), CallOutcome::Expired(7));
    assert_eq!(client.on_response(&mut port, &policy, 4, Ok(())), CallOutcome::Late);
}

#[test]
fn full_window_queues_calls_up_to_the_limit() {
    let (mut client, mut port) = setup();
    let config = RpcConfig { timeout: Micros::ZERO, hold: 2, ..test_config() };
    let policy = leaked_policy(config, BalancingConfig { window: 1, ..BalancingConfig::default() });
    let start = |client: &mut RpcClient, port: &mut TestPort, call_id| client.start(port, &policy, call_id, META, None);
    for call_id in 1..=4 {
        assert_eq!(start(&mut client, &mut port, call_id), CallOutcome::Nothing);
    }
    assert_eq!(start(&mut client, &mut port, 5), CallOutcome::Refused(5), "2 in flight and 2 queued");
    assert_eq!((take_attempts(&mut port), client.queued()), (vec![(1, 1), (2, 2)], 2));
    assert_eq!(client.on_message(&mut port, &policy, &Message::Response { attempt: 2 }), CallOutcome::Answered(2));
    assert_eq!((take_attempts(&mut port), client.queued()), (vec![(2, 3)], 1), "a response frees a slot");
    client.give_up(&mut port, &policy, 4);
    assert_eq!(client.on_message(&mut port, &policy, &Message::Response { attempt: 1 }), CallOutcome::Answered(1));
    assert_eq!((take_attempts(&mut port), client.queued()), (vec![], 0), "an abandoned call leaves the queue");
}

#[test]
fn hedge_waits_for_a_free_window_slot() {
    let (mut client, mut port) = setup();
    let config = RpcConfig { timeout: Micros::ZERO, hedge: Micros::ms(20), ..test_config() };
    let policy = leaked_policy(config, BalancingConfig { window: 1, ..BalancingConfig::default() });
    for call_id in 1..=3 {
        client.start(&mut port, &policy, call_id, META, None);
    }
    assert_eq!((take_attempts(&mut port), client.queued()), (vec![(1, 1), (2, 2)], 1));
    port.now = Time(20_000);
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Hedge(3)), CallOutcome::Nothing, "the call is still queued");
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Hedge(1)), CallOutcome::Nothing, "all windows are full");
    assert!(port.timers.contains(&(Timer::Hedge(1), Time(40_000))), "the hedge is postponed: {:?}", port.timers);
    assert_eq!((take_attempts(&mut port), client.queued()), (vec![], 1));
    assert_eq!(client.on_message(&mut port, &policy, &Message::Response { attempt: 2 }), CallOutcome::Answered(2));
    assert_eq!(take_attempts(&mut port), [(2, 3)]);
    assert!(port.timers.contains(&(Timer::Hedge(3), Time(40_000))), "{:?}", port.timers);
    assert_eq!(client.on_message(&mut port, &policy, &Message::Response { attempt: 3 }), CallOutcome::Answered(3));
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Hedge(1)), CallOutcome::Hedged);
    assert_eq!(take_attempts(&mut port), [(2, 4)]);
}

#[test]
fn call_queues_for_a_busy_server_despite_an_open_breaker() {
    let (mut client, mut port) = setup();
    let config = RpcConfig { timeout: Micros::ms(100), retries: 0, ..test_config() };
    let policy = leaked_policy(config, BalancingConfig { window: 1, breaker: 1, ..BalancingConfig::default() });
    client.start(&mut port, &policy, 1, META, None);
    assert_eq!(client.on_timer(&mut port, &policy, Timer::Expired(1)), CallOutcome::Expired(1));
    client.start(&mut port, &policy, 2, META, None);
    assert_eq!(client.start(&mut port, &policy, 3, META, None), CallOutcome::Nothing, "server 2 is busy but available");
    assert_eq!(client.queued(), 1);
}

#[test]
fn open_breaker_fails_fast_then_allows_one_trial() {
    let (mut client, mut port) = (RpcClient::default(), TestPort::new(9));
    client.chooser.set_servers([NodeId(1)].into_iter());
    let config = RpcConfig { retries: 0, ..test_config() };
    let policy = leaked_policy(config, BalancingConfig { breaker: 2, ..BalancingConfig::default() });
    for call_id in 1..=2 {
        client.start(&mut port, &policy, call_id, META, None);
        assert_eq!(client.on_timer(&mut port, &policy, Timer::Expired(call_id)), CallOutcome::Expired(call_id));
    }
    assert_eq!(client.start(&mut port, &policy, 3, META, None), CallOutcome::Refused(3));
    port.now = Time(5_000_000);
    assert_eq!(client.start(&mut port, &policy, 4, META, None), CallOutcome::Nothing);
    assert_eq!(client.start(&mut port, &policy, 5, META, None), CallOutcome::Refused(5));
    assert_eq!(client.on_response(&mut port, &policy, 3, Ok(())), CallOutcome::Answered(4));
    assert_eq!(
        port.notes,
        [
            "circuit breaker for @1 opened (consecutive failures: 2)",
            "circuit breaker for @1 is half-open: sending a trial request",
            "circuit breaker for @1 closed"
        ]
    );
}

#[test]
fn only_the_trial_request_closes_a_breaker() {
    let (mut client, mut port) = (RpcClient::default(), TestPort::new(9));
    client.chooser.set_servers([NodeId(1)].into_iter());
    let policy = leaked_policy(
        RpcConfig { retries: 0, ..test_config() },
        BalancingConfig { breaker: 1, ..BalancingConfig::default() },
    );
    for call_id in 1..=4 {
        client.start(&mut port, &policy, call_id, META, None);
    }
    client.on_response(&mut port, &policy, 1, Err(FailureReason::ServerError));
    assert_eq!(client.on_response(&mut port, &policy, 2, Ok(())), CallOutcome::Answered(2));
    assert_eq!(client.chooser.open(), 1, "a late success leaves it open");

    port.now = Time(5_000_000);
    client.start(&mut port, &policy, 5, META, None);
    client.on_response(&mut port, &policy, 3, Ok(()));
    client.on_response(&mut port, &policy, 4, Err(FailureReason::ServerError));
    assert!(client.chooser.is_half_open(NodeId(1)), "late responses leave it half open");
    client.on_response(&mut port, &policy, 5, Ok(()));
    assert_eq!(client.chooser.open(), 0);
}

#[test]
fn disabled_hedge_is_not_rescheduled() {
    let (mut client, mut port) = setup();
    let window_of_one = || BalancingConfig { window: 1, ..BalancingConfig::default() };
    let hedging =
        leaked_policy(RpcConfig { hedge: Micros::ms(20), timeout: Micros::ZERO, ..test_config() }, window_of_one());
    for call_id in 1..=2 {
        client.start(&mut port, &hedging, call_id, META, None);
    }
    take_attempts(&mut port);
    // All windows are full, so the hedge is postponed by the same delay.
    port.timers.clear();
    client.on_timer(&mut port, &hedging, Timer::Hedge(1));
    assert!(port.timers.iter().any(|(timer, _)| *timer == Timer::Hedge(1)), "{:?}", port.timers);
    port.timers.clear();
    let no_hedging = leaked_policy(RpcConfig { timeout: Micros::ZERO, ..test_config() }, window_of_one());
    assert_eq!(client.on_timer(&mut port, &no_hedging, Timer::Hedge(1)), CallOutcome::Nothing);
    assert_eq!(port.timers, []);
}
