//! Distributed tracing (Sigelman et al. 2010) and critical paths. Each message has a span, which separates network,
//! queue and service time. Its parent is the span whose handler sent the message.
//!
//! A trace starts when a timer fires, a node boots or the user acts. A disk write continues its requester's trace.

use crate::model::{Message, MessageRole, RecordKind};
use crate::sim::{CompactSort, DropReason, Micros, NodeId, Payload, Record, RecordId, Time};

use super::causal_graph::CausalGraph;
use super::ledger::Retry;

#[doc(hidden)]
pub use crate::compat::trace_spans::*;

/// The maximum number of spans. Later messages get none.
pub const MAX_SPANS: usize = 200_000;
/// The maximum number of legs in a critical path. Earlier legs are cut off.
pub const MAX_LEGS: usize = 10_000;

/// The delivery and handling of one message, or the root of a trace.
#[derive(Clone, Debug, PartialEq)]
pub struct Span {
    /// The record that identifies the span: the send, or the event that started the trace.
    pub record: RecordId,
    /// The index of the span whose handler sent the message.
    pub parent: Option<u32>,
    /// The index of the trace's root span.
    pub root: u32,
    /// The message's name, or that of the timer.
    pub name: &'static str,
    /// The message's role, or `None` for a root event.
    pub form: Option<MessageRole>,
    /// The message's size in bytes.
    pub bytes: u32,
    /// The sender, or the node itself for a root event.
    pub from: NodeId,
    /// The node that handles the message.
    pub node: NodeId,
    /// The send time.
    pub sent: Time,
    /// The arrival time.
    pub arrived: Option<Time>,
    /// The queueing time.
    pub waited: Micros,
    /// The service time.
    pub served: Micros,
    /// The time that the handler spent waiting for the disk.
    pub stored: Micros,
    /// The time of the last known work for this span.
    pub end: Time,
    /// Why the message was lost, if it was.
    pub lost: Option<DropReason>,
    /// Whether the records show that the receiver handled the message.
    pub handled: bool,
    /// When the first reply reached the sender.
    pub answered: Option<Time>,
    /// Whether that reply was a refusal, after which the sender may try another node.
    pub refused: bool,
}

impl Span {
    /// Returns the time in flight.
    pub fn network(&self) -> Micros {
        self.arrived.map_or(Micros::ZERO, |arrived| arrived.since(self.sent))
    }
    /// Returns the total duration.
    pub fn duration(&self) -> Micros {
        self.end.since(self.sent)
    }
    /// Returns whether this span is a root event rather than a message.
    pub fn is_root(&self) -> bool {
        self.form.is_none()
    }
}

/// The cost of one request.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Cost {
    /// The number of messages sent.
    pub messages: u32,
    /// The number of messages lost.
    pub lost: u32,
    /// The total size of the messages.
    pub bytes: u64,
    /// The number of message delays on the longest chain. Two make a round trip.
    pub delays: u32,
    /// The number of requests whose sender received a reply.
    pub round_trips: u32,
    /// The time from the start of the trace to the end of its last span.
    pub time: Micros,
}

/// What a leg of a critical path was spent on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeCategory {
    /// In flight between two nodes.
    Network,
    /// In an inbox.
    Queue,
    /// On a core.
    Service,
    /// Waiting for a disk.
    Disk,
    /// Any other time, such as startup.
    Other,
}

impl TimeCategory {
    /// Returns the category's name.
    pub fn name(self) -> &'static str {
        match self {
            TimeCategory::Network => "network",
            TimeCategory::Queue => "queue",
            TimeCategory::Service => "service",
            TimeCategory::Disk => "disk",
            TimeCategory::Other => "other",
        }
    }
}

/// A segment of a critical path. Each leg starts where the previous one ends.
#[derive(Clone, Debug, PartialEq)]
pub struct Leg {
    /// The category of the time.
    pub spent: TimeCategory,
    /// The node, which is the destination for a message in flight.
    pub node: NodeId,
    pub from: Time,
    pub until: Time,
    /// The record that ended the leg.
    pub record: RecordId,
}

/// Builds the spans, sorted by record ID, so a parent precedes its children.
pub fn spans(graph: &CausalGraph) -> Vec<Span> {
    spans_with_retries(graph, &[])
}

/// Like [`spans`], but a retry continues the trace of its request, although a timer has sent it.
pub(crate) fn spans_with_retries(graph: &CausalGraph, retries: &[Retry]) -> Vec<Span> {
    let mut builder =
        SpanBuilder { graph, retries, spans: Vec::new(), span_by_record: vec![NO_SPAN; graph.records().len()] };
    for (index, record) in graph.records().iter().enumerate() {
        builder.observe(index, record);
    }
    builder.into_sorted()
}

const NO_SPAN: u32 = u32::MAX;

struct SpanBuilder<'a> {
    graph: &'a CausalGraph<'a>,
    retries: &'a [Retry],
    spans: Vec<Span>,
    span_by_record: Vec<u32>,
}

impl SpanBuilder<'_> {
    fn observe(&mut self, index: usize, record: &Record<Message>) {
        match &record.what {
            RecordKind::Sent { to, message, .. } => {
                let parent = self.retried_span(record).or_else(|| self.span_or_new_root(self.graph.cause(index)));
                self.start_span(index, record, *to, message, parent);
            }
            // A duplicate is a sibling of its original.
            RecordKind::Duplicated { to, message, .. } => {
                let original = self.span_of(self.graph.cause(index));
                let parent = original.and_then(|original| self.spans[original as usize].parent);
                self.start_span(index, record, *to, message, parent);
            }
            RecordKind::Arrived { from, .. } => {
                let Some(span) = self.span_of(self.graph.cause(index)) else { return };
                // A message that was sent before the first record has no span.
                let entry = &mut self.spans[span as usize];
                if entry.record == record.cause && entry.arrived.is_none() && entry.from == *from {
                    (entry.arrived, entry.end) = (Some(record.at), record.at);
                    self.span_by_record[index] = span;
                    self.mark_answered(span, record.at);
                }
            }
            RecordKind::Served { waited, took, .. } => {
                let Some(span) = self.span_of(self.graph.cause(index)) else { return };
                let entry = &mut self.spans[span as usize];
                (entry.waited, entry.served) = (*waited, *took);
                (entry.end, entry.handled) = (record.at, true);
                self.span_by_record[index] = span;
            }
            RecordKind::Lost { to, message, why: reason } => self.mark_lost(index, record, *to, message, *reason),
            RecordKind::Written { .. } => {
                let Some(span) = self.span_or_new_root(self.graph.cause(index)) else { return };
                let requested_at = self.graph.cause(index).map_or(record.at, |cause| self.graph.records()[cause].at);
                let entry = &mut self.spans[span as usize];
                // Overlapping writes count only once toward the disk time.
                entry.stored = entry.stored + record.at.since(requested_at.max(entry.end));
                (entry.end, entry.handled) = (record.at.max(entry.end), true);
                self.span_by_record[index] = span;
            }
            _ => {
                let Some(span) = self.span_of(self.graph.cause(index)) else { return };
                if record.node == self.spans[span as usize].node {
                    self.mark_handled(span, record.at);
                    self.span_by_record[index] = span;
                }
            }
        }
    }

    /// Returns the span in which the sender of a retry received or started the request.
    fn retried_span(&self, sent: &Record<Message>) -> Option<u32> {
        let retry = self.retries[self.retries.binary_search_by_key(&sent.id, |retry| retry.sent).ok()?];
        let origin = self.span_of(self.graph.index_of(retry.origin))?;
        let root = self.spans[origin as usize].root;
        let own = self.spans[origin as usize..].iter().position(|span| span.root == root && span.node == sent.node)?;
        Some(origin + own as u32)
    }

    fn start_span(
        &mut self,
        index: usize,
        record: &Record<Message>,
        to: NodeId,
        message: &Message,
        parent: Option<u32>,
    ) {
        if self.spans.len() >= MAX_SPANS {
            return;
        }
        let span_index = self.spans.len() as u32;
        let root = parent.map_or(span_index, |parent| self.spans[parent as usize].root);
        if let Some(parent) = parent.filter(|_| matches!(record.what, RecordKind::Sent { .. })) {
            self.mark_handled(parent, record.at);
        }
        self.spans.push(Span {
            record: record.id,
            parent,
            root,
            name: message.name(),
            form: Some(message.form()),
            bytes: message.bytes(),
            from: record.node,
            node: to,
            sent: record.at,
            handled: false,
            ..root_span(record)
        });
        self.span_by_record[index] = span_index;
    }

    /// Marks a span as handled. A message without service time may still have waited, for example at a paused node.
    fn mark_handled(&mut self, span: u32, at: Time) {
        let entry = &mut self.spans[span as usize];
        if let Some(arrived) = entry.arrived.filter(|_| !entry.handled) {
            (entry.waited, entry.end) = (at.since(arrived), at.max(entry.end));
        }
        entry.handled = true;
    }

    /// Marks a span as lost. If the message died with its receiver, the record's cause is the crash, so the span is
    /// found among the unhandled arrivals at that node. If several match, all of them died.
    fn mark_lost(&mut self, index: usize, record: &Record<Message>, to: NodeId, message: &Message, reason: DropReason) {
        // These losses happen after the message has arrived.
        let is_after_arrival = matches!(reason, DropReason::Shed | DropReason::Recalled);
        let span = if reason == DropReason::Died {
            let is_waiting = |span: &Span| {
                let is_same_message = span.node == to && span.from == record.node && span.name == message.name();
                is_same_message && span.arrived.is_some() && !span.handled && span.lost.is_none()
            };
            self.spans.iter().rposition(is_waiting).map(|index| index as u32)
        } else {
            let is_lost_span = |span: &u32| {
                is_after_arrival || reason == DropReason::Swallowed || self.spans[*span as usize].record == record.cause
            };
            self.span_of(self.graph.cause(index)).filter(is_lost_span)
        };
        if let Some(span) = span {
            let entry = &mut self.spans[span as usize];
            (entry.lost, entry.end) = (Some(reason), record.at);
            if let Some(arrived) = entry.arrived.filter(|_| is_after_arrival) {
                (entry.waited, entry.handled) = (record.at.since(arrived), true);
            }
            self.span_by_record[index] = span;
        }
    }

    /// If an arrived message is a reply, marks the nearest ancestor that went the opposite way as answered.
    fn mark_answered(&mut self, span: u32, at: Time) {
        let reply = self.spans[span as usize].clone();
        if !matches!(reply.form, Some(MessageRole::Reply | MessageRole::Accept | MessageRole::Refuse)) {
            return;
        }
        let mut ancestor = reply.parent;
        while let Some(index) = ancestor {
            let request = &mut self.spans[index as usize];
            if request.form.is_some() && request.from == reply.node && request.node == reply.from {
                if request.answered.is_none() {
                    (request.answered, request.refused) = (Some(at), reply.form == Some(MessageRole::Refuse));
                }
                return;
            }
            ancestor = request.parent;
        }
    }

    fn span_of(&self, index: Option<usize>) -> Option<u32> {
        index.map(|index| self.span_by_record[index]).filter(|owner| *owner != NO_SPAN)
    }

    /// Returns a record's span, and starts a new trace if it has none.
    fn span_or_new_root(&mut self, index: Option<usize>) -> Option<u32> {
        let index = index?;
        if self.span_by_record[index] != NO_SPAN {
            return Some(self.span_by_record[index]);
        }
        if self.spans.len() >= MAX_SPANS {
            return None;
        }
        let span_index = self.spans.len() as u32;
        self.spans.push(Span { root: span_index, ..root_span(self.graph.records()[index]) });
        self.span_by_record[index] = span_index;
        Some(span_index)
    }

    /// Sorts the spans by record ID. A root span is created only when its first effect appears, so it may be late.
    fn into_sorted(self) -> Vec<Span> {
        let mut order: Vec<(RecordId, u32)> =
            self.spans.iter().enumerate().map(|(index, span)| (span.record, index as u32)).collect();
        order.compact_sort();
        let mut new_index = vec![0u32; order.len()];
        for (index, (_, old_index)) in order.iter().enumerate() {
            new_index[*old_index as usize] = index as u32;
        }
        let reindex = |span: &Span| Span {
            parent: span.parent.map(|parent| new_index[parent as usize]),
            root: new_index[span.root as usize],
            ..span.clone()
        };
        order.iter().map(|(_, old_index)| reindex(&self.spans[*old_index as usize])).collect()
    }
}

/// Creates a root span.
fn root_span(record: &Record<Message>) -> Span {
    Span {
        record: record.id,
        parent: None,
        root: 0,
        name: root_name(&record.what),
        form: None,
        bytes: 0,
        from: record.node,
        node: record.node,
        sent: record.at,
        arrived: None,
        waited: Micros::ZERO,
        served: Micros::ZERO,
        stored: Micros::ZERO,
        end: record.at,
        lost: None,
        handled: true,
        answered: None,
        refused: false,
    }
}

/// Returns the name of a root span.
fn root_name(kind: &RecordKind) -> &'static str {
    match kind {
        RecordKind::Timer { name } => name,
        RecordKind::Arrived { message, .. } => message.name(),
        RecordKind::Served { name, .. } => name,
        other => super::kind_name(other),
    }
}

/// Returns the indices of one trace's spans, the root first.
pub fn trace_spans(spans: &[Span], root: u32) -> Vec<u32> {
    (0..spans.len() as u32).filter(|index| spans[*index as usize].root == root).collect()
}

/// Returns the cost of the trace with this root.
pub fn cost(spans: &[Span], root: u32) -> Cost {
    let mut cost = Cost::default();
    let Some(start) = spans.get(root as usize) else { return cost };
    let mut depths: Vec<(u32, u32)> = Vec::new();
    for index in trace_spans(spans, root) {
        let span = &spans[index as usize];
        let ancestor = span.parent.and_then(|parent| depths.binary_search_by_key(&parent, |(index, _)| *index).ok());
        let depth = ancestor.map_or(0, |ancestor| depths[ancestor].1) + u32::from(!span.is_root());
        depths.push((index, depth));
        cost.time = cost.time.max(span.end.since(start.sent));
        if span.is_root() {
            continue;
        }
        cost.messages += 1;
        cost.bytes += u64::from(span.bytes);
        cost.lost += u32::from(span.lost.is_some());
        cost.round_trips += u32::from(span.answered.is_some());
        cost.delays = cost.delays.max(depth);
    }
    cost
}

/// Returns the critical path from the start of a trace to `end`, as contiguous legs. A record's cause is the last thing
/// that it waited for, so the chain of causes is the critical path.
pub fn critical_path(graph: &CausalGraph, end: RecordId) -> Vec<Leg> {
    let mut legs: Vec<Leg> = Vec::new();
    let mut current = graph.index_of(end);
    while let Some(index) = current {
        if legs.len() >= MAX_LEGS {
            break;
        }
        let record = graph.records()[index];
        current = graph.cause(index);
        let Some(cause_record) = current.map(|cause| graph.records()[cause]) else { break };
        let (node, from, until, id) = (record.node, cause_record.at, record.at, record.id);
        let leg = |category, from, until| Leg { spent: category, node, from, until, record: id };
        match &record.what {
            RecordKind::Arrived { .. } => legs.push(leg(TimeCategory::Network, from, until)),
            RecordKind::Written { .. } => legs.push(leg(TimeCategory::Disk, from, until)),
            RecordKind::Served { waited, .. } => {
                // The record gives the waiting time, and the remainder is service time.
                let start = (from + *waited).min(until);
                legs.push(leg(TimeCategory::Service, start, until));
                legs.push(leg(TimeCategory::Queue, from, start));
            }
            RecordKind::Lost { to, .. } => {
                let category = if matches!(cause_record.what, RecordKind::Arrived { .. }) {
                    TimeCategory::Queue
                } else {
                    TimeCategory::Network
                };
                legs.push(Leg { node: *to, ..leg(category, from, until) });
            }
            // A message without service time is handled on arrival, unless it waits, for example at a paused node.
            _ if matches!(cause_record.what, RecordKind::Arrived { .. }) => {
                legs.push(leg(TimeCategory::Queue, from, until))
            }
            _ => legs.push(leg(TimeCategory::Other, from, until)),
        }
    }
    legs.retain(|leg| leg.from < leg.until);
    legs.reverse();
    legs
}
