//! Time travel as a user drives it: links, menus, undo, branches and views, in any order.

use faultline::editor::{EditCommand, Start};
use faultline::link;
use faultline::player::{
    Action, Player, SelectionAction, StopKind, branch_rows, inspector, key_action, menu, scenario_charts,
};
use faultline::scenario::{SimAction, builtins};
use faultline::scene::{DisplayList, Target};
use faultline::sim::{RngStream, Time};
use faultline::timeline::{MAX_BRANCHES, Mark, MarkKind, Timeline};
use faultline::trace::describe_record;

use crate::shared::length::sample;
use crate::shared::player::kill;
use crate::shared::sim::{choose, seeded_rng};

const TWO_KILLS: &str = "1~chat.kill~sender-1~2s.kill~gateway-1~6s.at~10s.end";

pub fn open(fragment: &str) -> Player {
    link::read(fragment).unwrap_or_else(|error| panic!("{fragment}: {}", error.told));
    let mut player = Player::from_link(fragment, true).unwrap();
    dispatch_all(&mut player, [Action::Resize(900.0, 640.0)]);
    player
}

/// Dispatches the actions in order and lets each seek finish.
fn dispatch_all(player: &mut Player, actions: impl IntoIterator<Item = Action>) {
    for action in actions {
        player.dispatch(action);
        while player.seek_progress().is_some() {
            player.frame(0.0);
        }
    }
}

fn seek(seconds: u64) -> Action {
    Action::Seek(Time(seconds * 1_000_000))
}

fn share_link(player: &Player) -> String {
    let (moment, view_state) = player.share();
    link::write(&moment, &view_state).fragment
}

/// Asserts that state, verdicts, timeline and notable events equal those of a direct run to the same point.
fn assert_matches_direct_run(player: &Player) {
    let summary = |timeline: &Timeline| {
        let (run, history) = (timeline.run(), timeline.marks());
        let last = run.world.last_record();
        // A violation may be detected some time after it occurred.
        let is_past = |mark: &&Mark| mark.record <= last && mark.kind != MarkKind::Violation;
        let marks: Vec<Mark> = history.marks().iter().filter(is_past).copied().collect();
        let notable = history.highlights().records().iter().filter(|record| record.id <= last);
        (
            run.digest(),
            run.violation_count(),
            marks,
            notable.map(|record| describe_record(record, &run.world)).collect::<Vec<_>>(),
        )
    };
    let moment = player.moment();
    let direct = Timeline::at_moment(moment.document.clone(), &moment).unwrap();
    let (actual, expected) = (summary(player.timeline()), summary(&direct));
    assert_eq!((actual.0, actual.1), (expected.0, expected.1), "{}", share_link(player));
    // In a busy run, a timeline that has seen more events has been thinned more.
    let history = player.timeline().marks();
    assert!(history.highlights().records().len() > 1_000 || actual == expected, "{}", share_link(player));
}

/// Returns an action that a user could take next.
fn random_action(player: &Player, rng: &mut RngStream) -> Option<Action> {
    let world = &player.timeline().run().world;
    let (id, node) = choose(world.nodes(), rng)?;
    let target = match rng.below(4) {
        0 => Target::Link(id, choose(&node.links, rng)?.to),
        1 => Target::Flight(choose(world.flights(), rng)?.record),
        _ => Target::Node(id),
    };
    Some(match rng.below(16) {
        0..4 => choose(menu(player, target), rng)?.action_or_notice(),
        4..7 => Action::Seek(Time(rng.below(4_000_000))),
        7 | 8 => Action::Undo,
        9 => Action::Redo,
        10 | 11 => Action::Visit(choose(branch_rows(player), rng)?.id),
        12 => choose([Action::Select(Some(target)), Action::Choose(SelectionAction::Also(id))], rng)?,
        13 => choose([Action::Restart, Action::Reseed(7), Action::Return, Action::Return], rng)?,
        _ => key_action(player, &choose(",,.<[*yYk ".chars(), rng)?.to_string(), false)?,
    })
}

#[test]
fn random_user_actions_match_a_direct_run_in_every_scenario() {
    for (seed, name) in sample((0..).zip(builtins()), 2, 3) {
        let mut rng = seeded_rng(seed);
        let mut player = open(&format!("1.{name}"));
        for round in 1..=60 {
            let (since, action) = (player.timeline().now(), random_action(&player, &mut rng));
            dispatch_all(&mut player, action);
            player.frame(0.01);
            player.draw(&mut DisplayList::default());
            drop((
                player.embed_status(since),
                player.view().selected.map(|target| inspector(&player, target)),
                scenario_charts(&player),
            ));
            if round % 10 == 0 {
                assert_matches_direct_run(&player);
            }
            if round % 25 == 0 {
                let other = open(&share_link(&player));
                assert_eq!(
                    other.timeline().run().digest(),
                    player.timeline().run().digest(),
                    "{}",
                    share_link(&player)
                );
                player = other;
            }
        }
    }
}

#[test]
fn a_branch_from_a_link_has_its_history_and_can_be_undone() {
    let mut player = open("1~chat.kill~sender-1~2s.kill~gateway-1~50s.at~60s.course~1~60s.kill~gateway-2~50s.end");
    for action in [Action::Visit(branch_rows(&player)[1].id), Action::Undo, Action::Undo] {
        dispatch_all(&mut player, [action]);
        assert_matches_direct_run(&player);
    }
    assert!(player.timeline().actions().is_empty());
}

#[test]
fn redo_reverses_undo_at_any_cursor_position() {
    for actions in [[Action::Undo, seek(0), Action::Redo], [seek(4), Action::Undo, Action::Redo]] {
        let mut player = open(TWO_KILLS);
        dispatch_all(&mut player, actions);
        dispatch_all(&mut player, [seek(10)]);
        assert_eq!(player.moment(), open(TWO_KILLS).moment());
        assert_matches_direct_run(&player);
    }
}

#[test]
fn undo_depth_exceeds_the_branch_limit() {
    let mut player = open("1~chat.at~60s.end");
    for round in 1..=MAX_BRANCHES as u64 {
        dispatch_all(
            &mut player,
            [seek(round), kill("client-1"), Action::Act(SimAction::Restart { node: "client-1".to_owned() })],
        );
    }
    let moment = player.moment();
    for action in [Action::Undo, Action::Redo] {
        for _ in &moment.acts {
            dispatch_all(&mut player, [action.clone()]);
            assert_eq!(branch_rows(&player).len(), player.timeline().branches().len());
        }
        assert_matches_direct_run(&player);
    }
    assert_eq!((player.moment(), &*branch_rows(&player)[0].name), (moment, "original run"));
}

#[test]
fn returning_to_the_previous_run_restores_all_of_it() {
    for leave in [Action::Reseed(9), Action::Open("raft".into())] {
        let mut player = open(TWO_KILLS);
        dispatch_all(&mut player, [Action::Undo, Action::Bookmark, seek(1)]);
        let (link, branches) = (share_link(&player), branch_rows(&player));
        assert_eq!(branches[1].name, "no actions after kill sender-1");
        dispatch_all(&mut player, [leave, Action::Return]);
        assert_eq!((share_link(&player), branch_rows(&player)), (link, branches));
        assert_eq!(player.timeline().describe_redo().as_deref(), Some("kill gateway-1"));
    }
}

#[test]
fn changing_the_title_keeps_the_history() {
    let edit = |editing| Action::Edit(std::rc::Rc::new(editing));
    let mut player = open(TWO_KILLS);
    let pauses = ["gateway-2", "sender-2"].map(|node| SimAction::Pause { node: node.to_owned() });
    let copy = Start::Copy(player.timeline().document().clone());
    dispatch_all(&mut player, [edit(EditCommand::Begin), edit(EditCommand::Start(copy))]);
    dispatch_all(&mut player, [Action::Acts(pauses.into()), seek(50), Action::Undo, Action::Undo]);
    let branches = branch_rows(&player);
    dispatch_all(&mut player, [edit(EditCommand::Write("title".into(), "Mine".into()))]);
    assert_eq!((&*player.timeline().document().title, branch_rows(&player)), ("Mine", branches));
    for (action, expected_count) in
        [(Action::Redo, 2), (Action::Redo, 4), (Action::Undo, 2), (Action::Undo, 1), (Action::Undo, 0)]
    {
        dispatch_all(&mut player, [action]);
        assert_eq!(player.timeline().actions().len(), expected_count);
        assert_matches_direct_run(&player);
    }
}

#[test]
fn a_distant_link_target_is_reached_while_paused() {
    for (suffix, second) in [("at~210s", 210), ("at~210s.from~205s", 205)] {
        let mut player = Player::from_link(&format!("1~chat.{suffix}.end"), true).unwrap();
        assert!(player.seek_progress().is_some());
        dispatch_all(&mut player, [Action::Pause]);
        assert_eq!((player.timeline().now(), player.playing()), (Time(second * 1_000_000), false));
    }
}

#[test]
fn shortcuts_apply_to_all_nodes_after_select_all() {
    let mut player = open("1~chat.at~1s.end");
    for key in ["V", "k"] {
        let action = key_action(&player, key, false).expect(key);
        dispatch_all(&mut player, [action]);
    }
    assert_eq!(player.timeline().actions().len(), player.timeline().run().world.nodes().count());
}

#[test]
fn logging_resumes_after_a_canceled_seek() {
    let mut player = open("1~chat.at~60s.bookmark~900s.end");
    player.dispatch(seek(900));
    assert!(player.seek_progress().is_some());
    dispatch_all(&mut player, [Action::Toggle, Action::Speed(10.0), Action::Play]);
    player.frame(0.1);
    assert!(!player.timeline().log().is_empty());
}

#[test]
fn jumping_reaches_a_future_bookmark_without_skipping_events() {
    let mut player = open("1~chat.kill~sender-1~5s.at~5s.bookmark~200s.end");
    dispatch_all(&mut player, [Action::Jump(true)]);
    assert!(player.timeline().now() < Time(7_000_000), "the jump stops at the first suspicion");
    dispatch_all(&mut player, [Action::LookFor(StopKind::Bookmark), Action::Jump(true)]);
    assert_eq!(player.timeline().now(), Time(200_000_000));
}

#[test]
fn each_branch_names_its_own_added_nodes() {
    let mut player = open("1~chat.add~senders~extra~5s.at~10s.course~0~10s.add~gateways~other~5s.end");
    let (new, branches) = (player.timeline().run().world.find("extra").unwrap(), branch_rows(&player));
    dispatch_all(&mut player, [Action::Visit(branches[1].id), seek(3), Action::Visit(branches[0].id)]);
    assert_eq!(player.timeline().run().world.name(new), "extra");
}

#[test]
fn an_action_during_reverse_playback_is_visible() {
    let mut player = open(TWO_KILLS);
    dispatch_all(&mut player, [Action::PlayBack, kill("gateway-2")]);
    player.frame(0.1);
    assert_eq!(player.timeline().describe_undo().as_deref(), Some("kill gateway-2"));
}
