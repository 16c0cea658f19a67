//! Starts a draft from scratch, from a template, or from an existing scenario.

use std::rc::Rc;

use crate::scenario::schema::Schema;
use crate::scenario::{Document, Tree, all_builtins};

use super::{Draft, Editor, Insertion, MAX_EARLIER_DRAFTS, Page, path};

include!(concat!(env!("OUT_DIR"), "/templates.rs"));

/// The title of an architecture whose author has not given it one.
pub(crate) const DEFAULT_TITLE: &str = "My architecture";

/// Returns the JSON of an architecture without components.
pub(super) fn empty_design() -> String {
    format!(r#"{{"name":"my-design","title":"{DEFAULT_TITLE}"}}"#)
}

/// A starter document from `static/templates`.
pub struct Template {
    pub name: &'static str,
    pub title: &'static str,
    /// A one-sentence description.
    pub summary: &'static str,
    /// The document, as JSON.
    pub json: &'static str,
}

/// Returns all templates.
pub fn templates() -> &'static [Template] {
    TEMPLATES
}

/// The starting point of a draft.
#[derive(Clone, Debug, PartialEq)]
pub enum Start {
    /// An empty scenario.
    Empty,
    /// Resumes the current draft.
    Again,
    /// A template, by its name.
    Template(String),
    /// A copy of a scenario.
    Copy(Rc<Document>),
    /// A new architecture, which has only clients.
    Design,
}

impl Editor {
    pub(super) fn start(&mut self, start: &Start) -> Result<(), String> {
        let tree = match start {
            Start::Again => None,
            Start::Empty => {
                let json = r#"{"name":"mine","title":"My scenario","speed":0.5}"#;
                Some(Tree::from_json(json).map_err(|problem| problem.to_string())?)
            }
            Start::Design => {
                let mut empty = Editor::new(self.last_valid.clone());
                empty.replace_text(&empty_design());
                empty.insert(&Insertion { kind: "generator".to_owned(), ..Insertion::default() })?;
                Some(empty.tree().clone())
            }
            Start::Template(name) => {
                let template = templates().iter().find(|template| template.name == name);
                let json = template.ok_or_else(|| tr!("There is no template “{name}”."))?.json;
                // The round trip through `Document` puts the fields in the order of the manual.
                let document = Document::from_json(json).map_err(|problems| format!("{:?}", problems.first()))?;
                Some(document.to_tree())
            }
            Start::Copy(document) => {
                let mut tree = document.to_tree();
                // Rename the copy, so that it is not mistaken for the built-in scenario.
                if all_builtins().any(|name| name == document.name) {
                    path::set(&mut tree, "name", Tree::Text(format!("my-{}", document.name)));
                }
                Some(tree)
            }
        };
        if let Some(tree) = tree {
            let is_first = !std::mem::replace(&mut self.has_draft, true);
            let replaced = (!is_first && self.draft.tree != self.initial_tree).then(|| self.last_valid.clone());
            self.commit(Draft::new(Rc::new(tree)));
            self.initial_tree = self.draft.tree.clone();
            let is_builtin = match start {
                Start::Copy(document) => all_builtins().any(|name| name == document.name),
                other => matches!(other, Start::Template(_)),
            };
            // A design that was grown, imported or resumed is the user's work even without a further edit.
            if !is_builtin && matches!(start, Start::Copy(_)) {
                self.initial_tree = Rc::new(Tree::Nothing);
            }
            self.template_tree = is_builtin.then(|| self.initial_tree.clone());
            if is_first {
                self.undo_stack.clear();
            }
            self.archive_draft(replaced);
        }
        self.page = if *start == Start::Empty { Page::Parts } else { self.home_page() };
        self.tree_at_expand = self.draft.tree.clone();
        self.expanded = ("groups".to_owned(), String::new());
        Ok(())
    }

    /// Adds the replaced draft to the earlier drafts, and removes the current one from them.
    fn archive_draft(&mut self, replaced: Option<Rc<Document>>) {
        self.earlier_drafts.extend(replaced);
        let current = &self.last_valid;
        self.earlier_drafts.retain(|document| document != current);
        if self.earlier_drafts.len() > MAX_EARLIER_DRAFTS {
            self.earlier_drafts.remove(0);
        }
    }
}
