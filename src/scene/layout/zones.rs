//! The zones of a board. Each is a lane across the tiers, so that its box holds its own nodes and no others.

use crate::model::World;
use crate::sim::{NodeId, SortedMap};

use super::Layout;
use super::board::Tier;

/// The seats across the tiers that have zones.
pub(super) struct ZoneLanes {
    /// The lane of each node, and its seat from 0. A lane centers its nodes, so a seat can end in a half.
    pub places: SortedMap<NodeId, (usize, f32)>,
    pub lane_count: usize,
    pub seat_count: usize,
}

impl Layout {
    pub(in crate::scene) fn zone_of(&self, world: &World, id: NodeId) -> Option<u16> {
        self.focus.zone(world, world.node(id)?)
    }

    /// Returns `None` unless the nodes are in several zones.
    pub(super) fn zone_lanes(&self, world: &World, mut tiers: &[Tier]) -> Option<ZoneLanes> {
        // Clients that have a zone to themselves need no lane.
        let home = self.zone_of(world, *tiers.first()?.nodes.first()?);
        let is_home = |id: &NodeId| self.zone_of(world, *id) == home;
        if tiers[0].nodes.iter().all(is_home) && !tiers[1..].iter().flat_map(|tier| &tier.nodes).any(is_home) {
            tiers = &tiers[1..];
        }
        let has_zones = |tier: &Tier| tier.nodes.iter().any(|id| self.zone_of(world, *id).is_some());
        let spanned = &tiers[tiers.iter().position(has_zones)?..=tiers.iter().rposition(has_zones)?];
        let mut by_zone: SortedMap<Option<u16>, Vec<&[NodeId]>> = SortedMap::new();
        for tier in spanned {
            for nodes in tier.nodes.chunk_by(|a, b| self.zone_of(world, *a) == self.zone_of(world, *b)) {
                by_zone.or_default(self.zone_of(world, nodes[0])).push(nodes);
            }
        }
        let mut lanes = ZoneLanes { places: SortedMap::new(), lane_count: by_zone.len(), seat_count: 0 };
        for (lane, cells) in by_zone.values().enumerate() {
            let width = cells.iter().map(|nodes| nodes.len()).max()?;
            for nodes in cells {
                for (seat, id) in (lanes.seat_count..).zip(*nodes) {
                    lanes.places.insert(*id, (lane, seat as f32 + 0.5 * (width - nodes.len()) as f32));
                }
            }
            lanes.seat_count += width;
        }
        (by_zone.keys().flatten().count() > 1).then_some(lanes)
    }
}
