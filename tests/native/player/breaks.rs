//! Breakpoints stop the run at the exact event at which a condition becomes true, and do not change the run.

use std::rc::Rc;

use faultline::player::{Action, BreakSort, Breaking, Draft, Player, Stop, Tone, offered};
use faultline::scenario::{Act, Run, builtin};
use faultline::sim::{Status, Time};

fn open(name: &str) -> Player {
    let mut player = Player::new(Rc::new(builtin(name).expect("it is built in"))).expect("it has no problems");
    player.dispatch(Action::Resize(900.0, 640.0));
    player
}

fn set(player: &mut Player, draft: Draft) {
    player.dispatch(Action::Break(Breaking::Add(draft)));
}

/// Plays until the player pauses, for at most a minute.
fn watch(player: &mut Player) {
    player.dispatch(Action::Speed(5.0));
    player.dispatch(Action::Play);
    for _ in 0..3_600 {
        player.frame(1.0 / 60.0);
        if !player.playing() {
            return;
        }
    }
}

fn jump(player: &mut Player) {
    player.dispatch(Action::Jump(true));
    while player.journey().is_some() {
        player.frame(1.0 / 60.0);
    }
}

/// Returns a direct run to the player's position.
fn straight(player: &Player) -> Run {
    let mut run = Run::new(player.timeline().document().clone(), player.timeline().seed()).expect("it runs");
    while run.steps() < player.timeline().run().steps() && run.step(&mut ()) {}
    run
}

fn event(what: &str, place: &str) -> Draft {
    Draft { sort: BreakSort::Event, what: what.to_owned(), place: place.to_owned(), ..Draft::default() }
}

#[test]
fn a_breakpoint_stops_at_the_exact_event_without_changing_the_run() {
    let mut player = open("raft");
    set(&mut player, event("elected", ""));
    watch(&mut player);
    let leaders = |run: &Run| run.world.nodes().filter(|(_, node)| &*node.look().role == "leader").count();
    let run = straight(&player);
    assert_eq!(run.digest(), player.timeline().run().digest());
    assert_eq!(leaders(&run), 1);
    // The condition did not hold one event earlier.
    player.dispatch(Action::StepBack);
    assert_eq!(leaders(player.timeline().run()), 0);
    assert!(
        player.notices().iter().any(|notice| notice.told.starts_with("Stopped at") && notice.told.contains("elected"))
    );
}

#[test]
fn a_breakpoint_detects_two_leaders() {
    let mut player = open("raft");
    player.dispatch(Action::Seek(Time(3_000_000)));
    let leader = {
        let world = &player.timeline().run().world;
        world.nodes().find(|(_, node)| &*node.look().role == "leader").expect("a leader").1.name.to_string()
    };
    player.dispatch(Action::Turn(4, faultline::sim::Value::Flag(false)));
    player.dispatch(Action::Act(Act::Isolate { node: leader }));
    let draft = Draft { sort: BreakSort::State, what: "leader".into(), place: "servers".into(), ..Draft::default() };
    assert!(offered(&player, &draft).what.contains(&"leader".to_owned()));
    assert!(offered(&player, &draft).places.contains(&"servers".to_owned()));
    set(&mut player, Draft { figure: "2".into(), ..draft });
    watch(&mut player);
    let leaders = |player: &Player| {
        let world = &player.timeline().run().world;
        world.nodes().filter(|(_, node)| node.status == Status::Up && &*node.look().role == "leader").count()
    };
    assert_eq!(leaders(&player), 2);
    player.dispatch(Action::StepBack);
    assert_eq!(leaders(&player), 1);
}

#[test]
fn a_metric_breakpoint_stops_at_the_end_of_its_window() {
    let mut player = open("overload");
    player.dispatch(Action::Seek(Time(5_000_000)));
    let draft = Draft {
        sort: BreakSort::Measure,
        what: "sojourn".into(),
        stat: "p99".into(),
        figure: "2000".into(),
        ..Draft::default()
    };
    assert_eq!(offered(&player, &draft).unit, " ms");
    set(&mut player, draft);
    watch(&mut player);
    let now = player.timeline().now();
    let over: Vec<bool> = player
        .timeline()
        .run()
        .metrics
        .windows("sojourn", Time(5_000_000))
        .map(|(_, point)| point.count > 0 && point.p99 > 2_000_000)
        .collect();
    assert_eq!(over.iter().filter(|over| **over).count(), 1, "{over:?}");
    assert!(over.last().is_some_and(|last| *last), "only the last window before {now:?} exceeds the threshold");
    // The next stop is when the condition becomes true again, not the next window.
    player.dispatch(Action::Play);
    player.frame(1.0 / 60.0);
    assert!(player.playing());
}

#[test]
fn jumps_move_between_breakpoint_hits_in_both_directions() {
    let mut player = open("chat");
    set(&mut player, event("lost", ""));
    set(&mut player, Draft { sort: BreakSort::Instant, figure: "2.5".into(), ..Draft::default() });
    assert_eq!(player.stop(), Stop::Break);
    player.dispatch(Action::Seek(Time(1_000_000)));
    player.dispatch(Action::Act(Act::Kill { node: "sender-1".into(), disk: false }));
    jump(&mut player);
    let first = player.timeline().now();
    assert!(first < Time(2_500_000), "{first:?}");
    jump(&mut player);
    let second = player.timeline().now();
    assert!(second > first || player.timeline().run().steps() > 0);
    player.dispatch(Action::Jump(false));
    assert!(player.timeline().now() < second);
    // A seek ignores breakpoints.
    player.dispatch(Action::Seek(Time(10_000_000)));
    assert_eq!(player.timeline().now(), Time(10_000_000));
    player.dispatch(Action::Seek(Time(1_500_000)));
    player.dispatch(Action::Break(Breaking::Switch(0)));
    jump(&mut player);
    assert!(player.timeline().now() >= Time(2_500_000), "the disabled breakpoint is skipped: {:?}", player.timeline().now());
    player.dispatch(Action::Break(Breaking::Remove(1)));
    assert_eq!(player.breakpoints().len(), 1);
}

#[test]
fn an_invalid_breakpoint_is_reported() {
    let mut player = open("chat");
    set(&mut player, Draft { sort: BreakSort::Instant, figure: "soon".into(), ..Draft::default() });
    assert!(player.notices().last().is_some_and(|notice| notice.tone == Tone::Warn && notice.told.contains("soon")));
    set(&mut player, Draft { sort: BreakSort::State, figure: "0".into(), ..Draft::default() });
    assert!(player.breakpoints().is_empty());
    player.dispatch(Action::LookFor(Stop::Break));
    player.dispatch(Action::Jump(true));
    assert!(player.notices().last().is_some_and(|notice| notice.told.contains("No breakpoint is set")));
}

#[test]
fn a_violation_stops_the_run_where_it_occurs() {
    let mut player = open("chat");
    player.dispatch(Action::Seek(Time(500_000)));
    player.dispatch(Action::Turn(0, faultline::sim::Value::text("before-store")));
    for (at, node) in [(2_000_000, "sender-1"), (3_000_000, "sender-2")] {
        player.dispatch(Action::Seek(Time(at)));
        player.dispatch(Action::Act(Act::Kill { node: node.into(), disk: false }));
    }
    set(&mut player, Draft { sort: BreakSort::Promise, ..Draft::default() });
    let before = player.timeline().run().violations().len();
    watch(&mut player);
    let broken = player.timeline().run().violations();
    assert_eq!(broken.len(), before + 1, "at {:?}", player.timeline().now());
    assert_eq!(broken[before].at, player.timeline().now());
}

#[test]
fn breakpoints_survive_a_seed_change() {
    let mut player = open("raft");
    set(&mut player, event("elected", ""));
    watch(&mut player);
    assert!(player.hits().next().is_some());
    player.dispatch(Action::Reseed(9));
    assert!(player.hits().next().is_none(), "a new run has no hits");
    watch(&mut player);
    let first = player.timeline().now();
    assert_eq!(player.hits().collect::<Vec<_>>(), [first]);
}
