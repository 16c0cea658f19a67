//! Updates the references to a group, a parameter, a property, a chart or a zone when its name changes.

use crate::model::KINDS;
use crate::scenario::schema::Schema;
use crate::scenario::{Document, Tree};
use crate::sim::{FieldKind, Naming, distinct};

use super::path;
use super::references::{Reference, draft_groups, for_each_text};

/// Returns the new name for a reference, or `None` if it stays the same.
type NewName<'a> = &'a dyn Fn(Reference, &str) -> Option<String>;

/// The tables of a lesson step whose keys are parameters or `GROUP.SETTING`.
const STEP_SETTINGS: [&str; 3] = ["setup.settings", "compare", "challenge.fix"];

/// The place in a link of the group for which it is the fallback.
pub(super) const FALLBACK_PATH: &str = "call.fallback_for";

/// Updates the references before the text at `path` becomes `to`. Does nothing if that text is not a name.
pub(super) fn before_write(tree: &mut Tree, last_valid: &Document, path: &str, to: &str) {
    let (key_path, from) = (path::without_indices(path), path::text(tree, path).to_owned());
    let mut names = vec![from.clone()];
    let target = match &*key_path {
        _ if from == to => return,
        "groups.prefix" => return rename_group(tree, path, to),
        _ if from.is_empty() => return,
        "groups.name" => return rename_group(tree, path, to),
        "dials.name" => {
            names.extend(last_valid.find_parameter(&from).map(|parameter| last_valid.parameter_name(parameter)));
            Reference::Parameter
        }
        "vitals.title" => Reference::Chart,
        _ if key_path.starts_with("checks.") && key_path.ends_with(".name") => Reference::Property,
        _ => return,
    };
    replace(tree, &|reference, text| (reference == target && names.iter().any(|name| name == text)).then(|| to.into()));
}

/// Updates the references to a zone or a region.
pub(super) fn rename_zone(tree: &mut Tree, from: &str, to: &str) {
    replace(tree, &|reference, text| {
        (matches!(reference, Reference::Zone | Reference::Node) && text == from).then(|| to.to_owned())
    });
}

/// The names under which a document refers to a group and its members.
struct GroupNames {
    name: String,
    prefix: String,
}

impl GroupNames {
    fn of(group: &Tree) -> GroupNames {
        let (name, prefix) = (path::text(group, "name"), path::text(group, "prefix"));
        GroupNames { name: name.to_owned(), prefix: if prefix.is_empty() { name } else { prefix }.to_owned() }
    }
}

/// Updates the references to a group and its members before its name or prefix, at `path`, becomes `to`.
pub(super) fn rename_group(tree: &mut Tree, path: &str, to: &str) {
    let Some((group_path, key)) = path.rsplit_once('.') else { return };
    let Some(mut group) = path::get(tree, group_path).cloned() else { return };
    let old = GroupNames::of(&group);
    path::set(&mut group, key, Tree::Text(to.to_owned()));
    let new = GroupNames::of(&group);

    let groups = draft_groups(tree);
    let with_prefix: Vec<_> = groups.iter().filter(|group| group.prefix == old.prefix).collect();
    // Groups with one prefix number their members together and have one display name, so those names are not this group's.
    let sole = if let [sole] = with_prefix[..] { Some(sole) } else { None };
    let naming = sole.map(|group| group.kind.map_or(Naming::Numbered, |kind| kind.naming));
    let shown = sole.map(|group| group.display_name.to_owned()).filter(|name| !name.is_empty());
    let is_single = sole.is_some_and(|group| group.count == 1);

    // A display name would hide the new name.
    if naming.is_some() || new.prefix != old.prefix {
        path::remove(tree, &format!("{group_path}.display_name"));
    }
    let member = |prefix: &str, text: &str| {
        let suffix = text.strip_prefix(prefix).filter(|_| naming.is_some_and(|naming| naming.matches(prefix, text)))?;
        let is_numbered = suffix.trim_start_matches('-').bytes().all(|byte| byte.is_ascii_digit());
        is_numbered.then(|| format!("{}{suffix}", new.prefix))
    };
    replace(tree, &|reference, text| {
        let is_shown = shown.as_deref() == Some(text);
        match reference {
            Reference::Node if is_shown && is_single && text != old.name => Some(naming?.name(&new.prefix, 1)),
            Reference::Node | Reference::Group | Reference::GroupOrKind if text == old.name || is_shown => {
                Some(new.name.clone())
            }
            Reference::Node => member(&old.prefix, text).or_else(|| member(shown.as_deref()?, text)),
            _ => None,
        }
    });
}

/// Replaces names wherever the document refers to them: as values, in selectors, and as the keys of tables.
fn replace(tree: &mut Tree, new_name: NewName) {
    for_each_text(tree, Document::shape(), "", &mut |_, reference, text| {
        // A selector such as `@servers:leader` names a group or a zone.
        let selector = text.strip_prefix('@').and_then(|selector| selector.split_once(':'));
        let renamed = match selector.filter(|_| reference == Reference::Node) {
            Some((scope, state)) => new_name(Reference::Group, scope)
                .or_else(|| new_name(Reference::Zone, scope))
                .map(|scope| format!("@{scope}:{state}")),
            None => new_name(reference, text),
        };
        if let Some(renamed) = renamed {
            *text = renamed;
        }
    });

    let shares = KINDS.iter().flat_map(|kind| kind.fields()).filter(|field| (field.kind)() == FieldKind::Shares);
    let shares = distinct(shares.map(|field| format!("config.{}", field.name)));
    for group in path::list_mut(tree, "groups").into_iter().flatten() {
        shares.iter().for_each(|table| replace_keys(group, table, &|key| new_name(Reference::Group, key)));
    }

    for link in path::list_mut(tree, "links").into_iter().flatten() {
        if let Some(renamed) = new_name(Reference::Group, path::text(link, FALLBACK_PATH)) {
            path::set(link, FALLBACK_PATH, Tree::Text(renamed));
        }
    }

    let setting = |key: &str| renamed_setting(key, new_name);
    replace_keys(tree, "nemesis.blackout.settings", &setting);
    replace_keys(tree, "playground.settings", &setting);
    for remedy in path::list_mut(tree, "playground.remedies").into_iter().flatten() {
        replace_keys(remedy, "settings", &setting);
    }
    for goal in path::list_mut(tree, "playground.goals").into_iter().flatten() {
        replace_keys(goal, "settings", &setting);
        replace_keys(goal, "burst", &setting);
    }
    replace_keys(tree, "playground.names", &|key| new_name(Reference::Node, key));
    for step in path::list_mut(tree, "lesson.steps").into_iter().flatten() {
        STEP_SETTINGS.iter().for_each(|table| replace_keys(step, table, &setting));
        replace_keys(step, "story.names", &|key| new_name(Reference::Node, key));
    }
}

/// Returns the new form of a parameter, `GROUP.SETTING` or `CALLER.CALLEE.SETTING`.
fn renamed_setting(key: &str, new_name: NewName) -> Option<String> {
    if let Some(parameter) = new_name(Reference::Parameter, key) {
        return Some(parameter);
    }
    let (groups, setting) = key.rsplit_once('.')?;
    let mut renamed = String::new();
    for group in groups.split('.') {
        renamed.push_str(new_name(Reference::Group, group).as_deref().unwrap_or(group));
        renamed.push('.');
    }
    Some(renamed + setting)
}

fn replace_keys(tree: &mut Tree, table: &str, new_key: &dyn Fn(&str) -> Option<String>) {
    let Some(Tree::Fields(entries)) = path::get(tree, table).cloned() else { return };
    let entries = entries.into_iter().map(|(key, value)| (new_key(&key).unwrap_or(key), value));
    path::set(tree, table, Tree::Fields(entries.collect()));
}
