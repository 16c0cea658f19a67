//! Turns a flowchart's edges into calls. People draw replies, data flow and plain lines, whereas a call runs from a
//! caller to a callee and never in a cycle. Every edge that is not taken as drawn gets a note.

use std::fmt;

use crate::common::calls::why_cannot_call;
use crate::editor::Preset;
use crate::model::find_kind;
use crate::scenario::ProblemKind;
use crate::sim::CompactSort;

use super::flowchart::{Edge, Flowchart, Heads};
use super::guesses::{Guesses, Kind, MAX_REPLICAS, has_word, unique_name};

/// The labels of arrows that answer a request.
const REPLY_WORDS: &str = "response reply return result ack";
/// The workers of a group whose label gives no number. Each takes one job at a time.
const DEFAULT_WORKERS: u32 = 2;

pub struct Group {
    pub name: String,
    pub title: String,
    /// Its [role](Kind::role).
    pub kind: Kind,
    pub preset: &'static Preset,
    pub count: u32,
    /// The subgraph of each replica's region, round-robin.
    pub regions: Vec<usize>,
    line: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Call {
    pub from: usize,
    pub to: usize,
    line: usize,
}

/// A way in which the architecture differs from the flowchart.
#[derive(Clone, Debug, PartialEq)]
pub struct Note {
    pub line: usize,
    pub kind: NoteKind,
}

/// The texts are titles: the two ends of an arrow as drawn, or one node.
#[derive(Clone, Debug, PartialEq)]
pub enum NoteKind {
    Reply(String, String),
    Cycle(String, String),
    Impossible(String, String, &'static str),
    Reversed(String, String),
    /// The caller and the callee that were chosen for a line with two heads or none.
    Directed(String, String),
    /// The replica and its primary.
    Replica(String, String),
    AddedWorker(String),
    AddedQueue(String),
    AddedClients(String),
    Idle(String),
    Unconnected(String),
}

impl NoteKind {
    pub(super) fn problem_kind(&self) -> ProblemKind {
        match self {
            Self::Reply(..) | Self::Cycle(..) | Self::Impossible(..) => ProblemKind::Skipped,
            Self::Reversed(..)
            | Self::Directed(..)
            | Self::Replica(..)
            | Self::AddedWorker(_)
            | Self::AddedQueue(_)
            | Self::AddedClients(_) => ProblemKind::Adjusted,
            Self::Idle(_) | Self::Unconnected(_) => ProblemKind::IdleComponent,
        }
    }
}

impl fmt::Display for NoteKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Reply(from, to) => tr!("{from} → {to} was dropped, because every call already has a reply"),
            Self::Cycle(from, to) => tr!("{from} → {to} was dropped, because the calls would form a cycle"),
            Self::Impossible(from, to, reason) => tr!("{from} → {to} was dropped: {reason}"),
            Self::Reversed(from, to) => tr!("{from} → {to} was turned around"),
            Self::Directed(from, to) => tr!("the line has no single direction, and became {from} → {to}"),
            Self::Replica(replica, primary) => tr!("{replica} became a read replica of {primary}"),
            Self::AddedWorker(queue) => tr!("a worker was added to take the jobs of {queue}"),
            Self::AddedQueue(worker) => tr!("a queue was added in front of {worker}"),
            Self::AddedClients(entry) => tr!("clients were added in front of {entry}"),
            Self::Idle(title) => tr!("nothing calls {title}, so it is idle"),
            Self::Unconnected(title) => tr!("{title} was left out, because it has no call"),
        })
    }
}

pub struct Design {
    /// One for each node of the flowchart, and then the added ones.
    pub groups: Vec<Group>,
    /// In the flowchart's order, which is the order in which a service calls.
    pub calls: Vec<Call>,
    pub notes: Vec<Note>,
    names: Vec<String>,
}

impl Design {
    pub fn new(flowchart: &Flowchart, guesses: &Guesses) -> Design {
        let region_of = |node| flowchart.subgraphs_of(node).find(|around| guesses.subgraphs[*around].is_region);
        let groups = guesses.nodes.iter().enumerate().map(|(index, guess)| Group {
            name: guess.name.clone(),
            title: guess.title.clone(),
            kind: guess.kind.role(),
            preset: guess.kind.preset(),
            count: guess.count.unwrap_or(default_count(guess.kind)),
            regions: region_of(index).into_iter().collect(),
            line: flowchart.nodes[index].line,
        });
        let names =
            guesses.nodes.iter().map(|node| &node.name).chain(guesses.subgraphs.iter().map(|region| &region.name));
        let mut design =
            Design { groups: groups.collect(), calls: Vec::new(), notes: Vec::new(), names: names.cloned().collect() };

        let mut edges = flowchart.edges.clone();
        let replicas = design.merge_replicas(&mut edges);
        let depths = design.depths(&edges);
        // Of the arrows in a cycle, the one that is considered last is dropped.
        let mut order: Vec<(bool, &Edge)> =
            edges.iter().map(|edge| (has_word(&edge.label, REPLY_WORDS), edge)).collect();
        order.compact_sort_by_key(|(is_reply, edge)| (*is_reply, edge.heads != Heads::One, depths[edge.from]));
        for (_, edge) in order {
            design.add_edge(edge, &edges, &depths);
        }
        design.complete(&replicas);
        design.calls.compact_sort_by_key(|call| call.line);
        design.notes.compact_sort_by_key(|note| note.line);
        design
    }

    pub fn used_groups(&self) -> impl Iterator<Item = &Group> {
        self.groups.iter().enumerate().filter(|(index, _)| self.is_used(*index)).map(|(_, group)| group)
    }

    pub fn callees(&self, group: usize) -> impl Iterator<Item = usize> {
        self.calls.iter().filter(move |call| call.from == group).map(|call| call.to)
    }

    /// Returns whether a group balances over callees in several regions, and so should prefer the nearest.
    pub fn balances_across_regions(&self, group: usize) -> bool {
        let mut regions = self.callees(group).flat_map(|callee| &self.groups[callee].regions);
        let first = regions.next();
        matches!(self.groups[group].kind, Kind::Clients | Kind::Balancer | Kind::Limiter | Kind::Cache)
            && regions.any(|region| Some(region) != first)
    }

    fn is_used(&self, group: usize) -> bool {
        self.calls.iter().any(|call| call.from == group || call.to == group)
    }

    /// Makes each database that another points to a replica in that one's group. Returns those databases.
    fn merge_replicas(&mut self, edges: &mut Vec<Edge>) -> Vec<usize> {
        let mut replicas = Vec::new();
        let is_replication = |groups: &[Group], edge: &Edge| {
            edge.from != edge.to && [edge.from, edge.to].iter().all(|end| groups[*end].kind == Kind::Database)
        };
        while let Some(index) = edges.iter().position(|edge| is_replication(&self.groups, edge)) {
            let Edge { from: primary, to: replica, line, .. } = edges[index];
            self.note(line, NoteKind::Replica(self.title(replica), self.title(primary)));
            let regions_of = |group: &Group| group.regions.iter().cycle().take(group.count as usize).copied().collect();
            let regions: [Vec<usize>; 2] = [primary, replica].map(|end| regions_of(&self.groups[end]));
            let count = (self.groups[primary].count + self.groups[replica].count).min(MAX_REPLICAS);
            self.groups[primary].count = count;
            self.groups[primary].regions = regions.concat().into_iter().take(count as usize).collect();
            edges.retain(|edge| ![(primary, replica), (replica, primary)].contains(&(edge.from, edge.to)));
            for end in edges.iter_mut().flat_map(|edge| [&mut edge.from, &mut edge.to]).filter(|end| **end == replica) {
                *end = primary;
            }
            replicas.push(replica);
        }
        replicas
    }

    /// Returns each group's distance from the clients, or without any from the first node that no arrow points to.
    fn depths(&self, edges: &[Edge]) -> Vec<usize> {
        let groups = 0..self.groups.len();
        let mut starts: Vec<usize> = groups.clone().filter(|group| self.groups[*group].kind == Kind::Clients).collect();
        if starts.is_empty() {
            starts.push(groups.clone().find(|group| edges.iter().all(|edge| edge.to != *group)).unwrap_or(0));
        }
        let mut depths: Vec<usize> = groups.map(|group| if starts.contains(&group) { 0 } else { usize::MAX }).collect();
        for edge in self.groups.iter().flat_map(|_| edges) {
            depths[edge.to] = depths[edge.to].min(depths[edge.from].saturating_add(1));
            if edge.heads != Heads::One {
                depths[edge.from] = depths[edge.from].min(depths[edge.to].saturating_add(1));
            }
        }
        depths
    }

    fn add_edge(&mut self, edge: &Edge, edges: &[Edge], depths: &[usize]) {
        let Edge { from, to, heads, line, .. } = *edge;
        let is_directed = heads == Heads::One;
        let drawn = (self.title(from), self.title(to));
        if self.has_call(from, to) || !is_directed && self.has_call(to, from) {
            return;
        } else if self.has_call(to, from) {
            return self.note(line, NoteKind::Reply(drawn.0, drawn.1));
        }
        let is_fed = |worker| edges.iter().any(|edge| edge.to == worker && self.groups[edge.from].kind == Kind::Queue);
        let is_reversed = match (self.groups[from].kind, self.groups[to].kind) {
            // A worker that points to its only queue polls it.
            (Kind::Worker, Kind::Queue) => !is_directed || !is_fed(from),
            (Kind::Queue, Kind::Worker) | (Kind::Clients, _) => false,
            (_, Kind::Clients) => !is_directed,
            // Data flows out of a store, so the call goes the other way.
            (Kind::Database, _) | (Kind::Cache, Kind::Worker) => true,
            (Kind::Cache, Kind::Service) => depths[to] <= depths[from],
            (_, Kind::Database) => false,
            _ => !is_directed && depths[to] < depths[from],
        };
        let (caller, callee) = if is_reversed { (to, from) } else { (from, to) };
        let note = match self.connect(caller, callee, line) {
            Err(Refusal::Cycle) => NoteKind::Cycle(drawn.0, drawn.1),
            Err(Refusal::Kinds(reason)) => NoteKind::Impossible(drawn.0, drawn.1, reason),
            Ok(()) if !is_directed => NoteKind::Directed(self.title(caller), self.title(callee)),
            Ok(()) if is_reversed => NoteKind::Reversed(drawn.0, drawn.1),
            Ok(()) => return,
        };
        self.note(line, note);
    }

    /// Adds a call, through a new worker or queue if it needs one.
    fn connect(&mut self, from: usize, to: usize, line: usize) -> Result<(), Refusal> {
        if self.has_call(from, to) {
            return Ok(());
        } else if self.reachable(to).contains(&from) {
            return Err(Refusal::Cycle);
        }
        let via = match (self.groups[from].kind, self.groups[to].kind) {
            (Kind::Queue, Kind::Worker) | (_, Kind::Clients) | (Kind::Database, _) => None,
            (Kind::Queue, _) => Some((Kind::Worker, NoteKind::AddedWorker(self.title(from)))),
            (_, Kind::Worker) => Some((Kind::Queue, NoteKind::AddedQueue(self.title(to)))),
            _ => None,
        };
        if let Some((kind, note)) = via {
            let added = self.add_group(kind, to, line, note);
            self.calls.extend([Call { from, to: added, line }, Call { from: added, to, line }]);
            return Ok(());
        }
        let [caller, callee] = [from, to].map(|end| find_kind(self.groups[end].preset.kind));
        if let Some(reason) = caller.zip(callee).and_then(|(caller, callee)| why_cannot_call(caller, callee)) {
            return Err(Refusal::Kinds(reason));
        }
        self.calls.push(Call { from, to, line });
        Ok(())
    }

    /// Gives queues workers and the design clients, and notes what gets no traffic.
    fn complete(&mut self, replicas: &[usize]) {
        for queue in 0..self.groups.len() {
            if self.groups[queue].kind == Kind::Queue && self.is_used(queue) && self.callees(queue).next().is_none() {
                let line = self.groups[queue].line;
                let worker = self.add_group(Kind::Worker, queue, line, NoteKind::AddedWorker(self.title(queue)));
                self.calls.push(Call { from: queue, to: worker, line });
            }
        }
        if self.calls.iter().all(|call| self.groups[call.from].kind != Kind::Clients) {
            // The entry point is what reaches most, and of equals the first.
            let entries = (0..self.groups.len()).rev().filter(|group| self.is_used(*group));
            if let Some(entry) = entries.max_by_key(|entry| self.reachable(*entry).len()) {
                let line = self.groups[entry].line;
                let clients = self.add_group(Kind::Clients, entry, line, NoteKind::AddedClients(self.title(entry)));
                // This cannot fail, because nothing calls the new clients.
                let _ = self.connect(clients, entry, line);
            }
        }
        for group in (0..self.groups.len()).filter(|group| !replicas.contains(group)) {
            let Group { line, kind, .. } = self.groups[group];
            if !self.is_used(group) {
                self.note(line, NoteKind::Unconnected(self.title(group)));
            } else if kind != Kind::Clients && self.calls.iter().all(|call| call.to != group) {
                self.note(line, NoteKind::Idle(self.title(group)));
            }
        }
    }

    /// Adds a group in the region of its neighbor.
    fn add_group(&mut self, kind: Kind, neighbor: usize, line: usize, note: NoteKind) -> usize {
        let name = unique_name(&[kind.preset().name], &mut self.names);
        let regions = self.groups[neighbor].regions.iter().take(1).copied().collect();
        self.groups.push(Group {
            title: name.clone(),
            name,
            kind,
            preset: kind.preset(),
            count: default_count(kind),
            regions,
            line,
        });
        self.note(line, note);
        self.groups.len() - 1
    }

    /// Returns a group and all that it calls, directly or not.
    fn reachable(&self, start: usize) -> Vec<usize> {
        let mut reached = vec![start];
        let mut next = 0;
        while let Some(group) = reached.get(next).copied() {
            for callee in self.callees(group) {
                reached.extend((!reached.contains(&callee)).then_some(callee));
            }
            next += 1;
        }
        reached
    }

    fn has_call(&self, from: usize, to: usize) -> bool {
        self.callees(from).any(|callee| callee == to)
    }

    fn title(&self, group: usize) -> String {
        self.groups[group].title.clone()
    }

    fn note(&mut self, line: usize, kind: NoteKind) {
        self.notes.push(Note { line, kind });
    }
}

/// Why an edge cannot become a call.
enum Refusal {
    Cycle,
    Kinds(&'static str),
}

fn default_count(kind: Kind) -> u32 {
    if kind == Kind::Worker { DEFAULT_WORKERS } else { 1 }
}
