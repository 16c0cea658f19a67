//! Tier headings, zone boxes and node names.

use crate::model::Family;
use crate::scene::labels::{NAME, Wish, place, shorten, text_width};
use crate::scene::layout::{Heading, Patch};
use crate::scene::list::{Anchor, Caption, Dash, DisplayList, Layer, Pen, Point, Text, bounding_box};
use crate::scene::path::Stage;
use crate::scene::theme::Ink;
use crate::scene::{live, node_label};
use crate::sim::Status;

use super::value;

/// Names avoid link lines only if there are at most this many.
const MAX_AVOIDED: usize = 160;
const SECOND_WIDTH: f32 = 88.0;
const HEADING: f32 = 11.0;
/// Headings are hidden below this scale.
const HEADINGS_FROM: f32 = 0.5;
/// A heading is hidden if it has less width than this.
const HEADING_LEAST: f32 = 40.0;

/// Returns a heading's screen position, which sticks to the top edge during scrolling.
fn heading_at(stage: &Stage, heading: &Heading) -> Point {
    let at = stage.view.to_screen(heading.at);
    Point::new(at.x, at.y.max(20.0))
}

/// The maximum horizontal distance from a heading to its tier's nearest node, in world units: half the tier spacing.
const TIER: f32 = 95.0;

/// Returns whether no node is drawn under a heading.
fn heads_nobody(stage: &Stage, heading: &Heading) -> bool {
    let (at, room) = (stage.view.to_screen(heading.at), TIER * stage.view.scale().x);
    !stage.spots.iter().flatten().any(|spot| (spot.at.x - at.x).abs() < room)
}

/// Returns the position and text of each visible heading. A heading is truncated so that it does not overlap its
/// neighbors, and omitted if too little remains.
fn captions(stage: &Stage) -> impl Iterator<Item = (Point, String)> {
    let all: &[Heading] = if stage.scale < HEADINGS_FROM { &[] } else { stage.layout.headings() };
    all.iter().enumerate().filter_map(move |(place, heading)| {
        if !stage.view.only.is_empty() && heads_nobody(stage, heading) {
            return None;
        }
        let at = heading_at(stage, heading);
        let neighbours =
            [place.checked_sub(1), Some(place + 1)].into_iter().flatten().filter_map(|place| all.get(place));
        // A heading gets at least half of the distance to a neighbor, and more if the neighbor needs less.
        let room = neighbours.filter_map(|other| {
            let there = heading_at(stage, other);
            let (away, wide) = ((there.x - at.x).abs(), text_width(&other.title.to_uppercase(), HEADING));
            ((there.y - at.y).abs() < HEADING).then(|| away.max(2.0 * away - wide - HEADING) - HEADING)
        });
        let room = room.fold(f32::MAX, f32::min);
        let text = shorten(&heading.title.to_uppercase(), HEADING, room);
        // Keep the outermost headings on the canvas as long as their tiers are.
        let (half, wide) = (0.5 * text_width(&text, HEADING) + 4.0, stage.view.width);
        let x = if (0.0..=wide).contains(&at.x) && wide > 2.0 * half { at.x.max(half).min(wide - half) } else { at.x };
        (room > HEADING_LEAST).then(|| (Point::new(x, at.y), text))
    })
}

pub(super) fn headings(stage: &Stage, layer: &mut Layer) {
    for (at, text) in captions(stage) {
        layer.texts.push(Text {
            at,
            text,
            size: HEADING,
            weight: 400,
            ink: Ink::Muted,
            alpha: 255,
            anchor: Anchor::Middle,
            halo: true,
        });
    }
}

/// Returns the corners of the box around the nodes of a zone or a region.
fn patch_box(stage: &Stage, patch: &Patch) -> (Point, Point) {
    let zone = |node: &crate::model::Node| node.zone.and_then(|zone| stage.world.zones().get(zone));
    let is_inside =
        |node| zone(node).is_some_and(|zone| zone.name == patch.title || zone.region.as_ref() == Some(&patch.title));
    let members = || stage.world.nodes().filter(|(_, node)| is_inside(node));
    let places = members().filter_map(|(id, _)| stage.layout.place(id)).map(|at| stage.view.to_screen(at));
    let center = stage.view.to_screen(patch.at);
    let (low, high) = bounding_box(places).unwrap_or((center, center));
    let encloses = members().any(|(_, node)| zone(node).is_some_and(|zone| zone.name != patch.title));
    let margin = 26.0 * stage.scale + 11.0 + if encloses && !patch.inner { 14.0 } else { 0.0 };
    // Names are below their nodes.
    (low.towards(-1.0, -1.0, margin), high.towards(1.0, 1.0, margin).towards(0.0, 1.0, 12.0))
}

/// The title of a zone or a region lies on the top edge of its box.
fn title_at(stage: &Stage, patch: &Patch) -> Point {
    let (low, high) = patch_box(stage, patch);
    Point::new((low.x + high.x) * 0.5, low.y + 0.2 * HEADING)
}

/// Draws zones and regions as nested boxes.
pub(super) fn patches(stage: &Stage, layer: &mut Layer) {
    for patch in stage.layout.patches() {
        let (low, high) = patch_box(stage, patch);
        let pen = Pen::new(Ink::Line, 1.0).dash(if patch.inner { Dash::Dashed } else { Dash::Solid });
        layer.rect(low, (high.x - low.x, high.y - low.y), 12.0, Some(Ink::Area), Some(pen));
        let title = shorten(&patch.title.to_uppercase(), HEADING, (high.x - low.x).max(90.0));
        layer.texts.push(Text { size: HEADING, ..Text::label(title_at(stage, patch), title, Ink::Muted) });
    }
}

pub(super) fn names(stage: &Stage, list: &mut DisplayList, lines: &[(Point, Point)]) {
    if !stage.detailed {
        return;
    }
    // A tooltip shows whatever is truncated.
    let kept = if stage.view.tall() { SECOND_WIDTH * 0.7 } else { SECOND_WIDTH };
    let mut label_requests = Vec::new();
    let mut ids = Vec::new();
    for (id, node) in stage.world.nodes() {
        let Some(spot) = stage.spot(id) else { continue };
        if !stage.in_sight(spot.at, 30.0) {
            continue;
        }
        let (w, h) = stage.half(spot);
        let people = spot.family == Family::People && node.status == Status::Up;
        // Leave room for the indicators below the body and the arcs around it.
        let arc = stage.around(spot) + 6.5 * stage.scale;
        let hang = if people { 3.0 } else { 11.0 * stage.scale };
        let is_numbered = stage.layout.is_packed(id) && value(stage, spot, stage.badges.get(&id)).is_some();
        label_requests.push(Wish {
            at: spot.at,
            half: (arc.max(w), arc.max(h + hang)),
            text: if is_numbered { String::new() } else { node_label(stage.world, id) },
            second: if people { 0.0 } else { kept },
        });
        ids.push(id);
    }
    // An entry without text is only an obstacle for the others.
    label_requests.extend(captions(stage).map(|(at, text)| {
        let half = (text_width(&text, HEADING) * 0.5, HEADING * 0.5);
        Wish { at: Point::new(at.x, at.y - HEADING * 0.4), half, text: String::new(), second: 0.0 }
    }));
    for patch in stage.layout.patches() {
        let at = title_at(stage, patch);
        let half = (text_width(&patch.title.to_uppercase(), HEADING) * 0.5, HEADING * 0.5);
        label_requests.push(Wish {
            at: Point::new(at.x, at.y - HEADING * 0.4),
            half,
            text: String::new(),
            second: 0.0,
        });
    }
    let (middle, covered) = (stage.view.width * 0.5, stage.view.insets.top * 0.5);
    if covered > 0.0 {
        label_requests.push(Wish {
            at: Point::new(middle, covered),
            half: (middle, covered),
            text: String::new(),
            second: 0.0,
        });
    }
    let avoided = if lines.len() <= MAX_AVOIDED { lines } else { &[] };
    for placed in place(&label_requests, avoided, (stage.view.width, stage.view.height)) {
        let id = ids[placed.wish];
        let Some(node) = stage.world.node(id) else { continue };
        let up = node.status != Status::Crashed;
        let people = stage.spot(id).is_some_and(|spot| spot.family == Family::People);
        list.captions.push(Caption {
            node: id,
            at: Point::new(placed.at.x, placed.at.y + live::SECOND_BELOW),
            anchor: placed.anchor,
            width: placed.second,
            whole: *placed.text == *node.name,
        });
        list.free.place(
            &mut list.ground,
            Text {
                at: placed.at,
                text: placed.text,
                size: NAME,
                weight: 400,
                ink: if up && !people { Ink::Text } else { Ink::Muted },
                alpha: 255,
                anchor: placed.anchor,
                halo: true,
            },
        );
    }
}
