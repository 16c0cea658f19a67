//! Selectors, with which an action in a task's demonstration picks a node by its state: `@leader`, `@servers:follower`,
//! `@star`.

use crate::model::World;
use crate::model::names::Vocabulary;
use crate::scenario::condition::is_in;
use crate::scenario::schema::{self, Reader, Schema, Shape};
use crate::scenario::{Problem, Tree};
use crate::sim::{NodeId, Status, Value};

use super::Act;

/// The prefix of a selector, which picks a node by its state or role.
const SELECTOR_PREFIX: char = '@';
/// The pseudo-state of a node that is marked with a star on the canvas.
const STAR: &str = "star";

/// An unresolved action. A name in it may be the selector `@STATE` or `@GROUP:STATE`, which resolves to the first
/// node in that state or role when the action is performed.
#[derive(Clone, Debug, PartialEq)]
pub struct Meant(Tree);

impl Schema for Meant {
    fn blank() -> Meant {
        Meant(Tree::Nothing)
    }
    fn shape() -> Shape {
        Act::shape()
    }
    fn read(&mut self, tree: &Tree, _: &mut Reader) {
        self.0 = tree.clone();
    }
    fn to_tree(&self) -> Tree {
        self.0.clone()
    }
}

impl Meant {
    /// Parses the action without resolving its selectors.
    ///
    /// # Errors
    /// Returns the problems of a malformed action.
    pub(in crate::scenario) fn written(&self) -> Result<Act, Vec<Problem>> {
        schema::read(&self.0)
    }

    /// Returns the parameter and its new value, if this action sets a parameter.
    pub fn turns(&self) -> Option<(&str, Value)> {
        let (Some(Tree::Text(dial)), to) = (self.0.field("dial")?.field("dial"), self.0.field("dial")?.field("value")?)
        else {
            return None;
        };
        Some((dial, schema::read(to).ok()?))
    }

    /// Returns the action with its selectors resolved against the current state of `world`.
    ///
    /// # Errors
    /// Fails if no node matches a selector or the action is malformed.
    pub fn now(&self, world: &World) -> Result<Act, String> {
        let mut tree = self.0.clone();
        resolve_selectors(&mut tree, world)?;
        schema::read(&tree).map_err(|problems| problems.first().map_or(String::new(), ToString::to_string))
    }
}

/// Returns the node or group that a name refers to: `servers` for `@servers:leader`, and `None` for `@leader`.
pub(in crate::scenario) fn named_in(name: &str) -> Option<&str> {
    match name.strip_prefix(SELECTOR_PREFIX) {
        None => Some(name),
        Some(meant) => meant.split_once(':').map(|(group, _)| group),
    }
}

fn resolve_selectors(tree: &mut Tree, world: &World) -> Result<(), String> {
    match tree {
        Tree::Text(text) => {
            if let Some(meant) = text.strip_prefix(SELECTOR_PREFIX) {
                let id = find(meant, world).ok_or_else(|| tr!("no node matches “{meant}” right now"))?;
                *text = world.name(id).to_owned();
            }
            Ok(())
        }
        Tree::List(all) => all.iter_mut().try_for_each(|one| resolve_selectors(one, world)),
        Tree::Fields(all) => all.iter_mut().try_for_each(|(_, one)| resolve_selectors(one, world)),
        _ => Ok(()),
    }
}

fn find(meant: &str, world: &World) -> Option<NodeId> {
    let (group, state) = meant.split_once(':').map_or((None, meant), |(group, state)| (Some(group), state));
    let state = &*Vocabulary::Role.released(state);
    let here = |id: NodeId| group.is_none_or(|group| world.is_called(id, group));
    let fits = |node: &crate::model::Node| match state {
        STAR => node.status == Status::Up && node.look().star,
        // A node that is down may still have the role on its disk.
        state => is_in(node, state) && (node.status == Status::Up || *node.look().role != *state),
    };
    world.nodes().find(|(id, node)| here(*id) && fits(node)).map(|(id, _)| id)
}
