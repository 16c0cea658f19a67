//! The script with the texts that the site's wasm has only as [keys](crate::sim::tooltip_key).

use std::collections::{BTreeMap, BTreeSet};

use crate::model::KINDS;
use crate::scenario::schema::{FieldSpec, Schema, Shape};
use crate::scenario::{Document, Term};
use crate::sim::{Dist, tooltip_key};

#[derive(Default)]
struct Tooltips {
    /// The text to show, by its key.
    texts: BTreeMap<String, String>,
    sources: BTreeMap<String, &'static str>,
    /// The addresses of the lists of fields so far. Some types contain themselves.
    visited: BTreeSet<usize>,
}

impl Tooltips {
    fn add(&mut self, source: &'static str, shown: &str) {
        let key = String::from_utf8_lossy(&tooltip_key(source)).into_owned();
        let other = self.sources.insert(key.clone(), source);
        assert!(other.is_none_or(|other| other == source), "{source:?} and {other:?} have the same key; reword one");
        self.texts.insert(key, shown.to_owned());
    }

    fn add_shape(&mut self, shape: Shape) {
        match shape {
            Shape::List(item) | Shape::Table(item) => self.add_shape(item()),
            Shape::Pair(first, second) => {
                self.add_shape(first());
                self.add_shape(second());
            }
            Shape::Fields(fields) | Shape::Choice(fields) => self.add_fields(fields),
            _ => {}
        }
    }

    fn add_fields(&mut self, fields: &'static [FieldSpec]) {
        if !self.visited.insert(fields.as_ptr().addr()) {
            return;
        }
        for field in fields {
            self.add(field.help, &field.help.trim().replace('`', ""));
            self.add_shape((field.shape)());
        }
    }
}

pub fn script() -> String {
    let mut tooltips = Tooltips::default();
    tooltips.add_shape(Document::shape());
    tooltips.add_shape(Dist::shape());
    for field in KINDS.iter().flat_map(|kind| kind.fields()) {
        for text in [field.help].iter().chain(field.choices) {
            tooltips.add(text, text.trim());
        }
    }
    for metric in Term::metrics() {
        tooltips.add(metric.definition, metric.definition);
    }
    format!("faultlineTooltips = {};\n", serde_json::json!(tooltips.texts))
}
