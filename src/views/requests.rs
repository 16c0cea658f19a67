//! The data of the trace view: requests, their outcomes, their spans as rows and their critical paths.

use crate::model::{Family, Form, What, World};
use crate::scene::sign;
use crate::sim::{Micros, RecordId, Time};
use crate::trace::course::Course;
use crate::trace::spans::{Leg, Span, Spent, critical_path, request};

/// The maximum number of requests in the list.
pub const MAX_REQUESTS: usize = 200;
/// The maximum number of rows for one request. Further spans are omitted.
pub const MAX_ROWS: usize = 1_000;
/// The maximum number of causes that are followed to find a record's span.
const MAX_BACK: usize = 64;

/// The tree of messages that a client, a timer or a fault started.
#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    /// The index of the root span.
    pub root: u32,
    /// The first message.
    pub first: RecordId,
    /// The start time.
    pub begun: Time,
    /// When the first response to one of the root's messages arrived.
    pub answered: Option<Time>,
    /// The time of the last known activity.
    pub end: Time,
    /// Whether any message is still in flight or is a request that has not been handled.
    pub open: bool,
    /// The number of messages.
    pub messages: u32,
    /// The number of lost messages.
    pub lost: u32,
}

impl Request {
    /// Returns the time of the response, or else of the last activity. `None` while the request is still in progress.
    pub fn over(&self) -> Option<Time> {
        self.answered.or((!self.open).then_some(self.end))
    }
    /// Returns the latency, or the time elapsed until `now` if the request is still in progress.
    pub fn took(&self, now: Time) -> Micros {
        self.over().unwrap_or(now).since(self.begun)
    }
}

/// A span and its depth in the request's tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Row {
    /// The index of the span.
    pub span: u32,
    /// The root has depth 0.
    pub depth: u16,
}

/// A segment of the critical path.
#[derive(Clone, Debug, PartialEq)]
pub struct Stretch {
    /// What the time was spent on.
    pub leg: Leg,
    /// The index of the span that the segment belongs to.
    pub span: u32,
}

/// Returns whether a message is still in flight or is a request that has not been handled.
fn open(span: &Span) -> bool {
    let asks = span.form == Some(Form::Request);
    !span.begins() && span.lost.is_none() && (span.arrived.is_none() || asks && !span.handled)
}

/// Returns the requests that clients started, ordered by start time. If there are none, or if `everyone` is set,
/// returns every causal chain that contains a message.
pub fn requests(course: &Course, spans: &[Span], world: &World, everyone: bool) -> Vec<Request> {
    const NONE: u32 = u32::MAX;
    let mut found: Vec<Request> = Vec::new();
    let mut refused: Vec<Option<Time>> = Vec::new();
    let mut slots = vec![NONE; spans.len()];
    for (place, span) in spans.iter().enumerate() {
        if span.begins() {
            continue;
        }
        let root = span.root as usize;
        if slots[root] == NONE {
            if !spans[root].begins() || cut_off(course, &spans[root]) {
                continue;
            }
            slots[root] = found.len() as u32;
            refused.push(None);
            found.push(Request {
                root: root as u32,
                first: spans[place].record,
                begun: spans[root].sent,
                answered: None,
                end: spans[root].end,
                open: false,
                messages: 0,
                lost: 0,
            });
        }
        let request = &mut found[slots[root] as usize];
        request.messages += 1;
        request.lost += u32::from(span.lost.is_some());
        request.open |= open(span);
        request.end = request.end.max(span.end);
        if span.parent == Some(root as u32) {
            let first = if span.refused { &mut refused[slots[root] as usize] } else { &mut request.answered };
            *first = first.iter().copied().chain(span.answered).min();
        }
    }
    // A refusal counts as the response only if no attempt succeeded.
    for (request, refused) in found.iter_mut().zip(refused).filter(|(request, _)| !request.open) {
        request.answered = request.answered.or(refused);
    }
    let people = |request: &&Request| {
        let begun = world.node(spans[request.root as usize].node);
        begun.is_some_and(|node| sign(node.kind).1 == Family::People)
    };
    if !everyone && found.iter().any(|request| people(&request)) {
        found.retain(|request| people(&request));
    }
    found.sort_unstable_by_key(|request| (request.begun, request.root));
    found
}

/// Returns whether a root span's cause precedes the available records.
fn cut_off(course: &Course, root: &Span) -> bool {
    course.get(root.record).is_none_or(|record| record.cause != RecordId(0) && course.get(record.cause).is_none())
}

/// Returns the requests to list, latest or slowest first, among those that began at or before `until`.
pub fn listed(requests: &[Request], slowest: bool, until: Time, now: Time) -> Vec<&Request> {
    let mut listed: Vec<&Request> = requests.iter().filter(|request| request.begun <= until).rev().collect();
    if slowest {
        listed.sort_unstable_by_key(|request| (std::cmp::Reverse(request.took(now)), request.root));
    }
    listed.truncate(MAX_REQUESTS);
    listed
}

/// Returns a request's spans in depth-first order. Among siblings, those on the critical path come first, and the rest
/// follow in send order.
pub fn rows(spans: &[Span], root: u32, path: &[Stretch]) -> Vec<Row> {
    let aside = |place: u32| !path.iter().any(|stretch| stretch.span == place);
    let below = |place: u32| Some((spans[place as usize].parent?, aside(place), place));
    let mut below: Vec<(u32, bool, u32)> = request(spans, root).into_iter().filter_map(below).collect();
    below.sort_unstable();
    let mut rows = Vec::new();
    // A stack of the rows still to visit.
    let mut waiting = vec![Row { span: root, depth: 0 }];
    while let Some(row) = waiting.pop().filter(|_| rows.len() < MAX_ROWS) {
        rows.push(row);
        let first = below.partition_point(|(parent, ..)| *parent < row.span);
        let here = below[first..].iter().take_while(|(parent, ..)| *parent == row.span);
        let from = waiting.len();
        waiting.extend(here.map(|(.., place)| Row { span: *place, depth: row.depth.saturating_add(1) }));
        waiting[from..].reverse();
    }
    rows
}

/// Returns the index of the span that a record belongs to.
fn owner(course: &Course, spans: &[Span], place: usize) -> Option<u32> {
    let mut at = Some(place);
    for _ in 0..MAX_BACK {
        let record = course.records()[at?];
        if let Ok(found) = spans.binary_search_by_key(&record.id, |span| span.record) {
            return Some(found as u32);
        }
        at = course.cause(at?);
    }
    None
}

/// Returns the record that ends a request for its sender: the arrival of the first response, or else the last activity.
fn last_record(course: &Course, spans: &[Span], request: &Request) -> Option<RecordId> {
    let until = request.over().unwrap_or(request.end);
    let records = course.records();
    let after = records.partition_point(|record| record.at <= until);
    let root = &spans[request.root as usize];
    for place in (0..after).rev() {
        let record = records[place];
        if record.id < root.record {
            break;
        }
        if matches!(record.what, What::Measure { .. } | What::Note(_)) {
            continue;
        }
        let Some(owner) = owner(course, spans, place).map(|owner| &spans[owner as usize]) else { continue };
        let home = record.node == root.node && matches!(record.what, What::Arrived { .. });
        if owner.root == request.root && (request.answered.is_none() || record.at == until && home) {
            return Some(record.id);
        }
    }
    None
}

/// Returns the critical path of a request.
pub fn path(course: &Course, spans: &[Span], request: &Request) -> Vec<Stretch> {
    let Some(last) = last_record(course, spans, request) else { return Vec::new() };
    let owned = |leg: Leg| {
        let span = owner(course, spans, course.place(leg.record)?)?;
        Some(Stretch { leg, span })
    };
    critical_path(course, last).into_iter().filter_map(owned).collect()
}

/// Returns the critical path's time by category: network, queue, service, disk and other.
pub fn spent(path: &[Stretch]) -> [(Spent, Micros); 5] {
    let kinds = [Spent::Network, Spent::Queue, Spent::Service, Spent::Disk, Spent::Other];
    kinds.map(|kind| {
        let of = path.iter().filter(|stretch| stretch.leg.spent == kind);
        (kind, of.fold(Micros::ZERO, |sum, stretch| sum + stretch.leg.until.since(stretch.leg.from)))
    })
}
