//! Lamport and vector clocks: a worked example from the literature, and their guarantees in real runs.

use faultline::common::health;
use faultline::model::{Message, Record, RecordKind};
use faultline::player::{Action, Player};
use faultline::scenario::{FaultPlan, Run, Tree, builtin, builtins, schema};
use faultline::scene::Target;
use faultline::sim::{NodeId, RecordId, SortedMap, Time};
use faultline::trace::causal_graph::CausalGraph;
use faultline::trace::clocks::{Clocks, Timestamp, is_event};
use faultline::trace::space_time::past;

use crate::shared::length::sample;
use crate::shared::sim::{scenario, secs, simulate};

/// An event of the example. Sends and receives carry their message's number.
#[derive(Clone, Copy)]
enum ExampleEvent {
    Send(u32),
    Receive(u32),
    Internal,
}

/// The events of Babaoğlu and Marzullo, "Consistent Global States of Distributed Systems", UBLCS-93-1, in a causally
/// valid order.
const EXAMPLE: [(u32, ExampleEvent); 15] = [
    (1, ExampleEvent::Send(1)),
    (2, ExampleEvent::Send(2)),
    (3, ExampleEvent::Internal),
    (1, ExampleEvent::Receive(2)),
    (3, ExampleEvent::Receive(1)),
    (3, ExampleEvent::Send(3)),
    (1, ExampleEvent::Receive(3)),
    (3, ExampleEvent::Send(4)),
    (2, ExampleEvent::Receive(4)),
    (1, ExampleEvent::Send(5)),
    (2, ExampleEvent::Receive(5)),
    (3, ExampleEvent::Internal),
    (1, ExampleEvent::Send(6)),
    (1, ExampleEvent::Internal),
    (3, ExampleEvent::Receive(6)),
];

fn example_records() -> Vec<Record> {
    let message = |number| Message::from(health::Message::Ping { round: number });
    let mut records: Vec<Record> = Vec::new();
    for (node, event) in EXAMPLE {
        let (id, at) = (RecordId(records.len() as u64 + 1), Time(records.len() as u64));
        let sent = |number: u32| {
            let is_match = |record: &&Record| matches!(&record.what, RecordKind::Sent { message: sent, .. } if *sent == message(number));
            records.iter().find(is_match).map_or((RecordId(0), NodeId(0)), |record| (record.id, record.node))
        };
        let (cause, kind) = match event {
            ExampleEvent::Send(number) => {
                (RecordId(0), RecordKind::Sent { to: NodeId(0), message: message(number), due: at })
            }
            ExampleEvent::Receive(number) => {
                let (cause, from) = sent(number);
                assert_ne!(cause, RecordId(0), "a message is sent before it is received");
                (cause, RecordKind::Arrived { from, message: message(number), waiting: 0 })
            }
            ExampleEvent::Internal => (RecordId(0), RecordKind::Note("internal".into())),
        };
        records.push(Record { id, at, cause, node: NodeId(node), before: None, what: kind });
    }
    records
}

#[test]
fn clocks_match_the_babaoglu_marzullo_example() {
    let mut clocks = Clocks::default();
    let (mut lamport, mut vector) = (vec![Vec::new(); 3], vec![Vec::new(); 3]);
    for record in &example_records() {
        let (stamp, process) = (clocks.observe(record), record.node.0 as usize - 1);
        lamport[process].push(stamp.lamport);
        vector[process].push((1..=3).map(|node| stamp.get(NodeId(node)).to_string()).collect::<String>());
    }
    assert_eq!(lamport, [vec![1, 2, 4, 5, 6, 7], vec![1, 5, 6], vec![1, 2, 3, 4, 5, 7]]);
    assert_eq!(vector[0], ["100", "210", "313", "413", "513", "613"]);
    assert_eq!(vector[1], ["010", "124", "434"]);
    assert_eq!(vector[2], ["001", "102", "103", "104", "105", "516"]);
}

/// Returns the records of 6 s of a built-in scenario under random faults.
fn run_with_faults(name: &str, seed: u64) -> Vec<Record> {
    let mut document = builtin(name).unwrap();
    let plan = r#"{"plan": {"faults": ["kill", "pause", "isolate"], "every": "1s", "repair": "500ms"}}"#;
    let plans: SortedMap<String, FaultPlan> = schema::read(&Tree::from_json(plan).unwrap()).expect("a plan");
    document.plans.extend(plans.get("plan").cloned());
    for link in &mut document.links {
        link.duplicate = 0.1;
        link.loss = 0.05;
    }
    simulate(document, seed, secs(6)).1
}

#[test]
fn vector_clocks_characterize_happens_before_in_every_scenario() {
    for name in sample(builtins(), 4, 5) {
        let records = run_with_faults(name, 5);
        let mut clocks = Clocks::default();
        let stamps: Vec<Timestamp> = records.iter().map(|record| clocks.observe(record)).collect();
        let graph = CausalGraph::new(records.iter());
        let events: Vec<usize> = (0..records.len()).filter(|index| is_event(&records[*index].what)).collect();
        let step = (events.len() / 60).max(1);
        let mut ordered_pairs = 0;
        for later in events.iter().step_by(step) {
            let past = past(&graph, records[*later].id);
            for earlier in events.iter().filter(|earlier| *earlier != later) {
                let happened_before = past.binary_search(&records[*earlier].id).is_ok();
                let (a, b) = (&stamps[*earlier], &stamps[*later]);
                let context = || format!("{name}: {:?} and {:?}", records[*earlier], records[*later]);
                assert_eq!(a.is_at_or_before(b), happened_before, "{}", context());
                assert!(!happened_before || a.lamport < b.lamport, "{}", context());
                ordered_pairs += usize::from(happened_before);
            }
        }
        assert!(ordered_pairs > 100 || records.len() < 500, "{name}: only {ordered_pairs} ordered pairs");
    }
}

#[test]
fn receive_without_its_send_counts_as_a_local_event() {
    // Without timestamps on messages, the vectors do not order a receive after its send.
    let records = example_records();
    let mut clocks = Clocks::default();
    let suffix: Vec<Record> = records.iter().filter(|record| record.id > RecordId(2)).cloned().collect();
    let stamps: Vec<Timestamp> = suffix.iter().map(|record| clocks.observe(record)).collect();
    let receive = suffix.iter().position(|record| record.id == RecordId(4)).expect("p1 receives m2");
    assert_eq!(
        (stamps[receive].get(NodeId(1)), stamps[receive].get(NodeId(2))),
        (1, 0),
        "the receive does not include the sender's clock"
    );
}

#[test]
fn message_inspector_shows_logical_timestamps() {
    let mut player = Player::new(scenario("chat")).unwrap();
    player.dispatch(Action::Seek(Time(3_000_000)));
    let flight = player.timeline().run().world.flights().last().expect("a message in flight").record;
    let panel = faultline::player::inspector(&player, Target::Flight(flight)).unwrap();
    let line = |name: &str| panel.lines.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str());
    // Compute both independently: the send's causal history counted per node, and its longest chain.
    let (mut run, mut records) = (Run::new(builtin("chat").unwrap().into(), 20260).unwrap(), Vec::new());
    run.run_until(Time(3_000_000), &mut records);
    let graph = CausalGraph::new(records.iter());
    let history: Vec<RecordId> = past(&graph, flight);
    let events = history.iter().filter_map(|id| graph.get(*id)).filter(|record| is_event(&record.what));
    let mut counts: SortedMap<NodeId, u32> = SortedMap::new();
    for event in events {
        *counts.or_default(event.node) += 1;
    }
    let vector = counts.iter().map(|(node, count)| format!("{} {count}", run.world.name(*node)));
    assert_eq!(line("vector time"), Some(&*vector.collect::<Vec<_>>().join(", ")));
    let lamport: u64 = line("Lamport time").and_then(|value| value.parse().ok()).expect("a number");
    let longest = u64::from(counts.values().copied().max().unwrap());
    assert!(lamport >= longest && lamport <= u64::from(counts.values().sum::<u32>()), "{lamport}");
}
