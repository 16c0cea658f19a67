//! Time travel as a user drives it: links, menus, undo, branches and views, in any order.

use faultline::editor::{Editing, Start};
use faultline::link;
use faultline::player::{Action, Choosing, Player, Stop, inspector, key_action, lanes, menu, vitals};
use faultline::scenario::{Act, builtins};
use faultline::scene::{DisplayList, Target};
use faultline::sim::{Purpose, Stream, Time};
use faultline::timeline::{MAX_BRANCHES, Mark, MarkKind, Timeline};
use faultline::trace::sentence;

const TWO_KILLS: &str = "1~chat.kill~sender-1~2s.kill~gateway-1~6s.at~10s.end";

pub fn open(fragment: &str) -> Player {
    link::read(fragment).unwrap_or_else(|error| panic!("{fragment}: {}", error.told));
    let mut player = Player::from_link(fragment, true).unwrap();
    go(&mut player, [Action::Resize(900.0, 640.0)]);
    player
}

/// Dispatches the actions in order and lets each seek finish.
fn go(player: &mut Player, actions: impl IntoIterator<Item = Action>) {
    for action in actions {
        player.dispatch(action);
        while player.journey().is_some() {
            player.frame(0.0);
        }
    }
}

fn seek(seconds: u64) -> Action {
    Action::Seek(Time(seconds * 1_000_000))
}

fn kill(name: &str) -> Action {
    Action::Act(Act::Kill { node: name.to_owned(), disk: false })
}

fn shared(player: &Player) -> String {
    let (moment, shown) = player.share();
    link::write(&moment, &shown).fragment
}

/// Asserts that state, verdicts, timeline and notable events equal those of a direct run to the same point.
fn is_straight(player: &Player) {
    let seen = |timeline: &Timeline| {
        let (run, tape) = (timeline.run(), timeline.tape());
        let last = run.world.last_record();
        // A violation may be detected some time after it occurred.
        let past = |mark: &&Mark| mark.record <= last && mark.kind != MarkKind::Violation;
        let marks: Vec<Mark> = tape.marks().iter().filter(past).copied().collect();
        let story = tape.story().records().iter().filter(|record| record.id <= last);
        (run.digest(), run.broken(), marks, story.map(|record| sentence(record, &run.world)).collect::<Vec<_>>())
    };
    let moment = player.moment();
    let straight = Timeline::at_moment(moment.document.clone(), &moment).unwrap();
    let (ours, theirs) = (seen(player.timeline()), seen(&straight));
    assert_eq!((ours.0, ours.1), (theirs.0, theirs.1), "{}", shared(player));
    // In a busy run, a timeline that has seen more events has been thinned more.
    let tape = player.timeline().tape();
    assert!(tape.story().records().len() > 1_000 || ours == theirs, "{}", shared(player));
}

fn any<T>(all: impl IntoIterator<Item = T>, luck: &mut Stream) -> Option<T> {
    let all: Vec<T> = all.into_iter().collect();
    let place = luck.below(all.len() as u64) as usize;
    all.into_iter().nth(place)
}

/// Returns an action that a user could take next.
fn whim(player: &Player, luck: &mut Stream) -> Option<Action> {
    let world = &player.timeline().run().world;
    let (id, node) = any(world.nodes(), luck)?;
    let target = match luck.below(4) {
        0 => Target::Link(id, any(&node.links, luck)?.to),
        1 => Target::Flight(any(world.flights(), luck)?.record),
        _ => Target::Node(id),
    };
    Some(match luck.below(16) {
        0..4 => any(menu(player, target), luck)?.chosen(),
        4..7 => Action::Seek(Time(luck.below(4_000_000))),
        7 | 8 => Action::Undo,
        9 => Action::Redo,
        10 | 11 => Action::Visit(any(lanes(player), luck)?.id),
        12 => any([Action::Select(Some(target)), Action::Choose(Choosing::Also(id))], luck)?,
        13 => any([Action::Restart, Action::Reseed(7), Action::Return, Action::Return], luck)?,
        _ => key_action(player, &any(",,.<[*yYk ".chars(), luck)?.to_string(), false)?,
    })
}

#[test]
fn random_user_actions_match_a_direct_run_in_every_scenario() {
    for (seed, name) in (0..).zip(builtins()) {
        let mut luck = Stream::new(seed, Purpose::Faults);
        let mut player = open(&format!("1.{name}"));
        for turn in 1..=60 {
            let (since, action) = (player.timeline().now(), whim(&player, &mut luck));
            go(&mut player, action);
            player.frame(0.01);
            player.draw(&mut DisplayList::default());
            drop((player.standing(since), player.view().selected.map(|it| inspector(&player, it)), vitals(&player)));
            if turn % 10 == 0 {
                is_straight(&player);
            }
            if turn % 25 == 0 {
                let other = open(&shared(&player));
                assert_eq!(other.timeline().run().digest(), player.timeline().run().digest(), "{}", shared(&player));
                player = other;
            }
        }
    }
}

#[test]
fn a_branch_from_a_link_has_its_history_and_can_be_undone() {
    let mut player = open("1~chat.kill~sender-1~2s.kill~gateway-1~50s.at~60s.course~1~60s.kill~gateway-2~50s.end");
    for action in [Action::Visit(lanes(&player)[1].id), Action::Undo, Action::Undo] {
        go(&mut player, [action]);
        is_straight(&player);
    }
    assert!(player.timeline().acts().is_empty());
}

#[test]
fn redo_reverses_undo_at_any_cursor_position() {
    for way in [[Action::Undo, seek(0), Action::Redo], [seek(4), Action::Undo, Action::Redo]] {
        let mut player = open(TWO_KILLS);
        go(&mut player, way);
        go(&mut player, [seek(10)]);
        assert_eq!(player.moment(), open(TWO_KILLS).moment());
        is_straight(&player);
    }
}

#[test]
fn undo_depth_exceeds_the_branch_limit() {
    let mut player = open("1~chat.at~60s.end");
    for turn in 1..=MAX_BRANCHES as u64 {
        go(&mut player, [seek(turn), kill("client-1"), Action::Act(Act::Restart { node: "client-1".to_owned() })]);
    }
    let all = player.moment();
    for action in [Action::Undo, Action::Redo] {
        for _ in &all.acts {
            go(&mut player, [action.clone()]);
            assert_eq!(lanes(&player).len(), player.timeline().courses().len());
        }
        is_straight(&player);
    }
    assert_eq!((player.moment(), &*lanes(&player)[0].name), (all, "original run"));
}

#[test]
fn returning_to_the_previous_run_restores_all_of_it() {
    for away in [Action::Reseed(9), Action::Open("raft".into())] {
        let mut player = open(TWO_KILLS);
        go(&mut player, [Action::Undo, Action::Bookmark, seek(1)]);
        let (link, tree) = (shared(&player), lanes(&player));
        assert_eq!(tree[1].name, "no actions after kill sender-1");
        go(&mut player, [away, Action::Return]);
        assert_eq!((shared(&player), lanes(&player)), (link, tree));
        assert_eq!(player.timeline().next_redo().as_deref(), Some("kill gateway-1"));
    }
}

#[test]
fn changing_the_title_keeps_the_history() {
    let edit = |editing| Action::Edit(std::rc::Rc::new(editing));
    let mut player = open(TWO_KILLS);
    let both = ["gateway-2", "sender-2"].map(|node| Act::Pause { node: node.to_owned() });
    let copy = Start::Copy(player.timeline().document().clone());
    go(&mut player, [edit(Editing::Begin), edit(Editing::Start(copy))]);
    go(&mut player, [Action::Acts(both.into()), seek(50), Action::Undo, Action::Undo]);
    let tree = lanes(&player);
    go(&mut player, [edit(Editing::Write("title".into(), "Mine".into()))]);
    assert_eq!((&*player.timeline().document().title, lanes(&player)), ("Mine", tree));
    for (action, acts) in
        [(Action::Redo, 2), (Action::Redo, 4), (Action::Undo, 2), (Action::Undo, 1), (Action::Undo, 0)]
    {
        go(&mut player, [action]);
        assert_eq!(player.timeline().acts().len(), acts);
        is_straight(&player);
    }
}

#[test]
fn a_distant_link_target_is_reached_while_paused() {
    for (words, second) in [("at~210s", 210), ("at~210s.from~205s", 205)] {
        let mut player = Player::from_link(&format!("1~chat.{words}.end"), true).unwrap();
        assert!(player.journey().is_some());
        go(&mut player, [Action::Pause]);
        assert_eq!((player.timeline().now(), player.playing()), (Time(second * 1_000_000), false));
    }
}

#[test]
fn shortcuts_apply_to_all_nodes_after_select_all() {
    let mut player = open("1~chat.at~1s.end");
    for key in ["V", "k"] {
        let action = key_action(&player, key, false).expect(key);
        go(&mut player, [action]);
    }
    assert_eq!(player.timeline().acts().len(), player.timeline().run().world.nodes().count());
}

#[test]
fn logging_resumes_after_a_canceled_seek() {
    let mut player = open("1~chat.at~60s.bookmark~900s.end");
    player.dispatch(seek(900));
    assert!(player.journey().is_some());
    go(&mut player, [Action::Toggle, Action::Speed(10.0), Action::Play]);
    player.frame(0.1);
    assert!(!player.timeline().log().is_empty());
}

#[test]
fn jumping_reaches_a_future_bookmark_without_skipping_events() {
    let mut player = open("1~chat.kill~sender-1~5s.at~5s.bookmark~200s.end");
    go(&mut player, [Action::Jump(true)]);
    assert!(player.timeline().now() < Time(7_000_000), "the jump stops at the first suspicion");
    go(&mut player, [Action::LookFor(Stop::Bookmark), Action::Jump(true)]);
    assert_eq!(player.timeline().now(), Time(200_000_000));
}

#[test]
fn each_branch_names_its_own_added_nodes() {
    let mut player = open("1~chat.add~senders~extra~5s.at~10s.course~0~10s.add~gateways~other~5s.end");
    let (new, tree) = (player.timeline().run().world.find("extra").unwrap(), lanes(&player));
    go(&mut player, [Action::Visit(tree[1].id), seek(3), Action::Visit(tree[0].id)]);
    assert_eq!(player.timeline().run().world.name(new), "extra");
}

#[test]
fn an_action_during_reverse_playback_is_visible() {
    let mut player = open(TWO_KILLS);
    go(&mut player, [Action::PlayBack, kill("gateway-2")]);
    player.frame(0.1);
    assert_eq!(player.timeline().last_act().as_deref(), Some("kill gateway-2"));
}
