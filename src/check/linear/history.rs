//! Pairs invocations with completions to form operations, and partitions the operations by key.

use std::rc::Rc;

use crate::sim::{CompactSort, SortedMap, nearest_hint};

use super::model::{Action, Model, StateStore};
use super::state::{EMPTY_SET, SET_BITS};
use super::value::{Value, Values};

/// The type of an event, as in Jepsen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventType {
    /// The operation was invoked.
    Invoke,
    /// The operation completed.
    Ok,
    /// The operation did not take effect.
    Fail,
    /// The outcome is unknown: the operation may take effect at any time after its call, or never.
    Info,
}

impl EventType {
    /// The names of the types in a history file.
    pub const NAMES: &'static [(&'static str, EventType)] =
        &[("invoke", EventType::Invoke), ("ok", EventType::Ok), ("fail", EventType::Fail), ("info", EventType::Info)];

    fn name(self) -> &'static str {
        EventType::NAMES.iter().find(|(_, kind)| *kind == self).map_or("end", |(text, _)| text)
    }

    /// Parses the name of a type.
    ///
    /// # Errors
    /// Returns a message that lists the valid names and suggests the nearest.
    pub fn parse(text: &str) -> Result<EventType, String> {
        EventType::NAMES.iter().find(|(name, _)| *name == text).map(|(_, kind)| *kind).ok_or_else(|| {
            let hint = nearest_hint(text, EventType::NAMES.iter().map(|(name, _)| *name));
            tr!("expected a type of invoke, ok, fail or info, found \"{text}\"{hint}")
        })
    }
}

/// One line of a history.
#[derive(Clone, Copy, Debug)]
pub struct HistoryEvent<'a> {
    /// The process, which runs one operation at a time.
    pub process: &'a str,
    pub kind: EventType,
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
struct PendingCall {
    op: &'static str,
    key: Option<Value>,
    value: Option<Value>,
    invoked: u32,
    line: u32,
}

#[derive(Clone, Copy, Debug)]
struct CompletedCall {
    op: &'static str,
    line: u32,
    end_type: EventType,
    end_line: u32,
}

/// A history that is recorded event by event.
#[derive(Clone, Debug)]
pub struct History {
    pub(super) model: Model,
    pub(super) store: StateStore,
    pub(super) processes: Vec<Rc<str>>,
    process_ids: SortedMap<Rc<str>, u32>,
    pending: Vec<Option<PendingCall>>,
    /// Each process's last completed call.
    last_completed: Vec<Option<CompletedCall>>,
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
            store: StateStore::default(),
            processes: Vec::new(),
            process_ids: SortedMap::new(),
            pending: Vec::new(),
            last_completed: Vec::new(),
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
        self.operations.len() + self.pending.iter().flatten().count()
    }

    /// Returns whether the history has no operations.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Records the next event.
    ///
    /// # Errors
    /// Returns a message if the event does not fit the earlier events or the model. The caller adds the line number.
    pub fn push(&mut self, event: &HistoryEvent) -> Result<(), String> {
        let process = match self.process_ids.get(event.process) {
            Some(id) => *id,
            None => {
                let name: Rc<str> = event.process.into();
                self.processes.push(name.clone());
                self.pending.push(None);
                self.last_completed.push(None);
                self.process_ids.insert(name, self.pending.len() as u32 - 1);
                self.pending.len() as u32 - 1
            }
        };
        let now = self.lines.len() as u32;
        self.lines.push(event.line);
        let name = event.process;
        let pending = &mut self.pending[process as usize];
        if event.kind == EventType::Invoke {
            if let Some(PendingCall { op, line, .. }) = pending {
                return Err(tr!(
                    "process {name} invokes again before its {op} of line {line} has completed; expected its ok, fail or info"
                ));
            }
            let text = event.op.ok_or("an invoke without \"op\" (or \"f\"); expected the name of the operation")?;
            let op = self.model.operations().iter().find(|known_op| **known_op == text).ok_or_else(|| {
                let known_ops = self.model.operations();
                let hint = nearest_hint(text, known_ops.iter().copied());
                let model = self.model.name();
                tr!("the model {model} has no operation \"{text}\"{hint}; it has {}", known_ops.join(", "))
            })?;
            if self.model == Model::Kv && event.key.is_none() {
                return Err(tr!("a {op} without \"key\"; the model kv expects one"));
            }
            *pending = Some(PendingCall { op, key: event.key, value: event.value, invoked: now, line: event.line });
            return Ok(());
        }
        let last_completed = &mut self.last_completed[process as usize];
        let Some(call) = pending.take() else {
            return Err(match last_completed {
                Some(CompletedCall { op, line, end_type, end_line }) => tr!(
                    "process {name} has no operation in progress: its {op} of line {line} completed with the {} of line {end_line}; \
                     expected one completion for each invoke",
                    end_type.name()
                ),
                None => {
                    tr!("process {name} completes an operation that it never invoked; expected an earlier invoke")
                }
            });
        };
        *last_completed =
            Some(CompletedCall { op: call.op, line: call.line, end_type: event.kind, end_line: event.line });
        if event.op.is_some_and(|op| op != call.op) || event.key.is_some_and(|key| Some(key) != call.key) {
            let (op, line) = (call.op, call.line);
            return Err(tr!("process {name} completes an operation other than its {op} of line {line}"));
        }
        let returned = match event.kind {
            EventType::Fail => return Ok(()),
            EventType::Info => NEVER,
            _ => now,
        };
        self.complete(process, &call, event, returned)
    }

    fn complete(
        &mut self,
        process: u32,
        call: &PendingCall,
        event: &HistoryEvent,
        returned: u32,
    ) -> Result<(), String> {
        let has_result = returned != NEVER;
        let missing = || {
            let (op, line) = (call.op, call.line);
            tr!("the {op} of line {line} has no \"value\"; expected one in its invoke or in its completion")
        };
        // If the invocation has no value, the completion supplies it.
        let argument = call.value.filter(|value| *value != Value::NULL).or(event.value).or(call.value);
        let action = match call.op {
            // A read with an unknown result constrains nothing.
            "read" | "get" | "contains" if !has_result => return Ok(()),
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
                    Model::Counter => Action::ReadCount(self.parse_count(value, 0)?),
                    Model::Set => {
                        let items = self.store.values.items(value);
                        Action::Read(self.store.sets.intern_all(&items))
                    }
                    _ => Action::Read(value.0),
                }
            }
            "write" | "put" => Action::Write(argument.ok_or_else(missing)?),
            "append" => Action::Append(argument.ok_or_else(missing)?),
            "enqueue" => Action::Enqueue(argument.filter(|value| *value != Value::NULL).ok_or_else(|| {
                tr!("the enqueue of line {} has no \"value\"; expected one that is not null", call.line)
            })?),
            "increment" | "decrement" | "add" if self.model == Model::Counter => {
                let amount = self.parse_count(argument.unwrap_or(Value::NULL), 1)?;
                Action::Increment(if call.op == "decrement" { amount.saturating_neg() } else { amount })
            }
            "add" => Action::Add(argument.ok_or_else(missing)?),
            "remove" => Action::Remove(argument.ok_or_else(missing)?),
            "contains" => Action::Contains(
                argument.ok_or_else(missing)?,
                event.result.ok_or("an ok contains without \"result\"; expected true or false")?,
            ),
            "dequeue" if !has_result => Action::DequeueUnknown,
            "dequeue" => Action::Dequeue(event.value.ok_or(
                "an ok dequeue without \"value\"; expected the dequeued value, or null if the queue was empty",
            )?),
            _ => {
                let value = argument.ok_or_else(missing)?;
                let Some((from, to)) = self.store.values.pair(value) else {
                    let text = self.store.values.text(value);
                    return Err(tr!("a cas of {text}; expected [from, to]"));
                };
                match event.result {
                    Some(false) if has_result => Action::CasFailed(from),
                    _ => Action::Cas(from, to),
                }
            }
        };
        let operation = Operation { process, action, invoked: call.invoked, returned };
        self.operations.push((call.key, operation));
        Ok(())
    }

    /// Treats the remaining pending calls as having unknown outcomes, then partitions the history.
    pub(super) fn split_by_key(&mut self, initial: Option<Value>) -> Result<Vec<Partition>, String> {
        for process in 0..self.pending.len() {
            if let Some(call) = self.pending[process].take() {
                let kind = EventType::Info;
                let event =
                    HistoryEvent { process: "", kind, op: None, key: None, value: None, result: None, line: call.line };
                self.complete(process as u32, &call, &event, NEVER)
                    .map_err(|message| tr!("line {}: {message}", call.line))?;
            }
        }
        if self.store.values.count() > 1 << SET_BITS && self.model == Model::Set {
            return Err(tr!("more than {} different values", 1 << SET_BITS));
        }
        let split_by_element = self.model == Model::Set
            && !self.operations.iter().any(|(_, operation)| matches!(operation.action, Action::Read(_)));
        let initial_state = self.initial_state(initial)?;
        let mut partitions: SortedMap<Option<Value>, Vec<Operation>> = SortedMap::new();
        let mut operations_by_call = std::mem::take(&mut self.operations);
        operations_by_call.compact_sort_by_key(|(_, operation)| operation.invoked);
        if split_by_element {
            // No operation reads the whole set, so each element is its own partition.
            for (key, operation) in &mut operations_by_call {
                if let Action::Add(value) | Action::Remove(value) | Action::Contains(value, _) = operation.action {
                    *key = Some(self.store.values.list(key.iter().copied().chain([value])));
                }
            }
        }
        for (key, operation) in &operations_by_call {
            partitions.or_default(*key).push(*operation);
        }
        self.operations = operations_by_call;
        let mut result = Vec::new();
        for (key, operations) in partitions {
            let mut partition = Partition { key, model: self.model, initial: initial_state, operations };
            if self.model == Model::Kv {
                self.convert_strings_to_bytes(&mut partition);
            }
            result.push(partition);
        }
        Ok(result)
    }

    /// Parses a count or an increment. `null` yields `default`.
    fn parse_count(&self, value: Value, default: i64) -> Result<i64, String> {
        let text = self.store.values.text(value);
        let count = if value == Value::NULL { Some(default) } else { text.parse().ok() };
        count.ok_or_else(|| tr!("invalid counter value {text}; expected a whole number between -2⁶³ and 2⁶³"))
    }

    fn initial_state(&mut self, initial: Option<Value>) -> Result<u32, String> {
        if self.model == Model::Counter {
            let count = self.parse_count(initial.unwrap_or(Value::NULL), 0)?;
            return Ok(self.store.counts.intern(count));
        }
        if self.model.is_register_like() {
            return Ok(initial.unwrap_or(Value::NULL).0);
        }
        let list = match initial {
            Some(value) if !self.store.values.is_list(value) && value != Value::NULL => {
                let text = self.store.values.text(value);
                return Err(tr!("the initial value of {} is a list, such as [1, 2], not {text}", self.model.name()));
            }
            Some(value) if value != Value::NULL => value,
            _ => Value::EMPTY_LIST,
        };
        let items = self.store.values.items(list);
        Ok(match self.model {
            Model::Queue => self.store.queues.intern_all(&mut self.store.values, &items),
            Model::Set if items.is_empty() => EMPTY_SET,
            Model::Set => self.store.sets.intern_all(&items),
            _ => list.0,
        })
    }

    /// Converts strings to byte lists if the partition appends strings. `null` becomes a string or a list, depending on
    /// what the reads return. If they return both, the first read decides.
    fn convert_strings_to_bytes(&mut self, partition: &mut Partition) {
        let values = &mut self.store.values;
        let (mut has_text_appends, mut has_texts, mut has_lists) =
            (false, values.is_text(Value(partition.initial)), false);
        for op in &partition.operations {
            let (observed, written) = match op.action {
                Action::Append(value) if values.is_text(value) => {
                    has_text_appends = true;
                    continue;
                }
                // A non-string can be appended only to a list.
                Action::Append(_) => {
                    has_lists = true;
                    continue;
                }
                Action::Read(value) => (Some(Value(value)), None),
                Action::Write(value) => (None, Some(value)),
                Action::Cas(from, to) => (Some(from), Some(to)),
                Action::CasFailed(from) => (Some(from), None),
                _ => continue,
            };
            has_lists |= observed.is_some_and(|value| values.is_list(value) && values.len(value) > 0);
            has_texts |= observed.into_iter().chain(written).any(|value| values.is_text(value));
        }
        if !has_text_appends || has_lists && !has_texts {
            return;
        }
        self.store.has_ambiguous |= has_lists;
        let mut convert = |value: Value| match value {
            Value::NULL if has_lists => Value::AMBIGUOUS,
            _ => values.intern_bytes(value),
        };
        partition.initial = convert(Value(partition.initial)).0;
        for operation in &mut partition.operations {
            operation.action = match operation.action {
                Action::Read(value) => Action::Read(convert(Value(value)).0),
                Action::Write(value) => Action::Write(convert(value)),
                // An appended `null` is a list item, not an empty state.
                Action::Append(value) if value != Value::NULL => Action::Append(convert(value)),
                Action::Cas(from, to) => Action::Cas(convert(from), convert(to)),
                Action::CasFailed(from) => Action::CasFailed(convert(from)),
                other => other,
            };
        }
    }
}
