//! Navigation from a violation to its time and message, notable events that outlive the log, and links that carry
//! the open views and the selection.

use std::rc::Rc;

use faultline::link::{self, Picked};
use faultline::model::What;
use faultline::player::{Action, LogFilter, Looking, Player, Sort, log_lines, log_rows, promises};
use faultline::scenario::{Act, builtin};
use faultline::scene::Target;
use faultline::sim::{Time, Value};
use faultline::trace::MAX_LOG;
use faultline::views::Kind;

fn open(name: &str) -> Player {
    let mut player = Player::new(Rc::new(builtin(name).expect("it is built in"))).expect("it has no problems");
    player.dispatch(Action::Resize(900.0, 640.0));
    player
}

fn go(player: &mut Player, at: Time) {
    player.dispatch(Action::Seek(at));
    while player.journey().is_some() {
        player.frame(1.0 / 60.0);
    }
}

/// A chat run that acknowledges messages before storing them, and whose senders crash.
fn lossy() -> Player {
    let mut player = open("chat");
    player.dispatch(Action::Turn(0, Value::text("before-store")));
    for kill in 1..12 {
        go(&mut player, Time(kill * 2_000_000));
        for node in ["sender-1", "sender-2"] {
            player.dispatch(Action::Act(Act::Kill { node: node.to_owned(), disk: true }));
        }
    }
    go(&mut player, Time(40_000_000));
    player
}

#[test]
fn a_violation_leads_to_the_message_that_caused_it() {
    let mut player = lossy();
    let broken = player.timeline().run().violations().clone();
    assert!(!broken.is_empty(), "messages acknowledged too early are lost");
    let told = promises(&player);
    assert_eq!(told.iter().map(|promised| promised.broken.len() + promised.more).sum::<usize>(), broken.len());
    assert!(told.iter().all(|promised| !promised.promise.is_empty() && !promised.brief.is_empty()));

    player.dispatch(Action::Show(0));
    while player.journey().is_some() {
        player.frame(1.0 / 60.0);
    }
    assert_eq!(player.timeline().now(), broken[0].at);
    assert!(!player.playing() && player.timeline().run().violations().len() <= broken.len());
    let seen = player.timeline().log().get(broken[0].record).expect("the violating record is in the log");
    match player.view().selected {
        Some(Target::Flight(record)) => {
            let message = player.timeline().log().get(record).expect("the message is in the log");
            assert!(message.what.leaving().is_some() && record < broken[0].record, "{message:?}");
        }
        Some(Target::Node(node)) => assert_eq!(node, seen.node),
        other => panic!("neither a message nor a node is selected: {other:?}"),
    }
    let evidence = promises(&player);
    let first = evidence.iter().flat_map(|promised| &promised.broken).find(|broken| broken.which == 0).expect("the first violation is listed");
    assert!(!first.evidence.is_empty(), "the violation has evidence");

    // A shared link opens at the same point.
    let (moment, shown) = player.moment_of_broken(0).expect("it is a moment");
    let mut there = Player::from_link(&link::write(&moment, &shown).fragment, false).expect("it opens");
    while there.journey().is_some() {
        there.frame(1.0 / 60.0);
    }
    assert_eq!(there.timeline().now(), broken[0].at);
    assert_eq!(there.timeline().run().digest(), player.timeline().run().digest());
    assert_eq!(there.timeline().run().violations()[0], broken[0]);
}

#[test]
fn a_property_that_holds_has_no_violation_to_show() {
    let mut player = open("chat");
    go(&mut player, Time(3_000_000));
    assert!(promises(&player).iter().all(|promised| promised.broken.is_empty() && promised.more == 0));
    assert!(player.next_broken().is_none() && player.moment_of_broken(0).is_none());
    player.dispatch(Action::Show(0));
    assert_eq!(player.timeline().now(), Time(3_000_000));
}

#[test]
fn notable_events_outlive_the_log_and_remain_after_rewinding() {
    let mut player = open("chat");
    go(&mut player, Time(1_000_000));
    player.dispatch(Action::Act(Act::Kill { node: "gateway-1".to_owned(), disk: false }));
    let all = |_: &str| true;
    let crash = |rows: &[faultline::player::LogRow]| {
        rows.iter().find(|row| row.node == "gateway-1" && row.text.contains("crash")).cloned()
    };
    go(&mut player, Time(240_000_000));
    assert!(player.timeline().log().len() == MAX_LOG || player.timeline().log().iter().next().is_some());
    assert!(player.timeline().log().since(Time(0)).next().is_some_and(|first| first.at > Time(2_000_000)));
    let row = crash(&log_rows(&player, &LogFilter::default(), &all, 10_000)).expect("notable events include the crash");
    assert!(!row.ahead);
    assert!(log_lines(&player, false, 10_000).iter().any(|line| line.record == row.record && !line.ahead));

    // After a rewind, the event is in the future. A branch that forks before it does not have it.
    go(&mut player, Time(900_000));
    assert!(crash(&log_rows(&player, &LogFilter::default(), &all, 10_000)).is_some_and(|row| row.ahead));
    player.dispatch(Action::Act(Act::Pause { node: "gateway-2".to_owned() }));
    assert!(crash(&log_rows(&player, &LogFilter::default(), &all, 10_000)).is_none());
    let faults = LogFilter { sort: Sort::Faults, ..LogFilter::default() };
    assert!(log_rows(&player, &faults, &all, 10).iter().any(|row| row.node == "gateway-2"));
}

#[test]
fn notable_events_exclude_routine_work() {
    let mut player = open("chat");
    go(&mut player, Time(20_000_000));
    let story = player.timeline().tape().story().records();
    let everyday = |what: &What| matches!(what, What::Sent { .. } | What::Arrived { .. } | What::Served { .. });
    assert!(!story.iter().any(|record| everyday(&record.what)));
    assert!(story.is_sorted_by_key(|record| record.id));
}

#[test]
fn a_link_carries_the_open_views_and_the_selection() {
    let mut player = open("quorum");
    go(&mut player, Time(3_000_000));
    player.dispatch(Action::Pause);
    player.dispatch(Action::Look(Looking::Open(Kind::Trace)));
    player.dispatch(Action::Look(Looking::Open(Kind::SpaceTime)));
    player.dispatch(Action::Step(1));
    let sent =
        player.timeline().log().iter().rev().find(|record| record.what.leaving().is_some()).expect("a sent message").id;
    let (a, b) = {
        let world = &player.timeline().run().world;
        let (id, node) = world.nodes().find(|(_, node)| !node.links.is_empty()).expect("a node with links");
        let other = world.nodes().map(|(id, _)| id).find(|other| node.link(*other).is_some()).expect("a neighbor");
        (id.min(other), id.max(other))
    };
    for target in [Target::Flight(sent), Target::Link(a, b), Target::Node(a)] {
        player.dispatch(Action::Select(Some(target)));
        let (moment, shown) = player.share();
        let fragment = link::write(&moment, &shown).fragment;
        let mut there = Player::from_link(&fragment, false).expect("it opens");
        while there.journey().is_some() {
            there.frame(1.0 / 60.0);
        }
        assert_eq!(there.view().selected, Some(target), "{fragment}");
        assert_eq!((there.views(), there.lesson_step()), (&[Kind::Trace, Kind::SpaceTime][..], 1), "{fragment}");
        // The link overrides the views that are already open.
        let mut window = open("chat");
        window.dispatch(Action::Look(Looking::Open(Kind::Log)));
        window.become_player(Player::from_link(&fragment, false).expect("it opens"));
        assert_eq!(window.views(), [Kind::Trace, Kind::SpaceTime]);
    }
    let known: Vec<&str> = Kind::ALL.iter().map(|(.., name)| *name).collect();
    assert_eq!(known, link::VIEWS, "links can name every view");
    // An item that no longer exists is not selected.
    let mut shown = player.share().1;
    shown.selection = Some(Picked::Message(u64::MAX));
    let there = Player::from_link(&link::write(&player.moment(), &shown).fragment, false).expect("it opens");
    assert_eq!(there.view().selected, None);
}
