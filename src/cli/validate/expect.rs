//! Reads the published results for `NAME.toml` from its sidecar, `NAME.expect.toml`, and compares runs with them.

use std::hash::{Hash, Hasher};
use std::path::Path;

use serde::Deserialize;
use toml::{Table, Value};

use crate::cli::out::Failure;
use crate::cli::sheets;
use crate::scenario::Document;
use crate::scenario::schema::Schema;
use crate::scenario::spelling::standard_key;
use crate::sim::{Digest, Micros, fixed};

use super::measured::Comparison;

/// The maximum number of runs per case.
const MAX_RUNS: u32 = 10_000;

/// A sidecar's TOML file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    /// The title of the results table.
    title: String,
    /// What is compared, in a few sentences.
    #[serde(default)]
    about: String,
    /// Where the published values come from.
    source: String,
    /// The document's file name without its extension. Defaults to the sidecar's name.
    document: Option<String>,
    /// The number of runs per case. `long` is the number with `--long`, which the report uses.
    #[serde(default = "usual_runs")]
    runs: u32,
    #[serde(default = "usual_long")]
    long: u32,
    /// The fraction of each run that is discarded as warm-up.
    #[serde(default = "usual_drop")]
    drop: f64,
    case: Vec<WrittenCase>,
}

fn usual_runs() -> u32 {
    5
}
fn usual_long() -> u32 {
    40
}
fn usual_drop() -> f64 {
    0.05
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenCase {
    name: String,
    /// Overrides the sidecar's document.
    document: Option<String>,
    /// Values to set in the document, by `group.field` or `length`.
    #[serde(default)]
    set: Table,
    runs: Option<u32>,
    long: Option<u32>,
    drop: Option<f64>,
    /// Whether this is a negative control, which must disagree to show that the comparison can fail.
    #[serde(default)]
    faulty: bool,
    expect: Vec<Expect>,
}

/// One published result.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Expect {
    /// The quantity's name in the table.
    pub what: String,
    /// The metric, such as `sojourn` or `wait at servers`, or a derived quantity such as `in system`.
    pub measure: String,
    /// The statistic: mean, variance, sd, cv, cv2, p50, p99.9, max, min, count, sum, rate, above, lag1 or order.
    #[serde(default = "usual_stat")]
    pub stat: String,
    /// The threshold for `stat = "above"`.
    pub above: Option<String>,
    /// If set, the result is the metric's count divided by the count of this other metric.
    pub per: Option<String>,
    /// The value's unit: `s`, `ms`, `us`, or `1` for a plain number.
    pub unit: Option<String>,
    /// The published value.
    pub value: Option<f64>,
    /// The published sequence, for `stat = "order"`.
    pub values: Option<Vec<u64>>,
    /// The published bounds, if the result is an inequality.
    pub at_least: Option<f64>,
    pub at_most: Option<f64>,
    /// The relative tolerance, in addition to the confidence interval.
    #[serde(default)]
    pub within: f64,
    /// The justification for `within`.
    pub because: Option<String>,
}

fn usual_stat() -> String {
    "mean".to_owned()
}

/// A case that is ready to run.
pub struct Case {
    pub name: String,
    /// The document with the case's changes, as TOML.
    pub toml: String,
    /// The number of runs.
    pub runs: u32,
    /// The number of runs with `--long`.
    pub long: u32,
    /// The first seed minus 1. Each case has its own seeds, so that chance agreements are independent.
    pub seeds: u64,
    /// The fraction of each run that is discarded as warm-up.
    pub drop: f64,
    /// Whether this is a negative control, which must disagree.
    pub faulty: bool,
    pub expect: Vec<Expect>,
}

/// A sidecar's suite of cases, ready to run.
pub struct Sheet {
    /// The file name without its extension.
    pub stem: String,
    pub title: String,
    /// What is compared.
    pub about: String,
    /// Where the published values come from.
    pub source: String,
    /// The document's file name without its extension.
    pub document: String,
    pub cases: Vec<Case>,
}

const END: &str = ".expect.toml";

/// Reads the sidecars in these files and folders, in name order.
pub fn read_all(inputs: &[String]) -> Result<Vec<Sheet>, Failure> {
    let is_sidecar = |path: &Path| path.to_string_lossy().ends_with(END);
    sheets::read_all(inputs, is_sidecar, |input| format!("there is no *{END} in {input}"), read)
}

impl sheets::Sheet for Sheet {
    type Case = Case;
    fn names(&self) -> Vec<&str> {
        vec![&self.stem, &self.title]
    }
    fn cases(&mut self) -> &mut Vec<Case> {
        &mut self.cases
    }
    fn name(case: &Case) -> &str {
        &case.name
    }
}

/// Returns a case's seed offset, which is a hash of the suite's name and the case's index.
fn seeds(stem: &str, case: usize) -> u64 {
    let mut digest = Digest::default();
    (stem, case).hash(&mut digest);
    digest.finish() % 1_000_000 * u64::from(MAX_RUNS)
}

fn read(path: &Path) -> Result<Sheet, String> {
    let text = |path: &Path| crate::cli::input::read(path).map_err(|why| format!("{}: {why}", path.display()));
    let written: Written = toml::from_str(&text(path)?).map_err(|why| why.to_string())?;
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let stem = name.strip_suffix(END).unwrap_or(&name).to_owned();
    let usual = written.document.clone().unwrap_or_else(|| stem.clone());
    let mut cases = Vec::new();
    for case in written.case {
        let document = case.document.as_ref().unwrap_or(&usual);
        let base = text(&path.with_file_name(format!("{document}.toml")))?;
        let told = |told: String| format!("case \"{}\": {told}", case.name);
        let toml = with(&base, &case.set).map_err(told)?;
        Document::from_toml(&toml).map_err(|problems| told(problems[0].to_string()))?;
        for expect in &case.expect {
            expect.check().map_err(|what| told(format!("\"{}\": {what}", expect.what)))?;
        }
        cases.push(Case {
            name: case.name,
            toml,
            runs: case.runs.unwrap_or(written.runs).min(MAX_RUNS),
            long: case.long.unwrap_or(written.long).min(MAX_RUNS),
            seeds: seeds(&stem, cases.len()),
            drop: case.drop.unwrap_or(written.drop).clamp(0.0, 0.99),
            faulty: case.faulty,
            expect: case.expect,
        });
    }
    let (title, about, source) = (written.title, written.about, written.source);
    Ok(Sheet { stem, title, about, source, document: usual, cases })
}

/// The released keys of a group that are not settings of its component.
const GROUP_KEYS: &[&str] = &["kind", "count", "cores", "service", "inbox", "discipline", "disk", "startup"];
/// The released keys of a link that have another standard name.
const LINK_KEYS: &[&str] = &["back", "detour"];

/// Sets fields in a TOML document. A key is `length`, `group.field`, `group.setting`, `links.field` for all links, or
/// `group to group.field` for the links between two groups, named in the document's order.
pub fn with(base: &str, set: &Table) -> Result<String, String> {
    put(toml::from_str(base).map_err(|why| why.to_string())?, set)
}

/// Like [`with`], for a parsed document.
pub fn put(mut document: Table, set: &Table) -> Result<String, String> {
    for (path, value) in set {
        let Some((group, field)) = path.split_once('.') else {
            let keys = Document::names();
            let spellings = keys.iter().map(|key| [*key, standard_key(key, keys)]);
            spellings.filter(|both| both.contains(&&**path)).flatten().for_each(|key| _ = document.remove(key));
            document.insert(path.clone(), value.clone());
            continue;
        };
        let ends = group.split_once(" to ");
        let list = if group == "links" || ends.is_some() { "links" } else { "groups" };
        let parts =
            document.get_mut(list).and_then(Value::as_array_mut).ok_or(format!("the scenario has no {list}"))?;
        let mut found = false;
        for part in parts.iter_mut().filter_map(Value::as_table_mut) {
            if list == "groups" && part.get("name").and_then(Value::as_str) != Some(group) {
                continue;
            }
            let between =
                || Some(part.get("between")?.as_array()?.iter().filter_map(Value::as_str).collect::<Vec<_>>());
            if ends.is_some_and(|(from, to)| between().is_none_or(|between| between != [from, to])) {
                continue;
            }
            found = true;
            if let Some(setting) = field.strip_prefix("call.").filter(|_| list == "links") {
                let names = crate::systems::traffic::call_names();
                let released = |name: &str| names.field(name).map_or(name, |field| field.name).to_owned();
                let call = part.entry("call").or_insert_with(|| Value::Table(Table::new()));
                let call = call.as_table_mut().ok_or("call: expected a table")?;
                call.retain(|key, _| released(key) != released(setting));
                call.insert(setting.to_owned(), value.clone());
                continue;
            }
            let keys = if list == "links" { LINK_KEYS } else { GROUP_KEYS };
            let spellings = |key: &'static str| [key, standard_key(key, keys)];
            let own = keys.iter().copied().map(spellings).find(|spellings| spellings.contains(&field));
            if own.is_some() || list == "links" {
                part.retain(|key, _| own.is_none_or(|spellings| !spellings.contains(&key)));
                part.insert(field.to_owned(), value.clone());
                continue;
            }
            let kind = part.get("kind").and_then(Value::as_str).and_then(crate::model::kind);
            let released = |name: &str| Some(kind?.field(name)?.name);
            let config = part.entry("config").or_insert_with(|| Value::Table(Table::new()));
            let config = config.as_table_mut().ok_or("config: expected a table")?;
            // The document may have the same setting under its other name.
            config.retain(|key, _| released(field).is_none() || released(key) != released(field));
            config.insert(field.to_owned(), value.clone());
        }
        if !found {
            let what = if list == "links" { "link" } else { "group" };
            return Err(format!("set: there is no {what} \"{group}\""));
        }
    }
    toml::to_string(&document).map_err(|why| why.to_string())
}

/// Two-sided Student's t values at 99.73%, by degrees of freedom (JCGM 100:2008, "GUM", table G.2). They replace three
/// standard deviations when the deviation is estimated from few runs.
const STUDENT: [(usize, f64); 27] = [
    (1, 235.80),
    (2, 19.21),
    (3, 9.22),
    (4, 6.62),
    (5, 5.51),
    (6, 4.90),
    (7, 4.53),
    (8, 4.28),
    (9, 4.09),
    (10, 3.96),
    (11, 3.85),
    (12, 3.76),
    (13, 3.69),
    (14, 3.64),
    (15, 3.59),
    (16, 3.54),
    (17, 3.51),
    (18, 3.48),
    (19, 3.45),
    (20, 3.42),
    (25, 3.33),
    (30, 3.27),
    (35, 3.23),
    (40, 3.20),
    (45, 3.18),
    (50, 3.16),
    (100, 3.077),
];

fn student(freedom: usize) -> f64 {
    STUDENT.iter().rev().find(|(known, _)| *known <= freedom).map_or(f64::INFINITY, |(_, quotient)| *quotient)
}

impl Expect {
    fn check(&self) -> Result<(), String> {
        let kinds = [self.value.is_some(), self.values.is_some(), self.at_least.is_some() || self.at_most.is_some()];
        if kinds.into_iter().filter(|there| *there).count() != 1 {
            return Err("expected one of value, values, or at_least and at_most".to_owned());
        }
        if self.within > 0.0 && self.because.is_none() {
            return Err("`within` needs a `because` that justifies the tolerance".to_owned());
        }
        if let Some(above) = &self.above {
            Micros::parse(above)?;
        }
        self.scale().map(drop)
    }

    /// Returns the size of the value's unit in the engine's units (microseconds, or 1 for a plain number).
    pub fn scale(&self) -> Result<f64, String> {
        Ok(match self.unit.as_deref() {
            Some("s") => 1e6,
            Some("ms") => 1e3,
            Some("us" | "1") | None => 1.0,
            Some(other) => return Err(format!("expected unit s, ms, us or 1, found {other}")),
        })
    }

    /// Formats the published value.
    pub fn published(&self) -> String {
        match (self.value, self.at_least, self.at_most) {
            (Some(value), ..) => crate::sim::Plain(value).to_string(),
            (_, Some(least), Some(most)) => format!("{} to {}", crate::sim::Plain(least), crate::sim::Plain(most)),
            (_, Some(least), _) => format!("≥ {}", crate::sim::Plain(least)),
            (_, _, Some(most)) => format!("≤ {}", crate::sim::Plain(most)),
            _ => self.values.iter().flatten().map(u64::to_string).collect::<Vec<_>>().join(" "),
        }
    }

    /// Returns half a unit in the last published decimal place, or 0 if there are fewer than two places.
    fn rounding(&self) -> f64 {
        let written = crate::sim::Plain(self.value.unwrap_or(0.0)).to_string();
        let digits = written.split_once('.').map_or(0, |(_, fraction)| fraction.len());
        if digits < 2 { 0.0 } else { 0.5 * libm::pow(10.0, -(digits as f64)) }
    }

    /// Compares the results of the runs with the published value.
    pub fn compare(&self, runs: &[f64]) -> Comparison {
        let count = runs.len() as f64;
        let mean = runs.iter().sum::<f64>() / count;
        let squares: f64 = runs.iter().map(|run| (run - mean) * (run - mean)).sum();
        let spread = if squares == 0.0 { 0.0 } else { (squares / (count - 1.0)).sqrt() };
        // A single run has no spread, so its interval has zero width.
        let half = if spread > 0.0 { student(runs.len() - 1) * spread / count.sqrt() } else { 0.0 };
        let (agrees, places) = match self.value {
            Some(value) => {
                let allowed = half + self.rounding() + self.within * libm::fabs(value);
                (libm::fabs(mean - value) <= allowed + 1e-9 * libm::fabs(value), places_of(value))
            }
            // For a sequence, a run's result is 1 if it matches.
            None if self.values.is_some() => (runs.iter().all(|run| *run == 1.0), 0),
            None => {
                let (least, most) = (self.at_least.unwrap_or(f64::MIN), self.at_most.unwrap_or(f64::MAX));
                (mean - half >= least && mean + half <= most, places_of(self.at_least.or(self.at_most).unwrap_or(0.0)))
            }
        };
        Comparison { ours: mean, half, agrees, places, order: self.values.is_some() }
    }
}

/// Returns the number of decimal places that show about four significant digits of `value`.
fn places_of(value: f64) -> u32 {
    match libm::fabs(value) {
        size if size >= 1000.0 => 0,
        size if size >= 100.0 => 1,
        size if size >= 10.0 => 2,
        size if size >= 1.0 => 3,
        size if size >= 0.1 || size == 0.0 => 4,
        _ => 5,
    }
}

impl Comparison {
    /// Formats the simulated value.
    pub fn ours(&self) -> String {
        match (self.order, self.agrees) {
            (true, true) => "identical".to_owned(),
            (true, false) => "different".to_owned(),
            _ => fixed(self.ours, self.places),
        }
    }
    /// Formats the half-width of the confidence interval.
    pub fn half(&self) -> String {
        if self.order || self.half == 0.0 { "exact".to_owned() } else { fixed(self.half, self.places.max(2)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expect(value: f64) -> Expect {
        toml::from_str(&format!("what = \"a\"\nmeasure = \"b\"\nvalue = {value:?}")).expect("the expectation is valid")
    }

    #[test]
    fn confidence_interval_follows_the_spread() {
        // Five runs with mean 10 and standard deviation 1 give ± 6.62/√5 = 2.96.
        let runs = [9.0, 9.0, 10.0, 11.0, 11.0];
        assert!(expect(12.9).compare(&runs).agrees);
        assert!(!expect(13.0).compare(&runs).agrees);
        // Without spread, only rounding is allowed: 0.25 stands for 0.245 to 0.255.
        assert!(expect(0.25).compare(&[0.254, 0.254]).agrees);
        assert!(!expect(0.25).compare(&[0.256, 0.256]).agrees);
        assert!(!expect(3.0).compare(&[3.1]).agrees);
    }

    #[test]
    fn a_standard_name_replaces_the_released_one() {
        let base = "[[groups]]\nname = \"a\"\nkind = \"raft-node\"\ninbox = 1\nconfig.compaction = 1\n";
        let set: Table = toml::from_str("\"a.queue_size\" = 2\n\"a.snapshot_threshold\" = 3").unwrap();
        let text = with(base, &set).unwrap();
        assert!(text.contains("queue_size = 2") && text.contains("snapshot_threshold = 3"), "{text}");
        assert!(!text.contains("inbox") && !text.contains("compaction"), "{text}");
    }

    #[test]
    fn a_group_a_setting_and_the_length_can_be_set() {
        let base = "length = \"1s\"\n[[groups]]\nname = \"a\"\nkind = \"server\"\n";
        let set: Table = toml::from_str("length = \"9s\"\n\"a.cores\" = 3\n\"a.fanout\" = 2").unwrap();
        let document: Table = toml::from_str(&with(base, &set).unwrap()).unwrap();
        let group = document["groups"][0].as_table().unwrap();
        assert_eq!(document["length"].as_str(), Some("9s"));
        assert_eq!((group["cores"].as_integer(), group["config"]["fanout"].as_integer()), (Some(3), Some(2)));
        let wrong: Table = toml::from_str("\"b.cores\" = 3").unwrap();
        assert!(with(base, &wrong).is_err_and(|told| told.contains("no group \"b\"")));
        let base = "[[links]]\nbetween = [\"a\", \"b\"]\n[[links]]\nbetween = [\"a\", \"c\"]\n";
        let set: Table = toml::from_str("\"a to c.loss\" = 0.5").unwrap();
        let document: Table = toml::from_str(&with(base, &set).unwrap()).unwrap();
        let loss = |place: usize| document["links"][place].get("loss").and_then(Value::as_float);
        assert_eq!((loss(0), loss(1)), (None, Some(0.5)));
        let wrong: Table = toml::from_str("\"c to a.loss\" = 0.5").unwrap();
        assert!(with(base, &wrong).is_err_and(|told| told.contains("no link \"c to a\"")));
    }
}
