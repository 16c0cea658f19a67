//! The sections of the form view, and a one-line summary of each item in them.

use crate::model::{CHECKS, KindInfo};
use crate::scenario::spelling::standard_key;
use crate::scenario::{SimAction, Tree, schema};

use super::references::{self, RunNames};
use super::{Editor, FormRow, path};

/// A section of the form view.
pub struct Section {
    /// The path of the list that it edits. Empty for the document's general fields.
    pub at: &'static str,
    pub title: &'static str,
    /// A short description.
    pub about: &'static str,
}

/// The sections, in display order.
pub const SECTIONS: &[Section] = &[
    section("groups", "Components", "The nodes of the system, in groups of identical components."),
    section("links", "Links", "The network links between groups, with their latency and message loss."),
    section("load", "Load over time", "Changes a setting, such as the request rate, on a schedule."),
    section(
        "cues",
        "Scheduled events",
        "Actions that run at a set time or when a condition holds. You can save your actions on the canvas here.",
    ),
    section("plans", "Fault plans", "Random faults and their repairs, determined by the seed."),
    section("checks", "Properties", "Checked after every event. A violation is reported immediately."),
    section("dials", "Parameters", "The settings that a reader can change while the scenario runs."),
    section("vitals", "Charts", "The metrics that are plotted beside the canvas."),
    section(
        "lesson.steps",
        "Lesson",
        "A few steps with one idea each. To set up an experiment or a challenge, edit the JSON.",
    ),
    section("regions", "Regions", "The zones in each region and the latency between regions."),
    section("simplifications", "Simplifications", "How the model differs from a real system, with sources."),
    section("", "General", "The scenario's name, summary, seed and initial playback settings."),
];

const fn section(path: &'static str, title: &'static str, about: &'static str) -> Section {
    Section { at: path, title, about }
}

impl Section {
    /// Returns whether a path belongs to this section.
    pub fn contains(&self, path: &str) -> bool {
        path::is_within(path, self.at)
    }
}

/// An item of a section.
pub struct SectionItem {
    /// Its path.
    pub at: String,
    /// A short label.
    pub name: String,
    /// Details shown with the label.
    pub more: String,
    /// The component kind, if the item is a group.
    pub kind: Option<&'static KindInfo>,
    /// Whether the item has an error.
    pub wrong: bool,
    /// Its form, if it is expanded.
    pub open: Option<FormRow>,
}

impl Editor {
    /// Returns whether a section is expanded.
    pub fn is_open(&self, section: &Section) -> bool {
        self.expanded.0 == section.at
    }

    /// Returns the number of items in a section and whether it has an error.
    pub fn count(&self, section: &Section) -> (usize, bool) {
        let count = path::items(self.tree(), section.at).len();
        let in_other_section = |path: &str| SECTIONS.iter().any(|other| !other.at.is_empty() && other.contains(path));
        let in_section =
            |path: &str| if section.at.is_empty() { !in_other_section(path) } else { section.contains(path) };
        (count, self.problems().iter().any(|problem| in_section(&problem.at)))
    }

    /// Returns the items of a section.
    pub fn items(&self, section: &Section, run_names: &RunNames) -> Vec<SectionItem> {
        let Some(Tree::List(items)) = path::get(self.tree(), section.at) else { return Vec::new() };
        let to_item = |(index, tree): (usize, &Tree)| {
            let path = format!("{}[{index}]", section.at);
            let (name, details) = summarize_item(section.at, tree, self.tree());
            SectionItem {
                kind: if section.at == "groups" { crate::model::find_kind(path::text(tree, "kind")) } else { None },
                wrong: self.problems().iter().any(|problem| path::is_within(&problem.at, &path)),
                open: (self.expanded.1 == path).then(|| self.form(&path, run_names)).flatten(),
                at: path,
                name,
                more: details,
            }
        };
        items.iter().enumerate().map(to_item).collect()
    }

    /// Returns a breadcrumb for a path: its section, item and field.
    pub fn breadcrumb(&self, path: &str) -> String {
        let Some(section) = SECTIONS.iter().find(|section| section.contains(path)) else { return String::new() };
        let item = path::item_of(path, section.at);
        let name = item
            .and_then(|item| path::get(self.tree(), item))
            .map(|item| summarize_item(section.at, item, self.tree()).0);
        let rest = path.strip_prefix(item.unwrap_or_default()).unwrap_or_default();
        let field = (!path::without_indices(rest).is_empty()).then(|| self.label(path));
        let names = [Some(section.title.to_owned()), name, field];
        names.into_iter().flatten().filter(|name| !name.is_empty()).collect::<Vec<_>>().join(" › ")
    }

    /// Returns the form for the document's general fields.
    pub fn general_form(&self, run_names: &RunNames) -> Option<FormRow> {
        let mut form = self.form("", run_names)?;
        if let super::Control::Rows(rows) = &mut form.holds {
            // The workspace edits the code. A file name with a dot is not a valid path here.
            rows.retain(|row| row.at != "code");
            rows.retain(|row| !SECTIONS.iter().any(|other| !other.at.is_empty() && other.at.starts_with(&row.at)));
        }
        Some(form)
    }
}

fn summarize_item(section: &str, tree: &Tree, document: &Tree) -> (String, String) {
    let text = |path: &str| path::text(tree, path).to_owned();
    match section {
        "groups" => {
            let kind = crate::model::find_kind(path::text(tree, "kind"));
            let count = match path::get(tree, "count") {
                Some(Tree::Number(count) | Tree::Text(count)) => count,
                _ => "1",
            };
            (text("name"), format!("{count} × {}", kind.map_or("?", |kind| kind.title)))
        }
        "links" => match (text("between[0]"), text("between[1]")) {
            (first, second) if first == second => (first, "within the group".to_owned()),
            (first, second) => (format!("{first} – {second}"), String::new()),
        },
        "load" => {
            let group = path::text(tree, "group");
            let setting = references::setting_name(document, group, path::text(tree, "field"));
            (tr!("{group}: {}", setting.replace('_', " ")), String::new())
        }
        "cues" => {
            let actions = path::items(tree, "then");
            let describe =
                |action: &Tree| schema::read::<SimAction>(action).map_or("…".to_owned(), |action| action.describe());
            let summary = actions.iter().map(describe).collect::<Vec<_>>().join(", ");
            let when = if text("at").is_empty() { "on a condition".to_owned() } else { text("at") };
            (when, if summary.is_empty() { text("say") } else { summary })
        }
        "plans" => {
            let faults = path::items(tree, "faults").len();
            let name = if text("name").is_empty() { "Faults".to_owned() } else { text("name") };
            let kinds = match faults {
                1 => standard_key(path::text(tree, "faults[0]"), &[]).to_owned(),
                _ => tr!("{faults} fault types"),
            };
            (name, tr!("{kinds}, every {}", text("every")))
        }
        "checks" => {
            let name = references::property_name(tree);
            match CHECKS.iter().find(|check| check.name == name) {
                Some(check) => (check.brief.to_owned(), String::new()),
                None => (name.to_owned(), "custom property".to_owned()),
            }
        }
        "simplifications" => (text("what"), String::new()),
        "regions" => (text("name"), String::new()),
        _ => (text("title"), String::new()),
    }
}
