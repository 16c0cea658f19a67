//! Hidden and stacked groups, with which a lesson shows only the part of a system that it is about.

use crate::model::{Node, World};
use crate::scenario::{Run, StoryFrame};
use crate::sim::{CompactSort, NodeId, SortedMap};

use super::{COLUMN_GAP, Plan};

/// The groups that the layout leaves out or merges, by template. Hiding takes precedence.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Focus {
    /// The groups that take no room and have no position.
    pub hidden: Vec<u32>,
    /// The groups whose members share one position.
    pub stacked: Vec<u32>,
    /// Whether tiers, rings and grids are spaced anew when a node is added or removed. A free slot looks lopsided.
    pub respaces: bool,
    /// The removed nodes that keep a place although the layout respaces, with their templates. A story points at them.
    pub departed: Vec<(NodeId, u32)>,
    /// The groups that have a button to add a node.
    pub openings: Vec<u32>,
    /// Whether it is a lesson step, whose story chooses what to point out.
    pub is_step: bool,
    /// Whether tiers may fill the canvas as a board, because no story or link says where their nodes are.
    pub allows_board: bool,
    /// The names of the nodes and groups in each column. If there are any, they replace the plan's layout.
    pub columns: Vec<Vec<String>>,
    pub frames: Vec<Frame>,
    /// The hidden groups through which links are drawn.
    pub relays: Vec<u32>,
}

/// A labeled outline around named nodes and groups.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Frame {
    pub nodes: Vec<String>,
    pub label: String,
    pub is_rack: bool,
}

impl From<&StoryFrame> for Frame {
    fn from(frame: &StoryFrame) -> Frame {
        Frame { nodes: frame.nodes.clone(), label: frame.label.clone(), is_rack: frame.rack }
    }
}

/// A design stacks a group with more replicas than this, and all groups once it has more nodes than that.
const MAX_UNSTACKED_REPLICAS: usize = 12;
const MAX_UNSTACKED_NODES: u32 = 36;

/// Returns the templates of the groups that a design draws as stacks.
pub(crate) fn large_groups(run: &Run) -> Vec<u32> {
    if !run.document().is_design() {
        return Vec::new();
    }
    let is_large = run.groups().map(|(_, group)| group.count).sum::<u32>() > MAX_UNSTACKED_NODES;
    let limit = if is_large { 1 } else { MAX_UNSTACKED_REPLICAS };
    let mut stacked = Vec::new();
    for (template, group) in run.groups() {
        // A stack could not show which replica is in which region.
        if group.zones.len() <= 1 && run.world.members_of(template).len() > limit {
            stacked.push(template.raw());
        }
    }
    stacked
}

impl Focus {
    pub fn hides(&self, template: u32) -> bool {
        self.hidden.contains(&template)
    }

    pub fn stacks(&self, template: u32) -> bool {
        self.stacked.contains(&template) && !self.hides(template)
    }

    /// Returns the number of slots that a group of `members` nodes takes.
    pub(super) fn slot_count(&self, template: u32, members: usize) -> usize {
        match () {
            () if self.hides(template) => 0,
            () if self.stacks(template) => members.min(1),
            () => members,
        }
    }

    /// Returns the departed nodes that have a slot of their own.
    pub(in crate::scene) fn vacancies(&self) -> impl Iterator<Item = (NodeId, u32)> {
        self.departed.iter().copied().filter(|(_, template)| !self.hides(*template) && !self.stacks(*template))
    }

    /// Returns the number of a node's slot within its group.
    pub(super) fn seat(&self, node: &Node) -> u32 {
        if self.stacks(node.template) { 0 } else { node.seat }
    }

    /// Returns the zone in which a map draws a node. A stack that spans several zones is in none of them.
    pub(in crate::scene) fn zone(&self, world: &World, node: &Node) -> Option<u16> {
        let members = || world.members(node.template as usize).iter().filter_map(|id| world.node(*id));
        node.zone.filter(|_| !self.stacks(node.template) || members().all(|member| member.zone == node.zone))
    }

    /// Returns the document's positions of the visible groups, with the gaps that hidden groups leave closed.
    pub(super) fn group_centers(&self, plan: &Plan) -> SortedMap<u32, (f32, f32)> {
        let (hidden, visible): (Vec<_>, Vec<_>) =
            plan.positions.iter().partition(|(template, _)| self.hides(**template));
        let close_gaps = |at: &(f32, f32), axis: fn(&(f32, f32)) -> f32| {
            let mut before: Vec<f32> =
                visible.iter().map(|(_, other)| axis(other)).filter(|v| *v <= axis(at)).collect();
            before.compact_sort_by(f32::total_cmp);
            let is_vacated = |gap: &&[f32]| hidden.iter().any(|(_, at)| gap[0] < axis(at) && axis(at) < gap[1]);
            let excess = before.windows(2).filter(is_vacated).map(|gap| (gap[1] - gap[0] - COLUMN_GAP).max(0.0));
            axis(at) - excess.sum::<f32>()
        };
        visible
            .iter()
            .map(|(template, at)| (**template, (close_gaps(at, |at| at.0), close_gaps(at, |at| at.1))))
            .collect()
    }
}

/// Returns the label of a whole group: its title, or its display name if the title is shared by a whole tier.
pub(super) fn group_title(plan: &Plan, world: &World, template: u32) -> String {
    let title = plan.groups.iter().find(|group| group.template == template).map_or("", |group| &group.title);
    let is_own = !title.is_empty() && plan.groups.iter().filter(|group| *group.title == *title).count() == 1;
    let name = world.group_name(template).replace('-', " ");
    let mut chars = if is_own { title } else { &name }.chars();
    // The capital tells a group from a node.
    chars.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(chars).collect()
}
