//! Parses exports independently of the code that writes them, and checks what importing tools rely on.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{Run, SimAction};
use faultline::sim::Time;
use faultline::trace::export::{EPOCH, ExportInput, LEAD_IN, chrome, csv, jsonl, otlp, shiviz};
use faultline::trace::{KIND_NAMES, WINDOW};
use serde_json::Value as Json;

use crate::shared::assert_golden;
use crate::shared::sim::{kill, pair, parse_document, scenario, secs, simulate_with_actions};
use crate::shared::station::{client_config, single_server};

/// The chat service with many faults, run for 10 s.
fn run_with_faults(seed: u64) -> (Vec<Record>, Run) {
    let actions = [
        (2, SimAction::Slow { node: "history".to_owned(), factor: 60.0 }),
        (3, kill("sender-1")),
        (4, SimAction::Pause { node: "gateway-1".to_owned() }),
        (5, SimAction::Cut { between: pair("sender-2", "history"), one_way: false }),
        (6, SimAction::Resume { node: "gateway-1".to_owned() }),
        (7, SimAction::Heal { between: pair("sender-2", "history"), one_way: false }),
        (8, SimAction::Kill { node: "history-1".to_owned(), disk: true }),
        (9, SimAction::Remove { node: "gateway-2".to_owned() }),
    ];
    let (run, records) = simulate_with_actions(scenario("chat"), seed, &actions, secs(10));
    (records, run)
}

/// Exports the interval that starts at `from` microseconds, including its lead-in.
fn export_from(records: &[Record], run: &Run, from: u64, export: fn(&ExportInput) -> String) -> String {
    let first = records.partition_point(|record| record.at.0 < from.saturating_sub(LEAD_IN.0));
    let interval = ExportInput::new(&records[first..], &run.world, &run.metrics, "Chat service", Time(from));
    export(&interval)
}

/// Calls `check` for several seeds and start times.
fn for_each_run(check: impl Fn(&[Record], &Run, u64)) {
    for seed in [1, 20260] {
        let (records, run) = run_with_faults(seed);
        for from in [0, 3_500_000, 9_900_000, 20_000_000] {
            check(&records, &run, from);
        }
    }
}

fn text<'a>(value: &'a Json, field: &str) -> &'a str {
    value[field].as_str().unwrap_or_else(|| panic!("{field} of {value}"))
}

fn number(value: &Json, field: &str) -> u64 {
    value[field].as_u64().unwrap_or_else(|| panic!("{field} of {value}"))
}

#[test]
fn chrome_slices_nest_and_flows_end_or_are_marked_unfinished() {
    for_each_run(|records, run, from| {
        let json: Json = serde_json::from_str(&export_from(records, run, from, chrome)).unwrap();
        let events = json["traceEvents"].as_array().expect("events");
        let mut named_threads = BTreeSet::new();
        // Per thread: the latest timestamp and the open slices.
        let mut threads: BTreeMap<(u64, u64), (u64, Vec<&str>)> = BTreeMap::new();
        let (mut starts, mut ends, mut unfinished) = (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        let mut requests: BTreeMap<(u64, &str), Vec<(&str, u64)>> = BTreeMap::new();
        let mut waiting: BTreeMap<u64, u64> = BTreeMap::new();
        for event in events {
            let (phase, process) = (text(event, "ph"), number(event, "pid"));
            if phase == "M" {
                named_threads.insert((process, number(event, "tid")));
                assert!(process > 0 && ["process_name", "thread_name"].contains(&text(event, "name")));
                continue;
            }
            let thread = (process, number(event, "tid"));
            assert!(named_threads.contains(&thread), "a thread is named before it is used: {event}");
            let at = number(event, "ts");
            assert!(at >= from && at <= run.world.now().0 || ["B", "b"].contains(&phase), "{event}");
            let (last, open) = threads.entry(thread).or_default();
            assert!(*last <= at, "a thread's timestamps never decrease: {event}");
            *last = at;
            match phase {
                "B" => open.push(text(event, "name")),
                "E" => drop(open.pop().expect("an open slice")),
                "s" | "f" => {
                    assert!(!open.is_empty(), "a flow binds to an open slice: {event}");
                    let key = (number(event, "id"), text(event, "name"), text(event, "cat"));
                    let flows = if phase == "s" { &mut starts } else { &mut ends };
                    assert_eq!(flows.insert(key, at), None, "once: {event}");
                    assert!(phase == "s" || text(event, "bp") == "e");
                }
                "b" | "e" => requests.entry((process, text(event, "id"))).or_default().push((phase, at)),
                "C" => drop(waiting.insert(process, number(&event["args"], "messages"))),
                "i" => {
                    let message = event["args"]["message"].as_u64();
                    message.into_iter().for_each(|message| assert!(unfinished.insert(message), "once: {event}"));
                }
                other => panic!("{other}"),
            }
        }
        assert!(threads.values().all(|(_, open)| open.is_empty()), "every slice has an end");
        for (flow, sent_at) in &starts {
            match ends.get(flow) {
                Some(arrived_at) => assert!(sent_at <= arrived_at && !unfinished.contains(&flow.0), "{flow:?}"),
                None => {
                    assert!(unfinished.contains(&flow.0), "an unfinished flow is marked as lost or in flight: {flow:?}")
                }
            }
        }
        assert!(ends.keys().all(|flow| starts.contains_key(flow)), "every flow that ends has a start");
        for (request, pair) in &requests {
            let [("b", start), ("e", ended)] = pair[..] else { panic!("{request:?}: {pair:?}") };
            assert!(start <= ended);
        }
        for (id, node) in run.world.nodes() {
            let last = waiting.get(&(u64::from(id.0) + 1)).copied().unwrap_or(0);
            assert!(
                last == node.queue_len() as u64 || from > 0,
                "{} has {} waiting, not {last}",
                node.name,
                node.queue_len()
            );
        }
        assert_eq!(events.is_empty(), from > run.world.now().0);
        assert!(from > 0 || starts.len() > 1_000 && requests.len() > 100 && waiting.values().any(|max| *max > 0));
    });
}

#[test]
fn otlp_spans_have_parents_that_began_before_them() {
    for_each_run(|records, run, from| {
        let json: Json = serde_json::from_str(&export_from(records, run, from, otlp)).unwrap();
        let mut spans: BTreeMap<&str, (&Json, &str)> = BTreeMap::new();
        for resource in json["resourceSpans"].as_array().expect("resources") {
            let attributes = resource["resource"]["attributes"].as_array().expect("attributes");
            let value = |key: &str| {
                let attribute = attributes.iter().find(|attribute| text(attribute, "key") == key).expect(key);
                text(&attribute["value"], "stringValue")
            };
            assert!(
                run.document().groups.iter().any(|group| group.name == value("service.name")),
                "removed nodes keep their service name"
            );
            let instance = value("service.instance.id");
            for span in
                resource["scopeSpans"].as_array().expect("scopes").iter().flat_map(|scope| scope["spans"].as_array())
            {
                for span in span {
                    assert!(spans.insert(text(span, "spanId"), (span, instance)).is_none(), "span IDs are unique");
                }
            }
        }
        let hex = |text: &str, digits: usize| {
            text.len() == digits
                && text.bytes().all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b))
                && text.bytes().any(|b| b != b'0')
        };
        let nanos = |span: &Json, field: &str| -> u64 { text(span, field).parse().expect("a whole number") };
        for (id, (span, _)) in &spans {
            assert!(hex(id, 16) && hex(text(span, "traceId"), 32), "{span}");
            let (start, end) = (nanos(span, "startTimeUnixNano"), nanos(span, "endTimeUnixNano"));
            assert!(start <= end && start >= EPOCH * 1_000_000_000 + from.saturating_sub(LEAD_IN.0) * 1_000, "{span}");
            assert!(end <= EPOCH * 1_000_000_000 + run.world.now().0 * 1_000, "{span}");
            assert!((1..=5).contains(&number(span, "kind")));
            let Some(parent) = span.get("parentSpanId") else { continue };
            let (parent, _) = spans.get(parent.as_str().expect("a string")).expect("the parent span is exported");
            assert_eq!(parent["traceId"], span["traceId"]);
            assert!(nanos(parent, "startTimeUnixNano") <= start, "{parent}\n{span}");
        }
        let count_kind = |kind: u64| spans.values().filter(|(span, _)| number(span, "kind") == kind).count();
        assert_eq!(count_kind(2), count_kind(3), "every client span has a server span");
        assert!(from > 0 || count_kind(3) > 100 && count_kind(5) > 100);
        let lost = spans.values().filter(|(span, _)| span["status"]["code"] == 2).count();
        assert!(from > 0 || lost > 10, "{lost}");
    });
}

#[test]
fn shiviz_clocks_count_local_events_and_respect_causality() {
    for_each_run(|records, run, from| {
        let log = export_from(&records[records.partition_point(|record| record.at.0 < from)..], run, from, shiviz);
        let rest = log.strip_prefix("(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n\n").expect("the header");
        let lines: Vec<&str> = rest.lines().collect();
        assert_eq!(lines.len() % 2, 0);
        let mut latest: BTreeMap<String, BTreeMap<String, u64>> = BTreeMap::new();
        for event in lines.chunks(2) {
            let (host, clock) = event[0].split_once(' ').expect("a host and a clock");
            assert!(!host.contains(char::is_whitespace) && !event[1].is_empty());
            let clock: BTreeMap<String, u64> = serde_json::from_str(clock).expect("a clock");
            let before = latest.get(host).cloned().unwrap_or_default();
            assert_eq!(
                clock[host],
                before.get(host).unwrap_or(&0) + 1,
                "the host's own entry increases by 1: {event:?}"
            );
            assert!(before.iter().all(|(node, count)| clock[node] >= *count), "no entry decreases: {event:?}");
            for (node, count) in clock.iter().filter(|(node, _)| *node != host) {
                let event_count = latest.get(node).map_or(0, |their_clock| their_clock[node]);
                assert!((1..=event_count).contains(count), "the clock refers to a future event: {event:?}");
            }
            latest.insert(host.to_owned(), clock);
        }
        assert!(from > 0 || latest.len() >= 14 && lines.len() > 2_000);
        // A receive includes the sender's clock, for a message that first arrived within the interval.
        if from == 0 {
            assert!(latest["client-1"].len() > 10, "a client's clock covers nearly every node");
        }
    });
}

/// Parses CSV according to RFC 4180.
fn parse_csv(text: &str) -> Vec<Vec<String>> {
    let (mut rows, mut row, mut field, mut quoted) = (Vec::new(), Vec::new(), String::new(), false);
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match (c, quoted) {
            ('"', true) if chars.peek() == Some(&'"') => field.push(chars.next().unwrap()),
            ('"', _) => quoted = !quoted,
            (',', false) => row.push(std::mem::take(&mut field)),
            ('\r', false) => {
                assert_eq!(chars.next(), Some('\n'));
                row.push(std::mem::take(&mut field));
                rows.push(std::mem::take(&mut row));
            }
            (c, _) => field.push(c),
        }
    }
    assert!(!quoted && row.is_empty() && field.is_empty(), "the last row is terminated");
    rows
}

#[test]
fn csv_rows_match_the_header_and_add_up() {
    for_each_run(|records, run, from| {
        let rows = parse_csv(&export_from(records, run, from, csv));
        let header = &rows[0];
        assert!(rows.iter().all(|row| row.len() == header.len()));
        let names: BTreeSet<&String> = header.iter().collect();
        assert_eq!((names.len(), &*header[0]), (header.len(), "start_us"), "column names are unique");
        let number = |field: &str| -> u64 { field.parse().expect("a whole number") };
        let first = from.div_ceil(WINDOW.0) * WINDOW.0;
        let starts: Vec<u64> = rows[1..].iter().map(|row| number(&row[0])).collect();
        let expected: Vec<u64> = (first..run.world.now().0).step_by(WINDOW.0 as usize).collect();
        assert_eq!(starts, expected);
        let column = |name: &str| header.iter().position(|column| column == name).expect(name);
        let sum = |name: &str| -> u64 { rows[1..].iter().map(|row| number(&row[column(name)])).sum() };
        if rows.len() == 1 {
            return;
        }
        let is_in_range = |record: &&Record| record.at.0 >= first && record.at < run.world.now();
        let count = |is_match: fn(&RecordKind) -> bool| {
            records.iter().filter(is_in_range).filter(|record| is_match(&record.what)).count() as u64
        };
        assert_eq!(sum("messages sent count"), count(|kind| matches!(kind, RecordKind::Sent { .. })));
        assert_eq!(sum("messages lost count"), count(|kind| matches!(kind, RecordKind::Lost { .. })));
        let find_node = |name: &str| run.world.find(name).unwrap();
        let sender = find_node("sender-2");
        let served = records.iter().filter(is_in_range).filter(|record| record.node == sender);
        let served = served.filter(|record| matches!(record.what, RecordKind::Served { .. })).count() as u64;
        assert_eq!(sum("sender-2 served"), served);
    });
}

#[test]
fn json_lines_has_one_line_per_record() {
    for_each_run(|records, run, from| {
        let output = export_from(records, run, from, jsonl);
        let expected: Vec<&Record> = records.iter().filter(|record| record.at.0 >= from).collect();
        assert_eq!(output.lines().count(), expected.len());
        for (line, record) in output.lines().zip(expected) {
            let json: Json = serde_json::from_str(line).unwrap();
            let fields: Vec<&str> = json.as_object().expect("an object").keys().map(String::as_str).collect();
            for field in ["id", "at_us", "cause", "node", "kind", "text"] {
                assert!(fields.contains(&field), "{line}");
            }
            assert_eq!((number(&json, "id"), number(&json, "at_us")), (record.id.0, record.at.0));
            assert_eq!((number(&json, "cause"), text(&json, "node")), (record.cause.0, run.world.name(record.node)));
            let kind = text(&json, "kind");
            assert!(KIND_NAMES.iter().chain(Event::NAMES).any(|word| *word == kind), "{kind}");
            if let RecordKind::Sent { to, message, due } = &record.what {
                assert_eq!((text(&json, "to"), number(&json, "due_us")), (run.world.name(*to), due.0));
                assert_eq!(json["fields"].as_object().map(|fields| fields.len()), Some(message.fields().len()));
            }
        }
    });
}

#[test]
fn each_format_matches_its_golden_file() {
    let mut run = Run::new(scenario("chat"), 20260).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(1_060_000), &mut records);
    let export = |export: fn(&ExportInput) -> String, from: u64| export_from(&records, &run, from, export);
    let from = 1_000_000;
    assert_golden!("derived/chat.chrome.json", export(chrome, from),);
    assert_golden!("derived/chat.otlp.json", export(otlp, from));
    assert_golden!("derived/chat.jsonl", export(jsonl, from));
    assert_golden!("derived/chat.csv", export(csv, 0));
    let first = records.partition_point(|record| record.at.0 < from);
    let log = export_from(&records[first..], &run, from, shiviz);
    assert_golden!("derived/chat.shiviz.log", log);
}

/// Runs a document and exports an interval, given in milliseconds.
fn export_document(text: &str, (from, until): (u64, u64), export: fn(&ExportInput) -> String) -> String {
    let document = parse_document(text);
    let (mut run, mut records) = (Run::new(Rc::new(document), 1).unwrap(), Vec::new());
    run.run_until(Time(until * 1_000), &mut records);
    export_from(&records, &run, from * 1_000, export)
}

#[test]
fn chrome_has_one_thread_per_core_and_orders_ties_causally() {
    // Many service times round to zero, and many requests are rejected by the full queue.
    let client = "limit = 2000, gap.exponential.mean = '1us'".to_owned();
    let document = single_server("cores = 4\ninbox = 1\nservice.exponential.mean = '4us'", &[client], &[]);
    let json = export_document(&document.replace("100ms", "0us"), (0, 1_000), chrome);
    let json: Json = serde_json::from_str(&json).unwrap();
    let (mut open, mut flows) = (BTreeMap::<_, u32>::new(), BTreeSet::new());
    for event in json["traceEvents"].as_array().expect("events") {
        let depth = open.entry((number(event, "pid"), number(event, "tid"))).or_default();
        match text(event, "ph") {
            "B" => *depth += 1,
            "E" => *depth = depth.checked_sub(1).expect("an open slice"),
            "s" => assert!(flows.insert(number(event, "id"))),
            "f" => assert!(flows.contains(&number(event, "id")), "the flow ends before it starts: {event}"),
            _ => {}
        }
    }
    assert_eq!(open.keys().filter(|(process, thread)| *thread != 0 && thread != process).count(), 4);
    assert!(flows.len() > 3_000, "{}", flows.len());
}

#[test]
fn otlp_includes_requests_that_span_the_whole_interval() {
    // They arrive at 200 and 300 ms, and take a second each.
    let output = export_document(&single_server("", &[client_config(2, 100, 1_000)], &[]), (500, 900), otlp);
    for (part, micros) in [("service", 700_000), ("queue", 600_000)] {
        assert!(output.contains(&format!(r#"{part}_us","value":{{"intValue":"{micros}""#)), "{output}");
    }
    assert!(
        !export_document(&single_server("", &[client_config(2, 100, 10)], &[]), (500, 900), otlp).contains("spanId")
    );
}

#[test]
fn csv_distinguishes_duplicate_names() {
    let re_add = [(1_000, "{ remove.node = 's-1' }, { add = { what = 's', name = 's-1' } }")];
    let header =
        parse_csv(&export_document(&single_server("", &[client_config(50, 100, 10)], &re_add), (0, 5_000), csv))
            .remove(0);
    assert_eq!(
        header.iter().filter(|name| name.ends_with("busy_us")).collect::<Vec<_>>(),
        ["s-1 busy_us", "s-1#2 busy_us"]
    );
}
