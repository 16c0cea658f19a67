//! Finds a group in a document, and the template that runs it in a world.
//!
//! Their indices are equal only until a part is added or removed. So each has its own type, and names connect the two.

use std::ops::{Index, IndexMut};

use crate::sim::TemplateId;

use super::{Document, Group, Run};

/// An index into [`Document::groups`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GroupIndex(usize);

impl Index<GroupIndex> for Vec<Group> {
    type Output = Group;
    fn index(&self, index: GroupIndex) -> &Group {
        &self[index.0]
    }
}

impl IndexMut<GroupIndex> for Vec<Group> {
    fn index_mut(&mut self, index: GroupIndex) -> &mut Group {
        &mut self[index.0]
    }
}

impl Document {
    pub(crate) fn group(&self, name: &str) -> Option<&Group> {
        self.groups.iter().find(|group| group.name == name)
    }

    pub(crate) fn indexed_groups(&self) -> impl Iterator<Item = (GroupIndex, &Group)> {
        self.groups.iter().enumerate().map(|(index, group)| (GroupIndex(index), group))
    }
}

impl Run {
    /// Returns the groups that the run has now.
    pub(crate) fn groups(&self) -> impl DoubleEndedIterator<Item = (TemplateId, &Group)> {
        self.structure().groups.iter().filter_map(|group| Some((self.world.find_template(&group.name)?, group)))
    }

    /// Returns `None` for a group that has been removed, and for a node that was added without a group.
    pub(crate) fn group(&self, template: TemplateId) -> Option<&Group> {
        self.structure().group(&self.world.template(template).name)
    }

    /// Returns a group as it was at the start, or as it is now if it was added later.
    pub(crate) fn initial_group(&self, template: TemplateId) -> Option<&Group> {
        self.document().group(&self.world.template(template).name).or_else(|| self.group(template))
    }
}
