//! The state view of programs: the fields that each one shows, side by side.
//!
//! Scalars share one table, and each collection gets a panel. A `Set` arrives as `{"$set": […]}`, and is drawn so that
//! the elements that a node lacks stand out.

use serde_json::Value;

use crate::model::Node;
use crate::model::state::{Badge, Chip, Column, Grid, Hue, Label, Panel, PanelPriority, Row, Scope, StateView, Widget};
use crate::sim::{CompactSort, Time, printable};

use super::node::ProgramNode;

pub(super) const VIEW: StateView = StateView { panels, badge, ..StateView::NONE };

const MAX_FIELDS: usize = 8;
/// A larger collection shows its last items.
const MAX_COLUMNS: usize = 24;
const MAX_CELL_CHARS: usize = 16;
const MAX_BADGE_CHARS: usize = 7;
/// Badges are built on every frame, so a larger state has none.
const MAX_BADGE_STATE_BYTES: usize = 2_000;

/// Returns the names and values that a program shows, in its own order.
fn fields(json: &str) -> Vec<(String, Value)> {
    let Ok(Value::Array(entries)) = serde_json::from_str(json) else { return Vec::new() };
    let field = |mut entry: Value| Some((text(entry.get(0)?), entry.get_mut(1)?.take()));
    entries.into_iter().take(MAX_FIELDS).filter_map(field).collect()
}

fn text(value: &Value) -> String {
    printable(&value.as_str().map_or_else(|| value.to_string(), str::to_owned), MAX_CELL_CHARS)
}

/// Quotes a field's name if the canvas would take it for a phrase of ours, and translate it.
fn verbatim(name: &str) -> String {
    if tr!("{name}") == name { name.to_owned() } else { format!("“{name}”") }
}

fn set_elements(value: &Value) -> Option<&Vec<Value>> {
    value.get("$set")?.as_array()
}

/// Returns the items of a collection, each with the key of its column.
fn items(value: &Value) -> Option<Vec<(String, &Value)>> {
    if let Some(elements) = set_elements(value) {
        return Some(elements.iter().map(|element| (element.to_string(), element)).collect());
    }
    match value {
        Value::Array(list) => Some(list.iter().enumerate().map(|(index, item)| (index.to_string(), item)).collect()),
        Value::Object(map) => Some(map.iter().map(|(key, item)| (key.clone(), item)).collect()),
        _ => None,
    }
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let (mut nodes, mut is_stale) = (Vec::new(), false);
    for node in scope.all::<ProgramNode>() {
        let label = scope.label(node.id);
        let label =
            if node.state.is_some_and(ProgramNode::is_stopped) { label.note("stopped", Hue::Bad) } else { label };
        is_stale |= node.state.is_some_and(|state| state.is_shown_stale);
        nodes.push((label, node.state.and_then(|state| state.shown.0.as_deref()).map(fields).unwrap_or_default()));
    }
    let (mut scalars, mut collections) = (Vec::new(), Vec::new());
    for (name, value) in nodes.iter().flat_map(|(_, fields)| fields) {
        let names = if value.is_array() || value.is_object() { &mut collections } else { &mut scalars };
        if !names.contains(&name) && names.len() < MAX_FIELDS {
            names.push(name);
        }
    }
    scalars.retain(|name| !collections.contains(name));
    let note = if is_stale { "sampled, because the state is large" } else { "" };
    let mut panels = Vec::new();
    if !scalars.is_empty() {
        let rows = nodes.iter().map(|(label, fields)| {
            let cell = |name: &&String| find(fields, name).map(|value| Chip::light(text(value), Hue::Plain));
            Row::new(label.clone(), scalars.iter().map(cell))
        });
        let titles: Vec<String> = scalars.iter().map(|name| verbatim(name)).collect();
        let table = Grid::table(&titles, scope.group_by_side(rows.collect()));
        panels.push(Panel::new("program-state", PanelPriority::Main, "Program state", note, table));
    }
    for name in collections {
        let values: Vec<_> = nodes.iter().map(|(label, fields)| (label, find(fields, name))).collect();
        panels.push(Panel::new(
            "program-collection",
            PanelPriority::Main,
            verbatim(name),
            note,
            collection(scope, &values),
        ));
    }
    panels
}

fn find<'a>(fields: &'a [(String, Value)], name: &str) -> Option<&'a Value> {
    fields.iter().find(|(field, _)| field == name).map(|(_, value)| value)
}

/// Draws one collection of every node, with equal keys in the same column.
fn collection(scope: &Scope, values: &[(&Label, Option<&Value>)]) -> Widget {
    let is_set = values.iter().any(|(_, value)| value.and_then(set_elements).is_some());
    let by_node: Vec<_> = values.iter().map(|(_, value)| value.and_then(items)).collect();
    // Ordering by length first puts numbers in numeric order.
    let mut keys: Vec<_> = by_node.iter().flatten().flatten().map(|(key, _)| (key.len(), key)).collect();
    keys.compact_sort();
    let holders = by_node.iter().flatten().count();
    let mut keys: Vec<_> =
        keys.chunk_by(|a, b| a == b).map(|same| (same[0].1, is_set && same.len() < holders)).collect();
    // The oldest elements that some node lacks stay in view.
    keys.iter_mut().filter(|(_, is_kept)| *is_kept).skip(MAX_COLUMNS / 6).for_each(|(_, is_kept)| *is_kept = false);
    let mut remaining = keys.len();
    keys.retain(|(_, is_kept)| {
        remaining -= 1;
        *is_kept || remaining < MAX_COLUMNS
    });
    let rows = values.iter().zip(&by_node).map(|((label, _), items)| {
        let cell = |(key, _): &(&String, bool)| match items.as_ref()?.iter().find(|(other, _)| other == *key) {
            Some((_, item)) => Some(Chip::light(text(item), Hue::nth(1))),
            None => is_set.then(|| Chip::dashed("", Hue::Bad)),
        };
        Row::new((*label).clone(), keys.iter().map(cell))
    });
    let title = |key: &str| if is_set { String::new() } else { printable(key, MAX_CELL_CHARS) };
    let columns = keys.iter().map(|(key, is_kept)| Column { title: title(key), essential: *is_kept }).collect();
    Widget::Grid(Grid { columns, rows: scope.group_by_side(rows.collect()) })
}

/// Shows the first field, or its size if it is a collection. A field called `role` becomes the caption.
fn badge(node: &Node, _: Time) -> Option<Badge> {
    let state = node.component::<ProgramNode>()?.0?;
    if state.is_stopped() {
        return Some(Badge::value("!").colored(Hue::Bad, false));
    }
    let fields =
        fields(state.shown.0.as_deref().filter(|json| json.len() <= MAX_BADGE_STATE_BYTES).unwrap_or_default());
    let first = fields.iter().find(|(name, _)| name != "role");
    let value = first.map(|(_, value)| items(value).map_or_else(|| text(value), |items| items.len().to_string()));
    let role = find(&fields, "role").map(text).unwrap_or_default();
    Some(Badge::value(printable(&value.unwrap_or_default(), MAX_BADGE_CHARS)).solid_if(role == "leader").caption(role))
}
