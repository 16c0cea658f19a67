//! Request types, such as "browse" and "checkout": the [`Mix`] that clients send, and the [`TypeFilter`] of an arrow.
//!
//! Every request is also a read or a write, and a filter can name those two like any other type.
//!
//! A request carries only its type's number, which is its position among the document's types, from 1.

use std::hash::Hash;
use std::rc::Rc;

use crate::model::user_text::name_error;
use crate::model::{Metric, Settings, Unit};
use crate::sim::{Digest, FieldKind, FieldType, PlainNumber, RngStream, Value};

use super::request::RequestMeta;

/// The maximum number of types in a document.
pub const MAX_TYPES: usize = METRICS.len();
/// The types that every design has.
pub const READ: &str = "read";
pub const WRITE: &str = "write";
/// The total of a mix may be this many percent off, so that thirds can be written as 33%.
const ROUNDING_PERCENT: f64 = 1.0;

/// The metrics of one type.
#[derive(Debug)]
pub struct TypeMetrics {
    pub arrivals: Metric,
    /// The time until a request succeeded.
    pub latency: Metric,
    /// The time until one failed.
    pub failures: Metric,
}

macro_rules! type_metrics {
    ($($number:literal)+) => {
        &[$(TypeMetrics {
            arrivals: Metric::count(concat!("arrivals of type ", $number)),
            latency: Metric::duration(concat!("latency of type ", $number)),
            failures: Metric::duration(concat!("failures of type ", $number)),
        }),+]
    };
}

const METRICS: &[TypeMetrics] =
    type_metrics!(1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32);

/// The names of a document's types, in the order of their numbers.
pub type TypeNames = [Rc<str>];

/// Returns each type with its metrics.
pub fn with_metrics(names: &TypeNames) -> impl Iterator<Item = (&Rc<str>, &'static TypeMetrics)> {
    names.iter().zip(METRICS)
}

/// Returns the name and the metrics of a request's type, unless it is only a read or a write.
pub fn type_of<'a>(names: &'a TypeNames, meta: &RequestMeta) -> Option<(&'a Rc<str>, &'static TypeMetrics)> {
    with_metrics(names).nth((meta.type_number() as usize).checked_sub(1)?)
}

/// Returns the unit of a metric if it belongs to a type.
pub fn metric_unit(name: &str) -> Option<Unit> {
    let mut all = METRICS.iter().flat_map(|metrics| [&metrics.arrivals, &metrics.latency, &metrics.failures]);
    all.find(|metric| metric.name == name).map(|metric| metric.unit)
}

fn parse_name(name: &str) -> Result<Rc<str>, String> {
    name_error(name).map_or_else(|| Ok(name.into()), Err)
}

/// Splits a list into its entries.
fn entries(text: &str) -> Result<Vec<&str>, String> {
    let entries: Vec<&str> = text.split([',', '\n']).map(str::trim).filter(|entry| !entry.is_empty()).collect();
    if entries.len() > MAX_TYPES { Err(tr!("expected at most {MAX_TYPES} request types")) } else { Ok(entries) }
}

#[derive(Clone, Debug, PartialEq)]
struct MixEntry {
    name: Rc<str>,
    percent: Option<f64>,
    /// `None` leaves it to `write_fraction`.
    is_write: Option<bool>,
}

impl MixEntry {
    /// Reads `checkout 20% write`.
    fn parse(text: &str) -> Result<MixEntry, String> {
        let mut words = text.split_whitespace();
        let name = parse_name(words.next().unwrap_or_default())?;
        let is_write = [READ, WRITE].contains(&&*name).then_some(&*name == WRITE);
        let mut entry = MixEntry { name, percent: None, is_write };
        for word in words {
            let percent = word.strip_suffix('%').and_then(crate::sim::read_number);
            match percent.filter(|percent| (0.0..=100.0).contains(percent)) {
                Some(percent) => entry.percent = Some(percent),
                None if word == READ || word == WRITE => entry.is_write = Some(word == WRITE),
                None => {
                    let name = entry.name;
                    return Err(tr!("after \"{name}\", expected a share such as 20%, \"read\", \"write\" or a comma"));
                }
            }
        }
        Ok(entry)
    }
}

/// The types that clients send, written as `browse 80% read, checkout write`. Types without a share divide the rest.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Mix {
    text: Rc<str>,
    entries: Rc<[MixEntry]>,
    /// The share of each type that has none of its own, in percent.
    default_percent: f64,
}

pub(crate) struct MixPart<'a> {
    pub name: &'a str,
    /// Of all requests, from 0 to 1.
    pub share: f64,
    /// Of the requests of this type.
    pub write_share: f64,
}

impl Mix {
    /// Returns the mix in a group's settings, which is empty if they have no valid one.
    pub fn in_settings(settings: &Settings) -> Mix {
        settings.get("mix").and_then(|value| Mix::from_value(value, FieldKind::Script).ok()).unwrap_or_default()
    }

    pub fn names(&self) -> impl Iterator<Item = &Rc<str>> {
        self.entries.iter().map(|entry| &entry.name)
    }

    /// Returns each type. An empty mix has one, without a name.
    pub(crate) fn parts(&self, write_fraction: f64) -> Vec<MixPart<'_>> {
        let percent = |entry: &MixEntry| entry.percent.unwrap_or(self.default_percent);
        let total: f64 = self.entries.iter().map(percent).sum();
        if total <= 0.0 {
            return vec![MixPart { name: "", share: 1.0, write_share: write_fraction }];
        }
        let mut parts = Vec::new();
        for entry in self.entries.iter() {
            let write_share = entry.is_write.map_or(write_fraction, f64::from);
            parts.push(MixPart { name: &entry.name, share: percent(entry) / total, write_share });
        }
        parts
    }

    /// Chooses a request's type number or 0, and whether it is a write. It takes a random number only for a real choice.
    pub fn sample(&self, names: &TypeNames, write_fraction: f64, rng: &mut RngStream) -> (u32, bool) {
        let percents = self.entries.iter().map(|entry| entry.percent.unwrap_or(self.default_percent));
        let entry = weighted_index(percents, rng).map(|index| &self.entries[index]);
        let is_write = entry.and_then(|entry| entry.is_write);
        let is_write = is_write.unwrap_or_else(|| write_fraction > 0.0 && rng.unit() < write_fraction);
        let position = entry.and_then(|entry| names.iter().position(|name| *name == entry.name));
        (position.map_or(0, |position| position as u32 + 1), is_write)
    }
}

/// Chooses an index in proportion to its weight. Without a positive weight, it takes no random number.
pub fn weighted_index(weights: impl Iterator<Item = f64> + Clone, rng: &mut RngStream) -> Option<usize> {
    let total = Some(weights.clone().sum::<f64>()).filter(|total| *total > 0.0)?;
    let mut rest = rng.unit() * total;
    let mut chosen = None;
    for (index, weight) in weights.enumerate().filter(|(_, weight)| *weight > 0.0) {
        chosen = Some(index);
        rest -= weight;
        if rest < 0.0 {
            break;
        }
    }
    chosen
}

impl FieldType for Mix {
    fn kind(_: f64, _: f64) -> FieldKind {
        FieldKind::Script
    }
    fn to_value(&self) -> Value {
        Value::Text(self.text.clone())
    }
    fn from_value(value: &Value, _: FieldKind) -> Result<Mix, String> {
        let text = value.to_string();
        let mut parsed: Vec<MixEntry> = Vec::new();
        for entry in entries(&text)? {
            let entry = MixEntry::parse(entry)?;
            if parsed.iter().any(|other| other.name == entry.name) {
                return Err(tr!("\"{}\" is listed twice", entry.name));
            }
            parsed.push(entry);
        }
        let total: f64 = parsed.iter().filter_map(|entry| entry.percent).sum();
        let unstated = parsed.iter().filter(|entry| entry.percent.is_none()).count();
        let is_short = unstated == 0 && !parsed.is_empty() && total < 100.0 - ROUNDING_PERCENT;
        if is_short || total > 100.0 + ROUNDING_PERCENT {
            return Err(tr!("the shares add up to {}%, not 100%", PlainNumber(total)));
        }
        let default_percent = (100.0 - total).max(0.0) / unstated.max(1) as f64;
        Ok(Mix { text: text.into(), entries: parsed.into(), default_percent })
    }
    fn digest(&self, digest: &mut Digest) {
        for entry in self.entries.iter() {
            (&entry.name, entry.is_write).hash(digest);
            digest.word(entry.percent.unwrap_or(self.default_percent).to_bits());
        }
    }
}

/// The types that an arrow carries, written as `browse, search`. An empty filter carries all.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TypeFilter(pub Vec<Rc<str>>);

impl TypeFilter {
    pub fn carries(&self, names: &TypeNames, meta: &RequestMeta) -> bool {
        if self.0.is_empty() {
            return true;
        }
        let own = type_of(names, meta).map(|(name, _)| name);
        let access = if meta.write.0 { WRITE } else { READ };
        self.0.iter().any(|name| Some(name) == own || **name == *access)
    }
}

impl FieldType for TypeFilter {
    fn kind(_: f64, _: f64) -> FieldKind {
        FieldKind::Script
    }
    fn to_value(&self) -> Value {
        Value::text(self.0.join(", "))
    }
    fn from_value(value: &Value, _: FieldKind) -> Result<TypeFilter, String> {
        entries(&value.to_string())?.into_iter().map(parse_name).collect::<Result<_, _>>().map(TypeFilter)
    }
    fn digest(&self, digest: &mut Digest) {
        self.0.hash(digest);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::RngPurpose;

    fn mix(text: &str) -> Result<Mix, String> {
        Mix::from_value(&Value::text(text), FieldKind::Script)
    }

    #[test]
    fn a_mix_gives_each_type_its_share_and_its_writes() {
        let (mix, mut rng) =
            (mix("browse 60% read,\n search, checkout write").unwrap(), RngStream::new(1, RngPurpose::Faults));
        let names: Vec<_> = mix.names().cloned().collect();
        let samples: Vec<_> = (0..10_000).map(|_| mix.sample(&names, 0.5, &mut rng)).collect();
        let count = |name: &str, is_write: bool| {
            samples.iter().filter(|sample| (&*names[sample.0 as usize - 1], sample.1) == (name, is_write)).count()
        };
        for (name, reads, writes) in [("browse", 6_000, 0), ("search", 1_000, 1_000), ("checkout", 0, 2_000)] {
            assert!(count(name, false).abs_diff(reads) <= reads / 10, "{name}");
            assert!(count(name, true).abs_diff(writes) <= writes / 10, "{name}");
        }
    }

    #[test]
    fn a_malformed_mix_is_refused_with_its_cause() {
        for (text, cause) in [
            ("a 60%, b 60%", "120%"),
            ("a 60%", "60%"),
            ("a, a", "twice"),
            ("a 0.5", "after \"a\""),
            ("a NaN%", "after \"a\""),
            ("a/b", "\"a/b\""),
        ] {
            assert!(mix(text).unwrap_err().contains(cause), "{text}");
        }
    }
}
