//! Navigation from a violation to its time and message, notable events that outlive the log, and links that carry
//! the open views and the selection.

use faultline::link::{self, SelectedItem};
use faultline::model::RecordKind;
use faultline::player::{Action, LogCategory, LogFilter, Player, ViewAction, log_lines, log_rows, property_results};
use faultline::scenario::SimAction;
use faultline::scene::Target;
use faultline::sim::{Time, Value};
use faultline::trace::LOG_CAPACITY;
use faultline::views::ViewKind;

use crate::shared::player::{kill, open};

fn seek(player: &mut Player, at: Time) {
    player.dispatch(Action::Seek(at));
    while player.seek_progress().is_some() {
        player.frame(1.0 / 60.0);
    }
}

/// A chat run that acknowledges messages before storing them, and whose senders crash.
fn run_with_data_loss() -> Player {
    let mut player = open("chat");
    player.dispatch(Action::Turn(0, Value::text("before-store")));
    for round in 1..12 {
        seek(&mut player, Time(round * 2_000_000));
        for node in ["sender-1", "sender-2"] {
            player.dispatch(Action::Act(SimAction::Kill { node: node.to_owned(), disk: true }));
        }
    }
    seek(&mut player, Time(40_000_000));
    player
}

#[test]
fn a_violation_leads_to_the_message_that_caused_it() {
    let mut player = run_with_data_loss();
    let violations = player.timeline().run().violations().clone();
    assert!(!violations.is_empty(), "messages acknowledged too early are lost");
    let properties = property_results(&player);
    assert_eq!(
        properties.iter().map(|property| property.broken.len() + property.more).sum::<usize>(),
        violations.len()
    );
    assert!(properties.iter().all(|property| !property.promise.is_empty() && !property.brief.is_empty()));

    player.dispatch(Action::Show(0));
    while player.seek_progress().is_some() {
        player.frame(1.0 / 60.0);
    }
    assert_eq!(player.timeline().now(), violations[0].at);
    assert!(!player.playing() && player.timeline().run().violations().len() <= violations.len());
    let culprit = player.timeline().log().get(violations[0].record).expect("the violating record is in the log");
    match player.view().selected {
        Some(Target::Flight(record)) => {
            let message = player.timeline().log().get(record).expect("the message is in the log");
            assert!(message.what.as_send().is_some() && record < violations[0].record, "{message:?}");
        }
        Some(Target::Node(node)) => assert_eq!(node, culprit.node),
        other => panic!("neither a message nor a node is selected: {other:?}"),
    }
    let evidence = property_results(&player);
    let first = evidence
        .iter()
        .flat_map(|property| &property.broken)
        .find(|violation| violation.which == 0)
        .expect("the first violation is listed");
    assert!(!first.evidence.is_empty(), "the violation has evidence");

    // A shared link opens at the same point.
    let (moment, view_state) = player.share_violation(0).unwrap();
    let mut recipient = Player::from_link(&link::write(&moment, &view_state).fragment, false).unwrap();
    while recipient.seek_progress().is_some() {
        recipient.frame(1.0 / 60.0);
    }
    assert_eq!(recipient.timeline().now(), violations[0].at);
    assert_eq!(recipient.timeline().run().digest(), player.timeline().run().digest());
    assert_eq!(recipient.timeline().run().violations()[0], violations[0]);
}

#[test]
fn a_property_that_holds_has_no_violation_to_show() {
    let mut player = open("chat");
    seek(&mut player, Time(3_000_000));
    assert!(property_results(&player).iter().all(|property| property.broken.is_empty() && property.more == 0));
    assert!(player.next_violation().is_none() && player.share_violation(0).is_none());
    player.dispatch(Action::Show(0));
    assert_eq!(player.timeline().now(), Time(3_000_000));
}

#[test]
fn notable_events_outlive_the_log_and_remain_after_rewinding() {
    let mut player = open("chat");
    seek(&mut player, Time(1_000_000));
    player.dispatch(kill("gateway-1"));
    let accept_all = |_: &str| true;
    let find_crash = |rows: &[faultline::player::LogRow]| {
        rows.iter().find(|row| row.node == "gateway-1" && row.text.contains("crash")).cloned()
    };
    seek(&mut player, Time(240_000_000));
    assert!(player.timeline().log().len() <= LOG_CAPACITY);
    assert!(player.timeline().log().since(Time(0)).next().is_some_and(|first| first.at > Time(2_000_000)));
    let row = find_crash(&log_rows(&player, &LogFilter::default(), &accept_all, 10_000))
        .expect("notable events include the crash");
    assert!(!row.ahead);
    let events = |limit| log_lines(&player, false, limit).iter().filter(|line| line.broken.is_none()).count();
    assert_eq!(events(events(10_000)), events(10_000), "violations do not count toward the limit");
    assert!(log_lines(&player, false, 10_000).iter().any(|line| line.record == row.record && !line.ahead));

    // After a rewind, the event is in the future. A branch that forks before it does not have it.
    seek(&mut player, Time(900_000));
    assert!(find_crash(&log_rows(&player, &LogFilter::default(), &accept_all, 10_000)).is_some_and(|row| row.ahead));
    player.dispatch(Action::Act(SimAction::Pause { node: "gateway-2".to_owned() }));
    assert!(find_crash(&log_rows(&player, &LogFilter::default(), &accept_all, 10_000)).is_none());
    let faults = LogFilter { sort: LogCategory::Faults, ..LogFilter::default() };
    assert!(log_rows(&player, &faults, &accept_all, 10).iter().any(|row| row.node == "gateway-2"));
}

#[test]
fn notable_events_exclude_routine_work() {
    let mut player = open("chat");
    seek(&mut player, Time(20_000_000));
    let notable = player.timeline().marks().highlights().records();
    let is_routine = |kind: &RecordKind| {
        matches!(kind, RecordKind::Sent { .. } | RecordKind::Arrived { .. } | RecordKind::Served { .. })
    };
    assert!(!notable.iter().any(|record| is_routine(&record.what)));
    assert!(notable.is_sorted_by_key(|record| record.id));
}

#[test]
fn a_link_carries_the_open_views_and_the_selection() {
    let mut player = open("quorum");
    seek(&mut player, Time(3_000_000));
    player.dispatch(Action::Pause);
    player.dispatch(Action::Look(ViewAction::Open(ViewKind::Trace)));
    player.dispatch(Action::Look(ViewAction::Open(ViewKind::SpaceTime)));
    player.dispatch(Action::Step(1));
    let sent =
        player.timeline().log().iter().rev().find(|record| record.what.as_send().is_some()).expect("a sent message").id;
    let (a, b) = {
        let world = &player.timeline().run().world;
        let (id, node) = world.nodes().find(|(_, node)| !node.links.is_empty()).expect("a node with links");
        let other = world.nodes().map(|(id, _)| id).find(|other| node.link(*other).is_some()).expect("a neighbor");
        (id.min(other), id.max(other))
    };
    for target in [Target::Flight(sent), Target::Link(a, b), Target::Node(a)] {
        player.dispatch(Action::Select(Some(target)));
        let (moment, view_state) = player.share();
        let fragment = link::write(&moment, &view_state).fragment;
        let mut recipient = Player::from_link(&fragment, false).unwrap();
        while recipient.seek_progress().is_some() {
            recipient.frame(1.0 / 60.0);
        }
        assert_eq!(recipient.view().selected, Some(target), "{fragment}");
        assert_eq!(
            (recipient.views(), recipient.lesson_step()),
            (&[ViewKind::Trace, ViewKind::SpaceTime][..], 1),
            "{fragment}"
        );
        // The link overrides the views that are already open.
        let mut existing = open("chat");
        existing.dispatch(Action::Look(ViewAction::Open(ViewKind::Log)));
        existing.replace_with(Player::from_link(&fragment, false).unwrap());
        assert_eq!(existing.views(), [ViewKind::Trace, ViewKind::SpaceTime]);
    }
    let view_names: Vec<&str> = ViewKind::ALL.iter().map(|(.., name)| *name).collect();
    assert_eq!(view_names, link::VIEWS, "links can name every view");
    // An item that no longer exists is not selected.
    let mut view_state = player.share().1;
    view_state.selection = Some(SelectedItem::Message(u64::MAX));
    let recipient = Player::from_link(&link::write(&player.moment(), &view_state).fragment, false).unwrap();
    assert_eq!(recipient.view().selected, None);
}
