//! A checker that tries every order, and random histories that are small enough for it. It shares no code with the real
//! one: its states are plain lists of numbers.

use faultline::check::linear::{self, EventType, History, HistoryEvent, Value, Values};
use faultline::sim::RngStream;

pub use faultline::check::linear::Model;

/// A call's operation and result. Values are numbers, and 0 is `null`.
#[derive(Clone, Debug, PartialEq)]
pub enum Op {
    Read(Vec<u32>),
    Write(u32),
    Cas(u32, u32),
    CasFailed(u32),
    Append(u32),
    Enqueue(u32),
    Dequeue(u32),
    DequeueUnknown,
    Add(u32),
    Remove(u32),
    Contains(u32, bool),
}

/// A call with its invocation and return times. Without a return, it is pending forever.
#[derive(Clone, Debug)]
pub struct Call {
    pub process: u32,
    pub key: Option<u32>,
    pub op: Op,
    pub invoked_at: u32,
    pub returned_at: Option<u32>,
    /// The call had no effect.
    pub failed: bool,
}

/// Returns the next state if the call is legal. A register's state is one number, or several after appends.
pub fn apply(model: Model, state: &[u32], op: &Op) -> Option<Vec<u32>> {
    let is_register = matches!(model, Model::Register | Model::CasRegister | Model::Kv);
    let appended = |value: u32| [state, &[value]].concat();
    match op {
        Op::Read(observed) => (observed == state).then(|| state.to_vec()),
        Op::Write(value) => Some(vec![*value]),
        Op::Cas(from, to) => (state == [*from]).then(|| vec![*to]),
        Op::CasFailed(from) => (state != [*from]).then(|| state.to_vec()),
        // Only null and tagged lists can be appended to.
        Op::Append(value) if is_register => match state {
            [0] => Some(vec![LIST_TAG, *value]),
            [LIST_TAG, ..] => Some(appended(*value)),
            _ => None,
        },
        Op::Append(value) | Op::Enqueue(value) => Some(appended(*value)),
        Op::Dequeue(0) => state.is_empty().then(Vec::new),
        Op::Dequeue(value) => (state.first() == Some(value)).then(|| state[1..].to_vec()),
        Op::DequeueUnknown => (!state.is_empty()).then(|| state[1..].to_vec()),
        Op::Add(value) => {
            let mut set = appended(*value);
            set.sort_unstable();
            set.dedup();
            Some(set)
        }
        Op::Remove(value) => Some(state.iter().copied().filter(|other| other != value).collect()),
        Op::Contains(value, is_present) => (state.contains(value) == *is_present).then(|| state.to_vec()),
    }
}

/// Marks a register state as a list.
pub const LIST_TAG: u32 = 1_000_000;

pub fn initial_state(model: Model) -> Vec<u32> {
    match model {
        Model::Register | Model::CasRegister | Model::Kv => vec![0],
        _ => Vec::new(),
    }
}

fn has_legal_order(model: Model, calls: &[&Call], state: &[u32], remaining: u32, ignore_real_time: bool) -> bool {
    let pending = || (0..calls.len()).filter(|index| remaining >> index & 1 == 1);
    if pending().all(|index| calls[index].returned_at.is_none()) {
        return true;
    }
    pending().any(|index| {
        let precedes =
            |other: usize| calls[other].returned_at.is_some_and(|returned| returned < calls[index].invoked_at);
        (ignore_real_time || !pending().any(precedes))
            && apply(model, state, &calls[index].op)
                .is_some_and(|state| has_legal_order(model, calls, &state, remaining & !(1 << index), ignore_real_time))
    })
}

fn is_legal_for_each_key(model: Model, calls: &[Call], ignore_real_time: bool) -> bool {
    let mut keys: Vec<_> = calls.iter().map(|call| call.key).collect();
    keys.sort_unstable();
    keys.dedup();
    keys.into_iter().all(|key| {
        let key_calls: Vec<&Call> = calls.iter().filter(|call| call.key == key && !call.failed).collect();
        has_legal_order(model, &key_calls, &initial_state(model), (1 << key_calls.len()) - 1, ignore_real_time)
    })
}

pub fn brute_force(model: Model, calls: &[Call]) -> bool {
    is_legal_for_each_key(model, calls, false)
}

/// Returns whether some order of one key's calls is legal from the given state.
pub fn brute_force_from(model: Model, calls: &[Call], state: &[u32]) -> bool {
    let key_calls: Vec<&Call> = calls.iter().collect();
    has_legal_order(model, &key_calls, state, (1 << key_calls.len()) - 1, false)
}

pub fn brute_force_without_time(model: Model, calls: &[Call]) -> bool {
    is_legal_for_each_key(model, calls, true)
}

/// Runs a few calls from a few processes against a real object, then corrupts some results.
pub fn random_history(model: Model, rng: &mut RngStream) -> Vec<Call> {
    let processes = 2 + rng.below(3) as u32;
    let count = 5 + rng.below(5) as u32;
    let values = if rng.below(3) == 0 { 2 } else { 100 };
    random_sized_history(model, processes, count, values, rng)
}

/// Like [`random_history`], with given numbers of processes, calls and values (100 means unique values).
pub fn random_sized_history(model: Model, processes: u32, count: u32, values: u32, rng: &mut RngStream) -> Vec<Call> {
    let keys = if model == Model::Kv { 2 } else { 1 };
    // Half of the histories omit remove and compare-and-set, because the checker has fast paths for those.
    let is_basic = rng.below(2) == 0;
    let (mut calls, mut open): (Vec<Call>, Vec<usize>) = (Vec::new(), Vec::new());
    let mut states = vec![initial_state(model); keys as usize];
    let (mut now, mut last_value) = (0, 0);
    let mut has_taken_effect = Vec::new();
    while calls.len() < count as usize || !open.is_empty() {
        now += 1;
        let free: Vec<u32> =
            (0..processes).filter(|process| !open.iter().any(|index| calls[*index].process == *process)).collect();
        let should_invoke = calls.len() < count as usize && !free.is_empty() && (open.is_empty() || rng.below(2) == 0);
        if should_invoke {
            last_value += 1;
            let new_value = if values == 2 { 1 + rng.below(2) as u32 } else { last_value };
            let old_value =
                if values == 2 { 1 + rng.below(2) as u32 } else { 1 + rng.below(u64::from(last_value)) as u32 };
            let op = match (model, rng.below(4)) {
                (Model::Register, 0 | 1) | (Model::CasRegister | Model::Kv, 0) => Op::Write(new_value),
                (Model::CasRegister, 1) | (Model::Kv, 1) if is_basic || model == Model::CasRegister => {
                    Op::Cas(rng.below(u64::from(old_value) + 1) as u32, new_value)
                }
                (Model::Kv | Model::ListAppend, 0 | 1) => Op::Append(new_value),
                (Model::Queue, 0 | 1) => Op::Enqueue(new_value),
                (Model::Queue, _) => Op::DequeueUnknown,
                (Model::Set, 0 | 1) => Op::Add(old_value),
                (Model::Set, 2) if !is_basic => Op::Remove(old_value),
                (Model::Set, 3) if rng.below(2) == 0 && !is_basic => Op::Contains(old_value, true),
                _ => Op::Read(Vec::new()),
            };
            let process = free[rng.below(free.len() as u64) as usize];
            let key = (model == Model::Kv).then(|| rng.below(2) as u32);
            open.push(calls.len());
            has_taken_effect.push(false);
            calls.push(Call { process, key, op, invoked_at: now, returned_at: None, failed: false });
            continue;
        }
        let slot = rng.below(open.len() as u64) as usize;
        let index = open[slot];
        let state = &mut states[calls[index].key.unwrap_or(0) as usize];
        if !has_taken_effect[index] {
            has_taken_effect[index] = true;
            let op = match &calls[index].op {
                Op::Read(_) => Op::Read(state.clone()),
                Op::Cas(from, _) if *state != [*from] => Op::CasFailed(*from),
                Op::DequeueUnknown => Op::Dequeue(state.first().copied().unwrap_or(0)),
                Op::Contains(value, _) => Op::Contains(*value, state.contains(value)),
                other => other.clone(),
            };
            match apply(model, state, &op) {
                Some(next_state) => *state = next_state,
                // The call failed and had no effect.
                None => calls[index].failed = true,
            }
            calls[index].op = op;
            continue;
        }
        open.remove(slot);
        let chance = rng.below(10);
        if chance == 0 {
            calls[index].op = match &calls[index].op {
                Op::Dequeue(_) => Op::DequeueUnknown,
                Op::CasFailed(from) => Op::Cas(*from, 77),
                other => other.clone(),
            };
        } else {
            calls[index].returned_at = Some(now);
        }
    }
    // Corrupt a result.
    if rng.below(6) > 0 {
        for _ in 0..1 + rng.below(4) {
            corrupt_result(model, &mut calls, rng);
        }
    }
    calls
}

/// Replaces a call's result with another call's result, a written value, or a slightly different one.
fn corrupt_result(model: Model, calls: &mut [Call], rng: &mut RngStream) {
    let is_observer = |call: &Call| !matches!(call.op, Op::Write(_) | Op::Append(_) | Op::Enqueue(_) | Op::Add(_));
    let observers: Vec<usize> = (0..calls.len()).filter(|index| is_observer(&calls[*index])).collect();
    if observers.is_empty() {
        return;
    }
    let index = observers[rng.below(observers.len() as u64) as usize];
    let other = calls[rng.below(calls.len() as u64) as usize].clone();
    let partner = observers[rng.below(observers.len() as u64) as usize];
    let is_collection = matches!(model, Model::ListAppend | Model::Set);
    match (calls[index].op.clone(), other.op) {
        (Op::Read(_), Op::Read(observed)) => calls[index].op = Op::Read(observed),
        (Op::Read(_), Op::Write(value)) => calls[index].op = Op::Read(vec![value]),
        (Op::Read(mut observed), Op::Append(value) | Op::Add(value))
            if is_collection || observed.first() == Some(&LIST_TAG) =>
        {
            if rng.below(2) == 0 && observed.len() > 1 {
                observed.pop();
            } else if !observed.contains(&value) {
                observed.push(value);
            }
            if model == Model::Set {
                observed.sort_unstable();
            }
            calls[index].op = Op::Read(observed);
        }
        (Op::Dequeue(_), Op::Enqueue(value)) if rng.below(3) == 0 => calls[index].op = Op::Dequeue(value),
        (Op::Dequeue(first), _) => match calls[partner].op.clone() {
            Op::Dequeue(second) if first != second => {
                (calls[index].op, calls[partner].op) = (Op::Dequeue(second), Op::Dequeue(first));
            }
            _ if rng.below(4) == 0 => calls[index].op = Op::Dequeue(0),
            _ => {}
        },
        (Op::Contains(value, is_present), _) => calls[index].op = Op::Contains(value, !is_present),
        (Op::Cas(from, _), _) if calls[index].returned_at.is_some() => calls[index].op = Op::CasFailed(from),
        (Op::CasFailed(from), _) => calls[index].op = Op::Cas(from, 1),
        _ => {}
    }
}

fn atom(values: &mut Values, number: u32) -> Value {
    match number {
        0 => Value::NULL,
        number => values.atom(&number.to_string()),
    }
}

/// Converts the calls to history events.
pub fn to_history(model: linear::Model, calls: &[Call]) -> History {
    let mut events: Vec<(u32, usize, bool)> = Vec::new();
    let last = calls.iter().filter_map(|call| call.returned_at).max().unwrap_or(0) + calls.len() as u32 + 1_000_000;
    for (index, call) in calls.iter().enumerate() {
        events.push((call.invoked_at, index, false));
        events.push((call.returned_at.unwrap_or(last + index as u32), index, true));
    }
    events.sort_unstable();
    let mut history = History::new(model);
    let mut crash_counts = vec![0; 1 + calls.iter().map(|call| call.process as usize).max().unwrap_or(0)];
    let mut names = vec![String::new(); calls.len()];
    for (line, (_, index, is_return)) in events.into_iter().enumerate() {
        let call = &calls[index];
        let is_collection = matches!(model, Model::ListAppend | Model::Set);
        let (op, mut value, mut result) = match &call.op {
            Op::Read(observed) => {
                let items: Vec<Value> = observed
                    .iter()
                    .filter(|item| **item != LIST_TAG)
                    .map(|item| atom(history.values(), *item))
                    .collect();
                let is_list = is_collection || observed.first() == Some(&LIST_TAG);
                let observed =
                    if is_list { history.values().list(items) } else { items.first().copied().unwrap_or(Value::NULL) };
                ("read", is_return.then_some(observed), None)
            }
            Op::Write(value) => ("write", Some(atom(history.values(), *value)), None),
            Op::Cas(from, to) => {
                let pair = [atom(history.values(), *from), atom(history.values(), *to)];
                ("cas", Some(history.values().list(pair)), Some(true))
            }
            Op::CasFailed(from) => {
                let pair = [atom(history.values(), *from), atom(history.values(), 77)];
                ("cas", Some(history.values().list(pair)), Some(false))
            }
            Op::Append(value) => ("append", Some(atom(history.values(), *value)), None),
            Op::Enqueue(value) => ("enqueue", Some(atom(history.values(), *value)), None),
            Op::Dequeue(value) => ("dequeue", is_return.then(|| atom(history.values(), *value)), None),
            Op::DequeueUnknown => ("dequeue", None, None),
            Op::Add(value) => ("add", Some(atom(history.values(), *value)), None),
            Op::Remove(value) => ("remove", Some(atom(history.values(), *value)), None),
            Op::Contains(value, is_present) => ("contains", Some(atom(history.values(), *value)), Some(*is_present)),
        };
        let key = call.key.map(|key| atom(history.values(), 1 + key));
        let kind = match (is_return, call.failed, call.returned_at) {
            (false, ..) => EventType::Invoke,
            (_, true, _) => EventType::Fail,
            (_, _, Some(_)) => EventType::Ok,
            (_, _, None) => EventType::Info,
        };
        if kind != EventType::Ok {
            result = None;
            if matches!(op, "read" | "dequeue") {
                value = None;
            }
        }
        if !is_return {
            // A process whose call never returned continues under a new ID.
            let crash_count = &mut crash_counts[call.process as usize];
            names[index] = format!("{}.{crash_count}", call.process);
            *crash_count += u32::from(call.returned_at.is_none());
        }
        let event =
            HistoryEvent { process: &names[index], kind, op: Some(op), key, value, result, line: line as u32 + 1 };
        history.push(&event).unwrap();
    }
    history
}
