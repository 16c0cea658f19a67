//! The zoomed-out view. Each group, or each zone on a map, is collapsed into one shape, labeled with its
//! number of running nodes, its queue length and its incoming traffic.

use std::rc::Rc;

use crate::model::{Family, Glyph};
use crate::sim::{NodeId, SortedMap, Status};

use super::display_list::{Anchor, Dash, Layer, Pen, Point, Text};
use super::flows;
use super::glyph::{self, glyph_for_kind};
use super::labels::{NAME_SIZE, STATUS_SIZE, shorten};
use super::layout::LayoutKind;
use super::path::Scene;
use super::theme::ColorRole;

/// Groups collapse below this zoom.
const COLLAPSE_ZOOM: f32 = 0.34;
/// The zoom must also be below this fraction of the fit-all zoom, so that a fitted view never collapses.
const COLLAPSE_FIT_RATIO: f32 = 0.62;
/// The minimum horizontal and vertical distance between shapes, in pixels.
const MIN_SPACING: (f32, f32) = (112.0, 104.0);
/// The number of iterations of overlap removal.
const SEPARATION_ITERATIONS: usize = 24;
const GLYPH_SCALE: f32 = 0.8;
/// The number of messages in flight that suffices to estimate a rate.
const MIN_RATE_SAMPLES: u32 = 20;
/// The distance from a shape's center to the end of a flow.
const FLOW_INSET: f32 = 32.0;

pub(super) struct CollapsedGroup {
    pub center: Point,
    glyph: Glyph,
    family: Family,
    title: Rc<str>,
    node_count: u32,
    up_count: u32,
    queue_len: usize,
}

/// The collapsed groups, and the group of each node.
pub(super) struct CollapsedGroups {
    pub groups: Vec<CollapsedGroup>,
    group_by_node: Vec<Option<u32>>,
}

impl CollapsedGroups {
    /// Returns the collapsed groups if the view is zoomed out far enough.
    pub fn if_zoomed_out(scene: &Scene) -> Option<CollapsedGroups> {
        let zoom = scene.view.camera.zoom;
        if zoom >= COLLAPSE_ZOOM || zoom >= scene.view.fitted_camera(scene.layout).zoom * COLLAPSE_FIT_RATIO {
            return None;
        }
        CollapsedGroups::collect(scene)
    }

    /// Returns the index of a node's group.
    pub fn group_of(&self, id: NodeId) -> Option<usize> {
        self.group_by_node.get(id.0 as usize).copied().flatten().map(|index| index as usize)
    }

    /// Returns the segment between the edges of two groups.
    pub fn path(&self, from: usize, to: usize) -> Option<(Point, Point)> {
        let (a, b) = (self.groups.get(from)?.center, self.groups.get(to)?.center);
        let length = a.distance(b);
        let (dx, dy) = ((b.x - a.x) / length, (b.y - a.y) / length);
        (length > 2.0 * FLOW_INSET).then(|| (a.offset(dx, dy, FLOW_INSET), b.offset(dx, dy, -FLOW_INSET)))
    }

    fn collect(scene: &Scene) -> Option<CollapsedGroups> {
        let world = scene.world;
        let is_map = scene.layout.kind() == LayoutKind::Map;
        let mut index_by_key: SortedMap<(bool, u32), u32> = SortedMap::new();
        let mut collapsed = CollapsedGroups { groups: Vec::new(), group_by_node: Vec::new() };
        for (id, node) in world.nodes() {
            let Some(at) = scene.sprite(id).map(|sprite| sprite.at) else { continue };
            let zone = node.zone.filter(|_| is_map).and_then(|zone| Some((zone, world.zones().get(zone)?)));
            let key = zone.map_or((false, node.template), |(zone, _)| (true, u32::from(zone)));
            let index = *index_by_key.or_insert_with(key, || {
                let template = world.templates().get(node.template as usize);
                let (glyph, family, title) = match (zone, template) {
                    (Some((_, zone)), _) => (Glyph::Supervisor, Family::People, zone.name.clone()),
                    (None, Some(template)) => {
                        let (glyph, family) = glyph_for_kind(template.kind);
                        (glyph, family, template.name.clone())
                    }
                    (None, None) => (Glyph::Worker, Family::Work, node.name.clone()),
                };
                let group = CollapsedGroup {
                    center: Point::default(),
                    glyph,
                    family,
                    title,
                    node_count: 0,
                    up_count: 0,
                    queue_len: 0,
                };
                collapsed.groups.push(group);
                collapsed.groups.len() as u32 - 1
            });
            let group = &mut collapsed.groups[index as usize];
            group.center = group.center.offset(at.x, at.y, 1.0);
            group.node_count += 1;
            group.up_count += u32::from(node.status == Status::Up);
            group.queue_len += node.waiting();
            collapsed.group_by_node.resize(id.0 as usize, None);
            collapsed.group_by_node.push(Some(index));
        }
        for group in &mut collapsed.groups {
            let count = group.node_count as f32;
            group.center = Point::new(group.center.x / count, group.center.y / count);
        }
        push_apart(&mut collapsed.groups);
        // Collapsing is pointless if every group has one node.
        collapsed.groups.iter().any(|group| group.node_count > 1).then_some(collapsed)
    }
}

/// Moves shapes apart so that neither they nor their labels overlap.
fn push_apart(groups: &mut [CollapsedGroup]) {
    let (width, height) = MIN_SPACING;
    for _ in 0..SEPARATION_ITERATIONS {
        for a in 0..groups.len() {
            for b in a + 1..groups.len() {
                let (dx, dy) = (
                    (groups[b].center.x - groups[a].center.x) / width,
                    (groups[b].center.y - groups[a].center.y) / height,
                );
                let length = (dx * dx + dy * dy).sqrt();
                if length >= 1.0 {
                    continue;
                }
                // Separate coincident shapes horizontally.
                let (dx, dy) = if length > 1e-3 { (dx / length, dy / length) } else { (1.0, 0.0) };
                let push = (1.0 - length) * 0.5;
                groups[a].center = groups[a].center.offset(dx * width, dy * height, -push);
                groups[b].center = groups[b].center.offset(dx * width, dy * height, push);
            }
        }
    }
}

/// Draws the ground layer: the links between groups, the shapes and their names.
pub(super) fn draw_shapes(scene: &Scene, collapsed: &CollapsedGroups, layer: &mut Layer) {
    let group_count = collapsed.groups.len();
    let mut link_counts = vec![(0u32, 0u32); group_count * group_count];
    for (id, node) in scene.world.nodes() {
        for link in &node.links {
            if let (Some(from), Some(to)) = (collapsed.group_of(id), collapsed.group_of(link.to)) {
                let (links, cut) = &mut link_counts[from.min(to) * group_count + from.max(to)];
                (*links, *cut) = (*links + 1, *cut + u32::from(link.cut));
            }
        }
    }
    for (index, (links, cut)) in link_counts.into_iter().enumerate().filter(|(_, (links, _))| *links > 0) {
        let Some((from, to)) = collapsed.path(index / group_count, index % group_count) else { continue };
        let pen = match cut {
            0 => Pen::new(ColorRole::Line, 1.25).alpha(205),
            _ if cut == links => Pen::new(ColorRole::Warn, 1.5).dash(Dash::Dotted),
            _ => Pen::new(ColorRole::Warn, 1.25).dash(Dash::Dashed),
        };
        layer.line(from, to, pen);
    }
    for group in collapsed.groups.iter().filter(|group| scene.is_visible(group.center, MIN_SPACING.0)) {
        let (fill, color) = match group.up_count {
            0 => (ColorRole::DownFill, ColorRole::Line),
            _ => (ColorRole::FamilyFill(group.family), ColorRole::Family(group.family)),
        };
        // A stack of shapes indicates several nodes.
        let stack_depth = if group.node_count > 1 { 2 } else { 0 };
        for step in (0..=stack_depth).rev() {
            let at = group.center.offset(5.0, -5.0, step as f32);
            let pen = Pen::new(color, 1.75).alpha(255 - step as u8 * 70);
            glyph::draw(layer, group.glyph, at, GLYPH_SCALE, 0.0, Some(fill), Some(pen));
        }
        if group.up_count == 0 {
            layer.cross(group.center, 9.0, Pen::new(ColorRole::Warn, 2.25));
        }
        draw_label(layer, group, 0, shorten(&group.title, NAME_SIZE, MIN_SPACING.0), ColorRole::Text);
    }
}

/// Draws the live layer: each group's running nodes, queue length and incoming traffic.
pub(super) fn draw_status(
    scene: &Scene,
    collapsed: &CollapsedGroups,
    traffic: Option<&flows::TrafficMatrix>,
    layer: &mut Layer,
) {
    for (index, group) in
        collapsed.groups.iter().enumerate().filter(|(_, group)| scene.is_visible(group.center, MIN_SPACING.0))
    {
        let all_up = group.up_count == group.node_count;
        let up_text =
            if all_up { tr!("{} up", group.up_count) } else { tr!("{} of {} up", group.up_count, group.node_count) };
        draw_label(layer, group, 1, up_text, if all_up { ColorRole::Muted } else { ColorRole::WarnText });
        let incoming = traffic.map_or((0, 0.0), |traffic| traffic.incoming(index));
        let mut text = match incoming {
            (0, _) => String::new(),
            // Show a count if there are too few messages to estimate a rate.
            (count, _) if count < MIN_RATE_SAMPLES => tr!("{count} incoming"),
            (_, rate) => format!("{}/s", round_rate(rate)),
        };
        if group.queue_len > 0 {
            let separator = if text.is_empty() { "" } else { " · " };
            text = tr!("queue {}{separator}{text}", group.queue_len);
        }
        if !text.is_empty() {
            draw_label(layer, group, 2, shorten(&text, STATUS_SIZE, MIN_SPACING.0), ColorRole::Muted);
        }
    }
}

/// Rounds to two significant digits, because further digits of an estimate would only flicker.
fn round_rate(rate: f32) -> u64 {
    let integer = (rate + 0.5) as u64;
    let mut unit = 1;
    while integer / unit >= 100 {
        unit *= 10;
    }
    (integer + unit / 2) / unit * unit
}

/// Draws a line of text below a shape.
fn draw_label(layer: &mut Layer, group: &CollapsedGroup, line: usize, text: String, color: ColorRole) {
    layer.texts.push(Text {
        at: Point::new(group.center.x, group.center.y + 38.0 + line as f32 * 14.0),
        text,
        size: if line == 0 { NAME_SIZE } else { STATUS_SIZE },
        weight: 400,
        ink: color,
        alpha: 255,
        anchor: Anchor::Middle,
        halo: true,
    });
}
