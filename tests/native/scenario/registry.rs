//! Every registry entry must work everywhere that it is offered.

use std::rc::Rc;

use faultline::model::{CHECKS, KINDS, find_kind};
use faultline::scenario::{Document, Run, SimAction, builtin, builtins};
use faultline::sim::{RecordKind, Time};

use crate::shared::length::quick_or_long;
use crate::shared::sim::scenario;

#[test]
fn every_built_in_document_validates_and_runs() {
    for name in builtins() {
        let document = builtin(name).unwrap_or_else(|problem| panic!("{name}: {problem}"));
        // The page loads them without validating them again.
        assert_eq!(document.problems(), [], "{name}");
        assert_eq!(document.name, name, "a document is named after its file");
        assert!(document.lesson.as_ref().is_some_and(|lesson| lesson.steps.len() >= 3), "{name} has no lesson");
        assert!(
            !document.checks.is_empty() && !document.simplifications.is_empty(),
            "{name} has no checks or no simplifications"
        );
        assert!(!document.summary.is_empty() && !document.hint.is_empty(), "{name} has no summary or no hint");
        let seed = document.seed;
        let mut run = Run::new(Rc::new(document), seed).unwrap_or_else(|problem| panic!("{name}: {problem}"));
        run.run_until(Time(30_000_000), &mut ());
        assert!(run.violation_count() == 0 && run.world.halted().is_none(), "{name}: {:?}", run.violations());
    }
}

#[test]
fn every_kind_can_be_added_to_any_scenario() {
    for (index, name) in builtins().enumerate() {
        let document = scenario(name);
        // Each scenario gets a different sample of the kinds.
        let stride = quick_or_long(25, 3);
        for kind in KINDS.iter().skip(index % stride).step_by(stride) {
            let mut run = Run::new(document.clone(), 1).unwrap();
            let mut records = Vec::new();
            run.run_until(Time(1_000_000), &mut ());
            let action = SimAction::Add { what: document.standalone_name(kind.name), name: None };
            run.act(&action, &mut records).unwrap_or_else(|error| panic!("{}: {error}", kind.name));
            let placed = records.iter().find(|record| matches!(record.what, RecordKind::Placed)).unwrap();
            let node = run.world.node(placed.node).unwrap();
            assert_eq!((node.kind, node.links.len()), (kind.name, 0), "a lone node has no links");
            run.run_until(Time(20_000_000), &mut ());
            assert_eq!(run.violation_count(), 0, "{name} with {}: {:?}", kind.name, run.violations());
        }
    }
}

#[test]
fn kinds_and_checks_have_unique_names_and_descriptions() {
    for (index, entry) in KINDS.iter().enumerate() {
        assert!(KINDS[..index].iter().all(|other| other.name != entry.name), "{} is registered twice", entry.name);
        assert!(!entry.title.is_empty() && entry.about.ends_with('.'), "{} has no description", entry.name);
        assert!(
            entry.talks_to.iter().all(|name| find_kind(name).is_some()),
            "{} refers to an unknown kind",
            entry.name
        );
        for field in entry.fields() {
            assert!(field.help.trim().ends_with('.'), "{}.{} has no description", entry.name, field.name);
        }
    }
    for (index, entry) in CHECKS.iter().enumerate() {
        assert!(CHECKS[..index].iter().all(|other| other.name != entry.name));
        assert!(!entry.brief.is_empty() && !entry.promise.is_empty());
        assert_eq!((entry.make)().name(), entry.name);
    }
}

#[test]
fn an_empty_document_is_valid() {
    let document =
        Document::from_json(r#"{"name": "empty", "title": "Nothing yet"}"#).expect("all other fields have defaults");
    let mut run = Run::new(Rc::new(document), 1).unwrap();
    run.run_until(Time(5_000_000), &mut ());
    assert_eq!(run.world.now(), Time(5_000_000));
}

#[test]
fn a_goodput_chart_plots_only_responses_that_arrive_in_time() {
    let documents = builtins().map(|name| builtin(name).unwrap());
    let charts: Vec<_> =
        documents.flat_map(|document| document.vitals).filter(|chart| chart.title.contains("goodput")).collect();
    assert!(charts.len() >= 4);
    for chart in charts {
        // `sojourn` is the released name of the response time, which a late response does not enter.
        assert_eq!(chart.lines.last().unwrap().measure, "sojourn", "{}", chart.title);
    }
}
