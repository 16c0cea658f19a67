//! The untyped tree that documents and packed links are read from and written to, for both JSON and TOML.

pub(super) mod json;

use crate::sim::{read_flag, read_number, read_whole};

use super::Problem;

/// The maximum depth of nested lists and objects, so that untrusted input cannot exhaust the stack. For JSON, this is
/// the limit that `serde_json` enforces.
pub const MAX_NESTING: usize = 127;

/// A parsed value that has not yet been matched against a schema.
#[derive(Clone, Debug, PartialEq)]
pub enum Tree {
    /// `null`.
    Nothing,
    /// `true` or `false`.
    Flag(bool),
    /// A number in its original spelling. The code that reads it decides its type and value.
    Number(String),
    Text(String),
    List(Vec<Tree>),
    /// An object (a table in TOML), in the order in which it was written.
    Fields(Vec<(String, Tree)>),
}

impl Tree {
    /// Returns the value of an object's field.
    pub(crate) fn field(&self, name: &str) -> Option<&Tree> {
        let Tree::Fields(fields) = self else { return None };
        fields.iter().find(|(field, _)| field == name).map(|(_, tree)| tree)
    }

    /// Returns the value of a number, with or without quotes.
    pub(crate) fn as_number(&self) -> Option<f64> {
        read_number(self.numeral()?)
    }

    /// Returns the value of a whole number in the range of `T`, with or without quotes or a decimal point.
    pub(crate) fn as_whole<T: TryFrom<i128>>(&self) -> Option<T> {
        read_whole(self.numeral()?)?.try_into().ok()
    }

    fn numeral(&self) -> Option<&str> {
        if let Tree::Number(text) | Tree::Text(text) = self { Some(text.trim()) } else { None }
    }

    /// Returns the value of `true` or `false`, with or without quotes.
    pub(crate) fn as_flag(&self) -> Option<bool> {
        match self {
            Tree::Flag(flag) => Some(*flag),
            Tree::Text(text) => read_flag(text),
            _ => None,
        }
    }

    /// Parses JSON.
    ///
    /// # Errors
    /// Returns the location and the cause of a syntax error.
    pub fn from_json(text: &str) -> Result<Tree, Problem> {
        json::parse(text)
    }

    /// Returns compact JSON in which every number keeps its spelling.
    pub fn json(&self) -> String {
        json::print(self)
    }

    /// Parses TOML.
    ///
    /// # Errors
    /// Returns the line and the cause of a syntax error.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn from_toml(text: &str) -> Result<Tree, Problem> {
        fn convert(value: toml::Value) -> Tree {
            match value {
                toml::Value::Boolean(flag) => Tree::Flag(flag),
                toml::Value::Integer(number) => Tree::Number(number.to_string()),
                // Keep the decimal point, so that a float that has lost digits is not taken for an exact integer.
                toml::Value::Float(number) if number == number.trunc() && number.is_finite() => {
                    Tree::Number(format!("{number}.0"))
                }
                toml::Value::Float(number) => Tree::Number(number.to_string()),
                toml::Value::String(text) => Tree::Text(text),
                toml::Value::Datetime(date) => Tree::Text(date.to_string()),
                toml::Value::Array(items) => Tree::List(items.into_iter().map(convert).collect()),
                toml::Value::Table(table) => convert_table(table),
            }
        }
        fn convert_table(table: toml::Table) -> Tree {
            Tree::Fields(table.into_iter().map(|(name, value)| (name, convert(value))).collect())
        }
        text.parse::<toml::Table>().map(convert_table).map_err(|error| {
            let line =
                error.span().map_or(1, |range| 1 + text.bytes().take(range.start).filter(|b| *b == b'\n').count());
            super::input::toml_error(text, line, error.message())
        })
    }

    /// Briefly describes the value for an "expected …, found …" message.
    pub(super) fn describe(&self) -> String {
        match self {
            Tree::Nothing => "nothing".to_owned(),
            Tree::Flag(flag) => if *flag { "true" } else { "false" }.to_owned(),
            Tree::Number(number) => super::problem::excerpt(number),
            Tree::Text(text) => format!("\"{}\"", super::problem::excerpt(text)),
            Tree::List(items) => format!("a list of {}", items.len()),
            Tree::Fields(_) => "a table of fields".to_owned(),
        }
    }
}

/// Serializes numbers by value, as `u64`, `i64` or `f64`. [`Tree::json`] keeps their spelling instead.
impl serde::Serialize for Tree {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Tree::Nothing => serializer.serialize_none(),
            Tree::Flag(flag) => serializer.serialize_bool(*flag),
            Tree::Number(number) => match (number.parse(), number.parse()) {
                (Ok(unsigned), _) => serializer.serialize_u64(unsigned),
                // Negative zero is serialized as a float.
                (_, Ok(negative)) if negative != 0 => serializer.serialize_i64(negative),
                _ => serializer.serialize_f64(number.parse().unwrap_or(f64::NAN)),
            },
            Tree::Text(text) => serializer.serialize_str(text),
            Tree::List(items) => serializer.collect_seq(items),
            Tree::Fields(fields) => serializer.collect_map(fields.iter().map(|(name, tree)| (name, tree))),
        }
    }
}

/// A path in a tree, such as `groups[1].config.rate`.
#[derive(Default)]
pub(super) struct Path(String);

impl Path {
    /// Appends a field and returns the previous length, for `leave`.
    pub(super) fn enter(&mut self, field: &str) -> usize {
        let parent_len = self.0.len();
        if parent_len > 0 {
            self.0.push('.');
        }
        self.0.push_str(field);
        parent_len
    }

    /// Appends a list index and returns the previous length, for `leave`.
    pub(super) fn enter_item(&mut self, index: usize) -> usize {
        let parent_len = self.0.len();
        self.0.push('[');
        self.0.push_str(&index.to_string());
        self.0.push(']');
        parent_len
    }

    /// Restores the path to an earlier length.
    pub(super) fn leave(&mut self, parent_len: usize) {
        self.0.truncate(parent_len);
    }

    pub(super) fn text(&self) -> &str {
        &self.0
    }
}
