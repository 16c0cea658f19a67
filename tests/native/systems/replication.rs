//! Quorums, primary-backup replication and CRDTs. Each keeps its guarantees under random faults, and the checks detect
//! each unsafe configuration.

use std::rc::Rc;

use crate::shared::golden;
use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::{Document, FaultPlan, Run, SimAction, Tree, builtin, schema};
use faultline::sim::{Dist, Micros, SortedMap, Time, Value, format_time};
use faultline::trace::describe_record;

fn keyword(text: &str) -> Value {
    Value::text(text)
}

/// Returns a built-in document with a group's settings overridden.
fn with_overrides(name: &str, settings: &[(&str, &str, Value)]) -> Document {
    let mut document = builtin(name).expect("it is built in");
    for (group, field, value) in settings {
        let group = document.groups.iter_mut().find(|candidate| candidate.name == *group).expect("the group is there");
        group.config.insert((*field).to_owned(), value.clone());
    }
    document
}

/// Adds a temporary fault plan for a group.
fn add_fault_plan(document: &mut Document, faults: &str, target: &str, max_faults: u32) {
    let text = format!(
        r#"{{"plan": {{"faults": {faults}, "targets": ["{target}"], "every": "3s", "repair": "2s", "most": {max_faults},
            "until": "25s"}}}}"#
    );
    let plans: SortedMap<String, FaultPlan> = schema::read(&Tree::from_json(&text).unwrap()).unwrap();
    document.plans.extend(plans.get("plan").cloned());
}

/// Runs the document and returns its violations.
fn violated_checks(document: &Document, seed: u64, seconds: u64) -> Vec<String> {
    let mut run = Run::new(Rc::new(document.clone()), seed).unwrap_or_else(|problems| panic!("{problems:?}"));
    run.run_until(Time(seconds * 1_000_000), &mut ());
    assert!(run.world.halted().is_none());
    let mut names: Vec<String> = run.violations().iter().map(|violation| violation.check.to_string()).collect();
    names.sort();
    names.dedup();
    names
}

/// Counts the seeds that violate each of the given checks, and asserts that no other check is violated.
fn count_violations(document: &Document, seeds: std::ops::Range<u64>, seconds: u64, allowed: &[&str]) -> Vec<usize> {
    let mut counts = vec![0; allowed.len()];
    for seed in seeds {
        for name in violated_checks(document, seed, seconds) {
            let index = allowed.iter().position(|candidate| *candidate == name);
            counts[index.unwrap_or_else(|| panic!("seed {seed}: {name} was violated"))] += 1;
        }
    }
    counts
}

const FAULTS: &str = r#"["kill", "isolate", "pause", "slow"]"#;

mod quorum {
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
                let mut run = Run::new(document.clone(), seed).expect("it is right");
                run.run_until(Time(30_000_000), &mut ());
                let count = |name| run.metrics.total(name).map_or(0, |summary| summary.count);
                let (reads, stale) = (count("reads"), count("stale reads"));
                let regular = run.violations().iter().all(|violation| *violation.check != *"regular");
                assert_eq!(stale == 0, regular, "R {r}, W {w}, seed {seed}: {stale} of {reads}");
                assert!(
                    reads > 300 && stale < reads / 2 && (regular || r + w < 4.0),
                    "R {r}, W {w}: {stale} of {reads}"
                );
            }
        }
    }

    #[test]
    fn coordinator_only_node_stores_no_replicas() {
        let text = include_str!("../../references/stale.toml").replace("repair = \"none\"", "repair = \"both\"");
        let text = text.replacen("length", "checks = [\"converged\"]\nlength", 1).replace("keys = 1,", "keys = 20,");
        let document = Document::from_toml(&text).unwrap_or_else(|problems| panic!("{problems:?}"));
        let mut run = Run::new(Rc::new(document), 1).expect("it is right");
        run.run_until(Time(20_000_000), &mut ());
        assert!(run.violations().is_empty(), "{:?}", run.violations());
        let keys = |name: &str| {
            let node = run.world.nodes().find(|(_, node)| *node.name == *name).map(|(_, node)| node.look().lines);
            node.expect(name).into_iter().find(|(line, _)| *line == "keys").map(|(_, keys)| keys)
        };
        let key_counts = ["writers-1", "readers-1", "replicas-1", "replicas-2", "replicas-3"].map(keys);
        assert_eq!(key_counts.map(Option::unwrap_or_default), ["0", "0", "20", "20", "20"]);
    }

    #[test]
    fn last_writer_wins_loses_acknowledged_writes_under_clock_skew() {
        let mut document = quorum(&[("versions", keyword("clock"))]);
        add_fault_plan(&mut document, FAULTS, "nodes", 2);
        count_violations(&document, 0..4, 40, &[]);
        let mut document = quorum(&[("versions", keyword("clock"))]);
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
        let mut document = quorum(&[("quorum", keyword("sloppy"))]);
        add_fault_plan(&mut document, r#"["isolate"]"#, "nodes", 3);
        let counts = count_violations(&document, 0..6, 40, &["regular", "one-copy"]);
        assert!(counts[0] >= 2, "{counts:?}");
    }

    #[test]
    fn replicas_diverge_without_hinted_handoff_and_repair() {
        let mut document =
            quorum(&[("handoff", Value::Flag(false)), ("read_back", Value::Flag(false)), ("repair", keyword("none"))]);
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
                group.config.insert("repair".to_owned(), keyword(repair));
                group.config.insert("handoff".to_owned(), Value::Flag(handoff));
                count_violations(&document, 0..2, 40, &["one-copy"]);
            }
        }
    }

    #[test]
    fn stalled_disk_write_is_not_a_violation() {
        let document = with_overrides("quorum", &[]);
        let mut run = Run::new(Rc::new(document), 5).expect("it has no problems");
        let disk = |delay| Some(Dist::Constant(delay));
        run.run_until(Time(3_000_000), &mut ());
        let slow = SimAction::Disk { node: owned("node-2"), latency: disk(Micros::secs(12)), full: None, sync: None };
        run.act(&slow, &mut ()).expect("it is there");
        // Long enough for a write to begin. The writes queued behind it take the normal time. Then writes stop.
        run.run_until(Time(4_500_000), &mut ());
        let restore = SimAction::Disk { node: owned("node-2"), latency: disk(Micros::ms(12)), full: None, sync: None };
        run.act(&restore, &mut ()).expect("it is there");
        for client in 1..=6 {
            run.act(&SimAction::Pause { node: format!("client-{client}") }, &mut ()).expect("it is there");
        }
        let mut records = Vec::new();
        run.run_until(Time(40_000_000), &mut records);
        let is_late_write = |record: &&Record| {
            record.at > Time(15_000_000) && matches!(&record.what, RecordKind::Fact(Event::Kept { .. }))
        };
        assert!(records.iter().filter(is_late_write).count() > 0, "the stalled write completes");
        assert_eq!(run.violation_count(), 0, "{:?}", run.violations());
    }

    #[test]
    fn version_vectors_keep_concurrent_writes_as_siblings() {
        let mut document = quorum(&[("versions", keyword("vector")), ("read_back", Value::Flag(false))]);
        add_fault_plan(&mut document, FAULTS, "nodes", 2);
        count_violations(&document, 0..4, 40, &["one-copy"]);
        let mut run = Run::new(Rc::new(document), 3).expect("it has no problems");
        let mut records = Vec::new();
        run.run_until(Time(30_000_000), &mut records);
        let has_siblings = |record: &&Record| matches!(&record.what, RecordKind::Fact(Event::Kept { told: description, .. }) if description.contains("and"));
        assert!(records.iter().filter(has_siblings).count() > 3, "concurrent writes become siblings");
    }
}

mod primary_backup {
    use super::*;

    fn primary_backup(acknowledge: &str, others: &[(&str, &str, Value)]) -> Document {
        let mut settings =
            vec![("manager", "acknowledge", keyword(acknowledge)), ("clients", "rate", Value::Number(30.0))];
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
        let mut run = Run::new(Rc::new(document), 2).expect("it has no problems");
        run.run_until(Time(5_000_000), &mut ());
        let (manager, server) = (owned("manager-1"), owned("server-3"));
        for action in [
            SimAction::Pause { node: manager.clone() },
            SimAction::Kill { node: server.clone(), disk: false },
            SimAction::Restart { node: server },
        ] {
            run.act(&action, &mut ()).expect("it is there");
        }
        // All replicas are up and connected, but none can rejoin.
        run.run_until(Time(15_000_000), &mut ());
        assert_eq!(run.violation_count(), 0, "{:?}", run.violations());
        run.act(&SimAction::Resume { node: manager }, &mut ()).expect("it is there");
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
        let mut document = primary_backup("all", &[("servers", "answers", keyword("early"))]);
        add_fault_plan(&mut document, r#"["kill"]"#, "servers", 1);
        let counts = count_violations(&document, 0..6, 40, &["primary", "regular", "one-copy"]);
        assert!(counts[0] >= 3, "{counts:?}");
    }

    #[test]
    fn lagging_replica_violates_only_convergence() {
        for (forwards, should_diverge) in [("until-confirmed", false), ("once", true)] {
            let document = primary_backup("some", &[("servers", "forwards", keyword(forwards))]);
            for seed in 0..6 {
                let mut run = Run::new(Rc::new(document.clone()), seed).expect("it has no problems");
                run.run_until(Time(5_000_000), &mut ());
                // The primary cannot reach one backup for 0.5 s. Every node can reach the manager.
                let pair = (owned("server-1"), owned("server-2"));
                run.act(&SimAction::Cut { between: pair.clone(), one_way: false }, &mut ()).expect("they are linked");
                run.run_until(Time(5_500_000), &mut ());
                run.act(&SimAction::Heal { between: pair, one_way: false }, &mut ()).expect("they are linked");
                // Leave time for the last writes to reach every replica.
                let rate = SimAction::Set { node: owned("clients"), field: owned("rate"), value: Value::Number(0.0) };
                run.run_until(Time(8_000_000), &mut ());
                run.act(&rate, &mut ()).expect("it has a rate");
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
            let document = primary_backup("all", &[("servers", "fencing", keyword(fencing))]);
            let mut violating_seeds = 0;
            for seed in 0..4 {
                let mut run = Run::new(Rc::new(document.clone()), seed).expect("it has no problems");
                run.run_until(Time(5_000_000), &mut ());
                // Cut each node from the manager in turn, since any of them may be the primary.
                for server in ["server-1", "server-2", "server-3"] {
                    let pair = (owned(server), owned("manager"));
                    run.act(&SimAction::Cut { between: pair.clone(), one_way: false }, &mut ())
                        .expect("they are linked");
                    let at = Time(run.world.now().0 + 4_000_000);
                    run.run_until(at, &mut ());
                    run.act(&SimAction::Heal { between: pair, one_way: false }, &mut ()).expect("they are linked");
                    let at = Time(run.world.now().0 + 3_000_000);
                    run.run_until(at, &mut ());
                }
                violating_seeds +=
                    usize::from(run.violations().iter().any(|violating_seeds| &*violating_seeds.check == "primary"));
                assert!(fencing == "none" || run.violation_count() == 0, "seed {seed}: {:?}", run.violations());
            }
            assert!(violating_seeds >= min_violations, "{fencing}: {violating_seeds}");
        }
    }
}

mod crdt {
    use super::*;

    #[test]
    fn crdts_converge_under_faults() {
        let mut document = with_overrides("crdt", &[]);
        add_fault_plan(&mut document, FAULTS, "replicas", 3);
        count_violations(&document, 0..10, 45, &[]);
    }

    /// Runs one script on our CRDTs and the `crdts` crate. The visible state must match at every step.
    #[test]
    fn crdts_match_the_crdts_crate_on_the_same_script() {
        use crdts::{CmRDT as _, CvRDT as _, GCounter, LWWReg, Orswot, PNCounter};
        use faultline::sim::{NodeId, RngPurpose, RngStream};
        use faultline::systems::crdt::protocol::{CounterMerge, CrdtOptions, SetKind, State, Update};

        #[derive(Clone, Default)]
        struct ReferenceState {
            counter: GCounter<u32>,
            stock: PNCounter<u32>,
            set: Orswot<u64, u32>,
            register: LWWReg<u64, (u64, u32)>,
        }
        let config = CrdtOptions { counting: CounterMerge::Merge, removing: SetKind::Observed };
        let mut rng = RngStream::new(11, RngPurpose::Faults);
        let (mut ours, mut theirs) = (vec![State::default(); 4], vec![ReferenceState::default(); 4]);
        for step in 1..4_000_u64 {
            let (me, choice, element) = (rng.below(4) as usize, rng.below(8), rng.below(5));
            let (actor, number) = (me as u32, rng.below(9));
            let (our, their) = (&mut ours[me], &mut theirs[me]);
            let update = match choice {
                0 => {
                    let op = their.counter.inc_many(actor, number);
                    their.counter.apply(op);
                    Update::Count(number)
                }
                1 => {
                    let op = their.stock.dec_many(actor, number);
                    their.stock.apply(op);
                    Update::Change(-(number as i64))
                }
                2 => {
                    let op = their.stock.inc_many(actor, number);
                    their.stock.apply(op);
                    Update::Change(number as i64)
                }
                3 | 4 => {
                    let op = their.set.add(element, their.set.read_ctx().derive_add_ctx(actor));
                    their.set.apply(op);
                    Update::Insert(element)
                }
                5 => {
                    let op = their.set.rm(element, their.set.contains(&element).derive_rm_ctx());
                    their.set.apply(op);
                    Update::Remove(element)
                }
                6 => {
                    // With clock skew, a write may carry an outdated timestamp.
                    let at = step + 40 * u64::from(actor);
                    their.register.update(step, (at, actor));
                    Update::Write { at, value: step }
                }
                _ => {
                    let other = rng.below(4) as usize;
                    let (from, from_theirs) = (ours[other].clone(), theirs[other].clone());
                    ours[me].merge(&from, config);
                    let their = &mut theirs[me];
                    their.counter.merge(from_theirs.counter);
                    their.stock.merge(from_theirs.stock);
                    their.set.merge(from_theirs.set);
                    their.register.merge(from_theirs.register);
                    continue;
                }
            };
            our.update(NodeId(actor), step, update, config);
            let (our, their) = (ours[me].values(), &theirs[me]);
            let mut set: Vec<u64> = their.set.read().val.into_iter().collect();
            set.sort_unstable();
            assert_eq!(our.counter.to_string(), their.counter.read().to_string(), "step {step}");
            assert_eq!(our.stock.to_string(), their.stock.read().to_string(), "step {step}");
            assert_eq!(our.set[..], set[..], "step {step}");
            assert_eq!(our.register.unwrap_or(0), their.register.val, "step {step}");
        }
    }

    #[test]
    fn overwriting_counter_and_tag_dropping_set_are_detected() {
        for (field, bug) in [("counting", "overwrite"), ("removing", "for-ever")] {
            let document = with_overrides("crdt", &[("replicas", field, keyword(bug))]);
            assert_eq!(count_violations(&document, 0..4, 30, &["crdt"]), [4], "{bug}");
        }
    }
}

/// Returns the transcript of an interval, without timers and redundant records.
fn transcript(document: &Document, seed: u64, actions: &[(u64, SimAction)], from: Micros, until: Micros) -> String {
    let mut run = Run::new(Rc::new(document.clone()), seed).expect("it has no problems");
    let mut records = Vec::new();
    for (ms, action) in actions {
        run.run_until(Time(ms * 1_000), &mut records);
        run.act(action, &mut records).unwrap_or_else(|error| panic!("{action:?}: {error}"));
    }
    run.run_until(Time(until.0), &mut records);
    let mut text = String::new();
    for record in &records {
        let is_routine = matches!(
            record.what,
            RecordKind::Sent { .. }
                | RecordKind::Timer { .. }
                | RecordKind::Served { .. }
                | RecordKind::Measure { .. }
                | RecordKind::Written { .. }
        );
        if record.at >= Time(from.0) && !is_routine {
            text.push_str(&format!("{} {}\n", format_time(record.at), describe_record(record, &run.world)));
        }
    }
    for violation in run.violations().iter() {
        text.push_str(&format!("broken: {}\n", violation.told));
    }
    text
}

fn owned(name: &str) -> String {
    name.to_owned()
}

#[test]
fn hinted_handoff_repairs_a_returning_replica() {
    let settings = [
        ("clients", "rate", Value::Number(1.0)),
        ("clients", "keys", Value::Number(1.0)),
        ("clients", "reads", Value::Number(0.4)),
        ("nodes", "n", Value::Number(3.0)),
        ("nodes", "beat", keyword("2s")),
    ];
    let mut document = with_overrides("quorum", &settings);
    document.groups[0].count = 1;
    document.groups[1].count = 3;
    let actions = [
        (1_500, SimAction::Kill { node: owned("node-2"), disk: false }),
        (4_000, SimAction::Restart { node: owned("node-2") }),
    ];
    let text = transcript(&document, 5, &actions, Micros::ms(900), Micros::ms(8_000));
    golden::compare("replication/quorum-hints.txt", include_str!("../../golden/replication/quorum-hints.txt"), &text);
}

#[test]
fn transcript_of_a_primary_crash_during_a_write() {
    for (acknowledge, name, expected) in [
        ("all", "primary-synchronous", include_str!("../../golden/replication/primary-synchronous.txt")),
        ("none", "primary-asynchronous", include_str!("../../golden/replication/primary-asynchronous.txt")),
    ] {
        let settings = [
            ("clients", "rate", Value::Number(6.0)),
            ("clients", "keys", Value::Number(1.0)),
            ("clients", "reads", Value::Number(0.2)),
            ("clients", "compares", Value::Number(0.0)),
            ("manager", "acknowledge", keyword(acknowledge)),
        ];
        let mut document = with_overrides("primary-backup", &settings);
        document.groups[0].count = 2;
        let actions = [(2_240, SimAction::Kill { node: owned("server-1"), disk: false })];
        let text = transcript(&document, 7, &actions, Micros::ms(2_100), Micros::ms(3_200));
        golden::compare(&format!("replication/{name}.txt"), expected, &text);
    }
}

#[test]
fn partitioned_replica_merges_missed_updates() {
    let mut document = with_overrides("crdt", &[("replicas", "gossip", keyword("700ms"))]);
    document.groups[0].count = 3;
    document.load.iter_mut().for_each(|load| load.steps.iter_mut().for_each(|step| step.value = Value::Number(0.7)));
    let isolate = SimAction::Isolate { node: owned("replica-2") };
    let actions = [(2_000, isolate), (5_000, SimAction::Rejoin { node: owned("replica-2") })];
    let text = transcript(&document, 4, &actions, Micros::ms(1_900), Micros::ms(7_500));
    golden::compare("replication/crdt-cut.txt", include_str!("../../golden/replication/crdt-cut.txt"), &text);
}
