//! Checks counters: a read includes every increment that was acknowledged well before it, and none that was never
//! requested. A replicated counter may lag, and for longer during a partition, but an acknowledged increment must
//! eventually appear ("lost update", Gray and Reuter, Transaction Processing, 1993, section 7.4).
//!
//! Each key is a counter, shared by all clients that are connected to the same system. The check looks at client
//! operations, so it works with any store.
//!
//! Faults include lost messages and full or stalled disks. A message lost between a client and a store is no fault,
//! because it delays no replica.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::check_support::{StalledDisks, has_fault, is_disruption_or_loss, reachable_from};
use crate::common::kv;
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Message, OpPhase, OpValue, Record, RecordKind, Violation,
    ViolationKind, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Time};

const NAME: &str = "counted";
const PROPERTY: &str = "A read includes every increment acknowledged at least 3 s earlier, unless a fault occurred since, and never exceeds the number of increments requested.";
/// The maximum time by which a counter may lag.
pub const MAX_LAG: Micros = Micros::secs(3);
/// The maximum number of pending reads, and of acknowledgments younger than [`MAX_LAG`]. With more, the verdict is
/// inconclusive.
pub const MAX_PENDING: usize = 4_096;
/// The maximum number of counters. With more, the verdict is inconclusive.
const MAX_COUNTERS: usize = 4_096;
/// The time for which one write must be pending for its disk to count as stalled.
const STALL_TIME: Micros = Micros::ms(500);

const PHANTOM_INCREMENT: ViolationKind = ViolationKind::new("phantom-increment");
const LOST_INCREMENT: ViolationKind = ViolationKind::new("lost-increment");

/// Identifies a counter by its system and key. A system is a set of connected nodes, named by its lowest node ID.
type CounterId = (NodeId, u64);

/// A counter as observed by its clients.
#[derive(Clone, Debug, Default)]
struct Counter {
    invoked: u64,
    /// The number of acknowledged increments that are not in `recent`. `last` is the record of the latest one.
    older_acked: u64,
    last: RecordId,
    /// The time up to which `older_acked` counts.
    settled_until: Time,
    /// The recent acknowledgments, which a read may still miss.
    recent: VecDeque<(Time, RecordId)>,
    /// The number of writes and compare-and-sets that may have replaced the count.
    overwrites: u64,
    /// Whether checking has stopped, because of a violation or a limit.
    stopped: bool,
}

#[derive(Clone, Debug, Default)]
pub struct LostUpdateCheck {
    counters: SortedMap<CounterId, Rc<Counter>>,
    /// The system of each client, and of the nodes that it can reach.
    systems: SortedMap<NodeId, NodeId>,
    /// The sum of the increments that replicas made without a request.
    unrequested: u64,
    /// The start times of pending reads, by client and process.
    reads: SortedMap<(NodeId, u64), Time>,
    /// The time of the last fault.
    last_fault: Time,
    disks: StalledDisks,
    disks_sampled_at: Time,
    limit: LimitTracker,
}

/// Returns whether a record is a fault that can make a replica lag.
fn is_fault(kind: &RecordKind) -> bool {
    match kind {
        RecordKind::Lost { message: Message::Kv(message), .. } => matches!(message, kv::Message::Copy { .. }),
        RecordKind::Dialled { .. } => false,
        kind => is_disruption_or_loss(kind),
    }
}

impl Counter {
    /// Moves the acknowledgments up to `cutoff` from `recent` to `older_acked`.
    fn settle(&mut self, cutoff: Time) {
        self.settled_until = self.settled_until.max(cutoff);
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
    fn counter_id(&mut self, client: NodeId, key: Option<u64>, world: &World) -> CounterId {
        if !self.systems.contains_key(&client) {
            let nodes = reachable_from(world, client, |_| true);
            let lowest = nodes.keys().next().copied().unwrap_or(client);
            // Every node of the system at once, so that many clients cause one search.
            let system = nodes.keys().find_map(|node| self.systems.get(node).copied()).unwrap_or(lowest);
            nodes.keys().for_each(|node| self.systems.insert(*node, system));
        }
        (self.systems.get(&client).copied().unwrap_or(client), key.unwrap_or(0))
    }

    /// Records a phase of an increment, a write or a compare-and-set.
    fn on_update(&mut self, record: &Record, id: CounterId, is_increment: bool, phase: OpPhase) {
        if self.limit.mark_if_full(self.counters.len() >= MAX_COUNTERS && !self.counters.contains_key(&id), record.at) {
            return;
        }
        let counter = Rc::make_mut(self.counters.or_default(id));
        let oldest_read = || self.reads.values().copied().min().unwrap_or(record.at);
        match (is_increment, phase) {
            (true, OpPhase::Invoke) => counter.invoked += 1,
            (true, OpPhase::Ok) => counter.on_ack(record, oldest_read, &mut self.limit),
            (false, OpPhase::Invoke) => counter.overwrites += 1,
            (false, OpPhase::Fail) => counter.overwrites = counter.overwrites.saturating_sub(1),
            _ => {}
        }
    }

    fn detect_stalled_disks(&mut self, now: Time, world: &World) {
        if now.since(self.disks_sampled_at) >= STALL_TIME {
            self.disks_sampled_at = now;
            if self.disks.sample(world) {
                self.last_fault = now;
            }
        }
    }

    fn check_read(
        &mut self,
        record: &Record,
        id: CounterId,
        started: Time,
        count: u64,
        world: &World,
    ) -> Option<Violation> {
        let counter = Rc::make_mut(self.counters.get_mut(&id)?);
        if counter.stopped {
            return None;
        }
        let client = world.name(record.node);
        let (kind, message, evidence) = if count > counter.invoked + self.unrequested {
            (
                PHANTOM_INCREMENT,
                tr!("{client} read {count}, but only {} increments were requested", counter.invoked),
                vec![record.id],
            )
        } else {
            let cutoff = Time(started.0.saturating_sub(MAX_LAG.0));
            // A read that began later may have completed first, and settled increments that this one can miss.
            let is_overtaken = cutoff < counter.settled_until;
            if started.0 < MAX_LAG.0 || is_overtaken || self.last_fault > cutoff || has_fault(world) {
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
            (LOST_INCREMENT, message, vec![counter.last, record.id])
        };
        if counter.overwrites > 0 {
            if counter.invoked > 0 {
                self.limit.mark_inconclusive(record.at, "a write or compare-and-set may have replaced a count");
            }
            return None;
        }
        counter.stopped = true;
        let (check, message) = (Rc::from(NAME), Rc::from(tr!("counting: {message}")));
        Some(Violation { check, kind, at: record.at, record: record.id, node: record.node, told: message, evidence })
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
            RecordKind::Fact(Event::Operation {
                step, op: op @ ("increment" | "write" | "cas"), key, result, ..
            }) => {
                let id = self.counter_id(record.node, *key, world);
                let phase = if *result == Some(false) { OpPhase::Fail } else { *step };
                self.on_update(record, id, *op == "increment", phase);
            }
            RecordKind::Fact(Event::Operation { process, step: OpPhase::Invoke, op: "read", .. })
                if !self.limit.mark_if_full(self.reads.len() >= MAX_PENDING, record.at) =>
            {
                self.reads.insert((record.node, *process), record.at);
            }
            RecordKind::Fact(Event::Operation { process, step: phase, op: "read", key, value, .. }) => {
                let started = self.reads.remove(&(record.node, *process));
                let count = match value {
                    Some(OpValue::Number(count)) => Some(*count),
                    Some(OpValue::Nothing) => Some(0),
                    _ => None,
                };
                if let (OpPhase::Ok, Some(started), Some(count)) = (phase, started, count) {
                    let id = self.counter_id(record.node, *key, world);
                    self.detect_stalled_disks(record.at, world);
                    violations.extend(self.check_read(record, id, started, count, world));
                }
            }
            RecordKind::Written { .. } => self.disks.on_written(record.node),
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                self.reads.retain(|(client, _), _| *client != record.node);
                self.last_fault = record.at;
            }
            _ if is_fault(&record.what) => self.last_fault = record.at,
            _ => {}
        }
    }
    fn settle(&mut self, records: &[Record], _: &World, _: &mut Vec<Violation>) {
        // A replica acknowledges a client's increment in the step that applies it.
        let is_reply = |record: &Record| matches!(record.what, RecordKind::Sent { message: Message::Kv(_), .. });
        for record in records {
            if let RecordKind::Fact(Event::Updated { update, .. }) = record.what
                && !records.iter().any(is_reply)
            {
                self.unrequested += update.increment();
            }
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for counter in self.counters.values() {
            usage.add_shared(Rc::as_ptr(counter).addr(), size_of::<Counter>() + counter.recent.capacity() * 16);
        }
        usage.add_exclusive(200 + self.counters.bytes() + self.systems.bytes() + self.reads.len() * 40);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind = CheckKind { name: NAME, brief: "no increment is lost", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(LostUpdateCheck::default())
}
