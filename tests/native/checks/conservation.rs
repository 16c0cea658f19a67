//! Conservation checks: nothing appears or disappears unaccounted for.

use faultline::check::ConservationCheck;
use faultline::model::{CHECKS, Check, Event, Message, Record, RecordKind, Violation};
use faultline::scenario::SimAction;
use faultline::sim::{NodeId, Payload, RecordId, Time};

use super::properties::{chat, collect_until};
use crate::shared::sim::{kill, pair, secs, start_run};

/// A record of a queue at node 1.
fn queue_record(id: u64, kind: RecordKind) -> Record {
    Record { id: RecordId(id), at: Time(id * 10), cause: RecordId(0), node: NodeId(1), before: None, what: kind }
}

/// Checks these events. Each is a list of queue metrics, the last of which is the queue length.
fn check_events(check: &ConservationCheck, events: &[&[(&'static str, u64)]]) -> Vec<Violation> {
    let (mut check, mut violations, mut id) = (check.clone_box(), Vec::new(), 0);
    let world = faultline::model::World::new(1, Vec::new());
    for event in events {
        for (name, value) in *event {
            id += 1;
            let kind = match *name {
                "crash" => RecordKind::Crashed { disk_lost: false },
                name => RecordKind::Measure { name, value: *value },
            };
            check.observe(&queue_record(id, kind), &world, &mut violations);
        }
        check.settle(&[], &world, &mut violations);
    }
    violations
}

#[test]
fn queue_conservation_holds_after_every_event() {
    let strings = |names: &[&str]| -> Vec<String> { names.iter().map(|name| (*name).to_owned()).collect() };
    let (entered, exited) = (strings(&["arrived"]), strings(&["completed", "refused", "abandoned"]));
    let exact = ConservationCheck::new("jobs", "", &entered, &exited, Some("in the system"), None);
    assert_eq!(exact.promise(), "arrived = completed + refused + timed out + in the system, after every event.");
    let arrive = |length| [("arrived", 1), ("in the system", length)];
    let valid: &[&[(&str, u64)]] = &[
        &arrive(1),
        &arrive(2),
        &[("arrived", 1), ("refused", 1)],
        &[("completed", 1), ("in the system", 1)],
        &[("waited", 700)],
        &[("crash", 0)],
        &arrive(1),
        &[("abandoned", 1), ("in the system", 0)],
    ];
    assert_eq!(check_events(&exact, valid), []);
    // Queues that fail to report a rejection, serve an item twice, or lose an item on restart.
    let unreported_rejection: &[&[(&str, u64)]] = &[&arrive(1), &arrive(2), &[("arrived", 1)], &arrive(3)];
    let served_twice: &[&[(&str, u64)]] =
        &[&arrive(1), &[("completed", 1), ("in the system", 0)], &[("completed", 1), ("in the system", 0)]];
    let violations = check_events(&exact, unreported_rejection);
    assert_eq!(violations.len(), 1, "an ongoing violation is reported once");
    assert_eq!(violations[0].kind.name(), "unbalanced-flow");
    assert_eq!(&*violations[0].told, "arrived is 3, but completed + refused + timed out is 0, in the system 2");
    assert_eq!((violations[0].record, &violations[0].evidence[..]), (RecordId(5), &[2, 3, 4, 5].map(RecordId)[..]));
    assert_eq!(check_events(&exact, served_twice).len(), 1);
    // Without the queue length, only items that appear from nowhere are detected.
    let upper_bound = ConservationCheck::new("jobs", "", &entered, &exited, None, None);
    assert_eq!(check_events(&upper_bound, unreported_rejection), []);
    assert_eq!(
        &*check_events(&upper_bound, served_twice)[0].told,
        "arrived is 1, but completed + refused + timed out is 2"
    );
}

#[test]
fn conservation_holds_for_acknowledgments_but_not_for_fan_out() {
    let checks = r#"[{"conserved": {"name": "written", "entered": ["written"], "left": ["accepted"],
        "at": "clients"}}, {"conserved": {"name": "read", "entered": ["written"], "left": ["shown"]}}]"#;
    let mut run = start_run(chat(checks), 5);
    run.run_until(secs(20), &mut ());
    // Several clients read each message, so this property is wrong and must be violated.
    assert!(run.violations().iter().all(|violation| &*violation.check == "read"), "{:?}", run.violations());
    assert!(run.violation_count() > 0);
}

fn messages_check() -> Box<dyn Check> {
    (CHECKS.iter().find(|kind| kind.name == "messages").unwrap().make)()
}

#[test]
fn message_conservation_holds_under_all_faults() {
    for seed in 0..4 {
        let mut run = start_run(chat(r#"["messages"]"#), seed);
        let actions = [
            kill("sender-1"),
            SimAction::Cut { between: pair("gateways", "senders"), one_way: false },
            SimAction::Hold { between: pair("clients", "gateways"), one_way: false },
            SimAction::Unwire { between: pair("gateway-1", "balancer") },
            SimAction::Pause { node: "history-1".to_owned() },
            SimAction::Release { between: pair("clients", "gateways"), one_way: false },
            SimAction::Remove { node: "sender-2".to_owned() },
            kill("gateways"),
            SimAction::Resume { node: "history-1".to_owned() },
            SimAction::Heal { between: pair("gateways", "senders"), one_way: false },
        ];
        for (second, action) in actions.iter().enumerate() {
            run.run_until(secs(2 + second as u64), &mut ());
            let _ = run.act(action, &mut ());
        }
        run.run_until(secs(15), &mut ());
        assert_eq!(run.violations()[..], []);
    }
}

#[test]
fn lost_duplicated_or_forged_messages_violate_conservation() {
    let mut run = start_run(chat("[]"), 1);
    let records = collect_until(&mut run, secs(3));
    let arrivals: Vec<usize> = records
        .iter()
        .enumerate()
        .filter(|(_, record)| matches!(record.what, RecordKind::Arrived { .. }))
        .map(|(index, _)| index)
        .collect();
    let check_records = |records: &[Record]| {
        let (mut check, mut violations) = (messages_check(), Vec::new());
        records.iter().for_each(|record| check.observe(record, &run.world, &mut violations));
        check.settle(records, &run.world, &mut violations);
        violations
    };
    assert_eq!(check_records(&records), []);
    for index in arrivals.into_iter().step_by(50) {
        let dropped = [&records[..index], &records[index + 1..]].concat();
        let violations = check_records(&dropped);
        assert!(violations.len() == 1 && violations[0].kind.name() == "unaccounted-message", "{violations:?}");
        assert_eq!(violations[0].evidence[0], records[index].cause, "the evidence names the message");
        let duplicated = [&records[..=index], &records[index..]].concat();
        let violations = check_records(&duplicated);
        assert!(violations.len() == 1 && violations[0].kind.name() == "phantom-arrival", "{violations:?}");
        let mut forged = records.clone();
        forged[index].cause = RecordId(0);
        assert_eq!(check_records(&forged).len(), 2, "one message was never sent, and one never arrived");
    }
}

#[test]
fn conservation_check_counts_events_and_messages_by_name() {
    assert!(Event::NAMES.contains(&"accepted"));
    let message: Message = faultline::common::health::Message::Ping { round: 1 }.into();
    let check =
        ConservationCheck::new("m", "", &["messages sent".to_owned()], &["messages arrived".to_owned()], None, None);
    let (mut check, mut violations) = (check.clone_box(), Vec::new());
    let world = faultline::model::World::new(1, Vec::new());
    assert_eq!(message.name(), "Ping");
    let arrived = RecordKind::Arrived { from: NodeId(0), message, waiting: 0 };
    check.observe(&queue_record(1, arrived), &world, &mut violations);
    check.settle(&[], &world, &mut violations);
    assert_eq!(violations.len(), 1, "{violations:?}");
    assert_eq!(check.due(), None);
}
