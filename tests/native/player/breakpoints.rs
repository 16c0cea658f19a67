//! Breakpoints stop the run at the exact event at which a condition becomes true, and do not change the run.

use faultline::player::{
    Action, BreakpointAction, BreakpointDraft, BreakpointKind, Player, Severity, StopKind, breakpoint_choices,
};
use faultline::scenario::{Run, SimAction};
use faultline::sim::{Status, Time};

use crate::shared::player::{kill, open};

fn add_breakpoint(player: &mut Player, draft: BreakpointDraft) {
    player.dispatch(Action::Break(BreakpointAction::Add(draft)));
}

/// Plays until the player pauses, for at most a minute.
fn play_until_paused(player: &mut Player) {
    player.dispatch(Action::Speed(5.0));
    player.dispatch(Action::Play);
    for _ in 0..3_600 {
        player.frame(1.0 / 60.0);
        if !player.playing() {
            return;
        }
    }
}

fn jump_forward(player: &mut Player) {
    player.dispatch(Action::Jump(true));
    while player.seek_progress().is_some() {
        player.frame(1.0 / 60.0);
    }
}

/// Returns a direct run to the player's position.
fn direct_run(player: &Player) -> Run {
    let mut run = Run::new(player.timeline().document().clone(), player.timeline().seed()).unwrap();
    while run.steps() < player.timeline().run().steps() && run.step(&mut ()) {}
    run
}

fn event_breakpoint(name: &str, node: &str) -> BreakpointDraft {
    BreakpointDraft {
        sort: BreakpointKind::Event,
        what: name.to_owned(),
        place: node.to_owned(),
        ..BreakpointDraft::default()
    }
}

#[test]
fn a_breakpoint_stops_at_the_exact_event_without_changing_the_run() {
    let mut player = open("raft");
    add_breakpoint(&mut player, event_breakpoint("elected", ""));
    play_until_paused(&mut player);
    let leaders = |run: &Run| run.world.nodes().filter(|(_, node)| &*node.appearance().role == "leader").count();
    let run = direct_run(&player);
    assert_eq!(run.digest(), player.timeline().run().digest());
    assert_eq!(leaders(&run), 1);
    assert_eq!(player.hits().collect::<Vec<_>>(), [player.timeline().now()]);
    // The condition did not hold one event earlier.
    player.dispatch(Action::StepBack);
    assert_eq!(leaders(player.timeline().run()), 0);
    assert!(player.notices().iter().any(|notice| notice.told.contains("elected")));
}

#[test]
fn a_breakpoint_detects_two_leaders() {
    let mut player = open("raft");
    player.dispatch(Action::Seek(Time(3_000_000)));
    let leader = {
        let world = &player.timeline().run().world;
        world.nodes().find(|(_, node)| &*node.appearance().role == "leader").expect("a leader").1.name.to_string()
    };
    player.dispatch(Action::Turn(4, faultline::sim::Value::Flag(false)));
    player.dispatch(Action::Act(SimAction::Isolate { node: leader }));
    let draft = BreakpointDraft {
        sort: BreakpointKind::State,
        what: "leader".into(),
        place: "servers".into(),
        ..BreakpointDraft::default()
    };
    assert!(breakpoint_choices(&player, &draft).what.contains(&"leader".to_owned()));
    assert!(breakpoint_choices(&player, &draft).places.contains(&"servers".to_owned()));
    add_breakpoint(&mut player, BreakpointDraft { figure: "2".into(), ..draft });
    play_until_paused(&mut player);
    let leaders = |player: &Player| {
        let world = &player.timeline().run().world;
        world.nodes().filter(|(_, node)| node.status == Status::Up && &*node.appearance().role == "leader").count()
    };
    assert_eq!(leaders(&player), 2);
    player.dispatch(Action::StepBack);
    assert_eq!(leaders(&player), 1);
}

#[test]
fn a_metric_breakpoint_stops_at_the_end_of_its_window() {
    let mut player = open("overload");
    player.dispatch(Action::Seek(Time(5_000_000)));
    let draft = BreakpointDraft {
        sort: BreakpointKind::Measure,
        what: "sojourn".into(),
        stat: "p99".into(),
        figure: "2000".into(),
        ..BreakpointDraft::default()
    };
    assert_eq!(breakpoint_choices(&player, &draft).unit, " ms");
    add_breakpoint(&mut player, draft);
    play_until_paused(&mut player);
    let now = player.timeline().now();
    let exceeds: Vec<bool> = player
        .timeline()
        .run()
        .metrics
        .windows("sojourn", Time(5_000_000))
        .map(|(_, point)| point.count > 0 && point.p99 > 2_000_000)
        .collect();
    assert_eq!(exceeds.iter().filter(|exceeds| **exceeds).count(), 1, "{exceeds:?}");
    assert!(exceeds.last().is_some_and(|last| *last), "only the last window before {now:?} exceeds the threshold");
    // The next stop is when the condition becomes true again, not the next window.
    player.dispatch(Action::Play);
    player.frame(1.0 / 60.0);
    assert!(player.playing());
}

#[test]
fn jumps_move_between_breakpoint_hits_in_both_directions() {
    let mut player = open("chat");
    add_breakpoint(&mut player, event_breakpoint("lost", ""));
    add_breakpoint(
        &mut player,
        BreakpointDraft { sort: BreakpointKind::Instant, figure: "2.5".into(), ..BreakpointDraft::default() },
    );
    assert_eq!(player.jump_target(), StopKind::Break);
    player.dispatch(Action::Seek(Time(1_000_000)));
    player.dispatch(kill("sender-1"));
    jump_forward(&mut player);
    let (first, first_steps) = (player.timeline().now(), player.timeline().run().steps());
    assert!(first < Time(2_500_000), "{first:?}");
    jump_forward(&mut player);
    let second = player.timeline().now();
    assert!((second, player.timeline().run().steps()) > (first, first_steps), "the second jump moves forward");
    player.dispatch(Action::Jump(false));
    assert!(player.timeline().now() < second);
    // A seek ignores breakpoints.
    player.dispatch(Action::Seek(Time(10_000_000)));
    assert_eq!(player.timeline().now(), Time(10_000_000));
    player.dispatch(Action::Seek(Time(1_500_000)));
    player.dispatch(Action::Break(BreakpointAction::Switch(0)));
    jump_forward(&mut player);
    assert!(
        player.timeline().now() >= Time(2_500_000),
        "the disabled breakpoint is skipped: {:?}",
        player.timeline().now()
    );
    player.dispatch(Action::Break(BreakpointAction::Remove(1)));
    assert_eq!(player.breakpoints().len(), 1);
}

#[test]
fn an_invalid_breakpoint_is_reported() {
    let mut player = open("chat");
    add_breakpoint(
        &mut player,
        BreakpointDraft { sort: BreakpointKind::Instant, figure: "soon".into(), ..BreakpointDraft::default() },
    );
    assert!(
        player.notices().last().is_some_and(|notice| notice.tone == Severity::Warn && notice.told.contains("soon"))
    );
    add_breakpoint(
        &mut player,
        BreakpointDraft { sort: BreakpointKind::State, figure: "0".into(), ..BreakpointDraft::default() },
    );
    assert!(player.breakpoints().is_empty());
    player.dispatch(Action::LookFor(StopKind::Break));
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
        player.dispatch(Action::Act(SimAction::Kill { node: node.into(), disk: false }));
    }
    add_breakpoint(&mut player, BreakpointDraft { sort: BreakpointKind::Promise, ..BreakpointDraft::default() });
    let before = player.timeline().run().violations().len();
    play_until_paused(&mut player);
    let violations = player.timeline().run().violations();
    assert_eq!(violations.len(), before + 1, "at {:?}", player.timeline().now());
    assert_eq!(violations[before].at, player.timeline().now());
}

#[test]
fn breakpoints_survive_a_seed_change() {
    let mut player = open("raft");
    add_breakpoint(&mut player, event_breakpoint("elected", ""));
    play_until_paused(&mut player);
    assert!(player.hits().next().is_some());
    player.dispatch(Action::Reseed(9));
    assert!(player.hits().next().is_none(), "a new run has no hits");
    play_until_paused(&mut player);
    let first = player.timeline().now();
    assert_eq!(player.hits().collect::<Vec<_>>(), [first]);
}
