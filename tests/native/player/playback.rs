//! Playback, seeking, undo and notices, without a browser.

use std::rc::Rc;

use faultline::model::{Fact, What};
use faultline::player::{
    Action, Player, Stop, Tone, inspector, key_action, lanes, log_lines, menu, palette, steps, vitals,
};
use faultline::scenario::{Act, Document, VitalLine, builtin};
use faultline::scene::{DisplayList, Target};
use faultline::sim::{NodeId, Status, Time};
use faultline::timeline::MarkKind;
use faultline::trace::Stat;

fn chat() -> Player {
    let mut player = Player::new(Rc::new(builtin("chat").expect("it is built in"))).expect("it has no problems");
    player.dispatch(Action::Resize(900.0, 640.0));
    player
}

/// Plays frames of 1/60 s each.
fn watch(player: &mut Player, frames: u32) {
    for _ in 0..frames {
        player.frame(1.0 / 60.0);
    }
}

fn node(player: &Player, name: &str) -> NodeId {
    player.timeline().run().world.find(name).unwrap_or_else(|| panic!("no node named {name}"))
}

fn kill(name: &str) -> Action {
    Action::Act(Act::Kill { node: name.to_owned(), disk: false })
}

#[test]
fn frames_advance_time_at_the_requested_speed() {
    let mut player = chat();
    player.dispatch(Action::Speed(0.5));
    watch(&mut player, 120);
    let now = player.timeline().now().0;
    assert!((990_000..=1_000_000).contains(&now), "2 s at half speed is 1 s: {now}");
    player.dispatch(Action::Pause);
    assert!(!player.frame(1.0 / 60.0), "a paused player requests no frames");
    assert_eq!(player.timeline().now().0, now);
    // A tab that was in the background for an hour does not catch up.
    player.dispatch(Action::Play);
    player.frame(3600.0);
    assert!(player.timeline().now().0 - now <= 50_001);
}

#[test]
fn frame_rate_does_not_change_the_run() {
    let until = Time(6_000_000);
    let mut rarely = chat();
    rarely.dispatch(kill("sender-1"));
    rarely.dispatch(Action::Seek(until));
    let mut often = chat();
    often.dispatch(kill("sender-1"));
    often.dispatch(Action::Speed(0.3));
    while often.timeline().now() < until {
        often.frame(1.0 / 144.0);
        let mut list = DisplayList::default();
        often.draw(&mut list);
    }
    often.dispatch(Action::Seek(until));
    assert_eq!(rarely.timeline().run().digest(), often.timeline().run().digest());
}

#[test]
fn a_rejected_action_shows_a_notice_and_changes_nothing() {
    let mut player = chat();
    let before = player.timeline().run().digest();
    let restart = Action::Act(Act::Restart { node: "sender-1".to_owned() });
    for (act, why) in [(restart, "has not crashed"), (kill("sneder-1"), "did you mean \"sender-1\"")] {
        player.dispatch(act);
        // Of two rejections, the later one is shown.
        let [notice] = player.notices() else { panic!("{:?}", player.notices()) };
        assert!(notice.told.contains(why) && notice.tone == Tone::Warn, "{notice:?}");
    }
    assert_eq!(player.timeline().run().digest(), before);
    assert!(!player.touched());
}

#[test]
fn shortcuts_and_menu_agree_and_disable_no_op_actions() {
    let mut player = chat();
    let sender = Target::Node(node(&player, "sender-1"));
    player.dispatch(Action::Select(Some(sender)));
    let idle = |player: &Player, key: char| {
        menu(player, sender).iter().find(|entry| entry.key == Some(key)).expect("it is in the menu").idle.is_some()
    };
    assert!(!idle(&player, 'k') && idle(&player, 'r'));
    let action = key_action(&player, "k", false).expect("k does something");
    player.dispatch(action);
    assert!(idle(&player, 'k') && !idle(&player, 'r'));
    assert_eq!(player.timeline().run().world.node(node(&player, "sender-1")).unwrap().status, Status::Crashed);
    assert!(matches!(key_action(&player, "k", false), Some(Action::Tell(..))), "a disabled shortcut shows the reason");
}

#[test]
fn acting_in_the_past_forks_and_keeps_the_old_branch() {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(2_000_000)));
    player.dispatch(kill("sender-1"));
    player.dispatch(Action::Seek(Time(8_000_000)));
    let first = player.timeline().run().digest();
    player.dispatch(Action::Seek(Time(1_000_000)));
    player.dispatch(kill("gateway-1"));
    assert_eq!(player.timeline().courses().len(), 2);
    assert_eq!(player.timeline().acts().len(), 1);
    player.dispatch(Action::Seek(Time(8_000_000)));
    assert_ne!(player.timeline().run().digest(), first);
}

#[test]
fn a_step_back_undoes_exactly_one_step() {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(1_500_000)));
    let mut digests = vec![player.timeline().run().digest()];
    for _ in 0..30 {
        player.dispatch(Action::StepOn);
        digests.push(player.timeline().run().digest());
    }
    for digest in digests[1..30].iter().rev() {
        player.dispatch(Action::StepBack);
        assert_eq!(player.timeline().run().digest(), *digest);
    }
}

#[test]
fn lesson_tasks_can_be_completed_and_stay_completed() {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(4_000_000)));
    // A task counts only after its step has been opened.
    player.dispatch(Action::Step(1));
    player.dispatch(kill("sender-1"));
    player.dispatch(Action::Seek(Time(12_000_000)));
    let lesson = steps(&player);
    assert!(lesson[0].tasks.iter().all(|task| task.done), "{:?}", lesson[0].tasks);
    assert!(lesson[1].tasks.iter().all(|task| task.done), "{:?}", lesson[1].tasks);
    player.dispatch(Action::Seek(Time::ZERO));
    assert_eq!(steps(&player)[1], lesson[1], "rewinding keeps tasks completed");
    assert!(!steps(&player)[4].tasks.iter().any(|task| task.done));
}

#[test]
fn the_faulty_sender_causes_a_violation_that_names_the_message() {
    let mut player = chat();
    player.dispatch(Action::Turn(0, faultline::sim::Value::text("before-store")));
    let mut at = 3_000_000;
    for kill_at in 1..=12 {
        at += 2_500_000;
        player.dispatch(Action::Seek(Time(at)));
        let world = &player.timeline().run().world;
        let sender = world.nodes().find(|(_, node)| node.kind == "sender" && node.status == Status::Up);
        let name = sender.map(|(_, node)| node.name.to_string());
        if let Some(name) = name {
            player.dispatch(kill(&name));
        }
        if player.timeline().run().broken() > 0 {
            let broken = &player.timeline().run().violations()[0];
            assert!(broken.told.contains('“') && broken.told.contains("client-"), "{}", broken.told);
            return;
        }
        assert!(kill_at < 12, "12 sender crashes lost no message");
    }
}

#[test]
fn an_added_node_is_selected_and_awaits_links() {
    let mut player = chat();
    player.dispatch(Action::Act(Act::Add { what: "gateway".to_owned(), name: None }));
    let Some(Target::Node(id)) = player.view().selected else { panic!("the new node is not selected") };
    assert_eq!(player.view().wire.map(|wire| wire.from), Some(id));
    let name = player.timeline().run().world.name(id).to_owned();
    player.dispatch(Action::Act(Act::Wire { between: (name, "balancer-1".to_owned()) }));
    assert_eq!(player.timeline().run().world.node(id).map(|node| node.links.len()), Some(1));
    // A node added to a group gets the group's links.
    player.dispatch(Action::Act(Act::Add { what: "gateways".to_owned(), name: None }));
    let Some(Target::Node(id)) = player.view().selected else { panic!("the new node is not selected") };
    assert!(player.timeline().run().world.node(id).unwrap().links.len() > 5);
}

#[test]
fn everything_on_the_canvas_can_be_inspected() {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(3_000_000)));
    let world = &player.timeline().run().world;
    let mut targets: Vec<Target> = world.nodes().map(|(id, _)| Target::Node(id)).collect();
    targets.extend(world.flights().map(|flight| Target::Flight(flight.record)));
    targets.extend(world.nodes().flat_map(|(id, node)| node.links.iter().map(move |link| Target::Link(id, link.to))));
    for target in targets {
        let inspected = inspector(&player, target).expect("it is there");
        assert!(!inspected.title.is_empty() && !inspected.lines.is_empty(), "{inspected:?}");
    }
    assert!(vitals(&player).iter().all(|vital| !vital.lines.is_empty() && vital.top > 0.0));
    assert!(!log_lines(&player, true, 50).is_empty());
    let document: &Document = player.timeline().document();
    assert!(palette(document).len() > document.groups.len());
}

#[test]
fn a_link_restores_the_shared_view() {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(2_000_000)));
    player.dispatch(kill("sender-1"));
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(5_000_000)));
    player.dispatch(Action::Select(Some(Target::Node(node(&player, "gateway-2")))));
    player.dispatch(Action::Move(node(&player, "gateway-2"), 300.0, 200.0));
    let link = faultline::link::write(&player.moment(), &player.shown());
    let opened = faultline::link::read(&link.fragment).expect("it was written just now");
    let mut other = Player::at_moment(&opened.moment).expect("it runs");
    other.show(&opened.shown);
    assert_eq!(other.timeline().run().digest(), player.timeline().run().digest());
    assert_eq!(opened.shown.digest, Some(player.timeline().run().digest()));
    assert_eq!(other.view().selected, player.view().selected);
    assert!(!other.playing());
    assert_eq!(other.shown(), player.shown());
}

#[test]
fn a_long_seek_spans_frames_and_reaches_the_same_digest() {
    let mut there = chat();
    there.dispatch(Action::Seek(Time(400_000)));
    there.dispatch(kill("sender-1"));
    let mut moment = there.moment();
    moment.cursor.at = Time(900_000_000);
    moment.cursor.steps = None;
    let run = faultline::timeline::Timeline::at_moment(moment.document.clone(), &moment).expect("it runs");
    let digest = run.run().digest();
    let shown = faultline::link::Shown { digest: Some(digest), playing: false, ..Default::default() };
    let link = faultline::link::write(&moment, &shown);

    let mut player = Player::from_link(&link.fragment, false).expect("it opens");
    let (share, to) = player.journey().expect("a 15-minute seek takes more than one frame");
    assert!(share < 0.9 && to == Time(900_000_000), "{share} of the way to {to:?}");
    player.dispatch(kill("sender-2"));
    assert!(player.notices().last().is_some_and(|notice| notice.told.contains("Still seeking")));
    let mut frames = 0;
    while player.frame(1.0 / 60.0) {
        frames += 1;
        assert!(frames < 1_000, "the seek finishes");
    }
    assert!(frames > 1 && player.journey().is_none());
    assert_eq!(player.timeline().run().digest(), digest);
    assert!(player.notices().last().is_some_and(|notice| notice.tone == Tone::Good), "{:?}", player.notices());

    // A canceled seek stays at the time that it has reached.
    let mut player = Player::from_link(&link.fragment, false).expect("it opens");
    player.dispatch(Action::Toggle);
    assert!(player.journey().is_none() && !player.frame(1.0 / 60.0));
    assert!(player.timeline().now() < Time(900_000_000));
}

#[test]
fn an_unmodified_start_is_shared_as_the_scenario_name() {
    let player = chat();
    let (moment, shown) = player.share();
    assert_eq!(faultline::link::write(&moment, &shown).fragment, "1.chat");
    let mut player = chat();
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(1_000_000)));
    player.dispatch(Action::StepBack);
    let (moment, shown) = player.share();
    assert!(faultline::link::write(&moment, &shown).fragment.contains(".d~"));
}

#[test]
fn undo_and_redo_keep_the_cursor_in_place() {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(1_000_000)));
    player.dispatch(kill("sender-1"));
    player.dispatch(Action::Seek(Time(2_000_000)));
    let (sender, with) = (node(&player, "sender-1"), player.timeline().run().digest());
    let status = |player: &Player| player.timeline().run().world.node(sender).unwrap().status;
    player.dispatch(Action::Undo);
    assert_eq!((status(&player), player.timeline().now()), (Status::Up, Time(2_000_000)));
    player.dispatch(Action::Undo);
    assert!(player.notices().last().unwrap().told.starts_with("No action to undo"));
    player.dispatch(Action::Redo);
    assert_eq!((status(&player), player.timeline().run().digest()), (Status::Crashed, with));
}

#[test]
fn the_tree_shows_each_branch_below_its_parent() {
    let mut player = chat();
    assert!(lanes(&player).is_empty(), "a single branch is not shown");
    player.dispatch(Action::Seek(Time(4_000_000)));
    for (at, name) in [(1_000_000, "sender-1"), (3_000_000, "gateway-1"), (2_000_000, "history-1")] {
        player.dispatch(Action::Seek(Time(at)));
        player.dispatch(kill(name));
        player.dispatch(Action::Seek(Time(4_000_000)));
    }
    let tree: Vec<_> =
        lanes(&player).into_iter().map(|lane| (lane.name, lane.from, lane.parent, lane.current)).collect();
    let row = |name: &str, at: u64, parent, current| (name.to_owned(), Time(at), parent, current);
    assert_eq!(
        tree,
        [
            row("original run", 0, None, false),
            row("kill sender-1", 1_000_000, Some(0), false),
            // An action at the end of a branch does not fork, and gateway-1 was killed at the end of this one.
            row("kill gateway-1", 3_000_000, Some(1), false),
            row("kill history-1", 2_000_000, Some(1), true),
        ]
    );
    let first = lanes(&player)[0].id;
    player.dispatch(Action::Visit(first));
    assert!(player.timeline().acts().is_empty() && lanes(&player)[0].current);
}

#[test]
fn jumps_move_between_notable_events() {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(1_000_000)));
    player.dispatch(kill("sender-1"));
    player.dispatch(Action::Seek(Time(1_100_000)));
    player.dispatch(Action::LookFor(Stop::Mark(MarkKind::Notice)));
    player.dispatch(Action::Jump(true));
    let noticed = player.timeline().now();
    assert!(Time(1_200_000) < noticed && noticed < Time(2_500_000), "the jump stops at the first suspicion: {noticed}");
    let log = player.timeline().log();
    assert!(
        log.since(noticed)
            .any(|record| record.at == noticed && matches!(record.what, What::Fact(Fact::Suspected { .. })))
    );
    player.dispatch(Action::LookFor(Stop::Any));
    player.dispatch(Action::Jump(false));
    assert_eq!(player.timeline().now(), Time(1_000_000), "back to the crash");
    player.dispatch(Action::Seek(Time(500_000)));
    player.dispatch(Action::Bookmark);
    player.dispatch(Action::Seek(Time(3_000_000)));
    player.dispatch(Action::LookFor(Stop::Bookmark));
    player.dispatch(Action::Jump(false));
    assert_eq!((player.timeline().now(), player.bookmarks()), (Time(500_000), &[Time(500_000)][..]));
    player.dispatch(Action::Jump(false));
    assert!(player.notices().last().unwrap().told.contains("No bookmark before"));
}

#[test]
fn an_election_is_a_jump_target() {
    let mut player = Player::new(Rc::new(builtin("raft").expect("it is built in"))).expect("it has no problems");
    player.dispatch(Action::Jump(true));
    while player.journey().is_some() {
        player.frame(1.0 / 60.0);
    }
    let now = player.timeline().now();
    let mark = player.timeline().tape().marks().iter().find(|mark| mark.at == now).expect("there is one");
    assert_eq!(mark.kind, MarkKind::News);
    assert!(now < Time(2_000_000), "{now:?}");
}

#[test]
fn links_can_be_selected_and_cut_by_keyboard() {
    let mut player = chat();
    let gateway = node(&player, "gateway-1");
    player.dispatch(Action::Select(Some(Target::Node(gateway))));
    let links = player.timeline().run().world.node(gateway).expect("it is there").links.len();
    let mut seen = Vec::new();
    for _ in 0..links {
        player.dispatch(key_action(&player, "ArrowDown", false).expect("there is a link"));
        seen.push(player.view().selected.expect("it is selected"));
    }
    seen.dedup();
    assert_eq!(seen.len(), links, "each link is visited once");
    player.dispatch(key_action(&player, "ArrowDown", false).expect("there is a link"));
    assert_eq!(player.view().selected, seen.first().copied(), "the selection wraps around");
    player.dispatch(key_action(&player, "c", false).expect("it can be cut"));
    let Some(Target::Link(from, to)) = player.view().selected else { panic!("no link is selected") };
    assert!(player.timeline().run().world.node(from).and_then(|node| node.link(to)).expect("it is there").cut);
    let told = inspector(&player, Target::Node(gateway)).expect("it is there").wired;
    assert_eq!(told.iter().filter(|wired| wired.told.ends_with(", cut")).count(), 1);
}

#[test]
fn switching_scenarios_keeps_the_previous_run() {
    let mut player = chat();
    watch(&mut player, 60);
    player.dispatch(kill("gateway-1"));
    let digest = player.timeline().run().digest();
    // This is what moving through a list with the arrow keys does.
    for name in ["raft", "cache"] {
        player.dispatch(Action::Open(name.to_owned()));
    }
    let (_, back) = player.notices().last().and_then(|notice| notice.leads.clone()).expect("the notice offers to go back");
    player.dispatch(back);
    assert_eq!(player.timeline().document().name, "chat");
    assert_eq!(player.timeline().run().digest(), digest);
}

#[test]
fn reverse_playback_passes_the_same_times_back_to_the_start() {
    let mut player = chat();
    player.dispatch(Action::Speed(1.0));
    player.dispatch(Action::Seek(Time(1_000_000)));
    player.dispatch(Action::PlayBack);
    for _ in 0..5 {
        assert!(player.frame(0.1));
    }
    assert_eq!(player.timeline().now(), Time(500_000));
    let mut straight = chat();
    straight.dispatch(Action::Seek(Time(500_000)));
    assert_eq!(player.timeline().run().digest(), straight.timeline().run().digest());
    for _ in 0..20 {
        player.frame(0.1);
    }
    assert_eq!((player.timeline().now(), player.playing(), player.backwards()), (Time::ZERO, false, false));
}

#[test]
fn rewinding_before_a_violation_clears_its_notice() {
    let mut player = chat();
    let safe = faultline::sim::Value::Text("before-store".into());
    player.dispatch(Action::Act(Act::Dial { dial: "acknowledge".to_owned(), value: safe }));
    player.dispatch(Action::Pause);
    for second in 2..12u64 {
        player.dispatch(Action::Seek(Time(second * 1_000_000)));
        for sender in ["sender-1", "sender-2"] {
            player.dispatch(kill(sender));
        }
        player.dispatch(Action::Seek(Time(second * 1_000_000 + 900_000)));
        if player.timeline().run().broken() > 0 {
            break;
        }
    }
    let told =
        |player: &Player| player.notices().iter().filter(|notice| notice.told.contains("Property violated")).count();
    assert!(player.timeline().run().broken() > 0 && told(&player) == 1);
    let after = player.timeline().now();
    player.dispatch(Action::Seek(Time(1_500_000)));
    assert_eq!((player.timeline().run().broken(), told(&player)), (0, 0));
    player.dispatch(Action::Seek(after));
    assert_eq!(told(&player), 1, "the notice returns with the violation");
}

#[test]
fn a_violation_notice_shows_its_time_and_expires() {
    let one = || Player::new(Rc::new(builtin("one-computer").expect("it is built in"))).expect("it has no problems");
    let said = |player: &Player| {
        let told = player.notices().iter().map(|notice| notice.told.clone());
        told.filter(|told| told.starts_with("Property violated")).collect::<Vec<_>>()
    };
    let broken = || {
        let mut player = one();
        player.dispatch(Action::Speed(1.0));
        ["server-1", "server-2"].iter().for_each(|name| player.dispatch(kill(name)));
        player
            .dispatch(Action::Act(Act::Dial { dial: "retries".to_owned(), value: faultline::sim::Value::Number(0.0) }));
        let mut frames = 0;
        while said(&player).is_empty() && frames < 3_000 {
            watch(&mut player, 1);
            frames += 1;
        }
        player
    };
    let mut player = broken();
    let at = player.timeline().run().violations()[0].at;
    let told = format!("Property violated at {} s: No request fails or times out", faultline::sim::clock(at));
    assert!(matches!(&said(&player)[..], [one] if one.starts_with(&told)), "{:?}", said(&player));
    let count = player.timeline().run().broken();
    watch(&mut player, 13 * 60);
    assert!(said(&player).is_empty() || player.timeline().run().broken() > count, "{:?}", said(&player));
    // The notice does not carry over to a restarted run or to another scenario.
    for leaves in [Action::Restart, Action::Open("chat".to_owned())] {
        let mut player = broken();
        player.dispatch(leaves);
        assert_eq!(said(&player), Vec::<String>::new());
    }
}

#[test]
fn responses_never_outnumber_requests() {
    let mut player =
        Player::new(Rc::new(builtin("one-computer").expect("it is built in"))).expect("it has no problems");
    for second in 1..30u64 {
        player.dispatch(Action::Seek(Time(second * 1_000_000)));
        // Requests queued at slow servers are answered once the servers recover.
        let factor = match second {
            5 => Some(20.0),
            12 => Some(1.0),
            _ => None,
        };
        for (node, factor) in ["server-1", "server-2", "server-3"].into_iter().zip(factor.into_iter().cycle()) {
            player.dispatch(Action::Act(Act::Slow { node: node.to_owned(), factor }));
        }
        let share = &vitals(&player)[0].lines[0];
        assert!(share.points.iter().all(|(_, share)| share.is_none_or(|share| share <= 100.0)), "{share:?}");
    }
}

#[test]
fn lines_of_different_units_share_no_axis() {
    let mut document = builtin("chat").expect("it is built in");
    // Delivery latency is in milliseconds, and delivery throughput is a rate.
    let rate = VitalLine { stat: Stat::Rate, ..document.vitals[0].lines[0].clone() };
    document.vitals.truncate(1);
    document.vitals[0].lines.push(rate);
    let mut player = Player::new(Rc::new(document)).expect("it has no problems");
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(9_000_000)));
    let small = vitals(&player);
    assert_eq!(small.iter().map(|chart| chart.unit).collect::<Vec<_>>(), [" ms", "/s"]);
    assert_eq!(small.iter().map(|chart| chart.lines.len()).collect::<Vec<_>>(), [2, 1]);
    assert_eq!(small[1].lines[0].name, "delivery", "a rate is named after its metric");
    assert!(small[1].lines[0].now.ends_with("/s") && small[0].lines[0].now.ends_with(" ms"));
    // The chart view shows the same values and units.
    let large = player.charts();
    for (small, large) in small.iter().zip(&large) {
        assert_eq!((small.unit, &small.title), (large.unit, &large.title));
        for (small, large) in small.lines.iter().zip(&large.lines) {
            let points: Vec<_> = large.points.iter().map(|(at, value)| (at.seconds(), *value)).collect();
            assert_eq!(small.points, points, "{}", large.name);
        }
    }
}
