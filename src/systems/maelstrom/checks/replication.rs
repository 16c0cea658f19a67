//! The writes of transactions reach the other nodes. The weak consistency models alone allow a store that keeps nothing.

use crate::model::{CheckKind, ViolationKind};
use crate::sim::{MemoryUsage, Micros, NodeId, SortedMap, Time};
use crate::systems::maelstrom::workload::{Completion, Operation, Outcome, Reply, Request};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Rule, violation};

const INVISIBLE_WRITE: ViolationKind = ViolationKind::new("invisible-write");

/// The time without a fault that a write has to reach every node.
const LAG: Micros = Micros::secs(2);

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "replicated-writes",
    brief: "writes reach the other nodes",
    promise: "After 2 s without a fault, no node lacks a key that was written, and some read has returned another node's write.",
    make: || Monitor::boxed(CHECK, Needs::End, Box::<Replication>::default()),
};

#[derive(Clone, Default)]
struct Replication {
    /// The first acknowledged write of each key.
    first_writes: SortedMap<u32, Call>,
    /// The node that got each key and value, until some read has returned another node's.
    writers: SortedMap<(u32, i64), NodeId>,
    has_remote_read: bool,
    /// The last read that another node's write had time to reach, and that write.
    example: Option<(Call, Call)>,
}

impl Rule for Replication {
    fn on_invoked(&mut self, operation: &Operation, _: Call) {
        if let (Request::Txn(ops), false) = (&operation.request, self.has_remote_read) {
            ops.iter()
                .filter_map(|op| Some((op.key, op.value?)))
                .for_each(|write| self.writers.insert(write, operation.node));
        }
    }

    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Outcome::Ok(Reply::Txn(ops)) = &completion.outcome else { return Ok(()) };
        let since = Time(completion.operation.at.0.saturating_sub(LAG.0));
        for op in ops.iter() {
            if op.is_write {
                self.first_writes.or_insert_with(op.key, || call);
                continue;
            }
            let writer = op.value.and_then(|value| self.writers.get(&(op.key, value)));
            self.has_remote_read |= writer.is_some_and(|node| *node != call.node);
            let is_overdue = |write: &&Call| write.at <= since && env.faults.is_healthy_since(since);
            let Some(write) = self.first_writes.get(&op.key).filter(is_overdue) else { continue };
            if op.value.is_none() {
                let (key, read, written) = (op.key, env.place(&call), env.place(write));
                let text = tr!("A transaction {read} found no value for key {key}, which was written {written}.");
                return violation(INVISIBLE_WRITE, text, &[call, *write]);
            }
            self.example = (write.node != call.node).then_some((call, *write)).or(self.example);
        }
        Ok(())
    }

    fn on_finished(&mut self, env: &Env) -> Checked {
        let Some((read, write)) = self.example.filter(|_| !self.has_remote_read) else { return Ok(()) };
        let text =
            tr!("No read returned a value that was written on another node, such as the write {}.", env.place(&write));
        violation(INVISIBLE_WRITE, text, &[read, write])
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.first_writes.bytes() + self.writers.bytes());
    }
}
