//! Derives the happens-before graph from vector clocks.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::scenario::Problem;

use super::{Event, warn};

/// The events of one execution and the messages between them. Events are indices into `events`.
pub struct Graph<'a> {
    pub events: &'a [Event],
    /// For each event, the events whose messages it receives.
    pub senders: Vec<Vec<usize>>,
    /// For each event, the length of the longest causal chain that ends with it.
    pub depth: Vec<u64>,
    /// All events but duplicates, ascending by depth.
    pub order: Vec<usize>,
}

impl<'a> Graph<'a> {
    pub fn new(events: &'a [Event], hosts: &[String], warnings: &mut Vec<Problem>) -> Graph<'a> {
        // A host's own clock entry orders its events, regardless of line order.
        let mut by_number: BTreeMap<(usize, u64), usize> = BTreeMap::new();
        for (index, event) in events.iter().enumerate() {
            let first = *by_number.entry((event.host, event.number())).or_insert(index);
            if first != index {
                let (host, number, line) = (&hosts[event.host], event.number(), events[first].line);
                warn(warnings, event, format!("skipped: event {number} of {host} is already on line {line}"));
            }
        }

        let mut previous: Vec<Option<usize>> = vec![None; events.len()];
        let mut senders = vec![Vec::new(); events.len()];
        let (mut last, mut missing) = (None, BTreeSet::new());
        for index in by_number.values().copied() {
            let event = &events[index];
            previous[index] = last.replace(index).filter(|last| events[*last].host == event.host);
            let seen_before = |host: usize| previous[index].map_or(0, |previous| events[previous].seen_of(host));
            let (host, expected) = (&hosts[event.host], seen_before(event.host) + 1);
            if event.number() > expected {
                warn(
                    warnings,
                    event,
                    format!("this is event {} of {host}, but its event {expected} is missing", event.number()),
                );
            }
            let mut learned = Vec::new();
            for (other, number) in
                event.clock.iter().filter(|(other, seen)| *other != event.host && *seen > seen_before(*other))
            {
                let cause = format!("{host} has seen event {number} of {}", hosts[*other]);
                match by_number.get(&(*other, *number)) {
                    Some(sender) if events[*sender].seen_of(event.host) >= event.number() => {
                        let line = events[*sender].line;
                        warn(
                            warnings,
                            event,
                            format!("no message is drawn: {cause} on line {line}, which has seen this event"),
                        );
                    }
                    Some(sender) => learned.push(*sender),
                    None if missing.insert((*other, *number)) => {
                        warn(warnings, event, format!("no message is drawn: {cause}, which is not in the log"));
                    }
                    None => {}
                }
            }
            senders[index] = direct(events, learned);
        }

        let mut graph = Graph { events, senders, depth: vec![0; events.len()], order: Vec::new() };
        graph.sort(by_number.into_values().collect(), &previous, warnings);
        graph
    }

    /// Computes the depths and the order with Kahn's algorithm. Clocks that form a cycle lose one event's messages.
    fn sort(&mut self, all: Vec<usize>, previous: &[Option<usize>], warnings: &mut Vec<Problem>) {
        let mut successors = vec![Vec::new(); self.events.len()];
        let mut waiting_for = vec![0; self.events.len()];
        for event in &all {
            for cause in self.senders[*event].iter().chain(&previous[*event]) {
                successors[*cause].push(*event);
                waiting_for[*event] += 1;
            }
        }
        let mut ready: VecDeque<usize> = all.iter().copied().filter(|event| waiting_for[*event] == 0).collect();
        // `all` is in each host's own order, so the first unplaced event waits only for messages.
        let mut candidates = all.iter().copied();
        while let Some(event) = ready.pop_front().or_else(|| candidates.find(|event| self.depth[*event] == 0)) {
            if self.depth[event] > 0 {
                continue;
            }
            if waiting_for[event] > 0 {
                self.senders[event].retain(|sender| self.depth[*sender] > 0);
                warn(warnings, &self.events[event], "no message is drawn: the clocks form a cycle".to_owned());
            }
            let causes = self.senders[event].iter().chain(&previous[event]);
            self.depth[event] = 1 + causes.map(|cause| self.depth[*cause]).max().unwrap_or(0);
            for next in &successors[event] {
                waiting_for[*next] -= 1;
                ready.extend((waiting_for[*next] == 0).then_some(*next));
            }
        }
        let by_depth: BTreeSet<(u64, usize)> = all.into_iter().map(|event| (self.depth[event], event)).collect();
        self.order = by_depth.into_iter().map(|(_, event)| event).collect();
    }
}

/// Keeps the candidates that happen before no other candidate. The receiver learned of the rest transitively.
fn direct(events: &[Event], learned: Vec<usize>) -> Vec<usize> {
    let has_seen = |one: usize, other: usize| events[one].seen_of(events[other].host) >= events[other].number();
    let mut direct: Vec<usize> = Vec::new();
    for event in learned {
        if !direct.iter().any(|kept| has_seen(*kept, event)) {
            direct.retain(|kept| !has_seen(event, *kept));
            direct.push(event);
        }
    }
    direct
}
