//! Checks a conservation law that a document defines: inflow = outflow + current level, after every event.
//!
//! The flows count records: metrics, events, and messages sent, arrived and lost. The level is a gauge metric, summed
//! over the last value that each component reported. Without a gauge, the outflow must not exceed the inflow.

use std::rc::Rc;

use crate::model::names::Vocabulary;
use crate::model::{Check, Fact, Record, Violation, What, World};
use crate::sim::{NodeId, RecordId, Scale, Table};

/// How many names one side of the equation may have. A document that exceeds it is rejected.
pub const MAX_NAMES: usize = 16;
/// The number of recently counted records that a violation cites.
const SHOWN: usize = 4;

#[derive(Clone, Debug)]
pub struct Conserved {
    terms: Rc<Equation>,
    entered: u64,
    left: u64,
    /// The last gauge value that each component reported.
    inside: Table<NodeId, u64>,
    /// The sum of the gauges of components that crashed or were removed.
    died: u64,
    /// The last records that were counted, oldest first.
    shown: Vec<RecordId>,
    /// The last counted record and its node.
    last: Option<(RecordId, NodeId)>,
    broken: bool,
}

/// The terms of the equation.
#[derive(Debug)]
struct Equation {
    name: String,
    promise: String,
    entered: Vec<String>,
    left: Vec<String>,
    inside: Option<String>,
    at: Option<String>,
}

impl Conserved {
    /// Creates a check from the names of the inflows, the outflows and the gauge. `at` restricts it to a node or group.
    pub fn new(
        name: &str,
        promise: &str,
        entered: &[String],
        left: &[String],
        inside: Option<&str>,
        at: Option<&str>,
    ) -> Conserved {
        let (entered, left) = (entered.to_vec(), left.to_vec());
        let promise = if promise.is_empty() { equation(&entered, &left, inside) } else { promise.to_owned() };
        let (inside, at) = (inside.map(str::to_owned), at.map(str::to_owned));
        Conserved {
            terms: Rc::new(Equation { name: name.to_owned(), promise, entered, left, inside, at }),
            entered: 0,
            left: 0,
            inside: Table::new(),
            died: 0,
            shown: Vec::new(),
            last: None,
            broken: false,
        }
    }

    fn count_record(&mut self, record: &Record, name: &str, value: u64) {
        let terms = self.terms.clone();
        let among = |names: &[String]| u64::from(names.iter().any(|known| known == name));
        let (entered, left) = (among(&terms.entered), among(&terms.left));
        let gauge = terms.inside.as_deref() == Some(name) && matches!(record.what, What::Measure { .. });
        if gauge {
            self.inside.insert(record.node, value);
        }
        if entered + left == 0 && !gauge {
            return;
        }
        self.entered += entered;
        self.left += left;
        if self.shown.len() >= SHOWN {
            self.shown.remove(0);
        }
        self.shown.push(record.id);
        self.last = Some((record.id, record.node));
    }

    /// Writes off the contents of a crashed or removed component.
    fn crash(&mut self, record: &Record) {
        if let Some(inside) = self.inside.remove(&record.node) {
            self.died += inside;
            self.last = Some((record.id, record.node));
        }
    }
}

/// Joins the standard names of metrics and events with plus signs.
fn sum_of(names: &[String]) -> String {
    let vocabulary = |name: &str| if Fact::NAMES.contains(&name) { Vocabulary::Event } else { Vocabulary::Metric };
    names.iter().map(|name| vocabulary(name).standard(name)).collect::<Vec<_>>().join(" + ")
}

fn equation(entered: &[String], left: &[String], inside: Option<&str>) -> String {
    let (entered, left) = (sum_of(entered), sum_of(left));
    match inside.map(|name| Vocabulary::Metric.standard(name)) {
        Some(inside) => tr!("{entered} = {left} + {inside}, after every event."),
        None => tr!("{left} never exceeds {entered}."),
    }
}

impl Check for Conserved {
    fn name(&self) -> &str {
        &self.terms.name
    }
    fn promise(&self) -> &str {
        &self.terms.promise
    }
    fn observe(&mut self, record: &Record, world: &World, _: &mut Vec<Violation>) {
        let name = match &record.what {
            // A name that is reported both as an event and as a metric counts once.
            What::Measure { name, .. } if Fact::NAMES.contains(name) => return,
            What::Measure { name, .. } => name,
            What::Fact(fact) => fact.name(),
            What::Sent { .. } => "messages sent",
            What::Duplicated { .. } => "messages doubled",
            What::Arrived { .. } => "messages arrived",
            What::Lost { .. } => "messages lost",
            What::Crashed { .. } | What::Removed { .. } => return self.crash(record),
            _ => return,
        };
        if self.terms.at.as_ref().is_none_or(|at| world.is_called(record.node, at)) {
            self.count_record(record, name, if let What::Measure { value, .. } = record.what { value } else { 0 });
        }
    }
    fn settle(&mut self, _: &[Record], world: &World, found: &mut Vec<Violation>) {
        // Return early if this event changed none of the terms.
        let Some((record, node)) = self.last.take() else { return };
        let inside: u64 = self.inside.values().sum::<u64>() + self.died;
        let holds = match self.terms.inside {
            Some(_) => self.left.checked_add(inside) == Some(self.entered),
            None => self.left <= self.entered,
        };
        if !holds && !self.broken {
            let (entered, left) = (sum_of(&self.terms.entered), sum_of(&self.terms.left));
            let rest = match &self.terms.inside {
                Some(name) => tr!(", {} {inside}", Vocabulary::Metric.standard(name)),
                None => String::new(),
            };
            let told = tr!("{entered} is {}, but {left} is {}{rest}", self.entered, self.left);
            let mut evidence = self.shown.clone();
            if evidence.last() != Some(&record) {
                evidence.push(record);
            }
            let check = Rc::from(&*self.terms.name);
            found.push(Violation { check, at: world.now(), record, node, told: Rc::from(told), evidence });
        }
        self.broken = !holds;
    }
    fn weigh(&self, scale: &mut Scale) {
        scale.own(500 + self.inside.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
