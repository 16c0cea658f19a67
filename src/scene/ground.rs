//! What changes seldom: captions of tiers, links, bodies, names; and where all of these can be pointed at.

use std::hash::Hash;

use crate::model::state::{Badge, Partition, duration};
use crate::model::{Family, Node};
use crate::scenario::profile_between;
use crate::sim::{Link, Micros, NodeId, Status};

use super::icons::Icon;
use super::labels::{NAME, Wish, place, shorten, text_width};
use super::layout::Patch;
use super::list::{Anchor, Area, Caption, Dash, DisplayList, Hit, Item, Key, Layer, Pen, Point, Target, Text};
use super::path::{Path, Spot, Stage};
use super::placer::Placer;
use super::theme::Ink;
use super::{boundary, glyph, live};

/// Names avoid lines while there are up to this many.
const MAX_AVOIDED: usize = 160;
/// The width kept for a second line.
const SECOND_WIDTH: f32 = 88.0;
/// With more links than this, each delay is shown once.
const MAX_TIMED_LINKS: usize = 8;
/// Idle links are hidden in a mesh of this many peers, and at a client that has this many.
const MESH_SIZE: usize = 8;
const CLIENT_DEGREE: usize = 4;
/// From this scale on, a node has room for its badge's value.
const VALUES_FROM: f32 = 0.62;
/// A node this much slower than usual is drawn as slow.
pub(super) const SLOW: u32 = 1001;

/// Draws the ground, unless it is what it was.
pub(super) fn build(stage: &Stage, list: &mut DisplayList) {
    let key = key(stage);
    if key == list.ground_key {
        return;
    }
    list.ground_key = key;
    list.ground.clear();
    list.hits.clear();
    list.captions.clear();
    list.boundary.clear();
    list.free = Placer::new(Point::default(), Point::new(stage.view.width, stage.view.height));
    if let Some(crowds) = &stage.crowds {
        super::crowds::bodies(stage, crowds, &mut list.ground);
        return;
    }
    if !stage.layout.patches().is_empty() {
        patches(stage, &mut list.ground);
    }
    headings(stage, &mut list.ground);
    let links: usize = stage.world.nodes().map(|(_, node)| node.links.len()).sum();
    // The more there are, the paler each, so that together they are no brighter than a few.
    let pale =
        if stage.detailed { (6_000 / links.max(1)).clamp(36, 120) } else { (60_000 / links.max(1)).clamp(12, 110) }
            as u8;
    let partition = Partition::of(stage.world);
    let mut lines = Vec::new();
    for (id, node) in stage.world.nodes() {
        for link in &node.links {
            let back = stage.world.node(link.to).and_then(|other| other.link(id));
            if link.to > id || back.is_none() {
                let split = partition.as_ref().is_some_and(|partition| partition.separates(id, link.to));
                draw_link(stage, list, id, (link, back), split, &mut lines, pale);
            }
        }
    }
    if let Some(partition) = &partition {
        list.boundary = boundary::segments(stage, partition);
        for (from, to) in &list.boundary {
            list.ground.line(*from, *to, Pen::new(Ink::WarnFill, 9.0));
        }
        for (from, to) in &list.boundary {
            list.ground.line(*from, *to, Pen::new(Ink::Warn, 2.5).dash(Dash::Dashed));
        }
    }
    for (id, node) in stage.world.nodes() {
        let Some(spot) = stage.spot(id) else { continue };
        let radius = stage.around(spot);
        if !stage.in_sight(spot.at, radius + 8.0) {
            continue;
        }
        body(stage, &mut list.ground, spot, node, stage.badges.get(&id));
        if stage.detailed {
            list.free.reserve(spot.at.towards(-0.9, -0.9, radius), spot.at.towards(0.9, 0.9, radius));
        }
        if node.links.is_empty() && stage.detailed {
            let pen = Pen::new(Ink::Muted, 1.25).dash(Dash::Dashed);
            list.ground.circle(spot.at, radius + 9.0 * stage.scale, None, Some(pen));
        }
        list.hits.push(Hit { target: Target::Node(id), area: Area::Disc { at: spot.at, radius } });
    }
    // Where headings collide, the first one stays.
    for heading in std::mem::take(&mut list.ground.texts) {
        list.free.place(&mut list.ground, heading);
    }
    names(stage, list, &lines);
    if stage.detailed {
        // The second lines of names come first, but they are drawn later.
        let mut free = list.free.clone();
        for caption in list.captions.iter().filter(|caption| caption.width > 0.0) {
            let line = Text { anchor: caption.anchor, ..Text::label(caption.at, "", Ink::Muted) };
            let (low, high) = line.extent();
            let left = [(Anchor::Middle, 0.5), (Anchor::End, 1.0)].iter().find(|(anchor, _)| *anchor == caption.anchor);
            let left = low.x - left.map_or(0.0, |(_, share)| share * caption.width);
            free.reserve(Point::new(left, low.y), Point::new(left + caption.width, high.y));
        }
        let first = list.ground.texts.len();
        let ends = list.boundary.iter().flat_map(|(from, to)| [0.04, 0.96, 0.5].map(|t| from.mix(*to, t)));
        let _ = ends
            .map(|at| Text { weight: 600, ..Text::label(at, "partition", Ink::WarnText) })
            .any(|label| free.place_near(&mut list.ground, 8.0, &label));
        delays(stage, &mut free, &mut list.ground, links / 2 <= MAX_TIMED_LINKS);
        for (low, high) in list.ground.texts[first..].iter().map(Text::extent) {
            list.free.reserve(low, high);
        }
    }
}

/// Returns whether the delay of a link has been raised above the scenario's.
fn is_slowed(stage: &Stage, from: NodeId, link: &Link) -> bool {
    let usual = || profile_between(stage.world, from, link.to);
    stage.detailed
        && usual().is_some_and(|usual| {
            usual.delay != link.profile.delay && usual.delay.median() <= link.profile.delay.median()
        })
}

/// Labels links with their median delay: every slowed link, and `all` others or one for each delay.
fn delays(stage: &Stage, free: &mut Placer, layer: &mut Layer, all: bool) {
    const MAX_LABELS: usize = 16;
    let links = stage.world.nodes().flat_map(|(id, node)| node.links.iter().map(move |link| (id, node, link)));
    let (faulty, healthy): (Vec<_>, Vec<_>) =
        links.filter(|(.., link)| !link.cut).partition(|(id, _, link)| is_slowed(stage, *id, link));
    let (mut labeled, mut attempts) = (Vec::new(), 0);
    for (index, (id, node, link)) in faulty.iter().chain(&healthy).enumerate() {
        let (slowed, delay) = (index < faulty.len(), link.profile.delay.median());
        let Some((other, path)) = stage.world.node(link.to).zip(stage.path(*id, link.to)) else { continue };
        let pair = (0, id.0.min(link.to.0), id.0.max(link.to.0), Micros::ZERO);
        let groups = (1, u32::from(node.template == other.template), 0, delay);
        let is_known =
            labeled.contains(&pair) || !slowed && (!all && labeled.contains(&groups) || in_mesh(stage, *id, link.to));
        if is_known || (path.long() < 56.0 || stage.scale < 0.55) && !slowed {
            continue;
        }
        attempts += 1;
        if labeled.len() >= 2 * MAX_LABELS || attempts > 8 * MAX_LABELS {
            return;
        }
        let text = duration(delay);
        let label = |t: f32| match slowed {
            true => Text { weight: 600, ..Text::label(path.at(t).0, format!("slow: {text}"), Ink::WarnText) },
            false => Text::label(path.at(t).0, text.clone(), Ink::Muted),
        };
        if [0.5, 0.35, 0.65].into_iter().any(|t| free.place_near(layer, 3.0, &label(t))) {
            labeled.extend([pair, groups]);
        }
    }
}

/// Returns whether a link is one of so many alike that it is drawn only while it carries a message.
fn in_mesh(stage: &Stage, a: NodeId, b: NodeId) -> bool {
    let Some((node, other)) = stage.world.node(a).zip(stage.world.node(b)) else { return false };
    let fans_out = |id, node: &Node| {
        node.links.len() >= CLIENT_DEGREE && stage.spot(id).is_some_and(|spot| spot.family == Family::People)
    };
    let peers = stage.world.members(node.template as usize).len().min(node.links.len() + 1);
    if node.template == other.template { peers >= MESH_SIZE } else { fans_out(a, node) || fans_out(b, other) }
}

/// Returns the value that is written inside a node, if there is one and room for it.
pub(super) fn value<'a>(stage: &Stage, spot: &Spot, badge: Option<&'a Badge>) -> Option<&'a Badge> {
    badge.filter(|badge| !badge.value.is_empty() && stage.half(spot).0 >= 26.0 * VALUES_FROM)
}

/// Whether a node does less than it seems to: it is slow, or it lies.
fn ails(node: &Node) -> bool {
    node.slow >= SLOW || node.lies.is_some()
}

/// Whether a link loses, doubles or reorders messages.
fn bad(link: &Link) -> bool {
    link.profile.loss > 0.0 || link.profile.duplicate > 0.0 || link.profile.reorder > 0.0
}

fn key(stage: &Stage) -> u64 {
    let mut digest = Key::default();
    let view = stage.view;
    digest.word(stage.layout.key());
    for number in
        [view.width, view.height, view.camera.x, view.camera.y, view.scale().x, view.scale().y, view.insets.top]
    {
        digest.word(u64::from(number.to_bits()));
    }
    for (id, node) in stage.world.nodes() {
        digest.word(u64::from(id.0) << 8 | (node.status as u64) << 1 | u64::from(ails(node)));
        digest.text(&node.name);
        if let Some(badge) = stage.badges.get(&id) {
            (badge.hue, badge.solid, badge.value.is_empty()).hash(&mut digest);
        }
        for link in &node.links {
            let flags = u64::from(link.cut) << 2 | u64::from(link.held) << 1 | u64::from(bad(link));
            digest.word(u64::from(link.to.0) << 3 | flags);
            if stage.detailed {
                link.profile.delay.hash(&mut digest);
            }
        }
    }
    view.only.iter().for_each(|template| digest.word(u64::from(*template) | 1 << 32));
    digest.word(u64::from(stage.crowds.is_some()));
    // Zero stands for a list that was never built.
    digest.finish() | 1
}

/// The size of columns' captions.
const HEADING: f32 = 11.0;
/// Below this scale there is no room for captions.
const HEADINGS_FROM: f32 = 0.5;
/// A caption with less room says nothing.
const HEADING_LEAST: f32 = 40.0;

/// Where a caption stands; it stays in sight while one scrolls down.
fn heading_at(stage: &Stage, heading: &super::Heading) -> Point {
    let at = stage.view.to_screen(heading.at);
    Point::new(at.x, at.y.max(20.0))
}

/// How far from a caption's middle the nearest of its tier stands at most, in world units: half of what parts two tiers.
const TIER: f32 = 95.0;

/// Whether anyone is drawn under a caption.
fn heads_nobody(stage: &Stage, heading: &super::Heading) -> bool {
    let (at, room) = (stage.view.to_screen(heading.at), TIER * stage.view.scale().x);
    !stage.spots.iter().flatten().any(|spot| (spot.at.x - at.x).abs() < room)
}

/// The captions that are seen, and where. One ends before its neighbours' begin, and is left out where that leaves nothing
/// to read.
fn captions(stage: &Stage) -> impl Iterator<Item = (Point, String)> {
    let all: &[super::Heading] = if stage.scale < HEADINGS_FROM { &[] } else { stage.layout.headings() };
    all.iter().enumerate().filter_map(move |(place, heading)| {
        if !stage.view.only.is_empty() && heads_nobody(stage, heading) {
            return None;
        }
        let at = heading_at(stage, heading);
        let neighbours =
            [place.checked_sub(1), Some(place + 1)].into_iter().flatten().filter_map(|place| all.get(place));
        // Half of the way is its own in any case, and more where a neighbour needs less.
        let room = neighbours.filter_map(|other| {
            let there = heading_at(stage, other);
            let (away, wide) = ((there.x - at.x).abs(), text_width(&other.title.to_uppercase(), HEADING));
            ((there.y - at.y).abs() < HEADING).then(|| away.max(2.0 * away - wide - HEADING) - HEADING)
        });
        let room = room.fold(f32::MAX, f32::min);
        let text = shorten(&heading.title.to_uppercase(), HEADING, room);
        // The outermost stay in sight as long as their tiers do.
        let (half, wide) = (0.5 * text_width(&text, HEADING) + 4.0, stage.view.width);
        let x = if (0.0..=wide).contains(&at.x) && wide > 2.0 * half { at.x.max(half).min(wide - half) } else { at.x };
        (room > HEADING_LEAST).then(|| (Point::new(x, at.y), text))
    })
}

fn headings(stage: &Stage, layer: &mut Layer) {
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
    let inside = |at: &Point| at.distance(patch.at) <= patch.radius;
    let places = stage.world.nodes().filter_map(|(id, _)| stage.layout.place(id)).filter(inside);
    let mut places = places.map(|at| stage.view.to_screen(at));
    let first = places.next().unwrap_or(stage.view.to_screen(patch.at));
    let (low, high) = places.fold((first, first), |(low, high), at| {
        (Point::new(low.x.min(at.x), low.y.min(at.y)), Point::new(high.x.max(at.x), high.y.max(at.y)))
    });
    let encloses = stage.layout.patches().iter().any(|other| other.inner && other != patch && inside(&other.at));
    let margin = 26.0 * stage.scale + 11.0 + if encloses && !patch.inner { 14.0 } else { 0.0 };
    (low.towards(-1.0, -1.0, margin), high.towards(1.0, 1.0, margin))
}

/// The title of a zone or a region lies on the top edge of its box.
fn title_at(stage: &Stage, patch: &Patch) -> Point {
    let (low, high) = patch_box(stage, patch);
    Point::new((low.x + high.x) * 0.5, low.y + 0.2 * HEADING)
}

/// Draws zones and regions as nested boxes.
fn patches(stage: &Stage, layer: &mut Layer) {
    for patch in stage.layout.patches() {
        let (low, high) = patch_box(stage, patch);
        let pen = Pen::new(Ink::Line, 1.0).dash(if patch.inner { Dash::Dashed } else { Dash::Solid });
        layer.rect(low, (high.x - low.x, high.y - low.y), 12.0, Some(Ink::Area), Some(pen));
        let title = shorten(&patch.title.to_uppercase(), HEADING, (high.x - low.x).max(90.0));
        layer.texts.push(Text { size: HEADING, ..Text::label(title_at(stage, patch), title, Ink::Muted) });
    }
}

pub(super) fn stroke(layer: &mut Layer, path: &Path, pen: Pen) {
    let Path { from, via, to, straight } = *path;
    layer.items.push(if straight { Item::Line { from, to, pen } } else { Item::Curve { from, via, to, pen } });
}

fn draw_link(
    stage: &Stage,
    list: &mut DisplayList,
    from: NodeId,
    (link, back): (&Link, Option<&Link>),
    across_partition: bool,
    lines: &mut Vec<(Point, Point)>,
    pale: u8,
) {
    let Some(path) = stage.path(from, link.to) else { return };
    let (w, h) = (stage.view.width, stage.view.height);
    let beside = |pick: fn(&Point) -> f32, high: f32| {
        let ends = [pick(&path.from), pick(&path.via), pick(&path.to)];
        ends.iter().all(|end| *end < 0.0) || ends.iter().all(|end| *end > high)
    };
    if beside(|point| point.x, w) || beside(|point| point.y, h) {
        return;
    }
    let control =
        [from, link.to].into_iter().any(|end| stage.spot(end).is_some_and(|spot| spot.family == Family::Control));
    let lossy = bad(link) || back.is_some_and(bad);
    let dash = match (control, lossy) {
        (_, true) => Dash::Dashed,
        (true, false) => Dash::Dotted,
        (false, false) => Dash::Solid,
    };
    // Where there are thousands, thin and pale lines leave the shape of the whole to be seen.
    let (width, alpha) = (if stage.detailed { 1.25 } else { 0.75 }, pale);
    let hidden = in_mesh(stage, from, link.to);
    let layer = &mut list.ground;
    let (there, here) = (link.cut, back.is_some_and(|back| back.cut));
    if across_partition {
        // The boundary shows that it is cut.
        if !hidden {
            stroke(layer, &path, Pen::new(Ink::Warn, width).dash(Dash::Dotted).alpha(alpha));
        }
    } else if there || here {
        let gap = (9.0 / path.long().max(1.0)).min(0.3);
        // One direction still carries: the line stays what it was.
        let pen = if there && (here || back.is_none()) {
            Pen::new(Ink::Warn, width).dash(Dash::Dotted)
        } else {
            Pen::new(Ink::Line, width).dash(dash).alpha(alpha)
        };
        stroke(layer, &path.split(0.5 - gap).0, pen);
        stroke(layer, &path.split(0.5 + gap).1, pen);
        wall(layer, &path, there, here || back.is_none(), stage.scale);
    } else if is_slowed(stage, from, link) || back.is_some_and(|back| is_slowed(stage, link.to, back)) {
        stroke(layer, &path, Pen::new(Ink::Warn, 3.0).dash(dash).alpha(200));
    } else if !hidden {
        stroke(layer, &path, Pen::new(Ink::Line, width).dash(dash).alpha(alpha));
    }
    // A gate before the receiver: what comes waits there.
    if link.held {
        gate(layer, &path, stage.scale);
    }
    if back.is_some_and(|back| back.held) {
        gate(layer, &Path { from: path.to, to: path.from, ..path }, stage.scale);
    }
    let (a, b) = (from.min(link.to), from.max(link.to));
    list.hits
        .push(Hit { target: Target::Link(a, b), area: Area::Path { from: path.from, via: path.via, to: path.to } });
    if hidden {
        return;
    }
    if path.straight {
        lines.push((path.from, path.to));
    } else {
        let top = path.at(0.5).0;
        lines.extend([(path.from, top), (top, path.to)]);
    }
}

/// A wall across the middle; only on the right of the way that is cut, if the other is not.
fn wall(layer: &mut Layer, path: &Path, there: bool, here: bool, scale: f32) {
    let (at, dx, dy) = path.at(0.5);
    let half = 8.0 * scale.max(0.4);
    let right = if there { half } else { 1.5 };
    let left = if here { half } else { 1.5 };
    layer.line(at.towards(-dy, dx, right), at.towards(dy, -dx, left), Pen::new(Ink::Warn, 2.5));
}

fn gate(layer: &mut Layer, path: &Path, scale: f32) {
    let t = 1.0 - (16.0 * scale / path.long().max(1.0)).min(0.4);
    let (at, dx, dy) = path.at(t);
    for step in [0.0, 3.5] {
        let at = at.towards(dx, dy, step);
        layer.line(at.towards(-dy, dx, 8.0 * scale), at.towards(-dy, dx, 1.0), Pen::new(Ink::Focus, 1.5));
    }
}

/// A node's body. Its pattern says how it is; colour alone never does.
fn body(stage: &Stage, layer: &mut Layer, spot: &Spot, node: &Node, badge: Option<&Badge>) {
    let (status, solid) = (node.status, badge.is_some_and(|badge| badge.solid));
    let (tint, ink) = match badge.and_then(|badge| badge.hue) {
        Some(hue) => (Ink::tint(hue), Ink::of(hue)),
        None => (Ink::FamilyFill(spot.family), Ink::Family(spot.family)),
    };
    let (fill, on_fill) = if solid { (ink, Ink::Paper) } else { (tint, ink) };
    let scale = stage.scale;
    if scale < 0.28 {
        // Too small for a shape.
        let (fill, pen) = match status {
            Status::Crashed => (None, Some(Pen::new(Ink::Warn, 1.0))),
            _ => (Some(ink), None),
        };
        layer.circle(spot.at, (stage.around(spot) * 0.8).max(1.5), fill, pen);
        return;
    }
    let width = if scale < 0.6 { 1.25 } else { 2.0 };
    let mut shape = |grow: f32, fill: Option<Ink>, pen: Pen| {
        glyph::draw(layer, spot.glyph, spot.at, scale, grow, fill, Some(pen));
    };
    match status {
        Status::Up => {
            shape(0.0, Some(fill), Pen::new(ink, width));
            if ails(node) {
                shape(0.0, None, Pen::new(Ink::Warn, width * 2.0));
            }
        }
        Status::Starting => shape(0.0, Some(Ink::Paper), Pen::new(ink, width).dash(Dash::Dotted)),
        Status::Paused => {
            shape(0.0, Some(fill), Pen::new(ink, width));
            hatch(stage, layer, spot);
        }
        Status::Crashed => {
            shape(0.0, Some(Ink::DownFill), Pen::new(Ink::Line, width * 0.85).dash(Dash::Dashed));
            let (w, h) = stage.half(spot);
            layer.cross(spot.at, w.min(h) * 0.42, Pen::new(Ink::Warn, width * 1.15));
            return;
        }
    }
    let half = stage.half(spot).0;
    let (at, side) = match value(stage, spot, badge) {
        Some(_) => (spot.at.towards(0.0, -0.36, half), half * 0.68),
        None => (spot.at, half * 1.1),
    };
    if stage.detailed || stage.spots.len() <= super::path::MAX_DETAILED {
        Icon::of(node.kind, spot.glyph).draw(layer, at, side, Pen::new(on_fill, (side / 14.0).clamp(1.0, 1.8)));
    }
}

/// Slanting lines over a body that stands still.
fn hatch(stage: &Stage, layer: &mut Layer, spot: &Spot) {
    let (w, h) = stage.half(spot);
    let radius = w.min(h) * 0.84;
    let pen = Pen::new(Ink::Family(spot.family), 1.25).alpha(190);
    // Chords of the inner circle, 45 degrees, evenly apart.
    const SLANT: f32 = std::f32::consts::FRAC_1_SQRT_2;
    for step in [-0.8f32, -0.4, 0.0, 0.4, 0.8] {
        let half = (1.0 - step * step).max(0.0).sqrt() * radius;
        let middle = spot.at.towards(SLANT, SLANT, step * radius);
        layer.line(middle.towards(SLANT, -SLANT, half), middle.towards(SLANT, -SLANT, -half), pen);
    }
}

fn names(stage: &Stage, list: &mut DisplayList, lines: &[(Point, Point)]) {
    if !stage.detailed {
        return;
    }
    // What a name leaves out, a tooltip tells.
    let kept = if stage.view.tall() { SECOND_WIDTH * 0.7 } else { SECOND_WIDTH };
    let mut wishes = Vec::new();
    let mut ids = Vec::new();
    for (id, node) in stage.world.nodes() {
        let Some(spot) = stage.spot(id) else { continue };
        if !stage.in_sight(spot.at, 30.0) {
            continue;
        }
        let (w, h) = stage.half(spot);
        let people = spot.family == Family::People && node.status == Status::Up;
        // Pips and bars hang under the body, arcs run around it.
        let arc = stage.around(spot) + 6.5 * stage.scale;
        let hang = if people { 3.0 } else { 11.0 * stage.scale };
        wishes.push(Wish {
            at: spot.at,
            half: (arc.max(w), arc.max(h + hang)),
            text: super::node_label(stage.world, id),
            second: if people { 0.0 } else { kept },
        });
        ids.push(id);
    }
    // A wish without a name is in the way of the others.
    wishes.extend(captions(stage).map(|(at, text)| {
        let half = (text_width(&text, HEADING) * 0.5, HEADING * 0.5);
        Wish { at: Point::new(at.x, at.y - HEADING * 0.4), half, text: String::new(), second: 0.0 }
    }));
    for patch in stage.layout.patches() {
        let at = title_at(stage, patch);
        let half = (text_width(&patch.title.to_uppercase(), HEADING) * 0.5, HEADING * 0.5);
        wishes.push(Wish { at: Point::new(at.x, at.y - HEADING * 0.4), half, text: String::new(), second: 0.0 });
    }
    let (middle, covered) = (stage.view.width * 0.5, stage.view.insets.top * 0.5);
    if covered > 0.0 {
        wishes.push(Wish {
            at: Point::new(middle, covered),
            half: (middle, covered),
            text: String::new(),
            second: 0.0,
        });
    }
    let avoided = if lines.len() <= MAX_AVOIDED { lines } else { &[] };
    for placed in place(&wishes, avoided, (stage.view.width, stage.view.height)) {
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
