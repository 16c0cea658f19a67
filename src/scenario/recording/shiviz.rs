//! ShiViz logs (Beschastnikh, Wang, Brun and Ernst, *Debugging distributed systems*, CACM 59(8), 2016): events with a
//! host and a vector clock. The messages follow from the clocks.

mod graph;
mod syntax;

use crate::scenario::limits::MAX_PROCESS_NAME_CHARS;
use crate::scenario::{Problem, ProblemKind};
use crate::sim::{Micros, SortedMap, Time, distinct, sanitize};
use crate::systems::recorded::process::ScriptEvent;

use super::replay::{Capacity, Lane, Replay, script_text, unique_name};
use super::{pluralize, problem_at_line};
use graph::CausalGraph;

pub(crate) use syntax::{has_clocks, is_shiviz_line};

/// The time between an event and one that depends on it. The log itself has no times.
const EVENT_SPACING: Micros = Micros::ms(200);

/// An event of the log.
#[derive(Debug)]
struct Event {
    line: u32,
    /// An index into the names of the hosts.
    host: usize,
    /// The vector clock, as (host, counter) pairs sorted by host.
    clock: Vec<(usize, u64)>,
    text: String,
}

impl Event {
    fn clock_entry(&self, host: usize) -> u64 {
        self.clock.binary_search_by_key(&host, |(host, _)| *host).map_or(0, |index| self.clock[index].1)
    }

    /// Returns its position among the events of its host, from 1.
    fn sequence(&self) -> u64 {
        self.clock_entry(self.host)
    }
}

/// Reads one execution of a log, counted from 1.
pub(super) fn read(text: &str, execution: usize) -> Result<Replay, Problem> {
    let syntax::Log { hosts, blocks, mut warnings } = syntax::parse(text)?;
    let mut executions: Vec<Vec<Event>> = blocks.into_iter().flat_map(split_at_restarts).collect();
    let total = executions.len();
    if !(1..=total).contains(&execution) {
        return Err(Problem::of(
            ProblemKind::OutOfRange,
            "",
            tr!("there is no execution {execution}; the log has {total}"),
        ));
    }
    let events = executions.swap_remove(execution - 1);
    let mut omissions = Vec::new();
    if total > 1 {
        omissions.push(tr!("The log has {total} executions, of which number {execution} is drawn."));
    }
    let graph = CausalGraph::new(&events, &hosts, &mut warnings);
    let drawn = count_fitting(&graph, &hosts);
    if drawn < graph.order.len() {
        omissions.push(tr!("Only the first {drawn} events are drawn."));
    }
    warnings.splice(0..0, omissions.iter().map(|message| Problem::of(ProblemKind::Truncated, "", message)));

    let active = distinct(events.iter().map(|event| event.host));
    let messages: usize = graph.senders.iter().map(Vec::len).sum();
    let counts =
        (pluralize(graph.order.len(), "event"), pluralize(active.len(), "process"), pluralize(messages, "message"));
    let summary = tr!("{} of {}, and {} between them.", counts.0, counts.1, counts.2);
    Ok(Replay {
        title: "A recorded log",
        summary: omissions.iter().fold(summary, |summary, message| tr!("{summary} {message}")),
        layout: "ring",
        speed: 1.0,
        simplifications: vec![
            ("The log has no times, so each event is drawn 200 ms after the events that it depends on.", ""),
            (
                "Messages are inferred from the vector clocks, so a message that does not advance its receiver's clock is missing.",
                "https://bestchai.bitbucket.io/shiviz/",
            ),
        ],
        warnings,
        ..draw(&graph, &hosts, drawn)
    })
}

/// Splits executions that no heading separates: a new one begins when a host's clock restarts at 1.
fn split_at_restarts(events: Vec<Event>) -> Vec<Vec<Event>> {
    let mut starts: SortedMap<usize, usize> = SortedMap::new();
    let mut executions: Vec<Vec<Event>> = Vec::new();
    for event in events {
        let start_count = starts.or_default(event.host);
        *start_count += usize::from(event.sequence() == 1);
        let execution = start_count.saturating_sub(1);
        if execution == executions.len() {
            executions.push(Vec::new());
        }
        executions[execution].push(event);
    }
    executions
}

/// Returns the time of an event: a microsecond after the messages that it receives arrive.
fn event_time(graph: &CausalGraph, event: usize) -> Time {
    Time(graph.depth[event] * EVENT_SPACING.0 + 1)
}

fn note_step(graph: &CausalGraph, event: usize) -> ScriptEvent {
    ScriptEvent::Note(script_text(&graph.events[event].text).into())
}

fn message_step(graph: &CausalGraph, sender: usize, receiver: usize, to: usize) -> ScriptEvent {
    let delay = Micros(event_time(graph, receiver).since(event_time(graph, sender)).0 - 1);
    ScriptEvent::Tell { to: to as u32, takes: delay, text: "".into() }
}

/// Counts how many events, in causal order, fit into a document.
fn count_fitting(graph: &CausalGraph, hosts: &[String]) -> usize {
    let (mut capacity, mut lanes, mut links) = (Capacity::default(), SortedMap::new(), SortedMap::new());
    let name = |host: usize| sanitize(hosts[host].trim(), MAX_PROCESS_NAME_CHARS);
    let fits = |event: &&usize| {
        let host = graph.events[**event].host;
        let has_lane = !lanes.add_key(host) || capacity.add_lane(&name(host));
        let has_messages = graph.senders[**event].iter().all(|sender| {
            let from = graph.events[*sender].host;
            let has_link =
                !links.add_key((from.min(host), from.max(host))) || capacity.add_link(&name(from), &name(host));
            has_link && capacity.add_step(event_time(graph, *sender), &message_step(graph, *sender, **event, host))
        });
        has_lane && has_messages && capacity.add_step(event_time(graph, **event), &note_step(graph, **event))
    };
    graph.order.iter().take_while(fits).count()
}

/// Draws the first events in causal order, which include the senders of all their messages.
fn draw(graph: &CausalGraph, hosts: &[String], events: usize) -> Replay {
    let drawn = &graph.order[..events];
    let (mut lanes, mut lane_of) = (Vec::new(), vec![0; hosts.len()]);
    for host in distinct(drawn.iter().map(|event| graph.events[*event].host)) {
        lane_of[host] = lanes.len();
        lanes.push(Lane { name: unique_name(&hosts[host], &lanes), ..Lane::default() });
    }
    let lane = |event: usize| lane_of[graph.events[event].host];
    let mut receivers: SortedMap<usize, Vec<usize>> = SortedMap::new();
    for receiver in distinct(drawn.iter().copied()) {
        graph.senders[receiver].iter().for_each(|sender| receivers.or_default(*sender).push(receiver));
    }
    let mut links = SortedMap::new();
    for event in drawn {
        let (from, at) = (lane(*event), event_time(graph, *event));
        lanes[from].steps.push((at, note_step(graph, *event)));
        for receiver in receivers.get(event).into_iter().flatten() {
            let to = lane(*receiver);
            lanes[from].steps.push((at, message_step(graph, *event, *receiver, to)));
            links.add_key((from.min(to), from.max(to)));
        }
    }
    let end = drawn.last().map_or(Time::ZERO, |event| event_time(graph, *event));
    Replay { lanes, links: links.keys().copied().collect(), end, ..Replay::default() }
}

fn warn(kind: ProblemKind, warnings: &mut Vec<Problem>, event: &Event, message: String) {
    warnings.push(problem_at_line(kind, event.line, message));
}
