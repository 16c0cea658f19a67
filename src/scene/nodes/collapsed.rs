//! Collapses each group, or each zone on a map, into one shape when the view is zoomed far out.

use std::rc::Rc;

use crate::model::{Family, Glyph, World};
use crate::sim::{NodeId, SortedMap, Status};

use super::glyph::{Sprite, glyph_for_kind};
use crate::scene::layout::{Layout, LayoutKind};
use crate::scene::output::geometry::Point;
use crate::scene::view::View;

/// Groups collapse below this zoom.
const COLLAPSE_ZOOM: f32 = 0.34;
/// The zoom must also be below this fraction of the fit-all zoom, so that a fitted view never collapses.
const COLLAPSE_FIT_RATIO: f32 = 0.62;
/// The minimum horizontal and vertical distance between shapes, in pixels.
pub(in crate::scene) const MIN_SPACING: (f32, f32) = (112.0, 104.0);
/// The number of iterations of overlap removal.
const SEPARATION_ITERATIONS: usize = 24;
/// The distance from a shape's center to the end of a flow.
const FLOW_INSET: f32 = 32.0;

pub(in crate::scene) struct CollapsedGroup {
    pub center: Point,
    pub glyph: Glyph,
    pub family: Family,
    pub title: Rc<str>,
    pub node_count: u32,
    pub up_count: u32,
    pub queue_len: usize,
}

/// The collapsed groups, and the group of each node.
pub(in crate::scene) struct CollapsedGroups {
    pub groups: Vec<CollapsedGroup>,
    group_by_node: Vec<Option<u32>>,
}

impl CollapsedGroups {
    /// Returns the collapsed groups if the view is zoomed out far enough.
    pub fn if_zoomed_out(
        world: &World,
        view: &View,
        layout: &Layout,
        sprites: &[Option<Sprite>],
    ) -> Option<CollapsedGroups> {
        let zoom = view.camera.zoom;
        if zoom >= COLLAPSE_ZOOM || zoom >= view.fitted_camera(layout).zoom * COLLAPSE_FIT_RATIO {
            return None;
        }
        CollapsedGroups::collect(world, layout, sprites)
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

    fn collect(world: &World, layout: &Layout, sprites: &[Option<Sprite>]) -> Option<CollapsedGroups> {
        let is_map = layout.kind() == LayoutKind::Map;
        let mut index_by_key: SortedMap<(bool, u32), u32> = SortedMap::new();
        let mut collapsed = CollapsedGroups { groups: Vec::new(), group_by_node: Vec::new() };
        for (id, node) in world.nodes() {
            let Some(at) = sprites.get(id.0 as usize).copied().flatten().map(|sprite| sprite.at) else { continue };
            let zone = node.zone.filter(|_| is_map).and_then(|zone| Some((zone, world.zones().get(zone)?)));
            let key = zone.map_or((false, node.template), |(zone, _)| (true, u32::from(zone)));
            let index = *index_by_key.or_insert_with(key, || {
                let template = world.templates().get(node.template as usize);
                let (glyph, family, title) = match (zone, template) {
                    (Some((_, zone)), _) => (Glyph::Supervisor, Family::People, zone.name.clone()),
                    (None, Some(template)) => {
                        let (glyph, family) = glyph_for_kind(template.kind);
                        (glyph, family, world.group(id).into())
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
            group.queue_len += node.queue_len();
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
