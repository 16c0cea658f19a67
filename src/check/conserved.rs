//! Checks a conservation law that a document defines: inflow = outflow + current level, after every event.
//!
//! The flows count records: metrics, events, and messages sent, arrived and lost. The level is a gauge metric, summed
//! over the last value that each component reported. Without a gauge, the outflow must not exceed the inflow.

use std::rc::Rc;

use crate::model::names::Vocabulary;
use crate::model::{Check, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};

const UNBALANCED_FLOW: ViolationKind = ViolationKind::new("unbalanced-flow");

/// How many names one side of the equation may have. A document that exceeds it is rejected.
pub const MAX_TERMS: usize = 16;
/// The number of recently counted records that a violation cites.
const MAX_EVIDENCE: usize = 4;

#[derive(Clone, Debug)]
pub struct ConservationCheck {
    equation: Rc<Equation>,
    inflow: u64,
    outflow: u64,
    /// The last gauge value that each component reported.
    levels: SortedMap<NodeId, u64>,
    /// The sum of the gauges of components that crashed or were removed.
    written_off: u64,
    /// The last records that were counted, oldest first.
    evidence: Vec<RecordId>,
    /// The last counted record and its node.
    last: Option<(RecordId, NodeId)>,
    violated: bool,
}

/// The terms of the equation.
#[derive(Debug)]
struct Equation {
    name: String,
    property: String,
    inflow: Vec<String>,
    outflow: Vec<String>,
    gauge: Option<String>,
    target: Option<String>,
}

impl ConservationCheck {
    /// Creates a check from the names of the inflows, the outflows and the gauge. `target` restricts it to a node or
    /// group.
    pub fn new(
        name: &str,
        property: &str,
        inflow: &[String],
        outflow: &[String],
        gauge: Option<&str>,
        target: Option<&str>,
    ) -> ConservationCheck {
        let (inflow, outflow) = (inflow.to_vec(), outflow.to_vec());
        let property =
            if property.is_empty() { format_equation(&inflow, &outflow, gauge) } else { property.to_owned() };
        let (gauge, target) = (gauge.map(str::to_owned), target.map(str::to_owned));
        ConservationCheck {
            equation: Rc::new(Equation { name: name.to_owned(), property, inflow, outflow, gauge, target }),
            inflow: 0,
            outflow: 0,
            levels: SortedMap::new(),
            written_off: 0,
            evidence: Vec::new(),
            last: None,
            violated: false,
        }
    }

    fn count_record(&mut self, record: &Record, name: &str, value: u64) {
        let equation = self.equation.clone();
        let count_in = |names: &[String]| u64::from(names.iter().any(|term| term == name));
        let (inflow, outflow) = (count_in(&equation.inflow), count_in(&equation.outflow));
        let is_gauge = equation.gauge.as_deref() == Some(name) && matches!(record.what, RecordKind::Measure { .. });
        if is_gauge {
            self.levels.insert(record.node, value);
        }
        if inflow + outflow == 0 && !is_gauge {
            return;
        }
        self.inflow += inflow;
        self.outflow += outflow;
        if self.evidence.len() >= MAX_EVIDENCE {
            self.evidence.remove(0);
        }
        self.evidence.push(record.id);
        self.last = Some((record.id, record.node));
    }

    /// Writes off the contents of a crashed or removed component.
    fn write_off(&mut self, record: &Record) {
        if let Some(level) = self.levels.remove(&record.node) {
            self.written_off += level;
            self.last = Some((record.id, record.node));
        }
    }
}

/// Joins the standard names of metrics and events with plus signs.
fn format_sum(names: &[String]) -> String {
    let vocabulary = |name: &str| if Event::NAMES.contains(&name) { Vocabulary::Event } else { Vocabulary::Metric };
    names.iter().map(|name| vocabulary(name).standard(name)).collect::<Vec<_>>().join(" + ")
}

fn format_equation(inflow: &[String], outflow: &[String], gauge: Option<&str>) -> String {
    let (inflow, outflow) = (format_sum(inflow), format_sum(outflow));
    match gauge.map(|name| Vocabulary::Metric.standard(name)) {
        Some(gauge) => tr!("{inflow} = {outflow} + {gauge}, after every event."),
        None => tr!("{outflow} never exceeds {inflow}."),
    }
}

impl Check for ConservationCheck {
    fn name(&self) -> &str {
        &self.equation.name
    }
    fn promise(&self) -> &str {
        &self.equation.property
    }
    fn observe(&mut self, record: &Record, world: &World, _: &mut Vec<Violation>) {
        let name = match &record.what {
            // A name that is reported both as an event and as a metric counts once.
            RecordKind::Measure { name, .. } if Event::NAMES.contains(name) => return,
            RecordKind::Measure { name, .. } => name,
            RecordKind::Fact(event) => event.name(),
            RecordKind::Sent { .. } => "messages sent",
            RecordKind::Duplicated { .. } => "messages doubled",
            RecordKind::Arrived { .. } => "messages arrived",
            RecordKind::Lost { .. } => "messages lost",
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => return self.write_off(record),
            _ => return,
        };
        if self.equation.target.as_ref().is_none_or(|target| world.matches_target(record.node, target)) {
            self.count_record(
                record,
                name,
                if let RecordKind::Measure { value, .. } = record.what { value } else { 0 },
            );
        }
    }
    fn settle(&mut self, _: &[Record], world: &World, violations: &mut Vec<Violation>) {
        // Return early if this event changed none of the terms.
        let Some((record, node)) = self.last.take() else { return };
        let level: u64 = self.levels.values().sum::<u64>() + self.written_off;
        let holds = match self.equation.gauge {
            Some(_) => self.outflow.checked_add(level) == Some(self.inflow),
            None => self.outflow <= self.inflow,
        };
        if !holds && !self.violated {
            let (inflow, outflow) = (format_sum(&self.equation.inflow), format_sum(&self.equation.outflow));
            let rest = match &self.equation.gauge {
                Some(name) => tr!(", {} {level}", Vocabulary::Metric.standard(name)),
                None => String::new(),
            };
            let message = tr!("{inflow} is {}, but {outflow} is {}{rest}", self.inflow, self.outflow);
            let mut evidence = self.evidence.clone();
            if evidence.last() != Some(&record) {
                evidence.push(record);
            }
            let check = Rc::from(&*self.equation.name);
            violations.push(Violation {
                check,
                kind: UNBALANCED_FLOW,
                at: world.now(),
                record,
                node,
                told: Rc::from(message),
                evidence,
            });
        }
        self.violated = !holds;
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(500 + self.levels.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
