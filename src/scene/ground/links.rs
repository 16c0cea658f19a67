//! Links, with their delays and faults.

use crate::model::Family;
use crate::model::state::format_duration;
use crate::scenario::profile_between;
use crate::scene::context::Scene;
use crate::scene::output::display_list::{DisplayList, Hit, HitArea, Target};
use crate::scene::output::geometry::{Path, Point};
use crate::scene::output::layer::{Dash, Layer, Pen, Text};
use crate::scene::output::placer::TextPlacer;
use crate::scene::output::theme::ColorRole;
use crate::sim::{Dist, Link, Micros, NodeId, SortedMap};

/// Idle links fade once a node has more peers than this, or a client more links.
const MAX_CLEAR_PEERS: f32 = 6.0;
const MAX_CLEAR_CLIENT_LINKS: f32 = 3.0;
/// The strength of the idle links between the nodes of a chain, whose arrows matter more.
const CHAIN_STRENGTH: f32 = 0.25;
/// An idle link below this strength is background: it has no label, and nothing avoids it.
const FAINT_STRENGTH: f32 = 0.6;
/// The opacity of an idle link at full strength.
const FULL_ALPHA: f32 = 120.0;
/// A link with less opacity than this cannot be seen, so it is not drawn.
const MIN_ALPHA: u8 = 6;

/// Returns a link's median one-way delay, including the latency between its zones.
pub(in crate::scene) fn median_delay(link: &Link) -> Micros {
    link.zone_delay() + link.profile.delay.median()
}

/// Returns whether the delay of a link has been raised above the scenario's: it has a higher median, or a tail.
fn is_slowed(scene: &Scene, from: NodeId, link: &Link) -> bool {
    let default = || profile_between(scene.world, from, link.to);
    let delay = &link.profile.delay;
    let rank = |delay: &Dist| (delay.median(), !matches!(delay, Dist::Constant(_) | Dist::Uniform { .. }));
    scene.is_detailed && default().is_some_and(|default| rank(&default.delay) < rank(delay))
}

/// Labels links with their median delay: two slowed links per distinct delay, and of the others all or one.
pub(super) fn label_delays(
    scene: &Scene,
    placer: &mut TextPlacer,
    layer: &mut Layer,
    links: &[DrawnLink],
    label_all: bool,
) {
    const MAX_LABELS: usize = 16;
    const MAX_ALIKE_SLOWED: usize = 2;
    for link in links.iter().filter(|link| scene.is_road(link.from, link.to) && is_ejected(scene, link)) {
        placer.place_near(layer, 4.0, &Text::label(link.path.at(0.7).0, tr!("ejected"), ColorRole::Muted));
    }
    let working = links.iter().filter(|link| link.cut != [true; 2] && !link.is_faint());
    let (slowed, healthy): (Vec<_>, Vec<_>) = working.partition(|link| link.is_slowed);
    let template = |id| scene.world.node(id).map(|node| node.template);
    // The delays that have a label, by whether they are slowed and whether they are between peers.
    let mut labeled: Vec<(bool, bool, Micros)> = Vec::new();
    let mut attempts = 0;
    for link in slowed.into_iter().chain(healthy) {
        let kind = (link.is_slowed, template(link.from) == template(link.to), link.delay);
        let is_cramped = link.path.length() < 56.0 || scene.scale < 0.55;
        let alike = labeled.iter().filter(|other| **other == kind).count();
        let is_skipped = if link.is_slowed { alike >= MAX_ALIKE_SLOWED } else { is_cramped || !label_all && alike > 0 };
        if is_skipped {
            continue;
        }
        attempts += 1;
        if labeled.len() >= MAX_LABELS || attempts > 8 * MAX_LABELS {
            return;
        }
        // The distance from the link, which lets messages pass.
        let gap = if scene.is_road(link.from, link.to) { 16.0 } else { 8.0 };
        let text = format_duration(link.delay);
        let label = |t: f32| match link.is_slowed {
            true => Text { weight: 600, ..Text::label(link.path.at(t).0, tr!("slow: {text}"), ColorRole::WarnText) },
            false => Text::label(link.path.at(t).0, text.clone(), ColorRole::Muted),
        };
        // A delay is not worth hiding a link for, unless it is a fault.
        let mut place = |t: f32| match link.is_slowed {
            true => placer.place_near(layer, gap, &label(t)),
            false => placer.place_between_lines(layer, gap, &label(t)),
        };
        if [0.5, 0.35, 0.65].into_iter().any(&mut place) {
            labeled.push(kind);
        }
    }
}

/// Returns how strongly an idle link is drawn, from 0 to 1. Links fade gradually as there are more of their kind.
fn idle_strength(scene: &Scene, a: NodeId, b: NodeId, degrees: &[usize]) -> f32 {
    let Some((node, other)) = scene.world.node(a).zip(scene.world.node(b)) else { return 1.0 };
    let fade = |count: usize, max_clear: f32| {
        let ratio = (max_clear / count as f32).min(1.0);
        ratio * ratio
    };
    let degree = |id: NodeId| degrees[id.0 as usize];
    if node.template == other.template {
        let is_chained = [a, b].iter().any(|id| scene.badges.get(id).is_some_and(|badge| badge.successor.is_some()));
        let peers = (scene.world.members(node.template as usize).len() - 1).min(degree(a));
        return if is_chained { CHAIN_STRENGTH } else { fade(peers, MAX_CLEAR_PEERS) };
    }
    let is_client = |id: &NodeId| {
        scene.stack(*id).is_none() && scene.sprite(*id).is_some_and(|sprite| sprite.family == Family::People)
    };
    let fan_out = [a, b].into_iter().filter(is_client).map(degree).max().filter(|_| !scene.world.has_calls());
    fan_out.map_or(1.0, |count| fade(count, MAX_CLEAR_CLIENT_LINKS))
}

pub(super) fn is_ejected(scene: &Scene, link: &DrawnLink) -> bool {
    let ejects = |caller, callee| scene.badges.get(caller).is_some_and(|badge| badge.ejected.contains(callee));
    ejects(&link.from, &link.to) || ejects(&link.to, &link.from)
}

/// Returns the number of shapes to which each node has links, by node ID.
fn degrees(scene: &Scene) -> Vec<usize> {
    let mut degrees = vec![0; scene.sprites.len()];
    let is_shape = |id: NodeId| scene.layout.anchor(id) == id && scene.sprite(id).is_some();
    for (id, node) in scene.world.nodes() {
        degrees[id.0 as usize] = node.links.iter().filter(|link| is_shape(link.to)).count();
    }
    degrees
}

/// Returns whether a link loses, duplicates or reorders messages.
pub(super) fn is_unreliable(link: &Link) -> bool {
    link.profile.loss > 0.0 || link.profile.duplicate > 0.0 || link.profile.reorder > 0.0
}

/// A line on the canvas: both directions of a link, or of all the links between a stack and another shape.
pub(in crate::scene) struct DrawnLink {
    /// The ends of the link that a click on the line hits.
    pub from: NodeId,
    pub to: NodeId,
    pub path: Path,
    /// Whether no message can pass, forward and in reverse.
    pub cut: [bool; 2],
    /// Whether any messages are held, forward and in reverse.
    held: [bool; 2],
    is_unreliable: bool,
    is_slowed: bool,
    /// The median delay, of the slowest slowed direction if there is one.
    delay: Micros,
    /// See [`idle_strength`].
    strength: f32,
}

impl DrawnLink {
    /// Returns `None` if the ends have no distinct positions.
    fn new(scene: &Scene, from: NodeId, link: &Link, reverse: Option<&Link>, degrees: &[usize]) -> Option<DrawnLink> {
        let directions = [(from, link)].into_iter().chain(reverse.map(|reverse| (link.to, reverse)));
        let slowed = directions.filter(|(from, link)| is_slowed(scene, *from, link));
        let slowed_delay = slowed.map(|(_, link)| median_delay(link)).max();
        Some(DrawnLink {
            from,
            to: link.to,
            path: scene.path(from, link.to)?,
            cut: [link.cut, reverse.map_or(link.cut, |reverse| reverse.cut)],
            held: [link.held, reverse.is_some_and(|reverse| reverse.held)],
            is_unreliable: is_unreliable(link) || reverse.is_some_and(is_unreliable),
            is_slowed: slowed_delay.is_some(),
            delay: slowed_delay.unwrap_or_else(|| median_delay(link)),
            strength: idle_strength(scene, from, link.to, degrees),
        })
    }

    /// Returns whether this is one of many healthy links that recede into the background.
    pub fn is_faint(&self) -> bool {
        self.strength < FAINT_STRENGTH && !self.is_slowed && self.cut == [false; 2]
    }

    fn reverse(&mut self) {
        std::mem::swap(&mut self.from, &mut self.to);
        std::mem::swap(&mut self.path.from, &mut self.path.to);
        self.cut.reverse();
        self.held.reverse();
    }

    /// Adds a parallel link. The line is cut only if all of its links are, and has the delay of the slowest.
    fn merge(&mut self, other: &DrawnLink) {
        // The tooltip of a line that is up must not describe a cut link.
        if self.cut == [true; 2] {
            self.from = other.from;
            self.to = other.to;
        }
        self.cut = [0, 1].map(|direction| self.cut[direction] && other.cut[direction]);
        self.held = [0, 1].map(|direction| self.held[direction] || other.held[direction]);
        self.is_unreliable |= other.is_unreliable;
        (self.is_slowed, self.delay) = (self.is_slowed, self.delay).max((other.is_slowed, other.delay));
    }
}

/// Returns one line for each pair of linked shapes.
pub(super) fn collect_links(scene: &Scene) -> Vec<DrawnLink> {
    let mut lines: Vec<DrawnLink> = Vec::new();
    let degrees = degrees(scene);
    let mut merged: SortedMap<(NodeId, NodeId), usize> = SortedMap::new();
    for (id, node) in scene.world.nodes().filter(|(id, _)| scene.sprite(*id).is_some()) {
        for link in node.links.iter().filter(|link| scene.sprite(link.to).is_some()) {
            let reverse = scene.world.node(link.to).and_then(|other| other.link(id));
            let (a, b) = (scene.layout.anchor(id), scene.layout.anchor(link.to));
            if a == b || link.to < id && reverse.is_some() {
                continue;
            }
            let Some(mut line) = DrawnLink::new(scene, id, link, reverse, &degrees) else { continue };
            if scene.stack(a).is_some() || scene.stack(b).is_some() {
                if a > b {
                    line.reverse();
                }
                let index = *merged.or_insert_with((a.min(b), a.max(b)), || lines.len());
                if let Some(first) = lines.get_mut(index) {
                    first.merge(&line);
                    continue;
                }
            }
            lines.push(line);
        }
    }
    lines
}

pub(super) fn draw_link(scene: &Scene, list: &mut DisplayList, link: &DrawnLink, link_alpha: u8) {
    let DrawnLink { from, path, .. } = *link;
    let (w, h) = (scene.view.width, scene.view.height);
    let is_offscreen = |coordinate: fn(&Point) -> f32, limit: f32| {
        let ends = [coordinate(&path.from), coordinate(&path.control), coordinate(&path.to)];
        ends.iter().all(|end| *end < 0.0) || ends.iter().all(|end| *end > limit)
    };
    if is_offscreen(|point| point.x, w) || is_offscreen(|point| point.y, h) {
        return;
    }
    let is_control =
        [from, link.to].into_iter().any(|end| scene.sprite(end).is_some_and(|sprite| sprite.family == Family::Control));
    let dash = match (is_control, link.is_unreliable) {
        (_, true) => Dash::Dashed,
        (true, false) => Dash::Dotted,
        (false, false) => Dash::Solid,
    };
    // With thousands of links, thin and pale lines keep the overall structure visible.
    let width = if scene.is_detailed { 1.25 } else { 0.75 };
    let idle = Pen::new(ColorRole::Line, width).dash(dash).alpha(link_alpha);
    let broken = Pen::new(ColorRole::Warn, width).dash(Dash::Dotted);
    let (layer, labels) = (&mut list.ground, &list.labels);
    let is_cut = link.cut == [true; 2];
    if link.cut != [false; 2] {
        list.cut_links.insert(scene.line_key(from, link.to), is_cut);
    }
    let faded = ((FULL_ALPHA * link.strength) as u8).min(link_alpha);
    if is_cut && list.boundary.iter().any(|(from, to)| path.crossings(*from, *to).next().is_some()) {
        // The boundary shows where it is cut.
        layer.path_behind(&path, broken.alpha(faded.max(FULL_ALPHA as u8 / 2)), labels);
    } else if link.cut != [false; 2] {
        let gap = (9.0 / path.length().max(1.0)).min(0.3);
        // If one direction still works, the line keeps its normal style.
        let pen = if is_cut { broken } else { idle };
        layer.path_behind(&path.split(0.5 - gap).0, pen, labels);
        layer.path_behind(&path.split(0.5 + gap).1, pen, labels);
        draw_cut_bar(layer, &path, link.cut[0], link.cut[1], scene.scale);
    } else if link.is_slowed {
        layer.path_behind(&path, Pen::new(ColorRole::Warn, 3.0).dash(dash).alpha(200), labels);
    } else if faded >= MIN_ALPHA && (link.is_unreliable || !scene.is_road(from, link.to)) {
        layer.path_behind(&path, idle.alpha(faded), labels);
    }
    // A gate in front of the receiver shows that messages are held.
    if link.held[0] {
        draw_hold_gate(layer, &path, scene.scale);
    }
    if link.held[1] {
        draw_hold_gate(layer, &Path { from: path.to, to: path.from, ..path }, scene.scale);
    }
    let (a, b) = (from.min(link.to), from.max(link.to));
    list.hits.push(Hit {
        target: Target::Link(a, b),
        area: HitArea::Path { from: path.from, via: path.control, to: path.to },
    });
}

impl DisplayList {
    /// Highlights the line between two nodes. A cut one gets a pale band, through which it still looks cut.
    pub(in crate::scene) fn highlight_link(&mut self, scene: &Scene, a: NodeId, b: NodeId, pen: Pen) {
        let Some(path) = scene.path(a, b) else { return };
        let Some(&is_cut) = self.cut_links.get(&scene.line_key(a, b)) else {
            return self.live.path_behind(&path, pen, &self.labels);
        };
        self.live.path_behind(&path, Pen { width: pen.width + 6.0, ..pen }.alpha(40), &self.labels);
        if is_cut {
            self.live.path_behind(&path, Pen::new(ColorRole::Warn, 2.5).dash(Dash::Dotted), &self.labels);
        }
    }
}

/// Draws a bar across the middle of a cut link. For a one-way cut, it covers only that direction's right-hand side.
fn draw_cut_bar(layer: &mut Layer, path: &Path, forward_cut: bool, reverse_cut: bool, scale: f32) {
    let (at, dx, dy) = path.at(0.5);
    let half = 8.0 * scale.max(0.4);
    let right = if forward_cut { half } else { 1.5 };
    let left = if reverse_cut { half } else { 1.5 };
    layer.line(at.offset(-dy, dx, right), at.offset(dy, -dx, left), Pen::new(ColorRole::Warn, 2.5));
}

fn draw_hold_gate(layer: &mut Layer, path: &Path, scale: f32) {
    let t = 1.0 - (16.0 * scale / path.length().max(1.0)).min(0.4);
    let (at, dx, dy) = path.at(t);
    for step in [0.0, 3.5] {
        let at = at.offset(dx, dy, step);
        layer.line(at.offset(-dy, dx, 8.0 * scale), at.offset(-dy, dx, 1.0), Pen::new(ColorRole::Focus, 1.5));
    }
}

/// Draws an arrow from each node of a chain to its successor.
pub(super) fn draw_successor_arrows(scene: &Scene, layer: &mut Layer) {
    for path in scene.badges.iter().filter_map(|(id, badge)| scene.path(*id, badge.successor?)) {
        layer.path(&path, Pen::new(ColorRole::Text, 2.0).alpha(170));
        let (tip, dx, dy) = path.at(1.0);
        let base = tip.offset(dx, dy, -10.0);
        layer.polygon([tip, base.offset(-dy, dx, 5.0), base.offset(dy, -dx, 5.0)], Some(ColorRole::Text), None);
    }
}
