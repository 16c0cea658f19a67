//! Resolves a command's input, which is a file, a link or the name of a built-in scenario, to a [`Moment`].

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::rc::Rc;

use crate::editor::mermaid::Diagram;
use crate::link::{self, DecodedLink};
use crate::model::names::Spelling;
use crate::scenario::input::{Format, Input, decode};
use crate::scenario::schema::Schema;
use crate::scenario::spelling::respell_keys;
use crate::scenario::{
    Document, FaultPlan, Problem, ProblemKind, RecordingOptions, Run, SimAction, Tree, all_builtins, builtin, schema,
    search_builtins,
};
use crate::sim::{Micros, SortedMap, Time, Value, nearest_hint};
use crate::timeline::{Cursor, Moment, Timeline, insert_after_parts};

use super::destination::extension;
use super::output::{CliError, print_errors};
use super::overrides::override_fields;

#[derive(Clone)]
pub struct ResolvedInput {
    /// The scenario with its seed, settings and actions. For a document, the cursor is at time 0.
    pub moment: Moment,
    /// The parsed link, if the input was one.
    pub link: Option<DecodedLink>,
    /// What the reader skipped in a recording, and the names in a document that nothing reports.
    pub warnings: Vec<Problem>,
}

impl ResolvedInput {
    /// Returns the end of the run: `requested` if given, else the link's cursor, else the document's length.
    pub fn until(&self, requested: Option<Micros>) -> Cursor {
        let length = Cursor { at: Time(self.moment.document.length.0), steps: None };
        // A link that names no time, such as `1.raft`, would otherwise be checked at time 0.
        if requested.is_none() && self.moment.cursor == Cursor::default() { length } else { self.at(requested) }
    }

    /// Returns the end of a run of which only the part from `from` on is reported.
    ///
    /// # Errors
    /// Fails if that part is empty, because the run ends earlier.
    pub fn until_after(&self, from: Micros, requested: Option<Micros>) -> Result<Cursor, CliError> {
        let until = self.until(requested);
        let end = Micros(until.at.0);
        if end < from {
            return Err(CliError::new(format!("--from {from} is later than the end of the run, {end}; set --until")));
        }
        Ok(until)
    }

    /// Returns the time to show: `requested` if given, else the link's cursor, else time 0.
    pub fn at(&self, requested: Option<Micros>) -> Cursor {
        requested.map_or(self.moment.cursor, |duration| Cursor { at: Time(duration.0), steps: None })
    }
}

/// Parses a seed, such as `42` or `0x2a`. A seed that contains letters is hexadecimal even without the prefix.
pub fn parse_seed(text: &str) -> Result<u64, String> {
    let invalid = |_| format!("expected a whole number below 2^64, such as 42 or 0x2a, found \"{text}\"");
    match text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")) {
        // `from_str_radix` would accept a sign.
        Some(hex) if !hex.starts_with('+') => u64::from_str_radix(hex, 16).map_err(invalid),
        None if text.bytes().any(|b| b.is_ascii_alphabetic()) => u64::from_str_radix(text, 16).map_err(invalid),
        _ => text.parse().map_err(invalid),
    }
}

/// Parses `parameter=value`. The value is `true`, `false`, a number, or otherwise a string such as `40ms`.
pub fn parse_setting(text: &str) -> Result<(String, Value), String> {
    let Some((parameter, value)) = text.split_once('=') else {
        return Err(format!("expected PARAMETER=VALUE, such as rate=20, found \"{text}\""));
    };
    let value = match value {
        "true" => Value::Flag(true),
        "false" => Value::Flag(false),
        _ => match value.parse::<f64>() {
            Ok(number) if number.is_finite() => Value::Number(number),
            _ => Value::text(value),
        },
    };
    Ok((parameter.to_owned(), value))
}

pub fn parse_duration(text: &str) -> Result<Micros, String> {
    Micros::parse(text)
}

/// Reads a file, a link or a fragment, or the name of a built-in scenario.
pub fn resolve(text: &str, options: &RecordingOptions) -> Result<ResolvedInput, CliError> {
    let (moment, decoded, warnings) = if is_file(text) {
        let (document, warnings) = read_document(text, options)?;
        (initial_moment(document), None, warnings)
    } else if is_link(text) {
        let decoded = link::read(text).map_err(|error| CliError::new(error.told))?;
        (decoded.moment.clone(), Some(decoded), Vec::new())
    } else {
        (initial_moment(find_builtin(text)?), None, Vec::new())
    };
    let is_history = is_file(text) && moment.document.is_recording() && !moment.document.checks.is_empty();
    if !is_history && (options.model.is_some() || options.initial.is_some()) {
        return Err(CliError::new("--model and --initial apply only to a history file"));
    }
    Ok(ResolvedInput { moment, link: decoded, warnings })
}

impl ResolvedInput {
    /// Returns the link's notes, such as that its scenario has changed since it was made, and then the warnings.
    pub fn notes(&self) -> Vec<String> {
        let of_link = self.link.iter().flat_map(|decoded| decoded.notes.iter().cloned());
        of_link.chain(self.warnings.iter().map(|warning| format!("warning: {warning}"))).collect()
    }

    /// Replaces the seed and the given settings, and adds the warnings of the resulting scenario.
    pub fn apply_settings(&mut self, seed: Option<u64>, settings: &[(String, Value)]) -> Result<(), CliError> {
        let ResolvedInput { moment, warnings, .. } = self;
        moment.seed = seed.unwrap_or(moment.seed);
        let (group_fields, parameters): (Vec<_>, Vec<_>) = settings.iter().partition(|(name, _)| name.contains('.'));
        let group_fields = set_on_parts(moment, group_fields)?;
        if !group_fields.is_empty() {
            moment.document = Rc::new(with_group_fields(&moment.document, &group_fields)?);
        }
        for (parameter, value) in parameters {
            moment.settings.retain(|(other, _)| !moment.document.is_same_parameter(other, parameter));
            moment.settings.push((parameter.clone(), value.clone()));
        }
        // Report a setting that matches no parameter before anything runs.
        warnings.extend(moment.document.with_settings(&moment.settings)?.warnings());
        Ok(())
    }
}

/// Applies the settings of groups and arrows that a link adds during its run, and returns the others.
fn set_on_parts<'a>(
    moment: &mut Moment,
    settings: Vec<&'a (String, Value)>,
) -> Result<Vec<&'a (String, Value)>, CliError> {
    let mut others = Vec::new();
    for setting in settings {
        let (owner, key) = setting.0.split_once('.').unwrap_or_default();
        let arrow = owner.split_once(" to ");
        let has_owner =
            |design: &Document| design.group(owner).is_some() || design.calls().any(|call| Some(call) == arrow);
        let grown = if has_owner(&moment.document) { None } else { grown_run(moment)? };
        let Some(run) = grown.filter(|run| has_owner(run.structure())) else {
            others.push(setting);
            continue;
        };
        let action = match arrow {
            Some((caller, callee)) => {
                SimAction::amendment(caller, Some(callee), key.trim_start_matches("call."), &setting.1)
            }
            None => SimAction::amendment(owner, None, key, &setting.1),
        };
        run.validate(&action)
            .map_err(|problem| CliError::new(format!("--set: {owner} is added during the run: {problem}")))?;
        insert_after_parts(&mut moment.acts, action);
    }
    Ok(others)
}

/// Returns the document with group fields replaced. Each is named `group.field` or `group.setting`.
fn with_group_fields(document: &Document, settings: &[&(String, Value)]) -> Result<Document, CliError> {
    let to_error = |error: String| CliError::new(format!("--set: {error}"));
    let overrides = settings.iter().map(|(path, value)| {
        let value = match value {
            Value::Flag(flag) => toml::Value::Boolean(*flag),
            Value::Number(number) if *number == number.trunc() => toml::Value::Integer(*number as i64),
            Value::Number(number) => toml::Value::Float(*number),
            // A distribution or a list, in TOML syntax.
            Value::Text(text) if text.starts_with(['{', '[']) => {
                let parsed: toml::Table =
                    toml::from_str(&format!("value = {text}")).map_err(|error| to_error(error.to_string()))?;
                parsed["value"].clone()
            }
            Value::Text(text) => toml::Value::String(text.to_string()),
        };
        Ok((path.clone(), value))
    });
    let overrides: toml::Table = overrides.collect::<Result<_, CliError>>()?;
    let base: toml::Table =
        serde_json::from_str(&schema::json(document)).map_err(|error| to_error(error.to_string()))?;
    let text = override_fields(base, &overrides).map_err(to_error)?;
    Document::from_toml(&text).map_err(|problems| CliError::Messages(problems.iter().map(Problem::to_string).collect()))
}

/// Adds fault plans, given in the syntax of a document, to the scenario.
pub fn add_plans(moment: &mut Moment, plans: &[String]) -> Result<(), CliError> {
    for text in plans {
        let parsed = Tree::from_toml(&format!("plan = {{ {text} }}")).map_err(|problem| vec![problem]);
        let parsed = parsed.and_then(|mut tree| {
            respell_keys(&mut tree, SortedMap::<String, FaultPlan>::shape(), Spelling::Released);
            schema::read::<SortedMap<String, FaultPlan>>(&tree)
        });
        let format_problem = |problem: &Problem| format!("--fault-plan: {problem}");
        let parsed = parsed.map_err(|problems| CliError::Messages(problems.iter().map(format_problem).collect()))?;
        let document = Rc::make_mut(&mut moment.document);
        document.plans.extend(parsed.get("plan").cloned());
    }
    if plans.is_empty() {
        return Ok(());
    }
    match &moment.document.problems()[..] {
        [] => Ok(()),
        problems => Err(CliError::Messages(problems.iter().map(Problem::to_string).collect())),
    }
}

fn initial_moment(document: Document) -> Moment {
    Moment {
        seed: document.seed,
        document: Rc::new(document),
        settings: Vec::new(),
        acts: Vec::new(),
        cursor: Cursor::default(),
    }
}

/// Returns the design that a link has grown, with its settings, or `None` if it changes no part.
pub fn grown_design(moment: &Moment) -> Result<Option<Document>, CliError> {
    Ok(grown_run(moment)?.and_then(|run| run.grown_document()))
}

fn grown_run(moment: &Moment) -> Result<Option<Run>, CliError> {
    if moment.acts.iter().all(|timed| timed.act.redesign().is_none()) {
        return Ok(None);
    }
    let mut timeline = Timeline::at_moment(moment.document.clone(), moment)?;
    // A handwritten link may have no cursor.
    if let Some(last) = moment.acts.last().filter(|last| last.at >= timeline.now()) {
        timeline.seek(Cursor { at: last.at + Micros(1), steps: None });
    }
    Ok(Some(timeline.run().clone()))
}

/// Returns whether `text` names an existing file, pipe or device, or is `-`.
pub fn is_file(text: &str) -> bool {
    let path = Path::new(text);
    text == "-" || path.exists() && !path.is_dir()
}

/// Returns whether `text` looks like a link: a URL, or a fragment that starts with a version number.
pub fn is_link(text: &str) -> bool {
    let text = text.trim_matches([' ', '\n', '`', '<', '>', '"']);
    let rest = text.trim_start_matches(|c: char| c.is_ascii_digit());
    let versioned = rest.len() < text.len() && rest.starts_with(['.', '~', 'z', '%', '\\']) && !is_file_name(text);
    text.contains('#') || text.contains("://") || versioned
}

fn is_file_name(text: &str) -> bool {
    // `1.log` is the link to the scenario `log`.
    text != "1.log"
        && matches!(&*extension(text), "toml" | "json" | "jsonl" | "edn" | "txt" | "log" | "mmd" | "mermaid" | "md")
}

/// Returns the built-in scenario with this name, or the only one with this title or keyword.
fn find_builtin(text: &str) -> Result<Document, CliError> {
    let problem = match builtin(text) {
        Ok(document) => return Ok(document),
        Err(problem) => problem,
    };
    let is_path = text.contains(['/', '\\', '.']);
    match &search_builtins(text)[..] {
        [(name, true)] if !is_path => {
            print_errors([&format!("\"{text}\" is the scenario \"{name}\"")]);
            Ok(builtin(name)?)
        }
        matches @ [_, ..] if !is_path && !Path::new(text).is_dir() => {
            let names: Vec<String> = matches.iter().map(|(name, _)| format!("\"{name}\"")).collect();
            Err(CliError::new(format!(
                "there is no built-in scenario \"{text}\", did you mean {}?",
                names.join(" or ")
            )))
        }
        _ => Err(not_found_error(text, problem)),
    }
}

fn not_found_error(text: &str, problem: Problem) -> CliError {
    let path = text.contains(['/', '\\']) || is_file_name(text);
    if Path::new(text).is_dir() {
        return CliError::new(format!("{text} is a folder; expected a scenario file"));
    }
    if path {
        let stem = Path::new(text).file_stem().unwrap_or_default().to_string_lossy().into_owned();
        return CliError::new(format!("there is no file \"{text}\"{}", nearest_hint(&stem, all_builtins())));
    }
    if text.is_empty() {
        return CliError::new("expected a file, a link or the name of a built-in scenario, found nothing");
    }
    problem.into()
}

/// The size of the largest file that is read, in bytes.
const MAX_FILE_SIZE: u64 = 1 << 30;

/// Reads a scenario, a flowchart or a recording from a file. The warnings say how the scenario differs from the file.
pub fn read_document(path: &str, options: &RecordingOptions) -> Result<(Document, Vec<Problem>), CliError> {
    parse_file(path, options).map_err(|problems| file_error(path, &problems))
}

/// Lists the errors of a file, one per line.
pub fn file_error(path: &str, problems: &[Problem]) -> CliError {
    let total = (problems.len() > 1).then(|| format!("{path}: {} errors", problems.len()));
    CliError::Messages(problems.iter().map(|problem| format!("{path}: {problem}")).chain(total).collect())
}

/// Like [`read_document`], with typed errors.
pub fn parse_file(path: &str, options: &RecordingOptions) -> Result<(Document, Vec<Problem>), Vec<Problem>> {
    let format_hint = match &*extension(path) {
        "json" => Some(Format::Json),
        "toml" => Some(Format::Toml),
        _ => None,
    };
    let parse = |text: String| match Diagram::read(&text) {
        Some(Ok(diagram)) => Ok((Document::clone(&diagram.document), diagram.warnings())),
        Some(Err(error)) => Err(vec![error.problem()]),
        None => Input::parse(&text, format_hint, options).map(|input| match input {
            Input::Scenario(document) => (document, Vec::new()),
            Input::Recording(recording) => (recording.document, recording.warnings),
        }),
    };
    read(path).map_err(|problem| vec![problem]).and_then(parse)
}

/// Reads and decodes a text file, or standard input for `-`.
pub fn read(path: impl AsRef<Path>) -> Result<String, Problem> {
    /// The bytes that are read first, to recognize a binary file or an endless device.
    const SNIFF_LEN: u64 = 1 << 16;
    let path = path.as_ref();
    let unreadable =
        |error: std::io::Error| Problem::of(ProblemKind::Unreadable, "", format!("cannot be read: {error}"));
    let mut source: Box<dyn Read> = match path {
        _ if path == Path::new("-") => Box::new(std::io::stdin().lock()),
        _ if path.is_dir() => return Err(Problem::of(ProblemKind::Unreadable, "", "it is a folder, not a file")),
        _ if !path.exists() => return Err(Problem::of(ProblemKind::Unreadable, "", "the file does not exist")),
        _ => Box::new(File::open(path).map_err(unreadable)?),
    };
    let mut bytes = Vec::new();
    source.by_ref().take(SNIFF_LEN).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.windows(4).any(|window| window == [0; 4]) {
        return Err(decode(bytes)
            .err()
            .unwrap_or_else(|| Problem::of(ProblemKind::NotText, "", "this is not a text file")));
    }
    source.take(MAX_FILE_SIZE).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() as u64 > MAX_FILE_SIZE {
        return Err(Problem::of(
            ProblemKind::LimitExceeded,
            "",
            format!("the file exceeds the limit of {MAX_FILE_SIZE} bytes"),
        ));
    }
    decode(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_are_decimal_or_hexadecimal() {
        assert_eq!(parse_seed("42"), Ok(42));
        assert_eq!(parse_seed("0x2A"), Ok(42));
        assert_eq!(parse_seed("deadbeef"), Ok(0xdead_beef));
        for invalid in ["", "-1", "+1x", "0x", "0x+1", "1.5", "18446744073709551616", "xyz"] {
            assert!(parse_seed(invalid).is_err_and(|message| message.contains("whole number")), "{invalid}");
        }
    }

    #[test]
    fn settings_are_flags_numbers_or_texts() {
        let value_of = |text| parse_setting(text).map(|(_, value)| value);
        assert_eq!(value_of("a=true"), Ok(Value::Flag(true)));
        assert_eq!(value_of("a=2.5"), Ok(Value::Number(2.5)));
        assert_eq!(value_of("a=40ms"), Ok(Value::text("40ms")));
        assert_eq!(value_of("a=inf"), Ok(Value::text("inf")));
        assert_eq!(value_of("a=b=c"), Ok(Value::text("b=c")));
        assert!(value_of("a").is_err());
    }
}
