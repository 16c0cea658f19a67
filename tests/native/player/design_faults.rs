//! The faults of a design: timed, edited, kept across edits, shared and compared.

use faultline::editor::EditCommand;
use faultline::link;
use faultline::model::state::Widget;
use faultline::player::{Action, CompareAction, FaultAction, Player, menu};
use faultline::scenario::SimAction;
use faultline::scene::Target;
use faultline::sim::{Micros, Time};
use faultline::timeline::Timeline;
use proptest::prelude::*;

use super::design::{document, edit, insert, separate_digest, web_service};
use crate::shared::length::quick_or_long;
use crate::shared::player::{kill, node, seek};

fn at(second: u64) -> Time {
    Time::ZERO + Micros::secs(second)
}

fn perform(player: &mut Player, action: Action) {
    player.dispatch(action);
    while player.advance_seek() {}
}

fn slow(node: &str, seconds: u64) -> Action {
    Action::Fault(FaultAction::Inject(SimAction::Slow { node: node.into(), factor: 10.0 }, Micros::secs(seconds)))
}

fn schedule(timeline: &Timeline) -> Vec<String> {
    timeline.actions().iter().map(|timed| format!("{} {}", Micros(timed.at.0), timed.act.describe())).collect()
}

const SLOW_DATABASE: [&str; 2] = ["2s slow db ×10", "22s slow db ×1"];

fn broken() -> Player {
    let mut player = web_service();
    seek(&mut player, Time(2_000_103));
    let entry = menu(&player, Target::Node(node(&player, "db-1"))).remove(0);
    perform(&mut player, entry.action);
    assert_eq!(schedule(player.timeline()), SLOW_DATABASE);
    player
}

#[test]
fn a_second_fault_and_its_undo_keep_the_repair_of_the_first() {
    let mut player = broken();
    seek(&mut player, at(3));
    perform(&mut player, kill("api-1"));
    assert_eq!(schedule(player.timeline()), [SLOW_DATABASE[0], "3s kill api-1", SLOW_DATABASE[1]]);
    assert_eq!(player.timeline().branches().len(), 1);
    perform(&mut player, Action::Undo);
    assert_eq!(schedule(player.timeline()), SLOW_DATABASE);
    perform(&mut player, Action::Redo);
    assert_eq!(schedule(player.timeline()).len(), 3);
}

#[test]
fn a_fault_is_moved_merged_ended_early_and_deleted() {
    let mut player = broken();
    perform(&mut player, Action::Fault(FaultAction::Move(0, at(1), Some(at(4)))));
    assert_eq!(schedule(player.timeline()), ["1s slow db ×10", "4s slow db ×1"]);
    perform(&mut player, slow("db", 5));
    assert_eq!(schedule(player.timeline()), ["1s slow db ×10", "7s slow db ×1"]);
    seek(&mut player, at(3));
    perform(&mut player, Action::Act(SimAction::Slow { node: "db-1".into(), factor: 1.0 }));
    assert_eq!(schedule(player.timeline()), ["1s slow db ×10", "3s slow db-1 ×1"]);
    perform(&mut player, Action::Fault(FaultAction::Remove(0)));
    assert_eq!(player.timeline().actions(), []);
}

#[test]
fn a_link_a_restart_and_a_new_seed_keep_the_future_repair() {
    let mut player = broken();
    let (moment, display) = player.share();
    let opened = Player::from_link(&link::write(&moment, &display).fragment, true).unwrap();
    assert_eq!(schedule(opened.timeline()), SLOW_DATABASE);
    assert_eq!(opened.timeline().branches().len(), 1);
    for action in [Action::Restart, Action::Reseed(7)] {
        perform(&mut player, action);
        assert_eq!(player.timeline().now(), Time::ZERO);
        assert_eq!(schedule(player.timeline()), SLOW_DATABASE);
    }
}

#[test]
fn undo_in_an_opened_link_keeps_the_repair_of_an_earlier_fault() {
    let mut player = broken();
    seek(&mut player, at(3));
    perform(&mut player, slow("api", 5));
    seek(&mut player, at(4));
    let mut opened = Player::at_moment(&player.moment()).unwrap();
    assert_eq!(opened.timeline().actions().len(), 4);
    perform(&mut opened, Action::Undo);
    assert_eq!(schedule(opened.timeline()), SLOW_DATABASE);
    perform(&mut opened, Action::Redo);
    assert_eq!(opened.timeline().actions(), player.timeline().actions());
}

#[test]
fn a_fault_from_a_host_page_applies_to_both_compared_designs() {
    let mut player = broken();
    edit(&mut player, EditCommand::Write("groups[2].count".into(), "4".into()));
    perform(&mut player, Action::Compare(CompareAction::Pin));
    seek(&mut player, at(3));
    player.run_command("act", "kill api-1", "").unwrap();
    assert_eq!(schedule(player.pinned().unwrap()), [SLOW_DATABASE[0], "3s kill api-1", SLOW_DATABASE[1]]);
}

#[test]
fn a_starting_replica_is_not_shown_as_down() {
    let mut player = web_service();
    edit(&mut player, EditCommand::Write("groups[2].startup".into(), "10s".into()));
    seek(&mut player, at(1));
    perform(&mut player, Action::Act(SimAction::Add { what: "api".into(), name: None }));
    seek(&mut player, at(2));
    let bars = player.state_view().into_iter().flat_map(|panel| match panel.widget {
        Widget::Bars(bars) => bars,
        _ => Vec::new(),
    });
    assert_eq!(bars.filter(|bar| bar.label.note == "1 starting").count(), 1);
}

#[test]
fn faults_follow_a_rename_and_apply_to_both_compared_designs() {
    let mut player = broken();
    edit(&mut player, EditCommand::Rename("db".into(), "orders".into()));
    assert_eq!(schedule(player.timeline()), ["2s slow orders ×10", "22s slow orders ×1"]);
    perform(&mut player, Action::Compare(CompareAction::Pin));
    assert_eq!(schedule(player.pinned().unwrap()), SLOW_DATABASE);
    perform(&mut player, Action::Fault(FaultAction::Move(0, at(1), None)));
    assert_eq!(schedule(player.pinned().unwrap()), ["1s slow db ×10"]);
}

#[test]
fn without_faults_compare_offers_the_version_before_the_last_edit() {
    let mut player = web_service();
    let before = document(&player);
    for count in ["3", "4"] {
        edit(&mut player, EditCommand::Write("groups[2].count".into(), count.into()));
    }
    perform(&mut player, Action::Compare(CompareAction::Pin));
    assert_eq!(*player.pinned().unwrap().document(), document(&player));
    let (_, offer) = player.notices().last().unwrap().leads.clone().unwrap();
    perform(&mut player, offer);
    assert_eq!(*player.pinned().unwrap().document(), before);
}

#[test]
fn a_long_queue_counts_the_messages_that_it_does_not_list() {
    let mut player = web_service();
    insert(&mut player, "queue", Some("api"));
    seek(&mut player, at(8));
    let panel = player.state_view().into_iter().find(|panel| panel.id == "message-queue").unwrap();
    let Widget::Grid(grid) = panel.widget else { panic!("expected a grid") };
    let row = &grid.rows[0];
    assert!(row.omitted > 0);
    assert_eq!(row.label.note, format!("{} visible", row.cells.len() + row.omitted));
}

fn any_action() -> impl Strategy<Value = Action> {
    prop_oneof![
        (0..8u64).prop_map(|second| Action::Seek(at(second))),
        (prop::sample::select(vec!["db", "api", "api-1"]), 1..4u64).prop_map(|(node, seconds)| slow(node, seconds)),
        (0..3usize, 0..6u64).prop_map(|(index, start)| Action::Fault(FaultAction::Move(
            index,
            at(start),
            Some(at(start + 2))
        ))),
        (0..3usize).prop_map(|index| Action::Fault(FaultAction::Remove(index))),
        prop::sample::select(vec![kill("api-2"), Action::Undo, Action::Redo]),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: quick_or_long(6, 24), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn an_edited_schedule_gives_the_same_run_and_marks_as_a_replay(actions in prop::collection::vec(any_action(), 14)) {
        let mut player = web_service();
        actions.into_iter().for_each(|action| perform(&mut player, action));
        seek(&mut player, at(9));
        prop_assert_eq!(player.timeline().run().digest(), separate_digest(player.timeline()));
        let replay = Player::at_moment(&player.moment()).unwrap();
        prop_assert_eq!(player.timeline().marks().marks(), replay.timeline().marks().marks());
    }
}

#[test]
fn compare_pins_the_worst_version_that_was_watched_and_offers_the_first() {
    let mut player = broken();
    let first = document(&player);
    edit(&mut player, EditCommand::Write("groups[2].cores".into(), "1".into()));
    let outage = document(&player);
    seek(&mut player, at(15));
    edit(&mut player, EditCommand::Write("groups[2].cores".into(), "64".into()));
    perform(&mut player, Action::Compare(CompareAction::Pin));
    assert_eq!(player.pinned().unwrap().document().groups, outage.groups);
    perform(&mut player, Action::Compare(CompareAction::PinFirst));
    assert_eq!(player.pinned().unwrap().document().groups, first.groups);
}
