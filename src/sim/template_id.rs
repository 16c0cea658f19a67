//! The index of a template in a world.

use super::{Node, NodeId, Payload, Template, World};

/// It is not the index of a group in a document, because a run can add and remove groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TemplateId(pub(super) u32);

impl TemplateId {
    /// Returns the plain number that released types and functions use.
    pub fn raw(self) -> u32 {
        self.0
    }
}

impl<P: Payload> Node<P> {
    pub(crate) fn template_id(&self) -> TemplateId {
        TemplateId(self.template)
    }
}

impl<P: Payload> Template<P> {
    /// Returns the templates that get new calls from its nodes.
    pub(crate) fn callees(&self) -> impl Iterator<Item = TemplateId> {
        self.active_calls().map(|(callee, _)| TemplateId(*callee))
    }
}

impl<P: Payload> World<P> {
    pub(crate) fn template(&self, id: TemplateId) -> &Template<P> {
        &self.templates()[id.0 as usize]
    }

    pub(crate) fn find_template(&self, name: &str) -> Option<TemplateId> {
        let index = self.templates().iter().position(|template| *template.name == *name)?;
        Some(TemplateId(index as u32))
    }

    pub(crate) fn members_of(&self, id: TemplateId) -> &[NodeId] {
        self.members(id.0 as usize)
    }

    pub(crate) fn nodes_of(&self, id: TemplateId) -> impl Iterator<Item = &Node<P>> {
        self.members_of(id).iter().filter_map(|member| self.node(*member))
    }
}
