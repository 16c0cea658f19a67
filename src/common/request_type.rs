//! Request types, such as "browse" and "checkout": the [`Mix`] that clients send, and the [`TypeFilter`] of an arrow.
//!
//! Every request is also a read or a write, and a filter can name those two like any other type.
//!
//! A request carries only its type's ID, which is a hash of the name and so does not depend on the rest of the document.
//! Names are interned, because messages and metrics need them without the document.

use std::cell::RefCell;
use std::rc::Rc;

use crate::model::{Metric, Settings, Unit};
use crate::sim::{Digest, FieldKind, FieldType, PlainNumber, RngStream, SortedMap, Value};

use super::request::{MAX_TYPE_ID, RequestMeta};

/// The maximum number of types in a mix or a filter.
pub const MAX_TYPES: usize = 64;
const MAX_NAME_CHARS: usize = 40;
const READ: &str = "read";
const WRITE: &str = "write";
const LATENCY_PREFIX: &str = "latency: ";
const FAILURES_PREFIX: &str = "failures: ";
/// The total of a mix may be this many percent off, so that thirds can be written as 33%.
const ROUNDING_PERCENT: f64 = 1.0;

#[derive(Debug, PartialEq)]
pub struct RequestType {
    pub id: u32,
    pub name: &'static str,
    /// The time until a request of this type succeeded.
    pub latency: Metric,
    /// The time until one failed.
    pub failures: Metric,
}

thread_local! {
    static INTERNED: RefCell<SortedMap<u32, &'static RequestType>> = const { RefCell::new(SortedMap::new()) };
}

impl RequestType {
    fn named(name: &str) -> Result<&'static RequestType, String> {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        if name.len() > MAX_NAME_CHARS || !name.chars().all(is_allowed) {
            let name: String = name.chars().take(MAX_NAME_CHARS).collect();
            return Err(tr!("expected up to 40 letters, digits, hyphens and underscores, found \"{}\"", name));
        }
        let id = crc32fast::hash(name.as_bytes()) % MAX_TYPE_ID + 1;
        let intern = || -> &'static RequestType {
            let metric = |prefix: &str| Metric::duration(format!("{prefix}{name}").leak());
            let (latency, failures) = (metric(LATENCY_PREFIX), metric(FAILURES_PREFIX));
            Box::leak(Box::new(RequestType { id, name: &latency.name[LATENCY_PREFIX.len()..], latency, failures }))
        };
        let known = INTERNED.with_borrow_mut(|interned| *interned.or_insert_with(id, intern));
        if known.name == name { Ok(known) } else { Err(tr!("\"{name}\" has the ID of another type; rename it")) }
    }

    /// Returns the type of a request, unless it is only a read or a write.
    pub fn of(meta: &RequestMeta) -> Option<&'static RequestType> {
        let id = Some(meta.type_id()).filter(|id| *id != 0)?;
        INTERNED.with_borrow(|interned| interned.get(&id).copied())
    }

    /// Returns the unit of a metric if it belongs to a type.
    pub fn metric_unit(metric: &str) -> Option<Unit> {
        (metric.starts_with(LATENCY_PREFIX) || metric.starts_with(FAILURES_PREFIX)).then_some(Unit::Duration)
    }

    /// Returns whether this is `read` or `write`, which every design has.
    pub fn is_built_in(&self) -> bool {
        self.name == READ || self.name == WRITE
    }

    fn includes(&self, meta: &RequestMeta) -> bool {
        self.id == meta.type_id() || self.name == if meta.write.0 { WRITE } else { READ }
    }
}

/// Splits a list into its entries.
fn entries(text: &str) -> Result<Vec<&str>, String> {
    let entries: Vec<&str> = text.split([',', '\n']).map(str::trim).filter(|entry| !entry.is_empty()).collect();
    if entries.len() > MAX_TYPES { Err(tr!("expected at most {MAX_TYPES} request types")) } else { Ok(entries) }
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct MixEntry {
    request_type: &'static RequestType,
    percent: Option<f64>,
    /// `None` leaves it to `write_fraction`.
    is_write: Option<bool>,
}

impl MixEntry {
    /// Reads `checkout 20% write`.
    fn parse(text: &str) -> Result<MixEntry, String> {
        let mut words = text.split_whitespace();
        let request_type = RequestType::named(words.next().unwrap_or_default())?;
        let is_write = request_type.is_built_in().then_some(request_type.name == WRITE);
        let mut entry = MixEntry { request_type, percent: None, is_write };
        for word in words {
            let percent = word.strip_suffix('%').and_then(|number| number.parse().ok());
            match percent.filter(|percent| (0.0..=100.0).contains(percent)) {
                Some(percent) => entry.percent = Some(percent),
                None if word == READ || word == WRITE => entry.is_write = Some(word == WRITE),
                None => {
                    let name = request_type.name;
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

impl Mix {
    /// Returns the mix in a group's settings, which is empty if they have no valid one.
    pub fn in_settings(settings: &Settings) -> Mix {
        settings.get("mix").and_then(|value| Mix::from_value(value, FieldKind::Script).ok()).unwrap_or_default()
    }

    pub fn types(&self) -> Vec<&'static RequestType> {
        self.entries.iter().map(|entry| entry.request_type).collect()
    }

    /// Chooses a request's type, and whether it is a write. It takes a random number only for a real choice.
    pub fn sample(&self, write_fraction: f64, rng: &mut RngStream) -> (Option<&'static RequestType>, bool) {
        let percents = self.entries.iter().map(|entry| entry.percent.unwrap_or(self.default_percent));
        let entry = weighted_index(percents, rng).map(|index| self.entries[index]);
        let is_write = entry.and_then(|entry| entry.is_write);
        let is_write = is_write.unwrap_or_else(|| write_fraction > 0.0 && rng.unit() < write_fraction);
        (entry.map(|entry| entry.request_type), is_write)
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
            if parsed.iter().any(|other| other.request_type.id == entry.request_type.id) {
                return Err(tr!("\"{}\" is listed twice", entry.request_type.name));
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
            digest.word(u64::from(entry.request_type.id) << 2 | entry.is_write.map_or(2, u64::from));
            digest.word(entry.percent.unwrap_or(self.default_percent).to_bits());
        }
    }
}

/// The types that an arrow carries, written as `browse, search`. An empty filter carries all.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TypeFilter(pub Vec<&'static RequestType>);

impl TypeFilter {
    pub fn carries(&self, meta: &RequestMeta) -> bool {
        self.0.is_empty() || self.0.iter().any(|request_type| request_type.includes(meta))
    }
}

impl FieldType for TypeFilter {
    fn kind(_: f64, _: f64) -> FieldKind {
        FieldKind::Script
    }
    fn to_value(&self) -> Value {
        Value::text(self.0.iter().map(|request_type| request_type.name).collect::<Vec<_>>().join(", "))
    }
    fn from_value(value: &Value, _: FieldKind) -> Result<TypeFilter, String> {
        entries(&value.to_string())?.into_iter().map(RequestType::named).collect::<Result<_, _>>().map(TypeFilter)
    }
    fn digest(&self, digest: &mut Digest) {
        self.0.iter().for_each(|request_type| digest.word(request_type.id.into()));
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
        let samples: Vec<_> = (0..10_000).map(|_| mix.sample(0.5, &mut rng)).collect();
        let count = |name: &str, is_write: bool| {
            samples.iter().filter(|sample| (sample.0.unwrap().name, sample.1) == (name, is_write)).count()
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
