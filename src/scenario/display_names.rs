//! The names under which people see a document's nodes, groups and settings.

use crate::sim::{DisplayName, DisplayNames, SettingTitle};

use super::schema::Reader;
use super::{Document, Group, LessonStep, Playground, ProblemKind};

pub(crate) const MAX_DISPLAY_NAME_CHARS: usize = 40;

/// Returns why a text cannot be a display name.
pub(crate) fn display_name_error(name: &str) -> Option<String> {
    if name.trim().is_empty() || name.contains(['\n', '\t']) || name.chars().count() > MAX_DISPLAY_NAME_CHARS {
        return Some(tr!("expected one line of up to {MAX_DISPLAY_NAME_CHARS} characters"));
    }
    None
}

impl Document {
    pub(super) fn display_names(&self) -> DisplayNames {
        let settings = self.dials.iter().map(|parameter| SettingTitle {
            group: parameter.group.clone(),
            setting: parameter.field.clone(),
            title: parameter.title.clone(),
        });
        DisplayNames {
            nodes: self.groups.iter().filter_map(|group| self.display_name_of(group)).collect(),
            characters: Vec::new(),
            settings: settings.collect(),
            replaced: None,
        }
    }

    /// Returns the names while a step is open, if its story has names of its own.
    pub(crate) fn display_names_in(&self, step: &LessonStep) -> Option<DisplayNames> {
        let story = step.story.as_ref()?;
        if story.names.is_empty() {
            return None;
        }
        Some(self.display_names_with(&story.names))
    }

    /// Returns the names in a playground, which numbers only replicas and the nodes of groups that can grow.
    pub(crate) fn playground_names(&self, playground: &Playground) -> DisplayNames {
        let mut names = self.display_names_with(&playground.names);
        for group in &self.groups {
            let prefix = group.node_prefix();
            let is_shared =
                |other: &Group| other.name != group.name && (other.node_prefix() == prefix || other.name == prefix);
            let is_taken = self.groups.iter().any(is_shared)
                || names.nodes.iter().any(|shown| shown.name == prefix)
                || playground.names.values().any(|name| name == prefix);
            let can_grow = self.has_calls() || playground.growing.contains(&group.name);
            if group.count == 1 && !can_grow && !is_taken {
                // An earlier entry for the prefix takes precedence.
                names.nodes.push(DisplayName { prefix: prefix.to_owned(), name: prefix.to_owned(), is_single: true });
            }
        }
        names
    }

    /// Returns the names with those of some nodes and groups replaced.
    pub(crate) fn display_names_with(&self, replacements: &crate::sim::SortedMap<String, String>) -> DisplayNames {
        let mut names = DisplayNames { replaced: Some(Box::new(self.display_names())), ..self.display_names() };
        for (target, name) in replacements.iter() {
            match self.groups.iter().find(|group| group.name == *target) {
                Some(group) => {
                    let prefix = group.node_prefix().to_owned();
                    names.nodes.insert(0, DisplayName { prefix, name: name.clone(), is_single: false });
                }
                None => names.characters.push((target.clone(), name.clone())),
            }
        }
        names
    }

    /// Returns the title of the parameter that controls a group's setting, which may be in either spelling.
    pub(crate) fn setting_title(&self, group: &str, setting: &str) -> Option<&str> {
        let field = self.kind_of(group)?.field(setting)?;
        let parameter = self.dials.iter().find(|parameter| parameter.group == group && parameter.field == field.name);
        parameter.map(|parameter| &*parameter.title)
    }

    fn display_name_of(&self, group: &Group) -> Option<DisplayName> {
        let name = group.display_name.clone()?;
        let prefix = group.node_prefix();
        let with_prefix = self.groups.iter().filter(|other| other.node_prefix() == prefix);
        let is_single = with_prefix.map(|other| u64::from(other.count)).sum::<u64>() == 1;
        Some(DisplayName { prefix: prefix.to_owned(), name, is_single })
    }

    /// Returns the groups that have this display name, or can have a node with it.
    pub(super) fn groups_shown_as(&self, name: &str) -> impl Iterator<Item = &Group> {
        let matches = move |shown: DisplayName| shown.name == name || shown.includes(name);
        self.groups.iter().filter(move |group| self.display_name_of(group).is_some_and(matches))
    }

    /// Returns what people call the node, group or zone with this name, in either spelling.
    pub(crate) fn display_name(&self, target: &str) -> String {
        let Some(group) = self.groups.iter().find(|group| group.name == target) else {
            let is_released = self.groups.iter().any(|group| group.matches_released_name(target));
            return if is_released { self.display_names().of_node(target).into_owned() } else { target.to_owned() };
        };
        match self.display_name_of(group) {
            Some(DisplayName { name, is_single: true, .. }) => name,
            // In an architecture, a label names the whole component.
            Some(DisplayName { name, .. }) if self.is_design() => name,
            Some(DisplayName { name, .. }) => tr!("the {name} group"),
            None => group.name.clone(),
        }
    }

    /// Reports a display name that would give two things the same name.
    pub(super) fn check_display_name(&self, group: &Group, reader: &mut Reader) {
        let Some(name) = &group.display_name else { return };
        let (same_prefix, others): (Vec<&Group>, Vec<&Group>) =
            self.groups.iter().partition(|other| other.node_prefix() == group.node_prefix());
        let has_name = |other: &&Group| {
            other.name == *name || other.node_prefix() == name || other.display_name.as_ref() == Some(name)
        };
        if let Some(message) = display_name_error(name) {
            reader.report_in(ProblemKind::InvalidName, "display_name", &message);
        } else if same_prefix.iter().any(|other| other.display_name != group.display_name) {
            reader.report_in(
                ProblemKind::Conflict,
                "display_name",
                "groups with the same prefix must have the same display name",
            );
        } else if others.iter().any(has_name) || self.zone_names().any(|zone| zone == name) {
            reader.report_in(
                ProblemKind::Duplicate,
                "display_name",
                &tr!("another group or a zone already uses the name \"{name}\""),
            );
        }
    }
}
