//! Searches the dependencies between transactions for a cycle (Kingsbury and Alvaro, Elle, 2020).
//!
//! Registers hide the order of their versions, so the graph has only the edges that are certain. A version precedes
//! another if it is the initial one, or if the other's writer read it. Under strict serializability it also does if it
//! was committed or read before the other's writer began. A list shows the order of its versions.

use std::collections::VecDeque;

use crate::model::ViolationKind;
use crate::systems::maelstrom::workload::{ConsistencyModel, MicroOp, Workload};

use super::rule::{Call, Checked, Env, violation};
use super::transactions::Transactions;

pub(super) const WRITE_CYCLE: ViolationKind = ViolationKind::new("write-cycle");
const FRACTURED_READ: ViolationKind = ViolationKind::new("fractured-read");

/// The cycles that each model adds to those of the weaker ones.
const ANOMALIES: [(ConsistencyModel, ViolationKind); 5] = [
    (ConsistencyModel::ReadUncommitted, WRITE_CYCLE),
    (ConsistencyModel::ReadCommitted, ViolationKind::new("circular-information-flow")),
    (ConsistencyModel::SnapshotIsolation, ViolationKind::new("snapshot-cycle")),
    (ConsistencyModel::RepeatableRead, ViolationKind::new("anti-dependency-cycle")),
    (ConsistencyModel::StrictSerializable, ViolationKind::new("real-time-cycle")),
];

/// Why one transaction must precede another. The numbers are keys.
#[derive(Clone, Copy)]
enum Dependency {
    /// The second read the first one's write.
    Read(u32),
    /// The second appended after the first.
    Appended(u32),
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
    fn build(history: &Transactions, versions: &Versions, model: ConsistencyModel) -> Graph {
        let count = history.all.len() as u32;
        let mut graph = Graph { count, model, edges: vec![Vec::new(); 2 * count as usize] };
        for key in (0..history.key_count()).filter(|_| versions.has_lists) {
            append_order(history, key).for_each(|(from, to)| graph.add(from, to, Dependency::Appended(key)));
        }
        let is_strict = model == ConsistencyModel::StrictSerializable;
        for (index, transaction) in (0..).zip(history.all.iter(0)) {
            for read in transaction.external_reads() {
                let source = history.writer_of(read);
                if let Some(source) = source
                    && (model != ConsistencyModel::ReadUncommitted || transaction.writes(read.key))
                {
                    graph.add(source, index, Dependency::Read(read.key));
                }
                if model.strength() >= ConsistencyModel::SnapshotIsolation.strength() {
                    for writer in versions.later_writers(history, read, source.filter(|_| is_strict)) {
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

/// Returns pairs of transactions of which the second appended to a key after the first. An element that no read returned
/// follows all those that one did.
fn append_order(history: &Transactions, key: u32) -> impl Iterator<Item = (u32, u32)> {
    let list = history.longest_list(key);
    let writer_of = move |value: &i64| history.writer_of(&MicroOp { is_write: false, key, value: Some(*value) });
    let seen: Vec<u32> =
        list.iter().filter_map(writer_of).filter(|writer| !history.get(*writer).has_failed()).collect();
    let unseen = history
        .writes_to(key)
        .iter()
        .filter(|(value, writer)| !list.contains(value) && history.get(*writer).has_committed());
    let last = seen.last().copied();
    let consecutive: Vec<(u32, u32)> = seen.windows(2).map(|pair| (pair[0], pair[1])).collect();
    consecutive.into_iter().chain(unseen.filter_map(move |(_, writer)| Some((last?, *writer))))
}

fn list_positions(history: &Transactions, key: u32) -> Vec<u32> {
    let list = history.longest_list(key);
    let position_of = |value: &i64| list.iter().position(|other| other == value).map_or(u32::MAX, |index| index as u32);
    history.writes_to(key).iter().map(|(value, _)| position_of(value)).collect()
}

/// What is known about the order of each key's versions.
struct Versions {
    has_lists: bool,
    /// The writers of each key, each with the value that it read there before it wrote.
    writers: Vec<Vec<(u32, Option<i64>)>>,
    /// For each transaction, the first one that began after it was acknowledged or read from.
    visible_from: Vec<u32>,
    /// For each write to each key, its position in the key's longest list, or `u32::MAX` if no read returned it.
    list_positions: Vec<Vec<u32>>,
}

impl Versions {
    fn of(history: &Transactions, has_lists: bool) -> Versions {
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
        let list_positions = (0..history.key_count()).map(|key| list_positions(history, key)).collect();
        Versions { has_lists, writers, visible_from, list_positions }
    }

    /// Returns the writers of versions after the one that `read` saw. Real time counts only if its writer is given. A
    /// writer that may not have committed is harmless: unless it was read from, no edge leaves it.
    fn later_writers(&self, history: &Transactions, read: &MicroOp, source: Option<u32>) -> Vec<u32> {
        if self.has_lists {
            let list = history.longest_list(read.key);
            let seen = list.iter().position(|value| Some(*value) == read.value).map_or(0, |last| last as u32 + 1);
            let positions = self.list_positions.get(read.key as usize).into_iter().flatten();
            let unseen = history.writes_to(read.key).iter().zip(positions).filter(|(_, position)| **position >= seen);
            return unseen.map(|((_, writer), _)| *writer).collect();
        }
        let (value, visible_from) = (read.value, source.map_or(u32::MAX, |source| self.visible_from[source as usize]));
        let writers = self.writers.get(read.key as usize).into_iter().flatten();
        writers
            .filter(move |(writer, overwritten)| value.is_none() || *overwritten == value || *writer >= visible_from)
            .map(|(writer, _)| *writer)
            .collect()
    }
}

fn find_cycle(history: &Transactions, versions: &Versions, model: ConsistencyModel) -> Option<Vec<Step>> {
    let graph = Graph::build(history, versions, model);
    graph.short_cycle(graph.find_cyclic_vertex()?)
}

/// Reports a transaction that saw one write of another, and missed a second (Bailis et al., 2014).
fn check_atomic_visibility(history: &Transactions, versions: &Versions, env: &Env) -> Checked {
    let is_any_order = env.config.consistency_model == ConsistencyModel::ReadAtomic;
    for reader in history.all.iter(0) {
        let reads: Vec<&MicroOp> = reader.external_reads().collect();
        for (position, seen) in reads.iter().enumerate() {
            let Some(source) = history.writer_of(seen) else { continue };
            let mut others = reads.iter().skip(if is_any_order { 0 } else { position });
            let Some(missed) = others.find(|read| versions.later_writers(history, read, None).contains(&source)) else {
                continue;
            };
            let (seen, missed, writer) = (seen.key, missed.key, history.get(source));
            let text = tr!(
                "Transaction {} saw what {} wrote to key {seen}, but not what it wrote to key {missed} (a fractured read).",
                reader.describe(env),
                writer.describe(env)
            );
            return violation(FRACTURED_READ, text, &[reader.call, writer.call]);
        }
    }
    Ok(())
}

/// Returns Adya's name for a cycle, with the common name if it has one.
fn name_of(cycle: &[Step], history: &Transactions, weakest: ConsistencyModel) -> String {
    let missed_key = |(_, dependency): &Step| match dependency {
        Dependency::Missed(key) | Dependency::MissedConflicting(key) => Some(*key),
        _ => None,
    };
    let misses = cycle.iter().filter_map(missed_key).count();
    let updates = |key: u32, (index, _): &Step| history.get(*index).writes(key);
    let is_lost_update =
        cycle.len() == 2 && cycle.iter().filter_map(missed_key).any(|key| cycle.iter().all(|step| updates(key, step)));
    let has_real_time = cycle.iter().any(|(_, dependency)| matches!(dependency, Dependency::RealTime));
    let has_adjacent =
        cycle.iter().zip(cycle.iter().cycle().skip(1)).any(|(a, b)| missed_key(a).and(missed_key(b)).is_some());
    match misses {
        0 if has_real_time => "G1c-realtime".to_owned(),
        1 if has_real_time => tr!("G-single-realtime, a stale read"),
        _ if has_real_time => "G2-item-realtime".to_owned(),
        0 if weakest == ConsistencyModel::ReadUncommitted => "G0".to_owned(),
        0 => "G1c".to_owned(),
        _ if is_lost_update => tr!("G-single, a lost update"),
        1 => tr!("G-single, read skew"),
        _ if has_adjacent => tr!("G2-item, write skew"),
        _ => "G-nonadjacent".to_owned(),
    }
}

/// Reports a cycle that the workload's model forbids, as the kind of the weakest such model.
pub(super) fn check_cycles(history: &Transactions, env: &Env) -> Checked {
    let versions = Versions::of(history, env.config.workload == Workload::TxnListAppend);
    let required = env.config.consistency_model;
    if matches!(required, ConsistencyModel::MonotonicAtomicView | ConsistencyModel::ReadAtomic) {
        check_atomic_visibility(history, &versions, env)?;
    }
    if find_cycle(history, &versions, required).is_none() {
        return Ok(());
    }
    for (model, kind) in ANOMALIES {
        let Some(cycle) = find_cycle(history, &versions, model) else { continue };
        let name = name_of(&cycle, history, model);
        let mut sentences = vec![tr!("{} transactions must each precede the next, in a cycle ({name}).", cycle.len())];
        for (number, (index, dependency)) in (1..).zip(&cycle) {
            let (transaction, next) = (history.get(*index).describe(env), number % cycle.len() + 1);
            sentences.push(match dependency {
                Dependency::Read(key) => {
                    tr!("T{number}, {transaction}, wrote the value that T{next} read from key {key}.")
                }
                Dependency::Appended(key) => tr!("T{number}, {transaction}, appended to key {key} before T{next}."),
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
