//! Distributed tracing (Sigelman et al. 2010) and critical paths. Each message has a span, which separates network,
//! queue and service time. Its parent is the span whose handler sent the message.
//!
//! A trace starts when a timer fires, a node boots or the user acts. A disk write continues its requester's trace.

use crate::model::{Form, Message, What};
use crate::sim::{Micros, NodeId, Payload, Record, RecordId, Time, Why};

use super::course::Course;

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
    pub form: Option<Form>,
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
    pub lost: Option<Why>,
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
    pub fn length(&self) -> Micros {
        self.end.since(self.sent)
    }
    /// Returns whether this span is a root event rather than a message.
    pub fn begins(&self) -> bool {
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
pub enum Spent {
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

impl Spent {
    /// Returns the category's name.
    pub fn word(self) -> &'static str {
        match self {
            Spent::Network => "network",
            Spent::Queue => "queue",
            Spent::Service => "service",
            Spent::Disk => "disk",
            Spent::Other => "other",
        }
    }
}

/// A segment of a critical path. Each leg starts where the previous one ends.
#[derive(Clone, Debug, PartialEq)]
pub struct Leg {
    /// What the time was spent on.
    pub spent: Spent,
    /// The node, which is the destination for a message in flight.
    pub node: NodeId,
    pub from: Time,
    pub until: Time,
    /// The record that ended the leg.
    pub record: RecordId,
}

/// Builds the spans, sorted by record ID, so a parent precedes its children.
pub fn spans(course: &Course) -> Vec<Span> {
    let mut builder = SpanBuilder { course, spans: Vec::new(), owner: vec![NO_SPAN; course.records().len()] };
    for (place, record) in course.records().iter().enumerate() {
        builder.take(place, record);
    }
    builder.in_order()
}

const NO_SPAN: u32 = u32::MAX;

struct SpanBuilder<'a> {
    course: &'a Course<'a>,
    spans: Vec<Span>,
    /// The span of each record.
    owner: Vec<u32>,
}

impl SpanBuilder<'_> {
    fn take(&mut self, place: usize, record: &Record<Message>) {
        match &record.what {
            What::Sent { to, message, .. } => {
                let parent = self.belongs(self.course.cause(place));
                self.send(place, record, *to, message, parent);
            }
            // A duplicate is a sibling of its original.
            What::Duplicated { to, message, .. } => {
                let original = self.owned(self.course.cause(place));
                let parent = original.and_then(|original| self.spans[original as usize].parent);
                self.send(place, record, *to, message, parent);
            }
            What::Arrived { from, .. } => {
                let Some(span) = self.owned(self.course.cause(place)) else { return };
                // A message that was sent before the first record has no span.
                let known = &mut self.spans[span as usize];
                if known.record == record.cause && known.arrived.is_none() && known.from == *from {
                    (known.arrived, known.end) = (Some(record.at), record.at);
                    self.owner[place] = span;
                    self.answer(span, record.at);
                }
            }
            What::Served { waited, took, .. } => {
                let Some(span) = self.owned(self.course.cause(place)) else { return };
                let known = &mut self.spans[span as usize];
                (known.waited, known.served) = (*waited, *took);
                (known.end, known.handled) = (record.at, true);
                self.owner[place] = span;
            }
            What::Lost { to, message, why } => self.lose(place, record, *to, message, *why),
            What::Written { .. } => {
                let Some(span) = self.belongs(self.course.cause(place)) else { return };
                let asked = self.course.cause(place).map_or(record.at, |cause| self.course.records()[cause].at);
                let known = &mut self.spans[span as usize];
                // Overlapping writes count only once toward the disk time.
                known.stored = known.stored + record.at.since(asked.max(known.end));
                (known.end, known.handled) = (record.at.max(known.end), true);
                self.owner[place] = span;
            }
            _ => {
                let Some(span) = self.owned(self.course.cause(place)) else { return };
                if record.node == self.spans[span as usize].node {
                    self.handle(span, record.at);
                    self.owner[place] = span;
                }
            }
        }
    }

    fn send(&mut self, place: usize, record: &Record<Message>, to: NodeId, message: &Message, parent: Option<u32>) {
        if self.spans.len() >= MAX_SPANS {
            return;
        }
        let number = self.spans.len() as u32;
        let root = parent.map_or(number, |parent| self.spans[parent as usize].root);
        if let Some(parent) = parent.filter(|_| matches!(record.what, What::Sent { .. })) {
            self.handle(parent, record.at);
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
            ..begun(record)
        });
        self.owner[place] = number;
    }

    /// Marks a span as handled. A message without service time may still have waited, for example at a paused node.
    fn handle(&mut self, span: u32, at: Time) {
        let known = &mut self.spans[span as usize];
        if let Some(arrived) = known.arrived.filter(|_| !known.handled) {
            (known.waited, known.end) = (at.since(arrived), at.max(known.end));
        }
        known.handled = true;
    }

    /// Marks a span as lost. If the message died with its receiver, the record's cause is the crash, so the span is
    /// found among the unhandled arrivals at that node. If several match, all of them died.
    fn lose(&mut self, place: usize, record: &Record<Message>, to: NodeId, message: &Message, why: Why) {
        // These losses happen after the message has arrived.
        let given_up = matches!(why, Why::Shed | Why::Recalled);
        let span = if why == Why::Died {
            let waits = |span: &Span| {
                let here = span.node == to && span.from == record.node && span.name == message.name();
                here && span.arrived.is_some() && !span.handled && span.lost.is_none()
            };
            self.spans.iter().rposition(waits).map(|place| place as u32)
        } else {
            let sent =
                |span: &u32| given_up || why == Why::Swallowed || self.spans[*span as usize].record == record.cause;
            self.owned(self.course.cause(place)).filter(sent)
        };
        if let Some(span) = span {
            let known = &mut self.spans[span as usize];
            (known.lost, known.end) = (Some(why), record.at);
            if let Some(arrived) = known.arrived.filter(|_| given_up) {
                (known.waited, known.handled) = (record.at.since(arrived), true);
            }
            self.owner[place] = span;
        }
    }

    /// If an arrived message is a reply, marks the nearest ancestor that went the opposite way as answered.
    fn answer(&mut self, span: u32, at: Time) {
        let reply = self.spans[span as usize].clone();
        if !matches!(reply.form, Some(Form::Reply | Form::Accept | Form::Refuse)) {
            return;
        }
        let mut above = reply.parent;
        while let Some(place) = above {
            let asked = &mut self.spans[place as usize];
            if asked.form.is_some() && asked.from == reply.node && asked.node == reply.from {
                if asked.answered.is_none() {
                    (asked.answered, asked.refused) = (Some(at), reply.form == Some(Form::Refuse));
                }
                return;
            }
            above = asked.parent;
        }
    }

    fn owned(&self, place: Option<usize>) -> Option<u32> {
        place.map(|place| self.owner[place]).filter(|owner| *owner != NO_SPAN)
    }

    /// Returns a record's span, and starts a new trace if it has none.
    fn belongs(&mut self, place: Option<usize>) -> Option<u32> {
        let place = place?;
        if self.owner[place] != NO_SPAN {
            return Some(self.owner[place]);
        }
        if self.spans.len() >= MAX_SPANS {
            return None;
        }
        let number = self.spans.len() as u32;
        self.spans.push(Span { root: number, ..begun(self.course.records()[place]) });
        self.owner[place] = number;
        Some(number)
    }

    /// Sorts the spans by record ID. A root span is created only when its first effect appears, so it may be late.
    fn in_order(self) -> Vec<Span> {
        let mut order: Vec<(RecordId, u32)> =
            self.spans.iter().enumerate().map(|(place, span)| (span.record, place as u32)).collect();
        order.sort_unstable();
        let mut new = vec![0u32; order.len()];
        for (place, (_, old)) in order.iter().enumerate() {
            new[*old as usize] = place as u32;
        }
        let renamed = |span: &Span| Span {
            parent: span.parent.map(|parent| new[parent as usize]),
            root: new[span.root as usize],
            ..span.clone()
        };
        order.iter().map(|(_, old)| renamed(&self.spans[*old as usize])).collect()
    }
}

/// Creates a root span.
fn begun(record: &Record<Message>) -> Span {
    Span {
        record: record.id,
        parent: None,
        root: 0,
        name: beginning(&record.what),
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
fn beginning(what: &What) -> &'static str {
    match what {
        What::Timer { name } => name,
        What::Arrived { message, .. } => message.name(),
        What::Served { name, .. } => name,
        other => super::kind_word(other),
    }
}

/// Returns the indices of one trace's spans, the root first.
pub fn request(spans: &[Span], root: u32) -> Vec<u32> {
    (0..spans.len() as u32).filter(|place| spans[*place as usize].root == root).collect()
}

/// Returns the cost of the trace with this root.
pub fn cost(spans: &[Span], root: u32) -> Cost {
    let mut cost = Cost::default();
    let Some(start) = spans.get(root as usize) else { return cost };
    let mut depths: Vec<(u32, u32)> = Vec::new();
    for place in request(spans, root) {
        let span = &spans[place as usize];
        let above = span.parent.and_then(|parent| depths.binary_search_by_key(&parent, |(place, _)| *place).ok());
        let depth = above.map_or(0, |above| depths[above].1) + u32::from(!span.begins());
        depths.push((place, depth));
        cost.time = cost.time.max(span.end.since(start.sent));
        if span.begins() {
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
pub fn critical_path(course: &Course, end: RecordId) -> Vec<Leg> {
    let mut legs: Vec<Leg> = Vec::new();
    let mut here = course.place(end);
    while let Some(place) = here {
        if legs.len() >= MAX_LEGS {
            break;
        }
        let record = course.records()[place];
        here = course.cause(place);
        let Some(before) = here.map(|cause| course.records()[cause]) else { break };
        let (node, from, until, id) = (record.node, before.at, record.at, record.id);
        let leg = |spent, from, until| Leg { spent, node, from, until, record: id };
        match &record.what {
            What::Arrived { .. } => legs.push(leg(Spent::Network, from, until)),
            What::Written { .. } => legs.push(leg(Spent::Disk, from, until)),
            What::Served { waited, .. } => {
                // The record gives the waiting time, and the remainder is service time.
                let begun = (from + *waited).min(until);
                legs.push(leg(Spent::Service, begun, until));
                legs.push(leg(Spent::Queue, from, begun));
            }
            What::Lost { to, .. } => {
                let spent = if matches!(before.what, What::Arrived { .. }) { Spent::Queue } else { Spent::Network };
                legs.push(Leg { node: *to, ..leg(spent, from, until) });
            }
            // A message without service time is handled on arrival, unless it waits, for example at a paused node.
            _ if matches!(before.what, What::Arrived { .. }) => legs.push(leg(Spent::Queue, from, until)),
            _ => legs.push(leg(Spent::Other, from, until)),
        }
    }
    legs.retain(|leg| leg.from < leg.until);
    legs.reverse();
    legs
}
