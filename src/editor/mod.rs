//! The scenario editor's state. It applies edits to a draft and validates the result. Every edit can be undone, and an
//! error never loses work: the draft is kept as written, along with the last valid document.
//!
//! The editor derives its forms from the schema and the component descriptions.

mod design;
mod edits;
mod form;
mod fresh;
mod names;
mod palette;
mod parts;
mod place;
mod start;
mod text;
mod words;

use std::rc::Rc;

use crate::model::names::Spelling;
use crate::scenario::schema::Schema;
use crate::scenario::spelling::respell;
use crate::scenario::{Act, Document, Problem, Tree, schema};
use crate::sim::{Time, Value};

pub use design::{Insertion, LinkForm, OBJECTIVES, Objective, Position};
pub use form::{Holds, Row};
pub use names::Known;
pub use palette::{PALETTE, Preset};
pub use parts::{Shelf, Vow, partners, together};
pub use start::{Start, Template, templates};
pub use text::Mistake;
pub use words::{Item, SECTIONS, Section};

/// The maximum number of undo steps. Beyond it, the oldest is dropped.
pub const MAX_UNDO: usize = 200;
/// The maximum number of earlier drafts that are kept.
const MAX_EARLIER_DRAFTS: usize = 12;
/// Separates the documents in saved state. It is the record separator, as in RFC 7464, which valid JSON never contains.
const APART: char = '\u{1e}';

/// An editor command. Paths have the same syntax as in problems: `groups[1].count`.
#[derive(Clone, Debug, PartialEq)]
pub enum Editing {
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
    Keep(Vec<(Time, Act)>),
    Undo,
    Redo,
    /// Adds a component from the palette.
    Insert(Insertion),
    /// Makes the first group call the second. Components with their own protocol get a plain link.
    Connect(String, String),
    /// Moves the first group's call to the second before its previous call.
    CallEarlier(String, String),
    /// Renames the group with the first name. Spaces in the new name become hyphens.
    Rename(String, String),
    /// Fixes groups at these positions, and returns all others to the automatic layout.
    Position(Vec<(String, Position)>),
    /// Adds the property with this index in [`OBJECTIVES`].
    Objective(usize),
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
struct Written {
    tree: Rc<Tree>,
    text: Option<Rc<str>>,
}

/// A document being edited, with its undo history.
pub struct Editor {
    now: Written,
    done: Vec<Written>,
    undone: Vec<Written>,
    /// The last valid document.
    last_valid: Rc<Document>,
    problems: Vec<Problem>,
    /// The warnings of `last_valid`.
    warnings: Vec<Problem>,
    page: Page,
    /// The paths of the expanded section and item.
    open: (String, String),
    /// The tree at the time the item was expanded.
    opened: Rc<Tree>,
    /// The path and the text of an uncommitted input.
    typed: Option<(String, String)>,
    /// Whether a draft has been started.
    begun: bool,
    /// The tree that the draft started from.
    began: Rc<Tree>,
    /// Earlier drafts that a new one replaced, oldest first.
    aside: Vec<Rc<Document>>,
    vows: Option<Rc<parts::BuiltinChecks>>,
    /// The template or built-in scenario that the document started as.
    inherited: Option<Rc<Tree>>,
}

impl Editor {
    /// Creates an editor with no draft started.
    pub fn new(document: Rc<Document>) -> Editor {
        let tree = document.to_tree();
        let tree = Rc::new(tree);
        Editor {
            opened: tree.clone(),
            began: tree.clone(),
            aside: Vec::new(),
            now: Written { tree, text: None },
            done: Vec::new(),
            undone: Vec::new(),
            warnings: document.warnings(),
            last_valid: document,
            problems: Vec::new(),
            page: Page::Start,
            open: (String::new(), String::new()),
            typed: None,
            begun: false,
            vows: None,
            inherited: None,
        }
    }

    /// Restores an editor from the result of [`Editor::kept`].
    pub fn again(document: Rc<Document>, kept: &str) -> Editor {
        let mut kept = kept.split(APART);
        let mut editor = Editor { begun: true, ..Editor::new(document) };
        editor.write_all(kept.next().unwrap_or_default());
        editor.done.clear();
        editor.aside = kept.filter_map(|text| Document::from_json(text).ok()).map(Rc::new).collect();
        editor
    }

    /// Serializes the current draft, valid or not, and the earlier drafts.
    pub fn kept(&self) -> String {
        let aside = self.aside.iter().map(|document| format!("{APART}{}", schema::json(&**document)));
        std::iter::once(self.text()).chain(aside).collect()
    }

    /// Returns the last valid document, which is the one that runs.
    pub fn document(&self) -> &Rc<Document> {
        &self.last_valid
    }
    /// Returns the draft, which may be invalid.
    pub fn tree(&self) -> &Tree {
        &self.now.tree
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
    pub fn begun(&self) -> bool {
        self.begun
    }
    /// Returns the earlier drafts, newest first.
    pub fn aside(&self) -> impl Iterator<Item = &Rc<Document>> {
        self.aside.iter().rev()
    }
    /// Returns whether undo and redo are available, in that order.
    pub fn ways(&self) -> (bool, bool) {
        (!self.done.is_empty(), !self.undone.is_empty())
    }
    /// Returns the text to show in an input: its uncommitted text, or else `written`.
    pub fn typed<'a>(&'a self, at: &str, written: &'a str) -> &'a str {
        self.typed.as_ref().filter(|(place, _)| place == at).map_or(written, |(_, text)| text)
    }

    /// Applies a command.
    ///
    /// # Errors
    /// Returns the reason if the command cannot be applied. An invalid draft is not an error; see
    /// [`Editor::problems`].
    pub fn edit(&mut self, editing: &Editing) -> Result<(), String> {
        if !matches!(editing, Editing::Type(..) | Editing::Unfold(_)) {
            self.typed = None;
        }
        match editing {
            Editing::Begin => self.page = Page::Start,
            Editing::Leave => {}
            Editing::Start(start) => self.start(start)?,
            Editing::Turn(page) => self.turn(*page),
            Editing::Unfold(at) => self.unfold(at),
            Editing::Type(at, text) => self.typed = Some((at.clone(), text.clone())),
            Editing::Write(at, text) if at.is_empty() => self.write_all(text),
            Editing::Write(at, text) => self.write(at, text),
            Editing::Set(at, value) => self.change(|tree| place::put(tree, at, fresh::written(value))),
            Editing::Tick(at, word) => self.tick(at, word),
            Editing::Add(at) => self.add(at)?,
            Editing::Place(kind) => self.place(kind)?,
            Editing::Promise(check) => {
                self.change(|tree| place::push(tree, "checks", Tree::Text(check.clone())));
                self.show("checks");
            }
            Editing::Remove(at) => self.remove(at),
            Editing::Move(at, up) => self.shift(at, *up),
            Editing::Keep(acts) => self.keep(acts)?,
            Editing::Undo => self.undo_or_redo(true),
            Editing::Redo => self.undo_or_redo(false),
            Editing::Insert(insertion) => self.insert(insertion)?,
            Editing::Connect(from, to) => self.connect(from, to)?,
            Editing::CallEarlier(from, to) => self.call_earlier(from, to),
            Editing::Rename(name, typed) => self.rename_group(name, typed)?,
            Editing::Position(positions) => self.position(positions),
            Editing::Objective(index) => self.add_objective(*index),
        }
        Ok(())
    }

    /// Edits the draft and records an undo step, unless nothing changed.
    fn change(&mut self, edit: impl FnOnce(&mut Tree)) {
        let mut tree = (*self.now.tree).clone();
        edit(&mut tree);
        self.put(Written { tree: Rc::new(tree), text: None });
    }

    fn put(&mut self, next: Written) {
        if next == self.now {
            return;
        }
        self.done.push(std::mem::replace(&mut self.now, next));
        if self.done.len() > MAX_UNDO {
            self.done.remove(0);
        }
        self.undone.clear();
        self.validate();
    }

    fn undo_or_redo(&mut self, back: bool) {
        let (from, to) = if back { (&mut self.done, &mut self.undone) } else { (&mut self.undone, &mut self.done) };
        let Some(next) = from.pop() else { return };
        to.push(std::mem::replace(&mut self.now, next));
        self.validate();
    }

    /// Validates the draft and, if it is valid, makes it the running document.
    fn validate(&mut self) {
        let read = match &self.now.text {
            Some(text) => Tree::from_json(text).map(drop).map_err(|problem| vec![problem]).map(|()| None),
            None => Document::from_json(&self.now.tree.json()).map(Some),
        };
        self.problems = Vec::new();
        match read {
            Ok(Some(document)) if document != *self.last_valid => self.last_valid = Rc::new(document),
            Ok(_) => {}
            Err(problems) => self.problems = problems,
        }
        self.warnings = self.last_valid.warnings();
    }

    fn turn(&mut self, page: Page) {
        self.page = page;
        if page == Page::Checks && self.vows.is_none() {
            self.vows = Some(Rc::new(parts::vows()));
        }
    }

    fn write_all(&mut self, text: &str) {
        if text == self.text() {
            return;
        }
        self.put(match Tree::from_json(text) {
            Ok(tree) => Written { tree: Rc::new(respell(&tree, Spelling::Released)), text: None },
            Err(_) => Written { tree: self.now.tree.clone(), text: Some(Rc::from(text)) },
        });
    }

    /// Toggles a section or an item and collapses the others. A deeper path expands everything that contains it.
    fn unfold(&mut self, at: &str) {
        let section = SECTIONS.iter().find(|section| section.holds(at)).map_or("", |section| section.at);
        let item = place::item_of(at, section);
        self.page = Page::Forms;
        self.opened = self.now.tree.clone();
        self.open = match item {
            None if self.open.0 == section && at == section => (String::from("-"), String::new()),
            None => (section.to_owned(), String::new()),
            Some(item) if self.open.1 == item && at == item => (section.to_owned(), String::new()),
            Some(item) => (section.to_owned(), item.to_owned()),
        };
    }
}
