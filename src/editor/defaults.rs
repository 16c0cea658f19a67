//! Initial values for new items. They are valid and have a visible effect, so that the user starts from an example.

use crate::model::KindInfo;
use crate::scenario::Tree;
use crate::scenario::schema::{FieldSpec, Presence, Shape};
use crate::sim::{Field, FieldKind, PlainNumber, Value};

use super::path;
use super::references::{self, Reference, RunNames};

/// Returns the initial value of a new item of this shape at a path.
pub fn initial_value(shape: Shape, path: &str, tree: &Tree, run_names: &RunNames) -> Tree {
    let key_path = path::without_indices(path);
    let (parent_key, key) = path::last_two_keys(&key_path);
    match shape {
        Shape::Flag => Tree::Flag(true),
        Shape::Whole | Shape::Number => Tree::Number(initial_number(key).to_owned()),
        Shape::Span => Tree::Text(initial_duration(key).to_owned()),
        Shape::Value => match references::referenced_setting(tree, path) {
            Some((_, field)) => value_to_tree(&(field.default)()),
            None => Tree::Number("1".to_owned()),
        },
        Shape::Words(keywords) => Tree::Text(keywords.first().copied().unwrap_or_default().to_owned()),
        Shape::Text => {
            let reference = Reference::at_path(&key_path);
            if reference == Reference::Event {
                return Tree::Text("crashed".to_owned());
            }
            let suggestions = references::suggestions(reference, path, tree, run_names);
            // The second name of a pair should differ from the first.
            let index = usize::from(path.ends_with("[1]") || path.ends_with("sides[1][0]"));
            let suggestion = suggestions.get(index).or(suggestions.first()).map(|(name, _)| name.clone());
            Tree::Text(suggestion.unwrap_or_else(|| initial_text(parent_key, key).to_owned()))
        }
        Shape::List(inner) => {
            let needs_two = matches!(key, "sides" | "empirical" | "mixture") && !path.ends_with(']');
            let count = if needs_two { 2 } else { 1 };
            Tree::List(
                (0..count).map(|index| initial_value(inner(), &format!("{path}[{index}]"), tree, run_names)).collect(),
            )
        }
        Shape::Pair(first, second) => Tree::List(vec![
            initial_value(first(), &format!("{path}[0]"), tree, run_names),
            initial_value(second(), &format!("{path}[1]"), tree, run_names),
        ]),
        Shape::Table(_) => Tree::Fields(Vec::new()),
        Shape::Fields(specs) => initial_struct(specs, path, key, tree, run_names),
        Shape::Choice(variants) => {
            // A new property should hold until the user injects a fault.
            let preferred = match (parent_key, key) {
                ("always", "holds") => ["not"; 4],
                ("eventually", "holds") => ["measure"; 4],
                _ => ["kill", "happened", "always", "lognormal"],
            };
            let variant = variants.iter().find(|variant| preferred.contains(&variant.name)).or(variants.first());
            variant.map_or(Tree::Nothing, |variant| initial_variant(variant, path, tree, run_names))
        }
    }
}

/// Returns an enum variant with its initial content.
pub fn initial_variant(variant: &FieldSpec, path: &str, tree: &Tree, run_names: &RunNames) -> Tree {
    let content = initial_value((variant.shape)(), &format!("{path}.{}", variant.name), tree, run_names);
    Tree::Fields(vec![(variant.name.to_owned(), content)])
}

/// Optional fields that a new item includes, because it would have no effect without them.
const INITIAL_OPTIONAL_FIELDS: &[(&str, &str)] =
    &[("cues", "at"), ("cues", "then"), ("measure", "above"), ("clock", "ahead"), ("disk", "full"), ("link", "loss")];

fn initial_struct(specs: &[FieldSpec], path: &str, key: &str, tree: &Tree, run_names: &RunNames) -> Tree {
    if let Some(settings) = initial_setting_item(key, tree) {
        return settings;
    }
    let mut fields = Vec::new();
    for spec in specs
        .iter()
        .filter(|spec| spec.need == Presence::Required || INITIAL_OPTIONAL_FIELDS.contains(&(key, spec.name)))
    {
        let value = initial_value((spec.shape)(), &format!("{path}.{}", spec.name), tree, run_names);
        fields.push((spec.name.to_owned(), value));
    }
    Tree::Fields(fields)
}

/// Returns a new item that refers to an existing setting. A new parameter gets a setting that has none yet.
fn initial_setting_item(key: &str, tree: &Tree) -> Option<Tree> {
    let text = |text: &str| Tree::Text(text.to_owned());
    let fields = |fields: Vec<(&str, Tree)>| {
        Some(Tree::Fields(fields.into_iter().map(|(name, tree)| (name.to_owned(), tree)).collect()))
    };
    match key {
        "load" => {
            let (group, field) = first_setting(tree, |_, field| matches!((field.kind)(), FieldKind::Number { .. }))?;
            let (Value::Number(default), FieldKind::Number { max, .. }) = ((field.default)(), (field.kind)()) else {
                return None;
            };
            let step = |time: &str, value: f64| {
                let value = ("value".to_owned(), Tree::Number(PlainNumber(value.min(max)).to_string()));
                Tree::Fields(vec![("at".to_owned(), text(time)), value])
            };
            let steps = vec![step("0s", default), step("20s", 2.0 * default)];
            fields(vec![("group", text(group)), ("field", text(field.name)), ("steps", Tree::List(steps))])
        }
        "dials" => {
            let parameters = path::items(tree, "dials");
            let has_parameter = |group: &str, field: &Field| {
                let matches = |parameter: &Tree| {
                    path::text(parameter, "group") == group && path::text(parameter, "field") == field.name
                };
                parameters.iter().any(matches)
            };
            let (group, field) = first_setting(tree, |group, field| !has_parameter(group, field))?;
            let setting = references::setting_name(tree, group, field.name);
            let label = setting.replace('_', " ");
            let name = unique_name(
                &setting.replace('_', "-"),
                parameters.iter().map(|parameter| path::text(parameter, "name")),
            );
            let title = ("title", Tree::Text(tr!("{group}: {label}")));
            fields(vec![("name", Tree::Text(name)), title, ("group", text(group)), ("field", text(field.name))])
        }
        "dial" => {
            let parameter = path::items(tree, "dials").first()?;
            let kind = references::kind_of(tree, path::text(parameter, "group"))?;
            let field = kind.fields().iter().find(|field| field.name == path::text(parameter, "field"))?;
            // Use the current value, which is within the parameter's range.
            let group =
                references::draft_groups(tree).iter().position(|group| group.name == path::text(parameter, "group"))?;
            let current = path::get(tree, &format!("groups[{group}].config.{}", field.name)).cloned();
            let value = current.unwrap_or_else(|| value_to_tree(&(field.default)()));
            fields(vec![("dial", text(path::text(parameter, "name"))), ("value", value)])
        }
        "set" => {
            let (group, field) = first_setting(tree, |_, _| true)?;
            fields(vec![
                ("node", text(group)),
                ("field", text(field.name)),
                ("value", value_to_tree(&(field.default)())),
            ])
        }
        _ => None,
    }
}

/// Returns the first group and setting that satisfy a predicate.
fn first_setting(tree: &Tree, predicate: impl Fn(&str, &Field) -> bool) -> Option<(&str, &'static Field)> {
    let groups = references::draft_groups(tree);
    let fields_of = |kind: Option<&'static KindInfo>| kind.map_or(&[][..], KindInfo::fields).iter();
    groups
        .iter()
        .flat_map(|group| fields_of(group.kind).map(|field| (group.name, field)))
        .find(|(group, field)| predicate(group, field))
}

/// Returns `name`, with a numeric suffix if it is already taken.
pub fn unique_name<'a>(name: &str, taken: impl Iterator<Item = &'a str> + Clone) -> String {
    let is_free = |name: &String| taken.clone().all(|other| other != name);
    let numbered = (2..).map(|number| format!("{name}-{number}"));
    std::iter::once(name.to_owned()).chain(numbered).find(is_free).unwrap_or_default()
}

/// Converts a setting's value to a tree.
pub fn value_to_tree(value: &Value) -> Tree {
    match value {
        Value::Flag(flag) => Tree::Flag(*flag),
        Value::Number(number) => Tree::Number(PlainNumber(*number).to_string()),
        Value::Text(text) => Tree::Text(text.to_string()),
    }
}

/// Converts typed text to a tree. Text that does not fit the shape is kept, so that validation reports it.
pub fn parse_input(shape: Shape, text: &str) -> Tree {
    let number = || matches!(Tree::from_json(text), Ok(Tree::Number(_)));
    match shape {
        Shape::Whole | Shape::Number if number() => Tree::Number(text.to_owned()),
        Shape::Value if number() => Tree::Number(text.to_owned()),
        Shape::Value | Shape::Flag if matches!(text, "true" | "false") => Tree::Flag(text == "true"),
        Shape::List(inner) | Shape::Pair(inner, _) => {
            let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
            Tree::List(items.map(|item| parse_input(inner(), item)).collect())
        }
        _ => Tree::Text(text.to_owned()),
    }
}

fn initial_number(name: &str) -> &'static str {
    match name {
        "factor" => "10",
        "share" | "loss" | "duplicate" | "reorder" => "0.5",
        "shape" | "cv2" | "cores" => "2",
        _ => "1",
    }
}

fn initial_duration(name: &str) -> &'static str {
    match name {
        "at" | "after" | "until" => "10s",
        "repair" | "up" => "3s",
        "every" | "within" | "over" => "5s",
        "min" | "by" | "sd" | "service" => "10ms",
        "max" | "p99" => "150ms",
        "mean" | "median" | "scale" | "constant" | "empirical" => "50ms",
        _ => "1s",
    }
}

fn initial_text(parent_key: &str, key: &str) -> &'static str {
    match (parent_key, key) {
        ("simplifications", "what") => "Describe how this model differs from a real system.",
        ("tasks", "text") => "Kill a component",
        ("steps", "text") => "Explain what to watch and what to try.",
        ("steps", "title") => "New step",
        ("vitals", "title") => "messages",
        ("lines", "measure") | ("measure", "name") | (_, "entered" | "left") => "messages sent",
        ("regions", "name") => "region",
        ("always", "name") => "no-crashes",
        (_, "name") => "property",
        _ => "",
    }
}
