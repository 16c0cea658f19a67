//! Checks data derived from records (spans, critical paths, lifelines, happens-before, queues) against independent
//! computations.

use std::fmt::Write as _;

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{Run, SimAction};
use faultline::sim::{DropReason, Micros, NodeId, RecordId, Time};
use faultline::trace::causal_graph::{CausalGraph, cause, is_on_timeline};
use faultline::trace::load::{queue_lengths, windows};
use faultline::trace::space_time::{self, CausalOrder, Delivery, arrows, lifelines};
use faultline::trace::spans::{Span, TimeCategory, cost, critical_path, spans, trace_spans};

use crate::shared::assert_golden;
use crate::shared::sim::{kill, pair, scenario, secs, simulate_with_actions};

/// Runs the chat service for 10 s with many faults.
fn run_with_faults() -> (Vec<Record>, Run) {
    let actions = [
        (3, kill("sender-1")),
        (4, SimAction::Slow { node: "history-1".to_owned(), factor: 150.0 }),
        (5, SimAction::Pause { node: "gateway-1".to_owned() }),
        (6, SimAction::Cut { between: pair("sender-2", "history"), one_way: false }),
        (7, SimAction::Resume { node: "gateway-1".to_owned() }),
        (8, SimAction::Heal { between: pair("sender-2", "history"), one_way: false }),
        (8, SimAction::Kill { node: "history-1".to_owned(), disk: true }),
    ];
    let (run, records) = simulate_with_actions(scenario("chat"), 11, &actions, secs(10));
    (records, run)
}

fn causal_graph(records: &[Record]) -> CausalGraph<'_> {
    CausalGraph::new(records.iter())
}

// Spans.

#[test]
fn every_message_has_one_span_parented_to_its_sender() {
    let (records, run) = run_with_faults();
    let graph = causal_graph(&records);
    let spans = spans(&graph);
    let sent: Vec<&Record> = records
        .iter()
        .filter(|other| matches!(other.what, RecordKind::Sent { .. } | RecordKind::Duplicated { .. }))
        .collect();
    let messages: Vec<&Span> = spans.iter().filter(|span| !span.is_root()).collect();
    assert_eq!(messages.len(), sent.len());
    for (index, span) in spans.iter().enumerate() {
        let parent_span = span.parent.map(|parent| &spans[parent as usize]);
        assert!(span.parent.is_none_or(|parent| (parent as usize) < index), "a parent precedes its children");
        assert_eq!(span.root, parent_span.map_or(index as u32, |parent_span| parent_span.root));
        let Some(parent_span) = parent_span else { continue };
        assert_eq!(parent_span.node, span.from, "the parent span's node sent the message");
        assert!(parent_span.sent <= span.sent && span.sent <= span.end);
    }
    for (span, record) in messages.iter().zip(sent) {
        assert_eq!((span.record, span.sent, span.from), (record.id, record.at, record.node));
        assert!(span.network() + span.waited + span.served + span.stored <= span.duration(), "{span:?}");
        // Find the message's outcome by linear search.
        let arrival =
            records.iter().find(|other| other.cause == record.id && matches!(other.what, RecordKind::Arrived { .. }));
        assert_eq!(span.arrived, arrival.map(|arrival| arrival.at));
        let served =
            arrival.and_then(|arrival| records.iter().find(|other| other.cause == arrival.id && is_served(other)));
        if let Some(RecordKind::Served { waited, took, .. }) = served.map(|served| &served.what) {
            assert_eq!((span.waited, span.served), (*waited, *took));
            let arrived = arrival.unwrap().at;
            assert_eq!(arrived + span.waited + span.served, served.unwrap().at, "queueing and service time add up");
        }
        let lost =
            records.iter().find(|other| other.cause == record.id && matches!(other.what, RecordKind::Lost { .. }));
        if let Some(RecordKind::Lost { why: reason, .. }) = lost.map(|lost| &lost.what) {
            assert_eq!(span.lost, Some(*reason));
        }
    }
    let died =
        records.iter().filter(|other| matches!(other.what, RecordKind::Lost { why: DropReason::Died, .. })).count();
    assert!(died > 0, "some messages are lost in their receiver's crash");
    assert!(spans.iter().filter(|span| span.lost == Some(DropReason::Died)).count() == died);
    assert!(run.world.in_flight() > 0 && messages.iter().any(|span| span.arrived.is_none() && span.lost.is_none()));
}

fn is_served(record: &Record) -> bool {
    matches!(record.what, RecordKind::Served { .. })
}

#[test]
fn critical_path_segments_are_contiguous() {
    let (records, _) = run_with_faults();
    let graph = causal_graph(&records);
    for record in records.iter().step_by(7) {
        let segments = critical_path(&graph, record.id);
        let mut start = record;
        while let Some(parent) = graph.get(cause(start)) {
            start = parent;
        }
        let mut at = start.at;
        for segment in &segments {
            assert_eq!(segment.from, at, "{record:?}: {segments:?}");
            assert!(segment.until > segment.from);
            at = segment.until;
        }
        assert_eq!(at, record.at, "the segments end at the record");
    }
}

#[test]
fn message_is_traced_from_send_to_acknowledgment() {
    let mut run = Run::new(scenario("chat"), 20260).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(4_000_000), &mut records);
    let graph = causal_graph(&records);
    let accepted = records
        .iter()
        .find(|record| record.at.0 > 2_000_000 && matches!(record.what, RecordKind::Fact(Event::Accepted { .. })));
    let accepted = accepted.expect("a client receives an acknowledgment");
    let mut text = String::new();
    for segment in critical_path(&graph, accepted.id) {
        let (node, length) = (run.world.name(segment.node), segment.until.since(segment.from));
        let _ = writeln!(
            text,
            "{} {:<8} {node:<12} {:>6} us  #{}",
            segment.from,
            segment.spent.name(),
            length.0,
            segment.record.0
        );
    }
    let spans = spans(&graph);
    let root = spans
        .iter()
        .rposition(|span| span.is_root() && span.record < accepted.id && is_descendant(&graph, span, accepted));
    let root = root.expect("a root span") as u32;
    text.push('\n');
    for index in trace_spans(&spans, root) {
        let span = &spans[index as usize];
        let mut depth = 0;
        let mut parent_span = span.parent;
        while let Some(index) = parent_span {
            (depth, parent_span) = (depth + 1, spans[index as usize].parent);
        }
        let (from, node) = (run.world.name(span.from), run.world.name(span.node));
        let (network, waited, served, stored) = (span.network().0, span.waited.0, span.served.0, span.stored.0);
        let _ = writeln!(
            text,
            "{} {:indent$}{} {from} → {node}: network {network}, queue {waited}, service {served}, disk {stored} us",
            span.sent,
            "",
            span.name,
            indent = depth * 2,
        );
    }
    let cost = cost(&spans, root);
    let _ = writeln!(
        text,
        "\n{} messages, {} bytes, {} message delays, {} round trips, {} us",
        cost.messages, cost.bytes, cost.delays, cost.round_trips, cost.time.0
    );
    assert_golden!("derived/request.txt", text);
}

/// Returns whether the span's record is among the causes of `record`.
fn is_descendant(graph: &CausalGraph, span: &Span, record: &Record) -> bool {
    let mut current = Some(record);
    while let Some(record) = current {
        if record.id == span.record {
            return true;
        }
        current = graph.get(cause(record));
    }
    false
}

#[test]
fn request_cost_counts_the_messages_it_caused() {
    let (records, _) = run_with_faults();
    let graph = causal_graph(&records);
    let spans = spans(&graph);
    let mut messages = 0;
    for root in (0..spans.len() as u32).filter(|index| spans[*index as usize].root == *index) {
        let cost = cost(&spans, root);
        messages += cost.messages;
        assert!(cost.delays <= cost.messages && cost.lost <= cost.messages && cost.round_trips * 2 <= cost.messages);
        let request = trace_spans(&spans, root);
        let bytes: u64 = request.iter().map(|index| u64::from(spans[*index as usize].bytes)).sum();
        assert_eq!((request[0], cost.bytes), (root, bytes));
    }
    assert_eq!(
        messages as usize,
        spans.iter().filter(|span| !span.is_root()).count(),
        "each message belongs to one request"
    );
    // The response is a child of the request and returns to its sender.
    let answered = spans.iter().filter(|span| span.answered.is_some()).count();
    assert!(answered > 100, "{answered}");
    for (index, span) in spans.iter().enumerate() {
        let Some(at) = span.answered else { continue };
        let is_reply = |reply: &&Span| (reply.from, reply.node, reply.arrived) == (span.node, span.from, Some(at));
        let reply_span = spans[index..].iter().find(is_reply).expect("the response");
        assert_eq!(reply_span.root, span.root);
    }
}

// Happens-before and lifelines.

/// Computes each record's vector clock, following Mattern (1989) and Fidge (1988).
fn vector_clocks(records: &[Record], nodes: usize) -> Vec<Vec<u32>> {
    let mut node_clocks = vec![vec![0u32; nodes]; nodes];
    let mut clocks: Vec<Vec<u32>> = Vec::new();
    for record in records {
        let me = record.node.0 as usize;
        let mut clock = if is_on_timeline(&record.what) { node_clocks[me].clone() } else { vec![0; nodes] };
        if let Ok(index) = records.binary_search_by_key(&cause(record), |record| record.id) {
            let sender: &Vec<u32> = &clocks[index];
            clock.iter_mut().zip(sender).for_each(|(mine, theirs)| *mine = (*mine).max(*theirs));
        }
        if is_on_timeline(&record.what) {
            clock[me] += 1;
            node_clocks[me] = clock.clone();
        }
        clocks.push(clock);
    }
    clocks
}

#[test]
fn happens_before_agrees_with_vector_clocks() {
    let (records, run) = run_with_faults();
    let graph = causal_graph(&records);
    let clocks = vector_clocks(&records, run.world.nodes().count() + 8);
    let mut state = 1u64;
    let mut next = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) as usize % records.len()
    };
    let mut order_counts = [0; 3];
    for _ in 0..2_000 {
        let (first, second) = (next(), next());
        let (a, b) = (&records[first], &records[second]);
        if first == second || !is_on_timeline(&a.what) || !is_on_timeline(&b.what) {
            continue;
        }
        let is_at_most = |a: &[u32], b: &[u32]| a.iter().zip(b).all(|(a, b)| a <= b);
        let expected = match (is_at_most(&clocks[first], &clocks[second]), is_at_most(&clocks[second], &clocks[first]))
        {
            (true, false) => CausalOrder::Before,
            (false, true) => CausalOrder::After,
            _ => CausalOrder::Concurrent,
        };
        order_counts[expected as usize - 1] += 1;
        assert_eq!(space_time::order(&graph, a.id, b.id), Some(expected), "{a:?}\n{b:?}");
        let (past, future) = (space_time::past(&graph, a.id), space_time::future(&graph, a.id));
        assert_eq!(past.contains(&b.id), expected == CausalOrder::After);
        assert_eq!(future.contains(&b.id), expected == CausalOrder::Before);
        assert!(past.last() == Some(&a.id) && future.first() == Some(&a.id));
    }
    assert!(order_counts.iter().all(|count| *count > 50), "{order_counts:?}");
    assert_eq!(space_time::order(&graph, RecordId(1), RecordId(u64::MAX)), None);
}

#[test]
fn cut_is_consistent_iff_it_is_causally_closed() {
    let (records, _) = run_with_faults();
    let graph = causal_graph(&records);
    for record in records.iter().filter(|record| is_on_timeline(&record.what)).step_by(23) {
        let cut = space_time::frontier(&graph, record.id);
        assert_eq!(space_time::consistent(&graph, &cut), Ok(()), "the past of {record:?}");
        assert!(cut.contains(&(record.node, record.id)));
        // Removing one record that this record depends on leaves an effect without its cause.
        let last_of = |node: NodeId| cut.iter().find(|(owner, _)| *owner == node).map(|(_, last)| *last);
        let arrival = records.iter().find(|record| {
            matches!(record.what, RecordKind::Arrived { .. })
                && last_of(record.node).is_some_and(|last| record.id <= last)
                && graph.get(record.cause).is_some_and(|sent| last_of(sent.node) == Some(sent.id))
        });
        let Some(arrival) = arrival else { continue };
        let sent = graph.get(arrival.cause).unwrap();
        let earlier: Vec<(NodeId, RecordId)> = cut
            .iter()
            .map(|(node, last)| if *node == sent.node { (*node, RecordId(sent.id.0 - 1)) } else { (*node, *last) })
            .collect();
        let (effect_cause, inside) = space_time::consistent(&graph, &earlier).expect_err("the cut is inconsistent");
        let is_in_cut =
            |id: RecordId| earlier.iter().any(|(node, last)| graph.get(id).unwrap().node == *node && id <= *last);
        assert!(!is_in_cut(effect_cause) && is_in_cut(inside));
    }
    assert_eq!(space_time::consistent(&graph, &Vec::new()), Ok(()), "the empty cut is consistent");
}

#[test]
fn arrows_join_the_lifelines() {
    let (records, run) = run_with_faults();
    let graph = causal_graph(&records);
    let (arrows, lines) = (arrows(&graph), lifelines(&graph));
    assert_eq!(arrows.len(), records.iter().filter(|record| matches!(record.what, RecordKind::Sent { .. })).count());
    let in_flight = arrows.iter().filter(|arrow| matches!(arrow.end, Delivery::UnderWay(_))).count();
    assert_eq!(in_flight, run.world.in_flight());
    for arrow in &arrows {
        if let Delivery::Arrived(record, at) = arrow.end {
            assert!(arrow.left <= at);
            let line = lines.iter().find(|line| line.node == arrow.to).expect("a lifeline");
            assert!(line.records.binary_search(&record).is_ok());
        }
    }
    let sender = lines.iter().find(|line| run.world.name(line.node) == "sender-1").expect("a lifeline");
    let end = records.last().expect("at least one event").at;
    assert_eq!(sender.down, [(Time(3_000_000), end)], "a replaced node stays down");
    let replacement = lines.iter().find(|line| run.world.name(line.node) == "sender-3").expect("a lifeline");
    let [(placed, booted)] = replacement.down[..] else { panic!("{:?}", replacement.down) };
    assert!(
        placed > Time(3_000_000) && booted.since(placed) == Micros::ms(700),
        "the replacement is down for its startup time"
    );
}

// Queues.

#[test]
fn queue_lengths_from_spans_match_the_world() {
    // Slow the history service by a factor of 150, so that requests queue.
    let mut run = Run::new(scenario("chat"), 3).unwrap();
    let mut records = Vec::new();
    run.act(&SimAction::Slow { node: "history".to_owned(), factor: 150.0 }, &mut records).unwrap();
    // Each node's queue length after all events at each time.
    let mut samples: Vec<(Time, Vec<(NodeId, u32)>)> = Vec::new();
    while run.next_at().is_some_and(|at| at <= Time(6_000_000)) {
        run.step(&mut records);
        let lengths: Vec<(NodeId, u32)> = run.world.nodes().map(|(id, node)| (id, node.queue_len() as u32)).collect();
        if samples.last().is_some_and(|(at, _)| *at == run.world.now()) {
            samples.pop();
        }
        samples.push((run.world.now(), lengths));
    }
    run.run_until(Time(6_000_000), &mut records);
    let end = run.world.now();
    let graph = causal_graph(&records);
    let levels = queue_lengths(graph.records(), &run.world, Time::ZERO);
    let max = samples.iter().flat_map(|(_, nodes)| nodes.iter().map(|(_, waiting)| *waiting)).max();
    assert!(max.is_some_and(|max| max > 3), "requests queue up: {max:?}");
    for (at, nodes) in &samples {
        for (node, waiting) in nodes {
            let level = levels.iter().rfind(|level| level.node == *node && level.at <= *at);
            assert_eq!(level.map_or(0, |level| level.waiting), *waiting, "{} at {at}", run.world.name(*node));
        }
    }
    // Busy time and the integral of the queue length, summed over windows, equal those of the whole run.
    let width = Micros::ms(500);
    let loads = windows(graph.records(), &run.world, Time::ZERO, width);
    for (id, node) in run.world.nodes() {
        let node_loads: Vec<_> = loads.iter().filter(|load| load.node == id).collect();
        if node_loads.is_empty() {
            continue;
        }
        let busy: u64 = node_loads.iter().map(|load| load.busy.0).sum();
        let serving: u64 = node.serving().filter_map(|request| Some(end.since(request.started?).0)).sum();
        assert_eq!(busy, node.busy.0 + serving, "{}", node.name);
        assert!(node_loads.iter().all(|load| load.busy.0 <= width.0 * u64::from(node.machine.cores)));
        let area: u64 = node_loads.iter().map(|load| load.waited.0).sum();
        let mut expected = 0;
        for pair in samples.windows(2) {
            let waiting = pair[0].1.iter().find(|(node, _)| *node == id).map_or(0, |(_, waiting)| *waiting);
            expected += u64::from(waiting) * pair[1].0.since(pair[0].0).0;
        }
        let last = samples.last().expect("at least one event");
        expected += u64::from(node.queue_len() as u32) * end.since(last.0).0;
        assert_eq!(area, expected, "{}", node.name);
        for load in node_loads {
            let is_in_window = |at: &Time| *at >= load.start && *at < load.start + width;
            let queue_length =
                |nodes: &[(NodeId, u32)]| nodes.iter().find(|(node, _)| *node == id).map_or(0, |(_, length)| *length);
            let peak = samples
                .iter()
                .filter(|(at, _)| is_in_window(at))
                .map(|(_, nodes)| queue_length(nodes))
                .max()
                .unwrap_or(0);
            assert!(load.most >= peak, "{} {:?}", node.name, load);
        }
    }
}

#[test]
fn each_latency_category_has_a_distinct_label() {
    let categories =
        [TimeCategory::Network, TimeCategory::Queue, TimeCategory::Service, TimeCategory::Disk, TimeCategory::Other];
    for (index, category) in categories.iter().enumerate() {
        assert!(categories[..index].iter().all(|other| other.name() != category.name()));
    }
}
