//! The selected node, link or message, and multiple selection of nodes.

use crate::link::SelectedItem;
use crate::model::World;
use crate::scene::{Target, View};
use crate::sim::{NodeId, RecordId};
use crate::timeline::Timeline;

use super::notices::Notices;

/// The number of nodes that can be selected at once. A larger selection is refused.
pub const MAX_SELECTED: usize = 256;

/// Write access to the selection and the hovered item.
///
/// The values live in the [`View`], where the renderer reads them, so this type only borrows them. The *primary* item
/// is the one that the inspector, menus and keys act on. The *group* holds the nodes of a multiple selection.
pub struct Selection<'a> {
    primary: &'a mut Option<Target>,
    group: &'a mut Vec<NodeId>,
    hovered: &'a mut Option<Target>,
}

impl<'a> Selection<'a> {
    pub(super) fn new(view: &'a mut View) -> Selection<'a> {
        Selection { primary: &mut view.selected, group: &mut view.also, hovered: &mut view.hovered }
    }

    /// Returns the primary item if it is a message.
    pub fn message(&self) -> Option<RecordId> {
        match *self.primary {
            Some(Target::Flight(record)) => Some(record),
            _ => None,
        }
    }

    /// Sets the primary item and keeps the group.
    pub fn set_primary(&mut self, target: Option<Target>) {
        *self.primary = target;
    }

    pub fn select_message(&mut self, record: RecordId) {
        *self.primary = Some(Target::Flight(record));
    }

    /// Replaces the group and makes its last node the primary item.
    pub fn select_group(&mut self, nodes: impl IntoIterator<Item = NodeId>) {
        *self.group = nodes.into_iter().take(MAX_SELECTED).collect();
        self.select_last();
    }

    /// Selects newly added nodes. A single node does not form a group.
    pub fn select_added(&mut self, nodes: Vec<NodeId>) {
        *self.primary = nodes.last().copied().map(Target::Node);
        *self.group = if nodes.len() > 1 { nodes } else { Vec::new() };
    }

    /// Selects every node. A primary node stays primary.
    pub fn select_all(&mut self, world: &World) {
        *self.group = world.nodes().map(|(id, _)| id).take(MAX_SELECTED).collect();
        if !matches!(self.primary, Some(Target::Node(_))) {
            self.select_last();
        }
    }

    /// Removes a node from the group, or adds it along with the primary node.
    pub fn toggle(&mut self, id: NodeId, world: &World, notices: &mut Notices) {
        if let Some(index) = self.group.iter().position(|other| *other == id) {
            self.group.remove(index);
            if *self.primary == Some(Target::Node(id)) {
                self.select_last();
            }
            return;
        }
        *self.group = selected_nodes(*self.primary, self.group, world);
        if self.group.len() >= MAX_SELECTED {
            return notices.warn(tr!("You can select at most {MAX_SELECTED} nodes."));
        }
        *self.primary = Some(Target::Node(id));
        if !self.group.contains(&id) {
            self.group.push(id);
        }
    }

    pub fn clear(&mut self) {
        *self.primary = None;
        self.clear_group();
    }

    pub fn clear_group(&mut self) {
        self.group.clear();
    }

    pub fn hover(&mut self, target: Option<Target>) {
        *self.hovered = target;
    }

    /// Drops a primary or hovered node or link that does not exist. A delivered message stays, because the log still
    /// describes it.
    pub fn drop_missing(&mut self, world: &World) {
        self.drop_if(|target| match target {
            Target::Node(id) => world.node(id).is_none(),
            Target::Link(a, b) => !is_linked(world, a, b),
            Target::Flight(_) => false,
        });
    }

    /// Drops a primary or hovered message. On another branch the same ID names a different message.
    pub fn drop_messages(&mut self) {
        self.drop_if(|target| matches!(target, Target::Flight(_)));
    }

    /// Selects the item that a link names, if it exists.
    pub fn restore(&mut self, item: Option<&SelectedItem>, timeline: &Timeline) {
        if let Some(target) = item.and_then(|item| resolve(item, timeline)) {
            *self.primary = Some(target);
        }
    }

    fn select_last(&mut self) {
        *self.primary = self.group.last().copied().map(Target::Node);
    }

    fn drop_if(&mut self, matches: impl Fn(Target) -> bool) {
        self.primary.take_if(|target| matches(*target));
        self.hovered.take_if(|target| matches(*target));
    }
}

/// Returns the existing nodes among the group and the primary item.
pub(super) fn selected_nodes(primary: Option<Target>, group: &[NodeId], world: &World) -> Vec<NodeId> {
    let mut nodes = group.to_vec();
    if let Some(Target::Node(id)) = primary
        && !nodes.contains(&id)
    {
        nodes.push(id);
    }
    nodes.retain(|id| world.node(*id).is_some());
    nodes
}

pub fn is_linked(world: &World, from: NodeId, to: NodeId) -> bool {
    world.node(from).is_some_and(|node| node.link(to).is_some())
}

fn resolve(item: &SelectedItem, timeline: &Timeline) -> Option<Target> {
    let world = &timeline.run().world;
    match item {
        SelectedItem::Node(name) => world.find(name).map(Target::Node),
        SelectedItem::Between(from, to) => {
            let (from, to) = (world.find(from)?, world.find(to)?);
            let (a, b) = (from.min(to), from.max(to));
            is_linked(world, a, b).then_some(Target::Link(a, b))
        }
        SelectedItem::Message(id) => {
            let record = RecordId(*id);
            let exists = world.flight(record).is_some() || timeline.log().get(record).is_some();
            exists.then_some(Target::Flight(record))
        }
    }
}
