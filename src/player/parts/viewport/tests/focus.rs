//! Hidden and stacked groups.

use crate::scene::{ColorRole, Item};

use super::*;

const LAYOUTS: [LayoutKind; 6] =
    [LayoutKind::Tiers, LayoutKind::Rows, LayoutKind::Ring, LayoutKind::Grid, LayoutKind::Force, LayoutKind::Map];

/// Calls `check` with the chat scenario in each layout, in landscape and in portrait.
fn for_each_layout(check: impl Fn(&mut Canvas, &str)) {
    for kind in LAYOUTS {
        for size in [(700.0, 560.0), (390.0, 600.0)] {
            let mut canvas = Canvas::open("chat");
            canvas.viewport.arrange(kind, &canvas.timeline.run().world);
            canvas.resize(size);
            check(&mut canvas, &format!("{kind:?} at {size:?}"));
        }
    }
}

#[test]
fn hidden_groups_leave_no_trace() {
    for_each_layout(|canvas, case| {
        canvas.focus(&["clients", "balancer"], &[]);
        let hidden = [canvas.members("clients"), canvas.members("balancer")].concat();
        assert!(hidden.iter().all(|id| canvas.viewport.screen_position(*id).is_none()), "{case}");
        let draws = |group| canvas.viewport.view().draws(canvas.template(group));
        assert!(!draws("clients") && draws("senders"), "{case}");
        let mut dots = 0;
        for millis in (2000..2400).step_by(20) {
            canvas.seek(millis);
            let flights = canvas.list.dots.iter().filter_map(|dot| canvas.world().flight(dot.record));
            let mut ends: Vec<NodeId> = flights.flat_map(|flight| [flight.from, flight.to]).collect();
            dots += ends.len();
            ends.extend(canvas.list.hits.iter().flat_map(|hit| match hit.target {
                Target::Node(id) => vec![id],
                Target::Link(a, b) => vec![a, b],
                Target::Flight(_) => Vec::new(),
            }));
            assert!(!ends.iter().any(|id| hidden.contains(id)), "{case}");
        }
        assert!(dots > 0 && !canvas.shows("client-1") && !canvas.shows("CLIENTS"), "{case}");
    });
}

#[test]
fn the_room_of_hidden_and_stacked_groups_does_not_depend_on_their_size() {
    for_each_layout(|canvas, case| {
        let mut document = builtin("chat").expect("a built-in scenario");
        document.groups.iter_mut().find(|group| group.name == "clients").expect("the chat has clients").count = 20;
        let mut larger = Canvas::of(document);
        larger.viewport.arrange(canvas.viewport.layout_kind(), &larger.timeline.run().world);
        larger.resize((canvas.viewport.view().width, canvas.viewport.view().height));
        for (hidden, stacked) in [(&["clients"][..], &[][..]), (&[], &["clients"])] {
            canvas.focus(hidden, stacked);
            larger.focus(hidden, stacked);
            for name in ["gateway-1", "sender-2", "history-3"] {
                assert!(canvas.at(canvas.node(name)).distance(larger.at(larger.node(name))) < 0.5, "{case}: {name}");
            }
        }
    });
}

#[test]
fn the_remaining_nodes_grow_and_return_to_their_places() {
    for_each_layout(|canvas, case| {
        let sender = canvas.node("sender-1");
        let radius = |canvas: &Canvas| canvas.shapes().iter().map(|shape| shape.half.y).fold(0.0, f32::max);
        let (before, small) = (canvas.at(sender), radius(canvas));
        canvas.focus(&["clients", "balancer", "gateways", "supervisor"], &["history"]);
        // A grid of the whole chat already has nodes of the largest size.
        assert!(
            (radius(canvas) > small || small > 33.0) && radius(canvas) < 40.0,
            "{case}: from {small} to {}",
            radius(canvas)
        );
        canvas.focus(&[], &[]);
        assert_eq!(canvas.at(sender), before, "{case}");
    });
}

#[test]
fn a_stack_is_one_shape_with_merged_links() {
    for_each_layout(|canvas, case| {
        canvas.focus(&["clients", "balancer", "supervisor"], &["gateways", "history"]);
        let history = canvas.members("history");
        assert!(history.iter().all(|id| canvas.at(*id) == canvas.at(history[0])), "{case}");
        let links = canvas.list.hits.iter().filter(|hit| matches!(hit.target, Target::Link(..)));
        assert_eq!((canvas.shapes().len(), links.count()), (4, 4), "{case}");
        for text in ["×2", "Gateways", "×3", "Storage (Raft)", "sender-1"] {
            assert!(canvas.shows(text), "{case}: {text}");
        }
        assert!(!canvas.shows("history-1"), "{case}");
        let mut ends_in_stack = Vec::new();
        for millis in (2000..3000).step_by(20) {
            canvas.seek(millis);
            let flights = canvas.list.dots.iter().filter_map(|dot| canvas.world().flight(dot.record));
            ends_in_stack.extend(flights.map(|flight| [flight.from, flight.to].map(|id| history.contains(&id))));
        }
        assert!(ends_in_stack.contains(&[true, false]) && ends_in_stack.contains(&[false, true]), "{case}");
        assert!(!ends_in_stack.contains(&[true, true]), "{case}");
    });
}

#[test]
fn a_stack_counts_crashes_and_a_click_hits_a_running_member() {
    let mut canvas = Canvas::open("chat");
    canvas.focus(&[], &["history"]);
    let history = canvas.members("history");
    let at = canvas.at(history[0]);
    for (index, hit) in [1, 2, 0].into_iter().enumerate() {
        canvas.kill(&format!("history-{}", index + 1));
        assert!(canvas.shows("×3") && canvas.shows(&format!("{} down", index + 1)));
        assert_eq!(canvas.list.hit_node_or_link(at.x, at.y, false), Some(Target::Node(history[hit])));
    }
}

#[test]
fn a_merged_link_is_cut_only_if_all_its_links_are() {
    let mut canvas = Canvas::open("chat");
    canvas.focus(&[], &["history"]);
    for (member, is_cut) in [("history-1", false), ("history-2", false), ("history-3", true)] {
        canvas.cut("sender-1", member);
        let is_warning = |item: &Item| matches!(item, Item::Line { pen, .. } | Item::Curve { pen, .. } if pen.ink == ColorRole::Warn);
        assert_eq!(canvas.list.ground.items.iter().any(is_warning), is_cut, "after cutting {member}");
    }
}

#[test]
fn hidden_groups_leave_no_gap_between_positions_from_the_document() {
    let mut document = builtin("cache").expect("a built-in scenario");
    for (group, x) in document.groups.iter_mut().zip([0.0, 190.0, 380.0]) {
        group.position = Some((x, 0.0));
    }
    let mut canvas = Canvas::of(document);
    canvas.focus(&["cache"], &[]);
    assert_eq!(canvas.viewport.position(canvas.members("store")[0]), Some(Point::new(190.0, 0.0)));
}

#[test]
fn a_zone_without_visible_nodes_is_not_drawn() {
    let mut canvas = Canvas::open("cloud");
    assert!(canvas.shows("COAST"));
    canvas.focus(&["far-people"], &[]);
    assert!(!canvas.shows("COAST") && canvas.shows("TOWN"));
}

#[test]
fn focus_survives_edits_and_exports_and_combines_with_show_only() {
    let mut canvas = Canvas::open("chat");
    canvas.focus(&["clients"], &["history"]);
    canvas.viewport.reset_layout(canvas.timeline.document());
    canvas.viewport = canvas.viewport.for_export((1200.0, 700.0));
    canvas.draw();
    assert!(canvas.shows("×3") && !canvas.shows("client-1"));
    let sender = canvas.node("sender-1");
    let before = canvas.at(sender);
    canvas.viewport.show_only(vec![canvas.template("clients"), canvas.template("senders")]);
    canvas.draw();
    assert_eq!((canvas.shapes().len(), canvas.at(sender)), (2, before));
    canvas.viewport.show_only(vec![canvas.template("clients")]);
    canvas.draw();
    assert_eq!(canvas.shapes().len(), 0);
}

#[test]
fn an_unchanged_focus_keeps_the_camera_and_a_stack_can_be_dragged() {
    let mut canvas = Canvas::open("chat");
    canvas.focus(&[], &["history"]);
    let history = canvas.members("history");
    for (member, to) in history.iter().zip([Point::new(300.0, 200.0), Point::new(500.0, 100.0)]) {
        canvas.viewport.move_node(*member, to, &canvas.timeline.run().world);
        canvas.focus(&[], &["history"]);
        assert!(history.iter().all(|id| canvas.at(*id).distance(to) < 0.1));
    }
}
