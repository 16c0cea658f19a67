//! Tests each side of the protocol against scripted messages from the other.

use crate::common::testing::MockPort;
use crate::sim::{Disk, Micros, Time};

use super::*;

const C: NodeId = NodeId(1);
const P: NodeId = NodeId(2);
const Q: NodeId = NodeId(3);

type MockCoordinatorPort = MockPort<Message, CoordinatorTimer, CoordinatorWrite>;
type MockParticipantPort = MockPort<Message, ParticipantTimer, ParticipantWrite>;

fn coordinator_config(presume: Presumption) -> CoordinatorConfig {
    CoordinatorConfig { presume, log: LogMode::Forced, patience: Micros::secs(1), again: Micros::secs(1) }
}

fn participant_config() -> ParticipantConfig {
    ParticipantConfig {
        accounts: 4,
        opening: 100,
        log: LogMode::Forced,
        in_doubt: InDoubtPolicy::AskEveryone,
        patience: Micros::secs(1),
    }
}

fn tx(number: u64) -> TxId {
    TxId { coordinator: C, number }
}

fn transfer(account: u32) -> [Change; 2] {
    [Change { at: P, account, amount: -60 }, Change { at: Q, account, amount: 60 }]
}

fn spec(account: u32) -> TxSpec {
    TxSpec::new(&transfer(account), Presumption::Nothing)
}

fn summarize(sent: Vec<(NodeId, Message)>) -> Vec<String> {
    sent.into_iter().map(|(to, message)| format!("{to} {} {}", message.name(), message.tx().number)).collect()
}

/// Delivers a message to a participant, and returns its replies once all writes are durable.
fn deliver(
    port: &mut MockParticipantPort,
    participant: &mut Participant,
    from: NodeId,
    message: Message,
) -> Vec<String> {
    participant.on_message(port, &participant_config(), from, message);
    complete_writes(port, participant);
    summarize(port.take_sent())
}

fn complete_writes(port: &mut MockParticipantPort, participant: &mut Participant) {
    for (_, timer) in std::mem::take(&mut port.writes) {
        if let Some(timer) = timer {
            participant.on_timer(port, &participant_config(), timer);
        }
    }
}

#[test]
fn a_coordinator_commits_after_all_votes_and_forgets_after_all_acks() {
    let (mut port, config) = (MockCoordinatorPort::new(1), coordinator_config(Presumption::Nothing));
    let mut coordinator = Coordinator::boot(&CoordinatorLog::default(), Time::ZERO);
    coordinator.start(&mut port, &config);
    coordinator.begin(&mut port, &config, &transfer(0));
    assert_eq!(summarize(port.take_sent()), [""; 0], "the incarnation number is not durable yet");
    let mut log = CoordinatorLog::default();
    let mut sync = |port: &mut MockCoordinatorPort, coordinator: &mut Coordinator| {
        for (write, timer) in std::mem::take(&mut port.writes) {
            log.apply(write);
            if let Some(timer) = timer {
                coordinator.on_timer(port, &config, timer);
            }
        }
        (summarize(port.take_sent()), log.clone())
    };
    sync(&mut port, &mut coordinator);
    coordinator.begin(&mut port, &config, &transfer(0));
    assert_eq!(summarize(port.take_sent()), ["@2 VoteReq 1", "@3 VoteReq 1"]);
    for from in [P, P, Q] {
        assert_eq!(summarize(port.take_sent()), [""; 0]);
        coordinator.on_message(&mut port, &config, from, &Message::Yes { tx: tx(1) });
    }
    let (sent, log) = sync(&mut port, &mut coordinator);
    assert_eq!(sent, ["@2 Commit 1", "@3 Commit 1"], "the decision is sent once it is durable");
    // After a crash, the next incarnation resends the decision and uses a new range of numbers.
    let mut restarted = Coordinator::boot(&log, Time::ZERO);
    restarted.start(&mut port, &config);
    assert_eq!(summarize(port.take_sent()), ["@2 Commit 1", "@3 Commit 1"]);
    restarted.on_message(&mut port, &config, Q, &Message::DecisionReq { tx: tx(1) });
    restarted.on_message(&mut port, &config, Q, &Message::DecisionReq { tx: tx(2) });
    assert_eq!(
        summarize(port.take_sent()),
        ["@3 Commit 1", "@3 Abort 2"],
        "an unknown transaction is presumed aborted"
    );
    for from in [Q, P] {
        restarted.on_message(&mut port, &config, from, &Message::Ack { tx: tx(1) });
    }
    sync(&mut port, &mut restarted);
    restarted.begin(&mut port, &config, &transfer(0));
    assert_eq!(summarize(port.take_sent()), ["@2 VoteReq 10000001", "@3 VoteReq 10000001"]);
    assert_eq!(restarted.notifying(), 0);
}

#[test]
fn a_participant_votes_once_and_locks_until_it_decides() {
    let mut port = MockParticipantPort::new(2);
    let mut participant = Participant::boot(&ParticipantLog::default(), Time::ZERO);
    let vote_request = |number: u64, account: u32| Message::VoteReq { tx: tx(number), terms: spec(account) };
    assert_eq!(deliver(&mut port, &mut participant, C, vote_request(1, 0)), ["@1 Yes 1"]);
    assert_eq!(
        deliver(&mut port, &mut participant, C, vote_request(1, 0)),
        ["@1 Yes 1"],
        "a duplicate gets the same vote"
    );
    assert_eq!(deliver(&mut port, &mut participant, C, vote_request(2, 0)), ["@1 No 2"], "the account is locked");
    assert_eq!(
        deliver(&mut port, &mut participant, Q, Message::DecisionReq { tx: tx(1) }),
        [""; 0],
        "the participant is uncertain too"
    );
    assert_eq!(deliver(&mut port, &mut participant, C, Message::Commit { tx: tx(1) }), ["@1 Ack 1"]);
    assert_eq!(
        (participant.balance(&participant_config(), 0), participant.total(&participant_config()), participant.locks()),
        (40, 340, vec![])
    );
    assert_eq!(
        deliver(&mut port, &mut participant, C, Message::Commit { tx: tx(1) }),
        ["@1 Ack 1"],
        "a duplicate is applied once"
    );
    assert_eq!(participant.balance(&participant_config(), 0), 40);
    assert_eq!(deliver(&mut port, &mut participant, Q, Message::DecisionReq { tx: tx(1) }), ["@3 Commit 1"]);
    assert_eq!(deliver(&mut port, &mut participant, C, vote_request(3, 0)), ["@1 No 3"], "the balance is only 40");
    assert_eq!(deliver(&mut port, &mut participant, C, vote_request(4, 4)), ["@1 No 4"], "there is no such account");
}

#[test]
fn a_decision_request_before_the_vote_forces_a_no() {
    let mut port = MockParticipantPort::new(2);
    let mut participant = Participant::boot(&ParticipantLog::default(), Time::ZERO);
    participant.on_message(&mut port, &participant_config(), Q, Message::DecisionReq { tx: tx(1) });
    assert_eq!(summarize(port.take_sent()), [""; 0], "not before the abort is on its disk");
    complete_writes(&mut port, &mut participant);
    assert_eq!(summarize(port.take_sent()), ["@3 Abort 1"]);
    let late = Message::VoteReq { tx: tx(1), terms: spec(0) };
    assert_eq!(deliver(&mut port, &mut participant, C, late), ["@1 No 1"]);
}

#[test]
fn a_restarted_participant_keeps_its_locks_and_requests_the_decision() {
    let mut log = ParticipantLog::default();
    let own = spec(0).at(P).copied().collect();
    log.apply(ParticipantWrite::Prepared { tx: tx(1), own, terms: spec(0) });
    let mut port = MockParticipantPort::new(2);
    let mut participant = Participant::boot(&log, Time::ZERO);
    participant.start(&mut port, &participant_config());
    assert_eq!((participant.locks(), participant.in_doubt().count()), (vec![0], 1));
    assert_eq!(summarize(port.take_sent()), ["@1 DecisionReq 1", "@3 DecisionReq 1"]);
    assert_eq!(deliver(&mut port, &mut participant, Q, Message::Abort { tx: tx(1), ack: false }), [""; 0]);
    assert_eq!((participant.locks(), participant.balance(&participant_config(), 0)), (vec![], 100));
}

#[test]
fn a_forgotten_transaction_gets_no_decision_and_no_yes() {
    let mut log = ParticipantLog::default();
    for number in 1..=MAX_RETAINED_DECISIONS as u64 + 1 {
        log.apply(ParticipantWrite::Decided { tx: tx(number), commit: true });
    }
    let mut port = MockParticipantPort::new(2);
    let mut participant = Participant::boot(&log, Time::ZERO);
    assert_eq!(deliver(&mut port, &mut participant, Q, Message::DecisionReq { tx: tx(1) }), [""; 0]);
    assert_eq!(deliver(&mut port, &mut participant, Q, Message::DecisionReq { tx: tx(2) }), ["@3 Commit 2"]);
    let late = Message::VoteReq { tx: tx(1), terms: spec(0) };
    assert_eq!(deliver(&mut port, &mut participant, C, late), ["@1 No 1"]);
}
