//! Reads a randomized test suite, `tests/swarm/NAME.toml`.

use std::path::Path;
use std::rc::Rc;

use serde::Deserialize;
use toml::{Table, Value};

use crate::cli::output::to_json;
use crate::cli::overrides::override_toml;
use crate::cli::suites::{self, stem};
use crate::scenario::{Document, SimAction, Trigger, builtin};
use crate::sim::{Micros, Time};
use crate::timeline::{Cursor, Moment};

/// The largest group whose partitions are enumerated. Seven members have 224 with a majority.
const MAX_PARTITION_GROUP: u32 = 7;

/// A suite's TOML file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SuiteFile {
    /// The title of the results table.
    title: Option<String>,
    /// A short description of what is tested.
    #[serde(default)]
    about: String,
    /// A built-in scenario, or a file in the same folder.
    scenario: String,
    /// The end of each run.
    until: String,
    /// The number of seeds for a case whose properties must hold.
    #[serde(default = "default_seeds")]
    seeds: u32,
    /// Fault plans to add to the document.
    #[serde(default)]
    plans: Vec<Value>,
    /// Scheduled events to add to the document.
    #[serde(default)]
    cues: Vec<Value>,
    /// Checks to add to the document.
    #[serde(default)]
    checks: Vec<Value>,
    cases: Vec<CaseSpec>,
}

fn default_seeds() -> u32 {
    20
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CaseSpec {
    name: String,
    /// Values to set, by parameter name or `group.field`.
    #[serde(default)]
    set: Table,
    /// Overrides the suite's scenario.
    scenario: Option<String>,
    /// Overrides the suite's end time.
    until: Option<String>,
    /// Overrides the suite's fault plans.
    plans: Option<Vec<Value>>,
    /// Additional scheduled events.
    #[serde(default)]
    cues: Vec<Value>,
    /// Additional checks.
    #[serde(default)]
    checks: Vec<Value>,
    /// The violation that some seed must find: a check's name, or a part of its message.
    breaks: Option<String>,
    /// Repeats the case for every partition of a group that leaves it a majority.
    every_partition: Option<EveryPartition>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct EveryPartition {
    group: String,
    at: String,
}

/// A case that is ready to run.
pub struct Case {
    pub name: String,
    /// One document per partition, or just one. They are JSON because a `Document` cannot be shared between threads.
    documents: Vec<String>,
    /// The end of each run.
    until: Time,
    /// The violation that some seed must find. If `None`, no seed may violate any property.
    pub expected_violation: Option<String>,
}

/// A suite that is ready to run.
pub struct Suite {
    /// The file name without its extension.
    pub stem: String,
    pub title: String,
    /// A short description of what is tested.
    pub description: String,
    /// The number of seeds for a case whose properties must hold.
    pub seeds: u32,
    pub cases: Vec<Case>,
}

/// Reads a suite from a file.
pub fn read(path: &Path, filter: suites::Filter) -> Result<Option<Suite>, String> {
    let suite: SuiteFile = suites::parse(path)?;
    let stem = stem(path);
    let cases =
        filter.select(&[&stem], suite.cases.iter().map(|case| (&*case.name, build_case(path, &suite, case))))?;
    let title = suite.title.unwrap_or_else(|| stem.clone());
    Ok((!cases.is_empty()).then_some(Suite { stem, title, description: suite.about, seeds: suite.seeds, cases }))
}

fn build_case(path: &Path, suite: &SuiteFile, case: &CaseSpec) -> Result<Case, String> {
    let document = compose(path, suite, case)?;
    let until = Micros::parse(case.until.as_ref().unwrap_or(&suite.until))?;
    let documents = match &case.every_partition {
        Some(spec) => with_each_partition(&document, spec)?,
        None => vec![document],
    };
    let documents = documents.iter().map(|document| to_json(document).to_string()).collect();
    Ok(Case { name: case.name.clone(), documents, until: Time(until.0), expected_violation: case.breaks.clone() })
}

/// Builds a case's document, with its settings, fault plans, scheduled events and checks.
fn compose(path: &Path, suite: &SuiteFile, case: &CaseSpec) -> Result<Document, String> {
    let first_problem = |problems: Vec<crate::scenario::Problem>| problems[0].to_string();
    let name = case.scenario.as_ref().unwrap_or(&suite.scenario);
    let file = path.with_file_name(name);
    let document = if file.is_file() {
        let text = crate::cli::input::read(&file).map_err(|error| format!("{}: {error}", file.display()))?;
        Document::from_toml(&text).map_err(first_problem)?
    } else {
        builtin(name).map_err(|problem| format!("{problem}; the suite's folder has no such file either"))?
    };
    let (fields, parameters): (Vec<_>, Vec<_>) = case.set.iter().partition(|(key, _)| key.contains('.'));
    let mut settings = Vec::new();
    for (parameter, value) in parameters {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        settings.push(crate::cli::input::parse_setting(&format!("{parameter}={text}"))?);
    }
    let mut document = document.with_settings(&settings).map_err(|problem| format!("set: {problem}"))?;
    // A setting can leave a scheduled event without a trigger. It would never fire, and a document may not contain it.
    document.cues.retain(|trigger| trigger.at.is_some() || trigger.when.is_some());
    let mut table: Table = toml::Table::try_from(to_json(&document)).map_err(|error| error.to_string())?;
    append(&mut table, "plans", case.plans.as_ref().unwrap_or(&suite.plans));
    append(&mut table, "cues", &suite.cues);
    append(&mut table, "cues", &case.cues);
    append(&mut table, "checks", &suite.checks);
    append(&mut table, "checks", &case.checks);
    let text = toml::to_string(&table).map_err(|error| error.to_string())?;
    let text = override_toml(&text, &fields.into_iter().map(|(key, value)| (key.clone(), value.clone())).collect())?;
    Document::from_toml(&text).map_err(first_problem)
}

/// Returns a copy of the document for each way to split a group into sides of which one is a majority.
fn with_each_partition(document: &Document, spec: &EveryPartition) -> Result<Vec<Document>, String> {
    let group = document.groups.iter().find(|group| group.name == spec.group);
    let group = group.filter(|group| (3..=MAX_PARTITION_GROUP).contains(&group.count)).ok_or_else(|| {
        format!("every_partition: expected a group of 3 to {MAX_PARTITION_GROUP} members, found \"{}\"", spec.group)
    })?;
    let at = Some(Time(Micros::parse(&spec.at)?.0));
    let mut splits: Vec<Vec<Vec<String>>> = vec![Vec::new()];
    for ordinal in 1..=group.count {
        let name = group.naming().name(group.prefix.as_ref().unwrap_or(&group.name), ordinal);
        // The next member joins each existing side in turn, or starts a new one.
        let placements = |sides: &Vec<Vec<String>>| {
            let join = |side: usize| {
                let mut sides = sides.clone();
                sides.resize(sides.len().max(side + 1), Vec::new());
                sides[side].push(name.clone());
                sides
            };
            (0..=sides.len()).map(join).collect::<Vec<_>>()
        };
        splits = splits.iter().flat_map(placements).collect();
    }
    splits.retain(|sides| sides.len() > 1 && sides.iter().any(|side| 2 * side.len() > group.count as usize));
    let with_partition = |sides| {
        let mut document = document.clone();
        document.cues.push(Trigger { at, when: None, then: vec![SimAction::Partition { sides }], say: String::new() });
        document
    };
    Ok(splits.into_iter().map(with_partition).collect())
}

fn append(table: &mut Table, list: &str, items: &[Value]) {
    if let Some(list) = table.entry(list).or_insert_with(|| Value::Array(Vec::new())).as_array_mut() {
        list.extend(items.iter().cloned());
    }
}

impl Case {
    /// Returns the number of documents, which consecutive seeds cycle through.
    pub fn variant_count(&self) -> u32 {
        self.documents.len() as u32
    }

    /// Returns the run with this seed, with the cursor at its end.
    pub fn moment(&self, seed: u64) -> Result<Moment, String> {
        let json = &self.documents[(seed % u64::from(self.variant_count())) as usize];
        let document = Document::from_json(json).map_err(|problems| problems[0].to_string())?;
        let cursor = Cursor { at: self.until, steps: None };
        Ok(Moment { document: Rc::new(document), seed, settings: Vec::new(), acts: Vec::new(), cursor })
    }
}
