//! Standard names for settings, choices, metrics, events and roles.
//!
//! The engine keeps the released spellings, because digests, links and JSON output contain them. Input in either
//! spelling is converted to the released one where it enters, and text for people shows the standard one.

mod tables;

use std::borrow::Cow;

use crate::sim::{Field, FieldKind, Value, excerpt, read_flag, read_number};

use super::KindInfo;

/// Pairs of a released name and its standard name.
pub(crate) type StandardNames = &'static [(&'static str, &'static str)];

/// One of the two spellings of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spelling {
    Released,
    Standard,
}

/// A set of names that have one standard name each, whatever the component.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Vocabulary {
    Metric,
    Event,
    Role,
}

impl Vocabulary {
    /// Converts a name from either spelling. An unknown name is returned unchanged.
    pub fn spell(self, name: &str, spelling: Spelling) -> Cow<'_, str> {
        let table = match self {
            Vocabulary::Metric => tables::METRICS,
            Vocabulary::Event => tables::EVENTS,
            Vocabulary::Role => tables::ROLES,
        };
        let convert = |name: &str| match spelling {
            Spelling::Standard => table.iter().find(|entry| entry.0 == name).map(|entry| entry.1),
            Spelling::Released => table.iter().find(|entry| entry.1 == name).map(|entry| entry.0),
        };
        // Metrics by request class are named after the plain metric.
        let by_class = || {
            let (base, class) = name.split_once(" of class ")?;
            Some(Cow::Owned(format!("{} of class {class}", convert(base)?)))
        };
        convert(name).map(Cow::Borrowed).or_else(by_class).unwrap_or(Cow::Borrowed(name))
    }

    /// Returns the standard name.
    pub fn standard(self, name: &str) -> Cow<'_, str> {
        self.spell(name, Spelling::Standard)
    }

    /// Returns the released name.
    pub fn released(self, name: &str) -> Cow<'_, str> {
        self.spell(name, Spelling::Released)
    }
}

/// Returns whether a component that shows `role` is in the role that a condition names, perhaps by an earlier wording.
pub(crate) fn matches_role(role: &str, query: &str) -> bool {
    let renamed = |(before, now): &(&str, &str)| {
        let mut pieces = before.split("{}");
        let mut rest = query.strip_prefix(pieces.next()?)?;
        let mut reworded = (*now).to_owned();
        for piece in pieces {
            let value;
            (value, rest) = if piece.is_empty() { (rest, "") } else { rest.split_once(piece)? };
            reworded = reworded.replacen("{}", value, 1);
        }
        rest.is_empty().then_some(reworded)
    };
    role == query || tables::RENAMED_ROLES.iter().filter_map(renamed).any(|reworded| reworded == role)
}

/// Returns the standard name of a choice, given the released names of the setting and the choice.
pub fn choice_name<'a>(setting: &str, choice: &'a str) -> &'a str {
    tables::CHOICES.iter().find(|entry| (entry.0, entry.1) == (setting, choice)).map_or(choice, |entry| entry.2)
}

/// Formats a setting's value for people. A flag is `on` or `off`.
pub(crate) fn describe_value(value: &Value) -> String {
    match value {
        Value::Flag(true) => "on".to_owned(),
        Value::Flag(false) => "off".to_owned(),
        other => other.to_string(),
    }
}

/// Converts a setting's value from either spelling. Only choices have two. A number or a flag may be in quotes.
pub fn spell_value(field: &Field, value: &Value, spelling: Spelling) -> Value {
    let Value::Text(text) = value else { return value.clone() };
    let converted = match (field.kind)() {
        FieldKind::Number { .. } | FieldKind::Whole { .. } => read_number(text.trim()).map(Value::Number),
        FieldKind::Flag => read_flag(text).map(Value::Flag),
        FieldKind::Choice(choices) => spell_choice(field, choices, text, spelling).map(Value::text),
        _ => None,
    };
    converted.unwrap_or_else(|| value.clone())
}

fn spell_choice<'a>(field: &Field, choices: &[&'a str], text: &str, spelling: Spelling) -> Option<&'a str> {
    let choice = choices.iter().find(|choice| **choice == text || choice_name(field.name, choice) == text)?;
    Some(if spelling == Spelling::Standard { choice_name(field.name, choice) } else { choice })
}

impl KindInfo {
    /// Returns the standard name of a setting, given its released name.
    pub fn setting_name<'a>(&self, released: &'a str) -> &'a str {
        let mut names = self.standard_names.iter().chain(tables::SETTINGS);
        names.find(|entry| entry.0 == released).map_or(released, |entry| entry.1)
    }

    /// Finds a setting by either of its names.
    pub fn field(&self, name: &str) -> Option<&'static Field> {
        self.field_among(self.fields(), name)
    }

    fn field_among(&self, fields: &'static [Field], name: &str) -> Option<&'static Field> {
        let fields = || fields.iter();
        fields()
            .find(|field| field.name == name)
            .or_else(|| fields().find(|field| self.setting_name(field.name) == name))
    }

    /// Converts a setting's name and value from either spelling. An unknown setting is returned unchanged.
    pub fn spell_setting(&self, name: &str, value: &Value, spelling: Spelling) -> (String, Value) {
        let Some(field) = self.field(name) else { return (name.to_owned(), value.clone()) };
        let name = if spelling == Spelling::Standard { self.setting_name(field.name) } else { field.name };
        (name.to_owned(), spell_value(field, value, spelling))
    }

    /// Checks a setting's name and value in either spelling.
    ///
    /// # Errors
    /// Says what is accepted, in standard names.
    pub fn check_setting(&self, name: &str, value: &Value) -> Result<&'static Field, String> {
        self.check_setting_among(self.fields(), name, value)
    }

    /// Like [`KindInfo::check_setting`], for other fields that use this component's names, such as those of a call.
    pub(crate) fn check_setting_among(
        &self,
        fields: &'static [Field],
        name: &str,
        value: &Value,
    ) -> Result<&'static Field, String> {
        let list = |input: &str, names: Vec<&str>| {
            (
                crate::sim::nearest_hint(input, names.iter().copied()),
                if names.is_empty() { "none".to_owned() } else { names.join(", ") },
            )
        };
        let Some(field) = self.field_among(fields, name) else {
            let (hint, names) = list(name, fields.iter().map(|field| self.setting_name(field.name)).collect());
            let name = excerpt(name);
            return Err(tr!("there is no setting \"{name}\"{hint}; it has {names}"));
        };
        let input = spell_value(field, value, Spelling::Released).to_string();
        match (field.kind)() {
            FieldKind::Choice(choices) if !choices.contains(&&*input) => {
                let (hint, names) =
                    list(&input, choices.iter().map(|choice| choice_name(field.name, choice)).collect());
                Err(tr!("expected one of {names}, found {input}{hint}"))
            }
            _ => Ok(field),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Event, KINDS, engine_metrics};

    #[test]
    fn every_setting_and_choice_converts_both_ways() {
        for kind in KINDS {
            for field in kind.fields() {
                let standard = kind.setting_name(field.name);
                assert_eq!(kind.field(standard).map(|found| found.name), Some(field.name), "{}.{standard}", kind.name);
                let FieldKind::Choice(choices) = (field.kind)() else { continue };
                assert_eq!(field.choices.len(), choices.len());
                for (choice, help) in choices.iter().zip(field.choices) {
                    let standard = spell_value(field, &Value::text(choice), Spelling::Standard);
                    assert_eq!(spell_value(field, &standard, Spelling::Released), Value::text(choice));
                    assert!(help.len() > 8, "{}.{}: {choice} is not explained", kind.name, field.name);
                }
            }
        }
    }

    #[test]
    fn a_condition_may_name_a_role_by_its_released_wording() {
        assert!(matches_role("idle", "rests") && matches_role("11 alive, 1 suspected", "sees 11, suspects 1"));
        assert!(!matches_role("10 alive", "sees 11") && !matches_role("idle", "rests now"));
    }

    #[test]
    fn every_table_entry_names_something() {
        let fields = || KINDS.iter().flat_map(|kind| kind.fields().iter().map(|field| (kind.name, field)));
        for (name, _) in tables::SETTINGS {
            assert!(fields().any(|(_, field)| field.name == *name), "{name}");
        }
        for kind in KINDS {
            for (name, _) in kind.standard_names {
                assert!(kind.fields().iter().any(|field| field.name == *name), "{}.{name}", kind.name);
            }
        }
        for (name, choice, _) in tables::CHOICES {
            let offers =
                |field: &Field| matches!((field.kind)(), FieldKind::Choice(choices) if choices.contains(choice));
            assert!(fields().any(|(_, field)| field.name == *name && offers(field)), "{name} = {choice}");
        }
    }

    #[test]
    fn no_standard_name_hides_a_released_one() {
        let metrics = KINDS.iter().flat_map(|kind| kind.metrics).map(|metric| metric.name).chain(engine_metrics());
        let roles = KINDS.iter().flat_map(|kind| kind.roles.unwrap_or_default()).copied();
        let released: [(Vocabulary, Vec<&str>); 3] = [
            (Vocabulary::Metric, metrics.collect()),
            (Vocabulary::Event, Event::NAMES.to_vec()),
            (Vocabulary::Role, roles.collect()),
        ];
        for (vocabulary, names) in released {
            for name in names {
                assert_eq!(vocabulary.released(name), name);
                assert_eq!(vocabulary.released(&vocabulary.standard(name)), name);
            }
        }
    }
}
