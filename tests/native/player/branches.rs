//! Acting in the past forks a branch. Every branch can be revisited, and every action undone and redone. The
//! resulting state always equals that of a direct run with the same actions.

use std::rc::Rc;

use faultline::model::{Event, RecordKind};
use faultline::scenario::SimAction;
use faultline::sim::{Micros, Payload, Time, Value};
use faultline::timeline::{Cursor, MAX_BRANCHES, MAX_SNAPSHOT_BYTES, MarkKind, Timeline};

use crate::shared::sim::{cursor_at, kill, scenario, seeded_rng};

const SEEDS: u64 = 200;

fn timeline(seed: u64) -> Timeline {
    Timeline::new(scenario("chat"), seed, Vec::new()).unwrap()
}

/// Replays the same actions in a fresh run.
fn direct_digest(timeline: &Timeline) -> u64 {
    let moment = timeline.moment();
    let mut other = Timeline::at_moment(moment.document.clone(), &moment).unwrap();
    other.seek(moment.cursor);
    assert_eq!(other.run().steps(), timeline.run().steps());
    other.run().digest()
}

/// Returns the timeline's marks up to the cursor, except those for violations.
fn marks(timeline: &Timeline) -> Vec<(Time, MarkKind)> {
    let last = timeline.run().world.last_record();
    timeline.marks().marks().iter().filter(|mark| mark.record <= last).map(|mark| (mark.at, mark.kind)).collect()
}

fn finish_seek(timeline: &mut Timeline, cursor: Option<Cursor>) {
    if let Some(cursor) = cursor {
        assert!(timeline.continue_seek(cursor, u64::MAX));
    }
}

#[test]
fn any_navigation_matches_a_direct_run() {
    let names = ["gateway-1", "gateway-2", "sender-1", "sender-2", "history-1", "history-2", "supervisor-1"];
    let (mut branched, mut undone, mut redone, mut visited) = (0, 0, 0, 0);
    for seed in 0..SEEDS {
        let mut rng = seeded_rng(seed);
        let mut timeline = timeline(seed);
        for _ in 0..24 {
            let name = names[rng.below(names.len() as u64) as usize];
            match rng.below(10) {
                0 | 1 => {
                    let until = Time(timeline.now().0 + rng.below(1_500_000));
                    timeline.advance(until, u64::MAX);
                }
                2 | 3 => {
                    let action =
                        if rng.below(2) == 0 { kill(name) } else { SimAction::Restart { node: name.to_owned() } };
                    let before = timeline.branches().len();
                    let _ = timeline.act(action);
                    branched += timeline.branches().len() - before;
                }
                4 => timeline.seek(cursor_at(Time(rng.below(timeline.reached().0 + 1)))),
                5 => {
                    timeline.step_back();
                }
                6 | 7 => {
                    let cursor = timeline.undo();
                    undone += usize::from(cursor.is_some());
                    finish_seek(&mut timeline, cursor);
                }
                8 => {
                    let cursor = timeline.redo();
                    redone += usize::from(cursor.is_some());
                    finish_seek(&mut timeline, cursor);
                }
                _ => {
                    let branches = timeline.branches();
                    let id = branches[rng.below(branches.len() as u64) as usize].id;
                    let cursor = timeline.switch_branch(id);
                    visited += 1;
                    finish_seek(&mut timeline, cursor);
                }
            }
        }
        assert_eq!(timeline.run().digest(), direct_digest(&timeline), "seed {seed}");
        let moment = timeline.moment();
        let other = Timeline::at_moment(moment.document.clone(), &moment).unwrap();
        assert_eq!(marks(&timeline), marks(&other), "seed {seed}: the marks belong to the current branch");
    }
    let counts = [branched, undone, redone, visited];
    assert!(counts.iter().all(|count| *count > 50), "each operation is exercised often: {counts:?}");
}

#[test]
fn acting_in_the_past_keeps_the_old_branch() {
    let mut timeline = timeline(3);
    timeline.advance(Time(4_000_000), u64::MAX);
    let old_digest = timeline.run().digest();
    timeline.seek(cursor_at(Time(2_000_000)));
    timeline.act(kill("sender-1")).unwrap();
    timeline.advance(Time(4_000_000), u64::MAX);
    let names = |timeline: &Timeline| timeline.branches().iter().map(|branch| branch.name()).collect::<Vec<_>>();
    assert_eq!(names(&timeline), ["original run", "kill sender-1"]);
    assert_ne!(timeline.run().digest(), old_digest);
    assert!(timeline.log().iter().any(|record| matches!(record.what, RecordKind::Fact(Event::Suspected { .. }))));

    let first = timeline.branches()[0].id;
    let cursor = timeline.switch_branch(first);
    finish_seek(&mut timeline, cursor);
    assert_eq!(
        (timeline.now(), timeline.run().digest()),
        (Time(4_000_000), old_digest),
        "the original branch is restored"
    );
    let marks = timeline.marks().marks();
    assert!(marks.iter().all(|mark| mark.kind == MarkKind::News), "the original branch has no action marks: {marks:?}");
}

#[test]
fn future_events_name_nodes_that_are_added_later() {
    let mut timeline = timeline(3);
    timeline.advance(Time(1_000_000), u64::MAX);
    let add = |name: &str| SimAction::Add { what: "senders".to_owned(), name: Some(name.to_owned()) };
    timeline.act(add("late")).unwrap();
    let late = timeline.run().world.find("late").unwrap();
    timeline.advance(Time(2_000_000), u64::MAX);
    timeline.seek(cursor_at(Time(500_000)));
    assert!(timeline.run().world.find("late").is_none());
    assert_eq!(timeline.run().world.name(late), "late", "future events can still name the node");
    timeline.act(add("later")).unwrap();
    assert_eq!(timeline.run().world.name(late), "later", "the ID names another node in the new branch");
    assert_eq!(timeline.run().digest(), direct_digest(&timeline));
}

#[test]
fn a_branch_is_named_after_the_final_slider_value() {
    let mut timeline = timeline(3);
    timeline.advance(Time(4_000_000), u64::MAX);
    timeline.seek(cursor_at(Time(2_000_000)));
    let parameter = "rate".to_owned();
    let set_rate = |value: f64| SimAction::Dial { dial: parameter.clone(), value: Value::Number(value) };
    for (index, value) in [2.0, 3.0, 4.0].into_iter().enumerate() {
        timeline.advance(Time(2_000_000 + 100_000 * index as u64), u64::MAX);
        timeline.act(set_rate(value)).unwrap();
    }
    timeline.advance(Time(9_000_000), u64::MAX);
    timeline.act(set_rate(5.0)).unwrap();
    assert_eq!(timeline.branch().name(), set_rate(4.0).describe());
}

#[test]
fn an_action_at_the_end_of_a_branch_does_not_fork() {
    let mut timeline = timeline(3);
    timeline.advance(Time(1_000_000), u64::MAX);
    timeline.act(kill("sender-1")).unwrap();
    timeline.advance(Time(2_000_000), u64::MAX);
    timeline.act(kill("sender-2")).unwrap();
    assert_eq!(timeline.branches().len(), 1);
}

#[test]
fn an_action_between_simultaneous_events_matches_link_replay() {
    let mut timeline = timeline(8);
    timeline.advance(Time(1_000_000), u64::MAX);
    let mut attempts = 0;
    for _ in 0..1_200 {
        timeline.step();
        if timeline.cursor().steps.is_some() {
            attempts += 1;
            let action =
                if attempts % 2 == 1 { kill("gateway-1") } else { SimAction::Restart { node: "gateway-1".to_owned() } };
            timeline.act(action).unwrap();
            assert_eq!(timeline.run().digest(), direct_digest(&timeline));
        }
    }
    assert!(attempts > 3);
}

#[test]
fn undo_removes_an_action_without_rewinding() {
    let mut timeline = timeline(5);
    timeline.advance(Time(3_000_000), u64::MAX);
    let without_kill = {
        let mut other = self::timeline(5);
        other.advance(Time(6_000_000), u64::MAX);
        other.run().digest()
    };
    timeline.act(kill("gateway-1")).unwrap();
    timeline.advance(Time(6_000_000), u64::MAX);
    let with_kill = timeline.run().digest();

    assert_eq!(timeline.describe_undo().as_deref(), Some("kill gateway-1"));
    let cursor = timeline.undo();
    finish_seek(&mut timeline, cursor);
    assert_eq!(
        (timeline.now(), timeline.run().digest()),
        (Time(6_000_000), without_kill),
        "undo gives the run without the action"
    );
    assert!(timeline.undo().is_none(), "there is nothing more to undo");

    let cursor = timeline.redo();
    finish_seek(&mut timeline, cursor);
    assert_eq!(
        (timeline.now(), timeline.run().digest()),
        (Time(6_000_000), with_kill),
        "redo gives the run with the action"
    );
    assert!(timeline.redo().is_none());

    let cursor = timeline.undo();
    finish_seek(&mut timeline, cursor);
    timeline.act(kill("gateway-2")).unwrap();
    assert!(timeline.describe_redo().is_none(), "a new action clears the redo stack");
    assert_eq!(timeline.run().digest(), direct_digest(&timeline));
}

#[test]
fn an_action_on_a_message_is_labeled_with_that_message() {
    let mut timeline = timeline(5);
    let flight = loop {
        assert!(timeline.step(), "a message is sent eventually");
        if let Some(flight) = timeline.run().world.flights().find(|flight| flight.lost.is_none()) {
            break flight.clone();
        }
    };
    timeline.act(SimAction::Drop { message: flight.record.0 }).unwrap();
    let label = format!("drop {} to {}", flight.message.name(), timeline.run().world.name(flight.to));
    assert_eq!(timeline.describe_undo().as_deref(), Some(&*label));
    timeline.advance(Time(3_000_000), u64::MAX);
    assert_eq!(timeline.describe_undo().as_deref(), Some(&*label), "the label outlives the message");

    let reopened = Timeline::at_moment(scenario("chat"), &timeline.moment()).unwrap();
    assert_eq!(reopened.describe_undo().as_deref(), Some(&*label), "the label survives a link round trip");
}

#[test]
fn the_oldest_branch_is_evicted_first_and_leaves_no_orphans() {
    let mut timeline = timeline(1);
    timeline.advance(Time(500_000), u64::MAX);
    for round in 0..80u64 {
        timeline.seek(cursor_at(Time(1_000 * (round % 7) + 100_000)));
        let action = if round % 2 == 0 { kill("sender-1") } else { kill("gateway-1") };
        // If that node is already down, it was killed before the time that was rewound to.
        let _ = timeline.act(action);
        timeline.advance(Time(300_000), u64::MAX);
    }
    let branches = timeline.branches();
    assert!(branches.len() <= MAX_BRANCHES + 1, "{}", branches.len());
    for branch in branches {
        let has_parent = branch.parent.is_none_or(|parent| branches.iter().any(|other| other.id == parent));
        assert!(has_parent, "the parent of {} was evicted", branch.name());
    }
    assert_eq!(timeline.run().digest(), direct_digest(&timeline));
}

#[test]
fn a_long_run_stays_within_its_memory_budget() {
    let mut document = Rc::unwrap_or_clone(scenario("chat"));
    document.groups.iter_mut().find(|group| group.kind == "client").expect("clients send messages").count = 150;
    let mut timeline = Timeline::new(Rc::new(document), 2, Vec::new()).unwrap();
    timeline.advance(Time(Micros::secs(30).0), u64::MAX);
    assert!(
        timeline.snapshot_count() > 8 && timeline.snapshot_bytes() <= MAX_SNAPSHOT_BYTES,
        "{} in {}",
        timeline.snapshot_bytes(),
        timeline.snapshot_count()
    );
    timeline.seek(cursor_at(Time(17_000_000)));
    let digest = timeline.run().digest();
    timeline.seek(cursor_at(Time(29_000_000)));
    timeline.seek(cursor_at(Time(17_000_000)));
    assert_eq!(timeline.run().digest(), digest);
}
