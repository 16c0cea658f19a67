//! The properties that a document declares: built-in checks by name, invariants, liveness properties, conservation
//! laws and linearizability.

use crate::check::linear::Model;
use crate::check::{ConservationCheck, LinearizabilityCheck, MAX_TERMS};
use crate::model::{CHECKS, Check, CheckKind, Inconclusive, Record, Violation, World};
use crate::sim::{MemoryUsage, Micros, Time};

use super::condition::EvalContext;
use super::monitor::{PropertyMonitor, property_title};
use super::recording::{StoredVerdict, StoredViolation};
use super::schema::{Reader, Schema, Shape, schema};
use super::tree::Tree;
use super::validate::{MAX_LIST_LEN, check_name, check_text};
use super::{Condition, Document, Problem};

schema! {
    /// A property that the run is checked against.
    #[derive(Clone, Debug, PartialEq)]
    pub enum Property {
        /// A built-in check, by name.
        Named = "named" (name: String),
        /// An invariant: a condition that must hold at all times.
        Always = "always" {
            /// The property's identifier in conditions, links and on the command line.
            name: String,
            /// A sentence that describes the property.
            promise: String [silent],
            /// The condition that must hold.
            holds: Condition,
            /// The time at which checking starts.
            from: Option<Time> [silent],
            /// The time at which checking ends.
            until: Option<Time> [silent],
        },
        /// A liveness property: a condition that must become true before a deadline.
        Eventually = "eventually" {
            /// The property's identifier in conditions, links and on the command line.
            name: String,
            /// A sentence that describes the property.
            promise: String [silent],
            /// The condition that must become true.
            holds: Condition,
            /// The time allowed for the condition to become true.
            within: Micros,
            /// A trigger. A deadline starts each time it becomes true. Defaults to the start of the run.
            after: Option<Condition> [silent],
        },
        /// A conservation law: items that entered = items that left + items inside.
        Conserved = "conserved" {
            /// The property's identifier in conditions, links and on the command line.
            name: String,
            /// A sentence that describes the property.
            promise: String [silent],
            /// The metrics and events that count items entering.
            entered: Vec<String>,
            /// The metrics and events that count items leaving.
            left: Vec<String>,
            /// The metric with which each node reports how many items it holds.
            inside: Option<String> [silent],
            /// The node or group to check. Defaults to all nodes.
            at: Option<String> [silent],
        },
        /// Linearizability: each client operation appears to take effect atomically between its call and its return.
        Linearizable = "linearizable" {
            /// The property's identifier in conditions, links and on the command line.
            name: String,
            /// A sentence that describes the property.
            promise: String [silent],
            /// The data model that the operations apply to, such as `register`, `kv` or `queue`.
            model: String,
            /// The interval between checks of the whole history.
            every: Option<Micros> [silent],
            /// The node or group whose operations are checked. Defaults to all nodes.
            at: Option<String> [silent],
            /// The initial value of the register, the counter or each key. Empty if omitted.
            initial: Option<u64> [silent],
            /// Whether the run has only a prefix of the history. If so, the result is inconclusive unless it is violated.
            partial: bool [silent],
        },
        /// The verdict on a whole recorded history. Opening a history writes it.
        Recorded = "recorded" {
            /// The property's identifier in conditions, links and on the command line.
            name: String,
            /// A sentence that describes the property.
            promise: String [silent],
            /// The result of the check.
            verdict: StoredVerdict,
            /// The violation, or why there is no result.
            reason: String [silent],
            /// The node and time of each call and return that shows a violation. The last is the violation itself.
            evidence: Vec<(String, Time)> [silent],
        },
    }
}

/// One entry in a document's `checks`. A plain string names a built-in check.
#[derive(Clone, Debug, PartialEq)]
pub struct CheckRule(pub Property);

impl Schema for CheckRule {
    fn blank() -> CheckRule {
        CheckRule(Property::blank())
    }
    fn names() -> &'static [&'static str] {
        Property::names()
    }
    fn shape() -> Shape {
        Property::shape()
    }
    fn read(&mut self, tree: &Tree, reader: &mut Reader) {
        match tree {
            Tree::Text(name) => self.0 = Property::Named(name.clone()),
            tree => self.0.read(tree, reader),
        }
    }
    fn to_tree(&self) -> Tree {
        match &self.0 {
            Property::Named(name) => name.to_tree(),
            property => property.to_tree(),
        }
    }
}

impl CheckRule {
    /// Returns the name by which conditions, links and the command line refer to the check.
    pub fn name(&self) -> &str {
        match &self.0 {
            Property::Named(name)
            | Property::Always { name, .. }
            | Property::Eventually { name, .. }
            | Property::Conserved { name, .. }
            | Property::Linearizable { name, .. }
            | Property::Recorded { name, .. } => name,
        }
    }

    /// Returns a short label for the property.
    pub fn brief(&self) -> &str {
        self.builtin_kind().map_or(self.name(), |kind| kind.brief)
    }

    /// Returns the property as a sentence.
    pub fn description(&self) -> String {
        let Some(checker) = Checker::new(self) else { return String::new() };
        checker.description().to_owned()
    }

    /// Strips the leading quotation of the property from a violation's message.
    pub fn strip_title<'a>(&self, message: &'a str) -> &'a str {
        let title = match &self.0 {
            Property::Always { name, promise: description, .. }
            | Property::Eventually { name, promise: description, .. } => property_title(name, description),
            _ => return message,
        };
        let rest = message.strip_prefix('“').and_then(|message| message.strip_prefix(title)?.strip_prefix("” "));
        rest.unwrap_or(message)
    }

    /// Returns whether this is an `always` or `eventually` property with a description from the document.
    pub fn has_description(&self) -> bool {
        matches!(&self.0, Property::Always { promise: description, .. } | Property::Eventually { promise: description, .. } if !description.is_empty())
    }

    fn builtin_kind(&self) -> Option<&'static CheckKind> {
        match &self.0 {
            Property::Named(name) => CHECKS.iter().find(|kind| kind.name == *name),
            _ => None,
        }
    }

    /// Returns the top-level conditions of the property.
    pub(super) fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let (holds, after) = match &self.0 {
            Property::Always { holds, .. } => (Some(holds), None),
            Property::Eventually { holds, after, .. } => (Some(holds), after.as_ref()),
            _ => (None, None),
        };
        holds.into_iter().chain(after)
    }

    fn validate(&self, document: &Document, index: usize, is_known_name: &dyn Fn(&str) -> bool, reader: &mut Reader) {
        let parent = reader.path.enter(self.0.word());
        if let Property::Named(name) = &self.0 {
            // A plain string has no variant key, so report the path of the entry itself.
            reader.path.leave(parent);
            if self.builtin_kind().is_none() {
                let is_known_name = CHECKS.iter().map(|kind| kind.name);
                reader.problems.push(Problem::unknown(reader.path.text(), "property", name, is_known_name));
            }
            return;
        }
        check_name("name", self.name(), reader);
        let is_duplicate = document.checks[..index].iter().any(|other| other.name() == self.name());
        if is_duplicate || CHECKS.iter().any(|kind| kind.name == self.name()) {
            reader.report_in("name", &tr!("duplicate property name \"{}\"", super::problem::excerpt(self.name())));
        }
        match &self.0 {
            Property::Named(_) => {}
            Property::Recorded { promise: description, reason, evidence, .. } => {
                check_text("promise", description, reader);
                check_text("reason", reason, reader);
                if evidence.len() > MAX_LIST_LEN {
                    reader.report_in("evidence", &tr!("{MAX_LIST_LEN} is the limit"));
                }
            }
            Property::Always { promise: description, holds, from, until, .. } => {
                check_text("promise", description, reader);
                document.check_condition("holds", holds, is_known_name, reader);
                if from.zip(*until).is_some_and(|(from, until)| from > until) {
                    reader.report_in("until", "the interval ends before it starts; set until later than from");
                }
            }
            Property::Eventually { promise: description, holds, within, after, .. } => {
                check_text("promise", description, reader);
                document.check_condition("holds", holds, is_known_name, reader);
                if let Some(after) = after {
                    document.check_condition("after", after, is_known_name, reader);
                }
                if within.0 == 0 {
                    reader.report_in("within", "expected a duration greater than 0");
                }
            }
            Property::Conserved { promise: description, entered, left, inside, at, .. } => {
                check_text("promise", description, reader);
                for (field, list) in [("entered", entered), ("left", left)] {
                    if list.is_empty() || list.len() > MAX_TERMS {
                        reader.report_in(field, &tr!("expected 1 to {MAX_TERMS} names"));
                    }
                    for name in list.iter().take(MAX_TERMS) {
                        check_text(field, name, reader);
                    }
                }
                check_text("inside", inside.as_deref().unwrap_or_default(), reader);
                validate_target(at.as_deref(), is_known_name, reader);
            }
            Property::Linearizable { promise: description, model, every, at, initial, .. } => {
                check_text("promise", description, reader);
                match find_model(model) {
                    None => reader.report_unknown_in(
                        "model",
                        "model",
                        model,
                        &mut Model::ALL.iter().map(|model| model.name()),
                    ),
                    Some(Model::Queue | Model::ListAppend | Model::Set) if initial.is_some() => {
                        reader.report_in("initial", &tr!("a {model} starts empty and cannot have an initial number"));
                    }
                    Some(_) => {}
                }
                if every.is_some_and(|every| every < MIN_CHECK_INTERVAL) {
                    reader.report_in("every", &tr!("expected at least {MIN_CHECK_INTERVAL}"));
                }
                validate_target(at.as_deref(), is_known_name, reader);
            }
        }
        reader.path.leave(parent);
    }
}

/// The default interval between linearizability checks.
const DEFAULT_CHECK_INTERVAL: Micros = Micros::secs(5);
/// The minimum interval between linearizability checks, each of which examines the whole history.
pub const MIN_CHECK_INTERVAL: Micros = Micros::ms(100);

fn find_model(name: &str) -> Option<Model> {
    Model::ALL.iter().copied().find(|model| model.name() == name)
}

fn validate_target(target: Option<&str>, is_known_name: &dyn Fn(&str) -> bool, reader: &mut Reader) {
    if let Some(target) = target.filter(|target| !is_known_name(target)) {
        reader.report_in("at", &tr!("there is no node or group \"{}\"", super::problem::excerpt(target)));
    }
}

impl Document {
    /// Returns the names of the document's checks.
    pub fn check_names(&self) -> Vec<&str> {
        self.checks.iter().map(CheckRule::name).collect()
    }

    pub(super) fn validate_checks(&self, is_known_name: &dyn Fn(&str) -> bool, reader: &mut Reader) {
        reader.for_each_item("checks", self.checks.len(), &mut |reader, index| {
            self.checks[index].validate(self, index, is_known_name, reader);
        });
    }
}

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
    /// See [`Check::is_evidence`].
    pub fn is_evidence(&self, record: &Record, world: &World) -> bool {
        matches!(self, Checker::Check(check) if check.is_evidence(record, world))
    }
    /// Returns whether a liveness property has a deadline open.
    pub fn is_waiting(&self) -> bool {
        matches!(self, Checker::Monitor(monitor) if monitor.is_waiting())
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
