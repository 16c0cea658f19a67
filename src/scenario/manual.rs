//! Generates the pages in `docs/reference` from the schema and the registries.

use crate::model::names::{Spelling, Vocabulary, choice_name, spell_value};
use crate::model::{CHECKS, Fact, KINDS, Kind, engine_metrics};
use crate::sim::{Field, FieldKind, Value};
use crate::trace::KIND_WORDS;

use super::schema::{Need, Part, Schema, Shape};
use super::spelling::{respell_keys, standard_key};
use super::{Document, Term, Tree};

const NOTICE: &str = "This page is generated: `cargo test --test native documents -- --ignored`.";
const SPELLINGS: &str = "A name in parentheses is the spelling of version 0.1. It is still accepted, gives the same run, and is the one in JSON output.";

/// Returns the file name and the text of each page.
pub fn pages() -> [(&'static str, String); 3] {
    let page = |title: &str, body: String| format!("# {title}\n\n{NOTICE} {SPELLINGS}\n\n{body}");
    [
        ("document.md", page("Scenario document reference", document())),
        ("components.md", page("Components", kinds())),
        (
            "checks.md",
            page(
                "Checks, events and metrics",
                format!("## Checks\n\n{}\n## Events\n\n{}\n## Metrics\n\n{}", checks(), words(), metrics()),
            ),
        ),
    ]
}

/// Puts [`kinds`] between the markers `<!-- kinds -->` and `<!-- /kinds -->`, and likewise [`checks`] and [`words`].
///
/// # Errors
/// Names the marker that is missing.
pub fn filled(manual: &str) -> Result<String, String> {
    let mut filled = manual.to_owned();
    for (part, text) in [("kinds", kinds()), ("checks", checks()), ("words", words())] {
        let (start, end) = (format!("<!-- {part} -->\n"), format!("<!-- /{part} -->"));
        let missing = || format!("the manual has no {} … {end}", start.trim());
        let (before, rest) = filled.split_once(&start).ok_or_else(missing)?;
        let (_, after) = rest.split_once(&end).ok_or_else(missing)?;
        filled = format!("{before}{start}\n{text}\n{end}{after}");
    }
    Ok(filled)
}

/// Formats a standard name, followed by the released one if that differs.
fn named(standard: &str, released: &str) -> String {
    if standard == released { format!("`{standard}`") } else { format!("`{standard}` (`{released}`)") }
}

fn one_line(help: &str) -> String {
    help.split_whitespace().collect::<Vec<_>>().join(" ").replace('|', "\\|")
}

fn table(headings: &[&str], rows: impl Iterator<Item = String>) -> String {
    let rows: String = rows.map(|row| format!("| {row} |\n")).collect();
    format!("| {} |\n|{}\n{rows}", headings.join(" | "), "---|".repeat(headings.len()))
}

/// The schema's tables discovered so far, each with its title, shape and keys.
#[derive(Default)]
struct Sections(Vec<(String, Shape, Vec<&'static str>)>);

impl Sections {
    /// Describes a type, and adds a section for each table in it that has none yet.
    fn describe(&mut self, shape: Shape, key: &str) -> String {
        match shape {
            Shape::Flag => "boolean".to_owned(),
            Shape::Whole => "integer".to_owned(),
            Shape::Number => "number".to_owned(),
            Shape::Text => "string".to_owned(),
            Shape::Span => "duration".to_owned(),
            Shape::Value => "value".to_owned(),
            Shape::Words(words) => {
                words.iter().map(|word| named(standard_key(word, words), word)).collect::<Vec<_>>().join(", ")
            }
            Shape::List(item) => format!("list of {}", self.describe(item(), key)),
            Shape::Pair(first, _) => format!("pair of {}", self.describe(first(), key)),
            Shape::Table(item) => format!("table of {}", self.describe(item(), key)),
            Shape::Fields(parts) | Shape::Choice(parts) => {
                let keys: Vec<&str> = parts.iter().map(|part| part.name).collect();
                let title = match (shape, keys[0]) {
                    (Shape::Choice(_), "constant") => "distribution",
                    (Shape::Choice(_), "add") => "action",
                    (Shape::Choice(_), "after") => "condition",
                    (Shape::Choice(_), "named") => "check",
                    (_, "at") if key == "steps" => "load steps",
                    _ => key,
                };
                let index = self.0.iter().position(|(.., known)| *known == keys).unwrap_or_else(|| {
                    self.0.push((title.to_owned(), shape, keys));
                    self.0.len() - 1
                });
                let title = &self.0[index].0;
                format!("[{title}](#{})", title.replace(' ', "-"))
            }
        }
    }

    /// Returns a field's name, type, default and description.
    fn field(&mut self, part: &Part, siblings: &[Part]) -> [String; 4] {
        let key = standard_key(part.name, &siblings.iter().map(|part| part.name).collect::<Vec<_>>());
        let default = match (part.need, part.usual) {
            (_, Some(json)) => format!("`{}`", json()),
            (Need::Required, _) => "required".to_owned(),
            _ => "optional".to_owned(),
        };
        [named(key, part.name), self.describe((part.shape)(), key), default, one_line(part.help)]
    }

    fn variant(&mut self, part: &Part, siblings: &[Part]) -> String {
        let key = standard_key(part.name, &siblings.iter().map(|part| part.name).collect::<Vec<_>>());
        let content = match (part.shape)() {
            Shape::Fields(parts) => {
                let line =
                    |[name, of_type, default, help]: [String; 4]| format!("{name}: {of_type}, {default}. {help}");
                parts.iter().map(|part| line(self.field(part, parts))).collect::<Vec<_>>().join("<br>")
            }
            shape => self.describe(shape, key),
        };
        [named(key, part.name), one_line(part.help), content].join(" | ")
    }
}

/// Describes every table of a scenario document.
fn document() -> String {
    let mut sections = Sections::default();
    sections.describe(Document::shape(), "document");
    let mut texts = Vec::new();
    while let Some((title, shape, _)) = sections.0.get(texts.len()).cloned() {
        let body = match shape {
            Shape::Fields(parts) => table(
                &["Key", "Type", "Default", "Description"],
                parts.iter().map(|part| sections.field(part, parts).join(" | ")),
            ),
            Shape::Choice(parts) => {
                let rows =
                    table(&["Key", "Description", "Content"], parts.iter().map(|part| sections.variant(part, parts)));
                format!("A table with exactly one of these keys.\n\n{rows}")
            }
            _ => String::new(),
        };
        texts.push(format!("## {title}\n\n{body}"));
    }
    texts.join("\n")
}

/// Describes every kind of component, with its default machine, settings and metrics.
pub fn kinds() -> String {
    KINDS.iter().map(component).collect::<Vec<_>>().join("\n")
}

fn component(kind: &Kind) -> String {
    let machine = (kind.machine)();
    let [service, disk] = [machine.service, machine.disk].map(|distribution| {
        let mut tree = distribution.to_tree();
        respell_keys(&mut tree, crate::sim::Dist::shape(), Spelling::Standard);
        Tree::json(&tree)
    });
    let list = |names: Vec<String>| if names.is_empty() { "none".to_owned() } else { names.join(", ") };
    let standard = |vocabulary: Vocabulary, name: &str| format!("`{}`", vocabulary.standard(name));
    let mut text = format!(
        "## `{}`: {}\n\n{}\n\n- Connects to: {}\n- Defaults: `cores = {}`, `service_time = {service}`, `queue_size = {}`, \
         `disk_latency = {disk}`, `startup = \"{}\"`\n- Metrics: {}\n- Events: {}\n",
        kind.name,
        kind.title,
        kind.about,
        list(kind.talks_to.iter().map(|other| format!("`{other}`")).collect()),
        machine.cores,
        machine.inbox,
        machine.startup,
        list(kind.metrics.iter().map(|metric| standard(Vocabulary::Metric, metric.name)).collect()),
        list(kind.events.iter().map(|event| standard(Vocabulary::Event, event)).collect()),
    );
    if let Some(roles) = kind.roles {
        text += &format!(
            "- Roles: {}\n",
            list(roles.iter().map(|role| named(&Vocabulary::Role.standard(role), role)).collect())
        );
    }
    if !kind.fields().is_empty() {
        text += "\n";
        text += &table(
            &["Setting", "Description", "Values", "Default"],
            kind.fields().iter().map(|field| setting(kind, field)),
        );
    }
    text
}

fn setting(kind: &Kind, field: &Field) -> String {
    let unit = if field.unit.is_empty() { String::new() } else { format!(" {}", field.unit) };
    let values = match (field.kind)() {
        FieldKind::Number { min, max } => format!("number, {min} to {max}{unit}"),
        FieldKind::Whole { min, max } => format!("integer, {min} to {max}{unit}"),
        FieldKind::Span { min, max } => format!("duration, {min} to {max}"),
        FieldKind::Flag => "boolean".to_owned(),
        FieldKind::Script => "multiline string".to_owned(),
        FieldKind::Law => "[distribution](document.md#distribution)".to_owned(),
        FieldKind::Shares => "`{ group = fraction }`, at most 1 in total".to_owned(),
        FieldKind::Choice(words) => {
            let explain = |(word, help): (&&str, &&str)| {
                format!("{}: {}", named(choice_name(field.name, word), word), one_line(help))
            };
            words.iter().zip(field.choices).map(explain).collect::<Vec<_>>().join("<br>")
        }
    };
    let default = match spell_value(field, &(field.default)(), Spelling::Standard) {
        Value::Text(text) => format!("`\"{text}\"`"),
        other => format!("`{other}`"),
    };
    [named(kind.setting_name(field.name), field.name), one_line(field.help), values, default].join(" | ")
}

/// Lists every named check with its property.
pub fn checks() -> String {
    table(&["Check", "Property"], CHECKS.iter().map(|check| format!("`{}` | {}", check.name, one_line(check.promise))))
}

/// Lists the events that a `happened` condition can name.
pub fn words() -> String {
    let list = |names: &[&str]| {
        names.iter().map(|name| named(&Vocabulary::Event.standard(name), name)).collect::<Vec<_>>().join(", ")
    };
    format!("At any node: {}.\n\nReported by [components](components.md): {}.\n", list(KIND_WORDS), list(Fact::NAMES))
}

fn metrics() -> String {
    let mut names: Vec<&str> =
        KINDS.iter().flat_map(|kind| kind.metrics).map(|metric| metric.name).chain(engine_metrics()).collect();
    names.sort_by_key(|name| Vocabulary::Metric.standard(name).to_lowercase());
    names.dedup();
    let row = |name: &&str| {
        let (unit, definition) =
            (crate::model::metric_unit(name), Term::of_metric(name).map_or("", |term| term.definition));
        [&*named(&Vocabulary::Metric.standard(name), name), unit.map_or("", |unit| unit.name()), definition].join(" | ")
    };
    table(&["Metric", "Unit", "Meaning"], names.iter().map(row))
}
