//! Checks that the client operations of a run are linearizable, at fixed intervals.
//!
//! The check is incremental. A read that overlapped no other operation on its key fixes the key's value, and all later
//! operations follow it in every linearization. It is therefore sufficient that the suffix is linearizable from that
//! value. It is not necessary, because an earlier operation with an unknown outcome may still take effect. If the
//! suffix fails, the whole history is checked.

use std::rc::Rc;

use crate::model::{Check, Datum, Doubt, Fact, Record, Step, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Table, Time};

use super::linear::{Event, History, Kind, Model, Value, Values, Verdict};

/// The maximum number of operation events. Beyond it, the stored events are checked and a pass is inconclusive.
pub const MAX_EVENTS: usize = 40_000;
/// The step limit of one check, beyond which the verdict is inconclusive. A step takes tens to hundreds of nanoseconds.
pub const MAX_STEPS: u64 = 1 << 21;
/// The number of events per chunk. Snapshots share full chunks.
const CHUNK: usize = 256;

const TOO_MANY: &str = "the history exceeded the checker's operation limit";
const NOT_READ: &str = "the rest of the history is not part of this run";
const TOO_HARD: &str = "there were too many orderings to search";

/// One event of an operation.
#[derive(Clone, Debug)]
struct OperationEvent {
    record: RecordId,
    at: Time,
    node: NodeId,
    process: u64,
    step: Step,
    op: &'static str,
    key: Option<u64>,
    value: Option<Datum>,
    result: Option<bool>,
    /// Whether this event completes an operation that overlapped no other on its key.
    alone: bool,
}

impl OperationEvent {
    /// Returns the key's value (a number or absent), if this event completes a read that overlapped no other operation.
    fn pins(&self) -> Option<Option<u64>> {
        let read = self.alone && self.step == Step::Ok && matches!(self.op, "read" | "get");
        match self.value.as_ref().filter(|_| read)? {
            Datum::Nothing => Some(None),
            Datum::Number(value) => Some(Some(*value)),
            Datum::Pair(..) | Datum::List(_) => None,
        }
    }
}

#[derive(Clone, Debug)]
struct Open {
    /// Node and process.
    who: (NodeId, u64),
    op: &'static str,
    key: Option<u64>,
    alone: bool,
}

#[derive(Clone, Debug)]
pub struct Linearizable {
    terms: Rc<Config>,
    events: Vec<Rc<Vec<OperationEvent>>>,
    count: usize,
    /// The number of events at the last check.
    judged: usize,
    /// The length of the prefix that is known to be linearizable.
    verified: usize,
    /// The pending operations. `None` once calls and returns fail to pair up, which disables incremental checking.
    open: Option<Vec<Open>>,
    due: Time,
    /// Whether checking has stopped, because of a violation or the event limit.
    over: bool,
    /// Whether the last check ran out of steps.
    undecided: bool,
    /// The reason why events are missing, if any are.
    lacks: Option<&'static str>,
}

#[derive(Debug)]
struct Config {
    name: String,
    promise: String,
    model: Model,
    initial: Option<u64>,
    every: Micros,
    at: Option<String>,
}

impl Linearizable {
    /// Creates a check against `model`, with an optional initial value. `at` restricts it to a node or group.
    pub fn new(
        name: &str,
        promise: &str,
        (model, initial): (Model, Option<u64>),
        every: Micros,
        at: Option<&str>,
    ) -> Linearizable {
        let promise = if promise.is_empty() {
            tr!(
                "Client operations are linearizable: the results match a single {} that executes them one at a time, in real-time order.",
                model.name()
            )
        } else {
            promise.to_owned()
        };
        let (name, at) = (name.to_owned(), at.map(str::to_owned));
        let (due, terms) = (Time(every.0), Config { name, promise, model, initial, every, at });
        Linearizable {
            terms: Rc::new(terms),
            events: Vec::new(),
            count: 0,
            judged: 0,
            verified: 0,
            open: Some(Vec::new()),
            due,
            over: false,
            undecided: false,
            lacks: None,
        }
    }

    /// Marks the history as a prefix of a longer one. The check can then find a violation, but can never pass.
    pub fn of_a_beginning(self) -> Linearizable {
        Linearizable { lacks: Some(NOT_READ), ..self }
    }

    fn note(&mut self, mut noted: OperationEvent) {
        if self.over || self.count >= MAX_EVENTS {
            self.lacks = (self.count >= MAX_EVENTS).then_some(TOO_MANY).or(self.lacks);
            return;
        }
        self.count += 1;
        if self.pair(&mut noted).is_none() {
            self.open = None;
        }
        match self.events.last_mut().filter(|last| last.len() < CHUNK) {
            Some(last) => Rc::make_mut(last).push(noted),
            None => self.events.push(Rc::new(vec![noted])),
        }
    }

    /// Tracks the pending operations and sets `alone`. Returns `None` if the event is out of sequence for its process.
    fn pair(&mut self, noted: &mut OperationEvent) -> Option<()> {
        let (open, who, op, key) = (self.open.as_mut()?, (noted.node, noted.process), noted.op, noted.key);
        let own = open.iter().position(|other| other.who == who);
        if noted.step == Step::Invoke {
            let mut alone = true;
            open.iter_mut().filter(|other| other.key == key).for_each(|other| (other.alone, alone) = (false, false));
            open.push(Open { who, op, key, alone });
            return own.is_none().then_some(());
        }
        let call = open.swap_remove(own?);
        noted.alone = call.alone;
        ((call.op, call.key) == (op, key)).then_some(())
    }

    fn all(&self) -> impl DoubleEndedIterator<Item = &OperationEvent> {
        self.events.iter().flat_map(|chunk| chunk.iter())
    }

    /// Returns the event on a line of the history, counted from 1.
    fn line(&self, line: u32) -> Option<&OperationEvent> {
        let place = (line as usize).checked_sub(1)?;
        self.events.get(place / CHUNK)?.get(place % CHUNK)
    }

    /// Checks the operations so far.
    ///
    /// # Errors
    /// Returns a message if they do not form a valid history.
    fn judge(&self, world: &World) -> Result<Verdict, String> {
        if self.rest().is_some_and(|rest| matches!(self.check_events(rest.iter(), world), Ok(Verdict::Holds))) {
            return Ok(Verdict::Holds);
        }
        self.check_events(self.all(), world)
    }

    /// Returns a short history whose linearizability implies that of the whole. For each key with new events, it has
    /// the suffix after the last read that [pins](OperationEvent::pins) the key, preceded by an update that produces that value.
    fn rest(&self) -> Option<Vec<OperationEvent>> {
        let Config { model, initial, .. } = *self.terms;
        self.open.as_ref().filter(|_| self.verified > 0 && (model.holds_a_value() || model == Model::Counter))?;
        let (mut rest, mut wanted) = (Vec::new(), Table::new());
        // Walk the events backward.
        for (place, noted) in (0..self.count).rev().zip(self.all().rev()) {
            if place >= self.verified {
                wanted.insert(noted.key, ());
            } else if wanted.is_empty() {
                break;
            } else if !wanted.contains_key(&noted.key) {
                continue;
            } else if let Some(held) = noted.pins() {
                wanted.remove(&noted.key);
                let (op, value) = match model {
                    Model::Counter => ("add", Datum::Number(held.unwrap_or(0).checked_sub(initial.unwrap_or(0))?)),
                    _ => ("write", held.map_or(Datum::Nothing, Datum::Number)),
                };
                let made = |step| OperationEvent { step, op, value: Some(value.clone()), ..noted.clone() };
                rest.extend([made(Step::Ok), made(Step::Invoke)]);
                continue;
            }
            rest.push(noted.clone());
        }
        rest.reverse();
        Some(rest)
    }

    fn check_events<'a>(
        &self,
        events: impl Iterator<Item = &'a OperationEvent>,
        world: &World,
    ) -> Result<Verdict, String> {
        let mut history = History::new(self.terms.model);
        for (place, noted) in events.enumerate() {
            let process = format!("{}/{}", world.name(noted.node), noted.process);
            let values = history.values();
            let key = noted.key.map(|key| values.atom(&key.to_string()));
            let value = noted.value.as_ref().map(|value| as_value(value, values));
            let (kind, op, result) = (kind(noted.step), Some(noted.op), noted.result);
            history.push(&Event { process: &process, kind, op, key, value, result, line: place as u32 + 1 })?;
        }
        let initial = self.terms.initial.map(|initial| history.values().atom(&initial.to_string()));
        history.check(initial, &mut |steps| steps < MAX_STEPS)
    }

    fn broken(&self, violation: &super::linear::Violation) -> Violation {
        let lines = violation.operations.iter().flat_map(|one| [Some(one.called), one.returned]).flatten();
        let mut evidence: Vec<RecordId> = lines.filter_map(|line| self.line(line)).map(|noted| noted.record).collect();
        evidence.sort_unstable();
        evidence.dedup();
        let stuck = violation.operations.get(violation.stuck);
        let noted = stuck.and_then(|stuck| self.line(stuck.returned.unwrap_or(stuck.called)));
        let key = violation.key.as_ref().map_or(String::new(), |key| tr!("key {key}: "));
        Violation {
            check: Rc::from(&*self.terms.name),
            at: noted.map_or(self.due, |noted| noted.at),
            record: noted.map_or(RecordId(0), |noted| noted.record),
            node: noted.map_or(NodeId(0), |noted| noted.node),
            told: Rc::from(tr!("“{}” is not linearizable: {key}{}", self.terms.name, in_short(violation))),
            evidence,
        }
    }
}

/// Describes a violation without referring to line numbers.
fn in_short(violation: &super::linear::Violation) -> String {
    let Some(stuck) = violation.operations.get(violation.stuck) else { return violation.told.clone() };
    let who = stuck.process.split('/').next().unwrap_or_default();
    let mut told = tr!("{who}’s “{}” fits no order consistent with real time", stuck.what);
    told.extend(violation.possible().map(|possible| format!("; {possible}")));
    told
}

fn kind(step: Step) -> Kind {
    match step {
        Step::Invoke => Kind::Invoke,
        Step::Ok => Kind::Ok,
        Step::Fail => Kind::Fail,
        Step::Info => Kind::Info,
    }
}

fn as_value(datum: &Datum, values: &mut Values) -> Value {
    let mut number = |number: u64| values.atom(&number.to_string());
    match datum {
        Datum::Nothing => Value::NULL,
        Datum::Number(value) => number(*value),
        Datum::Pair(from, to) => {
            let pair = [number(*from), number(*to)];
            values.list(pair)
        }
        Datum::List(items) => {
            let items: Vec<Value> = items.iter().map(|item| number(*item)).collect();
            values.list(items)
        }
    }
}

impl Check for Linearizable {
    fn name(&self) -> &str {
        &self.terms.name
    }
    fn promise(&self) -> &str {
        &self.terms.promise
    }
    fn events(&self) -> &'static [&'static str] {
        &["ok"]
    }
    fn is_evidence(&self, record: &Record, world: &World) -> bool {
        matches!(record.what, What::Fact(Fact::Operation { step: Step::Ok, .. }))
            && self.terms.at.as_ref().is_none_or(|at| world.is_called(record.node, at))
    }
    fn observe(&mut self, record: &Record, world: &World, _: &mut Vec<Violation>) {
        let What::Fact(Fact::Operation { process, step, op, key, value, result }) = &record.what else { return };
        if self.terms.at.as_ref().is_none_or(|at| world.is_called(record.node, at)) {
            let (record, at, node) = (record.id, record.at, record.node);
            let (process, step, op, key, result) = (*process, *step, *op, *key, *result);
            self.note(OperationEvent {
                record,
                at,
                node,
                process,
                step,
                op,
                key,
                value: value.clone(),
                result,
                alone: false,
            });
        }
    }
    fn due(&self) -> Option<Time> {
        (!self.over).then_some(self.due)
    }
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        self.conclude(world, found);
        self.over |= self.count >= MAX_EVENTS;
        self.due += self.terms.every;
    }
    fn doubt(&self) -> Option<Doubt> {
        let since = self.line(self.verified as u32).map_or(Time::ZERO, |last| last.at);
        self.undecided.then_some(TOO_HARD).or(self.lacks).map(|why| Doubt { since, why })
    }
    fn conclude(&mut self, world: &World, found: &mut Vec<Violation>) {
        if self.count > self.judged {
            self.judged = self.count;
            match self.judge(world) {
                Ok(Verdict::Violated(violation)) => {
                    self.over = true;
                    found.push(self.broken(&violation));
                }
                Ok(Verdict::Holds) => {
                    self.verified = self.count;
                    self.undecided = false;
                }
                // These events are checked again together with the next ones.
                Ok(Verdict::Unknown(_)) => self.undecided = true,
                Err(told) => {
                    self.over = true;
                    let told = Rc::from(tr!(
                        "“{}”: the client operations do not form a valid history: {told}",
                        self.terms.name
                    ));
                    let last = self.all().last();
                    let (record, node) = last.map_or((RecordId(0), NodeId(0)), |last| (last.record, last.node));
                    let check = Rc::from(&*self.terms.name);
                    found.push(Violation { check, at: world.now(), record, node, told, evidence: vec![record] });
                }
            }
        }
    }
    fn weigh(&self, scale: &mut Scale) {
        for events in &self.events {
            scale.shared(Rc::as_ptr(events).addr(), events.capacity() * size_of::<OperationEvent>());
        }
        scale.own(500 + self.events.capacity() * 8 + self.open.as_deref().map_or(0, size_of_val));
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

#[cfg(test)]
mod tests;
