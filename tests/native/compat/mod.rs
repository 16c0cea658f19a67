//! Programs written against release 0.1.0 keep working.

mod paths;

use std::rc::Rc;

use faultline::check::{CHECKS, Violation};
use faultline::components::{Fact, KINDS, Message, Record, What};
use faultline::protocols::Wire;
use faultline::protocols::raft::{self, Command, Machine};
use faultline::scenario::{Act, Run, builtin};
use faultline::sim::Time;
use faultline::timeline::{Course, Cursor, Timeline};

#[test]
fn a_program_that_uses_the_released_paths_runs() {
    let mut run = Run::new(Rc::new(builtin("raft").expect("a built-in scenario")), 1).expect("it starts");
    let mut records: Vec<Record> = Vec::new();
    run.run_until(Time(3_000_000), &mut records);

    let sent = |record: &Record| match &record.what {
        What::Sent { message: Message::Raft(message), .. } => Some(<raft::Message as Wire>::name(message)),
        _ => None,
    };
    assert!(records.iter().filter_map(sent).any(|name| name == "AppendEntries"));
    assert!(records.iter().any(|record| matches!(record.what, What::Fact(Fact::Elected { .. }))));
    let violations: &[Violation] = run.violations();
    assert!(violations.is_empty());
    assert!(CHECKS.iter().any(|check| check.name == "raft"));
    assert!(Machine::default().apply(&Command::Noop).is_empty());
}

#[test]
#[expect(deprecated, reason = "released programs may use them")]
fn renamed_types_and_methods_keep_their_released_names() {
    let document = Rc::new(builtin("raft").expect("a built-in scenario"));
    let mut timeline = Timeline::new(document, 1, Vec::new()).expect("a valid scenario");
    assert!(timeline.go_on(Cursor { at: Time(1_000_000), steps: None }, u64::MAX));
    assert_eq!(timeline.now(), Time(1_000_000));
    timeline.act(Act::Kill { node: "server-1".to_owned(), disk: false }).expect("a running node");

    let branches: &[Course] = timeline.courses();
    assert_eq!(branches.len(), timeline.branches().len());
    assert_eq!(timeline.acts().len(), 1);
    assert_eq!(timeline.acts(), timeline.actions());
}

/// A link that adds a component depends on the position of its kind.
#[test]
fn released_component_kinds_keep_their_positions() {
    let released = "client balancer gateway sender database supervisor generator dispatcher server kv-client kv-store \
        store writer peer tx-coordinator tx-participant raft-node queue consumer ledger autoscaler cache \
        member lock-service buyer box-office sensor voter general quorum-node kv-replica view-manager \
        crdt-replica operator deployer investigator paxos-node chain-node chain-master saga-coordinator \
        saga-service zone-server player heart lungs brain organ airframe flight-computer actuator callers \
        exchange phone tower mobile-core host router elector pbft-client pbft-replica branch auditor \
        time-server time-client time-observer stamped-register machine directory log-producer log-broker \
        log-consumer merkle-replica recorded";
    let released: Vec<&str> = released.split_whitespace().collect();
    let current: Vec<&str> = KINDS.iter().map(|kind| kind.name).take(released.len()).collect();
    assert_eq!(current, released);
}

#[test]
#[expect(deprecated, reason = "released programs may use it")]
fn released_macros_still_expand() {
    assert_eq!(faultline::later_text!("a", "b"), "ab");
}
