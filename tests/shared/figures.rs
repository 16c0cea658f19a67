//! Helpers that run a modified built-in scenario and compare its metrics with a formula.
#![allow(dead_code, reason = "no test binary uses all of these")]

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::model::{Record, RecordKind};
use faultline::scenario::{Document, Run, Sink, builtin, schema};
use faultline::sim::{Time, Value as Setting};
use toml::{Table, Value};

/// All recorded metrics, by name.
#[derive(Default)]
pub struct Samples(BTreeMap<&'static str, Vec<u64>>);

impl Sink for Samples {
    fn take(&mut self, record: Record) {
        if let RecordKind::Measure { name, value } = record.what {
            self.0.entry(name).or_default().push(value);
        }
    }
}

impl Samples {
    pub fn values(&self, name: &str) -> &[u64] {
        self.0.get(name).map_or(&[], Vec::as_slice)
    }
    pub fn count(&self, name: &str) -> f64 {
        self.values(name).len() as f64
    }
    /// In seconds.
    pub fn mean(&self, name: &str) -> f64 {
        self.values(name).iter().sum::<u64>() as f64 / self.count(name) / 1e6
    }
}

/// Returns a built-in scenario as a table with the released keys and names, however its file spells them.
pub fn released_table(name: &str) -> Table {
    let document = builtin(name).expect("it is built in");
    serde_json::from_str(&schema::json(&document)).expect("TOML can represent it")
}

/// A built-in scenario with changes to its document.
pub fn edited_scenario(name: &str, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> Rc<Document> {
    let mut table = released_table(name);
    edit(&mut table);
    let document = Document::from_toml(&toml::to_string(&table).expect("it is TOML"));
    let settings: Vec<_> = settings.iter().map(|(parameter, value)| ((*parameter).to_owned(), value.clone())).collect();
    Rc::new(document.unwrap_or_else(|problems| panic!("{problems:?}")).with_settings(&settings).expect("dials"))
}

/// Returns a modified built-in scenario without its scheduled events, lesson and checks, to save time.
pub fn bare_scenario(name: &str, settings: &[(&str, Setting)], edit: impl Fn(&mut Table)) -> Rc<Document> {
    edited_scenario(name, settings, |table| {
        for key in ["cues", "checks", "lesson"] {
            table.remove(key);
        }
        edit(table);
    })
}

/// Runs for the given number of seconds and returns the sink.
pub fn run_into_sink<S: Sink + Default>(document: Rc<Document>, seed: u64, seconds: f64) -> S {
    let (mut sink, mut run) = (S::default(), Run::new(document, seed).expect("it has no problems"));
    run.run_until(Time((seconds * 1e6) as u64), &mut sink);
    sink
}

/// Returns a constant delay in document syntax.
pub fn constant(delay: &str) -> Value {
    Value::Table(Table::from_iter([("constant".to_owned(), Value::String(delay.to_owned()))]))
}

/// Gives every message the same constant delay, as the formulas assume.
pub fn set_link_delays(table: &mut Table, delay: &str) {
    for link in table["links"].as_array_mut().expect("links") {
        link.as_table_mut().expect("a link").insert("delay".to_owned(), constant(delay));
    }
}

#[track_caller]
pub fn assert_near(label: &str, actual: f64, expected: f64, tolerance: f64) {
    println!("{label}: {actual:.4}, expected {expected:.4}");
    assert!((actual - expected).abs() <= tolerance, "{label}: {actual}, expected {expected} ± {tolerance}");
}
