//! Searches the dependencies between transactions for a cycle (Kingsbury and Alvaro, Elle, 2020).
//!
//! Registers hide the order of their versions, so the graph has only the edges that are certain. A version precedes
//! another if it is the initial one, or if the other's writer read it. Under strict serializability it also does if it
//! was committed or read before the other's writer began.

use std::collections::VecDeque;

use crate::model::ViolationKind;
use crate::systems::maelstrom::workload::{ConsistencyModel, MicroOp};

use super::rule::{Call, Checked, Env, violation};
use super::transactions::Transactions;

/// The cycles that each model adds to those of the weaker ones, with Adya's names.
const ANOMALIES: [(ConsistencyModel, ViolationKind, &str); 5] = [
    (ConsistencyModel::ReadUncommitted, ViolationKind::new("write-cycle"), "G0"),
    (ConsistencyModel::ReadCommitted, ViolationKind::new("circular-information-flow"), "G1c"),
    (ConsistencyModel::SnapshotIsolation, ViolationKind::new("snapshot-cycle"), "G-nonadjacent"),
    (ConsistencyModel::RepeatableRead, ViolationKind::new("anti-dependency-cycle"), "G2-item"),
    (ConsistencyModel::StrictSerializable, ViolationKind::new("real-time-cycle"), "G-realtime"),
];
const MAX_DESCRIBED_STEPS: usize = 4;

/// Why one transaction must precede another. The numbers are keys.
#[derive(Clone, Copy)]
enum Dependency {
    /// The second read the first one's write.
    Read(u32),
    /// The first read a version that is older than the second one's write.
    Missed(u32),
    /// As `Missed`, and both write some key. Under snapshot isolation the second must then have seen the first.
    MissedConflicting(u32),
    RealTime,
}

/// A transaction on a cycle, and its dependency to the next.
type Step = (u32, Dependency);

/// Vertex `i` is transaction `i`, and vertex `count + i` is its twin. Under strict serializability the twins form a
/// chain of invocation times. Under snapshot isolation a `Missed` edge leads to the twin, which has no such edges
/// itself, because a cycle with two in a row is allowed (Cerone and Gotsman, 2016).
struct Graph {
    count: u32,
    model: ConsistencyModel,
    edges: Vec<Vec<(u32, Dependency)>>,
}

impl Graph {
    fn build(history: &Transactions, model: ConsistencyModel) -> Graph {
        let count = history.all.len() as u32;
        let mut graph = Graph { count, model, edges: vec![Vec::new(); 2 * count as usize] };
        let versions = Versions::of(history);
        let is_strict = model == ConsistencyModel::StrictSerializable;
        for (index, transaction) in (0..).zip(history.all.iter(0)) {
            for read in transaction.external_reads() {
                let source = history.writer_of(read);
                if let Some(source) = source
                    && (model != ConsistencyModel::ReadUncommitted || transaction.writes(read.key))
                {
                    graph.add(source, index, Dependency::Read(read.key));
                }
                if model.has_repeatable_reads() {
                    for writer in versions.later_writers(read, source.filter(|_| is_strict)) {
                        let conflicts = model == ConsistencyModel::SnapshotIsolation
                            && transaction.ops().iter().any(|op| op.is_write && history.get(writer).writes(op.key));
                        let dependency = if conflicts { Dependency::MissedConflicting } else { Dependency::Missed };
                        graph.add(index, writer, dependency(read.key));
                    }
                }
            }
            if is_strict {
                graph.add(count + index, index, Dependency::RealTime);
                graph.add(count + index, count + index + 1, Dependency::RealTime);
                graph.add(index, count + transaction.successor.unwrap_or(count), Dependency::RealTime);
            }
        }
        graph
    }

    fn add(&mut self, from: u32, mut to: u32, dependency: Dependency) {
        if from == to || to == 2 * self.count {
            return;
        }
        match (self.model, dependency) {
            (ConsistencyModel::SnapshotIsolation, Dependency::Missed(_)) => to += self.count,
            (ConsistencyModel::SnapshotIsolation, _) => self.edges[(self.count + from) as usize].push((to, dependency)),
            _ => {}
        }
        self.edges[from as usize].push((to, dependency));
    }

    fn is_time(&self, vertex: u32) -> bool {
        self.model == ConsistencyModel::StrictSerializable && vertex >= self.count
    }

    /// Returns a vertex that lies on a cycle, by depth-first search.
    fn find_cyclic_vertex(&self) -> Option<u32> {
        let mut next_edge = vec![0; self.edges.len()];
        let (mut path, mut is_on_path) = (Vec::new(), vec![false; self.edges.len()]);
        for root in 0..self.count as usize {
            path.push(root);
            while let Some(&vertex) = path.last() {
                let edge = self.edges[vertex].get(next_edge[vertex]);
                is_on_path[vertex] = edge.is_some();
                next_edge[vertex] += 1;
                match edge {
                    Some((to, _)) if is_on_path[*to as usize] => return Some(vertex as u32),
                    Some((to, _)) => path.push(*to as usize),
                    None => path.truncate(path.len() - 1),
                }
            }
        }
        None
    }

    /// Returns a cycle through `start` with few transactions, by breadth-first search.
    fn short_cycle(&self, start: u32) -> Option<Vec<Step>> {
        let mut parents: Vec<Option<Step>> = vec![None; self.edges.len()];
        let mut queue = VecDeque::from([start]);
        while parents[start as usize].is_none() {
            let vertex = queue.pop_front()?;
            for &(to, dependency) in &self.edges[vertex as usize] {
                if parents[to as usize].is_none() {
                    parents[to as usize] = Some((vertex, dependency));
                    if self.is_time(to) { queue.push_front(to) } else { queue.push_back(to) }
                }
            }
        }
        let (mut cycle, mut vertex) = (Vec::new(), start);
        loop {
            let (parent, dependency) = parents[vertex as usize]?;
            if !self.is_time(parent) {
                cycle.push((parent % self.count, dependency));
            }
            if parent == start {
                cycle.reverse();
                return Some(cycle);
            }
            vertex = parent;
        }
    }
}

/// What is known about the order of each key's versions.
struct Versions {
    /// The writers of each key, each with the value that it read there before it wrote.
    writers: Vec<Vec<(u32, Option<i64>)>>,
    /// For each transaction, the first one that began after it was acknowledged or read from.
    visible_from: Vec<u32>,
}

impl Versions {
    fn of(history: &Transactions) -> Versions {
        let (mut writers, mut visible_from) = (Vec::new(), vec![u32::MAX; history.all.len()]);
        for (index, transaction) in (0..).zip(history.all.iter(0)) {
            for op in transaction.ops().iter().filter(|op| op.is_write) {
                let overwritten =
                    transaction.external_reads().find(|read| read.key == op.key).and_then(|read| read.value);
                writers.resize(writers.len().max(op.key as usize + 1), Vec::new());
                writers[op.key as usize].push((index, overwritten));
            }
            for visible in transaction.external_reads().filter_map(|read| history.writer_of(read)).chain([index]) {
                let from = &mut visible_from[visible as usize];
                *from = transaction.successor.unwrap_or(u32::MAX).min(*from);
            }
        }
        Versions { writers, visible_from }
    }

    /// Returns the writers of versions after the one that `read` saw. Real time counts only if its writer is given. A
    /// writer that may not have committed is harmless: unless it was read from, no edge leaves it.
    fn later_writers(&self, read: &MicroOp, source: Option<u32>) -> impl Iterator<Item = u32> {
        let (value, visible_from) = (read.value, source.map_or(u32::MAX, |source| self.visible_from[source as usize]));
        let writers = self.writers.get(read.key as usize).into_iter().flatten();
        writers
            .filter(move |(writer, overwritten)| value.is_none() || *overwritten == value || *writer >= visible_from)
            .map(|(writer, _)| *writer)
    }
}

fn find_cycle(history: &Transactions, model: ConsistencyModel) -> Option<Vec<Step>> {
    let graph = Graph::build(history, model);
    graph.short_cycle(graph.find_cyclic_vertex()?)
}

/// Reports a cycle that the workload's model forbids, under the name that the weakest such model gives it.
pub(super) fn check_cycles(history: &Transactions, env: &Env) -> Checked {
    if find_cycle(history, env.config.consistency_model).is_none() {
        return Ok(());
    }
    for (model, kind, name) in ANOMALIES {
        let Some(cycle) = find_cycle(history, model) else { continue };
        let mut sentences = vec![tr!("{} transactions must each precede the next, in a cycle ({name}).", cycle.len())];
        for (number, (index, dependency)) in (1..=MAX_DESCRIBED_STEPS).zip(&cycle) {
            let (transaction, next) = (history.get(*index).describe(env), number % cycle.len() + 1);
            sentences.push(match dependency {
                Dependency::Read(key) => {
                    tr!("T{number}, {transaction}, wrote the value that T{next} read from key {key}.")
                }
                Dependency::Missed(key) | Dependency::MissedConflicting(key) => {
                    tr!("T{number}, {transaction}, did not see what T{next} wrote to key {key}.")
                }
                Dependency::RealTime => tr!("T{number}, {transaction}, completed before T{next} began."),
            });
        }
        let calls: Vec<Call> = cycle.iter().map(|(index, _)| history.get(*index).call).collect();
        return violation(kind, sentences.join(" "), &calls);
    }
    Ok(())
}
