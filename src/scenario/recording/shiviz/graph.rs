//! Derives the happens-before graph from vector clocks.

use std::collections::VecDeque;

use crate::scenario::{Problem, ProblemKind};
use crate::sim::{SortedMap, distinct};

use super::{Event, warn};

/// The events of one execution and the messages between them. Events are indices into `events`.
pub struct CausalGraph<'a> {
    pub events: &'a [Event],
    /// For each event, the events whose messages it receives.
    pub senders: Vec<Vec<usize>>,
    /// For each event, the length of the longest causal chain that ends with it.
    pub depth: Vec<u64>,
    /// All events but duplicates, ascending by depth.
    pub order: Vec<usize>,
}

impl<'a> CausalGraph<'a> {
    pub fn new(events: &'a [Event], hosts: &[String], warnings: &mut Vec<Problem>) -> CausalGraph<'a> {
        // A host's own clock entry orders its events, regardless of line order.
        let mut by_sequence: SortedMap<(usize, u64), usize> = SortedMap::new();
        for (index, event) in events.iter().enumerate() {
            let first = *by_sequence.or_insert_with((event.host, event.sequence()), || index);
            if first != index {
                let (host, sequence, line) = (&hosts[event.host], event.sequence(), events[first].line);
                warn(
                    ProblemKind::Duplicate,
                    warnings,
                    event,
                    format!("skipped: event {sequence} of {host} is already on line {line}"),
                );
            }
        }

        let mut previous: Vec<Option<usize>> = vec![None; events.len()];
        let mut senders = vec![Vec::new(); events.len()];
        let (mut last, mut missing) = (None, SortedMap::new());
        for index in by_sequence.values().copied() {
            let event = &events[index];
            previous[index] = last.replace(index).filter(|last| events[*last].host == event.host);
            let previous_entry = |host: usize| previous[index].map_or(0, |previous| events[previous].clock_entry(host));
            let (host, expected) = (&hosts[event.host], previous_entry(event.host) + 1);
            if event.sequence() > expected {
                warn(
                    ProblemKind::InconsistentClock,
                    warnings,
                    event,
                    format!("this is event {} of {host}, but its event {expected} is missing", event.sequence()),
                );
            }
            let mut causes = Vec::new();
            for (other, sequence) in
                event.clock.iter().filter(|(other, entry)| *other != event.host && *entry > previous_entry(*other))
            {
                let cause = format!("{host} has seen event {sequence} of {}", hosts[*other]);
                match by_sequence.get(&(*other, *sequence)) {
                    Some(sender) if events[*sender].clock_entry(event.host) >= event.sequence() => {
                        let line = events[*sender].line;
                        warn(
                            ProblemKind::InconsistentClock,
                            warnings,
                            event,
                            format!("no message is drawn: {cause} on line {line}, which has seen this event"),
                        );
                    }
                    Some(sender) => causes.push(*sender),
                    None if missing.add_key((*other, *sequence)) => {
                        warn(
                            ProblemKind::InconsistentClock,
                            warnings,
                            event,
                            format!("no message is drawn: {cause}, which is not in the log"),
                        );
                    }
                    None => {}
                }
            }
            senders[index] = direct_causes(events, causes);
        }

        let mut graph = CausalGraph { events, senders, depth: vec![0; events.len()], order: Vec::new() };
        graph.topological_sort(by_sequence.values().copied().collect(), &previous, warnings);
        graph
    }

    /// Computes the depths and the order with Kahn's algorithm. Clocks that form a cycle lose one event's messages.
    fn topological_sort(&mut self, nodes: Vec<usize>, previous: &[Option<usize>], warnings: &mut Vec<Problem>) {
        let mut successors = vec![Vec::new(); self.events.len()];
        let mut in_degree = vec![0; self.events.len()];
        for event in &nodes {
            for cause in self.senders[*event].iter().chain(&previous[*event]) {
                successors[*cause].push(*event);
                in_degree[*event] += 1;
            }
        }
        let mut ready: VecDeque<usize> = nodes.iter().copied().filter(|event| in_degree[*event] == 0).collect();
        // `nodes` is in each host's own order, so the first unplaced event waits only for messages.
        let mut candidates = nodes.iter().copied();
        while let Some(event) = ready.pop_front().or_else(|| candidates.find(|event| self.depth[*event] == 0)) {
            if self.depth[event] > 0 {
                continue;
            }
            if in_degree[event] > 0 {
                self.senders[event].retain(|sender| self.depth[*sender] > 0);
                warn(
                    ProblemKind::InconsistentClock,
                    warnings,
                    &self.events[event],
                    "no message is drawn: the clocks form a cycle".to_owned(),
                );
            }
            let causes = self.senders[event].iter().chain(&previous[event]);
            self.depth[event] = 1 + causes.map(|cause| self.depth[*cause]).max().unwrap_or(0);
            for next in &successors[event] {
                in_degree[*next] -= 1;
                ready.extend((in_degree[*next] == 0).then_some(*next));
            }
        }
        let by_depth = distinct(nodes.into_iter().map(|event| (self.depth[event], event)));
        self.order = by_depth.into_iter().map(|(_, event)| event).collect();
    }
}

/// Keeps the candidates that happen before no other candidate. The receiver learned of the rest transitively.
fn direct_causes(events: &[Event], candidates: Vec<usize>) -> Vec<usize> {
    let has_seen = |a: usize, b: usize| events[a].clock_entry(events[b].host) >= events[b].sequence();
    let mut direct: Vec<usize> = Vec::new();
    for event in candidates {
        if !direct.iter().any(|cause| has_seen(*cause, event)) {
            direct.retain(|cause| !has_seen(event, *cause));
            direct.push(event);
        }
    }
    direct
}
