//! Looks up a document's parameters, validates their values, and sets them before a run starts.

use crate::model::names::Spelling;
use crate::model::{KindInfo, Settings};
use crate::sim::{FieldKind, Machine, Micros, PlainNumber, Value};

use super::{Document, Parameter, Problem, SimAction};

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

    /// Finds a parameter by either of its names, and converts a value for it to the released spelling.
    ///
    /// # Errors
    /// There is no such parameter, or it does not accept the value.
    pub fn parameter(&self, name: &str, value: &Value) -> Result<(&Parameter, Value), Problem> {
        let exact = self.dials.iter().find(|parameter| parameter.name == name);
        let Some(parameter) =
            exact.or_else(|| self.dials.iter().find(|parameter| self.parameter_name(parameter) == name))
        else {
            let names: Vec<String> = self.dials.iter().map(|parameter| self.parameter_name(parameter)).collect();
            return Err(Problem::unknown("", "parameter", name, names.iter().map(String::as_str)));
        };
        let kind = self.kind_of(&parameter.group);
        let checked = parameter
            .check_value(value)
            .and_then(|()| kind.map_or(Ok(()), |kind| check_setting(kind, &parameter.field, value)));
        checked.map_err(|message| Problem::new(tr!("parameter {name}"), message))?;
        Ok((
            parameter,
            kind.map_or_else(
                || value.clone(),
                |kind| kind.spell_setting(&parameter.field, value, Spelling::Released).1,
            ),
        ))
    }

    /// Returns the document with parameters set before the start. Scheduled changes to those parameters are removed,
    /// because the user's value takes precedence, as it does during a run (see `run/overrides.rs`).
    ///
    /// # Errors
    /// Fails for an unknown parameter or an invalid value.
    pub fn with_settings(&self, settings: &[(String, Value)]) -> Result<Document, Problem> {
        let mut document = self.clone();
        for (name, value) in settings {
            let (parameter, value) = self.parameter(name, value)?;
            for group in document.groups.iter_mut().filter(|group| group.name == parameter.group) {
                group.config.insert(parameter.field.clone(), value.clone());
            }
            remove_scheduled_changes(&mut document, parameter);
        }
        if !settings.is_empty() {
            document.templates()?;
        }
        Ok(document)
    }
}

impl Parameter {
    /// Checks a value against the parameter's own `min` and `max`. The setting validates everything else.
    pub(super) fn check_value(&self, value: &Value) -> Result<(), String> {
        let (min, max) = (self.min.unwrap_or(f64::MIN), self.max.unwrap_or(f64::MAX));
        let in_range = |number: f64| number >= min && number <= max;
        match value {
            Value::Number(number) if !in_range(*number) => Err(tr!(
                "expected a number from {} to {}, found {}",
                PlainNumber(min),
                PlainNumber(max),
                PlainNumber(*number)
            )),
            // Text that is not a duration is left for the setting to validate.
            Value::Text(text) => match Micros::parse(text) {
                Ok(duration) if !in_range(duration.0 as f64 / 1e6) => {
                    let to_duration = |seconds: f64| Micros::from_f64(seconds * 1e6);
                    Err(tr!("expected {} to {}, found {duration}", to_duration(min), to_duration(max)))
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
pub(super) fn check_setting(kind: &KindInfo, field: &str, value: &Value) -> Result<(), String> {
    let mut settings = Settings::new();
    settings.insert(field.to_owned(), value.clone());
    kind.template("", "", Machine::default(), &settings)
        .map(drop)
        .map_err(|error| tr!("a {}: {}", kind.name, error.told))
}

/// Removes a document's scheduled changes to a parameter that the user set before the start.
fn remove_scheduled_changes(document: &mut Document, parameter: &Parameter) {
    let same_setting = |other: &Parameter| other.group == parameter.group && other.field == parameter.field;
    let aliases = |other: &Parameter| [other.name.clone(), document.parameter_name(other)];
    let names: Vec<String> = document.dials.iter().filter(|other| same_setting(other)).flat_map(aliases).collect();
    let groups = &document.groups;
    let changes_setting = |action: &SimAction| match action {
        SimAction::Dial { dial: name, .. } => names.contains(name),
        SimAction::Set { node, field, .. } => {
            *field == parameter.field
                && groups.iter().any(|group| group.name == parameter.group && group.matches_name(node))
        }
        _ => false,
    };
    document.load.retain(|load| load.group != parameter.group || load.field != parameter.field);
    for trigger in document.cues.iter_mut().filter(|trigger| trigger.then.iter().any(changes_setting)) {
        trigger.then.retain(|action| !changes_setting(action));
        if trigger.then.is_empty() {
            // Disable the event, since its notice would be false. It stays in the list because indices identify events.
            (trigger.at, trigger.when) = (None, None);
        }
    }
}

/// Returns whether a load step or an event changes a setting with this name during the run.
pub(super) fn schedules_change_of(document: &Document, field: &str) -> bool {
    let changes_field = |action: &SimAction| match action {
        SimAction::Set { field: other, .. } => other == field,
        SimAction::Dial { dial: parameter, .. } => {
            document.dials.iter().any(|other| other.name == *parameter && other.field == field)
        }
        _ => false,
    };
    document.load.iter().any(|load| load.field == field)
        || document.cues.iter().flat_map(|trigger| &trigger.then).any(changes_field)
}
