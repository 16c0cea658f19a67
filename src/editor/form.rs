//! Converts a part of the document to form rows, each with its control, value, suggestions and errors. The rows are
//! derived from the schema and the component descriptions.

use crate::scenario::schema::{Need, Part, Schema, Shape};
use crate::scenario::spelling::standard_key;
use crate::scenario::{Problem, Tree};
use crate::sim::{Config, Dist, Field, FieldKind, Value};
use crate::systems::traffic::{CallConfig, call_names};

use super::edits::shape_at;
use super::names::{self, Known, Names};
use super::{Editor, parts, place};

/// A form row for one value in the document.
pub struct Row {
    /// The path of the value.
    pub at: String,
    /// The label. Empty if the enclosing row's label is enough.
    pub name: String,
    /// The help text.
    pub help: String,
    /// Whether the document specifies the value.
    pub said: bool,
    /// Whether the row is shown initially instead of under "More".
    pub first: bool,
    /// The control and its value.
    pub holds: Holds,
    /// The error messages.
    pub wrong: Vec<String>,
}

/// A row's control and its current value. Options are pairs of the stored value and its label.
pub enum Holds {
    /// A text input.
    Line {
        text: String,
        /// The default value.
        usual: String,
        /// Suggestions. Other values are allowed too.
        offered: Vec<String>,
        /// Whether the input is multiline.
        long: bool,
    },
    /// A checkbox.
    Flag(bool),
    /// A single selection: the current value and the options.
    One(String, Vec<(String, String)>),
    /// A multiple selection: the current values and the options.
    Some(Vec<String>, Vec<(String, String)>),
    /// A component's setting, with its value.
    Setting(&'static Field, Value),
    /// Nested rows.
    Rows(Vec<Row>),
    /// An enum: the current variant, the options, and the rows of the variant's content.
    Word(String, Vec<(String, String)>, Vec<Row>),
    /// A list to which items can be added.
    List(Vec<Row>),
}

/// Optional fields that are shown initially.
const FIRST: &[&str] = &["config", "service", "tasks", "then", "delay", "loss", "promise", "above", "below"];
/// Fields that are shown under "More" although they always have a value.
const LATER: &[&str] = &["revision", "most", "over"];

/// The number of a component's settings that are shown initially.
const SETTINGS: usize = 4;

impl Editor {
    /// Returns the form for the value at a path.
    pub fn form(&self, at: &str, known: &Known) -> Option<Row> {
        let (shape, _) = shape_at(at)?;
        let part = Part { name: "", help: "", need: Need::Required, shape: || Shape::Flag, usual: None };
        let mut row = self.row(at, &part, shape, known);
        attach_problems(
            &mut row,
            &mut self.problems().iter().chain(self.warnings().iter().filter(|_| self.problems().is_empty())).collect(),
        );
        Some(row)
    }

    /// Converts a path such as `groups[0].config.patience` to standard keys. The path need not exist in the document.
    pub fn standard_path(&self, at: &str) -> String {
        let mut start = 0_usize;
        let convert = |segment: &str| {
            let table = &at[..start.saturating_sub(1)];
            start += segment.len() + 1;
            let (key, indexes) = segment.split_at(segment.find('[').unwrap_or(segment.len()));
            [self.standard_key_in(table, key), indexes].concat()
        };
        at.split('.').map(convert).collect::<Vec<_>>().join(".")
    }

    fn standard_key_in<'a>(&self, table: &str, key: &'a str) -> &'a str {
        if table.ends_with(".call") {
            return call_names().setting_name(key);
        }
        if let Some(group) = table.strip_suffix(".config") {
            let kind = crate::model::kind(place::text(self.tree(), &format!("{group}.kind")));
            return kind.map_or(key, |kind| kind.setting_name(key));
        }
        let Some((Shape::Fields(parts) | Shape::Choice(parts), _)) = shape_at(table) else { return key };
        standard_key(key, &parts.iter().map(|part| part.name).collect::<Vec<_>>())
    }

    /// Returns the label of the field at a path: its standard key, or a clearer word where the key is ambiguous.
    pub(super) fn label(&self, at: &str) -> String {
        let trail = place::trail(&self.standard_path(at));
        match place::ends(&trail) {
            (_, "config") => "settings".to_owned(),
            ("metric", "name") => "metric".to_owned(),
            (_, "name") if trail.starts_with("checks.") => "short name".to_owned(),
            (_, key) => key.replace('_', " "),
        }
    }

    fn row(&self, at: &str, part: &Part, shape: Shape, known: &Known) -> Row {
        let tree = place::get(self.tree(), at);
        Row {
            at: at.to_owned(),
            name: if part.name.is_empty() { String::new() } else { self.label(at) },
            help: part.help.trim().replace('`', ""),
            said: tree.is_some(),
            first: (part.need != Need::Silent || self.was_specified(at) || FIRST.contains(&part.name))
                && !LATER.contains(&part.name),
            holds: self.holds(at, part, shape, tree, known),
            wrong: Vec::new(),
        }
    }

    /// Returns whether the value was specified when the item was opened. This keeps a row from moving as it is edited.
    fn was_specified(&self, at: &str) -> bool {
        place::get(&self.opened, at).is_some()
    }

    /// Returns a row without a label.
    fn bare(&self, at: &str, shape: Shape, known: &Known) -> Row {
        let part = Part { name: "", help: "", need: Need::Required, shape: || Shape::Flag, usual: None };
        self.row(at, &part, shape, known)
    }

    fn holds(&self, at: &str, part: &Part, shape: Shape, tree: Option<&Tree>, known: &Known) -> Holds {
        let trail = place::trail(at);
        let usual = || part.usual.map_or(String::new(), |usual| plain(&usual()));
        let now = tree.map(written).unwrap_or_default();
        let silent = |mut all: Vec<(String, String)>| {
            if !all.iter().any(|(name, _)| *name == now) && !now.is_empty() {
                all.push((now.clone(), Names::at(&trail).standard(&now).into_owned()));
            }
            if part.need == Need::Silent || now.is_empty() {
                all.insert(0, (String::new(), "default".to_owned()));
            }
            all
        };
        match shape {
            Shape::Flag => Holds::Flag(matches!(tree, Some(Tree::Flag(true)))),
            Shape::Words(words) => {
                let now = if now.is_empty() { usual() } else { now.clone() };
                Holds::One(now, silent(word_options(words)))
            }
            Shape::Text => match Names::at(&trail) {
                names if names.open() => {
                    let offered = names::offered(names, at, self.tree(), known).into_iter().map(|(_, label)| label);
                    let long = matches!(place::ends(&trail), ("steps", "text") | (_, "summary" | "promise" | "say"))
                        || trail == "simplifications.what";
                    Holds::Line {
                        offered: offered.collect(),
                        usual: usual(),
                        long,
                        text: names.standard(&now).into_owned(),
                    }
                }
                names => Holds::One(now.clone(), silent(names::offered(names, at, self.tree(), known))),
            },
            Shape::Value => match names::setting_beside(self.tree(), at) {
                Some((_, field)) => setting(field, tree),
                None => Holds::Line { text: now, usual: usual(), offered: Vec::new(), long: false },
            },
            Shape::Whole | Shape::Number | Shape::Span => {
                Holds::Line { text: now, usual: usual(), offered: Vec::new(), long: false }
            }
            Shape::List(inner) => self.list(at, &trail, inner(), tree, known),
            Shape::Pair(one, other) => match one() {
                Shape::Text => Holds::Rows(vec![
                    self.bare(&format!("{at}[0]"), one(), known),
                    self.bare(&format!("{at}[1]"), other(), known),
                ]),
                _ => Holds::Line { text: now, usual: String::new(), offered: Vec::new(), long: false },
            },
            Shape::Table(inner) if matches!(inner(), Shape::Number) => Holds::Rows(self.shares(at, known)),
            Shape::Table(_) => Holds::Rows(self.settings(at, known)),
            Shape::Fields(parts) => Holds::Rows(self.fields(at, parts, known)),
            Shape::Choice(words) => self.choice(at, words, part.need, tree, known),
        }
    }

    fn fields(&self, at: &str, parts: &[Part], known: &Known) -> Vec<Row> {
        let place = |name: &str| if at.is_empty() { name.to_owned() } else { format!("{at}.{name}") };
        parts.iter().map(|part| self.row(&place(part.name), part, (part.shape)(), known)).collect()
    }

    /// Returns a row for each setting of a group or a call.
    fn settings(&self, at: &str, known: &Known) -> Vec<Row> {
        let law = Part { name: "", help: "", need: Need::Silent, shape: Dist::shape, usual: None };
        let kind = crate::model::kind(place::text(self.tree(), &format!("{}.kind", place::around(at))));
        let row = |(place, field): (usize, &'static Field)| {
            let at = format!("{at}.{}", field.name);
            let said = place::get(self.tree(), &at);
            Row {
                name: with_unit(self.label(&at), field),
                help: field.help.trim().to_owned(),
                said: said.is_some(),
                first: self.was_specified(&at) || place < SETTINGS,
                holds: match (field.kind)() {
                    FieldKind::Law => self.holds(&at, &law, Dist::shape(), said, known),
                    FieldKind::Shares => Holds::Rows(self.shares(&at, known)),
                    _ => setting(field, said),
                },
                wrong: Vec::new(),
                at,
            }
        };
        let is_call = at.ends_with(".call") && place::get(self.tree(), at).is_some();
        let fields = if is_call { CallConfig::FIELDS } else { kind.map_or(&[][..], |kind| kind.fields()) };
        fields.iter().enumerate().map(row).collect()
    }

    /// Returns a row for each group that can receive a share of the requests or is already listed.
    fn shares(&self, at: &str, known: &Known) -> Vec<Row> {
        let group = place::around(place::around(at));
        let mut names = parts::onward(self.tree(), place::text(self.tree(), &format!("{group}.name")));
        if let Some(Tree::Fields(said)) = place::get(self.tree(), at) {
            names.extend(said.iter().map(|(name, _)| &**name).filter(|name| !names.contains(name)).collect::<Vec<_>>());
        }
        let row = |name: &str| {
            let at = format!("{at}.{name}");
            Row { name: name.to_owned(), first: true, ..self.bare(&at, Shape::Number, known) }
        };
        names.into_iter().map(row).collect()
    }

    fn list(&self, at: &str, trail: &str, inner: Shape, tree: Option<&Tree>, known: &Known) -> Holds {
        let items = if let Some(Tree::List(items)) = tree { &items[..] } else { &[] };
        let names = || items.iter().map(written).collect::<Vec<_>>();
        let any = |mut all: Vec<(String, String)>| {
            let now = names();
            all.extend(
                now.iter()
                    .filter(|name| all.iter().all(|(other, _)| other != *name))
                    .map(|name| same(name))
                    .collect::<Vec<_>>(),
            );
            Holds::Some(now, all)
        };
        match inner {
            Shape::Words(words) => any(word_options(words)),
            Shape::Text if !Names::at(trail).open() => {
                // Offer groups and zones, but not the individual members of a large group.
                let groups = names::groups(self.tree());
                let member = |name: &str| {
                    groups.iter().any(|group| {
                        group.name != name && group.count > 3 && {
                            name.strip_prefix(group.prefix).is_some_and(|rest| rest.starts_with('-'))
                        }
                    })
                };
                let offered = names::offered(Names::at(trail), at, self.tree(), known);
                any(offered.into_iter().filter(|(name, _)| !member(name)).collect())
            }
            Shape::Fields(_) | Shape::Choice(_) | Shape::List(_) => {
                Holds::List((0..items.len()).map(|place| self.bare(&format!("{at}[{place}]"), inner, known)).collect())
            }
            _ => {
                let shown: Vec<_> = names().iter().map(|name| Names::at(trail).standard(name).into_owned()).collect();
                Holds::Line { text: shown.join(", "), usual: String::new(), offered: Vec::new(), long: false }
            }
        }
    }

    fn choice(&self, at: &str, words: &[Part], need: Need, tree: Option<&Tree>, known: &Known) -> Holds {
        let now = match tree {
            Some(Tree::Fields(fields)) => fields.first().map_or("", |(word, _)| word),
            // A built-in check may be written as just its name.
            Some(Tree::Text(_)) => words.first().map_or("", |word| word.name),
            _ => "",
        };
        // Actions that target a message by ID are only for links, because IDs are not known in advance.
        let numbered = ["drop", "hurry", "delay", "duplicate"];
        let offered = words.iter().filter(|word| word.name == now || !numbered.contains(&word.name) || !acts(words));
        let mut offered: Vec<_> = offered.map(|word| (word.name.to_owned(), brief(word.help).to_owned())).collect();
        if need != Need::Required || now.is_empty() {
            offered.insert(0, (String::new(), "default".to_owned()));
        }
        let inside = words.iter().find(|word| word.name == now).map_or(Vec::new(), |word| {
            let at = format!("{at}.{now}");
            match (word.shape)() {
                Shape::Fields(parts) => self.fields(&at, parts, known),
                shape => vec![self.bare(&at, shape, known)],
            }
        });
        Holds::Word(now.to_owned(), offered, inside)
    }
}

fn with_unit(label: String, field: &Field) -> String {
    if field.unit.is_empty() { label } else { tr!("{label}, {}", field.unit) }
}

/// Returns a setting's control: a selection for flags and choices, and otherwise a text input that allows any value.
fn setting(field: &'static Field, said: Option<&Tree>) -> Holds {
    match (field.kind)() {
        FieldKind::Flag | FieldKind::Choice(_) => Holds::Setting(field, said.map_or_else(field.default, value)),
        kind => Holds::Line {
            text: said.map(written).unwrap_or_default(),
            usual: (field.default)().to_string(),
            offered: Vec::new(),
            long: kind == FieldKind::Script,
        },
    }
}

fn acts(words: &[Part]) -> bool {
    words.iter().any(|word| word.name == "kill")
}

/// Returns the first clause of a help text.
fn brief(help: &str) -> &str {
    help.trim().split([':', '.', ';']).next().unwrap_or_default()
}

/// Pairs each stored word with its standard spelling.
fn word_options(words: &[&str]) -> Vec<(String, String)> {
    words.iter().map(|word| ((*word).to_owned(), standard_key(word, words).to_owned())).collect()
}

fn same(word: &str) -> (String, String) {
    (word.to_owned(), word.to_owned())
}

/// Formats a value for a text input.
fn written(tree: &Tree) -> String {
    match tree {
        Tree::Nothing => String::new(),
        Tree::Text(text) | Tree::Number(text) => text.clone(),
        Tree::List(items) => items.iter().map(written).collect::<Vec<_>>().join(", "),
        other => other.json(),
    }
}

/// Formats a default value, given as JSON, without quotation marks.
fn plain(json: &str) -> String {
    Tree::from_json(json).map_or(String::new(), |tree| written(&tree))
}

/// Converts a tree to a setting's value without validating it.
fn value(tree: &Tree) -> Value {
    match tree {
        Tree::Flag(flag) => Value::Flag(*flag),
        Tree::Number(number) => Value::Number(crate::sim::read_number(number).unwrap_or_default()),
        other => Value::text(written(other)),
    }
}

/// Attaches each problem to the innermost row that contains its path.
fn attach_problems(row: &mut Row, problems: &mut Vec<&Problem>) {
    let inside = match &mut row.holds {
        Holds::Rows(rows) | Holds::List(rows) | Holds::Word(_, _, rows) => &mut rows[..],
        _ => &mut [],
    };
    inside.iter_mut().for_each(|row| attach_problems(row, problems));
    problems.retain(|problem| {
        let here = place::within(&problem.at, &row.at);
        if here {
            row.wrong.push(problem.told.clone());
        }
        !here
    });
}

#[cfg(test)]
#[cfg(not(target_arch = "wasm32"))]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::editor::Editing;
    use crate::scenario::builtin;

    fn editor() -> Editor {
        Editor::new(Rc::new(builtin("one-computer").expect("built-in scenario")))
    }

    #[test]
    fn paths_and_labels_use_standard_keys() {
        let editor = editor();
        assert_eq!(editor.standard_path("cues[7].then[0].lie.spoil"), "events[7].then[0].gray-failure.corrupt");
        assert_eq!(editor.standard_path("groups[1].config.choice"), "groups[1].config.policy");
        assert_eq!(editor.label("groups[2].inbox"), "queue size");
    }

    #[test]
    fn a_typed_metric_is_stored_released_and_shown_standard() {
        let (mut editor, at) = (editor(), "vitals[0].lines[0].measure");
        editor.edit(&Editing::Write(at.to_owned(), "response time".to_owned())).expect("writing cannot fail");
        assert_eq!(place::text(editor.tree(), at), "sojourn");
        let row = editor.form(at, &Known::default()).expect("the path is in the schema");
        assert!(matches!(row.holds, Holds::Line { text, .. } if text == "response time"));
    }
}
