//! The data of the trace view: requests, their outcomes, their spans as rows and their critical paths.

use crate::model::{Family, MessageRole, RecordKind, World};
use crate::scene::glyph_for_kind;
use crate::sim::{CompactSort, Micros, RecordId, Time};
use crate::trace::causal_graph::CausalGraph;
use crate::trace::spans::{Leg, Span, TimeCategory, critical_path, trace_spans};

#[doc(hidden)]
pub use crate::compat::views_requests::*;

/// The maximum number of requests in the list.
pub const MAX_REQUESTS: usize = 200;
/// The maximum number of rows for one request. Further spans are omitted.
pub const MAX_ROWS: usize = 1_000;
/// The maximum number of causes that are followed to find a record's span.
const MAX_CAUSE_DEPTH: usize = 64;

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
    pub fn finished_at(&self) -> Option<Time> {
        self.answered.or((!self.open).then_some(self.end))
    }
    /// Returns the latency, or the time elapsed until `now` if the request is still in progress.
    pub fn latency(&self, now: Time) -> Micros {
        self.finished_at().unwrap_or(now).since(self.begun)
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
pub struct PathSegment {
    pub leg: Leg,
    /// The index of the span that the segment belongs to.
    pub span: u32,
}

/// Returns whether a message is still in flight or is a request that has not been handled.
fn is_pending(span: &Span) -> bool {
    let is_request = span.form == Some(MessageRole::Request);
    !span.is_root() && span.lost.is_none() && (span.arrived.is_none() || is_request && !span.handled)
}

/// Returns the requests that clients started, ordered by start time. If there are none, or if `include_all` is set,
/// returns every causal chain that contains a message.
pub fn requests(graph: &CausalGraph, spans: &[Span], world: &World, include_all: bool) -> Vec<Request> {
    const NONE: u32 = u32::MAX;
    let mut requests: Vec<Request> = Vec::new();
    let mut refused: Vec<Option<Time>> = Vec::new();
    let mut slots = vec![NONE; spans.len()];
    for (index, span) in spans.iter().enumerate() {
        if span.is_root() {
            continue;
        }
        let root = span.root as usize;
        if slots[root] == NONE {
            if !spans[root].is_root() || is_truncated(graph, &spans[root]) {
                continue;
            }
            slots[root] = requests.len() as u32;
            refused.push(None);
            requests.push(Request {
                root: root as u32,
                first: spans[index].record,
                begun: spans[root].sent,
                answered: None,
                end: spans[root].end,
                open: false,
                messages: 0,
                lost: 0,
            });
        }
        let request = &mut requests[slots[root] as usize];
        request.messages += 1;
        request.lost += u32::from(span.lost.is_some());
        request.open |= is_pending(span);
        request.end = request.end.max(span.end);
        if span.parent == Some(root as u32) {
            let first = if span.refused { &mut refused[slots[root] as usize] } else { &mut request.answered };
            *first = first.iter().copied().chain(span.answered).min();
        }
    }
    // A refusal counts as the response only if no attempt succeeded.
    for (request, refused) in requests.iter_mut().zip(refused).filter(|(request, _)| !request.open) {
        request.answered = request.answered.or(refused);
    }
    let is_from_client = |request: &&Request| {
        let origin = world.node(spans[request.root as usize].node);
        origin.is_some_and(|node| glyph_for_kind(node.kind).1 == Family::People)
    };
    if !include_all && requests.iter().any(|request| is_from_client(&request)) {
        requests.retain(|request| is_from_client(&request));
    }
    requests.compact_sort_by_key(|request| (request.begun, request.root));
    requests
}

/// Returns whether a root span's cause precedes the available records.
fn is_truncated(graph: &CausalGraph, root: &Span) -> bool {
    graph.get(root.record).is_none_or(|record| record.cause != RecordId(0) && graph.get(record.cause).is_none())
}

/// Returns the requests to list, latest or slowest first, among those that began at or before `until`.
pub fn sort_for_list(requests: &[Request], slowest: bool, until: Time, now: Time) -> Vec<&Request> {
    let mut listed: Vec<&Request> = requests.iter().filter(|request| request.begun <= until).rev().collect();
    if slowest {
        listed.compact_sort_by_key(|request| (std::cmp::Reverse(request.latency(now)), request.root));
    }
    listed.truncate(MAX_REQUESTS);
    listed
}

/// Returns a request's spans in depth-first order. Its attempts are in send order. Among other siblings, those on the
/// critical path come first.
pub fn rows(spans: &[Span], root: u32, path: &[PathSegment]) -> Vec<Row> {
    let is_off_path = |index: u32| !path.iter().any(|segment| segment.span == index);
    let child_entry = |index: u32| {
        let parent = spans[index as usize].parent?;
        Some((parent, parent != root && is_off_path(index), index))
    };
    let mut children: Vec<(u32, bool, u32)> = trace_spans(spans, root).into_iter().filter_map(child_entry).collect();
    children.compact_sort();
    let mut rows = Vec::new();
    // A stack of the rows still to visit.
    let mut stack = vec![Row { span: root, depth: 0 }];
    while let Some(row) = stack.pop().filter(|_| rows.len() < MAX_ROWS) {
        rows.push(row);
        let first = children.partition_point(|(parent, ..)| *parent < row.span);
        let siblings = children[first..].iter().take_while(|(parent, ..)| *parent == row.span);
        let from = stack.len();
        stack.extend(siblings.map(|(.., index)| Row { span: *index, depth: row.depth.saturating_add(1) }));
        stack[from..].reverse();
    }
    rows
}

/// Returns the index of the span that a record belongs to.
fn owning_span(graph: &CausalGraph, spans: &[Span], index: usize) -> Option<u32> {
    let mut current = Some(index);
    for _ in 0..MAX_CAUSE_DEPTH {
        let record = graph.records()[current?];
        if let Ok(span_index) = spans.binary_search_by_key(&record.id, |span| span.record) {
            return Some(span_index as u32);
        }
        current = graph.cause(current?);
    }
    None
}

/// Returns the record that ends a request for its sender: the arrival of the first response, or else the last activity.
fn last_record(graph: &CausalGraph, spans: &[Span], request: &Request) -> Option<RecordId> {
    let until = request.finished_at().unwrap_or(request.end);
    let records = graph.records();
    let after = records.partition_point(|record| record.at <= until);
    let root = &spans[request.root as usize];
    for index in (0..after).rev() {
        let record = records[index];
        if record.id < root.record {
            break;
        }
        if matches!(record.what, RecordKind::Measure { .. } | RecordKind::Note(_)) {
            continue;
        }
        let Some(owner) = owning_span(graph, spans, index).map(|owner| &spans[owner as usize]) else { continue };
        let is_back_at_origin = record.node == root.node && matches!(record.what, RecordKind::Arrived { .. });
        if owner.root == request.root && (request.answered.is_none() || record.at == until && is_back_at_origin) {
            return Some(record.id);
        }
    }
    None
}

/// Returns the critical path of a request.
pub fn path(graph: &CausalGraph, spans: &[Span], request: &Request) -> Vec<PathSegment> {
    let Some(last) = last_record(graph, spans, request) else { return Vec::new() };
    let to_segment = |leg: Leg| {
        let span = owning_span(graph, spans, graph.index_of(leg.record)?)?;
        Some(PathSegment { leg, span })
    };
    critical_path(graph, last).into_iter().filter_map(to_segment).collect()
}

/// Returns the critical path's time by category: network, queue, service, disk and other.
pub fn time_by_category(path: &[PathSegment]) -> [(TimeCategory, Micros); 5] {
    let kinds =
        [TimeCategory::Network, TimeCategory::Queue, TimeCategory::Service, TimeCategory::Disk, TimeCategory::Other];
    kinds.map(|kind| {
        let segments = path.iter().filter(|segment| segment.leg.spent == kind);
        (kind, segments.fold(Micros::ZERO, |sum, segment| sum + segment.leg.until.since(segment.leg.from)))
    })
}
