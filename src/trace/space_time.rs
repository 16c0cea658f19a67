//! Space-time diagrams and the happens-before relation (Lamport 1978).
//!
//! A record happens before another if it precedes it at the same node, causes it, or is linked to it by a chain of such
//! steps. Both kinds of predecessor have smaller IDs, so one pass over the records answers every query.

use crate::model::What;
use crate::sim::{NodeId, Payload, RecordId, Time, Why};

use super::course::{Course, lived, nodes};

/// A message between two lifelines.
#[derive(Clone, Debug, PartialEq)]
pub struct Arrow {
    /// The record that sent or duplicated the message.
    pub record: RecordId,
    /// The message's name.
    pub name: &'static str,
    pub from: NodeId,
    pub to: NodeId,
    /// The send time.
    pub left: Time,
    pub end: End,
}

/// The fate of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It arrived: the record, and when.
    Arrived(RecordId, Time),
    /// It was lost.
    Lost(Why, Time),
    /// It is still in flight at the end of the records, and is due at this time.
    UnderWay(Time),
}

/// A node's timeline.
#[derive(Clone, Debug, PartialEq)]
pub struct Lifeline {
    pub node: NodeId,
    /// The node's records, oldest first.
    pub records: Vec<RecordId>,
    /// The intervals in which the node was down or had not yet booted, clipped to the range of the records.
    pub down: Vec<(Time, Time)>,
}

/// A cut through the lifelines: each node's last record inside the cut. An unlisted node has no record inside it.
pub type Cut = Vec<(NodeId, RecordId)>;

/// The causal relation between two records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// The records are identical.
    Same,
    /// The first happens before the second.
    Before,
    /// The second happens before the first.
    After,
    /// Neither happens before the other.
    Concurrent,
}

/// Returns the lifelines of all nodes in the records, sorted by node ID.
pub fn lifelines(course: &Course) -> Vec<Lifeline> {
    let nodes = nodes(course);
    let mut lines: Vec<Lifeline> =
        nodes.iter().map(|node| Lifeline { node: *node, records: Vec::new(), down: Vec::new() }).collect();
    let mut since: Vec<Option<Time>> = vec![None; lines.len()];
    let ends = (course.records().first(), course.records().last());
    let (Some(begin), Some(end)) = (ends.0.map(|record| record.at), ends.1.map(|record| record.at)) else {
        return lines;
    };
    for record in course.records() {
        let Ok(place) = nodes.binary_search(&record.node) else { continue };
        if lived(&record.what) {
            lines[place].records.push(record.id);
        }
        match record.what {
            What::Placed | What::Crashed { .. } | What::Removed { .. } => drop(since[place].get_or_insert(record.at)),
            What::Booted => {
                let from = since[place].take().unwrap_or(begin);
                lines[place].down.extend((from < record.at).then_some((from, record.at)));
            }
            _ => {}
        }
    }
    for (line, since) in lines.iter_mut().zip(since) {
        line.down.extend(since.map(|from| (from, end)));
    }
    lines
}

/// Returns the messages that were sent within the records, in send order.
pub fn arrows(course: &Course) -> Vec<Arrow> {
    let mut arrows: Vec<Arrow> = Vec::new();
    for record in course.records() {
        let sent = |arrows: &[Arrow]| arrows.binary_search_by_key(&record.cause, |arrow| arrow.record).ok();
        match &record.what {
            What::Sent { to, message, due } | What::Duplicated { to, message, due, .. } => arrows.push(Arrow {
                record: record.id,
                name: message.name(),
                from: record.node,
                to: *to,
                left: record.at,
                end: End::UnderWay(*due),
            }),
            What::Arrived { .. } => {
                if let Some(place) = sent(&arrows) {
                    arrows[place].end = End::Arrived(record.id, record.at);
                }
            }
            What::Lost { why, .. } => {
                if let Some(place) = sent(&arrows) {
                    arrows[place].end = End::Lost(*why, record.at);
                }
            }
            _ => {}
        }
    }
    arrows
}

/// Returns a record's causal past within the records, including itself, oldest first.
pub fn past(course: &Course, id: RecordId) -> Vec<RecordId> {
    let Some(start) = course.place(id) else { return Vec::new() };
    chosen(course, &reaches(course, start))
}

/// Returns a record's causal future, including itself, oldest first.
pub fn future(course: &Course, id: RecordId) -> Vec<RecordId> {
    let Some(start) = course.place(id) else { return Vec::new() };
    let mut reached = vec![false; course.records().len()];
    reached[start] = true;
    for place in start + 1..reached.len() {
        let from = |before: Option<usize>| before.is_some_and(|before| reached[before]);
        reached[place] = from(course.before(place)) || from(course.cause(place));
    }
    chosen(course, &reached)
}

/// Returns the causal relation between two records, or `None` if either is no longer available.
pub fn order(course: &Course, one: RecordId, other: RecordId) -> Option<Order> {
    let (first, second) = (course.place(one)?, course.place(other)?);
    Some(match first.cmp(&second) {
        std::cmp::Ordering::Equal => Order::Same,
        std::cmp::Ordering::Less if reaches(course, second)[first] => Order::Before,
        std::cmp::Ordering::Greater if reaches(course, first)[second] => Order::After,
        _ => Order::Concurrent,
    })
}

/// Returns the smallest consistent cut that contains a record: each node's last record in its causal past.
pub fn frontier(course: &Course, id: RecordId) -> Cut {
    let Some(start) = course.place(id) else { return Vec::new() };
    let reached = reaches(course, start);
    let mut cut: Cut = Vec::new();
    for (place, record) in course.records().iter().enumerate().filter(|(place, _)| reached[*place]) {
        if !lived(&record.what) && place != start {
            continue;
        }
        match cut.binary_search_by_key(&record.node, |(node, _)| *node) {
            Ok(there) => cut[there].1 = record.id,
            Err(there) => cut.insert(there, (record.node, record.id)),
        }
    }
    cut
}

/// Checks that a cut is a possible global state (Chandy and Lamport 1985): no record in it has a cause outside it.
///
/// # Errors
/// Returns a cause outside the cut and its effect inside the cut.
pub fn consistent(course: &Course, cut: &Cut) -> Result<(), (RecordId, RecordId)> {
    let last = |node: NodeId| cut.iter().find(|(of, _)| *of == node).map_or(RecordId(0), |(_, last)| *last);
    for (place, record) in course.records().iter().enumerate() {
        if !lived(&record.what) || record.id > last(record.node) {
            continue;
        }
        let cause = course.cause(place).map(|cause| course.records()[cause]);
        if let Some(cause) = cause.filter(|cause| cause.id > last(cause.node)) {
            return Err((cause.id, record.id));
        }
    }
    Ok(())
}

/// Marks the causal past of the record at `start`, including itself.
fn reaches(course: &Course, start: usize) -> Vec<bool> {
    let mut reached = vec![false; course.records().len()];
    reached[start] = true;
    for place in (0..=start).rev() {
        if reached[place] {
            for before in [course.before(place), course.cause(place)].into_iter().flatten() {
                reached[before] = true;
            }
        }
    }
    reached
}

fn chosen(course: &Course, reached: &[bool]) -> Vec<RecordId> {
    course.records().iter().zip(reached).filter(|(_, reached)| **reached).map(|(record, _)| record.id).collect()
}
