//! Remedies from incident reports, and components that agree with the systems that they model.

use super::*;

/// Returns the times at which a group has received a request.
fn request_times(run: &Run, records: &[Record], group: &str) -> Vec<f64> {
    let is_request = |record: &&Record| {
        matches!(record.what, RecordKind::Arrived { message: Message::Request(Request::Request { .. }), .. })
            && run.world.matches_target(record.node, group)
    };
    records.iter().filter(is_request).map(|record| record.at.seconds()).collect()
}

#[test]
fn cache_aside_loads_each_key_once_per_instance() {
    let loads = ["none", "single-flight"].map(|protection| {
        let mut editor = draw("users --> api[api x2] --> redis & db");
        set(
            &mut editor,
            "users",
            json!({ "config.rate": 200, "config.keys": 3, "config.about": "even", "config.write_fraction": 0 }),
        );
        set(&mut editor, "redis", json!({ "config.protection": protection }));
        set(&mut editor, "db", json!({ "service": { "constant": "300ms" } }));
        let mut run = start(&editor);
        let records = advance(&mut run, 3);
        (request_times(&run, &records, "db").len(), errors(&run))
    });
    assert!(loads[0].0 > 30 && loads[1] == (6, 0), "{loads:?}");
}

#[test]
fn only_early_refresh_gets_a_warning_in_a_cache_aside_cache() {
    let mut editor = draw("users --> api --> redis & db");
    let warnings = |editor: &Editor| Document::from_json(&editor.tree().json()).unwrap().warnings();
    set(&mut editor, "redis", json!({ "config.protection": "early" }));
    assert!(matches!(&warnings(&editor)[..], [only] if only.at.ends_with("config.protection")));
    // A parameter can select a protection that works.
    let parameter = json!({ "name": "guard", "title": "Protection", "group": "redis", "field": "protection" });
    editor.modify(|tree| path::push(tree, "dials", parse(&parameter.to_string())));
    assert_eq!(warnings(&editor), []);
}

#[test]
fn jitter_spreads_the_expiry_of_entries_that_were_loaded_together() {
    let reloads = [0.0, 0.5].map(|jitter| {
        let mut editor = draw("users --> api --> redis & db");
        set(
            &mut editor,
            "users",
            json!({ "config.rate": 100, "config.keys": 40, "config.about": "in-turn", "config.write_fraction": 0 }),
        );
        set(&mut editor, "redis", json!({ "config.ttl": "10s", "config.ttl_jitter": jitter }));
        let mut run = start(&editor);
        advance(&mut run, 4);
        let records = advance(&mut run, 7);
        let times = request_times(&run, &records, "db");
        times[39] - times[0]
    });
    assert!(reloads[0] < 1.0 && reloads[1] > 4.0, "{reloads:?}");
}

#[test]
fn reads_from_the_primary_after_a_write_are_not_stale() {
    let stale_reads = ["0s", "2s"].map(|window| {
        let mut editor = draw("users --> api --> db[(db x2)]");
        set(&mut editor, "users", json!({ "config.rate": 30, "config.keys": 50, "config.read_primary_for": window }));
        set(&mut editor, "db", json!({ "config.replication_lag": "1s" }));
        let mut run = start(&editor);
        advance(&mut run, 60);
        count(&run, STALE_READS)
    });
    // A read that overlaps its key's write can still be stale.
    assert!(stale_reads[0] > 10 * stale_reads[1].max(5), "{stale_reads:?}");
}

#[test]
fn writes_continue_without_a_replica_unless_replication_is_strict() {
    let failures = [true, false].map(|strict| {
        let mut editor = draw("users --> api --> db[(db x2)]");
        set(&mut editor, "users", json!({ "config.rate": 10, "config.write_fraction": 1 }));
        set(&mut editor, "api>db", json!({ "retries": 1 }));
        set(&mut editor, "db", json!({ "config.replication": "synchronous", "config.strict": strict }));
        let mut run = start(&editor);
        act(&mut run, "kill", "db-2");
        advance(&mut run, 10);
        let before = errors(&run);
        advance(&mut run, 10);
        errors(&run) - before
    });
    assert!(failures[0] > 70 && failures[1] == 0, "{failures:?}");
}

#[test]
fn ejections_stay_within_their_limit() {
    let open_breakers = [10, 50, 67].map(|percent| {
        let mut editor = draw("users --> lb --> api[api x3]");
        set(
            &mut editor,
            "lb",
            json!({ "config.timeout": "200ms", "config.health_check_interval": "60s", "config.breaker": 3, "config.max_ejection_percent": percent }),
        );
        let mut run = start(&editor);
        act(&mut run, "kill", "api");
        advance(&mut run, 3);
        captions(&run, "lb").concat()
    });
    assert_eq!(open_breakers, ["", "breakers open: 1", "breakers open: 2"]);
}

#[test]
fn a_pool_limits_running_queries_only_if_a_timeout_cancels_them() {
    let running = [false, true].map(|cancel| {
        let mut editor = draw("users --> api --> db");
        set(&mut editor, "db", json!({ "cores": 16, "service": { "constant": "2s" } }));
        set(&mut editor, "api>db", json!({ "pool_size": 2, "timeout": "200ms", "cancel": cancel }));
        let mut run = start(&editor);
        advance(&mut run, 5);
        members(&run, "db").map(|node| node.serving().count()).sum::<usize>()
    });
    assert!(running[0] == 16 && running[1] <= 2, "{running:?}");
}

#[test]
fn an_autoscaler_starts_no_replica_in_a_lost_region() {
    let mut editor = draw("users --> lb --> api[api x2]\nsubgraph US\napi\nend\nsubgraph EU\nusers\nlb\nend");
    set(&mut editor, "api", json!({ "zones": ["us", "eu"], "cores": 1 }));
    set(&mut editor, "users", json!({ "config.rate": 300 }));
    add_autoscaler(&mut editor, "api");
    set(&mut editor, "autoscaler", json!({ "config.target_utilization": 20 }));
    let mut run = start(&editor);
    act(&mut run, "kill", "api-1");
    advance(&mut run, 30);
    let zones: Vec<_> = members(&run, "api").map(|node| node.zone).collect();
    assert!(zones.len() > 3 && zones[1..].iter().all(|zone| *zone != zones[0]), "{zones:?}");
}

#[test]
fn requests_survive_the_loss_of_a_cache_from_the_palette() {
    let mut editor = draw("users --> api[api x2] --> db");
    let kind = Preset::search("redis")[0].kind.to_owned();
    let cache = Insertion { kind, neighbor: Some("api".to_owned()), ..Insertion::default() };
    editor.insert(&cache).unwrap();
    let mut run = start(&editor);
    act(&mut run, "kill", "cache");
    advance(&mut run, 10);
    assert!(count(&run, "sojourn") > 800);
    assert_eq!(errors(&run), 0);

    editor.connect("cache", "db").unwrap();
    assert!(!editor.tree().json().contains("breaker"), "a read-through cache keeps serving hits without its backend");
}
