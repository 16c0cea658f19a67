//! Pairs invocations with completions to form operations, and partitions the operations by key.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::sim::nearest_hint;

use super::model::{Action, Model, Store};
use super::state::{EMPTY_SET, SET_BITS};
use super::value::{Value, Values};

/// The type of an event, as in Jepsen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The operation was invoked.
    Invoke,
    /// The operation completed.
    Ok,
    /// The operation did not take effect.
    Fail,
    /// The outcome is unknown: the operation may take effect at any time after its call, or never.
    Info,
}

impl Kind {
    /// The names of the types in a history file.
    pub const WORDS: &'static [(&'static str, Kind)] =
        &[("invoke", Kind::Invoke), ("ok", Kind::Ok), ("fail", Kind::Fail), ("info", Kind::Info)];

    fn word(self) -> &'static str {
        Kind::WORDS.iter().find(|(_, kind)| *kind == self).map_or("end", |(word, _)| word)
    }

    /// Parses the name of a type.
    ///
    /// # Errors
    /// Returns a message that lists the valid names and suggests the nearest.
    pub fn parse(word: &str) -> Result<Kind, String> {
        Kind::WORDS.iter().find(|(name, _)| *name == word).map(|(_, kind)| *kind).ok_or_else(|| {
            let hint = nearest_hint(word, Kind::WORDS.iter().map(|(name, _)| *name));
            tr!("expected a type of invoke, ok, fail or info, found \"{word}\"{hint}")
        })
    }
}

/// One line of a history.
#[derive(Clone, Copy, Debug)]
pub struct Event<'a> {
    /// The process, which runs one operation at a time.
    pub process: &'a str,
    pub kind: Kind,
    /// The operation's name. A completion may omit it.
    pub op: Option<&'a str>,
    /// The key, or `None` if there is only one object.
    pub key: Option<Value>,
    /// The argument or the result.
    pub value: Option<Value>,
    /// For an `ok` event: whether a `cas` matched, or the result of a `contains`.
    pub result: Option<bool>,
    /// The line number, from 1.
    pub line: u32,
}

/// The return time of an operation that never returned or whose outcome is unknown.
pub(super) const NEVER: u32 = u32::MAX;

/// An action with its call and return times. Times are event numbers, from 1.
#[derive(Clone, Copy, Debug)]
pub(super) struct Operation {
    pub(super) process: u32,
    pub(super) action: Action,
    pub(super) invoked: u32,
    /// [`NEVER`] if the operation may take effect at any time after its call, or never.
    pub(super) returned: u32,
}

/// A partition: all operations on one independent object. A history is linearizable if and only if each of its
/// partitions is (Herlihy and Wing 1990; Horn and Kroening 2015).
#[derive(Clone, Debug)]
pub(super) struct Partition {
    /// The key or the set element, or `None` if the whole history is one partition.
    pub(super) key: Option<Value>,
    pub(super) model: Model,
    pub(super) initial: u32,
    /// Sorted by call time.
    pub(super) operations: Vec<Operation>,
}

#[derive(Clone, Debug)]
struct Call {
    op: &'static str,
    key: Option<Value>,
    value: Option<Value>,
    invoked: u32,
    line: u32,
}

#[derive(Clone, Copy, Debug)]
struct Completed {
    op: &'static str,
    line: u32,
    end: Kind,
    ended: u32,
}

/// A history that is recorded event by event.
#[derive(Clone, Debug)]
pub struct History {
    pub(super) model: Model,
    pub(super) store: Store,
    pub(super) processes: Vec<Rc<str>>,
    numbers: BTreeMap<Rc<str>, u32>,
    open: Vec<Option<Call>>,
    /// Each process's last completed call.
    over: Vec<Option<Completed>>,
    /// The operations, each with its key.
    operations: Vec<(Option<Value>, Operation)>,
    /// The line of each event.
    pub(super) lines: Vec<u32>,
}

impl History {
    /// Creates an empty history.
    pub fn new(model: Model) -> History {
        History {
            model,
            store: Store::default(),
            processes: Vec::new(),
            numbers: BTreeMap::new(),
            open: Vec::new(),
            over: Vec::new(),
            operations: Vec::new(),
            lines: vec![0],
        }
    }

    /// Returns the table in which the values of events must be interned.
    pub fn values(&mut self) -> &mut Values {
        &mut self.store.values
    }

    /// Returns the number of operations that took effect or may have.
    pub fn len(&self) -> usize {
        self.operations.len() + self.open.iter().flatten().count()
    }

    /// Returns whether the history has no operations.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Records the next event.
    ///
    /// # Errors
    /// Returns a message if the event does not fit the earlier events or the model. The caller adds the line number.
    pub fn push(&mut self, event: &Event) -> Result<(), String> {
        let process = match self.numbers.get(event.process) {
            Some(number) => *number,
            None => {
                let name: Rc<str> = event.process.into();
                self.processes.push(name.clone());
                self.open.push(None);
                self.over.push(None);
                self.numbers.insert(name, self.open.len() as u32 - 1);
                self.open.len() as u32 - 1
            }
        };
        let now = self.lines.len() as u32;
        self.lines.push(event.line);
        let name = event.process;
        let open = &mut self.open[process as usize];
        if event.kind == Kind::Invoke {
            if let Some(Call { op, line, .. }) = open {
                return Err(tr!(
                    "process {name} invokes again before its {op} of line {line} has completed; expected its ok, fail or info"
                ));
            }
            let word = event.op.ok_or("an invoke without \"op\" (or \"f\"); expected the name of the operation")?;
            let op = self.model.operations().iter().find(|known| **known == word).ok_or_else(|| {
                let known = self.model.operations();
                let hint = nearest_hint(word, known.iter().copied());
                let model = self.model.name();
                tr!("the model {model} has no operation \"{word}\"{hint}; it has {}", known.join(", "))
            })?;
            if self.model == Model::Kv && event.key.is_none() {
                return Err(tr!("a {op} without \"key\"; the model kv expects one"));
            }
            *open = Some(Call { op, key: event.key, value: event.value, invoked: now, line: event.line });
            return Ok(());
        }
        let over = &mut self.over[process as usize];
        let Some(call) = open.take() else {
            return Err(match over {
                Some(Completed { op, line, end, ended }) => tr!(
                    "process {name} has no operation in progress: its {op} of line {line} completed with the {} of line {ended}; \
                     expected one completion for each invoke",
                    end.word()
                ),
                None => {
                    tr!("process {name} completes an operation that it never invoked; expected an earlier invoke")
                }
            });
        };
        *over = Some(Completed { op: call.op, line: call.line, end: event.kind, ended: event.line });
        if event.op.is_some_and(|op| op != call.op) || event.key.is_some_and(|key| Some(key) != call.key) {
            let (op, line) = (call.op, call.line);
            return Err(tr!("process {name} completes an operation other than its {op} of line {line}"));
        }
        let returned = match event.kind {
            Kind::Fail => return Ok(()),
            Kind::Info => NEVER,
            _ => now,
        };
        self.complete(process, &call, event, returned)
    }

    fn complete(&mut self, process: u32, call: &Call, event: &Event, returned: u32) -> Result<(), String> {
        let known = returned != NEVER;
        let missing = || {
            let (op, line) = (call.op, call.line);
            tr!("the {op} of line {line} has no \"value\"; expected one in its invoke or in its completion")
        };
        // If the invocation has no value, the completion supplies it.
        let given = call.value.filter(|value| *value != Value::NULL).or(event.value).or(call.value);
        let action = match call.op {
            // A read with an unknown result constrains nothing.
            "read" | "get" | "contains" if !known => return Ok(()),
            "read" | "get" => {
                let value = event.value.ok_or_else(|| {
                    tr!("an ok {} without \"value\"; expected the value read, or null if there was none", call.op)
                })?;
                let list = self.store.values.is_list(value);
                match self.model {
                    Model::ListAppend | Model::Set if !list && value != Value::NULL => {
                        return Err(tr!("a read of {}; expected a list", self.store.values.text(value)));
                    }
                    Model::ListAppend if !list => Action::Read(Value::EMPTY_LIST.0),
                    Model::Counter => Action::Counted(self.count_of(value, 0)?),
                    Model::Set => {
                        let items = self.store.values.items(value);
                        Action::Read(self.store.sets.of(&items))
                    }
                    _ => Action::Read(value.0),
                }
            }
            "write" | "put" => Action::Write(given.ok_or_else(missing)?),
            "append" => Action::Append(given.ok_or_else(missing)?),
            "enqueue" => Action::Enqueue(given.filter(|value| *value != Value::NULL).ok_or_else(|| {
                tr!("the enqueue of line {} has no \"value\"; expected one that is not null", call.line)
            })?),
            "increment" | "decrement" | "add" if self.model == Model::Counter => {
                let by = self.count_of(given.unwrap_or(Value::NULL), 1)?;
                Action::Increment(if call.op == "decrement" { by.saturating_neg() } else { by })
            }
            "add" => Action::Add(given.ok_or_else(missing)?),
            "remove" => Action::Remove(given.ok_or_else(missing)?),
            "contains" => Action::Contains(
                given.ok_or_else(missing)?,
                event.result.ok_or("an ok contains without \"result\"; expected true or false")?,
            ),
            "dequeue" if !known => Action::DequeueSome,
            "dequeue" => Action::Dequeue(event.value.ok_or(
                "an ok dequeue without \"value\"; expected the dequeued value, or null if the queue was empty",
            )?),
            _ => {
                let value = given.ok_or_else(missing)?;
                let Some((from, to)) = self.store.values.pair(value) else {
                    let told = self.store.values.text(value);
                    return Err(tr!("a cas of {told}; expected [from, to]"));
                };
                match event.result {
                    Some(false) if known => Action::CasFailed(from),
                    _ => Action::Cas(from, to),
                }
            }
        };
        let operation = Operation { process, action, invoked: call.invoked, returned };
        self.operations.push((call.key, operation));
        Ok(())
    }

    /// Treats the remaining pending calls as having unknown outcomes, then partitions the history.
    pub(super) fn parts(&mut self, initial: Option<Value>) -> Result<Vec<Partition>, String> {
        for process in 0..self.open.len() {
            if let Some(call) = self.open[process].take() {
                let kind = Kind::Info;
                let event =
                    Event { process: "", kind, op: None, key: None, value: None, result: None, line: call.line };
                self.complete(process as u32, &call, &event, NEVER)
                    .map_err(|told| tr!("line {}: {told}", call.line))?;
            }
        }
        if self.store.values.count() > 1 << SET_BITS && self.model == Model::Set {
            return Err(tr!("more than {} different values", 1 << SET_BITS));
        }
        let alone = self.model == Model::Set
            && !self.operations.iter().any(|(_, operation)| matches!(operation.action, Action::Read(_)));
        let first = self.initial(initial)?;
        let mut parts: BTreeMap<Option<Value>, Vec<Operation>> = BTreeMap::new();
        let mut all = std::mem::take(&mut self.operations);
        all.sort_unstable_by_key(|(_, operation)| operation.invoked);
        if alone {
            // No operation reads the whole set, so each element is its own partition.
            for (key, operation) in &mut all {
                if let Action::Add(value) | Action::Remove(value) | Action::Contains(value, _) = operation.action {
                    *key = Some(self.store.values.list(key.iter().copied().chain([value])));
                }
            }
        }
        for (key, operation) in &all {
            parts.entry(*key).or_default().push(*operation);
        }
        self.operations = all;
        let mut found = Vec::new();
        for (key, operations) in parts {
            let mut part = Partition { key, model: self.model, initial: first, operations };
            if self.model == Model::Kv {
                self.in_bytes(&mut part);
            }
            found.push(part);
        }
        Ok(found)
    }

    /// Parses a count or an increment. `null` yields `nothing`.
    fn count_of(&self, value: Value, nothing: i64) -> Result<i64, String> {
        let told = self.store.values.text(value);
        let count = if value == Value::NULL { Some(nothing) } else { told.parse().ok() };
        count.ok_or_else(|| tr!("invalid counter value {told}; expected a whole number between -2⁶³ and 2⁶³"))
    }

    fn initial(&mut self, initial: Option<Value>) -> Result<u32, String> {
        if self.model == Model::Counter {
            let count = self.count_of(initial.unwrap_or(Value::NULL), 0)?;
            return Ok(self.store.counts.of(count));
        }
        if self.model.holds_a_value() {
            return Ok(initial.unwrap_or(Value::NULL).0);
        }
        let list = match initial {
            Some(value) if !self.store.values.is_list(value) && value != Value::NULL => {
                let told = self.store.values.text(value);
                return Err(tr!("the initial value of {} is a list, such as [1, 2], not {told}", self.model.name()));
            }
            Some(value) if value != Value::NULL => value,
            _ => Value::EMPTY_LIST,
        };
        let items = self.store.values.items(list);
        Ok(match self.model {
            Model::Queue => self.store.queues.of(&mut self.store.values, &items),
            Model::Set if items.is_empty() => EMPTY_SET,
            Model::Set => self.store.sets.of(&items),
            _ => list.0,
        })
    }

    /// Converts strings to byte lists if the partition appends strings. `null` becomes a string or a list, depending on
    /// what the reads return. If they return both, the first read decides.
    fn in_bytes(&mut self, part: &mut Partition) {
        let values = &mut self.store.values;
        let (mut appends, mut texts, mut lists) = (false, values.is_text(Value(part.initial)), false);
        for one in &part.operations {
            let (seen, written) = match one.action {
                Action::Append(value) if values.is_text(value) => {
                    appends = true;
                    continue;
                }
                // A non-string can be appended only to a list.
                Action::Append(_) => {
                    lists = true;
                    continue;
                }
                Action::Read(value) => (Some(Value(value)), None),
                Action::Write(value) => (None, Some(value)),
                Action::Cas(from, to) => (Some(from), Some(to)),
                Action::CasFailed(from) => (Some(from), None),
                _ => continue,
            };
            lists |= seen.is_some_and(|value| values.is_list(value) && values.len(value) > 0);
            texts |= seen.into_iter().chain(written).any(|value| values.is_text(value));
        }
        if !appends || lists && !texts {
            return;
        }
        self.store.open |= lists;
        let mut plain = |value: Value| match value {
            Value::NULL if lists => Value::OPEN,
            _ => values.bytes(value),
        };
        part.initial = plain(Value(part.initial)).0;
        for operation in &mut part.operations {
            operation.action = match operation.action {
                Action::Read(value) => Action::Read(plain(Value(value)).0),
                Action::Write(value) => Action::Write(plain(value)),
                // An appended `null` is a list item, not an empty state.
                Action::Append(value) if value != Value::NULL => Action::Append(plain(value)),
                Action::Cas(from, to) => Action::Cas(plain(from), plain(to)),
                Action::CasFailed(from) => Action::CasFailed(plain(from)),
                other => other,
            };
        }
    }
}
