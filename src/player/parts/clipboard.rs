//! Copy and paste of nodes.

use crate::model::{World, find_kind};
use crate::scenario::SimAction;
use crate::scene::Point;
use crate::sim::{NodeId, Value};
use crate::timeline::Timeline;

use super::notices::Notices;
use super::selection::is_linked;
use super::viewport::Viewport;

/// The offset of a pasted node from its original on both axes, in world units.
const PASTE_OFFSET: f32 = 70.0;

/// The copied nodes.
#[derive(Default)]
pub struct Clipboard(Vec<CopiedNode>);

struct CopiedNode {
    /// The node's group, or its kind if it belongs to none.
    template: String,
    name: String,
    settings: Vec<(&'static str, Value)>,
    position: Point,
    neighbors: Vec<String>,
}

impl Clipboard {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Copies the selected nodes. Keeps the previous contents if no node is selected.
    pub fn copy(&mut self, viewport: &Viewport, world: &World, notices: &mut Notices) {
        let copy = |id: NodeId| {
            let node = world.node(id)?;
            let fields = find_kind(node.kind)?.fields().iter();
            Some(CopiedNode {
                template: world.templates().get(node.template as usize)?.name.to_string(),
                name: world.released_name(id).to_owned(),
                settings: fields.filter_map(|field| Some((field.name, node.get(field.name)?))).collect(),
                position: viewport.position(id)?,
                neighbors: node.links.iter().map(|link| world.released_name(link.to).to_owned()).collect(),
            })
        };
        let nodes: Vec<CopiedNode> = viewport.selected_nodes(world).into_iter().filter_map(copy).collect();
        match nodes.as_slice() {
            [] => return notices.info("Select a node first."),
            [node] => notices
                .info(tr!("Copied {}. Press Y to paste.", world.find(&node.name).map_or("?", |id| world.name(id)))),
            _ => notices.info(tr!("Copied {} nodes. Press Y to paste.", nodes.len())),
        }
        self.0 = nodes;
    }

    /// Adds a copy of each node as one undo step and returns the new IDs. Copies are linked to each other as their
    /// originals were, and to the same outside nodes. After an error, the nodes added so far remain.
    pub fn paste(&self, timeline: &mut Timeline, viewport: &mut Viewport) -> Result<Vec<NodeId>, String> {
        let first_action = timeline.applied_count();
        let pasted = self.add_nodes(timeline, viewport).and_then(|added| {
            self.add_links(&added, timeline)?;
            viewport.stop_fitting();
            Ok(added.into_iter().map(|(id, _)| id).collect())
        });
        timeline.group_for_undo(first_action);
        pasted
    }

    fn add_nodes(&self, timeline: &mut Timeline, viewport: &mut Viewport) -> Result<Vec<(NodeId, String)>, String> {
        let mut added = Vec::new();
        for original in &self.0 {
            timeline.perform(SimAction::Add { what: original.template.clone(), name: None })?;
            let Some((id, node)) = timeline.run().world.nodes().last() else { continue };
            let name = timeline.run().world.released_name(id).to_owned();
            let mut changed = original.settings.clone();
            changed.retain(|(field, value)| node.get(field).as_ref() != Some(value));
            for (field, value) in changed {
                timeline.perform(SimAction::Set { node: name.clone(), field: field.to_owned(), value })?;
            }
            viewport.pin(&name, Point::new(original.position.x + PASTE_OFFSET, original.position.y + PASTE_OFFSET));
            added.push((id, name));
        }
        Ok(added)
    }

    fn add_links(&self, added: &[(NodeId, String)], timeline: &mut Timeline) -> Result<(), String> {
        for (original, (id, name)) in self.0.iter().zip(added) {
            for neighbor in &original.neighbors {
                let copy = self.0.iter().position(|other| other.name == *neighbor).map(|index| &added[index].1);
                let neighbor = copy.unwrap_or(neighbor);
                let world = &timeline.run().world;
                let Some(other) = world.find_released(neighbor) else { continue };
                if other != *id && !is_linked(world, *id, other) && !is_linked(world, other, *id) {
                    timeline.perform(SimAction::Wire { between: (name.clone(), neighbor.clone()) })?;
                }
            }
        }
        Ok(())
    }
}
