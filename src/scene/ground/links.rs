//! Links, with their delays and faults.

use crate::model::state::format_duration;
use crate::model::{Family, Node};
use crate::scenario::profile_between;
use crate::scene::context::Scene;
use crate::scene::display_list::{DisplayList, Hit, HitArea, Target};
use crate::scene::geometry::{Path, Point};
use crate::scene::layer::{Dash, Layer, Pen, Text};
use crate::scene::placer::TextPlacer;
use crate::scene::theme::ColorRole;
use crate::sim::{Link, Micros, NodeId};

/// Idle links are hidden in a mesh of this many peers, and at a client that has this many.
const MESH_SIZE: usize = 8;
const CLIENT_DEGREE: usize = 4;

/// Returns whether the delay of a link has been raised above the scenario's.
fn is_slowed(scene: &Scene, from: NodeId, link: &Link) -> bool {
    let default = || profile_between(scene.world, from, link.to);
    scene.is_detailed
        && default().is_some_and(|default| {
            default.delay != link.profile.delay && default.delay.median() <= link.profile.delay.median()
        })
}

/// Labels links with their median delay: every slowed link, and either all others or one per distinct delay.
pub(super) fn label_delays(scene: &Scene, placer: &mut TextPlacer, layer: &mut Layer, label_all: bool) {
    const MAX_LABELS: usize = 16;
    let links = scene.world.nodes().flat_map(|(id, node)| node.links.iter().map(move |link| (id, node, link)));
    let (faulty, healthy): (Vec<_>, Vec<_>) =
        links.filter(|(.., link)| !link.cut).partition(|(id, _, link)| is_slowed(scene, *id, link));
    // The links that have a label, and their delays by whether they are between peers.
    let (mut labeled_links, mut labeled_delays, mut attempts) = (Vec::new(), Vec::<(bool, Micros)>::new(), 0);
    for (index, (id, node, link)) in faulty.iter().chain(&healthy).enumerate() {
        let (slowed, delay) = (index < faulty.len(), link.profile.delay.median());
        let Some((other, path)) = scene.world.node(link.to).zip(scene.path(*id, link.to)) else { continue };
        let (pair, kind) = ((link.to.min(*id), link.to.max(*id)), (node.template == other.template, delay));
        let is_known = labeled_links.contains(&pair)
            || !slowed && (!label_all && labeled_delays.contains(&kind) || is_in_mesh(scene, *id, link.to));
        if is_known || (path.length() < 56.0 || scene.scale < 0.55) && !slowed {
            continue;
        }
        attempts += 1;
        if labeled_links.len() >= MAX_LABELS || attempts > 8 * MAX_LABELS {
            return;
        }
        let text = format_duration(delay);
        let label = |t: f32| match slowed {
            true => Text { weight: 600, ..Text::label(path.at(t).0, tr!("slow: {text}"), ColorRole::WarnText) },
            false => Text::label(path.at(t).0, text.clone(), ColorRole::Muted),
        };
        if [0.5, 0.35, 0.65].into_iter().any(|t| placer.place_near(layer, 3.0, &label(t))) {
            labeled_links.push(pair);
            labeled_delays.push(kind);
        }
    }
}

/// Returns whether a link is one of so many alike that it is drawn only while it carries a message.
fn is_in_mesh(scene: &Scene, a: NodeId, b: NodeId) -> bool {
    let Some((node, other)) = scene.world.node(a).zip(scene.world.node(b)) else { return false };
    let fans_out = |id, node: &Node| {
        node.links.len() >= CLIENT_DEGREE && scene.sprite(id).is_some_and(|sprite| sprite.family == Family::People)
    };
    let peers = scene.world.members(node.template as usize).len().min(node.links.len() + 1);
    let is_chained = || [a, b].iter().any(|id| scene.badges.get(id).is_some_and(|badge| badge.successor.is_some()));
    if node.template == other.template {
        peers >= MESH_SIZE || is_chained()
    } else {
        (fans_out(a, node) || fans_out(b, other)) && !scene.world.has_calls()
    }
}

/// Returns whether a link loses, duplicates or reorders messages.
pub(super) fn is_unreliable(link: &Link) -> bool {
    link.profile.loss > 0.0 || link.profile.duplicate > 0.0 || link.profile.reorder > 0.0
}

pub(super) fn draw_link(
    scene: &Scene,
    list: &mut DisplayList,
    from: NodeId,
    (link, reverse): (&Link, Option<&Link>),
    across_partition: bool,
    lines: &mut Vec<(Point, Point)>,
    link_alpha: u8,
) {
    let Some(path) = scene.path(from, link.to) else { return };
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
    let is_lossy = is_unreliable(link) || reverse.is_some_and(is_unreliable);
    let dash = match (is_control, is_lossy) {
        (_, true) => Dash::Dashed,
        (true, false) => Dash::Dotted,
        (false, false) => Dash::Solid,
    };
    // With thousands of links, thin and pale lines keep the overall structure visible.
    let (width, alpha) = (if scene.is_detailed { 1.25 } else { 0.75 }, link_alpha);
    let is_hidden = is_in_mesh(scene, from, link.to);
    let layer = &mut list.ground;
    let (forward_cut, reverse_cut) = (link.cut, reverse.is_some_and(|reverse| reverse.cut));
    if across_partition {
        // The boundary shows that it is cut.
        if !is_hidden {
            layer.path(&path, Pen::new(ColorRole::Warn, width).dash(Dash::Dotted).alpha(alpha));
        }
    } else if forward_cut || reverse_cut {
        let gap = (9.0 / path.length().max(1.0)).min(0.3);
        // If one direction still works, the line keeps its normal style.
        let pen = if forward_cut && (reverse_cut || reverse.is_none()) {
            Pen::new(ColorRole::Warn, width).dash(Dash::Dotted)
        } else {
            Pen::new(ColorRole::Line, width).dash(dash).alpha(alpha)
        };
        layer.path(&path.split(0.5 - gap).0, pen);
        layer.path(&path.split(0.5 + gap).1, pen);
        draw_cut_bar(layer, &path, forward_cut, reverse_cut || reverse.is_none(), scene.scale);
    } else if is_slowed(scene, from, link) || reverse.is_some_and(|reverse| is_slowed(scene, link.to, reverse)) {
        layer.path(&path, Pen::new(ColorRole::Warn, 3.0).dash(dash).alpha(200));
    } else if !is_hidden {
        layer.path(&path, Pen::new(ColorRole::Line, width).dash(dash).alpha(alpha));
    }
    // A gate in front of the receiver shows that messages are held.
    if link.held {
        draw_hold_gate(layer, &path, scene.scale);
    }
    if reverse.is_some_and(|reverse| reverse.held) {
        draw_hold_gate(layer, &Path { from: path.to, to: path.from, ..path }, scene.scale);
    }
    let (a, b) = (from.min(link.to), from.max(link.to));
    list.hits.push(Hit {
        target: Target::Link(a, b),
        area: HitArea::Path { from: path.from, via: path.control, to: path.to },
    });
    if is_hidden {
        return;
    }
    if path.is_straight {
        lines.push((path.from, path.to));
    } else {
        let top = path.at(0.5).0;
        lines.extend([(path.from, top), (top, path.to)]);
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
