//! The scenario editor's state. It applies edits to a draft and validates the result. Every edit can be undone, and an
//! error never loses work: the draft is kept as written, along with the last valid document.
//!
//! The editor derives its forms from the schema and the component descriptions.

mod autoscaling;
mod breakers;
mod catalog;
mod defaults;
mod design;
mod edits;
mod form;
#[cfg(test)]
mod incident_tests;
mod labels;
pub(crate) mod mermaid;
mod palette;
mod path;
#[cfg(test)]
pub(crate) mod random_designs;
mod references;
mod regions;
mod rename;
mod sections;
mod start;
mod text;

use std::rc::Rc;

use crate::model::names::Spelling;
use crate::scenario::schema::Schema;
use crate::scenario::spelling::respell;
use crate::scenario::{Document, Problem, SimAction, Tree, schema};
use crate::sim::{Time, Value};

pub use catalog::{Category, CheckEntry, are_compatible, compatible_kinds};
pub use design::{Insertion, LinkForm, OBJECTIVES, Objective, Position};
pub use form::{Control, FormRow};
pub(crate) use labels::setting_label;
pub use palette::{PALETTE, Preset};
pub use references::RunNames;
pub use regions::RegionEdit;
pub use sections::{SECTIONS, Section, SectionItem};
pub(crate) use start::DEFAULT_TITLE;
pub use start::{Start, Template, templates};
pub use text::LineError;

#[doc(hidden)]
pub use crate::compat::editor::*;

/// The maximum number of undo steps. Beyond it, the oldest is dropped.
pub const MAX_UNDO_STEPS: usize = 200;
/// The maximum number of earlier drafts that are kept.
const MAX_EARLIER_DRAFTS: usize = 12;
/// Separates the documents in saved state. It is the record separator, as in RFC 7464, which valid JSON never contains.
const DRAFT_SEPARATOR: char = '\u{1e}';

/// An editor command. Paths have the same syntax as in problems: `groups[1].count`.
#[derive(Clone, Debug, PartialEq)]
pub enum EditCommand {
    /// Opens the editor on its start page.
    Begin,
    /// Closes the editor and keeps the draft.
    Leave,
    /// Starts a draft.
    Start(Start),
    /// Switches to another page of the editor.
    Turn(Page),
    /// Expands or collapses a section or an item.
    Unfold(String),
    /// Records uncommitted text in an input: the path and the text.
    Type(String, String),
    /// Sets the value at a path from text. Empty text removes an optional value. An empty path is the whole document.
    Write(String, String),
    /// Sets a component's setting.
    Set(String, Value),
    /// Toggles a word in a list.
    Tick(String, String),
    /// Appends a new item to a list.
    Add(String),
    /// Adds a group of this kind and connects it to compatible groups.
    Place(String),
    /// Adds the built-in check with this name.
    Promise(String),
    /// Removes the value at a path.
    Remove(String),
    /// Moves a list item up (`true`) or down by one.
    Move(String, bool),
    /// Saves the user's actions, which the player supplies, as scheduled events.
    Keep(Vec<(Time, SimAction)>),
    Undo,
    Redo,
    /// Adds a component from the palette.
    Insert(Insertion),
    /// Makes the first group call the second. Components with their own protocol get a plain link.
    Connect(String, String),
    /// Moves the first group's call to the second before its previous call.
    CallEarlier(String, String),
    /// Renames the group with the first name. The second becomes its label, and its key follows from that.
    Rename(String, String),
    /// Fixes groups at these positions, and returns all others to the automatic layout.
    Position(Vec<(String, Position)>),
    /// Adds the property with this index in [`OBJECTIVES`].
    Objective(usize),
    /// Changes the regions, or which components are in them.
    Region(RegionEdit),
}

impl EditCommand {
    /// Returns whether this adds a component from the palette.
    pub(crate) fn is_insertion(&self) -> bool {
        matches!(self, EditCommand::Insert(_) | EditCommand::Region(RegionEdit::Insert { .. }))
    }
}

/// The pages of the editor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Page {
    /// The choice of a starting point.
    #[default]
    Start,
    /// The document as forms.
    Forms,
    /// The catalog of components.
    Parts,
    /// The catalog of checks.
    Checks,
    /// The document as text.
    Text,
    /// The palette and the settings of the selection. The canvas edits the document.
    Design,
}

/// A draft: the last tree that parsed, and the text that replaces it, if that is not yet valid JSON.
#[derive(Clone, Debug, PartialEq)]
struct Draft {
    tree: Rc<Tree>,
    text: Option<Rc<str>>,
    breakers: breakers::DefaultBreakers,
}

impl Draft {
    fn new(tree: Rc<Tree>) -> Draft {
        Draft { tree, text: None, breakers: Default::default() }
    }

    fn edited(&self, tree: Tree) -> Draft {
        Draft { breakers: self.breakers.after_edit(&self.tree, &tree), tree: Rc::new(tree), text: None }
    }
}

/// A document being edited, with its undo history.
pub struct Editor {
    draft: Draft,
    undo_stack: Vec<Draft>,
    redo_stack: Vec<Draft>,
    last_valid: Rc<Document>,
    problems: Vec<Problem>,
    /// The warnings of `last_valid`.
    warnings: Vec<Problem>,
    page: Page,
    /// The paths of the expanded section and item.
    expanded: (String, String),
    /// The tree at the time the item was expanded.
    tree_at_expand: Rc<Tree>,
    /// The path and the text of an uncommitted input.
    pending_input: Option<(String, String)>,
    /// Whether a draft has been started.
    has_draft: bool,
    /// The tree that the draft started from.
    initial_tree: Rc<Tree>,
    /// Earlier drafts that a new one replaced, oldest first.
    earlier_drafts: Vec<Rc<Document>>,
    builtin_checks: Option<Rc<catalog::BuiltinChecks>>,
    /// The template or built-in scenario that the document started as.
    template_tree: Option<Rc<Tree>>,
}

impl Editor {
    /// Creates an editor with no draft started.
    pub fn new(document: Rc<Document>) -> Editor {
        let tree = document.to_tree();
        let tree = Rc::new(tree);
        Editor {
            tree_at_expand: tree.clone(),
            initial_tree: tree.clone(),
            earlier_drafts: Vec::new(),
            draft: Draft::new(tree),
            undo_stack: Vec::new(),
            redo_stack: Vec::new(),
            warnings: document.warnings(),
            last_valid: document,
            problems: Vec::new(),
            page: Page::Start,
            expanded: (String::new(), String::new()),
            pending_input: None,
            has_draft: false,
            builtin_checks: None,
            template_tree: None,
        }
    }

    /// Restores an editor from the result of [`Editor::save`].
    pub fn restore(document: Rc<Document>, saved: &str) -> Editor {
        let mut saved = saved.split(DRAFT_SEPARATOR);
        let mut editor = Editor { has_draft: true, ..Editor::new(document) };
        editor.replace_text(saved.next().unwrap_or_default());
        editor.undo_stack.clear();
        editor.earlier_drafts = saved.filter_map(|text| Document::from_json(text).ok()).map(Rc::new).collect();
        editor
    }

    /// Serializes the current draft, valid or not, and the earlier drafts.
    pub fn save(&self) -> String {
        let earlier =
            self.earlier_drafts.iter().map(|document| format!("{DRAFT_SEPARATOR}{}", schema::json(&**document)));
        std::iter::once(self.text()).chain(earlier).collect()
    }

    /// Returns the last valid document, which is the one that runs.
    pub fn document(&self) -> &Rc<Document> {
        &self.last_valid
    }
    /// Returns the draft, which may be invalid.
    pub fn tree(&self) -> &Tree {
        &self.draft.tree
    }
    /// Returns the draft's validation errors.
    pub fn problems(&self) -> &[Problem] {
        &self.problems
    }
    /// Returns warnings about names that the running document reads but no component reports.
    pub fn warnings(&self) -> &[Problem] {
        &self.warnings
    }
    pub fn page(&self) -> Page {
        self.page
    }
    /// Returns whether there is a draft to resume.
    pub fn has_draft(&self) -> bool {
        self.has_draft
    }
    /// Returns the earlier drafts, newest first.
    pub fn earlier_drafts(&self) -> impl Iterator<Item = &Rc<Document>> {
        self.earlier_drafts.iter().rev()
    }
    /// Returns whether undo and redo are available, in that order.
    pub fn can_undo_redo(&self) -> (bool, bool) {
        (!self.undo_stack.is_empty(), !self.redo_stack.is_empty())
    }
    /// Returns the text to show in an input: its uncommitted text, or else `stored`.
    pub fn input_text<'a>(&'a self, path: &str, stored: &'a str) -> &'a str {
        self.pending_input.as_ref().filter(|(pending_path, _)| pending_path == path).map_or(stored, |(_, text)| text)
    }

    /// Applies a command.
    ///
    /// # Errors
    /// Returns the reason if the command cannot be applied. An invalid draft is not an error; see
    /// [`Editor::problems`].
    pub fn edit(&mut self, command: &EditCommand) -> Result<(), String> {
        if !matches!(command, EditCommand::Type(..) | EditCommand::Unfold(_)) {
            self.pending_input = None;
        }
        match command {
            EditCommand::Begin => self.page = Page::Start,
            EditCommand::Leave => {}
            EditCommand::Start(start) => self.start(start)?,
            EditCommand::Turn(page) => self.switch_page(*page),
            EditCommand::Unfold(path) => self.toggle_expanded(path),
            EditCommand::Type(path, text) => self.pending_input = Some((path.clone(), text.clone())),
            EditCommand::Write(path, text) if path.is_empty() => self.replace_text(text),
            EditCommand::Write(path, text) => self.write_text(path, text),
            EditCommand::Set(path, value) => {
                self.modify(|tree| edits::set_field(tree, path, defaults::value_to_tree(value)))
            }
            EditCommand::Tick(path, word) => self.toggle_word(path, word),
            EditCommand::Add(path) => self.add_item(path)?,
            EditCommand::Place(kind) => self.add_group(kind)?,
            EditCommand::Promise(check) => {
                self.modify(|tree| path::push(tree, "checks", Tree::Text(check.clone())));
                self.reveal("checks");
            }
            EditCommand::Remove(path) => self.remove(path),
            EditCommand::Move(path, up) => self.move_item(path, *up),
            EditCommand::Keep(actions) => self.save_actions(actions)?,
            EditCommand::Undo => self.undo_or_redo(true),
            EditCommand::Redo => self.undo_or_redo(false),
            EditCommand::Insert(insertion) => self.insert(insertion)?,
            EditCommand::Connect(from, to) => self.connect(from, to)?,
            EditCommand::CallEarlier(from, to) => self.call_earlier(from, to),
            EditCommand::Rename(name, new_name) => self.rename_group(name, new_name)?,
            EditCommand::Position(positions) => self.fix_positions(positions),
            EditCommand::Objective(index) => self.add_objective(*index),
            EditCommand::Region(edit) => self.edit_regions(edit).map_err(|error| error.to_string())?,
        }
        Ok(())
    }

    /// Edits the draft and records an undo step, unless nothing changed.
    fn modify(&mut self, edit: impl FnOnce(&mut Tree)) {
        let mut tree = (*self.draft.tree).clone();
        edit(&mut tree);
        self.commit(self.draft.edited(tree));
    }

    fn commit(&mut self, next: Draft) {
        if next == self.draft {
            return;
        }
        self.undo_stack.push(std::mem::replace(&mut self.draft, next));
        if self.undo_stack.len() > MAX_UNDO_STEPS {
            self.undo_stack.remove(0);
        }
        self.redo_stack.clear();
        self.validate();
    }

    fn undo_or_redo(&mut self, is_undo: bool) {
        let (from, to) = if is_undo {
            (&mut self.undo_stack, &mut self.redo_stack)
        } else {
            (&mut self.redo_stack, &mut self.undo_stack)
        };
        let Some(next) = from.pop() else { return };
        to.push(std::mem::replace(&mut self.draft, next));
        self.validate();
    }

    /// Validates the draft and, if it is valid, makes it the running document.
    fn validate(&mut self) {
        let parsed = match &self.draft.text {
            Some(text) => Tree::from_json(text).map(drop).map_err(|problem| vec![problem]).map(|()| None),
            None => Document::from_json(&self.draft.tree.json()).map(Some),
        };
        self.problems = Vec::new();
        match parsed {
            Ok(Some(document)) if document != *self.last_valid => self.last_valid = Rc::new(document),
            Ok(_) => {}
            Err(problems) => self.problems = problems,
        }
        self.warnings = self.last_valid.warnings();
    }

    fn switch_page(&mut self, page: Page) {
        self.page = page;
        if page == Page::Checks && self.builtin_checks.is_none() {
            self.builtin_checks = Some(Rc::new(catalog::builtin_checks()));
        }
    }

    fn replace_text(&mut self, text: &str) {
        if text == self.text() {
            return;
        }
        self.commit(match Tree::from_json(text) {
            Ok(tree) => self.draft.edited(respell(&tree, Spelling::Released)),
            Err(_) => Draft { text: Some(Rc::from(text)), ..self.draft.clone() },
        });
    }

    /// Toggles a section or an item and collapses the others. A deeper path expands everything that contains it.
    fn toggle_expanded(&mut self, path: &str) {
        let section = SECTIONS.iter().find(|section| section.contains(path)).map_or("", |section| section.at);
        let item = path::item_of(path, section);
        self.page = Page::Forms;
        self.tree_at_expand = self.draft.tree.clone();
        self.expanded = match item {
            None if self.expanded.0 == section && path == section => (String::from("-"), String::new()),
            None => (section.to_owned(), String::new()),
            Some(item) if self.expanded.1 == item && path == item => (section.to_owned(), String::new()),
            Some(item) => (section.to_owned(), item.to_owned()),
        };
    }
}
