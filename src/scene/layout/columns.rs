//! The arrangement that a lesson step declares: columns of named nodes and groups.

use crate::model::World;
use crate::scene::output::geometry::{Point, clamp};
use crate::sim::{CompactSort, NodeId};

use super::{Aspect, COLUMN_GAP, Layout, LayoutKind, Plan};

/// The length of a column, and the least and the most distance between its nodes, in world units.
const COLUMN_LENGTH: f32 = 560.0;
const PITCH_LIMITS: (f32, f32) = (78.0, 280.0);
/// The width that few columns are spread over.
const MIN_WIDTH: f32 = 280.0;

impl Layout {
    /// Places every visible node in the first column that names it. The others get a last column.
    pub(super) fn arrange_in_columns(&mut self, plan: &Plan, world: &World, aspect: Aspect) {
        self.kind = LayoutKind::Tiers;
        self.bounds = None;
        self.positions.clear();
        self.slots.clear();
        self.columns.clear();
        self.map_areas.clear();
        self.lanes.clear();
        let columns = self.members_of_columns(world);
        let gap = COLUMN_GAP.max(MIN_WIDTH / columns.len().saturating_sub(1).max(1) as f32);
        for (index, members) in columns.iter().enumerate() {
            let pitch = clamp(COLUMN_LENGTH / members.len() as f32, PITCH_LIMITS.0, PITCH_LIMITS.1);
            for (row, id) in members.iter().enumerate() {
                let along = (row as f32 - (members.len() - 1) as f32 * 0.5) * pitch;
                let at = match plan.moved_position(*id, world) {
                    Some((x, y)) => Point::new(*x, *y),
                    None => aspect.to_world((index as f32 * gap, along)),
                };
                self.set_position(*id, Some(at));
                self.extend_bounds(at);
            }
        }
        for (id, first) in self.anchors.clone() {
            self.set_position(id, self.position(first));
        }
    }

    pub(super) fn set_position(&mut self, id: NodeId, at: Option<Point>) {
        let index = id.0 as usize;
        self.positions.resize(self.positions.len().max(index + 1), None);
        self.positions[index] = at;
    }

    /// Returns the shapes of each column that has any, in the order of its names.
    fn members_of_columns(&self, world: &World) -> Vec<Vec<NodeId>> {
        let mut unplaced: Vec<NodeId> = self.focus.vacancies().map(|(id, _)| id).collect();
        for (id, node) in world.nodes() {
            if !self.focus.hides(node.template) && self.anchor(id) == id {
                unplaced.push(id);
            }
        }
        unplaced.compact_sort();
        let mut columns = Vec::new();
        for names in &self.focus.columns {
            let mut members = Vec::new();
            for name in names {
                members.extend(unplaced.extract_if(.., |id| world.matches_target(*id, name)));
            }
            columns.push(members);
        }
        columns.push(unplaced);
        columns.retain(|members| !members.is_empty());
        columns
    }
}
