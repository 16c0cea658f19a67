//! Primary-backup replication.

use super::*;

fn primary_backup(acknowledge: &str, others: &[(&str, &str, Value)]) -> Document {
    let mut settings =
        vec![("manager", "acknowledge", Value::text(acknowledge)), ("clients", "rate", Value::Number(30.0))];
    settings.extend(others.iter().cloned());
    with_overrides("primary-backup", &settings)
}

#[test]
fn sync_and_semi_sync_replication_lose_no_writes_under_faults() {
    for acknowledge in ["all", "some"] {
        let mut document = primary_backup(acknowledge, &[]);
        add_fault_plan(&mut document, FAULTS, "servers", 2);
        add_fault_plan(&mut document, r#"["kill", "pause"]"#, "manager", 1);
        count_violations(&document, 0..6, 40, &[]);
    }
}

#[test]
fn replica_rejoins_without_violations_after_a_manager_pause() {
    let document = primary_backup("all", &[]);
    let mut run = Run::new(Rc::new(document), 2).unwrap();
    run.run_until(Time(5_000_000), &mut ());
    let (manager, server) = (owned("manager-1"), owned("server-3"));
    for action in [
        SimAction::Pause { node: manager.clone() },
        SimAction::Kill { node: server.clone(), disk: false },
        SimAction::Restart { node: server },
    ] {
        run.act(&action, &mut ()).unwrap();
    }
    // All replicas are up and connected, but none can rejoin.
    run.run_until(Time(15_000_000), &mut ());
    assert_eq!(run.violation_count(), 0, "{:?}", run.violations());
    run.act(&SimAction::Resume { node: manager }, &mut ()).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(20_000_000), &mut records);
    assert_eq!(run.violation_count(), 0, "{:?}", run.violations());
    let is_server_3 = |record: &&Record| run.world.name(record.node) == "server-3";
    let is_stored = |record: &&Record| matches!(&record.what, RecordKind::Fact(Event::Kept { .. }));
    assert!(records.iter().filter(is_server_3).filter(is_stored).count() > 0, "the replica catches up");
}

#[test]
fn async_failover_loses_acknowledged_writes() {
    let mut document = primary_backup("none", &[]);
    add_fault_plan(&mut document, r#"["kill"]"#, "servers", 1);
    let counts = count_violations(&document, 0..6, 40, &["primary", "regular", "one-copy"]);
    assert!(counts[0] >= 3 && counts[2] >= 1, "{counts:?}");
}

#[test]
fn acknowledging_before_replicating_is_detected() {
    let mut document = primary_backup("all", &[("servers", "answers", Value::text("early"))]);
    add_fault_plan(&mut document, r#"["kill"]"#, "servers", 1);
    let counts = count_violations(&document, 0..6, 40, &["primary", "regular", "one-copy"]);
    assert!(counts[0] >= 3, "{counts:?}");
}

#[test]
fn lagging_replica_violates_only_convergence() {
    for (forwards, should_diverge) in [("until-confirmed", false), ("once", true)] {
        let document = primary_backup("some", &[("servers", "forwards", Value::text(forwards))]);
        for seed in 0..6 {
            let mut run = Run::new(Rc::new(document.clone()), seed).unwrap();
            run.run_until(Time(5_000_000), &mut ());
            // The primary cannot reach one backup for 0.5 s. Every node can reach the manager.
            let pair = (owned("server-1"), owned("server-2"));
            run.act(&SimAction::Cut { between: pair.clone(), one_way: false }, &mut ()).expect("the nodes are linked");
            run.run_until(Time(5_500_000), &mut ());
            run.act(&SimAction::Heal { between: pair, one_way: false }, &mut ()).expect("the nodes are linked");
            // Leave time for the last writes to reach every replica.
            let rate = SimAction::Set { node: owned("clients"), field: owned("rate"), value: Value::Number(0.0) };
            run.run_until(Time(8_000_000), &mut ());
            run.act(&rate, &mut ()).unwrap();
            run.run_until(Time(15_000_000), &mut ());
            let mut checks: Vec<&str> = run.violations().iter().map(|violation| &*violation.check).collect();
            checks.dedup();
            let expected: &[&str] = if should_diverge { &["converged"] } else { &[] };
            assert_eq!(checks, expected, "{forwards}, seed {seed}: {:?}", run.violations());
        }
    }
}

#[test]
fn stale_primary_is_detected_and_a_lease_stops_it() {
    for (fencing, min_violations) in [("lease", 0), ("none", 3)] {
        let document = primary_backup("all", &[("servers", "fencing", Value::text(fencing))]);
        let mut violating_seeds = 0;
        for seed in 0..4 {
            let mut run = Run::new(Rc::new(document.clone()), seed).unwrap();
            run.run_until(Time(5_000_000), &mut ());
            // Cut each node from the manager in turn, since any of them may be the primary.
            for server in ["server-1", "server-2", "server-3"] {
                let pair = (owned(server), owned("manager"));
                run.act(&SimAction::Cut { between: pair.clone(), one_way: false }, &mut ())
                    .expect("the nodes are linked");
                let at = Time(run.world.now().0 + 4_000_000);
                run.run_until(at, &mut ());
                run.act(&SimAction::Heal { between: pair, one_way: false }, &mut ()).expect("the nodes are linked");
                let at = Time(run.world.now().0 + 3_000_000);
                run.run_until(at, &mut ());
            }
            violating_seeds += usize::from(run.violations().iter().any(|violation| &*violation.check == "primary"));
            assert!(fencing == "none" || run.violation_count() == 0, "seed {seed}: {:?}", run.violations());
        }
        assert!(violating_seeds >= min_violations, "{fencing}: {violating_seeds}");
    }
}
