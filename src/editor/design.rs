//! The edits that the canvas makes to an architecture, and the short forms for a selected component or arrow.

use crate::common::calls::{can_scale, why_cannot_call};
use crate::model::{CallRole, KindInfo, find_kind};
use crate::scenario::schema::Schema;
use crate::scenario::{Document, Tree, display_name_error, name_error};

use super::palette::Preset;
use super::path::items;
use super::references::{RunNames, draft_groups, link_ends, link_index};
use super::{Control, Editor, FormRow, Page, are_compatible, autoscaling, mermaid, path, rename};

pub(super) use crate::scenario::DEFAULT_CHARTS;

/// A group's center on the canvas, as [`Group::position`](crate::scenario::Group::position).
pub type Position = (f64, f64);

/// A component to add from the palette.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Insertion {
    /// The kind of its [`Preset`].
    pub kind: String,
    /// The group that calls it. New clients call that group instead.
    pub neighbor: Option<String>,
    /// Where it was dropped. By default, it goes next to its neighbor.
    pub position: Option<Position>,
    /// The positions at which the other groups should stay.
    pub others: Vec<(String, Position)>,
}

/// A service level objective that can be added as a property.
pub struct Objective {
    /// The property's name.
    pub name: &'static str,
    /// The label of its button.
    pub title: &'static str,
    /// The component kind that reports its metric.
    kind: &'static str,
    json: &'static str,
}

/// The objectives that the editor offers.
pub const OBJECTIVES: &[Objective] = &[
    Objective {
        name: "p99-under-500ms",
        title: "p99 under 500 ms",
        kind: "generator",
        json: r#"{"always":{"name":"p99-under-500ms","promise":"p99 under 500 ms","from":"5s",
            "holds":{"not":{"measure":{"name":"sojourn","stat":"p99","above":"500ms","over":"5s"}}}}}"#,
    },
    Objective {
        name: "errors-under-1-percent",
        title: "Error rate under 1%",
        kind: "generator",
        json: r#"{"always":{"name":"errors-under-1-percent","promise":"Error rate under 1%","from":"5s",
            "holds":{"not":{"measure":{"name":"error rate","stat":"mean","above":1,"over":"5s"}}}}}"#,
    },
    Objective {
        name: "job-delay-under-5s",
        title: "Job delay under 5 s",
        kind: "queue",
        json: r#"{"always":{"name":"job-delay-under-5s","promise":"Job delay under 5 s","from":"5s",
            "holds":{"not":{"measure":{"name":"wait in the queue","stat":"p99","above":"5s","over":"5s"}}}}}"#,
    },
    Objective {
        name: "backlog-under-100",
        title: "Backlog under 100 jobs",
        kind: "queue",
        json: r#"{"always":{"name":"backlog-under-100","promise":"Backlog under 100 jobs","from":"5s",
            "holds":{"not":{"measure":{"name":"queue length, in messages","stat":"max","above":99,"over":"5s"}}}}}"#,
    },
];

/// The distances between groups that are placed next to each other.
const COLUMN_SPACING: f64 = 190.0;
const ROW_SPACING: f64 = 130.0;

/// The settings of an arrow that are shown first, with their labels.
pub(super) const ARROW_SETTINGS: [(&str, &str); 8] = [
    ("timeout", "Timeout"),
    ("retries", "Retries"),
    ("backoff", "Backoff"),
    ("ratio", "Retry budget (0.1 = 10%)"),
    ("breaker", "Circuit breaker (failures in a row)"),
    ("requests", "Requests"),
    ("optional", "Ignore failures"),
    ("choice", "Policy"),
];
/// The further settings of an arrow to a database.
pub(super) const POOL_SETTINGS: [(&str, &str); 2] =
    [("pool_size", "Connection pool per instance"), ("max_wait", "Max wait for a connection")];

pub(super) fn parse(json: &str) -> Tree {
    Tree::from_json(json).unwrap_or(Tree::Nothing)
}

pub(super) fn text(text: &str) -> Tree {
    Tree::Text(text.to_owned())
}

pub(super) fn group_index(tree: &Tree, name: &str) -> Option<usize> {
    items(tree, "groups").iter().position(|group| path::text(group, "name") == name)
}

pub(super) fn kind_of(tree: &Tree, name: &str) -> Option<&'static KindInfo> {
    find_kind(path::text(&items(tree, "groups")[group_index(tree, name)?], "kind"))
}

pub(super) fn is_call(link: &Tree) -> bool {
    path::get(link, "call").is_some()
}

fn position_of(group: &Tree) -> Option<Position> {
    crate::scenario::schema::read(path::get(group, "position")?).ok()
}

fn set_positions(tree: &mut Tree, positions: &[(String, Position)]) {
    for (name, (x, y)) in positions {
        if let Some(index) = group_index(tree, name) {
            path::set(tree, &format!("groups[{index}].position"), (x.round(), y.round()).to_tree());
        }
    }
}

/// Returns a free position in the column beside `neighbor`, or `None` if the groups are laid out automatically.
fn free_position(tree: &Tree, neighbor: Option<&str>, step: f64) -> Option<Position> {
    let taken: Vec<Position> = items(tree, "groups").iter().filter_map(position_of).collect();
    let last = taken.iter().copied().max_by(|a, b| (a.0 * step).total_cmp(&(b.0 * step)))?;
    let neighbor_position = neighbor.and_then(|name| position_of(&items(tree, "groups")[group_index(tree, name)?]));
    let (x, y) = neighbor_position.unwrap_or(last);
    let rows = (0..).flat_map(|row| [f64::from(row), -f64::from(row + 1)]);
    let is_free = |candidate: &Position| {
        taken
            .iter()
            .all(|(x, y)| (x - candidate.0).abs() > COLUMN_SPACING / 2.0 || (y - candidate.1).abs() >= ROW_SPACING)
    };
    rows.map(|row| (x + step, y + row * ROW_SPACING)).find(is_free)
}

/// Returns a group with the initial fields of a preset.
pub(super) fn new_group(name: &str, preset: &Preset) -> Tree {
    let mut fields = vec![("name".into(), text(name)), ("kind".into(), text(preset.kind))];
    if let Tree::Fields(initial) = parse(preset.fields) {
        fields.extend(initial);
    }
    let mut group = Tree::Fields(fields);
    for (setting, value) in (preset.defaults)() {
        path::set(&mut group, &format!("config.{setting}"), super::defaults::value_to_tree(&value));
    }
    group
}

/// Adds an arrow, or turns the link between two groups into one.
pub(super) fn add_call(tree: &mut Tree, from: &str, to: &str) {
    let (Some(caller), Some(callee)) = (kind_of(tree, from), kind_of(tree, to)) else { return };
    let has_writes = items(tree, "groups").iter().any(|group| path::get(group, "config.write_fraction").is_some());
    let mut call = parse(r#"{"timeout":"500ms","retries":0,"backoff":"full"}"#);
    match callee.call_role {
        _ if !caller.call_role.has_call_settings() => call = parse("{}"),
        CallRole::Database => {
            path::set(&mut call, "requests", text("cache-misses"));
            path::set(&mut call, "choice", text("nearest"));
        }
        role if role.is_job_source() && has_writes => path::set(&mut call, "requests", text("writes")),
        _ => path::set(&mut call, "timeout", text("1s")),
    }
    let index = link_index(tree, from, to).unwrap_or_else(|| {
        path::push(tree, "links", parse(r#"{"between":[],"delay":{"constant":"5ms"}}"#));
        items(tree, "links").len() - 1
    });
    path::set(tree, &format!("links[{index}].between"), Tree::List(vec![text(from), text(to)]));
    path::set(tree, &format!("links[{index}].call"), call);
}

/// Removes the row at a path from a form.
fn take_row(rows: &mut Vec<FormRow>, path: &str) -> Option<FormRow> {
    if let Some(index) = rows.iter().position(|row| row.at == path) {
        return Some(rows.remove(index));
    }
    rows.iter_mut().find_map(|row| match &mut row.holds {
        Control::Rows(rows) | Control::Word(_, _, rows) => take_row(rows, path),
        _ => None,
    })
}

/// Removes a row from a form to show it first. A distribution with a single parameter is reduced to that parameter.
fn feature_row(rows: &mut Vec<FormRow>, path: &str, label: &str) -> Option<FormRow> {
    let mut row = take_row(rows, path)?;
    if let Control::Word(_, _, parameters) = &mut row.holds
        && let [only] = &parameters[..]
        && matches!(only.holds, Control::Line { .. })
    {
        let mut only = parameters.remove(0);
        only.wrong.append(&mut row.wrong);
        row = FormRow { help: row.help, ..only };
    }
    Some(FormRow { name: label.to_owned(), first: true, ..row })
}

/// Returns one form with the featured rows first and all others under "More".
fn short_form(path: String, featured: Vec<FormRow>, others: Vec<FormRow>) -> FormRow {
    let flatten = |row: FormRow| match row.holds {
        Control::Rows(rows) if row.at.ends_with(".config") || row.at.ends_with(".call") => rows,
        _ => vec![row],
    };
    let others = others.into_iter().flat_map(flatten).map(|row| FormRow { first: !row.wrong.is_empty(), ..row });
    let holds = Control::Rows(featured.into_iter().chain(others).collect());
    FormRow { at: path, name: String::new(), help: String::new(), said: true, first: true, holds, wrong: Vec::new() }
}

/// The selected arrow or link.
pub struct LinkForm {
    /// The caller and the callee, or the two ends of a plain link.
    pub ends: (String, String),
    /// Whether it is an arrow.
    pub is_call: bool,
    /// Whether the settings belong to the caller, and so apply to its other arrows too.
    pub is_shared: bool,
    /// Whether the caller makes another call before this one.
    pub can_move_up: bool,
    /// The settings. Its path is the link's.
    pub form: FormRow,
}

impl Editor {
    /// Returns the page on which the document is usually edited.
    pub fn home_page(&self) -> Page {
        let links = items(self.tree(), "links");
        let has_preset = |group: &Tree| Preset::for_kind(path::text(group, "kind")).is_some();
        let groups = items(self.tree(), "groups");
        let is_unconnected = links.is_empty() && !groups.is_empty() && groups.iter().all(has_preset);
        if is_unconnected || links.iter().any(is_call) { Page::Design } else { Page::Forms }
    }

    /// Returns the objectives that the document lacks, by their index in [`OBJECTIVES`].
    pub fn objectives(&self) -> impl Iterator<Item = (usize, &'static Objective)> {
        let existing: Vec<_> = items(self.tree(), "checks").iter().map(super::references::property_name).collect();
        let kinds: Vec<_> = draft_groups(self.tree()).iter().filter_map(|group| Some(group.kind?.name)).collect();
        OBJECTIVES
            .iter()
            .enumerate()
            .filter(move |(_, objective)| kinds.contains(&objective.kind) && !existing.contains(&objective.name))
    }

    /// Returns the form of a group, with the most useful settings of its kind first.
    pub fn component_form(&self, name: &str, names: &RunNames) -> Option<FormRow> {
        let path = format!("groups[{}]", group_index(self.tree(), name)?);
        let Some(preset) = kind_of(self.tree(), name).and_then(|kind| Preset::for_kind(kind.name)) else {
            return self.form(&path, names);
        };
        let mut rows = self.rows_at(&path, names);
        let featured = preset
            .featured(path::get(self.tree(), &path)?)
            .filter_map(|(setting, label)| feature_row(&mut rows, &format!("{path}.{setting}"), label));
        let mut featured: Vec<FormRow> = featured.collect();
        featured.extend(match autoscaling::scaled_group(self.tree(), name) {
            Some(scaled) => {
                feature_row(&mut self.rows_at(&scaled, names), &format!("{scaled}.startup"), "Startup time")
            }
            None => feature_row(&mut rows, &format!("{path}.count"), "Replicas"),
        });
        rows.retain(|row| {
            !row.wrong.is_empty() || !["name", "kind"].iter().any(|key| row.at == format!("{path}.{key}"))
        });
        Some(short_form(path, featured, rows))
    }

    /// Returns the form of the link between two groups.
    pub fn link_form(&self, a: &str, b: &str, names: &RunNames) -> Option<LinkForm> {
        let (links, index) = (items(self.tree(), "links"), link_index(self.tree(), a, b)?);
        let (path, (from, to), is_call) = (format!("links[{index}]"), link_ends(&links[index]), is_call(&links[index]));
        let has_own_settings =
            is_call && kind_of(self.tree(), from).is_some_and(|kind| kind.call_role.has_call_settings());
        let mut rows = self.rows_at(&path, names);
        let siblings = |links: &[Tree]| links.iter().filter(|link| is_call && link_ends(link).0 == from).count();
        let mut featured = Vec::new();
        if is_call {
            let group = format!("groups[{}]", group_index(self.tree(), from)?);
            let (table, mut shared) = match has_own_settings {
                true => (format!("{path}.call"), None),
                false => (format!("{group}.config"), Some(self.rows_at(&group, names))),
            };
            let has_types =
                items(self.tree(), "groups").iter().any(|group| !path::text(group, "config.mix").is_empty());
            let has_routes = kind_of(self.tree(), from).is_some_and(|kind| kind.call_role.has_routes());
            let has_choice = has_routes && siblings(links) > 1;
            let has_bulkhead = path::get(self.tree(), &format!("{path}.call.window")).is_some();
            let shows_bulkhead = has_own_settings && (has_types || has_bulkhead);
            for (name, label, is_shown) in [
                ("types", "Request types", has_choice || has_own_settings && has_types),
                ("share", "Share of the requests", has_choice),
                ("fallback_for", "Only after a failed call to", has_own_settings && siblings(links) > 1),
                ("window", "Bulkhead (calls at once)", shows_bulkhead),
                ("hold", "Further calls that wait, each with a thread", shows_bulkhead),
            ] {
                let is_shown =
                    is_shown || has_routes && path::get(self.tree(), &format!("{path}.call.{name}")).is_some();
                featured
                    .extend(is_shown.then(|| feature_row(&mut rows, &format!("{path}.call.{name}"), label)).flatten());
            }
            let source = shared.as_mut().unwrap_or(&mut rows);
            let has_pool =
                has_own_settings && kind_of(self.tree(), to).is_some_and(|kind| kind.call_role == CallRole::Database);
            featured.extend(
                ARROW_SETTINGS
                    .iter()
                    .chain(POOL_SETTINGS.iter().filter(|_| has_pool))
                    .filter_map(|(name, label)| feature_row(source, &format!("{table}.{name}"), label)),
            );
        }
        let is_shared = !has_own_settings && !featured.is_empty() && siblings(links) > 1;
        featured.extend(feature_row(&mut rows, &format!("{path}.delay"), "Network delay"));
        rows.retain(|row| !row.at.ends_with(".between") && (has_own_settings || !row.at.ends_with(".call")));
        Some(LinkForm {
            ends: (from.to_owned(), to.to_owned()),
            is_call,
            is_shared,
            can_move_up: has_own_settings && siblings(&links[..index]) > 0,
            form: short_form(path, featured, rows),
        })
    }

    fn rows_at(&self, path: &str, names: &RunNames) -> Vec<FormRow> {
        if let Some(FormRow { holds: Control::Rows(rows), .. }) = self.form(path, names) { rows } else { Vec::new() }
    }

    pub(super) fn insert(&mut self, insertion: &Insertion) -> Result<(), String> {
        self.insert_in(insertion, &[])
    }

    pub(super) fn insert_in(&mut self, insertion: &Insertion, zones: &[String]) -> Result<(), String> {
        let unknown = || tr!("Unknown component kind “{}”.", insertion.kind);
        let (preset, new_kind) =
            Preset::for_kind(&insertion.kind).zip(find_kind(&insertion.kind)).ok_or_else(unknown)?;
        // A hyphen and a number would be the name of a node of the first group.
        let candidates =
            std::iter::once(preset.name.to_owned()).chain((2..).map(|number| format!("{}{number}", preset.name)));
        let name = candidates.into_iter().find(|name| group_index(self.tree(), name).is_none()).unwrap_or_default();
        let is_clients = new_kind.call_role == CallRole::Clients;
        let neighbor = insertion.neighbor.as_deref().and_then(|name| Some((name, kind_of(self.tree(), name)?)));
        let new = (&*name, new_kind);
        let scaled = neighbor.filter(|(_, kind)| can_scale(new_kind.name, kind.name));
        let call = neighbor
            .filter(|_| scaled.is_none())
            .map(|neighbor| if is_clients { (new, neighbor) } else { (neighbor, new) });
        let refusal = call.and_then(|(from, to)| {
            Some(cannot_call_message(&self.last_valid, from.0, to.0, why_cannot_call(from.1, to.1)?))
        });
        let mut breakers = self.draft.breakers.clone();
        self.restructure(|tree| {
            set_positions(tree, &insertion.others);
            let step = if is_clients { -COLUMN_SPACING } else { COLUMN_SPACING };
            let position = insertion.position.or_else(|| free_position(tree, insertion.neighbor.as_deref(), step));
            let mut group = new_group(&name, preset);
            zones.iter().for_each(|zone| path::push(&mut group, "zones", text(zone)));
            // A node's arrivals depend on its ID. Clients come first, so that no other edit changes them.
            let is_client = |group: &&Tree| CallRole::of(path::text(group, "kind")) == CallRole::Clients;
            let index = items(tree, "groups").iter().take_while(|group| !is_clients || is_client(group)).count();
            match path::list_mut(tree, "groups") {
                Some(groups) => groups.insert(index, group),
                None => path::push(tree, "groups", group),
            }
            set_positions(tree, position.map(|position| (name.clone(), position)).as_slice());
            if let (Some((from, to)), None) = (call, &refusal) {
                breakers.add_call(tree, from.0, to.0);
            }
            if let Some((scaled, _)) = scaled {
                autoscaling::attach(tree, &name, scaled);
            }
            if is_clients && items(tree, "vitals").is_empty() {
                path::set(tree, "vitals", parse(DEFAULT_CHARTS));
            }
        });
        self.draft.breakers = breakers;
        self.page = Page::Design;
        refusal.map_or(Ok(()), Err)
    }

    pub(super) fn connect(&mut self, from: &str, to: &str) -> Result<(), String> {
        let kinds = kind_of(self.tree(), from).zip(kind_of(self.tree(), to));
        let (caller, callee) = kinds.ok_or("Fix the errors in the scenario first.")?;
        let (autoscaler, scaled) = if can_scale(caller.name, callee.name) { (from, to) } else { (to, from) };
        if can_scale(caller.name, callee.name) || can_scale(callee.name, caller.name) {
            self.restructure(|tree| autoscaling::attach(tree, autoscaler, scaled));
            return Ok(());
        }
        let has_caller = self.last_valid.calls().any(|(_, callee)| callee == from);
        // An arrow from an idle worker to a queue means that it should consume from it.
        let (from, to) = if caller.call_role == CallRole::Worker && callee.call_role.is_job_source() && !has_caller {
            (to, from)
        } else {
            (from, to)
        };
        let is_linked = link_index(self.tree(), from, to).is_some();
        match self.last_valid.why_cannot_call(from, to) {
            None if self.last_valid.calls().any(|call| call == (from, to)) => {
                return Err(tr!("“{from}” already calls “{to}”."));
            }
            None => {
                let mut breakers = self.draft.breakers.clone();
                self.restructure(|tree| breakers.add_call(tree, from, to));
                self.draft.breakers = breakers;
            }
            Some(_)
                if !is_linked
                    && are_compatible(caller, callee)
                    && [caller, callee].iter().any(|kind| {
                        Preset::for_kind(kind.name).is_none() || kind.call_role == CallRole::Autoscaler
                    }) =>
            {
                let link = Tree::Fields(vec![("between".into(), Tree::List(vec![text(from), text(to)]))]);
                self.restructure(|tree| path::push(tree, "links", link));
            }
            Some(reason) => return Err(cannot_call_message(&self.last_valid, from, to, &reason)),
        }
        Ok(())
    }

    /// Swaps a call with its caller's previous call.
    pub(super) fn call_earlier(&mut self, from: &str, to: &str) {
        let Some(index) = link_index(self.tree(), from, to) else { return };
        let previous =
            items(self.tree(), "links")[..index].iter().rposition(|link| is_call(link) && link_ends(link).0 == from);
        self.modify(|tree| {
            path::list_mut(tree, "links").zip(previous).into_iter().for_each(|(links, other)| links.swap(index, other))
        });
    }

    /// The input becomes the group's label as it is written. Its key is the nearest name that a link can carry.
    pub(super) fn rename_group(&mut self, name: &str, input: &str) -> Result<(), String> {
        let Some(index) = group_index(self.tree(), name) else { return Ok(()) };
        let label = input.split_whitespace().collect::<Vec<_>>().join(" ");
        if let Some(reason) = display_name_error(&label) {
            return Err(tr!("“{name}” was not renamed: {reason}."));
        }
        let keys = [label.replace(' ', "-"), mermaid::slug(&label)];
        let key = keys.iter().find(|key| name_error(key).is_none()).map_or(name, String::as_str);
        let groups = draft_groups(self.tree());
        let is_label_taken = groups.iter().any(|other| other.name != name && other.display_name == label);
        if is_label_taken || key != name && self.is_taken(key) {
            return Err(tr!("Another component is already named “{new}”.", new = label));
        }
        self.modify(|tree| {
            let name_path = format!("groups[{index}].name");
            rename::rename_group(tree, &name_path, key);
            path::set(tree, &name_path, text(key));
            if label != key {
                path::set(tree, &format!("groups[{index}].display_name"), text(&label));
            }
        });
        Ok(())
    }

    /// Fixes the groups at these positions, or returns all of them to the automatic layout if there are none.
    pub(super) fn fix_positions(&mut self, positions: &[(String, Position)]) {
        self.modify(|tree| {
            path::list_mut(tree, "groups").into_iter().flatten().for_each(|group| path::remove(group, "position"));
            set_positions(tree, positions);
        });
    }

    pub(super) fn add_objective(&mut self, index: usize) {
        self.modify(|tree| {
            OBJECTIVES.get(index).into_iter().for_each(|objective| path::push(tree, "checks", parse(objective.json)))
        });
    }

    /// Changes the components or their links, and removes the template's lesson, hint and summary if they are unedited.
    pub(super) fn restructure(&mut self, edit: impl FnOnce(&mut Tree)) {
        let template = self.template_tree.clone();
        self.modify(|tree| {
            edit(tree);
            for key in ["lesson", "playground", "hint", "summary"] {
                if template.as_ref().is_some_and(|template| path::get(template, key) == path::get(tree, key)) {
                    path::remove(tree, key);
                }
            }
        });
    }
}

fn cannot_call_message(document: &Document, from: &str, to: &str, reason: &str) -> String {
    let [from, to] = [from, to].map(|group| document.display_name(group));
    tr!("“{from}” cannot call “{to}”: {reason}.")
}
