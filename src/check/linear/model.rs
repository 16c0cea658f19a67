//! Sequential specifications: how an operation changes a state, and whether its result is possible in that state.

use super::state::{Counts, EMPTY_SET, Queues, Sets};
use super::value::{Value, Values};

/// A sequential object that a history is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// A value that is read and written.
    Register,
    /// A register with compare-and-set.
    CasRegister,
    /// A register with compare-and-set and append for each key.
    Kv,
    /// A FIFO queue. Dequeuing from an empty queue returns `null`.
    Queue,
    /// A list that grows at its end and is read whole.
    ListAppend,
    /// A set with add, remove, contains and a read of all elements.
    Set,
    /// A number that is counted up and down, and read.
    Counter,
}

impl Model {
    /// Every model.
    pub const ALL: &'static [Model] =
        &[Model::Register, Model::CasRegister, Model::Kv, Model::Queue, Model::ListAppend, Model::Set, Model::Counter];

    /// Returns the model's name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Model::Register => "register",
            Model::CasRegister => "cas-register",
            Model::Kv => "kv",
            Model::Queue => "queue",
            Model::ListAppend => "list-append",
            Model::Set => "set",
            Model::Counter => "counter",
        }
    }

    /// Returns the names of the model's operations.
    pub fn operations(self) -> &'static [&'static str] {
        match self {
            Model::Register => &["read", "write"],
            Model::CasRegister => &["read", "write", "cas"],
            Model::Kv => &["read", "write", "cas", "append", "get", "put"],
            Model::Queue => &["enqueue", "dequeue"],
            Model::ListAppend => &["append", "read"],
            Model::Set => &["add", "remove", "contains", "read"],
            Model::Counter => &["increment", "decrement", "add", "read"],
        }
    }

    /// Returns whether states are plain values, any of which may be the initial state.
    pub(crate) fn is_register_like(self) -> bool {
        matches!(self, Model::Register | Model::CasRegister | Model::Kv)
    }
}

/// An operation with its arguments and, if known, its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    /// A read that returned the value or set with this ID.
    Read(u32),
    Write(Value),
    /// A successful compare-and-set from the first value to the second.
    Cas(Value, Value),
    /// A compare-and-set that expected this value and found another.
    CasFailed(Value),
    Append(Value),
    Enqueue(Value),
    /// A dequeue that returned this value, or `null` if the queue was empty.
    Dequeue(Value),
    /// A dequeue with an unknown outcome.
    DequeueUnknown,
    Add(Value),
    Remove(Value),
    /// A membership test and its result.
    Contains(Value, bool),
    /// An increment by this amount, which may be negative.
    Increment(i64),
    /// A read of a counter.
    ReadCount(i64),
}

impl Action {
    /// Returns whether the action is read-only.
    pub(super) fn is_read_only(self) -> bool {
        matches!(
            self,
            Action::Read(_)
                | Action::CasFailed(_)
                | Action::Contains(..)
                | Action::ReadCount(_)
                | Action::Dequeue(Value::NULL)
        )
    }

    /// Returns the value that the action stores.
    pub(super) fn written_value(self) -> Option<Value> {
        match self {
            Action::Write(value) | Action::Cas(_, value) | Action::Append(value) => Some(value),
            Action::Enqueue(value) | Action::Add(value) => Some(value),
            _ => None,
        }
    }

    /// Returns the value that the action observed in a register or queue, which some operation must have stored.
    pub(super) fn observed_value(self) -> Option<Value> {
        match self {
            Action::Read(value) => Some(Value(value)),
            Action::Cas(value, _) => Some(value),
            Action::Dequeue(value) if value != Value::NULL => Some(value),
            _ => None,
        }
    }
}

/// The interned states. An ID is meaningful only in the store that issued it.
#[derive(Clone, Debug, Default)]
pub(super) struct StateStore {
    pub(super) values: Values,
    pub(super) sets: Sets,
    pub(super) queues: Queues,
    pub(super) counts: Counts,
    /// Whether some values could still be either strings or lists.
    pub(super) has_ambiguous: bool,
}

impl StateStore {
    /// Returns the state after an action, or `None` if the action's result is impossible in `state`. A state is the ID
    /// of a value, queue, set or count, depending on the action.
    pub(super) fn apply(&mut self, state: u32, action: Action) -> Option<u32> {
        match action {
            Action::Read(value) => self.is_consistent(state, Value(value)).then_some(value),
            Action::Write(value) => Some(value.0),
            Action::Cas(from, to) => self.is_consistent(state, from).then_some(to.0),
            Action::CasFailed(from) if state == from.0 => None,
            Action::CasFailed(from) => match self.interpretations(state) {
                // The state must have been the other interpretation.
                Some([expected, other]) if expected == from => Some(other.0),
                Some([other, expected]) if expected == from => Some(other.0),
                _ => Some(state),
            },
            Action::Append(_) if state == Value::UNKNOWN.0 => Some(state),
            Action::Append(value) => self.append(Value(state), value).map(|list| list.0),
            Action::Enqueue(value) => Some(self.queues.push(&mut self.values, state, value)),
            Action::Dequeue(value) => match self.queues.pop(&self.values, state) {
                Some((first, rest)) => (first == value).then_some(rest),
                None => (value == Value::NULL).then_some(state),
            },
            Action::DequeueUnknown => self.queues.pop(&self.values, state).map(|(_, rest)| rest),
            Action::Add(value) => Some(self.sets.with(state, value, true)),
            Action::Remove(value) => Some(self.sets.with(state, value, false)),
            Action::Increment(amount) => {
                self.counts.get(state).checked_add(amount).map(|count| self.counts.intern(count))
            }
            Action::ReadCount(count) => (self.counts.get(state) == count).then_some(state),
            Action::Contains(value, present) => (self.sets.contains(state, value) == present).then_some(state),
        }
    }

    /// Returns whether `state` is consistent with an observed value. The first observation fixes an unknown state.
    fn is_consistent(&mut self, state: u32, observed: Value) -> bool {
        state == observed.0
            || state == Value::UNKNOWN.0
            || self.interpretations(state).is_some_and(|candidates| candidates.contains(&observed))
    }

    /// Returns the string and the list that `state` may be, if it is ambiguous.
    fn interpretations(&mut self, state: u32) -> Option<[Value; 2]> {
        // In other models, a state is not a value ID.
        if self.has_ambiguous { self.values.interpretations(Value(state)) } else { None }
    }

    /// Appends a string to a string, or any item to a list. `null` starts whichever fits.
    fn append(&mut self, state: Value, value: Value) -> Option<Value> {
        let is_text = self.values.is_bytes(value);
        match state {
            Value::NULL if is_text => Some(value),
            Value::NULL => Some(self.values.push(Value::EMPTY_LIST, value)),
            _ if self.values.is_ambiguous(state) && is_text => Some(self.values.push(state, value)),
            _ if self.values.is_ambiguous(state) => {
                let items = self.values.items(state);
                Some(self.values.list(items.into_iter().chain([value])))
            }
            _ if self.values.is_bytes(state) && is_text => {
                let bytes = self.values.items(value);
                Some(bytes.into_iter().fold(state, |list, byte| self.values.push(list, byte)))
            }
            _ => self.values.is_list(state).then(|| self.values.push(state, value)),
        }
    }

    /// Formats a state as JSON.
    pub(super) fn state_text(&self, model: Model, state: u32) -> String {
        match model {
            Model::Queue => self.list_text(&self.queues.items(&self.values, state)),
            Model::Set => self.list_text(&self.sets.difference(state, EMPTY_SET)),
            Model::Counter => self.counts.get(state).to_string(),
            _ => self.values.text(Value(state)),
        }
    }

    pub(super) fn list_text(&self, items: &[Value]) -> String {
        let items: Vec<String> = items.iter().map(|item| self.values.text(*item)).collect();
        format!("[{}]", items.join(","))
    }
}
