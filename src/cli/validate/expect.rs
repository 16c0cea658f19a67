//! Reads the published results for `NAME.toml` from its sidecar, `NAME.expect.toml`, and compares runs with them.

use std::hash::{Hash, Hasher};
use std::path::Path;

use serde::Deserialize;
use toml::{Table, Value};

use crate::cli::output::CliError;
use crate::cli::suites;
use crate::scenario::Document;
use crate::scenario::schema::Schema;
use crate::scenario::spelling::standard_key;
use crate::sim::{Digest, Micros, fixed};

use super::measure::Comparison;

/// The maximum number of runs per case.
const MAX_RUNS: u32 = 10_000;

/// A sidecar's TOML file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SuiteFile {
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
    #[serde(default = "default_runs")]
    runs: u32,
    #[serde(default = "default_long_runs")]
    long: u32,
    /// The fraction of each run that is discarded as warm-up.
    #[serde(default = "default_warmup")]
    drop: f64,
    case: Vec<CaseSpec>,
}

fn default_runs() -> u32 {
    5
}
fn default_long_runs() -> u32 {
    40
}
fn default_warmup() -> f64 {
    0.05
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CaseSpec {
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
    expect: Vec<Expectation>,
}

/// One published result.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Expectation {
    /// The quantity's name in the table.
    pub what: String,
    /// The metric, such as `sojourn` or `wait at servers`, or a derived quantity such as `in system`.
    pub measure: String,
    /// The statistic: mean, variance, sd, cv, cv2, p50, p99.9, max, min, count, sum, rate, above, lag1 or order.
    #[serde(default = "default_stat")]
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

fn default_stat() -> String {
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
    pub long_runs: u32,
    /// The first seed minus 1. Each case has its own seeds, so that chance agreements are independent.
    pub seed_offset: u64,
    /// The fraction of each run that is discarded as warm-up.
    pub warmup_fraction: f64,
    /// Whether this is a negative control, which must disagree.
    pub is_negative_control: bool,
    pub expectations: Vec<Expectation>,
}

/// A sidecar's suite of cases, ready to run.
pub struct Suite {
    /// The file name without its extension.
    pub stem: String,
    pub title: String,
    /// What is compared.
    pub description: String,
    /// Where the published values come from.
    pub source: String,
    /// The document's file name without its extension.
    pub document: String,
    pub cases: Vec<Case>,
}

const SIDECAR_SUFFIX: &str = ".expect.toml";

/// Reads the sidecars in these files and folders, in name order.
pub fn read_all(inputs: &[String]) -> Result<Vec<Suite>, CliError> {
    let is_sidecar = |path: &Path| path.to_string_lossy().ends_with(SIDECAR_SUFFIX);
    suites::read_all(inputs, is_sidecar, |input| format!("there is no *{SIDECAR_SUFFIX} in {input}"), read)
}

impl suites::Suite for Suite {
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
fn seed_offset(stem: &str, case: usize) -> u64 {
    let mut digest = Digest::default();
    (stem, case).hash(&mut digest);
    digest.finish() % 1_000_000 * u64::from(MAX_RUNS)
}

fn read(path: &Path) -> Result<Suite, String> {
    let text = |path: &Path| crate::cli::input::read(path).map_err(|error| format!("{}: {error}", path.display()));
    let file: SuiteFile = toml::from_str(&text(path)?).map_err(|error| error.to_string())?;
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let stem = name.strip_suffix(SIDECAR_SUFFIX).unwrap_or(&name).to_owned();
    let default_document = file.document.clone().unwrap_or_else(|| stem.clone());
    let mut cases = Vec::new();
    for case in file.case {
        let document = case.document.as_ref().unwrap_or(&default_document);
        let base = text(&path.with_file_name(format!("{document}.toml")))?;
        let message = |message: String| format!("case \"{}\": {message}", case.name);
        let toml = override_toml(&base, &case.set).map_err(message)?;
        Document::from_toml(&toml).map_err(|problems| message(problems[0].to_string()))?;
        for expectation in &case.expect {
            expectation.check().map_err(|error| message(format!("\"{}\": {error}", expectation.what)))?;
        }
        cases.push(Case {
            name: case.name,
            toml,
            runs: case.runs.unwrap_or(file.runs).min(MAX_RUNS),
            long_runs: case.long.unwrap_or(file.long).min(MAX_RUNS),
            seed_offset: seed_offset(&stem, cases.len()),
            warmup_fraction: case.drop.unwrap_or(file.drop).clamp(0.0, 0.99),
            is_negative_control: case.faulty,
            expectations: case.expect,
        });
    }
    let (title, about, source) = (file.title, file.about, file.source);
    Ok(Suite { stem, title, description: about, source, document: default_document, cases })
}

/// The released keys of a group that are not settings of its component.
const GROUP_KEYS: &[&str] = &["kind", "count", "cores", "service", "inbox", "discipline", "disk", "startup"];
/// The released keys of a link that have another standard name.
const LINK_KEYS: &[&str] = &["back", "detour"];

/// Sets fields in a TOML document. A key is `length`, `group.field`, `group.setting`, `links.field` for all links, or
/// `group to group.field` for the links between two groups, named in the document's order.
pub fn override_toml(base: &str, overrides: &Table) -> Result<String, String> {
    override_fields(toml::from_str(base).map_err(|error| error.to_string())?, overrides)
}

/// Like [`override_toml`], for a parsed document.
pub fn override_fields(mut document: Table, overrides: &Table) -> Result<String, String> {
    for (path, value) in overrides {
        let Some((group, field)) = path.split_once('.') else {
            let keys = Document::names();
            let spellings = keys.iter().map(|key| [*key, standard_key(key, keys)]);
            spellings.filter(|both| both.contains(&&**path)).flatten().for_each(|key| _ = document.remove(key));
            document.insert(path.clone(), value.clone());
            continue;
        };
        let ends = group.split_once(" to ");
        let list = if group == "links" || ends.is_some() { "links" } else { "groups" };
        let entries =
            document.get_mut(list).and_then(Value::as_array_mut).ok_or(format!("the scenario has no {list}"))?;
        let mut is_found = false;
        for entry in entries.iter_mut().filter_map(Value::as_table_mut) {
            if list == "groups" && entry.get("name").and_then(Value::as_str) != Some(group) {
                continue;
            }
            let between =
                || Some(entry.get("between")?.as_array()?.iter().filter_map(Value::as_str).collect::<Vec<_>>());
            if ends.is_some_and(|(from, to)| between().is_none_or(|between| between != [from, to])) {
                continue;
            }
            is_found = true;
            if let Some(setting) = field.strip_prefix("call.").filter(|_| list == "links") {
                let names = crate::systems::traffic::call_settings_kind();
                let released = |name: &str| names.field(name).map_or(name, |field| field.name).to_owned();
                let call = entry.entry("call").or_insert_with(|| Value::Table(Table::new()));
                let call = call.as_table_mut().ok_or("call: expected a table")?;
                call.retain(|key, _| released(key) != released(setting));
                call.insert(setting.to_owned(), value.clone());
                continue;
            }
            let keys = if list == "links" { LINK_KEYS } else { GROUP_KEYS };
            let spellings = |key: &'static str| [key, standard_key(key, keys)];
            let key_spellings = keys.iter().copied().map(spellings).find(|spellings| spellings.contains(&field));
            if key_spellings.is_some() || list == "links" {
                entry.retain(|key, _| key_spellings.is_none_or(|spellings| !spellings.contains(&key)));
                entry.insert(field.to_owned(), value.clone());
                continue;
            }
            let kind = entry.get("kind").and_then(Value::as_str).and_then(crate::model::kind);
            let released = |name: &str| Some(kind?.field(name)?.name);
            let config = entry.entry("config").or_insert_with(|| Value::Table(Table::new()));
            let config = config.as_table_mut().ok_or("config: expected a table")?;
            // The document may have the same setting under its other name.
            config.retain(|key, _| released(field).is_none() || released(key) != released(field));
            config.insert(field.to_owned(), value.clone());
        }
        if !is_found {
            let kind = if list == "links" { "link" } else { "group" };
            return Err(format!("set: there is no {kind} \"{group}\""));
        }
    }
    toml::to_string(&document).map_err(|error| error.to_string())
}

/// Two-sided Student's t values at 99.73%, by degrees of freedom (JCGM 100:2008, "GUM", table G.2). They replace three
/// standard deviations when the deviation is estimated from few runs.
const STUDENT_T: [(usize, f64); 27] = [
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

fn student_t(degrees_of_freedom: usize) -> f64 {
    STUDENT_T.iter().rev().find(|(degrees, _)| *degrees <= degrees_of_freedom).map_or(f64::INFINITY, |(_, t)| *t)
}

impl Expectation {
    fn check(&self) -> Result<(), String> {
        let kinds = [self.value.is_some(), self.values.is_some(), self.at_least.is_some() || self.at_most.is_some()];
        if kinds.into_iter().filter(|is_set| *is_set).count() != 1 {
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
    pub fn format_published(&self) -> String {
        match (self.value, self.at_least, self.at_most) {
            (Some(value), ..) => crate::sim::PlainNumber(value).to_string(),
            (_, Some(min), Some(max)) => {
                format!("{} to {}", crate::sim::PlainNumber(min), crate::sim::PlainNumber(max))
            }
            (_, Some(min), _) => format!("≥ {}", crate::sim::PlainNumber(min)),
            (_, _, Some(max)) => format!("≤ {}", crate::sim::PlainNumber(max)),
            _ => self.values.iter().flatten().map(u64::to_string).collect::<Vec<_>>().join(" "),
        }
    }

    /// Returns half a unit in the last published decimal place, or 0 if there are fewer than two places.
    fn rounding(&self) -> f64 {
        let text = crate::sim::PlainNumber(self.value.unwrap_or(0.0)).to_string();
        let digits = text.split_once('.').map_or(0, |(_, fraction)| fraction.len());
        if digits < 2 { 0.0 } else { 0.5 * libm::pow(10.0, -(digits as f64)) }
    }

    /// Compares the results of the runs with the published value.
    pub fn compare(&self, runs: &[f64]) -> Comparison {
        let count = runs.len() as f64;
        let mean = runs.iter().sum::<f64>() / count;
        let squares: f64 = runs.iter().map(|run| (run - mean) * (run - mean)).sum();
        let std_dev = if squares == 0.0 { 0.0 } else { (squares / (count - 1.0)).sqrt() };
        // A single run has no spread, so its interval has zero width.
        let half_width = if std_dev > 0.0 { student_t(runs.len() - 1) * std_dev / count.sqrt() } else { 0.0 };
        let (agrees, decimals) = match self.value {
            Some(value) => {
                let allowed = half_width + self.rounding() + self.within * libm::fabs(value);
                (libm::fabs(mean - value) <= allowed + 1e-9 * libm::fabs(value), decimals_for(value))
            }
            // For a sequence, a run's result is 1 if it matches.
            None if self.values.is_some() => (runs.iter().all(|run| *run == 1.0), 0),
            None => {
                let (min, max) = (self.at_least.unwrap_or(f64::MIN), self.at_most.unwrap_or(f64::MAX));
                (
                    mean - half_width >= min && mean + half_width <= max,
                    decimals_for(self.at_least.or(self.at_most).unwrap_or(0.0)),
                )
            }
        };
        Comparison { mean, half_width, agrees, decimals, is_sequence: self.values.is_some() }
    }
}

/// Returns the number of decimal places that show about four significant digits of `value`.
fn decimals_for(value: f64) -> u32 {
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
    pub fn format_mean(&self) -> String {
        match (self.is_sequence, self.agrees) {
            (true, true) => "identical".to_owned(),
            (true, false) => "different".to_owned(),
            _ => fixed(self.mean, self.decimals),
        }
    }
    /// Formats the half-width of the confidence interval.
    pub fn format_half_width(&self) -> String {
        if self.is_sequence || self.half_width == 0.0 {
            "exact".to_owned()
        } else {
            fixed(self.half_width, self.decimals.max(2))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expect(value: f64) -> Expectation {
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
        let overrides: Table = toml::from_str("\"a.queue_size\" = 2\n\"a.snapshot_threshold\" = 3").unwrap();
        let text = override_toml(base, &overrides).unwrap();
        assert!(text.contains("queue_size = 2") && text.contains("snapshot_threshold = 3"), "{text}");
        assert!(!text.contains("inbox") && !text.contains("compaction"), "{text}");
    }

    #[test]
    fn overrides_groups_settings_links_and_length() {
        let base = "length = \"1s\"\n[[groups]]\nname = \"a\"\nkind = \"server\"\n";
        let overrides: Table = toml::from_str("length = \"9s\"\n\"a.cores\" = 3\n\"a.fanout\" = 2").unwrap();
        let document: Table = toml::from_str(&override_toml(base, &overrides).unwrap()).unwrap();
        let group = document["groups"][0].as_table().unwrap();
        assert_eq!(document["length"].as_str(), Some("9s"));
        assert_eq!((group["cores"].as_integer(), group["config"]["fanout"].as_integer()), (Some(3), Some(2)));
        let invalid: Table = toml::from_str("\"b.cores\" = 3").unwrap();
        assert!(override_toml(base, &invalid).is_err_and(|message| message.contains("no group \"b\"")));
        let base = "[[links]]\nbetween = [\"a\", \"b\"]\n[[links]]\nbetween = [\"a\", \"c\"]\n";
        let overrides: Table = toml::from_str("\"a to c.loss\" = 0.5").unwrap();
        let document: Table = toml::from_str(&override_toml(base, &overrides).unwrap()).unwrap();
        let loss = |index: usize| document["links"][index].get("loss").and_then(Value::as_float);
        assert_eq!((loss(0), loss(1)), (None, Some(0.5)));
        let invalid: Table = toml::from_str("\"c to a.loss\" = 0.5").unwrap();
        assert!(override_toml(base, &invalid).is_err_and(|message| message.contains("no link \"c to a\"")));
    }
}
