//! The state view and the canvas of every built-in scenario.

use std::rc::Rc;

use faultline::model::state::{Fill, Grid, Label, Panel, Widget};
use faultline::player::{Action, Player, StateMode, ViewAction};
use faultline::scenario::{SimAction, builtin, builtins};
use faultline::scene::{DisplayList, Point, Target, Text};
use faultline::sim::Status;
use faultline::views::ViewKind;

use crate::shared::player::seek;
use crate::shared::sim::millis;

fn open_at(name: &str, at_ms: u64) -> Player {
    let mut player = Player::new(Rc::new(builtin(name).unwrap())).unwrap();
    player.dispatch(Action::Resize(700.0, 600.0));
    seek(&mut player, millis(at_ms));
    player
}

/// Runs the first experiment of a scenario's lesson, with all controls.
fn open_after_fault(name: &str) -> Player {
    let mut player = open_at(name, 0);
    player.dispatch(Action::Step(0));
    player.dispatch(Action::ShowTask(0));
    crate::shared::player::play_step(&mut player, 0.1);
    player.dispatch(Action::Pause);
    player
}

fn labels(panel: &Panel) -> Vec<&Label> {
    match &panel.widget {
        Widget::Grid(grid) => grid.rows.iter().map(|row| &row.label).collect(),
        Widget::Bars(bars) => bars.iter().map(|bar| &bar.label).collect(),
        Widget::Lanes(lanes) => lanes.lanes.iter().map(|lane| &lane.label).collect(),
        Widget::Screens(screens) => screens.iter().map(|screen| &screen.label).collect(),
        _ => Vec::new(),
    }
}

fn first_grid(player: &Player) -> Grid {
    let grid = |panel: Panel| if let Widget::Grid(grid) = panel.widget { Some(grid) } else { None };
    player.state_view().into_iter().find_map(grid).expect("a grid")
}

fn texts(list: &DisplayList) -> Vec<&Text> {
    [&list.ground, &list.live, &list.over].into_iter().flat_map(|layer| &layer.texts).collect()
}

pub(super) fn label_problems(list: &DisplayList, (width, height): (f32, f32)) -> Vec<String> {
    let (texts, mut problems) = (texts(list), Vec::new());
    for (index, text) in texts.iter().enumerate() {
        let (low, high) = text.extent();
        if low.x < 0.0 || low.y < 0.0 || high.x > width || high.y > height {
            problems.push(format!("{:?} is clipped", text.text));
        }
        for other in &texts[..index] {
            let (min, max) = other.extent();
            if low.x < max.x && min.x < high.x && low.y < max.y && min.y < high.y {
                problems.push(format!("{:?} overlaps {:?}", text.text, other.text));
            }
        }
    }
    problems
}

#[test]
fn no_label_overlaps_or_is_clipped_after_a_fault() {
    let mut problems = Vec::new();
    for name in builtins() {
        let mut player = open_after_fault(name);
        player.dispatch(Action::Select(None));
        for size in [(360.0, 300.0), (680.0, 420.0), (1440.0, 800.0)] {
            player.dispatch(Action::Resize(size.0, size.1));
            let (mut canvas, mut state) = (DisplayList::default(), DisplayList::default());
            player.draw(&mut canvas);
            player.draw_view(ViewKind::State, size, &mut state);
            // Labels without room are left out, which must not empty the view.
            let title = &player.state_view()[0].title;
            assert!(texts(&state).len() >= 3 && texts(&state)[0].text == *title, "{name} at {size:?}");
            let node_count = player.timeline().run().world.nodes().count();
            assert!(texts(&canvas).len() >= node_count.min(3), "{name} at {size:?}: the canvas has no labels");
            let overlaps = [canvas, state].into_iter().flat_map(|list| label_problems(&list, size));
            problems.extend(overlaps.map(|problem| format!("{name} at {}: {problem}", size.0)));
        }
    }
    assert_eq!(problems, Vec::<String>::new());
}

#[test]
fn every_view_follows_a_crash_and_time_travel_without_changing_the_run() {
    for name in builtins() {
        let mut player = open_at(name, 5_000);
        let before = player.state_view();
        assert!(before.iter().any(|panel| !panel.describe().is_empty()), "{name} has no text form");
        seek(&mut player, millis(6_000));
        let world = &player.timeline().run().world;
        let labeled = before.iter().flat_map(labels).filter_map(|label| label.node);
        let candidates: Vec<_> = labeled.chain(world.nodes().map(|(id, _)| id)).collect();
        let victim =
            candidates.into_iter().find(|id| world.node(*id).is_some_and(|node| node.status == Status::Up)).unwrap();
        let kill = Action::Act(SimAction::Kill { node: world.name(victim).to_owned(), disk: false });
        player.dispatch(kill.clone());
        for label in player.state_view().iter().flat_map(labels) {
            let node = label.node.and_then(|id| player.timeline().run().world.node(id));
            assert!(node.is_none_or(|node| label.down == (node.status != Status::Up)), "{name}: {label:?}");
        }
        seek(&mut player, millis(8_000));
        player.draw_view(ViewKind::State, (600.0, 400.0), &mut DisplayList::default());

        let mut unwatched = open_at(name, 6_000);
        unwatched.dispatch(kill);
        seek(&mut unwatched, millis(8_000));
        assert_eq!(player.timeline().run().digest(), unwatched.timeline().run().digest(), "{name}");
        seek(&mut player, millis(5_000));
        assert_eq!(player.state_view(), before, "{name} after seeking back");
    }
}

#[test]
fn raft_logs_match_the_servers_and_diverge_across_a_partition() {
    let mut player = open_at("raft", 6_000);
    let leader = first_grid(&player).rows.iter().find(|row| row.label.star).unwrap().label.text.clone();
    player.dispatch(Action::Act(SimAction::Isolate { node: leader.clone() }));
    seek(&mut player, millis(9_000));
    let (grid, world) = (first_grid(&player), &player.timeline().run().world);
    assert_eq!(grid.rows.iter().filter(|row| row.has_partition_above).count(), 1);
    let last_committed = |name: &str| {
        let row = grid.rows.iter().find(|row| row.label.text == name).unwrap();
        row.cells.iter().rposition(|cell| cell.as_ref().is_some_and(|chip| chip.fill == Fill::Solid))
    };
    for row in &grid.rows {
        assert_eq!(row.label.star, world.node(row.label.node.unwrap()).unwrap().appearance().star);
        assert!(row.label.text == leader || last_committed(&row.label.text) > last_committed(&leader));
    }
}

#[test]
fn queues_match_the_servers() {
    let mut player = open_at("balancing", 3_000);
    player.dispatch(Action::Act(SimAction::Slow { node: "server-1".to_owned(), factor: 50.0 }));
    seek(&mut player, millis(9_000));
    let bars = |panel: Panel| if let Widget::Bars(bars) = panel.widget { Some(bars) } else { None };
    let bars = player.state_view().into_iter().find_map(bars).unwrap();
    let queued: Vec<usize> = bars.iter().map(|bar| bar.queue.as_ref().unwrap().len()).collect();
    let world = &player.timeline().run().world;
    let waiting: Vec<usize> = bars.iter().map(|bar| world.node(bar.label.node.unwrap()).unwrap().queue_len()).collect();
    assert_eq!(queued, waiting);
    assert!(queued[0] > 0);
}

#[test]
fn a_drawn_line_partitions_the_network_and_shows_its_boundary() {
    let mut player = open_at("raft", 2_000);
    let position =
        |player: &Player, name: &str| player.node_position(player.timeline().run().world.find(name).unwrap()).unwrap();
    let x = position(&player, "server-1").x + 40.0;
    player.dispatch(Action::Partition(Point::new(x, 0.0), Point::new(x, 600.0)));
    let world = &player.timeline().run().world;
    for (id, node) in world.nodes() {
        let is_left = |id| player.node_position(id).unwrap().x < x;
        node.links.iter().for_each(|link| assert_eq!(link.cut, is_left(id) != is_left(link.to)));
    }
    let (a, b) = (position(&player, "server-1"), position(&player, "server-2"));
    let has_boundary = |player: &mut Player| {
        let mut list = DisplayList::default();
        player.draw(&mut list);
        (0..100u8).any(|step| list.is_on_boundary(a.mix(b, f32::from(step) / 100.0), false))
    };
    assert!(has_boundary(&mut player));
    player.dispatch(Action::Act(SimAction::HealAll {}));
    assert!(!has_boundary(&mut player));
}

#[test]
fn an_export_has_a_clock_and_a_caption_and_no_selection() {
    let mut player = open_at("raft", 2_500);
    player.dispatch(Action::Caption("After the election".to_owned()));
    let picture = |player: &mut Player| {
        let mut list = DisplayList::default();
        player.draw_image(Some(ViewKind::Both), &mut list);
        list
    };
    let plain = picture(&mut player);
    for expected in ["t = 2.500 s", "After the election", "Replicated logs"] {
        assert!(texts(&plain).iter().any(|text| text.text == expected), "{expected}");
    }
    player.dispatch(Action::Select(player.timeline().run().world.find("server-1").map(Target::Node)));
    let selected = picture(&mut player);
    assert_eq!((plain.live, plain.over), (selected.live, selected.over));
}

#[test]
fn links_and_embeds_open_the_state_view() {
    let mut player = Player::from_link("1~raft.view~state.view~log.view~charts.end", true).unwrap();
    assert_eq!((player.state_mode(), player.views()), (StateMode::Beside, &[ViewKind::Log, ViewKind::Charts][..]));
    assert_eq!(player.display_state().views, ["log", "charts", "state"]);
    player.run_command("panel", "state-only", "").unwrap();
    assert_eq!((player.state_mode(), player.views()), (StateMode::Only, &[][..]));
    player.dispatch(Action::Look(ViewAction::State(StateMode::Default)));
    assert!(player.display_state().views.is_empty());
}

/// Prints a link to each scenario just after a fault, for `faultline svg --view both`.
#[test]
#[ignore = "prints links for a visual review"]
fn print_links_after_a_fault() {
    for name in builtins() {
        let player = open_after_fault(name);
        println!("{name} {}", player.link(&player.moment(), &player.display_state()).0.fragment);
    }
}

/// Runs a link to its end and returns the text form of the state view.
fn describe_state(link: &str) -> String {
    let mut player = Player::from_link(&format!("1~{link}.end"), true).unwrap();
    while player.advance_seek() {}
    let lines = |panel: &Panel| panel.describe().iter().map(|line| line.join(" ")).collect::<Vec<_>>().join("\n");
    player.state_view().iter().map(|panel| format!("{}\n{}\n{}\n", panel.title, panel.note, lines(panel))).collect()
}

#[test]
fn views_show_the_effect_of_a_fault() {
    for (scenario, fault, effect) in [
        ("swim", "kill~member-4~6s.at~8500ms", "4 suspect"),
        ("crdt", "isolate~replica-2~6s.at~9s", "across the partition"),
        ("quorum", "kill~node-2~6s.at~9s", "hint for 2"),
        ("cloud", "kill~north-a~6s.at~9s", "0 of 4 up"),
    ] {
        let cursor = fault.split_once('.').unwrap().1;
        assert!(
            !describe_state(&format!("{scenario}.{cursor}")).lines().skip(2).any(|line| line.contains(effect)),
            "{scenario}"
        );
        let faulty = describe_state(&format!("{scenario}.{fault}"));
        assert!(faulty.lines().skip(2).any(|line| line.contains(effect)), "{scenario}: {faulty}");
    }
}
