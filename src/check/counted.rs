//! Checks counters: a read includes every increment that was acknowledged well before it, and none that was never
//! requested. A replicated counter may lag, and for longer during a partition, but an acknowledged increment must
//! eventually appear ("lost update", Gray and Reuter, Transaction Processing, 1993, section 7.4).
//!
//! Clients in one group share a counter. The check looks only at client operations, so it works with any store.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::checking::disturbs;
use crate::model::{Check, CheckKind, Datum, Doubt, Fact, Limit, Record, Step, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Status, Table, Time};

const NAME: &str = "counted";
const PROMISE: &str = "A read includes every increment acknowledged at least 3 s earlier, unless a fault occurred since, and never exceeds the number of increments requested.";
/// The maximum time by which a counter may lag.
pub const WITHIN: Micros = Micros::secs(3);
/// The maximum number of pending reads, and of acknowledgments younger than [`WITHIN`]. With more, the verdict is
/// inconclusive.
pub const OPEN: usize = 4_096;

/// A counter as observed by its clients.
#[derive(Clone, Debug, Default)]
struct Counter {
    called: u64,
    /// The number of acknowledged increments that are not in `recent`. `last` is the record of the latest one.
    settled: u64,
    last: RecordId,
    /// The recent acknowledgments, which a read may still miss.
    recent: VecDeque<(Time, RecordId)>,
    /// Whether checking has stopped, because of a violation or a limit.
    over: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Counted {
    /// The counters, by client group.
    counters: Table<u32, Rc<Counter>>,
    /// The start times of pending reads, by client and process.
    reads: Table<(NodeId, u64), Time>,
    /// The time of the last fault.
    last_fault: Time,
    limit: Limit,
}

/// Returns whether all nodes are up and no link is cut or held.
fn is_healthy(world: &World) -> bool {
    world.nodes().all(|(_, node)| node.status == Status::Up && node.links.iter().all(|link| !link.cut && !link.held))
}

impl Counter {
    /// Moves the acknowledgments up to `before` from `recent` to `settled`.
    fn settle(&mut self, before: Time) {
        while let Some((_, record)) = self.recent.front().copied().filter(|(at, _)| *at <= before) {
            self.recent.pop_front();
            self.settled += 1;
            self.last = record;
        }
    }

    /// Records an acknowledgment. `asked` returns the start time of the oldest pending read.
    fn acknowledged(&mut self, record: &Record, asked: impl Fn() -> Time, limit: &mut Limit) {
        if self.recent.len() >= OPEN {
            self.settle(Time(asked().0.saturating_sub(WITHIN.0)));
        }
        if limit.reached(self.recent.len() >= OPEN, record.at) {
            self.over = true;
        } else {
            self.recent.push_back((record.at, record.id));
        }
    }
}

impl Counted {
    fn read(&mut self, record: &Record, since: Time, count: u64, world: &World) -> Option<Violation> {
        let group = world.node(record.node)?.template;
        let counter = Rc::make_mut(self.counters.get_mut(&group)?);
        if counter.over {
            return None;
        }
        let who = world.name(record.node);
        let (told, evidence) = if count > counter.called {
            (tr!("{who} read {count}, but only {} increments were requested", counter.called), vec![record.id])
        } else {
            let before = Time(since.0.saturating_sub(WITHIN.0));
            if since.0 < WITHIN.0 || self.last_fault > before || !is_healthy(world) {
                return None;
            }
            counter.settle(before);
            if count >= counter.settled {
                return None;
            }
            let lost = counter.settled - count;
            let told = tr!(
                "{who} read {count}, but {} increments were acknowledged {WITHIN} earlier: {lost} lost",
                counter.settled
            );
            (told, vec![counter.last, record.id])
        };
        counter.over = true;
        let (check, told) = (Rc::from(NAME), Rc::from(tr!("counting: {told}")));
        Some(Violation { check, at: record.at, record: record.id, node: record.node, told, evidence })
    }
}

impl Check for Counted {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["ok"]
    }
    fn is_evidence(&self, record: &Record, _: &World) -> bool {
        matches!(record.what, What::Fact(Fact::Operation { step: Step::Ok, op: "increment", .. }))
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(Fact::Operation { step, op: "increment", .. }) => {
                let Some(node) = world.node(record.node) else { return };
                let counter = Rc::make_mut(self.counters.or_insert_with(node.template, Rc::default));
                let asked = || self.reads.values().copied().min().unwrap_or(record.at);
                match step {
                    Step::Invoke => counter.called += 1,
                    Step::Ok => counter.acknowledged(record, asked, &mut self.limit),
                    Step::Fail | Step::Info => {}
                }
            }
            What::Fact(Fact::Operation { process, step: Step::Invoke, op: "read", .. })
                if !self.limit.reached(self.reads.len() >= OPEN, record.at) =>
            {
                self.reads.insert((record.node, *process), record.at);
            }
            What::Fact(Fact::Operation { process, step, op: "read", value, .. }) => {
                let since = self.reads.remove(&(record.node, *process));
                let count = match value {
                    Some(Datum::Number(count)) => Some(*count),
                    Some(Datum::Nothing) => Some(0),
                    _ => None,
                };
                if let (Step::Ok, Some(since), Some(count)) = (step, since, count) {
                    found.extend(self.read(record, since, count, world));
                }
            }
            What::Unwritten { .. } => self.last_fault = record.at,
            what if disturbs(what) => self.last_fault = record.at,
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        for counter in self.counters.values() {
            scale.shared(Rc::as_ptr(counter).addr(), size_of::<Counter>() + counter.recent.capacity() * 16);
        }
        scale.own(200 + self.counters.len() * 24 + self.reads.len() * 40);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind = CheckKind { name: NAME, brief: "no increment is lost", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Counted::default())
}
