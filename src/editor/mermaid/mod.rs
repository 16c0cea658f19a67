//! Reads a Mermaid flowchart as an architecture, and writes one.
//!
//! ```text
//! source    finds the flowchart in a file or in Markdown
//! syntax    parses it into nodes, edges and subgraphs
//! guesses   infers each node's kind and replicas, and which subgraphs are regions
//! calls     turns the edges into calls that the simulator allows, and notes every change
//! load      chooses a request rate that the design can serve
//! ```
//!
//! Mermaid's own parser is JavaScript, so the command line could not share it.

mod calls;
mod error;
mod export;
mod flowchart;
mod guesses;
mod load;
mod source;
mod syntax;
#[cfg(test)]
mod tests;

use std::rc::Rc;

use crate::scenario::input::Input;
use crate::scenario::schema::Schema;
use crate::scenario::{Document, Problem, RecordingOptions, Tree};

use super::design::{DEFAULT_CHARTS, add_call, group_index, new_group, parse, text};
use super::path;
use super::regions::{LOCAL_ROUND_TRIP, REGION_ROUND_TRIP};
use calls::{Design, Note};
pub(crate) use error::DiagramError;
use error::ErrorKind;
pub(crate) use export::to_mermaid;
use flowchart::Flowchart;
pub(crate) use guesses::{Guesses, Kind};

const MAX_TITLE_CHARS: usize = 80;

/// A flowchart, what was guessed about it, and the architecture that results.
#[cfg_attr(not(any(target_arch = "wasm32", test)), expect(dead_code, reason = "only the page corrects guesses"))]
pub(crate) struct Diagram {
    flowchart: Rc<Flowchart>,
    pub guesses: Guesses,
    /// Where the architecture differs from the flowchart.
    notes: Vec<Note>,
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
        Some(source.and_then(|source| syntax::parse(&source)).and_then(|flowchart| {
            let guesses = Guesses::new(&flowchart);
            Diagram::build(Rc::new(flowchart), guesses)
        }))
    }

    /// Returns the architecture of the same flowchart with corrected guesses.
    #[cfg(any(target_arch = "wasm32", test))]
    pub fn with_guesses(&self, guesses: Guesses) -> Result<Diagram, DiagramError> {
        Diagram::build(self.flowchart.clone(), guesses)
    }

    /// Returns the notes as warnings, each at its line.
    pub fn warnings(&self) -> Vec<Problem> {
        self.notes
            .iter()
            .map(|note| Problem::of(note.kind.problem_kind(), tr!("line {}", note.line), note.kind.to_string()))
            .collect()
    }

    fn build(flowchart: Rc<Flowchart>, guesses: Guesses) -> Result<Diagram, DiagramError> {
        let design = Design::new(&flowchart, &guesses);
        let error = |kind| DiagramError { line: flowchart.first_line, kind };
        if design.calls.is_empty() {
            return Err(error(ErrorKind::NoCalls));
        }
        let document = Document::from_json(&to_tree(&flowchart, &guesses, &design).json())
            .map_err(|mut problems| error(ErrorKind::Invalid(problems.swap_remove(0))))?;
        Ok(Diagram { flowchart, guesses, notes: design.notes, document: Rc::new(document) })
    }
}

/// Returns the document that drawing the design from the palette would give.
fn to_tree(flowchart: &Flowchart, guesses: &Guesses, design: &Design) -> Tree {
    let title = |text: &str| Tree::Text(text.chars().take(MAX_TITLE_CHARS).collect());
    let mut tree = parse(r#"{"name":"my-design","title":"My architecture"}"#);
    if !flowchart.title.is_empty() {
        path::set(&mut tree, "title", title(&flowchart.title));
    }
    let rate = load::sustainable_rate(design);
    // As in the editor, clients come first.
    let (clients, others): (Vec<_>, Vec<_>) = design.used_groups().partition(|group| group.kind == Kind::Clients);
    for group in clients.into_iter().chain(others) {
        let mut fields = new_group(&group.name, group.preset);
        path::set(&mut fields, "count", group.count.to_tree());
        // A name has only ASCII letters.
        if group.title.contains(|c: char| c.is_alphabetic() && !c.is_ascii()) {
            path::set(&mut fields, "title", title(&group.title));
        }
        for region in &group.regions {
            path::push(&mut fields, "zones", text(&guesses.subgraphs[*region].name));
        }
        if group.kind == Kind::Clients {
            path::set(&mut fields, "config.rate", rate.to_tree());
        }
        path::push(&mut tree, "groups", fields);
    }
    let is_used = |region: &usize| design.used_groups().any(|group| group.regions.contains(region));
    let regions: Vec<usize> = (0..guesses.subgraphs.len()).filter(is_used).collect();
    for region in &regions {
        let round_trip = |other| if other == region { LOCAL_ROUND_TRIP } else { REGION_ROUND_TRIP }.to_tree();
        let fields = vec![
            ("name".into(), text(&guesses.subgraphs[*region].name)),
            ("round_trip".into(), Tree::List(regions.iter().map(round_trip).collect())),
        ];
        path::push(&mut tree, "regions", Tree::Fields(fields));
    }
    for call in &design.calls {
        add_call(&mut tree, &design.groups[call.from].name, &design.groups[call.to].name);
    }
    for group in (0..design.groups.len()).filter(|group| design.balances_across_regions(*group)) {
        if let Some(index) = group_index(&tree, &design.groups[group].name) {
            path::set(&mut tree, &format!("groups[{index}].config.choice"), text("nearest"));
        }
    }
    path::set(&mut tree, "vitals", parse(DEFAULT_CHARTS));
    tree
}
