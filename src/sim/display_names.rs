//! Display names: what people call nodes whose released names must stay as they are in digests, links and JSON.

use std::borrow::Cow;

/// The display name of the nodes that have one prefix.
#[derive(Clone, Debug)]
pub(crate) struct DisplayName {
    pub prefix: String,
    pub name: String,
    /// Whether the run starts with one such node, which is then shown without its number.
    pub is_single: bool,
}

/// The title of the parameter that controls a setting of a group.
#[derive(Clone, Debug)]
pub(crate) struct SettingTitle {
    pub group: String,
    pub setting: String,
    pub title: String,
}

/// Converts the released names of nodes and settings to what people see.
#[derive(Clone, Debug, Default)]
pub(crate) struct DisplayNames {
    pub nodes: Vec<DisplayName>,
    /// The released names of single nodes that have a name of their own, with that name.
    pub characters: Vec<(String, String)>,
    pub settings: Vec<SettingTitle>,
    /// The names that these replace for a while. Input still accepts them.
    pub replaced: Option<Box<DisplayNames>>,
}

impl DisplayNames {
    pub fn of_setting(&self, group: &str, setting: &str) -> Option<&str> {
        self.settings.iter().find(|entry| entry.group == group && entry.setting == setting).map(|entry| &*entry.title)
    }

    /// Returns the display name that replaces a prefix.
    pub fn of_prefix(&self, prefix: &str) -> Option<&str> {
        self.nodes.iter().find(|entry| entry.prefix == prefix).map(|entry| &*entry.name)
    }

    /// Returns a node's display name. If its released name is the display name of another node, it gets the prefix
    /// `lone-`, so that no two nodes look the same.
    pub fn of_node<'a>(&'a self, released: &'a str) -> Cow<'a, str> {
        if let Some((_, name)) = self.characters.iter().find(|(node, _)| node == released) {
            return Cow::Borrowed(name);
        }
        let renamed = self.nodes.iter().find_map(|entry| Some((entry, ordinal(released, &entry.prefix)?)));
        match renamed {
            Some((entry, "1")) if entry.is_single => Cow::Borrowed(&entry.name),
            Some((entry, ordinal)) => Cow::Owned(format!("{}-{ordinal}", entry.name)),
            None if self.nodes.iter().any(|entry| entry.includes(released)) => Cow::Owned(format!("lone-{released}")),
            None => Cow::Borrowed(released),
        }
    }
}

impl DisplayName {
    /// Returns whether a current or future node with this prefix is shown as `name`.
    pub fn includes(&self, name: &str) -> bool {
        match ordinal(name, &self.name) {
            Some(ordinal) => !(self.is_single && ordinal == "1"),
            None => self.is_single && name == self.name,
        }
    }
}

/// Returns the digits of a name of the form `prefix-7`.
fn ordinal<'a>(name: &'a str, prefix: &str) -> Option<&'a str> {
    let digits = name.strip_prefix(prefix)?.strip_prefix('-')?;
    (!digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())).then_some(digits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_node_gets_a_name_of_its_own() {
        let entry =
            |prefix: &str, name: &str, is_single| DisplayName { prefix: prefix.into(), name: name.into(), is_single };
        let names = DisplayNames {
            nodes: vec![entry("address", "balancer", true), entry("copy", "replica", false)],
            characters: vec![("copy-2".into(), "Ana".into())],
            ..DisplayNames::default()
        };
        for (released, shown) in [
            ("address-1", "balancer"),
            ("address-2", "balancer-2"),
            ("copy-1", "replica-1"),
            ("copy-2", "Ana"),
            ("copy-a-1", "copy-a-1"),
            ("balancer", "lone-balancer"),
            ("balancer-1", "balancer-1"),
            ("balancer-2", "lone-balancer-2"),
            ("replica", "replica"),
            ("replica-1", "lone-replica-1"),
        ] {
            assert_eq!(names.of_node(released), shown);
        }
    }
}
