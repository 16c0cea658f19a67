//! Validates conditions, and the properties that a document declares.

use crate::check::MAX_TERMS;
use crate::check::linear::Model;
use crate::model::names::Vocabulary;
use crate::model::{CHECKS, Event};
use crate::scenario::condition::to_number;
use crate::scenario::limits::MAX_LIST_LEN;
use crate::scenario::problem::excerpt;
use crate::scenario::property::find_model;
use crate::scenario::schema::Reader;
use crate::scenario::{
    CheckRule, Condition, Document, MAX_CONDITION_DEPTH, MIN_CHECK_INTERVAL, Problem, ProblemKind, Property,
};
use crate::trace::{KIND_NAMES, MAX_PERCENTILE_WINDOW};

use super::{check_name, check_text};

impl Document {
    pub(super) fn check_condition(
        &self,
        field: &str,
        condition: &Condition,
        is_known_name: &dyn Fn(&str) -> bool,
        reader: &mut Reader,
    ) {
        let parent = reader.path.enter(field);
        condition.validate(is_known_name, &self.check_names(), 0, reader);
        reader.path.leave(parent);
    }
}

impl Condition {
    /// Reports unknown names, non-numeric bounds and excessive nesting.
    fn validate(&self, is_known_name: &dyn Fn(&str) -> bool, checks: &[&str], depth: usize, reader: &mut Reader) {
        if reader.is_full() {
            return;
        }
        if depth > MAX_CONDITION_DEPTH {
            return reader.report_as(
                ProblemKind::LimitExceeded,
                &tr!("conditions are nested more than {MAX_CONDITION_DEPTH} levels deep"),
            );
        }
        let check_target = |name: &str, field: &str, reader: &mut Reader| {
            if !is_known_name(name) {
                reader.report_in(
                    ProblemKind::UnknownName,
                    field,
                    &tr!("there is no node or group \"{}\"", excerpt(name)),
                );
            }
        };
        match self {
            Condition::After(_) => {}
            Condition::Happened { what: event, at: target, .. } => {
                if let Some(target) = target {
                    check_target(target, "happened.at", reader);
                }
                let event_names = KIND_NAMES.iter().chain(Event::NAMES).copied();
                if !event_names.clone().any(|name| name == event) {
                    let events: Vec<_> = event_names.map(|name| Vocabulary::Event.standard(name)).collect();
                    reader.report_unknown_in("happened.what", "event", event, &mut events.iter().map(|event| &**event));
                }
            }
            Condition::Is { node, .. } => check_target(node, "is.node", reader),
            Condition::Measure { stat, above, below, over, .. } => {
                if *over > MAX_PERCENTILE_WINDOW && stat.quantile().is_some() {
                    reader.report_in(
                        ProblemKind::OutOfRange,
                        "measure.over",
                        &tr!("the window of a percentile can be at most {MAX_PERCENTILE_WINDOW}"),
                    );
                }
                if above.is_none() && below.is_none() {
                    reader.report_in(ProblemKind::MissingField, "measure", "expected above or below, or both");
                }
                for value in [above, below].into_iter().flatten() {
                    if let Err(message) = to_number(value) {
                        reader.report_in(ProblemKind::InvalidValue, "measure", &message);
                    }
                }
            }
            Condition::Violated(check) => {
                if !checks.contains(&&**check) {
                    reader.report_unknown_in("violated", "property", check, &mut checks.iter().copied());
                }
            }
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => {
                if parts.is_empty() || parts.len() > MAX_LIST_LEN {
                    reader.report_as(ProblemKind::OutOfRange, &tr!("expected 1 to {MAX_LIST_LEN} conditions"));
                }
                reader.for_each_item(self.word(), parts.len(), &mut |reader, index| {
                    parts[index].validate(is_known_name, checks, depth + 1, reader);
                });
            }
            Condition::Not(part) => {
                let parent = reader.path.enter("not");
                part.validate(is_known_name, checks, depth + 1, reader);
                reader.path.leave(parent);
            }
        }
    }
}

impl CheckRule {
    pub(super) fn validate(
        &self,
        document: &Document,
        index: usize,
        is_known_name: &dyn Fn(&str) -> bool,
        reader: &mut Reader,
    ) {
        let parent = reader.path.enter(self.0.word());
        if let Property::Named(name) = &self.0 {
            // A plain string has no variant key, so report the path of the entry itself.
            reader.path.leave(parent);
            if self.builtin_kind().is_none() {
                let names = CHECKS.iter().map(|kind| kind.name);
                reader.problems.push(Problem::unknown(reader.path.text(), "property", name, names));
            }
            return;
        }
        check_name("name", self.name(), reader);
        let is_duplicate = document.checks[..index].iter().any(|other| other.name() == self.name());
        if is_duplicate || CHECKS.iter().any(|kind| kind.name == self.name()) {
            reader.report_in(
                ProblemKind::Duplicate,
                "name",
                &tr!("duplicate property name \"{}\"", excerpt(self.name())),
            );
        }
        match &self.0 {
            Property::Named(_) => {}
            Property::Recorded { promise: description, reason, evidence, .. } => {
                check_text("promise", description, reader);
                check_text("reason", reason, reader);
                if evidence.len() > MAX_LIST_LEN {
                    reader.report_in(ProblemKind::LimitExceeded, "evidence", &tr!("{MAX_LIST_LEN} is the limit"));
                }
            }
            Property::Always { promise: description, holds, from, until, .. } => {
                check_text("promise", description, reader);
                document.check_condition("holds", holds, is_known_name, reader);
                if from.zip(*until).is_some_and(|(from, until)| from > until) {
                    reader.report_in(
                        ProblemKind::Conflict,
                        "until",
                        "the interval ends before it starts; set until later than from",
                    );
                }
            }
            Property::Eventually { promise: description, holds, within, after, .. } => {
                check_text("promise", description, reader);
                document.check_condition("holds", holds, is_known_name, reader);
                if let Some(after) = after {
                    document.check_condition("after", after, is_known_name, reader);
                }
                if within.0 == 0 {
                    reader.report_in(ProblemKind::OutOfRange, "within", "expected a duration greater than 0");
                }
            }
            Property::Conserved { promise: description, entered, left, inside, at, .. } => {
                check_text("promise", description, reader);
                for (field, list) in [("entered", entered), ("left", left)] {
                    if list.is_empty() || list.len() > MAX_TERMS {
                        reader.report_in(ProblemKind::OutOfRange, field, &tr!("expected 1 to {MAX_TERMS} names"));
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
                        reader.report_in(
                            ProblemKind::Conflict,
                            "initial",
                            &tr!("a {model} starts empty and cannot have an initial number"),
                        );
                    }
                    Some(_) => {}
                }
                if every.is_some_and(|every| every < MIN_CHECK_INTERVAL) {
                    reader.report_in(ProblemKind::OutOfRange, "every", &tr!("expected at least {MIN_CHECK_INTERVAL}"));
                }
                validate_target(at.as_deref(), is_known_name, reader);
            }
        }
        reader.path.leave(parent);
    }
}

fn validate_target(target: Option<&str>, is_known_name: &dyn Fn(&str) -> bool, reader: &mut Reader) {
    if let Some(target) = target.filter(|target| !is_known_name(target)) {
        reader.report_in(ProblemKind::UnknownName, "at", &tr!("there is no node or group \"{}\"", excerpt(target)));
    }
}
