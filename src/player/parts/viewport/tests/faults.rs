//! Links and nodes look as they are.

use crate::scene::{ColorRole, Dash, Item, Outline, Pen, glyph_for_kind};

use super::*;

/// Returns whether the link between two nodes is cut, and its points, for each line that can be clicked.
fn lines(canvas: &Canvas) -> Vec<(bool, Vec<Point>)> {
    let line = |hit: &scene::Hit| {
        let (Target::Link(a, b), HitArea::Path { from, via, to }) = (hit.target, hit.area) else { return None };
        let points = (0..=200u8).map(|step| scene::bezier(from, via, to, f32::from(step) / 200.0));
        Some((canvas.world().node(a)?.link(b)?.cut, points.collect()))
    };
    canvas.list.hits.iter().filter_map(line).collect()
}

fn line_pens(items: &[Item]) -> impl Iterator<Item = Pen> {
    items.iter().filter_map(|item| match item {
        Item::Line { pen, .. } | Item::Curve { pen, .. } => Some(*pen),
        _ => None,
    })
}

#[test]
fn a_partition_line_crosses_only_cut_links() {
    let mut outage = Canvas::open("outage-dynamodb");
    outage.seek(34_000);
    let mut raft = Canvas::open("raft");
    let sides = [&["server-1", "server-2"][..], &["server-3", "server-4", "server-5"]];
    raft.act(SimAction::Partition {
        sides: sides.map(|side| side.iter().map(|name| name.to_string()).collect()).into(),
    });
    let mut chat = Canvas::open("chat");
    chat.act(SimAction::Isolate { node: "history-1".to_owned() });
    for mut canvas in [outage, raft, chat] {
        for size in [(900.0, 640.0), (390.0, 560.0), (390.0, 230.0)] {
            canvas.resize(size);
            let band = |item: &Item| match *item {
                Item::Line { from, to, pen } if pen.ink == ColorRole::WarnFill => Some((from, to)),
                _ => None,
            };
            let boundary: Vec<(Point, Point)> = canvas.list.ground.items.iter().filter_map(band).collect();
            let is_left = |a: Point, b: Point, at: Point| (b.x - a.x) * (at.y - a.y) < (b.y - a.y) * (at.x - a.x);
            let crosses = |step: &[Point]| {
                boundary.iter().any(|&(a, b)| {
                    is_left(a, b, step[0]) != is_left(a, b, step[1])
                        && is_left(step[0], step[1], a) != is_left(step[0], step[1], b)
                })
            };
            let crossed: Vec<bool> = lines(&canvas)
                .into_iter()
                .filter(|(_, points)| points.windows(2).any(crosses))
                .map(|(is_cut, _)| is_cut)
                .collect();
            let name = &canvas.timeline.document().name;
            assert!(!crossed.is_empty() && !crossed.contains(&false), "{name} at {size:?}: {crossed:?}");
        }
    }
}

#[test]
fn idle_links_stay_visible_as_nodes_are_added() {
    for (name, group, added) in [("chat", "gateways", 3), ("election", "nodes", 4)] {
        let mut canvas = Canvas::open(name);
        for _ in 0..added {
            canvas.act(SimAction::Add { what: group.to_owned(), name: None });
            let visible = line_pens(&canvas.list.ground.items)
                .filter(|pen| matches!(pen.ink, ColorRole::Line | ColorRole::SeriesFill(_)) && pen.alpha >= 24);
            assert!(visible.count() >= lines(&canvas).len(), "{name}");
        }
    }
}

#[test]
fn a_selected_cut_link_still_looks_cut() {
    let mut canvas = Canvas::open("two-phase-commit");
    let (a, b) = (canvas.members("coordinators")[0], canvas.members("banks")[0]);
    canvas.viewport.selection().set_primary(Some(Target::Link(a.min(b), a.max(b))));
    canvas.draw();
    let is_solid =
        |canvas: &Canvas| line_pens(&canvas.list.live.items).any(|pen| pen.ink == ColorRole::Focus && pen.alpha > 60);
    assert!(is_solid(&canvas));
    let names = [a, b].map(|id| canvas.world().name(id).to_owned());
    canvas.cut(&names[0], &names[1]);
    assert!(!is_solid(&canvas));
    assert!(line_pens(&canvas.list.live.items).any(|pen| pen.ink == ColorRole::Warn && pen.dash == Dash::Dotted));
}

#[test]
fn stacks_and_nodes_without_a_state_color_have_the_color_of_their_kind() {
    let mut canvas = Canvas::open("chat");
    // The nodes of a ring are round.
    canvas.viewport.arrange(crate::scene::LayoutKind::Ring, &canvas.timeline.run().world);
    canvas.focus(&[], &["history"]);
    canvas.seek(3_000);
    for name in ["gateway-1", "sender-1", "supervisor-1", "history-1"] {
        let id = canvas.node(name);
        let (_, family) = glyph_for_kind(canvas.world().node(id).expect(name).kind);
        let outline = canvas.list.ground.items.iter().find_map(|item| match *item {
            Item::Shape { outline: Outline::Circle { at, .. }, pen, .. } if at == canvas.at(id) => pen,
            _ => None,
        });
        assert_eq!(outline.map(|pen| pen.ink), Some(ColorRole::Family(family)), "{name}");
    }
}
