//! The catalogs of components and checks. Suggestions come first: components that work with those in the draft, and
//! checks that built-in scenarios use with similar components.

use crate::model::{CHECKS, CheckKind, Family, KINDS, KindInfo, find_kind};
use crate::scenario::{Tree, builtin, builtins};
use crate::sim::CompactSort;

use super::references::{DraftGroup, draft_groups, link_index, property_name};
use super::{Editor, Preset, defaults, path};

/// A category in the component catalog.
pub struct Category {
    pub title: &'static str,
    pub kinds: Vec<&'static KindInfo>,
}

/// An entry in the check catalog.
pub struct CheckEntry {
    pub check: &'static CheckKind,
    /// Whether a built-in scenario with similar components uses the check.
    pub near: bool,
}

/// The component kinds and the checks of each built-in scenario.
pub(super) type BuiltinChecks = Vec<(Vec<String>, Vec<String>)>;

pub(super) fn builtin_checks() -> BuiltinChecks {
    let documents = builtins().filter_map(|name| builtin(name).ok());
    let summarize = |document: crate::scenario::Document| {
        let checks = document.check_names().into_iter().map(str::to_owned).collect();
        (document.groups.into_iter().map(|group| group.kind).collect(), checks)
    };
    documents.map(summarize).collect()
}

/// The heading of each component family.
const FAMILIES: [(Family, &str); 5] = [
    (Family::People, "Clients and load"),
    (Family::Edge, "Routing and gateways"),
    (Family::Work, "Services and workers"),
    (Family::Storage, "Storage"),
    (Family::Control, "Coordination and control"),
];

/// Returns whether two kinds exchange messages.
pub fn are_compatible(a: &KindInfo, b: &KindInfo) -> bool {
    a.talks_to.contains(&b.name) || b.talks_to.contains(&a.name)
}

/// Returns the kinds that exchange messages with this one and that a user can add.
pub fn compatible_kinds(kind: &KindInfo) -> impl Iterator<Item = &'static KindInfo> {
    KINDS.iter().filter(move |other| other.is_placeable() && are_compatible(kind, other))
}

/// Returns two groups that are not linked yet, preferring a pair that exchanges messages.
pub(super) fn find_unlinked_pair(tree: &Tree) -> Option<(String, String)> {
    let groups = draft_groups(tree);
    let pairs = || groups.iter().enumerate().flat_map(|(index, a)| groups[index..].iter().map(move |b| (a, b)));
    let is_unlinked = |(a, b): &(&DraftGroup, &DraftGroup)| !are_linked(tree, a.name, b.name);
    let is_compatible =
        |(a, b): &(&DraftGroup, &DraftGroup)| a.kind.zip(b.kind).is_some_and(|(a, b)| are_compatible(a, b));
    let pair = pairs().filter(is_unlinked).find(is_compatible).or_else(|| pairs().find(is_unlinked));
    pair.map(|(a, b)| (a.name.to_owned(), b.name.to_owned()))
}

fn are_linked(tree: &Tree, a: &str, b: &str) -> bool {
    link_index(tree, a, b).is_some()
}

/// Returns the groups that can serve requests forwarded by `caller`, among itself and those linked to it.
pub(super) fn possible_backends<'t>(tree: &'t Tree, caller: &str) -> Vec<&'t str> {
    let serves = |group: &DraftGroup| group.kind.is_some_and(|kind| kind.call_role.serves_requests());
    let is_reachable = |group: &DraftGroup| group.name == caller || are_linked(tree, caller, group.name);
    draft_groups(tree)
        .into_iter()
        .filter(|group| serves(group) && is_reachable(group))
        .map(|group| group.name)
        .collect()
}

fn family_rank(kind: &KindInfo) -> usize {
    FAMILIES.iter().position(|(family, _)| *family == kind.family).unwrap_or(0)
}

impl Editor {
    /// Returns the components that match a search, by category. Those that work with the draft's components come first.
    pub fn component_catalog(&self, search: &str) -> Vec<Category> {
        let query = search.trim().to_ascii_lowercase();
        let mentions = |kind: &KindInfo, word: &str| {
            [kind.name, kind.title, kind.about].iter().any(|text| text.to_ascii_lowercase().contains(word))
                || Preset::for_kind(kind.name).is_some_and(|preset| preset.matches(word))
        };
        let words = || query.split_whitespace();
        // If no kind matches all words, match any, so that "web server" finds a server.
        let matches_all = KINDS.iter().any(|kind| words().all(|word| mentions(kind, word)));
        let matches = |kind: &&'static KindInfo| {
            kind.is_placeable()
                && if matches_all {
                    words().all(|word| mentions(kind, word))
                } else {
                    words().any(|word| mentions(kind, word))
                }
        };
        let present: Vec<&KindInfo> = draft_groups(self.tree()).iter().filter_map(|group| group.kind).collect();
        let is_suggested = |kind: &&'static KindInfo| {
            present.iter().any(|other| are_compatible(kind, other))
                && present.iter().all(|other| other.name != kind.name)
        };
        let suggested = Category {
            title: "Suggested for your components",
            kinds: KINDS.iter().filter(is_suggested).filter(matches).collect(),
        };
        let rest = FAMILIES.iter().map(|(family, title)| {
            let in_family = |kind: &&'static KindInfo| kind.family == *family;
            Category { title, kinds: KINDS.iter().filter(in_family).filter(matches).collect() }
        });
        std::iter::once(suggested).chain(rest).filter(|category| !category.kinds.is_empty()).collect()
    }

    /// Returns the matching checks that the draft lacks, with the suggested ones first.
    pub fn check_catalog(&self, search: &str) -> Vec<CheckEntry> {
        let query = search.trim().to_ascii_lowercase();
        let present: Vec<&str> =
            draft_groups(self.tree()).iter().filter_map(|group| group.kind).map(|kind| kind.name).collect();
        let existing: Vec<&str> = path::items(self.tree(), "checks").iter().map(property_name).collect();
        // Suggest a check if the draft has at least half the kinds of a built-in scenario that uses it.
        let is_suggested = |check: &CheckKind| {
            self.builtin_checks.iter().flat_map(|scenarios| scenarios.iter()).any(|(kinds, checks)| {
                let shared = kinds.iter().filter(|kind| present.contains(&kind.as_str())).count();
                checks.iter().any(|name| name == check.name) && 2 * shared >= kinds.len()
            })
        };
        let matches = |check: &&'static CheckKind| {
            let texts = [check.name, check.brief, check.promise];
            !existing.contains(&check.name)
                && (query.is_empty() || texts.iter().any(|text| text.to_ascii_lowercase().contains(&query)))
        };
        let mut entries: Vec<CheckEntry> =
            CHECKS.iter().filter(matches).map(|check| CheckEntry { check, near: is_suggested(check) }).collect();
        entries.compact_sort_by_key(|entry| !entry.near);
        entries
    }

    /// Returns a hint and the kinds to add if a group has no compatible neighbor, lacks a required component, or has
    /// producers but no consumers.
    pub fn missing(&self, group: &str) -> Option<(&'static str, Vec<&'static KindInfo>)> {
        let groups = draft_groups(self.tree());
        let kind = groups.iter().find(|other| other.name == group)?.kind?;
        if self.last_valid.calls().any(|(from, to)| from == group || to == group) {
            return None;
        }
        let neighbors = groups.iter().filter(|other| are_linked(self.tree(), group, other.name));
        let neighbors: Vec<&KindInfo> =
            neighbors.filter_map(|other| other.kind).filter(|other| are_compatible(kind, other)).collect();
        let is_frontend = |other: &KindInfo| matches!(other.family, Family::People | Family::Edge);
        if neighbors.is_empty() {
            return Some(("Not connected to a compatible component. Add one:", compatible_kinds(kind).collect()));
        }
        let missing = kind.required_peer.filter(|peer| neighbors.iter().all(|kind| kind.name != *peer));
        let required: Vec<&'static KindInfo> = missing.and_then(find_kind).into_iter().collect();
        if !required.is_empty() {
            return Some(("A required component is missing. Add it:", required));
        }
        // Only some kinds need consumers: a queue does, but a server handles its requests itself.
        let serves = |other: &KindInfo| other.call_role.serves_requests() || other.name == kind.name;
        let is_consumer = |other: &&'static KindInfo| other.family == Family::Work && !serves(other);
        let consumers: Vec<&'static KindInfo> = compatible_kinds(kind).filter(is_consumer).collect();
        let lacks_consumer =
            !is_frontend(kind) && !consumers.is_empty() && neighbors.iter().all(|other| is_frontend(other));
        lacks_consumer.then_some(("No component consumes its output. Add one:", consumers))
    }

    /// Adds a group of a kind and links it to compatible groups. Clients and gateways are inserted before their
    /// backends, and all other kinds at the end.
    pub(super) fn add_group(&mut self, name: &str) -> Result<(), String> {
        let kind = find_kind(name).ok_or_else(|| tr!("Unknown component kind “{name}”."))?;
        let groups = draft_groups(self.tree());
        let name = defaults::unique_name(kind.name, groups.iter().flat_map(|group| [group.name, group.display_name]));
        // Requests flow from earlier groups to later ones.
        let is_backend = |group: &DraftGroup| {
            group.kind.is_some_and(|other| are_compatible(kind, other) && family_rank(other) > family_rank(kind))
        };
        let is_frontend = matches!(kind.family, Family::People | Family::Edge);
        let index = groups.iter().position(is_backend).filter(|_| is_frontend).unwrap_or(groups.len());
        let compatible: Vec<&str> = groups
            .iter()
            .filter(|group| group.kind.is_some_and(|other| are_compatible(kind, other)))
            .map(|group| group.name)
            .collect();
        // Clients connect only to entry points, not to groups behind another group that they could call.
        let is_behind_other =
            |index: usize| compatible[..index].iter().any(|front| are_linked(self.tree(), front, compatible[index]));
        // Likewise, a new backend is not linked to clients that already reach it through a gateway.
        let kind_of = |name: &str| groups.iter().find(|group| group.name == name).and_then(|group| group.kind);
        let has_family = |name: &str, family| kind_of(name).is_some_and(|kind| kind.family == family);
        let uses_gateway = |clients: &str| {
            compatible.iter().any(|front| has_family(front, Family::Edge) && are_linked(self.tree(), clients, front))
        };
        let linked = (0..compatible.len()).filter(|index| match kind.family {
            Family::People => !is_behind_other(*index),
            Family::Edge => true,
            _ => !has_family(compatible[*index], Family::People) || !uses_gateway(compatible[*index]),
        });
        let mut links: Vec<String> = linked.map(|index| compatible[index].to_owned()).collect();
        // A peer-to-peer kind needs several members and a link within the group.
        let is_peer_to_peer = kind.talks_to.contains(&kind.name) && !kind.call_role.serves_requests();
        if is_peer_to_peer {
            links.push(name.clone());
        }
        let text = |text: &str| Tree::Text(text.to_owned());
        let group = Tree::Fields(vec![
            ("name".to_owned(), text(&name)),
            ("kind".to_owned(), text(kind.name)),
            ("count".to_owned(), Tree::Number(if is_peer_to_peer { "3" } else { "1" }.to_owned())),
        ]);
        self.restructure(|tree| {
            match path::list_mut(tree, "groups") {
                Some(items) => items.insert(index.min(items.len()), group),
                None => path::push(tree, "groups", group),
            }
            for other in &links {
                let between = Tree::List(vec![text(other), text(&name)]);
                // Use a delay long enough for the messages to be visible on the canvas.
                let params = ["median", "p99"].into_iter().zip(["40ms", "80ms"]);
                let params = Tree::Fields(params.map(|(name, duration)| (name.to_owned(), text(duration))).collect());
                let delay = Tree::Fields(vec![("lognormal".to_owned(), params)]);
                let link = vec![("between".to_owned(), between), ("delay".to_owned(), delay)];
                path::push(tree, "links", Tree::Fields(link));
            }
        });
        self.reveal(&format!("groups[{index}]"));
        Ok(())
    }
}
