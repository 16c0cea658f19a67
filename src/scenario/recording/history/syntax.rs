//! The three ways to write a history: EDN, JSON, and the table in `history.txt` and `jepsen.log`.

use std::rc::Rc;

use crate::check::linear::{EventType, Model};
use crate::scenario::recording::edn::EdnParser;
use crate::scenario::recording::{LineCounter, pluralize, problem_at_line};
use crate::scenario::tree::json;
use crate::scenario::{Problem, ProblemKind, Tree, is_invisible};
use crate::sim::SortedMap;

use super::{Event, NEMESIS};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// Maps, one after another or in a vector or list.
    Edn,
    /// Objects, one after another or in an array.
    Json,
    /// The columns process, type, operation, value and error, optionally after a logger's prefix.
    Table,
}

impl Syntax {
    /// Recognizes an EDN or JSON history by its first operation, even if that is malformed.
    pub fn detect_structured(text: &str) -> Option<Syntax> {
        let mut edn = EdnParser::new(text);
        edn.skip().ok()?;
        let in_list = edn.eat("[") || edn.eat("(");
        edn.skip().ok()?;
        let rest = edn.rest();
        if in_list && matches!(rest.trim_end(), "]" | ")") {
            return Some(Syntax::Edn);
        }
        let (tag, fields) = rest.split_once('{')?;
        let is_tag = tag.starts_with('#') && !tag.trim_end().contains(char::is_whitespace);
        if (tag.is_empty() || is_tag) && fields.trim_start().starts_with(':') {
            return Some(Syntax::Edn);
        }
        let first = &rest[..json_length(rest).unwrap_or(rest.len())];
        let has_key = |key: &str| match Tree::from_json(first) {
            Ok(Tree::Fields(fields)) => fields.iter().any(|(name, _)| is_keyword(name, key)),
            _ => first.split(&format!("\"{key}\"")).skip(1).any(|after| after.trim_start().starts_with(':')),
        };
        (tag.is_empty() && (in_list || has_key("process") || has_key("type") && !has_key("groups")))
            .then_some(Syntax::Json)
    }

    pub fn is_table(text: &str) -> bool {
        text.lines().filter_map(Row::parse).any(|row| row.kind == EventType::Invoke)
    }

    /// Returns the events, and warnings about skipped lines.
    pub(super) fn parse(self, text: &str) -> Result<(Vec<Event>, Vec<Problem>), Problem> {
        let mut parser = HistoryParser::default();
        match self {
            Syntax::Edn => parser.parse_edn(text)?,
            Syntax::Json => parser.parse_json(text)?,
            Syntax::Table => parser.parse_table(text)?,
        }
        let HistoryParser { mut events, warnings, .. } = parser;
        if events.windows(2).any(|pair| pair[0].line == pair[1].line) {
            events.iter_mut().zip(1..).for_each(|(event, position)| event.line = position);
        }
        Ok((events, warnings))
    }
}

#[derive(Default)]
struct HistoryParser {
    events: Vec<Event>,
    warnings: Vec<Problem>,
    /// The names of processes and operations, each allocated once.
    names: SortedMap<Rc<str>, Rc<str>>,
}

const UNCLOSED_LIST: &str = "the closing bracket of the history is missing; the file may be cut short";

impl HistoryParser {
    fn parse_edn(&mut self, text: &str) -> Result<(), Problem> {
        let (mut edn, mut lines, mut open_lists) = (EdnParser::new(text), LineCounter::new(text), 0);
        loop {
            let skipped = edn.skip();
            let line = lines.line_of(edn.rest());
            let invalid = |cause: &str| problem_at_line(ProblemKind::Syntax, line, format!("invalid EDN: {cause}"));
            skipped.map_err(invalid)?;
            if edn.eat("[") || edn.eat("(") {
                open_lists += 1;
            } else if open_lists > 0 && (edn.eat("]") || edn.eat(")")) {
                open_lists -= 1;
            } else if let Some(map) = edn.next().map_err(invalid)? {
                self.push(map, line)
                    .map_err(|message| problem_at_line(ProblemKind::InvalidOperation, line, message))?;
            } else {
                return if open_lists == 0 { Ok(()) } else { Err(invalid(UNCLOSED_LIST)) };
            }
        }
    }

    fn parse_json(&mut self, text: &str) -> Result<(), Problem> {
        let (mut rest, mut lines, mut open_lists) = (text, LineCounter::new(text), 0);
        loop {
            rest = rest.trim_start_matches(|c: char| c.is_whitespace() || c == ',');
            let line = lines.line_of(rest);
            if let Some(tail) = rest.strip_prefix('[') {
                (rest, open_lists) = (tail, open_lists + 1);
            } else if let Some(after) = rest.strip_prefix(']').filter(|_| open_lists > 0) {
                (rest, open_lists) = (after, open_lists - 1);
            } else if rest.is_empty() {
                return if open_lists == 0 {
                    Ok(())
                } else {
                    Err(problem_at_line(ProblemKind::Syntax, line, format!("invalid JSON: {UNCLOSED_LIST}")))
                };
            } else {
                let (object, after) = rest.split_at(json_length(rest).unwrap_or(rest.len()));
                let object = json::parse_located(object.trim_end()).map_err(|error| {
                    problem_at_line(
                        ProblemKind::Syntax,
                        line + error.line as u32 - 1,
                        format!("invalid JSON: {}", error.cause),
                    )
                })?;
                self.push(object, line)
                    .map_err(|message| problem_at_line(ProblemKind::InvalidOperation, line, message))?;
                rest = after;
            }
        }
    }

    fn parse_table(&mut self, text: &str) -> Result<(), Problem> {
        // A log has other lines between the operations. In a bare table they are suspicious.
        let is_log = text.lines().find_map(Row::parse).is_some_and(|row| row.prefixed);
        let mut skipped = Vec::new();
        let (mut unread, mut lines) = (text, LineCounter::new(text));
        while !unread.is_empty() {
            let (start, line) = (unread, lines.line_of(unread));
            let (text, following) = split_line(start);
            let text = text.trim_end();
            unread = following;
            if let Some(row) = Row::parse(text) {
                // The value is the end of the row, and may continue up to the next row.
                let value_start = text.len() - row.rest.len();
                let continuation = following.split_inclusive('\n').take_while(|line| Row::parse(line).is_none());
                let value_end = start.len() - following.len() + continuation.map(str::len).sum::<usize>();
                let parsed = self.parse_row(&row, &start[value_start..value_end], line);
                let (event, length) =
                    parsed.map_err(|message| problem_at_line(ProblemKind::InvalidOperation, line, message))?;
                self.events.push(event);
                unread = split_line(&start[value_start + length..]).1;
            } else if let Some(message) = Row::diagnose(text) {
                return Err(problem_at_line(ProblemKind::InvalidOperation, line, message));
            } else if !is_log && !text.is_empty() && !text.trim_start().starts_with(['#', ';']) {
                skipped.push(line);
            }
        }
        if let Some(first) = skipped.first() {
            let message = format!("skipped {} without an operation, starting here", pluralize(skipped.len(), "line"));
            self.warnings.push(problem_at_line(ProblemKind::Skipped, *first, message));
        }
        Ok(())
    }

    /// Parses a row whose value starts `text`, which extends to the next row. Also returns the length of a value that
    /// does not fit in its column, and otherwise 0.
    fn parse_row(&mut self, row: &Row, text: &str, line: u32) -> Result<(Event, usize), String> {
        let (process, op) = (self.intern(row.process), Some(self.intern_operation(row.op)));
        let (kind, key, result, time, index) = (row.kind, None, None, None, None);
        let mut event = Event { line, process, kind, op, key, value: None, result, error: None, time, index };
        let (column, mut error) = row.rest.split_once('\t').unwrap_or((row.rest, ""));
        let (mut edn, mut overflow) = (EdnParser::new(column), EdnParser::new(text));
        let mut length = 0;
        let (value, rest) = match edn.next() {
            // Old versions of Jepsen print strings without their quotes.
            Ok(Some(Tree::Text(_))) if row.tabbed && !column.starts_with([':', '"']) => (Some(text_tree(column)), ""),
            Ok(value) => (value, edn.rest()),
            Err(_) if let Ok(value) = overflow.next() => {
                length = text.len() - overflow.rest().len();
                error = split_line(overflow.rest()).0;
                (value, "")
            }
            Err(cause) if event.is_client() && matches!(kind, EventType::Invoke | EventType::Ok) => {
                return Err(format!("invalid value: {cause}"));
            }
            Err(_) => (Some(text_tree(column)), ""),
        };
        event.value = value;
        event.error = Some(format!("{rest} {error}").trim()).filter(|error| !error.is_empty()).map(Box::from);
        Ok((event, length))
    }

    /// Adds the event that an EDN map or a JSON object describes.
    fn push(&mut self, map: Tree, line: u32) -> Result<(), String> {
        let Tree::Fields(mut fields) = map else {
            return Err(format!("expected an operation with a process, a type and an f, found {}", map.describe()));
        };
        let mut take = |name: &str| {
            let index = fields.iter().position(|(key, _)| key.trim_start_matches(':') == name);
            let index = index.or_else(|| fields.iter().position(|(key, _)| is_keyword(key, name)))?;
            Some(fields.swap_remove(index).1)
        };
        let present = |value: &Tree| *value != Tree::Nothing;
        let name_of = |name: &str, value: Tree| match value {
            Tree::Text(text) | Tree::Number(text) => Ok(text),
            other => Err(format!("expected a name as \"{name}\", found {}", other.describe())),
        };
        let number = |value: Option<Tree>| value?.as_number();
        let process = take("process").ok_or("no \"process\"; expected a number or a name")?;
        let process = self.intern(name_of("process", process)?.trim().trim_end_matches(".0"));
        let kind = take("type").ok_or("no \"type\"; expected invoke, ok, fail or info")?;
        let kind = EventType::parse(&name_of("type", kind)?.trim().trim_start_matches(':').to_ascii_lowercase())?;
        let op = take("f").filter(present).or_else(|| take("op")).filter(present);
        let op =
            op.map(|op| name_of("f", op.clone()).unwrap_or_else(|_| op.json())).map(|op| self.intern_operation(&op));
        let error =
            take("error").filter(present).map(|error| name_of("", error.clone()).unwrap_or_else(|_| error.json()));
        self.events.push(Event {
            line,
            process,
            kind,
            op,
            key: take("key").filter(present),
            value: take("value"),
            result: take("result").and_then(|result| result.as_flag()),
            error: error.map(String::into_boxed_str),
            time: number(take("time")),
            index: number(take("index")),
        });
        Ok(())
    }

    fn intern_operation(&mut self, name: &str) -> Rc<str> {
        self.intern(known_operation(name).unwrap_or(name))
    }

    /// Interns a name, without the colon of a keyword. Invisible characters are escaped, so names stay distinct.
    fn intern(&mut self, name: &str) -> Rc<str> {
        let name = name.trim_start_matches(':');
        if name.contains(is_invisible) {
            let escape = |c: char| if is_invisible(c) { format!("\\u{:04x}", c as u32) } else { c.to_string() };
            return name.chars().map(escape).collect::<String>().into();
        }
        self.names.get(name).cloned().unwrap_or_else(|| {
            let name: Rc<str> = name.into();
            self.names.insert(name.clone(), name.clone());
            name
        })
    }
}

/// Returns whether a word is `name`, ignoring letter case, a keyword's colon and surrounding spaces.
fn is_keyword(text: &str, name: &str) -> bool {
    text.trim().trim_start_matches(':').eq_ignore_ascii_case(name)
}

/// Returns the models' spelling of an operation, such as `read` for `Read`.
fn known_operation(text: &str) -> Option<&'static str> {
    Model::ALL.iter().flat_map(|model| model.operations()).copied().find(|operation| is_keyword(text, operation))
}

fn split_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

fn text_tree(text: &str) -> Tree {
    Tree::Text(text.trim().to_owned())
}

/// Returns the length of the JSON object at the start of a text, or `None` if its brackets do not close.
fn json_length(text: &str) -> Option<usize> {
    let (mut depth, mut in_string, mut escaped) = (0, false, false);
    let last = text.bytes().position(|byte| {
        in_string ^= byte == b'"' && !escaped;
        escaped = byte == b'\\' && !escaped;
        if !in_string {
            depth += i32::from(byte == b'{') - i32::from(byte == b'}');
        }
        !in_string && byte == b'}' && depth <= 0
    })?;
    Some(last + 1)
}

/// A line of the table.
struct Row<'a> {
    /// Whether a logger's text precedes the process.
    prefixed: bool,
    process: &'a str,
    kind: EventType,
    op: &'a str,
    /// Whether a tab separates the operation from the value.
    tabbed: bool,
    /// The value and the error.
    rest: &'a str,
}

fn is_integer(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

fn split_word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()))
}

impl<'a> Row<'a> {
    /// Finds the columns `process type operation`. After a prefix, the last two must be keywords.
    fn parse(line: &'a str) -> Option<Row<'a>> {
        let (mut process, mut rest) = split_word(line);
        let (mut first, mut prefixed) = (true, false);
        while !rest.is_empty() {
            let (word, after_kind) = split_word(rest);
            let kind = EventType::NAMES.iter().find(|(name, _)| is_keyword(word, name));
            if let Some((_, kind)) = kind {
                let (op, after) = split_word(after_kind);
                let keywords = word.starts_with(':') && op.starts_with(':');
                let is_process = is_integer(process) || is_keyword(process, NEMESIS);
                // In `12 INFO starting`, the second word is a logger's level.
                let is_level = word.starts_with(char::is_uppercase) && known_operation(op).is_none();
                if !op.is_empty() && !is_level && (is_process && (keywords || !prefixed) || first && keywords) {
                    let tabbed = after.trim_start_matches(' ').starts_with('\t');
                    return Some(Row { prefixed, process, kind: *kind, op, tabbed, rest: after.trim_start() });
                }
            }
            // A column of indices is not a logger's prefix.
            (prefixed, first) = (prefixed || !is_integer(process), false);
            (process, rest) = (word, after_kind);
        }
        None
    }

    /// Explains what is wrong with a line that starts like a row but is not one.
    fn diagnose(line: &str) -> Option<String> {
        let logged = line.split_once("jepsen.util").map(|(_, rest)| rest.trim_start_matches([' ', '-', ':']));
        let (process, rest) = split_word(logged.unwrap_or(line));
        let kind = split_word(rest).0.strip_prefix(':').filter(|_| is_integer(process))?;
        Some(
            EventType::parse(&kind.to_ascii_lowercase())
                .err()
                .unwrap_or("the operation is missing; the file may be cut short".to_owned()),
        )
    }
}
