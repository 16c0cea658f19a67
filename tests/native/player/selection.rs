//! Actions on several selected nodes, moving and duplicating them, and the inspector's view of one node.

use faultline::player::{Action, Player, SelectionAction, inspector, key_action, menu};
use faultline::scenario::{SimAction, builtin};
use faultline::scene::{Point, Target};
use faultline::sim::{NodeId, Status, Time, Value};

use crate::shared::player::{node, open, open_document, status};

fn chat() -> Player {
    let mut player = open("chat");
    player.dispatch(Action::Seek(Time(2_000_000)));
    player
}

fn select(player: &mut Player, names: &[&str]) {
    player.dispatch(Action::Select(Some(Target::Node(node(player, names[0])))));
    for name in &names[1..] {
        player.dispatch(Action::Choose(SelectionAction::Also(node(player, name))));
    }
}

fn press(player: &mut Player, key: &str) {
    let action = key_action(player, key, false).unwrap_or_else(|| panic!("{key} is not a shortcut"));
    player.dispatch(action);
}

fn position(player: &Player, name: &str) -> Point {
    player.node_position(node(player, name)).expect("the node has a position")
}

#[test]
fn an_action_applies_to_every_selected_node() {
    let mut player = chat();
    select(&mut player, &["gateway-1", "sender-2"]);
    press(&mut player, "k");
    assert_eq!(status(&player, "gateway-1"), Status::Crashed);
    assert_eq!(status(&player, "sender-2"), Status::Crashed);
    assert_eq!(status(&player, "gateway-2"), Status::Up);
    // The action would change no node, and the menu entry says why.
    let entries = menu(&player, Target::Node(node(&player, "sender-2")));
    let kill = entries.iter().find(|entry| entry.key == Some('k')).unwrap();
    assert!(kill.idle.is_some(), "{kill:?}");
    press(&mut player, "z");
    press(&mut player, "z");
    assert_eq!(status(&player, "gateway-1"), Status::Up);
    // A deselected node is not affected.
    player.dispatch(Action::Choose(SelectionAction::Also(node(&player, "sender-2"))));
    assert_eq!(player.selected_nodes(), [node(&player, "gateway-1")]);
}

#[test]
fn a_partitioned_selection_keeps_its_internal_links() {
    let mut player = open_document(builtin("raft").unwrap());
    player.dispatch(Action::Seek(Time(2_000_000)));
    select(&mut player, &["server-1", "server-2"]);
    press(&mut player, "c");
    let cut = |a: &str, b: &str| {
        let (from, to) = (node(&player, a), node(&player, b));
        player.timeline().run().world.node(from).and_then(|node| node.link(to)).is_some_and(|link| link.cut)
    };
    assert!(!cut("server-1", "server-2"));
    assert!(cut("server-1", "server-3") && cut("server-2", "server-5"));
    assert!(!cut("server-3", "server-4"));
}

#[test]
fn box_selection_selects_the_nodes_inside() {
    let mut player = chat();
    let (a, b) = (position(&player, "gateway-1"), position(&player, "gateway-2"));
    let corner = |at: Point, offset: f32| Point::new(at.x + offset, at.y + offset);
    player.dispatch(Action::Choose(SelectionAction::Drawn(corner(a, -5.0), corner(b, 5.0))));
    assert_eq!(player.selected_nodes(), [node(&player, "gateway-1"), node(&player, "gateway-2")]);
    assert!(player.view().lasso.is_some());
    player.dispatch(Action::Choose(SelectionAction::Enough));
    assert!(player.view().lasso.is_none());
    player.dispatch(Action::Select(None));
    assert!(player.selected_nodes().is_empty());
}

#[test]
fn selected_nodes_move_together_and_align() {
    let mut player = chat();
    select(&mut player, &["gateway-1", "gateway-2", "sender-1"]);
    let (before, dragged) = (position(&player, "sender-1"), position(&player, "gateway-1"));
    player.dispatch(Action::Move(node(&player, "gateway-1"), dragged.x + 30.0, dragged.y - 20.0));
    let after = position(&player, "sender-1");
    assert!((after.x - before.x - 30.0).abs() < 0.5 && (after.y - before.y + 20.0).abs() < 0.5, "{before:?} {after:?}");
    let unselected = position(&player, "sender-2");
    press(&mut player, "a");
    let names = ["gateway-1", "gateway-2", "sender-1"];
    let heights: Vec<f32> = names.iter().map(|name| position(&player, name).y).collect();
    assert!(heights.iter().all(|y| (y - heights[0]).abs() < 0.5), "{heights:?}");
    let mut xs: Vec<f32> = names.iter().map(|name| position(&player, name).x).collect();
    xs.sort_by(f32::total_cmp);
    assert!((xs[1] - xs[0] - (xs[2] - xs[1])).abs() < 0.5 && xs[1] - xs[0] > 20.0, "{xs:?}");
    assert_eq!(position(&player, "sender-2"), unselected);
}

#[test]
fn a_duplicate_has_the_settings_and_links_of_its_original() {
    let mut player = chat();
    let action = SimAction::Set { node: "client-2".into(), field: "rate".into(), value: Value::Number(3.0) };
    player.dispatch(Action::Act(action));
    select(&mut player, &["client-2"]);
    press(&mut player, "y");
    let before = player.timeline().run().world.nodes().count();
    press(&mut player, "Y");
    let world = &player.timeline().run().world;
    assert_eq!(world.nodes().count(), before + 1);
    let (id, copy) = world.nodes().last().unwrap();
    assert_eq!(player.view().selected, Some(Target::Node(id)));
    assert_eq!(copy.get("rate"), Some(Value::Number(3.0)));
    let neighbors = |id: NodeId| {
        let node = world.node(id).unwrap();
        let mut names: Vec<&str> = node.links.iter().map(|link| world.name(link.to)).collect();
        names.sort_unstable();
        names.into_iter().map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(neighbors(id), neighbors(node(&player, "client-2")));
    // The run equals a fresh run with the same actions.
    let moment = player.moment();
    let replay = Player::at_moment(&moment).unwrap();
    assert_eq!(replay.timeline().run().digest(), player.timeline().run().digest());
}

#[test]
fn duplicates_are_linked_to_each_other() {
    let mut player = chat();
    for _ in 0..2 {
        player.dispatch(Action::Act(SimAction::Add { what: "lone-sender".into(), name: None }));
    }
    let originals: Vec<String> = {
        let world = &player.timeline().run().world;
        let names: Vec<String> = world.nodes().map(|(_, node)| node.name.to_string()).collect();
        names[names.len() - 2..].to_vec()
    };
    player.dispatch(Action::Wire(None));
    player.dispatch(Action::Act(SimAction::Wire { between: (originals[0].clone(), originals[1].clone()) }));
    select(&mut player, &[&originals[0], &originals[1]]);
    press(&mut player, "y");
    press(&mut player, "Y");
    let copies = player.selected_nodes();
    assert_eq!(copies.len(), 2, "{:?}", player.notices());
    let world = &player.timeline().run().world;
    assert!(world.node(copies[0]).is_some_and(|node| node.link(copies[1]).is_some()));
    assert!(!originals.contains(&world.name(copies[0]).to_owned()));
}

#[test]
fn the_inspector_shows_a_components_state() {
    let mut player = open_document(builtin("overload").unwrap());
    let busy_node = |player: &Player| {
        let world = &player.timeline().run().world;
        world.nodes().find(|(_, node)| node.queue_len() > 9).map(|(id, _)| id)
    };
    let mut second = 0;
    while busy_node(&player).is_none() && second < 120 {
        second += 1;
        player.dispatch(Action::Seek(Time(second * 500_000)));
    }
    let id = busy_node(&player).expect("a node with a long queue");
    let model = inspector(&player, Target::Node(id)).unwrap();
    let node = player.timeline().run().world.node(id).unwrap();
    let served = node.serving().count();
    assert_eq!(model.kept.iter().filter(|request| request.served).count(), served);
    assert_eq!(model.kept.len() - served + model.more, node.queue_len());
    let first = model.kept.iter().find(|request| !request.served).expect("a queued request");
    let sent = player.timeline().log().get(first.message.expect("the log has it")).expect("the log has it");
    assert!(sent.what.as_send().is_some_and(|(to, ..)| to == id), "the entry refers to the send record");
    // Arrivals and queueing match the records.
    let queue = model.charts.iter().find(|chart| chart.title == "queue").unwrap();
    let max = queue.lines[0].points.iter().filter_map(|(_, value)| *value).fold(0.0, f64::max);
    assert!(max >= 9.0, "{max}");
    let link = node.links.first().unwrap().to;
    let model = inspector(&player, Target::Link(link, id)).unwrap();
    assert_eq!(model.charts.len(), 2, "one chart per direction");
}
