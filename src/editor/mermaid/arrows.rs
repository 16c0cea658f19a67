//! Reads what an arrow's label and stroke say about its call.

use super::flowchart::{Edge, Heads};
use super::meanings::{Meaning, Meanings};
use super::words::{is_listed, slug, split};

/// The segments that many paths share.
const PATH_PREFIXES: &str = "api v rest";
/// The caller of a read waits for it, even if it reads "events".
pub const AWAITED: [Meaning; 4] = [Meaning::Required, Meaning::Synchronous, Meaning::Read, Meaning::Query];

/// How a caller depends on a call, from most to least.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    #[default]
    Required,
    Optional,
    Asynchronous,
}

/// The direction of an arrow's call, or its removal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Direction {
    /// The kinds and places of its ends decide.
    #[default]
    Inferred,
    /// A call as drawn, which wins over the other arrows of a cycle.
    Drawn,
    Reversed,
    Removed,
}

/// A path such as `POST /checkout`.
#[derive(Clone, Debug, PartialEq)]
pub struct Endpoint {
    /// The name of its request type.
    pub name: String,
    /// Known if the label has a method.
    pub is_write: Option<bool>,
}

/// An edge with what was guessed about it. In a design, it is a call from one group to another.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Arrow {
    pub from: usize,
    pub to: usize,
    pub heads: Heads,
    pub line: usize,
    /// The index of its edge in the flowchart. A call that the import has added has none.
    pub source: Option<usize>,
    pub mode: Mode,
    pub direction: Direction,
    pub share: Option<f64>,
    pub endpoints: Vec<Endpoint>,
    /// The request types that it carries, as indices into those of the design. Empty for all types.
    pub types: Vec<usize>,
    /// Known if it carries only reads or only writes.
    pub is_write: Option<bool>,
    /// Whether it carries the changes of a database (change data capture).
    pub is_change: bool,
    /// Whether its callee is drawn as a fallback.
    pub is_fallback: bool,
    /// The node that the callee stands in for: another callee of the caller, or the node that the arrow starts at.
    pub main: Option<usize>,
    /// Whether it leads from a worker back to a service that feeds its queue.
    pub is_way_back: bool,
    /// Whether its label says how the caller depends on it.
    pub is_settled: bool,
    pub label: String,
    pub meanings: Meanings,
}

impl Arrow {
    /// Reads the label and the stroke. `dots_matter` is false if dots are the flowchart's usual stroke.
    pub(super) fn new(source: usize, edge: &Edge, dots_matter: bool) -> Arrow {
        let Edge { from, to, heads, line, .. } = *edge;
        let label = edge.label.replace('\n', " ");
        let meanings = Meanings::of(&label);
        let mut arrow = Arrow { from, to, heads, line, source: Some(source), meanings, ..Arrow::default() };
        let access = |read, write| (meanings.has(read) != meanings.has(write)).then_some(meanings.has(write));
        arrow.is_write = access(Meaning::Read, Meaning::Write);
        arrow.mode = arrow.stated_mode();
        arrow.is_settled = meanings.has_any(&AWAITED) || arrow.mode != Mode::Required;
        let is_dotted = edge.is_dotted && dots_matter && !meanings.has(Meaning::AllRequests);
        if !arrow.is_settled && (is_dotted || meanings.has(Meaning::Notice)) {
            arrow.mode = Mode::Asynchronous;
        }
        let (paths, rest): (Vec<_>, Vec<_>) =
            split(&label, " ,;()").into_iter().partition(|word| word.starts_with('/'));
        let is_write = access(Meaning::ReadMethod, Meaning::WriteMethod);
        arrow.endpoints = paths.into_iter().filter_map(type_name).map(|name| Endpoint { name, is_write }).collect();
        arrow.share = share(&rest.join(" "));
        // "HTTP + health checks" carries requests too.
        let has_requests = meanings.has_any(&[Meaning::Traffic, Meaning::Consume]) || !arrow.endpoints.is_empty();
        let is_control = label.split(['+', '/']).all(|part| Meanings::of(part).has(Meaning::Control));
        if meanings.has_any(&[Meaning::AsDrawn, Meaning::Reversed]) {
            arrow.direction = if meanings.has(Meaning::Reversed) { Direction::Reversed } else { Direction::Drawn };
        } else if is_control && !has_requests || meanings.has(Meaning::NoRequests) {
            arrow.direction = Direction::Removed;
        }
        Arrow { label, ..arrow }
    }

    pub(super) fn connects(&self, a: usize, b: usize) -> bool {
        [(a, b), (b, a)].contains(&(self.from, self.to))
    }

    /// Returns the mode that the label names. An asynchronous call is optional too.
    pub(super) fn stated_mode(&self) -> Mode {
        if self.meanings.has(Meaning::Asynchronous) {
            Mode::Asynchronous
        } else if self.meanings.has(Meaning::Optional) {
            Mode::Optional
        } else {
            Mode::Required
        }
    }

    /// Adds what another arrow between the same nodes says.
    pub(super) fn merge(&mut self, other: &Arrow) {
        self.endpoints.extend(other.endpoints.iter().cloned());
        if self.is_write != other.is_write {
            self.is_write = None;
        }
        self.share = self.share.zip(other.share).map(|(own, other)| (own + other).min(1.0));
        self.mode = self.mode.min(other.mode);
        self.is_fallback |= other.is_fallback;
        self.main = self.main.or(other.main);
        self.label = format!("{} {}", self.label, other.label).trim().to_owned();
        self.meanings.extend(other.meanings);
    }
}

/// Returns the first segment that distinguishes a path.
fn type_name(path: &str) -> Option<String> {
    let segments: Vec<String> = path.split('/').map(slug).filter(|segment| !segment.is_empty()).collect();
    segments.iter().find(|segment| !is_listed(PATH_PREFIXES, segment)).or(segments.first()).cloned()
}

/// Reads the fraction from `10%`.
fn share(label: &str) -> Option<f64> {
    let before = label.split_once('%')?.0.trim_end();
    let number = &before[before.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.').len()..];
    crate::sim::read_number(number).filter(|percent| *percent <= 100.0).map(|percent| percent / 100.0)
}
