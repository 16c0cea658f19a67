//! Quorum replication.

use super::*;

fn quorum(settings: &[(&str, Value)]) -> Document {
    let settings: Vec<_> = settings.iter().map(|(field, value)| ("nodes", *field, value.clone())).collect();
    let mut document = with_overrides("quorum", &settings);
    let clients = document.groups.iter_mut().find(|group| group.name == "clients").expect("clients");
    clients.count = 10;
    document
}

#[test]
fn overlapping_quorums_with_write_back_are_linearizable_under_faults() {
    let mut document = quorum(&[]);
    add_fault_plan(&mut document, FAULTS, "nodes", 2);
    count_violations(&document, 0..6, 40, &[]);
}

#[test]
fn quorums_without_write_back_are_regular_but_not_linearizable() {
    let document = quorum(&[("read_back", Value::Flag(false))]);
    // Two reads must overlap one write in a specific order, which is rare.
    let counts = count_violations(&document, 0..6, 40, &["one-copy"]);
    assert!(counts[0] >= 1, "{counts:?}");
}

#[test]
fn non_overlapping_quorums_return_stale_reads() {
    for (r, w) in [(1.0, 2.0), (2.0, 1.0), (1.0, 1.0)] {
        let settings = [("r", Value::Number(r)), ("w", Value::Number(w)), ("read_back", Value::Flag(false))];
        let counts = count_violations(&quorum(&settings), 0..4, 30, &["regular", "one-copy"]);
        assert!(counts[0] >= 2 && counts[1] >= 2, "R {r}, W {w}: {counts:?}");
    }
}

#[test]
fn stale_reads_occur_exactly_in_runs_that_violate_regularity() {
    for (r, w) in [(1.0, 1.0), (1.0, 2.0), (2.0, 2.0), (1.0, 3.0)] {
        let document = Rc::new(quorum(&[("r", Value::Number(r)), ("w", Value::Number(w))]));
        for seed in 0..3 {
            let mut run = Run::new(document.clone(), seed).unwrap();
            run.run_until(Time(30_000_000), &mut ());
            let count = |name| run.metrics.total(name).map_or(0, |summary| summary.count);
            let (reads, stale) = (count("reads"), count("stale reads"));
            let regular = run.violations().iter().all(|violation| *violation.check != *"regular");
            assert_eq!(stale == 0, regular, "R {r}, W {w}, seed {seed}: {stale} of {reads}");
            assert!(reads > 300 && stale < reads / 2 && (regular || r + w < 4.0), "R {r}, W {w}: {stale} of {reads}");
        }
    }
}

#[test]
fn coordinator_only_node_stores_no_replicas() {
    let text = include_str!("../../../references/stale.toml").replace("repair = \"none\"", "repair = \"both\"");
    let text = text.replacen("length", "checks = [\"converged\"]\nlength", 1).replace("keys = 1,", "keys = 20,");
    let document = Document::from_toml(&text).unwrap_or_else(|problems| panic!("{problems:?}"));
    let mut run = Run::new(Rc::new(document), 1).unwrap();
    run.run_until(Time(20_000_000), &mut ());
    assert!(run.violations().is_empty(), "{:?}", run.violations());
    let keys = |name: &str| {
        let node = run.world.nodes().find(|(_, node)| *node.name == *name).map(|(_, node)| node.appearance().lines);
        node.expect(name).into_iter().find(|(line, _)| *line == "keys").map(|(_, keys)| keys)
    };
    let key_counts = ["writers-1", "readers-1", "replicas-1", "replicas-2", "replicas-3"].map(keys);
    assert_eq!(key_counts.map(Option::unwrap_or_default), ["0", "0", "20", "20", "20"]);
}

#[test]
fn last_writer_wins_loses_acknowledged_writes_under_clock_skew() {
    let mut document = quorum(&[("versions", Value::text("clock"))]);
    add_fault_plan(&mut document, FAULTS, "nodes", 2);
    count_violations(&document, 0..4, 40, &[]);
    let mut document = quorum(&[("versions", Value::text("clock"))]);
    add_fault_plan(&mut document, r#"["skew"]"#, "nodes", 1);
    let counts = count_violations(&document, 0..4, 40, &["regular", "one-copy"]);
    assert!(counts[0] >= 3 && counts[1] >= 3, "{counts:?}");
    // A writer that first reads the highest version does not depend on clocks.
    let mut document = quorum(&[]);
    add_fault_plan(&mut document, r#"["skew"]"#, "nodes", 1);
    count_violations(&document, 0..4, 40, &[]);
}

#[test]
fn sloppy_quorums_do_not_guarantee_overlap() {
    let mut document = quorum(&[("quorum", Value::text("sloppy"))]);
    add_fault_plan(&mut document, r#"["isolate"]"#, "nodes", 3);
    let counts = count_violations(&document, 0..6, 40, &["regular", "one-copy"]);
    assert!(counts[0] >= 2, "{counts:?}");
}

#[test]
fn replicas_diverge_without_hinted_handoff_and_repair() {
    let mut document =
        quorum(&[("handoff", Value::Flag(false)), ("read_back", Value::Flag(false)), ("repair", Value::text("none"))]);
    add_fault_plan(&mut document, r#"["kill"]"#, "nodes", 2);
    let clients = document.groups.iter_mut().find(|group| group.name == "clients").expect("clients");
    clients.config.insert("keys".to_owned(), Value::Number(60.0));
    let counts = count_violations(&document, 0..4, 40, &["converged", "regular", "one-copy"]);
    assert!(counts[0] >= 3, "{counts:?}");
    for repair in ["reads", "exchange", "both"] {
        for handoff in [false, true] {
            // Read repair alone fixes only the keys that are read, so convergence time is unbounded.
            if repair == "reads" {
                continue;
            }
            let group = document.groups.iter_mut().find(|group| group.name == "nodes").expect("nodes");
            group.config.insert("repair".to_owned(), Value::text(repair));
            group.config.insert("handoff".to_owned(), Value::Flag(handoff));
            count_violations(&document, 0..2, 40, &["one-copy"]);
        }
    }
}

#[test]
fn stalled_disk_write_is_not_a_violation() {
    let document = with_overrides("quorum", &[]);
    let mut run = Run::new(Rc::new(document), 5).unwrap();
    let disk = |delay| Some(Dist::Constant(delay));
    run.run_until(Time(3_000_000), &mut ());
    let slow = SimAction::Disk { node: owned("node-2"), latency: disk(Micros::secs(12)), full: None, sync: None };
    run.act(&slow, &mut ()).unwrap();
    // Long enough for a write to begin. The writes queued behind it take the normal time. Then writes stop.
    run.run_until(Time(4_500_000), &mut ());
    let restore = SimAction::Disk { node: owned("node-2"), latency: disk(Micros::ms(12)), full: None, sync: None };
    run.act(&restore, &mut ()).unwrap();
    for client in 1..=6 {
        run.act(&SimAction::Pause { node: format!("client-{client}") }, &mut ()).unwrap();
    }
    let mut records = Vec::new();
    run.run_until(Time(40_000_000), &mut records);
    let is_late_write =
        |record: &&Record| record.at > Time(15_000_000) && matches!(&record.what, RecordKind::Fact(Event::Kept { .. }));
    assert!(records.iter().filter(is_late_write).count() > 0, "the stalled write completes");
    assert_eq!(run.violation_count(), 0, "{:?}", run.violations());
}

#[test]
fn version_vectors_keep_concurrent_writes_as_siblings() {
    let mut document = quorum(&[("versions", Value::text("vector")), ("read_back", Value::Flag(false))]);
    add_fault_plan(&mut document, FAULTS, "nodes", 2);
    count_violations(&document, 0..4, 40, &["one-copy"]);
    let mut run = Run::new(Rc::new(document), 3).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(30_000_000), &mut records);
    let has_siblings = |record: &&Record| matches!(&record.what, RecordKind::Fact(Event::Kept { told: description, .. }) if description.contains("and"));
    assert!(records.iter().filter(has_siblings).count() > 3, "concurrent writes become siblings");
}
