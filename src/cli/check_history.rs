//! `faultline check-history`: whether a history is linearizable. `docs/history.md` describes the file.
#![expect(clippy::disallowed_types, reason = "how long to search is the caller's time, which no run sees")]

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::{Map, Number, Value as Json, json};

use crate::check::linear::{self, Event, History, Kind, Model, Value, Values, Violation};
use crate::sim::{Micros, nearest_hint};

use super::out::{Failure, Out};
use super::{Verdict, input};

/// How many bytes of a history are read. Exceeding it is an error.
const MAX_HISTORY: u64 = 1 << 30;

#[derive(clap::Args)]
pub struct Arguments {
    /// The history, a JSON object a line, or an array of them; - for standard input
    file: String,
    /// The object that it is a history of: register, cas-register, kv, queue, list-append, set or counter
    #[arg(long, value_parser = model)]
    model: Model,
    /// The state before everything, as JSON; otherwise null, or empty
    #[arg(long, value_name = "JSON", allow_hyphen_values = true)]
    initial: Option<String>,
    /// How long to search before the answer is: unknown
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = input::span)]
    budget: Micros,
    /// The answer as JSON
    #[arg(long)]
    json: bool,
}

fn model(word: &str) -> Result<Model, String> {
    Model::ALL.iter().find(|model| model.name() == word).copied().ok_or_else(|| {
        let names: Vec<&str> = Model::ALL.iter().map(|model| model.name()).collect();
        format!("expected {}{}", names.join(", "), nearest_hint(word, names.iter().copied()))
    })
}

pub fn main(arguments: &Arguments, out: &mut Out) -> Result<Verdict, Failure> {
    let start = Instant::now();
    let file = &arguments.file;
    let mut history = History::new(arguments.model);
    let initial = match &arguments.initial {
        None => None,
        Some(text) => {
            let read: Json = serde_json::from_str(text).map_err(|why| {
                Failure::told(format!("--initial: expected JSON, such as 0, null or '\"a\"', found {text}: {why}"))
            })?;
            Some(value(history.values(), &read).map_err(|told| Failure::told(format!("--initial: {told}")))?)
        }
    };
    let disorder = read(file, &mut history)?;
    let operations = history.len();
    let allowed = Duration::from_micros(arguments.budget.0);
    let mut in_time = true;
    let mut go_on = |_| {
        in_time = start.elapsed() < allowed;
        in_time
    };
    let verdict = history.check(initial, &mut go_on).map_err(|told| Failure::told(format!("{file}: {told}")))?;
    let model = arguments.model.name();
    if arguments.json {
        let (word, violation, unknown) = match &verdict {
            linear::Verdict::Holds => ("holds", Json::Null, json!([])),
            linear::Verdict::Violated(violation) => ("violated", as_json(violation), json!([])),
            linear::Verdict::Unknown(keys) => {
                ("unknown", Json::Null, keys.iter().map(|key| parsed(key.as_ref())).collect())
            }
        };
        out.json(&json!({
            "verdict": word,
            "model": model,
            "operations": operations,
            "violation": violation,
            "undecided": unknown,
            "disorder": disorder,
        }))?;
    } else {
        match &verdict {
            linear::Verdict::Holds if operations == 0 => {
                out.line(format_args!("holds: there is no operation in it that happened"))?;
            }
            linear::Verdict::Holds => {
                out.line(format_args!("holds: {operations} operations are linearizable as a {model}"))?;
            }
            linear::Verdict::Violated(violation) => {
                out.line(format_args!("violated: {}", violation.told))?;
                out.line("")?;
                out.text(&violation.draw())?;
                out.line("")?;
                for (place, one) in violation.operations.iter().enumerate() {
                    let mark = if place == violation.stuck { "✗" } else { " " };
                    out.line(format_args!("{mark} process {}: {} ({})", one.process, one.what, one.lines()))?;
                }
                if let Some(disorder) = disorder {
                    out.line(format_args!("\n{disorder}"))?;
                }
            }
            linear::Verdict::Unknown(keys) => {
                let named: Vec<&str> = keys.iter().flatten().take(10).map(String::as_str).collect();
                let of = match (named.len(), keys.len()) {
                    (0, _) => String::new(),
                    (few, all) if few < all => format!(", of keys {} and {} more", named.join(", "), all - few),
                    _ => format!(", of keys {}", named.join(", ")),
                };
                let within = match in_time {
                    true => "before there was no room to remember more: a longer --budget does not help",
                    false => "in the time",
                };
                out.line(format_args!("unknown: neither an order nor that there is none was found {within}{of}"))?;
            }
        }
    }
    Ok(match verdict {
        linear::Verdict::Holds => Verdict::Well,
        linear::Verdict::Violated(_) => Verdict::Broken,
        linear::Verdict::Unknown(_) => Verdict::Unknown,
    })
}

fn parsed(text: Option<&String>) -> Json {
    text.map_or(Json::Null, |text| serde_json::from_str(text).unwrap_or_else(|_| json!(text)))
}

fn as_json(violation: &Violation) -> Json {
    let operations = violation.operations.iter().map(
        |one| json!({ "process": &*one.process, "what": one.what, "called": one.called, "returned": one.returned }),
    );
    json!({
        "told": violation.told,
        "key": parsed(violation.key.as_ref()),
        "initial": parsed(violation.initial.as_ref()),
        "operations": operations.collect::<Vec<_>>(),
        "stuck": violation.stuck,
        "states": violation.states.iter().map(|state| parsed(Some(state))).collect::<Vec<_>>(),
        "picture": violation.draw(),
    })
}

/// Takes down a history. A sentence, if its lines may not be in the order in which things happened.
fn read(file: &str, history: &mut History) -> Result<Option<String>, Failure> {
    let wrong = |number: u32| move |told: String| Failure::told(format!("{file}: line {number}: {told}"));
    let mut events = events(file, history.values())?;
    events.find_keys(history.values()).map_err(|(number, told)| wrong(number)(told))?;
    for Noted { process, kind, op, key, value, result, line } in events.all {
        let event = Event { process: &process, kind, op: op.as_deref(), key, value, result, line };
        history.push(&event).map_err(wrong(line))?;
    }
    Ok(events.disorder)
}

/// Reads a file: an event a line, or one array of all.
fn events(file: &str, values: &mut Values) -> Result<Events, Failure> {
    if !input::is_file(file) {
        let what = if Path::new(file).is_dir() { "a folder, not a file" } else { "not there" };
        return Err(Failure::told(format!("{file} is {what}")));
    }
    let failed = |why: std::io::Error| Failure::told(format!("{file}: it cannot be read: {why}"));
    let wrong = |number: u32| move |told: String| Failure::told(format!("{file}: line {number}: {told}"));
    let source: Box<dyn Read> = match file {
        "-" => Box::new(std::io::stdin().lock()),
        _ => Box::new(File::open(file).map_err(failed)?),
    };
    let short_enough = |bytes: u64| match bytes < MAX_HISTORY {
        true => Ok(()),
        false => Err(Failure::told(format!("{file}: it is longer than {MAX_HISTORY} bytes, which is the limit"))),
    };
    let mut source = BufReader::with_capacity(1 << 16, source.take(MAX_HISTORY));
    let mut events = Events::default();
    let (mut line, mut number, mut bytes, mut begun) = (String::new(), 0_u32, 0, false);
    loop {
        line.clear();
        let length = source.read_line(&mut line).map_err(failed)?;
        bytes += length as u64;
        number += 1;
        // Some write a mark of the order of bytes before everything.
        let text = line.trim_start_matches('\u{feff}').trim();
        if !begun && text.starts_with('[') && !is_edn(text) {
            bytes += source.read_to_string(&mut line).map_err(failed)? as u64;
            short_enough(bytes)?;
            let all: Vec<Map<String, Json>> = serde_json::from_str(line.trim_start_matches('\u{feff}'))
                .map_err(|why| Failure::told(format!("{file}: expected an array of JSON objects: {why}")))?;
            for (fields, place) in all.iter().zip(1..) {
                events.take(values, fields, place).map_err(wrong(place))?;
            }
            return Ok(events);
        }
        short_enough(bytes)?;
        if length == 0 {
            return Ok(events);
        }
        if !text.is_empty() {
            begun = true;
            let fields = object(text).map_err(wrong(number))?;
            events.take(values, &fields, number).map_err(wrong(number))?;
        }
    }
}

/// Whether a line is how Clojure writes a map, or the beginning of a list of them.
fn is_edn(text: &str) -> bool {
    text.starts_with('#') || text.trim_start_matches(['[', '(', ' ']).starts_with("{:")
}

fn object(text: &str) -> Result<Map<String, Json>, String> {
    serde_json::from_str(text).map_err(|why| {
        if is_edn(text) {
            return EDN.to_owned();
        }
        let why = why.to_string();
        let why = why.split(" at line").next().unwrap_or_default();
        format!("expected a JSON object, such as {{\"process\": 0, \"type\": \"invoke\", \"op\": \"read\"}}: {why}")
    })
}

/// What is said to those who bring Jepsen's own files.
const EDN: &str = "this is EDN, which `faultline run` reads; expected JSON. Babashka makes one of the other: \
                   sed 's/^#[^{]*//' history.edn | bb -I '(run! (comp println json/generate-string) *input*)'";

/// One event as it was read, before it is known where the history has its keys.
struct Noted {
    process: Rc<str>,
    kind: Kind,
    op: Option<Rc<str>>,
    key: Option<Value>,
    value: Option<Value>,
    result: Option<bool>,
    line: u32,
}

/// The events of a history as they are read.
#[derive(Default)]
struct Events {
    all: Vec<Noted>,
    /// Names of processes and operations, each kept once.
    names: BTreeSet<Rc<str>>,
    /// Where the last one stands in time, and its line.
    last: Option<([Option<Number>; 2], u32)>,
    /// The first place where time runs backwards.
    disorder: Option<String>,
}

impl Events {
    fn name(&mut self, name: &str) -> Rc<str> {
        if let Some(known) = self.names.get(name) {
            return known.clone();
        }
        let new: Rc<str> = name.into();
        self.names.insert(new.clone());
        new
    }

    /// Takes an event in.
    fn take(&mut self, values: &mut Values, fields: &Map<String, Json>, line: u32) -> Result<(), String> {
        let text = |names: &[&str]| -> Result<Option<&str>, String> {
            match names.iter().find_map(|name| fields.get(*name).map(|field| (name, field))) {
                // Jepsen's keywords may have kept their colons.
                Some((_, Json::String(text))) => Ok(Some(text.strip_prefix(':').unwrap_or(text))),
                Some((_, Json::Null)) | None => Ok(None),
                Some((name, other)) => Err(format!("expected a text as \"{name}\", found {other}")),
            }
        };
        let process = match fields.get("process") {
            Some(Json::Number(number)) => plain(number)?.to_string(),
            Some(Json::String(text)) => text.strip_prefix(':').unwrap_or(text).to_owned(),
            Some(other) => return Err(format!("expected a number or a name as \"process\", found {other}")),
            None => return Err("no \"process\"; expected who calls, a number or a name".to_owned()),
        };
        if process == "nemesis" {
            return Ok(());
        }
        let kind = text(&["type"])?.ok_or("no \"type\"; expected invoke, ok, fail or info")?;
        let kind = Kind::parse(kind)?;
        let op = text(&["op", "f"])?.map(|op| self.name(op));
        let result = match fields.get("result") {
            Some(Json::Bool(result)) => Some(*result),
            _ => None,
        };
        self.follow(fields, line);
        let mut of = |name: &str| fields.get(name).map(|field| value(values, field)).transpose();
        let (key, value) = (of("key")?.filter(|key| *key != Value::NULL), of("value")?);
        let process = self.name(&process);
        self.all.push(Noted { process, kind, op, key, value, result, line });
        Ok(())
    }

    /// Sees whether time runs backwards from line to line: by both of its measures, where both are there.
    fn follow(&mut self, fields: &Map<String, Json>, line: u32) {
        let now = ["time", "index"].map(|name| fields.get(name).and_then(Json::as_number).cloned());
        let before = self.last.replace((now.clone(), line));
        let Some((before, last)) = before.filter(|_| self.disorder.is_none()) else { return };
        let pairs = || before.iter().zip(&now).filter_map(|(before, now)| Some((before.as_ref()?, now.as_ref()?)));
        let is_back = |(before, now): (&Number, &Number)| match (before.as_i64(), now.as_i64()) {
            (Some(before), Some(now)) => now < before,
            _ => now.as_f64() < before.as_f64(),
        };
        if pairs().next().is_none() || !pairs().all(is_back) {
            return;
        }
        let name = if before[0].is_some() && now[0].is_some() { "time" } else { "index" };
        self.disorder = Some(format!(
            "The \"{name}\" of line {line} is before that of line {last}, but the order of the lines is taken for what \
             happened first. If logs of several clients were put one after another, sort the lines by \"{name}\"."
        ));
    }

    /// Jepsen's independent tests have their keys in the values, `[key, value]`, and so ask with `[key, null]`. Nobody
    /// else gives a value to who only asks.
    fn find_keys(&mut self, values: &Values) -> Result<(), (u32, String)> {
        let pair = |one: &Noted| one.value.and_then(|value| values.pair(value));
        let asks =
            |one: &&Noted| one.kind == Kind::Invoke && matches!(one.op.as_deref(), Some("read" | "get" | "dequeue"));
        let mut asked =
            self.all.iter().filter(asks).map(|one| pair(one).is_some_and(|(_, value)| value == Value::NULL));
        if self.all.iter().any(|one| one.key.is_some()) || !asked.any(|paired| paired) {
            return Ok(());
        }
        for one in &mut self.all {
            match pair(one) {
                Some((key, value)) => (one.key, one.value) = (Some(key), Some(value)),
                None if matches!(one.kind, Kind::Fail | Kind::Info) || one.kind == Kind::Ok && one.value.is_none() => {
                    one.value = None;
                }
                None => {
                    let told =
                        "this value is no pair [key, value], as others are; expected \"key\" beside each \"value\"";
                    return Err((one.line, told.to_owned()));
                }
            }
        }
        Ok(())
    }
}

/// A value; numbers are the same however they are written.
fn value(values: &mut Values, json: &Json) -> Result<Value, String> {
    if let Json::Array(items) = json {
        return items.iter().try_fold(Value::EMPTY_LIST, |list, item| {
            let item = value(values, item)?;
            Ok(values.push(list, item))
        });
    }
    Ok(values.atom(&normalized(json)?.to_string()))
}

/// Returns a copy of a value with every number in its [`plain`] form.
fn normalized(json: &Json) -> Result<Json, String> {
    match json {
        Json::Number(number) => plain(number).map(Json::Number),
        Json::Object(fields) => fields.iter().map(|(name, field)| Ok((name.clone(), normalized(field)?))).collect(),
        Json::Array(items) => items.iter().map(normalized).collect(),
        other => Ok(other.clone()),
    }
}

/// From here on the reader of JSON rounds, so that two numbers may come to one.
const ROUNDED: f64 = 9_007_199_254_740_992.0;

/// A number as it is written most plainly: 1.0 and 10e-1 are 1.
fn plain(number: &Number) -> Result<Number, String> {
    match number.as_f64().filter(|_| number.is_f64()) {
        None => Ok(number.clone()),
        Some(float) if float.abs() >= ROUNDED => Err(format!(
            "the number {number} may have lost some of its digits; expected whole numbers below 2^64, or a text"
        )),
        Some(float) if float.fract() == 0.0 => Ok(Number::from(float as i64)),
        Some(_) => Ok(number.clone()),
    }
}
