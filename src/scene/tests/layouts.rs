//! Tests of layouts, flows and collapsed groups.

use super::*;

#[test]
fn dense_messages_become_a_flow() {
    let templates = vec![
        template("client", "client", &[1], Machine::default()),
        template("db", "database", &[], Machine::default()),
    ];
    let mut world = World::new(3, templates);
    for template in [1, 0] {
        world.place(template, None, false, RecordId(0), &mut ());
    }
    let group = |template: u32| PlanGroup { template, title: Rc::from(""), tier: template, row: 0 };
    let plan = Plan { groups: vec![group(0), group(1)], ..Plan::default() };
    let (from, to) = (NodeId(0), NodeId(1));
    // The client's first timer fires after 137 ms; a message takes 120 ms.
    world.run_until(Time(150_000), &mut ());
    let (_, _, few) = draw(&world, &plan, 900.0, 650.0);
    assert_eq!(few.dots.len(), world.in_flight(), "sparse messages are dots");
    // A hundred at once on one link.
    let message = world.flights().next().expect("a message is in flight").record;
    for _ in 0..100 {
        world.command(&Command::Duplicate { message }, &mut ()).expect("the message exists");
    }
    let link = world.flights().next().map(|flight| (flight.from, flight.to)).expect("a message is in flight");
    let (view, layout, mut many) = draw(&world, &plan, 900.0, 650.0);
    assert!(world.in_flight() > 100 && [(from, to), (to, from)].contains(&link));
    assert_eq!(many.flow_links, [link]);
    assert!(many.dots.len() < 5, "{} dots beside the flow", many.dots.len());
    let has_beads = |list: &DisplayList| {
        list.live
            .items
            .iter()
            .any(|item| matches!(item, Item::Curve { pen, .. } if matches!(pen.dash, Dash::Flowing(_))))
    };
    assert!(has_beads(&many) && !has_beads(&few));
    // After zooming in, they are dots again.
    let zoomed_in = View { camera: Camera { zoom: 6.0, ..view.camera }, ..view.clone() };
    build(&world, &zoomed_in, &layout, &mut many);
    assert_eq!(many.flow_links, []);
    // The selected message always has a dot.
    let with_selection = View { selected: Some(Target::Flight(message)), ..view };
    build(&world, &with_selection, &layout, &mut many);
    assert!(many.dots.iter().any(|dot| dot.record == message));
}

#[test]
fn groups_collapse_when_zoomed_out() {
    let (mut world, plan) = chat_cluster();
    world.run_until(Time(700_000), &mut ());
    let kill = Command::Kill { node: node(&world, "gateway-1"), lose_disk: false };
    world.command(&kill, &mut ()).expect("killed");
    for kind in LAYOUTS {
        let plan = Plan { layout: kind, ..plan.clone() };
        let (mut view, layout, zoomed_in) = draw(&world, &plan, 900.0, 650.0);
        let texts_of = |list: &DisplayList| -> Vec<String> {
            list.ground.texts.iter().chain(&list.live.texts).map(|text| text.text.clone()).collect()
        };
        assert!(texts_of(&zoomed_in).contains(&"gateway-2".to_owned()), "{kind:?}");
        let fitted = view.camera;
        view.camera.zoom = 0.1;
        let mut zoomed_out = DisplayList::default();
        build(&world, &view, &layout, &mut zoomed_out);
        let labels = texts_of(&zoomed_out);
        assert!(zoomed_out.dots.is_empty() && !labels.contains(&"gateway-2".to_owned()), "{kind:?}: {labels:?}");
        assert!(
            labels.contains(&"gateway".to_owned()) && labels.contains(&"1 of 2 up".to_owned()),
            "{kind:?}: {labels:?}"
        );
        assert!(labels.contains(&"6 up".to_owned()), "{kind:?}: {labels:?}");
        // No two texts overlap.
        let texts: Vec<&Text> = zoomed_out.ground.texts.iter().chain(&zoomed_out.live.texts).collect();
        for (index, text) in texts.iter().enumerate() {
            for other in &texts[index + 1..] {
                let min_distance = (text_width(&text.text, text.size) + text_width(&other.text, other.size)) * 0.5;
                let is_separate =
                    (text.at.x - other.at.x).abs() >= min_distance || (text.at.y - other.at.y).abs() >= 10.0;
                assert!(is_separate, "{kind:?}: {:?} on {:?}", text.text, other.text);
            }
        }
        // Zooming in expands the groups again.
        view.camera = fitted;
        build(&world, &view, &layout, &mut zoomed_out);
        assert!(texts_of(&zoomed_out).contains(&"gateway-2".to_owned()), "{kind:?}");
    }
}

#[test]
fn force_layout_keeps_linked_nodes_close() {
    // Two triangles and one link between them.
    let templates: Vec<_> = (0..2).map(|group| template("db", "database", &[group], Machine::default())).collect();
    let mut world = World::new(1, templates);
    for index in 0..6 {
        world.place(index / 3, None, false, RecordId(0), &mut ());
    }
    let bridge = Command::Wire { a: NodeId(0), b: NodeId(3), profile: Rc::new(LinkProfile::default()) };
    world.command(&bridge, &mut ()).expect("wired");
    let plan = Plan { layout: LayoutKind::Force, ..Plan::default() };
    let (_, layout, _) = draw(&world, &plan, 900.0, 650.0);
    let distance = |a: u32, b: u32| {
        layout
            .position(NodeId(a))
            .expect("the node has a position")
            .distance(layout.position(NodeId(b)).expect("the node has a position"))
    };
    for (a, b) in [(0, 1), (1, 2), (3, 4), (4, 5)] {
        assert!(distance(a, b) < distance(1, 4) && distance(a, b) < distance(2, 5), "{a} and {b} are far apart");
    }
    // The layout is deterministic.
    let (_, second, _) = draw(&world, &plan, 900.0, 650.0);
    assert!((0..6).all(|id| second.position(NodeId(id)) == layout.position(NodeId(id))));
}

#[test]
fn map_distances_follow_delays() {
    let zone = |name: &str| crate::sim::Zone { name: Rc::from(name), region: None };
    // Three zones on a line, with the third far away.
    let at = [0u64, 20, 200];
    let zones =
        crate::sim::Zones::new(["one", "two", "three"].map(zone).into(), |a, b| Micros::ms(at[a].abs_diff(at[b])));
    let mut group = template("db", "database", &[0], Machine::default());
    group.zones = vec![0, 1, 2];
    let mut world = World::new(1, vec![group]).with_zones(zones);
    for _ in 0..9 {
        world.place(0, None, false, RecordId(0), &mut ());
    }
    for aspect in [Aspect::Wide, Aspect::Low, Aspect::Tall] {
        let plan = Plan { layout: LayoutKind::Map, ..Plan::default() };
        let mut layout = Layout::default();
        layout.update(&plan, &world, aspect);
        let areas = layout.map_areas();
        assert_eq!(areas.iter().map(|area| &*area.title).collect::<Vec<_>>(), ["one", "two", "three"]);
        let distance = |a: usize, b: usize| areas[a].at.distance(areas[b].at);
        assert!(
            distance(0, 1) < distance(1, 2) && distance(1, 2) < distance(0, 2),
            "{} {} {}",
            distance(0, 1),
            distance(1, 2),
            distance(0, 2)
        );
        // The first zone comes first in reading order.
        let first = areas
            .iter()
            .all(|area| if aspect == Aspect::Tall { areas[0].at.y <= area.at.y } else { areas[0].at.x <= area.at.x });
        assert!(first, "the first zone is not first in reading order");
        for (id, node) in world.nodes() {
            let area = &areas[usize::from(node.zone.expect("a zone"))];
            assert!(
                layout.position(id).expect("the node has a position").distance(area.at) < area.radius,
                "{} is outside",
                node.name
            );
        }
        for (index, area) in areas.iter().enumerate() {
            let is_disjoint = |other: &MapArea| area.at.distance(other.at) > area.radius + other.radius;
            assert!(areas[index + 1..].iter().all(is_disjoint), "zones overlap");
        }
    }
    // Coordinates in the document take priority.
    let regions = [("one", (10.0, 50.0)), ("two", (100.0, 50.0)), ("three", (-70.0, 40.0))];
    let regions = regions.into_iter().map(|(name, at)| (Rc::from(name), at)).collect();
    let plan = Plan { layout: LayoutKind::Map, regions, ..Plan::default() };
    let mut layout = Layout::default();
    layout.update(&plan, &world, Aspect::Wide);
    let x: Vec<f32> = layout.map_areas().iter().map(|area| area.at.x).collect();
    assert!(x[2] < x[0] && x[0] < x[1], "{x:?}");
}
