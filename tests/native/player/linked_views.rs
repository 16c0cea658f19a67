//! The linked views: their content, checked against an independent computation, and their interactions.

use faultline::model::{Record, RecordKind};
use faultline::player::{Action, LogCategory, LogFilter, Player, ViewAction, log_rows, menu};
use faultline::scenario::SimAction;
use faultline::scene::{ColorRole, DisplayList, HitArea, Item, Point, Target};
use faultline::sim::{DropReason, Micros, NodeId, RecordId, Time};
use faultline::timeline::Cursor;
use faultline::trace::clocks::Clocks;
use faultline::views::ViewKind;

use crate::shared::player::{kill, open};

const SIZE: (f32, f32) = (1_000.0, 400.0);

fn open_paused_at(name: &str, at: Micros) -> Player {
    let mut player = open(name);
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(at.0)));
    player
}

fn draw(player: &mut Player) -> DisplayList {
    let mut list = DisplayList::default();
    player.draw_view(ViewKind::SpaceTime, SIZE, &mut list);
    list
}

/// Returns the record, start and end of each message in a drawing.
fn message_arrows(list: &DisplayList) -> Vec<(RecordId, Point, Point)> {
    let message = |hit: &faultline::scene::Hit| match (hit.target, hit.area) {
        (Target::Flight(record), HitArea::Path { from, to, .. }) => Some((record, from, to)),
        _ => None,
    };
    list.hits.iter().filter_map(message).collect()
}

fn lifeline_y(list: &DisplayList, node: NodeId) -> Option<f32> {
    list.hits.iter().find_map(|hit| match (hit.target, hit.area) {
        (Target::Node(id), HitArea::Path { from, .. }) if id == node => Some(from.y),
        _ => None,
    })
}

fn find_last(player: &Player, is_match: impl Fn(&Record) -> bool) -> Record {
    player.timeline().log().iter().rev().find(|record| is_match(record)).cloned().expect("the record is in the log")
}

#[test]
fn a_message_arrow_runs_from_its_send_to_its_delivery() {
    let mut player = open_paused_at("raft", Micros::secs(3));
    let list = draw(&mut player);
    let (left, right) = (player.diagram_x_of(player.diagram_time_at(0.0).unwrap_or(Time(0))), SIZE.0 - 10.0);
    // The view spans 2 s at quarter speed, 90% of it before the cursor.
    let (from, duration) = (3_000_000.0 - 1_800_000.0, 2_000_000.0);
    let label_width = 118.0;
    assert!(left <= label_width && player.diagram_time_at(label_width - 1.0).is_none());
    let x = |at: Time| label_width + (at.0 as f32 - from as f32) / duration as f32 * (right - label_width);
    let near = |a: f32, b: f32| (a - b).abs() < 0.6;
    let log = player.timeline().log();
    let arrows = message_arrows(&list);
    assert!(arrows.len() > 40, "{}", arrows.len());
    let mut arrived = 0;
    for (record, start, end) in &arrows {
        let sent = log.get(*record).unwrap();
        let RecordKind::Sent { to, due, .. } = &sent.what else { panic!("{record:?} is not a message") };
        assert!(near(start.x, x(sent.at)) && Some(start.y) == lifeline_y(&list, sent.node), "{sent:?}");
        let arrival =
            log.iter().find(|later| later.cause == *record && matches!(later.what, RecordKind::Arrived { .. }));
        arrived += u32::from(arrival.is_some());
        let until = arrival.map_or(*due, |arrival| arrival.at);
        assert!(near(end.x, x(until)) && Some(end.y) == lifeline_y(&list, *to), "{sent:?} until {until:?}");
    }
    assert!(arrived > 30 && arrived < arrows.len() as u32, "some messages have arrived and some are in flight");
}

#[test]
fn a_lost_message_ends_in_a_cross_before_its_receiver() {
    let mut player = open_paused_at("raft", Micros::secs(2));
    let leader =
        find_last(&player, |record| matches!(&record.what, RecordKind::Fact(event) if event.name() == "elected")).node;
    let name = player.timeline().run().world.name(leader).to_owned();
    player.dispatch(Action::Act(SimAction::Kill { node: name, disk: false }));
    player.dispatch(Action::Seek(Time(2_600_000)));
    let lost = find_last(&player, |record| matches!(record.what, RecordKind::Lost { why: DropReason::Down, .. }));
    let list = draw(&mut player);
    let (.., end) = *message_arrows(&list).iter().find(|(record, ..)| *record == lost.cause).unwrap();
    assert_eq!(Some(end.y), lifeline_y(&list, leader), "the arrow reaches the receiver");
    let crosses = list.live.items.iter().filter(|item| match item {
        Item::Line { from, to, pen } => pen.ink == ColorRole::Warn && from.mix(*to, 0.5).distance(end) < 0.01,
        _ => false,
    });
    assert_eq!(crosses.count(), 2);
    // The leader's line is dotted from its crash on.
    let y = lifeline_y(&list, leader).unwrap();
    let dotted = list.live.items.iter().any(|item| match item {
        Item::Line { from, to, pen } => {
            pen.ink == ColorRole::Warn && pen.dash == faultline::scene::Dash::Dotted && from.y == y && to.y == y
        }
        _ => false,
    });
    assert!(dotted);
}

#[test]
fn faded_messages_are_concurrent_according_to_vector_clocks() {
    let mut player = open_paused_at("chat", Micros::secs(4));
    let arrows = message_arrows(&draw(&mut player));
    let (selected, ..) = arrows[arrows.len() / 2];
    player.dispatch(Action::Select(Some(Target::Flight(selected))));
    let list = draw(&mut player);
    let mut clocks = Clocks::default();
    let log: Vec<Record> = player.timeline().log().iter().cloned().collect();
    let stamps: Vec<_> = log.iter().map(|record| (record.id, clocks.observe(record))).collect();
    let stamp = |id: RecordId| &stamps.iter().find(|(record, _)| *record == id).unwrap().1;
    let selected_stamp = stamp(selected);
    let (mut faded, mut opaque) = (0, 0);
    for (record, start, end) in message_arrows(&list).iter().filter(|(record, ..)| *record != selected) {
        let other = stamp(*record);
        let concurrent = !other.is_at_or_before(selected_stamp) && !selected_stamp.is_at_or_before(other);
        let alpha = list.live.items.iter().find_map(|item| match item {
            // Several messages can start at the same point.
            Item::Line { from, to, pen } if from == start && to.distance(*end) < 0.1 => Some(pen.alpha),
            _ => None,
        });
        // Messages that start before the left edge are clipped, so they are skipped.
        let Some(alpha) = alpha.filter(|_| end.x > start.x + 1.0) else { continue };
        assert_eq!(alpha < 100, concurrent, "{record:?}: alpha {alpha}");
        *(if concurrent { &mut faded } else { &mut opaque }) += 1;
    }
    assert!(faded > 5 && opaque > 50, "{faded} concurrent, {opaque} not");
}

#[test]
fn dragging_a_delivered_message_delays_it_in_a_new_branch() {
    let mut player = open_paused_at("raft", Micros::secs(3));
    let before = player.timeline().run().digest();
    draw(&mut player);
    let sent = find_last(&player, |record| {
        matches!(&record.what, RecordKind::Sent { message, .. } if faultline::sim::Payload::name(message) == "AppendEntries")
            && record.at < Time(2_500_000)
    });
    let RecordKind::Sent { due, to, .. } = sent.what else { unreachable!() };
    let target_time = due + Micros::ms(200);
    let x = player.diagram_x_of(target_time);
    player.dispatch(Action::Look(ViewAction::Drag(sent.id, x)));
    let target_time = player.space_time_options().dragged.expect("a drag in progress").1;
    player.dispatch(Action::Look(ViewAction::Drop));
    while player.seek_progress().is_some() {
        player.frame(0.016);
    }
    assert_eq!(player.timeline().now(), Time(3_000_000), "the cursor does not move");
    assert_eq!(player.timeline().branches().len(), 2, "the original branch is kept");
    let arrived =
        find_last(&player, |record| record.cause == sent.id && matches!(record.what, RecordKind::Arrived { .. }));
    assert_eq!((arrived.at, arrived.node), (target_time, to));
    // A direct run with the same action gives the same result.
    let actions = player.timeline().actions().to_vec();
    assert_eq!(actions.len(), 1);
    let mut direct = open_paused_at("raft", Micros(actions[0].at.0));
    direct.dispatch(Action::Act(actions[0].act.clone()));
    direct.dispatch(Action::Seek(Time(3_000_000)));
    assert_eq!(player.timeline().run().digest(), direct.timeline().run().digest());
    assert_ne!(player.timeline().run().digest(), before);
    player.dispatch(Action::Undo);
    while player.seek_progress().is_some() {
        player.frame(0.016);
    }
    player.dispatch(Action::Seek(Time(3_000_000)));
    assert_eq!(player.timeline().run().digest(), before, "undo restores the original state");
}

#[test]
fn dragging_an_in_flight_message_sets_its_delivery_time() {
    for later in [true, false] {
        let mut player = open_paused_at("raft", Micros::secs(3));
        draw(&mut player);
        let flight = player.timeline().run().world.flights().max_by_key(|flight| flight.due).cloned();
        let flight = flight.expect("a message in flight");
        let now = player.timeline().now();
        let target_time = if later { flight.due + Micros::ms(30) } else { Time((now.0 + flight.due.0) / 2) };
        player.dispatch(Action::Look(ViewAction::Drag(flight.record, player.diagram_x_of(target_time))));
        let target_time = player.space_time_options().dragged.expect("a drag in progress").1;
        player.dispatch(Action::Look(ViewAction::Drop));
        player.dispatch(Action::Seek(Time(4_000_000)));
        let arrived = find_last(&player, |record| {
            record.cause == flight.record && matches!(record.what, RecordKind::Arrived { .. })
        });
        assert_eq!(arrived.at, target_time, "later: {later}");
    }
}

#[test]
fn paths_through_hidden_lifelines_are_dashed() {
    let mut player = open_paused_at("chat", Micros::secs(4));
    let count = |list: &DisplayList| {
        let dashed = |item: &&Item| matches!(item, Item::Line { pen, .. } if pen.ink == ColorRole::Muted && pen.dash == faultline::scene::Dash::Dashed);
        list.live.items.iter().filter(dashed).count()
    };
    assert_eq!(count(&draw(&mut player)), 0);
    for name in ["gateway-1", "gateway-2"] {
        let id = player.timeline().run().world.find(name).unwrap();
        player.dispatch(Action::Look(ViewAction::Hide(id)));
    }
    let list = draw(&mut player);
    assert!(count(&list) > 10);
    assert!(lifeline_y(&list, player.timeline().run().world.find("gateway-1").unwrap()).is_none());
    player.dispatch(Action::Look(ViewAction::Reset));
    assert_eq!(count(&draw(&mut player)), 0);
}

#[test]
fn lifelines_can_be_reordered() {
    let mut player = open_paused_at("raft", Micros::secs(3));
    let world = &player.timeline().run().world;
    let (first, last) = (world.find("client-1").unwrap(), world.find("server-5").unwrap());
    let list = draw(&mut player);
    assert!(lifeline_y(&list, first) < lifeline_y(&list, last));
    player.dispatch(Action::Look(ViewAction::Raise(last, -100)));
    let list = draw(&mut player);
    assert!(lifeline_y(&list, last) < lifeline_y(&list, first));
}

#[test]
fn views_toggle_and_stay_open_across_scenarios() {
    let mut player = open_paused_at("raft", Micros::secs(1));
    player.dispatch(Action::Look(ViewAction::Open(ViewKind::SpaceTime)));
    player.dispatch(Action::Look(ViewAction::Open(ViewKind::Log)));
    assert_eq!(player.views(), [ViewKind::SpaceTime, ViewKind::Log]);
    player.dispatch(Action::Look(ViewAction::Open(ViewKind::SpaceTime)));
    assert_eq!(player.views(), [ViewKind::Log]);
    player.dispatch(Action::Open("chat".to_owned()));
    assert_eq!(player.views(), [ViewKind::Log], "views stay open when the scenario changes");
}

#[test]
fn opening_a_third_view_closes_the_oldest() {
    let mut player = open_paused_at("raft", Micros::secs(1));
    for view in [ViewKind::SpaceTime, ViewKind::Log, ViewKind::Trace] {
        player.dispatch(Action::Look(ViewAction::Open(view)));
    }
    assert_eq!(player.views(), [ViewKind::Log, ViewKind::Trace]);
}

#[test]
fn the_log_shows_only_entries_that_match_the_filter() {
    let mut player = open_paused_at("chat", Micros::secs(3));
    player.dispatch(kill("gateway-1"));
    player.dispatch(Action::Seek(Time(5_000_000)));
    let accept_all = |_: &str| true;
    let lost = log_rows(&player, &LogFilter { sort: LogCategory::Losses, ..LogFilter::default() }, &accept_all, 100);
    assert!(!lost.is_empty() && lost.iter().all(|row| row.warn && matches!(row.target, Target::Flight(_))));
    let filter = LogFilter { sort: LogCategory::All, node: Some("gateway-1".to_owned()), ..LogFilter::default() };
    let rows = log_rows(&player, &filter, &accept_all, 1_000);
    assert!(rows.iter().all(|row| row.node == "gateway-1" || row.text.contains("gateway-1")), "{rows:?}");
    let faults = log_rows(&player, &LogFilter { sort: LogCategory::Faults, ..LogFilter::default() }, &accept_all, 100);
    assert!(faults.iter().any(|row| row.text.contains("gateway-1") && row.warn), "{faults:?}");
    let matches = log_rows(&player, &LogFilter::default(), &|line| line.contains("wins term"), 100);
    assert_eq!(matches.len(), 1);
    assert_eq!(matches[0].text_without_node(), matches[0].text.split_once(": ").map_or("", |(_, rest)| rest));
    let until = LogFilter { sort: LogCategory::All, until: Some(matches[0].record), ..LogFilter::default() };
    assert_eq!(
        log_rows(&player, &until, &accept_all, 1)[0].record,
        matches[0].record,
        "the log ends at the given record"
    );
}

#[test]
fn a_delivered_message_can_be_rewound_and_dropped() {
    let mut player = open_paused_at("raft", Micros::secs(3));
    let sent =
        find_last(&player, |record| matches!(record.what, RecordKind::Sent { .. }) && record.at < Time(2_800_000));
    let rewind_menu = menu(&player, Target::Flight(sent.id));
    assert_eq!(rewind_menu.len(), 1);
    player.dispatch(rewind_menu[0].action_or_notice());
    assert_eq!(player.timeline().cursor(), Cursor { at: sent.at, steps: None });
    let entries = menu(&player, Target::Flight(sent.id));
    assert!(entries.iter().any(|entry| entry.label == "Drop" && entry.idle.is_none()));
}
