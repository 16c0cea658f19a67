//! References by name within a document: what each string refers to, which names to suggest, and renaming.

use std::borrow::Cow;

use crate::check::linear::Model;
use crate::model::names::Vocabulary;
use crate::model::{CHECKS, Fact, KINDS, Kind, engine_metrics, kind};
use crate::scenario::schema::{Schema, Shape};
use crate::scenario::{Document, STATES, Tree};
use crate::sim::{Field, FieldKind};
use crate::trace::KIND_WORDS;

use super::place;

/// The maximum number of a group's members that are suggested by name.
const MAX_MEMBERS: u32 = 20;

/// What a string in a document refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Names {
    /// Not a reference: free text or the definition of a name.
    Nothing,
    /// A kind of component.
    Kind,
    Group,
    /// A node, a group or a zone.
    Node,
    /// A group, or the kind of a standalone component.
    Placeable,
    /// A zone, which is defined by being named.
    Zone,
    /// A setting of the group that a sibling field names.
    Setting,
    /// A kind of event.
    Event,
    /// A state or a role.
    State,
    /// A metric.
    Measure,
    /// A metric or a protocol event.
    Told,
    /// A built-in check.
    Check,
    /// A property of this document.
    Promise,
    /// A parameter of this document.
    Dial,
    /// A model for linearizability checking.
    Model,
}

impl Names {
    /// Returns what the string at a path refers to. The path has no list indices.
    pub fn at(trail: &str) -> Names {
        match place::ends(trail) {
            ("groups", "kind") => Names::Kind,
            ("links", "between") | (_, "group") => Names::Group,
            (_, "between" | "node" | "targets" | "sides") => Names::Node,
            ("happened" | "conserved" | "linearizable", "at") => Names::Node,
            ("add", "what") => Names::Placeable,
            (_, "zones") => Names::Zone,
            (_, "field") => Names::Setting,
            ("happened", "what") => Names::Event,
            ("is", "state") => Names::State,
            ("measure", "name") | ("lines", "measure" | "of") | (_, "inside") => Names::Measure,
            (_, "entered" | "left") => Names::Told,
            (_, "named") => Names::Check,
            (_, "violated") => Names::Promise,
            ("dial", "dial") => Names::Dial,
            (_, "model") => Names::Model,
            _ => Names::Nothing,
        }
    }

    /// Returns whether names other than the suggested ones are allowed.
    pub fn open(self) -> bool {
        matches!(self, Names::Nothing | Names::Zone | Names::Measure | Names::Told)
    }

    /// Returns the name that forms show for a stored metric, event or state. Other names are unchanged.
    pub fn standard(self, name: &str) -> Cow<'_, str> {
        self.vocabulary(name).map_or(Cow::Borrowed(name), |vocabulary| vocabulary.standard(name))
    }

    /// Returns the name to store for a metric, event or state in either spelling. Other names are unchanged.
    pub fn released(self, name: &str) -> Cow<'_, str> {
        self.vocabulary(name).map_or(Cow::Borrowed(name), |vocabulary| vocabulary.released(name))
    }

    fn vocabulary(self, name: &str) -> Option<Vocabulary> {
        match self {
            Names::Event => Some(Vocabulary::Event),
            Names::State => Some(Vocabulary::Role),
            Names::Told if is_only_an_event(name) => Some(Vocabulary::Event),
            Names::Measure | Names::Told => Some(Vocabulary::Metric),
            _ => None,
        }
    }
}

/// Returns whether a name in either spelling belongs to a protocol event and to no metric.
fn is_only_an_event(name: &str) -> bool {
    let metric = Vocabulary::Metric.released(name);
    let mut metrics = KINDS.iter().flat_map(|kind| kind.metrics).map(|metric| metric.name).chain(engine_metrics());
    Fact::NAMES.contains(&&*Vocabulary::Event.released(name)) && !metrics.any(|known| known == metric)
}

/// Names that are known from running the document.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Known {
    /// The metrics that its components report.
    pub measures: Vec<&'static str>,
    /// The roles of its components.
    pub roles: Vec<String>,
}

/// A group in a draft, which may be invalid.
pub struct Written<'t> {
    pub name: &'t str,
    pub kind: Option<&'static Kind>,
    /// The prefix of its members' names.
    pub prefix: &'t str,
    pub count: u32,
}

/// Returns the groups of a draft.
pub fn groups(tree: &Tree) -> Vec<Written<'_>> {
    let Some(Tree::List(groups)) = place::get(tree, "groups") else { return Vec::new() };
    let one = |group| {
        let (name, prefix) = (place::text(group, "name"), place::text(group, "prefix"));
        let count = if let Some(Tree::Number(count)) = place::get(group, "count") { count.parse().ok() } else { None };
        Written {
            name,
            kind: kind(place::text(group, "kind")),
            prefix: if prefix.is_empty() { name } else { prefix },
            count: count.unwrap_or(1),
        }
    };
    groups.iter().map(one).collect()
}

/// Returns the component kind, given the name of a group or of one of its members.
pub fn kind_of(tree: &Tree, name: &str) -> Option<&'static Kind> {
    let groups = groups(tree);
    // A selector such as `@servers:leader` refers to a member of `servers`.
    let meant = name.strip_prefix('@').and_then(|meant| meant.split_once(':'));
    let name = meant.map_or(name, |(group, _)| group);
    let member = |group: &&Written| name.strip_prefix(group.prefix).is_some_and(|rest| rest.starts_with('-'));
    groups.iter().find(|group| group.name == name).or_else(|| groups.iter().find(member))?.kind
}

/// Returns the standard name of a setting of a group or node.
pub fn setting_name<'a>(tree: &Tree, group: &str, setting: &'a str) -> &'a str {
    kind_of(tree, group).map_or(setting, |kind| kind.setting_name(setting))
}

/// Returns the setting that the item enclosing a path refers to through its group, node or parameter.
pub fn setting_beside(tree: &Tree, at: &str) -> Option<(&'static Kind, &'static Field)> {
    let mut beside = place::around(at);
    while !beside.is_empty() {
        let said = |field: &str| place::text(tree, &format!("{beside}.{field}"));
        let (mut group, mut field) = (said("group"), said("field"));
        if group.is_empty() {
            group = said("node");
        }
        let dials = place::get(tree, "dials");
        if let Some(Tree::List(dials)) = dials.filter(|_| !said("dial").is_empty()) {
            let dial = dials.iter().find(|dial| place::text(dial, "name") == said("dial"))?;
            (group, field) = (place::text(dial, "group"), place::text(dial, "field"));
        }
        if !field.is_empty() {
            let kind = kind_of(tree, group)?;
            return Some((kind, kind.fields().iter().find(|known| known.name == field)?));
        }
        beside = place::around(beside);
    }
    None
}

/// Returns the names to suggest at a path, each with its label.
pub fn offered(names: Names, at: &str, tree: &Tree, known: &Known) -> Vec<(String, String)> {
    let same = |name: &str| (name.to_owned(), name.to_owned());
    let labeled = |name: &str| (name.to_owned(), names.standard(name).into_owned());
    let all = |stored: &mut dyn Iterator<Item = &str>| stored.map(labeled).collect::<Vec<_>>();
    let of = |list: &str, field: &str| match place::get(tree, list) {
        Some(Tree::List(items)) => items.iter().map(|item| same(place::text(item, field))).collect(),
        _ => Vec::new(),
    };
    let kinds = || KINDS.iter().map(|kind| (kind.name.to_owned(), kind.title.to_owned()));
    let groups = groups(tree);
    let mut groups_named = groups.iter().map(|group| group.name);
    match names {
        Names::Nothing => Vec::new(),
        Names::Kind => kinds().collect(),
        Names::Group => all(&mut groups_named),
        Names::Placeable => groups_named.map(same).chain(kinds()).collect(),
        Names::Node => {
            let mut all = all(&mut groups_named);
            for group in &groups {
                let members = (1..=group.count.min(MAX_MEMBERS)).map(|number| format!("{}-{number}", group.prefix));
                all.extend(members.map(|name| same(&name)));
            }
            all.extend(zones(tree).iter().map(|zone| same(zone)));
            // A task's demonstration can use selectors, which are resolved when it runs.
            if place::trail(at).starts_with("lesson.steps.tasks.show") {
                let means =
                    |group: &Written| known.roles.iter().map(|role| format!("@{}:{role}", group.name)).collect();
                let meant: Vec<String> = groups.iter().flat_map(|group| -> Vec<String> { means(group) }).collect();
                all.push(("@star".to_owned(), "the leader or primary (★)".to_owned()));
                all.extend(meant.iter().map(|name| same(name)));
            }
            all
        }
        Names::Zone => zones(tree).iter().map(|zone| same(zone)).collect(),
        Names::Setting => {
            let beside = place::around(at);
            let said = |field: &str| place::text(tree, &format!("{beside}.{field}"));
            let kind = kind_of(tree, if said("group").is_empty() { said("node") } else { said("group") });
            let option = |kind: &Kind, field: &Field| (field.name.to_owned(), kind.setting_name(field.name).to_owned());
            kind.map_or(Vec::new(), |kind| kind.fields().iter().map(|field| option(kind, field)).collect())
        }
        Names::Event => all(&mut KIND_WORDS.iter().chain(Fact::NAMES).copied()),
        Names::State => all(&mut STATES.into_iter().chain(known.roles.iter().map(|role| &**role))),
        Names::Measure => all(&mut known.measures.iter().copied()),
        Names::Told => all(&mut known.measures.iter().copied().chain(Fact::NAMES.iter().copied())),
        Names::Check => CHECKS.iter().map(|check| (check.name.to_owned(), check.brief.to_owned())).collect(),
        Names::Promise => match place::get(tree, "checks") {
            Some(Tree::List(checks)) => checks.iter().map(|check| same(promise_name(check))).collect(),
            _ => Vec::new(),
        },
        Names::Dial => of("dials", "name"),
        Names::Model => all(&mut Model::ALL.iter().map(|model| model.name())),
    }
}

/// Returns the name of an entry in `checks`.
pub fn promise_name(check: &Tree) -> &str {
    match check {
        Tree::Text(name) => name,
        Tree::Fields(fields) => fields.first().map_or("", |(word, inside)| match inside {
            Tree::Text(name) if word == "named" => name,
            inside => place::text(inside, "name"),
        }),
        _ => "",
    }
}

fn zones(tree: &Tree) -> Vec<String> {
    let mut all: Vec<String> = Vec::new();
    for list in ["groups", "regions"] {
        let Some(Tree::List(items)) = place::get(tree, list) else { continue };
        for item in items {
            let zones = if let Some(Tree::List(zones)) = place::get(item, "zones") { &zones[..] } else { &[] };
            let region = (list == "regions").then(|| place::text(item, "name"));
            let named = zones.iter().filter_map(|zone| if let Tree::Text(zone) = zone { Some(&**zone) } else { None });
            for zone in named.chain(region) {
                if !all.iter().any(|known| known == zone) {
                    all.push(zone.to_owned());
                }
            }
        }
    }
    all
}

/// A rename to apply to all references.
pub struct Renamed<'a> {
    /// The kind of name that changes.
    pub of: Names,
    pub from: &'a str,
    pub to: &'a str,
    /// For a group, the old and the new prefix of its members.
    pub members: Option<(&'a str, &'a str)>,
}

impl Renamed<'_> {
    /// Updates every reference in a document.
    pub fn follow(&self, tree: &mut Tree) {
        each_text(tree, Document::shape(), "", &mut |_, names, text| {
            if let Some(name) = self.now(names, text) {
                *text = name;
            }
        });
        if self.of == Names::Group {
            self.follow_shares(tree);
        }
    }

    /// Updates the tables of shares, in which group names are keys rather than values.
    fn follow_shares(&self, tree: &mut Tree) {
        let settings = KINDS.iter().flat_map(|kind| kind.fields());
        let mut names: Vec<&str> =
            settings.filter(|field| (field.kind)() == FieldKind::Shares).map(|field| field.name).collect();
        names.dedup();
        for group in place::list(tree, "groups").into_iter().flatten() {
            for name in &names {
                let at = format!("config.{name}");
                let Some(Tree::Fields(mut shares)) = place::get(group, &at).cloned() else { continue };
                shares
                    .iter_mut()
                    .filter(|(name, _)| name == self.from)
                    .for_each(|(name, _)| *name = self.to.to_owned());
                place::put(group, &at, Tree::Fields(shares));
            }
        }
    }

    fn now(&self, names: Names, text: &str) -> Option<String> {
        let named = match (self.of, names) {
            (Names::Group, Names::Group | Names::Node | Names::Placeable) => true,
            (of, names) => of == names,
        };
        if !named {
            return None;
        }
        if text == self.from {
            return Some(self.to.to_owned());
        }
        // A selector such as `@servers:leader`.
        if let Some(state) = text.strip_prefix('@').and_then(|meant| meant.strip_prefix(self.from)?.strip_prefix(':')) {
            return Some(format!("@{}:{state}", self.to));
        }
        let (from, to) = self.members?;
        let number = text.strip_prefix(from)?.strip_prefix('-')?;
        let member = !number.is_empty() && number.bytes().all(|digit| digit.is_ascii_digit());
        member.then(|| format!("{to}-{number}"))
    }
}

/// Visits each string with its path and what it refers to.
fn each_text(tree: &mut Tree, shape: Shape, at: &str, call: &mut dyn FnMut(&str, Names, &mut String)) {
    match (tree, shape) {
        (Tree::Fields(fields), Shape::Fields(parts) | Shape::Choice(parts)) => {
            for (name, inside) in fields {
                if let Some(part) = parts.iter().find(|part| part.name == name) {
                    let at = if at.is_empty() { name.clone() } else { format!("{at}.{name}") };
                    each_text(inside, (part.shape)(), &at, call);
                }
            }
        }
        (Tree::List(items), Shape::List(inner) | Shape::Pair(inner, _)) => {
            for (place, item) in items.iter_mut().enumerate() {
                each_text(item, inner(), &format!("{at}[{place}]"), call);
            }
        }
        (Tree::Text(text), Shape::Choice(_)) => call(at, Names::Check, text),
        (Tree::Text(text), Shape::Text) => call(at, Names::at(&place::trail(at)), text),
        _ => {}
    }
}

#[cfg(test)]
#[cfg(not(target_arch = "wasm32"))]
mod tests {
    use super::*;
    use crate::scenario::{builtin, builtins, schema};

    #[test]
    fn suggestions_show_standard_names_and_store_released_ones() {
        let measures = KINDS.iter().flat_map(|kind| kind.metrics).map(|metric| metric.name).chain(engine_metrics());
        let known = Known { measures: measures.collect(), roles: Vec::new() };
        for names in [Names::Measure, Names::Told, Names::State] {
            for (stored, shown) in offered(names, "", &Tree::Nothing, &known) {
                assert_eq!(names.released(&shown), stored);
            }
        }
        assert_eq!(Names::Measure.standard("sojourn"), "response time");
        assert_eq!(Names::Zone.released("response time"), "response time");
    }

    #[test]
    fn every_name_in_builtin_scenarios_is_suggested() {
        let mut seen = 0;
        for name in builtins() {
            let document = builtin(name).expect("built-in scenario");
            let whole = Tree::from_json(&schema::json(&document)).expect("valid JSON");
            each_text(&mut whole.clone(), Document::shape(), "", &mut |at, names, text| {
                let free = names.open() || text.starts_with('@') || names == Names::State;
                let member = names == Names::Node && kind_of(&whole, text).is_some();
                if !free && !member {
                    let offered = offered(names, at, &whole, &Known::default());
                    assert!(offered.iter().any(|(name, _)| name == text), "{name}: {at}: {text} is not a suggested {names:?}");
                    seen += 1;
                }
            });
        }
        assert!(seen > 1_000, "only {seen} references were checked");
    }
}
