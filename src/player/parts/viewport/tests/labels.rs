//! How well layouts and labels use canvases of the sizes that lessons and embeds have.

use crate::length::sample;
use crate::model::MessageRole;
use crate::scenario::builtins;
use crate::scene::Item;

use super::*;

const SIZES: [(f32, f32); 9] = [
    (900.0, 640.0),
    (700.0, 560.0),
    (560.0, 520.0),
    (680.0, 360.0),
    (390.0, 560.0),
    (390.0, 230.0),
    (360.0, 300.0),
    (360.0, 220.0),
    (360.0, 150.0),
];

/// Returns the texts and nodes that overlap, leave the canvas or are truncated.
fn collisions(canvas: &Canvas, (width, height): (f32, f32)) -> Vec<String> {
    let is_inside = |min: Point, max: Point| min.x >= 0.0 && min.y >= 0.0 && max.x <= width && max.y <= height;
    let shapes = canvas.shapes();
    let mut problems = Vec::new();
    for (index, shape) in shapes.iter().enumerate() {
        let (min, max) = shape.corners();
        if shapes[..index].iter().any(|other| shape.overlaps(other)) || !is_inside(min, max) {
            problems.push(format!("the node at {:?} overlaps another or the edge", shape.at));
        }
    }
    let texts: Vec<&Text> = canvas.texts().collect();
    for (index, text) in texts.iter().enumerate() {
        let (min, max) = text.extent();
        let overlaps = |(low, high): (Point, Point)| low.x < max.x && min.x < high.x && low.y < max.y && min.y < high.y;
        // Only a text inside a node has no halo.
        let covers_node = text.halo && shapes.iter().any(|shape| shape.overlaps_box((min, max)));
        let is_truncated = text.text.contains('…') && canvas.list.ground.texts.contains(text);
        if !is_inside(min, max) || covers_node || is_truncated {
            problems.push(format!("{:?} is clipped, truncated or on a node", text.text));
        }
        let others = texts[..index].iter().filter(|other| overlaps(other.extent()));
        problems.extend(others.map(|other| format!("{:?} overlaps {:?}", text.text, other.text)));
    }
    problems
}

fn unnamed(canvas: &Canvas) -> Vec<&str> {
    canvas.world().nodes().map(|(_, node)| &*node.name).filter(|name| !canvas.shows(name)).collect()
}

/// Returns the share of the canvas's width and of its height that nodes and names span.
fn coverage(canvas: &Canvas, (width, height): (f32, f32)) -> (f32, f32) {
    let shapes = canvas.shapes().into_iter().map(|shape| shape.corners());
    let boxes: Vec<(Point, Point)> = shapes.chain(canvas.list.ground.texts.iter().map(Text::extent)).collect();
    let span = |axis: fn(&Point) -> f32| {
        let end = boxes.iter().map(|(_, max)| axis(max)).fold(f32::MIN, f32::max);
        end - boxes.iter().map(|(min, _)| axis(min)).fold(f32::MAX, f32::min)
    };
    (span(|at| at.x) / width, span(|at| at.y) / height)
}

#[test]
fn every_scenario_fills_every_canvas_without_collisions() {
    let mut problems = Vec::new();
    for name in sample(builtins(), 1, 4) {
        let mut canvas = Canvas::open(name);
        for millis in [0, 10_000] {
            canvas.seek(millis);
            for size in SIZES {
                canvas.resize(size);
                let mut found = collisions(&canvas, size);
                let (x, y) = coverage(&canvas, size);
                if x.max(y) < 0.75 || x.min(y) < 0.55 && canvas.shapes().len() > 4 {
                    found.push(format!("covers only {x:.2} × {y:.2}"));
                }
                // Leaving out every label would also avoid collisions.
                let max_named = if size.1 >= 360.0 {
                    14
                } else if size.1 >= 230.0 {
                    9
                } else {
                    5
                };
                if canvas.shapes().len() <= max_named && !unnamed(&canvas).is_empty() {
                    found.push(format!("{:?} have no name", unnamed(&canvas)));
                }
                problems.extend(found.iter().map(|problem| format!("{name} at {millis} ms, {size:?}: {problem}")));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn half_of_a_comparison_has_no_collisions_and_keeps_clear_of_its_title() {
    const TITLE_HEIGHT: f32 = 14.0;
    for name in ["outage-dynamodb", "chat", "raft"] {
        let mut canvas = Canvas::open(name);
        canvas.viewport.set_insets(Insets { top: TITLE_HEIGHT, ..Insets::default() }, &canvas.timeline.run().world);
        canvas.seek(45_000);
        for size in [(340.0, 220.0), (360.0, 130.0), (180.0, 260.0), (180.0, 160.0)] {
            canvas.resize(size);
            assert_eq!(collisions(&canvas, size), Vec::<String>::new(), "{name} at {size:?}");
            assert!(canvas.shapes().len() >= 3 && canvas.texts().count() >= 2, "{name} at {size:?} is empty");
            assert!(canvas.texts().all(|text| text.extent().0.y >= TITLE_HEIGHT), "{name} at {size:?}");
        }
    }
}

#[test]
fn stacks_keep_their_labels_on_every_canvas() {
    let mut canvas = Canvas::open("chat");
    canvas.focus(&["balancer", "supervisor"], &["clients", "gateways", "history"]);
    canvas.kill("history-2");
    for size in SIZES {
        canvas.resize(size);
        assert_eq!(collisions(&canvas, size), Vec::<String>::new(), "{size:?}");
        for text in ["Clients", "×6", "Gateways", "sender-1", "sender-2", "Storage (Raft)"] {
            assert!(canvas.shows(text), "{text} at {size:?}");
        }
        assert!(canvas.shows("1 down") || canvas.shows("1 down · ×3"), "{size:?}");
    }
}

#[test]
fn raft_servers_keep_their_roles_on_small_canvases() {
    let mut canvas = Canvas::open("raft");
    canvas.seek(10_000);
    for size in SIZES {
        canvas.resize(size);
        let count = |role: &str| canvas.texts().filter(|text| text.text == role).count();
        // The lowest canvas has no room for five labels of two lines at the minimum text size.
        let min_roles = if size.1 < 200.0 { 4 } else { 5 };
        assert!(count("leader") <= 1 && count("leader") + count("follower") >= min_roles, "{size:?}");
    }
}

#[test]
fn a_small_tier_stays_in_one_line() {
    for (name, group) in [("outage-dynamodb", "storage"), ("tied-requests", "servers")] {
        let mut canvas = Canvas::open(name);
        for size in SIZES {
            canvas.resize(size);
            let positions: Vec<Point> = canvas.members(group).iter().map(|id| canvas.at(*id)).collect();
            let first = positions[0];
            let is_line = positions.iter().all(|at| at.x == first.x) || positions.iter().all(|at| at.y == first.y);
            assert!(is_line, "{name} at {size:?}");
        }
    }
}

#[test]
fn links_pass_behind_names() {
    let mut canvas = Canvas::open("chat");
    canvas.seek(10_000);
    for size in SIZES {
        canvas.resize(size);
        for (index, item) in canvas.list.ground.items.iter().chain(&canvas.list.live.items).enumerate() {
            let (from, via, to) = match *item {
                Item::Line { from, to, .. } => (from, from.mix(to, 0.5), to),
                Item::Curve { from, via, to, .. } => (from, via, to),
                _ => continue,
            };
            // A card covers the lines of the ground. The name inside it has no halo.
            for text in
                canvas.list.ground.texts.iter().filter(|text| text.halo || index >= canvas.list.ground.items.len())
            {
                let (min, max) = text.extent();
                let is_on_text =
                    |at: Point| min.x + 2.0 < at.x && at.x < max.x - 2.0 && min.y + 2.0 < at.y && at.y < max.y - 2.0;
                let mut points = (0..=100u8).map(|step| scene::bezier(from, via, to, f32::from(step) / 100.0));
                assert!(!points.any(is_on_text), "a line runs through {:?} at {size:?}", text.text);
            }
        }
    }
}

#[test]
fn a_long_queue_stays_on_the_canvas_and_clear_of_labels() {
    let mut canvas = Canvas::open("outage-dynamodb");
    canvas.seek(45_000);
    assert!(canvas.world().nodes().any(|(_, node)| node.queue_len() > 40));
    for size in SIZES {
        canvas.resize(size);
        let is_queued = |dot: &&crate::scene::Dot| {
            canvas.world().nodes().any(|(_, node)| node.inbox().any(|message| message.record == dot.record))
        };
        let queued = canvas.list.dots.iter().filter(is_queued);
        let squares: Vec<(Point, f32)> =
            queued.map(|dot| (Point::new(dot.x - dot.radius, dot.y - dot.radius), 2.0 * dot.radius)).collect();
        let has_count = canvas.texts().any(|text| text.text.starts_with('+'));
        assert!(squares.len() >= if has_count { 1 } else { 5 }, "{size:?}");
        for (at, side) in squares {
            let covers =
                |(min, max): (Point, Point)| min.x < at.x + side && at.x < max.x && min.y < at.y + side && at.y < max.y;
            assert!(at.x >= 0.0 && at.x + side <= size.0 && !canvas.texts().map(Text::extent).any(covers), "{size:?}");
        }
    }
}

#[test]
fn a_message_is_labeled_during_playback_only_if_it_is_slow_and_no_heartbeat() {
    let mut canvas = Canvas::open("chat");
    canvas.focus(&["balancer", "supervisor"], &["clients", "gateways", "history"]);
    for (size, speed, is_readable) in
        [((700.0, 560.0), 0.5, false), ((700.0, 560.0), 0.01, true), ((390.0, 230.0), 0.01, true)]
    {
        canvas.resize(size);
        let mut labeled_frames = 0;
        for millis in (2000..4000).step_by(25) {
            canvas.seek(millis);
            // The seek has drawn a paused frame, with its labels.
            canvas.list.tags.clear();
            canvas.viewport.draw(&canvas.timeline, speed, false, &mut canvas.list);
            let mut labeled = canvas.list.tags.iter().filter_map(|tag| canvas.world().flight(tag.record));
            assert!(labeled.all(|flight| flight.message.form() != MessageRole::Beat), "at {millis} ms");
            labeled_frames += usize::from(!canvas.list.tags.is_empty());
        }
        assert!(if is_readable { labeled_frames > 10 } else { labeled_frames == 0 }, "{labeled_frames} at {size:?}");
    }
}
