//! Tiers with regions: each region is a lane across the tiers, so that its box holds its own nodes and no others.

use std::ops::RangeInclusive;
use std::rc::Rc;

use crate::model::{Node, World};
use crate::scene::output::geometry::Point;
use crate::sim::{NodeId, SortedMap};

use super::{Aspect, COLUMN_GAP, Layout, LayoutKind};

/// The distance between nodes within a lane, and between the nearest nodes of two lanes, in world units.
const PITCH: f32 = 84.0;
const LANE_GAP: f32 = 140.0;
/// How far a box may reach along and across its lane without touching a node outside it.
pub(in crate::scene) const MAX_LANE_MARGIN: (f32, f32) = (COLUMN_GAP * 0.6, LANE_GAP * 0.6);

/// The place of a region.
#[derive(Clone, Debug)]
pub(in crate::scene) struct Lane {
    pub region: Rc<str>,
    /// Opposite corners of the box around the positions that it has for nodes, in world units.
    pub corners: [Point; 2],
}

/// Returns the name of a node's region.
pub(crate) fn region_of<'a>(world: &'a World, node: &Node) -> Option<&'a Rc<str>> {
    world.zones().get(node.zone?)?.region.as_ref()
}

fn regions(world: &World) -> Vec<Rc<str>> {
    let zones = (0..).map_while(|zone| world.zones().get(zone));
    let mut regions: Vec<Rc<str>> = zones.filter_map(|zone| zone.region.clone()).collect();
    regions.dedup();
    regions
}

/// The nodes of each lane and tier. Nodes outside all regions have no lane.
type Cells = SortedMap<(Option<usize>, usize), Vec<NodeId>>;

/// Returns the tiers that the lanes span. While all regions are empty, they follow the other tiers.
fn lane_span(cells: &Cells, tier_count: usize) -> RangeInclusive<usize> {
    let tiers = || cells.keys().filter(|(lane, _)| lane.is_some()).map(|(_, tier)| *tier);
    tiers().min().unwrap_or(tier_count)..=tiers().max().unwrap_or(tier_count + 1)
}

impl Layout {
    pub(in crate::scene) fn lanes(&self) -> &[Lane] {
        &self.lanes
    }

    /// Returns whether the regions decide the positions, so that those in the document do not apply.
    pub(crate) fn has_lanes(&self) -> bool {
        !self.lanes.is_empty()
    }

    /// Returns the position of each shape, or nothing if there are no regions to draw as lanes.
    pub(super) fn layout_lanes(&mut self, world: &World, aspect: Aspect) -> SortedMap<NodeId, Point> {
        self.lanes.clear();
        let regions = regions(world);
        let mut positions = SortedMap::new();
        if self.kind != LayoutKind::Tiers || regions.is_empty() {
            return positions;
        }
        let cells = self.cells(world, &regions);
        let span = lane_span(&cells, self.columns.len());
        // The first and the last position across each lane. Other nodes in the spanned tiers go below the lanes.
        let mut bands: SortedMap<Option<usize>, (f32, f32)> = SortedMap::new();
        let mut bottom = -LANE_GAP;
        for lane in (0..regions.len()).map(Some).chain([None]) {
            let rows = span.clone().filter_map(|tier| cells.get(&(lane, tier))).map(Vec::len).max();
            let Some(rows) = rows.or(lane.and(Some(1))) else { continue };
            let top = bottom + LANE_GAP;
            bottom = top + (rows - 1) as f32 * PITCH;
            bands.insert(lane, (top, bottom));
        }
        let point = |tier: usize, across: f32| aspect.to_world((tier as f32 * COLUMN_GAP, across));
        for ((lane, tier), nodes) in cells.iter() {
            let (top, bottom) = bands.get(lane).filter(|_| span.contains(tier)).copied().unwrap_or((0.0, bottom));
            let first = (top + bottom - (nodes.len() - 1) as f32 * PITCH) * 0.5;
            for (row, id) in nodes.iter().enumerate() {
                positions.insert(*id, point(*tier, first + row as f32 * PITCH));
            }
        }
        for (index, region) in regions.into_iter().enumerate() {
            let (top, bottom) = bands.get(&Some(index)).copied().unwrap_or_default();
            let corners = [point(*span.start(), top), point(*span.end(), bottom)];
            corners.into_iter().for_each(|corner| self.extend_bounds(corner));
            self.lanes.push(Lane { region, corners });
        }
        positions
    }

    fn cells(&self, world: &World, regions: &[Rc<str>]) -> Cells {
        let mut cells = Cells::new();
        let by_group = (0..world.templates().len()).flat_map(|template| world.members(template));
        for id in by_group.copied().filter(|id| self.anchor(*id) == *id) {
            let Some((node, (column, _))) = world.node(id).zip(self.slots[id.0 as usize]) else { continue };
            let region = self.focus.zone(world, node).and(region_of(world, node));
            let lane = regions.iter().position(|name| Some(name) == region);
            let tier = self.columns.iter().filter(|other| other.tier < self.columns[column as usize].tier).count();
            cells.or_default((lane, tier)).push(id);
        }
        cells
    }
}
