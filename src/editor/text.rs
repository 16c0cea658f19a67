//! The text view: the draft as pretty-printed JSON, with the line of each error.

use crate::model::names::Spelling;
use crate::scenario::Tree;
use crate::scenario::spelling::{respell, respell_path};

use super::{Editor, path};

/// The width beyond which a list or an object is split over several lines.
const MAX_WIDTH: usize = 96;

/// A validation error with its line number.
#[derive(Clone, Debug, PartialEq)]
pub struct LineError {
    /// The path in the document.
    pub at: String,
    /// The line, counted from 1. `None` for a syntax error, whose message includes the line.
    pub line: Option<usize>,
    /// The message.
    pub told: String,
}

impl Editor {
    /// Returns the draft as pretty-printed JSON, or exactly as typed if it is not valid JSON.
    pub fn text(&self) -> String {
        self.draft
            .text
            .as_ref()
            .map_or_else(|| pretty_print(&respell(self.tree(), Spelling::Standard)).0, |text| text.to_string())
    }

    /// Returns whether the text is not valid JSON, in which case the forms show the last version that was.
    pub fn has_syntax_error(&self) -> bool {
        self.draft.text.is_some()
    }

    /// Returns the errors with their lines in [`Editor::text`].
    pub fn line_errors(&self) -> Vec<LineError> {
        if self.problems().is_empty() {
            return Vec::new();
        }
        let standard = respell(self.tree(), Spelling::Standard);
        let lines = if self.has_syntax_error() { Vec::new() } else { pretty_print(&standard).1 };
        let line = |path: &str| {
            let path = &respell_path(path, self.tree(), &standard);
            let ancestors = lines.iter().filter(|(ancestor, _)| path::is_within(path, ancestor));
            ancestors.max_by_key(|(ancestor, _)| ancestor.len()).map(|(_, line)| *line)
        };
        let to_error = |problem: &crate::scenario::Problem| LineError {
            at: problem.at.clone(),
            line: line(&problem.at),
            told: problem.told.clone(),
        };
        self.problems().iter().map(to_error).collect()
    }
}

/// Pretty-prints a tree as JSON. Also returns the line of each path that starts a line.
pub fn pretty_print(tree: &Tree) -> (String, Vec<(String, usize)>) {
    let mut printer = Printer { text: String::new(), line: 1, lines: Vec::new() };
    printer.print(tree, "", 0);
    printer.text.push('\n');
    (printer.text, printer.lines)
}

struct Printer {
    text: String,
    line: usize,
    lines: Vec<(String, usize)>,
}

impl Printer {
    fn new_line(&mut self, indent: usize) {
        self.text.push('\n');
        self.text.extend(std::iter::repeat_n(' ', indent));
        self.line += 1;
    }

    fn print(&mut self, tree: &Tree, path: &str, indent: usize) {
        self.lines.push((path.to_owned(), self.line));
        let one_line = print_one_line(tree);
        let fits = indent + one_line.chars().count() <= MAX_WIDTH;
        let (open, close, count) = match tree {
            Tree::Fields(fields) if !fits || path.is_empty() => ('{', '}', fields.len()),
            Tree::List(items) if !fits => ('[', ']', items.len()),
            _ => return self.text.push_str(&one_line),
        };
        self.text.push(open);
        for index in 0..count {
            if index > 0 {
                self.text.push(',');
            }
            self.new_line(indent + 2);
            match tree {
                Tree::Fields(fields) => {
                    let (name, content) = &fields[index];
                    self.text.push_str(&Tree::Text(name.clone()).json());
                    self.text.push_str(": ");
                    let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                    self.print(content, &path, indent + 2);
                }
                Tree::List(items) => self.print(&items[index], &format!("{path}[{index}]"), indent + 2),
                _ => {}
            }
        }
        self.new_line(indent);
        self.text.push(close);
    }
}

/// Prints a tree on one line, with spaces after commas and colons.
fn print_one_line(tree: &Tree) -> String {
    match tree {
        Tree::Fields(fields) if !fields.is_empty() => {
            let field = |(name, content): &(String, Tree)| {
                format!("{}: {}", Tree::Text(name.clone()).json(), print_one_line(content))
            };
            format!("{{ {} }}", fields.iter().map(field).collect::<Vec<_>>().join(", "))
        }
        Tree::List(items) => format!("[{}]", items.iter().map(print_one_line).collect::<Vec<_>>().join(", ")),
        other => other.json(),
    }
}
