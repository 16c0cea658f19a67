//! Checks counters: a read includes every increment that was acknowledged well before it, and none that was never
//! requested. A replicated counter may lag, and for longer during a partition, but an acknowledged increment must
//! eventually appear ("lost update", Gray and Reuter, Transaction Processing, 1993, section 7.4).
//!
//! Clients in one group share a counter. The check looks only at client operations, so it works with any store.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::check_support::is_disruption;
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, OpPhase, OpValue, Record, RecordKind, Violation, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Status, Time};

const NAME: &str = "counted";
const PROPERTY: &str = "A read includes every increment acknowledged at least 3 s earlier, unless a fault occurred since, and never exceeds the number of increments requested.";
/// The maximum time by which a counter may lag.
pub const MAX_LAG: Micros = Micros::secs(3);
/// The maximum number of pending reads, and of acknowledgments younger than [`MAX_LAG`]. With more, the verdict is
/// inconclusive.
pub const MAX_PENDING: usize = 4_096;

/// A counter as observed by its clients.
#[derive(Clone, Debug, Default)]
struct Counter {
    invoked: u64,
    /// The number of acknowledged increments that are not in `recent`. `last` is the record of the latest one.
    older_acked: u64,
    last: RecordId,
    /// The recent acknowledgments, which a read may still miss.
    recent: VecDeque<(Time, RecordId)>,
    /// Whether checking has stopped, because of a violation or a limit.
    stopped: bool,
}

#[derive(Clone, Debug, Default)]
pub struct LostUpdateCheck {
    /// The counters, by client group.
    counters: SortedMap<u32, Rc<Counter>>,
    /// The start times of pending reads, by client and process.
    reads: SortedMap<(NodeId, u64), Time>,
    /// The time of the last fault.
    last_fault: Time,
    limit: LimitTracker,
}

/// Returns whether all nodes are up and no link is cut or held.
fn is_healthy(world: &World) -> bool {
    world.nodes().all(|(_, node)| node.status == Status::Up && node.links.iter().all(|link| !link.cut && !link.held))
}

impl Counter {
    /// Moves the acknowledgments up to `cutoff` from `recent` to `older_acked`.
    fn settle(&mut self, cutoff: Time) {
        while let Some((_, record)) = self.recent.front().copied().filter(|(at, _)| *at <= cutoff) {
            self.recent.pop_front();
            self.older_acked += 1;
            self.last = record;
        }
    }

    /// Records an acknowledgment. `oldest_read` returns the start time of the oldest pending read.
    fn on_ack(&mut self, record: &Record, oldest_read: impl Fn() -> Time, limit: &mut LimitTracker) {
        if self.recent.len() >= MAX_PENDING {
            self.settle(Time(oldest_read().0.saturating_sub(MAX_LAG.0)));
        }
        if limit.mark_if_full(self.recent.len() >= MAX_PENDING, record.at) {
            self.stopped = true;
        } else {
            self.recent.push_back((record.at, record.id));
        }
    }
}

impl LostUpdateCheck {
    fn check_read(&mut self, record: &Record, started: Time, count: u64, world: &World) -> Option<Violation> {
        let group = world.node(record.node)?.template;
        let counter = Rc::make_mut(self.counters.get_mut(&group)?);
        if counter.stopped {
            return None;
        }
        let client = world.name(record.node);
        let (message, evidence) = if count > counter.invoked {
            (tr!("{client} read {count}, but only {} increments were requested", counter.invoked), vec![record.id])
        } else {
            let cutoff = Time(started.0.saturating_sub(MAX_LAG.0));
            if started.0 < MAX_LAG.0 || self.last_fault > cutoff || !is_healthy(world) {
                return None;
            }
            counter.settle(cutoff);
            if count >= counter.older_acked {
                return None;
            }
            let lost = counter.older_acked - count;
            let message = tr!(
                "{client} read {count}, but {} increments were acknowledged {MAX_LAG} earlier: {lost} lost",
                counter.older_acked
            );
            (message, vec![counter.last, record.id])
        };
        counter.stopped = true;
        let (check, message) = (Rc::from(NAME), Rc::from(tr!("counting: {message}")));
        Some(Violation { check, at: record.at, record: record.id, node: record.node, told: message, evidence })
    }
}

impl Check for LostUpdateCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["ok"]
    }
    fn is_evidence(&self, record: &Record, _: &World) -> bool {
        matches!(record.what, RecordKind::Fact(Event::Operation { step: OpPhase::Ok, op: "increment", .. }))
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Operation { step: phase, op: "increment", .. }) => {
                let Some(node) = world.node(record.node) else { return };
                let counter = Rc::make_mut(self.counters.or_insert_with(node.template, Rc::default));
                let oldest_read = || self.reads.values().copied().min().unwrap_or(record.at);
                match phase {
                    OpPhase::Invoke => counter.invoked += 1,
                    OpPhase::Ok => counter.on_ack(record, oldest_read, &mut self.limit),
                    OpPhase::Fail | OpPhase::Info => {}
                }
            }
            RecordKind::Fact(Event::Operation { process, step: OpPhase::Invoke, op: "read", .. })
                if !self.limit.mark_if_full(self.reads.len() >= MAX_PENDING, record.at) =>
            {
                self.reads.insert((record.node, *process), record.at);
            }
            RecordKind::Fact(Event::Operation { process, step: phase, op: "read", value, .. }) => {
                let started = self.reads.remove(&(record.node, *process));
                let count = match value {
                    Some(OpValue::Number(count)) => Some(*count),
                    Some(OpValue::Nothing) => Some(0),
                    _ => None,
                };
                if let (OpPhase::Ok, Some(started), Some(count)) = (phase, started, count) {
                    violations.extend(self.check_read(record, started, count, world));
                }
            }
            RecordKind::Unwritten { .. } => self.last_fault = record.at,
            kind if is_disruption(kind) => self.last_fault = record.at,
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for counter in self.counters.values() {
            usage.add_shared(Rc::as_ptr(counter).addr(), size_of::<Counter>() + counter.recent.capacity() * 16);
        }
        usage.add_exclusive(200 + self.counters.len() * 24 + self.reads.len() * 40);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind = CheckKind { name: NAME, brief: "no increment is lost", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(LostUpdateCheck::default())
}
