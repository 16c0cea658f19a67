//! The sections of a document, and each item of them in a line.

use crate::model::{CHECKS, Kind};
use crate::scenario::{Act, Tree, schema};

use super::names::{self, Known};
use super::{Editor, Row, place};

/// A part of the document that is written by itself.
pub struct Section {
    /// The list that stands in it; none for what is said of the whole.
    pub at: &'static str,
    /// Its name for people.
    pub title: &'static str,
    /// What it is for.
    pub about: &'static str,
}

/// The sections, in the order in which one comes to them.
pub const SECTIONS: &[Section] = &[
    section("groups", "Components", "Who there is: groups of components that are alike."),
    section("links", "Wiring", "Who can talk to whom, how long that takes and how much is lost."),
    section("load", "Load over time", "A setting that changes as time goes on: how much is asked."),
    section(
        "cues",
        "What happens",
        "At an instant, or as soon as something holds. What you do on the stage can become this.",
    ),
    section("plans", "What goes wrong by itself", "Faults that are drawn from the seed, each with its repair."),
    section("checks", "What must hold", "Checked at every step; the page says the moment one is broken."),
    section("dials", "Dials", "What a reader may turn."),
    section("vitals", "Charts", "The small charts beside the stage."),
    section("lesson.steps", "Lesson", "What it teaches: a few steps, one idea each, with tasks that tick themselves."),
    section("regions", "Regions", "Where zones are, and how far from one another."),
    section("simplifications", "What is simplified", "What is simpler here than in the world, with a source."),
    section("", "About", "Its names, its seed, how it opens."),
];

const fn section(at: &'static str, title: &'static str, about: &'static str) -> Section {
    Section { at, title, about }
}

impl Section {
    /// Whether a place of the document stands in it.
    pub fn holds(&self, at: &str) -> bool {
        place::within(at, self.at)
    }
}

/// An item of a section.
pub struct Item {
    /// Its place.
    pub at: String,
    /// What it is, in a few words.
    pub name: String,
    /// What else there is to say of it.
    pub more: String,
    /// The kind of its components.
    pub kind: Option<&'static Kind>,
    /// Whether something is wrong with it.
    pub wrong: bool,
    /// What stands in it, where it is open.
    pub open: Option<Row>,
}

impl Editor {
    /// Whether a section is open.
    pub fn is_open(&self, section: &Section) -> bool {
        self.open.0 == section.at
    }

    /// How many items stand in a section, and whether something is wrong in it.
    pub fn count(&self, section: &Section) -> (usize, bool) {
        let count = if let Some(Tree::List(items)) = place::get(self.tree(), section.at) { items.len() } else { 0 };
        let others = |at: &str| SECTIONS.iter().any(|other| !other.at.is_empty() && other.holds(at));
        let here = |at: &str| if section.at.is_empty() { !others(at) } else { section.holds(at) };
        (count, self.problems().iter().any(|problem| here(&problem.at)))
    }

    /// The items of a section.
    pub fn items(&self, section: &Section, known: &Known) -> Vec<Item> {
        let Some(Tree::List(items)) = place::get(self.tree(), section.at) else { return Vec::new() };
        let one = |(place, tree): (usize, &Tree)| {
            let at = format!("{}[{place}]", section.at);
            let (name, more) = called(section.at, tree);
            Item {
                kind: if section.at == "groups" { crate::model::kind(place::text(tree, "kind")) } else { None },
                wrong: self.problems().iter().any(|problem| place::within(&problem.at, &at)),
                open: (self.open.1 == at).then(|| self.form(&at, known)).flatten(),
                at,
                name,
                more,
            }
        };
        items.iter().enumerate().map(one).collect()
    }

    /// A place as people find it in the forms: its section, its item, and the field there.
    pub fn called(&self, at: &str) -> String {
        let Some(section) = SECTIONS.iter().find(|section| section.holds(at)) else { return String::new() };
        let item = place::item_of(at, section.at);
        let name = item.and_then(|item| place::get(self.tree(), item)).map(|item| called(section.at, item).0);
        let inside = at.strip_prefix(item.unwrap_or_default()).unwrap_or_default();
        let field = place::trail(inside).rsplit('.').next().map(|last| super::form::called(at, last));
        let names = [Some(section.title.to_owned()), name, field];
        names.into_iter().flatten().filter(|name| !name.is_empty()).collect::<Vec<_>>().join(" › ")
    }

    /// What is said of the whole.
    pub fn about(&self, known: &Known) -> Option<Row> {
        let mut whole = self.form("", known)?;
        if let super::Holds::Rows(rows) = &mut whole.holds {
            rows.retain(|row| !SECTIONS.iter().any(|other| !other.at.is_empty() && other.at.starts_with(&row.at)));
        }
        Some(whole)
    }
}

fn called(section: &str, tree: &Tree) -> (String, String) {
    let text = |at: &str| place::text(tree, at).to_owned();
    match section {
        "groups" => {
            let kind = crate::model::kind(place::text(tree, "kind"));
            let count = match place::get(tree, "count") {
                Some(Tree::Number(count) | Tree::Text(count)) => count,
                _ => "1",
            };
            (text("name"), format!("{count} × {}", kind.map_or("?", |kind| kind.title)))
        }
        "links" => match (text("between[0]"), text("between[1]")) {
            (one, other) if one == other => (one, "among themselves".to_owned()),
            (one, other) => (format!("{one} – {other}"), String::new()),
        },
        "load" => (format!("{}: {}", text("group"), text("field").replace('_', " ")), String::new()),
        "cues" => {
            let acts = if let Some(Tree::List(acts)) = place::get(tree, "then") { &acts[..] } else { &[] };
            let words = |act: &Tree| schema::read::<Act>(act).map_or("…".to_owned(), |act| act.words());
            let does = acts.iter().map(words).collect::<Vec<_>>().join(", ");
            let when = if text("at").is_empty() { "as soon as …".to_owned() } else { text("at") };
            (when, if does.is_empty() { text("say") } else { does })
        }
        "plans" => {
            let faults = if let Some(Tree::List(faults)) = place::get(tree, "faults") { faults.len() } else { 0 };
            let name = if text("name").is_empty() { "Faults".to_owned() } else { text("name") };
            let kinds = if faults == 1 { text("faults[0]") } else { format!("{faults} kinds") };
            (name, format!("{kinds}, every {}", text("every")))
        }
        "checks" => {
            let name = names::promise_name(tree);
            match CHECKS.iter().find(|check| check.name == name) {
                Some(check) => (check.brief.to_owned(), String::new()),
                None => (name.to_owned(), "a promise of its own".to_owned()),
            }
        }
        "simplifications" => (text("what"), String::new()),
        "regions" => (text("name"), String::new()),
        _ => (text("title"), String::new()),
    }
}
