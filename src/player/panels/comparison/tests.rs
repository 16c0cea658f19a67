//! The comparison answers the question that a fix raises.

use std::rc::Rc;

use crate::player::panels::incident_charts::incident_charts;
use crate::player::{Action, CompareAction};
use crate::scenario::Document;
use crate::sim::{Time, Value};

use super::*;

const SHOP: &str = r#"
name = "shop"
title = "Shop"
duration = "120s"
groups = [
  { name = "clients", kind = "generator", config = { rate = 100, timeout = "2s" } },
  { name = "api", kind = "server", count = 2, cores = 16 },
  { name = "db", kind = "sql-database" },
]
links = [{ between = ["clients", "api"], call = {} }, { between = ["api", "db"], call = {} }]
checks = [{ always = { name = "few-errors", description = "Error rate under 1%", from = "5s", holds.not.metric = { name = "error rate", stat = "mean", above = 1, over = "5s" } } }]
"#;
const OUTAGE: &str =
    r#"events = [{ at = "10s", then = [{ kill.node = "db" }] }, { at = "30s", then = [{ restart.node = "db" }] }]"#;
const PIPELINE: &str = r#"
name = "pipeline"
title = "Pipeline"
groups = [
  { name = "clients", kind = "generator", config = { rate = 5, timeout = "2s" } },
  { name = "jobs", kind = "queue" },
  { name = "workers", kind = "consumer", count = 2 },
]
links = [{ between = ["clients", "jobs"], call = {} }, { between = ["jobs", "workers"], call = {} }]
"#;

/// Compares a document with itself after `changes`, paused at `seconds`.
fn compare(toml: &str, changes: &[(&str, Value)], seconds: u64) -> Player {
    let a = Rc::new(Document::from_toml(toml).unwrap());
    let changes: Vec<_> = changes.iter().map(|(name, value)| (name.to_string(), value.clone())).collect();
    compare_documents(a.clone(), Rc::new(a.with_settings(&changes).unwrap()), seconds)
}

fn compare_documents(a: Rc<Document>, b: Rc<Document>, seconds: u64) -> Player {
    use crate::link::{self, BaselineRun, ViewState};
    use crate::timeline::{Cursor, Moment};
    let pinned = BaselineRun { seed: a.seed, document: a, settings: Vec::new(), actions: Vec::new() };
    let moment = Moment { cursor: Cursor { at: Time(seconds * 1_000_000), steps: None }, ..Moment::start_of(&b) };
    let view = ViewState { playing: false, pinned: Some(pinned), ..ViewState::default() };
    let mut player = Player::from_link(&link::write(&moment, &view).fragment, true).unwrap();
    while player.advance_seek() {}
    player
}

fn compare_texts(a: &str, b: &str, seconds: u64) -> Player {
    let [a, b] = [a, b].map(|toml| Rc::new(Document::from_toml(toml).unwrap()));
    compare_documents(a, b, seconds)
}

fn values(player: &Player, name: &str) -> Option<[Option<f64>; 2]> {
    let metrics = compare_metrics(player.pinned().unwrap().run(), player.timeline().run());
    metrics.into_iter().find(|metric| metric.name == name).map(|metric| metric.values)
}

fn row(player: &Player, name: &str) -> ComparisonRow {
    comparison(player).unwrap().rows.into_iter().find(|row| row.name == name).unwrap_or_else(|| panic!("no {name}"))
}

#[test]
fn a_fix_that_empties_a_queue_leads_with_the_backlog_and_is_never_worse() {
    let player = compare_texts(PIPELINE, &PIPELINE.replace("count = 2", "count = 10"), 60);
    let rows = comparison(&player).unwrap().rows;
    let leading: Vec<_> = rows[..3].iter().map(|row| (&*row.name, row.is_better)).collect();
    assert_eq!(leading, ["Peak backlog", "Job delay p99", "Time to recover"].map(|name| (name, Some(true))));
    assert_eq!(rows[2].values, ["not recovered", "0 s"]);
    assert!(rows.iter().all(|row| row.is_better != Some(false) || row.name.starts_with("Latency")), "{rows:#?}");
    assert_eq!(comparison_sides(&player).unwrap(), ["workers: replicas 2", "workers: replicas 10"]);
    assert_eq!(incident_charts(&player)[2].title, "Backlog");
}

#[test]
fn a_timeout_shows_in_the_latency_of_failures() {
    let outage = format!("{SHOP}{OUTAGE}");
    let player =
        compare_texts(&outage, &outage.replace(r#""db"], call = {}"#, r#""db"], call = { timeout = "100ms" }"#), 60);
    let [a, b] = values(&player, "Mean latency of failures").unwrap().map(Option::unwrap);
    assert!(a > 500.0 && (100.0..200.0).contains(&b), "{a} {b}");
    assert_eq!(comparison(&player).unwrap().changes, ["api → db: timeout none → 100ms"]);
    assert_eq!(row(&player, "Error rate under 1%").values, ["violated", "violated"]);
}

#[test]
fn the_time_to_recover_is_the_length_of_the_outage() {
    let outage = format!("{SHOP}{OUTAGE}").replace(r#""db"], call = {}"#, r#""db"], call = { timeout = "100ms" }"#);
    let shorter = outage.replace("30s", "15s");
    let [a, b] = values(&compare_texts(&outage, &shorter, 60), "Time to recover").unwrap().map(Option::unwrap);
    assert!((20.0..26.0).contains(&a) && (a - b - 15.0).abs() <= 1.0, "{a} {b}");
    assert_eq!(row(&compare_texts(&outage, &shorter, 28), "Time to recover").values[0], "not recovered");
}

#[test]
fn a_healthy_design_has_no_incident_at_any_rate() {
    for rate in [0.5, 3.0, 30.0, 300.0] {
        for seed in 1..=4 {
            let player = compare(&format!("seed = {seed}{SHOP}"), &[("clients.rate", Value::Number(rate))], 60);
            assert_eq!(values(&player, "Time to recover"), None, "{rate}/s, seed {seed}");
        }
    }
}

#[test]
fn charts_span_the_whole_incident() {
    let player = compare(&format!("{SHOP}{OUTAGE}"), &[], 100);
    let goodput = &incident_charts(&player)[0];
    assert_eq!((&*goodput.title, goodput.span), ("Goodput", (0.0, 100.0)));
    for line in [&goodput.lines[0], &goodput.pinned[0]] {
        let at = |time: f64| line.points.iter().find(|(other, _)| *other == time).unwrap().1.unwrap();
        assert!(at(8.0) > 80.0 && at(20.0) == 0.0 && at(100.0) > 80.0, "{:?}", line.points);
    }
}

#[test]
fn seeds_tell_noise_from_a_change() {
    let repeat = |mut player: Player| {
        player.dispatch(Action::Compare(CompareAction::Repeat));
        while player.frame(0.016) {}
        assert_eq!(repeat_progress(&player), Some((10, 10)));
        player
    };
    // The same design with another seed differs only by chance.
    let slow = SHOP.replace("rate = 100", "rate = 5");
    let noise = compare_texts(&slow, &format!("seed = 77{slow}"), 10);
    assert!(comparison(&noise).unwrap().rows.iter().any(|row| row.is_better.is_some()));
    let noise = repeat(noise);
    assert_eq!(comparison(&noise).unwrap().rows.iter().find(|row| row.is_better.is_some()), None);
    assert_eq!(row(&noise, "Latency p99").change, "noise");

    let outage = format!("{slow}{}", OUTAGE.replace("10s", "4s"));
    let mut fixed = repeat(compare_texts(&outage, &slow, 12));
    let property = row(&fixed, "Error rate under 1%");
    assert_eq!((property.values, property.is_better), (["violated in 10 of 10".into(), "holds".into()], Some(true)));
    assert_eq!(row(&fixed, "Goodput").is_better, Some(true));
    assert!(comparison_note(&fixed).starts_with("Medians of 10 seeds"));

    fixed.dispatch(Action::Seek(Time(5_000_000)));
    assert_eq!(repeat_progress(&fixed), None, "the repeats belong to their time");
}

#[test]
fn an_added_component_is_one_change() {
    let cached = SHOP
        .replace(r#"  { name = "db""#, r#"  { name = "cache", kind = "cache" }, { name = "db""#)
        .replace("links = [", r#"links = [{ between = ["api", "cache"], call = {} }, "#);
    assert_eq!(comparison_sides(&compare_texts(SHOP, &cached, 1)).unwrap(), ["without cache", "with cache"]);
}
