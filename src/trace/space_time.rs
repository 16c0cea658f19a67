//! Space-time diagrams and the happens-before relation (Lamport 1978).
//!
//! A record happens before another if it precedes it at the same node, causes it, or is linked to it by a chain of such
//! steps. Both kinds of predecessor have smaller IDs, so one pass over the records answers every query.

use crate::model::RecordKind;
use crate::sim::{DropReason, NodeId, Payload, RecordId, Time};

use super::causal_graph::{CausalGraph, is_on_timeline, nodes};

#[doc(hidden)]
pub use crate::compat::trace_space_time::*;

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
    pub end: Delivery,
}

/// The outcome of sending a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// It arrived: the record, and when.
    Arrived(RecordId, Time),
    /// It was lost.
    Lost(DropReason, Time),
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
pub enum CausalOrder {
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
pub fn lifelines(graph: &CausalGraph) -> Vec<Lifeline> {
    let nodes = nodes(graph);
    let mut lines: Vec<Lifeline> =
        nodes.iter().map(|node| Lifeline { node: *node, records: Vec::new(), down: Vec::new() }).collect();
    let mut down_since: Vec<Option<Time>> = vec![None; lines.len()];
    let ends = (graph.records().first(), graph.records().last());
    let (Some(start), Some(end)) = (ends.0.map(|record| record.at), ends.1.map(|record| record.at)) else {
        return lines;
    };
    for record in graph.records() {
        let Ok(index) = nodes.binary_search(&record.node) else { continue };
        if is_on_timeline(&record.what) {
            lines[index].records.push(record.id);
        }
        match record.what {
            RecordKind::Placed | RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                down_since[index].get_or_insert(record.at);
            }
            RecordKind::Booted => {
                let from = down_since[index].take().unwrap_or(start);
                lines[index].down.extend((from < record.at).then_some((from, record.at)));
            }
            _ => {}
        }
    }
    for (line, down_since) in lines.iter_mut().zip(down_since) {
        line.down.extend(down_since.map(|from| (from, end)));
    }
    lines
}

/// Returns the messages that were sent within the records, in send order.
pub fn arrows(graph: &CausalGraph) -> Vec<Arrow> {
    let mut arrows: Vec<Arrow> = Vec::new();
    for record in graph.records() {
        let find_arrow = |arrows: &[Arrow]| arrows.binary_search_by_key(&record.cause, |arrow| arrow.record).ok();
        match &record.what {
            RecordKind::Sent { to, message, due } | RecordKind::Duplicated { to, message, due, .. } => {
                arrows.push(Arrow {
                    record: record.id,
                    name: message.name(),
                    from: record.node,
                    to: *to,
                    left: record.at,
                    end: Delivery::UnderWay(*due),
                })
            }
            RecordKind::Arrived { .. } => {
                if let Some(index) = find_arrow(&arrows) {
                    arrows[index].end = Delivery::Arrived(record.id, record.at);
                }
            }
            RecordKind::Lost { why: reason, .. } => {
                if let Some(index) = find_arrow(&arrows) {
                    arrows[index].end = Delivery::Lost(*reason, record.at);
                }
            }
            _ => {}
        }
    }
    arrows
}

/// Returns a record's causal past within the records, including itself, oldest first.
pub fn past(graph: &CausalGraph, id: RecordId) -> Vec<RecordId> {
    let Some(start) = graph.index_of(id) else { return Vec::new() };
    marked_ids(graph, &mark_past(graph, start))
}

/// Returns a record's causal future, including itself, oldest first.
pub fn future(graph: &CausalGraph, id: RecordId) -> Vec<RecordId> {
    let Some(start) = graph.index_of(id) else { return Vec::new() };
    let mut reached = vec![false; graph.records().len()];
    reached[start] = true;
    for index in start + 1..reached.len() {
        let is_reached = |predecessor: Option<usize>| predecessor.is_some_and(|predecessor| reached[predecessor]);
        reached[index] = is_reached(graph.predecessor(index)) || is_reached(graph.cause(index));
    }
    marked_ids(graph, &reached)
}

/// Returns the causal relation between two records, or `None` if either is no longer available.
pub fn order(graph: &CausalGraph, id: RecordId, other: RecordId) -> Option<CausalOrder> {
    let (first, second) = (graph.index_of(id)?, graph.index_of(other)?);
    Some(match first.cmp(&second) {
        std::cmp::Ordering::Equal => CausalOrder::Same,
        std::cmp::Ordering::Less if mark_past(graph, second)[first] => CausalOrder::Before,
        std::cmp::Ordering::Greater if mark_past(graph, first)[second] => CausalOrder::After,
        _ => CausalOrder::Concurrent,
    })
}

/// Returns the smallest consistent cut that contains a record: each node's last record in its causal past.
pub fn frontier(graph: &CausalGraph, id: RecordId) -> Cut {
    let Some(start) = graph.index_of(id) else { return Vec::new() };
    let reached = mark_past(graph, start);
    let mut cut: Cut = Vec::new();
    for (index, record) in graph.records().iter().enumerate().filter(|(index, _)| reached[*index]) {
        if !is_on_timeline(&record.what) && index != start {
            continue;
        }
        match cut.binary_search_by_key(&record.node, |(node, _)| *node) {
            Ok(position) => cut[position].1 = record.id,
            Err(position) => cut.insert(position, (record.node, record.id)),
        }
    }
    cut
}

/// Checks that a cut is a possible global state (Chandy and Lamport 1985): no record in it has a cause outside it.
///
/// # Errors
/// Returns a cause outside the cut and its effect inside the cut.
pub fn consistent(graph: &CausalGraph, cut: &Cut) -> Result<(), (RecordId, RecordId)> {
    let last = |node: NodeId| cut.iter().find(|(id, _)| *id == node).map_or(RecordId(0), |(_, last)| *last);
    for (index, record) in graph.records().iter().enumerate() {
        if !is_on_timeline(&record.what) || record.id > last(record.node) {
            continue;
        }
        let cause = graph.cause(index).map(|cause| graph.records()[cause]);
        if let Some(cause) = cause.filter(|cause| cause.id > last(cause.node)) {
            return Err((cause.id, record.id));
        }
    }
    Ok(())
}

/// Marks the causal past of the record at `start`, including itself.
fn mark_past(graph: &CausalGraph, start: usize) -> Vec<bool> {
    let mut reached = vec![false; graph.records().len()];
    reached[start] = true;
    for index in (0..=start).rev() {
        if reached[index] {
            for predecessor in [graph.predecessor(index), graph.cause(index)].into_iter().flatten() {
                reached[predecessor] = true;
            }
        }
    }
    reached
}

fn marked_ids(graph: &CausalGraph, reached: &[bool]) -> Vec<RecordId> {
    graph.records().iter().zip(reached).filter(|(_, reached)| **reached).map(|(record, _)| record.id).collect()
}
