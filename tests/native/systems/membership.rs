//! Membership and gossip: SWIM, heartbeats and the accrual detector under faults and injected bugs, their published
//! results, and rumor mongering.

use std::rc::Rc;

use faultline::model::{Event, Record, RecordKind, Violation};
use faultline::scenario::{Document, Run};
use faultline::sim::{NodeId, Time};
use faultline::systems::membership::swim::MemberStatus;

use crate::shared::sim::parse_document;
use crate::shared::{assert_golden, binary};

/// Builds a document of members that all know one another, with these settings and extra text.
fn member_group(count: u32, config: &str, extra: &str) -> String {
    format!(
        "name = \"group\"\ntitle = \"A group\"\nlength = \"60s\"\nchecks = [\"membership\", \"messages\"]\n\
         [[groups]]\nname = \"members\"\nprefix = \"m\"\nkind = \"member\"\ncount = {count}\nconfig = {{ {config} }}\n\
         [[links]]\nbetween = [\"members\", \"members\"]\ndelay.lognormal = {{ median = \"20ms\", p99 = \"50ms\" }}\n{extra}"
    )
}

/// Returns a scheduled event.
fn scheduled_action(at: &str, action: &str) -> String {
    format!("[[events]]\nat = \"{at}\"\nthen = [{action}]\n")
}

/// Runs a document up to the given time.
fn run(text: &str, seed: u64, until: u64) -> (Run, Vec<Record>) {
    let document = parse_document(text);
    let mut run = Run::new(Rc::new(document), seed).unwrap();
    let mut records = Vec::new();
    run.run_until(Time(until * 1_000_000), &mut records);
    (run, records)
}

fn violation_messages(run: &Run) -> Vec<String> {
    run.violations().iter().map(|Violation { told: message, .. }| message.to_string()).collect()
}

/// Returns the status changes that members detected on their own, with their times.
fn detections(records: &[Record], wanted: MemberStatus) -> Vec<(Time, NodeId, NodeId)> {
    let mut events = Vec::new();
    for record in records {
        if let RecordKind::Fact(Event::Believes { node, standing: status, from: None, .. }) = &record.what
            && *status == wanted
        {
            events.push((record.at, record.node, *node));
        }
    }
    events
}

const TIME_BOUNDS: &str = "forgives = \"2s\", detects = \"30s\"";

#[test]
fn swim_detects_crashes_refutes_pauses_and_probes_around_cut_links() {
    for seed in 1..=20 {
        let kill = scheduled_action("10s", "{ kill = { node = \"m-3\" } }");
        let pause = scheduled_action("10s", "{ pause = { node = \"m-3\" } }")
            + &scheduled_action("11.9s", "{ resume = { node = \"m-3\" } }");
        let cut = scheduled_action("10s", "{ cut = { between = [\"m-3\", \"m-5\"] } }");
        for (label, actions, declared) in [("kill", kill, true), ("pause", pause, false), ("cut", cut, false)] {
            let (run, records) = run(&member_group(12, TIME_BOUNDS, &actions), seed, 60);
            assert_eq!(violation_messages(&run), Vec::<String>::new(), "{label}, seed {seed}");
            assert_eq!(!detections(&records, MemberStatus::Faulty).is_empty(), declared, "{label}, seed {seed}");
        }
    }
}

/// Returns the first violation of each of 20 seeds that has one.
fn first_violations(text: &str) -> Vec<Violation> {
    (1..=20).filter_map(|seed| run(text, seed, 60).0.violations().first().cloned()).collect()
}

#[test]
fn each_injected_bug_is_detected() {
    let pause = scheduled_action("10s", "{ pause = { node = \"m-3\" } }")
        + &scheduled_action("11.9s", "{ resume = { node = \"m-3\" } }");
    let cut = scheduled_action("10s", "{ cut = { between = [\"m-3\", \"m-5\"] } }");
    let kill = scheduled_action("10s", "{ kill = { node = \"m-3\" } }");
    let inaccurate: &[&str] = &["false-positive", "premature-declaration", "unrecognized-member"];
    for (config, actions, expected) in [
        // The paused member is removed from the group.
        ("suspicion = \"none\"", &pause, inaccurate),
        // The member responds but is still declared failed.
        ("raising = \"kept\"", &pause, inaccurate),
        // Another member responds on its behalf.
        ("raising = \"others\"", &pause, &["forged-incarnation"]),
        // No indirect probes are sent.
        ("suspicion = \"none\", indirect = 0", &cut, &["false-positive"]),
        // Two periods without a message are common.
        ("detector = \"heartbeats\", missed = 2", &pause, &["premature-declaration"]),
        ("detector = \"heartbeats\"", &cut, &["false-positive"]),
        // The timeout is so long that no member is ever declared failed.
        ("detector = \"heartbeats\", missed = 100", &kill, &["undetected-failure"]),
        ("detector = \"phi\", threshold = 1.0, deviation = \"0s\"", &String::new(), inaccurate),
    ] {
        let violations = first_violations(&member_group(12, &format!("{TIME_BOUNDS}, {config}"), actions));
        let first = violations.first().expect(config);
        println!("{config}: {} of 20, {}", violations.len(), first.told);
        assert!(expected.contains(&first.kind.name()), "{config}: {first:?}");
        assert!(*actions != kill || first.told.contains("m-3"), "the crashed member is named: {first:?}");
    }
    // Controls for two of these: the cut link is harmless with indirect probes, and also with suspicion.
    for config in ["suspicion = \"none\"", "indirect = 0"] {
        assert_eq!(first_violations(&member_group(12, &format!("{TIME_BOUNDS}, {config}"), &cut)), [], "{config}");
    }
}

/// Returns every live member's final view, omitting the members that it considers alive.
fn non_alive_entries(run: &Run) -> Vec<String> {
    let mut entries = Vec::new();
    for (_, node) in run.world.nodes() {
        for (name, value) in
            node.appearance().lines.iter().filter(|(name, _)| ["suspected", "failed", "left"].contains(name))
        {
            entries.push(format!("{}: {name} {}", node.name, run.world.expand_names(value)));
        }
    }
    entries
}

#[test]
fn group_merges_after_a_partition_heals() {
    let sides = "[[\"m-1\", \"m-2\", \"m-3\", \"m-4\"], [\"m-5\", \"m-6\", \"m-7\", \"m-8\"]]";
    let actions = scheduled_action("5s", &format!("{{ partition = {{ sides = {sides} }} }}"))
        + &scheduled_action("30s", "{ heal-all = {} }");
    for seed in 1..=10 {
        let (partitioned, _) = run(&member_group(8, TIME_BOUNDS, &actions), seed, 30);
        assert_eq!(
            non_alive_entries(&partitioned).len(),
            8,
            "seed {seed}: each member declares the other side failed: {:?}",
            non_alive_entries(&partitioned)
        );
        let (merged, _) = run(&member_group(8, TIME_BOUNDS, &actions), seed, 90);
        assert_eq!((violation_messages(&merged), non_alive_entries(&merged)), (vec![], vec![]), "seed {seed}");
        // With the protocol as published, the halves would never merge.
        let (unmerged, _) = run(&member_group(8, &format!("{TIME_BOUNDS}, reconnect = \"0s\""), &actions), seed, 90);
        assert!(
            unmerged
                .violations()
                .iter()
                .any(|found| found.kind.name() == "unrecognized-member" && found.told.ends_with("faulty")),
            "seed {seed}: {:?}",
            violation_messages(&unmerged)
        );
    }
}

#[test]
fn members_can_join_and_leave() {
    for seed in 1..=10 {
        let config = format!("{TIME_BOUNDS}, start = \"alone\"");
        let actions = scheduled_action("20s", "{ set = { node = \"m-2\", field = \"member\", value = false } }");
        let (run, records) = run(&member_group(9, &config, &actions), seed, 60);
        assert_eq!(violation_messages(&run), Vec::<String>::new(), "seed {seed}");
        let declared = detections(&records, MemberStatus::Faulty);
        assert!(declared.is_empty(), "seed {seed}: a member that leaves is not declared failed: {declared:?}");
        let entries = non_alive_entries(&run);
        assert!(entries.len() == 8 && entries.iter().all(|entry| entry.ends_with("left m-2")), "{entries:?}");
    }
}

/// Returns the mean and three times its standard error.
fn mean_and_margin(values: &[f64]) -> (f64, f64) {
    let count = values.len() as f64;
    let mean = values.iter().sum::<f64>() / count;
    let variance = values.iter().map(|value| (value - mean) * (value - mean)).sum::<f64>() / (count - 1.0);
    (mean, 3.0 * (variance / count).sqrt())
}

/// Without faults, a member's load per period is one ping and one ack, regardless of group size (section 3.2 of the
/// paper). With heartbeats it is n − 1 messages.
#[test]
fn per_member_message_load_is_independent_of_group_size() {
    let load_per_member = |count: u32, config: &str| {
        let (_, records) = run(&member_group(count, &format!("period = \"1s\", {TIME_BOUNDS}, {config}"), ""), 3, 40);
        let sent = |record: &&Record| matches!(record.what, RecordKind::Sent { .. }) && record.at >= Time(10_000_000);
        records.iter().filter(sent).count() as f64 / f64::from(count) / 30.0
    };
    for count in [4, 16, 64] {
        let (swim, heartbeats) =
            (load_per_member(count, "detector = \"swim\""), load_per_member(count, "detector = \"heartbeats\""));
        assert!((swim - 2.0).abs() < 0.05, "{count} members: {swim} messages per member per period");
        assert!(
            (heartbeats - f64::from(count - 1)).abs() < 0.05,
            "{count} members: {heartbeats} messages per member per period"
        );
    }
}

/// Dissemination time is logarithmic in the group size (section 4.1): each doubling adds about the same time.
#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_updates_disseminate_in_logarithmic_time() {
    let periods = |count: u32| {
        let config = "period = \"1s\", suspicion = \"none\", phase = \"together\", indirect = 0";
        let kill = scheduled_action("5s", "{ kill = { node = \"m-1\" } }");
        let mut times = Vec::new();
        for seed in 1..=12 {
            let (run, records) = run(&member_group(count, config, &kill), seed, 40);
            let is_failure_update = |record: &&Record| {
                matches!(
                    record.what,
                    RecordKind::Fact(Event::Believes { node: NodeId(0), standing: MemberStatus::Faulty, .. })
                )
            };
            let arrivals: Vec<u64> = records.iter().filter(is_failure_update).map(|record| record.at.0).collect();
            assert_eq!(
                arrivals.len() as u32,
                count - 1,
                "seed {seed}: the update reaches all {count} members: {:?}",
                violation_messages(&run)
            );
            times.push((arrivals[arrivals.len() - 1] - arrivals[0]) as f64 / 1e6);
        }
        mean_and_margin(&times).0
    };
    let times: Vec<f64> = [8, 16, 32, 64, 128].into_iter().map(periods).collect();
    println!("periods to reach all of 8, 16, 32, 64, 128 members: {times:?}");
    // Updates travel on both the ping and the ack, so the informed members double every half period.
    for (count, pair) in [16, 32, 64, 128].into_iter().zip(times.windows(2)) {
        assert!(pair[1] - pair[0] < 1.5, "doubling to {count} members: {pair:?}");
    }
    assert!(
        times[4] < 7.0 && times[4] < 4.0 * times[0],
        "16 times the members take less than 4 times as long: {times:?}"
    );
}

/// One of n members crashes. In each period each of the others pings any of the n − 1 others, so the periods until
/// the first detection are geometric with p = 1 − (1 − 1/(n−1))^(n−1); the mean tends to e/(e − 1) (section 3.1 of the
/// paper). Tolerance: three standard errors of 600 and 200 runs.
#[test]
fn crash_detection_time_matches_the_swim_paper() {
    for (count, runs, published) in [(10, 600, 1.530_080), (55, 200, 1.573_432)] {
        let config = "period = \"1s\", order = \"random\", suspicion = \"none\", indirect = 0, phase = \"together\"";
        let text = member_group(count, config, &scheduled_action("3500ms", "{ kill = { node = \"m-1\" } }"))
            .replace("checks = [\"membership\", \"messages\"]", "checks = []")
            .replace("{ median = \"20ms\", p99 = \"50ms\" }", "{ median = \"1ms\", p99 = \"2ms\" }");
        let document = Rc::new(Document::from_toml(&text).unwrap());
        let mut periods = Vec::new();
        for seed in 1..=runs {
            let mut run = Run::new(document.clone(), seed).unwrap();
            let mut records = Vec::new();
            while detections(&records, MemberStatus::Faulty).is_empty() {
                records.clear();
                run.step(&mut records);
            }
            // Periods begin just after whole seconds, so a ping unanswered at 4 s is detected at 5 s.
            periods.push((run.world.now().0 / 1_000_000 - 4) as f64);
        }
        let (mean, margin) = mean_and_margin(&periods);
        println!("n = {count}: {mean} ± {margin} periods, published {published}");
        assert!((mean - published).abs() < margin, "n = {count}: {mean} ± {margin}");
    }
}

/// Returns a document's transcript, filtered to the relevant records.
fn transcript(text: &str, arguments: &[&str]) -> String {
    let kinds = "sent,lost,crashed,paused,resumed,cut,healed,suspected,declared,learned,refuted,incarnated";
    binary::trace(text, &[&["--kind", kinds], arguments].concat())
}

/// Five members with constant delays.
fn five_members(config: &str, actions: &str) -> String {
    member_group(5, &format!("period = \"1s\", timeout = \"300ms\", patience = 1, {config}"), actions)
        .replace("delay.lognormal = { median = \"20ms\", p99 = \"50ms\" }", "delay.constant = \"10ms\"")
}

#[test]
fn transcript_of_a_crash() {
    let text = five_members("", &scheduled_action("2s", "{ kill = { node = \"m-3\" } }"));
    assert_golden!("membership/crash.txt", transcript(&text, &["--from", "2s", "--until", "7s"]));
}

#[test]
fn transcript_of_a_pause_and_refutation() {
    let actions = scheduled_action("2s", "{ pause = { node = \"m-3\" } }")
        + &scheduled_action("4200ms", "{ resume = { node = \"m-3\" } }");
    assert_golden!(
        "membership/refuted.txt",
        transcript(&five_members("", &actions), &["--from", "2s", "--until", "5s"])
    );
}

#[test]
fn transcript_of_an_indirect_probe_around_a_cut_link() {
    let actions = scheduled_action("2s", "{ cut = { between = [\"m-2\", \"m-3\"] } }");
    assert_golden!(
        "membership/indirect.txt",
        transcript(&five_members("indirect = 2", &actions), &["--from", "2s", "--until", "5s"])
    );
}

#[test]
fn transcript_of_a_member_rejoining_after_being_declared_failed() {
    let actions = scheduled_action("2s", "{ isolate = { node = \"m-3\" } }")
        + &scheduled_action("9s", "{ rejoin = { node = \"m-3\" } }");
    assert_golden!(
        "membership/comes-back.txt",
        transcript(&five_members("", &actions), &["--from", "9s", "--until", "14s", "--node", "m-3"])
    );
}

/// Six gossiping nodes with constant delays.
fn six_peers(config: &str, actions: &str) -> String {
    format!(
        "name = \"six\"\ntitle = \"Six\"\nlength = \"60s\"\nchecks = [\"rumour\", \"messages\"]\n\
         [[groups]]\nname = \"peers\"\nprefix = \"p\"\nkind = \"peer\"\ncount = 6\nconfig = {{ starts = true, \
         stop = \"counter\", {config} }}\n[[links]]\nbetween = [\"peers\", \"peers\"]\ndelay.constant = \"10ms\"\n{actions}"
    )
}

/// Returns the transcript of a gossip run.
fn gossip_transcript(text: &str, until: &str) -> String {
    let kinds = "sent,lost,cut,healed,published,deleted,learnt,lost-interest";
    binary::trace(text, &["--kind", kinds, "--until", until])
}

#[test]
fn anti_entropy_repairs_what_gossip_missed() {
    assert_golden!("membership/rumour.txt", gossip_transcript(&six_peers("k = 1, exchange = \"9s\"", ""), "12s"));
}

#[test]
fn tombstone_prevents_resurrection_of_a_deleted_value() {
    let actions = scheduled_action("7s", "{ isolate = { node = \"p-4\" } }")
        + &scheduled_action("14s", "{ rejoin = { node = \"p-4\" } }");
    let text = six_peers("k = 3, exchange = \"5s\", ends = \"8s\"", &actions);
    assert_golden!("membership/death-certificate.txt", gossip_transcript(&text, "20s"));
    let (with_tombstones, _) = run(&text, 1, 60);
    assert_eq!(violation_messages(&with_tombstones), Vec::<String>::new());
    let (without_tombstones, _) = run(&text.replace("ends =", "deletion = \"nothing\", ends ="), 1, 60);
    let first = &without_tombstones.violations()[0];
    assert_eq!((first.kind.name(), without_tombstones.world.name(first.node)), ("resurrected-item", "p-1"));
}
