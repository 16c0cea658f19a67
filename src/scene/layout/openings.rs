//! The free place that a group keeps after its last member.

use crate::model::World;
use crate::sim::SortedMap;

use super::{Aspect, Layout, PositionFn};

impl Layout {
    /// `centers` has the groups that the document positions.
    pub(super) fn place_openings(
        &mut self,
        world: &World,
        positions: &PositionFn,
        centers: &SortedMap<u32, (f32, f32)>,
        aspect: Aspect,
    ) {
        self.openings.clear();
        for template in self.focus.openings.clone() {
            let members = world.members(template as usize);
            let position = if let Some(center) = centers.get(&template) {
                let is_taken =
                    |seat: &u32| members.iter().any(|id| world.node(*id).is_some_and(|node| node.seat == *seat));
                let seat = (0..).find(|seat| !is_taken(seat)).unwrap_or_default();
                Some(aspect.member_position(*center, seat, members.len() as u32 + 1))
            } else {
                self.free_slot(template).map(|(column, slot)| positions(column, slot))
            };
            if let Some(position) = position {
                self.openings.push((template, position));
                self.extend_bounds(position);
            }
        }
    }

    fn free_slot(&self, template: u32) -> Option<(usize, usize)> {
        for (index, column) in self.columns.iter().enumerate() {
            if let Some(slot) =
                column.slots.iter().position(|slot| slot.template == Some(template) && slot.number.is_none())
            {
                return Some((index, slot));
            }
        }
        None
    }
}
