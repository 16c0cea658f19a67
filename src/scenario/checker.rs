//! Evaluates a document's properties during a run, behind one interface for all kinds of property.

mod explanation;
mod monitor;
mod stored;

use crate::check::{ConservationCheck, LinearizabilityCheck};
use crate::model::{Check, Inconclusive, Record, Violation, World};
use crate::sim::{MemoryUsage, Micros, Time};

use super::property::find_model;
use super::{CheckRule, EvalContext, Property, StoredVerdict};

pub use monitor::MAX_PENDING_DEADLINES;
use monitor::PropertyMonitor;
use stored::StoredViolation;

/// The default interval between linearizability checks.
const DEFAULT_CHECK_INTERVAL: Micros = Micros::secs(5);

/// The runtime state of one check.
pub(super) enum Checker {
    /// A check that reads records and the world.
    Check(Box<dyn Check>),
    /// A property defined by conditions.
    Monitor(Box<PropertyMonitor>),
}

impl Clone for Checker {
    fn clone(&self) -> Checker {
        match self {
            Checker::Check(check) => Checker::Check(check.clone_box()),
            Checker::Monitor(monitor) => Checker::Monitor(monitor.clone()),
        }
    }
}

impl Checker {
    /// Creates the checker for a rule. Returns `None` for an unknown check or model.
    pub fn new(rule: &CheckRule) -> Option<Checker> {
        Some(match &rule.0 {
            Property::Named(_) => Checker::Check((rule.builtin_kind()?.make)()),
            Property::Recorded { name, promise: description, verdict, reason, evidence } => {
                let evidence = if *verdict == StoredVerdict::Violated { &evidence[..] } else { &[] };
                Checker::Check(Box::new(StoredViolation::new(name, description, reason, evidence)))
            }
            Property::Always { .. } | Property::Eventually { .. } => {
                Checker::Monitor(Box::new(PropertyMonitor::new(&rule.0)?))
            }
            Property::Conserved { name, promise: description, entered, left, inside, at } => {
                let (inside, at) = (inside.as_deref(), at.as_deref());
                Checker::Check(Box::new(ConservationCheck::new(name, description, entered, left, inside, at)))
            }
            Property::Linearizable { name, promise: description, model, every, at, initial, partial } => {
                let (model, every) = (find_model(model)?, every.unwrap_or(DEFAULT_CHECK_INTERVAL));
                let check = LinearizabilityCheck::new(name, description, (model, *initial), every, at.as_deref());
                Checker::Check(Box::new(if *partial { check.truncated() } else { check }))
            }
        })
    }
    pub fn name(&self) -> &str {
        match self {
            Checker::Check(check) => check.name(),
            Checker::Monitor(monitor) => monitor.name(),
        }
    }
    pub fn description(&self) -> &str {
        match self {
            Checker::Check(check) => check.promise(),
            Checker::Monitor(monitor) => monitor.description(),
        }
    }
    /// See [`Check::events`].
    pub fn events(&self) -> &'static [&'static str] {
        if let Checker::Check(check) = self { check.events() } else { &[] }
    }
    pub fn as_check(&self) -> Option<&dyn Check> {
        if let Checker::Check(check) = self { Some(&**check) } else { None }
    }
    /// See [`Check::is_evidence`].
    pub fn is_evidence(&self, record: &Record, world: &World) -> bool {
        matches!(self, Checker::Check(check) if check.is_evidence(record, world))
    }
    /// Returns whether a liveness property has a deadline open.
    pub fn is_waiting(&self) -> bool {
        matches!(self, Checker::Monitor(monitor) if monitor.is_waiting())
    }
    /// See [`PropertyMonitor::was_triggered`].
    pub fn was_triggered(&self) -> Option<bool> {
        if let Checker::Monitor(monitor) = self { monitor.was_triggered() } else { None }
    }
    /// Returns the next time at which the check must run even if no event occurs.
    pub fn next_due(&self) -> Option<Time> {
        match self {
            Checker::Check(check) => check.due(),
            Checker::Monitor(monitor) => monitor.next_due(),
        }
    }
    /// Processes the records of one event, which are empty if only time has passed. Returns the next due time.
    pub fn observe(
        &mut self,
        records: &[Record],
        poll: bool,
        cx: &EvalContext,
        violations: &mut Vec<Violation>,
    ) -> Option<Time> {
        match self {
            Checker::Check(check) => check.follow(records, cx.world, violations),
            Checker::Monitor(monitor) => {
                monitor.observe(records, poll, cx, violations);
                monitor.next_due()
            }
        }
    }
    /// Adds the memory used by a clone of the check to `size`.
    pub fn estimate_size(&self, size: &mut MemoryUsage) {
        match self {
            Checker::Check(check) => check.weigh(size),
            Checker::Monitor(monitor) => size.add_exclusive(monitor.size_estimate()),
        }
    }
    /// See [`Check::doubt`].
    pub fn inconclusive(&self) -> Option<Inconclusive> {
        match self {
            Checker::Check(check) => check.doubt(),
            Checker::Monitor(monitor) => monitor.inconclusive,
        }
    }
    /// Runs the check at its due time.
    pub fn on_due(&mut self, cx: &EvalContext, violations: &mut Vec<Violation>) {
        match self {
            Checker::Check(check) => check.on_due(cx.world, violations),
            Checker::Monitor(monitor) => monitor.on_due(cx, violations),
        }
    }
}

impl CheckRule {
    /// Returns the property as a sentence.
    pub fn description(&self) -> String {
        let Some(checker) = Checker::new(self) else { return String::new() };
        checker.description().to_owned()
    }
}
