//! Causal relations of a message: its causal past and future (happens-before), and its chain of direct causes.

use crate::scene::Target;
use crate::sim::{NodeId, RecordId};
use crate::trace::Log;
use crate::trace::causal_graph::{CausalGraph, cause};
use crate::trace::space_time::{future, past};

/// The maximum number of causes that are followed backward.
const MAX_CAUSE_DEPTH: usize = 64;
/// The maximum number of messages in a reported causal chain.
const MAX_CHAIN_LEN: usize = 12;

/// The causal relation between a record and the selected message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CausalRelation {
    /// Neither happens before the other.
    Concurrent,
    /// One happens before the other.
    Ordered,
    /// One triggered the other through a chain of direct causes.
    Chain,
}

/// Returns each record's causal relation to the selected message, or `None` if no message in `graph` is selected.
pub(super) fn causal_relations(selected: Option<Target>, graph: &CausalGraph) -> Option<Vec<CausalRelation>> {
    let Some(Target::Flight(record)) = selected else { return None };
    let start = graph.index_of(record)?;
    let mut relations = vec![CausalRelation::Concurrent; graph.records().len()];
    for id in past(graph, record).into_iter().chain(future(graph, record)) {
        if let Some(index) = graph.index_of(id) {
            relations[index] = CausalRelation::Ordered;
        }
    }
    let mut current = Some(start);
    while let Some(index) = current {
        relations[index] = CausalRelation::Chain;
        current = graph.cause(index);
    }
    // A cause precedes its effects, so one forward pass finds all descendants.
    let mut is_descendant = vec![false; relations.len()];
    is_descendant[start] = true;
    for index in start + 1..is_descendant.len() {
        is_descendant[index] = graph.cause(index).is_some_and(|cause| is_descendant[cause]);
        if is_descendant[index] {
            relations[index] = CausalRelation::Chain;
        }
    }
    Some(relations)
}

/// Returns the sender and receiver of a message, followed by those of the messages that caused it, newest first.
pub fn causal_chain(log: &Log, record: RecordId) -> Vec<(NodeId, NodeId)> {
    let mut hops = Vec::new();
    let mut current = log.get(record);
    for _ in 0..MAX_CAUSE_DEPTH {
        let Some(record) = current.filter(|_| hops.len() < MAX_CHAIN_LEN) else { break };
        if let Some((to, ..)) = record.what.as_send() {
            hops.push((record.node, to));
        }
        current = log.get(cause(record));
    }
    hops
}
