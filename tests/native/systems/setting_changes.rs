//! A setting that changes during a run takes effect, or the change is refused with the reason.

use faultline::model::{Record, RecordKind};
use faultline::scenario::{Document, SimAction};
use faultline::sim::Value;

use super::scripted::{assert_holds, count, reboot, run_for, set, with_events};
use crate::shared::sim::{load_scenario, parse_document, secs, simulate, start_run};

fn document(body: &str) -> Document {
    parse_document(&format!("name = \"test\"\ntitle = \"Test\"\n{body}"))
}

fn timers_fired(records: &[Record], timer: &str) -> usize {
    records.iter().filter(|record| matches!(record.what, RecordKind::Timer { name } if name == timer)).count()
}

#[test]
fn fixed_setting_is_refused_once_the_node_has_started() {
    let mut run = start_run(document(r#"groups = [{ name = "branch", kind = "branch", startup = "1s" }]"#), 1);
    let change = |field: &str, value: f64| SimAction::Set {
        node: "new".to_owned(),
        field: field.to_owned(),
        value: Value::Number(value),
    };
    run.act(&SimAction::Add { what: "branch".to_owned(), name: Some("new".to_owned()) }, &mut ()).unwrap();
    assert_eq!(run.act(&change("initial_balance", 5.0), &mut ()), Ok(()));
    run.run_until(secs(2), &mut ());
    let reason = "\"initial_balance\" cannot be changed during a run, because it sets only the initial state";
    for name in ["initial_balance", "opens"] {
        assert_eq!(run.act(&change(name, 6.0), &mut ()), Err(reason.to_owned()));
    }
}

#[test]
fn scheduled_change_of_a_fixed_setting_is_reported_as_skipped() {
    for (scenario, node, setting, value) in
        [("the-body", "heart", "venous_volume", "2000"), ("log", "brokers", "partitions", "3")]
    {
        let document = with_events(load_scenario(scenario), &[("2s", &set(node, setting, value))]);
        let (run, _) = simulate(document, 1, secs(3));
        assert!(matches!(run.skipped(), [skipped] if skipped.invalid && skipped.reason.contains(setting)), "{setting}");
    }
}

#[test]
fn merkle_trees_follow_their_settings() {
    let no_scrubbing = [("scrub".to_owned(), Value::text("0s"))];
    for target in ["copies", "copy-2"] {
        for (field, value) in [("leaves", "16"), ("leaves", "1"), ("leaves", "128"), ("keys", "400")] {
            let document = load_scenario("merkle-trees").with_settings(&no_scrubbing).unwrap();
            let events = [("5s", &*set(target, field, value)), ("8s", &reboot("copy-2", false))];
            let (run, _) = run_for(with_events(document, &events), 60);
            assert_holds(&run, "rumour");
            assert_holds(&run, "converged");
        }
    }
}

#[test]
fn writer_follows_its_update_count_and_timeout() {
    let writer = || {
        document(
            r#"groups = [{ name = "writer", kind = "writer" }, { name = "store", kind = "store" }]
            links = [{ between = ["writer", "store"] }]"#,
        )
    };
    let more_updates = set("writer", "updates", "5");
    let (run, _) = run_for(with_events(writer(), &[("2s", &more_updates)]), 10);
    assert_eq!(count(&run, "sojourn"), 5);
    let events = [
        ("1s", r#"{ kill = { node = "store" } }"#),
        ("2s", &more_updates),
        ("3s", r#"{ restart = { node = "store" } }"#),
        ("4s", &set("writer", "timeout", r#""1s""#)),
    ];
    let (run, _) = run_for(with_events(writer(), &events), 10);
    assert_eq!(count(&run, "sojourn"), 5);
}

#[test]
fn sensor_follows_its_lifetime() {
    for (initial, changed, failures) in [("0s", "1s", 1), ("10s", "0s", 0)] {
        let sensor =
            format!(r#"groups = [{{ name = "sensor", kind = "sensor", config.mean_lifetime = "{initial}" }}]"#);
        let events = [("10ms", &*set("sensor", "mean_lifetime", &format!("\"{changed}\"")))];
        let (_, records) = run_for(with_events(document(&sensor), &events), 100);
        assert_eq!(timers_fired(&records, "wear-out"), failures, "from {initial} to {changed}");
    }
}

#[test]
fn member_starts_reconnecting() {
    let members = document(
        r#"groups = [{ name = "members", kind = "member", count = 2, config.reconnect = "0s" }]
        links = [{ between = ["members", "members"] }]"#,
    );
    let (_, records) = run_for(with_events(members, &[("2s", &set("members", "reconnect", r#""1s""#))]), 12);
    assert!((15..25).contains(&timers_fired(&records, "reconnect")));
}

#[test]
fn peer_follows_its_update_interval() {
    let peer = document(r#"groups = [{ name = "peer", kind = "peer", config.update_interval = "3600s" }]"#);
    let (_, records) = run_for(with_events(peer, &[("1s", &set("peer", "update_interval", r#""100ms""#))]), 11);
    assert!((70..130).contains(&timers_fired(&records, "random update")));
}

#[test]
fn download_in_progress_completes_when_the_size_is_raised() {
    let document = load_scenario("internet");
    let is_host = |group: &&faultline::scenario::Group| group.kind == "host";
    let changes: Vec<String> =
        document.groups.iter().filter(is_host).map(|host| set(&host.name, "size", "900")).collect();
    let abandoned = |events: &[(&str, &str)]| count(&run_for(with_events(document.clone(), events), 30).0, "given up");
    assert_eq!(abandoned(&[("6s", &changes.join(", "))]), abandoned(&[]));
}

#[test]
fn a_change_just_before_a_battle_does_not_skip_it() {
    for at in ["3500ms", "3900ms", "4s"] {
        let document = with_events(load_scenario("generals"), &[(at, &set("generals", "round", r#""500ms""#))]);
        let mut records = Vec::new();
        start_run(document, 1).run_until(secs(9), &mut records);
        let is_battle = |record: &&Record| matches!(record.what, RecordKind::Measure { name: "battles", .. });
        assert_eq!(records.iter().filter(is_battle).count(), 4, "{at}");
    }
}

#[test]
fn a_change_just_before_a_sample_does_not_skip_it() {
    let sensor_timers = |at: &str| {
        let mut run = start_run(with_events(load_scenario("voting"), &[(at, &set("sensors", "error", "1"))]), 1);
        let mut records: Vec<Record> = Vec::new();
        run.run_until(secs(5), &mut records);
        let sensor = run.world.find("sensor-1").unwrap();
        records.iter().filter(|record| record.node == sensor && matches!(record.what, RecordKind::Timer { .. })).count()
    };
    assert_eq!(sensor_timers("3960ms"), sensor_timers("3500ms"));
}

#[test]
fn a_ledger_without_deduplication_counts_every_effect() {
    let changes = [set("ledger", "unique", "false"), set("queue", "visibility", r#""500ms""#)];
    let mut run = start_run(with_events(load_scenario("queue"), &[("1ms", &changes[0]), ("1ms", &changes[1])]), 1);
    let mut records = Vec::new();
    run.run_until(secs(15), &mut records);
    let is_effect = |record: &&Record| matches!(record.what, RecordKind::Measure { name: "worked", .. });
    let ledger = run.world.node(run.world.find("ledger-1").unwrap()).unwrap().appearance();
    assert!(ledger.lines.iter().any(|(name, _)| *name == "took effect twice"));
    assert_eq!(*ledger.role, format!("{} effects", records.iter().filter(is_effect).count()));
}

#[test]
fn a_startup_setting_applies_at_the_next_start() {
    let kill = r#"{ kill = { node = "peers", disk = true } }"#;
    let change = r#"{ set = { node = "peers", field = "start", value = "20s" } }"#;
    let timers = [format!("{kill}, {change}"), format!("{change}, {kill}"), kill.to_owned()].map(|actions| {
        let document = document(&format!(
            r#"groups = [{{ name = "peers", kind = "peer", count = 5, config = {{ starts = true, round = "1s" }} }}]
            links = [{{ between = ["peers", "peers"] }}]
            events = [{{ at = "19s", then = [{actions}, {{ restart.node = "peers" }}] }}]"#
        ));
        assert_eq!(document.warnings(), []);
        let (run, records) = simulate(document, 1, secs(30));
        assert!(run.skipped().is_empty());
        records.iter().filter(|record| record.at == secs(20) && matches!(record.what, RecordKind::Timer { .. })).count()
    });
    assert!(timers[0] == timers[1] && timers[0] > timers[2], "{timers:?}");
}
