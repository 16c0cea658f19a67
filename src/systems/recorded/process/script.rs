//! The script of a recorded process, with one event per line. Each line starts with its time.
//!
//! ```text
//! 1.5s note a line from the log
//! 1.6s tell 2 30ms a message to the member of group 2, in flight for 30 ms; if empty, the text of the preceding note
//! 2s call 4ms ok 0 write k3 5
//! 2s call 4ms ok 1 cas [1,2] no
//! 3s call 9ms ok 0 read k3 > 5
//! 4s ask 8ms info any request => its result
//! ```
//!
//! A `call` is an operation that a history check can verify. Its fields are the duration, the outcome (`ok`, `fail`,
//! `info` or `never`), the calling process, the operation, the key, the argument and, after `>`, the result. `no` marks
//! a `cas` that did not match.

use std::fmt::{self, Display, Write};
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::model::{Datum, Fact, Step};
use crate::sim::{Digest, FieldKind, FieldType, Micros, Time, Value, hidden};

/// The maximum number of events per process. Exceeding it is an error.
const MAX_DEEDS: usize = 50_000;
/// The operations that history checks support.
const OPERATIONS: [&str; 12] =
    ["read", "write", "cas", "get", "put", "append", "enqueue", "dequeue", "add", "remove", "contains", "increment"];

/// The events of a process, in time order.
#[derive(Clone, Debug, Default)]
pub struct Script {
    text: Rc<str>,
    /// A digest of the text. States are compared often, and the text is their largest part.
    mark: u64,
    deeds: Rc<[(Time, Deed)]>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Deed {
    /// A local event.
    Note(Rc<str>),
    /// A message sent to another process.
    Tell {
        /// The zero-based index of the receiver's group in the document.
        to: u32,
        /// The message's latency.
        takes: Micros,
        /// The message's content, if known.
        text: Rc<str>,
    },
    /// A request and its outcome.
    Call {
        /// The time from the call to its return or timeout.
        took: Micros,
        /// The outcome.
        end: End,
        /// The request's text.
        text: Rc<str>,
        /// The reply's text.
        came: Rc<str>,
        /// The structured form for history checks, if they support this operation.
        operation: Option<Operation>,
    },
}

crate::choice! {
    /// The outcome of a recorded call.
    pub enum End {
        /// The operation succeeded.
        Ok = "ok",
        /// The operation failed and had no effect.
        Fail = "fail",
        /// The outcome is unknown: the operation may or may not have taken effect.
        Info = "info",
        /// The recording contains no completion for the operation.
        Never = "never",
    }
}

/// An operation on a shared object.
#[derive(Clone, Debug, PartialEq)]
pub struct Operation {
    /// The logical process within this node. Each has one operation in flight at a time.
    pub process: u64,
    /// The operation's name in histories.
    pub op: &'static str,
    /// The key, or `None` if there is only one object.
    pub key: Option<u64>,
    /// The argument.
    pub given: Option<Datum>,
    /// The return value.
    pub came: Option<Datum>,
    /// For a `cas`, whether it matched.
    pub result: Option<bool>,
}

impl Operation {
    /// Returns `op` as a static string if history checks support it.
    pub fn known(op: &str) -> Option<&'static str> {
        OPERATIONS.iter().find(|known| **known == op).copied()
    }

    /// Returns the history event for the operation's invocation or completion.
    pub(super) fn fact(&self, step: Step) -> Fact {
        let over = step == Step::Ok;
        let came = self.came.clone().filter(|_| over);
        let (value, result) = (came.or_else(|| self.given.clone()), self.result.filter(|_| over));
        Fact::Operation { process: self.process, step, op: self.op, key: self.key, value, result }
    }

    fn asked(&self) -> String {
        let key = self.key.map_or(String::new(), |key| format!(" {key}"));
        let given = self.given.as_ref().map_or(String::new(), |given| format!(" {given}"));
        format!("{}{key}{given}", self.op)
    }

    fn told(&self) -> String {
        match (&self.came, self.result) {
            (_, Some(false)) => "no".to_owned(),
            (Some(came), _) => came.to_string(),
            _ => String::new(),
        }
    }

    fn parse(words: &str) -> Option<Operation> {
        let mut words = words.split(' ').filter(|word| !word.is_empty()).peekable();
        let process = words.next()?.parse().ok()?;
        let op = Operation::known(words.next()?)?;
        let key = words.next_if(|word| word.starts_with('k')).map(|word| word[1..].parse());
        let key = key.transpose().ok()?;
        let given = words.next_if(|word| !matches!(*word, ">" | "no")).map(datum);
        let came = words.next_if_eq(&">").map(|_| words.next().and_then(datum));
        let result = words.next_if_eq(&"no").map(|_| false);
        let (given, came) = (all_or_none(given)?, all_or_none(came)?);
        words.next().is_none().then_some(Operation { process, op, key, given, came, result })
    }
}

/// Transposes an optional parse result: `Some(None)` if the datum is absent, and `None` if it is malformed.
fn all_or_none(datum: Option<Option<Datum>>) -> Option<Option<Datum>> {
    match datum {
        Some(None) => None,
        Some(right) => Some(right),
        None => Some(None),
    }
}

fn datum(word: &str) -> Option<Datum> {
    if word == "null" {
        return Some(Datum::Nothing);
    }
    let Some(inside) = word.strip_prefix('[').and_then(|word| word.strip_suffix(']')) else {
        return word.parse().ok().map(Datum::Number);
    };
    let items = inside.split(',').filter(|item| !item.is_empty()).map(str::parse);
    items.collect::<Result<Rc<[u64]>, _>>().ok().map(Datum::List)
}

impl Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = |datum: &Datum| datum.to_string().replace(' ', "");
        write!(f, "{} {}", self.process, self.op)?;
        if let Some(key) = self.key {
            write!(f, " k{key}")?;
        }
        if let Some(given) = &self.given {
            write!(f, " {}", word(given))?;
        }
        if let Some(came) = &self.came {
            write!(f, " > {}", word(came))?;
        }
        f.write_str(if self.result == Some(false) { " no" } else { "" })
    }
}

impl Deed {
    /// Returns the event's text from the recording.
    pub fn text(&self) -> &Rc<str> {
        let (Deed::Note(text) | Deed::Tell { text, .. } | Deed::Call { text, .. }) = self;
        text
    }

    fn parse(line: &str) -> Option<Deed> {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        let first = |text| str::split_once(text, ' ').unwrap_or((text, ""));
        let span = |word| Micros::parse(word).ok();
        let end = |word: &str| <End as FieldType>::from_value(&Value::text(word), End::kind(0.0, 0.0)).ok();
        Some(match verb {
            "note" => Deed::Note(rest.into()),
            "tell" => {
                let (to, rest) = first(rest);
                let (takes, text) = first(rest);
                Deed::Tell { to: to.parse().ok()?, takes: span(takes)?, text: text.into() }
            }
            "call" | "ask" => {
                let (took, rest) = first(rest);
                let (how, rest) = first(rest);
                let (took, end) = (span(took)?, end(how)?);
                if verb == "ask" {
                    let (text, came) = rest.split_once(" => ").unwrap_or((rest, ""));
                    return Some(Deed::Call { took, end, text: text.into(), came: came.into(), operation: None });
                }
                let operation = Operation::parse(rest)?;
                let (text, came) = (operation.asked().into(), operation.told().into());
                Deed::Call { took, end, text, came, operation: Some(operation) }
            }
            _ => return None,
        })
    }
}

impl Display for Deed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Deed::Note(text) => write!(f, "note {text}"),
            Deed::Tell { to, takes, text } => write!(f, "tell {to} {takes} {text}"),
            Deed::Call { took, end, operation: Some(operation), .. } => {
                write!(f, "call {took} {} {operation}", end.to_value())
            }
            Deed::Call { took, end, text, came, .. } => {
                write!(f, "ask {took} {} {text}", end.to_value())?;
                if came.is_empty() { Ok(()) } else { write!(f, " => {came}") }
            }
        }
    }
}

impl Script {
    /// Returns the events in time order.
    pub fn deeds(&self) -> &[(Time, Deed)] {
        &self.deeds
    }

    /// Parses a script.
    ///
    /// # Errors
    /// Describes the first invalid line and what was expected, or reports that the script has too many events.
    pub fn parse(text: &str) -> Result<Script, String> {
        let mut deeds: Vec<(Time, Deed)> = Vec::new();
        for (index, line) in text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()) {
            let wrong = |told: &str| format!("line {} of the script: {told}", index + 1);
            if line.chars().any(hidden) {
                return Err(wrong("the line contains an invisible character"));
            }
            let (at, deed) = line.trim().split_once(' ').unwrap_or((line, ""));
            let at = Time(Micros::parse(at).map_err(|told| wrong(&told))?.0);
            let mut deed = Deed::parse(deed).ok_or_else(|| {
                wrong("expected a time, then note, tell, call or ask, as in: 2s call 4ms ok 0 write 5")
            })?;
            if deeds.last().is_some_and(|(before, _)| *before > at) {
                return Err(wrong("the timestamp is before that of the previous line"));
            }
            // A message without text inherits that of the preceding event at the same time.
            if let (Deed::Tell { text, .. }, Some((before, last))) = (&mut deed, deeds.last())
                && text.is_empty()
                && *before == at
            {
                *text = last.text().clone();
            }
            deeds.push((at, deed));
        }
        if deeds.len() > MAX_DEEDS {
            return Err(format!("the script has {} events; the limit is {MAX_DEEDS}", deeds.len()));
        }
        let mut mark = Digest::default();
        text.hash(&mut mark);
        Ok(Script { text: text.into(), mark: mark.finish(), deeds: deeds.into() })
    }

    /// Appends the line for an event to `text`.
    pub fn write(at: Time, deed: &Deed, text: &mut String) {
        // Writing to a `String` cannot fail.
        let _ = writeln!(text, "{} {deed}", Micros(at.0));
    }
}

impl FieldType for Script {
    fn kind(_: f64, _: f64) -> FieldKind {
        FieldKind::Script
    }
    fn to_value(&self) -> Value {
        Value::Text(self.text.clone())
    }
    fn from_value(value: &Value, _: FieldKind) -> Result<Script, String> {
        match value {
            Value::Text(text) => Script::parse(text),
            _ => Err(format!("expected a script, found {value}")),
        }
    }
    fn digest(&self, digest: &mut Digest) {
        digest.word(self.mark);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINES: &str = "\
0s note a day begins
100ms tell 2 30ms good morning
2s call 4ms ok 0 write k3 5
2s call 4ms ok 1 cas [1,2] no
3s call 9ms ok 0 read k3 > 5
3s call 9ms ok 0 read > null
3s call 9ms never 7 dequeue
4s ask 8ms info whatever => came of it
4s ask 8ms info whatever
";

    #[test]
    fn script_round_trips() {
        let script = Script::parse(LINES).expect("a valid script");
        let mut again = String::new();
        script.deeds().iter().for_each(|(at, deed)| Script::write(*at, deed, &mut again));
        assert_eq!(again, LINES);
        let (at, told) = &script.deeds()[1];
        assert_eq!(*at, Time(100_000));
        assert_eq!(*told, Deed::Tell { to: 2, takes: Micros::ms(30), text: "good morning".into() });
    }

    #[test]
    fn errors_include_the_line_number() {
        for (wrong, told) in [
            ("note", "expected a duration"),
            ("1s sing", "expected a time"),
            ("1s call 4ms ok 0 fly", "expected a time"),
            ("1s call 4ms ok 0 write 5 6", "expected a time"),
            ("1s call 4ms ok 0 write x", "expected a time"),
            ("1s call 4ms ok 0 read > ", "expected a time"),
            ("1s call 4ms maybe 0 read", "expected a time"),
            ("1s note \u{202e}", "invisible"),
        ] {
            let found = Script::parse(&format!("0s note a\n{wrong}")).expect_err(wrong);
            assert!(found.contains("line 2") && found.contains(told), "{wrong}: {found}");
        }
        assert!(Script::parse("2s note a\n1s note b").expect_err("out of order").contains("before"));
    }
}
