//! Every panel at the sizes that a lesson step gives it.

use crate::length::sample;
use crate::scene::{Item, Outline, Point};

use super::*;

const DESKTOP: (f32, f32) = (360.0, 280.0);
const PHONE: (f32, f32) = (390.0, 160.0);

fn corners(layer: &Layer) -> Vec<Point> {
    let of_item = |item: &Item| match *item {
        Item::Line { from, to, .. } => vec![from, to],
        Item::Shape { outline: Outline::Circle { at, radius }, .. } => {
            vec![at.offset(-1.0, -1.0, radius), at.offset(1.0, 1.0, radius)]
        }
        Item::Shape { outline: Outline::Rect { at, width, height, .. }, .. } => vec![at, at.offset(width, height, 1.0)],
        _ => Vec::new(),
    };
    let texts = layer.texts.iter().flat_map(|text| <[Point; 2]>::from(text.extent()));
    layer.items.iter().flat_map(of_item).chain(layer.points.iter().copied()).chain(texts).collect()
}

/// Returns the texts of which most must be drawn for the panel to be understood, each with its short form.
fn key_texts(panel: &Panel) -> Vec<(&str, &str)> {
    let labels: Vec<&str> = match &panel.widget {
        Widget::Grid(grid) => grid.rows.iter().map(|row| &*row.label.text).collect(),
        Widget::Bars(bars) => bars.iter().map(|bar| &*bar.label.text).collect(),
        Widget::Lanes(lanes) => lanes.lanes.iter().map(|lane| &*lane.label.text).collect(),
        Widget::Screens(screens) => screens.iter().map(|screen| &*screen.label.text).collect(),
        Widget::Ring(ring) => ring.center.iter().map(String::as_str).collect(),
        Widget::Plot(plot) if plot.series.len() > 1 => {
            let in_legend = |name| match name {
                "p50" => "median (p50)",
                "p99" => "slowest 1% (p99)",
                _ => name,
            };
            plot.series.iter().map(|series| in_legend(&*series.name)).collect()
        }
        Widget::Plot(_) | Widget::Histogram(_) => Vec::new(),
        Widget::Diagram(diagram) => {
            let chips = diagram.markers.iter().map(|marker| &marker.chip).filter(|chip| !chip.text.is_empty());
            return chips.map(|chip| (&*chip.text, &*chip.short_text)).collect();
        }
    };
    labels.into_iter().map(|text| (text, text)).collect()
}

fn problems(panel: &Panel, size: (f32, f32)) -> Vec<String> {
    let (layer, mut problems) = (draw(std::slice::from_ref(panel), size), Vec::new());
    if !has_text(&layer, &panel.title) {
        problems.push("the title is cut".to_owned());
    }
    let first_phrase = panel.note.split(" · ").next().unwrap();
    if !layer.texts.iter().any(|text| text.text.starts_with(first_phrase)) {
        problems.push(format!("the note {first_phrase:?} is cut"));
    }
    if layer.items.is_empty() {
        problems.push("it is blank".to_owned());
    }
    let keys = key_texts(panel);
    let drawn = keys.iter().filter(|(long, short)| has_text(&layer, long) || has_text(&layer, short)).count();
    let required = match panel.widget {
        Widget::Diagram(_) => keys.len() / 2,
        // Lanes that are thinner than a line of text are all drawn, and every other one has a label.
        Widget::Lanes(_) if keys.len() >= 8 => 4,
        _ => keys.len().min(5),
    };
    if drawn < required {
        problems.push(format!("only {drawn} of {keys:?} are drawn"));
    }
    if corners(&layer).iter().any(|at| !(0.0..=size.0).contains(&at.x) || !(0.0..=size.1).contains(&at.y)) {
        problems.push("it is clipped".to_owned());
    }
    for (index, text) in layer.texts.iter().enumerate() {
        let (low, high) = text.extent();
        let overlaps = |(min, max): (Point, Point)| low.x < max.x && min.x < high.x && low.y < max.y && min.y < high.y;
        if layer.texts[..index].iter().any(|other| overlaps(other.extent())) {
            problems.push(format!("{:?} overlaps another text", text.text));
        }
    }
    problems
}

#[test]
fn every_panel_shows_its_idea_alone_on_a_desktop_and_a_phone() {
    let mut found = Vec::new();
    for name in sample(builtins(), 3, 4) {
        let mut player = open_at(name, 5);
        let healthy = player.state_view();
        let last = player.timeline().run().world.nodes().last().unwrap().1.name.to_string();
        player.dispatch(Action::Act(crate::scenario::SimAction::Kill { node: last, disk: false }));
        seek(&mut player, 14_000);
        for panel in healthy.iter().chain(&player.state_view()) {
            for size in [DESKTOP, PHONE] {
                found.extend(
                    problems(panel, size).iter().map(|problem| format!("{name}, {} at {size:?}: {problem}", panel.id)),
                );
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn any_two_panels_are_both_drawn() {
    for name in sample(builtins(), 1, 4) {
        let panels = open_at(name, 5).state_view();
        for (index, second) in panels.iter().enumerate() {
            for (first, (width, height)) in panels[..index].iter().flat_map(|first| [(first, DESKTOP), (first, PHONE)])
            {
                let layer = draw(&[first.clone(), second.clone()], (width, 2.0 * height));
                assert!(has_text(&layer, &first.title) && has_text(&layer, &second.title), "{name}: {}", second.id);
            }
        }
    }
}

#[test]
fn the_latency_plot_stays_in_a_low_view_and_when_a_node_is_selected() {
    for name in sample(builtins(), 2, 4) {
        let player = open_at(name, 5);
        let selected = player.timeline().run().world.nodes().last().map(|(id, _)| Target::Node(id));
        let panels = panels(player.timeline(), selected);
        let Some(latency) = panels.iter().find(|panel| panel.id == state::LATENCY_PANEL) else { continue };
        for size in [(360.0, 210.0), (380.0, 330.0), (560.0, 160.0), (420.0, 600.0)] {
            let layer = draw(&panels, size);
            let is_drawn = has_text(&layer, &latency.title) && has_text(&layer, "0 ms");
            assert!(is_drawn && layer.texts[0].text.starts_with(&panels[0].title[..5]), "{name} at {size:?}");
        }
    }
}

#[test]
fn a_faulty_row_is_among_the_few_that_fit() {
    let layer = draw(&[panel(&open("breaking-up-tasks.kill~worker-15~2s.at~3s"), "servers")], PHONE);
    assert!(has_text(&layer, "worker-15") && !has_text(&layer, "worker-14"));
}
