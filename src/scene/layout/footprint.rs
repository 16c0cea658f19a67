//! What the camera must know about a small layout to fill the canvas without crowding or clipping anything.

use crate::model::{Family, World};
use crate::scene::nodes::glyph;
use crate::scene::output::geometry::{Point, length};
use crate::scene::output::text::{node_label, text_width};
use crate::sim::NodeId;

use super::{Layout, MAX_ROUTED_NODES, Plan};

/// The layouts put nodes at least this far apart, in world units. Nearer ones were placed by hand.
const MIN_DISTANCE: f32 = 55.0;

/// The room that a node or a stack needs.
#[derive(Clone, Copy, Debug)]
pub(in crate::scene) struct Footprint {
    /// The center, in world units.
    pub at: Point,
    /// The radius at a glyph scale of 1.
    pub radius: f32,
    /// The width of the name at a font size of 1, or 0 if the name is not shown.
    pub name_width: f32,
    pub has_status: bool,
    /// The group whose body it has.
    pub template: Option<u32>,
    /// Whether it has a link within its group.
    pub has_peers: bool,
}

impl Footprint {
    /// Returns the room for a typical node without a name.
    pub fn nameless(at: Point) -> Footprint {
        Footprint { at, radius: 26.0, name_width: 0.0, has_status: true, template: None, has_peers: false }
    }
}

impl Layout {
    /// Returns the footprint of every shape, or nothing if there are too many to consider each.
    pub(in crate::scene) fn footprints(&self) -> &[Footprint] {
        &self.footprints
    }

    /// Returns the glyph scale at which the two nearest nodes would touch, given the pixels per world unit on each
    /// axis. Returns `None` for a large layout.
    pub(in crate::scene) fn touching_scale(&self, scale: Point) -> Option<f32> {
        let distances = self.tightest_gaps.iter().map(|gap| length(gap.x * scale.x, gap.y * scale.y));
        (!self.footprints.is_empty()).then(|| distances.fold(f32::MAX, f32::min))
    }

    /// Returns the name of a node, or the title of its stack.
    pub(in crate::scene) fn label(&self, world: &World, id: NodeId) -> String {
        let title = world
            .node(id)
            .filter(|_| self.anchors.contains_key(&id))
            .and_then(|node| self.group_titles.get(&node.template));
        title.cloned().unwrap_or_else(|| node_label(world, id))
    }

    pub(super) fn measure(&mut self, plan: &Plan, world: &World) {
        self.footprints.clear();
        self.tightest_gaps.clear();
        self.name_widths.clear();
        if self.shapes(world).nth(MAX_ROUTED_NODES).is_some() {
            return;
        }
        let mut footprints = Vec::new();
        let mut labels = Vec::new();
        for (id, node, at) in self.shapes(world) {
            let (glyph, family) = glyph::glyph_for_kind(node.kind);
            let name_width = if self.is_packed(id) { 0.0 } else { text_width(&self.label(world, id), 1.0) };
            let has_status = family != Family::People || self.anchors.contains_key(&id);
            let template = Some(node.template);
            labels.push((node.template, self.label(world, id)));
            let has_peers = node.links.iter().any(|link| world.group_index(link.to) == template);
            footprints.push(Footprint {
                at,
                radius: glyph::radius(glyph),
                name_width,
                has_status,
                template,
                has_peers,
            });
        }
        for (template, label) in labels {
            self.name_widths.or_default(template).include(&label);
        }
        for (id, group) in self.focus.vacancies() {
            // What a removed node held is gone, so it needs no room for that.
            let template = (!self.card_groups().templates.contains(&group)).then_some(group);
            let name_width = text_width(world.name(id), 1.0);
            footprints.extend(self.position(id).map(|at| Footprint {
                name_width,
                template,
                ..Footprint::nameless(at)
            }));
        }
        // Dragging one node onto another must not shrink them all.
        let min_distance = if plan.at.is_empty() && plan.positions.is_empty() { 0.0 } else { MIN_DISTANCE };
        for (index, a) in footprints.iter().enumerate() {
            for b in footprints[..index].iter().filter(|b| a.at.distance(b.at) > min_distance) {
                let radii = a.radius + b.radius;
                let gap = Point::new((a.at.x - b.at.x).abs() / radii, (a.at.y - b.at.y).abs() / radii);
                let is_tighter = |a: &Point, b: &Point| a.x <= b.x && a.y <= b.y;
                if !self.tightest_gaps.iter().any(|other| is_tighter(other, &gap)) {
                    self.tightest_gaps.retain(|other| !is_tighter(&gap, other));
                    self.tightest_gaps.push(gap);
                }
            }
        }
        // A lane needs its room even where it has no node.
        let corners = self.lanes.iter().flat_map(|lane| lane.corners);
        let vacant: Vec<Point> = corners.filter(|at| footprints.iter().all(|node| node.at != *at)).collect();
        footprints.extend(vacant.into_iter().map(Footprint::nameless));
        self.footprints = footprints;
    }
}
