//! Majority voting and Byzantine generals: published results and golden transcripts.
//! `UPDATE_GOLDEN=1 cargo test --test native redundancy` accepts the current transcripts; review them first.

use faultline::model::{Event, Record, RecordKind};
use faultline::sim::Time;
use faultline::systems::generals;
use faultline::systems::voting::protocol::VoteEvent;

use crate::shared::sim::{parse_document, secs, simulate};
use crate::shared::{assert_golden, binary};

/// Sensors that always read 10 000, and a voter.
fn sensors_and_voter(count: u32, sensor: &str, voter: &str) -> String {
    format!(
        r#"
name = "modules"
title = "Modules and a voter"
checks = ["voted"]
[[groups]]
name = "sensor"
kind = "sensor"
count = {count}
config = {{ cycle = "0s", {sensor} }}
[[groups]]
name = "voter"
kind = "voter"
service = {{ constant = "0s" }}
config = {{ {voter} }}
[[links]]
between = ["sensor", "voter"]
delay = {{ constant = "10ms" }}
"#
    )
}

/// Returns the value acted on in each round.
fn voter_outputs(records: &[Record]) -> impl Iterator<Item = (u64, Option<i64>, Time)> {
    records.iter().filter_map(|record| match &record.what {
        RecordKind::Fact(Event::Vote(VoteEvent::Acted { round, value })) => Some((*round, *value, record.at)),
        _ => None,
    })
}

#[test]
fn tmr_reliability_matches_lyons_and_vanderkulk() {
    for (count, failure_rate, reliability) in [(1, 0.1, 0.9), (3, 0.1, 0.972), (3, 0.3, 0.784), (5, 0.3, 0.83692)] {
        let sensor = format!("period = \"100ms\", error = 0, wrong = {failure_rate}");
        let (_, records) = simulate(
            parse_document(&sensors_and_voter(count, &sensor, "rule = \"exact-majority\", window = \"50ms\"")),
            7,
            secs(800),
        );
        let rounds = voter_outputs(&records).count() as f64;
        let fraction = voter_outputs(&records).filter(|(_, value, _)| *value == Some(10_000)).count() as f64 / rounds;
        let tolerance = 3.0 * (reliability * (1.0 - reliability) / rounds).sqrt();
        assert!(
            rounds > 7_900.0 && (fraction - reliability).abs() < tolerance,
            "{count} sensors: {fraction} of {rounds} rounds, expected {reliability}"
        );
    }
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_triple_redundancy_has_five_sixths_of_the_mean_life_and_breaks_even_at_ln_2() {
    let sensor = "period = \"2s\", error = 0, life = \"1000s\"";
    let document = sensors_and_voter(3, sensor, "rule = \"exact-majority\", window = \"1s\"");
    let runs = 300u32;
    let (mut lifetimes, mut at_ln_2) = (Vec::new(), 0u32);
    for seed in 0..runs {
        let (_, records) = simulate(parse_document(&document), u64::from(seed), secs(4_500));
        let end = voter_outputs(&records).find(|(_, value, _)| *value != Some(10_000));
        let lifetime = end.map_or(4_500.0, |(_, _, at)| (at.0 as f64 / 1e6 - 1.0) / 1_000.0);
        lifetimes.push(lifetime);
        at_ln_2 += u32::from(lifetime > std::f64::consts::LN_2);
    }
    let n = f64::from(runs);
    let mean = lifetimes.iter().sum::<f64>() / n;
    let sd = (lifetimes.iter().map(|lifetime| (lifetime - mean) * (lifetime - mean)).sum::<f64>() / (n - 1.0)).sqrt();
    assert!((mean - 5.0 / 6.0).abs() < 3.0 * sd / n.sqrt(), "{mean} ± {}", sd / n.sqrt());
    let fraction = f64::from(at_ln_2) / n;
    assert!((fraction - 0.5).abs() < 3.0 * (0.25 / n).sqrt(), "{fraction} survive until ln 2");
}

#[test]
fn transcript_of_one_faulty_sensor_in_three() {
    let document = sensors_and_voter(3, "period = \"1s\", error = 20", "rule = \"median\"").replace(
        "[[links]]",
        "[[cues]]\nat = \"1500ms\"\nthen = [{ set = { node = \"sensor-2\", field = \"fault\", value = \"hard-over\" } }]\n[[links]]",
    );
    assert_golden!("commit/voter-median.txt", binary::trace(&document, &["--until", "3s", "--from", "900ms"]));
    let mean = document.replace("\"median\"", "\"mean\"");
    assert_golden!("commit/voter-mean.txt", binary::trace(&mean, &["--until", "3s", "--from", "900ms"]));
}

/// Generals configured to tolerate a given number of traitors, with one battle per second.
fn generals(count: u32, m: u32, extra: &str) -> String {
    format!(
        r#"
name = "generals-small"
title = "Generals"
seed = 3
checks = ["generals"]
[[groups]]
name = "general"
kind = "general"
count = {count}
startup = "10ms"
config = {{ m = {m}, round = "100ms", every = "1s" }}
[[links]]
between = ["general", "general"]
delay = {{ constant = "10ms" }}
{extra}"#
    )
}

#[test]
fn byzantine_generals_message_counts_match_the_paper() {
    for (count, m, messages) in [(4, 1, 9), (7, 2, 156), (4, 0, 3)] {
        let (run, records) = simulate(parse_document(&generals(count, m, "")), 1, secs(5));
        let sent = records.iter().filter(|record| matches!(record.what, RecordKind::Sent { .. })).count();
        assert_eq!(run.violations()[..], []);
        let is_decision = |record: &&Record| {
            matches!(record.what, RecordKind::Fact(Event::General(generals::protocol::GeneralsEvent::Obeyed { .. })))
        };
        // The fifth battle begins as the run ends, so only the commander's orders have been sent.
        assert_eq!(records.iter().filter(is_decision).count(), 4 * (count as usize - 1));
        assert_eq!(sent, 4 * messages + count as usize - 1, "{count} generals, {m} traitors");
    }
}

#[test]
fn transcript_of_a_traitorous_commander() {
    let traitor =
        "[[cues]]\nat = \"500ms\"\nthen = [{ set = { node = \"general-1\", field = \"traitor\", value = true } }]\n";
    assert_golden!(
        "commit/generals.txt",
        binary::trace(&generals(4, 1, traitor), &["--from", "400ms", "--until", "1500ms"])
    );
    let too_few_rounds = generals(4, 1, traitor).replace("m = 1", "m = 1, rounds = \"one-too-few\"");
    assert_golden!(
        "commit/generals-one-round.txt",
        binary::trace(&too_few_rounds, &["--from", "400ms", "--until", "1500ms"])
    );
}
