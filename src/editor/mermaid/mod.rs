//! Reads a Mermaid flowchart as an architecture, and writes one.
//!
//! ```text
//! source    finds the flowchart in a file or in Markdown
//! syntax    parses it into nodes, edges and subgraphs
//! meanings  reads the words of a label
//! arrows    reads the labels and strokes of the edges
//! guesses   infers what each node and subgraph is, with `kinds` and `counts`
//! roles     infers which nodes are replicas, fallbacks or sinks of others
//! calls     turns the edges into calls that the simulator allows, and notes every change
//! routes    derives the request types, and which calls carry them
//! settings  writes the settings of each call, and notes the words that changed none
//! questions lists the guesses that change the table of losses
//! load      chooses a request rate that the design can serve
//! ```
//!
//! Mermaid's own parser is JavaScript, so the command line could not share it.

mod arrows;
mod calls;
mod corrections;
mod counts;
mod error;
mod export;
mod flowchart;
mod guesses;
mod kinds;
mod load;
mod meanings;
mod notes;
mod questions;
mod roles;
mod routes;
mod settings;
mod source;
mod syntax;
#[cfg(test)]
mod tests;
mod words;

use std::rc::Rc;

use crate::scenario::input::Input;
use crate::scenario::schema::Schema;
use crate::scenario::{Document, Problem, RecordingOptions, Tree};
use crate::sim::CompactSort;

use super::design::{DEFAULT_CHARTS, new_group, parse, text};
use super::path;
use super::regions::{LOCAL_ROUND_TRIP, REGION_ROUND_TRIP};
use super::start::empty_design;
use calls::Design;
#[cfg(any(test, target_arch = "wasm32"))]
pub(crate) use corrections::Correction;
pub(crate) use error::DiagramError;
use error::ErrorKind;
pub(crate) use export::to_mermaid;
use flowchart::Flowchart;
use guesses::Guesses;
pub(crate) use kinds::Kind;
pub(crate) use notes::Note;
use notes::NoteKind;
pub(super) use words::slug;

const MAX_TITLE_CHARS: usize = 80;

/// A flowchart, what was guessed about it, and the architecture that results.
#[cfg_attr(not(target_arch = "wasm32"), allow(dead_code, reason = "only the page corrects guesses"))]
pub(crate) struct Diagram {
    pub flowchart: Flowchart,
    pub guesses: Guesses,
    /// Where the architecture differs from the flowchart.
    pub notes: Vec<Note>,
    pub questions: Vec<Note>,
    pub document: Rc<Document>,
}

impl Diagram {
    /// Reads the first flowchart of a text. Returns `None` if the text has no Mermaid diagram, or is a scenario that
    /// only quotes one.
    pub fn read(text: &str) -> Option<Result<Diagram, DiagramError>> {
        let source = source::find(text)?;
        if matches!(Input::parse(text, None, &RecordingOptions::default()), Ok(Input::Scenario(_))) {
            return None;
        }
        Some(source.and_then(|source| syntax::parse(&source)).and_then(Diagram::build))
    }

    pub fn warnings(&self) -> Vec<Problem> {
        self.questions.iter().chain(&self.notes).map(Note::warning).collect()
    }

    fn build(flowchart: Flowchart) -> Result<Diagram, DiagramError> {
        let mut guesses = Guesses::new(&flowchart);
        // Only the calls show which workers consume from a queue, and which nodes are proxies.
        let draft = Design::new(&flowchart, &guesses);
        for (index, node) in guesses.nodes.iter_mut().enumerate().filter(|(_, node)| !node.is_declared) {
            let has_added = draft.callees(index).any(|worker| draft.groups[worker].is_added);
            let has_subscribers = draft.has_different_services(index) || has_added && draft.callees(index).count() > 1;
            if node.kind == Kind::Queue && has_subscribers {
                node.kind = Kind::Log;
            } else if matches!(node.kind, Kind::Balancer | Kind::Limiter) && draft.is_leaf(index) {
                node.kind = Kind::Service;
            } else if node.kind == Kind::Service && draft.calls_only_copies(index) {
                node.kind = Kind::Balancer;
            }
        }
        let mut design = Design::new(&flowchart, &guesses);
        let error = |kind| DiagramError { line: flowchart.first_line, kind };
        if design.calls.is_empty() {
            return Err(error(ErrorKind::NoCalls));
        }
        design.ask_about_nodes(&flowchart, &guesses);
        design.route();
        design.ask_about_arrows(&flowchart, &guesses);
        settings::settle(&mut design);
        let questions = design.notes.extract_if(.., |note| matches!(note.kind, NoteKind::Question(..))).collect();
        design.notes.compact_sort_by_key(|note| (matches!(note.kind, NoteKind::IgnoredWords(..)), note.line));
        design.notes.dedup();
        let document = Document::from_json(&to_tree(&flowchart, &guesses, &design).json())
            .map_err(|mut problems| error(ErrorKind::Invalid(problems.swap_remove(0))))?;
        Ok(Diagram { flowchart, guesses, notes: design.notes, questions, document: Rc::new(document) })
    }
}

/// Returns the document that drawing the design from the palette would give.
fn to_tree(flowchart: &Flowchart, guesses: &Guesses, design: &Design) -> Tree {
    let title = |text: &str| Tree::Text(text.chars().take(MAX_TITLE_CHARS).collect());
    let mut tree = parse(&empty_design());
    if !flowchart.title.is_empty() {
        path::set(&mut tree, "title", title(&flowchart.title));
    }
    let load = load::sustainable_load(design);
    // As in the editor, clients come first.
    let (clients, others): (Vec<_>, Vec<_>) = design.used_groups().partition(|(_, group)| group.kind == Kind::Clients);
    for (index, group) in clients.into_iter().chain(others) {
        let mut fields = new_group(&group.name, group.kind.preset());
        path::set(&mut fields, "count", group.count.to_tree());
        let label = words::display_name(&group.title, &group.name);
        // Two things must not look the same.
        let is_shared = design.used_groups().any(|(other, its)| {
            other != index && (its.name == label || words::display_name(&its.title, &its.name) == label)
        });
        if !is_shared && !guesses.regions.contains(&label) {
            path::set(&mut fields, "display_name", text(&label));
        }
        for region in &group.regions {
            path::push(&mut fields, "zones", text(&guesses.regions[*region]));
        }
        if group.kind == Kind::Clients {
            path::set(&mut fields, "config.rate", load.rate.to_tree());
            if !design.mix(index).is_empty() {
                path::set(&mut fields, "config.mix", text(&design.mix(index)));
            }
            if group.only_writes {
                path::set(&mut fields, "config.write_fraction", 1.0_f64.to_tree());
            }
        }
        if design.balances_across_regions(index) {
            path::set(&mut fields, "config.choice", text("nearest"));
        }
        path::push(&mut tree, "groups", fields);
    }
    let is_used = |region: &usize| design.used_groups().any(|(_, group)| group.regions.contains(region));
    let regions: Vec<usize> = (0..guesses.regions.len()).filter(is_used).collect();
    for region in &regions {
        let round_trip = |other| if other == region { LOCAL_ROUND_TRIP } else { REGION_ROUND_TRIP }.to_tree();
        let mut fields = vec![("name".into(), text(&guesses.regions[*region]))];
        fields.push(("round_trip".into(), Tree::List(regions.iter().map(round_trip).collect())));
        path::push(&mut tree, "regions", Tree::Fields(fields));
    }
    for (call, timeout) in design.calls.iter().zip(load.timeouts) {
        settings::write_call(&mut tree, design, call, timeout);
    }
    path::set(&mut tree, "vitals", parse(DEFAULT_CHARTS));
    tree
}

fn push_unique<T: PartialEq>(list: &mut Vec<T>, item: T) {
    if !list.contains(&item) {
        list.push(item);
    }
}
