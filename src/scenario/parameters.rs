//! Looks up a document's parameters, validates their values, and finds the scheduled changes to them.

use crate::model::names::Spelling;
use crate::model::{KindInfo, Settings, find_kind};
use crate::sim::{FieldKind, Machine, Micros, PlainNumber, Value};

use super::{Document, Parameter, Problem, ProblemKind, SimAction};

impl Document {
    /// Returns the documented name of a parameter. One that is named after its setting has the setting's standard name.
    pub fn parameter_name(&self, parameter: &Parameter) -> String {
        let kind = self.kind_of(&parameter.group).filter(|_| parameter.name.replace('-', "_") == parameter.field);
        let standard = kind.map(|kind| kind.setting_name(&parameter.field)).filter(|name| *name != parameter.field);
        let standard = standard.map(|name| name.replace('_', "-"));
        standard
            .filter(|name| self.dials.iter().all(|other| other.name != *name))
            .unwrap_or_else(|| parameter.name.clone())
    }

    /// Finds a parameter by its own name or by its standard name.
    pub(crate) fn find_parameter(&self, name: &str) -> Option<&Parameter> {
        let exact = self.dials.iter().find(|parameter| parameter.name == name);
        exact.or_else(|| self.dials.iter().find(|parameter| self.parameter_name(parameter) == name))
    }

    /// Returns whether two names, in either spelling, refer to the same parameter.
    pub(crate) fn is_same_parameter(&self, first: &str, second: &str) -> bool {
        first == second || self.find_parameter(first).is_some_and(|found| self.find_parameter(second) == Some(found))
    }

    /// Finds a parameter by either of its names, and converts a value for it to the released spelling.
    ///
    /// # Errors
    /// There is no such parameter, or it does not accept the value.
    pub fn parameter(&self, name: &str, value: &Value) -> Result<(&Parameter, Value), Problem> {
        let Some(parameter) = self.find_parameter(name) else {
            let names: Vec<String> = self.dials.iter().map(|parameter| self.parameter_name(parameter)).collect();
            return Err(Problem::unknown("", "parameter", name, names.iter().map(String::as_str)));
        };
        let value = self.parameter_value(parameter, value);
        Ok((parameter, value.map_err(|problem| problem.within(&tr!("parameter {name}")))?))
    }

    /// Validates a value for a parameter, and converts it to the released spelling.
    pub(super) fn parameter_value(&self, parameter: &Parameter, value: &Value) -> Result<Value, Problem> {
        let Some(kind) = self.kind_of(&parameter.group) else {
            return parameter.check_value(value).map(|()| value.clone());
        };
        let (_, value) = kind.spell_setting(&parameter.field, value, Spelling::Released);
        parameter.check_value(&value)?;
        check_setting(kind, &parameter.field, &value)?;
        Ok(value)
    }
}

impl Parameter {
    /// Checks a value against the parameter's own `min` and `max`. The setting validates everything else.
    fn check_value(&self, value: &Value) -> Result<(), Problem> {
        let (min, max) = (self.min.unwrap_or(f64::MIN), self.max.unwrap_or(f64::MAX));
        let in_range = |number: f64| number >= min && number <= max;
        let out_of_range = |message: String| Err(Problem::of(ProblemKind::OutOfRange, "", message));
        match value {
            Value::Number(number) if !in_range(*number) => {
                let [min, max, number] = [min, max, *number].map(PlainNumber);
                out_of_range(match (self.min, self.max) {
                    (None, _) => tr!("expected at most {max}, found {number}"),
                    (_, None) => tr!("expected at least {min}, found {number}"),
                    _ => tr!("expected a number from {} to {}, found {}", min, max, number),
                })
            }
            // Text that is not a duration is left for the setting to validate.
            Value::Text(text) => match Micros::parse(text) {
                Ok(duration) if !in_range(duration.seconds()) => {
                    let [min, max] = [min, max].map(|seconds| Micros::from_f64(seconds * 1e6));
                    out_of_range(match self.max {
                        None => tr!("expected at least {min}, found {number}", number = duration),
                        Some(_) => tr!("expected {} to {}, found {duration}", min, max),
                    })
                }
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

/// Returns the range of a parameter's slider, in the setting's unit. Durations are in seconds.
pub fn parameter_range(parameter: &Parameter, kind: &FieldKind) -> Option<(f64, f64)> {
    let (min, max) = kind.range()?;
    Some((parameter.min.unwrap_or(min).max(min), parameter.max.unwrap_or(max).min(max)))
}

/// Checks that a component kind accepts this value for a setting.
pub(super) fn check_setting(kind: &KindInfo, field: &str, value: &Value) -> Result<(), Problem> {
    let mut settings = Settings::new();
    settings.insert(field.to_owned(), value.clone());
    kind.template("", "", Machine::default(), &settings)
        .map(drop)
        .map_err(|error| Problem::of(ProblemKind::of_setting(kind, field), "", tr!("a {}: {}", kind.name, error.told)))
}

/// Removes a document's scheduled changes to a parameter that the user set before the start.
pub(super) fn remove_scheduled_changes(document: &mut Document, original: &Document, parameter: &Parameter) {
    let Some(kind) = original.kind_of(&parameter.group) else { return };
    let is_setting = |name: &str| is_name_of(kind, name, &parameter.field);
    let changes_setting = |action: &SimAction| match action {
        SimAction::Dial { dial: name, .. } => original
            .find_parameter(name)
            .is_some_and(|other| other.group == parameter.group && is_setting(&other.field)),
        SimAction::Set { node, field, .. } => {
            is_setting(field) && original.groups_of(node).iter().any(|group| group.name == parameter.group)
        }
        _ => false,
    };
    document.load.retain(|load| load.group != parameter.group || !is_setting(&load.field));
    for trigger in document.cues.iter_mut().filter(|trigger| trigger.then.iter().any(changes_setting)) {
        trigger.then.retain(|action| !changes_setting(action));
        if trigger.then.is_empty() {
            // Disable the event, since its notice would be false. It stays in the list because indices identify events.
            (trigger.at, trigger.when) = (None, None);
        }
    }
}

/// Returns whether a load step or an event changes a setting with this released name during the run. `kind` has the
/// setting, and interprets the name in a change whose target belongs to no known group.
pub(super) fn schedules_change_of(document: &Document, kind: &KindInfo, field: &str) -> bool {
    let is_setting = |target: &str, name: &str| {
        let target_kind = document.groups_of(target).first().and_then(|group| find_kind(&group.kind));
        is_name_of(target_kind.unwrap_or(kind), name, field)
    };
    let changes_field = |action: &SimAction| match action {
        SimAction::Set { node, field: name, .. } => is_setting(node, name),
        SimAction::Dial { dial: name, .. } => {
            document.find_parameter(name).is_some_and(|parameter| is_setting(&parameter.group, &parameter.field))
        }
        _ => false,
    };
    document.load.iter().any(|load| is_setting(&load.group, &load.field))
        || document.cues.iter().flat_map(|trigger| &trigger.then).any(changes_field)
}

/// Returns whether `name` is either name of the setting with the released name `field`.
fn is_name_of(kind: &KindInfo, name: &str, field: &str) -> bool {
    kind.field(name).map_or(name, |setting| setting.name) == field
}
