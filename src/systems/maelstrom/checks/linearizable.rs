//! Each key is a linearizable register. Clients move on to new keys, so each key's history is short, and is checked whole.

use std::rc::Rc;

use crate::check::linear::{self, EventType, History, HistoryEvent, Model, Verdict};
use crate::check::{MAX_STEPS, NOT_LINEARIZABLE};
use crate::model::CheckKind;
use crate::sim::{BlockList, MemoryUsage, Micros, Time};
use crate::systems::maelstrom::workload::{Completion, Operation, Outcome, Reply, Request, Workload};

use super::monitor::Monitor;
use super::rule::{Call, Checked, Env, Finding, Rule, violation};

const CHECK_INTERVAL: Micros = Micros::ms(250);

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::LinKv.check_name(),
    brief: "every key is linearizable",
    promise: "The reads, writes and compare-and-sets of each key fit one order that agrees with real time.",
    make: || Monitor::periodic(CHECK, Box::<LinearizableKeys>::default()),
};

/// An invocation or a completion.
#[derive(Clone)]
struct KeyEvent {
    call: Call,
    client: u32,
    kind: EventType,
    name: &'static str,
    /// The value that a compare-and-set expects.
    from: Option<u32>,
    /// The value that is written or was read.
    value: Option<i64>,
    is_mismatch: bool,
}

#[derive(Clone, Default)]
struct LinearizableKeys {
    histories: BlockList<Rc<Vec<KeyEvent>>>,
    /// The keys with completions that have not been checked.
    changed: Vec<u32>,
    /// The keys whose search ran out of steps. They are tried again only at the end.
    undecided: Vec<u32>,
    next_check_at: Time,
}

impl LinearizableKeys {
    fn push(&mut self, operation: &Operation, call: Call, kind: EventType, reply: Option<&Reply>) {
        let (key, from, value) = match (&operation.request, reply) {
            (Request::Read { key }, Some(Reply::Integer(value))) => (*key, None, Some(*value)),
            (Request::Read { key }, _) => (*key, None, None),
            (Request::Write { key, value }, _) => (*key, None, Some(i64::from(*value))),
            (Request::Cas { key, from, to }, _) => (*key, Some(*from), Some(i64::from(*to))),
            _ => return,
        };
        let (client, name, is_mismatch) =
            (operation.client, operation.request.name(), matches!(reply, Some(Reply::Mismatch)));
        let event = KeyEvent { call, client, kind, name, from, value, is_mismatch };
        Rc::make_mut(self.histories.get_or_grow(key as usize)).push(event);
        if kind != EventType::Invoke && !self.changed.contains(&key) && !self.undecided.contains(&key) {
            self.changed.push(key);
        }
    }

    fn check_changed_keys(&mut self, env: &Env) -> Checked {
        for key in std::mem::take(&mut self.changed) {
            let Some(events) = self.histories.get(key as usize) else { continue };
            match decide(events) {
                Ok(Verdict::Holds) => {}
                Ok(Verdict::Violated(found)) => return report(key, events, &found, env),
                Ok(Verdict::Unknown(_)) | Err(_) => self.undecided.push(key),
            }
        }
        Ok(())
    }
}

fn decide(events: &[KeyEvent]) -> Result<Verdict, String> {
    let mut history = History::new(Model::CasRegister);
    for (line, event) in (1..).zip(events) {
        let values = history.values();
        let mut value = event.value.map_or(linear::Value::NULL, |value| values.atom(&value.to_string()));
        if let Some(from) = event.from {
            let pair = [values.atom(&from.to_string()), value];
            value = values.list(pair);
        }
        let (process, op, result) = (&event.client.to_string(), Some(event.name), event.is_mismatch.then_some(false));
        history.push(&HistoryEvent { process, kind: event.kind, op, key: None, value: Some(value), result, line })?;
    }
    history.check(None, &mut |steps| steps < MAX_STEPS)
}

fn report(key: u32, events: &[KeyEvent], found: &linear::Violation, env: &Env) -> Checked {
    let event_of = |op: &linear::DisplayedOp| &events[op.returned.unwrap_or(op.called) as usize - 1];
    let mut calls: Vec<Call> = found.operations.iter().map(|op| event_of(op).call).collect();
    let Some(stuck) = found.operations.get(found.stuck) else {
        return violation(NOT_LINEARIZABLE, found.told.clone(), &calls);
    };
    calls.swap(0, found.stuck);
    let possible = found.describe_possible_states().map_or(String::new(), |possible| format!("; {possible}"));
    let (result, place) = (&stuck.what, env.place(&calls[0]));
    let text = match event_of(stuck) {
        KeyEvent { is_mismatch: true, from: Some(from), .. } => {
            tr!("Key {key}: a cas from {from} was refused {place}, but the value had to be {from} then.")
        }
        _ => tr!("Key {key}: “{result}” {place} fits no order consistent with real time{possible}."),
    };
    violation(NOT_LINEARIZABLE, text, &calls)
}

impl Rule for LinearizableKeys {
    fn on_invoked(&mut self, operation: &Operation, call: Call) {
        self.push(operation, call, EventType::Invoke, None);
    }

    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let (kind, reply) = match &completion.outcome {
            Outcome::Ok(reply) => (EventType::Ok, Some(reply)),
            Outcome::Failed => (EventType::Fail, None),
            _ => (EventType::Info, None),
        };
        self.push(&completion.operation, call, kind, reply);
        if call.at < self.next_check_at {
            return Ok(());
        }
        self.next_check_at = call.at + CHECK_INTERVAL;
        self.check_changed_keys(env)
    }

    fn catch_up(&mut self, env: &Env) -> Checked {
        self.changed.append(&mut self.undecided);
        self.check_changed_keys(env)?;
        if self.undecided.is_empty() {
            Ok(())
        } else {
            Err(Finding::Inconclusive("there were too many orderings to search"))
        }
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.histories.add_memory_usage(usage);
        usage.add_exclusive(size_of_val(&*self.changed) + size_of_val(&*self.undecided));
        for events in self.histories.iter(0) {
            usage.add_shared(Rc::as_ptr(events).addr(), (1 + events.capacity()) * size_of::<KeyEvent>());
        }
    }
}
