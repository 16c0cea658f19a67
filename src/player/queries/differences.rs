//! How the inputs of two runs differ: their settings, components, links, actions and seeds.

use crate::model::names::{Spelling, describe_value, spell_value};
use crate::model::{KindInfo, find_kind};
use crate::scenario::{Document, Tree};
use crate::sim::{Config, Field, Micros, SortedMap, Value};
use crate::systems::traffic::{CallConfig, call_settings_kind};
use crate::timeline::Timeline;

/// One way in which B differs from A.
#[derive(Clone)]
pub struct Difference {
    /// The change from A to B.
    pub change: String,
    /// A name for A and a name for B.
    pub sides: [String; 2],
}

impl Difference {
    fn of_value(name: &str, [old, new]: [&str; 2]) -> Difference {
        Difference { change: tr!("{name}: {old} → {new}"), sides: [old, new].map(|value| tr!("{name}: {value}")) }
    }

    fn of_setting(owner: &str, key: &str, [old, new]: [&str; 2]) -> Difference {
        let name = if key == "count" { tr!("replicas") } else { key.replace(['_', '.'], " ") };
        Difference {
            change: format!("{owner}: {name} {old} → {new}"),
            sides: [old, new].map(|value| format!("{owner}: {name} {value}")),
        }
    }

    /// Describes something that only one side has, B if `is_in_b`.
    fn of_presence(change: String, owner: &str, is_in_b: bool) -> Difference {
        let side = |has: bool| if has { tr!("with {owner}") } else { tr!("without {owner}") };
        Difference { change, sides: [side(!is_in_b), side(is_in_b)] }
    }
}

/// A group's name, or the names of a link's two groups.
type Owner<'a> = Vec<&'a str>;
/// Settings by their standard names, formatted for people.
type SettingTexts = SortedMap<String, String>;

/// Returns how the groups and links of `b` differ from those of `a`.
pub fn design_differences(a: &Document, b: &Document) -> Vec<Difference> {
    let (before, after) = (settings(a), settings(b));
    let has_group = |document: &Document, name: &str| document.groups.iter().any(|group| group.name == name);
    let shown = |owner: &Owner| {
        let ends = owner.iter().map(|group| if has_group(b, group) { b } else { a }.display_name(group));
        ends.collect::<Vec<_>>().join(" → ")
    };
    // The links of an added or removed group are part of that one change.
    let is_own_change =
        |owner: &Owner, other: &Document| owner.len() == 1 || owner.iter().all(|end| has_group(other, end));
    let mut changes = Vec::new();
    for owner in after.keys().filter(|owner| !before.contains_key(*owner) && is_own_change(owner, a)) {
        let owner = shown(owner);
        changes.push(Difference::of_presence(tr!("with {owner}"), &owner, true));
    }
    for (owner, old) in before.iter() {
        let Some(new) = after.get(owner) else {
            let name = shown(owner);
            changes
                .extend(is_own_change(owner, b).then(|| Difference::of_presence(tr!("without {name}"), &name, false)));
            continue;
        };
        for key in old.keys().chain(new.keys().filter(|key| !old.contains_key(*key))) {
            let values = [old, new].map(|values| values.get(key).map_or("default", String::as_str));
            let title = b.setting_title(owner[0], key).filter(|_| owner.len() == 1);
            changes.extend((values[0] != values[1]).then(|| match title {
                Some(title) => Difference::of_value(title, values),
                None => Difference::of_setting(&shown(owner), key, values),
            }));
        }
    }
    changes
}

/// Returns how the actions and the seed of `b` differ from those of `a`.
pub fn run_differences(a: &Timeline, b: &Timeline) -> Vec<Difference> {
    let standard_actions = |timeline: &Timeline| -> Vec<_> {
        timeline.actions().iter().map(|timed| (timed.at, timed.act.with_standard_names(timeline.document()))).collect()
    };
    let only_in = |own: &Timeline, other: &Timeline| {
        let others = standard_actions(other);
        let actions = standard_actions(own).into_iter().filter(|timed| !others.contains(timed));
        actions.map(|(_, action)| action.describe_for(own.document())).collect::<Vec<_>>()
    };
    let quoted = |action: &str| tr!("“{action}”");
    let only_in_b = |action: &String| Difference::of_presence(action.clone(), &quoted(action), true);
    let only_in_a = |action: &String| Difference::of_presence(tr!("only in A: {action}"), &quoted(action), false);
    let mut changes: Vec<_> = only_in(b, a).iter().map(only_in_b).collect();
    changes.extend(only_in(a, b).iter().map(only_in_a));
    let seeds = [a, b].map(|side| tr!("seed {:x}", side.seed()));
    changes.extend((a.seed() != b.seed()).then(|| Difference { change: seeds[1].clone(), sides: seeds }));
    changes
}

/// Returns the settings of each group and link, with the defaults of those that the document omits.
fn settings(document: &Document) -> SortedMap<Owner<'_>, SettingTexts> {
    let tree = document.to_standard_tree();
    let written = |list: &str, index: usize, mut values: SettingTexts| {
        if let Some(Tree::List(items)) = tree.field(list) {
            items.get(index).into_iter().for_each(|item| flatten("", item, &mut values));
        }
        values
    };
    let groups = document.groups.iter().enumerate().map(|(index, group)| {
        let defaults = find_kind(&group.kind).map(|kind| defaults(kind, kind.fields()));
        (vec![&*group.name], written("groups", index, defaults.unwrap_or_default()))
    });
    let links = document.links.iter().enumerate().map(|(index, link)| {
        let defaults = link.call.as_ref().map(|_| defaults(call_settings_kind(), CallConfig::FIELDS));
        (vec![&*link.between.0, &*link.between.1], written("links", index, defaults.unwrap_or_default()))
    });
    groups.chain(links).collect()
}

fn defaults(kind: &KindInfo, fields: &[Field]) -> SettingTexts {
    let text = |field: &Field| describe_value(&spell_value(field, &(field.default)(), Spelling::Standard));
    fields.iter().map(|field| (kind.setting_name(field.name).to_owned(), tidy(&text(field)))).collect()
}

/// Drops a whole number's decimal point, and calls a zero duration "none", as in "no timeout".
fn tidy(value: &str) -> String {
    let is_zero_duration = value.ends_with('s') && Micros::parse(value) == Ok(Micros::ZERO);
    if is_zero_duration { tr!("none") } else { value.trim_end_matches(".0").to_owned() }
}

fn flatten(key: &str, tree: &Tree, values: &mut SettingTexts) {
    match tree {
        _ if matches!(key, "position" | "tier" | "title" | "display_name" | "between") => {}
        Tree::Fields(fields) => {
            let is_table = matches!(key, "" | "config" | "call");
            let path = |name: &str| if is_table { name.to_owned() } else { format!("{key}.{name}") };
            fields.iter().for_each(|(name, inner)| flatten(&path(name), inner, values));
        }
        Tree::Text(text) | Tree::Number(text) => values.insert(key.to_owned(), tidy(text)),
        Tree::Flag(on) => values.insert(key.to_owned(), describe_value(&Value::Flag(*on))),
        other => values.insert(key.to_owned(), other.json().replace('"', "")),
    }
}
