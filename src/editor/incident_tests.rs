//! Common causes of incidents, each built as a user would: from a diagram and the palette.

use std::rc::Rc;

use serde_json::{Value as Json, json};

use crate::common::panels::{LOST_WRITES, STALE_READS};
use crate::common::request::Message as Request;
use crate::model::state::{Scope, badge_of, panels};
use crate::model::{Message, Node, Record, RecordKind};
use crate::scenario::{Document, Run, schema};
use crate::sim::Micros;

use super::design::{group_index, parse};
use super::mermaid::{Diagram, to_mermaid};
use super::references::link_index;
use super::{Control, Editor, FormRow, Insertion, Preset, RunNames, path};

mod remedies;
mod request_types;

const TWO_REGIONS: &str = "subgraph US\n far[far API] --> db\n end
    subgraph EU\n users --> near[near API] --> copy[(copy)]\n end
    users --> far\n db --> copy";

fn draw(flowchart: &str) -> Editor {
    let diagram = Diagram::read(&format!("flowchart LR\n{flowchart}")).expect("it is a flowchart");
    Editor::new(diagram.expect("the flowchart is valid").document)
}

/// Sets fields of a group, or of the arrow `from>to`.
fn set(editor: &mut Editor, target: &str, fields: Json) {
    editor.modify(|tree| {
        let table = match target.split_once('>') {
            Some((from, to)) => format!("links[{}].call", link_index(tree, from, to).expect("the arrow exists")),
            None => format!("groups[{}]", group_index(tree, target).expect("the group exists")),
        };
        for (field, value) in fields.as_object().into_iter().flatten() {
            path::set(tree, &format!("{table}.{field}"), parse(&value.to_string()));
        }
    });
}

fn add_autoscaler(editor: &mut Editor, group: &str) {
    let kind = Preset::search("autoscal")[0].kind.to_owned();
    editor.insert(&Insertion { kind, neighbor: Some(group.to_owned()), ..Insertion::default() }).unwrap();
}

fn start(editor: &Editor) -> Run {
    let document = Document::from_json(&editor.tree().json()).unwrap();
    assert_eq!(document.warnings(), []);
    Run::new(Rc::new(document), 1).unwrap()
}

fn advance(run: &mut Run, seconds: u64) -> Vec<Record> {
    let mut records = Vec::new();
    run.run_until(run.world.now() + Micros::secs(seconds), &mut records);
    records
}

fn act(run: &mut Run, verb: &str, node: &str) {
    let action = schema::read(&parse(&json!({ verb: { "node": node } }).to_string())).unwrap();
    run.act(&action, &mut ()).unwrap();
}

fn count(run: &Run, metric: &str) -> u64 {
    run.metrics.total(metric).map_or(0, |total| total.count)
}

fn errors(run: &Run) -> u64 {
    count(run, "errors by reason")
}

fn members<'a>(run: &'a Run, group: &'a str) -> impl Iterator<Item = &'a Node> {
    run.world.nodes().filter(move |(id, _)| run.world.matches_target(*id, group)).map(|(_, node)| node)
}

fn primaries(run: &Run) -> Vec<&str> {
    members(run, "db").filter(|node| node.appearance().star).map(|node| &*node.name).collect()
}

fn captions(run: &Run, group: &str) -> Vec<String> {
    members(run, group).filter_map(|node| badge_of(node.kind)(node, run.world.now())?.caption).collect()
}

fn panel_note(run: &Run, id: &str) -> String {
    let panels = panels(&Scope::new(&run.world, &run.history, [&[], &[]], None));
    panels.into_iter().find(|panel| panel.id == id).expect("the panel is shown").note
}

/// Runs on, and counts the reads that are sent to a node or a group.
fn reads_to(run: &mut Run, target: &str, seconds: u64) -> usize {
    let records = advance(run, seconds);
    let is_read = |record: &&Record| match record.what {
        RecordKind::Sent { to, message: Message::Request(Request::Request { about, .. }), .. } => {
            !about.write.0 && run.world.matches_target(to, target)
        }
        _ => false,
    };
    records.iter().filter(is_read).count()
}

fn featured(form: FormRow) -> Vec<String> {
    let Control::Rows(rows) = form.holds else { panic!("a form has rows") };
    rows.into_iter().filter(|row| row.first).map(|row| row.name).collect()
}

#[test]
fn traffic_stays_in_its_region_fails_over_and_returns() {
    let mut run = start(&draw(TWO_REGIONS));
    assert_eq!(reads_to(&mut run, "us", 3), 0);
    act(&mut run, "kill", "near-api");
    advance(&mut run, 5);
    assert!(reads_to(&mut run, "near-api", 10) <= 2, "only trial requests remain");
    assert!(reads_to(&mut run, "far-api", 2) > 50);
    act(&mut run, "restart", "near-api");
    advance(&mut run, 8);
    assert_eq!(reads_to(&mut run, "us", 3), 0);
}

#[test]
fn callers_stop_querying_a_dead_primary() {
    let mut run = start(&draw("users --> api --> db[db x2]"));
    assert!(reads_to(&mut run, "db-1", 2) > 50);
    act(&mut run, "kill", "db-1");
    advance(&mut run, 8);
    let before = errors(&run);
    assert!(reads_to(&mut run, "db-1", 10) <= 2);
    assert!(errors(&run) - before <= 2);
}

#[test]
fn a_failover_loses_the_lagging_writes_once_unless_replication_is_synchronous() {
    // 50 writes per second and a lag of 400 ms leave about 20 writes on the primary alone.
    for (mode, expected) in [("asynchronous", 10..32), ("synchronous", 0..1)] {
        let mut editor = draw("users --> db[db x3]");
        set(&mut editor, "users", json!({ "config.write_fraction": 0.5 }));
        set(&mut editor, "db", json!({ "config.replication": mode, "config.replication_lag": "400ms" }));
        let mut run = start(&editor);
        advance(&mut run, 3);
        act(&mut run, "kill", "db-1");
        advance(&mut run, 8);
        let lost = count(&run, LOST_WRITES);
        assert!(expected.contains(&lost), "{mode}: {lost}");
        act(&mut run, "restart", "db-1");
        advance(&mut run, 8);
        assert_eq!((primaries(&run), count(&run, LOST_WRITES)), (vec!["db-2"], lost));
        let stale = count(&run, STALE_READS);
        assert_eq!(panel_note(&run, "databases"), format!("Stale reads: {stale} · lost writes: {lost}"));
    }
}

#[test]
fn a_read_is_stale_if_its_key_was_written_within_the_lag() {
    let mut editor = draw("users --> db[db x2]");
    set(&mut editor, "users", json!({ "config.keys": 1 }));
    let mut run = start(&editor);
    let replica_reads = reads_to(&mut run, "db-2", 40);
    // With 10 writes per second and a lag of 100 ms, the probability is 1 − 1/e.
    let share = count(&run, STALE_READS) as f64 / replica_reads as f64;
    assert!((share - 0.63).abs() < 0.06, "{share}");
}

#[test]
fn only_a_majority_prevents_split_brain() {
    for majority in [false, true] {
        let mut editor = draw("users --> db[db x3]");
        set(&mut editor, "db", json!({ "config.majority": majority }));
        let mut run = start(&editor);
        advance(&mut run, 2);
        act(&mut run, "isolate", "db-1");
        for _ in 0..9 {
            advance(&mut run, 1);
            assert!(!majority || primaries(&run).len() <= 1);
        }
        let warnings = captions(&run, "db").iter().filter(|caption| *caption == "split brain").count();
        assert_eq!((primaries(&run).len(), warnings), if majority { (1, 0) } else { (2, 2) });
        act(&mut run, "rejoin", "db-1");
        advance(&mut run, 2);
        assert_eq!(primaries(&run), ["db-2"]);
        act(&mut run, "kill", "db-1");
        act(&mut run, "kill", "db-2");
        advance(&mut run, 8);
        assert_eq!(primaries(&run).is_empty(), majority);
    }
}

#[test]
fn a_pool_limits_throughput_and_its_waiters_time_out() {
    let mut editor = draw("users --> api --> db");
    set(&mut editor, "db", json!({ "service": { "constant": "40ms" } }));
    set(&mut editor, "api>db", json!({ "pool_size": 2, "max_wait": "100ms" }));
    let mut run = start(&editor);
    advance(&mut run, 10);
    // Each of 2 connections is held for 50 ms, including the round trip.
    assert!((385..=400).contains(&count(&run, "sojourn")), "{}", count(&run, "sojourn"));
    assert!(errors(&run) > 400 && errors(&run) == count(&run, "errors: no free slot"));
}

#[test]
fn idle_pools_exhaust_the_connection_limit_until_an_instance_leaves() {
    let mut editor = draw("users --> api[api x3] --> db");
    set(&mut editor, "api>db", json!({ "pool_size": 50, "max_wait": "250ms" }));
    let mut run = start(&editor);
    advance(&mut run, 5);
    let share = errors(&run) as f64 / count(&run, "arrivals") as f64;
    assert!((0.25..0.4).contains(&share), "1 of 3 instances has no connection: {share}");
    assert_eq!(captions(&run, "db"), ["too many connections"]);
    act(&mut run, "kill", "api-1");
    advance(&mut run, 5);
    let before = count(&run, "errors: no free slot");
    advance(&mut run, 3);
    assert_eq!(count(&run, "errors: no free slot"), before);
}

#[test]
fn limits_on_ejection_keep_flaky_servers_in_use() {
    let error_share = |limit: Json| {
        let mut editor = draw("users --> lb --> api[api x4]");
        set(&mut editor, "api", json!({ "config.fails": 0.3 }));
        set(&mut editor, "lb", json!({ "config.breaker": 2 }));
        set(&mut editor, "lb", limit);
        let mut run = start(&editor);
        advance(&mut run, 8);
        (errors(&run) as f64 / count(&run, "arrivals") as f64, captions(&run, "lb"))
    };
    assert!(error_share(json!({})).0 > 0.7);
    for (limit, caption) in [("max_ejection_percent", "breakers open: 2"), ("panic_threshold", "panic mode")] {
        let (share, captions) = error_share(json!({ format!("config.{limit}"): 50 }));
        assert!(share < 0.36 && captions == [caption], "{limit}: {share}, {captions:?}");
    }
}

#[test]
fn a_service_scales_to_its_target_and_back_without_losing_a_request() {
    let mut editor = draw("users --> api[api x2]");
    set(&mut editor, "api", json!({ "service": { "constant": "220ms" } }));
    let spike = json!({ "config.shape": "spike", "config.peak_start": "0s", "config.peak_duration": "20s" });
    set(&mut editor, "users", spike);
    set(&mut editor, "users", json!({ "config.rate": 20, "config.peak_rate": 100 }));
    add_autoscaler(&mut editor, "api");
    set(&mut editor, "autoscaler", json!({ "config.target_utilization": 30 }));
    let mut run = start(&editor);
    assert_eq!(reads_to(&mut run, "api-3", 9), 0, "it is still starting");
    assert!(reads_to(&mut run, "api-3", 30) > 100);
    // 22 busy threads need ⌈22 / (16 × 30%)⌉ replicas, which stay for the stabilization window.
    assert_eq!(members(&run, "api").count(), 5);
    advance(&mut run, 20);
    assert_eq!((members(&run, "api").count(), errors(&run)), (2, 0));
}

#[test]
fn workers_scale_on_the_backlog_of_a_queue_or_a_log() {
    for source in ["queue", "kafka"] {
        let mut editor = draw(&format!("users --> {source} --> worker"));
        set(&mut editor, "users", json!({ "config": { "rate": 60, "timeout": "2s" } }));
        let finished_jobs = |editor: &Editor| {
            let mut run = start(editor);
            advance(&mut run, 30);
            count(&run, "wait in the queue") as f64 / count(&run, "enqueued") as f64
        };
        assert!(finished_jobs(&editor) < 0.7, "{source}");
        add_autoscaler(&mut editor, "worker");
        assert!(finished_jobs(&editor) > 0.95, "{source}");
        assert!(!to_mermaid(&editor.last_valid).contains("autoscaler"));
    }
}

#[test]
fn every_group_gets_every_record_and_a_rebalance_replaces_a_dead_worker() {
    let mut editor = draw("users --> api --> bus[\"Bus (Kafka) x2\"] --> billing & search\n billing --> db");
    set(&mut editor, "users", json!({ "config.stop": "10s" }));
    let mut run = start(&editor);
    advance(&mut run, 3);
    act(&mut run, "kill", "billing-1");
    advance(&mut run, 14);
    let records = count(&run, "enqueued");
    assert!(records > 50 && (2 * records..=2 * records + 2).contains(&count(&run, "wait in the queue")));
    assert!(run.metrics.total("queue length, in messages").unwrap().max > 5);
    assert_eq!(captions(&run, "bus"), ["lag 0"]);
    assert!(panel_note(&run, "topic-lag").ends_with("Bus"));
}

#[test]
fn workers_beyond_the_partitions_are_idle() {
    let mut editor = draw("users --> kafka --> worker[worker x5]");
    set(&mut editor, "kafka", json!({ "config.partitions": 2 }));
    let mut run = start(&editor);
    advance(&mut run, 3);
    assert_eq!(members(&run, "worker").filter(|node| node.busy > Micros::ZERO).count(), 2);
}

#[test]
fn forms_feature_the_settings_that_apply() {
    let mut editor = draw("users --> api --> db");
    let names = RunNames::default();
    let shows = |editor: &Editor, group, label: &str| {
        featured(editor.component_form(group, &names).unwrap()).iter().any(|name| name == label)
    };
    assert!(!shows(&editor, "users", "Spike or ramp start"));
    set(&mut editor, "users", json!({ "config.shape": "spike" }));
    assert!(shows(&editor, "users", "Spike or ramp start"));
    assert!(shows(&editor, "db", "Failover needs a majority"));
    add_autoscaler(&mut editor, "api");
    assert!(shows(&editor, "autoscaler", "Startup time") && shows(&editor, "autoscaler", "Target utilization"));
    let arrow = featured(editor.link_form("api", "db", &names).unwrap().form);
    assert!(["Policy", "Connection pool per instance"].iter().all(|label| arrow.iter().any(|name| name == label)));
}
