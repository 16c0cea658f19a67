//! Reads values from JSON that programs wrote.

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::sim::printable;

/// A number with this many digits may not fit in 64 bits, and parsing would round it.
const ROUNDED_DIGITS: usize = 19;
const MAX_EXACT_FLOAT: f64 = (1u64 << 53) as f64;
const MAX_QUOTED_CHARS: usize = 120;

/// The fields of a body that may hold any JSON, as the program wrote them.
#[derive(Default, Deserialize)]
pub(super) struct RawFields<'a> {
    #[serde(borrow)]
    pub id: Option<&'a RawValue>,
    pub key: Option<&'a RawValue>,
    pub value: Option<&'a RawValue>,
    pub from: Option<&'a RawValue>,
    pub to: Option<&'a RawValue>,
}

impl RawFields<'_> {
    pub fn of(body: &str) -> RawFields<'_> {
        serde_json::from_str(body).unwrap_or_default()
    }
}

/// Returns a text by which values can be compared, whatever their spacing and the order of their keys.
pub(super) fn canonical(raw: Option<&RawValue>) -> String {
    let text = raw.map_or("null", RawValue::get);
    let Ok(value) = serde_json::from_str::<Value>(text) else { return text.to_owned() };
    let normalized = value.to_string();
    let long_numbers = |text: &str| {
        text.as_bytes().split(|byte| !byte.is_ascii_digit()).filter(|run| run.len() >= ROUNDED_DIGITS).count()
    };
    if long_numbers(&normalized) < long_numbers(text) { text.to_owned() } else { normalized }
}

/// Reads an integer, which some languages write as `3.0`.
pub(super) fn integer(value: &Value) -> Option<i64> {
    let is_whole = |number: &f64| *number == number.trunc() && number.abs() <= MAX_EXACT_FLOAT;
    value.as_i64().or_else(|| value.as_f64().filter(is_whole).map(|number| number as i64))
}

/// Returns whether JSON has this number anywhere, even inside a string. It ignores signs.
pub(super) fn has_number(json: &str, number: i64) -> bool {
    let digits = number.unsigned_abs().to_string();
    json.as_bytes().split(|byte| !byte.is_ascii_digit()).any(|run| run == digits.as_bytes())
}

/// Reads an array. Go writes an empty one as `null`.
pub(super) fn array(value: &Value) -> Option<&[Value]> {
    if value.is_null() { Some(&[]) } else { value.as_array().map(Vec::as_slice) }
}

pub(super) fn object(fields: &[(&str, Value)]) -> Value {
    let mut object = Value::Object(serde_json::Map::new());
    for (name, value) in fields {
        object[*name] = value.clone();
    }
    object
}

/// Shortens a program's JSON for use in a sentence.
pub(super) fn quote(json: &str) -> String {
    printable(json, MAX_QUOTED_CHARS)
}
